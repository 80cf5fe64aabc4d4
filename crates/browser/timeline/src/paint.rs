//! Draws the timeline.
//!
//! Events outside of the view are not examined. Events that would be less than a pixel apart are skipped by a search.
//! And never more is drawn than a person can distinguish.

mod clients;
mod labels;
mod likelihood;
mod marks;
mod messages;
mod names;
mod playhead;
mod runs;
mod shapes;

use raft_core::{Instant, LogIndex, NodeId, Role};
use trace::NonVoter;

pub use runs::{RunLine, paint_runs};
use shapes::{circle, densities, sides};

use crate::axis::Axis;
use crate::causes::{self, Cone};
use crate::event_index::{EventIndex, Flight, Mark, MarkKind, Span};
use crate::layout::{CLIENT_ROW, Layout, OVERVIEW, RIGHT, left_in};
use crate::scene::{Outline, Scene};
use crate::subject::Subject;
use crate::surface::{Line, Palette, Pen, Surface};

/// The most client operations in view that are drawn one by one.
const OPERATIONS_MAX: usize = 350;
/// The approximate width of a letter in a bar, in pixels. It decides whether there is room for a text.
const BAR_LETTER_PX: f64 = 6.6;
/// The width of a bar in the rows that show how much happened, in pixels.
const BIN_PX: f64 = 3.0;

/// Draws the whole timeline, and notes in the scene what is where.
pub fn paint(
    surface: &mut impl Surface,
    palette: &Palette,
    event_index: &EventIndex,
    scene: &mut Scene,
    width: f64,
    now: Instant,
) {
    scene.left_px = left_in(width);
    scene.viewport.set_width(width - scene.left_px - RIGHT);
    let axis = Axis::new(scene.mode, scene.viewport, event_index, now);
    let mut shapes = std::mem::take(&mut scene.shapes);
    shapes.clear();
    let layout = scene.layout(event_index.members());
    let cone = scene.cone(event_index);
    let mut painter =
        Painter { cone, shapes, ..Painter::new(surface, palette, event_index, scene, layout, &axis, (width, now)) };
    let brush = painter.overview();
    painter.axis_lines();
    painter.names();
    painter.likelihood_names();
    let height = painter.layout.height;
    painter.surface.clip(Some([painter.left, 0.0, (width - painter.left - RIGHT).max(0.0), height]));
    painter.likelihood();
    painter.terms();
    let left_out = painter.clients();
    painter.lanes();
    painter.heartbeats();
    let arrows_left_out = painter.messages();
    painter.marks();
    painter.draw_diamonds();
    painter.faults();
    painter.violations();
    painter.first_difference();
    painter.dropped_part();
    painter.labels();
    painter.chosen();
    painter.draw_diamonds();
    painter.lines_of_time();
    painter.surface.clip(None);
    if left_out > 0 {
        let row = painter.layout.client_rows.min(2) - 1;
        let y = painter.layout.clients + 12.0 + row as f64 * CLIENT_ROW;
        let pen = Pen::new(&palette.faint);
        let (more, x) = match painter.layout.client_rows {
            _ if painter.is_narrow() => ("", 4.0),
            // To the right of the row's name.
            1 => ("", 56.0),
            _ => (" more", 10.0),
        };
        painter.text(pen, &format!("+ {left_out}{more}"), x, y);
    }
    if arrows_left_out > 0 {
        let y = painter.layout.heartbeats + 9.0;
        let pen = Pen::new(&palette.faint);
        let text = format!("{arrows_left_out} more arrows");
        painter.text(pen, &text, painter.left + 6.0, y - 16.0);
    }
    let shapes = painter.shapes;
    scene.shapes = shapes;
    scene.brush = brush;
    scene.overview = Some(scene.tree.span(event_index));
    scene.axis = Some(axis);
}

