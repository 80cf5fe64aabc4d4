//! Gives the [`LiveStory`] what a person does and what the nodes report, and the recorder its journal.

use std::cell::{Cell, Ref, RefCell};

use leptos::prelude::*;
use node::client::OperationResult;
use node::codec;
use page_protocol::{Request, ToRecorder};
use raft_core::Instant;
use story::journal::{Act, Action, ActionId, Author, LoadSum, Setup};
use story::{Sentence, Story, Suggestion, keeps_log};

use crate::control::app::{App, app};
use crate::control::browser::{self, Alarm, announcer};
use crate::control::nodes::previous_page;
use crate::state::folds::Part;
use crate::state::inside::selection::SideTab;
use crate::state::settings::Settings;
use crate::state::stage::live_story::{Input, LiveStory};

/// How often a story that waits is looked at while no node reports anything, in wall milliseconds.
const LOOK_MS: f64 = 25.0;
/// The least wall milliseconds between two of its roll calls at full speed. More answers than that would swamp a busy page.
const ROLL_CALL_MS: f64 = 100.0;

/// The story of the live run.
#[derive(Default)]
pub(crate) struct Narration {
    pub(crate) live: RefCell<LiveStory>,
    /// What has happened before the views have loaded.
    early: RefCell<Vec<(Instant, Input)>>,
    look: Alarm,
    /// The wall time of the last roll call, in milliseconds.
    called_wall_ms: Cell<f64>,
    pub(in crate::control::app) code: Cell<Option<StoryCode>>,
}

/// Set when the views exist. A direct call would make the story and its player part of the first download.
#[derive(Clone, Copy)]
pub(in crate::control::app) struct StoryCode {
    take: fn(&App, Instant, Input),
    update: fn(&App),
    pace_request: fn(&App, Instant),
    /// Returns a sentence in the page's language.
    pub(in crate::control::app) wording: fn(&Sentence) -> String,
}

impl App {
    /// Starts to tell the story. `wording` returns a sentence in the page's language.
    pub(crate) fn start_story(&self, wording: fn(&Sentence) -> String) {
        let mut story = LiveStory::new(self.members().len() as u8, browser::processes().is_some());
        story.note_setup(Instant(0), self.setup());
        for (at, input) in self.narration.early.take() {
            story.take(at, input);
            story.end_gesture();
        }
        self.narration.live.replace(story);
        self.request(Request::SendStories(true));
        self.narration.code.set(Some(StoryCode {
            take: App::take_input,
            update: App::update_story,
            pace_request: |app, at| app.player().pace_request(at),
            wording,
        }));
        self.update_story();
    }

