//! The stories that the recorder tells of other runs, held against the instants that it shows.

use std::assert_matches;
use std::collections::BTreeSet;

use ftqueue::{Command, Operation};
use node::codec;
use page_protocol::{LearnRequest, LessonFile, LogsRun, Question, Request, ToRecorder};
use raft_core::{Instant, NodeId, Payload, Role, Rule, Rules};
use set_up::messages::RunLogs;
use sim::{Scenario, ScenarioOptions};
use story::cluster::Cluster;
use story::journal::{ActionId, Author, JournalAction, Record};
use story::lanes::Lanes;
use story::{Claim, Episode, SENTENCES_MAX, Sentence, Teller, ToldAct, ToldRun};
use test_kit::page::live_run;
use trace::{ClientEvent, Guarantee, SimulatedFault, UserAction};
use translation::{Catalogue, Translator};

use crate::tab::{LIVE_NODES, Tab};

const ONE: NodeId = NodeId(1);
const FORK: Instant = Instant(800_000);

/// Returns a tab with a folded page. Node 1 leads its live run, which has a queue.
pub(crate) fn tab() -> Tab {
    let create = UserAction::Submit("create_queue 7".parse().unwrap());
    let mut tab = Tab::watching(&live_run(12, &[(2, create)]), 0);
    tab.send(ToRecorder::Do(Request::SendStories(true)));
    tab
}

pub(crate) fn look_at(tab: &mut Tab, at: Instant) {
    tab.send(ToRecorder::Do(Request::LookAt(Some(at))));
}

/// Returns the last story, after checking each of its sentences.
#[track_caller]
pub(crate) fn checked_story(tab: &mut Tab) -> ToldRun {
    let told: ToldRun = codec::decode(&tab.story.take().expect("a story")).unwrap();
    println!("{}", text(&told));
    for episode in &told.episodes {
        assert!(episode.places_taken() <= SENTENCES_MAX, "{episode:?}");
        assert!(episode.ended.is_some_and(|ended| ended <= told.until), "{episode:?}");
        for sentence in &episode.sentences {
            look_at(tab, sentence.at);
            assert!(agrees(&sentence.claim, tab.cluster()), "{sentence:?} of {episode:?}");
        }
    }
    assert!(tab.story.is_none(), "another instant has the same story");
    told
}

/// Reports whether the nodes at the instant of a claim confirm what it says about their roles and logs.
pub(crate) fn agrees(claim: &Claim, cluster: &Cluster) -> bool {
    let node = |id: &NodeId| cluster.node(*id).unwrap();
    let leads = |id: &NodeId| node(id).role() == Some(Role::Leader);
    match claim {
        Claim::Gone { nodes, .. } | Claim::Wiped { nodes } => nodes.iter().all(|id| !node(id).runs()),
        Claim::Start { nodes } => nodes.iter().all(|id| node(id).runs()),
        Claim::Back { node: id, .. } => node(id).runs(),
        Claim::Paused { nodes, is_paused } => nodes.iter().all(|id| node(id).paused == *is_paused),
        Claim::CutOff { node: id, .. } => (cluster.members_only()).all(|it| it.id == *id || cluster.is_cut(*id, it.id)),
        Claim::Wins { leader, term, .. } | Claim::Elected { leader, term, .. } => node(leader).term() == *term,
        Claim::GoesOn { leader, .. } | Claim::NothingLost { leader, .. } => leads(leader),
        Claim::Written { leader, index, .. } => node(leader).last_index() >= *index,
        Claim::Committed { leader, index, .. } => node(leader).last_committed() >= *index,
        Claim::CaughtUp { nodes, index, .. } => nodes.iter().all(|id| node(id).last_index() >= *index),
        _ => true,
    }
}

pub(crate) fn text(told: &ToldRun) -> String {
    let of_episode = |episode: &Episode| {
        let sentences: Vec<String> = episode.sentences.iter().map(|it| it.claim.to_string()).collect();
        format!("{} ({}): {}\n", episode.heading, episode.title, sentences.join(" "))
    };
    told.episodes.iter().map(of_episode).collect()
}

fn headings(episodes: &[Episode]) -> Vec<&str> {
    episodes.iter().map(|episode| episode.heading.as_str()).collect()
}

