//! The things that a search does to a cluster. Each is one line of the result, and some actions of the branch.

use ftqueue::{Operation, Write};
use netem::LinkSettings;
use node::protocol::{MessageAction, MessageId};
use raft_core::{Duration, Instant, NodeId};
use trace::{SimulatedFault, UserAction};

/// A change with its instant.
#[derive(Clone)]
pub(super) struct Planned {
    pub(super) at: Instant,
    /// A fault and its end have the same number.
    pub(super) group: u32,
    pub(super) change: Change,
}

#[derive(Clone)]
pub(super) enum Change {
    Crash(NodeId),
    Restart(NodeId),
    /// Cuts both directions of all links between two groups.
    Cut(Vec<NodeId>, Vec<NodeId>),
    Repair(Vec<NodeId>, Vec<NodeId>),
    /// Drops messages of a node; each stands after its receiver.
    Drop(NodeId, Vec<(NodeId, MessageId)>),
    /// Adds to the delay of the links from a node to others.
    Delay(NodeId, Vec<NodeId>, Duration),
    EndDelay(NodeId, Vec<NodeId>, Duration),
    /// Lets a client call an operation, first at this node.
    Call(Option<NodeId>, Operation),
}

impl Change {
    pub(super) fn is_fault(&self) -> bool {
        matches!(self, Change::Crash(_) | Change::Cut(..) | Change::Drop(..) | Change::Delay(..))
    }

    pub(super) fn creates_queue(&self) -> bool {
        matches!(self, Change::Call(_, Operation::Write(Write::CreateQueue { .. })))
    }

    /// Returns the change that ends this one, if it lasts.
    pub(super) fn end(&self) -> Option<Change> {
        match self.clone() {
            Change::Crash(id) => Some(Change::Restart(id)),
            Change::Cut(some, others) => Some(Change::Repair(some, others)),
            Change::Delay(from, to, by) => Some(Change::EndDelay(from, to, by)),
            _ => None,
        }
    }

    /// Returns the actions. `link` returns the present settings of the link from one member to another.
    pub(super) fn actions(&self, link: impl Fn(NodeId, NodeId) -> Option<LinkSettings>) -> Vec<UserAction> {
        let set = |senders: &[NodeId], receivers: &[NodeId], alter: &dyn Fn(&mut LinkSettings)| -> Vec<UserAction> {
            let pairs = senders.iter().flat_map(|from| receivers.iter().map(move |to| (*from, *to)));
            let changed = pairs.filter_map(|(from, to)| {
                let before = link(from, to)?;
                let mut settings = before;
                alter(&mut settings);
                (settings != before).then_some(UserAction::SetLink { from, to, settings })
            });
            changed.collect()
        };
        match self {
            Change::Crash(id) => vec![UserAction::Crash(*id)],
            Change::Restart(id) => vec![UserAction::Start(*id)],
            Change::Cut(some, others) | Change::Repair(some, others) => {
                let alter = |link: &mut LinkSettings| link.cut = self.is_fault();
                let back = if some == others { Vec::new() } else { set(others, some, &alter) };
                [set(some, others, &alter), back].concat()
            }
            Change::Drop(_, messages) => {
                let action = MessageAction::Drop;
                let alter = |&(to, message)| UserAction::AlterMessage { to, message, action };
                messages.iter().map(alter).collect()
            }
            Change::Delay(from, to, by) => {
                set(&[*from], to, &|link| link.delay_us = link.delay_us.saturating_add(by.0))
            }
            Change::EndDelay(from, to, by) => {
                set(&[*from], to, &|link| link.delay_us = link.delay_us.saturating_sub(by.0))
            }
            Change::Call(None, operation) => vec![UserAction::Submit(operation.clone())],
            Change::Call(Some(id), operation) => {
                vec![UserAction::Simulate(SimulatedFault::SubmitTo(*id, operation.clone()))]
            }
        }
    }
}
