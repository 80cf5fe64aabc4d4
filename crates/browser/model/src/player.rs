//! The player: slows the real cluster after a person's action, and plays the past, lessons and what-ifs. A [`PlayerCommand`] moves its playhead.
//!
//! A [`Pacer`] sets the speed of each, and a [`Reader`] holds time at each sentence. In the present they set the clock of
//! all nodes, so a click acts on what a person sees.

mod comparison;
mod glide;
mod lessons;
mod other_runs;
mod playhead;
mod replay;
mod routine;
mod sentences;

use page_protocol::{Request, ViewRequest};
use raft_core::Instant;
use story::{Place, Reader, Tempo};

use self::playhead::Playhead;
pub use self::playhead::{Comparison, PlayerCommand};
use super::Model;
use super::alarms::Alarm;
use super::effect::LaterEffect;
use crate::state::stage::pace::{Pace, Pacer};

/// How often the pace is decided while no node reports anything, in wall milliseconds.
const TICK_MS: f64 = 25.0;

/// A click is quick if it comes so soon after the last one, in wall milliseconds. After so many in a row, the story hurries to catch up.
const QUICK_CLICK_MS: f64 = 2_500.0;
const QUICK_CLICKS: u32 = 3;
/// So many wall milliseconds after the last of them, time waits only at turns of the story. After the second time, slow motion ends.
const ONLY_TURNS_MS: f64 = 5_000.0;
const CAUGHT_UP_MS: f64 = 8_500.0;

/// Above this speed, no eye can follow messages and timers.
const FOLLOWED_RATE_MAX: f64 = 0.25;

/// The state of the player.
#[derive(Default)]
pub(super) struct Player {
    playhead: Playhead,
    present: Present,
    clicks: Clicks,
    /// Whether the next step of the playhead is scheduled.
    is_stepping: bool,
    /// Whether the recorder's timeline keeps a person's last action in view.
    is_kept: bool,
}

/// How fast a person clicks.
#[derive(Clone, Copy, Default)]
struct Clicks {
    /// The wall time of the last click, in milliseconds.
    last_wall_ms: f64,
    /// How many in a row were quick.
    quick: u32,
}

/// How the present runs. It is apart from the playhead, because the live cluster goes on while the page shows another instant.
#[derive(Clone, Copy, Default)]
#[expect(clippy::large_enum_variant, reason = "a page has only one")]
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
    /// The instant of the action, for as long as the player may hurry through its episode if the person knows that.
    hurried_from: Option<Instant>,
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

impl Model {
    /// Reports whether the ring leaves out messages and timers, because they would only flicker.
    pub fn is_calm(&self) -> bool {
        if let Some(slowed) = self.slowed() {
            return slowed.has_stills && !slowed.is_paused;
        }
        self.settings.rate > FOLLOWED_RATE_MAX && !self.shows_past() && !self.is_time_stopped()
    }

    /// Reports whether time passes at the shown instant: in the live cluster, or because the past is played.
    pub fn shown_time_runs(&self) -> bool {
        if self.shows_past() { self.plays_past() } else { !self.is_stopped }
    }

    /// Reports whether a call waits for an earlier one or for its queue, at the shown instant.
    fn has_call_in_line(&self) -> bool {
        if !self.shows_past() {
            return self.clients.has_one_in_line();
        }
        let open = self.shown_journal().open_calls(self.shown_at());
        self.shown().sides().is_empty() && open.iter().any(|call| call.client.is_none())
    }

    /// Returns the state of the slow motion or replay that is shown.
    pub fn slowed(&self) -> Option<Slowed> {
        let (pacer, is_paused) = match self.replaying() {
            Some(replay) => (replay.pacer, replay.is_paused),
            None if self.shows_past() => return None,
            None => (self.slow()?.pacer, self.is_stopped),
        };
        Some(Slowed { slowest: pacer.slowest(), is_paused, has_stills: pacer.has_stills() })
    }

    /// Returns how the clock of the live cluster must run, if it is slowed.
    pub fn live_pace(&self) -> Option<Pace> {
        self.slow()?.pace
    }

    /// Reports whether the live cluster waits for a person who reads.
    pub fn is_time_held(&self) -> bool {
        self.slow().is_some_and(|slow| slow.is_held) && self.clock.stands()
    }

    /// Goes on at the pace that a person has just chosen.
    pub(super) fn follow_tempo(&mut self) {
        self.with_reader(Reader::hurry);
        if self.tempo == Tempo::Full {
            self.skip_slow_motion();
        }
    }

