//! The states of a cluster, and the states that follow each.
//!
//! A state is a row of numbers: its nodes, its messages in flight in ascending order, and its [`Budget`]. A message stays in flight
//! when it arrives, so it can arrive again. No step loses a message while there is room for it: it just need not ever arrive.

use node::protocol::WORKERS_MAX;
use raft_core::NodeId;
use sim::check::Guarantee;
use xxhash_rust::xxh3::xxh3_64;

use crate::bounds::{Bounds, Budget, MESSAGES_MAX};
use crate::fingerprint::{Keys, combine};
use crate::goal::Goal;
use crate::guarantees::{Violation, broken_without_harm, check_state};
use crate::start::Start;
use crate::step::Packet;
use crate::symmetry::{id_at, position};
use crate::tables::{Effect, NONE, Question, Tables};

/// The most numbers in a state.
const WIDTH_MAX: usize = WORKERS_MAX + MESSAGES_MAX as usize + 1;

/// Room for any state.
pub(crate) type Row = [u32; WIDTH_MAX];

/// All states within some bounds.
pub(crate) struct Space {
    pub(crate) tables: Tables,
    pub(crate) goal: Goal,
    nodes: usize,
    messages: usize,
    /// The state at which a search begins.
    pub(crate) first: Vec<u32>,
}

impl Space {
    pub(crate) fn new(start: &Start, bounds: &Bounds, goal: Goal) -> Space {
        let (tables, messages) = (Tables::new(start, bounds), bounds.messages.clamp(1, MESSAGES_MAX).into());
        Space {
            first: [&tables.first[..], &vec![NONE; messages], &[Budget::of(bounds).0]].concat(),
            tables,
            goal,
            nodes: start.hosts.len(),
            messages,
        }
    }

    /// Returns the number of numbers in a state.
    pub(crate) fn width(&self) -> usize {
        self.nodes + self.messages + 1
    }

    /// Returns about how many steps a state has at most. It grows fast with the ways to lose messages.
    pub(crate) fn steps_max(&self) -> usize {
        /// The usual number of steps of a node without a message.
        const OWN_STEPS: usize = 3;
        let choices = (1..=self.messages).fold(1, |choices, kept| choices * (self.nodes - 1 + kept) / kept);
        choices * (OWN_STEPS * self.nodes + self.messages)
    }

    fn running(&self, state: &[u32]) -> impl Iterator<Item = u32> {
        state[..self.nodes].iter().copied().filter(|host| *host != NONE)
    }

    fn packets(&self, state: &[u32]) -> impl Iterator<Item = Packet> {
        let slots = state[self.nodes..self.nodes + self.messages].iter();
        slots.take_while(|packet| **packet != NONE).map(|packet| Packet(*packet))
    }

    /// Returns what the tables must know about a state, each question with its node.
    fn questions(&self, state: &[u32]) -> impl Iterator<Item = (NodeId, Question)> {
        let running = (0..self.nodes).filter(|at| state[*at] != NONE);
        let arrivals = self.packets(state).map(|it| (it.to(), (state[position(it.to())], Some(it))));
        arrivals.chain(running.map(|at| (id_at(at), (state[at], None))))
    }

    /// Returns the questions about a state that the tables cannot answer yet.
    pub(crate) fn open_questions(&self, state: &[u32]) -> impl Iterator<Item = Question> {
        let questions = self.questions(state).map(|(_, question)| question);
        questions.filter(|question| self.tables.effects(*question).is_none())
    }

    /// Calls `visit` with each step from a state: its node, its effect and the next state. The state must have no open questions.
    /// `pool` only lends its memory.
    #[inline]
    pub(crate) fn each_step<'a>(
        &'a self,
        state: &[u32],
        pool: &mut Vec<u32>,
        mut visit: impl FnMut(NodeId, &'a Effect, &[u32]),
    ) {
        let width = self.width();
        let mut next: Row = [NONE; WIDTH_MAX];
        for (node, question) in self.questions(state) {
            next[..self.nodes].copy_from_slice(&state[..self.nodes]);
            for effect in self.tables.effects(question).expect("the tables have learned this") {
                let Some(budget) = Budget(state[width - 1]).pay(effect.cost) else {
                    continue;
                };
                (next[position(node)], next[width - 1]) = (effect.host, budget.0);
                let aged = |packet| match effect.began_to_ask {
                    true => self.tables.outdate(packet, node),
                    false => packet,
                };
                let in_flight = self.packets(state).map(aged).chain(effect.sent.iter().copied());
                // Nearly all searches have room for one message. Such a choice needs no order.
                if self.messages == 1 && (state[self.nodes] != NONE || !effect.sent.is_empty()) {
                    for packet in in_flight {
                        next[self.nodes] = packet.0;
                        visit(node, effect, &next[..width]);
                    }
                    continue;
                }
                pool.clear();
                pool.extend(in_flight.map(|packet| packet.0));
                pool.sort_unstable();
                pool.dedup();
                if pool.len() < self.messages {
                    pool.resize(self.messages, NONE);
                }
                self.each_choice(pool, &mut next, 0, &mut |next| visit(node, effect, &next[..width]));
            }
        }
    }

