//! The episodes of the shown run in either layout, and the requests about them to the recorder.

use node::codec;
use page_protocol::{LIVE, Question, RunId};
use raft_core::Instant;
use serde::de::DeserializeOwned;
use story::lanes::Lanes;
use story::requests::{EpisodeRequest, Passage};
use story::{Episode, ToldRun};

use crate::shell::host::model;
use crate::shell::replies;

/// The episodes of a run, as they were when a person asked.
#[derive(Clone, Default)]
pub(crate) struct Episodes {
    pub(crate) run: RunId,
    pub(crate) all: Vec<Episode>,
    /// The position of the one that is shown or was last told.
    pub(crate) shown: usize,
    pub(crate) end: Instant,
}

impl Episodes {
    /// Returns those of the shown run. If its story has not arrived, it asks for that.
    pub(crate) async fn of_shown_run() -> Result<Episodes, String> {
        let (run, at) = (model().shown_run(), model().shown_at());
        let (all, end, place) = if run == LIVE || model().other_story().is_some_and(|told| told.run == run) {
            let place = model().shown_place();
            (model().shown_story().episodes().to_vec(), model().story_end(), place)
        } else {
            let told: ToldRun = ask(&EpisodeRequest::Story).await?;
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
    pub(crate) fn with_consequence(&self, position: usize) -> (usize, usize) {
        (Passage::with_cause(&self.all, position).0, Passage::end_of_election(&self.all, position))
    }

    /// Returns the episodes between two positions.
    pub(crate) fn passage(&self, ends: (usize, usize)) -> Option<Passage> {
        Passage::of(self.run, &self.all, ends, self.end)
    }
}

/// Returns the recorder's answer to a request, or why it has none.
pub(crate) async fn ask<T: DeserializeOwned>(request: &EpisodeRequest) -> Result<T, String> {
    replies::fetch(Question::Episode(codec::encode(request))).await
}
