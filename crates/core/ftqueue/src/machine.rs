//! The state machine: it applies commands in the order of the log, and answers reads.
//!
//! A machine can be serialized: this is the content of a snapshot. Deserialization refuses everything that no machine within the limits
//! can contain, because snapshots also come from other nodes.

use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::digest::{FifoHash, WordHash, hash_words};
use crate::session::{Session, SessionKey, Sessions};
use crate::{
    Answer, Command, FIRST_QUEUES_MAX, HistoryId, ITEMS_MAX, KEYS_MAX, LABEL_MAX, LABEL_MIN, Label, Output,
    QUEUE_ITEMS_MAX, QUEUES_MAX, QueueError, QueueId, Read, SESSIONS_MAX, Sequence, SessionId, Write,
};

/// All queues and all sessions.
///
/// Call [`FtQueue::apply`] for each committed command, in the order of the log, and [`FtQueue::read`] at any time. [`FtQueue::digest`]
/// compares two copies.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FtQueue {
    queues: Queues,
    sessions: Sessions,
    limits: Limits,
    history: Option<HistoryId>,
    /// By the number of a member: the index of its last [`Command::AdmitDisk`], or 0. The type is that of the serialized form.
    disks: VecDeque<i64>,
}

/// A read-only view of a queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QueueView<'a> {
    /// The id of the queue.
    pub qid: QueueId,
    /// The label of the queue.
    pub label: Label,
    /// The items of the queue. The first one is the next to be popped.
    pub items: &'a VecDeque<i64>,
}

/// A read-only view of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SessionView {
    /// The id of the session.
    pub id: SessionId,
    /// The log index of its last use.
    pub last_used: u64,
    /// The number of its last applied write.
    pub last_write: Option<Sequence>,
    /// Whether that write has changed the queues.
    pub is_done: bool,
    /// Its key, if it has one.
    pub key: Option<SessionKey>,
}

impl FtQueue {
    /// Applies the command at this log index, and returns its answer.
    pub fn apply(&mut self, index: u64, command: &Command) -> Output {
        match command {
            Command::OpenSession { nonce } => {
                Output::SessionOpened(self.sessions.open(index, *nonce, self.limits.sessions_max))
            }
            Command::OpenKeyedSession { nonce, key, elapsed_ms } => {
                let opened_ms = self.sessions.now_ms().saturating_add(u64::from(*elapsed_ms));
                let key = SessionKey { key: *key, opened_ms };
                let Limits { sessions_max, keys_max, .. } = self.limits;
                let opened = self.sessions.open_keyed(index, *nonce, key, sessions_max, keys_max);
                opened.map_or(Output::TooManyKeys, Output::SessionOpened)
            }
            Command::Write { session, sequence, write } => {
                let apply = || self.queues.write(write, &self.limits);
                self.sessions.write(index, *session, *sequence, apply)
            }
            Command::RaiseQueueLimit => {
                self.limits.queues_max = QUEUES_MAX;
                Output::QueueLimitRaised
            }
            &Command::NameHistory { nonce } => {
                self.history.get_or_insert(HistoryId { index, nonce });
                Output::Named
            }
            &Command::AdmitDisk { member } => {
                while self.disks.len() <= member.into() {
                    self.disks.push_back(0);
                }
                self.disks[member.into()] = index as i64;
                Output::Named
            }
        }
    }

    /// Answers a read from the current state.
    ///
    /// # Errors
    /// Returns the reason if there is no answer, for example because the queue is empty.
    pub fn read(&self, read: &Read) -> Result<Answer, QueueError> {
        match *read {
            Read::GetQid { label } => {
                label.check()?;
                self.queues.by_label.get(&label).map(|qid| Answer::Qid(*qid)).ok_or(QueueError::NoSuchLabel)
            }
            Read::Top { qid } => {
                self.queues.get(qid)?.items.front().map(|item| Answer::Item(*item)).ok_or(QueueError::Empty)
            }
            Read::Qsize { qid } => Ok(Answer::Size(self.queues.get(qid)?.items.len() as u64)),
        }
    }

