//! Beside each node: the end of its log, and its copy of the queue.
//!
//! Where space is short, the style sheet shows these only for the selected node: the one that a person has touched
//! last, or else the leader.

use leptos::prelude::*;
use raft_core::NodeId;
use wasm_bindgen::JsCast;
use web_sys::{Element, Event, HtmlElement};

use crate::control::app::{App, app};
use crate::control::browser;
use crate::state::cluster::Node;
use crate::state::copies::{Content, Slot, log_end};
use crate::state::questions;
use crate::state::selection::Selection;
use crate::views::queue_box::{item_views, with_queue};
use crate::views::ring_geometry::{ASPECT, DRAWN_MAX, LARGE_MAX, centre_of, node_radius};
use crate::views::widgets::{Item, Text, flag, item, list, text};

/// The number of items that a node shows.
const PLACES: usize = 4;

/// The cards of all nodes.
#[component]
pub(crate) fn Copies() -> impl IntoView {
    if let Some(stage) = browser::find(".ring-stage") {
        for event in ["pointerover", "focusin"] {
            browser::on_before(&stage, event, select_touched);
        }
    }
    let signals = app().signals;
    move || {
        signals.layout.track();
        let count = signals.shown_members.get();
        let ids = (1..=count as u8).filter(|_| count <= DRAWN_MAX && untrack(|| app().is_simple()));
        let class = text(move |_| {
            if have_room(count) {
                "node-copies"
            } else {
                "node-copies one"
            }
            .to_owned()
        });
        // On the first screen there is nothing to see yet.
        let is_early =
            flag(|app| with_queue(app, |queue| queue.is_none()) && !app.shows_past() && !app.has_person_acted());
        view! {
            <div class=class hidden=is_early>
                {ids.map(|id| view! { <Card id=NodeId(id) count /> }).collect_view()}
            </div>
        }
    }
}

/// Reports whether the logs of so many nodes fit beside them. The style sheet decides for up to five.
fn have_room(count: usize) -> bool {
    const PANEL_PX_MIN: (i32, i32) = (900, 560);
    let is_large =
        |panel: HtmlElement| panel.client_width() >= PANEL_PX_MIN.0 && panel.client_height() >= PANEL_PX_MIN.1;
    count < LARGE_MAX || (count == LARGE_MAX && browser::find(".cluster").is_some_and(is_large))
}

fn select_touched(event: Event) {
    let seat = event
        .target()
        .and_then(|target| target.dyn_into::<Element>().ok()?.closest(".seat").ok()?);
    let number = seat.and_then(|seat| seat.query_selector("[data-node]").ok()??.get_attribute("data-node"));
    let selected = number.and_then(|number| Some(Selection::Node(NodeId(number.parse().ok()?))));
    let app = app();
    if let Some(selected) = selected.filter(|it| app.is_simple() && *it != app.signals.selected.get_untracked()) {
        app.signals.selected.set(selected);
    }
}

fn selected(app: &App) -> NodeId {
    match app.signals.selected.get() {
        Selection::Node(id) | Selection::Entry(id, _) if app.shown().node(id).is_some_and(|it| !it.is_removed()) => id,
        _ => app.shown().leader().map_or(NodeId(1), |leader| leader.id),
    }
}

#[component]
fn Card(id: NodeId, count: usize) -> impl IntoView {
    let (x, y) = centre_of(id, count);
    let follow = move |look: fn(&App, &Node) -> Vec<Item>| {
        list(Box::new(move || {
            let app = app();
            app.signals.changes.track();
            app.shown().node(id).map(|node| look(&app, node)).unwrap_or_default()
        }))
    };
    let class = text(move |app| {
        let is_down = !app.shown().node(id).is_some_and(Node::runs);
        let flags = [
            (x < 0.45, " left"),
            (is_down, " down"),
            (selected(app) == id, " selected"),
        ];
        flags
            .iter()
            .filter(|(is, _)| *is)
            .fold("copy".to_owned(), |all, (_, name)| all + name)
    });
    let question: Text = Box::new(move || {
        app().signals.changes.track();
        newest_item(&app(), id)
    });
    view! {
        <div class=class role="group" aria-label=format!("Copy of {id}") data-copy=id.0.to_string()
            hidden=flag(move |app| app.shown().node(id).is_none_or(Node::is_removed))
            style:--x=x.to_string() style:--y=(y / ASPECT).to_string() style:--node=node_radius(count).to_string()>
            <b>{id.to_string()}</b>
            <div class="copy-log" role="img" aria-label=text(move |app| describe_log(app, id))>
                {follow(|app, node| log_end(&app.shown(), node).into_iter().map(|it| slot(node, it)).collect())}
            </div>
            <span>"its log"</span>
            <div class="copy-queue" data-why=question>{follow(own_items)}</div>
            <span>"its queue"</span>
        </div>
    }
}

fn own_items(app: &App, node: &Node) -> Vec<Item> {
    let qid = with_queue(app, |queue| queue.map(|queue| queue.qid));
    item_views(
        node.queues.queues.iter().find(|queue| Some(queue.qid) == qid),
        Some(node.id),
        PLACES,
    )
}

/// Returns the question for the free space in a node's copy of the queue: why it has the newest item, or lacks it.
fn newest_item(app: &App, id: NodeId) -> String {
    let newest = with_queue(app, |queue| Some((*queue?.items.last()?, queue?.qid)));
    newest.map_or_else(
        || questions::of_node("commitIndex", Some(id)),
        |(item, queue)| questions::of_item(item, queue, Some(id)),
    )
}

fn describe_log(app: &App, id: NodeId) -> String {
    let last = app.shown().node(id).map(Node::last_index).unwrap_or_default();
    format!("Entries in its log: {last}")
}

fn slot(node: &Node, Slot { index, content }: Slot) -> Item {
    let question = questions::of_entry(node, index);
    let (class, sign, title) = match content {
        Content::Missing => ("missing".to_owned(), String::new(), "An entry that this node lacks"),
        Content::InSnapshot => (
            "packed".to_owned(),
            String::new(),
            "An old entry, kept only as its result",
        ),
        Content::Entry {
            term,
            sign,
            is_committed,
            begins_term,
        } => {
            let hue = format!("hue-{}", term.0 % 5) + if begins_term { " apart" } else { "" };
            if is_committed {
                (hue + " firm", sign, "A committed entry: it is final")
            } else {
                (hue, sign, "An entry that this node does not know to be final")
            }
        }
    };
    item(
        format!("{index} {class} {sign}"),
        move || view! { <i class=class title=title data-why=question>{sign}</i> },
    )
}
