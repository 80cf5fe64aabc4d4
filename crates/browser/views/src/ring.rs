//! The ring: buttons for nodes and links, on top of the picture that [`painter`] draws.
//!
//! Three things can lie under a click. A line drawn around nodes ([`lasso`]) comes first, then a message
//! ([`message_clicks`]), then the nodes and links of this file. A link takes clicks also where its button is not shown.

pub(crate) mod free_room;
pub mod geometry;
pub(crate) mod lasso;
pub(crate) mod links;
pub(crate) mod members;
pub(crate) mod message_clicks;
pub(crate) mod messages;
pub mod node_buttons;
pub(crate) mod notes;
pub mod painter;
pub mod picture;
pub(crate) mod resting;
pub mod wall_geometry;

use std::cell::{Cell, RefCell};

use js_sys::Math;
use leptos::prelude::*;
use model::state::folds::Part;
use model::state::glossary::words;
use model::state::inside::selection::Selection;
use model::state::questions;
use model::state::ring::availability::deposed_leader;
use model::state::ring::captions::{Caption, CaptionClaim, caption};
use model::state::ring::pre_votes::will_pass_pre_vote;
use model::{Command, Model};
use page_protocol::StagePart;
use raft_core::{LogIndex, NodeId, Role, Term};
use shell::browser;
use shell::host::{model, send};
use shell::signals::signals;
use story::behind::{SnapshotWatch, behind};
use story::cluster::{Cluster, Node, RunState};
use wasm_bindgen::JsCast;
use web_sys::{Element, Event};

use super::common::canvas;
use super::common::widgets::{self, act, flag, text};
use super::glossary::{self, Spot};
use crate::cards;
use crate::common::screen::{Screen, Source};
use geometry::{ASPECT, DRAWN_MAX, LARGE_MAX, centre_of, node_radius};
use messages::message_at;
use node_buttons::press;
use painter::would_flicker;

/// How far from a timer or a message the pointer is still on it, as a part of the stage's width.
const REACH: f64 = 0.028;

/// How a node looks.
struct NodeLook {
    name: String,
    role: &'static str,
    tag: &'static str,
    stretch: String,
    is_removed: bool,
    word: &'static str,
    term: Term,
    up: bool,
    paused: bool,
    failure: Option<String>,
}

/// All buttons of the ring.
#[component]
pub(crate) fn Ring() -> impl IntoView {
    let shown = signals().shown_members;
    glossary::explain_picture(".ring-stage", |area, x, y| {
        let key = word_at((x - area.left()) / area.width(), (y - area.top()) / area.width())?;
        Some(Spot { x, ..Spot::beside(key, area) })
    });
    cards::ask_in_picture(".ring-stage", |area, x, y| {
        let (id, is_on_timer) = node_near((x - area.left()) / area.width(), (y - area.top()) / area.width())?;
        Some(questions::of_node(if is_on_timer { "timer" } else { "state" }, Some(id)))
    });
    move || ring_buttons(Source::Page, shown.get())
}

/// Returns the key in the glossary for the timer or the message at a place, given as parts of the stage's width.
fn word_at(x: f64, y: f64) -> Option<&'static str> {
    match node_near(x, y) {
        Some((_, is_on_timer)) => is_on_timer.then_some(words::TIMER),
        None => message_at((x, y), REACH).map(|flight| trace::words::message(&flight.summary)),
    }
}

/// Returns the node at a place or just beside it, and whether the place is on the arc of its timer.
fn node_near(x: f64, y: f64) -> Option<(NodeId, bool)> {
    let model = model();
    let cluster = model.shown();
    let count = cluster.nodes().count();
    cluster.nodes().find_map(|node| {
        let centre = centre_of(node.id, count);
        let outside = Math::hypot(x - centre.0, y - centre.1) - node_radius(count);
        (outside <= REACH).then_some((node.id, outside > 0.0 && node.is_up()))
    })
}

