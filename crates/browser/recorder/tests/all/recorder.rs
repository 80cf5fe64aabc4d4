//! Branches, scenarios, and what the page shows of them.

use node::protocol::{MessageAction, MessageId};
use page_protocol::{
    ExportKind, FromRecorder, Gesture, LIVE, Question, Request, RunId, Shown, ToRecorder, ViewRequest,
};
use raft_core::{Duration, Instant, LogIndex, NodeId, Rule};
use recorder::ReplayedRun;
use sim::{Fault, FaultSpec, ablations, file};
use test_kit::page::{Page, notices, scenario, shown};
use test_kit::runs::members;
use timeline::Svg;
use trace::UserAction;

/// Returns the leader with the highest term, among the nodes that consider themselves leader.
fn leader(shown: &Shown) -> Option<NodeId> {
    let leaders = shown.nodes.iter().filter_map(|node| {
        let status = node.status.as_ref()?;
        (status.leader == Some(node.id)).then_some((status.term, node.id))
    });
    leaders.max().map(|(_, leader)| leader)
}

#[test]
fn an_action_in_the_past_starts_a_branch_and_does_not_change_the_run() {
    let mut page = Page::after(6);
    assert!(shown(&page.frame()).is_none(), "the present is shown by the page itself");
    let before = page.look(4_000_000);
    let crashed = leader(&before).unwrap();
    let branch = page.act(UserAction::Crash(crashed));
    assert_eq!((branch.run, branch.at), (RunId(1), Instant(4_000_000)));
    assert!(page.panel_text().contains("Branch 1"));
    let end = page.look(branch.end.0);
    assert!(leader(&end).is_some_and(|node| node != crashed), "another leads: {end:?}");
    // Instants before the start of the branch come from its parent.
    assert_eq!(page.look(3_000_000).run, RunId(1));
    assert_eq!(page.look_in(0, 4_000_000).hash, before.hash);
    // The branch gets a name and a note, and is deleted.
    page.wants(Request::Show(RunId(1)));
    page.wants(Request::Rename("<b>What if</b>".to_owned()));
    page.wants(Request::Note("Look & see".to_owned()));
    let told = page.panel_text();
    assert!(told.contains("<b>What if</b>") && told.contains("Look & see"), "{told}");
    page.wants(Request::Delete(RunId(1)));
    assert!(!page.panel_text().contains("What if"));
    assert!(notices(&page.wants(Request::Delete(LIVE)))[0].contains("cannot be deleted"));
}

/// A file, a link and a test reopen the same run, branches, notes and instant.
#[test]
fn a_saved_run_opens_as_it_was() {
    let mut page = Page::after(4);
    page.look(3_000_000);
    page.act(UserAction::FireTimer(NodeId(2)));
    page.act(UserAction::Submit("push 1 7".parse().unwrap()));
    page.wants(Request::Note("here".to_owned()));
    let then = page.look(3_400_000);
    let (file, link) = (page.make(ExportKind::File), page.make_text(ExportKind::Link));
    assert!(link.len() < 30_000, "{} characters", link.len());
    let repeated = ReplayedRun::of(&file).unwrap();
    assert_eq!(repeated.hash_at(3_400_000), then.hash);
    assert_eq!(repeated.violations(), Vec::<String>::new());
    let mut others = [Page::new(5, 0), Page::new(5, 0)];
    others[0].open("run.ftqr", file.clone());
    others[1].open_link(&link);
    for mut other in others {
        let said = other.frame();
        assert_eq!(notices(&said), Vec::<&str>::new());
        let again = shown(&said).unwrap();
        assert_eq!((again.at, again.hash, again.nodes.len()), (then.at, then.hash, 3));
        assert!(other.panel_text().contains("here"), "the note is kept");
    }
}

#[test]
fn a_scenario_opens_on_its_failure() {
    let found = (0..100).find_map(|seed| {
        let scenario = ablations::ordinary(Rule::FullMajority, seed);
        let violation = sim::run(&scenario, |_| true).violation?;
        Some((scenario, violation))
    });
    let (scenario, violation) = found.unwrap();
    let mut page = Page::new(3, 0);
    page.open("failure.ftq", file::write(&scenario).unwrap());
    assert_eq!(shown(&page.frame()).unwrap().at, violation.at);
    assert!(page.panel_text().contains(&format!("guarantee: {:?}", violation.guarantee)));
    // It is saved as a scenario, not as node inputs.
    let kept = page.make(ExportKind::File);
    assert!(kept.len() < 20_000, "{} bytes", kept.len());
    let repeated = ReplayedRun::of(&kept).unwrap();
    assert_eq!(repeated.violations(), [violation.to_string()]);
}

