//! Types the commands of the manual's first steps with servers.

use std::collections::BTreeMap;
use std::fs;
use std::time::Duration;

use raft_core::{Role, Term};
use server::activity::State;
use test_kit::process::{Process, Run as _, own_host};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::command::fits;
use crate::http::{agent, health};
use crate::tools::typed;

const PAGE: &str = include_str!("../../../../docs/operate/first-steps.md");

/// Returns the code blocks of the page that have this language.
fn blocks(language: &str) -> impl Iterator<Item = &'static str> {
    PAGE.split("```")
        .filter_map(move |block| block.strip_prefix(language)?.strip_prefix('\n'))
}

/// A person's terminals. Each test has a loopback address of its own in the place of 127.0.0.1.
struct Terminals {
    nodes: BTreeMap<u8, Process>,
    folder: tempfile::TempDir,
    host: String,
}

impl Terminals {
    fn new() -> Terminals {
        Terminals {
            nodes: BTreeMap::new(),
            folder: tempfile::tempdir().unwrap(),
            host: own_host(),
        }
    }

    fn run(&self, line: &str) -> String {
        typed(&line.replace("127.0.0.1", &self.host), self.folder.path())
            .code_and_text()
            .1
    }

    fn start(&mut self, line: &str) {
        let id = line.rsplit(' ').next().unwrap().parse().unwrap();
        self.nodes.insert(id, typed(line, self.folder.path()).start());
    }

    /// Returns the commands that `ftq configure` prints for five nodes.
    fn configure(&self) -> [String; 5] {
        let printed = self.run(blocks("sh").next().unwrap().lines().next().unwrap());
        assert!(!printed.contains("--new"), "{printed}");
        let commands = printed.lines().filter(|line| line.starts_with("  ftq "));
        Vec::from_iter(commands.map(str::to_owned)).try_into().unwrap()
    }

    fn url(&self, id: u8) -> String {
        format!("http://{}:710{id}", self.host)
    }

    /// Returns the states of all running nodes, if all answer.
    fn states(&self) -> Option<Vec<State>> {
        let state = |id: &u8| {
            agent()
                .get(self.url(*id) + "/health/state")
                .call()
                .ok()?
                .body_mut()
                .read_json()
                .ok()
        };
        self.nodes.keys().map(state).collect()
    }

    /// Waits until all running nodes follow one of them.
    fn leader_within(&self, limit: Duration) -> (u8, Term) {
        eventually(limit, "a leader", || {
            let states = self.states()?;
            let leader = states.iter().find(|state| state.role == Role::Leader)?;
            let follows = |state: &State| state.leader == Some(leader.id) && !state.is_rejoining;
            states.iter().all(follows).then_some((leader.id.0, leader.term))
        })
    }

    fn all_stand(&self) -> Vec<State> {
        let stand = |states: &Vec<State>| states.iter().all(|state| state.role == Role::PreCandidate);
        eventually(WITHIN, "all stand", || self.states().filter(stand))
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn five_nodes_start_one_by_one_and_lose_their_leaders() {
    let mut terminals = Terminals::new();
    let commands = terminals.configure();
    for (command, count) in commands[..2].iter().zip(1..) {
        terminals.start(command);
        let line = terminals.nodes[&1].line(&format!("Founders that answer: {count} of 5; a new cluster needs 3"));
        assert!(
            line.ends_with(health(&terminals.url(1)).trim_start_matches("ok, but").trim()),
            "{line}"
        );
        assert!(terminals.all_stand().iter().all(|state| state.term == Term(0)));
    }
    assert!(!terminals.nodes[&1].printed().contains("WARN"));
    terminals.start(&commands[2]);
    terminals.leader_within(WITHIN);
    commands[3..].iter().for_each(|command| terminals.start(command));
    // A busy machine can cause an election at any time. The tests of the core show in virtual time that the leader stays.
    for _ in 0..3 {
        let (leader, _) = terminals.leader_within(WITHIN);
        terminals.nodes.remove(&leader);
    }
    terminals.all_stand();
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn terms_rise_with_the_raft_of_the_paper() {
    let mut terminals = Terminals::new();
    let (commands, file) = (terminals.configure(), terminals.folder.path().join("cluster.toml"));
    fs::write(
        &file,
        fs::read_to_string(&file).unwrap() + blocks("toml").next().unwrap(),
    )
    .unwrap();
    terminals.start(&commands[0]);
    wait_until("its term rises", || {
        terminals
            .states()
            .is_some_and(|states| states[0].role == Role::Candidate && states[0].term > Term(2))
    });
    commands[1..3].iter().for_each(|command| terminals.start(command));
    terminals.leader_within(WITHIN);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_walk_through_has_its_output() {
    let mut terminals = Terminals::new();
    for step in blocks("console").flat_map(|block| block.split("$ ").skip(1)) {
        let (line, expected) = step.split_once('\n').unwrap();
        if let Some(node) = line.strip_suffix(" &") {
            terminals.start(node);
            if terminals.nodes.len() == 3 {
                terminals.leader_within(WITHIN);
            }
        } else if let Some(job) = line.strip_prefix("kill -9 %") {
            terminals.nodes.remove(&job.parse().unwrap()).unwrap();
        } else if let Some(folders) = line.strip_prefix("rm -r ") {
            folders
                .split(' ')
                .for_each(|folder| fs::remove_dir_all(terminals.folder.path().join(folder)).unwrap());
        } else if line.starts_with("ftq health") {
            wait_until(step, || fits(&terminals.run(line), expected));
        } else {
            let printed = terminals.run(line);
            assert!(fits(&printed, expected), "{step}{printed}");
        }
    }
}
