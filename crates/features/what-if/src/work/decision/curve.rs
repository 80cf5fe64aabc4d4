//! Estimates the likelihood over time, and plans where further futures teach most.

use std::collections::BTreeMap;
use std::ops::Range;

use raft_core::Instant;
use timeline::Estimate;

use crate::messages::Rise;

/// The number of equal parts into which the first instants divide the time.
const FIRST_PARTS: u64 = 16;
/// The most instants at which futures begin.
const POINTS_MAX: usize = 64;
/// The number of futures in a batch, and at each instant in the end. Both ends of the steepest rise get
/// [`STEEPEST_WEIGHT`] times as many.
const BATCH: u32 = 25;
const FUTURES: u32 = 200;
const STEEPEST_WEIGHT: u32 = 4;
/// The least rise that is worth a name.
const RISE_MIN: f64 = 0.1;
/// The number of standard deviations for 95 % confidence.
const Z: f64 = 1.96;

/// The futures of all instants before an outcome.
///
/// Run the futures that [`Curve::plan`] returns, and pass their results to [`Curve::count`], in any order, until
/// [`Curve::is_finished`].
pub(super) struct Curve {
    /// The first instant, each later one at which something happened, and that of the outcome.
    instants: Vec<Instant>,
    /// The futures of some instants, by their positions. The outcome has none, because it is certain.
    points: BTreeMap<usize, Point>,
}

#[derive(Clone, Copy, Default)]
struct Point {
    planned: u32,
    tried: u32,
    hits: u32,
}

/// The likelihood at the instant with this position.
#[derive(Clone, Copy)]
struct Known {
    position: usize,
    estimate: Estimate,
    variance: f64,
}

impl Curve {
    /// Creates a curve without futures. `from` must be before `outcome`.
    pub(super) fn new(from: Instant, outcome: Instant, busy: impl Iterator<Item = Instant>) -> Curve {
        let mut instants: Vec<Instant> = busy.filter(|at| (from..outcome).contains(at)).collect();
        instants.extend([from, outcome]);
        instants.sort_unstable();
        instants.dedup();
        let last_us = outcome.since(from).0 - 1;
        let point = |part: u64| {
            let at = Instant(from.0 + last_us * part / FIRST_PARTS);
            (instants.partition_point(|known| *known <= at) - 1, Point::default())
        };
        let points = (0..=FIRST_PARTS).map(point).collect();
        Curve { instants, points }
    }

    /// Returns the instant and the numbers of the next futures, or `None` if no more are needed now.
    pub(super) fn plan(&mut self) -> Option<(Instant, Range<u32>)> {
        if let Some(position) = self.next_split() {
            self.points.insert(position, Point::default());
        }
        let weight = self.weights();
        let open = self.points.iter_mut();
        let open = open.filter(|(position, point)| point.planned < FUTURES * weight(**position));
        let (position, point) =
            open.min_by_key(|(position, point)| point.planned * STEEPEST_WEIGHT / weight(**position))?;
        point.planned += BATCH;
        Some((self.instants[*position], point.planned - BATCH..point.planned))
    }

    /// Adds futures that began at an instant. `hits` of them had the outcome.
    pub(super) fn count(&mut self, at: Instant, tried: u32, hits: u32) {
        let position = self.instants.binary_search(&at).ok();
        if let Some(point) = position.and_then(|position| self.points.get_mut(&position)) {
            point.tried += tried;
            point.hits += hits;
        }
    }

    /// Returns the number of futures that have run, and the number that will have run if no instant is added.
    pub(super) fn progress(&self) -> (u32, u32) {
        let weight = self.weights();
        let wanted = |(position, point): (&usize, &Point)| point.planned.max(FUTURES * weight(*position));
        let tried = self.points.values().map(|point| point.tried);
        (tried.sum(), self.points.iter().map(wanted).sum())
    }

    pub(super) fn is_finished(&self) -> bool {
        let (tried, wanted) = self.progress();
        tried >= wanted && self.next_split().is_none()
    }

    /// Reports whether each of the first instants has had futures. Before that, the curve has no shape.
    pub(super) fn has_shape(&self) -> bool {
        let last = self.points.get(&(self.instants.len() - 2));
        last.is_some_and(|point| point.tried > 0)
    }

