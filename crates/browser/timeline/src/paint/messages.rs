//! Draws messages as arrows, and heartbeats as bars.

use node::protocol::MessageSummary;
use raft_core::{Instant, Term};

use super::shapes::{barrier, cross, densities, head};
use super::{BIN_PX, Painter};
use crate::event_index::{CompactList, Flight, FlightEnd};
use crate::layout::RIGHT;
use crate::scene::Outline;
use crate::subject::Subject;
use crate::surface::{Line, Pen, Surface};

/// The most messages that are drawn as arrows. Of more messages, a sample is drawn.
const ARROWS_MAX: usize = 500;
/// The most arrows in view that have heads.
const HEADED_MAX: usize = 500;
/// The most arrows in view that have labels.
const LABELLED_MAX: usize = 160;
/// The number of hues for terms.
const TERM_HUES: u64 = 5;
/// The opacity of messages outside of the highlighted cone.
const UNLIT: f64 = 0.13;

impl<S: Surface> Painter<'_, S> {
    /// Draws bars that show how many heartbeats were sent.
    pub(super) fn heartbeats(&mut self) {
        let bins = ((self.width - self.left - RIGHT) / BIN_PX).ceil().max(1.0) as usize;
        let counts = densities(bins, |bin| {
            let at = self.axis.at(bin as f64 * BIN_PX);
            self.event_index.routine.before(at)
        });
        let bottom = self.layout.heartbeats + 10.0;
        let pen = Pen::new(&self.palette.faint).faded(0.7);
        self.bars(&counts, bottom, 11.0, pen);
    }

    /// Draws messages with new information as arrows. Returns how many were left out.
    pub(super) fn messages(&mut self) -> usize {
        if self.scene.hidden.messages {
            return 0;
        }
        let mut left_out = 0;
        if self.scene.heartbeats {
            let (flights, more) = self.sampled(&self.event_index.routine);
            left_out += more;
            self.arrows(&flights, 0.5);
        }
        let (flights, more) = self.sampled(&self.event_index.informative);
        let alpha = if flights.len() > ARROWS_MAX / 2 { 0.5 } else { 0.95 };
        self.arrows(&flights, alpha);
        if flights.len() <= LABELLED_MAX {
            self.labelled = flights;
        }
        left_out + more
    }

    /// Returns the messages in view, or a sample if there are too many. Lost messages are always included.
    pub(super) fn sampled(&self, list: &CompactList<Flight>) -> (Vec<Flight>, usize) {
        /// The most messages that are examined to find lost ones.
        const LOOKED_AT_MAX: usize = 6_000;
        let window = self.event_index.window(list, self.from, self.until);
        let stride = window.len().div_ceil(ARROWS_MAX).max(1);
        let looked_at = stride.div_ceil((LOOKED_AT_MAX / ARROWS_MAX).max(1)).max(1);
        let mut flights = Vec::with_capacity(window.len().min(ARROWS_MAX * 2));
        let mut left_out = 0;
        for (flight, position) in list.range(window).step_by(looked_at).zip((0..).step_by(looked_at)) {
            // A member that is not recorded has no lane.
            if !self.layout.members().contains(&flight.to) {
                continue;
            }
            let is_in_view = flight.again.unwrap_or(flight.ends) >= self.from && self.scene.shows_flight(&flight);
            let is_sample = position % stride < looked_at;
            if is_in_view && (is_sample || flight.end != FlightEnd::Arrives) {
                flights.push(flight);
            } else if is_in_view {
                left_out += looked_at;
            }
        }
        (flights, left_out)
    }

    /// Reports whether a message is the thing under the pointer, one of its causes or one of its effects.
    pub(super) fn is_lit(&self, flight: &Flight) -> bool {
        let is = |subject: &Option<Subject>| matches!(subject, Some(Subject::Flight(this)) if this.id == flight.id);
        let is_related = self.cone.as_ref().is_none_or(|cone| cone.has_flight(flight));
        is_related || is(&self.scene.hovered) || is(&self.scene.chosen)
    }

    /// Returns the line of an arrow. The arrow of a message that does not arrive ends on the way.
    pub(super) fn ends(&self, flight: &Flight, ends: Instant) -> Line {
        let (x0, y0) = (self.x(flight.sent), self.layout.lane(flight.id.from));
        let (x1, y1) = (self.x(ends), self.layout.lane(flight.to));
        let part = match flight.end {
            FlightEnd::Arrives => 1.0,
            FlightEnd::Down => 0.94,
            FlightEnd::Held => 0.75,
            FlightEnd::Lost => 0.55,
            FlightEnd::Cut => 0.5,
        };
        [x0, y0, x0 + (x1 - x0) * part, y0 + (y1 - y0) * part]
    }

    pub(super) fn arrows(&mut self, flights: &[Flight], alpha: f64) {
        for hue in 0..TERM_HUES {
            let (mut lit, mut unlit, mut dashed) = (Vec::new(), Vec::new(), Vec::new());
            let mut light = Vec::new();
            let mut heads: Vec<[(f64, f64); 3]> = Vec::new();
            for flight in flights.iter().filter(|flight| flight.summary.term().0 % TERM_HUES == hue) {
                let line = self.ends(flight, flight.ends);
                if !self.is_lit(flight) {
                    unlit.push(line);
                    continue;
                }
                // A pre-vote binds nobody, so its line is lighter than that of a vote.
                match flight.summary {
                    MessageSummary::PreVote { .. } | MessageSummary::PreVoteAnswer { .. } => light.push(line),
                    _ => lit.push(line),
                }
                match flight.end {
                    // With so many arrows, heads would be invisible.
                    FlightEnd::Arrives if flights.len() > HEADED_MAX => {}
                    FlightEnd::Arrives => heads.push(head(line)),
                    FlightEnd::Cut => lit.push(barrier(line)),
                    _ => lit.extend(cross(line)),
                }
                if let Some(again) = flight.again {
                    let line = self.ends(flight, again);
                    dashed.push(line);
                    heads.push(head(line));
                }
            }
            let pen = Pen::new(self.palette.term(Term(hue))).faded(alpha);
            self.surface.lines(pen, &lit);
            self.surface.lines(pen.faded(alpha * 0.5), &light);
            self.surface.lines(pen.faded(UNLIT), &unlit);
            self.surface.lines(pen.dashed(), &dashed);
            let polygons: Vec<&[(f64, f64)]> = heads.iter().map(|head| &head[..]).collect();
            self.surface.polygons(pen, &polygons);
        }
        for flight in flights {
            let line = self.ends(flight, flight.ends);
            self.shapes.push((Outline::Line(line), Subject::Flight(*flight)));
        }
    }
}
