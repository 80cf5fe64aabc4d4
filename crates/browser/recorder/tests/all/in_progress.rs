//! Branches continue the calls, changes of the members and transfers that were in progress at their start.

use ftqueue::{Operation, Write};
use netem::LinkSettings;
use node::protocol::AdminRequest;
use page_protocol::{Bookmark, ExportKind, LearnRequest, LessonFile, Request, Shown, ToRecorder};
use raft_core::{Instant, NodeId, Role, Standing};
use sim::World;
use sim::check::Call;
use test_kit::page::{Page, live_run, scenario, shown};
use test_kit::runs::submit;
use trace::ClientEvent;
use trace::UserAction::{self, Crash};

use crate::members::{assert_clean, assert_reopens, configuration, make, transfer};
use crate::rollback::{goes_back, in_files, look};

/// Returns a page that shows the first step of a lesson.
fn lesson(name: &str) -> Page {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/texts/en/lessons");
    let file = LessonFile {
        name: name.to_owned(),
        text: std::fs::read_to_string(format!("{folder}/{name}.txt")).unwrap(),
        ..LessonFile::default()
    };
    let mut page = Page::after(1);
    page.receive(ToRecorder::Learn(LearnRequest::ReduceMotion(true)));
    page.receive(ToRecorder::Learn(LearnRequest::Open(file, Bookmark::default())));
    page.frame();
    page
}

/// Shows the end of the shown branch.
fn end(page: &mut Page) -> Shown {
    shown(&page.wants(Request::LookAt(None))).unwrap()
}

fn leader(shown: &Shown) -> NodeId {
    let running = shown.nodes.iter().filter(|node| node.runs);
    let leaders =
        running.filter_map(|node| Some((node.id, node.status.as_ref().filter(|it| it.role == Role::Leader)?)));
    leaders.max_by_key(|(_, status)| status.term).expect("a node leads").0
}

/// Returns the items in the leader's first queue, sorted.
fn items(shown: &Shown) -> Vec<i64> {
    let node = shown.nodes.iter().find(|node| node.id == leader(shown)).unwrap();
    let mut items = node.queues.queues[0].items.clone();
    items.sort_unstable();
    items
}

/// Checks that the shown branch lists a call once, with its answer, and that it reopens.
#[track_caller]
fn assert_answered(page: &mut Page, call: &str) -> Shown {
    let end = end(page);
    let listed = end.calls.iter().filter(|(text, _)| text.contains(call));
    let answered: Vec<bool> = listed.map(|(_, answered)| answered.is_some()).collect();
    assert_eq!(answered, [true], "{:?}", end.calls);
    assert_clean(page);
    assert_reopens(page, end.at.0);
    end
}

fn crash_beside_a_waiting_push() -> Page {
    let mut page = lesson("206-push-to-three-disks");
    page.act(Crash(NodeId(2)));
    page
}

#[test]
fn a_waiting_push_is_answered_without_a_second_entry() {
    let mut page = crash_beside_a_waiting_push();
    let end = assert_answered(&mut page, "push 1 42");
    assert_eq!(items(&end), [42]);
    let log = format!("{:?}", end.nodes[usize::from(leader(&end).0) - 1].log.entries);
    assert_eq!(log.matches("item: 42").count(), 1, "{log}");
    // The export has one call with its answer, although they lie in different runs.
    let history = page.make_text(ExportKind::History);
    let lines = |kind| history.lines().filter(|line| line.contains(":f :push") && line.contains(kind)).count();
    assert_eq!([":invoke", ":ok"].map(lines), [1, 1], "{history}");
}

fn repair_of_three_groups() -> Page {
    let mut page = lesson("218-three-three-three");
    let cut = |shown: Shown| shown.nodes.into_iter().flat_map(|node| node.cut.into_iter().map(move |to| (node.id, to)));
    // The action starts the branch, and changes nothing.
    for (from, to) in cut(page.act(UserAction::Start(NodeId(1)))) {
        let settings = LinkSettings::default();
        page.receive(ToRecorder::Act(UserAction::SetLink { from, to, settings }));
    }
    page.frame();
    page
}

#[test]
fn a_stuck_push_is_answered_when_the_links_are_repaired() {
    let end = assert_answered(&mut repair_of_three_groups(), "push 1 42");
    assert_eq!(items(&end), [42]);
}

/// Six pushes are more than a branch has clients, so two of them have not begun.
#[test]
fn each_push_takes_effect_once_whenever_a_branch_of_a_branch_crashes_the_leader() {
    let mut page = in_files(live_run(10, &[(3, submit("create_queue 7"))]).concat());
    page.look(800_000);
    for item in 1..=6 {
        page.act(submit(&format!("push 1 {item}")));
    }
    for us in (800_001..880_000).step_by(6_000) {
        page.look_in(1, us);
        page.act(UserAction::Start(NodeId(1)));
        page.look(us + 1_000);
        page.act(Crash(NodeId(1)));
        let end = end(&mut page);
        assert_eq!(items(&end), [1, 2, 3, 4, 5, 6], "{us}");
        assert!(end.calls.iter().all(|(_, answered)| answered.is_some()), "{us}: {:?}", end.calls);
        assert_clean(&mut page);
        assert_reopens(&mut page, end.at.0);
    }
}

