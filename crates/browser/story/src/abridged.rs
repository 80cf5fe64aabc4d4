//! Shortens the story of a run that a search has found.
//!
//! A run of single steps tells each entry and each commit. Here most of them only prepare the queue or a client's session.

use ftqueue::Write;
use raft_core::LogIndex;

use crate::episodes::{Claim, Episode, Sentence};

/// Returns the write that a sentence stores or commits, with its index.
fn write_of(told: &Sentence) -> Option<(&Write, LogIndex)> {
    match &told.claim {
        Claim::Written { write, index, .. } => Some((write, *index)),
        Claim::Commits { write, index, .. } => Some((write.as_ref()?, *index)),
        _ => None,
    }
}

/// Leaves out the single entries before the first push, those around a pop, and those that the sentence about a call tells again.
/// A story without a push stays whole.
pub fn abridge(episodes: &mut [Episode]) {
    let has = |episode: &Episode, fits: fn(&Write) -> bool| {
        episode.sentences.iter().filter_map(write_of).any(|(write, _)| fits(write))
    };
    let Some(first_push) = episodes.iter().position(|it| has(it, |write| write.pushes().is_some())) else {
        return;
    };
    for (position, episode) in episodes.iter_mut().enumerate() {
        let is_aside = position < first_push || has(episode, |write| matches!(write, Write::Pop { .. }));
        let of_calls = Vec::from_iter(episode.sentences.iter().filter_map(write_of).map(|(_, index)| index));
        episode.sentences.retain(|told| match told.claim {
            Claim::Adds { last, .. } => !is_aside && !of_calls.contains(&last),
            Claim::Copies { elsewhere: None, .. } | Claim::Commits { write: None, .. } => !is_aside,
            _ => true,
        });
        episode.told_by_itself = None;
    }
}

/// Leaves out the actions of a script that have had no effect by the next one, such as a change of the members that must wait.
pub fn drop_idle(episodes: &mut Vec<Episode>) {
    let is_idle = |episode: &Episode| matches!(&episode.sentences[..], [told] if told.claim == Claim::Pending);
    episodes.retain(|episode| episode.is_by_person() || !is_idle(episode));
}
