//! Draws the picture of the ring: links, election timers and messages; and the nodes, until their
//! buttons exist.
//!
//! It depends on no other view, so the first election is visible before the views are fetched.

use std::f64::consts::{PI, TAU};

use model::state::ring::captions::{time_left, timer_scale};
use model::state::ring::cuts::{self, CutMark};
use raft_core::{NodeId, Role};
use shell::host::model;
use shell::{browser, frames};
use story::cluster::Node;
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement};

use super::geometry::{DRAWN_MAX, centre_of, node_radius};
use super::messages;
use super::picture::{self, Picture};
use crate::common::canvas::{self, Palette};

/// Starts to draw the ring in each frame.
pub fn show() {
    if let Some(canvas) = browser::find(".ring-stage canvas") {
        let canvas = canvas.unchecked_into();
        frames::on_every_frame(move || picture::of_page(&model(), |picture| paint(&canvas, picture)));
    }
}

/// Draws a picture on the canvas of a ring.
pub fn paint(canvas: &HtmlCanvasElement, picture: &Picture) {
    let Some((context, width, _)) = canvas::ready(canvas) else {
        return;
    };
    let has_buttons = canvas.next_element_sibling().is_some();
    canvas::with_palette(|palette| paint_with(&context, picture, width, palette, has_buttons));
}

fn paint_with(context: &CanvasRenderingContext2d, picture: &Picture, width: f64, palette: &Palette, has_buttons: bool) {
    let cluster = picture.cluster;
    let count = cluster.nodes().count();
    context.set_line_cap("round");
    if count <= DRAWN_MAX {
        paint_links(context, palette, picture, width);
    }
    paint_timers(context, palette, picture, width);
    for node in cluster.nodes().filter(|_| !has_buttons && count <= DRAWN_MAX) {
        paint_node(context, palette, node, centre(node.id, count, width), node_radius(count) * width);
    }
    // A held message stays in view while the present runs at full speed.
    if !picture.is_calm || cluster.moment.is_none() {
        messages::paint(context, palette, picture, width);
    }
}

/// Returns the centre of a node, in pixels.
fn centre(id: NodeId, count: usize, width: f64) -> (f64, f64) {
    let (x, y) = centre_of(id, count);
    (x * width, y * width)
}

/// Draws the links. Those between the leader and its followers have its colour.
fn paint_links(context: &CanvasRenderingContext2d, palette: &Palette, picture: &Picture, width: f64) {
    let (cluster, count) = (picture.cluster, picture.cluster.nodes().count());
    let is_unusual = |from: &Node, to: &Node| picture.unusual_links.contains(&(from.id, to.id));
    let follows = |node: &Node, leader: &Node| {
        let known = node.status.as_ref().and_then(|status| status.leader);
        leader.role() == Some(Role::Leader) && known == Some(leader.id) && node.term() == leader.term()
    };
    // No line crosses a wall.
    let walls = cuts::walls(cluster);
    let are_apart = |one: &Node, other: &Node| walls.iter().any(|wall| wall.separates(one.id, other.id));
    let linked = || cluster.nodes().filter(|node| !node.is_removed());
    for one in linked() {
        for other in linked().filter(|other| other.id > one.id && !are_apart(one, other)) {
            let (colour, alpha, line_px, dashes): (&str, _, _, &[f64]) = if !cluster.are_linked(one.id, other.id) {
                (&palette.faint, 1.0, 1.4, &[3.0, 6.0])
            } else if !(one.runs() && other.runs()) {
                (&palette.faint, 0.4, 1.4, &[0.5, 7.0])
            } else if is_unusual(one, other) || is_unusual(other, one) {
                (&palette.warn, 0.9, 2.5, &[10.0, 7.0])
            } else if follows(one, other) || follows(other, one) {
                (palette.term(one.term()), 0.45, 2.5, &[])
            } else {
                (&palette.faint, if count > 9 { 0.22 } else { 0.3 }, 1.4, &[])
            };
            context.set_stroke_style_str(colour);
            context.set_global_alpha(alpha);
            context.set_line_width(line_px);
            canvas::dashes(context, dashes);
            canvas::line(context, centre(one.id, count, width), centre(other.id, count, width));
        }
    }
    context.set_global_alpha(1.0);
    canvas::dashes(context, &[]);
    context.set_stroke_style_str(&palette.bad);
    context.set_line_width(2.0);
    for mark in cuts::marks(cluster, &walls) {
        paint_mark(context, mark, count, width);
    }
}

