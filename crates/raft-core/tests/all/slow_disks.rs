//! Flushes that take longer than the election timeout (§5.6): on one node, on a minority, on all nodes.
//!
//! Some hosts process messages during a flush, like the simulator's. Others are *deaf* meanwhile, like a Web Worker, and process
//! them only after the flush.

use std::collections::{BTreeMap, BTreeSet};

use crate::support::checker::Violation;
use crate::support::world::{Out, Packet, World};
use raft_core::{
    AppendEntries, AppendOutcome, Duration, Entry, Event, Features, Input, Instant, LogIndex, Message, NodeId, Options,
    Payload, ReadRound, RequestVote, Role, Rules, Term, Timing,
};

const DELAY: Duration = Duration::from_millis(10);
const FAST: Duration = Duration::from_millis(1);

/// A cluster with one clock for all nodes, in which messages and flushes take time.
struct Timed {
    world: World,
    now: Instant,
    /// The duration of a flush on each node's disk. A flush starts when the previous one has finished, and covers everything
    /// that was written by then.
    flush: BTreeMap<NodeId, Duration>,
    /// Whether hosts process no messages and timers during a flush.
    deaf: bool,
    /// The end of each running flush, and the number of writes that it covers.
    done: BTreeMap<NodeId, (Instant, usize)>,
    arriving: Vec<(Instant, Packet)>,
    sent: Vec<(NodeId, Message<String>)>,
    events: Vec<(NodeId, Event)>,
}

impl Timed {
    fn new(size: u8, slow: &[u8], flush: Duration, deaf: bool, seed: u64) -> Timed {
        let mut world = World::new(size, Rules::default(), seed);
        for id in world.members() {
            world.start(id).expect("a new node");
        }
        let flush = world
            .members()
            .into_iter()
            .map(|id| (id, if slow.contains(&id.0) { flush } else { FAST }))
            .collect();
        Timed {
            world,
            now: Instant(0),
            flush,
            deaf,
            done: BTreeMap::new(),
            arriving: Vec::new(),
            sent: Vec::new(),
            events: Vec::new(),
        }
    }

    fn with(mut self, features: Features) -> Timed {
        for core in self.world.hosts.values_mut().filter_map(|host| host.core.as_mut()) {
            core.set_options(Options::of(features));
        }
        self
    }

    /// Records the results of a step, sends its messages and starts its writes.
    fn handle_output(&mut self, id: NodeId, out: Out) {
        self.events.extend(out.events.into_iter().map(|event| (id, event)));
        let sent = self.world.network.drain(..);
        let sent = sent.inspect(|packet| self.sent.push((packet.from, packet.message.clone())));
        self.arriving.extend(sent.map(|packet| (self.now + DELAY, packet)));
        let writes = self.world.hosts[&id].writes.len();
        if writes > 0 && !self.done.contains_key(&id) {
            self.done.insert(id, (self.now + self.flush[&id], writes));
        }
    }

    fn step(&mut self, id: NodeId, input: Input<String>) -> Result<(), Violation> {
        self.step_all(id, vec![input])
    }

    /// Gives a node several inputs and flushes once, as a host does.
    fn step_all(&mut self, id: NodeId, inputs: Vec<Input<String>>) -> Result<(), Violation> {
        self.world.host(id).now = self.now;
        let out = self.world.step(id, inputs)?;
        self.handle_output(id, out);
        Ok(())
    }

    fn is_deaf(&self, id: NodeId) -> bool {
        self.deaf && self.done.contains_key(&id)
    }

    fn deadline(&self, id: NodeId) -> Instant {
        let core = self.world.core(id).filter(|_| !self.is_deaf(id));
        core.map_or(Instant::NEVER, |core| core.deadline())
    }

    /// Returns the time of the next event.
    fn next(&self) -> Instant {
        let writes = self.done.values().map(|(done, _)| *done);
        let arrived = self.arriving.iter().filter(|(_, packet)| !self.is_deaf(packet.to));
        let timers = self.world.members().into_iter().map(|id| self.deadline(id));
        let next = writes.chain(arrived.map(|(at, _)| *at)).chain(timers).min();
        next.unwrap_or(Instant::NEVER).max(self.now)
    }

