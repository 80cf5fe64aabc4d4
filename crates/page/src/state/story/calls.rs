//! Follows the operations of a person through the logs, until their answers are told.

use cluster::client::Failure;
use ftqueue::{Answer, Command, Operation, Write};
use raft_core::{Entry, Instant, LogIndex, Payload, Term};

use super::claim::{Detour, Statement};
use super::ledger::{WriteId, write_id};
use super::scene::{Rank, Telling};
use crate::state::cluster::{Cluster, Node};
use crate::state::quorum::Tally;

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
    fn later<'a>(&self, node: &'a Node) -> impl Iterator<Item = (LogIndex, &'a Entry<Command>)> + use<'a> {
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
    fn find<'a>(&self, node: &'a Node) -> Option<(LogIndex, &'a Entry<Command>)> {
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
    fn find_entries(&mut self, leader: &Node) {
        for place in 0..self.0.len() {
            let call = &self.0[place];
            if call.entry.is_some() {
                continue;
            }
            let found = call.equal(leader).next();
            if let Some((id, entry)) = found.and_then(|(index, id)| Some((id, leader.entry(index)?))) {
                self.0[place].entry = Some((id, entry.term));
                for later in &mut self.0[place + 1..] {
                    later.others.push(id);
                }
            }
        }
    }
}

impl Telling<'_> {
    /// Drafts the way of the episode's own write: into the leader's log, and to a majority.
    pub(super) fn draft_call(&mut self) {
        let Some(leader) = self.cluster.leader() else { return };
        self.calls.find_entries(leader);
        let Some(call) = self.calls.of(self.episode.number) else {
            return;
        };
        let Operation::Write(write) = call.operation.clone() else {
            return;
        };
        let found = call.find(leader).filter(|(_, entry)| entry.term == leader.term());
        let opens_session = |entry: &Entry<Command>| {
            entry.term == leader.term() && matches!(entry.payload, Payload::Command(Command::OpenSession { .. }))
        };
        let before = |index: LogIndex| found.is_none_or(|(own, _)| index < own);
        let session = call
            .later(leader)
            .find(|(index, entry)| opens_session(entry) && before(*index));
        if let Some((index, _)) = session
            && let Some((at, _)) = self.first_step(leader, index)
        {
            self.draft(
                at,
                leader.term(),
                Rank::Detail,
                1,
                Statement::SignsIn {
                    leader: leader.id,
                    index,
                },
            );
        }
        if let Some((index, _)) = found {
            self.draft_write(leader, write, index);
        }
    }

    fn draft_write(&mut self, leader: &Node, write: Write, index: LogIndex) {
        let (id, term) = (leader.id, leader.term());
        let Some(status) = &leader.status else { return };
        if let Some((at, is_sent)) = self.first_step(leader, index) {
            self.draft(
                at,
                term,
                Rank::Detail,
                1,
                Statement::Written {
                    leader: id,
                    write,
                    index,
                    is_sent,
                },
            );
        }
        let commit = (self.news.steps.iter())
            .rfind(|step| step.leader == id && !step.copies.is_empty() && (step.first..=step.last).contains(&index));
        let is_written = |told: &Statement| matches!(told, Statement::Written { index: at, .. } if *at == index);
        if let Some(step) = commit
            && status.configuration_index < index
            && !status.configuration.is_joint
            && self.told(&is_written) > 0
        {
            let tally = Tally::of(&status.configuration, &|id| step.copies.contains(&id));
            if tally.is_enough() {
                let statement = Statement::Committed {
                    leader: id,
                    index,
                    copies: tally.count,
                    all: tally.all,
                };
                self.draft(step.at, term, Rank::Detail, 1, statement);
            }
        }
    }

    /// Returns when a leader first sent or committed one of its entries in this episode, and whether it sent it.
    fn first_step(&self, leader: &Node, index: LogIndex) -> Option<(Instant, bool)> {
        // The clock of a node can be a little behind the page's.
        let is_recent = |at: Instant| at + self.timing.heartbeat >= self.scene.began;
        let mut steps = (self.news.steps.iter()).filter(|step| step.leader == leader.id && is_recent(step.at));
        let step = steps.find(|step| (step.first..=step.last).contains(&index))?;
        Some((step.at, step.copies.is_empty()))
    }

    /// Tells the result of the episode's own call, if it has one. Reports whether it did.
    pub(super) fn tell_own_answer(&mut self, rank: Rank) -> bool {
        let (number, cluster) = (self.episode.number, self.cluster);
        let answer = self.calls.of(number).and_then(|call| call.answer(cluster));
        let Some(answer) = answer.filter(|_| self.has_room(rank)) else {
            return false;
        };
        self.tell(rank, answer);
        self.calls.forget(number);
        true
    }

    /// Tells the results that calls of earlier episodes have got.
    pub(super) fn tell_earlier_answers(&mut self) {
        if self.has_room(Rank::Answer)
            && let Some(answers) = self.calls.take_answers(Some(self.episode.number), self.cluster)
        {
            self.tell(Rank::Answer, answers);
        }
    }
}
