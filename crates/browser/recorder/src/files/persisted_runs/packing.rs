//! Turns trees into run files, within a limit of bytes. A file gives way only to one that still has its branches and notes.
//!
//! A tree has several files if its early branches were saved, and later the run became too long for one file or dropped its beginning.

use std::rc::Rc;

use page_protocol::RunId;
use raft_core::Instant;

use super::trees::{Tree, with_branches};
use crate::files::saved_runs::saved_tree;
use crate::recording::Recording;
use crate::run::Run;
use crate::run_file::{self, SavedRun};
use crate::task::Yielder;

/// How much of the end of a run is saved, in microseconds. The next value is tried if the file is too large with the one before.
const ENDS_US: [u64; 3] = [u64::MAX, 60_000_000, 10_000_000];

/// The run file of a tree.
#[derive(Clone)]
pub(super) struct TreeFile {
    /// The part of the tree that the file has.
    pub(super) tree: Tree,
    /// The [`Run::identity`] of the root. A rollback changes its number.
    pub(super) root: Rc<()>,
    pub(super) bytes: Rc<Vec<u8>>,
}

impl TreeFile {
    /// Reports whether it has a branch or a note of a tree that a new part of this tree lacks.
    fn stays_beside(&self, part: &Tree, whole: &Tree) -> bool {
        let mut saved = self.tree.used.intersection(&whole.used);
        saved.any(|at| !part.used.contains(at))
    }

    /// Returns the number that a run has in the file.
    pub(super) fn number_of(&self, id: RunId) -> Option<RunId> {
        let position = self.tree.runs.iter().position(|run| run.id == id)?;
        Some(RunId(position as u32))
    }
}

/// How a tree becomes a file.
pub(super) struct Packing {
    tree: Tree,
    root: Rc<()>,
    /// Its last files, the oldest first. They stay if no attempt fits.
    previous: Vec<TreeFile>,
    /// The whole tree, then shorter parts of it. There are none if the tree has not changed.
    attempts: Vec<(Tree, SavedRun)>,
}

/// The files of all trees, in their order.
pub(super) struct Packed {
    pub(super) files: Vec<TreeFile>,
    /// Whether a run, a note or a change is missing from them.
    pub(super) is_partial: bool,
}

impl Packing {
    /// Collects the data for the file of a tree. `files` are those that were written last.
    pub(super) fn of(recording: &Recording, tree: &Tree, files: &[TreeFile]) -> Packing {
        let root = &recording.runs[&tree.root];
        let mut previous = files.to_vec();
        previous.retain(|file| Rc::ptr_eq(&file.root, &root.identity));
        let mut attempts = Vec::new();
        if previous.last().is_none_or(|file| file.tree != *tree) {
            let last = tree.ends[1].min(recording.end_of(root));
            let mut starts = Vec::from(ENDS_US.map(|us| Instant(last.0.saturating_sub(us)).max(tree.ends[0])));
            starts.dedup();
            attempts.extend(starts.into_iter().map(|from| attempt(recording, tree, from, &previous)));
        }
        Packing { tree: tree.clone(), root: Rc::clone(&root.identity), previous, attempts }
    }

    /// Returns the files of the tree: the first attempt that fits into so many bytes, after the previous files that it cannot replace.
    async fn into_files(self, room: usize, yielder: &Yielder) -> Vec<TreeFile> {
        for (part, saved) in self.attempts {
            let mut files = self.previous.clone();
            files.retain(|file| file.stays_beside(&part, &self.tree));
            if !files.is_empty() && part.used.is_empty() {
                continue;
            }
            if let Ok(bytes) = run_file::write_in_steps(saved, yielder, 1.0).await
                && length(&files) + bytes.len() <= room
            {
                files.push(TreeFile { tree: part, root: self.root, bytes: Rc::new(bytes) });
                return files;
            }
        }
        self.previous
    }
}

/// Returns the part of a tree from an instant of its root on, and the data for its file.
fn attempt(recording: &Recording, tree: &Tree, from: Instant, previous: &[TreeFile]) -> (Tree, SavedRun) {
    let root = &recording.runs[&tree.root];
    // A branch cannot be rebuilt without its start. It is left out, with everything that continues from it.
    let first = from.max(root.checked_run.tape.kept_from());
    let mut runs = vec![root];
    for run in with_branches(recording, root).into_iter().skip(1) {
        let has_start = |(parent, at): (RunId, Instant)| {
            (parent != root.id || at >= first) && runs.iter().any(|known| known.id == parent)
        };
        if run.branched_from.is_some_and(has_start) {
            runs.push(run);
        }
    }
    let mut part = tree.clone();
    part.used.retain(|at| *at >= first);
    // A reload would restore a branch twice if two files had it.
    let staying = previous.iter().filter(|file| file.stays_beside(&part, tree));
    let mut unchanged = Vec::from_iter(staying.flat_map(|file| &file.tree.runs[1..]));
    unchanged.retain(|saved| tree.runs.contains(saved));
    for position in (1..runs.len()).rev() {
        let id = runs[position].id;
        let is_child = |run: &&Run| run.branched_from.is_some_and(|(parent, _)| parent == id);
        if unchanged.iter().any(|saved| saved.id == id) && !runs.iter().any(is_child) {
            runs.remove(position);
        }
    }
    part.runs.retain(|saved| runs.iter().any(|run| run.id == saved.id));
    let until = tree.ends[1];
    let shown = (root.id, until.min(recording.end_of(root)));
    (part, saved_tree(recording, &runs, shown, [from, until]))
}

/// Returns the files of the trees. The previous files keep their space, and the newest tree is the first to get some of the rest.
pub(super) async fn pack(packings: Vec<Packing>, bytes_max: usize, yielder: &Yielder) -> Packed {
    let mut taken: usize = packings.iter().map(|packing| length(&packing.previous)).sum();
    let mut packed = Packed { files: Vec::new(), is_partial: false };
    for packing in packings.into_iter().rev() {
        let own = length(&packing.previous);
        taken -= own;
        let tree = packing.tree.clone();
        let files = packing.into_files(bytes_max.saturating_sub(taken).max(own), yielder).await;
        taken += length(&files);
        packed.is_partial |= !is_whole(&tree, &files);
        packed.files.splice(..0, files);
    }
    packed
}

fn length(files: &[TreeFile]) -> usize {
    files.iter().map(|file| file.bytes.len()).sum()
}

/// Reports whether some files have all runs and notes of a tree as they are, and no deleted branch.
fn is_whole(tree: &Tree, files: &[TreeFile]) -> bool {
    let parts = || files.iter().map(|file| &file.tree);
    let has_runs = tree.runs.iter().all(|run| parts().any(|part| part.runs.contains(run)));
    let has_instants = tree.used.iter().all(|at| parts().any(|part| part.used.contains(at)));
    let mut branches = parts().flat_map(|part| &part.runs[1..]);
    has_runs && has_instants && branches.all(|saved| tree.runs.iter().any(|run| run.id == saved.id))
}
