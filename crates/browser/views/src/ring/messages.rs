//! Draws the messages on the ring: as pills with a word, or as dots.

use std::cell::{Cell, RefCell};
use std::f64::consts::TAU;

use js_sys::Math;
use model::state::ring::cuts::{Group, walls};
use model::state::ring::pre_votes::is_passing_pre_vote;
use raft_core::Instant;
use shell::host::model;
use shell::language::translated;
use shell::{browser, frames};
use story::cluster::Cluster;
use story::flights::Flight;
use story::message_words::{Meaning, meaning};
use web_sys::CanvasRenderingContext2d;

use super::free_room::Room;
use super::geometry::{ASPECT, centre_of, node_radius};
use super::picture::{DRAWN, Picture};
use super::wall_geometry::Wall;
use crate::common::canvas::{self, Palette};

/// The most messages that are drawn at once.
const FLIGHTS_SHOWN_MAX: usize = 300;
/// The most messages that have words. With more, equal ones of a sender become dots.
const PILLS_MAX: usize = 3;
/// The smallest size of a word, in pixels, and its size as a part of the stage's width.
const WORD_PX_MIN: f64 = 14.0;
const WORD_SIZE: f64 = 0.023;
/// What a pill must not cover, besides the nodes.
const TAKEN: &str = ".side-size, .you, .you-says, .tickets, .count[data-placed]";
/// The length of a trail, as a part of the way.
const TRAIL: f64 = 0.45;

thread_local! {
    static PAINT_WORDS: Cell<Option<PaintWords>> = const { Cell::new(None) };
    /// The pills that were drawn last, each with its centre and half size. A pill can stand aside from the place of its message.
    static PILLS: RefCell<Vec<(Flight, Point, Point)>> = const { RefCell::new(Vec::new()) };
}

type PaintWords = fn(&Sheet, &Picture, &[&Flight], Option<(&Flight, &str)>);

/// A place, as parts of the stage's width unless pixels are named.
type Point = (f64, f64);

/// The ways between the nodes.
struct Ways {
    count: usize,
    walls: Vec<Group>,
}

impl Ways {
    fn new(cluster: &Cluster) -> Ways {
        let count = cluster.nodes().count();
        Ways { count, walls: walls(cluster) }
    }

    /// Returns how much of the distance between two centres a way leaves out at each end. It leads
    /// from edge to edge, so that no node hides the word.
    fn edge(&self, flight: &Flight) -> f64 {
        let ((x0, y0), (x1, y1)) = (centre_of(flight.id.from, self.count), centre_of(flight.to, self.count));
        (1.55 * node_radius(self.count) / Math::hypot(x1 - x0, y1 - y0)).min(0.42)
    }

    /// Returns the part of its way after which a message meets a wall.
    fn wall(&self, flight: &Flight) -> Option<f64> {
        let crossings = (self.walls.iter()).filter_map(|group| group.crossing(flight.id.from, flight.to));
        let (nearest, edge) = (crossings.reduce(f64::min)?, self.edge(flight));
        Some((nearest - edge) / (1.0 - 2.0 * edge))
    }

    /// Returns how much of its way a message has behind it, and whether it is lost there: at a wall, or else halfway.
    fn progress(&self, flight: &Flight, now: Instant) -> (f64, bool) {
        let part = match flight.ends {
            // A held message stays in the middle.
            Instant::NEVER => 0.5,
            ends => now.since(flight.sent).0 as f64 / ends.since(flight.sent).0.max(1) as f64,
        };
        match self.wall(flight).or((!flight.arrives).then_some(0.5)) {
            Some(end) if part >= end => (end, true),
            _ => (part.min(1.0), false),
        }
    }

    /// Returns a place on the way of a message.
    fn along(&self, flight: &Flight, part: f64) -> Point {
        let ((x0, y0), (x1, y1)) = (centre_of(flight.id.from, self.count), centre_of(flight.to, self.count));
        let edge = self.edge(flight);
        let part = edge + part * (1.0 - 2.0 * edge);
        (x0 + (x1 - x0) * part, y0 + (y1 - y0) * part)
    }
}

