//! Reads an edit of a [line](raft_core::Line) of Raft, and finds out what it does.
//!
//! [`parse()`] turns `copies_needed = 1` into [`Edits`](raft_core::Edits). [`judge`] returns one of three answers, a [`Verdict`].
//! [`judge_without`] does so for a rule that is switched off.
//!
//! | module | job |
//! |---|---|
//! | `verdict`, `subject` | the three answers; what they are about |
//! | `judge`, `switches` | the order and the bounds of the searches: for an edit, and for a switch |
//! | `climb` | carries out each search, reports progress, and prefers a run that harms a client |
//! | `states` | searches of all states, from empty disks and from prepared positions |
//! | `plays`, `plan`, `stage` | runs in which an opponent chooses each leader and what it gets done; their reduction; their moves |
//! | `opponent`, `positions`, `known_plans` | random plans; figures 7 and 8; the plans for switches that chance would not find |
//! | `situations`, `known_stalls`, `stalls` | ordinary trouble, in which a majority must commit, and what an edit costs there; that of switches; the short run of a stall |
//! | `seeds` | runs with random faults |
//! | `story`, `difference` | the main events of a found run; the first step at which an edit decides otherwise than Raft |
//!
//! *Architecture Invariant:* this crate knows no single edit. Each verdict is computed, and the simulator repeats each run that is
//! reported. All bounds count work, so every machine gives the same verdict.

mod climb;
mod difference;
mod judge;
mod known_plans;
mod known_stalls;
mod opponent;
mod plan;
mod plays;
mod positions;
mod seeds;
mod situations;
mod stage;
mod stalls;
mod states;
mod story;
mod subject;
mod switches;
mod verdict;

pub use difference::first_difference;
pub use judge::judge;
pub use situations::Cost;
pub use story::main_events;
pub use switches::judge_without;
pub use trace::edits::{EditError, FirstDifference, TEXT_BYTES_MAX, own_text, parse};
pub use verdict::{Effort, Finding, Searched, SearchedStates, Stall, Verdict, Way};
