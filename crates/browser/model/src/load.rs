//! The load generator: submits operations at a steady rate to a queue of its own, and measures the response times.
//!
//! Rates and response times are in virtual time. They describe the cluster, at any speed.

use std::collections::VecDeque;

use ftqueue::{Answer, Label, Operation, QueueError, QueueId, Read, Write};
use hdrhistogram::Histogram;
use node::client::Failure;
use raft_core::{Instant, Term};
use story::journal::LoadSum;

use super::Model;
use super::alarms::Alarm;
use super::clients::{Ended, Purpose};
use crate::state::queue::latencies::Shares;
use crate::state::settings::{Range, Settings};

/// The label of the load generator's queue.
pub const LABEL: Label = Label(1_000_000);
/// The time between two submissions, in wall milliseconds.
const TICK_MS: f64 = 20.0;
/// The time between two updates of the numbers on the panel, in wall milliseconds.
const NUMBERS_MS: f64 = 250.0;
/// The most results. Beyond this, the oldest are removed.
const OUTCOMES_MAX: usize = 12;
/// The loss of the links in [`LoadCommand::StartWithLoss`], in percent.
const LOSS_PERCENT: f64 = 10.0;
/// The period that these numbers describe, in virtual milliseconds.
const WINDOW_MS: f64 = 2_000.0;
/// The most operations in progress at once, so that they do not pile up in front of a slow cluster.
const IN_PROGRESS_MAX: u32 = 1_024;
/// The number of operations per virtual second.
pub const RATE: Range = Range { label: "Operations per second", unit: "ops/s", least: 1.0, most: 5_000.0, whole: true };
/// The number of operations that are submitted together.
pub const BATCH: Range = Range { label: "Batch", unit: "ops/batch", most: 500.0, ..RATE };

/// The operations of a load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mix {
    /// Only pushes.
    Pushes,
    /// A push and a pop in turn.
    PushesAndPops,
    /// The same, with a read after each.
    HalfReads,
}

