//! Keeps routine from pushing the person's episodes out: a load has one episode that grows, and no limit counts it against theirs.

use raft_core::Instant;
use serde::{Deserialize, Serialize};

use super::{Claim, Episode, Headline, SENTENCES_MAX, Story, headline};
use crate::cluster::Cluster;
use crate::journal::Author;

/// The episode of a load gets a further sentence when its calls have grown by this factor.
const GROWTH: usize = 10;

/// A number of calls of the load that have ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct LoadCount {
    count: usize,
    /// Those among them that had no success.
    failed: usize,
}

impl LoadCount {
    fn add(&mut self, other: LoadCount) {
        self.count = self.count.saturating_add(other.count);
        self.failed = self.failed.saturating_add(other.failed);
    }

    fn claim(self) -> Claim {
        Claim::AnsweredMany { count: self.count, failed: self.failed }
    }

    /// Reports whether this total deserves a further sentence in the episode of its load. The last place is for the first failure.
    fn is_news_in(self, episode: &Episode) -> bool {
        let Some(&Claim::AnsweredMany { count, failed }) = episode.sentences.last().map(|told| &told.claim) else {
            return false;
        };
        let has_grown = self.count / GROWTH >= count && episode.sentences.len() + 1 < SENTENCES_MAX;
        has_grown || (failed == 0 && self.failed > 0)
    }
}

impl Story {
    /// Notes that so many calls of the load have ended.
    pub(crate) fn count_load(&mut self, count: usize, failed: usize) {
        self.new_load.add(LoadCount { count, failed });
    }

    /// Adds the new calls to the last episode if it is about the load, and else begins such an episode.
    pub(super) fn tell_load(&mut self, now: Instant, cluster: &Cluster) {
        if self.new_load.count < 2 {
            return;
        }
        let new = std::mem::take(&mut self.new_load);
        let Some(total) = &mut self.load_total else {
            let recall = self.recall_with_load(self.earlier_load, cluster);
            self.add_closed(now, "many requests", "Clients send many requests", recall);
            self.add_sentence(now, cluster.term(), new.claim());
            self.load_total = Some(new);
            return;
        };
        total.add(new);
        let total = *total;
        // An episode begins after the last sentence, so one in the middle of an election would cut its beginning off.
        let is_electing = matches!(headline(cluster), Headline::Election(..) | Headline::NoLeader);
        if !is_electing && self.episodes.last().is_some_and(|last| total.is_news_in(last)) {
            self.add_sentence(now, cluster.term(), total.claim());
        }
    }
}

impl Episode {
    /// Reports whether it only sums up the calls of a load.
    pub fn is_load(&self) -> bool {
        let first = self.sentences.first();
        first.is_some_and(|told| matches!(told.claim, Claim::AnsweredMany { .. }))
    }

    /// Reports whether an action of the person has begun it.
    pub fn is_by_person(&self) -> bool {
        self.author == Some(Author::Person)
    }
}

/// Returns the last `count` episodes and the last `count` of the person, the oldest first and each once.
pub fn last_episodes(all: &[Episode], count: usize) -> impl Iterator<Item = &Episode> {
    let mut is_kept = limit(all, count);
    all.iter().filter(move |episode| is_kept(episode))
}

/// Drops all episodes but the [`last_episodes`].
pub fn keep_last_episodes(all: &mut Vec<Episode>, count: usize) {
    let is_kept = limit(all, count);
    all.retain(is_kept);
}

/// Returns the test of [`last_episodes`]. It must get each of these episodes once, in their order.
fn limit(all: &[Episode], count: usize) -> impl FnMut(&Episode) -> bool + use<> {
    let mut left = all.len();
    let mut left_by_person = all.iter().filter(|episode| episode.is_by_person()).count();
    move |episode| {
        left -= 1;
        left_by_person -= usize::from(episode.is_by_person());
        left < count || (episode.is_by_person() && left_by_person < count)
    }
}
