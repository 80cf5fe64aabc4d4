//! The episodes of the shown run in either layout.

use page_protocol::{LIVE, RunId};
use raft_core::Instant;
use story::Episode;
use story::lanes::Lanes;
use story::requests::{Passage, ShownStory};

use crate::host::model;
use crate::replies;

/// The episodes of a run, as they were when a person asked.
#[derive(Clone, Default)]
pub struct Episodes {
    /// The run.
    pub run: RunId,
    /// Its episodes, oldest first.
    pub all: Vec<Episode>,
    /// The position of the one that is shown or was last told.
    pub shown: usize,
    /// The last instant of its story.
    pub end: Instant,
}

impl Episodes {
    /// Returns those of the shown run. If its story has not arrived, it asks for that.
    pub async fn of_shown_run() -> Result<Episodes, String> {
        let (run, at) = (model().shown_run(), model().shown_at());
        let (all, end, place) = if run == LIVE || model().other_story().is_some_and(|told| told.run == run) {
            let place = model().shown_place();
            (model().shown_story().episodes().to_vec(), model().story_end(), place)
        } else {
            let told = replies::ask(&ShownStory).await?;
            let whole = told.after(model().live_story(), &Lanes::default());
            (whole.story.episodes().to_vec(), whole.until, None)
        };
        if all.is_empty() {
            return Err("Nothing has happened yet in this run.".to_owned());
        }
        let is_shown = |it: &Episode| place.map_or(it.began <= at, |place| place.episode == it.number);
        let shown = all.iter().rposition(is_shown).unwrap_or(0);
        Ok(Episodes { run, all, shown, end })
    }

    /// Like [`Passage::with_cause`], and up to the end of the election that the episode causes.
    pub fn with_consequence(&self, position: usize) -> (usize, usize) {
        (Passage::with_cause(&self.all, position).0, Passage::end_of_election(&self.all, position))
    }

    /// Returns the episodes between two positions.
    pub fn passage(&self, ends: (usize, usize)) -> Option<Passage> {
        Passage::of(self.run, &self.all, ends, self.end)
    }
}
