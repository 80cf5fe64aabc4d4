//! Slow motion: slows the real cluster after a person's action, and replays episodes from the recording.
//!
//! A [`Pacer`] sets the speed of each, and a [`Reader`] holds time at each sentence. In the present they set the clock of
//! all nodes, so a click acts on what a person sees.

mod other_runs;
mod replay;
mod sentences;

use std::cell::Cell;

use leptos::prelude::*;
use raft_core::Instant;
use trace::protocol::{Request, ViewRequest};

use self::other_runs::Awaited;
use self::replay::Replay;
use self::sentences::Chosen;
use super::{App, app};
use crate::control::browser::{self, Alarm, wall_ms};
use crate::control::learning::learning;
use crate::control::stored_settings;
use crate::state::pace::{Pace, Pacer};
use crate::state::story::{Reader, Tempo};

/// How often the pace is decided while no node reports anything, in wall milliseconds.
const TICK_MS: f64 = 25.0;
/// Above this speed, no eye can follow messages and timers.
const FOLLOWED_RATE_MAX: f64 = 0.25;

/// The state of slow motion.
#[derive(Default)]
pub(super) struct Motion {
    /// Paces the live cluster. A replay has a pacer and a reader of its own.
    pacer: Cell<Option<Pacer>>,
    /// The pacer's last decision.
    pace: Cell<Option<Pace>>,
    reader: Cell<Option<Reader>>,
    /// Whether the live cluster waits, because a person reads, looks at an earlier instant, or has opened *Learn*.
    is_held: Cell<bool>,
    /// Whether time stops again at the next sentence.
    stops_at_sentence: Cell<bool>,
    /// The earlier sentence that a person has turned to.
    chosen: Cell<Option<Chosen>>,
    replay: Cell<Option<Replay>>,
    awaited: Cell<Option<Awaited>>,
    /// The first instant of what server processes do at full speed. The page replays it when it has ended.
    unseen_from: Cell<Option<Instant>>,
    /// Whether the next step of a replay is scheduled.
    is_stepping: Cell<bool>,
    /// Whether the recorder's timeline keeps a person's last action in view.
    is_kept: Cell<bool>,
    tick: Alarm,
}

/// What the controls of slow motion show.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Slowed {
    /// How many times slower than real time the messages fly.
    pub(crate) slowest: u32,
    pub(crate) is_paused: bool,
    /// Whether it shows stills, because a person prefers reduced motion.
    pub(crate) has_stills: bool,
}

impl App {
    /// Returns the state of the slow motion or replay that is shown.
    pub(crate) fn slowed(&self) -> Option<Slowed> {
        let (pacer, is_paused) = match self.motion.replay.get() {
            Some(replay) => (replay.pacer, replay.is_paused),
            None if self.shows_past() => return None,
            None => (self.motion.pacer.get()?, self.signals.stopped.get_untracked()),
        };
        Some(Slowed {
            slowest: pacer.slowest(),
            is_paused,
            has_stills: pacer.has_stills(),
        })
    }

    /// Returns how the clock of the live cluster must run, if it is slowed.
    pub(super) fn live_pace(&self) -> Option<Pace> {
        self.motion.pace.get()
    }

    /// Reports whether the live cluster waits for a person who reads.
    pub(super) fn is_time_held(&self) -> bool {
        self.motion.is_held.get() && self.clock.borrow().stands()
    }

    /// Reports whether the ring leaves out messages and timers, because they would only flicker.
    pub(crate) fn is_calm(&self) -> bool {
        if let Some(slowed) = self.slowed() {
            return slowed.has_stills && !slowed.is_paused;
        }
        let is_fast = self.signals.settings.with_untracked(|it| it.rate > FOLLOWED_RATE_MAX);
        is_fast
            && !self.shows_past()
            && !self.is_time_stopped()
            && (self.is_simple() || browser::prefers_reduced_motion())
    }

    /// Sets the pace, for this layout and for later visits.
    pub(crate) fn set_tempo(&self, tempo: Tempo) {
        self.signals.tempo.set(tempo);
        self.signals.layout.get_untracked().remember_tempo(tempo);
        self.with_reader(Reader::hurry);
        if tempo == Tempo::Full {
            self.skip_slow_motion();
        }
    }

    /// Slows time for the consequence of what a person does at this instant, and keeps it in view on the timeline.
    pub(super) fn begin_slow_motion(&self, at: Instant) {
        if !self.do_others_wait() {
            self.motion.is_kept.set(true);
            self.request(Request::View(ViewRequest::Keep(Some(at))));
        }
        let motion = &self.motion;
        motion.chosen.set(None);
        let is_full = self.signals.tempo.get_untracked() == Tempo::Full;
        if is_full || stored_settings::address_has("speed") || self.do_others_wait() {
            return;
        }
        if browser::processes().is_some() {
            return motion.unseen_from.set(motion.unseen_from.get().or(Some(at)));
        }
        // The person has gone on from the still.
        if motion.pace.get().is_some_and(|pace| pace.is_still) {
            self.signals.stopped.set(false);
        }
        motion.replay.set(None);
        motion.pace.set(None);
        motion.is_held.set(false);
        motion.stops_at_sentence.set(false);
        motion.pacer.set(Some(self.new_pacer(at)));
        let beginning = self.narration.story.borrow().place_at(Instant::NEVER);
        motion.reader.set(beginning.map(Reader::new));
        // The controls appear together with the episode.
        self.signals.version.update(|version| *version += 1);
        self.end_rest();
        self.tell_whether_dozing();
        self.follow_story();
    }

    fn new_pacer(&self, from: Instant) -> Pacer {
        let settings = self.signals.settings.get_untracked();
        Pacer::new(&settings, from, wall_ms(), browser::prefers_reduced_motion())
    }

