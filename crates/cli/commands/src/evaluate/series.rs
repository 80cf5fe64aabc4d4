//! All turns of a scenario, with the means of their figures and how certain these are.

use std::collections::BTreeSet;

use hdrhistogram::Histogram;

use super::measurement::{Figure, Measurement, PARTS};
use super::scenario::Scenario;

/// Student's t for 95 % on both sides, by degrees of freedom from 1 on. For more than 30, the last value gives a slightly too wide range.
const STUDENT_95: [f64; 30] = [
    12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228, 2.201, 2.179, 2.160, 2.145, 2.131, 2.120,
    2.110, 2.101, 2.093, 2.086, 2.080, 2.074, 2.069, 2.064, 2.060, 2.056, 2.052, 2.048, 2.045, 2.042,
];

/// A mean with a range. If the evaluation is repeated with the same number of turns, its mean is in this range in 19 of 20 cases, provided that the turns differ
/// only by chance.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Estimate {
    pub(super) mean: f64,
    /// The range. `None` for a single turn.
    pub(super) interval: Option<(f64, f64)>,
}

impl Estimate {
    /// Returns the estimate for these numbers, or `None` without numbers.
    pub(super) fn of(numbers: &[f64]) -> Option<Estimate> {
        let count = numbers.len();
        if count == 0 {
            return None;
        }
        let mean = numbers.iter().sum::<f64>() / count as f64;
        let interval = (count > 1).then(|| {
            let variance = numbers.iter().map(|number| (number - mean).powi(2)).sum::<f64>() / (count - 1) as f64;
            let student = STUDENT_95[(count - 2).min(STUDENT_95.len() - 1)];
            // The factor 2 is there because both means vary: this one, and that of the repetition.
            let distance = student * (2.0 * variance / count as f64).sqrt();
            (mean - distance, mean + distance)
        });
        Some(Estimate { mean, interval })
    }
}

/// All turns of a scenario.
#[derive(Clone, Debug)]
pub(super) struct Series {
    pub(super) scenario: Scenario,
    pub(super) turns: Vec<Measurement>,
}

impl Series {
    /// Returns the estimate of a figure.
    pub(super) fn estimate(&self, figure: &Figure) -> Option<Estimate> {
        let numbers: Vec<f64> = self.turns.iter().filter_map(|turn| figure.of(turn)).collect();
        let Estimate { mean, interval } = Estimate::of(&numbers)?;
        // No figure can be negative.
        let interval = interval.map(|(low, high)| (low.max(0.0), high));
        Some(Estimate { mean, interval })
    }

    /// Returns how many times as large a figure is as that of another scenario.
    ///
    /// It compares the scenarios turn by turn, because a slow machine affects both in the same turn. It uses logarithms, because on that scale, twice and half are
    /// equally far from 1.
    pub(super) fn ratio(&self, figure: &Figure, other: &Series) -> Option<Estimate> {
        let pairs = self.turns.iter().zip(&other.turns);
        let ratios = pairs.map(|(mine, theirs)| Some((figure.of(mine)? / figure.of(theirs)?).ln()));
        let ratios: Option<Vec<f64>> = ratios.map(|ratio| ratio.filter(|ratio| ratio.is_finite())).collect();
        let Estimate { mean, interval } = Estimate::of(&ratios?)?;
        Some(Estimate { mean: mean.exp(), interval: interval.map(|(low, high)| (low.exp(), high.exp())) })
    }

    /// Returns the latencies of all turns together.
    pub(super) fn latencies(&self) -> Option<Histogram<u64>> {
        let (first, others) = self.turns.split_first()?;
        let mut all = first.latencies.clone();
        for turn in others {
            // This cannot fail, because all histograms have the same bounds.
            let _ = all.add(&turn.latencies);
        }
        Some(all)
    }

    /// Returns the length of a turn, in seconds.
    pub(super) fn seconds(&self) -> f64 {
        self.turns.first().map_or(1.0, |turn| turn.lasted.as_secs_f64())
    }

    /// Returns the middle of each part of a turn, in seconds.
    pub(super) fn middles(&self) -> impl Iterator<Item = f64> {
        let part = self.seconds() / PARTS as f64;
        (0..PARTS).map(move |position| (position as f64 + 0.5) * part)
    }

    /// Returns the answers a second in each part of a turn, as the mean of all turns.
    pub(super) fn answers_per_s(&self) -> Vec<f64> {
        let count = self.turns.len().max(1) as f64;
        let of_part = |part: usize| {
            let answers = self.turns.iter().map(|turn| {
                let lasts = turn.lasted.as_secs_f64() / PARTS as f64;
                turn.answered_in[part] / lasts
            });
            answers.sum::<f64>() / count
        };
        (0..PARTS).map(of_part).collect()
    }