#[test]
fn a_branch_tells_each_action_after_the_past_of_the_live_run() {
    let mut tab = tab();
    look_at(&mut tab, FORK);
    assert!(tab.story.is_none(), "the page tells the live run");
    tab.send(ToRecorder::Act(UserAction::Crash(ONE)));
    let mut told = checked_story(&mut tab);
    assert_eq!((told.shared_until, told.episodes[0].began), (Some(FORK), FORK));
    assert!(text(&told).contains("Node 1 has crashed. Its heartbeats stop."));
    assert!(text(&told).contains("gets 2 of 3 votes and becomes leader."));
    assert!(told.lanes.first_message(FORK).is_some());

    for action in [UserAction::Submit("push 1 42".parse().unwrap()), UserAction::Start(ONE)] {
        look_at(&mut tab, told.until);
        tab.send(ToRecorder::Act(action));
        told = checked_story(&mut tab);
    }
    assert!(text(&told).contains("42 joins the queue on two nodes."));
    assert!(text(&told).contains("Node 1 is back."));

    let mut live = Teller::new(Instant(0), 3);
    for (at, act) in [(1, ToldAct::Start(ONE)), (FORK.0 + 1, ToldAct::Crash(NodeId(2)))] {
        live.add(Instant(at), Record::Action(JournalAction::new(ActionId(1), Author::Person, act)));
    }
    live.tell_before(told.until);
    assert_eq!(
        text(&crate::sharing::story(&mut tab.reopened())).matches("You ").count(),
        3,
        "a file keeps the authors"
    );
    let whole = told.after(&live.story, &Lanes::default());
    let expected = ["You started Node 1", "You crashed the leader", "You pushed 42", "You started Node 1"];
    assert_eq!(headings(whole.story.episodes()), expected);
    assert_eq!(whole.first_own, 2);
}

#[test]
fn the_cuts_of_one_gesture_share_an_episode_that_a_further_branch_keeps() {
    let mut tab = tab();
    look_at(&mut tab, FORK);
    let settings = netem::LinkSettings { cut: true, ..netem::LinkSettings::PERFECT };
    for (from, to) in [(1, 2), (2, 1), (1, 3), (3, 1)].map(|(from, to)| (NodeId(from), NodeId(to))) {
        tab.send(ToRecorder::Act(UserAction::SetLink { from, to, settings }));
    }
    assert_eq!(checked_story(&mut tab).episodes[0].heading, "You cut off the leader");
    look_at(&mut tab, Instant(FORK.0 + 10_000));
    tab.send(ToRecorder::Act(UserAction::Wipe(ONE)));
    let expected = ["You cut off the leader", "You wiped the disk of Node 1"];
    assert_eq!(headings(&checked_story(&mut tab).episodes), expected);
}

#[test]
fn a_branch_does_not_tell_an_earlier_wipe_again() {
    let mut tab = tab();
    for (after, action) in [(0, UserAction::Wipe(NodeId(2))), (500_000, UserAction::Crash(NodeId(3)))] {
        look_at(&mut tab, Instant(FORK.0 + after));
        tab.send(ToRecorder::Act(action));
    }
    let sentences = checked_story(&mut tab).episodes.into_iter().flat_map(|it| it.sentences);
    assert_eq!(sentences.filter(|it| matches!(it.claim, Claim::Wiped { .. })).count(), 1);
}

/// Cuts Node 1 off, or repairs its links.
fn set_links(tab: &mut Tab, cut: bool) {
    let settings = netem::LinkSettings { cut, ..netem::LinkSettings::PERFECT };
    for (from, to) in [(1, 2), (2, 1), (1, 3), (3, 1)].map(|(from, to)| (NodeId(from), NodeId(to))) {
        tab.send(ToRecorder::Act(UserAction::SetLink { from, to, settings }));
    }
}

#[test]
fn a_call_in_a_branch_reaches_only_its_side_until_the_repair() {
    let mut tab = tab();
    look_at(&mut tab, FORK);
    set_links(&mut tab, true);
    let mut told = checked_story(&mut tab);
    for (id, item, ending) in [(1, 7, "1 of 3 nodes cannot elect one."), (2, 19, "19 joins the queue on two nodes.")] {
        look_at(&mut tab, told.until);
        let push = SimulatedFault::Call(NodeId(id), None, format!("push 1 {item}").parse().unwrap());
        tab.send(ToRecorder::Act(UserAction::Simulate(push)));
        told = checked_story(&mut tab);
        assert!(text(&told).trim_end().ends_with(ending));
    }
    // An action before the end begins another branch, which continues the call that waits.
    look_at(&mut tab, Instant(told.until.0 - 1_000));
    tab.send(ToRecorder::Act(UserAction::FireTimer(ONE)));
    told = checked_story(&mut tab);
    assert!(text(&told).trim_end().ends_with("19 is on two nodes."));
    look_at(&mut tab, told.until);
    set_links(&mut tab, false);
    assert!(text(&checked_story(&mut tab)).contains("19 and 7 are on three nodes."));
}

