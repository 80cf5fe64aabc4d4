//! Rollbacks of the live cluster, without a browser: the recorder's file commands and its messages for the page.

use std::assert_matches;

use ftqueue::{Answer, Command, Label, Operation, QueueId, Sequence, SessionId, Write};
use netem::LinkSettings;
use node::Epoch;
use node::clock::ClockSetting;
use node::epoch_record::EpochRecord;
use node::protocol::AdminRequest;
use node::record::{Durability, Origin, Step, TapeSegment};
use node::wal::{self, Identity};
use node::{Node, NodeInput};
use page_protocol::{ConfirmableAction, ExportKind, FromRecorder, LIVE, Request, Resumed, RunId, Shown, ToRecorder};
use raft_core::{Instant, LogIndex, NodeId, Payload};
use recorder::FileCommand;
use serde_json::Value;
use sim::{World, file};
use test_kit::page::{Page, notices, posted, scenario, shown};
use test_kit::runs::{members, tape_with};
use trace::tape::{NodeSegment, Tape};
use trace::{ClientEvent, UserAction};

pub(crate) const HOME: &str = "ftqueue/cluster-0-n3";
const CUT: LinkSettings = LinkSettings { cut: true, ..LinkSettings::PERFECT };

/// Returns a page whose cluster has files, and whose Workers have posted these segments.
pub(crate) fn in_files(posted: impl IntoIterator<Item = NodeSegment>) -> Page {
    let mut page = Page::new(3, 6);
    page.recording.set_directory(Some(HOME.to_owned()));
    page.recording.set_epoch_record(Ok(EpochRecord::default()), Vec::new());
    page.post(posted);
    // After three checks, the run starts without the members that have not reported.
    (0..3).for_each(|_| page.judge());
    page.post([]);
    page.recording.take_file_commands();
    page
}

fn after_six_seconds() -> Page {
    in_files(posted(3, 6))
}

/// Returns a segment of a node's first boot.
fn segment(node: u8, segment: TapeSegment) -> NodeSegment {
    let node = NodeId(node);
    NodeSegment { node, boot: 1, segment }
}

fn ended(node: u8, us: u64) -> NodeSegment {
    segment(node, TapeSegment::Ended { at: Instant(us) })
}

fn takes(node: u8, inputs: impl IntoIterator<Item = (u64, NodeInput)>) -> NodeSegment {
    let steps = inputs.into_iter();
    let steps = steps.flat_map(|(us, input)| [Step::Take(Instant(us), input), Step::Flush]);
    segment(node, TapeSegment::Steps(steps.collect()))
}

/// Shows an instant and waits until it counts as complete.
pub(crate) fn look(page: &mut Page, us: u64) {
    page.look(us);
    page.frame_at(5_000.0);
}

/// Records that a client pushed an item and got its answer at once.
fn pushes(page: &mut Page, us: u64, sent: Option<(SessionId, Sequence)>) {
    let (qid, item) = (QueueId(1), 1);
    let asked = ClientEvent::Invoked(Operation::Write(Write::Push { qid, item }));
    let sent = sent.map(|(session, sequence)| ClientEvent::Sent(session, sequence));
    let answered = ClientEvent::Returned(Ok(Answer::Pushed));
    let events = [Some(asked), sent, Some(answered)].into_iter().flatten();
    let events = events.map(|event| (Instant(us), 0, event)).collect();
    page.receive(ToRecorder::ClientEvents(events));
}

/// Returns the question before an action. The person declines.
fn warning(page: &mut Page, action: ConfirmableAction) -> String {
    let said = format!("{:?}", page.wants(Request::Ask(action)));
    page.wants(Request::Decline);
    said
}

/// Confirms a rollback to an instant, and returns the logs that have to be written.
fn prepares(page: &mut Page, us: u64) -> Vec<(NodeId, Option<Vec<u8>>)> {
    look(page, us);
    page.wants(Request::Confirm(ConfirmableAction::GoLive));
    match page.recording.take_file_commands().as_slice() {
        [.., FileCommand::Prepare { logs, home, .. }] if home == HOME => logs.clone(),
        other => panic!("the command must write logs: {other:?}"),
    }
}

