//! Lessons and challenges as the page gets them.

use lessons::{Lesson, Simulation, Stage};
use node::protocol::MessageSummary;
use page_protocol::{
    Bookmark, FromRecorder, Gesture, LearnReport, LearnRequest, LessonFile, LessonKind, LessonView, NO_ANSWER, Request,
    Shown, ToRecorder, ViewRequest,
};
use raft_core::{Instant, LogIndex, NodeId};
use test_kit::page::{Page, notices, shown};
use timeline::Svg;
use trace::UserAction;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/texts/en/lessons");

/// A page, and what it has last heard.
struct Learner {
    page: Page,
    view: LessonView,
    shown: Option<Shown>,
    notices: Vec<String>,
}

impl Learner {
    fn open(file: LessonFile, bookmark: Bookmark) -> Learner {
        let mut learner =
            Learner { page: Page::after(1), view: LessonView::default(), shown: None, notices: Vec::new() };
        learner.wants(LearnRequest::ReduceMotion(true));
        learner.wants(LearnRequest::Open(file, bookmark));
        learner
    }

    fn sends(&mut self, message: ToRecorder) {
        self.page.receive(message);
        let said = self.page.frame();
        self.takes(said);
    }

    fn takes(&mut self, said: Vec<FromRecorder>) {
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
            if let FromRecorder::Runs(runs) = part { runs.len() } else { 0 }
        };
        self.page.recording.panel().iter().map(count).sum()
    }

    fn best(&self) -> Option<u32> {
        self.view.bookmark.best.as_ref().map(|(actions, _)| *actions)
    }
}

