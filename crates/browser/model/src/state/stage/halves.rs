//! Chooses the links to cut or repair: for the button *Cut*, and for other partitions.

use raft_core::NodeId;
use story::cluster::Cluster;
use story::diagnosis::works;

/// The new state of the link between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkChange {
    /// One end.
    pub one: NodeId,
    /// The other end.
    pub other: NodeId,
    /// Whether the direction from `one` to `other` is cut.
    pub cuts_there: bool,
    /// Whether the other direction is cut.
    pub cuts_back: bool,
}

/// Returns the changes that cut the leader and too few others off from the rest.
pub fn cut_in_halves(cluster: &Cluster) -> Vec<LinkChange> {
    let voters = cluster.configuration().voters();
    let working: Vec<bool> = voters.map(|id| cluster.node(id).is_none_or(works)).collect();
    divide(cluster, &|one, other, _, leader| {
        let near = near_side(&working, leader);
        near.get(one) == near.get(other)
    })
}

/// Returns the changes that cut every link between nodes that must not reach each other, and repair all others.
///
/// The arguments of `reach` are the places of two voters in the ring, the number of voters, and the leader's place.
pub fn divide(cluster: &Cluster, reach: &dyn Fn(usize, usize, usize, usize) -> bool) -> Vec<LinkChange> {
    let nodes = cluster.members();
    let voters: Vec<NodeId> = cluster.configuration().voters().collect();
    let place_of = |id: NodeId| voters.iter().position(|voter| *voter == id);
    let leader = cluster.leader().and_then(|leader| place_of(leader.id)).unwrap_or(0);
    // Only voters decide which part has a majority. All other nodes stay with the voter before the leader.
    let count = voters.len().max(1);
    let place = |seat: usize| place_of(nodes[seat]).unwrap_or((leader + count - 1) % count);
    changes(cluster, &|one, other| Some(!reach(place(one), place(other), count, leader)))
}

/// Returns the changes that cut or repair links in both directions. For the places of two nodes in the ring, `wanted` returns whether
/// their link must be cut, or `None` to leave it as it is.
pub fn changes(cluster: &Cluster, wanted: &dyn Fn(usize, usize) -> Option<bool>) -> Vec<LinkChange> {
    let (nodes, mut changes) = (cluster.members(), Vec::new());
    for (seat, &one) in nodes.iter().enumerate() {
        for (other_seat, &other) in nodes.iter().enumerate().skip(seat + 1) {
            if let Some(is_cut) = wanted(seat, other_seat)
                && (cluster.is_cut(one, other) != is_cut || cluster.is_cut(other, one) != is_cut)
            {
                changes.push(LinkChange { one, other, cuts_there: is_cut, cuts_back: is_cut });
            }
        }
    }
    changes
}

/// Returns for each voter in the ring whether it is on the leader's side. `works` says which voters run.
///
/// That side is a row of neighbours with at most half of the voters. The far side keeps a running majority wherever that is possible. For
/// example, with one of five nodes down, the leader gets that node or stays alone.
pub fn near_side(works: &[bool], leader: usize) -> Vec<bool> {
    let count = works.len();
    let row = |length: usize, before: usize| {
        Vec::from_iter((0..count).map(|seat| (seat + count + before - leader) % count < length))
    };
    // *You* need the room to the left of the first node, so the wall avoids that gap.
    let usual = row(count / 2, usize::from(count > 3 && (leader == 0 || leader + count / 2 == count)));
    let others = (1..=count / 2).rev().flat_map(|length| (0..length).map(move |before| row(length, before)));
    let leaves_majority = |near: &Vec<bool>| 2 * (0..count).filter(|seat| works[*seat] && !near[*seat]).count() > count;
    [usual.clone()].into_iter().chain(others).find(leaves_majority).unwrap_or(usual)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_far_side_has_a_running_majority_whenever_the_others_are_one() {
        for count in 2..=9 {
            for (bits, leader) in (0..1_u32 << count).flat_map(|bits| (0..count).map(move |leader| (bits, leader))) {
                let works = Vec::from_iter((0..count).map(|seat| bits >> seat & 1 == 1));
                let near = near_side(&works, leader);
                let is_majority = |has: &dyn Fn(usize) -> bool| {
                    2 * (0..count).filter(|seat| works[*seat] && has(*seat)).count() > count
                };
                assert!(near[leader] && !is_majority(&|seat| near[seat]));
                assert_eq!(
                    is_majority(&|seat| !near[seat]),
                    is_majority(&|seat| seat != leader),
                    "{works:?}, {leader}"
                );
            }
        }
    }
}
