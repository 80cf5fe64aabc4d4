//! Recognizes the events that health probes cause. Nobody has asked for these reads, and they would bury the others.

use std::collections::{BTreeSet, VecDeque};
use std::mem;

use ftqueue::Operation;
use node::protocol::{NodeEvent, RequestId};
use raft_core::{Event, ReadRound};

use crate::to_client::PROBE;

/// Follows the probes of a node. Call [`Probes::has_caused`] with each event, in order.
#[derive(Default)]
pub(super) struct Probes {
    unanswered: BTreeSet<RequestId>,
    /// Whether the last request was a probe. A leader starts its read in the same step.
    is_latest: bool,
    /// The rounds for which the reads of clients wait, in rising order.
    rounds: VecDeque<ReadRound>,
}

impl Probes {
    /// Reports whether only probes have caused this event.
    pub(super) fn has_caused(&mut self, event: &NodeEvent) -> bool {
        match event {
            NodeEvent::Requested { request, operation } => {
                self.is_latest = *operation == Some(Operation::Read(PROBE));
                if self.is_latest {
                    self.unanswered.insert(*request);
                }
                self.is_latest
            }
            NodeEvent::Replied { request, .. } => self.unanswered.remove(request),
            NodeEvent::Raft(Event::ReadStarted { round, .. }) => {
                let is_probe = mem::take(&mut self.is_latest);
                if !is_probe && self.rounds.back() != Some(round) {
                    self.rounds.push_back(*round);
                }
                is_probe
            }
            NodeEvent::Raft(Event::ReadConfirmed { round }) => {
                let waiting = self.rounds.len();
                self.rounds.retain(|awaited| awaited > round);
                self.rounds.len() == waiting
            }
            NodeEvent::Raft(Event::BecameLeader { .. }) => {
                self.rounds.clear();
                false
            }
            // The answers may be among the omitted events.
            NodeEvent::Omitted { .. } => {
                self.unanswered.clear();
                false
            }
            _ => false,
        }
    }
}
