//! Judges the claims about single steps.

use ftqueue::{Command, Operation, Read, Write};
use node::protocol::{MessageSummary, NodeEvent, Reply};
use raft_core::{AppendRefusal, Entry, Event, Instant, LogIndex, NodeId, Role, Term};
use story::{Claim, Cost};
use test_kit::truth;

use super::{Oracle, State, written};

impl Oracle<'_> {
    pub(super) fn confirms_step(&self, claim: &Claim) -> bool {
        use Claim as C;
        let is_cut = |from: &NodeId, to: &NodeId| self.diary.cuts.contains(&(*from, *to));
        let term_at = |state: &State, index| state.entry(index).map(|entry| entry.term);
        let all = |first: LogIndex, last: LogIndex| (first.0..=last.0).map(LogIndex);
        match *claim {
            C::OneWay { ref from, ref to } => {
                !from.is_empty() && from.iter().all(|one| to.iter().all(|other| is_cut(one, other) && !is_cut(other, one)))
            }
            C::LinkedOnly { node, ref peers } => {
                peers.iter().all(|id| self.is_linked(node, *id))
                    && self.by_members(|members| members.ids().all(|id| id == node || peers.contains(&id) || !self.is_linked(node, id)))
            }
            C::Mended { one, other } => self.is_linked(one, other),
            C::BreaksTie { node, tied } => {
                let stood = self.decisions().filter(|(.., event)| **event == Event::BecameCandidate { term: tied });
                let times_out_in_term = |at: Instant, id: NodeId, event: &Event| {
                    let mut states = self.truth.during(id, at, at).flatten();
                    matches!(event, Event::ElectionTimedOut { .. }) && states.next().is_some_and(|own| own.status.term == tied)
                };
                stood.count() > 1
                    && self.had_no_winner(tied)
                    && self.decides(node, |event| matches!(event, Event::ElectionTimedOut { .. }))
                    && !self.decisions().any(|(at, id, event)| at < self.at && times_out_in_term(at, id, event))
            }
            C::Beats { leader } => {
                self.is(leader, |own| own.role == Role::Leader) && self.events_of(leader).any(|event| matches!(event, NodeEvent::Sent { .. }))
            }
            C::Differs { node, leader, index, terms } => {
                let refuses = |event: &Event| match *event {
                    Event::AppendRefused {
                        leader: sender,
                        reason: AppendRefusal::Gap { prev_log_index, .. } | AppendRefusal::Mismatch { prev_log_index, .. },
                    } => (sender, prev_log_index) == (leader, index),
                    _ => false,
                };
                self.decides(node, refuses)
                    && self.has(node, |own| term_at(own, index) == terms.map(|(own, _)| own))
                    && terms.is_none_or(|(own, other)| own != other && self.ever(leader, |state| term_at(state, index) == Some(other)))
            }
            C::GoesBack { leader, node, index } => self.decides(leader, |event| {
                matches!(*event, Event::Backtracked { follower, next_index, .. } if (follower, next_index) == (node, index.next()))
            }),
            C::Replaces { node, index } => {
                self.changes(node, |before, now| before.entry(index).zip(now.entry(index)).is_some_and(|(old, new)| old != new))
                    || self.decides_on_resuming(node, |event| matches!(event, Event::Truncated { from, .. } if *from == index))
            }
            C::Adds { leader, first, last, term } => self.changes_in_all(leader, |before, now| {
                now.status.role == Role::Leader && all(first, last).all(|it| before.entry(it).is_none() && term_at(now, it) == Some(term))
            }),
            C::Copies { node, leader, first, last, elsewhere } => self.changes_in_all(node, |before, now| {
                before.entry(first) != now.entry(first)
                    && self.ever(leader, |own| own.entry(elsewhere.unwrap_or(first)) == now.entry(first))
                    && self.ever(leader, |own| own.status.role == Role::Leader && all(first, last).all(|it| now.entry(it).is_some_and(|entry| own.log.contains(entry))))
            }),
            C::Forgets { node, index } => {
                self.is(node, |own| own.last_index < index) && self.ever(node, |own| own.entry(index).is_some())
            }
            C::Commits { leader, index, ref write, copies, all, is_replaced } => self.changes(leader, |before, now| {
                let (entry, before, now) = (now.entry(index), &before.status, &now.status);
                let counts = |id: &NodeId| *id == leader || now.progress.iter().any(|it| it.id == *id && it.match_index >= index);
                (before.commit_index.next()..=now.commit_index).contains(&index)
                    && write.as_ref().is_none_or(|write| entry.and_then(written) == Some(write))
                    && now.configuration.voters().count() == all
                    && now.configuration.voters().filter(counts).count() >= copies
                    && (!is_replaced || self.has_leader_after(now.term))
            }),
            C::CountsAbsent { leader, node, index } => {
                let is_absent = !self.is_linked(leader, node) || self.window(node).any(|state| state.is_none_or(|own| own.status.paused));
                is_absent && self.is(leader, |own| own.progress.iter().any(|it| it.id == node && it.match_index >= index))
            }
            C::SuccessorHas { node, index } => self.has(node, |new| {
                let commits_it = |old: &State| old.status.term < new.status.term && old.status.commit_index >= index && old.entry(index) == new.entry(index);
                new.status.role == Role::Leader && self.truth.ids().any(|id| self.has(id, commits_it))
            }),
            C::Unapplied { node, index, ref write } => {
                (self.diary.committed.iter()).any(|(at, own, entry)| {
                    *at <= self.at && *own == index && written(entry) == Some(write) && self.lacks(node, index, entry)
                })
            }
            C::ReadsStale { node, ref operation, result } => self.events_of(node).any(|reported| {
                let NodeEvent::Replied { request, reply } = *reported else { return false };
                let asks = NodeEvent::Requested { request, operation: Some(operation.clone()) };
                let arrival = self.events_from(Instant(0)).find(|(at, id, event)| *at <= self.at && *id == node && *event == asks);
                let is_about = |write: &Write| match *operation {
                    Operation::Read(Read::GetQid { label }) => *write == Write::CreateQueue { label },
                    _ => write.qid() == operation.qid() || (write.qid().is_none() && result.is_err()),
                };
                reply == Reply::Answered(result)
                    && self.diary.committed.iter().any(|(at, index, entry)| {
                        arrival.is_some_and(|(asked, ..)| at <= asked) && written(entry).is_some_and(is_about) && self.lacks(node, *index, entry)
                    })
            }),
            _ => false,
        }
    }

    /// Reports whether the episode has taken this time and these messages up to a sentence.
    pub(in crate::story) fn confirms_cost(&self, claim: &Claim, cost: Cost, first_event: usize) -> bool {
        use MessageSummary as M;
        let counts = |(at, from, reported): &&(Instant, NodeId, NodeEvent)| match (reported, claim) {
            _ if *at >= self.at => false,
            // It was sent before the click that stopped its sender.
            (NodeEvent::Sent { message, .. }, _)
                if *at == self.began && self.truth.at(*from, *at).is_none_or(|state| state.boot != message.boot) =>
            {
                false
            }
            (NodeEvent::Sent { to, summary, .. }, Claim::Committed { leader, index, .. }) => match summary {
                M::Append { first, last, .. } => from == leader && (first..=last).contains(&index),
                M::Matched { match_index, .. } => to == leader && match_index >= index,
                _ => false,
            },
            (NodeEvent::Sent { summary, .. }, _) => {
                matches!(summary, M::PreVote { .. } | M::PreVoteAnswer { .. } | M::RequestVote { .. } | M::Vote { .. })
            }
            _ => false,
        };
        let events = self.events_from(self.began).take(self.diary.events.len() - first_event);
        cost.is_election != matches!(claim, Claim::Committed { .. })
            && cost.ms == self.at.since(self.began).0 / 1_000
            && cost.messages == events.filter(counts).count()
    }

    /// Returns the decisions of all nodes in the episode so far.
    fn decisions(&self) -> impl Iterator<Item = (Instant, NodeId, &Event)> {
        self.events_from(self.began).filter_map(|(at, id, reported)| match reported {
            NodeEvent::Raft(event) if *at <= self.at => Some((*at, *id, event)),
            _ => None,
        })
    }

    /// Reports whether the steps of a node at this instant have together made this change.
    fn changes_in_all(&self, id: NodeId, holds: impl Fn(&State, &State) -> bool) -> bool {
        let states = Vec::from_iter(self.truth.during(id, self.at, self.at).flatten());
        matches!(states[..], [before, .., now] if holds(before, now))
    }

    fn has_leader_after(&self, term: Term) -> bool {
        (self.truth.ids()).any(|id| self.ever(id, |own| own.status.role == Role::Leader && own.status.term > term))
    }

    /// Reports whether a node has not applied the write of a committed entry.
    fn lacks(&self, id: NodeId, index: LogIndex, committed: &Entry<Command>) -> bool {
        self.has(id, |own| {
            let mut applied = own.entries().filter(|(it, _)| *it <= own.status.last_applied);
            index > own.status.snapshot_index && !applied.any(|(_, entry)| entry.payload == committed.payload)
        })
    }

    /// Reports whether more than half of the voters have accepted a leader since the read that it confirms now.
    pub(super) fn has_majority_accepted(&self, leader: NodeId) -> bool {
        let confirmed = self.events_of(leader).filter_map(|reported| match reported {
            NodeEvent::Raft(Event::ReadConfirmed { round }) => Some(*round),
            _ => None,
        });
        let confirmed = confirmed.max();
        let past = || self.events_from(Instant(0)).filter(|(at, ..)| *at <= self.at);
        let mut reads = past().filter_map(|(at, id, reported)| match reported {
            NodeEvent::Raft(Event::ReadStarted { round, .. }) if *id == leader && Some(*round) <= confirmed => {
                Some(*at)
            }
            _ => None,
        });
        let since = reads.next().unwrap_or_default();
        self.is(leader, |own| {
            let accepts = |id: NodeId| {
                let mut sent = past().take_while(|(at, ..)| *at >= since).filter(|(_, from, _)| *from == id);
                sent.any(|(.., reported)| {
                    matches!(reported, NodeEvent::Sent { to, summary, .. }
                        if *to == leader && summary.term() == own.term && !matches!(summary, MessageSummary::StaleTerm { .. }))
                })
            };
            truth::is_quorum(&own.configuration, false, |id| id == leader || accepts(id))
        })
    }
}
