//! Follows the calls of clients through the logs, until the story tells their results.

use ftqueue::{Answer, Operation};
use node::client::Failure;
use raft_core::{Instant, LogIndex, NodeId, Rule, Rules, Term};
use trace::ClientEvent;

use super::claim::{Caller, Claim, Detour};
use super::ledger::{WriteId, write_id};
use crate::cluster::{Cluster, Node};
use crate::diagnosis::{is_reached, shortage, strength};
use crate::journal::{ActionId, Author, JournalAction};
use crate::quorum::Tally;

/// Older calls than these go untold.
const CALLS_MAX: usize = 256;
/// How many entries at the end of a log are searched for a write.
const SEARCHED_MAX: usize = 1_000;

/// A call whose result is not told yet.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    pub(super) id: ActionId,
    pub(super) caller: Caller,
    pub(crate) operation: Operation,
    /// The node on whose side it is. Without one, it reaches all nodes.
    pub(crate) beside: Option<NodeId>,
    /// Its client and the instant at which that took it, unless it waits in line.
    pub(super) client: Option<(u16, Instant)>,
    /// The session and the number of its write, once that was sent.
    pub(crate) key: Option<WriteId>,
    /// The first entry that any log has had of it.
    pub(super) entry: Option<(Term, LogIndex)>,
    /// Its last entry in the leader's log, fixed once it has a result.
    pub(super) applied_by: Option<LogIndex>,
    pub(crate) result: Option<(Instant, Result<Answer, Failure>)>,
}

impl Call {
    /// Returns the node that takes it.
    pub(super) fn leader<'a>(&self, cluster: &'a Cluster) -> Option<&'a Node> {
        self.beside.map_or_else(|| cluster.leader(), |id| cluster.leader_beside(id))
    }

    /// Counts the voters that work on its side, if it has no result, and a cut leaves it too few of them.
    pub(super) fn stranded_with(&self, cluster: &Cluster) -> Option<Tally> {
        let side = cluster.side_of(self.beside.filter(|_| self.result.is_none())?);
        let here = strength(cluster, &side);
        // An edit can let too few nodes elect a leader, or commit.
        (!here.is_enough() && cluster.edits.is_empty() && cluster.members_only().any(|node| !side.contains(&node.id)))
            .then_some(here)
    }

    /// Returns the statement that it has no result.
    fn waits(&self, cluster: &Cluster) -> Claim {
        match self.stranded_with(cluster) {
            Some(Tally { count, all, .. }) => Claim::Stranded {
                operation: self.operation.clone(),
                count,
                all,
                is_taken: self.entry.is_some() || self.leader(cluster).is_some(),
            },
            None => self.keeps_trying(),
        }
    }

    /// Returns the statement that it has no result, without a reason.
    fn keeps_trying(&self) -> Claim {
        Claim::Waits { caller: self.caller, operation: self.operation.clone() }
    }

    /// Returns the statement about its result, if it has one.
    pub(super) fn answer(&self, cluster: &Cluster) -> Option<Claim> {
        let (_, result) = self.result?;
        Some(Claim::Answered {
            caller: self.caller,
            operation: self.operation.clone(),
            result,
            detour: self.detour(cluster).filter(|_| result.is_ok()),
        })
    }

    /// Returns its entries in the log of a node. A write that was sent again can have several.
    pub(super) fn entries<'a>(&'a self, node: &'a Node) -> impl Iterator<Item = (Term, LogIndex)> {
        let skipped = node.log.len().saturating_sub(if self.key.is_some() { SEARCHED_MAX } else { 0 });
        let recent = node.log[skipped..].iter().zip(node.snapshot_index.0 + 1 + skipped as u64..);
        recent.filter(|(entry, _)| write_id(entry) == self.key).map(|(entry, index)| (entry.term, LogIndex(index)))
    }

    /// Reports whether a node that the leader reaches is about to overwrite its first entry. The story tells that before the answer.
    fn awaits_overwrite(&self, cluster: &Cluster) -> bool {
        let Some(((term, index), leader)) = self.entry.zip(cluster.leader()) else {
            return false;
        };
        let is_stale = |node: &Node| {
            is_reached(cluster, leader, node) && node.entry(index).is_some_and(|entry| entry.term == term)
        };
        leader.entry(index).is_some_and(|entry| entry.term != term) && cluster.nodes().any(is_stale)
    }

    /// Returns what happened to a successful write, unless it took the usual way.
    fn detour(&self, cluster: &Cluster) -> Option<Detour> {
        if let (Operation::Write(_), Some(shortage)) = (&self.operation, shortage(cluster)) {
            return cluster.edits.is_empty().then_some(Detour::InTime(shortage));
        }
        let (first_term, first_index) = self.entry?;
        let leader = cluster.leader().filter(|leader| leader.snapshot_index < first_index)?;
        let mut entries = self.entries(leader);
        let (term, _) = entries.next().filter(|(_, index)| *index <= leader.last_committed())?;
        let repeat = entries.next();
        if repeat.is_some() && cluster.rules == Rules::default() {
            Some(Detour::Repeated)
        } else if repeat.is_some_and(|(_, index)| index <= leader.last_committed())
            && cluster.rules == Rules::without(Rule::DeduplicateInMachine)
        {
            Some(Detour::Doubled)
        } else if term > first_term {
            Some(Detour::SentAgain)
        } else {
            (term == first_term && leader.term() > term).then_some(Detour::Survived)
        }
    }
}

