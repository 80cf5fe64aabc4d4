//! Finds and opens the run that shows what breaks without a rule. At most one such search runs.

use std::cell::Cell;

use leptos::prelude::*;
use page_protocol::{BrokenRun, Effort, ExhaustiveJob, ExhaustiveReport, Request, ToRecorder, ViewRequest, Way};
use raft_core::Rule;

use super::search_pool::Pool;
use crate::model::Command;
use crate::shell::browser::announcer;
use crate::shell::host::{model, send};
use crate::state::rules::exhaustive::name_of_run;

/// What the dialog of the rules shows of these searches.
#[derive(Clone, Default)]
pub(crate) struct BrokenRuns {
    /// The rule whose search runs, and how far that has come.
    pub(crate) running: ArcRwSignal<Option<(Rule, Option<Effort>)>>,
    /// Why the last search has failed.
    pub(crate) failure: ArcRwSignal<Option<(Rule, String)>>,
    /// The runs that were found in this visit.
    pub(crate) found: ArcRwSignal<Vec<BrokenRun>>,
}

thread_local! {
    static RUNS: BrokenRuns = BrokenRuns::default();
static POOL: Cell<Pool> = Cell::default();
}

pub(crate) fn broken_runs() -> BrokenRuns {
    RUNS.with(BrokenRuns::clone)
}

/// Opens the run without a rule, after a search unless it is known. Calls `then` when it does.
pub(crate) fn show(rule: Rule, then: fn()) {
    cancel();
    let runs = broken_runs();
    if let Err(why) = model().may_ask_recorder() {
        return runs.failure.set(Some((rule, why)));
    }
    let known = (runs.found).with_untracked(|found| found.iter().find(|run| run.rule == rule).cloned());
    if let Some(run) = known {
        return open(run, then);
    }
    runs.running.set(Some((rule, None)));
    POOL.set(Pool::claim(cancel));
    POOL.get()
        .search_all_states(&ExhaustiveJob::Without(rule), &[], move |report| match report {
            ExhaustiveReport::Working(effort) => runs.running.set(Some((rule, Some(effort)))),
            ExhaustiveReport::Broken(run) => {
                cancel();
                runs.found.update(|found| found.push(run.clone()));
                open(run, then);
            }
            ExhaustiveReport::Failed(why) => {
                cancel();
                runs.failure.set(Some((rule, why)));
            }
            ExhaustiveReport::Decided(_) => {}
        });
}

/// Ends the running search, if there is one.
pub(crate) fn cancel() {
    POOL.get().release();
    broken_runs().running.set(None);
    broken_runs().failure.set(None);
}

/// Shows a run at its violation. If it is open already, the list of runs does not get it a second time.
fn open(run: BrokenRun, then: fn()) {
    let (model, name) = (model(), name_of_run(&run));
    let opened = model.panel().runs.iter().find(|it| it.name == name).map(|it| it.id);
    announcer::announce(&name);
    if let Some(id) = opened {
        send(Command::OpenRun(ToRecorder::Do(Request::Show(id))));
        send(Request::LookAt(Some(run.at)));
    } else {
        send(Command::OpenRun(ToRecorder::OpenFile { name, bytes: run.file }));
    }
    // The recorder opens a shortest run at once. In the usual zoom, its steps would be too narrow, so this key fits them.
    if matches!(run.way, Way::Shortest { .. }) {
        send(Request::View(ViewRequest::Key("f".to_owned())));
    }
    then();
}
