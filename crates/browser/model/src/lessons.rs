//! The gallery, and the lesson or dare that is open.

use page_protocol::{
    About, Bookmark, ChangeOfRaft, DARES, DareView, LearnReport, LearnRequest, LessonFile, LessonKind, LessonView,
    LinkUse, OwnDare, TeachReport, TeachRequest, ToRecorder,
};
use raft_core::Rule;
use trace::UserAction;

use super::Model;
use super::address::Topic;
use super::effect::LaterEffect;
use super::message::{Event, Message};
use super::player::PlayerCommand;
use crate::state::learn::task_features::TaskFeatures;
use crate::state::stage::queue_items::shown_queue;

/// What the views of *Learn* do in the browser.
#[derive(Debug)]
pub enum LessonEffect {
    /// Stores how far the learner has come in a lesson.
    StoreProgress {
        /// The name of the lesson.
        name: String,
        /// Its bookmark until now, unless it has just opened.
        before: Option<Bookmark>,
        /// Its new bookmark.
        now: Bookmark,
    },
    /// Fetches the files of the gallery, and answers with [`super::LaterInput::Lessons`].
    FetchLessons,
    /// Adds a card to the gallery.
    ShowCard(String, Option<About>),
    /// Gives the card with this name its still.
    ShowStill(String, page_protocol::Still),
    /// Opens a lesson with [`super::Command::OpenLesson`] and its stored bookmark.
    OpenAtBookmark(LessonFile),
    /// Copies the link to a lesson. A lesson that is too long has no Base64 characters.
    CopyLinkToLesson(Option<String>, LinkUse),
}

/// The state of *Learn*.
#[derive(Default)]
pub(super) struct Lessons {
    open: Option<LessonView>,
    /// The lesson that was asked for, and has neither arrived nor failed.
    coming: Option<Coming>,
    /// Whether the recorder was asked to close the open lesson, and has not answered.
    is_closing: bool,
    shows_gallery: bool,
    /// Whether the gallery was opened, and its cards are not asked for yet.
    wants_cards: bool,
    has_cards: bool,
    /// The names of the files of the gallery, once they have arrived.
    in_gallery: Vec<String>,
    /// The names of the lessons from files and links, with the Base64 characters of their links unless they are too many.
    own: Vec<(String, Option<String>)>,
    /// Increases when the open lesson or its step changes.
    changes: u32,
    /// The number of the cues that are not outdated.
    cue_number: u32,
    task_features: TaskFeatures,
    /// The actions of the present click in a dare. *Cut* and *Start all* have several, and no time may pass between them.
    next_move: Vec<UserAction>,
}

/// A lesson on its way.
#[derive(PartialEq)]
enum Coming {
    /// The lesson with this name, as soon as the files have arrived.
    Named(String),
    /// Likewise, the easiest dare that the person has not won, other than the one without this rule.
    NextDare { except: Option<Rule> },
    /// The lesson of a link, which the recorder reads, or a dare that it writes.
    Linked,
    /// The lesson with this name, which the recorder opens.
    Opened(String),
}

impl Model {
    /// Returns the open lesson.
    pub fn lesson(&self) -> &Option<LessonView> {
        &self.lessons.open
    }

    /// Reports whether a lesson was asked for, and has neither arrived nor failed.
    pub fn awaits_lesson(&self) -> bool {
        self.lessons.coming.is_some()
    }

    /// Reports whether the open lesson is on its way out.
    pub(super) fn is_lesson_closing(&self) -> bool {
        self.lessons.is_closing
    }

    /// Reports whether the page shows a lesson, or the sign that one is on its way, in place of the list of sentences.
    pub fn shows_lesson(&self) -> bool {
        self.lessons.open.is_some() || self.awaits_lesson()
    }

    /// Reports whether the open lesson is a dare.
    pub fn shows_dare(&self) -> bool {
        self.lessons.open.as_ref().is_some_and(|view| view.dare().is_some())
    }

    /// Reports whether the gallery covers the stage.
    pub fn shows_gallery(&self) -> bool {
        self.lessons.shows_gallery
    }

    /// Returns the name of the open lesson, if it is one of the gallery.
    pub fn name_in_gallery(&self) -> Option<&String> {
        let (view, mut names) = (self.lessons.open.as_ref()?, self.lessons.in_gallery.iter());
        names.find(|name| name.eq_ignore_ascii_case(&view.name))
    }

    /// Returns `Some` if the open lesson is from a file or link, with the Base64 characters of its link unless they are too many.
    pub fn link_of_own_lesson(&self) -> Option<&Option<String>> {
        let view = self.lessons.open.as_ref()?;
        Some(&self.lessons.own.iter().find(|(name, _)| *name == view.name)?.1)
    }

