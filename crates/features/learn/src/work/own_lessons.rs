//! Opens lessons from files and links, and the recorded runs in them.
//!
//! Such a run is rebuilt in small steps. It ends with the lesson, unless the learner has added to it.

use std::iter;
use std::rc::Rc;

use lessons::{Lesson, Played};
use page_protocol::{Bookmark, FromRecorder, LessonFile, RunId, TeachReport};
use raft_core::Instant;
use recorder::Recording;
use recorder::files::{OpenedRuns, add_opened, runs_of_link};
use recorder::recording::{RUNS_MAX, cut};
use recorder::run::Run;
use recorder::task::{Task, Yielder};

use super::open_lesson::{OpenLesson, refusal};
use super::recorded_stage::RecordedStage;
use super::{Learning, lesson_link};

/// The step that follows when long work on a lesson has ended.
pub(super) type Finish = Box<dyn FnOnce(&mut Learning, &mut Recording)>;

impl Learning {
    /// Starts long work on a lesson, in place of any earlier one, and passes its result to `finish`.
    pub(super) fn start_lesson_work<T: 'static>(
        &mut self,
        recording: &mut Recording,
        work: impl AsyncFnOnce(&Yielder) -> T + 'static,
        finish: impl FnOnce(&mut Learning, &mut Recording, T) + 'static,
    ) {
        let mut task = Task::new("the lesson", |yielder: Rc<Yielder>| async move {
            let result = work(&yielder).await;
            Box::new(move |learning: &mut Learning, recording: &mut Recording| finish(learning, recording, result))
                as Finish
        });
        self.cancel_lesson_work(recording);
        match task.start(!recording.works_in_steps) {
            Some(finish) => finish(self, recording),
            None => self.work = Some(task),
        }
    }

    /// Continues that work. Returns whether more remains.
    pub(crate) fn continue_lesson_work(&mut self, recording: &mut Recording) -> bool {
        let Some(task) = &mut self.work else {
            return false;
        };
        recording.view.panel_is_stale = true;
        if let Some(finish) = task.resume() {
            self.work = None;
            finish(self, recording);
        }
        self.work.is_some()
    }

    pub(crate) fn cancel_lesson_work(&mut self, recording: &mut Recording) {
        self.work = None;
        recording.view.panel_is_stale = true;
    }

    /// Opens a lesson that has a line `run:`.
    pub(super) fn open_recorded_lesson(
        &mut self,
        recording: &mut Recording,
        file: LessonFile,
        lesson: Lesson,
        bookmark: Bookmark,
    ) {
        let work = async move |yielder: &Yielder| (play_recorded(&lesson, yielder).await, lesson);
        self.start_lesson_work(recording, work, move |learning, recording, (result, lesson)| {
            let name = file.name.clone();
            let begun = result.and_then(|(opened, played)| {
                learning.begin_recorded(recording, OpenLesson::of_played(file, lesson, played, bookmark), opened)
            });
            if let Err(why) = begun {
                recording.notify(refusal(&name, &why));
            }
        });
    }

    fn begin_recorded(
        &mut self,
        recording: &mut Recording,
        mut open: OpenLesson,
        mut opened: OpenedRuns,
    ) -> Result<(), String> {
        self.close_lesson(recording);
        for run in &mut opened.runs {
            run.is_in_lesson = true;
        }
        open.shown_before = (recording.view.run, recording.view.at);
        let first = RunId(recording.next_run);
        add_opened(recording, "The lesson", opened).map_err(|why| why.to_string())?;
        open.recorded = recording.runs.range(first..).map(|(id, run)| (*id, run.notes.clone())).collect();
        open.run = Some(recording.view.run);
        recording.name(recording.view.run, &open.lesson.about.title);
        self.begin_lesson(recording, open);
        Ok(())
    }

    /// Shows the recorded run of the open lesson up to its next open question. Returns false if a person has deleted
    /// the run; the lesson is then opened again.
    pub(super) fn show_recorded_run(&mut self, recording: &mut Recording) -> bool {
        let Some(open) = &self.open else { return false };
        let Some(id) = self.lesson_run(recording).map(|run| run.id) else {
            self.open_recorded_lesson(recording, open.file.clone(), open.lesson.clone(), open.bookmark.clone());
            return false;
        };
        self.hide_recorded_runs_after(recording, open.next_prediction());
        recording.show(id);
        true
    }

    /// Hides what follows an instant in the recorded runs of the open lesson, or nothing.
    pub(super) fn hide_recorded_runs_after(&mut self, recording: &mut Recording, at: Option<Instant>) {
        let Some(open) = &self.open else { return };
        let deleted = recording.deleted.iter_mut().flat_map(|deleted| &mut deleted.runs);
        for run in recording.runs.values_mut().chain(deleted) {
            if open.recorded.contains_key(&run.id) {
                run.hide_after(at);
            }
        }
    }
}

