//! The [`Tools`] themselves.

mod episode_requests;
mod logs_questions;

use page_protocol::{Progress, Question, Request, RunId, ToRecorder};
use trace::UserAction;

use crate::files::{Origin, RunFiles};
use crate::learning::{Learning, read_lesson_file};
use crate::recording::{ActionFilter, Recording};
use crate::searches::Searches;
use crate::tools::Tools;
use crate::why;

#[derive(Default)]
struct Toolbox {
    learning: Learning,
    searches: Searches,
}

/// Returns tools that were not used yet.
pub(crate) fn new() -> Box<dyn Tools> {
    Box::<Toolbox>::default()
}

impl Tools for Toolbox {
    fn handle(&mut self, recording: &mut Recording, files: &mut RunFiles, message: ToRecorder) {
        match message {
            ToRecorder::Learn(request) => self.learning.learn(recording, request),
            ToRecorder::Teach(request) => self.learning.teach(recording, files, request),
            ToRecorder::OpenFile { name, bytes } if !read_lesson_file(recording, &name, &bytes) => {
                files.open_file(recording, name, bytes, Origin::Person)
            }
            ToRecorder::OpenFoundRun { name, bytes } => files.open_file(recording, name, bytes, Origin::Verdict),
            ToRecorder::Do(Request::PlayChanges) => recording.send_route(),
            ToRecorder::Do(Request::Export(product)) => files.export(recording, product),
            ToRecorder::Do(Request::SaveState(node)) => files.save_state(recording, node),
            ToRecorder::Do(Request::SaveActivity(node)) => files.save_activity(recording, node),
            ToRecorder::Ask { number, question } => match question {
                Question::Logs(text) => logs_questions::send_report(recording, number, &text),
                Question::RunLogs(text, wanted) => logs_questions::show_run(recording, number, &text, wanted),
                Question::Why(text, as_json) => why::send_explanation(recording, number, &text, as_json),
                Question::Card(request) => why::cards::answer(recording, number, &request),
                Question::Episode(request) => episode_requests::answer(recording, number, &request),
                Question::Decision(request) => self.searches.decide(recording, number, &request),
                Question::Trace => files.trace(recording, number),
                Question::RunFile => files.send_run_file(recording, number),
                _ => {}
            },
            _ => {}
        }
    }

    fn work(&mut self, recording: &mut Recording, files: &mut RunFiles) -> bool {
        files.continue_export(recording)
            | self.learning.continue_lesson_work(recording)
            | self.searches.search_missing_rule(recording)
    }

    fn is_busy(&self) -> bool {
        self.learning.is_busy()
    }

    fn progress(&self) -> Option<Progress> {
        self.learning.progress()
    }

    fn cancel(&mut self, recording: &mut Recording) {
        if self.learning.is_busy() {
            self.learning.cancel_lesson_work(recording);
        }
    }

    fn abandon(&mut self) {
        self.searches.abandon();
    }

    fn send_instant(&mut self, recording: &mut Recording, wall_ms: f64) -> bool {
        self.learning.judge_challenge(recording);
        self.learning.judge_live_task(recording, wall_ms);
        self.learning.limit_story(recording);
        let was_stale = recording.send_instant(wall_ms);
        self.learning.send_lesson(recording);
        self.searches.show_likelihood(recording);
        was_stale
    }

    fn untouched_lesson_start(&self, recording: &Recording) -> Option<RunId> {
        self.learning.untouched_lesson_start(recording)
    }

    fn awaits_instant(&self) -> bool {
        self.learning.awaits_instant()
    }
}

impl ActionFilter for Toolbox {
    fn takes(&mut self, recording: &mut Recording, action: &UserAction) -> bool {
        self.learning.takes(recording, action)
    }

    fn protects(&self, run: RunId) -> bool {
        self.learning.protects(run)
    }
}
