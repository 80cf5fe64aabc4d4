//! The settings: their names, ranges and defaults, and how they are read from an address or from the browser's storage.

mod extensions;
pub mod lateness;
mod merging;
mod numbers;
#[cfg(test)]
mod tests;

use std::fmt::Write;

use netem::LinkSettings;
use node::decimal;
use raft_core::{COMPACT_AFTER_ENTRIES, Duration, TIMEOUT_MAX, Timing};
use story::Setting;

pub use extensions::Extensions;
pub use merging::merged;
use numbers::ELECTION_MAX_MS;
pub use numbers::{NUMBERS, Number, Range};

/// The settings of the page.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Settings {
    /// The number of nodes that found the cluster.
    pub nodes: usize,
    /// Whether the nodes start when the page opens.
    pub start_all: bool,
    /// The shortest and the longest election timeout, in milliseconds.
    pub election_ms: (u64, u64),
    /// The time between heartbeats, in milliseconds.
    pub heartbeat_ms: u64,
    /// The number of applied entries after which a node takes a snapshot. A node receives this when it starts.
    pub snapshot_entries: u64,
    /// The shortest time that a message takes, in milliseconds.
    pub delay_ms: f64,
    /// The longest random time that is added to the delay, in milliseconds.
    pub jitter_ms: f64,
    /// The chance that a message is lost, in percent.
    pub loss_percent: f64,
    /// Virtual seconds per second of wall time.
    pub rate: f64,
    /// Whether keys that type a character do anything.
    pub single_keys: bool,
    /// The extensions of Raft, and the priorities of nodes.
    pub extensions: Extensions,
    /// Whether the nodes are server processes. Their `cluster.toml` allows more than the page lets a person choose, and the page must not change
    /// these values: the processes would run with other timers than their file says.
    pub are_processes: bool,
}

/// A setting with two values, and the words for them in the address.
struct Choice {
    name: &'static str,
    words: [&'static str; 2],
    write: fn(&mut Settings, bool),
}

const CHOICES: [Choice; 2] = [
    Choice { name: "start", words: ["all", "none"], write: |settings, on| settings.start_all = on },
    Choice { name: "keys", words: ["on", "off"], write: |settings, on| settings.single_keys = on },
];

/// Other names that an address may contain, with their possible values; none means any value. Other parts of the page
/// read them.
const OTHERS: &[(&str, &[&str])] = &[
    ("record", &["no"]),
    ("theme", &["light", "dark", "auto"]),
    ("view", &["simple", "workbench"]),
    ("lang", &[]),
    ("cluster", &[]),
    ("learn", &[]),
    ("edit", &[]),
    ("verdict", &[]),
    ("embed", &["page", "cluster", "logs", "timeline", "console", "lesson"]),
    ("hall", &["on"]),
    ("down", &[]),
];

impl Default for Settings {
    fn default() -> Settings {
        let link = LinkSettings::default();
        Settings {
            nodes: 5,
            start_all: true,
            election_ms: (150, 300),
            heartbeat_ms: 50,
            snapshot_entries: COMPACT_AFTER_ENTRIES,
            delay_ms: link.delay_us as f64 / 1000.0,
            jitter_ms: link.jitter_us as f64 / 1000.0,
            loss_percent: 0.0,
            rate: 1.0,
            single_keys: true,
            are_processes: false,
            extensions: Extensions::default(),
        }
    }
}

impl Settings {
    /// Applies the fields of an address, as far as their values are valid.
    ///
    /// `number` parses a number. Also returns a sentence for each field that was not accepted as it is.
    pub fn with(self, fields: &[(String, String)], number: fn(&str) -> Option<f64>) -> (Settings, Vec<String>) {
        let mut settings = self;
        let mut refused = Vec::new();
        for (position, (name, text)) in fields.iter().enumerate() {
            let differs = |(earlier, value): &(String, String)| earlier == name && value != text;
            // The sheet Rules explains the mistakes of its own two settings.
            if is_setting(name) && !matches!(&**name, "edit" | "verdict") && fields[..position].iter().any(differs) {
                refused.push(format!("{name}={}: the address already has this setting.", short(text)));
            } else if let Err(why) = settings.set(name, text, number) {
                refused.push(format!("{}={}: {why}.", short(name), short(text)));
            }
        }
        (settings, refused)
    }