/// Reports that all Workers were terminated, in this boot.
fn stopped(page: &mut Page, boot: u32) {
    let boots = members(5).into_iter().map(|id| (id, boot)).collect();
    page.receive(ToRecorder::Stopped { boots });
}

/// The content of [`FromRecorder::Resume`].
pub(crate) struct Resume {
    at: Instant,
    epoch: Epoch,
    pub(crate) nodes: Vec<Resumed>,
    pub(crate) requests: Vec<AdminRequest>,
}

fn resumed(said: Vec<FromRecorder>) -> Option<Resume> {
    said.into_iter().find_map(|message| match message {
        FromRecorder::Resume { at, epoch, nodes, requests } => Some(Resume { at, epoch, nodes, requests }),
        _ => None,
    })
}

/// Terminates the Workers, in this boot, and writes the epoch record.
pub(crate) fn commits(page: &mut Page, boot: u32) -> Resume {
    stopped(page, boot);
    page.committed(Ok(()));
    resumed(page.recording.take_out()).expect("the record is written")
}

/// Rolls the cluster back to an instant, for the first time.
pub(crate) fn goes_back(page: &mut Page, us: u64) -> Resume {
    prepares(page, us);
    page.recording.prepared(Ok(Vec::new()));
    commits(page, 1)
}

pub(crate) fn undoes(page: &mut Page, boot: u32) -> Resume {
    page.wants(Request::Confirm(ConfirmableAction::UndoGoingBack));
    commits(page, boot)
}

pub(crate) fn last_index(id: NodeId, log: &[u8], epoch: Epoch) -> LogIndex {
    let identity = Identity { node: id, members: 3, member_set: node::wal::MemberSet(0b1110), epoch };
    let recovered = wal::recover(identity, [log, &[]]).unwrap_or_else(|damage| panic!("{id}: {damage}"));
    LogIndex(recovered.snapshot_index().0 + recovered.log.len() as u64)
}

/// The page starts only the members that ran.
#[test]
fn every_member_gets_a_log_of_the_new_epoch_also_one_that_is_down() {
    let mut page = after_six_seconds();
    page.post([ended(3, 6_000_000)]);
    let logs = prepares(&mut page, 6_000_000);
    assert_eq!(logs.iter().map(|(id, _)| *id).collect::<Vec<_>>(), members(3));
    for (id, log) in &logs {
        let log = log.as_ref().unwrap();
        assert!(last_index(*id, log, Epoch(1)) > LogIndex(10));
        let ours = Identity { node: *id, members: 3, member_set: node::wal::MemberSet(0b1110), epoch: Epoch(0) };
        assert!(wal::recover(ours, [log, &[]]).is_err(), "a node of the old epoch refuses it");
    }
    assert!(resumed(page.frame()).is_none(), "not before the record");
    page.recording.prepared(Ok(Vec::new()));
    assert_matches!(page.recording.take_out()[..], [.., FromRecorder::Stop { .. }]);
    stopped(&mut page, 1);
    let commands = page.recording.take_file_commands();
    let [FileCommand::Commit { from, to, .. }] = commands[..] else { panic!("{commands:?}") };
    assert_eq!((from.present, to.present, to.previous), (Epoch(0), Epoch(1), Some(Epoch(0))));
    assert!(resumed(page.frame()).is_none(), "not before the record");
    page.committed(Ok(()));
    let Resume { epoch, nodes, .. } = resumed(page.recording.take_out()).unwrap();
    assert_eq!(epoch, Epoch(1));
    let runs: Vec<bool> = nodes.iter().map(|node| node.runs).collect();
    assert_eq!(runs, [true, true, false]);
    for node in nodes.iter().filter(|node| node.runs) {
        assert_eq!(Node::load(&state_of(node)).unwrap().epoch(), Epoch(1));
    }
}

/// Returns the state from which a node continues.
fn state_of(node: &Resumed) -> Vec<u8> {
    node.from.as_ref().unwrap().state.clone().unwrap()
}