    fn lesson_effect(&mut self, effect: LessonEffect) {
        self.later_effect(LaterEffect::Feature(Message::new(effect)));
    }

    pub(super) fn handle_teach_report(&mut self, report: TeachReport) {
        match report {
            TeachReport::Link(base64, purpose) => self.lesson_effect(LessonEffect::CopyLinkToLesson(base64, purpose)),
            TeachReport::Read(file, base64) => {
                self.add_own_lesson(file.name.clone(), base64);
                self.lesson_effect(LessonEffect::OpenAtBookmark(file));
            }
            report => self.tell_features(Message::new(Event::Teach(report))),
        }
    }

    /// Notes that a lesson comes from a file or link.
    fn add_own_lesson(&mut self, name: String, base64: Option<String>) {
        if self.lessons.own.iter().all(|(known, _)| *known != name) {
            self.lessons.own.push((name, base64));
        }
    }

    /// Returns what the page is about when the gallery is closed.
    pub(super) fn topic_of_lesson(&self) -> Topic {
        let linked = || self.link_of_own_lesson()?.clone().map(Topic::Linked);
        let named = self.name_in_gallery().cloned().map(Topic::Named);
        named.or_else(linked).unwrap_or(Topic::Runs)
    }

    /// Returns a value that changes with the open lesson, its step and the gallery.
    pub(super) fn lesson_changes(&self) -> (u32, bool) {
        (self.lessons.changes, self.lessons.shows_gallery)
    }

    /// Returns the open lesson if the page shows its run.
    fn shown_lesson(&self) -> Option<&LessonView> {
        let view = self.lessons.open.as_ref()?;
        (view.run == Some(self.shown_run())).then_some(view)
    }

    /// Reports whether the page shows the run of the open lesson, and the shown step passes a test.
    pub fn shows_run_of(&self, test: fn(&LessonView) -> bool) -> bool {
        self.shown_lesson().is_some_and(test)
    }

    /// Returns the position of the dare if the stage shows the instant at which time waits.
    pub fn dare_at_stop(&self) -> Option<DareView> {
        let dare = self.shown_lesson()?.dare()?;
        (self.shown_at() >= dare.stands_at && self.shows_other_end()).then(|| dare.clone())
    }

    /// Returns the confirmed items that the shown queue of a dare lacks, so that none leaves it in silence.
    pub fn missing_items(&self) -> Vec<i64> {
        if !self.shows_run_of(|view| view.dare().is_some()) {
            return Vec::new();
        }
        let queue = shown_queue(self.shown(), self.your_queue(), super::load::LABEL);
        story::harm::missing_items(self.shown_journal(), self.shown_at(), queue)
    }

    /// Reports whether the story tells a step of a lesson, so that the step's text waits.
    pub fn tells_step(&self) -> bool {
        let is_playing = self.slowed().is_some_and(|slowed| !slowed.is_paused && !slowed.has_stills);
        is_playing && self.shows_run_of(|view| view.task.is_none())
    }

    /// Reports whether the shown run can go on after its end: that of a situation, or of an unsolved challenge.
    pub fn can_run_on(&self) -> bool {
        self.shows_run_of(|view| match view.about.kind {
            LessonKind::Situation => view.open_question().is_none(),
            LessonKind::Challenge => (view.task.iter()).any(|task| (task.reached as usize) < task.goals.len()),
            LessonKind::Lesson | LessonKind::Misconception | LessonKind::Question => false,
        })
    }

    /// Stops the time that is shown, or lets it run. At the end of a lesson's run, lets that go on or plays the step again.
    pub(super) fn toggle_time(&mut self) {
        let step = self.shown_lesson().map(|view| view.bookmark.step);
        match step {
            Some(_) if self.shows_other_end() && self.can_run_on() => self.learn(LearnRequest::RunOn),
            Some(step) if self.shows_other_end() => self.learn(LearnRequest::Go(step)),
            Some(_) | None => self.command_player(PlayerCommand::PlayOrPause),
        }
    }

    pub(super) fn handle_learn_report(&mut self, report: LearnReport) {
        match report {
            LearnReport::Card(name, about) => {
                self.lessons.has_cards = true;
                self.lesson_effect(LessonEffect::ShowCard(name, about));
            }
            LearnReport::Still(name, still) => self.lesson_effect(LessonEffect::ShowStill(name, still)),
            LearnReport::Lesson(view) => self.show_lesson(view.map(|view| *view)),
            LearnReport::Cue(cue) => {
                if cue.number == self.lessons.cue_number {
                    self.command_player(PlayerCommand::PlayCue(cue));
                }
            }
        }
    }

