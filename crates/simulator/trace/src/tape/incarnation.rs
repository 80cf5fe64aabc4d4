//! One incarnation on the tape: a boot of a node with its inputs, and the states that the tape stored between them.
//!
//! Inputs arrive as segments and wait in `pending` until [`Incarnation::replay_next`] gives them to the node. To
//! rebuild the node at an earlier step, [`Incarnation::node_after`] loads the last state before it and replays the
//! segments that follow.

mod stretch;

use std::collections::VecDeque;
use std::rc::Rc;

use node::codec;
use node::protocol::{MessageId, NodeEvent, Recovery};
use node::record::{Durability, Step};
use node::{Node, NodeInput, NodeOutbox, WriteId};
use raft_core::{Duration, Instant, LogIndex};

pub use self::stretch::{Stretch, StretchReplay};
use super::reader::{IncarnationReader, Slice, StartState};
use super::store::{Store, StoredChunks};
use super::{BeginError, Origin, TapeSegment, TurnKind, synced};

/// The least virtual time between two stored states. Larger states than [`STATE_BYTES_USUAL`] are stored less often, in proportion.
const BETWEEN_STATES: Duration = Duration::from_millis(1_000);
/// The most steps between two stored states of usual size.
const STEPS_BETWEEN_STATES_MAX: usize = 2_048;
const STATE_BYTES_USUAL: usize = 256 * 1024;

#[derive(Debug)]
pub(super) struct Incarnation {
    boot: u32,
    started: Instant,
    ended: Option<Instant>,
    /// The node after [`Incarnation::done`] steps; `None` when the incarnation is replayed to its end.
    head: Option<Node>,
    recovery: Option<Recovery>,
    durability: Durability,
    /// Whether a person wiped the disk before this boot.
    pub(super) is_wiped: bool,
    /// Whether the node started without its earlier data because of its storage: in memory, or cleared by the browser.
    lost_storage: bool,
    /// Whether the start and the end have been replayed.
    has_begun: bool,
    has_ended: bool,
    done: usize,
    messages_sent: u64,
    /// The segments: first those that are replayed, at least in part, then the others.
    segments: VecDeque<StoredSegment>,
    /// The decoded steps that are not replayed yet.
    pending: VecDeque<Step>,
    pending_bytes: usize,
    /// Stored states, by the number of steps before them. The first one is the earliest that can be rebuilt.
    states: VecDeque<State>,
    outbox: NodeOutbox,
}

/// The encoded steps of one segment, as the host sent them.
#[derive(Debug)]
struct StoredSegment {
    /// The number of the first step within the incarnation, and the number of steps.
    first: usize,
    count: usize,
    /// The first instant in the steps, and whether a flush comes before it.
    from: Instant,
    flushes_first: bool,
    bytes: Rc<[u8]>,
}

#[derive(Debug)]
struct State {
    after: usize,
    at: Instant,
    chunks: StoredChunks,
}

impl Incarnation {
    pub(super) fn begin(boot: u32, origin: Origin, at: Instant, store: &mut Store) -> Result<Incarnation, BeginError> {
        let mut outbox = NodeOutbox::default();
        let (node, recovery, durability) = match origin {
            Origin::Disk { config, files, durability } => {
                let files = [&files[0][..], &files[1]];
                let (node, recovery) = Node::boot(*config, files, at, &mut outbox).map_err(BeginError::Boot)?;
                (node, Some(recovery), durability)
            }
            Origin::State(bytes) => {
                let node = Node::load(&bytes).map_err(BeginError::State)?;
                (node, None, Durability::Kept)
            }
        };
        let lost_storage = match durability {
            Durability::Kept | Durability::Cut => false,
            // A node in memory that continues from a past instant gets its log from the recorder.
            Durability::Memory => node.view().last_index() == LogIndex::ZERO,
            Durability::Cleared => true,
        };
        let mut incarnation = Incarnation {
            boot,
            started: at,
            ended: None,
            messages_sent: node.messages_sent(),
            head: None,
            recovery,
            durability,
            is_wiped: false,
            lost_storage,
            has_begun: false,
            has_ended: false,
            done: 0,
            segments: VecDeque::new(),
            pending: VecDeque::new(),
            pending_bytes: 0,
            states: VecDeque::new(),
            outbox,
        };
        if store.is_enabled() {
            incarnation.store_state(&node, at, store);
        }
        incarnation.head = Some(node);
        Ok(incarnation)
    }

