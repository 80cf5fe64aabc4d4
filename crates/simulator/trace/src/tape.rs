//! The tape of a run: the inputs of every node, and how any instant is rebuilt from them.
//!
//! A node is deterministic, so its inputs are enough to rebuild it. A tape is driven like this:
//!
//! 1. The hosts of the nodes send [`TapeSegment`]s, and [`Tape::add_segment`] stores them.
//! 2. [`Tape::replay_next`] replays one step after the other. The caller uses what the node reports: it checks the run
//!    and draws the timeline. About once a second of virtual time, the tape also stores the whole state of the node.
//! 3. [`Tape::cluster_at`] rebuilds an instant: it loads the last state of each node before it and replays the inputs that follow.
//!
//! The memory of a tape is limited. At the limit, it drops the oldest part, and [`Tape::kept_from`] moves forward.
//!
//! *Architecture Invariant:* a tape decides nothing. It gives each node exactly the inputs that the node had. No node
//! receives a message before its sender has sent it; nodes on several processors have no other common order.

mod ablations;
mod added_nodes;
mod disks;
mod incarnation;
mod reader;
mod store;

pub use ablations::Ablations;
pub use disks::{DiskState, mark_wiped};
pub use incarnation::{Stretch, StretchReplay};
use node::codec::{self, DecodeError};
use node::protocol::{NodeEvent, Recovery};
use node::record::Step;
pub use node::record::{Durability, NodeSegment, Origin, TapeSegment};
use node::{BootError, Node, NodeInput, WriteId};
use raft_core::{Duration, Instant, NodeId};
pub use reader::TapeReader;
use serde::{Deserialize, Serialize};
use std::fmt;

use crate::cut_from;

use self::disks::DiskChange;
use self::incarnation::Incarnation;
use self::reader::IncarnationReader;
use self::store::Store;

/// The usual memory limit of a tape, in bytes.
pub const TAPE_BYTES_MAX: usize = 192 * 1024 * 1024;

/// The most bytes of inputs that a node may keep waiting for the inputs of others. Beyond this, the node continues
/// without them: they were lost with the node that sent them.
const WAITING_BYTES_MAX: usize = 8 * 1024 * 1024;

/// How long a running member may be silent before the others no longer wait for it. Elections and heartbeats are much more frequent.
const SILENT_FOR: Duration = Duration::from_millis(2_000);

/// The reason why an incarnation cannot be rebuilt.
#[derive(Debug)]
pub enum BeginError {
    /// The node refused to boot.
    Boot(BootError),
    /// The stored state cannot be decoded.
    State(DecodeError),
}

impl fmt::Display for BeginError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            BeginError::Boot(why) => write!(f, "it refused to boot: {why}"),
            BeginError::State(why) => write!(f, "its state cannot be read: {why}"),
        }
    }
}

impl std::error::Error for BeginError {}

/// The recorded incarnations of all members of a run. The head of this file says how to drive it.
#[derive(Debug)]
pub struct Tape {
    /// The rules without which nodes have run, as far as the tape is replayed.
    pub ablations: Ablations,
    slots: Vec<NodeSlot>,
    store: Store,
    bytes_max: usize,
    /// The first instant that can still be rebuilt.
    kept_from: Instant,
    reached: Instant,
    /// Whether members without any segment are taken as crashed, so that no other member waits for their messages.
    is_started: bool,
    /// The nodes whose messages arrive, and whose inputs nobody waits for any more.
    unrecorded: Vec<NodeId>,
}

#[derive(Debug)]
struct NodeSlot {
    id: NodeId,
    /// The instant from which the node exists; `None` if the tape began with it.
    added: Option<Instant>,
    incarnations: Vec<Incarnation>,
    /// The index of the first incarnation that is not replayed to its end.
    current: usize,
    /// Changes of the member's disk while the member was down.
    changes: Vec<DiskChange>,
}

/// One replayed step of a member.
#[derive(Debug)]
pub struct Turn {
    /// The member.
    pub node: NodeId,
    /// The instant of the step on the member's own clock.
    pub at: Instant,
    /// The kind of step.
    pub what: TurnKind,
}

