//! The disks of the members at any instant.
//!
//! A node knows what it has flushed, so its disk is rebuilt with the node. Other changes of the disk of a crashed
//! member arrive as [`TapeSegment::Down`], and the tape stores them.

use std::rc::Rc;

use node::{Node, NodeOutbox};
use raft_core::{EmptyDisk, Instant, NodeId, Options};

use super::incarnation::Incarnation;
use super::store::{Store, StoredChunks};
use super::{NodeSlot, Tape, TapeSegment};

/// The contents of a member's disk.
#[derive(Debug)]
pub struct DiskState {
    /// The node that would start from this disk. Its term, vote, snapshot and log are those on the disk; its timers and
    /// links are those that its host gives it.
    pub starts_as: Node,
    /// If the disk was wiped since the member ran: the node that would have started before that. It has the term, vote
    /// and log that the member had flushed and has now forgotten.
    pub forgot: Option<Node>,
}

/// A change of a disk while its member was down.
#[derive(Debug)]
pub(super) struct DiskChange {
    pub(super) at: Instant,
    /// The number of the last boot before the change.
    pub(super) boot: u32,
    /// The state from which the node starts after the change; `None` if the disk is empty.
    starts_as: Option<Rc<StoredChunks>>,
    /// Whether the disk was wiped at any time since that boot.
    is_wiped: bool,
    /// The state on the disk before it was wiped; `None` if that is what the last boot left there.
    forgot: Option<Rc<StoredChunks>>,
}

impl DiskState {
    /// Returns the state that the member had flushed, whether or not the disk still has it.
    pub fn into_promised(self) -> Node {
        self.forgot.unwrap_or(self.starts_as)
    }

    /// Returns the segments that give another tape the same disk.
    pub fn segments(&self, at: Instant) -> Vec<TapeSegment> {
        let holds = |node: &Node| TapeSegment::Down { at, starts_as: Some(node.save()) };
        match &self.forgot {
            Some(forgot) => vec![holds(forgot), TapeSegment::Down { at, starts_as: None }, holds(&self.starts_as)],
            None => vec![holds(&self.starts_as)],
        }
    }
}

impl Tape {
    /// Returns the contents of a member's disk at an instant: the state from which it starts, if it is down, or that a
    /// crash would leave, if it runs. Returns `None` if the tape knows nothing of the member.
    ///
    /// After a Worker was terminated, this is what its node knew to be flushed. The real disk can also have what the Worker was writing.
    pub fn disk(&self, id: NodeId, at: Instant) -> Option<DiskState> {
        let slot = self.slots_at(at).find(|slot| slot.id == id)?;
        let latest = slot.latest_incarnation(at);
        let left = || {
            // What the first boot found on the disk was there before it.
            latest.or(slot.incarnations.first())?.restarted_at(at)
        };
        let is_since =
            |change: &&DiskChange| change.at <= at && latest.is_none_or(|latest| change.boot >= latest.boot());
        let Some(change) = slot.changes.iter().rev().find(is_since) else {
            return Some(DiskState { starts_as: left()?, forgot: None });
        };
        let load = |state: &Rc<StoredChunks>| Node::load(&state.bytes()).ok();
        let before = || change.forgot.as_ref().map_or_else(left, load);
        let forgot = change.is_wiped.then(before).flatten();
        let starts_as = match &change.starts_as {
            Some(state) => load(state),
            None => forgot.as_ref().and_then(wiped_node),
        };
        Some(DiskState { starts_as: starts_as?, forgot })
    }

    /// Returns hashes of all that a branch starts from: the nodes that run at an instant, and the disks of the others.
    pub fn start_hashes(&self, at: Instant) -> [u64; 2] {
        let mut cluster = self.cluster_at(at);
        let of_running = cluster.hash();
        for (id, node) in cluster.nodes.iter_mut().filter(|(_, node)| node.is_none()) {
            *node = self.disk(*id, cluster.at).map(|disk| disk.starts_as);
        }
        [of_running, cluster.hash()]
    }

