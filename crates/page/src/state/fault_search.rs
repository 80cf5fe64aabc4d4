//! The questions to the future: the goals on offer, and the progress and result of each search in words.

use std::sync::Arc;

use raft_core::NodeId;
use trace::protocol::{FoundFuture, FutureOutcome, FutureQuestion, FutureReport, FutureStart};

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
    let fixed = GOALS
        .iter()
        .map(|(goal, name)| ((*goal).to_owned(), (*name).to_owned()));
    fixed.chain(leads).collect()
}

/// Returns how many Workers search. Two processors stay free for the cluster and the page.
pub fn workers(processors: u32) -> u32 {
    processors.saturating_sub(2).clamp(1, 4)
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

    /// Returns the future that it has found.
    pub fn found(&self) -> Option<&FoundFuture> {
        match &self.outcome {
            Some(FutureOutcome::Found(found)) => Some(found),
            _ => None,
        }
    }

    /// Returns the result in a few words.
    pub fn headline(&self) -> String {
        match &self.outcome {
            None => "Searching…".to_owned(),
            Some(FutureOutcome::Found(found)) => match found.faults {
                0 => "Found, without a fault".to_owned(),
                1 => "Found, with 1 fault".to_owned(),
                faults => format!("Found, with {faults} faults"),
            },
            Some(FutureOutcome::NotFound) => format!("None in {}", grouped(self.tried)),
            Some(FutureOutcome::TrueAlready) => "True already".to_owned(),
            Some(FutureOutcome::Cancelled) => format!("Cancelled after {}", grouped(self.tried)),
            Some(FutureOutcome::Failed(_)) => "The search failed".to_owned(),
        }
    }

    /// Returns what the result means.
    pub fn explanation(&self) -> &str {
        match &self.outcome {
            None | Some(FutureOutcome::Cancelled) => "",
            Some(FutureOutcome::Found(found)) => found
                .violation
                .as_deref()
                .unwrap_or("No guarantee is violated on the way."),
            Some(FutureOutcome::NotFound) => {
                "This is no proof: the search tries only some of all futures. Allow more faults or more time, or switch a rule of Raft off."
            }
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

/// Returns a number below a million with a comma after its thousands.
fn grouped(number: u32) -> String {
    match number / 1_000 {
        0 => number.to_string(),
        thousands => format!("{thousands},{:03}", number % 1_000),
    }
}

#[cfg(test)]
mod tests {
    use raft_core::Instant;

    use super::*;

    #[test]
    fn none_is_said_only_when_all_workers_have_finished() {
        assert_eq!([0, 2, 4, 64].map(workers), [1, 1, 2, 4]);
        let mut inquiry = Inquiry {
            number: 0,
            question: FutureQuestion {
                goal: String::new(),
                faults: 1,
                seconds: 1,
                kinds: Vec::new(),
            },
            name: None,
            start: Arc::new(FutureStart {
                name: String::new(),
                at: Instant(0),
                state: Vec::new(),
            }),
            working: 2,
            tried: 0,
            took_ms: 0,
            outcome: None,
        };
        for headline in ["Searching…", "None in 20,000", "None in 20,000"] {
            let outcome = Some(FutureOutcome::NotFound);
            inquiry.add(FutureReport { tried: 10_000, outcome }, 8_000);
            assert_eq!(inquiry.headline(), headline);
        }
        assert_eq!(inquiry.effort(), "20,000 futures tried in 8.0 s, 2,500 a second");
    }
}
