//! Altered branches: what each alteration leads to, and that such a run is labelled.

use std::assert_matches;

use causes::{Claim, reasons};
use page_protocol::{ConfirmableAction, ExportKind, Request, Shown, ToRecorder};
use raft_core::{FollowReason, Instant, LogIndex, NodeId, Role, Standing};
use sim::{Scenario, ScenarioOptions, World};
use test_kit::page::{Page, files, live_run, status};
use test_kit::runs::submit;
use trace::UserAction::{Crash, FireTimer, SetLink, Simulate, Start};
use trace::{Alteration, SimulatedFault, UserAction};

use crate::members::{assert_clean, make, verdict};
use crate::rollback::{in_files, opened_elsewhere};

/// The instant of the alterations. Node 1 leads, and all four entries are committed.
const AT: u64 = 1_500_000;
const LAST: LogIndex = LogIndex(4);

fn alter(alteration: Alteration) -> UserAction {
    Simulate(SimulatedFault::Alter(alteration))
}

/// Returns three nodes at [`AT`]. If `third_is_down`, Node 3 has crashed before the push.
fn after_a_push(third_is_down: bool) -> Page {
    let mut acts = vec![(5, submit("create_queue 7")), (9, submit("push 1 42"))];
    acts.extend(third_is_down.then_some((8, Crash(NodeId(3)))));
    let mut page = in_files(live_run(20, &acts).concat());
    assert_eq!(status(&page.look(AT), 1).commit_index, LAST);
    page
}

fn claims(page: &Page, question: &str, at: Instant) -> Vec<Claim> {
    let links = reasons(&page.recording, &question.parse().unwrap(), at).unwrap().links;
    links.into_iter().map(|link| link.claim).collect()
}

#[track_caller]
fn assert_no_wrong_step(page: &mut Page) {
    assert_clean(page);
    assert_eq!(verdict(page).wrong_step, None);
}

#[test]
fn a_wrong_next_index_is_repaired_whether_it_is_too_low_or_too_high() {
    for index in (1..=LAST.0 + 1).map(LogIndex) {
        let mut page = after_a_push(true);
        let (leader, follower) = (NodeId(1), NodeId(3));
        let set = Alteration::NextIndex { leader, follower, index };
        let shown = page.act(alter(set));
        assert_eq!(status(&shown, 1).progress[1].next_index, index);
        if index < LogIndex(3) {
            assert_eq!(claims(&page, "nextIndex of node 1 for node 3", shown.at), [Claim::Altered(set)]);
        }
        let end = page.act(Start(follower)).end;
        let shown = page.look(end.0);
        assert_eq!((status(&shown, 3).last_index, status(&shown, 3).commit_index), (LAST, LAST));
        assert_no_wrong_step(&mut page);
    }
}

#[test]
fn a_leader_fills_a_cut_log_again() {
    for last in (0..LAST.0).map(LogIndex) {
        let mut page = after_a_push(false);
        let cut = Alteration::CutLog(NodeId(2), last);
        let shown = page.act(alter(cut));
        let node = status(&shown, 2);
        assert_eq!((node.last_index, node.term), (last, status(&shown, 1).term));
        assert_eq!(node.voted_for, Some(NodeId(1)));
        assert!(claims(&page, "entry 4 of node 2", shown.at).contains(&Claim::Altered(cut)));
        assert_eq!(status(&page.look(shown.end.0), 2).commit_index, LAST);
        assert_no_wrong_step(&mut page);
    }
}

/// Only Nodes 1 and 2 have the push. Node 2 loses it, and Node 1 crashes.
#[test]
fn a_cut_log_loses_a_committed_entry_and_the_page_goes_to_the_violation() {
    let mut page = after_a_push(true);
    for act in [Crash(NodeId(1)), Start(NodeId(3))] {
        page.act(act);
    }
    assert_clean(&mut page);
    page.act(alter(Alteration::CutLog(NodeId(2), LAST.prev())));
    let violation = verdict(&mut page).violation.expect("a violation");
    assert_eq!(violation.guarantee, trace::Guarantee::LeaderCompleteness, "{violation}");
    let at = violation.at;
    assert_eq!(test_kit::page::shown(&page.frame_at(5_000.0)).map(|shown| shown.at), Some(at));
}

