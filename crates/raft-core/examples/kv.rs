//! A replicated key-value store of three nodes, with a crash, a read and a snapshot.
//!
//! Run it with `cargo run --example kv`. This program is the *host* of the nodes: it gives them a clock, a network and disks. All three are
//! simulated here. A real host has the same loop, with sockets and files. A copy of this file also needs `cargo add postcard --features alloc`.

use std::collections::{BTreeMap, VecDeque};

use raft_core::{
    Duration, EmptyDisk, Input, Instant, LogIndex, Machine, NodeId, NodeSettings, Outbox, Outcome, Raft, Recovered,
    Ticket,
};

const NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

/// The command: a key and its new value. If it is applied twice in a row, the result is the same, so a client may send it again.
type Put = (String, String);

/// The state that every node has a copy of.
#[derive(Default)]
struct Store(BTreeMap<String, String>);

impl Machine for Store {
    type Command = Put;
    type Output = ();

    fn apply(&mut self, _: LogIndex, (key, value): &Put) {
        self.0.insert(key.clone(), value.clone());
    }

    fn snapshot(&self) -> Vec<u8> {
        postcard::to_allocvec(&self.0).expect("strings can be serialized")
    }

    fn restored(&self, snapshot: &[u8]) -> Option<Store> {
        postcard::from_bytes(snapshot).ok().map(Store)
    }

    fn wire_bytes((key, value): &Put) -> usize {
        key.len() + value.len()
    }
}

#[derive(Default)]
struct Cluster {
    now: Instant,
    /// The nodes that run.
    nodes: BTreeMap<NodeId, Raft<Store>>,
    /// These survive a crash.
    disks: BTreeMap<NodeId, Recovered<Put>>,
    /// Messages and finished writes, on their way to a node.
    inputs: VecDeque<(NodeId, Input<Put>)>,
    /// The latest outcome of each request.
    outcomes: BTreeMap<Ticket, Outcome<()>>,
    tickets: u64,
}

impl Cluster {
    /// Starts a node from its disk.
    fn start(&mut self, id: NodeId) {
        // A real host draws a random seed.
        let mut settings = NodeSettings::new(id, NODES, self.now.0 + u64::from(id.0));
        settings.compact_after = 4; // The default would need thousands of writes for a snapshot.
        if self.disks.contains_key(&id) {
            // The node has run before, so an empty disk would mean lost data. A real host gets this from its operator.
            settings.empty_disk = EmptyDisk::Wiped;
        }
        let disk = self.disks.entry(id).or_default().clone();
        let node = Raft::new(settings, disk, Store::default(), self.now, &mut Outbox::default());
        self.nodes
            .insert(id, node.expect("the settings and the disk are sound"));
    }

    /// Stops a node. It loses everything except its disk.
    fn crash(&mut self, id: NodeId) {
        self.nodes.remove(&id);
        self.inputs.retain(|(to, _)| *to != id);
    }

    /// Gives a node an input, and carries out what it asks for. This is the whole job of a host.
    fn step(&mut self, id: NodeId, input: Input<Put>) {
        let Some(node) = self.nodes.get_mut(&id) else { return };
        let mut out = Outbox::default();
        node.step(self.now, input, &mut out);
        for write in out.persist {
            let done = Input::Persisted(write.id);
            self.disks.entry(id).or_default().store(write); // A real host flushes the write before it reports it.
            self.inputs.push_back((id, done));
        }
        for (to, message) in out.messages {
            self.inputs.push_back((to, Input::Receive { from: id, message }));
        }
        self.outcomes.extend(out.outcomes);
    }

    /// Lets time pass. A tick before a node's deadline does nothing.
    fn run(&mut self, milliseconds: u32) {
        for _ in 0..milliseconds {
            self.now = self.now + Duration::from_millis(1);
            self.inputs.extend(NODES.map(|id| (id, Input::Tick)));
            while let Some((id, input)) = self.inputs.pop_front() {
                self.step(id, input);
            }
        }
    }

    /// Acts as a client: tries one node after the other, until the leader has carried out the request. Returns this node.
    fn request(&mut self, input: impl Fn(Ticket) -> Input<Put>) -> NodeId {
        for id in NODES.into_iter().cycle().take(1_000) {
            self.tickets += 1;
            let ticket = Ticket(self.tickets);
            self.step(id, input(ticket));
            self.run(10);
            if let Some(Outcome::Applied { .. } | Outcome::ReadReady { .. }) = self.outcomes.remove(&ticket) {
                return id;
            }
        }
        panic!("no leader has answered for ten seconds");
    }

    /// Stores a value, and returns the leader.
    fn put(&mut self, key: &str, value: &str) -> NodeId {
        self.request(|ticket| Input::Propose { ticket, command: (key.to_owned(), value.to_owned()) })
    }

    /// Returns the latest value. A node's own copy can be out of date, so the leader first confirms that it still leads.
    fn get(&mut self, key: &str) -> Option<String> {
        let leader = self.request(|ticket| Input::Read { ticket });
        self.nodes[&leader].view().machine.0.get(key).cloned()
    }
}

fn main() {
    let mut cluster = Cluster::default();
    for id in NODES {
        cluster.start(id);
    }
    let first = cluster.put("colour", "red");
    println!("{first} leads, and has committed colour = red");

    cluster.crash(first);
    assert_eq!(cluster.get("colour").as_deref(), Some("red"));
    let second = cluster.put("colour", "blue");
    println!("{first} has crashed. {second} leads, still had red, and has committed colour = blue");

    for number in 1..=20 {
        cluster.put("number", &number.to_string());
    }
    let dropped = cluster.nodes[&second].view().snapshot_index();
    println!("After 20 more writes, a snapshot has replaced the leader's log up to entry {dropped}");

    assert!(cluster.disks[&first].snapshot.is_none());
    cluster.start(first);
    cluster.run(200);
    assert!(cluster.disks[&first].snapshot.is_some());
    let store = &cluster.nodes[&first].view().machine.0;
    assert_eq!((&*store["colour"], &*store["number"]), ("blue", "20"));
    println!("{first} is back, has received the snapshot, and has {store:?}");
}

#[test]
fn the_example_runs() {
    main();
}
