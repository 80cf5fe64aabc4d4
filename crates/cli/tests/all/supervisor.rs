//! Tests commands that run until a signal ends them, as a person uses them in terminals: a folder or a port that is in use, and the commands that they print.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::Instant;

use raft_core::NodeId;
use server::activity::activity_file;

use crate::cluster_run::process_of;
use crate::servers::{Servers, WITHIN, eventually, new_queue};
use crate::signals::{send, wait};

/// A command in a terminal.
struct Terminal {
    child: Child,
    output: Receiver<String>,
    /// The lines of standard output and standard error so far.
    lines: Vec<String>,
}

impl Terminal {
    fn start(command: &mut Command) -> Terminal {
        Terminal::start_with_input(command.stdin(Stdio::null()))
    }

    fn start_with_input(command: &mut Command) -> Terminal {
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let (sender, output) = channel();
        forward(child.stdout.take().unwrap(), sender.clone());
        forward(child.stderr.take().unwrap(), sender);
        let lines = Vec::new();
        Terminal { child, output, lines }
    }

    /// Starts a command whose output cannot be written, as after its terminal was closed.
    fn unwritable(command: &mut Command) -> Terminal {
        let full = || fs::OpenOptions::new().write(true).open("/dev/full").unwrap();
        let command = command.stdin(Stdio::null()).stdout(full()).stderr(full());
        Terminal {
            child: command.spawn().unwrap(),
            output: channel().1,
            lines: Vec::new(),
        }
    }

    /// Waits until the command prints a line with this text, and returns the line.
    #[track_caller]
    fn line(&mut self, text: &str) -> String {
        let until = Instant::now() + WITHIN;
        loop {
            if let Some(line) = self.lines.iter().find(|line| line.contains(text)) {
                return line.clone();
            }
            match self
                .output
                .recv_timeout(until.saturating_duration_since(Instant::now()))
            {
                Ok(line) => self.lines.push(line),
                Err(_) => panic!("no line has {text:?}: {:#?}", self.lines),
            }
        }
    }

    /// Waits until the command has ended, and returns its exit code.
    fn exit_code(&mut self) -> Option<i32> {
        eventually(WITHIN, "the command ends", || self.child.try_wait().unwrap()).code()
    }

