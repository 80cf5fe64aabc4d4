//! Collects what [`Harm::find`] needs to know of the past of a run.

use std::collections::BTreeMap;

use ftqueue::{Answer, Command, Operation, QueueError};
use node::Node;
use raft_core::{Instant, LogIndex, NodeId, Payload, Term};
use trace::{CallNumber, RunEvent, RunEventKind};

use super::answers::Items;
use super::{Harm, Receipt, Witnesses};

/// The most calls, and the most items before them. The answers of a busier run are left to the checkers.
const CALLS_MAX: usize = 128;
/// The most items in the pushes of these calls. Each answer makes the recorder look at all of them again.
const PUSHED_MAX: usize = 4_096;
/// So many of the last commits and of the last terms are remembered.
const DECISIONS_MAX: usize = 256;

/// What neither the calls nor the present nodes show.
#[derive(Clone, Debug, Default)]
pub struct Earlier {
    pub(super) items: Items,
    pub(super) conflicts: Vec<Harm>,
}

#[derive(Clone, Debug)]
struct Call {
    number: CallNumber,
    operation: Operation,
    sent: Instant,
    answer: Option<(Instant, Result<Answer, QueueError>)>,
}

/// The calls, wins and commits of a run, and the harm among them. Pass it the events of clients, and each node after its steps.
#[derive(Clone, Debug, Default)]
pub struct Evidence {
    calls: Vec<Call>,
    /// The instant from which it lacks calls.
    overflow: Option<Instant>,
    /// The nodes whose first state is in `items`.
    seen: Vec<NodeId>,
    items: Items,
    winners: BTreeMap<Term, (Instant, NodeId)>,
    commits: BTreeMap<LogIndex, (Instant, NodeId, Term)>,
    /// The first harm of each kind, the oldest first.
    found: Vec<(Instant, Harm)>,
}

impl Evidence {
    /// Returns the first harm of each kind with its instant, the oldest first.
    pub fn found(&self) -> &[(Instant, Harm)] {
        &self.found
    }

    /// Returns the evidence for a run that continues from an instant.
    pub fn until(&self, at: Instant) -> Evidence {
        let mut part = self.clone();
        part.calls.retain_mut(|call| {
            call.answer.take_if(|(ended, _)| *ended > at);
            call.sent <= at
        });
        part.overflow.take_if(|since| *since > at);
        part.winners.retain(|_, (then, _)| *then <= at);
        part.commits.retain(|_, (then, ..)| *then <= at);
        part.found.retain(|(then, _)| *then <= at);
        part
    }

    /// Begins again with the calls, because some are unknown. The next states of the nodes stand for them.
    pub fn forget_calls(&mut self) {
        (self.calls, self.overflow, self.seen, self.items) = Default::default();
        self.found.retain(|(_, harm)| harm.is_conflict());
    }

    /// Notes an event, if it begins or answers a call.
    pub fn note_call(&mut self, event: &RunEvent) {
        match &event.what {
            RunEventKind::Invoked { operation, .. } if !self.has_room_for(operation) => {
                self.overflow = self.overflow.or(Some(event.at));
            }
            RunEventKind::Invoked { call, operation, .. } => {
                self.calls.push(Call { number: *call, operation: operation.clone(), sent: event.at, answer: None })
            }
            RunEventKind::Returned { call, result, .. } => {
                if let Some(call) = self.calls.iter_mut().rfind(|it| it.number == *call && it.answer.is_none()) {
                    call.answer = Some((event.at, *result));
                    let seen = self.harm_at(event.at, &Witnesses::default());
                    seen.into_iter().for_each(|harm| self.add(event.at, harm));
                }
            }
            _ => {}
        }
    }

    fn has_room_for(&self, operation: &Operation) -> bool {
        let pushed = |operation: &Operation| match operation {
            Operation::Write(write) => write.pushes().map_or(0, |(_, items)| items.len()),
            Operation::Read(_) => 0,
        };
        let operations = self.calls.iter().map(|call| &call.operation).chain([operation]);
        self.calls.len() < CALLS_MAX && operations.map(pushed).sum::<usize>() <= PUSHED_MAX
    }

