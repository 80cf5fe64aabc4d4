//! Lessons and challenges as the page gets them, and playing the past.

use lessons::{Lesson, Simulation, Stage};
use raft_core::{Instant, NodeId};
use trace::UserAction;
use trace::protocol::{
    Bookmark, FromRecorder, LearnReport, LearnRequest, LessonFile, LessonKind, LessonView, NO_ANSWER, Request, Shown,
    ToRecorder,
};

use crate::page::{Page, notices, shown};

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../www/texts/en/lessons");

/// A page, and what it has last heard.
struct Learner {
    page: Page,
    view: LessonView,
    shown: Option<Shown>,
    notices: Vec<String>,
}

impl Learner {
    fn open(file: LessonFile, bookmark: Bookmark) -> Learner {
        let mut learner = Learner {
            page: Page::after(1),
            view: LessonView::default(),
            shown: None,
            notices: Vec::new(),
        };
        learner.wants(LearnRequest::ReduceMotion(true));
        learner.wants(LearnRequest::Open(file, bookmark));
        learner
    }

    fn sends(&mut self, message: ToRecorder) {
        self.page.hear(message);
        let said = self.page.frame();
        self.notices.extend(notices(&said).into_iter().map(str::to_owned));
        for message in said {
            match message {
                FromRecorder::Learn(LearnReport::Lesson(view)) => self.view = *view.unwrap_or_default(),
                FromRecorder::Shown(shown) => self.shown = shown.map(|shown| *shown),
                _ => {}
            }
        }
    }

    fn wants(&mut self, request: LearnRequest) {
        self.sends(ToRecorder::Learn(request));
    }

    fn looks_at(&mut self, at: Instant) {
        self.sends(ToRecorder::Do(Request::LookAt(Some(at))));
    }

    fn crashes(&mut self, node: u8) {
        self.sends(ToRecorder::Act(UserAction::Crash(NodeId(node))));
    }

    fn shown(&self) -> &Shown {
        self.shown.as_ref().expect("a past instant is shown")
    }

    fn runs(&self) -> usize {
        let count = |part: &FromRecorder| {
            if let FromRecorder::Runs(runs) = part {
                runs.len()
            } else {
                0
            }
        };
        self.page.panel().iter().map(count).sum()
    }

    fn best(&self) -> Option<u32> {
        self.view.bookmark.best.as_ref().map(|(actions, _)| *actions)
    }
}

fn files() -> impl Iterator<Item = (LessonFile, Lesson)> {
    std::fs::read_dir(FOLDER).unwrap().map(|entry| {
        let path = entry.unwrap().path();
        let (name, text) = (path.display().to_string(), std::fs::read_to_string(&path).unwrap());
        let lesson = Lesson::read(&text, None).unwrap();
        (
            LessonFile {
                name,
                text,
                ..LessonFile::default()
            },
            lesson,
        )
    })
}

fn file(name: &str) -> LessonFile {
    files().find(|(file, _)| file.name.contains(name)).unwrap().0
}

/// The captions come from one simulation and the picture from another.
#[test]
fn every_step_shows_the_state_in_which_its_conditions_held() {
    for (file, lesson) in files() {
        let mut learner = Learner::open(file, Bookmark::default());
        let is_shown =
            |place: &usize| lesson.steps[*place].task.is_none() || lesson.about.kind == LessonKind::Challenge;
        for place in (0..lesson.steps.len()).filter(is_shown) {
            let (mut begun, mut stage) = (lesson.clone(), Simulation::new(&lesson.setup));
            begun.steps.truncate(place + 1);
            lessons::play(&begun, &mut stage).unwrap();
            learner.wants(LearnRequest::Go(place as u32));
            learner.wants(LearnRequest::Answer(NO_ANSWER));
            let step = format!("{}, step {}", lesson.about.title, place + 1);
            assert_eq!(learner.shown().at, stage.now(), "{step}");
            assert_eq!(learner.shown().nodes.len(), stage.moment().members.len(), "{step}");
            for (shown, member) in learner.shown().nodes.iter().zip(stage.moment().members) {
                let status = member.node.filter(|_| member.runs).map(|node| node.status());
                assert_eq!(shown.status.clone().filter(|_| shown.runs), status, "{step}");
            }
        }
        assert_eq!((learner.runs(), &learner.notices[..]), (2, &[][..]));
        learner.wants(LearnRequest::Close);
        assert_eq!((learner.runs(), learner.shown), (1, None));
    }
}

