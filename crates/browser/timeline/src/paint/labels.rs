//! Draws labels beside the arrows. Labels are horizontal and between the lanes. Messages that were sent together share
//! one, and no label touches another.

use node::protocol::MessageSummary;
use raft_core::{Instant, NodeId, Term};

use super::Painter;
use crate::event_index::{Flight, FlightEnd, MarkKind};
use crate::layout::RIGHT;
use crate::subject::Subject;
use crate::surface::{Line, Pen, Surface};

/// The approximate width of a letter, in pixels.
const LETTER_PX: f64 = 6.8;
/// The height of a label, in pixels.
const HEIGHT_PX: f64 = 12.0;
/// The distance between an arrow and its label, in pixels.
const ASIDE_PX: f64 = 4.0;
/// The most commits in view that get a number.
const COMMITS_MAX: usize = 40;

/// A label: one for all messages that were sent at once, or for all answers to them.
struct Named {
    /// The importance; 0 is the highest.
    rank: u8,
    /// The sender and the time of sending. For answers: their receiver, and 0.
    group: (NodeId, Instant),
    term: Term,
    text: String,
    arrows: Vec<Line>,
    /// The first of the messages.
    flight: Flight,
}

impl<S: Surface> Painter<'_, S> {
    /// Draws the labels for which there is room.
    pub(super) fn labels(&mut self) {
        let flights = std::mem::take(&mut self.labelled);
        let arrows: Vec<Line> = flights.iter().map(|flight| self.ends(flight, flight.ends)).collect();
        let mut named = self.named(&flights, &arrows);
        named.sort_by_key(|named| named.rank);
        let mut taken = self.commit_labels();
        let panel = &self.palette.panel;
        for named in named {
            let Some(bounds) = self.free_bounds(&named, &arrows, &taken) else {
                continue;
            };
            let pen =
                if named.rank == 0 { Pen::new(&self.palette.ink) } else { Pen::new(self.palette.term(named.term)) };
            self.surface.text_on_lines(pen, panel, &named.text, bounds[0], bounds[1] + 9.0);
            self.area(bounds, Subject::Flight(named.flight));
            taken.push(bounds);
        }
    }

    /// Draws the indexes up to which leaders committed, beside their marks. Returns the areas of these labels.
    fn commit_labels(&mut self) -> Vec<[f64; 4]> {
        let commits = &self.event_index.commits;
        let first = commits.before(self.from);
        let window = first..commits.until(self.until).max(first);
        let mut taken: Vec<[f64; 4]> = Vec::new();
        if window.len() > COMMITS_MAX {
            return taken;
        }
        for mark in commits.range(window) {
            let MarkKind::Committed { to } = mark.kind else {
                continue;
            };
            let text = to.to_string();
            let (x, y) = (self.x(mark.at) + 5.0, self.layout.lane(mark.node) - 18.0);
            let bounds = [x, y, text.len() as f64 * LETTER_PX, HEIGHT_PX];
            if self.scene.shows(&mark) && taken.iter().all(|other| !overlap(bounds, *other)) {
                self.surface.text_on_lines(Pen::new(&self.palette.ok), &self.palette.panel, &text, x, y + 9.0);
                taken.push(bounds);
            }
        }
        taken
    }

    /// Returns all labels with their arrows.
    fn named(&self, flights: &[Flight], arrows: &[Line]) -> Vec<Named> {
        /// How many earlier labels are searched for messages that were sent at the same time.
        const NEAR: usize = 24;
        let mut all: Vec<Named> = Vec::new();
        for (flight, arrow) in flights.iter().zip(arrows) {
            let mut text = flight.summary.label();
            if text.is_empty() || !self.is_lit(flight) {
                continue;
            }
            // The answer of a learner completes no majority, so it has its own label.
            let is_answer = matches!(flight.summary, MessageSummary::Matched { .. })
                && self.event_index.voters(flight.to, flight.sent).contains(&flight.id.from);
            let rank = match (flight.end, &flight.summary) {
                (FlightEnd::Lost | FlightEnd::Held, _) => 0,
                (
                    _,
                    MessageSummary::Refused { .. }
                    | MessageSummary::StaleTerm { .. }
                    | MessageSummary::TimeoutNow { .. },
                ) => 1,
                (_, MessageSummary::RequestVote { .. } | MessageSummary::Vote { .. }) => 2,
                _ => 3,
            };
            match flight.end {
                FlightEnd::Lost => text.push_str(", lost"),
                FlightEnd::Held => text.push_str(", held"),
                _ => {}
            }
            let text = self.scene.translator.text(&text);
            let group = if is_answer { (flight.to, Instant(0)) } else { (flight.id.from, flight.sent) };
            let mut near = all.iter_mut().rev().take(NEAR);
            match near.find(|named| named.group == group && named.text == text) {
                Some(named) => named.arrows.push(*arrow),
                None => all.push(Named {
                    rank,
                    group,
                    term: flight.summary.term(),
                    text,
                    arrows: vec![*arrow],
                    flight: *flight,
                }),
            }
        }
        for named in &mut all {
            named.arrows.sort_by(|one, other| one[2].total_cmp(&other[2]));
            if named.group.1 == Instant(0) {
                // Of the answers, the one that completed the majority gets the label.
                let voters = self.event_index.voters(named.flight.to, named.flight.sent);
                let needed = voters.len() / 2 + usize::from(!voters.contains(&named.flight.to));
                let deciding = needed.clamp(1, named.arrows.len()) - 1;
                named.arrows = vec![named.arrows[deciding]];
            }
        }
        all
    }

    /// Returns an area where a label touches nothing, or else one where it covers a single arrow.
    fn free_bounds(&self, named: &Named, arrows: &[Line], taken: &[[f64; 4]]) -> Option<[f64; 4]> {
        let width = named.text.chars().count() as f64 * LETTER_PX;
        let now = self.x(self.scene.playhead.unwrap_or(self.now));
        let ends = [named.arrows.last(), named.arrows.first().filter(|_| named.arrows.len() > 1)];
        for crossed_max in [0, 1] {
            for &[x0, y0, x1, y1] in ends.into_iter().flatten() {
                for y in self.between_lanes(y0, y1, named.rank == 0) {
                    let slope = (x1 - x0) / (y1 - y0);
                    let x = x0 + (y - y0) * slope;
                    let aside = ASIDE_PX + slope.abs() * HEIGHT_PX / 2.0;
                    for left in [x + aside, x - aside - width] {
                        let bounds = [left, y - HEIGHT_PX / 2.0, width, HEIGHT_PX];
                        let is_inside = left > self.left + 2.0 && left + width < self.width - RIGHT;
                        let is_clear = is_inside
                            && !(left - 2.0..left + width + 2.0).contains(&now)
                            && taken.iter().all(|other| !overlap(bounds, *other))
                            && arrows.iter().filter(|arrow| crosses(**arrow, bounds)).take(crossed_max + 1).count()
                                <= crossed_max;
                        if is_clear {
                            return Some(bounds);
                        }
                    }
                }
            }
        }
        None
    }

    /// Returns up to two places between lanes that an arrow passes, starting from its beginning or from its end.
    fn between_lanes(&self, from: f64, to: f64, from_end: bool) -> impl Iterator<Item = f64> {
        let lanes: Vec<f64> = self.layout.members().iter().map(|node| self.layout.lane(*node)).collect();
        let mut middles: Vec<f64> = lanes.windows(2).map(|pair| (pair[0] + pair[1]) / 2.0).collect();
        middles.retain(|middle| (*middle - from) * (*middle - to) < 0.0);
        if (from > to) != from_end {
            middles.reverse();
        }
        middles.into_iter().take(2)
    }
}

fn overlap([x, y, width, height]: [f64; 4], other: [f64; 4]) -> bool {
    const APART_PX: f64 = 3.0;
    x < other[0] + other[2] + APART_PX
        && other[0] < x + width + APART_PX
        && y < other[1] + other[3]
        && other[1] < y + height
}

/// Reports whether a line passes through a rectangle. Lines are never horizontal, because every message goes to another lane.
fn crosses([x0, y0, x1, y1]: Line, [left, top, width, height]: [f64; 4]) -> bool {
    let (upper, lower) = (y0.min(y1).max(top), y0.max(y1).min(top + height));
    if upper >= lower || x0.min(x1) > left + width || x0.max(x1) < left {
        return false;
    }
    let at = |y: f64| x0 + (y - y0) / (y1 - y0) * (x1 - x0);
    let (one, other) = (at(upper), at(lower));
    one.min(other) <= left + width && one.max(other) >= left
}