    /// Returns all queues, by ascending id.
    pub fn queues(&self) -> impl ExactSizeIterator<Item = QueueView<'_>> {
        self.queues.all.iter().enumerate().map(|(position, queue)| QueueView {
            qid: QueueId(position as u64 + 1),
            label: queue.label,
            items: &queue.items,
        })
    }

    /// Returns the queue with this id, if there is one.
    pub fn queue(&self, qid: QueueId) -> Option<QueueView<'_>> {
        let Queue { label, items, .. } = self.queues.get(qid).ok()?;
        Some(QueueView { qid, label: *label, items })
    }

    /// Reports whether the machine has applied [`Command::RaiseQueueLimit`].
    pub fn is_queue_limit_raised(&self) -> bool {
        self.limits.queues_max == QUEUES_MAX
    }

    /// Returns the name that the first [`Command::NameHistory`] has given.
    #[inline]
    pub fn history(&self) -> Option<HistoryId> {
        self.history
    }

    /// Forgets the name of the history, so that the next [`Command::NameHistory`] gives another.
    pub fn forget_history(&mut self) {
        self.history = None;
    }

    /// Returns the index of the last [`Command::AdmitDisk`] for a member, or 0.
    #[inline]
    pub fn disk_of(&self, member: u8) -> u64 {
        self.disks.get(member.into()).map_or(0, |index| *index as u64)
    }

    /// Reports whether the machine has applied any [`Command::AdmitDisk`].
    pub fn has_disks(&self) -> bool {
        !self.disks.is_empty()
    }

    /// Returns the number of items in all queues.
    pub fn item_count(&self) -> usize {
        self.queues.items
    }

    /// Returns the open sessions, by ascending id.
    pub fn sessions(&self) -> impl Iterator<Item = SessionView> {
        self.sessions.iter().map(|(id, session)| SessionView {
            id,
            last_used: session.last_used,
            last_write: session.last.map(|(last, _)| last),
            is_done: session.is_done(),
            key: session.key,
        })
    }

    /// Reports whether a session has stored the answer to this write. [`FtQueue::apply`] would then only repeat that
    /// answer.
    pub fn has_answered(&self, session: SessionId, sequence: Sequence) -> bool {
        self.sessions.last_write(session) == Some(sequence)
    }

    /// Returns the number of open sessions that have a key.
    pub fn key_count(&self) -> usize {
        self.sessions.key_count()
    }

    /// Returns the number of open sessions.
    pub fn session_count(&self) -> usize {
        self.sessions.len()
    }

    /// Returns a hash of the whole state. It takes constant time. Machines with equal contents have equal digests, whatever happened
    /// before; machines with different contents almost certainly have different ones.
    pub fn digest(&self) -> u64 {
        let count_and_limit = self.queues.all.len() as u64 | u64::from(self.is_queue_limit_raised()) << 63;
        let digest = hash_words([count_and_limit, self.queues.digest, self.sessions.digest()]);
        let digest = self.disks.iter().fold(digest, |digest, disk| hash_words([digest, *disk as u64]));
        self.history.map_or(digest, |name| hash_words([digest, name.index, name.nonce]))
    }

    /// Returns the serialized form of the machine without its sessions, for runs without the rule `sessions_in_snapshot`.
    pub fn without_sessions(&self) -> impl Serialize {
        SerializedMachine { sessions: Vec::new(), ..self.serialized() }
    }
}

/// All queues.
///
/// Invariants:
/// - Queue `n` is the `n`th that was created. Queues are never removed.
/// - `by_label` contains each queue exactly once.
/// - `items` is the sum of the queues' lengths, and `digest` the sum of their digests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Queues {
    all: Vec<Queue>,
    by_label: BTreeMap<Label, QueueId>,
    items: usize,
    digest: u64,
}

impl Queues {
    fn write(&mut self, write: &Write, limits: &Limits) -> Result<Answer, QueueError> {
        match *write {
            Write::CreateQueue { label } => self.create(label, VecDeque::new(), limits),
            Write::Push { qid, ref item } => self.push(qid, std::slice::from_ref(item), limits),
            Write::PushAll { qid, ref items } => self.push(qid, items.as_slice(), limits),
            Write::Pop { qid } => self.pop(qid),
        }
    }

