//! Draws the lanes of the folded timeline: one for each node, with the messages of each episode.

use std::f64::consts::TAU;

use model::Model;
use model::state::stage::cut_times::cut_times;
use model::state::stage::folded_axis::FoldedAxis;
use raft_core::{Instant, NodeId};
use shell::language::translated;
use story::lanes::{Lanes, Look};
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement};

use crate::common::canvas::{self, Palette};

/// The width of the column with the numbers of the nodes, in pixels.
pub(super) const GUTTER_PX: f64 = 44.0;
/// The free space above and below the lanes, and the height that a number needs. In pixels.
const MARGIN_PX: f64 = 6.0;
const NUMBER_PX: f64 = 16.0;
const FONT: &str = "14px system-ui, sans-serif";

/// What a frame draws on. Its pixels are those of the axis.
struct Sheet<'a> {
    context: &'a CanvasRenderingContext2d,
    palette: &'a Palette,
    axis: &'a FoldedAxis,
    height: f64,
    count: usize,
    now: Instant,
}

/// Draws the part of the axis that begins at the pixel `left`. The lanes end at the instant `now`, which has the name `last`.
pub(super) fn paint(
    canvas: &HtmlCanvasElement,
    model: &Model,
    axis: &FoldedAxis,
    left: f64,
    (now, last): (Instant, String),
) {
    let Some((context, _, height)) = canvas::ready(canvas) else {
        return;
    };
    let (nodes, lanes) = (model.story_nodes(), model.shown_lanes());
    canvas::with_palette(|palette| {
        let sheet = Sheet { context: &context, palette, axis, height, count: nodes.len(), now };
        let _ = context.translate(-left, 0.0);
        context.set_font(FONT);
        context.set_text_align("center");
        for (from, until) in cut_times(model.shown_journal(), now) {
            sheet.band(from, until);
        }
        for id in &nodes {
            sheet.lane(lanes, *id);
        }
        sheet.messages(lanes);
        sheet.folds();
        for told in model.shown_story().episodes().iter().flat_map(|episode| &episode.sentences) {
            if let Some(id) = told.claim.first_difference() {
                sheet.ring(told.at, id);
            }
        }
        if !axis.stretches().is_empty() {
            sheet.playhead(model.shows_past().then(|| model.shown_at()), &last, now <= model.story_end());
        }
        if let Some((flight, _)) = model.lit_message() {
            let point = |at: Instant, id: NodeId| (axis.x(at), sheet.y(id));
            let (from, to) = (point(flight.sent, flight.id.from), point(flight.ends, flight.to));
            sheet.stroke(&palette.ink, 2.5, from, to);
        }
        sheet.numbers(&nodes, left);
    });
}