/// The button *Start all*.
#[component]
pub(crate) fn StartAll() -> impl IntoView {
    let all_run = flag(|model| model.shown().members_only().all(Node::runs));
    view! {
        <button disabled=all_run on:click=act(|| send(Command::StartAll))>
            "Start all"
        </button>
    }
}

/// The note beside the ring. It counts the messages in flight, unless there is a change in progress, an outdated
/// leader or a lagging node. Once the members have changed, it names them.
#[component]
pub(crate) fn RingFoot() -> impl IntoView {
    let sentence = |model: &Model| {
        // An idle page renews its texts only when the recorder reports. In the past, the note must not run ahead of the picture.
        if model.is_unfolded(Part::Tools) && !model.shows_past() {
            signals().panel.track();
        }
        if let Some(progress) = model.change_progress() {
            return progress;
        }
        let cluster = model.shown();
        let at = model.shown_at();
        let traffic = || {
            if cluster.moment.is_some() || model.is_time_stopped() {
                cluster.flights.at(at)
            } else {
                cluster.flights.lately(at)
            }
        };
        let lagging = || lagging_or_helped(cluster);
        // An old leader that has fallen far behind is no news any more, but its way to a snapshot is.
        deposed_leader(cluster)
            .filter(|_| behind(cluster).is_none())
            .or_else(lagging)
            .or_else(|| have_changed(cluster).then(|| cluster.configuration().to_string()))
            .unwrap_or_else(|| traffic().to_string())
    };
    let class = text(|model| {
        let cluster = model.shown();
        let class = match deposed_leader(cluster) {
            _ if model.change_progress().is_some() => "lags changing",
            _ if behind(cluster).is_some() => "lags",
            Some(_) => "warn",
            None if have_changed(cluster) => "lags",
            None => "",
        };
        class.to_owned()
    });
    view! { <span class=class>{text(sentence)}</span> }
}

/// Reports whether the members have changed since the cluster was founded.
fn have_changed(cluster: &Cluster) -> bool {
    cluster.nodes().filter_map(|node| node.status.as_ref()).any(|status| status.configuration_index > LogIndex::ZERO)
}

/// Describes the node that lacks many entries. For a while after it has caught up, says that it was sent a snapshot.
fn lagging_or_helped(cluster: &Cluster) -> Option<String> {
    /// How long this is shown, in wall milliseconds.
    const SAID_MS: f64 = 20_000.0;
    thread_local! {
        static WATCH: RefCell<SnapshotWatch> = RefCell::default();
        /// The node that has received a snapshot, and when, in wall milliseconds.
        static HELPED: Cell<Option<(NodeId, f64)>> = const { Cell::new(None) };
    }
    let behind = behind(cluster);
    if cluster.moment.is_none() {
        let is_up = |node| cluster.node(node).is_some_and(Node::is_up);
        if let Some(node) = WATCH.with_borrow_mut(|watch| watch.look(cluster)) {
            HELPED.set(Some((node, browser::wall_ms())));
        }
        let helped = HELPED.get();
        if let Some((node, _)) = helped.filter(|(node, since)| is_up(*node) && browser::wall_ms() - since < SAID_MS) {
            return Some(format!("{node} was sent a snapshot"));
        }
    }
    let snapshot_entries = signals().settings.with_untracked(|settings| settings.snapshot_entries);
    behind.map(|behind| behind.text(snapshot_entries))
}

/// Reports whether an event happened inside an element of these selectors.
pub fn is_within(event: &Event, selectors: &str) -> bool {
    let target = event.target().and_then(|target| target.dyn_into::<Element>().ok());
    target.is_none_or(|target| target.closest(selectors).is_ok_and(|found| found.is_some()))
}

/// Returns the buttons of a ring with so many nodes: links first, then nodes, which lie above them.
pub fn ring_buttons(source: Source, count: usize) -> impl IntoView {
    let members = || (1..=count as u8).map(NodeId);
    let links = members()
        .filter(|_| count <= DRAWN_MAX && source.is_page())
        .flat_map(|one| members().filter(move |other| *other > one).map(move |other| (one, other)));
    let links: Vec<_> = links.map(|(one, other)| view! { <LinkHandle source one other count /> }).collect();
    let nodes: Vec<_> = members().map(|id| view! { <NodeButton source id count /> }).collect();
    (links, nodes)
}

