//! Finds the highest throughput of a cluster: raises the rate of pushes until the latency breaks.
//!
//! 1. The rate doubles until the cluster does not keep up.
//! 2. Further steps narrow the gap between the highest rate at which it kept up and the lowest at which it did not.
//!
//! A rate fails only if it fails twice, because one stall of the disk says nothing about the rate. The caller measures each step.

use serde::Serialize;

use super::scenario::Cluster;

/// A cluster keeps up if it answers all pushes, and 99 % of them within this time, in milliseconds. With less, a slow disk or a busy machine would end the search
/// long before the cluster is saturated.
pub(super) const LATENCY_MAX_MS: f64 = 250.0;
/// The first rate, in pushes a second.
const FIRST_RATE: u32 = 250;
/// The search ends when the rate that failed is at most so many times the rate that did not.
const PRECISION: f64 = 1.1;
/// Processors count as fully used from this share of their time on.
const BUSY: f64 = 0.85;
/// Other programs count as a disturbance from this share of the processors' time on.
const DISTURBING: f64 = 0.2;

/// The measurements at one rate.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(super) struct Step {
    pub(super) pushes_per_s: u32,
    /// The answers, divided by the time until the last one.
    pub(super) answers_per_s: f64,
    pub(super) p50_ms: Option<f64>,
    pub(super) p99_ms: Option<f64>,
    /// The number of pushes without an answer, or with an error.
    pub(super) unanswered: u64,
    /// The load generator sent 99 % of the pushes at most so much too late.
    pub(super) sent_late_ms: f64,
    /// The use of the processors, if the system reports it.
    pub(super) processors: Option<ProcessorUse>,
}

/// How many processors were busy in a step, on average.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub(super) struct ProcessorUse {
    pub(super) available: usize,
    pub(super) load_generator: f64,
    pub(super) all_nodes: f64,
    pub(super) busiest_node: f64,
    /// 0 if the system does not report it.
    pub(super) other_programs: f64,
}

impl Step {
    pub(super) fn keeps_up(&self) -> bool {
        self.unanswered == 0 && self.p99_ms.is_some_and(|ms| ms <= LATENCY_MAX_MS)
    }

    /// Returns the reason why this step failed.
    fn limit(&self) -> Limit {
        if self.sent_late_ms > LATENCY_MAX_MS / 2.0 {
            return Limit::LoadGenerator;
        }
        let Some(used) = self.processors else {
            return Limit::Unknown;
        };
        let available = used.available as f64;
        if used.load_generator >= BUSY && used.load_generator > used.busiest_node {
            Limit::LoadGenerator
        } else if used.load_generator + used.all_nodes + used.other_programs < BUSY * available {
            Limit::Cluster
        } else if used.other_programs >= DISTURBING * available {
            Limit::OtherPrograms
        } else {
            Limit::Processors
        }
    }
}

/// The reason why the throughput was not higher.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Limit {
    /// The nodes fell behind, although the load generator was on time and processors were left.
    Cluster,
    /// The nodes and the load generator together used all processors.
    Processors,
    /// All processors were busy, in good part with other programs.
    OtherPrograms,
    /// The load generator was late, or needed a whole processor and more than any node.
    LoadGenerator,
    /// The cluster kept up with the highest rate whose items fit into the queues.
    Bound,
    /// The load generator was on time, but the system does not report the use of the processors.
    Unknown,
}

impl Limit {
    /// Returns the name for programs.
    pub(super) fn key(self) -> &'static str {
        match self {
            Limit::Cluster => "cluster",
            Limit::Processors => "processors",
            Limit::OtherPrograms => "other_programs",
            Limit::LoadGenerator => "load_generator",
            Limit::Bound => "bound",
            Limit::Unknown => "unknown",
        }
    }
}

/// A finished search for the highest throughput of a cluster.
#[derive(Clone, Debug)]
pub(super) struct Ramp {
    pub(super) cluster: Cluster,
    /// The length of a step.
    pub(super) step_seconds: f64,
    /// The last step at each rate, by rising rate.
    pub(super) steps: Vec<Step>,
}

/// Tries rates up to `rate_max`, and returns the last step at each, by rising rate. Returns `None` as soon as `measure` does.
///
/// # Errors
/// `measure` fails.
pub(super) fn search(
    rate_max: u32,
    mut measure: impl FnMut(u32) -> Result<Option<Step>, String>,
) -> Result<Option<Vec<Step>>, String> {
    let mut steps = Vec::new();
    while let Some(rate) = next_rate(&steps, rate_max) {
        let mut step = measure(rate)?;
        if step.as_ref().is_some_and(|step| !step.keeps_up()) {
            step = measure(rate)?;
        }
        let Some(step) = step else { return Ok(None) };
        steps.push(step);
        steps.sort_by_key(|step| step.pushes_per_s);
    }
    Ok(Some(steps))
}

