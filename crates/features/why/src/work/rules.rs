//! Words a decision of a core as the use of a rule: outcome, conditions, and the values in the code.
//!
//! The outcome comes from the event, and the conditions from the state and the message. So a test can hold one against
//! the other.

mod draft;
mod elections;
pub(super) mod others;
pub(super) mod replication;
mod values;

use causes::Topic;
use raft_core::{CommitHold, Difference, Event, FollowReason, LeadershipEvent, MembershipEvent};

use super::transition::Transition;
use crate::messages::RuleUse;

/// Returns the rule behind an event of a transition. Bookkeeping, such as a requested write, has none.
pub(super) fn behind(step: &Transition, event: &Event) -> Option<RuleUse> {
    use {Event as E, LeadershipEvent as L, MembershipEvent as M};
    let rule = match *event {
        E::ElectionTimedOut { timeout } => elections::timeout(step, timeout),
        E::BecamePreCandidate { .. } => elections::pre_candidate(step),
        E::BecameCandidate { term } => elections::candidate(step, term),
        E::VoteGranted { .. } => elections::vote(step, None)?,
        E::VoteRefused { reason, .. } => elections::vote(step, Some(reason))?,
        E::Leadership(L::PreVoteAnswered { refusal, .. }) => elections::vote(step, refusal)?,
        E::VoteCounted { .. } => elections::count(step),
        E::Leadership(L::PreVoteCounted { votes, needed, .. }) => elections::pre_vote_count(step, votes, needed),
        E::BecameFollower { term, leader, reason } => match reason {
            FollowReason::NewerTerm { .. } => elections::newer_term(step, term),
            FollowReason::LeaderAppeared => elections::follow(step, leader?),
            FollowReason::NoMajority { silence } => others::no_contact(step, silence),
            FollowReason::Removed | FollowReason::RemovedEarly => others::members(&step.after),
            FollowReason::Rejoins | FollowReason::SkippedTerm => others::rejoin(&step.after),
            FollowReason::Booted | FollowReason::Voted => return None,
        },
        E::Appended { last, .. } if step.after.view().role == raft_core::Role::Leader => {
            replication::own_entry(step, last)
        }
        E::Appended { .. } | E::AppendRefused { .. } => replication::append(step)?,
        E::Truncated { from, leader_term, .. } => replication::truncation(step, from, leader_term)?,
        E::Matched { follower, match_index } => replication::confirmation(step, follower, match_index)?,
        E::Backtracked { follower, refused, next_index, .. } => replication::retry(step, follower, refused, next_index),
        E::CommitAdvanced { to, ref copies, .. } if copies.is_empty() => replication::learned_commit(step, to)?,
        E::CommitAdvanced { from, to, ref copies } => replication::commit(step, from, to, copies)?,
        E::CommitHeld { index, reason: CommitHold::OlderTerm { .. } } => replication::held_commit(&step.after, index)?,
        E::Applied { first, last } => replication::apply(step, first, last),
        E::SnapshotInstalled { last_included_index, last_included_term, .. } => {
            others::snapshot(step, last_included_index, last_included_term)
        }
        E::ReadConfirmed { round } => others::read(step, round),
        E::Leadership(L::TransferStarted { to, .. }) => others::transfer(step, to),
        E::Leadership(L::TransferFailed(refusal)) => others::failed_transfer(step, refusal),
        E::Membership(M::ConfigurationAdopted { .. }) => others::members(&step.after),
        E::Membership(M::ChangeRefused(refusal)) => others::refused_change(step, refusal),
        _ => return None,
    };
    Some(dated(rule, step))
}

/// Adds the edit that has decided otherwise than Raft in the step of a rule, and lets its questions ask about the
/// instant of that step.
///
/// A count is explained with the answer that has just arrived. Any other
/// value is explained as the node has found it, because the step may change it. A node can take several steps at one
/// instant, though: a term that an earlier one of them has set is not there a microsecond before.
pub(super) fn dated(mut rule: RuleUse, step: &Transition) -> RuleUse {
    if let Some(Difference { line, arguments }) = step.after.first_difference() {
        draft::add_edited(&mut rule, &step.after, *line, arguments);
    }
    let found_at = |question: &str| match question.parse() {
        Ok(Topic::Term(id)) if id == step.id() && step.is_term_new => step.at,
        _ => step.just_before(),
    };
    for check in &mut rule.checks {
        let at = match check.question.parse() {
            Ok(Topic::Role(_) | Topic::Leads(_) | Topic::Committed(..)) => step.at,
            Ok(_) => found_at(&check.question),
            Err(_) => continue,
        };
        check.question = format!("at instant {at}, {}", check.question);
    }
    let values = rule.code.iter_mut().flat_map(|code| &mut code.values);
    for value in values.filter(|value| !value.question.is_empty()) {
        let at = if values::is_found(&value.expression) { found_at(&value.question) } else { step.at };
        value.question = format!("at instant {at}, {}", value.question);
    }
    rule
}
