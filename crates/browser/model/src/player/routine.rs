//! Hurries through a push or an election that a person has already seen twice.
//!
//! The stage shows the heading while such an episode runs, and then only its last sentence. The list of the story and *Replay* still
//! show every sentence. If something unusual happens, such as a split vote, the stage shows each sentence from there on.

use story::{Episode, Place, Reader};

use super::SlowMotion;
use crate::Model;

impl Model {
    /// Moves the reader through a known episode. Reports whether that episode still runs, so that no sentence must be read now.
    pub(super) fn hurry_known(&mut self, slow: &mut SlowMotion) -> bool {
        let (story, place) = (self.live_story(), slow.reader.place());
        // Until the story has the new episode, the reader stands in the one before.
        let is_new = |episode: &Episode| slow.hurried_from.is_some_and(|from| episode.began >= from);
        let is_known = |episode: &&Episode| is_new(episode) && story.is_known(episode);
        let Some(episode) = story.episode(place.episode).filter(is_known) else {
            return false;
        };
        let all = &episode.sentences;
        // A person who stops time wants to read.
        let is_stopped = self.is_stopped || slow.stops_at_sentence;
        let (told, goes_on) = match all.get(episode.usual_sentences()) {
            Some(unusual) => (all.iter().take_while(|told| told.at < unusual.at).count(), false),
            None if is_stopped || episode.ended.is_some() => (all.len(), false),
            None => (0, true),
        };
        // The last messages of a usual episode land at the quick pace, too.
        let is_usual_end = told == all.len() && !is_stopped;
        slow.pacer = slow.pacer.hurrying(goes_on || is_usual_end || self.hurried_ms().is_some());
        if !goes_on {
            slow.hurried_from = None;
        }
        if told > place.told {
            slow.reader = Reader::new(Place { told, ..place });
            self.touch();
        }
        goes_on
    }
}
