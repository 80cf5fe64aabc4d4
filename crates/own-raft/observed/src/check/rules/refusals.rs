//! Finds votes that are refused without a reason.
//!
//! Of two logs, one is at least as up to date as the other. So two nodes cannot both refuse each other because of their logs.

use std::collections::{HashMap, HashSet};

use super::{History, is_from_leader};
use crate::event::{Kind, MessageKind, Node};
use crate::verdict::WrongStep;

const RULE: &str = "Each new term frees a node's vote, and the node grants it to the first candidate whose log is at least as up to date.";
/// The number of terms in which each of two nodes must have refused the other. One refusal can race with a new candidacy.
const TERMS_MIN: usize = 2;

#[derive(Clone, Default)]
struct Voter {
    /// The highest term in its messages, sent or received.
    term: u64,
    /// The highest term in which its log can have changed.
    log_term: u64,
    /// The position of its first candidacy since it last heard a leader. Before that, it may protect this leader.
    timed_out: Option<usize>,
    /// The term of the latest vote for it, and the number of such votes.
    votes: (u64, usize),
}

pub(super) fn check(history: &History<'_>) -> Option<WrongStep> {
    let voted = terms_with_a_vote(history);
    let mut nodes = vec![Voter::default(); history.run.nodes.len()];
    // By the voter and the candidate: the term of the latest request, and the refusals with their terms and positions.
    let mut asked: HashMap<(Node, Node), Option<u64>> = HashMap::new();
    let mut refusals: HashMap<(Node, Node), Vec<(u64, usize)>> = HashMap::new();
    for (position, node, event) in history.steps() {
        let voter = &mut nodes[node.index()];
        let (message, from) = match (&event.kind, history.arrival(event)) {
            (Kind::Send(message), _) => (&**message, None),
            (_, Some(arrival)) => (arrival.message, Some(arrival.from)),
            (Kind::Start { .. } | Kind::Stop, _) => {
                (voter.log_term, voter.timed_out) = (voter.term, None);
                continue;
            }
            _ => continue,
        };
        let term = message.term.unwrap_or(voter.term);
        voter.term = voter.term.max(term);
        match (message.kind, from) {
            _ if is_from_leader(message) => (voter.log_term, voter.timed_out) = (voter.log_term.max(term), None),
            (MessageKind::RequestVote, Some(from)) => {
                asked.insert((node, from), voter.timed_out.and(message.term));
            }
            (MessageKind::RequestVote, None) if term > voter.log_term => {
                voter.timed_out = voter.timed_out.or(Some(position))
            }
            // A winner can take entries, also if it never sends an append.
            (MessageKind::Vote, Some(_)) if message.is_ok == Some(true) && term >= voter.votes.0 => {
                voter.votes = (term, if term == voter.votes.0 { voter.votes.1 + 1 } else { 1 });
                if 2 * (voter.votes.1 + 1) > history.voters {
                    voter.log_term = voter.log_term.max(term);
                }
            }
            (MessageKind::Vote, None) if message.is_ok == Some(false) => {
                let (pair, other) = ((node, message.peer), message.peer);
                if asked.remove(&pair) != Some(Some(term)) || term < voter.term || voted.contains(&(node, term)) {
                    continue;
                }
                let own = refusals.entry(pair).or_default();
                if own.last().is_none_or(|(last, _)| *last < term) {
                    own.push((term, position));
                }
                let log_term = nodes[node.index()].log_term.max(nodes[other.index()].log_term);
                let latest = |pair: (Node, Node)| {
                    let all = refusals.get(&pair)?.last_chunk::<TERMS_MIN>()?;
                    (all[0].0 > log_term && all[0].1 > nodes[pair.0.index()].timed_out?).then_some(all[TERMS_MIN - 1])
                };
                if let Some((earlier, before)) = latest(pair).and(latest((other, node))) {
                    let (name, other) = (history.run.name(node), history.run.name(other));
                    let text = format!(
                        "{name} refuses its vote to {other} in term {term}, and was itself refused by that node in term {earlier}. Neither has given its vote in that term, and one of their logs must be good enough."
                    );
                    return Some(history.accuse(RULE, &[position, before], text));
                }
            }
            _ => {}
        }
    }
    None
}

/// Returns each node with the terms in which it may have voted. The message that shows this can come after a refusal.
fn terms_with_a_vote(history: &History<'_>) -> HashSet<(Node, u64)> {
    let votes = history.steps().filter_map(|(_, node, event)| match &event.kind {
        Kind::Vote(vote) => Some((vote.voter, vote.term)),
        Kind::Send(message) if message.kind == MessageKind::RequestVote || message.is_ok == Some(true) => {
            Some((node, message.term?))
        }
        _ => None,
    });
    votes.collect()
}
