//! The distribution of response times of a load, as the chart of the load generator shows it.

use std::ops::Range;

/// The range of response times that the chart shows, in milliseconds.
pub const SHOWN_MS: Range<f64> = 1.0..16_384.0;
/// The number of bars. Every second bar stands for twice the time.
const STEPS: usize = 28;

/// The share of all answers in each bar, fastest first. The first and the last bar also count everything beyond them.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Shares(Vec<f64>);

impl Shares {
    /// Returns the shares for `answers`: pairs of a response time in milliseconds and the number of answers that took
    /// so long.
    pub fn of(answers: impl IntoIterator<Item = (f64, u64)>) -> Shares {
        let mut counts = [0_u64; STEPS];
        for (took_ms, count) in answers {
            let step = 2.0 * (took_ms / SHOWN_MS.start).max(1.0).log2();
            counts[(step as usize).min(STEPS - 1)] += count;
        }
        let all = counts.iter().sum::<u64>().max(1);
        Shares(counts.map(|count| count as f64 / all as f64).to_vec())
    }

    /// Returns each bar: its range in milliseconds, and its share of all answers from 0 to 1.
    pub fn steps(&self) -> impl Iterator<Item = (Range<f64>, f64)> {
        let edge = |step: usize| SHOWN_MS.start * 2_f64.powf(step as f64 / 2.0);
        let spans = (0..).map(move |step| edge(step)..edge(step + 1));
        spans.zip(self.0.iter().copied())
    }

    /// Returns the share of the highest bar.
    pub fn most(&self) -> f64 {
        self.0.iter().copied().fold(0.0, f64::max)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_answer_is_in_the_step_of_its_time() {
        let shares = Shares::of([(0.0, 1), (1.3, 1), (1.5, 1), (100.0, 4), (1e9, 1)]);
        let filled: Vec<_> = shares.steps().filter(|(_, share)| *share > 0.0).collect();
        assert_eq!(filled.iter().map(|(_, share)| *share).sum::<f64>(), 1.0);
        assert_eq!(filled.iter().map(|(_, share)| *share).collect::<Vec<_>>(), [0.25, 0.125, 0.5, 0.125]);
        assert!(filled[2].0.contains(&100.0), "{filled:?}");
        assert!((filled[3].0.end - SHOWN_MS.end).abs() < 1e-6, "{filled:?}");
        assert_eq!(shares.most(), 0.5);
        assert_eq!(Shares::of([]).most(), 0.0);
    }
}
