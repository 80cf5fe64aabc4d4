//! Plays every file of the gallery, in every language.

use std::collections::BTreeSet;

use edits::Verdict;
use lessons::{Answers, Lesson, check, count_actions, model_solution};
use page_protocol::{LessonKind, Level};
use raft_core::Edits;

use crate::files::{files, languages};

/// Returns the name, the text and the content of each English file.
fn gallery() -> Vec<(String, String, Lesson)> {
    let read = |(name, text): (String, String)| {
        let lesson = Lesson::read(&text, None).unwrap_or_else(|why| panic!("{name}: {why}"));
        (name, text, lesson)
    };
    files("en").into_iter().map(read).collect()
}

fn lines_with(key: &str, text: &str) -> usize {
    let keyed = text.lines().filter_map(|line| line.split_once(':'));
    keyed.filter(|(found, _)| found.trim().eq_ignore_ascii_case(key)).count()
}

/// Checks each file of a kind with its own seed, and in depth with 20 others.
fn check_all(kind: LessonKind, at_least: usize) {
    let mut all = gallery();
    all.retain(|(.., lesson)| lesson.about.kind == kind);
    let mut failures = Vec::new();
    for (name, _, lesson) in &all {
        let failure = |seed| Some(format!("{name}, seed {seed}: {}", check(lesson, seed).err()?));
        failures.extend((lesson.setup.seed..).take(sweep::size(1, 21)).find_map(failure));
    }
    assert!(failures.is_empty(), "{failures:#?}");
    assert!(all.len() >= at_least, "there are only {}", all.len());
}

#[test]
fn each_tile_has_a_still_of_its_run_and_no_two_are_equal() {
    let mut stills = Vec::new();
    for (name, _, lesson) in gallery() {
        if lesson.about.kind == LessonKind::Lesson || lesson.is_dare() {
            let still = lessons::still_of(&lesson).unwrap_or_else(|why| panic!("{name}: {why}"));
            // The first lesson grows from one node to five.
            let nodes = if name.starts_with("101") { 5 } else { lesson.setup.nodes };
            assert_eq!(still.0.len(), usize::from(nodes), "{name}");
            assert!(still.0.iter().any(|node| node.role.is_some()), "{name}");
            assert!(!stills.contains(&still), "{name}");
            stills.push(still);
        }
        assert_eq!(lesson.about.is_edited, lesson.about.first_edit.contains(" = "), "{name}");
    }
    assert!(stills.len() >= 17);
}

/// With their logs in memory, nodes that crash together lose what a majority had stored.
#[test]
fn a_live_task_that_crashes_a_majority_needs_disks() {
    let mut checked = 0;
    for (name, text, lesson) in gallery() {
        let task = lesson.steps.iter().find_map(|step| step.task.as_ref());
        let solution = text.split_once("\nsolution:").map_or("", |(_, solution)| solution);
        let crashes_many = ["do: crash all", "do: crash three"].iter().any(|line| solution.contains(line));
        if let Some(task) = task.filter(|task| task.live_features.is_some() && crashes_many) {
            assert!(task.needs_disks, "{name}");
            checked += 1;
        }
    }
    assert!(checked >= 3, "only {checked} tasks");
}

#[test]
fn runs_bear_out_all_situations() {
    check_all(LessonKind::Situation, 42);
}

#[test]
fn runs_bear_out_all_lessons() {
    check_all(LessonKind::Lesson, 12);
}

#[test]
fn runs_refute_all_misconceptions() {
    check_all(LessonKind::Misconception, 5);
}

#[test]
fn runs_answer_all_questions() {
    check_all(LessonKind::Question, 9);
}

/// Returns the name, the edits and the right answer of each question.
fn questions() -> Vec<(String, Edits, String)> {
    let question = |(name, _, lesson): (String, String, Lesson)| {
        let asked = check(&lesson, lesson.setup.seed).unwrap().steps.remove(0).asked.unwrap();
        let Answers::Choices(choices) = asked.answers else { panic!("{name}") };
        let word = |text: &str| text.split(':').next().unwrap().to_owned();
        let words = Vec::from_iter(choices.iter().map(|(text, _)| word(text)));
        assert_eq!(words, ["Unsafe", "Stuck", "Harmless"], "{name}");
        let right = Vec::from_iter(choices.iter().filter(|(_, reply)| reply.is_right));
        assert!(right.len() == 1 && lesson.about.is_edited, "{name}");
        (name, asked.edits, word(&right[0].0))
    };
    let all = gallery().into_iter();
    all.filter(|(.., lesson)| lesson.about.kind == LessonKind::Question).map(question).collect()
}

