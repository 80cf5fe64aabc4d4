//! Saves a node as bytes, and restores it. Each addition follows the parts whose form is released.

use raft_core::{Edits, LogIndex, Revision};

use super::Node;
use crate::codec::{self, DecodeError};
use crate::protocol::PROTOCOL_VERSION;

impl Node {
    /// Returns the node as bytes. [`Node::load`] restores it, and the restored node behaves exactly like this one.
    pub fn save(&self) -> Vec<u8> {
        let mut bytes = codec::encode(self);
        codec::append_as(PROTOCOL_VERSION, &self.raft.revision(), &mut bytes);
        codec::append_as(PROTOCOL_VERSION, &self.keeps_queue_limit, &mut bytes);
        let marks: Vec<_> = self.inbound.headings().map(|heading| heading.mark).collect();
        let disks: Vec<_> = self.inbound.headings().map(|heading| heading.disk).collect();
        let is_edited = !self.raft.edits().is_empty();
        let has_disks = is_edited || self.names_disks || disks.iter().any(|disk| *disk > LogIndex::ZERO);
        if has_disks || self.naming.is_some() || marks.iter().any(Option::is_some) {
            codec::append_as(PROTOCOL_VERSION, &(self.naming, marks), &mut bytes);
        }
        if has_disks {
            codec::append_as(PROTOCOL_VERSION, &(self.names_disks, disks), &mut bytes);
        }
        if is_edited {
            codec::append_as(PROTOCOL_VERSION, self.raft.edits(), &mut bytes);
        }
        bytes
    }

    /// Restores a saved node. Its first report contains the complete state.
    ///
    /// # Errors
    /// The bytes do not encode a possible state of a node. Forged bytes can pass this check, and the node can then violate Raft's
    /// guarantees.
    pub fn load(bytes: &[u8]) -> Result<Node, DecodeError> {
        let (mut node, rest): (Node, _) = codec::decode_start(PROTOCOL_VERSION, codec::MESSAGE_BYTES_MAX, bytes)?;
        // The first revision did not save its name.
        let (revision, rest) = if rest.is_empty() {
            (Revision::First, rest)
        } else {
            codec::decode_start(PROTOCOL_VERSION, codec::MESSAGE_BYTES_MAX, rest)?
        };
        node.raft.set_revision(revision);
        // A version that did not save this could not raise the limit, so its recordings must not raise it either.
        let (keeps_queue_limit, rest) = if rest.is_empty() {
            (true, rest)
        } else {
            codec::decode_start(PROTOCOL_VERSION, codec::MESSAGE_BYTES_MAX, rest)?
        };
        node.keeps_queue_limit = keeps_queue_limit;
        let mut edits = Edits::default();
        if !rest.is_empty() {
            let ((naming, marks), rest): ((_, Vec<_>), _) =
                codec::decode_start(PROTOCOL_VERSION, codec::MESSAGE_BYTES_MAX, rest)?;
            let ((names_disks, disks), rest): ((_, Vec<_>), _) = if rest.is_empty() {
                Default::default()
            } else {
                codec::decode_start(PROTOCOL_VERSION, codec::MESSAGE_BYTES_MAX, rest)?
            };
            if !rest.is_empty() {
                edits = codec::decode(rest)?;
            }
            (node.naming, node.names_disks) = (naming, names_disks);
            let mut disks = disks.into_iter();
            for (heading, mark) in node.inbound.headings_mut().zip(marks) {
                (heading.mark, heading.disk) = (mark, disks.next().unwrap_or_default());
            }
        }
        node.writer.set_members(&node.members);
        if node.is_sound() {
            node.find_name();
            if !edits.is_empty() {
                node.raft.set_edits(edits);
            }
            Ok(node)
        } else {
            Err(DecodeError::Unsound)
        }
    }

    /// Reports whether the parts of the state fit each other.
    fn is_sound(&self) -> bool {
        let config = self.raft.config();
        self.raft.is_sound() && self.id == config.id && self.members == config.members
    }
}
