//! Describes log entries: in a word for the picture of the logs, and in full for the card.

use std::fmt::{self, Display, Formatter};

use ftqueue::{Command, Sequence, SessionId, Write, shortened};
use node::node_names;
use page_protocol::InGeneral;
use raft_core::{Configuration, Entry, LogIndex, NodeId, Payload};
use story::cluster::{Cluster, EntryMark, Node};

/// The most characters of an entry in the picture.
const LETTERS_MAX: usize = 11;

/// Returns an entry in one or two words.
pub fn short(entry: &Entry<Command>) -> String {
    let text = match &entry.payload {
        Payload::Configuration(members) if members.is_joint => return "joint".to_owned(),
        Payload::Configuration(members) if members.is_changing() => return "plan".to_owned(),
        Payload::Configuration(_) => return "members".to_owned(),
        Payload::NoOp => return "no-op".to_owned(),
        Payload::Command(Command::OpenSession { .. } | Command::OpenKeyedSession { .. }) => {
            return "new client".to_owned();
        }
        Payload::Command(Command::RaiseQueueLimit) => return "new limit".to_owned(),
        Payload::Command(Command::NameHistory { .. }) => return "new name".to_owned(),
        Payload::Command(Command::AdmitDisk { .. }) => return "new disk".to_owned(),
        Payload::Command(Command::Write { write: Write::CreateQueue { label }, .. }) => format!("create {label}"),
        Payload::Command(Command::Write { write, .. }) => write.short(),
    };
    shortened(&text, LETTERS_MAX)
}

/// Describes all logs for screen readers.
pub fn summary(cluster: &Cluster) -> String {
    let texts = cluster.nodes().map(|node| {
        let Some(status) = &node.status else {
            return format!("{}: its log is not known.", node.label());
        };
        // A node that is down has no queues, and so has applied nothing.
        let applied = if node.is_up() { status.last_applied } else { LogIndex::ZERO };
        let is_committed = |index: &LogIndex| cluster.mark(node, *index) == Some(EntryMark::CommittedUnawares);
        let known = node.last_committed();
        let later = (known.0 + 1..=cluster.commit_index().min(status.last_index).0).map(LogIndex);
        let committed = later.rev().find(is_committed).unwrap_or(known);
        match status.last_index.0 {
            1 => format!("{}: 1 entry, {committed} committed, {applied} applied.", node.label()),
            last => format!("{}: {last} entries, {committed} committed, {applied} applied.", node.label()),
        }
    });
    texts.collect::<Vec<String>>().join(" ")
}

/// Reports whether a node's snapshot replaces an entry. The past of a long log also lacks entries that none replaces.
pub fn is_in_snapshot(node: &Node, index: LogIndex) -> bool {
    node.status.as_ref().is_some_and(|status| index <= status.snapshot_index)
}

/// What the card claims about an entry of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EntryClaim {
    /// Whether it is on the node's disk.
    OnDisk(bool),
    /// It is committed, although the node does not know that.
    Committed,
    /// Whether the node knows that it is committed.
    Known(bool),
    /// Whether the node has applied it.
    Applied(bool),
    /// The logs of these nodes have it.
    InLogs(Vec<NodeId>),
    /// It has the configuration that is in force on the node.
    InForce,
    /// The node's entry at this earlier index has the same write.
    Repeats(LogIndex),
}

/// Returns the claims about an entry that a node has.
pub fn claims(cluster: &Cluster, node: &Node, index: LogIndex) -> Vec<EntryClaim> {
    let mut claims = Vec::new();
    if let Some(status) = &node.status {
        claims.push(EntryClaim::OnDisk(node.has_flushed(index)));
        if cluster.mark(node, index) == Some(EntryMark::CommittedUnawares) {
            claims.push(EntryClaim::Committed);
        }
        if node.is_up() {
            claims.push(EntryClaim::Known(index <= status.commit_index));
            claims.push(EntryClaim::Applied(index <= status.last_applied));
        }
    }
    let is_in_force = node.status.as_ref().is_some_and(|it| it.configuration_index == index);
    claims.extend(is_in_force.then_some(EntryClaim::InForce));
    claims.extend(repeated(node, index).map(EntryClaim::Repeats));
    // A node that is down has lost what it had not flushed.
    let keeps = |other: &&Node| other.is_up() || other.has_flushed(index);
    let holders = cluster.nodes().filter(|other| other.entry(index) == node.entry(index));
    let holders: Vec<NodeId> = holders.filter(keeps).map(|other| other.id).collect();
    let is_whole = !holders.is_empty() && !cluster.nodes().any(|other| other.hides(index));
    claims.extend(is_whole.then_some(EntryClaim::InLogs(holders)));
    claims
}

