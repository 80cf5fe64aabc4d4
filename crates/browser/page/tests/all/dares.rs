//! The five dares, from the moves of a visitor to the comparison with the rule and its link.

use std::assert_matches;

use ftqueue::Operation;
use learn::state::moves::moves;
use node::codec::decode;
use page_protocol::{DARES, DarePosition, DareView, Harm, LearnRequest, LessonFile, ToRecorder};
use raft_core::{NodeId, Rule};
use story::requests::{Pair, Passage};
use story::what_if::Change;
use story::{Claim, ToldRun};
use trace::{SimulatedFault, UserAction};
use what_if::messages::{Compare, LinkedWhatIf};

use crate::sharing::{link, reader, story};
use crate::tab::Tab;
use crate::told_lessons::learn;
use crate::told_runs::{checked_story, look_at, tab, text};

fn file(rule: Rule, seed: u64) -> LessonFile {
    let name = page_protocol::dare_without(rule).unwrap();
    let folder = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/texts/en/lessons")).unwrap();
    let mut paths = folder.map(|entry| entry.unwrap().path());
    let path = paths.find(|path| path.to_str().unwrap().ends_with(&format!("-{name}.txt")));
    LessonFile {
        name: name.to_owned(),
        text: format!("seed: {seed}\n{}", std::fs::read_to_string(path.unwrap()).unwrap()),
        translation: None,
    }
}

pub(crate) fn open(rule: Rule, seed: u64) -> Tab {
    let mut tab = tab();
    learn(&mut tab, LearnRequest::Open(file(rule, seed), Default::default()));
    tab
}

pub(crate) fn dare(tab: &Tab) -> DareView {
    tab.lesson.dare().unwrap().clone()
}

/// Makes moves, each written as the page would send it, and returns the harm after the last.
pub(crate) fn play(tab: &mut Tab, moves: &[&str]) -> Option<Harm> {
    for line in moves {
        let (verb, rest) = line.split_once(' ').unwrap_or((line, ""));
        let ids = || rest.split(' ').map(|id| NodeId(id.parse().unwrap()));
        let links = |cut: bool| {
            let (near, all) = (Vec::from_iter(ids()), || (1..=5).map(NodeId));
            let pairs = all().flat_map(|from| all().map(move |to| (from, to)));
            let settings = netem::LinkSettings { cut, ..Default::default() };
            let across = pairs.filter(|(from, to)| near.contains(from) != near.contains(to));
            Vec::from_iter(across.map(|(from, to)| UserAction::SetLink { from, to, settings }))
        };
        let request = match verb {
            "wait" => LearnRequest::RunOn,
            "crash" => LearnRequest::Move(ids().map(UserAction::Crash).collect()),
            "start" => LearnRequest::Move(ids().map(UserAction::Start).collect()),
            "fire" => LearnRequest::Move(ids().map(UserAction::FireTimer).collect()),
            "cut" | "repair" => LearnRequest::Move(links(verb == "cut")),
            // A call begins with the node beside which the person stands.
            beside => {
                let call = SimulatedFault::Call(NodeId(beside.parse().unwrap()), None, rest.parse().unwrap());
                LearnRequest::Move(vec![UserAction::Simulate(call)])
            }
        };
        assert!(dare(tab).harm.is_none() || line.ends_with("pop 1"), "won before “{line}”");
        learn(tab, request);
    }
    dare(tab).harm
}

/// Returns what the two sides of the comparison say at each step.
pub(crate) fn steps(pair: &Pair, change: Change) -> [Vec<String>; 2] {
    let said =
        |(claim, _): &(Option<Claim>, _)| claim.as_ref().map_or_else(|| change.sentence().unwrap(), Claim::to_string);
    [0, 1].map(|side| pair.tracks[side].iter().map(said).collect())
}

#[test]
fn each_solution_does_harm_and_the_same_moves_with_the_rule_stop_at_its_no_also_in_a_link() {
    for ((rule, name), seed) in
        DARES.into_iter().flat_map(|dare| (1..=sweep::size(1, 21)).map(move |seed| (dare, seed)))
    {
        let mut tab = open(rule, seed);
        assert_eq!((dare(&tab).rule(), dare(&tab).harm), (Some(rule), None), "{name}");
        learn(&mut tab, LearnRequest::ShowSolution);
        let (won, told) = (dare(&tab), checked_story(&mut tab));
        assert!(won.harm.is_some() && won.is_solution, "{name}, seed {seed}");
        assert_eq!(told.until, won.stands_at, "{name}: the story goes on beyond the violation");
        assert_eq!(tab.lesson.bookmark.best, None, "{name}: a shown solution is not the visitor's");

        let passage = Passage::after(told.run, &told.episodes, won.began, won.stands_at).unwrap();
        let change = Change::With(rule);
        let pair: Pair = decode(&tab.ask(&Compare(passage.clone(), change))).unwrap();
        let ([without, with], stop) = (steps(&pair, change), pair.stop.unwrap());
        let context = format!("{name}, seed {seed}: {without:#?} {with:#?}");
        assert_eq!((pair.ending.real.harm, pair.ending.other.harm), (won.harm, None), "{context}");
        assert_eq!(pair.ending.differences()[0], "With the rule, the same moves do no harm.", "{context}");
        assert!(with[stop].starts_with("The rule says no"), "{context}");
        // At that step, the run without the rule does what the rule is there to prevent.
        let decided = match rule {
            Rule::CompareLogsBeforeVoting => "whose log is older than its own",
            Rule::FullMajority => "commits an entry that no majority has on disk",
            _ => "7",
        };
        assert!(without[stop].contains(decided), "{context}");

        let mut other = reader(&link(&mut tab, &passage, Some(change)));
        let linked: Option<(Passage, Change)> = decode(&other.ask(&LinkedWhatIf)).unwrap();
        let (passage, change) = linked.unwrap();
        let again: Pair = decode(&other.ask(&Compare(passage, change))).unwrap();
        assert_eq!((again.stop, &again.ending), (pair.stop, &pair.ending), "{context}");
        assert_eq!(steps(&again, change)[1], with, "{name}, seed {seed}");
        assert!(steps(&again, change)[0].starts_with(&without[..=stop]), "{context} {:#?}", steps(&again, change)[0]);
    }
}

