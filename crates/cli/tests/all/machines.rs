//! Machines for tests: each has its own folder, its own `cluster.toml`, and a loopback address of its own.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use server::activity::State;
use server::config::Member;
use server::roster::Roster;
use test_kit::process::{Run as _, command};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::http::agent;
use crate::members::Node;
use crate::servers::Servers;
use crate::tools::ftq_command;

pub(crate) struct Machine {
    place: Servers,
}

impl Machine {
    /// Returns machines of which the first `founders` are the nodes of `cluster.toml`.
    pub(crate) fn several<const N: usize>(founders: usize) -> [Machine; N] {
        let machines = [(); N].map(|()| Machine { place: Servers::new(1) });
        machines[0].list_founders(&Vec::from_iter(&machines[..founders]));
        for machine in &machines[1..] {
            fs::copy(machines[0].file(), machine.file()).unwrap();
        }
        machines
    }

    /// Edits `cluster.toml`, so that it has the nodes 1, 2 and so on at these machines.
    pub(crate) fn list_founders(&self, founders: &[&Machine]) {
        let text = fs::read_to_string(self.file()).unwrap();
        let mut text = text.split_once("\n[[node]]").unwrap().0.to_owned();
        for (machine, id) in founders.iter().zip(1..) {
            let Member { host, port, .. } = machine.node();
            text += &format!("\n[[node]]\nid = {id}\nhost = \"{host}\"\nport = {port}\n");
        }
        fs::write(self.file(), text).unwrap();
    }

    pub(crate) fn node(&self) -> &Member {
        &self.place.config.nodes[0]
    }

    pub(crate) fn address(&self) -> String {
        self.node().address()
    }

    pub(crate) fn file(&self) -> PathBuf {
        self.place.file()
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.place.folder().join(name)
    }

    pub(crate) fn start(&self, flags: &str) -> Node {
        Node::start(&self.file(), &Vec::from_iter(flags.split_whitespace()))
    }

    /// Starts the node `id` at the address of this machine.
    pub(crate) fn take_over(&self, id: u8, contact: &Machine) -> Node {
        self.start(&format!("--id {id} --join {} --advertise {}", contact.address(), self.address()))
    }

    pub(crate) fn command(&self, line: &str) -> Command {
        let mut command = ftq_command(&Vec::from_iter(line.split_whitespace()));
        command.current_dir(self.place.folder());
        command
    }

    /// Runs `ftq`, and checks its exit code. Returns everything that it prints.
    #[track_caller]
    pub(crate) fn ftq(&self, expected: i32, line: &str) -> String {
        let (code, printed) = self.command(line).code_and_text();
        assert_eq!(code, expected, "{line}: {printed}");
        printed
    }

    /// Returns the answer to an operation.
    #[track_caller]
    pub(crate) fn ask(&self, operation: &str) -> String {
        self.ftq(0, &format!("client --patience 60 {operation}")).lines().next().unwrap().to_owned()
    }

    pub(crate) fn make_leader(&self, id: u8) {
        let line = format!("client members transfer {id}");
        wait_until(&line, || self.command(&line).code_and_text().0 == 0);
    }

    pub(crate) fn roster(&self) -> Roster {
        serde_json::from_str(&self.ask("members --json")).unwrap()
    }

    pub(crate) fn state(&self) -> Option<State> {
        serde_json::from_str(&self.get("/health/state")?).ok()
    }

    pub(crate) fn get(&self, path: &str) -> Option<String> {
        agent().get(format!("http://{}{path}", self.address())).call().ok()?.body_mut().read_to_string().ok()
    }

    /// Waits until a route of the node answers with this text.
    #[track_caller]
    pub(crate) fn shows(&self, path: &str, text: &str) {
        eventually(WITHIN, text, || self.get(path).filter(|answer| answer.contains(text)));
    }

    /// Waits until the node is ready, and has applied what the leader had.
    #[track_caller]
    pub(crate) fn catch_up(&self) {
        eventually(WITHIN, "it is ready", || self.get("/health/ready").filter(|answer| answer.starts_with("ok")));
        let last = self.roster().last_index;
        eventually(WITHIN, "it catches up", || self.state().filter(|state| state.last_applied.0 >= last));
    }
}

/// Starts the nodes 1, 2 and so on, and waits until all have a queue with one item.
pub(crate) fn serve<const N: usize>(machines: [&Machine; N]) -> [Node; N] {
    let nodes = start(machines, "");
    machines[0].ask("create_queue 7");
    machines[0].ask("push 1 1");
    machines.iter().for_each(|machine| machine.catch_up());
    nodes
}

pub(crate) fn start<const N: usize>(machines: [&Machine; N], flags: &str) -> [Node; N] {
    std::array::from_fn(|at| machines[at].start(&format!("--id {} {flags}", at + 1)))
}

pub(crate) fn copy(from: &Path, to: &Path) {
    command("cp").arg("-r").args([from, to]).succeed();
}
