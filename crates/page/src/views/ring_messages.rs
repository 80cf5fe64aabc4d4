//! Draws the messages on the ring: as dots in the workbench, and with a word in the simple layout.

use std::cell::Cell;
use std::f64::consts::TAU;

use js_sys::Math;
use raft_core::{Duration, Instant, NodeId};
use web_sys::CanvasRenderingContext2d;

use super::canvas::{self, Palette};
use super::ring_geometry::{ASPECT, centre_of, node_radius};
use crate::control::app::{App, app};
use crate::control::browser;
use crate::control::language::translated;
use crate::state::flights::Flight;
use crate::state::message_words::{Meaning, meaning};

/// The most messages that are drawn at once.
const FLIGHTS_SHOWN_MAX: usize = 300;
/// The most messages with a label, and the smallest width of the ring for labels, in pixels. Labels never overlap.
const LABELS_MAX: usize = 14;
const LABELS_FROM_PX: f64 = 200.0;
/// The approximate size of a label, in pixels.
const LABEL_PX: (f64, f64) = (52.0, 11.0);

/// A frame also shows the messages that flew since the last frame, but at most this much earlier.
const GAP_MAX: Duration = Duration::from_millis(60);
/// Messages are drawn this much later than they fly, in wall milliseconds, because the reports of their senders need
/// time to arrive.
const LAG_MS: f64 = 40.0;

/// The smallest size of a word, in pixels, and its size as a part of the stage's width.
const WORD_PX_MIN: f64 = 14.0;
const WORD_SIZE: f64 = 0.023;
/// The length of a trail, as a part of the way.
const TRAIL: f64 = 0.45;

thread_local! {
    /// The instant that the last frame showed.
    static SHOWN: Cell<Instant> = const { Cell::new(Instant(0)) };
}

/// A place, as parts of the stage's width unless pixels are named.
type Point = (f64, f64);

/// Returns how much of its way a message has behind it. A lost one gets halfway.
fn progress(flight: &Flight, now: Instant) -> f64 {
    let part = match flight.ends {
        // A held message stays in the middle.
        Instant::NEVER => 0.5,
        ends => now.since(flight.sent).0 as f64 / ends.since(flight.sent).0.max(1) as f64,
    };
    part.min(if flight.arrives { 1.0 } else { 0.5 })
}

fn is_lost(flight: &Flight, now: Instant) -> bool {
    !flight.arrives && progress(flight, now) >= 0.5
}

/// Returns a place on the way of a message. In the simple layout, the way leads from edge to edge, so that no node
/// hides the word.
fn along(flight: &Flight, part: f64, count: usize, is_simple: bool) -> Point {
    let ((x0, y0), (x1, y1)) = (centre_of(flight.id.from, count), centre_of(flight.to, count));
    let edge = if is_simple {
        (1.55 * node_radius(count) / Math::hypot(x1 - x0, y1 - y0)).min(0.42)
    } else {
        0.0
    };
    let part = edge + part * (1.0 - 2.0 * edge);
    (x0 + (x1 - x0) * part, y0 + (y1 - y0) * part)
}

/// Returns the message nearest to a place, if one that will arrive is within `reach`. All are parts of the stage's
/// width.
pub(super) fn message_at((x, y): Point, reach: f64) -> Option<Flight> {
    let app = app();
    let cluster = app.shown();
    let (now, count) = (SHOWN.get(), cluster.nodes().count());
    let flying = cluster
        .flights
        .between(now, now)
        .filter(|flight| flight.arrives && flight.ends > now && !app.is_calm());
    let away = |flight: &Flight| {
        let (at_x, at_y) = along(flight, progress(flight, now), count, app.is_simple());
        Math::hypot(at_x - x, at_y - y)
    };
    let nearest = flying.min_by(|one, other| away(one).total_cmp(&away(other)))?;
    (away(nearest) <= reach).then_some(*nearest)
}

/// Moves a place out of the area within `reach` of `centre`, the shortest way towards `middle`.
fn give_way((x, y): Point, centre: Point, reach: Point, middle: Point) -> Point {
    if (x - centre.0).abs() >= reach.0 || (y - centre.1).abs() >= reach.1 {
        return (x, y);
    }
    let beside = centre.0 + reach.0.copysign(middle.0 - centre.0);
    let beyond = centre.1 + reach.1.copysign(middle.1 - centre.1);
    if (beside - x).abs() < (beyond - y).abs() {
        (beside, y)
    } else {
        (x, beyond)
    }
}

/// What a frame draws on.
struct Sheet<'a> {
    context: &'a CanvasRenderingContext2d,
    palette: &'a Palette,
    /// The width of the stage, in pixels.
    width: f64,
    count: usize,
    now: Instant,
    is_simple: bool,
}

