//! Followers replace a leader soon after its connections close, and keep one that is alive.

use raft_core::{AppendEntries, Duration, Feature, Input, LogIndex, Message, NodeId, Options, ReadRound, Rules, Term};

use crate::support::world::World;

/// Returns a cluster of five with its leader, and the term.
fn led(options: Options, seed: u64) -> (World, NodeId, Term) {
    let mut world = World::new(5, Rules::default(), seed);
    (world.options, world.disks_at_once) = (options, true);
    for id in world.members() {
        world.start(id).unwrap();
    }
    world.run(Duration::from_millis(3_000)).unwrap();
    let leader = world.leaders()[0];
    let term = world.core(leader).unwrap().view().term;
    (world, leader, term)
}

fn disconnect(world: &mut World, from: NodeId, nodes: &[NodeId]) {
    for id in nodes {
        world.step(*id, vec![Input::Disconnected(from)]).unwrap();
    }
}

fn others(world: &World, but: NodeId) -> Vec<NodeId> {
    world.members().into_iter().filter(|id| *id != but).collect()
}

/// Crashes the leader. Returns the leaders after this time.
fn leaders_after_crash(world: &mut World, leader: NodeId, ms: u64) -> Vec<NodeId> {
    world.crash(leader, 0);
    let followers = others(world, leader);
    disconnect(world, leader, &followers);
    world.run(Duration::from_millis(ms)).unwrap();
    world.leaders()
}

#[test]
fn an_overtaken_heartbeat_postpones_no_election() {
    let (mut world, leader, term) = led(Options::default(), 1);
    let heartbeat = AppendEntries {
        term,
        prev_log_index: LogIndex::ZERO,
        prev_log_term: Term(0),
        entries: Vec::new(),
        leader_commit: LogIndex::ZERO,
        read_round: ReadRound::NONE,
    };
    let follower = others(&world, leader)[0];
    for (leader_commit, is_heard) in [(LogIndex::ZERO, false), (LogIndex(1), true)] {
        let before = world.core(follower).unwrap().deadline();
        let message = Message::AppendEntries(AppendEntries { leader_commit, ..heartbeat.clone() });
        world
            .step(follower, vec![Input::Receive { from: leader, message }])
            .unwrap();
        assert_eq!(world.core(follower).unwrap().deadline() != before, is_heard);
    }
}

#[test]
fn the_first_follower_takes_over_in_the_next_term() {
    for seed in 0..20 {
        let (mut world, leader, term) = led(Options::default(), seed);
        let first = others(&world, leader)[0];
        assert_eq!(leaders_after_crash(&mut world, leader, 8), [first]);
        assert_eq!(world.core(first).unwrap().view().term, term.next());
    }
}

#[test]
fn priorities_give_the_order_and_a_node_that_is_down_costs_one_turn() {
    let options =
        Options { priorities: vec![(NodeId(3), 100), (NodeId(5), 90), (NodeId(4), 80)], ..Options::default() };
    let (mut world, leader, _) = led(options.clone(), 1);
    assert_eq!(leaders_after_crash(&mut world, leader, 8), [NodeId(5)]);
    let (mut world, leader, _) = led(options, 1);
    world.crash(NodeId(5), 0);
    assert_eq!(leaders_after_crash(&mut world, leader, 23), [NodeId(4)]);
}

#[test]
fn a_minority_of_closed_connections_deposes_nobody() {
    let (mut world, leader, term) = led(Options::default(), 1);
    let followers = others(&world, leader);
    for _ in 0..20 {
        disconnect(&mut world, leader, &followers[..2]);
        disconnect(&mut world, followers[0], &[leader, followers[2], followers[3]]);
        world.run(Duration::from_millis(70)).unwrap();
    }
    assert_eq!(world.leaders(), [leader]);
    assert_eq!(world.core(leader).unwrap().view().term, term);
}

#[test]
fn without_pre_vote_the_followers_wait_for_their_timeouts() {
    let mut options = Options::default();
    options.features = options.features.with(Feature::PreVote, false);
    let (mut world, leader, _) = led(options, 1);
    assert_eq!(leaders_after_crash(&mut world, leader, 90), []);
}
