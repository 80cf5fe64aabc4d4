//! Replicates the leader's log to the followers (§5.3), and commits entries (§5.4.2).
//!
//! The leader *probes* each follower first: it sends one append at a time until it has found the last index at which the logs agree.
//! Then it *pipelines*: it sends further appends without waiting, and assumes that the follower accepts the earlier ones. If the
//! follower refuses one, the leader probes again.
//!
//! A heartbeat has the index of the last sent entry. If an append before it was lost, the follower refuses the heartbeat, and the
//! leader sends the entries again. So no append needs a timer of its own.

use super::log::{Log, copied};
use super::quorum::Tally;
use super::{Out, Raft, RoleState};
use crate::{
    AppendEntries, AppendEntriesReply, AppendOutcome, CommitHold, Duration, Event, IgnoreReason, LogIndex, Machine,
    Message, NodeId, ReadRound, Term,
};

impl<M: Machine> Raft<M> {
    /// Sends each follower the entries or the snapshot that it needs, within the limits, or a heartbeat if one is due.
    #[inline(never)]
    pub(super) fn send_appends(&mut self, out: &mut Out<M>) {
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        if std::mem::take(&mut leader.round_due) {
            leader.round = ReadRound(leader.round.0.saturating_add(1));
            leader.heartbeat_due = true;
        }
        let heartbeat_due = std::mem::take(&mut leader.heartbeat_due);
        let last_index = self.log.last_index();
        let read_round = if self.options.features.quiet_commit && leader.reads.is_empty() {
            ReadRound::NONE
        } else {
            leader.round
        };
        for place in 0..leader.peers.len() {
            let mut message_due = heartbeat_due;
            if !message_due && leader.progress[place].next_index > last_index && leader.peers[place].transfer.is_none()
            {
                continue;
            }
            if let Some(snapshot) = &self.snapshot
                && leader.needs_snapshot(place, snapshot)
            {
                leader.send_parts(place, snapshot, self.hard_state.term, message_due, self.revision, out);
                continue;
            }
            let (progress, peer) = (&mut leader.progress[place], &mut leader.peers[place]);
            peer.transfer = None;
            loop {
                let prev_log_index = progress.next_index.prev();
                let tail = self.log.tail(progress.next_index);
                let (count, bytes) = peer.next_batch::<M>(progress.inflight_bytes, tail);
                if count == 0 && !message_due {
                    break;
                }
                message_due = false;
                let append = AppendEntries {
                    term: self.hard_state.term,
                    prev_log_index,
                    prev_log_term: self.log.term_at(prev_log_index).unwrap_or_default(),
                    entries: copied(&tail[..count]),
                    leader_commit: self.commit_index,
                    read_round,
                };
                out.messages.push((progress.id, Message::AppendEntries(append)));
                peer.note_sent(progress, count, bytes);
                if count == tail.len() {
                    break;
                }
            }
        }
        if !leader.sending.is_empty() {
            leader.drop_finished_snapshots();
        }
    }

    /// Handles a follower's reply to an append.
    pub(super) fn append_entries_reply(&mut self, from: NodeId, reply: &AppendEntriesReply, out: &mut Out<M>) {
        let match_index_never_falls = self.config.rules.match_index_never_falls;
        let Some((place, newly_answered)) =
            self.record_reply(from, reply.term, reply.read_round, reply.outcome.accepts_leader(), out)
        else {
            return;
        };
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        let (progress, peer) = (&mut leader.progress[place], &mut leader.peers[place]);
        let event = match reply.outcome {
            AppendOutcome::Matched { match_index } => {
                let known = match_index <= progress.match_index;
                if !known || !match_index_never_falls {
                    progress.match_index = match_index;
                    leader.recount = true;
                }
                let resumed = peer.note_matched(progress, match_index);
                if !known {
                    Some(Event::Matched {
                        follower: from,
                        match_index,
                    })
                } else if match_index == progress.match_index || resumed || newly_answered {
                    None // The answer to a heartbeat.
                } else {
                    Some(Event::Ignored {
                        from,
                        reason: IgnoreReason::Outdated,
                    })
                }
            }
            AppendOutcome::Conflict {
                prev_log_index: refused,
                conflict_term,
                conflict_index,
            } => {
                match peer.backtrack(
                    progress,
                    refused,
                    self.log.retry_at(refused, conflict_term, conflict_index),
                ) {
                    Some(next_index) => Some(Event::Backtracked {
                        follower: from,
                        refused,
                        next_index,
                        conflict_term,
                    }),
                    None => Some(Event::Ignored {
                        from,
                        reason: IgnoreReason::Outdated,
                    }),
                }
            }
            AppendOutcome::StaleTerm => Some(Event::Ignored {
                from,
                reason: IgnoreReason::NotAsked,
            }),
        };
        out.events.extend(event);
    }

