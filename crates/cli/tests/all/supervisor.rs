//! Tests commands that run until a signal ends them, as a person uses them in terminals: a folder or a port that is in use, and the commands that they print.

use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::{Command, Stdio};

use raft_core::NodeId;
use server::activity::activity_file;
use server::join;
use test_kit::process::{Process, Run as _, command, send};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::cluster_run::process_of;
use crate::http::agent;
use crate::servers::{Servers, new_queue};
use crate::tools::{FTQ, ftq_command, typed};

/// Starts a command whose output cannot be written, as after its terminal was closed.
fn start_unwritable(command: &mut Command) -> Process {
    let full = || fs::OpenOptions::new().write(true).open("/dev/full").unwrap();
    command.stdout(full()).stderr(full()).start()
}

/// Returns `ftq cluster` for a folder.
pub(crate) fn cluster(folder: &Path) -> Command {
    let mut command = ftq_command(&["cluster", "--port", "0", "--dir"]);
    command.arg(folder);
    command
}

/// Two supervisors in one folder would overwrite the files of each other.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn only_one_cluster_at_a_time_uses_a_folder() {
    let servers = Servers::new(1);
    let folder = servers.folder().join("my cluster");
    fs::create_dir(&folder).unwrap();
    fs::copy(servers.file(), folder.join("cluster.toml")).unwrap();
    let (run, before) = (folder.join("run.ftq"), folder.join("run.before.ftq"));
    fs::write(&run, "the previous run").unwrap();

    let mut first = cluster(&folder).start();
    first.line("is the leader");
    let refused = cluster(&folder).start().finish();
    let why = String::from_utf8(refused.stderr).unwrap();
    assert_eq!((refused.status.code(), refused.stdout.len()), (Some(2), 0), "{why}");
    assert!(why.contains("my cluster is in use: a cluster already runs there"), "{why}");
    assert!(why.contains(&format!("as process {}.", first.id())), "{why}");
    assert_eq!(first.stop("TERM"), Some(0));
    assert!(fs::read(&run).unwrap().starts_with(b"FTQR"));
    assert_eq!(fs::read_to_string(&before).unwrap(), "the previous run");

    // The printed commands work for a path with a space.
    for (before, path) in [("ftq client --config ", folder.join("cluster.toml")), ("ftq open ", run)] {
        let line = first.line(before);
        let (_, arguments) = line.split_once(before).unwrap();
        assert_eq!(shlex::split(arguments), Some(vec![path.to_str().unwrap().to_owned()]), "{line}");
    }

    // A crash releases the folder.
    let mut crashed = cluster(&folder).start();
    crashed.line("is the leader");
    crashed.stop("KILL");
    let node = fs::File::open(folder.join("node-1/lock")).unwrap();
    eventually(WITHIN, "its node has ended", || node.try_lock().ok());
    drop(node);
    let mut next = cluster(&folder).start();
    next.line("is the leader");
    assert_eq!(next.stop("TERM"), Some(0));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_cluster_starts_only_if_a_majority_has_its_ports() {
    let servers = Servers::new(3);
    let nodes = &servers.config.nodes;
    let [_first, second] = [0, 1].map(|at| TcpListener::bind(nodes[at].address()).unwrap());
    let mut refused = cluster(servers.folder()).start();
    refused.line(&format!("uses 2 ports of this one: {}, {}.", nodes[0].port, nodes[1].port));
    assert_eq!(refused.exit_code(), Some(2));
    assert_eq!(fs::read_dir(servers.folder()).unwrap().count(), 1, "only cluster.toml");
    drop(second);
    cluster(servers.folder()).start().line("is the leader");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn only_one_evaluation_at_a_time_uses_a_folder() {
    let folder = tempfile::tempdir().unwrap();
    let mut evaluate =
        ftq_command(&["evaluate", "--against", "simulator", "--turns", "30", "--seconds", "60", "--out"]);
    let first = evaluate.arg(folder.path()).start();
    let saved = folder.path().join("runs/saved");
    eventually(WITHIN, "it saves runs", || fs::write(&saved, "").ok());
    send("STOP", first.id());
    let mut second = evaluate.start();
    second.line("an evaluation already runs there");
    assert_eq!((second.exit_code(), saved.exists()), (Some(2), true));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn configure_prints_the_commands_that_fit_the_hosts() {
    for (hosts, advice, flags) in [
        ("127.0.0.1:1 [::1]:2 localhost:3", "on this machine", "--id 3"),
        ("one two", "Copy it", "--id 1 --listen 0.0.0.0"),
        ("2001:db8::1", "Copy it", "--id 1 --listen ::"),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let mut configure = ftq_command(&["configure", "--config", "my cluster.toml"]);
        let created = configure.args(hosts.split(' ')).current_dir(&folder).start();
        created.line(advice);
        assert_eq!(created.line(flags), format!("  ftq node --config 'my cluster.toml' {flags}"));
        configure.args(["--storage", "log"]).start().line("`ftq store convert --config 'my cluster.toml' --to log`");
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn servers_that_cannot_print_keep_running() {
    let servers = Servers::new(3);
    let mut cluster = start_unwritable(&mut cluster(servers.folder()));
    let client = servers.client();
    new_queue(&client, 7);
    // The supervisor reports the end of this node.
    let killed = process_of(servers.folder(), 2);
    send("KILL", killed);
    wait_until("the supervisor has noticed it", || !Path::new(&format!("/proc/{killed}")).exists());
    new_queue(&client, 8);
    assert_eq!(cluster.stop("TERM"), Some(0));

    let servers = Servers::new(1);
    let mut node = start_unwritable(ftq_command(&["node", "--id", "1", "--config"]).arg(servers.file()));
    new_queue(&servers.client(), 7);
    assert_eq!(node.stop("TERM"), Some(143));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_cluster_names_no_false_cause_and_the_node_that_outlives_it() {
    let servers = Servers::new(1);
    let mut cluster = cluster(servers.folder()).start();
    cluster.line("is the leader");
    send("KILL", process_of(servers.folder(), 1));
    let log = servers.folder().join("debug/node-1.err");
    assert_eq!(
        cluster.line("Node 1 has ended"),
        format!("Node 1 has ended by signal 9 (SIGKILL). Its log is {}", log.display())
    );
    let advice = cluster.line("Start it again:").replace("Start it again:", "");
    let node = typed(&advice, servers.folder()).start();
    node.line("Node 1 runs");
    assert_eq!(cluster.stop("TERM"), Some(0));
    cluster.line("Node 1 still runs");
    assert!(!cluster.printed().contains("All nodes have stopped"));
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_cluster_starts_a_removed_founder_only_when_it_is_added_again() {
    let servers = Servers::new(3);
    let mut first = cluster(servers.folder()).start();
    servers.ask("create_queue 7");
    servers.make_leader(1);
    servers.change("remove 2 3");
    first.line("Node 2 was removed");
    first.line("Node 3 was removed");
    assert_eq!(first.stop("TERM"), Some(0));
    first.line("All nodes have stopped");

    let second = cluster(servers.folder()).start();
    assert!(second.line("Started ").starts_with("Started 1 node of"));
    second.line("no longer a member: Node 2, Node 3");
    servers.ask("push 1 42");
    assert!(!join::runs(&servers.config, NodeId(2)));
    servers.change(&format!("add 2={}", servers.config.nodes[1].address()));
    second.line("Started Node 2");
    servers.wait_for_voters(&[1, 2]);
    assert!(!join::runs(&servers.config, NodeId(3)));
}

/// Then nothing is recorded, and an empty run must not replace the last one.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_last_run_remains_if_all_nodes_run_elsewhere() {
    let servers = Servers::started(1);
    servers.leader_within(WITHIN);
    let run = servers.folder().join("run.ftq");
    fs::write(&run, "the previous run").unwrap();
    let mut cluster = cluster(servers.folder()).start();
    cluster.line("Node 1 already runs");
    assert_eq!(cluster.stop("TERM"), Some(0));
    assert_eq!(fs::read_to_string(&run).unwrap(), "the previous run");
    assert!(!servers.folder().join("run.before.ftq").exists());
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_page_takes_the_next_free_port() {
    let servers = Servers::new(1);
    let site = servers.folder().join("site");
    fs::create_dir(&site).unwrap();
    fs::write(site.join("index.html"), "<!doctype html><title>A built page</title>").unwrap();
    let busy = TcpListener::bind(("127.0.0.1", 0)).unwrap();
    let port = busy.local_addr().unwrap().port().to_string();
    let folder = servers.folder().to_str().unwrap();
    for arguments in [&["open", "--no-browser"][..], &["cluster", "--dir", folder]] {
        let mut command = ftq_command(arguments);
        let mut server = command.args(["--port", &port, "--site"]).arg(&site).start();
        server.line(&format!("port {port} is not free, so the page has port "));
        let line = server.line("http://127.0.0.1:");
        let address = &line[line.find("http").unwrap()..];
        let page = agent().get(address).call().unwrap().body_mut().read_to_string().unwrap();
        assert!(page.contains("A built page"), "{arguments:?}: {page}");
        assert_eq!(server.stop("TERM"), Some(0), "{arguments:?}");
    }
}

/// `ftq open` and `ftq cluster` are in the tests above.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn servers_exit_after_a_signal_with_the_code_of_the_manual() {
    let servers = Servers::new(1);
    let site = servers.folder().join("site");
    fs::create_dir(&site).unwrap();
    fs::write(site.join("index.html"), "<!doctype html>").unwrap();
    let (file, site) = (servers.file(), site.to_str().unwrap());
    for (arguments, ready, code) in [
        (&["page", "--listen", "127.0.0.1:0", "--site", site][..], "The page:", 0),
        (&["front", "--listen", "127.0.0.1:0"], "Queues over HTTP:", 143),
        (&["node", "--id", "1"], "Node 1 runs", 143),
    ] {
        let mut server = ftq_command(arguments).arg("--config").arg(&file).start();
        server.line(ready);
        assert_eq!(server.stop("TERM"), Some(code), "{arguments:?}");
    }
    // The node has released its folder.
    assert!(servers.config.folder_of(NodeId(1)).exists());
}

/// This is how logrotate works.
#[test]
#[ignore = "needs setsid: cargo xtask test --only tools"]
fn a_node_without_a_terminal_starts_a_new_log_after_sighup() {
    let servers = Servers::new(1);
    // A service has no terminal.
    let mut command = command("setsid");
    command.arg(FTQ).args(["node", "--id", "1", "--config"]);
    let mut node = command.arg(servers.file()).start();
    let client = servers.client();
    new_queue(&client, 7);
    let log = activity_file(servers.folder(), NodeId(1));
    let has_lines = || fs::metadata(&log).is_ok_and(|log| log.len() > 0).then_some(());
    eventually(WITHIN, "a log", has_lines);
    fs::rename(&log, log.with_extension("old")).unwrap();
    send("HUP", node.id());
    new_queue(&client, 8);
    eventually(WITHIN, "a new log", has_lines);
    assert_eq!(node.stop("TERM"), Some(143));
}

/// `script` provides a terminal for the prompt.
#[test]
#[ignore = "needs script: cargo xtask test --only tools"]
fn a_prompt_survives_a_paste_and_ctrl_c() {
    let mut servers = Servers::started(3);
    let leader = servers.leader_within(WITHIN);
    let (file, state) = (servers.file(), servers.folder().join("state of the person"));
    let client = ["exec", FTQ, "client", "--patience", "60", "--config", file.to_str().unwrap()];
    let client = shlex::try_join(client).unwrap();
    let start = || {
        let mut command = command("script");
        command.args(["--quiet", "--flush", "--return", "--command", &client, "/dev/null"]);
        command.env("TERM", "xterm").env("XDG_STATE_HOME", &state);
        let prompt = command.stdin(Stdio::piped()).start();
        prompt.line("Type an operation");
        prompt
    };
    let mut prompt = start();
    // A terminal sends pasted text between these marks.
    prompt.write("\x1b[200~create_queue 7\r# a comment\rcreate_queue 7\r\x1b[201~\r");
    prompt.line("the label is taken by queue 1");
    // These lines are typed ahead.
    prompt.write("create_queue 8\rqsize 2\rcreate_queue 8\r");
    prompt.line("the label is taken by queue 2");

    // Without a majority, no write is answered.
    for other in servers.config.members().into_iter().filter(|id| *id != leader) {
        servers.supervisor.kill(other);
    }
    // Ctrl-C also cancels the line that was typed ahead.
    prompt.write("push 1 5\rexit\r");
    prompt.line("ftq: no answer yet: Node ");
    assert!(!prompt.printed().contains("protocol error"));
    prompt.write("\x03");
    prompt.write("help\r");
    prompt.line("Creates an empty queue");
    let printed = prompt.printed();
    assert!(printed.contains("outcome unknown: ") || printed.contains("nothing was done: "));
    prompt.write("exit\r");
    assert_eq!(prompt.exit_code(), Some(0));

    // The arrow keys of the next prompt find the earlier lines.
    let mut prompt = start();
    prompt.write("\x1b[A\x1b[A\r");
    prompt.line("Creates an empty queue");
    prompt.write("quit\r");
    assert_eq!(prompt.exit_code(), Some(0));
}
