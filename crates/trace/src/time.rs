//! Writes instants for people.

use raft_core::Instant;

/// Returns an instant to the nearest millisecond, such as `1.250 s`. The clock and the timeline both use it, so they agree.
pub fn seconds(at: Instant) -> String {
    let ms = at.0.saturating_add(500) / 1_000;
    format!("{}.{:03} s", ms / 1_000, ms % 1_000)
}
