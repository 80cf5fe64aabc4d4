//! Decides which places a hand-drawn line goes around.

/// A place as distances to the right and down, in any unit.
pub type Point = (f64, f64);

/// Reports whether a place lies inside a line whose ends are joined. An area that the line goes around twice counts as
/// outside.
pub fn is_around(line: &[Point], (x, y): Point) -> bool {
    let ends = line.iter().copied().zip(line.iter().copied().cycle().skip(1));
    // A ray to the right crosses the line an odd number of times if it starts inside.
    let crossed = ends.filter(|&((from_x, from_y), (to_x, to_y))| {
        (from_y > y) != (to_y > y) && x < from_x + (to_x - from_x) * (y - from_y) / (to_y - from_y)
    });
    crossed.count() % 2 == 1
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A shape with a bay that opens to the right between two arms.
    const BAY: [Point; 8] =
        [(0.0, 0.0), (9.0, 0.0), (9.0, 3.0), (3.0, 3.0), (3.0, 6.0), (9.0, 6.0), (9.0, 9.0), (0.0, 9.0)];

    #[test]
    fn a_line_is_around_what_it_encloses_and_not_around_its_bay() {
        for inside in [(1.0, 4.0), (8.0, 1.0), (8.0, 8.0)] {
            assert!(is_around(&BAY, inside), "{inside:?}");
        }
        for outside in [(6.0, 4.0), (-1.0, 4.0), (10.0, 1.0), (4.0, 10.0)] {
            assert!(!is_around(&BAY, outside), "{outside:?}");
        }
    }

    #[test]
    fn a_stroke_is_around_nothing() {
        for line in [&[][..], &[(1.0, 1.0)], &[(0.0, 0.0), (5.0, 5.0)]] {
            assert!(!is_around(line, (1.0, 1.0)));
            assert!(!is_around(line, (2.0, 3.0)));
        }
    }
}
