//! Each decision of a node in a cluster whose logs are in memory. The tests of `cluster` recover whole clusters.

use std::assert_matches;

use raft_core::{
    AppendOutcome, Config, Configuration, EmptyDisk, Entry, Feature, IgnoreReason, Input, LogIndex, Message, NodeId,
    Options, Payload, PreVote, Rejoin, RejoinReply, RequestVote, Role, Standing, Term,
};

use crate::support::node::{Node, config, disk, entry, options, why_ignored};

/// The first term of epoch 1.
const LATER: u64 = 1 << 32;

fn knowing(empty_disk: EmptyDisk) -> Options {
    Options { empty_disk, ..options(&[Feature::RejoinAsLearner, Feature::ChangeMembers]) }
}

fn node(members: u8, terms: &[u64]) -> Node {
    Node::booted(config(members), knowing(EmptyDisk::InMemory), disk(terms))
}

/// Returns a request for a vote. `last` is an index and a term.
fn request(term: u64, last: (u64, u64)) -> Message<String> {
    Message::RequestVote(RequestVote {
        term: Term(term),
        last_log_index: LogIndex(last.0),
        last_log_term: Term(last.1),
    })
}

/// Returns the answer of a founder that is in this term, and has so many entries of it.
fn answer(members: u8, term: u64, entries: u64) -> RejoinReply {
    RejoinReply {
        term: Term(term),
        nonce: 0,
        last_log_index: LogIndex(entries),
        last_log_term: Term(if entries == 0 { 0 } else { term }),
        is_rejoining: false,
        configuration: Configuration::of_voters(&config(members).members),
        admitted_at: None,
    }
}

/// Gives a node without data the answers of Nodes 2, 3 and so on, after its first timeout.
fn collect(node: &mut Node, answers: &[RejoinReply]) {
    let Some((_, Message::Rejoin(asked))) = node.step(Input::Tick).messages.pop() else {
        panic!("the node does not ask");
    };
    for (from, answer) in (2..).zip(answers) {
        let reply = RejoinReply { nonce: asked.nonce, ..answer.clone() };
        node.receive(from, Message::RejoinReply(Box::new(reply)));
    }
}

fn is_shut_out(node: &mut Node, message: Message<String>) -> bool {
    why_ignored(&node.receive(2, message)) == Some(IgnoreReason::NotAMember)
}

#[test]
fn a_node_with_entries_enters_a_later_epoch_only_if_it_keeps_them() {
    let with_commit = |empty_disk| {
        let mut node = Node::booted(config(3), knowing(empty_disk), disk(&[1, 1]));
        node.append_of_2(1, (2, 1), Vec::new(), 2);
        node
    };
    let question = PreVote {
        term: Term(LATER),
        last_log_index: LogIndex(0),
        last_log_term: Term(0),
        asked_at: Default::default(),
    };
    for (message, is_ignored) in [
        (request(2, (1, 1)), false),
        (Message::PreVote(question), false),
        (request(LATER, (1, 1)), true),
        (request(LATER, (2, 1)), false),
        (request(LATER, (3, 1)), false),
        (request(LATER, (3, LATER)), true),
        (Message::TimeoutNow { term: Term(LATER) }, true),
    ] {
        assert_eq!(
            is_shut_out(&mut with_commit(EmptyDisk::InMemory), message.clone()),
            is_ignored,
            "{message:?}"
        );
        assert!(!is_shut_out(&mut with_commit(EmptyDisk::Wiped), message));
    }
    let mut follower = with_commit(EmptyDisk::InMemory);
    assert_eq!(why_ignored(&follower.append_of_2(LATER, (2, 1), Vec::new(), 2)), None);
    assert!(is_shut_out(&mut follower, request(2, (2, 1))), "no way leads back");
    assert!(!is_shut_out(
        &mut node(3, &[]),
        Message::TimeoutNow { term: Term(LATER) }
    ));
}

#[test]
fn an_answer_brings_a_higher_term_but_no_later_epoch() {
    use EmptyDisk::{InMemory, Wiped};
    for (empty_disk, theirs, ours) in [(InMemory, 5, 5), (InMemory, LATER, 0), (Wiped, LATER, LATER)] {
        let mut node = Node::booted(config(3), knowing(empty_disk), disk(&[]));
        collect(&mut node, &[answer(3, theirs, 1)]);
        assert_eq!(node.core.view().term, Term(ours));
    }
}

#[test]
fn the_best_copy_is_asked_to_stand_if_a_majority_has_answered_and_cannot_elect() {
    let asked = |members, answers: &[RejoinReply]| {
        let mut node = node(members, &[]);
        collect(&mut node, answers);
        let asks_to_stand = |(_, message): &(_, _)| matches!(message, Message::Rejoin(it) if !it.needs_admission);
        (2..=10).find_map(|timeout| {
            Some((
                timeout,
                node.step(Input::Tick).messages.into_iter().find(asks_to_stand)?.0.0,
            ))
        })
    };
    let copy = || answer(3, 1, 3);
    assert_eq!(asked(3, &[copy()]), Some((10, 2)));
    assert_eq!(asked(3, &[copy(), copy()]), None);
    assert_eq!(asked(5, &[answer(5, 1, 3)]), None);
    for cannot_vote in [RejoinReply { is_rejoining: true, ..answer(3, 1, 2) }, answer(3, 1, 0)] {
        assert_eq!(asked(3, &[copy(), cannot_vote]), Some((10, 2)));
    }
    assert_eq!(asked(3, &[copy(), answer(3, LATER, 1)]), Some((10, 3)));
    let mut with_learner = copy();
    (
        with_learner.configuration.members[1].is_voter,
        with_learner.configuration.members[1].goal,
    ) = (false, Standing::Learner);
    assert_eq!(asked(3, &[with_learner.clone(), with_learner]), Some((10, 3)));
}

