//! Sums the story of a dare up: one line for each move, with the sentences that decide it.

use raft_core::Instant;
use story::journal::Author;
use story::{Claim, Place, Story};

/// A move and its consequence.
#[derive(Clone, Debug, PartialEq)]
pub struct Move {
    /// What the person did, such as "You crashed the leader".
    pub heading: String,
    /// The place and the instant of its beginning.
    pub start: (Place, Instant),
    /// The turns of the story that have followed it so far.
    pub turns: Vec<String>,
    /// Whether the shown sentence belongs to it.
    pub is_shown: bool,
}

/// Returns the moves after the prepared position at `began`. It leaves out the sentences after the shown place.
pub fn moves(story: &Story, began: Instant, shown: Option<Place>) -> Vec<Move> {
    let mut moves: Vec<Move> = Vec::new();
    for episode in story.episodes().iter().filter(|episode| episode.began > began) {
        let place = |told| Place { episode: episode.number, told };
        if episode.author == Some(Author::Person) {
            moves.push(Move {
                heading: episode.heading.clone(),
                start: (place(episode.sentences.len().min(1)), episode.began),
                turns: Vec::new(),
                is_shown: false,
            });
        }
        // An episode without an action belongs to the move before it.
        let Some(last) = moves.last_mut() else { continue };
        let seen = (1..).zip(&episode.sentences).filter(|(told, _)| Some(place(*told)) <= shown);
        let decisive = seen.filter(|(_, told)| is_decisive(&told.claim));
        last.turns.extend(decisive.map(|(_, told)| told.claim.to_string()));
        last.is_shown |= shown.is_some_and(|shown| shown.episode == episode.number);
    }
    moves
}

fn is_decisive(claim: &Claim) -> bool {
    match claim {
        Claim::Done { .. } | Claim::Answered { .. } => true,
        Claim::Loses { .. } | Claim::Competes { .. } => false,
        _ => claim.is_turn(),
    }
}
