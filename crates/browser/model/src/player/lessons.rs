//! Plays the cues of lessons, and the previews of challenges.

use page_protocol::{Cue, CueKind, Request};
use raft_core::Instant;
use story::Tempo;
use trace::UserAction;

use super::playhead::Playhead;
use crate::Model;
use crate::state::learn::cues::{self, Start};

impl Model {
    /// Replays the episodes of a cue at the chosen pace. It follows the route if there are none, or at full speed.
    pub(super) fn play_cue(&mut self, cue: Cue) {
        let origin = (cue.kind == CueKind::Preview).then_some(cue.route.from.1);
        // While the learner lets time run, the consequences come by themselves.
        if origin.is_some() && self.glide_on() {
            return;
        }
        let is_read = self.tempo != Tempo::Full && !self.browser.has_fixed_speed;
        let start = cues::start(self.shown_story(), &cue);
        match start {
            Some(Start::Episode(number)) if is_read => self.replay(number),
            Some(Start::Here) if is_read => self.replay_from_here(),
            // A turn of a dare can let time pass in which nothing happens.
            _ if cue.route.stops.is_empty() && cue.kind == CueKind::Solution => self.show_end(),
            _ if cue.route.stops.is_empty() => {}
            _ => self.glide(Some(cue.route), origin),
        }
        self.set_origin(origin);
    }

    /// Prepares for an action in a challenge. During a preview, the challenge's time still stands at the last action, so the new one
    /// counts there. Only a message belongs to the shown instant.
    pub(crate) fn begin_challenge_action(&mut self, action: &UserAction) {
        let is_about_message = matches!(action, UserAction::AlterMessage { .. });
        if self.origin().is_some() && !is_about_message {
            self.request(Request::LookAt(self.origin()));
        }
        if !self.glide_on() {
            self.stop_playing();
        }
    }

    /// Returns the instant to which the running preview returns.
    pub(super) fn origin(&self) -> Option<Instant> {
        match &self.player.playhead {
            Playhead::Replaying(replay) => replay.origin,
            Playhead::Gliding(glide) => glide.origin,
            _ => None,
        }
    }

    /// Makes the running replay return to an instant.
    pub(super) fn set_origin(&mut self, origin: Option<Instant>) {
        if let Playhead::Replaying(replay) = &mut self.player.playhead {
            replay.origin = origin;
        }
    }
}
