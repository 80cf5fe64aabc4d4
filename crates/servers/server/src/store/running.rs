//! Asks the running nodes of a cluster for what the files of this machine cannot tell. [`node::guards`] has the rules.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use node::guards::{self, Running};
use node::history::History;
use raft_core::NodeId;
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::{Store, StoredState};
use crate::activity::State;
use crate::address_book::{self, AddressBook};
use crate::admin::{self, Search};
use crate::config::{ClusterConfig, Member};
use crate::files::{ADDRESSES, FOUNDERS};
use crate::handshake::{ConnectionRole, OTHER_CLUSTER, Refusal};
use crate::roster::{Part, Roster};
use crate::{dial, system};

/// The time in which the nodes must answer.
const ASK_MAX: Duration = Duration::from_secs(5);
/// The time in which a machine accepts a connection, however busy its process is.
const ACCEPT_MAX: Duration = Duration::from_millis(500);
/// The time in which another program must say that it is not the node.
const STRANGER_MAX: Duration = Duration::from_secs(2);

/// What the running cluster says before a backup.
#[derive(Debug, Default)]
pub struct Present {
    /// Whether a leader has answered.
    pub has_leader: bool,
    /// The state files of the nodes of this machine.
    pub(super) states: Vec<State>,
    /// The members that the leader names, or else those of `members.json`. Empty if neither names any.
    pub(super) members: Vec<NodeId>,
    /// The history of the node that knows most, and the entry that a current copy of it must have.
    pub(super) log: Option<(History, u64)>,
}

impl Store<'_> {
    /// Asks the cluster for its members and its log.
    ///
    /// # Errors
    /// The system provides no network.
    pub fn present(self) -> Result<Present, String> {
        let (book, mut search) = (self.book(), Search::default());
        let leader = system::block_on(async {
            let leader = timeout(ASK_MAX, search.find_leader(&book)).await;
            leader.ok().flatten().map(|(_, roster)| roster)
        })?;
        let members = leader.as_ref().map_or_else(|| address_book::stored(self.config).members, Roster::nodes);
        let longest = search.rosters.into_values().filter(Roster::has_entries).max_by_key(|roster| roster.last_index);
        Ok(Present {
            has_leader: leader.is_some(),
            states: (self.nodes().into_iter()).filter_map(|node| self.last_state(node)).collect(),
            members: members.iter().map(|member| member.id).collect(),
            log: leader.or(longest).map(|roster| (roster.claim().history, held_by_majority(&roster))),
        })
    }

    /// Asks all known nodes before `state` replaces the data of `nodes`. Returns the warnings that are due.
    ///
    /// # Errors
    /// A node runs, and could continue the history that ends here. Or the system provides no network.
    pub fn check_stopped(
        self,
        state: &StoredState,
        nodes: &[NodeId],
        epoch: Option<u64>,
    ) -> Result<Vec<String>, String> {
        let mut known = [self.config.nodes.clone(), self.known_members(state)].concat();
        for (_, folder) in self.node_folders_in(&self.config.folder) {
            let text = system::read_short(&folder.join(FOUNDERS)).unwrap_or_default();
            known.extend(serde_json::from_str::<Vec<Member>>(&text).unwrap_or_default());
        }
        known.sort_by_key(|node| (node.id, node.address()));
        known.dedup_by_key(|node| (node.id, node.address()));
        let running = system::block_on(admin::running(&self.book(), &known, ASK_MAX))?;
        let warnings = self.check_running(&running, nodes, epoch)?;
        known.retain(|node| running.iter().all(|it| it.node != *node));
        let silent = system::block_on(join_all(known.iter().map(|node| warn_if_open(self.config, node))))?;
        let silent = silent.into_iter().collect::<Result<Vec<_>, _>>()?;
        Ok(warnings.into_iter().chain([self.warn_of_other_machine(nodes)]).chain(silent).flatten().collect())
    }

    /// Refuses running nodes, except those beside a drill: the folder is a spare one, and each of `nodes` runs in another history than it has.
    fn check_running(
        self,
        running: &[Running],
        nodes: &[NodeId],
        epoch: Option<u64>,
    ) -> Result<[Option<String>; 2], String> {
        if running.is_empty() {
            return Ok([None, None]);
        }
        let record = self.record();
        let epochs = self.own_epochs(&record);
        let is_own = |node: &Running| node.epoch.is_some_and(|epoch| epochs.contains(&epoch));
        let (own, beside): (Vec<Running>, Vec<Running>) = running.iter().cloned().partition(is_own);
        let runs_beside = |id: &NodeId| beside.iter().any(|other| other.node.id == *id);
        if record.is_spare && nodes.iter().all(runs_beside) {
            return Ok([guards::check_stopped(&own, epoch, false)?, guards::check_stopped(&beside, epoch, true)?]);
        }
        let is_listed = |other: &Running| self.config.nodes.iter().any(|node| node.address() == other.node.address());
        match guards::check_stopped(running, epoch, false) {
            Ok(warning) => Ok([warning, None]),
            Err(why) if running.iter().any(is_listed) => Err(why),
            Err(why) => Err(format!(
                "{why}. For a drill, leave them running: write a new cluster with `ftq configure`, and restore into that"
            )),
        }
    }

    /// Returns a warning if a single node gets a folder where only another one has served.
    fn warn_of_other_machine(self, nodes: &[NodeId]) -> Option<String> {
        let [id] = nodes else { return None };
        let mut folders = self.node_folders_in(&self.config.folder).into_iter();
        let (other, _) = folders.find(|(_, folder)| self.files.has_bytes(&folder.join(ADDRESSES)))?;
        let is_new = !self.files.exists(&self.config.folder_of(*id));
        is_new.then(|| {
            format!(
                "{other} has served from this folder, and {id} has not. Check --id: a member must have only one folder"
            )
        })
    }

    fn book(self) -> AddressBook {
        AddressBook::open(&Arc::new(self.config.clone()))
    }
}

/// Returns a warning if the port of a node that has not answered is open, unless another program says that it has this port.
///
/// # Errors
/// A node of another release runs there.
async fn warn_if_open(config: &ClusterConfig, node: &Member) -> Result<Option<String>, String> {
    let Ok(Ok(_)) = timeout(ACCEPT_MAX, TcpStream::connect((node.name(), node.port))).await else {
        return Ok(None);
    };
    match timeout(STRANGER_MAX, dial::connect(config, node, ConnectionRole::Client)).await {
        Ok(Err(why)) if why.is_from_other_release() => {
            Err(format!("a node of another release still runs at {}. Stop all nodes first", node.address()))
        }
        Ok(Err(Refusal(why))) if why.ends_with(OTHER_CLUSTER) || why.starts_with(dial::NO_NODE) => Ok(None),
        _ => Ok(Some(format!(
            "{} accepts connections, but does not answer as {}. That node may be frozen, or its certificate may be \
             invalid. It can then have later operations, and continue the old cluster. Look at it before you start the \
             new one",
            node.address(),
            node.id
        ))),
    }
}

/// Returns the last entry that a majority has, if the node leads. Otherwise returns its own last entry.
fn held_by_majority(roster: &Roster) -> u64 {
    let voters = roster.members.iter().filter(|member| member.standing == Part::Voter);
    let mut held: Vec<u64> = voters.filter_map(|member| member.match_index).collect();
    held.sort_unstable();
    held.get(held.len().saturating_sub(1) / 2).copied().unwrap_or(roster.last_index)
}
