//! Selects the runs that are drawn above the timeline: the tree of all runs that are connected with the shown one.
//!
//! `timeline::paint_runs` draws them. If the tree has more runs than rows, those nearest to the shown run are drawn.

use std::collections::BTreeMap;
use std::iter;

use page_protocol::{FromRecorder, RunId, Tip};
use raft_core::Instant;
use timeline::{ROWS_MAX, RunLine, RunTree};

use crate::recording::{Recording, end_of};
use crate::run::Run;

impl Recording {
    /// Returns the tree of the shown run.
    pub(crate) fn tree(&self) -> RunTree {
        let shown = self.view.run;
        let parent = |id: &RunId| self.parent(*id);
        let root = iter::successors(Some(shown), parent).last().unwrap_or(shown);
        let mut runs = Vec::new();
        self.add_with_branches(root, &mut runs);
        let steps = |id: RunId| {
            let away = |from: RunId, to: RunId| iter::successors(Some(from), parent).position(|known| known == to);
            away(shown, id).or_else(|| away(id, shown)).unwrap_or(usize::MAX)
        };
        let mut nearest = runs.clone();
        nearest.sort_by_key(|id| steps(*id));
        nearest.truncate(ROWS_MAX);
        runs.retain(|id| nearest.contains(id));
        let known = || runs.iter().filter_map(|id| self.runs.get(id));
        RunTree {
            shown: runs.iter().position(|id| *id == shown).unwrap_or(0),
            begins: self.run_shown().left(),
            ends: (
                known().map(|run| self.first_known(run)).min().unwrap_or_default(),
                known().map(|run| self.end_of(run)).max().unwrap_or_default(),
            ),
            runs,
        }
    }

    /// Returns the run that a run continues from, unless it was deleted.
    fn parent(&self, id: RunId) -> Option<RunId> {
        let (parent, _) = self.runs.get(&id)?.branched_from?;
        (self.runs.contains_key(&parent) && !self.is_empty_start(parent)).then_some(parent)
    }

    fn add_with_branches(&self, id: RunId, runs: &mut Vec<RunId>) {
        runs.push(id);
        let branched_from = |run: &Run| Some((run.branched_from.filter(|(parent, _)| *parent == id)?.1, run.id));
        let mut branches: Vec<(Instant, RunId)> = self.runs.values().filter_map(branched_from).collect();
        branches.sort_unstable();
        for (_, branch) in branches {
            self.add_with_branches(branch, runs);
        }
    }

    /// Shows a run's name at this place of the timeline, in pixels.
    pub(crate) fn show_run_tip(&mut self, id: RunId, x: f64, y: f64) {
        let Some(run) = self.runs.get(&id) else { return };
        let when = run.branched_from.map(|(_, at)| format!("starts at {}", timeline::seconds(at)));
        let tip = Tip { title: run.name.clone(), when: when.unwrap_or_default(), x, y };
        self.out.push(FromRecorder::Tip(Some(tip)));
    }
}

/// Returns the runs of a tree in the form in which `timeline::paint_runs` draws them.
pub(crate) fn lines<'a>(runs: &'a BTreeMap<RunId, Run>, tree: &RunTree, now: Instant) -> Vec<RunLine<'a>> {
    let known = tree.runs.iter().filter_map(|id| runs.get(id));
    let line = |run: &'a Run| RunLine {
        event_index: &run.event_index,
        branched_from: run.branched_from.and_then(|(parent, at)| {
            let position = tree.runs.iter().position(|id| *id == parent)?;
            Some((position, at))
        }),
        end: end_of(run, now),
    };
    known.map(line).collect()
}