/// Runs a cluster until a push has been on its way for a moment. Returns the call.
fn run_until_a_push_waits(world: &mut World<'_>) -> Call {
    let waiting = |world: &World<'_>| {
        let is_push = |call: &&Call| matches!(call.operation, Operation::Write(Write::Push { .. }));
        let is_sent =
            |call: &&Call| call.key.is_some() && call.returned.is_none() && world.now().since(call.at).0 > 2_000;
        world.history().calls().iter().filter(is_push).find(is_sent).cloned()
    };
    world.run_until(Instant(1_000_000), |_| false).unwrap();
    world.run_until(Instant(3_000_000), |world| waiting(world).is_some()).unwrap();
    let call = waiting(world).unwrap();
    world.run_until(world.now(), |_| false).unwrap();
    call
}

/// Returns the page, and the push as the page lists it.
fn crash_during_a_live_push() -> (Page, String) {
    let scenario = scenario(3, 3);
    let mut world = World::new(&scenario).unwrap();
    world.record_inputs();
    let (call, at) = (run_until_a_push_waits(&mut world), world.now());
    world.run_until(Instant(at.0 + 200_000), |_| false).unwrap();
    let mut page = in_files(world.take_segments());
    let (session, sequence) = call.key.unwrap();
    let events = [ClientEvent::Invoked(call.operation.clone()), ClientEvent::Sent(session, sequence)];
    page.receive(ToRecorder::ClientEvents(events.map(|event| (call.at, call.client, event)).into()));
    look(&mut page, at.0);
    let leader = leader(&page.look(at.0));
    page.act(Crash(leader));
    (page, call.operation.to_string())
}

#[test]
fn a_push_of_the_live_cluster_is_answered_by_the_next_leader() {
    let (mut page, push) = crash_during_a_live_push();
    assert_answered(&mut page, &push);
}

#[test]
fn a_push_of_a_simulation_is_answered_by_the_next_leader() {
    let scenario = scenario(3, 3);
    let mut world = World::new(&scenario).unwrap();
    let call = run_until_a_push_waits(&mut world);
    let mut page = Page::new(3, 0);
    page.open("sim.ftq", sim::file::write(&scenario).unwrap());
    let leader = leader(&page.look(world.now().0));
    page.act(Crash(leader));
    assert_answered(&mut page, &call.operation.to_string());
}

/// Makes a request in the past, and crashes a follower before the leader has it.
fn crash_after_a_request(request: UserAction) -> Page {
    let mut page = in_files(live_run(10, &[]).concat());
    page.look(800_000);
    page.act(request);
    page.look(800_001);
    page.act(Crash(NodeId(3)));
    page
}

#[test]
fn a_node_that_was_being_added_becomes_a_voter() {
    let end = assert_answered(&mut crash_after_a_request(make([4], Standing::Voter)), "accepted");
    assert_eq!(configuration(&end), "voters 1 2 3 4");
}

#[test]
fn a_transfer_that_was_requested_takes_place() {
    let end = assert_answered(&mut crash_after_a_request(transfer(2)), "accepted");
    assert_eq!(leader(&end), NodeId(2));
}

fn request_of(action: UserAction) -> AdminRequest {
    let UserAction::Admin(request) = action else { unreachable!() };
    request
}

/// No node has the request yet, so only the page knows of it.
#[test]
fn a_request_of_the_live_cluster_continues_until_it_is_cancelled_also_in_a_file() {
    let mut page = in_files(live_run(10, &[]).concat());
    let added = Some(request_of(make([4], Standing::Voter)));
    for (us, added, waiting) in [(500_000, added, 1), (700_000, None, 0)] {
        let at = Instant(us);
        page.receive(ToRecorder::Requests { at, added, waiting });
    }
    let mut other = Page::new(3, 0);
    other.open("run.ftqr", page.make(ExportKind::File));
    for (mut page, run) in [(page, 0), (other, 1)] {
        for (us, voters) in [(499_999, "voters 1 2 3"), (600_000, "voters 1 2 3 4"), (700_000, "voters 1 2 3")] {
            page.look_in(run, us);
            page.act(Crash(NodeId(3)));
            assert_eq!(configuration(&end(&mut page)), voters, "{us}");
        }
    }
}

#[test]
fn a_transfer_to_any_node_takes_place_once_from_wherever_a_branch_continues_it() {
    let mut page = in_files(live_run(10, &[]).concat());
    page.look(800_000);
    page.act(UserAction::Admin(AdminRequest::TransferLeadership(None)));
    let term = |shown: Shown| shown.nodes[0].status.as_ref().unwrap().term;
    let once = term(end(&mut page));
    for us in [800_001, 803_000, 815_000, 900_000] {
        page.look_in(1, us);
        page.act(UserAction::Start(NodeId(1)));
        assert_eq!(term(end(&mut page)), once, "{us}");
    }
}

#[test]
fn going_on_live_repeats_the_requests_that_were_unanswered() {
    let add = make([4], Standing::Voter);
    for (us, requests) in [(800_002, vec![request_of(add.clone())]), (2_000_000, Vec::new())] {
        let mut page = crash_after_a_request(add.clone());
        assert_eq!(goes_back(&mut page, us).requests, requests, "{us}");
    }
}
