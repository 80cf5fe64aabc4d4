//! A small cluster of cores. Each has a disk that survives crashes. The network holds each message until the test delivers or
//! drops it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use raft_core::{
    Config, Duration, EmptyDisk, Entry, Event, HardState, Input, Instant, LogIndex, Machine, Message, NodeId, Options,
    Outbox, Outcome, Payload, Persist, Raft, Recovered, Role, Rules, Snapshot, Ticket, Timing,
};

use super::checker::{Checker, Violation};

/// A machine that records all commands that it has applied.
#[derive(Debug, Default, serde::Serialize, serde::Deserialize)]
pub struct Journal {
    pub applied: Vec<(LogIndex, String)>,
}

impl Machine for Journal {
    type Command = String;
    type Output = String;

    fn apply(&mut self, index: LogIndex, command: &String) -> String {
        self.applied.push((index, command.clone()));
        format!("{} is number {}", shortened(command), self.applied.len())
    }

    fn snapshot(&self) -> Vec<u8> {
        let line = |(index, command): &(LogIndex, String)| format!("{} {command}\n", index.0);
        self.applied.iter().map(line).collect::<String>().into_bytes()
    }

    fn restored(&self, snapshot: &[u8]) -> Option<Journal> {
        let lines = std::str::from_utf8(snapshot).ok()?.lines();
        let entry = |line: &str| {
            let (index, command) = line.split_once(' ')?;
            Some((LogIndex(index.parse().ok()?), command.to_owned()))
        };
        let applied = lines.map(entry).collect::<Option<Vec<_>>>()?;
        Some(Journal { applied })
    }

    fn wire_bytes(command: &String) -> usize {
        command.len()
    }
}

/// Shortens a command for a trace: a long one to its beginning and its length.
pub fn shortened(command: &str) -> String {
    if command.len() <= 12 {
        command.into()
    } else {
        format!("{}…({} bytes)", &command[..4], command.len())
    }
}

pub type Core = Raft<Journal>;
pub type Out = Outbox<String, String>;

/// The part of a node that survives a crash.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Disk {
    pub hard_state: HardState,
    pub snapshot: Option<Snapshot>,
    /// The whole log: the entries that the snapshot replaces, and the entries after it, which the disk has.
    pub log: Vec<Entry<String>>,
}

impl Disk {
    /// Returns the entries that the disk has.
    pub fn entries(&self) -> &[Entry<String>] {
        let base = self
            .snapshot
            .as_ref()
            .map_or(0, |snapshot| snapshot.last_included_index.0);
        &self.log[base as usize..]
    }

    /// Carries out a write. The entries that a snapshot replaces are the committed ones.
    fn write(&mut self, write: Persist<String>, checker: &Checker) {
        if let Some(snapshot) = write.snapshot {
            self.log = checker.committed_to(snapshot.last_included_index);
            self.snapshot = Some(snapshot);
        }
        if let Some(hard_state) = write.hard_state {
            self.hard_state = hard_state;
        }
        if let Some(from) = write.truncate_from {
            self.log.truncate(from.0 as usize - 1);
        }
        self.log.extend(write.append);
        assert_eq!(
            self.log.len() as u64,
            write.id.last_index.0,
            "a write names where the log ends"
        );
    }
}

/// A node: a disk, and a core while the node is running.
#[derive(Debug, Default)]
pub struct Host {
    pub core: Option<Core>,
    pub disk: Disk,
    /// Requested writes that have not finished, oldest first.
    pub writes: VecDeque<Persist<String>>,
    /// Whether writes wait until the test completes them.
    pub disk_held: bool,
    pub now: Instant,
    pub boots: u64,
    pub empty_disk: EmptyDisk,
}

/// A message in flight.
#[derive(Clone, Debug, PartialEq)]
pub struct Packet {
    pub from: NodeId,
    pub to: NodeId,
    pub message: Message<String>,
}

#[derive(Debug)]
pub struct World {
    pub hosts: BTreeMap<NodeId, Host>,
    pub network: VecDeque<Packet>,
    /// The directions that are cut, as sender and receiver.
    pub cuts: BTreeSet<(NodeId, NodeId)>,
    pub checker: Checker,
    pub rules: Rules,
    pub options: Options,
    /// The `EmptyDisk` that replaces `New` when a disk is wiped.
    pub wiped_disk: EmptyDisk,
    pub compact_after: u64,
    pub timing: Timing,
    pub seed: u64,
    pub tickets: u64,
    /// Names of requests, for traces.
    pub names: BTreeMap<Ticket, String>,
    /// Whether each write finishes at once, except on disks that are held.
    pub disks_at_once: bool,
    /// The lines of the trace since the last call of a script command, if a script runs.
    pub trace: Option<Vec<String>>,
    /// Whether the trace omits messages, writes and the routine of replication.
    pub is_brief: bool,
    founders: Vec<NodeId>,
}

