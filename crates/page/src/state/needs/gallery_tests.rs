//! Checks that the simple layout shows what the cards of the gallery point at.

use std::fs;
use std::path::Path;

use lessons::{Answers, Lesson, PlayedStep, Simulation};
use raft_core::{Instant, NodeId};
use trace::protocol::{ActionKind, LessonKind, LessonView, QuestionView, Score, TaskView};
use translation::{Catalogue, Translator};

use super::{Cluster, needs, text_of};

fn texts() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../www/texts"))
}

/// Returns the name and the lesson of each card in a language.
fn cards(language: &str) -> Vec<(String, Lesson)> {
    let files = fs::read_dir(texts().join("en/lessons")).unwrap();
    let card = |name: String| {
        let read = |language: &str| fs::read_to_string(texts().join(language).join("lessons").join(&name)).unwrap();
        let translation = (language != "en").then(|| read(language));
        let lesson = Lesson::read(&read("en"), translation.as_deref()).unwrap();
        (name, lesson)
    };
    let names = files.map(|file| file.unwrap().file_name().into_string().unwrap());
    names.map(card).collect()
}

/// Returns each open question and each end of a step, with the card's name and the step's number.
fn views(language: &str) -> Vec<(String, LessonView)> {
    let mut views = Vec::new();
    for (name, lesson) in cards(language) {
        let played = lessons::play(&lesson, &mut Simulation::new(&lesson.setup)).unwrap();
        for (number, step) in (1..).zip(played.steps) {
            let PlayedStep {
                asked,
                captions,
                lights,
                ..
            } = step;
            let mut view = LessonView {
                about: lesson.about.clone(),
                ..LessonView::default()
            };
            if let Some(asked) = asked {
                view.question = Some(QuestionView {
                    text: asked.text,
                    between: matches!(asked.answers, Answers::Instant).then_some((Instant(0), Instant(0))),
                    ..QuestionView::default()
                });
                view.lights = asked.lights;
                views.push((format!("{name}, question {number}"), view.clone()));
            }
            (view.captions, view.lights) = (captions, lights);
            views.push((format!("{name}, step {number}"), view));
        }
    }
    views
}

fn parts(view: &LessonView, translated: &dyn Fn(&str) -> String) -> Vec<&'static str> {
    needs(&Cluster::new([NodeId(1)]), Some(view), false, translated)
}

/// Reports whether a text names an entry by its number, or counts entries. The logs beside the nodes have no numbers.
fn numbers_entries(text: &str) -> bool {
    let words: Vec<&str> = text.split_whitespace().collect();
    let is_number = |word: &str| word.starts_with(|letter: char| letter.is_ascii_digit());
    words.windows(2).any(|pair| {
        (["entry", "entry,", "index", "number"].contains(&pair[0]) && is_number(pair[1]))
            || (is_number(pair[0]) && pair[1].starts_with("entries"))
    })
}

#[test]
fn a_step_shows_the_numbers_and_marks_that_it_speaks_of() {
    let mut missing = Vec::new();
    for (name, mut view) in views("en") {
        let shown = parts(&view, &str::to_owned);
        // After the answer, only the captions describe the picture.
        view.question.take_if(|_| !view.captions.is_empty());
        let text = text_of(&view);
        let says = |words: &[&str]| words.iter().any(|word| text.contains(word));
        let (has_logs, has_timeline) = (shown.contains(&"logs"), shown.contains(&"recording"));
        if (numbers_entries(&text) && !has_logs && !has_timeline) || (says(&["outlined", "dotted"]) && !has_logs) {
            missing.push(format!("{name}: the logs"));
        }
        if says(&["diamond", "row of terms", "timeline"]) && !has_timeline {
            missing.push(format!("{name}: the timeline"));
        }
    }
    assert!(missing.is_empty(), "{missing:#?}");
}

#[test]
fn a_step_has_the_same_panels_in_german() {
    let catalogue = fs::read_to_string(texts().join("de/page.txt")).unwrap();
    let german = Translator::new(Catalogue::parse(&catalogue).unwrap());
    let mut differences = Vec::new();
    for ((name, original), (_, translated)) in views("en").into_iter().zip(views("de")) {
        let expected = parts(&original, &str::to_owned);
        let found = parts(&translated, &|label| german.text(label));
        if found != expected {
            differences.push(format!("{name}: {found:?} instead of {expected:?}"));
        }
    }
    assert!(differences.is_empty(), "{differences:#?}");
}

#[test]
fn a_challenge_shows_the_controls_of_the_actions_that_it_allows() {
    let mut challenges = cards("en");
    challenges.retain(|(_, lesson)| lesson.about.kind == LessonKind::Challenge);
    assert!(!challenges.is_empty());
    for (name, lesson) in challenges {
        let allowed = &lesson.steps[0].task.as_ref().unwrap().allowed;
        let score = Score {
            allowed: allowed.clone(),
            ..Score::default()
        };
        let view = LessonView {
            about: lesson.about.clone(),
            task: Some(TaskView {
                score: Some(score),
                ..TaskView::default()
            }),
            ..LessonView::default()
        };
        let (shown, allows) = (parts(&view, &str::to_owned), |kind| allowed.contains(&kind));
        let inspects = allows(ActionKind::Timers) || allows(ActionKind::Messages);
        assert_eq!(
            ["cuts", "inspector", "console"].map(|part| shown.contains(&part)),
            [
                allows(ActionKind::Links),
                inspects,
                inspects || allows(ActionKind::Operations)
            ],
            "{name}"
        );
    }
}
