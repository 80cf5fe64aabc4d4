//! Finds writes that a client got an answer to, and that the cluster no longer has.
//!
//! The other checkers stop at the first violation, and a write often gets lost only later. This one compares answers
//! with the present states of the nodes, so it needs no consistent history.

use std::collections::{BTreeMap, VecDeque};

use ftqueue::{Answer, Command, Operation, SESSIONS_MAX, Sequence, SessionId, Write};
use node::Node;
use raft_core::{Instant, LogIndex, Role};
use serde::{Deserialize, Serialize};

use super::{Call, HistoryChecker};

/// Number of answered writes that are remembered, and of lost ones. A cluster loses the end of its log, so the newest
/// answers matter.
const WRITES_MAX: usize = 16 * 1024;

/// A write that changed the queues, and whose client was told so.
#[derive(Clone, Debug)]
struct AnsweredWrite {
    at: Instant,
    key: (SessionId, Sequence),
    write: Write,
    /// `None`: the write was in the log before the run began, so only its commit is known.
    answer: Option<Answer>,
}

/// A write that was answered, and that the cluster no longer has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostWrite {
    /// The instant of its answer.
    pub answered: Instant,
    /// Its session and number.
    pub key: (SessionId, Sequence),
    /// The operation.
    pub write: Write,
}

/// Reports whether a leader lacks the write with this session and number, and so does a majority that follows it.
pub fn is_write_lost(running: &[&Node], key: (SessionId, Sequence), write: &Write) -> bool {
    let (at, write, answer) = (Instant(0), write.clone(), None);
    let mut writes = LostWrites::default();
    writes.remember(AnsweredWrite { at, key, write, answer });
    writes.search(running, at);
    !writes.lost.is_empty()
}

/// The latest answered writes of a run. Add each call when it returns, and call [`LostWrites::search`] now and then.
#[derive(Clone, Debug, Default)]
pub(crate) struct LostWrites {
    answered: VecDeque<AnsweredWrite>,
    /// The result of the last search.
    lost: Vec<AnsweredWrite>,
    /// The last log index from before the run.
    pub(crate) found_upto: LogIndex,
}

impl LostWrites {
    /// Remembers a call if it is a write that has succeeded.
    pub(crate) fn add(&mut self, call: &Call) {
        if let (Operation::Write(write), Some(key), Some(returned)) = (&call.operation, call.key, call.returned)
            && let Ok(answer) = returned.result
        {
            let (at, write, answer) = (returned.at, write.clone(), Some(answer));
            self.remember(AnsweredWrite { at, key, write, answer });
        }
    }

    /// Remembers a committed command if it is a write from before the run, such as before a reload, and `history_checker` has applied it with success.
    pub(crate) fn add_earlier(
        &mut self,
        at: Instant,
        index: LogIndex,
        command: Command,
        history_checker: &HistoryChecker,
    ) {
        if let Command::Write { session, sequence, write } = command
            && index <= self.found_upto
            && history_checker.has_succeeded((session, sequence))
        {
            let (key, answer) = ((session, sequence), None);
            self.remember(AnsweredWrite { at, key, write, answer });
        }
    }

    fn remember(&mut self, write: AnsweredWrite) {
        if self.answered.len() >= WRITES_MAX {
            self.answered.pop_front();
        }
        self.answered.push_back(write);
    }

    /// Returns the writes that were answered up to an instant, for a run that continues from there.
    pub(crate) fn until(&self, at: Instant) -> LostWrites {
        let all = self.lost.iter().chain(&self.answered);
        LostWrites { answered: all.filter(|write| write.at <= at).cloned().collect(), ..LostWrites::default() }
    }

    /// Decides which of the writes that were answered up to `covered` are lost: a leader lacks them, and so does a
    /// majority of its voters that follows it. Without such a leader, the last result stays.
    pub(crate) fn search(&mut self, running: &[&Node], covered: Instant) {
        for leader in running.iter().filter(|node| knows_its_commits(node)) {
            let leads = (Some(leader.view().id), leader.view().term);
            let following = running.iter().filter(|node| (node.view().leader, node.view().term) == leads);
            let following: BTreeMap<_, _> = following.map(|node| (node.view().id, AppliedWrites::of(node))).collect();
            let configuration = leader.view().configuration;
            if !configuration.is_majority(|id| following.contains_key(&id)) {
                continue;
            }
            let of_leader = AppliedWrites::of(leader);
            // A write comes back if a leader that still has it wins the majority again.
            for write in self.lost.extract_if(.., |write| !of_leader.lacks(write)) {
                self.answered.push_front(write);
            }
            self.answered.retain(|write| {
                let is_lost = write.at <= covered
                    && of_leader.lacks(write)
                    && configuration.is_majority(|id| following.get(&id).is_some_and(|node| node.lacks(write)));
                if is_lost && self.lost.len() < WRITES_MAX {
                    self.lost.push(write.clone());
                }
                !is_lost
            });
        }
    }

    /// Returns the lost write that tells a person most: the first push, else the first write.
    fn most_telling(&self) -> Option<&AnsweredWrite> {
        self.lost.iter().min_by_key(|lost| (lost.write.pushes().is_none(), lost.answer.is_none(), lost.at))
    }

    /// Returns the write that [`LostWrites::describe`] names.
    pub(crate) fn named(&self) -> Option<LostWrite> {
        self.most_telling().map(|lost| LostWrite { answered: lost.at, key: lost.key, write: lost.write.clone() })
    }

    /// Returns a sentence about the lost write that tells a person most.
    pub(crate) fn describe(&self) -> Option<String> {
        let lost = self.most_telling()?;
        let has_added = lost.write.pushes().is_some() || lost.write.qid().is_none();
        let fate = if has_added { "gone" } else { "undone" };
        let promise = lost.answer.map_or("committed".to_owned(), |answer| format!("answered {answer}"));
        Some(format!("{} was {promise} and is {fate}", lost.write.short()))
    }
}

/// Reports whether a node leads and has applied an entry of its own term. Before that, its queues may lack writes that
/// its log has (§8).
fn knows_its_commits(node: &Node) -> bool {
    let view = node.view();
    let applied = view.entry(view.last_applied).map(|entry| entry.term);
    let applied = applied.or(view.snapshot.map(|snapshot| snapshot.last_included_term));
    view.role == Role::Leader && applied == Some(view.term)
}

/// The number of the last write that a node has applied in each session. Unlike the log, this outlasts snapshots.
struct AppliedWrites {
    last: BTreeMap<SessionId, Option<Sequence>>,
    /// Whether the node has never dropped a session.
    is_complete: bool,
}

impl AppliedWrites {
    fn of(node: &Node) -> AppliedWrites {
        let queues = node.queues();
        AppliedWrites {
            last: queues.sessions().map(|session| (session.id, session.last_write)).collect(),
            is_complete: queues.session_count() < SESSIONS_MAX && node.config_for(0, 0).raft.rules.sessions_in_snapshot,
        }
    }

    fn lacks(&self, write: &AnsweredWrite) -> bool {
        let (session, sequence) = write.key;
        self.last.get(&session).map_or(self.is_complete, |last| *last < Some(sequence))
    }
}
