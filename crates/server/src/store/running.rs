//! Asks the running nodes of a cluster for what the files of this machine cannot tell.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use raft_core::NodeId;
use tokio::time::timeout;

use super::{RecoveryPlan, Store};
use crate::address_book::{self, AddressBook};
use crate::admin::Search;
use crate::handshake::ConnectionRole;
use crate::{peers, system};

/// The time in which a leader must be found.
const ASK_MAX: Duration = Duration::from_secs(5);

impl Store<'_> {
    /// Returns the members that the leader names, or else those of `members.json`. Returns `None` if neither names any.
    ///
    /// # Errors
    /// The system provides no network.
    pub fn present_members(self) -> Result<Option<Vec<NodeId>>, String> {
        let book = AddressBook::open(&Arc::new(self.config.clone()));
        let mut search = Search::default();
        let roster = system::block_on(async {
            let leader = timeout(ASK_MAX, search.find_leader(&book)).await;
            leader.ok().flatten().map(|(_, roster)| roster)
        })?;
        let members: Vec<NodeId> = match roster {
            Some(roster) => roster.members.iter().map(|member| NodeId(member.id)).collect(),
            None => address_book::stored(self.config)
                .members
                .iter()
                .map(|member| member.id)
                .collect(),
        };
        Ok(Some(members).filter(|members| !members.is_empty()))
    }

    /// Checks that no founder and no known member answers. Such a node could continue the history that the plan replaces.
    ///
    /// # Errors
    /// A node answers, or the system provides no network.
    pub fn check_stopped(self, plan: &RecoveryPlan) -> Result<(), String> {
        let nodes = [self.config.nodes.clone(), self.left_out(&plan.state)].concat();
        let answers = nodes.iter().map(|node| async move {
            let greeted = peers::connect_and_greet(self.config, node, ConnectionRole::Client, None).await;
            greeted
                .ok()
                .map(|_| format!("{} still runs at {}", node.id, node.address()))
        });
        let answers = system::block_on(join_all(answers))?;
        let running: Vec<String> = answers.into_iter().flatten().collect();
        if running.is_empty() {
            return Ok(());
        }
        Err(format!(
            "{}. Stop all nodes first, and copy their folders only then",
            running.join(", ")
        ))
    }
}
