//! Explains what a change of the leader has done to the writes of clients.

use ftqueue::{Command, Operation};
use node::Node;
use raft_core::{Instant, LogIndex, NodeId, Role};

use super::Chain;
use super::entries::has_entry;
use super::items::commands;
use crate::claim::Claim;
use crate::topic::WhichCall;

impl Chain<'_> {
    /// Explains why a node has every committed entry, or why it lacks the last one.
    pub(super) fn nothing_lost(&mut self, id: NodeId, at: Instant) {
        let Some(node) = self.running(id, at) else { return };
        let others = self.members(at).into_iter().filter_map(|other| self.node(other, at));
        let informed = others.max_by_key(|other| other.view().commit_index);
        let (view, known) = (node.view(), informed.as_ref().unwrap_or(&node).view());
        let index = known.commit_index;
        if index == LogIndex::ZERO {
            return self.commit_index(id, at);
        }
        if !known.entry(index).map_or(view.commit_index == index, |entry| has_entry(&node, index, entry.term)) {
            return self.commitment(Some(id), index, at);
        }
        self.add(at, Claim::HasAllCommits(id, index));
        if let Some(elected) = self.elected(&node, at).filter(|_| node.core().is_raft()) {
            self.add(elected, Claim::HadGoodLog(id, view.term));
        }
        match commands(&node).rfind(|(own, _)| *own <= index) {
            Some((last_write, _)) => self.commit(id, last_write, at),
            None => self.commit(id, index, at),
        }
    }

    /// Explains why the leader had a write already, lacked it, or has it twice. Otherwise explains the time of its call.
    pub(super) fn detour(&mut self, operation: &Operation, at: Instant) -> Result<(), String> {
        match self.way_into_log(operation, at) {
            Some(()) => Ok(()),
            None => self.call(WhichCall::Last, Some(operation), at),
        }
    }

    /// Adds the claims about an unusual way of a write. If it returns `None`, it has added none.
    pub(super) fn way_into_log(&mut self, operation: &Operation, at: Instant) -> Option<()> {
        let leader = self.leader(at)?;
        let (id, term) = (leader.view().id, leader.view().term);
        let is_equal = |it: &Command| matches!((it, operation), (Command::Write { write, .. }, Operation::Write(own)) if write == own);
        let (last, request) = commands(&leader).rfind(|(_, command)| is_equal(command))?;
        let first_in = |node: &Node| commands(node).find(|(_, it)| *it == request).map(|(index, _)| index);
        let first = first_in(&leader)?;
        if first < last {
            self.add(at, Claim::Repeats(id, first, last));
            self.origin_in(&leader, first, at);
        } else if leader.view().entry(first)?.term < term {
            self.add(at, Claim::Inherited(id, first));
        } else {
            let elected = self.elected(&leader, at)?;
            let mut places = self.arrivals(operation, at);
            places.extend(self.members(elected).into_iter().map(|other| (other, elected)));
            let (holder, index, then) = places.into_iter().find_map(|(other, then)| {
                let holder = self.node_or_disk(other, then)?;
                let index = first_in(&holder)?;
                (holder.view().entry(index)?.term < term).then_some((holder, index, then))
            })?;
            self.add(elected, Claim::Missed(id, index, holder.view().id));
            self.origin_in(&holder, index, then);
            self.fault_on_the_way(holder.view().id, id, elected);
        }
        self.origin_in(&leader, last, at);
        self.victory(id, term, at);
        Some(())
    }

    /// Returns when a node won the term that it leads.
    fn elected(&self, node: &Node, at: Instant) -> Option<Instant> {
        let view = node.view();
        let mut spans = self.index(at).spans(view.id, Instant(0), at);
        spans.find(|span| (span.role, span.term) == (Role::Leader, view.term)).map(|span| span.from)
    }
}
