//! Searches for a verdict in a Web Worker, and posts the progress and the result.

use js_sys::{Date, Uint8Array};
use node::codec;
use page_protocol::ChangeOfRaft;
use raft_core::Rule;
use recorder::ReplayedRun;
use rules::messages::VerdictReport;
use rules::work::judge_change;
use wasm_bindgen::prelude::*;
use web_sys::DedicatedWorkerGlobalScope;

/// The time between two reports of progress, in wall milliseconds.
const REPORT_EVERY_MS: f64 = 100.0;

/// Finds the verdict on an encoded [`ChangeOfRaft`], for a page of this build.
pub(crate) fn search_verdict(build: &str, change: &[u8]) {
    let Some(change) = codec::decode(change).ok().filter(|_| build == recorder::BUILD) else {
        let why = "The site has changed since this page was opened. Reload the page.";
        return post(&VerdictReport::Failed(why.to_owned()));
    };
    let mut reported_ms = 0.0;
    let verdict = judge_change(&change, |report| {
        if matches!(report, VerdictReport::Stalled(_)) || (Date::now() - reported_ms).abs() >= REPORT_EVERY_MS {
            reported_ms = Date::now();
            post(&report);
        }
        true
    });
    post(&VerdictReport::Judged(verdict.expect("only the end of the Worker stops the search")));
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

fn post(report: &VerdictReport) {
    let scope: DedicatedWorkerGlobalScope = js_sys::global().unchecked_into();
    let _ = scope.post_message(&Uint8Array::from(codec::encode(report).as_slice()));
}