    /// Slows time at once if slow motion runs, because a client has sent a request at this instant.
    pub(super) fn pace_request(&self, at: Instant) {
        if self.live_pace().is_some() {
            self.with_pacer(|pacer| pacer.note_request(at));
            self.motion.tick.set(0.0, || app().follow_story());
        }
    }

    /// Lets slow motion go past what the nodes have reported, because a frame shows it.
    pub(super) fn pace_frame(&self) {
        self.with_reader(|reader| reader.note_shown(wall_ms()));
        if self.live_pace().is_some() {
            let (live, fleet) = (self.live.borrow(), self.fleet.borrow());
            let up = live.nodes().filter(|node| node.is_up());
            let reported = up.filter_map(|node| fleet.reported(node.id)).min();
            self.with_pacer(|pacer| pacer.note_seen(reported.unwrap_or_else(|| self.now())));
        }
    }

    fn with_pacer<T>(&self, call: impl FnOnce(&mut Pacer) -> T) -> Option<T> {
        let mut pacer = self.motion.pacer.get()?;
        let result = call(&mut pacer);
        self.motion.pacer.set(Some(pacer));
        Some(result)
    }

    /// Asks the pacer, and stores its decision. Returns the decision, and whether it is a new one.
    fn decide_pace(&self) -> Option<(Pace, bool)> {
        let (now, cluster) = (self.now(), self.live.borrow());
        let mut pace = self.with_pacer(|pacer| pacer.pace(&cluster, now, wall_ms(), self.read_since()))?;
        // Of quick clicks on Push, only the last is slowed.
        if cluster.leader().is_some() && self.clients.borrow().has_one_in_line() {
            pace = Pace::full(&self.signals.settings.get_untracked());
        }
        Some((pace, self.motion.pace.replace(Some(pace)) != Some(pace)))
    }

    /// Sets the clock for what happens now, and ends slow motion when the story has.
    pub(super) fn follow_story(&self) {
        let motion = &self.motion;
        let is_open = self.narration.story.borrow().is_open();
        if let Some(from) = motion.unseen_from.get().filter(|_| !is_open) {
            motion.unseen_from.set(None);
            return self.replay_unasked(from);
        }
        let Some(pacer) = motion.pacer.get() else { return };
        let is_covered = self.shows_story() && learning().shows_gallery.get_untracked();
        let is_held = is_covered || self.is_looking_back() || self.read_on();
        if self.signals.stopped.get_untracked() && motion.pace.get().is_some() {
            return;
        }
        if browser::document().hidden() {
            return self.end_slow_motion();
        }
        let was_held = motion.is_held.replace(is_held);
        if is_held {
            if !was_held {
                let hold = pacer.hold(&self.live.borrow(), self.now(), self.read_since());
                motion.pace.set(Some(hold));
                self.run_unless_awaiting();
            }
            return motion.tick.set(TICK_MS, || app().follow_story());
        }
        let Some((pace, is_new)) = self.decide_pace() else {
            return;
        };
        if !is_open && self.with_pacer(|pacer| pacer.has_landed(pace, wall_ms())) == Some(true) {
            // A step that finds no further sentence returns to the pause.
            let was_paused = motion.stops_at_sentence.get();
            self.end_slow_motion();
            if was_paused {
                self.set_stopped(true);
            }
            return;
        }
        if pace.is_still {
            return self.set_stopped(true);
        }
        if is_new {
            self.run_unless_awaiting();
        }
        if let Some(unseen) = pace.unseen {
            self.fleet.borrow().call_roll(unseen);
            // Between two stills, the page would not draw by itself.
            self.redraw();
        }
        motion.tick.set(TICK_MS, || app().follow_story());
    }

    /// Lets the cluster and the timeline run freely, because a script or the load uses them.
    pub(crate) fn run_freely(&self) {
        if self.motion.is_kept.take() {
            self.request(Request::View(ViewRequest::Keep(None)));
        }
        self.end_slow_motion();
    }

    /// Lets the live cluster run at its own speed again. A replay goes on, because it slows nobody.
    pub(super) fn end_slow_motion(&self) {
        let motion = &self.motion;
        motion.unseen_from.set(None);
        if motion.replay.get().is_some_and(|replay| replay.is_unasked) {
            self.leave_replay();
        }
        if motion.pacer.take().is_some() {
            motion.reader.set(None);
            motion.is_held.set(false);
            motion.stops_at_sentence.set(false);
            if motion.pace.take().is_some_and(|pace| pace.is_still) {
                self.signals.stopped.set(false);
            }
            self.run_unless_awaiting();
            self.touch();
        }
    }

    /// Goes to the end of the slow motion or replay that runs.
    pub(crate) fn skip_slow_motion(&self) {
        if self.motion.replay.get().is_some() {
            self.show_end();
        } else if self.motion.pacer.get().is_some() {
            self.end_slow_motion();
            self.set_stopped(false);
        }
    }

    /// Pauses the slow motion or replay that runs, or lets it go on. Returns whether one runs.
    pub(crate) fn toggle_slow_motion_pause(&self) -> bool {
        let motion = &self.motion;
        let Some(slowed) = self.slowed() else {
            return false;
        };
        if let Some(mut replay) = motion.replay.get() {
            replay.is_paused = !slowed.is_paused;
            if slowed.is_paused {
                replay.pacer.leave_still(self.shown_at());
            }
            motion.replay.set(Some(replay));
        } else {
            if slowed.is_paused {
                self.with_pacer(|pacer| pacer.leave_still(self.shown_at()));
            }
            motion.stops_at_sentence.set(false);
            self.set_stopped(!slowed.is_paused);
        }
        self.touch();
        true
    }
}
