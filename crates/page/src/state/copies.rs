//! What the simple layout shows beside each node: the end of its log, and its copy of one queue.

use cluster::protocol::QueueSummary;
use ftqueue::{Command, Label, QueueId};
use raft_core::{LogIndex, Payload, Term};

use super::cluster::{Cluster, EntryMark, Node};
use super::write_words;

/// The number of entries that are shown of each log.
const ENTRIES_SHOWN: u64 = 6;

/// A place in the log of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Slot {
    /// Its index.
    pub index: LogIndex,
    /// What the node has there.
    pub content: Content,
}

/// What a node has at an index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content {
    /// Nothing, although another node has an entry there.
    Missing,
    /// Its snapshot replaces the entry.
    InSnapshot,
    /// An entry.
    Entry {
        /// Its term.
        term: Term,
        /// The item that it pushes, or the sign of a pop. Empty for other entries.
        sign: String,
        /// Whether the node knows that it is committed, or knew before a crash.
        is_committed: bool,
        /// Whether the entry before it has another term. Their colours alone may not show that.
        begins_term: bool,
    },
}

/// An item of a queue, or the place of those that are left out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shown {
    /// An item.
    Item(i64),
    /// So many items.
    More(u64),
}

/// Returns the end of a node's log. The indexes are the same for all nodes, so that their logs can be compared.
pub fn log_end(cluster: &Cluster, node: &Node) -> Vec<Slot> {
    let last = cluster.members_only().map(Node::last_index).max().unwrap_or_default();
    // A past instant does not say what a follower knew before its crash.
    let is_committed_on_disk = |index| {
        cluster.moment.is_some() && !node.runs() && cluster.mark(node, index) == Some(EntryMark::CommittedUnawares)
    };
    let slot = |index: LogIndex| Slot {
        index,
        content: match node.entry(index) {
            Some(entry) => Content::Entry {
                term: entry.term,
                sign: sign(&entry.payload),
                is_committed: index <= node.last_committed() || is_committed_on_disk(index),
                begins_term: node.entry(index.prev()).is_some_and(|before| before.term != entry.term),
            },
            None if index <= node.snapshot_index => Content::InSnapshot,
            None => Content::Missing,
        },
    };
    let first = last.0.saturating_sub(ENTRIES_SHOWN) + 1;
    (first..=last.0).map(LogIndex).map(slot).collect()
}

fn sign(payload: &Payload<Command>) -> String {
    match payload {
        Payload::Command(Command::Write { write, .. }) => write_words::sign(write),
        _ => String::new(),
    }
}

/// Returns the queue that the simple layout shows, from the node that has applied the most entries: the wanted one, or
/// else the first one that does not have the label `hidden`.
pub fn shown_queue(cluster: &Cluster, wanted: Option<QueueId>, hidden: Label) -> Option<&QueueSummary> {
    let applied = |node: &&Node| node.status.as_ref().map(|status| status.last_applied);
    let queues = &cluster.nodes().max_by_key(applied)?.queues.queues;
    let wanted = queues.iter().find(|queue| Some(queue.qid) == wanted);
    wanted.or_else(|| queues.iter().find(|queue| queue.label != hidden))
}

/// Returns the items of a queue for so many places, at least three. If not all fit, it keeps both ends, because items
/// leave and arrive there.
pub fn items(queue: &QueueSummary, boxes: usize) -> Vec<Shown> {
    let known = queue.items.iter().copied().map(Shown::Item);
    if queue.size <= boxes as u64 && queue.items.len() as u64 == queue.size {
        return known.collect();
    }
    // Nodes report only the beginning of a long queue.
    let at_end = if queue.items.len() as u64 == queue.size {
        (boxes - 1) / 2
    } else {
        0
    };
    let at_start = (boxes - 1 - at_end).min(queue.items.len());
    let more = Shown::More(queue.size - (at_start + at_end) as u64);
    let end = known.clone().skip(queue.items.len() - at_end);
    known.take(at_start).chain([more]).chain(end).collect()
}

#[cfg(test)]
mod tests {
    use raft_core::{Entry, Instant, NodeId, Role};

    use super::Shown::{Item, More};
    use super::*;
    use crate::state::cluster::{RunInstant, RunState, example};

    fn entry(term: u64) -> Entry<Command> {
        Entry {
            term: Term(term),
            payload: Payload::NoOp,
        }
    }

    fn queue(size: u64, reported: i64) -> QueueSummary {
        QueueSummary {
            label: Label(7),
            qid: QueueId(1),
            size,
            items: (1..=reported).collect(),
        }
    }

    /// Terms 1 and 6 have the same colour.
    #[test]
    fn the_first_entry_of_a_later_term_is_set_apart() {
        let mut cluster = example(&[(Role::Leader, 6)]);
        cluster.set(NodeId(1), |node| node.log = [1, 1, 6, 6].map(entry).into());
        let slots = log_end(&cluster, cluster.nodes().next().unwrap());
        let is_apart = |slot: &Slot| matches!(slot.content, Content::Entry { begins_term: true, .. });
        assert_eq!(
            slots.iter().map(is_apart).collect::<Vec<_>>(),
            [false, false, true, false]
        );
    }

    #[test]
    fn at_an_earlier_instant_a_crashed_follower_has_its_committed_entries_filled() {
        let mut cluster = example(&[(Role::Leader, 1), (Role::Follower, 1), (Role::Follower, 1)]);
        for (id, commit_index) in [(1, 1), (2, 0), (3, 0)] {
            cluster.set(NodeId(id), |node| {
                node.log = [1, 1].map(entry).into();
                let status = node.status.as_mut().unwrap();
                (status.last_index, status.durable_index) = (LogIndex(2), LogIndex(2));
                status.commit_index = LogIndex(commit_index);
            });
        }
        cluster.set(NodeId(3), |node| node.power = RunState::Off);
        let filled = |cluster: &Cluster, id| -> Vec<bool> {
            let slots = log_end(cluster, cluster.node(NodeId(id)).unwrap());
            let is_filled = |slot: &Slot| matches!(slot.content, Content::Entry { is_committed: true, .. });
            slots.iter().map(is_filled).collect()
        };
        assert_eq!(filled(&cluster, 3), [false, false], "the present knows better");
        cluster.moment = Some(RunInstant {
            run: trace::protocol::LIVE,
            name: String::new(),
            at: Instant(1),
            end: Instant(2),
            hash: 0,
            note: String::new(),
            calls: Vec::new(),
        });
        assert_eq!(filled(&cluster, 3), [true, false]);
        assert_eq!(filled(&cluster, 2), [false, false], "it runs, and has not learned it");
    }

    #[test]
    fn a_queue_that_does_not_fit_keeps_its_ends() {
        assert_eq!(items(&queue(0, 0), 4), []);
        assert_eq!(items(&queue(4, 4), 4), [Item(1), Item(2), Item(3), Item(4)]);
        assert_eq!(items(&queue(5, 5), 4), [Item(1), Item(2), More(2), Item(5)]);
        assert_eq!(items(&queue(9, 9), 5), [Item(1), Item(2), More(5), Item(8), Item(9)]);
    }

    #[test]
    fn the_last_reported_item_of_a_long_queue_is_not_its_end() {
        assert_eq!(items(&queue(100, 24), 4), [Item(1), Item(2), Item(3), More(97)]);
    }
}