    pub(super) fn boot(&self) -> u32 {
        self.boot
    }

    pub(super) fn started(&self) -> Instant {
        self.started
    }

    pub(super) fn ended(&self) -> Option<Instant> {
        self.ended
    }

    pub(super) fn has_begun(&self) -> bool {
        self.has_begun
    }

    pub(super) fn done(&self) -> usize {
        self.done
    }

    pub(super) fn messages_sent(&self) -> u64 {
        self.messages_sent
    }

    /// Reports whether the incarnation is replayed to its end.
    pub(super) fn is_over(&self) -> bool {
        self.has_ended
    }

    pub(super) fn pending_bytes(&self) -> usize {
        self.pending_bytes
    }

    /// Returns the node after the last replayed step, while it runs.
    pub(super) fn head(&self) -> Option<&Node> {
        self.head.as_ref().filter(|_| self.has_begun)
    }

    /// Adds steps. After the end was replayed, it ignores them.
    pub(super) fn append(&mut self, steps: Vec<Step>, bytes: Vec<u8>, store: &mut Store) {
        if self.has_ended {
            return;
        }
        let Some(from) = steps.iter().find_map(Step::at).or(self.pending_at()) else {
            return;
        };
        self.pending_bytes += bytes.len();
        if store.is_enabled() {
            store.add_bytes(bytes.len());
            self.segments.push_back(StoredSegment {
                first: self.done + self.pending.len(),
                count: steps.len(),
                from,
                flushes_first: steps.first() == Some(&Step::Flush),
                bytes: bytes.into(),
            });
        }
        self.pending.extend(steps);
    }

    /// Sets the end to `at`, or to the last step if that is later: a node's clock can be slightly ahead.
    pub(super) fn end(&mut self, at: Instant) {
        if self.ended.is_none() {
            self.ended = Some(at.max(self.started));
        }
    }

    /// Returns the instant of the next step; `None` if there is none yet.
    pub(super) fn next_at(&self) -> Option<Instant> {
        if !self.has_begun {
            return Some(self.started);
        }
        if !self.pending.is_empty() {
            return self.pending_at();
        }
        self.ended.filter(|_| !self.has_ended)
    }

    /// Returns an instant before which no step is left to replay; `None` if there is none yet. A flush has the instant
    /// of the step before it.
    pub(super) fn earliest_pending(&self) -> Option<Instant> {
        match (self.pending.front(), self.head()) {
            (Some(Step::Flush), Some(node)) => Some(node.now()),
            _ => self.next_at(),
        }
    }

    fn pending_at(&self) -> Option<Instant> {
        let named = self.pending.iter().find_map(Step::at);
        named.or(self.head.as_ref().map(Node::now))
    }

    /// Returns the message that the node receives in its next step, if it receives one.
    pub(super) fn next_message(&self) -> Option<MessageId> {
        match self.pending.front() {
            Some(Step::Take(_, NodeInput::Arrive { bytes, .. })) if self.has_begun => codec::message_of(bytes),
            _ => None,
        }
    }

    /// Replays the next step: the start, an input, a flush or the end.
    pub(super) fn replay_next(&mut self, store: &mut Store, events: &mut Vec<(Instant, NodeEvent)>) -> TurnKind {
        let Some(node) = &mut self.head else {
            return TurnKind::Ended;
        };
        if !self.has_begun {
            self.has_begun = true;
            node.take_events(events);
            return TurnKind::Began {
                boot: self.boot,
                recovery: self.recovery.take(),
                durability: self.durability,
                is_wiped: self.is_wiped,
            };
        }
        let Some(step) = self.pending.pop_front() else {
            self.has_ended = true;
            self.ended = Some(self.ended.unwrap_or_default().max(node.now()));
            self.head = None;
            return TurnKind::Ended;
        };
        if self.pending.is_empty() {
            self.pending_bytes = 0;
        }
        self.outbox.clear();
        let flushed = step == Step::Flush;
        let synced = self.apply_step(step);
        self.done += 1;
        let Some(node) = self.head.as_mut() else {
            return TurnKind::Ended;
        };
        node.take_events(events);
        self.messages_sent = node.messages_sent();
        let at = node.now();
        if self.is_state_due(at, store)
            && let Some(node) = self.head.take()
        {
            self.store_state(&node, at, store);
            self.head = Some(node);
        }
        let wrote = self.outbox.sync;
        synced.map_or(TurnKind::Stepped { flushed, wrote }, TurnKind::Synced)
    }