#[test]
fn calls_in_line_behind_a_cut_are_told_at_once_and_keep_their_side_in_further_branches() {
    let mut tab = tab();
    look_at(&mut tab, FORK);
    set_links(&mut tab, true);
    let mut told = checked_story(&mut tab);
    let mut expected = vec!["You cut off the leader".to_owned()];
    for (id, item, side) in [(1, 7, "small"), (1, 5, "small"), (1, 5, "small"), (2, 19, "large")] {
        // An action before the end begins another branch.
        look_at(&mut tab, Instant(told.until.0 - 1_000));
        let push = SimulatedFault::Call(NodeId(id), None, format!("push 1 {item}").parse().unwrap());
        tab.send(ToRecorder::Act(UserAction::Simulate(push)));
        told = checked_story(&mut tab);
        expected.push(format!("You pushed {item} on the {side} side"));
    }
    let items_at_end = |tab: &mut Tab, told: &ToldRun| {
        look_at(tab, told.until);
        tab.cluster().node(NodeId(2)).unwrap().queues.queues[0].items.clone()
    };
    assert_eq!(items_at_end(&mut tab, &told), [19]);
    told.episodes.retain(|episode| !episode.heading.is_empty());
    assert_eq!(headings(&told.episodes), expected);

    set_links(&mut tab, false);
    let told = checked_story(&mut tab);
    assert_eq!(items_at_end(&mut tab, &told), [19, 7, 5, 5]);
    assert_eq!(answers(&told), 3);
}

#[test]
fn a_push_in_a_branch_follows_all_earlier_ones_that_its_side_has_after_a_repair() {
    for seed in 0..sweep::size(4, 64) {
        let mut tab = tab();
        look_at(&mut tab, FORK);
        set_links(&mut tab, true);
        let push = |tab: &mut Tab, id: u8, item: i64| {
            let push = SimulatedFault::Call(NodeId(id), None, format!("push 1 {item}").parse().unwrap());
            tab.send(ToRecorder::Act(UserAction::Simulate(push)));
        };
        let (first, second) = if seed & 1 == 0 { (1, 2) } else { (2, 1) };
        let count = 3 + (seed >> 3) % 4;
        push(&mut tab, first, 100);
        for item in 0..count {
            push(&mut tab, second, item);
        }
        set_links(&mut tab, false);
        push(&mut tab, second, count);
        if seed & 2 != 0 {
            // This begins another branch, which continues the calls.
            look_at(&mut tab, Instant(FORK.0 + 1));
            tab.send(ToRecorder::Act(UserAction::FireTimer(NodeId(3))));
        }
        if seed & 4 != 0 {
            tab.send(ToRecorder::Act(UserAction::Crash(ONE)));
        }
        push(&mut tab, second, count + 1);
        let told = crate::sharing::story(&mut tab);
        let items_at_end = |tab: &mut Tab| {
            look_at(tab, told.until);
            let mut items = tab.cluster().node(NodeId(2)).unwrap().queues.queues[0].items.clone();
            items.retain(|item| *item != 100);
            items
        };
        assert_eq!(items_at_end(&mut tab), Vec::from_iter(0..count + 2), "seed {seed}");
        assert_eq!(told.journal.viewpoint(told.until).tickets, [], "seed {seed}");
        assert_eq!(text(&crate::sharing::story(&mut tab.reopened())).matches("You pushed").count() as i64, count + 3);
    }
}

fn answers(told: &ToldRun) -> usize {
    let all = told.episodes.iter().flat_map(|it| &it.sentences);
    all.filter(|it| matches!(it.claim, Claim::Answered { result: Ok(_), .. })).count()
}

