//! Guesses patterns for a log: it tries the usual wordings, and keeps those that occur.

use std::collections::BTreeSet;

use super::rules::{GUESSED, Patterns};
use super::template::Template;
use crate::files::Files;

/// The number of lines that are tried: this many from the start of each file, and as many from all over it.
const LINES_TRIED: usize = 5_000;

/// The start of a debug line of MIT 6.5840, such as `008260 LEAD S1`.
const COURSE_TIME: &str = "{time} {word} S{number}";

const TERMS: [&str; 9] = [
    "in T{term}",
    "term={term}",
    "term = {term}",
    "term: {term}",
    "term:{term}",
    "term {term}",
    "\"term\":{term}",
    "\"term\": {term}",
    "T{term}",
];

const NODES: [&str; 16] = [
    "node={node}",
    "\"node\":\"{node}\"",
    "\"node\": \"{node}\"",
    "S{node}",
    "n{node}",
    "node{node}",
    "server{node}",
    "node {#node}",
    "server {#node}",
    "raft {#node}",
    "peer {#node}",
    "id={node}",
    "me={node}",
    "[{#node}]",
    "{start}{#node}",
    "{number} {word} {#node}",
];

const HAPPENINGS: [(&str, &[&str]); 9] = [
    (
        "ignore",
        &[
            "failed to become",
            "cannot become",
            "not become",
            "not voting for",
            "not vote for",
        ],
    ),
    (
        "role",
        &[
            "role={role}",
            "state={role}",
            "role: {role}",
            "state: {role}",
            "\"role\":\"{role}\"",
            "\"state\":\"{role}\"",
            "became {role}",
            "became a {role}",
            "became the {role}",
            "become {role}",
            "become a {role}",
            "become the {role}",
            "becomes {role}",
            "becomes a {role}",
            "becomes the {role}",
            "becoming {role}",
            "convert{word} to {role}",
            "convert to {role}",
            "switch{word} to {role}",
            "transition{word} to {role}",
            "transition to {role}",
            "changed to {role}",
            "is now {role}",
            "is now the {role}",
            "I am {role}",
            "I am the {role}",
            "-> {role}",
            "to={role}",
        ],
    ),
    (
        "leader",
        &[
            "achieved majority",
            "won election",
            "won the election",
            "wins election",
            "wins the election",
        ],
    ),
    (
        "candidate",
        &[
            "starts election",
            "start election",
            "starting election",
            "starts an election",
            "starting an election",
            "calling election",
        ],
    ),
    (
        "follower",
        &["stepping down", "steps down", "stepped down", "step down"],
    ),
    (
        "vote",
        &[
            "votes for S{for}",
            "voted for S{for}",
            "granting vote to S{for}",
            "votes for {#for}",
            "voted for {#for}",
            "voting for {#for}",
            "grant{word} vote to {#for}",
            "grant{word} vote to {word} {#for}",
        ],
    ),
    ("commit", &["commit={index}", "commitIndex={index}"]),
    (
        "apply",
        &[
            "appl{word} {*}{index} (cmd: {command})",
            "appl{word} index {index} command {command}",
            "appl{word} {*}index={index}{*}command={command}",
            "appl{word} {*}index={index}{*}cmd={command}",
        ],
    ),
    ("send", &["S{number} -> S{to}"]),
];

/// How Go prints a log that begins with an empty entry, and each of its entries.
const LOGS: [(&str, &str); 2] = [
    ("[{0 <nil>}{log}]", "{{term} {command}}"),
    ("[{<nil> 0}{log}]", "{{command} {term}}"),
];