struct Painter<'a, S> {
    surface: &'a mut S,
    palette: &'a Palette,
    event_index: &'a EventIndex,
    scene: &'a Scene,
    layout: Layout,
    axis: &'a Axis,
    /// The first and the last instant in view.
    from: Instant,
    until: Instant,
    now: Instant,
    /// The position where time begins, and the width of the whole picture, in pixels.
    left: f64,
    width: f64,
    cone: Option<Cone>,
    shapes: Vec<(Outline, Subject)>,
    diamonds: Vec<[(f64, f64); 4]>,
    /// The arrows that may get labels.
    labelled: Vec<Flight>,
}

impl<'a, S: Surface> Painter<'a, S> {
    /// Creates a painter for a run in these rows, without a highlighted cone.
    fn new(
        surface: &'a mut S,
        palette: &'a Palette,
        event_index: &'a EventIndex,
        scene: &'a Scene,
        layout: Layout,
        axis: &'a Axis,
        (width, now): (f64, Instant),
    ) -> Painter<'a, S> {
        let (from, until) = axis.ends();
        Painter {
            surface,
            palette,
            event_index,
            scene,
            layout,
            axis,
            from,
            until,
            now,
            left: scene.left_px,
            width,
            cone: None,
            shapes: Vec::new(),
            diamonds: Vec::new(),
            labelled: Vec::new(),
        }
    }

    fn x(&self, at: Instant) -> f64 {
        self.left + self.axis.x(at)
    }

    fn area(&mut self, rectangle: [f64; 4], subject: Subject) {
        self.shapes.push((Outline::Area(rectangle), subject));
    }

    /// Writes a text in the language of the scene.
    fn text(&mut self, pen: Pen<'_>, text: &str, x: f64, y: f64) {
        self.surface.text(pen, &self.scene.translator.text(text), x, y);
    }

    /// Writes a text if there is room for it, and shortens it if necessary.
    fn text_within(&mut self, pen: Pen<'_>, text: &str, x: f64, y: f64, room: f64) {
        let text = &self.scene.translator.text(text);
        let letters = (room / BAR_LETTER_PX).floor();
        if letters >= text.chars().count() as f64 {
            self.surface.text(pen, text, x, y);
        } else if letters >= 5.0 {
            let short: String = text.chars().take(letters as usize - 1).collect();
            self.surface.text(pen, &format!("{short}…"), x, y);
        }
    }

    /// Draws the row of the whole run: how much happened when, with crashes and violated guarantees. Other runs have
    /// rows beside it. Returns the ends of the frame that marks the view.
    fn overview(&mut self) -> [f64; 2] {
        let tree = &self.scene.tree;
        let (first, last) = tree.span(self.event_index);
        // The parent's row shows what happened before the branch.
        let begins = tree.begins.max(first);
        let all = last.since(first).0.max(1) as f64;
        let room = (self.width - self.left - RIGHT).max(1.0);
        let left = self.left;
        let x = |at: Instant| left + (at.since(first).0 as f64 / all).min(1.0) * room;
        let palette = self.palette;
        let [top, height] = tree.row_shown();
        let name = if tree.has_others() { "runs" } else { "whole run" };
        self.name(name, OVERVIEW / 2.0 + 4.0);
        let bins = (room / BIN_PX).ceil() as usize;
        let counts = densities(bins, |bin| {
            let at = Instant(first.0 + (all * (bin as f64 / bins as f64)) as u64).max(begins);
            self.event_index.informative.before(at) + self.event_index.commits.before(at)
        });
        let bottom = top + height - 4.0;
        self.bars(&counts, bottom, height - 8.0, Pen::new(&palette.accent).faded(0.45));
        let mut seldom = f64::MIN;
        for mark in self.event_index.rare.from(self.event_index.rare.before(begins)) {
            let at = x(mark.at);
            if at - seldom < 1.0 {
                continue;
            }
            seldom = at;
            let colour = match mark.kind {
                MarkKind::Crashed | MarkKind::Lost => &palette.warn,
                _ => &palette.ink,
            };
            self.surface.rectangle(Pen::new(colour).faded(0.7), [at, bottom, 1.0, 3.0]);
        }
        for (at, _) in &self.event_index.violations {
            self.surface.rectangle(Pen::new(&palette.bad), [x(*at) - 1.0, top + 1.0, 2.5, height - 3.0]);
        }
        let (start, end) = (x(self.from), x(self.until).max(x(self.from) + 3.0));
        let pen = Pen::new(&palette.ink);
        self.surface.rectangle(pen.faded(0.08), [start, top, end - start, height]);
        let edges = [
            [start, top, start, top + height],
            [end, top, end, top + height],
            [start, top, end, top],
            [start, top + height, end, top + height],
        ];
        self.surface.lines(pen.faded(0.45), &edges);
        if let Some(playhead) = self.drawn_playhead() {
            self.surface.rectangle(Pen::new(&palette.accent), [x(playhead) - 0.75, top, 1.5, height]);
        }
        [start, end]
    }

    /// Draws bars whose heights show the counts. The highest one has the height `most_px`.
    fn bars(&mut self, counts: &[usize], bottom: f64, most_px: f64, pen: Pen<'_>) {
        let most = counts.iter().copied().max().unwrap_or(0).max(4) as f64;
        let bars = counts.iter().enumerate().filter(|(_, count)| **count > 0);
        let rectangles: Vec<[f64; 4]> = bars
            .map(|(bin, &count)| {
                let height = (count as f64 / most * most_px).max(1.5);
                [self.left + bin as f64 * BIN_PX, bottom - height, BIN_PX - 1.0, height]
            })
            .collect();
        self.surface.rectangles(pen, &rectangles);
    }

    fn axis_lines(&mut self) {
        let palette = self.palette;
        let (top, bottom) = (self.layout.axis, self.layout.height - 4.0);
        let flag = self.flag().map(|(_, left, width)| (left - 10.0, left + width + 4.0));
        for tick in self.axis.ticks(86.0) {
            let x = self.left + tick.x;
            self.surface.rectangle(Pen::new(&palette.line), [x.round(), top - 4.0, 1.0, bottom - top]);
            let width = tick.label.len() as f64 * BAR_LETTER_PX;
            let is_covered = flag.is_some_and(|(left, right)| x + width / 2.0 > left && x - width / 2.0 < right);
            if x - width / 2.0 > self.left - 30.0 && !is_covered {
                self.surface.text(Pen::new(&palette.faint), &tick.label, x - width / 2.0, top - 8.0);
            }
        }
    }

    /// Draws the row of terms: the leaders, and the times without one.
    fn terms(&mut self) {
        let mut reigns: Vec<(NodeId, Span)> = Vec::new();
        for &node in self.layout.members() {
            let led = self.event_index.spans(node, self.from, self.until).filter(|span| span.role == Role::Leader);
            reigns.extend(led.map(|span| (node, span)));
        }
        reigns.sort_by_key(|(_, span)| span.from);
        let mut free_from = self.event_index.first().max(self.from);
        let mut drawn_to = f64::MIN;
        for (position, (node, span)) in reigns.iter().enumerate() {
            let until = span.until.unwrap_or(self.now);
            self.gap(free_from, span.from);
            free_from = free_from.max(until);
            // A leader that does not know of its newer successor is drawn below it.
            let newer = reigns.get(position + 1).map_or(until, |(_, newer)| newer.from.min(until));
            let (a, b) = (self.x(span.from), self.x(newer));
            if b > drawn_to + 0.5 {
                drawn_to = b;
                self.reign(*node, *span, [a, b], true);
            }
            let end = self.x(until);
            if end > b + 1.0 {
                self.reign(*node, *span, [b, end], false);
            }
        }
        self.gap(free_from, self.now.min(self.until));
    }

    /// Draws the time of a leader: thin and lower if there was a newer leader.
    fn reign(&mut self, node: NodeId, span: Span, [a, b]: [f64; 2], is_newest: bool) {
        let colour = self.palette.term(span.term);
        let (below, height, alpha) = if is_newest { (0.0, 14.0, 0.22) } else { (15.0, 5.0, 0.6) };
        let y = self.layout.term + below;
        let rectangle = [a, y, (b - a).max(1.0), height];
        self.surface.rectangle(Pen::new(colour).faded(alpha), rectangle);
        if is_newest {
            let left = a.max(self.left);
            let text = format!("{} · {node}", span.term);
            self.text_within(Pen::new(colour), &text, left + 6.0, y + 11.0, b - left - 10.0);
        }
        self.area(rectangle, Subject::Span(node, span));
    }

    fn gap(&mut self, from: Instant, until: Instant) {
        let (a, b) = (self.x(from).max(self.left), self.x(until));
        if b - a > 60.0
            && until > from
            && let Some(gap) = self.event_index.leaderless(from, self.now)
        {
            let pen = Pen::new(&self.palette.dim);
            self.text_within(pen, &gap.to_string(), a + 6.0, self.layout.term + 11.0, b - a - 10.0);
        }
    }

    /// Draws each node's lane. The thickness shows its role, the hue its term; a dashed line means that it is down.
    fn lanes(&mut self) {
        for &node in self.layout.clone().members() {
            let y = self.layout.lane(node);
            let spans: Vec<Span> = self.event_index.spans(node, self.from, self.until).collect();
            self.down(node, y, &spans);
            let alpha_of = |scene: &Scene| if scene.shows_node(node) { 1.0 } else { 0.35 };
            let visible = alpha_of(self.scene);
            let mut drawn_to = f64::MIN;
            for span in spans {
                let start = self.x(span.from);
                let end = self.x(span.until.unwrap_or(self.now)).max(start + 1.0);
                // If many elections share a pixel, the first one represents all.
                if end <= drawn_to + 0.5 {
                    continue;
                }
                drawn_to = end;
                self.span(node, span, [start, end], visible);
            }
            self.lit_lane(node, y);
        }
    }

    /// Draws one stretch of a lane. A hollow bar does not count yet: it is a pre-candidate or a learner.
    fn span(&mut self, node: NodeId, span: Span, [start, end]: [f64; 2], visible: f64) {
        const EDGE: f64 = 1.2;
        let (palette, y) = (self.palette, self.layout.lane(node));
        let hue = palette.term(span.term);
        let (colour, height, alpha, is_hollow) = match (span.non_voter, span.role) {
            (Some(NonVoter::Outside), _) => (&palette.faint[..], 1.0, 0.8, false),
            (Some(NonVoter::Rejoining), _) => (&palette.warn[..], 5.0, 0.9, true),
            (Some(NonVoter::Learner), _) => (hue, 5.0, 0.7, true),
            (None, Role::Leader) => (hue, 11.0, 0.95, false),
            (None, Role::Candidate) => (hue, 7.0, 0.75, false),
            (None, Role::PreCandidate) => (hue, 9.0, 0.9, true),
            (None, Role::Follower) => (hue, 3.0, 0.55, false),
        };
        let (top, width) = (y - height / 2.0, end - start);
        let (rectangle, pen) = ([start, top, width, height], Pen::new(colour).faded(alpha * visible));
        if is_hollow {
            let edges = [[start, top, width, EDGE], [start, top + height - EDGE, width, EDGE]];
            self.surface.rectangles(pen, &edges);
        } else {
            self.surface.rectangle(pen, rectangle);
        }
        if span.role == Role::PreCandidate {
            self.surface.rectangle(pen.faded(0.25 * visible), rectangle);
        }
        self.area(rectangle, Subject::Span(node, span));
    }

    /// Highlights the parts of a lane that are causes or effects of the thing under the pointer.
    fn lit_lane(&mut self, node: NodeId, y: f64) {
        let Some(cone) = &self.cone else { return };
        let (past, future) = (cone.past(node), cone.future(node));
        let left = past.map(|past| [self.left, y, self.x(past).max(self.left), y]);
        let right = future.map(|future| [self.x(future), y, self.width - RIGHT, y]);
        let lines: Vec<Line> = left.into_iter().chain(right).collect();
        self.surface.lines(Pen::new(&self.palette.ink).wide(1.2).faded(0.6), &lines);
    }

    fn down(&mut self, node: NodeId, y: f64, spans: &[Span]) {
        let up = |at: Instant| spans.iter().any(|span| span.from <= at && span.until.is_none_or(|until| until > at));
        let mut lines: Vec<Line> = Vec::new();
        let mut free_from = self.from.max(self.event_index.first_of(node));
        for span in spans {
            if span.from > free_from && !up(free_from) && !self.event_index.is_outside(node, free_from) {
                lines.push([self.x(free_from), y, self.x(span.from), y]);
            }
            free_from = free_from.max(span.until.unwrap_or(self.now));
        }
        let end = self.now.min(self.until);
        let lasts = spans.last().is_some_and(|span| span.until.is_none());
        if !lasts && free_from < end && !self.event_index.is_outside(node, free_from) {
            lines.push([self.x(free_from), y, self.x(end), y]);
        }
        let pen = Pen::new(&self.palette.faint).wide(1.0).dashed();
        self.surface.lines(pen, &lines);
    }

    /// Covers the time from which old events were dropped, so that it does not look as if nothing had happened.
    fn dropped_part(&mut self) {
        let kept_from = self.event_index.kept_from();
        let until = self.x(kept_from);
        if kept_from == Instant(0) || until <= self.left {
            return;
        }
        let top = self.layout.axis;
        let palette = self.palette;
        let rectangle = [self.left, top, until - self.left, self.layout.height - top];
        self.surface.rectangle(Pen::new(&palette.faint).faded(0.18), rectangle);
        let text = "older data was dropped";
        self.text_within(
            Pen::new(&palette.dim),
            text,
            self.left + 6.0,
            self.layout.clients + 12.0,
            until - self.left - 10.0,
        );
    }

    fn chosen(&mut self) {
        let Some(chosen) = self.scene.chosen.clone() else {
            return;
        };
        let pen = Pen::new(&self.palette.ink).wide(2.2);
        match &chosen {
            Subject::Flight(flight) => {
                let line = self.ends(flight, flight.ends);
                self.surface.lines(pen, &[line]);
            }
            Subject::Mark(mark) => {
                self.ring(mark);
                if let MarkKind::Committed { .. } = mark.kind {
                    let acknowledged = causes::quorum(self.event_index, mark);
                    let lines: Vec<Line> = acknowledged.iter().map(|flight| self.ends(flight, flight.ends)).collect();
                    self.surface.lines(Pen::new(&self.palette.ok).wide(2.6), &lines);
                }
            }
            Subject::Span(node, span) => {
                let y = self.layout.lane(*node) + 9.0;
                let line = [self.x(span.from), y, self.x(span.until.unwrap_or(self.now)), y];
                self.surface.lines(pen, &[line]);
            }
            Subject::Entry(index, _) => self.life(*index),
            Subject::Operation(_) | Subject::Fault(_) | Subject::Faults(_) | Subject::Violation(..) => {
                let x = self.x(chosen.at());
                self.surface.lines(pen, &[[x, self.layout.axis, x, self.layout.height - 4.0]]);
            }
        }
    }

    /// Highlights the way of a log entry: its marks on each node, and lines between them.
    fn life(&mut self, index: LogIndex) {
        let life = causes::life(self.event_index, index);
        let mut lines: Vec<Line> = Vec::new();
        for &node in self.layout.clone().members() {
            let of_node: Vec<&Mark> = life.iter().filter(|mark| mark.node == node).collect();
            let y = self.layout.lane(node) + 9.0;
            for pair in of_node.windows(2) {
                lines.push([self.x(pair[0].at), y, self.x(pair[1].at), y]);
            }
        }
        self.surface.lines(Pen::new(&self.palette.accent).wide(2.4), &lines);
        for mark in &life {
            self.mark(mark);
            self.ring(mark);
        }
    }

    fn ring(&mut self, mark: &Mark) {
        let around = circle(self.x(mark.at), self.layout.lane(mark.node) - 3.0, 8.0);
        let lines: Vec<Line> = sides(&around).collect();
        self.surface.lines(Pen::new(&self.palette.ink).wide(1.6), &lines);
    }
}
