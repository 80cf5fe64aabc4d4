//! Tests runs that are recorded segment by segment: they can be replayed, checked and continued.

use raft_core::{Duration, Instant, NodeId, Role, Rule};
use sim::checked_run::CheckedRun;
use sim::{FaultKinds, Scenario, ScenarioOptions, World};
use test_kit::calls::Teller;
use test_kit::runs::{add_segments, check_steps, members, sized, tape_with};
use trace::tape::{NodeSegment, TAPE_BYTES_MAX, Tape, TapeSegment};
use trace::{RunEvent, RunEventKind, UserAction};

fn scenario(seed: u64, seconds: u32, faults: bool) -> Scenario {
    let options = ScenarioOptions {
        faults: Some(if faults { FaultKinds::all() } else { [].into_iter().collect() }),
        every_fault: faults,
        ..sized(5, seconds, 100)
    };
    Scenario::drawn(seed, options)
}

/// A recorded run, and the states of all nodes at some of its instants.
struct Run {
    tape: Tape,
    seen: Vec<(Instant, Vec<Option<Vec<u8>>>)>,
}

fn run(scenario: &Scenario, bytes_max: usize) -> Run {
    let nodes = scenario.settings.nodes;
    let mut world = World::new(scenario).unwrap();
    world.record_inputs();
    let mut tape = Tape::new(&members(nodes), bytes_max);
    let mut seen = Vec::new();
    let mut events = Vec::new();
    let end = Instant(scenario.settings.duration.0);
    let mut turn = 0_u64;
    while world.now() < end {
        turn += 1;
        let until = world.now() + Duration(1_000 + turn * 7_919 % 90_000);
        world.run_until(until, |_| false).unwrap();
        let saved = members(nodes).into_iter().map(|id| {
            let node = world.nodes().find(|node| node.view().id == id)?;
            Some(node.save())
        });
        seen.push((world.now(), saved.collect()));
        for NodeSegment { node, boot, segment } in world.take_segments() {
            tape.add_segment(node, boot, segment).unwrap();
        }
        while tape.replay_next(&mut events).is_some() {}
    }
    Run { tape, seen }
}

/// Every node of a run with every fault is rebuilt at hundreds of instants, to the last byte of its state.
#[test]
fn any_instant_of_a_run_can_be_rebuilt() {
    for seed in 0..sweep::size(1, 4) {
        let scenario = scenario(seed, 20, true);
        let run = run(&scenario, TAPE_BYTES_MAX);
        assert_eq!(run.tape.kept_from(), Instant(0));
        let mut compared = 0;
        for (at, nodes) in &run.seen {
            let moment = run.tape.cluster_at(*at);
            for ((id, again), then) in moment.nodes.iter().zip(nodes) {
                let again = again.as_ref().map(node::Node::save);
                assert!(again == *then, "seed {seed}: {id} at {at}");
                compared += usize::from(then.is_some());
            }
        }
        assert!(compared > 500, "seed {seed}: {compared}");
        // A part of the run makes another tape, which shows the same instants.
        let (from, until) = (Instant(7_000_000), Instant(9_000_000));
        let mut part = Tape::new(&members(5), TAPE_BYTES_MAX);
        for NodeSegment { node, boot, segment } in run.tape.segments(from, until) {
            part.add_encoded_segment(node, boot, &node::codec::encode(&segment)).unwrap();
        }
        part.start_known_members(&mut Vec::new());
        while part.replay_next(&mut Vec::new()).is_some() {}
        for at in [7_000_001, 7_700_000, 8_999_999].map(Instant) {
            assert_eq!(part.cluster_at(at).hash(), run.tape.cluster_at(at).hash(), "seed {seed} at {at}");
        }
    }
}