thread_local! {
    static LAST_CLICKED: Cell<Option<NodeId>> = const { Cell::new(None) };
}

#[component]
fn NodeButton(source: Source, id: NodeId, count: usize) -> impl IntoView {
    let (x, y) = centre_of(id, count);
    // As style properties, because the page's security policy allows no style attributes.
    let percent = |part: f64| format!("{:.3}%", part * 100.0);
    let (left, top) = (percent(x), percent(y / ASPECT));
    let seen = move |show: fn(NodeLook) -> String| source.text(move |screen| show(look(screen, id)));
    let class = seen(|look| {
        let paused = if look.paused { " paused" } else { "" };
        let failed = if look.failure.is_some() { " failed" } else { "" };
        format!("node {}{paused}{failed}", look.role)
    });
    let title = seen(|look| match look {
        NodeLook { is_removed: true, .. } => "It is not a member. Click to add it again.".to_owned(),
        NodeLook { failure: Some(why), .. } => format!("It failed: {why}. Click to restart it."),
        NodeLook { up: true, .. } => "Click to crash it. It loses everything that it has not flushed.".to_owned(),
        _ => "Click to start it from its disk.".to_owned(),
    });
    // The second half of a double click would undo the first before anybody could see it. Browsers also count a quick tap
    // on a neighbour as a second half.
    let toggle = widgets::on(move |event: web_sys::MouseEvent| {
        if LAST_CLICKED.replace(Some(id)) != Some(id) || event.detail() < 2 {
            press(id);
        }
    });
    let caption_class = if y < ASPECT / 2.0 - 0.01 { "node-caption above" } else { "node-caption" };
    let colour = source.text(move |screen| match screen.cluster.node(id) {
        Some(node) if would_flicker(screen.is_calm(), node) => "var(--dim)".to_owned(),
        node => canvas::term_variable(node.map_or(Term(0), Node::term)),
    });

    let size = match count {
        0..=LARGE_MAX => "seat",
        7..=9 => "seat several",
        10..=DRAWN_MAX => "seat close",
        _ => "seat dot",
    };
    let seat = source.text(move |screen| [size, if screen.lit_node() == Some(id) { " lit" } else { "" }].concat());
    view! {
        <div class=seat style:left=left style:top=top style:--out-x=(x - 0.5).to_string() style:--out-y=(y - ASPECT / 2.0).to_string()
            style:--node=(2.0 * node_radius(count)).to_string() style:--c=colour>
            <button class=class aria-label=seen(|look| look.name) title=title
                data-node=id.0.to_string() data-why=questions::of_state(id) data-word=seen(|look| look.word.to_owned()) data-marks="timer heartbeat stretch configuration" on:click=toggle
                on:contextmenu=widgets::on(move |event: web_sys::MouseEvent| {
                    event.prevent_default();
                    cards::open_card(Selection::Node(id));
                })>
                <span aria-hidden="true">{id.0.to_string()}</span>
            </button>
            <div class="node-name" data-own-text="">{source.text(move |screen| screen.given_name(id))}</div>
            <div class="node-term" aria-hidden="true" data-why=questions::of_node("term", Some(id))>
                <span>"term"</span>" "{seen(|look| look.term.0.to_string())}
            </div>
            <div class="node-tags" aria-hidden="true">
                <span class="stretch" data-word="stretch">{seen(|look| look.stretch)}</span>
                <span>{seen(|look| look.tag.to_owned())}</span>
            </div>
            <div class=caption_class aria-hidden="true">
                <b>{source.text(move |screen| caption_of(screen, id).main)}</b>
                <span>{source.text(move |screen| caption_of(screen, id).more)}</span>
            </div>
            {source.is_page().then(|| view! {
            <button class="node-more" aria-label=format!("Card of {id}") title="Look inside, pause, isolate…"
                on:click=act(move || cards::open_card(Selection::Node(id)))>"⋯"</button> }.into_any())}
        </div>
    }
}