#[test]
fn a_rollback_restores_nothing_from_before_a_disk_was_wiped() {
    let mut page = after_six_seconds();
    let at = Instant(6_000_000);
    page.post([ended(3, at.0)]);
    page.receive(ToRecorder::Wiped { node: NodeId(3), at });
    let logs = prepares(&mut page, at.0).into_iter();
    let last: Vec<LogIndex> = logs.map(|(id, log)| last_index(id, &log.unwrap(), Epoch(1))).collect();
    assert!(last[0] > LogIndex(10) && last[1] > LogIndex(10), "{last:?}");
    assert_eq!(last[2], LogIndex::ZERO);
}

/// The disk is full while the logs or the epoch record are written. The live run stays live.
#[test]
fn a_failure_before_the_commit_point_changes_nothing() {
    let mut page = after_six_seconds();
    let full = || "the disk is full".to_owned();
    prepares(&mut page, 3_000_000);
    page.recording.prepared(Err(full()));
    let said = page.recording.take_out();
    assert!(notices(&said)[0].contains("the disk is full"), "{said:?}");
    let is_stop = |message: &FromRecorder| matches!(message, FromRecorder::Stop { .. });
    assert!(!said.iter().any(is_stop), "no Worker is ended");
    prepares(&mut page, 3_000_000);
    page.recording.prepared(Ok(Vec::new()));
    stopped(&mut page, 1);
    page.recording.take_file_commands();
    page.recording.take_out();
    page.committed(Err(full()));
    let said = page.frame();
    let stays = |message: &FromRecorder| matches!(message, FromRecorder::Stays { .. });
    assert!(said.iter().any(stays), "{said:?}");
    assert!(resumed(said).is_none());
    page.wants(Request::LookAt(None));
    assert!(!page.panel_text().contains("Live, before"));
    // The next rollback succeeds. It can use the number of the epoch that was never in force.
    assert_eq!(goes_back(&mut page, 3_000_000).epoch, Epoch(1));
}

/// A member that was down at that instant and runs now gets the contents of its disk at that instant.
#[test]
fn a_member_that_starts_later_keeps_its_disk() {
    let scenario = scenario(3, 6);
    let mut world = World::new(&scenario).unwrap();
    world.record_inputs();
    world.run_until(Instant(6_000_000), |_| false).unwrap();
    let others = world.take_segments().into_iter();
    let mut page = in_files(others.filter(|posted| posted.node != NodeId(3)));
    // It has never run here, so the host copies its log.
    assert!(prepares(&mut page, 4_000_000)[2].1.is_none());
    page.recording.prepared(Err("not now".to_owned()));
    let mut third = Node::load(&world.nodes().nth(2).unwrap().save()).unwrap();
    let log = third.move_to_new_disk();
    let on_disk = last_index(NodeId(3), &log, Epoch(0));
    let origin = Origin::Disk {
        config: Box::new(third.config_for(1, 7)),
        files: [log, Vec::new()],
        durability: Durability::Kept,
    };
    let at = Instant(5_900_000);
    page.post([segment(3, TapeSegment::Began { origin, at })]);
    let logs = prepares(&mut page, 4_000_000);
    let log = logs[2].1.as_ref().expect("what it found is known");
    assert!(on_disk > LogIndex(10));
    assert_eq!(last_index(NodeId(3), log, Epoch(1)), on_disk);
}

/// Members that were down when the branch started keep their disks.
#[test]
fn the_live_cluster_continues_from_a_branch_with_the_disks_of_members_that_are_down() {
    let mut page = after_six_seconds();
    page.post([ended(3, 5_000_000)]);
    look(&mut page, 6_000_000);
    page.act(UserAction::Submit(Operation::Write(Write::CreateQueue { label: Label(99) })));
    page.wants(Request::Confirm(ConfirmableAction::GoLive));
    let commands = page.recording.take_file_commands();
    let [FileCommand::Prepare { logs, .. }] = &commands[..] else { panic!("{commands:?}") };
    let log = logs[2].1.as_ref();
    let log = log.expect("its log is known from the run that the branch leaves");
    assert!(last_index(NodeId(3), log, Epoch(1)) > LogIndex(10));
}

