//! Figure 2, *Rules for Servers*: the rules for leaders. A leader replicates its log (§5.3), and commits entries (§5.4.2).

use crate::decisions::Decides;
use crate::raft::leader::Leader;
use crate::raft::log::copied;
use crate::raft::{Out, Raft, RoleState};
use crate::{
    AppendEntries, AppendEntriesReply, AppendOutcome, CommitHold, Duration, Entry, Event, IgnoreReason, LogIndex,
    Machine, Message, NodeId, Payload, ReadRound, Term, Ticket,
};

impl<M: Machine> Raft<M> {
    /// Makes a candidate the leader of its term.
    pub(super) fn become_leader(&mut self, out: &mut Out<M>) {
        debug_assert!(matches!(self.role, RoleState::Candidate(_)));
        let votes = self.votes().to_vec();
        self.reporter.report(
            out,
            Event::BecameLeader { term: self.hard_state.term, votes: votes.clone() },
        );

        // Figure 2 (§5.2): send to all followers at once, before their timers start another election. The leader knows nothing
        // about their logs yet; see `add_follower`.
        let term_start = self.log.last_index().next();
        self.role = RoleState::Leader(Leader { votes, term_start, heartbeat_due: true, ..Leader::default() });
        self.leader = Some(self.config.id);
        self.update_followers();
        self.start_heartbeat_timer();

        // §8: only an entry of this term can commit those of earlier terms; see `advance_commit`. An empty one does that without
        // waiting for a client.
        if self.config.rules.no_op_on_election {
            self.append_own(Payload::NoOp, out);
        }
    }

    /// Makes a leader send to all members, and count them as its configuration says.
    pub(crate) fn update_followers(&mut self) {
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        for id in self.members.in_force.ids().filter(|id| *id != self.config.id) {
            leader.add_follower(id, self.log.last_index());
        }
        leader.recount = true;
        self.assign_seats();
    }

    /// Handles the end of the heartbeat interval, of which `passed` has passed.
    pub(crate) fn heartbeat_timed_out(&mut self, passed: Duration, out: &mut Out<M>) {
        // Figure 2 (§5.2): followers cannot tell an idle leader from a dead one. So the next flush sends each an append, even
        // without entries.
        if let RoleState::Leader(leader) = &mut self.role {
            leader.heartbeat_due = true;
        }
        self.start_heartbeat_timer();

        // Extension: a leader that hears no majority steps down.
        self.check_contact(passed, out);
    }

    /// Handles a client's command.
    #[inline]
    pub(crate) fn propose(&mut self, ticket: Ticket, command: M::Command, out: &mut Out<M>) {
        // §5.1: only the leader decides the order of commands. Any other node sends the client to it.
        if !self.admit_request(ticket, out) {
            return;
        }
        // Figure 2 (§5.3): append the command to our own log. The client waits until `apply` reaches the entry.
        let index = self.append_own(Payload::Command(command), out);
        self.await_commit(ticket, index, out);
    }

    /// Appends an entry of the leader's own term to its log, and returns its index.
    #[inline]
    pub(crate) fn append_own(&mut self, payload: Payload<M::Command>, out: &mut Out<M>) -> LogIndex {
        debug_assert!(matches!(self.role, RoleState::Leader(_)));
        // Figure 3, Leader Append-Only: a leader never changes an entry. So an index and a term name one command for ever.
        self.log.push(Entry { term: self.hard_state.term, payload });
        let index = self.log.last_index();
        self.disk.log_changed(index);
        self.report_own_entry(index, out);
        index
    }

