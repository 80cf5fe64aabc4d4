//! The sentences about a person's operations: the way of a write, and the answers.

use ftqueue::{Operation, Write};
use raft_core::{Instant, Line, LogIndex};

use super::claim::{Claim, Detour};
use super::scene::{Rank, Telling};
use crate::cluster::Node;
use crate::diagnosis::is_reached;

impl Telling<'_> {
    /// Drafts the way of the episode's own write: into the leader's log, and to a majority.
    pub(super) fn draft_call(&mut self) {
        let cluster = self.cluster;
        for (at, node, leader) in std::mem::take(&mut self.news.redirections) {
            if at >= self.scene.began {
                self.draft(at, cluster.term(), Rank::Detail, 1, Claim::Redirects { node, leader });
            }
        }
        let Some(call) = self.calls.of(self.scene.action) else {
            return;
        };
        let (Operation::Write(write), Some(leader)) = (call.operation.clone(), call.leader(cluster)) else {
            return;
        };
        let found = call.entries(leader).next().filter(|(term, _)| *term == leader.term());
        if let Some((_, index)) = found {
            self.draft_write(leader, write, index);
        }
    }

    fn draft_write(&mut self, leader: &Node, write: Write, index: LogIndex) {
        let (id, term) = (leader.id, leader.term());
        let Some(status) = &leader.status else { return };
        if let Some((at, is_sent)) = self.first_step(leader, index) {
            self.draft(at, term, Rank::Detail, 1, Claim::Written { leader: id, write: write.clone(), index, is_sent });
            let reach = self.cluster.tally_for(leader, &|node| is_reached(self.cluster, leader, node));
            if self.is_call_stranded() && !reach.is_enough() {
                let (count, all) = (reach.count, reach.all);
                self.draft(
                    at,
                    term,
                    Rank::Detail,
                    1,
                    Claim::CannotCommit { leader: id, write: write.clone(), index, count, all },
                );
            }
        }
        let commit = (self.news.steps.iter())
            .rfind(|step| step.leader == id && !step.copies.is_empty() && (step.first..=step.last).contains(&index));
        let is_written = |told: &Claim| matches!(told, Claim::Written { index: at, .. } if *at == index);
        if let Some(step) = commit
            && status.configuration_index < index
            && !status.configuration.is_joint
            && self.told(&is_written) > 0
            && self.told(&|told| matches!(told, Claim::Commits { index: at, .. } if *at >= index)) == 0
        {
            let tally = leader.threshold.count(&status.configuration, &|id| step.copies.contains(&id)).weakest();
            if self.cluster.is_edited(Line::CopiesNeeded) || !self.cluster.counts_confirmations() {
                // The leader's count need not be a majority, nor true.
                let claim = Claim::Commits {
                    leader: id,
                    index,
                    write: Some(write),
                    copies: tally.count,
                    all: tally.all,
                    is_replaced: false,
                };
                self.draft(step.at.max(self.scene.began), term, Rank::Detail, usize::MAX, claim);
            } else if tally.is_enough() {
                let claim = Claim::Committed { leader: id, index, copies: tally.count, all: tally.all };
                self.draft(step.at.max(self.scene.began), term, Rank::Detail, 1, claim);
            }
        }
    }

    /// Returns when a leader first sent or committed one of its entries in this episode, and whether it sent it.
    fn first_step(&self, leader: &Node, index: LogIndex) -> Option<(Instant, bool)> {
        let mut steps = (self.news.steps.iter()).filter(|step| step.leader == leader.id);
        let step = steps.find(|step| (step.first..=step.last).contains(&index))?;
        Some((step.at.max(self.scene.began), step.copies.is_empty()))
    }

    /// Reports whether the episode's own call waits on a side without a majority.
    pub(super) fn is_call_stranded(&self) -> bool {
        self.calls.is_stranded(self.scene.action, self.cluster)
    }

    /// Tells the result of the episode's own call, if it has one. Reports whether it did.
    pub(super) fn tell_own_answer(&mut self) -> bool {
        let (id, cluster) = (self.scene.action, self.cluster);
        let Some(answer) = self.calls.of(id).and_then(|call| call.answer(cluster)) else {
            return false;
        };
        self.tell(Rank::Answer, answer);
        self.calls.forget(id);
        true
    }

    /// Tells the results that calls of earlier episodes have got. If the episode `is_ending`, none of them waits for anything.
    pub(super) fn tell_earlier_answers(&mut self, is_ending: bool) {
        while let Some(mut answer) = self.calls.take_answer(Some(self.scene.action), is_ending, self.cluster) {
            // The sentences about the commit have told its way.
            if let Claim::Answered { detour: detour @ Some(Detour::InTime(_) | Detour::Survived), .. } = &mut answer
                && self.told(&|told| matches!(told, Claim::Commits { .. })) > 0
            {
                *detour = None;
            }
            self.tell(Rank::Answer, answer);
        }
    }
}
