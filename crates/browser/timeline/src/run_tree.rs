//! The rows of the runs above the timeline. All runs share one axis, and each branch starts where it leaves its parent.

use page_protocol::RunId;
use raft_core::Instant;

use crate::event_index::EventIndex;
use crate::layout::OVERVIEW;

/// The most runs that get a row.
pub const ROWS_MAX: usize = 5;
/// The free space above and below the rows, in pixels.
const MARGIN: f64 = 2.0;
/// The height of another run's row, and the most height for all other rows together, in pixels.
const ROW: f64 = 7.0;
const ROWS: f64 = 16.0;

/// The runs that have a row, and the time that they span together.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RunTree {
    /// The runs from top to bottom. Each branch is below its parent.
    pub runs: Vec<RunId>,
    /// The index of the shown run. Its row is higher and shows how much happened when.
    pub shown: usize,
    /// The instant at which the shown run leaves its parent.
    pub begins: Instant,
    /// The first and the last instant of all these runs.
    pub ends: (Instant, Instant),
}

impl RunTree {
    /// Reports whether there are other runs than the shown one.
    pub(crate) fn has_others(&self) -> bool {
        self.runs.len() > 1
    }

    /// Returns the first and the last instant of the axis. If the shown run is the only one, they are its own.
    pub(crate) fn span(&self, event_index: &EventIndex) -> (Instant, Instant) {
        if self.has_others() { self.ends } else { (event_index.first(), event_index.last()) }
    }

    fn row_px(&self) -> f64 {
        let others = self.runs.len().saturating_sub(1);
        ROW.min(ROWS / others.max(1) as f64)
    }

    /// Returns the top and the height of the shown run's row.
    pub(crate) fn row_shown(&self) -> [f64; 2] {
        let others = self.runs.len().saturating_sub(1) as f64;
        let top = MARGIN + self.shown as f64 * self.row_px();
        [top, OVERVIEW - 2.0 * MARGIN - others * self.row_px()]
    }

    /// Returns the middle of a run's row.
    pub(crate) fn middle(&self, position: usize) -> f64 {
        let [top, height] = self.row_shown();
        match position.checked_sub(self.shown) {
            None => MARGIN + (position as f64 + 0.5) * self.row_px(),
            Some(0) => top + height / 2.0,
            Some(below) => top + height + (below as f64 - 0.5) * self.row_px(),
        }
    }

    /// Returns the run whose row is at this height, unless it is the shown one.
    pub(crate) fn other_at(&self, y: f64) -> Option<RunId> {
        let near = |position: &usize| (self.middle(*position) - y).abs() <= self.row_px() / 2.0;
        let others = (0..self.runs.len()).filter(|position| *position != self.shown);
        others.into_iter().find(near).map(|position| self.runs[position])
    }
}
