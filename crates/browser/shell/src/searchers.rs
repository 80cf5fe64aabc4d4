//! The Workers of the running search.

use std::cell::RefCell;

use js_sys::{Array, Function, Uint8Array};
use model::LaterInput;
use wasm_bindgen::prelude::*;
use web_sys::{Event, Worker, WorkerOptions, WorkerType};

use super::{browser, host};

thread_local! {
    /// By their positions; `None` if the browser has refused one.
    static WORKERS: RefCell<Vec<Option<Worker>>> = const { RefCell::new(Vec::new()) };
}

/// Starts one more Worker for the search with this number.
pub(super) fn start(search: u32, name: &str) {
    let position = WORKERS.with_borrow(Vec::len);
    let report = move |report| host::answer(LaterInput::Searched { search, position, report });
    let options = WorkerOptions::new();
    options.set_type(WorkerType::Module);
    options.set_name(name);
    let worker = Worker::new_with_options("recorder-search.js", &options).ok();
    if let Some(worker) = &worker {
        let listener = Closure::<dyn Fn(Event)>::new(move |event: Event| {
            event.prevent_default();
            // An error has no data.
            report(browser::get(&event, "data").dyn_ref().map(Uint8Array::to_vec));
        });
        let listener: Function = listener.into_js_value().unchecked_into();
        worker.set_onmessage(Some(&listener));
        worker.set_onerror(Some(&listener));
    } else {
        report(None);
    }
    WORKERS.with_borrow_mut(|workers| workers.push(worker));
}

/// Gives the Worker at a position a job.
pub(super) fn post(position: usize, state: &[u8], job: &[u8]) {
    if let Some(worker) = WORKERS.with_borrow(|workers| workers.get(position).cloned().flatten()) {
        let [state, job] = [state, job].map(Uint8Array::from);
        // Only a value that cannot be copied makes this fail.
        let _ = worker.post_message(&Array::of3(&worker::BUILD.into(), &state, &job));
    }
}

/// Ends all of them.
pub(super) fn end() {
    WORKERS.take().iter().flatten().for_each(Worker::terminate);
}
