//! Lets a node that rejoins vote without a leader, when it has the answers of all voters.
//!
//! The node moves past their terms, so no election that it has forgotten can still need its vote. It votes only for a log that is as up
//! to date as that of each voter, and stands only when it has such a log. This is safe only if the node knows who the voters are, which
//! the core cannot tell. So its host decides.

use super::{RejoinReply, Rejoining, end_of};
use crate::raft::{Out, Raft, TERM_MAX};
use crate::{Event, Instant, LogIndex, Machine, MembershipEvent, NodeId, Standing, Term};

impl Rejoining {
    /// Reports whether the node may vote for a candidate whose log ends at this term and index.
    pub(crate) fn may_vote_for(&self, end: (Term, LogIndex)) -> bool {
        // A learner can be ahead of all voters, and never stands. Its log matters only if no voter has kept its data.
        let has_data = |id| self.answer_of(id).is_some_and(|answer| !answer.is_rejoining);
        let voters_suffice = self
            .best_answer()
            .is_some_and(|best| best.configuration.voters().any(has_data));
        let matters =
            |from, answer: &RejoinReply| !voters_suffice || answer.configuration.standing(from) == Standing::Voter;
        self.knows_all
            && self
                .answers
                .iter()
                .all(|(from, answer)| end_of(answer) <= end || !matters(*from, answer))
    }

    /// Returns the answer with the most up-to-date log.
    pub(super) fn best_answer(&self) -> Option<&RejoinReply> {
        self.answers
            .iter()
            .map(|(_, answer)| answer)
            .max_by_key(|answer| end_of(answer))
    }
}

impl<M: Machine> Raft<M> {
    /// Returns the latest answer of each node, if this node rejoins, knows no leader, and does not rely on the answers yet.
    pub fn rejoin_answers(&self) -> Option<&[(NodeId, RejoinReply)]> {
        let rejoining = self.rejoining.as_ref()?;
        (!rejoining.knows_all && self.leader.is_none()).then_some(&rejoining.answers)
    }

    /// Lets the node vote for the best log among its [`Raft::rejoin_answers`], in a term after `forgotten`.
    ///
    /// Call this only if all voters have answered, also those that the node has forgotten. Otherwise committed entries can be lost.
    #[cold]
    pub fn rely_on_answers(&mut self, now: Instant, forgotten: Term, out: &mut Out<M>) {
        self.now = self.now.max(now);
        let last_term = self.hard_state.term.max(forgotten);
        if self.rejoin_answers().is_none() || last_term >= TERM_MAX {
            return;
        }
        if let Some(rejoining) = &mut self.rejoining {
            // A learner can be ahead of all voters, and never stands.
            let members = &self.members.in_force;
            rejoining
                .answers
                .retain(|(from, _)| members.standing(*from) == Standing::Voter);
        }
        self.vote_for_best_log(last_term, out);
        self.settle(out);
    }

    /// Enters the term after `last_term`, and votes for the best log from then on.
    pub(super) fn vote_for_best_log(&mut self, last_term: Term, out: &mut Out<M>) {
        // The node has adopted the terms of all answers. In the next one, it has not voted, and no leader has stopped counting it.
        self.reporter
            .report(out, Event::Membership(MembershipEvent::RejoinWithoutLeader));
        self.skip_to_term(last_term.next(), out);
        if let Some(rejoining) = &mut self.rejoining {
            rejoining.knows_all = true;
        }
    }
}
