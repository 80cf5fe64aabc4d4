//! Which queue the page shows, and which of its items.

use ftqueue::{Label, Operation, QueueId, Write};
use node::protocol::QueueSummary;
use raft_core::{LogIndex, NodeId};
use story::cluster::Cluster;
use story::diagnosis::queue_source;
use story::journal::{OpenCall, QueueName};

/// An item of a queue, or the place of those that are left out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shown {
    /// An item.
    Item(i64),
    /// So many items.
    More(u64),
}

/// The items that *Push* offers, one after the other. With two digits, none looks like a node or a term.
const OFFERED: [i64; 12] = [42, 17, 19, 58, 23, 88, 31, 61, 14, 36, 95, 70];

/// Returns the item that *Push* offers when it has passed so many, and how many it has passed after that push. It skips the items that are
/// in use, as after a reload or in a link, unless all are.
pub fn offer(passed: usize, is_used: &dyn Fn(i64) -> bool) -> (i64, usize) {
    let item = |position: usize| OFFERED[position % OFFERED.len()];
    let position = (passed..passed + OFFERED.len()).find(|position| !is_used(item(*position)));
    let position = position.unwrap_or(passed);
    (item(position), position + 1)
}

/// Returns the queues of the cluster.
pub fn queues(cluster: &Cluster) -> &[QueueSummary] {
    queue_source(cluster).map_or(&[], |node| &node.queues.queues)
}

/// Reports whether no running node has the queues in its memory, although committed entries on the disks will rebuild them.
pub fn are_only_on_disks(cluster: &Cluster) -> bool {
    let mut running = cluster.nodes().filter(|node| node.is_up()).filter_map(|node| node.status.as_ref());
    let committed = cluster.commit_index();
    committed > LogIndex::ZERO
        && cluster.nodes().any(|node| !node.is_in_memory())
        && running.all(|status| status.last_applied == status.snapshot_index && status.last_applied < committed)
}

/// Returns the queue that the page shows: the wanted one, or else the first one that does not have the label
/// `hidden`.
pub fn shown_queue(cluster: &Cluster, wanted: Option<QueueName>, hidden: Label) -> Option<&QueueSummary> {
    let queues = queues(cluster);
    let wanted = queues.iter().find(|queue| wanted.is_some_and(|name| name.names(queue)));
    wanted.or_else(|| queues.iter().find(|queue| queue.label != hidden))
}

/// Returns the label of the wanted queue, if a click beside a node must wait for its creation. A queue that is being created on another
/// side of a cut does not count.
pub fn coming_queue(cluster: &Cluster, wanted: Option<QueueName>, beside: NodeId, open: &[OpenCall]) -> Option<Label> {
    let QueueName::Label(label) = wanted? else { return None };
    let (side, creation) = (cluster.side_of(beside), Operation::Write(Write::CreateQueue { label }));
    let is_elsewhere =
        open.iter().any(|call| *call.operation == creation && call.action.beside.is_some_and(|id| !side.contains(&id)));
    (!is_elsewhere && queues(cluster).iter().all(|queue| queue.label != label)).then_some(label)
}

/// Returns the items of a queue for so many places, at least three. If not all fit, it keeps both ends, because items
/// leave and arrive there.
pub fn items(queue: &QueueSummary, boxes: usize) -> Vec<Shown> {
    let known = queue.items.iter().copied().map(Shown::Item);
    if queue.size <= boxes as u64 && queue.items.len() as u64 == queue.size {
        return known.collect();
    }
    // Nodes report only the beginning of a long queue.
    let at_end = if queue.items.len() as u64 == queue.size { (boxes - 1) / 2 } else { 0 };
    let at_start = (boxes - 1 - at_end).min(queue.items.len());
    let more = Shown::More(queue.size - (at_start + at_end) as u64);
    let end = known.clone().skip(queue.items.len() - at_end);
    known.take(at_start).chain([more]).chain(end).collect()
}

/// Returns the item that has left the front of a queue between two states of it.
pub fn left_item(before: &QueueSummary, now: &QueueSummary) -> Option<i64> {
    let (first, rest) = before.items.split_first()?;
    (before.qid == now.qid && now.size + 1 == before.size && now.items.starts_with(rest)).then_some(*first)
}

