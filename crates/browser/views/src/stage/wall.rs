//! The button *Cut*, and the wall between the sides of a cut.

use std::rc::Rc;

use js_sys::Math;
use leptos::html::Div;
use leptos::prelude::*;
use model::Command;
use model::state::ring::cuts::{self, Border, Group, SideClaim};
use shell::browser;
use shell::host::send;
use shell::lesson::learning;
use web_sys::{Element, MouseEvent};

use crate::common::screen::Source;
use crate::common::widgets::{self, Item, flag, item, list, text};
use crate::ring::free_room::{self, Room};
use crate::ring::geometry::{ASPECT, RADIUS, around, node_radius};
use crate::ring::wall_geometry::{Wall, outline};

/// How far the size of a side stands from the wall, as a part of the stage's width.
const LABEL_GAP: f64 = 0.1;
/// The height of such a label, and how much wider than high it is, likewise.
const LABEL_HEIGHT: f64 = 0.06;
const LABEL_WIDER: f64 = 0.15;

/// The button that cuts the network, or repairs it.
#[component]
pub fn CutButton() -> impl IntoView {
    let press = widgets::on(move |event: MouseEvent| {
        // The second half of a double click would undo the first.
        if event.detail() < 2 {
            send(Command::CutOrRepair);
        }
    });
    let either = move |to_cut: &'static str, to_repair: &'static str| {
        text(move |model| if model.has_cuts() { to_repair } else { to_cut }.to_owned())
    };
    let is_useless = flag(|model| !model.can_take_sides() || model.shown().configuration().voters().count() < 2);
    view! {
        <button
            class="cut-button"
            data-do=either("cut", "repair")
            hidden=is_useless
            on:click=press
            title=either("Cut the leader and a minority off from the other nodes", "Repair all links")
        >
            {either("Cut", "Repair")}
        </button>
    }
}

/// That button in the corner of the ring. A dare has it among its moves.
#[component]
pub(crate) fn CornerCut() -> impl IntoView {
    let is_dare = Memo::new(|_| learning().lesson.with(|view| view.as_ref().is_some_and(|view| view.dare().is_some())));
    move || (!is_dare.get()).then(|| view! { <CutButton /> }.into_any())
}

/// The walls, and the size of each side.
#[component]
pub fn Walls(source: Source) -> impl IntoView {
    let shown = Memo::new(move |_| source.read(|screen| cuts::sides(screen.cluster)));
    let outlines = move |is_closed: bool| {
        text(move |_| {
            let sides = shown.read();
            let walled = sides.iter().filter(|side| side.border == Border::Wall);
            walled.map(|side| outline(side.group, is_closed)).collect()
        })
    };
    let labels = list(Box::new(move || {
        let sides = shown.read();
        sides.iter().map(|side| label(side, &sides)).collect()
    }));
    let layer = NodeRef::<Div>::new();
    let arrange = move || clear_labels(&layer.try_get_untracked()??.into());
    free_room::keep_arranged(source, Signal::derive(move || !shown.read().is_empty()), Rc::new(arrange));
    view! {
        <div class="walls" node_ref=layer hidden=flag(move |_| shown.read().is_empty())>
            <svg viewBox=format!("-0.1 -0.1 1.2 {}", ASPECT + 0.2) aria-hidden="true">
                <path class="ground" d=outlines(true) />
                <path class="wall" d=outlines(false) />
            </svg>
            {labels}
        </div>
    }
}

/// Moves each label off the nodes and their words. One without room is hidden. Returns whether one has moved.
fn clear_labels(layer: &Element) -> Option<bool> {
    let ring = layer.parent_element()?;
    let (mut room, mut has_moved) = (Room::around(&ring, ".node-more"), false);
    for label in browser::find_all(layer, ".side-size") {
        has_moved |= room.nudge(&ring, &label, LABEL_WIDER, &|_| true);
    }
    Some(has_moved)
}

/// Returns 1 for a group at the left or the right of the ring, and 0 for one at its top or bottom.
fn sideways(group: Group) -> f64 {
    Math::cos(group.angles().0).abs()
}

/// Returns how far from the middle the size of a single node's side stands: on its wall, but clear of the node.
fn lone_label_radius(group: Group) -> f64 {
    let half = (LABEL_HEIGHT + LABEL_WIDER * sideways(group)) / 2.0;
    group.depth().min(RADIUS - node_radius(group.count) - half)
}

fn label(side: &SideClaim, sides: &[SideClaim]) -> Item {
    let (voters, own, count) = (side.voters, side.group, side.group.count);
    let (x, y) = match sides.iter().find(|other| *other != side) {
        Some(other) if sides.len() == 2 && side.border == Border::Open => {
            let other = other.group;
            let radius = match other.length {
                1 => lone_label_radius(other) - LABEL_GAP - LABEL_WIDER * sideways(other),
                _ => other.depth() - LABEL_GAP,
            };
            around(other.angles().0, radius, count)
        }
        _ if own.length == 1 => around(own.angles().0, lone_label_radius(own), count),
        _ => around(own.angles().0, own.depth() + LABEL_GAP, count),
    };
    let (left, top) = (format!("{:.1}%", x * 100.0), format!("{:.1}%", y * 100.0 / ASPECT));
    let size = format!("{} of {}", voters.count, voters.all);
    let (class, verdict) = if voters.is_enough() && 2 * voters.count <= voters.all {
        ("side-size", "enough")
    } else if voters.is_enough() {
        ("side-size", "a majority")
    } else {
        ("side-size few", "too few")
    };
    let class = if side.border == Border::Marks { format!("{class} scattered") } else { class.to_owned() };
    let verdict = match side.border {
        // No wall shows which nodes are meant.
        Border::Marks => format!("({})", Vec::from_iter(side.nodes.iter().map(|id| id.0.to_string())).join(" + ")),
        _ if own.length == 1 => String::new(),
        _ => verdict.to_owned(),
    };
    item(format!("{left} {top} {size} {class} {verdict}"), move || {
        view! {
            <p class=class style:left=left style:top=top>
                <b>{size}</b>
                " "
                <span>{verdict}</span>
            </p>
        }
    })
}
