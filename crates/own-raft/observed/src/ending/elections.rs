//! Tells which elections have failed.

use std::collections::BTreeMap;

use super::Statement;
use super::leadership::{Leader, Leadership};
use crate::event::{Kind, Node, Role};
use crate::run::Run;

/// One time that a node has asked for votes.
struct Attempt {
    event: usize,
    is_pre_vote: bool,
    term: Option<u64>,
}

/// Returns a statement for each node that has started elections in vain: since the last leader, or before it if that still leads.
pub(super) fn failed(run: &Run, state: &Leadership<'_>) -> Vec<Statement> {
    let first = state.lost.and(state.last.as_ref()).map_or(state.previous, Leader::event);
    let mut attempts: BTreeMap<Node, Vec<Attempt>> = BTreeMap::new();
    for (position, event) in run.events.iter().enumerate().skip(first) {
        let (Some(node), &Kind::Role(role)) = (event.node, &event.kind) else {
            continue;
        };
        let (own, term) = (attempts.entry(node).or_default(), event.term);
        // This role may continue the last attempt.
        own.pop_if(|last| match role {
            // A student's candidate may print its term before it raises it.
            Role::Leader => {
                last.is_pre_vote
                    || run.evidence.is_guessed
                    || last.term.zip(term).is_none_or(|(stood, led)| stood == led)
            }
            Role::Candidate => last.is_pre_vote || (term.is_some() && last.term == term),
            Role::PreCandidate | Role::Follower => false,
        });
        if let Role::Candidate | Role::PreCandidate = role {
            own.push(Attempt { event: position, is_pre_vote: role == Role::PreCandidate, term });
        }
    }
    let statement = |(node, own): (Node, Vec<Attempt>)| {
        let (name, count, event) = (run.name(node), own.len(), Some(own.last()?.event));
        let terms = || own.iter().filter(|it| !it.is_pre_vote).filter_map(|it| it.term);
        let are_pre_votes = own.iter().all(|it| it.is_pre_vote);
        let text = match (count, terms().min().zip(terms().max())) {
            (1, _) if are_pre_votes => format!("{name} asked for pre-votes once, without a majority."),
            _ if are_pre_votes => format!("{name} asked for pre-votes {count} times, without a majority."),
            (1, Some((term, _))) => format!("{name} started an election in term {term}, and has not won."),
            (1, None) => format!("{name} started one election, and has not won."),
            (_, Some((low, high))) if low < high => {
                format!("{name} started {count} elections without a win, from term {low} to term {high}.")
            }
            _ => format!("{name} started {count} elections without a win."),
        };
        Some(Statement { text, event })
    };
    attempts.into_iter().filter_map(statement).collect()
}
