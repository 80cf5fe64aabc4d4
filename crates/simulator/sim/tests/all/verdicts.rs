//! Compares the checker of clients' answers with a second judge that shares no code with it ([`plain`]): on an hour in
//! which nodes are killed, and on random histories, right and wrong. Also tests that a page whose recorder is late
//! never reports a false violation.
//!
//! To run the hour: `cargo test --release --package sim --test all verdicts:: -- --ignored --nocapture`

#![allow(clippy::disallowed_methods, reason = "it measures wall time; nothing of a run depends on it")]

use std::assert_matches;
use std::collections::VecDeque;
use std::time::{Duration as WallTime, Instant as Wall};

use ftqueue::{Answer, Operation, QueueError, Write};
use raft_core::{Duration, Instant, NodeId};
use rand::rngs::ChaCha8Rng;
use rand::{Rng, SeedableRng};
use sim::check::{History, Verdict};
use sim::checked_run::{CheckReport, CheckedRun};
use sim::{Fault, FaultSpec, Scenario, UnflushedTail, World};
use test_kit::calls::Teller;
use test_kit::runs::without_faults;
use trace::CallNumber;
use trace::tape::{NodeSegment, TAPE_BYTES_MAX};

use crate::reference_checker::{self, Calls, PlainVerdict};

const NODES: u8 = 5;
/// The usual number of queues.
const QUEUES: u64 = 4;
const CLIENTS: u16 = 16;

/// Draws a run of five nodes with a hundred operations a second, in which nodes are killed all the time, but never more
/// than two are down.
fn kills(seconds: u32, queues: u64) -> Scenario {
    let mut scenario = Scenario::drawn(21, without_faults(NODES, seconds, 100));
    scenario.settings.clients = CLIENTS;
    scenario.settings.clients_are_told = true;
    scenario.settings.queues = queues as u16;
    let mut random = ChaCha8Rng::seed_from_u64(21);
    let mut draw = |below: u64| random.next_u64() % below;
    let end = u64::from(seconds) * 1_000_000;
    let mut faults = Vec::new();
    let mut well_from = [0; NODES as usize];
    let mut at = 1_500_000;
    while at + 3_000_000 < end {
        let down = well_from.iter().filter(|from| **from > at).count();
        let node = draw(u64::from(NODES)) as usize;
        // A node counts as down until it has caught up.
        if down < 2 && well_from[node] <= at {
            let lasts = 100_000 + draw(2_000_000);
            well_from[node] = at + lasts + 300_000;
            let tail = match draw(3) {
                0 => UnflushedTail::Lost,
                1 => UnflushedTail::Torn { per_mille: 500 },
                _ => UnflushedTail::Kept,
            };
            faults.push(Fault {
                at: Instant(at),
                lasts: Duration(lasts),
                what: FaultSpec::Crash { node: NodeId(node as u8 + 1), tail },
            });
        }
        at += draw(3_000_000);
    }
    scenario.faults = faults;
    let mut at = 500_000;
    let mut item = 0;
    scenario.operations.clear();
    while at < end {
        let qid = 1 + draw(queues);
        let count = scenario.operations.len() as u64;
        let operation = match draw(20) {
            _ if count < queues => format!("create_queue {}", count + 1),
            0..=8 => {
                item += 1;
                format!("push {qid} {item}")
            }
            9..=17 => format!("pop {qid}"),
            18 => format!("top {qid}"),
            _ => format!("qsize {qid}"),
        };
        let client = draw(u64::from(CLIENTS)) as u16;
        let operation = operation.parse().unwrap();
        scenario.operations.push((Instant(at), client, operation));
        at += draw(20_000);
    }
    scenario
}

/// What a page's recorder found in a run, and how long its checks of the clients' answers took.
struct Page {
    judgement: CheckReport,
    slowest: WallTime,
    all: WallTime,
}

