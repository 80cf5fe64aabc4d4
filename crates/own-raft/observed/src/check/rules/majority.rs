//! Checks that each leader has received the votes of a majority.

use std::collections::{HashMap, HashSet};

use super::History;
use crate::event::{Kind, MessageKind, Node, Role};
use crate::verdict::WrongStep;

const RULE: &str = "A node leads a term only after a majority of all nodes has voted for it in this term.";

pub(super) fn check(history: &History<'_>) -> Option<WrongStep> {
    // Without one readable vote, any message may be a vote.
    history.steps().find(|(.., event)| matches!(&event.kind, Kind::Vote(vote) if vote.voter != vote.candidate))?;
    // The highest term in which a candidate's request has reached a voter.
    let mut asked: HashMap<(Node, Node), u64> = HashMap::new();
    // The term of the vote that a node is about to send, and of each sent message that may be a vote.
    let (mut decided, mut grants) = (HashMap::new(), HashMap::new());
    // The voters of each candidate in each term, with the positions of their votes.
    let mut votes: HashMap<(Node, u64), Vec<(Node, usize)>> = HashMap::new();
    let (mut stood, mut unread) = (HashSet::new(), HashSet::new());
    let mut checked = HashSet::new();
    for (position, node, event) in history.steps() {
        if let Some(arrival) = history.arrival(event) {
            if let (MessageKind::RequestVote, Some(term)) = (arrival.message.kind, arrival.message.term) {
                let highest = asked.entry((arrival.from, node)).or_default();
                *highest = term.max(*highest);
            } else if let Some(term) = grants.get(&arrival.sent_at).filter(|_| arrival.from != node) {
                votes.entry((node, *term)).or_default().push((arrival.from, arrival.sent_at));
            }
        }
        match (&event.kind, event.term) {
            (Kind::Vote(vote), _) => drop(decided.insert((vote.voter, vote.candidate), vote.term)),
            (Kind::Send(message), _) => match (message.kind, message.is_ok) {
                (MessageKind::RequestVote, _) => stood.extend(message.term.map(|term| (node, term))),
                (MessageKind::Other | MessageKind::Snapshot, _) if message.term.is_none() => unread.extend([node]),
                (_, Some(true)) => {
                    let term = decided.remove(&(node, message.peer));
                    // An answer whose request is uncertain can be a vote in the latest election.
                    let term = term.or(asked.get(&(message.peer, node)).copied());
                    grants.extend(term.map(|term| (position, term)));
                }
                _ => {}
            },
            (Kind::Role(Role::Leader), Some(term)) if checked.insert((node, term)) => {
                // A first leader can be appointed, and an unread message can be a request for votes.
                let is_readable = stood.contains(&(node, term)) || term > 1 && !unread.contains(&node);
                let votes = votes.remove(&(node, term)).unwrap_or_default();
                if is_readable && let Some(mut step) = count(history, position, node, term, &votes) {
                    if !stood.contains(&(node, term)) {
                        step.text += " It has started no election in this term, so it may be a deposed leader that goes on sending.";
                    }
                    return Some(step);
                }
            }
            _ => {}
        }
    }
    None
}

fn count(
    history: &History<'_>,
    position: usize,
    leader: Node,
    term: u64,
    votes: &[(Node, usize)],
) -> Option<WrongStep> {
    let (mut distinct, mut repeated) = (HashSet::from([leader]), None);
    for (voter, _) in votes {
        if !distinct.insert(*voter) {
            repeated = Some(history.run.name(*voter));
        }
    }
    let (name, count, voters) = (history.run.name(leader), distinct.len(), history.voters);
    if 2 * count > voters {
        return None;
    }
    let mut text =
        format!("{name} acts as the leader of term {term} with at most {count} of {voters} votes, its own included.");
    if let Some(voter) = repeated {
        text += &format!(" The vote of {voter} has arrived twice, and counts only once.");
    }
    let positions: Vec<usize> = [position].into_iter().chain(votes.iter().map(|(_, at)| *at).take(3)).collect();
    Some(history.accuse(RULE, &positions, text))
}
