//! Opens the gallery and lessons, and plays the past.

use std::cell::RefCell;

use leptos::prelude::*;
use trace::protocol::{LearnReport, LearnRequest, LessonFile, Request, ToRecorder};

use super::{App, app};
use crate::control::browser;
use crate::control::learning::{self, learning};
use crate::state::player::Player;
use crate::state::task_features::TaskFeatures;

thread_local! {
    static TASK_FEATURES: RefCell<TaskFeatures> = RefCell::default();
}

impl App {
    /// Handles a report about lessons. The live cluster uses the extensions of a task for as long as this task is shown.
    pub(super) fn handle_learn_report(&self, report: LearnReport) {
        if let LearnReport::Lesson(view) = &report {
            let needed = view.as_ref().filter(|view| view.is_live).map(|view| view.features);
            let present = self.live_features();
            let next = TASK_FEATURES.with_borrow_mut(|features| features.follow(present, needed));
            if next != present {
                self.use_features(next);
            }
        }
        learning::receive(report);
    }

    /// Sends a request about lessons to the recorder.
    pub(crate) fn learn(&self, request: LearnRequest) {
        self.send_to_recorder(&ToRecorder::Learn(request));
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
        let (plays, is_stopped) = (learning().is_playing.get(), self.signals.stopped.get());
        if self.shows_past() {
            plays || self.slowed().is_some_and(|replay| !replay.is_paused)
        } else {
            !is_stopped
        }
    }

    /// Stops the time that is shown, or lets it run.
    pub(crate) fn toggle_time(self: &std::rc::Rc<Self>) {
        if !Player::of(&**self).toggle_time() {
            let runs = untrack(|| self.shown_time_runs());
            self.request(Request::Play(
                (!runs).then(|| self.signals.settings.get_untracked().rate),
            ));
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
