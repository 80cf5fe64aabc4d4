//! Figure 2, *AppendEntries RPC*: how a follower makes its log equal to the leader's (§5.3).
//!
//! The numbers in the comments are those of the figure's five steps.

use crate::decisions::Decides;
use crate::raft::{Out, Raft, RoleState};
use crate::{
    AppendEntries, AppendEntriesReply, AppendOutcome, AppendRefusal, Entry, Event, IgnoreReason, LogIndex, Machine,
    Message, NodeId, Term,
};

impl<M: Machine> Raft<M> {
    /// Handles a leader's append. One without entries is a heartbeat, and takes the same steps.
    #[inline(never)]
    pub(super) fn append_entries(&mut self, from: NodeId, mut append: AppendEntries<M::Command>, out: &mut Out<M>) {
        // `receive` has adopted a higher term.
        debug_assert!(append.term <= self.hard_state.term);
        // Step 1 (§5.1): refuse a leader of an older term. The reply has our term, so the old leader steps down.
        let ours = self.hard_state.term;
        if !self.decider.obeys_leader(append.term.0, ours.0) {
            let reason = AppendRefusal::StaleTerm { ours };
            self.reporter.report(out, Event::AppendRefused { leader: from, reason });
            return self.reply_to_append(from, ours, &append, AppendOutcome::StaleTerm);
        }

        // Extension: a late copy of an old append does not show that the leader is alive.
        if self.is_overtaken(&append) {
            return self.ignore(from, IgnoreReason::Outdated, out);
        }
        let knew_leader = self.leader == Some(from);
        if !self.accept_leader(from, append.term, out) {
            return;
        }

        // Step 2: the new entries must continue our log.
        if let Some(reason) = self.append_refusal(&append) {
            self.reporter.report(out, Event::AppendRefused { leader: from, reason });
            return self.reply_to_append(from, append.term, &append, self.conflict(append.prev_log_index, reason));
        }

        // Steps 3 and 4. Afterwards the logs are equal up to `matched`. Beyond it, ours may still have entries of an old leader.
        let entries = std::mem::take(&mut append.entries);
        let is_heartbeat = entries.is_empty();
        let matched = LogIndex(append.prev_log_index.0.saturating_add(entries.len() as u64));
        self.store(append.prev_log_index, entries, out);

        // Step 5.
        let has_committed = self.follow_commit(append.leader_commit, matched, out);

        // Extension: a heartbeat that only announces a commit needs no answer.
        if has_committed && is_heartbeat && knew_leader && self.stays_quiet(append.read_round, out) {
            return;
        }
        let match_index = self.acknowledgement(matched, is_heartbeat);
        self.reply_to_append(from, append.term, &append, AppendOutcome::Matched { match_index });
    }

    /// Follows `from` as the leader of `term`. Returns `false` if the node must ignore the message.
    #[inline]
    pub(crate) fn accept_leader(&mut self, from: NodeId, term: Term, out: &mut Out<M>) -> bool {
        // A term has at most one leader (§5.2). A second one appears only if a rule is switched off.
        let ours = self.hard_state.term;
        let other = match self.role {
            RoleState::Leader(_) => Some(self.config.id),
            _ => self.leader.filter(|&leader| leader != from && term == ours),
        };
        if let Some(leader) = other {
            self.ignore(from, IgnoreReason::SecondLeader { leader }, out);
            return false;
        }
        if term == ours {
            self.follow(from, out);
        }
        // Extension: a node that has lost its disk first tells the leader so.
        !self.asks_for_admission(from)
    }

    /// Returns the reason why the append does not continue the log, or `None` if it does.
    fn append_refusal(&mut self, append: &AppendEntries<M::Command>) -> Option<AppendRefusal> {
        // A snapshot has only committed entries, and every leader has the same ones (§7).
        let (prev_log_index, prev_log_term) = (append.prev_log_index, append.prev_log_term);
        if prev_log_index < self.log.base() {
            return None;
        }
        // Step 2 (§5.3): we must have the entry before the new ones, from the same term. That entry passed the same check when we
        // stored it, and so did the one before it. So one comparison shows that the logs are equal up to here: Log Matching.
        // A heartbeat is checked, too. Its reply also confirms the log up to the previous entry, and it can commit that far.
        let (ours, entries) = (self.log.term_at(prev_log_index), append.entries.len() as u64);
        if self
            .decider
            .continues_log(ours.is_some(), prev_log_term.0, ours.unwrap_or_default().0, entries)
        {
            return None;
        }
        Some(match ours {
            None => AppendRefusal::Gap { prev_log_index, last_index: self.log.last_index() },
            Some(our_term) => AppendRefusal::Mismatch { prev_log_index, prev_log_term, our_term },
        })
    }

    /// Returns the refusal for the leader, with the index from which to retry.
    #[cold]
    fn conflict(&self, prev_log_index: LogIndex, reason: AppendRefusal) -> AppendOutcome {
        // End of §5.3: the leader skips our whole conflicting term, instead of one entry with each round trip.
        let (conflict_term, conflict_index) = match reason {
            AppendRefusal::Mismatch { our_term, .. } => (Some(our_term), self.log.first_of_term(our_term)),
            _ => (None, self.log.last_index().next()),
        };
        // Committed entries are the same in both logs, so the leader need not go back further.
        let conflict_index = conflict_index.max(self.commit_index.next()).min(prev_log_index);
        AppendOutcome::Conflict { prev_log_index, conflict_term, conflict_index }
    }

