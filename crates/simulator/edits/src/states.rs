//! The searches of all states: from small ones with empty disks to larger ones, and from prepared positions.

use explore::{Bounds, Cluster, Mistakes, Progress, Start};
use raft_core::{Edits, Features, Instant};

use crate::positions::POSITIONS;
use crate::subject::Subject;

/// The memory of a search. [`BYTES_COUNTED_MAX`] ends it before, so the size of a pointer cannot change a verdict.
pub(crate) const BYTES_MAX: usize = 150 * 1024 * 1024;
/// The most memory that a search may count from its numbers of states and steps.
const BYTES_COUNTED_MAX: u64 = 110 * 1024 * 1024;

/// One search.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rung {
    from: Origin,
    pub(crate) bounds: Bounds,
    /// The most work, in millions of steps between states.
    pub(crate) work_max: u64,
}

#[derive(Clone, Copy, Debug)]
enum Origin {
    /// Three nodes with empty disks.
    Three,
    /// Four nodes with empty disks.
    Four,
    /// The position with this number.
    Position(usize),
}

const SMALL: Bounds =
    Bounds { terms: 2, commands: 0, messages: 1, writes: 0, crashes: 0, wipes: 0, changes: 0, transfers: 0 };

const fn rung(from: Origin, bounds: Bounds, work_max: u64) -> Rung {
    Rung { from, bounds, work_max }
}

/// The searches that take a moment each. They find the shortest runs.
pub(crate) const FIRST_RUNGS: [Rung; 3] = [
    rung(Origin::Three, SMALL, 1),
    rung(Origin::Three, Bounds { commands: 1, ..SMALL }, 6),
    rung(Origin::Three, Bounds { terms: 1, writes: 1, crashes: 1, ..SMALL }, 1),
];

/// The searches that can take seconds.
pub(crate) const LATER_RUNGS: [Rung; 6] = [
    rung(Origin::Three, Bounds { terms: 3, ..SMALL }, 8),
    rung(Origin::Three, Bounds { writes: 1, crashes: 1, ..SMALL }, 14),
    rung(Origin::Three, Bounds { messages: 2, commands: 1, ..SMALL }, 25),
    rung(Origin::Four, Bounds { messages: 2, ..SMALL }, 25),
    rung(Origin::Position(0), SMALL, 5),
    rung(Origin::Position(1), Bounds { terms: 1, commands: 1, messages: 2, ..SMALL }, 30),
];

impl Rung {
    /// Returns the first state, unless the nodes do harm on their way to it.
    pub(crate) fn start(&self, edits: &Edits) -> Option<Start> {
        let nodes = match self.from {
            Origin::Three => 3,
            Origin::Four => 4,
            Origin::Position(number) => {
                let scenario = POSITIONS[number].plan(Subject::Edited(edits)).carry_out().scenario;
                let end = scenario.moves.last().map_or(Instant(0), |(at, _)| *at);
                return Start::saved(scenario, end, Mistakes::default()).ok();
            }
        };
        let cluster = Cluster { nodes, spares: 0, features: Features::NONE, snapshot_after: None, is_unsure: false };
        Start::edited(cluster, Mistakes::default(), edits).ok()
    }

    /// Returns how much of its work or of its memory a search has used, whichever is more. It ends at 1.
    pub(crate) fn part_done(&self, progress: &Progress) -> f64 {
        // A step of the core takes about fifty times as long as a step between states.
        let work = progress.transitions + 50 * progress.real_steps;
        // These are upper estimates for pointers of 64 bits.
        let bytes = 36 * progress.states + 1_000 * progress.node_states + 200 * progress.real_steps;
        (work as f64 / (self.work_max * 1_000_000) as f64).max(bytes as f64 / BYTES_COUNTED_MAX as f64)
    }

    /// Returns where it begins.
    pub(crate) fn name(&self) -> &'static str {
        match self.from {
            Origin::Three => "3 empty nodes",
            Origin::Four => "4 empty nodes",
            Origin::Position(number) => POSITIONS[number].name,
        }
    }
}
