//! Slow motion: slows the real cluster after a person's action, and replays episodes from the recording.
//!
//! One [`Pacer`] sets the speed of both. In the present it sets the clock of all nodes, so a click acts on what a person
//! sees. In a replay the page asks the recorder for one instant after the other.

use std::cell::Cell;

use leptos::prelude::*;
use raft_core::{Duration, Instant};
use trace::protocol::{LIVE, Request, ViewRequest};

use super::{App, app};
use crate::control::browser::{self, Alarm, wall_ms};
use crate::control::layout::Layout;
use crate::control::stored_settings;
use crate::state::pace::{Pace, Pacer};

/// How often the pace is decided while no node reports anything, in wall milliseconds.
const TICK_MS: f64 = 25.0;
/// The most wall milliseconds that count between two instants of a replay.
const STEP_MS_MAX: f64 = 100.0;
/// Above this speed, no eye can follow messages and timers.
const FOLLOWED_RATE_MAX: f64 = 0.25;

/// The state of slow motion.
#[derive(Default)]
pub(super) struct Motion {
    pacer: Cell<Option<Pacer>>,
    /// The pacer's last decision.
    pace: Cell<Option<Pace>>,
    replay: Cell<Option<Replay>>,
    /// The first instant of what server processes do at full speed. The page replays it when it has ended.
    unseen_from: Cell<Option<Instant>>,
    /// Whether the next step of a replay is scheduled.
    is_stepping: Cell<bool>,
    /// Whether the recorder's timeline keeps a person's last action in view.
    is_kept: Cell<bool>,
    tick: Alarm,
}

#[derive(Clone, Copy)]
struct Replay {
    /// The instant that the recorder was asked for, and the one that was shown then.
    asked: Instant,
    before: Option<Instant>,
    /// The wall time of that question, in milliseconds.
    asked_wall_ms: f64,
    until: Instant,
    is_paused: bool,
    /// Whether it stands in for the slow motion of server processes.
    is_unasked: bool,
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
    /// Returns the state of the slow motion or replay that runs.
    pub(crate) fn slowed(&self) -> Option<Slowed> {
        let motion = &self.motion;
        let pacer = motion.pacer.get()?;
        Some(Slowed {
            slowest: pacer.slowest(),
            is_paused: (motion.replay.get()).map_or(self.signals.stopped.get_untracked(), |replay| replay.is_paused),
            has_stills: pacer.has_stills(),
        })
    }