impl World {
    pub fn new(size: u8, rules: Rules, seed: u64) -> World {
        World::with_disks((0..size).map(|_| Disk::default()).collect(), rules, seed)
    }

    /// Creates a cluster whose nodes have these disks and are down.
    pub fn with_disks(disks: Vec<Disk>, rules: Rules, seed: u64) -> World {
        let members: Vec<NodeId> = (1..=disks.len() as u8).map(NodeId).collect();
        let host = |disk| Host { disk, ..Host::default() };
        World {
            hosts: members.iter().copied().zip(disks.into_iter().map(host)).collect(),
            network: VecDeque::new(),
            cuts: BTreeSet::new(),
            checker: Checker::new(members.len()),
            rules,
            wiped_disk: EmptyDisk::Wiped,
            compact_after: u64::MAX,
            timing: Timing::default(),
            seed,
            tickets: 0,
            names: BTreeMap::new(),
            disks_at_once: false,
            trace: None,
            is_brief: false,
            options: Options::BASIC,
            founders: members,
        }
    }

    /// Returns all nodes, also those that have not joined or were removed.
    pub fn members(&self) -> Vec<NodeId> {
        self.hosts.keys().copied().collect()
    }

    /// Adds nodes that are down and not members.
    pub fn add_spares(&mut self, count: u8) {
        for _ in 0..count {
            self.hosts.insert(NodeId(self.hosts.len() as u8 + 1), Host::default());
        }
    }

    /// Empties the disk of a node that is down.
    pub fn wipe(&mut self, id: NodeId) {
        let wiped = self.wiped_disk;
        let host = self.host(id);
        let lost = std::mem::take(&mut host.disk);
        if host.empty_disk == EmptyDisk::New {
            host.empty_disk = wiped;
        }
        self.checker.wiped(id, lost.log);
    }

    pub fn core(&self, id: NodeId) -> Option<&Core> {
        self.hosts[&id].core.as_ref()
    }

    pub fn host(&mut self, id: NodeId) -> &mut Host {
        self.hosts.get_mut(&id).expect("a member")
    }

    pub fn role(&self, id: NodeId) -> Option<Role> {
        self.core(id).map(|core| core.view().role)
    }

    /// Returns the nodes that consider themselves leader.
    pub fn leaders(&self) -> Vec<NodeId> {
        self.members()
            .into_iter()
            .filter(|&id| self.role(id) == Some(Role::Leader))
            .collect()
    }

    pub fn start(&mut self, id: NodeId) -> Result<Out, Violation> {
        let mut out = Out::default();
        let host = self.hosts.get_mut(&id).expect("a member");
        host.boots += 1;
        host.writes.clear();
        let config = Config {
            id,
            members: self.founders.clone(),
            timing: self.timing,
            seed: self.seed ^ (u64::from(id.0) << 32) ^ host.boots,
            rules: self.rules,
            compact_after: self.compact_after,
        };
        let recovered = Recovered {
            hard_state: host.disk.hard_state,
            snapshot: host.disk.snapshot.clone(),
            log: host.disk.entries().to_vec(),
        };
        let options = Options { empty_disk: host.empty_disk, ..self.options.clone() };
        let core = Raft::boot_with(config, options, recovered, Journal::default(), host.now, &mut out);
        host.core = Some(core.expect("a disk that a core has written boots"));
        self.checker.booted(id);
        self.add_to_trace(id, &out);
        self.check(id, &out)?;
        if self.core(id).is_some_and(|core| core.view().is_rejoining) {
            self.step(id, Vec::new())?;
        }
        Ok(out)
    }

    /// Crashes a node. Of its unfinished writes, only the first `kept` reach the disk.
    pub fn crash(&mut self, id: NodeId, kept: usize) {
        let host = self.hosts.get_mut(&id).expect("a member");
        host.core = None;
        for write in std::mem::take(&mut host.writes).into_iter().take(kept) {
            host.disk.write(write, &self.checker);
        }
    }