/// A full tape drops its oldest data, says from when on it is complete, and keeps to its limit.
#[test]
fn a_tape_keeps_to_its_limit() {
    const BYTES_MAX: usize = 2_000_000;
    let scenario = scenario(3, 60, false);
    let run = run(&scenario, BYTES_MAX);
    assert!(run.tape.kept_from() > Instant(0));
    assert!(run.tape.bytes() < BYTES_MAX * 5 / 4, "{} bytes", run.tape.bytes());
    let (mut before, mut after) = (0, 0);
    for (at, nodes) in &run.seen {
        if *at < run.tape.kept_from() {
            before += 1;
            continue;
        }
        let moment = run.tape.cluster_at(*at);
        let again: Vec<_> = moment.nodes.iter().map(|(_, node)| node.as_ref().map(node::Node::save)).collect();
        assert!(again == *nodes, "at {at}");
        after += 1;
    }
    assert!(before > 10 && after > 10, "{before} before, {after} after");
}

/// Records and checks what happened in a branch since the last call.
fn record(branch: &mut World<'_>, checked_run: &mut CheckedRun, seen: &mut Vec<RunEvent>) {
    seen.extend(branch.take_events());
    check_steps(branch, checked_run, |event| seen.push(event));
}

fn leader(tape: &Tape, at: Instant) -> Option<NodeId> {
    let moment = tape.cluster_at(at);
    let led = moment.nodes.iter().filter_map(|(id, node)| {
        let view = node.as_ref()?.view();
        (view.role == Role::Leader).then_some((view.term, *id))
    });
    led.max().map(|(_, id)| id)
}

/// Creates a branch in which the leader crashes, clients continue, and the leader restarts.
fn branch_of(tape: &Tape, at: Instant, seed: u64) -> (CheckedRun, Vec<RunEvent>) {
    let links = netem::LinkSettings::default();
    let mut branch = World::from_tape(tape, at, tape.frames_in_flight(at), seed, Some(links));
    let mut checked_run = CheckedRun::new(&tape.members().collect::<Vec<_>>(), TAPE_BYTES_MAX);
    let mut seen = Vec::new();
    record(&mut branch, &mut checked_run, &mut seen);
    let leads = leader(tape, at).unwrap();
    branch.act(&UserAction::Crash(leads)).unwrap();
    for item in 0..20 {
        let push = format!("push 1 {item}").parse().unwrap();
        branch.act(&UserAction::Submit(push)).unwrap();
        let until = branch.now() + Duration::from_millis(50);
        branch.run_until(until, |_| false).unwrap();
        record(&mut branch, &mut checked_run, &mut seen);
    }
    branch.act(&UserAction::Start(leads)).unwrap();
    branch.run_until(at + Duration::from_millis(4_000), |_| false).unwrap();
    record(&mut branch, &mut checked_run, &mut seen);
    (checked_run, seen)
}

/// A branch is a run like any other: it elects leaders, answers clients, violates no guarantee, and is the same each
/// time.
#[test]
fn a_run_can_be_continued_from_any_instant() {
    for seed in 0..4 {
        let run = run(&scenario(seed, 12, false), TAPE_BYTES_MAX);
        let at = Instant(9_000_000 + seed * 300_001);
        let before = leader(&run.tape, at).unwrap();
        let (checked_run, seen) = branch_of(&run.tape, at, seed);
        let judgement = checked_run.report();
        assert_eq!(judgement.unjudged, None, "seed {seed}");
        assert_eq!(judgement.violations, Vec::new(), "seed {seed}");
        assert!(judgement.elections > 0, "seed {seed}: no leader was elected");
        assert_eq!(judgement.judged, 20, "seed {seed}: {judgement:?}");
        let end = checked_run.tape.reached();
        assert_ne!(leader(&checked_run.tape, at + Duration::from_millis(900)), Some(before));
        let moment = checked_run.tape.cluster_at(end);
        assert!(moment.nodes.iter().all(|(_, node)| node.is_some()));
        let again = branch_of(&run.tape, at, seed);
        assert_eq!(again.0.tape.cluster_at(end).hash(), moment.hash());
        assert_eq!(again.1.len(), seen.len());
    }
}