    /// Runs the events of this instant: first writes finish, then messages arrive, then timers run out.
    fn run_events(&mut self) -> Result<(), Violation> {
        for id in self.world.members() {
            if let Some((_, writes)) = self.done.get(&id).copied().filter(|(done, _)| *done <= self.now) {
                self.done.remove(&id);
                self.world.host(id).now = self.now;
                let out = self.world.complete_writes(id, writes)?;
                self.handle_output(id, out);
            }
        }
        for id in self
            .world
            .members()
            .into_iter()
            .filter(|id| !self.is_deaf(*id))
            .collect::<Vec<_>>()
        {
            let now = self.now;
            let arrived = self
                .arriving
                .extract_if(.., |(at, packet)| *at <= now && packet.to == id);
            let arrived = arrived.map(|(_, Packet { from, message, .. })| Input::Receive { from, message });
            let mut inputs: Vec<_> = arrived.collect();
            if self.deadline(id) <= now {
                inputs.push(Input::Tick);
            }
            if !inputs.is_empty() {
                self.step_all(id, inputs)?;
            }
        }
        Ok(())
    }

    fn run_until(&mut self, millis: u64) {
        let end = Instant(millis * 1000);
        while self.next() <= end {
            self.now = self.next();
            self.run_events()
                .unwrap_or_else(|violation| panic!("{violation} at {}", self.now));
        }
        self.now = end;
    }

    /// Runs, and proposes a command to every leader each 50 ms.
    fn run_with_load(&mut self, until_millis: u64) {
        for millis in (self.now.0 / 1000..until_millis).step_by(50) {
            self.run_until(millis);
            for leader in self.world.leaders() {
                if self.is_deaf(leader) {
                    continue;
                }
                let ticket = self.world.ticket("");
                let command = format!("c{}", ticket.0);
                self.step(leader, Input::Propose { ticket, command })
                    .expect("no violation");
            }
        }
        self.run_until(until_millis);
    }

    fn committed(&self, id: NodeId) -> LogIndex {
        self.world.core(id).expect("all are up").view().commit_index
    }

    fn terms(&self) -> BTreeSet<u64> {
        let led = self.events.iter().filter_map(|(_, event)| match event {
            Event::BecameLeader { term, .. } => Some(term.0),
            _ => None,
        });
        led.collect()
    }
}

const FLUSHES_MS: [u64; 3] = [301, 320, 1_000];

#[test]
fn a_single_node_becomes_leader_with_any_slow_disk() {
    for (flush_ms, deaf) in FLUSHES_MS.into_iter().flat_map(|ms| [(ms, false), (ms, true)]) {
        let mut timed = Timed::new(1, &[1], Duration::from_millis(flush_ms), deaf, 1);
        timed.run_until(300 + 3 * flush_ms);
        assert_eq!(timed.world.leaders(), [NodeId(1)], "{flush_ms} ms, deaf {deaf}");
        assert_eq!(timed.terms().len(), 1, "{flush_ms} ms, deaf {deaf}");
        assert_eq!(timed.committed(NodeId(1)), LogIndex(1), "{flush_ms} ms, deaf {deaf}");
    }
}

#[test]
fn a_candidate_waits_for_its_own_vote_and_then_requests_the_others() {
    for (flush_ms, deaf) in FLUSHES_MS.into_iter().flat_map(|ms| [(ms, false), (ms, true)]) {
        let mut timed = Timed::new(3, &[1], Duration::from_millis(flush_ms), deaf, 1);
        // The others do not become candidates.
        let patient = Timing {
            election_min: Duration::from_millis(20_000),
            election_max: Duration::from_millis(30_000),
            ..Timing::default()
        };
        for id in [2, 3] {
            timed.step(NodeId(id), Input::SetTiming(patient)).expect("no violation");
        }
        timed.step(NodeId(1), Input::Expire).expect("no violation");
        timed.run_until(flush_ms);
        assert_eq!(timed.world.role(NodeId(1)), Some(Role::Candidate));
        timed.run_until(flush_ms + 100);
        assert_eq!(timed.world.leaders(), [NodeId(1)], "{flush_ms} ms, deaf {deaf}");
        assert_eq!(timed.terms(), BTreeSet::from([1]), "{flush_ms} ms, deaf {deaf}");
    }
}

