//! Turns runs into the data of files and links, and rebuilds runs from that data.
//!
//! A file contains the inputs of the first run's nodes, and for each branch only its start and its actions: everything else is rebuilt.

use std::collections::BTreeMap;

use page_protocol::RunId;
use raft_core::{Instant, NodeId};
use story::journal::just_before;
use trace::tape::TAPE_BYTES_MAX;

use crate::UNKNOWN_BUILD;
use crate::recording::{Recording, cut};
use crate::run::{GAP, Run};
use crate::run_file::episode_link::CLOCKS_APART_US;
use crate::run_file::{
    BRANCHES_MAX, CHECKING, Head, Journals, Opened, Root, RunFileError, RunFilePart, SavedBranch, SavedRun, Unanswered,
};
use crate::task::Yielder;

/// The maximum number of events that are run for all branches of a file together.
const BRANCH_EVENTS_MAX: u64 = 1_000_000;
/// The memory limit for the tapes of all branches of a file together, in bytes.
const BRANCHES_BYTES_MAX: usize = 64 * 1024 * 1024;
/// The most memory that the tapes of an opened file take, in bytes: that of the first run and those of the branches. While a segment is
/// added, each tape can exceed its limit by the size of the segment.
pub const OPENED_BYTES_MAX: usize = TAPE_BYTES_MAX + BRANCHES_BYTES_MAX + (BRANCHES_MAX + 1) * 1024 * 1024;

/// Returns the data that reopens a run at an instant, including the runs that it continues from.
/// Of the first run, it contains the part between `from` and `until`. Returns `None` if a run that it continues from was deleted.
pub fn saved_run(recording: &Recording, run: &Run, at: Instant, from: Instant, until: Instant) -> Option<SavedRun> {
    // The live run can continue from another one, but its own tape is enough to rebuild it. Earlier instants are on the other's tape.
    let shown = if run.branch.is_some() { run } else { recording.run_at(run, at) };
    let runs = with_ancestors(recording, shown)?;
    Some(saved_tree(recording, &runs, (shown.id, at), [from, until]))
}

/// Returns a run after all runs that it continues from. The first one is saved with its node inputs.
pub(super) fn with_ancestors<'a>(recording: &'a Recording, run: &'a Run) -> Option<Vec<&'a Run>> {
    let mut runs: Vec<&Run> = Vec::new();
    for (run, _) in recording.lineage(run, Instant::NEVER) {
        runs.push(run);
        if recording.needs_its_tape(run) {
            runs.reverse();
            return Some(runs);
        }
    }
    None
}

/// Returns the data that reopens these runs: a first run with its node inputs, then its branches, each after the run that it continues from.
pub(super) fn saved_tree(
    recording: &Recording,
    runs: &[&Run],
    (shown, at): (RunId, Instant),
    [from, until]: [Instant; 2],
) -> SavedRun {
    let root = runs[0];
    let position = |id: RunId| RunId(runs.iter().position(|run| run.id == id).unwrap_or(0) as u32);
    let branches = runs[1..].iter().filter_map(|run| {
        let branch = run.branch.as_ref()?;
        let (parent, left) = run.branched_from?;
        Some(SavedBranch {
            name: run.name.clone(),
            branched_from: position(parent),
            at: left,
            seed: branch.seed,
            acts: branch.acts.clone(),
            end: run.end(),
            notes: run.notes.clone().into_iter().collect(),
        })
    });
    let within = root.left().max(from)..=until;
    // The consequences of a gap can come later.
    let is_saved = |at: &Instant, key: &str| within.contains(at) || key.starts_with(GAP) && *at <= until;
    let scenario = root.scenario.as_ref().and_then(|scenario| sim::file::write(scenario).ok());
    let frames = runs[1..].iter().filter_map(|run| Some(run.branch.as_ref()?.frames.clone()));
    let in_progress = runs[1..].iter().filter_map(|run| Some(run.branch.as_ref()?.in_progress.clone()));
    let branches_only = runs[1..].iter().filter_map(|run| run.branch.as_ref());
    let never_guess = branches_only.map(|branch| !branch.world.settings().lets_nodes_guess());
    let mut requests = root.made_requests();
    requests.retain(|made| made.at <= until && made.ended.is_none_or(|ended| ended >= from));
    let is_shown = runs.iter().find(|run| run.id == shown).copied().unwrap_or(root);
    let members = match root.scenario.as_ref().filter(|_| scenario.is_some()) {
        Some(scenario) => scenario.settings.nodes,
        None => root.checked_run.tape.members_at(from).len() as u8,
    };
    SavedRun {
        head: Head {
            members,
            name: root.name.clone(),
            faults: root.fault_events().filter(|(at, key, _)| is_saved(at, key)).collect(),
            notes: root.notes.clone().into_iter().collect(),
            branches: branches.collect(),
            shown: position(shown),
            at,
            hash: recording.hash_at(is_shown, at),
            look: recording.timeline.scene.look(),
            compared: None,
            frames: frames.collect(),
            never_guess: never_guess.collect(),
        },
        root: scenario.map_or_else(|| Root::Segments(root.checked_run.tape.reader(from, until)), Root::Scenario),
        ablations: root.checked_run.tape.ablations.until(until),
        alterations: root.checked_run.tape.ablations.alterations_until(until).collect(),
        client_events: root.client_events().filter(|(at, ..)| within.contains(at)).collect(),
        journals: Journals {
            first: (root.journal.is_some() || root.branch.is_some())
                .then(|| recording.journal(root, None, until).between(from.max(just_before(root.first())), until)),
            marks: runs[1..].iter().filter_map(|run| Some(run.branch.as_ref()?.marks.clone())).collect(),
        },
        node_names: runs[runs.len() - 1].node_names.clone(),
        unanswered: Unanswered { branches: in_progress.collect(), requests },
    }
}

