//! Tests servers whose output is blocked, and what they write to their debug files.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::process::Stdio;

use os::LocalStream;
use raft_core::{NodeId, Role};
use server::activity::{activity_file, state_file};
use server::cluster_client::check_node;
use server::config::ClusterConfig;
use test_kit::process::{Process, Run as _, command, send};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::cluster_run::process_of;
use crate::http::{addresses, agent, front};
use crate::servers::{Servers, new_queue};
use crate::supervisor::cluster;
use crate::tools::ftq_command;

/// Returns an output that takes no further byte, and the end from which a test can read it. It is full of empty lines.
fn blocked() -> (Stdio, BufReader<LocalStream>) {
    let (mut writer, reader) = os::socket_pair().unwrap();
    writer.set_nonblocking(true).unwrap();
    while writer.write_all(&[b'\n'; 512]).is_ok() {}
    writer.set_nonblocking(false).unwrap();
    reader.set_read_timeout(Some(WITHIN)).unwrap();
    (os::socket_as_stdio(writer).unwrap(), BufReader::new(reader))
}

/// Starts a command whose standard output and standard error are blocked. Also returns the reader of each.
fn start_blocked(servers: &Servers, arguments: &[&str]) -> (Process, [BufReader<LocalStream>; 2]) {
    let ((stdout, output), (stderr, errors)) = (blocked(), blocked());
    let mut command = ftq_command(arguments);
    command.current_dir(servers.folder()).stdout(stdout).stderr(stderr);
    (command.start(), [output, errors])
}

fn text_at(url: &str) -> Option<String> {
    agent().get(url).call().ok()?.body_mut().read_to_string().ok()
}

