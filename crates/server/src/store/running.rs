//! Asks the running nodes of a cluster for what the files of this machine cannot tell. [`cluster::guards`] has the rules.

use std::sync::Arc;
use std::time::Duration;

use cluster::guards;
use cluster::history::History;
use raft_core::NodeId;
use tokio::time::timeout;

use super::{Store, StoredState};
use crate::address_book::{self, AddressBook};
use crate::admin::{self, Search};
use crate::config::Member;
use crate::files::FOUNDERS;
use crate::roster::{Part, Roster};
use crate::system;

/// The time in which the nodes must answer.
const ASK_MAX: Duration = Duration::from_secs(5);

/// What the running cluster says before a backup.
#[derive(Debug, Default)]
pub struct Present {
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
        let members = leader
            .as_ref()
            .map_or_else(|| address_book::stored(self.config).members, Roster::nodes);
        let longest = search
            .rosters
            .into_values()
            .filter(Roster::has_entries)
            .max_by_key(|roster| roster.last_index);
        Ok(Present {
            members: members.iter().map(|member| member.id).collect(),
            log: leader
                .or(longest)
                .map(|roster| (roster.claim().history, held_by_majority(&roster))),
        })
    }

    /// Asks all known nodes before `state` replaces the data of `nodes`. Returns a warning, if one is due.
    ///
    /// # Errors
    /// A node runs, and could continue the history that ends here. Or the system provides no network.
    pub fn check_stopped(
        self,
        state: &StoredState,
        nodes: &[NodeId],
        epoch: Option<u64>,
    ) -> Result<Option<String>, String> {
        let mut known = [self.config.nodes.clone(), self.known_members(state)].concat();
        for (_, folder) in self.node_folders_in(&self.config.folder) {
            let text = system::read_short(&folder.join(FOUNDERS)).unwrap_or_default();
            known.extend(serde_json::from_str::<Vec<Member>>(&text).unwrap_or_default());
        }
        known.sort_by_key(|node| (node.id, node.address()));
        known.dedup_by_key(|node| (node.id, node.address()));
        let running = system::block_on(admin::running(&self.book(), &known, ASK_MAX))?;
        let runs_elsewhere =
            |id: &NodeId| running.iter().any(|it| it.node.id == *id) && !self.files.exists(&self.config.folder_of(*id));
        guards::check_stopped(&running, epoch, nodes.iter().all(runs_elsewhere))
    }

    fn book(self) -> AddressBook {
        AddressBook::open(&Arc::new(self.config.clone()))
    }
}

/// Returns the last entry that a majority has, if the node leads. Otherwise returns its own last entry.
fn held_by_majority(roster: &Roster) -> u64 {
    let voters = roster.members.iter().filter(|member| member.standing == Part::Voter);
    let mut held: Vec<u64> = voters.filter_map(|member| member.match_index).collect();
    held.sort_unstable();
    held.get(held.len().saturating_sub(1) / 2)
        .copied()
        .unwrap_or(roster.last_index)
}