/// No file command names the files of the page's own cluster.
#[test]
fn an_opened_run_starts_a_separate_cluster() {
    let mut page = after_six_seconds();
    page.open("seven.ftq", file::write(&scenario(7, 6)).unwrap());
    page.frame();
    look(&mut page, 3_000_000);
    let told = warning(&mut page, ConfirmableAction::GoLive);
    assert!(told.contains("A second cluster with 7 nodes will start beside your own"), "{told}");
    assert!(page.recording.take_file_commands().is_empty(), "it is said before it is done");
    page.wants(Request::Confirm(ConfirmableAction::GoLive));
    let commands = page.recording.take_file_commands();
    let [FileCommand::Begin { logs, title, .. }] = &commands[..] else { panic!("{commands:?}") };
    assert_eq!((logs.len(), title.as_str()), (7, "seven.ftq"));
    page.recording.begun(Ok("beside-1-n7".to_owned()));
    let open = FromRecorder::Open { cluster: "beside-1-n7".to_owned(), down: Vec::new(), states: None };
    assert!(page.recording.take_out().contains(&open));
}

/// Returns a tape with all these segments.
fn tape(posted: &[NodeSegment]) -> Tape {
    let mut tape = tape_with(&members(3), posted.iter().cloned());
    tape.start_known_members(&mut Vec::new());
    while tape.replay_next(&mut Vec::new()).is_some() {}
    tape
}

/// Returns the nodes that ran at an instant.
fn nodes_at(tape: &Tape, at: Instant) -> Vec<Node> {
    let nodes = tape.cluster_at(at).nodes.into_iter();
    nodes.filter_map(|(_, node)| node).collect()
}

/// Returns the writes in a node's log, each with its index, session and number.
fn writes(node: &Node) -> Vec<(LogIndex, (SessionId, Sequence))> {
    let view = node.view();
    let indexes = (view.snapshot_index().0 + 1..).map(LogIndex);
    let writes = indexes.zip(view.log).filter_map(|(index, entry)| match &entry.payload {
        Payload::Command(Command::Write { session, sequence, .. }) => Some((index, (*session, *sequence))),
        _ => None,
    });
    writes.collect()
}

/// Returns the session and number of the last write that was committed at an instant.
fn written_last(tape: &Tape, at: Instant) -> (SessionId, Sequence) {
    let node = &nodes_at(tape, at)[0];
    let committed = node.view().commit_index;
    let mut writes = writes(node).into_iter();
    writes.rfind(|(index, _)| *index <= committed).unwrap().1
}

/// Returns an instant at which this write is in a log, but no node knows that it is committed.
fn only_in_a_log(tape: &Tape, write: (SessionId, Sequence)) -> u64 {
    let is_only_there = |us: &u64| {
        let nodes = nodes_at(tape, Instant(*us));
        let committed = nodes.iter().map(|node| node.view().commit_index).max().unwrap();
        let mut writes = nodes.iter().flat_map(writes);
        writes.any(|(index, name)| name == write && index > committed)
    };
    (3_000_000..6_000_000).step_by(1_000).find(is_only_there).unwrap()
}

