//! Compares the state of a running node with the state that the tape rebuilds for the same step: `ftqueue.reconstruct(3)` in the browser's
//! console.

use node::protocol::Recorded;
use page_protocol::{Answer, LIVE};
use raft_core::NodeId;

use super::Recording;
use super::format;

/// How long a comparison waits until the tape reaches the step, in wall milliseconds. The last inputs of a terminated Worker never arrive.
const PATIENCE_MS: f64 = 30_000.0;

/// A comparison that waits until the tape reaches the node's step.
pub(super) struct Check {
    pub(super) node: NodeId,
    /// The step and the fingerprint of the node's state after it.
    pub(super) recorded: Recorded,
    /// The number of the question.
    pub(super) number: u32,
    /// Since when it waits, in wall milliseconds; `None` before the next frame.
    pub(super) since_ms: Option<f64>,
}

impl Recording {
    /// Answers the comparisons whose step the tape has reached.
    pub(super) fn check(&mut self) {
        let tape = &self.runs[&LIVE].checked_run.tape;
        let is_there =
            |check: &mut Check| tape.steps_done(check.node, check.recorded.boot) as u64 >= check.recorded.steps;
        let known: Vec<Check> = self.checks.extract_if(.., is_there).collect();
        for Check { node, recorded, number, .. } in known {
            let tape = &self.live().checked_run.tape;
            let rebuilt = tape.node_after(node, recorded.boot, recorded.steps as usize);
            let rebuilt = rebuilt.map(|node| node.fingerprint());
            let answer = format::check(recorded.steps, recorded.fingerprint, rebuilt);
            self.answer(number, Answer::Json(answer));
        }
    }

    /// Refuses the comparisons that have waited too long.
    pub(super) fn give_up_checks(&mut self, wall_ms: f64) {
        self.refuse_checks(
            "the recorder did not receive all inputs of this node, so it cannot rebuild this state",
            |check| wall_ms - *check.since_ms.get_or_insert(wall_ms) >= PATIENCE_MS,
        );
    }

    /// Refuses the comparisons that `which` selects.
    pub(super) fn refuse_checks(&mut self, why: &str, which: impl FnMut(&mut Check) -> bool) {
        let refused: Vec<u32> = self.checks.extract_if(.., which).map(|check| check.number).collect();
        for number in refused {
            self.answer(number, Answer::Refused(why.to_owned()));
        }
    }

    /// Has a node's state compared with the state that the tape rebuilds. Question `number` gets the result.
    pub(crate) fn request_check(&mut self, number: u32, node: NodeId, recorded: Recorded) {
        self.checks.push(Check { node, recorded, number, since_ms: None });
    }
}
