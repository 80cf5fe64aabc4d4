//! Tells a found future in a few lines and a picture.

use std::collections::{BTreeMap, BTreeSet};

use node::node_numbers;
use node::protocol::NodeEvent;
use page_protocol::{FutureLine, Stroke};
use raft_core::{Duration, Event, FollowReason, Instant, NodeId, Term};
use timeline::EventIndex;
use trace::{RunEvent, RunEventKind};

use super::change::Change;
use super::trial::Trial;

/// The most lines about what nodes and clients do. Every change has a line besides.
const EVENT_LINES_MAX: usize = 5;

/// Returns all changes of an exact trial, and its most important events.
pub(super) fn lines(trial: &Trial) -> Vec<FutureLine> {
    let mut narrator = Narrator::default();
    let mut told: Vec<_> = trial.events.iter().filter_map(|event| narrator.tell(event)).collect();
    told.sort_by_key(|(rank, line)| (line.at == trial.now(), *rank, line.at));
    let events = told.split_off(told.len().saturating_sub(EVENT_LINES_MAX));
    let mut lines: Vec<_> = events.into_iter().map(|(_, line)| line).chain(changes(trial)).collect();
    lines.sort_by_key(|line| line.at);
    lines
}

/// Returns a line for each change of a trial.
pub(super) fn changes(trial: &Trial) -> impl Iterator<Item = FutureLine> {
    trial.done.iter().map(|it| FutureLine { at: it.at, term: None, text: describe(&it.change) })
}

/// Draws an exact trial from its first action to its goal. A margin on both sides makes the first and the last roles visible.
pub(super) fn picture(trial: &Trial) -> Vec<Stroke> {
    let start = &trial.ground.start;
    let mut event_index = EventIndex::new(start.members.clone());
    trial.events.iter().for_each(|event| event_index.add_event(event));
    let first = trial.actions.first().map_or(start.fork.from.at, |(at, _)| *at);
    let margin = Duration(trial.now().since(first).0 / 12 + 1);
    let from = Instant(first.0.saturating_sub(margin.0)).max(start.fork.from.at);
    timeline::thumbnail(&event_index, from, trial.now() + margin)
}

/// Returns the first violation up to the end of an exact trial.
pub(super) fn violation(trial: &Trial) -> Option<String> {
    let own = trial.events.iter().find_map(|event| match &event.what {
        RunEventKind::Violated { text } => Some(text),
        _ => None,
    });
    trial.ground.start.violation.as_ref().or(own).cloned()
}

/// The importance of a line, lowest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Vote,
    Detail,
    Turn,
}

#[derive(Default)]
struct Narrator {
    calls: BTreeMap<u16, String>,
    votes: BTreeMap<(NodeId, Term), NodeId>,
}

impl Narrator {
    fn tell(&mut self, event: &RunEvent) -> Option<(Rank, FutureLine)> {
        let (rank, term, text) = match &event.what {
            RunEventKind::Reported { node, event: NodeEvent::Raft(decision) } => {
                let (rank, term, text) = self.tell_decision(*node, decision)?;
                (rank, Some(term), text)
            }
            RunEventKind::Invoked { client, operation, .. } => {
                self.calls.insert(*client, operation.short());
                return None;
            }
            RunEventKind::Returned { client, result, .. } => {
                let operation = self.calls.get(client)?;
                let answer = result.map_or_else(|error| error.to_string(), |answer| answer.to_string());
                (Rank::Turn, None, format!("{operation} is answered: {answer}"))
            }
            _ => return None,
        };
        Some((rank, FutureLine { at: event.at, term, text }))
    }

    fn tell_decision(&mut self, node: NodeId, decision: &Event) -> Option<(Rank, Term, String)> {
        Some(match *decision {
            Event::BecameCandidate { term } => {
                self.votes.insert((node, term), node);
                (Rank::Detail, term, format!("{node} asks for votes in {term}"))
            }
            Event::BecamePreCandidate { term } => (Rank::Vote, term, format!("{node} asks for pre-votes")),
            Event::BecameFollower { term, reason: FollowReason::NoMajority { .. }, .. } => {
                (Rank::Detail, term, format!("{node} steps down: it hears no majority"))
            }
            Event::BecameFollower { term, reason: FollowReason::Removed, .. } => {
                (Rank::Detail, term, format!("{node} steps down: it is no longer a voter"))
            }
            Event::BecameLeader { term, .. } => (Rank::Turn, term, format!("{node} leads {term}")),
            Event::VoteGranted { candidate, term } => match self.votes.insert((node, term), candidate) {
                Some(first) if first != candidate => (
                    Rank::Turn,
                    term,
                    format!("{node} votes for {candidate}, after it voted for {first} in the same term"),
                ),
                _ => (Rank::Vote, term, format!("{node} votes for {candidate}")),
            },
            Event::Truncated { from, our_term, .. } => {
                (Rank::Detail, our_term, format!("{node} drops its log from entry {from} on"))
            }
            Event::SnapshotInstalled { last_included_term, .. } => {
                (Rank::Turn, last_included_term, format!("{node} installs a snapshot"))
            }
            _ => return None,
        })
    }
}

fn describe(change: &Change) -> String {
    match change {
        Change::Crash(node) => format!("{node} crashes"),
        Change::Restart(node) => format!("{node} starts from its disk"),
        Change::Cut(some, others) => match some[..] {
            [node] => format!("{node} is cut off from {}", numbers(others)),
            _ => format!("Nodes {} are cut off from {}", numbers(some), numbers(others)),
        },
        Change::Repair(some, others) if some == others => "All links are repaired".to_owned(),
        Change::Repair(some, others) => match some[..] {
            [node] => format!("{node} reaches {} again", numbers(others)),
            _ => format!("Nodes {} reach {} again", numbers(some), numbers(others)),
        },
        Change::Drop(from, messages) => match messages[..] {
            [(to, _)] => format!("A message from {from} to {to} is dropped"),
            _ => format!("Messages from {from} to {} are dropped", numbers(messages.iter().map(|(to, _)| to))),
        },
        Change::Delay(from, to, by) => {
            format!("Messages from {from} to {} take {} ms longer", numbers(to), by.0 / 1_000)
        }
        Change::EndDelay(from, to, _) => format!("The delay from {from} to {} ends", numbers(to)),
        Change::Call(Some(node), operation) => format!("A client sends {} to {node}", operation.short()),
        Change::Call(None, operation) => format!("A client calls {}", operation.short()),
    }
}

fn numbers<'a>(nodes: impl IntoIterator<Item = &'a NodeId>) -> String {
    node_numbers(nodes.into_iter().copied().collect::<BTreeSet<_>>())
}