/// Draws the messages that are in flight.
pub(super) fn paint(context: &CanvasRenderingContext2d, palette: &Palette, app: &App, now: Instant, width: f64) {
    // In slow motion, the reports come early enough.
    let is_late = !(app.is_time_stopped() || app.shows_past() || app.slowed().is_some());
    let lag_us = if is_late { LAG_MS * app.rate() * 1000.0 } else { 0.0 };
    let now = Instant(now.0.saturating_sub(lag_us as u64));
    // A message that flew between two frames appears in one of them.
    let before = SHOWN.replace(now).clamp(Instant(now.0.saturating_sub(GAP_MAX.0)), now);
    let cluster = app.shown();
    let (count, is_simple) = (cluster.nodes().count(), app.is_simple());
    let lit = app.lit_message.borrow();
    let lit = lit
        .as_ref()
        .filter(|(flight, _)| flight.sent <= now && now < flight.ends);
    let flying = cluster
        .flights
        .between(if is_simple { now } else { before }, now)
        .filter(|flight| flight.ends > flight.sent && lit.is_none_or(|(lit, _)| lit.id != flight.id))
        // Server processes can have peers that the page does not show.
        .filter(|flight| usize::from(flight.to.0.max(flight.id.from.0)) <= count)
        .take(FLIGHTS_SHOWN_MAX);
    let sheet = Sheet {
        context,
        palette,
        width,
        count,
        now,
        is_simple,
    };
    // The first pill is never hidden.
    let mut worded = Vec::new();
    if let Some((flight, word)) = lit {
        sheet.trail(flight);
        worded.push((flight, translated(word)));
    }
    if !is_simple {
        sheet.dots_with_labels(flying);
        return sheet.pills(&worded);
    }
    for flight in flying {
        match meaning(flight, &cluster, app.read_since()) {
            Meaning::Says(word) if !is_lost(flight, now) => {
                sheet.trail(flight);
                worded.push((flight, translated(&word)));
            }
            Meaning::Says(_) => sheet.dot(flight, 1.4),
            Meaning::Routine | Meaning::Bookkeeping => {
                context.set_global_alpha(0.45);
                sheet.dot(flight, 0.6);
                context.set_global_alpha(1.0);
            }
        }
    }
    sheet.pills(&worded);
}

