//! Decides whether a node reports after each flush. A replay of its inputs makes the same reports, so both give the same story.

use raft_core::Role;

/// The most such reports in a second of wall time. That covers the usual load. The page could not keep up with the highest one.
const REPORTS_A_SECOND_MAX: f64 = 1_000.0;
/// So many more can come at once. With more, a row of quick calls would stay slow for longer.
const BURST_MAX: f64 = 100.0;

/// Counts the flushes with news.
#[derive(Debug, Default)]
pub(super) struct StepReports {
    /// The time of the last flush, in wall milliseconds.
    last_wall_ms: f64,
    /// The flushes that the rate has not made up for yet, up to twice the burst.
    excess: f64,
    /// The role at the last flush.
    role: Option<Role>,
}

impl StepReports {
    /// Counts a flush with news, and returns whether it gets a report of its own. A new role always does, or the story would say that a node
    /// still leads which has just stopped.
    pub(super) fn allows(&mut self, wall_ms: f64, role: Role) -> bool {
        let seconds = (wall_ms - std::mem::replace(&mut self.last_wall_ms, wall_ms)).abs() / 1_000.0;
        self.excess = (self.excess - seconds * REPORTS_A_SECOND_MAX).clamp(0.0, 2.0 * BURST_MAX) + 1.0;
        let has_new_role = self.role.replace(role) != Some(role);
        has_new_role || self.excess <= BURST_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_node_reports_single_steps_again_soon_after_its_load_has_ended() {
        let (mut reports, mut wall_ms) = (StepReports::default(), 0.0);
        let allowed = [20, 800, 8_000, 8_000, 20, 20].map(|flushes| {
            let allows = |_: &u32| {
                wall_ms += 1_000.0 / f64::from(flushes);
                reports.allows(wall_ms, Role::Leader)
            };
            (0..flushes).filter(allows).count()
        });
        assert_eq!(allowed, [20, 800, 113, 0, 18, 20]);
    }

    #[test]
    fn a_busy_node_reports_a_new_role() {
        let mut reports = StepReports::default();
        while reports.allows(0.0, Role::Leader) {}
        assert!(reports.allows(0.0, Role::Follower));
        assert!(!reports.allows(0.0, Role::Follower));
    }
}
