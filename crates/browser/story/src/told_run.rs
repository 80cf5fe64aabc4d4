//! The story of a recorded run, on its way from the recorder to the page.

use page_protocol::RunId;
use raft_core::Instant;
use serde::{Deserialize, Serialize};

use crate::episodes::{Episode, Story};
use crate::journal::Journal;
use crate::lanes::Lanes;

/// What the recorder has told of a run other than the live one.
#[derive(Debug, Serialize, Deserialize)]
pub struct ToldRun {
    /// The run. [`LIVE`](page_protocol::LIVE) stands for the one from which a rollback is about to continue.
    pub run: RunId,
    /// The last instant that it shares with the live run. The page has its own story up to there.
    pub shared_until: Option<Instant>,
    /// Whether it tells what would have happened: it leaves the live run, or the person has acted in it.
    pub is_what_if: bool,
    /// The last instant of the story: the end of the run, or its violation.
    pub until: Instant,
    /// The highest number of a node.
    pub node_count: u8,
    /// The last episodes after the shared part, the oldest first.
    pub episodes: Vec<Episode>,
    /// The lanes after the shared part.
    pub lanes: Lanes,
    /// The journal, with the shared part.
    pub journal: Journal,
}

/// The whole story of a run other than the live one.
#[derive(Debug, Default)]
pub struct RunStory {
    /// The run.
    pub run: RunId,
    /// The last instant that it shares with the live run.
    pub shared_until: Option<Instant>,
    /// Whether it leaves the live run, or the person has acted in it.
    pub is_what_if: bool,
    /// The last instant of the story.
    pub until: Instant,
    /// The highest number of a node.
    pub node_count: u8,
    /// The number of its first episode that the live run does not have.
    pub first_own: u32,
    /// Its episodes, with those of the shared part.
    pub story: Story,
    /// Its lanes, with the shared part.
    pub lanes: Lanes,
    /// The journal, with the shared part.
    pub journal: Journal,
}

impl ToldRun {
    /// Puts the shared part of the live run's story and lanes in front.
    pub fn after(self, live: &Story, live_lanes: &Lanes) -> RunStory {
        let own = self.episodes.len() as u32;
        let story = live.continued(self.shared_until, self.episodes);
        RunStory {
            run: self.run,
            shared_until: self.shared_until,
            is_what_if: self.is_what_if,
            until: self.until,
            node_count: self.node_count,
            first_own: story.episodes().last().map_or(0, |last| last.number) + 1 - own,
            story,
            journal: self.journal,
            lanes: match self.shared_until {
                Some(at) => live_lanes.continued(at, self.lanes),
                None => self.lanes,
            },
        }
    }
}
