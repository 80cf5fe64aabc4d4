//! The share of client operations that clusters acknowledged while there were faults. A cluster that is mostly
//! unavailable exercises little of the code.

use std::fmt;

use crate::run::RunOutcome;

/// The smallest cluster that survives the loss of a node. Smaller ones are not counted.
const NODES_MIN: u8 = 3;

/// The share of acknowledged operations in each run.
#[derive(Clone, Debug, Default)]
pub struct AckRates {
    /// Each run's share in thousandths, with its seed.
    shares: Vec<(u64, u64)>,
}

impl AckRates {
    /// Adds a run, unless it has fewer than three nodes or no operations. It counts until a wipe leaves no working majority.
    pub fn add(&mut self, seed: u64, outcome: &RunOutcome) {
        let (asked, acknowledged) = outcome.served_until_loss.unwrap_or((outcome.asked, outcome.acknowledged));
        if outcome.nodes >= NODES_MIN
            && let Some(share) = (acknowledged * 1000).checked_div(asked)
        {
            self.shares.push((share, seed));
        }
    }

    /// Returns the share of the median run, in thousandths, or `None` without runs.
    pub fn median(&self) -> Option<u64> {
        let mut shares = self.shares.clone();
        shares.sort_unstable();
        shares.get(shares.len() / 2).map(|(share, _)| *share)
    }

    /// Reports whether the clusters served their clients: the median run acknowledged at least half of its operations,
    /// and every run at least a tenth.
    pub fn is_alive(&self) -> bool {
        self.median().is_none_or(|share| share >= 500) && self.least().is_none_or(|(share, _)| share >= 100)
    }

    /// Returns the lowest share, in thousandths, and its seed.
    pub fn least(&self) -> Option<(u64, u64)> {
        self.shares.iter().min().copied()
    }
}

impl fmt::Display for AckRates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let percent = |share: u64| share as f64 / 10.0;
        match (self.median(), self.least()) {
            (Some(median), Some((least, seed))) => write!(
                f,
                "acknowledged operations, in runs of three or more nodes: {:.1} % in the median run, {:.1} % in the worst (seed {seed})",
                percent(median),
                percent(least)
            ),
            _ => f.write_str("no run of three or more nodes had operations"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clusters_that_are_mostly_unavailable_are_noticed() {
        let service = |shares: &[u64]| AckRates { shares: shares.iter().copied().zip(0..).collect() };
        assert!(service(&[]).is_alive());
        assert!(service(&[100, 500, 900]).is_alive());
        assert!(!service(&[99, 500, 900]).is_alive(), "one run was mostly unavailable");
        assert!(!service(&[100, 499, 900]).is_alive(), "half of the runs were");
    }
}
