//! Finds and opens the run that shows what breaks without a rule.

use std::sync::Arc;

use page_protocol::{BrokenRun, Effort, ExhaustiveJob, ExhaustiveReport, Request, ToRecorder, ViewRequest, Way};
use raft_core::Rule;

use super::Kind;
use crate::model::Model;
use crate::model::effect::{Effect, LaterEffect, Reply, Ticket};
use crate::state::rules::exhaustive::name_of_run;

/// What the page shows of these searches.
#[derive(Default)]
pub struct BrokenRuns {
    /// How far the running search has come.
    pub effort: Option<Effort>,
    /// Why the last search has failed.
    pub failure: Option<(Rule, String)>,
    /// The runs that were found in this visit.
    pub found: Vec<BrokenRun>,
}

impl Model {
    pub(super) fn show_broken_run(&mut self, ticket: Ticket, rule: Rule) {
        self.cancel_broken_run();
        if let Err(why) = self.may_ask_recorder() {
            return self.refuse_broken_run(ticket, rule, why);
        }
        if let Some(run) = self.searches.broken_runs.found.iter().find(|run| run.rule == rule) {
            return self.open_broken_run(ticket, run.clone());
        }
        self.begin_search(Kind::BrokenRun(ticket, rule));
        self.searches.broken_runs.effort = None;
        self.search_all_states(&ExhaustiveJob::Without(rule), Arc::default());
    }

    pub(super) fn cancel_broken_run(&mut self) {
        if self.searches.missing_rule().is_some() {
            self.cancel_search();
        }
        self.change_searches().broken_runs.failure = None;
    }

    pub(super) fn receive_broken_run(&mut self, ticket: Ticket, rule: Rule, report: ExhaustiveReport) {
        match report {
            ExhaustiveReport::Working(effort) => self.change_searches().broken_runs.effort = Some(effort),
            ExhaustiveReport::Broken(run) => {
                self.end_search();
                self.searches.broken_runs.found.push(run.clone());
                self.open_broken_run(ticket, run);
            }
            ExhaustiveReport::Failed(why) => {
                self.end_search();
                self.refuse_broken_run(ticket, rule, why);
            }
            // Only a question about the future is decided.
            ExhaustiveReport::Decided(_) => {}
        }
    }

    fn refuse_broken_run(&mut self, ticket: Ticket, rule: Rule, why: String) {
        self.change_searches().broken_runs.failure = Some((rule, why.clone()));
        self.refuse(ticket, why);
    }

    /// Shows a run at its violation. If it is open already, the list of runs does not get it a second time.
    fn open_broken_run(&mut self, ticket: Ticket, run: BrokenRun) {
        let name = name_of_run(&run);
        self.effect(Effect::Announce(name.clone()));
        if let Some(id) = self.panel.runs.iter().find(|it| it.name == name).map(|it| it.id) {
            self.open_run(ToRecorder::Do(Request::Show(id)));
            self.request(Request::LookAt(Some(run.at)));
        } else {
            self.open_run(ToRecorder::OpenFile { name, bytes: run.file });
        }
        // The recorder opens a shortest run at once. In the usual zoom, its steps would be too narrow, so this key fits them.
        if matches!(run.way, Way::Shortest { .. }) {
            self.request(Request::View(ViewRequest::Key("f".to_owned())));
        }
        self.later_effect(LaterEffect::Reply(ticket, Reply::Done(None)));
        self.touch();
    }
}
