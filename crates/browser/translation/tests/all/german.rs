//! Checks that the German texts use one form for one thing.

use std::fs;

use translation::{Catalogue, Translator};

use crate::literals::root;

/// Forms that the texts do not use: it is “das No-op”, and the imperative is “klicke”.
const AVOIDED: [&str; 9] = [
    "der no-op",
    "den no-op",
    "einen no-op",
    "keinen no-op",
    "seinen no-op",
    "klick auf",
    "klick in",
    "klick dann",
    "klick zuerst",
];
/// After these words, “Klick” is the noun.
const BEFORE_NOUN: [&str; 6] = ["ein", "einem", "einen", "der", "jeder", "per"];

#[test]
fn words_have_one_gender_and_one_imperative() {
    let mut found = Vec::new();
    for folder in ["www/texts/de", "www/texts/de/lessons"] {
        let paths = fs::read_dir(root().join(folder)).unwrap().map(|file| file.unwrap().path());
        for path in paths.filter(|path| path.is_file()) {
            let text = fs::read_to_string(&path).unwrap().to_lowercase();
            let words = text.split(|sign: char| !sign.is_alphabetic() && sign != '-');
            let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
            for three in words.windows(3) {
                let is_noun = three[1] == "klick" && BEFORE_NOUN.contains(&three[0]);
                if !is_noun && AVOIDED.contains(&three[1..].join(" ").as_str()) {
                    found.push(format!("{}: {}", path.display(), three.join(" ")));
                }
            }
        }
    }
    assert_eq!(found, [""; 0]);
}

#[test]
fn buttons_that_go_back_have_different_names() {
    let file = fs::read_to_string(root().join("www/texts/de/page.txt")).unwrap();
    let translator = Translator::new(Catalogue::parse(&file).unwrap());
    let mut names = ["Rewind", "Back", "Back to live", "Undo"].map(|name| translator.text(name));
    names.sort();
    assert!(names.windows(2).all(|pair| pair[0] != pair[1]), "{names:?}");
}