impl Sheet<'_> {
    /// Returns a place on the way of a message, in pixels.
    fn at(&self, flight: &Flight, part: f64) -> (f64, f64) {
        let (x, y) = along(flight, part, self.count, self.is_simple);
        (x * self.width, y * self.width)
    }

    /// Chooses the colours of a message: a request is filled, and an answer outlined.
    fn take_pen(&self, flight: &Flight) {
        let colour = self.palette.term(flight.term());
        let inside = if flight.is_reply() { &self.palette.panel } else { colour };
        self.context.set_stroke_style_str(colour);
        self.context.set_fill_style_str(inside);
        self.context.set_line_width(2.0);
    }

    fn dot_radius(&self) -> f64 {
        (self.width * 0.0125).clamp(3.0, 6.0)
    }

    /// Draws a message as a dot of so many times the usual size, or as a cross where it is lost.
    fn dot(&self, flight: &Flight, times: f64) {
        let (context, size) = (self.context, self.dot_radius() * times);
        let (x, y) = self.at(flight, progress(flight, self.now));
        self.take_pen(flight);
        if is_lost(flight, self.now) {
            canvas::line(context, (x - size, y - size), (x + size, y + size));
            return canvas::line(context, (x - size, y + size), (x + size, y - size));
        }
        context.begin_path();
        let _ = context.arc(x, y, size, 0.0, TAU);
        context.fill();
        context.stroke();
    }

    fn dots_with_labels<'a>(&self, flying: impl Iterator<Item = &'a Flight>) {
        let (context, width) = (self.context, self.width);
        let mut labels: Vec<(f64, f64, String)> = Vec::new();
        for flight in flying {
            self.dot(flight, if flight.is_heartbeat() { 0.6 } else { 1.0 });
            let part = progress(flight, self.now);
            let (x, y) = self.at(flight, part);
            // There are texts below the nodes.
            let is_aside = || {
                (1..=self.count as u8).all(|id| {
                    let (node_x, node_y) = centre_of(NodeId(id), self.count);
                    (x - node_x * width).abs() > 0.2 * width || (y - node_y * width).abs() > 0.13 * width
                })
            };
            let is_free =
                |(at_x, at_y, _): &(f64, f64, _)| (x - at_x).abs() > LABEL_PX.0 || (y - at_y).abs() > LABEL_PX.1;
            let has_room = width > LABELS_FROM_PX && labels.len() < LABELS_MAX && labels.iter().all(is_free);
            if has_room && part < 1.0 && !is_lost(flight, self.now) && is_aside() {
                labels.push((x, y, translated(&flight.label())));
            }
        }
        context.set_font("10.5px system-ui, sans-serif");
        context.set_fill_style_str(&self.palette.dim);
        // The outline keeps the links out of the letters.
        context.set_stroke_style_str(&self.palette.panel);
        context.set_line_width(4.0);
        for (x, y, label) in labels {
            let (x, y) = (x + self.dot_radius() + 4.0, y + 4.0);
            let _ = context.stroke_text(&label, x, y);
            let _ = context.fill_text(&label, x, y);
        }
    }

    /// Draws where a message comes from.
    fn trail(&self, flight: &Flight) {
        let part = progress(flight, self.now);
        self.take_pen(flight);
        self.context.set_global_alpha(0.35);
        self.context.set_line_width(self.dot_radius() * 0.8);
        let tail = self.at(flight, (part - TRAIL).max(-0.12));
        canvas::line(self.context, tail, self.at(flight, part));
        self.context.set_global_alpha(1.0);
    }

    /// Returns the centre and the half size of each caption and term of a node, in pixels.
    fn captions(&self) -> Vec<(Point, Point)> {
        let Some(stage) = self.context.canvas().map(|canvas| canvas.get_bounding_client_rect()) else {
            return Vec::new();
        };
        let find = |id: usize, part: &str| browser::find(&format!("[data-node=\"{id}\"] ~ {part}"));
        let all = (1..=self.count)
            .flat_map(|id| [find(id, ".node-term"), find(id, ".node-caption")])
            .flatten();
        let shown = all
            .map(|it| it.get_bounding_client_rect())
            .filter(|it| it.width() > 0.0);
        let placed = shown.map(|it| {
            let half = (it.width() / 2.0, it.height() / 2.0);
            (
                (it.left() - stage.left() + half.0, it.top() - stage.top() + half.1),
                half,
            )
        });
        placed.collect()
    }

    /// Draws each message as a pill with its word, beside the captions of the nodes. Where a pill would hide an earlier
    /// one or the number of a node, the message is a dot.
    fn pills(&self, worded: &[(&Flight, String)]) {
        let context = self.context;
        let size = (self.width * WORD_SIZE).max(WORD_PX_MIN).round();
        context.set_font(&format!("600 {}px system-ui, sans-serif", size as u32));
        let radius = size * 0.95;
        let mut pills: Vec<(&Flight, &str, (f64, f64), f64)> = Vec::new();
        let captions = if worded.is_empty() { Vec::new() } else { self.captions() };
        let middle = (self.width / 2.0, self.width * ASPECT / 2.0);
        for (flight, word) in worded {
            let half = context.measure_text(word).map_or(0.0, |text| text.width()) / 2.0 + size * 0.7;
            let (x, y) = self.at(flight, progress(flight, self.now));
            let (x, y) = (
                x.min(self.width - half - 1.0).max(half + 1.0),
                y.min(self.width * ASPECT),
            );
            let (x, y) = captions.iter().fold((x, y), |pill, (caption, own)| {
                give_way(pill, *caption, (half + own.0, radius + own.1), middle)
            });
            let is_apart = |(_, _, (other_x, other_y), other_half): &(_, _, (f64, f64), f64)| {
                (x - other_x).abs() > half + other_half + 2.0 || (y - other_y).abs() > 2.0 * radius + 2.0
            };
            let hides_number = |id: u8| {
                let (node_x, node_y) = centre_of(NodeId(id), self.count);
                (x - node_x * self.width).abs() < half + size / 2.0
                    && (y - node_y * self.width).abs() < radius + size / 2.0
            };
            if pills.iter().all(is_apart) && !(1..=self.count as u8).any(hides_number) {
                pills.push((flight, word, (x, y), half));
            } else {
                self.dot(flight, 1.0);
            }
        }
        context.set_text_align("center");
        for (flight, word, (x, y), half) in pills {
            self.take_pen(flight);
            let straight = (half - radius).max(0.0);
            context.begin_path();
            let _ = context.arc(x + straight, y, radius, -TAU / 4.0, TAU / 4.0);
            let _ = context.arc(x - straight, y, radius, TAU / 4.0, -TAU / 4.0);
            context.close_path();
            context.fill();
            context.stroke();
            let ink = if flight.is_reply() {
                self.palette.term(flight.term())
            } else {
                &self.palette.panel
            };
            context.set_fill_style_str(ink);
            let _ = context.fill_text(word, x, y + size * 0.35);
        }
        context.set_text_align("start");
    }
}
