//! Recoveries of the live cluster and in branches, after most disks were wiped.

use cluster::Epoch;
use cluster::wal::{self, Identity};
use raft_core::{NodeId, Role};
use recorder::FileCommand;
use trace::UserAction::{Crash, Start, Wipe};
use trace::protocol::{ConfirmableAction, FromRecorder, Request, ToRecorder};

use crate::going_back::in_files;
use crate::going_back::opened_elsewhere;
use crate::members::{run, submit, verdict};
use crate::page::{Page, members, notices};

/// Returns a cluster of three with a push that Node 3 has missed. Then these disks are wiped, and all nodes run again.
fn after_wipes(wiped: &[u8]) -> Page {
    let mut acts = vec![
        (5, submit("create_queue 7")),
        (8, Crash(NodeId(3))),
        (9, submit("push 1 42")),
    ];
    acts.extend(wiped.iter().map(|id| (12, Wipe(NodeId(*id)))));
    acts.extend(members(3).into_iter().map(|id| (13, Start(id))));
    in_files(run(40, &acts).concat())
}

fn question(page: &mut Page) -> String {
    format!("{:?}", page.wants(Request::Ask(ConfirmableAction::Recover)))
}

#[test]
fn the_live_cluster_waits_and_then_starts_with_the_best_log() {
    let mut page = after_wipes(&[2, 3]);
    // Node 1 still leads for a moment, and sends its log. But it can commit no admission.
    let text = "Node 1 has the entries up to 6. Node 2 has lost its disk, and has the entries up to 6 again. Node 3 has lost its disk, \
                and has the entries up to 6 again. All nodes will start again with the log of Node 1. Answered operations that only the \
                lost disks had will be gone.";
    let asked = question(&mut page);
    assert!(asked.contains(text), "{asked}");
    page.wants(Request::Confirm(ConfirmableAction::Recover));
    let Some(FileCommand::Prepare { logs, .. }) = page.take_file_commands().pop() else {
        panic!("the logs must be written");
    };
    for (id, log) in logs {
        let log = log.unwrap();
        let found = wal::recover(Identity::new(id, &members(3), Epoch(1)), [&log, &[]]).unwrap();
        assert_eq!((found.log.len(), found.hard_state.voted_for), (6, None));
    }
    page.prepared(Ok(Vec::new()));
    page.hear(ToRecorder::Stopped { boots: Vec::new() });
    let commit = page.take_file_commands().pop();
    assert!(matches!(commit, Some(FileCommand::Commit { to, .. }) if to.previous.is_none()));
    page.committed(Ok(()));
    let runs_all = |message: &FromRecorder| matches!(message, FromRecorder::Resume { nodes, .. } if nodes.iter().all(|node| node.runs));
    assert!(page.take_out().iter().any(runs_all));
}

#[test]
fn a_cluster_that_can_elect_is_not_recovered() {
    let mut page = after_wipes(&[2]);
    let said = page.wants(Request::Confirm(ConfirmableAction::Recover));
    let said = notices(&said);
    assert!(said[0].contains("needs no recovery") && page.take_file_commands().is_empty());
}

#[test]
fn a_branch_recovers_and_its_file_opens() {
    let mut page = after_wipes(&[1, 2]);
    page.look(3_500_000);
    assert!(question(&mut page).contains("with the log of Node 3"));
    page.wants(Request::Confirm(ConfirmableAction::Recover));
    let end = page.look(5_400_000);
    let leads =
        |node: &trace::protocol::ShownNode| node.status.as_ref().is_some_and(|status| status.role == Role::Leader);
    assert!(end.nodes.iter().any(leads));
    let verdict = verdict(&mut page);
    assert!(verdict.unjudged.is_some() && verdict.violation.is_none(), "{verdict:?}");
    assert_eq!(opened_elsewhere(&mut page).hash, end.hash);
}
