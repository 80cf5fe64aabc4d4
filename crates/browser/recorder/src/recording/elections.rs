//! Explains why each other node did not win an election, from the events and the timers that the nodes reported.

use std::collections::BTreeMap;
use std::rc::Rc;

use node::protocol::{NodeEvent, Status};
use page_protocol::{ElectionAccount, FromRecorder, LIVE};
use raft_core::{Duration, Event, FollowReason, Instant, LeadershipEvent, Line, NodeId, Role, Rules, Standing, Term};
use story::quorum::Threshold;
use timeline::Span;
use trace::RunEventKind;

use super::Recording;
use crate::claims::{ElectionClaim, Obstacle};
use crate::task::{self, Yielder};

/// For how long before the win events are read at most, in microseconds.
const BEFORE_US: u64 = 10_000_000;
/// For how long after the win a late request still belongs to the election.
const AFTER: Duration = Duration::from_millis(200);

/// A decision, with its time and its node.
type Decision = (Instant, NodeId, Event);

/// The leader whose election the page wants explained.
#[derive(Default)]
pub(super) struct Explained {
    leader: Option<NodeId>,
    /// The term of the last account, the instant up to which its events were known, and the number of its other winners.
    sent: Option<(Term, Instant, usize)>,
    /// The identity of the run of the last account.
    run: Rc<()>,
}

impl Explained {
    pub(super) fn of(leader: Option<NodeId>) -> Explained {
        Explained { leader, ..Explained::default() }
    }
}

impl Recording {
    /// Sends the account of the election that the page asked about, if it may have changed.
    pub(crate) fn send_election(&mut self) {
        let Some(winner) = self.election.leader else { return };
        let (run, at) = self.shown();
        let span = self.run_at(run, at).event_index.span_at(winner, at);
        let Some(Span { term, from, role: Role::Leader, .. }) = span else {
            return;
        };
        let known = if run.id == LIVE { run.checked_run.tape.covered().min(at) } else { at };
        let sent = Some((term, known.min(from + AFTER), self.rivals(winner, term, at).len()));
        if sent != self.election.sent || !Rc::ptr_eq(&run.identity, &self.election.run) {
            let in_words = |claims: Vec<ElectionClaim>| claims.iter().map(ToString::to_string).collect();
            let losers = self.explain_election(winner, term, at).into_iter().map(in_words).collect();
            self.election = Explained { leader: Some(winner), sent, run: run.identity.clone() };
            self.out.push(FromRecorder::Election(ElectionAccount { winner, term, losers }));
        }
    }

    /// Returns the other nodes that have led the winner's term, up to `at`.
    fn rivals(&self, winner: NodeId, term: Term, at: Instant) -> Vec<NodeId> {
        let run = self.run_at(self.run_shown(), at);
        // With all rules and all data, a term has one leader.
        let has_violation = run.is_edited() || !run.checked_run.report().violations.is_empty();
        let reigns = has_violation.then(|| run.event_index.reigns(Instant(0))).into_iter().flatten();
        let rivals = reigns.filter(|(node, reign)| *node != winner && reign.term == term && reign.from <= at);
        rivals.map(|(node, _)| node).collect()
    }