    /// Slows time for the consequence of what a person does at this instant, and keeps it in view on the timeline.
    pub(super) fn begin_slow_motion(&mut self, at: Instant) {
        if !self.clients.has_call_of_others() {
            self.player.is_kept = true;
            self.request(Request::View(ViewRequest::Keep(Some(at))));
        }
        self.set_playhead(Playhead::Free);
        let is_full = self.tempo == Tempo::Full;
        if is_full || self.browser.has_fixed_speed || self.clients.has_call_of_others() {
            return;
        }
        if self.browser.has_processes {
            if let Present::Full = self.player.present {
                self.player.present = Present::Unseen(at);
            }
            return;
        }
        // The person has gone on from the still.
        if self.live_pace().is_some_and(|pace| pace.is_still) {
            self.is_stopped = false;
        }
        let Clicks { last_wall_ms, quick } = self.player.clicks;
        let is_quick = self.wall_ms - last_wall_ms < QUICK_CLICK_MS;
        self.player.clicks = Clicks { last_wall_ms: self.wall_ms, quick: if is_quick { quick + 1 } else { 0 } };
        let may_hurry = self.tempo == Tempo::Reading && !self.browser.prefers_reduced_motion;
        let beginning = self.live_story().place_at(Instant::NEVER);
        self.player.present = Present::Slow(SlowMotion {
            pacer: self.new_pacer(at).hurrying(self.hurried_ms().is_some()),
            pace: None,
            reader: Reader::new(beginning.unwrap_or(Place { episode: 0, told: 0 })),
            is_held: false,
            stops_at_sentence: false,
            hurried_from: may_hurry.then_some(at),
        });
        self.later_effect(LaterEffect::ShowControls);
        self.follow_story();
    }

    /// Returns the wall milliseconds since the last click, if a person has clicked faster than the story can follow.
    fn hurried_ms(&self) -> Option<f64> {
        let Clicks { last_wall_ms, quick } = self.player.clicks;
        (quick >= QUICK_CLICKS).then_some(self.wall_ms - last_wall_ms)
    }

    fn new_pacer(&self, from: Instant) -> Pacer {
        Pacer::new(&self.settings, from, self.wall_ms, self.browser.prefers_reduced_motion)
    }

    /// Slows time at once if slow motion runs, because a client has sent a request at this instant.
    pub(super) fn pace_request(&mut self, at: Instant) {
        if self.live_pace().is_some() {
            self.with_slow(|slow| slow.pacer.note_request(at));
            // Time may run at full speed for the calls before this one. The nodes must be slow before they get the request.
            if !self.slow().is_some_and(|slow| slow.is_held) && self.decide_pace().is_some_and(|(_, is_new)| is_new) {
                self.run_unless_awaiting();
                self.later_effect(LaterEffect::ShowControls);
            }
            self.set_alarm(Alarm::Pace, 0.0);
        }
    }

    /// Lets slow motion go past what the nodes have reported, because a frame shows it.
    pub(super) fn pace_frame(&mut self) {
        let (wall_ms, reported) = (self.wall_ms, self.reported_until());
        self.with_reader(|reader| reader.note_shown(wall_ms));
        if self.live_pace().is_some() {
            self.with_slow(|slow| slow.pacer.note_seen(reported));
        }
    }

    fn slow(&self) -> Option<SlowMotion> {
        match self.player.present {
            Present::Slow(slow) => Some(slow),
            _ => None,
        }
    }

    /// Changes the slow motion of the present, if there is one.
    fn with_slow<T>(&mut self, change: impl FnOnce(&mut SlowMotion) -> T) -> Option<T> {
        let mut slow = self.slow()?;
        let result = change(&mut slow);
        self.player.present = Present::Slow(slow);
        Some(result)
    }

    /// Asks the pacer, and stores its decision. Returns the decision, and whether it is a new one.
    fn decide_pace(&mut self) -> Option<(Pace, bool)> {
        let mut slow = self.slow()?;
        let mut pace = slow.pacer.pace(&self.live, self.now, self.wall_ms, self.read_since());
        // Of quick clicks on Push, only the last is slowed.
        if (self.live.leader().is_some() && self.has_call_in_line()) || self.hurried_ms() > Some(ONLY_TURNS_MS) {
            pace = Pace::following(&self.settings, self.now, self.reported_until());
        }
        let is_new = slow.pace.replace(pace) != Some(pace);
        self.player.present = Present::Slow(slow);
        Some((pace, is_new))
    }