#[test]
fn every_challenge_is_solved_by_its_solution_and_the_link_opens_that_run() {
    for (file, lesson) in files().filter(|(_, lesson)| lesson.about.kind == LessonKind::Challenge) {
        let (actions, _) = lessons::model_solution(&lesson, &lesson.steps[0], lesson.setup.seed).unwrap();
        let mut learner = Learner::open(file, Bookmark::default());
        assert_eq!(learner.best(), None);
        // One click sends all its actions before the next frame.
        for together in actions.chunk_by(|one, next| one.0 == next.0) {
            learner.looks_at(together[0].0);
            together
                .iter()
                .for_each(|(_, action)| learner.page.hear(ToRecorder::Act(action.clone())));
            learner.wants(LearnRequest::ReduceMotion(true));
        }
        assert_eq!(
            learner.best(),
            Some(lessons::count_actions(&actions)),
            "{}",
            lesson.about.title
        );
        let mut other = Page::after(1);
        other.open_link(&learner.view.bookmark.best.as_ref().unwrap().1);
        assert_eq!(
            shown(&other.frame()).unwrap().hash,
            learner.shown().hash,
            "{}",
            lesson.about.title
        );
    }
}

#[test]
fn a_challenge_counts_allowed_actions_and_keeps_the_best() {
    let mut learner = Learner::open(file("make-it-unavailable"), Bookmark::default());
    learner.sends(ToRecorder::Act(UserAction::Wipe(NodeId(2))));
    let score = learner.view.task.clone().unwrap().score.unwrap();
    assert!(score.refusal.is_some() && learner.view.bookmark.attempt.is_empty());
    let solve = |learner: &mut Learner, detours: usize| {
        learner.wants(LearnRequest::Restart);
        for _ in 0..detours {
            learner.crashes(2);
            learner.sends(ToRecorder::Act(UserAction::Start(NodeId(2))));
        }
        (2..=4).for_each(|node| learner.crashes(node));
        learner.best()
    };
    assert_eq!(
        [1, 0, 2].map(|detours| solve(&mut learner, detours)),
        [5, 3, 3].map(Some)
    );
    let mut later = Learner::open(file("make-it-unavailable"), learner.view.bookmark);
    later.wants(LearnRequest::Undo);
    assert_eq!((later.view.bookmark.attempt.len(), later.best()), (6, Some(3)));
    assert!(later.view.captions.is_empty());
}

#[test]
fn a_question_hides_its_future_and_an_instant_counts_if_it_is_near() {
    let mut learner = Learner::open(file("when-the-leader-fails"), Bookmark::default());
    learner.wants(LearnRequest::Go(1));
    assert_eq!(learner.shown().end, learner.shown().at);
    assert!(learner.view.captions.is_empty());
    learner.wants(LearnRequest::Go(3));
    learner.wants(LearnRequest::Answer(NO_ANSWER));
    let right = learner.shown().at.0;
    for (at, is_right) in [(right - 20_000, false), (right + 3_000, true), (right + 20_000, false)] {
        learner.wants(LearnRequest::Restart);
        learner.wants(LearnRequest::Go(3));
        learner.looks_at(Instant(at));
        learner.wants(LearnRequest::Answer(0));
        assert_eq!(learner.view.question.clone().unwrap().reply.unwrap().is_right, is_right);
    }
}

#[test]
fn a_branch_of_the_learner_outlasts_other_steps_and_the_lesson() {
    let mut learner = Learner::open(file("when-the-leader-fails"), Bookmark::default());
    learner.wants(LearnRequest::Go(2));
    let before = Instant(learner.shown().at.0 - 1_000);
    learner.crashes(5);
    assert!(learner.view.is_elsewhere);
    learner.looks_at(before);
    let branch = learner.shown().clone();
    for request in [LearnRequest::Go(3), LearnRequest::Go(0), LearnRequest::Close] {
        learner.wants(request);
    }
    assert_eq!(learner.runs(), 3);
    assert_eq!(learner.page.look_in(branch.run.0, before.0).hash, branch.hash);
}

#[test]
fn a_wrong_file_is_refused_with_its_line_and_the_open_lesson_stays() {
    let mut learner = Learner::open(file("figure-8"), Bookmark::default());
    let (before, mut dead) = (learner.view.clone(), file("figure-8"));
    dead.text = "title: Dead\nstep: One\nwait: a node leads".to_owned();
    learner.wants(LearnRequest::Open(dead, Bookmark::default()));
    assert!(learner.notices[0].contains("line 3"), "{:?}", learner.notices);
    assert_eq!(learner.view, before);
}

#[test]
fn playing_continues_a_situation_until_a_person_looks_elsewhere() {
    let mut learner = Learner::open(file("split-vote"), Bookmark::default());
    let from = learner.shown().at;
    learner.sends(ToRecorder::Do(Request::Play(Some(1.0))));
    assert_eq!(shown(&learner.page.frame_at(401.0)).unwrap().at.since(from).0, 400_000);
    assert!(learner.page.is_playing());
    learner.looks_at(from);
    assert!(!learner.page.is_playing());
}
