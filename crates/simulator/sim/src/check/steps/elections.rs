//! The rules for terms and votes.

use node::Replica;
use node::protocol::{MessageSummary, NodeEvent};
use raft_core::{Event, LeadershipEvent, NodeId, Role, Rule, View};

use super::messages::Message;
use super::{BrokenRule, Step, forbid, term_at};

/// The rules without which a node takes too few votes for a majority.
pub(super) const MAJORITY_OF_VOTES: &[Rule] = &[
    Rule::FullMajority,
    Rule::ElectByBothMajorities,
    Rule::LearnersDoNotCount,
    Rule::RemovedNodesDoNotCount,
    Rule::ConfigurationAtAppend,
    Rule::ConfigurationFollowsTruncation,
    Rule::ConfigurationInSnapshot,
];

/// Checks that a node stands or leads only in a term that it has started itself (§5.1).
pub(super) fn check_term(step: &Step<'_>) -> Result<(), BrokenRule> {
    let (id, term) = (step.after.id, step.after.term);
    let is_wrong = term > step.before.term
        && matches!(step.after.role, Role::Candidate | Role::Leader)
        && !step.events().any(|event| *event == Event::BecameCandidate { term });
    forbid(is_wrong, &[Rule::NewerTermStepsDown], || format!("{id} learns of {term}, but does not become a follower"))
}

/// Checks that a candidate has stored its own vote before it asks for others (figure 2).
pub(super) fn check_request(step: &Step<'_>, sent: &MessageSummary) -> Result<(), BrokenRule> {
    let MessageSummary::RequestVote { term, .. } = *sent else {
        return Ok(());
    };
    let (id, stored) = (step.after.id, step.after.durable_hard_state);
    let is_wrong = stored.term < term || (stored.term == term && stored.voted_for.is_none());
    forbid(is_wrong, &[Rule::WaitForFsync, Rule::PersistVote], || {
        format!("{id} asks for votes before its own vote is on its disk")
    })
}

/// Checks that a vote or pre-vote goes only to a log that is at least as up to date (§5.4.1).
pub(super) fn check_vote(step: &Step<'_>, request: &Message) -> Result<(), BrokenRule> {
    let grants = |event: &Event| {
        matches!(
            event,
            Event::VoteGranted { .. } | Event::Leadership(LeadershipEvent::PreVoteAnswered { refusal: None, .. })
        )
    };
    if step.events().any(grants) {
        return check_support(step.after, request);
    }
    Ok(())
}

/// Checks the log of a request that a node has granted.
pub(super) fn check_support(voter: &View<'_, Replica>, request: &Message) -> Result<(), BrokenRule> {
    let (MessageSummary::RequestVote { last_log_index, last_log_term, .. }
    | MessageSummary::PreVote { last_log_index, last_log_term, .. }) = request.summary
    else {
        return Ok(());
    };
    let (id, candidate, last) = (voter.id, request.from, voter.last_index());
    let is_older = (Some(last_log_term), last_log_index) < (term_at(voter, last), last);
    // A node that has become leader since has a longer log than at its vote.
    let is_wrong = is_older && voter.role != Role::Leader;
    let rules = &[Rule::CompareLogsBeforeVoting, Rule::CompareTermBeforeLength];
    forbid(is_wrong, rules, || format!("{id} supports {candidate}, whose log is older than its own"))
}

/// Counts the pre-votes of a node, and checks that an election follows only those of a majority (dissertation 9.6).
/// `position` is that of the event to check.
pub(super) fn check_pre_votes(step: &Step<'_>, pre_votes: &mut Vec<NodeId>, position: usize) -> Result<(), BrokenRule> {
    let id = step.after.id;
    match step.events[position].1 {
        NodeEvent::Raft(Event::BecamePreCandidate { .. }) => *pre_votes = vec![id],
        NodeEvent::Raft(Event::Leadership(LeadershipEvent::PreVoteCounted { voter, granted: true, .. })) => {
            pre_votes.push(voter);
            let next = step.events.get(position + 1);
            let stands = matches!(next, Some((_, NodeEvent::Raft(Event::BecameCandidate { .. }))));
            return forbid(stands && !step.are_majority(pre_votes), MAJORITY_OF_VOTES, || {
                format!("{id} starts an election without the pre-votes of a majority")
            });
        }
        _ => {}
    }
    Ok(())
}
