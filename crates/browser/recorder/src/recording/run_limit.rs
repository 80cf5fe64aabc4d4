//! Limits the number of runs, and tells a person how much room is left or missing.
//!
//! Only a person's own runs count. A run that the page has computed as an answer, such as that of a verdict, needs no
//! room until the person adds something to it. The page keeps the latest few of those, because the same question brings
//! an older one back. The runs of the open lesson need no room, either.

use page_protocol::RunId;

use super::Recording;
use crate::run::Run;

/// The number of runs, including the live run, from which a person can add no more.
///
/// There can be more than these. A rollback needs its place only at the end of its work, a lesson can leave its run
/// behind, and a reload restores what the last visit had.
pub const RUNS_MAX: usize = 32;
/// A notice warns when only so many more runs fit.
const ROOM_WARNED: usize = 4;
/// The most computed runs that the page keeps without a reason.
const COMPUTED_MAX: usize = 8;

impl Run {
    /// Reports whether the page has computed this run, and the person has added no action, note or name.
    pub(crate) fn is_recomputable(&self) -> bool {
        self.is_computed && !self.is_acted_on && self.renamed_at.is_none() && self.notes.is_empty()
    }

    /// Reports whether this run counts towards the person's limit.
    pub(crate) fn needs_room(&self) -> bool {
        !self.is_recomputable() && !self.is_in_lesson
    }
}

impl Recording {
    /// Counts the person's own runs. The page does not list an empty start, so they could not delete one.
    pub(super) fn own_count(&self) -> usize {
        let is_own = |run: &&Run| !self.is_empty_start(run.id) && run.needs_room();
        self.runs.values().filter(is_own).count()
    }

    /// Drops the oldest computed runs beyond their limit. A run stays while it is shown, or while another run continues
    /// from it.
    pub fn drop_old_computed_runs(&mut self) {
        let is_needed = |id: RunId| id == self.view.run || self.forks_of(id).next().is_some();
        let spare = self.runs.values().rev().filter(|run| run.is_recomputable());
        let spare = spare.map(|run| run.id).filter(|id| !self.is_empty_start(*id));
        let old: Vec<_> = spare.skip(COMPUTED_MAX).filter(|id| !is_needed(*id)).collect();
        for id in old {
            if let Some(start) = self.own_empty_start(id) {
                self.runs.remove(&start);
            }
            self.runs.remove(&id);
            self.view.is_stale = true;
        }
    }

    /// Lets the runs that a lesson leaves behind count as the person's own.
    pub fn adopt_lesson_runs(&mut self) {
        let deleted = self.deleted.iter_mut().flat_map(|deleted| &mut deleted.runs);
        for run in self.runs.values_mut().chain(deleted) {
            run.is_in_lesson = false;
        }
    }

    /// Returns how many more runs fit.
    pub fn room(&self) -> usize {
        RUNS_MAX.saturating_sub(self.own_count())
    }

    /// Checks that so many more runs fit, or returns a notice that says how many must go.
    pub(crate) fn require_room(&self, needed: usize) -> Result<(), String> {
        let count = self.own_count();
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
            self.notify(format!("You are close to the maximum of {RUNS_MAX} runs. Each new branch is one more."));
        }
        self.has_warned_of_limit = is_near;
    }
}