#[test]
fn other_solutions_count() {
    let lost = "7 was confirmed, but the queue of the leader";
    let cases: [(Rule, &[&str], _); 8] = [
        (Rule::FullMajority, &["cut 3 4", "3 push 1 7", "1 push 1 19"], lost),
        (
            Rule::FullMajority,
            &["cut 3 4", "3 pop 1", "1 pop 1"],
            "42 was pushed once, but pops have returned it twice.",
        ),
        (Rule::FullMajority, &["cut 3 4", "3 push 1 7", "3 qsize 1", "1 push 1 19"], lost),
        (
            Rule::DeduplicateInMachine,
            &["3 push 1 5", "wait", "wait", "3 push 1 7", "crash 3"],
            "7 was pushed once, but the queue",
        ),
        (Rule::CompareLogsBeforeVoting, &["3 push 1 7", "start 4", "crash 3", "fire 4"], lost),
        (Rule::WaitForFsync, &["1 push 1 7", "crash 1", "crash 2", "start 1", "start 2", "fire 2"], lost),
        (Rule::WaitForFsync, &["1 push 1 7", "crash 3", "crash 2", "crash 1", "start 1 2 3", "wait"], lost),
        (
            Rule::CommitOwnTermOnly,
            &["repair 1 2", "fire 1", "crash 2", "crash 1", "start 2", "start 4", "start 5", "fire 5", "fire 5"],
            "17 was confirmed, but the queue of the leader",
        ),
    ];
    for (rule, moves, harm) in cases {
        let mut tab = open(rule, 1);
        let said = play(&mut tab, moves).map(|harm| harm.to_string()).unwrap_or_default();
        assert!(said.starts_with(harm), "{moves:?}: {said} {}", text(&story(&mut tab)));
        assert!(tab.lesson.bookmark.best.is_some(), "{moves:?}");
    }
}

#[test]
fn followers_that_know_of_the_commit_protect_the_item_and_the_story_says_so() {
    let mut tab = open(Rule::CompareLogsBeforeVoting, 1);
    let moves = ["3 push 1 7", "wait", "crash 3", "start 4", "fire 4", "wait", "wait"];
    assert_eq!(play(&mut tab, &moves), None);
    let told = text(&checked_story(&mut tab));
    assert!(told.contains("ignores Node 4: it knows that its own entry is committed."), "{told}");
}

#[test]
fn the_fifth_dare_promises_new_votes_only_if_they_win_and_says_when_it_is_too_late() {
    let crashes = ["crash 1 2", "crash 1", "crash 1 3", "crash 1 2 3"];
    let starts = ["start 1 2 3 4 5", "start 4 5", "start 2 4 5", "start 2 3 5"];
    let all = starts.iter().flat_map(|start| crashes.map(|crash| (crash, *start)));
    for (crash, start) in all.take(sweep::size(6, 16)) {
        let mut tab = open(Rule::CommitOwnTermOnly, 1);
        play(&mut tab, &["repair 1 2", "fire 1"]);
        assert!(dare(&tab).prompt.unwrap().contains("Node 2 is still writing"));
        play(&mut tab, &[crash, start, "fire 5"]);
        let prompt = dare(&tab).prompt.unwrap();
        let wins = play(&mut tab, &["fire 5"]).is_some();
        let context = format!("{crash}, {start}: {prompt}");
        assert_eq!(prompt.contains("new votes"), wins, "{context}");
        // Node 3 has flushed the entry of term 3 before the "ok", so only a crash of Node 2 erases a copy.
        assert_eq!(prompt.contains("it cannot win"), !crash.contains('2'), "{context}");
    }
}

#[test]
fn the_story_says_why_the_small_side_still_shows_a_lost_item() {
    for seed in 1..=sweep::size(2, 21) {
        let mut tab = open(Rule::FullMajority, seed);
        let harm = play(&mut tab, &["cut 3 4", "3 push 1 7", "repair 3 4"]);
        let told = text(&checked_story(&mut tab));
        assert!(matches!(harm, Some(Harm::Lost { item: 7, .. })), "seed {seed}");
        assert!(told.contains("it knows that its own entry is committed."), "seed {seed}: {told}");
    }
}