    /// Gives the node one step. Returns the write that the step reports to the node as finished.
    fn apply_step(&mut self, step: Step) -> Option<WriteId> {
        let node = self.head.as_mut()?;
        let write = match &step {
            Step::Take(_, input) => synced(input),
            Step::Flush => None,
        };
        apply(node, step, &mut self.outbox);
        write
    }

    fn is_state_due(&self, at: Instant, store: &Store) -> bool {
        if !store.is_enabled() {
            return false;
        }
        let Some(last) = self.states.back() else { return true };
        let steps = self.done - last.after;
        let size = 1 + last.chunks.len() / STATE_BYTES_USUAL;
        let waited = at.since(last.at) >= Duration(BETWEEN_STATES.0 * size as u64);
        steps > 0 && (waited || steps >= STEPS_BETWEEN_STATES_MAX * size)
    }

    fn store_state(&mut self, node: &Node, at: Instant, store: &mut Store) {
        self.states.push_back(State { after: self.done, at, chunks: store.add(&node.save()) });
    }

    /// Rebuilds the node as it was at an instant, if it ran then.
    pub(super) fn node_at(&self, at: Instant) -> Option<Node> {
        if self.was_over(at) || self.started > at {
            return None;
        }
        self.node_after(self.steps_until(at))
    }

    /// Rebuilds the node as it would have started after a crash at `at`; after its end, as it was left by its real crash.
    pub(super) fn restarted_at(&self, at: Instant) -> Option<Node> {
        self.node_after(self.steps_until(at))?.restarted().ok()
    }

    /// Reports whether the incarnation had ended by `at`.
    pub(super) fn was_over(&self, at: Instant) -> bool {
        self.has_ended && self.ended.is_some_and(|ended| ended <= at)
    }

    /// Returns the number of steps up to `at`, including those at that very instant.
    fn steps_until(&self, at: Instant) -> usize {
        // Segments are in the order of their first instants, so the last one that begins by then contains the boundary.
        let position = self.segments.partition_point(|segment| segment.from <= at);
        let Some(segment) = position.checked_sub(1).and_then(|position| self.segments.get(position)) else {
            return self.states.front().map_or(0, |state| state.after);
        };
        let steps = segment.steps();
        let later = steps.iter().position(|step| step.at().is_some_and(|instant| instant > at));
        (segment.first + later.unwrap_or(segment.count)).min(self.done)
    }

    /// Rebuilds the node as it was after so many steps.
    pub(super) fn node_after(&self, steps: usize) -> Option<Node> {
        let steps = steps.min(self.done);
        let position = self.states.partition_point(|state| state.after <= steps).checked_sub(1)?;
        let mut replay = Stretch::new(self, position).replay()?;
        for _ in self.states[position].after..steps {
            replay.advance(Instant::NEVER);
        }
        Some(replay.into_node())
    }

