//! The search for a future in which a goal holds.

use std::sync::Arc;

use node::codec;
use page_protocol::{
    ExhaustiveJob, ExhaustiveReport, FutureJob, FutureOutcome, FutureQuestion, FutureReport, FutureStart, Question,
};

use super::{Kind, NO_WORKER};
use crate::model::Model;
use crate::model::effect::{Effect, Searcher};
use crate::state::what_if::fault_search::{AllStates, Inquiry};

/// The most searches that are listed. Each holds a copy of the cluster.
const INQUIRIES_MAX: usize = 20;

/// The questions to the future.
#[derive(Default)]
pub struct Futures {
    /// The latest comes first.
    pub all: Vec<Inquiry>,
    /// The number of the one whose result is shown.
    pub shown: u32,
    /// Why the last question was refused.
    pub refusal: String,
    /// How many were asked in this visit. Each tries other futures.
    asked: u32,
}

impl Futures {
    pub(super) fn cancel(&mut self) {
        if let Some(latest) = self.all.first_mut() {
            latest.outcome.get_or_insert(FutureOutcome::Cancelled);
        }
    }
}

impl Model {
    pub(super) fn find_future(&mut self, question: FutureQuestion, name: Option<String>) {
        if question.goal.trim().is_empty() {
            return self.change_searches().futures.refusal = "Choose a goal, or write a sentence.".to_owned();
        }
        let number = self.begin_search(Kind::Future);
        self.searches.futures.refusal.clear();
        self.tell_what_is_seen();
        let goal = question.goal.clone();
        self.ask_for(Question::FutureStart(goal), move |model, start| match start {
            _ if !model.searches.runs(number) => {}
            Ok(start) => model.try_futures(question, name, Arc::new(start), AllStates::Waiting),
            Err(why) => {
                model.end_search();
                model.searches.futures.refusal = why;
            }
        });
    }

    pub(super) fn find_another_future(&mut self, number: u32) {
        let Some(earlier) = self.searches.futures.all.iter().find(|it| it.number == number).cloned() else {
            return;
        };
        // A second search of all states would have the same result.
        let all_states = match earlier.all_states {
            AllStates::Waiting | AllStates::Running(_) => AllStates::Waiting,
            known @ AllStates::Ended(_) => known,
        };
        self.begin_search(Kind::Future);
        self.searches.futures.refusal.clear();
        self.try_futures(earlier.question, earlier.name, earlier.start, all_states);
    }

    fn try_futures(
        &mut self,
        question: FutureQuestion,
        name: Option<String>,
        start: Arc<FutureStart>,
        all_states: AllStates,
    ) {
        let (round, workers) = (self.searches.futures.asked, self.searcher_count());
        let state: Arc<[u8]> = start.state.as_slice().into();
        for worker in 0..workers {
            let job = FutureJob { question: question.clone(), round, worker, workers };
            let position = self.start_searcher(Searcher::Futures);
            self.give_job(position, Arc::clone(&state), codec::encode(&job));
        }
        let inquiry = Inquiry {
            number: round,
            question,
            name,
            start,
            working: workers,
            tried: 0,
            took_ms: 0,
            outcome: None,
            all_states,
        };
        let futures = &mut self.change_searches().futures;
        futures.all.insert(0, inquiry);
        futures.all.truncate(INQUIRIES_MAX);
        (futures.shown, futures.asked) = (round, round + 1);
    }

    /// Adds the report of a Worker; `None` means that the Worker has failed.
    pub(super) fn receive_futures(&mut self, report: Option<FutureReport>) {
        let report = report
            .unwrap_or_else(|| FutureReport { tried: 0, outcome: Some(FutureOutcome::Failed(NO_WORKER.to_owned())) });
        let latest = &mut self.searches.futures.all[0];
        if latest.begins_all_states(&report) {
            let (job, state) = (ExhaustiveJob::Future(latest.question.clone()), &latest.start.state);
            let state = state.as_slice().into();
            self.search_all_states(&job, state);
        }
        let took_ms = self.search_took_ms();
        self.change_searches().futures.all[0].add(report, took_ms);
        self.end_search_with_outcome();
    }

    pub(super) fn receive_all_states(&mut self, report: ExhaustiveReport) {
        let took_ms = self.search_took_ms();
        self.change_searches().futures.all[0].add_of_all_states(report, took_ms);
        self.end_search_with_outcome();
    }

    fn end_search_with_outcome(&mut self) {
        let latest = &self.searches.futures.all[0];
        if latest.outcome.is_some() {
            self.effect(Effect::Announce(latest.headline()));
            self.end_search();
        }
    }
}
