//! A call that a rollback has ended, until the story has told that.

use ftqueue::{Answer, Operation};
use node::client::Failure;
use serde::{Deserialize, Serialize};

use super::calls::Call;
use super::claim::{Caller, Claim};

/// A call of which the story had told no result when the cluster was rolled back.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct EndedCall {
    caller: Caller,
    operation: Operation,
    was_sent: bool,
    result: Option<Result<Answer, Failure>>,
}

impl EndedCall {
    pub(super) fn of(call: Call) -> EndedCall {
        EndedCall {
            caller: call.caller,
            operation: call.operation,
            was_sent: call.client.is_some(),
            result: call.result.map(|(_, result)| result),
        }
    }

    pub(super) fn claim(self) -> Claim {
        match self.result {
            Some(result) => Claim::Answered { caller: self.caller, operation: self.operation, result, detour: None },
            None => Claim::Abandoned { operation: self.operation, was_sent: self.was_sent },
        }
    }
}
