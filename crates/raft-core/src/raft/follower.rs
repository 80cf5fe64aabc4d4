//! How a follower handles appends (§5.3).

use super::{Out, Raft, RoleState};
use crate::{
    AppendEntries, AppendEntriesReply, AppendOutcome, AppendRefusal, Entry, Event, IgnoreReason, LeadershipEvent,
    LogIndex, Machine, Message, NodeId, ReadRound, Term,
};

impl<M: Machine> Raft<M> {
    /// Handles a leader's append or heartbeat.
    #[inline(never)]
    pub(super) fn append_entries(&mut self, from: NodeId, append: AppendEntries<M::Command>, out: &mut Out<M>) {
        let ours = self.hard_state.term;
        if append.term < ours && self.config.rules.refuse_stale_append {
            out.events.push(Event::AppendRefused {
                leader: from,
                reason: AppendRefusal::StaleTerm { ours },
            });
            return self.reply_to_append(from, ours, &append, AppendOutcome::StaleTerm);
        }
        if append.leader_commit < self.commit_index && self.is_overtaken(&append) {
            return self.ignore(from, IgnoreReason::Outdated, out);
        }
        let knew_leader = self.leader == Some(from);
        if !self.accept_leader(from, append.term, out) {
            return;
        }
        match self.append_refusal(&append) {
            Some(reason) => {
                out.events.push(Event::AppendRefused { leader: from, reason });
                self.reply_to_append(from, append.term, &append, self.conflict(append.prev_log_index, reason));
            }
            None => self.accept_append(from, append, knew_leader, out),
        }
    }

    /// Follows `from` as the leader of `term`. Returns `false` if the node must ignore it, because the term has another leader or the node
    /// first has to rejoin.
    #[inline]
    pub(super) fn accept_leader(&mut self, from: NodeId, term: Term, out: &mut Out<M>) -> bool {
        let ours = self.hard_state.term;
        let second = match self.role {
            RoleState::Leader(_) => Some(self.config.id),
            _ => self.leader.filter(|&leader| leader != from && term == ours),
        };
        if let Some(leader) = second {
            self.ignore(from, IgnoreReason::SecondLeader { leader }, out);
            return false;
        }
        if term == ours {
            self.follow(from, out);
        }
        if self.awaits_admission() {
            self.ask_leader(from);
            return false;
        }
        true
    }

    /// Returns the reason why the append does not fit the log, or `None` if it does.
    fn append_refusal(&self, append: &AppendEntries<M::Command>) -> Option<AppendRefusal> {
        let rules = &self.config.rules;
        let checks =
            rules.check_previous_entry && (rules.check_previous_entry_of_heartbeats || !append.entries.is_empty());
        if !checks {
            return None;
        }
        let (prev_log_index, prev_log_term) = (append.prev_log_index, append.prev_log_term);
        if prev_log_index < self.log.base() {
            return None; // The snapshot contains this entry, and is the same on every node.
        }
        match self.log.term_at(prev_log_index) {
            None => Some(AppendRefusal::Gap {
                prev_log_index,
                last_index: self.log.last_index(),
            }),
            Some(our_term) if our_term != prev_log_term => Some(AppendRefusal::Mismatch {
                prev_log_index,
                prev_log_term,
                our_term,
            }),
            Some(_) => None,
        }
    }

    /// Returns the refusal for the leader, with the index from which to retry. It skips the whole conflicting term, but never
    /// committed entries.
    #[cold]
    fn conflict(&self, prev_log_index: LogIndex, reason: AppendRefusal) -> AppendOutcome {
        let (conflict_term, conflict_index) = match reason {
            AppendRefusal::Mismatch { our_term, .. } => (Some(our_term), self.log.first_of_term(our_term)),
            _ => (None, self.log.last_index().next()),
        };
        let conflict_index = conflict_index.max(self.commit_index.next()).min(prev_log_index);
        AppendOutcome::Conflict {
            prev_log_index,
            conflict_term,
            conflict_index,
        }
    }