    /// Creates a queue with these items.
    fn create(&mut self, label: Label, items: VecDeque<i64>, limits: &Limits) -> Result<Answer, QueueError> {
        label.check()?;
        if let Some(qid) = self.by_label.get(&label) {
            return Err(QueueError::LabelTaken { qid: *qid });
        }
        let all = self.items + items.len();
        if self.all.len() >= limits.queues_max || items.len() > limits.queue_items_max || all > limits.items_max {
            return Err(QueueError::Full);
        }
        let qid = QueueId(self.all.len() as u64 + 1);
        let mut hash = FifoHash::EMPTY;
        for item in &items {
            hash.push(*item);
        }
        let mut queue = Queue { label, items, hash, name_hash: WordHash::start(4, [qid.0, label.0 as u64]), digest: 0 };
        queue.update_digest(&mut self.digest);
        self.all.push(queue);
        self.by_label.insert(label, qid);
        self.items = all;
        Ok(Answer::Qid(qid))
    }

    /// Adds all items, or none.
    fn push(&mut self, qid: QueueId, items: &[i64], limits: &Limits) -> Result<Answer, QueueError> {
        let queue = self.all.get_mut(position(qid)).ok_or(QueueError::NoSuchQueue)?;
        let all = self.items + items.len();
        if queue.items.len() + items.len() > limits.queue_items_max || all > limits.items_max {
            return Err(QueueError::Full);
        }
        for item in items {
            queue.items.push_back(*item);
            queue.hash.push(*item);
        }
        queue.update_digest(&mut self.digest);
        self.items = all;
        Ok(Answer::Pushed)
    }

    fn pop(&mut self, qid: QueueId) -> Result<Answer, QueueError> {
        let queue = self.all.get_mut(position(qid)).ok_or(QueueError::NoSuchQueue)?;
        let item = queue.items.pop_front().ok_or(QueueError::Empty)?;
        queue.hash.pop(item);
        queue.release_spare_memory();
        queue.update_digest(&mut self.digest);
        self.items -= 1;
        Ok(Answer::Item(item))
    }

    fn get(&self, qid: QueueId) -> Result<&Queue, QueueError> {
        self.all.get(position(qid)).ok_or(QueueError::NoSuchQueue)
    }
}

/// Returns the position of a queue in [`Queues::all`]. Ids that no queue has give a position after the end.
fn position(qid: QueueId) -> usize {
    qid.0.checked_sub(1).and_then(|position| usize::try_from(position).ok()).unwrap_or(usize::MAX)
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Queue {
    label: Label,
    items: VecDeque<i64>,
    hash: FifoHash,
    /// The start of its digest, which depends only on its id and its label.
    name_hash: WordHash,
    digest: u64,
}

impl Queue {
    /// Updates the digest after a change, and the sum of all digests.
    fn update_digest(&mut self, sum: &mut u64) {
        let digest = self.name_hash.finish([self.items.len() as u64, self.hash.value()]);
        *sum = sum.wrapping_sub(self.digest).wrapping_add(digest);
        self.digest = digest;
    }

    /// Halves the memory of a queue that uses less than a quarter of it. Otherwise each queue would keep the memory for the most items
    /// that it ever had, and all queues together far more than [`ITEMS_MAX`] items need.
    fn release_spare_memory(&mut self) {
        /// A queue keeps the memory for this many items, so that a short one does not grow and shrink all the time.
        const ITEMS_KEPT: usize = 32;
        let capacity = self.items.capacity();
        if capacity > ITEMS_KEPT && self.items.len() < capacity / 4 {
            self.items.shrink_to(capacity / 2);
        }
    }
}

impl Label {
    fn check(self) -> Result<(), QueueError> {
        if (LABEL_MIN..=LABEL_MAX).contains(&self.0) { Ok(()) } else { Err(QueueError::LabelOutOfRange) }
    }
}

/// The limits of a machine. They are the constants of the crate, except in tests, which set lower ones to save time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Limits {
    pub(crate) queues_max: usize,
    pub(crate) queue_items_max: usize,
    pub(crate) items_max: usize,
    pub(crate) sessions_max: usize,
    pub(crate) keys_max: usize,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits {
            queues_max: FIRST_QUEUES_MAX,
            queue_items_max: QUEUE_ITEMS_MAX,
            items_max: ITEMS_MAX,
            sessions_max: SESSIONS_MAX,
            keys_max: KEYS_MAX,
        }
    }
}

