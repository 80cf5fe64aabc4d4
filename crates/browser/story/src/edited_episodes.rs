//! Puts the sentences that only an edited run has into its episodes.

use raft_core::{Instant, Line, NodeId};

use crate::edited::OfChange;
use crate::episodes::{Claim, Episode, Sentence};
use crate::harm::{episode_at, insert};

/// The most episodes without an action that the story tells in a row. One sentence counts the elections of the rest.
const UNPROMPTED_MAX: usize = 3;

impl OfChange {
    /// Reports whether a sentence of the same instant leads to it.
    fn follows(&self, told: &Claim) -> bool {
        use Claim as C;
        let is_about_log = matches!(self, OfChange::Asks { edit, .. } if edit.line() > Line::VotesNeeded);
        match told {
            C::Edited(_) | C::TimesOut { .. } | C::Stands { .. } | C::Beats { .. } => true,
            C::Wins { .. } | C::Elected { .. } | C::Loses { .. } | C::Adds { .. } | C::Written { .. } => is_about_log,
            _ => false,
        }
    }
}

impl Claim {
    /// Returns the node that decides, if it tells the first difference of an edited run.
    pub fn first_difference(&self) -> Option<NodeId> {
        match self {
            Claim::Edited(OfChange::Decides { node, .. }) => Some(*node),
            _ => None,
        }
    }
}

/// Gives each statement its sentence, before those about its effects. Then shortens what repeats without any action.
pub fn tell(episodes: &mut Vec<Episode>, statements: Vec<(Instant, OfChange)>) {
    for (at, statement) in statements {
        let episode = episode_at(episodes, at, "the edit decides");
        let is_same_refusal = |told: &&mut Sentence| matches!((&told.claim, &statement), (Claim::Protects { node: one, .. }, OfChange::Guards { node, .. }) if one == node && told.at == at);
        if let Some(told) = episode.sentences.iter_mut().find(is_same_refusal) {
            told.claim = Claim::Edited(statement);
            continue;
        }
        // The sentences about an action have its instant, and come first.
        let is_action = episode.author.is_some() && at == episode.began;
        let is_earlier =
            |told: &Sentence| told.at < at || (told.at == at && (is_action || statement.follows(&told.claim)));
        let place = episode.sentences.iter().rposition(is_earlier).map_or(0, |last| last + 1);
        insert(episode, place, at, Claim::Edited(statement));
    }
    shorten(episodes);
}

/// Replaces all but the first of many unprompted episodes in a row by the number of their elections.
fn shorten(episodes: &mut Vec<Episode>) {
    let is_routine = |episode: &Episode| {
        let is_usual = |told: &Sentence| {
            use Claim as C;
            matches!(
                told.claim,
                C::Elected { .. }
                    | C::Loses { .. }
                    | C::Differs { .. }
                    | C::GoesBack { .. }
                    | C::Drops { .. }
                    | C::Replaces { .. }
            )
        };
        episode.author.is_none() && episode.sentences.iter().all(is_usual)
    };
    let mut start = 0;
    while start < episodes.len() {
        let end = start + episodes[start..].iter().take_while(|it| is_routine(it)).count();
        let kept = start + UNPROMPTED_MAX;
        start = end + 1;
        if end <= kept + 1 {
            continue;
        }
        let untold = Vec::from_iter(episodes.drain(kept..end).flat_map(|episode| episode.sentences));
        let elections = untold.iter().filter(|told| matches!(told.claim, Claim::Elected { .. })).count();
        if let (Some(last), 2..) = (untold.last(), elections) {
            let episode = &mut episodes[kept - 1];
            insert(episode, episode.sentences.len(), last.at, Claim::Edited(OfChange::GoesOnSo { elections }));
        }
        start = kept + 1;
    }
}
