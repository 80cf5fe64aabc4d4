//! The rules for logs, commits and snapshots.

use raft_core::{Event, LogIndex, MembershipEvent, NodeId, Role, Rule};

use super::messages::Message;
use super::{BrokenRule, Step, forbid, term_at};
use crate::check::Voters;

/// The rules without which a leader takes too few copies for a majority.
const MAJORITY_OF_COPIES: &[Rule] = &[
    Rule::FullMajority,
    Rule::CommitByBothMajorities,
    Rule::LearnersDoNotCount,
    Rule::ConfigurationAtAppend,
    Rule::ConfigurationFollowsTruncation,
    Rule::ConfigurationInSnapshot,
];

/// Checks an event that no message is needed to judge.
pub(super) fn check_event(step: &Step<'_>, event: &Event) -> Result<(), BrokenRule> {
    let (id, durable) = (step.after.id, step.after.durable_index);
    match event {
        Event::CommitAdvanced { to, copies, .. } if step.leads() && !copies.is_empty() => {
            check_commit(step, *to, copies)
        }
        Event::PersistStale { .. } => forbid(!step.checker.has_flushed(id, durable), &[Rule::IgnoreLateFsync], || {
            format!("{id} takes entry {durable} for flushed, but its disk has an older one there")
        }),
        Event::Membership(MembershipEvent::ConfigurationAdopted { configuration, .. }) => {
            forbid(Voters::of(configuration).planned.is_empty(), &[Rule::KeepLastVoter], || {
                format!("{id} begins a change that leaves no voter")
            })
        }
        _ => Ok(()),
    }
}

/// Checks a leader's commit: the entry is of its own term (§5.4.2), and on the disks of a majority (§5.3).
fn check_commit(step: &Step<'_>, index: LogIndex, copies: &[NodeId]) -> Result<(), BrokenRule> {
    let (id, term) = (step.after.id, step.after.term);
    if step.before.term != term {
        return Ok(()); // The commit may be of its earlier term.
    }
    let of_term = term_at(step.after, index).unwrap_or(term);
    forbid(of_term != term, &[Rule::CommitOwnTermOnly], || {
        format!("{id} leads {term}, and commits entry {index} of {of_term} by counting its copies")
    })?;
    let is_early = step.after.durable_index < index && copies.contains(&id);
    forbid(is_early, &[Rule::WaitForFsync], || {
        format!("{id} counts its own copy of entry {index} before it is on its disk")
    })?;
    forbid(!step.are_majority(copies), MAJORITY_OF_COPIES, || {
        format!("{id} commits entry {index} without the acknowledgements of a majority")
    })
}

/// Checks what a follower has done with an append or a snapshot. The step begins with this message.
pub(super) fn check_follower(step: &Step<'_>, message: &Message) -> Result<(), BrokenRule> {
    let (after, leader, term) = (step.after, message.from, message.summary.term());
    let (id, Some(last)) = (after.id, message.last()) else {
        return Ok(());
    };
    let refuses = |event: &Event| matches!(event, Event::AppendRefused { .. } | Event::Ignored { .. });
    // A node that waits for its admission drops the message without an event.
    let has_accepted = !step.events().any(refuses) && !step.before.is_rejoining && !after.is_rejoining;
    if after.role != Role::Follower || !has_accepted {
        return Ok(());
    }
    forbid(term < step.before.term, &[Rule::RefuseStaleAppend], || {
        format!("{id} is in {}, but follows {leader} of {term}", after.term)
    })?;
    check_previous_entry(step, message)?;
    step.events().try_for_each(|event| match *event {
        Event::Truncated { from, our_term, .. } => {
            // After a real conflict, the leader's entry takes the place.
            let conflicts = term_at(after, from).map_or(from < after.snapshot_index(), |now| now != our_term);
            forbid(!conflicts, &[Rule::TruncateOnlyOnConflict], || {
                format!("{id} drops entry {from}, which conflicts with no entry of the leader")
            })?;
            forbid(after.last_index() > last, &[Rule::DropTailOnConflict], || {
                format!("{id} replaces entry {from}, but keeps old entries after it")
            })
        }
        Event::CommitAdvanced { to, .. } => forbid(to > last, &[Rule::CommitBoundedByMatch], || {
            format!("{id} commits entry {to}, but this message confirms its log only up to entry {last}")
        }),
        Event::SnapshotInstalled { .. } => {
            forbid(last <= step.before.commit_index, &[Rule::IgnoreOldSnapshot], || {
                format!("{id} installs a snapshot up to entry {last}, which it has already committed")
            })?;
            forbid(after.last_index() > last, &[Rule::DropLogBehindSnapshot], || {
                format!("{id} installs a snapshot up to entry {last}, but keeps entries of a log that contradicts it")
            })
        }
        _ => Ok(()),
    })
}

/// Checks that an accepted append continues the log (§5.3).
fn check_previous_entry(step: &Step<'_>, append: &Message) -> Result<(), BrokenRule> {
    let (Some(index), Some(term)) = (append.previous(), append.previous_term) else {
        return Ok(());
    };
    let fills_gap = |event: &Event| matches!(*event, Event::Appended { first, .. } if first <= index);
    let differs = index >= step.after.snapshot_index() && term_at(step.after, index) != Some(term);
    let rules = &[Rule::CheckPreviousEntry, Rule::CheckPreviousEntryOfHeartbeats];
    forbid(differs || step.events().any(fills_gap), rules, || {
        let id = step.after.id;
        format!("{id} accepts what follows entry {index} of {term}, but lacks this entry")
    })
}
