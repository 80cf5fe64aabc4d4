//! Linearizable reads without a log entry (§8, and the thesis, §6.4).
//!
//! A leader may have been replaced without knowing it. Each read therefore takes these steps:
//!
//! 1. The leader notes its commit index, at least the index of its term's first entry.
//! 2. It starts a *round*: a heartbeat with a number, to all followers. All reads of one step share a round.
//! 3. A majority answers the round, and thereby confirms that it still followed this leader after the read had arrived.
//! 4. The machine has applied the log up to the noted index. The read now sees everything that was committed when it arrived.

use serde::{Deserialize, Serialize};

use crate::raft::{Out, Raft, RoleState};
use crate::{Event, LogIndex, Machine, Outcome, ReadRound, Ticket};

/// Number of different tokens of clients, in a run without the rule `own_read_tokens`.
const CLIENT_TOKENS: u64 = 16;

/// A waiting read.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct PendingRead {
    ticket: Ticket,
    /// The round that a majority must confirm.
    round: ReadRound,
    /// The index of the last entry that the machine must have applied.
    read_index: LogIndex,
}

impl<M: Machine> Raft<M> {
    /// Handles a client's read: a leader lets it wait for the next round.
    #[inline(never)]
    pub(crate) fn read(&mut self, ticket: Ticket, out: &mut Out<M>) {
        if !self.admit_request(ticket, out) {
            return;
        }
        let commit_before_read = self.config.rules.commit_before_read;
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        // A new leader has all committed entries, but does not know which ones are committed before one of its own is.
        let read_index = if commit_before_read {
            self.commit_index.max(leader.term_start)
        } else {
            self.commit_index
        };
        // All reads until the next flush share the round that the flush starts.
        let next = leader.round.0.saturating_add(1);
        let round = if self.config.rules.own_read_tokens {
            ReadRound(next)
        } else {
            // Tokens that clients choose repeat.
            ReadRound(next.min(ticket.0 % CLIENT_TOKENS))
        };
        leader.round_due = true;
        leader.reads.push_back(PendingRead { ticket, round, read_index });
        self.reporter.report(out, Event::ReadStarted { round, read_index });
    }

    /// Answers the reads whose conditions are met, in the order of their arrival.
    #[inline(never)]
    pub(crate) fn serve_reads(&mut self, out: &mut Out<M>) {
        let rules = &self.config.rules;
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        let confirmed = leader.confirmed_round();
        if confirmed > leader.confirmed {
            leader.confirmed = confirmed;
            self.reporter.report(out, Event::ReadConfirmed { round: confirmed });
        }
        let applied = self.last_applied;
        let ready = |read: &mut PendingRead| {
            (read.round <= confirmed || !rules.confirm_leadership_before_read)
                && (read.read_index <= self.commit_index)
                && (read.read_index <= applied || !rules.apply_before_read)
        };
        while let Some(read) = leader.reads.pop_front_if(ready) {
            out.outcomes.push((read.ticket, Outcome::ReadReady { applied }));
        }
    }

    /// Reports all waiting reads as lost, because this node is no longer leader.
    pub(crate) fn fail_reads(&mut self, out: &mut Out<M>) {
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        let lost = leader
            .reads
            .drain(..)
            .map(|read| (read.ticket, Outcome::Lost { leader: None }));
        out.outcomes.extend(lost);
    }
}
