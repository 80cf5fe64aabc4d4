//! Tests that a cluster with its logs in memory recovers by itself, from the best copy that answers.

use std::assert_matches;

use ftqueue::Answer;
use node::NodeInput;
use node::protocol::{AdminRequest, Request};
use raft_core::{Change, Duration, EmptyDisk, Features, NodeId, Options, Standing};
use test_kit::world::{Disk, Unflushed, World};

/// Returns a running cluster with the items 1 and 2, and its nodes: the leader is first.
fn filled(nodes: u8, seed: u64) -> (World, Vec<NodeId>) {
    let mut world = World::new(nodes, seed);
    world.options = Options::of(Features::default());
    world.compact_after = [2, 4_096][seed as usize % 2];
    world.start_all();
    world.options.empty_disk = EmptyDisk::InMemory;
    for id in world.members() {
        world.step(id, NodeInput::SetOptions(Box::new(world.options.clone())));
        world.step(id, NodeInput::NameDisks(true));
    }
    call(&mut world, &["create_queue 7", "push 1 1", "push 1 2"]);
    let (mut ids, leader) = (world.members(), world.wait_for_leader());
    ids.sort_by_key(|id| *id != leader);
    (world, ids)
}

fn call(world: &mut World, lines: &[&str]) {
    let client = world.client();
    for line in lines {
        world.answer(client, line);
    }
    world.run_for(Duration::from_millis(1_000));
}

fn kill(world: &mut World, ids: &[NodeId]) {
    for id in ids {
        world.crash(*id, Unflushed::Lost);
        *world.disk(*id) = Disk::default();
    }
}

fn restart(world: &mut World, ids: &[NodeId]) {
    kill(world, ids);
    for id in ids {
        world.start(*id).unwrap();
    }
    world.run_for(Duration::from_millis(6_000));
}

#[test]
fn the_best_of_two_copies_is_kept() {
    for seed in 0..20 {
        let (mut world, ids) = filled(5, seed);
        let (best, behind) = (ids[seed as usize % 4], ids[4]);
        world.isolate(behind);
        call(&mut world, &["push 1 3"]);
        world.rejoin(behind);
        let others: Vec<NodeId> = ids.iter().copied().filter(|id| ![best, behind].contains(id)).collect();
        restart(&mut world, &others);
        call(&mut world, &["push 1 4"]);
        for id in ids {
            assert_eq!(world.items(id, 1), [1, 2, 3, 4], "seed {seed}, {id}");
            assert!(!world.node(id).view().is_rejoining);
        }
    }
}

#[test]
fn the_copy_of_a_learner_is_kept_if_it_is_the_only_one_or_the_best() {
    for (seed, is_only) in (0..20).flat_map(|seed| [(seed, false), (seed, true)]) {
        let (mut world, ids) = filled(4, seed);
        let (behind, learner) = (ids[2], ids[3]);
        let change = Change { goals: vec![(learner, Standing::Learner)], addresses: Vec::new() };
        world.ask(ids[0], Request::Admin(Box::new(AdminRequest::ChangeMembers(change))));
        call(&mut world, &[]);
        assert_eq!(world.node(behind).view().configuration.standing(learner), Standing::Learner);
        world.isolate(behind);
        call(&mut world, &["push 1 3"]);
        world.rejoin(behind);
        restart(&mut world, &ids[..2 + usize::from(is_only)]);
        call(&mut world, &["push 1 4"]);
        for id in ids {
            assert_eq!(world.items(id, 1), [1, 2, 3, 4], "seed {seed}, {id}");
            assert!(!world.node(id).view().is_rejoining);
        }
        assert_ne!(world.leader(), Some(learner));
    }
}

#[test]
fn a_node_that_stays_down_holds_up_no_recovery() {
    for seed in 0..20 {
        let (mut world, ids) = filled(3, seed);
        kill(&mut world, &ids[..1]);
        restart(&mut world, &ids[1..2]);
        call(&mut world, &["push 1 3"]);
        // The second recovery starts from the node that had no data.
        restart(&mut world, &ids[2..]);
        call(&mut world, &["push 1 4"]);
        assert_eq!(world.items(ids[2], 1), [1, 2, 3, 4], "seed {seed}");
    }
}

#[test]
fn a_copy_that_did_not_answer_follows_only_if_it_loses_nothing() {
    for (seed, is_better) in (0..20).flat_map(|seed| [(seed, false), (seed, true)]) {
        let (mut world, ids) = filled(3, seed);
        let (silent, kept) = (ids[0], ids[2]);
        if is_better {
            world.isolate(kept);
            call(&mut world, &["push 1 3"]);
            world.rejoin(kept);
        }
        world.isolate(silent);
        restart(&mut world, &ids[1..2]);
        call(&mut world, &["push 1 9"]);
        world.rejoin(silent);
        world.run_for(Duration::from_millis(6_000));
        assert_eq!(world.items(kept, 1), [1, 2, 9], "seed {seed}");
        let follows = world.node(silent).view().leader.is_some();
        assert_eq!(
            world.items(silent, 1),
            [1, 2, if follows { 9 } else { 3 }][..2 + usize::from(follows || is_better)]
        );
        // A snapshot does not show which entries it has replaced.
        assert!(if is_better { !follows } else { follows || world.compact_after == 2 }, "seed {seed}");
    }
}

#[test]
fn a_cluster_starts_empty_only_if_no_copy_answers() {
    for seed in 0..10 {
        let (mut world, ids) = filled(3, seed);
        restart(&mut world, &ids);
        let client = world.client();
        assert_matches!(world.answer(client, "create_queue 7"), Answer::Qid(_));
        assert_eq!(world.answer(client, "qsize 1"), Answer::Size(0));
    }
}

/// The log names the disk of that process, and its successor has got no other name from a leader.
#[test]
fn a_process_from_before_a_recovery_completes_no_majority_in_the_place_of_its_successor() {
    for seed in 0..20 {
        let (mut world, ids) = filled(3, seed);
        let (kept, behind, replaced) = (ids[0], ids[1], ids[2]);
        restart(&mut world, &[replaced]);
        assert!(world.node(kept).queues().has_disks());
        world.crash(replaced, Unflushed::Kept);
        let former = std::mem::take(world.disk(replaced));
        kill(&mut world, &[behind]);
        world.start(behind).unwrap();
        world.start(replaced).unwrap();
        world.run_for(Duration::from_millis(6_000));
        call(&mut world, &["push 1 3"]);
        world.isolate(behind);
        call(&mut world, &["push 1 4"]);
        assert_eq!(world.items(replaced, 1), [1, 2, 3, 4], "seed {seed}");
        kill(&mut world, &[kept, replaced]);
        *world.disk(replaced) = former;
        world.start(replaced).unwrap();
        world.rejoin(behind);
        world.run_for(Duration::from_millis(6_000));
        assert_eq!(world.leader(), None, "seed {seed}");
    }
}
