//! Names the history of a node, and keeps the frames of other histories from its core. [`crate::history`] has the rules.

use ftqueue::{Command, HistoryId};
use raft_core::{Input, LogIndex, Role};

use super::{Node, NodeOutbox};
use crate::compat::restored_with_name::{self, Reaction};
use crate::history::{self, Mark, Naming, Verdict};
use crate::identity;
use crate::inbound_queue::Due;
use crate::protocol::{DropReason, NodeEvent};

impl Node {
    /// Returns the name of the node's history, once the node knows that it is committed.
    pub fn history(&self) -> Option<HistoryId> {
        self.mark().filter(|mark| mark.is_settled).map(|mark| mark.id)
    }

    /// Returns the name that the node would give to its history. See [`super::NodeInput::NameHistory`].
    pub fn naming(&self) -> Option<Naming> {
        self.naming
    }

    /// Reports whether the node names new disks. See [`super::NodeInput::NameDisks`].
    pub fn names_disks(&self) -> bool {
        self.names_disks
    }

    /// Returns the mark for the frames of the node.
    #[inline]
    pub(super) fn mark(&self) -> Option<Mark> {
        match self.queues().history() {
            Some(id) => Some(Mark { id, is_settled: true }),
            None => self.mark_in_log(self.name_index?),
        }
    }

    /// Returns the mark of the entry at `index`, unless a leader has replaced this entry.
    #[cold]
    fn mark_in_log(&self, index: LogIndex) -> Option<Mark> {
        let view = self.view();
        history::nonce_in(view.entry(index)?)?;
        let from_name = &view.log[(index.0 - view.snapshot_index().0 - 1) as usize..];
        let mut mark = Mark::in_entries(index.prev(), from_name)?;
        mark.is_settled |= index <= view.commit_index;
        Some(mark)
    }

    /// Looks for the name among the entries that are not applied.
    #[cold]
    pub(super) fn find_name(&mut self) {
        let view = self.view();
        let applied = view.last_applied.0.saturating_sub(view.snapshot_index().0);
        let unapplied = view.log.get(applied as usize..).unwrap_or_default();
        self.name_index = Mark::in_entries(view.last_applied, unapplied).map(|mark| LogIndex(mark.id.index));
    }

    /// Proposes a name, if the node leads a history without one.
    #[inline]
    pub(super) fn name_history(&mut self, out: &mut NodeOutbox) {
        if let Some(Naming { nonce, is_understood }) = self.naming
            && self.view().role == Role::Leader
            && self.view().transfer_to.is_none()
            && match self.mark() {
                None => is_understood || !history::has_data(&self.view()),
                Some(mark) => self.must_repeat(mark),
            }
        {
            let (ticket, command) = (self.requests.next_ticket(), Command::NameHistory { nonce });
            self.step_core(Input::Propose { ticket, command }, out);
            self.find_name();
        }
    }

    /// Reports whether the name of a restored history is committed, and no later command shows that yet. The leader then repeats the name.
    ///
    /// Otherwise a node that restarts could not tell, and would accept the vote of a member that has run and was restored again.
    fn must_repeat(&self, mark: Mark) -> bool {
        let (view, before) = (self.view(), LogIndex(mark.id.index).prev());
        let from_name = || view.log.get(before.0.checked_sub(view.snapshot_index().0)? as usize..);
        self.names_disks
            && mark.is_settled
            && view.term.epoch() > 0
            && from_name().and_then(|log| Mark::in_entries(before, log)).is_some_and(|stored| !stored.is_settled)
    }

    /// Reports whether the node leads, and must append no command until the name is committed.
    pub(super) fn awaits_name(&self) -> bool {
        self.mark().is_some_and(|mark| !mark.is_settled) && self.view().role == Role::Leader
    }

    /// Gives the core a message, unless it belongs to another history or is meant for another disk.
    #[inline]
    pub(super) fn deliver(&mut self, due: Due, out: &mut NodeOutbox) {
        let ours = self.mark();
        let is_other_name = ours.map(|mark| mark.id) != due.heading.mark.map(|mark| mark.id);
        if is_other_name && !self.admits(ours, &due, out) {
            return;
        }
        if !identity::accepts(&mut self.raft, self.now, due.heading.disk, &due.frame, &mut self.core_outbox) {
            return self.drop_frame(Some(due.message), due.from, DropReason::OtherDisk);
        }
        self.report_builder.add(self.now, NodeEvent::Received { message: due.message });
        if ours.is_some() && due.heading.mark.is_some() {
            let view = self.view();
            match restored_with_name::reaction(view.term, view.last_index(), &due.frame) {
                Reaction::Accept => {}
                Reaction::Rejoin => self.step_core(Input::Rejoin, out),
                Reaction::Ignore => return self.drain_core_outbox(out),
            }
        }
        let (from, message) = (due.from, due.frame);
        identity::name_disk(&mut self.raft, from, &message, self.names_disks, &mut self.core_outbox);
        self.step_core(Input::Receive { from, message }, out);
        if is_other_name && due.heading.mark.is_some() {
            self.find_name();
        }
    }

    /// Reports whether the core may have a message whose sender has another name.
    #[cold]
    fn admits(&mut self, ours: Option<Mark>, due: &Due, out: &mut NodeOutbox) -> bool {
        let is_settled = |mark: Option<Mark>| mark.is_some_and(|mark| mark.is_settled);
        if is_settled(due.heading.mark) && !is_settled(ours) && !history::has_data(&self.view()) {
            // The node may have had data of the sender's history, lost it, and started to found another.
            self.step_core(Input::Rejoin, out);
        }
        let is_certain = match history::judge(&self.view(), ours, due.heading.mark, &due.frame) {
            Verdict::Accept => return true,
            Verdict::Ignore => false,
            Verdict::Stranger => true,
        };
        self.drop_frame(Some(due.message), due.from, DropReason::OtherHistory { is_certain });
        false
    }
}