    /// Shows a step of a lesson, or none. The live cluster uses the extensions of a task for as long as this task is shown.
    fn show_lesson(&mut self, view: Option<LessonView>) {
        let needed = view.as_ref().filter(|view| view.is_live).map(|view| view.features);
        let present = self.live.options.features;
        let next = self.lessons.task_features.follow(present, needed);
        if next != present {
            self.change_live_options(&|options| options.features = next);
        }
        let before = self.lessons.open.take();
        self.lessons.changes += u32::from(before != view);
        // A report without a lesson can be about the one before, so the wait for the next one goes on.
        if let Some(view) = &view {
            let same = before.filter(|before| before.name == view.name);
            self.lesson_effect(LessonEffect::StoreProgress {
                name: view.name.clone(),
                before: same.map(|before| before.bookmark),
                now: view.bookmark.clone(),
            });
            // The lesson before may still report its steps.
            if self.lessons.coming == Some(Coming::Opened(view.name.clone())) {
                self.lessons.coming = None;
                self.lessons.is_closing = false;
            }
        }
        self.lessons.is_closing &= view.is_some();
        self.lessons.open = view;
        self.touch();
    }

    /// Stops waiting for a lesson that the recorder was asked for.
    pub(super) fn stop_awaiting_recorder(&mut self) {
        let coming = &mut self.lessons.coming;
        coming.take_if(|coming| matches!(coming, Coming::Linked | Coming::Opened(_)));
    }

    /// Stops waiting for any lesson.
    pub(super) fn stop_awaiting_lesson(&mut self) {
        self.lessons.coming = None;
    }

    /// Sends a request about lessons to the recorder. One that shows something else takes over from what is playing.
    pub(super) fn learn(&mut self, request: LearnRequest) {
        self.lessons.is_closing |= matches!(request, LearnRequest::Close) && self.lessons.open.is_some();
        match request {
            LearnRequest::Open(..) | LearnRequest::Undo | LearnRequest::Restart | LearnRequest::ShowSolution => {
                self.shown.forget_choices();
                self.take_over_from_cues();
            }
            LearnRequest::Go(_)
            | LearnRequest::Answer(_)
            | LearnRequest::RunOn
            | LearnRequest::Close
            | LearnRequest::Move(_) => self.take_over_from_cues(),
            LearnRequest::Describe(_)
            | LearnRequest::Picture(_)
            | LearnRequest::ReduceMotion(_)
            | LearnRequest::NumberCues(_) => {}
        }
        self.send_to_recorder(ToRecorder::Learn(request));
    }

    fn take_over_from_cues(&mut self) {
        self.stop_playing();
        self.outdate_cues();
    }

    /// Outdates the cues that are on their way.
    fn outdate_cues(&mut self) {
        self.lessons.cue_number += 1;
        self.learn(LearnRequest::NumberCues(self.lessons.cue_number));
    }

    /// Sends an action to the shown challenge, and returns whether there is one.
    pub(super) fn act_in_challenge(&mut self, action: &UserAction) -> bool {
        if !self.shows_run_of(|view| view.about.kind == LessonKind::Challenge) {
            return false;
        }
        if self.shows_dare() {
            self.stay_with_your_node(action);
            self.lessons.next_move.push(action.clone());
            self.await_end_of_task();
        } else {
            self.begin_challenge_action(action);
            self.outdate_cues();
            self.send_to_recorder(ToRecorder::Act(action.clone()));
        }
        true
    }

    /// Sends the move of the click that has just ended, if it has made one.
    pub(super) fn send_move(&mut self) {
        let actions = std::mem::take(&mut self.lessons.next_move);
        if !actions.is_empty() {
            self.learn(LearnRequest::Move(actions));
        }
    }

    /// Shows the gallery, and fetches its cards the first time.
    pub(super) fn open_gallery(&mut self) {
        self.lessons.shows_gallery = true;
        self.fetch_cards();
    }

    /// Fetches the cards, unless they have arrived.
    pub(super) fn fetch_cards(&mut self) {
        if !self.lessons.has_cards {
            self.lessons.wants_cards = true;
            self.lesson_effect(LessonEffect::FetchLessons);
        }
    }

    pub(super) fn close_gallery(&mut self) {
        self.lessons.shows_gallery = false;
    }

    /// Opens a lesson of the gallery.
    pub(super) fn open_named_lesson(&mut self, name: String) {
        self.lessons.coming = Some(Coming::Named(name));
        self.lesson_effect(LessonEffect::FetchLessons);
    }

