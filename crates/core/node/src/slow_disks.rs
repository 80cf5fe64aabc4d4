//! Detects disks that are too slow for the timers on so many nodes that the cluster can stall (§5.6 of the Raft paper).

use std::fmt;

use raft_core::{Duration, Instant, NodeId};

/// Measures for how long too many disks were slow.
///
/// A node is slow if its flush takes at least the shortest election timeout. Slow nodes are too many if the others are not a majority.
/// Call [`SlowDisks::set`] after each flush; [`SlowDisks::seen`] returns the result.
#[derive(Clone, Debug, Default)]
pub struct SlowDisks {
    /// The slow nodes, in rising order, with the duration of the last flush.
    slow: Vec<(NodeId, Duration)>,
    /// The start of the current period with too many slow nodes.
    since: Option<Instant>,
    /// The total length of earlier periods.
    before: Duration,
    worst: Worst,
}

/// The largest values while too many nodes were slow.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Worst {
    nodes: usize,
    took: Duration,
}

/// A finding: so many nodes had slow disks that the others were not a majority.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SlowMajority {
    /// The largest number of nodes that were slow at once.
    pub nodes: usize,
    /// The number of all members.
    pub members: usize,
    /// The duration of the longest flush.
    pub took: Duration,
    /// The total time with too many slow nodes.
    pub lasted: Duration,
    /// The shortest election timeout.
    pub election_min: Duration,
}

impl SlowDisks {
    /// Records the duration of a node's last or current flush, if the node is slow. `None`: the node is fast enough, or does not run.
    /// `members` is the size of the cluster.
    #[inline]
    pub fn set(&mut self, now: Instant, members: usize, node: NodeId, took: Option<Duration>) {
        if took.is_some() || !self.slow.is_empty() {
            self.change(now, members, node, took);
        }
    }

    fn change(&mut self, now: Instant, members: usize, node: NodeId, took: Option<Duration>) {
        let position = self.slow.binary_search_by_key(&node, |(id, _)| *id);
        match (position, took) {
            (Ok(position), Some(took)) => self.slow[position].1 = took,
            (Err(position), Some(took)) => self.slow.insert(position, (node, took)),
            (Ok(position), None) => drop(self.slow.remove(position)),
            (Err(_), None) => return,
        }
        let others = members.saturating_sub(self.slow.len());
        if others > members / 2 {
            self.before = self.lasted(now);
            self.since = None;
            return;
        }
        self.since.get_or_insert(now);
        self.worst.nodes = self.worst.nodes.max(self.slow.len());
        let longest = self.slow.iter().map(|(_, took)| *took).max().unwrap_or_default();
        self.worst.took = self.worst.took.max(longest);
    }

    /// Returns since when too many nodes have been slow, or `None` if they are not.
    pub fn since(&self) -> Option<Instant> {
        self.since
    }

    /// Returns the largest values until now, or `None` if there were never too many slow nodes.
    pub fn seen(&self, now: Instant, members: usize, election_min: Duration) -> Option<SlowMajority> {
        (self.worst.nodes > 0).then(|| SlowMajority {
            nodes: self.worst.nodes,
            members,
            took: self.worst.took,
            lasted: self.lasted(now),
            election_min,
        })
    }

    fn lasted(&self, now: Instant) -> Duration {
        let present = self.since.map_or(Duration(0), |since| now.since(since));
        Duration(self.before.0.saturating_add(present.0))
    }
}

impl fmt::Display for SlowMajority {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let all = if self.nodes == self.members { "all" } else { "" };
        let some = format!("{} of {}", self.nodes, self.members);
        write!(
            f,
            "Disks are too slow for the timers: flushes of {} nodes take up to {} ms, and the shortest election timeout is {} ms. \
             Without the slow nodes there is no majority, so elections can fail and operations can wait. Longer timers help (Raft §5.6).",
            if all.is_empty() { &some } else { all },
            self.took.0.saturating_add(500) / 1_000,
            crate::text::decimal(self.election_min.as_millis_f64()),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(ms: u64) -> Option<Duration> {
        Some(Duration::from_millis(ms))
    }

    const MIN: Duration = Duration::from_millis(150);

    #[test]
    fn disks_count_as_too_slow_once_the_fast_nodes_are_no_majority() {
        for members in 1..=9 {
            let mut disks = SlowDisks::default();
            let majority = members / 2 + 1;
            for node in 1..=members {
                disks.set(Instant(node as u64), members, NodeId(node as u8), ms(200));
                let quick = members - node;
                assert_eq!(disks.since().is_some(), quick < majority, "{node} of {members}");
            }
        }
    }

    #[test]
    fn slow_periods_add_up_and_the_largest_values_are_reported() {
        let mut disks = SlowDisks::default();
        let mut set = |at: u64, node, took| disks.set(Instant(at * 1_000_000), 3, NodeId(node), took);
        set(1, 1, ms(160));
        set(2, 3, ms(200));
        set(4, 1, None);
        set(4, 1, None);
        set(10, 2, ms(900));
        set(11, 2, ms(300));
        let seen = disks.seen(Instant(13_000_000), 3, MIN).expect("two were slow");
        assert_eq!((seen.nodes, seen.took, seen.lasted), (2, Duration::from_millis(900), Duration::from_millis(5_000)));
        assert!(seen.to_string().contains("flushes of 2 of 3 nodes take up to 900 ms"), "{seen}");
        disks.set(Instant(13_000_000), 3, NodeId(3), None);
        assert_eq!(disks.since(), None);
        let later = disks.seen(Instant(90_000_000), 3, MIN).map(|seen| seen.lasted);
        assert_eq!(later, Some(Duration::from_millis(5_000)));
    }

    #[test]
    fn a_cluster_that_was_always_fast_enough_is_not_reported() {
        let mut disks = SlowDisks::default();
        disks.set(Instant(5), 5, NodeId(1), ms(160));
        disks.set(Instant(6), 5, NodeId(2), None);
        assert_eq!(disks.seen(Instant(1_000_000), 5, MIN), None);
    }
}
