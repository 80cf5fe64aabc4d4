//! Describes a change of the members or of the leader, and finds the nodes that it concerns.

mod claims;

use node::protocol::{AdminRequest, WORKERS_MAX};
use raft_core::{Change, Configuration, Duration, NodeId, Payload, Standing};

pub use self::claims::ChangeClaim;
use super::behind::is_reached;
use super::cluster::{Cluster, Node};
use super::recovery::{is_being_founded, reported_loss};

/// With more nodes than this, the ring has room only for what differs between two memberships.
const ROOMY_MAX: usize = 9;

/// Returns the goals that a request gives to nodes.
pub fn goals(request: &AdminRequest) -> &[(NodeId, Standing)] {
    match request {
        AdminRequest::ChangeMembers(change) => &change.goals,
        AdminRequest::TransferLeadership(_) => &[],
    }
}

/// Returns the lowest number that belongs to no member, and to no node that is about to join.
///
/// # Errors
/// The cluster has as many nodes as the page can run.
pub fn free_number(cluster: &Cluster, is_reserved: &dyn Fn(NodeId) -> bool) -> Result<NodeId, String> {
    let is_free = |id: &NodeId| cluster.node(*id).is_none_or(Node::is_removed) && !is_reserved(*id);
    let free = (1..=WORKERS_MAX as u8).map(NodeId).find(is_free);
    free.ok_or_else(|| format!("The page runs at most {WORKERS_MAX} nodes. Remove one first, on its card (⋯)."))
}

/// Returns the configuration if it is committed, and a majority follows the leader that says so.
fn committed(cluster: &Cluster) -> Option<&Configuration> {
    let status = cluster.leader().filter(|leader| cluster.followers(leader).is_enough())?.status.as_ref()?;
    (status.commit_index >= status.configuration_index).then_some(&status.configuration)
}

/// Reports whether the nodes have reported what a request asks for.
pub fn is_fulfilled(cluster: &Cluster, request: &AdminRequest) -> bool {
    let is_reached = |now: &Configuration| {
        !now.is_joint && goals(request).iter().all(|&(id, goal)| now.standing(id) == goal && now.goal(id) == goal)
    };
    match request {
        AdminRequest::ChangeMembers(_) => committed(cluster).is_some_and(is_reached),
        AdminRequest::TransferLeadership(to) => {
            cluster.leader().is_some_and(|leader| to.is_none_or(|to| to == leader.id))
        }
    }
}

/// Reports whether the cluster no longer needs a node: its removal is committed, and the leader has stopped sending to
/// it. Before that, an election can still need its vote (dissertation 4.2.2).
pub fn is_safely_out(cluster: &Cluster, node: &Node) -> bool {
    let is_informed = || {
        let leader = cluster.leader().and_then(|leader| leader.status.as_ref());
        leader.is_some_and(|status| status.progress.iter().any(|known| known.id == node.id))
    };
    !node.is_member() && committed(cluster).is_some_and(|now| now.member(node.id).is_none()) && !is_informed()
}

/// Returns the change that withdraws the plan in progress. A joint configuration can only be finished.
pub fn withdrawal(cluster: &Cluster) -> Option<Change> {
    let plan = Some(cluster.configuration()).filter(|plan| plan.is_changing() && !plan.is_joint)?;
    let before = cluster.leader()?.log.iter().rev().find_map(|entry| match &entry.payload {
        Payload::Configuration(before) if !before.is_changing() => Some(before),
        _ => None,
    });
    let goals = plan.members.iter().filter_map(|member| match (member.is_voter, member.goal == Standing::Voter) {
        (true, false) => Some((member.id, Standing::Voter)),
        (false, true) => Some((member.id, before.map_or(Standing::Outside, |before| before.standing(member.id)))),
        _ => None,
    });
    Some(Change { goals: goals.collect(), ..Change::default() })
}

/// Says how far a change has come. `unanswered` is the oldest request that no leader has answered yet.
pub fn progress(cluster: &Cluster, unanswered: Option<&AdminRequest>) -> Option<String> {
    change_claim(cluster, unanswered).map(|claim| claim.to_string())
}