/// An undo restores the epoch before the rollback.
#[test]
fn the_page_says_what_a_rollback_undoes_and_can_undo_it() {
    let posted = posted(3, 6);
    let tape = tape(&posted);
    let mut page = in_files(posted);
    for us in [2_000_000, 5_000_000, 5_500_000] {
        pushes(&mut page, us, None);
    }
    look(&mut page, 4_000_000);
    let text = warning(&mut page, ConfirmableAction::GoLive);
    assert!(text.contains("including 2 operations that were already answered"), "{text}");
    // A write that was in a log at that instant stays, although it was acknowledged later.
    let write = written_last(&tape, Instant(4_000_000));
    pushes(&mut page, 4_010_000, Some(write));
    let text = warning(&mut page, ConfirmableAction::GoLive);
    assert!(
        text.contains("including 2 operations that were already answered") && !text.contains("may be lost"),
        "{text}"
    );
    // Before a node knows that the write is committed, it can be lost.
    look(&mut page, only_in_a_log(&tape, write));
    let text = warning(&mut page, ConfirmableAction::GoLive);
    assert!(
        text.contains("answered. 1 operation was in progress at that moment and answered later. It may be lost."),
        "{text}"
    );
    assert!(page.recording.take_file_commands().is_empty());
    goes_back(&mut page, 4_000_000);
    page.recording.take_file_commands();
    // Time continues from there, so the recorder is not behind.
    let setting = ClockSetting { virtual_now: Instant(4_000_000), ..ClockSetting::starting_at(1.0) };
    page.receive(ToRecorder::Clock(setting));
    page.judge();
    page.frame();
    let told = page.panel_text();
    assert!(told.contains("violation: None") && told.contains("behind_seconds: None"), "{told}");
    // The question before an undo also says what will be lost.
    pushes(&mut page, 4_100_000, None);
    let text = format!("{:?}", page.wants(Request::Ask(ConfirmableAction::UndoGoingBack)));
    assert!(text.contains("including 1 operation that was already answered"), "{text}");
    assert!(text.contains("UndoGoingBack"), "{text}");
    // It includes answers that arrive while the question is open.
    pushes(&mut page, 4_100_000, None);
    let text = format!("{:?}", page.frame());
    assert!(text.contains("including 2 operations that were already answered"), "{text}");
    page.wants(Request::Confirm(ConfirmableAction::UndoGoingBack));
    stopped(&mut page, 1);
    let commands = page.recording.take_file_commands();
    let [FileCommand::Commit { to, .. }] = commands[..] else { panic!("{commands:?}") };
    assert_eq!((to.present, to.last), (Epoch(0), Epoch(1)));
    page.committed(Ok(()));
    let Resume { epoch, nodes, .. } = resumed(page.recording.take_out()).unwrap();
    assert_eq!(epoch, Epoch(0));
    assert!(nodes.iter().all(|node| node.runs && node.from.is_none()), "they start from their disks");
}

/// Rolls the cluster back to 5 s, starts the members from these states, and returns the panel.
fn verdict_after_going_back(state_of: impl Fn(&Resumed) -> Vec<u8>) -> String {
    let mut page = after_six_seconds();
    let step = goes_back(&mut page, 5_000_000);
    for node in &step.nodes {
        let origin = Origin::State(state_of(node));
        page.recording.add_segment(node.id, 2, TapeSegment::Began { origin, at: step.at });
    }
    page.post([]);
    page.judge();
    page.frame();
    page.panel_text()
}

/// The checkers continue across the rollback. If the members start with less than they had at that instant, acknowledged writes are lost.
#[test]
fn earlier_answers_are_checked_against_the_new_epoch() {
    let panel = verdict_after_going_back(state_of);
    assert!(panel.contains("Verdict { unjudged: None, violation: None"), "{panel}");
    let tape = tape(&posted(3, 6));
    let with_less = |node: &Resumed| {
        let mut then = nodes_at(&tape, Instant(2_000_000)).swap_remove(usize::from(node.id.0) - 1);
        then.set_epoch(Epoch(1));
        then.save()
    };
    let panel = verdict_after_going_back(with_less);
    assert!(panel.contains("guarantee: RecoveredWhole"), "{panel}");
}

/// It restores which members ran, which were paused and which links were cut.
#[test]
fn an_undo_restores_the_state_of_the_cluster() {
    let mut page = after_six_seconds();
    let (us, peer) = (6_010_000, NodeId(2));
    page.post([
        takes(1, [(us, NodeInput::SetLink { peer, settings: CUT })]),
        takes(2, [(us, NodeInput::SetPaused(true))]),
        ended(3, us),
    ]);
    goes_back(&mut page, 4_000_000);
    let nodes = undoes(&mut page, 1).nodes.into_iter();
    let stood: Vec<_> = nodes.map(|node| (node.runs, node.paused, node.cut)).collect();
    assert_eq!(stood, [(true, false, vec![peer]), (true, true, vec![]), (false, false, vec![])]);
}

