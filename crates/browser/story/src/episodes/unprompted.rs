//! Tells what happens while no episode is open: elections, conflicting logs, late commits, stale reads, late answers and endings, a load, and the need for a recovery.

use node::client::Failure;
use raft_core::{Duration, Event, Instant, NodeId, Term};

use super::calls::Call;
use super::claim::Claim;
use super::commits::commit_claims;
use super::events::losers;
use super::news::Election;
use super::waits::Request;
use super::walk_back::next_step;
use super::{Recall, Sentence, Story, ending};
use crate::cluster::Cluster;

impl Story {
    /// Adds an episode for each such thing. With `is_cut_short`, an action follows, so nothing can wait.
    pub(super) fn tell_unprompted(&mut self, now: Instant, cluster: &Cluster, is_cut_short: bool) {
        // The first episode of a link can owe an ending or a sum, although no episode is open before it.
        let may_end = self.remembered_at != Some(now);
        if may_end {
            self.tell_ended_calls(now, cluster);
        }
        let wait = if is_cut_short { Duration(0) } else { self.timing.election_min };
        let mut stale_read = self.news.reads.find(cluster);
        if stale_read.last().is_some_and(|read| self.has_just_told(read)) {
            stale_read.clear();
        }
        let commit = self.take_late_commit(cluster);
        // These speak of the present logs, so they cannot wait for the end of an election.
        let is_urgent = !stale_read.is_empty() || !commit.is_empty();
        self.tell_elections(now, if is_urgent { Duration(0) } else { wait }, cluster);
        // An election is told when its winner has committed. Later events must be told after it.
        if self.news.has_winner {
            return;
        }
        self.tell_losses(cluster);
        for (title, claims) in [("late commit", commit), ("stale read", stale_read)] {
            if !claims.is_empty() {
                self.add_closed(now, title, "", self.recall(cluster));
            }
            claims.into_iter().for_each(|claim| self.add_sentence(now, cluster.term(), claim));
        }
        if may_end && let Some(request) = self.request.take_if(|open| open.is_fulfilled(cluster)) {
            self.waits.add_request(request);
        }
        while self.calls.open.iter().any(|call| call.result.is_some())
            && let recall = self.recall(cluster)
            && let Some(claim) = self.calls.take_answer(None, true, cluster)
        {
            let is_given_up =
                matches!(claim, Claim::Answered { result: Err(Failure::OutcomeUnknown | Failure::Cancelled), .. });
            self.add_closed(now, if is_given_up { "request given up" } else { "late answer" }, "", recall);
            self.add_sentence(now, cluster.term(), claim);
        }
        if may_end && !is_cut_short {
            self.tell_endings(now, cluster);
        }
        if may_end {
            self.tell_load(now, cluster);
        }
        // After a reload, no action has led to this.
        if !self.said.lacks_data
            && let Some(claim) = ending::awaited_recovery(cluster)
        {
            self.add_closed(now, "data is lost", "", self.recall(cluster));
            self.add_sentence(now, cluster.term(), claim);
        }
    }

    /// Reports whether the last episode has a sentence of this kind about the same node.
    fn has_just_told(&self, claim: &Claim) -> bool {
        let kind = |claim: &Claim| (std::mem::discriminant(claim), claim.actor());
        let mut told = self.episodes.last().into_iter().flat_map(|last| &last.sentences);
        told.any(|told| kind(&told.claim) == kind(claim))
    }

    /// Returns the statements about the first commit of a replaced leader since the last update.
    fn take_late_commit(&mut self, cluster: &Cluster) -> Vec<Claim> {
        let steps = std::mem::take(&mut self.news.commits);
        let mut all = steps.iter().filter_map(|step| {
            // Without some rule, such a leader can commit a whole load.
            let is_called =
                |call: &Call| call.entry.is_some_and(|(_, index)| (step.first..=step.last).contains(&index));
            let leader = cluster.node(step.leader)?;
            (cluster.follows_raft() || self.calls.open.iter().any(is_called))
                .then(|| commit_claims(cluster, leader, step, false))
        });
        all.find(|claims| !claims.is_empty()).unwrap_or_default()
    }

    /// Tells the step of a leader's walk back, if the event is one. All steps of a walk share an episode.
    fn tell_walk(&mut self, at: Instant, node: NodeId, event: &Event, recall: Recall, cluster: &Cluster) {
        let last = self.episodes.last().filter(|last| last.author.is_none());
        let told = last.into_iter().flat_map(|last| &last.sentences).map(|told| &told.claim);
        let steps = Vec::from_iter(told.filter(|claim| claim.walker().is_some()));
        if let Some(claim) = next_step(&steps, true, node, event, cluster) {
            if steps.is_empty() {
                self.add_closed(at, "logs differ", "", recall);
            }
            self.has_changed = true;
            self.add_sentence(at, cluster.term(), claim);
        }
    }

