//! Builds the run of a lesson.
//!
//! It is an ordinary branch, from a run that has only empty disks at instant 0, so its link is short. Each step builds
//! it again, only as far as the learner may see it. It ends with the lesson, unless the learner has added to it.

use lessons::{Lesson, Setup};
use raft_core::Instant;
use trace::protocol::{LIVE, RunId};
use trace::tape::TAPE_BYTES_MAX;
use trace::{InProgress, UserAction};

use super::{Recorder, cut};
use crate::run::Run;

/// The name of the run from which a lesson's run branches.
const EMPTY_START: &str = "Empty disks";

impl Recorder {
    /// Reports whether a run belongs to the open lesson. Actions never change such a run; they start a branch.
    pub(super) fn is_lesson_run(&self, id: RunId) -> bool {
        (self.learning.open.as_ref()).is_some_and(|open| open.run == Some(id) || open.recorded.contains_key(&id))
    }

    pub(super) fn lesson_run(&self) -> Option<&Run> {
        self.runs.get(&self.learning.open.as_ref()?.run?)
    }

    /// Reports whether a run is only the start of a lesson's run. The page does not list it.
    pub(super) fn is_empty_start(&self, id: RunId) -> bool {
        let is_empty = |run: &Run| run.name == EMPTY_START && run.branch.is_none() && run.end() == Instant(0);
        id != LIVE && self.runs.get(&id).is_some_and(is_empty)
    }

    /// Deletes a run. If it is that of a lesson, its instants mean nothing in the live run, so the present is shown.
    pub(super) fn delete_with_empty_start(&mut self, id: RunId) {
        let (start, shown) = (self.own_empty_start(id), self.view.run);
        self.delete(start.unwrap_or(id));
        if start.is_some() && self.view.run != shown {
            self.look(None);
        }
    }

    /// Returns the empty start of a run if no other run needs it.
    pub(super) fn own_empty_start(&self, id: RunId) -> Option<RunId> {
        let (parent, _) = self.runs.get(&id)?.branched_from?;
        (self.is_empty_start(parent) && self.forks_of(parent).count() == 1).then_some(parent)
    }

    /// Returns the first run of the lesson, if the learner has added no branch and no note.
    pub(super) fn untouched_lesson_start(&self) -> Option<RunId> {
        let recorded = &self.learning.open.as_ref()?.recorded;
        if let Some(first) = recorded.keys().next() {
            let forks: usize = recorded.keys().map(|id| self.forks_of(*id).count()).sum();
            let has_same_notes = recorded
                .iter()
                .all(|(id, notes)| self.runs.get(id).is_some_and(|run| run.notes == *notes));
            return (has_same_notes && forks + 1 == recorded.len()).then_some(*first);
        }
        let run = self
            .lesson_run()
            .filter(|run| run.notes.is_empty() && self.forks_of(run.id).count() == 0)?;
        self.own_empty_start(run.id)
    }

    /// Returns the instants at which other runs continue from a run. Deleted ones count, because they can be restored.
    fn forks_of(&self, id: RunId) -> impl Iterator<Item = Instant> {
        let all = self
            .runs
            .values()
            .chain(self.deleted.iter().flat_map(|deleted| &deleted.runs));
        all.filter_map(move |run| run.branched_from.filter(|(parent, _)| *parent == id).map(|(_, at)| at))
    }

    /// Removes the lesson's run, which is not shown, unless the learner has added to it.
    pub(super) fn discard_lesson_run(&mut self) {
        if let Some((start, open)) = self.untouched_lesson_start().zip(self.learning.open.as_ref()) {
            self.runs
                .retain(|id, _| *id != start && Some(*id) != open.run && !open.recorded.contains_key(id));
            self.view.compared = self.view.compared.filter(|other| self.runs.contains_key(other));
            if self.view.run == start {
                self.view.run = LIVE;
            }
            self.view.is_stale = true;
        }
    }

    /// Builds the lesson's run with these actions, and shows it. If that would change the past of a branch or a note,
    /// the old run stays beside the new one.
    pub(super) fn show_lesson_run(&mut self, actions: &[(Instant, UserAction)], end: Instant) {
        let replaced = self.lesson_run().and_then(|old| {
            let done = &old.branch.as_ref()?.acts;
            let mut used = self.forks_of(old.id).chain(old.notes.keys().copied());
            let keeps_them = used.all(|at| at <= end && up_to(done, at) == up_to(actions, at));
            keeps_them.then_some((old.branched_from?.0, old.id))
        });
        let Some(open) = &mut self.learning.open else { return };
        let (start, id) = replaced.unwrap_or((RunId(self.next_run), RunId(self.next_run + 1)));
        self.next_run = self.next_run.max(id.0 + 1);
        let start = self
            .runs
            .entry(start)
            .or_insert_with(|| empty_start(&open.lesson.setup, start));
        let mut run = scripted_run(start, id, &open.lesson, actions, end);
        run.notes = self.runs.remove(&id).map(|old| old.notes).unwrap_or_default();
        open.run = Some(id);
        self.runs.insert(id, run);
        self.show(id);
        self.compare(None);
    }
}

fn up_to(actions: &[(Instant, UserAction)], last: Instant) -> &[(Instant, UserAction)] {
    &actions[..actions.partition_point(|(at, _)| *at <= last)]
}

pub(super) fn empty_start(setup: &Setup, id: RunId) -> Run {
    let mut run = Run::new(&setup.members(), id, EMPTY_START.to_owned(), TAPE_BYTES_MAX);
    run.record_all(setup.empty_disks());
    run
}

pub(super) fn scripted_run(
    start: &Run,
    id: RunId,
    lesson: &Lesson,
    actions: &[(Instant, UserAction)],
    end: Instant,
) -> Run {
    let mut run = Run::branch(
        start,
        id,
        Instant(0),
        Vec::new(),
        Some(InProgress::default()),
        lesson.setup.seed,
    );
    run.name = cut(&lesson.about.title);
    for (at, action) in actions {
        run.extend(*at);
        run.act(action);
    }
    run.extend(end);
    run
}