    fn set(&mut self, name: &str, text: &str, number: fn(&str) -> Option<f64>) -> Result<(), String> {
        if let Some(known) = NUMBERS.iter().find(|known| known.name == name) {
            let value = number(text);
            let range = known.accepted(self);
            let checked = range.check(value);
            if let Some(nearest) = value.and_then(|value| range.nearest(value)) {
                (known.write)(self, nearest);
            }
            return checked.map(|_| ()).map_err(|why| format!("{why}; {} is used", decimal((known.read)(self))));
        }
        if let Some(choice) = CHOICES.iter().find(|choice| choice.name == name) {
            let [on, off] = choice.words;
            if text != on && text != off {
                return Err(format!("it must be {on} or {off}"));
            }
            (choice.write)(self, text == on);
            return Ok(());
        }
        if let Some(outcome) = self.extensions.set(name, text) {
            return outcome;
        }
        if name == "down" && !text.split_whitespace().all(|node| node.parse::<u8>().is_ok()) {
            return Err("it must be numbers of nodes, with spaces between them".to_owned());
        }
        if name.strip_prefix("amp;").is_some_and(is_setting) {
            return Err("the address has &amp; in place of &".to_owned());
        }
        match OTHERS.iter().find(|(known, _)| *known == name) {
            Some((_, words)) if words.is_empty() || words.contains(&text) => Ok(()),
            Some((_, words)) => Err(format!("it must be {}", words.join(" or "))),
            None if known_names().any(|known| resembles(name, known)) => {
                Err(format!("there is no such setting; the settings are {}", names()))
            }
            // Other sites add names of their own to every link.
            None => Ok(()),
        }
    }

    /// Returns the settings as fields of an address.
    pub fn fields(&self) -> String {
        let mut text = format!(
            "start={}&keys={}",
            if self.start_all { "all" } else { "none" },
            if self.single_keys { "on" } else { "off" }
        );
        for known in &NUMBERS {
            let _ = write!(text, "&{}={}", known.name, decimal((known.read)(self)));
        }
        self.extensions.write_fields(&mut text);
        text
    }

    /// Corrects values out of range, and timers with which no leader could ever be elected.
    ///
    /// Also returns a sentence about the timers if they were corrected.
    pub fn corrected(self) -> (Settings, Option<String>) {
        let mut corrected = self;
        for known in &NUMBERS {
            if let Some(nearest) = known.accepted(&self).nearest((known.read)(&self)) {
                (known.write)(&mut corrected, nearest);
            }
        }
        let (min, given_max) = corrected.election_ms;
        // In the paper, the longest timeout is twice the shortest. If someone raises only the shortest, the longest
        // follows.
        let max = if given_max > min { given_max } else { 2 * min };
        let most = if self.are_processes { TIMEOUT_MAX.0 / 1_000 } else { ELECTION_MAX_MS };
        corrected.election_ms = (min, max.min(most));
        if corrected.heartbeat_ms >= min {
            corrected.heartbeat_ms = (min / 3).max(1);
        }
        let why = self.timing().check().err();
        let changed = why.filter(|_| corrected.timing() != self.timing()).map(|why| {
            let heartbeat = corrected.heartbeat_ms;
            format!("{why} The page uses {min} to {max} ms instead, and a heartbeat every {heartbeat} ms.")
        });
        (corrected, changed)
    }

    /// Returns the timers of the nodes.
    pub fn timing(&self) -> Timing {
        Timing {
            election_min: Duration::from_millis(self.election_ms.0),
            election_max: Duration::from_millis(self.election_ms.1),
            heartbeat: Duration::from_millis(self.heartbeat_ms),
        }
    }