/// The kinds of replayed steps.
#[derive(Debug)]
pub enum TurnKind {
    /// An incarnation has begun.
    Began {
        /// The number of this boot of the member.
        boot: u32,
        /// What the node found on its disk; `None` for a node that continues from a stored state.
        recovery: Option<Recovery>,
        /// Whether the storage still had what earlier boots had flushed.
        durability: Durability,
        /// Whether a person wiped the disk since the boot before.
        is_wiped: bool,
    },
    /// A flush is finished: what it wrote is durable.
    Synced(WriteId),
    /// The node took an input, or flushed the results of earlier ones.
    Stepped {
        /// Whether this step was the flush.
        flushed: bool,
        /// The write that the node asked for in this step.
        wrote: Option<WriteId>,
    },
    /// The incarnation has ended.
    Ended,
}

/// A message that had left its sender and had not yet reached its receiver's host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InFlightFrame {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The encoded message.
    pub bytes: Vec<u8>,
}

/// All nodes at one instant.
#[derive(Debug)]
pub struct ClusterAt {
    /// The instant.
    pub at: Instant,
    /// Each member with its node, if it ran.
    pub nodes: Vec<(NodeId, Option<Node>)>,
}

impl ClusterAt {
    /// Returns the members to which the direction of the link from `id` is cut. `last` is the node of `id` as it last
    /// ran (see [`cut_from`]).
    pub fn cut_from(&self, id: NodeId, last: Option<&Node>) -> Vec<NodeId> {
        let runs = |id| self.nodes.iter().find(|(of, _)| *of == id)?.1.as_ref();
        cut_from(id, self.nodes.iter().map(|(id, _)| *id), runs, last)
    }
}

impl Tape {
    /// Starts an empty tape that stores at most `bytes_max` bytes.
    pub fn new(members: &[NodeId], bytes_max: usize) -> Tape {
        Tape::with(members, bytes_max, true)
    }

    /// Starts a tape that stores nothing: it replays each segment and forgets it. It is for a single pass over a recorded run.
    pub fn without_history(members: &[NodeId]) -> Tape {
        Tape::with(members, usize::MAX, false)
    }

    fn with(members: &[NodeId], bytes_max: usize, has_history: bool) -> Tape {
        Tape {
            ablations: Ablations::default(),
            slots: members.iter().map(|&id| NodeSlot::new(id, None)).collect(),
            store: Store::new(has_history),
            bytes_max,
            kept_from: Instant(0),
            reached: Instant(0),
            is_started: false,
            unrecorded: Vec::new(),
        }
    }

    /// Returns all nodes, also those that were added later or are no members any more.
    pub fn members(&self) -> impl Iterator<Item = NodeId> {
        self.slots.iter().map(|slot| slot.id)
    }

    /// Adds an incarnation. It begins when [`Tape::replay_next`] reaches it.
    ///
    /// # Errors
    /// The node refuses to boot, or its state cannot be decoded. The tape is unchanged then.
    pub fn begin_incarnation(&mut self, id: NodeId, boot: u32, origin: Origin, at: Instant) -> Result<(), BeginError> {
        let mut incarnation = Incarnation::begin(boot, origin, at, &mut self.store)?;
        self.add_slots(id, at);
        if let Some(slot) = self.slots.iter_mut().find(|slot| slot.id == id) {
            incarnation.is_wiped = slot.is_wiped();
            slot.put_disk_changes_before(boot);
            if let Some(last) = slot.incarnations.last_mut() {
                last.end(at);
            }
            slot.incarnations.push(incarnation);
        }
        Ok(())
    }

    /// Adds inputs of a member's incarnation.
    pub fn append(&mut self, id: NodeId, boot: u32, steps: Vec<Step>) {
        let bytes = codec::encode(&steps);
        self.append_encoded(id, boot, steps, bytes);
    }

