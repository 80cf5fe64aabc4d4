//! Records what a restore or a recovery has put into the folder of a cluster.
//!
//! The next one must tell a drill beside the running cluster from a restore of that cluster itself. The folders of the nodes look alike in both.

use node::history::History;
use raft_core::NodeId;
use serde::{Deserialize, Serialize};

use super::{Owner, Store, StoredState};

/// The name of the file, in the folder of the cluster.
const FILE: &str = "restored.json";

/// The last restore into a folder. An interrupted one counts.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Record {
    /// Whether all data that the folder ever had came from restores. Only such a folder can be that of a drill.
    pub(super) is_spare: bool,
    /// The epoch that the restore began.
    epoch: Option<u64>,
    /// The nodes that got this epoch first.
    nodes: Vec<NodeId>,
    /// The history of the copies that were brought here.
    source: Option<History>,
}

impl Record {
    /// Returns the record after `copy` has replaced the data of these nodes, in this epoch.
    pub(super) fn after(&self, copy: &StoredState, nodes: &[NodeId], epoch: u64) -> Record {
        let source = copy.named_history();
        let mut next = self.clone();
        if self.epoch != Some(epoch) {
            next.epoch = Some(epoch);
            next.nodes = nodes.to_vec();
        }
        // A recovery from the folder's own data brings nothing here.
        if self.epoch != Some(source.epoch) {
            next.source = Some(source);
        }
        next
    }
}

impl Store<'_> {
    /// Reports whether the folder is a spare one whose last restore had copies of the same history.
    pub fn is_repeated(self, copy: &StoredState) -> bool {
        let record = self.record();
        record.is_spare && record.source.is_some_and(|source| source.matches(&copy.named_history()))
    }

    /// Reports whether the folder is a spare one whose last restore began with this node alone.
    pub fn began_with(self, node: NodeId) -> bool {
        let record = self.record();
        record.is_spare && record.nodes == [node]
    }

    /// Returns the record of the folder, also before its first restore.
    pub(super) fn record(self) -> Record {
        if self.node_folders_in(&self.config.folder).is_empty() {
            return Record { is_spare: true, ..Record::default() };
        }
        let stored = self.files.0.read(&self.config.folder.join(FILE)).unwrap_or_default();
        serde_json::from_slice(&stored).unwrap_or_else(|_| {
            // The restores of earlier versions have recorded only their epoch, in the data. No restore leads to epoch 0.
            let epochs = self.stored_epochs();
            Record { is_spare: !epochs.is_empty() && !epochs.contains(&0), ..Record::default() }
        })
    }

    /// Returns the epochs of the histories that a restore into this folder ends.
    pub(super) fn own_epochs(self, record: &Record) -> Vec<u64> {
        // Since the restore, a node may have lost its data and joined another history.
        self.stored_epochs().into_iter().chain(record.epoch).collect()
    }

    fn stored_epochs(self) -> Vec<u64> {
        let nodes = self.nodes().into_iter();
        let data = nodes.filter_map(|node| self.inspect_folder(node, Owner::AnyMembers).ok());
        data.filter_map(|data| data.history().epoch).collect()
    }

    /// Replaces the record, durably.
    pub(super) fn write_record(self, record: &Record) -> Result<(), String> {
        let folder = &self.config.folder;
        let (file, new) = (folder.join(FILE), folder.join("restored.new"));
        let text = serde_json::to_string(record).map_err(|error| error.to_string())? + "\n";
        self.files.make_private(folder)?;
        self.files.remove(&new)?;
        self.write_file(&new, text.as_bytes())?;
        self.files.rename(&new, &file)?;
        self.files.flush(folder)
    }
}
