//! Recoveries of the live cluster and in branches, after most disks were wiped.

use std::assert_matches;

use node::Epoch;
use node::wal::{self, Identity};
use page_protocol::{ConfirmableAction, FromRecorder, Request, ToRecorder};
use raft_core::Standing::{Outside, Voter};
use raft_core::{NodeId, Role};
use recorder::FileCommand;
use test_kit::page::{Page, catalogue, live_run, notices};
use test_kit::runs::{members, submit};
use trace::UserAction::{Crash, Start, Wipe};
use translation::Translator;

use crate::members::{make, verdict};
use crate::rollback::{in_files, opened_elsewhere};

/// Returns a cluster of three with a push that Node 3 has missed. Then these disks are wiped, and all nodes run again.
fn after_wipes(wiped: &[u8]) -> Page {
    let mut acts = vec![(5, submit("create_queue 7")), (8, Crash(NodeId(3))), (9, submit("push 1 42"))];
    acts.extend(wiped.iter().map(|id| (12, Wipe(NodeId(*id)))));
    acts.extend(members(3).into_iter().map(|id| (13, Start(id))));
    in_files(live_run(40, &acts).concat())
}

fn question(page: &mut Page) -> String {
    format!("{:?}", page.wants(Request::Ask(ConfirmableAction::Recover)))
}

#[test]
fn the_live_cluster_waits_and_then_starts_with_the_best_log() {
    let mut page = after_wipes(&[2, 3]);
    // Node 1 still leads for a moment, and sends its log. But it can commit no admission.
    let text = "Node 1 has the entries up to 6. Node 2 has lost its disk, and has the entries up to 6 again. Node 3 has lost its disk, \
                and has the entries up to 6 again. All nodes will start again with the log of Node 1. Members afterwards: Nodes 1, 2, 3. \
                Answered operations that only the lost disks had will be gone.";
    let asked = question(&mut page);
    assert!(asked.contains(text), "{asked}");
    page.wants(Request::Confirm(ConfirmableAction::Recover));
    let Some(FileCommand::Prepare { logs, .. }) = page.recording.take_file_commands().pop() else {
        panic!("the logs must be written");
    };
    for (id, log) in logs {
        let log = log.unwrap();
        let found = wal::recover(Identity::new(id, &members(3), Epoch(1)), [&log, &[]]).unwrap();
        assert_eq!((found.log.len(), found.hard_state.voted_for), (6, None));
    }
    assert_all_start(&mut page);
}

/// Completes a recovery whose logs were requested, and checks that every node starts.
fn assert_all_start(page: &mut Page) {
    page.recording.prepared(Ok(Vec::new()));
    page.receive(ToRecorder::Stopped { boots: Vec::new() });
    let commit = page.recording.take_file_commands().pop();
    assert_matches!(commit, Some(FileCommand::Commit { to, .. }) if to.previous.is_none());
    page.committed(Ok(()));
    let runs_all = |message: &FromRecorder| matches!(message, FromRecorder::Resume { nodes, .. } if nodes.iter().all(|node| node.runs));
    assert!(page.recording.take_out().iter().any(runs_all));
}

#[test]
fn a_cluster_that_can_elect_is_not_recovered() {
    let mut page = after_wipes(&[2]);
    let said = page.wants(Request::Confirm(ConfirmableAction::Recover));
    let said = notices(&said);
    assert!(said[0].contains("needs no recovery") && page.recording.take_file_commands().is_empty());
}

#[test]
fn a_branch_recovers_and_its_file_opens() {
    let mut page = after_wipes(&[1, 2]);
    page.look(3_500_000);
    assert!(question(&mut page).contains("with the log of Node 3"));
    page.wants(Request::Confirm(ConfirmableAction::Recover));
    let end = page.look(5_400_000);
    let leads =
        |node: &page_protocol::ShownNode| node.status.as_ref().is_some_and(|status| status.role == Role::Leader);
    assert!(end.nodes.iter().any(leads));
    let verdict = verdict(&mut page);
    assert!(verdict.unjudged.is_some() && verdict.violation.is_none(), "{verdict:?}");
    assert_eq!(opened_elsewhere(&mut page).hash, end.hash);
}

