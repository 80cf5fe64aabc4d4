//! Counts majorities by a configuration: learners do not count, and a joint configuration has two majorities (§6).

use raft_core::{Configuration, NodeId};

/// A count among the voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tally {
    /// The voters that were counted.
    pub count: usize,
    /// The size of a majority.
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
    /// Counts the voters for which `has` is true.
    pub fn of(configuration: &Configuration, has: &dyn Fn(NodeId) -> bool) -> Majorities {
        let among = |voters: &mut dyn Iterator<Item = NodeId>| {
            let (count, all) = voters.fold((0, 0), |(count, all), id| (count + usize::from(has(id)), all + 1));
            Tally {
                count,
                needed: all / 2 + 1,
                all,
            }
        };
        Majorities {
            voters: among(&mut configuration.voters()),
            new_voters: configuration.is_joint.then(|| among(&mut configuration.next_voters())),
        }
    }

    /// Returns the majority that lacks more.
    pub fn weakest(self) -> Tally {
        let old = self.voters;
        let lacks_more = |new: &Tally| new.needed + old.count > old.needed + new.count;
        self.new_voters.filter(lacks_more).unwrap_or(old)
    }
}

impl Tally {
    /// Counts the voters for which `has` is true. Of a joint configuration, returns the majority that lacks more.
    pub fn of(configuration: &Configuration, has: &dyn Fn(NodeId) -> bool) -> Tally {
        Majorities::of(configuration, has).weakest()
    }

    /// Reports whether the counted voters are a majority.
    pub fn is_enough(self) -> bool {
        self.count >= self.needed
    }
}
