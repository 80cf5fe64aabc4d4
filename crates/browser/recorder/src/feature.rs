//! [`Feature`]: how a crate of `crates/features` works in the recorder.

use page_protocol::{Answer, Progress, Question, Request, RunId, ToRecorder};
use trace::UserAction;

use crate::files::RunFiles;
use crate::recording::{ActionFilter, Recording};

/// The recorder's half of a feature. It owns its state, and is given the [`Recording`] for each call.
///
/// The recorder offers each message to its features in turn, until one takes it. Every method does nothing by default.
pub trait Feature {
    /// Answers one of the feature's own questions, and returns `None` for all others: see [`Question::answer_with`].
    fn answer(&mut self, _recording: &mut Recording, _question: &Question) -> Option<Answer> {
        None
    }

    /// Handles a message that has no single answer, or returns it if it is for another feature.
    fn handle(&mut self, _recording: &mut Recording, _files: &mut RunFiles, message: ToRecorder) -> Option<ToRecorder> {
        Some(message)
    }

    /// Does a few milliseconds of long work. Returns whether more remains.
    fn work(&mut self, _recording: &mut Recording, _files: &mut RunFiles) -> bool {
        false
    }

    /// Returns the progress of long work that a person waits for.
    fn progress(&self) -> Option<Progress> {
        None
    }

    /// Cancels that work.
    fn cancel(&mut self, _recording: &mut Recording) {}

    /// Ends all unfinished work. A rollback makes it wrong, because it gives the runs other numbers.
    fn abandon(&mut self) {}

    /// Changes the shown instant or its story, before each frame. `wall_ms` is the page's wall clock.
    fn before_frame(&mut self, _recording: &mut Recording, _wall_ms: f64) {}

    /// Adds the feature's own results, after the shown instant of that frame.
    fn after_frame(&mut self, _recording: &mut Recording) {}

    /// Gets each action before it changes a run. Reports whether the feature has carried it out or refused it itself.
    fn takes(&mut self, _recording: &mut Recording, _action: &UserAction) -> bool {
        false
    }

    /// Reports whether a run must stay as it is. An action in such a run starts a new branch.
    fn protects(&self, _run: RunId) -> bool {
        false
    }

    /// Returns a run that need not be saved for the next visit, because the feature can compute it again.
    fn unsaved_run(&self, _recording: &Recording) -> Option<RunId> {
        None
    }

    /// Reports whether the feature asks a person to pick an instant on the timeline.
    fn awaits_instant(&self) -> bool {
        false
    }
}

/// All features of a recorder. There are none until their code has arrived.
#[derive(Default)]
pub(crate) struct Features(pub(crate) Vec<Box<dyn Feature>>);

impl Features {
    /// Handles a message for which [`needs_features`] holds.
    pub(crate) fn handle(&mut self, recording: &mut Recording, files: &mut RunFiles, message: ToRecorder) {
        let untaken = self.0.iter_mut().try_fold(message, |message, feature| feature.handle(recording, files, message));
        if let Some(ToRecorder::Ask { number, question }) = untaken {
            let answer = self.0.iter_mut().find_map(|feature| feature.answer(recording, &question));
            let refusal = || Answer::Refused("This page was built without that feature.".to_owned());
            recording.answer(number, answer.unwrap_or_else(refusal));
        }
    }

    pub(crate) fn work(&mut self, recording: &mut Recording, files: &mut RunFiles) -> bool {
        let mut has_more = false;
        for feature in &mut self.0 {
            has_more |= feature.work(recording, files);
        }
        has_more
    }

    pub(crate) fn is_busy(&self) -> bool {
        self.progress().is_some()
    }

    pub(crate) fn progress(&self) -> Option<Progress> {
        self.0.iter().find_map(|feature| feature.progress())
    }

    pub(crate) fn cancel(&mut self, recording: &mut Recording) {
        self.0.iter_mut().for_each(|feature| feature.cancel(recording));
    }

    pub(crate) fn abandon(&mut self) {
        self.0.iter_mut().for_each(|feature| feature.abandon());
    }

    /// Sends the shown instant with what belongs to it, and returns whether it has changed.
    pub(crate) fn send_instant(&mut self, recording: &mut Recording, wall_ms: f64) -> bool {
        self.0.iter_mut().for_each(|feature| feature.before_frame(recording, wall_ms));
        let was_stale = recording.send_instant(wall_ms);
        self.0.iter_mut().for_each(|feature| feature.after_frame(recording));
        was_stale
    }

    pub(crate) fn unsaved_run(&self, recording: &Recording) -> Option<RunId> {
        self.0.iter().find_map(|feature| feature.unsaved_run(recording))
    }

    pub(crate) fn awaits_instant(&self) -> bool {
        self.0.iter().any(|feature| feature.awaits_instant())
    }
}

impl ActionFilter for Features {
    fn takes(&mut self, recording: &mut Recording, action: &UserAction) -> bool {
        self.0.iter_mut().any(|feature| feature.takes(recording, action))
    }

    fn protects(&self, run: RunId) -> bool {
        self.0.iter().any(|feature| feature.protects(run))
    }
}

/// Reports whether a message is for the features.
pub(crate) fn needs_features(message: &ToRecorder) -> bool {
    use {Question as Q, Request as R};
    match message {
        ToRecorder::Learn(_) | ToRecorder::Teach(_) | ToRecorder::OpenFile { .. } | ToRecorder::OpenFoundRun { .. } => {
            true
        }
        ToRecorder::Do(request) => {
            matches!(request, R::PlayChanges | R::Export(_) | R::SaveState(_) | R::SaveActivity(_))
        }
        ToRecorder::Ask { question, .. } => {
            !matches!(question, Q::Look(_) | Q::Settled | Q::Timings | Q::Check { .. } | Q::UnusedClusters { .. })
        }
        _ => false,
    }
}

/// Reports whether a message comes from a person, and so must not overtake one that waits for the features.
pub(crate) fn keeps_order(message: &ToRecorder) -> bool {
    matches!(
        message,
        ToRecorder::Do(_)
            | ToRecorder::Act(_)
            | ToRecorder::Ask { .. }
            | ToRecorder::OpenLink(_)
            | ToRecorder::Timeline(_)
    )
}
