//! Tests of how the cluster follows the reports of its nodes.

use netem::Fate;
use node::protocol::{
    LogPatch, MessageAction, MessageId, MessageSummary, NodeEvent, QueuesSummary, Recovery, Report, Status, Storage,
};
use raft_core::{Duration, Entry, Event, HardState, Instant, LogIndex, NodeId, Payload, Role, Term};

use super::example::status;
use super::*;
use crate::flights::MESSAGES_MAX;

const ONE: NodeId = NodeId(1);
const TWO: NodeId = NodeId(2);

fn ms(ms: u64) -> Instant {
    Instant(ms * 1_000)
}

fn three() -> Cluster {
    let mut cluster = Cluster::new([ONE, TWO, NodeId(3)]);
    for id in [ONE, TWO] {
        cluster.starting(id, 1);
        let recovery = Recovery {
            hard_state: HardState::default(),
            snapshot_index: LogIndex(0),
            last_index: LogIndex(0),
            bytes: 0,
            dropped_bytes: 0,
            wall_ms: 1.0,
        };
        cluster.booted(id, Storage::Opfs, recovery);
    }
    cluster
}

fn report(now: Instant, status: Status, events: Vec<(Instant, NodeEvent)>, log: Option<LogPatch>) -> Report {
    Report { now, status, events, log, queues: Some(QueuesSummary::default()) }
}

fn report_events(cluster: &mut Cluster, id: NodeId, at: Instant, events: Vec<NodeEvent>) {
    let events = events.into_iter().map(|event| (at, event)).collect();
    cluster.report(id, report(at, status(Role::Follower, 0, 0, 0), events, None));
}

fn name(number: u64) -> MessageId {
    MessageId { from: ONE, boot: 1, number }
}

fn sent(number: u64, summary: MessageSummary, fate: Fate) -> NodeEvent {
    NodeEvent::Sent { message: name(number), to: TWO, summary, fate }
}

fn arrives(at: Instant) -> Fate {
    Fate::Arrives { at_us: at.0, again_at_us: None }
}

fn vote() -> MessageSummary {
    MessageSummary::RequestVote { term: Term(1), last_log_index: LogIndex(0), last_log_term: Term(0) }
}

fn entry(term: u64) -> Entry<Command> {
    Entry { term: Term(term), payload: Payload::NoOp }
}

#[test]
fn what_a_snapshot_stands_for_is_dropped_from_the_log() {
    let mut cluster = three();
    let mut change = |snapshot: u64, from: u64, terms: &[u64]| {
        let patch = (!terms.is_empty())
            .then(|| LogPatch { from: LogIndex(from), entries: terms.iter().copied().map(entry).collect() });
        let state = Status { snapshot_index: LogIndex(snapshot), ..status(Role::Follower, 9, 0, 0) };
        cluster.report(ONE, report(ms(1), state, Vec::new(), patch));
        let node = cluster.nodes().next().expect("the first node");
        let terms: Vec<u64> = node.log.iter().map(|entry| entry.term.0).collect();
        (node.snapshot_index.0, terms, node.last_index().0)
    };
    assert_eq!(change(0, 1, &[1, 1, 2, 2]), (0, vec![1, 1, 2, 2], 4));
    assert_eq!(change(2, 0, &[]), (2, vec![2, 2], 4), "compacted");
    assert_eq!(change(3, 5, &[3]), (3, vec![2, 3], 5), "compacted, and appended to");
    assert_eq!(change(3, 5, &[4, 4]), (3, vec![2, 4, 4], 6), "a conflict behind it");
    assert_eq!(change(20, 21, &[5]), (20, vec![5], 21), "a snapshot was installed, far ahead");
    assert_eq!(change(30, 31, &[]), (30, vec![], 30), "and another, with nothing behind it");
}

#[test]
fn the_log_follows_its_patches() {
    let mut cluster = three();
    let patch = |from, terms: &[u64]| {
        Some(LogPatch { from: LogIndex(from), entries: terms.iter().copied().map(entry).collect() })
    };
    let mut now = 0;
    let mut terms_after = |log| {
        now += 1;
        cluster.report(ONE, report(ms(now), status(Role::Follower, 2, 0, 0), Vec::new(), log));
        cluster.node(ONE).map(|node| node.log.iter().map(|entry| entry.term.0).collect::<Vec<_>>()).unwrap_or_default()
    };
    assert_eq!(terms_after(patch(1, &[1, 1, 1])), [1, 1, 1]);
    assert_eq!(terms_after(patch(3, &[2, 2])), [1, 1, 2, 2]);
    assert_eq!(terms_after(None), [1, 1, 2, 2]);
    assert_eq!(terms_after(patch(2, &[])), [1]);
}

#[test]
fn while_time_runs_a_message_counts_for_a_second_after_its_flight() {
    let mut cluster = three();
    report_events(&mut cluster, ONE, ms(10), vec![sent(1, vote(), arrives(ms(30)))]);
    let flights = &cluster.flights;
    assert_eq!(flights.at(ms(20)).to_string(), "1 message in flight");
    assert_eq!(flights.at(ms(100)).to_string(), "no messages in flight");
    assert_eq!(flights.lately(ms(100)).to_string(), "1 message in the last second");
    assert_eq!(flights.lately(ms(1_100)).to_string(), "no messages in the last second");
}

#[test]
fn a_message_is_found_by_any_instant_of_its_flight() {
    let mut cluster = three();
    let flies = sent(1, vote(), arrives(ms(30)));
    let lost = sent(2, vote(), Fate::Lost);
    cluster.report(ONE, report(ms(12), status(Role::Candidate, 1, 0, 0), vec![(ms(10), flies), (ms(12), lost)], None));
    let at = |at: u64| -> Vec<(u64, bool)> {
        let flights = cluster.flights.between(ms(at), ms(at));
        flights.map(|flight| (flight.id.number, flight.arrives)).collect()
    };
    assert_eq!(at(9), []);
    assert_eq!(at(20), [(1, true), (2, false)]);
    assert_eq!(at(31), [(2, false)], "one that is lost seems to fly as long as others do");
}

