//! Tests that a join changes the cluster only after all checks, and gives one member however often it is repeated.

use std::fs::{self, File};
use std::net::TcpListener;

use raft_core::NodeId;
use server::config::ClusterConfig;
use test_kit::process::{Run as _, command};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::members::Node;
use crate::servers::Servers;
use crate::tls::{TLS, certify};

impl Servers {
    /// Starts a node that joins through node 1, with this folder for its data.
    pub(crate) fn join(&self, folder: &str, more: &[&str]) -> Node {
        let (contact, data) = (self.config.nodes[0].address(), self.folder().join(folder));
        let args = ["--join", &contact, "--data", data.to_str().unwrap()];
        Node::start(&self.file(), &[&args, more].concat())
    }

    fn ids(&self) -> Vec<u8> {
        self.change("").members.iter().map(|member| member.id).collect()
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_certificate_for_another_host_is_refused_before_the_cluster_changes() {
    let servers = Servers::new(1);
    certify(&servers.config.nodes[0].host, &servers.folder().join("tls"));
    let (servers, other) = (servers.with_config(TLS).start_all(), Servers::new(1));
    let refused = servers.join("a", &["--advertise", &other.config.nodes[0].host]);
    refused.refuses("its certificate is not for the host");
    assert_eq!(servers.change("").configuration_index, 0);
    let _second = servers.join("a", &[]);
    servers.wait_for_voters(&[1, 2]);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_leftover_folder_is_refused_before_the_cluster_changes() {
    let (servers, mut other) = (Servers::started(1), Servers::started(2));
    other.ask("create_queue 7");
    other.kill_all();
    for (folder, leftover) in [("a", "node-2"), ("b", "node-3")] {
        let (leftover, data) = (servers.folder().join(folder).join(leftover), servers.folder().join(folder));
        fs::create_dir(data).unwrap();
        fs::rename(other.config.folder_of(NodeId(2)), &leftover).unwrap();
        servers.join(folder, &[]).refuses("is left from an earlier node");
        fs::rename(leftover, other.config.folder_of(NodeId(2))).unwrap();
    }
    assert_eq!(servers.change("").configuration_index, 0);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn an_address_that_does_not_lead_to_the_node_is_refused_before_the_cluster_changes() {
    let (servers, other, unused) = (Servers::started(1), Servers::started(1), Servers::new(1));
    other.wait_until_ready(1);
    let [first, stranger, unused] = [&servers, &other, &unused].map(|servers| servers.config.nodes[0].clone());
    let closed = TcpListener::bind((first.name(), 0)).unwrap().local_addr().unwrap();
    for (address, why) in [
        (first.address(), "Node 1 runs at"),
        (stranger.address(), "another program answers there"),
        (closed.to_string(), "does not reach this one at"),
    ] {
        let args = ["--advertise", &address, "--listen", &unused.host];
        servers.join("a", &args).refuses(why);
    }
    assert_eq!(servers.change("").configuration_index, 0);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_repetition_finishes_a_join_that_was_killed_after_the_commit() {
    for more in [&[][..], &["--learner"]] {
        let servers = Servers::started(1);
        let joined = servers.folder().join("a/joined");
        fs::create_dir_all(&joined).unwrap();
        // The lock holds the node back until its file is a pipe, which it then waits for ever to open.
        let lock = File::create(joined.join("lock")).unwrap();
        lock.lock().unwrap();
        let killed = servers.join("a", more);
        let pipe = joined.join(format!("node-2.new-{}", killed.pid()));
        command("mkfifo").arg(pipe).succeed();
        lock.unlock().unwrap();
        wait_until("the commit", || servers.ids() == [1, 2]);
        drop(killed);
        assert!(!joined.join("node-2.toml").exists());
        let second = servers.join("a", more);
        second.says("has joined as");
        assert_eq!(servers.ids(), [1, 2]);
        let config = ClusterConfig { folder: servers.folder().join("a"), ..ClusterConfig::clone(&servers.config) };
        eventually(WITHIN, "it is ready", || server::probe::check_ready(&config, NodeId(2)).ok());
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_join_after_a_lost_folder_gives_no_further_member() {
    let servers = Servers::started(2);
    let advertise = ["--advertise", &servers.config.nodes[0].host];
    let third = servers.join("a", &advertise);
    servers.wait_for_voters(&[1, 2, 3]);
    drop(third);
    fs::remove_dir_all(servers.folder().join("a")).unwrap();
    servers.join("a", &advertise).refuses("add --id 3 to take its place");
    let third = servers.join("a", &[&advertise[..], &["--id", "3"]].concat());
    third.says("has joined as Node 3");
    servers.make_leader(3);
    servers.join("b", &["--id", "3"]).refuses("Node 3 runs at");
    assert_eq!(servers.ids(), [1, 2, 3]);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_secret_file_can_be_the_whole_configuration_or_its_line() {
    let servers = Servers::started(1);
    let text = fs::read_to_string(servers.file()).unwrap();
    let line = text.lines().find(|line| line.starts_with("secret = ")).unwrap();
    let join = |name: &str, secret: &str| {
        let (contact, file) = (servers.config.nodes[0].address(), servers.folder().join(name));
        fs::write(&file, secret).unwrap();
        let args = ["--join", &contact, "--secret-file", file.to_str().unwrap()];
        Node::start(&file.with_extension("d").join("cluster.toml"), &args)
    };
    join("wrong", "0123456789abcdef\n").refuses("wrong does not have the secret of this cluster. Copy the line");
    join("short", "0123\n").refuses("short is too short for a secret");
    let joined = [join("whole", &text), join("line", &format!("{line}\r\n"))];
    joined.iter().for_each(|node| node.says("has joined as"));
    servers.wait_for_voters(&[1, 2, 3]);
}