/// Draws a cross on a link that is cut both ways, and an arrow that runs into a bar on one that is cut one way.
fn paint_mark(context: &CanvasRenderingContext2d, mark: CutMark, count: usize, width: f64) {
    /// A line, from one place to another. Each is so far along the link and so far across it, in sizes of the mark.
    type Stroke = [(f64, f64); 2];
    const CROSS: &[Stroke] = &[[(-1.0, -1.0), (1.0, 1.0)], [(-1.0, 1.0), (1.0, -1.0)]];
    /// It ends before the middle, where a lost message has its own mark.
    const ARROW_AND_BAR: &[Stroke] = &[
        [(-5.4, 0.0), (-2.6, 0.0)],
        [(-3.7, -0.9), (-2.6, 0.0)],
        [(-3.7, 0.9), (-2.6, 0.0)],
        [(-1.9, -1.4), (-1.9, 1.4)],
    ];
    let (from, to, strokes) = match mark {
        CutMark::Both(one, other) => (one, other, CROSS),
        CutMark::OneWay(from, to) => (from, to, ARROW_AND_BAR),
    };
    let ((x0, y0), (x1, y1)) = (centre(from, count, width), centre(to, count, width));
    let scale = 0.16 * node_radius(count) * width / (x1 - x0).hypot(y1 - y0);
    // In a ring with an even number of nodes, several links meet in the middle.
    let middle = if 2 * usize::from(from.0.abs_diff(to.0)) == count { 0.4 } else { 0.5 };
    let place = |(along, across): (f64, f64)| {
        let (along, across) = (middle + along * scale, across * scale);
        (x0 + (x1 - x0) * along - (y1 - y0) * across, y0 + (y1 - y0) * along + (x1 - x0) * across)
    };
    for [start, end] in strokes {
        canvas::line(context, place(*start), place(*end));
    }
}

/// Draws an arc around each running node: the time that is left on its election timer. Where that would flicker, and
/// around a leader, the arc is a whole circle.
fn paint_timers(context: &CanvasRenderingContext2d, palette: &Palette, picture: &Picture, width: f64) {
    let Picture { cluster, now, is_calm, .. } = *picture;
    let (count, scale) = (cluster.nodes().count(), timer_scale(cluster, picture.timeout_max));
    let (gap, line_px) = match count {
        _ if count > DRAWN_MAX => (0.4 * node_radius(count), 1.5),
        _ => (0.19 * node_radius(count), (0.13 * node_radius(count) * width).max(2.5)),
    };
    let radius = (node_radius(count) + gap) * width;
    context.set_line_width(line_px);
    context.set_fill_style_str(&palette.ink);
    for node in cluster.nodes() {
        let (x, y) = centre(node.id, count, width);
        let has_arc = node.is_up() && !node.is_removed() && !picture.hides_timers;
        // The picture can lie above the buttons, so the links must end at the nodes.
        let _ = context.set_global_composite_operation("destination-out");
        context.begin_path();
        let _ = context.arc(x, y, if has_arc { radius } else { node_radius(count) * width }, 0.0, TAU);
        context.fill();
        let _ = context.set_global_composite_operation("source-over");
        if !has_arc {
            continue;
        }
        let arc = |colour: &str, part: f64| {
            context.set_stroke_style_str(colour);
            context.begin_path();
            let _ = context.arc(x, y, radius, -PI / 2.0, -PI / 2.0 + TAU * part);
        };
        arc(&palette.line, 1.0);
        context.stroke();
        let left = time_left(node, now).filter(|_| !is_calm);
        let is_faint = left.is_none() && node.role() != Some(Role::Leader);
        context.set_global_alpha(if is_faint { 0.6 } else { 1.0 });
        let colour = if would_flicker(is_calm, node) { &palette.faint } else { palette.term(node.term()) };
        arc(colour, left.map_or(1.0, |left| left.0 as f64 / scale.0 as f64));
        context.stroke();
        context.set_global_alpha(1.0);
    }
}

/// Reports whether a node must do without the colour of its term. At full speed, a candidate that cannot win begins
/// several terms a second.
pub(crate) fn would_flicker(is_calm: bool, node: &Node) -> bool {
    node.role() == Some(Role::Candidate) && is_calm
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
    let size = (radius * 0.62).max(14.0);
    context.set_font(&format!("650 {}px system-ui, sans-serif", size as u32));
    context.set_text_align("center");
    let _ = context.fill_text(&node.id.0.to_string(), x, y + size * 0.35);
    context.set_text_align("start");
}
