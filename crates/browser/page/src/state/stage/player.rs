//! The player: slows the real cluster after a person's action, and plays the past, lessons and what-ifs. A [`Command`] moves its playhead.
//!
//! A [`Pacer`] sets the speed of each, and a [`Reader`] holds time at each sentence. In the present they set the clock of
//! all nodes, so a click acts on what a person sees.
//!
//! The [`Player`] knows the page only as its [`Surroundings`], so a native test runs the same code as the browser.

mod comparison;
mod glide;
mod lessons;
mod other_runs;
mod playhead;
mod replay;
mod routine;
mod sentences;
mod surroundings;

use std::cell::{Cell, RefCell};

use page_protocol::{Request, ViewRequest};
use raft_core::Instant;
use story::{Place, Reader, Tempo};

use self::playhead::Playhead;
pub use self::playhead::{Command, Comparison};
pub use self::surroundings::Surroundings;
use crate::state::stage::pace::{Pace, Pacer};

/// How often the pace is decided while no node reports anything, in wall milliseconds.
const TICK_MS: f64 = 25.0;

/// A click is quick if it comes so soon after the last one, in wall milliseconds. After so many in a row, the story hurries to catch up.
const QUICK_CLICK_MS: f64 = 2_500.0;
const QUICK_CLICKS: u32 = 3;
/// So many wall milliseconds after the last of them, time waits only at turns of the story. After the second time, slow motion ends.
const ONLY_TURNS_MS: f64 = 5_000.0;
const CAUGHT_UP_MS: f64 = 8_500.0;

/// Plays the shown run on a page. The page keeps its state, a [`Motion`], because the two call each other.
pub struct Player<'a, S> {
    page: &'a S,
}

impl<S> Clone for Player<'_, S> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<S> Copy for Player<'_, S> {}

/// The state of a [`Player`].
#[derive(Default)]
pub struct Motion {
    playhead: RefCell<Playhead>,
    present: Cell<Present>,
    /// The wall time of the last click in milliseconds, and how many in a row were quick.
    clicks: Cell<(f64, u32)>,
    /// Whether the next [`Player::step`] is scheduled.
    is_stepping: Cell<bool>,
    /// Whether the recorder's timeline keeps a person's last action in view.
    is_kept: Cell<bool>,
}

/// How the present runs. It is apart from the playhead, because the live cluster goes on while the page shows another instant.
#[derive(Clone, Copy, Default)]
enum Present {
    /// At the speed that is set.
    #[default]
    Full,
    /// Slowly, after a person's action.
    Slow(SlowMotion),
    /// Server processes have worked at full speed since an action at this instant. The page replays that when it has ended.
    Unseen(Instant),
}

#[derive(Clone, Copy)]
struct SlowMotion {
    pacer: Pacer,
    /// The pacer's last decision.
    pace: Option<Pace>,
    reader: Reader,
    /// Whether the cluster waits, because a person reads, looks at an earlier instant, or has covered the stage.
    is_held: bool,
    /// Whether time stops again at the next sentence.
    stops_at_sentence: bool,
    /// Whether it may hurry through an episode that the person knows.
    may_hurry: bool,
}

/// What the controls of slow motion show.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Slowed {
    /// How many times slower than real time the messages fly.
    pub slowest: u32,
    /// Whether it waits until a person goes on.
    pub is_paused: bool,
    /// Whether it shows stills, because a person prefers reduced motion.
    pub has_stills: bool,
}

impl<'a, S: Surroundings> Player<'a, S> {
    /// Returns the player of a page.
    pub fn of(page: &'a S) -> Self {
        Player { page }
    }