    /// Notes that the disk of a crashed member was wiped.
    pub fn wiped(&mut self, id: NodeId, at: Instant) {
        self.change_disk(id, 0, at, None);
    }

    /// Notes that the disk of a crashed member now has the state `starts_as`, or is empty. `boot` counts only if the
    /// tape has no boot of the member.
    pub(super) fn change_disk(&mut self, id: NodeId, boot: u32, at: Instant, starts_as: Option<&[u8]>) {
        if !self.store.is_enabled() {
            return;
        }
        let Some(slot) = self.slots.iter_mut().find(|slot| slot.id == id) else {
            return;
        };
        // After a rollback, a member that stays down has a disk but no boot.
        let known = slot.changes.last().map_or(boot, |change| change.boot.max(boot));
        let boot = slot.incarnations.last().map_or(known, Incarnation::boot);
        let before = slot.changes.last().filter(|change| change.boot == boot);
        let was_wiped = before.is_some_and(|change| change.is_wiped);
        let forgot = before.and_then(|change| match (was_wiped, starts_as) {
            (true, _) => change.forgot.clone(),
            (false, None) => change.starts_as.clone(),
            (false, Some(_)) => None,
        });
        self.store.add_bytes(size_of::<DiskChange>());
        slot.changes.push(DiskChange {
            at,
            boot,
            starts_as: starts_as.map(|state| Rc::new(self.store.add(state))),
            is_wiped: was_wiped || starts_as.is_none(),
            forgot,
        });
        self.enforce_limit();
    }
}

impl DiskChange {
    /// Returns the segment that gives the same change to a tape that has the earlier changes.
    pub(super) fn segment(&self) -> TapeSegment {
        TapeSegment::Down { at: self.at, starts_as: self.starts_as.as_ref().map(|state| state.bytes()) }
    }

    fn release(self, store: &mut Store) {
        store.subtract_bytes(size_of::<DiskChange>());
        for state in [self.starts_as, self.forgot].into_iter().flatten() {
            if let Some(state) = Rc::into_inner(state) {
                store.release(state);
            }
        }
    }
}

impl NodeSlot {
    /// Reports whether the disk was wiped since the latest incarnation.
    pub(super) fn is_wiped(&self) -> bool {
        let last = self.incarnations.last();
        let is_since = |change: &&DiskChange| last.is_none_or(|last| change.boot >= last.boot());
        self.changes.last().filter(is_since).is_some_and(|change| change.is_wiped)
    }

    /// Notes that all changes so far precede a boot. A file reports lost storage under the number of the boot that has found it so.
    pub(super) fn put_disk_changes_before(&mut self, boot: u32) {
        for change in self.changes.iter_mut().rev().take_while(|change| change.boot >= boot.max(1)) {
            change.boot = boot.saturating_sub(1);
        }
    }

    /// Drops the changes before `until`, except the last one, which says what was on the disk at `until`.
    pub(super) fn drop_disk_changes(&mut self, until: Instant, store: &mut Store) {
        let earlier = self.changes.partition_point(|change| change.at <= until);
        for change in self.changes.drain(..earlier.saturating_sub(1)) {
            change.release(store);
        }
    }
}

/// Tells a node with `meaning` that its disk was wiped. A node that would ignore this keeps its options, so saved runs keep their hashes.
pub fn mark_wiped(options: &mut Options, meaning: EmptyDisk) {
    if options.features.rejoin_as_learner {
        options.empty_disk = meaning;
    }
}

/// Returns the node as it starts with an empty disk.
fn wiped_node(node: &Node) -> Option<Node> {
    let mut config = node.config_for(node.boot_number(), 0);
    mark_wiped(&mut config.options, EmptyDisk::Wiped);
    let (node, _) = Node::boot(config, [&[], &[]], node.now(), &mut NodeOutbox::default()).ok()?;
    Some(node)
}