    /// Returns the story of the live run.
    pub(crate) fn live_story(&self) -> Ref<'_, Story> {
        Ref::map(self.narration.live.borrow(), |live| &live.teller.story)
    }

    /// Notes what happens at an instant, which is the present.
    pub(in crate::control::app) fn note(&self, now: Instant, input: Input) {
        match self.narration.code.get() {
            Some(code) => (code.take)(self, now, input),
            None => self.narration.early.borrow_mut().push((now, input)),
        }
    }

    /// Notes an act on the live cluster, before it is carried out.
    pub(in crate::control::app) fn note_act(&self, author: Author, act: Act) {
        self.note(self.now(), Input::Act(author, act));
    }

    fn take_input(&self, now: Instant, input: Input) {
        match input {
            Input::Act(author, act) => _ = self.note_action(Action::new(ActionId(0), author, act)),
            input => self.write_journal(|live| live.take(now, input)),
        }
    }

    /// Notes an action, and returns its number. That of a person begins slow motion.
    pub(in crate::control::app) fn note_action(&self, action: Action) -> ActionId {
        let is_click =
            action.author == Author::Person && !self.narration.live.borrow().joins(action.author, &action.acts[0]);
        if is_click {
            self.end_instant();
        }
        let now = self.now();
        let id = self.write_journal(|live| live.act(now, action));
        if is_click {
            self.begin_slow_motion(now);
            self.story_changed();
        }
        id
    }

    /// Reports whether the call that a script makes now is an action of its own. If not, pass its result to [`App::count_load`].
    pub(in crate::control::app) fn admits_script_call(&self) -> bool {
        let now = self.now();
        self.narration.code.get().is_some() && self.narration.live.borrow_mut().admits_script_call(now)
    }

    /// Counts a call of the load that has ended.
    pub(crate) fn count_load(&self, done: &OperationResult) {
        let has_failed = LoadSum::is_failure(&done.result);
        self.narration.live.borrow_mut().load.add(done.returned, has_failed);
    }

    /// Changes the live story, and sends the new entries to the recorder. The acts of one task of the browser are one gesture.
    fn write_journal<T>(&self, change: impl FnOnce(&mut LiveStory) -> T) -> T {
        let mut live = self.narration.live.borrow_mut();
        let had_gesture = live.has_gesture();
        let result = change(&mut live);
        if live.has_gesture() && !had_gesture {
            browser::spawn(async {
                app().narration.live.borrow_mut().end_gesture();
                app().update_story();
            });
        }
        for entry in live.take_unsent() {
            self.send_to_recorder(&ToRecorder::Journal(codec::encode(&entry)));
        }
        result
    }

    /// Tells what the last reports have made true, if the story has started.
    pub(in crate::control::app) fn tell_reports(&self) {
        if let Some(code) = self.narration.code.get() {
            (code.update)(self);
        }
    }

    /// Tells the player that a client has sent a request. Before the story has started, time is never slow.
    pub(in crate::control::app) fn pace_request(&self, at: Instant) {
        if let Some(code) = self.narration.code.get() {
            (code.pace_request)(self, at);
        }
    }

    /// Changes the settings for a person. On the stage, another network or other timers begin an episode of the live run.
    pub(crate) fn change_and_tell(&self, change: &dyn Fn(&mut Settings)) {
        let before = self.signals.settings.get_untracked().as_told();
        self.change_settings(change);
        for setting in self.signals.settings.get_untracked().as_told() {
            if !before.contains(&setting) && !self.shows_lesson() {
                self.leave_replay();
                self.note_act(Author::Person, Act::Set(setting));
            }
        }
    }

    /// Returns the one thing to try next, unless a person still watches something, or has stopped time.
    pub(crate) fn suggestion(&self) -> Option<Suggestion> {
        let is_free = !self.shows_past() && self.slowed().is_none() && !self.signals.stopped.get_untracked();
        is_free.then(|| self.live_story().suggestion(&self.live.borrow()))?
    }

    /// Reports whether the panel for reading shows the list of sentences.
    pub(in crate::control::app) fn shows_sentences(&self) -> bool {
        !self.shows_lesson() && self.signals.side_tab.get_untracked() == SideTab::Story
    }

    /// Reports whether the page still holds controls back, because a person has done nothing and has not unfolded the queue.
    pub(crate) fn is_untouched(&self) -> bool {
        !self.is_unfolded(Part::Queue) && !self.shows_past() && !self.has_person_acted()
    }

    /// Announces an event to screen readers, unless they read it in the story.
    pub(in crate::control::app) fn announce_event(&self, text: &str) {
        if !self.shows_sentences() {
            announcer::announce(text);
        }
    }

    /// Reports whether a script or the load waits for an operation.
    pub(in crate::control::app) fn do_others_wait(&self) -> bool {
        self.clients.borrow().has_call_of_others()
    }

    /// Reports whether a person has done anything that the story tells.
    pub(crate) fn has_person_acted(&self) -> bool {
        self.live_story()
            .episodes()
            .iter()
            .any(|episode| episode.author == Some(Author::Person))
    }

    /// Returns when a person's read began, if one waits at the shown instant.
    pub(crate) fn read_since(&self) -> Option<Instant> {
        self.live_story().read_since().filter(|_| !self.shows_past())
    }

    fn setup(&self) -> Setup {
        let (settings, live) = (self.signals.settings.get_untracked(), self.live.borrow());
        Setup {
            node_count: Some(live.nodes().count() as u8),
            timing: settings.timing(),
            rules: live.rules,
            features: live.options.features,
            has_disks: live.nodes().any(keeps_log),
            delay_ms: settings.delay_ms.round() as u64,
            loss_percent: settings.loss_percent.ceil() as u64,
        }
    }

    /// Adds the sentences that have come true, and adjusts the slow motion.
    fn update_story(&self) {
        let (now, setup) = (self.now(), self.setup());
        self.write_journal(|live| live.note_setup(now, setup));
        if self.narration.live.borrow().has_gesture() {
            return;
        }
        if self.write_journal(|live| live.tell(now)) {
            self.story_changed();
            let has_cut = self.live.borrow().nodes().any(|node| !node.cut.is_empty());
            previous_page::set_interrupts(
                self.can_take_sides() && has_cut,
                self.can_take_sides() && self.clients.borrow().has_call_of_person(),
            );
        }
        let (awaited, roll_call) = {
            let live = self.narration.live.borrow();
            (live.teller.awaited(), live.roll_call(now))
        };
        let (called, wall_ms) = (&self.narration.called_wall_ms, browser::wall_ms());
        let is_fast = self.rate() >= 1.0 && !self.clock.borrow().stands();
        if let Some(since) = roll_call
            && (!is_fast || wall_ms - called.get() >= ROLL_CALL_MS)
        {
            called.set(wall_ms);
            self.fleet.borrow().call_roll(since);
        }
        if awaited == Some(now) && self.signals.stopped.get_untracked() && self.live_story().is_open() {
            self.end_instant();
        }
        if awaited.is_some() {
            self.narration.look.set(LOOK_MS, || app().update_story());
        }
        self.follow_story();
    }

    pub(in crate::control::app) fn story_changed(&self) {
        self.signals.story.update(|version| *version += 1);
        self.touch();
    }
}
