//! A machine with its folders, and the process of `ftq node` on it. Each write is flushed at once.

use std::collections::BTreeMap;

use ftqueue::QueueId;
use node::Epoch;
use node::guards::{FirstStart, Running, StoredCopy};
use node::history::Naming;
use node::history::epochs::EpochGuard;
use node::joining::greeting::Gate;
use node::joining::{Addresses, Member};
use node::put_back::Promise;
use node::wal::{self, Identity, Writer};
use node::{Node, NodeConfig, NodeInput, NodeOutbox, Replica};
use raft_core::{
    Config, Configuration, EmptyDisk, Instant, LogIndex, Machine as _, NodeId, Options, Payload, Role, Rules, Term,
    Timing,
};

/// A protection against a slip.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Safeguard {
    /// The log names the disk of each member.
    DiskIdentity,
    /// A restore asks whether nodes still run.
    RestoreAsks,
    /// A recovery does not count a copy that never ran, was replaced or was left behind.
    DoubtedCopies,
    /// A node tests a greeting before it believes the address.
    TestedGreetings,
    /// A founder notices that the cluster was recovered without it.
    FoundersNotice,
    /// A first start looks at the folders beside its own.
    NeighbourFolders,
    /// A copied folder rejoins if its original has gone on.
    CopiesRejoin,
    /// A node holds its folder against its state file.
    StateFile,
    /// A running node checks that its folder still has its data.
    WatchedFolders,
    /// A node notices that its files are copies, also if the state file is among them.
    NoticedCopies,
    /// Empty founders wait until all founders have answered.
    AllFounders,
}

/// The folder `node-N`.
#[derive(Clone, Default)]
pub(super) struct Folder {
    files: [Vec<u8>; 2],
    served_at: Vec<String>,
    /// Whether the files were copied since the node has last run from them.
    pub(super) is_copy: bool,
    pub(super) is_outdated: bool,
    pub(super) is_superseded: bool,
}

/// The contents of a folder with entries.
pub(super) struct Data {
    pub(super) node: NodeId,
    pub(super) founders: Vec<NodeId>,
    /// The address at which the folder has last served.
    pub(super) served_at: Option<Member>,
    pub(super) found: wal::Recovered,
}

impl Data {
    pub(super) fn copy(&self) -> StoredCopy<'_> {
        StoredCopy {
            node: self.node,
            hard_state: self.found.hard_state,
            snapshot: self.found.snapshot.as_ref(),
            log: &self.found.log,
        }
    }

    /// Returns the items that the queues have after all entries.
    pub(super) fn items(&self, qid: QueueId) -> Vec<i64> {
        let snapshot = self.found.snapshot.as_ref();
        let restored = snapshot.and_then(|snapshot| Replica::default().restored(snapshot.contents()?.1));
        let mut machine = restored.unwrap_or_default();
        for (index, entry) in (self.found.snapshot_index().0 + 1..).zip(&self.found.log) {
            if let Payload::Command(command) = &entry.payload {
                machine.apply(LogIndex(index), command);
            }
        }
        let queue = machine.queues().queue(qid);
        queue.map_or_default(|queue| queue.items.iter().copied().collect())
    }

    pub(super) fn last_entry(&self) -> (Term, LogIndex) {
        self.copy().last_entry()
    }
}

impl Folder {
    /// Returns the folder that a restore writes.
    pub(super) fn of(node: NodeId, founders: &[Member], data: &wal::Recovered) -> Folder {
        let mut folder = Folder::default();
        let mut writer = Writer::new(Identity::new(node, &ids(founders), Epoch::default()), 0, 0);
        writer.whole(data.snapshot.as_ref(), data.hard_state, &data.log, &mut folder.files[0]);
        folder
    }

    pub(super) fn read(&self) -> Option<Data> {
        let identity = self.files.iter().find_map(|file| wal::identity_in(file))?;
        let founders = (1..56).filter(|id| identity.member_set.0 >> id & 1 == 1).map(NodeId).collect();
        let found = wal::recover(identity, [&self.files[0], &self.files[1]]).ok()?;
        let served_at = self.served_at.first().and_then(|address| {
            let (host, port) = address.rsplit_once(':')?;
            Some(Member::at(identity.node, host.to_owned(), port.parse().ok()?))
        });
        Some(Data { served_at, node: identity.node, founders, found })
            .filter(|data| data.last_entry().1 > LogIndex::ZERO)
    }
}

