//! What the recorder needs of the parts that a replay does without: lessons, searches, explanations and exports.

use page_protocol::{Progress, Question, Request, RunId, ToRecorder};
use trace::UserAction;

use crate::files::RunFiles;
use crate::recording::{ActionFilter, Recording};

/// Those parts. The default of each method is what holds before any of them is used.
pub(crate) trait Tools: ActionFilter {
    /// Handles a message for which [`needs_tools`] holds.
    fn handle(&mut self, _recording: &mut Recording, _files: &mut RunFiles, _message: ToRecorder) {}

    /// Continues long work. Returns whether more remains.
    fn work(&mut self, _recording: &mut Recording, _files: &mut RunFiles) -> bool {
        false
    }

    /// Reports whether a person waits for long work.
    fn is_busy(&self) -> bool {
        false
    }

    /// Returns the progress of that work.
    fn progress(&self) -> Option<Progress> {
        None
    }

    /// Cancels that work.
    fn cancel(&mut self, _recording: &mut Recording) {}

    /// Ends the work that a rollback makes wrong.
    fn abandon(&mut self) {}

    /// Sends the shown instant with what belongs to it, and returns whether it has changed.
    fn send_instant(&mut self, recording: &mut Recording, wall_ms: f64) -> bool {
        recording.send_instant(wall_ms)
    }

    /// Returns the first run of the open lesson, unless a person has acted in it.
    fn untouched_lesson_start(&self, _recording: &Recording) -> Option<RunId> {
        None
    }

    /// Reports whether the open lesson asks for an instant.
    fn awaits_instant(&self) -> bool {
        false
    }
}

/// Stands in until the code of the tools has arrived.
pub(crate) struct NoTools;

impl Tools for NoTools {}

impl ActionFilter for NoTools {
    fn takes(&mut self, _: &mut Recording, _: &UserAction) -> bool {
        false
    }

    fn protects(&self, _: RunId) -> bool {
        false
    }
}

/// Reports whether a message is for the tools.
pub(crate) fn needs_tools(message: &ToRecorder) -> bool {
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

/// Reports whether a message comes from a person, and so must not overtake one that waits for the tools.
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
