//! Opens files and links: rebuilds their runs in small steps, so that the page can show the progress and cancel the work.
//!
//! Nothing changes for the other runs until the whole file is rebuilt. Then its runs get new numbers, and the page shows the saved instant.

use std::rc::Rc;

use page_protocol::{FromRecorder, RunId};
use raft_core::{Instant, NodeId};
use sim::file::FileError;

use super::RunFiles;
use super::saved_runs::{differs_notice, rebuild_branches, rebuild_first_run};
use crate::BUILD;
use crate::recording::{RUNS_MAX, Recording, cut};
use crate::run::{LIVE_NAME, Run};
use crate::run_file::{self, FILE_BYTES_MAX, Head, LINK_BYTES_MAX, Opened, RunFileError, episode_link};
use crate::task::{self, Task, Yielder};

/// A file or link that is being opened.
pub(super) struct Opening {
    from: Source,
    pub(super) task: Task<Result<OpenedRuns, RunFileError>>,
}

/// Names a file or link in notices.
struct Source {
    /// The first words of a sentence about it.
    name: String,
    /// The last sentence of the notice if it cannot be opened: what was not affected.
    unaffected: &'static str,
    is_link: bool,
}

/// Where a file comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// A person has opened it.
    Person,
    /// The search for a verdict has found its run.
    Verdict,
}

/// The rebuilt runs of a file.
pub struct OpenedRuns {
    /// The first run, then its branches. Each is numbered by its place in this list until the recorder adds it.
    pub runs: Vec<Run>,
    /// The instant to show.
    pub(super) at: Instant,
    /// The head of the file and the build that wrote it; `None` for a scenario.
    saved: Option<(Head, String)>,
    /// Whether the end of a branch is missing, because the branches have too many events.
    is_cut: bool,
}

impl OpenedRuns {
    /// Returns the place of the run to show.
    pub fn shown(&self) -> u32 {
        self.saved.as_ref().map_or(0, |(head, _)| head.shown.0)
    }

    /// Puts the runs in front from which the first one continues.
    fn after(mut self, earlier: OpenedRuns) -> OpenedRuns {
        let count = earlier.runs.len() as u32;
        for run in &mut self.runs {
            run.id.0 += count;
            if run.branch.is_some()
                && let Some((parent, _)) = &mut run.branched_from
            {
                parent.0 += count;
            }
        }
        if let Some((head, _)) = &mut self.saved {
            head.shown.0 += count;
        }
        self.runs.splice(..0, earlier.runs);
        self.is_cut |= earlier.is_cut;
        self
    }
}

impl RunFiles {
    /// Opens the run of a link. `link` is the text after the `=` of its fragment.
    pub(crate) fn open_link(&mut self, recording: &mut Recording, link: &str) {
        // An episode is only watched, and its link brings it back, so it needs none of the person's room.
        let is_episode = episode_link::is_one(link);
        let (bytes_max, room) =
            if is_episode { (episode_link::READ_LETTERS_MAX, RUNS_MAX) } else { (LINK_BYTES_MAX, recording.room()) };
        let base64 = (link.len() <= bytes_max).then(|| link.to_owned());
        let from = Source { name: "The link".to_owned(), unaffected: "Your own cluster runs as usual", is_link: true };
        let work = |yielder: Rc<Yielder>| async move {
            let mut opened = runs_of_link(&base64.ok_or(RunFileError::LongLink)?, room, &yielder).await?;
            for run in &mut opened.runs {
                run.is_computed = is_episode;
            }
            Ok(opened)
        };
        self.start_opening(recording, from, Task::new("the link", work));
    }

    /// Opens a link, unless something else is being opened.
    pub(crate) fn open_another_link(&mut self, recording: &mut Recording, link: &str) {
        if !self.refuses_to_open(recording, "The link") {
            self.open_link(recording, link);
        }
    }

    /// Reports whether something else is still being opened, and then says that `name` was not.
    fn refuses_to_open(&mut self, recording: &mut Recording, name: &str) -> bool {
        let Some(opening) = &self.opening else { return false };
        let title = opening.task.title();
        recording.notify(format!(
            "{name} was not opened, because {title} is still being opened. Wait until that is done, or cancel it."
        ));
        true
    }

    /// Opens a file. If another one is still being opened, this one waits.
    pub(crate) fn open_file(&mut self, recording: &mut Recording, name: String, bytes: Vec<u8>, origin: Origin) {
        let waiting: usize = self.files_to_open.iter().map(|(_, bytes, _)| bytes.len()).sum();
        if self.opening.is_some() && waiting + bytes.len() <= FILE_BYTES_MAX {
            return self.files_to_open.push_back((name, bytes, origin));
        }
        if self.refuses_to_open(recording, &name) {
            return;
        }
        let is_computed = origin == Origin::Verdict;
        let room = if is_computed { usize::MAX } else { recording.room() };
        let title = name.clone();
        let task = Task::new(&name, |yielder| async move {
            let mut opened = runs_of(bytes, &title, room, &yielder).await?;
            for run in &mut opened.runs {
                run.is_computed = is_computed;
            }
            Ok(opened)
        });
        let unaffected = "Everything is as it was";
        self.start_opening(recording, Source { name, unaffected, is_link: false }, task);
    }