    /// Adds an episode for each wait that has ended.
    fn tell_endings(&mut self, now: Instant, cluster: &Cluster) {
        self.waits.forget_needless(cluster);
        while let Some((title, claim)) = self.waits.due_ending(cluster) {
            self.add_closed(now, title, "", self.recall(cluster));
            self.add_sentence(now, cluster.term(), claim);
        }
    }

    /// Notes whether a wait has ended that is not told yet. A cluster at rest reports nothing that would cause another update.
    pub(super) fn look_for_ending(&mut self, cluster: &Cluster) {
        let is_fulfilled = |request: &Request| request.is_fulfilled(cluster);
        self.owes_ending = self.scene.is_none()
            && (self.request.as_ref().is_some_and(is_fulfilled)
                || !self.waits.ended_calls.is_empty()
                || self.waits.due_ending(cluster).is_some());
    }

    /// Adds an episode for each election whose winner has committed, or has had so much time for that.
    pub(super) fn tell_elections(&mut self, now: Instant, wait: Duration, cluster: &Cluster) {
        while let Some(won) = self.news.take_election(now, wait, &self.timing) {
            self.tell_election(&won, now, cluster);
        }
    }

    fn tell_election(&mut self, won: &Election, now: Instant, cluster: &Cluster) {
        let Election { leader, term, is_alone, .. } = *won;
        // The first screen has room for one sentence.
        let nodes = if self.said.anything { losers(cluster, &won.rivals, leader, term) } else { Vec::new() };
        self.add_closed(won.began, &format!("{leader} is elected"), "", self.recall(cluster));
        self.add_sentence(won.at, term, Claim::Elected { leader, term, is_alone });
        if let Some(last) = self.episodes.last_mut() {
            last.note_cost(cluster);
        }
        if !nodes.is_empty() {
            self.add_sentence(won.at, term, Claim::Loses { nodes });
        }
        let round_trip_ms = cluster.flights.round_trip_ms(won.at, now);
        if let Some(node) = cluster.leader().filter(|node| (node.id, node.term()) == (leader, term))
            && !self.news.has_more()
            && let Some(claim) = ending::stretched(node, round_trip_ms, &self.timing)
        {
            self.add_sentence(now, term, claim);
        }
        if let Some(last) = self.episodes.last_mut() {
            last.ended = last.ended.max(Some(won.ended));
        }
    }

    /// Tells that a node drops entries or refuses a request, and that an old leader has stopped leading if the last episode has said that it still leads.
    fn tell_losses(&mut self, cluster: &Cluster) {
        for (at, node, event) in self.news.take_losses() {
            let recall = self.recall(cluster);
            if let Some(claim) = self.waits.refuse(&mut self.request, node, &event) {
                self.add_closed(at, "change refused", "", recall);
                self.add_sentence(at, cluster.term(), claim);
                continue;
            }
            match event {
                Event::BecameFollower { term, .. } if self.said.believer == Some(node) => {
                    self.add_closed(at, &format!("{node} stops leading"), "", recall);
                    self.add_sentence(at, term, Claim::StepsDown { node, newer: None });
                }
                Event::Truncated { from, last, our_term, leader_term }
                    if our_term != leader_term
                        && !self.said.dropped.is_some_and(|told| (from..=last).contains(&told)) =>
                {
                    self.add_closed(at, "entries replaced", "", recall);
                    for claim in self.calls.overwritten(node, our_term, from, last, cluster.drops_tail()) {
                        self.add_sentence(at, cluster.term(), claim);
                    }
                }
                _ => self.tell_walk(at, node, &event, recall, cluster),
            }
        }
    }

    /// Adds an episode that ends with its last sentence.
    pub(super) fn add_closed(&mut self, at: Instant, title: &str, heading: &str, recall: Recall) {
        let episode = self.add_episode(at, (title.to_owned(), heading.to_owned()), recall);
        episode.ended = Some(episode.began);
    }

    pub(super) fn add_sentence(&mut self, at: Instant, term: Term, claim: Claim) {
        self.waits.note(&claim);
        if let Some(episode) = self.episodes.last_mut() {
            episode.ended = episode.ended.max(Some(at));
            episode.sentences.push(Sentence { at, term, claim });
        }
        self.note_said();
    }
}