    /// Reports whether any future has had the outcome.
    pub(super) fn has_hits(&self) -> bool {
        self.points.values().any(|point| point.hits > 0)
    }

    /// Returns the curve to draw. It has a step where nothing happened between two instants.
    pub(super) fn estimates(&self) -> Vec<Estimate> {
        let known = self.known();
        let mut estimates = Vec::from_iter(known.first().map(|first| first.estimate));
        for pair in known.windows(2) {
            let earlier = pair[0].estimate;
            let at = pair[1].estimate.at;
            estimates.extend((pair[1].position == pair[0].position + 1).then_some(Estimate { at, ..earlier }));
            estimates.push(pair[1].estimate);
        }
        estimates
    }

    /// Returns the rises that stand out from chance, the steepest first.
    pub(super) fn rises(&self) -> Vec<Rise> {
        self.placed_rises().into_iter().map(|(_, rise)| rise).collect()
    }

    /// Returns the same rises, each with the positions of its instants.
    fn placed_rises(&self) -> Vec<([usize; 2], Rise)> {
        let rise = |pair: &[Known]| {
            let earlier = pair[0];
            let later = pair[1];
            let rise = Rise {
                from: earlier.estimate.at,
                to: later.estimate.at,
                before: earlier.estimate.share,
                after: later.estimate.share,
                margin: Z * (earlier.variance + later.variance).sqrt(),
                is_one_step: later.position == earlier.position + 1,
            };
            (rise.height() >= rise.margin.max(RISE_MIN)).then_some(([earlier.position, later.position], rise))
        };
        let mut rises: Vec<_> = self.known().windows(2).filter_map(rise).collect();
        rises.sort_by(|(_, one), (_, other)| other.height().total_cmp(&one.height()));
        rises
    }

    /// Returns the middle of the highest rise that may still hide the steepest step, unless futures are on their way
    /// there.
    fn next_split(&self) -> Option<usize> {
        let rises = self.placed_rises();
        let steepest = rises.iter().find(|(_, rise)| rise.is_one_step);
        // A fall next to a step hides a part of its height.
        let least = steepest.map_or(0.0, |(_, rise)| rise.height() / 2.0);
        let is_open = |[from, to]: [usize; 2]| self.points.range(from + 1..to).next().is_none();
        let ([from, to], _) =
            (rises.iter()).find(|(ends, rise)| !rise.is_one_step && rise.height() >= least && is_open(*ends))?;
        (self.points.len() < POINTS_MAX).then_some((from + to) / 2)
    }

    /// Returns how many times the usual number of futures the instant at a position gets.
    fn weights(&self) -> impl Fn(usize) -> u32 + use<> {
        let steepest = self.placed_rises().first().map(|(ends, _)| *ends);
        move |position| match steepest {
            Some(ends) if ends.contains(&position) => STEEPEST_WEIGHT,
            _ => 1,
        }
    }

    /// Returns the instants that have had futures, and then the outcome if the curve reaches it.
    fn known(&self) -> Vec<Known> {
        let tried = self.points.iter().filter(|(_, point)| point.tried > 0);
        let mut known: Vec<Known> =
            tried.map(|(position, point)| point.known(*position, self.instants[*position])).collect();
        let position = self.instants.len() - 1;
        let at = self.instants[position];
        let share = 1.0;
        let range = (1.0, 1.0);
        known.extend(self.has_shape().then_some(Known {
            position,
            estimate: Estimate { at, share, range },
            variance: 0.0,
        }));
        known
    }
}

impl Point {
    /// Returns the share with Wilson's interval, and the variance of Agresti and Caffo for a difference. Both also hold
    /// near 0 and 1.
    fn known(self, position: usize, at: Instant) -> Known {
        let tried = f64::from(self.tried);
        let hits = f64::from(self.hits);
        let share = hits / tried;
        let middle = (hits + Z * Z / 2.0) / (tried + Z * Z);
        let half = Z * (hits * (1.0 - share) + Z * Z / 4.0).sqrt() / (tried + Z * Z);
        let range = ((middle - half).max(0.0), (middle + half).min(1.0));
        let padded = (hits + 1.0) / (tried + 2.0);
        Known { position, estimate: Estimate { at, share, range }, variance: padded * (1.0 - padded) / (tried + 2.0) }
    }
}
