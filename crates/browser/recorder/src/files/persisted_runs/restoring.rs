//! Restores the runs of the last visit, and sets those aside that do not fit or cannot be read.

use std::rc::Rc;

use page_protocol::{ConfirmableAction, LIVE, RunId};

use super::PersistedRuns;
use super::packing::TreeFile;
use super::trees::{trees_of, with_branches};
use crate::files::RunFiles;
use crate::files::opening::runs_of_file;
use crate::recording::{RUNS_MAX, Recording};
use crate::run::{LIVE_NAME, Run};
use crate::run_file::visit::{self, KeptRoot, VISIT_BYTES_MAX};
use crate::run_file::{self, RunFileError};
use crate::task::{Task, Yielder};

/// The maximum number of runs after a reload. A full page comes back with more than [`RUNS_MAX`]: its live run becomes a run of its own, and
/// neither a lesson nor the link in the address has asked for room.
const RESTORED_MAX: usize = 2 * RUNS_MAX;
/// The name of a run that was live on an earlier visit.
const EARLIER_NAME: &str = "Earlier visit";

/// The runs of the last visit.
pub(super) struct Reopened {
    saved: Vec<KeptRoot>,
    /// For each saved root, the root and its branches, or nothing if they are not restored. All runs are numbered from 0.
    runs: Vec<Vec<Run>>,
    /// Whether some are not restored because there are too many.
    lacks_room: bool,
    /// For each saved root, why it cannot be read, if it cannot.
    failures: Vec<Option<RunFileError>>,
}

impl RunFiles {
    /// Starts to restore the runs of the last visit. `files` has the contents of both files, as far as they exist.
    pub(crate) fn restore_earlier_runs(&mut self, recording: &mut Recording, files: Vec<Vec<u8>>) {
        let persisted = &mut self.persisted_runs;
        let newest = files.iter().filter_map(|file| visit::read(file)).max_by_key(|(number, _)| *number);
        let (number, saved) = newest.unwrap_or_else(|| (0, set_aside(files)));
        if saved.is_empty() && number == 0 {
            persisted.is_open = true;
            return;
        }
        persisted.number = number;
        persisted.on_disk = number;
        let room = RESTORED_MAX.saturating_sub(recording.runs.len());
        let task =
            Task::new("the runs of your last visit", |yielder| async move { reopen(saved, room, &yielder).await });
        persisted.opening = Some(task);
    }

    /// Asks a person whether to delete the saved runs that cannot be read, if there are any.
    pub(crate) fn ask_delete_unreadable_runs(&self, recording: &mut Recording) {
        self.persisted_runs.offer_deletion(recording);
    }

    /// Deletes the saved runs that cannot be read. Those that only lack room stay.
    pub(crate) fn delete_unreadable_runs(&mut self, recording: &mut Recording) {
        let persisted = &mut self.persisted_runs;
        let stays = Vec::from_iter(persisted.is_unreadable.iter().map(|is_unreadable| !is_unreadable));
        persisted.is_outdated |= stays.contains(&false);
        persisted.unrestored = selection(&persisted.unrestored, &stays);
        persisted.is_unreadable = vec![false; persisted.unrestored.len()];
        recording.rollback.confirmation = None;
        recording.view.panel_is_stale = true;
    }
}

impl PersistedRuns {
    fn offer_deletion(&self, recording: &mut Recording) {
        if self.is_unreadable.contains(&true) {
            let text = "Delete the saved runs that cannot be read? This cannot be undone.";
            recording.ask(ConfirmableAction::DeleteUnreadableRuns, text.to_owned());
        }
    }

