//! What the page asks the recorder about episodes, and the answers.

use page_protocol::{Query, RunId, Shown, Waits};
use raft_core::{Duration, Edits, Instant, Rules};
use serde::{Deserialize, Serialize};

use crate::ToldRun;
use crate::cluster::Cluster;
use crate::episodes::{Claim, Episode, Recall, Sentence};
use crate::journal::just_before;
use crate::viewpoint::Viewpoint;
use crate::what_if::Ending;

/// How long a passage lasts beyond its last episode. Its last messages arrive meanwhile.
const TAIL: Duration = Duration::from_millis(30);

/// One or several episodes in a row.
#[derive(Clone, Debug, PartialEq, Default, Serialize, Deserialize)]
pub struct Passage {
    /// Their run.
    pub run: RunId,
    /// The instant at which the first one begins.
    pub from: Instant,
    /// The last instant.
    pub until: Instant,
    /// What the person has read of it.
    pub sentences: Vec<Sentence>,
    /// What the story knew at its beginning.
    pub recall: Recall,
}

impl Passage {
    /// Returns the episodes between two positions of a story that ends at `end`.
    pub fn of(run: RunId, all: &[Episode], (first, last): (usize, usize), end: Instant) -> Option<Passage> {
        // An instant cannot be divided, so the episodes that share its first or its last instant belong to the passage.
        let began = all.get(first)?.began;
        let first = all[..first].iter().rposition(|it| it.began < began).map_or(0, |before| before + 1);
        // A recovery begins another run.
        let is_recovery = |episode: &Episode| episode.sentences.iter().any(|told| told.claim == Claim::Recovered);
        let is_joined = |pair: &&[Episode]| {
            let may_join = (pair[1].author.is_some() || pair[0].is_load()) && !is_recovery(&pair[1]);
            may_join && pair[0].ended >= Some(pair[1].began)
        };
        let last = last + all.get(last..)?.windows(2).take_while(is_joined).count();
        let episodes = all.get(first..=last)?;
        let (opening, closing) = (episodes.first()?, episodes.last()?);
        let earliest =
            all[..first].last().and_then(|before| before.ended).map_or(Instant(0), |ended| ended + Duration(2));
        let from = match opening.sentences.first() {
            // It begins when a node handles its timer, which a real node does a little late.
            Some(Sentence { claim: Claim::Elected { .. }, .. }) => {
                Instant(opening.began.0.saturating_sub(TAIL.0)).max(earliest).min(opening.began)
            }
            _ => opening.began,
        };
        let next = all.get(last + 1).map_or(end, |next| match next.sentences.first() {
            // No action begins this episode.
            Some(Sentence { claim: Claim::Violated { .. }, .. }) => next.began,
            _ => just_before(next.began),
        });
        let until =
            closing.ended.map_or(end, |ended| ended + TAIL).min(next).max(closing.ended.unwrap_or(closing.began));
        let sentences = episodes.iter().flat_map(|episode| episode.sentences.clone()).collect();
        Some(Passage { run, from, until, sentences, recall: opening.recall.clone() })
    }

    /// Returns all episodes that begin after an instant, up to the end of their story.
    pub fn after(run: RunId, all: &[Episode], at: Instant, end: Instant) -> Option<Passage> {
        let first = all.iter().position(|episode| episode.began > at)?;
        let passage = Passage::of(run, all, (first, all.len() - 1), end)?;
        Some(Passage { until: end, ..passage })
    }

    /// Returns all episodes of a story.
    pub fn whole(run: RunId, all: &[Episode], end: Instant) -> Option<Passage> {
        let passage = Passage::of(run, all, (0, all.len().checked_sub(1)?), end)?;
        Some(Passage { until: end, ..passage })
    }

    /// Returns the first and the last position of an episode. One that only tells a late consequence comes with the one before it.
    pub fn with_cause(all: &[Episode], position: usize) -> (usize, usize) {
        let is_consequence = |episode: &Episode| match episode.sentences.first().map(|told| &told.claim) {
            Some(Claim::Violated { .. }) => true,
            Some(Claim::StepsDown { .. }) => episode.heading.is_empty(),
            _ => false,
        };
        if all.get(position).is_some_and(is_consequence) {
            return (position.saturating_sub(1), position);
        }
        (position, position)
    }