impl Display for EntryClaim {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let (is_so, what) = match self {
            EntryClaim::OnDisk(is_so) => (*is_so, "on this node's disk (figure 2)"),
            EntryClaim::Committed => (true, "committed by a leader (§5.3, §5.4.2)"),
            EntryClaim::Known(is_so) => (*is_so, "known to this node as committed (§5.3, §5.4.2)"),
            EntryClaim::Applied(is_so) => (*is_so, "applied to this node's queues (§5.3)"),
            EntryClaim::InLogs(holders) => return write!(f, "in the logs of {}", node_names(holders)),
            EntryClaim::InForce => return f.write_str("This configuration is in force on this node."),
            EntryClaim::Repeats(first) => {
                return write!(f, "The client sent this write again. It is the same write as entry {first}.");
            }
        };
        write!(f, "{} {what}", if is_so { "✓" } else { "not yet" })
    }
}

/// Returns the lines that explain the entry at `index` of a node's log, beyond its [`claims`].
pub fn about(node: &Node, index: LogIndex) -> Vec<String> {
    match (node.entry(index), &node.status) {
        (Some(entry), _) => vec![format!("{entry}, added by the leader of {}", entry.term)],
        (None, Some(status)) if index <= status.snapshot_index => vec![format!(
            "It replaces entries 1 to {}: they were committed, applied and then deleted (§7).",
            status.snapshot_index
        )],
        _ if node.hides(index) => vec!["In the past, the page shows only the end of a long log.".to_owned()],
        _ => vec!["This node does not have it.".to_owned()],
    }
}

/// Returns the session and the number of a client's write. A write that the client sent twice can be in the log twice,
/// with the same pair.
pub fn write_of(entry: &Entry<Command>) -> Option<(SessionId, Sequence)> {
    match &entry.payload {
        Payload::Command(Command::Write { session, sequence, .. }) => Some((*session, *sequence)),
        _ => None,
    }
}

/// Returns the index of an earlier entry with the same write, if there is one.
pub fn repeated(node: &Node, index: LogIndex) -> Option<LogIndex> {
    let write = write_of(node.entry(index)?)?;
    let before = (node.snapshot_index.0 + 1..index.0).map(LogIndex);
    let mut same = before.filter(|earlier| node.entry(*earlier).and_then(write_of) == Some(write));
    same.next()
}

/// Returns what an entry of this kind is for, among nodes that follow all rules.
pub fn in_general(cluster: &Cluster, node: &Node, index: LogIndex) -> Option<InGeneral> {
    let is_session =
        |command: &Command| matches!(command, Command::OpenSession { .. } | Command::OpenKeyedSession { .. });
    let (text, is_added) = match node.entry(index).map(|entry| &entry.payload) {
        Some(Payload::Configuration(members)) => (purpose(members), members.is_changing() && !members.is_joint),
        Some(Payload::Command(command)) if is_session(command) || repeated(node, index).is_some() => (
            "With a session, the cluster recognizes writes that a client sends again, and applies them once (§8).",
            false,
        ),
        None if is_in_snapshot(node, index) => {
            ("A follower that lacks some of them receives this snapshot instead (figure 13).", false)
        }
        _ => return None,
    };
    Some(InGeneral {
        text: text.to_owned(),
        is_added,
        rules_off: cluster.rules.ablated(),
        is_edited: !cluster.edits.is_empty(),
    })
}

fn purpose(configuration: &Configuration) -> &'static str {
    if configuration.is_joint {
        "Step 2 of a change: elections and commits need a majority of the old voters and one of the new voters (§6)."
    } else if configuration.is_changing() {
        "Step 1 of a change: the plan. New members catch up as learners, and do not count yet. The paper has no such entry: it needs only the next two (§6)."
    } else {
        "The end of a change: from this entry on, only these voters count."
    }
}

#[cfg(test)]
mod tests {
    use raft_core::{Role, Term};
    use story::cluster::example;

    use super::*;

    #[test]
    fn a_write_that_was_asked_for_again_is_marked_where_it_stands_again() {
        let mut cluster = example(&[(Role::Leader, 1)]);
        let push = |sequence| Entry {
            term: Term(1),
            payload: Payload::Command(Command::Write {
                session: SessionId { index: 1, nonce: 7 },
                sequence: Sequence(sequence),
                write: Write::Push { qid: ftqueue::QueueId(1), item: 5 },
            }),
        };
        cluster.set(raft_core::NodeId(1), |node| node.log = vec![push(1), push(2), push(1)]);
        let node = cluster.nodes().next().unwrap();
        assert_eq!(repeated(node, LogIndex(3)), Some(LogIndex(1)));
        assert_eq!(repeated(node, LogIndex(2)), None);
        assert!(claims(&cluster, node, LogIndex(3)).contains(&EntryClaim::Repeats(LogIndex(1))));
        let general = in_general(&cluster, node, LogIndex(3)).unwrap();
        assert!(general.text.contains("applies them once") && general.reservation().is_none());
    }
}
