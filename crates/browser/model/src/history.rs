//! Lets the browser's *back* and *forward* buttons move between the lessons, runs and times that were shown.
//!
//! Another topic is a new step of the history, and so are another run and a change between past and present. Another instant replaces the
//! current step, and so does the next step of a lesson.

use std::mem::replace;

use page_protocol::{LIVE, Question, Request};

use super::Model;
use super::address::{Address, Fragment, LinkKind, Step, Topic};
use super::alarms::Alarm;
use super::effect::LaterEffect;

/// How long the history waits before it stores another instant, in wall milliseconds. Browsers limit the number of changes.
const SETTLED_MS: f64 = 400.0;

/// What the page has told the browser's history.
#[derive(Default)]
pub(super) struct History {
    /// What the last frame has shown. After a click on *back*, this is the old step until the recorder has answered.
    seen: Step,
    /// The current step of the history. It is shown, or will be soon.
    current: Step,
    topic: Topic,
    /// The value of [`Model::lesson_changes`] at which the topic was last noted.
    lesson_changes: (u32, bool),
    /// How many clicks on these buttons the recorder has not answered. Until then, it can show what was asked for before.
    on_the_way: u32,
    /// Whether the address has just got a new link. A replay can store a step before the browser reports the new fragment.
    has_new_link: bool,
}

impl Model {
    fn shown_step(&self) -> Step {
        Step(self.shown().moment.as_ref().map(|moment| (moment.run, moment.at)))
    }

    /// Reports whether a step is on its way, or a lesson on its way in or out. The page then passes through states that are no steps.
    fn is_between_topics(&self) -> bool {
        self.is_lesson_closing() || self.awaits_lesson() || self.history.on_the_way > 0
    }

    /// Reports whether the gallery or a lesson has changed since the history has last looked.
    pub(super) fn has_topic_news(&self) -> bool {
        self.history.lesson_changes != self.lesson_changes()
    }

    /// Reports whether what is shown needs a step of its own.
    fn shows_new_step(&self) -> bool {
        let (step, current) = (self.shown_step(), self.history.current);
        let follows_lesson = self.lesson().as_ref().is_some_and(|view| !view.is_elsewhere);
        let kind = |step: Step| (step.run(), step == Step::PRESENT);
        step != self.history.seen && !follows_lesson && kind(step) != kind(current)
    }

    /// Updates the history from what the page shows.
    pub(super) fn follow_history(&mut self) {
        if self.is_between_topics() {
            return;
        }
        if self.has_topic_news() || self.shows_new_step() {
            return self.later_effect(LaterEffect::ReadAddress);
        }
        let step = self.shown_step();
        if replace(&mut self.history.seen, step) != step && replace(&mut self.history.current, step) != step {
            self.set_alarm(Alarm::History, SETTLED_MS);
        }
    }

    pub(super) fn store_current_step(&mut self) {
        self.later_effect(LaterEffect::ReplaceStep(self.history.current));
    }

    /// Goes on with [`Model::follow_history`], now that the address is known.
    pub(super) fn update_history(&mut self, address: &Address) {
        if self.is_between_topics() {
            return;
        }
        if self.has_topic_news() {
            self.note_topic(address);
            self.follow_history();
        } else if self.shows_new_step() {
            self.enter_step(address);
        }
    }

    fn note_topic(&mut self, address: &Address) {
        self.history.lesson_changes = self.lesson_changes();
        let topic = if self.shows_gallery() { Topic::Gallery } else { self.topic_of_lesson() };
        let before = replace(&mut self.history.topic, topic.clone());
        // If the address has another topic, a link or one of the browser's buttons has led here, and the history has this step already.
        if before != topic && address.topic() == before {
            self.add_step_to_history(true);
        }
        // A copied link to a run stays in the address only until the lesson goes on.
        if before != topic || matches!(topic, Topic::Named(_)) {
            self.later_effect(LaterEffect::NameTopic(topic));
        }
    }

    fn enter_step(&mut self, address: &Address) {
        let step = self.shown_step();
        match address.fragment {
            // The address has a run that is no longer shown. After a reload, a person expects what they see now.
            Some(Fragment::Run(_) | Fragment::Other) if step == Step::PRESENT => self.add_step_to_history(false),
            // This is the run of a link that was just opened: one step, not two.
            Some(_) if address.step.is_none() => {
                (self.history.seen, self.history.current) = (step, step);
                self.store_current_step();
            }
            Some(_) | None => self.add_step_to_history(true),
        }
    }

    fn add_step_to_history(&mut self, keeps_fragment: bool) {
        let step = self.shown_step();
        (self.history.seen, self.history.current) = (step, step);
        self.later_effect(LaterEffect::AddStep { step, keeps_fragment });
    }

    /// Shows the step to which one of the browser's buttons has led.
    pub(super) fn show_step_of(&mut self, address: &Address) {
        // `open_fragment` opens such a link.
        let is_new_link = address.step.is_none() && address.fragment.is_some();
        let topic = address.topic();
        let is_open = topic == self.topic_of_lesson() && !self.is_lesson_closing();
        let closes_lesson = topic == Topic::Runs && !is_new_link && (!is_open || self.awaits_lesson());
        self.history.has_new_link = is_new_link;
        self.stop_playing();
        self.close_gallery();
        self.touch();
        let has_episode = matches!(address.fragment, Some(Fragment::Run(LinkKind::Episode | LinkKind::WhatIf)));
        match topic {
            Topic::Gallery => return self.open_gallery(),
            Topic::Named(name) if !is_open => return self.open_named_lesson(name),
            Topic::Linked(base64) if !is_open && !is_new_link => return self.open_lesson_link(base64),
            // The own cluster is not shown between two episodes.
            _ if is_new_link && has_episode => return,
            Topic::Runs | Topic::Named(_) | Topic::Linked(_) => {}
        }
        // A run that was deleted meanwhile cannot be shown again.
        let is_there = |step: &Step| step.run() == LIVE || self.panel.runs.iter().any(|known| known.id == step.run());
        let step = address.step.filter(is_there).unwrap_or_default();
        self.history.current = step;
        self.pass_on(Request::Show(step.run()));
        self.request(Request::LookAt(step.at()));
        self.history.on_the_way += 1;
        self.ask_and_then(Question::Settled, |model, _| {
            model.history.on_the_way -= 1;
            model.history.seen = model.shown_step();
        });
        if closes_lesson {
            self.close_lesson();
        }
    }

    /// Opens the link that a person has put into the address. The run of an earlier step is shown again, not opened again.
    pub(super) fn open_fragment(&mut self, address: Address) {
        if !std::mem::take(&mut self.history.has_new_link) && address.step.is_some() {
            return;
        }
        match address.fragment {
            Some(Fragment::Run(_)) => self.later_effect(LaterEffect::OpenRunOfAddress),
            Some(Fragment::Lesson(base64)) => {
                self.open_lesson_link(base64);
                self.touch();
            }
            Some(Fragment::Other) | None => {}
        }
    }
}
