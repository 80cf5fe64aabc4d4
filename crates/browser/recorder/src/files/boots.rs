//! Finds the boots of a recorded run.
//!
//! A tape stores each start of a node as a state. So its events lack what the node reported during a boot, and do not say whether the node
//! has booted at all: after a rollback, it continues with its memory.

use std::collections::{BTreeMap, BTreeSet};

use node::Node;
use node::protocol::NodeEvent;
use raft_core::{Instant, NodeId, Role};
use trace::tape::{NodeSegment, Origin, TapeSegment};

use crate::recording::Recording;

/// The boots of a run, by their node and their number.
pub type Boots = BTreeMap<(NodeId, u32), Boot>;

/// A start at which a node has nothing in memory but what its disk has.
#[derive(Clone, Debug)]
pub struct Boot {
    /// Whether the disk was empty: wiped, cleared by the browser, or only in memory.
    pub has_lost_data: bool,
    /// Whether the node must not vote yet.
    pub is_rejoining: bool,
    /// What the node reports during the boot: its members, and the write and the messages with which it starts to rejoin.
    pub events: Vec<NodeEvent>,
}

/// Returns the boots that lead to the end of the shown run. It leaves out those of a scenario, whose events are complete.
pub(super) fn boots_of(recording: &Recording) -> Boots {
    let lineage: Vec<_> = recording.lineage(recording.run_shown(), Instant::NEVER).collect();
    let (mut boots, mut started, mut emptied) = (Boots::new(), BTreeSet::new(), BTreeSet::new());
    for (run, until) in lineage.into_iter().rev().filter(|(run, _)| run.scenario.is_none()) {
        for NodeSegment { node, boot, segment } in run.checked_run.tape.reader(run.left(), until) {
            match segment {
                TapeSegment::Down { starts_as: None, .. } => {
                    emptied.insert(node);
                }
                // A node that runs on in a branch does not start there.
                TapeSegment::Began { origin: Origin::State(state), .. } if started.insert((node, boot)) => {
                    let has_lost_data = emptied.remove(&node);
                    let found = Node::load(&state).ok().and_then(|it| Boot::of(it, has_lost_data));
                    boots.extend(found.map(|found| ((node, boot), found)));
                }
                _ => {}
            }
        }
    }
    boots
}

impl Boot {
    /// Boots the node again from its own disk, to get the events. Returns `None` if it knows something that this disk does not have. A
    /// node that continues without such knowledge is the same as one that boots.
    fn of(node: Node, has_lost_data: bool) -> Option<Boot> {
        let knowledge = |node: &Node| {
            let view = node.view();
            let vote = (view.term, view.voted_for, view.is_rejoining);
            let log = (view.snapshot_index(), view.commit_index, view.last_index());
            (view.role == Role::Follower, view.leader, vote, log)
        };
        let found = knowledge(&node);
        let mut booted = node.restarted().ok().filter(|booted| knowledge(booted) == found)?;
        let mut events = Vec::new();
        booted.take_events(&mut events);
        Some(Boot {
            has_lost_data,
            is_rejoining: booted.view().is_rejoining,
            events: events.into_iter().map(|(_, event)| event).collect(),
        })
    }
}
