//! Where the walls of a cut stand in the ring.

use std::f64::consts::PI;

use js_sys::Math;
use model::state::ring::cuts::Group;
use raft_core::NodeId;

use super::geometry::{RADIUS, angle_of, around, node_radius};

/// How far from the middle a wall ends, as a part of the stage's width.
const OUTSIDE: f64 = 0.58;

/// The geometry of the wall around a group of nodes.
pub(crate) trait Wall {
    /// Returns the direction of its middle, and half of the angle that it takes.
    fn angles(self) -> (f64, f64);

    /// Returns how far from the middle of the ring its wall passes. It stays clear of the nodes.
    fn depth(self) -> f64;

    /// Reports whether a place outside of the ring is behind its wall.
    fn has_outside(self, place: (f64, f64)) -> bool;

    /// Returns the part of the way from one node to another after which its wall stands, if it is between them.
    fn crossing(self, from: NodeId, to: NodeId) -> Option<f64>;
}

impl Wall for Group {
    fn angles(self) -> (f64, f64) {
        let middle = self.first as f64 + (self.length - 1) as f64 / 2.0;
        (angle_of(middle, self.count), PI * self.length as f64 / self.count as f64)
    }

    fn depth(self) -> f64 {
        let between_nodes = RADIUS * Math::cos(PI / self.count as f64) * Math::cos(self.angles().1);
        between_nodes.min(RADIUS - 2.0 * node_radius(self.count))
    }

    fn has_outside(self, (x, y): (f64, f64)) -> bool {
        let (middle, (direction, half)) = (around(0.0, 0.0, self.count), self.angles());
        Math::cos(Math::atan2(y - middle.1, x - middle.0) - direction) > Math::cos(half)
    }

    fn crossing(self, from: NodeId, to: NodeId) -> Option<f64> {
        let behind_wall = |id: NodeId| {
            let turn = angle_of(f64::from(id.0), self.count) - self.angles().0;
            RADIUS * Math::cos(turn) - self.depth()
        };
        let is_between = self.separates(from, to);
        let (from, to) = (behind_wall(from), behind_wall(to));
        // In a large ring, the wall bends around the nearest neighbours.
        is_between.then(|| if from * to < 0.0 { from / (from - to) } else { 0.5 })
    }
}

/// Reports whether no wall stands between two places outside of the ring.
pub(crate) fn are_on_one_side(walls: &[Group], one: (f64, f64), other: (f64, f64)) -> bool {
    (walls.iter()).all(|wall| wall.has_outside(one) == wall.has_outside(other))
}

/// Returns the wall around a group as a path of SVG; with `is_closed`, the ground behind the wall.
pub fn outline(group: Group, is_closed: bool) -> String {
    let (middle, half) = group.angles();
    let at = |angle: f64, radius: f64| {
        let (x, y) = around(angle, radius, group.count);
        format!("{x:.3} {y:.3}")
    };
    let bend = (group.depth() / Math::cos(half)).clamp(0.1, RADIUS);
    let (from, to) = (middle - half, middle + half);
    let inside = [at(from, bend), at(middle, group.depth()), at(to, bend)];
    let wall = format!("M{}Q{} {}Q{} {}", at(from, OUTSIDE), inside[0], inside[1], inside[2], at(to, OUTSIDE));
    if is_closed {
        format!("{wall}A{OUTSIDE} {OUTSIDE} 0 {} 0 {}Z", u8::from(half > PI / 2.0), at(from, OUTSIDE))
    } else {
        wall
    }
}
