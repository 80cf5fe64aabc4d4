//! The timer of a node as the ring shows it, and the few words at a node.

use raft_core::{Duration, Instant, Role};
use story::cluster::{Cluster, Node};
use story::diagnosis::outdated_by;

/// What the words at a node claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CaptionClaim {
    /// It is no member.
    Removed,
    /// It does not run.
    Crashed,
    /// It is paused.
    Paused,
    /// It leads its term.
    Leads,
    /// It leads its term, and another node knows a later one.
    Outdated,
    /// Its vote does not count.
    Listens,
    /// It is a learner, and counts all the same, because that rule is off.
    CountsAsLearner,
    /// It is a candidate.
    Candidate,
    /// All its links are cut.
    CutOff,
    /// It asks for pre-votes.
    AsksAround,
    /// Its election timer has this time left.
    Waits(Duration),
}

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
    caption_claim(cluster, node, timers_at).map_or_else(Caption::default, CaptionClaim::words)
}

/// Returns the claim that [`caption`] puts into words.
pub fn caption_claim(cluster: &Cluster, node: &Node, timers_at: Option<Instant>) -> Option<CaptionClaim> {
    Some(match node.role() {
        _ if node.is_removed() => CaptionClaim::Removed,
        _ if !node.runs() => CaptionClaim::Crashed,
        _ if node.paused => CaptionClaim::Paused,
        Some(Role::Leader) if outdated_by(cluster, node).is_some() => CaptionClaim::Outdated,
        Some(Role::Leader) => CaptionClaim::Leads,
        _ if node.non_voter() == Some(trace::NonVoter::Learner) && !cluster.rules.learners_do_not_count => {
            CaptionClaim::CountsAsLearner
        }
        _ if node.non_voter().is_some() => CaptionClaim::Listens,
        Some(Role::Candidate) => CaptionClaim::Candidate,
        _ if timers_at.is_none() && cluster.is_isolated(node.id) => CaptionClaim::CutOff,
        Some(Role::PreCandidate) => CaptionClaim::AsksAround,
        _ => CaptionClaim::Waits(time_left(node, timers_at?)?),
    })
}

impl CaptionClaim {
    /// Returns the claim in words.
    pub fn words(self) -> Caption {
        let (main, more) = match self {
            CaptionClaim::Removed => ("removed".to_owned(), String::new()),
            CaptionClaim::Crashed => ("crashed".to_owned(), "click to start".to_owned()),
            CaptionClaim::Paused => ("paused".to_owned(), String::new()),
            CaptionClaim::Leads => ("leader".to_owned(), String::new()),
            CaptionClaim::Outdated => ("old leader".to_owned(), "does not know it yet".to_owned()),
            CaptionClaim::Listens => ("learner".to_owned(), "has no vote".to_owned()),
            CaptionClaim::CountsAsLearner => ("learner".to_owned(), String::new()),
            CaptionClaim::Candidate => ("candidate".to_owned(), String::new()),
            CaptionClaim::CutOff => ("cut off".to_owned(), String::new()),
            CaptionClaim::AsksAround => ("pre-vote".to_owned(), String::new()),
            CaptionClaim::Waits(left) => (format!("timer: {} ms", trace::timer_ms(left)), String::new()),
        };
        Caption { main, more }
    }
}
