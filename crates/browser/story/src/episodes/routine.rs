//! Recognizes the episodes that a reader has seen often enough. The player hurries through them; the story stays the same.

use ftqueue::{Operation, Write};
use serde::{Deserialize, Serialize};

use super::gesture::Gesture;
use super::links::cut_links;
use super::{Claim, Episode, Story};
use crate::cluster::Cluster;
use crate::diagnosis::steady_leader;
use crate::journal::{Author, ToldAct};

/// An episode is known when so many like it have been told.
const TOLD_BEFORE: usize = 2;

/// An action whose consequence is nearly always the same.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Routine {
    /// A push to a steady leader.
    Push,
    /// The crash of a steady leader, and the election of the next.
    Election,
}

impl Routine {
    /// Returns the routine that a gesture begins. Nothing is routine beside a cut.
    pub(super) fn of(gesture: &Gesture, cluster: &Cluster) -> Option<Routine> {
        let leader = steady_leader(cluster).filter(|_| cut_links(cluster) == 0)?;
        match gesture.first {
            ToldAct::Call(Operation::Write(Write::Push { .. })) => Some(Routine::Push),
            ToldAct::Crash(_) if gesture.nodes == [leader.id] => Some(Routine::Election),
            _ => None,
        }
    }

    /// Reports whether a sentence belongs to its usual course.
    fn expects(self, claim: &Claim) -> bool {
        use Claim as C;
        match self {
            Routine::Push => matches!(claim, C::Written { .. } | C::Committed { .. } | C::Done { .. }),
            Routine::Election => matches!(
                claim,
                C::Gone { .. }
                    | C::TimesOut { .. }
                    | C::Stands { .. }
                    | C::Wins { is_retry: false, unwon: None, .. }
                    | C::GoesOn { .. }
                    | C::NothingLost { .. }
            ),
        }
    }
}

impl Episode {
    /// Counts its sentences up to the first one that leaves the usual course. An episode that is no routine has none.
    pub fn usual_sentences(&self) -> usize {
        let is_usual = |claim: &Claim| self.routine.is_some_and(|routine| routine.expects(claim));
        self.sentences.iter().take_while(|told| is_usual(&told.claim)).count()
    }
}

impl Story {
    /// Reports whether a person has begun this episode, and has seen two of its routine from their beginning to their end.
    pub fn is_known(&self, episode: &Episode) -> bool {
        let was_told = |earlier: &&Episode| {
            let is_whole = earlier.sentences.last().is_some_and(|last| {
                matches!(last.claim, Claim::Done { .. } | Claim::GoesOn { .. } | Claim::NothingLost { .. })
            });
            earlier.number < episode.number
                && (earlier.routine, earlier.author) == (episode.routine, episode.author)
                && is_whole
        };
        episode.routine.is_some()
            && episode.author == Some(Author::Person)
            && self.episodes.iter().filter(was_told).count() >= TOLD_BEFORE
    }
}
