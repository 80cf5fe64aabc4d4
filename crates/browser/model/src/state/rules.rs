//! The descriptions of Raft's rules, from the file `rules.txt` of a language, and the words for the uses of a line.

pub mod verdict;

use node::node_numbers;
use page_protocol::LineUses;
use raft_core::{Line, Rule};

/// A row of the sheet *Rules*.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Row {
    /// A line that can be edited.
    Line(Line),
    /// A rule that can be switched off.
    Switch(Rule),
}

/// A rule in plain words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Described {
    /// The rule.
    pub rule: Rule,
    /// What it tells a node to do, in a few words.
    pub title: String,
    /// What can happen without it.
    pub sentence: String,
}

/// Returns the rules in the order of the file. Each has a line `name | title | sentence`; other lines are comments.
pub fn parse(file: &str) -> Vec<Described> {
    let described = |line: &str| {
        let mut fields = line.splitn(3, '|').map(str::trim);
        let name = fields.next()?;
        Some(Described {
            rule: *Rule::ALL.iter().find(|rule| rule.name() == name)?,
            title: fields.next()?.to_owned(),
            sentence: fields.next()?.to_owned(),
        })
    };
    file.lines().filter_map(described).collect()
}

/// Reports whether the texts have every word of a search. Case and hyphens do not count, so “prevote” finds “pre-vote”.
pub fn is_found(search: &str, texts: &[&str]) -> bool {
    let plain = |text: &str| text.to_lowercase().replace(['-', '_'], "");
    let text = plain(&texts.join(" "));
    plain(search).split_whitespace().all(|word| text.contains(word))
}

/// Reports whether a person can switch a rule off. One rule belongs to the disk, and only the disks of scenarios can do without it.
pub fn can_switch_off(rule: Rule) -> bool {
    rule != Rule::BelieveOnlyPlausibleCounts
}

/// Returns the name of the gallery's file that best shows a cluster without this rule.
pub fn lesson_without(rule: Rule) -> Option<&'static str> {
    Some(match rule {
        Rule::PersistVote => "forgotten-vote",
        Rule::NoOpOnElection => "who-may-lead",
        Rule::CommitByBothMajorities => "old-majority-only",
        _ => return page_protocol::dare_without(rule),
    })
}

/// Says how often the shown run has used a line, and which use is shown.
pub fn tally(uses: &LineUses) -> String {
    let nodes = node_numbers(uses.nodes.iter().copied());
    match (uses.reading, uses.position, uses.count) {
        (Some(percent), ..) => format!("Reading the run: {percent} %"),
        (_, Some(position), count) if uses.nodes.len() > 1 => format!("Use {position} of {count}: Nodes {nodes}"),
        (_, Some(position), count) => format!("Use {position} of {count}: Node {nodes}"),
        (_, None, 0) => "It has decided nothing in this run.".to_owned(),
        (_, None, count) => format!("Uses in this run: {count}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENGLISH: &str = include_str!("../../../../../www/texts/en/rules.txt");
    const GERMAN: &str = include_str!("../../../../../www/texts/de/rules.txt");

    #[test]
    fn every_language_describes_every_rule_once() {
        for file in [ENGLISH, GERMAN] {
            let mut rules: Vec<Rule> = parse(file).iter().map(|described| described.rule).collect();
            rules.sort();
            assert_eq!(rules, Rule::ALL);
        }
    }

    #[test]
    fn a_search_needs_all_its_words_however_they_are_spelled() {
        let finds = |search| is_found(search, &["pre-vote", "A node starts a new term"]);
        assert_eq!(["", "PreVote", "pre vote", "pre_vote", "term node"].map(finds), [true; 5]);
        assert_eq!(["flush", "vote flush"].map(finds), [false; 2]);
    }

    #[test]
    fn the_sheet_calls_rules_as_the_labels_do() {
        for described in parse(ENGLISH) {
            assert_eq!(described.title, trace::rules::title(described.rule));
        }
    }

    #[test]
    fn a_file_that_is_cut_anywhere_gives_the_rules_before_the_cut() {
        let whole = parse(GERMAN);
        for (end, _) in GERMAN.char_indices() {
            let mut part = parse(&GERMAN[..end]);
            part.pop();
            assert!(whole.starts_with(&part), "cut at {end}");
        }
    }

    #[test]
    fn each_rule_that_the_gallery_switches_off_leads_to_such_a_file() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/texts/en/lessons");
        for Described { rule, .. } in parse(ENGLISH) {
            // A dare switches its rule off after it has prepared its position.
            let is_off = |text: &str| {
                let key = if text.contains("\nmoves:") { "do: switch off the rule" } else { "without:" };
                text.lines().any(|line| line.starts_with(key) && line.contains(rule.name()))
            };
            let mut files = std::fs::read_dir(folder)
                .unwrap()
                .map(|file| file.unwrap().path())
                .filter(|path| is_off(&std::fs::read_to_string(path).unwrap()));
            match lesson_without(rule) {
                Some(name) => {
                    assert!(files.any(|path| path.to_string_lossy().ends_with(&format!("-{name}.txt"))), "{name}")
                }
                None => assert_eq!(files.next(), None),
            }
        }
    }
}
