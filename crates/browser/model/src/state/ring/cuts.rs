//! How the ring shows the links that are cut: as walls, or as marks on the links.
//!
//! A wall is one curve around neighbours in the ring. With the sides 1 + 3 and 2 + 4 + 5, any such wall would cross an open link. So these
//! cuts are marked link by link, and so is a link that is cut inside a side, or in one direction only.

use raft_core::NodeId;
use story::cluster::{Cluster, Node};
use story::diagnosis::strength;
use story::quorum::Tally;

/// Neighbours in the ring.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Group {
    /// The number of the first, clockwise.
    pub first: usize,
    /// How many they are.
    pub length: usize,
    /// All nodes of the ring.
    pub count: usize,
}

/// The claim that no message passes between some nodes and all others, and that so many voters can take part among them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SideClaim {
    /// The nodes, in ascending order.
    pub nodes: Vec<NodeId>,
    /// The voters that can take part. A node that has crashed makes no majority.
    pub voters: Tally,
    /// The longest row of neighbours among the nodes.
    pub group: Group,
    /// How the ring sets them apart.
    pub border: Border,
}

/// How the ring sets a side apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Border {
    /// It has a wall.
    Wall,
    /// It is the largest side, and all others have walls.
    Open,
    /// Its nodes are no neighbours, so only its links show it.
    Marks,
}

/// The claim that a link is cut, where no wall shows that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CutMark {
    /// No message passes between these nodes.
    Both(NodeId, NodeId),
    /// The messages of the first node do not reach the second one. The other direction is open.
    OneWay(NodeId, NodeId),
}

impl Group {
    /// Reports whether a node is one of these neighbours.
    pub fn has(self, id: NodeId) -> bool {
        (usize::from(id.0) + self.count - self.first) % self.count < self.length
    }

    /// Reports whether a wall around these neighbours stands between two nodes.
    pub fn separates(self, one: NodeId, other: NodeId) -> bool {
        self.has(one) != self.has(other)
    }
}

/// Returns the sides, if the cluster has several.
pub fn sides(cluster: &Cluster) -> Vec<SideClaim> {
    let claim = |nodes: Vec<NodeId>| {
        let groups = groups(cluster, &nodes);
        Some(SideClaim {
            voters: strength(cluster, &nodes),
            group: groups.iter().copied().max_by_key(|group| group.length)?,
            border: if groups.len() == 1 { Border::Wall } else { Border::Marks },
            nodes,
        })
    };
    let mut sides = Vec::from_iter(cluster.sides().into_iter().filter_map(|side| claim(side.nodes)));
    if sides.iter().all(|side| side.border == Border::Wall)
        && let Some(largest) = sides.iter_mut().max_by_key(|side| side.nodes.len())
    {
        largest.border = Border::Open;
    }
    sides
}

/// Returns the neighbours that have a wall around them.
pub fn walls(cluster: &Cluster) -> Vec<Group> {
    let walled = sides(cluster).into_iter().filter(|side| side.border == Border::Wall);
    walled.map(|side| side.group).collect()
}

/// Returns the cuts that none of these walls shows.
pub fn marks(cluster: &Cluster, walls: &[Group]) -> Vec<CutMark> {
    let linked = || cluster.nodes().filter(|node| !node.is_removed()).map(|node| node.id);
    let pairs = linked().flat_map(|one| linked().filter(move |other| *other > one).map(move |other| (one, other)));
    let mark = |(one, other)| match (cluster.is_cut(one, other), cluster.is_cut(other, one)) {
        _ if walls.iter().any(|wall| wall.separates(one, other)) => None,
        (true, true) => Some(CutMark::Both(one, other)),
        (true, false) => Some(CutMark::OneWay(one, other)),
        (false, true) => Some(CutMark::OneWay(other, one)),
        (false, false) => None,
    };
    pairs.filter_map(mark).collect()
}

/// Returns the rows of neighbours among some nodes. A removed node that has stopped reaches nobody, so it does not interrupt a row.
fn groups(cluster: &Cluster, side: &[NodeId]) -> Vec<Group> {
    let is_in_use = |node: &&Node| node.runs() || !node.is_removed();
    let ring = Vec::from_iter(cluster.nodes().filter(is_in_use).map(|node| node.id));
    let (count, at) = (cluster.nodes().count(), |position: usize| ring[position % ring.len()]);
    let has = |position: usize| side.contains(&at(position));
    let firsts = (0..ring.len()).filter(|position| has(*position) && !has(position + ring.len() - 1));
    let group = |position: usize| {
        let last = (position..).take_while(|next| has(*next)).last().unwrap_or(position);
        let (first, last) = (usize::from(at(position).0), usize::from(at(last).0));
        Group { first, length: (last + count - first) % count + 1, count }
    };
    firsts.map(group).collect()
}
