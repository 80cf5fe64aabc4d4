//! How often the page draws. It shares the computer with the nodes, so it draws no more often than necessary:
//!
//! - At slow speeds and in slow motion, it draws the ring in every frame, and all else when it changes or ten times a second.
//! - While only time passes, it draws 20 frames a second.
//! - While the cluster only exchanges heartbeats that are too quick for the eye, it *dozes*: it draws four frames a second. While
//!   nothing moves, it dozes and draws none. Any change wakes it at once.
//! - While a calm page dozes, the Workers collect their reports of heartbeats.
//! - After an expensive frame it pauses: messages from nodes and clients arrive through the same thread, and without a graphics card,
//!   drawing takes processor time from the nodes.

use super::Model;
use crate::state::ring::resting::{Beat, last_beat};

/// The duration of one frame of the screen, in wall milliseconds.
const FRAME_MS: f64 = 16.0;
/// The shortest time between two frames while only time passes, in wall milliseconds. This is enough for the eye.
const MOVING_FRAME_MS: f64 = 50.0;
/// Below this speed, the page draws every frame.
const SLOW_RATE: f64 = 0.25;
/// The pause after a frame, as a multiple of the time that the frame took: while clients wait for answers, and otherwise.
const REST_WHILE_CLIENTS_WAIT: f64 = 9.0;
const REST: f64 = 1.0;
/// The longest pause, in wall milliseconds.
const REST_MS_MAX: f64 = 250.0;

impl Model {
    /// Reports whether the picture changes while only time passes. In the past, nothing moves by itself.
    pub fn shows_passing_time(&self) -> bool {
        !self.shows_past() && !self.is_time_stopped() && !self.hides_time() && !self.is_time_held()
    }

    /// Reports whether a leader restarts the election timers so often that 20 frames a second cannot show it either.
    pub fn shows_only_quick_heartbeats(&self) -> bool {
        let heartbeat_wall_ms = self.settings().heartbeat_ms as f64 / self.rate();
        heartbeat_wall_ms < 2.0 * MOVING_FRAME_MS && self.live.leader().is_some()
    }

    /// Reports whether nothing but the recorder's reports shows that time passes.
    pub fn hides_time(&self) -> bool {
        self.is_calm() && self.clients.are_idle()
    }

    /// Reports whether the stage shows the present at full speed, to a person who wants to see motion.
    pub fn is_at_rest(&self) -> bool {
        let is_seen = !self.browser.is_hidden && !self.browser.prefers_reduced_motion && !self.shows_gallery();
        is_seen && self.is_calm() && self.slowed().is_none()
    }

    /// Returns the heartbeat that the stage at rest shows next.
    pub fn resting_beat(&self) -> Option<Beat> {
        self.is_at_rest().then(|| last_beat(&self.live, self.now))?
    }

    /// Reports whether the Workers' reports of heartbeats can wait while the page dozes.
    pub fn lets_reports_wait(&self) -> bool {
        self.hides_time() && self.slowed().is_none() && !self.browser.has_processes
    }

    /// Returns the pause after a frame that took so long, in wall milliseconds; `None` if the next frame follows at once.
    pub fn rest_after_frame(&self, took_ms: f64) -> Option<f64> {
        // In slow motion, the nodes have time to spare. But a call in line runs at full speed, and its answers must get through.
        let is_slow = self.rate() < SLOW_RATE;
        if self.slowed().is_some() && (is_slow || !self.clients.has_one_in_line()) {
            return None;
        }
        let times = if self.clients.are_idle() { REST } else { REST_WHILE_CLIENTS_WAIT };
        let rest_ms_min = if self.shows_passing_time() && !is_slow { MOVING_FRAME_MS - took_ms } else { 0.0 };
        Some((took_ms * times).min(REST_MS_MAX).max(rest_ms_min)).filter(|rest_ms| *rest_ms >= FRAME_MS)
    }
}
