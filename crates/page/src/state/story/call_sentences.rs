//! The sentences about a person's operations: the way of a write, and the answers.

use ftqueue::{Command, Operation, Write};
use raft_core::{Entry, Instant, LogIndex, Payload};

use super::claim::Statement;
use super::scene::{Rank, Telling};
use crate::state::cluster::Node;
use crate::state::quorum::Tally;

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
