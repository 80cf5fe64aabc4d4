//! Feeds the story and the simple timeline with what a person does and what the nodes report.

use std::cell::{Cell, RefCell};

use ftqueue::{Answer, Operation, QueueId};
use leptos::prelude::*;
use node::client::Failure;
use node::protocol::Report;
use raft_core::{Instant, NodeId};
use story::lanes::Lanes;
use story::{Action, Sentence, Story, Suggestion};
use trace::UserAction;

use crate::control::app::{App, app};
use crate::control::browser::announcer;
use crate::control::browser::{self, Alarm};
use crate::state::settings::Settings;

/// How often an open episode is looked at while no node reports anything, in wall milliseconds.
const LOOK_MS: f64 = 100.0;

/// The story of the live run.
#[derive(Default)]
pub(crate) struct Narration {
    pub(crate) story: RefCell<Story>,
    pub(crate) lanes: RefCell<Lanes>,
    /// The queue that a person has used last.
    pub(crate) queue: Cell<Option<QueueId>>,
    /// The queue that a person has created, until a node has reported it.
    pub(crate) created: Cell<Option<QueueId>>,
    /// The instant of the gesture that the current task carries out. One gesture can be several actions.
    gesture_at: Cell<Option<Instant>>,
    /// The number of a person's operations that have no result yet.
    calls: Cell<usize>,
    /// The episode of a person's read that has no result yet, and its first instant.
    read: Cell<Option<(u32, Instant)>>,
    look: Alarm,
    /// Set when the views exist. A direct call would make the whole story part of the first download.
    update: Cell<Option<fn(&App)>>,
    /// Set at the same time, for the same reason.
    recover: Cell<Option<TellRecovery>>,
    /// Returns the text that a person reads. Set at the same time, for the same reason.
    pub(in crate::control::app) wording: Cell<Option<Wording>>,
}

type TellRecovery = fn(&App, Instant);
type Wording = fn(&Sentence) -> String;

impl App {
    /// Starts to tell the story. Until now, the page has only noted the events of the nodes. `wording` returns a
    /// sentence in the page's language.
    pub(crate) fn start_story(&self, wording: Wording) {
        self.narration.update.set(Some(App::update_story));
        self.narration.recover.set(Some(App::tell_recovery));
        self.narration.wording.set(Some(wording));
        self.update_story();
    }

    /// Tells what the last reports have made true, if the story has started.
    pub(in crate::control::app) fn tell_reports(&self) {
        if let Some(update) = self.narration.update.get() {
            update(self);
        }
    }

    /// Begins the episode of an action on the live cluster, if the story tells such actions.
    pub(in crate::control::app) fn tell_action(&self, user_action: &UserAction) {
        if let Some(action) = Action::of(user_action) {
            self.tell(action);
        }
    }

    /// Changes the settings for a person. On the stage, another network or other timers begin an episode of the live run.
    pub(crate) fn change_and_tell(&self, change: &dyn Fn(&mut Settings)) {
        let before = self.signals.settings.get_untracked().as_told();
        self.change_settings(change);
        for setting in self.signals.settings.get_untracked().as_told() {
            if !before.contains(&setting) && self.shows_you() {
                self.leave_replay();
                self.tell(Action::Set(setting));
            }
        }
    }

    /// Begins the episode of a person's operation, and returns its number. Pass it to [`App::tell_result`].
    pub(in crate::control::app) fn tell_call(&self, operation: &Operation) -> u32 {
        let narration = &self.narration;
        let episode = self.tell(Action::Call(operation.clone()));
        narration.calls.set(narration.calls.get() + 1);
        if let Operation::Read(_) = operation {
            narration.read.set(Some((episode, self.now())));
        }
        if let Some(qid) = operation.qid() {
            narration.queue.set(Some(qid));
        }
        episode
    }

    /// Tells the result of a person's operation.
    pub(in crate::control::app) fn tell_result(&self, episode: u32, result: &Result<Answer, Failure>) {
        let narration = &self.narration;
        narration.calls.set(narration.calls.get() - 1);
        narration
            .read
            .set(narration.read.get().filter(|(of, _)| *of != episode));
        if let Ok(Answer::Qid(qid)) = result {
            narration.queue.set(Some(*qid));
            self.note_created(*qid);
        }
        narration.story.borrow_mut().answered(episode, self.now(), result);
        self.update_story();
    }

