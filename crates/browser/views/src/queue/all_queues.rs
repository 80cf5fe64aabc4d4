//! The list *All queues*: each queue with its label and its items, as the cluster or one node has it.

use leptos::prelude::*;
use model::load;
use model::state::queue::no_queues::no_queues;
use node::protocol::{QUEUES_SHOWN_MAX, QueueSummary};
use raft_core::NodeId;
use shell::signals::signals;
use story::cluster::{Cluster, Node};
use web_sys::{Element, Event};

use super::queue_box::item_views;
use crate::common::screen::Source;
use crate::common::widgets::{self, Item, item, list};

/// The list, closed.
#[component]
pub(super) fn AllQueues() -> impl IntoView {
    let (is_open, chosen) = (RwSignal::new(false), RwSignal::new(None));
    let rows = list(Box::new(move || {
        if is_open.get() { Source::Page.read(|screen| rows(screen.cluster, chosen.get())) } else { Vec::new() }
    }));
    let nodes =
        list(Box::new(|| (1..=signals().shown_members.get() as u8).map(NodeId).map(widgets::node_option).collect()));
    let toggle = widgets::on(move |event: Event| is_open.set(event_target::<Element>(&event).has_attribute("open")));
    let choose = widgets::on(move |event: Event| chosen.set(event_target_value(&event).parse().ok().map(NodeId)));
    view! {
        <details class="all-queues" name="queue-lists" on:toggle=toggle>
            <summary>"All queues"</summary>
            <div class="queues" tabindex="0" role="group" aria-label="Items of the queues">
                <select aria-label="Whose queues" on:change=choose>
                    <option value="">"leader"</option>
                    {nodes}
                </select>
                {rows}
            </div>
        </details>
    }
}

fn rows(cluster: &Cluster, chosen: Option<NodeId>) -> Vec<Item> {
    let note = |text: String| item(text.clone(), move || view! { <p>{text}</p> });
    let node = chosen.and_then(|id| cluster.node(id)).or_else(|| usual_node(cluster));
    let Some(node) = node.filter(|node| node.queues.count > 0) else {
        return vec![note(no_queues(cluster, node).text().to_owned())];
    };
    let all = &node.queues.queues;
    // The later queues are those in use. Below all the first ones, nobody would see them.
    let (first, later) = all.split_at(all.len().min(QUEUES_SHOWN_MAX));
    let more = node.queues.count.saturating_sub(all.len() as u64);
    let mut rows = vec![note(origin(node))];
    rows.extend(later.iter().chain(first).map(|queue| row(queue.clone(), node.id)));
    rows.extend((more > 0).then(|| note(format!("and {more} more queues"))));
    rows
}

/// Returns the leader, or else the node that has applied most. A running node comes before a crashed one.
fn usual_node(cluster: &Cluster) -> Option<&Node> {
    let rank = |node: &&Node| (node.is_up(), node.status.as_ref().map(|status| status.last_applied));
    cluster.leader().or_else(|| cluster.nodes().max_by_key(rank))
}

fn origin(node: &Node) -> String {
    match node.status.as_ref().filter(|_| node.is_up()) {
        Some(status) => format!("as applied by {}, up to entry {}", node.id, status.last_applied),
        None => "This node has crashed. It had these queues.".to_owned(),
    }
}

fn row(queue: QueueSummary, node: NodeId) -> Item {
    let name = if queue.label == load::LABEL { "Load's queue".to_owned() } else { format!("label {}", queue.label) };
    item(format!("{node} {name} {} {} {:?}", queue.qid, queue.size, queue.items), move || {
        let (qid, empty) = (format!("id {}", queue.qid), (queue.size == 0).then_some("empty"));
        let items = list(Box::new(move || item_views(Some(&queue), Some(node), queue.items.len() + 3)));
        view! {
            <div class="q">
                <b>{name}" "<span>{qid}</span></b>
                <span class="queue-items">{items}{empty}</span>
            </div>
        }
    })
}
