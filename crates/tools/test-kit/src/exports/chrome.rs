//! Checks trace events by the rules of Perfetto.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use super::reader::{Counts, Reader};

/// Perfetto's reader of trace events, by its published rules:
///
/// - Events are sorted by time. At the same time, complete slices come first, the longest before the others.
/// - A slice that partly overlaps another of its thread is dropped.
/// - The end of an arrow belongs to the slice that its thread entered last.
/// - An arrow is identified by category, name and number, and its number is an integer.
#[derive(Default)]
pub struct Chrome {
    events: Vec<Read>,
    /// For each slice, by its index in `events`: the name of its message, and its fate.
    about: BTreeMap<usize, (String, Option<String>)>,
    /// The names of threads.
    pub named: BTreeMap<(u64, u64), String>,
    processes: BTreeSet<u64>,
}

/// The parts of an event that decide how it is read.
#[derive(Clone, Copy)]
pub struct Read {
    ph: char,
    ts: u64,
    dur: u64,
    thread: (u64, u64),
    id: u64,
}

/// An event. Unknown fields are an error.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TraceEvent<'a> {
    ph: char,
    ts: u64,
    pid: u64,
    tid: u64,
    dur: Option<u64>,
    s: Option<&'a str>,
    id: Option<u64>,
    bp: Option<&'a str>,
    cat: &'a str,
    #[serde(borrow)]
    name: Cow<'a, str>,
    #[serde(borrow)]
    args: BTreeMap<&'a str, Cow<'a, str>>,
}

impl Reader for Chrome {
    fn line(&mut self, line: &str) {
        if line.starts_with("{\"displayTimeUnit\"") || line == "]}" {
            return;
        }
        let event: TraceEvent<'_> =
            serde_json::from_str(line.trim_end_matches(',')).unwrap_or_else(|error| panic!("{error}: {line}"));
        let read = Read {
            ph: event.ph,
            ts: event.ts,
            dur: event.dur.unwrap_or(0),
            thread: (event.pid, event.tid),
            id: event.id.unwrap_or(0),
        };
        assert!(!event.name.is_empty(), "{line}");
        match read.ph {
            'X' => {
                assert!(read.dur > 0, "{line}");
                if let Some(message) = event.args.get("message") {
                    let fate = event.args.get("fate").map(|fate| fate.to_string());
                    self.about.insert(self.events.len(), (message.to_string(), fate));
                }
            }
            'i' => assert!(["t", "g"].contains(&event.s.unwrap()), "{line}"),
            's' | 'f' => {
                assert!((1..1 << 53).contains(&read.id), "{line}");
                assert_eq!((event.cat, &*event.name), ("message", "message"), "{line}");
                assert_eq!(event.bp, (read.ph == 'f').then_some("e"), "{line}");
            }
            'M' => {
                if event.name == "thread_name" {
                    let name = event.args["name"].to_string();
                    assert_eq!(self.named.insert(read.thread, name), None, "{line}");
                } else {
                    assert!(self.processes.insert(read.thread.0), "{line}");
                }
                return;
            }
            other => panic!("an event of kind {other}"),
        }
        self.events.push(read);
    }

    fn end(&self, counts: &Counts) {
        let mut threads = BTreeSet::new();
        for (process, thread) in self.named.keys() {
            assert!(self.processes.contains(process));
            assert!(!self.processes.contains(thread) && threads.insert(thread), "{thread} is one thread");
        }
        let mut order: Vec<usize> = (0..self.events.len()).collect();
        order.sort_by_key(|position| {
            let event = &self.events[*position];
            let key = if event.ph == 'X' { u64::MAX - event.dur } else { u64::MAX };
            (event.ts, key)
        });
        // The open slices of each thread, and the slice in which each arrow begins.
        let mut inside: BTreeMap<(u64, u64), Vec<usize>> = BTreeMap::new();
        let mut begun: BTreeMap<u64, usize> = BTreeMap::new();
        let (mut arrows, mut taken) = (0, 0);
        for position in order {
            let event = self.events[position];
            assert!(self.named.contains_key(&event.thread) || event.ph == 'i');
            let stack = inside.entry(event.thread).or_default();
            match event.ph {
                'X' => {
                    let until = |position: usize| self.events[position].ts + self.events[position].dur;
                    while stack.pop_if(|top| until(*top) <= event.ts).is_some() {}
                    let fits = stack.last().is_none_or(|top| until(position) <= until(*top));
                    assert!(fits, "{} overlaps another at {}", self.named[&event.thread], event.ts);
                    stack.push(position);
                }
                's' | 'f' => {
                    let slice = *stack.last().expect("an arrow's end lies in a slice");
                    let Read { ts, dur, .. } = self.events[slice];
                    assert!((ts..ts + dur).contains(&event.ts), "an arrow's end lies in its slice");
                    if event.ph == 's' {
                        arrows += 1;
                        assert_eq!(begun.insert(event.id, slice), None, "arrow {} begins once", event.id);
                    } else {
                        let from = begun.remove(&event.id).expect("an arrow begins, and then ends once");
                        assert!(self.events[from].ts < ts, "an arrow points ahead in time");
                        assert_ne!(self.events[from].thread, event.thread);
                        assert_eq!(self.about[&from].0, self.about[&slice].0, "one message at both ends");
                        taken += u64::from(self.about[&slice].1.is_none());
                    }
                }
                _ => {}
            }
        }
        assert_eq!(begun.len(), 0, "every arrow ends");
        assert_eq!(arrows, counts.arrivals);
        assert_eq!(taken, counts.received + counts.dropped);
        let lost = self.about.values().filter(|(_, fate)| {
            let fate = fate.as_deref();
            fate == Some("lost") || fate == Some("cut")
        });
        assert_eq!(lost.count() as u64, counts.lost, "what is lost has a slice, and is marked");
        let nodes = self.named.values().filter(|name| name.ends_with(", messages"));
        assert_eq!(nodes.count(), counts.nodes.len());
    }
}
