//! The journal of a run: what was done to it, by whom, and when.
//!
//! The inputs of the nodes say that twelve links were cut within 3 ms. The journal says that a person has clicked *Cut* once. It also has
//! what no node knows: which calls wait in line, where the person stands, and which queue they look at.
//!
//! Files and links store these types, so a new variant comes last.

mod action;
mod load;

use ftqueue::Operation;
use node::protocol::{MessageAction, MessageId};
use raft_core::{Features, Instant, MEMBERS_MAX, NodeId, Rules, Timing};
use serde::{Deserialize, Serialize};
use trace::ClientEvent;

pub use action::{ActionId, Author, JournalAction, QueueName, Setting, ToldAct};
pub use load::{LoadSum, RecentCalls};

/// The most entries of a journal: some thousand clicks. Beyond this, it keeps of its older half only what still matters.
const ENTRIES_MAX: usize = 16_384;

/// The entries of one run, in the order of their instants.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Journal {
    entries: Vec<Entry>,
}

/// A record with its instant on the clock of the run.
pub type Entry = (Instant, Record);

/// Returns the last instant at which nothing of an instant has happened yet.
pub fn just_before(at: Instant) -> Instant {
    Instant(at.0.saturating_sub(1))
}

/// What a journal notes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Record {
    /// An action.
    Action(JournalAction),
    /// The turn of a call has come: the client with this number takes it, with the true id of its queue.
    Begun(ActionId, u16, Operation),
    /// That client sends the call, or has its result.
    Client(u16, ClientEvent),
    /// So many calls of the load have ended, and the second number of them without success.
    Load(u32, u32),
    /// The person stands beside this node.
    Place(NodeId),
    /// The person looks at this queue.
    Queue(QueueName),
    /// The nodes run with these settings.
    Setup(Setup),
    /// The page has heard nothing more from this boot of a node: its Worker was ended with reports on their way. The tape can have a few
    /// further steps. No story tells them, because the live one could not.
    Silent(NodeId),
    /// The cluster was rolled back to this instant. All nodes are down, and all calls have ended.
    Rollback,
}

/// The settings of a run that its nodes do not report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Setup {
    /// The number of nodes, if the page has set it. A rollback can undo added ones.
    pub node_count: Option<u8>,
    /// The timers.
    pub timing: Timing,
    /// The rules of Raft.
    pub rules: Rules,
    /// Its extensions.
    pub features: Features,
    /// Whether the nodes are known to keep their logs in files.
    pub has_disks: bool,
    /// How long a message takes at least, in milliseconds.
    pub delay_ms: u64,
    /// How many messages get lost, in percent.
    pub loss_percent: u64,
}

/// A call without a result.
#[derive(Clone, Debug, PartialEq)]
pub struct OpenCall<'a> {
    /// Its action.
    pub action: &'a JournalAction,
    /// Its operation.
    pub operation: &'a Operation,
    /// The client that works on it. `None` while it waits in line.
    pub client: Option<u16>,
    /// The positions of its entries.
    positions: Vec<usize>,
}

/// What an entry sets until a later one replaces it.
#[derive(Clone, Copy, PartialEq)]
enum Lasting {
    Node(NodeId),
    Link(NodeId, NodeId),
    Message(MessageId),
}

impl Journal {
    /// Adds a record. An action with the id of an earlier one of this instant adds its acts to that one.
    pub fn add(&mut self, at: Instant, record: Record) {
        let position = self.until(at).len();
        if let Record::Action(action) = &record {
            for (_, earlier) in self.entries[..position].iter_mut().rev().take_while(|(then, _)| *then == at) {
                if let Record::Action(earlier) = earlier
                    && earlier.id == action.id
                {
                    return earlier.acts.extend_from_slice(&action.acts);
                }
            }
        }
        self.entries.insert(position, (at, record));
        if self.entries.len() > ENTRIES_MAX {
            *self = self.between(self.entries[ENTRIES_MAX / 2].0, Instant::NEVER);
            // Thousands of calls may wait.
            self.entries.drain(..self.entries.len().saturating_sub(ENTRIES_MAX * 3 / 4));
        }
    }

