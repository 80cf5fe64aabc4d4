//! The true states of simulated nodes over time, against which tests hold the claims of the page.

use raft_core::{Configuration, Edits, Instant, Line, NodeId, Standing};

/// Every state that each node has had. A test chooses how much of a node the state `S` keeps.
pub struct Truth<S>(Vec<Vec<(Instant, Option<S>)>>);

impl<S> Default for Truth<S> {
    fn default() -> Self {
        Truth(Vec::new())
    }
}

impl<S> Truth<S> {
    /// Adds the present state of a node, or that it is down.
    pub fn record(&mut self, at: Instant, id: NodeId, state: Option<S>) {
        let count = self.0.len().max(id.0.into());
        self.0.resize_with(count, || vec![(Instant(0), None)]);
        self.0[usize::from(id.0) - 1].push((at, state));
    }

    pub fn ids(&self) -> impl Iterator<Item = NodeId> + use<S> {
        (1..=self.0.len() as u8).map(NodeId)
    }

    /// Returns the states of a node from their instants on; `None` while it is down. Each node begins as down.
    pub fn life(&self, id: NodeId) -> &[(Instant, Option<S>)] {
        self.0.get(usize::from(id.0).wrapping_sub(1)).map_or(&[], Vec::as_slice)
    }

    /// Returns the states in which a node has run.
    pub fn states(&self, id: NodeId) -> impl DoubleEndedIterator<Item = &S> {
        self.life(id).iter().filter_map(|(_, state)| state.as_ref())
    }

    pub fn present(&self, id: NodeId) -> Option<&S> {
        self.life(id).last()?.1.as_ref()
    }

    /// Returns the state of a node at the end of an instant, if it ran.
    pub fn at(&self, id: NodeId, at: Instant) -> Option<&S> {
        self.during(id, at, at).next_back()?
    }

    /// Returns the states that a node had at some instant from `from` to `to`.
    pub fn during(&self, id: NodeId, from: Instant, to: Instant) -> impl DoubleEndedIterator<Item = Option<&S>> {
        let life = self.life(id);
        let first = life.partition_point(|(at, _)| *at < from).saturating_sub(1);
        let end = life.partition_point(|(at, _)| *at <= to);
        life[first..end].iter().map(|(_, state)| state.as_ref())
    }
}

/// Returns each set of voters of which a decision needs a majority.
pub fn voter_sets(configuration: &Configuration) -> Vec<Vec<NodeId>> {
    let (mut old, mut new) = (Vec::new(), Vec::new());
    for member in &configuration.members {
        old.extend(member.is_voter.then_some(member.id));
        new.extend((member.goal == Standing::Voter).then_some(member.id));
    }
    if configuration.is_joint { vec![old, new] } else { vec![old] }
}

/// Returns how many voters a decision needs. `is_halved` says that the rule for majorities is off.
pub fn needed(voters: usize, is_halved: bool) -> usize {
    if is_halved { (voters / 2).max(1) } else { voters / 2 + 1 }
}

/// Returns how many voters a decision by this line needs, for nodes with these edits.
pub fn needed_by(line: Line, edits: &Edits, voters: usize, is_halved: bool) -> usize {
    let edited = edits.of(line).map(|edit| edit.decide(&[voters as u64]).max(1).min(voters as u64 + 1));
    edited.map_or(needed(voters, is_halved), |count| count as usize)
}

/// Reports whether these nodes suffice for a decision. It does not use the core's own count.
pub fn is_quorum(configuration: &Configuration, is_halved: bool, has: impl Fn(NodeId) -> bool) -> bool {
    let (mut old, mut new) = ((0, 0), (0, 0));
    for member in &configuration.members {
        let count = usize::from(has(member.id));
        if member.is_voter {
            old = (old.0 + count, old.1 + 1);
        }
        if member.goal == Standing::Voter {
            new = (new.0 + count, new.1 + 1);
        }
    }
    old.0 >= needed(old.1, is_halved) && (!configuration.is_joint || new.0 >= needed(new.1, is_halved))
}
