//! Runs OmniPaxos with a host that follows its documentation: append, move the messages, read what is decided.

use core_bench::{KEPT_ENTRIES, Proposal, Queues};
use omnipaxos::messages::Message;
use omnipaxos::storage::{Entry, NoSnapshot};
use omnipaxos::util::LogEntry;
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use omnipaxos_storage::memory_storage::MemoryStorage;
use serde::{Deserialize, Serialize};

/// A cluster of OmniPaxos nodes.
pub(crate) struct OmniPaxosCluster {
    nodes: Vec<Node>,
    leader: usize,
    dropped: usize,
    messages: u64,
    outbox: Vec<Message<Command>>,
}

struct Node {
    paxos: OmniPaxos<Command, MemoryStorage<Command>>,
    queues: Queues,
    applied: usize,
    inbox: Vec<Message<Command>>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Command(Proposal);

impl Entry for Command {
    type Snapshot = NoSnapshot;
}

impl core_bench::MeasuredCluster for OmniPaxosCluster {
    fn with_leader(nodes: u8, batch: usize) -> OmniPaxosCluster {
        let members =
            ClusterConfig { configuration_id: 1, nodes: (1..=u64::from(nodes)).collect(), flexible_quorum: None };
        let node = |pid: &u64| {
            let config = ServerConfig {
                pid: *pid,
                // With its own batches, OmniPaxos is faster than with single entries.
                batch_size: batch,
                ..ServerConfig::default()
            };
            let paxos = members.clone().build_for_server(config, MemoryStorage::default());
            Node {
                paxos: paxos.expect("the configuration is sound"),
                queues: Queues::default(),
                applied: 0,
                inbox: Vec::new(),
            }
        };
        let mut cluster = OmniPaxosCluster {
            nodes: members.nodes.iter().map(node).collect(),
            leader: 0,
            dropped: 0,
            messages: 0,
            outbox: Vec::new(),
        };
        cluster.leader = loop {
            match cluster.agreed_leader() {
                Some(leader) => break leader as usize - 1,
                None => cluster.tick(),
            }
        };
        cluster
    }

    fn commit(&mut self, proposals: &[Proposal]) {
        let leader = &mut self.nodes[self.leader];
        let expected = leader.applied + proposals.len();
        if leader.applied >= self.dropped + 2 * KEPT_ENTRIES as usize {
            self.dropped += KEPT_ENTRIES as usize;
            leader.paxos.trim(Some(self.dropped)).expect("all nodes have these entries");
        }
        for proposal in proposals {
            let appended = leader.paxos.append(Command(*proposal));
            appended.expect("the leader accepts proposals");
        }
        self.settle(self.leader);
        self.run();
        assert!(self.nodes.iter().all(|node| node.applied == expected), "every node has applied what was committed");
    }

    fn messages(&self) -> u64 {
        self.messages
    }

    fn digests(&self) -> Vec<u64> {
        self.nodes.iter().map(|node| node.queues.digest()).collect()
    }
}

impl OmniPaxosCluster {
    /// Returns the leader, if all nodes accept entries from the same one.
    fn agreed_leader(&self) -> Option<u64> {
        let (leader, _) = self.nodes[0].paxos.get_current_leader()?;
        let follows = |node: &Node| node.paxos.get_current_leader() == Some((leader, true));
        self.nodes.iter().all(follows).then_some(leader)
    }

    fn tick(&mut self) {
        for position in 0..self.nodes.len() {
            self.nodes[position].paxos.tick();
            self.settle(position);
        }
        self.run();
    }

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
                for message in node.inbox.drain(..) {
                    node.paxos.handle_incoming(message);
                }
                self.settle(position);
            }
        }
    }

    /// Applies the entries that a node has decided, and sends its messages.
    fn settle(&mut self, position: usize) {
        let node = &mut self.nodes[position];
        if node.paxos.get_decided_idx() > node.applied {
            for entry in node.paxos.read_decided_suffix(node.applied).unwrap_or_default() {
                if let LogEntry::Decided(Command(proposal)) = entry {
                    node.queues.apply(&proposal);
                    node.applied += 1;
                }
            }
        }
        node.paxos.take_outgoing_messages(&mut self.outbox);
        if !self.outbox.is_empty() {
            self.messages += self.outbox.len() as u64;
            for message in self.outbox.drain(..) {
                self.nodes[message.get_receiver() as usize - 1].inbox.push(message);
            }
        }
    }
}
