//! Messages between a page and a Worker that are posted together, with the sender's virtual time.
//!
//! Page and Worker have a clock each. A receiver whose clock is behind moves it forward to the sender's time, so no effect appears
//! before its cause. This is the rule of Lamport's logical clocks. Between nodes, the times in the frames do the same.

use raft_core::Instant;
use serde::{Deserialize, Serialize};

/// Messages that are posted together, in order.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Batch<M> {
    /// The sender's virtual time when it posted them; 0 from a Worker that does not know the time yet.
    pub sent_at: Instant,
    /// The messages. A transferred port belongs to the first of them.
    pub messages: Vec<M>,
}

impl<M> Batch<M> {
    /// Creates a batch of one message.
    pub fn of(sent_at: Instant, message: M) -> Batch<M> {
        Batch { sent_at, messages: vec![message] }
    }
}

/// Bounds for the time by which a Worker's wall clock is ahead of the page's, in milliseconds.
///
/// Both clocks are on the same machine, but each copied the system's clock when it was created. In between, a person, the network or
/// sleep can have changed the system's clock. The first two messages between page and Worker give one bound each.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ClockOffset {
    /// The lower bound: the Worker's time when it sent its first message, minus the page's time when that arrived.
    pub least_ms: f64,
    /// The upper bound: the Worker's time when the page's answer arrived, minus the page's time when it sent the answer.
    pub most_ms: f64,
}

impl ClockOffset {
    /// Returns the offset within the bounds that is closest to 0.
    pub fn estimate_ms(self) -> f64 {
        let ClockOffset { least_ms, most_ms } = self;
        if least_ms.is_finite() && most_ms.is_finite() {
            0.0_f64.max(least_ms.min(most_ms)).min(most_ms.max(least_ms))
        } else {
            0.0
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offset_of_0_is_preferred() {
        for (least_ms, most_ms, ahead_ms) in [
            (-1.5, 0.4, 0.0),
            (3_600_000.0, 3_600_002.0, 3_600_000.0),
            (-7_200_002.0, -7_200_000.0, -7_200_000.0),
            // Rounded clocks may contradict themselves a little.
            (17.0, 16.0, 16.0),
            (f64::NAN, 3.0, 0.0),
        ] {
            assert_eq!(ClockOffset { least_ms, most_ms }.estimate_ms(), ahead_ms);
        }
    }
}
