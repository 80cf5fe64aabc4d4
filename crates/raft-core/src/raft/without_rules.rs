//! The mistakes that a node makes if a rule of figure 2 is switched off or its line is edited, where they need more than a line.

use super::leader::Leader;
use super::{Out, Raft, RoleState};
use crate::{Entry, LogIndex, Machine, Rules, Term};

impl<M: Machine> Raft<M> {
    /// Without `newer_term_steps_down`: lets a candidate or leader keep its role in a new term. Returns whether the node is one.
    pub(super) fn keeps_role_without_rule(&mut self) -> bool {
        self.leader = matches!(self.role, RoleState::Leader(_)).then_some(self.config.id);
        matches!(self.role, RoleState::Candidate(_) | RoleState::Leader(_))
    }

    /// Without `truncate_only_on_conflict`: drops all uncommitted entries from `from` on.
    #[cold]
    pub(super) fn truncate_without_conflict(&mut self, from: LogIndex, out: &mut Out<M>) {
        let from = from.max(self.commit_index.next());
        if let Some(term) = self.log.term_at(from) {
            self.truncate(from, term, out);
            self.fail_overwritten(from, out);
            self.follow_log(from, out);
        }
    }

    /// Without `drop_tail_on_conflict`: returns the old entries that stay when `count` new ones replace those from `from` on.
    #[cold]
    pub(super) fn tail_without_rule(&self, from: LogIndex, count: usize) -> Vec<Entry<M::Command>> {
        self.log.tail(LogIndex(from.0.saturating_add(count as u64))).to_vec()
    }

    /// Returns the index and term of the last entry, to compare with a candidate's. Without `leader_keeps_its_vote`, a leader gets here
    /// too, and compares the log that it had at its own election.
    pub(super) fn log_to_compare(&self) -> (LogIndex, Term) {
        let index = match &self.role {
            RoleState::Leader(leader) => leader.term_start.prev().min(self.log.last_index()),
            _ => self.log.last_index(),
        };
        (index, self.log.term_at(index).unwrap_or_default())
    }
}

impl Leader {
    /// Without `match_index_never_falls`: counts again after every confirmation, even one that changes nothing. Saved runs depend on it.
    #[inline]
    pub(super) fn recount_without_rule(&mut self, rules: &Rules) {
        self.recount |= !rules.match_index_never_falls;
    }
}
