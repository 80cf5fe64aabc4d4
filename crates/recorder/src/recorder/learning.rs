//! Leads a learner through the steps of a lesson, and describes lessons for the gallery.

use std::collections::VecDeque;

use lessons::{Lesson, Simulation, Stage};
use raft_core::{Duration, Instant};
use trace::protocol::{
    Bookmark, FromRecorder, LIVE, LearnReport, LearnRequest, LessonFile, LessonView, Lights, NO_ANSWER, PREVIEW, RunId,
};

use super::Recorder;
use super::lesson_runs::{empty_start, scripted_run};
use crate::open_lesson::{self, OpenLesson};

/// The shortest time that the timeline shows of a step.
const SHOWN_MIN: Duration = Duration::from_millis(120);
/// How long the picture on a card continues after the script.
const PICTURE_TAIL: Duration = Duration::from_millis(40);

/// Everything about lessons.
#[derive(Default)]
pub(super) struct Learning {
    pub(super) open: Option<OpenLesson>,
    /// When the task on the live cluster was last judged, in wall milliseconds.
    pub(super) judged_ms: f64,
    /// The instant of the step that a teacher has last added or shown.
    pub(super) step_instant: Option<Instant>,
    /// What the page has of the open lesson.
    sent: Option<LessonView>,
    /// The lessons whose cards have no picture yet, with their names.
    undrawn: VecDeque<(String, Lesson)>,
}

impl Recorder {
    /// Carries out a request of the gallery or the lesson panel.
    pub(super) fn learn(&mut self, request: LearnRequest) {
        match request {
            LearnRequest::Describe(file) => self.describe(file),
            LearnRequest::Open(file, bookmark) => self.open_lesson(file, bookmark),
            LearnRequest::Go(step) => self.go_to_step(step),
            LearnRequest::Answer(choice) => self.answer_step(choice),
            LearnRequest::Undo => self.undo_action(),
            LearnRequest::Restart => {
                if let Some(open) = &mut self.learning.open {
                    open.earlier_attempts.push(std::mem::take(&mut open.bookmark.attempt));
                    open.bookmark.done.clear();
                    open.judge = None;
                }
                self.go_to_step(0);
            }
            LearnRequest::Close => self.close_lesson(),
            LearnRequest::ReduceMotion(reduces) => self.playback.jumps = reduces,
        }
    }

    fn describe(&mut self, file: LessonFile) {
        match open_lesson::read(&file) {
            Ok(lesson) => {
                self.report(LearnReport::Card(file.name.clone(), lesson.about.clone(), Vec::new()));
                self.learning.undrawn.push_back((file.name, lesson));
            }
            Err(why) => self.notify(open_lesson::refusal(&file.name, &why)),
        }
    }

    /// Runs one more lesson for the picture on its card. Returns whether more remain.
    pub(super) fn draw_next_card(&mut self) -> bool {
        let Some((name, lesson)) = self.learning.undrawn.pop_front() else {
            return false;
        };
        let mut stage = Simulation::new(&lesson.setup);
        // A script that fails has no picture. It says why when it is opened.
        if let Ok(played) = lessons::play(&lesson, &mut stage) {
            // The script of a challenge ends where its task begins, so the picture shows nothing of the solution.
            let (start, end) = (empty_start(&lesson.setup, RunId(0)), stage.now() + PICTURE_TAIL);
            let run = scripted_run(&start, RunId(1), &lesson, stage.actions(), end);
            let picture = timeline::thumbnail(&run.record, early_enough(played.steps[0].from, end), end);
            self.report(LearnReport::Card(name, lesson.about, picture));
        }
        !self.learning.undrawn.is_empty()
    }

    pub(super) fn open_lesson(&mut self, file: LessonFile, bookmark: Bookmark) {
        let name = file.name.clone();
        let open = match open_lesson::read(&file) {
            Ok(lesson) if lesson.run.is_some() => return self.open_recorded_lesson(file, lesson, bookmark),
            read => read.and_then(|lesson| OpenLesson::simulated(file, lesson, bookmark)),
        };
        match open {
            Ok(open) => {
                self.close_lesson();
                self.begin_lesson(open);
            }
            Err(why) => self.notify(open_lesson::refusal(&name, &why)),
        }
    }

    pub(super) fn begin_lesson(&mut self, open: OpenLesson) {
        let step = open.bookmark.step;
        (self.learning.open, self.learning.sent) = (Some(open), None);
        self.go_to_step(step);
    }

    pub(super) fn close_lesson(&mut self) {
        self.cancel_lesson_work();
        if self.is_lesson_run(self.view.run) {
            self.show_live();
        }
        let preview = self.learning.open.as_ref().filter(|open| open.file.name == PREVIEW);
        if let Some((run, at)) = preview
            .map(|open| open.shown_before)
            .filter(|(run, _)| self.runs.contains_key(run))
        {
            self.show(run);
            self.look(at);
        }
        self.leave_lesson_in_place();
    }

