//! Carries out a plan of plays, and reduces it.

use std::sync::Arc;

use raft_core::{Duration, EmptyDisk, Instant, NodeId};
use sim::check::{Guarantee, Violation};
use sim::{Move, QueueCall, Scenario, run_up_to};

use crate::plays::Play;
use crate::stage::{CLIENTS, Stage};
use crate::subject::up_to_harm;

/// The steps that the crash of an old leader may add to a run.
const STEPS_FOR_CRASH: usize = 3;

/// The run up to the first play. Its last move takes the cluster over.
#[derive(Clone, Debug)]
pub(crate) struct Opening(Arc<Scenario>);

impl Opening {
    /// Begins with the empty disks of a run in which nothing happens by itself.
    pub(crate) fn empty(mut scenario: Scenario, snapshot_after: u64) -> Opening {
        let settings = &mut scenario.settings;
        (settings.compact_after, settings.clients) = (snapshot_after, CLIENTS);
        (settings.queues, settings.clients_are_told) = (1, false);
        Opening::after(scenario, Instant(0))
    }

    /// Begins at an instant of a run, after its last move. The run goes on after a wrong step.
    pub(crate) fn after(scenario: Scenario, at: Instant) -> Opening {
        let mut scenario = up_to_harm(scenario);
        scenario.faults.retain(|fault| fault.at <= at);
        scenario.operations.retain(|(when, ..)| *when <= at);
        if scenario.moves.is_empty() {
            scenario.settings.duration = scenario.settings.duration.max(Duration(at.0));
        }
        let take_over = Move::TakeOver(scenario.last_rules(), EmptyDisk::Wiped);
        scenario.moves.push((at, take_over));
        Opening(Arc::new(scenario))
    }

    pub(crate) fn scenario(&self) -> &Scenario {
        &self.0
    }
}

/// A cluster, and the plays in it.
#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) opening: Opening,
    pub(crate) plays: Vec<Play>,
}

/// What has become of a plan.
#[derive(Debug)]
pub(crate) struct Played {
    /// The run, up to the first harm to a client, or to the first harm of any kind if it has no clients.
    pub(crate) scenario: Scenario,
    pub(crate) harm: Option<Violation>,
    /// The nodes that have led, each with the position of the play after which it no longer led the latest term.
    replaced: Vec<(NodeId, usize)>,
}

impl Played {
    /// Reports whether a client has got a wrong answer.
    pub(crate) fn harms_client(&self) -> bool {
        (self.harm.as_ref()).is_some_and(|harm| harm.guarantee == Guarantee::Linearizable)
    }

    /// Reports whether the last call is a pop, which shows a lost item best.
    pub(crate) fn ends_with_pop(&self) -> bool {
        let mut calls = self.scenario.moves.iter().filter_map(|(_, next)| match next {
            Move::Call(.., call) => Some(*call),
            _ => None,
        });
        calls.next_back() == Some(QueueCall::Pop)
    }

    /// Returns the number of steps that a person watches. Moves at one instant are one step.
    pub(crate) fn steps(&self) -> usize {
        self.scenario.moves.chunk_by(|one, other| one.0 == other.0).count()
    }

    /// Reports whether this run shows as much harm as another.
    fn shows_as_much(&self, other: &Played) -> bool {
        self.harm.is_some() && self.harms_client() >= other.harms_client()
    }
}

impl Plan {
    pub(crate) fn carry_out(&self) -> Played {
        let mut scenario = self.opening.scenario().clone();
        let begins = scenario.moves.last().map_or(Instant(0), |(at, _)| *at);
        let (world, outcome) = run_up_to(self.opening.scenario(), begins, |_| true);
        let (mut stage, mut replaced) = (Stage::new(world), Vec::new());
        let mut play = |(position, play)| {
            let leader = stage.latest_leader();
            let played = stage.play(play);
            replaced.extend(leader.filter(|_| leader != stage.latest_leader()).map(|id| (id, position)));
            played
        };
        let harm = (outcome.violation).or_else(|| self.plays.iter().enumerate().try_for_each(&mut play).err());
        let (moves, conflict) = stage.end();
        scenario.moves.extend(moves);
        Played { scenario, harm: harm.or(conflict), replaced }
    }

    /// Returns the run of a harmful plan, without the plays and messages that its harm does not need. `goes_on` can end that early.
    pub(crate) fn reduced(mut self, mut goes_on: impl FnMut() -> bool) -> Played {
        let mut best = self.carry_out();
        loop {
            let before = (best.scenario.moves.len(), self.plays.len());
            for position in (0..self.plays.len()).rev() {
                let simpler = self.plays[position].simpler().into_iter().map(Some);
                for replacement in [None].into_iter().chain(simpler) {
                    if !goes_on() {
                        return best;
                    }
                    let mut other = self.clone();
                    other.plays.splice(position..=position, replacement);
                    let played = other.carry_out();
                    if played.shows_as_much(&best) && played.scenario.moves.len() <= best.scenario.moves.len() {
                        (self, best) = (other, played);
                        break;
                    }
                }
            }
            if before == (best.scenario.moves.len(), self.plays.len()) {
                return self.with_crashes(best);
            }
        }
    }

    /// Lets each replaced leader crash if the harm does not need it any more. That tells a reader why another node stands.
    fn with_crashes(mut self, mut best: Played) -> Played {
        let nodes = Vec::from_iter((1..=best.scenario.settings.nodes).map(NodeId));
        for (leader, position) in best.replaced.clone().into_iter().rev() {
            let mut crashed = self.clone();
            crashed.plays.insert(position, Play::Crash(leader));
            // Other nodes may have to vote or store in its place.
            let mut wider = crashed.clone();
            wider.plays[position..].iter_mut().for_each(|play| play.widen(&nodes));
            let is_good =
                |played: &Played| played.shows_as_much(&best) && played.steps() <= best.steps() + STEPS_FOR_CRASH;
            let mut tried = [crashed, wider].into_iter().map(|plan| (plan.carry_out(), plan));
            if let Some(better) = tried.find(|(played, _)| is_good(played)) {
                (best, self) = better;
            }
        }
        best
    }
}
