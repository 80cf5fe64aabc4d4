//! The messages with which the page's player moves through a run by the clock, and not sentence by sentence.

use raft_core::{Duration, Instant};
use serde::{Deserialize, Serialize};

use crate::RunId;

/// An instant of a run.
pub type Position = (RunId, Instant);

/// A way through a run. Each leg takes equally long, so the player is slow where much happens.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Route {
    /// Where it begins.
    pub from: Position,
    /// The last instant of each leg, in ascending order.
    pub stops: Vec<Instant>,
    /// How long a leg takes, in wall milliseconds.
    pub leg_ms: u32,
}

impl Route {
    /// Returns the move from an instant for so many wall milliseconds, or `None` at the end.
    pub fn advance(&self, at: Instant, passed_ms: f64) -> Option<Advance> {
        let leg = self.stops.iter().position(|stop| *stop > at)?;
        let (start, stop) = (*self.stops[..leg].last().unwrap_or(&self.from.1), self.stops[leg]);
        let share = passed_ms / f64::from(self.leg_ms.max(1));
        Some(Advance {
            from: Some((self.from.0, at)),
            by: Duration((stop.since(start).0 as f64 * share).ceil() as u64).min(stop.since(at)),
            goal: self.stops.last().copied(),
        })
    }
}

/// One move of the shown instant. The recorder answers with [`FromRecorder::Advanced`](crate::FromRecorder::Advanced).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Advance {
    /// The move counts only if this is still shown. Else it could undo a click on the timeline that the page has not heard of yet.
    pub from: Option<Position>,
    /// How far it goes.
    pub by: Duration,
    /// The end of the route. Without one, a branch grows while it is played.
    pub goal: Option<Instant>,
}
