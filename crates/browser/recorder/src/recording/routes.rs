//! Plans routes through the shown run for the page's player, and carries out its moves.

use page_protocol::{Advance, CueKind, FromRecorder, LIVE, Position, Route};
use raft_core::{Duration, Instant};

use super::Recording;
use crate::run::GOES_ON;

/// The step of a lesson takes so many times longer than in real time, but stays within these limits of wall milliseconds.
const SLOWER: u64 = 15;
const STEP_MS: (u64, u64) = (300, 2_200);
/// The wall milliseconds from one change to the next, when the consequences of an action are played.
const CHANGE_MS: u64 = 700;
/// Changes that follow each other faster than this are shown together.
const TOGETHER: Duration = Duration::from_millis(5);
/// The most changes that are played one by one: the first and the last ones.
const CHANGES_MAX: usize = 10;
/// How long playing continues a branch. A file or link restores no more than ten minutes of it.
const BRANCH_MAX: Duration = Duration::from_millis(120_000);

impl Recording {
    /// Returns the route from the shown instant to a later one. That of a preview ends with the last change.
    pub fn route(&self, kind: CueKind, until: Instant) -> Route {
        let from = self.shown().1;
        let (mut stops, leg_ms) = match kind {
            CueKind::Beginning | CueKind::Sequel => {
                (vec![until], (until.since(from).0 / 1_000 * SLOWER).clamp(STEP_MS.0, STEP_MS.1))
            }
            CueKind::Preview => {
                let mut stops = self.changes_until(until);
                // The last change stays in view for as long as the others.
                stops.extend(stops.last().map(|last| (*last + TOGETHER).min(until)));
                (stops, CHANGE_MS)
            }
            CueKind::Solution => {
                let mut stops = self.changes_until(until);
                stops.pop_if(|last| until.since(*last) < TOGETHER);
                stops.push(until);
                (stops, CHANGE_MS)
            }
        };
        stops.retain(|stop| *stop > from);
        Route { from: (self.view.run, from), stops, leg_ms: leg_ms as u32 }
    }

    /// Sends the route through the rest of the shown run.
    pub(crate) fn send_route(&mut self) {
        let route = self.route(CueKind::Solution, self.run_shown().end());
        self.out.push(FromRecorder::Route(route));
    }

    fn changes_until(&self, until: Instant) -> Vec<Instant> {
        let (run, from) = self.shown();
        let mut stops: Vec<Instant> = Vec::new();
        let mut began = Instant(0);
        for at in run.event_index.changes(from, until) {
            if stops.pop_if(|_| at.since(began) < TOGETHER).is_none() {
                began = at;
            }
            stops.push(at);
        }
        if stops.len() > CHANGES_MAX {
            stops.drain(CHANGES_MAX / 2..stops.len() - CHANGES_MAX / 2);
        }
        stops
    }

    /// Reports whether the page follows a route, and has not reached its end.
    pub fn is_on_route(&self) -> bool {
        self.view.on_route == Some((self.view.run, self.shown().1))
    }

    /// Carries out a move. The answer leaves with the next frame, so the page asks no faster than it gets its pictures.
    pub(crate) fn advance(&mut self, advance: Advance) {
        let to = self.move_shown_instant(advance);
        self.view.advanced = Some(FromRecorder::Advanced { from: advance.from, to });
    }

    fn move_shown_instant(&mut self, Advance { from, by, goal }: Advance) -> Option<Position> {
        let (id, shown) = (self.view.run, self.shown().1);
        if from.is_some_and(|from| from != (id, shown)) {
            return None;
        }
        let (run, at) = (self.runs.get_mut(&id)?, shown + by);
        if goal.is_none() && at >= run.end() && at.since(run.left()) < BRANCH_MAX {
            run.extend(at + GOES_ON);
        }
        let end = run.end();
        if goal.is_none() && at >= end {
            self.look((id != LIVE).then_some(end));
            return None;
        }
        self.look(Some(at));
        self.view.on_route = goal.is_some_and(|goal| at < goal).then_some((id, at));
        Some((id, at))
    }
}
