//! Decides which history a client uses, if its nodes are in different ones.

use serde::{Deserialize, Serialize};

/// The identity of a history of servers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct History {
    /// The number that the last restore or recovery has drawn, or 0.
    pub epoch: u64,
    /// The name that a leader has drawn, as text. `None` until it is settled.
    pub name: Option<String>,
}

impl History {
    /// Reports whether both can be the same history.
    pub fn matches(&self, other: &History) -> bool {
        let names = self.name.as_ref().zip(other.name.as_ref());
        self.epoch == other.epoch && names.is_none_or(|(ours, theirs)| ours == theirs)
    }
}

/// What a node with entries says about itself.
#[derive(Clone, Debug)]
pub struct Claim {
    /// The history of its entries.
    pub history: History,
    /// Whether it knows a leader. A single stranger among the members knows none.
    pub has_leader: bool,
    /// Whether it is a node of `cluster.toml`. A restore brings back only these.
    pub is_founder: bool,
}

/// The history that a client uses: the first one with a leader that it meets.
///
/// The client follows a restore or a recovery, because a person has ordered these. It never returns to a history that it has left.
#[derive(Clone, Debug, Default)]
pub struct Choice {
    /// The history in use.
    pub present: Option<History>,
    /// The histories that the client has left.
    pub former: Vec<History>,
    /// Whether the client also follows a cluster that was founded again. A cluster in memory does that at each start.
    pub follows_founding: bool,
}

impl Choice {
    /// The number of former histories that a client remembers.
    const FORMER_MAX: usize = 16;

    /// Reports whether the client may use a node, and changes to the history of the node if that is due.
    pub fn accepts(&mut self, claim: &Claim) -> bool {
        let theirs = &claim.history;
        if let Some(present) = self.present.as_mut().filter(|present| present.matches(theirs)) {
            if claim.has_leader && present.name.is_none() {
                present.name.clone_from(&theirs.name);
            }
            return true;
        }
        // An unnamed history of epoch 0 matches every cluster that is founded later.
        let is_left = |former: &History| former.matches(theirs) && *former != History::default();
        if self.former.iter().any(is_left) {
            return false;
        }
        let Some(present) = &self.present else {
            self.present = claim.has_leader.then(|| theirs.clone());
            return true;
        };
        let is_restored = claim.is_founder && ![0, present.epoch].contains(&theirs.epoch);
        let follows = claim.has_leader && (is_restored || self.follows_founding);
        if follows {
            self.former.extend(self.present.replace(theirs.clone()));
            self.former.drain(..self.former.len().saturating_sub(Self::FORMER_MAX));
        }
        follows
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn led(epoch: u64, name: &str) -> Claim {
        Claim {
            history: History { epoch, name: Some(name.to_owned()).filter(|name| !name.is_empty()) },
            has_leader: true,
            is_founder: true,
        }
    }

    fn without_leader(claim: Claim) -> Claim {
        Claim { has_leader: false, ..claim }
    }

    #[test]
    fn a_stranger_that_answers_first_does_not_decide() {
        let (mut choice, stranger) = (Choice::default(), without_leader(led(0, "b")));
        assert!(choice.accepts(&stranger) && choice.accepts(&led(0, "a")));
        assert!(!choice.accepts(&stranger) && !choice.accepts(&led(0, "b")));
    }

    #[test]
    fn a_client_learns_the_name_of_an_upgraded_cluster() {
        let mut choice = Choice::default();
        assert!(choice.accepts(&led(0, "")) && choice.accepts(&led(0, "a")) && choice.accepts(&led(0, "")));
        assert!(!choice.accepts(&led(0, "b")));
    }

    #[test]
    fn a_client_follows_a_restore_and_never_returns() {
        let mut choice = Choice::default();
        assert!(choice.accepts(&led(500, "a")));
        let joined = Claim { is_founder: false, ..led(300, "a") };
        assert!(!choice.accepts(&joined) && !choice.accepts(&without_leader(led(300, "a"))));
        assert!(choice.accepts(&led(300, "a")));
        assert!(!choice.accepts(&led(500, "a")) && !choice.accepts(&led(0, "a")));
    }

    #[test]
    fn a_client_of_a_cluster_in_memory_follows_each_start() {
        let mut choice = Choice { follows_founding: true, ..Choice::default() };
        for (epoch, name) in [(0, ""), (300, "a"), (0, "b"), (0, "c")] {
            assert!(choice.accepts(&led(epoch, name)), "{name}");
        }
        assert!(!choice.accepts(&led(0, "b")));
    }
}
