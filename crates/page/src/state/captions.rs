//! The timer of a node as the ring shows it, and the few words at a node in the simple layout.

use raft_core::{Duration, Instant, Role};

use super::cluster::{Cluster, Node};

/// The words at a node. A follower has none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Caption {
    /// What the node is.
    pub main: String,
    /// What is added where there is room.
    pub more: String,
}

/// Returns the time that a full arc stands for. It is the same for all nodes, so that the shortest arc runs out first.
///
/// This is the longest timeout of the settings, or a multiple of it if a node has drawn a longer one.
pub fn timer_scale(cluster: &Cluster, timeout_max: Duration) -> Duration {
    let waiting = cluster.nodes().filter(|node| has_election_timer(node));
    let longest = waiting.filter_map(|node| Some(node.status.as_ref()?.timeout.0)).max();
    let unit = timeout_max.0.max(1);
    Duration(longest.unwrap_or(0).div_ceil(unit).max(1).saturating_mul(unit))
}

/// Returns the time until a node starts an election, if its election timer runs.
pub fn time_left(node: &Node, now: Instant) -> Option<Duration> {
    let status = node.status.as_ref().filter(|_| has_election_timer(node))?;
    Some(status.deadline.since(now).min(status.timeout))
}

fn has_election_timer(node: &Node) -> bool {
    let has_deadline = node.status.as_ref().is_some_and(|it| it.deadline != Instant::NEVER);
    has_deadline && node.role().is_some_and(|role| role != Role::Leader) && !node.is_removed()
}

/// Returns the words at a node. With `timers_at`, a follower says how much time it has left at that instant.
pub fn caption(cluster: &Cluster, node: &Node, timers_at: Option<Instant>) -> Caption {
    let (main, more) = match node.role() {
        _ if node.is_removed() => ("removed".to_owned(), String::new()),
        _ if !node.runs() => ("crashed".to_owned(), "click to start".to_owned()),
        _ if node.paused => ("paused".to_owned(), String::new()),
        Some(Role::Leader) if cluster.leader().is_some_and(|leader| leader.id == node.id) => {
            ("leader".to_owned(), String::new())
        }
        Some(Role::Leader) => ("old leader".to_owned(), "does not know it yet".to_owned()),
        _ if matches!(node.role_name(), "learner" | "joining") => ("listens".to_owned(), "has no vote".to_owned()),
        Some(Role::Candidate) => {
            let votes = node.status.as_ref().map_or(&[][..], |status| &status.votes);
            let tally = cluster.tally_for(node, &|voter| votes.contains(&voter.id));
            (
                "candidate".to_owned(),
                format!("{} of {} votes", tally.count, tally.needed),
            )
        }
        _ if cluster.is_isolated(node.id) && timers_at.is_none() => ("cut off".to_owned(), String::new()),
        Some(Role::PreCandidate) => ("asks around".to_owned(), String::new()),
        _ => match timers_at.and_then(|now| time_left(node, now)) {
            Some(left) => (format!("timer: {} ms", left.0.div_ceil(1_000)), String::new()),
            None => return Caption::default(),
        },
    };
    Caption { main, more }
}
