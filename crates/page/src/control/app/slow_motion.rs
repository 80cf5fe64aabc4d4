//! Slow motion: slows the real cluster after a person's action, and replays episodes from the recording.
//!
//! One [`Pacer`] sets the speed of both. In the present it sets the clock of all nodes, so a click acts on what a person
//! sees.

mod replay;

use std::cell::Cell;

use leptos::prelude::*;
use raft_core::Instant;
use trace::protocol::{Request, ViewRequest};

use self::replay::Replay;
use super::{App, app};
use crate::control::browser::{self, Alarm, wall_ms};
use crate::control::stored_settings;
use crate::state::pace::{Pace, Pacer};

/// How often the pace is decided while no node reports anything, in wall milliseconds.
const TICK_MS: f64 = 25.0;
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
        let motion = &self.motion;
        let is_shown = motion.replay.get().is_some() || !self.shows_past();
        let pacer = motion.pacer.get().filter(|_| is_shown)?;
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
    fn decide_pace(&self, now: Instant) -> Option<(Pace, bool)> {
        let cluster = if self.motion.replay.get().is_some() {
            self.with_pacer(|pacer| pacer.note_seen(now));
            self.shown()
        } else {
            self.live.borrow()
        };
        let mut pace = self.with_pacer(|pacer| pacer.pace(&cluster, now, wall_ms(), self.read_since()))?;
        // Of quick clicks on Push, only the last is slowed.
        if cluster.moment.is_none() && cluster.leader().is_some() && self.clients.borrow().has_one_in_line() {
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
}
