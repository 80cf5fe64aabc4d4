//! The three answers, their bounds, and the progress towards them.

use explore::Bounds;
use sim::Scenario;
use sim::check::{Guarantee, Violation};

use crate::situations::Cost;

/// What an edit does to three to five nodes without extensions, with crashes and a bad network. A switch also gets the extensions and
/// the faults that its rule is about.
#[derive(Clone, Debug)]
#[allow(clippy::large_enum_variant, reason = "a whole search makes one")]
pub enum Verdict {
    /// It does harm in this run: two leaders of one term, two different entries committed at one index, or answers that no single
    /// queue can give.
    Unsafe(Finding),
    /// No harm was found, but in this run a running, connected majority commits nothing, although Raft would.
    Stuck(Stall, Searched),
    /// Neither was found. That does not show that the edit is safe.
    NothingFound(Searched),
}

impl Verdict {
    /// Returns the run with the harm or the stall.
    pub fn finding(&self) -> Option<&Finding> {
        match self {
            Verdict::Unsafe(finding) | Verdict::Stuck(Stall { finding, .. }, _) => Some(finding),
            Verdict::NothingFound(_) => None,
        }
    }

    /// Returns the bounds within which no harm was found.
    pub fn searched(&self) -> Option<&Searched> {
        match self {
            Verdict::Unsafe(_) => None,
            Verdict::Stuck(_, searched) | Verdict::NothingFound(searched) => Some(searched),
        }
    }
}

/// A run that ends with harm, with a stall or with a wrong step.
#[derive(Clone, Debug)]
pub struct Finding {
    /// The run.
    pub scenario: Scenario,
    /// What the simulator finds at its end.
    pub violation: Violation,
    /// The search that has found it.
    pub way: Way,
}

/// A run in which a majority gets nothing done.
#[derive(Clone, Debug)]
pub struct Stall {
    /// The end of the sentence "A majority gets nothing done …", such as "when one node is down".
    pub condition: String,
    /// The run.
    pub finding: Finding,
}

/// A kind of search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    /// All states within some bounds.
    States,
    /// Ordinary trouble, such as the crash of the leader.
    Situations,
    /// An opponent chooses each leader, and which followers hear from it.
    Plays,
    /// Random faults.
    Seeds,
}

/// The bounds of a verdict.
#[derive(Clone, Debug, Default)]
pub struct Searched {
    /// The searches of all states.
    pub states: Vec<SearchedStates>,
    /// The number of runs of an opponent.
    pub plans: u64,
    /// The number of runs with random faults.
    pub seeds: u64,
    /// The virtual seconds of faults in each of these.
    pub seconds: u32,
    /// For each situation without a stall: its condition, what it costs with the edit, and what with Raft.
    pub costs: Vec<(&'static str, Cost, Cost)>,
    /// A guarantee that some run breaks, although no run was found from there to harm.
    pub broken: Option<Guarantee>,
    /// A run up to the step that breaks `broken`, so that it can be played. The simulator itself reports no wrong step in an edited run.
    pub wrong_step: Option<Finding>,
}

/// How far one search of all states has come.
#[derive(Clone, Debug)]
pub struct SearchedStates {
    /// Where it began.
    pub from: String,
    /// Its bounds.
    pub bounds: Bounds,
    /// The number of its states.
    pub states: u64,
    /// All runs of up to so many steps are checked. `None`: all runs within the bounds are.
    pub steps: Option<u32>,
}

/// How far [`judge`](crate::judge) has come.
#[derive(Clone, Copy, Debug)]
pub struct Effort<'a> {
    /// The present search.
    pub way: Way,
    /// The part of all work that is done, from 0 to 1. Harm ends the work early.
    pub done: f64,
    /// A stall that is already known.
    pub stall: Option<&'a Stall>,
}

/// Reports whether a violation is harm, and not only a wrong step or a lack of progress.
pub(crate) fn is_harm(violation: &Violation) -> bool {
    use Guarantee::{ElectionSafety, Linearizable, StateMachineSafety};
    matches!(violation.guarantee, ElectionSafety | StateMachineSafety | Linearizable)
}

/// Reports whether a violation is a lack of progress.
pub(crate) fn is_stall(violation: &Violation) -> bool {
    use Guarantee::{CommitsInTime, Converges, ElectsInTime};
    matches!(violation.guarantee, CommitsInTime | ElectsInTime | Converges)
}
