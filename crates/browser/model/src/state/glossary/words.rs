//! Names the marks of the page by their keys in the glossary. A test looks up every text of this file there.

use ftqueue::Command;
use page_protocol::LIVE;
use raft_core::{LogIndex, Payload, Role, Standing};
use story::cluster::{Cluster, EntryMark, Node};

use crate::state::logs::commit::Copy;
use crate::state::logs::entry::repeated;

/// The arc around a node.
pub const TIMER: &str = "timer";

/// Returns the keys for an entry in the logs: its kind, and its state. A committed entry can still be in memory only.
pub fn in_log(cluster: &Cluster, node: &Node, index: LogIndex) -> Vec<&'static str> {
    let Some(entry) = node.entry(index) else {
        return Vec::new();
    };
    let kind = match &entry.payload {
        _ if repeated(node, index).is_some() => "repeat",
        Payload::Configuration(members) if members.is_joint => "joint",
        Payload::Configuration(_) => "configuration",
        Payload::NoOp => "no-op",
        Payload::Command(Command::OpenSession { .. } | Command::OpenKeyedSession { .. }) => "session",
        Payload::Command(Command::RaiseQueueLimit) => "queue",
        Payload::Command(Command::NameHistory { .. } | Command::AdmitDisk { .. }) => "log",
        Payload::Command(Command::Write { write, .. }) => story::write_words::glossary_key(write),
    };
    let state = match cluster.mark(node, index) {
        Some(EntryMark::Applied | EntryMark::Committed) => "committed",
        Some(EntryMark::CommittedUnawares) => "disk-only",
        Some(EntryMark::Uncommitted) => "uncommitted",
        Some(EntryMark::Unflushed) => "writing",
        Some(EntryMark::Undecided) | None => "undecided",
    };
    match state {
        "committed" if !node.has_flushed(index) => vec![kind, state, "writing"],
        _ => vec![kind, state],
    }
}

/// Returns the key for the shape of a node.
pub fn node(node: &Node) -> &'static str {
    if node.paused {
        "paused"
    } else if node.is_removed() {
        "removed"
    } else if node.is_rejoining() {
        "rejoin"
    } else if node.role() == Some(Role::Follower) && node.standing != Standing::Voter {
        "learner"
    } else {
        trace::words::role(node.role())
    }
}

/// Returns the key for a node's number on the card of an entry.
pub fn copy(copy: Copy) -> &'static str {
    match copy {
        Copy::Counted | Copy::CountedEarly => "counted",
        Copy::There => "uncounted",
        Copy::Missing => "missing",
        Copy::Down => "down",
    }
}

/// Returns the keys for the time that is shown.
pub fn mode(cluster: &Cluster) -> &'static str {
    match &cluster.moment {
        None => "live",
        Some(moment) if moment.run == LIVE => "past",
        Some(_) => "run branch",
    }
}

/// Returns the keys for the note beside the result of an operation that was sent so often.
pub fn result(tries: u32) -> &'static str {
    if tries > 1 { "retry latency" } else { "latency" }
}
