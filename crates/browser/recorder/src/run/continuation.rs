//! The one way in which a branch, a what-if or a future of a search continues from an instant.

use netem::LinkSettings;
use raft_core::{Instant, Timing};
use serde::{Deserialize, Serialize};
use sim::World;
use trace::tape::{InFlightFrame, Tape};
use trace::{CallNumber, InProgress, SimulatedFault, UserAction};

use super::{CHECKED_ON_TAPE, Run};

/// What a simulated world needs beside the states of the nodes.
#[derive(Clone, Serialize, Deserialize)]
pub struct Continuation {
    pub(crate) at: Instant,
    pub(crate) frames: Vec<InFlightFrame>,
    /// `None` in branches of earlier versions, which dropped all that.
    pub in_progress: Option<InProgress>,
    /// The network of a scenario.
    pub(crate) links: Option<LinkSettings>,
    /// The faults that still last.
    pub faults: Vec<SimulatedFault>,
}

impl Continuation {
    /// Returns the world that continues a tape. It reports a call as new unless `known` returns its number for its client.
    pub fn world(&self, tape: &Tape, seed: u64, known: impl Fn(u16) -> Option<CallNumber>) -> World<'static> {
        let mut world = World::from_tape_after(tape, self.at, self.frames.clone(), seed, self.links, &self.faults);
        if let Some(work) = &self.in_progress {
            let done = world.take_over(work, known);
            debug_assert!(done.is_ok(), "{CHECKED_ON_TAPE}");
        }
        world
    }
}

impl Run {
    /// Returns the continuation from an instant of this run's own tape.
    pub fn continuation(&self, at: Instant) -> Continuation {
        self.continuation_with(at, self.checked_run.tape.frames_in_flight(at), Some(self.in_progress(at)))
    }

    /// Returns the action with which a person's branch or a future begins at an instant. After the steps of a search, it restores
    /// ordinary timers: otherwise each election would take a minute.
    pub(crate) fn first_action(&self, at: Instant) -> Option<UserAction> {
        (self.has_timers_by_hand(at)).then(|| UserAction::SetTiming(Timing::default()))
    }

    /// Returns a continuation with the messages and calls that were known at an earlier time.
    pub(super) fn continuation_with(
        &self,
        at: Instant,
        frames: Vec<InFlightFrame>,
        in_progress: Option<InProgress>,
    ) -> Continuation {
        let faults = self.branch.iter().flat_map(|branch| branch.lasting_faults_at(at));
        Continuation { at, frames, in_progress, links: self.links(), faults: faults.collect() }
    }
}
