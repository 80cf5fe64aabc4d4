//! Shows an instant that the recorder has not reached yet, because the latest inputs of the nodes are still on their way.
//!
//! The page gets what is known, and gets it again as more inputs arrive. Requests and actions at such an instant wait until it is complete,
//! so the instant that is shown, named and sent is always the same one. If nothing arrives for [`PATIENCE_MS`], the known part counts as
//! complete, unless the host has announced the end of a node that it has not passed on yet. If the page asks for another run or
//! instant meanwhile, the waiting messages are handled first.

use page_protocol::{Answer, LIVE, Question, TeachRequest, ToRecorder, Waits};
use raft_core::{Instant, NodeId};

use super::Recording;

/// How long the recorder waits without any progress, in wall milliseconds. Time may stand still, or a node may be silent.
pub(super) const PATIENCE_MS: f64 = 1_500.0;

/// Everything that waits until the shown instant is complete.
#[derive(Debug, Default)]
pub(super) struct Pending {
    /// How far the live run is recorded, and since when it has not advanced, in wall milliseconds.
    progress: Option<(Instant, f64)>,
    /// The instant that counts as complete because nothing more arrived for it.
    given_up: Option<Instant>,
    /// Messages about the shown instant, in order.
    messages: Vec<ToRecorder>,
    /// The number and the answer of each [`Question::Look`] that was not answered yet.
    looks: Vec<(u32, Answer)>,
    /// The boots whose end was announced and is not recorded yet, each with the instant of its end.
    ending: Vec<(NodeId, u32, Instant)>,
}

impl Pending {
    /// Notes that the end of a boot will be recorded soon.
    pub(super) fn expect_end(&mut self, node: NodeId, boot: u32, at: Instant) {
        self.ending.push((node, boot, at));
    }

    /// Notes that the end of a boot is recorded.
    pub(super) fn ended(&mut self, node: NodeId, boot: u32) {
        self.ending.retain(|&(of, number, _)| (of, number) != (node, boot));
    }

    /// Reports whether the tape still shows a node as running that had ended by `at`.
    pub(super) fn lacks_end(&self, at: Instant) -> bool {
        self.ending.iter().any(|(.., ended)| *ended <= at)
    }
}

impl Recording {
    /// Reports whether more inputs can still arrive for the shown instant.
    pub(crate) fn is_incomplete(&self) -> bool {
        let Some(at) = self.view.at.filter(|at| self.pending.given_up != Some(*at)) else {
            return false;
        };
        // An instant before the last rollback is on the tape of an earlier run.
        let run = self.run_at(self.run_shown(), at);
        run.id == LIVE && (run.checked_run.tape.covered() < at || self.pending.lacks_end(at))
    }

    /// Shows an instant of the shown run, or the present of the live run, and answers when the instant is complete.
    pub(crate) fn look_and_answer(&mut self, number: u32, at: Option<Instant>) {
        let refused = at.and_then(|at| self.why_dropped(at));
        if refused.is_none() {
            if at.is_none() {
                self.show(LIVE);
            }
            self.look(at);
        }
        self.pending.looks.push((number, refused.map_or(Answer::Done, Answer::Refused)));
    }

    /// Stores the message for later if it is about the shown instant and that is incomplete. Returns whether it did.
    pub(crate) fn defer_if_incomplete(&mut self, message: &ToRecorder) -> bool {
        let is_about_it = match message {
            ToRecorder::Act(_) | ToRecorder::Teach(TeachRequest::Inspect(_)) => true,
            ToRecorder::Do(request) => request.is_about_the_instant(),
            ToRecorder::Ask { question, .. } => {
                matches!(question, Question::Settled | Question::RunFile)
                    || question.waits() == Waits::ForCompleteInstant
            }
            _ => false,
        };
        let waits = is_about_it && self.is_incomplete();
        if waits {
            self.pending.messages.push(message.clone());
        }
        waits
    }

    /// Has the next frame show the incomplete instant again, if more inputs may have arrived since the last one.
    pub(super) fn refresh_incomplete_instant(&mut self, wall_ms: f64) {
        if !self.is_incomplete() {
            self.view.is_stale |= self.pending.progress.take().is_some();
            return;
        }
        let covered = self.live().checked_run.tape.covered();
        match self.pending.progress {
            // The end arrives for certain, however busy the host is.
            Some((before, _)) if before == covered && self.view.at.is_some_and(|at| self.pending.lacks_end(at)) => {
                self.pending.progress = Some((covered, wall_ms));
            }
            Some((before, since_ms)) if before == covered => {
                if wall_ms - since_ms >= PATIENCE_MS {
                    self.view.at = Some(self.shown().1);
                    self.pending.given_up = self.view.at;
                    self.pending.progress = None;
                    self.view.is_stale = true;
                }
            }
            _ => {
                self.pending.progress = Some((covered, wall_ms));
                self.view.is_stale = true;
            }
        }
    }

    /// Returns the messages that have waited for the shown instant, in order, and forgets them.
    pub(crate) fn take_deferred(&mut self) -> Vec<ToRecorder> {
        std::mem::take(&mut self.pending.messages)
    }

    /// Answers the questions that have waited for the shown instant.
    pub(crate) fn answer_looks(&mut self) {
        for (number, answer) in std::mem::take(&mut self.pending.looks) {
            self.answer(number, answer);
        }
    }
}
