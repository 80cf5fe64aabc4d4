//! Shows that each named search can fail. `without-rules.txt` lists the searches, and the table in the manual is made from it.

use std::fs;
use std::path::Path;

use explore::{Bounds, CASES, Case, Mistakes, Start};
use raft_core::{Instant, Rule};

use crate::{case, confirmed, searched};

fn rows() -> impl Iterator<Item = [&'static str; 3]> {
    let lines = include_str!("../without-rules.txt").lines().skip(1);
    lines.map(|line| Vec::from_iter(line.split(" | ")).try_into().unwrap())
}

/// Returns the search that `ftq explore` makes of these arguments.
fn search_of(arguments: &str, ablate: Option<Rule>) -> (Start, Bounds) {
    let words: Vec<&str> = arguments.split(' ').collect();
    let Case { mut cluster, mut bounds, .. } = case(words[0]);
    let (mut file, mut seconds) = (None, 0.0_f64);
    for flag in words[1..].chunks(2) {
        let number = || flag[1].parse::<u8>().unwrap();
        match flag[0] {
            "--nodes" => cluster.nodes = number(),
            "--spares" => cluster.spares = number(),
            "--snapshot-after" => cluster.snapshot_after = Some(number().into()),
            "--terms" => bounds.terms = number(),
            "--commands" => bounds.commands = number(),
            "--messages" => bounds.messages = number(),
            "--writes" => bounds.writes = number(),
            "--crashes" => bounds.crashes = number(),
            "--changes" => bounds.changes = number(),
            "--from" => file = Some(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").join(flag[1])),
            "--at" => seconds = flag[1].parse().unwrap(),
            other => panic!("unknown flag {other}"),
        }
    }
    let mistakes = Mistakes { ablate, guess: false };
    let start = match file.map(|file| sim::file::read(&fs::read(file).unwrap()).unwrap()) {
        Some(run) => Start::saved(run, Instant((seconds * 1e6).round() as u64), mistakes),
        None => Start::empty(cluster, mistakes),
    };
    (start.unwrap().with_direct_checks(), bounds)
}

#[test]
fn each_listed_search_notices_its_missing_rule_and_the_simulator_agrees() {
    for [name, arguments, guarantee] in sweep::sample(20, rows()) {
        let rule = Rule::ALL.iter().find(|rule| rule.name() == name).unwrap();
        let (start, bounds) = search_of(arguments, Some(*rule));
        let (found, _) = confirmed(searched(&start, bounds));
        assert_eq!(found.violation.guarantee.name(), guarantee, "{name}: {:#?}", found.steps);
    }
}

#[test]
fn each_case_is_listed() {
    for case in CASES {
        assert!(rows().any(|[_, arguments, _]| arguments.starts_with(case.name)), "{}", case.name);
    }
}