    /// Opens the dare without a rule.
    pub(super) fn open_dare(&mut self, rule: Rule) {
        if let Some(name) = page_protocol::dare_without(rule) {
            self.narration.live.teller.story.note_dare();
            self.open_named_lesson(name.to_owned());
        }
    }

    /// Opens the dare of the gallery with this change, or else one that the recorder writes. That has a link, like a teacher's lesson.
    pub(super) fn try_change(&mut self, dare: OwnDare) {
        match dare.change {
            ChangeOfRaft::Without(rule) if page_protocol::dare_without(rule).is_some() => self.open_dare(rule),
            _ => self.await_own_lesson(TeachRequest::WriteDare(dare)),
        }
    }

    /// Opens the easiest dare that the person has not won, other than the one without `except`. After all, the gallery shows the five rules.
    pub(super) fn open_next_dare(&mut self, except: Option<Rule>) {
        self.narration.live.teller.story.note_dare();
        self.lessons.coming = Some(Coming::NextDare { except });
        self.lesson_effect(LessonEffect::FetchLessons);
    }

    /// Opens the lesson with these Base64 characters in its link.
    pub(super) fn open_lesson_link(&mut self, base64: String) {
        self.await_own_lesson(TeachRequest::ReadLink(base64));
    }

    fn await_own_lesson(&mut self, request: TeachRequest) {
        if self.may_ask_recorder().is_ok() {
            self.lessons.coming = Some(Coming::Linked);
        }
        self.teach(request);
    }

    /// Sends a request of the lesson editor to the recorder, or says why there is none.
    pub(super) fn teach(&mut self, request: TeachRequest) {
        match self.may_ask_recorder() {
            Ok(()) => self.send_to_recorder(ToRecorder::Teach(request)),
            Err(why) => self.notify(format!("Lessons need the recorder: {why}")),
        }
    }

    pub(super) fn lessons_arrived(&mut self, files: Option<Vec<(LessonFile, Bookmark)>>) {
        self.touch();
        let wants_cards = std::mem::take(&mut self.lessons.wants_cards);
        let files = self
            .may_ask_recorder()
            .map_err(|why| format!("Lessons need the recorder: {why}"))
            .and(files.ok_or("The lessons did not load. Check the connection and try again.".to_owned()));
        let files = match files {
            Ok(files) => files,
            // Nobody has asked for them.
            Err(_) if !self.shows_gallery() && !self.awaits_lesson() => return,
            Err(why) => {
                self.close_gallery();
                self.lessons.coming = None;
                return self.notify(why);
            }
        };
        self.lessons.in_gallery = files.iter().map(|(file, _)| file.name.clone()).collect();
        if wants_cards {
            for (file, _) in &files {
                self.learn(LearnRequest::Describe(file.clone()));
            }
        }
        let name = match &self.lessons.coming {
            Some(Coming::Named(name)) => name.clone(),
            Some(Coming::NextDare { except }) => match next_dare(&files, *except) {
                Some(name) => name.to_owned(),
                None => {
                    self.lessons.coming = None;
                    return self.open_gallery();
                }
            },
            Some(Coming::Linked | Coming::Opened(_)) | None => return,
        };
        if let Some((file, bookmark)) = files.into_iter().find(|(file, _)| file.name.eq_ignore_ascii_case(&name)) {
            return self.open_lesson(file, bookmark);
        }
        let name = ftqueue::shortened(&name, 60);
        self.notify(format!("There is no lesson “{name}”. The gallery shows all lessons."));
        self.lessons.coming = None;
        self.open_gallery();
    }

    /// Opens a lesson where the learner left it.
    pub(super) fn open_lesson(&mut self, file: LessonFile, bookmark: Bookmark) {
        self.send_motion_preference();
        self.lessons.coming = Some(Coming::Opened(file.name.clone()));
        self.learn(LearnRequest::Open(file, bookmark));
        self.close_gallery();
    }

    /// Closes the lesson that is open or on its way.
    pub(super) fn close_lesson(&mut self) {
        self.learn(LearnRequest::Close);
        self.lessons.coming = None;
    }

    /// Tells the recorder whether the steps of lessons jump to their instants.
    pub(super) fn send_motion_preference(&mut self) {
        self.learn(LearnRequest::ReduceMotion(self.browser.prefers_reduced_motion));
    }
}

/// Returns the name of the first dare that is not won, other than the one without `except`.
fn next_dare(files: &[(LessonFile, Bookmark)], except: Option<Rule>) -> Option<&'static str> {
    let is_won = |name: &str| (files.iter()).any(|(file, bookmark)| file.name == name && bookmark.best.is_some());
    let open = DARES.iter().find(|(rule, name)| Some(*rule) != except && !is_won(name));
    open.map(|(_, name)| *name)
}
