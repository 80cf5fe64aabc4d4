//! Draws the plays of an opponent, who chooses each leader and which followers hear from it.

use raft_core::{Features, NodeId};
use rand::rngs::ChaCha8Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};

use crate::plan::{Opening, Plan};
use crate::plays::{ALL_ROUNDS, ALL_TRIPS, Play};
use crate::positions::POSITIONS;
use crate::stage::POPPING_CLIENT;
use crate::subject::Subject;

/// Draws plans.
pub(crate) struct Opponent {
    random: ChaCha8Rng,
    plan: Plan,
    has_clients: bool,
    /// The nodes that have stood, the latest last.
    candidates: Vec<NodeId>,
}

impl Opponent {
    /// Draws a few reigns, from empty disks or after a prepared position. `features` also allow wipes, or changes of the members.
    pub(crate) fn plan(seed: u64, subject: Subject<'_>, features: Features, has_clients: bool) -> Plan {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        // Clients make a run long enough, so it should have few nodes.
        let sizes = if has_clients { [3, 3, 3, 4, 5] } else { [3, 4, 4, 5, 5] };
        let nodes = sizes[random.random_range(0..sizes.len())];
        let snapshot_after = if random.random_ratio(1, 4) { 1 } else { u64::MAX };
        let position = POSITIONS.get(random.random_range(0..2 * POSITIONS.len()));
        let position = position.filter(|_| features == Features::NONE && (!has_clients || random.random()));
        let mut plan = position.map_or_else(
            || {
                let spares = u8::from(features.change_members) * random.random_range(0..=2);
                let mut scenario = subject.for_moves(nodes.max(spares + 3), features);
                scenario.settings.spares = spares;
                let founders = (2..=scenario.settings.founders()).map(NodeId);
                Plan {
                    plays: vec![Play::Stand(NodeId(1), founders.collect())],
                    opening: Opening::empty(scenario, snapshot_after),
                }
            },
            |position| position.plan(subject),
        );
        if has_clients {
            // The push takes the place of the first leader's no-op.
            let push = position.map(|_| Play::Command(NodeId(1)));
            (plan.plays).splice(1..1, [Play::Create(NodeId(1))].into_iter().chain(push));
        }
        let mut opponent = Opponent { random, plan, has_clients, candidates: vec![NodeId(1)] };
        if position.is_none() {
            opponent.add_work(NodeId(1));
        }
        opponent.with_reigns()
    }

    /// Draws a few reigns that continue another run.
    pub(crate) fn plan_after(seed: u64, opening: &Opening) -> Plan {
        let mut opponent = Opponent {
            random: ChaCha8Rng::seed_from_u64(seed),
            plan: Plan { opening: opening.clone(), plays: Vec::new() },
            has_clients: false,
            candidates: Vec::new(),
        };
        // Whichever node leads goes on for a while.
        if opponent.random.random() {
            opponent.nodes().into_iter().for_each(|id| opponent.add_work(id));
        }
        opponent.with_reigns()
    }

    /// Adds elections, and what their winners get done. The last leader tries to reach everybody in the end, so that harm shows.
    fn with_reigns(mut self) -> Plan {
        let mut leader = NodeId(1);
        for _ in 0..self.random.random_range(1..=3) {
            leader = self.add_election();
            self.add_work(leader);
        }
        let mut followers = self.others(leader);
        // A follower with a later term, or an old leader, would end the reign.
        if self.random.random_ratio(1, 3) {
            followers.retain(|id| !self.candidates.contains(id));
        }
        self.plan.plays.push(Play::Heartbeat(leader));
        self.plan.plays.push(Play::Rounds(leader, followers.clone(), ALL_TRIPS));
        if self.has_clients {
            self.plan.plays.push(Play::Pops { client: POPPING_CLIENT, leader, followers });
        }
        self.plan
    }

    /// Returns all nodes in a random order.
    fn nodes(&mut self) -> Vec<NodeId> {
        let mut nodes = Vec::from_iter((1..=self.plan.opening.scenario().settings.nodes).map(NodeId));
        nodes.shuffle(&mut self.random);
        nodes
    }