    /// Explains an election of the shown run by the events up to `at`: one paragraph for each other node, after one about a
    /// transfer that started the election.
    pub fn explain_election(&self, winner: NodeId, term: Term, at: Instant) -> Vec<Vec<ElectionClaim>> {
        let Some((from, won)) = self.election_time(winner, term, at) else {
            return vec![vec![ElectionClaim::TooOld]];
        };
        let mut decisions: Vec<Decision> = Vec::new();
        let events = self.shown_events(from, at.min(won + AFTER));
        // The closure never fails.
        let _ = task::run_to_completion(events.replay(&Yielder::default(), |event| {
            if let RunEventKind::Reported { node, event: NodeEvent::Raft(decision) } = &event.what {
                decisions.push((event.at, *node, decision.clone()));
            }
            Ok(())
        }));
        let run = self.run_at(self.run_shown(), won);
        let members = run.checked_run.tape.members_at(won);
        let (rivals, chooser) = (self.rivals(winner, term, at), chooser(&decisions, winner, term));
        let account = |&node: &NodeId| {
            if rivals.contains(&node) {
                return vec![ElectionClaim::AlsoWon(node, term)];
            }
            let mut own = decisions.iter().rev().filter(|(_, by, _)| *by == node);
            let stood = own.find_map(|(_, _, event)| match *event {
                Event::BecameCandidate { term: own } if own <= term => Some(Some(own)),
                // A candidacy that it won belongs to an earlier election.
                Event::BecameLeader { term: own, .. } if own < term => Some(None),
                _ => None,
            });
            let voters = run.event_index.voters(node, won).len();
            let needed = Threshold::of(Line::VotesNeeded, Rules::default(), &run.edits_at(won)).needed(voters);
            let mut claims = stood
                .flatten()
                .map_or_else(|| pre_candidacy(&decisions, node, won), |own| candidacy(&decisions, node, own, needed));
            if stood.flatten() != Some(term) {
                claims.push(self.why_no_candidate(&decisions, node, (term, won), chooser.is_some()));
                claims.extend(vote(&decisions, node, winner, term));
            }
            claims
        };
        let chosen = chooser.map(|leader| vec![ElectionClaim::Chosen(leader, winner)]);
        let others = members.iter().filter(|node| **node != winner);
        chosen.into_iter().chain(others.map(account)).collect()
    }

    /// Returns when the first node stood after the previous leader's term, and when `winner` won.
    fn election_time(&self, winner: NodeId, term: Term, at: Instant) -> Option<(Instant, Instant)> {
        let first = self.first_known(self.run_shown());
        self.lineage(self.run_shown(), at).find_map(|(run, until)| {
            let event_index = &run.event_index;
            let mut own = event_index.spans(winner, first, until);
            let won = own.find(|span| (span.role, span.term) == (Role::Candidate, term))?.until?;
            let earliest = Instant(won.0.saturating_sub(BEFORE_US)).max(first);
            let spans = || event_index.members().iter().flat_map(|node| event_index.spans(*node, earliest, won));
            let led = spans().filter(|span| span.role == Role::Leader && span.term < term);
            let previous = led.map(|span| span.term).max();
            let stood = spans().filter(|span| match span.role {
                Role::Candidate => Some(span.term) > previous,
                // Its term does not tell for which election a pre-candidate asks.
                Role::PreCandidate => span.until.is_none_or(|until| until + AFTER >= won),
                Role::Follower | Role::Leader => false,
            });
            Some((stood.map(|span| span.from).min()?.max(earliest), won))
        })
    }

    /// Says why a node did not stand in this term.
    fn why_no_candidate(
        &self,
        decisions: &[Decision],
        node: NodeId,
        (term, won): (Term, Instant),
        is_transfer: bool,
    ) -> ElectionClaim {
        let own = || decisions.iter().filter(|(_, by, _)| *by == node);
        let heard = own().find_map(|(at, _, event)| match event {
            Event::BecameFollower { term: new, reason: FollowReason::NewerTerm { from }, .. } if *new == term => {
                Some((*at, *from))
            }
            _ => None,
        });
        let is_vote = |event: &Event| matches!(event, Event::VoteGranted { .. } | Event::VoteRefused { .. });
        let asked = heard.filter(|(at, _)| own().any(|(when, _, event)| when == at && is_vote(event)));
        let at = asked.or(heard.filter(|(at, _)| *at < won)).map_or(won, |(at, _)| at);
        let Some(status) = self.status_before(node, at) else {
            return ElectionClaim::StayedOut(node, at, Obstacle::Down);
        };
        let obstacle = match status.configuration.standing(node) {
            _ if status.paused => Obstacle::Paused,
            _ if status.transfer_to.is_some() => Obstacle::Transferred,
            _ if status.is_rejoining => Obstacle::Rejoining,
            Standing::Learner => Obstacle::Learner,
            Standing::Outside => Obstacle::Outside,
            _ if status.term >= term => Obstacle::InTerm(status.term),
            _ if status.role == Role::Leader => Obstacle::Led(status.term),
            _ if status.role == Role::PreCandidate => Obstacle::LackedPreVotes,
            _ if is_transfer => Obstacle::NotChosen,
            Standing::Voter => Obstacle::Timer {
                left: status.deadline.since(at),
                timeout: status.timeout,
                asked_by: asked.map(|(_, from)| from),
            },
        };
        ElectionClaim::StayedOut(node, at, obstacle)
    }

