//! Creates, hides and deletes the run without events from which a lesson's run branches. Both can outlast the lesson, and come from files.

use lessons::Setup;
use page_protocol::{LIVE, RunId};
use raft_core::Instant;
use trace::tape::TAPE_BYTES_MAX;

use super::Recording;
use crate::run::Run;

/// The name of the run from which a lesson's run branches.
const EMPTY_START: &str = "Empty disks";

/// Returns a run that has nothing but the disks of a cluster at instant 0.
pub fn empty_start(setup: &Setup, id: RunId) -> Run {
    let mut run = Run::new(&setup.members(), id, EMPTY_START.to_owned(), TAPE_BYTES_MAX);
    run.record_all(setup.first_disks());
    run
}

impl Run {
    /// Reports whether this run is only the start of a lesson's run. The page does not list it.
    pub(crate) fn is_empty_start(&self) -> bool {
        self.id != LIVE && self.name == EMPTY_START && self.branch.is_none() && self.end() == Instant(0)
    }
}

impl Recording {
    /// Reports whether the run with this number is an empty start.
    pub fn is_empty_start(&self, id: RunId) -> bool {
        self.runs.get(&id).is_some_and(Run::is_empty_start)
    }

    /// Deletes a run. If it is that of a lesson, its instants mean nothing in the live run, so the present is shown.
    pub(crate) fn delete_with_empty_start(&mut self, id: RunId) {
        let (start, shown) = (self.own_empty_start(id), self.view.run);
        self.delete(start.unwrap_or(id));
        if start.is_some() && self.view.run != shown {
            self.look(None);
        }
    }

    /// Returns the empty start of a run if no other run needs it.
    pub fn own_empty_start(&self, id: RunId) -> Option<RunId> {
        let (parent, _) = self.runs.get(&id)?.branched_from?;
        (self.is_empty_start(parent) && self.forks_of(parent).count() == 1).then_some(parent)
    }

    /// Returns the instants at which other runs continue from a run. Deleted ones count, because they can be restored.
    pub fn forks_of(&self, id: RunId) -> impl Iterator<Item = Instant> {
        let all = self.runs.values().chain(self.deleted.iter().flat_map(|deleted| &deleted.runs));
        all.filter_map(move |run| run.branched_from.filter(|(parent, _)| *parent == id).map(|(_, at)| at))
    }
}
