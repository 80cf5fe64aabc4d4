//! Recognizes messages that no correct node can have sent, before they change anything.

use super::{Raft, RoleState, SNAPSHOT_INDEX_MAX, TERM_MAX};
use crate::{
    APPEND_BYTES_MAX, APPEND_ENTRIES_MAX, AppendEntries, AppendEntriesReply, AppendOutcome, IgnoreReason,
    InstallOutcome, InstallSnapshot, InstallSnapshotReply, Line, LogIndex, Machine, Malformed, Message, NodeId,
    Payload, SNAPSHOT_BYTES_MAX, SNAPSHOT_PART_BYTES_MAX, Term,
};

impl<M: Machine> Raft<M> {
    /// Returns the reason why a message must not change anything.
    #[inline]
    pub(crate) fn message_refusal(&self, from: NodeId, message: &Message<M::Command>) -> Option<IgnoreReason> {
        if !self.accepts_sender(from) {
            return Some(IgnoreReason::NotAMember);
        }
        if let Err(what) = self.check(from, message) {
            return Some(IgnoreReason::Malformed { what });
        }
        if self.is_in_memory() && self.is_of_other_epoch(message) {
            return Some(IgnoreReason::NotAMember);
        }
        let contradiction = match message {
            Message::AppendEntries(append) => self.contradiction(append),
            Message::InstallSnapshot(part) => self.snapshot_contradiction(part),
            // A leader only informs a removed node, and does not step down for its answer.
            Message::AppendEntriesReply(_) | Message::InstallSnapshotReply(_)
                if message.term() > self.hard_state.term && self.members.in_force.member(from).is_none() =>
            {
                return Some(IgnoreReason::NotAMember);
            }
            _ => None,
        };
        contradiction.map(|index| IgnoreReason::ContradictsCommitted { index })
    }

    /// Returns the index of the first committed entry that an append contradicts. This is checked before anything else, because a
    /// node must not adopt the term of a sender that contradicts committed entries.
    fn contradiction(&self, append: &AppendEntries<M::Command>) -> Option<LogIndex> {
        let (theirs, ours) = (append.term.0, self.hard_state.term.0);
        if theirs < ours && self.decider.decide(Line::ObeysLeader, &[theirs, ours]) == 0 {
            return None; // The node refuses it because of its term.
        }
        let differs = |index: LogIndex, term: Term| self.is_committed_otherwise(index, term);
        if differs(append.prev_log_index, append.prev_log_term) {
            return Some(append.prev_log_index);
        }
        let mut index = append.prev_log_index;
        let committed = usize::try_from(self.commit_index.0.saturating_sub(index.0)).unwrap_or(usize::MAX);
        append.entries.iter().take(committed).find_map(|entry| {
            index = index.next();
            differs(index, entry.term).then_some(index)
        })
    }

    /// Returns the index of a snapshot's last entry, if another entry is committed at this index.
    fn snapshot_contradiction(&self, part: &InstallSnapshot) -> Option<LogIndex> {
        let (index, term) = (part.last_included_index, part.last_included_term);
        let stale = part.term < self.hard_state.term;
        (!stale && self.is_committed_otherwise(index, term)).then_some(index)
    }

    /// Reports whether an entry of another term is committed at `index`.
    fn is_committed_otherwise(&self, index: LogIndex, term: Term) -> bool {
        index <= self.commit_index && self.log.term_at(index).is_some_and(|ours| ours != term)
    }

    /// Checks that a correct member of this cluster can have sent this message.
    #[inline]
    fn check(&self, from: NodeId, message: &Message<M::Command>) -> Result<(), Malformed> {
        let term = message.term();
        let may_precede_elections = matches!(
            message,
            Message::PreVote(_) | Message::PreVoteReply(_) | Message::Rejoin(_) | Message::RejoinReply(_)
        );
        if (term == Term(0) && !may_precede_elections) || term > TERM_MAX {
            return Err(Malformed::Term);
        }
        match message {
            Message::RequestVote(request) | Message::RequestVoteNow(request) => {
                check_entry(request.last_log_index, request.last_log_term, term)
            }
            // A granted vote is always of the term of its request. Only a refusal can be of a higher term.
            Message::RequestVoteReply(reply) if reply.granted && term > self.hard_state.term => {
                Err(Malformed::NeverAsked)
            }
            Message::RequestVoteReply(_) => Ok(()),
            Message::AppendEntries(append) => check_append::<M>(append),
            Message::AppendEntriesReply(reply) => self.check_append_reply(reply),
            Message::InstallSnapshot(part) => check_part(part),
            Message::InstallSnapshotReply(reply) => self.check_install_reply(from, reply),
            Message::PreVote(request) => check_entry(request.last_log_index, request.last_log_term, term),
            Message::RejoinReply(reply) if !reply.configuration.is_sound() => Err(Malformed::Configuration),
            Message::RejoinReply(reply) => check_entry(reply.last_log_index, reply.last_log_term, term),
            Message::PreVoteReply(_) | Message::TimeoutNow { .. } | Message::Rejoin(_) => Ok(()),
        }
    }

