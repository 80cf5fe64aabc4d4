//! Decides which address of a member holds.
//!
//! The log has the address of each member; until the first change, `cluster.toml` has. A member that moves names its new address when it connects
//! to a peer, which [tests](super::greeting) it. The leader commits this address once it has reached the member there. All other addresses are only hints, because each connection
//! checks which node it has reached.

use std::collections::BTreeSet;

use super::member::Member;

/// What one node knows about the address of a member.
#[derive(Clone, Copy, Debug, Default)]
pub struct Whereabouts<'a> {
    /// The address in the log.
    pub logged: Option<&'a Member>,
    /// The address in `cluster.toml`.
    pub founder: Option<&'a Member>,
    /// The address that the member has given itself.
    pub claimed: Option<&'a Member>,
    /// The address of the open connection to the member.
    pub reached: Option<&'a Member>,
}

impl Whereabouts<'_> {
    /// Returns the member with its priority and its latest address, if it is a founder or in the log.
    pub fn latest(self) -> Option<Member> {
        Some(Member {
            priority: self.founder.or(self.logged)?.priority,
            ..self.claimed.or(self.logged).or(self.founder)?.clone()
        })
    }

    /// Returns the addresses to try, in order. That of the log is first, so a second process with the same number does not displace the member.
    pub fn candidates(self, hints: Vec<Member>) -> Vec<Member> {
        let (logged, claimed) = (self.logged.cloned(), self.claimed.cloned());
        distinct(logged.into_iter().chain(hints).chain(claimed))
    }

    /// Reports whether the member is at another address than the cluster has recorded.
    pub fn has_moved(self) -> bool {
        let [recorded, claimed, reached] =
            [self.logged.or(self.founder), self.claimed, self.reached].map(|node| node.map(Member::address));
        claimed.is_some() && claimed == reached && claimed != recorded
    }
}

/// Returns the first node with each address.
pub fn distinct(nodes: impl Iterator<Item = Member>) -> Vec<Member> {
    let mut seen = BTreeSet::new();
    nodes.filter(|node| seen.insert(node.address())).collect()
}

#[cfg(test)]
mod tests {
    use raft_core::NodeId;

    use super::*;

    /// A member behind a proxy names another address than the one at which the others reach it.
    #[test]
    fn a_member_has_moved_only_if_it_was_reached_where_it_claims_to_be() {
        let [old, new] = ["old", "new"].map(|host| Member::at(NodeId(2), host.to_owned(), 7101));
        let (old, new) = (Some(&old), Some(&new));
        for (logged, claimed, reached, has_moved) in [
            (None, new, new, true),
            (old, new, new, true),
            (new, old, old, true),
            (new, new, new, false),
            (None, old, old, false),
            (old, new, old, false),
            (old, new, None, false),
            (old, None, new, false),
            (old, None, None, false),
        ] {
            let known = Whereabouts { logged, founder: old, claimed, reached };
            assert_eq!(known.has_moved(), has_moved, "{known:?}");
        }
    }
}