/// Returns the message nearest to a place, if one that will arrive is within `reach`. All are parts of the stage's
/// width.
pub(crate) fn message_at((x, y): Point, reach: f64) -> Option<Flight> {
    let is_hit = |(_, centre, half): &&(Flight, Point, Point)| {
        (x - centre.0).abs() <= half.0 && (y - centre.1).abs() <= half.1.max(reach)
    };
    if let Some(flight) = PILLS.with_borrow(|pills| Some(pills.iter().find(is_hit)?.0)) {
        return Some(flight);
    }
    let model = model();
    let cluster = model.shown();
    let (now, ways) = (DRAWN.get(), Ways::new(cluster));
    let flying = cluster
        .flights
        .between(now, now)
        .filter(|flight| flight.arrives && flight.ends > now && (!model.is_calm() || flight.is_held()));
    let away = |flight: &Flight| {
        let (at_x, at_y) = ways.along(flight, ways.progress(flight, now).0);
        Math::hypot(at_x - x, at_y - y)
    };
    let nearest = flying.min_by(|one, other| away(one).total_cmp(&away(other)))?;
    (away(nearest) <= reach).then_some(*nearest)
}

/// What a frame draws on.
struct Sheet<'a> {
    context: &'a CanvasRenderingContext2d,
    palette: &'a Palette,
    /// The width of the stage, in pixels.
    width: f64,
    ways: Ways,
    now: Instant,
}

/// Draws the messages that are in flight.
pub(crate) fn paint(context: &CanvasRenderingContext2d, palette: &Palette, picture: &Picture, width: f64) {
    let Picture { cluster, flying: now, .. } = *picture;
    let count = cluster.nodes().count();
    let lit = picture.lit.filter(|(flight, _)| flight.sent <= now && now < flight.ends);
    let flying = cluster
        .flights
        .between(now, now)
        .filter(|flight| flight.ends > flight.sent && lit.is_none_or(|(lit, _)| lit.id != flight.id))
        .filter(|flight| !picture.is_calm || flight.is_held())
        // Server processes can have peers that the page does not show.
        .filter(|flight| usize::from(flight.to.0.max(flight.id.from.0)) <= count)
        .take(FLIGHTS_SHOWN_MAX);
    let sheet = Sheet { context, palette, width, ways: Ways::new(cluster), now };
    PILLS.take();
    let flying: Vec<&Flight> = flying.collect();
    match PAINT_WORDS.get() {
        Some(paint) => paint(&sheet, picture, &flying, lit.map(|(flight, word)| (flight, &**word))),
        None => flying.iter().for_each(|flight| sheet.dot(flight, 1.0)),
    }
}

/// Gives messages their words from now on. Until the views exist, they are dots, which keeps the first download small.
pub(crate) fn show_words() {
    PAINT_WORDS.set(Some(paint_words));
}

/// Draws the lit message with its word, and each of the others by what it means.
fn paint_words(sheet: &Sheet, picture: &Picture, flying: &[&Flight], lit: Option<(&Flight, &str)>) {
    let (context, now) = (sheet.context, sheet.now);
    // The first pill has the first choice of room.
    let mut worded = Vec::new();
    if let Some((flight, word)) = lit {
        worded.push((flight, translated(word)));
    }
    for &flight in flying {
        match meaning(flight, picture.cluster, picture.read_since) {
            Meaning::Says(_) if sheet.ways.progress(flight, now).1 => sheet.dot(flight, 1.4),
            Meaning::Says(_)
                if picture.hides_pre_votes && !flight.is_held() && is_passing_pre_vote(picture.cluster, flight) =>
            {
                sheet.dot(flight, 0.8)
            }
            // A pill would reach across the wall.
            Meaning::Says(_) if sheet.ways.wall(flight).is_some() => {
                sheet.trail(flight);
                sheet.dot(flight, 1.4);
            }
            Meaning::Says(word) => worded.push((flight, translated(&word))),
            _ if flight.is_held() => worded.push((flight, translated("held"))),
            Meaning::Routine | Meaning::Bookkeeping => {
                context.set_global_alpha(0.45);
                sheet.dot(flight, 0.6);
                context.set_global_alpha(1.0);
            }
        }
    }
    // The messages of the sentence come first. In a crowd, the first of each sender speaks for its equal ones.
    let is_crowded = worded.len() > PILLS_MAX;
    let is_chosen = |flight: &Flight| flight.is_held() || lit.is_some_and(|(lit, _)| lit.id == flight.id);
    let is_of_actor = |flight: &Flight| {
        picture.actor == Some(flight.id.from) || (picture.actor == Some(flight.to) && flight.is_reply())
    };
    worded.sort_by_key(|(flight, _)| (!is_chosen(flight), !is_of_actor(flight)));
    let has_subject = is_crowded && worded.iter().any(|(flight, _)| is_of_actor(flight));
    let mut pills: Vec<(&Flight, String, usize)> = Vec::new();
    for (flight, word) in worded {
        if has_subject && !is_of_actor(flight) && !is_chosen(flight) {
            sheet.dot(flight, 0.7);
            continue;
        }
        sheet.trail(flight);
        // Several on one link become one pill with a count. A held message keeps its own.
        let shares_link = |first: &Flight| {
            (first.id.from, first.to) == (flight.id.from, flight.to) && !first.is_held() && !flight.is_held()
        };
        if let Some((.., more)) = pills.iter_mut().find(|(first, ..)| shares_link(first)) {
            *more += 1;
            sheet.dot(flight, 0.8);
        } else if pills.len() == PILLS_MAX
            || is_crowded
                && !is_chosen(flight)
                && (pills.iter()).any(|(first, said, _)| first.id.from == flight.id.from && *said == word)
        {
            sheet.dot(flight, 1.2);
        } else {
            pills.push((flight, word, 0));
        }
    }
    let with_count = |(flight, word, more)| (flight, if more > 0 { format!("{word} (+{more})") } else { word });
    sheet.pills(&pills.into_iter().map(with_count).collect::<Vec<_>>());
}

