//! Goes through the sentences of a what-if and of its run together.

use super::playhead::{Comparison, PlayerCommand, Playhead};
use crate::Model;

/// How long the messages of a step move, in wall milliseconds.
const MOTION_MS: f64 = 700.0;
/// The most wall milliseconds that count between two frames. A hidden tab has none, and nobody reads there.
const FRAME_MS_MAX: f64 = 500.0;

impl Comparison {
    /// Returns how far the messages of the step have moved, from 0 to 1.
    pub fn motion(&self) -> f64 {
        (self.shown_ms / MOTION_MS).min(1.0)
    }

    fn go_to(&mut self, step: usize, plays: bool) {
        self.step = step.min(self.last);
        self.shown_ms = 0.0;
        self.is_playing = plays && step < self.last;
    }
}

impl Model {
    pub(super) fn compare(&mut self, waits_ms: Vec<f64>) {
        let mut comparison = Comparison { last: waits_ms.len(), frame_wall_ms: self.wall_ms, ..Comparison::default() };
        comparison.go_to(0, !self.browser.prefers_reduced_motion && !stops_at(&waits_ms, 0));
        self.start_playing(Playhead::Comparing { comparison, waits_ms });
    }

    /// Returns where the player stands in a what-if, if it shows one.
    pub fn comparison(&self) -> Option<Comparison> {
        match self.player.playhead {
            Playhead::Comparing { comparison, .. } => Some(comparison),
            _ => None,
        }
    }

    /// Carries out a command that moves within the shown what-if, and reports whether it is one. Any other leaves the what-if.
    pub(super) fn command_in_comparison(&mut self, command: &PlayerCommand) -> bool {
        let Playhead::Comparing { comparison: shown, .. } = &mut self.player.playhead else {
            return false;
        };
        match command {
            PlayerCommand::Previous => shown.go_to(shown.step.saturating_sub(1), false),
            PlayerCommand::Next => shown.go_to(shown.step + 1, false),
            PlayerCommand::Skip => shown.go_to(shown.last, false),
            PlayerCommand::PlayOrPause if shown.step == shown.last => shown.go_to(0, true),
            PlayerCommand::PlayOrPause => shown.is_playing = !shown.is_playing,
            _ => return false,
        }
        shown.frame_wall_ms = self.wall_ms;
        let playhead = std::mem::take(&mut self.player.playhead);
        self.start_playing(playhead);
        true
    }

    /// Lets the time of one frame pass. Reports whether anything still moves.
    pub(super) fn step_comparison(&mut self) -> bool {
        let wall_ms = self.wall_ms;
        let Playhead::Comparing { comparison: shown, waits_ms } = &mut self.player.playhead else {
            return false;
        };
        let before = (shown.step, shown.motion());
        shown.shown_ms += (wall_ms - shown.frame_wall_ms).clamp(0.0, FRAME_MS_MAX);
        shown.frame_wall_ms = wall_ms;
        if shown.is_playing && (stops_at(waits_ms, shown.step) || shown.shown_ms >= waits_ms[shown.step]) {
            shown.go_to(shown.step + 1, !stops_at(waits_ms, shown.step + 1));
        }
        let shown = *shown;
        if (shown.step, shown.motion()) != before {
            self.touch();
        }
        shown.is_playing || shown.motion() < 1.0
    }
}

/// Reports whether the player stops at a step until a person goes on.
fn stops_at(waits_ms: &[f64], step: usize) -> bool {
    waits_ms.get(step).is_some_and(|ms| ms.is_infinite())
}
