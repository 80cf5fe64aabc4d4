//! Describes the nodes at an instant for the page, and the differences between two of them.

use node::Node;
use node::protocol::LogPatch;
use page_protocol::{ENTRIES_SHOWN_MAX, ShownNode};
use raft_core::{Entry, LogIndex, NodeId, Payload};
use story::ToldAct;
use trace::tape::{ClusterAt, DiskState};

/// Describes every member at an instant. A member that is down is shown as it would start from its disk. `before` has the nodes that were shown
/// earlier; the result lists what has changed since.
///
/// The acts `under_way` count as done. So the picture of a click shows its crash or its cut, even if the clock of a node was ahead.
pub(crate) fn nodes(
    moment: &ClusterAt,
    under_way: &[&ToldAct],
    disk: impl Fn(NodeId) -> Option<DiskState>,
    before: Option<&[ShownNode]>,
) -> Vec<ShownNode> {
    let shown = |(id, node): &(NodeId, Option<Node>)| {
        let is_stopped =
            under_way.iter().any(|act| matches!(act, ToldAct::Crash(own) | ToldAct::Wipe(own) if own == id));
        let mut shown = match node.as_ref().filter(|_| !is_stopped) {
            Some(node) => described(*id, node),
            None => {
                let disk = disk(*id);
                let starts_as = disk.as_ref().map(|disk| &disk.starts_as);
                ShownNode {
                    runs: false,
                    cut: moment.cut_from(*id, starts_as),
                    arriving: Vec::new(),
                    ..starts_as.map_or_else(|| ShownNode::unknown(*id), |node| described(*id, node))
                }
            }
        };
        for act in under_way {
            match **act {
                ToldAct::Link { from, to, cut } if from == *id => {
                    shown.cut.retain(|peer| *peer != to);
                    shown.cut.extend(cut.then_some(to));
                    shown.cut.sort_unstable();
                }
                ToldAct::SetPaused(own, paused) if own == *id && shown.runs => {
                    shown.status.iter_mut().for_each(|status| status.paused = paused)
                }
                _ => {}
            }
        }
        if let Some(earlier) = before.and_then(|nodes| nodes.iter().find(|node| node.id == *id)) {
            let differ = differences(earlier, &shown).into_iter();
            shown.changed = differ.map(|(what, then, now)| format!("{what}: {then} → {now}")).collect();
        }
        shown
    };
    moment.nodes.iter().map(shown).collect()
}

/// Describes a node as if it ran.
pub(crate) fn described(id: NodeId, node: &Node) -> ShownNode {
    let view = node.view();
    let from = view.log.len().saturating_sub(ENTRIES_SHOWN_MAX);
    ShownNode {
        id,
        boot: node.boot_number(),
        runs: true,
        status: Some(node.status()),
        committed: LogIndex::ZERO,
        log: LogPatch { from: LogIndex(view.snapshot_index().0 + from as u64 + 1), entries: view.log[from..].to_vec() },
        queues: node.queues_summary(),
        cut: node.cut_outbound(),
        links: node.links().collect(),
        arriving: node.arriving().collect(),
        changed: Vec::new(),
        empty_disk: node.options().empty_disk,
    }
}

