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

impl Tally {
    /// Counts the voters for which `has` is true. Of a joint configuration, returns the majority that lacks more.
    pub fn of(configuration: &Configuration, has: &dyn Fn(NodeId) -> bool) -> Tally {
        let among = |voters: &mut dyn Iterator<Item = NodeId>| {
            let (count, all) = voters.fold((0, 0), |(count, all), id| (count + usize::from(has(id)), all + 1));
            Tally {
                count,
                needed: all / 2 + 1,
                all,
            }
        };
        let old = among(&mut configuration.voters());
        let new = configuration.is_joint.then(|| among(&mut configuration.next_voters()));
        new.filter(|new| new.needed + old.count > old.needed + new.count)
            .unwrap_or(old)
    }

    /// Reports whether the counted voters are a majority.
    pub fn is_enough(self) -> bool {
        self.count >= self.needed
    }
}
