//! Tests of the glossary's format, and of the files that the page ships.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use super::legend::DRAWINGS;
use super::*;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

fn read(path: impl AsRef<Path>) -> String {
    fs::read_to_string(root().join(path)).unwrap()
}

fn shipped(language: &str) -> Glossary {
    Glossary::parse(&read(format!("www/texts/{language}/glossary.txt"))).expect("no wrong line")
}

fn sources(path: &Path) -> String {
    match fs::read_dir(path) {
        Ok(files) => files.map(|file| sources(&file.unwrap().path())).collect(),
        Err(_) => read(path),
    }
}

#[test]
fn each_word_that_the_code_names_is_in_both_glossaries() {
    let views = sources(&root().join("crates/browser/views")) + &sources(&root().join("crates/features"));
    let tables =
        ["browser/model/src/state/glossary", "browser/recorder/src/recording/timeline_view", "simulator/trace/src"]
            .map(|folder| read(format!("crates/{folder}/words.rs")));
    let mut named: Vec<&str> = DRAWINGS.iter().map(|(key, ..)| *key).collect();
    for attribute in ["data-word=\"", "data-marks=\""] {
        named.extend(views.split(attribute).skip(1).filter_map(|rest| rest.split('"').next()));
    }
    named.extend(tables.iter().flat_map(|table| table.split('"').skip(1).step_by(2)));
    for help in ftqueue::Operation::HELP {
        if let Ok(ftqueue::Operation::Write(write)) = help.example.parse() {
            named.push(story::write_words::glossary_key(&write));
        }
    }
    let named: BTreeSet<&str> = named.iter().flat_map(|keys| keys.split_whitespace()).collect();
    assert!(named.is_superset(&["no-op", "tab-cluster", "truncated", "has"].into()));
    for language in ["en", "de"] {
        let glossary = shipped(language);
        for key in &named {
            assert!(glossary.word(key).is_some(), "{language} lacks [{key}]");
        }
    }
}

#[test]
fn both_languages_have_the_same_words_and_no_form_has_two_meanings() {
    let [english, german] = ["en", "de"].map(|language| {
        let words = shipped(language).words;
        let mut forms = BTreeSet::new();
        for form in words.iter().flat_map(|word| &word.forms) {
            assert!(forms.insert(form.clone()), "{language} has {form} twice");
        }
        words.into_iter().map(|word| word.key).collect::<Vec<_>>()
    });
    assert_eq!(english, german);
}

#[test]
fn the_docs_explain_no_word_a_second_time() {
    let docs = read("docs/reference/glossary.md").to_lowercase();
    for form in shipped("en").words.iter().flat_map(|word| word.forms.iter().chain([&word.key])) {
        assert!(!docs.contains(&format!("\n| {form} |")), "{form}");
    }
}

#[test]
fn the_first_occurrence_of_each_whole_word_is_marked() {
    let marked = |language, text| -> String {
        let mark = |(piece, key): (&str, Option<&str>)| key.map_or(piece.to_owned(), |key| format!("<{key}:{piece}>"));
        shipped(language).pieces(text).into_iter().map(mark).collect()
    };
    assert_eq!(
        marked("en", "Leaders determine terminals; a leader's commit index (§5)"),
        "<leader:Leaders> determine terminals; a leader's <commit-index:commit index> (<paper:§>5)"
    );
    assert_eq!(marked("de", "Fünf EINTRÄGE, ein Eintrag"), "Fünf <entry:EINTRÄGE>, ein Eintrag");
}

#[test]
fn a_name_of_the_paper_is_explained_by_a_word_of_its_own() {
    for language in ["en", "de"] {
        let glossary = shipped(language);
        let word = glossary.named(" PrevLogIndex ").unwrap();
        assert!(word.meaning.contains("prevLogIndex"), "{}", word.meaning);
        assert!(glossary.named("prevl").unwrap().key == word.key && glossary.named("").is_none());
    }
}

#[test]
fn a_search_lists_names_before_mentions() {
    let glossary = shipped("en");
    assert_eq!(glossary.search(" ENTRY ")[0].key, "entry");
    assert_eq!(glossary.search("★")[0].key, "leader");
    assert!(glossary.search("zebra").is_empty());
}

#[test]
fn a_search_knows_the_names_of_the_paper_and_synonyms() {
    for language in ["en", "de"] {
        let glossary = shipped(language);
        for (query, key) in [
            ("votedFor", "voted-for"),
            ("matchIndex", "match"),
            ("nextIndex", "next"),
            ("higher term", "higher-term"),
            ("duplicate", "repeat"),
            ("read-only", "read"),
        ] {
            assert_eq!(glossary.search(query)[0].key, key, "{language}");
        }
        assert!(glossary.find("duplicates").is_empty(), "a synonym is not marked");
    }
}

#[test]
fn a_wrong_line_is_named() {
    for (file, line) in
        [("<html>", 1), ("\n[a]\nx", 2), ("[a] A\n[b] B\nx", 1), ("[a] A\nx\n[a] B\nx", 3), ("[a] A\nx\n== B\ny", 4)]
    {
        assert_eq!(Glossary::parse(file).err(), Some(line), "{file}");
    }
}

#[test]
fn random_files_never_panic_and_pieces_keep_the_text() {
    let parts = ["\n[b] B\n", "\nforms:", "\n", "==", "[", ",", " ", "İ", "ß", "Ä", "§", "a", "😀"];
    let mut seed = 1_u64;
    let mut random = || -> String {
        let part = |_| {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            parts[(seed >> 33) as usize % parts.len()]
        };
        (0..14).map(part).collect()
    };
    let mut marked = 0;
    for _ in 0..5_000 {
        let Ok(glossary) = Glossary::parse(&format!("[a] A\nx\nforms:{}", random())) else {
            continue;
        };
        let text = random();
        marked += glossary.find(&text).len();
        assert_eq!(glossary.pieces(&text).iter().map(|(piece, _)| *piece).collect::<String>(), text);
    }
    assert!(marked > 50, "{marked}");
}

#[test]
fn each_name_of_the_timeline_finds_all_its_marks() {
    for (language, query) in [("en", "diagram"), ("en", "timeline"), ("de", "Diagramm")] {
        let glossary = shipped(language);
        let found = glossary.search(query);
        for key in TIMELINE.iter().flat_map(|(_, keys)| *keys) {
            assert!(found.iter().any(|word| word.key == *key), "{query} misses {key}");
        }
    }
}
