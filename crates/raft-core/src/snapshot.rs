//! A snapshot, and the configuration inside it.
//!
//! Once the members have changed, the bytes of a snapshot start with the configuration. So every host stores and sends it, without
//! knowing of it. Numbers are little-endian:
//!
//! ```text
//! MARK   index of the configuration's entry (8)   joint (1)   number of members (1)
//! for each member:   id (1)   voter (1)   goal (1)   length of the address (2)   address
//! the state of the machine
//! ```

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Configuration, LogIndex, Member, NodeId, Standing, Term};

/// The start of a snapshot with a configuration.
const MARK: &[u8] = b"\xffraft-members-1\n";

/// The state of a machine after an entry. It replaces the log up to this entry (§7).
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    /// The index of the last entry that it replaces.
    pub last_included_index: LogIndex,
    /// The term of that entry.
    pub last_included_term: Term,
    /// The state, as [`crate::Machine::snapshot`] returned it. If the members have changed, their configuration precedes it.
    pub data: Vec<u8>,
}

/// The configuration in a snapshot with the index of its entry, if the members have changed; and the state of the machine.
pub type SnapshotContents<'a> = (Option<(LogIndex, Configuration)>, &'a [u8]);

impl Snapshot {
    /// Returns the configuration and the state of the machine, or `None` if the configuration is malformed.
    pub fn contents(&self) -> Option<SnapshotContents<'_>> {
        let Some(rest) = self.data.strip_prefix(MARK) else {
            return Some((None, &self.data));
        };
        let (index, rest) = rest.split_first_chunk()?;
        let index = LogIndex(u64::from_le_bytes(*index));
        let (&[is_joint, count], mut rest) = rest.split_first_chunk()?;
        let mut members = Vec::new();
        for _ in 0..count {
            let (&[id, is_voter, goal, low, high], after) = rest.split_first_chunk()?;
            let (address, after) = after.split_at_checked(u16::from_le_bytes([low, high]).into())?;
            let goal = *[Standing::Voter, Standing::Learner, Standing::Outside].get(usize::from(goal))?;
            members.push(Member { id: NodeId(id), is_voter: is_voter != 0, goal, address: address.to_vec() });
            rest = after;
        }
        let configuration = Configuration { members, is_joint: is_joint != 0 };
        (configuration.is_sound() && index <= self.last_included_index)
            .then(|| ((index > LogIndex::ZERO).then_some((index, configuration)), rest))
    }

    /// Returns the [`Snapshot::data`] for a configuration and the state of a machine.
    pub fn pack(configuration: Option<&(LogIndex, Configuration)>, state: Vec<u8>) -> Vec<u8> {
        if configuration.is_none() && !state.starts_with(MARK) {
            return state;
        }
        // A state that happens to start with the mark follows a configuration at index 0, which stands for none.
        let none = Default::default();
        let (index, configuration) = configuration.unwrap_or(&none);
        let mut data = MARK.to_vec();
        data.extend_from_slice(&index.0.to_le_bytes());
        data.extend_from_slice(&[configuration.is_joint.into(), configuration.members.len() as u8]);
        for member in &configuration.members {
            let [low, high] = (member.address.len() as u16).to_le_bytes();
            data.extend_from_slice(&[member.id.0, member.is_voter.into(), member.goal as u8, low, high]);
            data.extend_from_slice(&member.address);
        }
        data.extend_from_slice(&state);
        data
    }
}

impl fmt::Debug for Snapshot {
    /// Shows the number of bytes instead of the bytes, which nobody can read.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (index, term) = (self.last_included_index, self.last_included_term);
        write!(f, "Snapshot up to {index} of {term}, {} bytes", self.data.len())
    }
}
