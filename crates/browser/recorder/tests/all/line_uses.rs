//! The uses of Raft's lines, and the accounts of elections, are compared with the states that the page shows.

use std::collections::BTreeSet;

use node::protocol::Status;
use page_protocol::{ExportKind, FromRecorder, LineUses, Request, Shown, ToRecorder, UsesRequest};
use raft_core::{Duration, Features, Line, NodeId, Role};
use sim::{Scenario, ScenarioOptions};
use test_kit::page::{Page, posted, shown};
use test_kit::runs::with_every_fault;
use timeline::Svg;
use trace::UserAction;

fn send(page: &mut Page, request: UsesRequest) -> Vec<FromRecorder> {
    page.receive(ToRecorder::Do(Request::Uses(request)));
    page.post([]);
    page.frame()
}

fn uses_in(said: Vec<FromRecorder>) -> Option<LineUses> {
    said.into_iter().rev().find_map(|message| match message {
        FromRecorder::Uses(uses) => Some(uses),
        _ => None,
    })
}

fn follow(line: Line) -> UsesRequest {
    UsesRequest::Follow(Some(line.name().to_owned()))
}

fn uses(page: &mut Page, line: Line) -> LineUses {
    uses_in(send(page, follow(line))).unwrap()
}

fn counts(page: &mut Page) -> Vec<u64> {
    Line::ALL.iter().map(|line| uses(page, *line).count).collect()
}

fn visit(page: &mut Page, line: Line, later: bool) -> Shown {
    send(page, follow(line));
    shown(&send(page, UsesRequest::Visit { later })).unwrap_or_else(|| panic!("{}", line.name()))
}

fn status(shown: &Shown, id: NodeId) -> Option<&Status> {
    shown.nodes.iter().find(|node| node.id == id && node.runs)?.status.as_ref()
}

fn with_role(shown: &Shown, role: Role) -> Vec<NodeId> {
    let all = shown.nodes.iter().map(|node| node.id);
    all.filter(|id| status(shown, *id).is_some_and(|status| status.role == role)).collect()
}

/// Reports whether a node's states before and after an instant fit a use of the line.
fn agrees(line: Line, old: &Status, new: &Status) -> bool {
    let had_role = |role| old.role == role || new.role == role;
    match line {
        Line::ElectionTimeout => old.role != Role::Leader && new.deadline > old.deadline,
        Line::StepsDown | Line::ForgetsVote => new.term > old.term && new.role == Role::Follower,
        Line::IsVoteFree | Line::IsUpToDate | Line::RestartsTimer => new.role != Role::Leader,
        Line::VotesNeeded => had_role(Role::Candidate),
        Line::CountsVote | Line::CountsReply | Line::ObeysLeader => new.term.0 > 0,
        Line::ContinuesLog | Line::DropsTail => new.role == Role::Follower && new.leader.is_some(),
        Line::FollowerCommit | Line::KeepsLog => new.role == Role::Follower && new.commit_index > old.commit_index,
        Line::MayReply => new.durable_index >= old.durable_index,
        Line::MatchIndex => new.progress != old.progress,
        _ => had_role(Role::Leader),
    }
}

#[test]
fn every_line_is_used_by_a_run_when_the_state_of_its_node_agrees() {
    let mut unused = BTreeSet::from_iter(Line::ALL.iter().copied());
    for seed in 0..40 {
        let options = ScenarioOptions { flush: Some(Duration::from_millis(2)), ..with_every_fault(5, 10, 20) };
        let mut scenario = Scenario::drawn(seed, options);
        scenario.settings.compact_after = 4;
        let mut page = Page::new(5, 0);
        page.open("faults.ftq", sim::file::write(&scenario).unwrap());
        unused.retain(|&line| {
            if uses(&mut page, line).count == 0 {
                return true;
            }
            let new = visit(&mut page, line, true);
            let nodes = uses(&mut page, line).nodes;
            let old = page.look(new.at.0 - 1);
            assert!(!nodes.is_empty(), "{line:?} has a node");
            for (old, new) in nodes.iter().filter_map(|id| status(&old, *id).zip(status(&new, *id))) {
                assert!(agrees(line, old, new), "{line:?}: {old:?} → {new:?}");
            }
            false
        });
        if unused.is_empty() {
            return;
        }
    }
    panic!("no run used {unused:?}");
}