    fn accept_append(
        &mut self,
        from: NodeId,
        mut append: AppendEntries<M::Command>,
        knew_leader: bool,
        out: &mut Out<M>,
    ) {
        let entries = std::mem::take(&mut append.entries);
        let is_heartbeat = entries.is_empty();
        let matched = LogIndex(append.prev_log_index.0.saturating_add(entries.len() as u64));
        if !is_heartbeat || !self.config.rules.truncate_only_on_conflict {
            self.store(append.prev_log_index, entries, out);
        }

        let last_index = self.log.last_index();
        let bound = if self.config.rules.commit_bounded_by_match {
            matched
        } else {
            last_index
        };
        let commit = append.leader_commit.min(bound).min(last_index);
        if commit > self.commit_index {
            let event = Event::CommitAdvanced {
                from: self.commit_index,
                to: commit,
                copies: Vec::new(),
            };
            out.events.push(event);
            self.commit_index = commit;
            // The commit shows that a majority has just answered the leader. If the leader needs more from this node, its commit index
            // stops, and the node answers the next heartbeat.
            let is_notice = is_heartbeat && knew_leader && append.read_round == ReadRound::NONE;
            if is_notice && self.options.features.quiet_commit {
                return out.events.push(Event::Leadership(LeadershipEvent::HeartbeatUnanswered));
            }
        }
        let match_index = if self.config.rules.acknowledge_only_what_matched {
            matched
        } else {
            last_index
        };
        // The reply to a heartbeat waits for no flush. It therefore acknowledges only entries that are durable by now; the replies to
        // the appends acknowledge the others. In this way a leader is confirmed, and answers reads (§8), while disks are slow or full.
        let match_index = if is_heartbeat {
            match_index.min(self.counted_index())
        } else {
            match_index
        };
        let match_index = self.acknowledged_of(match_index);
        self.reply_to_append(from, append.term, &append, AppendOutcome::Matched { match_index });
    }

    /// Makes the log agree with `entries`, which follow `prev_log_index`.
    fn store(&mut self, prev_log_index: LogIndex, entries: Vec<Entry<M::Command>>, out: &mut Out<M>) {
        // Without the check of the previous entry, entries may be missing before these. A log has no gaps, so close it.
        let mut index = prev_log_index.min(self.log.last_index()).next();
        if !self.config.rules.truncate_only_on_conflict {
            self.truncate(index.max(self.commit_index.next()), None, out);
        }
        let known = |index: LogIndex, entry: &Entry<M::Command>| {
            index < self.log.base() || self.log.term_at(index) == Some(entry.term)
        };
        let mut entries = entries.into_iter();
        while entries.as_slice().first().is_some_and(|entry| known(index, entry)) {
            entries.next();
            index = index.next();
        }
        let Some(first_new) = entries.as_slice().first() else {
            return;
        };
        if index <= self.commit_index {
            return; // `receive` has ignored such an append already. Committed entries never change.
        }
        let kept_tail = if index <= self.log.last_index() {
            self.truncate(index, Some((first_new.term, entries.len())), out)
        } else {
            Vec::new()
        };
        self.log.extend(entries);
        self.disk.log_changed(index);
        let (last, term) = (self.log.last_index(), self.log.last_term());
        if !kept_tail.is_empty() {
            self.log.extend(kept_tail);
        }
        out.events.push(Event::Appended {
            first: index,
            last,
            term,
        });
        self.fail_overwritten(index, out);
        self.follow_log(index, out);
    }

    /// Drops the entries from `from` on. `replaced_by` is the term of the leader's entry at this index, and the number of entries that
    /// arrived with it. Returns the entries to append again after those: none, unless `drop_tail_on_conflict` is off.
    #[cold]
    fn truncate(
        &mut self,
        from: LogIndex,
        replaced_by: Option<(Term, usize)>,
        out: &mut Out<M>,
    ) -> Vec<Entry<M::Command>> {
        let last = self.log.last_index();
        let Some(our_term) = self.log.term_at(from) else {
            return Vec::new();
        };
        let (leader_term, count) = replaced_by.unwrap_or((our_term, 0));
        out.events.push(Event::Truncated {
            from,
            last,
            our_term,
            leader_term,
        });
        let kept_tail = match replaced_by {
            Some(_) if !self.config.rules.drop_tail_on_conflict => {
                self.log.split_off(LogIndex(from.0.saturating_add(count as u64)))
            }
            _ => Vec::new(),
        };
        self.log.truncate(from);
        self.disk.log_changed(from);
        if replaced_by.is_none() {
            self.fail_overwritten(from, out);
            self.follow_log(from, out);
        }
        kept_tail
    }

    /// Replies to an append, in `term`, as soon as the entries that the reply acknowledges are durable.
    fn reply_to_append(&mut self, to: NodeId, term: Term, append: &AppendEntries<M::Command>, outcome: AppendOutcome) {
        let rests_on = match outcome {
            AppendOutcome::Matched { match_index } => match_index.min(self.log.last_index()),
            _ => LogIndex::ZERO,
        };
        let reply = AppendEntriesReply {
            term,
            outcome,
            read_round: append.read_round,
        };
        self.send_once_durable(to, Message::AppendEntriesReply(reply), rests_on);
    }
}