/// A Worker was started just before the rollback, and its inputs are not replayed yet. It still counts as running.
#[test]
fn an_undo_starts_a_member_that_had_just_started() {
    let mut page = after_six_seconds();
    page.post([ended(3, 6_000_000)]);
    let third = nodes_at(&tape(&posted(3, 6)), Instant(6_000_000)).swap_remove(2);
    let (origin, at) = (Origin::State(third.save()), Instant(6_010_000));
    page.recording.add_segment(NodeId(3), 2, TapeSegment::Began { origin, at });
    goes_back(&mut page, 4_000_000);
    assert!(undoes(&mut page, 1).nodes[2].runs);
}

/// Only the receiver knows of such a cut, because its sender does not run. The link is cut at the shown instant, after a rollback to it, and after
/// the undo.
#[test]
fn a_link_that_was_cut_while_its_sender_was_down_stays_cut() {
    let mut page = after_six_seconds();
    let (hears, down) = (NodeId(2), NodeId(3));
    let (us, later) = (6_020_000, 6_040_000);
    let cut = [
        (us, NodeInput::SetLink { peer: down, settings: CUT }),
        (us, NodeInput::SetInbound { peer: down, cut: true }),
        (later, NodeInput::Tick),
    ];
    page.post([ended(3, 6_010_000), takes(1, [(later, NodeInput::Tick)]), takes(2, cut)]);
    let wanted = [vec![], vec![down], vec![hears]];
    let shown = page.look(6_030_000).nodes.into_iter();
    assert_eq!(shown.map(|node| node.cut).collect::<Vec<_>>(), wanted);
    for step in [goes_back(&mut page, 6_030_000), undoes(&mut page, 1)] {
        let cuts: Vec<_> = step.nodes.into_iter().map(|node| node.cut).collect();
        assert_eq!(cuts, wanted, "in {}", step.epoch);
    }
}

/// Saves the shown run as a file, and returns what another page shows of it.
pub(crate) fn opened_elsewhere(page: &mut Page) -> Shown {
    let mut other = Page::new(3, 0);
    other.open("run.ftqr", page.make(ExportKind::File));
    let said = other.frame();
    assert_eq!(notices(&said), Vec::<&str>::new());
    shown(&said).unwrap()
}

/// After a rollback and after its undo, earlier instants are part of the live run and of its files, and their writes count in the next question.
#[test]
fn the_history_before_a_rollback_and_its_undo_stays_available() {
    let mut page = after_six_seconds();
    for us in [2_000_000, 5_000_000, 5_500_000] {
        pushes(&mut page, us, None);
    }
    let before = page.look(3_000_000);
    let step = goes_back(&mut page, 4_000_000);
    goes_on(&mut page, &step.nodes, 2, 4_000_000);
    pushes(&mut page, 4_100_000, None);
    let after = page.look(4_200_000);
    assert_eq!(opened_elsewhere(&mut page).hash, after.hash);
    assert_eq!(page.look(3_000_000).hash, before.hash);
    assert_eq!(opened_elsewhere(&mut page).hash, before.hash);
    page.look(1_000_000);
    let text = warning(&mut page, ConfirmableAction::GoLive);
    assert!(text.contains("including 2 operations that were already answered"), "{text}");
    let goes_on_at = undoes(&mut page, 2).at;
    assert!(goes_on_at >= Instant(6_000_000), "time does not go back there");
    let again = page.look(3_000_000);
    assert_eq!((again.run, again.hash), (LIVE, before.hash));
    assert_eq!(opened_elsewhere(&mut page).hash, before.hash);
    let text = warning(&mut page, ConfirmableAction::GoLive);
    assert!(text.contains("including 2 operations that were already answered"), "{text}");
    // The undone live run is still available.
    page.wants(Request::LookAt(None));
    let stood = page.panel_text();
    assert!(stood.contains("Live, before"), "{stood}");
    // Without the run before, the earliest available instant is shown.
    page.wants(Request::Delete(RunId(1)));
    let first = page.look(3_000_000);
    assert_eq!((first.run, first.at), (LIVE, goes_on_at));
}

