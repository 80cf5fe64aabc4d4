//! Leads a learner through the steps of a lesson, and describes lessons for the gallery.

mod challenges;
mod cues;
mod dares;
mod lesson_link;
mod lesson_runs;
mod live_tasks;
mod open_lesson;
mod own_lessons;
mod recorded_stage;
mod teaching;

use lessons::Turn;
use page_protocol::{
    Bookmark, CueKind, FromRecorder, LIVE, LearnReport, LearnRequest, LessonFile, LessonView, Lights, NO_ANSWER,
    PREVIEW, Progress, RunId, ToRecorder,
};
use raft_core::{Duration, Instant};
use recorder::task::Task;
use recorder::{Feature, Recording, RunFiles};
use trace::UserAction;

use self::cues::Cues;
use self::own_lessons::{Finish, read_lesson_file};
use open_lesson::OpenLesson;

/// The shortest time that the timeline shows of a step.
const SHOWN_MIN: Duration = Duration::from_millis(120);

/// The open lesson, and the work for the lesson editor.
///
/// It acts on the runs of a [`Recording`], as a person would.
#[derive(Default)]
pub struct Learning {
    open: Option<OpenLesson>,
    /// When the task on the live cluster was last judged, in wall milliseconds.
    judged_ms: f64,
    /// The instant of the step that a teacher has last added or shown.
    step_instant: Option<Instant>,
    /// What the page has of the open lesson.
    sent: Option<LessonView>,
    /// Whether a lesson was opened since. The page waits for it, even if it has the same view already.
    has_opened: bool,
    /// Long work on a lesson, such as rebuilding its recorded run.
    work: Option<Task<Finish>>,
    cues: Cues,
}

impl Learning {
    /// Carries out a request of the gallery or the lesson panel.
    pub(crate) fn learn(&mut self, recording: &mut Recording, request: LearnRequest) {
        match request {
            LearnRequest::Describe(file) => self.describe(recording, file),
            LearnRequest::Picture(file) => send_still(recording, file),
            LearnRequest::Open(file, bookmark) => self.open_lesson(recording, file, bookmark),
            LearnRequest::Go(step) => self.go_to_step(recording, step),
            LearnRequest::Answer(choice) => self.answer_step(recording, choice),
            LearnRequest::Move(actions) => self.make_move(recording, &actions),
            LearnRequest::ShowSolution => self.show_solution(recording),
            LearnRequest::Undo if self.is_dare() => self.undo_turn(recording),
            LearnRequest::Restart if self.is_dare() => self.restart_dare(recording),
            LearnRequest::RunOn if self.is_dare() => self.take_turn(recording, Turn::Wait),
            LearnRequest::Undo => self.undo_action(recording),
            LearnRequest::Restart => {
                if let Some(open) = &mut self.open {
                    open.earlier_attempts.push(std::mem::take(&mut open.bookmark.attempt));
                    open.bookmark.done.clear();
                    open.judge = None;
                }
                self.go_to_step(recording, 0);
            }
            LearnRequest::Close => self.close_lesson(recording),
            LearnRequest::ReduceMotion(reduces) => self.cues.jumps = reduces,
            LearnRequest::NumberCues(number) => self.cues.renumber(number),
            LearnRequest::RunOn => self.run_on(recording),
        }
    }

    fn describe(&mut self, recording: &mut Recording, file: LessonFile) {
        let read = open_lesson::read(&file).inspect_err(|why| recording.notify(open_lesson::refusal(&file.name, why)));
        report(recording, LearnReport::Card(file.name, read.ok().map(|lesson| lesson.about)));
    }

    fn open_lesson(&mut self, recording: &mut Recording, file: LessonFile, bookmark: Bookmark) {
        let name = file.name.clone();
        let open = match open_lesson::read(&file) {
            Ok(lesson) if lesson.run.is_some() => return self.open_recorded_lesson(recording, file, lesson, bookmark),
            read => read.and_then(|lesson| OpenLesson::simulated(file, lesson, bookmark)),
        };
        match open {
            Ok(open) => {
                self.close_lesson(recording);
                self.begin_lesson(recording, open);
            }
            Err(why) => recording.notify(open_lesson::refusal(&name, &why)),
        }
    }

