//! Runs FTQueue's Raft core with the simplest possible host.

use raft_core::{
    EmptyDisk, Entry, Input, Instant, LogIndex, Machine, Message, NodeId, NodeSettings, Outbox, Raft, Recovered, Role,
    Ticket,
};

use crate::harness::KEPT_ENTRIES;
use crate::workload::{Proposal, Queues};

/// A cluster of FTQueue's cores.
///
/// FTQueue's own hosts get events, and a copy of each entry for their disks. A *bare* cluster has neither, like that of OmniPaxos: its
/// log in memory is its only storage.
pub(crate) struct OurCluster<const IS_BARE: bool> {
    nodes: Vec<Node>,
    leader: usize,
    tickets: u64,
    messages: u64,
    outbox: Outbox<Proposal, ()>,
}

struct Node {
    id: NodeId,
    raft: Raft<Queues>,
    /// The flushed entries, in place of a disk.
    disk: Vec<Entry<Proposal>>,
    inbox: Vec<(NodeId, Message<Proposal>)>,
}

impl Machine for Queues {
    type Command = Proposal;
    type Output = ();

    fn apply(&mut self, _: LogIndex, proposal: &Proposal) {
        Queues::apply(self, proposal);
    }

    fn snapshot(&self) -> Vec<u8> {
        // No node falls so far behind that it needs the queues.
        Vec::new()
    }

    fn restored(&self, _: &[u8]) -> Option<Queues> {
        None
    }

    fn wire_bytes(_: &Proposal) -> usize {
        size_of::<Proposal>()
    }
}

impl<const IS_BARE: bool> crate::harness::MeasuredCluster for OurCluster<IS_BARE> {
    fn with_leader(nodes: u8, _batch: usize) -> Self {
        let members: Vec<NodeId> = (1..=nodes).map(NodeId).collect();
        let mut outbox = Outbox::default();
        let mut node = |id: NodeId| {
            let mut settings = NodeSettings::new(id, members.iter().copied(), id.0.into());
            settings.compact_after = KEPT_ENTRIES;
            settings.empty_disk = EmptyDisk::New;
            settings.reports_events = !IS_BARE;
            let raft = Raft::new(settings, Recovered::default(), Queues::default(), Instant(0), &mut outbox);
            let raft = raft.expect("the settings are sound");
            Node { id, raft, disk: Vec::new(), inbox: Vec::new() }
        };
        let nodes = members.iter().map(|id| node(*id)).collect();
        let mut cluster = OurCluster { nodes, leader: 0, tickets: 0, messages: 0, outbox };
        // The node whose timer expires first becomes the leader, because messages need no time.
        let first =
            (0..cluster.nodes.len()).min_by_key(|position| cluster.nodes[*position].raft.deadline()).unwrap_or(0);
        let at = cluster.nodes[first].raft.deadline();
        let node = &mut cluster.nodes[first];
        node.raft.take(at, Input::Tick, &mut cluster.outbox);
        cluster.settle(first);
        cluster.run();
        assert_eq!(cluster.nodes[first].raft.view().role, Role::Leader, "there was no other candidate");
        cluster.leader = first;
        cluster
    }

    fn commit(&mut self, proposals: &[Proposal]) {
        let leader = &mut self.nodes[self.leader];
        for proposal in proposals {
            self.tickets += 1;
            leader.raft.take(
                Instant(0),
                Input::Propose { ticket: Ticket(self.tickets), command: *proposal },
                &mut self.outbox,
            );
        }
        self.settle(self.leader);
        self.run();
        // Followers learn of the last commit only from the next message of the leader.
        self.send_heartbeat();
    }

    fn messages(&self) -> u64 {
        self.messages
    }

    fn digests(&self) -> Vec<u64> {
        self.nodes.iter().map(|node| node.raft.view().machine.digest()).collect()
    }
}

impl<const IS_BARE: bool> OurCluster<IS_BARE> {
    /// Delivers messages until there are none.
    fn run(&mut self) {
        let mut idle = false;
        while !idle {
            idle = true;
            for position in 0..self.nodes.len() {
                let node = &mut self.nodes[position];
                if node.inbox.is_empty() {
                    continue;
                }
                idle = false;
                for (from, message) in node.inbox.drain(..) {
                    node.raft.take(Instant(0), Input::Receive { from, message }, &mut self.outbox);
                }
                self.settle(position);
            }
        }
    }

    /// Performs the writes of a node and sends its messages, until it has no more.
    fn settle(&mut self, position: usize) {
        let (node, out) = (&mut self.nodes[position], &mut self.outbox);
        loop {
            if IS_BARE && let Some(id) = node.raft.write_all() {
                node.raft.take(Instant(0), Input::Persisted(id), out);
            }
            node.raft.flush(out);
            // A flush requests at most one write. No entry is overwritten, because the leader stays.
            match out.persist.first_mut() {
                Some(persist) => {
                    if persist.snapshot.is_some() {
                        node.disk.clear();
                    }
                    node.disk.append(&mut persist.append);
                    node.raft.take(Instant(0), Input::Persisted(persist.id), out);
                    out.persist.clear();
                }
                None if node.raft.deadline() == Instant(0) => node.raft.take(Instant(0), Input::Tick, out),
                None => break,
            }
        }
        out.events.clear();
        out.outcomes.clear();
        if !out.messages.is_empty() {
            let from = node.id;
            self.messages += out.messages.len() as u64;
            for (to, message) in out.messages.drain(..) {
                self.nodes[usize::from(to.0) - 1].inbox.push((from, message));
            }
        }
    }

    /// Sends a heartbeat if a follower has not applied everything that is committed.
    fn send_heartbeat(&mut self) {
        let behind = |node: &Node, index: LogIndex| node.raft.view().last_applied < index;
        let committed = self.nodes[self.leader].raft.view().commit_index;
        if self.nodes.iter().any(|node| behind(node, committed)) {
            let at = self.nodes[self.leader].raft.deadline();
            self.nodes[self.leader].raft.take(at, Input::Tick, &mut self.outbox);
            self.settle(self.leader);
            self.run();
        }
        assert!(!self.nodes.iter().any(|node| behind(node, committed)), "every node has applied what was committed");
    }
}