#[test]
fn the_questions_edit_different_lines_and_have_each_answer_at_least_twice() {
    let all = questions();
    let lines = BTreeSet::from_iter(all.iter().map(|(_, edits, _)| edits.all()[0].line().name()));
    assert_eq!(lines.len(), all.len());
    for answer in ["Unsafe", "Stuck", "Harmless"] {
        assert!(all.iter().filter(|(.., right)| right == answer).count() >= 2, "{answer}");
    }
}

#[test]
#[ignore = "takes minutes: cargo xtask test --only long"]
fn the_answer_of_each_question_is_the_verdict_on_its_edit() {
    for (name, edits, right) in questions() {
        let verdict = match edits::judge(&edits, |_| true).unwrap() {
            Verdict::Unsafe(..) => "Unsafe",
            Verdict::Stuck(..) => "Stuck",
            Verdict::NothingFound(..) => "Harmless",
        };
        assert_eq!(verdict, right, "{name}");
    }
}

#[test]
fn all_challenges_can_be_solved() {
    check_all(LessonKind::Challenge, 10);
}

#[test]
fn lessons_of_three_levels_have_five_steps_two_questions_and_a_task() {
    let mut all = gallery();
    all.retain(|(.., lesson)| lesson.about.kind == LessonKind::Lesson);
    for (name, text, lesson) in &all {
        assert!(lesson.steps.len() >= 5, "{name} has too few steps");
        assert!(lines_with("ask", text) >= 2, "{name} has too few questions");
        assert!(lesson.steps.iter().any(|step| step.task.is_some()), "{name} has no task");
    }
    for level in [Level::FirstContact, Level::Paper, Level::StorageAndTime] {
        assert!(all.iter().any(|(.., lesson)| lesson.about.level == level), "{level:?}");
    }
}

#[test]
fn steps_wait_for_conditions_and_not_for_times() {
    for (name, text, lesson) in gallery() {
        assert_eq!(lines_with("after", &text), 0, "{name}");
        for step in &lesson.steps {
            assert!(step.has_condition(), "{name}: {}", step.title);
        }
    }
}

#[test]
fn each_file_has_its_own_address_and_a_whole_card() {
    let mut taken = BTreeSet::new();
    for (name, text, _) in gallery() {
        let (number, short) = name.strip_suffix(".txt").and_then(|it| it.split_once('-')).expect(&name);
        assert!(number.len() == 3 && number.parse::<u16>().is_ok(), "{name}");
        assert!(short.chars().all(|it| matches!(it, 'a'..='z' | '0'..='9' | '-')), "{name}");
        assert!(taken.insert(short.to_owned()), "two files are called {short}");
        for key in ["title", "summary", "kind", "level", "minutes", "paper"] {
            assert_eq!(lines_with(key, &text), 1, "{name}: {key}");
        }
    }
}

#[test]
fn every_language_has_every_file() {
    let (originals, mut others) = (gallery(), languages());
    others.retain(|language| language != "en");
    assert!(!others.is_empty());
    for language in others {
        let translations = files(&language);
        let wanted: BTreeSet<_> = originals.iter().map(|(name, ..)| name).collect();
        let found: BTreeSet<_> = translations.iter().map(|(name, _)| name).collect();
        assert!(wanted == found, "only in en or only in {language}: {:?}", &wanted ^ &found);
        for ((name, text, _), (_, translation)) in originals.iter().zip(&translations) {
            Lesson::read(text, Some(translation))
                .and_then(|lesson| check(&lesson, lesson.setup.seed))
                .unwrap_or_else(|why| panic!("{language}/{name}: {why}"));
        }
    }
}

#[test]
fn each_crash_counts_but_isolating_a_node_is_one_action() {
    let all = gallery();
    for (short, score) in [("make-it-unavailable", 3), ("make-two-leaders", 1), ("stall-a-write", 2)] {
        let (.., lesson) = all.iter().find(|(name, ..)| name.contains(short)).unwrap();
        let (actions, _) = model_solution(lesson, &lesson.steps[0], lesson.setup.seed).unwrap();
        assert_eq!(count_actions(&actions), score, "{short}");
    }
}

/// Each shows its fault first with the rule or extension that prevents it, and then without.
#[test]
fn real_bugs_have_a_source_and_switch_something_off() {
    let mut all = gallery();
    all.retain(|(.., lesson)| !lesson.about.source.is_empty());
    assert!(all.len() >= 5);
    for (name, text, lesson) in all {
        assert!(text.contains("\ndo: switch off ") && !text.contains("\nwithout:"), "{name}");
        assert_eq!(lesson.about.is_ablated, text.contains("switch off the rule"), "{name}");
    }
}

#[test]
fn a_source_is_an_address_of_the_web() {
    let read = |source| Lesson::read(&format!("title: T\nsource: {source}\nstep: S"), None);
    assert!(read("https://example.org/1").is_ok());
    for wrong in ["javascript:alert(1)", "https://example.org/ and more", "the report"] {
        assert_eq!(read(wrong).unwrap_err().line, 2);
    }
}