#[test]
fn a_node_that_is_down_stays_down_with_its_cut_log() {
    let mut page = after_a_push(true);
    let shown = page.act(alter(Alteration::CutLog(NodeId(3), LogIndex(1))));
    assert_eq!((shown.nodes[2].runs, status(&shown, 3).last_index), (false, LogIndex(1)));
    page.look(shown.end.0);
    let end = page.act(Start(NodeId(3))).end;
    assert_eq!(status(&page.look(end.0), 3).commit_index, LAST);
    assert_no_wrong_step(&mut page);
}

/// Returns the first instant of the shown branch at which Node 1 does not lead.
fn end_of_first_leader(page: &mut Page) -> Shown {
    let mut instants = (AT..AT + 500_000).step_by(250).map(|us| page.look(us));
    instants.find(|shown| status(shown, 1).role != Role::Leader).expect("it steps down")
}

#[test]
fn a_removed_leader_steps_down_before_the_commit_also_in_a_later_branch() {
    let mut page = after_a_push(false);
    page.act(make([1], Standing::Outside));
    let usual = end_of_first_leader(&mut page);
    assert_eq!(status(&usual, 1).commit_index, status(&usual, 1).configuration_index);

    page.look_in(0, AT - 1_000);
    page.act(alter(Alteration::EarlyStepDown));
    page.look(AT);
    let end = page.act(make([1], Standing::Outside)).end;
    let early = end_of_first_leader(&mut page);
    assert!(status(&early, 1).commit_index < status(&early, 1).configuration_index);
    assert_eq!(
        claims(&page, "role of node 1", early.at),
        [Claim::BecameFollower(NodeId(1), FollowReason::RemovedEarly), Claim::Altered(Alteration::EarlyStepDown)]
    );
    let last = page.look(end.0);
    assert!([2, 3].iter().any(|id| status(&last, *id).role == Role::Leader));
    assert_no_wrong_step(&mut page);
}

/// The others have not got the new configuration, so the removed node has the best log.
#[test]
fn a_leader_that_stepped_down_early_can_win_and_step_down_again() {
    let mut page = after_a_push(false);
    page.act(alter(Alteration::EarlyStepDown));
    page.act(make([1], Standing::Outside));
    let early = end_of_first_leader(&mut page);
    for to in [2, 3] {
        let cut = netem::LinkSettings { cut: true, ..netem::LinkSettings::PERFECT };
        page.act(SetLink { from: NodeId(1), to: NodeId(to), settings: cut });
        page.act(Crash(NodeId(to)));
    }
    page.look(early.at.0 + 100_000);
    for to in [2, 3].map(NodeId) {
        page.act(Start(to));
        page.act(SetLink { from: NodeId(1), to, settings: netem::LinkSettings::PERFECT });
    }
    let at = page.act(FireTimer(NodeId(1))).at;
    let later = page.look(at.0 + 100_000);
    assert!(status(&later, 1).term > status(&early, 1).term);
    let role = claims(&page, "role of node 1", later.at);
    assert_eq!(role[0], Claim::BecameFollower(NodeId(1), FollowReason::RemovedEarly));
    assert_clean(&mut page);
}

