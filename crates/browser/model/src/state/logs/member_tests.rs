//! Tests of what the page says and counts while the members change.

use std::assert_matches;

use raft_core::{Change, Configuration, Instant, LogIndex, Member, NodeId, Role, Standing};
use story::cluster::{Cluster, example};
use story::members::*;

use super::commit::why;
use crate::state::ring::availability::availability;

/// Returns five nodes that follow Node 1, with a committed configuration of these voters and future voters.
fn cluster(voters: &[u8], next: &[u8], is_joint: bool) -> Cluster {
    let member = |id| Member {
        id: NodeId(id),
        is_voter: voters.contains(&id),
        goal: if next.contains(&id) { Standing::Voter } else { Standing::Outside },
        address: Vec::new(),
    };
    let members = (1..=9).filter(|id| voters.contains(id) || next.contains(id)).map(member).collect();
    let configuration = Configuration { members, is_joint };
    let mut cluster = example(&[(Role::Follower, 1); 5]);
    for id in (1..=5).map(NodeId) {
        cluster.set(id, |node| {
            let status = node.status.as_mut().unwrap();
            (status.leader, status.configuration) = (Some(NodeId(1)), configuration.clone());
            if id == NodeId(1) {
                status.role = Role::Leader;
            }
        });
    }
    cluster
}

fn crash(cluster: &mut Cluster, nodes: &[u8]) {
    for id in nodes {
        cluster.stopped(NodeId(*id), Instant(0), None);
    }
}

#[test]
fn a_joint_configuration_needs_both_majorities() {
    for (down, is_available) in [([4, 5], false), ([2, 3], false), ([2, 4], true)] {
        let mut joint = cluster(&[1, 2, 3], &[1, 4, 5], true);
        crash(&mut joint, &down);
        assert_eq!(availability(&joint).is_available, is_available, "{down:?}");
        let tags: Vec<&str> = joint.nodes().map(|node| tag(&joint, node)).collect();
        assert_eq!(tags, ["old+new", "old", "old", "new", "new"]);
        assert_eq!(withdrawal(&joint), None);
    }
}

#[test]
fn the_top_line_counts_both_kinds_of_voters() {
    let joint = cluster(&[1, 2, 3], &[1, 2, 3, 4, 5], true);
    assert_eq!(availability(&joint).text, "available: 3 of 3 old and 5 of 5 new run, 2 and 3 needed");
}

#[test]
fn a_learner_does_not_count_and_its_plan_can_be_withdrawn() {
    let mut plan = cluster(&[1, 2, 3], &[1, 2, 3, 4], false);
    assert_eq!(plan.node(NodeId(4)).unwrap().label(), "Node 4, learner, term 1");
    assert_eq!(availability(&plan).text, "available: 3 of 3 run, 2 needed");
    crash(&mut plan, &[4]);
    assert_eq!(progress(&plan, None).unwrap(), "The change waits for Node 4, which has crashed");
    assert_eq!(withdrawal(&plan), Some(Change::of(NodeId(4), Standing::Outside)));
}

#[test]
fn a_removal_waits_for_crashed_voters_only_without_a_majority() {
    let mut plan = cluster(&[1, 2, 3, 4, 5], &[1, 2, 3, 4], false);
    crash(&mut plan, &[4]);
    assert_matches!(change_claim(&plan, None), Some(ChangeClaim::Planned(_)));
    crash(&mut plan, &[3]);
    assert_eq!(change_claim(&plan, None), Some(ChangeClaim::WaitsForDown(NodeId(3))));
}

#[test]
fn a_removed_node_has_not_crashed_and_is_out_only_after_the_commit() {
    let mut three = cluster(&[1, 3, 5], &[1, 3, 5], false);
    crash(&mut three, &[2, 4]);
    assert_eq!(three.node(NodeId(2)).unwrap().label(), "Node 2, removed, term 1");
    assert_eq!(free_number(&three, &|id| id == NodeId(2)), Ok(NodeId(4)));
    assert!(is_safely_out(&three, three.node(NodeId(2)).unwrap()));
    three.set(NodeId(1), |node| node.status.as_mut().unwrap().configuration_index = LogIndex(1));
    assert!(!is_safely_out(&three, three.node(NodeId(2)).unwrap()));
}

#[test]
fn a_node_that_rejoins_does_not_count() {
    let mut three = cluster(&[1, 2, 3], &[1, 2, 3], false);
    crash(&mut three, &[3]);
    three.set(NodeId(2), |node| node.status.as_mut().unwrap().is_rejoining = true);
    assert_eq!(availability(&three).text, "unavailable: 1 of 3 run with their data, 2 needed");
}

#[test]
fn members_that_the_page_does_not_observe_are_not_called_down() {
    let mut wide = cluster(&[1, 2, 7, 8, 9], &[1, 2, 7, 8, 9], false);
    assert_eq!(availability(&wide).text, "2 of 5 run, 3 not shown, 3 needed");
    crash(&mut wide, &[1]);
    wide.set(NodeId(2), |node| node.status.as_mut().unwrap().leader = Some(NodeId(8)));
    assert!(why(&wide, Instant(0), None).unwrap().title.to_string().starts_with("Node 8 leads"));
}
