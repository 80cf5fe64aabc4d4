//! Types the commands of the manual's first steps with servers, and the examples of their help texts.

use std::collections::BTreeMap;
use std::fs;
use std::time::Duration;

use raft_core::{Role, Term};
use server::activity::State;
use test_kit::process::{Process, Run as _, command, own_host};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::command::fits;
use crate::http::{agent, front, health};
use crate::servers::Servers;
use crate::tools::{ftq_command, typed};

const PAGE: &str = include_str!("../../../../docs/operate/first-steps.md");

/// Returns the code blocks of the page that have this language.
fn blocks(language: &str) -> impl Iterator<Item = &'static str> {
    PAGE.split("```").filter_map(move |block| block.strip_prefix(language)?.strip_prefix('\n'))
}

/// Returns a line without the numbers of nodes and terms, which chance decides in an election.
fn without_chance(line: &str) -> String {
    let mut words = Vec::from_iter(line.split(' '));
    for at in 1..words.len() {
        if ["Node", "term"].contains(&words[at - 1]) && !words[at].starts_with('0') {
            words[at] = words[at].trim_start_matches(|letter: char| letter.is_ascii_digit());
        }
    }
    words.join(" ")
}

/// Returns the commands in the help of a command that follow a text.
fn examples(command: &str, after: &str) -> Vec<String> {
    let help = ftq_command(&[command, "--help"]).succeed();
    let lines = help.split_once(after).unwrap().1.lines();
    let commands = lines.filter(|line| line.starts_with("  ftq ") || line.starts_with("  curl "));
    Vec::from_iter(commands.map(|line| line.trim().split("  ").next().unwrap().to_owned()))
}

/// A person's terminals. Each test has a loopback address of its own in the place of 127.0.0.1.
struct Terminals {
    nodes: BTreeMap<u8, Process>,
    folder: tempfile::TempDir,
    host: String,
}

impl Terminals {
    fn new() -> Terminals {
        Terminals { nodes: BTreeMap::new(), folder: tempfile::tempdir().unwrap(), host: own_host() }
    }

    fn run(&self, line: &str) -> String {
        typed(&line.replace("127.0.0.1", &self.host), self.folder.path()).code_and_text().1
    }

    fn start(&mut self, line: &str) {
        let id = line.rsplit(' ').next().unwrap().parse().unwrap();
        self.nodes.insert(id, typed(line, self.folder.path()).start());
    }

    /// Starts the command of a block of the manual, if it has one. Waits until a terminal has the other lines, in their order.
    fn show(&mut self, block: &str) {
        let block = block.replace("127.0.0.1", &self.host);
        let command = block.lines().next().unwrap().strip_prefix("$ ");
        command.inspect(|command| self.start(command));
        let lines = Vec::from_iter(block.lines().skip(command.is_some().into()).map(without_chance));
        let has_lines = |node: &Process| {
            let printed = node.printed();
            let mut messages = printed.lines().filter_map(|line| Some(line.split_once(" INFO ")?.1));
            lines.iter().all(|line| messages.any(|message| fits(&without_chance(message), line)))
        };
        // Chance also decides which node wins, and which has the best log.
        wait_until(&block, || match command {
            Some(_) if !block.contains("is the leader") => self.nodes.values().next_back().is_some_and(has_lines),
            _ => self.nodes.values().any(has_lines),
        });
    }

    /// Waits until all running nodes follow one of them, and their terminals say so.
    fn told_leader(&self) -> u8 {
        let (leader, term) = self.leader_within(WITHIN);
        for (id, node) in &self.nodes {
            if *id == leader {
                node.line(&format!("this node is the leader of {term},"));
            } else {
                node.line(&format!("this node is a follower in {term}, and Node {leader} leads"));
            }
        }
        leader
    }

    /// Runs `ftq configure` for five nodes. Returns the commands that it prints.
    fn configure(&self, block: &str) -> [String; 5] {
        let printed = self.run(block.trim());
        assert!(!printed.contains("--new"), "{printed}");
        let commands = printed.lines().filter(|line| line.starts_with("  ftq "));
        Vec::from_iter(commands.map(str::to_owned)).try_into().unwrap()
    }

    fn url(&self, id: u8) -> String {
        format!("http://{}:710{id}", self.host)
    }

