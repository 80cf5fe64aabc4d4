//! Tests that a cluster is judged across rollbacks: everything that was acknowledged in the history in force must be
//! there, and everything that was undone must not.

use std::collections::BTreeSet;

use ftqueue::{Answer, Operation, QueueError, Write};
use netem::LinkSettings;
use node::Node;
use node::record::{Durability, Origin};
use raft_core::{Duration, Instant, NodeId};
use sim::check::{Call, Guarantee};
use sim::checked_run::CheckedRun;
use sim::{Scenario, World};
use test_kit::calls::Teller;
use test_kit::runs::{add_segments, without_faults};
use trace::tape::{TAPE_BYTES_MAX, TapeSegment};
use trace::{ClientEvent, UserAction};

/// The instant to which the cluster is rolled back.
const BACK_TO: Instant = Instant(4_000_000);

fn members() -> Vec<NodeId> {
    (1..=3).map(NodeId).collect()
}

/// Runs and judges three nodes for six seconds. Returns the run and its calls.
fn six_seconds() -> (CheckedRun, Vec<Call>) {
    let scenario = Scenario::drawn(4, without_faults(3, 6, 100));
    let mut world = World::new(&scenario).unwrap();
    world.record_inputs();
    world.run_until(Instant(6_000_000), |_| false).unwrap();
    let mut live = CheckedRun::new(&members(), TAPE_BYTES_MAX);
    add_segments(&mut live, world.take_segments());
    while live.replay_next(&mut |_| ()) {}
    for (at, client, asked) in Teller::default().take(world.history()) {
        live.add_client_event(at, client, asked);
    }
    live.judge_calls(&mut |_| ());
    let judgement = live.report();
    assert_eq!((judgement.unjudged, judgement.violations), (None, Vec::new()));
    assert!(judgement.judged > 400, "{}", judgement.judged);
    (live, world.history().calls().to_vec())
}

fn members_at(live: &CheckedRun, at: Instant) -> Vec<Node> {
    let nodes = live.tape.cluster_at(at).nodes.into_iter();
    nodes.map(|(_, node)| node.expect("all run")).collect()
}

/// A cluster that continues from [`BACK_TO`], with its checkers.
struct Epoch {
    checked_run: CheckedRun,
    branch: World<'static>,
    teller: Teller,
}

impl Epoch {
    fn after(live: &CheckedRun) -> Epoch {
        let mut checked_run = CheckedRun::new(&members(), TAPE_BYTES_MAX);
        let nodes = members_at(live, BACK_TO);
        checked_run.continue_from(live, BACK_TO, &nodes.iter().collect::<Vec<_>>());
        let frames = live.tape.frames_in_flight(BACK_TO);
        Epoch {
            checked_run,
            branch: World::from_tape(&live.tape, BACK_TO, frames, 8, Some(LinkSettings::default())),
            teller: Teller::default(),
        }
    }

    fn run_for(&mut self, ms: u64) {
        let until = self.branch.now() + Duration::from_millis(ms);
        self.branch.run_until(until, |_| false).unwrap();
    }

    /// Carries out some operations, and checks the run.
    fn carry_out(&mut self, operations: &[&str]) {
        for operation in operations {
            self.branch.act(&UserAction::Submit(operation.parse().unwrap())).unwrap();
            self.run_for(800);
        }
        add_segments(&mut self.checked_run, self.branch.take_segments());
        while self.checked_run.replay_next(&mut |_| ()) {}
        for (at, client, asked) in self.teller.take(self.branch.history()) {
            self.checked_run.add_client_event(at, client, asked);
        }
        self.checked_run.judge_calls(&mut |_| ());
    }

    /// Adds a claim of a client that a pop of the first queue returned this item, and checks the run.
    fn claims(&mut self, item: i64) {
        let at = self.branch.now();
        let pop = "pop 1".parse().unwrap();
        self.checked_run.add_client_event(at, 9_000, ClientEvent::Invoked(pop));
        self.checked_run.add_client_event(at, 9_000, ClientEvent::Returned(Ok(Answer::Item(item))));
        self.run_for(1_500);
        add_segments(&mut self.checked_run, self.branch.take_segments());
        while self.checked_run.replay_next(&mut |_| ()) {}
        self.checked_run.judge_calls(&mut |_| ());
    }

    fn broken(&self) -> Option<Guarantee> {
        let judgement = self.checked_run.report();
        assert_eq!(judgement.unjudged, None);
        judgement.violations.first().map(|it| it.guarantee)
    }
}

fn answer_by(call: &Call, at: Instant) -> Option<Result<Answer, QueueError>> {
    let returned = call.returned.filter(|returned| returned.at <= at)?;
    Some(returned.result)
}

