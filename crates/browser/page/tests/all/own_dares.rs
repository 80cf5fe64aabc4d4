//! Lessons with edits, and the dare for any change: from the request to the comparison with Raft.

use node::codec::decode;
use page_protocol::{
    ChangeOfRaft, ConfirmableAction, DarePosition, LearnRequest, NO_ANSWER, OwnDare, Request, TeachRequest, ToRecorder,
};
use raft_core::{Instant, NodeId, Rule};
use story::requests::{Pair, Passage};
use story::what_if::{Change, Ending};
use trace::UserAction;
use trace::edits::parse;
use translation::Catalogue;
use what_if::messages::{Compare, LinkedWhatIf};

use crate::dares::{dare, play, steps};
use crate::sharing::{link, reader};
use crate::tab::Tab;
use crate::told_lessons::{self, learn};
use crate::told_runs::{checked_story, look_at, tab, text};

pub(crate) fn edited(text: &str) -> ChangeOfRaft {
    ChangeOfRaft::Edits(parse(text).unwrap())
}

fn open_in(mut tab: Tab, change: ChangeOfRaft, nodes: u8, is_stuck: bool) -> Tab {
    tab.send(ToRecorder::Teach(TeachRequest::WriteDare(OwnDare { change, nodes, is_stuck })));
    let (file, _) = tab.read.clone().unwrap();
    learn(&mut tab, LearnRequest::Open(file, Default::default()));
    assert_eq!(tab.notices, [""; 0]);
    tab
}

pub(crate) fn open(change: ChangeOfRaft, nodes: u8, is_stuck: bool) -> Tab {
    open_in(tab(), change, nodes, is_stuck)
}

/// An edit, whether its goal is a stall, and moves that win with three nodes.
pub(crate) const WINS: [(&str, bool, &str); 5] = [
    ("copies_needed = 1", false, "crash 2 3, 1 push 1 7, crash 1, start 2 3, fire 2"),
    ("is_up_to_date = their_term >= our_term", false, "crash 2, 1 push 1 7, crash 1, start 2, fire 2"),
    ("match_index = our_index", false, "1 push 1 7, crash 2, 1 push 1 8, crash 1 3, start 2 3, fire 2"),
    ("copies_needed = voters", true, "crash 3, 1 push 1 7"),
    ("votes_needed = 9", true, "crash 1, 2 push 1 7"),
];

#[test]
fn a_dare_with_an_edit_is_labelled_and_its_link_brings_the_win_back() {
    for (edit, is_stuck, moves) in WINS {
        let mut own = open(edited(edit), 3, is_stuck);
        assert_eq!(own.panel.ablation.edits, parse(edit).unwrap());
        let start = dare(&own);
        learn(&mut own, LearnRequest::ShowSolution);
        assert_eq!(dare(&own), start, "{edit}: there is no solution to show");

        let harm = play(&mut own, &Vec::from_iter(moves.split(", ")));
        let (won, told) = (dare(&own), text(&checked_story(&mut own)));
        let is_stalled = won.position == Some(DarePosition::Stalled);
        assert_eq!((harm.is_none(), is_stalled), (is_stuck, is_stuck), "{edit}: {told}");

        let (mut later, (file, base64)) = (tab(), own.read.clone().unwrap());
        later.send(ToRecorder::Teach(TeachRequest::ReadLink(base64.unwrap())));
        assert_eq!(later.read.as_ref().unwrap().0, file);
        learn(&mut later, LearnRequest::Open(file, own.lesson.bookmark.clone()));
        assert_eq!((dare(&later), &later.panel.ablation.edits), (won, &own.lesson.edits), "{edit}");

        learn(&mut later, LearnRequest::Undo);
        assert!(!dare(&later).shows_win(), "{edit}");
    }
}