#[test]
fn a_question_whose_copies_have_changed_is_asked_again() {
    let mut acts = vec![(5, submit("create_queue 7"))];
    for (tenth, id) in [(12, 1), (12, 2), (30, 3)] {
        acts.extend([(tenth, Wipe(NodeId(id))), (tenth + 1, Start(NodeId(id)))]);
    }
    let tenths = live_run(40, &acts);
    let mut page = in_files(tenths[..30].concat());
    assert!(question(&mut page).contains("with the log of Node 3"));
    page.post(tenths[30..].concat());
    let said = format!("{:?}", page.wants(Request::Confirm(ConfirmableAction::Recover)));
    assert!(said.contains("Node 3 has no entry"), "{said}");
    assert!(page.recording.take_file_commands().is_empty());
}

/// Returns a cluster in which Node 3 is down during this change. Then these disks are wiped, and their nodes and Node 3 run again.
fn after_missed_change(change: trace::UserAction, wiped: &[u8]) -> Page {
    let mut acts = vec![(5, Crash(NodeId(3))), (6, change)];
    acts.extend(wiped.iter().map(|id| (20, Wipe(NodeId(*id)))));
    acts.extend(wiped.iter().chain(&[3]).map(|id| (21, Start(NodeId(*id)))));
    in_files(live_run(30, &acts).concat())
}

#[test]
fn the_question_names_the_members_of_a_log_that_has_missed_a_change() {
    let joined = question(&mut after_missed_change(make([4, 5], Voter), &[1, 2, 4, 5]));
    let text = "Members afterwards: Nodes 1, 2, 3. Not members afterwards: Nodes 4, 5.";
    assert!(joined.contains(text), "{joined}");
    let removed = question(&mut after_missed_change(make([3], Outside), &[1, 2]));
    assert!(removed.contains("Members afterwards: Nodes 1, 2, 3. Answered"), "{removed}");
}

#[test]
fn a_removed_node_with_the_best_log_starts_too() {
    let mut acts = vec![(5, make([1], Outside)), (15, Crash(NodeId(1)))];
    acts.extend([2, 3].map(|id| (16, Wipe(NodeId(id)))));
    acts.extend([2, 3].map(|id| (17, Start(NodeId(id)))));
    let mut page = in_files(live_run(25, &acts).concat());
    let asked = question(&mut page);
    assert!(asked.contains("with the log of Node 1"), "{asked}");
    page.wants(Request::Confirm(ConfirmableAction::Recover));
    page.recording.take_file_commands();
    assert_all_start(&mut page);
}

#[test]
fn a_disk_that_was_never_read_is_not_replaced_even_if_no_known_log_lists_its_node() {
    let acts = [1, 2].map(|id| [(12, Wipe(NodeId(id))), (13, Start(NodeId(id)))]);
    let mut page = Page::new(4, 3);
    page.recording.set_founders(3);
    page.recording.set_directory(Some("home".to_owned()));
    page.post(live_run(25, &acts.concat()).concat());
    (0..3).for_each(|_| page.judge());
    page.post([]);
    let asked = question(&mut page);
    assert!(asked.contains("Start Node 4 first"), "{asked}");
}

#[test]
fn a_run_that_begins_with_most_disks_wiped_is_not_judged() {
    for (wiped, is_judged) in [(&[2][..], true), (&[2, 3], false)] {
        let mut acts = vec![(5, submit("create_queue 7"))];
        acts.extend(members(3).into_iter().map(|id| (10, Crash(id))));
        acts.extend(wiped.iter().map(|id| (11, Wipe(NodeId(*id)))));
        acts.extend(members(3).into_iter().map(|id| (12, Start(id))));
        // After a reload, the recorder gets only the new boots.
        let mut page = in_files(live_run(30, &acts)[12..].concat());
        let verdict = verdict(&mut page);
        assert_eq!((verdict.unjudged.is_none(), verdict.violation), (is_judged, None));
    }
}

#[test]
fn the_question_is_translated_with_its_lists_of_nodes() {
    let mut page = after_missed_change(make([4, 5], Voter), &[1, 2, 4, 5]);
    let said = page.wants(Request::Ask(ConfirmableAction::Recover));
    let english = said.iter().find_map(|message| match message {
        FromRecorder::Confirmation(Some(question)) => Some(&question.text),
        _ => None,
    });
    let german = Translator::new(catalogue()).translate(english.unwrap());
    let members = "Mitglieder danach: Knoten 1, 2, 3. Danach keine Mitglieder: Knoten 4, 5.";
    assert!(german.is_complete && german.text.contains(members), "{}", german.text);
}