impl Mix {
    /// Each mix with its name.
    pub const ALL: [(Mix, &'static str); 3] =
        [(Mix::Pushes, "push only"), (Mix::PushesAndPops, "push and pop"), (Mix::HalfReads, "half reads")];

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
pub struct Numbers {
    /// Answers per virtual second.
    pub rate: f64,
    /// The median response time, in virtual milliseconds.
    pub p50_ms: f64,
    /// Its 95th percentile.
    pub p95_ms: f64,
    /// The number of operations that have failed.
    pub failed: u64,
}

/// The result of a finished load, with the settings of the links.
#[derive(Clone, Debug, PartialEq)]
pub struct LoadResult {
    /// The number of the load.
    pub number: u64,
    /// The chance that a message was lost, in percent.
    pub loss_percent: f64,
    /// The shortest time that a message took, in milliseconds.
    pub delay_ms: f64,
    /// The average rate and the response times.
    pub numbers: Numbers,
    /// The number of terms that began during the load.
    pub elections: u64,
    /// The distribution of the response times.
    pub shares: Shares,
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

/// What a load submits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Plan {
    /// Operations per virtual second.
    pub rate: u32,
    /// How many are submitted together.
    pub batch: u32,
    /// Their kinds.
    pub mix: Mix,
}

impl Default for Plan {
    fn default() -> Plan {
        Plan { rate: 100, batch: 1, mix: Mix::PushesAndPops }
    }
}

/// What a person can ask of the load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoadCommand {
    /// Starts the load, or stops it.
    StartOrStop,
    /// Runs it once more while every link loses a tenth of its messages.
    StartWithLoss,
    /// Changes what it submits, also while it runs.
    SetPlan(Plan),
}

/// The state of the load generator.
#[derive(Default)]
pub struct Load {
    /// What it submits.
    pub plan: Plan,
    /// The numbers of the last seconds.
    pub numbers: Numbers,
    /// Finished loads, the last one first.
    pub outcomes: Vec<LoadResult>,
    run: Run,
}

impl Load {
    /// Reports whether a load runs.
    pub fn is_running(&self) -> bool {
        self.run.running
    }
}

impl Model {
    /// Returns the state of the load generator.
    pub fn load(&self) -> &Load {
        &self.load
    }

    pub(super) fn command_load(&mut self, command: LoadCommand) {
        // As with any click, its calls must not share the instant of the last sentence.
        self.end_instant();
        match command {
            LoadCommand::StartOrStop if self.load.is_running() => self.stop_load(),
            LoadCommand::StartOrStop => self.start_load(None),
            LoadCommand::StartWithLoss => {
                if self.load.is_running() {
                    self.stop_load();
                }
                let before = self.settings.loss_percent;
                self.set_loss(LOSS_PERCENT);
                self.start_load(Some(before));
            }
            LoadCommand::SetPlan(plan) => self.load.plan = plan,
        }
    }

    fn set_loss(&mut self, loss_percent: f64) {
        self.change_settings(Settings { loss_percent, ..self.settings });
    }

    /// Returns the settings for the next visit. A loss that only a load has set is not part of them.
    pub(super) fn lasting_settings(&self) -> Settings {
        Settings { loss_percent: self.load.run.loss_before.unwrap_or(self.settings.loss_percent), ..self.settings }
    }

    fn start_load(&mut self, loss_before: Option<f64>) {
        self.load.numbers = Numbers::default();
        self.load.run = Run {
            number: self.load.run.number + 1,
            running: true,
            ticked: self.now,
            // Three significant digits, up to an hour.
            took: Histogram::new_with_max(3_600_000_000, 3).ok(),
            loss_before,
            first_term: self.live.term(),
            ..Run::default()
        };
        if loss_before.is_some() {
            self.store_settings();
        }
        self.find_queue_of_load();
        self.submit_load();
    }

    /// Stops the load and lists its result. If the load had changed the loss of the links, restores it.
    fn stop_load(&mut self) {
        let load = &mut self.load;
        load.run.running = false;
        let outcome = load.run.outcome(&self.settings, self.live.term());
        load.outcomes.splice(0..0, outcome);
        load.outcomes.truncate(OUTCOMES_MAX);
        if let Some(before) = load.run.loss_before.take() {
            self.set_loss(before);
        }
    }

    /// Creates the queue of a running load, or finds it. After a rollback, it may no longer exist, and another queue may have its id.
    pub(super) fn find_queue_of_load(&mut self) {
        self.load.run.qid = None;
        if self.load.is_running() {
            let create = Operation::Write(Write::CreateQueue { label: LABEL });
            self.submit_untold(create, Purpose::QueueOfLoad(self.load.run.number));
        }
    }

    pub(super) fn found_queue_of_load(&mut self, number: u64, ended: &Ended) {
        let is_current = self.load.is_running() && self.load.run.number == number;
        // After a rollback, the load looks for its queue again.
        if !is_current || ended.rolled_back_to.is_some() {
            return;
        }
        match ended.done.result {
            Ok(Answer::Qid(qid)) | Err(Failure::Queue(QueueError::LabelTaken { qid })) => self.load.run.qid = Some(qid),
            other => {
                self.stop_load();
                let why = other.map_or_else(|failure| failure.to_string(), |answer| answer.to_string());
                self.notify_of_live(format!("The load has stopped, because it could not create its queue: {why}."));
            }
        }
    }

    /// Submits the operations that are due, and sets the alarm for the next ones.
    pub(super) fn submit_load(&mut self) {
        if !self.load.is_running() {
            return;
        }
        for operation in self.load.run.due_operations(self.now, self.load.plan) {
            self.submit_untold(operation, Purpose::Load(self.load.run.number));
        }
        if let Some(numbers) = self.load.run.numbers(self.wall_ms) {
            self.load.numbers = numbers;
            self.redraw();
        }
        self.set_alarm(Alarm::Load, TICK_MS);
    }

    pub(super) fn count_answer_of_load(&mut self, number: u64, ended: &Ended) {
        self.count_load(&ended.done);
        let run = &mut self.load.run;
        if run.number != number {
            return;
        }
        run.in_progress = run.in_progress.saturating_sub(1);
        if LoadSum::is_failure(&ended.done.result) {
            run.failed += 1;
        }
        run.returned.push_back((run.ran_ms, ended.took.as_millis_f64()));
        if let Some(took) = &mut run.took {
            took.saturating_record(ended.took.0);
        }
    }
}

impl Run {
    /// Returns the result of the whole load, if anything was answered.
    fn outcome(&self, settings: &Settings, term: Term) -> Option<LoadResult> {
        let took = self.took.as_ref().filter(|took| !took.is_empty())?;
        let part = |part| took.value_at_quantile(part) as f64 / 1000.0;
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
            elections: term.0.saturating_sub(self.first_term.0),
            shares: Shares::of(
                took.iter_recorded()
                    .map(|step| (step.value_iterated_to() as f64 / 1000.0, step.count_at_value().into())),
            ),
        })
    }

    fn due_operations(&mut self, now: Instant, plan: Plan) -> Vec<Operation> {
        let Plan { rate, batch, mix } = plan;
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
        (first..first + count).map(|number| mix.operation(number, qid)).collect()
    }

    fn numbers(&mut self, now_wall_ms: f64) -> Option<Numbers> {
        if now_wall_ms - self.shown_wall_ms < NUMBERS_MS {
            return None;
        }
        self.shown_wall_ms = now_wall_ms;
        while self.returned.front().is_some_and(|(at, _)| *at < self.ran_ms - WINDOW_MS) {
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
