//! Explains why a node has an item, or lacks it.

use ftqueue::{Command, FtQueue, Operation, QueueId, Write};
use node::Node;
use node::protocol::NodeEvent;
use raft_core::{Event, Instant, LogIndex, NodeId, Payload};

use super::Chain;
use crate::claim::Claim;
use crate::past::Since;

/// An item in one queue, or in any.
#[derive(Clone, Copy)]
pub(crate) struct Wanted(pub(crate) Option<QueueId>, pub(crate) i64);

impl Wanted {
    pub(crate) fn is_on(self, node: &Node) -> bool {
        self.is_in(node.queues())
    }

    fn is_in(self, queues: &FtQueue) -> bool {
        (queues.queues()).any(|queue| self.is_for(queue.qid) && queue.items.contains(&self.1))
    }

    fn is_for(self, queue: QueueId) -> bool {
        self.0.is_none_or(|wanted| wanted == queue)
    }

    fn is_pushed_by(self, write: &Write) -> bool {
        (write.pushes()).is_some_and(|(queue, items)| self.is_for(queue) && items.contains(&self.1))
    }

    /// Returns the last push of the item in a node's log, up to an index. If a client has sent it several times, the first entry counts.
    fn push_in(self, node: &Node, last: LogIndex) -> Option<LogIndex> {
        let is_push = |command: &Command| matches!(command, Command::Write { write, .. } if self.is_pushed_by(write));
        let (_, push) = commands(node).rfind(|(index, command)| *index <= last && is_push(command))?;
        commands(node).find(|(_, command)| *command == push).map(|(index, _)| index)
    }
}

pub(super) fn commands(node: &Node) -> impl DoubleEndedIterator<Item = (LogIndex, &Command)> {
    let view = node.view();
    let first = view.snapshot_index().next().0;
    let entries = view.log.iter().enumerate();
    entries.filter_map(move |(offset, entry)| match &entry.payload {
        Payload::Command(command) => Some((LogIndex(first + offset as u64), command)),
        Payload::NoOp | Payload::Configuration(_) => None,
    })
}

