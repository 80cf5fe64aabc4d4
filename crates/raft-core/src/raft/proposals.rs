//! Handles the proposals of this node's clients: admits them, remembers them, and tells their outcomes.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use super::{Out, Raft, RoleState};
use crate::{Entry, LogIndex, Machine, NodeId, Outbox, Outcome, PENDING_REQUESTS_MAX, Term, Ticket};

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
            self.leader_transfer.is_running() || matches!(&self.role, RoleState::Leader(leader) if leader.is_leaving);
        let refusal = match &self.role {
            _ if is_leaving && self.leader_transfer.hold(ticket) => return false,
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
}

/// Answers the oldest proposal, if it waits for the entry at `index`. The machine has just applied this entry, with this output.
#[inline]
pub(super) fn answer_proposal<C, O>(
    proposals: &mut VecDeque<Proposal>,
    index: LogIndex,
    entry: &Entry<C>,
    output: Option<O>,
    leader: Option<NodeId>,
    out: &mut Outbox<C, O>,
) {
    if let Some(proposal) = proposals.pop_front_if(|proposal| proposal.index <= index) {
        // Another leader can have committed its own entry at this index.
        let is_same = (proposal.index, proposal.term) == (index, entry.term);
        let outcome = match output {
            Some(output) if is_same => Outcome::Applied { index, output },
            None if is_same && entry.configuration().is_some() => Outcome::Done,
            _ => Outcome::Lost { leader },
        };
        out.outcomes.push((proposal.ticket, outcome));
    }
}