    /// Does the same with steps that were decoded from `bytes`, which saves encoding them again.
    fn append_encoded(&mut self, id: NodeId, boot: u32, steps: Vec<Step>, bytes: Vec<u8>) {
        let slot = self.slots.iter_mut().find(|slot| slot.id == id);
        let incarnation = slot.and_then(|slot| slot.incarnations.iter_mut().rev().find(|one| one.boot() == boot));
        if let Some(incarnation) = incarnation {
            incarnation.append(steps, bytes, &mut self.store);
        }
        self.enforce_limit();
    }

    /// Adds a segment, given as the bytes that a node's host sent.
    ///
    /// # Errors
    /// As for [`Tape::begin_incarnation`], and if the bytes are not a [`TapeSegment`].
    pub fn add_encoded_segment(&mut self, id: NodeId, boot: u32, bytes: &[u8]) -> Result<(), BeginError> {
        // The version and the variant of `TapeSegment`. The bytes after them are the steps, as the tape stores them.
        const HEAD_BYTES: usize = 2;
        match codec::decode(bytes).map_err(BeginError::State)? {
            TapeSegment::Steps(steps) => {
                let encoded = [&bytes[..1], bytes.get(HEAD_BYTES..).unwrap_or_default()].concat();
                self.append_encoded(id, boot, steps, encoded);
                Ok(())
            }
            segment => self.add_segment(id, boot, segment),
        }
    }

    /// Adds a segment that a node's host sent.
    ///
    /// # Errors
    /// As for [`Tape::begin_incarnation`].
    pub fn add_segment(&mut self, id: NodeId, boot: u32, segment: TapeSegment) -> Result<(), BeginError> {
        match segment {
            TapeSegment::Began { origin, at } => return self.begin_incarnation(id, boot, origin, at),
            TapeSegment::Steps(steps) => self.append(id, boot, steps),
            TapeSegment::Ended { at } => self.end(id, boot, at),
            TapeSegment::Down { at, starts_as } => {
                if let Some(state) = &starts_as {
                    self.ablations.note_edits(at, &Node::load(state).map_err(BeginError::State)?);
                    self.add_slots(id, at);
                }
                self.change_disk(id, boot, at, starts_as.as_deref());
            }
        }
        Ok(())
    }

    /// Notes that an incarnation ended at `at`.
    pub fn end(&mut self, id: NodeId, boot: u32, at: Instant) {
        if let Some(incarnation) = self.incarnation_mut(id, boot) {
            incarnation.end(at);
        }
    }

    /// Replays the next step and returns it, or `None` if all members wait for inputs.
    ///
    /// It takes the member that is furthest behind and whose next input does not come too early: a message must have
    /// been sent on this tape before it is received. Afterwards [`Tape::node`] is that member's node, and `events` has
    /// what it reported.
    pub fn replay_next(&mut self, events: &mut Vec<(Instant, NodeEvent)>) -> Option<Turn> {
        events.clear();
        let mut next: Option<(Instant, usize)> = None;
        for (position, slot) in self.slots.iter().enumerate() {
            let Some(at) = slot.current().and_then(Incarnation::next_at) else {
                continue;
            };
            if next.is_none_or(|(earliest, _)| at < earliest) && !self.is_ahead(slot) {
                next = Some((at, position));
            }
        }
        let (at, position) = next?;
        let slot = &mut self.slots[position];
        let incarnation = slot.incarnations.get_mut(slot.current)?;
        let what = incarnation.replay_next(&mut self.store, events);
        self.ablations.observe(at, incarnation.head());
        slot.current += usize::from(incarnation.is_over());
        self.reached = self.reached.max(at);
        Some(Turn { node: slot.id, at, what })
    }

