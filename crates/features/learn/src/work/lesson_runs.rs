//! Builds the run of a lesson.
//!
//! It is an ordinary branch, from a run that has only empty disks at instant 0, so its link is short. Each step builds
//! it again, only as far as the learner may see it. It ends with the lesson, unless the learner has added to it.

use lessons::Lesson;
use page_protocol::{LIVE, RunId};
use raft_core::Instant;
use recorder::Recording;
use recorder::recording::{cut, empty_start};
use recorder::run::Run;
use story::journal::Author;
use trace::{InProgress, SimulatedFault, UserAction};

use super::Learning;

impl Learning {
    /// Reports whether a run belongs to the open lesson. Actions never change such a run; they start a branch.
    pub(super) fn is_lesson_run(&self, id: RunId) -> bool {
        (self.open.as_ref()).is_some_and(|open| open.run == Some(id) || open.recorded.contains_key(&id))
    }

    pub(super) fn lesson_run<'a>(&self, recording: &'a Recording) -> Option<&'a Run> {
        recording.runs.get(&self.open.as_ref()?.run?)
    }

    /// Returns the first run of the lesson, if the learner has added no branch and no note.
    pub(crate) fn untouched_lesson_start(&self, recording: &Recording) -> Option<RunId> {
        let recorded = &self.open.as_ref()?.recorded;
        if let Some(first) = recorded.keys().next() {
            let forks: usize = recorded.keys().map(|id| recording.forks_of(*id).count()).sum();
            let has_same_notes =
                recorded.iter().all(|(id, notes)| recording.runs.get(id).is_some_and(|run| run.notes == *notes));
            return (has_same_notes && forks + 1 == recorded.len()).then_some(*first);
        }
        let run =
            self.lesson_run(recording).filter(|run| run.notes.is_empty() && recording.forks_of(run.id).count() == 0)?;
        recording.own_empty_start(run.id)
    }

    /// Removes the lesson's run, which is not shown, unless the learner has added to it.
    pub(super) fn discard_lesson_run(&mut self, recording: &mut Recording) {
        if let Some((start, open)) = self.untouched_lesson_start(recording).zip(self.open.as_ref()) {
            recording.runs.retain(|id, _| *id != start && Some(*id) != open.run && !open.recorded.contains_key(id));
            if recording.view.run == start {
                recording.view.run = LIVE;
            }
            recording.view.is_stale = true;
        }
    }

    /// Builds the lesson's run with these actions, and shows it. If that would change the past of a branch or a note,
    /// the old run stays beside the new one.
    pub(super) fn show_lesson_run(
        &mut self,
        recording: &mut Recording,
        actions: &[(Instant, UserAction)],
        end: Instant,
    ) {
        let replaced = self.lesson_run(recording).and_then(|old| {
            let done = &old.branch.as_ref()?.acts;
            let mut used = recording.forks_of(old.id).chain(old.notes.keys().copied());
            let keeps_them = used.all(|at| at <= end && up_to(done, at) == up_to(actions, at));
            keeps_them.then_some((old.branched_from?.0, old.id))
        });
        let Some(open) = &mut self.open else { return };
        let (start, id) = replaced.unwrap_or((RunId(recording.next_run), RunId(recording.next_run + 1)));
        recording.next_run = recording.next_run.max(id.0 + 1);
        let start = recording.runs.entry(start).or_insert_with(|| empty_start(&open.lesson.setup, start));
        let mut run = scripted_run(start, id, &open.lesson, actions, open.script.len(), end);
        run.notes = recording.runs.remove(&id).map(|old| old.notes).unwrap_or_default();
        run.is_in_lesson = true;
        open.run = Some(id);
        recording.adopt_lesson_runs();
        recording.runs.insert(id, run);
        recording.show(id);
    }
}

fn up_to(actions: &[(Instant, UserAction)], last: Instant) -> &[(Instant, UserAction)] {
    &actions[..actions.partition_point(|(at, _)| *at <= last)]
}

/// Returns the run of these actions. The first `scripted` ones are those of the file.
fn scripted_run(
    start: &Run,
    id: RunId,
    lesson: &Lesson,
    actions: &[(Instant, UserAction)],
    scripted: usize,
    end: Instant,
) -> Run {
    let mut run = Run::branch(start, id, Instant(0), Vec::new(), Some(InProgress::default()), lesson.setup.seed);
    run.name = cut(&lesson.about.title);
    for (position, (at, action)) in actions.iter().enumerate() {
        // In a dare, the learner also is the client of the prepared position.
        let is_call = matches!(action, UserAction::Simulate(SimulatedFault::Call(..)));
        let is_own = lesson.is_dare() && (position >= scripted || is_call);
        run.extend(*at);
        run.act_as(if is_own { Author::Person } else { Author::Lesson }, action);
    }
    run.extend(end);
    run
}
