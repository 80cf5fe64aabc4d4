//! Takes snapshots of the machine, sends them to followers, and installs them (§7).
//!
//! 1. A node takes a snapshot after [`crate::Config::compact_after`] applied entries, and retains its whole log.
//! 2. When the same number of entries once more is applied, the snapshot replaces the entries before it. A follower that is slightly
//!    behind therefore still finds its next entry in the leader's log. Steps 1 and 2 never happen in the same flush, so an observer
//!    that reads the log after each step sees every entry while it is committed.
//! 3. A follower that needs a dropped entry receives the snapshot in parts, several at a time.
//!
//! The leader finishes a transfer with the same snapshot, even if it takes newer ones meanwhile. Otherwise a follower on a slow link
//! would start again with each new snapshot, and never finish.
//!
//! During a transfer, and until the follower has caught up, the leader retains the entries after the snapshot, up to a limit
//! ([`crate::KEPT_FOR_TRANSFER`]). Otherwise the follower would need the next snapshot at once. The leader does not do this for a
//! follower that has stopped answering.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::leader::Leader;
use super::log::Log;
use super::report::Reporter;
use super::snapshot_transfer::{Parts, SnapshotTransfer};
use super::{Out, Raft, RoleState};
use crate::decisions::Decides;
use crate::{
    AppendRefusal, Configuration, Event, IgnoreReason, InstallOutcome, InstallSnapshot, InstallSnapshotReply,
    KEPT_FOR_TRANSFER, KEPT_FOR_TRANSFER_ENTRIES_MAX, LogIndex, Machine, Message, NodeId, Outbox, Revision,
    SNAPSHOT_BYTES_MAX, Snapshot, Term,
};

/// A snapshot that this node is receiving.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Incoming {
    leader: NodeId,
    term: Term,
    last_included_index: LogIndex,
    last_included_term: Term,
    /// The bytes from the beginning to the first gap.
    data: Vec<u8>,
    /// The parts after a gap, by their offset; at most as many as a leader sends at once.
    ahead: BTreeMap<u64, Vec<u8>>,
    /// The size of the snapshot, once the last part has arrived.
    end: Option<u64>,
}

/// The configuration of a snapshot, if the members have changed, and its machine.
type Unpacked<M> = (Option<(LogIndex, Configuration)>, M);

/// Returns the contents of a snapshot, or `None` if it is malformed.
pub(super) fn unpack<M: Machine>(snapshot: &Snapshot, machine: &M) -> Option<Unpacked<M>> {
    let (configuration, state) = snapshot.contents()?;
    Some((configuration, machine.restored(state)?))
}

impl<M: Machine> Raft<M> {
    /// Replaces the beginning of the log with the latest snapshot, if enough entries have been applied since.
    #[cold]
    pub(super) fn compact(&mut self, out: &mut Out<M>) {
        let enough =
            |taken: &Snapshot| self.last_applied.0 - taken.last_included_index.0 >= self.config.compact_after.max(1);
        if !self.next_snapshot.as_ref().is_some_and(enough) || self.log_is_needed() {
            return;
        }
        let Some(snapshot) = self.next_snapshot.take() else {
            return;
        };
        let first = self.log.base().next();
        self.log
            .compact(snapshot.last_included_index, snapshot.last_included_term);
        self.members.compact(snapshot.last_included_index);
        self.reporter
            .report(out, Event::Compacted { first, last: snapshot.last_included_index });
        let before = self.snapshot.replace(snapshot);
        self.disk.snapshot_due = true;
        if let RoleState::Leader(leader) = &mut self.role {
            leader.log_was_compacted(before);
        }
    }

    /// Returns the number of applied entries after which the node takes a snapshot.
    fn snapshot_interval(&self) -> u64 {
        /// The approximate size of an entry. A node takes snapshots of a large machine less often, so that it does not write more bytes
        /// for snapshots than for its log.
        const BYTES_PER_ENTRY: u64 = 32;
        self.config
            .compact_after
            .max(self.snapshot_bytes() / BYTES_PER_ENTRY)
            .max(1)
    }

    fn snapshot_bytes(&self) -> u64 {
        self.snapshot.as_ref().map_or(0, |snapshot| snapshot.data.len() as u64)
    }

    /// Reports whether enough entries have been applied for a snapshot. Large entries are enough sooner than [`Raft::snapshot_interval`] says.
    fn is_snapshot_due(&mut self) -> bool {
        /// The applied entries may have this many times the bytes of the snapshot.
        const LOG_TO_SNAPSHOT_MAX: u64 = 4;
        let entries = self.last_applied.0 - self.log.base().0;
        entries >= self.snapshot_interval()
            || (self.revision >= Revision::SnapshotsBySize
                && entries >= self.config.compact_after.max(1)
                && self.log.bytes_until::<M>(self.last_applied) >= LOG_TO_SNAPSHOT_MAX * self.snapshot_bytes())
    }