    /// Begins the first incarnation of every member that has one, whatever its time. From now on, no member waits for
    /// messages of members without any segment: those may never start. Nodes that were added later begin in their turn.
    pub fn start_known_members(&mut self, events: &mut Vec<(Instant, NodeEvent)>) -> Vec<Turn> {
        let mut turns = Vec::new();
        self.is_started = true;
        for slot in self.slots.iter_mut().filter(|slot| slot.added.is_none()) {
            let next = slot.incarnations.get_mut(slot.current);
            let Some(incarnation) = next.filter(|next| !next.has_begun()) else {
                continue;
            };
            let at = incarnation.started();
            let what = incarnation.replay_next(&mut self.store, events);
            self.ablations.observe(at, incarnation.head());
            self.reached = self.reached.max(at);
            turns.push(Turn { node: slot.id, at, what });
        }
        turns
    }

    /// Reports whether the tape has segments of every node with which it began.
    pub fn is_complete(&self) -> bool {
        self.slots.iter().all(|slot| slot.added.is_some() || slot.has_segments())
    }

    /// Reports whether the member's next input is a message that its sender has not sent yet on this tape.
    fn is_ahead(&self, slot: &NodeSlot) -> bool {
        let Some(incarnation) = slot.current() else {
            return false;
        };
        let Some(message) = incarnation.next_message() else {
            return false;
        };
        if incarnation.pending_bytes() > WAITING_BYTES_MAX {
            return false;
        }
        let Some(sender) = self.known_slot(message.from) else {
            return !self.unrecorded.contains(&message.from);
        };
        match sender.incarnations.iter().find(|one| one.boot() == message.boot) {
            // If the message is missing in an incarnation that has ended, it was lost with it.
            Some(sender) => sender.messages_sent() < message.number && !sender.is_over(),
            // Part of a run can lack a member that was down all the time, although its old messages still arrive.
            None => match sender.incarnations.last() {
                Some(last) => last.boot() < message.boot,
                // If it was down at first, the message can be from a start that has not arrived yet. Boot 0 is an unknown one.
                None => {
                    !self.is_started || sender.changes.last().is_some_and(|disk| (1..message.boot).contains(&disk.boot))
                }
            },
        }
    }

    /// Returns the member's node after the last replayed step, if it runs.
    pub fn node(&self, id: NodeId) -> Option<&Node> {
        let slot = self.slots.iter().find(|slot| slot.id == id)?;
        slot.incarnations.iter().rev().find_map(Incarnation::head)
    }

    /// Returns how many incarnations are not yet replayed to their ends.
    pub fn unfinished_incarnations(&self) -> usize {
        let unfinished = self.slots.iter().map(|slot| slot.incarnations.len() - slot.current);
        unfinished.sum()
    }

    /// Returns the latest instant of a replayed step.
    pub fn reached(&self) -> Instant {
        self.reached
    }

    /// Returns the instant up to which the replay is complete: no member that runs has anything to add at it or before it.
    ///
    /// The last instant of a member does not count, because more steps can follow at the same instant: some browsers'
    /// clocks have whole milliseconds. A member that is silent while the others continue for a while is not waited for:
    /// it is paused, or its host hangs.
    pub fn covered(&self) -> Instant {
        let behind = self.slots.iter().filter_map(|slot| {
            let incarnation = slot.current()?;
            let waits = incarnation.next_at();
            let now = waits.or(incarnation.head().map(Node::now))?;
            let before = Instant(now.0.saturating_sub(1));
            (waits.is_some() || self.reached.since(now) < SILENT_FOR).then_some(before)
        });
        behind.min().unwrap_or(self.reached).min(self.reached)
    }

    /// Returns the instant of the earliest step that has arrived and is not replayed yet.
    pub fn next_at(&self) -> Option<Instant> {
        self.slots.iter().filter_map(|slot| slot.current()?.next_at()).min()
    }

    /// Returns the first instant that can be rebuilt.
    pub fn kept_from(&self) -> Instant {
        self.kept_from
    }

    /// Sets the memory limit, in bytes, and drops the oldest part of the tape if it exceeds it.
    pub fn limit(&mut self, bytes_max: usize) {
        self.bytes_max = bytes_max;
        self.enforce_limit();
    }

    /// Returns how many bytes the tape stores.
    pub fn bytes(&self) -> usize {
        self.store.bytes()
    }

