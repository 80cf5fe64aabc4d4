//! The interface of a reader, and the counts that it expects.

use std::collections::BTreeSet;
use std::io::{self, Write};

use netem::Fate;
use node::protocol::NodeEvent;
use raft_core::NodeId;
use serde_json::Value;
use trace::{RunEvent, RunEventKind};

/// Reads an export, line by line.
pub trait Reader: Default {
    fn line(&mut self, line: &str);

    /// Ends the export. `counts` says what it should have.
    fn end(&self, counts: &Counts);
}

/// The counts of a run, made without the exports.
#[derive(Debug, Default)]
pub struct Counts {
    pub sent: u64,
    /// Copies of messages that are neither lost nor cut.
    pub arrivals: u64,
    pub received: u64,
    pub dropped: u64,
    pub lost: u64,
    pub invoked: u64,
    pub events: u64,
    pub nodes: BTreeSet<NodeId>,
}

impl Counts {
    pub fn count(&mut self, event: &RunEvent) {
        self.events += 1;
        match &event.what {
            RunEventKind::Invoked { .. } => self.invoked += 1,
            RunEventKind::Reported { node, event: reported } => {
                self.nodes.insert(*node);
                match reported {
                    NodeEvent::Sent { fate: Fate::Arrives { again_at_us, .. }, .. } => {
                        self.sent += 1;
                        self.arrivals += 1 + u64::from(again_at_us.is_some());
                    }
                    NodeEvent::Sent { .. } => {
                        self.sent += 1;
                        self.lost += 1;
                    }
                    NodeEvent::Received { .. } => self.received += 1,
                    NodeEvent::Dropped { message: Some(_), .. } => self.dropped += 1,
                    _ => {}
                }
            }
            _ => {}
        }
    }

    /// Counts the events of a run from its JSON Lines.
    pub fn of_lines(lines: &str) -> Counts {
        let mut counts = Counts::default();
        for line in lines.lines() {
            let line: Value = serde_json::from_str(line).unwrap();
            let fact = &line["fact"];
            counts.events += 1;
            counts.invoked += u64::from(line["kind"] == "invoked");
            if line["kind"] == "told" {
                let node = line["node"].as_u64().unwrap();
                counts.nodes.insert(NodeId(u8::try_from(node).unwrap()));
            }
            if let Some(sent) = fact.get("Sent") {
                counts.sent += 1;
                let arrives = sent["fate"].get("Arrives");
                counts.lost += u64::from(arrives.is_none());
                counts.arrivals += arrives.map_or(0, |at| 1 + u64::from(!at["again_at_us"].is_null()));
            }
            counts.received += u64::from(fact.get("Received").is_some());
            counts.dropped += u64::from(fact["Dropped"]["message"].is_object());
        }
        counts
    }
}

/// Reads a whole export.
pub fn read<R: Reader>(text: &str, counts: &Counts) -> R {
    let mut reader = R::default();
    text.lines().for_each(|line| reader.line(line));
    reader.end(counts);
    reader
}

/// Passes everything that is written to a reader, line by line.
pub struct ByLine<F> {
    begun: Vec<u8>,
    read: F,
}

impl<F: FnMut(&str)> ByLine<F> {
    pub fn new(read: F) -> ByLine<F> {
        ByLine { begun: Vec::new(), read }
    }
}

impl<F: FnMut(&str)> Write for ByLine<F> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        for part in bytes.split_inclusive(|byte| *byte == b'\n') {
            self.begun.extend_from_slice(part);
            if let Some(line) = self.begun.strip_suffix(b"\n") {
                (self.read)(str::from_utf8(line).unwrap());
                self.begun.clear();
            }
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        assert!(self.begun.is_empty(), "the last line ends");
        Ok(())
    }
}
