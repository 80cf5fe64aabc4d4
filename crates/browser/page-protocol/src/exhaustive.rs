//! The messages between the page and a Worker that searches all states of a small cluster, or finds the verdict on a change.

use serde::{Deserialize, Serialize};

use crate::{ChangeOfRaft, ChangeVerdict, FoundFuture, FutureQuestion, VerdictProgress};

/// The work of one Worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExhaustiveJob {
    /// Finds out what a change does. The result is a [`ChangeVerdict`].
    Judge(ChangeOfRaft),
    /// Decides whether the goal can follow the state of a [`super::FutureStart`]. The result is a [`Possibility`].
    Future(FutureQuestion),
}

/// A message of that Worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExhaustiveReport {
    /// The search for a future goes on. It has visited so many states.
    Visited(u32),
    /// The search for a verdict goes on.
    Judging(VerdictProgress),
    /// It has found a stall, and goes on to look for harm.
    Stalled(ChangeVerdict),
    /// The result of [`ExhaustiveJob::Judge`].
    Judged(ChangeVerdict),
    /// The result of [`ExhaustiveJob::Future`].
    Decided(Possibility),
    /// The job has no result, for this reason.
    Failed(String),
}

/// What a search has covered. Each number is the most that a run may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SearchBounds {
    /// The nodes.
    pub nodes: u8,
    /// The new terms.
    pub terms: u8,
    /// The commands that leaders accept.
    pub commands: u8,
    /// The entries by which the longest log grows.
    pub entries: u8,
    /// The crashes.
    pub crashes: u8,
    /// The messages in flight at once.
    pub messages: u8,
    /// The unfinished writes of each node.
    pub writes: u8,
    /// The wiped disks.
    pub wipes: u8,
    /// The changes of the members.
    pub changes: u8,
}

/// Whether a goal can follow an instant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Possibility {
    /// It holds in no state within these bounds.
    Impossible {
        /// The bounds.
        bounds: SearchBounds,
        /// The number of states.
        states: u32,
    },
    /// It holds in this future, in which timers end and messages arrive by hand. The future can exceed the limits of the question.
    Possible(FoundFuture),
    /// No search of all states was complete, or its steps cannot be played, for this reason.
    Undecided(String),
}
