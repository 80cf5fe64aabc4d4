//! Draws the names of the rows. A node's name also shows its role at the shown instant.

use raft_core::{Instant, NodeId, Role};
use trace::NonVoter;

use super::Painter;
use super::shapes::{circle, sides};
use crate::layout::LEFT;
use crate::surface::{Line, Pen, Surface};

/// The horizontal position of a node's number, in pixels.
const BADGE_X: f64 = 18.0;
/// The radius of the circle around it, in pixels.
const BADGE_RADIUS: f64 = 8.5;

impl<S: Surface> Painter<'_, S> {
    pub(super) fn names(&mut self) {
        let layout = self.layout.clone();
        for (name, y) in [
            ("seconds", layout.axis - 8.0),
            ("term", layout.term + 11.0),
            ("clients", layout.clients + 12.0),
            ("heartbeats", layout.heartbeats + 9.0),
            ("faults", layout.faults + 10.0),
            ("guarantees", layout.violations + 11.0),
        ] {
            self.name(name, y);
        }
        self.node_names();
    }

    /// Draws the name of a row if there is room for names.
    pub(super) fn name(&mut self, name: &str, y: f64) {
        if !self.is_narrow() {
            self.text(Pen::new(&self.palette.dim), name, 10.0, y);
        }
    }

    /// Reports whether there is only room for numbers.
    pub(super) fn is_narrow(&self) -> bool {
        self.left < LEFT
    }

    pub(super) fn node_names(&mut self) {
        let layout = self.layout.clone();
        for &node in layout.members() {
            self.node_name(node, layout.lane(node));
        }
    }

    /// Draws the node's number in its shape on the ring: filled for the leader, dashed for a node that is down.
    fn node_name(&mut self, node: NodeId, y: f64) {
        let palette = self.palette;
        let visible = if self.scene.shows_node(node) { 1.0 } else { 0.4 };
        // If the view shows another time, the node has its role at that time.
        let at = self.scene.playhead.unwrap_or(self.now).clamp(self.from, self.until.max(self.from));
        let span = self.event_index.span_at(node, at);
        let member = span.filter(|span| span.non_voter != Some(NonVoter::Outside));
        let colour = member.map_or(&palette.faint[..], |span| palette.term(span.term));
        let role = span.map(|span| span.role);
        let pen = Pen::new(colour).faded(visible);
        let around = circle(BADGE_X, y, BADGE_RADIUS.min(self.layout.lane_height / 2.0 - 0.5));
        if role == Some(Role::Leader) {
            self.surface.polygons(pen, &[&around]);
        } else {
            let every = if role.is_some() { 1 } else { 2 };
            let sides: Vec<Line> = sides(&around).step_by(every).collect();
            self.surface.lines(pen.wide(1.4), &sides);
        }
        let number = if role == Some(Role::Leader) { &palette.panel } else { colour };
        let digits = node.0.to_string();
        let left = BADGE_X - digits.len() as f64 * 3.5;
        self.surface.text(Pen::new(number).faded(visible), &digits, left, y + 4.0);
        if self.is_narrow() {
            return;
        }
        let word = match span {
            // The whole word would reach into the lane.
            Some(span) if span.role == Role::PreCandidate => "pre-vote".to_owned(),
            Some(span) => span.word(),
            // Nothing is known about the time before the recording, or before the node was added.
            None if self.event_index.is_empty() || at < self.event_index.first_of(node) => return,
            None if self.event_index.spans(node, Instant(0), at).next().is_none() => "not started".to_owned(),
            None if self.event_index.is_outside(node, at) => "stopped".to_owned(),
            None => "crashed".to_owned(),
        };
        let ink = if role == Some(Role::Leader) { &palette.ink } else { &palette.dim };
        self.text(Pen::new(ink).faded(visible), &word, 31.0, y + 4.0);
    }
}
