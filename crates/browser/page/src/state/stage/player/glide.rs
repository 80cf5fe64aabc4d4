//! Moves through the past by the clock, where no story sets the pace: for *Play* on the timeline, and for lessons at full speed.

use page_protocol::{Advance, Position, Request, Route};
use raft_core::{Duration, Instant};

use super::playhead::{Glide, Playhead};
use super::{Player, Surroundings};

/// The fewest wall milliseconds between two moves. The live nodes need the processor, too.
const MOVE_MS_MIN: f64 = 40.0;
/// The most wall milliseconds that count for one move.
const MOVE_MS_MAX: f64 = 500.0;

impl<S: Surroundings> Player<'_, S> {
    /// Follows a route and then returns to `origin`. Without a route, it plays on from the shown instant.
    pub(super) fn glide(self, route: Option<Route>, origin: Option<Instant>) {
        let at = route.as_ref().map(|route| route.from);
        self.start(Playhead::Gliding(
            Glide {
                at,
                moved_wall_ms: self.page.wall_ms(),
                is_asking: false,
                origin,
            },
            route,
        ));
    }

    /// Reports whether the past moves by the clock.
    pub fn is_gliding(self) -> bool {
        matches!(*self.motion().playhead.borrow(), Playhead::Gliding(..))
    }

    /// Lets *Play* go on in whichever run an action is about to show. Reports whether *Play* is on.
    pub(super) fn glide_on(self) -> bool {
        let Playhead::Gliding(glide, None) = &mut *self.motion().playhead.borrow_mut() else {
            return false;
        };
        (glide.at, glide.is_asking) = (None, false);
        true
    }

    /// Asks for the next move, as soon as the last one is shown.
    pub(super) fn step_glide(self) {
        let (wall_ms, mut playhead) = (self.page.wall_ms(), self.motion().playhead.borrow_mut());
        let Playhead::Gliding(glide, route) = &mut *playhead else {
            return;
        };
        let passed_ms = (wall_ms - glide.moved_wall_ms).abs().min(MOVE_MS_MAX);
        if glide.is_asking || passed_ms < MOVE_MS_MIN {
            return;
        }
        (glide.moved_wall_ms, glide.is_asking) = (wall_ms, true);
        let advance = match (route, glide.at) {
            (Some(route), Some((_, at))) => route.advance(at, passed_ms),
            (_, from) => {
                let by = Duration((passed_ms * self.page.settings().rate * 1e3).ceil() as u64);
                Some(Advance { from, by, goal: None })
            }
        };
        let origin = glide.origin;
        drop(playhead);
        match (advance, origin) {
            (Some(advance), _) => self.page.request(Request::Advance(advance)),
            (None, Some(origin)) => self.look_at_run(self.page.shown_run(), origin),
            (None, None) => self.stop(),
        }
    }

    /// Takes the recorder's answer to a move.
    pub fn note_advance(self, from: Option<Position>, to: Option<Position>) {
        match &mut *self.motion().playhead.borrow_mut() {
            Playhead::Gliding(glide, _) if glide.is_asking && glide.at == from => {
                (glide.at, glide.is_asking) = (to, false)
            }
            _ => return,
        }
        if to.is_none() {
            self.stop();
        }
    }
}