impl Chain<'_> {
    pub(super) fn item(&mut self, id: NodeId, queue: Option<QueueId>, item: i64, at: Instant) {
        let Some(node) = self.node(id, at) else {
            self.add(at, Claim::HasNoQueues(id));
            return self.crash(id, at);
        };
        let (wanted, view) = (Wanted(queue, item), node.view());
        let applied = || {
            let in_snapshot = || self.answered_push(wanted, at).filter(|index| *index <= view.snapshot_index());
            wanted.push_in(&node, view.last_applied).or_else(in_snapshot)
        };
        if wanted.is_on(&node) {
            return match applied() {
                Some(index) => self.application(id, index, Claim::Pushed(id, index, item), at),
                None => {
                    self.add(at, Claim::ItemInSnapshot(id, item));
                    self.commit(id, view.snapshot_index(), at);
                }
            };
        }
        let is_new = |index: &LogIndex| *index > view.last_applied;
        if let Some(index) = wanted.push_in(&node, view.last_index()).filter(is_new) {
            self.add(at, Claim::NotApplied(id, index, item));
            return self.commitment(Some(id), index, at);
        }
        let of_leader = self.leader(at).and_then(|leader| {
            let index = wanted.push_in(&leader, leader.view().last_index());
            let is_in_snapshot = |index: &LogIndex| *index <= leader.view().snapshot_index();
            let index = index.or_else(|| self.answered_push(wanted, at).filter(is_in_snapshot)).filter(is_new)?;
            Some((leader.view().id, index))
        });
        match (of_leader, applied()) {
            (Some((leader, index)), _) => {
                self.add(at, Claim::NotApplied(id, index, item));
                self.add(at, Claim::LacksEntry(id, index, leader));
                self.obstacle(leader, id, at);
            }
            (None, Some(index)) => self.removal(id, wanted, index, at),
            (None, None) => {
                self.add(at, Claim::NoPush(id, item));
                if let Some(index) = self.answered_push(wanted, at) {
                    self.cut_of(id, index, at);
                }
            }
        }
    }

    /// Explains the item with this number among its equals. The last of them is from the last push, and so on.
    pub(super) fn occurrence(&mut self, id: NodeId, wanted: Wanted, number: usize, at: Instant) {
        let Wanted(queue, item) = wanted;
        let count = |node: &Node| {
            node.queues()
                .queues()
                .filter(|it| wanted.is_for(it.qid))
                .flat_map(|it| it.items.iter())
                .filter(|own| **own == item)
                .count()
        };
        let Some(node) = self.node(id, at).filter(|node| (1..=count(node)).contains(&number)) else {
            return self.item(id, queue, item, at);
        };
        let (mut seen, mut pushes) = (std::collections::BTreeSet::new(), Vec::new());
        for (index, command) in commands(&node).filter(|(index, _)| *index <= node.view().last_applied) {
            if let Command::Write { session, sequence, write, .. } = command
                && let Some((qid, items)) = write.pushes()
                && wanted.is_for(qid)
                && seen.insert((*session, *sequence))
            {
                pushes.extend(items.iter().filter(|own| **own == item).map(|_| index));
            }
        }
        if let Some(index) = pushes.into_iter().nth_back(count(&node) - number) {
            return self.application(id, index, Claim::Pushed(id, index, item), at);
        }
        self.add(at, Claim::ItemInSnapshot(id, item));
        self.commit(id, node.view().snapshot_index(), at);
    }

    /// Returns the entry of the last push of an item that a client has had answered. Snapshots may have replaced it since.
    fn answered_push(&self, wanted: Wanted, at: Instant) -> Option<LogIndex> {
        let is_push =
            |operation: &Operation| matches!(operation, Operation::Write(write) if wanted.is_pushed_by(write));
        let mut calls = self.index(at).ended_calls(Instant(0), at);
        let answered = calls.rfind(|call| call.is_well() && is_push(&call.operation))?.returned?;
        let leader = self.leader(answered)?;
        wanted.push_in(&leader, leader.view().last_applied)
    }

    /// Adds a claim about the step in which a node applied an entry, and why it could.
    fn application(&mut self, id: NodeId, index: LogIndex, claim: Claim, at: Instant) {
        let Some(step) = self.durable_step(id, at, |node| node.view().last_applied >= index) else {
            return;
        };
        let covers =
            |event: &Event| matches!(*event, Event::Applied { first, last } if (first..=last).contains(&index));
        if step.find(|event| covers(event).then_some(())).is_none() {
            return self.installation(&step, index);
        }
        self.add_step(&step, None, claim);
        self.commit(id, index, step.at());
    }

    /// Explains why a node lacks an item, although it has applied the entry that pushes it.
    fn removal(&mut self, id: NodeId, wanted: Wanted, push: LogIndex, at: Instant) {
        let is_gone = |node: &Node| node.view().last_applied >= push && !wanted.is_on(node);
        let step = match self.past(id).since(at, Instant(0), is_gone) {
            Some(Since::Step(step)) => step,
            _ => return self.commit(id, push, at),
        };
        let applied = step.events.iter().filter_map(|event| match *event {
            NodeEvent::Raft(Event::Applied { first, last }) => Some((first, last)),
            _ => None,
        });
        let Some((first, last)) = applied.reduce(|(first, _), (_, last)| (first, last)) else {
            return self.installation(&step, push);
        };
        // The step can have applied several pops. The state machine itself says which one took the item.
        let before = self.node(id, Instant(step.at().0.saturating_sub(1)));
        let Some(before) = before.filter(|node| node.view().last_applied < first) else {
            return self.commit(id, last, at);
        };
        let (mut queues, mut pop) = (before.queues().clone(), None);
        let is_due = |index: &LogIndex| *index > before.view().last_applied && *index <= last;
        for (index, command) in commands(&step.node).filter(|(index, _)| is_due(index)) {
            let had = wanted.is_in(&queues);
            queues.apply(index.0, command);
            pop = if had && !wanted.is_in(&queues) { Some(index) } else { pop };
        }
        let (index, claim) = match pop {
            Some(pop) => (pop, Claim::Popped(id, pop, wanted.1)),
            None => (push, Claim::PushRefused(id, push, wanted.1)),
        };
        self.add_step(&step, None, claim);
        self.commit(id, index, step.at());
    }
}