#[test]
fn a_move_counts_at_the_stop_whichever_instant_is_shown_and_survives_a_reload() {
    let (rule, all) = (Rule::CompareLogsBeforeVoting, ["3 push 1 7", "crash 3", "start 4", "fire 4"]);
    let (mut calm, mut hasty) = (open(rule, 1), open(rule, 1));
    play(&mut calm, &all);
    for line in all {
        let began = dare(&hasty).began;
        look_at(&mut hasty, began);
        // Node 2 runs, so this changes nothing, and costs no move.
        play(&mut hasty, &["start 2", line]);
    }
    assert_eq!(hasty.lesson.bookmark.attempt, calm.lesson.bookmark.attempt);

    let mut later = tab();
    later.send(ToRecorder::Learn(LearnRequest::Open(file(rule, 1), calm.lesson.bookmark.clone())));
    assert_eq!(dare(&later), dare(&calm));
    let told: ToldRun = story(&mut later);
    let whole = told.after(&Default::default(), &Default::default()).story;
    let lines = moves(&whole, dare(&later).began, whole.place_at(dare(&later).stands_at));
    let headings = Vec::from_iter(lines.iter().map(|line| &*line.heading));
    let expected = ["You pushed 7", "You crashed the leader", "You started Node 4", "You fired the timer of Node 4"];
    assert_eq!(headings, expected);

    learn(&mut later, LearnRequest::Undo);
    assert_eq!((dare(&later).harm, later.lesson.bookmark.attempt.len()), (None, 3));
}

#[test]
fn the_eleventh_move_is_refused_and_undo_brings_back_what_show_me_has_replaced() {
    let mut tab = open(Rule::FullMajority, 1);
    play(&mut tab, &["crash 1", "start 1"].repeat(5));
    let own = dare(&tab);
    play(&mut tab, &["crash 2"]);
    let score = tab.lesson.task.as_ref().unwrap().score.clone().unwrap();
    assert_eq!((score.actions, dare(&tab)), (10, own.clone()));
    assert!(score.refusal.unwrap().contains("all moves"));
    learn(&mut tab, LearnRequest::ShowSolution);
    learn(&mut tab, LearnRequest::Undo);
    assert_eq!(dare(&tab), own);
}

#[test]
fn pushes_on_one_side_keep_their_order_after_a_repair_and_a_reload() {
    let rule = Rule::CompareLogsBeforeVoting;
    let waiting = ["crash 3 5", "cut 1", "1 push 1 9", "2 push 1 1", "2 push 1 2", "2 push 1 3"];
    for seed in 1..=sweep::size(3, 21) {
        let mut tab = open(rule, seed);
        play(&mut tab, &waiting);
        play(&mut tab, &["repair 1", "2 push 1 4", "start 3 5"]);
        play(&mut tab, &["wait"; 12]);
        let told = checked_story(&mut tab);
        let sentences = told.episodes.iter().flat_map(|episode| &episode.sentences);
        let answered = sentences.filter_map(|told| match &told.claim {
            Claim::Answered { operation: Operation::Write(write), .. } | Claim::Done { write, .. } => {
                Some(write.pushes()?.1[0])
            }
            _ => None,
        });
        let items = Vec::from_iter(answered.filter(|item| *item < 9));
        assert_eq!(items, [1, 2, 3, 4], "seed {seed}: {}", text(&told));

        let bookmark = tab.lesson.bookmark.clone();
        let mut later = crate::told_runs::tab();
        learn(&mut later, LearnRequest::Open(file(rule, seed), bookmark.clone()));
        assert_eq!(later.lesson.bookmark.attempt, bookmark.attempt, "seed {seed}");

        // An earlier release has stored the last push as a plain call. It stays one.
        let mut earlier = bookmark;
        let last_call = earlier.attempt.iter_mut().rev().find_map(|(_, action)| match action {
            UserAction::Simulate(call) => Some(call),
            _ => None,
        });
        *last_call.unwrap() = SimulatedFault::Call(NodeId(2), None, "push 1 4".parse().unwrap());
        let mut later = crate::told_runs::tab();
        learn(&mut later, LearnRequest::Open(file(rule, seed), earlier.clone()));
        assert_eq!(later.lesson.bookmark.attempt, earlier.attempt, "seed {seed}");
    }
}

#[test]
fn the_crash_that_erases_the_last_copy_of_a_confirmed_item_is_told() {
    for seed in 0..sweep::size(2, 20) {
        let mut tab = open(Rule::WaitForFsync, seed);
        play(&mut tab, &["1 push 1 7", "crash 1", "crash 2"]);
        assert_matches!(dare(&tab).position, Some(DarePosition::Confirmed { item: 7, .. }));
        play(&mut tab, &["crash 3"]);
        assert_eq!(dare(&tab).position, Some(DarePosition::Vanished { item: 7 }));
    }
}
