//! The searches that run on extra Workers: for the instant of a decision, and for the verdict on a change of Raft.
//!
//! At most one runs, so two never compete for the processors. Its Workers end with it, because WebAssembly never gives back its memory.

mod decision;
mod rules_sheet;

use std::sync::Arc;

use node::codec;
use page_protocol::{OfferedOutcome, VerdictReport};

pub use self::decision::Decision;
pub use self::rules_sheet::{Row, RulesCommand, RulesSheet};
use super::Model;
use super::effect::{LaterEffect, Searcher};

const NO_WORKER: &str = "A Worker of the search did not start, or has stopped. Check the connection and search again.";

/// What a person can ask of the searches.
#[derive(Clone, Debug)]
pub enum SearchCommand {
    /// Examines so many seconds before an outcome.
    FindDecision(OfferedOutcome, u8),
    /// Removes the answer to that question, and its curve.
    ClearDecision,
    /// Ends the running search. Its result stays as far as it has come.
    Cancel,
}

/// The searches of this visit.
#[derive(Default)]
pub struct Searches {
    /// *When was it decided?*
    pub decision: Decision,
    /// The sheet *Rules*, with its search for a verdict.
    pub rules: RulesSheet,
    running: Option<Running>,
}

/// The search that has the Workers, or waits for the recorder before it starts them.
struct Running {
    /// Tells its reports and answers from those of earlier searches.
    number: u32,
    kind: Kind,
    began_wall_ms: f64,
    /// The number of its Workers.
    workers: usize,
}

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Decision,
    Verdict,
}

impl Searches {
    /// Reports whether the search for a decision runs.
    pub fn finds_decision(&self) -> bool {
        self.kind() == Some(Kind::Decision)
    }

    fn kind(&self) -> Option<Kind> {
        Some(self.running.as_ref()?.kind)
    }

    fn runs(&self, number: u32) -> bool {
        self.running.as_ref().is_some_and(|running| running.number == number)
    }
}

impl Model {
    /// Returns the searches.
    pub fn searches(&self) -> &Searches {
        &self.searches
    }

    /// Returns the searches for a change.
    fn change_searches(&mut self) -> &mut Searches {
        self.output.changes.searches = true;
        &mut self.searches
    }

    pub(super) fn command_search(&mut self, command: SearchCommand) {
        match command {
            SearchCommand::FindDecision(outcome, seconds) => self.find_decision(outcome, seconds),
            SearchCommand::ClearDecision => self.clear_decision(),
            SearchCommand::Cancel => self.cancel_search(),
        }
    }

    /// Handles the report of a Worker; `None` means that the Worker has failed.
    pub(super) fn receive_search_report(&mut self, number: u32, position: usize, report: Option<Vec<u8>>) {
        let Some(running) = self.searches.running.as_ref().filter(|it| it.number == number) else {
            return;
        };
        match running.kind {
            Kind::Decision if report.is_some() => self.hand_in_batch(number, position, report),
            Kind::Decision => self.refuse_decision(NO_WORKER.to_owned()),
            Kind::Verdict => self.receive_verdict_report(verdict_report(report)),
        }
    }

    /// Begins a search in place of the running one, and returns its number.
    fn begin_search(&mut self, kind: Kind) -> u32 {
        self.cancel_search();
        let (number, began_wall_ms) = (self.next_question_number(), self.wall_ms);
        self.change_searches().running = Some(Running { number, kind, began_wall_ms, workers: 0 });
        number
    }

    fn cancel_search(&mut self) {
        if self.searches.kind() == Some(Kind::Verdict) {
            self.searches.rules.stop();
        }
        self.end_search();
    }

    fn end_search(&mut self) {
        if self.change_searches().running.take().is_some() {
            self.later_effect(LaterEffect::EndSearchers);
        }
    }

    /// Returns the wall time since the running search has begun, in milliseconds.
    fn search_took_ms(&self) -> u32 {
        let running = self.searches.running.as_ref();
        running.map_or(0, |running| (self.wall_ms - running.began_wall_ms) as u32)
    }

    /// Returns how many Workers share a search. Two processors stay free for the cluster and the page.
    fn searcher_count(&self) -> u32 {
        self.browser.processors.saturating_sub(2).clamp(1, 4)
    }

    /// Starts a Worker for the running search, and returns its position.
    fn start_searcher(&mut self, searcher: Searcher) -> usize {
        let running = self.searches.running.as_mut().expect("a search runs");
        let search = running.number;
        let position = running.workers;
        running.workers += 1;
        self.later_effect(LaterEffect::StartSearcher { search, searcher });
        position
    }

    fn give_job(&mut self, position: usize, state: Arc<[u8]>, job: Vec<u8>) {
        self.later_effect(LaterEffect::ToSearcher { position, state, job });
    }
}

fn verdict_report(report: Option<Vec<u8>>) -> VerdictReport {
    let report = report.and_then(|bytes| codec::decode(&bytes).ok());
    report.unwrap_or_else(|| VerdictReport::Failed(NO_WORKER.to_owned()))
}