/// Both alterations happen again and again, among all faults of the simulator.
#[test]
fn neither_a_next_index_nor_an_early_step_down_violates_a_guarantee() {
    for seed in 0..40 {
        let options =
            ScenarioOptions { seconds: Some(4), rate: Some(30), every_fault: true, ..ScenarioOptions::default() };
        let scenario = Scenario::drawn(seed, options);
        let mut world = World::new(&scenario).unwrap();
        world.act(&alter(Alteration::EarlyStepDown)).unwrap();
        for round in 1..200 {
            let mut turn = || {
                world.run_until(Instant(round * 20_000), |_| false)?;
                let leaders = world.nodes().map(|node| node.view()).filter(|view| !view.progress.is_empty());
                let sets: Vec<Alteration> = leaders
                    .map(|view| Alteration::NextIndex {
                        leader: view.id,
                        follower: view.progress[round as usize % view.progress.len()].id,
                        index: LogIndex((round * 7 + seed) % (view.last_index().0 + 4)),
                    })
                    .collect();
                sets.into_iter().try_for_each(|set| world.act(&alter(set)))
            };
            turn().unwrap_or_else(|violation| panic!("seed {seed}: {violation}"));
        }
    }
}

#[test]
fn an_altered_run_is_labelled_in_files_and_pictures_and_goes_live_only_as_a_second_cluster() {
    const LABEL: &str = "altered: cut the log of Node 2 after entry 3";
    let mut page = after_a_push(false);
    assert!(!page.panel_text().contains("is_altered: true"));
    let shown = page.act(alter(Alteration::CutLog(NodeId(2), LogIndex(3))));
    assert!(page.panel_text().contains("is_altered: true"));
    assert_eq!(opened_elsewhere(&mut page).hash, shown.hash);
    assert!(page.make_text(ExportKind::Svg).contains(LABEL));
    page.receive(ToRecorder::Do(Request::Export(ExportKind::File)));
    assert!(files(&page.files.take_parts())[0].0.ends_with("-altered.ftqr"));

    page.look(AT + 1_000);
    page.wants(Request::Confirm(ConfirmableAction::GoLive));
    let commands = page.recording.take_file_commands();
    assert_matches!(commands.last(), Some(recorder::FileCommand::Begin { .. }));
}

/// Returns a branch in which all three nodes have just lost the push. None of them knows of any commit.
fn with_all_logs_cut() -> Page {
    let mut page = after_a_push(false);
    for id in 1..=3 {
        page.act(alter(Alteration::CutLog(NodeId(id), LAST.prev())));
    }
    page
}

#[test]
fn a_further_branch_remembers_what_was_committed_and_what_was_violated() {
    let violated = verdict(&mut with_all_logs_cut()).violation.expect("a violation").at;
    for us in [AT + 20_000, violated.0 + 100_000] {
        let mut page = with_all_logs_cut();
        page.look(us);
        assert_eq!(page.act(Crash(NodeId(3))).run.0, 2);
        let text = verdict(&mut page).violation.expect("the push is gone here, too").detail;
        assert!(text.contains("without the committed entry 4"), "{text}");
    }
}

#[test]
fn answers_about_a_lost_push_lead_to_the_cut_and_going_live_leaves_the_own_cluster_alone() {
    let mut page = with_all_logs_cut();
    let end = page.look(AT + 1_900_000).at;
    let cut = Claim::Altered(Alteration::CutLog(NodeId(1), LAST.prev()));
    assert_eq!(claims(&page, "item 42 on node 1", end)[0], Claim::NoPush(NodeId(1), 42));
    assert!(claims(&page, "verdict", end).contains(&cut));
    assert_eq!(claims(&page, "role of node 1", Instant(AT)), [Claim::Started(NodeId(1)), cut]);
    let asked = format!("{:?}", page.wants(Request::Ask(ConfirmableAction::GoLive)));
    assert!(asked.contains("Your own cluster stays as it is"), "{asked}");
}

#[test]
fn a_repaired_next_index_is_explained_by_the_answer_of_the_follower() {
    let mut page = after_a_push(false);
    let (leader, follower, index) = (NodeId(1), NodeId(2), LogIndex(2));
    let set = Alteration::NextIndex { leader, follower, index };
    page.act(alter(set));
    assert_eq!(
        claims(&page, "nextIndex of node 1 for node 2", Instant(AT + 300_000)),
        [Claim::NextAfterAnswer(leader, follower, LAST.next()), Claim::Altered(set)]
    );
}