/// Stands before the serialized queues if their limit is raised. No queue has this label. A field of its own would change the form of all
/// machines, which snapshots and run files have stored.
static RAISED_LIMIT: (Label, VecDeque<i64>) = (Label(LABEL_MIN - 1), VecDeque::new());

/// The label of a serialized queue whose two items are the name of the history. It stands before all others, for the same reason.
const HISTORY_LABEL: Label = Label(LABEL_MIN - 2);

/// The label of a serialized queue whose items are the disks of the members. It follows the name.
const DISKS_LABEL: Label = Label(LABEL_MIN - 3);

/// The serialized form of a machine. It has only what cannot be derived.
#[derive(Serialize)]
struct SerializedMachine<'a> {
    queues: Vec<(Label, Cow<'a, VecDeque<i64>>)>,
    sessions: Vec<(SessionId, Session)>,
}

/// The deserialized form of a machine, before it is checked.
#[derive(Deserialize)]
struct Unchecked {
    queues: Vec<(Label, VecDeque<i64>)>,
    sessions: Vec<(SessionId, Session)>,
}

impl Serialize for FtQueue {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.serialized().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for FtQueue {
    /// Restores a machine, and refuses contents that no machine within the limits can have.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<FtQueue, D::Error> {
        let Unchecked { queues, sessions } = Unchecked::deserialize(deserializer)?;
        let mut machine = FtQueue::default();
        let mut queues = queues.into_iter().peekable();
        if let Some((_, items)) = queues.next_if(|(label, items)| *label == HISTORY_LABEL && items.len() == 2) {
            let (index, nonce) = (items[0] as u64, items[1] as u64);
            machine.history = Some(HistoryId { index, nonce });
        }
        let are_disks =
            |(label, items): &(Label, VecDeque<i64>)| *label == DISKS_LABEL && (1..=256).contains(&items.len());
        if let Some((_, disks)) = queues.next_if(are_disks) {
            machine.disks = disks;
        }
        if queues.next_if_eq(&RAISED_LIMIT).is_some() {
            machine.limits.queues_max = QUEUES_MAX;
        }
        for (label, items) in queues {
            let created = machine.queues.create(label, items, &machine.limits);
            created.map_err(D::Error::custom)?;
        }
        let keys = sessions.iter().filter(|(_, session)| session.key.is_some()).count();
        let are_too_many = keys > machine.limits.keys_max || sessions.len() - keys > machine.limits.sessions_max;
        if are_too_many || !sessions.is_sorted_by(|a, b| a.0 < b.0) {
            return Err(D::Error::custom("there are too many sessions, or they are not in the order of their ids"));
        }
        for (id, session) in sessions {
            machine.sessions.replace(id, session);
        }
        Ok(machine)
    }
}

impl FtQueue {
    fn serialized(&self) -> SerializedMachine<'_> {
        let mut queues = Vec::new();
        if let Some(name) = self.history {
            queues.push((HISTORY_LABEL, Cow::Owned([name.index as i64, name.nonce as i64].into())));
        }
        if self.has_disks() {
            queues.push((DISKS_LABEL, Cow::Borrowed(&self.disks)));
        }
        if self.is_queue_limit_raised() {
            queues.push((RAISED_LIMIT.0, Cow::Borrowed(&RAISED_LIMIT.1)));
        }
        for queue in &self.queues.all {
            queues.push((queue.label, Cow::Borrowed(&queue.items)));
        }
        SerializedMachine { queues, sessions: self.sessions.iter().collect() }
    }

    /// Creates a machine with other limits.
    #[cfg(test)]
    pub(crate) fn with_limits(limits: Limits) -> FtQueue {
        FtQueue { limits, ..FtQueue::default() }
    }
}

#[cfg(test)]
mod key_tests;
#[cfg(test)]
mod tests;