#[component]
fn LinkHandle(source: Source, one: NodeId, other: NodeId, count: usize) -> impl IntoView {
    let ((x0, y0), (x1, y1)) = (centre_of(one, count), centre_of(other, count));
    let (across, down) = (x1 - x0, y1 - y0);
    // As long as the visible line between the nodes, and turned like it.
    let style = format!(
        "left:{:.3}%;top:{:.3}%;width:{:.3}%;rotate:{:.4}rad",
        (x0 + x1) * 50.0,
        (y0 + y1) * 50.0 / ASPECT,
        (Math::hypot(across, down) - 2.6 * node_radius(count)).max(0.05) * 100.0,
        Math::atan2(down, across),
    );
    let cut = move |screen: &Screen| {
        let cluster = screen.cluster;
        (cluster.is_cut(one, other), cluster.is_cut(other, one))
    };
    let name = move |screen: &Screen| {
        let state = match cut(screen) {
            (false, false) => "open".to_owned(),
            (true, true) => "cut".to_owned(),
            (true, false) => format!("cut from {one} to {other}"),
            (false, true) => format!("cut from {other} to {one}"),
        };
        format!("Link {one} – {other}, {state}")
    };
    let class = source.text(move |screen| if cut(screen) == (false, false) { "link" } else { "link cut" }.to_owned());
    let is_unused =
        source.flag(move |screen| [one, other].iter().any(|id| screen.cluster.node(*id).is_some_and(Node::is_removed)));
    let is_chosen = flag(move |_| cards::is_card_open() && signals().selected.get() == Selection::Link(one, other));
    view! {
        <button
            class=class
            prop:style=style
            hidden=is_unused
            data-word="link"
            data-chosen=is_chosen
            aria-label=source.text(name)
            title="Cut this link, or slow it"
            on:click=act(move || cards::open_card(Selection::Link(one, other)))
        ></button>
    }
}

/// Returns the words at a node. Timers have a number while all nodes wait, and when a lesson asks
/// for a node.
fn caption_of(screen: &Screen, id: NodeId) -> Caption {
    let cluster = screen.cluster;
    let Some(node) = cluster.node(id) else {
        return Caption::default();
    };
    let is_asked = screen.lesson(|it| it.question.as_ref().is_some_and(|it| it.asks_for_node)) == Some(true);
    let all_wait = cluster.nodes().all(|node| node.role().is_none_or(|role| role == Role::Follower));
    let shows_timers = !screen.is_calm() && (is_asked || all_wait) && !screen.hides(StagePart::Timers);
    if screen.hides_pre_votes() && will_pass_pre_vote(cluster, node) {
        return Caption::default();
    }
    let mut caption = caption(cluster, node, shows_timers.then(|| screen.at()));
    // The words "old leader" would give an answer away.
    let is_open = screen.lesson(|it| it.open_question().is_some()) == Some(true);
    if is_open && caption == CaptionClaim::Outdated.words() {
        caption = CaptionClaim::Leads.words();
    }
    if !node.runs() && (is_asked || browser::is_touch() || screen.page().is_none()) {
        caption.more.clear();
    }
    caption
}

fn look(screen: &Screen, id: NodeId) -> NodeLook {
    let cluster = screen.cluster;
    // The page may show a run with fewer nodes since. This button is removed in a moment.
    let unknown = Node::new(id);
    let node = cluster.node(id).unwrap_or(&unknown);
    let up = node.runs();
    NodeLook {
        name: node.label(),
        role: node.role_name(),
        word: words::node(node),
        tag: story::members::tag(cluster, node),
        stretch: story::members::stretch(node).unwrap_or_default(),
        is_removed: node.is_removed(),
        term: node.term(),
        up,
        paused: node.paused,
        failure: match &node.power {
            RunState::Failed(why) => Some(why.clone()),
            _ => None,
        },
    }
}
