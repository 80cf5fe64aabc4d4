//! Lines that were copied from a web page, a chat or a document.

use observed::Run;
use readers::{Files, Patterns};

use crate::{Named, leaders, sample, texts, try_read};

type Change = fn(&str) -> String;

const SPACES: &str = "\u{a0}\u{2002}\u{2003}\u{2007}\u{2009}\u{200a}\u{202f}\u{205f}\u{3000}";
const INVISIBLE: &str =
    "\u{ad}\u{200b}\u{200c}\u{200d}\u{200e}\u{200f}\u{202a}\u{202c}\u{2060}\u{2066}\u{2069}\u{feff}";

fn with_odd_spaces(text: &str) -> String {
    let mut spaces = SPACES.chars().cycle();
    let change = |sign| if sign == ' ' { spaces.next().unwrap() } else { sign };
    text.chars().map(change).collect()
}

fn with_invisible_characters(text: &str) -> String {
    let pairs = INVISIBLE.chars().cycle().zip(text.chars());
    pairs.flat_map(<[char; 2]>::from).collect()
}

fn with_curly_quotes(text: &str) -> String {
    let mut quotes = ['“', '”'].into_iter().cycle();
    let change = |sign| if sign == '"' { quotes.next().unwrap() } else { sign };
    text.replace('\'', "’").chars().map(change).collect()
}

fn with_each_line(text: &str, change: Change) -> String {
    text.lines().map(|line| change(line) + "\n").collect()
}

/// Returns the samples, each as the files that are read together.
fn samples() -> Vec<Vec<Named>> {
    let folders = ["course", "etcd-3.4-plain", "etcd-json", "hashicorp", "tikv"];
    let single = ["excerpts", "guess"].into_iter().flat_map(|folder| texts(&sample(folder)));
    let together = folders.into_iter().map(|folder| texts(&sample(folder)));
    together.chain(single.map(|file| vec![file])).collect()
}

/// Asserts that no change alters what `view` sees of the runs in any sample.
fn assert_read_alike(changes: &[(&str, Change)], view: fn(&Run) -> String) {
    let seen = |files: &[Named]| -> Vec<String> { try_read(files, None).unwrap().runs.iter().map(view).collect() };
    let mut differences = Vec::new();
    for files in samples() {
        let expected = seen(&files);
        for (way, change) in changes {
            let copied: Vec<_> = files.iter().map(|(name, text)| (name.clone(), change(text))).collect();
            if seen(&copied) != expected {
                differences.push(format!("{way}: {}", files[0].0));
            }
        }
    }
    assert!(differences.is_empty(), "{differences:#?}");
}

#[test]
fn special_characters_are_read_as_the_plain_ones() {
    let changes: [(&str, Change); 7] = [
        ("no-break spaces", |text| text.replace(' ', "\u{a0}")),
        ("other spaces", with_odd_spaces),
        ("invisible characters", with_invisible_characters),
        ("curly quotes", with_curly_quotes),
        ("no-break hyphens", |text| text.replace('-', "\u{2011}")),
        ("line separators", |text| text.replace('\n', "\u{2028}")),
        ("dashes", |text| text.replace(" - ", " – ").replace("--", "—")),
    ];
    assert_read_alike(&changes, |run| format!("{:?} {:?}", run.events, run.calls));
}

#[test]
fn the_layout_of_a_chat_changes_no_leader_and_no_verdict() {
    let changes: [(&str, Change); 7] = [
        ("fenced", |text| format!("```\n{text}\n```\n")),
        ("quoted", |text| with_each_line(text, |line| format!("> {line}"))),
        ("indented", |text| with_each_line(text, |line| format!("    {line}"))),
        ("trailing spaces", |text| with_each_line(text, |line| format!("{line}\u{a0} "))),
        ("empty lines", |text| text.replace('\n', "\n\n")),
        ("collapsed spaces", |text| text.replace("  ", " ")),
        ("expanded tabs", |text| text.replace('\t', "    ")),
    ];
    assert_read_alike(&changes, |run| {
        let verdicts: Vec<_> = observed::judge(run).iter().map(|judgement| judgement.verdict).collect();
        format!("{} {verdicts:?}", leaders(run))
    });
}

#[test]
fn the_strings_of_json_keep_their_own_punctuation() {
    let json = "{\"text\":\"“a” – b\u{2028}c…\"}\n";
    let behind_a_prefix = "n1 | {\"text\":\"“a”\"}\n";
    for text in [json, behind_a_prefix] {
        assert_eq!(readers::text_of(text.into()).unwrap(), text);
    }
}

#[test]
fn typed_patterns_and_the_files_of_a_link_are_made_plain_too() {
    let patterns = Patterns::parse("first\u{a0}index: 0\nleader: S{node}\u{a0}won\n").unwrap();
    assert_eq!(patterns.text(), "first index: 0\nleader: S{node} won\n");

    let content = postcard::to_vec(&(vec![("n1.log", "S1\u{a0}won")], None::<&str>)).unwrap();
    let packed = miniz_oxide::deflate::compress_to_vec_zlib(&content, 1);
    let mut files = Files::default();
    files.add("link", [b"FTQL\x01", &packed[..]].concat()).unwrap();
    assert_eq!(files.all[0].text(), "S1 won");
}
