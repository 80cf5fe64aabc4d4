//! Saves the history before a rollback, so that a file has all that the story of the live run tells.
//!
//! A rollback begins a new run. The file has each run before it as a section of its own, up to the instant at which the next one continues.

use raft_core::Instant;

use super::saved_runs::{end_branches, saved_tree, with_ancestors, with_senders};
use crate::recording::Recording;
use crate::run::Run;
use crate::run_file::{BRANCHES_MAX, EARLIER_MAX, RUN_BYTES_MAX, SavedRun};

/// The earlier sections of a file, the latest first.
#[derive(Default)]
pub(super) struct EarlierRuns {
    pub(super) sections: Vec<SavedRun>,
    /// The instant before which the history is left out, or 0.
    pub(super) begins: Instant,
}

/// Returns the sections that lead to the saved instant of a run. With `None` for `saved`, there is no room for any.
pub(super) fn earlier_runs(recording: &Recording, run: &Run, at: Instant, saved: Option<&SavedRun>) -> EarlierRuns {
    let mut earlier = EarlierRuns::default();
    let shown = if run.branch.is_some() { run } else { recording.run_at(run, at) };
    let Some(mut root) = with_ancestors(recording, shown).map(|runs| runs[0]) else {
        return earlier;
    };
    if root.branch.is_some() {
        return earlier;
    }
    while recording.first_known(root) < root.first()
        && let Some((section, first)) = section_before(recording, root)
    {
        earlier.sections.push(section);
        if !saved.is_some_and(|saved| fit(saved, &earlier.sections)) {
            earlier.sections.pop();
            earlier.begins = root.left();
            break;
        }
        root = first;
    }
    earlier
}

/// Returns the section from which a run continues, and the first run of this section.
fn section_before<'a>(recording: &'a Recording, next: &'a Run) -> Option<(SavedRun, &'a Run)> {
    let (last, left) = recording.lineage(next, Instant::NEVER).nth(1)?;
    if recording.has_lost_its_root(last) {
        return None;
    }
    let runs = with_ancestors(recording, last)?;
    let ends: Vec<Instant> = runs[1..].iter().map(|run| run.left()).chain([left]).collect();
    let inputs = [Instant(0), with_senders(runs[0], ends[0])];
    let mut saved = saved_tree(recording, &runs, (last.id, left), inputs);
    saved.head.notes.retain(|(at, _)| *at <= ends[0]);
    end_branches(&mut saved, &ends[1..]);
    for branch in &mut saved.head.branches {
        branch.notes.retain(|(at, _)| *at <= branch.end);
    }
    Some((saved, runs[0]))
}

/// Reports whether a reader can keep all these sections whole. They share its memory, and a tape takes more of it than its inputs.
fn fit(saved: &SavedRun, earlier: &[SavedRun]) -> bool {
    let all = || earlier.iter().chain([saved]);
    let runs: usize = all().map(|section| 1 + section.head.branches.len()).sum();
    let bytes_max = RUN_BYTES_MAX / 2 / (earlier.len() + 1);
    earlier.len() <= EARLIER_MAX
        && runs <= BRANCHES_MAX
        && all().all(|section| !section.is_scenario() && section.bytes() <= bytes_max)
}