/// Makes the first node log so many refused connections that it leaves lines out. Returns their number, as its metric has it.
///
/// Each connection asks for another node, because a node does not log a reason that it has logged lately.
fn overfill_log(servers: &Servers) -> u64 {
    let mut stranger = ClusterConfig::clone(&servers.config);
    eventually(WITHIN, "lines are left out", || {
        for id in (10..250).map(NodeId) {
            stranger.nodes[0].id = id;
            let refusal = check_node(&stranger, id).unwrap_err();
            assert!(refusal.contains("but this is"), "{refusal}");
        }
        let metrics = text_at(&format!("{}/metrics", addresses(servers)[0]))?;
        let mut lines = metrics.lines();
        let count = lines.find_map(|line| line.strip_prefix("ftqueue_log_lines_omitted_total "));
        count.unwrap().parse().ok().filter(|count| *count > 0)
    })
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_leader_whose_log_is_blocked_serves_without_a_follower_and_ends_at_a_signal() {
    let mut servers = Servers::new(3);
    let (mut first, _unread) = start_blocked(&servers, &["node", "--id", "1"]);
    servers.start([2, 3]);
    (1..=3).for_each(|id| servers.wait_until_ready(id));
    servers.make_leader(1);
    servers.supervisor.kill(NodeId(3));
    servers.ask("create_queue 7");
    servers.ask("push 1 42");
    assert_eq!(first.stop("TERM"), Some(143));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_log_that_flows_again_says_how_many_lines_it_lacks() {
    let servers = Servers::new(1);
    let (_node, [_, errors]) = start_blocked(&servers, &["node", "--id", "1"]);
    servers.wait_until_ready(1);
    let omitted = overfill_log(&servers);
    servers.ask("create_queue 7");
    let notice = format!("WARN {omitted} lines are missing here");
    assert!(errors.lines().any(|line| line.unwrap().contains(&notice)));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_client_of_another_cluster_does_not_fill_the_log() {
    let servers = Servers::new(1);
    let (mut node, [_, errors]) = start_blocked(&servers, &["node", "--id", "1"]);
    servers.wait_until_ready(1);
    let mut stranger = ClusterConfig::clone(&servers.config);
    stranger.name = "another cluster".to_owned();
    (0..20).for_each(|_| assert!(check_node(&stranger, NodeId(1)).is_err()));
    let reader = std::thread::spawn(|| Vec::from_iter(errors.lines().map(Result::unwrap)));
    node.stop("TERM");
    let mut lines = reader.join().unwrap();
    lines.retain(|line| line.contains("another cluster"));
    assert_eq!(lines.len(), 1, "{lines:?}");
}

/// A founder without data ends when another node says that a person has added founders to the file.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_last_error_passes_a_full_log() {
    let servers = Servers::new(1);
    let (mut node, [_, mut errors]) = start_blocked(&servers, &["node", "--id", "1"]);
    wait_until("it runs", || check_node(&servers.config, NodeId(1)).is_ok());
    overfill_log(&servers);
    wait_until("it is ready", || server::probe::check_ready(&servers.config, NodeId(1)).is_ok());
    fs::remove_file(servers.config.folder_of(NodeId(1)).join("node.db")).unwrap();
    wait_until("it has failed", || !server::join::runs(&servers.config, NodeId(1)));
    assert_eq!(node.ended(), None, "it waits for the reader");

    let mut log = String::new();
    errors.read_to_string(&mut log).unwrap();
    assert!(log.contains("\nftq: ") && log.contains("node.db was deleted"), "{}", log.trim());
    assert_eq!(node.exit_code(), Some(2));
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn other_servers_work_and_end_while_their_output_is_blocked() {
    let servers = Servers::new(3);
    let host = &servers.config.nodes[0].host;
    let site = servers.folder().join("dist");
    fs::create_dir(&site).unwrap();
    fs::write(site.join("index.html"), "<!doctype html>").unwrap();
    let (mut cluster, _unread) = start_blocked(&servers, &["cluster", "--port", "0", "--dir", "."]);
    servers.ask("create_queue 7");

    let address = format!("{host}:8200");
    let (mut front, _unread) = start_blocked(&servers, &["front", "--listen", &address]);
    wait_until("the front end answers", || {
        text_at(&format!("http://{address}/v1/queues/1/size")).is_some_and(|size| size == r#"{"size":0}"#)
    });
    assert_eq!(front.stop("TERM"), Some(143));

    let address = format!("{host}:8100");
    let (mut page, _unread) = start_blocked(&servers, &["page", "--listen", &address]);
    wait_until("the page answers", || text_at(&format!("http://{address}/")).is_some());
    assert_eq!(page.stop("TERM"), Some(0));

    assert_eq!(cluster.stop("TERM"), Some(0));
    assert!(fs::read(servers.folder().join("run.ftq")).unwrap().starts_with(b"FTQR"));
}

/// To open a named pipe without a reader blocks, like any call to a disk that hangs.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn files_that_hang_hold_up_neither_a_node_nor_its_supervisor() {
    let (id, debug) = (NodeId(1), "debug/node-1.log");
    for hanging in [[debug, "debug/node-1.err"], [debug, "state/node-1.new"]] {
        let servers = Servers::new(1);
        for folder in ["debug", "state"] {
            fs::create_dir(servers.folder().join(folder)).unwrap();
        }
        command("mkfifo").args(hanging).current_dir(servers.folder()).succeed();
        let mut cluster = cluster(servers.folder()).start();
        new_queue(&servers.client(), 7);
        if !hanging[1].starts_with("state") {
            wait_until("the state file does not wait for the debug file", || {
                let state = fs::read_to_string(state_file(servers.folder(), id));
                state.is_ok_and(|state| state.contains(&format!("{:?}", Role::Leader)))
            });
        }
        send("TERM", process_of(servers.folder(), 1));
        cluster.line("Node 1 has ended with exit code 143");
        assert_eq!(cluster.stop("TERM"), Some(0));
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_debug_file_has_the_reads_of_clients_and_no_health_probes() {
    let servers = Servers::started(3);
    (1..=3).for_each(|id| servers.wait_until_ready(id));
    let (_front, front) = front(&servers);
    for url in addresses(&servers).iter().chain([&front]).cycle().take(80) {
        text_at(&format!("{url}/health/ready"));
    }
    servers.ask("create_queue 0");
    servers.ask("get_qid 0");
    let read = |id| fs::read_to_string(activity_file(servers.folder(), NodeId(id))).unwrap();
    let events = eventually(WITHIN, "the read of the client", || {
        let events = String::from_iter((1..=3).map(read));
        let (_, after) = events.split_once(": create_queue 0")?;
        let has_read = after.contains("get_qid 0") && after.contains("A majority confirmed");
        has_read.then_some(events)
    });
    // The client may have tried each node, and more than once on a busy machine.
    let count = |text| events.matches(text).count();
    assert_eq!(count("get_qid"), count("get_qid 0"), "{events}");
    assert!(count("get_qid 0") < 20, "{events}");
    assert!((1..=count("get_qid 0")).contains(&count("A read waits")), "{events}");
    assert!(count("A majority confirmed") <= count("A read waits"), "{events}");
    assert!(count("Answered ") <= count("Received "), "{events}");
}