    /// Ends the command with SIGTERM, and returns its exit code. Ctrl-C is ignored if the tests run in the background of a script.
    fn stop(&mut self) -> Option<i32> {
        send("TERM", self.child.id());
        self.exit_code()
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        // It has usually ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn forward(output: impl Read + Send + 'static, lines: Sender<String>) {
    thread::spawn(move || {
        let output = BufReader::new(output).lines().map_while(Result::ok);
        output.for_each(|line| drop(lines.send(line)));
    });
}

fn ftq(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_ftq"));
    command.args(arguments);
    command
}

/// Returns `ftq cluster` for a folder.
fn cluster(folder: &Path) -> Command {
    let mut command = ftq(&["cluster", "--port", "0", "--dir"]);
    command.arg(folder);
    command
}

/// Two supervisors in one folder would overwrite the files of each other.
#[test]
fn only_one_cluster_at_a_time_uses_a_folder() {
    let servers = Servers::new(1);
    let folder = servers.folder().join("my cluster");
    fs::create_dir(&folder).unwrap();
    fs::copy(servers.file(), folder.join("cluster.toml")).unwrap();
    let (run, before) = (folder.join("run.ftq"), folder.join("run.before.ftq"));
    fs::write(&run, "the previous run").unwrap();

    let mut first = Terminal::start(&mut cluster(&folder));
    first.line("is the leader");
    let mut second = cluster(&folder);
    let refused = wait(second.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap());
    let why = String::from_utf8(refused.stderr).unwrap();
    assert_eq!((refused.status.code(), refused.stdout.len()), (Some(2), 0), "{why}");
    assert!(
        why.contains("my cluster is in use: a cluster already runs there"),
        "{why}"
    );
    assert!(why.contains(&format!("as process {}.", first.child.id())), "{why}");
    assert_eq!(first.stop(), Some(0));
    assert!(fs::read(&run).unwrap().starts_with(b"FTQR"));
    assert_eq!(fs::read_to_string(&before).unwrap(), "the previous run");

    // The printed commands work for a path with a space.
    for (before, path) in [
        ("ftq client --config ", folder.join("cluster.toml")),
        ("ftq open ", run),
    ] {
        let line = first.line(before);
        let (_, arguments) = line.split_once(before).unwrap();
        assert_eq!(
            shlex::split(arguments),
            Some(vec![path.to_str().unwrap().to_owned()]),
            "{line}"
        );
    }

    // A crash releases the folder.
    let mut crashed = Terminal::start(&mut cluster(&folder));
    crashed.line("is the leader");
    crashed.child.kill().unwrap();
    crashed.exit_code();
    let node = fs::File::open(folder.join("node-1/lock")).unwrap();
    eventually(WITHIN, "its node has ended", || node.try_lock().ok());
    drop(node);
    let mut next = Terminal::start(&mut cluster(&folder));
    next.line("is the leader");
    assert_eq!(next.stop(), Some(0));
}

#[test]
fn a_cluster_starts_only_if_a_majority_has_its_ports() {
    let servers = Servers::new(3);
    let nodes = &servers.config.nodes;
    let [_first, second] = [0, 1].map(|at| TcpListener::bind(nodes[at].address()).unwrap());
    let mut refused = Terminal::start(&mut cluster(servers.folder()));
    refused.line(&format!(
        "uses 2 ports of this one: {}, {}.",
        nodes[0].port, nodes[1].port
    ));
    assert_eq!(refused.exit_code(), Some(2));
    assert_eq!(fs::read_dir(servers.folder()).unwrap().count(), 1, "only cluster.toml");
    drop(second);
    Terminal::start(&mut cluster(servers.folder())).line("is the leader");
}

#[test]
fn only_one_evaluation_at_a_time_uses_a_folder() {
    let folder = tempfile::tempdir().unwrap();
    let mut evaluate = ftq(&[
        "evaluate",
        "--against",
        "simulator",
        "--turns",
        "30",
        "--seconds",
        "60",
        "--out",
    ]);
    let first = Terminal::start(evaluate.arg(folder.path()));
    let saved = folder.path().join("runs/saved");
    eventually(WITHIN, "it saves runs", || fs::write(&saved, "").ok());
    send("STOP", first.child.id());
    let mut second = Terminal::start(&mut evaluate);
    second.line("an evaluation already runs there");
    assert_eq!((second.exit_code(), saved.exists()), (Some(2), true));
}

#[test]
fn configure_prints_the_commands_that_fit_the_hosts() {
    for (hosts, advice, flags) in [
        ("127.0.0.1:1 [::1]:2 localhost:3", "on this machine", "--id 3"),
        ("one two", "Copy it", "--id 1 --listen 0.0.0.0"),
        ("2001:db8::1", "Copy it", "--id 1 --listen ::"),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let mut configure = ftq(&["configure", "--config", "my cluster.toml"]);
        let mut created = Terminal::start(configure.args(hosts.split(' ')).current_dir(&folder));
        created.line(advice);
        assert_eq!(
            created.line(flags),
            format!("  ftq node --config 'my cluster.toml' {flags}")
        );
        Terminal::start(configure.args(["--storage", "log"]))
            .line("`ftq store convert --config 'my cluster.toml' --to log`");
    }
}

#[test]
fn servers_that_cannot_print_keep_running() {
    let servers = Servers::new(3);
    let mut cluster = Terminal::unwritable(&mut cluster(servers.folder()));
    let client = servers.client();
    new_queue(&client, 7);
    // The supervisor reports the end of this node.
    let killed = process_of(servers.folder(), 2);
    send("KILL", killed);
    eventually(WITHIN, "the supervisor has noticed it", || {
        (!Path::new(&format!("/proc/{killed}")).exists()).then_some(())
    });
    new_queue(&client, 8);
    assert_eq!(cluster.stop(), Some(0));

    let servers = Servers::new(1);
    let mut node = Terminal::unwritable(ftq(&["node", "--id", "1", "--config"]).arg(servers.file()));
    new_queue(&servers.client(), 7);
    assert_eq!(node.stop(), Some(143));
}

/// Then nothing is recorded, and an empty run must not replace the last one.
#[test]
fn the_last_run_remains_if_all_nodes_run_elsewhere() {
    let servers = Servers::started(1);
    servers.leader_within(WITHIN);
    let run = servers.folder().join("run.ftq");
    fs::write(&run, "the previous run").unwrap();
    let mut cluster = Terminal::start(&mut cluster(servers.folder()));
    cluster.line("Node 1 already runs");
    assert_eq!(cluster.stop(), Some(0));
    assert_eq!(fs::read_to_string(&run).unwrap(), "the previous run");
    assert!(!servers.folder().join("run.before.ftq").exists());
}

#[test]
fn a_page_takes_the_next_free_port() {
    let servers = Servers::new(1);
    let site = servers.folder().join("site");
    fs::create_dir(&site).unwrap();
    fs::write(site.join("index.html"), "<!doctype html><title>A built page</title>").unwrap();
    let busy = TcpListener::bind(("127.0.0.1", 0)).unwrap();
    let port = busy.local_addr().unwrap().port().to_string();
    let folder = servers.folder().to_str().unwrap();
    for arguments in [&["open", "--no-browser"][..], &["cluster", "--dir", folder]] {
        let mut command = ftq(arguments);
        let mut server = Terminal::start(command.args(["--port", &port, "--site"]).arg(&site));
        server.line(&format!("port {port} is not free, so the page has port "));
        let line = server.line("http://127.0.0.1:");
        let address = &line[line.find("http").unwrap()..];
        let page = ureq::get(address).call().unwrap().body_mut().read_to_string().unwrap();
        assert!(page.contains("A built page"), "{arguments:?}: {page}");
        assert_eq!(server.stop(), Some(0), "{arguments:?}");
    }
}

/// `ftq open` and `ftq cluster` are in the tests above.
#[test]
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
        let mut server = Terminal::start(ftq(arguments).arg("--config").arg(&file));
        server.line(ready);
        assert_eq!(server.stop(), Some(code), "{arguments:?}");
    }
    // The node has released its folder.
    assert!(servers.config.folder_of(NodeId(1)).exists());
}