#[test]
fn a_branch_continues_the_clicks_that_wait_in_line_but_not_those_that_were_given_up() {
    let (mut tab, earlier) = (tab(), Instant(FORK.0 - 1_000));
    tab.push(earlier, 3, ONE, Some(0));
    tab.push(earlier, 4, ONE, None);
    tab.write(earlier, Record::Action(JournalAction::new(ActionId(1), Author::Person, ToldAct::GiveUp)));
    tab.client_event(earlier, 0, ClientEvent::Cancelled);
    for (item, client) in [(7, Some(0)), (19, None), (5, None)] {
        tab.push(FORK, item, ONE, client);
    }
    look_at(&mut tab, FORK);
    tab.send(ToRecorder::Act(UserAction::Crash(NodeId(3))));
    let told = checked_story(&mut tab);
    look_at(&mut tab, told.until);
    assert_eq!(tab.cluster().node(ONE).unwrap().queues.queues[0].items, [7, 19, 5]);
    assert_eq!((headings(&told.episodes), answers(&told)), (vec!["You crashed Node 3"], 3));
    assert_eq!([FORK, told.until].map(|at| told.journal.viewpoint(at).tickets.len()), [3, 0]);
}

#[test]
fn the_calls_of_both_sides_each_get_their_ending_in_a_branch() {
    let mut tab = tab();
    for (item, beside, client) in [(42, ONE, Some(0)), (7, ONE, None), (19, NodeId(2), Some(1))] {
        tab.push(FORK, item, beside, client);
    }
    look_at(&mut tab, FORK);
    tab.send(ToRecorder::Act(UserAction::Crash(ONE)));
    let told = checked_story(&mut tab);
    assert_eq!((headings(&told.episodes), answers(&told)), (vec!["You crashed the leader"], 3));
}

#[test]
fn two_new_queues_on_two_sides_of_a_branch_keep_their_pushes() {
    let mut tab = tab();
    look_at(&mut tab, FORK);
    set_links(&mut tab, true);
    for (id, number) in [(ONE, 8), (NodeId(2), 9)] {
        let push = SimulatedFault::Call(id, Some(ftqueue::Label(number)), format!("push 2 {number}").parse().unwrap());
        tab.send(ToRecorder::Act(UserAction::Simulate(push)));
    }
    let until = checked_story(&mut tab).until;
    look_at(&mut tab, until);
    set_links(&mut tab, false);
    let until = checked_story(&mut tab).until;
    look_at(&mut tab, until);
    let queues = tab.cluster().node(ONE).unwrap().queues.queues[1..].iter();
    assert_eq!(Vec::from_iter(queues.map(|it| (it.label.0, it.items.clone()))), [(9, vec![9]), (8, vec![8])]);
}

#[test]
fn a_committed_push_whose_answer_a_branch_has_lost_is_not_called_overwritten() {
    let [create, push] = ["create_queue 7", "push 1 7"].map(|line| line.parse::<Operation>().unwrap());
    let actions = [(2, UserAction::Submit(create)), (6, UserAction::Submit(push))];
    let mut tab = Tab::watching(&live_run(12, &actions), 0);
    tab.send(ToRecorder::Do(Request::SendStories(true)));
    look_at(&mut tab, FORK);
    let leader = tab.cluster().node(ONE).unwrap();
    let Payload::Command(Command::Write { session, sequence, .. }) =
        leader.entry(leader.last_committed()).unwrap().payload
    else {
        panic!("the push is not committed")
    };
    let began = Instant(600_000);
    tab.push(began, 7, ONE, Some(0));
    tab.client_event(began, 0, ClientEvent::Sent(session, sequence));
    set_links(&mut tab, true);
    let until = checked_story(&mut tab).until;
    look_at(&mut tab, until);
    set_links(&mut tab, false);
    let story = text(&checked_story(&mut tab));
    assert!(story.contains("Your client resent 7, but it counts once.") && !story.contains("overwrites"));
}

