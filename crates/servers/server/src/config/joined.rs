//! The files `joined/node-N.toml`. Each has the number and the address of a node that has joined or moved. It counts before `cluster.toml`.
//!
//! They are outside the folders of the nodes, so a node whose folder was deleted still knows who it is.

use std::path::PathBuf;

use raft_core::{MEMBERS_MAX, NodeId};

use super::{ClusterConfig, ConfigError, Member};
use crate::system;
use crate::tls::Tls;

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

    /// Returns the `cluster.toml` for a node that joins, without the secret and any files of certificates.
    pub(crate) fn text_for_joiner(&self) -> String {
        let token = self.http_token.as_deref();
        let token = token.map(|token| format!("http_token = {}\n", quoted(token)));
        let mut text = format!(
            "name = {}\n{}made_ms = {}\nstorage = \"{}\"\ncompact_after = {}\n\n\
             [timing]\nelection_min_ms = {}\nelection_max_ms = {}\nheartbeat_ms = {}\n\n[extensions]\n",
            quoted(&self.name),
            token.unwrap_or_default(),
            self.made_ms,
            self.storage,
            self.compact_after,
            self.timing.election_min.0 / 1_000,
            self.timing.election_max.0 / 1_000,
            self.timing.heartbeat.0 / 1_000,
        );
        for feature in raft_core::Feature::ALL.iter().filter(|feature| !self.features.has(**feature)) {
            text += &format!("{} = false\n", feature.name());
        }
        if !self.fast_failover {
            text += &format!("{} = false\n", super::FAST_FAILOVER);
        }
        if matches!(self.tls, Some(Tls::FromSecret(_))) {
            text += &format!("\n{}", super::TLS_FROM_SECRET);
        }
        text += super::FOUNDERS_COMMENT;
        for node in &self.nodes {
            text += &format!("\n[[node]]\n{}", node.to_toml());
        }
        text
    }
}

/// Returns a text as a string of TOML, which knows all escapes that JSON writes.
pub(crate) fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}