/// This is how logrotate works.
#[test]
fn a_node_without_a_terminal_starts_a_new_log_after_sighup() {
    let servers = Servers::new(1);
    // A service has no terminal.
    let mut command = Command::new("setsid");
    command
        .arg(env!("CARGO_BIN_EXE_ftq"))
        .args(["node", "--id", "1", "--config"]);
    let mut node = Terminal::start(command.arg(servers.file()));
    let client = servers.client();
    new_queue(&client, 7);
    let log = activity_file(servers.folder(), NodeId(1));
    let has_lines = || fs::metadata(&log).is_ok_and(|log| log.len() > 0).then_some(());
    eventually(WITHIN, "a log", has_lines);
    fs::rename(&log, log.with_extension("old")).unwrap();
    send("HUP", node.child.id());
    new_queue(&client, 8);
    eventually(WITHIN, "a new log", has_lines);
    assert_eq!(node.stop(), Some(143));
}

/// `script` provides a terminal for the prompt.
#[test]
fn a_prompt_survives_a_paste_and_ctrl_c() {
    let mut servers = Servers::started(3);
    let leader = servers.leader_within(WITHIN);
    let (file, state) = (servers.file(), servers.folder().join("state of the person"));
    // Ctrl-C is ignored if the tests run in the background of a script.
    let client = [
        "exec",
        "env",
        "--default-signal=INT",
        env!("CARGO_BIN_EXE_ftq"),
        "client",
        "--patience",
        "60",
        "--config",
        file.to_str().unwrap(),
    ];
    let client = shlex::try_join(client).unwrap();
    let start = || {
        let mut command = Command::new("script");
        command.args(["--quiet", "--flush", "--return", "--command", &client, "/dev/null"]);
        command.env("TERM", "xterm").env("XDG_STATE_HOME", &state);
        let mut prompt = Terminal::start_with_input(command.stdin(Stdio::piped()));
        prompt.line("Type an operation");
        let keys = prompt.child.stdin.take().unwrap();
        (prompt, keys)
    };
    let (mut prompt, mut keys) = start();
    // A terminal sends pasted text between these marks.
    keys.write_all(b"\x1b[200~create_queue 7\r# a comment\rcreate_queue 7\r\x1b[201~\r")
        .unwrap();
    prompt.line("the label is taken by queue 1");
    // These lines are typed ahead.
    keys.write_all(b"create_queue 8\rqsize 2\rcreate_queue 8\r").unwrap();
    prompt.line("the label is taken by queue 2");

    // Without a majority, no write is answered.
    for other in servers.config.members().into_iter().filter(|id| *id != leader) {
        servers.supervisor.kill(other);
    }
    // Ctrl-C also cancels the line that was typed ahead.
    keys.write_all(b"push 1 5\rexit\r").unwrap();
    prompt.line("ftq: no answer yet: Node ");
    assert!(!prompt.lines.concat().contains("protocol error"), "{:#?}", prompt.lines);
    keys.write_all(b"\x03").unwrap();
    keys.write_all(b"help\r").unwrap();
    prompt.line("Creates an empty queue");
    let is_result = |line: &String| line.contains("outcome unknown: ") || line.contains("nothing was done: ");
    assert!(prompt.lines.iter().any(is_result), "{:#?}", prompt.lines);
    keys.write_all(b"exit\r").unwrap();
    assert_eq!(prompt.exit_code(), Some(0));

    // The arrow keys of the next prompt find the earlier lines.
    let (mut prompt, mut keys) = start();
    keys.write_all(b"\x1b[A\x1b[A\r").unwrap();
    prompt.line("Creates an empty queue");
    keys.write_all(b"quit\r").unwrap();
    assert_eq!(prompt.exit_code(), Some(0));
}
