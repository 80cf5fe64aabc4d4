//! The Workers of all searches. One search has them at a time, so two never compete with each other for the processors.
//!
//! Call [`Pool::claim`], then [`Pool::start`] for each Worker, and [`Pool::release`] at the end. A search that is released gets no
//! further report. Its Workers end, because WebAssembly never gives back its memory.

use std::cell::{Cell, RefCell};

use js_sys::{Array, Function, Uint8Array};
use node::codec;
use page_protocol::{ExhaustiveJob, ExhaustiveReport};
use wasm_bindgen::prelude::*;
use web_sys::{Event, Worker, WorkerOptions, WorkerType};

use crate::shell::browser;
use crate::state::what_if::fault_search;

pub(crate) const NO_WORKER: &str =
    "A Worker of the search did not start, or has stopped. Check the connection and search again.";

thread_local! {
    static WORKERS: RefCell<Vec<Option<Worker>>> = const { RefCell::new(Vec::new()) };
    /// The number of the present claim. It grows with each release.
    static CLAIM: Cell<u32> = const { Cell::new(1) };
    /// Cancels the search that has the Workers.
    static CANCEL: Cell<Option<Box<dyn FnOnce()>>> = const { Cell::new(None) };
}

/// The claim of one search on the Workers. The default is one that has ended.
#[derive(Clone, Copy, Default)]
pub(crate) struct Pool(u32);

impl Pool {
    /// Takes the Workers from the search that has them. The next search calls `cancel`, unless this one has ended.
    pub(crate) fn claim(cancel: impl FnOnce() + 'static) -> Pool {
        CANCEL.take().into_iter().for_each(|cancel| cancel());
        Pool(CLAIM.get()).release();
        CANCEL.set(Some(Box::new(cancel)));
        Pool(CLAIM.get())
    }

    /// Returns how many Workers should share a search.
    pub(crate) fn size() -> u32 {
        fault_search::workers(browser::window().navigator().hardware_concurrency() as u32)
    }

    /// Reports whether this search still has the Workers.
    pub(crate) fn is_held(self) -> bool {
        self.0 == CLAIM.get()
    }

    /// Ends the Workers of this search.
    pub(crate) fn release(self) {
        if self.is_held() {
            WORKERS.take().iter().flatten().for_each(Worker::terminate);
            CLAIM.set(self.0 + 1);
            CANCEL.take();
        }
    }

    /// Starts a Worker for one kind of job, and returns its position. `receive` gets each of its reports, or `None` if it fails, always after
    /// this call has returned.
    pub(crate) fn start(self, kind: &str, receive: impl Fn(Option<Vec<u8>>) + 'static) -> usize {
        let listener = Closure::<dyn Fn(JsValue)>::new(move |event: JsValue| {
            // An error has no data.
            let data = event.dyn_ref::<Event>().map(|event| {
                event.prevent_default();
                browser::get(event, "data")
            });
            if self.is_held() {
                receive(data.and_then(|data| data.dyn_ref().map(Uint8Array::to_vec)));
            }
        });
        let (listener, options): (Function, _) = (listener.into_js_value().unchecked_into(), WorkerOptions::new());
        options.set_type(WorkerType::Module);
        options.set_name(kind);
        let worker = Worker::new_with_options("recorder-search.js", &options).ok();
        match &worker {
            Some(worker) => {
                worker.set_onmessage(Some(&listener));
                worker.set_onerror(Some(&listener));
            }
            None => browser::spawn(async move { drop(listener.call0(&JsValue::NULL)) }),
        }
        WORKERS.with_borrow_mut(|workers| {
            workers.push(worker);
            workers.len() - 1
        })
    }

    /// Gives the Worker at a position a job.
    pub(crate) fn post(self, position: usize, state: &[u8], job: &[u8]) {
        let worker = WORKERS.with_borrow(|workers| workers.get(position).cloned().flatten());
        if let Some(worker) = worker.filter(|_| self.is_held()) {
            let [state, job] = [state, job].map(Uint8Array::from);
            // Only a value that cannot be copied makes this fail.
            let _ = worker.post_message(&Array::of3(&worker::BUILD.into(), &state, &job));
        }
    }

    /// Starts a Worker that searches all states.
    pub(crate) fn search_all_states(
        self,
        job: &ExhaustiveJob,
        state: &[u8],
        receive: impl Fn(ExhaustiveReport) + 'static,
    ) {
        let position = self.start("all-states", move |report| {
            let report = report.and_then(|bytes| codec::decode(&bytes).ok());
            receive(report.unwrap_or_else(|| ExhaustiveReport::Failed(NO_WORKER.to_owned())));
        });
        self.post(position, state, &codec::encode(job));
    }
}