/// Checks a run like a page, once a second. Client events arrive at once; the inputs of each node arrive `lag` seconds
/// later.
fn watched(scenario: &Scenario, lag: impl Fn(u64, NodeId) -> u64, mut see: impl FnMut(&CheckReport)) -> Page {
    let members: Vec<NodeId> = (1..=NODES).map(NodeId).collect();
    let mut world = World::new(scenario).unwrap();
    world.record_inputs();
    let mut page = CheckedRun::new(&members, TAPE_BYTES_MAX);
    let mut teller = Teller::default();
    let mut on_the_way: Vec<VecDeque<(u64, NodeSegment)>> = members.iter().map(|_| VecDeque::new()).collect();
    let (mut slowest, mut all) = (WallTime::ZERO, WallTime::ZERO);
    let seconds = scenario.settings.duration.0 / 1_000_000;
    for second in 1..=seconds + 30 {
        world.run_until(Instant(second * 1_000_000), |_| false).unwrap();
        for told in world.take_segments() {
            let ways = &mut on_the_way[usize::from(told.node.0) - 1];
            // The segments of one node arrive in their order.
            let last = ways.back().map_or(0, |(at, _)| *at);
            ways.push_back(((second + lag(second, told.node)).max(last), told));
        }
        for way in &mut on_the_way {
            while let Some((_, told)) = way.pop_front_if(|(at, _)| *at <= second || second > seconds + 20) {
                page.add_segment(told.node, told.boot, told.segment).unwrap();
            }
        }
        for (at, client, asked) in teller.take(world.history()) {
            page.add_client_event(at, client, asked);
        }
        while page.replay_next(&mut |_| ()) {}
        let started = Wall::now();
        page.judge_calls(&mut |_| ());
        let took = started.elapsed();
        (slowest, all) = (slowest.max(took), all + took);
        see(&page.report());
    }
    Page { judgement: page.report(), slowest, all }
}

/// Converts the calls for our checker.
fn history(calls: &Calls) -> History {
    let mut happened = Vec::new();
    for (name, asked) in &calls.all {
        happened.push((asked.from, *name, None));
        happened.extend(asked.answer.map(|(at, answer)| (at, *name, Some(answer))));
    }
    happened.sort_by_key(|(order, ..)| *order);
    let mut history = History::default();
    let mut names = std::collections::BTreeMap::new();
    for (order, name, answer) in happened {
        match answer {
            None => {
                let id = history.invoke(0, calls.all[&name].operation.clone(), Instant(order));
                names.insert(name, id);
            }
            Some(answer) => history.answer(names[&name], answer, Instant(order)),
        }
    }
    history
}

/// Falsifies one answer: a late pop returns the item of an early one.
fn falsified(mut calls: Calls) -> Calls {
    let item_of = |call: &reference_checker::Call| match (call.operation.clone(), call.answer?.1) {
        (Operation::Write(Write::Pop { qid }), Ok(Answer::Item(item))) if qid.0 == 1 => Some(item),
        _ => None,
    };
    let pops: Vec<(CallNumber, i64)> =
        calls.all.iter().filter_map(|(name, call)| Some((*name, item_of(call)?))).collect();
    let (early, late) = (pops[pops.len() / 10], pops[pops.len() - pops.len() / 10]);
    if let Some(answer) = calls.all.get_mut(&late.0).and_then(|call| call.answer.as_mut()) {
        answer.1 = Ok(Answer::Item(early.1));
    }
    calls
}

