//! Asks when an outcome was decided: carries batches of futures from the recorder to the Workers, and their results
//! back.

use std::sync::Arc;

use model::feature::{Context, Event, Feature, Message};
use model::state::inside::selection::SideTab;
use model::{Command, NO_WORKER};

use crate::messages::{
    BeginDecision, ClearDecision, DecisionReport, DecisionStep, ListOutcomes, NextBatch, OfferedOutcome,
    OfferedOutcomes, SEARCHER,
};

/// The number of batches that each Worker has at once, so that it works while a result travels.
const BATCHES_AHEAD: usize = 2;
/// The time between two requests for the outcomes while the tab is open, in wall milliseconds.
const REFRESH_MS: f64 = 700.0;

/// What a person can do in *When was it decided?*.
#[derive(Clone, Debug)]
pub enum DecisionCommand {
    /// Examines so many seconds before an outcome.
    Find(OfferedOutcome, u8),
    /// Removes the answer to that question, and its curve.
    Clear,
}

impl From<DecisionCommand> for Command {
    fn from(command: DecisionCommand) -> Command {
        Command::Feature(Message::new(command))
    }
}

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
    /// Whether the search for the latest question runs.
    pub is_running: bool,
    /// The number of the latest question. The recorder's answers for earlier ones are dropped.
    number: u32,
    /// When it was asked, in wall milliseconds.
    began_wall_ms: f64,
    /// What each Worker needs to continue the run.
    setup: Arc<[u8]>,
    /// The wall time from which the outcomes can be asked for again, in milliseconds.
    refresh_wall_ms: f64,
}

impl Feature for Decision {
    fn update(&mut self, message: &Message, page: &mut Context<'_>) {
        match message.get() {
            Some(DecisionCommand::Find(outcome, seconds)) => self.find(outcome.clone(), *seconds, page),
            Some(DecisionCommand::Clear) => self.clear(page),
            None => {}
        }
        match message.get() {
            Some(Event::Searched { report: None, .. }) => self.refuse(NO_WORKER.to_owned(), page),
            Some(Event::Searched { position, report }) => self.hand_in_batch(*position, report.clone(), page),
            Some(Event::SearchCancelled) => {
                self.is_running = false;
                page.show_changes();
            }
            _ => {}
        }
    }

    /// Keeps the list of outcomes up to date while its tab is open.
    fn follow(&mut self, page: &mut Context<'_>) {
        if page.side_tab() != SideTab::WhatIf || page.wall_ms() < self.refresh_wall_ms {
            return;
        }
        self.refresh_wall_ms = f64::INFINITY;
        page.ask(&ListOutcomes, Decision::show_outcomes);
    }
}

impl Decision {
    fn show_outcomes(&mut self, offered: Result<OfferedOutcomes, String>, page: &mut Context<'_>) {
        if offered.as_ref() != Ok(&self.offered) {
            page.show_changes();
        }
        match offered {
            Ok(offered) => self.offered = offered,
            Err(reason) => self.refusal = reason,
        }
        self.refresh_wall_ms = page.wall_ms() + REFRESH_MS;
        page.follow_in(REFRESH_MS);
    }

    fn runs(&self, number: u32) -> bool {
        self.is_running && self.number == number
    }

    fn find(&mut self, outcome: OfferedOutcome, seconds: u8, page: &mut Context<'_>) {
        let query = BeginDecision { key: outcome.key.clone(), seconds };
        self.number += 1;
        self.is_running = true;
        self.began_wall_ms = page.wall_ms();
        self.refusal.clear();
        self.report = DecisionReport::default();
        self.asked = Some(outcome);
        page.show_changes();
        page.begin_search();
        let number = self.number;
        page.ask(&query, move |decision: &mut Decision, setup, page| match setup {
            _ if !decision.runs(number) => {}
            Ok(setup) => decision.start_searchers(setup.into(), page),
            Err(reason) => decision.refuse(reason, page),
        });
    }

    fn end_search(&mut self, page: &mut Context<'_>) {
        if std::mem::take(&mut self.is_running) {
            page.end_search();
        }
    }

    fn clear(&mut self, page: &mut Context<'_>) {
        self.end_search(page);
        self.asked = None;
        page.show_changes();
        page.ask(&ClearDecision, |_: &mut Decision, _, _| {});
    }

    fn refuse(&mut self, reason: String, page: &mut Context<'_>) {
        self.clear(page);
        self.refusal = reason;
    }

    fn start_searchers(&mut self, setup: Arc<[u8]>, page: &mut Context<'_>) {
        self.setup = setup;
        for position in 0..page.searcher_count() {
            page.start_searcher(SEARCHER);
            for _ in 0..BATCHES_AHEAD {
                self.hand_in_batch(position, None, page);
            }
        }
    }

    /// Gives the recorder a Worker's result, and the Worker its next batch.
    fn hand_in_batch(&self, position: usize, result: Option<Vec<u8>>, page: &mut Context<'_>) {
        let number = self.number;
        page.ask(&NextBatch(result), move |decision: &mut Decision, step, page| match step {
            _ if !decision.runs(number) => {}
            Ok(step) => decision.take_step(position, step, page),
            Err(reason) => decision.refuse(reason, page),
        });
    }

    fn take_step(&mut self, position: usize, DecisionStep { batch, report }: DecisionStep, page: &mut Context<'_>) {
        if let Some(batch) = batch {
            page.give_job(position, Arc::clone(&self.setup), batch);
        }
        if report.is_finished {
            self.end_search(page);
            page.announce(report.headline.clone());
            if let Some((event, _)) = report.events.first() {
                page.announce(event.clone());
            }
        }
        self.took_ms = (page.wall_ms() - self.began_wall_ms) as u32;
        self.report = report;
        page.show_changes();
    }
}