    fn others(&mut self, id: NodeId) -> Vec<NodeId> {
        self.nodes().into_iter().filter(|other| *other != id).collect()
    }

    fn add_election(&mut self) -> NodeId {
        let mut voters = self.nodes();
        let candidate = voters.remove(0);
        let can_wipe = self.plan.opening.scenario().settings.features.rejoin_as_learner;
        if self.random.random_ratio(1, 5) {
            self.plan.plays.push(Play::Restart(voters[0]));
        } else if can_wipe && self.random.random() {
            self.plan.plays.push(Play::Wipe(voters[0]));
        }
        self.plan.plays.push(match self.random.random_ratio(1, 6) {
            true => Play::Rival(candidate, voters),
            false => Play::Stand(candidate, voters),
        });
        self.candidates.push(candidate);
        candidate
    }

    /// Adds what a leader is asked for, and which followers hear of it.
    fn add_work(&mut self, leader: NodeId) {
        let settings = &self.plan.opening.scenario().settings;
        let (nodes, can_change) = (settings.nodes, settings.features.change_members);
        for _ in 0..self.random.random_range(1..=2) {
            let commands = [0, 1, 1, if self.has_clients { 1 } else { 2 }, 2][self.random.random_range(0..5)];
            self.plan.plays.extend(vec![Play::Command(leader); commands]);
            if can_change && self.random.random_ratio(2, 3) {
                let voters = self.random.random_range(1..1 << nodes);
                self.plan.plays.push(Play::SetVoters(leader, voters));
            }
            if self.has_clients {
                self.add_calls(leader);
            }
            let mut followers = self.others(leader);
            let all = followers.len();
            followers.truncate(self.random.random_range(0..=all).min(self.random.random_range(1..=all)));
            if self.random.random_ratio(1 + u32::from(can_change), 3) {
                let rounds = self.random.random_range(1..=ALL_ROUNDS);
                self.plan.plays.push(Play::Rounds(leader, followers, rounds));
            } else {
                followers.into_iter().for_each(|id| self.add_contact(leader, id));
            }
            if self.random.random_ratio(1, 3) {
                self.plan.plays.push(Play::LateMessages(leader));
            }
            // An earlier leader may not know that it is replaced.
            if let Some(&earlier) = self.candidates.choose(&mut self.random)
                && earlier != leader
                && self.random.random_ratio(1, 4)
            {
                self.plan.plays.push(match self.has_clients && self.random.random() {
                    true => Play::Read(earlier),
                    false => Play::Command(earlier),
                });
                let follower = self.others(earlier)[0];
                self.add_contact(earlier, follower);
            }
        }
    }

    fn add_calls(&mut self, leader: NodeId) {
        match self.random.random_range(0..6) {
            0 => self.plan.plays.push(Play::Read(leader)),
            1 => self.plan.plays.push(Play::Retry(leader)),
            _ => {}
        }
    }

    fn add_contact(&mut self, leader: NodeId, follower: NodeId) {
        let exchange = |trips, holds_reply| Play::Exchange { leader, follower, trips, holds_reply };
        let (random, plays) = (&mut self.random, &mut self.plan.plays);
        match random.random_range(0..10) {
            0 | 1 => plays.extend([Play::Heartbeat(leader), exchange(1, false)]),
            2 => plays.push(exchange(random.random_range(1..=2), true)),
            3 => {
                let (from, to) = if random.random() { (leader, follower) } else { (follower, leader) };
                plays.extend([exchange(ALL_TRIPS, false), Play::OldMessage(from, to, random.random())]);
            }
            4 => plays.extend([
                Play::Unflushed(leader, follower),
                Play::Unflushed(follower, leader),
                Play::Restart(follower),
            ]),
            5 => plays.push(Play::OldEntries(leader, follower)),
            _ => plays.push(exchange(ALL_TRIPS, false)),
        }
    }
}
