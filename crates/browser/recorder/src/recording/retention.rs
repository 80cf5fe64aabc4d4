//! Keeps all runs within their memory limits.
//!
//! The live run and all other runs together have the same limit. When a run exceeds its share, it drops its oldest part: tape, timeline and
//! client calls from the same instant on. The page shows from which second on a run is available, and an earlier instant is refused. A
//! branch keeps its own states when the part of its parent where it starts is dropped.
//!
//! `cargo run --release --package recorder --example memory` measures how much memory an operation takes.

use page_protocol::LIVE;
use raft_core::Instant;

use super::Recording;

impl Recording {
    /// Applies the memory limit. The person's runs, except the live one, get equal shares of theirs. A computed run
    /// takes nothing from them.
    pub(super) fn enforce_limit(&mut self) {
        let others = self.runs.len().saturating_sub(1);
        let computed = self.runs.values().filter(|run| run.is_recomputable()).count();
        for run in self.runs.values_mut().filter(|run| run.id != LIVE) {
            let shares = if run.is_recomputable() { others } else { others - computed };
            let bytes_max = self.bytes_max / shares;
            if run.bytes_max() > bytes_max {
                run.limit(bytes_max);
            }
        }
        self.leave_dropped_instant();
    }

    /// Shows the earliest available instant if the shown one was dropped.
    fn leave_dropped_instant(&mut self) {
        let Some(at) = self.view.at else { return };
        if self.why_dropped(at).is_some() {
            self.look(Some(self.first_known(self.run_shown())));
            // The text never changes, so the page shows it once, however often the shown instant moves.
            self.notify(
                "The shown instant is no longer available. The page now shows the earliest instant that is.".to_owned(),
            );
        }
    }

    /// Returns why an instant of the shown run cannot be shown, if it was dropped.
    pub(crate) fn why_dropped(&self, at: Instant) -> Option<String> {
        let run = self.run_shown();
        let first = self.first_known(run);
        // An opened run can start later without having dropped anything.
        let has_dropped = self.dropped_before(run) > Instant(0);
        (at < first && has_dropped).then(|| {
            let (at, first) = (at.0 as f64 / 1e6, first.0 as f64 / 1e6);
            format!(
                "{at:.3} s is no longer available: everything before {first:.3} s was dropped to stay within the memory limit."
            )
        })
    }
}
