//! Explains why something is *not* so: what is in the way at an instant, and the fault behind that.
//!
//! The [diagnosis] of the story says what is in the way. This module finds out since when.

use node::Node;
use node::protocol::Arriving;
use raft_core::{Event, Instant, LeadershipEvent, Line, LogIndex, NodeId, Role, Standing};
use recorder::claims::ElectionClaim;
use story::diagnosis::{self, Obstacle};
use story::quorum::Threshold;
use story::{Headline, Shortage, headline};
use timeline::{Flight, FlightEnd};
use trace::Membership;

use super::Chain;
use super::entries::has_entry;
use crate::claim::{Claim, Link, Message};

/// The most lasting faults that are named.
const FAULTS_MAX: usize = 3;

impl Chain<'_> {
    /// Explains the headline of the page.
    pub(super) fn headline(&mut self, at: Instant) {
        match headline(&self.cluster(at)) {
            Headline::Leads { leader, .. } => self.role(leader, at),
            Headline::OutOfReach(leader, _) => self.out_of_reach(leader, at),
            Headline::Election(candidate, _) => {
                self.no_leader(at);
                self.role(candidate, at);
            }
            _ => self.no_leader(at),
        }
    }

    /// Explains the word that the ring has at a node.
    pub(super) fn state(&mut self, id: NodeId, at: Instant) {
        let cluster = self.cluster(at);
        let Some(node) = cluster.node(id) else { return };
        match node.non_voter() {
            _ if node.paused && !node.is_removed() => {
                self.fault(diagnosis::halt(node), at);
                self.lasting_faults(at);
            }
            Some(non_voter) => {
                self.add(at, Claim::IsNoVoter(id, non_voter));
                if node.is_rejoining() {
                    self.step(id, at, |node| node.view().is_rejoining);
                } else if let Some(informed) = self.leader(at).or_else(|| self.node(id, at)) {
                    self.origin_in(&informed, informed.view().configuration_index, at);
                }
            }
            None => self.present_role(id, at),
        }
    }

    /// Explains the role of a node. Of an outdated leader, it first says what that node does not know.
    pub(super) fn present_role(&mut self, id: NodeId, at: Instant) {
        if self.node(id, at).is_some_and(|node| node.view().role == Role::Leader) {
            self.outdated(id, at);
        }
        self.role(id, at);
    }

    /// Adds why a leader has not heard of a later term. Reports whether there is such a term.
    fn outdated(&mut self, id: NodeId, at: Instant) -> bool {
        let cluster = self.cluster(at);
        let Some(later) = cluster.node(id).and_then(|node| diagnosis::outdated_by(&cluster, node)) else {
            return false;
        };
        let claim = match later.role() {
            Some(Role::Leader) => Claim::Replaced(id, later.id, later.term()),
            _ => Claim::Outdated(id, later.id, later.term()),
        };
        self.add(at, claim);
        self.obstacle(later.id, id, at);
        true
    }

    /// Explains why a leader reaches no majority.
    pub(super) fn out_of_reach(&mut self, id: NodeId, at: Instant) {
        let cluster = self.cluster(at);
        let Some(leader) = cluster.node(id) else { return };
        self.add(at, Claim::OutOfReach(id, diagnosis::lack(&cluster, leader)));
        for member in cluster.members_only().filter(|member| member.id != id) {
            self.fault_between(id, member.id, at);
        }
    }

    /// Explains why a node leads, or why it does not.
    pub(super) fn leadership(&mut self, id: NodeId, at: Instant) {
        let Some(node) = self.running(id, at) else { return };
        let view = node.view();
        if view.role == Role::Leader {
            return self.present_role(id, at);
        }
        if let Some(non_voter) = Membership::of(&node).non_voter(view.role) {
            self.add(at, Claim::IsNoVoter(id, non_voter));
            if !view.is_rejoining {
                self.origin_in(&node, view.configuration_index, at);
            }
            return;
        }
        if self.fault(self.cluster(at).node(id).and_then(diagnosis::halt), at) {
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
        let votes = Threshold::on(Line::VotesNeeded, node.core())
            .count(view.configuration, &|voter| view.votes.contains(&voter));
        self.add(at, Claim::LacksVotes(id, view.role, votes.weakest()));
        let refusal = |event: &Event| match *event {
            Event::VoteRefused { candidate, reason, .. }
            | Event::Leadership(LeadershipEvent::PreVoteAnswered { candidate, refusal: Some(reason) })
                if candidate == id =>
            {
                Some(reason)
            }
            _ => None,
        };
        // A node that cannot win starts again and again, so the answers to its last attempts count, too.
        let mut earlier = self.index(at).spans(id, Instant(0), at);
        let began = earlier.by_ref().fold(None, |began, span| match span.role {
            Role::Candidate | Role::PreCandidate => began.or(Some(span.from)),
            Role::Follower | Role::Leader => None,
        });
        for voter in voters.into_iter().filter(|voter| *voter != id && !view.votes.contains(voter)) {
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
            knowing.max_by_key(|node| node.view().role == Role::Leader).map(|node| node.view().id)
        };
        let Some(id) = id.or_else(best_informed).or(leader.as_ref().map(|leader| leader.view().id)) else {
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
        let threshold = Threshold::on(Line::CopiesNeeded, leader.core());
        let tally = |copies: &[NodeId]| (threshold.count(view.configuration, &|it| copies.contains(&it))).weakest();
        let is_majority = |copies: &[NodeId]| tally(copies).is_enough();
        let term = view.entry(index).map_or(view.term, |entry| entry.term);
        let is_held = term < view.term && is_majority(&copies_of(index));
        if leader.core().edits().of(Line::MayCommit).is_some() && is_majority(&copies_of(index)) {
            self.add(at, Claim::HeldByEdit(id, index));
            return self.origin_in(leader, index, at);
        }
        // An entry of an earlier term waits for the leader's first own one.
        let own = (index.0..=view.last_index().0).map(LogIndex);
        let awaited =
            own.into_iter().find(|it| !is_held || view.entry(*it).is_some_and(|entry| entry.term == view.term));
        let awaited = awaited.map(|index| (index, copies_of(index)));
        if is_held && !leader.core().edits().is_empty() {
            self.add(at, Claim::CountedInEarlierTerm(id, index, term));
        } else if is_held {
            self.add(at, Claim::OfEarlierTerm(id, index, term));
        }
        let Some((awaited, copies)) = awaited.filter(|(_, copies)| !is_majority(copies)) else {
            return self.origin_in(leader, index, at);
        };
        // Before the first flush, the count of the copies would hide that there will never be enough.
        let cluster = self.cluster(at);
        if copies.is_empty()
            && let Some(node) = cluster.node(id)
            && !diagnosis::reaches_majority(&cluster, node)
        {
            self.add(at, Claim::OutOfReach(id, diagnosis::lack(&cluster, node)));
        } else {
            self.add(at, Claim::LacksCopies(id, awaited, tally(&copies)));
        }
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

    /// Explains why no leader can commit entries.
    pub(super) fn no_leader(&mut self, at: Instant) {
        let cluster = self.cluster(at);
        let shortage = diagnosis::shortage(&cluster);
        let lacks_data = diagnosis::lacks_data(&cluster);
        match shortage {
            Some(shortage) => self.add(at, Claim::NoMajority(shortage)),
            None if lacks_data => self.add(at, Claim::LacksData),
            None => {}
        }
        let leaders = || cluster.nodes().filter(|node| node.role() == Some(Role::Leader));
        if leaders().next().is_none() {
            self.add(at, Claim::NoLeader);
        }
        if shortage.is_some() || lacks_data {
            return self.absent_voters(matches!(shortage, Some(Shortage::Apart | Shortage::Edited { .. })), at);
        }
        for leader in leaders() {
            if !self.outdated(leader.id, at) && !diagnosis::reaches_majority(&cluster, leader) {
                self.out_of_reach(leader.id, at);
            }
        }
        self.end_of_last_leader(at);
    }

    /// Adds why each voter that cannot take part cannot. If the others `are_apart`, adds the cuts between them.
    pub(super) fn absent_voters(&mut self, are_apart: bool, at: Instant) {
        let cluster = self.cluster(at);
        let voters = || cluster.members_only().filter(|node| node.standing == Standing::Voter);
        for voter in voters() {
            if !self.fault(diagnosis::halt(voter), at) && voter.is_rejoining() {
                self.add(at, Claim::IsNoVoter(voter.id, trace::NonVoter::Rejoining));
            }
        }
        for one in voters().filter(|_| are_apart) {
            for other in voters().filter(|other| other.id > one.id) {
                self.fault_between(one.id, other.id, at);
            }
        }
    }

    /// Returns the node that was last elected up to an instant, and when it stopped leading, if it has by then.
    fn last_leader(&self, at: Instant) -> Option<(NodeId, Option<Instant>)> {
        let reigns = self.index(at).reigns(Instant(0)).filter(|(_, reign)| reign.from <= at);
        let (leader, reign) = reigns.max_by_key(|(_, reign)| reign.from)?;
        Some((leader, reign.until.filter(|until| *until <= at)))
    }

    /// Explains why the last leader before an instant stopped leading.
    fn end_of_last_leader(&mut self, at: Instant) {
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
        self.fault(diagnosis::obstacle_between(&self.cluster(at), one, other), at)
    }

    /// Adds the crash, pause or cut that keeps the messages of one node from another. Returns whether there is one.
    pub(super) fn fault_on_the_way(&mut self, from: NodeId, to: NodeId, at: Instant) -> bool {
        self.fault(diagnosis::obstacle(&self.cluster(at), from, to), at)
    }

    /// Adds when an obstacle began, if there is one. Returns whether there is one.
    pub(super) fn fault(&mut self, obstacle: Option<Obstacle>, at: Instant) -> bool {
        match obstacle {
            Some(Obstacle::Down(id)) => self.crash(id, at),
            Some(Obstacle::Stalls(id)) => {
                let since = self.fault_since(id, at, Node::is_paused);
                self.add(since.unwrap_or(at), Claim::Paused(id));
            }
            Some(Obstacle::Cut(from, to)) => self.cut(from, to, at),
            None => {}
        }
        obstacle.is_some()
    }

    /// Adds when a node that is down has stopped.
    pub(super) fn crash(&mut self, id: NodeId, at: Instant) {
        let Some(stopped) = self.past(id).stopped(at) else {
            return self.add(at, Claim::IsDown(id));
        };
        self.add(stopped, Claim::Crashed(id));
    }

    /// Returns since when a fault shows in the state of a node, if it shows there at an instant.
    fn fault_since(&self, id: NodeId, at: Instant, shows: impl Fn(&Node) -> bool) -> Option<Instant> {
        self.node(id, at).filter(&shows)?;
        // The oldest lasting fault is the floor, because a node can have the same fault many times.
        let floor = self.index(at).faults_at(at).map(|fault| fault.from).min().unwrap_or(at);
        Some(self.past(id).since(at, floor, shows)?.at())
    }

    /// Adds when a link was cut. The nodes of a scenario do not know that, so its lasting faults stand for the cause.
    fn cut(&mut self, from: NodeId, to: NodeId, at: Instant) {
        if let Some(since) = self.fault_since(from, at, |node| node.cut_outbound().contains(&to)) {
            return self.add(since, Claim::LinkCut(from, to));
        }
        self.add(at, Claim::IsCut(from, to));
        self.lasting_faults(at);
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
        let arriving =
            Arriving { message: flight.id, sent: flight.sent, arrives: flight.ends, summary: flight.summary };
        let message = Some(Message { to: flight.to, flight: arriving });
        let term = Some(flight.summary.term());
        self.add_link(Link { at, claim, term, message });
    }

    /// Adds the faults that last at an instant. The recording does not say which of them did the harm.
    pub(super) fn lasting_faults(&mut self, at: Instant) {
        for fault in self.index(at).faults_at(at).take(FAULTS_MAX) {
            self.add(fault.from, Claim::Fault(fault.text.clone()));
        }
    }
}
