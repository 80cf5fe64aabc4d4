//! Lessons with extensions, and with members that change.

use lessons::{Condition, Lesson, Names, Simulation, Stage, phrases_for_nodes, play, sentences_about};
use raft_core::{Feature, Features};

use crate::files::{checked, files};

/// Node 1 leads three voters. Nodes 4 and 5 are learners.
const WITH_LEARNERS: &str = "title: T
nodes: 3
extensions: all
priorities: 90
step: S
do: start all
wait: the cluster agrees
do: add two learners
wait: nodes 4, 5 are learners and the cluster agrees
check: node 1 leads
";

#[track_caller]
fn holds(lines: &[&str]) {
    checked(&[WITH_LEARNERS, &lines.join("\n")].concat()).unwrap();
}

fn with_head(head: &str) -> Result<Lesson, String> {
    Lesson::read(&format!("title: T\n{head}\nstep: S"), None).map_err(|error| error.why)
}

#[test]
fn a_file_runs_basic_raft_unless_it_names_extensions() {
    for (head, features) in [
        ("", Features::NONE),
        ("summary: Raft and its\n  extensions: all", Features::NONE),
        ("extensions: All", Features::default()),
        ("extensions: pre_vote", Features::NONE.with(Feature::PreVote, true)),
        ("extensions: all except pre_vote", Features::default().with(Feature::PreVote, false)),
    ] {
        assert_eq!(with_head(head).unwrap().setup.features, features, "{head}");
    }
}

#[test]
fn wrong_extensions_and_priorities_are_explained() {
    for (head, why) in [
        ("extensions: pre_vote, leases", "“leases” is not one of these: pre_vote"),
        ("priorities: 101", "0 to 100"),
        ("priorities: 1, 2, 3\nnodes: 2", "more numbers"),
        ("priorities: 1,1,1,1,1,1,1,1,1,1", "more numbers"),
    ] {
        let error = with_head(head).unwrap_err();
        assert!(error.contains(why), "{error}");
    }
    let error = checked(&format!("{WITH_LEARNERS}do: add 11 nodes")).unwrap_err();
    assert!(error.why.contains("impossible"), "{error}");
}

#[test]
fn learners_count_in_no_majority() {
    holds(&[
        "do: crash the followers",
        "check: three nodes run and the cluster is unavailable and not a majority of nodes run",
    ]);
    holds(&["do: crash nodes 3, 4, 5", "check: the cluster is available and a majority of nodes run"]);
}

#[test]
fn a_joint_configuration_needs_both_majorities() {
    for crashed in ["do: crash nodes 2, 3", "do: crash nodes 4, 5"] {
        holds(&[
            "do: replace nodes 2, 3 with the learners",
            "wait: the configuration is joint",
            crashed,
            "check: the number of voters is 5 and the cluster is unavailable and not a majority of nodes run",
        ]);
    }
}

#[test]
fn a_removed_node_is_not_missed_and_is_added_first() {
    holds(&[
        "do: remove node 2",
        "wait: node 2 is removed and the cluster agrees",
        "do: crash node 2",
        "check: the cluster is healthy",
        "do: start node 2",
        "do: add two nodes",
        "check: not node 6 is removed",
        "wait: nodes 2, 6 are voters and not the members are changing",
        "do: demote all",
        "wait: the leader refused a change",
    ]);
}

#[test]
fn a_script_sets_priorities_and_extensions() {
    holds(&[
        "do: set the priority of node 3 to 70",
        "do: switch off pre_vote",
        "check: the priority of node 3 is 70 and pre_vote is off and check_quorum is on",
        "do: transfer the leadership",
        "wait: node 3 leads",
    ]);
}

#[test]
fn a_challenge_allows_changes_of_members_only_if_it_says_so() {
    let challenge = |allow: &str| {
        checked(&format!(
            "kind: challenge\n{WITH_LEARNERS}task: T\n{allow}\ngoal: G\nif: node 4 is a voter\nsolution: S\ndo: promote node 4"
        ))
    };
    challenge("allow: members").unwrap();
    assert!(challenge("").unwrap_err().why.contains("cannot use"));
}

#[test]
fn each_task_that_switches_extensions_off_fails_with_them() {
    let mut switching = 0;
    for (name, text) in files("en") {
        let task = text.split_once("\ntask:").map_or("", |(_, task)| task);
        if let Some(line) = task.lines().find(|line| line.starts_with("extensions:") && *line != "extensions: all") {
            assert!(checked(&text.replace(line, "extensions: all")).is_err(), "{name}");
            switching += 1;
        }
    }
    assert!(switching > 0);
}

#[test]
fn the_editor_offers_sentences_about_members() {
    let lesson = Lesson::read(WITH_LEARNERS, None).unwrap();
    let mut stage = Simulation::new(&lesson.setup);
    play(&lesson, &mut stage).unwrap();
    let moment = stage.moment();
    let mut truths = sentences_about(&moment);
    truths.retain(|text| text.parse::<Condition>().unwrap().is_true(&moment, &Names::default()));
    for truth in ["node 5 is a learner", "the number of voters is 3"] {
        assert!(truths.contains(&truth.to_owned()), "{truth}");
    }
    assert!(phrases_for_nodes(&moment).contains(&("the learners".to_owned(), "4, 5".to_owned())));
}
