//! Runs a search for a future on extra Workers, and ends them with it.

use std::sync::Arc;

use js_sys::Uint8Array;
use leptos::prelude::*;
use node::codec;
use page_protocol::{ExhaustiveJob, FutureJob, FutureOutcome, FutureQuestion, FutureReport, FutureStart, Question};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

use super::search_pool::{NO_WORKER, Pool};
use crate::shell::browser::{self, announcer};
use crate::shell::replies::ask_about_shown;
use crate::state::what_if::fault_search::{AllStates, Inquiry};

/// The most searches that are listed. Each holds a copy of the cluster.
const INQUIRIES_MAX: usize = 20;

/// The searches of this visit. At most one of them runs.
#[derive(Clone, Copy, Default)]
pub(crate) struct Searches {
    /// The latest comes first.
    pub(crate) all: RwSignal<Vec<Inquiry>>,
    /// The number of the search whose result is shown.
    pub(crate) shown: RwSignal<u32>,
    /// The number of the search that runs, or waits for the recorder.
    pub(crate) running: RwSignal<Option<u32>>,
    /// Why the last question was refused.
    pub(crate) refusal: RwSignal<String>,
    next_number: RwSignal<u32>,
    pool: RwSignal<Pool>,
}

impl Searches {
    /// Starts a search from the shown instant. `name` is that of its goal.
    pub(crate) fn ask(self, question: FutureQuestion, name: Option<String>) {
        let number = self.begin();
        let answer = ask_about_shown(Question::FutureStart(question.goal.clone()));
        browser::spawn(async move {
            let answer = JsFuture::from(answer).await.map_err(|why| browser::error_text(&why));
            if self.running.get_untracked() != Some(number) {
                return;
            }
            match answer.and_then(|bytes| codec::decode(&bytes_of(&bytes)).map_err(|why| why.to_string())) {
                Ok(start) => self.search(number, question, name, Arc::new(start), AllStates::Waiting),
                Err(why) => {
                    self.running.set(None);
                    self.refusal.set(why);
                }
            }
        });
    }

    /// Tries other futures for the same question, from the same instant.
    pub(crate) fn ask_again(self, earlier: Inquiry) {
        // A second search of all states would have the same result.
        let all_states = match earlier.all_states {
            AllStates::Running(_) => AllStates::Waiting,
            known => known,
        };
        self.search(self.begin(), earlier.question, earlier.name, earlier.start, all_states);
    }

    /// Ends the running search, if there is one.
    pub(crate) fn cancel(self) {
        self.all.update(|all| {
            if let Some(latest) = all.first_mut() {
                latest.outcome.get_or_insert(FutureOutcome::Cancelled);
            }
        });
        self.end_workers();
    }

    /// Returns the number of a new search, which replaces the running one.
    fn begin(self) -> u32 {
        self.cancel();
        self.pool.set(Pool::claim(move || self.cancel()));
        let number = self.next_number.get_untracked();
        self.next_number.set(number + 1);
        self.running.set(Some(number));
        self.refusal.set(String::new());
        number
    }

    fn search(
        self,
        number: u32,
        question: FutureQuestion,
        name: Option<String>,
        start: Arc<FutureStart>,
        all_states: AllStates,
    ) {
        let (workers, pool) = (Pool::size(), self.pool.get_untracked());
        let inquiry = Inquiry {
            number,
            question: question.clone(),
            name,
            start: Arc::clone(&start),
            working: workers,
            tried: 0,
            took_ms: 0,
            outcome: None,
            all_states,
        };
        self.all.update(|all| {
            all.insert(0, inquiry);
            all.truncate(INQUIRIES_MAX);
        });
        self.shown.set(number);
        let began_ms = browser::wall_ms();
        for worker in 0..workers {
            let job = FutureJob {
                question: question.clone(),
                round: number,
                worker,
                workers,
            };
            let position = pool.start("search", move |report| {
                self.receive(number, began_ms, report.and_then(|bytes| codec::decode(&bytes).ok()))
            });
            pool.post(position, &start.state, &codec::encode(&job));
        }
    }

    /// Handles the report of a Worker; `None` means that the Worker has failed.
    fn receive(self, number: u32, began_ms: f64, report: Option<FutureReport>) {
        let report = report.unwrap_or_else(|| FutureReport {
            tried: 0,
            outcome: Some(FutureOutcome::Failed(NO_WORKER.to_owned())),
        });
        self.update(number, began_ms, |latest, took_ms| {
            if latest.begins_all_states(&report) {
                let job = ExhaustiveJob::Future(latest.question.clone());
                self.pool
                    .get_untracked()
                    .search_all_states(&job, &latest.start.state, move |report| {
                        self.update(number, began_ms, |latest, took_ms| {
                            latest.add_of_all_states(report, took_ms)
                        });
                    });
            }
            latest.add(report, took_ms);
        });
    }

    /// Changes the search with this number, unless it has ended. `change` gets the wall time since its start, in milliseconds.
    fn update(self, number: u32, began_ms: f64, change: impl FnOnce(&mut Inquiry, u32)) {
        if self.running.get_untracked() != Some(number) {
            return;
        }
        let mut result = None;
        self.all.update(|all| {
            let Some(latest) = all.first_mut() else { return };
            change(latest, (browser::wall_ms() - began_ms) as u32);
            result = latest.outcome.is_some().then(|| latest.headline());
        });
        if let Some(result) = result {
            self.end_workers();
            announcer::announce(&result);
        }
    }

    fn end_workers(self) {
        self.pool.get_untracked().release();
        self.running.set(None);
    }
}

fn bytes_of(value: &JsValue) -> Vec<u8> {
    value.dyn_ref().map(Uint8Array::to_vec).unwrap_or_default()
}
