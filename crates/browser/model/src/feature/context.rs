//! What a feature may read of the page, and what it may ask the page to do.

use std::any::{Any, TypeId};
use std::fmt::Debug;
use std::sync::Arc;

use page_protocol::{Answer, Query, Question, Request, RunId};
use raft_core::Instant;
use story::Sentence;
use story::cluster::Cluster;
use story::flights::Flight;

use super::{Feature, Message};
use crate::alarms::Alarm;
use crate::effect::{Effect, LaterEffect};
use crate::searches::workers_for;
use crate::state::inside::selection::{Selection, SideTab};
use crate::state::panel::Panel;
use crate::{Command, Model};

/// A change that a feature has asked for.
type Order = Box<dyn FnOnce(&mut Model)>;

/// The page, as one call of a [`Feature`] sees it.
///
/// What the feature reads stays the same during the call, because the changes that it asks for come afterwards.
pub struct Context<'a> {
    model: &'a Model,
    /// The type of the feature.
    owner: TypeId,
    pub(super) orders: Vec<Order>,
    pub(super) has_changed: bool,
}

/// What a feature can read.
impl<'a> Context<'a> {
    pub(super) fn new(model: &'a Model, owner: TypeId) -> Context<'a> {
        Context { model, owner, orders: Vec::new(), has_changed: false }
    }

    /// Returns the wall time, in milliseconds.
    pub fn wall_ms(&self) -> f64 {
        self.model.wall_ms
    }

    /// Returns the cluster at the shown instant.
    pub fn shown(&self) -> &'a Cluster {
        self.model.shown()
    }

    /// Returns the shown run.
    pub fn shown_run(&self) -> RunId {
        self.model.shown_run()
    }

    /// Returns the shown instant, unless that is the present.
    pub fn shown_past(&self) -> Option<Instant> {
        self.model.shows_past().then(|| self.model.shown_at())
    }

    /// Returns the sentence on the stage.
    pub fn shown_sentence(&self) -> Option<Sentence> {
        self.model.shown_sentence()
    }

    /// Reports whether the player shows a sentence that a person has chosen.
    pub fn shows_chosen_sentence(&self) -> bool {
        self.model.chosen_at().is_some()
    }

    /// Reports whether a lesson is open, or on its way.
    pub fn shows_lesson(&self) -> bool {
        self.model.shows_lesson()
    }

    /// Reports whether the open lesson is one of the gallery.
    pub fn shows_lesson_of_gallery(&self) -> bool {
        self.model.name_in_gallery().is_some()
    }

    /// Returns what a person has selected.
    pub fn selected(&self) -> &'a Selection {
        self.model.selected()
    }

    /// Returns the tab of the panel for reading.
    pub fn side_tab(&self) -> SideTab {
        self.model.side_tab()
    }

    /// Returns what the recorder has reported about the runs.
    pub fn panel(&self) -> &'a Panel {
        self.model.panel()
    }

    /// Checks that there is a recorder, or will be soon.
    ///
    /// # Errors
    /// Returns why there is none.
    pub fn may_ask_recorder(&self) -> Result<(), String> {
        self.model.may_ask_recorder()
    }

    /// Returns how many Workers should share a search.
    pub fn searcher_count(&self) -> usize {
        workers_for(self.model.browser.processors)
    }
}

/// What a feature can ask for.
impl Context<'_> {
    fn order(&mut self, order: impl FnOnce(&mut Model) + 'static) {
        self.orders.push(Box::new(order));
    }

    /// Lets the feature's views read its state again.
    pub fn show_changes(&mut self) {
        self.has_changed = true;
    }

    /// Does what a person could also do.
    pub fn send(&mut self, command: impl Into<Command>) {
        self.send_command(command.into());
    }

    fn send_command(&mut self, command: Command) {
        self.order(|model| model.carry_out(command));
    }

    /// Sends a request to the recorder.
    pub fn request(&mut self, request: Request) {
        self.send_command(Command::Request(request));
    }

    /// Shows a notice.
    pub fn notify(&mut self, text: String) {
        self.order(|model| model.notify(text));
    }

    /// Says a sentence to screen readers.
    pub fn announce(&mut self, text: String) {
        self.order(|model| model.effect(Effect::Announce(text)));
    }

    /// Lets the feature's views do something in the browser, such as storing a text.
    pub fn effect(&mut self, effect: impl Any + Debug + Send + Sync) {
        let message = Message::new(effect);
        self.order(|model| model.later_effect(LaterEffect::Feature(message)));
    }

    /// Calls [`Feature::follow`] as soon as the changes so far have taken effect.
    pub fn follow_now(&mut self) {
        let owner = self.owner;
        self.order(move |model| model.call_feature(owner, |feature, page| feature.follow(page)));
    }

    /// Calls [`Feature::follow`] after so many wall milliseconds, even if the page draws no frame.
    pub fn follow_in(&mut self, after_ms: f64) {
        self.order(move |model| model.set_alarm(Alarm::Features, after_ms));
    }

    /// Asks the recorder, and calls `then` with the feature `F` and the answer, or with the reason for a refusal.
    pub fn ask<F: Feature, Q: Query>(
        &mut self,
        query: &Q,
        then: impl FnOnce(&mut F, Result<Q::Answer, String>, &mut Context<'_>) + 'static,
    ) {
        let question = Question::from(query);
        let receive = |model: &mut Model, answer: Answer| {
            model.call_feature(TypeId::of::<F>(), |feature, page| {
                let feature = (feature as &mut dyn Any).downcast_mut().expect("the feature was found by its type");
                then(feature, answer.to_query::<Q>(), page);
            });
        };
        self.order(|model| model.ask_and_then(question, receive));
    }

    /// Lets the answer to the next question take into account all that the page shows of the present.
    pub fn tell_what_is_seen(&mut self) {
        self.order(Model::tell_what_is_seen);
    }

    /// Notes whether a card of the feature covers the panel for reading. It gets [`super::Event::Uncover`] when a
    /// person turns to another tab.
    pub fn set_covering(&mut self, is_covering: bool) {
        self.order(move |model| model.set_covered(is_covering));
    }

    /// Points out a message of a run on the stage, with these words, or none.
    pub fn light_message(&mut self, lit: Option<(RunId, (Flight, String))>) {
        self.order(|model| model.layout.lit_message = lit);
    }

    /// Plays a run from its beginning, as soon as the recorder shows one from `first` to `last`.
    pub fn await_whole_run(&mut self, first: RunId, last: RunId) {
        self.order(move |model| model.await_whole_run(first, last));
    }

    /// Begins a search in place of the running one. It has no Workers yet.
    pub fn begin_search(&mut self) {
        let owner = self.owner;
        self.order(move |model| model.begin_search(owner));
    }

    /// Starts a Worker of this name for the search. The first one has position 0.
    pub fn start_searcher(&mut self, name: &'static str) {
        self.order(move |model| model.start_searcher(name));
    }

    /// Gives the Worker at a position a job, and the state from which it searches.
    pub fn give_job(&mut self, position: usize, state: Arc<[u8]>, job: Vec<u8>) {
        self.order(move |model| model.later_effect(LaterEffect::ToSearcher { position, state, job }));
    }

    /// Ends the running search with its Workers.
    pub fn end_search(&mut self) {
        self.order(Model::end_search);
    }
}
