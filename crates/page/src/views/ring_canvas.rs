//! Draws everything that moves in the ring: links, election timers and messages; and the nodes, until their buttons
//! exist.
//!
//! It depends on no other view, so the first election is visible before the views are fetched.

use std::cell::{Cell, RefCell};
use std::f64::consts::{PI, TAU};

use js_sys::Math;
use leptos::prelude::*;
use raft_core::{Duration, Instant, NodeId, Role};
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement};

use super::canvas::{self, Palette};
use crate::control::app::{App, app};
use crate::control::browser;
use crate::control::language::translated;
use crate::state::cluster::Node;
use crate::state::flights::Flight;

/// The height of the stage as a part of its width.
pub(super) const ASPECT: f64 = 400.0 / 430.0;
/// The radius of the ring as a part of the stage's width.
const RADIUS: f64 = 0.335;
/// With more nodes than this, they are drawn smaller, and only a letter shows their role.
pub(super) const LARGE_MAX: usize = 6;
/// With more nodes than this, each is a dot, because there is no room for links and texts.
pub(super) const DRAWN_MAX: usize = 15;
/// The most messages that are drawn at once.
const FLIGHTS_SHOWN_MAX: usize = 300;
/// The most messages with a label, and the smallest width of the ring for labels, in pixels. Labels never overlap.
const LABELS_MAX: usize = 14;
const LABELS_FROM_PX: f64 = 200.0;
/// The approximate size of a label, in pixels.
const LABEL_PX: (f64, f64) = (52.0, 11.0);

/// A frame also shows the messages that flew since the last frame, but at most this much earlier.
pub(super) const GAP_MAX: Duration = Duration::from_millis(60);
/// Messages are drawn this much later than they fly, in wall milliseconds, because the reports of their senders need
/// time to arrive.
const LAG_MS: f64 = 40.0;

thread_local! {
    /// The colours, and the theme to which they belong.
    static PALETTE: RefCell<(String, Option<Palette>)> = const { RefCell::new((String::new(), None)) };
    /// The instant that the last frame showed.
    static SHOWN: Cell<Instant> = const { Cell::new(Instant(0)) };
}

/// Returns the radius of a node as a part of the stage's width.
pub(super) fn node_radius(count: usize) -> f64 {
    match count {
        0..=LARGE_MAX => 0.074,
        7..=9 => 0.055,
        10..=DRAWN_MAX => 0.042,
        // Half of the distance to the next node.
        _ => 0.5 * PI * RADIUS / count as f64,
    }
}

/// Returns the distance between a node and the arc of its timer.
fn timer_gap(count: usize) -> f64 {
    if count > DRAWN_MAX {
        0.4 * node_radius(count)
    } else {
        0.016
    }
}

/// Returns the centre of a node as parts of the stage's width.
pub(super) fn place(id: NodeId, count: usize) -> (f64, f64) {
    if count == 1 {
        return (0.5, ASPECT / 2.0);
    }
    let angle = -PI / 2.0 + TAU * f64::from(id.0 - 1) / count as f64;
    // With an even number, one node is at the very bottom, and its text needs room below it.
    let (middle, half_height) = if count.is_multiple_of(2) && count < 10 {
        (0.5 * ASPECT - 0.025, RADIUS - 0.005)
    } else {
        (0.5 * ASPECT + 0.01, RADIUS)
    };
    (0.5 + RADIUS * Math::cos(angle), middle + half_height * Math::sin(angle))
}

/// Starts to draw the ring in each frame.
pub(crate) fn show() {
    if let Some(canvas) = browser::find(".ring-stage canvas") {
        let canvas = canvas.unchecked_into();
        app().on_frame(move || paint(&canvas));
    }
}

/// Returns where a message is, as parts of the stage's width, and whether it has reached the end of its way.
fn spot(flight: &Flight, now: Instant, count: usize) -> ((f64, f64), bool) {
    let part = match flight.ends {
        // A held message stays in the middle.
        Instant::NEVER => 0.5,
        ends => now.since(flight.sent).0 as f64 / ends.since(flight.sent).0.max(1) as f64,
    };
    let stops = if flight.arrives { 1.0 } else { 0.5 };
    let ((x0, y0), (x1, y1)) = (place(flight.id.from, count), place(flight.to, count));
    let way = part.min(stops);
    ((x0 + (x1 - x0) * way, y0 + (y1 - y0) * way), part >= stops)
}

/// Returns the message nearest to a place, if one that will arrive is within `reach`. All are parts of the stage's
/// width.
pub(super) fn message_at((x, y): (f64, f64), reach: f64) -> Option<Flight> {
    let app = app();
    let cluster = app.shown();
    let (now, count) = (SHOWN.get(), cluster.nodes().count());
    let flying = cluster
        .flights
        .between(now, now)
        .filter(|flight| flight.arrives && flight.ends > now);
    let away = |flight: &Flight| {
        let ((at_x, at_y), _) = spot(flight, now, count);
        Math::hypot(at_x - x, at_y - y)
    };
    let nearest = flying.min_by(|one, other| away(one).total_cmp(&away(other)))?;
    (away(nearest) <= reach).then_some(*nearest)
}

fn paint(canvas: &HtmlCanvasElement) {
    let Some((context, width, _)) = canvas::ready(canvas) else {
        return;
    };
    let theme = canvas::theme();
    PALETTE.with_borrow_mut(|(of, palette)| {
        if palette.is_none() || *of != theme {
            *palette = Some(Palette::read());
            *of = theme;
        }
        if let Some(palette) = palette {
            paint_with(&context, width, palette, canvas.next_element_sibling().is_some());
        }
    });
}

