//! The searches of all states: from small ones with empty disks to larger ones, and from prepared positions.

use explore::{Bounds, Cluster, Mistakes, Progress, Start};
use raft_core::{Edits, Features, Instant};

use crate::positions::POSITIONS;

/// One search.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rung {
    from: Origin,
    pub(crate) bounds: Bounds,
    /// The most [`work`], in millions.
    pub(crate) work_max: u64,
}

#[derive(Clone, Copy, Debug)]
enum Origin {
    /// So many nodes with empty disks.
    Empty(u8),
    /// The position with this number.
    Position(usize),
}

const SMALL: Bounds = Bounds {
    terms: 2,
    commands: 0,
    messages: 1,
    writes: 0,
    crashes: 0,
    wipes: 0,
    changes: 0,
    transfers: 0,
};

const fn rung(from: Origin, bounds: Bounds, work_max: u64) -> Rung {
    Rung { from, bounds, work_max }
}

/// The searches that take a moment each. They find the shortest runs.
pub(crate) const FIRST_RUNGS: [Rung; 3] = [
    rung(Origin::Empty(3), SMALL, 4),
    rung(Origin::Empty(3), Bounds { commands: 1, ..SMALL }, 12),
    rung(
        Origin::Empty(3),
        Bounds {
            terms: 1,
            writes: 1,
            crashes: 1,
            ..SMALL
        },
        4,
    ),
];

/// The searches that can take seconds.
pub(crate) const LATER_RUNGS: [Rung; 6] = [
    rung(Origin::Empty(3), Bounds { terms: 3, ..SMALL }, 25),
    rung(
        Origin::Empty(3),
        Bounds {
            writes: 1,
            crashes: 1,
            ..SMALL
        },
        25,
    ),
    rung(
        Origin::Empty(3),
        Bounds {
            messages: 2,
            commands: 1,
            ..SMALL
        },
        25,
    ),
    rung(Origin::Empty(4), Bounds { messages: 2, ..SMALL }, 25),
    rung(Origin::Position(0), SMALL, 15),
    rung(
        Origin::Position(1),
        Bounds {
            terms: 1,
            commands: 1,
            messages: 2,
            ..SMALL
        },
        70,
    ),
];

/// Returns the work of a search so far, in steps between states. A step of the core takes about fifty times as long as one of these.
pub(crate) fn work(progress: &Progress) -> u64 {
    progress.transitions + 50 * progress.real_steps
}

impl Rung {
    /// Returns the first state, unless the edited nodes do harm on their way to it.
    pub(crate) fn start(&self, edits: &Edits) -> Option<Start> {
        match self.from {
            Origin::Empty(nodes) => {
                let cluster = Cluster {
                    nodes,
                    spares: 0,
                    features: Features::NONE,
                    snapshot_after: None,
                    is_unsure: false,
                };
                Start::edited(cluster, Mistakes::default(), edits).ok()
            }
            Origin::Position(number) => {
                let (scenario, _) = (POSITIONS[number].plan)().carry_out(edits);
                let end = scenario.moves.last().map_or(Instant(0), |(at, _)| *at);
                Start::saved(scenario, end, Mistakes::default()).ok()
            }
        }
    }

    /// Returns where it begins.
    pub(crate) fn name(&self) -> String {
        match self.from {
            Origin::Empty(nodes) => format!("{nodes} empty nodes"),
            Origin::Position(number) => POSITIONS[number].name.to_owned(),
        }
    }
}
