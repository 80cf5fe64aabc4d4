//! Chooses the events of nodes that the open episode tells.

use ftqueue::Operation;
use node::protocol::MessageSummary;
use raft_core::{
    AppendRefusal, Configuration, Event, FollowReason, IgnoreReason, Instant, LeadershipEvent, Line, MembershipEvent,
    NodeId, Role, Standing, Term, VoteRefusal,
};

use super::claim::{Claim, Objection};
use super::scene::{Rank, Telling};
use crate::cluster::{Cluster, Node};
use crate::diagnosis::{has_unseen, reaches_majority, works};
use crate::edited::OfChange;
use crate::flights::Flight;
use crate::journal::ToldAct;
use crate::members::goals;
use crate::quorum::Tally;

impl Telling<'_> {
    /// Drafts sentences for the events since the last update.
    pub(super) fn draft_events(&mut self) {
        let events = self.news.take_events();
        for (position, (at, id, event)) in events.iter().enumerate() {
            let Some(node) = self.cluster.node(*id) else { continue };
            let earlier = events[..position].iter().rev().take_while(|(then, ..)| then == at);
            let timed_out = earlier
                .filter(|(_, other, _)| other == id)
                .any(|(.., event)| matches!(event, Event::ElectionTimedOut { .. }));
            // A paused leader first handles the requests that have waited, and only then learns that it was replaced.
            let is_replaced = |(then, other, later): &(Instant, NodeId, Event)| {
                (then, other) == (at, id)
                    && matches!(later, Event::BecameFollower { reason: FollowReason::NewerTerm { .. }, .. })
            };
            let is_void = matches!(
                event,
                Event::Leadership(LeadershipEvent::TransferStarted { .. })
                    | Event::Membership(MembershipEvent::ConfigurationAdopted { .. })
            ) && events[position..].iter().any(is_replaced);
            if *at >= self.scene.began && !is_void {
                let changes_members = |(_, other, event): &(Instant, NodeId, Event)| {
                    other == id && matches!(event, Event::Membership(MembershipEvent::ConfigurationAdopted { .. }))
                };
                if let Event::BecameLeader { term, votes } = event {
                    // The votes were counted by the configuration of that time.
                    let has_same_members = !events[position..].iter().any(changes_members);
                    self.draft_win(*at, node, *term, counted_votes(node, votes).filter(|_| has_same_members));
                    self.draft_losers(*at, *id, *term);
                }
                self.draft_tie_break(*at, node, event, timed_out);
                self.draft_election(*at, node, event, timed_out);
                if !self.draft_walk(*at, node, event) {
                    self.draft_return(*at, node, event);
                }
                self.draft_request(*at, node, event);
            }
            if let Event::BecameLeader { term, .. } = event {
                self.scene.last_won = self.scene.last_won.max(*term);
            }
            self.follow_role(*id, event);
        }
    }

    /// Drafts that the fired timer of a leader only sends heartbeats.
    pub(super) fn draft_heartbeats(&mut self) {
        let ToldAct::FireTimer(id) = self.scene.gesture.first else {
            return;
        };
        let is_beat = |flight: &&Flight| {
            (flight.id.from == id && flight.sent >= self.scene.began)
                && matches!(
                    flight.summary,
                    MessageSummary::Heartbeat { .. } | MessageSummary::Append { .. } | MessageSummary::Snapshot { .. }
                )
        };
        if self.episode.sentences.is_empty()
            && self.scene.leading.contains(&id)
            && let Some(flight) = self.cluster.flights.between(self.scene.began, self.now).find(is_beat)
        {
            self.draft(flight.sent, flight.term(), Rank::Detail, 1, Claim::Beats { leader: id });
        }
    }

    /// Drafts the first timeout in a term that has several candidates and no winner.
    fn draft_tie_break(&mut self, at: Instant, node: &Node, event: &Event, timed_out: bool) {
        let tied = match *event {
            Event::BecameCandidate { term } => Term(term.0.saturating_sub(1)),
            Event::BecamePreCandidate { term } => term,
            _ => return,
        };
        if !timed_out || self.scene.retried.contains(&tied) {
            return;
        }
        self.scene.retried.push(tied);
        let is_told = self.told(&|told| matches!(told, Claim::Competes { term, .. } if *term == tied)) > 0;
        let is_random = self.timing.election_min < self.timing.election_max;
        if is_told && is_random && self.scene.last_won < tied && !has_unseen(self.cluster) {
            self.draft(at, tied, Rank::Detail, 1, Claim::BreaksTie { node: node.id, tied });
        }
    }

    /// Reports whether more than half of the voters have accepted a leader in this episode. Without some rule, it needs fewer for a read.
    fn is_accepted(&self, leader: &Node, at: Instant) -> bool {
        let accepts = |id: NodeId| {
            self.cluster.flights.between(self.scene.began, at).any(|flight| {
                (flight.id.from, flight.to, flight.term()) == (id, leader.id, leader.term())
                    && matches!(flight.summary, MessageSummary::Matched { .. })
                    && (flight.arrives && flight.sent >= self.scene.began && flight.ends <= at)
            })
        };
        let tally = |members| Tally::of(members, &|id| id == leader.id || accepts(id));
        self.cluster.follows_raft() || leader.status.iter().any(|own| tally(&own.configuration).is_enough())
    }

    fn follow_role(&mut self, id: NodeId, event: &Event) {
        let (leads, tries) = match event {
            Event::BecameLeader { .. } => (true, false),
            Event::BecamePreCandidate { .. } => (false, true),
            Event::BecameCandidate { .. } | Event::BecameFollower { .. } => (false, false),
            _ => return,
        };
        for (nodes, belongs) in [(&mut self.scene.leading, leads), (&mut self.scene.trying, tries)] {
            nodes.retain(|other| *other != id);
            nodes.extend(belongs.then_some(id));
        }
    }

    /// `timed_out` says whether the node's timer has run out at this instant.
    fn draft_election(&mut self, at: Instant, node: &Node, event: &Event, timed_out: bool) {
        let id = node.id;
        match *event {
            // The episode of a call behind a cut tells only the result of the election on the other side.
            Event::BecamePreCandidate { .. } | Event::BecameCandidate { .. } if self.is_call_stranded() => {}
            Event::BecamePreCandidate { term } if timed_out => self.draft_timeout(at, node, term, false),
            Event::BecameCandidate { term } => {
                self.scene.rivals.push(id);
                if timed_out && self.told(&|told| matches!(told, Claim::TimesOut { .. })) == 0 {
                    self.draft_timeout(at, node, term, true);
                } else if self.told(&|told| started_term(told) == Some(term)) > 0 {
                    self.draft(at, term, Rank::Detail, 1, Claim::Competes { node: id, term });
                } else if reaches_majority(self.cluster, node)
                    && self.told(&|told| breaks_tie(told) == Some((id, term))) == 0
                {
                    // The end of a tie stands for one candidacy.
                    let limit = 2 - self.told(&|told| breaks_tie(told).is_some());
                    let after_pre_vote = !timed_out && self.scene.trying.contains(&id);
                    self.draft(at, term, Rank::Detail, limit, Claim::Stands { node: id, term, after_pre_vote });
                }
            }
            Event::VoteRefused { candidate, reason, .. }
            | Event::Leadership(LeadershipEvent::PreVoteAnswered { candidate, refusal: Some(reason) }) => {
                let why = match reason {
                    VoteRefusal::HearsLeader { leader } if leader != id => Objection::HearsLeader,
                    VoteRefusal::LogBehind { our_last_term, our_last_index, their_last_term, their_last_index }
                        if (our_last_term, our_last_index) > (their_last_term, their_last_index) =>
                    {
                        Objection::NewerLog
                    }
                    _ => return,
                };
                let asks = |told: &Claim| matches!(told, Claim::TimesOut { node, .. } if *node == candidate);
                if self.told(&asks) > 0 && self.told(&|told| matches!(told, Claim::Wins { .. })) == 0 {
                    self.draft(at, node.term(), Rank::Detail, 1, Claim::Refuses { voter: id, candidate, why });
                }
            }

            Event::BecameFollower { term, reason, .. } if self.scene.leading.contains(&id) => {
                let hands_over = |told: &Claim| matches!(told, Claim::HandsOver { from, .. } if *from == id);
                if let FollowReason::NewerTerm { from } = reason {
                    let returned = |told: &Claim| matches!(*told, Claim::RaisedTerm { node, leader, .. } if (node, leader) == (from, id));
                    self.scene.disturber = self.scene.disturber.or((self.told(&returned) > 0).then_some(from));
                }
                let newer = match reason {
                    FollowReason::NewerTerm { .. } if self.cluster.is_edited(Line::StepsDown) => {
                        let claim = Claim::Edited(OfChange::StopsLeading { node: id });
                        return self.draft(at, term, Rank::Detail, 1, claim);
                    }
                    FollowReason::NewerTerm { .. } if self.told(&hands_over) == 0 => Some(term),
                    FollowReason::NoMajority { .. } => None,
                    _ => return,
                };
                self.draft(at, term, Rank::Detail, 1, Claim::StepsDown { node: id, newer });
            }
            Event::Leadership(LeadershipEvent::TransferStarted { to, .. }) => {
                self.draft(at, node.term(), Rank::Detail, 1, Claim::HandsOver { from: id, to });
            }
            Event::ReadConfirmed { .. }
                if matches!(self.scene.gesture.first, ToldAct::Call(Operation::Read(_)))
                    && !self.cluster.is_edited(Line::CopiesNeeded)
                    && self.is_accepted(node, at) =>
            {
                self.draft(at, node.term(), Rank::Detail, 1, Claim::Confirmed { leader: id });
            }
            _ => {}
        }
    }

    fn draft_win(&mut self, at: Instant, node: &Node, term: Term, votes: Option<(usize, usize)>) {
        let has_tried = |term: Term| self.told(&|told| started_term(told) == Some(term)) > 0;
        let is_retry =
            !has_tried(term) && self.told(&|told| started_term(told).is_some_and(|earlier| earlier < term)) > 0;
        let unwon = (self.episode.sentences.iter())
            .filter_map(|told| started_term(&told.claim))
            .rfind(|earlier| self.scene.last_won < *earlier && *earlier < term && !has_unseen(self.cluster));
        self.draft(at, term, Rank::Turn, usize::MAX, Claim::Wins { leader: node.id, term, is_retry, unwon, votes });
    }

    /// Drafts the end of the other candidacies, because a node has won. A refusal that was told is such an end already.
    fn draft_losers(&mut self, at: Instant, winner: NodeId, term: Term) {
        let rivals = std::mem::take(&mut self.scene.rivals);
        let mut nodes = losers(self.cluster, &rivals, winner, term);
        nodes.retain(|id| self.told(&|told| matches!(told, Claim::Refuses { candidate, .. } if candidate == id)) == 0);
        if !nodes.is_empty() {
            self.draft(at, term, Rank::Turn, usize::MAX, Claim::Loses { nodes });
        }
    }

    fn draft_timeout(&mut self, at: Instant, node: &Node, term: Term, starts_term: bool) {
        // A follower whose timeout is not reported yet has a deadline that has passed, unless it waits for its disk.
        let still_waits = |other: &Node| match &other.status {
            _ if other.id == node.id || self.scene.leader.is_some_and(|(leader, _)| leader == other.id) => true,
            Some(status) if works(other) => {
                status.role == Role::Follower && status.deadline > at && status.durable_index == status.last_index
            }
            _ => self.scene.away.contains(&other.id),
        };
        let has_lost_leader = self.scene.leader.is_some_and(|(leader, _)| self.scene.gesture.silences(leader));
        let is_stirred = self.scene.stirred.contains(&node.id);
        let is_first = !std::mem::replace(&mut self.scene.has_timeout, true)
            && has_lost_leader
            && self.cluster.nodes().filter(|other| works(other)).count() > 1
            && self.cluster.nodes().all(still_waits);
        let is_heard = self.cluster.nodes().any(|peer| peer.id != node.id && !self.cluster.is_cut(node.id, peer.id));
        if is_stirred && self.told(&|told| matches!(told, Claim::TimesOut { .. })) == 0 {
            self.scene.held_until = if is_heard { at + self.timing.heartbeat } else { at };
        }
        // The timer of a node that was cut off earlier runs out again and again.
        if is_stirred || (reaches_majority(self.cluster, node) && (starts_term || self.needs_election())) {
            if self.told(&|told| matches!(told, Claim::TimesOut { .. })) == 0 {
                self.scene.rivals.push(node.id);
            }
            let claim = Claim::TimesOut {
                node: node.id,
                is_first,
                is_unheard: !is_heard && !node.cut.is_empty(),
                is_alone: (node.status.iter()).all(|own| own.configuration.ids().eq([node.id])),
                term: starts_term.then_some(term),
            };
            self.draft(at, term, Rank::Detail, 1, claim);
        }
    }

    /// Drafts how a node comes back and catches up.
    fn draft_return(&mut self, at: Instant, node: &Node, event: &Event) {
        let id = node.id;
        let is_started = self.scene.gesture.first == ToldAct::Start(id) && self.scene.gesture.nodes.len() == 1;
        let claim = match *event {
            Event::BecameFollower { reason: FollowReason::Booted, .. } => {
                let Some(found) = &node.recovery else { return };
                self.scene.behind.retain(|(other, _)| *other != id);
                self.scene
                    .behind
                    .extend((found.last_index < self.cluster.commit_index()).then_some((id, found.last_index)));
                if !is_started {
                    return;
                }
                Claim::Back { node: id, has_log: found.last_index.0 > 0 }
            }
            Event::Membership(MembershipEvent::RejoinStarted) if is_started => Claim::Rejoins { node: id },
            Event::BecameFollower { leader: Some(leader), term, .. }
                if self.scene.away.contains(&id)
                    && self.scene.leader == Some((leader, term))
                    && !matches!(self.scene.gesture.first, ToldAct::Call(_) | ToldAct::Admin(_)) =>
            {
                Claim::Follows { node: id, leader }
            }
            // What becomes of a person's write needs the place more.
            Event::AppendRefused { reason: AppendRefusal::Gap { last_index, .. }, .. }
                if is_started && !self.calls.has_earlier(self.scene.action) =>
            {
                Claim::LogEnds { node: id, index: last_index.next() }
            }
            Event::Truncated { from, last, our_term, leader_term } if our_term != leader_term => {
                let confirmed = self.ledger.committed_write(from, our_term, self.cluster);
                let claims = match confirmed {
                    Some(write) => vec![Claim::Overwrites { node: id, index: from, write }],
                    None => self.calls.overwritten(id, our_term, from, last, self.cluster.drops_tail()),
                };
                for claim in claims {
                    // One node stands for all that drop the same entry.
                    if self.told(&|told| told.dropped_entry() == claim.dropped_entry()) == 0 {
                        self.draft(at, node.term(), Rank::Turn, usize::MAX, claim);
                    }
                }
                return;
            }
            Event::Ignored { from: leader, reason: IgnoreReason::ContradictsCommitted { index } } => {
                Claim::Protects { node: id, leader, index }
            }
            Event::SnapshotInstalled { last_included_index: index, .. } => Claim::GetsSnapshot { node: id, index },
            _ => return,
        };
        self.draft(at, node.term(), Rank::Detail, 1, claim);
    }

    /// Drafts the steps of the change that a person has asked for.
    fn draft_request(&mut self, at: Instant, node: &Node, event: &Event) {
        if let Some(claim) = self.waits.refuse(self.request, node.id, event) {
            self.draft(at, node.term(), Rank::Turn, usize::MAX, claim);
        } else if let Event::Membership(MembershipEvent::ConfigurationAdopted {
            configuration, went_back: false, ..
        }) = event
            && self.scene.leading.contains(&node.id)
            && let Some(request) = &self.request
            && let Some(&(named, _)) = goals(&request.body).first()
            && let Some(claim) = change_step(node.id, named, configuration, self.cluster)
        {
            self.draft(at, node.term(), Rank::Detail, 1, claim);
        }
    }
}

