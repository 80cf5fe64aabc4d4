//! Finds the harm that nodes do to each other: two leaders of one term, or two different entries committed at one index.
//!
//! An edited run has this check in place of the [`Checker`](super::Checker). That would end the run at the first broken promise, such as a
//! commit without a majority, although an edit can break such a promise for ever without harm.

use std::collections::BTreeMap;

use ftqueue::Command;
use node::Replica;
use node::protocol::NodeEvent;
use raft_core::{Entry, Event, Instant, LogIndex, NodeId, Payload, Role, Term, View};

use super::{Guarantee, HistoryChecker, Violation};

/// The leaders and the commits of a run that began with empty disks.
#[derive(Clone, Debug, Default)]
pub(crate) struct Conflicts {
    leaders: BTreeMap<Term, NodeId>,
    /// From index 1 on: the node that has committed an entry there first, and this entry.
    committed: Vec<(NodeId, Entry<Command>)>,
}

impl Conflicts {
    /// Returns the number of terms that had a leader.
    pub(crate) fn elections(&self) -> u64 {
        self.leaders.len() as u64
    }

    /// Checks a node after a step, and passes each command that is committed for the first time to the checker of the answers.
    pub(crate) fn check_step(
        &mut self,
        at: Instant,
        (view, events): (&View<'_, Replica>, &[(Instant, NodeEvent)]),
        answers: &mut HistoryChecker,
    ) -> Result<(), Violation> {
        let (id, term) = (view.id, view.term);
        if view.role == Role::Leader {
            let first = *self.leaders.entry(term).or_insert(id);
            if first != id {
                let detail = format!("{first} and {id} both lead {term}");
                return Err(Violation::new(Guarantee::ElectionSafety, at, Some(id), detail));
            }
        }
        for (_, event) in events {
            let NodeEvent::Raft(Event::CommitAdvanced { from, to, .. }) = event else {
                continue;
            };
            for index in (from.0 + 1..=to.0).map(LogIndex) {
                if let Some(entry) = view.entry(index) {
                    self.check_commit(at, (id, index, entry), answers)?;
                }
            }
        }
        Ok(())
    }

    fn check_commit(
        &mut self,
        at: Instant,
        (id, index, entry): (NodeId, LogIndex, &Entry<Command>),
        answers: &mut HistoryChecker,
    ) -> Result<(), Violation> {
        let position = index.0 as usize - 1;
        if let Some((first, _)) = self.committed.get(position).filter(|(_, known)| known != entry) {
            let detail = if *first == id {
                format!("{id} has committed two different entries at index {index}")
            } else {
                format!("{first} and {id} have committed different entries at index {index}")
            };
            return Err(Violation::new(Guarantee::StateMachineSafety, at, Some(id), detail));
        }
        if position == self.committed.len() {
            self.committed.push((id, entry.clone()));
            if let Payload::Command(command) = &entry.payload {
                answers.committed(index, command);
            }
        }
        Ok(())
    }
}