    /// Returns a node's state just before an instant, if it ran. Heartbeats restart its timer without an event.
    fn status_before(&self, node: NodeId, at: Instant) -> Option<Status> {
        let before = Instant(at.0.saturating_sub(1));
        let cluster = self.run_at(self.run_shown(), before).checked_run.tape.cluster_at(before);
        let (_, found) = cluster.nodes.into_iter().find(|(id, _)| *id == node)?;
        Some(found?.status())
    }

    /// Chooses the election that the page explains.
    pub(crate) fn follow_election(&mut self, leader: Option<NodeId>) {
        self.election = Explained::of(leader);
    }
}

/// Returns the leader that asked the winner to start its election, if one did.
fn chooser(decisions: &[Decision], winner: NodeId, term: Term) -> Option<NodeId> {
    let own: Vec<&Decision> = decisions.iter().filter(|(_, by, _)| *by == winner).collect();
    own.windows(2).find_map(|pair| match (&pair[0].2, &pair[1].2) {
        (Event::Leadership(LeadershipEvent::AskedToLead { leader }), Event::BecameCandidate { term: begun }) => {
            (*begun == term).then_some(*leader)
        }
        _ => None,
    })
}

/// Says how many votes a candidate got, and why nodes refused theirs.
fn candidacy(decisions: &[Decision], node: NodeId, own: Term, needed: usize) -> Vec<ElectionClaim> {
    let (mut count, mut answers) = ((0, needed), BTreeMap::new());
    for (_, voter, event) in decisions {
        match *event {
            Event::VoteCounted { term, votes, needed, .. } if (*voter, term) == (node, own) => {
                count = (votes, needed.into())
            }
            Event::VoteGranted { candidate, term } if (candidate, term) == (node, own) => {
                answers.entry(*voter).or_insert(None);
            }
            Event::VoteRefused { candidate, term, reason } if (candidate, term) == (node, own) => {
                answers.entry(*voter).or_insert(Some(ElectionClaim::Refused(*voter, node, reason)));
            }
            _ => {}
        }
    }
    let (got, needed) = count;
    let mut claims = vec![ElectionClaim::Stood(node, own, got, needed)];
    if answers.is_empty() {
        claims.push(ElectionClaim::ReachedNobody);
    }
    claims.extend(answers.into_values().flatten());
    claims
}

/// Says whether a node asked for pre-votes before `won`, and why nodes refused them in its last attempt.
fn pre_candidacy(decisions: &[Decision], node: NodeId, won: Instant) -> Vec<ElectionClaim> {
    let asks =
        |(at, by, event): &Decision| *by == node && *at <= won && matches!(event, Event::BecamePreCandidate { .. });
    let Some(last) = decisions.iter().rposition(asks) else {
        return Vec::new();
    };
    let mut refusals = BTreeMap::new();
    for (_, voter, event) in &decisions[last..] {
        if let Event::Leadership(LeadershipEvent::PreVoteAnswered { candidate, refusal: Some(reason) }) = *event
            && candidate == node
        {
            refusals.entry(*voter).or_insert(ElectionClaim::Refused(*voter, node, reason));
        }
    }
    let asked = ElectionClaim::AskedForPreVotes(node);
    [asked].into_iter().chain(refusals.into_values()).collect()
}

/// Says what a node did with its vote in the winner's term.
fn vote(decisions: &[Decision], node: NodeId, winner: NodeId, won: Term) -> Option<ElectionClaim> {
    let mut own = decisions.iter().filter(|(_, by, _)| *by == node);
    own.find_map(|(at, _, event)| match *event {
        Event::VoteGranted { candidate, term } if term == won => Some(ElectionClaim::Voted(node, candidate, *at)),
        Event::VoteRefused { candidate, term, reason } if (candidate, term) == (winner, won) => {
            Some(ElectionClaim::Refused(node, winner, reason))
        }
        _ => None,
    })
}
