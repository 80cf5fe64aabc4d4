//! [`RunFiles`]: opens runs from files and links, exports them, and saves them for the next visit.

mod boots;
mod earlier_runs;
mod exports;
mod opening;
mod passages;
mod persisted_runs;
mod replayed_run;
mod saved_runs;

use std::collections::VecDeque;

use page_protocol::Progress;

pub use boots::{Boot, Boots};
pub use exports::FilePart;
pub use exports::raft_events::RaftEvents;
pub(crate) use exports::raft_events::role_of;
pub(crate) use opening::Origin;
pub use opening::{OpenedRuns, add_opened, runs_of_link};
pub use passages::link_to_passage;
pub use replayed_run::{ReplayedRun, open_recording};
pub use saved_runs::{OPENED_BYTES_MAX, file_name, saved_run};

/// The files and links that are being read or written.
///
/// It adds opened runs to a [`Recording`](crate::Recording), and reads the runs to save from there. The host saves the files of
/// [`RunFiles::take_parts`].
#[derive(Default)]
pub struct RunFiles {
    opening: Option<opening::Opening>,
    /// The names and contents of further files to open, in order.
    files_to_open: VecDeque<(String, Vec<u8>, Origin)>,
    exports: exports::Exports,
    persisted_runs: persisted_runs::PersistedRuns,
}

impl RunFiles {
    /// Reports whether a file or link is being opened.
    pub(crate) fn is_opening(&self) -> bool {
        self.opening.is_some()
    }

    /// Reports whether a person waits for a file or link.
    pub(crate) fn is_busy(&self) -> bool {
        self.is_opening() || !self.exports.queue.is_empty()
    }

    /// Returns the progress of the file or link that is being opened.
    pub(crate) fn opening_progress(&self) -> Option<Progress> {
        self.opening.as_ref().map(|opening| opening.task.progress())
    }

    /// Returns the progress of the export that is being created.
    pub(crate) fn export_progress(&self) -> Option<Progress> {
        self.exports.queue.front().map(|export| export.task.progress())
    }
}