/// After two rollbacks, the live run continues from two earlier runs. A person deletes both, the first one first.
#[test]
fn the_live_run_can_be_shown_after_all_earlier_runs_are_deleted() {
    let mut page = after_six_seconds();
    let step = goes_back(&mut page, 4_000_000);
    goes_on(&mut page, &step.nodes, 2, 4_000_000);
    look(&mut page, 4_200_000);
    page.wants(Request::Confirm(ConfirmableAction::GoLive));
    page.recording.prepared(Ok(Vec::new()));
    commits(&mut page, 2);
    page.wants(Request::Delete(RunId(1)));
    page.wants(Request::Show(RunId(2)));
    page.wants(Request::Delete(RunId(2)));
    assert_eq!(page.look(4_300_000).run, LIVE);
}

/// A fault can last across a rollback, an undo or the start of a branch. Its end then has the number of its start, on the timeline and in exports.
#[test]
fn a_fault_that_lasts_across_a_rollback_ends_under_its_own_number() {
    let mut page = after_six_seconds();
    let crash = |page: &mut Page, node: u8, us: u64, begins: bool| {
        page.receive(ToRecorder::Fault {
            at: Instant(us),
            key: format!("crash {node}"),
            text: begins.then(|| format!("Node {node} crashed")),
        });
    };
    let faults = |page: &mut Page| -> Vec<(u64, String, u64)> {
        let lines = page.make_text(ExportKind::JsonLines);
        let lines = lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        let fault = |line: Value| {
            let kind = line["kind"].as_str()?.strip_prefix("fault_")?.to_owned();
            Some((line["at_us"].as_u64()?, kind, line["fault"].as_u64()?))
        };
        lines.filter_map(fault).collect()
    };
    let event = |at: u64, kind: &str, fault: u64| (at, kind.to_owned(), fault);
    crash(&mut page, 3, 3_000_000, true);
    crash(&mut page, 3, 5_000_000, false);
    let began = event(3_000_000, "began", 1);
    // In a branch, the node is crashed once more, and started.
    look(&mut page, 4_000_000);
    page.act(UserAction::Crash(NodeId(3)));
    page.act(UserAction::Start(NodeId(3)));
    let told = faults(&mut page);
    assert_eq!(told[0], began);
    assert_eq!((told[1].1.as_str(), told[1].2), ("ended", 1), "{told:?}");
    assert_eq!((told.len(), told[2].2), (4, told[3].2), "{told:?}");
    page.wants(Request::Show(LIVE));
    prepares(&mut page, 4_000_000);
    page.recording.prepared(Ok(Vec::new()));
    // The page ends all Workers.
    crash(&mut page, 1, 6_000_000, true);
    commits(&mut page, 1);
    crash(&mut page, 3, 4_100_000, false);
    crash(&mut page, 2, 4_200_000, true);
    let told = faults(&mut page);
    let ended = event(4_100_000, "ended", 1);
    assert_eq!(told[..2], [began.clone(), ended], "{told:?}");
    assert!(told.len() == 3 && told[2].2 > 1, "{told:?}");
    undoes(&mut page, 1);
    crash(&mut page, 1, 20_000_000, false);
    let again = [began, event(5_000_000, "ended", 1), event(6_000_000, "began", 2), event(20_000_000, "ended", 2)];
    assert_eq!(faults(&mut page), again);
}

/// The timeline shows the other members at once, after a rollback and after its undo.
#[test]
fn the_run_does_not_wait_for_members_that_stay_down() {
    let mut page = after_six_seconds();
    page.post([ended(3, 6_000_000)]);
    prepares(&mut page, 6_000_000);
    page.recording.prepared(Ok(Vec::new()));
    page.post([ended(1, 6_010_000), ended(2, 6_020_000)]);
    let nodes = commits(&mut page, 1).nodes;
    let leads = |page: &mut Page, us: u64| {
        page.look(us);
        let said = page.wants(Request::Step { later: true });
        said.iter().rev().any(|message| match message {
            FromRecorder::Spoken { text, .. } => text.contains("leads term"),
            _ => false,
        })
    };
    goes_on(&mut page, &nodes, 2, 6_000_000);
    assert!(leads(&mut page, 6_200_000), "after the step");
    // The recorder still knows its disk, so it can be started in a branch.
    let branch = page.act(UserAction::Start(NodeId(3)));
    let last = branch.nodes[2].status.as_ref().map(|status| status.last_index);
    assert!(last > Some(LogIndex(10)), "{last:?}");
    page.wants(Request::Show(LIVE));
    undoes(&mut page, 2);
    goes_on(&mut page, &nodes, 3, 20_000_000);
    assert!(leads(&mut page, 20_200_000), "after the undo");
}