/// A held message stays in flight until it is released. Its flight time must not affect how lost messages are drawn.
#[test]
fn a_message_that_is_held_is_on_its_way_until_it_is_released() {
    let mut cluster = three();
    let altered = |action| NodeEvent::Altered { message: name(1), action };
    report_events(&mut cluster, ONE, ms(10), vec![sent(1, vote(), arrives(ms(30)))]);
    report_events(&mut cluster, TWO, ms(15), vec![altered(MessageAction::Hold)]);
    report_events(&mut cluster, ONE, ms(16), vec![sent(2, vote(), Fate::Lost)]);
    let at = |cluster: &Cluster, at: u64| -> Vec<u64> {
        let flights = cluster.flights.between(ms(at), ms(at));
        flights.map(|flight| flight.id.number).collect()
    };
    assert_eq!(at(&cluster, 20), [1, 2]);
    assert_eq!(at(&cluster, 1_000), [1], "the lost message is gone");
    report_events(&mut cluster, TWO, ms(1_001), vec![altered(MessageAction::Release)]);
    assert_eq!(at(&cluster, 1_002), [0_u64; 0]);
}

#[test]
fn what_is_on_its_way_to_a_node_that_crashes_does_not_arrive() {
    let mut cluster = three();
    cluster.report(
        ONE,
        report(ms(10), status(Role::Candidate, 1, 0, 0), vec![(ms(10), sent(1, vote(), arrives(ms(30))))], None),
    );
    cluster.stopped(TWO, ms(20), None);
    assert!(cluster.flights.between(ms(25), ms(25)).all(|flight| !flight.arrives));
}

#[test]
fn old_messages_are_let_go() {
    let mut cluster = three();
    let events =
        (0..MESSAGES_MAX as u64 + 10).map(|number| (ms(number), sent(number, vote(), arrives(ms(number + 5)))));
    cluster.report(ONE, report(ms(1), status(Role::Candidate, 1, 0, 0), events.collect(), None));
    assert_eq!(cluster.flights.between(ms(0), Instant::NEVER).count(), MESSAGES_MAX);
}

/// The core's events about its writes show that disks are too slow for the timers. A single slow flush is not reported.
#[test]
fn disks_that_are_too_slow_for_the_timers_are_told_of_while_they_are() {
    let mut cluster = three();
    let flushed = |took_ms: u64| {
        let done = Event::PersistCompleted { sequence: 1, durable_index: LogIndex(1) };
        let outlasted = Event::WriteOutlastedTimeout { sequence: 1, took: Duration::from_millis(took_ms) };
        let slow = (took_ms >= 150).then_some(NodeEvent::Raft(outlasted));
        [Some(NodeEvent::Raft(done)), slow].into_iter().flatten().collect::<Vec<_>>()
    };
    let shortest = Duration::from_millis(150);
    report_events(&mut cluster, ONE, ms(100), flushed(160));
    assert_eq!(cluster.standstill(ms(9_000), shortest), None, "two of three are quick");
    report_events(&mut cluster, TWO, ms(1_000), flushed(200));
    assert_eq!(cluster.standstill(ms(1_900), shortest), None, "perhaps a single slow flush");
    report_events(&mut cluster, ONE, ms(1_950), flushed(170));
    let slow = cluster.standstill(ms(2_000), shortest).expect("two of three are slow, for a second");
    assert_eq!((slow.nodes, slow.took), (2, Duration::from_millis(200)));
    assert!(slow.to_string().contains("2 of 3 nodes"), "{slow}");
    report_events(&mut cluster, TWO, ms(2_100), flushed(3));
    assert_eq!(cluster.standstill(ms(9_000), shortest), None, "it is over");
    report_events(&mut cluster, TWO, ms(10_000), flushed(200));
    cluster.stopped(TWO, ms(10_500), None);
    assert_eq!(cluster.standstill(ms(20_000), shortest), None, "a node that is down is not slow");
}

/// When a person slowed time down, old reports that were still waiting triggered the warning at once, with the advice
/// to slow time down.
#[test]
fn what_was_said_of_disks_before_a_change_says_nothing_of_what_is_after_it() {
    let mut cluster = three();
    let shortest = Duration::from_millis(10);
    let flushed = || {
        let done = Event::PersistCompleted { sequence: 1, durable_index: LogIndex(1) };
        let outlasted = Event::WriteOutlastedTimeout { sequence: 1, took: Duration::from_millis(120) };
        vec![NodeEvent::Raft(done), NodeEvent::Raft(outlasted)]
    };
    for at in [1_000, 2_500] {
        report_events(&mut cluster, ONE, ms(at), flushed());
        report_events(&mut cluster, TWO, ms(at), flushed());
    }
    assert!(cluster.standstill(ms(2_500), shortest).is_some());
    cluster.forget_slow_disks(ms(5_000));
    for (node, at) in [(ONE, 3_800), (TWO, 3_900), (ONE, 4_990), (TWO, 5_400)] {
        report_events(&mut cluster, node, ms(at), flushed());
        assert_eq!(cluster.standstill(ms(9_000), shortest), None, "reported at {at} ms");
    }
    for (node, at) in [(ONE, 6_000), (TWO, 6_100), (ONE, 7_100)] {
        report_events(&mut cluster, node, ms(at), flushed());
    }
    assert!(cluster.standstill(ms(7_100), shortest).is_some(), "if the disks are still slow, there is a warning");
}
