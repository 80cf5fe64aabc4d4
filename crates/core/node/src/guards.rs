//! Decides what a command may do that can destroy data: a first start, a backup, a restore or a recovery.
//!
//! The host asks the nodes that run, and reads the folders beside its own. The commands and the simulated operator share these decisions.

use std::fmt;

use ftqueue::Command;
use raft_core::{Configuration, Duration, EmptyDisk, Entry, HardState, LogIndex, NodeId, Snapshot, Term, View};

use crate::history::restored::is_restored;
use crate::joining::{LoggedAddress, Member};
use crate::{Replica, identity};

/// The interval in which a running node checks that its folder still has its data.
pub const FOLDER_CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// What a founder without data has found out.
#[derive(Clone, Copy, Debug, Default)]
pub struct FirstStart {
    /// Whether a person says that it has never run.
    pub is_new: bool,
    /// Whether it may start a cluster with a majority of the founders. Otherwise it waits until all have answered.
    pub has_permission: bool,
    /// Whether a person has told it never to found a cluster.
    pub never_founds: bool,
    /// Whether its machine has traces of an earlier cluster, such as the data of another node.
    pub has_traces: bool,
    /// Whether a node with entries answers.
    pub hears_data: bool,
    /// Whether a leader answers.
    pub hears_leader: bool,
}

impl FirstStart {
    /// Returns what the empty disk means.
    pub fn meaning(self) -> EmptyDisk {
        let may_found = !self.never_founds && !self.has_traces;
        // A leader admits the node in any case, so nobody has to rely on the person then.
        if self.is_new && !self.hears_leader && (self.hears_data || may_found) {
            EmptyDisk::New
        } else if !may_found || self.hears_data {
            EmptyDisk::Wiped
        } else if self.has_permission {
            EmptyDisk::UnknownStanding
        } else {
            EmptyDisk::UnknownUntilAllAnswer
        }
    }
}

/// What a node that runs says about itself.
#[derive(Clone, Debug)]
pub struct Running {
    /// Its number, and the address at which it has answered.
    pub node: Member,
    /// The epoch of its entries, if it has any and names them.
    pub epoch: Option<u64>,
    /// The founders of its history.
    pub founders: Vec<NodeId>,
    /// Whether it knows a leader.
    pub has_leader: bool,
}

/// Checks the running nodes before a restore or a recovery. Returns a warning, if one is due.
///
/// `epoch` is the one that an earlier machine has drawn. `is_trial` says that the command writes to a folder that no member uses.
///
/// # Errors
/// The command would begin a history beside one that runs.
pub fn check_stopped(running: &[Running], epoch: Option<u64>, is_trial: bool) -> Result<Option<String>, String> {
    let is_in_the_way = |it: &&Running| epoch.is_none() || (it.epoch.is_some() && it.epoch != epoch);
    let text = |it: &Running| format!("{} still runs at {}", it.node.id, it.node.address());
    let nodes = Vec::from_iter(running.iter().filter(is_in_the_way).map(text)).join(", ");
    if nodes.is_empty() {
        Ok(None)
    } else if is_trial {
        Ok(Some(format!("{nodes}, in another history. If you start the new one beside it, both can serve clients")))
    } else if epoch.is_some() {
        Err(format!(
            "{nodes}, in another history, and could go on serving clients. Stop every node that is not restored yet"
        ))
    } else if running.iter().any(|it| it.has_leader) {
        Err(format!(
            "{nodes}, and the cluster has a leader. A node that has lost its data needs only an empty folder, and rejoins. Stop all nodes \
             first if you want to replace the data of the whole cluster"
        ))
    } else {
        Err(format!("{nodes}. Stop all nodes first, and copy their folders only then"))
    }
}

/// Reports whether a person has restored or recovered the cluster without the node `me`, whose entries are of the epoch `ours`.
pub fn is_superseded(me: NodeId, ours: u64, founders: &[Running]) -> bool {
    // No restore leads to epoch 0.
    let is_restored =
        |it: &&Running| it.epoch.is_some_and(|epoch| ![0, ours].contains(&epoch)) && !it.founders.contains(&me);
    founders.iter().filter(is_restored).any(|it| {
        it.has_leader || 2 * founders.iter().filter(|other| other.epoch == it.epoch).count() > it.founders.len()
    })
}

