//! Runs whose nodes grow in number and whose members change: live, in branches, in files and across rollbacks.

use std::assert_matches;

use netem::LinkSettings;
use node::Epoch;
use node::Node;
use node::clock::{Clock, ClockSetting};
use node::protocol::AdminRequest;
use page_protocol::{ConfirmableAction, ExportKind, FromRecorder, Request, Shown, ToRecorder, Verdict, ViewRequest};
use raft_core::Standing::{self, Learner, Outside, Voter};
use raft_core::{Change, EmptyDisk, Feature, Features, Instant, LogIndex, NodeId, Role, Rule, Rules};
use recorder::{FileCommand, Recorder, ReplayedRun};
use test_kit::page::{Page, live_run, notices, shown, status};
use test_kit::part;
use test_kit::runs::{members, submit};
use trace::UserAction::{self, Admin, Crash, SetFeatures, SetPriority, Start, Wipe};
use trace::tape::NodeSegment;

use crate::rollback::{commits, goes_back, in_files, last_index, look, opened_elsewhere, undoes};

pub(crate) fn make(nodes: impl IntoIterator<Item = u8>, goal: Standing) -> UserAction {
    let goals = nodes.into_iter().map(|id| (NodeId(id), goal)).collect();
    Admin(AdminRequest::ChangeMembers(Change { goals, ..Change::default() }))
}

pub(crate) fn transfer(to: u8) -> UserAction {
    Admin(AdminRequest::TransferLeadership(Some(NodeId(to))))
}

/// Returns four seconds in which two nodes join at 1 s, and the leader is removed at 2.5 s.
fn grown() -> Vec<NodeSegment> {
    live_run(40, &[(10, make([4, 5], Voter)), (25, make([1], Outside))]).concat()
}

/// Returns the configuration of the leader in words.
pub(crate) fn configuration(shown: &Shown) -> String {
    let mut all = shown.nodes.iter().filter_map(|node| node.status.as_ref());
    all.find(|status| status.role == Role::Leader).expect("a node leads").configuration.to_string()
}

pub(crate) fn verdict(page: &mut Page) -> Verdict {
    page.judge();
    page.frame();
    part!(page, Verdict)
}

#[track_caller]
pub(crate) fn assert_clean(page: &mut Page) {
    let verdict = verdict(page);
    assert_eq!((verdict.violation, verdict.unjudged), (None, None));
}

/// Checks that a file and a link give the shown instant again.
#[track_caller]
pub(crate) fn assert_reopens(page: &mut Page, us: u64) {
    let here = page.look(us);
    assert_eq!(opened_elsewhere(page).hash, here.hash, "the file at {us}");
    let mut other = Page::new(3, 0);
    other.open_link(&page.make_text(ExportKind::Link));
    assert_eq!(shown(&other.frame()).unwrap().hash, here.hash, "the link at {us}");
    assert_clean(&mut other);
}

#[test]
fn an_instant_has_the_nodes_that_existed_then() {
    let (mut page, mut small) = (in_files(grown()), in_files(live_run(12, &[]).concat()));
    assert_clean(&mut page);
    assert_eq!(page.look(999_999).hash, small.look(999_999).hash);
    for (us, nodes, voters) in [
        (999_999, 3, "voters 1 2 3"),
        (1_000_000, 5, "voters 1 2 3"),
        (2_000_000, 5, "voters 1 2 3 4 5"),
        (3_500_000, 5, "voters 2 3 4 5"),
    ] {
        let shown = page.look(us);
        assert_eq!((shown.nodes.len(), shown.founders), (nodes, 3));
        assert!(configuration(&shown).starts_with(voters), "{us}");
        assert_reopens(&mut page, us);
    }
    let file = ReplayedRun::of(&page.make(ExportKind::File)).unwrap();
    assert_eq!(file.hash_at(999_999), small.look(999_999).hash);
}

