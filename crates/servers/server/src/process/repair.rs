//! Lets a node with damaged data set it aside and rejoin, if the other members have a leader.
//!
//! A leader that a majority confirms without this node has every committed entry. The node then boots as one that has lost its data, so it
//! votes only after a leader has admitted it. Without a leader, the damaged data may be needed for `ftq store recover`, and stays.

use std::sync::Arc;
use std::time::Duration;

use node::OpenDisk;
use node::disk::DiskError;
use node::storage::{Storage, StorageReadError};
use raft_core::{EmptyDisk, LogIndex, NodeId, Term};
use tokio::time::{sleep, timeout};

use super::Options;
use super::prepare::{Prepared, prepare};
use crate::address_book::AddressBook;
use crate::admin::Search;
use crate::config::ClusterConfig;
use crate::file_system::Lock;
use crate::files::Files;
use crate::roster::Roster;
use crate::store::{Damage, Store};
use crate::system;

/// The shortest and the longest time for which a damaged node waits for a leader. All nodes may have started at once.
const WAIT: [Duration; 2] = [Duration::from_secs(5), Duration::from_secs(60)];
/// The number of election timeouts for which it waits, within these limits.
const WAIT_TIMEOUTS: u64 = 10;
/// The pause between two searches for the leader.
const PAUSE: Duration = Duration::from_millis(100);

/// Prepares a node for its boot, and sets its data aside if that repairs it. Otherwise the boot refuses damaged data.
pub(super) fn prepare_and_repair(options: &Options) -> Result<Prepared, String> {
    let mut prepared = prepare(options)?;
    let (config, id) = (Arc::clone(&prepared.book.config), prepared.me.id);
    let folder = config.folder_of(id);
    if !Files::REAL.kinds_in(&folder).is_empty() {
        let read = prepared.folder.disk.read();
        if let Some(damage) = Store::of(&config).damage_in(id, &read) {
            let lock = close(prepared);
            tracing::warn!("{id} cannot read its data, and looks for a leader: {}", damage.why);
            match system::block_on(check_repairable(&config, id, &damage))? {
                Ok(()) => {
                    let aside = Files::REAL.set_aside(&folder)?;
                    tracing::warn!(
                        "{id} has moved its damaged data to {}, and rejoins. Delete that folder when the node is ready",
                        aside.display()
                    );
                }
                Err(why) => tracing::warn!("{id} cannot rejoin by itself: {why}"),
            }
            drop(lock);
            prepared = prepare(options)?;
        } else {
            prepared.folder.disk = Box::new(ReadAhead { read: Some(read), disk: prepared.folder.disk });
        }
    }
    if prepared.folder.had_data {
        prepared.empty_disk = EmptyDisk::Wiped;
    }
    Ok(prepared)
}

/// Closes the storage, and the port, at which others would wait for an answer. Returns the lock of the folder.
fn close(prepared: Prepared) -> Lock {
    prepared.folder.lock
}

/// Waits for a leader, and checks that it can bring the node back safely.
async fn check_repairable(config: &Arc<ClusterConfig>, id: NodeId, damage: &Damage) -> Result<(), String> {
    if !config.features.rejoin_as_learner {
        return Err("with rejoin_as_learner = false, a node without data would vote at once".to_owned());
    }
    let patience = Duration::from_micros(WAIT_TIMEOUTS * config.timing.election_max.0).clamp(WAIT[0], WAIT[1]);
    let leader = timeout(patience, wait_for_leader(&AddressBook::open(config))).await;
    let leader = leader.map_err(|_| format!("no leader has answered within {} s", patience.as_secs()))?;
    check_leader(&leader, &config.members(), id, damage)
}

/// Returns the members that a leader names after a majority has confirmed it.
async fn wait_for_leader(book: &AddressBook) -> Roster {
    loop {
        if let Some((_, roster)) = Search::default().find_leader(book).await {
            return roster;
        }
        sleep(PAUSE).await;
    }
}

/// Checks that a leader continues the history of the damaged data, and will send it to the node.
fn check_leader(leader: &Roster, founders: &[NodeId], id: NodeId, damage: &Damage) -> Result<(), String> {
    let theirs = Term(leader.term).epoch();
    if leader.founders != founders {
        Err("the cluster of the leader has other founders".to_owned())
    } else if let Some(ours) = damage.epoch.filter(|ours| *ours != theirs) {
        Err(format!("its data belongs to epoch {ours}, and the leader is in epoch {theirs}"))
    } else if damage.name.is_some() && damage.name != leader.history {
        Err("its data belongs to another history than that of the leader".to_owned())
    } else if leader.member(id).is_none() {
        Err("it is no longer a member".to_owned())
    } else {
        Ok(())
    }
}

/// A storage that was read before the boot. The boot gets that result, so no data is read twice.
struct ReadAhead {
    read: Option<Result<[Vec<u8>; 2], StorageReadError>>,
    disk: Box<dyn Storage>,
}

impl Storage for ReadAhead {
    fn read(&mut self) -> Result<[Vec<u8>; 2], StorageReadError> {
        self.read.take().unwrap_or_else(|| self.disk.read())
    }

    fn resume_at(&mut self, open: &OpenDisk) -> Result<(), DiskError> {
        self.disk.resume_at(open)
    }

    fn switch(&mut self) -> Result<(), DiskError> {
        self.disk.switch()
    }

    fn append(&mut self, records: &[u8]) -> Result<(), DiskError> {
        self.disk.append(records)
    }

    fn flush(&mut self) -> Result<bool, DiskError> {
        self.disk.flush()
    }

    fn out_of_space(&self) -> Option<&str> {
        self.disk.out_of_space()
    }

    fn applied(&mut self, last: LogIndex) {
        self.disk.applied(last);
    }
}