/// Returns the claim that [`progress`] puts into words.
pub fn change_claim<'a>(cluster: &'a Cluster, unanswered: Option<&'a AdminRequest>) -> Option<ChangeClaim<'a>> {
    let configuration = cluster.configuration();
    if configuration.is_joint {
        return Some(ChangeClaim::Joint(configuration));
    }
    let mut running = cluster.nodes().filter(|node| node.is_up() && !node.paused);
    if let Some((from, to)) = running.find_map(|node| Some((node.id, node.status.as_ref()?.transfer_to?))) {
        return Some(ChangeClaim::HandsOver(from, to));
    }
    Some(match (cluster.leader(), unanswered) {
        (None, Some(request)) => ChangeClaim::RequestNeedsLeader(request),
        (None, None) if configuration.is_changing() => ChangeClaim::PlanNeedsLeader(configuration),
        (Some(leader), _) if configuration.is_changing() => catching_up(cluster, leader),
        (Some(_), Some(request)) => ChangeClaim::Unanswered(request),
        (_, None) if is_being_founded(cluster) => return None,
        (_, None) => {
            let id = cluster.members_only().find(|node| node.is_rejoining())?.id;
            match reported_loss(cluster) {
                Some(_) => ChangeClaim::Stranded(id),
                None => ChangeClaim::Rejoins(id),
            }
        }
    })
}

/// Names the future voter that holds up a plan.
fn catching_up<'a>(cluster: &'a Cluster, leader: &Node) -> ChangeClaim<'a> {
    let plan = cluster.configuration();
    let future = || plan.next_voters().filter_map(|id| cluster.node(id));
    let is_absent = |node: &Node| {
        let has_caught_up = leader.status.as_ref().is_some_and(|status| {
            let due = status.commit_index.max(status.configuration_index);
            (status.progress.iter()).any(|known| known.id == node.id && known.match_index >= due)
        });
        node.id != leader.id && !has_caught_up && !is_reached(cluster, leader, node)
    };
    // The leader waits for every new voter, but for present ones only if the others are no majority.
    let lacks_majority = 2 * future().filter(|node| is_absent(node)).count() >= plan.next_voters().count();
    let last = future()
        .filter(|node| node.standing != Standing::Voter || lacks_majority)
        .min_by_key(|node| (!is_absent(node), node.standing == Standing::Voter, node.last_index()));
    match last {
        Some(node) if is_absent(node) && !node.runs() => ChangeClaim::WaitsForDown(node.id),
        Some(node) if is_absent(node) && node.is_up() => ChangeClaim::WaitsForSilent(node.id),
        Some(node) if node.standing == Standing::Learner && node.runs() => {
            ChangeClaim::CatchesUp(node.id, node.last_index(), leader.last_index())
        }
        _ => ChangeClaim::Planned(plan),
    }
}

/// Returns the tag of a node on the ring: its majorities in a joint configuration, or that it uses another
/// configuration than the cluster.
pub fn tag(cluster: &Cluster, node: &Node) -> &'static str {
    let configuration = cluster.configuration();
    let Some(member) = configuration.member(node.id) else {
        return "";
    };
    match (configuration.is_joint, member.is_voter, member.goal == Standing::Voter) {
        (true, true, true) if cluster.nodes().count() > ROOMY_MAX => "",
        (true, true, true) => "old+new",
        (true, true, false) => "old",
        (true, false, true) => "new",
        _ if node.status.as_ref().is_some_and(|status| status.configuration != *configuration) => "≠ members",
        _ if cluster.is_deaf(node.id) => "deaf",
        _ => "",
    }
}

/// Returns the factor by which a running node has stretched its election timeouts, if it has.
pub fn stretch(node: &Node) -> Option<String> {
    let tenths = node.status.as_ref().filter(|_| node.is_up())?.stretch_tenths;
    (tenths > 10).then(|| format!("×{}.{}", tenths / 10, tenths % 10))
}

/// Returns the longest election timeout of any node that is up. On a busy machine, nodes stretch the configured one.
pub fn longest_timeout(cluster: &Cluster, configured: Duration) -> Duration {
    let statuses = cluster.nodes().filter(|node| node.is_up()).filter_map(|node| node.status.as_ref());
    let tenths = statuses.fold(10, |most, status| status.stretch_tenths.max(most));
    Duration(configured.0 * u64::from(tenths) / 10)
}
