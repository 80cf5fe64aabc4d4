//! A further member of the endurance test. It joins, moves to another port, takes over as leader, and is removed.

use std::fs;
use std::net::TcpListener;

use raft_core::NodeId;
use server::activity::state_file;
use server::roster::{Part, Roster};
use test_kit::process::{Run as _, send};
use test_kit::waiting::{WITHIN, eventually};

use super::deployment::{Deployment, Supervisor};
use crate::members::Node;

pub(super) struct Guest<'a> {
    deployment: &'a Deployment,
    id: NodeId,
    node: Node,
    pub(super) has_moved: bool,
}

impl<'a> Guest<'a> {
    /// Starts a node, and waits until it is a voter.
    pub(super) fn join(deployment: &'a Deployment, supervisor: &Supervisor<'_>) -> Guest<'a> {
        let (node, id) = start(deployment, supervisor, &[]);
        Guest { deployment, id, node, has_moved: false }
    }

    /// Stops the node, and waits until the leader has committed its new address.
    pub(super) fn relocate(&mut self, supervisor: &Supervisor<'_>) {
        let changed_at = || supervisor.leader().map(|leader| leader.configuration_index);
        let before = eventually(WITHIN, "a leader", changed_at);
        self.stop(supervisor);
        let (node, id) = start(self.deployment, supervisor, &["--id", &self.id.0.to_string()]);
        assert_eq!(id, self.id, "the node has joined again");
        eventually(WITHIN, "the new address in the log", || changed_at().filter(|index| *index > before));
        (self.node, self.has_moved) = (node, true);
    }

    fn stop(&mut self, supervisor: &Supervisor<'_>) {
        send("TERM", supervisor.forget(self.id));
        self.node.wait_for_end();
        fs::remove_file(state_file(&self.deployment.config.folder, self.id)).unwrap();
    }

    /// Makes the node the leader, removes it, and deletes its files.
    pub(super) fn remove(mut self, supervisor: &Supervisor<'_>) {
        for order in ["transfer", "remove"] {
            eventually(WITHIN, order, || members(self.deployment, &[order, &self.id.0.to_string()]));
        }
        self.node.says("was removed from the cluster");
        self.stop(supervisor);
        let config = &self.deployment.config;
        fs::remove_dir_all(config.folder_of(self.id)).unwrap();
        fs::remove_file(config.folder.join(format!("joined/node-{}.toml", self.id.0))).unwrap();
    }
}

/// Starts a node on a free port, and waits until it runs there as a voter.
fn start(deployment: &Deployment, supervisor: &Supervisor<'_>, more: &[&str]) -> (Node, NodeId) {
    let contact = &deployment.config.nodes[0];
    let port = TcpListener::bind((contact.name(), 0)).unwrap().local_addr().unwrap().port();
    let arguments = ["--join", &contact.address(), "--advertise", &format!("{}:{port}", contact.host)];
    let node = Node::start(&deployment.path("cluster.toml"), &[&arguments, more].concat());
    let id = eventually(WITHIN, "a voter at the new address", || {
        let roster = members(deployment, &[]).filter(|roster| !roster.is_changing)?;
        let own = roster.members.iter().find(|member| member.port == port)?;
        (own.standing == Part::Voter).then_some(NodeId(own.id))
    });
    supervisor.adopt(id, node.pid());
    (node, id)
}

/// Runs `ftq client members`. Returns the members after it, if it has succeeded.
fn members(deployment: &Deployment, order: &[&str]) -> Option<Roster> {
    let output = deployment.ftq(&["client"]).arg("members").args(order).arg("--json").run();
    serde_json::from_slice(&output.stdout).ok().filter(|_| output.status.success())
}