    /// Returns the stretches that can be replayed, oldest first.
    pub(super) fn stretches(&self) -> impl Iterator<Item = Stretch<'_>> {
        (0..self.states.len()).map(|position| Stretch::new(self, position))
    }

    /// Returns a reader of the part between two instants; `None` if the incarnation did not run in between.
    pub(super) fn reader(&self, from: Instant, until: Instant) -> Option<IncarnationReader> {
        if self.started > until || self.was_over(from) {
            return None;
        }
        let (first, state) = if self.started >= from {
            let state = self.states.front()?;
            (state.after, StartState::Stored(state.chunks.clone()))
        } else {
            let first = self.steps_until(from);
            (first, StartState::Origin(Origin::State(self.node_after(first)?.save())))
        };
        let last = self.steps_until(until);
        let at = from.max(self.started);
        let mut slices = VecDeque::new();
        if self.lost_storage && !self.is_wiped && self.started >= from {
            // A state does not say that the storage had lost the data of earlier boots.
            let segment = TapeSegment::Down { at, starts_as: None };
            slices.push_back(Slice::Down { at, segment });
        }
        slices.push_back(Slice::Began { at, state });
        let inside = |segment: &&StoredSegment| segment.first + segment.count > first && segment.first < last;
        slices.extend(self.segments.iter().filter(inside).map(|segment| {
            let skipped = first.saturating_sub(segment.first);
            Slice::Steps {
                from: segment.from,
                flushes_first: segment.flushes_first || skipped > 0,
                bytes: Rc::clone(&segment.bytes),
                skipped,
                count: segment.count.min(last - segment.first) - skipped,
            }
        }));
        if let Some(at) = self.ended.filter(|ended| self.has_ended && *ended <= until) {
            slices.push_back(Slice::Ended { at });
        }
        Some(IncarnationReader { boot: self.boot, slices })
    }

    /// Calls `visit` with each message that reached this node's host after `at` and may have left its sender before.
    /// The time between the two hosts is always short.
    pub(super) fn arriving_after(&self, at: Instant, mut visit: impl FnMut(raft_core::NodeId, &[u8])) {
        const TRANSIT_MAX: Duration = Duration::from_millis(1_000);
        let first = self.steps_until(at);
        let position = self.segments.partition_point(|segment| segment.first + segment.count <= first);
        for segment in self.segments.range(position..) {
            if segment.from > at + TRANSIT_MAX {
                return;
            }
            for step in segment.steps().iter().skip(first.saturating_sub(segment.first)) {
                if let Step::Take(_, NodeInput::Arrive { from, bytes }) = step {
                    visit(*from, bytes);
                }
            }
        }
    }

    /// Returns the nearest instant after `at`, or before it, with a step, the start or the end.
    pub(super) fn neighbour(&self, at: Instant, later: bool) -> Option<Instant> {
        let edges = [Some(self.started), self.ended.filter(|_| self.has_ended)].into_iter().flatten();
        let position = self.segments.partition_point(|segment| segment.from <= at);
        let near = self.segments.range(position.saturating_sub(2)..(position + 2).min(self.segments.len()));
        let steps = near.flat_map(|segment| segment.steps().iter().filter_map(Step::at).collect::<Vec<_>>());
        let all = edges.chain(steps);
        if later { all.filter(|instant| *instant > at).min() } else { all.filter(|instant| *instant < at).max() }
    }

    /// Drops what is only needed for instants before `at`. Returns the instant from which on everything can be rebuilt.
    pub(super) fn forget_before(&mut self, at: Instant, store: &mut Store) -> Instant {
        let keep = self.states.partition_point(|state| state.at <= at).saturating_sub(1);
        for state in self.states.drain(..keep) {
            store.release(state.chunks);
        }
        let first = self.states.front().map_or(0, |state| state.after);
        while let Some(segment) = self.segments.pop_front_if(|segment| segment.first + segment.count <= first) {
            store.subtract_bytes(segment.bytes.len());
        }
        self.states.front().map_or(self.started, |state| state.at).min(at)
    }

    /// Releases all memory of the incarnation.
    pub(super) fn release(self, store: &mut Store) {
        for state in self.states {
            store.release(state.chunks);
        }
        for segment in self.segments {
            store.subtract_bytes(segment.bytes.len());
        }
    }
}

impl StoredSegment {
    fn steps(&self) -> Vec<Step> {
        codec::decode(&self.bytes).unwrap_or_default()
    }
}

fn apply(node: &mut Node, step: Step, outbox: &mut NodeOutbox) {
    match step {
        Step::Take(at, input) => node.handle_input(at, input, outbox),
        Step::Flush => node.flush(outbox),
    }
}
