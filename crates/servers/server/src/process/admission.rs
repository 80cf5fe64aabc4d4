//! Keeps founders without data from founding a second cluster.
//!
//! Without a log, a node takes the founders for the members. If all of them are empty, they elect a leader, although other members have the data.
//! The process can know better: from `members.json`, from its state file, or from the nodes that it asks. It then boots its node only when a node
//! with data, the *witness*, lists it as a member.

use std::time::{Duration, Instant};

use node::codec::{self, Envelope};
use node::protocol::MessageId;
use node::{Epoch, node_numbers};
use raft_core::{EmptyDisk, LogIndex, Message, NodeId, PreVote, Term};
use tokio::time::sleep;

use crate::admin::Search;
use crate::config::StorageKind;
use crate::directory::Directory;
use crate::platform::Arrival;
use crate::roster::Roster;
use crate::system;
use crate::waiting::START_EMPTY;

/// The pause between two searches for a witness.
const PAUSE: Duration = Duration::from_millis(500);

/// A node with data that is no founder, so a node without data would not ask it.
pub(super) struct Witness {
    id: NodeId,
    interval: Duration,
    due: Instant,
}

impl Witness {
    /// Reports whether the witness may still have its data. A log in memory ends with its process.
    pub(super) fn may_have_data(&self, directory: &Directory) -> bool {
        directory.book.config.storage != StorageKind::Memory || !directory.unreachable.all().contains_key(&self.id)
    }

    /// Returns a pre-vote without effect in the name of the witness, once in each election timeout.
    ///
    /// The node asks each unknown sender for its log, and founds nothing while it hears one. The witness itself may be silent, as learners are.
    pub(super) fn reminder(&mut self) -> Option<Arrival> {
        let now = Instant::now();
        if now < self.due {
            return None;
        }
        self.due = now + self.interval;
        let envelope = Envelope {
            message: MessageId { from: self.id, boot: 0, number: 0 },
            epoch: Epoch::default(),
            sent_at: raft_core::Instant(0),
            deliver_at: raft_core::Instant(0),
            frame: Message::PreVote(PreVote {
                term: Term(0),
                last_log_index: LogIndex::ZERO,
                last_log_term: Term(0),
                // The witness must not measure a delay from the answer.
                asked_at: raft_core::Instant::NEVER,
            }),
        };
        Some(Arrival::Frame(self.id, codec::encode(&envelope)))
    }
}

/// Returns the [`EmptyDisk`] for the boot. `found` is its value before the search for a witness.
pub(super) fn meaning_of_empty_disk(found: EmptyDisk, has_witness: bool, storage: StorageKind) -> EmptyDisk {
    let known = match found {
        unknown if unknown.is_unknown() && has_witness => EmptyDisk::Wiped,
        known => known,
    };
    // Nobody can recover a cluster from logs in memory, so it must continue by itself.
    match (known, storage) {
        (EmptyDisk::Wiped, StorageKind::Memory) => EmptyDisk::InMemory,
        _ => known,
    }
}

/// Waits until the node may boot. `members` are the last that this machine knows.
///
/// # Errors
/// The system provides no network.
pub(super) fn wait(directory: &Directory, mut members: Vec<NodeId>) -> Result<Option<Witness>, String> {
    let (me, config) = (directory.me.id, &directory.book.config);
    directory.waits.send_replace(Some(explanation(directory, &members)));
    let witness = system::block_on(async {
        let mut logged = None;
        loop {
            let mut search = Search::default();
            let leader = search.find_leader(&directory.book).await.map(|(_, roster)| roster);
            let changed = search.rosters.into_values().filter(|roster| roster.configuration_index > 0);
            let latest = changed.max_by_key(|roster| roster.configuration_index);
            let lists_me = |roster: &Roster| roster.member(me).is_some();
            match (leader, latest) {
                (Some(leader), _) if lists_me(&leader) => return Some(NodeId(leader.answered_by)),
                (Some(leader), _) => members = leader.members.iter().map(|node| NodeId(node.id)).collect(),
                // The others may need this node for an election. But a follower can have missed its removal.
                (None, Some(latest)) if lists_me(&latest) && members.contains(&me) => {
                    return Some(NodeId(latest.answered_by));
                }
                // A cluster in memory has ended with its processes.
                (None, None) if config.storage == StorageKind::Memory && logged.is_none() => return None,
                _ => {}
            }
            let why = explanation(directory, &members);
            if logged.replace(why.clone()).as_ref() != Some(&why) {
                tracing::warn!("{why}");
                directory.waits.send_replace(Some(why));
            }
            sleep(PAUSE).await;
        }
    })?;
    directory.waits.send_replace(None);
    Ok(witness.filter(|id| config.member(*id).is_err()).map(|id| Witness {
        id,
        interval: Duration::from_micros(config.timing.election_min.0),
        due: Instant::now(),
    }))
}

/// Returns why the node waits, and what helps.
fn explanation(directory: &Directory, members: &[NodeId]) -> String {
    let me = &directory.me;
    let advice = if members.contains(&me.id) {
        "Start the members that have data".to_owned()
    } else {
        format!("It was removed: stop it, or bring it back with `ftq client members add {}={}`", me.id.0, me.address())
    };
    format!(
        "this node has no data and waits, because the members of its cluster have changed to {}. {advice}. {START_EMPTY}",
        node_numbers(members.iter().copied())
    )
}
