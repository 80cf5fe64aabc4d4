//! Checks the rules of the extensions in each step. Their harm needs more terms and entries than a complete search can have.

use node::Replica;
use raft_core::{Configuration, Entry, LogIndex, Message, NodeId, Role, View};
use sim::check::Guarantee;

use crate::guarantees::{Before, Log, Violation, Voters, require, set_of};
use crate::step::Content;

/// Checks how a node treats the members in an input that has led from `before` to `view`.
pub(crate) fn check_members(before: &Before, view: &View<'_, Replica>, founders: &[NodeId]) -> Result<(), Violation> {
    let voters = Voters::of(view.configuration);
    let follows_log = voters_in_log(view, founders).is_none_or(|in_log| in_log == voters);
    require(follows_log, Guarantee::MembersFollowLog, || {
        "a node does not use the last configuration of its log".to_owned()
    })?;
    if view.role != Role::Leader {
        return Ok(());
    }

    let has_mandate = before.leads || before.voters.are_majority(set_of(view.votes.iter().copied()));
    require(has_mandate, Guarantee::LedByMandate, || {
        format!("a node leads {} without the votes of each majority", view.term)
    })?;
    let may_stay = voters.has(view.id) || view.commit_index < view.configuration_index;
    require(may_stay, Guarantee::LedByMandate, || "a node still leads, although its removal is committed".to_owned())?;

    let is_configuration = |index: u64| view.entry(LogIndex(index)).and_then(Entry::configuration).is_some();
    let Some(appended) = (before.log.end().0 + 1..=view.last_index().0).rfind(|index| is_configuration(*index)) else {
        return Ok(());
    };
    let has_committed = Log::of(view.snapshot, view.log).term_at(view.commit_index) == Some(view.term);
    require(has_committed, Guarantee::OneChangeAtATime, || {
        "a leader changes the members before it has committed an entry of its term".to_owned()
    })?;
    let is_alone = !(view.commit_index.0 + 1..appended).any(is_configuration);
    require(is_alone, Guarantee::OneChangeAtATime, || {
        "a leader changes the members before the previous change is committed".to_owned()
    })
}

/// Returns the last voters of a log, or `None` if a snapshot without a configuration may hide them. [`check_restart`] covers that.
fn voters_in_log(view: &View<'_, Replica>, founders: &[NodeId]) -> Option<Voters> {
    Some(match (view.log.iter().rev().find_map(Entry::configuration), view.snapshot) {
        (Some(configuration), _) => Voters::of(configuration),
        (None, Some(snapshot)) => Voters::of(&snapshot.contents()?.0?.1),
        (None, None) => Voters::of(&Configuration::of_voters(founders)),
    })
}

/// Checks that a node that restarts with the same log has the same voters.
pub(crate) fn check_restart(before: &Before, view: &View<'_, Replica>) -> Result<(), Violation> {
    let after = Before::of(view);
    require(after.log != before.log || after.voters == before.voters, Guarantee::MembersFollowLog, || {
        "a node restarts with the same log, but other voters".to_owned()
    })
}

/// Checks how a node has handled a request for a pre-vote.
pub(crate) fn check_pre_vote(
    before: &Before,
    view: &View<'_, Replica>,
    sent: &[(NodeId, Content)],
) -> Result<(), Violation> {
    require(view.term == before.term, Guarantee::LeaderStays, || "a request for a pre-vote changes a term".to_owned())?;
    let grants =
        (sent.iter()).any(|(_, (message, _))| matches!(message, Message::PreVoteReply(reply) if reply.granted));
    require(!grants || view.role != Role::Leader, Guarantee::LeaderStays, || {
        format!("the leader of {} grants a pre-vote", view.term)
    })
}
