//! Follows each procedure of the manual: once, a second time, and while another cluster runs at the same addresses.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use server::roster::{Part, Roster};
use test_kit::process::{Process, Run as _, command, own_host};
use test_kit::waiting::wait_until;

use crate::http::agent;
use crate::tools::typed;

const MANUAL: &str = concat!(
    include_str!("../../../../docs/operate/servers.md"),
    include_str!("../../../../docs/operate/members.md"),
    include_str!("../../../../docs/operate/storage.md")
);
const MACHINES: [&str; 5] = ["one", "two", "three", "four", "five"];

/// Where the three founders run.
#[derive(Clone, Copy, PartialEq)]
enum Layout {
    OneMachine,
    ThreeMachines,
}

/// The machines of the manual. Each is a folder and a loopback address.
struct Site {
    running: BTreeMap<u8, Process>,
    /// The machine and the command of each node.
    services: BTreeMap<u8, (&'static str, String)>,
    folder: tempfile::TempDir,
    hosts: [String; 5],
    /// Whether a command may refuse. It must still do no harm.
    may_refuse: bool,
}

impl Site {
    /// Starts a cluster whose queue has this item.
    fn new(layout: Layout, hosts: &[String; 5], item: i64) -> Site {
        let mut site = Site {
            running: BTreeMap::new(),
            services: BTreeMap::new(),
            folder: tempfile::tempdir().unwrap(),
            hosts: hosts.clone(),
            may_refuse: false,
        };
        site.shell("mkdir one two three four five");
        site.run(
            "one",
            match layout {
                Layout::OneMachine => "ftq configure one:7101 one:7102 one:7103",
                Layout::ThreeMachines => manual("ftq configure one two three"),
            },
        );
        site.shell("cp one/cluster.toml two && cp one/cluster.toml three");
        site.shell(&format!(
            "cd one && {} && cp secret ../four && cp secret ../five",
            manual("grep '^secret =' cluster.toml > secret")
        ));
        for (id, machine) in (1..=3).zip(MACHINES) {
            site.start(id, if layout == Layout::OneMachine { "one" } else { machine }, &format!("ftq node --id {id}"));
        }
        site.fill(item);
        site.check_ready(item);
        site
    }