/// Returns those of the nodes that have asked for votes whose candidacy the win of a term has ended.
pub(super) fn losers(cluster: &Cluster, rivals: &[NodeId], winner: NodeId, term: Term) -> Vec<NodeId> {
    let has_lost =
        |node: &&Node| node.id != winner && node.is_up() && node.term() <= term && node.role() != Some(Role::Leader);
    cluster.nodes().filter(has_lost).map(|node| node.id).filter(|id| rivals.contains(id)).collect()
}

/// Returns the term in which a statement makes a node candidate.
fn started_term(claim: &Claim) -> Option<Term> {
    match *claim {
        Claim::TimesOut { term, .. } => term,
        Claim::Stands { term, .. } => Some(term),
        _ => None,
    }
}

/// Returns the node that a statement lets end a tie, and the term that it will start.
fn breaks_tie(claim: &Claim) -> Option<(NodeId, Term)> {
    match *claim {
        Claim::BreaksTie { node, tied } => Some((node, Term(tied.0 + 1))),
        _ => None,
    }
}

/// Returns what a new configuration of the leader means for the node that a change names.
fn change_step(leader: NodeId, node: NodeId, configuration: &Configuration, cluster: &Cluster) -> Option<Claim> {
    let rules = cluster.rules;
    let needs_both = cluster.edits.is_empty()
        && rules.full_majority
        && rules.commit_by_both_majorities
        && rules.elect_by_both_majorities;
    match (configuration.standing(node), configuration.goal(node)) {
        _ if configuration.is_joint => needs_both.then(|| Claim::BothMajorities {
            leader,
            old: configuration.voters().count(),
            new: configuration.next_voters().count(),
        }),
        (Standing::Learner, Standing::Voter) => rules.catch_up_before_voting.then_some(Claim::Learns { leader, node }),
        (Standing::Voter, Standing::Learner | Standing::Outside) => Some(Claim::PlansLeave { leader, node }),
        _ => None,
    }
}

/// Returns the votes for a leader and the number of voters, if its present configuration is simple and they are enough.
fn counted_votes(leader: &Node, votes: &[NodeId]) -> Option<(usize, usize)> {
    let status = leader.status.as_ref()?;
    let tally = leader.vote_threshold.count(&status.configuration, &|id| votes.contains(&id)).weakest();
    (!status.configuration.is_joint && tally.is_enough()).then_some((tally.count, tally.all))
}