/// Checks that a majority of fast disks elects a leader and commits, and that the slow disks catch up.
fn check_slow(size: u8, slow: &[u8]) {
    for (flush_ms, deaf) in FLUSHES_MS.into_iter().flat_map(|ms| [(ms, false), (ms, true)]) {
        for seed in 0..2 {
            let case = format!("{slow:?} of {size} with {flush_ms} ms, deaf {deaf}, seed {seed}");
            let mut timed = Timed::new(size, slow, Duration::from_millis(flush_ms), deaf, seed);
            // The nodes with slow disks become candidates first.
            for id in slow {
                timed.step(NodeId(*id), Input::Expire).expect("no violation");
            }
            timed.run_with_load(6_000);
            let elected = timed.terms();
            assert!(!elected.is_empty(), "{case}: no leader was elected");
            let committed = timed.committed(NodeId(size));
            assert!(committed > LogIndex(60), "{case}: only {committed} are committed");
            // The slow nodes acknowledge everything, and do not depose the leader.
            timed.run_until(8_000 + 2 * flush_ms);
            let last = timed.committed(NodeId(size));
            for id in timed.world.members() {
                assert_eq!(timed.committed(id), last, "{case}: {id}");
                let durable = timed.world.core(id).expect("up").view().durable_index;
                assert_eq!(durable, last, "{case}: {id}");
            }
            let leader = timed.world.leaders();
            let leader = timed.world.core(leader[0]).expect("up").view();
            assert!(
                leader.progress.iter().all(|follower| follower.match_index == last),
                "{case}"
            );
            assert!(elected.len() <= 8, "{case}: leaders of the terms {elected:?}");
        }
    }
}

#[test]
fn one_slow_disk_of_three_delays_no_commit() {
    check_slow(3, &[1]);
}

#[test]
fn a_minority_of_slow_disks_delays_no_commit() {
    check_slow(5, &[1, 2]);
}

#[test]
fn flushes_longer_than_the_timers_break_nothing_and_every_node_reports_them() {
    for (flush_ms, deaf) in [(320, false), (320, true), (1_000, false), (1_000, true)] {
        let flush = Duration::from_millis(flush_ms);
        let mut timed = Timed::new(3, &[1, 2, 3], flush, deaf, 1);
        timed.run_with_load(20_000);
        for id in timed.world.members() {
            let reported = |event: &(NodeId, Event)| match event {
                (of, Event::WriteOutlastedTimeout { took, .. }) => *of == id && *took >= flush,
                _ => false,
            };
            assert!(timed.events.iter().any(reported), "{id} with {flush_ms} ms");
            let view = timed.world.core(id).expect("up").view();
            assert!(view.last_write_took >= flush, "{id} with {flush_ms} ms");
        }
    }
}

/// Sends an append to a follower whose host is deaf while it writes for 320 ms. Then the host reports the finished write and gives
/// the input `then`, in one step.
fn after_a_slow_append(then: Input<String>) -> (World, Out) {
    let [leader, follower] = [NodeId(1), NodeId(2)];
    let mut world = World::new(3, Rules::default(), 1);
    world.start(follower).expect("a new node");
    let append = AppendEntries {
        term: Term(1),
        prev_log_index: LogIndex(0),
        prev_log_term: Term(0),
        entries: vec![Entry { term: Term(1), payload: Payload::NoOp }],
        leader_commit: LogIndex(0),
        read_round: ReadRound(0),
    };
    let append = Input::Receive { from: leader, message: Message::AppendEntries(append) };
    let out = world.step(follower, vec![append]).expect("no violation");
    assert_eq!(out.messages, [], "nothing is durable yet");
    let write = out.persist[0].clone();
    let host = world.host(follower);
    host.now = host.now + Duration::from_millis(320);
    let done = Input::Persisted(write.id);
    let out = world.step(follower, vec![done, then]).expect("no violation");
    (world, out)
}

fn acknowledges_the_append(out: &Out) -> bool {
    out.messages.iter().any(|(to, message)| match message {
        Message::AppendEntriesReply(reply) => {
            let matched = AppendOutcome::Matched { match_index: LogIndex(1) };
            (*to, reply.term, reply.outcome) == (NodeId(1), Term(1), matched)
        }
        _ => false,
    })
}

