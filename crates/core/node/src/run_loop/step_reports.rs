//! Decides whether a node reports after each flush. A replay of its inputs makes the same reports, so both give the same story.

use raft_core::Role;

/// The most such reports in a second of wall time. Under load, the page could not keep up with more.
const REPORTS_A_SECOND_MAX: u32 = 250;

/// Counts the flushes with news.
#[derive(Debug, Default)]
pub(super) struct StepReports {
    /// When the present second began, in wall milliseconds.
    since_wall_ms: f64,
    count: u32,
    /// Whether the second before had too many.
    was_busy: bool,
    /// The role at the last flush.
    role: Option<Role>,
}

impl StepReports {
    /// Counts a flush with news, and returns whether it gets a report of its own. A new role always does, or the story would say that a node
    /// still leads which has just stopped.
    pub(super) fn allows(&mut self, wall_ms: f64, role: Role) -> bool {
        if !(0.0..1_000.0).contains(&(wall_ms - self.since_wall_ms)) {
            *self = StepReports {
                since_wall_ms: wall_ms,
                count: 0,
                was_busy: self.count > REPORTS_A_SECOND_MAX,
                role: self.role,
            };
        }
        self.count = self.count.saturating_add(1);
        let has_new_role = self.role.replace(role) != Some(role);
        has_new_role || (!self.was_busy && self.count <= REPORTS_A_SECOND_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_node_reports_single_steps_again_after_a_calm_second() {
        let (mut reports, mut wall_ms) = (StepReports::default(), 0.0);
        let allowed = [20, 900, 900, 20, 20].map(|flushes| {
            wall_ms += 1_000.0;
            (0..flushes).filter(|_| reports.allows(wall_ms, Role::Leader)).count()
        });
        assert_eq!(allowed, [20, 250, 0, 0, 20]);
    }

    #[test]
    fn a_busy_node_reports_a_new_role() {
        let mut reports = StepReports::default();
        while reports.allows(0.0, Role::Leader) {}
        assert!(reports.allows(0.0, Role::Follower));
        assert!(!reports.allows(0.0, Role::Follower));
    }
}
