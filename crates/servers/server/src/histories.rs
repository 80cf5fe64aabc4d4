//! Remembers which history a process belongs to, and which nodes it has met in others. [`node::history`] has the rules.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use node::history::epochs;
use node::history::{Choice, Claim, History};
use raft_core::NodeId;

use crate::config::StorageKind;

/// The time after which a silent node of another history is forgotten.
const REMEMBERED: Duration = Duration::from_secs(30);
/// During a recovery in memory, the nodes enter the new epoch one after the other. Only a longer difference is reported.
const RECOVERY_MAX: Duration = Duration::from_secs(3);

/// Why a node ignores one whose history has another name, and what helps.
const OTHER_NAME: &str = "in another history than this node, because their clusters were founded separately. They ignore each other, and \
    keep their data. Stop the nodes of the history that you do not want, and move their node-N away. If the others have a leader, start \
    them again. Otherwise stop all nodes, and run `ftq store recover`";

/// The same for logs in memory.
const OTHER_IN_MEMORY: &str = "in another history than this node, because the cluster has continued by itself without the log of one of them. \
    They ignore each other. Restart the nodes of the history that you do not want, which discards their logs. Usually, these are the \
    nodes that were paused or cut off";

/// Why a client does not use a node, and what helps.
const NOT_CHOSEN: &str = "in another history than the one that this program uses, because its cluster was founded or restored separately. \
    To use that history instead, delete members.json if it exists, and start this program again";

/// The history of the data of a process.
#[derive(Clone, Default)]
pub(crate) enum OwnHistory {
    /// It is a client, or a node without entries.
    #[default]
    Any,
    /// Its node has data, and has not booted.
    Unread,
    Known(History),
}

/// The history of a process, and the nodes of other histories that it has met. Clones share them.
#[derive(Clone)]
pub(crate) struct Histories(Arc<Mutex<Met>>);

struct Met {
    own: OwnHistory,
    /// Holds while the process has no data of its own.
    choice: Choice,
    others: BTreeMap<NodeId, Stranger>,
    is_in_memory: bool,
}

/// A node of another history.
struct Stranger {
    why: String,
    /// When it was met first and last.
    first: Instant,
    last: Instant,
    is_certain: bool,
}

impl Histories {
    pub(crate) fn new(choice: Choice, storage: StorageKind) -> Histories {
        Histories(Arc::new(Mutex::new(Met {
            own: OwnHistory::Any,
            choice,
            others: BTreeMap::new(),
            is_in_memory: storage == StorageKind::Memory,
        })))
    }

    pub(crate) fn set_own(&self, own: OwnHistory) {
        self.met().own = own;
    }

    /// Makes the process follow a cluster that is founded again.
    pub(crate) fn follow_founding(&self) {
        self.met().choice.follows_founding = true;
    }

    /// Returns the histories that the process has left.
    pub(crate) fn former(&self) -> Vec<History> {
        self.met().choice.former.clone()
    }

    /// Checks whether the process may use a node that has entries.
    pub(crate) fn check(&self, node: NodeId, claim: &Claim) -> Result<(), String> {
        let own = self.met().own.clone();
        let why = match own {
            OwnHistory::Any if self.met().choice.accepts(claim) => return Ok(()),
            OwnHistory::Any => return Err(NOT_CHOSEN.to_owned()),
            OwnHistory::Unread => return Err("not asked, because this node still reads its data".to_owned()),
            OwnHistory::Known(ours) => epochs::compare(ours.epoch, claim.history.epoch)
                .err()
                .or_else(|| (!ours.matches(&claim.history)).then(|| OTHER_NAME.to_owned()))
                .map(|why| self.for_storage(&why).to_owned()),
        };
        match &why {
            Some(why) => self.record(node, why),
            None => self.forget(node),
        }
        why.map_or(Ok(()), Err)
    }

    /// Reports whether the node of the process has data, and has not booted.
    pub(crate) fn is_unread(&self) -> bool {
        matches!(self.met().own, OwnHistory::Unread)
    }

    /// Checks whether the node may talk to a peer although their histories differ. A cluster in memory enters new epochs by itself.
    pub(crate) fn check_peer(&self, peer: NodeId, ours: &History, theirs: &History) -> Result<(), String> {
        if self.met().is_in_memory && ours.matches(&History { epoch: ours.epoch, ..theirs.clone() }) {
            return Ok(());
        }
        let why = epochs::compare(ours.epoch, theirs.epoch).err().unwrap_or_else(|| OTHER_NAME.to_owned());
        self.record(peer, &why);
        Err(self.for_storage(&why).to_owned())
    }

    /// Records that a node is in another history. Logs a warning if this is new.
    pub(crate) fn record(&self, node: NodeId, why: &str) {
        let (why, now, mut met) = (self.for_storage(why).to_owned(), Instant::now(), self.met());
        let before =
            met.others.remove(&node).filter(|it| it.why == why && (it.is_certain || now - it.last < REMEMBERED));
        let (first, was_certain) = before.map_or((now, false), |it| (it.first, it.is_certain));
        let is_certain = !met.is_in_memory || now - first >= RECOVERY_MAX;
        if is_certain && !was_certain {
            tracing::warn!("{node} is {why}");
        }
        met.others.insert(node, Stranger { why, first, last: now, is_certain });
    }

    /// Records that the history of a node has another name.
    pub(crate) fn record_other_name(&self, node: NodeId) {
        self.record(node, OTHER_NAME);
    }

    /// Forgets that a node was in another history. It may have started with other data.
    pub(crate) fn forget(&self, node: NodeId) {
        self.met().others.remove(&node);
    }

    /// Returns the nodes that were recently in another history, each with the advice.
    pub(crate) fn others(&self) -> BTreeMap<NodeId, String> {
        let met = self.met();
        let recent = met.others.iter().filter(|(_, it)| it.is_certain && it.last.elapsed() < REMEMBERED);
        recent.map(|(node, it)| (*node, it.why.clone())).collect()
    }

    /// Replaces an advice if the logs are in memory, because no command restores or recovers them.
    fn for_storage<'a>(&self, why: &'a str) -> &'a str {
        if self.met().is_in_memory { OTHER_IN_MEMORY } else { why }
    }

    fn met(&self) -> MutexGuard<'_, Met> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
