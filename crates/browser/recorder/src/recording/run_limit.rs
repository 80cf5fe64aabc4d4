//! Limits the number of runs, and tells a person how much room is left or missing.

use super::Recording;

/// The number of runs, including the live run, from which a person can add no more.
///
/// There can be more than these. A rollback needs its place only at the end of its work, a lesson always opens, and a reload restores what the
/// last visit had.
pub(crate) const RUNS_MAX: usize = 32;
/// A notice warns when only so many more runs fit.
const ROOM_WARNED: usize = 4;

impl Recording {
    /// Counts the runs that the page lists. A person cannot delete the others.
    fn listed_count(&self) -> usize {
        self.runs.keys().filter(|id| !self.is_empty_start(**id)).count()
    }

    /// Returns how many more runs fit.
    pub(crate) fn room(&self) -> usize {
        RUNS_MAX.saturating_sub(self.listed_count())
    }

    /// Checks that so many more runs fit, or returns a notice that says how many must go.
    pub(crate) fn require_room(&self, needed: usize) -> Result<(), String> {
        let count = self.listed_count();
        let lacking = (count + needed).saturating_sub(RUNS_MAX);
        if lacking == 0 {
            return Ok(());
        }
        Err(format!(
            "There are {count} runs, and the maximum is {RUNS_MAX}. Delete {lacking} that you do not need, then try again."
        ))
    }

    /// Warns once when a new branch leaves little room.
    pub(super) fn warn_of_limit(&mut self) {
        let is_near = self.room() <= ROOM_WARNED;
        if is_near && !self.has_warned_of_limit {
            self.notify(format!(
                "You are close to the maximum of {RUNS_MAX} runs. Each new branch is one more."
            ));
        }
        self.has_warned_of_limit = is_near;
    }
}
