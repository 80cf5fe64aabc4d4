//! The times from "a healthy majority exists" to the next commit.

use std::collections::BTreeMap;
use std::fmt;

use raft_core::Duration;
use serde::{Deserialize, Serialize};

/// The number of runs for each time, in milliseconds, rounded up.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommitTimes(BTreeMap<u64, u64>);

impl CommitTimes {
    /// Adds the time of one run.
    pub fn add(&mut self, time: Duration) {
        *self.0.entry(time.0.div_ceil(1_000)).or_default() += 1;
    }

    /// Adds the times of other runs.
    pub fn merge(&mut self, other: &CommitTimes) {
        for (ms, runs) in &other.0 {
            let sum = self.0.entry(*ms).or_default();
            *sum = sum.saturating_add(*runs);
        }
    }

    /// Returns the number of runs.
    pub fn runs(&self) -> u64 {
        self.0.values().fold(0, |sum, runs| sum.saturating_add(*runs))
    }

    /// Returns the time that this percentage of the runs did not exceed, in milliseconds.
    pub fn percentile_ms(&self, percent: u64) -> Option<u64> {
        let mut left = self.runs().saturating_mul(percent).div_ceil(100);
        self.0.iter().find_map(|(ms, runs)| {
            left = left.saturating_sub(*runs);
            (left == 0).then_some(*ms)
        })
    }
}

impl fmt::Display for CommitTimes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("from a healthy majority to the next commit: ")?;
        match [50, 99, 100].map(|percent| self.percentile_ms(percent)) {
            [Some(only), ..] if self.runs() == 1 => write!(f, "{only} ms"),
            [Some(median), Some(p99), Some(most)] => {
                write!(f, "median {median} ms, p99 {p99} ms, at most {most} ms, in {} runs", self.runs())
            }
            _ => f.write_str("not measured"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn merged_parts_have_the_percentiles_of_all_runs() {
        let mut parts = [CommitTimes::default(), CommitTimes::default()];
        for ms in 1..=200 {
            parts[ms as usize % 2].add(Duration(ms * 1_000 - 999));
        }
        let [mut all, other] = parts;
        all.merge(&serde_json::from_str(&serde_json::to_string(&other).unwrap()).unwrap());
        assert_eq!([50, 99, 100].map(|percent| all.percentile_ms(percent)), [100, 198, 200].map(Some));
        assert_eq!(CommitTimes::default().percentile_ms(50), None);
    }
}
