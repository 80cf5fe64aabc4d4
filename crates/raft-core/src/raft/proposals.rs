//! Handles the proposals of this node's clients, and applies committed entries.

use serde::{Deserialize, Serialize};

use super::{Out, Raft, RoleState};
use crate::{APPLY_ENTRIES_MAX, Entry, Event, LogIndex, Machine, Outcome, PENDING_REQUESTS_MAX, Payload, Term, Ticket};

/// A proposal in the log that is not applied yet.
///
/// A node that is no longer leader still remembers its proposals. The next leader either commits or overwrites them, and in both
/// cases the client receives the outcome.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Proposal {
    ticket: Ticket,
    index: LogIndex,
    term: Term,
}

impl<M: Machine> Raft<M> {
    /// Handles a client's proposal: a leader appends it to its log.
    #[inline]
    pub(super) fn propose(&mut self, ticket: Ticket, command: M::Command, out: &mut Out<M>) {
        if !self.admit_request(ticket, out) {
            return;
        }
        let index = self.append_own(Payload::Command(command), out);
        self.await_commit(ticket, index, out);
    }

    /// Lets a client wait for the entry that the leader has just appended.
    #[inline]
    pub(super) fn await_commit(&mut self, ticket: Ticket, index: LogIndex, out: &mut Out<M>) {
        let term = self.hard_state.term;
        self.proposals.push_back(Proposal { ticket, index, term });
        out.outcomes.push((ticket, Outcome::Accepted { index, term }));
    }

    /// Reports whether the node can work on a client's request now. If not, refuses it, or holds it back until the next leader is known.
    #[inline]
    pub(super) fn admit_request(&mut self, ticket: Ticket, out: &mut Out<M>) -> bool {
        let is_leaving =
            self.handover.is_running() || matches!(&self.role, RoleState::Leader(leader) if leader.is_leaving);
        let refusal = match &self.role {
            _ if is_leaving && self.handover.hold(ticket) => return false,
            RoleState::Leader(leader)
                if !is_leaving && self.proposals.len() + leader.reads.len() < PENDING_REQUESTS_MAX =>
            {
                return true;
            }
            RoleState::Leader(_) => Outcome::Busy,
            _ => Outcome::NotLeader { leader: self.leader },
        };
        out.outcomes.push((ticket, refusal));
        false
    }

    /// Reports all uncommitted proposals as lost, because the node may never learn whether another leader commits them.
    pub(super) fn fail_uncommitted(&mut self, out: &mut Out<M>) {
        let first = self
            .proposals
            .partition_point(|proposal| proposal.index <= self.commit_index);
        for proposal in self.proposals.split_off(first) {
            out.outcomes.push((proposal.ticket, Outcome::Lost { leader: None }));
        }
    }

    /// Appends an entry of the leader's own term to its log, and returns its index.
    #[inline]
    pub(super) fn append_own(&mut self, payload: Payload<M::Command>, out: &mut Out<M>) -> LogIndex {
        let term = self.hard_state.term;
        self.log.push(Entry { term, payload });
        let index = self.log.last_index();
        self.disk.log_changed(index);
        match out.events.last_mut() {
            // Several proposals in one step share an event. An append of an older term cannot be the last event: the election came after
            // it.
            Some(Event::Appended { last, .. }) => *last = index,
            _ => out.events.push(Event::Appended {
                first: index,
                last: index,
                term,
            }),
        }
        index
    }

    /// Reports the proposals as lost whose entries were replaced, after the log has changed from index `from` on.
    #[inline]
    pub(super) fn fail_overwritten(&mut self, from: LogIndex, out: &mut Out<M>) {
        if self.proposals.back().is_some_and(|proposal| proposal.index >= from) {
            self.fail_replaced(from, out);
        }
    }

    #[cold]
    fn fail_replaced(&mut self, from: LogIndex, out: &mut Out<M>) {
        let first = self.proposals.partition_point(|proposal| proposal.index < from);
        let tail = self.proposals.split_off(first);
        for proposal in tail {
            if self.log.term_at(proposal.index) == Some(proposal.term) {
                self.proposals.push_back(proposal);
            } else {
                out.outcomes
                    .push((proposal.ticket, Outcome::Lost { leader: self.leader }));
            }
        }
    }

    /// Applies committed entries, up to a limit: even with a long backlog, as after a restart, the node must answer its peers in time.
    /// Until all are applied, [`Raft::deadline`] requests further ticks at once.
    #[inline(never)]
    pub(super) fn apply(&mut self, out: &mut Out<M>) {
        let first = self.last_applied.next();
        let bound = LogIndex(self.last_applied.0.saturating_add(APPLY_ENTRIES_MAX as u64));
        let until = self.commit_index.min(bound);
        let count = until.0.saturating_sub(self.last_applied.0) as usize;
        for entry in self.log.tail(first).iter().take(count) {
            let index = LogIndex(self.last_applied.0 + 1);
            let output = match &entry.payload {
                Payload::Command(command) => Some(self.machine.apply(index, command)),
                Payload::NoOp | Payload::Configuration(_) => None,
            };
            self.last_applied = index;
            if let Some(proposal) = self.proposals.pop_front_if(|proposal| proposal.index <= index) {
                let is_same = (proposal.index, proposal.term) == (index, entry.term);
                let outcome = match output {
                    Some(output) if is_same => Outcome::Applied { index, output },
                    None if is_same && entry.configuration().is_some() => Outcome::Done,
                    _ => Outcome::Lost { leader: self.leader },
                };
                out.outcomes.push((proposal.ticket, outcome));
            }
        }
        if self.last_applied >= first {
            out.events.push(Event::Applied {
                first,
                last: self.last_applied,
            });
        }
    }
}