/// A member boots with the links as they were changed while it was down.
#[test]
fn a_member_that_was_down_boots_with_the_links_as_they_are() {
    let run = run(&scenario(0, 12, false), TAPE_BYTES_MAX);
    let at = Instant(9_000_000);
    let links = netem::LinkSettings::default();
    let mut branch = World::from_tape(&run.tape, at, run.tape.frames_in_flight(at), 1, Some(links));
    let members: Vec<NodeId> = run.tape.members().collect();
    let (from, to, other) = (members[0], members[1], members[2]);
    let cut = |to: NodeId, cut: bool| {
        let settings = netem::LinkSettings { cut, ..links };
        UserAction::SetLink { from, to, settings }
    };
    for act in [cut(other, true), UserAction::Crash(from), cut(to, true), cut(other, false), UserAction::Start(from)] {
        branch.act(&act).unwrap();
    }
    branch.run_until(at + Duration::from_millis(500), |_| false).unwrap();
    let mut checked_run = CheckedRun::new(&members, TAPE_BYTES_MAX);
    record(&mut branch, &mut checked_run, &mut Vec::new());
    let moment = checked_run.tape.cluster_at(checked_run.tape.reached());
    let node = moment.nodes.iter().find_map(|(id, node)| node.as_ref().filter(|_| *id == from));
    assert_eq!(node.unwrap().cut_outbound(), [to]);
}

/// The checkers find the same violation in a recorded run as in its world.
#[test]
fn a_recorded_run_shows_the_violation_of_its_world() {
    let found = (0..200).find_map(|seed| {
        let scenario = sim::ablations::ordinary(Rule::FullMajority, seed);
        let mut world = World::new(&scenario).ok()?;
        world.record_inputs();
        let end = Instant(scenario.settings.duration.0);
        let expected = world.run_until(end, |_| false).err()?;
        let mut checked_run = CheckedRun::new(&members(scenario.settings.nodes), TAPE_BYTES_MAX);
        add_segments(&mut checked_run, world.take_segments());
        let mut violations = Vec::new();
        while checked_run.replay_next(&mut |event| {
            if let RunEventKind::Violated { text } = event.what {
                violations.push(text);
            }
        }) {}
        (violations.first() == Some(&expected.to_string())).then_some(seed)
    });
    assert!(found.is_some(), "no seed has the same violation in both");
}

/// After a rollback, the tape and the events continue in the next epoch.
#[test]
fn a_run_is_recorded_beyond_its_rollback() {
    let options = ScenarioOptions {
        nodes: Some(3),
        seconds: Some(30),
        faults: Some(FaultKinds::parse("go-back").unwrap()),
        every_fault: true,
        ..ScenarioOptions::default()
    };
    let scenario = Scenario::drawn(1, options);
    let mut tape = Tape::new(&members(3), TAPE_BYTES_MAX);
    let (mut last, mut started) = (Instant(0), 0);
    let outcome = sim::run_recorded(
        &scenario,
        u64::MAX,
        |event| {
            last = last.max(event.at);
            started += usize::from(matches!(event.what, RunEventKind::Started { .. }));
        },
        |segments| {
            for NodeSegment { node, boot, segment } in segments {
                tape.add_segment(node, boot, segment).unwrap();
            }
            while tape.replay_next(&mut Vec::new()).is_some() {}
        },
    );
    assert_eq!(outcome.violation, None);
    assert!(last >= Instant(scenario.settings.duration.0), "recorded up to {last}");
    assert!(started >= 6, "{started} starts");
    let epochs = tape.cluster_at(last).nodes.into_iter().filter_map(|(_, node)| Some(node?.epoch()));
    assert!(epochs.min().unwrap() > node::Epoch::default());
}