    /// Returns the behaviour of each direction of each link that is not cut.
    pub fn link(&self) -> LinkSettings {
        LinkSettings {
            delay_us: (self.delay_ms * 1000.0) as u64,
            jitter_us: (self.jitter_ms * 1000.0) as u64,
            loss: self.loss_percent / 100.0,
            ..LinkSettings::default()
        }
    }

    /// Returns the network and the timers as the story tells them.
    pub fn as_told(&self) -> [Setting; 2] {
        [
            Setting::Network {
                delay_ms: (self.delay_ms as u64, (self.delay_ms + self.jitter_ms).ceil() as u64),
                loss_percent: self.loss_percent.ceil() as u64,
            },
            Setting::Timers { timeout_ms: self.election_ms, heartbeat_ms: self.heartbeat_ms },
        ]
    }

    /// Sets timers that fit the delays of the links, and a round trip of at least so many milliseconds.
    pub fn fit_timers(&mut self, round_trip_ms: u64) {
        let trip = round_trip_ms.max(self.round_trip_ms());
        let least = (trip + trip / 5 + 1).next_multiple_of(50).min(ELECTION_MAX_MS / 2);
        // With a narrower range, several timers run out before the first request arrives, and the votes often split.
        (self.election_ms, self.heartbeat_ms) = ((least, ELECTION_MAX_MS.min(3 * least)), least / 5);
    }

    /// Reports whether a round trip can outlast every election timeout.
    pub fn outlasts_timers(&self) -> bool {
        self.round_trip_ms() >= self.election_ms.1
    }

    fn round_trip_ms(&self) -> u64 {
        (2.0 * (self.delay_ms + self.jitter_ms)) as u64
    }

    /// Returns a warning if the timers do not fit the delays of the links.
    pub fn warning(&self) -> Option<String> {
        let one_way = Duration(((self.delay_ms + self.jitter_ms) * 1000.0) as u64);
        self.timing().warning(one_way).map(|warning| warning.to_string())
    }
}

/// Returns the names of all settings that a person may write.
fn known_names() -> impl Iterator<Item = &'static str> {
    let numbers = NUMBERS.iter().map(|known| known.name);
    let choices = CHOICES.iter().map(|choice| choice.name);
    let others = OTHERS.iter().map(|(name, _)| *name).filter(|name| *name != "down");
    numbers.chain(choices).chain(extensions::names()).chain(others)
}

/// Reports whether a setting has this name.
pub fn is_setting(name: &str) -> bool {
    known_names().any(|known| known == name)
}

/// Returns the names of all settings, for a message about an unknown name.
fn names() -> String {
    known_names().collect::<Vec<_>>().join(", ")
}

/// Reports whether a person may have meant the setting `known`: `name` is its beginning, or differs by a letter or two.
fn resembles(name: &str, known: &str) -> bool {
    /// The fewest letters of a beginning.
    const BEGINNING_MIN: usize = 4;
    /// Shorter names may differ by one letter only.
    const LONG_NAME: usize = 6;
    let name = name.to_ascii_lowercase();
    if name.len() >= BEGINNING_MIN && known.starts_with(&name) {
        return true;
    }
    // What remains without the letters that both have at the beginning and at the end.
    let (name, known_letters) = (name.as_bytes(), known.as_bytes());
    let first = name.iter().zip(known_letters).take_while(|(one, other)| one == other);
    let first = first.count();
    let (name, rest) = (&name[first..], &known_letters[first..]);
    let last = name.iter().rev().zip(rest.iter().rev());
    let last = last.take_while(|(one, other)| one == other).count();
    match (&name[..name.len() - last], &rest[..rest.len() - last]) {
        ([one, two], [three, four]) if (one, two) == (four, three) => true,
        (name, rest) => name.len().max(rest.len()) <= if known.len() < LONG_NAME { 1 } else { 2 },
    }
}

/// Shortens a text from the address, so that it fits into a notice.
pub fn short(text: &str) -> String {
    const LETTERS_MAX: usize = 40;
    let mut letters = text.chars();
    let begin: String = letters.by_ref().take(LETTERS_MAX).collect();
    if letters.next().is_some() {
        return begin + "…";
    }
    begin
}