#[test]
fn answers_before_and_after_a_rollback_are_judged_together() {
    let (live, calls) = six_seconds();
    let before = calls.iter().filter(|call| answer_by(call, BACK_TO).is_some()).count() as u64;
    let mut epoch = Epoch::after(&live);
    epoch.carry_out(&["push 1 7000001", "pop 1", "top 1", "pop 1", "qsize 1"]);
    assert_eq!(epoch.broken(), None);
    let judged = epoch.checked_run.report().judged;
    // Of the calls in the last half second, only those count that the log of these members has.
    assert!((before - 60 + 5..=before + 5).contains(&judged), "{judged} were judged, of {before} before and 5 after");
}

#[test]
fn an_item_popped_before_a_rollback_cannot_be_popped_again() {
    let (live, calls) = six_seconds();
    let popped = calls.iter().rev().find_map(|call| {
        let is_pop = call.operation == "pop 1".parse().unwrap();
        match answer_by(call, Instant(3_000_000)) {
            Some(Ok(Answer::Item(item))) if is_pop => Some(item),
            _ => None,
        }
    });
    let mut epoch = Epoch::after(&live);
    epoch.claims(popped.expect("an item was popped"));
    assert_eq!(epoch.broken(), Some(Guarantee::Linearizable));
}

#[test]
fn an_item_whose_push_was_undone_cannot_be_popped() {
    let (live, calls) = six_seconds();
    let mut pushed = calls.iter().filter_map(|call| match call.operation {
        Operation::Write(Write::Push { qid, item }) if qid.0 == 1 && call.at > BACK_TO => Some(item),
        _ => None,
    });
    let mut epoch = Epoch::after(&live);
    epoch.claims(pushed.next().expect("an item was pushed"));
    assert_eq!(epoch.broken(), Some(Guarantee::Linearizable));
}

/// Members lack something that was acknowledged in the history in force.
#[test]
fn members_that_start_with_less_than_the_history_in_force_violate_a_guarantee() {
    let (live, _) = six_seconds();
    let mut checked_run = CheckedRun::new(&members(), TAPE_BYTES_MAX);
    let nodes = members_at(&live, BACK_TO);
    checked_run.continue_from(&live, BACK_TO, &nodes.iter().collect::<Vec<_>>());
    for (node, id) in members_at(&live, Instant(2_000_000)).iter().zip(members()) {
        let origin = Origin::State(node.save());
        checked_run.add_segment(id, 2, TapeSegment::Began { origin, at: BACK_TO }).unwrap();
    }
    while checked_run.replay_next(&mut |_| ()) {}
    let violations = checked_run.report().violations;
    assert_eq!(violations.first().map(|it| it.guarantee), Some(Guarantee::RecoveredWhole));
}

/// Undoes a rollback: the earlier epoch is in force again, with what its members have on their disks.
fn undone(at_of: impl Fn(NodeId) -> Instant) -> CheckedRun {
    let (mut live, _) = six_seconds();
    let end = live.tape.reached();
    for id in members() {
        live.tape.end(id, 1, end);
    }
    while live.replay_next(&mut |_| ()) {}
    let mut again = CheckedRun::new(&members(), TAPE_BYTES_MAX);
    assert!(again.resume_after(&live));
    for id in members() {
        let at = at_of(id);
        let node = if at >= end {
            live.tape.disk(id, end).map(|disk| disk.starts_as)
        } else {
            live.tape.cluster_at(at).nodes.into_iter().find(|(of, _)| *of == id).and_then(|(_, node)| node)
        };
        let mut node = node.unwrap();
        let origin = Origin::Disk {
            config: Box::new(node.config_for(2, 5)),
            files: [node.move_to_new_disk(), Vec::new()],
            durability: Durability::Kept,
        };
        again.add_segment(id, 2, TapeSegment::Began { origin, at: end }).unwrap();
    }
    while again.replay_next(&mut |_| ()) {}
    again
}

#[test]
fn an_undone_rollback_is_judged_with_everything_before_it() {
    let mut again = undone(|_| Instant::NEVER);
    again.judge_calls(&mut |_| ());
    let judgement = again.report();
    assert_eq!((judgement.unjudged, judgement.violations), (None, Vec::new()));
    assert!(judgement.judged > 400);
    let again = undone(|id| if id == NodeId(2) { BACK_TO } else { Instant::NEVER });
    let broken: BTreeSet<Guarantee> = again.report().violations.iter().map(|it| it.guarantee).collect();
    assert_eq!(broken, BTreeSet::from([Guarantee::RecoveredWhole]));
}