    /// Adds the restored runs to those of this visit.
    pub(super) fn add_earlier_runs(
        &mut self,
        recording: &mut Recording,
        reopened: Reopened,
        lesson_start: Option<RunId>,
    ) {
        self.is_open = true;
        let is_unrestored: Vec<bool> = reopened.runs.iter().map(Vec::is_empty).collect();
        self.unrestored = selection(&reopened.saved, &is_unrestored);
        let failures = reopened.failures.iter().zip(&is_unrestored);
        let of_unrestored = failures.filter(|(_, is_unrestored)| **is_unrestored);
        self.is_unreadable = of_unrestored.map(|(why, _)| why.is_some()).collect();
        let first = recording.next_run;
        recording.next_run += reopened.runs.iter().map(Vec::len).sum::<usize>() as u32;
        let is_opened = |run: &&Run| run.branch.is_none() && run.id != LIVE && Some(run.id) != lesson_start;
        let mut opened: Vec<RunId> = recording.runs.values().filter(is_opened).map(|run| run.id).collect();
        let mut files = Vec::new();
        for (mut runs, saved) in reopened.runs.into_iter().zip(reopened.saved) {
            for run in &mut runs {
                run.id.0 += first;
                if let Some((parent, _)) = &mut run.branched_from {
                    parent.0 += first;
                }
            }
            let Some(root) = runs.first().map(|run| run.id) else {
                continue;
            };
            // The link in the page's address opens the same runs with every reload.
            if let Some(position) = opened.iter().position(|root| are_equal(recording, *root, &runs)) {
                let root = opened.remove(position);
                take_names_and_notes(recording, root, runs);
                files.push((root, saved.file));
            } else {
                insert(recording, runs);
                files.push((root, saved.file));
            }
        }
        // Runs that were started in the meantime are not on the disk yet.
        for tree in trees_of(recording, lesson_start) {
            if let Some((_, bytes)) = files.iter_mut().find(|(root, _)| *root == tree.root) {
                self.written.push(tree.clone());
                self.files.push(TreeFile {
                    root: Rc::clone(&recording.runs[&tree.root].identity),
                    tree,
                    bytes: Rc::new(std::mem::take(bytes)),
                });
            }
        }
        if reopened.lacks_room {
            recording.notify(
                "The oldest runs of your earlier visits do not fit. They stay saved, and a reload restores them when there is room."
                    .to_owned(),
            );
        }
        match reopened.failures.into_iter().flatten().next_back() {
            // Only a file that was set aside is no run file.
            Some(RunFileError::Foreign) => recording
                .notify("The file with the runs of an earlier visit cannot be read. It stays saved.".to_owned()),
            Some(why) => {
                recording.notify(format!("Some runs of your last visit cannot be restored: {why}. They stay saved."))
            }
            None => {}
        }
        if recording.rollback.confirmation.is_none() {
            self.offer_deletion(recording);
        }
        recording.view.is_stale = true;
    }
}

/// Returns unreadable files of a visit as roots, so that each later file keeps their bytes.
///
/// They are two copies of one visit. The shorter one is left out if both do not fit.
fn set_aside(mut files: Vec<Vec<u8>>) -> Vec<KeptRoot> {
    files.retain(|file| !file.is_empty());
    files.sort_by_key(|file| std::cmp::Reverse(file.len()));
    if files.iter().map(Vec::len).sum::<usize>() > VISIT_BYTES_MAX {
        files.truncate(1);
    }
    let root = |file| KeptRoot { branched_from: None, file };
    files.into_iter().map(root).collect()
}

fn insert(recording: &mut Recording, runs: Vec<Run>) {
    for mut run in runs {
        if run.name == LIVE_NAME {
            run.name = unused_name(recording, EARLIER_NAME);
        }
        recording.runs.insert(run.id, run);
    }
}

fn unused_name(recording: &Recording, name: &str) -> String {
    let names = (2..).map(|number| format!("{name} {number}"));
    let mut names = std::iter::once(name.to_owned()).chain(names);
    let is_unused = |name: &String| recording.runs.values().all(|run| run.name != *name);
    names.find(is_unused).unwrap_or_default()
}

/// Reports whether an open root and its branches end as these runs do.
fn are_equal(recording: &Recording, root: RunId, runs: &[Run]) -> bool {
    let final_state = |run: &Run| (run.end(), run.checked_run.tape.cluster_at(run.end()).hash());
    let tree = with_branches(recording, &recording.runs[&root]);
    tree.len() == runs.len() && tree.into_iter().map(final_state).eq(runs.iter().map(final_state))
}

