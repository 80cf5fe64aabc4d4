//! Makes sure that only one disk counts as a member. A replaced disk can come back: its machine may only have been frozen.
//!
//! The identity of a disk is its history, its epoch, and the index of the entry with which a leader has admitted it. A founding draws a
//! new history, and its disks have the index 0. A restore, a recovery and a rollback begin a new epoch. This module checks the index.
//!
//! 1. A leader admits a node without data by [`Command::AdmitDisk`]. A majority commits this entry without counting either disk.
//! 2. Each request and each vote names the disk that the sender's log has for the receiver, as in Kafka's KIP-853.
//! 3. A node ignores what is meant for a later disk than its own.
//!
//! So a replaced disk helps no node that has the entry. A node that lacks the entry cannot win or commit either, because each majority
//! includes another member that has it. And a replaced disk never stores the entry: its own log tells it which disk it is.

use ftqueue::{Command, Output};
use raft_core::{
    EmptyDisk, Entry, Input, Instant, LogIndex, Machine as _, Message, NodeId, Outbox, Payload, Raft, Snapshot,
};

use crate::Replica;
use crate::mark::admitted_in;

/// Returns the disk that the log of a node names for a member. It reads the entries that are not applied: a leader limits their number.
pub fn disk_of(raft: &Raft<Replica>, member: NodeId) -> LogIndex {
    let view = raft.view();
    let applied = view.last_applied.0.saturating_sub(view.snapshot_index().0);
    let unapplied = view.log.get(applied as usize..).unwrap_or_default();
    last_admission(view.last_applied, unapplied, member).unwrap_or(LogIndex(view.machine.queues().disk_of(member.0)))
}

/// Returns the disk that stored data names for a member.
pub fn disk_in(snapshot: Option<&Snapshot>, log: &[Entry<Command>], member: NodeId) -> LogIndex {
    let base = snapshot.map_or(LogIndex::ZERO, |snapshot| snapshot.last_included_index);
    let in_snapshot = || {
        let machine = Replica::default().restored(snapshot?.contents()?.1)?;
        Some(LogIndex(machine.queues().disk_of(member.0)))
    };
    last_admission(base, log, member).or_else(in_snapshot).unwrap_or_default()
}

fn last_admission(base: LogIndex, entries: &[Entry<Command>], member: NodeId) -> Option<LogIndex> {
    let position = entries.iter().rposition(|entry| admitted_in(entry) == Some(member))?;
    Some(LogIndex(base.0 + 1 + position as u64))
}

/// Returns the disk for which a message is meant. A vote has one, too: both disks can be candidates of the same term.
#[inline]
pub fn addressee(raft: &Raft<Replica>, to: NodeId, message: &Message<Command>) -> LogIndex {
    let is_of_election = matches!(
        message,
        Message::RequestVote(_) | Message::RequestVoteNow(_) | Message::PreVote(_) | Message::RequestVoteReply(_)
    );
    if is_of_election || is_from_leader(message) { disk_of(raft, to) } else { LogIndex::ZERO }
}

fn is_from_leader(message: &Message<Command>) -> bool {
    matches!(message, Message::AppendEntries(_) | Message::InstallSnapshot(_) | Message::TimeoutNow { .. })
}

/// Reports whether the core may have a message that is meant for `disk`.
///
/// If the leader's messages reach a replaced disk, then that disk is in the place of the member again. It starts to rejoin, like an empty one.
#[inline]
pub fn accepts(
    raft: &mut Raft<Replica>,
    now: Instant,
    disk: LogIndex,
    message: &Message<Command>,
    out: &mut Outbox<Command, Output>,
) -> bool {
    let view = raft.view();
    // Without these, a person has chosen that any disk counts at once.
    let is_guarded = raft.options().features.rejoin_as_learner && raft.config().rules.catch_up_after_wipe;
    // The core refuses a message of an earlier term.
    if disk == LogIndex::ZERO || message.term() < view.term || !is_guarded {
        return true;
    }
    if view.is_rejoining {
        // Such a node stores nothing until the leader of the message's term has admitted it.
        return message.term() > view.term || raft.admitted_at().is_none_or(|own| disk <= own);
    }
    if disk <= disk_of(raft, view.id) {
        return true;
    }
    if is_from_leader(message) {
        rejoin(raft, now, out);
    }
    raft.view().is_rejoining
}

/// Makes a node give up the identity of its disk. It keeps its entries, and votes again when a leader has admitted it.
#[cold]
pub(crate) fn rejoin(raft: &mut Raft<Replica>, now: Instant, out: &mut Outbox<Command, Output>) {
    let mut options = raft.options().clone();
    if options.empty_disk == EmptyDisk::New {
        options.empty_disk = EmptyDisk::Wiped;
        raft.set_options(options);
    }
    raft.take(now, Input::Rejoin, out);
}

/// Lets a leader name the disk of a node that asks to rejoin. Call this before the core gets the message.
///
/// Without `names_disks`, only a member whose disk already has a name gets the next one.
#[inline]
pub fn name_disk(
    raft: &mut Raft<Replica>,
    from: NodeId,
    message: &Message<Command>,
    names_disks: bool,
    out: &mut Outbox<Command, Output>,
) {
    if let Message::Rejoin(request) = message
        && (names_disks || disk_of(raft, from) > LogIndex::ZERO)
    {
        raft.admit(from, *request, Payload::Command(Command::AdmitDisk { member: from.0 }), out);
    }
}
