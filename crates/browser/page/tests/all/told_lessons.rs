//! The stories and cues that the stage gets for the steps of lessons and for challenges.

use model::state::learn::cues::{Start, start};
use page_protocol::{Cue, CueKind, LearnRequest, LessonFile, NO_ANSWER, Request, ToRecorder};
use raft_core::{Instant, NodeId};
use story::lanes::Lanes;
use story::{Place, Story};
use trace::UserAction;

use crate::tab::Tab;
use crate::told_runs::{checked_story, look_at, tab, text};

pub(crate) fn learn(tab: &mut Tab, request: LearnRequest) {
    tab.send(ToRecorder::Learn(request));
}

pub(crate) fn open(name: &str) -> Tab {
    open_at(name, Default::default())
}

/// Opens a lesson at a stored bookmark.
pub(crate) fn open_at(name: &str, bookmark: page_protocol::Bookmark) -> Tab {
    let path = format!("{}/../../../www/texts/en/lessons/{name}.txt", env!("CARGO_MANIFEST_DIR"));
    let file = LessonFile { name: name.to_owned(), text: std::fs::read_to_string(path).unwrap(), translation: None };
    let mut tab = tab();
    learn(&mut tab, LearnRequest::Open(file, bookmark));
    tab
}

fn shown_at(tab: &Tab) -> Instant {
    tab.cluster().moment.as_ref().unwrap().at
}

/// Returns the last cue, after checking that the recorder waits at its first instant.
#[track_caller]
fn take_cue(tab: &mut Tab) -> Cue {
    let cue = tab.cue.take().expect("a cue");
    assert_eq!(shown_at(tab), cue.route.from.1);
    assert!(!tab.lesson.is_elsewhere);
    cue
}

#[test]
fn a_step_is_told_up_to_its_question_and_goes_on_after_the_answer() {
    let mut tab = open("103-when-the-leader-fails");
    assert_eq!(take_cue(&mut tab).kind, CueKind::Beginning);
    learn(&mut tab, LearnRequest::NumberCues(7));
    learn(&mut tab, LearnRequest::Go(1));
    assert_eq!(take_cue(&mut tab).number, 7);
    let asked = checked_story(&mut tab);
    assert!(text(&asked).trim_end().ends_with("Its heartbeats stop."));
    assert!(asked.lanes.messages().all(|flight| flight.sent <= asked.until));
    look_at(&mut tab, asked.until);
    learn(&mut tab, LearnRequest::RunOn);
    assert!(tab.cue.is_none() && tab.story.is_none(), "that would answer the question");

    learn(&mut tab, LearnRequest::Answer(NO_ANSWER));
    let cue = take_cue(&mut tab);
    assert_eq!((cue.route.from.1, cue.kind), (asked.until, CueKind::Sequel));
    let (before, after) = (text(&asked), text(&checked_story(&mut tab)));
    let added = after.strip_prefix(before.trim_end()).expect("told sentences stay");
    assert!(added.contains("becomes leader"));
}

#[test]
fn the_story_draws_no_conclusion_before_a_question_and_tells_each_call() {
    let mut tab = open("101-five-copies");
    learn(&mut tab, LearnRequest::Go(6));
    assert!(text(&checked_story(&mut tab)).trim_end().ends_with("have crashed."));
    learn(&mut tab, LearnRequest::Answer(NO_ANSWER));
    assert!(text(&checked_story(&mut tab)).contains("3 of 5 nodes are a majority."));

    let mut tab = open("209-stale-leader");
    learn(&mut tab, LearnRequest::Go(1));
    assert!(text(&checked_story(&mut tab)).contains("stores 44"));
}

#[test]
fn a_step_plays_its_own_episodes_and_of_many_only_the_last() {
    let played = |tab: &mut Tab| {
        let cue = take_cue(tab);
        let story = checked_story(tab).after(&Story::default(), &Lanes::default()).story;
        let place = match start(&story, &cue)? {
            Start::Episode(episode) => Place { episode, told: 0 },
            Start::Here => story.place_at(cue.route.from.1).unwrap(),
        };
        let later = std::iter::successors(story.after(place), |(place, _)| story.after(*place));
        Some(later.inspect(|(_, at)| assert!(*at >= cue.route.from.1)).count())
    };
    let mut tab = open("101-five-copies");
    assert_eq!(played(&mut tab), None, "the step begins at its end");
    learn(&mut tab, LearnRequest::Go(3));
    learn(&mut tab, LearnRequest::Answer(NO_ANSWER));
    assert_eq!(played(&mut tab), Some(1));
    let count = played(&mut open("213-figure-7")).unwrap();
    assert!((7..=12).contains(&count), "{count}");
}

#[test]
fn the_instants_that_a_question_offers_are_drawn_but_not_told() {
    let mut tab = open("104-the-majority-decides");
    let offered = (0..tab.lesson.about.steps).find_map(|step| {
        learn(&mut tab, LearnRequest::Go(step));
        tab.lesson.question.as_ref()?.between
    });
    let (first, told) = (offered.unwrap().0, checked_story(&mut tab));
    assert_eq!(told.until, first);
    let mut sentences = told.episodes.iter().flat_map(|episode| &episode.sentences);
    assert!(sentences.all(|sentence| sentence.at <= first));
    assert!(told.lanes.messages().any(|flight| flight.sent > first));
}

#[test]
fn a_step_has_a_route_without_a_story_and_jumps_to_its_end_with_reduced_motion() {
    let mut tab = open("103-when-the-leader-fails");
    tab.send(ToRecorder::Do(Request::SendStories(false)));
    learn(&mut tab, LearnRequest::Go(1));
    learn(&mut tab, LearnRequest::Answer(NO_ANSWER));
    let stops = take_cue(&mut tab).route.stops;
    learn(&mut tab, LearnRequest::ReduceMotion(true));
    learn(&mut tab, LearnRequest::Go(1));
    assert_eq!((&tab.cue, stops), (&None, vec![shown_at(&tab)]));
}

#[test]
fn a_challenge_previews_an_action_and_shows_its_goal_before_it_says_so() {
    let mut tab = open("403-elect-node-4");
    let is_solved = |tab: &Tab| tab.lesson.task.as_ref().unwrap().reached == 1;
    let began = shown_at(&tab);
    tab.send(ToRecorder::Act(UserAction::Start(NodeId(4))));
    let cue = take_cue(&mut tab);
    assert_eq!((cue.route.from.1, cue.kind), (began, CueKind::Preview));
    let previewed = checked_story(&mut tab);
    assert!(text(&previewed).contains("Node 4 is back."));

    look_at(&mut tab, previewed.until);
    learn(&mut tab, LearnRequest::RunOn);
    assert_eq!(take_cue(&mut tab).route.from.1, previewed.until);
    tab.send(ToRecorder::Act(UserAction::FireTimer(NodeId(4))));
    assert_eq!(take_cue(&mut tab).kind, CueKind::Solution);
    assert!(!is_solved(&tab));
    let solved = checked_story(&mut tab);
    assert!(text(&solved).contains("Node 4 gets 3 of 5 votes and becomes leader."));
    look_at(&mut tab, solved.until);
    assert!(is_solved(&tab));
}
