//! Starts the Worker that searches all states.

use cluster::codec;
use js_sys::{Array, Uint8Array};
use trace::protocol::{ExhaustiveJob, ExhaustiveReport};
use wasm_bindgen::prelude::*;
use web_sys::{Event, Worker, WorkerOptions, WorkerType};

use super::browser;

pub(super) const NO_WORKER: &str =
    "A Worker of the search did not start, or has stopped. Check the connection and search again.";

/// Starts a Worker, which the caller must terminate. `receive` gets its reports, or a failure, always after this call has returned.
pub(super) fn start(job: &ExhaustiveJob, state: &[u8], receive: impl Fn(ExhaustiveReport) + 'static) -> Option<Worker> {
    // An error has no data, so it counts as a missing report.
    let listener = Closure::<dyn Fn(JsValue)>::new(move |event: JsValue| {
        let data = event.dyn_ref::<Event>().map(|event| {
            event.prevent_default();
            browser::get(event, "data")
        });
        let report = data.and_then(|data| codec::decode(&data.dyn_ref::<Uint8Array>()?.to_vec()).ok());
        receive(report.unwrap_or_else(|| ExhaustiveReport::Failed(NO_WORKER.to_owned())));
    });
    let listener: js_sys::Function = listener.into_js_value().unchecked_into();
    let options = WorkerOptions::new();
    options.set_type(WorkerType::Module);
    // The script chooses its search by this name.
    options.set_name("all-states");
    let [state, job] = [state, &codec::encode(job)].map(Uint8Array::from);
    let started = Worker::new_with_options("recorder-search.js", &options).and_then(|searcher| {
        searcher.set_onmessage(Some(&listener));
        searcher.set_onerror(Some(&listener));
        searcher.post_message(&Array::of3(&worker::BUILD.into(), &state, &job))?;
        Ok(searcher)
    });
    if started.is_err() {
        browser::spawn(async move { drop(listener.call0(&JsValue::NULL)) });
    }
    started.ok()
}
