//! The load generator: submits operations at a steady rate to a queue of its own, and measures the response times.
//!
//! Rates and response times are in virtual time. They describe the cluster, at any speed.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;

use ftqueue::{Answer, Label, Operation, QueueError, QueueId, Read, Write};
use hdrhistogram::Histogram;
use leptos::prelude::*;
use node::client::Failure;
use raft_core::{Instant, Term};
use story::journal::LoadSum;

use super::app::app;
use super::browser::{self, wall_ms};
use super::nodes::clients::SubmitResult;
use crate::state::queue::latencies::Shares;
use crate::state::settings::Range;

/// The label of the load generator's queue.
pub(crate) const LABEL: Label = Label(1_000_000);
/// The time between two submissions, in wall milliseconds.
const TICK_MS: i32 = 20;
/// The time between two updates of the numbers on the panel, in wall milliseconds.
const NUMBERS_MS: f64 = 250.0;
/// The period that these numbers describe, in virtual milliseconds.
const WINDOW_MS: f64 = 2_000.0;
/// The most operations in progress at once, so that they do not pile up in front of a slow cluster.
const IN_PROGRESS_MAX: u32 = 1_024;
/// The number of operations per virtual second.
pub(crate) const RATE: Range = Range {
    label: "Operations per second",
    unit: "ops/s",
    least: 1.0,
    most: 5_000.0,
    whole: true,
};
/// The number of operations that are submitted together.
pub(crate) const BATCH: Range = Range {
    label: "Batch",
    unit: "ops/batch",
    most: 500.0,
    ..RATE
};

/// The operations of a load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mix {
    Pushes,
    PushesAndPops,
    HalfReads,
}

impl Mix {
    pub(crate) const ALL: [(Mix, &'static str); 3] = [
        (Mix::Pushes, "push only"),
        (Mix::PushesAndPops, "push and pop"),
        (Mix::HalfReads, "half reads"),
    ];

    /// Returns the operation with this number.
    fn operation(self, number: u64, qid: QueueId) -> Operation {
        let item = i64::try_from(number).unwrap_or(i64::MAX);
        let push = Operation::Write(Write::Push { qid, item });
        match (self, number % 4) {
            (Mix::Pushes, _) | (_, 0) => push,
            (Mix::PushesAndPops, 2) => push,
            (Mix::PushesAndPops, _) | (Mix::HalfReads, 2) => Operation::Write(Write::Pop { qid }),
            (Mix::HalfReads, 1) => Operation::Read(Read::Top { qid }),
            (Mix::HalfReads, _) => Operation::Read(Read::Qsize { qid }),
        }
    }
}

/// The numbers on the panel.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Numbers {
    pub(crate) rate: f64,
    pub(crate) p50_ms: f64,
    pub(crate) p95_ms: f64,
    pub(crate) failed: u64,
}

/// The result of a finished load, with the settings of the links.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct LoadResult {
    /// The number of the load.
    pub(crate) number: u64,
    pub(crate) loss_percent: f64,
    pub(crate) delay_ms: f64,
    /// The average rate and the response times.
    pub(crate) numbers: Numbers,
    /// The number of terms that began during the load.
    pub(crate) elections: u64,
    /// The distribution of the response times.
    pub(crate) shares: Shares,
}

/// A load in progress, or the last one.
#[derive(Default)]
struct Run {
    /// The number of the load. Answers to operations of an earlier load are ignored.
    number: u64,
    running: bool,
    qid: Option<QueueId>,
    submitted: u64,
    in_progress: u32,
    /// Operations that are due but not submitted yet, with a fractional part.
    due: f64,
    /// The instant of the last tick.
    ticked: Instant,
    /// How long the load has run, in virtual milliseconds. A rollback does not decrease it.
    ran_ms: f64,
    shown_wall_ms: f64,
    /// For each recent answer: how long the load had run, and the response time. Both in virtual milliseconds.
    returned: VecDeque<(f64, f64)>,
    failed: u64,
    /// The response times of all answers, in microseconds.
    took: Option<Histogram<u32>>,
    /// The loss of the links before this load changed it, in percent.
    loss_before: Option<f64>,
    /// The term at the start of the load.
    first_term: Term,
}