    /// Gives a node several inputs and flushes once, at the node's own time.
    pub fn step(&mut self, id: NodeId, inputs: Vec<Input<String>>) -> Result<Out, Violation> {
        let mut out = Out::default();
        let host = self.hosts.get_mut(&id).expect("a member");
        let Some(core) = &mut host.core else { return Ok(out) };
        for input in inputs {
            core.take(host.now, input, &mut out);
        }
        core.flush(&mut out);
        assert!(out.persist.len() <= 1, "at most one write for a run of inputs");
        let is_rejoining = core.view().is_rejoining;
        let at_once = self.disks_at_once && !host.disk_held;
        host.writes.extend(out.persist.iter().cloned());
        self.add_to_trace(id, &out);
        for (to, message) in out.messages.iter().cloned() {
            // A node that rejoins stores no vote. Election Safety is checked all the same.
            if !is_rejoining {
                self.checker.sent(id, to, &message)?;
            }
            if !self.cuts.contains(&(id, to)) {
                self.network.push_back(Packet { from: id, to, message });
            }
        }
        self.check(id, &out)?;
        if at_once {
            self.complete_writes(id, usize::MAX)?;
        }
        Ok(out)
    }

    /// Delivers the message at `place`, unless its link is cut or its receiver is down.
    pub fn deliver(&mut self, place: usize) -> Result<Out, Violation> {
        let Some(packet) = self.network.remove(place) else {
            return Ok(Out::default());
        };
        if self.cuts.contains(&(packet.from, packet.to)) || self.core(packet.to).is_none() {
            let Packet { from, to, message } = packet;
            self.note(|| format!("{}×{} {message}", from.0, to.0));
            return Ok(Out::default());
        }
        self.step(
            packet.to,
            vec![Input::Receive { from: packet.from, message: packet.message }],
        )
    }

    /// Completes the oldest `count` writes of a node, and reports the last of them to it.
    pub fn complete_writes(&mut self, id: NodeId, count: usize) -> Result<Out, Violation> {
        let host = self.hosts.get_mut(&id).expect("a member");
        let mut last = None;
        for _ in 0..count.min(host.writes.len()) {
            let Some(write) = host.writes.pop_front() else { break };
            last = Some(write.id);
            host.disk.write(write, &self.checker);
        }
        match last {
            Some(write) => self.step(id, vec![Input::Persisted(write)]),
            None => Ok(Out::default()),
        }
    }

    /// Moves a node's clock to the deadline of its timer, and gives it a tick.
    pub fn tick(&mut self, id: NodeId) -> Result<Out, Violation> {
        let host = self.hosts.get_mut(&id).expect("a member");
        if let Some(core) = &host.core {
            host.now = host.now.max(core.deadline());
        }
        self.step(id, vec![Input::Tick])
    }

    pub fn ticket(&mut self, name: impl Into<String>) -> Ticket {
        self.tickets += 1;
        let ticket = Ticket(self.tickets);
        self.names.insert(ticket, name.into());
        ticket
    }

    /// Cuts all links between the nodes of `group` and the other nodes.
    pub fn partition(&mut self, group: &[NodeId]) {
        for a in self.members() {
            for b in self.members() {
                if group.contains(&a) != group.contains(&b) {
                    self.cuts.insert((a, b));
                }
            }
        }
    }

    /// Delivers all messages and completes all writes, in rounds, until nothing is left or `rounds_max` is reached. The clocks stand
    /// still.
    pub fn settle(&mut self, rounds_max: usize) -> Result<(), Violation> {
        for _ in 0..rounds_max {
            let mut moved = false;
            for _ in 0..self.network.len() {
                moved = true;
                self.deliver(0)?;
            }
            for id in self.members() {
                let host = &self.hosts[&id];
                if !host.writes.is_empty() && !host.disk_held {
                    moved = true;
                    let count = self.hosts[&id].writes.len();
                    self.complete_writes(id, count)?;
                }
                if self.core(id).is_some_and(|core| core.deadline() <= self.hosts[&id].now) {
                    moved = true;
                    self.step(id, vec![Input::Tick])?;
                }
            }
            if !moved {
                break;
            }
        }
        Ok(())
    }

