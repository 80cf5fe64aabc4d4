//! Guesses patterns for a log: it tries the usual wordings, and keeps those that occur.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use super::rules::{GUESSED, Patterns};
use super::shape::{NODE_MAX, Shape, is_denial, words};
use super::template::Template;
use crate::files::Files;
use crate::go_test;

/// The number of lines that are tried: this many from the start of each file, and as many from all over it.
const LINES_TRIED: usize = 5_000;

/// The start of a debug line of MIT 6.5840, such as `008260 LEAD S1`.
const COURSE_TIME: &str = "{time} {word} S{number}";

/// The most patterns of one name that are learned from the lines, and the most bytes of each.
const LEARNED_MAX: usize = 12;
const LEARNED_BYTES_MAX: usize = 100;

/// The words for a term. The first list can only mean the node's own.
const OWN_TERMS: [&str; 5] = ["currentterm", "current_term", "curterm", "currterm", "myterm"];
const TERMS: [&str; 4] = ["term", "t", "epoch", "任期"];

const TIMES: [&str; 5] = ["{start}{time}", "{start}[{time}]", "\"time\":{time}", "\"ts\":{time}", "time={time}"];

/// Two numbers without a word. Either can be the node, and the other the term.
const TWO_BARE_NUMBERS: &str = "[{number}] {number}{end}";

const NODES: [&str; 17] = [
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
    "id:{#node}",
    "id: {#node}",
    "me:{#node}",
    "me: {#node}",
];

/// The places of a node without a word. A term can stand there too.
const BARE_NODES: [&str; 4] = ["[{#node}]", "{start}{#node}", "{start}{time} {#node}", "{start}{time} {word} {#node}"];

