//! The questions to the future: the goals on offer, and the progress and result of each search in words.

use std::sync::Arc;

use page_protocol::{
    ExhaustiveReport, FoundFuture, FutureOutcome, FutureQuestion, FutureReport, FutureStart, Possibility,
};
use raft_core::NodeId;

use crate::state::rules::exhaustive::grouped;

/// The search of all states begins after so many random futures. Most goals that can be reached are found by then.
const FUTURES_BEFORE_ALL_STATES: u32 = 1_000;

/// The goals on offer: each condition, and its name in the list.
pub const GOALS: [(&str, &str); 8] = [
    ("at least two nodes lead", "two nodes believe that they lead"),
    ("no node leads for 1000 ms", "no node leads for a second"),
    ("the vote is split", "the vote is split"),
    ("a node dropped entries", "a node drops entries"),
    ("a push waits for 1000 ms", "a push waits for a second"),
    ("an answered push is lost", "an answered push is lost"),
    ("a term had two leaders", "one term has two leaders"),
    ("a guarantee is violated", "a guarantee is violated"),
];

/// Returns [`GOALS`], and one more goal for each member.
pub fn goals(members: usize) -> Vec<(String, String)> {
    let leads = (1..=members as u8).map(|id| (format!("node {id} leads"), format!("{} leads", NodeId(id))));
    let fixed = GOALS.iter().map(|(goal, name)| ((*goal).to_owned(), (*name).to_owned()));
    fixed.chain(leads).collect()
}

/// Returns how many Workers search. Two processors stay free for the cluster and the page.
pub fn workers(processors: u32) -> u32 {
    processors.saturating_sub(2).clamp(1, 4)
}

/// How far the search of all states has come for a question.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum AllStates {
    /// It has not begun.
    #[default]
    Waiting,
    /// Its Worker runs.
    Running(u32),
    /// It has ended.
    Ended(Possibility),
}

/// One search, running or finished.
#[derive(Clone, Debug)]
pub struct Inquiry {
    /// Its number in this visit.
    pub number: u32,
    /// The question.
    pub question: FutureQuestion,
    /// The name of the goal; `None` for a person's own sentence.
    pub name: Option<String>,
    /// The instant from which it searches.
    pub start: Arc<FutureStart>,
    /// The number of Workers that have not finished their share.
    pub working: u32,
    /// The number of futures that the Workers have reported.
    pub tried: u32,
    /// The wall time up to the last report, in milliseconds.
    pub took_ms: u32,
    /// The result; `None` while it runs.
    pub outcome: Option<FutureOutcome>,
    /// The search of all states.
    pub all_states: AllStates,
}

impl Inquiry {
    /// Adds a Worker's report. The first find ends the search; without one, it waits for all Workers.
    pub fn add(&mut self, report: FutureReport, took_ms: u32) {
        if self.outcome.is_some() {
            return;
        }
        (self.tried, self.took_ms) = (self.tried + report.tried, took_ms);
        match report.outcome {
            Some(FutureOutcome::NotFound) if self.working > 1 => self.working -= 1,
            outcome => self.outcome = outcome,
        }
    }

    /// Reports whether the search of all states must begin now, and then waits for it like for one more Worker. Call this before
    /// [`Inquiry::add`].
    pub fn begins_all_states(&mut self, report: &FutureReport) -> bool {
        let begins = self.all_states == AllStates::Waiting
            && self.tried + report.tried >= FUTURES_BEFORE_ALL_STATES
            && matches!(report.outcome, None | Some(FutureOutcome::NotFound));
        if begins {
            (self.all_states, self.working) = (AllStates::Running(0), self.working + 1);
        }
        begins
    }

    /// Adds a report of the search of all states. The random search goes on, because it can reach the goal beyond the bounds.
    pub fn add_of_all_states(&mut self, report: ExhaustiveReport, took_ms: u32) {
        if self.outcome.is_some() || !matches!(self.all_states, AllStates::Running(_)) {
            return;
        }
        let possibility = match report {
            ExhaustiveReport::Visited(states) => return self.all_states = AllStates::Running(states),
            ExhaustiveReport::Decided(possibility) => possibility,
            ExhaustiveReport::Failed(why) => Possibility::Undecided(why),
            // These are about a change of Raft.
            ExhaustiveReport::Judging(_) | ExhaustiveReport::Stalled(_) | ExhaustiveReport::Judged(_) => return,
        };
        self.all_states = AllStates::Ended(possibility);
        let outcome = Some(FutureOutcome::NotFound);
        self.add(FutureReport { tried: 0, outcome }, took_ms);
    }

    /// Returns what the search of all states has decided, if no random future has reached the goal.
    pub fn possibility(&self) -> Option<&Possibility> {
        match (&self.outcome, &self.all_states) {
            (Some(FutureOutcome::NotFound), AllStates::Ended(possibility)) => Some(possibility),
            (None | Some(FutureOutcome::Cancelled), AllStates::Ended(proof @ Possibility::Impossible { .. })) => {
                Some(proof)
            }
            _ => None,
        }
    }

    /// Reports whether the goal is impossible within some bounds, and no random future has reached it beyond them.
    pub fn is_impossible(&self) -> bool {
        matches!(self.possibility(), Some(Possibility::Impossible { .. }))
    }

    /// Returns the future that one of the two searches has found.
    pub fn found(&self) -> Option<&FoundFuture> {
        match (&self.outcome, self.possibility()) {
            (Some(FutureOutcome::Found(found)), _) | (_, Some(Possibility::Possible(found))) => Some(found),
            _ => None,
        }
    }

