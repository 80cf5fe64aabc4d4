//! Connects the [`Player`] to the page in a browser.

use std::cell::Ref;

use leptos::prelude::*;
use page_protocol::{Request, RunId};
use raft_core::{Instant, NodeId};
use story::cluster::Cluster;
use story::lanes::Lanes;
use story::{Place, RunStory, Sentence, Story, Tempo};

use crate::control::app::{App, app};
use crate::control::layout::Preset;
use crate::control::learn::learning::learning;
use crate::control::{browser, stored_settings};
use crate::state::settings::Settings;
use crate::state::stage::pace::Pace;
use crate::state::stage::player::{Command, Motion, Player, Slowed, Surroundings};

/// Above this speed, no eye can follow messages and timers.
const FOLLOWED_RATE_MAX: f64 = 0.25;

/// Gives [`App`] these methods of its [`Player`].
macro_rules! forward {
    ($(fn $name:ident($($argument:ident: $kind:ty),*) $(-> $result:ty)?;)*) => {
        impl App {
            $(pub(crate) fn $name(&self, $($argument: $kind),*) $(-> $result)? {
                Player::of(self).$name($($argument),*)
            })*
        }
    };
}

forward! {
    fn command(command: Command);
    fn slowed() -> Option<Slowed>;
    fn live_pace() -> Option<Pace>;
    fn is_time_held() -> bool;
    fn begin_action() -> bool;
    fn begin_slow_motion(at: Instant);
    fn pace_frame();
    fn follow_story();
    fn run_freely();
    fn end_slow_motion();
    fn leave_replay();
    fn await_run();
    fn note_new_story();
    fn play_awaited_run();
    fn shows_other_end() -> bool;
    fn shown_place() -> Option<Place>;
    fn is_looking_back() -> bool;
    fn previous_sentence() -> Option<(Place, Instant)>;
    fn check_chosen_sentence();
}

impl App {
    /// Returns the player.
    pub(crate) fn player(&self) -> Player<'_, App> {
        Player::of(self)
    }

    /// Reports whether the ring leaves out messages and timers, because they would only flicker.
    pub(crate) fn is_calm(&self) -> bool {
        if let Some(slowed) = self.slowed() {
            return slowed.has_stills && !slowed.is_paused;
        }
        let is_fast = self.signals.settings.with_untracked(|it| it.rate > FOLLOWED_RATE_MAX);
        is_fast && !self.shows_past() && !self.is_time_stopped()
    }

    /// Sets the pace, also for later visits.
    pub(crate) fn set_tempo(&self, tempo: Tempo) {
        self.signals.tempo.set(tempo);
        Preset::of_document().remember_tempo(tempo);
        Player::of(self).follow_tempo();
    }

    /// Returns the shown sentence.
    pub(crate) fn shown_sentence(&self) -> Option<Sentence> {
        let place = self.shown_place()?;
        self.shown_story().sentence(place).cloned()
    }

    /// Returns the node that the shown sentence is about.
    pub(crate) fn lit_node(&self) -> Option<NodeId> {
        if self.is_untouched() {
            return None;
        }
        let place = self.shown_place()?;
        self.shown_story().sentence(place)?.claim.actor()
    }
}

impl Surroundings for App {
    fn motion(&self) -> &Motion {
        &self.motion
    }

    fn wall_ms(&self) -> f64 {
        browser::wall_ms()
    }

    fn now(&self) -> Instant {
        self.now()
    }

    fn clock_stands(&self) -> bool {
        self.clock.borrow().stands()
    }

    fn is_stopped(&self) -> bool {
        self.signals.stopped.get_untracked()
    }

    fn set_stopped(&self, stopped: bool) {
        self.set_stopped(stopped);
    }

    fn forget_stop(&self) {
        self.signals.stopped.set(false);
    }

    fn run_unless_awaiting(&self) {
        self.run_unless_awaiting();
    }

    fn live(&self) -> Ref<'_, Cluster> {
        self.live.borrow()
    }

    fn live_story(&self) -> Ref<'_, Story> {
        self.live_story()
    }

    fn reported_until(&self) -> Instant {
        let (live, fleet) = (self.live.borrow(), self.fleet.borrow());
        let up = live.nodes().filter(|node| node.is_up());
        let reported = up.filter_map(|node| fleet.reported(node.id)).min();
        reported.unwrap_or_else(|| self.now())
    }

    fn call_roll(&self, until: Instant) {
        self.fleet.borrow().call_roll(until);
        // Between two stills, the page would not draw by itself.
        self.redraw();
    }

    fn has_processes(&self) -> bool {
        browser::processes().is_some()
    }

    fn read_since(&self) -> Option<Instant> {
        self.read_since()
    }

    fn has_call_in_line(&self) -> bool {
        if !self.shows_past() {
            return self.clients.borrow().has_one_in_line();
        }
        self.shown().sides().is_empty()
            && self
                .shown_journal()
                .open_calls(self.shown_at())
                .iter()
                .any(|call| call.client.is_none())
    }

    fn do_others_wait(&self) -> bool {
        self.do_others_wait()
    }

    fn shown(&self) -> Ref<'_, Cluster> {
        self.shown()
    }

    fn shows_past(&self) -> bool {
        self.shows_past()
    }

    fn shown_at(&self) -> Instant {
        self.shown_at()
    }

    fn shown_run(&self) -> RunId {
        self.shown_run()
    }

    fn other_story(&self) -> Option<Ref<'_, RunStory>> {
        self.other_story()
    }

    fn shown_story(&self) -> Ref<'_, Story> {
        self.shown_story()
    }

    fn shown_lanes(&self) -> Ref<'_, Lanes> {
        self.shown_lanes()
    }

    fn story_end(&self) -> Instant {
        self.story_end()
    }

    fn drop_past(&self) {
        self.show(None);
    }

    fn may_ask_recorder(&self) -> Result<(), String> {
        self.may_ask_recorder()
    }

    fn request(&self, request: Request) {
        self.request(request);
    }

    fn settings(&self) -> Settings {
        self.signals.settings.get_untracked()
    }

    fn tempo(&self) -> Tempo {
        self.signals.tempo.get_untracked()
    }

    fn has_fixed_speed(&self) -> bool {
        stored_settings::address_has("speed")
    }

    fn prefers_reduced_motion(&self) -> bool {
        browser::prefers_reduced_motion()
    }

    fn is_covered(&self) -> bool {
        learning().shows_gallery.get_untracked() || browser::find("#settings-dialog[open]").is_some()
    }

    fn is_hidden(&self) -> bool {
        browser::document().hidden()
    }

    fn wording(&self, sentence: &Sentence) -> String {
        self.narration
            .code
            .get()
            .map(|code| (code.wording)(sentence))
            .unwrap_or_default()
    }

    fn notify(&self, text: String) {
        self.notify(text);
    }

    fn touch(&self) {
        self.touch();
    }

    fn show_controls(&self) {
        self.signals.version.update(|version| *version += 1);
        self.end_rest();
        self.tell_whether_dozing();
    }

    fn schedule_tick(&self, ms: f64) {
        self.timers.pace.set(ms, || app().follow_story());
    }

    fn schedule_step(&self) {
        browser::next_frame(|| Player::of(&*app()).step());
    }
}
