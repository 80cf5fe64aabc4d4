//! The measurements of one turn, and the figures that reports show.

use std::collections::BTreeMap;
use std::ops::Add;
use std::time::Duration;

use hdrhistogram::Histogram;

/// The maximum latency. Longer ones count as this.
pub(super) const ANSWER_MAX: Duration = Duration::from_secs(60);
/// The number of equal parts of a turn, for plots over time.
pub(super) const PARTS: usize = 40;

/// The measurements of one scenario in one turn. Values that the environment does not report are `None`.
#[derive(Clone, Debug)]
pub(super) struct Measurement {
    /// The time in which pushes were sent.
    pub(super) lasted: Duration,
    /// The time between two pushes.
    pub(super) interval: Duration,
    /// The time from the first push to the last answer.
    pub(super) last_answer: Duration,
    /// The time from when each push was due until its answer, in microseconds.
    pub(super) latencies: Histogram<u64>,
    /// The number of pushes without an answer, or with an error.
    pub(super) unanswered: u64,
    /// The number of answers in each part of the time. An answer can count partly in several.
    pub(super) answered_in: [f64; PARTS],
    /// The longest latency of the pushes that were due in each part, in microseconds. 0: none of them was answered.
    pub(super) slowest_in: [u64; PARTS],
    /// The time from the start of the nodes to the first leader.
    pub(super) first_leader: Option<Duration>,
    /// The time from the crash of the leader to the next one.
    pub(super) next_leader: Option<Duration>,
    /// The time from that crash to the first answer to a later push.
    pub(super) next_answer: Option<Duration>,
    /// The work of the nodes meanwhile.
    pub(super) counts: Counts,
    /// The duration of a small flush before the turn, on the idle disk.
    pub(super) flush: Option<Duration>,
    /// The part of the processor time that other virtual machines used, in percent.
    pub(super) stolen: Option<f64>,
}

/// The work of all nodes together.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Counts {
    /// The number of messages between nodes, by kind.
    pub(super) messages: BTreeMap<String, u64>,
    /// The number of lost messages.
    pub(super) lost: u64,
    /// The number of bytes that nodes sent to each other.
    pub(super) wire_bytes: u64,
    /// The number of bytes that nodes wrote to their disks.
    pub(super) disk_bytes: Option<u64>,
    /// The processor time of all nodes.
    pub(super) processor: Option<Duration>,
    /// The peak memory of the node that used most, in bytes.
    pub(super) memory_bytes: Option<u64>,
}

impl Measurement {
    /// Returns a measurement without values.
    pub(super) fn new(lasted: Duration, pushes_per_s: u32) -> Measurement {
        let most = u64::try_from(ANSWER_MAX.as_micros()).unwrap_or(u64::MAX);
        Measurement {
            lasted,
            interval: Duration::from_secs(1) / pushes_per_s.max(1),
            latencies: Histogram::new_with_max(most, 3)
                .unwrap_or_else(|error| unreachable!("the bounds are valid: {error}")),
            last_answer: Duration::ZERO,
            unanswered: 0,
            answered_in: [0.0; PARTS],
            slowest_in: [0; PARTS],
            first_leader: None,
            next_leader: None,
            next_answer: None,
            counts: Counts::default(),
            flush: None,
            stolen: None,
        }
    }

    /// Adds the answer to a push. Both times count from the first push.
    pub(super) fn add_answer(&mut self, due: Duration, ended: Duration) {
        let took = u64::try_from(ended.saturating_sub(due).as_micros()).unwrap_or(u64::MAX);
        self.latencies.saturating_record(took.max(1));
        self.last_answer = self.last_answer.max(ended);
        // An answer is spread over the time between two pushes. Otherwise, a steady 12.5 answers in each part would count as 12 and 13 in turn.
        let from = self.in_parts(ended);
        let width = self.in_parts(self.interval);
        let parts = self.answered_in.iter_mut().enumerate();
        for (part, answers) in parts.take((from + width).ceil() as usize).skip(from as usize) {
            let overlap = (from + width).min(part as f64 + 1.0) - from.max(part as f64);
            *answers += overlap / width;
        }
        if let Some(part) = self.part(due) {
            self.slowest_in[part] = self.slowest_in[part].max(took);
        }
    }

    /// Returns the part of the turn to which a time belongs.
    fn part(&self, at: Duration) -> Option<usize> {
        let part = self.in_parts(at) as usize;
        (part < PARTS).then_some(part)
    }

    /// Returns how many parts of the turn a time lasts.
    fn in_parts(&self, time: Duration) -> f64 {
        time.as_secs_f64() / self.lasted.as_secs_f64() * PARTS as f64
    }

    /// Returns the latency that this percentage of the answers did not exceed, in milliseconds. Returns `None` if there are too few answers.
    pub(super) fn percentile_ms(&self, percent: f64) -> Option<f64> {
        // With fewer answers, this would only be the slowest one.
        let is_known = self.latencies.len() as f64 * (100.0 - percent) >= 99.999;
        is_known.then(|| self.latencies.value_at_quantile(percent / 100.0) as f64 / 1e3)
    }

    /// Returns the rate of the answers. For a cluster that falls behind, it is lower than that of the pushes.
    pub(super) fn answers_per_s(&self) -> f64 {
        self.latencies.len() as f64 / self.lasted.max(self.last_answer).as_secs_f64()
    }

