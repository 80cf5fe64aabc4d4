//! Moves through the past by the clock, where no story sets the pace: for *Play* on the timeline, and for lessons at full speed.

use page_protocol::{Advance, Position, Request, Route};
use raft_core::{Duration, Instant};

use super::playhead::{Glide, Playhead};
use crate::Model;

/// The fewest wall milliseconds between two moves. The live nodes need the processor, too.
const MOVE_MS_MIN: f64 = 40.0;
/// The most wall milliseconds that count for one move.
const MOVE_MS_MAX: f64 = 500.0;

impl Model {
    /// Follows a route and then returns to `origin`. Without a route, it plays on from the shown instant.
    pub(super) fn glide(&mut self, route: Option<Route>, origin: Option<Instant>) {
        let at = route.as_ref().map(|route| route.from);
        self.start_playing(Playhead::Gliding(Glide {
            route,
            at,
            moved_wall_ms: self.wall_ms,
            is_asking: false,
            origin,
        }));
    }

    /// Reports whether the past moves by the clock.
    pub fn is_gliding(&self) -> bool {
        matches!(self.player.playhead, Playhead::Gliding(..))
    }

    /// Lets *Play* go on in whichever run an action is about to show. Reports whether *Play* is on.
    pub(super) fn glide_on(&mut self) -> bool {
        let Playhead::Gliding(glide @ Glide { route: None, .. }) = &mut self.player.playhead else {
            return false;
        };
        glide.at = None;
        glide.is_asking = false;
        true
    }

    /// Asks for the next move, as soon as the last one is shown.
    pub(super) fn step_glide(&mut self) {
        let wall_ms = self.wall_ms;
        let Playhead::Gliding(glide) = &mut self.player.playhead else {
            return;
        };
        let passed_ms = (wall_ms - glide.moved_wall_ms).abs().min(MOVE_MS_MAX);
        if glide.is_asking || passed_ms < MOVE_MS_MIN {
            return;
        }
        glide.moved_wall_ms = wall_ms;
        glide.is_asking = true;
        let advance = match (&mut glide.route, glide.at) {
            (Some(route), Some((_, at))) => route.advance(at, passed_ms),
            (_, from) => {
                let by = Duration((passed_ms * self.settings.rate * 1e3).ceil() as u64);
                Some(Advance { from, by, goal: None })
            }
        };
        let origin = glide.origin;
        match (advance, origin) {
            (Some(advance), _) => self.request(Request::Advance(advance)),
            (None, Some(origin)) => self.look_at_run(self.shown_run(), origin),
            (None, None) => self.stop_playing(),
        }
    }

    /// Takes the recorder's answer to a move.
    pub(crate) fn note_advance(&mut self, from: Option<Position>, to: Option<Position>) {
        match &mut self.player.playhead {
            Playhead::Gliding(glide) if glide.is_asking && glide.at == from => {
                glide.at = to;
                glide.is_asking = false;
            }
            _ => return,
        }
        if to.is_none() {
            self.stop_playing();
        }
    }
}