    /// Makes the log agree with `entries`, which follow `prev_log_index`.
    fn store(&mut self, prev_log_index: LogIndex, entries: Vec<Entry<M::Command>>, out: &mut Out<M>) {
        // Figure 3, Leader Append-Only: a leader takes entries from nobody.
        debug_assert!(!matches!(self.role, RoleState::Leader(_)));
        // If step 2 is switched off, our log can end before the previous entry. A log has no gaps.
        let mut index = prev_log_index.min(self.log.last_index()).next();
        if !self.config.rules.truncate_only_on_conflict {
            self.truncate_without_conflict(index, out);
        }

        // Skip the entries that we have. The network repeats and delays messages (§5.5), and an old append must not cut off
        // entries that we have acknowledged since.
        let is_known = |index, entry: &Entry<_>| index < self.log.base() || self.log.term_at(index) == Some(entry.term);
        let mut entries = entries.into_iter();
        while entries.as_slice().first().is_some_and(|entry| is_known(index, entry)) {
            entries.next();
            index = index.next();
        }
        // Committed entries never change. `message_refusal` has already ignored an append that contradicts one.
        if index <= self.commit_index {
            return;
        }

        // Step 3 (§5.3): if our entry at this index is of another term, drop it and all entries after it. None of them is
        // committed, because a leader has all committed entries (§5.4).
        let (first_new, has_tail) = (entries.as_slice().first(), index <= self.log.last_index());
        let drops_tail = has_tail && self.decider.drops_tail(first_new.is_some());
        let Some(first_new) = first_new else {
            if drops_tail {
                self.truncate_without_conflict(index, out);
            }
            return;
        };
        let kept_without_rule = (has_tail && !drops_tail).then(|| self.tail_without_rule(index, entries.len()));
        if has_tail {
            self.truncate(index, first_new.term, out);
        }

        // Step 4: append the entries that we lack. The next flush writes them.
        self.log.extend(entries);
        self.disk.log_changed(index);
        let (last, term) = (self.log.last_index(), self.log.last_term());
        self.reporter.report(out, Event::Appended { first: index, last, term });

        if let Some(tail) = kept_without_rule {
            self.log.extend(tail);
        }
        self.fail_overwritten(index, out);
        // Extension: an entry can change the members.
        self.follow_log(index, out);
    }

    /// Drops the entries from `from` on. The leader has an entry of `leader_term` there.
    #[cold]
    pub(crate) fn truncate(&mut self, from: LogIndex, leader_term: Term, out: &mut Out<M>) {
        debug_assert!(self.commit_index < from && from <= self.log.last_index());
        let (last, our_term) = (self.log.last_index(), self.log.term_at(from).unwrap_or_default());
        self.reporter
            .report(out, Event::Truncated { from, last, our_term, leader_term });
        self.log.truncate(from);
        self.disk.log_changed(from);
    }

    /// Takes over the leader's commit index. Returns whether ours has grown.
    fn follow_commit(&mut self, leader_commit: LogIndex, matched: LogIndex, out: &mut Out<M>) -> bool {
        // Step 5: commit only as far as the logs are known to be equal. The leader's index is about its own entries. Beyond
        // `matched`, we may have others at the same indexes.
        let last = self.log.last_index();
        let to = LogIndex(self.decider.follower_commit(leader_commit.0, matched.0, last.0)).min(last);
        // A late message or a new leader can have a lower index. What is committed stays committed.
        if to <= self.commit_index {
            return false;
        }
        self.reporter.report(
            out,
            Event::CommitAdvanced { from: self.commit_index, to, copies: Vec::new() },
        );
        self.commit_index = to;
        true
    }

    /// Returns the index up to which the reply confirms the leader's log.
    fn acknowledgement(&self, matched: LogIndex, is_heartbeat: bool) -> LogIndex {
        // The paper's reply says only "success". Ours names the index, because many appends are in flight. It must not name the
        // end of our log: the leader would count an old leader's entries as copies of its own.
        let mut index = matched;
        if !self.config.rules.acknowledge_only_what_matched {
            index = self.log.last_index();
        }
        // The reply to a heartbeat names only durable entries, so it waits for no flush. A leader is then confirmed, and answers
        // reads (§8), while disks are slow or full.
        if is_heartbeat {
            index = index.min(self.counted_index());
        }
        // Extension: a node that has lost its disk must not count before it can vote.
        self.acknowledged_of(index)
    }

    /// Replies to an append, in `term`, as soon as the entries that the reply acknowledges are durable.
    fn reply_to_append(&mut self, to: NodeId, term: Term, append: &AppendEntries<M::Command>, outcome: AppendOutcome) {
        let rests_on = match outcome {
            AppendOutcome::Matched { match_index } => match_index.min(self.log.last_index()),
            AppendOutcome::Conflict { .. } | AppendOutcome::StaleTerm => LogIndex::ZERO,
        };
        let reply = AppendEntriesReply { term, outcome, read_round: append.read_round };
        self.send_once_durable(to, Message::AppendEntriesReply(reply), rests_on);
    }
}