#[test]
fn the_replay_waits_for_a_new_node_and_does_not_judge_without_it() {
    let (early, late): (Vec<_>, Vec<_>) = grown().into_iter().partition(|segment| segment.node != NodeId(5));
    let mut page = in_files(early.clone());
    page.post(late);
    assert_clean(&mut page);
    assert_eq!(page.look(3_500_000).hash, in_files(grown()).look(3_500_000).hash);

    let mut page = in_files(early);
    (0..5).for_each(|_| page.judge());
    page.post([]);
    assert_eq!(configuration(&page.look(2_000_000)), "voters 1 2 3 4 5");
    let file = ReplayedRun::of(&page.make(ExportKind::File)).unwrap();
    for verdict in [verdict(&mut page), file.verdict()] {
        assert_eq!(verdict.violation, None);
        assert!(verdict.unjudged.unwrap().starts_with("Node 5 took part"));
    }
    page.act(submit("create_queue 1"));
    assert_eq!(verdict(&mut page).violation, None);
}

#[test]
fn a_branch_from_any_instant_of_a_change_is_judged_and_finishes_it() {
    let (segments, mut joint) = (grown(), 0);
    for (from, voters) in [(1_000_000, "voters 1 2 3 4 5"), (2_500_000, "voters 2 3 4 5")] {
        let mut page = in_files(segments.clone());
        for us in (from..from + 240_000).step_by(8_000) {
            let is_joint = status(&page.look_in(0, us), 2).configuration.is_joint;
            page.act(Crash(NodeId(if is_joint { 3 } else { 1 })));
            assert_clean(&mut page);
            if is_joint {
                joint += 1;
                assert_eq!(configuration(&page.look(us + 2_000_000)), voters);
                assert_reopens(&mut page, us + 1_000_000);
            }
        }
    }
    assert!(joint >= 2);
}

#[test]
fn a_branch_grows_to_fifteen_nodes_with_links_like_the_others() {
    let mut page = in_files(grown());
    page.look(500_000);
    page.act(Crash(NodeId(3)));
    page.act(SetPriority(NodeId(7), 90));
    assert_eq!(page.act(make(4..=15, Voter)).nodes.len(), 15);
    page.look(2_500_000);
    page.act(Start(NodeId(3)));
    page.receive(ToRecorder::Act(make([16], Voter)));
    assert!(notices(&page.frame())[0].contains("at most 15 nodes"));
    let shown = page.look(3_500_000);
    assert_eq!(status(&shown, 3).configuration.voters().count(), 15);
    assert!(shown.calls[0].0.ends_with("→ accepted"), "{:?}", shown.calls);
    assert_clean(&mut page);
    assert_reopens(&mut page, 3_500_000);
    let nodes = goes_back(&mut page, 3_500_000).nodes;
    assert_eq!(nodes.len(), 15);
    for resumed in nodes {
        let node = Node::load(&resumed.from.unwrap().state.unwrap()).unwrap();
        assert_eq!((node.members(), node.options().priority(NodeId(7))), (&members(3)[..], 90));
        assert_eq!(node.links().filter(|(_, link)| *link == LinkSettings::default()).count(), 14);
    }
}

#[test]
fn a_run_without_features_changes_its_members_once_a_person_allows_it() {
    let mut page = Page::new(3, 0);
    page.open("old.ftqr", include_bytes!("../../../../../tests/released/e68f273/page-run.ftqr").to_vec());
    let old = shown(&page.frame()).unwrap();
    assert_eq!(old.options.features, Features::NONE);
    let new = old.founders + 1;
    page.receive(ToRecorder::Act(make([new], Voter)));
    let said = page.frame();
    assert!(notices(&said)[0].contains("switched off"));
    assert_eq!(shown(&said).unwrap().nodes.len(), old.nodes.len());
    page.look(old.at.0 + 2_000_000);
    page.act(SetFeatures(Features::default()));
    page.act(make([new], Voter));
    let end = page.look(old.at.0 + 4_000_000);
    assert_eq!(status(&end, new.into()).configuration.standing(NodeId(new)), Voter);
    assert_clean(&mut page);
}