pub(super) fn ids(nodes: &[Member]) -> Vec<NodeId> {
    nodes.iter().map(|node| node.id).collect()
}

pub(super) struct Machine {
    pub(super) me: Member,
    /// The nodes of its `cluster.toml`.
    pub(super) founders: Vec<Member>,
    /// The further addresses that it has heard of.
    pub(super) hints: Vec<Member>,
    /// Whether a file in `joined` or `state` says that its node belongs to a cluster.
    pub(super) has_traces: bool,
    pub(super) folders: BTreeMap<NodeId, Folder>,
    /// What its state file has.
    pub(super) promise: Promise,
    /// The files that the process has open, and since when, if they are no longer in its folder.
    pub(super) unlinked: Option<(Instant, Folder)>,
    /// The machine to which its folder was copied in a move.
    pub(super) copied_to: Option<usize>,
    pub(super) is_frozen: bool,
    pub(super) process: Option<Process>,
}

pub(super) struct Process {
    pub(super) number: u64,
    pub(super) node: Node,
    pub(super) addresses: Addresses,
    pub(super) gate: Gate,
    /// The machine and the process at the other end of the connection to each peer.
    pub(super) links: BTreeMap<NodeId, (usize, u64)>,
    pub(super) inputs: Vec<NodeInput>,
    /// Whether `/health` names another history.
    pub(super) warns: bool,
    /// Whether its folder was put back, and nothing else keeps it from going on without a leader.
    may_go_on: bool,
    configuration: Configuration,
    file: usize,
    out: NodeOutbox,
}

impl Machine {
    pub(super) fn new(me: Member, founders: Vec<Member>) -> Machine {
        Machine {
            me,
            founders,
            hints: Vec::new(),
            has_traces: false,
            folders: BTreeMap::new(),
            promise: Promise::default(),
            unlinked: None,
            copied_to: None,
            is_frozen: false,
            process: None,
        }
    }

    pub(super) fn folder(&mut self) -> &mut Folder {
        self.folders.entry(self.me.id).or_default()
    }

    pub(super) fn stop(&mut self) {
        (self.process, self.is_frozen) = (None, false);
        self.unlinked = None;
    }

    /// Puts another folder in the place of the node's. A process goes on with the files that it has open.
    pub(super) fn exchange_folder(&mut self, now: Instant, other: Folder) {
        let own = std::mem::replace(self.folder(), other);
        if self.process.is_some() {
            self.unlinked.get_or_insert((now, own));
        }
    }

    /// Returns the process, if it answers.
    pub(super) fn awake(&self) -> Option<&Process> {
        self.process.as_ref().filter(|_| !self.is_frozen)
    }

    /// Returns the process, if it accepts writes.
    pub(super) fn leading(&self) -> Option<&Process> {
        self.awake().filter(|it| it.node.view().role == Role::Leader && !self.folders[&self.me.id].is_superseded)
    }

    /// Returns what the process tells a command.
    pub(super) fn running(&self) -> Option<Running> {
        let view = self.awake()?.node.view();
        Some(Running {
            node: self.me.clone(),
            epoch: (view.last_index() > LogIndex::ZERO).then_some(view.term.epoch()),
            founders: ids(&self.founders),
            has_leader: view.leader.is_some(),
        })
    }

