//! The leader needs a follower for its majority, and this follower needs a snapshot over a link with little bandwidth.

use std::collections::VecDeque;

use raft_core::{Duration, Input, Instant, Message, NodeId, Options, Revision, Rules};

use crate::support::world::{Packet, World};

const NEAR: NodeId = NodeId(1);
const FAR: NodeId = NodeId(3);
const SNAPSHOT_BYTES: usize = 420_000;
/// The link to the far node carries 50 kB/s.
const US_A_BYTE: u64 = 20;
/// The size of a message without its data.
const HEAD_BYTES: u64 = 40;

/// Node 1 has a snapshot, Node 2 is down, and Node 3 has just started with an outdated log.
struct Narrow {
    world: World,
    now: Instant,
    /// The messages to the far node, each with the instant of its arrival.
    queued: VecDeque<(Instant, Packet)>,
    /// The bytes of snapshots that were sent.
    sent: usize,
}

impl Narrow {
    fn new(revision: Revision) -> Narrow {
        let mut world = World::new(3, Rules::default(), 1);
        (world.options, world.disks_at_once, world.compact_after) = (Options::default(), true, 1);
        world.options.set_priority(NEAR, 100);
        for id in world.members() {
            world.start(id).unwrap();
        }
        world.run(Duration::from_millis(1_000)).unwrap();
        world.crash(FAR, 0);
        for bytes in [SNAPSHOT_BYTES, 1, 1, 1] {
            let (ticket, command) = (world.ticket(""), "x".repeat(bytes));
            world.step(NEAR, vec![Input::Propose { ticket, command }]).unwrap();
            world.run(Duration::from_millis(100)).unwrap();
        }
        assert!(world.core(NEAR).unwrap().view().snapshot.unwrap().data.len() > SNAPSHOT_BYTES);
        world.crash(NodeId(2), 0);
        world.run(Duration::from_millis(1_000)).unwrap();
        let now = world.host(NEAR).now;
        world.host(FAR).now = now;
        world.start(FAR).unwrap();
        for core in world.hosts.values_mut().filter_map(|host| host.core.as_mut()) {
            core.set_revision(revision);
        }
        let (queued, sent) = (VecDeque::new(), 0);
        Narrow { world, now, queued, sent }
    }

    /// Runs for this time, or until the near node has committed its whole log in its own term. Returns whether it has.
    fn commits_within(&mut self, ms: u64) -> bool {
        let end = self.now + Duration::from_millis(ms);
        while self.now < end {
            self.now = self.now + Duration::from_millis(10);
            for id in [NEAR, FAR] {
                self.world.host(id).now = self.now;
            }
            while let Some((_, Packet { from, message, .. })) = self.queued.pop_front_if(|(at, _)| *at <= self.now) {
                self.world.step(FAR, vec![Input::Receive { from, message }]).unwrap();
            }
            for id in [NEAR, FAR] {
                if self.world.core(id).unwrap().deadline() <= self.now {
                    self.world.step(id, vec![Input::Tick]).unwrap();
                }
            }
            self.carry_messages();
            let view = self.world.core(NEAR).unwrap().view();
            if view.leader == Some(NEAR) && view.commit_index == view.last_index() {
                return true;
            }
        }
        false
    }

    fn carry_messages(&mut self) {
        while !self.world.network.is_empty() {
            let Some(packet) = self.world.network.pop_front_if(|packet| packet.to == FAR) else {
                self.world.deliver(0).unwrap();
                continue;
            };
            let data = match &packet.message {
                Message::InstallSnapshot(part) => part.data.len(),
                _ => 0,
            };
            self.sent += data;
            let free = self.queued.back().map_or(self.now, |(at, _)| self.now.max(*at));
            let takes = Duration((HEAD_BYTES + data as u64) * US_A_BYTE);
            self.queued.push_back((free + takes, packet));
        }
    }

    fn term(&self) -> u64 {
        self.world.core(NEAR).unwrap().view().term.0
    }
}

#[test]
fn the_leader_stays_while_its_snapshot_fills_the_link() {
    let stays = |revision| {
        let mut narrow = Narrow::new(revision);
        let term = narrow.term();
        narrow.commits_within(10_000) && narrow.term() == term + 1
    };
    assert!(stays(Revision::default()));
    assert!(!stays(Revision::SnapshotsBySize));
}

#[test]
fn a_snapshot_resumes_in_the_next_term() {
    let mut narrow = Narrow::new(Revision::default());
    assert!(!narrow.commits_within(7_000));
    let term = narrow.term();
    // The connection breaks for longer than the leader waits.
    narrow.queued.clear();
    narrow.world.partition(&[FAR]);
    assert!(!narrow.commits_within(4_000));
    narrow.world.cuts.clear();
    narrow.sent = 0;
    assert!(narrow.commits_within(5_000));
    assert!(
        narrow.term() > term && narrow.sent < SNAPSHOT_BYTES / 2,
        "{}",
        narrow.sent
    );
}
