//! Explains why something is *not* so: what is in the way at an instant, and the fault behind that.

use cluster::node::Node;
use cluster::protocol::Arriving;
use raft_core::{Event, Instant, LeadershipEvent, LogIndex, NodeId, Role};
use timeline::{Flight, FlightEnd};
use trace::Membership;

use super::Chain;
use super::entries::has_entry;
use crate::claims::ElectionClaim;
use crate::why::claim::{Claim, Link, Message};

/// The most lasting faults that are named.
const FAULTS_MAX: usize = 3;

impl Chain<'_> {
    /// Explains why a node leads, or why it does not.
    pub(super) fn leadership(&mut self, id: NodeId, at: Instant) {
        let Some(node) = self.running(id, at) else { return };
        let view = node.view();
        if view.role == Role::Leader {
            return self.victory(id, view.term, at);
        }
        if let Some(non_voter) = Membership::of(&node).non_voter(view.role) {
            self.add(at, Claim::IsNoVoter(id, non_voter));
            if !view.is_rejoining {
                self.origin_in(&node, view.configuration_index, at);
            }
            return;
        }
        if self.pause(&node, at) {
            return;
        }
        match (view.role, view.leader) {
            (Role::Follower, Some(leader)) => {
                self.add(at, Claim::HasLeader(id, leader));
                self.lost_election(id, leader, &node, at);
            }
            (Role::Follower, None) => {
                self.add(at, Claim::WaitsForTimer(id, view.deadline.since(at)));
                self.timer(id, at);
            }
            _ => self.missing_votes(&node, at),
        }
    }

    /// Explains a follower's part in the election that its leader has won.
    fn lost_election(&mut self, id: NodeId, leader: NodeId, node: &Node, at: Instant) {
        let term = node.view().term;
        let mut reigns = self.index(at).spans(leader, Instant(0), at);
        let Some(reign) = reigns.find(|span| (span.role, span.term) == (Role::Leader, term)) else {
            return self.following(node, at);
        };
        let is_own = |claims: &Vec<ElectionClaim>| {
            matches!(
                claims.first(),
                Some(ElectionClaim::Stood(of, ..) | ElectionClaim::AskedForPreVotes(of) | ElectionClaim::StayedOut(of, ..)) if *of == id
            )
        };
        let paragraphs = self.recording.explain_election(leader, term, at);
        for claim in paragraphs.into_iter().filter(is_own).flatten() {
            match claim {
                ElectionClaim::Voted(voter, candidate, at) => self.add(at, Claim::Voted(voter, candidate, term)),
                ElectionClaim::StayedOut(_, at, _) => self.add(at, Claim::Election(claim)),
                _ => self.add(reign.from, Claim::Election(claim)),
            }
        }
        self.victory(leader, term, reign.from);
    }

    /// Explains why a candidate or pre-candidate has too few votes.
    fn missing_votes(&mut self, node: &Node, at: Instant) {
        let (view, voters) = (node.view(), Membership::of(node).voters);
        let id = view.id;
        self.add(at, Claim::LacksVotes(id, view.votes.len(), voters.len()));
        let refusal = |event: &Event| match *event {
            Event::VoteRefused { candidate, reason, .. }
            | Event::Leadership(LeadershipEvent::PreVoteAnswered {
                candidate,
                refusal: Some(reason),
            }) if candidate == id => Some(reason),
            _ => None,
        };
        // A node that cannot win starts again and again, so the answers to its last attempts count, too.
        let mut earlier = self.index(at).spans(id, Instant(0), at);
        let began = earlier.by_ref().fold(None, |began, span| match span.role {
            Role::Candidate | Role::PreCandidate => began.or(Some(span.from)),
            Role::Follower | Role::Leader => None,
        });
        for voter in voters
            .into_iter()
            .filter(|voter| *voter != id && !view.votes.contains(voter))
        {
            if self.fault_between(id, voter, at) {
                continue;
            }
            let refused = self.past(voter).last_step(at, |event| refusal(event).is_some());
            let refused = refused.filter(|step| began.is_some_and(|began| step.at() >= began));
            match refused.as_ref().and_then(|step| Some((step, step.find(refusal)?))) {
                Some((step, (position, reason))) => {
                    let claim = Claim::Election(ElectionClaim::Refused(voter, id, reason));
                    self.add_step(step, step.message(position), claim);
                }
                None => self.obstacle(id, voter, at),
            }
        }
        self.role(id, at);
    }

    /// Explains why a node lacks an entry.
    pub(super) fn missing_entry(&mut self, node: &Node, index: LogIndex, at: Instant) {
        let (id, first) = (node.view().id, self.reasons.links.len());
        match self.leader(at).filter(|leader| leader.view().last_index() >= index) {
            Some(leader) => {
                self.add(at, Claim::LacksEntry(id, index, leader.view().id));
                self.obstacle(leader.view().id, id, at);
                self.origin_in(&leader, index, at);
            }
            None => self.add(at, Claim::LogEnds(id, node.view().last_index())),
        }
        if self.cut_of(id, index, at) {
            self.reasons.links[first..].sort_by_key(|link| std::cmp::Reverse(link.at));
        }
    }

    /// Explains why a node knows that an entry is committed, or why it does not.
    pub(super) fn commitment(&mut self, id: Option<NodeId>, index: LogIndex, at: Instant) {
        let leader = self.leader(at);
        let best_informed = || {
            let running = self.members(at).into_iter().filter_map(|id| self.node(id, at));
            let knowing = running.filter(|node| node.view().commit_index >= index);
            knowing
                .max_by_key(|node| node.view().role == Role::Leader)
                .map(|node| node.view().id)
        };
        let Some(id) = id
            .or_else(best_informed)
            .or(leader.as_ref().map(|leader| leader.view().id))
        else {
            return self.no_leader(at);
        };
        let Some(node) = self.running(id, at) else { return };
        if node.view().commit_index >= index {
            return self.commit(id, index, at);
        }
        let Some(term) = node.view().entry(index).map(|entry| entry.term) else {
            return self.missing_entry(&node, index, at);
        };
        let Some(leader) = leader else {
            return self.no_leader(at);
        };
        let leader_id = leader.view().id;
        if !has_entry(&leader, index, term) {
            self.add(at, Claim::HasOtherEntry(id, index, leader_id));
            self.fault_between(leader_id, id, at);
            self.origin_in(&node, index, at);
        } else if leader.view().commit_index >= index {
            self.add(at, Claim::NotTold(id, index, leader_id));
            self.obstacle(leader_id, id, at);
            self.commit(leader_id, index, at);
        } else {
            self.missing_copies(&leader, index, at);
        }
    }

    /// Explains why a leader has not committed one of its entries.
    pub(super) fn missing_copies(&mut self, leader: &Node, index: LogIndex, at: Instant) {
        let (view, voters) = (leader.view(), Membership::of(leader).voters);
        let id = view.id;
        let counts = |voter: NodeId, index: LogIndex| {
            let has_acknowledged = view.progress.iter().any(|it| it.id == voter && it.match_index >= index);
            let rejoins = || self.node(voter, at).is_some_and(|node| node.view().is_rejoining);
            (has_acknowledged && !rejoins()) || (voter == id && view.durable_index >= index)
        };
        let copies_of = |index| -> Vec<NodeId> { voters.iter().copied().filter(|it| counts(*it, index)).collect() };
        let is_majority = |copies: &[NodeId]| view.configuration.is_majority(|voter| copies.contains(&voter));
        let term = view.entry(index).map_or(view.term, |entry| entry.term);
        let is_held = term < view.term && is_majority(&copies_of(index));
        // An entry of an earlier term waits for the leader's first own one.
        let own = (index.0..=view.last_index().0).map(LogIndex);
        let awaited = own
            .into_iter()
            .find(|it| !is_held || view.entry(*it).is_some_and(|entry| entry.term == view.term));
        let awaited = awaited.map(|index| (index, copies_of(index)));
        if is_held {
            self.add(at, Claim::OfEarlierTerm(id, index, term));
        }
        let Some((awaited, copies)) = awaited.filter(|(_, copies)| !is_majority(copies)) else {
            return self.origin_in(leader, index, at);
        };
        self.add(at, Claim::LacksCopies(id, awaited, copies.clone(), voters.len()));
        let term = view.entry(awaited).map_or(view.term, |entry| entry.term);
        for voter in voters.iter().copied().filter(|voter| !copies.contains(voter)) {
            match self.node(voter, at) {
                _ if self.fault_between(id, voter, at) => {}
                Some(node) if node.view().is_rejoining => {
                    self.add(at, Claim::IsNoVoter(voter, trace::NonVoter::Rejoining));
                }
                Some(node) if !has_entry(&node, awaited, term) => self.last_message(id, voter, at),
                Some(node) if node.view().durable_index < awaited => self.add(at, Claim::Writes(voter, awaited)),
                _ => self.last_message(voter, id, at),
            }
        }
        self.origin_in(leader, awaited, at);
    }

    /// Explains why no node leads.
    pub(super) fn no_leader(&mut self, at: Instant) {
        self.add(at, Claim::NoLeader);
        let running: Vec<Node> = self
            .members(at)
            .into_iter()
            .filter_map(|id| self.node(id, at))
            .collect();
        let runs = |id: NodeId| running.iter().any(|node| node.view().id == id);
        let newest = running.iter().max_by_key(|node| node.view().configuration_index);
        if newest.is_some_and(|node| node.view().configuration.is_majority(runs)) {
            return self.end_of_last_leader(at);
        }
        let voters = newest.map_or_else(|| self.members(at), |node| Membership::of(node).voters);
        let down: Vec<NodeId> = voters.iter().copied().filter(|id| !runs(*id)).collect();
        self.add(at, Claim::TooFewRun(voters.len() - down.len(), voters.len()));
        down.into_iter().for_each(|id| self.crash(id, at));
    }

    /// Returns the node that was last elected up to an instant, and when it stopped leading, if it has by then.
    fn last_leader(&self, at: Instant) -> Option<(NodeId, Option<Instant>)> {
        let reigns = self.index(at).reigns(Instant(0)).filter(|(_, reign)| reign.from <= at);
        let (leader, reign) = reigns.max_by_key(|(_, reign)| reign.from)?;
        Some((leader, reign.until.filter(|until| *until <= at)))
    }

    /// Explains why the last leader before an instant stopped leading.
    pub(super) fn end_of_last_leader(&mut self, at: Instant) {
        if let Some((leader, Some(ended))) = self.last_leader(at) {
            self.role(leader, ended);
        }
    }

    /// Adds the fault that kept the last leader from a node, if there is one. An election timer is a cause by itself.
    pub(super) fn silence(&mut self, id: NodeId, at: Instant) {
        match self.last_leader(at) {
            Some((leader, Some(ended))) if self.node(leader, ended).is_none() => self.crash(leader, ended),
            Some((leader, None)) if leader != id && !self.fault_on_the_way(leader, id, at) => {
                self.lost_message(leader, id, at);
            }
            _ => {}
        }
    }

    /// Explains why a leader has heard too few voters.
    pub(super) fn unheard_voters(&mut self, leader: &Node, at: Instant) {
        let id = leader.view().id;
        for voter in Membership::of(leader).voters.into_iter().filter(|voter| *voter != id) {
            let _ = self.fault_between(id, voter, at)
                || self.lost_message(voter, id, at)
                || self.lost_message(id, voter, at);
        }
    }

    /// Explains why a node has not heard the latest news of another.
    pub(super) fn obstacle(&mut self, from: NodeId, to: NodeId, at: Instant) {
        if !self.fault_between(from, to, at) {
            self.last_message(from, to, at);
        }
    }

    /// Adds the crash, pause or cut that keeps two nodes from talking. Returns whether there is one.
    fn fault_between(&mut self, one: NodeId, other: NodeId, at: Instant) -> bool {
        self.fault_on_the_way(one, other, at) || self.cut(other, one, at)
    }

    /// Does the same for one direction.
    fn fault_on_the_way(&mut self, from: NodeId, to: NodeId, at: Instant) -> bool {
        let stands_still = [to, from].into_iter().any(|id| match self.node(id, at) {
            Some(node) => self.pause(&node, at),
            None => {
                self.crash(id, at);
                true
            }
        });
        stands_still || self.cut(from, to, at)
    }

    /// Adds when a node that is down has stopped.
    pub(super) fn crash(&mut self, id: NodeId, at: Instant) {
        let Some(stopped) = self.past(id).stopped(at) else {
            return self.add(at, Claim::IsDown(id));
        };
        self.add(stopped, Claim::Crashed(id));
    }

    fn pause(&mut self, node: &Node, at: Instant) -> bool {
        let id = node.view().id;
        if node.is_paused() {
            // The fault is the floor, because a node can be paused many times.
            let floor = self.index(at).faults_at(at).map(|fault| fault.from).min().unwrap_or(at);
            let since = self.past(id).since(at, floor, Node::is_paused);
            self.add(since.map_or(at, |since| since.at()), Claim::Paused(id));
        }
        node.is_paused()
    }

    /// Adds when a link was cut, if its sender simulates that. In a scenario, only the fate of a message shows a cut.
    fn cut(&mut self, from: NodeId, to: NodeId, at: Instant) -> bool {
        let is_cut = |node: &Node| node.links().any(|(peer, link)| peer == to && link.cut);
        if !self.node(from, at).is_some_and(|node| is_cut(&node)) {
            return false;
        }
        let floor = self.index(at).faults_at(at).map(|fault| fault.from).min().unwrap_or(at);
        let since = self.past(from).since(at, floor, is_cut);
        self.add(since.map_or(at, |since| since.at()), Claim::LinkCut(from, to));
        true
    }

    /// Adds what has become of the last message from one node to another, unless it has arrived.
    fn last_message(&mut self, from: NodeId, to: NodeId, at: Instant) {
        let last = self.index(at).last_flight(from, to, at);
        if let Some(flight) =
            last.filter(|it| it.end == FlightEnd::Held || it.end == FlightEnd::Arrives && it.ends > at)
        {
            return self.add_flight(at, &flight, Claim::OnItsWay(from, to));
        }
        self.lost_message(from, to, at);
    }

    /// Adds that the last message from one node to another was lost, if it was.
    fn lost_message(&mut self, from: NodeId, to: NodeId, at: Instant) -> bool {
        let last = self.index(at).last_flight(from, to, at);
        let Some(flight) = last.filter(|flight| matches!(flight.end, FlightEnd::Lost | FlightEnd::Cut)) else {
            return false;
        };
        self.add_flight(flight.sent, &flight, Claim::Lost(from, to));
        self.lasting_faults(flight.sent);
        true
    }

    fn add_flight(&mut self, at: Instant, flight: &Flight, claim: Claim) {
        let arriving = Arriving {
            message: flight.id,
            sent: flight.sent,
            arrives: flight.ends,
            summary: flight.summary,
        };
        let message = Some(Message {
            to: flight.to,
            flight: arriving,
        });
        let term = Some(flight.summary.term());
        self.add_link(Link {
            at,
            claim,
            term,
            message,
        });
    }

    /// Adds the faults that last at an instant. The recording does not say which of them did the harm.
    pub(super) fn lasting_faults(&mut self, at: Instant) {
        for fault in self.index(at).faults_at(at).take(FAULTS_MAX) {
            self.add(fault.from, Claim::Fault(fault.text.clone()));
        }
    }
}
