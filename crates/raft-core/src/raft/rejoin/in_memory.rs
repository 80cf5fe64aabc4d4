//! Recovers a cluster whose logs are in memory, when too many of its nodes have restarted. No person can do that from outside.
//!
//! 1. A node without data and without a leader collects the answers of the others for several election timeouts.
//! 2. If a majority has answered, and the voters with data are no majority, it asks the member with the best log to stand.
//! 3. That member stands in a new [epoch](Term::epoch). Nodes without data vote for it, and the others compare logs as usual.
//! 4. If it is a learner, it leads only until a majority of the voters has its log.
//!
//! A node that did not answer may have committed more. So a node with entries enters a later epoch only if it sees that these are not lost.
//! Otherwise it takes no part, and keeps its log. If no member answers with entries, the founders start an empty cluster.

use super::end_of;
use crate::raft::{Out, Raft, RoleState, TERM_MAX};
use crate::{
    EmptyDisk, Event, LogIndex, Machine, MembershipEvent, Message, NodeId, PreVote, Rejoin, RejoinEnd, RejoinReply,
    Standing, Term,
};

/// The number of election timeouts for which a node collects answers.
const COLLECTING_TIMEOUTS: u8 = 10;

impl<M: Machine> Raft<M> {
    #[inline]
    pub(crate) fn is_in_memory(&self) -> bool {
        self.options.empty_disk == EmptyDisk::InMemory
    }

    /// Reports whether the node must ignore a message because of its epoch.
    #[cold]
    pub(crate) fn is_of_other_epoch(&self, message: &Message<M::Command>) -> bool {
        let (ours, theirs) = (self.hard_state.term.epoch(), message.term().epoch());
        let senders_entry = match message {
            _ if theirs == ours => return false,
            // These change no term, and show that a copy exists.
            Message::Rejoin(_) | Message::RejoinReply(_) | Message::PreVote(_) => return false,
            _ if theirs < ours => return true,
            _ if self.log.last_index() == LogIndex::ZERO => return false,
            Message::RequestVote(request) => (request.last_log_term, request.last_log_index),
            Message::AppendEntries(append) => (append.prev_log_term, append.prev_log_index),
            _ => return true,
        };
        // Within one epoch, a log with a later entry than a committed one has that entry, too (Leader Completeness).
        let committed = (
            self.log.term_at(self.commit_index).unwrap_or_default(),
            self.commit_index,
        );
        senders_entry.0.epoch() != self.log.last_term().epoch() || senders_entry < committed
    }

    /// Lets a learner with entries ask the voters for pre-votes at an election timeout. It counts no answer, but a voter without data asks
    /// each node that it hears. It may have forgotten the learner, which sends nothing else.
    #[cold]
    pub(crate) fn show_copy_of_learner(&mut self) {
        let request = PreVote {
            term: self.hard_state.term,
            last_log_index: self.log.last_index(),
            last_log_term: self.log.last_term(),
            asked_at: self.now,
        };
        if self.members.in_force.standing(self.config.id) == Standing::Learner {
            let voters = self.other_voters().into_iter();
            self.released.extend(voters.map(|to| (to, Message::PreVote(request))));
        }
    }

    /// Decides at an election timeout whether the cluster needs a recovery, if the node has collected answers for long enough.
    #[cold]
    pub(crate) fn recover_if_due(&mut self, had_leader: bool, out: &mut Out<M>) {
        let is_due = |rejoining: &&mut Box<super::Rejoining>| had_leader || rejoining.rounds >= COLLECTING_TIMEOUTS;
        let Some(rejoining) = self.rejoining.as_mut().filter(is_due) else {
            return;
        };
        rejoining.rounds = 0;
        let (nonce, mut answers) = (rejoining.nonce, std::mem::take(&mut rejoining.answers));
        if had_leader {
            return;
        }
        answers.push((self.config.id, self.own_answer(nonce)));
        let has_answered = |id| answers.iter().any(|(from, _)| *from == id);
        let Some((best, answer)) = best_of(&answers) else {
            if self.is_voter() && self.members.in_force.is_majority(has_answered) {
                self.end_rejoin_as_founder(out);
            }
            return;
        };
        let can_vote = |other: &RejoinReply| {
            !other.is_rejoining && other.last_log_index > LogIndex::ZERO && other.term.epoch() == answer.term.epoch()
        };
        let has_data = |id| answers.iter().any(|(from, other)| *from == id && can_vote(other));
        if !answer.configuration.is_majority(has_answered) || answer.configuration.is_majority(has_data) {
            return;
        }
        let term = self.hard_state.term;
        if *best == self.config.id {
            return self.stand_for_recovery(term, out);
        }
        let request = Rejoin { term, nonce, needs_admission: false };
        self.released.push((*best, Message::Rejoin(request)));
    }