#[test]
fn a_wiped_node_rejoins_and_only_voters_count_for_a_lost_majority() {
    let wipes = |ids: &[u8]| {
        let mut acts = vec![(5, make(4..=7, Learner))];
        acts.extend(ids.iter().flat_map(|&id| [(10, Wipe(NodeId(id))), (12, Start(NodeId(id)))]));
        in_files(live_run(25, &acts).concat())
    };
    assert!(verdict(&mut wipes(&[2, 3])).unjudged.is_some());
    let mut page = wipes(&[3, 4, 5, 6]);
    assert_clean(&mut page);
    page.look(1_100_000);
    assert!(status(&page.act(Start(NodeId(3))), 3).is_rejoining);
    for us in (1_200_000..1_320_000).step_by(10_000) {
        page.look_in(0, us);
        page.act(submit("create_queue 1"));
        assert!(!status(&page.look(us + 2_000_000), 3).is_rejoining);
        assert_clean(&mut page);
    }
    page.look_in(0, 0);
    let nodes = goes_back(&mut page, 1_100_000).nodes;
    assert_eq!([1, 2].map(|position| nodes[position].options.empty_disk), [EmptyDisk::New, EmptyDisk::Wiped]);
}

#[test]
fn a_rollback_and_its_undo_change_the_number_of_nodes() {
    let mut page = in_files(grown());
    assert_eq!(goes_back(&mut page, 500_000).nodes.len(), 3);
    assert_eq!(page.look(500_000).nodes.len(), 3);
    assert_eq!(undoes(&mut page, 2).nodes.len(), 5);

    look(&mut page, 2_000_000);
    page.wants(Request::Confirm(ConfirmableAction::GoLive));
    let Some(FileCommand::Prepare { logs, founders, epoch, .. }) = page.recording.take_file_commands().pop() else {
        panic!("logs are written")
    };
    assert_eq!((logs.len(), founders), (5, members(3)));
    for (id, log) in logs {
        assert_eq!(last_index(id, &log.unwrap(), epoch), LogIndex(4));
    }
    page.recording.prepared(Ok(Vec::new()));
    assert_eq!(commits(&mut page, 3).nodes.len(), 5);
    assert_clean(&mut page);
}

#[test]
fn a_separate_cluster_has_the_founders_of_its_run() {
    let mut page = in_files(grown());
    page.look(2_000_000);
    let file = page.make(ExportKind::File);
    page.open("grown.ftqr", file);
    page.wants(Request::Confirm(ConfirmableAction::GoLive));
    let Some(FileCommand::Begin { logs, founders: 3, .. }) = page.recording.take_file_commands().pop() else {
        panic!("it has three founders")
    };
    assert_eq!(last_index(NodeId(5), &logs[4].1, Epoch(1)), LogIndex(4));
    page.recording.begun(Ok("beside-1-n3".to_owned()));
    assert_matches!(page.recording.take_out().pop(), Some(FromRecorder::Open { .. }));
}

#[test]
fn added_nodes_stay_when_their_start_is_dropped() {
    let clock = Clock::new(ClockSetting::starting_at(0.0));
    let mut page = Page(Recorder::keeping(members(3), clock, 400_000));
    for segments in live_run(600, &[(10, make([4], Learner)), (590, make([5], Voter))]) {
        page.post(segments);
    }
    assert!(!notices(&page.wants(Request::LookAt(Some(Instant(2_000_000))))).is_empty());
    assert_eq!(page.look(58_900_000).nodes.len(), 4);
    assert_reopens(&mut page, 58_900_000);
    assert_reopens(&mut page, 59_800_000);
}

#[test]
fn the_same_moves_with_the_rule_repeat_requests_and_options() {
    let features = Features::default().with(Feature::StretchTimeouts, false);
    let acts = [
        (5, UserAction::SetRules(Rules::without(Rule::PersistVote))),
        (7, SetFeatures(features)),
        (8, SetPriority(NodeId(2), 7)),
        (10, make([4], Voter)),
        (20, transfer(4)),
    ];
    let mut page = in_files(live_run(30, &acts).concat());
    let twin = crate::rules::with_all_rules(&mut page, Instant(2_900_000));
    let twin = page.look_in(twin.0, 2_800_000);
    assert_eq!((twin.options.features, twin.options.priority(NodeId(2))), (features, 7));
    assert_eq!((status(&twin, 4).role, twin.calls.len()), (Role::Leader, 2));
}

