//! Says for people what a search for the highest throughput has found, and what the limit was.

use super::ramp::{LATENCY_MAX_MS, Limit, Ramp};
use super::text::shown;

/// Why the simulator has no result.
pub(super) const NOT_SIMULATED: &str = "The simulator has no highest throughput, because its nodes need no time to compute. Use --against processes to find it.";

impl Ramp {
    /// Explains the search.
    pub(super) fn method(&self) -> String {
        format!(
            "Each cluster got pushes of one item at a rising rate, for {} s at each rate. \
             It keeps up if it answers all pushes, and 99 % of them within {LATENCY_MAX_MS} ms. \
             The rate doubled until the cluster failed twice, and smaller steps then narrowed the gap to a tenth. \
             The search ran once, so its result has no range. The load generator is the program that sends the pushes.",
            shown(self.step_seconds)
        )
    }

    /// Returns the result in a few words, with its limit.
    pub(super) fn summary(&self) -> String {
        let name = self.cluster.name();
        let limit = match self.limit() {
            Limit::Cluster => ", limited by the cluster",
            Limit::Processors => ", limited by this machine's processors",
            Limit::OtherPrograms => ", slowed by other programs",
            Limit::LoadGenerator => ", limited by the load generator",
            Limit::Bound => ", the highest rate that can be tried",
            Limit::Unknown => "",
        };
        let Some(highest) = self.highest() else {
            return format!("{name}: too slow even at the lowest rate{limit}");
        };
        // More digits would only be noise.
        let unit = 10_f64.powf(highest.answers_per_s.log10().floor() - 2.0);
        let answers = shown((highest.answers_per_s / unit).round() * unit);
        let is_lower_bound = matches!(self.limit(), Limit::OtherPrograms | Limit::LoadGenerator | Limit::Bound);
        let at_least = if is_lower_bound { "at least " } else { "" };
        format!("{name}: {at_least}{answers} answers a second{limit}")
    }

    /// Says what happened at the lowest rate that failed, and what follows from it.
    pub(super) fn details(&self) -> String {
        let Some(failed) = self.first_failed() else {
            return "The cluster kept up with every rate. The items of a faster step would not fit into the queues."
                .to_owned();
        };
        let mut text = format!("The cluster fell behind at {} pushes a second: ", shown(failed.pushes_per_s.into()));
        text += &match failed.p99_ms {
            Some(ms) if failed.unanswered == 0 => format!("the 99th percentile of the latency was {} ms. ", shown(ms)),
            _ => format!("{} of them got no answer, or an error. ", shown(failed.unanswered as f64)),
        };
        if let Some(used) = failed.processors {
            let share = |busy: f64| (busy / used.available as f64 * 100.0).round();
            let [nodes, generator, others] = [used.all_nodes, used.load_generator, used.other_programs].map(share);
            text += &format!(
                "The nodes used {nodes} % of the machine's processor time, the load generator {generator} %, and other programs {others} %. "
            );
        }
        text + match self.limit() {
            Limit::Cluster => {
                "The load generator was on time, and processors were left. So the nodes were the limit: their disk, or the threads of the leader."
            }
            Limit::OtherPrograms => "Repeat the evaluation on a quiet machine.",
            Limit::Processors => "Nodes on machines of their own may reach more.",
            Limit::LoadGenerator => "The load generator was late or fully busy, so the cluster itself may reach more.",
            Limit::Bound | Limit::Unknown => {
                "This system does not report the processor time, so the limit may also have been the load generator."
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use server::config::StorageKind;

    use super::*;
    use crate::evaluate::ramp::Step;
    use crate::evaluate::scenario::Cluster;

    #[test]
    fn a_limit_outside_of_the_cluster_makes_the_figure_a_lower_bound() {
        let step = |pushes_per_s: u32, p99_ms, sent_late_ms| Step {
            pushes_per_s,
            answers_per_s: f64::from(pushes_per_s) - 12.0,
            p99_ms: Some(p99_ms),
            sent_late_ms,
            ..Step::default()
        };
        let ramp =
            |steps| Ramp { cluster: Cluster { nodes: 3, storage: StorageKind::Memory }, step_seconds: 1.0, steps };
        let good = step(16_000, 9.0, 0.0);
        for (steps, summary, details) in [
            (vec![good.clone()], "at least 16,000 answers a second, the highest rate", "would not fit"),
            (
                vec![good, step(17_000, 300.0, 200.0)],
                "at least 16,000 answers a second, limited by the load generator",
                "the cluster itself may reach more",
            ),
            (vec![step(250, 300.0, 0.0)], "too slow even at the lowest rate", "at 250 pushes a second"),
        ] {
            let ramp = ramp(steps);
            assert!(ramp.summary().contains(summary), "{}", ramp.summary());
            assert!(ramp.details().contains(details), "{}", ramp.details());
        }
    }
}
