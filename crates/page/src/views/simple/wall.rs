//! The button *Cut*, and the wall between the sides of a cut.

use std::cell::Cell;
use std::f64::consts::PI;

use js_sys::Math;
use leptos::prelude::*;
use raft_core::NodeId;
use story::diagnosis::strength;
use web_sys::MouseEvent;

use crate::control::app::{App, app};
use crate::state::cluster::Side;
use crate::state::story::Suggestion;
use crate::views::ring_geometry::{ASPECT, RADIUS, angle_of, around, node_radius};
use crate::views::widgets::{self, Item, flag, item, list, text};
use crate::views::{links, queue_box};

/// How far from the middle a wall ends, as a part of the stage's width.
const OUTSIDE: f64 = 0.58;
/// How far the size of the last side stands from the wall, likewise.
const LABEL_GAP: f64 = 0.1;

thread_local! {
    /// Whether a cut waits for the queue and the session.
    static IS_PREPARING: Cell<bool> = const { Cell::new(false) };
}

/// The button that cuts the network, or repairs it.
#[component]
pub(crate) fn CutButton() -> impl IntoView {
    let has_cuts = |app: &App| app.shown().nodes().any(|node| !node.cut.is_empty());
    let press = widgets::on(move |event: MouseEvent| {
        // The second half of a double click would undo the first.
        if event.detail() > 1 {
            return;
        }
        let showed_cuts = has_cuts(&app());
        app().leave_replay();
        match (showed_cuts, has_cuts(&app())) {
            (true, true) => links::repair_all(),
            (false, false) if !IS_PREPARING.replace(true) => queue_box::prepare_push(cut),
            _ => {}
        }
    });
    let class = text(|app| {
        let is_next = app.is_simple() && app.stage_suggestion() == Some(Suggestion::RepairAll);
        if is_next { "cut-button next" } else { "cut-button" }.to_owned()
    });
    let either = move |to_cut: &'static str, to_repair: &'static str| {
        text(move |app| if has_cuts(app) { to_repair } else { to_cut }.to_owned())
    };
    let is_useless = flag(|app| {
        app.signals.needs.track();
        !app.shows_you() || app.shown().configuration().voters().count() < 2
    });
    view! {
        <button class=class data-do=either("cut", "repair") hidden=is_useless on:click=press
            title=either("Cut the leader and a minority off from the other nodes", "Repair all links")>{either("Cut", "Repair")}</button>
    }
}

fn cut() {
    IS_PREPARING.set(false);
    links::cut_in_halves();
    app().wait_at_cut();
}

/// The walls, and the size of each side.
#[component]
pub(crate) fn Walls() -> impl IntoView {
    let shown = Memo::new(|_| {
        let app = app();
        app.signals.changes.track();
        app.signals.needs.track();
        let cluster = app.shown();
        let mut sides = if app.shows_story() { cluster.sides() } else { Vec::new() };
        // A node that has crashed makes no majority.
        sides
            .iter_mut()
            .for_each(|side| side.voters = strength(&cluster, &side.nodes));
        // The largest side needs no wall of its own.
        if let Some(largest) = (0..sides.len()).max_by_key(|position| sides[*position].nodes.len()) {
            sides[largest..].rotate_left(1);
        }
        (sides, cluster.nodes().count())
    });
    let outlines = move |is_closed: bool| {
        text(move |_| {
            let (sides, count) = &*shown.read();
            let runs = sides.iter().rev().skip(1).flat_map(|side| runs(side, *count));
            runs.map(|run| run.outline(is_closed)).collect()
        })
    };
    let labels = list(Box::new(move || {
        let (sides, count) = &*shown.read();
        (0..sides.len())
            .filter_map(|position| label(sides, position, *count))
            .collect()
    }));
    view! {
        <div class="walls" hidden=flag(move |_| shown.read().0.is_empty())>
            <svg viewBox=format!("-0.1 -0.1 1.2 {}", ASPECT + 0.2) aria-hidden="true">
                <path class="ground" d=outlines(true) /><path class="wall" d=outlines(false) />
            </svg>
            {labels}
        </div>
    }
}

/// Neighbours in the ring that are on one side.
#[derive(Clone, Copy)]
struct Run {
    /// The number of the first, clockwise.
    first: usize,
    length: usize,
    /// All nodes of the ring.
    count: usize,
}

fn runs(side: &Side, count: usize) -> impl Iterator<Item = Run> {
    let has = move |number: usize| side.nodes.contains(&NodeId(((number - 1) % count + 1) as u8));
    let firsts = (1..=count).filter(move |number| has(*number) && !has(number + count - 1));
    firsts.map(move |first| Run {
        first,
        length: (first..first + count).take_while(|number| has(*number)).count(),
        count,
    })
}

impl Run {
    /// Returns the direction of its middle, and half of the angle that it takes.
    fn angles(self) -> (f64, f64) {
        let middle = self.first as f64 + (self.length - 1) as f64 / 2.0;
        (
            angle_of(middle, self.count),
            PI * self.length as f64 / self.count as f64,
        )
    }

    /// Returns how far from the middle of the ring its wall passes. It stays clear of the nodes.
    fn depth(self) -> f64 {
        let between_nodes = RADIUS * Math::cos(PI / self.count as f64) * Math::cos(self.angles().1);
        between_nodes.min(RADIUS - 2.0 * node_radius(self.count))
    }

    /// Returns its wall as a path of SVG; with `is_closed`, the ground behind the wall.
    fn outline(self, is_closed: bool) -> String {
        let (middle, half) = self.angles();
        let at = |angle: f64, radius: f64| {
            let (x, y) = around(angle, radius, self.count);
            format!("{x:.3} {y:.3}")
        };
        let bend = (self.depth() / Math::cos(half)).clamp(0.1, RADIUS);
        let (from, to) = (middle - half, middle + half);
        let inside = [at(from, bend), at(middle, self.depth()), at(to, bend)];
        let wall = format!(
            "M{}Q{} {}Q{} {}",
            at(from, OUTSIDE),
            inside[0],
            inside[1],
            inside[2],
            at(to, OUTSIDE)
        );
        if is_closed {
            format!(
                "{wall}A{OUTSIDE} {OUTSIDE} 0 {} 0 {}Z",
                u8::from(half > PI / 2.0),
                at(from, OUTSIDE)
            )
        } else {
            wall
        }
    }
}

fn label(sides: &[Side], position: usize, count: usize) -> Option<Item> {
    let voters = sides[position].voters;
    let longest = |side: &Side| runs(side, count).max_by_key(|run| run.length);
    let own = longest(&sides[position])?;
    let (x, y) = match (position + 1 == sides.len(), sides) {
        (true, [other, _]) => {
            let other = longest(other)?;
            around(other.angles().0, other.depth() - LABEL_GAP, count)
        }
        _ if own.length == 1 => around(own.angles().0, own.depth(), count),
        _ => around(own.angles().0, own.depth() + LABEL_GAP, count),
    };
    let (left, top) = (format!("{:.1}%", x * 100.0), format!("{:.1}%", y * 100.0 / ASPECT));
    let size = format!("{} of {}", voters.count, voters.all);
    let (class, verdict) = if voters.is_enough() {
        ("side-size", "a majority")
    } else {
        ("side-size few", "too few")
    };
    let verdict = if own.length == 1 { "" } else { verdict };
    Some(item(format!("{left} {top} {size} {class}"), move || {
        view! { <p class=class style:left=left style:top=top><b>{size}</b>" "<span>{verdict}</span></p> }
    }))
}
