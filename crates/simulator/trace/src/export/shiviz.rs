//! Writes vector clocks, which ShiViz reads.

use std::collections::BTreeMap;
use std::io::{self, Write};

use node::protocol::NodeEvent;
use raft_core::{Instant, NodeId};

use super::Exporter;
use super::in_flight::{InFlight, received_message};
use crate::{RunEvent, RunEventKind};

/// Writes two lines for each event: the node with its vector clock, then the event in words. ShiViz reads them with its
/// default expression, `(?<host>\S*) (?<clock>{.*})\n(?<event>.*)`.
///
/// A node's clock counts its own events. A message carries its sender's clock, and its receiver adopts every higher count in it.
#[derive(Debug)]
pub struct Shiviz<W> {
    out: W,
    clocks: BTreeMap<NodeId, Clock>,
    /// The clocks of the messages in flight.
    in_flight: InFlight<Clock>,
}

/// For each node, the number of its events that are known.
type Clock = BTreeMap<NodeId, u64>;

impl<W: Write> Shiviz<W> {
    /// Writes to `out`.
    pub fn new(out: W) -> Shiviz<W> {
        Shiviz { out, clocks: BTreeMap::new(), in_flight: InFlight::new() }
    }

    fn write_entry(&mut self, node: NodeId, text: &str) -> io::Result<()> {
        let clock = self.clocks.entry(node).or_default();
        *clock.entry(node).or_default() += 1;
        let known: Vec<String> = clock.iter().map(|(id, count)| format!("\"{}\": {count}", host(*id))).collect();
        // An event is one line. Readers differ in what ends a line, so all such characters are replaced.
        let text = text.replace(ends_a_line, " ");
        writeln!(self.out, "{} {{{}}}\n{text}", host(node), known.join(", "))
    }

    fn write_event(&mut self, at: Instant, node: NodeId, event: &NodeEvent) -> io::Result<()> {
        if let Some(message) = received_message(event)
            && let Some(seen) = self.in_flight.arrive(message)
        {
            let clock = self.clocks.entry(node).or_default();
            for (id, count) in seen {
                let known = clock.entry(id).or_default();
                *known = (*known).max(count);
            }
        }
        if let NodeEvent::Altered { message, action } = event {
            self.in_flight.alter(*message, *action, at);
        }
        self.write_entry(node, &event.to_string())?;
        if let NodeEvent::Sent { message, to, fate, .. } = event {
            let clock = self.clocks.get(&node).cloned().unwrap_or_default();
            self.in_flight.send(*message, *to, *fate, clock);
            while self.in_flight.trim(at).is_some() {}
        }
        Ok(())
    }
}

impl<W: Write> Exporter for Shiviz<W> {
    fn write_event(&mut self, event: &RunEvent) -> io::Result<()> {
        let what = &event.what;
        match what {
            RunEventKind::Reported { node, event: reported } => self.write_event(event.at, *node, reported),
            RunEventKind::Started { node, .. } | RunEventKind::Crashed { node } | RunEventKind::Lost { node } => {
                if !matches!(what, RunEventKind::Started { .. }) {
                    self.in_flight.crash(*node, event.at);
                }
                let text = what.to_string();
                let without_node = text.split_once("  ").map_or(&text[..], |(_, text)| text);
                self.write_entry(*node, without_node)
            }
            _ => Ok(()),
        }
    }

    fn finish(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

fn ends_a_line(letter: char) -> bool {
    matches!(letter, '\n' | '\r' | '\u{2028}' | '\u{2029}')
}

fn host(id: NodeId) -> String {
    format!("Node{}", id.0)
}