    /// Returns the number of answered pushes, by which totals are divided.
    fn pushes(&self) -> f64 {
        self.latencies.len().max(1) as f64
    }
}

impl Counts {
    /// Adds the work of another node.
    pub(super) fn add(&mut self, other: &Counts) {
        for (kind, count) in &other.messages {
            *self.messages.entry(kind.clone()).or_default() += count;
        }
        self.lost += other.lost;
        self.wire_bytes += other.wire_bytes;
        self.disk_bytes = sum(self.disk_bytes, other.disk_bytes);
        self.processor = sum(self.processor, other.processor);
        self.memory_bytes = self.memory_bytes.max(other.memory_bytes);
    }

    /// Returns the work since `before`. The peak memory is that of the whole time.
    pub(super) fn since(&self, before: &Counts) -> Counts {
        let messages = self.messages.iter().map(|(kind, count)| {
            let before = before.messages.get(kind).copied().unwrap_or(0);
            (kind.clone(), count.saturating_sub(before))
        });
        Counts {
            messages: messages.filter(|(_, count)| *count > 0).collect(),
            lost: self.lost.saturating_sub(before.lost),
            wire_bytes: self.wire_bytes.saturating_sub(before.wire_bytes),
            disk_bytes: self.disk_bytes.map(|bytes| bytes.saturating_sub(before.disk_bytes.unwrap_or(0))),
            processor: self.processor.map(|time| time.saturating_sub(before.processor.unwrap_or_default())),
            memory_bytes: self.memory_bytes,
        }
    }

    /// Returns the number of remote procedure calls: messages without their answers.
    fn calls(&self) -> u64 {
        let calls = self.messages.iter().filter(|(kind, _)| !kind.ends_with("_answer"));
        calls.map(|(_, count)| count).sum()
    }
}

/// Adds two values. An unknown one counts as 0, unless both are unknown.
fn sum<T: Add<Output = T>>(one: Option<T>, other: Option<T>) -> Option<T> {
    match (one, other) {
        (Some(one), Some(other)) => Some(one + other),
        (one, other) => one.or(other),
    }
}

/// A figure of the reports: one number for each turn.
#[derive(Clone, Copy)]
pub(super) struct Figure {
    /// The name for programs.
    pub(super) key: &'static str,
    /// The name for people.
    pub(super) name: &'static str,
    pub(super) unit: &'static str,
    of: fn(&Measurement) -> Option<f64>,
}

impl Figure {
    pub(super) fn of(&self, turn: &Measurement) -> Option<f64> {
        (self.of)(turn)
    }

    /// Returns the name with the unit.
    pub(super) fn label(&self) -> String {
        match self.unit {
            "" => self.name.to_owned(),
            "a second" => format!("{} a second", self.name),
            unit => format!("{}, in {unit}", self.name),
        }
    }
}

fn ms(duration: Option<Duration>) -> Option<f64> {
    Some(duration?.as_secs_f64() * 1e3)
}

const fn figure(
    key: &'static str,
    name: &'static str,
    unit: &'static str,
    of: fn(&Measurement) -> Option<f64>,
) -> Figure {
    Figure { key, name, unit, of }
}

/// All figures, in the order of the report.
pub(super) const FIGURES: [Figure; 17] = [
    figure("p50_ms", "Median latency", "ms", |turn| turn.percentile_ms(50.0)),
    figure("p99_ms", "99th percentile of the latency", "ms", |turn| turn.percentile_ms(99.0)),
    figure("p99_9_ms", "99.9th percentile of the latency", "ms", |turn| turn.percentile_ms(99.9)),
    figure("answers_per_s", "Answers", "a second", |turn| Some(turn.answers_per_s())),
    figure("unanswered", "Pushes without an answer, or with an error", "", |turn| Some(turn.unanswered as f64)),
    figure("first_leader_ms", "From the start to the first leader", "ms", |turn| ms(turn.first_leader)),
    figure("next_leader_ms", "From the crash to the next leader", "ms", |turn| ms(turn.next_leader)),
    figure("next_answer_ms", "From the crash to the next answer", "ms", |turn| ms(turn.next_answer)),
    figure("rpcs_per_s", "RPCs between nodes", "a second", |turn| {
        Some(turn.counts.calls() as f64 / turn.lasted.as_secs_f64())
    }),
    figure("rpcs_per_push", "RPCs for each push", "", |turn| Some(turn.counts.calls() as f64 / turn.pushes())),
    figure("messages_lost", "Lost messages between nodes", "", |turn| Some(turn.counts.lost as f64)),
    figure("wire_kb_per_push", "Sent between nodes for each push", "kB", |turn| {
        Some(turn.counts.wire_bytes as f64 / 1e3 / turn.pushes())
    }),
    figure("disk_kb_per_push", "Written to disks for each push", "kB", |turn| {
        Some(turn.counts.disk_bytes? as f64 / 1e3 / turn.pushes())
    }),
    figure("cpu_ms_per_push", "Processor time for each push", "ms", |turn| {
        Some(turn.counts.processor?.as_secs_f64() * 1e3 / turn.pushes())
    }),
    figure("memory_mb", "Peak memory of the largest node", "MB", |turn| Some(turn.counts.memory_bytes? as f64 / 1e6)),
    figure("flush_ms", "One flush of the idle disk", "ms", |turn| ms(turn.flush)),
    figure("stolen_percent", "Processor time lost to other machines", "%", |turn| turn.stolen),
];
