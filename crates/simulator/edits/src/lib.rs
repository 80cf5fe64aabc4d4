//! Reads an edit of a [line](raft_core::Line) of Raft, and finds out what it does.
//!
//! [`parse()`] turns `copies_needed = 1` into [`Edits`](raft_core::Edits). [`judge`] returns one of three answers, a [`Verdict`].
//!
//! | module | job |
//! |---|---|
//! | `verdict` | the order of the searches, and their bounds |
//! | `states` | searches of all states, from empty disks and from prepared positions |
//! | `plays`, `opponent`, `positions` | runs in which an opponent chooses each leader and what it gets done; figures 7 and 8 as such runs |
//! | `situations` | ordinary trouble, in which a majority must commit; what an edit costs there |
//! | `seeds` | runs with random faults |
//! | `story`, `difference` | the main events of a found run; the first step at which an edit decides otherwise than Raft |
//!
//! *Architecture Invariant:* this crate knows no single edit. Each verdict is computed, and the simulator repeats each run that is
//! reported. All bounds count work, so every machine gives the same verdict.

mod difference;
mod opponent;
mod plays;
mod positions;
mod seeds;
mod situations;
mod states;
mod story;
mod switches;
mod verdict;

pub use difference::{FirstDifference, first_difference};
pub use trace::edits::{EditError, TEXT_BYTES_MAX, own_text, parse};
pub use situations::Cost;
pub use story::main_events;
pub use switches::judge_without;
pub use verdict::{Effort, Finding, Searched, SearchedStates, Stall, Verdict, Way, judge};
