//! Moves the shown instant forward by itself: for the button *Play* in the past, and for the steps of lessons.

use raft_core::{Duration, Instant};
use trace::protocol::{LIVE, LearnReport, RunId};

use super::Recorder;
use crate::run::GOES_ON;

/// A step is played so many times slower than real time, but within these limits of wall milliseconds.
const SLOWER: f64 = 15.0;
const STEP_MS: (f64, f64) = (300.0, 2_200.0);
/// The fewest wall milliseconds between two instants. The live nodes need the processor, too.
const FRAME_MS_MIN: f64 = 40.0;
/// The most wall milliseconds that count between two frames.
const FRAME_MS_MAX: f64 = 500.0;
/// How long playing continues a branch. A file or link restores no more than ten minutes of it.
const BRANCH_MAX: Duration = Duration::from_millis(120_000);

/// Whether and how the shown instant moves.
#[derive(Default)]
pub(super) struct Playback {
    /// Whether steps jump to their end, because a person prefers reduced motion.
    pub(super) jumps: bool,
    moving: Option<Movement>,
    is_reported: bool,
}

struct Movement {
    /// What the last frame showed. If something else is shown, a person has taken over.
    shown: (RunId, Instant),
    /// The wall time of that frame, in milliseconds.
    wall_ms: Option<f64>,
    /// Virtual time for each unit of wall time.
    speed: f64,
    target: Option<Instant>,
}

impl Playback {
    /// Reports whether a step is on its way to its instant.
    pub(super) fn has_target(&self) -> bool {
        self.moving.as_ref().is_some_and(|moving| moving.target.is_some())
    }
}

impl Recorder {
    /// Reports whether the next [`Recorder::frame`] shows a later instant, even if nothing else happens.
    pub fn is_playing(&self) -> bool {
        self.playback.moving.is_some()
    }

    /// Plays from the shown instant at a speed, or stops.
    pub(super) fn play(&mut self, speed: Option<f64>) {
        self.playback.moving = None;
        if let Some(speed) = speed {
            self.start_moving(self.shown().1, speed, None);
        }
    }

    /// Plays the time between two instants in slow motion.
    pub(super) fn play_between(&mut self, from: Instant, until: Instant) {
        let ms = until.since(from).as_millis_f64();
        if self.playback.jumps || ms < 1.0 {
            self.playback.moving = None;
            return self.look(Some(until));
        }
        self.start_moving(from, ms / (ms * SLOWER).clamp(STEP_MS.0, STEP_MS.1), Some(until));
    }

    fn start_moving(&mut self, from: Instant, speed: f64, target: Option<Instant>) {
        self.look(Some(from));
        self.playback.moving = Some(Movement {
            shown: (self.view.run, from),
            wall_ms: None,
            speed,
            target,
        });
    }

    /// Keeps playing in the branch that an action has just started. A step of a lesson stops there.
    pub(super) fn keep_playing(&mut self) {
        self.playback.moving.take_if(|moving| moving.target.is_some());
        if let Some(moving) = &mut self.playback.moving {
            moving.shown.0 = self.view.run;
        }
    }

    /// Moves the shown instant by the wall time since the last frame.
    pub(super) fn advance_playback(&mut self, wall_ms: f64) {
        let shown = self.view.at.map(|at| (self.view.run, at));
        let moving = self.playback.moving.take().filter(|moving| Some(moving.shown) == shown);
        self.playback.moving = moving.and_then(|moving| self.moved(moving, wall_ms));
        if self.playback.is_reported != self.is_playing() {
            self.playback.is_reported = self.is_playing();
            self.report(LearnReport::Playing(self.is_playing()));
        }
    }

    /// Returns the movement after one more frame, unless it has ended.
    fn moved(&mut self, mut moving: Movement, wall_ms: f64) -> Option<Movement> {
        if moving.wall_ms.is_some_and(|last| (wall_ms - last).abs() < FRAME_MS_MIN) {
            return Some(moving);
        }
        let passed_ms = moving
            .wall_ms
            .replace(wall_ms)
            .map_or(0.0, |last| (wall_ms - last).clamp(0.0, FRAME_MS_MAX));
        if moving.target.is_none() && self.rate > 0.0 {
            moving.speed = self.rate;
        }
        let at = moving.shown.1 + Duration((passed_ms * moving.speed * 1e3) as u64);
        let run = self.runs.get_mut(&moving.shown.0)?;
        if moving.target.is_none() && at >= run.end() && at.since(run.left()) < BRANCH_MAX {
            run.extend(at + GOES_ON);
        }
        let end = moving.target.unwrap_or(run.end());
        let is_present = run.id == LIVE && at >= end && moving.target.is_none();
        self.look((!is_present).then_some(at.min(end)));
        moving.shown.1 = at;
        (at < end).then_some(moving)
    }
}
