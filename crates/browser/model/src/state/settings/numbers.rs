//! The settings that are numbers, with their ranges.

use node::decimal;
use node::protocol::WORKERS_MAX;
use raft_core::TIMEOUT_MAX;

use super::Settings;

/// The range of a number.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Range {
    /// Its label on the page.
    pub label: &'static str,
    /// Its unit, or an empty text.
    pub unit: &'static str,
    /// The smallest value.
    pub least: f64,
    /// The largest value.
    pub most: f64,
    /// Whether it must be a whole number.
    pub whole: bool,
}

/// A setting that is a number.
#[derive(Clone, Copy, Debug)]
pub struct Number {
    /// Its name in the address.
    pub name: &'static str,
    /// Its range.
    pub range: Range,
    /// Returns its value.
    pub read: fn(&Settings) -> f64,
    /// Sets its value, which must be in the range.
    pub write: fn(&mut Settings, f64),
}

impl Number {
    /// Returns the values that these settings accept for it: its range, or the range of `cluster.toml` for server processes.
    pub(super) fn accepted(&self, settings: &Settings) -> Range {
        let most = match self.name {
            _ if !settings.are_processes => return self.range,
            "election_min" | "election_max" | "heartbeat" => TIMEOUT_MAX.as_millis_f64(),
            // Larger numbers are not exact here.
            "snapshot" => (1_u64 << 53) as f64,
            _ => return self.range,
        };
        let least = 1.0;
        Range { least, most, ..self.range }
    }
}

/// All settings that are numbers, in the order of the dialog.
pub const NUMBERS: [Number; 9] = [
    Number {
        name: "nodes",
        range: whole("Nodes", "", 1.0, WORKERS_MAX as f64),
        read: |settings| settings.nodes as f64,
        write: |settings, value| settings.nodes = value as usize,
    },
    Number {
        name: "election_min",
        range: whole("Shortest election timeout", "ms", 10.0, 60_000.0),
        read: |settings| settings.election_ms.0 as f64,
        write: |settings, value| settings.election_ms.0 = value as u64,
    },
    Number {
        name: "election_max",
        range: whole("Longest election timeout", "ms", 10.0, ELECTION_MAX_MS as f64),
        read: |settings| settings.election_ms.1 as f64,
        write: |settings, value| settings.election_ms.1 = value as u64,
    },
    Number {
        name: "heartbeat",
        range: whole("Heartbeat", "ms", 1.0, 60_000.0),
        read: |settings| settings.heartbeat_ms as f64,
        write: |settings, value| settings.heartbeat_ms = value as u64,
    },
    Number {
        name: "snapshot",
        // A node still reads a log of this length in a moment.
        range: whole("Snapshot after", "entries", 1.0, 1_000_000.0),
        read: |settings| settings.snapshot_entries as f64,
        write: |settings, value| settings.snapshot_entries = value as u64,
    },
    Number {
        name: "delay",
        range: any("Delay", "ms", 0.0, 10_000.0),
        read: |settings| settings.delay_ms,
        write: |settings, value| settings.delay_ms = value,
    },
    Number {
        name: "jitter",
        range: any("Jitter", "ms", 0.0, 10_000.0),
        read: |settings| settings.jitter_ms,
        write: |settings, value| settings.jitter_ms = value,
    },
    Number {
        name: "loss",
        range: any("Loss", "%", 0.0, 100.0),
        read: |settings| settings.loss_percent,
        write: |settings, value| settings.loss_percent = value,
    },
    Number {
        name: "speed",
        range: any("Speed", "", node::clock::RATE_MIN, node::clock::RATE_MAX),
        read: |settings| settings.rate,
        write: |settings, value| settings.rate = value,
    },
];

/// The longest election timeout that can be set, in milliseconds.
pub(super) const ELECTION_MAX_MS: u64 = 120_000;

const fn whole(label: &'static str, unit: &'static str, least: f64, most: f64) -> Range {
    Range { label, unit, least, most, whole: true }
}

const fn any(label: &'static str, unit: &'static str, least: f64, most: f64) -> Range {
    Range { whole: false, ..whole(label, unit, least, most) }
}

impl Range {
    /// Returns the number if it is in the range.
    ///
    /// # Errors
    /// Returns a sentence with the range.
    pub fn check(&self, value: Option<f64>) -> Result<f64, String> {
        let Range { least, most, whole, .. } = *self;
        let value = value.filter(|value| (least..=most).contains(value));
        value.filter(|value| !whole || value.fract() == 0.0).ok_or_else(|| {
            let (least, most) = (decimal(least), decimal(most));
            let kind = if whole { "whole number" } else { "number" };
            let unit = if self.unit.is_empty() { "" } else { " " };
            format!("{} must be a {kind} from {least} to {most}{unit}{}", self.label, self.unit)
        })
    }

    /// Returns the nearest value in the range, or `None` if `value` is not a number.
    pub(super) fn nearest(&self, value: f64) -> Option<f64> {
        let value = if self.whole { value.trunc() } else { value };
        (!value.is_nan()).then(|| value.max(self.least).min(self.most))
    }
}
