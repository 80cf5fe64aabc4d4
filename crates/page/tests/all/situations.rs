//! Situations of the gallery, step by step: a recorder plays them, and the page's state describes what it reports.

use cluster::clock::{Clock, ClockSetting};
use page::state::availability::availability;
use page::state::cluster::Cluster;
use page::state::panel::Panel;
use page::state::variant::Variant;
use page::state::verdict::{VerdictBadge, pills};
use raft_core::{NodeId, Rules};
use recorder::Recorder;
use trace::protocol::{Bookmark, FromRecorder, LearnReport, LearnRequest, LessonFile, LessonView, ToRecorder};

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../www/texts/en/lessons");
const LIVE_NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

/// The state of a page with an open situation.
struct Learner {
    recorder: Recorder,
    panel: Panel,
    lesson: LessonView,
    /// The nodes of the situation, or `None` while the page shows the live cluster.
    shown: Option<Cluster>,
}

impl Learner {
    fn open(name: &str) -> Learner {
        let file = LessonFile {
            name: name.to_owned(),
            text: std::fs::read_to_string(format!("{FOLDER}/{name}.txt")).unwrap(),
            translation: None,
        };
        let mut learner = Learner {
            recorder: Recorder::new(LIVE_NODES.to_vec(), Clock::new(ClockSetting::starting_at(0.0))),
            panel: Panel::default(),
            lesson: LessonView::default(),
            shown: None,
        };
        // With reduced motion, a step shows its last instant at once.
        learner.request(LearnRequest::ReduceMotion(true));
        learner.request(LearnRequest::Open(file, Bookmark::default()));
        learner
    }

    /// Sends a request to the recorder, and stores its reports.
    fn request(&mut self, request: LearnRequest) {
        self.recorder.receive(ToRecorder::Learn(request));
        while self.recorder.work(1 << 16) {}
        self.recorder.frame(1.0);
        for message in self.recorder.recording.take_out() {
            match self.panel.update(message) {
                Some(FromRecorder::Learn(LearnReport::Lesson(lesson))) => self.lesson = *lesson.unwrap_or_default(),
                Some(FromRecorder::Shown(shown)) => {
                    self.shown = shown.map(|shown| Cluster::at(*shown, &Cluster::new(LIVE_NODES)));
                }
                _ => {}
            }
        }
    }

    fn cluster(&self) -> &Cluster {
        self.shown.as_ref().expect("the page shows the situation")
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
    let mut learner = Learner::open("230-three-to-five");
    let variant = Variant {
        features: learner.lesson.features,
        rules: learner.panel.ablation.rules,
        is_live: learner.lesson.is_live,
    };
    assert!(variant.to_string().contains("all extensions"), "{variant}");
    assert_eq!(learner.cluster().nodes().count(), 3);
    for (step, text) in [
        (1, "is the plan"),
        (2, "appended the joint configuration"),
        (3, "Is a push still answered?"),
    ] {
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
    let mut learner = Learner::open("251-bug-etcd-stale-leader");
    learner.reads("In 2014");
    assert_eq!(
        learner.lesson.about.source,
        "https://github.com/etcd-io/etcd/issues/741"
    );
    assert_eq!(learner.panel.ablation.rules, Rules::default());

    learner.request(LearnRequest::Go(1));
    learner.reads("answered that it has 1");
    assert_ne!(learner.panel.ablation.rules, Rules::default());
    let badges = pills(&learner.panel.verdict);
    assert!(
        matches!(&badges[..], [VerdictBadge::Broken { what, .. }] if what.contains("Linearizable violated")),
        "{badges:?}"
    );
}
