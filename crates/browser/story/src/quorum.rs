//! Counts majorities by a configuration: learners do not count, and a joint configuration has two majorities (§6).

use raft_core::{Configuration, Edits, Line, NodeId, Rules};

/// How many voters a decision needs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Threshold {
    /// More than half of them.
    #[default]
    Majority,
    /// Half of them, rounded down, because the rule `full_majority` is off.
    Half,
    /// As many as the edit of this line says.
    Edited(Edits, Line),
}

impl Threshold {
    /// Returns the threshold of [`Line::VotesNeeded`] or [`Line::CopiesNeeded`], for nodes that follow these rules and edits.
    pub fn of(line: Line, rules: Rules, edits: &Edits) -> Threshold {
        if edits.of(line).is_some() {
            Threshold::Edited(edits.clone(), line)
        } else if rules.full_majority {
            Threshold::Majority
        } else {
            Threshold::Half
        }
    }

    /// Returns the threshold of one of these lines on a node.
    pub fn on(line: Line, core: &raft_core::Raft<node::Replica>) -> Threshold {
        Threshold::of(line, core.config().rules, core.edits())
    }

    /// Returns how many of so many voters it needs. As in the core, an edit needs at least one, and one more than all is never reached.
    pub fn needed(&self, all: usize) -> usize {
        match self {
            Threshold::Majority => all / 2 + 1,
            Threshold::Half => (all / 2).max(1),
            Threshold::Edited(edits, line) => edits.decide(*line, &[all as u64]).clamp(1, all as u64 + 1) as usize,
        }
    }

    /// Counts the voters for which `has` is true.
    pub fn count(&self, configuration: &Configuration, has: &dyn Fn(NodeId) -> bool) -> Majorities {
        let among = |voters: &mut dyn Iterator<Item = NodeId>| {
            let (count, all) = voters.fold((0, 0), |(count, all), id| (count + usize::from(has(id)), all + 1));
            let needed = self.needed(all);
            Tally { count, needed, all }
        };
        Majorities {
            voters: among(&mut configuration.voters()),
            new_voters: configuration.is_joint.then(|| among(&mut configuration.next_voters())),
        }
    }
}

/// A count among the voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tally {
    /// The voters that were counted.
    pub count: usize,
    /// The voters that a decision needs.
    pub needed: usize,
    /// All voters.
    pub all: usize,
}

/// A count among each set of voters of which a decision needs a majority.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Majorities {
    /// The count among the voters; in a joint configuration, among the old ones.
    pub voters: Tally,
    /// The count among the new voters of a joint configuration.
    pub new_voters: Option<Tally>,
}

impl Majorities {
    /// Returns the majority that lacks more.
    pub fn weakest(self) -> Tally {
        let old = self.voters;
        let lacks_more = |new: &Tally| new.needed + old.count > old.needed + new.count;
        self.new_voters.filter(lacks_more).unwrap_or(old)
    }
}

impl Tally {
    /// Counts the voters for which `has` is true, against a full majority. Of a joint configuration, returns the majority
    /// that lacks more.
    pub fn of(configuration: &Configuration, has: &dyn Fn(NodeId) -> bool) -> Tally {
        Threshold::Majority.count(configuration, has).weakest()
    }

    /// Reports whether the counted voters suffice for a decision.
    pub fn is_enough(self) -> bool {
        self.count >= self.needed
    }
}
