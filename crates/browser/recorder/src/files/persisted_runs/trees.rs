//! Groups the runs that are saved into trees. Each tree becomes one run file.

use std::collections::{BTreeMap, BTreeSet};

use page_protocol::{LIVE, RunId};
use raft_core::Instant;

use crate::recording::Recording;
use crate::run::Run;

/// How much of the live run is saved before the first of its branches and notes, and after the last one, in microseconds.
const BEFORE_US: u64 = 10_000_000;
const BEHIND_US: u64 = 2_500_000;

/// A root with all branches that continue from it. It has the properties that make the recorder save it again when they change.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Tree {
    pub(super) root: RunId,
    /// The first and the last saved instant of the root.
    pub(super) ends: [Instant; 2],
    /// The instants of the root at which it has a note or a branch, or got its name.
    pub(super) used: BTreeSet<Instant>,
    pub(super) runs: Vec<SavedState>,
}

/// The saved properties of a run in a tree.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct SavedState {
    pub(super) id: RunId,
    name: String,
    acts: usize,
    end: Instant,
    notes: BTreeMap<Instant, String>,
}

/// Reports whether a run is saved with its node inputs. A branch is, if it leads to the live run and its parent was deleted.
fn is_root(recording: &Recording, run: &Run) -> bool {
    let has_parent = run.branched_from.is_some_and(|(parent, _)| recording.runs.contains_key(&parent));
    run.branch.is_none() || !has_parent
}

/// Returns a root and all branches that continue from it, each after the run that it continues from.
pub(super) fn with_branches<'a>(recording: &'a Recording, root: &'a Run) -> Vec<&'a Run> {
    let mut tree = vec![root];
    // A branch always has a higher number than the branch that it continues from.
    for run in recording.runs.values().filter(|run| run.branch.is_some()) {
        if run.branched_from.is_some_and(|(parent, _)| tree.iter().any(|known| known.id == parent)) {
            tree.push(run);
        }
    }
    tree
}

/// Returns everything that has to be saved. The live run is included only if it has branches, notes or a name of its own.
pub(super) fn trees_of(recording: &Recording, lesson_start: Option<RunId>) -> Vec<Tree> {
    let mut roots: Vec<&Run> = recording.runs.values().collect();
    roots.retain(|run| is_root(recording, run) && Some(run.id) != lesson_start);
    // A root comes after the run that it continues from. The live run can continue from any, so it comes last.
    roots.sort_by_key(|run| (run.id == LIVE, run.id));
    roots.into_iter().filter_map(|root| tree_of(recording, root)).collect()
}

fn tree_of(recording: &Recording, root: &Run) -> Option<Tree> {
    let runs = with_branches(recording, root);
    // A person who only watches the link to an episode has nothing to save.
    let is_only_watched =
        |run: &&Run| run.linked.is_some() && !run.is_acted_on && run.renamed_at.is_none() && run.notes.is_empty();
    // A saved run would use up the person's room at their next visit.
    let is_recomputable = |run: &&Run| run.is_recomputable() || run.is_empty_start();
    if runs.iter().all(is_only_watched) || runs.iter().all(is_recomputable) {
        return None;
    }
    let forks = runs.iter().filter_map(|run| run.branched_from).filter(|(parent, _)| *parent == root.id);
    let mut used: BTreeSet<Instant> = root.notes.keys().copied().chain(forks.map(|(_, at)| at)).collect();
    let mut ends = [Instant(0), Instant::NEVER];
    if root.id == LIVE {
        used.extend(root.renamed_at);
        ends = [
            Instant(used.first()?.0.saturating_sub(BEFORE_US)),
            Instant(used.last()?.0.saturating_add(BEHIND_US)).min(recording.end_of(root)),
        ];
    }
    let saved_state = |run: &&Run| SavedState {
        id: run.id,
        name: run.name.clone(),
        acts: run.branch.as_ref().map_or(0, |branch| branch.acts.len()),
        end: if run.id == LIVE { ends[1] } else { run.end() },
        notes: run.notes.clone(),
    };
    Some(Tree { root: root.id, ends, used, runs: runs.iter().map(saved_state).collect() })
}
