//! Saves branches, notes and opened runs for the next visit of the page, and restores them.
//!
//! The recorder saves them to the cluster's directory whenever they change, up to [`VISIT_BYTES_MAX`]: `run_file/visit.rs` has the format. Of
//! the live run, it saves the part around branches, notes and a new name. Nothing is written before the runs of the last visit are restored, so they
//! cannot be overwritten.
//!
//! Only a person deletes a saved run. One that cannot be restored stays in the file, and a new one that does not fit gets a notice.
//! If neither file can be read, the next file keeps their bytes in the same way. The page offers to delete what cannot be read.
//!
//! `lesson_start` names the first run of an open lesson that the learner has not changed. Its tree is not saved.

mod packing;
mod restoring;
mod trees;

use page_protocol::RunId;

use self::packing::{Packed, Packing, TreeFile};
use self::restoring::Reopened;
use self::trees::{Tree, trees_of};
use super::RunFiles;
use crate::recording::{FileCommand, Recording};
use crate::run_file::visit::{self, KeptRoot, VISIT_BYTES_MAX};
use crate::task::Task;

/// The state of saving and restoring.
pub(super) struct PersistedRuns {
    /// Whether the runs of the last visit are restored, or there were none. Nothing is saved before that.
    is_open: bool,
    opening: Option<Task<Reopened>>,
    writing: Option<(Vec<Tree>, Task<Packed>)>,
    /// The trees for which the last file was written, and the number of that file.
    written: Vec<Tree>,
    number: u64,
    /// Whether that file lacks a part of these trees.
    is_partial: bool,
    /// The number of the last file that the host reported as flushed.
    on_disk: u64,
    /// Whether the host is writing a file.
    is_under_way: bool,
    /// The last run files of the trees.
    files: Vec<TreeFile>,
    /// The saved runs that this visit has not restored. Each new file begins with them.
    unrestored: Vec<KeptRoot>,
    /// For each of these, whether it cannot be read. The others only lack room.
    is_unreadable: Vec<bool>,
    /// Whether the last file must be written again: it is gone, or a person has deleted its unreadable runs.
    is_outdated: bool,
    /// The limit for all run files together, in bytes.
    bytes_max: usize,
}

impl Default for PersistedRuns {
    fn default() -> PersistedRuns {
        PersistedRuns {
            is_open: false,
            opening: None,
            writing: None,
            written: Vec::new(),
            number: 0,
            is_partial: false,
            on_disk: 0,
            is_under_way: false,
            files: Vec::new(),
            unrestored: Vec::new(),
            is_unreadable: Vec::new(),
            is_outdated: false,
            bytes_max: VISIT_BYTES_MAX,
        }
    }
}

impl RunFiles {
    /// Lowers the limit for the runs that are saved for the next visit, in bytes.
    pub fn limit_saved_runs(&mut self, bytes_max: usize) {
        self.persisted_runs.bytes_max = bytes_max.min(VISIT_BYTES_MAX);
    }

    /// Continues to restore or to save runs. Returns whether more work remains.
    pub(crate) fn work_on_persisted_runs(&mut self, recording: &mut Recording, lesson_start: Option<RunId>) -> bool {
        if !recording.live().checked_run.has_started() {
            return false;
        }
        let persisted = &mut self.persisted_runs;
        if let Some(mut opening) = persisted.opening.take() {
            match opening.resume() {
                Some(reopened) => persisted.add_earlier_runs(recording, reopened, lesson_start),
                None => persisted.opening = Some(opening),
            }
            return true;
        }
        let Some((trees, mut writing)) = persisted.writing.take() else {
            return false;
        };
        match writing.resume() {
            Some(packed) => persisted.write(recording, trees, packed),
            None => persisted.writing = Some((trees, writing)),
        }
        true
    }

    /// Starts to save the runs for the next visit if they have changed since they were last saved.
    pub(crate) fn save_for_next_visit(&mut self, recording: &mut Recording, lesson_start: Option<RunId>) {
        let persisted = &mut self.persisted_runs;
        let is_busy = persisted.is_under_way || persisted.writing.is_some();
        if !persisted.is_open || is_busy || recording.rollback.home.is_none() {
            return;
        }
        let trees = trees_of(recording, lesson_start);
        if !std::mem::take(&mut persisted.is_outdated) && trees == persisted.written {
            return;
        }
        let packings: Vec<Packing> = trees.iter().map(|tree| Packing::of(recording, tree, &persisted.files)).collect();
        let taken: usize = persisted.unrestored.iter().map(|root| root.file.len()).sum();
        let bytes_max = persisted.bytes_max.saturating_sub(taken);
        let task = Task::new("the runs for the next visit", |yielder| async move {
            packing::pack(packings, bytes_max, &yielder).await
        });
        persisted.writing = Some((trees, task));
    }

    /// Has the runs saved again, because the site's data was cleared.
    pub(crate) fn save_runs_again(&mut self) {
        self.persisted_runs.is_outdated = true;
    }

    /// Handles the result of [`FileCommand::Keep`].
    pub(crate) fn kept(&mut self, recording: &mut Recording, outcome: Result<(), String>) {
        self.persisted_runs.is_under_way = false;
        match outcome {
            Ok(()) => self.persisted_runs.on_disk = self.persisted_runs.number,
            Err(why) => recording.notify(format!(
                "Branches and notes were not saved for your next visit: {why}. Save the run as a file to keep them."
            )),
        }
        recording.view.panel_is_stale = true;
    }

    /// Reports whether there are branches, notes or opened runs, and all of them are on the disk as they are.
    pub(crate) fn is_saved_for_next_visit(&self, recording: &Recording, lesson_start: Option<RunId>) -> bool {
        let persisted = &self.persisted_runs;
        persisted.is_open
            && !persisted.written.is_empty()
            && !persisted.is_partial
            && !persisted.is_outdated
            && persisted.on_disk == persisted.number
            && persisted.writing.is_none()
            && trees_of(recording, lesson_start) == persisted.written
    }
}

impl PersistedRuns {
    /// Has the host write the next file.
    fn write(&mut self, recording: &mut Recording, trees: Vec<Tree>, packed: Packed) {
        let Some(home) = recording.rollback.home.clone() else {
            return;
        };
        if packed.is_partial && !self.is_partial {
            recording.notify(
                "Your latest changes are not saved for your next visit, because the runs are too long. Save the run as a file to keep them."
                    .to_owned(),
            );
        }
        let mut roots = self.unrestored.clone();
        for (count, file) in packed.files.iter().enumerate() {
            let branched_from = recording.runs.get(&file.tree.root).and_then(|run| run.branched_from);
            let branched_from = branched_from.and_then(|(parent, at)| {
                let mut earlier = packed.files[..count].iter().enumerate().rev();
                let (root, run) = earlier.find_map(|(root, earlier)| Some((root, earlier.number_of(parent)?)))?;
                Some(((self.unrestored.len() + root) as u32, run, at))
            });
            roots.push(KeptRoot { branched_from, file: file.bytes.to_vec() });
        }
        // A failed write can have damaged its file, so the next one must not replace the other file.
        self.number = self.on_disk + 1;
        self.written = trees;
        self.files = packed.files;
        self.is_partial = packed.is_partial;
        self.is_under_way = true;
        recording.rollback.commands.push(FileCommand::Keep {
            home,
            number: self.number,
            bytes: visit::write(self.number, &roots),
        });
    }
}
