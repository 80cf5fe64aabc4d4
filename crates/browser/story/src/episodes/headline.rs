//! The state of a cluster in a few words.

use std::fmt;

use raft_core::{NodeId, Role};

use crate::cluster::{Cluster, Node};
use crate::diagnosis::{Lack, Shortage};
use crate::diagnosis::{
    can_foresee, count, has_unseen, is_starting, lack, lacks_data, may_follow, reaches_majority, shortage, works,
};

/// The state of a cluster at an instant. `Display` formats it in English.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Headline {
    /// No majority works yet, and nodes are starting.
    Starting,
    /// A node leads, and reaches a majority that knows no later term.
    Leads {
        /// The leader.
        leader: NodeId,
        /// The voters that can take part and that it reaches, itself included.
        count: usize,
        /// All voters.
        all: usize,
    },
    /// No such node leads, and this one asks for votes or pre-votes. It reaches a majority. So many nodes do that.
    Election(NodeId, usize),
    /// This node acts as leader, but it is paused or reaches no majority. No election runs yet.
    OutOfReach(NodeId, Lack),
    /// A majority can work together, but has no leader and runs no election yet.
    NoLeader,
    /// A majority works, but the nodes that have kept their data are no majority.
    LacksData,
    /// No majority can work together.
    NoMajority(Shortage),
    /// Likewise, but the page cannot say that writes wait: Raft is changed, or a node counts other voters.
    FewVoters(Shortage),
}

/// Returns the state of a cluster in the present or at any other instant.
pub fn headline(cluster: &Cluster) -> Headline {
    if let Some(shortage) = shortage(cluster) {
        let starts = cluster.nodes().any(is_starting);
        return if starts {
            Headline::Starting
        } else if can_foresee(cluster) {
            Headline::NoMajority(shortage)
        } else {
            Headline::FewVoters(shortage)
        };
    }
    let leaders = || cluster.nodes().filter(|node| node.role() == Some(Role::Leader));
    let reach = |leader: &Node| count(cluster, &|node| may_follow(cluster, leader, node));
    let able = leaders().filter(|leader| works(leader) && reach(leader).is_enough());
    let seen = able
        .max_by_key(|leader| (cluster.leader().is_some_and(|it| it.id == leader.id), leader.term()))
        .map(|leader| (leader.id, reach(leader)));
    let unseen = || {
        let latest = cluster.nodes().filter(|node| works(node)).max_by_key(|node| node.term())?;
        let leader = latest.status.as_ref()?.leader?;
        (has_unseen(cluster) && cluster.node(leader).is_none()).then(|| (leader, count(cluster, &|_| true)))
    };
    if let Some((leader, tally)) = seen.or_else(unseen) {
        return Headline::Leads { leader, count: tally.count, all: tally.all };
    }
    // A node can ask for votes then, but the others have none to give.
    if lacks_data(cluster) {
        return Headline::LacksData;
    }
    let stands = |node: &&Node| {
        matches!(node.role(), Some(Role::Candidate | Role::PreCandidate)) && reaches_majority(cluster, node)
    };
    let candidates = cluster.nodes().filter(stands);
    match candidates.max_by_key(|node| (node.term(), node.role() == Some(Role::Candidate))) {
        Some(candidate) => Headline::Election(candidate.id, cluster.nodes().filter(stands).count()),
        None => (cluster.leader())
            .filter(|leader| !reaches_majority(cluster, leader))
            .map_or(Headline::NoLeader, |leader| Headline::OutOfReach(leader.id, lack(cluster, leader))),
    }
}

impl Headline {
    /// Returns one short line that says more, or an empty text.
    pub fn detail(&self) -> String {
        match *self {
            Headline::Starting => String::new(),
            Headline::Leads { count, all, .. } if count == all => String::new(),
            Headline::Leads { count, all, .. } if 2 * count <= all => {
                format!("{count} of {all} nodes are enough only because Raft is changed.")
            }
            Headline::Leads { count, all, .. } => format!("{count} of {all} nodes take part. That is enough."),
            Headline::Election(candidate, 1) => format!("{candidate} wants to lead."),
            Headline::Election(_, count) => format!("{count} nodes want to lead."),
            Headline::OutOfReach(leader, Lack::Stalls) => format!("{leader} handles no messages."),
            Headline::OutOfReach(leader, Lack::Unheard) => format!("Too few nodes hear from {leader}."),
            Headline::OutOfReach(leader, Lack::HearsTooFew) => format!("{leader} hears from too few nodes."),
            Headline::OutOfReach(leader, Lack::OneWay) => format!("Too few links of {leader} work both ways."),
            Headline::NoLeader => "The node that waits the shortest will try first.".to_owned(),
            Headline::LacksData => "A node without data waits before it votes.".to_owned(),
            Headline::FewVoters(shortage) => Headline::NoMajority(shortage).detail(),
            Headline::NoMajority(Shortage::TooFew { count: 0, .. }) => String::new(),
            Headline::NoMajority(Shortage::TooFew { count, needed, all } | Shortage::Edited { count, needed, all }) => {
                format!("It needs {needed} of {all} nodes, and has {count}.")
            }
            Headline::NoMajority(Shortage::Apart) => "No node reaches more than half of the nodes.".to_owned(),
        }
    }
}

impl fmt::Display for Headline {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Headline::Starting => f.write_str("Nodes are starting"),
            Headline::Leads { leader, .. } => write!(f, "{leader} leads"),
            Headline::Election(..) => f.write_str("An election runs"),
            Headline::OutOfReach(..) => f.write_str("The leader is out of reach"),
            Headline::NoLeader => f.write_str("No leader: an election is due"),
            Headline::LacksData => f.write_str("No leader: too few nodes have their data"),
            Headline::FewVoters(Shortage::Edited { .. }) => f.write_str("Too few nodes for the edited Raft"),
            Headline::FewVoters(_) => f.write_str("No majority of the voters"),
            Headline::NoMajority(_) => f.write_str("No majority: new writes wait"),
        }
    }
}