    /// Returns the states of all running nodes, if all answer.
    fn states(&self) -> Option<Vec<State>> {
        let state = |id: &u8| agent().get(self.url(*id) + "/health/state").call().ok()?.body_mut().read_json().ok();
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
    let commands = terminals.configure(blocks("sh").next().unwrap());
    let shown = Vec::from_iter(blocks("text"));
    for (command, block) in commands.iter().zip(&shown) {
        assert!(block.starts_with(&format!("$ {}\n", command.trim())), "{block}");
    }
    for (block, count) in shown[..2].iter().zip(1..) {
        terminals.show(block);
        let line = terminals.nodes[&1].line(&format!("Founders that answer: {count} of 5; a new cluster needs 3"));
        assert!(line.ends_with(health(&terminals.url(1)).trim_start_matches("ok, but").trim()), "{line}");
        assert!(terminals.all_stand().iter().all(|state| state.term == Term(0)));
    }
    assert!(!terminals.nodes[&1].printed().contains("WARN"));
    terminals.show(shown[2]);
    terminals.told_leader();
    shown[3..5].iter().for_each(|block| terminals.show(block));
    // A busy machine can cause an election at any time. The tests of the core show in virtual time that the leader stays.
    for _ in 0..3 {
        let leader = terminals.told_leader();
        terminals.nodes.remove(&leader);
    }
    terminals.all_stand();
    terminals.show(shown[5]);
    // No node of a new cluster has lost or recovered anything.
    for (id, node) in &terminals.nodes {
        let events = fs::read_to_string(terminals.folder.path().join(format!("debug/node-{id}.log"))).unwrap();
        let printed = node.printed();
        for word in ["recovered", "may have lost", "vote again", "promised"] {
            assert!(!printed.contains(word), "{word}: {printed}");
        }
        assert!(events.contains("Does not vote until") && !events.contains("Acts as a learner"));
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn terms_rise_with_the_raft_of_the_paper() {
    let mut terminals = Terminals::new();
    let commands = terminals.configure(blocks("sh").nth(1).unwrap());
    terminals.show(blocks("text").last().unwrap());
    wait_until("its term rises", || {
        terminals.states().is_some_and(|states| states[0].role == Role::Candidate && states[0].term > Term(5))
    });
    commands[1..3].iter().for_each(|command| terminals.start(command));
    terminals.told_leader();
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_help_starts_a_node_with_either_raft() {
    for command in ["node", "configure"] {
        for (after, said) in [("Examples:", "asks for pre-votes"), ("in which a lone node", "now in term 2")] {
            let (mut terminals, lines) = (Terminals::new(), examples(command, after));
            assert!(terminals.run(&lines[1]).contains("begin with `ftq configure --help`"));
            assert!(terminals.run(&lines[0]).starts_with("Created"));
            let health = &examples("health", "Example:")[0];
            assert!(terminals.run(health).contains("start it:  ftq node --config cluster.toml --id 1"));
            terminals.start(&lines[1]);
            terminals.nodes[&1].line(said);
            let again = terminals.run(&examples(command, "in which a lone node")[0]);
            assert_eq!(again.contains("pre_vote = false"), after == "Examples:", "{again}");
        }
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_examples_in_the_help_of_a_cluster_work() {
    let servers = Servers::started(1);
    servers.leader_within(WITHIN);
    let run = |line: &String| typed(line, servers.folder()).succeed();
    let answers = Vec::from_iter(examples("cluster", "In another terminal").iter().map(run));
    assert_eq!(answers, ["1\n", "ok\n", "42\n"]);
    let health = &examples("health", "Example:")[0];
    wait_until(health, || typed(health, servers.folder()).works());

    fs::create_dir(servers.folder().join("dist")).unwrap();
    fs::write(servers.folder().join("dist/index.html"), "<!doctype html>").unwrap();
    let page = examples("page", "Example")[0].replace("--open", "--listen 127.0.0.1:0");
    typed(&page, servers.folder()).start().line("The page:");
}

#[test]
#[ignore = "needs curl: cargo xtask test --only tools"]
fn the_help_of_a_front_end_pushes_and_pops() {
    let servers = Servers::started(1);
    servers.leader_within(WITHIN);
    let (_front, url) = front(&servers);
    let run = |line: &String| {
        let line = line.replace("127.0.0.1:8200", &url);
        command("sh").args(["-c", &line]).env("no_proxy", "*").succeed()
    };
    let answers = Vec::from_iter(examples("front", "In another terminal").iter().map(run));
    assert_eq!(answers, [r#"{"qid":1}"#, r#"{"pushed":1}"#, r#"{"item":42}"#]);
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
            folders.split(' ').for_each(|folder| fs::remove_dir_all(terminals.folder.path().join(folder)).unwrap());
        } else if line.starts_with("ftq health") {
            wait_until(step, || fits(&terminals.run(line), expected));
        } else {
            let printed = terminals.run(line);
            assert!(fits(&printed, expected), "{step}{printed}");
        }
    }
}