    /// Reports whether followers that receive an older snapshot still need entries that the next snapshot would replace.
    fn log_is_needed(&mut self) -> bool {
        let bound = self
            .snapshot_interval()
            .saturating_mul(KEPT_FOR_TRANSFER)
            .min(KEPT_FOR_TRANSFER_ENTRIES_MAX);
        let (RoleState::Leader(leader), Some(next)) = (&mut self.role, &self.next_snapshot) else {
            return false;
        };
        let is_in_bound = self.last_applied.0 - self.log.base().0 < bound;
        is_in_bound && leader.needs_log_up_to(next.last_included_index)
    }

    /// Takes a snapshot if enough entries have been applied, unless the previous one has not been used yet.
    #[cold]
    pub(super) fn take_snapshot(&mut self, out: &mut Out<M>) {
        let index = self.last_applied;
        if self.next_snapshot.is_some() || index < self.snapshot_retry || !self.is_snapshot_due() {
            return;
        }
        let Some(term) = self.log.term_at(index) else { return };
        let configuration = self
            .members
            .at(index)
            .filter(|_| self.config.rules.configuration_in_snapshot);
        let data = Snapshot::pack(configuration, self.machine.snapshot());
        if data.len() > SNAPSHOT_BYTES_MAX {
            // The node retains its log instead. It tries again when that has doubled, so the attempts cost little for each entry.
            self.snapshot_retry = LogIndex(index.0.saturating_add(index.0 - self.log.base().0));
            return self
                .reporter
                .report(out, Event::SnapshotTooLarge { bytes: data.len() as u64 });
        }
        self.reporter.report(
            out,
            Event::SnapshotTaken { last_included_index: index, bytes: data.len() as u64 },
        );
        self.next_snapshot = Some(Snapshot { last_included_index: index, last_included_term: term, data });
    }

    /// Handles a part of a leader's snapshot, or the question how much of it has arrived.
    #[cold]
    pub(super) fn install_snapshot(&mut self, from: NodeId, part: InstallSnapshot, out: &mut Out<M>) {
        let ours = self.hard_state.term;
        let (term, last_included_index, read_round) = (part.term, part.last_included_index, part.read_round);
        let question = part.question;
        // Figure 13, step 1: refuse a leader of an older term, as for an append.
        let outcome = if !self.decider.obeys_leader(term.0, ours.0) {
            self.reporter.report(
                out,
                Event::AppendRefused { leader: from, reason: AppendRefusal::StaleTerm { ours } },
            );
            InstallOutcome::StaleTerm
        } else {
            if !self.accept_leader(from, term, out) {
                return;
            }
            self.receive_part(from, part, out)
        };

        if outcome == InstallOutcome::Installed && self.acknowledged_of(last_included_index) < last_included_index {
            return; // The leader asks again with its next heartbeat.
        }
        let reply = InstallSnapshotReply {
            term: if outcome.accepts_leader() { term } else { ours },
            last_included_index,
            question,
            outcome,
            read_round,
        };
        let rests_on = match outcome {
            InstallOutcome::Installed => last_included_index.min(self.log.last_index()),
            _ => LogIndex::ZERO,
        };
        self.send_once_durable(from, Message::InstallSnapshotReply(reply), rests_on);
    }

    /// Adds a part to the snapshot, and installs the snapshot when it is complete.
    fn receive_part(&mut self, from: NodeId, part: InstallSnapshot, out: &mut Out<M>) -> InstallOutcome {
        if part.last_included_index <= self.commit_index && self.config.rules.ignore_old_snapshot {
            self.incoming = None;
            return InstallOutcome::Installed; // All its entries are committed on this node.
        }
        // Figure 13, steps 2 and 3: begin a new snapshot or continue ours, and put the part at its offset.
        let mut incoming = match self.incoming.take() {
            Some(begun) if begun.is_of(from, &part, self.revision) => begun,
            _ => Incoming {
                leader: from,
                term: part.term,
                last_included_index: part.last_included_index,
                last_included_term: part.last_included_term,
                data: Vec::new(),
                ahead: BTreeMap::new(),
                end: None,
            },
        };
        incoming.add(part, Parts::of(self.revision).window);
        // Figure 13, step 4: while parts are missing, say how much has arrived.
        if !incoming.is_whole() {
            let bytes = incoming.data.len() as u64;
            self.incoming = Some(incoming);
            return InstallOutcome::Received { bytes };
        }

        let snapshot = Snapshot {
            last_included_index: incoming.last_included_index,
            last_included_term: incoming.last_included_term,
            data: incoming.data,
        };
        let Some(contents) = unpack(&snapshot, &self.machine) else {
            self.ignore(from, IgnoreReason::UnreadableSnapshot, out);
            return InstallOutcome::Received { bytes: 0 };
        };
        self.install(from, snapshot, contents, out);
        InstallOutcome::Installed
    }

