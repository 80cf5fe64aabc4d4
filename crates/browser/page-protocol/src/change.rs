//! A change of Raft, and what a dare needs to show its effect.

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

/// What a dare needs to show the effect of a change, beside crashes, cuts, timers and pushes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DareMeans {
    /// Nothing.
    Ordinary,
    /// A read that no write follows.
    Read,
    /// A handover of the leadership.
    Transfer,
    /// A change of the members.
    Members,
    /// A wiped disk.
    Wipe,
}

impl ChangeOfRaft {
    /// Returns what its dare needs, or `None` if no moves of a person can reach the goal of a dare.
    pub fn dare_means(&self) -> Option<DareMeans> {
        use Rule::*;
        let ChangeOfRaft::Without(rule) = *self else {
            return Some(DareMeans::Ordinary);
        };
        Some(match rule {
            // These need a damaged disk, or a rollback.
            HardStateInOneRecord | RewriteAfterFailedFlush | BelieveOnlyPlausibleCounts | RefuseDamagedLog => {
                return None;
            }
            RefuseOtherEpoch | SessionCarriesNonce => return None,
            // The first two stall by leaving no majority of the voters. A removed leader still serves a person beside it.
            CatchUpBeforeVoting | KeepLastVoter | RemovedLeaderStepsDown => return None,
            NoOpOnElection => DareMeans::Read,
            TransferHasDeadline => DareMeans::Transfer,
            CatchUpAfterWipe => DareMeans::Wipe,
            _ if (CommitByBothMajorities..=KeepLastVoter).contains(&rule) => DareMeans::Members,
            _ => DareMeans::Ordinary,
        })
    }
}
