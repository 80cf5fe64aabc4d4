//! The address of a member, as the log stores it.

use raft_core::NodeId;
use serde::{Deserialize, Serialize};

use super::member::Member;

/// The address of a member in a log entry, where it is JSON.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LoggedAddress {
    host: String,
    port: u16,
    priority: u8,
    /// The highest number that a member has had up to this entry.
    pub(super) highest_id: u8,
}

impl LoggedAddress {
    /// Returns the bytes for a log entry.
    pub(super) fn encode(node: &Member, highest_id: u8) -> Vec<u8> {
        let address = LoggedAddress { host: node.host.clone(), port: node.port, priority: node.priority, highest_id };
        serde_json::to_vec(&address).expect("an address is plain data")
    }

    /// Parses the bytes of a log entry.
    pub fn decode(bytes: &[u8]) -> Option<LoggedAddress> {
        serde_json::from_slice(bytes).ok()
    }

    /// Returns the node with this number and this address, unless a value is impossible.
    pub fn of(self, id: NodeId) -> Option<Member> {
        let node = Member { id, host: self.host, port: self.port, priority: self.priority };
        node.check().is_ok().then_some(node)
    }
}