    /// Ends the lesson without showing anything else. If its run is shown, that stays as an ordinary run.
    pub(super) fn leave_lesson_in_place(&mut self) {
        self.hide_recorded_runs_after(None);
        if !self.is_lesson_run(self.view.run) {
            self.discard_lesson_run();
        }
        (self.learning.open, self.live_mut().past) = (None, None);
    }

    fn show_live(&mut self) {
        self.show(LIVE);
        self.compare(None);
        self.look(None);
    }

    fn go_to_step(&mut self, step: u32) {
        let Some(open) = self
            .learning
            .open
            .as_mut()
            .filter(|open| step < open.lesson.about.steps)
        else {
            return;
        };
        // A return to the same step keeps the reached goals.
        if open.bookmark.step == step && open.has_live_task() && open.judge.is_some() {
            return self.show_live();
        }
        (open.bookmark.step, open.judge, open.judged_until) = (step, None, None);
        let (is_live, is_challenge, from) = (open.has_live_task(), open.is_challenge(), open.step().1.from);
        if !is_live && !is_challenge && open.open_question().is_none() {
            open.finish_step(0);
        }
        self.live_mut().past = None;
        if is_live {
            self.show_live();
        } else if is_challenge {
            self.show_challenge();
        } else {
            self.show_step(from);
        }
    }

    fn answer_step(&mut self, choice: u32) {
        let (_, shown_at) = self.shown();
        let Some(open) = &mut self.learning.open else { return };
        let Some(asked_at) = open.open_question().map(|asked| asked.at) else {
            return;
        };
        let answer = if open.awaits_instant() && choice != NO_ANSWER {
            shown_at.0
        } else {
            choice.into()
        };
        open.finish_step(answer);
        self.show_step(asked_at);
    }

    /// Shows the run as far as the learner may see it, and plays it from an instant to where the step stops.
    fn show_step(&mut self, from: Instant) {
        let Some(open) = &self.learning.open else { return };
        let excerpt = open.excerpt();
        let seen = open.script.partition_point(|(at, _)| *at <= excerpt.scripted_until);
        let actions = open.script[..seen].to_vec();
        if open.recorded.is_empty() {
            self.show_lesson_run(&actions, excerpt.end);
        } else if !self.show_recorded_run() {
            return;
        }
        self.show_between(excerpt.from, excerpt.end);
        self.play_between(from, excerpt.at);
    }

    /// Fits the timeline to the time between two instants, with a margin.
    pub(super) fn show_between(&mut self, from: Instant, until: Instant) {
        let from = early_enough(from, until);
        let margin = Duration(until.since(from).0 / 12);
        let (first, last) = (
            Instant(from.0.saturating_sub(margin.0)),
            (until + margin).max(Instant(SHOWN_MIN.0)),
        );
        self.timeline.scene.viewport.span(first, last, Instant::NEVER);
        if self.timeline.scene.chosen.is_some() {
            self.choose(None);
        }
        self.out.push(FromRecorder::Tip(None));
    }

    /// Sends the open lesson to the page if it has changed.
    pub(super) fn send_lesson(&mut self) {
        let view = self.learning.open.as_ref().map(|open| {
            let mut view = open.view();
            let is_there = self.shown().1 == open.excerpt().at;
            let may_move = open.is_challenge() || open.awaits_instant() || self.playback.has_target();
            view.is_elsewhere = if open.has_live_task() {
                (self.view.run, self.view.at) != (LIVE, None)
            } else {
                open.run != Some(self.view.run) || !(is_there || may_move)
            };
            // The learner sees the goal reached before reading about it.
            if let Some(task) = view
                .task
                .as_mut()
                .filter(|_| open.is_challenge() && self.playback.has_target())
            {
                task.reached = task.reached.min(task.goals.len().saturating_sub(1) as u32);
                view.captions.clear();
            }
            // Nodes and entries are those of one instant.
            if view.is_elsewhere || !is_there {
                view.lights = Lights {
                    area: view.lights.area,
                    ..Lights::default()
                };
            }
            view
        });
        if view != self.learning.sent {
            self.learning.sent.clone_from(&view);
            self.report(LearnReport::Lesson(view.map(Box::new)));
        }
    }

    pub(super) fn report(&mut self, report: LearnReport) {
        self.out.push(FromRecorder::Learn(report));
    }
}

/// Returns `from`, or an earlier instant if the time up to `until` would be too short to see anything.
fn early_enough(from: Instant, until: Instant) -> Instant {
    from.min(Instant(until.0.saturating_sub(SHOWN_MIN.0)))
}
