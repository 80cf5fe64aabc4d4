//! Answers a question about the present only when the tape has everything that the page showed when it asked.
//!
//! The page hears of a step from the node itself, so it is ahead of the replay: by up to a second while the cluster is idle. Without this
//! wait, the answer could contradict the value that a person has clicked.

use page_protocol::{LIVE, Seen, ToRecorder, Waits};
use raft_core::{Instant, NodeId};

use super::Recording;
use super::pending_instant::PATIENCE_MS;

/// The questions that wait for the replay.
#[derive(Debug, Default)]
pub(super) struct PendingQuestions {
    /// What the page had seen at the latest question.
    seen: Seen,
    messages: Vec<ToRecorder>,
    /// What the tape lacked at the last frame, and since when, in wall milliseconds.
    progress: Option<(Lag, f64)>,
}

/// What the tape lacks of that which the page has seen. The default is nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct Lag {
    /// The number of segments that have not arrived.
    segments: u64,
    /// The earliest step that has arrived and is not replayed.
    step: Option<Instant>,
    /// Whether the tape shows a node as running that has ended.
    lacks_end: bool,
}

impl Recording {
    /// Notes what the page has seen of the nodes. Its next question is about that.
    pub(crate) fn note_seen(&mut self, seen: Seen) {
        self.questions.seen = seen;
    }

    /// Stores the message for later if it asks about the present and the replay is behind. Returns whether it did.
    pub(crate) fn defer_if_behind(&mut self, message: &ToRecorder) -> bool {
        let is_about_nodes =
            matches!(message, ToRecorder::Ask { question, .. } if question.waits() >= Waits::ForReplay);
        let waits = is_about_nodes && self.view.run == LIVE && self.view.at.is_none() && self.lag() != Lag::default();
        if waits {
            self.questions.messages.push(message.clone());
        }
        waits
    }

    /// Reports whether a question waits for the replay.
    pub(crate) fn has_waiting_question(&self) -> bool {
        !self.questions.messages.is_empty()
    }

    /// Returns the waiting questions if the replay has caught up, and forgets them.
    pub(crate) fn take_questions(&mut self) -> Vec<ToRecorder> {
        if !self.has_waiting_question() || self.lag() != Lag::default() {
            return Vec::new();
        }
        self.questions.progress = None;
        std::mem::take(&mut self.questions.messages)
    }

    /// Stops waiting for inputs if none of them has come for [`PATIENCE_MS`]. An announced end arrives for certain, so that wait stays.
    pub(super) fn give_up_missing_inputs(&mut self, wall_ms: f64) {
        if !self.has_waiting_question() {
            return;
        }
        let lag = self.lag();
        match self.questions.progress {
            Some((before, since_ms)) if before == lag && wall_ms - since_ms < PATIENCE_MS => {}
            Some((before, _)) if before == lag => self.questions.seen = Seen::default(),
            _ => self.questions.progress = Some((lag, wall_ms)),
        }
    }

    /// Stops waiting for the segments of a boot, because it has ended.
    pub(super) fn forget_seen(&mut self, node: NodeId, boot: u32) {
        let segments = &mut self.questions.seen.segments;
        segments.retain(|&(of, number, _)| (of, number) != (node, boot));
    }

    fn lag(&self) -> Lag {
        let Seen { at, segments } = &self.questions.seen;
        let missing = |&(node, boot, posted): &(NodeId, u32, u32)| {
            let arrived = self.segment_counts.get(&(node, boot)).map_or(0, |count| count.arrived);
            u64::from(posted).saturating_sub(arrived)
        };
        let next_step = self.live().checked_run.tape.next_at();
        Lag {
            segments: segments.iter().map(missing).sum(),
            step: next_step.filter(|step| at.is_some_and(|at| *step <= at)),
            lacks_end: self.pending.lacks_end(Instant::NEVER),
        }
    }
}
