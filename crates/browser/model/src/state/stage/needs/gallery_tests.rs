//! Checks that the folded page shows what the cards of the gallery point at.

use std::fs;
use std::path::Path;

use lessons::{Lesson, Simulation};
use page_protocol::{LessonKind, LessonView, Permission, Score, TaskView};
use raft_core::NodeId;

use super::{Cluster, needs};

fn texts() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/texts"))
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

fn parts(view: &LessonView) -> Vec<&'static str> {
    needs(&Cluster::new([NodeId(1)]), Some(view))
}

/// Returns the text of each step in the file of a card, in small letters and on one line.
fn step_texts(language: &str, name: &str) -> Vec<String> {
    let file = fs::read_to_string(texts().join(language).join("lessons").join(name)).unwrap();
    let in_one_line = |step: &str| step.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase();
    file.split("\nstep:").skip(1).map(in_one_line).collect()
}

#[test]
fn no_step_names_a_control_or_mark_that_the_stage_lacks() {
    let languages = [
        (
            "en",
            [
                "console",
                "panel",
                "diamond",
                "row of terms",
                "▶",
                "inspector",
                "wide box",
                "pale",
                "as dots",
                "play on",
                "above the ring",
            ],
            "start load",
        ),
        (
            "de",
            [
                "konsole",
                "panel",
                "raute",
                "zeile der terms",
                "▶",
                "inspektor",
                "breite kasten",
                "blasse",
                "als punkte",
                "spiel weiter",
                "über dem ring",
            ],
            "last starten",
        ),
    ];
    let mut missing = Vec::new();
    for (language, absent, load) in languages {
        for (name, lesson) in cards(language) {
            let played = lessons::play(&lesson, &mut Simulation::new(&lesson.setup)).unwrap();
            let texts = step_texts(language, &name);
            assert_eq!(texts.len(), played.steps.len(), "{name}");
            for (step, text) in played.steps.into_iter().zip(texts) {
                let view = LessonView { lights: step.lights, ..LessonView::default() };
                let mut lacking = absent.to_vec();
                lacking.extend((!parts(&view).contains(&"load")).then_some(load));
                lacking.retain(|word| text.contains(word));
                missing.extend(lacking.iter().map(|word| format!("{language}/{name}: {word}")));
            }
        }
    }
    assert!(missing.is_empty(), "{missing:#?}");
}

#[test]
fn a_challenge_shows_the_controls_of_the_actions_that_it_allows() {
    let mut challenges = cards("en");
    challenges.retain(|(_, lesson)| lesson.about.kind == LessonKind::Challenge);
    assert!(!challenges.is_empty());
    for (name, lesson) in challenges {
        let allowed = &lesson.steps[0].task.as_ref().unwrap().allowed;
        let score = Score { allowed: allowed.clone(), ..Score::default() };
        let view = LessonView {
            about: lesson.about.clone(),
            task: Some(TaskView { score: Some(score), ..TaskView::default() }),
            ..LessonView::default()
        };
        assert_eq!(
            ["cuts", "members"].map(|part| parts(&view).contains(&part)),
            [Permission::Links, Permission::Members].map(|kind| allowed.contains(&kind)),
            "{name}"
        );
    }
}