thread_local! {
    static RUN: RefCell<Run> = RefCell::default();
    /// The panel, once a load was started.
    static PANEL: Cell<Option<LoadPanel>> = const { Cell::new(None) };
}

/// The settings of the panel, and the values that it shows.
#[derive(Clone, Copy)]
pub(crate) struct LoadPanel {
    pub(crate) running: RwSignal<bool>,
    pub(crate) rate: RwSignal<u32>,
    pub(crate) batch: RwSignal<u32>,
    pub(crate) mix: RwSignal<Mix>,
    pub(crate) numbers: RwSignal<Numbers>,
    /// Finished loads, the last one first.
    pub(crate) outcomes: RwSignal<Vec<LoadResult>>,
}

/// Starts the load, or stops it.
pub(crate) fn toggle(panel: LoadPanel) {
    if panel.running.get_untracked() {
        stop(panel);
    } else {
        start(panel, None);
    }
}

/// Runs the load once more while every link loses a tenth of its messages.
pub(crate) fn start_with_loss(panel: LoadPanel) {
    const LOSS_PERCENT: f64 = 10.0;
    if panel.running.get_untracked() {
        stop(panel);
    }
    let before = app().signals.settings.get_untracked().loss_percent;
    app().change_settings(|settings| settings.loss_percent = LOSS_PERCENT);
    start(panel, Some(before));
}

/// Stops the load and lists its result. If the load had changed the loss of the links, restores it.
fn stop(panel: LoadPanel) {
    /// The most results. Beyond this, the oldest are removed.
    const OUTCOMES_MAX: usize = 12;
    let (outcome, loss_before) = RUN.with_borrow_mut(|run| {
        run.running = false;
        (run.outcome(), run.loss_before.take())
    });
    panel.outcomes.update(|outcomes| {
        outcomes.splice(0..0, outcome);
        outcomes.truncate(OUTCOMES_MAX);
    });
    panel.running.set(false);
    if let Some(before) = loss_before {
        app().change_settings(|settings| settings.loss_percent = before);
    }
}

fn start(panel: LoadPanel, loss_before: Option<f64>) {
    panel.running.set(true);
    panel.numbers.set(Numbers::default());
    let now = app().now();
    let number = RUN.with_borrow_mut(|run| {
        *run = Run {
            number: run.number + 1,
            running: true,
            ticked: now,
            // Three significant digits, up to an hour.
            took: Histogram::new_with_max(3_600_000_000, 3).ok(),
            loss_before,
            first_term: app().live.borrow().term(),
            ..Run::default()
        };
        run.number
    });
    if PANEL.replace(Some(panel)).is_none() {
        app().on_rollback(after_rollback);
    }
    find_queue(panel, number);
    tick(panel, number);
}

/// Finds the queue again after a rollback: it may no longer exist, and another queue may have its id.
fn after_rollback() {
    let number = RUN.with_borrow_mut(|run| {
        run.qid = None;
        run.running.then_some(run.number)
    });
    if let (Some(panel), Some(number)) = (PANEL.get(), number) {
        find_queue(panel, number);
    }
}

/// Creates the queue of the load, or finds it. Stops the load if this fails.
fn find_queue(panel: LoadPanel, number: u64) {
    app().submit(Operation::Write(Write::CreateQueue { label: LABEL }), move |returned| {
        let qid = match returned.done.result {
            Ok(Answer::Qid(qid)) | Err(Failure::Queue(QueueError::LabelTaken { qid })) => qid,
            // `after_rollback` finds it again.
            _ if returned.rolled_back_to.is_some() => return,
            // This load was stopped meanwhile.
            _ if !RUN.with_borrow(|run| run.running && run.number == number) => return,
            other => {
                stop(panel);
                let why = other.map_or_else(|failure| failure.to_string(), |answer| answer.to_string());
                return app().notify_of_live(format!(
                    "The load has stopped, because it could not create its queue: {why}."
                ));
            }
        };
        RUN.with_borrow_mut(|run| {
            if run.number == number {
                run.qid = Some(qid);
            }
        });
    });
}

