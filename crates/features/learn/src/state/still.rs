//! Finds the wall in the still of a tile.

use model::state::ring::cuts::Group;
use page_protocol::Still;
use raft_core::NodeId;

/// Reports whether messages pass between two nodes in both directions.
pub fn are_linked(Still(nodes): &Still, one: NodeId, other: NodeId) -> bool {
    let reaches = |from: NodeId, to| !nodes[usize::from(from.0) - 1].cut.contains(&to);
    reaches(one, other) && reaches(other, one)
}

/// Returns the fewest neighbours in the ring that have no working link to any other node.
pub fn wall(still: &Still) -> Option<Group> {
    let count = still.0.len();
    let ids = || (1..=count as u8).map(NodeId);
    let mut groups = (1..=count / 2).flat_map(|length| (1..=count).map(move |first| Group { first, length, count }));
    groups.find(|group| {
        ids().all(|one| ids().all(|other| !group.separates(one, other) || !are_linked(still, one, other)))
    })
}

#[cfg(test)]
mod tests {
    use page_protocol::StillNode;
    use raft_core::Term;

    use super::*;

    fn with_side(side: &[u8]) -> Still {
        let node = |id: u8| StillNode {
            role: None,
            term: Term(1),
            cut: (1..=5).filter(|other| side.contains(other) != side.contains(&id)).map(NodeId).collect(),
            log: Vec::new(),
        };
        Still((1..=5).map(node).collect())
    }

    #[test]
    fn only_neighbours_that_are_cut_off_get_a_wall() {
        let wall_of = |side| wall(&with_side(side)).map(|group| (group.first, group.length));
        assert_eq!(wall_of(&[1, 5]), Some((5, 2)));
        assert_eq!(wall_of(&[1, 2, 3, 5]), Some((4, 1)));
        assert_eq!((wall_of(&[1, 3]), wall_of(&[])), (None, None));
    }
}