    fn fill(&self, item: i64) {
        self.run("one", "ftq client --patience 60 create_queue 7");
        self.run("one", &format!("ftq client --patience 60 push 1 {item}"));
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn shell(&self, line: &str) {
        command("sh").args(["-c", line]).current_dir(self.path("")).succeed();
    }

    fn command(&self, machine: &str, line: &str) -> Command {
        let mut line = line.replace(" --listen 0.0.0.0", "").replace("127.0.0.1", "one");
        for (name, host) in MACHINES.iter().zip(&self.hosts) {
            line = line.replace(&format!(" {name}"), &format!(" {host}"));
        }
        typed(&line, &self.path(machine))
    }

    /// Runs a command, which succeeds without a warning or refuses. Returns its standard output.
    #[track_caller]
    fn run(&self, machine: &str, line: &str) -> String {
        let output = self.command(machine, line).run();
        let [printed, errors] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        let is_right = match output.status.code() {
            Some(0) => !errors.contains("ftq:"),
            Some(1 | 2) => self.may_refuse && !errors.is_empty(),
            _ => false,
        };
        assert!(is_right, "{line}: {printed}{errors}");
        printed
    }

    /// Starts a node, and waits until it runs or refuses.
    fn start(&mut self, id: u8, machine: &'static str, line: &str) {
        self.services.insert(id, (machine, line.to_owned()));
        let mut node = self.command(machine, line).start();
        let runs = |node: &Process| node.printed().contains(" runs address=");
        wait_until(line, || runs(&node) || node.ended().is_some());
        if runs(&node) {
            assert!(self.running.insert(id, node).is_none(), "Node {id} runs twice: {line}");
        } else {
            assert!(self.may_refuse && node.exit_code() == Some(2), "{line}: {}", node.printed());
        }
    }

    /// Starts the stopped nodes. Waits until these are the voters and have nothing to warn of, and checks the queue.
    fn check_ready(&mut self, item: i64) {
        self.may_refuse = false;
        for (id, (machine, line)) in self.services.clone() {
            if !self.running.contains_key(&id) {
                self.start(id, machine, &line);
            }
        }
        wait_until("all members are ready", || {
            let roster: Roster =
                serde_json::from_str(&self.run("one", "ftq client --patience 60 members --json")).unwrap();
            roster.members.len() == self.services.len()
                && roster.members.iter().all(|member| {
                    let answer = agent().get(format!("http://{}/health/ready", member.node().address())).call();
                    let text = answer.and_then(|mut answer| answer.body_mut().read_to_string());
                    member.standing == Part::Voter && text.is_ok_and(|text| text == "ok\n")
                })
        });
        assert_eq!(self.run("one", "ftq client --patience 60 top 1"), format!("{item}\n"));
        for log in self.running.values().map(Process::printed) {
            assert!(!log.contains("ERROR") && !log.contains("was put back"), "{log}");
        }
    }

    /// Runs `restore` or `recover` on each machine, with the copies in `monday`.
    fn on_all_machines(&self, verb: &str) {
        let first = self.run("one", &manual("ftq store restore --from monday --id 1").replace("restore", verb));
        let epoch = first.split("with --epoch ").nth(1).and_then(|rest| rest.lines().next()).expect(&first);
        let line = manual("ftq store restore --from monday --id 2 --epoch EPOCH")
            .replace("restore", verb)
            .replace("EPOCH", epoch);
        self.run("two", &line);
        self.run("three", &line.replace("--id 2", "--id 3"));
    }
}

/// Returns a line that the manual must have.
#[track_caller]
fn manual(line: &str) -> &str {
    assert!(MANUAL.contains(line), "the manual lacks: {line}");
    line
}

fn check(layout: Layout, procedure: impl Fn(&mut Site)) {
    let hosts = MACHINES.map(|_| own_host());
    let mut site = Site::new(layout, &hosts, 42);
    for is_repeated in [false, true] {
        site.may_refuse = is_repeated;
        procedure(&mut site);
        site.check_ready(42);
    }
    drop(site);

    let mut site = Site::new(layout, &hosts, 42);
    site.running.clear();
    let mut stranger = Site::new(layout, &hosts, 7);
    site.may_refuse = true;
    procedure(&mut site);
    stranger.check_ready(7);
    drop(stranger);
    site.check_ready(42);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_node_is_added() {
    check(Layout::ThreeMachines, |site| {
        site.start(
            4,
            "four",
            manual("ftq node --join one --secret-file secret --advertise four:7101 --listen 0.0.0.0"),
        );
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn nodes_are_announced_and_then_join() {
    check(Layout::ThreeMachines, |site| {
        let (_, printed) = site.command("one", manual("ftq client members add four five")).code_and_text();
        assert!(site.may_refuse || printed.contains("--id 5"), "{printed}");
        for (id, machine) in [(4, "four"), (5, "five")] {
            site.start(
                id,
                machine,
                &format!("ftq node --id {id} --join one --secret-file secret --advertise {machine}"),
            );
        }
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_disk_is_replaced() {
    check(Layout::ThreeMachines, |site| {
        site.running.remove(&3);
        site.shell("rm -r three/node-3");
        site.start(3, "three", "ftq node --id 3");
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_machine_is_replaced() {
    check(Layout::ThreeMachines, |site| {
        site.running.remove(&3);
        site.start(
            3,
            "four",
            manual("ftq node --id 3 --join one --secret-file secret --advertise four --listen 0.0.0.0"),
        );
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_node_is_moved() {
    check(Layout::ThreeMachines, |site| {
        site.running.remove(&3);
        site.shell("test -d four/node-3 || mv three/cluster.toml three/node-3 four");
        site.start(3, "four", manual("ftq node --id 3 --join one --advertise four --listen 0.0.0.0"));
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_node_is_removed() {
    check(Layout::ThreeMachines, |site| {
        if !site.run("one", manual("ftq client members remove 3")).is_empty() {
            site.running.remove(&3);
            site.services.remove(&3);
            site.shell("rm -rf three/node-3");
        }
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_leader_is_changed() {
    check(Layout::ThreeMachines, |site| {
        // On a busy machine, a transfer can miss its deadline.
        wait_until("the transfer", || {
            site.command("one", manual("ftq client members transfer 2")).run().status.success()
                || site.running.is_empty()
        });
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_backup_is_restored() {
    check(Layout::OneMachine, |site| {
        site.shell("rm -rf one/monday");
        site.run("one", manual("ftq store backup --to monday"));
        assert_eq!(site.command("one", "ftq store backup --to monday").code_and_text().0, 2);
        assert!(site.run("one", manual("ftq store show --data monday")).contains("42"));
        site.running.clear();
        for _ in 0..2 {
            let printed = site.run("one", manual("ftq store restore --from monday"));
            assert!(printed.contains("restored 3 nodes") && !printed.contains("other machines"), "{printed}");
        }
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_restore_is_undone() {
    check(Layout::OneMachine, |site| {
        site.running.clear();
        site.shell("cd one && rm -rf monday DIR node-*/replaced-*");
        site.run("one", "ftq store backup --to monday");
        site.run("one", "ftq store restore --from monday");
        site.shell("cd one && mkdir DIR && for n in node-?; do cp -r $n/replaced-1 DIR/$n; done");
        assert!(site.run("one", "ftq store restore --from DIR").contains("restored 3 nodes"));
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn several_machines_are_restored() {
    check(Layout::ThreeMachines, |site| {
        site.shell("rm -rf monday */monday");
        for machine in &MACHINES[..3] {
            site.run(machine, "ftq store backup --to monday");
        }
        site.running.clear();
        site.shell("mkdir monday && mv */monday/* monday && for m in one two three; do cp -r monday $m; done");
        site.on_all_machines("restore");
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_cluster_is_recovered() {
    check(Layout::OneMachine, |site| {
        site.running.clear();
        site.shell("rm -r one/node-2 one/node-3");
        assert!(site.run("one", manual("ftq store recover --dry-run")).contains("may be lost"));
        site.run("one", manual("ftq store recover --yes"));
        let again = site.run("one", "ftq store recover --yes");
        assert!(again.contains("you need no further one") && !again.contains("may be lost"), "{again}");
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn several_machines_are_recovered() {
    check(Layout::ThreeMachines, |site| {
        site.running.clear();
        site.shell("rm -rf two/node-2 three/node-3 */monday");
        site.shell("for m in one two three; do mkdir $m/monday && cp -r one/node-1 $m/monday; done");
        site.on_all_machines("recover --yes");
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_backup_becomes_a_separate_cluster() {
    check(Layout::OneMachine, |site| {
        site.run("one", "ftq store backup --to monday");
        site.run(
            "one",
            manual("ftq configure --config trial/cluster.toml 127.0.0.1:7201 127.0.0.1:7202 127.0.0.1:7203"),
        );
        let has_run = site.path("one/trial/state").exists();
        let (code, printed) =
            site.command("one", manual("ftq store restore --config trial/cluster.toml --from monday")).code_and_text();
        // The second restore says where the data of the trial is now. Its backup is as right as the first one.
        assert!(code == 0 && !printed.contains("ftq:"), "{printed}");
        assert_eq!(printed.contains("The replaced data is in"), has_run, "{printed}");
        let mut trial = site.command("one", &format!("{} --port 0", manual("ftq cluster --dir trial"))).start();
        assert_eq!(site.run("one", "ftq client --config trial/cluster.toml --patience 60 pop 1"), "42\n");
        trial.stop("TERM");
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_storage_is_converted() {
    check(Layout::OneMachine, |site| {
        site.running.clear();
        site.run("one", manual("ftq store convert --to log"));
        let file = site.path("one/cluster.toml");
        fs::write(&file, fs::read_to_string(&file).unwrap().replace("storage = \"sqlite\"", "storage = \"log\""))
            .unwrap();
    });
}