/// Returns the rate to try after these steps, or `None` if the search is finished.
fn next_rate(steps: &[Step], rate_max: u32) -> Option<u32> {
    if steps.is_empty() {
        return Some(FIRST_RATE.min(rate_max));
    }
    let reached = steps.iter().rfind(|step| step.keeps_up())?.pushes_per_s;
    let Some(failed) = steps.iter().find(|step| !step.keeps_up()) else {
        return (reached < rate_max).then(|| reached.saturating_mul(2).min(rate_max));
    };
    let gap = f64::from(failed.pushes_per_s) / f64::from(reached);
    // Tens are easier to read, and much finer than the precision.
    (gap > PRECISION).then(|| (f64::from(reached) * gap.sqrt() / 10.0).round() as u32 * 10)
}

impl Ramp {
    /// Returns the step with the most answers among those in which the cluster kept up.
    pub(super) fn highest(&self) -> Option<&Step> {
        let kept_up = self.steps.iter().filter(|step| step.keeps_up());
        kept_up.max_by(|one, other| one.answers_per_s.total_cmp(&other.answers_per_s))
    }

    /// Returns the step with the lowest rate at which the cluster did not keep up.
    pub(super) fn first_failed(&self) -> Option<&Step> {
        self.steps.iter().find(|step| !step.keeps_up())
    }

    pub(super) fn limit(&self) -> Limit {
        self.first_failed().map_or(Limit::Bound, Step::limit)
    }
}

#[cfg(test)]
mod tests {
    use server::config::StorageKind;

    use super::*;

    const RATE_MAX: u32 = 1_000_000;

    /// Returns a step of a cluster that can answer `capacity` pushes a second.
    fn step_of(capacity: u32, rate: u32) -> Step {
        Step {
            pushes_per_s: rate,
            answers_per_s: rate.min(capacity).into(),
            p99_ms: Some(if rate <= capacity { 5.0 } else { 500.0 }),
            ..Step::default()
        }
    }

    fn ramp(mut measure: impl FnMut(u32) -> Step) -> Ramp {
        Ramp {
            cluster: Cluster { nodes: 3, storage: StorageKind::Log },
            step_seconds: 1.0,
            steps: search(RATE_MAX, |rate| Ok(Some(measure(rate)))).unwrap().unwrap(),
        }
    }

    #[test]
    fn every_capacity_is_found_within_a_tenth_in_few_steps_despite_a_stall() {
        let capacities = std::iter::successors(Some(FIRST_RATE), |capacity| Some(capacity + capacity / 23));
        for capacity in capacities.take_while(|capacity| *capacity < RATE_MAX) {
            for stalled in 0..20 {
                let mut count = 0;
                let found = ramp(|rate| {
                    count += 1;
                    step_of(if count == stalled { 0 } else { capacity }, rate)
                });
                let highest = found.highest().unwrap().answers_per_s;
                let share = highest / f64::from(capacity);
                assert!((1.0 / PRECISION..=1.0).contains(&share), "{highest} of {capacity}");
                assert!(found.first_failed().unwrap().pushes_per_s > capacity);
                assert!(count <= 11 + (capacity / FIRST_RATE).ilog2(), "{count} for {capacity}");
            }
        }
    }

    #[test]
    fn a_cluster_that_never_or_always_keeps_up_ends_the_search() {
        let slow = ramp(|rate| step_of(FIRST_RATE - 1, rate));
        assert_eq!((slow.steps.len(), slow.highest()), (1, None));
        let fast = ramp(|rate| step_of(u32::MAX, rate));
        assert_eq!(fast.highest().unwrap().pushes_per_s, RATE_MAX);
        assert_eq!(fast.limit(), Limit::Bound);
    }

    #[test]
    fn fast_answers_do_not_hide_missing_ones() {
        let found = ramp(|rate| Step { unanswered: u64::from(rate > 1_000), ..step_of(u32::MAX, rate) });
        assert_eq!(found.highest().unwrap().pushes_per_s, 1_000);
    }

    #[test]
    fn an_interrupted_search_has_no_result() {
        let found = search(RATE_MAX, |rate| Ok((rate < 1_000).then(|| step_of(u32::MAX, rate))));
        assert_eq!(found, Ok(None));
    }

    #[test]
    fn the_cluster_is_called_the_limit_only_if_nothing_else_was() {
        let used = |available, load_generator, all_nodes, busiest_node| {
            Some(ProcessorUse { available, load_generator, all_nodes, busiest_node, other_programs: 0.0 })
        };
        let disturbed =
            |available| used(available, 0.2, 0.6, 0.3).map(|used| ProcessorUse { other_programs: 1.1, ..used });
        for (sent_late_ms, processors, limit) in [
            (1.0, disturbed(2), Limit::OtherPrograms),
            (1.0, disturbed(4), Limit::Cluster),
            (1.0, used(8, 0.5, 2.0, 1.0), Limit::Cluster),
            (1.0, used(8, 1.0, 3.0, 1.9), Limit::Cluster),
            (200.0, used(8, 0.5, 2.0, 1.0), Limit::LoadGenerator),
            (1.0, used(8, 1.0, 1.0, 0.6), Limit::LoadGenerator),
            (1.0, used(2, 0.4, 1.5, 0.7), Limit::Processors),
            (200.0, None, Limit::LoadGenerator),
            (1.0, None, Limit::Unknown),
        ] {
            let found = ramp(|rate| Step { sent_late_ms, processors, ..step_of(3_000, rate) });
            assert_eq!(found.limit(), limit, "{sent_late_ms} {processors:?}");
        }
    }
}
