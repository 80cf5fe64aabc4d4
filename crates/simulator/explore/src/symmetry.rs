//! The ways to give the nodes each other's ids. States that differ only in that have the same future, so the search visits one of them.

use raft_core::NodeId;

/// The most nodes for which all renamings are tried. Six nodes have 720.
pub(crate) const SYMMETRIC_NODES_MAX: usize = 5;

/// Renamings that form a group. Each has a number, and number 0 changes nothing.
pub(crate) struct Renamings {
    /// For each renaming, the new position of each node.
    targets: Vec<Vec<usize>>,
}

impl Renamings {
    /// Returns only the renaming that changes nothing.
    pub(crate) fn none(nodes: usize) -> Renamings {
        Renamings { targets: vec![(0..nodes).collect()] }
    }

    pub(crate) fn all(nodes: usize) -> Renamings {
        let extend = |begun: Vec<usize>| {
            let free: Vec<usize> = (0..nodes).filter(|target| !begun.contains(target)).collect();
            free.into_iter().map(move |target| [&begun[..], &[target]].concat())
        };
        let targets = (0..nodes).fold(vec![Vec::new()], |begun, _| begun.into_iter().flat_map(extend).collect());
        Renamings { targets }
    }

    pub(crate) fn count(&self) -> usize {
        self.targets.len()
    }

    /// Returns the new position of each node.
    pub(crate) fn targets(&self, renaming: usize) -> &[usize] {
        &self.targets[renaming]
    }

    pub(crate) fn id(&self, renaming: usize, id: NodeId) -> NodeId {
        id_at(self.targets[renaming][position(id)])
    }

    /// Returns the renaming that does `first` and then `second`.
    pub(crate) fn both(&self, first: usize, second: usize) -> usize {
        let both: Vec<usize> = self.targets[first].iter().map(|at| self.targets[second][*at]).collect();
        self.targets.binary_search(&both).expect("the renamings are a group")
    }
}

pub(crate) fn position(id: NodeId) -> usize {
    usize::from(id.0) - 1
}

pub(crate) fn id_at(position: usize) -> NodeId {
    NodeId(position as u8 + 1)
}
