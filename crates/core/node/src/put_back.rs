//! Notices that a person has put back an earlier copy of a node's folder, and decides when that node counts again.
//!
//! For example, only Nodes 1 and 2 have stored entry 9, and Node 2 gets yesterday's folder. With Node 3, it could now elect a leader without
//! the entry. So a host keeps a [`Promise`] outside of the folder, and holds the data against it at each boot. A node that lacks a part
//! rejoins, like one with a wiped disk.
//!
//! A node also rejoins if its host finds that the files are copies, because the promise may then be as old as the data.
//! And it rejoins after a restore, so that a new history starts only when all its founders have answered.
//!
//! If all folders were put back, no leader can admit it. The node then goes on without one, if
//!
//! 1. every member of its log has answered, and every voter of its promise. A learner may have become a voter since;
//! 2. all nodes whose logs are not behind its own have the members that its log has; and
//! 3. no node that has answered has the entry that it lacks.
//!
//! It enters a term after all that it has known, and votes only for the best log among the voters. So it loses no entry that a voter still has.
//! In all other cases, a person decides. This rule is not in the paper, so a search of `explore` checks it.

use ftqueue::HistoryId;
use raft_core::{Configuration, LogIndex, NodeId, Raft, RejoinReply, Standing, Term, View};
use serde::{Deserialize, Serialize};

use crate::guards::StoredCopy;
use crate::{Replica, history};

/// What a node had flushed when it last counted as a member. No restart may lose any of it.
///
/// 1. At a boot, call [`Promise::hold_against`], and [`Promise::distrust_copy`] if the files are copies.
///    If [`Promise::lack`] is set then, give the node [`crate::NodeInput::Rejoin`].
/// 2. Call [`Promise::follow`] from time to time, and store the promise outside of the node's folder. An outdated one raises no false alarm.
/// 3. When [`Promise::may_go_on`] says so, give the node [`crate::NodeInput::GoOnAfter`] with [`Promise::forgotten_term`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Promise {
    /// The name of its history, if it knew one.
    pub history: Option<HistoryId>,
    /// Its term.
    pub term: Term,
    /// Its vote in that term.
    pub vote: Option<NodeId>,
    /// The last entry that it knew to be committed.
    pub committed: EntryId,
    /// The last entry of its log.
    pub last: EntryId,
    /// The voters; during a change, the old and the new ones.
    pub voters: Vec<NodeId>,
    /// What the folder lacked when it was put back, until the node counts again.
    pub lack: Option<Lack>,
}

/// An entry of a log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryId {
    /// Its index.
    pub index: LogIndex,
    /// Its term; 0 if that is unknown.
    pub term: Term,
}

/// The part of a promise that a folder lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Lack {
    /// This entry.
    Entry(EntryId),
    /// Only the term, or the vote in it.
    Vote,
    /// The whole history, because the folder is from before a restore, or from another cluster.
    History,
    /// Perhaps anything, because the files are copies, and nothing shows how old they are.
    Unknown,
    /// Nothing yet, because a restore has written the folder. But a founder that it has missed may continue the old
    /// history.
    Founders,
}

/// Why a node whose folder was put back does not go on by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// It follows a leader, waits for one because it is no voter, or has gone on already.
    NotDue,
    /// This node can have the missing entry.
    HasEntry(NodeId),
    /// This node has other members, and its log is not behind.
    OtherMembers(NodeId),
    /// This member has not answered.
    Silent(NodeId),
}

impl Promise {
    /// Adds what the node has flushed since the last call. A node that rejoins promises nothing.
    pub fn follow(&mut self, view: &View<'_, Replica>, history: Option<HistoryId>) {
        if view.is_rejoining || view.durable_hard_state.voted_for == Some(NodeId::NOBODY) {
            return;
        }
        let data = StoredCopy::of(view);
        let entry_at = |index| data.term_at(index).map(|term| EntryId { index, term });
        // After a boot, the node knows no commit until it has a leader.
        let still_known = if self.committed.is_in(data) { self.committed.index } else { LogIndex::ZERO };
        let committed = view.commit_index.max(still_known).min(view.durable_index);
        // The terms are unknown while a snapshot from the leader is not flushed.
        let (Some(committed), Some(last)) = (entry_at(committed), entry_at(view.durable_index)) else {
            return;
        };
        *self = Promise {
            history,
            term: data.hard_state.term,
            vote: data.hard_state.voted_for,
            committed,
            last,
            voters: voters_of(view.configuration).collect(),
            lack: None,
        };
    }