    #[cold]
    fn check_install_reply(&self, from: NodeId, reply: &InstallSnapshotReply) -> Result<(), Malformed> {
        if reply.term > self.hard_state.term && reply.outcome != InstallOutcome::StaleTerm {
            return Err(Malformed::NeverAsked);
        }
        let RoleState::Leader(leader) = &self.role else {
            return Ok(());
        };
        if reply.term != self.hard_state.term || !reply.outcome.accepts_leader() {
            return Ok(()); // It answers a leader of another term.
        }
        if reply.read_round > leader.round || reply.last_included_index > self.log.base() {
            return Err(Malformed::NeverAsked);
        }
        if leader
            .position(from)
            .is_some_and(|position| reply.question > leader.peers[position].asked)
        {
            return Err(Malformed::NeverAsked);
        }
        Ok(())
    }

    fn check_append_reply(&self, reply: &AppendEntriesReply) -> Result<(), Malformed> {
        if reply.term > self.hard_state.term && reply.outcome != AppendOutcome::StaleTerm {
            return Err(Malformed::NeverAsked);
        }
        let RoleState::Leader(leader) = &self.role else {
            return Ok(());
        };
        if reply.term != self.hard_state.term || !reply.outcome.accepts_leader() {
            return Ok(()); // It answers a leader of another term.
        }
        if reply.read_round > leader.round {
            return Err(Malformed::NeverAsked);
        }
        let last_index = self.log.last_index();
        match reply.outcome {
            AppendOutcome::Matched { match_index } if match_index > last_index => Err(Malformed::MatchBeyondLog),
            AppendOutcome::Conflict { prev_log_index, conflict_term, conflict_index } => {
                if prev_log_index > last_index {
                    Err(Malformed::NeverAsked)
                } else if conflict_index == LogIndex::ZERO
                    || conflict_index > prev_log_index
                    || conflict_term.is_some_and(|term| term == Term(0) || term > reply.term)
                {
                    Err(Malformed::PreviousEntry)
                } else {
                    Ok(())
                }
            }
            _ => Ok(()),
        }
    }
}

fn check_append<M: Machine>(append: &AppendEntries<M::Command>) -> Result<(), Malformed> {
    check_entry(append.prev_log_index, append.prev_log_term, append.term)?;
    let count = append.entries.len();
    let end = append
        .prev_log_index
        .0
        .checked_add(count as u64)
        .filter(|&end| end < u64::MAX);
    if count > APPEND_ENTRIES_MAX || end.is_none() {
        return Err(Malformed::TooLarge);
    }
    let mut bytes = 0_usize;
    let mut earlier = append.prev_log_term.max(Term(1));
    for entry in &append.entries {
        bytes = bytes.saturating_add(match &entry.payload {
            Payload::Command(command) => M::wire_bytes(command),
            Payload::Configuration(configuration) if !configuration.is_sound() => return Err(Malformed::Configuration),
            _ => entry.wire_bytes::<M>(),
        });
        if entry.term < earlier || entry.term > append.term {
            return Err(Malformed::EntryTerms);
        }
        earlier = entry.term;
    }
    if count > 1 && bytes > APPEND_BYTES_MAX {
        Err(Malformed::TooLarge)
    } else {
        Ok(())
    }
}

fn check_part(part: &InstallSnapshot) -> Result<(), Malformed> {
    if part.last_included_index == LogIndex::ZERO {
        return Err(Malformed::PreviousEntry);
    }
    check_entry(part.last_included_index, part.last_included_term, part.term)?;
    let end = part.offset.saturating_add(part.data.len() as u64);
    let index_is_sound = part.last_included_index <= SNAPSHOT_INDEX_MAX;
    if !index_is_sound || part.data.len() > SNAPSHOT_PART_BYTES_MAX || end > SNAPSHOT_BYTES_MAX as u64 {
        Err(Malformed::TooLarge)
    } else {
        Ok(())
    }
}

/// Checks that the log of a node whose term is `at_most` can have an entry of this term at this index.
fn check_entry(index: LogIndex, term: Term, at_most: Term) -> Result<(), Malformed> {
    if index == LogIndex(u64::MAX) {
        Err(Malformed::TooLarge)
    } else if (index == LogIndex::ZERO) != (term == Term(0)) || term > at_most {
        Err(Malformed::PreviousEntry)
    } else {
        Ok(())
    }
}
