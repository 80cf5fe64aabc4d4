//! Visits every state of a small cluster of the real core, breadth first, and checks Raft's guarantees in each.
//!
//! A [`Start`] says where the search begins, and [`Bounds`] say where it ends. [`search()`] returns a [`Report`]. If a guarantee is
//! violated, the report has the shortest run to that state, as a scenario of the simulator.
//!
//! A cluster has hundreds of millions of states, but a single node has few. So each distinct node and message gets a number, and a
//! state of the cluster is a short row of numbers. The core carries out each step of a node once, and a table remembers the result.
//!
//! | module | job |
//! |---|---|
//! | `step`, `host` | what can happen to a node; the core with its disk, which carries this out |
//! | `folder` | the earlier copy of a disk that a person can put back |
//! | `guarantees`, `direct`, `goal` | what must hold in each step and state; what a search looks for |
//! | `tables`, `symmetry` | numbers for nodes and messages, the results of steps, and the same nodes under other ids |
//! | `space` | the states that follow a state |
//! | `search`, `harm`, `batch` | the search, that for harm, and the work of its threads |
//! | `fingerprint`, `visited` | recognizes the states that the search has seen |
//! | `path` | turns steps into the moves of a scenario |
//!
//! *Architecture Invariant:* this crate contains no rule of Raft. Every step is one of `raft-core`, `node::identity` or `node::put_back`.

mod batch;
mod bounds;
mod cases;
mod direct;
mod fingerprint;
mod folder;
mod goal;
mod guarantees;
mod harm;
mod host;
mod milestones;
mod path;
mod search;
mod space;
mod start;
mod step;
mod symmetry;
mod tables;
mod visited;

pub use bounds::{Bounds, MESSAGES_MAX, TIMES_MAX};
pub use cases::{CASES, Case};
pub use folder::StateFile;
pub use guarantees::Violation;
pub use harm::{HarmSearch, find_harm};
pub use host::OldDisk;
pub use milestones::Milestone;
pub use path::{Sketch, Walk, walk};
pub use search::{Counterexample, End, Progress, Report, search};
pub use start::{Cluster, Mistakes, Start};
