//! Explains why each other node did not win an election, from the events and the timers that the nodes reported.

use std::collections::BTreeMap;
use std::rc::Rc;

use cluster::host::{Fact, Status};
use raft_core::{Duration, Event, FollowReason, Instant, LeadershipEvent, NodeId, Role, Standing, Term, VoteRefusal};
use timeline::Span;
use trace::RunEventKind;
use trace::protocol::{ElectionAccount, FromRecorder, LIVE};

use super::Recorder;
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
    /// The term of the last account, and the instant up to which its events were known.
    sent: Option<(Term, Instant)>,
    /// The identity of the run of the last account.
    run: Rc<()>,
}

impl Explained {
    pub(super) fn of(leader: Option<NodeId>) -> Explained {
        Explained {
            leader,
            ..Explained::default()
        }
    }
}

impl Recorder {
    /// Sends the account of the election that the page asked about, if it may have changed.
    pub(super) fn send_election(&mut self) {
        let Some(winner) = self.election.leader else { return };
        let (run, at) = self.shown();
        let span = self.run_at(run, at).record.span_at(winner, at);
        let Some(Span {
            term,
            from,
            role: Role::Leader,
            ..
        }) = span
        else {
            return;
        };
        let known = if run.id == LIVE {
            run.chronicle.tape.covered().min(at)
        } else {
            at
        };
        let sent = Some((term, known.min(from + AFTER)));
        if sent != self.election.sent || !Rc::ptr_eq(&run.identity, &self.election.run) {
            let losers = self.why_others_lost(winner, term, at);
            self.election = Explained {
                leader: Some(winner),
                sent,
                run: run.identity.clone(),
            };
            self.out
                .push(FromRecorder::Election(ElectionAccount { winner, term, losers }));
        }
    }

    /// Returns some sentences for each other node, from the events of the shown history up to `at`.
    pub(super) fn why_others_lost(&self, winner: NodeId, term: Term, at: Instant) -> Vec<Vec<String>> {
        let Some((from, won)) = self.election_time(winner, term, at) else {
            return vec![vec![
                "This election is older than the recorded part of the run.".to_owned(),
            ]];
        };
        let mut decisions: Vec<Decision> = Vec::new();
        let events = self.shown_events(from, at.min(won + AFTER));
        // The closure never fails.
        let _ = task::run_to_completion(events.replay(&Yielder::default(), |event| {
            if let RunEventKind::Fact {
                node,
                fact: Fact::Raft(decision),
            } = &event.what
            {
                decisions.push((event.at, *node, decision.clone()));
            }
            Ok(())
        }));
        let run = self.run_at(self.run_shown(), won);
        let members = run.chronicle.tape.members_at(won);
        let account = |&node: &NodeId| {
            let stood = decisions.iter().rev().find_map(|(_, by, event)| match event {
                Event::BecameCandidate { term: own } if *by == node && *own <= term => Some(*own),
                _ => None,
            });
            let voters = run.record.voters(node, won).len();
            let mut sentences = stood.map_or_else(
                || pre_candidacy(&decisions, node, won),
                |own| candidacy(&decisions, node, own, voters),
            );
            if stood != Some(term) {
                sentences.push(self.why_no_candidate(&decisions, node, term, won));
                sentences.extend(vote(&decisions, node, winner, term));
            }
            sentences
        };
        members.iter().filter(|node| **node != winner).map(account).collect()
    }

