//! What the parts of a sentence mean at an instant.

use std::ops::RangeInclusive;

use ftqueue::{Command, Operation, Write};
use node::protocol::{MessageId, MessageSummary};
use raft_core::{Feature, LogIndex, NodeId, Payload, Rule, Term};
use trace::UserAction;

use crate::moment::{Counted, Member, Moment};

/// The most items of a queue in a caption. Without a limit, a small file could fill the memory with captions.
const ITEMS_SHOWN_MAX: usize = 40;

/// The meaning of a phrase.
#[derive(Clone, Debug)]
pub(crate) enum Value {
    Truth(bool),
    /// Nodes by ascending id.
    Nodes(Vec<NodeId>),
    Count(RangeInclusive<u64>),
    /// A majority of the voters. Things other than nodes are compared with this number.
    Majority(u64),
    Feature(Feature),
    Rule(Rule),
    Number(u64),
    Numbers(Vec<i64>),
    Entry(WhichEntry),
    Operation(Operation),
    Operations(fn(&Operation) -> bool),
    Event(Counted),
    MessageKind(fn(&MessageSummary) -> bool),
    /// Messages in flight, with their receivers.
    Messages(Vec<(NodeId, MessageId)>),
    Actions(Vec<UserAction>),
    /// The phrase names something that does not exist at this instant, such as the leader during an election.
    Missing,
}

/// Names a log entry.
#[derive(Clone, Debug)]
pub(crate) enum WhichEntry {
    /// The entry at this index, whatever its term.
    At(LogIndex),
    Exactly(LogIndex, Term),
    /// Each entry with this write. A client that retries can cause several.
    With(Write),
}

impl WhichEntry {
    /// Returns the indexes at which a member has the entry. Inside a snapshot, only an index can be recognized.
    pub(crate) fn indexes(&self, member: &Member) -> Vec<LogIndex> {
        let Some(view) = member.view() else { return Vec::new() };
        let (index, is_there) = match *self {
            WhichEntry::At(index) => (index, index > LogIndex::ZERO && index <= view.last_index()),
            WhichEntry::Exactly(index, term) => {
                (index, index < view.snapshot_index() || member.term_at(index) == Some(term))
            }
            WhichEntry::With(ref wanted) => {
                let entries = (view.snapshot_index().0 + 1..).map(LogIndex).zip(view.log);
                let found = entries.filter(
                    |(_, entry)| matches!(&entry.payload, Payload::Command(Command::Write { write, .. }) if write == wanted),
                );
                return found.map(|(index, _)| index).collect();
            }
        };
        Vec::from_iter(is_there.then_some(index))
    }

    /// Reports whether a member has the entry at an index up to `last`.
    pub(crate) fn is_within(&self, member: &Member, last: LogIndex) -> bool {
        self.indexes(member).first().is_some_and(|index| *index <= last)
    }

    /// Returns a member that has the entry, the leader if possible, and the index there.
    pub(crate) fn find(&self, moment: &Moment) -> Option<(NodeId, LogIndex)> {
        let mut members = moment.leader().into_iter().chain(&moment.members);
        members.find_map(|member| Some((member.id, *self.indexes(member).first()?)))
    }

    pub(crate) fn index(&self, moment: &Moment) -> Option<LogIndex> {
        match self {
            WhichEntry::At(index) | WhichEntry::Exactly(index, _) => Some(*index),
            WhichEntry::With(_) => self.find(moment).map(|(_, index)| index),
        }
    }
}

impl Value {
    pub(crate) fn is_true(&self) -> bool {
        matches!(self, Value::Truth(true))
    }

    /// Returns the nodes; none if the value is missing.
    pub(crate) fn nodes(&self) -> &[NodeId] {
        if let Value::Nodes(nodes) = self { nodes } else { &[] }
    }

    /// Returns the first of the nodes.
    pub(crate) fn member<'a>(&self, moment: &Moment<'a>) -> Option<Member<'a>> {
        moment.member(*self.nodes().first()?).copied()
    }

    pub(crate) fn number(&self) -> Option<u64> {
        if let Value::Number(number) = self { Some(*number) } else { None }
    }

    pub(crate) fn numbers(&self) -> Option<&[i64]> {
        if let Value::Numbers(numbers) = self { Some(numbers) } else { None }
    }

    pub(crate) fn entry(&self) -> Option<&WhichEntry> {
        if let Value::Entry(entry) = self { Some(entry) } else { None }
    }

    pub(crate) fn operation(&self) -> Option<Operation> {
        if let Value::Operation(operation) = self { Some(operation.clone()) } else { None }
    }

    pub(crate) fn messages(&self) -> &[(NodeId, MessageId)] {
        if let Value::Messages(messages) = self { messages } else { &[] }
    }

    /// Reports whether a count such as "at least two" includes this number.
    pub(crate) fn admits(&self, number: impl TryInto<u64>) -> bool {
        match (self, number.try_into()) {
            (Value::Count(range), Ok(number)) => range.contains(&number),
            (Value::Majority(least), Ok(number)) => number >= *least,
            _ => false,
        }
    }

    /// Reports whether a count fits these nodes. Only voters count towards a majority.
    pub(crate) fn admits_nodes(&self, moment: &Moment, nodes: &[NodeId]) -> bool {
        match self {
            Value::Majority(_) => moment.configuration().is_majority(|id| nodes.contains(&id)),
            _ => self.admits(nodes.len()),
        }
    }

    pub(crate) fn rule(&self) -> Option<Rule> {
        if let Value::Rule(rule) = self { Some(*rule) } else { None }
    }

    pub(crate) fn feature(&self) -> Option<Feature> {
        if let Value::Feature(feature) = self { Some(*feature) } else { None }
    }

    /// Returns the value as a caption shows it: in numbers only, so that it fits every language.
    pub(crate) fn text(&self, moment: &Moment) -> Option<String> {
        let numbers: Vec<String> = match self {
            Value::Nodes(nodes) => nodes.iter().map(|node| node.0.to_string()).collect(),
            Value::Numbers(numbers) => {
                let shown = numbers.iter().take(ITEMS_SHOWN_MAX).map(i64::to_string);
                shown.chain((numbers.len() > ITEMS_SHOWN_MAX).then(|| "…".to_owned())).collect()
            }
            Value::Number(number) => vec![number.to_string()],
            Value::Entry(entry) => vec![entry.index(moment)?.to_string()],
            _ => return None,
        };
        Some(if numbers.is_empty() { "–".to_owned() } else { numbers.join(", ") })
    }
}