/// Gives an open root and its branches the names and notes of their saved copies.
fn take_names_and_notes(recording: &mut Recording, root: RunId, copies: Vec<Run>) {
    let tree = with_branches(recording, &recording.runs[&root]);
    let ids: Vec<RunId> = tree.into_iter().map(|run| run.id).collect();
    for (id, copy) in ids.into_iter().zip(copies) {
        if let Some(run) = recording.runs.get_mut(&id) {
            run.notes.extend(copy.notes);
            if copy.name != run.name && copy.name != LIVE_NAME {
                run.name = copy.name;
                run.renamed_at = Some(run.end());
            }
        }
    }
}

/// Returns the chosen roots as a list of their own. A root still continues from another one if both are chosen.
fn selection(roots: &[KeptRoot], is_chosen: &[bool]) -> Vec<KeptRoot> {
    let chosen: Vec<usize> = (0..roots.len()).filter(|position| is_chosen[*position]).collect();
    let renumbered = |position: &usize| {
        let mut root = roots[*position].clone();
        root.branched_from = root.branched_from.and_then(|(parent, run, at)| {
            let parent = chosen.binary_search(&(parent as usize)).ok()?;
            Some((parent as u32, run, at))
        });
        root
    };
    chosen.iter().map(renumbered).collect()
}

/// Chooses the roots that fit, the newest first. `counts` has the number of runs of each. Roots that continue from each other stay together.
fn fitting(roots: &[KeptRoot], counts: &[usize], mut room: usize) -> Vec<bool> {
    // A family has the position of its first root.
    let mut families: Vec<usize> = Vec::new();
    let mut sizes = vec![0; roots.len()];
    for (position, root) in roots.iter().enumerate() {
        let parent = root.branched_from.and_then(|(parent, ..)| families.get(parent as usize));
        let family = parent.copied().unwrap_or(position);
        families.push(family);
        sizes[family] += counts[position];
    }
    let mut fits = vec![false; roots.len()];
    for &family in families.iter().rev() {
        if !fits[family] && sizes[family] <= room {
            fits[family] = true;
            room -= sizes[family];
        }
    }
    families.into_iter().map(|family| fits[family]).collect()
}

/// Rebuilds the runs of the last visit. `room` is the number of runs that fit.
async fn reopen(saved: Vec<KeptRoot>, room: usize, yielder: &Yielder) -> Reopened {
    let mut failures = Vec::from_iter(saved.iter().map(|_| None));
    let mut files = Vec::new();
    for (root, failure) in saved.iter().zip(&mut failures) {
        let file = run_file::read_in_steps(&root.file, yielder).await;
        files.push(file.map_err(|why| *failure = Some(why)).ok());
    }
    let counts: Vec<usize> =
        files.iter().map(|file| file.as_ref().map_or(0, |file| 1 + file.head.branches.len())).collect();
    let fits = fitting(&saved, &counts, room);
    let mut all: Vec<Vec<Run>> = Vec::new();
    let mut count = 0;
    for ((root, file), fits) in saved.iter().zip(files).zip(&fits) {
        let before = root.branched_from.and_then(|(root, position, at)| {
            let run = all.get(root as usize)?.get(position.0 as usize)?;
            Some((run, at))
        });
        let mut runs = Vec::new();
        if *fits && let Some(file) = file {
            match runs_of_file(&file, before, room, yielder).await {
                Ok(opened) => runs = opened.runs,
                Err(why) => failures[all.len()] = Some(why),
            }
        }
        for run in &mut runs {
            run.id.0 += count;
            // The first run continues from a run of another root, which already has its final number.
            if run.branch.is_some()
                && let Some((parent, _)) = &mut run.branched_from
            {
                parent.0 += count;
            }
        }
        count += runs.len() as u32;
        all.push(runs);
    }
    Reopened { saved, runs: all, lacks_room: fits.contains(&false), failures }
}
