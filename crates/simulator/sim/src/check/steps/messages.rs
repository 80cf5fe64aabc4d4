//! Remembers messages, because a node that receives one reports only its number.

use std::collections::VecDeque;

use node::Replica;
use node::protocol::{MessageId, MessageSummary};
use raft_core::{LogIndex, NodeId, Role, Rule, Term, View};

use super::{BrokenRule, forbid, term_at};

/// How many of its latest messages are remembered for each node.
const KEPT_MAX: usize = 1024;

/// A sent message.
#[derive(Clone, Copy, Debug)]
pub(super) struct Message {
    pub(super) from: NodeId,
    pub(super) summary: MessageSummary,
    /// For an append, the term of the previous entry, if its sender still showed it.
    pub(super) previous_term: Option<Term>,
}

impl Message {
    pub(super) fn of(summary: MessageSummary, sender: &View<'_, Replica>) -> Message {
        let mut message = Message { from: sender.id, summary, previous_term: None };
        if sender.role == Role::Leader && sender.term == summary.term() {
            message.previous_term = message.previous().and_then(|index| term_at(sender, index));
        }
        message
    }

    /// Returns the index of the entry that an append continues.
    pub(super) fn previous(&self) -> Option<LogIndex> {
        match self.summary {
            MessageSummary::Heartbeat { prev_log_index, .. } => Some(prev_log_index),
            MessageSummary::Append { first, .. } => Some(first.prev()),
            _ => None,
        }
    }

    /// Returns the index up to which a leader's message tells what its log is.
    pub(super) fn last(&self) -> Option<LogIndex> {
        match self.summary {
            MessageSummary::Heartbeat { prev_log_index: last, .. }
            | MessageSummary::Append { last, .. }
            | MessageSummary::Snapshot { last_included_index: last, .. } => Some(last),
            _ => None,
        }
    }
}

/// The latest messages of each node, at the index of its id.
#[derive(Clone, Debug, Default)]
pub(super) struct SentMessages(Vec<Latest>);

/// Messages of one boot with consecutive numbers.
#[derive(Clone, Debug, Default)]
struct Latest {
    boot: u32,
    next_number: u64,
    messages: VecDeque<Message>,
}

impl SentMessages {
    pub(super) fn add(&mut self, id: MessageId, message: Message) {
        let position = usize::from(id.from.0);
        if self.0.len() <= position {
            self.0.resize_with(position + 1, Latest::default);
        }
        let latest = &mut self.0[position];
        if (latest.boot, latest.next_number) != (id.boot, id.number) {
            latest.messages.clear();
        } else if latest.messages.len() == KEPT_MAX {
            latest.messages.pop_front();
        }
        (latest.boot, latest.next_number) = (id.boot, id.number.wrapping_add(1));
        latest.messages.push_back(message);
    }

    pub(super) fn get(&self, id: MessageId) -> Option<Message> {
        let latest = self.0.get(usize::from(id.from.0)).filter(|it| it.boot == id.boot)?;
        let age = usize::try_from(latest.next_number.checked_sub(id.number)?).ok()?;
        latest.messages.get(latest.messages.len().checked_sub(age)?).copied()
    }

    pub(super) fn forget(&mut self, node: NodeId) {
        if let Some(latest) = self.0.get_mut(usize::from(node.0)) {
            latest.messages.clear();
        }
    }
}

/// How much of its log the latest leader has shown to a node.
#[derive(Clone, Copy, Debug)]
pub(super) struct Offers {
    /// The term of that leader, and the highest index in its messages.
    latest: (Term, LogIndex),
    /// The last term in which the node has received a message that is not known.
    unknown_up_to: Term,
}

impl Offers {
    pub(super) fn unknown_up_to(term: Term) -> Offers {
        Offers { latest: (Term(0), LogIndex::ZERO), unknown_up_to: term }
    }

    /// Notes a received message, after which the node is in `term`.
    pub(super) fn note(&mut self, message: Option<&Message>, term: Term) {
        match message {
            None => self.unknown_up_to = self.unknown_up_to.max(term),
            Some(message) => {
                let offer = message.last().map(|last| (message.summary.term(), last));
                self.latest = self.latest.max(offer.unwrap_or_default());
            }
        }
    }

    /// Checks that a node acknowledges only what its leader has shown to it.
    pub(super) fn check_answer(&self, id: NodeId, answer: &MessageSummary) -> Result<(), BrokenRule> {
        let MessageSummary::Matched { term, match_index } = *answer else {
            return Ok(());
        };
        let (of_term, last) = self.latest;
        let is_wrong = term > self.unknown_up_to && term == of_term && match_index > last;
        forbid(is_wrong, &[Rule::AcknowledgeOnlyWhatMatched], || {
            format!("{id} acknowledges entry {match_index}, but has compared its log only up to entry {last}")
        })
    }
}
