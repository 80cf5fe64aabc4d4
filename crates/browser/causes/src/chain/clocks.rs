//! Finds the actions of the journal on the tape. The page dates the one and a node the other, so their instants differ a little.

use node::Node;
use raft_core::{Duration, Instant, NodeId};
use story::journal::{ToldAct, just_before};

use super::Chain;
use crate::past::Since;

/// How far an action in the journal can be from its effect on the tape.
pub(super) const SKEW_MAX: Duration = Duration::from_millis(250);

/// Returns the earliest instant on one clock that can stand for an instant on the other.
pub(super) fn earliest(at: Instant) -> Instant {
    Instant(at.0.saturating_sub(SKEW_MAX.0))
}

/// Returns the time between two instants, whichever comes first.
pub(super) fn distance(one: Instant, other: Instant) -> Duration {
    Duration(one.0.abs_diff(other.0))
}

impl Chain<'_> {
    /// Returns the instant near `at` at which the tape has the crashes, pauses and cuts that the journal has at `at`.
    pub(super) fn with_same_faults(&self, at: Instant) -> Instant {
        let run = self.recording.run_at(self.recording.run_shown(), at);
        let Some(journal) = &run.journal else { return at };
        let mut done = Instant(0);
        let mut coming = Vec::new();
        let actions = journal.actions(at + SKEW_MAX).rev();
        for (acted, action) in actions.take_while(|(acted, _)| *acted + SKEW_MAX >= earliest(at)) {
            for effect in action.acts.iter().filter_map(|act| self.effect_of(act, acted)) {
                if acted <= at {
                    done = done.max(effect);
                } else {
                    coming.push(effect);
                }
            }
        }
        // An act that changes nothing, such as the cut of a cut link, finds the effect of an earlier one.
        let too_early = coming.into_iter().filter(|effect| *effect > done);
        too_early.map(just_before).fold(at, Instant::min).max(done)
    }

    /// Returns when an act has taken effect in a node, if it begins or ends a fault there.
    fn effect_of(&self, act: &ToldAct, acted: Instant) -> Option<Instant> {
        match *act {
            ToldAct::Crash(id) | ToldAct::Wipe(id) => self.stop_near(id, acted),
            ToldAct::SetPaused(id, is_paused) => self.change_near(id, acted, |node| node.is_paused() == is_paused),
            ToldAct::Link { from, to, cut } => {
                self.change_near(from, acted, |node| node.cut_outbound().contains(&to) == cut)
            }
            // The story waits for the first report of a node that starts.
            ToldAct::Start(_) => None,
            ToldAct::Call(_)
            | ToldAct::Admin(_)
            | ToldAct::FireTimer(_)
            | ToldAct::Set(_)
            | ToldAct::Recover
            | ToldAct::Message(..)
            | ToldAct::GiveUp
            | ToldAct::CancelChange => None,
        }
    }

    /// Returns when a node has stopped, if that was near an instant.
    pub(super) fn stop_near(&self, id: NodeId, at: Instant) -> Option<Instant> {
        let nearest = self.past(id).stops().min_by_key(|stop| distance(*stop, at));
        nearest.filter(|stop| distance(*stop, at) <= SKEW_MAX)
    }

    /// Returns when `holds` became true of a node, if that was near an instant.
    pub(super) fn change_near(&self, id: NodeId, at: Instant, holds: impl Fn(&Node) -> bool) -> Option<Instant> {
        let past = self.past(id);
        let changed = if holds(&past.node_at(at)?) {
            match past.since(at, earliest(at), holds)? {
                Since::Step(step) => step.at(),
                Since::Start(_) | Since::Unrecorded(_) => return None,
            }
        } else {
            past.next_step_by(at, at + SKEW_MAX, holds)?
        };
        (distance(changed, at) <= SKEW_MAX).then_some(changed)
    }
}
