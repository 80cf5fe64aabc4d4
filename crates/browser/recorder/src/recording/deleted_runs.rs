//! Deletes runs and restores them.
//!
//! Deleted runs stay in memory, up to a limit, until a person deletes them permanently.

use page_protocol::{LIVE, RunId};
use raft_core::Instant;

use super::{RUNS_MAX, Recording};
use crate::run::Run;

/// The memory limit for all deleted runs, in bytes. The latest deletion can be restored even if it exceeds this, and so can one that waits
/// for room.
const DELETED_BYTES_MAX: usize = 64 * 1024 * 1024;

/// A run that was deleted with its branches, and what the page showed at that moment.
pub struct Deleted {
    /// The run itself is the last one, after all that continue from it.
    pub runs: Vec<Run>,
    shown: RunId,
    pub(crate) at: Option<Instant>,
    /// Whether a person wanted to restore it while there were too many runs. It is then restored before later deletions: those make room for it.
    awaits_room: bool,
    /// The number of runs before the deletion. It can be undone up to this number, even above the limit.
    count_before: usize,
}

impl Deleted {
    fn bytes(&self) -> usize {
        self.runs.iter().map(Run::bytes).sum()
    }

    /// Reports whether the run continues from one of `other`, which must then be restored first.
    fn continues_from(&self, other: &Deleted) -> bool {
        let parent = self.runs.last().and_then(|run| run.branched_from);
        parent.is_some_and(|(parent, _)| other.runs.iter().any(|run| run.id == parent))
    }
}

impl Recording {
    /// Deletes a run and its branches, so that [`Recording::undelete`] can restore them.
    pub(super) fn delete(&mut self, run: RunId) {
        if run == LIVE {
            return self.notify("The live run cannot be deleted: it shows what your cluster does now.".to_owned());
        }
        let mut deleted = Deleted {
            runs: Vec::new(),
            shown: self.view.run,
            at: self.view.at,
            awaits_room: false,
            count_before: self.own_count(),
        };
        self.take_out_run(run, &mut deleted.runs);
        self.view.is_stale = true;
        if deleted.runs.is_empty() {
            return;
        }
        let waits = |last: &Deleted| last.awaits_room && !last.continues_from(&deleted);
        let waiting = usize::from(self.deleted.last().is_some_and(waits));
        self.deleted.insert(self.deleted.len() - waiting, deleted);
        while self.deleted.len() > 1 + waiting
            && self.deleted.iter().map(Deleted::bytes).sum::<usize>() > DELETED_BYTES_MAX
        {
            self.deleted.remove(0);
        }
    }

    /// Moves a run to `into`, after all runs that continue from it.
    fn take_out_run(&mut self, run: RunId, into: &mut Vec<Run>) {
        // The runs that lead to the live run stay when a run before them is deleted.
        let mut live_lineage = vec![LIVE];
        while let Some((parent, _)) = live_lineage.last().and_then(|id| self.runs.get(id)?.branched_from) {
            live_lineage.push(parent);
        }
        let branched_from = |known: &Run| known.branched_from.filter(|(parent, _)| *parent == run).map(|_| known.id);
        let branches: Vec<RunId> = self.runs.values().filter_map(branched_from).collect();
        for branch in branches.into_iter().filter(|id| !live_lineage.contains(id)) {
            self.take_out_run(branch, into);
        }
        let Some(taken) = self.runs.remove(&run) else { return };
        if self.view.run == run {
            let parent = taken.branched_from.map(|(parent, _)| parent);
            self.view.run = parent.filter(|parent| self.runs.contains_key(parent)).unwrap_or(LIVE);
        }
        into.push(taken);
    }

    /// Restores the latest deletion, or the one that waits for room, and shows what the page showed before it.
    pub(crate) fn undelete(&mut self) {
        let Some(mut deleted) = self.deleted.pop() else { return };
        let is_own = |run: &&Run| run.needs_room() && !run.is_empty_start();
        let needed = deleted.runs.iter().filter(is_own).count();
        let lacking = (self.own_count() + needed).saturating_sub(RUNS_MAX.max(deleted.count_before));
        if needed > 0 && lacking > 0 {
            deleted.awaits_room = true;
            self.deleted.push(deleted);
            return self.notify(format!(
                "The deleted runs do not fit: there are {} runs, and the maximum is {RUNS_MAX}. Delete {lacking} that you do not need, then \
                 undo again.",
                self.own_count()
            ));
        }
        let Deleted { runs, shown, at, awaits_room: _, count_before: _ } = deleted;
        self.runs.extend(runs.into_iter().map(|run| (run.id, run)));
        if self.runs.contains_key(&shown) {
            (self.view.run, self.view.at) = (shown, at);
        }
        self.view.is_stale = true;
    }

    /// Describes the latest deletion.
    pub(super) fn deleted_last(&self) -> Option<String> {
        let deleted = self.deleted.last()?;
        let (run, branches) = deleted.runs.split_last()?;
        let what = match run.branched_from {
            Some((_, at)) => format!("the branch from {:.3} s", at.0 as f64 / 1e6),
            None => "the run".to_owned(),
        };
        Some(match branches.len() {
            0 => format!("Deleted: {what}."),
            1 => format!("Deleted: {what}, and 1 branch of it."),
            count => format!("Deleted: {what}, and {count} branches of it."),
        })
    }
}
