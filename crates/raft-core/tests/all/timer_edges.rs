//! Edge cases of timers, votes and pre-votes.

use std::assert_matches;

use raft_core::{
    AppendEntriesReply, AppendOutcome, Config, Duration, Event, Feature, IgnoreReason, Input, Instant, LeadershipEvent,
    LogIndex, Message, NodeId, PreVote, PreVoteReply, ReadRound, RequestVote, RequestVoteReply, Role, Term, Timing,
};

use crate::support::node::{Node, config, disk, entry, options, why_ignored};

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

fn vote(term: u64, granted: bool) -> Message<String> {
    Message::RequestVoteReply(RequestVoteReply { term: Term(term), granted })
}

fn request(term: u64) -> Message<String> {
    Message::RequestVote(RequestVote { term: Term(term), last_log_index: LogIndex(1), last_log_term: Term(1) })
}

/// Asks for a pre-vote with a log of one entry, and returns the answer.
fn would_vote(node: &mut Node, term: u64) -> bool {
    let question =
        PreVote { term: Term(term), last_log_index: LogIndex(1), last_log_term: Term(1), asked_at: node.now };
    let messages = node.receive(3, Message::PreVote(question)).messages;
    matches!(
        messages[..],
        [(_, Message::PreVoteReply(PreVoteReply { granted: true, .. }))]
    )
}

/// Returns a follower of Node 2.
fn follower(features: &[Feature]) -> Node {
    let mut node = Node::with(3, &[1], features);
    node.append_of_2(1, (1, 1), Vec::new(), 0);
    node
}

#[test]
fn a_write_of_entries_does_not_restart_the_timer() {
    let mut node = Node::with(3, &[1], &[]);
    node.receive(2, request(2));
    node.disk_held = true;
    node.append_of_2(2, (1, 1), vec![entry(2, "a")], 0);
    let deadline = node.core.deadline();
    node.wait(20);
    node.free_disk();
    assert_eq!(node.core.deadline(), deadline);
}

#[test]
fn an_election_that_waits_for_entries_starts_when_they_are_written() {
    let mut node = follower(&[]);
    node.disk_held = true;
    node.append_of_2(1, (1, 1), vec![entry(1, "a")], 0);
    assert_matches!(node.ticks(1)[..], [Event::ElectionPutOff { .. }]);
    node.wait(20);
    node.free_disk();
    assert_eq!(node.core.deadline(), node.now);
}

#[test]
fn equal_priorities_above_a_node_delay_it_by_one_slot() {
    let mut options = options(&[]);
    options.priorities = vec![(NodeId(2), 90), (NodeId(3), 90)];
    let mut node = Node::booted(config(3), options, disk(&[]));
    for _ in 0..50 {
        node.ticks(1);
        assert!((ms(350)..=ms(500)).contains(&node.core.view().timeout));
    }
}

#[test]
fn the_first_follower_waits_a_moment_after_a_closed_connection() {
    let mut node = follower(&[Feature::PreVote]);
    for _ in 0..50 {
        node.append_of_2(1, (1, 1), Vec::new(), 0);
        node.step(Input::Disconnected(NodeId(2)));
        assert!((ms(3)..=Duration(7_500)).contains(&node.core.view().timeout));
    }
}

#[test]
fn a_closed_connection_leaves_a_timer_alone_that_ends_as_early() {
    let (mut early, mut late) = (follower(&[Feature::PreVote]), follower(&[Feature::PreVote]));
    early.step(Input::Disconnected(NodeId(2)));
    late.now = Instant(late.core.deadline().0 - early.core.view().timeout.0);
    assert_eq!(late.step(Input::Disconnected(NodeId(2))).events, []);
}

#[test]
fn a_slow_answer_stretches_the_running_election_but_an_outage_does_not() {
    for (took, tenths) in [(100, 20), (3_000, 30), (3_001, 10)] {
        let mut node = Node::with(3, &[], &[Feature::StretchTimeouts]);
        node.ticks(1);
        let began = node.now;
        node.wait(took);
        node.receive(2, vote(1, false));
        let view = node.core.view();
        assert_eq!((view.stretch_tenths, view.deadline), (tenths, began + view.timeout));
        let range = ms(15 * u64::from(tenths))..=ms(30 * u64::from(tenths));
        assert!(range.contains(&view.timeout), "{took}: {:?}", view.timeout);
    }
}

