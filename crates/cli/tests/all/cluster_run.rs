//! Tests that `ftq cluster` records a run that opens on the page.

use std::fs;
use std::io::Write as _;
use std::path::Path;

use ftqueue::{Answer, Operation, Write};
use node::clock::{Clock, ClockSetting};
use page_protocol::{FromRecorder, Request, Shown, ToRecorder};
use raft_core::{LogIndex, NodeId};
use recorder::{Recorder, ReplayedRun};
use test_kit::process::{Process, Run as _, send};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::members::Node;
use crate::servers::{PATIENCE, Servers, new_queue};
use crate::supervisor::cluster;
use crate::tools::ftq_command;

/// Returns the process id of a node. `folder` is the folder of its cluster.
pub(crate) fn process_of(folder: &Path, id: u8) -> u32 {
    let folder = folder.to_string_lossy();
    let processes = fs::read_dir("/proc").unwrap().flatten();
    let found = processes.filter_map(|entry| {
        let number: u32 = entry.file_name().to_str()?.parse().ok()?;
        let command_line = fs::read_to_string(entry.path().join("cmdline")).ok()?;
        let is_it = command_line.contains(&format!("node\0--id\0{id}\0")) && command_line.contains(&*folder);
        is_it.then_some(number)
    });
    found.max().expect("the node runs")
}

/// Returns the instant that the page shows.
fn shown(page: &mut Recorder) -> Box<Shown> {
    page.frame(1.0);
    let shown = page.recording.take_out().into_iter().find_map(|printed| match printed {
        FromRecorder::Shown(shown) => shown,
        _ => None,
    });
    shown.expect("an instant is shown")
}

/// The run has a node that is killed from outside.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_recorded_run_opens_on_the_page() {
    let servers = Servers::new(3);
    let folder = servers.folder();
    let mut supervisor = ftq_command(&["cluster", "--dir"]).arg(folder).start();
    let client = servers.client();
    let qid = new_queue(&client, 7);
    let push = |item| {
        let write = Write::Push { qid, item };
        assert_eq!(client.submit(Operation::Write(write), PATIENCE).result, Ok(Answer::Pushed));
    };
    (1..=40).for_each(push);
    send("KILL", process_of(folder, 2));
    (41..=50).for_each(push);
    assert_eq!(supervisor.stop("INT"), Some(0));

    let file = fs::read(folder.join("run.ftq")).unwrap();
    let repeated = ReplayedRun::of(&file).unwrap();
    assert_eq!(repeated.violations(), Vec::<String>::new());
    assert_eq!(repeated.hash(), repeated.kept_hash());
    let mut page = Recorder::new(vec![NodeId(1)], Clock::new(ClockSetting::starting_at(0.0)));
    let name = "run.ftq".to_owned();
    page.receive(ToRecorder::OpenFile { name, bytes: file });
    // The file opens while the nodes still ran, not after all of them had ended.
    let before = shown(&mut page);
    assert!(before.nodes.iter().any(|node| node.runs));
    page.receive(ToRecorder::Do(Request::LookAt(Some(before.end))));
    let shown = shown(&mut page);
    assert!(shown.nodes.iter().all(|node| !node.runs));
    let last = |id: usize| shown.nodes[id - 1].status.as_ref().unwrap().last_index;
    assert!(last(1).max(last(3)) > LogIndex(50), "{shown:?}");
    assert!(last(2) < last(1).max(last(3)), "it was killed before the last pushes");
}

fn recorded(servers: &Servers) -> Option<ReplayedRun> {
    let file = fs::read(servers.folder().join("run.ftq")).ok()?;
    Some(ReplayedRun::of(&file).expect("the file is always complete"))
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_run_remains_when_the_supervisor_is_killed() {
    let servers = Servers::new(3);
    let mut supervisor = cluster(servers.folder()).start();
    let client = servers.client();
    for label in 1..=10 {
        new_queue(&client, label);
    }
    let with_writes = || recorded(&servers).filter(|run| run.verdict().committed > 10);
    eventually(WITHIN, "the file has the writes", with_writes);
    supervisor.stop("KILL");
    let run = with_writes().unwrap();
    assert_eq!((run.hash(), run.violations()), (run.kept_hash(), Vec::new()));
}

/// A terminal does not read after Ctrl-S.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn sigterm_ends_a_supervisor_that_waits_for_its_terminal() {
    let (_terminal, mut output) = os::socket_pair().unwrap();
    output.set_nonblocking(true).unwrap();
    while output.write(&[0; 1_024]).is_ok() {}
    output.set_nonblocking(false).unwrap();
    let servers = Servers::new(1);
    let mut supervisor = cluster(servers.folder()).stdout(os::socket_as_stdio(output).unwrap()).start();
    new_queue(&servers.client(), 7);
    assert_eq!(supervisor.stop("TERM"), Some(0));
}

/// The supervisor lacks the inputs of such a node, so entries would seem to be committed without a majority.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_node_that_is_started_separately_ends_the_recording() {
    let servers = Servers::new(2);
    let mut supervisor = cluster(servers.folder()).start();
    let client = servers.client();
    new_queue(&client, 7);
    let killed = process_of(servers.folder(), 2);
    send("KILL", killed);
    wait_until("the node has ended", || !Path::new(&format!("/proc/{killed}")).exists());
    let _node = Node::start(&servers.file(), &["--id", "2"]);
    new_queue(&client, 8);
    supervisor.line("no longer recorded or checked: Node 2 was started separately");
    assert_eq!(supervisor.stop("TERM"), Some(0));
    assert_eq!(recorded(&servers).unwrap().violations(), Vec::<String>::new());
}

/// The second run starts from disks whose members are not the founders, and ends with a node that the command does not record.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn changing_members_violate_no_guarantee() {
    let servers = Servers::new(3);
    let stop = |supervisor: Process| {
        send("TERM", supervisor.id());
        let ended = supervisor.finish();
        let warnings = String::from_utf8(ended.stderr).unwrap();
        assert!(ended.status.success() && !warnings.contains("violated"), "{warnings}");
        assert_eq!(recorded(&servers).unwrap().violations(), Vec::<String>::new());
    };
    let supervisor = cluster(servers.folder()).start();
    servers.change("remove 1 2");
    new_queue(&servers.client(), 7);
    eventually(WITHIN, "the run is written", || recorded(&servers));
    stop(supervisor);
    let supervisor = cluster(servers.folder()).start();
    servers.change("add 1");
    let _joined = Node::start(&servers.file(), &["--join", &servers.config.nodes[2].address()]);
    supervisor.line("Node 4 was started separately");
    new_queue(&servers.client(), 8);
    stop(supervisor);
}