/// Hands a lesson to the page, which knows the learner's place in it. `source` names it in a notice.
pub(super) fn read_own_lesson(recording: &mut Recording, source: &str, text: String) {
    match Lesson::read(&text, None) {
        Ok(lesson) => {
            // No file of the gallery has a slash in its name.
            let name = format!("{:08x}/{}", crc32fast::hash(text.as_bytes()), cut(&lesson.about.title));
            let link = lesson_link::write(&text);
            recording
                .out
                .push(FromRecorder::Teach(TeachReport::Read(LessonFile { name, text, translation: None }, link)));
        }
        Err(why) => recording.notify(format!("{source} cannot be opened: {why}.")),
    }
}

/// Opens a file as a lesson if a line of it begins like one. Returns whether it did.
pub(crate) fn read_lesson_file(recording: &mut Recording, name: &str, bytes: &[u8]) -> bool {
    // Even in UTF-16, this much is too large for a lesson.
    let bytes = &bytes[..bytes.len().min(3 * lessons::FILE_BYTES_MAX)];
    // The keys are ASCII in every encoding, so a lesson is recognized even if it can't be read.
    let mut ascii = bytes.to_vec();
    ascii.retain(|byte| byte.is_ascii() && *byte != 0);
    let ascii = String::from_utf8_lossy_owned(ascii);
    let mut lines = ascii.split(['\n', '\r']).filter_map(|line| line.split_once(':'));
    let is_key = |key: &str| ["title", "step"].iter().any(|known| known.eq_ignore_ascii_case(key.trim()));
    let is_lesson = !bytes.starts_with(b"FTQ") && lines.any(|(key, _)| is_key(key));
    if is_lesson {
        match lessons::text_of(bytes) {
            Ok(text) => read_own_lesson(recording, name, text),
            Err(why) => recording.notify(format!("{name} cannot be opened: {why}.")),
        }
    }
    is_lesson
}

/// Rebuilds the run of a lesson and plays the script on it.
pub(super) async fn play_recorded(lesson: &Lesson, yielder: &Yielder) -> Result<(OpenedRuns, Played), String> {
    let opened = runs_of_link(lesson.run.as_deref().unwrap_or_default(), RUNS_MAX, yielder).await;
    let opened = opened.map_err(|why| format!("the line “run:” has no usable run: {why}"))?;
    let mut stage = RecordedStage::new(lineage_of(&opened), opened.runs[0].first_state(), yielder).await;
    let played = lessons::play(lesson, &mut stage).map_err(|why| why.to_string())?;
    Ok((opened, played))
}

/// Returns the shown run of a file and those that it continues from, each with its last instant in this history.
pub(super) fn lineage_of(opened: &OpenedRuns) -> Vec<(&Run, Instant)> {
    let shown = &opened.runs[opened.shown() as usize];
    let before = |(run, until): &(&Run, Instant)| {
        let (parent, left) = run.branched_from?;
        Some((opened.runs.get(parent.0 as usize)?, left.min(*until)))
    };
    iter::successors(Some((shown, shown.end())), before).collect()
}
