//! The states of a cluster, and the states that follow each.
//!
//! A state is a row of numbers: its nodes, its messages in flight in ascending order, and its [`Budget`]. A message stays in flight
//! when it arrives, so it can arrive again. No step loses a message while there is room for it: it just need not ever arrive.

use cluster::protocol::WORKERS_MAX;
use raft_core::NodeId;
use xxhash_rust::xxh3::xxh3_64;

use crate::bounds::{Bounds, Budget, MESSAGES_MAX};
use crate::guarantees::{Breach, check_state};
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
    nodes: usize,
    messages: usize,
    budget: Budget,
}

impl Space {
    pub(crate) fn new(start: &Start, bounds: &Bounds) -> Space {
        Space {
            tables: Tables::new(start, bounds),
            nodes: start.hosts.len(),
            messages: bounds.messages.clamp(1, MESSAGES_MAX).into(),
            budget: Budget::of(bounds),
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

    pub(crate) fn first(&self) -> Vec<u32> {
        [&self.tables.first[..], &vec![NONE; self.messages], &[self.budget.0]].concat()
    }

    fn packets(&self, state: &[u32]) -> impl Iterator<Item = Packet> {
        let places = state[self.nodes..self.nodes + self.messages].iter();
        places
            .take_while(|packet| **packet != NONE)
            .map(|packet| Packet(*packet))
    }

    /// Returns what the tables must know about a state, each question with its node.
    fn questions(&self, state: &[u32]) -> impl Iterator<Item = (NodeId, Question)> {
        let running = (0..self.nodes).filter(|at| state[*at] != NONE);
        let arrivals = self
            .packets(state)
            .map(|it| (it.to(), (state[position(it.to())], Some(it))));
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
                pool.clear();
                pool.extend(self.packets(state).map(|packet| match effect.began_to_ask {
                    true => self.tables.outdate(packet, node).0,
                    false => packet.0,
                }));
                pool.extend(effect.sent.iter().map(|packet| packet.0));
                pool.sort_unstable();
                pool.dedup();
                if pool.len() < self.messages {
                    pool.resize(self.messages, NONE);
                }
                self.each_choice(pool, &mut next, 0, &mut |next| visit(node, effect, &next[..width]));
            }
        }
    }

    /// Fills the places for messages from `filled` on with each choice among `pool`.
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

    /// Appends to `states` the one renaming of a state that stands for all of them, and returns its fingerprint.
    #[inline]
    pub(crate) fn push_representative(&self, state: &[u32], states: &mut Vec<u32>) -> u64 {
        let begin = states.len();
        if self.tables.renamings.count() == 1 {
            states.extend_from_slice(state);
            return fingerprint(state);
        }
        // Only the renamings that sort the nodes by their kinds compete. Mostly, that is a single one.
        let mut kinds: Row = [0; WIDTH_MAX];
        let mut sorted: Row = [0; WIDTH_MAX];
        for (kind, host) in kinds.iter_mut().zip(&state[..self.nodes]) {
            *kind = self.tables.kind(*host);
        }
        for renaming in 0..self.tables.renamings.count() {
            for (target, kind) in self.tables.renamings.targets(renaming).iter().zip(&kinds) {
                sorted[*target] = *kind;
            }
            if !sorted[..self.nodes].is_sorted() {
                continue;
            }
            let renamed = &self.renamed(state, renaming)[..state.len()];
            if states.len() == begin {
                states.extend_from_slice(renamed);
            } else if *renamed < states[begin..] {
                states[begin..].copy_from_slice(renamed);
            }
        }
        fingerprint(&states[begin..])
    }

    #[inline]
    fn renamed(&self, state: &[u32], renaming: usize) -> Row {
        let (renamings, mut renamed) = (&self.tables.renamings, [NONE; WIDTH_MAX]);
        for (target, host) in renamings.targets(renaming).iter().zip(state) {
            renamed[*target] = self.tables.image(*host, renaming);
        }
        let places = &mut renamed[self.nodes..self.nodes + self.messages];
        for (place, packet) in places.iter_mut().zip(self.packets(state)) {
            *place = packet.renamed(|id| renamings.id(renaming, id)).0;
        }
        places.sort_unstable();
        renamed[self.width() - 1] = state[self.width() - 1];
        renamed
    }

    /// Returns the number of states for which a state stands.
    pub(crate) fn renamings_of(&self, state: &[u32]) -> u64 {
        let (all, hosts) = (self.tables.renamings.count(), &state[..self.nodes]);
        let differ = |pair: &[u32]| self.tables.kind(pair[0]) != self.tables.kind(pair[1]);
        // A representative has its nodes sorted by their kinds.
        if all == 1 || hosts.windows(2).all(differ) {
            return all as u64;
        }
        let keeping = (0..all).filter(|renaming| self.renamed(state, *renaming)[..state.len()] == *state);
        (all / keeping.count()) as u64
    }

    /// Checks the guarantees of a state.
    pub(crate) fn check(&self, state: &[u32]) -> Result<(), Breach> {
        let running = state[..self.nodes].iter().filter(|host| **host != NONE);
        check_state(&Vec::from_iter(running.map(|host| self.tables.summary(*host))))
    }
}

#[inline]
fn fingerprint(state: &[u32]) -> u64 {
    let mut bytes = [[0; 4]; WIDTH_MAX];
    for (bytes, number) in bytes.iter_mut().zip(state) {
        *bytes = number.to_le_bytes();
    }
    xxh3_64(bytes[..state.len()].as_flattened())
}