#[test]
fn a_follower_does_not_time_out_because_its_host_was_deaf_during_a_write() {
    let (world, out) = after_a_slow_append(Input::Tick);
    assert!(acknowledges_the_append(&out), "{out:?}");
    let core = world.core(NodeId(2)).expect("up");
    assert_eq!((core.view().role, core.view().term), (Role::Follower, Term(1)));
    assert!(core.deadline() > world.hosts[&NodeId(2)].now);
}

#[test]
fn a_durable_acknowledgement_is_sent_although_the_term_changes_in_the_same_step() {
    let request = RequestVote { term: Term(2), last_log_index: LogIndex(1), last_log_term: Term(1) };
    let (world, out) = after_a_slow_append(Input::Receive { from: NodeId(3), message: Message::RequestVote(request) });
    assert!(acknowledges_the_append(&out), "{out:?}");
    let view = world.core(NodeId(2)).expect("up").view();
    assert_eq!((view.term, view.voted_for), (Term(2), Some(NodeId(3))));
    // The new vote is not durable yet, and is not sent.
    assert_eq!(out.messages.len(), 1);
}

#[test]
fn a_vote_that_is_not_durable_when_the_term_changes_is_never_sent() {
    let mut timed = Timed::new(3, &[2], Duration::from_millis(320), false, 1);
    timed.step(NodeId(1), Input::Expire).expect("no violation");
    timed.run_until(50); // Node 2 writes its vote for node 1.
    assert_eq!(
        timed.world.core(NodeId(2)).expect("up").view().voted_for,
        Some(NodeId(1))
    );
    timed.world.crash(NodeId(1), 0);
    timed.step(NodeId(3), Input::Expire).expect("no violation");
    timed.step(NodeId(3), Input::Expire).expect("no violation");
    timed.run_until(1_000);
    let granted = timed.sent.iter().filter_map(|(from, message)| match message {
        Message::RequestVoteReply(reply) if *from == NodeId(2) && reply.granted => Some(reply.term.0),
        _ => None,
    });
    assert!(
        granted.clone().all(|term| term > 1),
        "{:?}",
        granted.collect::<Vec<_>>()
    );
}

#[test]
fn stretched_timeouts_elect_and_keep_a_leader_although_all_flushes_outlast_the_timers() {
    for (seed, deaf) in (0..6).flat_map(|seed| [(seed << 8, false), (seed << 8, true)]) {
        let slow = || Timed::new(3, &[1, 2, 3], Duration::from_millis(320), deaf, seed);
        let mut fixed = slow().with(Features { stretch_timeouts: false, ..Features::default() });
        fixed.run_until(5_000);
        assert_eq!(fixed.committed(NodeId(1)), LogIndex::ZERO, "seed {seed}, deaf {deaf}");

        let mut timed = slow().with(Features::default());
        // The factor falls while nothing is written, so the load meets short timeouts again.
        timed.run_until(40_000);
        timed.run_with_load(43_000);
        assert_eq!(timed.terms().len(), 1, "seed {seed}, deaf {deaf}");
        assert!(timed.committed(NodeId(1)) > LogIndex(3), "seed {seed}, deaf {deaf}");
    }
}

#[test]
fn timeouts_stretch_at_most_tenfold() {
    let mut timed = Timed::new(3, &[1, 2, 3], Duration::from_millis(2_900), false, 1).with(Features::default());
    timed.run_until(60_000);
    let timeouts = timed.events.iter().filter_map(|(_, event)| match event {
        Event::ElectionTimerSet { timeout } => Some(timeout.0 / 1000),
        _ => None,
    });
    assert!((2_000..=3_000).contains(&timeouts.max().unwrap()));
}

#[test]
fn followers_that_wake_before_their_leader_wait_for_it() {
    for stretch_timeouts in [true, false] {
        let mut timed = Timed::new(3, &[], FAST, true, 1).with(Features { stretch_timeouts, ..Features::default() });
        timed.run_until(1_000);
        timed.arriving.clear();
        // The machine stands still for half a second, and then runs one node after the other.
        let mut nodes = timed.world.members();
        nodes.sort_by_key(|id| timed.world.role(*id));
        for (id, wakes_ms) in nodes.into_iter().zip([1_500, 1_515, 1_600]) {
            timed.done.insert(id, (Instant(wakes_ms * 1000), 0));
        }
        timed.run_until(3_000);
        assert_eq!(timed.terms().len() == 1, stretch_timeouts);
    }
}
