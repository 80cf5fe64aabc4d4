//! The name of the tab's cluster, and the place of its files.

use node::Epoch;
use node::epoch_record::directory_of;

/// Where the cluster of a tab lives.
#[derive(Clone, Debug, Default)]
pub struct Home {
    /// The name of this copy of the site: the directory of all its clusters.
    pub site: String,
    /// The slot whose Web Lock this tab holds, from 0.
    pub slot: u32,
    /// The name and the number of nodes of the cluster that the address names, if it was started from another person's run.
    pub beside: Option<(String, usize)>,
    /// Why the tab keeps the cluster's logs in its memory, if it does. They then last until a reload.
    pub in_memory: Option<String>,
    /// The current epoch of the cluster.
    pub epoch: Epoch,
}

impl Home {
    /// Returns the key under which the cluster's settings are stored.
    pub fn settings_key(&self) -> String {
        match &self.beside {
            Some((name, _)) => format!("settings-{name}"),
            None => self.own_settings_key(),
        }
    }

    /// Returns the key under which the settings of the slot's own cluster are stored.
    pub fn own_settings_key(&self) -> String {
        format!("settings-{}", self.slot)
    }

    /// Returns the name of the cluster that so many nodes have founded.
    pub fn cluster(&self, founders: usize) -> String {
        match &self.beside {
            Some((name, _)) => name.clone(),
            None => format!("cluster-{}-n{founders}", self.slot),
        }
    }

    /// Returns the directory of the cluster's files: its epoch record, and the logs of each epoch. `None` if the logs are in memory.
    pub fn root(&self, founders: usize) -> Option<String> {
        if self.in_memory.is_some() {
            return None;
        }
        Some(format!("{}/{}", self.site, self.cluster(founders)))
    }

    /// Returns the directory of the logs of the current epoch. `None` if the logs are in memory.
    pub fn directory(&self, founders: usize) -> Option<String> {
        Some(directory_of(&self.root(founders)?, self.epoch))
    }
}