/// The calls whose results are not told yet, the oldest first.
#[derive(Debug, Default)]
pub(crate) struct Calls {
    pub(super) open: Vec<Call>,
}

impl Calls {
    /// Adds an action, if it is a call.
    pub(crate) fn add(&mut self, action: &JournalAction) {
        let Some(operation) = action.call() else { return };
        self.open.drain(..self.open.len().saturating_sub(CALLS_MAX));
        self.open.push(Call {
            id: action.id,
            caller: if action.author == Author::Person { Caller::Reader } else { Caller::Client },
            operation: operation.clone(),
            beside: action.beside,
            client: None,
            key: None,
            entry: None,
            applied_by: None,
            result: None,
        });
    }

    /// Notes that a client takes a call.
    pub(crate) fn begin(&mut self, id: ActionId, client: u16, operation: &Operation, at: Instant) {
        // The rollback of a scenario ends the calls of its clients without a result.
        if let Some(earlier) = self.of_client(client).map(|call| call.id) {
            self.forget(earlier);
        }
        if let Some(call) = self.of(id) {
            (call.client, call.operation) = (Some((client, at)), operation.clone());
        }
    }

    /// Notes an event of a client. Returns its call if the event is the result.
    pub(crate) fn follow(&mut self, client: u16, event: &ClientEvent, at: Instant) -> Option<&Call> {
        let call = self.of_client(client)?;
        let result = match *event {
            ClientEvent::Sent(session, sequence) => {
                call.key = Some((session, sequence));
                return None;
            }
            ClientEvent::Invoked(_) => return None,
            ClientEvent::Returned(result) => result.map_err(Failure::Queue),
            ClientEvent::Cancelled => Err(Failure::Cancelled),
            ClientEvent::GaveUp => Err(Failure::OutcomeUnknown),
        };
        call.result = Some((at, result));
        Some(call)
    }

    /// Ends the calls that wait in line.
    pub(crate) fn cancel_line(&mut self, at: Instant) {
        for call in self.open.iter_mut().filter(|call| call.client.is_none()) {
            call.result = Some((at, Err(Failure::Cancelled)));
        }
    }

    pub(super) fn of(&mut self, id: ActionId) -> Option<&mut Call> {
        self.open.iter_mut().find(|call| call.id == id)
    }

    /// Returns the call on which a client works.
    pub(crate) fn of_client(&mut self, client: u16) -> Option<&mut Call> {
        self.open.iter_mut().find(|call| call.result.is_none() && call.client.is_some_and(|(own, _)| own == client))
    }

    pub(super) fn forget(&mut self, id: ActionId) {
        self.open.retain(|call| call.id != id);
    }

    /// Returns when a read began, if one waits.
    pub(crate) fn read_since(&self) -> Option<Instant> {
        let mut reads =
            self.open.iter().filter(|call| call.result.is_none() && matches!(call.operation, Operation::Read(_)));
        reads.find_map(|call| Some(call.client?.1))
    }

