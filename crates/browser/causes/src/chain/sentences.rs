//! Explains a sentence of the story by its own action or event.

use ftqueue::{Answer, Operation, Write};
use node::client::Failure;
use raft_core::{Event, FollowReason, Instant, LeadershipEvent, LogIndex, NodeId};
use recorder::claims::ElectionClaim;
use story::edited::OfChange;
use story::journal::just_before;
use story::{Claim as Told, Detour, Sentence, Shortage};
use trace::NonVoter;

use super::Chain;
use super::items::Wanted;
use crate::claim::Claim;
use crate::topic::{Topic, WhichCall};

/// What the answer to a sentence is about. Its title and its further questions come from this.
pub(crate) struct Subject {
    pub(crate) topic: Topic,
    /// The instant of the fact on the tape.
    pub(crate) at: Instant,
}

impl Chain<'_> {
    /// Adds the causes of what a sentence says. Returns `None` if it has no cause in the cluster.
    pub(super) fn sentence(&mut self, sentence: &Sentence) -> Option<Subject> {
        let mut at = sentence.at;
        let topic = match sentence.claim {
            // The page has dated these, so the tape has them a little earlier or later.
            Told::Gone { ref nodes, .. } | Told::Wiped { ref nodes } => {
                for &id in nodes {
                    self.add(self.stop_near(id, at).unwrap_or(at), Claim::Crashed(id));
                }
                at = self.with_same_faults(at);
                Topic::State(*nodes.first()?)
            }
            Told::Paused { ref nodes, is_paused } => {
                for &id in nodes {
                    let changed = self.change_near(id, at, |node| node.is_paused() == is_paused);
                    let claim = if is_paused { Claim::Paused(id) } else { Claim::Resumed(id) };
                    self.add(changed.unwrap_or(at), claim);
                }
                at = self.with_same_faults(at);
                Topic::State(*nodes.first()?)
            }
            Told::LeaderSplitOff { leader, .. } => {
                at = self.with_same_faults(at);
                self.out_of_reach(leader, at);
                Topic::Cluster
            }
            Told::NoMajority(shortage) => {
                at = self.with_same_faults(at);
                self.add(at, Claim::NoMajority(shortage));
                self.absent_voters(!matches!(shortage, Shortage::TooFew { .. }), at);
                Topic::Cluster
            }
            Told::LacksData { .. } => {
                at = self.with_same_faults(at);
                self.add(at, Claim::LacksData);
                self.absent_voters(false, at);
                Topic::Cluster
            }
            Told::MajorityRule { .. } | Told::NoLeaderYet | Told::VotesTooLate { .. } => {
                at = self.with_same_faults(at);
                self.headline(at);
                Topic::Cluster
            }

            Told::Back { node, .. } => {
                self.add(at, Claim::Started(node));
                Topic::State(node)
            }
            Told::Rejoins { node } => {
                self.add(at, Claim::IsNoVoter(node, NonVoter::Rejoining));
                self.step(node, at, |node| node.view().is_rejoining);
                Topic::State(node)
            }
            Told::TimesOut { node, term: None, .. } => {
                self.pre_candidacy(node, at);
                Topic::Role(node)
            }
            Told::TimesOut { node, term: Some(term), .. }
            | Told::Stands { node, term, .. }
            | Told::Competes { node, term } => {
                self.candidacy(node, term, at);
                Topic::Role(node)
            }
            Told::RaisedTerm { node, term, .. } => {
                self.candidacy(node, term, at);
                Topic::Term(node)
            }
            Told::Refuses { voter, candidate, .. } => {
                self.refusal(voter, candidate, at);
                Topic::Leads(candidate)
            }
            Told::Wins { leader, term, .. }
            | Told::Elected { leader, term, .. }
            | Told::Undisturbed { leader, term } => {
                at = self.while_running(leader, at);
                self.victory(leader, term, at);
                Topic::Role(leader)
            }
            Told::GoesOn { leader, .. } => {
                at = self.while_running(leader, at);
                self.role(leader, at);
                Topic::Role(leader)
            }
            Told::Disturbed { node, old, leader } => {
                at = self.while_running(leader, at);
                self.disturbance(node, old, leader, at);
                Topic::Leads(leader)
            }
            Told::StepsDown { node, newer } => {
                match newer {
                    Some(term) => self.candidacy(node, term, at),
                    None => self.resignation(node, at),
                }
                Topic::Role(node)
            }
            Told::StillBelieves { node, .. }
            | Told::Follows { node, .. }
            | Told::BreaksTie { node, .. }
            | Told::Unapplied { node, .. }
            | Told::ReadsStale { node, .. } => {
                at = self.while_running(node, at);
                self.present_role(node, at);
                Topic::Role(node)
            }
            Told::KeptTerm { node, .. } | Told::Prevented { node } | Told::Redirects { node, .. } => {
                at = self.while_running(node, at);
                self.leadership(node, at);
                Topic::Leads(node)
            }
            Told::Loses { ref nodes } => {
                let node = *nodes.first()?;
                self.leadership(node, at);
                Topic::Leads(node)
            }
            Told::Confirmed { leader } => {
                self.confirmation(leader, at);
                Topic::Leads(leader)
            }

            Told::Written { leader: node, index, .. }
            | Told::Adds { leader: node, last: index, .. }
            | Told::Copies { node, last: index, .. }
            | Told::SuccessorHas { node, index }
            | Told::Forgets { node, index }
            | Told::LogEnds { node, index }
            | Told::GetsSnapshot { node, index } => {
                self.entry(node, index, at);
                Topic::Entry(node, index)
            }
            Told::Drops { node, index } | Told::Replaces { node, index } | Told::Overwrites { node, index, .. } => {
                self.overwritten_entry(node, index, at);
                Topic::Overwritten(node, index)
            }
            Told::CaughtUp { ref nodes, index, missed, .. } => {
                let node = *nodes.first()?;
                let first = LogIndex(index.0.saturating_sub(missed).saturating_add(1));
                at = self.while_running(node, at);
                self.catching_up(node, first, at);
                Topic::CaughtUp(node, first)
            }
            Told::Committed { leader: node, index, .. }
            | Told::Commits { leader: node, index, .. }
            | Told::CountsAbsent { leader: node, index, .. }
            | Told::Protects { node, index, .. } => {
                self.commit(node, index, at);
                Topic::Committed(Some(node), index)
            }
            Told::CannotCommit { leader, index, .. } => {
                at = self.while_running(leader, self.with_same_faults(at));
                self.missing_copies(&self.node(leader, at)?, index, at);
                Topic::Committed(Some(leader), index)
            }
            Told::Lags { node, leader } | Told::Level { node, leader } => {
                at = self.while_running(node, at);
                self.lag(node, leader, at)?
            }
            Told::NothingLost { leader, .. } => {
                at = self.while_running(leader, at);
                self.nothing_lost(leader, at);
                Topic::NothingLost(leader)
            }
            Told::Lost { leader, index } => {
                at = self.while_running(leader, at);
                self.add(at, Claim::LacksCommitted(leader, index));
                self.role(leader, at);
                Topic::NothingLost(leader)
            }
            Told::Learns { leader, .. } | Told::PlansLeave { leader, .. } | Told::BothMajorities { leader, .. } => {
                self.configuration(leader, at)?
            }
            Told::Members { .. } => self.configuration(self.cluster(at).leader()?.id, at)?,

            Told::Done { ref write, answer, ref nodes, .. } => {
                let node = *nodes.first()?;
                at = self.while_running(node, at);
                self.effect(node, write, answer, at)
            }
            Told::Answered { ref operation, result, detour, .. } => self.answer(operation, result, detour, at),
            Told::AnsweredMany { .. } => {
                self.last_ended_call(at);
                Topic::Call(WhichCall::Last, None)
            }
            Told::OnlyReads { ref operation } => self.call_from(operation, at),
            Told::Waits { ref operation, .. } | Told::Stranded { ref operation, .. } => {
                self.waiting_call(operation, at)
            }
            Told::InLine { ref first, .. } => self.waiting_call(first, at),
            Told::Violated { .. } | Told::Found(_) => {
                self.verdict(at);
                Topic::Verdict
            }

            // These only repeat an action.
            Told::Start { .. }
            | Told::CutOff { .. }
            | Told::Links { .. }
            | Told::OneWay { .. }
            | Told::LinkedOnly { .. }
            | Told::Mended { .. }
            | Told::Beats { .. }
            | Told::Split { .. }
            | Told::Set(_)
            | Told::Altered { .. }
            | Told::Pending
            | Told::HandsOver { .. }
            | Told::Abandoned { .. }
            | Told::Cancelled
            | Told::Recovered => return None,
            // The card of the rule shows the two entries.
            Told::Differs { .. } | Told::GoesBack { .. } => return None,
            Told::Edited(OfChange::StopsLeading { node }) => {
                self.resignation(node, at);
                Topic::Role(node)
            }
            // The card shows the edit or the guard.
            Told::Edited(_) => return None,
            // No single recorded value stands for these.
            Told::Declines { .. } | Told::Unfinished | Told::Stretched { .. } | Told::Unseen => return None,
        };
        Some(Subject { topic, at })
    }

    /// Returns an instant, or the last one before it at which a node ran. The tape can have a crash before the story does.
    fn while_running(&self, id: NodeId, at: Instant) -> Instant {
        self.past(id).stopped(at).map_or(at, just_before)
    }

    /// Explains why a voter has just said no to a candidate, and why the candidate has asked.
    fn refusal(&mut self, voter: NodeId, candidate: NodeId, at: Instant) {
        let reason = |event: &Event| match *event {
            Event::VoteRefused { candidate: asker, reason, .. }
            | Event::Leadership(LeadershipEvent::PreVoteAnswered { candidate: asker, refusal: Some(reason) })
                if asker == candidate =>
            {
                Some(reason)
            }
            _ => None,
        };
        if let Some(step) = self.past(voter).last_step(at, |event| reason(event).is_some())
            && let Some((position, reason)) = step.find(reason)
        {
            let claim = Claim::Election(ElectionClaim::Refused(voter, candidate, reason));
            if let Some(request) = self.add_step(&step, step.message(position), claim) {
                self.role(candidate, request.flight.sent);
            }
        }
    }

    /// Explains how the term of a node has deposed an old leader, and how the new one has won.
    fn disturbance(&mut self, node: NodeId, old: NodeId, leader: NodeId, at: Instant) {
        self.role(leader, at);
        let is_deposed = |event: &Event| matches!(*event, Event::BecameFollower { reason: FollowReason::NewerTerm { from }, .. } if from == node);
        if let Some(step) = self.past(old).last_step(at, is_deposed) {
            self.new_term(&step);
        }
    }

    /// Explains why a leader has just become a follower.
    fn resignation(&mut self, id: NodeId, at: Instant) {
        let resigns = |event: &Event| matches!(event, Event::BecameFollower { .. });
        if let Some(step) = self.past(id).last_step(at, resigns) {
            self.became_follower(&step);
        }
    }

    /// Adds the step in which a majority has just confirmed a round of reads.
    fn confirmation(&mut self, leader: NodeId, at: Instant) {
        let confirms = |event: &Event| matches!(event, Event::ReadConfirmed { .. });
        if let Some(step) = self.past(leader).last_step(at, confirms)
            && let Some((position, ())) = step.find(|event| confirms(event).then_some(()))
        {
            self.add_step(&step, step.message(position), Claim::ConfirmsRead(leader));
        }
    }

    /// Explains why a node lacks the last commit of a leader, or else why it has its role.
    fn lag(&mut self, id: NodeId, leader: NodeId, at: Instant) -> Option<Topic> {
        let index = self.node(leader, self.while_running(leader, at))?.view().commit_index;
        if self.node(id, at)?.view().commit_index < index {
            self.commitment(Some(id), index, at);
            return Some(Topic::Committed(Some(id), index));
        }
        self.role(id, at);
        Some(Topic::Role(id))
    }

    /// Explains the entry with the latest configuration of a leader.
    fn configuration(&mut self, leader: NodeId, at: Instant) -> Option<Topic> {
        let at = self.while_running(leader, at);
        let index = self.node(leader, at)?.view().configuration_index;
        if index == LogIndex::ZERO {
            return None;
        }
        self.entry(leader, index, at);
        Some(Topic::Entry(leader, index))
    }

    /// Explains what a write has done to the queue of a node. If the queue does not show that, explains the call.
    fn effect(&mut self, id: NodeId, write: &Write, answer: Answer, at: Instant) -> Topic {
        let has = |queue, item| self.node(id, at).is_some_and(|node| Wanted(Some(queue), item).is_on(&node));
        match (write, answer) {
            (&Write::Push { qid, item }, _) if has(qid, item) => {
                self.item(id, Some(qid), item, at);
                Topic::Item(id, Some(qid), item)
            }
            (&Write::Pop { qid }, Answer::Item(item)) if !has(qid, item) => {
                self.item(id, Some(qid), item, at);
                Topic::Item(id, Some(qid), item)
            }
            _ => self.ended_call(&Operation::Write(write.clone()), Ok(answer), at),
        }
    }

    /// Explains the unusual way of a write, or else the call that has this result.
    fn answer(
        &mut self,
        operation: &Operation,
        result: Result<Answer, Failure>,
        detour: Option<Detour>,
        at: Instant,
    ) -> Topic {
        let is_unusual = match detour {
            Some(Detour::Survived | Detour::SentAgain | Detour::Repeated | Detour::Doubled) => true,
            Some(Detour::InTime(_)) | None => false,
        };
        if is_unusual && self.way_into_log(operation, at).is_some() {
            return Topic::Detour(operation.clone());
        }
        self.ended_call(operation, result, at)
    }
}
