//! The axis of a timeline. An election takes milliseconds, and a log has hours. So the axis can shorten quiet times.

use observed::{Clock, Kind, Run};

/// A gap of this length is about as wide as the smallest one. Each tenfold of it adds the same width.
const SHORT_US: f64 = 500.0;
/// The share of the axis that stays in proportion to the time.
const REAL_SHARE: f64 = 0.25;

/// Maps instants to positions from 0 to 1, and back. It is linear between its knots.
pub(crate) struct Axis {
    knots: Vec<(i64, f64)>,
}

impl Axis {
    pub(crate) fn real(run: &Run) -> Axis {
        let (first, last) = run.span();
        Axis { knots: vec![(first, 0.0), (last.max(first + Clock::STEP_US), 1.0)] }
    }

    /// Returns an axis that gives room to changes of roles, to faults, and to these instants.
    pub(crate) fn shortened(run: &Run, instants: impl Iterator<Item = i64>) -> Axis {
        let [(first, _), (last, _)] = Axis::real(run).knots[..] else {
            unreachable!("a real axis has two knots");
        };
        let matters = |kind: &Kind| {
            matches!(kind, Kind::Role(_) | Kind::Start { .. } | Kind::Stop | Kind::Fault(_) | Kind::Failure(..))
        };
        let changes = run.events.iter().filter(|event| matters(&event.kind)).map(|event| event.at_us);
        let mut times: Vec<i64> = changes.chain(instants).chain([first, last]).collect();
        times.sort_unstable();
        times.dedup();
        let width = |pair: &[i64]| ((pair[1] - pair[0]) as f64 / SHORT_US).ln_1p();
        let (total, mut sum) = (times.windows(2).map(width).sum::<f64>(), 0.0);
        let later = times.windows(2).map(|pair| {
            sum += width(pair);
            let real = (pair[1] - first) as f64 / (last - first) as f64;
            (pair[1], (1.0 - REAL_SHARE) * sum / total + REAL_SHARE * real)
        });
        Axis { knots: [(first, 0.0)].into_iter().chain(later).collect() }
    }

    fn around(&self, is_before: impl Fn(&(i64, f64)) -> bool) -> [(i64, f64); 2] {
        let next = self.knots.partition_point(is_before).clamp(1, self.knots.len() - 1);
        [self.knots[next - 1], self.knots[next]]
    }

    pub(crate) fn position(&self, at_us: i64) -> f64 {
        let [(from_us, from), (to_us, to)] = self.around(|(knot_us, _)| *knot_us < at_us);
        from + (to - from) * (at_us - from_us) as f64 / (to_us - from_us) as f64
    }

    pub(crate) fn instant(&self, position: f64) -> i64 {
        let position = position.clamp(0.0, 1.0);
        let [(from_us, from), (to_us, to)] = self.around(|(_, knot)| *knot < position);
        from_us + ((to_us - from_us) as f64 * (position - from) / (to - from)).round() as i64
    }
}