    fn motion(self) -> &'a Motion {
        self.page.motion()
    }

    /// Returns the state of the slow motion or replay that is shown.
    pub fn slowed(self) -> Option<Slowed> {
        let (pacer, is_paused) = match self.replaying() {
            Some(replay) => (replay.pacer, replay.is_paused),
            None if self.page.shows_past() => return None,
            None => (self.slow()?.pacer, self.page.is_stopped()),
        };
        Some(Slowed {
            slowest: pacer.slowest(),
            is_paused,
            has_stills: pacer.has_stills(),
        })
    }

    /// Returns how the clock of the live cluster must run, if it is slowed.
    pub fn live_pace(self) -> Option<Pace> {
        self.slow()?.pace
    }

    /// Reports whether the live cluster waits for a person who reads.
    pub fn is_time_held(self) -> bool {
        self.slow().is_some_and(|slow| slow.is_held) && self.page.clock_stands()
    }

    /// Goes on at the pace that a person has just chosen.
    pub fn follow_tempo(self) {
        self.with_reader(Reader::hurry);
        if self.page.tempo() == Tempo::Full {
            self.skip_slow_motion();
        }
    }

    /// Slows time for the consequence of what a person does at this instant, and keeps it in view on the timeline.
    pub fn begin_slow_motion(self, at: Instant) {
        if !self.page.do_others_wait() {
            self.motion().is_kept.set(true);
            self.page.request(Request::View(ViewRequest::Keep(Some(at))));
        }
        let motion = self.motion();
        self.set_playhead(Playhead::Free);
        let is_full = self.page.tempo() == Tempo::Full;
        if is_full || self.page.has_fixed_speed() || self.page.do_others_wait() {
            return;
        }
        if self.page.has_processes() {
            if let Present::Full = motion.present.get() {
                motion.present.set(Present::Unseen(at));
            }
            return;
        }
        // The person has gone on from the still.
        if self.live_pace().is_some_and(|pace| pace.is_still) {
            self.page.forget_stop();
        }
        let ((last_wall_ms, quick), wall_ms) = (motion.clicks.get(), self.page.wall_ms());
        motion.clicks.set((
            wall_ms,
            if wall_ms - last_wall_ms < QUICK_CLICK_MS {
                quick + 1
            } else {
                0
            },
        ));
        let beginning = self.page.live_story().place_at(Instant::NEVER);
        motion.present.set(Present::Slow(SlowMotion {
            pacer: self.new_pacer(at).hurrying(self.hurried_ms().is_some()),
            pace: None,
            reader: Reader::new(beginning.unwrap_or(Place { episode: 0, told: 0 })),
            is_held: false,
            stops_at_sentence: false,
            may_hurry: self.page.tempo() == Tempo::Reading && !self.page.prefers_reduced_motion(),
        }));
        self.page.show_controls();
        self.follow_story();
    }

    /// Returns the wall milliseconds since the last click, if a person has clicked faster than the story can follow.
    fn hurried_ms(self) -> Option<f64> {
        let (last_wall_ms, quick) = self.motion().clicks.get();
        (quick >= QUICK_CLICKS).then(|| self.page.wall_ms() - last_wall_ms)
    }

    fn new_pacer(self, from: Instant) -> Pacer {
        let settings = self.page.settings();
        Pacer::new(&settings, from, self.page.wall_ms(), self.page.prefers_reduced_motion())
    }

    /// Slows time at once if slow motion runs, because a client has sent a request at this instant.
    pub fn pace_request(self, at: Instant) {
        if self.live_pace().is_some() {
            self.with_slow(|slow| slow.pacer.note_request(at));
            // Time may run at full speed for the calls before this one. The nodes must be slow before they get the request.
            if !self.slow().is_some_and(|slow| slow.is_held) && self.decide_pace().is_some_and(|(_, is_new)| is_new) {
                self.page.run_unless_awaiting();
                self.page.show_controls();
            }
            self.page.schedule_tick(0.0);
        }
    }

    /// Lets slow motion go past what the nodes have reported, because a frame shows it.
    pub fn pace_frame(self) {
        self.with_reader(|reader| reader.note_shown(self.page.wall_ms()));
        if self.live_pace().is_some() {
            self.with_slow(|slow| slow.pacer.note_seen(self.page.reported_until()));
        }
    }

    fn slow(self) -> Option<SlowMotion> {
        match self.motion().present.get() {
            Present::Slow(slow) => Some(slow),
            _ => None,
        }
    }

    /// Changes the slow motion of the present, if there is one.
    fn with_slow<T>(self, change: impl FnOnce(&mut SlowMotion) -> T) -> Option<T> {
        let mut slow = self.slow()?;
        let result = change(&mut slow);
        self.motion().present.set(Present::Slow(slow));
        Some(result)
    }

    /// Asks the pacer, and stores its decision. Returns the decision, and whether it is a new one.
    fn decide_pace(self) -> Option<(Pace, bool)> {
        let (now, cluster) = (self.page.now(), self.page.live());
        let mut pace = self.with_slow(|slow| {
            slow.pacer
                .pace(&cluster, now, self.page.wall_ms(), self.page.read_since())
        })?;
        // Of quick clicks on Push, only the last is slowed.
        if (cluster.leader().is_some() && self.page.has_call_in_line()) || self.hurried_ms() > Some(ONLY_TURNS_MS) {
            pace = Pace::following(&self.page.settings(), now, self.page.reported_until());
        }
        self.with_slow(|slow| (pace, slow.pace.replace(pace) != Some(pace)))
    }

    /// Sets the clock for what happens now, and ends slow motion when the story has.
    pub fn follow_story(self) {
        let motion = self.motion();
        let is_open = self.page.live_story().is_open();
        let before = match motion.present.get() {
            Present::Slow(slow) => slow,
            Present::Unseen(from) if !is_open => {
                motion.present.take();
                return self.replay_unasked(from);
            }
            _ => return,
        };
        let is_covered = self.page.is_covered();
        let is_held = is_covered || self.is_looking_back() || self.read_on();
        if self.page.is_stopped() && self.live_pace().is_some() {
            return;
        }
        if self.page.is_hidden() || (!is_held && self.hurried_ms() > Some(CAUGHT_UP_MS)) {
            return self.end_slow_motion();
        }
        self.with_slow(|slow| slow.is_held = is_held);
        if is_held {
            if !before.is_held {
                let hold = before
                    .pacer
                    .hold(&self.page.live(), self.page.now(), self.page.read_since());
                self.with_slow(|slow| slow.pace = Some(hold));
                self.page.run_unless_awaiting();
            }
            return self.page.schedule_tick(TICK_MS);
        }
        let Some((pace, is_new)) = self.decide_pace() else {
            return;
        };
        if !is_open && self.with_slow(|slow| slow.pacer.has_landed(pace, self.page.wall_ms())) == Some(true) {
            // A step that finds no further sentence returns to the pause.
            let was_paused = self.slow().is_some_and(|slow| slow.stops_at_sentence);
            self.end_slow_motion();
            if was_paused {
                self.page.set_stopped(true);
            }
            return;
        }
        if pace.is_still {
            return self.page.set_stopped(true);
        }
        if is_new {
            self.page.run_unless_awaiting();
        }
        if let Some(unseen) = pace.unseen {
            self.page.call_roll(unseen);
        }
        self.page.schedule_tick(TICK_MS);
    }

    /// Lets the cluster and the timeline run freely, because a script or the load uses them.
    pub fn run_freely(self) {
        if self.motion().is_kept.take() {
            self.page.request(Request::View(ViewRequest::Keep(None)));
        }
        self.end_slow_motion();
    }

    /// Lets the live cluster run at its own speed again. A replay goes on, because it slows nobody.
    pub fn end_slow_motion(self) {
        if self.replaying().is_some_and(|replay| replay.is_unasked) {
            self.leave_replay();
        }
        if let Present::Slow(slow) = self.motion().present.take() {
            if slow.pace.is_some_and(|pace| pace.is_still) {
                self.page.forget_stop();
            }
            self.page.run_unless_awaiting();
            self.page.touch();
        }
    }

    fn skip_slow_motion(self) {
        if self.replaying().is_some() {
            self.show_end();
        } else if self.slow().is_some() {
            self.end_slow_motion();
            self.page.set_stopped(false);
        }
    }

    /// Stops the shown time, or lets it run. The past then goes on by the clock, or else sentence by sentence.
    fn play_or_pause(self, by_clock: bool) {
        if self.is_gliding() {
            return self.look_at_run(self.page.shown_run(), self.page.shown_at());
        }
        // The page can still show the present for a moment after a person has chosen a sentence.
        if self.chosen().is_none() && self.toggle_slow_motion_pause() {
            return;
        }
        if by_clock && self.page.shows_past() {
            self.glide(None, None);
        } else if self.is_looking_back() {
            self.replay_from_here();
        } else {
            self.page.set_stopped(!self.page.is_stopped());
        }
    }

    /// Reports whether a past instant moves forward by itself.
    pub fn plays_past(self) -> bool {
        self.is_gliding() || self.replaying().is_some_and(|replay| !replay.is_paused)
    }

    /// Pauses the slow motion or replay that runs, or lets it go on. Returns whether one runs.
    fn toggle_slow_motion_pause(self) -> bool {
        let Some(slowed) = self.slowed() else {
            return false;
        };
        if let Some(mut replay) = self.replaying() {
            // A learner who pauses a preview takes over at that instant.
            (replay.is_paused, replay.origin) = (!slowed.is_paused, None);
            if slowed.is_paused {
                replay.pacer.leave_still(self.page.shown_at());
            }
            self.set_playhead(Playhead::Replaying(replay));
        } else {
            if slowed.is_paused {
                self.with_slow(|slow| slow.pacer.leave_still(self.page.shown_at()));
            }
            self.with_slow(|slow| slow.stops_at_sentence = false);
            self.page.set_stopped(!slowed.is_paused);
        }
        self.page.touch();
        true
    }
}