    /// Sets [`Promise::lack`] for the data with which a node has booted. A restore releases the node from its promise.
    pub fn hold_against(&mut self, data: StoredCopy<'_>) {
        let has_promised = self.term > Term(0);
        // The host may have stored this before the node could store that it rejoins.
        let of_copy = self.lack.filter(|lack| *lack == Lack::Unknown);
        if data.is_unused_restore() && !(has_promised && self.is_of_history(data)) {
            *self = Promise { lack: Some(Lack::Founders), ..Promise::default() };
        } else if data.hard_state.term == Term(0) {
            // A node without data rejoins anyway. It keeps the promise, because a person can still put an earlier folder back.
            self.lack = None;
        } else if data.is_rejoining() {
            // The node still rejoins, for the reason that an earlier boot has found.
        } else if !has_promised {
            self.lack = of_copy;
        } else if self.is_of_history(data) {
            let of_restore = data.is_unused_restore().then_some(Lack::Founders);
            self.lack = self.lack_in(data).or(of_copy).or(of_restore);
        } else {
            self.lack = Some(Lack::History);
        }
    }

    /// Notes that the data or the promise is a copy, so that the node rejoins even if the two agree.
    pub fn distrust_copy(&mut self, data: StoredCopy<'_>) {
        // A node that was catching up may not know who the voters are, so it must still wait for a leader.
        if data.hard_state.term > Term(0) && !data.is_rejoining() {
            self.lack.get_or_insert(Lack::Unknown);
        }
    }

    /// Returns the last term in which the node can have voted, in the history of its folder.
    pub fn forgotten_term(&self) -> Term {
        if self.lack == Some(Lack::History) { Term(0) } else { self.term }
    }

    fn is_of_history(&self, data: StoredCopy<'_>) -> bool {
        let is_other = |ours| history::settled_in(data.snapshot, data.log).is_some_and(|theirs| theirs != ours);
        self.term.epoch() == data.hard_state.term.epoch() && !self.history.is_some_and(is_other)
    }

    fn lack_in(&self, data: StoredCopy<'_>) -> Option<Lack> {
        let stored = data.hard_state;
        let is_same_term = stored.term == self.term;
        let lacks_vote =
            stored.term < self.term || (is_same_term && self.vote.is_some() && stored.voted_for != self.vote);
        // A leader can replace an entry that is not committed, but none of its own term.
        let is_last_final = stored.term < self.term || (is_same_term && self.last.term == self.term);
        if !self.committed.is_in(data) {
            Some(Lack::Entry(self.committed))
        } else if is_last_final && !self.last.is_in(data) {
            Some(Lack::Entry(self.last))
        } else {
            lacks_vote.then_some(Lack::Vote)
        }
    }

    /// Checks whether a node whose folder was put back may go on without a leader.
    ///
    /// # Errors
    /// The node must wait. An obstacle that only a person can remove comes before a member that is silent.
    pub fn may_go_on(&self, raft: &Raft<Replica>) -> Result<(), Obstacle> {
        let (me, members) = (raft.view().id, raft.view().configuration);
        let (Some(lack), Some(answers), Standing::Voter) = (self.lack, raft.rejoin_answers(), members.standing(me))
        else {
            return Err(Obstacle::NotDue);
        };
        if let Lack::Entry(missing) = lack
            && let Some((holder, _)) = answers.iter().find(|(_, answer)| missing.can_be_in(answer))
        {
            return Err(Obstacle::HasEntry(*holder));
        }
        // A node that is behind has only missed a change. Any other may know voters that this node has forgotten.
        let own_end = StoredCopy::of(&raft.view()).last_entry();
        let knows_more = |answer: &RejoinReply| {
            (answer.last_log_term, answer.last_log_index) >= own_end && !are_same(&answer.configuration, members)
        };
        if let Some((other, _)) = answers.iter().find(|(_, answer)| knows_more(answer)) {
            return Err(Obstacle::OtherMembers(*other));
        }
        let mut possible_voters = members.ids().chain(self.voters.iter().copied());
        let silent = possible_voters.find(|id| *id != me && answers.iter().all(|(from, _)| from != id));
        silent.map_or(Ok(()), |id| Err(Obstacle::Silent(id)))
    }
}

impl EntryId {
    /// Reports whether a log has this entry, or a snapshot that can contain it.
    pub fn is_in(self, data: StoredCopy<'_>) -> bool {
        match data.term_at(self.index) {
            Some(term) => self.term == Term(0) || self.term == term,
            None => data.snapshot.is_some_and(|snapshot| {
                snapshot.last_included_index > self.index && snapshot.last_included_term >= self.term
            }),
        }
    }

    /// Reports whether the log of an answer can have this entry. An answer names only its last one.
    fn can_be_in(self, answer: &RejoinReply) -> bool {
        answer.last_log_index >= self.index && answer.last_log_term >= self.term
    }
}

fn voters_of(members: &Configuration) -> impl Iterator<Item = NodeId> {
    members.ids().filter(|id| members.standing(*id) == Standing::Voter)
}

/// Reports whether two configurations differ at most in their addresses.
fn are_same(one: &Configuration, other: &Configuration) -> bool {
    let part = |member: &raft_core::Member| (member.id, member.is_voter, member.goal);
    one.is_joint == other.is_joint && one.members.iter().map(part).eq(other.members.iter().map(part))
}