#[test]
fn only_a_majority_without_entries_starts_an_empty_cluster() {
    for (answers, starts) in [(&[answer(3, 0, 0)][..], true), (&[], false)] {
        let mut node = node(3, &[]);
        collect(&mut node, answers);
        node.ticks(9);
        assert_eq!(node.core.view().is_rejoining, !starts);
    }
}

/// Asks a node to stand for a recovery, and returns its term afterwards.
fn term_when_asked(node: &mut Node, term: u64) -> u64 {
    node.receive(
        3,
        Message::Rejoin(Rejoin { term: Term(term), nonce: 1, needs_admission: false }),
    );
    node.core.view().term.0
}

#[test]
fn a_member_with_entries_and_without_a_leader_stands_once_in_a_new_epoch() {
    let mut copy = node(3, &[1]);
    copy.receive(
        3,
        Message::Rejoin(Rejoin { term: Term(0), nonce: 1, needs_admission: true }),
    );
    assert_eq!(term_when_asked(&mut copy, u64::MAX - 1), 1, "no epoch is left");
    copy.ticks(1);
    assert_eq!([(); 2].map(|()| term_when_asked(&mut copy, 0)), [LATER + 1; 2]);

    let mut voter = node(3, &[1]);
    voter.receive(2, request(LATER, (1, 1)));
    assert_eq!(term_when_asked(&mut voter, 0), 2 * LATER + 1);

    let mut led = node(3, &[1]);
    led.append_of_2(1, (1, 1), Vec::new(), 0);
    let stranger = Node::booted(
        Config { id: NodeId(4), ..config(3) },
        knowing(EmptyDisk::InMemory),
        disk(&[1]),
    );
    assert_eq!(
        [led, stranger, node(3, &[])].map(|mut node| term_when_asked(&mut node, 0)),
        [1, 1, 0]
    );
}

#[test]
fn a_node_without_data_votes_only_for_the_best_log_that_founds_an_epoch() {
    let votes = |empty_disk, last| {
        let mut node = Node::booted(config(3), knowing(empty_disk), disk(&[]));
        collect(&mut node, &[answer(3, 1, 3)]);
        node.receive(2, request(LATER + 1, last));
        node.core.view().voted_for.is_some()
    };
    let ends = [(3, 1), (2, 1), (0, 0), (4, LATER)];
    assert_eq!(
        ends.map(|last| votes(EmptyDisk::InMemory, last)),
        [true, false, false, false]
    );
    assert!(!votes(EmptyDisk::Wiped, (3, 1)));
    let mut alone = node(3, &[]);
    alone.receive(2, request(LATER + 1, (0, 0)));
    assert_eq!(alone.core.view().voted_for, None);
}

#[test]
fn after_such_a_vote_a_node_needs_no_admission() {
    let mut node = node(3, &[]);
    node.receive(2, request(LATER + 1, (1, 1)));
    let messages = node
        .append_of_2(LATER + 1, (0, 0), vec![entry(1, "a"), entry(LATER + 1, "b")], 0)
        .messages;
    let matched = AppendOutcome::Matched { match_index: LogIndex(2) };
    assert!(
        matches!(&messages[..], [(_, Message::AppendEntriesReply(it))] if it.outcome == matched),
        "{messages:?}"
    );
}

#[test]
fn a_learner_shows_its_copy_and_leads_until_the_voters_have_it() {
    let mut configuration = Configuration::of_voters(&config(3).members);
    (configuration.members[0].is_voter, configuration.members[0].goal) = (false, Standing::Learner);
    let mut disk = disk(&[1]);
    disk.log
        .push(Entry { term: Term(1), payload: Payload::Configuration(Box::new(configuration)) });
    let mut learner = Node::booted(config(3), knowing(EmptyDisk::InMemory), disk);
    learner.append_of_2(1, (2, 1), Vec::new(), 2);
    let shown = learner.step(Input::Tick).messages;
    assert_matches!(
        shown[..],
        [(NodeId(2), Message::PreVote(_)), (NodeId(3), Message::PreVote(_))]
    );

    let term = Term(term_when_asked(&mut learner, 0));
    for voter in [2, 3] {
        learner.receive(
            voter,
            Message::RequestVoteReply(raft_core::RequestVoteReply { term, granted: true }),
        );
    }
    for (voter, role) in [(2, Role::Leader), (3, Role::Follower)] {
        learner.has_all(voter);
        assert_eq!(learner.core.view().role, role);
    }
}
