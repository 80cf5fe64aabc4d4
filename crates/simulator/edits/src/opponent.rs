//! Draws the plays of an opponent, who chooses each leader and which followers hear from it.

use raft_core::NodeId;
use rand::rngs::ChaCha8Rng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};

use crate::plays::{ALL_TRIPS, Plan, Play};
use crate::positions::POSITIONS;

impl Plan {
    /// Draws a few reigns, from empty disks or after a prepared position.
    pub(crate) fn drawn(seed: u64) -> Plan {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let nodes = [3, 4, 5, 5][random.random_range(0..4)];
        let snapshot_after = if random.random_ratio(1, 4) { 1 } else { u64::MAX };
        let (mut plan, reigns) = match POSITIONS.get(random.random_range(0..2 * POSITIONS.len())) {
            Some(position) => ((position.plan)(), random.random_range(1..=3)),
            None => (
                Plan {
                    nodes,
                    snapshot_after,
                    plays: Vec::new(),
                },
                random.random_range(2..=4),
            ),
        };
        for left in (0..reigns).rev() {
            plan.add_reign(&mut random, left == 0);
        }
        plan
    }

    /// Adds an election, and what its winner gets done. The last leader reaches everybody in the end, so that harm shows.
    fn add_reign(&mut self, random: &mut ChaCha8Rng, is_last: bool) {
        let mut followers = Vec::from_iter((1..=self.nodes).map(NodeId));
        followers.shuffle(random);
        let leader = followers.remove(0);
        if random.random_ratio(1, 6) {
            self.plays.push(Play::Restart(followers[0]));
        }
        self.plays.push(Play::Stand(leader, followers.clone()));
        for _ in 0..random.random_range(1..=2) {
            self.plays
                .extend(vec![Play::Command(leader); random.random_range(0..=2)]);
            followers.shuffle(random);
            let reached = random
                .random_range(0..=followers.len())
                .min(random.random_range(1..=followers.len()));
            for &follower in &followers[..reached] {
                self.add_contact(random, leader, follower);
            }
            if random.random_ratio(1, 3) {
                self.plays.push(Play::LateReplies(leader));
            }
        }
        if is_last {
            self.plays.push(Play::Heartbeat(leader));
            self.plays
                .extend(followers.iter().map(|follower| Play::whole_exchange(leader, *follower)));
        }
    }

    fn add_contact(&mut self, random: &mut ChaCha8Rng, leader: NodeId, follower: NodeId) {
        let exchange = |trips, holds_reply| Play::Exchange {
            leader,
            follower,
            trips,
            holds_reply,
        };
        match random.random_range(0..8) {
            0 | 1 => self.plays.extend([Play::Heartbeat(leader), exchange(1, false)]),
            2 => self.plays.push(exchange(random.random_range(1..=2), true)),
            3 => {
                let (from, to) = if random.random() {
                    (leader, follower)
                } else {
                    (follower, leader)
                };
                self.plays
                    .extend([exchange(ALL_TRIPS, false), Play::OldMessage(from, to, random.random())]);
            }
            _ => self.plays.push(exchange(ALL_TRIPS, false)),
        }
    }
}
