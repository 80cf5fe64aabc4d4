//! Situations of the gallery, step by step: a recorder builds them, and the page's state describes what it reports.

use learn::state::variant::Variant;
use model::state::ring::availability::availability;
use page_protocol::{Bookmark, LearnRequest, LessonFile, ToRecorder};
use raft_core::Rules;

use crate::tab::Tab;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/texts/en/lessons");

impl Tab {
    fn with_situation(name: &str) -> Tab {
        let file = LessonFile {
            name: name.to_owned(),
            text: std::fs::read_to_string(format!("{FOLDER}/{name}.txt")).unwrap(),
            translation: None,
        };
        let mut tab = Tab::new();
        // With reduced motion, a step shows its last instant at once.
        tab.request(LearnRequest::ReduceMotion(true));
        tab.request(LearnRequest::Open(file, Bookmark::default()));
        tab
    }

    fn request(&mut self, request: LearnRequest) {
        self.send(ToRecorder::Learn(request));
    }

    /// Asserts that the question or a caption of the step contains a text.
    #[track_caller]
    fn reads(&self, text: &str) {
        let question = self.lesson.question.iter().map(|question| &question.text);
        let texts: Vec<&String> = question.chain(&self.lesson.captions).collect();
        assert!(texts.iter().any(|shown| shown.contains(text)), "{texts:?}");
    }
}

#[test]
fn a_situation_grows_from_three_nodes_to_five() {
    let mut learner = Tab::with_situation("230-three-to-five");
    let variant = Variant {
        is_edited: false,
        features: learner.lesson.features,
        rules: learner.panel.ablation.rules,
        is_live: learner.lesson.is_live,
    };
    assert!(variant.to_string().contains("all extensions"), "{variant}");
    assert_eq!(learner.cluster().nodes().count(), 3);
    for (step, text) in [(1, "is the plan"), (2, "appended the joint configuration"), (3, "Is a push still answered?")]
    {
        learner.request(LearnRequest::Go(step));
        learner.reads(text);
        assert_eq!(learner.cluster().nodes().count(), 5, "{text}");
    }

    let question = learner.lesson.question.as_ref().unwrap();
    let yes = question.choices.iter().position(|choice| choice == "Yes").unwrap();
    learner.request(LearnRequest::Answer(yes as u32));
    let reply = learner.lesson.question.as_ref().unwrap().reply.as_ref().unwrap();
    assert!(reply.is_right, "{reply:?}");
    let availability = availability(learner.cluster()).text;
    assert!(availability.contains("3 of 5 run"), "{availability}");

    learner.request(LearnRequest::Close);
    assert!(learner.shown.is_none(), "the page shows the live cluster again");
}

#[test]
fn a_real_bug_has_its_source_and_loses_its_rule_only_in_the_later_step() {
    let mut learner = Tab::with_situation("251-bug-etcd-stale-leader");
    learner.reads("In 2014");
    assert_eq!(learner.lesson.about.source, "https://github.com/etcd-io/etcd/issues/741");
    assert_eq!(learner.panel.ablation.rules, Rules::default());

    learner.request(LearnRequest::Go(1));
    learner.reads("answered that it has 1");
    assert_ne!(learner.panel.ablation.rules, Rules::default());
    let verdict = learner.verdict();
    assert!(verdict.starts_with("✗ A read gets a wrong answer"), "{verdict}");
}