    /// Returns when the first node stood after the previous leader's term, and when `winner` won.
    fn election_time(&self, winner: NodeId, term: Term, at: Instant) -> Option<(Instant, Instant)> {
        let first = self.first_known(self.run_shown());
        self.lineage(self.run_shown(), at).find_map(|(run, until)| {
            let record = &run.record;
            let mut own = record.spans(winner, first, until);
            let won = own
                .find(|span| (span.role, span.term) == (Role::Candidate, term))?
                .until?;
            let earliest = Instant(won.0.saturating_sub(BEFORE_US)).max(first);
            let spans = || {
                record
                    .members()
                    .iter()
                    .flat_map(|node| record.spans(*node, earliest, won))
            };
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
    fn why_no_candidate(&self, decisions: &[Decision], node: NodeId, term: Term, won: Instant) -> String {
        let own = || decisions.iter().filter(|(_, by, _)| *by == node);
        let heard = own().find_map(|(at, _, event)| match event {
            Event::BecameFollower {
                term: new,
                reason: FollowReason::NewerTerm { from },
                ..
            } if *new == term => Some((*at, *from)),
            _ => None,
        });
        let is_vote = |event: &Event| matches!(event, Event::VoteGranted { .. } | Event::VoteRefused { .. });
        let asked = heard.filter(|(at, _)| own().any(|(when, _, event)| when == at && is_vote(event)));
        let at = asked.or(heard.filter(|(at, _)| *at < won)).map_or(won, |(at, _)| at);
        let Some(status) = self.status_before(node, at) else {
            return format!("{node} was down.");
        };
        let (left, timeout) = (
            status.deadline.since(at).0.div_ceil(1_000),
            status.timeout.0.div_ceil(1_000),
        );
        let standing = status.configuration.standing(node);
        match asked {
            _ if status.paused => format!("{node} was paused."),
            _ if status.transfer_to.is_some() => format!("{node} transferred its leadership."),
            _ if status.is_rejoining => format!("{node} had lost its disk, and had not caught up."),
            _ if standing == Standing::Learner => format!("{node} was a learner, and a learner starts no election."),
            _ if standing == Standing::Outside => format!("{node} was not a member."),
            _ if status.term >= term => format!("{node} was already in term {}.", status.term.0),
            _ if status.role == Role::Leader => format!(
                "{node} still led term {}, and a leader starts no election.",
                status.term.0
            ),
            _ if status.role == Role::PreCandidate => {
                format!("{node} had no majority of pre-votes, so it started no new term.")
            }
            Some((_, from)) if left == 0 => format!("{node} got the request of {from} just as its own timer ran out."),
            Some((_, from)) => {
                format!("{node} had {left} of {timeout} ms left on its timer when the request of {from} came.")
            }
            None => format!("{node} had got no request, and had {left} of {timeout} ms left on its timer."),
        }
    }

    /// Returns a node's state just before an instant, if it ran. Heartbeats restart its timer without an event.
    fn status_before(&self, node: NodeId, at: Instant) -> Option<Status> {
        let before = Instant(at.0.saturating_sub(1));
        let cluster = self.run_at(self.run_shown(), before).chronicle.tape.cluster_at(before);
        let (_, found) = cluster.nodes.into_iter().find(|(id, _)| *id == node)?;
        Some(found?.status())
    }
}

/// Says how many votes a candidate got, and why nodes refused theirs.
fn candidacy(decisions: &[Decision], node: NodeId, own: Term, voters: usize) -> Vec<String> {
    let (mut count, mut answers) = ((0, voters / 2 + 1), BTreeMap::new());
    for (_, voter, event) in decisions {
        match *event {
            Event::VoteCounted {
                term, votes, needed, ..
            } if (*voter, term) == (node, own) => count = (votes, needed.into()),
            Event::VoteGranted { candidate, term } if (candidate, term) == (node, own) => {
                answers.entry(*voter).or_insert(None);
            }
            Event::VoteRefused {
                candidate,
                term,
                reason,
            } if (candidate, term) == (node, own) => {
                answers
                    .entry(*voter)
                    .or_insert_with(|| Some(refusal(*voter, node, reason)));
            }
            _ => {}
        }
    }
    let (got, needed) = count;
    let mut sentences = vec![format!(
        "{node} was a candidate in term {}, and got {got} of the {needed} votes that it needed.",
        own.0
    )];
    if answers.is_empty() {
        sentences.push("Its requests had reached no other node.".to_owned());
    }
    sentences.extend(answers.into_values().flatten());
    sentences
}

/// Says whether a node asked for pre-votes before `won`, and why nodes refused them in its last attempt.
fn pre_candidacy(decisions: &[Decision], node: NodeId, won: Instant) -> Vec<String> {
    let asks =
        |(at, by, event): &Decision| *by == node && *at <= won && matches!(event, Event::BecamePreCandidate { .. });
    let Some(last) = decisions.iter().rposition(asks) else {
        return Vec::new();
    };
    let mut refusals = BTreeMap::new();
    for (_, voter, event) in &decisions[last..] {
        if let Event::Leadership(LeadershipEvent::PreVoteAnswered {
            candidate,
            refusal: Some(reason),
        }) = *event
            && candidate == node
        {
            refusals.entry(*voter).or_insert_with(|| refusal(*voter, node, reason));
        }
    }
    let asked = format!("{node} asked for pre-votes.");
    [asked].into_iter().chain(refusals.into_values()).collect()
}

/// Says what a node did with its vote in the winner's term.
fn vote(decisions: &[Decision], node: NodeId, winner: NodeId, won: Term) -> Option<String> {
    let mut own = decisions.iter().filter(|(_, by, _)| *by == node);
    own.find_map(|(_, _, event)| match *event {
        Event::VoteGranted { candidate, term } if term == won => Some(format!("It voted for {candidate}.")),
        Event::VoteRefused {
            candidate,
            term,
            reason,
        } if (candidate, term) == (winner, won) => Some(refusal(node, winner, reason)),
        _ => None,
    })
}

fn refusal(voter: NodeId, candidate: NodeId, reason: VoteRefusal) -> String {
    match reason {
        VoteRefusal::StaleTerm { ours } => format!("{voter} refused {candidate}: it was already in term {}.", ours.0),
        VoteRefusal::AlreadyVoted { voted_for } if voted_for == voter => {
            format!("{voter} refused {candidate}: it had voted for itself.")
        }
        VoteRefusal::AlreadyVoted { voted_for } => {
            format!("{voter} refused {candidate}: it had voted for {voted_for}.")
        }
        VoteRefusal::HearsLeader { .. } => format!("{voter} refused {candidate}: the leader was alive."),
        VoteRefusal::Rejoining => format!("{voter} refused {candidate}: it had lost its disk."),
        VoteRefusal::Leading => format!("{voter} refused {candidate}: it had already won."),
        VoteRefusal::LogBehind { .. } => format!("{voter} refused {candidate}: its own log was newer."),
    }
}