    /// Records a follower's reply. Returns the follower's position in `progress`, and whether this is its first reply to this round.
    /// Returns `None` if this node is not the leader of the reply's term.
    ///
    /// A reply that does not accept the leader answers a message of an older term. This may be an earlier term of the same leader, whose
    /// rounds had the same numbers. Such a reply confirms no round.
    #[inline]
    pub(super) fn record_reply(
        &mut self,
        from: NodeId,
        term: Term,
        read_round: ReadRound,
        accepts_leader: bool,
        out: &mut Out<M>,
    ) -> Option<(usize, bool)> {
        let ours = self.hard_state.term;
        if term < ours {
            self.ignore(from, IgnoreReason::StaleTerm { theirs: term, ours }, out);
            return None;
        }
        let RoleState::Leader(leader) = &mut self.role else {
            self.ignore(from, IgnoreReason::NotAsked, out);
            return None;
        };
        let place = leader.place(from)?;
        let peer = &mut leader.peers[place];
        (peer.heard, peer.silent) = (true, false);
        if !accepts_leader && self.config.rules.only_acceptance_confirms {
            return Some((place, false));
        }
        peer.contact.silence = Duration(0);
        let newly_answered = read_round > peer.answered_round;
        peer.answered_round = peer.answered_round.max(read_round);
        Some((place, newly_answered))
    }

    /// Commits the entries that a majority has durably, if the last of them is of the leader's own term.
    #[inline(never)]
    pub(super) fn advance_commit(&mut self, out: &mut Out<M>) {
        let own_copy = self.counted_index();
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        leader.recount = false;
        let to = leader
            .held_by_majority(own_copy, self.commit_index)
            .min(self.log.last_index());
        if to <= self.commit_index {
            return;
        }
        let term = self.log.term_at(to).unwrap_or_default();
        if term != self.hard_state.term && self.config.rules.commit_own_term_only {
            return leader.explain(to, CommitHold::OlderTerm { term }, out);
        }
        let mut copies = Vec::with_capacity(leader.progress.len() + 1);
        let mut own = (leader.own_seats != 0 && own_copy >= to).then_some(self.config.id);
        for (progress, peer) in leader.progress.iter().zip(&leader.peers) {
            if peer.seats != 0 && progress.match_index >= to {
                copies.extend(own.take_if(|own| *own < progress.id));
                copies.push(progress.id);
            }
        }
        copies.extend(own);
        out.events.push(Event::CommitAdvanced {
            from: self.commit_index,
            to,
            copies,
        });
        self.commit_index = to;
    }

    /// Reports why the leader's last entry is not committed yet, unless this was already reported.
    pub(super) fn explain_hold(&mut self, out: &mut Out<M>) {
        let own_copy = self.counted_index();
        let last = self.log.last_index();
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        if last > self.commit_index {
            let followers = leader
                .progress
                .iter()
                .zip(&leader.peers)
                .map(|(progress, peer)| (progress.match_index, peer.seats));
            let all = followers.chain([(own_copy, leader.own_seats)]);
            let tally = Tally::of(
                leader.needed,
                all.map(|(held, seats)| if held >= last { seats } else { 0 }),
            );
            if !tally.is_enough() {
                leader.explain(
                    last,
                    CommitHold::LacksCopies {
                        copies: tally.count,
                        needed: tally.needed,
                    },
                    out,
                );
            }
        }
    }
}

impl<C> Log<C> {
    /// Returns the next index to try after a follower has refused an append after `refused` (§5.3): the one after the leader's last entry
    /// of the conflicting term, or the follower's first entry of this term if the leader has none.
    fn retry_at(&self, refused: LogIndex, conflict_term: Option<Term>, conflict_index: LogIndex) -> LogIndex {
        let shared = conflict_term.and_then(|term| self.last_of_term(term));
        shared
            .map_or(conflict_index, |last| last.next().max(conflict_index))
            .min(refused)
    }
}
