//! The values of a node under the names of the paper's figure 2: those on its disk, and those that a crash erases.

use model::state::questions;
use node::protocol::{Recovery, Status, Storage};
use raft_core::{Instant, LogIndex, NodeId, Role};
use story::cluster::{Cluster, Node};
use story::members;

use crate::messages::Field;

/// The most queues that a card lists, and the most items of each.
const QUEUES_MAX: usize = 3;
const ITEMS_MAX: usize = 4;
/// The value of a field that has none.
const NOTHING: &str = "–";

/// What a card claims about the values on a node's disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keeping {
    /// The node has no disk.
    InMemory,
    /// All of them survive a crash.
    Everything,
    /// The node does not write its vote, because that rule is off.
    AllButTheVote,
}

impl Keeping {
    /// Returns the claim about a node. A branch has simulated disks, so only the present can lack one.
    pub fn of(cluster: &Cluster, node: &Node) -> Keeping {
        match cluster.rules.persist_vote {
            _ if node.is_in_memory() && cluster.moment.is_none() => Keeping::InMemory,
            true => Keeping::Everything,
            false => Keeping::AllButTheVote,
        }
    }

    /// Returns the claim in words.
    pub fn text(self) -> &'static str {
        match self {
            Keeping::InMemory => "only in memory here: a crash erases it",
            Keeping::Everything => "survives a crash (figure 2)",
            Keeping::AllButTheVote => "survives a crash, except the vote: that rule is off",
        }
    }
}

/// Returns the values that survive a crash.
pub fn on_disk(node: &Node, status: &Status) -> Vec<Field> {
    let id = node.id;
    let stored = status.durable_hard_state;
    let base = status.snapshot_index;
    let last = status.durable_index;
    let mut fields = vec![
        field(id, "currentTerm", stored.term.0.to_string(), "the highest term that it has met", "term"),
        field(id, "votedFor", number(stored.voted_for), "the node with its vote in this term", "vote"),
    ];
    if base > LogIndex::ZERO {
        fields.push(at(
            field(id, "snapshot", format!("1–{base}"), "the result of these entries", &format!("entry {base}")),
            id,
            base,
        ));
    }
    let entries = if last > base { format!("{}–{last}", base.next()) } else { NOTHING.to_owned() };
    fields.push(at(
        field(id, "log", entries, "the entries that it has flushed", &format!("entry {}", last.max(base.next()))),
        id,
        last,
    ));
    fields
}

/// Returns the values that a crash erases. A node that is down has their names only.
pub fn in_memory(node: &Node, status: &Status, now: Instant) -> Vec<Field> {
    let id = node.id;
    if !node.is_up() {
        // Nobody starts a removed node again.
        let future = |meaning| if node.is_removed() { "" } else { meaning };
        let gone = |(name, meaning)| field(id, name, NOTHING.to_owned(), future(meaning), "state");
        return [
            ("role", "it will start as a follower"),
            ("commitIndex", "a leader will tell it again"),
            ("lastApplied", "it will apply its log again"),
            ("queues", "that rebuilds its queues"),
        ]
        .map(gone)
        .into();
    }
    let mut fields = vec![
        field(id, "role", format!("{:?}", status.role), "", "state"),
        field(
            id,
            "leaderId",
            number(status.leader),
            "the leader that it knows",
            if status.role == Role::Leader { "role" } else { "leads" },
        ),
        at(
            field(id, "commitIndex", status.commit_index.to_string(), "it knows of commits up to here", "commitIndex"),
            id,
            status.commit_index,
        ),
        at(
            field(
                id,
                "lastApplied",
                status.last_applied.to_string(),
                "its queues have the log up to here",
                "commitIndex",
            ),
            id,
            status.last_applied,
        ),
    ];
    for queue in node.queues.queues.iter().take(QUEUES_MAX) {
        let items = &queue.items[..queue.items.len().min(ITEMS_MAX)];
        let more = if queue.size > items.len() as u64 { " …" } else { "" };
        let mut row = field(
            id,
            &format!("queues[{}]", queue.qid),
            format!("{items:?}{more}"),
            "built from its log",
            "commitIndex",
        );
        if let Some(item) = items.last() {
            row.question = questions::of_item(*item, queue.qid, Some(id));
        }
        fields.push(row);
    }
    if node.queues.count == 0 {
        fields.push(field(id, "queues", NOTHING.to_owned(), "it builds them from committed entries", "commitIndex"));
    }
    if status.deadline != Instant::NEVER {
        // In steps of 10 ms: nobody can read faster changes.
        let left = format!(
            "{} / {} ms",
            status.deadline.since(now).min(status.timeout).0 / 10_000 * 10,
            status.timeout.0 / 1_000
        );
        fields.push(field(
            id,
            "timer",
            left,
            if status.role == Role::Leader { "next heartbeat" } else { "election timer" },
            "timer",
        ));
    }
    fields
}