/// Returns up to which instant the inputs of a run must be saved, so that all its nodes get to `until` again.
///
/// The replay of a node waits until the sender of its next message has sent it, and the clock of a real sender can be ahead.
pub(super) fn with_senders(run: &Run, until: Instant) -> Instant {
    if run.branch.is_some() || run.scenario.is_some() {
        return until;
    }
    Instant(until.0.saturating_add(CLOCKS_APART_US))
}

/// Drops what the branches have after these instants, one for each.
pub(super) fn end_branches(saved: &mut SavedRun, ends: &[Instant]) {
    for (branch, end) in saved.head.branches.iter_mut().zip(ends) {
        branch.end = *end;
        branch.acts.retain(|(at, _)| at <= end);
    }
    for (marks, branch) in saved.journals.marks.iter_mut().zip(&saved.head.branches) {
        marks.truncate(branch.acts.len());
    }
}

/// Rebuilds the first run of a file. It can continue from another run, `before`.
pub(super) async fn rebuild_first_run(
    opened: &Opened<'_>,
    before: Option<(&Run, Instant)>,
    yielder: &Yielder,
) -> Result<Run, RunFileError> {
    let head = &opened.head;
    let members: Vec<NodeId> = (1..=head.members).map(NodeId).collect();
    let id = RunId(0);
    let mut run = Run::new(&members, id, cut(&head.name), TAPE_BYTES_MAX / opened.section_count);
    if let Some((before, at)) = before {
        run.branched_from = Some((before.id, at));
        run.continue_from(before, at);
    }
    for (at, key, text) in &head.faults {
        if let Some(text) = text.as_ref().filter(|_| key.starts_with(GAP)) {
            run.checked_run.note_gap(*at, cut(text));
        }
    }
    let mut node_names = Vec::new();
    for (part, read) in opened.parts() {
        match part {
            RunFilePart::Scenario(bytes) => {
                let scenario = sim::file::read(&bytes).map_err(RunFileError::Scenario)?;
                run = Run::of_scenario(&members, id, cut(&head.name), scenario, yielder).await;
            }
            RunFilePart::Segments(segment) => {
                run.replay_next(segment).map_err(|what| RunFileError::Wrong(what).in_file_of(&opened.build))?
            }
            RunFilePart::Unanswered(unanswered) => run.requests = unanswered.requests,
            RunFilePart::Journals(journals) => run.journal = journals.first,
            RunFilePart::Ablations(rules) => run.checked_run.tape.ablations.add(rules),
            RunFilePart::Alterations(all) => run.checked_run.tape.ablations.alterations = all,
            RunFilePart::NodeNames(names) => node_names = names.iter().map(|name| cut(name)).collect(),
            RunFilePart::Earlier(_) => {}
            RunFilePart::ClientEvents(some) => {
                run.open();
                for (at, client, event) in some {
                    run.client_event(at, client, event);
                }
            }
        }
        yielder.pause(yielder.done().max(CHECKING + (0.99 - CHECKING) * read)).await;
    }
    run.open();
    while run.work(1 << 16) || run.checked_run.tape.skip_awaited_node() {}
    for (at, key, text) in &head.faults {
        run.fault(*at, key.clone(), text.clone());
    }
    run.judge();
    (run.notes, run.node_names) = (notes(&head.notes), node_names);
    Ok(run)
}

/// Rebuilds the branches of a file and appends them to its first run. Returns whether the end of a branch is missing, because all together
/// have more than [`BRANCH_EVENTS_MAX`] events.
pub(super) async fn rebuild_branches(runs: &mut Vec<Run>, opened: &Opened<'_>, yielder: &Yielder) -> bool {
    let head = &opened.head;
    let branches = &head.branches;
    let mut events_left = BRANCH_EVENTS_MAX;
    let mut is_cut = false;
    for (position, saved) in branches.iter().enumerate() {
        let (id, parent) = (RunId(position as u32 + 1), &runs[saved.branched_from.0 as usize]);
        let frames = head.frames.get(position).cloned();
        let frames = frames.unwrap_or_else(|| parent.checked_run.tape.frames_in_flight(saved.at));
        let in_progress = opened.unanswered.branches.get(position).cloned().flatten();
        let mut run = Run::branch(parent, id, saved.at, frames, in_progress, saved.seed);
        if head.never_guess.get(position) != Some(&true) {
            run.let_nodes_guess();
        }
        run.limit(BRANCHES_BYTES_MAX / opened.section_count / branches.len());
        let mut marks = opened.journals.marks.get(position).into_iter().flatten();
        let acts = saved.acts.iter().map(|(at, act)| (*at, Some(act)));
        for (at, act) in acts.chain([(saved.end, None)]) {
            if run.events() >= events_left {
                is_cut = true;
                break;
            }
            run.extend(bounded(at, saved.at));
            match (act, marks.next()) {
                (Some(act), Some(mark)) => run.act_with(*mark, act),
                (Some(act), None) => run.act(act),
                (None, _) => {}
            }
            yielder.pause(yielder.done()).await;
        }
        events_left = events_left.saturating_sub(run.events());
        run.name = cut(&saved.name);
        run.notes = notes(&saved.notes);
        runs.push(run);
    }
    is_cut
}