impl Sheet<'_> {
    /// Returns a place on the way of a message, in pixels.
    fn at(&self, flight: &Flight, part: f64) -> (f64, f64) {
        let (x, y) = self.ways.along(flight, part);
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
        let (part, is_lost) = self.ways.progress(flight, self.now);
        let (x, y) = self.at(flight, part);
        self.take_pen(flight);
        if is_lost {
            canvas::line(context, (x - size, y - size), (x + size, y + size));
            return canvas::line(context, (x - size, y + size), (x + size, y - size));
        }
        context.begin_path();
        let _ = context.arc(x, y, size, 0.0, TAU);
        context.fill();
        context.stroke();
    }

    /// Draws where a message comes from.
    fn trail(&self, flight: &Flight) {
        let (part, _) = self.ways.progress(flight, self.now);
        self.take_pen(flight);
        self.context.set_global_alpha(0.35);
        self.context.set_line_width(self.dot_radius() * 0.8);
        let tail = self.at(flight, (part - TRAIL).max(-0.12));
        canvas::line(self.context, tail, self.at(flight, part));
        self.context.set_global_alpha(1.0);
    }

    /// Draws each message as a pill with its word, beside the nodes and labels. Where it finds no room, the message is a dot.
    fn pills(&self, worded: &[(&Flight, String)]) {
        let context = self.context;
        let size = (self.width * WORD_SIZE).max(WORD_PX_MIN).round();
        context.set_font(&format!("600 {}px system-ui, sans-serif", size as u32));
        let radius = size * 0.95;
        let mut pills: Vec<(&Flight, &str, (f64, f64), f64)> = Vec::new();
        let Some(ring) = context.canvas().and_then(|canvas| canvas.parent_element()).filter(|_| !worded.is_empty())
        else {
            return;
        };
        let mut room = Room::around(&ring, TAKEN);
        // The words at the nodes change only after this frame, and when time stands, no other follows.
        if model().shows_past() || model().is_time_stopped() {
            let measured = room.clone();
            browser::after(0, move || {
                if Room::around(&ring, TAKEN) != measured {
                    frames::redraw();
                }
            });
        }
        // A single pill cannot be taken for that of another link.
        let reach = if worded.len() == 1 { 9.0 } else { 5.5 };
        for (flight, word) in worded {
            let half = context.measure_text(word).map_or(0.0, |text| text.width()) / 2.0 + size * 0.7;
            let (x, y) = self.at(flight, self.ways.progress(flight, self.now).0);
            let wanted = (x.min(self.width - half - 1.0).max(half + 1.0), y);
            let is_on_canvas =
                |(x, y): Point| x > half && x < self.width - half && y > radius && y < self.width * ASPECT - radius;
            match room.take(wanted, (half + 2.0, radius + 2.0), reach * radius, &is_on_canvas) {
                Some(place) => pills.push((flight, word, place, half)),
                None => self.dot(flight, 1.0),
            }
        }
        context.set_text_align("center");
        for (flight, word, (x, y), half) in pills {
            let parts = |x: f64, y: f64| (x / self.width, y / self.width);
            PILLS.with_borrow_mut(|pills| pills.push((*flight, parts(x, y), parts(half, radius))));
            self.take_pen(flight);
            let straight = (half - radius).max(0.0);
            context.begin_path();
            let _ = context.arc(x + straight, y, radius, -TAU / 4.0, TAU / 4.0);
            let _ = context.arc(x - straight, y, radius, TAU / 4.0, -TAU / 4.0);
            context.close_path();
            context.fill();
            context.stroke();
            let ink = if flight.is_reply() { self.palette.term(flight.term()) } else { &self.palette.panel };
            context.set_fill_style_str(ink);
            let _ = context.fill_text(word, x, y + size * 0.35);
        }
        context.set_text_align("start");
    }
}