const HAPPENINGS: [(&str, &[&str]); 10] = [
    (
        "ignore",
        &["failed to become", "cannot become", "not become", "not voting for", "not vote for", "try starting election"],
    ),
    (
        "role",
        &[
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
            "convertTo{role}",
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
    ("leader", &["achieved majority", "won election", "won the election", "wins election", "wins the election"]),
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
        &["stepping down", "steps down", "stepped down", "step down", "no longer a leader", "no longer the leader"],
    ),
    // A line about a change can also have the old role, so these come after the changes.
    (
        "role",
        &[
            "role={role}",
            "state={role}",
            "role: {role}",
            "state: {role}",
            "role:{role}",
            "state:{role}",
            "\"role\":\"{role}\"",
            "\"state\":\"{role}\"",
        ],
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
const LOGS: [(&str, &str); 2] =
    [("[{0 <nil>}{log}]", "{{term} {command}}"), ("[{<nil> 0}{log}]", "{{command} {term}}")];

/// Compiles a template. Those that every guess tries are compiled only once.
fn compiled(text: &str) -> Option<Cow<'static, Template>> {
    static USUAL: LazyLock<BTreeMap<&str, Template>> = LazyLock::new(|| {
        let happenings = HAPPENINGS.into_iter().flat_map(|(_, templates)| templates).copied();
        let others = [&TIMES[..], &NODES, &BARE_NODES, &[TWO_BARE_NUMBERS], &LOGS.map(|(log, _)| log)].concat();
        let compile = |text| Some((text, Template::parse(text).ok()?));
        happenings.chain(others).filter_map(compile).collect()
    });
    let usual = USUAL.get(text).map(Cow::Borrowed);
    usual.or_else(|| Template::parse(text).ok().map(Cow::Owned))
}

/// Returns the number of lines that match a template.
fn count_in(lines: &[&str], template: &str) -> usize {
    compiled(template).map_or(0, |it| lines.iter().filter(|line| it.is_in(line)).count())
}

/// Returns patterns for these files, marked as guessed.
pub(crate) fn guess(files: &Files, which: &[u32]) -> Patterns {
    let lines_of = |file: &u32| {
        let file = &files.all[*file as usize];
        let each = LINES_TRIED.div_ceil(which.len());
        let later = (each as u32 + 1..=file.lines()).step_by(file.lines() as usize / each + 1);
        let lines = (1..=each as u32).chain(later).filter_map(|number| file.line(number));
        // A chat can put an empty line after each line, which would halve the share of lines that fit a pattern.
        lines.filter(|line| line.len() < 2_000 && !line.trim().is_empty()).collect::<Vec<_>>()
    };
    let per_file: Vec<Vec<&str>> = which.iter().map(lines_of).collect();
    let lines = per_file.concat();
    let count = |text: &str| count_in(&lines, text);
    let mut rules = vec!["version: 1".to_owned(), GUESSED.to_owned()];

    let is_course_time = |word: &str| (6..9).contains(&word.len()) && word.bytes().all(|byte| byte.is_ascii_digit());
    let has_time_within = |words: usize| {
        let timed = lines.iter().filter(|line| line.split_whitespace().take(words).any(is_course_time));
        timed.count() * 3 > lines.len()
    };
    // A CI service puts its own time first.
    let has_s = has_time_within(2)
        && count(COURSE_TIME) * 4 > lines.len()
        && count("{start}{number} S{number}") * 4 < lines.len();
    if has_s || has_time_within(1) {
        rules.push("unit: 0.1 ms".to_owned());
        // A term can stand between the time and the topic, as in `008260 T0002 LEAD S1`.
        let is_before_topic = has_s && count("{start}{number} T{number} {word} S{number}") * 4 < lines.len();
        rules.push(format!("time: {}", if is_before_topic { COURSE_TIME } else { "{start}{time}" }));
    } else if lines.iter().filter(|line| crate::timestamp::first(line).is_some()).count() * 3 < lines.len() {
        // A single digit at the start of each line is a node.
        let has_digit_first = |line: &&&str| {
            let rest = line.trim_start_matches([' ', '[']).as_bytes();
            matches!(rest, [b'0'..=b'9', next, ..] if !next.is_ascii_digit() && *next != b'.')
        };
        let has_nodes_first = lines.iter().filter(has_digit_first).count() * 2 > lines.len();
        rules.extend(
            TIMES
                .into_iter()
                .find(|it| !has_nodes_first && count(it) * 2 > lines.len())
                .map(|it| format!("time: {it}")),
        );
    }

    let mut later = guess_terms(&lines);
    for (name, templates) in HAPPENINGS {
        later.extend(templates.iter().filter(|it| count(it) > 0).map(|it| format!("{name}: {it}")));
    }
    if let Some((log, entry)) = LOGS.into_iter().find(|(log, _)| count(log) > 0) {
        later.extend([format!("log: {log}"), format!("entry: {entry}")]);
    }
    let parse = |parts: &[&[String]]| {
        Patterns::parse(&(parts.concat().join("\n") + "\n")).expect("the guessed patterns are valid")
    };
    let so_far = parse(&[&rules, &later]);
    let denials = commonest(lines.iter().filter_map(|line| denial(&so_far, line)));
    later.extend(denials.iter().map(|it| format!("ignore: {it}")));
    let node = if has_s {
        vec!["{number} {word} S{node}".to_owned()]
    } else {
        guess_node(&per_file, &so_far).unwrap_or_default()
    };
    rules.extend(node.iter().map(|it| format!("node: {it}")));
    parse(&[&rules, &later])
}

/// Returns the valid ones of the most frequent templates, in that order.
fn commonest(templates: impl Iterator<Item = String>) -> Vec<String> {
    let mut counts = BTreeMap::<String, usize>::new();
    for template in templates.filter(|it| it.len() <= LEARNED_BYTES_MAX) {
        *counts.entry(template).or_default() += 1;
    }
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, count)| Reverse(*count));
    let best = counts.into_iter().take(LEARNED_MAX).map(|(template, _)| template);
    best.filter(|it| Template::parse(it).is_ok()).collect()
}