    fn begin_lesson(&mut self, recording: &mut Recording, open: OpenLesson) {
        let step = open.bookmark.step;
        self.open = Some(open);
        self.has_opened = true;
        self.go_to_step(recording, step);
    }

    fn close_lesson(&mut self, recording: &mut Recording) {
        self.cancel_lesson_work(recording);
        if self.is_lesson_run(recording.view.run) {
            show_live(recording);
        }
        let preview = self.open.as_ref().filter(|open| open.file.name == PREVIEW);
        if let Some((run, at)) =
            preview.map(|open| open.shown_before).filter(|(run, _)| recording.runs.contains_key(run))
        {
            recording.show(run);
            recording.look(at);
        }
        self.leave_lesson_in_place(recording);
    }

    /// Ends the lesson without showing anything else. If its run is shown, that stays as an ordinary run.
    fn leave_lesson_in_place(&mut self, recording: &mut Recording) {
        self.cues.cancel();
        self.hide_recorded_runs_after(recording, None);
        if !self.is_lesson_run(recording.view.run) {
            self.discard_lesson_run(recording);
        }
        recording.adopt_lesson_runs();
        (self.open, recording.live_mut().past) = (None, None);
    }

    fn go_to_step(&mut self, recording: &mut Recording, step: u32) {
        let Some(open) = self.open.as_mut().filter(|open| step < open.lesson.about.steps) else {
            return;
        };
        self.cues.cancel();
        if open.lesson.is_dare() {
            let replays = open.run == Some(recording.view.run);
            return self.show_dare(recording, replays);
        }
        // A return to the same step keeps the reached goals.
        if open.bookmark.step == step && open.has_live_task() && open.judge.is_some() {
            return show_live(recording);
        }
        open.bookmark.step = step;
        open.judge = None;
        open.judged_until = None;
        open.runs_on = false;
        open.has_changed &= step == 0;
        let before = step.checked_sub(1).map(|before| open.played.steps[before as usize].at);
        let is_live = open.has_live_task();
        let is_challenge = open.is_challenge();
        let from = open.step().1.from;
        if !is_live && !is_challenge && open.open_question().is_none() {
            open.finish_step(0);
        }
        recording.live_mut().past = None;
        if is_live {
            show_live(recording);
        } else if is_challenge {
            self.show_challenge(recording);
        } else if before == Some(from) {
            self.show_step(recording, CueKind::Sequel, from);
        } else {
            self.show_step(recording, CueKind::Beginning, from);
        }
    }

    fn answer_step(&mut self, recording: &mut Recording, choice: u32) {
        let (_, shown_at) = recording.shown();
        let Some(open) = &mut self.open else { return };
        let Some(asked_at) = open.open_question().map(|asked| asked.at) else {
            return;
        };
        let answer = if open.awaits_instant() && choice != NO_ANSWER { shown_at.0 } else { choice.into() };
        open.finish_step(answer);
        self.show_step(recording, CueKind::Sequel, asked_at);
    }

    /// Shows the run as far as the learner may see it, and plays it from an instant to where the step stops.
    fn show_step(&mut self, recording: &mut Recording, kind: CueKind, from: Instant) {
        let Some(open) = &self.open else { return };
        let excerpt = open.excerpt();
        let seen = open.script.partition_point(|(at, _)| *at <= excerpt.scripted_until);
        let actions = open.script[..seen].to_vec();
        if open.recorded.is_empty() {
            self.show_lesson_run(recording, &actions, excerpt.end);
        } else if !self.show_recorded_run(recording) {
            return;
        }
        show_between(recording, excerpt.from, excerpt.end);
        self.cues.play(recording, kind, from, excerpt.at);
    }