#[test]
fn a_scenario_shows_its_cuts_while_they_last() {
    let mut split = scenario(3, 2);
    split.faults = vec![Fault {
        at: Instant(1_000_000),
        lasts: Duration::from_millis(500),
        what: FaultSpec::Partition { side: 0b001 },
    }];
    let mut page = Page::new(3, 0);
    page.open("split.ftq", file::write(&split).unwrap());
    for (us, cuts) in [(900_000, [0, 0, 0]), (1_200_000, [2, 1, 1]), (1_600_000, [0, 0, 0])] {
        let shown: Vec<usize> = page.look(us).nodes.iter().map(|node| node.cut.len()).collect();
        assert_eq!(shown, cuts, "at {us}");
    }
}

/// The page can refer to runs and messages that do not exist any more.
#[test]
fn requests_about_missing_runs_and_messages_do_nothing() {
    let mut page = Page::after(2);
    page.frame();
    let nobody = MessageId { from: NodeId(7), boot: 1, number: 1 };
    for request in [
        Request::Show(RunId(99)),
        Request::Delete(RunId(9)),
        Request::Undelete,
        Request::CancelExport,
        Request::CancelOpening,
        Request::Decline,
        Request::Grab(NodeId(9), nobody),
        Request::AlterMessage(MessageAction::Drop),
        Request::SaveState(NodeId(200)),
    ] {
        let said = page.wants(request);
        assert_eq!((notices(&said), shown(&said)), (Vec::new(), None));
    }
    // An action on a missing node does nothing either.
    page.look(1_500_000);
    page.act(UserAction::Crash(NodeId(9)));
}

/// A message that is dropped in a branch does not arrive there.
#[test]
fn a_vote_that_is_dropped_elects_nobody() {
    let mut page = Page::after(6);
    let crashed = leader(&page.look(4_000_000)).unwrap();
    // The simulator delays the messages of a scenario itself. In a branch, the links of the nodes do that.
    let settings = netem::LinkSettings::default();
    for from in members(3) {
        for to in members(3).into_iter().filter(|to| *to != from) {
            page.act(UserAction::SetLink { from, to, settings });
        }
    }
    let branch = page.act(UserAction::Crash(crashed));
    assert_eq!(branch.run, RunId(1), "what is done at one instant is done in one branch");
    let granted = (4_001_000..branch.end.0).step_by(1_000).find_map(|us| {
        page.look(us).nodes.iter().find_map(|node| {
            let mut arriving = node.arriving.iter();
            let granted = arriving.find(|arriving| arriving.summary.to_string().starts_with("vote granted"))?;
            Some((us, node.id, granted.message))
        })
    });
    let (us, to, message) = granted.expect("somebody is elected");
    assert_eq!(leader(&page.look(us + 20_000)), Some(to));
    page.look(us);
    page.wants(Request::View(ViewRequest::Light(LogIndex(1))));
    page.wants(Request::Grab(to, message));
    let said = page.wants(Request::AlterMessage(MessageAction::Drop));
    assert!(
        said.iter().any(|said| matches!(said, FromRecorder::Chosen(Some((_, card))) if card.lines[0].contains("lost")))
    );
    let other = shown(&said).unwrap();
    assert_ne!(other.run, branch.run);
    let after = page.look(us + 20_000);
    assert_eq!(leader(&after), None, "it lacks that vote: {after:?}");
}

#[test]
fn the_selection_ends_with_the_return_to_the_present() {
    let mut page = Page::after(6);
    let chosen = |said: Vec<FromRecorder>| {
        said.into_iter().rev().find_map(|message| match message {
            FromRecorder::Chosen(chosen) => Some(chosen.map(|(title, _)| title)),
            _ => None,
        })
    };
    page.frame();
    let election = chosen(page.wants(Request::View(ViewRequest::Key("e".to_owned()))));
    assert!(election.flatten().is_some());
    assert_eq!(chosen(page.wants(Request::Step { later: false })), None);
    assert_eq!(chosen(page.wants(Request::LookAt(None))), Some(None));
    // In the present, a selection stays.
    page.wants(Request::View(ViewRequest::Light(LogIndex(1))));
    assert_eq!(chosen(page.wants(Request::LookAt(None))), None);
}

