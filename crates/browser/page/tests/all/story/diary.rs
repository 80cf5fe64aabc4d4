//! Records the true states of a simulated cluster, and what the person did with it.

use std::collections::BTreeSet;
use std::rc::Rc;

use ftqueue::{Answer, Command, Operation};
use node::Node;
use node::client::Failure;
use node::protocol::{AdminRequest, NodeEvent, QueuesSummary, Status};
use raft_core::{Entry, Instant, LogIndex, NodeId, Payload};
use test_kit::truth::Truth;

/// A running node.
pub(super) struct State {
    pub(super) boot: u32,
    pub(super) status: Status,
    pub(super) log: Rc<[Entry<Command>]>,
    pub(super) queues: QueuesSummary,
}

impl State {
    pub(super) fn entry(&self, index: LogIndex) -> Option<&Entry<Command>> {
        self.log.get(index.0.checked_sub(self.status.snapshot_index.0 + 1)? as usize)
    }

    /// Returns the entries after the snapshot, with their indexes.
    pub(super) fn entries(&self) -> impl Iterator<Item = (LogIndex, &Entry<Command>)> {
        (self.status.snapshot_index.0 + 1..).map(LogIndex).zip(self.log.iter())
    }
}

/// A call of the person.
pub(super) struct Called {
    pub(super) id: story::journal::ActionId,
    pub(super) at: Instant,
    pub(super) operation: Operation,
    /// The node on whose side it began.
    pub(super) beside: Option<NodeId>,
    pub(super) result: Option<(Instant, Result<Answer, Failure>)>,
}

/// The history of a cluster.
#[derive(Default)]
pub(super) struct Diary {
    pub(super) truth: Truth<State>,
    pub(super) rules: raft_core::Rules,
    pub(super) edits: raft_core::Edits,
    /// The directions of links that the person has cut.
    pub(super) cuts: BTreeSet<(NodeId, NodeId)>,
    /// The writes that any node has committed, each with the first instant of that.
    pub(super) committed: Vec<(Instant, LogIndex, Entry<Command>)>,
    pub(super) events: Vec<(Instant, NodeId, NodeEvent)>,
    pub(super) calls: Vec<Called>,
    /// The operations that had no result at the instant of a rollback.
    pub(super) abandoned: Vec<Operation>,
    /// The calls of the load that have succeeded, and those that have failed.
    pub(super) load_done: usize,
    pub(super) load_failed: usize,
    pub(super) settings: Vec<story::Setting>,
    pub(super) request: Option<AdminRequest>,
}

impl Diary {
    /// Reports whether a message that arrives at `since` or later takes half of this time.
    pub(super) fn has_round_trip(&self, since: Instant, ms: u64) -> bool {
        self.events.iter().rev().any(|(at, _, event)| {
            matches!(event, NodeEvent::Sent { fate: netem::Fate::Arrives { at_us, .. }, .. }
                if *at_us >= since.0 && (2 * at_us.saturating_sub(at.0) / 1_000).abs_diff(ms) < 10)
        })
    }

    /// Returns the nodes that links with an open direction connect with this one.
    pub(super) fn side_of(&self, id: NodeId) -> BTreeSet<NodeId> {
        let is_open = |one, other| !self.cuts.contains(&(one, other)) || !self.cuts.contains(&(other, one));
        self.truth.ids().fold(BTreeSet::from([id]), |side, _| {
            let joins = |other: &NodeId| side.iter().any(|one| is_open(*one, *other));
            self.truth.ids().filter(joins).collect()
        })
    }

    /// Adds the present state of a node, or that it is down.
    pub(super) fn record(&mut self, at: Instant, id: NodeId, node: Option<&Node>) {
        let before = self.truth.present(id);
        let state = node.map(|node| {
            let log = node.view().log;
            let same = before.filter(|before| *before.log == *log);
            State {
                boot: node.boot_number(),
                status: node.status(),
                log: same.map_or_else(|| log.into(), |before| Rc::clone(&before.log)),
                queues: node.queues_summary(),
            }
        });
        if let Some(state) = &state {
            let from = before.map_or(0, |before| before.status.commit_index.0) + 1;
            for index in (from..=state.status.commit_index.0).map(LogIndex) {
                let write =
                    state.entry(index).filter(|entry| matches!(entry.payload, Payload::Command(Command::Write { .. })));
                if let Some(entry) = write
                    && !self.committed.iter().rev().any(|(_, at, known)| *at == index && known == entry)
                {
                    self.committed.push((at, index, entry.clone()));
                }
            }
        }
        self.truth.record(at, id, state);
    }
}