    /// Replaces the machine and the log with a snapshot. If the log already has all entries of the snapshot, only commits them.
    fn install(&mut self, leader: NodeId, snapshot: Snapshot, (configuration, machine): Unpacked<M>, out: &mut Out<M>) {
        let (index, term) = (snapshot.last_included_index, snapshot.last_included_term);
        // Figure 13, step 6: our log has the snapshot's last entry, and so all before it. We keep the log, because we may have
        // acknowledged the later entries.
        let has_last_entry = self.log.term_at(index) == Some(term) && index > self.commit_index;
        let keeps_log = self.decider.keeps_log(has_last_entry);
        if keeps_log && has_last_entry {
            self.reporter.report(
                out,
                Event::CommitAdvanced { from: self.commit_index, to: index, copies: Vec::new() },
            );
            self.commit_index = index;
            return;
        }

        self.reporter.report(
            out,
            Event::SnapshotInstalled {
                leader,
                last_included_index: index,
                last_included_term: term,
                dropped_to: self.log.last_index(),
            },
        );
        // Figure 13, step 7: drop the whole log. It is too short, or continues an entry that was never committed.
        let tail = if keeps_log {
            self.log.split_off(index.next())
        } else {
            Vec::new()
        };
        self.log = Log::new(index, term, tail);
        // Figure 13, step 8: take the machine from the snapshot.
        self.machine = machine;
        (self.commit_index, self.last_applied) = (index, index);
        // Figure 13, step 5: the snapshot replaces older ones. The next flush writes it, and the reply waits for that.
        self.snapshot = Some(snapshot);
        self.next_snapshot = None;
        self.disk.snapshot_due = true;
        self.disk.log_changed(LogIndex(1));

        self.fail_overwritten(LogIndex(1), out);
        self.follow_snapshot(configuration, out);
    }

    /// Handles a follower's reply about its progress with a snapshot.
    #[cold]
    pub(super) fn install_snapshot_reply(&mut self, from: NodeId, reply: &InstallSnapshotReply, out: &mut Out<M>) {
        let accepts_leader = reply.outcome.accepts_leader();
        let Some((position, _)) = self.record_reply(from, reply.term, reply.read_round, accepts_leader, out) else {
            return;
        };
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        match reply.outcome {
            InstallOutcome::Installed => {
                let match_index = reply.last_included_index.min(self.log.last_index());
                if leader.record_installed(position, match_index) {
                    self.reporter
                        .report(out, Event::Matched { follower: from, match_index });
                }
            }
            InstallOutcome::Received { bytes } => {
                let peer = &mut leader.peers[position];
                if let Some(transfer) = &mut peer.transfer
                    && transfer.last_included_index == reply.last_included_index
                {
                    let bytes = usize::try_from(bytes).unwrap_or(usize::MAX);
                    transfer.note_received(bytes, reply.question, peer.asked, Parts::of(self.revision));
                }
            }
            InstallOutcome::StaleTerm => self.ignore(from, IgnoreReason::NotAsked, out),
        }
    }
}

impl Incoming {
    /// Adds a part at the end of the data, or stores it if there is a gap before it, unless `ahead_max` parts wait there.
    fn add(&mut self, part: InstallSnapshot, ahead_max: usize) {
        let end = part.offset.saturating_add(part.data.len() as u64);
        if part.done {
            self.end = Some(end);
        }
        if part.offset > self.data.len() as u64 && self.ahead.len() < ahead_max && !part.data.is_empty() {
            self.ahead.insert(part.offset, part.data);
        } else if part.offset == self.data.len() as u64 {
            self.data.extend_from_slice(&part.data);
        }
        while let Some(ahead) = self.ahead.first_entry() {
            let length = self.data.len() as u64;
            if *ahead.key() > length {
                break;
            }
            let (offset, data) = ahead.remove_entry();
            if offset == length {
                self.data.extend_from_slice(&data);
            }
        }
    }

    /// Reports whether all parts have arrived.
    fn is_whole(&self) -> bool {
        self.end == Some(self.data.len() as u64)
    }

    /// Reports whether a part belongs to this snapshot. Another leader may encode the same state in other bytes.
    fn is_of(&self, leader: NodeId, part: &InstallSnapshot, revision: Revision) -> bool {
        self.leader == leader
            && (self.last_included_index, self.last_included_term)
                == (part.last_included_index, part.last_included_term)
            && (self.term == part.term || revision >= Revision::SmallSnapshotParts)
    }
}

