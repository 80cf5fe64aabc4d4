//! The vertical positions of the rows.

use raft_core::NodeId;

/// The position where row names end and time begins, in pixels. In pictures narrower than `NARROW`, there is only room
/// for the nodes' numbers.
pub const LEFT: f64 = 84.0;
const LEFT_NARROW: f64 = 38.0;
const NARROW: f64 = 520.0;
/// The free space at the right edge, in pixels.
pub const RIGHT: f64 = 14.0;
/// The most rows for client operations. Operations without a place there are only counted.
const CLIENT_ROWS_MAX: usize = 3;
/// The number of rows for faults.
pub(crate) const FAULT_ROWS: usize = 2;
/// The height of a row of client operations, in pixels.
pub(crate) const CLIENT_ROW: f64 = 19.0;
/// The height of a row of faults, in pixels.
pub(crate) const FAULT_ROW: f64 = 14.0;
/// The height of the overview, in which every run has a row, in pixels.
pub const OVERVIEW: f64 = 36.0;

const AXIS: f64 = 20.0;
const TERM: f64 = 22.0;
/// The least, the usual and the greatest height of a lane, in pixels. In higher lanes, arrows would be too steep to follow.
const LANE_MIN: f64 = 15.0;
const LANE: f64 = 24.0;
const LANE_MAX: f64 = 110.0;
const HEARTBEATS: f64 = 16.0;
const VIOLATIONS: f64 = 13.0;

/// Returns the position where time begins in a picture of this width.
pub(crate) fn left_in(width: f64) -> f64 {
    if width < NARROW { LEFT_NARROW } else { LEFT }
}

/// The rows, as distances from the top in pixels.
#[derive(Clone, Debug)]
pub struct Layout {
    /// The top of the axis lines.
    pub axis: f64,
    /// The row of terms.
    pub term: f64,
    /// The first row of client operations.
    pub clients: f64,
    /// The row of heartbeats.
    pub heartbeats: f64,
    /// The first row of faults.
    pub faults: f64,
    /// The row of violated guarantees.
    pub violations: f64,
    /// The height of the whole picture.
    pub height: f64,
    /// The number of rows for client operations.
    pub(crate) client_rows: usize,
    members: Vec<NodeId>,
    first_lane: f64,
    pub(crate) lane_height: f64,
}

impl Layout {
    /// Creates rows of the usual height.
    pub fn new(members: &[NodeId]) -> Layout {
        Layout::with_lanes(members, LANE, 1)
    }

    /// Creates rows with the thinnest lanes.
    pub fn squeezed(members: &[NodeId]) -> Layout {
        Layout::with_lanes(members, LANE_MIN, 1)
    }

    /// Creates rows that fill this height, in pixels. Client operations get what they need first, and the lanes share the rest.
    /// A height of 0 is unknown, and gives the usual rows.
    pub fn filling(members: &[NodeId], height_px: f64) -> Layout {
        let more_px = if height_px > 0.0 { height_px - Layout::new(members).height } else { 0.0 };
        let more_rows = ((more_px / CLIENT_ROW) as usize).min(CLIENT_ROWS_MAX - 1);
        let more_lane = (more_px - more_rows as f64 * CLIENT_ROW) / members.len().max(1) as f64;
        Layout::with_lanes(members, (LANE + more_lane).clamp(LANE_MIN, LANE_MAX), 1 + more_rows)
    }

    fn with_lanes(members: &[NodeId], lane_height: f64, client_rows: usize) -> Layout {
        let axis = OVERVIEW + AXIS;
        let term = axis + 4.0;
        let clients = term + TERM;
        let lanes = clients + client_rows as f64 * CLIENT_ROW + 4.0;
        let heartbeats = lanes + members.len() as f64 * lane_height + 6.0;
        let faults = heartbeats + HEARTBEATS;
        let violations = faults + FAULT_ROWS as f64 * FAULT_ROW + 2.0;
        Layout {
            axis,
            term,
            clients,
            heartbeats,
            faults,
            violations,
            height: violations + VIOLATIONS + 4.0,
            client_rows,
            members: members.to_vec(),
            first_lane: lanes + lane_height / 2.0,
            lane_height,
        }
    }

    /// Returns the same rows with this much room between the overview and the axis, in pixels.
    pub(crate) fn lowered(self, px: f64) -> Layout {
        Layout {
            axis: self.axis + px,
            term: self.term + px,
            clients: self.clients + px,
            heartbeats: self.heartbeats + px,
            faults: self.faults + px,
            violations: self.violations + px,
            height: self.height + px,
            first_lane: self.first_lane + px,
            ..self
        }
    }

    /// Returns the members from top to bottom.
    pub fn members(&self) -> &[NodeId] {
        &self.members
    }

    /// Returns the node whose lane is at this height.
    pub fn node_at(&self, y: f64) -> Option<NodeId> {
        let near = |node: &NodeId| (self.lane(*node) - y).abs() <= self.lane_height / 2.0;
        self.members.iter().copied().find(near)
    }

    /// Returns the middle of a node's lane.
    pub fn lane(&self, node: NodeId) -> f64 {
        let row = self.members.iter().position(|&member| member == node).unwrap_or(0);
        self.first_lane + row as f64 * self.lane_height
    }
}
