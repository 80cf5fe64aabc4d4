//! Draws the marks on the lanes, the faults, and the violated guarantees.

use raft_core::NodeId;

use super::shapes::sides;
use super::{OPERATIONS_MAX, Painter};
use crate::event_index::{ChangeStep, CompactList, Fault, Mark, MarkKind};
use crate::layout::{FAULT_ROW, FAULT_ROWS, RIGHT};
use crate::scene::Outline;
use crate::subject::Subject;
use crate::surface::{Line, Pen, Surface};

/// The most appends and flushes in view that are drawn.
const FINE_MAX: usize = 800;
/// The least distance between marks of one kind on one node, in pixels. Closer ones are drawn once.
const APART_PX: f64 = 2.0;

impl<S: Surface> Painter<'_, S> {
    pub(super) fn marks(&mut self) {
        let event_index = self.event_index;
        let (from, until) = (self.from, self.until);
        let within = |list: &CompactList<Mark>| {
            let first = list.before(from);
            first..list.until(until).max(first)
        };
        let fine = within(&event_index.fine);
        if fine.len() <= FINE_MAX {
            for mark in event_index.fine.range(fine) {
                self.mark(&mark);
            }
        }
        for list in [&event_index.commits, &event_index.rare] {
            let window = within(list);
            let mut position = window.start;
            let mut drawn: Vec<(NodeId, std::mem::Discriminant<MarkKind>, f64)> = Vec::new();
            while position < window.end {
                let mark = list.get(position);
                let x = self.x(mark.at);
                let key = (mark.node, std::mem::discriminant(&mark.kind));
                // Marks of one kind that would cover each other are drawn once.
                let known = drawn.iter_mut().find(|(node, kind, _)| (*node, *kind) == key);
                match known {
                    Some((_, _, last)) if x - *last < APART_PX => {}
                    Some((_, _, last)) => {
                        *last = x;
                        self.mark(&mark);
                    }
                    None => {
                        drawn.push((key.0, key.1, x));
                        self.mark(&mark);
                    }
                }
                // If there are very many, the search continues one pixel later.
                position = if window.len() > 4 * FINE_MAX {
                    let next = self.axis.at(x - self.left + APART_PX / 2.0);
                    list.before(next).max(position + 1)
                } else {
                    position + 1
                };
            }
        }
    }

    /// Draws the diamonds of all commits at once, because there are many.
    pub(super) fn draw_diamonds(&mut self) {
        let diamonds = std::mem::take(&mut self.diamonds);
        if diamonds.len() > FINE_MAX / 2 {
            // So many diamonds are drawn as ticks.
            let ticks: Vec<[f64; 4]> =
                diamonds.iter().map(|[top, right, ..]| [top.0 - 0.6, right.1 - 3.0, 1.2, 6.0]).collect();
            return self.surface.rectangles(Pen::new(&self.palette.ok), &ticks);
        }
        let polygons: Vec<&[(f64, f64)]> = diamonds.iter().map(|diamond| &diamond[..]).collect();
        self.surface.polygons(Pen::new(&self.palette.ok), &polygons);
    }

    pub(super) fn mark(&mut self, mark: &Mark) {
        if !self.scene.shows(mark) {
            return;
        }
        let (x, y) = (self.x(mark.at), self.layout.lane(mark.node));
        let lit = self.cone.as_ref().is_none_or(|cone| cone.has(mark.node, mark.at));
        let alpha = if lit { 1.0 } else { 0.25 };
        let palette = self.palette;
        let ink = Pen::new(&palette.ink).faded(alpha);
        match mark.kind {
            MarkKind::Committed { .. } if lit => {
                self.diamonds.push([(x, y - 11.0), (x + 4.0, y - 7.0), (x, y - 3.0), (x - 4.0, y - 7.0)]);
            }
            MarkKind::Committed { .. } => {
                let diamond = [(x, y - 11.0), (x + 4.0, y - 7.0), (x, y - 3.0), (x - 4.0, y - 7.0)];
                self.surface.polygons(Pen::new(&palette.ok).faded(alpha), &[&diamond]);
            }
            MarkKind::Learned { .. } => {
                let diamond = [(x, y - 9.0), (x + 2.4, y - 6.6), (x, y - 4.2), (x - 2.4, y - 6.6)];
                self.surface.polygons(Pen::new(&palette.ok).faded(alpha * 0.7), &[&diamond]);
            }
            MarkKind::Elected { .. } | MarkKind::Candidate { .. } | MarkKind::Deposed { .. } => {
                let triangle = [(x - 4.0, y - 6.0), (x + 4.0, y), (x - 4.0, y + 6.0)];
                let pen = if matches!(mark.kind, MarkKind::Elected { .. }) { ink } else { ink.faded(alpha * 0.55) };
                self.surface.polygons(pen, &[&triangle]);
            }
            MarkKind::LostMajority { .. } | MarkKind::Resigned => {
                let triangle = [(x + 4.0, y - 6.0), (x - 4.0, y), (x + 4.0, y + 6.0)];
                self.surface.polygons(ink, &[&triangle]);
            }
            MarkKind::Transfers { .. } => self.chevrons(ink, x, y),
            MarkKind::TransferFailed(_) => self.chevrons(Pen::new(&palette.warn).faded(alpha), x, y),
            MarkKind::Configured { step, .. } => self.square(ink, step, x, y),
            MarkKind::Stretched { .. } => {
                let (left, right, y) = (x - 4.0, x + 4.0, y - 6.0);
                let ruler = [[left, y, right, y], [left, y - 2.5, left, y + 2.5], [right, y - 2.5, right, y + 2.5]];
                self.surface.lines(Pen::new(&palette.warn).faded(alpha).wide(1.2), &ruler);
            }
            MarkKind::Crashed | MarkKind::Lost => {
                let arms = [[x - 4.0, y - 4.0, x + 4.0, y + 4.0], [x + 4.0, y - 4.0, x - 4.0, y + 4.0]];
                self.surface.lines(ink.wide(1.8), &arms);
            }
            MarkKind::Booted { .. } | MarkKind::Stopped | MarkKind::Rejoined => {
                self.surface.lines(ink.wide(1.4), &[[x, y - 6.0, x, y + 6.0]])
            }
            MarkKind::Truncated { .. } => {
                let triangle = [(x - 4.0, y + 3.0), (x + 4.0, y + 3.0), (x, y + 9.0)];
                self.surface.polygons(Pen::new(&palette.dim).faded(alpha), &[&triangle]);
            }
            MarkKind::Appended { .. } => self.surface.rectangle(ink.faded(alpha * 0.55), [x - 0.7, y + 3.0, 1.4, 5.0]),
            MarkKind::Synced { .. } => {
                self.surface.rectangle(Pen::new(&palette.dim).faded(alpha * 0.8), [x - 1.5, y + 8.0, 3.0, 2.0]);
            }
        }
        let low = matches!(mark.kind, MarkKind::Appended { .. } | MarkKind::Synced { .. } | MarkKind::Truncated { .. });
        let top = if low { y + 2.0 } else { y - 9.0 };
        self.area([x - 3.0, top, 6.0, if low { 8.0 } else { 12.0 }], Subject::Mark(*mark));
    }

    /// Draws the sign of a transfer.
    fn chevrons(&mut self, pen: Pen<'_>, x: f64, y: f64) {
        let chevron = |tip: f64| [[tip - 4.0, y - 5.0, tip, y], [tip, y, tip - 4.0, y + 5.0]];
        self.surface.lines(pen.wide(1.6), [chevron(x), chevron(x + 4.0)].as_flattened());
    }

    /// Draws the sign of a configuration: a square that fills as the change proceeds.
    fn square(&mut self, pen: Pen<'_>, step: ChangeStep, x: f64, y: f64) {
        const SIDE: f64 = 7.0;
        let (left, top) = (x - SIDE / 2.0, y - SIDE / 2.0);
        let (right, bottom) = (left + SIDE, top + SIDE);
        let mut lines: Vec<Line> = sides(&[(left, top), (right, top), (right, bottom), (left, bottom)]).collect();
        self.surface.rectangle(Pen::new(&self.palette.panel), [left, top, SIDE, SIDE]);
        match step {
            ChangeStep::Plan => {}
            ChangeStep::Joint => self.surface.rectangle(pen, [left, top, SIDE / 2.0, SIDE]),
            ChangeStep::Final => self.surface.rectangle(pen, [left, top, SIDE, SIDE]),
            ChangeStep::Undone => lines.push([left, bottom, right, top]),
        }
        self.surface.lines(pen.wide(1.2), &lines);
    }

    /// Draws the faults in few rows.
    pub(super) fn faults(&mut self) {
        if self.scene.hidden.faults {
            return;
        }
        let event_index = self.event_index;
        let (from, until) = (self.from, self.until);
        let in_view =
            event_index.faults.iter().filter(|fault| fault.from <= until && fault.until.is_none_or(|end| end >= from));
        let mut taken = [f64::MIN; FAULT_ROWS];
        let mut drawn = 0;
        let mut more: Vec<Fault> = Vec::new();
        for fault in in_view {
            let a = self.x(fault.from);
            let b = self.x(fault.until.unwrap_or(self.now)).max(a + 2.0);
            let free = taken.iter().position(|&end| end <= a);
            if free.is_none() {
                more.push(fault.clone());
            }
            let row = free.unwrap_or(FAULT_ROWS - 1);
            // A fault that would cover another one within a pixel is not drawn.
            if (free.is_none() && b <= taken[row]) || drawn >= OPERATIONS_MAX {
                continue;
            }
            drawn += 1;
            taken[row] = taken[row].max(b + 1.0);
            let y = self.layout.faults + row as f64 * FAULT_ROW;
            let palette = self.palette;
            self.surface.rectangle(Pen::new(&palette.warn).faded(0.2), [a, y, b - a, 12.0]);
            let left = a.max(self.left);
            if free.is_some() {
                self.text_within(Pen::new(&palette.ink), &fault.text, left + 6.0, y + 10.0, b - left - 8.0);
            }
            self.area([a, y, b - a, 12.0], Subject::Fault(fault.clone()));
        }
        self.more_faults(more);
    }

    /// Draws the number of faults that have no row. A click on it lists them.
    fn more_faults(&mut self, more: Vec<Fault>) {
        let Some(first) = more.first() else { return };
        let text = format!("+{}", more.len());
        let width = text.len() as f64 * 7.6 + 6.0;
        let until = more.iter().map(|fault| fault.until.unwrap_or(self.now)).max();
        let end = self.x(until.unwrap_or(self.now)).min(self.width - RIGHT);
        let x = (end - width - 3.0).max(self.x(first.from).max(self.left + 2.0));
        let bounds = [x, self.layout.faults + FAULT_ROW, width, 12.0];
        self.surface.rectangle(Pen::new(&self.palette.warn), bounds);
        self.surface.text(Pen::new(&self.palette.panel), &text, x + 3.0, bounds[1] + 10.0);
        // A line is hit before the areas around it.
        self.shapes.push((Outline::Line([x, bounds[1] + 6.0, x + width, bounds[1] + 6.0]), Subject::Faults(more)));
    }

    pub(super) fn first_difference(&mut self) {
        let Some(at) = (self.scene.first_difference).filter(|at| (self.from..=self.until).contains(at)) else {
            return;
        };
        let (x, top, y) = (self.x(at), self.layout.axis, self.layout.violations);
        let pen = Pen::new(&self.palette.warn);
        self.surface.rectangle(pen, [x - 0.75, top, 1.5, y + 13.0 - top]);
        let next = self.event_index.violations.first().filter(|(then, _)| *then >= at);
        let right = next.map_or(f64::MAX, |(then, _)| self.x(*then)).min(self.width - RIGHT);
        self.text_within(pen, "the edit decides", x + 4.0, y + 10.0, right - x - 12.0);
    }

    pub(super) fn violations(&mut self) {
        let event_index = self.event_index;
        let (from, until) = (self.from, self.until);
        let y = self.layout.violations;
        let palette = self.palette;
        let inside = event_index.violations.iter().filter(|(at, _)| (from..=until).contains(at));
        let mut any = false;
        for (at, text) in inside {
            any = true;
            let x = self.x(*at);
            let pen = Pen::new(&palette.bad);
            self.surface.rectangle(pen.faded(0.5), [x - 0.75, self.layout.axis, 1.5, y - self.layout.axis]);
            self.surface.rectangle(pen, [x - 4.0, y, 8.0, 13.0]);
            self.text_within(pen, text, x + 8.0, y + 10.0, self.width - RIGHT - x - 12.0);
            self.area([x - 4.0, y, 8.0, 13.0], Subject::Violation(*at, text.clone()));
        }
        let left = self.x(self.event_index.first()).max(self.left);
        let right = self.x(self.now).min(self.width - RIGHT);
        if !any && let Some((_, text)) = event_index.violations.iter().find(|(at, _)| *at < from) {
            self.text_within(Pen::new(&palette.bad), &format!("‹ {text}"), left + 4.0, y + 10.0, right - left - 8.0);
        } else if !any {
            let judged = self.scene.unjudged_since.map_or(right, |since| self.x(since).clamp(left, right.max(left)));
            if judged > left {
                self.surface.rectangle(Pen::new(&palette.ok).faded(0.35), [left, y + 6.0, judged - left, 1.5]);
            }
            if right > judged {
                self.text_within(
                    Pen::new(&palette.dim),
                    "not judged: click the verdict for the reason",
                    judged + 4.0,
                    y + 10.0,
                    right - judged,
                );
            }
        }
    }
}