    fn tell(&self, action: Action) -> u32 {
        let narration = &self.narration;
        let at = narration.gesture_at.get().unwrap_or_else(|| {
            browser::spawn(async {
                app().narration.gesture_at.set(None);
                app().update_story();
            });
            self.now()
        });
        let is_first = narration.gesture_at.replace(Some(at)).is_none();
        // Each call has an episode of its own, and the reader goes to the last one.
        let is_new = is_first || matches!(action, Action::Call(_));
        let episode = narration.story.borrow_mut().begin(at, action, &self.live.borrow());
        if is_new {
            self.begin_slow_motion(at);
        }
        self.story_changed();
        episode
    }

    /// Returns the one thing to try next, unless a person still watches something, or has stopped time.
    pub(crate) fn suggestion(&self) -> Option<Suggestion> {
        let is_free = !self.shows_past() && self.slowed().is_none() && !self.signals.stopped.get_untracked();
        is_free.then(|| self.narration.story.borrow().suggestion(&self.live.borrow()))?
    }

    /// Announces an event to screen readers, unless they read it in the story.
    pub(in crate::control::app) fn announce_event(&self, text: &str) {
        if !self.shows_story() || self.shows_lesson() {
            announcer::announce(text);
        }
    }

    /// Reports whether a script or the load waits for an operation.
    pub(in crate::control::app) fn do_others_wait(&self) -> bool {
        self.clients.borrow().waiting() > self.narration.calls.get()
    }

    /// Reports whether a person has done anything that the story tells.
    pub(crate) fn has_person_acted(&self) -> bool {
        let story = self.narration.story.borrow();
        story.episodes().iter().any(|episode| !episode.heading.is_empty())
    }

    /// Returns when a person's read began, if one waits at the shown instant.
    pub(crate) fn read_since(&self) -> Option<Instant> {
        let read = self.narration.read.get().filter(|_| !self.shows_past());
        read.map(|(_, since)| since)
    }

    /// Stores a node's report. Returns whether anything changed except its timer.
    pub(in crate::control::app) fn store_report(&self, id: NodeId, report: Report) -> bool {
        let (mut story, mut lanes) = (self.narration.story.borrow_mut(), self.narration.lanes.borrow_mut());
        let read_since = self.narration.read.get().map(|(_, since)| since);
        story::store_report(
            &mut story,
            &mut lanes,
            &mut self.live.borrow_mut(),
            id,
            report,
            read_since,
        )
    }

    /// Ends the lane of a node that has stopped.
    pub(in crate::control::app) fn end_lane(&self, id: NodeId, at: Instant) {
        if let Some(node) = self.live.borrow().node(id) {
            self.narration.lanes.borrow_mut().follow(node, at);
        }
    }

    /// Adds the sentences that have come true, and adjusts the slow motion.
    fn update_story(&self) {
        // The actions of a gesture are not all carried out yet.
        if self.narration.gesture_at.get().is_some() {
            return;
        }
        let (now, timing) = (self.now(), self.signals.settings.with_untracked(|it| it.timing()));
        if let Some(qid) = self.narration.created.get() {
            self.note_created(qid);
        }
        let story = &self.narration.story;
        if story.borrow_mut().update(now, &self.live.borrow(), &timing) {
            self.story_changed();
        }
        if story.borrow().is_open() {
            self.narration.look.set(LOOK_MS, || app().update_story());
        }
        self.follow_story();
    }

    /// Remembers a new queue, unless a node has reported it. From then on, only the reports say whether it exists.
    pub(crate) fn note_created(&self, qid: QueueId) {
        let is_reported = self.live.borrow().nodes().any(|node| node.queues.count >= qid.0);
        self.narration.created.set((!is_reported).then_some(qid));
    }

    /// Drops what the story tells after an instant, because the cluster was rolled back to it, or recovered then.
    pub(in crate::control::app) fn roll_story_back(&self, at: Instant, is_recovery: bool) {
        self.run_freely();
        self.narration.created.set(None);
        self.you.trail.borrow_mut().roll_back(at);
        match self.narration.recover.get().filter(|_| is_recovery) {
            Some(recover) => recover(self, at),
            None => self.narration.story.borrow_mut().roll_back(at),
        }
        self.narration.lanes.borrow_mut().roll_back(at);
        self.story_changed();
    }

    fn tell_recovery(&self, at: Instant) {
        self.narration.story.borrow_mut().recover(at, &self.live.borrow());
    }

    pub(in crate::control::app) fn story_changed(&self) {
        self.signals.story.update(|version| *version += 1);
        self.touch();
    }
}