/// Submits the operations that are due, and calls itself again until the load is stopped.
fn tick(panel: LoadPanel, number: u64) {
    let (rate, batch, mix) = (
        panel.rate.get_untracked(),
        panel.batch.get_untracked(),
        panel.mix.get_untracked(),
    );
    let now = app().now();
    let operations = RUN.with_borrow_mut(|run| {
        if run.number != number || !run.running {
            return None;
        }
        Some(run.due_operations(now, rate, batch, mix))
    });
    let Some(operations) = operations else { return };
    for operation in operations {
        app().submit(operation, move |returned| {
            app().count_load(&returned.done);
            count(number, &returned);
        });
    }
    let numbers = RUN.with_borrow_mut(|run| run.numbers(wall_ms()));
    if let Some(numbers) = numbers {
        panel.numbers.set(numbers);
    }
    browser::after(TICK_MS, move || tick(panel, number));
}

fn count(number: u64, returned: &SubmitResult) {
    RUN.with_borrow_mut(|run| {
        if run.number != number {
            return;
        }
        run.in_progress = run.in_progress.saturating_sub(1);
        if LoadSum::is_failure(&returned.done.result) {
            run.failed += 1;
        }
        run.returned.push_back((run.ran_ms, returned.took.as_millis_f64()));
        if let Some(took) = &mut run.took {
            took.saturating_record(returned.took.0);
        }
    });
}

impl Run {
    /// Returns the result of the whole load, if anything was answered.
    fn outcome(&self) -> Option<LoadResult> {
        let took = self.took.as_ref().filter(|took| !took.is_empty())?;
        let part = |part| took.value_at_quantile(part) as f64 / 1000.0;
        let settings = app().signals.settings.get_untracked();
        Some(LoadResult {
            number: self.number,
            loss_percent: settings.loss_percent,
            delay_ms: settings.delay_ms,
            numbers: Numbers {
                rate: took.len() as f64 * 1000.0 / self.ran_ms.max(1.0),
                p50_ms: part(0.5),
                p95_ms: part(0.95),
                failed: self.failed,
            },
            elections: app().live.borrow().term().0.saturating_sub(self.first_term.0),
            shares: Shares::of(
                took.iter_recorded()
                    .map(|step| (step.value_iterated_to() as f64 / 1000.0, step.count_at_value().into())),
            ),
        })
    }

    fn due_operations(&mut self, now: Instant, rate: u32, batch: u32, mix: Mix) -> Vec<Operation> {
        let passed_ms = now.since(self.ticked).as_millis_f64();
        self.ticked = now;
        self.ran_ms += passed_ms;
        let Some(qid) = self.qid else { return Vec::new() };
        let batch = f64::from(batch.max(1));
        self.due += passed_ms * f64::from(rate) / 1000.0;
        // Operations that could not be submitted within a second are skipped: the load is a rate, not a number of
        // operations to catch up on.
        self.due = self.due.min(f64::from(rate).max(batch));
        let whole = (self.due / batch).floor() * batch;
        let room = f64::from(IN_PROGRESS_MAX.saturating_sub(self.in_progress));
        let count = whole.min(room) as u64;
        self.due -= count as f64;
        let first = self.submitted;
        self.submitted += count;
        self.in_progress += count as u32;
        (first..first + count)
            .map(|number| mix.operation(number, qid))
            .collect()
    }

    fn numbers(&mut self, now_wall_ms: f64) -> Option<Numbers> {
        if now_wall_ms - self.shown_wall_ms < NUMBERS_MS {
            return None;
        }
        self.shown_wall_ms = now_wall_ms;
        while self
            .returned
            .front()
            .is_some_and(|(at, _)| *at < self.ran_ms - WINDOW_MS)
        {
            self.returned.pop_front();
        }
        let mut took: Vec<f64> = self.returned.iter().map(|(_, took_ms)| *took_ms).collect();
        took.sort_unstable_by(f64::total_cmp);
        let part = |part: f64| took.get((took.len() as f64 * part) as usize).copied().unwrap_or(0.0);
        let oldest = self.returned.front().map_or(self.ran_ms, |(at, _)| *at);
        let span_ms = (self.ran_ms - oldest).max(NUMBERS_MS);
        Some(Numbers {
            rate: took.len() as f64 * 1000.0 / span_ms,
            p50_ms: part(0.5),
            p95_ms: part(0.95),
            failed: self.failed,
        })
    }
}
