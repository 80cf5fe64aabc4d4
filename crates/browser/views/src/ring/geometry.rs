//! Where the nodes of the ring are, and how large.

use std::f64::consts::{PI, TAU};

use js_sys::Math;
use raft_core::NodeId;

/// The height of the stage as a part of its width.
pub(crate) const ASPECT: f64 = 400.0 / 430.0;
/// The radius of the ring as a part of the stage's width.
pub(crate) const RADIUS: f64 = 0.335;
/// With more nodes than this, they are drawn smaller.
pub(crate) const LARGE_MAX: usize = 6;
/// With more nodes than this, each is a dot, because there is no room for links and texts.
pub(crate) const DRAWN_MAX: usize = 15;

/// Returns the radius of a node as a part of the stage's width.
pub fn node_radius(count: usize) -> f64 {
    match count {
        0..=LARGE_MAX => 0.074,
        7..=9 => 0.055,
        10..=DRAWN_MAX => 0.042,
        // Half of the distance to the next node.
        _ => 0.5 * PI * RADIUS / count as f64,
    }
}

/// Returns the centre of a node as parts of the stage's width.
pub fn centre_of(id: NodeId, count: usize) -> (f64, f64) {
    if count == 1 {
        return (0.5, ASPECT / 2.0);
    }
    around(angle_of(f64::from(id.0), count), RADIUS, count)
}

/// Returns the direction from the middle to the node with this number, in radians. A number with a half names a gap.
pub(crate) fn angle_of(number: f64, count: usize) -> f64 {
    -PI / 2.0 + TAU * (number - 1.0) / count as f64
}

/// Returns the place in this direction and at this distance from the middle, as parts of the stage's width.
pub(crate) fn around(angle: f64, radius: f64, count: usize) -> (f64, f64) {
    // With an even number, one node is at the very bottom, and its text needs room below it.
    let (middle, half_height) = if count.is_multiple_of(2) && count < 10 {
        (0.5 * ASPECT - 0.025, radius - 0.005)
    } else {
        (0.5 * ASPECT + 0.01, radius)
    };
    (0.5 + radius * Math::cos(angle), middle + half_height * Math::sin(angle))
}
