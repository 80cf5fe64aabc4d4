//! Files come from any editor and from anybody: reading and playing them must end, without a panic.

use std::panic::catch_unwind;

use lessons::{Lesson, patterns, text_of};
use raft_core::Rule;
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

use crate::edited::random_edits;
use crate::files::{checked, files};

const NUMBERS: [&str; 8] = ["0", "1", "1", "2", "3", "200", "9223372036854775807", "18446744073709551615"];
const OPERATIONS: [&str; 5] = ["create_queue 7", "push 1 42", "push 1 -1 2", "pop 1", "top 1"];

fn pick<T: Copy>(random: &mut ChaCha8Rng, all: &[T]) -> T {
    all[random.random_range(0..all.len())]
}

/// Reports whether a text passes the check. A refusal must name one of its lines.
fn passes(text: &str) -> bool {
    let error = catch_unwind(|| checked(text).err()).unwrap_or_else(|_| panic!("this file causes a panic:\n{text}"));
    let Some(error) = error else { return true };
    let lines = 1..=text.split(['\n', '\r']).count();
    assert!(lines.contains(&error.line) && error.why.len() > 15, "{error}\n{text}");
    false
}

/// Replaces the capital words of a pattern by random phrases. Returns `None` if they nest deeper than `depth`.
fn expand(random: &mut ChaCha8Rng, pattern: &str, depth: u32) -> Option<String> {
    let phrase = |word: &str| {
        let forms: Vec<_> = patterns().filter(|(part, _)| *part == word).collect();
        Some(match word {
            "OPERATION" => pick(random, &OPERATIONS).to_owned(),
            "RULE" => pick(random, Rule::ALL).name().to_owned(),
            "NUMBER" if random.random_bool(0.7) => pick(random, &NUMBERS).to_owned(),
            "NUMBERS" if random.random_bool(0.7) => pick(random, &["1", "2, 3", "-1 256"]).to_owned(),
            _ if forms.is_empty() => word.to_owned(),
            _ => {
                let (_, form) = pick(random, &forms);
                expand(random, form, depth.checked_sub(1)?)?
            }
        })
    };
    let words: Vec<String> = pattern.split(' ').map(phrase).collect::<Option<_>>()?;
    Some(words.join(" "))
}

fn sentence(random: &mut ChaCha8Rng, pattern: &str) -> String {
    let mut sentences = std::iter::repeat_with(|| expand(random, pattern, 4)).flatten();
    sentences.find(|text| text.split([' ', ',']).count() <= 40).unwrap()
}

#[test]
fn files_of_all_editors_read_the_same() {
    let text =
        "title: Größe „1“ – 5 €\nnodes: 3\nstep: S\ndo: start all\nwait: a node leads\nsay: Node\n  {the leader}\n";
    let content = |bytes: &[u8]| {
        let text = text_of(bytes).unwrap();
        let lesson = Lesson::read(&text, None).unwrap();
        format!("{:?}", (lesson.about, lesson.setup, checked(&text).unwrap()))
    };
    let marked = format!("\u{feff}{text}");
    let variants = vec![
        marked.clone().into_bytes(),
        text.replace('\n', "\r\n").into_bytes(),
        text.replace('\n', "\r").into_bytes(),
        text.replace(": ", ":\n\t").into_bytes(),
        text.replace("title:", "TITLE :").replace("do: start all", "Do: Start ALL.").into_bytes(),
        marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
    ];
    for variant in variants {
        assert_eq!(content(&variant), content(text.as_bytes()));
    }
}

#[test]
fn a_file_in_another_encoding_is_refused_with_the_cause() {
    let windows_1252 = b"nodes: 3\ntitle: Gr\xf6\xdfe\n".to_vec();
    let without_mark: Vec<u8> = "title: A\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    for (bytes, line) in [(windows_1252, 2), (without_mark, 1)] {
        let error = text_of(&bytes).unwrap_err();
        assert!(error.line == line && error.to_string().ends_with("save the file as UTF-8"), "{error}");
    }
}

#[test]
fn damaged_files_are_played_or_refused() {
    let mut outcomes = Vec::new();
    for (seed, (_, text)) in sweep::sample(8, (0..).zip(files("en"))) {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        for separator in b"\n ".repeat(4) {
            let mut pieces: Vec<&[u8]> = text.as_bytes().split(|byte| *byte == separator).collect();
            let [one, other] = [(); 2].map(|()| random.random_range(0..pieces.len()));
            let noise: [u8; 3] = random.random();
            match random.random_range(0..6) {
                0 => pieces.swap(one, other),
                1 => pieces.insert(one, pieces[other]),
                2 => pieces.truncate(one),
                3 => pieces[one] = pick(random, &["", "{", "}", "İ", ","]).as_bytes(),
                4 => pieces[one] = pick(random, &NUMBERS).as_bytes(),
                _ => pieces[one] = &noise,
            }
            outcomes.push(text_of(&pieces.join(&separator)).is_ok_and(|text| passes(&text)));
        }
    }
    assert!(outcomes.contains(&true) && outcomes.contains(&false));
}

#[test]
fn random_sentences_are_read_and_played() {
    let mut passed = 0;
    for seed in 0..sweep::size(4, 40) {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let (nodes, snapshots) = (pick(random, &[1, 2, 3, 5]), pick(random, &[1, 100]));
        let mut text = format!("title: T\nseed: {seed}\nnodes: {nodes}\nsnapshots: {snapshots}\n");
        if let Some(rule) = Rule::ALL.get(seed as usize) {
            text += &format!("without: {}\n", rule.name());
        }
        if seed % 2 == 1 {
            text += "extensions: all\n";
        }
        if seed % 4 >= 2 {
            let edits = random_edits(random);
            text.extend(edits.all().iter().map(|edit| format!("edit: {}\n", trace::edits::text(edit))));
        }
        text += "step: S\ndo: start all\ndo: create_queue 7\nafter: 0.5 s\n";
        for _ in 0..8 {
            // The condition is always true, so it is evaluated while time passes.
            for line in
                ["do: ACTION", "do: ACTION", "check: CONDITION or 1 is 1 for 100 ms", "say: { NUMBER } { ENTRY }"]
            {
                let longer = format!("{text}{}\n", sentence(random, line));
                Lesson::read(&longer, None).expect(&longer);
                if passes(&longer) {
                    text = longer + "step: S\n";
                    passed += 1;
                }
            }
        }
    }
    assert!(passed > sweep::size(40, 600), "only {passed} sentences were played");
}