    /// Sends each follower the entries that it lacks, or a heartbeat if one is due. Every flush of a leader calls this.
    #[inline(never)]
    pub(crate) fn send_appends(&mut self, out: &mut Out<M>) {
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        // Extension: reads wait for a round of heartbeats.
        let read_round = leader.start_read_round(self.options.features.quiet_commit);
        let heartbeat_due = std::mem::take(&mut leader.heartbeat_due);
        let (term, last_index) = (self.hard_state.term, self.log.last_index());

        for follower in 0..leader.progress.len() {
            let has_all =
                leader.progress[follower].next_index > last_index && leader.peers[follower].transfer.is_none();
            if has_all && !heartbeat_due {
                continue;
            }
            // Extension: a follower gets the snapshot if that has replaced its next entry.
            if let Some(snapshot) = &self.snapshot
                && leader.needs_snapshot(follower, snapshot)
            {
                leader.send_parts(
                    follower,
                    snapshot,
                    term,
                    heartbeat_due,
                    (self.revision, self.reporter),
                    out,
                );
                continue;
            }
            let (progress, peer) = (&mut leader.progress[follower], &mut leader.peers[follower]);
            peer.transfer = None;

            // Figure 2 (§5.3): send the entries from the follower's nextIndex on. The append names the entry before them, so that the
            // follower can check its log. It need not wait for our own disk, because `advance_commit` does.
            let mut must_send = heartbeat_due;
            loop {
                let lacking = self.log.tail(progress.next_index);
                let wanted = self
                    .decider
                    .entries_to_send(lacking.len() as u64)
                    .min(lacking.len() as u64);
                let (count, bytes) = peer.next_batch::<M>(progress.inflight_bytes, &lacking[..wanted as usize]);
                if count == 0 && !must_send {
                    break;
                }
                let prev_log_index = progress.next_index.prev();
                let append = AppendEntries {
                    term,
                    prev_log_index,
                    prev_log_term: self.log.term_at(prev_log_index).unwrap_or_default(),
                    entries: copied(&lacking[..count]),
                    leader_commit: self.commit_index,
                    read_round,
                };
                out.messages.push((progress.id, Message::AppendEntries(append)));
                peer.note_sent(progress, count, bytes);
                must_send = false;
                if count == lacking.len() {
                    break;
                }
            }
        }
        leader.drop_finished_snapshots();
    }

    /// Handles a follower's reply to an append.
    pub(super) fn append_entries_reply(&mut self, from: NodeId, reply: &AppendEntriesReply, out: &mut Out<M>) {
        let accepts_leader = reply.outcome.accepts_leader();
        let Some((follower, is_new_round)) = self.record_reply(from, reply.term, reply.read_round, accepts_leader, out)
        else {
            return;
        };
        match reply.outcome {
            AppendOutcome::Matched { match_index } => self.record_match(follower, match_index, is_new_round, out),
            AppendOutcome::Conflict { prev_log_index, conflict_term, conflict_index } => {
                self.backtrack(follower, prev_log_index, conflict_term, conflict_index, out);
            }
            // The follower has refused an append that we sent in an earlier term.
            AppendOutcome::StaleTerm => self.ignore(from, IgnoreReason::NotAsked, out),
        }
    }

    /// Returns the position of a reply's sender in `progress`, and whether this is its first reply to this round of reads. Returns `None`
    /// if this node is not the leader of the reply's term.
    #[inline]
    pub(crate) fn record_reply(
        &mut self,
        from: NodeId,
        term: Term,
        read_round: ReadRound,
        accepts_leader: bool,
        out: &mut Out<M>,
    ) -> Option<(usize, bool)> {
        // §5.1: a reply of an older term is about a log that may have been overwritten since.
        let ours = self.hard_state.term;
        let reason = match &mut self.role {
            _ if !self.decider.counts_reply(term.0, ours.0) => IgnoreReason::StaleTerm { theirs: term, ours },
            RoleState::Leader(leader) => {
                let follower = leader.position(from)?;
                // Extension: reads and check-quorum need to know who still follows.
                let confirms = accepts_leader || !self.config.rules.only_acceptance_confirms;
                return Some((follower, leader.peers[follower].note_answer(read_round, confirms)));
            }
            _ => IgnoreReason::NotAsked,
        };
        self.ignore(from, reason, out);
        None
    }