    /// Fills the slots for messages from `filled` on with each choice among `pool`.
    fn each_choice(&self, pool: &[u32], next: &mut Row, filled: usize, visit: &mut impl FnMut(&Row)) {
        let after = self.messages - filled - 1;
        for chosen in 0..pool.len() - after {
            next[self.nodes + filled] = pool[chosen];
            if after == 0 {
                visit(next);
            } else {
                self.each_choice(&pool[chosen + 1..], next, filled + 1, visit);
            }
        }
    }

    /// Returns the fingerprint that a state shares with its renamings.
    #[inline]
    pub(crate) fn fingerprint(&self, state: &[u32]) -> u64 {
        let (host_keys, packet_keys) = (&self.tables.host_keys, &self.tables.packet_keys);
        let budget = xxh3_64(&state[self.width() - 1].to_le_bytes());
        (0..host_keys.groups()).fold(0, |fingerprint, group| {
            let mut sums: Keys = [budget; _];
            for host in self.running(state) {
                host_keys.add_to(&mut sums, host as usize, group);
            }
            for packet in self.packets(state) {
                let sender = packet.content() as usize * self.nodes + position(packet.from());
                packet_keys.add_to(&mut sums, sender * self.nodes + position(packet.to()), group);
            }
            combine(fingerprint, sums)
        })
    }

    #[inline]
    fn renamed(&self, state: &[u32], renaming: usize) -> Row {
        let (renamings, mut renamed) = (&self.tables.renamings, [NONE; WIDTH_MAX]);
        for (target, host) in renamings.targets(renaming).iter().zip(state) {
            renamed[*target] = self.tables.image(*host, renaming);
        }
        let slots = &mut renamed[self.nodes..self.nodes + self.messages];
        for (slot, packet) in slots.iter_mut().zip(self.packets(state)) {
            *slot = packet.renamed(|id| renamings.id(renaming, id)).0;
        }
        slots.sort_unstable();
        renamed[self.width() - 1] = state[self.width() - 1];
        renamed
    }

    /// Returns the number of states for which a state stands.
    pub(crate) fn renamings_of(&self, state: &[u32]) -> u64 {
        let (all, hosts) = (self.tables.renamings.count(), &state[..self.nodes]);
        let kind = |host: &u32| self.tables.kind(*host);
        if all == 1 || (1..self.nodes).all(|at| hosts[..at].iter().all(|other| kind(other) != kind(&hosts[at]))) {
            return all as u64;
        }
        let keeping = (0..all).filter(|renaming| self.renamed(state, *renaming)[..state.len()] == *state);
        (all / keeping.count()) as u64
    }

    /// Returns all that the guarantees of a state depend on.
    pub(crate) fn summaries(&self, state: &[u32]) -> impl Iterator<Item = u32> {
        self.running(state).map(|host| self.tables.summary_number(host))
    }

    /// Reports whether the goal holds in a state.
    pub(crate) fn is_goal(&self, state: &[u32]) -> bool {
        let nodes = self.running(state).map(|host| self.tables.summary(host));
        self.goal.is_state(&Vec::from_iter(nodes))
    }

    /// Returns the guarantee of figure 3 that a state breaks before there is harm.
    pub(crate) fn broken(&self, state: &[u32]) -> Option<Guarantee> {
        broken_without_harm(&Vec::from_iter(self.running(state).map(|host| self.tables.summary(host))))
    }

    /// Checks the guarantees of a state.
    pub(crate) fn check(&self, state: &[u32]) -> Result<(), Violation> {
        check_state(&Vec::from_iter(self.running(state).map(|host| self.tables.summary(host))))
    }
}
