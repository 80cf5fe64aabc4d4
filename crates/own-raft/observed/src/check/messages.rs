//! Checks what follows from a complete list of messages: a node can only have entries that it created or received.

use std::collections::HashMap;

use super::Step;
use super::findings::Findings;
use crate::event::{Event, Kind, MessageKind, Node, Role};
use crate::verdict::Guarantee;

/// A set of nodes, with a bit for each.
type Nodes = u128;

/// The nodes that may have each entry. A node may have refused it, so the true sets can only be smaller.
#[derive(Default)]
pub(super) struct Deliveries {
    /// By the index and the term of the entry.
    holders: HashMap<(u64, u64), Nodes>,
    leaders: HashMap<u64, Nodes>,
    /// The nodes that have received a snapshot, and so may have any entry.
    unbounded: Nodes,
    /// The nodes with lines of their own. Any other may have received and sent anything.
    speakers: Nodes,
    /// The position of each sent append, by its sender and its id.
    sent: HashMap<(Node, u64), usize>,
}

impl Deliveries {
    pub(super) fn new(events: &[Event]) -> Deliveries {
        let speakers = events.iter().filter_map(|event| event.node);
        Deliveries { speakers: speakers.fold(0, |all, node| all | 1 << node.0), ..Deliveries::default() }
    }

    pub(super) fn check(&mut self, step: &Step<'_>, findings: &mut Findings<'_>) {
        let run = findings.run;
        let Some(voters) = run.evidence.all_messages_of else {
            return;
        };
        let (name, bit) = (run.name(step.node), 1 << step.node.0);
        match &step.event.kind {
            Kind::Role(Role::Leader) => *self.leaders.entry(step.event.term.unwrap_or_default()).or_default() |= bit,
            Kind::Receive(message)
                if message.kind == MessageKind::Snapshot || self.speakers & 1 << message.peer.0 == 0 =>
            {
                self.unbounded |= bit
            }
            Kind::Send(message) if !message.entry_terms.is_empty() => {
                self.sent.extend(message.id.map(|id| ((step.node, id), step.position)));
                self.add_holder(&step.event.kind, bit);
            }
            Kind::Receive(message) => {
                if let Some(sent) = message.id.and_then(|id| self.sent.get(&(message.peer, id))) {
                    self.add_holder(&run.events[*sent].kind, bit);
                }
            }
            Kind::Append(append) if !append.entries.is_empty() && !step.state().leads() => {
                let (index, term) = (append.index.saturating_sub(1), append.previous_term.unwrap_or_default());
                if self.holders_of(index, term).is_some_and(|holders| holders & bit == 0) {
                    findings.accuse(Guarantee::LogMatching, None, &[step.position], || {
                        format!("{name} does not check the previous entry: it accepts entries after entry {index} of term {term}, which it has never received.")
                    });
                }
            }
            Kind::Commit(index) if step.state().leads() => {
                let elected = step.lives[step.node.index()].elected;
                let entry = step.state().log.get(index).filter(|(_, seen)| Some(*seen) > elected);
                let Some(holders) = entry.and_then(|(entry, _)| self.holders_of(*index, entry.term?)) else {
                    return;
                };
                if (self.speakers.count_ones() as usize) < voters {
                    return;
                }
                findings.add_check(Guarantee::CommitByMajority);
                let count = (holders | bit).count_ones() as usize;
                if 2 * count <= voters {
                    findings.accuse(Guarantee::CommitByMajority, None, &[step.position], || {
                        format!("{name} commits entry {index} without a majority: at most {count} of {voters} nodes have it.")
                    });
                }
            }
            _ => {}
        }
    }

    fn add_holder(&mut self, sent: &Kind, bit: Nodes) {
        let Kind::Send(message) = sent else { return };
        let Some(previous) = message.previous else { return };
        for (index, term) in (previous.index.saturating_add(1)..u64::MAX).zip(&message.entry_terms) {
            *self.holders.entry((index, *term)).or_default() |= bit;
        }
    }

    /// Returns `None` for an entry that no message had. Many programs begin each log with such an entry, in term 0.
    fn holders_of(&self, index: u64, term: u64) -> Option<Nodes> {
        let holders = self.holders.get(&(index, term)).filter(|_| term > 0)?;
        Some(holders | self.unbounded | self.leaders.get(&term).unwrap_or(&0))
    }
}