    /// Starts the process, unless the node refuses its folder.
    pub(super) fn boot(&mut self, now: Instant, number: u64, hears_data: bool, without: Option<Safeguard>) {
        let has_neighbour = self.folders.iter().any(|(id, folder)| *id != self.me.id && folder.read().is_some());
        let has_traces = self.has_traces || (has_neighbour && without != Some(Safeguard::NeighbourFolders));
        let empty_disk = match self.folder().read() {
            Some(_) => EmptyDisk::Wiped,
            None => FirstStart {
                has_permission: without == Some(Safeguard::AllFounders),
                has_traces,
                hears_data,
                ..FirstStart::default()
            }
            .meaning(),
        };
        let raft = Config {
            id: self.me.id,
            members: ids(&self.founders),
            timing: Timing::default(),
            seed: number,
            rules: Rules::default(),
            compact_after: 40,
        };
        let options = Options { empty_disk, ..Options::default() };
        let config = NodeConfig { raft, boot: number as u32, epoch: Epoch::default(), links: Vec::new(), options };
        let addresses = Addresses::new(self.me.clone(), self.founders.clone());
        let (folder, mut out) = (self.folder(), NodeOutbox::default());
        let Ok((node, _)) = Node::boot(config, [&folder.files[0], &folder.files[1]], now, &mut out) else {
            return;
        };
        let mut inputs = vec![
            NodeInput::NameHistory(Some(Naming { nonce: number, is_understood: true })),
            NodeInput::NameDisks(without != Some(Safeguard::DiskIdentity)),
        ];
        let is_outdated = folder.is_outdated;
        let is_copy = std::mem::take(&mut folder.is_copy);
        let gate = Gate::new(number, folder.served_at.clone());
        if without == Some(Safeguard::StateFile) {
            self.promise = Promise::default();
        }
        self.promise.hold_against(StoredCopy::of(&node.view()));
        if is_copy && without != Some(Safeguard::NoticedCopies) {
            self.promise.distrust_copy(StoredCopy::of(&node.view()));
        }
        inputs.extend((is_outdated || self.promise.lack.is_some()).then_some(NodeInput::Rejoin));
        self.process = Some(Process {
            number,
            node,
            addresses,
            gate,
            links: BTreeMap::new(),
            inputs,
            warns: false,
            may_go_on: !is_outdated,
            configuration: Configuration::default(),
            file: 0,
            out,
        });
        self.turn(now);
    }

    /// Gives the node its inputs, and writes to its folder. Returns its frames and replies.
    pub(super) fn turn(&mut self, now: Instant) -> NodeOutbox {
        let Some(process) = self.process.as_mut().filter(|_| !self.is_frozen) else {
            return NodeOutbox::default();
        };
        let folder = match &mut self.unlinked {
            Some((_, open)) => open,
            None => self.folders.entry(self.me.id).or_default(),
        };
        if process.may_go_on && self.promise.may_go_on(process.node.core()).is_ok() {
            process.inputs.push(NodeInput::GoOnAfter(self.promise.forgotten_term()));
        }
        process.write(now, folder);
        let mut epoch = EpochGuard::new(process.node.view().term, process.node.view().last_index());
        for input in std::mem::take(&mut process.inputs).into_iter().chain([NodeInput::Tick]) {
            if matches!(&input, NodeInput::Arrive { bytes, .. } if epoch.check(bytes).is_err()) {
                process.warns = true;
            } else {
                process.node.handle_input(now, input, &mut process.out);
            }
        }
        process.node.flush(&mut process.out);
        process.write(now, folder);
        process.node.take_events(&mut Vec::new());
        let view = process.node.view();
        // The mark stays until a leader has admitted the node.
        folder.is_outdated &= view.is_rejoining;
        if process.configuration != *view.configuration {
            process.configuration.clone_from(view.configuration);
            process.addresses.follow(view.configuration, view.leader);
        }
        if let Some(served_at) = process.gate.follow(&process.node, &process.addresses) {
            folder.served_at = served_at.to_vec();
        }
        self.promise.follow(&view, process.node.history());
        self.has_traces |= view.last_index() > LogIndex::ZERO;
        std::mem::take(&mut process.out)
    }
}

impl Process {
    fn write(&mut self, now: Instant, folder: &mut Folder) {
        if let Some(open) = self.out.open_disk.take() {
            self.file = open.file;
            folder.files[open.file].truncate(open.keep as usize);
        }
        loop {
            if std::mem::take(&mut self.out.switch_disk) {
                (folder.files, self.file) = (Default::default(), 1 - self.file);
            }
            folder.files[self.file].append(&mut self.out.disk);
            let Some(write) = self.out.sync.take() else { return };
            self.node.step(now, NodeInput::Synced { write, wall_us: 0 }, &mut self.out);
        }
    }
}