fn paint_with(context: &CanvasRenderingContext2d, width: f64, palette: &Palette, has_buttons: bool) {
    let app = app();
    let now = app.shown_at();
    let cluster = app.shown();
    let members = cluster.members();
    let at = |id: NodeId| {
        let (x, y) = place(id, members.len());
        (x * width, y * width)
    };
    let linked = || cluster.nodes().filter(|node| !node.is_removed()).map(|node| node.id);
    for one in linked().filter(|_| members.len() <= DRAWN_MAX) {
        for other in linked().filter(|&other| other > one) {
            let cut = cluster.is_cut(one, other) || cluster.is_cut(other, one);
            context.set_stroke_style_str(if cut { &palette.faint } else { &palette.line });
            context.set_line_width(1.4);
            canvas::dashes(context, if cut { &[3.0, 5.0] } else { &[] });
            canvas::line(context, at(one), at(other));
        }
    }
    canvas::dashes(context, &[]);
    for node in cluster.nodes() {
        let Some(status) = node.status.as_ref().filter(|_| node.is_up() && !node.is_removed()) else {
            continue;
        };
        let (x, y) = at(node.id);
        let radius = (node_radius(members.len()) + timer_gap(members.len())) * width;
        let arc = |colour: &str, part: f64| {
            context.set_stroke_style_str(colour);
            context.begin_path();
            let _ = context.arc(x, y, radius, -PI / 2.0, -PI / 2.0 + TAU * part);
            context.stroke();
        };
        context.set_line_width(if members.len() > DRAWN_MAX { 1.5 } else { 3.0 });
        arc(&palette.line, 1.0);
        let left = status.deadline.since(now).0 as f64 / status.timeout.0.max(1) as f64;
        let part = if status.role == Role::Leader {
            1.0
        } else {
            left.clamp(0.0, 1.0)
        };
        arc(palette.term(status.term), part);
    }
    if !has_buttons {
        for node in cluster.nodes().filter(|_| members.len() <= DRAWN_MAX) {
            paint_node(context, palette, node, at(node.id), node_radius(members.len()) * width);
        }
    }
    paint_flights(context, palette, &app, now, width, members.len());
}

/// Draws a node as its button will look.
fn paint_node(context: &CanvasRenderingContext2d, palette: &Palette, node: &Node, (x, y): (f64, f64), radius: f64) {
    let leads = node.role() == Some(Role::Leader);
    let colour = palette.term(node.term());
    context.begin_path();
    let _ = context.arc(x, y, radius, 0.0, TAU);
    context.set_fill_style_str(if leads { colour } else { &palette.panel });
    context.fill();
    context.set_stroke_style_str(colour);
    context.set_line_width(2.0);
    context.stroke();
    context.set_fill_style_str(if leads { &palette.panel } else { colour });
    context.set_font("650 19px system-ui, sans-serif");
    context.set_text_align("center");
    let _ = context.fill_text(&node.id.0.to_string(), x, y + 6.5);
    context.set_text_align("start");
}

fn paint_flights(
    context: &CanvasRenderingContext2d,
    palette: &Palette,
    app: &App,
    now: Instant,
    width: f64,
    members: usize,
) {
    let rate = if app.is_time_stopped() || app.shows_past() {
        0.0
    } else {
        app.signals.settings.get_untracked().rate
    };
    let now = Instant(now.0.saturating_sub((LAG_MS * rate * 1000.0) as u64));
    // A message that flew between two frames appears in one of them.
    let before = SHOWN.replace(now).clamp(Instant(now.0.saturating_sub(GAP_MAX.0)), now);
    let cluster = app.shown();
    let flying: Vec<&Flight> = cluster
        .flights
        .between(before, now)
        .filter(|flight| flight.ends > flight.sent)
        // Server processes can have peers that the page does not show.
        .filter(|flight| usize::from(flight.to.0.max(flight.id.from.0)) <= members)
        .take(FLIGHTS_SHOWN_MAX)
        .collect();
    context.set_font("10.5px system-ui, sans-serif");
    let radius = (width * 0.0125).clamp(3.0, 6.0);
    let mut labels: Vec<(f64, f64)> = Vec::new();
    for flight in &flying {
        let ((x, y), has_ended) = spot(flight, now, members);
        let (x, y) = (x * width, y * width);
        let colour = palette.term(flight.term());
        context.set_stroke_style_str(colour);
        context.set_fill_style_str(if flight.is_reply() { &palette.panel } else { colour });
        context.set_line_width(2.0);
        let size = if flight.is_heartbeat() { radius * 0.6 } else { radius };
        if has_ended && !flight.arrives {
            canvas::line(context, (x - size, y - size), (x + size, y + size));
            canvas::line(context, (x - size, y + size), (x + size, y - size));
            continue;
        }
        context.begin_path();
        let _ = context.arc(x, y, size, 0.0, TAU);
        context.fill();
        context.stroke();
        // There are texts below the nodes.
        let is_aside = || {
            (1..=members as u8).all(|id| {
                let (node_x, node_y) = place(NodeId(id), members);
                (x - node_x * width).abs() > 0.2 * width || (y - node_y * width).abs() > 0.13 * width
            })
        };
        let is_free = |(at_x, at_y): &(f64, f64)| (x - at_x).abs() > LABEL_PX.0 || (y - at_y).abs() > LABEL_PX.1;
        if width > LABELS_FROM_PX && labels.len() < LABELS_MAX && !has_ended && labels.iter().all(is_free) && is_aside()
        {
            labels.push((x, y));
            context.set_fill_style_str(&palette.dim);
            let _ = context.fill_text(&translated(&flight.label()), x + radius + 4.0, y + 4.0);
        }
    }
}