    /// Returns the first and the last position that *Copy link* chooses while an episode is shown.
    ///
    /// The sum of a load gives way to the last episode of the person, or else to the last one about anything else.
    pub fn to_share(all: &[Episode], shown: usize) -> (usize, usize) {
        if !all.get(shown).is_some_and(Episode::is_load) {
            return Passage::with_cause(all, shown);
        }
        let earlier = &all[..shown];
        let by_person = earlier.iter().rposition(Episode::is_by_person);
        let other = earlier.iter().rposition(|episode| !episode.is_load());
        Passage::with_cause(all, by_person.or(other).unwrap_or(shown))
    }

    /// Returns the position of the episode that ends the election which this one causes. For example, a push right after a cut tells the
    /// election on the far side. Without such an election, returns the given position.
    pub fn end_of_election(all: &[Episode], position: usize) -> usize {
        let tells = |at: usize, is_it: fn(&Claim) -> bool| {
            all.get(at).is_some_and(|it| it.sentences.iter().any(|told| is_it(&told.claim)))
        };
        if !tells(position, |claim| {
            matches!(
                claim,
                Claim::Gone { led: true, .. } | Claim::CutOff { led: true, .. } | Claim::LeaderSplitOff { .. }
            )
        }) {
            return position;
        }
        let follows_at_once = |at: &usize| *at == position || all[at - 1].ended >= Some(just_before(all[*at].began));
        let mut chain = (position..all.len()).take_while(follows_at_once);
        chain
            .find(|at| all[*at].ended.is_some() && tells(*at, |claim| matches!(claim, Claim::Wins { .. })))
            .unwrap_or(position)
    }

    /// Returns the instant of the first sentence about its election, if it has one.
    pub fn election(&self) -> Option<Instant> {
        self.sentences.iter().find_map(|told| match told.claim {
            Claim::TimesOut { .. } | Claim::Stands { .. } | Claim::Elected { .. } | Claim::Wins { .. } => Some(told.at),
            _ => None,
        })
    }
}

/// Asks for the story of the shown run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ShownStory;

impl Query for ShownStory {
    type Answer = ToldRun;
    const NAME: &str = "story";
    const WAITS: Waits = Waits::ForCompleteInstant;
}

/// The link to a passage.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Link {
    /// The part of the address after `#`.
    pub fragment: String,
    /// Its first instant. It is later than that of the passage if the recorder no longer has the beginning.
    pub from: Instant,
}

impl Link {
    /// Reports whether only a saved page should carry it, because it is too long to be pasted and sent.
    pub fn needs_page(&self) -> bool {
        const LETTERS_MAX: usize = 250_000;
        self.fragment.len() > LETTERS_MAX
    }
}

/// A passage beside its what-if.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Pair {
    /// The sentences of both, each with its instant. No claim stands for the change itself.
    pub tracks: [Vec<(Option<Claim>, Still)>; 2],
    /// The last instants of both.
    pub ends: [Still; 2],
    /// How they differ there.
    pub ending: Ending,
    /// The step at which a rule says no, if the player must stop there.
    pub stop: Option<usize>,
}

/// An instant of a run, for a picture.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Still {
    /// The nodes and their messages.
    pub shown: Shown,
    /// What the journal says of this instant.
    pub viewpoint: Viewpoint,
    /// The rules that they follow.
    pub rules: Rules,
    /// Their edits.
    pub edits: Edits,
    /// Their longest election timeout.
    pub timeout_max: Duration,
    /// The label of an edited, ablated or altered run.
    pub label: Option<String>,
    /// The names that a person has given the first nodes.
    pub node_names: Vec<String>,
}

impl Still {
    /// Returns its cluster.
    pub fn cluster(&self) -> Cluster {
        let mut cluster = Cluster::at(self.shown.clone(), &Cluster::new([]));
        cluster.set_rules(self.rules);
        cluster.set_edits(&self.edits);
        cluster
    }
}