    /// Sets the clock for what happens now, and ends slow motion when the story has.
    pub(super) fn follow_story(&mut self) {
        let is_open = self.live_story().is_open();
        let before = match self.player.present {
            Present::Slow(slow) => slow,
            Present::Unseen(from) if !is_open => {
                self.player.present = Present::Full;
                return self.replay_unasked(from);
            }
            _ => return,
        };
        let is_covered = self.shows_gallery() || self.browser.shows_settings;
        let is_held = is_covered || self.is_looking_back() || self.read_on();
        if self.is_stopped && self.live_pace().is_some() {
            return;
        }
        if self.browser.is_hidden || (!is_held && self.hurried_ms() > Some(CAUGHT_UP_MS)) {
            return self.end_slow_motion();
        }
        self.with_slow(|slow| slow.is_held = is_held);
        if is_held {
            if !before.is_held {
                let hold = before.pacer.hold(&self.live, self.now, self.read_since());
                self.with_slow(|slow| slow.pace = Some(hold));
                self.run_unless_awaiting();
            }
            return self.set_alarm(Alarm::Pace, TICK_MS);
        }
        let Some((pace, is_new)) = self.decide_pace() else {
            return;
        };
        let wall_ms = self.wall_ms;
        if !is_open && self.with_slow(|slow| slow.pacer.has_landed(pace, wall_ms)) == Some(true) {
            // A step that finds no further sentence returns to the pause.
            let was_paused = self.slow().is_some_and(|slow| slow.stops_at_sentence);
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
            self.ask_for_reports(unseen);
            // Between two stills, the page would not draw by itself.
            self.redraw();
        }
        self.set_alarm(Alarm::Pace, TICK_MS);
    }

    /// Lets the cluster and the timeline run freely, because a script or the load uses them.
    pub(super) fn run_freely(&mut self) {
        if std::mem::take(&mut self.player.is_kept) {
            self.request(Request::View(ViewRequest::Keep(None)));
        }
        self.end_slow_motion();
    }

    /// Lets the live cluster run at its own speed again. A replay goes on, because it slows nobody.
    pub(super) fn end_slow_motion(&mut self) {
        if self.replaying().is_some_and(|replay| replay.is_unasked) {
            self.leave_replay();
        }
        if let Present::Slow(slow) = std::mem::take(&mut self.player.present) {
            if slow.pace.is_some_and(|pace| pace.is_still) {
                self.is_stopped = false;
            }
            self.run_unless_awaiting();
            self.touch();
        }
    }

    fn skip_slow_motion(&mut self) {
        if self.replaying().is_some() {
            self.show_end();
        } else if self.slow().is_some() {
            self.end_slow_motion();
            self.set_stopped(false);
        }
    }

    /// Stops the shown time, or lets it run. The past then goes on by the clock, or else sentence by sentence.
    fn play_or_pause(&mut self, by_clock: bool) {
        if self.is_gliding() {
            return self.look_at_run(self.shown_run(), self.shown_at());
        }
        // The page can still show the present for a moment after a person has chosen a sentence.
        if self.chosen().is_none() && self.toggle_slow_motion_pause() {
            return;
        }
        if by_clock && self.shows_past() {
            self.glide(None, None);
        } else if self.is_looking_back() {
            self.replay_from_here();
        } else {
            self.set_stopped(!self.is_stopped);
        }
    }

    /// Reports whether a past instant moves forward by itself.
    pub fn plays_past(&self) -> bool {
        self.is_gliding() || self.replaying().is_some_and(|replay| !replay.is_paused)
    }

    /// Pauses the slow motion or replay that runs, or lets it go on. Returns whether one runs.
    fn toggle_slow_motion_pause(&mut self) -> bool {
        let Some(slowed) = self.slowed() else {
            return false;
        };
        let at = self.shown_at();
        if let Some(mut replay) = self.replaying() {
            // A learner who pauses a preview takes over at that instant.
            replay.is_paused = !slowed.is_paused;
            replay.origin = None;
            if slowed.is_paused {
                replay.pacer.leave_still(at);
            }
            self.set_playhead(Playhead::Replaying(replay));
        } else {
            if slowed.is_paused {
                self.with_slow(|slow| slow.pacer.leave_still(at));
            }
            self.with_slow(|slow| slow.stops_at_sentence = false);
            self.set_stopped(!slowed.is_paused);
        }
        self.touch();
        true
    }
}
