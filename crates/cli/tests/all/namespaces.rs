//! Tests a network that really breaks. Each node has a network namespace of its own, and is cut off by its virtual cable. So the two ends of a connection
//! receive no sign that it is dead.

use std::path::Path;
use std::{fs, process};

use raft_core::NodeId;
use test_kit::process::{Run as _, command};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::servers::{Servers, nothing_is_lost};
use crate::tools::FTQ;

/// The namespaces of the nodes, connected by a switch in another one. They are deleted when this value is dropped.
pub(crate) struct Network {
    name: String,
    nodes: u8,
}

impl Network {
    /// Creates a network for several nodes.
    fn new(nodes: u8) -> Network {
        let network = Network { name: format!("ftq{}", process::id()), nodes };
        let name = &network.name;
        let mut is_made = ip(&format!("netns add {name}-hub"))
            && ip(&format!("-n {name}-hub link add hub type bridge"))
            && ip(&format!("-n {name}-hub link set hub up"))
            // The client is in the namespace of this process.
            && ip(&format!("link add {name} type veth peer name client netns {name}-hub"))
            && ip(&format!("addr add {}/24 dev {name}", network.host(254)))
            && ip(&format!("link set {name} up"))
            && ip(&format!("-n {name}-hub link set client master hub up"));
        for node in 1..=nodes {
            is_made = is_made
                && ip(&format!("netns add {name}-{node}"))
                && ip(&format!("-n {name}-hub link add node{node} type veth peer name cable netns {name}-{node}"))
                && ip(&format!("-n {name}-hub link set node{node} master hub up"))
                && ip(&format!("-n {name}-{node} addr add {}/24 dev cable", network.host(node)))
                && ip(&format!("-n {name}-{node} link set cable up"))
                && ip(&format!("-n {name}-{node} link set lo up"));
        }
        assert!(is_made, "only root can create network namespaces");
        network
    }

    /// Returns the address of a node.
    pub(crate) fn host(&self, node: u8) -> String {
        let [.., a, b] = process::id().to_be_bytes();
        format!("10.{a}.{b}.{node}")
    }

    /// Pulls out the cable of a node, or plugs it in again.
    fn set_cut(&self, NodeId(node): NodeId, cut: bool) {
        let how = if cut { "down" } else { "up" };
        assert!(ip(&format!("-n {}-hub link set node{node} {how}", self.name)));
    }

    /// Writes a script that runs `ftq node --id N …` in the namespace of node N. Returns its path.
    pub(crate) fn program(&self, folder: &Path) -> std::path::PathBuf {
        let program = folder.join("ftq-in-its-namespace");
        let name = &self.name;

        let script = format!("#!/bin/sh\nexec ip netns exec {name}-\"$3\" {FTQ} \"$@\" --listen 0.0.0.0\n");
        fs::write(&program, script).unwrap();
        command("chmod").arg("755").arg(&program).succeed();
        program
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        ip(&format!("link del {}", self.name));
        for node in 1..=self.nodes {
            ip(&format!("netns del {}-{node}", self.name));
        }
        ip(&format!("netns del {}-hub", self.name));
    }
}

/// Runs the program `ip`. Returns whether it succeeded.
fn ip(args: &str) -> bool {
    command("ip").args(args.split(' ')).works()
}

/// The others must notice that their connections are dead, and elect another leader. After the repair, the old leader must catch up.
#[test]
#[ignore = "needs root: cargo xtask test --only tools"]
fn pulling_the_cable_of_the_leader_loses_nothing() {
    let network = Network::new(3);
    let servers = Servers::within(&network, 3).start_all();
    nothing_is_lost(servers, |servers, progress| {
        for _ in 0..2 {
            progress.more(400);
            let leader = servers.leader_within(WITHIN);
            // The node that was cut off before may not have connected again yet. But one follower has, or the leader could not commit.
            let noticed = |servers: &Servers| -> usize {
                let says = format!("no connection to {leader}: the other end does not answer");
                let log = |id| fs::read_to_string(servers.config.folder.join(format!("debug/node-{id}.err")));
                (1..=3).map(|id| log(id).unwrap().matches(&says).count()).sum()
            };
            let before = noticed(servers);
            network.set_cut(leader, true);
            progress.more(400);
            wait_until("the connection is found to be dead", || noticed(servers) > before);
            network.set_cut(leader, false);
            eventually(WITHIN, "it has caught up", || {
                let states = servers.states();
                let last = states.iter().map(|state| state.last_applied).max();
                let its = states.iter().find(|state| state.id == leader)?.last_applied;
                (Some(its) == last).then_some(())
            });
        }
    });
}