/// A node that continues from a saved state keeps its role. The timeline once showed no leader after a rollback,
/// although one still led.
#[test]
fn a_node_that_continues_from_a_state_keeps_its_role() {
    let scenario = scenario(3, 4, false);
    let mut world = World::new(&scenario).unwrap();
    world.run_until(Instant(3_000_000), |_| false).unwrap();
    world.record_inputs();
    let leads = |node: &&node::Node| node.view().role == Role::Leader;
    let (leader, term) = world.nodes().find(leads).map(|node| (node.view().id, node.view().term)).unwrap();
    world.run_until(Instant(3_500_000), |_| false).unwrap();
    let mut checked_run = CheckedRun::new(&members(5), TAPE_BYTES_MAX);
    add_segments(&mut checked_run, world.take_segments());
    let mut all = Vec::new();
    let mut see = |event: RunEvent| all.push(event);
    checked_run.start_known_members(&mut see);
    while checked_run.replay_next(&mut see) {}
    let began = all.iter().filter_map(|event| match &event.what {
        RunEventKind::Started { node, role, recovery, .. } => Some((*node, *role, recovery.hard_state.term)),
        _ => None,
    });
    let lead: Vec<_> = began.filter(|(_, role, _)| *role == Role::Leader).collect();
    assert_eq!(lead, [(leader, Role::Leader, term)]);
    // Exports say so, too.
    let mut trace = Vec::new();
    let mut exporter = trace::export::Format::Chrome.exporter(&mut trace);
    for event in &all {
        exporter.write_event(event).unwrap();
    }
    exporter.finish().unwrap();
    drop(exporter);
    let text = String::from_utf8(trace).unwrap();
    assert!(text.contains(&format!("leader, {term}")), "it begins with its role");
}

/// An observer of a running cluster finds one member after the other, the last one with what was done since the first.
/// Nothing of that was done twice.
#[test]
fn members_that_are_found_one_after_the_other_violate_nothing() {
    const UNTIL: Instant = Instant(10_000_000);
    let scenario = scenario(1, 10, false);
    let mut world = World::new(&scenario).unwrap();
    world.record_inputs();
    world.run_until(UNTIL, |_| false).unwrap();
    let mut tape = tape_with(&members(5), world.take_segments());
    while tape.replay_next(&mut Vec::new()).is_some() {}
    let mut page = CheckedRun::new(&members(5), TAPE_BYTES_MAX);
    let found_at = |id: NodeId| Instant(2_000_000 + 300_000 * u64::from(id.0));
    for id in members(5) {
        let its = |segment: &NodeSegment| segment.node == id;
        add_segments(&mut page, tape.segments(found_at(id), UNTIL).into_iter().filter(its));
    }
    for (at, client, asked) in Teller::default().take(world.history()) {
        if at >= found_at(NodeId(1)) {
            page.add_client_event(at, client, asked);
        }
    }
    while page.replay_next(&mut |_| ()) {}
    page.judge_calls(&mut |_| ());
    let judgement = page.report();
    assert_eq!(judgement.violations, Vec::new());
    assert!(judgement.judged > 300, "{judgement:?}");
}

/// A page may lose contact with a node and find it again later. The node has done more meanwhile than the page knows.
/// The same happens if a container is restarted.
#[test]
fn a_member_that_is_found_again_violates_nothing() {
    const UNTIL: Instant = Instant(10_000_000);
    const LOST: Instant = Instant(4_000_000);
    const FOUND: Instant = Instant(7_000_000);
    let scenario = scenario(1, 10, false);
    let mut world = World::new(&scenario).unwrap();
    world.record_inputs();
    world.run_until(UNTIL, |_| false).unwrap();
    let mut tape = tape_with(&members(5), world.take_segments());
    while tape.replay_next(&mut Vec::new()).is_some() {}
    let mut page = CheckedRun::new(&members(5), TAPE_BYTES_MAX);
    let seen = |from, until, id| {
        let its = tape.segments(from, until).into_iter();
        its.filter(move |segment| segment.node == id)
    };
    for id in members(5).into_iter().filter(|id| *id != NodeId(1)) {
        add_segments(&mut page, seen(Instant(2_000_000), UNTIL, id));
    }
    add_segments(&mut page, seen(Instant(2_000_000), LOST, NodeId(1)));
    page.add_segment(NodeId(1), 1, TapeSegment::Ended { at: LOST }).unwrap();
    for NodeSegment { node, boot, segment } in seen(FOUND, UNTIL, NodeId(1)) {
        page.add_segment(node, boot + 1, segment).unwrap();
    }
    while page.replay_next(&mut |_| ()) {}
    assert_eq!(page.report().violations, Vec::new());
    assert_eq!(page.report().unjudged, None);
}