/// Returns what figure 2 does not have, as names and values.
pub fn details(node: &Node, status: &Status) -> Vec<(&'static str, String)> {
    let mut rows = vec![("configuration", status.configuration.to_string())];
    if status.configuration_index > LogIndex::ZERO {
        rows.push(("in force since", format!("entry {}", status.configuration_index)));
    }
    if status.is_rejoining {
        rows.push(("lost its disk", "acts as a learner until it has caught up".to_owned()));
    }
    rows.extend(node.lacks_room.clone().map(|why| ("no disk space", why)));
    rows.extend(node.storage.as_ref().map(|storage| match storage {
        Storage::Opfs => ("on disk", format!("{} bytes, private file", status.disk_bytes)),
        Storage::Process { pid, in_memory } => {
            (if *in_memory { "in memory" } else { "on disk" }, format!("{} bytes, process {pid}", status.disk_bytes))
        }
        Storage::Memory { why } | Storage::Tab { why } => ("in memory", format!("{} bytes: {why}", status.disk_bytes)),
    }));
    if !node.is_up() {
        return rows;
    }
    if status.term != status.durable_hard_state.term {
        rows.push(("term that is not on disk yet", status.term.0.to_string()));
    }
    rows.push((
        "being written",
        match status.last_index.0.saturating_sub(status.durable_index.0) {
            0 => "nothing".to_owned(),
            1 => "1 entry".to_owned(),
            behind => format!("{behind} entries"),
        },
    ));
    rows.push(("timeout factor", members::stretch(node).unwrap_or_else(|| "×1".to_owned())));
    rows.extend(status.transfer_to.map(|to| ("hands over to", to.to_string())));
    if status.role == Role::PreCandidate {
        rows.push(("pre-votes from", node::node_numbers(status.votes.iter().copied())));
    }
    rows.push(("sessions", status.sessions.to_string()));
    rows.push(("unreadable messages", status.bad_frames.to_string()));
    rows
}

/// Returns the question about one of the [`details`]. Sizes and counters are no decisions, and have none.
pub fn question_of_detail(name: &str, id: NodeId, status: &Status) -> Option<String> {
    let asked = match name {
        "configuration" | "in force since" if status.configuration_index > LogIndex::ZERO => {
            format!("entry {}", status.configuration_index)
        }
        "being written" if status.last_index > LogIndex::ZERO => format!("entry {}", status.last_index),
        "configuration" | "lost its disk" | "hands over to" | "pre-votes from" => "state".to_owned(),
        "term that is not on disk yet" => "term".to_owned(),
        "timeout factor" => "timer".to_owned(),
        _ => return None,
    };
    Some(questions::of_node(&asked, Some(id)))
}

/// Says what a node found on its disk.
pub fn recovered(found: &Recovery) -> String {
    let mut text = format!(
        "At its last start it read {} bytes in {} ms: {}, and a log up to entry {}.",
        found.bytes, found.wall_ms as u64, found.hard_state.term, found.last_index
    );
    if found.dropped_bytes > 0 {
        text.push_str(&format!(
            " It removed {} bytes at the end, which it had never acknowledged.",
            found.dropped_bytes
        ));
    }
    text
}

/// Returns a field. `asked` is the word for it in a question of *Why?*.
fn field(id: NodeId, name: &str, value: String, meaning: &str, asked: &str) -> Field {
    Field {
        own_source: None,
        name: name.to_owned(),
        value,
        meaning: meaning.to_owned(),
        cells: Vec::new(),
        question: questions::of_node(asked, Some(id)),
    }
}

/// Lets a field name an entry.
fn at(mut field: Field, id: NodeId, index: LogIndex) -> Field {
    field.cells.extend((index > LogIndex::ZERO).then_some((id, index)));
    field
}

fn number(node: Option<NodeId>) -> String {
    node.filter(|node| *node != NodeId::NOBODY).map_or(NOTHING.to_owned(), |node| node.0.to_string())
}
