//! Explains why a cluster cannot agree although its code is right: too many voters have lost their data, or its disks or
//! links are too slow for its timers.

use node::client::ANSWER_TIMEOUT_MAX;
use raft_core::Duration;

use super::{NodeSlot, World};
use crate::settings::Settings;

impl World<'_> {
    /// Returns why the cluster cannot be expected to agree, although all faults are over: no majority has its data,
    /// its timers are too short for its disks or links (§5.6), or its clients time out before its disks answer. Returns
    /// `None` if nothing excuses it.
    pub(crate) fn why_stalled(&self) -> Option<String> {
        let why = self.lost_majority().or_else(|| self.slow_disks_reason());
        why.or_else(|| self.timers_too_short())
    }

    /// Returns a reason if the timers are too short for the disks and links of the run, even without any fault.
    pub(crate) fn timers_too_short(&self) -> Option<String> {
        let settings = self.settings();
        let one_way = Duration(settings.delay_us + settings.jitter_us);
        if let Some(warning) = settings.timing.warning(one_way) {
            return Some(format!("the timers are too short for the links. {warning}"));
        }
        let flush = Duration(settings.flush_us.0);
        let takes = Duration(flush.0 + 2 * one_way.0);
        if takes >= ANSWER_TIMEOUT_MAX {
            return Some(format!(
                "the disks are too slow for the clients: every flush takes {:.0} ms or more, and a client retries after {} ms without an answer",
                flush.as_millis_f64(),
                ANSWER_TIMEOUT_MAX.as_millis_f64()
            ));
        }
        // A node flushes before it answers a vote or an append.
        let warning = settings.timing.warning(Duration(one_way.0 + settings.flush_us.1));
        warning.map(|warning| {
            format!("the timers are too short for the links and the disks together: each message waits for a flush. {warning}")
        })
    }

    /// Returns a reason if the disks are slower than the timers on so many nodes that the others are no majority.
    ///
    /// Only the present counts: all flushes of the run are that slow, or a slow one is still in progress. A disk that
    /// recovered excuses nothing.
    fn slow_disks_reason(&self) -> Option<String> {
        let Settings { timing, flush_us, .. } = &self.scenario.settings;
        let shortest = timing.election_min;
        let all_are_slow = flush_us.0 >= shortest.0;
        let takes = |slot: &NodeSlot| {
            let under_way = slot.disk.longest_under_way();
            if all_are_slow { under_way.max(Duration(flush_us.1)) } else { under_way }
        };
        let alive = || self.slots.iter().filter(|slot| !slot.lost);
        let slow = alive().filter(|slot| takes(slot) >= shortest).count();
        let longest = alive().map(takes).max().unwrap_or_default();
        let (members, quick) = (self.slots.len(), alive().count() - slow);
        let some = if slow == members { "all".to_owned() } else { format!("{slow} of {members}") };
        (slow > 0 && quick <= members / 2).then(|| {
            format!(
                "the disks of {some} nodes are slower than the timers: a flush takes up to {:.0} ms, and the shortest election \
                 timeout is {} ms",
                longest.as_millis_f64(),
                shortest.as_millis_f64()
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use raft_core::{Instant, NodeId};

    use super::*;
    use crate::fault::{Fault, FaultSpec};
    use crate::fault_kind::FaultKinds;
    use crate::scenario::Scenario;
    use crate::settings::ScenarioOptions;

    /// Slow disks excuse nothing after they have recovered.
    #[test]
    fn only_disks_that_are_slow_now_are_an_excuse() {
        let options = ScenarioOptions {
            nodes: Some(3),
            seconds: Some(5),
            faults: Some(FaultKinds::default()),
            ..ScenarioOptions::default()
        };
        let mut scenario = Scenario::drawn(1, options);
        let slow = |node| Fault {
            at: Instant(1_000_000),
            lasts: Duration::from_millis(1_000),
            what: FaultSpec::OutlastingFlush { node: NodeId(node), us: 900_000 },
        };
        for nodes in [1, 2] {
            scenario.faults = (1..=nodes).map(slow).collect();
            let mut world = World::new(&scenario).unwrap();
            world.run_until(Instant(900_000), |_| false).unwrap();
            assert_eq!(world.why_stalled(), None);
            world.run_until(Instant(1_500_000), |_| false).unwrap();
            assert_eq!(world.why_stalled().is_some(), nodes == 2, "{nodes} of 3");
            world.run_until(Instant(5_000_000), |_| false).unwrap();
            let seen = world.slow_disks.seen(world.now, 3, scenario.settings.timing.election_min);
            assert_eq!(seen.is_some(), nodes == 2);
            assert_eq!(world.why_stalled(), None);
        }
    }
}