    /// Returns all entries.
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// Returns the entries up to an instant, with those at this instant.
    pub fn until(&self, at: Instant) -> &[Entry] {
        &self.entries[..self.entries.partition_point(|(then, _)| *then <= at)]
    }

    /// Removes the entries up to an instant, and returns them.
    pub(crate) fn take_until(&mut self, at: Instant) -> Vec<Entry> {
        self.entries.drain(..self.until(at).len()).collect()
    }

    /// Drops the entries after an instant.
    pub fn roll_back(&mut self, at: Instant) {
        self.entries.truncate(self.until(at).len());
    }

    /// Returns the actions up to an instant.
    pub fn actions(&self, until: Instant) -> impl DoubleEndedIterator<Item = (Instant, &JournalAction)> {
        self.until(until).iter().filter_map(|(at, record)| match record {
            Record::Action(action) => Some((*at, action)),
            _ => None,
        })
    }

    /// Returns the node beside which the person stands at an instant.
    pub fn place_at(&self, at: Instant) -> Option<NodeId> {
        self.until(at).iter().rev().find_map(|(_, record)| match record {
            Record::Place(node) => Some(*node),
            Record::Action(action) => action.beside,
            _ => None,
        })
    }

    /// Returns the queue that the person has used or chosen last by an instant.
    pub fn queue_at(&self, at: Instant) -> Option<QueueName> {
        self.until(at).iter().rev().find_map(|(_, record)| record.queue())
    }

    /// Returns the settings at an instant, if the run has recorded them.
    pub fn setup_at(&self, at: Instant) -> Option<Setup> {
        self.until(at).iter().rev().find_map(|(_, record)| match record {
            Record::Setup(setup) => Some(*setup),
            _ => None,
        })
    }

