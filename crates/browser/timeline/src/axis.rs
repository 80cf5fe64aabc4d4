//! Maps instants to horizontal positions. In real time, distances are proportional. In warped time, instants keep a
//! least distance, so that each can be seen. In the order of events, each is one step after the one before.

use page_protocol::AxisMode;
use raft_core::Instant;

use crate::event_index::{EventIndex, Flight};
use crate::viewport::{Tick, Viewport};

/// The least distance between instants in warped time, in pixels.
const APART_PX: f64 = 20.0;
/// The distance between instants in the order of events, in pixels.
const STEP_PX: f64 = 26.0;
/// The most instants that are placed. No picture has room for more.
const KNOTS_MAX: usize = 4_096;

/// The positions of the instants in view.
#[derive(Clone, Debug)]
pub struct Axis {
    viewport: Viewport,
    /// Instants with their positions, both rising; empty in real time.
    knots: Vec<(Instant, f64)>,
}

impl Axis {
    /// Creates the axis for a view of a run. The right end of the view keeps its place while it follows the present,
    /// otherwise the left end.
    pub fn new(mode: AxisMode, viewport: Viewport, event_index: &EventIndex, now: Instant) -> Axis {
        let knots = match mode {
            AxisMode::Real => Vec::new(),
            AxisMode::Warped | AxisMode::Order => knots(mode, &viewport, event_index, now),
        };
        Axis { viewport, knots }
    }

    /// Returns the position of an instant, in pixels from the left.
    pub fn x(&self, at: Instant) -> f64 {
        let (Some(first), Some(last)) = (self.knots.first(), self.knots.last()) else {
            return self.viewport.x(at);
        };
        let per_us = 1.0 / self.viewport.us_per_px();
        let position = self.knots.partition_point(|(knot, _)| *knot <= at);
        match (position.checked_sub(1).map(|before| self.knots[before]), self.knots.get(position)) {
            (Some((before, x)), Some((after, next))) => {
                let part = at.since(before).0 as f64 / after.since(before).0.max(1) as f64;
                x + (next - x) * part
            }
            (None, _) => first.1 - first.0.since(at).0 as f64 * per_us,
            (_, None) => last.1 + at.since(last.0).0 as f64 * per_us,
        }
    }

    /// Returns the instant at a position.
    pub fn at(&self, x: f64) -> Instant {
        let (Some(first), Some(last)) = (self.knots.first(), self.knots.last()) else {
            return self.viewport.at(x);
        };
        let us_per_px = self.viewport.us_per_px();
        let position = self.knots.partition_point(|(_, knot)| *knot <= x);
        let us = match (position.checked_sub(1).map(|before| self.knots[before]), self.knots.get(position)) {
            (Some((before, from)), Some((after, to))) => {
                before.0 as f64 + after.since(before).0 as f64 * (x - from) / (to - from).max(1e-9)
            }
            (None, _) => first.0.0 as f64 - (first.1 - x) * us_per_px,
            (_, None) => last.0.0 as f64 + (x - last.1) * us_per_px,
        };
        Instant(us.max(0.0).round() as u64)
    }

    /// Returns the first and the last instant in view.
    pub fn ends(&self) -> (Instant, Instant) {
        (self.at(0.0), self.at(self.viewport.width_px()))
    }

    /// Returns the lines of the axis: at round numbers in real time, otherwise at instants.
    pub fn ticks(&self, apart_px: f64) -> Vec<Tick> {
        if self.knots.is_empty() {
            return self.viewport.ticks(apart_px);
        }
        let mut ticks = Vec::new();
        let mut free = 0.0;
        for (at, x) in self.knots.iter().filter(|(_, x)| (0.0..=self.viewport.width_px()).contains(x)) {
            if *x >= free {
                free = x + apart_px;
                ticks.push(Tick { x: *x, label: format!("{:.4}", at.0 as f64 / 1e6) });
            }
        }
        ticks
    }
}

/// Returns the instants of all events except routine ones, with their positions. It starts at the end of the view that keeps its place.
fn knots(mode: AxisMode, viewport: &Viewport, event_index: &EventIndex, now: Instant) -> Vec<(Instant, f64)> {
    let width = viewport.width_px();
    let step = |us: u64| match mode {
        AxisMode::Order => STEP_PX,
        _ => (us as f64 / viewport.us_per_px()).max(APART_PX),
    };
    let most = ((width / APART_PX) as usize + 2).min(KNOTS_MAX);
    if viewport.follows() {
        let end = viewport.x(now).min(width);
        let mut knots = vec![(now, end)];
        for at in instants_before(event_index, now, most) {
            let (after, x) = knots[knots.len() - 1];
            if x < 0.0 {
                break;
            }
            knots.push((at, x - step(after.since(at).0)));
        }
        knots.reverse();
        return knots;
    }
    let mut knots = vec![(viewport.start(), 0.0)];
    for at in instants_after(event_index, viewport.start(), most) {
        let (before, x) = knots[knots.len() - 1];
        if x > width {
            break;
        }
        if at > before {
            knots.push((at, x + step(at.since(before).0)));
        }
    }
    knots
}

/// Returns the next instants after `at`, rising and without duplicates; about `most` of each kind.
fn instants_after(event_index: &EventIndex, at: Instant, most: usize) -> Vec<Instant> {
    let window = event_index.window(&event_index.informative, at, Instant::NEVER);
    let both = |flight: Flight| [flight.sent, flight.ends];
    let mut all: Vec<Instant> = event_index.informative.from(window.start).take(most * 2).flat_map(both).collect();
    for marks in [&event_index.rare, &event_index.commits] {
        all.extend(marks.from(marks.before(at)).take(most).map(|mark| mark.at));
    }
    all.retain(|known| *known > at);
    all.sort_unstable();
    all.dedup();
    all
}

/// Returns the last instants before `at`, falling and without duplicates; about `most` of each kind.
fn instants_before(event_index: &EventIndex, at: Instant, most: usize) -> Vec<Instant> {
    let both = |flight: Flight| [flight.sent, flight.ends];
    let mut all: Vec<Instant> = event_index.informative.iter().rev().take(most * 2).flat_map(both).collect();
    for marks in [&event_index.rare, &event_index.commits] {
        all.extend(marks.iter().rev().take(most).map(|mark| mark.at));
    }
    all.retain(|known| *known < at);
    all.sort_unstable_by_key(|known| std::cmp::Reverse(*known));
    all.dedup();
    all
}
