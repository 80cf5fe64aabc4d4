//! Tests that recorded inputs reproduce a node exactly.

use node::record::{Incarnation, Step};
use node::{Node, NodeInput, NodeOutbox};
use raft_core::{Duration, Instant, NodeId};
use test_kit::world::{Unflushed, World};

/// Returns the complete state of a node as text, to compare it.
fn shape(node: &Node, now: Instant) -> String {
    format!("{:?}\n{node:?}", node.describe(now))
}

/// Compares many instants of a busy cluster with crashes, cut links and pauses.
#[test]
fn any_instant_can_be_rebuilt() {
    for seed in 0..8 {
        let mut world = World::new(5, seed);
        world.compact_after = 20;
        world.incarnations = Some(Default::default());
        world.start_all();
        world.wait_for_leader();
        let client = world.client();
        world.answer(client, "create_queue 7");
        let mut seen: Vec<(NodeId, u32, Instant, String, usize)> = Vec::new();
        for turn in 0..60_u64 {
            let id = NodeId(((seed + turn * 7) % 5) as u8 + 1);
            match (seed + turn) % 12 {
                3 if world.running_nodes().len() > 3 => world.crash(id, Unflushed::TornAfter(turn as usize * 9)),
                7 => world.start_all(),
                5 => world.isolate(id),
                6 => world.rejoin(NodeId(((seed + turn.saturating_sub(1) * 7) % 5) as u8 + 1)),
                9 if world.running_nodes().contains(&id) => world.step(id, NodeInput::SetPaused(turn % 24 < 12)),
                _ => {}
            }
            world.submit_if_free(client, &format!("push 1 {turn}"));
            world.run_for(Duration(1_000 * (10 + (seed * 31 + turn * 17) % 90)));
            for id in world.running_nodes() {
                let now = world.now;
                let incarnation = world.incarnation(id);
                let steps = incarnation.steps.len();
                assert_eq!(incarnation.steps_until(now), steps);
                let boot = world.boots(id);
                seen.push((id, boot, now, shape(world.node(id), now), steps));
            }
        }
        let mut compared = 0;
        for (id, boot, at, then, steps) in seen {
            let is_same_boot = world.running_nodes().contains(&id) && world.boots(id) == boot;
            if !is_same_boot {
                continue;
            }
            let incarnation = world.incarnation(id);
            let again = incarnation.replay(steps).unwrap();
            assert_eq!(shape(&again, at), then, "seed {seed}: {id} at {at}, after {steps} steps");
            let saved = again.save();
            let mut loaded = Node::load(&saved).unwrap();
            assert_eq!(loaded.save(), saved);
            assert_eq!(loaded.fingerprint(), again.fingerprint());
            // A restored node behaves like the original.
            for step in &incarnation.steps[steps..] {
                let mut out = NodeOutbox::default();
                match step.clone() {
                    Step::Take(at, input) => loaded.handle_input(at, input, &mut out),
                    Step::Flush => loaded.flush(&mut out),
                }
            }
            assert_eq!(loaded.save(), world.node(id).save(), "seed {seed}: {id} from {at}");
            compared += 1;
        }
        assert!(compared > 60, "seed {seed}: {compared} instants were compared");
    }
}

/// A rebuilt node behaves like the original from then on.
#[test]
fn a_rebuilt_node_continues_like_the_original() {
    let mut world = World::new(3, 1);
    world.incarnations = Some(Default::default());
    world.start_all();
    let leader = world.wait_for_leader();
    let client = world.client();
    world.answer(client, "create_queue 7");
    let middle = world.now;
    for item in 0..20 {
        world.answer(client, &format!("push 1 {item}"));
    }
    let end = world.now;
    let incarnation = world.incarnation(leader).clone();
    let whole = incarnation.replay(incarnation.steps_until(end)).unwrap();
    assert_eq!(shape(&whole, end), shape(world.node(leader), end));
    // An encoded incarnation decodes to the same one.
    let bytes = node::codec::encode(&incarnation);
    let again: Incarnation = node::codec::decode(&bytes).unwrap();
    assert_eq!(again, incarnation);
    // An earlier instant has fewer entries.
    assert!(
        incarnation.replay(incarnation.steps_until(middle)).unwrap().view().last_index() < whole.view().last_index()
    );
}