    /// Stands in a new epoch, because a node in the term `asker` has found that this one has the best log.
    #[cold]
    pub(super) fn stand_for_recovery(&mut self, asker: Term, out: &mut Out<M>) {
        let term = self.hard_state.term;
        // Only a voter repeats its election by itself.
        let is_candidate = self.is_voter() && matches!(self.role, RoleState::Candidate(_));
        let stands_already = is_candidate && term.epoch() > self.log.last_term().epoch();
        // Two nodes that stand at once get different epochs.
        let first = Term::first_of_epoch(term.max(asker).epoch() + u64::from(self.config.id.0));
        let has_entries = self.log.last_index() > LogIndex::ZERO;
        let is_member = self.members.in_force.member(self.config.id).is_some();
        if is_member && has_entries && self.heard_leader().is_none() && !stands_already && first < TERM_MAX {
            self.end_rejoin_as_founder(out);
            self.skip_to_term(first, out);
            self.campaign(Message::RequestVote, out);
        }
    }

    fn end_rejoin_as_founder(&mut self, out: &mut Out<M>) {
        if self.rejoining.take().is_some() {
            let ended = MembershipEvent::RejoinEnded(RejoinEnd::NewCluster);
            self.reporter.report(out, Event::Membership(ended));
        }
    }

    /// Reports whether a candidate whose log ends here would found the present epoch, and no member has answered with a better log.
    pub(crate) fn is_recovery_by_best_log(&self, end: (Term, LogIndex)) -> bool {
        let answers = self.rejoining.as_ref().map_or(&[][..], |rejoining| &rejoining.answers);
        self.is_in_memory()
            && end.1 > LogIndex::ZERO
            && end.0.epoch() < self.hard_state.term.epoch()
            && best_of(answers).is_none_or(|(_, best)| end_of(best) <= end)
    }

    /// Lets the vote for a candidate whose log ends at `last_index` stand for an admission. The node stands itself only when it has that log.
    pub(crate) fn note_vote_for_recovery(&mut self, last_index: LogIndex) {
        let (is_in_memory, term) = (self.is_in_memory(), self.hard_state.term);
        if let Some(rejoining) = self.rejoining.as_mut().filter(|_| is_in_memory) {
            rejoining.admitted = rejoining.admitted.max(Some((term, last_index.next())));
        }
    }

    /// Reports whether a node that rejoins has voted in its term. The leader then needs it for a majority from the start.
    pub(super) fn has_voted_for_recovery(&self) -> bool {
        self.is_in_memory() && self.hard_state.voted_for.is_some()
    }
}

/// Returns the answer with the best log among the nodes that have entries, and are members in their own log. Of equal logs, a voter's is better.
fn best_of(answers: &[(NodeId, RejoinReply)]) -> Option<&(NodeId, RejoinReply)> {
    let copies = answers.iter().filter(|(from, answer)| {
        answer.last_log_index > LogIndex::ZERO && answer.configuration.member(*from).is_some()
    });
    copies.max_by_key(|(from, answer)| {
        let is_voter = answer.configuration.standing(*from) == Standing::Voter;
        (end_of(answer), is_voter, std::cmp::Reverse(*from))
    })
}