    /// Returns the result in a few words.
    pub fn headline(&self) -> String {
        match &self.outcome {
            _ if self.is_impossible() => "Impossible within these bounds".to_owned(),
            None => "Searching…".to_owned(),
            Some(FutureOutcome::Found(found)) => match found.faults {
                0 => "Found, without a fault".to_owned(),
                1 => "Found, with 1 fault".to_owned(),
                faults => format!("Found, with {faults} faults"),
            },
            Some(FutureOutcome::NotFound) => match self.possibility() {
                Some(Possibility::Possible(_)) => format!("Possible, but none in {}", grouped(self.tried)),
                _ => format!("None in {}", grouped(self.tried)),
            },
            Some(FutureOutcome::TrueAlready) => "True already".to_owned(),
            Some(FutureOutcome::Cancelled) => format!("Cancelled after {}", grouped(self.tried)),
            Some(FutureOutcome::Failed(_)) => "The search failed".to_owned(),
        }
    }

    /// Returns what the result means.
    pub fn explanation(&self) -> &str {
        match &self.outcome {
            _ if self.is_impossible() => {
                "Left out: runs beyond these bounds, messages and writes that are under way at this instant, clients with their reads and retries, and damaged disks. The random futures go beyond the bounds, but prove nothing."
            }
            None | Some(FutureOutcome::Cancelled) => "",
            Some(FutureOutcome::Found(_) | FutureOutcome::NotFound) => match self.found() {
                Some(found) => (found.violation.as_deref()).unwrap_or("No guarantee is violated on the way."),
                None => {
                    "This is no proof: the search tries only some of all futures. Allow more faults or more time, or switch a rule of Raft off."
                }
            },
            Some(FutureOutcome::TrueAlready) => {
                "The goal holds at this instant. Choose another goal or another instant."
            }
            Some(FutureOutcome::Failed(why)) => why,
        }
    }

    /// Returns how many futures were tried, and how fast. In the first second, the start of the Workers hides the speed.
    pub fn effort(&self) -> String {
        let seconds = format!("{}.{}", self.took_ms / 1_000, self.took_ms % 1_000 / 100);
        match self.tried {
            0 => String::new(),
            1 => format!("1 future tried in {seconds} s"),
            tried if self.took_ms < 1_000 => format!("{} futures tried in {seconds} s", grouped(tried)),
            tried => format!(
                "{} futures tried in {seconds} s, {} a second",
                grouped(tried),
                grouped(tried * 1_000 / self.took_ms)
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use raft_core::Instant;

    use super::*;

    fn inquiry(working: u32) -> Inquiry {
        Inquiry {
            number: 0,
            question: FutureQuestion { goal: String::new(), faults: 1, seconds: 1, kinds: Vec::new() },
            name: None,
            start: Arc::new(FutureStart { name: String::new(), at: Instant(0), state: Vec::new() }),
            working,
            tried: 0,
            took_ms: 0,
            outcome: None,
            all_states: AllStates::Waiting,
        }
    }

    #[test]
    fn none_is_said_only_when_all_workers_have_finished() {
        assert_eq!([0, 2, 4, 64].map(workers), [1, 1, 2, 4]);
        let mut inquiry = inquiry(2);
        for headline in ["Searching…", "None in 20,000", "None in 20,000"] {
            let outcome = Some(FutureOutcome::NotFound);
            inquiry.add(FutureReport { tried: 10_000, outcome }, 8_000);
            assert_eq!(inquiry.headline(), headline);
        }
        assert_eq!(inquiry.effort(), "20,000 futures tried in 8.0 s, 2,500 a second");
    }

    #[test]
    fn a_question_waits_for_both_searches_and_says_impossible_at_once() {
        let bounds = page_protocol::SearchBounds {
            nodes: 3,
            terms: 1,
            commands: 0,
            entries: 1,
            crashes: 0,
            messages: 1,
            writes: 0,
            wipes: 0,
            changes: 0,
        };
        let future = FoundFuture {
            at: Instant(0),
            faults: 0,
            comes_by_itself: false,
            lines: Vec::new(),
            violation: None,
            picture: Vec::new(),
            branch: Vec::new(),
        };
        let impossible = "Impossible within these bounds";
        for (possibility, early, last) in [
            (Possibility::Impossible { bounds, states: 1 }, impossible, impossible),
            (Possibility::Possible(future), "Searching…", "Possible, but none in 20,000"),
            (Possibility::Undecided(String::new()), "Searching…", "None in 20,000"),
        ] {
            let report = |tried, outcome| FutureReport { tried, outcome };
            let (decided, end) = (ExhaustiveReport::Decided(possibility), Some(FutureOutcome::NotFound));
            let mut first = inquiry(1);
            assert!(!first.begins_all_states(&report(999, None)));
            assert!(first.begins_all_states(&report(1_000, None)));
            assert!(!first.begins_all_states(&report(1_000, None)));
            let mut second = first.clone();

            first.add_of_all_states(decided.clone(), 1);
            assert_eq!((first.headline().as_str(), &first.outcome), (early, &None));
            first.add(report(20_000, end.clone()), 2);
            assert_eq!(first.headline(), last);
            assert_eq!(first.found().is_some(), last.starts_with("Possible"));

            second.add(report(20_000, end), 1);
            assert_eq!(second.headline(), "Searching…");
            second.add_of_all_states(decided, 2);
            assert_eq!(second.headline(), last);
        }
    }
}