/// Runs a cluster in which nodes are killed, and judges it three times: with the simulator's checker, the page's, and
/// the second judge.
fn judged_by_all(seconds: u32) {
    let scenario = kills(seconds, QUEUES);
    println!("{} kills, {} operations, {seconds} s", scenario.faults.len(), scenario.operations.len());
    let mut calls = Calls::default();
    let started = Wall::now();
    let outcome = sim::run_observed(&scenario, |_| true, |event| calls.add_event(&event));
    println!(
        "the simulator, with its judge: linearizable {:?}, not judged {:?}, broken {:?}; {} answered; {:.1} s",
        outcome.linearizable,
        outcome.unjudged,
        outcome.violation,
        outcome.answered,
        started.elapsed().as_secs_f64()
    );
    let started = Wall::now();
    let plain_verdict = reference_checker::judge(&calls);
    println!(
        "the independent judge: {plain_verdict:?} on {} answers; {:.2} s",
        calls.answered(),
        started.elapsed().as_secs_f64()
    );
    let started = Wall::now();
    let page = watched(&scenario, |second, node| (second / 60 + u64::from(node.0)) % 4, |_| ());
    println!(
        "a page's recorder that lags up to three seconds: {} calls judged up to {}, not judged {:?}, broken {:?}; {:.1} s, of which its judge \
         took {:.2} s, at most {:.1} ms at once",
        page.judgement.judged,
        page.judgement.judged_upto,
        page.judgement.calls_unjudged,
        page.judgement.violations,
        started.elapsed().as_secs_f64(),
        page.all.as_secs_f64(),
        page.slowest.as_secs_f64() * 1_000.0
    );
    assert_eq!((outcome.linearizable, outcome.unjudged, outcome.violation), (Some(true), None, None));
    assert_eq!(plain_verdict, PlainVerdict::Right);
    assert_eq!((page.judgement.unjudged, page.judgement.calls_unjudged), (None, None));
    assert_eq!(page.judgement.violations, Vec::new());
    assert_eq!(page.judgement.judged, page.judgement.returned);
    let wrong = falsified(calls);
    let (started, plain_verdict) = (Wall::now(), reference_checker::judge(&wrong));
    println!(
        "one answer falsified, the independent judge: {plain_verdict:?}; {:.2} s",
        started.elapsed().as_secs_f64()
    );
    let history = history(&wrong);
    let (started, verdict) = (Wall::now(), sim::check::judge(history.calls()));
    println!("one answer falsified, ours, without a log: {verdict:?}; {:.2} s", started.elapsed().as_secs_f64());
    assert_matches!(plain_verdict, PlainVerdict::Wrong(_));
    assert_matches!(verdict, Verdict::Not(_));
}

#[test]
fn a_minute_of_kills_has_the_same_verdict_from_all_judges() {
    judged_by_all(60);
}

#[test]
#[ignore = "takes minutes: cargo xtask test --only long"]
fn an_hour_of_kills_has_the_same_verdict_from_all_judges() {
    judged_by_all(3_600);
}

/// A call in progress, with the queue's answer if it has taken effect.
type Open = (CallNumber, Operation, Option<Result<Answer, QueueError>>);

/// Draws a history of some hundreds of overlapping calls. Some are never answered, and half of the histories have a
/// wrong answer.
fn drawn(seed: u64) -> Calls {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut draw = |below: u64| random.next_u64() % below;
    let mut calls = Calls::default();
    let mut queue = VecDeque::new();
    let mut open: Vec<Open> = Vec::new();
    let (mut pushed, mut order) = (0, 0);
    let (count, at_once, lost) = (20 + draw(300), 2 + draw(6) as usize, draw(2) == 0);
    let mut invoke = |calls: &mut Calls, operation: Operation| {
        order += 1;
        calls.invoke(CallNumber(order), operation);
        CallNumber(order)
    };
    let create: Operation = "create_queue 1".parse().unwrap();
    let made = invoke(&mut calls, create);
    calls.answer(made, Ok(Answer::Qid(ftqueue::QueueId(1))));
    for _ in 0..count {
        while open.len() < at_once {
            let line = match draw(10) {
                0..=3 => {
                    pushed += 1;
                    format!("push 1 {pushed}")
                }
                4..=7 => "pop 1".to_owned(),
                _ => "top 1".to_owned(),
            };
            let operation: Operation = line.parse().unwrap();
            open.push((invoke(&mut calls, operation.clone()), operation, None));
        }
        // Each call takes effect and is answered in separate steps, so the answers can have another order than the
        // effects.
        for _ in 0..2 {
            let position = draw(open.len() as u64) as usize;
            if let (call, _, Some(answer)) = open[position] {
                if !lost || draw(60) > 0 {
                    calls.answer(call, answer);
                }
                open.swap_remove(position);
                break;
            }
            open[position].2 = Some(match open[position].1 {
                Operation::Write(Write::Push { item, .. }) => {
                    queue.push_back(item);
                    Ok(Answer::Pushed)
                }
                Operation::Write(_) => queue.pop_front().map(Answer::Item).ok_or(QueueError::Empty),
                Operation::Read(_) => queue.front().copied().map(Answer::Item).ok_or(QueueError::Empty),
            });
        }
    }
    if draw(2) == 0 {
        let items: Vec<CallNumber> = calls
            .all
            .iter()
            .filter(|(_, call)| matches!(call.answer, Some((_, Ok(Answer::Item(_)) | Err(QueueError::Empty)))))
            .map(|(name, _)| *name)
            .collect();
        if let Some(name) = (!items.is_empty()).then(|| items[draw(items.len() as u64) as usize])
            && let Some((_, answer)) = calls.all.get_mut(&name).and_then(|call| call.answer.as_mut())
        {
            // Mostly an item of about the same time, because that is harder to detect.
            let near = match answer {
                Ok(Answer::Item(item)) => *item - 3 + draw(7) as i64,
                _ => 1 + draw(pushed as u64) as i64,
            };
            *answer = if draw(5) == 0 { Err(QueueError::Empty) } else { Ok(Answer::Item(near.clamp(1, pushed))) };
        }
    }
    calls
}

