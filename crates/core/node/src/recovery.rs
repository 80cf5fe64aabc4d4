//! Founds a new history from the best data that is left, when the voters with data are no majority.
//!
//! The host collects the copies and stops all nodes. This module chooses the log, and says what it may lack. For damaged log files, [`merge()`]
//! first joins their intact records.

mod merge;
mod remains;

use std::cmp::Reverse;

use raft_core::{Configuration, HardState, LogIndex, NodeId, Term};

use crate::Epoch;
use crate::node::Node;
use crate::wal::{Identity, Writer};

pub use merge::{Log, Reach, TermAndIndex, merge};
pub use remains::{Gap, Piece, name_in, pieces_of};

/// What the best log may lack.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Risk {
    /// The voters at the end of the log that have no complete copy.
    pub unread: Vec<NodeId>,
    /// Whether these voters can have committed entries that the log lacks.
    pub may_lose: bool,
}

impl Risk {
    /// Returns the risk of a log with these members at its end. A copy is complete if it has everything that its node has acknowledged.
    pub fn of(members: &Configuration, is_complete: impl Fn(NodeId) -> bool) -> Risk {
        let is_unread = |node: &NodeId| !is_complete(*node);
        // The old voters of a joint configuration may not have received it, and the new ones may have left it. So each kind can commit alone.
        let mut kinds: Vec<Vec<NodeId>> = vec![members.voters().collect()];
        kinds.extend(members.is_joint.then(|| members.next_voters().collect()));
        let is_mostly_unread =
            |voters: &Vec<NodeId>| 2 * voters.iter().copied().filter(is_unread).count() > voters.len();
        let is_voter = |node: &NodeId| kinds.iter().any(|voters| voters.contains(node));
        Risk {
            unread: members.ids().filter(is_voter).filter(is_unread).collect(),
            may_lose: kinds.iter().any(is_mostly_unread),
        }
    }
}

/// The recovery of a cluster whose host has all disks, as the page and the simulator do.
#[derive(Debug)]
pub struct RecoveryPlan<'a> {
    /// The node with the best log.
    pub source: &'a Node,
    /// What this log may lack.
    pub risk: Risk,
    /// Whether the voters that have kept their data are no majority. Otherwise the cluster needs no recovery.
    pub is_needed: bool,
    /// The term in which the new history starts. Clients ignore leaders of earlier terms than they know.
    term: Term,
}

impl<'a> RecoveryPlan<'a> {
    /// Chooses among nodes that run, or have booted from their disks. Returns `None` if there is none.
    pub fn of(copies: &[&'a Node]) -> Option<RecoveryPlan<'a>> {
        let source = *copies.iter().max_by_key(|node| (last_entry(node), Reverse(node.view().id)))?;
        let copy = |id| copies.iter().map(|node| node.view()).find(|view| view.id == id);
        let is_complete = |id| copy(id).is_some_and(|view| !view.is_rejoining && view.last_index() > LogIndex::ZERO);
        let members = source.view().configuration;
        Some(RecoveryPlan {
            source,
            risk: Risk::of(members, is_complete),
            is_needed: !members.is_majority(|id| copy(id).is_some_and(|view| !view.is_rejoining)),
            // In term 0, a node would take its disk for wiped.
            term: copies.iter().map(|node| node.view().term).fold(Term(1), Term::max),
        })
    }

    /// Returns the log file with which a node starts the new history, in a new epoch.
    pub fn log_file(&self, id: NodeId, epoch: Epoch) -> Vec<u8> {
        let (view, mut file) = (self.source.view(), Vec::new());
        let hard_state = HardState { term: self.term, voted_for: None };
        let identity = Identity::new(id, self.source.members(), epoch);
        Writer::new(identity, 0, 0).whole(view.snapshot, hard_state, view.log, &mut file);
        file
    }
}

/// Returns the last entry of a node's log.
pub(crate) fn last_entry(node: &Node) -> TermAndIndex {
    let view = node.view();
    let of_snapshot = view.snapshot.map(|snapshot| snapshot.last_included_term);
    let term = view.log.last().map(|entry| entry.term).or(of_snapshot);
    (term.unwrap_or_default(), view.last_index())
}