    fn start_opening(
        &mut self,
        recording: &mut Recording,
        from: Source,
        mut task: Task<Result<OpenedRuns, RunFileError>>,
    ) {
        recording.view.panel_is_stale = true;
        match task.start(!recording.works_in_steps) {
            Some(opened) => end_opening(recording, &from, opened),
            None => self.opening = Some(Opening { from, task }),
        }
    }

    fn open_next_file(&mut self, recording: &mut Recording) {
        while self.opening.is_none()
            && let Some((name, bytes, origin)) = self.files_to_open.pop_front()
        {
            self.open_file(recording, name, bytes, origin);
        }
    }

    /// Continues to open the current file. Returns whether more work remains.
    pub(crate) fn continue_opening(&mut self, recording: &mut Recording) -> bool {
        let Some(mut opening) = self.opening.take() else {
            return false;
        };
        recording.view.panel_is_stale = true;
        match opening.task.resume() {
            Some(opened) => end_opening(recording, &opening.from, opened),
            None => self.opening = Some(opening),
        }
        self.open_next_file(recording);
        self.opening.is_some()
    }

    /// Stops opening the current file. The next one follows.
    pub(crate) fn cancel_opening(&mut self, recording: &mut Recording) {
        self.opening = None;
        self.open_next_file(recording);
        recording.view.panel_is_stale = true;
    }
}

fn end_opening(recording: &mut Recording, from: &Source, opened: Result<OpenedRuns, RunFileError>) {
    let Source { name, unaffected, is_link } = from;
    if let Err(why) = opened.and_then(|opened| add_opened(recording, name, opened)) {
        let text = format!("{name} cannot be opened: {why}. {unaffected}.");
        recording.out.push(if *is_link { FromRecorder::LinkRefused(text) } else { FromRecorder::Notice(text) });
    }
}

/// Rebuilds the runs of a file at once and shows them. `name` names the file in notices.
pub(super) fn open_saved(recording: &mut Recording, name: &str, opened: &Opened<'_>) -> Result<(), RunFileError> {
    let rebuilt = task::run_to_completion(runs_of_file(opened, None, recording.room(), &Yielder::default()))?;
    add_opened(recording, name, rebuilt)
}

/// Rebuilds the runs of a saved run or of a scenario at once, and shows them.
pub(super) fn open_any(recording: &mut Recording, bytes: Vec<u8>) -> Result<(), RunFileError> {
    let (name, yielder) = ("The file", Yielder::default());
    let rebuilt = task::run_to_completion(runs_of(bytes, name, recording.room(), &yielder))?;
    add_opened(recording, name, rebuilt)
}

/// Adds the runs of a file and shows the saved instant. If its hash differs from the saved one, a notice says so.
pub fn add_opened(recording: &mut Recording, name: &str, opened: OpenedRuns) -> Result<(), RunFileError> {
    let own = opened.runs.iter().filter(|run| !run.is_computed && !run.is_in_lesson);
    check_room(own.count(), recording.room())?;
    let (first, shown) = (recording.next_run, opened.shown());
    recording.next_run += opened.runs.len() as u32;
    for mut run in opened.runs {
        run.id.0 += first;
        if let Some((parent, _)) = &mut run.branched_from {
            parent.0 += first;
        }
        // The run was live for its sender, but it is not live here.
        if run.name == LIVE_NAME {
            "Opened run".clone_into(&mut run.name);
        }
        recording.runs.insert(run.id, run);
    }
    (recording.view.run, recording.view.at) = (RunId(first + shown), Some(opened.at));
    recording.view.is_stale = true;
    recording.drop_old_computed_runs();
    if opened.is_cut {
        recording.notify("The branches of this run are too long to be opened whole. Their end is missing.".to_owned());
    }
    if let Some((head, build)) = opened.saved {
        let (run, at) = recording.shown();
        let (end, hash) = (run.end(), recording.hash_at(run, at));
        recording.timeline.scene.set_look(head.look, end);
        if hash != head.hash {
            recording.notify(differs_notice(name, &build, BUILD));
        }
    }
    // The hash of an episode is that of its end, and it plays from its beginning.
    if let Some(from) = recording.run_shown().linked.as_ref().map(|linked| linked.from) {
        recording.view.at = Some(from);
    }
    Ok(())
}