/// The intact data in the folder of a node, or in its backup.
#[derive(Clone, Copy, Debug)]
pub struct StoredCopy<'a> {
    /// The node.
    pub node: NodeId,
    /// Its term and vote.
    pub hard_state: HardState,
    /// Its snapshot.
    pub snapshot: Option<&'a Snapshot>,
    /// The entries after the snapshot.
    pub log: &'a [Entry<Command>],
}

/// Why an intact copy may lack entries that its member has acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// The node had lost its data, and has not caught up.
    CatchingUp,
    /// A restore has written the folder. The member may have run from another one.
    NeverRan,
    /// Another disk has replaced this one.
    Replaced,
    /// The member has gone on at another address, with a copy of this folder.
    Moved,
    /// The state file of the node has a [promise](crate::put_back) that this folder lacks.
    PutBack,
}

impl<'a> StoredCopy<'a> {
    /// Returns the data of a node that has just booted.
    pub fn of(view: &View<'a, Replica>) -> StoredCopy<'a> {
        StoredCopy { node: view.id, hard_state: view.durable_hard_state, snapshot: view.snapshot, log: view.log }
    }

    /// Returns the term of an entry, unless the log ends before it or the snapshot has replaced it.
    pub fn term_at(self, index: LogIndex) -> Option<Term> {
        let (base, base_term) = self
            .snapshot
            .map_or_else(Default::default, |snapshot| (snapshot.last_included_index, snapshot.last_included_term));
        match index.0.checked_sub(base.0)? {
            0 => Some(base_term),
            offset => Some(self.log.get(usize::try_from(offset - 1).ok()?)?.term),
        }
    }

    /// Returns the last configuration with the index of its entry, if the members have ever changed.
    pub fn configuration(self) -> Option<(LogIndex, Configuration)> {
        let base = self.snapshot.map_or(0, |snapshot| snapshot.last_included_index.0);
        let mut entries = self.log.iter().enumerate().rev();
        let in_log =
            entries.find_map(|(at, entry)| Some((LogIndex(base + 1 + at as u64), entry.configuration()?.clone())));
        in_log.or_else(|| self.snapshot?.contents()?.0)
    }

    /// Returns the term and index of the last entry.
    pub fn last_entry(self) -> (Term, LogIndex) {
        let base = self.snapshot.map_or(0, |snapshot| snapshot.last_included_index.0);
        let of_snapshot = self.snapshot.map(|snapshot| snapshot.last_included_term);
        let term = self.log.last().map(|entry| entry.term).or(of_snapshot);
        (term.unwrap_or_default(), LogIndex(base + self.log.len() as u64))
    }

    /// Reports whether the node has given up its vote until it has caught up.
    pub fn is_rejoining(self) -> bool {
        self.hard_state.voted_for == Some(NodeId::NOBODY)
    }

    /// Reports whether a restore has written this data, and the node has not taken part in an election since.
    pub fn is_unused_restore(self) -> bool {
        let term = self.hard_state.term;
        // An empty node can adopt the term of restored peers.
        let is_empty_node = self.is_rejoining() && self.last_entry().1 == LogIndex::ZERO;
        term > Term(0) && is_restored(term) && !is_empty_node
    }

    /// Returns why this copy proves nothing about its member. `latest` is the copy with the latest log.
    pub fn doubt(self, latest: StoredCopy<'_>, founders: &[Member]) -> Option<Doubt> {
        let disk = |copy: StoredCopy<'_>| identity::disk_in(copy.snapshot, copy.log, self.node);
        let logged = |copy: StoredCopy<'_>| {
            LoggedAddress::decode(&copy.configuration()?.1.member(self.node)?.address)?.of(self.node)
        };
        let own = logged(self).or_else(|| founders.iter().find(|node| node.id == self.node).cloned());
        if self.is_unused_restore() {
            Some(Doubt::NeverRan)
        } else if self.is_rejoining() {
            Some(Doubt::CatchingUp)
        } else if disk(self) < disk(latest) {
            Some(Doubt::Replaced)
        } else {
            own.zip(logged(latest)).filter(|(own, last)| own.address() != last.address()).map(|_| Doubt::Moved)
        }
    }
}

impl fmt::Display for Doubt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Doubt::CatchingUp => "still catching up",
            Doubt::NeverRan => "not used since its restore",
            Doubt::Replaced => "replaced by another disk",
            Doubt::Moved => "left behind by a move",
            Doubt::PutBack => "put back from an earlier copy",
        })
    }
}
