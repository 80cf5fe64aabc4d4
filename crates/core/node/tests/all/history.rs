//! Tests that nodes name their history, and that two histories never mix.

use ftqueue::{Answer, HistoryId};
use node::history::{Naming, nonce_in, restored};
use node::protocol::{Reply, Request};
use node::wal::{Identity, Writer};
use node::{Node, NodeInput};
use raft_core::{Duration, EmptyDisk, Features, NodeId, Options, Rules};
use test_kit::world::{Disk, Unflushed, World};

const ONE: NodeId = NodeId(1);
const TWO: NodeId = NodeId(2);
const THREE: NodeId = NodeId(3);

/// Returns a cluster of three whose nodes boot as servers do. None runs yet.
fn servers(seed: u64, is_understood: Option<bool>) -> World {
    let mut world = World::new(3, seed);
    world.options = Options { empty_disk: EmptyDisk::Unknown, ..Options::of(Features::default()) };
    world.naming = is_understood;
    world
}

fn start(world: &mut World, nodes: &[NodeId]) {
    for id in nodes {
        world.start(*id).unwrap();
    }
}

fn fill(world: &mut World, items: impl IntoIterator<Item = i64>) {
    let client = world.client();
    world.answer(client, "create_queue 7");
    for item in items {
        world.answer(client, &format!("push 1 {item}"));
    }
    rest(world);
}

fn rest(world: &mut World) {
    world.run_for(Duration::from_millis(2_000));
}

fn names(world: &World) -> Vec<Option<HistoryId>> {
    let nodes = world.running_nodes().into_iter();
    nodes.map(|id| world.node(id).history()).collect()
}

/// Node 1 has the only copy of a history. The other founders are empty, and found another without hearing it. Returns whether the log of
/// Node 1 is unchanged afterwards, and the others have only their own items.
fn stay_apart(seed: u64, is_understood: Option<bool>, compact_after: u64) -> bool {
    let mut world = servers(seed, is_understood);
    world.compact_after = compact_after;
    start(&mut world, &[ONE, TWO]);
    fill(&mut world, 1..=3);
    let log = world.node(ONE).view().log.to_vec();
    world.crash_all(Unflushed::Kept);
    *world.disk(TWO) = Disk::default();
    start(&mut world, &[TWO, THREE]);
    fill(&mut world, 11..=15);
    start(&mut world, &[ONE]);
    rest(&mut world);
    let stranger = world.node(ONE).view();
    stranger.log == log && stranger.leader.is_none() && world.items(THREE, 1) == [11, 12, 13, 14, 15]
}

/// Node 2 lacks an item, and meets the former disk of Node 3.
#[test]
fn a_replaced_disk_elects_nobody_if_its_successor_was_named() {
    for (names_disks, compact_after) in [(true, 2), (true, 4_096), (false, 4_096)] {
        let mut world = servers(1, Some(true));
        world.compact_after = compact_after;
        start(&mut world, &[ONE, TWO, THREE]);
        fill(&mut world, 1..=3);
        world.crash(THREE, Unflushed::Kept);
        let former = std::mem::take(world.disk(THREE));
        for id in [ONE, TWO] {
            world.step(id, NodeInput::NameDisks(names_disks));
        }
        start(&mut world, &[THREE]);
        rest(&mut world);
        let client = world.client();
        for _ in 0..20 {
            world.answer(client, "push 1 4");
        }
        let saved = Node::load(&world.node(ONE).save()).unwrap();
        assert_eq!((saved.names_disks(), saved.queues().has_disks()), (names_disks, names_disks));
        world.crash(TWO, Unflushed::Kept);
        world.answer(client, "push 1 5");
        world.crash(ONE, Unflushed::Kept);
        world.crash(THREE, Unflushed::Kept);
        *world.disk(THREE) = former;
        start(&mut world, &[TWO, THREE]);
        rest(&mut world);
        assert_eq!(world.leader().is_none(), names_disks);
    }
}

#[test]
fn without_the_rule_for_wiped_disks_a_named_member_still_gets_the_log() {
    let mut world = servers(1, Some(true));
    start(&mut world, &[ONE, TWO, THREE]);
    fill(&mut world, 1..=3);
    for catch_up_after_wipe in [true, false] {
        world.crash(THREE, Unflushed::Kept);
        *world.disk(THREE) = Disk::default();
        for id in [ONE, TWO] {
            world.crash(id, Unflushed::Kept);
            start(&mut world, &[id]);
            world.step(id, NodeInput::NameDisks(true));
        }
        start(&mut world, &[THREE]);
        let rules = Rules { catch_up_after_wipe, ..Rules::default() };
        world.step(THREE, NodeInput::SetRules(rules));
        rest(&mut world);
        assert!(world.node(THREE).queues().has_disks());
        assert_eq!(world.items(THREE, 1), [1, 2, 3]);
    }
}

#[test]
fn a_node_of_an_earlier_history_takes_no_part_and_keeps_its_log() {
    for seed in 0..10 {
        for compact_after in [2, 4_096] {
            assert!(stay_apart(seed, Some(false), compact_after), "seed {seed}");
        }
        assert!(!stay_apart(seed, None, 4_096), "seed {seed} needs no name");
    }
}

