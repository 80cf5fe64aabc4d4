//! Tests that members move to other addresses, and that clients find them through any one member.

use std::fs;

use ftqueue::Answer;
use server::roster::Roster;
use test_kit::process::Run as _;
use test_kit::waiting::wait_until;

use crate::members::Node;
use crate::servers::Servers;
use crate::tools::ftq_command;

/// Runs `ftq client` with a variable for each of these settings. Returns its exit code, and everything that it prints.
fn client(settings: &[(&str, &str)], line: &str) -> (i32, String) {
    let mut command = ftq_command(&["client"]);
    command.args(line.split_whitespace());
    command.envs(settings.iter().copied()).code_and_text()
}

impl Servers {
    fn path(&self, name: &str) -> String {
        self.folder().join(name).display().to_string()
    }

    /// Starts a node with a folder of its own.
    fn run(&self, id: u8, more: &[&str]) -> Node {
        let (id, data) = (id.to_string(), self.path(&id.to_string()));
        Node::start(&self.file(), &[&["--id", &id, "--data", &data], more].concat())
    }

    /// Starts the only founder, and lets the nodes 2 and 3 join.
    fn grown(&self) -> [Option<Node>; 3] {
        let first = self.run(1, &["--new"]);
        let [second, third] = ["2", "3"].map(|id| {
            let node = self.join(id, &[]);
            node.says("has joined as");
            node
        });
        self.wait_for_voters(&[1, 2, 3]);
        self.ask("create_queue 7");
        [first, second, third].map(Some)
    }

    /// Waits until the log in the folder of a node has these addresses.
    fn wait_until_logged(&self, id: u8, addresses: &[String]) {
        let copy = self.path("copy");
        wait_until("the log has the addresses", || {
            let _ = fs::remove_dir_all(&copy);
            self.store(&["backup", "--data", &self.path(&id.to_string()), "--to", &copy]);
            let (_, shown) = self.store(&["show", "--data", &copy]);
            let has = |address: &String| shown.contains(&format!(" at {address}"));
            addresses.iter().all(has)
        });
    }
}

/// Returns an address for each of three nodes, on a host that no other test has.
fn new_addresses() -> Vec<String> {
    let other = Servers::new(3);
    other.config.nodes.iter().map(|node| node.address()).collect()
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_log_gets_the_addresses_of_members_that_move_one_by_one() {
    let (servers, new) = (Servers::new(1), new_addresses());
    let mut nodes = servers.grown();
    for (id, address) in (2..=3).zip(&new[1..]) {
        let (position, (host, port)) = (usize::from(id) - 1, address.split_once(':').unwrap());
        nodes[position] = None;
        let text = format!("id = {id}\nhost = \"{host}\"\nport = {port}\n");
        fs::write(servers.path(&format!("{id}/joined/node-{id}.toml")), text).unwrap();
        nodes[position] = Some(servers.run(id, &[]));
        servers.wait_until_logged(id, std::slice::from_ref(address));
    }
    servers.wait_until_logged(2, &new[1..]);
    drop(nodes);
    let _moved = [2, 3].map(|id| {
        fs::remove_file(servers.path(&format!("{id}/members.json"))).unwrap();
        servers.run(id, &[])
    });
    let pushed = servers.ftq(&["--node", &new[1], "push", "1", "42"], "");
    assert!(pushed.status.success(), "{pushed:?}");
}

/// The nodes 2 and 3 know only the new address of node 1, and must find each other through it.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn all_members_move_at_once() {
    let founders = Servers::new(3);
    let founded = [1, 2, 3].map(|id| founders.run(id, &["--new"]));
    founders.ask("create_queue 7");
    founders.wait_until_ready(3);
    let grown = Servers::new(1);
    drop((founded, grown.grown()));
    for servers in [founders, grown] {
        let new = new_addresses();
        let [first, _second, _third] = [(1, 1), (2, 0), (3, 0)].map(|(id, contact): (u8, usize)| {
            servers.run(id, &["--advertise", &new[usize::from(id) - 1], "--join", &new[contact]])
        });
        for id in 1..=3 {
            servers.wait_until_logged(id, &new);
        }
        drop(first);
        let pushed = servers.ftq(&["--node", &new[2], "push", "1", "42"], "");
        assert!(pushed.status.success(), "{pushed:?}");
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_member_without_its_folder_comes_back_at_another_address() {
    let (servers, new) = (Servers::new(1), new_addresses());
    let mut nodes = servers.grown();
    nodes[2] = None;
    let taken = servers.config.nodes[0].address();
    let refused = servers.join("3", &["--id", "3", "--advertise", &taken]);
    refused.refuses("Node 3 cannot move: Node 1 has the address");
    fs::remove_dir_all(servers.path("3")).unwrap();
    nodes[2] = Some(servers.join("3", &["--id", "3", "--advertise", &new[2]]));
    servers.wait_until_logged(1, &new[2..]);
    servers.make_leader(3);
    assert_eq!(servers.ask("push 1 42"), Answer::Pushed);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_client_finds_the_cluster_through_any_member_when_no_founder_is_left() {
    let servers = Servers::new(1);
    let mut nodes = servers.grown();
    let address = servers.change("remove 1").members[1].node().address();
    nodes[0] = None;
    let (file, missing, data) = (servers.path("cluster.toml"), servers.path("no/cluster.toml"), servers.path("2"));
    let (config, node) = (("FTQUEUE_CONFIG", file.as_str()), ("FTQUEUE_NODE", address.as_str()));
    let forgetful = |settings: &[(&str, &str)], line: &str| {
        let _ = fs::remove_file(servers.path("members.json"));
        client(settings, line)
    };
    for line in ["qsize 1", "members"] {
        wait_until("the advice", || {
            let (code, printed) = forgetful(&[config], &format!("--patience 0.2 {line}"));
            assert_eq!(code, 2, "{printed}");
            printed.contains("name any one with --node")
        });
    }
    let secret = format!("--secret-file {}", servers.secret_file().display());
    for (settings, flags) in [
        ([config, ("FTQUEUE_DATA", &data)], ""),
        ([config, node], ""),
        ([("FTQUEUE_CONFIG", &missing), node], secret.as_str()),
    ] {
        let (code, printed) = forgetful(&settings, &format!("--patience 60 {flags} qsize 1"));
        assert!(code == 0 && printed.starts_with("0\n"), "{settings:?}: {printed}");
        let (_, printed) = forgetful(&settings, &format!("members --json --patience 60 {flags}"));
        let roster: Roster = serde_json::from_str(&printed).unwrap();
        assert_eq!(roster.members.len(), 2);
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_member_does_not_move_to_an_address_at_which_nobody_reaches_it() {
    let (servers, new) = (Servers::new(1), new_addresses());
    let [_first, second, _third] = servers.grown();
    drop(second);
    let contact = servers.config.nodes[0].address();
    let listen = &Servers::new(1).config.nodes[0].host.clone();
    let file = servers.path("2/joined/node-2.toml");
    let before = fs::read_to_string(&file).unwrap();
    let moved = servers.run(2, &["--join", &contact, "--advertise", &new[1], "--listen", listen]);
    moved.says("does not reach this one");
    assert_eq!(fs::read_to_string(&file).unwrap(), before);
}
