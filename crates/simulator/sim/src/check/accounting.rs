//! Applies the committed commands to plain queues of its own, and accounts for every item.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use ftqueue::{
    Answer, Command, FIRST_QUEUES_MAX, FtQueue, ITEMS_MAX, LABEL_MAX, LABEL_MIN, Label, QUEUE_ITEMS_MAX, QUEUES_MAX,
    QueueError, QueueId, Sequence, SessionId, Write,
};
use raft_core::LogIndex;

use super::by_write::ByWrite;
use super::model::{self, Kind, Removed, Target, Visible};
use super::sessions::Sessions;
use super::{Call, CheckId};

/// A check that failed, and what it has found.
pub(super) type Flaw = (CheckId, String);

/// The result of the committed commands, applied one after the other. It shares no code with [`ftqueue`].
#[derive(Clone, Debug, Default)]
pub struct Accounts {
    queues: Vec<Queue>,
    by_label: BTreeMap<Label, QueueId>,
    sessions: Sessions,
    /// Number of items in all queues.
    item_count: usize,
    is_queue_limit_raised: bool,
    /// The applied writes, each once, however often the log has it.
    pub(super) answers: ByWrite<Applied>,
    /// The log index at which each label got its queue.
    pub(super) created: BTreeMap<Label, (LogIndex, QueueId)>,
}

/// An applied write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Applied {
    /// Its log index.
    pub(super) index: LogIndex,
    /// The write.
    pub(super) write: Write,
    /// Its answer.
    pub(super) answer: Result<Answer, QueueError>,
}

#[derive(Clone, Debug, Default)]
struct Queue {
    items: VecDeque<i64>,
    /// Its state after each change, with the log index.
    states: Vec<(LogIndex, Visible)>,
}

impl Accounts {
    /// Takes over the queues and sessions of a state machine.
    pub fn found(machine: &FtQueue) -> Accounts {
        let mut accounts = Accounts::default();
        for queue in machine.queues() {
            let items = queue.items.clone();
            let state = (LogIndex::ZERO, Visible::of(&items));
            accounts.by_label.insert(queue.label, queue.qid);
            accounts.created.insert(queue.label, (LogIndex::ZERO, queue.qid));
            accounts.item_count += items.len();
            accounts.queues.push(Queue { items, states: vec![state] });
        }
        accounts.sessions = Sessions::found(machine);
        accounts.is_queue_limit_raised = machine.is_queue_limit_raised();
        accounts
    }

    /// Applies a committed command.
    pub fn apply(&mut self, index: LogIndex, command: &Command) {
        match command.clone() {
            Command::RaiseQueueLimit => self.is_queue_limit_raised = true,
            Command::NameHistory { .. } | Command::AdmitDisk { .. } => {}
            Command::OpenSession { nonce } => self.sessions.open(index, nonce),
            Command::OpenKeyedSession { nonce, key, elapsed_ms } => {
                self.sessions.open_keyed(index, nonce, key, elapsed_ms)
            }
            Command::Write { session, sequence, write } => {
                if !self.sessions.admits(index, session, sequence) {
                    return;
                }
                let answer = self.write(index, &write);
                self.sessions.applied(session, sequence, answer.is_ok());
                self.answers.insert((session, sequence), Applied { index, write, answer });
            }
        }
    }

    fn write(&mut self, index: LogIndex, write: &Write) -> Result<Answer, QueueError> {
        let qid = match Target::of_write(write) {
            Target::CreateOrFind(label) => return self.create(index, label),
            Target::Queue(qid) => qid,
        };
        let room = ITEMS_MAX - self.item_count;
        let queue = self.queue_mut(qid)?;
        let before = queue.items.len();
        let answer = model::apply(write, &mut queue.items, room.min(QUEUE_ITEMS_MAX - before))?;
        queue.states.push((index, Visible::of(&queue.items)));
        let after = queue.items.len();
        self.item_count = self.item_count - before + after;
        Ok(answer)
    }

    fn create(&mut self, index: LogIndex, label: Label) -> Result<Answer, QueueError> {
        if !(LABEL_MIN..=LABEL_MAX).contains(&label.0) {
            return Err(QueueError::LabelOutOfRange);
        }
        if let Some(qid) = self.by_label.get(&label) {
            return Err(QueueError::LabelTaken { qid: *qid });
        }
        let queues_max = if self.is_queue_limit_raised { QUEUES_MAX } else { FIRST_QUEUES_MAX };
        if self.queues.len() == queues_max {
            return Err(QueueError::Full);
        }
        self.queues.push(Queue { states: vec![(index, Visible::of(&VecDeque::new()))], ..Queue::default() });
        let qid = QueueId(self.queues.len() as u64);
        self.by_label.insert(label, qid);
        self.created.insert(label, (index, qid));
        Ok(Answer::Qid(qid))
    }

