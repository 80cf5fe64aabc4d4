//! Calculates the points of arrow heads, crosses, bars and directions, and counts things in bins.

use crate::surface::Line;

/// Returns the number of things in each bin. `before` returns how many things precede a bin.
pub(super) fn densities(bins: usize, before: impl Fn(usize) -> usize) -> Vec<usize> {
    let mut counts = Vec::with_capacity(bins);
    let mut last = before(0);
    for bin in 1..=bins {
        let next = before(bin);
        counts.push(next.saturating_sub(last));
        last = next;
    }
    counts
}

/// Returns the corners of a polygon that looks like a circle.
pub(super) fn circle(x: f64, y: f64, radius: f64) -> [(f64, f64); 20] {
    std::array::from_fn(|corner| {
        let angle = corner as f64 / 20.0 * std::f64::consts::TAU;
        (x + radius * angle.cos(), y + radius * angle.sin())
    })
}

/// Returns the sides of a polygon.
pub(super) fn sides(corners: &[(f64, f64)]) -> impl Iterator<Item = Line> {
    let next = corners.iter().cycle().skip(1);
    corners.iter().zip(next).map(|(from, to)| [from.0, from.1, to.0, to.1])
}

pub(super) fn head([x0, y0, x1, y1]: Line) -> [(f64, f64); 3] {
    let (ux, uy, _) = direction((x0, y0), (x1, y1));
    let (back, across) = (6.4, 2.7);
    [
        (x1, y1),
        (x1 - back * ux - across * uy, y1 - back * uy + across * ux),
        (x1 - back * ux + across * uy, y1 - back * uy - across * ux),
    ]
}

/// Returns the cross that marks a lost message.
pub(super) fn cross([_, _, x, y]: Line) -> [Line; 2] {
    const ARM: f64 = 3.5;
    [[x - ARM, y - ARM, x + ARM, y + ARM], [x + ARM, y - ARM, x - ARM, y + ARM]]
}

/// Returns the bar that marks a message at a cut link.
pub(super) fn barrier([x0, y0, x1, y1]: Line) -> Line {
    const ARM: f64 = 5.0;
    let (ux, uy, _) = direction((x0, y0), (x1, y1));
    [x1 - ARM * uy, y1 + ARM * ux, x1 + ARM * uy, y1 - ARM * ux]
}

/// Returns the direction between two points, with length 1, and their distance.
pub(super) fn direction(from: (f64, f64), to: (f64, f64)) -> (f64, f64, f64) {
    let (dx, dy) = (to.0 - from.0, to.1 - from.1);
    let length = (dx * dx + dy * dy).sqrt().max(1e-6);
    (dx / length, dy / length, length)
}