    /// Rebuilds every node as it was at an instant, after all of its steps at that very instant.
    pub fn cluster_at(&self, at: Instant) -> ClusterAt {
        let at = at.max(self.kept_from);
        let node = |slot: &NodeSlot| {
            let node = slot.latest_incarnation(at).and_then(|latest| latest.node_at(at));
            (slot.id, node)
        };
        ClusterAt { at, nodes: self.slots_at(at).map(node).collect() }
    }

    /// Returns the part of the tape between two instants, member by member, as segments for another tape. It begins
    /// with the states of the nodes at `from`.
    pub fn segments(&self, from: Instant, until: Instant) -> Vec<NodeSegment> {
        self.reader(from, until).into_segments_by_member()
    }

    /// Returns the same segments by time, one after the other, while this tape may grow.
    pub fn reader(&self, from: Instant, until: Instant) -> TapeReader {
        let from = from.max(self.kept_from);
        let mut reader = TapeReader::default();
        // An interval that the tape has dropped has no segments.
        for slot in self.slots_at(until).filter(|_| from <= until) {
            let from = from.max(slot.added.unwrap_or_default());
            reader.add(slot.id, self.incarnations_between(slot, from, until).into());
        }
        reader
    }

    /// Returns the incarnations of a member between two instants, and the changes of its disk while it was down.
    fn incarnations_between(&self, slot: &NodeSlot, from: Instant, until: Instant) -> Vec<IncarnationReader> {
        let last = slot.latest_incarnation(from);
        let change = slot.changes.iter().rev().find(|change| change.at <= from);
        let runs = last.is_some_and(|incarnation| !incarnation.was_over(from));
        // If the tape has neither, the first boot says what is on the disk. The reader lacks a boot after `until`, and needs the disk instead.
        let later = slot.incarnations.first().filter(|first| first.started() > until);
        let boot = last.map(Incarnation::boot).or(change.map(|change| change.boot));
        let boot = boot.or(later.map(|_| 0));
        let disk = boot.filter(|_| !runs).and_then(|_| self.disk(slot.id, from));
        // The clock of a node can be ahead, so that it still runs after the instant of its wipe.
        let follows_boot = |change: &DiskChange| runs && boot.is_some_and(|boot| change.boot >= boot);
        let is_between = |change: &&DiskChange| (change.at > from || follows_boot(change)) && change.at <= until;
        let changes = slot.changes.iter().filter(is_between);
        let mut incarnations: Vec<IncarnationReader> = disk
            .map(|disk| IncarnationReader::down(boot.unwrap_or_default(), from, disk.segments(from)))
            .into_iter()
            .chain(slot.incarnations.iter().filter_map(|one| one.reader(from, until)))
            .chain(changes.map(|change| IncarnationReader::down(change.boot, change.at, [change.segment()])))
            .collect();
        // A change of the disk belongs after the boot that it follows.
        incarnations.sort_by_key(|incarnation| incarnation.boot);
        incarnations
    }

    /// Returns an instant before which no step is left to replay, or `None` if every step is replayed.
    pub fn earliest_pending(&self) -> Option<Instant> {
        let incarnations = self.slots.iter().filter_map(NodeSlot::current);
        incarnations.filter_map(Incarnation::earliest_pending).min()
    }

    /// Rebuilds one node as it was after so many steps of an incarnation.
    pub fn node_after(&self, id: NodeId, boot: u32, steps: usize) -> Option<Node> {
        let slot = self.slots.iter().find(|slot| slot.id == id)?;
        let incarnation = slot.incarnations.iter().find(|one| one.boot() == boot)?;
        incarnation.node_after(steps)
    }

