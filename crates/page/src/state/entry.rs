//! Describes log entries: in a word for the picture of the logs, and in full for the inspector.

use ftqueue::{Command, Sequence, SessionId, Write, shortened};
use raft_core::{Configuration, Entry, LogIndex, Payload};

use super::cluster::{Cluster, Node};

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
        Payload::Command(Command::Write {
            write: Write::CreateQueue { label },
            ..
        }) => format!("create {label}"),
        Payload::Command(Command::Write { write, .. }) => write.short(),
    };
    shortened(&text, LETTERS_MAX)
}

/// A title, and the lines that explain it.
pub type About = (String, Vec<String>);

/// Explains the entry at `index` of a node's log.
pub fn about(cluster: &Cluster, node: &Node, index: LogIndex) -> About {
    match node.entry(index) {
        Some(entry) => about_entry(cluster, node, index, entry),
        None if index <= node.snapshot_index => about_snapshot(node),
        None => (
            format!("Entry {index} of {}", node.id),
            vec!["This node does not have it.".to_owned()],
        ),
    }
}

fn about_snapshot(node: &Node) -> About {
    (
        format!("The snapshot of {}", node.id),
        vec![
            format!(
                "It replaces entries 1 to {}: they were committed, applied and then deleted (§7).",
                node.snapshot_index
            ),
            "A follower that lacks some of them receives this snapshot instead (figure 13).".to_owned(),
        ],
    )
}

/// Returns the session and the number of a client's write. A write that the client sent twice can be in the log twice,
/// with the same pair.
pub fn write_of(entry: &Entry<Command>) -> Option<(SessionId, Sequence)> {
    match &entry.payload {
        Payload::Command(Command::Write { session, sequence, .. }) => Some((*session, *sequence)),
        _ => None,
    }
}

/// Returns the place of an earlier entry with the same write, if there is one.
pub fn repeated(node: &Node, index: LogIndex) -> Option<LogIndex> {
    let write = write_of(node.entry(index)?)?;
    let before = (node.snapshot_index.0 + 1..index.0).map(LogIndex);
    let mut same = before.filter(|place| node.entry(*place).and_then(write_of) == Some(write));
    same.next()
}

fn about_entry(cluster: &Cluster, node: &Node, index: LogIndex, entry: &Entry<Command>) -> About {
    let same = |other: &Node| other.entry(index).is_some_and(|theirs| theirs == entry);
    let holders: Vec<String> = cluster
        .nodes()
        .filter(|other| same(other))
        .map(|other| other.id.to_string())
        .collect();
    let mut lines = vec![entry.to_string(), format!("added by the leader of {}", entry.term)];
    if let Some(status) = &node.status {
        let says = |yes: bool, what: &str| format!("{} {what}", if yes { "✓" } else { "not yet" });
        lines.push(says(index <= status.durable_index, "on this node's disk (figure 2)"));
        lines.push(says(
            index <= status.commit_index,
            "known to this node as committed (§5.3, §5.4.2)",
        ));
        lines.push(says(
            index <= status.last_applied,
            "applied to this node's queues (§5.3)",
        ));
    }
    lines.push(format!("in the logs of {}", holders.join(", ")));
    if matches!(
        entry.payload,
        Payload::Command(Command::OpenSession { .. } | Command::OpenKeyedSession { .. })
    ) {
        lines.push(
            "With a session, the cluster recognizes writes that a client sends again, and applies them once (§8)."
                .to_owned(),
        );
    }
    if let Payload::Configuration(configuration) = &entry.payload {
        lines.push(purpose(configuration).to_owned());
        if node
            .status
            .as_ref()
            .is_some_and(|status| status.configuration_index == index)
        {
            lines.push("This configuration is in force on this node: it is the last one in its log (§6).".to_owned());
        }
    }
    if let Some(first) = repeated(node, index) {
        lines.push(format!(
            "The client got no answer and sent this write again. It is the same write as entry {first}, and counts once (§8)."
        ));
    }
    (format!("Entry {index} of {}", node.id), lines)
}

fn purpose(configuration: &Configuration) -> &'static str {
    if configuration.is_joint {
        "Step 2 of a change: elections and commits need a majority of the old voters and one of the new voters (§6)."
    } else if configuration.is_changing() {
        "Step 1 of a change: the plan. New members catch up as learners, and do not count yet."
    } else {
        "The end of a change: from this entry on, only these voters count."
    }
}

#[cfg(test)]
mod tests {
    use raft_core::{Role, Term};

    use super::*;
    use crate::state::cluster::example;

    #[test]
    fn a_write_that_was_asked_for_again_is_marked_where_it_stands_again() {
        let mut cluster = example(&[(Role::Leader, 1)]);
        let push = |sequence| Entry {
            term: Term(1),
            payload: Payload::Command(Command::Write {
                session: SessionId { index: 1, nonce: 7 },
                sequence: Sequence(sequence),
                write: Write::Push {
                    qid: ftqueue::QueueId(1),
                    item: 5,
                },
            }),
        };
        cluster.set(raft_core::NodeId(1), |node| node.log = vec![push(1), push(2), push(1)]);
        let node = cluster.nodes().next().unwrap();
        assert_eq!(repeated(node, LogIndex(3)), Some(LogIndex(1)));
        assert_eq!(repeated(node, LogIndex(2)), None);
        let (_, lines) = about(&cluster, node, LogIndex(3));
        assert!(
            lines
                .iter()
                .any(|line| line.contains("the same write as entry 1, and counts once")),
            "{lines:?}"
        );
    }
}
