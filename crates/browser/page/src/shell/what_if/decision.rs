//! Asks when an outcome was decided: carries batches of futures from the recorder to extra Workers, and their results back.

use std::rc::Rc;

use js_sys::Uint8Array;
use leptos::prelude::*;
use node::codec;
use page_protocol::{DecisionReport, DecisionRequest, DecisionStep, OfferedOutcome, OfferedOutcomes, Question};
use wasm_bindgen_futures::JsFuture;

use super::search_pool::{NO_WORKER, Pool};
use crate::shell::browser::{self, announcer};
use crate::shell::replies::ask_recorder;

/// The number of batches that each Worker has at once, so that it works while a result travels.
const BATCHES_AHEAD: usize = 2;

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
    pool: RwSignal<Pool>,
}

/// One Worker of one question.
#[derive(Clone)]
struct Runner {
    pool: Pool,
    began_ms: f64,
    position: usize,
    setup: Rc<[u8]>,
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
        let (pool, began_ms, key) = (
            Pool::claim(move || self.stop()),
            browser::wall_ms(),
            outcome.key.clone(),
        );
        self.pool.set(pool);
        self.is_running.set(true);
        self.refusal.set(String::new());
        self.report.set(DecisionReport::default());
        self.asked.set(Some(outcome));
        ask(&DecisionRequest::Begin { key, seconds }, move |answer| match answer {
            _ if !pool.is_held() => {}
            Ok(setup) => self.start_workers(pool, began_ms, &setup.into()),
            Err(why) => self.fail(why),
        });
    }

    /// Ends the Workers. The curve stays as far as it has come.
    pub(crate) fn stop(self) {
        self.pool.get_untracked().release();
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

    fn start_workers(self, pool: Pool, began_ms: f64, setup: &Rc<[u8]>) {
        for position in 0..Pool::size() as usize {
            let runner = Runner {
                pool,
                began_ms,
                position,
                setup: Rc::clone(setup),
            };
            (0..BATCHES_AHEAD).for_each(|_| self.hand_in(runner.clone(), None));
            pool.start("seeds", move |result| match result {
                Some(result) => self.hand_in(runner.clone(), Some(result)),
                None => self.fail(NO_WORKER.to_owned()),
            });
        }
    }

    /// Gives the recorder a Worker's result, and the Worker its next batch.
    fn hand_in(self, runner: Runner, result: Option<Vec<u8>>) {
        ask(&DecisionRequest::Next(result), move |answer| {
            let step = answer.and_then(|bytes| codec::decode(&bytes).map_err(|why| why.to_string()));
            match step {
                _ if !runner.pool.is_held() => {}
                Ok(step) => self.take(&runner, step),
                Err(why) => self.fail(why),
            }
        });
    }

    fn take(self, runner: &Runner, DecisionStep { batch, report }: DecisionStep) {
        if let Some(batch) = batch {
            runner.pool.post(runner.position, &runner.setup, &batch);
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
    }
}

/// Sends the recorder a request, and calls `then` with its answer or its refusal.
fn ask(request: &DecisionRequest, then: impl FnOnce(Result<Vec<u8>, String>) + 'static) {
    let answer = JsFuture::from(ask_recorder(Question::Decision(codec::encode(request))));
    browser::spawn(async move {
        let answer = answer.await.map_err(|why| browser::error_text(&why));
        then(answer.map(|bytes| Uint8Array::new(&bytes).to_vec()));
    });
}