/// Both judges agree on thousands of histories that are too long for trying all orders.
#[test]
fn two_judges_that_share_no_code_agree() {
    let (mut right, mut wrong, mut open) = (0, 0, 0);
    for seed in 0..sweep::size(60, 1_500) {
        let calls = drawn(seed);
        let plain_verdict = reference_checker::judge(&calls);
        let verdict = sim::check::judge(history(&calls).calls());
        match (&plain_verdict, &verdict) {
            (PlainVerdict::Right, Verdict::Linearizable) => right += 1,
            (PlainVerdict::Wrong(_), Verdict::Not(_)) => wrong += 1,
            (PlainVerdict::Open(_), _) | (_, Verdict::Unknown(_)) => open += 1,
            _ => panic!("seed {seed}: {plain_verdict:?}, and ours: {verdict:?}"),
        }
    }
    println!("{right} right, {wrong} wrong, {open} not known");
    assert!(
        right > sweep::size(20, 500) && wrong > sweep::size(5, 250),
        "{right} right, {wrong} wrong, {open} not known"
    );
    assert!(open < sweep::size(10, 150), "{right} right, {wrong} wrong, {open} not known");
}

/// A page's recorder is late by many seconds, each time with another node, while clients continue and nodes are killed.
/// Then the load stops, and one client pops the remaining items. The recorder never reports a violation, and all that
/// it reports as judged is correct.
#[test]
fn a_late_recorder_never_reports_a_false_violation() {
    // One queue with too many calls for a search through all orders.
    let mut scenario = kills(270, 1);
    // At the end no node is killed, and only one client pops.
    let calm = Instant(230_000_000);
    scenario.faults.retain(|fault| fault.at + fault.lasts < calm);
    scenario.operations.retain(|(at, ..)| *at < calm);
    for turn in 0..300 {
        let at = Instant(calm.0 + 1_000_000 + turn * 100_000);
        scenario.operations.push((at, 0, "pop 1".parse().unwrap()));
    }
    let lag = |second: u64, node: NodeId| {
        let behind = (second / 10) % u64::from(NODES) + 1 == u64::from(node.0);
        if behind { 15 } else { 0 }
    };
    let (mut seconds_behind, mut reports) = (0, Vec::new());
    let page = watched(&scenario, lag, |judgement| {
        seconds_behind += u64::from(judgement.judged < judgement.returned);
        reports.push((judgement.judged, judgement.judged_upto));
        assert_eq!(judgement.violations, Vec::new());
        assert_eq!((&judgement.unjudged, &judgement.calls_unjudged), (&None, &None));
    });
    assert!(seconds_behind > 30, "it was behind for {seconds_behind} s only");
    assert!(reports.is_sorted(), "a judged call stays judged");
    assert_eq!(page.judgement.judged, page.judgement.returned);
}

/// Measures how much time the checks of clients' answers take on a page. Run it with `--ignored --nocapture`, like the
/// hour.
#[test]
#[ignore = "a measurement"]
fn measure_the_checks_of_fifteen_minutes() {
    let page = watched(&kills(900, QUEUES), |_, _| 0, |_| ());
    println!(
        "fifteen minutes at 100 operations a second: {} calls judged; {:.3} s in all, at most {:.1} ms at once",
        page.judgement.judged,
        page.all.as_secs_f64(),
        page.slowest.as_secs_f64() * 1_000.0
    );
}
