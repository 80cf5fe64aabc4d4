//! The verdict on a change of Raft, as the Worker of its search reports it.

use serde::{Deserialize, Serialize};

/// The name of that Worker.
pub const SEARCHER: &str = "verdict";

/// The three answers to the question what a change does. A person can also predict one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum VerdictKind {
    /// A run does harm.
    Unsafe,
    /// In some run, a running, connected majority gets nothing done, although Raft would.
    Stuck,
    /// The searches have found neither.
    NothingFound,
}

/// What a change does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeVerdict {
    /// The answer.
    pub kind: VerdictKind,
    /// The run with the harm or the stall. If nothing was found, it ends at a wrong step that has done no harm.
    pub run: Option<FoundRun>,
    /// When the stall occurs, such as "when one node is down".
    pub condition: Option<String>,
    /// The bounds within which no harm was found; `None` if there is harm, or the search for it has not ended.
    pub searched: Option<SearchedRuns>,
}

/// A simulated run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoundRun {
    /// The number of its nodes.
    pub nodes: u8,
    /// Its scenario, for [`page_protocol::ToRecorder::OpenFoundRun`].
    pub file: Vec<u8>,
}

/// What the searches for a verdict have covered, and what the change costs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SearchedRuns {
    /// The searches of all states.
    pub states: Vec<SearchedStates>,
    /// The number of runs in which an opponent has chosen leaders and messages.
    pub plays: u32,
    /// The number of runs with random faults.
    pub seeds: u32,
    /// One for each kind of ordinary trouble.
    pub costs: Vec<ChangeCost>,
}

/// How far one search of all states has come.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SearchedStates {
    /// Where it began.
    pub from: String,
    /// The most new terms, commands, restarts and messages in flight of its runs.
    pub bounds: [u8; 4],
    /// The number of its states.
    pub states: u32,
    /// All runs of up to so many steps are checked. `None`: all runs within the bounds are.
    pub steps: Option<u32>,
}

/// What runs with one kind of trouble take: first with the change, and then with Raft.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeCost {
    /// The trouble, such as "when one node is down".
    pub condition: String,
    /// The average wait of a call, in milliseconds.
    pub wait_ms: [u32; 2],
    /// The messages of an average run.
    pub messages: [u32; 2],
}

/// How far the search for a verdict has come.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VerdictProgress {
    /// What it does now.
    pub doing: String,
    /// The part of all work that is done. Harm ends the work early.
    pub percent: u8,
}

/// A message of the Worker that searches for the verdict on a [`page_protocol::ChangeOfRaft`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum VerdictReport {
    /// The search goes on.
    Judging(VerdictProgress),
    /// It has found a stall, and goes on to look for harm.
    Stalled(ChangeVerdict),
    /// It has ended with this verdict.
    Judged(ChangeVerdict),
    /// There is no verdict, for this reason.
    Failed(String),
}