/// Lists the differences between two states of a member: the property, its first value and its second value.
fn differences(one: &ShownNode, other: &ShownNode) -> Vec<(String, String, String)> {
    if one.runs != other.runs {
        let text = |runs: bool| if runs { "running" } else { "crashed" }.to_owned();
        return vec![("state".to_owned(), text(one.runs), text(other.runs))];
    }
    let (Some(a), Some(b)) = (&one.status, &other.status) else {
        return Vec::new();
    };
    let node_name = |node: Option<NodeId>| node.map_or("none".to_owned(), |node| node.to_string());
    let votes = |votes: &[NodeId]| match votes {
        [] => "none".to_owned(),
        votes => votes.iter().map(|vote| vote.0.to_string()).collect::<Vec<_>>().join(", "),
    };
    let factor = |tenths: u8| format!("{}.{}", tenths / 10, tenths % 10);
    let fields = [
        ("role", a.role.to_string(), b.role.to_string()),
        ("term", a.term.to_string(), b.term.to_string()),
        ("vote", node_name(a.voted_for), node_name(b.voted_for)),
        ("received votes", votes(&a.votes), votes(&b.votes)),
        ("known leader", node_name(a.leader), node_name(b.leader)),
        ("last entry", a.last_index.to_string(), b.last_index.to_string()),
        ("durable up to", a.durable_index.to_string(), b.durable_index.to_string()),
        ("committed up to", a.commit_index.to_string(), b.commit_index.to_string()),
        ("applied up to", a.last_applied.to_string(), b.last_applied.to_string()),
        ("configuration", a.configuration.to_string(), b.configuration.to_string()),
        ("rejoining", yes_or_no(a.is_rejoining), yes_or_no(b.is_rejoining)),
        ("successor", node_name(a.transfer_to), node_name(b.transfer_to)),
        ("timeout factor", factor(a.stretch_tenths), factor(b.stretch_tenths)),
        ("paused", yes_or_no(a.paused), yes_or_no(b.paused)),
    ];
    let mut rows: Vec<(String, String, String)> = fields
        .into_iter()
        .filter(|(_, one, other)| one != other)
        .map(|(what, one, other)| (what.to_owned(), one, other))
        .collect();
    if let Some(index) = first_difference(one, other) {
        rows.push((format!("entry {index}"), entry(one, index), entry(other, index)));
    }
    for queue in &other.queues.queues {
        let same = one.queues.queues.iter().find(|known| known.qid == queue.qid);
        // A summary leaves most later queues out, although they exist.
        let is_left_out = same.is_none() && queue.qid.0 <= one.queues.count;
        if same != Some(queue) && !is_left_out {
            let items = |items: &[i64], size: u64| match items {
                [] => "empty".to_owned(),
                items => {
                    let shown: Vec<String> = items.iter().take(8).map(i64::to_string).collect();
                    let more = if size as usize > shown.len() { ", …" } else { "" };
                    format!("{}{more}", shown.join(", "))
                }
            };
            let was = same.map_or("missing".to_owned(), |queue| items(&queue.items, queue.size));
            rows.push((format!("queue {}", queue.qid), was, items(&queue.items, queue.size)));
        }
    }
    rows
}

fn yes_or_no(is_so: bool) -> String {
    if is_so { "yes" } else { "no" }.to_owned()
}

/// Returns the first index at which two logs have different entries, or only one of them has an entry.
fn first_difference(one: &ShownNode, other: &ShownNode) -> Option<LogIndex> {
    let end = |node: &ShownNode| node.log.from.0 + node.log.entries.len() as u64;
    let from = one.log.from.max(other.log.from).0;
    let until = end(one).max(end(other));
    (from..until).map(LogIndex).find(|index| at(one, *index) != at(other, *index))
}

fn at(node: &ShownNode, index: LogIndex) -> Option<&Entry<ftqueue::Command>> {
    let position = index.0.checked_sub(node.log.from.0)?;
    node.log.entries.get(usize::try_from(position).ok()?)
}

fn entry(node: &ShownNode, index: LogIndex) -> String {
    match at(node, index) {
        None => "missing".to_owned(),
        Some(entry) => match &entry.payload {
            Payload::Configuration(configuration) => format!("{configuration} ({})", entry.term),
            Payload::NoOp => format!("no-op ({})", entry.term),
            Payload::Command(ftqueue::Command::OpenSession { .. } | ftqueue::Command::OpenKeyedSession { .. }) => {
                format!("new session ({})", entry.term)
            }
            Payload::Command(
                command @ (ftqueue::Command::RaiseQueueLimit
                | ftqueue::Command::NameHistory { .. }
                | ftqueue::Command::AdmitDisk { .. }),
            ) => {
                format!("{command} ({})", entry.term)
            }
            Payload::Command(ftqueue::Command::Write { write, .. }) => format!("{} ({})", write.short(), entry.term),
        },
    }
}