/// The page explains the message that a person has selected, not what was selected before.
#[test]
fn a_selected_message_replaces_the_selection() {
    let mut page = Page::after(6);
    page.look(4_000_000);
    let settings = netem::LinkSettings::default();
    for from in members(3) {
        for to in members(3).into_iter().filter(|to| *to != from) {
            page.act(UserAction::SetLink { from, to, settings });
        }
    }
    let (to, arriving) = (4_001_000..5_000_000)
        .step_by(1_000)
        .find_map(|us| {
            let shown = page.look(us);
            let mut arriving = shown.nodes.iter().filter_map(|node| Some((node.id, *node.arriving.first()?)));
            arriving.next()
        })
        .expect("nodes exchange messages");
    let mut explained = |request| {
        page.wants(request);
        let said = page.wants(Request::Grab(to, arriving.message));
        said.into_iter().find_map(|message| match message {
            FromRecorder::Chosen(chosen) => Some(chosen.map(|(title, _)| title)),
            _ => None,
        })
    };
    let title = format!("{} → {to}: {}", arriving.message.from, arriving.summary);
    assert_eq!(explained(Request::View(ViewRequest::Light(LogIndex(1)))), Some(Some(title)));
    assert_eq!(explained(Request::View(ViewRequest::LightNothing)), None, "the console stays open");
}

#[test]
fn a_disk_that_was_wiped_in_a_branch_is_empty_in_a_branch_of_it() {
    let mut page = Page::after(6);
    page.look(4_000_000);
    assert_eq!(page.act(UserAction::Wipe(NodeId(3))).run, RunId(1));
    let us = 4_700_000;
    page.look(us);
    let settings = netem::LinkSettings { cut: true, ..netem::LinkSettings::default() };
    for (from, to) in [(1, 2), (2, 1), (1, 3), (3, 1)] {
        let (from, to) = (NodeId(from), NodeId(to));
        page.act(UserAction::SetLink { from, to, settings });
    }
    let branch = page.act(UserAction::Start(NodeId(3)));
    assert_eq!((branch.run, branch.at), (RunId(2), Instant(us)));
    let status = branch.nodes[2].status.as_ref().expect("it was started");
    assert_eq!((status.term.0, status.voted_for, status.last_index.0), (0, None, 0));
    let told = page.panel_text();
    assert!(told.contains("Verdict { unjudged: None, violation: None"), "{told}");
}

/// Returns a page that shows the end of a branch.
fn at_the_end_of_a_branch() -> Page {
    let mut page = Page::after(6);
    page.look(4_000_000);
    page.act(UserAction::Crash(NodeId(1)));
    // The instant is far enough from the end that the timeline has to scroll.
    page.look(500_000);
    page.receive(ToRecorder::Timeline(Gesture::Key("end".to_owned())));
    assert_eq!(shown(&page.frame()).unwrap().run, RunId(1));
    page
}

/// Only the timeline of the live run follows the clock.
#[test]
fn the_timeline_of_a_branch_stays_at_its_end() {
    let mut page = at_the_end_of_a_branch();
    // Returns the part below the tree of runs: in the tree, the live run grows with time.
    let mut painted_at = |wall_ms| {
        page.frame_at(wall_ms);
        let mut picture = Svg::new(800.0, 300.0);
        page.recording.paint(&mut picture);
        let picture = picture.finish();
        let [_, moving] = picture.split("<g clip-path").collect::<Vec<_>>()[..] else {
            panic!("one part of it moves: {picture}");
        };
        moving.split("</g>").next().unwrap_or_default().to_owned()
    };
    assert_eq!(painted_at(1.0), painted_at(1_000.0));
}

/// `ftqueue.look()` leaves a branch.
#[test]
fn looking_at_no_instant_shows_the_present_of_the_live_run() {
    let mut page = at_the_end_of_a_branch();
    page.receive(ToRecorder::Ask { number: 0, question: Question::Look(None) });
    let said = page.frame();
    assert!(said.contains(&FromRecorder::Shown(None)), "{said:?}");
}
