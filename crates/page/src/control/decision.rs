//! Asks when an outcome was decided: carries batches of futures from the recorder to extra Workers, and their results back.

use std::cell::RefCell;

use cluster::codec;
use js_sys::{Array, Uint8Array};
use leptos::prelude::*;
use trace::protocol::{DecisionReport, DecisionRequest, DecisionStep, OfferedOutcome, OfferedOutcomes, Question};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{Event, Worker, WorkerOptions, WorkerType};

use super::app::app;
use super::{announcer, browser};
use crate::state::fault_search;

/// The number of batches that each Worker has at once, so that it works while a result travels.
const BATCHES_AHEAD: usize = 2;
const NO_WORKER: &str = "A Worker of the search did not start, or has stopped. Check the connection and search again.";

thread_local! {
    /// The Workers of the running question.
    static WORKERS: RefCell<Vec<Worker>> = const { RefCell::new(Vec::new()) };
}

/// The outcomes on offer, and the latest question.
#[derive(Clone, Copy, Default)]
pub(crate) struct Decisions {
    pub(crate) offered: RwSignal<OfferedOutcomes>,
    /// The outcome of the latest question; `None` if no answer is shown.
    pub(crate) asked: RwSignal<Option<OfferedOutcome>>,
    pub(crate) report: RwSignal<DecisionReport>,
    /// The wall time from the question to its last report, in milliseconds.
    pub(crate) took_ms: RwSignal<u32>,
    pub(crate) is_running: RwSignal<bool>,
    /// Why the last question has no answer.
    pub(crate) refusal: RwSignal<String>,
    /// Grows when a question ends, so that its late messages are ignored.
    number: RwSignal<u32>,
}

/// One Worker of one question.
#[derive(Clone)]
struct Runner {
    number: u32,
    began_ms: f64,
    worker: Worker,
    setup: Uint8Array,
}

impl Decisions {
    /// Asks the recorder for the outcomes of the shown run, and then calls `then`.
    pub(crate) fn refresh(self, then: impl FnOnce() + 'static) {
        ask(&DecisionRequest::Outcomes, move |answer| {
            let offered = answer
                .map_err(|why| self.refusal.set(why))
                .ok()
                .and_then(|bytes| codec::decode(&bytes).ok());
            if let Some(offered) = offered.filter(|new| self.offered.with_untracked(|old| old != new)) {
                self.offered.set(offered);
            }
            then();
        });
    }

    /// Starts to examine the `seconds` before an outcome, instead of the last one.
    pub(crate) fn begin(self, outcome: OfferedOutcome, seconds: u8) {
        self.stop();
        let (number, began_ms, key) = (self.number.get_untracked(), browser::wall_ms(), outcome.key.clone());
        self.is_running.set(true);
        self.refusal.set(String::new());
        self.report.set(DecisionReport::default());
        self.asked.set(Some(outcome));
        ask(&DecisionRequest::Begin { key, seconds }, move |answer| {
            if self.number.get_untracked() == number
                && let Err(why) = answer.and_then(|setup| self.start_workers(number, began_ms, &setup))
            {
                self.fail(why);
            }
        });
    }

    /// Ends the Workers. The curve stays as far as it has come.
    pub(crate) fn stop(self) {
        WORKERS.take().iter().for_each(Worker::terminate);
        self.number.update(|number| *number += 1);
        self.is_running.set(false);
    }

    /// Removes the answer and its curve.
    pub(crate) fn clear(self) {
        self.stop();
        self.asked.set(None);
        ask(&DecisionRequest::Clear, drop);
    }

    fn fail(self, why: String) {
        self.clear();
        self.refusal.set(why);
    }

    fn start_workers(self, number: u32, began_ms: f64, setup: &[u8]) -> Result<(), String> {
        let (options, setup) = (WorkerOptions::new(), Uint8Array::from(setup));
        options.set_type(WorkerType::Module);
        options.set_name("luck");
        for _ in 0..fault_search::workers(browser::window().navigator().hardware_concurrency() as u32) {
            let worker = Worker::new_with_options("recorder-luck.js", &options).map_err(|_| NO_WORKER)?;
            WORKERS.with_borrow_mut(|workers| workers.push(worker.clone()));
            let runner = Runner {
                number,
                began_ms,
                worker: worker.clone(),
                setup: setup.clone(),
            };
            (0..BATCHES_AHEAD).for_each(|_| self.hand_in(runner.clone(), None));
            let listener = Closure::<dyn Fn(Event)>::new(move |event: Event| {
                event.prevent_default();
                if self.number.get_untracked() != number {
                    return;
                }
                // An error has no data.
                match browser::get(&event, "data").dyn_ref::<Uint8Array>() {
                    Some(result) => self.hand_in(runner.clone(), Some(result.to_vec())),
                    None => self.fail(NO_WORKER.to_owned()),
                }
            });
            let listener = listener.into_js_value();
            worker.set_onmessage(Some(listener.unchecked_ref()));
            worker.set_onerror(Some(listener.unchecked_ref()));
        }
        Ok(())
    }

    /// Gives the recorder a Worker's result, and the Worker its next batch.
    fn hand_in(self, runner: Runner, result: Option<Vec<u8>>) {
        ask(&DecisionRequest::Next(result), move |answer| {
            let step = answer.and_then(|bytes| codec::decode(&bytes).map_err(|why| why.to_string()));
            if self.number.get_untracked() == runner.number
                && let Err(why) = step.and_then(|step| self.take(&runner, step))
            {
                self.fail(why);
            }
        });
    }

    fn take(self, runner: &Runner, DecisionStep { batch, report }: DecisionStep) -> Result<(), String> {
        if let Some(batch) = batch {
            let message = Array::of3(&worker::BUILD.into(), &runner.setup, &Uint8Array::from(&batch[..]));
            runner.worker.post_message(&message).map_err(|_| NO_WORKER)?;
        }
        if report.is_finished {
            self.stop();
            let event = report.events.first().map(|(title, _)| title);
            for sentence in [&report.headline].into_iter().chain(event) {
                announcer::announce(sentence);
            }
        }
        self.took_ms.set((browser::wall_ms() - runner.began_ms) as u32);
        self.report.set(report);
        Ok(())
    }
}

/// Sends the recorder a request, and calls `then` with its answer or its refusal.
fn ask(request: &DecisionRequest, then: impl FnOnce(Result<Vec<u8>, String>) + 'static) {
    let answer = JsFuture::from(app().ask_recorder(Question::Decision(codec::encode(request))));
    browser::spawn(async move {
        let answer = answer.await.map_err(|why| browser::error_text(&why));
        then(answer.map(|bytes| Uint8Array::new(&bytes).to_vec()));
    });
}