#[test]
fn the_factor_falls_once_for_each_calm_period_and_at_once_without_the_extension() {
    let mut node = Node::leader(config(1), options(&[Feature::StretchTimeouts]));
    node.disk_held = true;
    node.propose(1, "a");
    node.wait(100);
    node.free_disk();
    assert_eq!(node.core.view().stretch_tenths, 20);
    node.wait(1_600);
    for ticket in 2..4 {
        node.propose(ticket, "b");
        assert_eq!(node.core.view().stretch_tenths, 17);
    }
    for (features, tenths) in [(&[Feature::StretchTimeouts][..], 17), (&[], 10)] {
        node.core.set_options(options(features));
        assert_eq!(node.core.view().stretch_tenths, tenths);
    }
}

#[test]
fn a_leader_measures_the_silence_of_its_majority_when_that_ends() {
    let (plain, quiet) = (
        &[Feature::StretchTimeouts][..],
        &[Feature::StretchTimeouts, Feature::QuietCommit][..],
    );
    for (features, heartbeats, tenths) in [(plain, 2, 20), (quiet, 2, 10), (quiet, 3, 30)] {
        let timing = Timing { heartbeat: ms(100), ..Timing::default() };
        let mut node = Node::leader(Config { timing, ..config(3) }, options(features));
        node.ticks(heartbeats);
        node.step(Input::Expire);
        assert_eq!(node.core.view().stretch_tenths, 10);
        node.has_all(2);
        node.ticks(1);
        assert_eq!(node.core.view().stretch_tenths, tenths, "{features:?} {heartbeats}");
    }
}

#[test]
fn a_node_waits_again_only_if_it_was_held_up_for_more_than_a_heartbeat() {
    for (late, waits) in [(ms(50), false), (Duration(50_001), true)] {
        let mut node = follower(&[Feature::StretchTimeouts]);
        node.now = node.core.deadline() + late;
        let woke = Event::Leadership(LeadershipEvent::WokeLate { late });
        assert_eq!(node.ticks(1).contains(&woke), waits);
    }
}

#[test]
fn a_leader_is_protected_for_less_than_the_shortest_timeout() {
    let mut node = follower(&[Feature::PreVote]);
    node.now = Instant(149_999);
    assert!(!would_vote(&mut node, 1));
    node.now = Instant(150_000);
    assert!(would_vote(&mut node, 1));
}

#[test]
fn a_pre_vote_needs_a_current_term_and_changes_none() {
    let mut node = Node::with(3, &[1], &[Feature::PreVote]);
    node.receive(2, request(2));
    assert!(!would_vote(&mut node, 1) && would_vote(&mut node, 5));
    assert_eq!(node.core.view().term, Term(2));
}

#[test]
fn answers_count_since_the_node_became_pre_candidate() {
    let mut node = Node::with(3, &[1], &[Feature::PreVote]);
    node.ticks(1);
    let since = node.now;
    node.ticks(1);
    for (asked_at, role) in [(Instant(since.0 - 1), Role::PreCandidate), (since, Role::Candidate)] {
        node.receive(
            2,
            Message::PreVoteReply(PreVoteReply { term: Term(1), granted: true, asked_at }),
        );
        assert_eq!(node.core.view().role, role);
    }
}

#[test]
fn a_pre_candidate_that_votes_stops_asking() {
    let mut node = Node::with(3, &[1], &[Feature::PreVote]);
    node.ticks(1);
    node.receive(2, request(1));
    assert_eq!(node.core.view().role, Role::Follower);
}

#[test]
fn a_vote_erases_no_refusal_of_another_node_and_the_leader_remembers_its_votes() {
    let mut node = Node::with(5, &[], &[]);
    node.ticks(1);
    node.receive(2, vote(1, false));
    node.receive(3, vote(1, true));
    assert_eq!(
        why_ignored(&node.receive(2, vote(1, false))),
        Some(IgnoreReason::Outdated)
    );
    node.receive(5, vote(1, true));
    assert_eq!(node.core.view().votes, [1, 3, 5].map(NodeId));
}

#[test]
fn an_acknowledgement_of_an_earlier_term_is_stale_whatever_it_names() {
    let mut node = Node::with(3, &[1], &[]);
    node.lead(3);
    let outcome = AppendOutcome::Matched { match_index: LogIndex(9) };
    let reply = AppendEntriesReply { term: Term(1), outcome, read_round: ReadRound::NONE };
    let stale = IgnoreReason::StaleTerm { theirs: Term(1), ours: Term(2) };
    assert_eq!(
        why_ignored(&node.receive(2, Message::AppendEntriesReply(reply))),
        Some(stale)
    );
}
