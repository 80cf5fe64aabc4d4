//! Judges the answers of the hints.

use cluster::node::Node;
use cluster::protocol::Status;
use page::state::hints::HintClaim;
use page::state::quorum::Tally;
use raft_core::{LogIndex, NodeId, Role, Term};

use super::super::recorded::ever;
use super::{Oracle, State, is_count, voter_sets};

impl Oracle<'_> {
    pub(super) fn answer(&mut self, answer: &[HintClaim], running: &[&Node]) {
        for claim in answer {
            let is_true = self.hint_holds(claim, running).unwrap_or(false);
            self.findings.judge(claim, claim, is_true);
        }
    }

    /// Returns `None` if the claim speaks of a leader or a node that does not run.
    fn hint_holds(&self, claim: &HintClaim, running: &[&Node]) -> Option<bool> {
        let (truth, configuration, leader) = (self.truth, self.configuration(), self.leader());
        let leads = |id, term| {
            let status = truth.running(id).map(|state| &state.status);
            status.is_some_and(|it| (it.role, it.term) == (Role::Leader, term))
        };
        let was = |id, role, term| truth.has_been(id, role, term);
        let has_committed =
            |state: &State, index| (state.term_at(index)).is_some_and(|term| truth.is_committed(index, term));
        let members = || {
            (truth.ids.iter().copied())
                .filter(|id| configuration.member(*id).is_some() || truth.leaders().any(|it| it.0 == *id))
        };
        let counts = |status: &Status, tally: Tally, has: &dyn Fn(NodeId) -> bool| {
            (voter_sets(&status.configuration).iter()).any(|voters| is_count(truth, tally, voters, has))
        };
        let has_won = |id, term, votes: Tally| {
            let status = &truth.running(id)?.status;
            Some(
                leads(id, term)
                    && votes.count >= votes.needed
                    && counts(status, votes, &|id| status.votes.contains(&id)),
            )
        };
        Some(match *claim {
            HintClaim::Result(_) => true,
            HintClaim::Kept {
                index,
                ref items,
                copies,
                all,
            } => {
                let holders = members().filter(|id| truth.running(*id).is_some_and(|it| has_committed(it, index)));
                let queues = running
                    .iter()
                    .find(|node| Some(node.view().id) == self.named)?
                    .queues_summary()
                    .queues;
                has_committed(leader?, truth.committed())
                    && (copies, all) == (holders.count(), members().count())
                    && (items.is_empty() || queues.iter().any(|queue| queue.items == *items))
            }
            HintClaim::KeptButViolated(index) => truth.is_violated && leader?.status.last_index >= index,
            HintClaim::Lost(index, _) => {
                // If two nodes have led a term, the same index and term no longer mean the same entry.
                let is_shared = |term| truth.ids.iter().filter(|id| was(**id, Role::Leader, term)).count() > 1;
                let lacks = |index, term| !leader.is_some_and(|it| it.has(index, term)) || is_shared(term);
                (truth.commits.iter()).any(|commit| commit.index >= index && lacks(commit.index, commit.term))
            }
            HintClaim::TookOver(crashed, id, term) => {
                let mut since_leading = (truth.history(crashed).iter())
                    .skip_while(|(_, status)| status.as_ref().is_none_or(|it| it.role != Role::Leader));
                since_leading.any(|(_, status)| status.is_none()) && leads(id, term)
            }
            HintClaim::Leads(id, term) => leads(id, term),
            HintClaim::Won(id, term, votes) => has_won(id, term, votes)?,
            HintClaim::WonWhenAsked(before, id, term, votes) => {
                has_won(id, term, votes)? && was(before, Role::Leader, Term(term.0 - 1))
            }
            HintClaim::AlsoWon(id) => self.named != Some(id) && was(id, Role::Leader, leader?.status.term),
            HintClaim::AlsoAsked(id) => {
                let term = leader?.status.term;
                // A node can crash in the very step in which it becomes a candidate. Its disk still has its vote.
                let has_stood = || ever(truth, id, |it| (it.term, it.voted_for) == (term, Some(id)));
                (was(id, Role::Candidate, term) || has_stood()) && !was(id, Role::Leader, term)
            }
            HintClaim::NobodyElseAsked => {
                let term = leader?.status.term;
                let is_in_term = |id: &&NodeId| truth.states(**id).iter().any(|it| it.status.term == term);
                let mut others = truth
                    .ids
                    .iter()
                    .filter(|id| Some(**id) != self.named)
                    .filter(is_in_term);
                others.all(|id| !was(*id, Role::Candidate, term))
            }
            HintClaim::Unavailable(tally) => {
                let fits =
                    |voters: &Vec<NodeId>| (voters.len(), truth.needed(voters.len())) == (tally.all, tally.needed);
                !self.any_reaches_majority() && voter_sets(configuration).iter().any(fits)
            }
            HintClaim::Stuck(index, copies) => {
                let term = leader?.term_at(index)?;
                let is_flushed = |state: &State| state.has(index, term) && state.status.durable_index >= index;
                // The disk of a crashed node can have a write of which the node never learned that it was finished.
                let has_it = |id| truth.states(id).first().is_some_and(is_flushed);
                copies.count < copies.needed
                    && counts(&leader?.status, copies, &has_it)
                    && members().all(|id| has_it(id) || self.named.is_some_and(|named| !truth.reaches(named, id)))
            }
            HintClaim::CaughtUp(index) => members().all(|id| {
                truth.running(id).is_some_and(|it| {
                    it.status.last_applied >= index
                        && (has_committed(it, index) || index == LogIndex::ZERO || truth.is_violated)
                })
            }),
            HintClaim::GotSnapshot(id, index) => {
                let lacked = |it: &Status| it.last_index < index;
                let states = || truth.history(id).iter().flat_map(|(_, status)| status);
                let before = states().take_while(|it| it.snapshot_index < index).last();
                truth.running(id)?.status.snapshot_index == index
                    && before.is_none_or(lacked)
                    && (truth.ids.iter()).any(|by| {
                        ever(truth, *by, |it| {
                            it.role == Role::Leader && it.snapshot_index > LogIndex::ZERO
                        })
                    })
            }
            HintClaim::ShareTerm => {
                let term = leader?.status.term;
                truth.leaders().filter(|(id, _)| leads(*id, term)).count() > 1
            }
            HintClaim::MayBeDangerous => truth.is_violated,
            HintClaim::Harmless(id, followers) => {
                let status = &truth.running(id)?.status;
                let follows = |other| {
                    truth.reaches(id, other) && truth.running(other).is_some_and(|it| it.status.term <= status.term)
                };
                !truth.has_followers(id) && counts(status, followers, &follows)
            }
            HintClaim::BothLead([new, old]) => {
                self.named == Some(new.0) && new.0 != old.0 && leads(new.0, new.1) && leads(old.0, old.1)
            }
        })
    }
}
