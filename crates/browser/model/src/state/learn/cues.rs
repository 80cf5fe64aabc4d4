//! Decides where the stage begins to play a part of a lesson's run.

use page_protocol::{Cue, CueKind};
use story::{Episode, Story};

/// The most sentences that a step plays. The earlier ones prepare its state, and a learner can still turn to them.
const SENTENCES_MAX: usize = 12;

/// Where a replay begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// With the episode of this number.
    Episode(u32),
    /// At the first instant of the cue, with the rest of its episode or with the next one.
    Here,
}

/// Returns where the replay of a cue begins, or `None` if the story has no episode for it.
pub fn start(story: &Story, cue: &Cue) -> Option<Start> {
    let (from, kind) = (cue.route.from.1, cue.kind);
    let all = story.episodes();
    let mut beginning = all.iter().filter(|episode| episode.began == from);
    let (first, is_step) = match kind {
        CueKind::Beginning => (beginning.next(), true),
        CueKind::Sequel => (None, true),
        CueKind::Preview | CueKind::Solution => (beginning.next_back(), false),
    };
    let mut count = 0;
    let is_too_early = |episode: &&Episode| {
        count += episode.sentences.len();
        count > SENTENCES_MAX
    };
    let skipped = all.iter().rev().find(is_too_early);
    match (skipped.filter(|episode| is_step && episode.began >= from), first) {
        (Some(skipped), _) => Some(Start::Episode(skipped.number + 1)),
        (None, Some(first)) => Some(Start::Episode(first.number)),
        (None, None) => (story.told_until(from) > from).then_some(Start::Here),
    }
}