fn notes(kept: &[(Instant, String)]) -> BTreeMap<Instant, String> {
    kept.iter().map(|(at, note)| (*at, cut(note))).collect()
}

/// Returns the notice for a file of `build` if `this_build` rebuilds another state than the saved one.
pub(super) fn differs_notice(name: &str, build: &str, this_build: &str) -> String {
    let (origin, help) = match build {
        // `ftq cluster` saves runs without the name of a build, so only the person can know the version.
        UNKNOWN_BUILD => (
            "does not say which build it comes from".to_owned(),
            " To see the original, open it with the FTQueue version that recorded it.".to_owned(),
        ),
        build if build == this_build => ("comes from this very build".to_owned(), String::new()),
        build => (format!("comes from build {build}"), format!(" To see the original, open it with build {build}.")),
    };
    format!(
        "{name} {origin}. This build ({this_build}) rebuilds another state, so what you see can differ from what was saved.{help}"
    )
}

/// Returns a Rust test that replays a file. The instant and the hash come from the file, so the test fits whenever the file was saved.
pub(super) fn test_of(file: &str) -> String {
    format!(
        "//! Replays a run that was saved from the page. The file contains an instant and a hash of all nodes at that instant, as the build\n\
         //! that saved it rebuilt them.\n\
         //!\n\
         //! Save the run as `{file}` beside this file, in `crates/browser/recorder/tests`.\n\n\
         use recorder::ReplayedRun;\n\n\
         #[test]\n\
         fn the_run_is_the_same_again() {{\n\
         \x20   let run = ReplayedRun::of(include_bytes!(\"{file}\")).unwrap();\n\
         \x20   assert_eq!(run.hash(), run.kept_hash(), \"{{}} µs, saved by build {{}}\", run.at_us(), run.build());\n\
         }}\n",
    )
}

/// Limits an instant from a file: not before the start of its branch, and at most ten minutes after it.
fn bounded(at: Instant, left: Instant) -> Instant {
    const BRANCH_US_MAX: u64 = 600_000_000;
    at.clamp(left, Instant(left.0.saturating_add(BRANCH_US_MAX)))
}

/// Returns a file name without an extension for a run of this name. Letters of all scripts stay.
pub fn file_name(name: &str) -> String {
    const LETTERS_MAX: usize = 40;
    let is_unsafe = |letter: char| match letter {
        // These reverse the text that follows, so a name could look as if it had another extension.
        '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => true,
        _ if letter.is_ascii() => !letter.is_ascii_alphanumeric(),
        _ => letter.is_whitespace() || letter.is_control(),
    };
    let safe = |letter: char| if is_unsafe(letter) { '-' } else { letter };
    let name: String = name.to_lowercase().chars().map(safe).take(LETTERS_MAX).collect();
    match name.trim_matches('-') {
        "" => "ftqueue-run".to_owned(),
        name => format!("ftqueue-{name}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_notice_about_another_state_names_a_build_only_if_the_file_does() {
        let notice = |build| differs_notice("run.ftq", build, "beef");
        for (build, origin, help) in [
            ("c0ffee", "comes from build c0ffee.", "open it with build c0ffee."),
            ("beef", "comes from this very build.", "differ from what was saved."),
            (UNKNOWN_BUILD, "does not say which build", "the FTQueue version that recorded it."),
        ] {
            let text = notice(build);
            assert!(text.contains(origin) && text.ends_with(help), "{text}");
            assert!(!text.contains(UNKNOWN_BUILD), "{text}");
        }
    }

    #[test]
    fn a_file_is_called_like_its_run_in_any_script() {
        for (run, file) in [
            ("Branch 1", "ftqueue-branch-1"),
            ("Выборы лидера", "ftqueue-выборы-лидера"),
            ("Übung 3", "ftqueue-übung-3"),
            // The second letter is a combining mark.
            ("नेता का चुनाव", "ftqueue-नेता-का-चुनाव"),
            ("選挙/..", "ftqueue-選挙"),
            ("a\u{202e}b\u{a0}\u{85}c", "ftqueue-a-b--c"),
            ("?!", "ftqueue-run"),
        ] {
            assert_eq!(file_name(run), file, "{run:?}");
        }
        let long = file_name(&"ß".repeat(1_000));
        assert_eq!(long.chars().count(), "ftqueue-".len() + 40);
    }
}
