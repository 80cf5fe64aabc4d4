//! Follows the operations of a person through the logs, until their answers are told.

use cluster::client::Failure;
use ftqueue::{Answer, Command, Operation};
use raft_core::{Entry, Instant, LogIndex, Payload, Term};

use super::claim::{Detour, Statement};
use super::ledger::{WriteId, write_id};
use crate::state::cluster::{Cluster, Node};

/// Older calls than these go untold.
const CALLS_MAX: usize = 64;

/// An operation whose result is not told yet.
#[derive(Debug)]
pub(super) struct Call {
    episode: u32,
    pub(super) operation: Operation,
    /// Its entry comes after this index.
    after: LogIndex,
    /// Equal writes that were in a log before it.
    others: Vec<WriteId>,
    /// Its first entry in the log of a leader, with the term of this entry.
    entry: Option<(WriteId, Term)>,
    /// An index at or after its entry, fixed once it has a result.
    pub(super) applied_by: Option<LogIndex>,
    pub(super) result: Option<(Instant, Result<Answer, Failure>)>,
}

impl Call {
    /// Returns the entries of a node that are later than the call.
    pub(super) fn later<'a>(&self, node: &'a Node) -> impl Iterator<Item = (LogIndex, &'a Entry<Command>)> + use<'a> {
        let indexes = (self.after.max(node.snapshot_index).0 + 1..=node.last_index().0).map(LogIndex);
        indexes.filter_map(|index| Some((index, node.entry(index)?)))
    }

    /// Returns the later entries of a node that have an equal write. Another client may have sent them.
    pub(super) fn equal<'a>(&'a self, node: &'a Node) -> impl Iterator<Item = (LogIndex, WriteId)> {
        let is_equal = |entry: &Entry<Command>| match (&entry.payload, &self.operation) {
            (Payload::Command(Command::Write { write, .. }), Operation::Write(own)) => write == own,
            _ => false,
        };
        let equal = self.later(node).filter(move |(_, entry)| is_equal(entry));
        let ids = equal.filter_map(|(index, entry)| Some((index, write_id(entry)?)));
        ids.filter(|(_, id)| !self.others.contains(id))
    }

    /// Returns its first entry in the log of a node.
    pub(super) fn find<'a>(&self, node: &'a Node) -> Option<(LogIndex, &'a Entry<Command>)> {
        let (id, _) = self.entry?;
        self.later(node).find(|(_, entry)| write_id(entry) == Some(id))
    }

    /// Returns what became of its first entry, if another leader has committed the write.
    fn detour(&self, cluster: &Cluster) -> Option<Detour> {
        let leader = cluster.leader().filter(|leader| leader.snapshot_index <= self.after)?;
        let ((_, first_term), (index, entry)) = (self.entry?, self.find(leader)?);
        let is_committed = index <= leader.status.as_ref()?.commit_index;
        let is_sole = self.equal(leader).all(|(_, id)| Some(id) == write_id(entry));
        let was_replaced = is_committed && is_sole && leader.term() > first_term;
        match entry.term {
            term if was_replaced && term == first_term => Some(Detour::Survived),
            term if was_replaced && term > first_term => Some(Detour::SentAgain),
            _ => None,
        }
    }

    /// Returns the statement about its result, if it has one.
    pub(super) fn answer(&self, cluster: &Cluster) -> Option<Statement> {
        let (_, result) = self.result?;
        Some(Statement::Answered {
            operation: self.operation.clone(),
            result,
            detour: self.detour(cluster).filter(|_| result.is_ok()),
        })
    }
}

/// The calls whose results are not told yet, the oldest first.
#[derive(Debug, Default)]
pub(super) struct Calls(Vec<Call>);

impl Calls {
    /// Adds the call that begins an episode.
    pub(super) fn add(&mut self, episode: u32, operation: Operation, cluster: &Cluster) {
        let mut call = Call {
            episode,
            operation,
            after: cluster.commit_index(),
            others: Vec::new(),
            entry: None,
            applied_by: None,
            result: None,
        };
        call.others = cluster
            .nodes()
            .flat_map(|node| call.equal(node))
            .map(|(_, id)| id)
            .collect();
        if self.0.len() >= CALLS_MAX {
            self.0.remove(0);
        }
        self.0.push(call);
    }

    pub(super) fn answer(&mut self, episode: u32, at: Instant, result: Result<Answer, Failure>) {
        if let Some(call) = self.of(episode) {
            call.result = Some((at, result));
        }
    }

    /// Returns the call that began an episode.
    pub(super) fn of(&mut self, episode: u32) -> Option<&mut Call> {
        self.0.iter_mut().find(|call| call.episode == episode)
    }

    /// Removes the call that began an episode.
    pub(super) fn forget(&mut self, episode: u32) {
        self.0.retain(|call| call.episode != episode);
    }

    /// Reports whether there are calls from before an episode.
    pub(super) fn has_earlier(&self, episode: u32) -> bool {
        self.0.iter().any(|call| call.episode < episode)
    }

    /// Reports whether all calls have a result, except for that of the episode `own`.
    pub(super) fn are_answered(&self, own: Option<u32>) -> bool {
        self.0
            .iter()
            .all(|call| call.result.is_some() || Some(call.episode) == own)
    }

    /// Returns the last call without a result.
    pub(super) fn waiting(&self) -> Option<&Call> {
        self.0.iter().rfind(|call| call.result.is_none())
    }

    /// Removes the calls with a result, except for that of the episode `own`. Returns one statement about them.
    pub(super) fn take_answers(&mut self, own: Option<u32>, cluster: &Cluster) -> Option<Statement> {
        let has_ended = |call: &mut Call| call.result.is_some() && Some(call.episode) != own;
        let ended: Vec<Call> = self.0.extract_if(.., has_ended).collect();
        match &ended[..] {
            [] => None,
            [call] => call.answer(cluster),
            _ => Some(Statement::AnsweredMany {
                count: ended.len(),
                failed: ended
                    .iter()
                    .filter(|call| matches!(call.result, Some((_, Err(_)))))
                    .count(),
            }),
        }
    }

    /// Finds the entries of the calls. Of equal writes, the earlier call gets the earlier entry.
    pub(super) fn find_entries(&mut self, leader: &Node) {
        for position in 0..self.0.len() {
            let call = &self.0[position];
            if call.entry.is_some() {
                continue;
            }
            let found = call.equal(leader).next();
            if let Some((id, entry)) = found.and_then(|(index, id)| Some((id, leader.entry(index)?))) {
                self.0[position].entry = Some((id, entry.term));
                for later in &mut self.0[position + 1..] {
                    later.others.push(id);
                }
            }
        }
    }
}
