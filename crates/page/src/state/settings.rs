//! The settings: their names, ranges and defaults, and how they are read from an address or from the browser's storage.

mod extensions;
mod merging;

use std::fmt::Write;

use cluster::decimal;
use cluster::protocol::WORKERS_MAX;
use netem::LinkSettings;
use raft_core::{COMPACT_AFTER_ENTRIES, Duration, TIMEOUT_MAX, Timing};
use story::Setting;

pub use extensions::Extensions;
pub use merging::merged;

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
    fn accepted(&self, settings: &Settings) -> Range {
        let most = match self.name {
            _ if !settings.are_processes => return self.range,
            "election_min" | "election_max" | "heartbeat" => TIMEOUT_MAX.as_millis_f64(),
            // Larger numbers are not exact here.
            "snapshot" => (1_u64 << 53) as f64,
            _ => return self.range,
        };
        let least = 1.0;
        Range {
            least,
            most,
            ..self.range
        }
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
        range: any("Speed", "", cluster::clock::RATE_MIN, cluster::clock::RATE_MAX),
        read: |settings| settings.rate,
        write: |settings, value| settings.rate = value,
    },
];

/// The longest election timeout that can be set, in milliseconds.
const ELECTION_MAX_MS: u64 = 120_000;

/// A setting with two values, and the words for them in the address.
struct Choice {
    name: &'static str,
    words: [&'static str; 2],
    write: fn(&mut Settings, bool),
}

const CHOICES: [Choice; 2] = [
    Choice {
        name: "start",
        words: ["all", "none"],
        write: |settings, on| settings.start_all = on,
    },
    Choice {
        name: "keys",
        words: ["on", "off"],
        write: |settings, on| settings.single_keys = on,
    },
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
    ("embed", &["cluster", "logs", "timeline", "console", "lesson"]),
    ("hall", &["on"]),
    ("down", &[]),
];

const fn whole(label: &'static str, unit: &'static str, least: f64, most: f64) -> Range {
    Range {
        label,
        unit,
        least,
        most,
        whole: true,
    }
}

const fn any(label: &'static str, unit: &'static str, least: f64, most: f64) -> Range {
    Range {
        whole: false,
        ..whole(label, unit, least, most)
    }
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
            format!(
                "{} must be a {kind} from {least} to {most}{unit}{}",
                self.label, self.unit
            )
        })
    }

    /// Returns the nearest value in the range, or `None` if `value` is not a number.
    fn nearest(&self, value: f64) -> Option<f64> {
        let value = if self.whole { value.trunc() } else { value };
        (!value.is_nan()).then(|| value.max(self.least).min(self.most))
    }
}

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
        for (name, text) in fields {
            if let Err(why) = settings.set(name, text, number) {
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
            return checked
                .map(|_| ())
                .map_err(|why| format!("{why}; {} is used", decimal((known.read)(self))));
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
        let most = if self.are_processes {
            TIMEOUT_MAX.0 / 1_000
        } else {
            ELECTION_MAX_MS
        };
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
            Setting::Timers {
                timeout_ms: self.election_ms,
                heartbeat_ms: self.heartbeat_ms,
            },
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
fn short(text: &str) -> String {
    const LETTERS_MAX: usize = 40;
    let mut letters = text.chars();
    let begin: String = letters.by_ref().take(LETTERS_MAX).collect();
    if letters.next().is_some() {
        return begin + "…";
    }
    begin
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the settings after an address, and the sentences about it.
    fn parse_address(query: &str) -> (Settings, Vec<String>) {
        let fields: Vec<(String, String)> = query
            .split('&')
            .map(|field| {
                let (name, value) = field.split_once('=').unwrap_or((field, ""));
                (name.to_owned(), value.to_owned())
            })
            .collect();
        Settings::default().with(&fields, |text| text.parse().ok())
    }

    #[test]
    fn what_may_be_is_taken_without_a_word() {
        let (settings, refused) = parse_address(
            "nodes=3&start=none&election_min=1000&election_max=5000&heartbeat=300&snapshot=10&delay=20.5&jitter=0&loss=10&speed=0.1\
             &keys=off&theme=dark&record=no&cluster=beside-1-n7&down=1",
        );
        assert_eq!(refused, Vec::<String>::new());
        let expected = Settings {
            nodes: 3,
            start_all: false,
            election_ms: (1_000, 5_000),
            heartbeat_ms: 300,
            snapshot_entries: 10,
            delay_ms: 20.5,
            jitter_ms: 0.0,
            loss_percent: 10.0,
            rate: 0.1,
            single_keys: false,
            are_processes: false,
            extensions: Extensions::default(),
        };
        assert_eq!(settings, expected);
        assert_eq!(settings.corrected(), (expected, None));
        assert_eq!(
            parse_address(&settings.fields()),
            (settings, Vec::new()),
            "the stored form"
        );
    }

    #[test]
    fn what_is_out_of_range_is_named_with_what_holds_and_what_may_be() {
        for (query, holds, range) in [
            ("nodes=99", "15", "a whole number from 1 to 15"),
            ("nodes=0", "1", "a whole number from 1 to 15"),
            ("nodes=-1", "1", "a whole number from 1 to 15"),
            ("nodes=2.5", "2", "a whole number from 1 to 15"),
            ("speed=1e99", "10", "a number from 0.001 to 10"),
            ("speed=0", "0.001", "a number from 0.001 to 10"),
            ("speed=1e-9", "0.001", "a number from 0.001 to 10"),
            ("speed=inf", "10", "a number from 0.001 to 10"),
            ("snapshot=0", "1", "a whole number from 1 to 1000000 entries"),
            ("loss=150", "100", "a number from 0 to 100 %"),
            ("loss=-5", "0", "a number from 0 to 100 %"),
            ("delay=1e9", "10000", "a number from 0 to 10000 ms"),
            ("heartbeat=1e9", "60000", "a whole number from 1 to 60000 ms"),
            ("election_min=0", "10", "a whole number from 10 to 60000 ms"),
            ("election_max=1e12", "120000", "a whole number from 10 to 120000 ms"),
            // A text that is not a number changes nothing.
            ("nodes=many", "5", "a whole number from 1 to 15"),
            ("jitter=", "4", "a number from 0 to 10000 ms"),
            ("loss=NaN", "0", "a number from 0 to 100 %"),
        ] {
            let (settings, refused) = parse_address(query);
            let [said] = refused.as_slice() else {
                panic!("{query}: {refused:?}")
            };
            let name = query.split('=').next().unwrap_or_default();
            let known = NUMBERS.iter().find(|known| known.name == name).unwrap();
            let label = known.range.label;
            assert_eq!(*said, format!("{query}: {label} must be {range}; {holds} is used."));
            assert_eq!((known.read)(&settings).to_string(), holds, "{query}");
        }
    }

    #[test]
    fn an_address_with_many_mistakes_gets_a_sentence_for_each() {
        let (settings, refused) =
            parse_address("nodes=99&speed=1e99&snapshot=0&loss=150&elction_min=100&start=al&delay=quick");
        let expected = [
            "nodes=99: Nodes must be a whole number from 1 to 15; 15 is used.",
            "speed=1e99: Speed must be a number from 0.001 to 10; 10 is used.",
            "snapshot=0: Snapshot after must be a whole number from 1 to 1000000 entries; 1 is used.",
            "loss=150: Loss must be a number from 0 to 100 %; 100 is used.",
            "elction_min=100: there is no such setting; the settings are nodes, election_min,",
            "start=al: it must be all or none.",
            "delay=quick: Delay must be a number from 0 to 10000 ms; 8 is used.",
        ];
        assert_eq!(refused.len(), expected.len(), "{refused:?}");
        for said in expected {
            assert!(refused.iter().any(|sentence| sentence.starts_with(said)), "{said}");
        }
        assert_eq!((settings.nodes, settings.rate), (15, 10.0));
    }

    #[test]
    fn fitted_timers_get_no_warning() {
        for query in ["delay=200", "delay=1000", "delay=10000&jitter=10000"] {
            let mut settings = parse_address(query).0;
            assert!(settings.outlasts_timers(), "{query}");
            settings.fit_timers(0);
            assert_eq!((settings.warning(), settings.corrected().1), (None, None), "{query}");
        }
        let watched = parse_address("delay=1000&election_min=1000&election_max=5000").0;
        assert!(watched.warning().is_some() && !watched.outlasts_timers());
    }

    #[test]
    fn timers_that_are_too_short_for_the_links_get_a_warning() {
        let warning = |query| parse_address(query).0.warning();
        assert_eq!(warning("delay=8"), None);
        for (query, said) in [
            ("delay=200", "A round trip takes up to 408 ms"),
            ("heartbeat=140", "The next heartbeat may arrive only after 152 ms"),
            ("election_max=151", "150 ms to 151 ms"),
            ("election_max=151", "split the votes"),
        ] {
            let warning = warning(query).unwrap_or_default();
            assert!(warning.contains(said), "{query}: {warning}");
        }
    }

    /// The address comes from `cluster.toml`, so these are the values that the processes use.
    #[test]
    fn the_timers_of_server_processes_stay_as_they_are() {
        for (query, timers, snapshot) in [
            (
                "election_min=4&election_max=9&heartbeat=1&snapshot=5000000",
                (4, 9, 1),
                5_000_000,
            ),
            (
                "election_min=70000000&election_max=86400000&heartbeat=61000&snapshot=1",
                (70_000_000, 86_400_000, 61_000),
                1,
            ),
        ] {
            let (_, refused) = parse_address(query);
            assert!(!refused.is_empty(), "a person cannot choose this for Workers");
            let fields: Vec<(String, String)> = query
                .split('&')
                .filter_map(|field| field.split_once('='))
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .collect();
            let processes = Settings {
                are_processes: true,
                ..Settings::default()
            };
            let (settings, refused) = processes.with(&fields, |text| text.parse().ok());
            assert_eq!(refused, Vec::<String>::new());
            let (settings, changed) = settings.corrected();
            assert_eq!(changed, None);
            let (min, max) = settings.election_ms;
            assert_eq!(
                ((min, max, settings.heartbeat_ms), settings.snapshot_entries),
                (timers, snapshot)
            );
        }
    }

    #[test]
    fn names_and_words_that_are_none_are_named() {
        for (query, said) in [
            (
                "elction_min=100",
                "there is no such setting; the settings are nodes, election_min",
            ),
            ("start=al", "it must be all or none"),
            ("prevote=maybe", "it must be on or off"),
            ("priorities=1:90,2:101", "from 0 to 100"),
            ("priorities=high", "like 1:90"),
            ("checkquorum=0", "check_quorum"),
            ("keys=no", "it must be on or off"),
            ("record=yes", "it must be no"),
            ("theme=pink", "it must be light or dark or auto"),
        ] {
            let (settings, refused) = parse_address(query);
            assert!(refused.len() == 1 && refused[0].contains(said), "{query}: {refused:?}");
            assert_eq!(settings, Settings::default());
        }
        let long = format!("nodes={}", "x".repeat(10_000));
        assert!(
            parse_address(&long).1[0].len() < 300,
            "an address has no room for a novel"
        );
    }

    #[test]
    fn names_that_other_sites_add_pass_in_silence() {
        for name in [
            "fbclid",
            "gclid",
            "msclkid",
            "utm_source",
            "utm_medium",
            "utm_campaign",
            "ref",
            "si",
            "v",
            "t",
            "lang",
            "mc_eid",
            "_ga",
            "igshid",
            "q",
            "source",
            "state",
            "",
        ] {
            let (settings, refused) = parse_address(&format!("{name}=abc&nodes=3"));
            assert_eq!((settings.nodes, refused), (3, Vec::new()), "{name}");
        }
        let others = format!("{}=1", "ä".repeat(10_000));
        assert_eq!(parse_address(&others).1, Vec::<String>::new());
        for name in [
            "node",
            "Nodes",
            "ndoes",
            "electionMin",
            "election-min",
            "election",
            "heart_beat",
            "heartbeats",
            "snapshots",
            "them",
            "jiter",
        ] {
            let (_, refused) = parse_address(&format!("{name}=3"));
            assert_eq!(refused.len(), 1, "{name}: {refused:?}");
        }
    }

    #[test]
    fn timers_with_which_nobody_is_elected_are_changed_and_that_is_said() {
        for (query, holds) in [
            ("election_min=500&election_max=100", (500, 1_000)),
            ("election_min=150&election_max=150", (150, 300)),
            ("election_min=60000&election_max=10", (60_000, 120_000)),
        ] {
            let (settings, refused) = parse_address(query);
            assert_eq!(refused, Vec::<String>::new(), "each may be that");
            let (corrected, changed) = settings.corrected();
            assert_eq!(corrected.election_ms, holds);
            let changed = changed.unwrap_or_default();
            assert!(changed.contains(&format!("{} to {} ms", holds.0, holds.1)), "{changed}");
        }
        let (corrected, changed) = parse_address("heartbeat=400").0.corrected();
        assert_eq!(corrected.heartbeat_ms, 50);
        assert!(changed.is_some_and(|changed| changed.contains("a heartbeat comes every 400 ms")));
    }

    #[test]
    fn extensions_are_read_from_the_address_and_stored() {
        let (settings, refused) = parse_address("prevote=0&check_quorum=off&change_members=1&priorities=15:0,2:90");
        let options = settings.extensions.options();
        assert!(!options.features.pre_vote && !options.features.check_quorum && options.features.change_members);
        assert_eq!(
            [1, 2, 15].map(|id| options.priority(raft_core::NodeId(id))),
            [50, 90, 0]
        );
        assert_eq!(parse_address(&settings.fields()), (settings, refused));
    }

    #[test]
    fn a_field_says_what_it_takes() {
        let range = NUMBERS[1].range;
        assert_eq!(range.check(Some(250.0)), Ok(250.0));
        for typed in [None, Some(2.0), Some(250.5), Some(1e9), Some(f64::NAN)] {
            let why = "Shortest election timeout must be a whole number from 10 to 60000 ms";
            assert_eq!(range.check(typed), Err(why.to_owned()));
        }
    }
}