    /// Notes the items that a node has in its queues or is still to apply, if this is its first state.
    pub fn note_node(&mut self, at: Instant, node: &Node) {
        let view = node.view();
        if self.seen.contains(&view.id) {
            return;
        }
        self.seen.push(view.id);
        let mut items = Items::new();
        for queue in node.queues().queues() {
            (queue.items.iter().take(CALLS_MAX + 1))
                .for_each(|item| *items.entry((queue.qid, *item)).or_default() += 1);
        }
        for index in view.last_applied.0 + 1..=view.last_index().0 {
            if let Some(Payload::Command(Command::Write { write, .. })) =
                view.entry(LogIndex(index)).map(|it| &it.payload)
                && let Some((qid, pushed)) = write.pushes()
            {
                pushed.iter().for_each(|item| *items.entry((qid, *item)).or_default() += 1);
            }
        }
        if items.values().sum::<usize>() > CALLS_MAX {
            self.overflow.get_or_insert(at);
            return;
        }
        for (key, count) in items {
            let known = self.items.entry(key).or_default();
            *known = count.max(*known);
        }
    }

    /// Notes that a node has won a term.
    pub fn note_win(&mut self, at: Instant, second: NodeId, term: Term) {
        let (_, first) = *self.winners.entry(term).or_insert((at, second));
        if first != second {
            self.add(at, Harm::TwoLeaders { term, first, second });
        }
        if self.winners.len() > DECISIONS_MAX {
            self.winners.pop_first();
        }
    }

    /// Notes that a node has committed the entries after `from`, up to `to`.
    pub fn note_commit(&mut self, at: Instant, node: &Node, from: LogIndex, to: LogIndex) {
        let view = node.view();
        for index in (from.0.max(to.0.saturating_sub(DECISIONS_MAX as u64)) + 1..=to.0).map(LogIndex) {
            let Some(term) = super::term_at(node, index) else {
                continue;
            };
            let ((_, first, known), second) = (*self.commits.entry(index).or_insert((at, view.id, term)), view.id);
            if known != term {
                self.add(at, Harm::TwoCommits { index, first, second });
            }
        }
        while self.commits.len() > DECISIONS_MAX {
            self.commits.pop_first();
        }
    }

    /// Returns all harm at an instant at which the nodes are in these states, the most telling first.
    pub fn harm_at(&self, at: Instant, witnesses: &Witnesses<'_>) -> Vec<Harm> {
        let is_whole = self.overflow.is_none_or(|since| at < since);
        let calls = self.calls.iter().filter(|call| is_whole && call.sent <= at);
        let receipts = calls.map(|call| Receipt {
            operation: &call.operation,
            sent: call.sent,
            answer: call.answer.filter(|(ended, _)| *ended <= at),
        });
        let found = self.found.iter().filter(|(then, harm)| *then <= at && harm.is_conflict());
        let earlier = Earlier {
            items: if is_whole { self.items.clone() } else { Items::new() },
            conflicts: found.map(|(_, harm)| *harm).collect(),
        };
        Harm::find(&Vec::from_iter(receipts), &earlier, witnesses)
    }

    /// Reports whether it has found no harm of this kind yet.
    pub fn is_new(&self, harm: Harm) -> bool {
        let kind = std::mem::discriminant(&harm);
        self.found.iter().all(|(_, known)| std::mem::discriminant(known) != kind)
    }

    /// Remembers harm, if it is the first of its kind.
    pub fn add(&mut self, at: Instant, harm: Harm) {
        if self.is_new(harm) {
            let position = self.found.partition_point(|(then, _)| *then <= at);
            self.found.insert(position, (at, harm));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the harm of a pop that finds the queue empty after confirmed pushes of these sizes.
    fn harm_after(sizes: &[usize]) -> Vec<Harm> {
        let pushes = (sizes.iter()).map(|size| (format!("push 1{}", " 7".repeat(*size)), Ok(Answer::Pushed)));
        let mut evidence = Evidence::default();
        for (number, (line, result)) in (0..).zip(pushes.chain([("pop 1".to_owned(), Err(QueueError::Empty))])) {
            let (client, call, operation) = (1, CallNumber(number), line.parse().unwrap());
            let steps =
                [RunEventKind::Invoked { client, call, operation }, RunEventKind::Returned { client, call, result }];
            for (at, what) in (2 * number..).map(Instant).zip(steps) {
                evidence.note_call(&RunEvent { at, what });
            }
        }
        Vec::from_iter(evidence.found().iter().map(|(_, harm)| *harm))
    }

    #[test]
    fn a_run_with_too_many_calls_or_items_is_left_to_the_checkers() {
        let skipped = [Harm::Skipped { item: 7, got: None }];
        let full = [PUSHED_MAX / 8; 8];
        assert_eq!(harm_after(&[1; CALLS_MAX - 1]), skipped);
        assert_eq!(harm_after(&full), skipped);
        assert_eq!(harm_after(&[1; CALLS_MAX]), []);
        assert_eq!(harm_after(&[&full[..], &[1]].concat()), []);
    }
}