#[test]
fn visits_go_round_through_a_branch_and_its_past_and_through_its_file() {
    let mut page = Page::after(6);
    let before = uses(&mut page, Line::VotesNeeded).count;
    let leader = with_role(&page.look(4_000_000), Role::Leader)[0];
    page.act(UserAction::Crash(leader));
    let (count, mut other) = (uses(&mut page, Line::VotesNeeded).count, Page::new(5, 0));
    assert!(before > 0 && count > before);
    other.open("run.ftqr", page.make(ExportKind::File));
    assert_eq!(counts(&mut other), counts(&mut page));
    for page in [&mut page, &mut other] {
        page.look(1);
        let forward = (1..=count).chain([1]).map(|position| (true, position));
        for (later, position) in forward.chain([(false, count), (false, count - 1)]) {
            visit(page, Line::VotesNeeded, later);
            let used = uses(page, Line::VotesNeeded);
            assert_eq!((used.position, used.count), (Some(position), count));
        }
        let won = visit(page, Line::VotesNeeded, true);
        assert_eq!(uses(page, Line::VotesNeeded).nodes, with_role(&won, Role::Leader));
        page.look(won.at.0 + 1);
        assert_eq!(uses(page, Line::VotesNeeded).position, None);
    }
    page.look_in(0, 5_000_000);
    assert_eq!(uses(&mut page, Line::VotesNeeded).count, before);
}

#[test]
fn following_a_run_counts_as_reading_it_afterwards_and_nothing_is_read_without_a_line() {
    let mut page = Page::new(3, 0);
    let mut last = uses(&mut page, Line::MatchIndex);
    for (segments, turn) in posted(3, 20).chunks(10).chain([&[][..]; 2]).zip(1..) {
        page.post(segments.to_vec());
        last = uses_in(page.frame_at(f64::from(turn) * 310.0)).unwrap_or(last);
    }
    let mut afterwards = Page::after(20);
    assert_eq!(uses_in(afterwards.frame()), None);
    afterwards.wants(Request::Uses(follow(Line::MatchIndex)));
    assert!(afterwards.work(1));
    afterwards.wants(Request::Uses(UsesRequest::Follow(None)));
    assert!(!afterwards.work(1));
    assert!(last.count > 0);
    assert_eq!(uses(&mut afterwards, Line::MatchIndex), last);
}

fn account(page: &mut Page, at_us: u64) -> String {
    let winner = with_role(&page.look(at_us), Role::Leader)[0];
    let said = page.wants(Request::ExplainElection(Some(winner)));
    let account = said.into_iter().find_map(|message| match message {
        FromRecorder::Election(account) => Some(account.losers.concat().join(" ")),
        _ => None,
    });
    account.unwrap()
}

#[test]
fn an_election_says_why_each_other_node_did_not_win() {
    let mut page = Page::new(5, 4);
    page.post(posted(5, 4));
    let before = page.look(3_000_000);
    let (leader, followers) = (with_role(&before, Role::Leader)[0], with_role(&before, Role::Follower));
    page.act(UserAction::Crash(leader));
    let asked = visit(&mut page, Line::IsUpToDate, true).at;
    let voter = uses(&mut page, Line::IsUpToDate).nodes[0];
    let left = status(&page.look(asked.0 - 1), voter).unwrap().deadline.since(asked);
    let said = account(&mut page, 4_900_000);
    assert!(said.contains(&format!("{leader} had crashed.")), "{said}");
    assert!(said.contains(&format!("{voter} had {} of", left.0.div_ceil(1_000))), "{said}");

    page.look_in(0, 3_000_000);
    // With the extensions, nobody becomes a candidate while the leader lives.
    page.act(UserAction::SetFeatures(Features::NONE));
    page.act(UserAction::FireTimer(followers[0]));
    page.act(UserAction::FireTimer(followers[1]));
    let said = account(&mut page, 4_900_000);
    assert!(said.contains("it needed 3 votes and got") && said.contains("it had voted for itself"), "{said}");
}

#[test]
fn no_lane_says_crashed_before_the_recording_starts() {
    let mut page = Page::new(3, 1);
    page.frame();
    let mut picture = Svg::new(800.0, 300.0);
    page.recording.paint(&mut picture);
    let picture = picture.finish();
    assert!(picture.contains("heartbeats") && !picture.contains("crashed"));
}

#[test]
fn a_transfer_is_no_use_of_the_timeout() {
    let mut page = Page::after(4);
    let follower = with_role(&page.look(3_000_000), Role::Follower)[0];
    let counted = |page: &mut Page| [Line::ElectionTimeout, Line::VotesNeeded].map(|line| uses(page, line).count);
    let [timeouts, counted_votes] = counted(&mut page);
    page.act(crate::members::transfer(follower.0));
    assert!(counted(&mut page)[0] == timeouts && counted(&mut page)[1] > counted_votes);
}

#[test]
fn an_election_names_a_node_that_got_no_pre_votes() {
    let mut page = Page::new(5, 4);
    page.post(posted(5, 4));
    let before = page.look(3_000_000);
    let followers = with_role(&before, Role::Follower);
    page.act(UserAction::FireTimer(followers[0]));
    page.act(crate::members::transfer(followers[1].0));
    let said = account(&mut page, 4_900_000);
    assert!(
        said.contains(&format!("{} asked for pre-votes.", followers[0]))
            && said.contains("it had just heard from the leader"),
        "{said}"
    );
}