    /// Runs for a while of virtual time, which all nodes share, without faults.
    pub fn run(&mut self, span: Duration) -> Result<(), Violation> {
        let begin = self.hosts.values().map(|host| host.now).max().unwrap_or_default();
        self.hosts.values_mut().for_each(|host| host.now = begin);
        let end = begin + span;
        loop {
            self.settle(1000)?;
            let due = |host: &Host| host.core.as_ref().map(|core| core.deadline());
            let Some(next) = self.hosts.values().filter_map(due).min().filter(|&next| next <= end) else {
                break;
            };
            for id in self.members() {
                let host = self.hosts.get_mut(&id).expect("a member");
                host.now = host.now.max(next);
                if due(host).is_some_and(|deadline| deadline <= host.now) {
                    self.step(id, vec![Input::Tick])?;
                }
            }
        }
        Ok(())
    }

    fn note(&mut self, line: impl FnOnce() -> String) {
        if let (Some(trace), false) = (&mut self.trace, self.is_brief) {
            trace.push(line());
        }
    }

    /// Adds the results of a step to the trace.
    fn add_to_trace(&mut self, id: NodeId, out: &Out) {
        let Some(mut trace) = self.trace.take() else { return };
        let waits = !self.disks_at_once || self.hosts[&id].disk_held;
        let shown = out.events.iter().filter(|event| match event {
            Event::ElectionTimerSet { .. } | Event::PersistRequested { .. } => false,
            Event::Leadership(raft_core::LeadershipEvent::HeartbeatUnanswered) => false,
            Event::BecameFollower { .. }
            | Event::BecamePreCandidate { .. }
            | Event::BecameCandidate { .. }
            | Event::BecameLeader { .. }
            | Event::VoteRefused { .. }
            | Event::Truncated { .. }
            | Event::SnapshotInstalled { .. }
            | Event::Leadership(_)
            | Event::Membership(_) => true,
            Event::CommitAdvanced { copies, .. } if !copies.is_empty() => true,
            _ if self.is_brief => false,
            Event::PersistCompleted { .. } => waits,
            _ => true,
        });
        trace.extend(shown.map(|event| format!("{}   {event}", id.0)));
        for (ticket, outcome) in &out.outcomes {
            trace.push(format!(
                "{}   answers {}: {outcome}",
                id.0,
                shortened(&self.names[ticket])
            ));
        }
        if self.is_brief {
            self.trace = Some(trace);
            return;
        }
        for write in &out.persist {
            let when = if waits { "starts to write" } else { "writes" };
            trace.push(format!("{}   {when} {}", id.0, write_text(write)));
        }
        let mut messages = out.messages.iter().peekable();
        while let Some((to, message)) = messages.next() {
            let text = message.to_string();
            let arrow = |to: &NodeId| if self.cuts.contains(&(id, *to)) { "×" } else { "→" };
            let mut line = format!("{}{}{}", id.0, arrow(to), to.0);
            let alike = |next: &&(NodeId, Message<String>)| arrow(&next.0) == arrow(to) && next.1.to_string() == text;
            while let Some((also, _)) = messages.next_if(alike) {
                line += &format!(",{}", also.0);
            }
            trace.push(format!("{line} {text}"));
        }
        self.trace = Some(trace);
    }

    fn check(&mut self, id: NodeId, out: &Out) -> Result<(), Violation> {
        for (ticket, outcome) in &out.outcomes {
            if let Outcome::ReadReady { applied } = outcome {
                self.checker.read_answered(*ticket, *applied)?;
            }
        }
        self.checker.check_node(id, &self.hosts)
    }
}

/// Describes a write for the trace.
fn write_text(write: &Persist<String>) -> String {
    let mut parts = Vec::new();
    if let Some(snapshot) = &write.snapshot {
        let (index, term) = (snapshot.last_included_index, snapshot.last_included_term);
        parts.push(format!("the snapshot up to {index}@{}", term.0));
    }
    if let Some(HardState { term, voted_for }) = write.hard_state {
        let vote = voted_for.map_or("no vote".into(), |id| format!("vote for {id}"));
        parts.push(format!("{term}, {vote}"));
    }
    if let Some(from) = write.truncate_from {
        parts.push(format!("drop from {from}"));
    }
    if !write.append.is_empty() {
        let first = write.id.last_index.0 + 1 - write.append.len() as u64;
        parts.push(format!("entries {first} to {}", write.id.last_index));
    }
    format!("#{}: {}", write.id.sequence, parts.join("; "))
}

/// Formats an entry for a trace: its term and its command.
pub fn entry_text(entry: &Entry<String>) -> String {
    match &entry.payload {
        Payload::Configuration(configuration) => format!("{}:[{configuration}]", entry.term.0),
        Payload::NoOp => format!("{}:–", entry.term.0),
        Payload::Command(command) => format!("{}:{}", entry.term.0, shortened(command)),
    }
}
