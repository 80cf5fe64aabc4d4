//! Asks when an outcome was decided: carries batches of futures from the recorder to the Workers, and their results back.

use std::sync::Arc;

use node::codec;
use page_protocol::{DecisionReport, DecisionRequest, DecisionStep, OfferedOutcome, OfferedOutcomes, Question};

use super::Kind;
use crate::model::Model;
use crate::model::alarms::Alarm;
use crate::model::effect::{Effect, Searcher};
use crate::model::recorder_link::bytes_of;
use crate::state::inside::selection::SideTab;

/// The number of batches that each Worker has at once, so that it works while a result travels.
const BATCHES_AHEAD: usize = 2;
/// The time between two requests for the outcomes while the tab is open, in wall milliseconds.
const REFRESH_MS: f64 = 700.0;

/// The outcomes on offer, and the latest question.
#[derive(Default)]
pub struct Decision {
    /// The outcomes of the shown run.
    pub offered: OfferedOutcomes,
    /// The outcome of the latest question; `None` if no answer is shown.
    pub asked: Option<OfferedOutcome>,
    /// The answer, as far as it has come.
    pub report: DecisionReport,
    /// The wall time from the question to its last report, in milliseconds.
    pub took_ms: u32,
    /// Why the last question has no answer.
    pub refusal: String,
    /// What each Worker needs to continue the run.
    setup: Arc<[u8]>,
    /// The wall time from which the outcomes can be asked for again, in milliseconds.
    refresh_wall_ms: f64,
}

fn question(request: &DecisionRequest) -> Question {
    Question::Decision(codec::encode(request))
}

impl Model {
    /// Keeps the list of outcomes up to date while its tab is open.
    pub(in crate::model) fn follow_outcomes(&mut self) {
        if self.layout.side_tab != SideTab::WhatIf || self.wall_ms < self.searches.decision.refresh_wall_ms {
            return;
        }
        self.searches.decision.refresh_wall_ms = f64::INFINITY;
        self.ask_for(question(&DecisionRequest::Outcomes), |model, offered| {
            match offered {
                Ok(offered) if offered == model.searches.decision.offered => {}
                Ok(offered) => model.change_searches().decision.offered = offered,
                Err(why) => model.change_searches().decision.refusal = why,
            }
            model.searches.decision.refresh_wall_ms = model.wall_ms + REFRESH_MS;
            model.set_alarm(Alarm::Outcomes, REFRESH_MS);
        });
    }

    pub(super) fn find_decision(&mut self, outcome: OfferedOutcome, seconds: u8) {
        let (number, key) = (self.begin_search(Kind::Decision), outcome.key.clone());
        let decision = &mut self.searches.decision;
        decision.refusal.clear();
        (decision.report, decision.asked) = (DecisionReport::default(), Some(outcome));
        let begin = question(&DecisionRequest::Begin { key, seconds });
        self.ask_and_then(begin, move |model, answer| match bytes_of(answer) {
            _ if !model.searches.runs(number) => {}
            Ok(setup) => model.start_seed_searchers(number, setup.into()),
            Err(why) => model.refuse_decision(why),
        });
    }

    pub(super) fn clear_decision(&mut self) {
        if self.searches.finds_decision() {
            self.end_search();
        }
        self.change_searches().decision.asked = None;
        self.ask_and_then(question(&DecisionRequest::Clear), |_, _| {});
    }

    pub(super) fn refuse_decision(&mut self, why: String) {
        self.clear_decision();
        self.searches.decision.refusal = why;
    }

    fn start_seed_searchers(&mut self, number: u32, setup: Arc<[u8]>) {
        self.searches.decision.setup = setup;
        for _ in 0..self.searcher_count() {
            let position = self.start_searcher(Searcher::Seeds);
            for _ in 0..BATCHES_AHEAD {
                self.hand_in_batch(number, position, None);
            }
        }
    }

    /// Gives the recorder a Worker's result, and the Worker its next batch.
    pub(super) fn hand_in_batch(&mut self, number: u32, position: usize, result: Option<Vec<u8>>) {
        self.ask_for(question(&DecisionRequest::Next(result)), move |model, step| match step {
            _ if !model.searches.runs(number) => {}
            Ok(step) => model.take_decision_step(position, step),
            Err(why) => model.refuse_decision(why),
        });
    }

    fn take_decision_step(&mut self, position: usize, DecisionStep { batch, report }: DecisionStep) {
        if let Some(batch) = batch {
            self.give_job(position, Arc::clone(&self.searches.decision.setup), batch);
        }
        self.searches.decision.took_ms = self.search_took_ms();
        if report.is_finished {
            self.end_search();
            let event = report.events.first().map(|(title, _)| title);
            for sentence in [&report.headline].into_iter().chain(event) {
                self.effect(Effect::Announce(sentence.clone()));
            }
        }
        self.change_searches().decision.report = report;
    }
}
