//! Keeps the manual's table of rules current. It comes from the lists that the tests of each check run.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use super::RULES;
use super::faults::FAULTS;

const PAGE: &str = "docs/internals/correctness.md";
const HEADER: &str = "| noticed by | missing rule |\n|---|---|\n";

fn cells(line: &str) -> Vec<&str> {
    line.split('|').map(|cell| cell.trim_matches([' ', '`'])).collect()
}

/// Returns a row for each set of checks, with the rules whose absence just these checks notice.
fn rows(ablations: &str, searches: &str) -> String {
    let mut rules: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for ablation in ablations.lines().filter(|line| line.starts_with("| `")).map(cells) {
        let rule = ablation[1];
        let checks = [
            ("seeds", ablation[3..5].iter().any(|cell| cell.parse::<u64>().is_ok())),
            ("search", searches.lines().any(|line| cells(line)[0] == rule)),
            ("specification", RULES.iter().any(|(name, ..)| *name == rule)),
            ("its models", FAULTS.iter().any(|fault| fault.without == rule)),
        ];
        let names = Vec::from_iter(checks.iter().filter(|(_, notices)| *notices).map(|(name, _)| *name));
        rules.entry(names.join(", ")).or_default().push(rule);
    }
    let row = |(checks, rules): (String, Vec<&str>)| format!("| {checks} | `{}` |\n", rules.join("`, `"));
    rules.into_iter().map(row).collect()
}

#[test]
fn the_manual_says_which_checks_notice_each_missing_rule() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let read = |file| fs::read_to_string(root.join(file)).unwrap();
    let rows = rows(&read("docs/reference/ablations.md"), &read("crates/simulator/explore/tests/without-rules.txt"));
    let page = read(PAGE);
    let (before, rest) = page.split_once(HEADER).unwrap();
    let current = format!("{before}{HEADER}{rows}\n{}", rest.split_once("\n\n").unwrap().1);
    if page != current {
        fs::write(root.join(PAGE), current).unwrap();
        panic!("the table in {PAGE} was outdated, and has been rewritten: commit it");
    }
}
