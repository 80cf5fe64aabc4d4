//! Says what a change of single links has done.

use raft_core::NodeId;

use super::claim::Claim;
use super::gesture::Gesture;
use super::wording::NAMED_MAX;
use crate::cluster::{Cluster, Node};
use crate::diagnosis::strength;

/// Returns the statements about links that a gesture has changed, unless it has cut one node off.
pub(super) fn changed_links(gesture: &Gesture, cluster: &Cluster) -> Vec<Claim> {
    let state = state_of_links(cluster);
    let changed = || gesture.cuts.iter().chain(&gesture.repaired).copied();
    let both_ways = changed().flat_map(|(one, other)| [(one, other), (other, one)]);
    let one_way = Vec::from_iter(both_ways.filter(|&(from, to)| cluster.is_cut(from, to) && !cluster.is_cut(to, from)));
    if let Some(claim) = direction(&one_way, cluster) {
        let is_all = changed().all(|(one, other)| cluster.is_cut(one, other) != cluster.is_cut(other, one));
        return if is_all { vec![claim] } else { vec![state, claim] };
    }
    let Some((one, other)) = changed().next().filter(|_| state != Claim::Links { cut: 0 }) else {
        return vec![state];
    };
    let is_at = |id: &NodeId| changed().all(|(from, to)| from == *id || to == *id);
    if is_at(&one) && is_at(&other) && cluster.are_linked(one, other) {
        return vec![Claim::Mended { one, other }];
    }
    if let (Claim::Links { .. }, Some(node)) = (&state, [one, other].into_iter().find(is_at)) {
        let others = cluster.members_only().map(|it| it.id).filter(|id| *id != node);
        let (peers, lost): (Vec<_>, Vec<_>) = others.partition(|id| cluster.are_linked(node, *id));
        if (1..=NAMED_MAX.min(lost.len())).contains(&peers.len()) {
            return vec![Claim::LinkedOnly { node, peers }];
        }
    }
    vec![state]
}

/// Returns the statement about the first of these directions, and about as many others as one sentence can name.
fn direction(cuts: &[(NodeId, NodeId)], cluster: &Cluster) -> Option<Claim> {
    let &(sender, _) = cuts.first()?;
    let (mut from, mut to) = (cluster.members(), cluster.members());
    to.retain(|id| cuts.contains(&(sender, *id)));
    from.retain(|id| to.iter().all(|receiver| cuts.contains(&(*id, *receiver))));
    (!to.is_empty()).then_some(Claim::OneWay { from, to })
}

/// Returns the statement about the sides of a cut, or else about single links.
fn state_of_links(cluster: &Cluster) -> Claim {
    let sides = cluster.sides();
    let leader = cluster.leader().map(|leader| leader.id);
    let own = sides.iter().find(|side| leader.is_some_and(|id| side.nodes.contains(&id)));
    match leader.zip(own.map(|side| strength(cluster, &side.nodes))) {
        Some((leader, voters)) if !voters.is_enough() => {
            Claim::LeaderSplitOff { leader, count: voters.count, all: voters.all }
        }
        _ if sides.is_empty() => Claim::Links { cut: cut_links(cluster) },
        _ => Claim::Split { sides: sides.len() },
    }
}

/// Counts the links between members of which a direction is cut.
pub(super) fn cut_links(cluster: &Cluster) -> usize {
    let cut_to_later = |one: &Node| {
        let later = cluster.members_only().filter(|other| other.id > one.id);
        later.filter(|other| !cluster.are_linked(one.id, other.id)).count()
    };
    cluster.members_only().map(cut_to_later).sum()
}
