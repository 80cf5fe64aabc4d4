//! A cluster raises its limit of queues when it first needs more, and only if all members can.

use ftqueue::{Answer, Command, FIRST_QUEUES_MAX, Label, QueueError, QueueId, Sequence, Write};
use node::protocol::{Reply, Request};
use node::{Node, NodeInput};
use raft_core::{Duration, Machine as _, NodeId, Payload};
use test_kit::world::{Unflushed, World};

const FIRST: u64 = FIRST_QUEUES_MAX as u64;
const SECOND: Duration = Duration::from_millis(1_000);

/// Asks the leader for the queues with these labels, all before the first is committed. Returns the last reply.
fn create(world: &mut World, labels: std::ops::RangeInclusive<u64>) -> Option<Reply> {
    let leader = world.wait_for_leader();
    let opening = world.ask(leader, Request::OpenSession { nonce: *labels.start() + world.now.0 });
    world.run_for(SECOND);
    let Some(Reply::SessionOpened(session)) = world.reply(opening) else {
        panic!("no session was opened");
    };
    let requests = labels.zip(1..).map(|(label, sequence)| Request::Write {
        session,
        sequence: Sequence(sequence),
        write: Write::CreateQueue { label: Label(label as i64) },
    });
    let asked: Vec<_> = requests.map(|request| world.ask(leader, request)).collect();
    world.run_for(SECOND);
    world.reply(*asked.last()?)
}

fn created(qid: u64) -> Option<Reply> {
    Some(Reply::Answered(Ok(Answer::Qid(QueueId(qid)))))
}

/// Returns how many entries of a node's log raise the limit.
fn raises(world: &World, id: NodeId) -> usize {
    let log = world.node(id).view().log.iter();
    log.filter(|entry| entry.payload == Payload::Command(Command::RaiseQueueLimit)).count()
}

fn snapshot_version(world: &World, id: NodeId) -> u8 {
    world.node(id).view().machine.snapshot()[0]
}

#[test]
fn the_limit_is_raised_once_and_no_earlier_than_necessary() {
    let mut world = World::running(3, 1);
    assert_eq!(create(&mut world, 1..=FIRST), created(FIRST));
    let taken = QueueError::LabelTaken { qid: QueueId(5) };
    assert_eq!(create(&mut world, 5..=5), Some(Reply::Answered(Err(taken))));
    assert_eq!((raises(&world, NodeId(1)), snapshot_version(&world, NodeId(1))), (0, 2));
    assert_eq!(create(&mut world, FIRST + 1..=FIRST + 50), created(FIRST + 50));
    assert_eq!(create(&mut world, FIRST + 51..=FIRST + 60), created(FIRST + 60));
    assert_eq!((raises(&world, NodeId(1)), snapshot_version(&world, NodeId(1))), (1, 4));
}

#[test]
fn queues_that_are_not_applied_yet_count() {
    let mut world = World::running(3, 2);
    assert_eq!(create(&mut world, 1..=FIRST + 200), created(FIRST + 200));
    assert_eq!(raises(&world, NodeId(1)), 1);
}

#[test]
fn the_raised_limit_is_in_snapshots() {
    let mut world = World::new(3, 3);
    world.compact_after = 50;
    world.start_all();
    world.wait_for_leader();
    world.crash(NodeId(3), Unflushed::Lost);
    assert_eq!(create(&mut world, 1..=FIRST + 1), created(FIRST + 1));
    // These labels are taken, so only the log grows.
    for _ in 0..3 {
        create(&mut world, 1..=FIRST);
    }
    assert_eq!(raises(&world, NodeId(1)), 0, "a snapshot has replaced the entry");
    world.crash_all(Unflushed::Lost);
    world.start_all();
    for id in world.members() {
        world.step(id, NodeInput::KeepQueueLimit(true));
    }
    assert_eq!(create(&mut world, FIRST + 2..=FIRST + 2), created(FIRST + 2));
    for id in world.members() {
        assert_eq!(world.node(id).queues().queues().len() as u64, FIRST + 2, "{id}");
    }
}

#[test]
fn the_limit_stays_while_a_member_cannot_raise_it() {
    let mut world = World::running(3, 4);
    let leader = world.wait_for_leader();
    world.step(leader, NodeInput::KeepQueueLimit(true));
    let refused = Some(Reply::Answered(Err(QueueError::Full)));
    assert_eq!(create(&mut world, 1..=FIRST + 1), refused);
    world.step(leader, NodeInput::KeepQueueLimit(false));
    assert_eq!(create(&mut world, 7_000..=7_000), created(FIRST + 1));
    // The refused queue does not appear when the log is applied again.
    world.crash_all(Unflushed::Lost);
    world.start_all();
    let client = world.client();
    assert_eq!(world.error(client, &format!("get_qid {}", FIRST + 1)), QueueError::NoSuchLabel);
}

#[test]
fn a_node_that_an_earlier_version_saved_keeps_the_limit() {
    let mut world = World::running(1, 5);
    let keeps = |saved: &[u8]| Node::load(saved).unwrap().keeps_queue_limit();
    let saved = world.node(NodeId(1)).save();
    assert!(!keeps(&saved));
    // Earlier versions ended after the revision, or before it.
    assert!(keeps(&saved[..saved.len() - 2]) && keeps(&saved[..saved.len() - 4]));
    world.step(NodeId(1), NodeInput::KeepQueueLimit(true));
    assert!(keeps(&world.node(NodeId(1)).save()));
}
