//! Compares the catalogue of each language with the sources.

use std::collections::BTreeSet;
use std::fs;

use translation::{Catalogue, Template, Translator};

use crate::literals::{self, Literal, root};

const NOT_SHOWN: &str = "crates/browser/translation/tests/not_shown.txt";

/// Returns the path and the catalogue of each language that the page offers besides English.
fn catalogues(name: &str) -> Vec<(String, Catalogue)> {
    let html = fs::read_to_string(root().join("www/index.html")).unwrap();
    let list = html.split_once("data-languages=\"en=English,").unwrap().1.split_once('"').unwrap().0;
    let read = |language: &str| {
        let path = format!("www/texts/{}/{name}.txt", language.split_once('=').unwrap().0);
        let file = fs::read_to_string(root().join(&path)).unwrap();
        let catalogue = Catalogue::parse(&file).unwrap_or_else(|error| panic!("{path}, {error}"));
        (path, catalogue)
    };
    list.split(',').map(read).collect()
}

/// Returns a format string as a line of a catalogue, where each placeholder has a name of its own.
fn as_line(template: &Template) -> String {
    let mut names = BTreeSet::new();
    template.fill(|placeholder| {
        let name = placeholder.split(':').next().filter(|name| !name.is_empty() && !names.contains(*name));
        let name = name.map_or((names.len() + 1).to_string(), str::to_owned);
        names.insert(name.clone());
        format!("{{{name}}}")
    })
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|sign: char| !sign.is_alphabetic())
}

#[test]
fn each_entry_belongs_to_a_text_of_the_code() {
    check_entries("page", &literals::all());
    check_entries("viewer", &literals::of_viewer());
}

fn check_entries(name: &str, literals: &[Literal]) {
    let patterns: BTreeSet<String> = literals.iter().map(|literal| literal.template.pattern()).collect();
    let known: BTreeSet<&str> = patterns.iter().flat_map(|pattern| words(pattern)).collect();
    for (path, catalogue) in catalogues(name) {
        let (mut seen, mut stale) = (BTreeSet::new(), Vec::new());
        for entry in catalogue.entries() {
            let pattern = entry.english.pattern();
            let exists =
                patterns.contains(&pattern) || entry.is_composed && words(&pattern).all(|word| known.contains(word));
            if !exists || !seen.insert(pattern) {
                stale.push(as_line(&entry.english));
            }
        }
        assert!(
            stale.is_empty(),
            "{path} has these entries twice, or the code no longer says them:\n\n{}\n",
            stale.join("\n")
        );
    }
}

#[test]
fn each_text_of_the_code_has_a_translation() {
    check_texts("page", &literals::all());
    check_texts("viewer", &literals::of_viewer());
}

fn check_texts(name: &str, literals: &[Literal]) {
    let not_shown = fs::read_to_string(root().join(NOT_SHOWN)).unwrap();
    for (path, catalogue) in catalogues(name) {
        let mut settled: BTreeSet<String> =
            not_shown.lines().filter_map(Template::parse).map(|text| text.pattern()).collect();
        settled.extend(catalogue.entries().iter().map(|entry| entry.english.pattern()));
        let translator = Translator::new(catalogue);
        let (mut missing, mut file) = (String::new(), "");
        for literal in literals.iter().filter(|literal| literal.looks_shown) {
            // Other entries may cover the text together, as for "Zoom in (W)".
            let example = literal.template.fill(|_| "77".to_owned());
            if !settled.insert(literal.template.pattern()) || translator.translate(&example).is_complete {
                continue;
            }
            if file != literal.file {
                file = &literal.file;
                missing += &format!("# {file}\n\n");
            }
            missing += &format!("{}\n= \n\n", as_line(&literal.template));
        }
        assert!(
            missing.is_empty(),
            "Translate these texts in {path}. If no visitor sees one, add its line to {NOT_SHOWN}.\n\n{missing}"
        );
    }
}

/// An unknown quotation stays English and counts as translated, so the other tests cannot find it.
#[test]
fn the_title_of_each_rule_is_translated_between_quotation_marks() {
    let rules = fs::read_to_string(root().join("www/texts/en/rules.txt")).unwrap();
    for (path, catalogue) in catalogues("page") {
        let translator = Translator::new(catalogue);
        let lines = rules.lines().filter(|line| !line.starts_with('#'));
        for title in lines.filter_map(|line| line.split(" | ").nth(1)) {
            let quoted = format!("“{title}”");
            assert_ne!(translator.text(&quoted), quoted, "{path} lacks the entry & {quoted}");
        }
    }
}
