//! Formats events and node states as JSON for scripts, and as text for people.

use std::io::{self, Write};

use node::ActivityLine;
use node::Node;
use node::protocol::NodeEvent;
use raft_core::{Instant, NodeId};
use serde::Serialize;
use serde_json::json;
use trace::{RunEvent, RunEventKind};

/// The version of the JSON that `ftqueue.trace()` returns.
const VERSION: u32 = 1;

#[derive(Serialize)]
struct Line {
    at_us: u64,
    node: u8,
    kind: &'static str,
    text: String,
}

/// Returns the start of a trace. The events follow, separated by commas, and then `]}`. `kept_from` is the first instant that is still available.
pub(crate) fn trace_head(kept_from: Instant) -> String {
    format!("{{\"version\":{VERSION},\"kept_from_us\":{},\"facts\":[", kept_from.0)
}

/// Returns an event that a node reported as JSON, or `None` for any other event.
pub(crate) fn reported(event: &RunEvent) -> Option<Vec<u8>> {
    let RunEventKind::Reported { node, event: reported } = &event.what else {
        return None;
    };
    let line = Line { at_us: event.at.0, node: node.0, kind: kind(reported), text: reported.to_string() };
    serde_json::to_vec(&line).ok()
}

/// Returns a node's own fingerprint after so many steps, and that of the state which the tape rebuilt, as JSON.
pub(crate) fn check(steps: u64, reported: u32, rebuilt: Option<u32>) -> Vec<u8> {
    json!({ "steps": steps, "said": reported, "again": rebuilt }).to_string().into_bytes()
}

/// Returns a node's state as JSON.
pub(crate) fn state(node: &Node, at: Instant) -> Vec<u8> {
    serde_json::to_vec_pretty(&node.describe(at)).unwrap_or_default()
}

/// Writes an event as a line of text if the node `of` reported it.
///
/// # Errors
/// The output cannot be written.
pub(crate) fn activity(event: &RunEvent, of: NodeId, out: &mut impl Write) -> io::Result<()> {
    match &event.what {
        RunEventKind::Reported { node, event: reported } if *node == of => {
            let at = event.at;
            writeln!(out, "{}", ActivityLine { at, node: of, event: reported })
        }
        _ => Ok(()),
    }
}

fn kind(event: &NodeEvent) -> &'static str {
    match event {
        NodeEvent::Raft(_) => "raft",
        NodeEvent::Sent { .. } => "sent",
        NodeEvent::Received { .. } => "received",
        NodeEvent::Dropped { .. } => "dropped",
        NodeEvent::Requested { .. } => "requested",
        NodeEvent::Replied { .. } => "replied",
        NodeEvent::Altered { .. } => "altered",
        NodeEvent::Synced { .. } => "synced",
        NodeEvent::AdminRequested { .. } => "admin_requested",
        NodeEvent::Omitted { .. } => "omitted",
    }
}
