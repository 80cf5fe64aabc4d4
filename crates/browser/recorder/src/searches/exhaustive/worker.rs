//! Carries out one job in a Web Worker, and posts its progress and its result.

use js_sys::{Date, Uint8Array};
use node::codec;
use page_protocol::{ChangeOfRaft, ExhaustiveJob, ExhaustiveReport};
use raft_core::Rule;
use wasm_bindgen::prelude::*;
use web_sys::DedicatedWorkerGlobalScope;

use super::change::judge_change;
use super::futures::{STATES_MAX, possibility};
use crate::files::ReplayedRun;

/// The time between two reports of progress, in wall milliseconds.
const REPORT_EVERY_MS: f64 = 100.0;

/// Carries out an [`ExhaustiveJob`] for a page of this build.
pub(crate) fn search_all_states(build: &str, state: &[u8], job: &[u8]) {
    let mut reported_ms = 0.0;
    let mut report = |report| {
        if matches!(report, ExhaustiveReport::Stalled(_)) || (Date::now() - reported_ms).abs() >= REPORT_EVERY_MS {
            reported_ms = Date::now();
            post(&report);
        }
    };
    post(&match codec::decode(job).ok().filter(|_| build == crate::BUILD) {
        Some(ExhaustiveJob::Judge(change)) => {
            let verdict = judge_change(&change, |progress| {
                report(progress);
                true
            });
            ExhaustiveReport::Judged(verdict.expect("only the end of the Worker stops the search"))
        }
        Some(ExhaustiveJob::Future(question)) => {
            let visited = |states| report(ExhaustiveReport::Visited(states));
            ExhaustiveReport::Decided(possibility(state, &question, STATES_MAX, visited))
        }
        None => {
            ExhaustiveReport::Failed("The site has changed since this page was opened. Reload the page.".to_owned())
        }
    });
}

/// Returns a short run without the rule of this name, in the format *raft-events*.
///
/// # Errors
/// No such run is known.
pub(crate) fn raft_events_without(rule: &str) -> Result<Vec<u8>, String> {
    let rule = Rule::ALL.iter().find(|known| known.name() == rule).ok_or(rule)?;
    let found = judge_change(&ChangeOfRaft::Without(*rule), |_| true).and_then(|verdict| verdict.run);
    let found = found.ok_or("No run is known that violates a guarantee without this rule.")?;
    let run = ReplayedRun::of_any(found.file).map_err(|error| error.to_string())?;
    let mut bytes = Vec::new();
    run.each_record(|record| record.write(&mut bytes).is_ok());
    Ok(bytes)
}

fn post(report: &ExhaustiveReport) {
    let scope: DedicatedWorkerGlobalScope = js_sys::global().unchecked_into();
    let _ = scope.post_message(&Uint8Array::from(codec::encode(report).as_slice()));
}
