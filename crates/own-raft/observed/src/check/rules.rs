//! Checks the rules of figure 2 of the paper. A wrong step often breaks no guarantee, or only much later.
//!
//! A node's threads can send a message long after they have built it, and any answer can be stale. So each check compares terms, and
//! relies on only one order: a message has no effect before it is received.

mod commits;
mod kept_entries;
mod majority;
mod reads;
mod refusals;

use std::collections::{HashMap, HashSet};

use super::findings::finding;
use crate::event::{Event, Kind, Message, MessageKind, Node};
use crate::run::Run;
use crate::verdict::{Guarantee, Judgement, Verdict, WrongStep};

/// Returns the first step that no correct Raft takes. Most rules need a run with all messages.
pub fn wrong_step(run: &Run) -> Option<WrongStep> {
    let mut steps = Vec::new();
    if let Some(voters) = run.evidence.all_messages_of {
        let mut first = 0;
        for events in run.events.split(|event| event.kind == Kind::Reset) {
            if let Some(history) = History::new(run, first, events, voters) {
                let checks = [
                    majority::check,
                    refusals::check,
                    commits::check_counting,
                    commits::check_bound,
                    kept_entries::check,
                    reads::check,
                ];
                steps.extend(checks.iter().filter_map(|check| check(&history)));
            }
            first += events.len() + 1;
        }
        steps.extend(reported_step(run));
    }
    steps.extend(super::check_events(run).into_found().filter_map(as_step));
    steps.into_iter().min_by_key(|step| step.finding.at_us)
}

/// Returns the first wrong step that the tester reports. A failure that is concluded from a node's messages shows that it has lost its term.
fn reported_step(run: &Run) -> Option<WrongStep> {
    run.events.iter().enumerate().find_map(|(position, event)| match &event.kind {
        Kind::Failure(text, _) if event.is_inferred => Some(WrongStep {
            rule: "A node never returns to an earlier term, not even after a restart.".to_owned(),
            text: format!("{} {text}.", run.name(event.node?)),
            finding: finding(run, &[position]),
        }),
        Kind::WrongStep(text, rule) => {
            Some(WrongStep { rule: rule.to_string(), text: text.to_string(), finding: finding(run, &[position]) })
        }
        _ => None,
    })
}

/// Returns the step behind a broken guarantee, if one rule alone keeps that guarantee.
fn as_step(judgement: Judgement) -> Option<WrongStep> {
    let rule = match judgement.guarantee {
        Guarantee::OneVoteATerm => {
            "A node grants its vote only if it has not voted for another node in this term, also before a restart."
        }
        Guarantee::NoVoteForAWorseLog => {
            "A node grants its vote only if the candidate's log is at least as up to date as its own."
        }
        Guarantee::LeaderAppendOnly => {
            "A leader only appends to its log, and refuses the entries of an earlier term's leader."
        }
        Guarantee::LogMatching => {
            "A follower accepts entries only if its log has the previous entry, and stores them unchanged."
        }
        Guarantee::CommitByMajority => "A leader commits an entry only after a majority has stored it.",
        _ => return None,
    };
    let finding = judgement.finding.filter(|_| judgement.verdict == Verdict::Broken)?;
    Some(WrongStep { rule: rule.to_owned(), text: judgement.text, finding })
}

/// The events between two resets, up to the first loss of data.
struct History<'a> {
    run: &'a Run,
    /// The position of the first event in the run.
    first: usize,
    events: &'a [Event],
    voters: usize,
    /// Each sent message with its position, by its sender and its id.
    sent: HashMap<(Node, u64), (usize, &'a Message)>,
}

/// A message that has arrived, as its sender wrote it.
struct Arrival<'a> {
    from: Node,
    sent_at: usize,
    message: &'a Message,
}

impl<'a> History<'a> {
    /// Returns `None` if the lines of a node or a message are missing.
    fn new(run: &'a Run, first: usize, events: &'a [Event], voters: usize) -> Option<History<'a>> {
        let events = events.split(|event| event.kind == Kind::Wipe).next()?;
        let mut history = History { run, first, events, voters, sent: HashMap::new() };
        let mut speakers = HashSet::new();
        for (position, node, event) in history.steps() {
            speakers.insert(node);
            match &event.kind {
                Kind::Send(message) => history.sent.extend(message.id.map(|id| ((node, id), (position, &**message)))),
                Kind::Receive(_) if history.arrival(event).is_none() => return None,
                _ => {}
            }
        }
        (voters > 1 && speakers.len() >= voters).then_some(history)
    }

    /// Returns each event of a node, with its position in the run.
    fn steps(&self) -> impl Iterator<Item = (usize, Node, &'a Event)> + use<'a> {
        (self.first..).zip(self.events).filter_map(|(position, event)| Some((position, event.node?, event)))
    }

    /// Returns the message that an event receives.
    fn arrival(&self, event: &Event) -> Option<Arrival<'a>> {
        let Kind::Receive(received) = &event.kind else {
            return None;
        };
        let (sent_at, message) = *self.sent.get(&(received.peer, received.id?))?;
        Some(Arrival { from: received.peer, sent_at, message })
    }

    /// Returns a wrong step. The first position is that of the step, and the others are evidence.
    fn accuse(&self, rule: &'static str, positions: &[usize], text: String) -> WrongStep {
        WrongStep { rule: rule.to_owned(), text, finding: finding(self.run, positions) }
    }
}

/// Reports whether a message can change the log of its receiver.
fn is_from_leader(message: &Message) -> bool {
    matches!(message.kind, MessageKind::Append | MessageKind::Heartbeat | MessageKind::Snapshot)
}

/// Returns the highest index that a message can store. An unread message can store any.
fn last_index(message: &Message) -> Option<u64> {
    match (message.kind, message.previous) {
        (MessageKind::Append, Some(previous)) => Some(previous.index.saturating_add(message.entry_terms.len() as u64)),
        (MessageKind::Append | MessageKind::Snapshot, _) => Some(u64::MAX),
        _ => None,
    }
}