    /// Returns the recorded past of one node, oldest first, to follow it step by step.
    pub fn stretches(&self, id: NodeId) -> impl Iterator<Item = Stretch<'_>> {
        let slots = self.slots.iter().filter(move |slot| slot.id == id);
        slots.flat_map(|slot| &slot.incarnations).flat_map(Incarnation::stretches)
    }

    /// Returns how many steps of an incarnation are replayed.
    pub fn steps_done(&self, id: NodeId, boot: u32) -> usize {
        let slot = self.slots.iter().find(|slot| slot.id == id);
        let incarnation = slot.and_then(|slot| slot.incarnations.iter().find(|one| one.boot() == boot));
        incarnation.map_or(0, Incarnation::done)
    }

    /// Returns the nearest instant after `at`, or before it, at which a node took an input, started or ended.
    pub fn neighbour(&self, at: Instant, later: bool) -> Option<Instant> {
        let near = self.slots.iter().flat_map(|slot| &slot.incarnations);
        let near = near.filter_map(|incarnation| incarnation.neighbour(at, later));
        if later { near.min() } else { near.max() }
    }

    /// Returns the messages in flight at `at`. The tape knows them by their arrival later, so it may find more of them
    /// when more is replayed.
    pub fn frames_in_flight(&self, at: Instant) -> Vec<InFlightFrame> {
        let (at, mut frames) = (at.max(self.kept_from), Vec::new());
        for slot in &self.slots {
            let Some(incarnation) = slot.latest_incarnation(at) else {
                continue;
            };
            incarnation.arriving_after(at, |from, bytes| {
                if node::codec::decode_envelope(bytes).is_ok_and(|envelope| envelope.sent_at <= at) {
                    frames.push(InFlightFrame { from, to: slot.id, bytes: bytes.to_vec() });
                }
            });
        }
        frames
    }

    fn incarnation_mut(&mut self, id: NodeId, boot: u32) -> Option<&mut Incarnation> {
        let slot = self.slots.iter_mut().find(|slot| slot.id == id)?;
        slot.incarnations.iter_mut().rev().find(|one| one.boot() == boot)
    }

    /// Drops the oldest part of the tape if it exceeds the memory limit.
    fn enforce_limit(&mut self) {
        if self.store.bytes() <= self.bytes_max {
            return;
        }
        /// The share of the recorded time that is dropped at once.
        const PART: u64 = 16;
        let until = Instant(self.kept_from.0 + (self.reached.0.saturating_sub(self.kept_from.0) / PART).max(1));
        let mut kept_from = self.kept_from;
        for slot in &mut self.slots {
            let over = |one: &Incarnation| one.is_over() && one.ended().is_some_and(|ended| ended < until);
            while slot.incarnations.len() > 1 && over(&slot.incarnations[0]) {
                kept_from = kept_from.max(slot.incarnations[1].started().min(until));
                slot.incarnations.remove(0).release(&mut self.store);
                slot.current -= 1;
            }
            for incarnation in &mut slot.incarnations {
                kept_from = kept_from.max(incarnation.forget_before(until, &mut self.store));
            }
            slot.drop_disk_changes(until, &mut self.store);
        }
        self.kept_from = kept_from.max(until);
        self.store.sweep();
    }
}

impl NodeSlot {
    fn current(&self) -> Option<&Incarnation> {
        self.incarnations.get(self.current)
    }

    /// Returns the latest incarnation that had started by `at`.
    fn latest_incarnation(&self, at: Instant) -> Option<&Incarnation> {
        self.incarnations.iter().rev().find(|one| one.started() <= at)
    }
}

impl ClusterAt {
    /// Returns a fingerprint of all nodes, of their durable and volatile state and their pending messages.
    pub fn hash(&self) -> u64 {
        // FNV-1a over the fingerprints of the nodes.
        let words = self.nodes.iter().flat_map(|(id, node)| {
            let print = node.as_ref().map_or(0, |node| u64::from(node.fingerprint()) | 1 << 32);
            [u64::from(id.0), print]
        });
        words.fold(0xcbf2_9ce4_8422_2325, |hash, word| {
            word.to_le_bytes()
                .into_iter()
                .fold(hash, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3))
        })
    }
}

/// Returns the write that this input reports as finished.
fn synced(input: &NodeInput) -> Option<WriteId> {
    match input {
        NodeInput::Synced { write, .. } => Some(*write),
        _ => None,
    }
}