/// Starts the members that ran, in this boot, from their states, and lets a bit more than half a second pass.
fn goes_on(page: &mut Page, nodes: &[Resumed], boot: u32, us: u64) {
    for node in nodes.iter().filter(|node| node.runs) {
        let (origin, at) = (Origin::State(state_of(node)), Instant(us));
        page.recording.add_segment(node.id, boot, TapeSegment::Began { origin, at });
        let goes_on = (us + 600_000, NodeInput::SetPaused(false));
        let passes = takes(node.id.0, [(us + 500_000, NodeInput::Tick), goes_on]);
        page.post([NodeSegment { boot, ..passes }]);
    }
}

/// A branch that starts while the logs are written takes the last place. The rollback still adds the earlier live run.
#[test]
fn one_run_too_many_leaves_no_room_for_others() {
    let mut page = after_six_seconds();
    let branch = |page: &mut Page, position: u64| {
        page.look_in(0, 1_000_000 + position);
        page.act(UserAction::FireTimer(NodeId(1))).run
    };
    for position in 0..30 {
        branch(&mut page, position);
    }
    page.wants(Request::Show(LIVE));
    prepares(&mut page, 3_000_000);
    assert_eq!(branch(&mut page, 30), RunId(31), "with the live run, there are 32");
    page.recording.prepared(Ok(Vec::new()));
    commits(&mut page, 1);
    page.open("run.ftq", file::write(&scenario(3, 6)).unwrap());
    let said = page.frame();
    assert!(notices(&said)[0].contains("more than 32 runs"), "{said:?}");
}

/// Returns a file whose earlier section claims to end at another instant.
fn with_other_junction(file: &[u8], old_us: u64, new_us: u64) -> Vec<u8> {
    const EARLIER: u8 = 7;
    let [old, new] = [old_us, new_us].map(|us| postcard::to_vec(&us).unwrap());
    let (body, mut changed) = (recorder::body_of(file).unwrap(), Vec::new());
    let mut rest = &body[..];
    while let Some((length, after)) = rest.split_first_chunk() {
        let (frame, after) = after.split_at(u32::from_le_bytes(*length) as usize);
        let mut frame = frame.to_vec();
        if frame.first() == Some(&EARLIER) {
            let position = frame.windows(old.len()).rposition(|some| some == old).unwrap();
            frame.splice(position..position + old.len(), new.clone());
        }
        changed.extend((frame.len() as u32).to_le_bytes().into_iter().chain(frame));
        rest = after;
    }
    assert_eq!(changed == body, old_us == new_us);
    recorder::with_head(&changed)
}

#[test]
fn a_file_has_the_run_before_a_rollback_and_opens_even_if_they_do_not_fit_together() {
    let mut page = after_six_seconds();
    let before = page.look(3_000_000);
    let step = goes_back(&mut page, 4_000_000);
    goes_on(&mut page, &step.nodes, 2, 4_000_000);
    page.look(4_200_000);
    let file = page.make(ExportKind::File);
    for us in [4_000_000, 0, 1, 4_100_000, 1 << 40, u64::MAX - 1, u64::MAX] {
        let mut other = Page::new(3, 0);
        other.wants(Request::SendStories(true));
        other.open("run.ftqr", with_other_junction(&file, 4_000_000, us));
        other.frame();
        let shown = other.look(3_000_000);
        assert!(us != 4_000_000 || shown.hash == before.hash);
        other.make(ExportKind::File);
    }
}