impl Leader {
    /// Reports whether the follower at `position` needs a snapshot. `newest` is the one that replaces the beginning of the leader's log.
    pub(super) fn needs_snapshot(&self, position: usize, newest: &Snapshot) -> bool {
        // A transfer in progress is of `newest` or of an older snapshot, so this is also true during it.
        self.progress[position].next_index <= newest.last_included_index
    }

    /// Sends the follower at `position` the next parts of its snapshot, within the limits. If there are none and a message is due, asks how much
    /// has arrived.
    #[cold]
    pub(super) fn send_parts<C, O>(
        &mut self,
        position: usize,
        newest: &Snapshot,
        term: Term,
        message_due: bool,
        (revision, reporter): (Revision, Reporter),
        out: &mut Outbox<C, O>,
    ) {
        let (progress, peer) = (&mut self.progress[position], &mut self.peers[position]);
        let next_index = progress.next_index;
        let begun = peer.transfer.take().and_then(|transfer| {
            let index = transfer.last_included_index;
            let known = std::iter::once(newest).chain(&self.sending);
            let snapshot = known
                .into_iter()
                .find(|snapshot| snapshot.last_included_index == index)?;
            (next_index <= index).then_some((transfer, snapshot))
        });
        let (mut transfer, snapshot) = begun.unwrap_or_else(|| {
            peer.probe(progress);
            peer.log_is_kept = true;
            reporter.report(
                out,
                Event::SnapshotNeeded {
                    follower: progress.id,
                    next_index,
                    last_included_index: newest.last_included_index,
                },
            );
            (SnapshotTransfer::new(newest.last_included_index), newest)
        });
        // Figure 13: each part names the last entry that the snapshot replaces, so the next append can continue there.
        let mut send = |question: u64, offset: usize, data: &[u8], done: bool| {
            let part = InstallSnapshot {
                term,
                last_included_index: snapshot.last_included_index,
                last_included_term: snapshot.last_included_term,
                offset: offset as u64,
                data: data.to_vec(),
                done,
                question,
                read_round: self.round,
            };
            out.messages.push((progress.id, Message::InstallSnapshot(part)));
        };

        let data = &snapshot.data[..];
        // A follower that refuses what it has acknowledged has lost its disk. Far more often, the refusal is the late copy of an old message.
        let may_have_it = revision >= Revision::OnePartFirst
            && progress.match_index >= snapshot.last_included_index
            && transfer.received == 0;
        let parts = Parts::of(revision);
        let window = if peer.silent || may_have_it {
            1
        } else if transfer.received == 0 {
            parts.first_window
        } else {
            parts.window
        };
        let mut asks = message_due;
        while let Some(from) = transfer.next_offset(data.len(), parts.bytes, window, peer.asked) {
            asks = false;
            let to = from.saturating_add(parts.bytes).min(data.len());
            send(peer.asked, from, &data[from..to], to == data.len());
        }
        if asks {
            peer.asked = peer.asked.saturating_add(1);
            send(peer.asked, transfer.received.min(data.len()), &[], false);
        }
        peer.transfer = Some(transfer);
    }

    /// Reports whether a follower that received a snapshot, and still answers, needs entries up to `index` from the log. Stops to retain the
    /// log for followers that have these entries.
    fn needs_log_up_to(&mut self, index: LogIndex) -> bool {
        let mut waits = false;
        for (progress, peer) in self.progress.iter().zip(&mut self.peers) {
            peer.log_is_kept &= progress.match_index < index;
            waits |= peer.log_is_kept && !peer.silent;
        }
        waits
    }

    /// Updates the transfers after a new snapshot has replaced the one `before`. Followers that are receiving the old snapshot still receive
    /// all of it, unless they have stopped answering.
    fn log_was_compacted(&mut self, before: Option<Snapshot>) {
        for peer in &mut self.peers {
            peer.log_is_kept = false;
            peer.silent = !std::mem::take(&mut peer.heard);
            if peer.silent {
                peer.transfer = None;
            }
        }
        self.sending.extend(before);
        self.drop_finished_snapshots();
    }

    /// Drops the old snapshots that no follower is receiving any more.
    #[inline]
    pub(super) fn drop_finished_snapshots(&mut self) {
        let peers = &self.peers;
        self.sending.retain(|snapshot| {
            let is_this = |transfer: &SnapshotTransfer| transfer.last_included_index == snapshot.last_included_index;
            peers.iter().filter_map(|peer| peer.transfer.as_ref()).any(is_this)
        });
    }
}