fn files() -> impl Iterator<Item = (LessonFile, Lesson)> {
    std::fs::read_dir(FOLDER).unwrap().map(|entry| {
        let path = entry.unwrap().path();
        let name = path.display().to_string();
        let text = std::fs::read_to_string(&path).unwrap();
        let lesson = Lesson::read(&text, None).unwrap();
        (LessonFile { name, text, ..LessonFile::default() }, lesson)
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
            |position: &usize| lesson.steps[*position].task.is_none() || lesson.about.kind == LessonKind::Challenge;
        for position in (0..lesson.steps.len()).filter(is_shown) {
            let mut begun = lesson.clone();
            let mut stage = Simulation::new(&lesson.setup);
            begun.steps.truncate(position + 1);
            lessons::play(&begun, &mut stage).unwrap();
            learner.wants(LearnRequest::Go(position as u32));
            learner.wants(LearnRequest::Answer(NO_ANSWER));
            let step = format!("{}, step {}", lesson.about.title, position + 1);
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
        let clicks: Vec<_> = actions.chunk_by(|one, next| one.0 == next.0).collect();
        for together in &clicks {
            if lesson.is_dare() {
                learner.wants(LearnRequest::Move(together.iter().map(|(_, it)| it.clone()).collect()));
                continue;
            }
            learner.looks_at(together[0].0);
            together.iter().for_each(|(_, action)| learner.page.receive(ToRecorder::Act(action.clone())));
            learner.wants(LearnRequest::ReduceMotion(true));
        }
        let score = if lesson.is_dare() { clicks.len() as u32 } else { lessons::count_actions(&actions) };
        assert_eq!(learner.best(), Some(score), "{}", lesson.about.title);
        let mut other = Page::after(1);
        other.open_link(&learner.view.bookmark.best.as_ref().unwrap().1);
        assert_eq!(shown(&other.frame()).unwrap().hash, learner.shown().hash, "{}", lesson.about.title);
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
    assert_eq!([1, 0, 2].map(|detours| solve(&mut learner, detours)), [5, 3, 3].map(Some));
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
fn a_click_on_a_mark_or_a_bar_chooses_the_instant_if_a_question_asks_for_one() {
    let mut learner = Learner::open(file("when-the-leader-fails"), Bookmark::default());
    let width = 900.0;
    let height = 360.0;
    let ratio = 1.0;
    learner.sends(ToRecorder::Timeline(Gesture::Size { width, height, ratio }));
    learner.wants(LearnRequest::Go(3));
    let first = learner.shown().at;
    let pointer = 1;
    let whole = true;
    learner.page.recording.paint(&mut Svg::new(width, height));
    let mut chosen = Vec::new();
    // These clicks are on the row of Node 1, after the question's instant.
    for (x, y) in (50..90).flat_map(|x| (28..35).map(move |y| (f64::from(x * 8), f64::from(y * 5)))) {
        learner.looks_at(first);
        for gesture in [Gesture::Press { pointer, x, y }, Gesture::Release { pointer, x, y, whole }] {
            learner.page.receive(ToRecorder::Timeline(gesture));
        }
        let said = learner.page.frame();
        chosen.extend(said.iter().filter_map(|message| match message {
            FromRecorder::Chosen(Some((title, _))) => Some(title.clone()),
            _ => None,
        }));
        learner.takes(said);
        assert!(learner.shown().at > first, "at {x}, {y}: {:?}", chosen.last());
    }
    for item in ["Node 1 learned", "Node 1, follower"] {
        assert!(chosen.iter().any(|title| title.starts_with(item)), "{item}");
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
    let before = learner.view.clone();
    let mut dead = file("figure-8");
    dead.text = "title: Dead\nstep: One\nwait: a node leads".to_owned();
    learner.wants(LearnRequest::Open(dead, Bookmark::default()));
    assert!(learner.notices[0].contains("line 3"), "{:?}", learner.notices);
    assert_eq!(learner.view, before);
}

#[test]
fn a_wrong_file_gets_an_answer_without_a_card() {
    let mut page = Page::after(1);
    let broken = LessonFile { text: "titel: Dead".to_owned(), ..file("figure-8") };
    page.receive(ToRecorder::Learn(LearnRequest::Describe(broken)));
    let said = page.frame();
    assert!(said.iter().any(|message| matches!(message, FromRecorder::Learn(LearnReport::Card(_, None)))));
    assert_eq!(notices(&said).len(), 1);
}

#[test]
fn after_a_change_of_its_script_a_finished_lesson_stays_so_and_another_says_that_it_starts_again() {
    let mut learner = Learner::open(file("figure-8"), Bookmark::default());
    let steps = learner.view.about.steps;
    for step in 1..steps {
        learner.wants(LearnRequest::Go(step));
        let bookmark = learner.view.bookmark.clone();
        let is_last = step == steps - 1;
        assert!(!Learner::open(file("figure-8"), bookmark.clone()).view.has_changed);
        let mut later = Learner::open(file("figure-8"), Bookmark { script: bookmark.script ^ 1, ..bookmark });
        let Bookmark { step, is_finished, .. } = later.view.bookmark;
        assert_eq!((step, is_finished, later.view.has_changed), (0, is_last, !is_last));
        later.wants(LearnRequest::Go(1));
        assert!(!later.view.has_changed);
    }
}

#[test]
fn the_heartbeat_that_tells_the_old_leader_who_leads_is_an_arrow() {
    let mut learner = Learner::open(file("when-the-leader-fails"), Bookmark::default());
    learner.wants(LearnRequest::Go(3));
    let said = learner.page.wants(Request::View(ViewRequest::Key("m".to_owned())));
    let chosen = said.iter().find_map(|message| match message {
        FromRecorder::Chosen(Some((title, _))) => Some(title),
        _ => None,
    });
    assert!(chosen.is_some_and(|title| title.contains("heartbeat")), "{chosen:?}");
}

#[test]
fn the_shortest_arc_answers_who_takes_over() {
    let mut learner = Learner::open(file("when-the-leader-fails"), Bookmark::default());
    learner.wants(LearnRequest::Go(1));
    let running = learner.shown().nodes.iter().filter(|node| node.runs);
    let mut timers: Vec<_> = running.map(|node| (node.status.as_ref().unwrap().deadline, node.id)).collect();
    timers.sort();
    learner.wants(LearnRequest::Answer(NO_ANSWER));
    let right = learner.view.question.clone().unwrap().reply.unwrap().right;
    assert_eq!(right, [u32::from(timers[0].1.0) - 1]);
    // A full circle stands for 300 ms, so this is 18 degrees.
    assert!(timers[1].0.since(timers[0].0).0 >= 15_000, "{timers:?}");
}

#[test]
fn the_four_dots_of_a_push_are_its_copies_and_have_left_the_leader() {
    let learner = Learner::open(file("push-to-three-disks"), Bookmark::default());
    let shown = learner.shown();
    let dots: Vec<_> = shown.nodes.iter().flat_map(|node| &node.arriving).collect();
    assert_eq!(dots.len(), 4, "{dots:?}");
    for dot in dots {
        assert!(matches!(dot.summary, MessageSummary::Append { .. }), "{dot:?}");
        assert!(4 * shown.at.since(dot.sent).0 >= dot.arrives.since(dot.sent).0, "{dot:?}");
    }
}

#[test]
fn the_past_remembers_what_a_crashed_leader_had_committed() {
    let mut learner = Learner::open(file("figure-7"), Bookmark::default());
    let known = |shown: &Shown| {
        let of_nodes = shown.nodes.iter().map(|node| node.committed);
        of_nodes.chain(shown.nodes.iter().flat_map(|node| &node.status).map(|status| status.commit_index)).max()
    };
    let before = known(learner.shown());
    (1..=7).for_each(|node| learner.crashes(node));
    assert!(before > Some(LogIndex::ZERO) && known(learner.shown()) == before, "{before:?}");
}

#[test]
fn the_verdict_names_two_leaders_of_one_term() {
    let learner = Learner::open(file("forgotten-vote"), Bookmark::default());
    let panel = learner.page.panel_text();
    assert!(panel.contains("TwoLeaders { term: Term(2), first: NodeId(1), second: NodeId(3) }"), "{panel}");
}