#[test]
fn a_first_push_behind_a_cut_in_a_branch_is_stored_overwritten_and_sent_again() {
    let mut tab = tab();
    look_at(&mut tab, FORK);
    set_links(&mut tab, true);
    let push = SimulatedFault::SubmitBeside(ONE, "push 1 7".parse().unwrap());
    tab.send(ToRecorder::Act(UserAction::Simulate(push)));
    let told = checked_story(&mut tab);
    assert!(text(&told).contains("It cannot commit 7."));
    let mut sentences = told.episodes.iter().flat_map(|episode| &episode.sentences);
    let stuck = sentences.find(|it| matches!(it.claim, Claim::CannotCommit { .. })).unwrap();
    let answer = tab.why_sentence(stuck).unwrap().explanation.unwrap();
    assert!(answer.title.ends_with("not committed on Node 1?"), "{answer:#?}");
    assert_eq!(answer.causes[0].text, "Too few nodes hear from Node 1.");
    let talk = |told: &ToldRun| told.lanes.talks.talk_at(told.until, &LIVE_NODES, told.until.since(FORK));
    assert!(
        told.journal.viewpoint(told.until).tickets.len() == 1 && talk(&told).node == Some(ONE),
        "{:?}",
        talk(&told)
    );

    look_at(&mut tab, told.until);
    set_links(&mut tab, false);
    let told = checked_story(&mut tab);
    assert_eq!(
        (told.journal.viewpoint(told.until).tickets.len(), talk(&told).message),
        (0, Some(("done".to_owned(), false)))
    );
    let mut sentences = told.episodes.iter().flat_map(|episode| &episode.sentences);
    let overwrite = sentences.find(|it| matches!(it.claim, Claim::Overwrites { .. })).unwrap();
    let answer = tab.why_sentence(overwrite).unwrap().explanation.unwrap();
    assert_eq!(answer.title, "Why did Node 1 overwrite “push 7”?");
    for cause in ["You sent “push 7”", " won term ", " was cut"] {
        assert!(answer.causes.iter().any(|it| it.text.contains(cause)), "{cause}: {answer:#?}");
    }
    let story = text(&told);
    assert!(story.contains("overwrites 7") && story.contains("Your client resent it."));
    assert!(story.trim_end().ends_with("7 is on three nodes."));
}

#[test]
fn nothing_is_told_unless_the_page_asks() {
    let mut tab = tab();
    tab.send(ToRecorder::Do(Request::SendStories(false)));
    look_at(&mut tab, FORK);
    tab.send(ToRecorder::Act(UserAction::Crash(ONE)));
    assert!(tab.story.is_none());
    tab.send(ToRecorder::Do(Request::SendStories(true)));
    assert_eq!(checked_story(&mut tab).episodes[0].heading, "You crashed the leader");
}

#[track_caller]
fn assert_reader_is_not_named(told: &ToldRun) {
    let text = text(told).to_lowercase();
    assert!(!text.contains("you") && !text.contains("the page"), "{text}");
}

#[track_caller]
fn assert_unattended(told: &ToldRun) {
    assert_eq!(told.shared_until, None);
    assert_reader_is_not_named(told);
    assert!(text(told).contains("becomes leader."));
}

#[test]
fn the_runs_of_typed_logs_are_told() {
    for wanted in [LogsRun::History, LogsRun::Start(None), LogsRun::Start(Some(0))] {
        let mut tab = tab();
        let question = Question::from(&RunLogs("1 2 4\n1 2\n1 2\n1\n1 3".to_owned(), wanted));
        tab.send(ToRecorder::Ask { number: 1, question });
        assert_unattended(&checked_story(&mut tab));
    }
}

#[test]
fn the_runs_to_typed_votes_commit_indexes_and_crashes_are_told() {
    for (text, wanted) in [
        ("1 2 term 2 vote 1; 1 term 2 vote 2; 1 term 2 vote 2", LogsRun::History),
        ("1 2 4 crashed; 1 2 term 4 vote 1 commit 1; 1 2; 1; 1 3", LogsRun::History),
        ("1 2 crashed; 1; 1 3", LogsRun::Commit(page_protocol::LogCell { row: 0, index: 2 })),
    ] {
        let (mut tab, question) = (tab(), Question::from(&RunLogs(text.to_owned(), wanted)));
        tab.send(ToRecorder::Ask { number: 1, question });
        assert_unattended(&checked_story(&mut tab));
    }
}

#[test]
fn the_run_of_typed_logs_tells_each_leader() {
    let (mut tab, mut most) = (tab(), 0);
    // Each try has other timeouts.
    for _ in 0..60 {
        let question = Question::from(&RunLogs("1 1 2\n1 1 3 3\n1 1 3".to_owned(), LogsRun::Start(None)));
        tab.send(ToRecorder::Ask { number: 1, question });
        let (told, mut won) = (checked_story(&mut tab), Vec::new());
        for sentence in told.episodes.iter().flat_map(|episode| &episode.sentences) {
            if let Claim::Wins { unwon: Some(unwon), .. } = sentence.claim {
                assert!(unwon.0 > 3, "{}", text(&told));
            }
            match sentence.claim {
                Claim::Wins { leader, .. } | Claim::Elected { leader, .. } => won.push(leader),
                Claim::GoesOn { leader, .. } => assert_eq!(won.last(), Some(&leader), "{}", text(&told)),
                _ => {}
            }
        }
        most = most.max(won.len());
        tab.send(ToRecorder::Do(Request::Delete(told.run)));
    }
    assert!(most >= 2);
}