/// The command of a button, or a line that a person has typed beside *Push*, without the id of a queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShortCommand {
    /// `42` or `push 42`.
    Push(i64),
    /// The name of an operation that needs only a queue, such as `pop`.
    Use(&'static str),
}

impl ShortCommand {
    /// Returns the whole command for a queue.
    pub fn line(self, qid: QueueId) -> String {
        match self {
            ShortCommand::Push(item) => format!("push {qid} {item}"),
            ShortCommand::Use(name) => format!("{name} {qid}"),
        }
    }
}

/// Returns what a line means for the shown queue, unless it is a whole command or none.
pub fn short_command(line: &str) -> Option<ShortCommand> {
    let item = |word: &str| word.parse().ok().map(ShortCommand::Push);
    match line.split_whitespace().collect::<Vec<_>>()[..] {
        [name, word] if name.eq_ignore_ascii_case("push") => item(word),
        [word] => {
            let mut names = ["pop", "top", "qsize"].into_iter();
            let name = names.find(|name| word.eq_ignore_ascii_case(name));
            name.map(ShortCommand::Use).or_else(|| item(word))
        }
        _ => None,
    }
}

/// Returns the word that is meant as an item, even if it is none: the only one after `push`, or a lone one that begins like a number.
pub fn meant_item(line: &str) -> Option<&str> {
    let is_like_number =
        |word: &str| word.trim_start_matches(['+', '-', '.']).starts_with(|sign: char| sign.is_ascii_digit());
    match line.split_whitespace().collect::<Vec<_>>()[..] {
        [name, word] if name.eq_ignore_ascii_case("push") => Some(word),
        [word] if is_like_number(word) => Some(word),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::Shown::{Item, More};
    use super::*;

    fn queue(size: u64, reported: i64) -> QueueSummary {
        QueueSummary { label: Label(7), qid: QueueId(1), size, items: (1..=reported).collect() }
    }

    #[test]
    fn a_command_needs_no_id_for_the_shown_queue() {
        for line in ["42", " Push  42 "] {
            assert_eq!(short_command(line), Some(ShortCommand::Push(42)));
        }
        assert_eq!(short_command("POP"), Some(ShortCommand::Use("pop")));
        for line in ["push 1 42", "pop 1", "push", "push x", "create_queue 7", ""] {
            assert_eq!(short_command(line), None, "{line}");
        }
    }

    #[test]
    fn a_wrong_item_is_not_taken_for_an_operation_or_an_id() {
        for word in ["1e155", "-2,5", ".5", "9223372036854775808", "-9223372036854775809"] {
            for start in ["", " ", "push ", " PUSH  "] {
                assert_eq!(meant_item(&[start, word].concat()), Some(word));
            }
        }
        assert_eq!(meant_item("push x"), Some("x"));
        assert_eq!(["pop", "1 2", "push", "push 1 x", "pop 1.5"].map(meant_item), [None; 5]);
    }

    #[test]
    fn a_queue_that_does_not_fit_keeps_its_ends() {
        assert_eq!(items(&queue(0, 0), 4), []);
        assert_eq!(items(&queue(4, 4), 4), [Item(1), Item(2), Item(3), Item(4)]);
        assert_eq!(items(&queue(5, 5), 4), [Item(1), Item(2), More(2), Item(5)]);
        assert_eq!(items(&queue(9, 9), 5), [Item(1), Item(2), More(5), Item(8), Item(9)]);
    }

    #[test]
    fn only_a_pop_lets_an_item_leave() {
        let mut popped = queue(2, 3);
        popped.items.remove(0);
        assert_eq!(left_item(&queue(3, 3), &popped), Some(1));
        assert_eq!(left_item(&queue(3, 3), &queue(2, 2)), None, "a step back before a push");
        assert_eq!(left_item(&popped, &queue(3, 3)), None);
    }

    #[test]
    fn the_last_reported_item_of_a_long_queue_is_not_its_end() {
        assert_eq!(items(&queue(100, 24), 4), [Item(1), Item(2), Item(3), More(97)]);
    }
}