/// Returns the patterns for terms: a known word, with the signs that this log puts after it.
fn guess_terms(lines: &[&str]) -> Vec<String> {
    let in_line = |line: &&str| {
        let shape = Shape::of(line, crate::timestamp::first(line).map(|(range, _)| range));
        let template = |slot: usize| {
            let ((word, signs), range) = (shape.label(slot), &shape.slots[slot].range);
            let (before, after) = (&line[..range.start - signs.len() - word.len()], &line[range.end..]);
            // A sign for "is" can stand between the word and its number, as in `term为2`.
            if !word.is_ascii() && word.chars().count() == 1 && words(before).next_back()? == "term" {
                return Some(format!("term{word}{signs}{{term}}"));
            }
            let lower = word.to_ascii_lowercase();
            let mut known = OWN_TERMS.into_iter().chain(TERMS);
            let word = known.find(|it| lower == *it || !it.is_ascii() && lower.ends_with(it))?;
            shape.slots[slot].value.filter(|_| signs.chars().all(|it| " :=[({<\"#->：".contains(it)))?;
            let is_in_name = before.strip_suffix(['-', '/', '\'']).is_some_and(|it| it.ends_with(char::is_alphabetic))
                || after.starts_with(|it: char| it.is_ascii_alphabetic());
            match word {
                "t" if is_in_name || signs == "=" => None,
                "t" if before.ends_with(" in ") => Some(format!("in T{signs}{{term}}{{end}}")),
                "t" => Some(format!("T{signs}{{term}}{{end}}")),
                _ => Some(format!("{word}{signs}{{term}}")),
            }
        };
        Vec::from_iter((0..shape.slots.len()).filter_map(template))
    };
    let mut terms = commonest(lines.iter().flat_map(in_line));
    terms.sort_by_key(|it| !OWN_TERMS.iter().any(|own| it.starts_with(own)));
    terms.iter().map(|it| format!("term: {it}")).collect()
}

/// Returns a template for a line that has the words for a leader, but denies them in the same clause.
fn denial(patterns: &Patterns, line: &str) -> Option<String> {
    const STOPS: [char; 6] = [',', ';', '.', '!', '(', '，'];
    let range = patterns.leader_in(line)?.range;
    let (before, after) = (line[..range.start].rsplit(STOPS).next()?, line[range.end..].split(STOPS).next()?);
    let phrase = line[range].split(|it: char| it.is_ascii_digit()).next_back()?;
    // A field such as `state=leader` is true whatever the sentence around it says.
    if phrase.contains([':', '=']) {
        return None;
    }
    let earlier = words(before).rev().take(5).find(|it| is_denial(it) && it != "false");
    let later = words(after).next().filter(|it| it == "false" || it.starts_with("fail"));
    let earlier = earlier.map(|word| format!("{word}{{end}}{{*}}{phrase}"));
    earlier.or(later.map(|word| format!("{phrase}{{*}}{word}")))
}

/// Returns a template for the first number of a line, if it follows a word at the start, as in `peer#2`.
fn first_label(shape: &Shape<'_>) -> Option<String> {
    const OF_OTHERS: [&str; 7] = ["to", "from", "for", "with", "leader", "follower", "candidate"];
    let slot = shape.slots.iter().position(|it| it.value.is_some_and(|it| it <= NODE_MAX))?;
    let (word, signs) = shape.label(slot);
    let is_label =
        !word.is_empty() && !OF_OTHERS.contains(&&*word.to_lowercase()) && words(shape.texts[slot]).count() <= 2;
    is_label.then(|| format!("{word}{signs}{{#node}}"))
}

/// Returns the start of a line up to its first number, as a template, and that number, if it can be the line's own node.
fn opening(patterns: &Patterns, line: &str, has_terms: bool) -> Option<(String, u64)> {
    const OF_OTHERS: [&str; 8] = ["to", "from", "for", "with", "index", "log", "term", "got"];
    let shape = patterns.shape(line);
    let has_time = patterns.time(line).is_some_and(|(range, _)| range.start == 0);
    let (slot, text) = (shape.slots.get(usize::from(has_time))?, shape.texts[usize::from(has_time)]);
    let is_term = patterns.find("term", line).and_then(|it| it.place("term")) == Some(slot.range.clone());
    // Of two bare numbers, either can be the term.
    let has_word = [text, shape.texts[usize::from(has_time) + 1]].iter().any(|it| it.contains(char::is_alphabetic));
    let is_label =
        (has_terms || has_word) && words(text).count() <= 2 && !words(text).any(|it| OF_OTHERS.contains(&&*it));
    let node = slot.value.filter(|it| *it <= NODE_MAX && is_label && !is_term)?;
    let head = if has_time { format!("{{time}}{text}") } else { text.trim_start().to_owned() };
    Some((format!("{{start}}{head}{{#node}}"), node))
}

