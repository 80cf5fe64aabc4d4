//! Checks the disks: a node recovers what it had flushed, and committed entries stay on the disks of a majority.

use std::collections::VecDeque;

use ftqueue::Command;
use node::{Node, WriteId};
use raft_core::{Entry, HardState, Instant, LogIndex, NodeId};

use super::logs::{Link, chained};
use super::members::to_store;
use super::{Checker, NodeSlot, position};
use crate::check::voters::{ConfigurationKey, Voters};
use crate::check::window::Window;
use crate::check::{Guarantee, Violation};

/// What a disk must have after a crash.
#[derive(Clone, Debug, Default)]
pub(super) struct ExpectedDisk {
    pub(super) hard_state: HardState,
    pub(super) base: usize,
    pub(super) log: Window<Link>,
}

/// What a write changes on the disk when it is flushed.
#[derive(Clone, Debug)]
pub(super) struct PendingWrite {
    pub(super) write: WriteId,
    pub(super) hard_state: HardState,
    pub(super) base: usize,
    /// Number of earlier log entries that remain.
    pub(super) keep: usize,
    /// The index of the first appended entry. It is greater than `keep` if a snapshot replaces the entries between.
    pub(super) from: usize,
    /// Number of appended entries. Their links are in [`NodeSlot::appended`].
    pub(super) count: usize,
}

/// What a node had not flushed when it was found. A crash may lose it.
#[derive(Clone, Debug)]
pub(super) struct Unflushed {
    /// The write that flushes it.
    pub(super) write: WriteId,
    /// The first log index that is not flushed.
    pub(super) from: usize,
    /// The flushed term and vote.
    pub(super) hard_state: HardState,
}

impl Checker {
    /// Checks what a node recovered from its disk: everything that it had flushed, and possibly some of the unfinished
    /// writes, in their order.
    ///
    /// # Errors
    /// The node recovered something else.
    pub fn booted(&mut self, at: Instant, node: &Node) -> Result<(), Violation> {
        self.now = at;
        let view = node.view();
        self.meet(node);
        let hard_state = to_store(&view);
        let base = view.snapshot_index().0 as usize;
        let slot = &mut self.slots[position(view.id)];
        let mut disk = std::mem::take(&mut slot.disk);
        if let Some(found) = slot.unflushed.take() {
            // A crash may have lost all or some of what was not flushed.
            disk.log.truncate(found.from.max(view.last_index().0 as usize));
            if found.hard_state == hard_state {
                disk.hard_state = hard_state;
            }
        }
        let mut writes = std::mem::take(&mut slot.writes).into_iter();
        while disk.hard_state != hard_state || disk.base != base || !disk.holds(view.log) {
            let Some(write) = writes.next() else {
                let vote = hard_state.voted_for;
                let vote = vote.map_or("no vote".to_owned(), |candidate| format!("a vote for {candidate}"));
                let detail = format!(
                    "{} restarted in {} with {vote} and entries up to {}; this is not what it had flushed",
                    view.id,
                    hard_state.term,
                    view.last_index()
                );
                return self.violated(Guarantee::RecoveredWhole, Some(view.id), detail);
            };
            disk.apply(&write, &mut slot.appended);
        }
        *slot = NodeSlot {
            term: view.term,
            vote: view.voted_for,
            base,
            unwritten_from: disk.log.end(),
            log: disk.log.clone(),
            disk,
            ..NodeSlot::default()
        };
        self.check_state(&view)
    }

    /// Checks a node that starts after a person has cut its log. The missing entries are no fault of the node, but all that follows from
    /// them is checked.
    ///
    /// # Errors
    /// As for [`Checker::booted`].
    pub fn booted_after_cut(&mut self, at: Instant, node: &Node) -> Result<(), Violation> {
        // The checker knows the snapshot and the entries from before the cut, so it can take the node as it is.
        let is_known = self.found(at, &[node]).is_ok();
        if is_known { Ok(()) } else { self.booted(at, node) }
    }