/// Rebuilds the runs in the Base64 characters of a link.
pub async fn runs_of_link(base64: &str, room: usize, yielder: &Yielder) -> Result<OpenedRuns, RunFileError> {
    if episode_link::is_one(base64) {
        return runs_of_episode(base64, room, yielder).await;
    }
    let mut why = RunFileError::Damaged;
    for bytes in run_file::from_base64(base64) {
        match run_file::read_in_steps(&bytes, yielder).await {
            Ok(opened) => return runs_of_file(&opened, None, room, yielder).await,
            // Only one reading can be the one that was sent. The error of a reading that starts like a run says most.
            Err(RunFileError::Foreign | RunFileError::Damaged) => {}
            Err(error) => why = error,
        }
    }
    Err(why)
}

/// Rebuilds the runs in the link to an episode.
async fn runs_of_episode(base64: &str, room: usize, yielder: &Yielder) -> Result<OpenedRuns, RunFileError> {
    /// How long a run can last after its last step.
    const SILENCE_MAX: raft_core::Duration = raft_core::Duration::from_millis(100_000);
    let episode_link::EpisodeLink { saved, linked, build } = episode_link::read(base64)?;
    let file = task::run_to_completion(run_file::write_in_steps(saved, &Yielder::default(), 1.0))?;
    let mut opened = run_file::read(&file)?;
    opened.build = build;
    let mut opened = runs_of_file(&opened, None, room, yielder).await?;
    for (run, (mut linked, first)) in opened.runs.iter_mut().zip(linked) {
        linked.until = linked.until.min(run.end().max(run.first_state()) + SILENCE_MAX);
        run.linked = Some(linked);
        if let Some(first) = first {
            first.complete(run);
        }
    }
    Ok(opened)
}

/// Rebuilds the runs of a saved run or of a scenario.
async fn runs_of(bytes: Vec<u8>, name: &str, room: usize, yielder: &Yielder) -> Result<OpenedRuns, RunFileError> {
    match run_file::read_in_steps(&bytes, yielder).await {
        Ok(opened) => {
            let mut opened = runs_of_sections(&opened, room, yielder).await?;
            // Several opened files need different names. A run that a person has named keeps its name.
            if let Some(run) = opened.runs.iter_mut().find(|run| run.name == LIVE_NAME) {
                run.name = cut(name.trim_suffix(".ftqr"));
            }
            return Ok(opened);
        }
        Err(RunFileError::Foreign) => {}
        Err(why) => return Err(why),
    }
    let scenario = sim::file::read(&bytes).map_err(|why| match why {
        FileError::Foreign => RunFileError::Foreign,
        why => RunFileError::Scenario(why),
    })?;
    check_room(1, room)?;
    let members: Vec<NodeId> = (1..=scenario.settings.nodes).map(NodeId).collect();
    let run = Run::of_scenario(&members, RunId(0), cut(name), scenario, yielder).await;
    let judged = run.judged_elsewhere.as_ref();
    let failed = judged.and_then(|judged| judged.violation.as_ref());
    Ok(OpenedRuns {
        // The page shows where the run fails.
        at: failed.map_or(Instant(0), |violation| violation.at),
        runs: vec![run],
        saved: None,
        is_cut: false,
    })
}

/// Rebuilds the runs of a saved file. The first one can continue from another run, `before`.
pub(super) async fn runs_of_file(
    opened: &Opened<'_>,
    before: Option<(&Run, Instant)>,
    room: usize,
    yielder: &Yielder,
) -> Result<OpenedRuns, RunFileError> {
    let head = &opened.head;
    check_room(1 + head.branches.len(), room)?;
    let mut runs = vec![rebuild_first_run(opened, before, yielder).await?];
    let is_cut = rebuild_branches(&mut runs, opened, yielder).await;
    Ok(OpenedRuns { runs, at: head.at, saved: Some((head.clone(), opened.build.clone())), is_cut })
}

/// Checks that so many more runs fit.
fn check_room(runs: usize, room: usize) -> Result<(), RunFileError> {
    if runs > room {
        return Err(RunFileError::NoRoom { runs_max: RUNS_MAX });
    }
    Ok(())
}

/// Rebuilds the runs of all sections of a file, the oldest first.
async fn runs_of_sections(opened: &Opened<'_>, room: usize, yielder: &Yielder) -> Result<OpenedRuns, RunFileError> {
    let mut all: Option<OpenedRuns> = None;
    for section in opened.earlier_sections().rev() {
        all = Some(add_section(all, &section?, room, yielder).await?);
    }
    add_section(all, opened, room, yielder).await
}

async fn add_section(
    earlier: Option<OpenedRuns>,
    section: &Opened<'_>,
    room: usize,
    yielder: &Yielder,
) -> Result<OpenedRuns, RunFileError> {
    let Some(earlier) = earlier else {
        return runs_of_file(section, None, room, yielder).await;
    };
    let before = (&earlier.runs[earlier.shown() as usize], earlier.at);
    let own = runs_of_file(section, Some(before), room.saturating_sub(earlier.runs.len()), yielder).await?;
    Ok(own.after(earlier))
}
