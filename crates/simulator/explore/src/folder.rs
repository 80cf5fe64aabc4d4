//! The earlier copy of a disk that a person can put back, and the state file that [shows this](node::put_back).

use ftqueue::Command;
use node::Replica;
use node::guards::StoredCopy;
use node::put_back::Promise;
use raft_core::{Entry, HardState, NodeId, Recovered, Snapshot, View};
use serde::{Deserialize, Serialize};

/// What the state file of a node says when its folder is put back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StateFile {
    /// It has everything that the node has flushed.
    Current,
    /// It has only the first promise that the copy lacks, because it is written late.
    Late,
    /// It is missing, so the node has no evidence.
    Missing,
    /// It comes back together with the folder, and the node notices that both are copies.
    Copied,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Recovered")]
pub(crate) struct StoredDisk<C> {
    hard_state: HardState,
    snapshot: Option<Snapshot>,
    log: Vec<Entry<C>>,
}

/// What a host has besides its disk, in a search in which folders are put back.
#[derive(Serialize, Deserialize)]
pub(crate) struct Folder {
    /// The disk at an earlier time.
    #[serde(with = "StoredDisk")]
    pub(crate) copy: Recovered<Command>,
    pub(crate) promise: Promise,
    pub(crate) state_file: StateFile,
}

impl Folder {
    /// Returns the sentence for the slip. The page has no such search, so it needs no translation.
    pub(crate) fn sentence(node: NodeId) -> String {
        format!("{node} restarts with an earlier copy of its folder")
    }

    /// Writes the state file.
    pub(crate) fn follow(&mut self, view: &View<'_, Replica>) {
        let is_written = match self.state_file {
            StateFile::Current => true,
            StateFile::Late => self.promise.lack.is_some() || !self.shows_copy(view.id),
            StateFile::Missing | StateFile::Copied => false,
        };
        if is_written {
            self.promise.follow(view, None);
        }
    }

    /// Makes the state file what it is after a person has put the copy back.
    pub(crate) fn put_back(&mut self, node: NodeId) {
        if self.state_file == StateFile::Copied {
            self.promise.distrust_copy(stored(node, &self.copy));
            self.state_file = StateFile::Current;
        }
    }

    fn shows_copy(&self, node: NodeId) -> bool {
        let mut promise = self.promise.clone();
        promise.hold_against(stored(node, &self.copy));
        promise.lack.is_some()
    }
}

pub(crate) fn stored(node: NodeId, disk: &Recovered<Command>) -> StoredCopy<'_> {
    StoredCopy { node, hard_state: disk.hard_state, snapshot: disk.snapshot.as_ref(), log: &disk.log }
}