/// Returns the templates of a log whose lines begin with their node, but in several ways.
fn openings(patterns: &Patterns, lines: &[&str], has_terms: bool) -> Option<Vec<String>> {
    let all = |has_terms| lines.iter().filter_map(move |line| opening(patterns, line, has_terms));
    let usual = commonest(all(has_terms).map(|(template, _)| template));
    let nodes = Vec::from_iter(all(true).filter(|(template, _)| usual.contains(template)).map(|(_, node)| node));
    (nodes.iter().any(|node| *node != nodes[0]) && nodes.len() * 10 >= lines.len() * 9).then_some(usual)
}

/// Returns the templates that find a node in most lines with a term or a role, or else in most of all lines.
fn guess_node(files: &[Vec<&str>], patterns: &Patterns) -> Option<Vec<String>> {
    let longest = files.iter().max_by_key(|lines| lines.len())?;
    let has_tests = longest.iter().any(|line| go_test::has_tests(line));
    let matters = |line: &&str| patterns.find("term", line).is_some() || !patterns.happenings(line).is_empty();
    let own = longest.iter().copied().filter(|line| !go_test::is_of_no_node(line));
    let (lines, others): (Vec<&str>, Vec<&str>) = own.partition(matters);
    let lines = if lines.is_empty() { others } else { lines };
    let taken = |line: &&str| {
        [patterns.time(line).map(|(range, _)| range), patterns.find("term", line).and_then(|it| it.place("term"))]
    };
    let taken: Vec<_> = lines.iter().map(taken).collect();
    let has_terms = taken.iter().filter(|[_, term]| term.is_some()).count() * 2 > lines.len();
    let learned = commonest(lines.iter().filter_map(|line| first_label(&patterns.shape(line))));
    let is_alone = count_in(&lines, TWO_BARE_NUMBERS) * 2 <= lines.len();
    let bare = BARE_NODES.into_iter().filter(|it| has_terms || it.starts_with('[') && is_alone);
    let all = NODES.into_iter().chain(learned.iter().map(String::as_str)).chain(bare);
    let scores = all.filter_map(|text| {
        let template = compiled(text)?;
        let (mut names, mut clashes, mut ends) = (Vec::new(), 0, 0);
        for (line, taken) in lines.iter().zip(&taken) {
            if let Some(place) = template.find(line).and_then(|found| found.place("node")) {
                clashes += usize::from(taken.iter().flatten().any(|it| it.contains(&(place.end - 1))));
                ends += place.end;
                names.push(&line[place]);
            }
        }
        let (distinct, is_known) = (BTreeSet::from_iter(&names), NODES.contains(&text));
        // A long number is the id of a process, or a time. If each file has one node, other numbers are its peers.
        let highest = if is_known { 999 } else { NODE_MAX };
        let is_plausible = distinct.len() <= 32
            && clashes * 50 <= names.len()
            && distinct.iter().all(|name| name.parse().ok() <= Some(highest));
        let needed_tenths = if files.len() > 1 && !has_tests { 9 } else { 6 };
        let is_usual = !names.is_empty() && names.len() * 10 >= lines.len() * needed_tenths;
        // A number that never changes tells no nodes apart.
        let tells_apart = distinct.len() > 1 || is_known && files.len() == 1 && (!has_tests || names.len() == 1);
        (is_plausible && is_usual && tells_apart)
            .then_some(((Reverse(names.len()), distinct.len() == 1, !is_known, ends), text))
    });
    let best = scores.min_by_key(|(score, _)| *score);
    let is_partial = best.is_none_or(|((Reverse(count), ..), _)| count * 10 < lines.len() * 9);
    let may_vary = is_partial && (files.len() == 1 || has_tests);
    let several = may_vary.then(|| openings(patterns, &lines, has_terms)).flatten();
    several.or_else(|| Some(vec![best?.1.to_owned()]))
}