/// Returns patterns for these files, marked as guessed.
pub(crate) fn guess(files: &Files, which: &[u32]) -> Patterns {
    let lines_of = |file: &u32| {
        let file = &files.all[*file as usize];
        let each = LINES_TRIED.div_ceil(which.len());
        let later = (each as u32 + 1..=file.lines()).step_by(file.lines() as usize / each + 1);
        let lines = (1..=each as u32).chain(later).filter_map(|number| file.line(number));
        lines.filter(|line| line.len() < 2_000).collect::<Vec<_>>()
    };
    let per_file: Vec<Vec<&str>> = which.iter().map(lines_of).collect();
    let lines = per_file.concat();
    let count = |text: &str| Template::parse(text).map_or(0, |it| lines.iter().filter(|line| it.is_in(line)).count());
    let mut rules = vec!["version: 1".to_owned(), GUESSED.to_owned()];

    let is_course_time = |word: &str| (6..9).contains(&word.len()) && word.bytes().all(|byte| byte.is_ascii_digit());
    let has_time_within = |words: usize| {
        let timed = lines
            .iter()
            .filter(|line| line.split(' ').take(words).any(is_course_time));
        timed.count() * 3 > lines.len()
    };
    // A CI service puts its own time first.
    let has_s = has_time_within(2) && count(COURSE_TIME) * 4 > lines.len();
    if has_s || has_time_within(1) {
        rules.push("unit: 0.1 ms".to_owned());
        rules.push(format!("time: {}", if has_s { COURSE_TIME } else { "{start}{time}" }));
    } else if lines
        .iter()
        .filter(|line| crate::timestamp::first(line).is_some())
        .count()
        * 3
        < lines.len()
    {
        let mut times = [
            "{start}{time}",
            "{start}[{time}]",
            "\"time\":{time}",
            "\"ts\":{time}",
            "time={time}",
        ]
        .into_iter();
        rules.extend(
            times
                .find(|it| count(it) * 2 > lines.len())
                .map(|it| format!("time: {it}")),
        );
    }

    let mut terms: Vec<(usize, &str)> = TERMS
        .into_iter()
        .map(|it| (count(it), it))
        .filter(|(count, _)| *count > 0)
        .collect();
    terms.sort_by_key(|(count, _)| std::cmp::Reverse(*count));
    let mut later: Vec<String> = terms.into_iter().map(|(_, it)| format!("term: {it}")).collect();
    for (name, templates) in HAPPENINGS {
        later.extend(
            templates
                .iter()
                .filter(|it| count(it) > 0)
                .map(|it| format!("{name}: {it}")),
        );
    }
    if let Some((log, entry)) = LOGS.into_iter().find(|(log, _)| count(log) > 0) {
        later.extend([format!("log: {log}"), format!("entry: {entry}")]);
    }
    let node = if has_s {
        Some("{number} {word} S{node}")
    } else {
        guess_node(&per_file, &later)
    };
    rules.extend(node.map(|it| format!("node: {it}")));
    rules.extend(later);
    Patterns::parse(&(rules.join("\n") + "\n")).expect("the usual wordings are valid")
}

/// Returns the template that finds a node in most lines with a term or a role. Without one, each file is a node.
fn guess_node(files: &[Vec<&str>], rules: &[String]) -> Option<&'static str> {
    let patterns = Patterns::parse(&rules.join("\n")).ok()?;
    let matters = |line: &&&str| patterns.find("term", line).is_some() || !patterns.happenings(line).is_empty();
    let lines: Vec<&str> = files
        .iter()
        .max_by_key(|lines| lines.len())?
        .iter()
        .filter(matters)
        .copied()
        .collect();
    let scores = NODES.into_iter().filter_map(|text| {
        let template = Template::parse(text).ok()?;
        let names: Vec<&str> = lines
            .iter()
            .filter_map(|line| template.find(line)?.get("node"))
            .collect();
        let distinct = BTreeSet::from_iter(&names);
        // A long number is the id of a process, or a time. If each file has one node, other numbers are its peers.
        let is_plausible = distinct.len() <= 32
            && distinct
                .iter()
                .all(|name| name.len() < 4 || name.parse::<u64>().is_err());
        let needed_tenths = if files.len() > 1 { 9 } else { 6 };
        let is_usual = !names.is_empty() && names.len() * 10 >= lines.len() * needed_tenths;
        (is_plausible && is_usual && (files.len() == 1 || distinct.len() > 1))
            .then_some((std::cmp::Reverse(names.len()), text))
    });
    scores.min_by_key(|(count, _)| *count).map(|(_, text)| text)
}