#[test]
fn a_person_who_acts_in_a_prepared_run_has_not_made_its_earlier_actions() {
    for is_at_once in [true, false] {
        let mut tab = tab();
        let question = Question::from(&RunLogs("1 2\n1 2\n1".to_owned(), LogsRun::Start(None)));
        tab.send(ToRecorder::Ask { number: 1, question });
        let until = checked_story(&mut tab).until;
        look_at(&mut tab, if is_at_once { Instant(0) } else { until });
        tab.send(ToRecorder::Act(UserAction::Submit("create_queue 7".parse().unwrap())));
        let told = checked_story(&mut tab);
        assert_eq!(headings(&told.episodes), ["Nodes 1, 2 and 3 start", "You asked for a new queue"]);
    }
}

#[test]
fn the_run_of_a_lesson_is_told() {
    let mut tab = tab();
    let file = LessonFile {
        name: "when-the-leader-fails".to_owned(),
        text: include_str!("../../../../../www/texts/en/lessons/103-when-the-leader-fails.txt").to_owned(),
        translation: None,
    };
    tab.send(ToRecorder::Learn(LearnRequest::Open(file, Default::default())));
    assert_unattended(&checked_story(&mut tab));
}

fn open(tab: &mut Tab, scenario: &Scenario) {
    let (name, bytes) = ("seed.ftq".to_owned(), sim::file::write(scenario).unwrap());
    tab.send(ToRecorder::OpenFile { name, bytes });
}

#[test]
fn faults_and_calls_begin_the_episodes_of_a_seed() {
    let mut all = String::new();
    for seed in 0..sweep::size(1, 6) {
        let mut tab = tab();
        let options = ScenarioOptions { seconds: Some(5), ..ScenarioOptions::default() };
        open(&mut tab, &Scenario::drawn(seed, options));
        let told = checked_story(&mut tab);
        assert_reader_is_not_named(&told);
        all += &text(&told);
    }
    if sweep::is_deep() {
        for expected in ["A client sends", "The client ", "Clients send many requests", "crashes"] {
            assert!(all.contains(expected), "{expected}");
        }
    }
}

#[test]
fn a_branch_of_a_seed_keeps_the_cuts_of_its_instant() {
    let cuts = |tab: &Tab| -> Vec<Vec<NodeId>> { tab.cluster().nodes().map(|node| node.cut.clone()).collect() };
    let mut branches = 0;
    for seed in 0..4 {
        let mut tab = tab();
        let options =
            ScenarioOptions { nodes: Some(5), seconds: Some(4), every_fault: true, ..ScenarioOptions::default() };
        open(&mut tab, &Scenario::drawn(seed, options));
        let recorded: ToldRun = codec::decode(&tab.story.take().unwrap()).unwrap();
        assert!(!recorded.is_what_if);
        let has_cut = |at: &Instant| {
            look_at(&mut tab, *at);
            tab.cluster().nodes().any(|node| !node.cut.is_empty())
        };
        let Some(at) = (1..40).map(|tenth| Instant(tenth * 100_000)).find(has_cut) else {
            continue;
        };
        let before = cuts(&tab);
        tab.send(ToRecorder::Act(UserAction::Submit("create_queue 99".parse().unwrap())));
        let told: ToldRun = codec::decode(&tab.story.take().unwrap()).unwrap();
        assert!(told.is_what_if && told.run != recorded.run);
        let own =
            told.episodes.iter().filter(|it| it.began >= at && !it.heading.is_empty() && it.title != "many requests");
        assert_eq!(own.map(|it| &it.heading).collect::<Vec<_>>(), ["You asked for a new queue"], "seed {seed}");
        for later in [at, told.until] {
            look_at(&mut tab, later);
            assert_eq!(cuts(&tab), before, "seed {seed} at {later}");
        }
        branches += 1;
    }
    assert!(branches > 0, "no seed cuts a link");
}

