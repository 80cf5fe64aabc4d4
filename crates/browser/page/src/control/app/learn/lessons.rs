//! Opens the gallery and lessons, plays their runs on the stage, and plays the past.

use std::cell::{Cell, RefCell};

use leptos::prelude::*;
use page_protocol::{LearnReport, LearnRequest, LessonFile, LessonKind, LessonView, ToRecorder};
use trace::UserAction;

use crate::control::app::{App, app};
use crate::control::browser;
use crate::control::learn::learning::{self, learning};
use crate::state::learn::task_features::TaskFeatures;
use crate::state::stage::player::Command;

thread_local! {
    static TASK_FEATURES: RefCell<TaskFeatures> = RefCell::default();
    /// The number of the cues that are not outdated.
    static CUE_NUMBER: Cell<u32> = const { Cell::new(0) };
}

impl App {
    /// Handles a report about lessons. The live cluster uses the extensions of a task for as long as this task is shown.
    pub(in crate::control::app) fn handle_learn_report(&self, report: LearnReport) {
        if let LearnReport::Lesson(view) = &report {
            let needed = view.as_ref().filter(|view| view.is_live).map(|view| view.features);
            let present = self.live_features();
            let next = TASK_FEATURES.with_borrow_mut(|features| features.follow(present, needed));
            if next != present {
                self.use_features(next);
            }
        }
        match report {
            LearnReport::Cue(cue) if cue.number == CUE_NUMBER.get() => self.command(Command::PlayCue(cue)),
            report => learning::receive(report),
        }
    }

    /// Sends a request about lessons to the recorder. One that shows something else takes over from what is playing.
    pub(crate) fn learn(&self, request: LearnRequest) {
        use LearnRequest::{Answer, Close, Go, Move, Open, Restart, RunOn, ShowSolution, Undo};
        if matches!(request, Open(..) | Undo | Restart | ShowSolution) {
            self.forget_side();
        }
        if matches!(
            request,
            Open(..) | Go(_) | Answer(_) | Undo | Restart | RunOn | Close | Move(_) | ShowSolution
        ) {
            self.player().stop();
            self.outdate_cues();
        }
        self.send_to_recorder(&ToRecorder::Learn(request));
    }

    /// Outdates the cues that are on their way.
    fn outdate_cues(&self) {
        CUE_NUMBER.set(CUE_NUMBER.get() + 1);
        self.send_to_recorder(&ToRecorder::Learn(LearnRequest::NumberCues(CUE_NUMBER.get())));
    }

    /// Sends an action to the shown challenge, and returns whether there is one.
    pub(in crate::control::app) fn act_in_challenge(&self, action: &UserAction) -> bool {
        let is_challenge = self.shows_run_of(|view| view.about.kind == LessonKind::Challenge);
        if is_challenge && self.shows_dare() {
            self.act_in_dare(action);
        } else if is_challenge {
            self.player()
                .begin_challenge_action(matches!(action, UserAction::AlterMessage { .. }));
            self.outdate_cues();
            self.send_to_recorder(&ToRecorder::Act(action.clone()));
        }
        is_challenge
    }

    /// Reports whether the page shows the run of the open lesson, and the shown step passes a test.
    pub(crate) fn shows_run_of(&self, test: fn(&LessonView) -> bool) -> bool {
        let is_shown = |view: &LessonView| view.run == Some(self.shown_run()) && test(view);
        (learning().lesson).with_untracked(|view| view.as_ref().is_some_and(is_shown))
    }

    /// Reports whether the story tells a step of a lesson, so that the step's text waits.
    pub(crate) fn tells_step(&self) -> bool {
        self.shows_run_of(|view| view.task.is_none())
            && self
                .slowed()
                .is_some_and(|slowed| !slowed.is_paused && !slowed.has_stills)
    }

    /// Reports whether the shown run can go on after its end: that of a situation, or of an unsolved challenge.
    pub(crate) fn can_run_on(&self) -> bool {
        self.shows_run_of(|view| match view.about.kind {
            LessonKind::Situation => view.open_question().is_none(),
            LessonKind::Challenge => (view.task.iter()).any(|task| (task.reached as usize) < task.goals.len()),
            LessonKind::Lesson | LessonKind::Misconception => false,
        })
    }

    /// Shows the gallery, and fetches its cards the first time.
    pub(crate) fn open_gallery(&self) {
        learning().shows_gallery.set(true);
        if learning().cards.with_untracked(Vec::is_empty) {
            browser::spawn(async {
                for file in lesson_files().await.unwrap_or_default() {
                    app().learn(LearnRequest::Describe(file));
                }
            });
        }
    }

    /// Opens a lesson of the gallery.
    pub(crate) fn open_named_lesson(&self, name: String) {
        learning().is_opening.set(true);
        browser::spawn(async move {
            match lesson_files().await.map(|_| learning::file(&name)) {
                // The person has cancelled it meanwhile.
                _ if !learning().is_opening.get_untracked() => {}
                Some(Some(file)) => app().open_lesson(file),
                Some(None) => {
                    let name = ftqueue::shortened(&name, 60);
                    app().notify(format!("There is no lesson “{name}”. The gallery shows all lessons."));
                    learning().is_opening.set(false);
                    app().open_gallery();
                }
                None => learning().is_opening.set(false),
            }
        });
    }

    /// Opens a lesson where the learner left it.
    pub(crate) fn open_lesson(&self, file: LessonFile) {
        self.send_motion_preference();
        let bookmark = learning::bookmark(&file.name);
        learning::await_lesson(&file.name);
        self.learn(LearnRequest::Open(file, bookmark));
        learning().shows_gallery.set(false);
    }

    /// Closes the lesson that is open or on its way.
    pub(crate) fn close_lesson(&self) {
        self.learn(LearnRequest::Close);
        learning().is_opening.set(false);
    }

    /// Tells the recorder whether the steps of lessons jump to their instants.
    pub(crate) fn send_motion_preference(&self) {
        self.learn(LearnRequest::ReduceMotion(browser::prefers_reduced_motion()));
    }

    /// Reports whether time passes at the shown instant: in the live cluster, or because the past is played.
    pub(crate) fn shown_time_runs(&self) -> bool {
        let is_stopped = self.signals.stopped.get();
        if self.shows_past() {
            self.player().plays_past()
        } else {
            !is_stopped
        }
    }

    /// Stops the time that is shown, or lets it run. At the end of a lesson's run, lets that go on or plays the step again.
    pub(crate) fn toggle_time(&self) {
        let step = (learning().lesson).with_untracked(|view| view.as_ref().map(|view| view.bookmark.step));
        let is_at_end = self.shows_run_of(|_| true) && self.shows_other_end();
        match step {
            Some(_) if is_at_end && self.can_run_on() => self.learn(LearnRequest::RunOn),
            Some(step) if is_at_end => self.learn(LearnRequest::Go(step)),
            _ => self.command(Command::PlayOrPause),
        }
    }
}

/// Returns the files of the gallery, or says why lessons do not work now.
async fn lesson_files() -> Option<Vec<LessonFile>> {
    let why = match (app().may_ask_recorder(), learning::files().await) {
        (Ok(()), Some(files)) => return Some(files),
        (Ok(()), None) => "The lessons did not load. Check the connection and try again.".to_owned(),
        (Err(why), _) => format!("Lessons need the recorder: {why}"),
    };
    app().notify(why);
    learning().shows_gallery.set(false);
    None
}
