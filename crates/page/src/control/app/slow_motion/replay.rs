//! Replays a part of the live run: the page asks the recorder for one instant after the other.

use raft_core::{Duration, Instant};
use trace::protocol::{LIVE, Request};

use crate::control::app::{App, app};
use crate::control::browser::{self, wall_ms};

/// The most wall milliseconds that count between two instants of a replay.
const STEP_MS_MAX: f64 = 100.0;

/// A replay that runs or is paused.
#[derive(Clone, Copy)]
pub(super) struct Replay {
    /// The instant that the recorder was asked for, and the one that was shown then.
    asked: Instant,
    before: Option<Instant>,
    /// The wall time of that question, in milliseconds.
    asked_wall_ms: f64,
    until: Instant,
    pub(super) is_paused: bool,
    /// Whether it stands in for the slow motion of server processes.
    pub(super) is_unasked: bool,
}

impl App {
    /// Replays the live run between two instants in slow motion, and then shows the present again.
    pub(crate) fn replay(&self, from: Instant, until: Instant) {
        match self.may_ask_recorder() {
            Ok(()) => self.start_replay(from, until, false),
            Err(why) => self.notify(format!("There is nothing to replay: {why}")),
        }
    }

    pub(super) fn start_replay(&self, from: Instant, until: Instant, is_unasked: bool) {
        if self.may_ask_recorder().is_err() {
            return;
        }
        self.end_replay();
        self.end_slow_motion();
        let before = self.shown().moment.as_ref().map(|moment| moment.at);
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
        if self.shown().moment.as_ref().is_some_and(|moment| moment.run != LIVE) {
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
        let shown = self.shown().moment.as_ref().map(|moment| (moment.run, moment.at));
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
                // The shown instant does not tell when a client or a late node sends the next message.
                let sent = self.narration.lanes.borrow().first_message(replay.asked + Duration(1));
                replay.asked = [pace.until, sent]
                    .into_iter()
                    .flatten()
                    .fold(next.min(replay.until), Instant::min);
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

    /// Shows the present at once if a replay runs, because an action is meant for the real cluster. A person who wants
    /// a branch chooses an instant first.
    pub(crate) fn leave_replay(&self) {
        if self.motion.replay.get().is_some() {
            self.show_present();
            self.show(None);
        }
    }
}