    /// Sends the open lesson to the page if it has changed, and then its cue.
    pub(crate) fn send_lesson(&mut self, recording: &mut Recording) {
        let view = self.open.as_mut().map(|open| {
            let mut view = open.view();
            let shown_at = recording.shown().1;
            let is_there = shown_at == open.excerpt().at;
            // With a story, the way to the step's instant belongs to the step.
            let is_told = recording.sends_stories() && shown_at < open.excerpt().at;
            let may_move = open.is_challenge() || open.awaits_instant() || recording.is_on_route() || is_told;
            view.is_elsewhere = if open.has_live_task() {
                (recording.view.run, recording.view.at) != (LIVE, None)
            } else {
                open.run != Some(recording.view.run) || !(is_there || may_move)
            };
            // The learner sees the goal reached before reading about it.
            open.unseen_goal.take_if(|at| shown_at >= *at || !recording.sends_stories());
            let is_on_its_way = recording.is_on_route() || open.unseen_goal.is_some();
            if open.is_challenge()
                && is_on_its_way
                && let Some(task) = view.task.as_mut()
            {
                task.reached = task.reached.min(task.goals.len().saturating_sub(1) as u32);
                view.captions.clear();
            }
            // Nodes and entries are those of one instant.
            if view.is_elsewhere || !is_there {
                view.lights = Lights { area: view.lights.area, ..Lights::default() };
            }
            view
        });
        if std::mem::take(&mut self.has_opened) || view != self.sent {
            self.sent.clone_from(&view);
            report(recording, LearnReport::Lesson(view.map(Box::new)));
        }
        self.cues.send(recording);
    }
}

/// Sends the still of a file. A file without one keeps an empty tile, and says what is wrong when it is opened.
fn send_still(recording: &mut Recording, file: LessonFile) {
    let lesson = open_lesson::read(&file).ok().filter(|lesson| lesson.run.is_none());
    if let Some(still) = lesson.and_then(|lesson| lessons::still_of(&lesson).ok()) {
        report(recording, LearnReport::Still(file.name, still));
    }
}

fn show_live(recording: &mut Recording) {
    recording.show(LIVE);
    recording.look(None);
}

/// Fits the timeline to the time between two instants, with a margin.
fn show_between(recording: &mut Recording, from: Instant, until: Instant) {
    let from = early_enough(from, until);
    let margin = Duration(until.since(from).0 / 12);
    let first = Instant(from.0.saturating_sub(margin.0));
    let last = (until + margin).max(Instant(SHOWN_MIN.0));
    recording.timeline.scene.viewport.span(first, last, Instant::NEVER);
    if recording.timeline.scene.chosen.is_some() {
        recording.choose(None);
    }
    recording.out.push(FromRecorder::Tip(None));
}

fn report(recording: &mut Recording, report: LearnReport) {
    recording.out.push(FromRecorder::Learn(report));
}

impl Feature for Learning {
    fn handle(&mut self, recording: &mut Recording, files: &mut RunFiles, message: ToRecorder) -> Option<ToRecorder> {
        match message {
            ToRecorder::Learn(request) => self.learn(recording, request),
            ToRecorder::Teach(request) => self.teach(recording, files, request),
            ToRecorder::OpenFile { ref name, ref bytes } if read_lesson_file(recording, name, bytes) => {}
            other => return Some(other),
        }
        None
    }

    fn work(&mut self, recording: &mut Recording, _files: &mut RunFiles) -> bool {
        self.continue_lesson_work(recording)
    }

    fn progress(&self) -> Option<Progress> {
        self.work.as_ref().map(|task| task.progress())
    }

    fn cancel(&mut self, recording: &mut Recording) {
        if self.work.is_some() {
            self.cancel_lesson_work(recording);
        }
    }

    fn before_frame(&mut self, recording: &mut Recording, wall_ms: f64) {
        self.judge_challenge(recording);
        self.judge_live_task(recording, wall_ms);
        self.limit_story(recording);
    }

    fn after_frame(&mut self, recording: &mut Recording) {
        self.send_lesson(recording);
    }

    fn unsaved_run(&self, recording: &Recording) -> Option<RunId> {
        self.untouched_lesson_start(recording)
    }

    fn awaits_instant(&self) -> bool {
        self.open.as_ref().is_some_and(|open| open.awaits_instant())
    }

    fn takes(&mut self, recording: &mut Recording, action: &UserAction) -> bool {
        let is_taken = self.act_in_challenge(recording, action);
        if !is_taken {
            self.leave_step_instant(recording);
        }
        is_taken
    }

    fn protects(&self, run: RunId) -> bool {
        self.is_lesson_run(run)
    }
}

/// Returns `from`, or an earlier instant if the time up to `until` would be too short to see anything.
fn early_enough(from: Instant, until: Instant) -> Instant {
    from.min(Instant(until.0.saturating_sub(SHOWN_MIN.0)))
}