    /// Records that a follower has the leader's log up to `match_index` on its disk.
    #[inline]
    fn record_match(&mut self, follower: usize, match_index: LogIndex, is_new_round: bool, out: &mut Out<M>) {
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        // `message_refusal` has ignored a reply of our term that confirms more than we have.
        let last = self.log.last_index();
        let match_index = match_index.min(last);
        leader.recount_without_rule(&self.config.rules);
        // Figure 2 (§5.3): update matchIndex and nextIndex. One more copy may commit an entry, so `advance_commit` counts again.
        let (progress, peer) = (&mut leader.progress[follower], &mut leader.peers[follower]);
        let known = progress.match_index;
        progress.match_index = LogIndex(self.decider.match_index(known.0, match_index.0, last.0)).min(last);
        leader.recount |= progress.match_index != known;
        progress.next_index = progress.next_index.max(match_index.next());
        let ends_probing = peer.note_matched(progress, match_index);

        let from = progress.id;
        if progress.match_index > known {
            self.reporter.report(
                out,
                Event::Matched { follower: from, match_index: progress.match_index },
            );
        } else if match_index < progress.match_index && !ends_probing && !is_new_round {
            self.ignore(from, IgnoreReason::Outdated, out);
        }
    }

    /// Handles a follower's refusal of the append after `refused`. The follower names the term that it has there, and where this begins.
    #[cold]
    fn backtrack(
        &mut self,
        follower: usize,
        refused: LogIndex,
        conflict_term: Option<Term>,
        conflict_index: LogIndex,
        out: &mut Out<M>,
    ) {
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        let (progress, peer) = (&mut leader.progress[follower], &mut leader.peers[follower]);
        let from = progress.id;
        let Some(lowest) = peer.lowest_retry(progress, refused) else {
            return self.ignore(from, IgnoreReason::Outdated, out);
        };

        // Figure 2 (§5.3): lower nextIndex and try again. At some entry the logs agree, at the latest at their start. From there on,
        // the follower replaces its entries with ours.
        let hint = self.log.retry_at(refused, conflict_term, conflict_index);
        let next_index = LogIndex(self.decider.retry_index(refused.0, hint.0)).max(lowest);
        // A guard for edits: the follower would refuse again, and the two would exchange messages without end.
        if next_index > refused {
            return self.ignore(from, IgnoreReason::Outdated, out);
        }
        progress.next_index = next_index;
        peer.probe(progress);
        self.reporter.report(
            out,
            Event::Backtracked { follower: from, refused, next_index, conflict_term },
        );
    }

    /// Commits the entries that no later leader can overwrite.
    #[inline(never)]
    pub(crate) fn advance_commit(&mut self, out: &mut Out<M>) {
        let own_copy = self.counted_index();
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        leader.recount = false;

        // Figure 2 (§5.3): find the last entry that a majority (`copies_needed`) has on its disks. Our own disk counts like any other.
        let to = leader
            .held_by_majority(own_copy, self.commit_index)
            .min(self.log.last_index());
        if to <= self.commit_index {
            return;
        }

        // Figure 2 (§5.4.2): the entry must be of our own term. Voters compare last terms, so a candidate with a later term could still
        // win without an older entry, and overwrite it on a majority. Figure 8 shows this.
        let term = self.log.term_at(to).unwrap_or_default();
        let oldest = self.log.term_at(self.commit_index.next()).unwrap_or_default();
        if !self.decider.may_commit(term.0, oldest.0, self.hard_state.term.0) {
            return self.report_hold(to, CommitHold::OlderTerm { term }, out);
        }

        // Now no candidate can win without this entry. By Log Matching, it has all earlier entries too, so these are committed with it.
        // Followers learn the index from the next append.
        self.report_commit(to, out);
        self.commit_index = to;
    }
}