    /// Records that a flush and all before it are complete.
    ///
    /// # Errors
    /// The flush deleted a committed entry that a majority needs. A single disk may lose one: the leader that deletes
    /// it did not know of it, because it was not committed yet when the write was sent.
    pub fn flushed(&mut self, at: Instant, id: NodeId, write: WriteId) -> Result<(), Violation> {
        self.now = at;
        self.slot_mut(id).unflushed.take_if(|found| found.write <= write);
        let slot = &mut self.slots[position(id)];
        let mut dropped = None;
        while let Some(done) = slot.writes.pop_front_if(|pending| pending.write <= write) {
            let held = slot.disk.log.since(done.keep);
            let held = held.take_while(|(index, link)| self.committed.get(*index).is_some_and(|it| it.link == **link));
            let last = held.last().map(|(index, _)| index);
            let kept = |index: usize| {
                let at = index.checked_sub(done.from).filter(|at| *at < done.count);
                at.and_then(|at| slot.appended.get(at)) == slot.disk.log.get(index)
            };
            // A link identifies everything before it, so the last one decides.
            dropped = dropped.max(last.filter(|index| !kept(*index)));
            slot.disk.apply(&done, &mut slot.appended);
        }
        let Some(index) = dropped else { return Ok(()) };
        let Some((link, by)) = self.committed.get(index).map(|known| (known.link, known.by)) else {
            return Ok(());
        };
        let suffices = |voters: &Voters| voters.is_majority(|id| self.has_acknowledged(id, index, link));
        if !suffices(self.voters_by(by)) && !suffices(self.committed_voters()) {
            let (copies, voters) = self.copies_among(by, index, link);
            let detail = format!(
                "{id} deleted the committed entry {} from its disk; {copies} of {} members still have it",
                index + 1,
                voters
            );
            return self.violated(Guarantee::CommittedIsDurable, Some(id), detail);
        }
        Ok(())
    }

    /// Records that a node continues on a new disk that has everything the node shows.
    pub fn moved(&mut self, id: NodeId) {
        let slot = &mut self.slots[position(id)];
        slot.writes.clear();
        slot.appended.clear();
        slot.unflushed = None;
        slot.unwritten_from = slot.log.end();
        slot.disk = ExpectedDisk { hard_state: slot.to_store, base: slot.base, log: slot.log.clone() };
    }

    /// Records that a member lost its data.
    pub fn lost_data(&mut self, at: Instant, id: NodeId) {
        self.rejoined.remove(&id);
        // Nothing says whether this member had a copy of it.
        self.earlier_commit = None;
        let slot = std::mem::take(self.slot_mut(id));
        self.storage_loss.add(id, at, slot.disk.hard_state.term, slot.disk.log);
    }

    /// Reports that a node refused to start although its disk was not damaged.
    ///
    /// # Errors
    /// Always: the node's data is not available.
    pub fn refused_to_boot(&mut self, at: Instant, id: NodeId, why: &str) -> Result<(), Violation> {
        self.now = at;
        let detail = format!("{id} refuses to start, although its disk is not damaged: {why}");
        self.violated(Guarantee::RecoveredWhole, Some(id), detail)
    }

    /// Reports whether a disk has an entry and everything before it. The disk of a lost member counts with its last
    /// contents.
    pub(super) fn has_copy(&self, id: NodeId, index: usize, link: Link) -> bool {
        self.slot(id).is_some_and(|slot| slot.disk.log.get(index) == Some(&link))
    }

    /// Reports whether the disk of a node has its present log up to an entry.
    pub(crate) fn has_flushed(&self, id: NodeId, index: LogIndex) -> bool {
        let slot = &self.slots[position(id)];
        let last = (index.0 as usize).checked_sub(1);
        last.filter(|last| *last >= slot.disk.log.first().max(slot.log.first()))
            .is_none_or(|last| slot.disk.log.get(last) == slot.log.get(last))
    }

    /// Reports whether a node has an entry, or had it before it lost its data.
    pub(super) fn has_acknowledged(&self, id: NodeId, index: usize, link: Link) -> bool {
        self.has_copy(id, index, link)
            || self.storage_loss.held(id, index, &link)
            || self.unseen_loss.held(id, index, &link)
    }

    /// Returns the number of copies of an entry in a group of voters that has too few, and the size of this group.
    pub(super) fn copies_among(&self, key: ConfigurationKey, index: usize, link: Link) -> (usize, usize) {
        self.voters_by(key).shortfall(|id| self.has_copy(id, index, link)).unwrap_or_default()
    }
}

impl ExpectedDisk {
    /// Reports whether `log` is the log after the snapshot of this disk.
    fn holds(&self, log: &[Entry<Command>]) -> bool {
        let before = self.base.checked_sub(1).and_then(|last| self.log.get(last));
        let last = chained(before.copied().unwrap_or_default(), log).last();
        self.log.end() == self.base + log.len() && (last.is_none() || last.as_ref() == self.log.last())
    }

    /// Applies the oldest unflushed write, and takes its links from the front of `appended`.
    fn apply(&mut self, write: &PendingWrite, appended: &mut VecDeque<Link>) {
        self.hard_state = write.hard_state;
        self.base = write.base;
        self.log.truncate(write.keep);
        self.log.skip_to(write.from);
        self.log.extend((0..write.count).map_while(|_| appended.pop_front()));
    }
}