    /// Returns the calls without a result at an instant, the oldest first.
    pub fn open_calls(&self, at: Instant) -> Vec<OpenCall<'_>> {
        Journal::calls_open_after(self.until(at))
    }

    /// Returns the calls that the picture of an instant shows. A rollback to this instant ends them only afterwards.
    pub(crate) fn shown_calls(&self, at: Instant) -> Vec<OpenCall<'_>> {
        let entries = self.until(at);
        let rollback = entries.iter().position(|entry| *entry == (at, Record::Rollback));
        Journal::calls_open_after(&entries[..rollback.unwrap_or(entries.len())])
    }

    fn calls_open_after(entries: &[Entry]) -> Vec<OpenCall<'_>> {
        let mut open: Vec<OpenCall<'_>> = Vec::new();
        for (position, (_, record)) in entries.iter().enumerate() {
            match record {
                _ if record.ends_history() => open.clear(),
                Record::Action(action) if action.acts == [ToldAct::GiveUp] => open.retain(|call| call.client.is_some()),
                Record::Action(action) => open.extend(action.call().map(|operation| OpenCall {
                    action,
                    operation,
                    client: None,
                    positions: vec![position],
                })),
                Record::Begun(id, client, operation) => {
                    open.retain(|call| call.client != Some(*client));
                    if let Some(call) = open.iter_mut().find(|call| call.action.id == *id) {
                        (call.client, call.operation) = (Some(*client), operation);
                        call.positions.push(position);
                    }
                }
                Record::Client(client, ClientEvent::Sent(..)) => {
                    if let Some(call) = open.iter_mut().find(|call| call.client == Some(*client)) {
                        call.positions.push(position);
                    }
                }
                Record::Client(client, _) => open.retain(|call| call.client != Some(*client)),
                _ => {}
            }
        }
        open
    }

    /// Returns the last act on each node, link and message by an instant, with its own instant. The oldest comes first.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub fn lasting_acts(&self, at: Instant) -> Vec<(Instant, &ToldAct)> {
        let (mut seen, mut acts) = (Vec::new(), Vec::new());
        for (then, record) in self.until(at).iter().rev().take_while(|(_, record)| !record.ends_history()) {
            let Record::Action(action) = record else { continue };
            for act in action.acts.iter().rev() {
                let subject = match *act {
                    ToldAct::Crash(id) | ToldAct::Start(id) | ToldAct::Wipe(id) | ToldAct::SetPaused(id, _) => {
                        Lasting::Node(id)
                    }
                    ToldAct::Link { from, to, .. } => Lasting::Link(from, to),
                    ToldAct::Message(message, _, action) if action != MessageAction::Duplicate => {
                        Lasting::Message(message)
                    }
                    ToldAct::Call(_)
                    | ToldAct::Admin(_)
                    | ToldAct::FireTimer(_)
                    | ToldAct::Set(_)
                    | ToldAct::Recover
                    | ToldAct::Message(..)
                    | ToldAct::GiveUp
                    | ToldAct::CancelChange => continue,
                };
                if !seen.contains(&subject) {
                    seen.push(subject);
                    acts.push((*then, act));
                }
            }
        }
        acts.reverse();
        acts
    }

    /// Returns the entries after one instant and up to another. Of the earlier ones, it keeps what still holds at the first instant.
    pub fn between(&self, after: Instant, until: Instant) -> Journal {
        let mut part = Journal::default();
        let mut put = |at: Instant, record: Record| part.entries.insert(part.until(at).len(), (at, record));
        for acts in self.lasting_acts(after).chunk_by(|one, next| one.0 == next.0) {
            let (at, acts) = (acts[0].0, acts.iter().map(|(_, act)| ToldAct::clone(act)).collect());
            put(
                at,
                Record::Action(JournalAction {
                    id: ActionId(0),
                    author: Author::Page,
                    beside: None,
                    label: None,
                    acts,
                }),
            );
        }
        for position in self.open_calls(after).into_iter().flat_map(|call| call.positions) {
            put(self.entries[position].0, self.entries[position].1.clone());
        }
        let state = [
            self.setup_at(after).map(Record::Setup),
            self.place_at(after).map(Record::Place),
            self.queue_at(after).map(Record::Queue),
        ];
        state.into_iter().flatten().for_each(|record| put(after, record));
        part.entries.extend(self.until(until).iter().skip(self.until(after).len()).cloned());
        part
    }

    /// Reports whether a page can have written it. A file can come from anybody.
    pub fn is_sound(&self) -> bool {
        let is_node = |id: NodeId| (1..=MEMBERS_MAX).contains(&usize::from(id.0));
        let is_sound_act = |act: &ToldAct| match *act {
            ToldAct::Link { from, to, .. } => is_node(from) && is_node(to),
            _ => act.node().is_none_or(is_node),
        };
        let is_sound = |(_, record): &Entry| match record {
            Record::Action(action) => {
                (1..=MEMBERS_MAX * MEMBERS_MAX).contains(&action.acts.len()) && action.acts.iter().all(is_sound_act)
            }
            Record::Setup(setup) => setup.timing.check().is_ok() && setup.node_count.map(NodeId).is_none_or(is_node),
            _ => true,
        };
        self.entries.len() <= 2 * ENTRIES_MAX
            && self.entries.is_sorted_by_key(|(at, _)| *at)
            && self.entries.iter().all(is_sound)
    }
}

impl Setup {
    /// Returns the settings of a node, for a run that has recorded none.
    pub fn of(node: &node::Node, has_disks: bool) -> Setup {
        Setup {
            timing: node.core().config().timing,
            rules: node.rules(),
            features: node.options().features,
            has_disks,
            ..Setup::default()
        }
    }
}

impl Record {
    /// Returns the queue that the stage shows from this record on.
    pub(crate) fn queue(&self) -> Option<QueueName> {
        match self {
            Record::Queue(name) => Some(*name),
            Record::Action(action) => action.queue(),
            _ => None,
        }
    }

    /// Reports whether all nodes start anew after it, and all calls have ended.
    pub(crate) fn ends_history(&self) -> bool {
        match self {
            Record::Action(action) => action.acts == [ToldAct::Recover],
            other => *other == Record::Rollback,
        }
    }
}
