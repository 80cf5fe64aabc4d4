//! The files `joined/node-N.toml`. Each has the number and the address of a node that has joined or moved. It counts before `cluster.toml`.
//!
//! They are outside the folders of the nodes, so a node whose folder was deleted still knows who it is.

use std::path::PathBuf;

use raft_core::{MEMBERS_MAX, NodeId};

use super::{ClusterConfig, ConfigError, Member};
use crate::system;

impl ClusterConfig {
    /// Returns the folder with the files of the nodes that have joined.
    pub(crate) fn joined_folder(&self) -> PathBuf {
        self.folder.join("joined")
    }

    /// Returns the path of the file of a node that has joined.
    pub(crate) fn joined_file(&self, id: NodeId) -> PathBuf {
        self.joined_folder().join(format!("node-{}.toml", id.0))
    }

    /// Returns the path of the file with the address for which a join asks the leader. It exists until the node has its own file.
    pub(crate) fn unfinished_join_file(&self) -> PathBuf {
        self.joined_folder().join("unfinished.toml")
    }

    /// Returns the nodes that have joined with this folder, in rising order.
    pub fn joined(&self) -> Vec<NodeId> {
        let all = (1..=MEMBERS_MAX as u8).map(NodeId);
        all.filter(|id| self.joined_file(*id).exists()).collect()
    }

    /// Returns a founder, or a node that has joined with this folder.
    ///
    /// # Errors
    /// There is no such node, or its file cannot be read.
    pub fn node(&self, id: NodeId) -> Result<Member, ConfigError> {
        let path = self.joined_file(id);
        if !path.exists() {
            return self.member(id).cloned();
        }
        let wrong = |why: &str| ConfigError(format!("{}: {why}", path.display()));
        let text = system::read_short(&path).map_err(ConfigError)?;
        let node: Member = toml::from_str(&text).map_err(|error| wrong(error.message()))?;
        node.check().map_err(|why| wrong(&why))?;
        if node.id != id {
            return Err(wrong(&format!("id must be {}", id.0)));
        }
        Ok(node)
    }
}
