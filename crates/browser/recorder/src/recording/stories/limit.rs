//! Keeps the story of a lesson's run from telling more than the learner may know.

use page_protocol::RunId;
use raft_core::Instant;
use story::lanes::Lanes;
use story::{Claim, Episode, Teller};

/// How much a learner may know of a lesson's run.
#[derive(Clone, Copy, PartialEq)]
pub struct StoryLimit {
    /// The run.
    pub run: RunId,
    /// The last instant of the episodes.
    pub told_until: Instant,
    /// The last instant of the lanes.
    pub drawn_until: Instant,
    /// Whether the learner has yet to predict what follows.
    pub is_asked: bool,
}

impl StoryLimit {
    /// Returns the episodes and lanes that the learner may see.
    pub(super) fn finish(self, teller: Teller, until: Instant) -> (Vec<Episode>, Lanes) {
        use Claim::{GoesOn, NoMajority, NothingLost};
        let (mut episodes, lanes) = teller.interrupt(until);
        if let Some(last) = episodes.last_mut().filter(|_| self.is_asked) {
            // These are true already, but they draw the conclusion that the question asks for.
            (last.sentences).retain(|it| !matches!(it.claim, GoesOn { .. } | NothingLost { .. } | NoMajority(_)));
        }
        (episodes, lanes)
    }
}