    /// Goes back to the state after the log index `index`. `machine` is a member's state machine there, with its items.
    ///
    /// # Errors
    /// The state machine differs from what the log produces.
    pub(super) fn back_to(&mut self, index: LogIndex, machine: &FtQueue) -> Result<(), Flaw> {
        let mut then = Accounts::found(machine);
        let states_then = |queue: &Queue| {
            let known = queue.states.partition_point(|(at, ..)| *at <= index);
            queue.states.get(..known).unwrap_or_default().to_vec()
        };
        let known: Vec<_> = self.queues.iter().map(states_then).filter(|states| !states.is_empty()).collect();
        if known.len() != then.queues.len() {
            return Err((
                CheckId::here(),
                format!(
                    "after applying entry {index}, a member has {} queues, but its log creates {}",
                    then.queues.len(),
                    known.len()
                ),
            ));
        }
        for ((queue, states), qid) in then.queues.iter_mut().zip(known).zip(1..) {
            let held = |state: &(LogIndex, Visible)| state.1;
            if states.last().map(held) != queue.states.last().map(held) {
                return Err((
                    CheckId::here(),
                    format!(
                        "after applying entry {index}, a member has other items in queue {qid} than its log produces"
                    ),
                ));
            }
            queue.states = states;
        }
        self.answers.retain(|_, applied| applied.index <= index);
        self.created.retain(|_, (at, _)| *at <= index);
        then.answers = std::mem::take(&mut self.answers);
        then.created = std::mem::take(&mut self.created);
        *self = then;
        Ok(())
    }

    /// Returns the states of a queue after each change, as far as they are remembered; none if the queue never existed.
    pub(super) fn states(&self, qid: QueueId) -> &[(LogIndex, Visible)] {
        let queue = (qid.0 as usize).checked_sub(1).and_then(|position| self.queues.get(position));
        queue.map_or(&[], |queue| &queue.states)
    }

    /// Returns the items of each queue, by ascending id.
    pub fn items(&self) -> impl Iterator<Item = impl Iterator<Item = &i64>> {
        self.queues.iter().map(|queue| queue.items.iter())
    }

    /// Returns all labels with their queues.
    pub(super) fn labels(&self) -> impl Iterator<Item = (Label, QueueId)> {
        self.by_label.iter().map(|(label, qid)| (*label, *qid))
    }

    /// Releases the states of queues before `index`, and the writes that are not needed.
    pub(super) fn release(&mut self, index: LogIndex, is_needed: impl FnMut(&(SessionId, Sequence), &Applied) -> bool) {
        for queue in &mut self.queues {
            let later = queue.states.partition_point(|(at, ..)| *at <= index);
            // The last of them is the state at `index`.
            queue.states.drain(..later.saturating_sub(1));
        }
        self.answers.retain(is_needed);
    }

    fn queue_mut(&mut self, qid: QueueId) -> Result<&mut Queue, QueueError> {
        let position = (qid.0 as usize).checked_sub(1).ok_or(QueueError::NoSuchQueue)?;
        self.queues.get_mut(position).ok_or(QueueError::NoSuchQueue)
    }
}

/// Checks that every pushed item is popped once, and that every popped item was pushed. A pop without an answer may
/// have taken one item.
#[derive(Clone, Debug, Default)]
pub struct Items {
    /// Items that were pushed and not popped, and whether the push was answered.
    pushed: BTreeMap<(QueueId, i64), bool>,
    /// Items that were popped before their push was answered.
    early: BTreeSet<(QueueId, i64)>,
    unknown_pops: BTreeMap<QueueId, usize>,
}

impl Items {
    /// Adds calls that will not change any more.
    ///
    /// # Errors
    /// An item was popped twice.
    pub fn settle(&mut self, calls: &[Call]) -> Result<(), Flaw> {
        calls.iter().try_for_each(|call| self.add(call))
    }

    fn add(&mut self, call: &Call) -> Result<(), Flaw> {
        let answer = call.returned.map(|returned| returned.result);
        if let (Some((qid, items)), Some(Ok(_)) | None) = (call.pushes(), answer) {
            for item in items {
                if !self.early.remove(&(qid, *item)) {
                    self.pushed.insert((qid, *item), answer.is_some());
                }
            }
        }
        let Target::Queue(qid) = Target::of(&call.operation) else {
            return Ok(());
        };
        match Kind::of(&call.operation, answer).map_or(Removed::Nothing, Kind::removed) {
            Removed::Item(item) => {
                let known = self.pushed.remove(&(qid, item)).is_some();
                if !known && !self.early.insert((qid, item)) {
                    return Err((CheckId::here(), format!("item {item} was popped from queue {qid} twice")));
                }
            }
            Removed::Unnamed(count) => {
                let unknown = self.unknown_pops.entry(qid).or_default();
                *unknown = unknown.saturating_add(count);
            }
            Removed::Nothing => {}
        }
        Ok(())
    }

    /// Accounts for every item. Call it when all queues are empty and all calls were added.
    ///
    /// # Errors
    /// An item is missing, or was popped too often. The text names it.
    pub fn account(&mut self) -> Result<(), Flaw> {
        if let Some((qid, item)) = self.early.first() {
            return Err((
                CheckId::here(),
                format!("item {item} was popped from queue {qid} more often than it was pushed"),
            ));
        }
        for (&(qid, item), _) in self.pushed.iter().filter(|(_, certain)| **certain) {
            let unknown = self.unknown_pops.entry(qid).or_default();
            if *unknown == 0 {
                return Err((CheckId::here(), format!("item {item} was pushed to queue {qid} and never popped")));
            }
            *unknown -= 1;
        }
        Ok(())
    }
}