impl Sheet<'_> {
    fn row_px(&self) -> f64 {
        (self.height - 2.0 * MARGIN_PX) / self.count.max(1) as f64
    }

    fn y(&self, id: NodeId) -> f64 {
        (MARGIN_PX + self.row_px() * (f64::from(id.0) - 0.5)).round()
    }

    fn stroke(&self, colour: &str, width: f64, from: (f64, f64), to: (f64, f64)) {
        self.context.set_stroke_style_str(colour);
        self.context.set_line_width(width);
        canvas::line(self.context, from, to);
    }

    fn cross(&self, colour: &str, (x, y): (f64, f64), size: f64) {
        self.stroke(colour, 1.8, (x - size, y - size), (x + size, y + size));
        self.stroke(colour, 1.8, (x - size, y + size), (x + size, y - size));
    }

    /// Marks the step at which an edit first decides otherwise than Raft.
    fn ring(&self, at: Instant, id: NodeId) {
        self.context.set_stroke_style_str(&self.palette.bad);
        self.context.set_line_width(2.5);
        self.context.begin_path();
        let _ = self.context.arc(self.axis.x(at), self.y(id), 8.0, 0.0, TAU);
        self.context.stroke();
    }

    /// Draws the time of a cut behind the lanes.
    fn band(&self, from: Instant, until: Instant) {
        let left = self.axis.x(from);
        self.context.set_fill_style_str(&self.palette.bad);
        self.context.set_global_alpha(0.1);
        self.context.fill_rect(left, 0.0, self.axis.x(until) - left, self.height);
        self.context.set_global_alpha(1.0);
    }

    /// Draws a thin line while a node runs, a thick one while it leads, and a cross where it stops.
    fn lane(&self, lanes: &Lanes, id: NodeId) {
        let Some(first) = self.axis.stretches().first() else {
            return;
        };
        let y = self.y(id);
        for (from, until, look) in lanes.spans(id, self.now).filter(|(_, until, _)| *until >= first.from) {
            let start = if from < first.from { GUTTER_PX } else { self.axis.x(from) };
            let (start, end) = ((start, y), (self.axis.x(until), y));
            match look {
                Look::Runs(term) => self.stroke(self.palette.term(term), 2.0, start, end),
                Look::Leads(term) => self.stroke(self.palette.term(term), (self.row_px() * 0.4).min(9.0), start, end),
                Look::Down => {
                    canvas::dashes(self.context, &[2.0, 5.0]);
                    self.stroke(&self.palette.faint, 1.0, start, end);
                    canvas::dashes(self.context, &[]);
                    self.cross(&self.palette.ink, start, (self.row_px() * 0.4).min(5.0));
                }
            }
        }
    }

    fn messages(&self, lanes: &Lanes) {
        let stretches = self.axis.stretches();
        let is_told = |sent: Instant| {
            let begun = stretches.partition_point(|stretch| stretch.from <= sent);
            stretches[..begun].last().is_some_and(|stretch| stretch.episode.is_some())
        };
        let is_shown = |id: NodeId| usize::from(id.0) <= self.count;
        for flight in lanes.messages().filter(|it| is_told(it.sent) && is_shown(it.to) && is_shown(it.id.from)) {
            let flown = self.now.since(flight.sent).0 as f64 / flight.ends.since(flight.sent).0.max(1) as f64;
            let part = flown.min(if flight.arrives { 1.0 } else { 0.5 });
            let (x, y) = (self.axis.x(flight.sent), self.y(flight.id.from));
            let reached = flight.sent + raft_core::Duration((flight.ends.since(flight.sent).0 as f64 * part) as u64);
            let end = (self.axis.x(reached), y + (self.y(flight.to) - y) * part);
            let colour = self.palette.term(flight.term());
            self.stroke(colour, 1.2, (x, y), end);
            if flight.arrives {
                self.context.set_fill_style_str(colour);
                self.context.begin_path();
                let _ = self.context.arc(end.0, end.1, 2.4, 0.0, TAU);
                self.context.fill();
            } else {
                self.cross(colour, end, 2.5);
            }
        }
    }

    /// Fades idle time, and says how long it was. The last fold still grows, so it has no number.
    fn folds(&self) {
        let context = self.context;
        for stretch in self.axis.stretches().iter().filter(|it| it.episode.is_none()) {
            let Some(time) = stretch.folded() else { continue };
            context.set_fill_style_str(&self.palette.panel);
            context.set_global_alpha(0.75);
            context.fill_rect(stretch.x + 8.0, 0.0, stretch.width - 16.0, self.height);
            context.set_global_alpha(1.0);
            if stretch.until < self.now && Some(stretch) != self.axis.stretches().last() {
                let (x, y) = (stretch.x + stretch.width / 2.0, self.height / 2.0);
                context.fill_rect(x - 24.0, y - 9.0, 48.0, 18.0);
                context.set_fill_style_str(&self.palette.dim);
                let _ = context.fill_text(&time, x, y + 5.0);
            }
        }
    }

    /// Marks the last instant with a word, and an earlier instant if one is shown. With `pales`, what follows that is pale.
    fn playhead(&self, past: Option<Instant>, last: &str, pales: bool) {
        let (context, end) = (self.context, self.axis.end());
        let x = past.map_or(end, |at| self.axis.x(at));
        context.set_fill_style_str(&self.palette.panel);
        context.set_global_alpha(if pales { 0.6 } else { 0.0 });
        context.fill_rect(x, 0.0, end - x, self.height);
        context.set_global_alpha(1.0);
        self.stroke(&self.palette.accent, 2.0, (x, 0.0), (x, self.height));
        context.set_fill_style_str(&self.palette.accent);
        context.set_text_align("start");
        let _ = context.fill_text(&translated(last), end + 8.0, 16.0);
    }

    /// Writes the numbers of the nodes at the left edge: as many as fit.
    fn numbers(&self, nodes: &[NodeId], left: f64) {
        let context = self.context;
        context.set_fill_style_str(&self.palette.panel);
        context.fill_rect(left, 0.0, GUTTER_PX, self.height);
        context.set_fill_style_str(&self.palette.dim);
        context.set_text_align("center");
        for id in nodes.iter().step_by((NUMBER_PX / self.row_px()).ceil().max(1.0) as usize) {
            let _ = context.fill_text(&id.0.to_string(), left + GUTTER_PX / 2.0 + 4.0, self.y(*id) + 5.0);
        }
    }
}