    /// Reports whether a call waits on a side without a majority.
    pub(super) fn is_stranded(&self, id: ActionId, cluster: &Cluster) -> bool {
        self.open.iter().any(|call| call.id == id && call.stranded_with(cluster).is_some())
    }

    /// Reports whether there are other calls than this one.
    pub(super) fn has_earlier(&self, own: ActionId) -> bool {
        self.open.iter().any(|call| call.id != own)
    }

    /// Reports whether each call except `own` is already told or can get no result.
    pub(super) fn are_told(&self, own: ActionId, cluster: &Cluster) -> bool {
        self.open.iter().all(|call| call.id == own || call.stranded_with(cluster).is_some())
    }

    /// Returns the statements about a node that drops its entries from `from` to `last`: one for each call among them, or else a general one.
    pub(super) fn overwritten(
        &self,
        node: NodeId,
        term: Term,
        from: LogIndex,
        last: LogIndex,
        drops_tail: bool,
    ) -> Vec<Claim> {
        // Without this rule, the node can keep the later entries.
        let last = if drops_tail { last } else { from };
        let of_call = |call: &Call| match (&call.operation, call.entry?) {
            (Operation::Write(write), (own, index)) if own == term && (from..=last).contains(&index) => {
                Some(Claim::Overwrites { node, index, write: write.clone() })
            }
            _ => None,
        };
        let claims: Vec<Claim> = self.open.iter().filter_map(of_call).collect();
        match (claims.is_empty(), drops_tail) {
            (true, true) => vec![Claim::Drops { node, index: from }],
            (true, false) => vec![Claim::Replaces { node, index: from }],
            (false, _) => claims,
        }
    }

    /// Returns the last call without a result.
    pub(super) fn waiting(&self) -> Option<&Call> {
        self.open.iter().rfind(|call| call.result.is_none())
    }

    /// Returns the statement that a call has no result, with the reason if that is an earlier call or a cut.
    pub(super) fn wait_of(&self, id: ActionId, cluster: &Cluster) -> Option<Claim> {
        let call = self.open.iter().find(|call| call.id == id)?;
        Some(self.in_line(call, cluster).unwrap_or_else(|| call.waits(cluster)))
    }

    /// Returns the statement that the last call without a result has none, or that it waits for an earlier one.
    pub(super) fn last_wait(&self, cluster: &Cluster) -> Option<Claim> {
        let call = self.waiting()?;
        Some(self.in_line(call, cluster).unwrap_or_else(|| call.keeps_trying()))
    }

    /// Returns the statement that a call waits for an earlier one of its side, if no client has taken it for that reason.
    fn in_line(&self, call: &Call, cluster: &Cluster) -> Option<Claim> {
        if call.client.is_some() {
            return None;
        }
        let side = call.beside.map(|id| cluster.side_of(id));
        let is_ahead = |other: &&Call| {
            let shares_side = match (&side, other.beside) {
                (Some(side), Some(id)) => side.contains(&id),
                (side, beside) => side.is_none() && beside.is_none(),
            };
            shares_side && other.result.is_none() && other.caller == call.caller
        };
        let mut earlier = self.open.iter().take_while(|other| other.id != call.id);
        Some(Claim::InLine { operation: call.operation.clone(), first: earlier.find(is_ahead)?.operation.clone() })
    }

    /// Removes the oldest call with a result other than `own`, and returns the statement about it. Unless that `is_urgent`, it waits for
    /// the overwriting of its entry.
    pub(super) fn take_answer(&mut self, own: Option<ActionId>, is_urgent: bool, cluster: &Cluster) -> Option<Claim> {
        let position = self.open.iter().position(|call| call.result.is_some() && Some(call.id) != own)?;
        if !is_urgent && self.open[position].awaits_overwrite(cluster) {
            return None;
        }
        self.open.remove(position).answer(cluster)
    }

    /// Finds the first entries of the calls.
    pub(super) fn find_entries(&mut self, cluster: &Cluster) {
        for call in self.open.iter_mut().filter(|call| call.entry.is_none()) {
            call.entry = cluster.nodes().filter_map(|node| call.entries(node).next()).min();
        }
    }
}