    /// Returns the longest latency in each part of a turn, in milliseconds, as the median of all turns. 0: there was no answer.
    pub(super) fn slowest_ms(&self) -> Vec<f64> {
        let of_part = |part: usize| {
            let mut slowest: Vec<u64> = self.turns.iter().map(|turn| turn.slowest_in[part]).collect();
            slowest.sort_unstable();
            slowest.get(slowest.len() / 2).map_or(0.0, |us| *us as f64 / 1e3)
        };
        (0..PARTS).map(of_part).collect()
    }

    /// Returns the kinds of messages that the nodes sent.
    pub(super) fn kinds(&self) -> BTreeSet<&String> {
        self.turns.iter().flat_map(|turn| turn.counts.messages.keys()).collect()
    }

    /// Returns the messages of one kind a second, as the mean of all turns.
    pub(super) fn messages_per_s(&self, kind: &str) -> f64 {
        let per_s = self.turns.iter().map(|turn| {
            let count = turn.counts.messages.get(kind).copied().unwrap_or(0);
            count as f64 / turn.lasted.as_secs_f64()
        });
        per_s.sum::<f64>() / self.turns.len().max(1) as f64
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::evaluate::scenario::Cluster;

    /// Calculated manually: the numbers 1, 2 and 3 have the mean 2 and the deviation 1, and 4.303 · √(2/3) = 3.513.
    #[test]
    fn the_range_of_three_numbers_is_right() {
        let estimate = Estimate::of(&[1.0, 2.0, 3.0]).unwrap();
        let (low, high) = estimate.interval.unwrap();
        assert_eq!(estimate.mean, 2.0);
        assert!((low + 1.513).abs() < 1e-3 && (high - 5.513).abs() < 1e-3, "{low} {high}");
        assert_eq!(Estimate::of(&[7.0]).unwrap().interval, None);
        assert_eq!(Estimate::of(&[]), None);
    }

    /// Returns the answers a second over a turn in which the push that is due at a time is answered at `answer` of it.
    fn rates(pushes_per_s: u32, seconds: u64, answer: impl Fn(Duration) -> Duration) -> Vec<f64> {
        let cluster = Cluster { nodes: 3, storage: Default::default() };
        let (scenario, lasts) = (Scenario::of(cluster, pushes_per_s), Duration::from_secs(seconds));
        let mut turn = Measurement::new(lasts, pushes_per_s);
        for due in (0..scenario.pushes(lasts)).map(|push| scenario.due(push)) {
            turn.add_answer(due, answer(due));
        }
        let turns = vec![turn];
        Series { scenario, turns }.answers_per_s()
    }

    #[test]
    fn a_steady_rate_is_a_flat_line() {
        for rate in [1, 3, 7, 20, 50, 333, 400] {
            for seconds in [1, 3, 10, 61] {
                // The first part also has the time before the first answer.
                for shown in &rates(rate, seconds, |due| due + Duration::from_millis(3))[1..] {
                    let error = shown / f64::from(rate) - 1.0;
                    assert!(error.abs() < 1e-3, "{shown} for {rate} in {seconds} s");
                }
            }
        }
    }

    #[test]
    fn a_stall_is_a_gap_and_then_a_peak() {
        let stall = Duration::from_secs(5)..Duration::from_secs(6);
        let shown = rates(50, 10, |due| if stall.contains(&due) { stall.end } else { due });
        let rounded: Vec<f64> = shown[19..26].iter().map(|rate| rate.round()).collect();
        assert_eq!(rounded, [50.0, 0.0, 0.0, 0.0, 0.0, 250.0, 50.0]);
    }

    /// All numbers are drawn from the same distribution.
    #[test]
    fn nineteen_of_twenty_repetitions_are_in_the_range() {
        use rand::{Rng as _, SeedableRng as _};
        let mut random = rand::rngs::ChaCha8Rng::seed_from_u64(1);
        let mut five = || -> Vec<f64> {
            let mut normal = || (0..12).map(|_| random.next_u32() as f64 / f64::from(u32::MAX)).sum::<f64>();
            (0..5).map(|_| normal()).collect()
        };
        let inside = (0..2_000).filter(|_| {
            let (low, high) = Estimate::of(&five()).unwrap().interval.unwrap();
            (low..high).contains(&Estimate::of(&five()).unwrap().mean)
        });
        let inside = inside.count();
        assert!((1_860..1_940).contains(&inside), "{inside} of 2000");
    }
}
