//! Compares `docs/learn/writing-lessons.md` and `docs/reference/lesson-vocabulary.md` with the crate.

use std::collections::BTreeSet;

use lessons::{Lesson, check, patterns};

const MANUAL: &str = include_str!("../../../../../docs/learn/writing-lessons.md");
const VOCABULARY: &str = include_str!("../../../../../docs/reference/lesson-vocabulary.md");

#[test]
fn the_example_and_its_translation_play() {
    let blocks: Vec<_> = MANUAL.split("```").filter_map(|it| it.strip_prefix("text\n")).collect();
    assert_eq!(blocks.len(), 2);
    for translation in [None, Some(blocks[1])] {
        let lesson = Lesson::read(blocks[0], translation).unwrap();
        for seed in 1..=21 {
            check(&lesson, seed).unwrap();
        }
    }
}

#[test]
fn the_tables_list_exactly_the_vocabulary() {
    let known: BTreeSet<_> = patterns().collect();
    let mut listed = BTreeSet::new();
    // The head of a table names the kind of phrase, and its first column has the patterns.
    for table in VOCABULARY.split("\n\n") {
        let mut cells = table.lines().filter_map(|row| row.split('|').nth(1)).map(str::trim);
        if let Some(part) = cells.next().filter(|head| head.chars().all(char::is_uppercase)) {
            let quoted = cells.flat_map(|cell| cell.split('`').skip(1).step_by(2));
            listed.extend(quoted.map(|pattern| (part, pattern)));
        }
    }
    assert!(known == listed, "the manual and the crate differ in {:#?}", &known ^ &listed);
}