/// Returns stopped servers that have the items 1 and 2 from one backup, the name of its history, and a function that restores a node again.
fn restored_servers(nodes: u8, seed: u64) -> (World, HistoryId, impl Fn(&mut World, NodeId)) {
    let mut world = World::new(nodes, seed);
    world.options = servers(seed, None).options;
    world.options.features.pre_vote = seed % 4 < 2;
    (world.naming, world.compact_after) = (Some(false), [2, 4_096][seed as usize % 2]);
    world.start_all();
    fill(&mut world, [1, 2]);
    let (view, name) = (world.node(ONE).view(), world.node(ONE).history().unwrap());
    let (mut snapshot, mut log) = (view.snapshot.cloned(), view.log.to_vec());
    let hard_state = restored::begin(7, snapshot.as_mut(), &mut log);
    let restore = move |world: &mut World, id| {
        let identity = Identity::new(id, &world.members(), node::Epoch::default());
        let disk = world.disk(id);
        *disk = Disk::default();
        Writer::new(identity, 0, 0).whole(snapshot.as_ref(), hard_state, &log, &mut disk.file);
        disk.flushed = disk.file.len();
    };
    world.crash_all(Unflushed::Kept);
    world.members().into_iter().for_each(|id| restore(&mut world, id));
    (world, name, restore)
}

fn push(world: &mut World, items: impl IntoIterator<Item = i64>) {
    let client = world.client();
    for item in items {
        world.answer(client, &format!("push 1 {item}"));
    }
    rest(world);
}

#[test]
fn nodes_that_are_restored_again_found_a_history_that_stays_apart() {
    for seed in 0..12 {
        let (mut world, first, restore) = restored_servers(3, seed);
        start(&mut world, &[ONE, TWO]);
        push(&mut world, [3]);
        let (log, second) = (world.node(ONE).view().log.to_vec(), world.node(ONE).history());
        world.crash_all(Unflushed::Kept);
        restore(&mut world, TWO);
        start(&mut world, &[TWO, THREE]);
        push(&mut world, [11, 12]);
        start(&mut world, &[ONE]);
        rest(&mut world);
        let stranger = world.node(ONE).view();
        assert!(stranger.log == log && stranger.leader.is_none(), "seed {seed}");
        assert_eq!(world.items(THREE, 1), [1, 2, 11, 12], "seed {seed}");
        assert!(second != Some(first) && second != world.node(THREE).history());
    }
}

#[test]
fn a_node_that_is_restored_again_helps_no_candidate_that_is_behind() {
    for seed in 0..12 {
        let (mut world, _, restore) = restored_servers(3, seed);
        world.start_all();
        push(&mut world, [3]);
        world.crash(THREE, Unflushed::Kept);
        push(&mut world, [4]);
        world.crash_all(Unflushed::Kept);
        restore(&mut world, TWO);
        // Without pre-votes, the node leaves the term of its restore meanwhile.
        start(&mut world, &[TWO]);
        rest(&mut world);
        start(&mut world, &[THREE]);
        rest(&mut world);
        assert_eq!(world.leader(), None, "seed {seed}");
        start(&mut world, &[ONE]);
        push(&mut world, [5]);
        assert_eq!(world.items(TWO, 1), [1, 2, 3, 4, 5], "seed {seed}");
    }
}

#[test]
fn a_leader_accepts_no_command_until_the_name_is_committed() {
    let mut world = servers(1, Some(false));
    world.start_all();
    let has_name = |world: &World, id: &NodeId| world.node(*id).view().log.iter().any(|it| nonce_in(it).is_some());
    let first = |world: &World| [ONE, TWO, THREE].into_iter().find(|id| has_name(world, id));
    world.run_until(world.now + Duration::from_millis(5_000), |world| first(world).is_some());
    let leader = first(&world).unwrap();
    let request = world.ask(leader, Request::OpenSession { nonce: 1 });
    assert_eq!((world.reply(request), names(&world)), (Some(Reply::Busy), vec![None; 3]));
    // The name is in flight, and is saved with its messages.
    for id in world.running_nodes() {
        let saved = world.node(id).save();
        let loaded = Node::load(&saved).unwrap();
        assert_eq!(loaded.save(), saved);
        *world.node_mut(id) = loaded;
    }
    fill(&mut world, [1]);
    let name = world.node(leader).history();
    assert!(name.is_some());
    world.crash_all(Unflushed::Lost);
    world.start_all();
    assert_eq!(names(&world), [name; 3], "a node knows the name before any commit");
}

#[test]
fn a_cluster_with_data_gets_its_name_only_when_all_members_can_read_it() {
    let mut world = servers(2, None);
    world.start_all();
    fill(&mut world, [1]);
    let leader = world.wait_for_leader();
    let follower = [ONE, TWO].into_iter().find(|id| *id != leader).unwrap();
    world.crash(follower, Unflushed::Kept);
    let client = world.client();
    for is_understood in [false, true] {
        let naming = Naming { nonce: 9, is_understood };
        world.step(leader, NodeInput::NameHistory(Some(naming)));
        assert_eq!(world.answer(client, "push 1 2"), Answer::Pushed);
        assert_eq!(world.node(leader).history().is_some(), is_understood);
    }
    // The follower has data but no name. It still votes.
    world.crash(leader, Unflushed::Kept);
    start(&mut world, &[follower]);
    assert_eq!(world.answer(client, "qsize 1"), Answer::Size(3));
    rest(&mut world);
    assert_eq!(world.node(follower).history().map(|id| id.nonce), Some(9));
}

/// The founders have not named their history yet, so they have nothing to lose. But one of them has lost its data.
#[test]
fn founders_that_meet_an_earlier_history_wait_for_its_leader() {
    let mut world = servers(3, Some(false));
    start(&mut world, &[ONE, TWO]);
    fill(&mut world, [1]);
    world.crash_all(Unflushed::Kept);
    *world.disk(TWO) = Disk::default();
    world.naming = None;
    start(&mut world, &[TWO, THREE]);
    world.wait_for_leader();
    start(&mut world, &[ONE]);
    rest(&mut world);
    assert_eq!(world.leader(), None);
    assert!(world.node(TWO).view().is_rejoining && world.node(THREE).view().is_rejoining);
}