/// Returns a page with every new kind of mark and stretch.
fn eventful() -> Page {
    let slow = trace::SimulatedFault::SlowDisk(NodeId(3), Some(raft_core::Duration::from_millis(200)));
    let acts = [
        (3, make([4], Voter)),
        (7, make([5], Learner)),
        (10, transfer(2)),
        (13, Wipe(NodeId(3))),
        (14, Start(NodeId(3))),
        (18, make([2], Outside)),
        (22, transfer(1)),
        (24, transfer(5)),
        (25, UserAction::Simulate(slow)),
        (25, make([6], Learner)),
        (29, Crash(NodeId(3))),
        (29, Crash(NodeId(4))),
    ];
    let mut page = Page::new(3, 4);
    page.post(live_run(42, &acts).concat());
    page
}

#[test]
fn marks_explain_themselves_with_reason_and_source() {
    let mut page = eventful();
    for (text, explained) in [
        ("joint configuration", "old voters 1 2 3 and new voters 1 2 3 4 (Raft §6"),
        ("transfers its leadership to Node 2", "it was asked to (dissertation 3.10)"),
        ("Node 2 is elected", "Node 1 transferred its leadership."),
        ("Node 2 is elected", "Node 5 was a learner"),
        ("has caught up", "(added by FTQueue)"),
        ("no longer a voter", "(Raft §6)"),
        ("did not transfer", "Node 5 is not a voter"),
        ("stretches", "a flush took"),
        ("no majority answered", "(dissertation 6.2)"),
        ("PreVote", "(dissertation 9.6)"),
    ] {
        let said = page.wants(Request::View(ViewRequest::Search(text.to_owned())));
        let chosen = format!("{:?}", said.iter().find(|message| matches!(message, FromRecorder::Chosen(_))));
        assert!(chosen.contains(explained) && !chosen.contains("Raft dissertation"), "{text}: {chosen}");
    }
}

#[test]
fn all_exports_have_the_new_nodes_and_roles() {
    let mut page = eventful();
    look(&mut page, 4_000_000);
    page.act(submit("create_queue 1"));
    crate::exports::is_read(&mut page);
    let chrome = page.make_text(ExportKind::Chrome);
    for role in ["pre-candidate", "learner", "rejoining", "outside"] {
        assert!(chrome.contains(&format!("\"{role}, term")), "{role}");
    }
    let svg = page.make_text(ExportKind::Svg);
    assert!(svg.contains(">learner<") && svg.contains(">outside<"));
}

#[test]
fn a_scenario_with_changing_members_opens_and_branches() {
    let options = sim::ScenarioOptions { seconds: Some(6), rate: Some(10), ..sim::ScenarioOptions::default() };
    let scenarios = (0..200).map(|seed| sim::Scenario::drawn(seed, options));
    let mut has_changed = false;
    for scenario in scenarios.filter(|scenario| scenario.settings.spares > 0).take(6) {
        let mut page = Page::new(3, 0);
        page.open("members.ftq", sim::file::write(&scenario).unwrap());
        for us in (1..6).map(|second| second * 1_000_000) {
            let shown = page.look_in(1, us);
            assert_eq!(shown.founders, scenario.settings.nodes - scenario.settings.spares);
            has_changed |= status(&shown, 1).configuration_index > LogIndex::ZERO;
            page.act(make([scenario.settings.nodes + 1], Voter));
            assert_eq!(verdict(&mut page).violation, None, "seed {} at {us}", scenario.settings.seed);
        }
        assert_eq!(page.look(6_000_000).hash, opened_elsewhere(&mut page).hash);
    }
    assert!(has_changed);
}

#[test]
fn the_next_visit_has_a_branch_that_grew() {
    let mut page = in_files(grown());
    page.restore_earlier_runs(Vec::new());
    page.look(2_000_000);
    page.act(make([6], Voter));
    let branch = page.look(3_000_000);
    page.judge();
    page.post([]);
    let Some(FileCommand::Keep { bytes, .. }) = page.recording.take_file_commands().pop() else {
        panic!("the visit is saved")
    };
    let mut next = Page::after(1);
    next.restore_earlier_runs(vec![bytes]);
    next.post([]);
    assert_eq!(next.look_in(2, 3_000_000).hash, branch.hash);
}