fn open_released(tab: &mut Tab, name: &str) {
    let path = format!("{}/../../../tests/released/{name}", env!("CARGO_MANIFEST_DIR"));
    let (name, bytes) = (name.to_owned(), std::fs::read(path).unwrap());
    tab.send(ToRecorder::OpenFile { name, bytes });
}

#[test]
fn a_failure_is_told_up_to_its_violation() {
    for name in ["fd78344a/failure.ftq", "fd78344a/search.ftq"] {
        let mut tab = tab();
        open_released(&mut tab, name);
        let told = checked_story(&mut tab);
        let violation = tab.panel.verdict.violation.as_ref().unwrap();
        let violated = violation.at;
        let last = told.episodes.last().unwrap();
        assert_eq!((told.until, last.began), (violated, violated));
        let is_step = page_protocol::restates_rule(violation.guarantee);
        assert_eq!(last.heading, if is_step { "A node takes a wrong step" } else { "A guarantee is violated" });
        assert!(told.episodes.len() > 1);
        let [Sentence { claim, .. }] = &last.sentences[..] else { panic!("{last:?}") };
        assert_matches!(claim, Claim::Violated { guarantee, .. } if *guarantee == violation.guarantee);
    }
}

#[test]
fn a_violation_names_its_guarantee_and_its_nodes_in_few_words_of_each_language() {
    let german = Translator::new(Catalogue::parse(include_str!("../../../../../www/texts/de/page.txt")).unwrap());
    let mut forms = BTreeSet::new();
    for first_seed in [0, 100, 200] {
        let failing = (first_seed..first_seed + 100).find_map(|seed| {
            let options = ScenarioOptions { nodes: Some(3), seconds: Some(3), ..ScenarioOptions::default() };
            let mut scenario = Scenario::drawn(seed, options);
            scenario.settings.rules = Rules::without(Rule::FullMajority);
            Some((sim::run(&scenario, |_| true).violation?, scenario))
        });
        let ((violation, scenario), mut tab) = (failing.unwrap(), tab());
        open(&mut tab, &scenario);
        let told: ToldRun = codec::decode(&tab.story.take().unwrap()).unwrap();
        let claim = &told.episodes.last().unwrap().sentences[0].claim;
        let Claim::Violated { guarantee, node, rival } = *claim else { panic!("{claim:?}") };
        assert_eq!(guarantee, violation.guarantee);
        assert!(violation.node.is_none() || node == violation.node, "{violation}");
        assert_eq!(rival.is_some(), guarantee == Guarantee::ElectionSafety, "{violation}");
        forms.insert(claim.to_string());
    }
    let nodes = [(None, None), (Some(ONE), None), (Some(ONE), Some(NodeId(2)))];
    let guarantees = [Guarantee::NoVoteForAWorseLog, Guarantee::NoVoteForAWorseLog, Guarantee::ElectionSafety];
    for ((node, rival), guarantee) in nodes.into_iter().zip(guarantees) {
        let claim = Claim::Violated { guarantee, node, rival };
        assert_eq!(claim.actor(), node);
        forms.insert(claim.to_string());
    }
    for english in forms {
        let translation = german.translate(&english);
        assert!(translation.is_complete, "{english}");
        for text in [&english, &translation.text] {
            assert!(text.split(' ').count() <= 16, "{text}");
        }
    }
}

#[test]
fn the_saved_run_of_real_nodes_is_told() {
    let mut tab = tab();
    open_released(&mut tab, "e68f273/log/run.ftq");
    assert_unattended(&checked_story(&mut tab));
}

#[test]
fn each_of_several_equal_items_has_its_own_push_as_its_cause() {
    use model::state::questions::{occurrence, of_item};
    let lines = ["create_queue 7", "push 1 42", "push 1 42", "pop 1", "push 1 7", "push 1 42", "push 1 42"];
    let mut tab = Tab::watching(&live_run(12, &Vec::from_iter((2..).zip(lines.map(test_kit::runs::submit)))), 0);
    look_at(&mut tab, Instant(1_100_000));
    let queue = &tab.cluster().node(ONE).unwrap().queues.queues[0];
    let tenth_of = |position: usize| {
        let question = of_item(queue.items[position], queue.qid, Some(ONE)) + &occurrence(&queue.items, position);
        tab.why(&question).unwrap().causes[0].at.0 / 100_000
    };
    assert_eq!([0, 1, 2, 3].map(tenth_of), [4, 6, 7, 8]);
}
