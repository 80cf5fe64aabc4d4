//! A change of Raft, and the verdict on it.

use raft_core::{Edits, Rule};
use serde::{Deserialize, Serialize};

/// What a person has changed in the sheet *Rules*.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChangeOfRaft {
    /// These lines have other bodies.
    Edits(Edits),
    /// This rule is switched off.
    Without(Rule),
}