    /// Returns how the clock of the live cluster must run, if it is slowed.
    pub(super) fn live_pace(&self) -> Option<Pace> {
        self.motion.pace.get().filter(|_| self.motion.replay.get().is_none())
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

    /// Reports whether the simple layout is shown.
    pub(crate) fn is_simple(&self) -> bool {
        self.signals.layout.get_untracked() == Layout::Simple
    }

    /// Shows a layout.
    pub(crate) fn set_layout(&self, layout: Layout) {
        layout.apply();
        self.signals.layout.set(layout);
        self.signals.slow_motion.set(layout.has_slow_motion());
        self.touch();
    }

    /// Switches slow motion on or off, for this layout and for later visits.
    pub(crate) fn set_slow_motion(&self, is_on: bool) {
        self.signals.slow_motion.set(is_on);
        self.signals.layout.get_untracked().remember_slow_motion(is_on);
        if !is_on {
            self.skip_slow_motion();
        }
    }

    /// Slows time for the consequence of what a person does at this instant, and keeps it in view on the timeline.
    pub(super) fn begin_slow_motion(&self, at: Instant) {
        if !self.do_others_wait() {
            self.motion.is_kept.set(true);
            self.request(Request::View(ViewRequest::Keep(Some(at))));
        }
        if !self.signals.slow_motion.get_untracked() || stored_settings::address_has("speed") || self.do_others_wait() {
            return;
        }
        let motion = &self.motion;
        if browser::processes().is_some() {
            return motion.unseen_from.set(motion.unseen_from.get().or(Some(at)));
        }
        // The person has gone on from the still.
        if motion.pace.get().is_some_and(|pace| pace.is_still) {
            self.signals.stopped.set(false);
        }
        motion.replay.set(None);
        motion.pace.set(None);
        motion.pacer.set(Some(self.new_pacer(at)));
        self.follow_story();
    }

    fn new_pacer(&self, from: Instant) -> Pacer {
        let stills_from = browser::prefers_reduced_motion().then_some(from);
        Pacer::new(&self.signals.settings.get_untracked(), wall_ms(), stills_from)
    }

    fn with_pacer<T>(&self, call: impl FnOnce(&mut Pacer) -> T) -> Option<T> {
        let mut pacer = self.motion.pacer.get()?;
        let result = call(&mut pacer);
        self.motion.pacer.set(Some(pacer));
        Some(result)
    }

    /// Asks the pacer, and stores its decision. Returns the decision, and whether it is a new one.
    fn decide_pace(&self, now: Instant) -> Option<(Pace, bool)> {
        let cluster = if self.motion.replay.get().is_some() {
            self.shown()
        } else {
            self.live.borrow()
        };
        let pace = self.with_pacer(|pacer| pacer.pace(&cluster, now, wall_ms(), self.read_since()))?;
        Some((pace, self.motion.pace.replace(Some(pace)) != Some(pace)))
    }

    /// Sets the clock for what happens now, and ends slow motion when the story has.
    pub(super) fn follow_story(&self) {
        let motion = &self.motion;
        let is_open = self.narration.story.borrow().is_open();
        if let Some(from) = motion.unseen_from.get().filter(|_| !is_open) {
            motion.unseen_from.set(None);
            return self.start_replay(from, self.now(), true);
        }
        let is_paused = self.signals.stopped.get_untracked() && motion.pace.get().is_some();
        if motion.pacer.get().is_none() || motion.replay.get().is_some() || is_paused {
            return;
        }
        let Some((pace, is_new)) = self.decide_pace(self.now()) else {
            return;
        };
        if (!is_open && self.with_pacer(|pacer| pacer.has_landed(pace, wall_ms())) == Some(true))
            || browser::document().hidden()
        {
            return self.end_slow_motion();
        }
        if pace.is_still {
            return self.set_stopped(true);
        }
        if is_new {
            self.run_unless_awaiting();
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
        self.leave_unasked_replay();
        if motion.replay.get().is_none() && motion.pacer.take().is_some() {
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
            self.show_present();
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
            motion.replay.set(Some(replay));
        } else if self.shows_past() {
            return false;
        }
        if slowed.is_paused {
            self.with_pacer(|pacer| pacer.leave_still(self.shown_at()));
        }
        if motion.replay.get().is_none() {
            self.set_stopped(!slowed.is_paused);
        }
        self.touch();
        true
    }

    /// Replays the live run between two instants in slow motion, and then shows the present again.
    pub(crate) fn replay(&self, from: Instant, until: Instant) {
        match self.may_ask_recorder() {
            Ok(()) => self.start_replay(from, until, false),
            Err(why) => self.notify(format!("There is nothing to replay: {why}")),
        }
    }

    fn start_replay(&self, from: Instant, until: Instant, is_unasked: bool) {
        if self.may_ask_recorder().is_err() {
            return;
        }
        self.end_replay();
        self.end_slow_motion();
        let before = self.shown().place.as_ref().map(|place| place.at);
        self.look_at_live(from);
        self.motion.replay.set(Some(Replay {
            asked: from,
            before,
            asked_wall_ms: wall_ms(),
            until,
            is_paused: false,
            is_unasked,
        }));
        self.motion.pacer.set(Some(self.new_pacer(from)));
        self.decide_pace(from);
        self.touch();
        if !self.motion.is_stepping.replace(true) {
            browser::next_frame(|| app().step_replay());
        }
    }

    /// Shows an instant of the live run, and ends a replay.
    pub(crate) fn look_at_live(&self, at: Instant) {
        self.end_replay();
        if self.shown().place.as_ref().is_some_and(|place| place.run != LIVE) {
            self.request(Request::Show(LIVE));
        }
        self.request(Request::LookAt(Some(at)));
    }

    /// Shows the present of the live run, and ends a replay.
    pub(crate) fn show_present(&self) {
        self.end_replay();
        self.request(Request::Show(LIVE));
        self.request(Request::LookAt(None));
    }

    /// Asks for the next instant of the replay, as soon as the last one is shown.
    fn step_replay(&self) {
        let motion = &self.motion;
        let shown = self.shown().place.as_ref().map(|place| (place.run, place.at));
        if let Some(mut replay) = motion.replay.get() {
            if shown == Some((LIVE, replay.asked)) {
                self.advance_replay(&mut replay);
            } else if shown.map(|(_, at)| at) != replay.before {
                // A person has gone elsewhere.
                self.end_replay();
            }
        }
        motion.is_stepping.set(motion.replay.get().is_some());
        if motion.is_stepping.get() {
            browser::next_frame(|| app().step_replay());
        }
    }

    fn advance_replay(&self, replay: &mut Replay) {
        let passed_ms = (wall_ms() - replay.asked_wall_ms).min(STEP_MS_MAX);
        (replay.before, replay.asked_wall_ms) = (Some(replay.asked), wall_ms());
        if !replay.is_paused
            && let Some((pace, _)) = self.decide_pace(replay.asked)
        {
            if replay.asked >= replay.until {
                return self.skip_slow_motion();
            }
            replay.is_paused = pace.is_still;
            if pace.is_still {
                self.touch();
            } else {
                let next = replay.asked + Duration(((passed_ms * pace.rate * 1e3) as u64).max(1));
                replay.asked = next.min(pace.until.unwrap_or(next)).min(replay.until);
                self.request(Request::LookAt(Some(replay.asked)));
            }
        }
        self.motion.replay.set(Some(*replay));
    }

    /// Ends a replay at the shown instant. Returns whether one ran.
    pub(super) fn end_replay(&self) -> bool {
        let ran = self.motion.replay.take().is_some();
        if ran {
            self.motion.pacer.set(None);
            self.motion.pace.set(None);
            self.touch();
        }
        ran
    }

    /// Shows the present at once if the page replays what server processes have just done. An action is meant for them.
    pub(super) fn leave_unasked_replay(&self) {
        if self.motion.replay.get().is_some_and(|replay| replay.is_unasked) {
            self.skip_slow_motion();
            self.show(None);
        }
    }
}
