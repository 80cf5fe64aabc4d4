//! Notices changed members from the folders of other nodes.
//!
//! A new node has no log that could name the old members, and neither does the log of an earlier version. Such nodes could form a majority that lacks
//! acknowledged entries.

use std::path::{Path, PathBuf};

use raft_core::{MEMBERS_MAX, NodeId};

use super::{Owner, Store};

const ADVICE: &str = "cluster.toml must list the founders: put that list back. To change the members, use `ftq node --join` and `ftq client members`";

impl Store<'_> {
    /// Checks that no node without data has taken the place of one whose data is still here. Nodes can run meanwhile.
    ///
    /// # Errors
    /// A member was replaced. The error says what helps.
    pub fn check_replaced_members(self) -> Result<(), String> {
        let new = self.config.members().into_iter().find(|node| !self.has_data(*node));
        let mut former = self.former_members();
        former.retain(|node| !self.files.exists(&self.config.joined_file(*node)));
        match (former.first(), new) {
            (Some(former), Some(new)) => Err(format!(
                "{former} has data but is not in cluster.toml, and {new} is in it but has no data here. {ADVICE}. If {} does not belong to this cluster, move it away",
                self.config.folder_of(*former).display()
            )),
            _ => Ok(()),
        }
    }

    /// Checks that no member was replaced or added. No node may start meanwhile.
    ///
    /// # Errors
    /// The members have changed. The error says what helps.
    pub fn check_members(self) -> Result<(), String> {
        self.check_replaced_members()?;
        let (old, new): (Vec<_>, Vec<_>) = self.config.members().into_iter().partition(|node| self.has_data(*node));
        if new.is_empty() {
            return Ok(());
        }
        // Each node reports all other problems of its data itself.
        let read = |node: &NodeId| self.read_folder(&self.config.folder_of(*node), *node, Owner::AnyMembers).ok();
        let (counts, members) =
            (old.iter().filter_map(read).map(|state| usize::from(state.identity.members)), self.config.nodes.len());
        match counts.min_by_key(|stored| *stored != members) {
            Some(stored) if stored != members => Err(format!(
                "the data belongs to a cluster of {stored}, but cluster.toml has {members} nodes. {ADVICE}"
            )),
            _ => Ok(()),
        }
    }

    /// Returns the founders that have a folder here, and all other nodes that have data here.
    pub fn nodes(self) -> Vec<NodeId> {
        let nodes = self.node_folders_in(&self.config.folder).into_iter().map(|(node, _)| node);
        nodes.filter(|node| self.config.member(*node).is_ok() || self.has_data(*node)).collect()
    }

    /// Returns the nodes that have data here and are no founders.
    pub(super) fn former_members(self) -> Vec<NodeId> {
        let nodes = self.nodes().into_iter();
        nodes.filter(|node| self.config.member(*node).is_err()).collect()
    }

    /// Returns the folders of nodes in a folder, whether they are members or not. Data that a node has set aside is
    /// such a folder itself.
    pub(super) fn node_folders_in(self, folder: &Path) -> Vec<(NodeId, PathBuf)> {
        if let Some(node) = self.saver_of(folder) {
            return vec![(node, folder.to_owned())];
        }
        let all = (1..=MEMBERS_MAX as u8).map(|number| (NodeId(number), folder.join(format!("node-{number}"))));
        all.filter(|(_, folder)| self.files.exists(folder)).collect()
    }

    /// Reports whether any node has data here.
    pub fn has_any_data(self) -> bool {
        self.nodes().into_iter().any(|node| self.has_data(node))
    }

    fn has_data(self, node: NodeId) -> bool {
        !self.files.kinds_in(&self.config.folder_of(node)).is_empty()
    }
}