#[test]
fn the_same_moves_with_raft_neither_harm_nor_stall_also_in_a_link() {
    let of_edits = WINS.map(|(edit, is_stuck, moves)| (edited(edit), is_stuck, moves));
    let of_rule = (ChangeOfRaft::Without(Rule::CompareLogsBeforeVoting), false, WINS[1].2);
    for (change, is_stuck, moves) in of_edits.into_iter().chain([of_rule]) {
        let mut own = open(change, 3, is_stuck);
        play(&mut own, &Vec::from_iter(moves.split(", ")));
        let (won, told) = (dare(&own), checked_story(&mut own));
        assert!(won.shows_win(), "{moves}: {}", text(&told));
        let passage = Passage::after(told.run, &told.episodes, won.began, won.stands_at).unwrap();
        let pair: Pair = decode(&own.ask(&Compare(passage.clone(), Change::AllRules))).unwrap();
        let (Ending { real, other }, context) =
            (&pair.ending, format!("{moves}: {:#?}", steps(&pair, Change::AllRules)));
        assert_eq!((real.harm, real.waiting.is_some()), (won.harm, is_stuck), "{context}");
        assert!(pair.stop.is_some() && other.harm.is_none(), "{context}");
        assert!(!is_stuck || other.waiting.is_none(), "{context}");

        let mut reading = reader(&link(&mut own, &passage, Some(Change::AllRules)));
        let linked: Option<(Passage, Change)> = decode(&reading.ask(&LinkedWhatIf)).unwrap();
        let (passage, change) = linked.unwrap();
        let again: Pair = decode(&reading.ask(&Compare(passage, change))).unwrap();
        assert_eq!(again.ending, pair.ending, "{context}");
    }
}

#[test]
fn each_text_of_a_written_dare_is_in_the_language_of_the_page() {
    let german = include_str!("../../../../../www/texts/de/page.txt");
    let sentences = |tab: &Tab| {
        let (view, task) = (&tab.lesson, tab.lesson.task.clone().unwrap());
        let texts = [view.about.title.clone(), view.title.clone(), task.text];
        let all = texts.into_iter().chain(task.goals).chain(dare(tab).hints);
        Vec::from_iter(all.flat_map(|text| Vec::from_iter(text.split(". ").map(str::to_owned))))
    };
    for (change, is_stuck) in [(edited("may_commit = true"), true), (ChangeOfRaft::Without(Rule::VoteOnce), false)] {
        let mut translating = tab();
        (translating.recorder.recording).set_language(Catalogue::parse(german).unwrap());
        let translated = sentences(&open_in(translating, change.clone(), 4, is_stuck)).join(". ");
        for english in sentences(&open(change, 4, is_stuck)) {
            assert!(!translated.contains(&english), "{english}");
        }
        assert!(!translated.contains(trace::rules::title(Rule::VoteOnce)), "{translated}");
    }
}

#[test]
fn a_branch_of_a_question_has_the_edit_only_from_its_instant_on_and_never_goes_live() {
    let edits = parse("copies_needed = 1").unwrap();
    let mut tab = told_lessons::open("501-one-copy-commits");
    assert!(tab.lesson.about.is_edited && tab.lesson.edits == edits && tab.lesson.captions.is_empty());
    let (run, asked_at) = (tab.lesson.run.unwrap(), checked_story(&mut tab).until);
    learn(&mut tab, LearnRequest::Answer(NO_ANSWER));
    tab.send(ToRecorder::Do(Request::Ask(ConfirmableAction::GoLive)));
    assert!(tab.notices.concat().contains("no real cluster"), "{:?}", tab.notices);

    for (at, is_edited) in [(asked_at, true), (Instant(asked_at.0 - 1), false)] {
        tab.send(ToRecorder::Do(Request::Show(run)));
        look_at(&mut tab, at);
        tab.send(ToRecorder::Act(UserAction::Crash(NodeId(2))));
        tab.send(ToRecorder::Act(UserAction::Start(NodeId(2))));
        let shown = tab.panel.shown().unwrap();
        assert_eq!((shown.id == run, shown.is_edited), (false, is_edited), "{at}");
    }
}
