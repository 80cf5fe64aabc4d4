//! Collects the reasons why nodes cannot serve, so that a client or a server can explain a missing answer.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use raft_core::NodeId;

/// The current obstacle of each node that has one, usually as a text for a person. Clones share them.
#[derive(Clone)]
pub(crate) struct UnavailableNodes<Why = String>(Arc<Mutex<BTreeMap<NodeId, Why>>>);

impl<Why> Default for UnavailableNodes<Why> {
    fn default() -> Self {
        UnavailableNodes(Arc::default())
    }
}

impl<Why: Clone + PartialEq> UnavailableNodes<Why> {
    /// Records the obstacle of a node, or that it has none. Reports whether this is a change.
    pub(crate) fn set(&self, node: NodeId, why: Option<&Why>) -> bool {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let before = match why {
            Some(why) => all.insert(node, why.clone()),
            None => all.remove(&node),
        };
        before.as_ref() != why
    }

    /// Returns the obstacles of all nodes.
    pub(crate) fn all(&self) -> BTreeMap<NodeId, Why> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

/// Returns one line that has each obstacle once, after its nodes. Returns `None` if there is no obstacle.
pub(crate) fn summary(obstacles: BTreeMap<NodeId, String>) -> Option<String> {
    let mut groups: Vec<(Vec<String>, String)> = Vec::new();
    for (node, why) in obstacles {
        match groups.iter_mut().find(|(_, other)| *other == why) {
            Some((nodes, _)) => nodes.push(node.to_string()),
            None => groups.push((vec![node.to_string()], why)),
        }
    }
    let parts: Vec<String> = groups.iter().map(|(nodes, why)| format!("{}: {why}", nodes.join(", "))).collect();
    (!parts.is_empty()).then(|| parts.join("; "))
}

/// Returns a statement, followed by the [`summary`] of the obstacles if there is one.
pub(crate) fn explained(statement: &str, summary: Option<String>) -> String {
    summary.map_or_else(|| statement.to_owned(), |summary| format!("{statement}. {summary}"))
}
