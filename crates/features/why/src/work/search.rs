//! Finds the decisions behind a sentence of the story, or behind a value of a node.

use causes::Topic;
use causes::past::{Past, Since};
use ftqueue::{Command, Operation, Write};
use node::Node;
use node::protocol::NodeEvent;
use raft_core::{
    Event, FollowReason, IgnoreReason, Instant, LeadershipEvent, LogIndex, MembershipEvent, NodeId, Payload, Role,
    VoteRefusal,
};
use recorder::Recording;
use story::edited::OfChange;
use story::{Claim, Detour, Objection, Shortage};

use super::rules::{self, others, replication};
use super::transition::{Core, Transition};
use crate::messages::RuleUse;

/// Accepts the events that a search looks for.
type Wanted<'a> = &'a dyn Fn(&Event) -> bool;

/// A search backwards from an instant of the shown run.
#[derive(Clone, Copy)]
pub(super) struct Search<'a> {
    pub(super) recording: &'a Recording,
    pub(super) at: Instant,
}

impl Search<'_> {
    /// Returns the rules behind a claim. One that only tells an action or a setting has none.
    pub(super) fn behind_claim(self, claim: &Claim) -> Vec<RuleUse> {
        let second = match *claim {
            Claim::TimesOut { node, term: None, .. } => {
                self.rule(node, &|event| matches!(event, Event::BecamePreCandidate { .. }))
            }
            Claim::TimesOut { node, term: Some(term), .. } => {
                self.rule(node, &|event| *event == Event::BecameCandidate { term })
            }
            Claim::Stands { node, after_pre_vote: true, .. } => {
                self.rule(node, &|event| matches!(event, Event::Leadership(LeadershipEvent::PreVoteCounted { .. })))
            }
            Claim::Wins { leader, .. } | Claim::Elected { leader, .. } | Claim::Lost { leader, .. } => {
                self.deciding_vote(leader)
            }
            _ => None,
        };
        self.main_rule(claim).into_iter().chain(second).collect()
    }

    fn main_rule(self, claim: &Claim) -> Option<RuleUse> {
        use {Claim as C, Event as E, LeadershipEvent as L};
        match *claim {
            C::TimesOut { node, .. } | C::BreaksTie { node, .. } => {
                self.rule(node, &|event| matches!(event, E::ElectionTimedOut { .. }))
            }
            C::Stands { node, term, .. } | C::Competes { node, term } | C::RaisedTerm { node, term, .. } => {
                self.rule(node, &|event| *event == E::BecameCandidate { term })
            }
            C::KeptTerm { node, .. } => self.rule(node, &|event| matches!(event, E::BecamePreCandidate { .. })),
            C::Refuses { voter, candidate, why } => {
                self.rule(voter, &|event| objection(event) == Some((candidate, why)))
            }
            C::Wins { leader, .. } | C::Elected { leader, .. } => {
                self.rule(leader, &|event| matches!(event, E::VoteCounted { .. }))
            }
            C::Loses { .. }
            | C::NoMajority(Shortage::Apart)
            | C::MajorityRule { .. }
            | C::Split { .. }
            | C::NoLeaderYet
            | C::LacksData { .. }
            | C::Undisturbed { .. } => {
                let node = self.best_node()?;
                Some(others::majority(node.core(), node.view().configuration.voters().count()))
            }
            C::GoesOn { all, .. }
            | C::LeaderSplitOff { all, .. }
            | C::Stranded { all, .. }
            | C::NoMajority(Shortage::TooFew { all, .. } | Shortage::Edited { all, .. }) => {
                Some(others::majority(self.best_node()?.core(), all))
            }
            C::StepsDown { node, newer: Some(_) }
            | C::Edited(OfChange::StopsLeading { node })
            | C::Disturbed { old: node, .. } => self
                .rule(node, &|event| matches!(event, E::BecameFollower { reason: FollowReason::NewerTerm { .. }, .. })),
            C::StepsDown { node, newer: None } => {
                self.rule(node, &|event| matches!(event, E::BecameFollower { leader: None, .. }))
            }
            C::StillBelieves { node, .. } => self.of_state(node, others::unaware),
            C::Follows { node, leader } => self.rule(
                node,
                &|event| matches!(event, E::BecameFollower { leader: Some(known), .. } if *known == leader),
            ),
            C::HandsOver { from, .. } => {
                self.rule(from, &|event| matches!(event, E::Leadership(L::TransferStarted { .. })))
            }
            C::Declines { node, .. } => self.rule(node, &|event| {
                matches!(event, E::Leadership(L::TransferFailed(_)) | E::Membership(MembershipEvent::ChangeRefused(_)))
            }),
            C::Back { node, .. } | C::Forgets { node, .. } => self.of_state(node, others::start),
            C::Start { ref nodes } | C::Gone { ref nodes, keeps_disk: true, .. } => {
                self.of_state(*nodes.first()?, others::start)
            }
            C::Rejoins { node } => self.of_state(node, others::rejoin),
            C::Stretched { leader, .. } => self.of_state(leader, others::stretch),
            C::Learns { leader, .. } | C::PlansLeave { leader, .. } | C::BothMajorities { leader, .. } => {
                self.of_state(leader, others::members)
            }
            C::Members { .. } => Some(others::members(self.best_node()?.core())),
            C::Redirects { node, leader } => Some(others::redirect(self.node(node)?.core(), leader)),
            C::LogEnds { node, .. } | C::Differs { node, .. } => {
                self.rule(node, &|event| matches!(event, E::AppendRefused { .. }))
            }
            C::GoesBack { leader, node, .. } => {
                self.rule(leader, &|event| matches!(event, E::Backtracked { follower, .. } if *follower == node))
            }
            C::Drops { node, index } | C::Replaces { node, index } | C::Overwrites { node, index, .. } => {
                self.overwrite(node, index)
            }
            C::Protects { node, leader, index } => Some(others::protection(self.node(node)?.core(), leader, index)),
            C::Prevented { node } => self.rule(node, &|event| matches!(event, E::BecamePreCandidate { .. })),
            C::GetsSnapshot { node, .. } => self.rule(node, &|event| matches!(event, E::SnapshotInstalled { .. })),
            C::CaughtUp { ref nodes, index, .. } => self.storing(*nodes.first()?, index),
            C::Written { leader: node, index, .. }
            | C::Adds { leader: node, last: index, .. }
            | C::Copies { node, last: index, .. }
            | C::SuccessorHas { node, index } => self.storing(node, index),
            C::Committed { leader, index, .. }
            | C::Commits { leader, index, .. }
            | C::CountsAbsent { leader, index, .. }
            | C::CannotCommit { leader, index, .. } => self.commit(leader, index),
            C::Confirmed { leader } => self.rule(leader, &|event| matches!(event, E::ReadConfirmed { .. })),
            C::NothingLost { leader, .. } => self.of_state(leader, others::complete_log),
            C::Lost { leader, .. } => self.of_state(leader, others::incomplete_log),
            // The causes are about the first of the nodes, too.
            C::Done { ref write, ref nodes, .. } => {
                let node = self.node(*nodes.first()?).or_else(|| self.best_node())?;
                self.application(&node, write, false)
            }
            C::Answered { operation: Operation::Write(ref write), result: Ok(_), detour, .. } => {
                self.application(&self.best_node()?, write, detour == Some(Detour::Repeated))
            }
            C::Answered { operation: Operation::Read(_), result: Ok(_), .. } => {
                self.rule(self.best_node()?.view().id, &|event| matches!(event, E::ReadConfirmed { .. }))
            }
            C::Edited(OfChange::Asks { node, .. } | OfChange::Sees { node, .. } | OfChange::Decides { node, .. }) => {
                let first = self.recording.run_shown().first_difference()?;
                let node = self.node(node)?;
                Some(others::decision(node.core(), node.core().edits().of(first.line)?, &first.arguments))
            }
            C::Edited(OfChange::Guards { node, from, .. }) => {
                match self
                    .decision(node, &|event| matches!(event, E::Ignored { from: sender, .. } if *sender == from))?
                {
                    (step, E::Ignored { reason: IgnoreReason::ContradictsCommitted { index }, .. }) => {
                        Some(others::protection(&step.before, from, index))
                    }
                    _ => None,
                }
            }
            // These tell an action, a setting, or that nothing has been decided.
            C::Gone { .. }
            | C::Wiped { .. }
            | C::Paused { .. }
            | C::CutOff { .. }
            | C::Links { .. }
            | C::OneWay { .. }
            | C::LinkedOnly { .. }
            | C::Mended { .. }
            | C::Beats { .. }
            | C::Unapplied { .. }
            | C::ReadsStale { .. }
            | C::Altered { .. }
            | C::Pending
            | C::Set(_)
            | C::OnlyReads { .. }
            | C::Answered { .. }
            | C::AnsweredMany { .. }
            | C::Waits { .. }
            | C::Unfinished
            | C::Cancelled
            | C::Recovered
            | C::VotesTooLate { .. }
            | C::Lags { .. }
            | C::Level { .. }
            | C::InLine { .. }
            | C::Abandoned { .. }
            | C::Unseen
            | C::Found(_)
            | C::Edited(OfChange::GoesOnSo { .. } | OfChange::Leaderless { .. } | OfChange::VotesSplit { .. })
            | C::Edited(OfChange::Torn { .. } | OfChange::Flipped { .. } | OfChange::RolledBack { .. })
            | C::Edited(OfChange::FlushFails { .. } | OfChange::StoresLess { .. } | OfChange::FlushHangs { .. })
            | C::Violated { .. } => None,
        }
    }

    /// Returns the rule that has set a value, however long ago.
    pub(super) fn behind_value(self, topic: &Topic) -> Option<RuleUse> {
        use Event as E;
        let id = topic.node()?;
        let Some(node) = Past::of(self.recording, id).node_at(self.at) else {
            return self.of_state(id, others::start);
        };
        let now = node.view();
        match *topic {
            Topic::Leads(_) if now.role != Role::Leader => None,
            Topic::State(_) if node.is_paused() => None,
            Topic::State(_) | Topic::Role(_) | Topic::Leads(_) => {
                let since = self.since(id, &|state| {
                    (state.view().role, state.view().term, state.view().leader) == (now.role, now.term, now.leader)
                })?;
                since.rule(id, &|event| {
                    matches!(
                        event,
                        E::VoteCounted { .. }
                            | E::BecameCandidate { .. }
                            | E::BecamePreCandidate { .. }
                            | E::BecameFollower { .. }
                    )
                })
            }
            Topic::Term(_) => self
                .since(id, &|state| state.view().term == now.term)?
                .rule(id, &|event| matches!(event, E::BecameCandidate { .. } | E::BecameFollower { leader: None, .. })),
            Topic::Vote(_) if now.voted_for.is_some() => {
                let since =
                    self.since(id, &|state| (state.view().term, state.view().voted_for) == (now.term, now.voted_for))?;
                since.rule(id, &|event| matches!(event, E::BecameCandidate { .. } | E::VoteGranted { .. }))
            }
            Topic::CommitIndex(_) => self.commit(id, now.commit_index),
            Topic::Committed(_, index) => self.commit(id, index),
            Topic::Entry(_, index) | Topic::CaughtUp(_, index) => self.storing(id, index),
            Topic::Overwritten(_, index) => self.overwrite(id, index),
            _ => None,
        }
    }

    /// Returns the node, or if it is down, the node as it would start from its disk.
    fn node(self, id: NodeId) -> Option<Node> {
        let from_disk = || Some(self.recording.disk_at(self.recording.run_shown(), id, self.at)?.starts_as);
        Past::of(self.recording, id).node_at(self.at).or_else(from_disk)
    }

    fn nodes(self) -> impl Iterator<Item = Node> {
        let run = self.recording.run_at(self.recording.run_shown(), self.at);
        run.checked_run.tape.members_at(self.at).into_iter().filter_map(move |id| self.node(id))
    }

    /// Returns the node that has applied most; of several, the latest leader.
    fn best_node(self) -> Option<Node> {
        self.nodes()
            .max_by_key(|state| (state.view().last_applied, state.view().role == Role::Leader, state.view().term))
    }

    fn of_state(self, id: NodeId, word: fn(&Core) -> RuleUse) -> Option<RuleUse> {
        Some(word(self.node(id)?.core()))
    }

    /// Returns the search from the step in which something became true of a node.
    fn since(self, id: NodeId, holds: &dyn Fn(&Node) -> bool) -> Option<Self> {
        match Past::of(self.recording, id).since(self.at, Instant(0), holds)? {
            Since::Step(step) => Some(Search { at: step.at(), ..self }),
            Since::Start(_) | Since::Unrecorded(_) => None,
        }
    }

    /// Returns the last wanted event of a node within a few seconds, and its transition.
    fn decision(self, id: NodeId, is_wanted: Wanted) -> Option<(Transition, Event)> {
        let is_found = |event: &NodeEvent| matches!(event, NodeEvent::Raft(event) if is_wanted(event));
        let past = Past::of(self.recording, id);
        let (start, step) = past.last_step_with_start(self.at, &is_found)?;
        let (position, event) = step.find(|event| is_wanted(event).then(|| event.clone()))?;
        Some((Transition::recorded(&past, &start, &step, position)?, event))
    }

    fn rule(self, id: NodeId, is_wanted: Wanted) -> Option<RuleUse> {
        let (step, event) = self.decision(id, is_wanted)?;
        rules::behind(&step, &event)
    }

    /// Returns why the voter that completed a leader's majority said yes.
    fn deciding_vote(self, candidate: NodeId) -> Option<RuleUse> {
        let term = self.node(candidate)?.view().term;
        let election =
            self.since(candidate, &|state| (state.view().role, state.view().term) == (Role::Leader, term))?;
        let (voter, _) =
            election.decision(candidate, &|event| matches!(event, Event::BecameLeader { .. }))?.0.message?;
        election.rule(voter, &|event| *event == Event::VoteGranted { candidate, term })
    }

    fn storing(self, id: NodeId, index: LogIndex) -> Option<RuleUse> {
        let node = self.node(id).filter(|node| index <= node.view().last_index())?;
        let own = node.view().entry(index).map(|entry| entry.term);
        let has_it = |it: &Node| {
            index <= it.view().last_index()
                && it.view().entry(index).zip(own).is_none_or(|(entry, own)| entry.term == own)
        };
        let (step, event) = self.since(id, &has_it)?.decision(id, &|event| match *event {
            Event::Appended { first, last, .. } => (first..=last).contains(&index),
            Event::SnapshotInstalled { last_included_index, .. } => index <= last_included_index,
            _ => false,
        })?;
        if step.after.view().role == Role::Leader {
            return Some(rules::dated(replication::own_entry(&step, index), &step));
        }
        rules::behind(&step, &event)
    }

    fn overwrite(self, id: NodeId, index: LogIndex) -> Option<RuleUse> {
        self.rule(id, &|event| matches!(*event, Event::Truncated { from, last, .. } if (from..=last).contains(&index)))
    }

    /// Returns how a node has learned that an entry is committed, or why a leader with this entry does not commit it.
    fn commit(self, id: NodeId, index: LogIndex) -> Option<RuleUse> {
        let node = self.node(id)?;
        if index <= node.view().commit_index {
            let since = self.since(id, &|state| index <= state.view().commit_index)?;
            return since.rule(id, &|event| match *event {
                Event::CommitAdvanced { from, to, .. } => from < index && index <= to,
                Event::SnapshotInstalled { last_included_index, .. } => index <= last_included_index,
                _ => false,
            });
        }
        let leaders = self
            .nodes()
            .filter(|state| state.view().role == Role::Leader && state.view().entry(index) == node.view().entry(index));
        replication::held_commit(leaders.max_by_key(|state| (state.view().id == id, state.view().term))?.core(), index)
    }

    /// Returns the rule by which the last entry with this write took effect, or did not do so again.
    fn application(self, node: &Node, wanted: &Write, is_repeat: bool) -> Option<RuleUse> {
        let view = node.view();
        let applied = (view.snapshot_index().0 + 1..=view.last_applied.0).rev().map(LogIndex);
        let mut copies = applied.filter_map(|index| match &view.entry(index)?.payload {
            Payload::Command(Command::Write { session, sequence, write }) if write == wanted => {
                Some((index, (*session, *sequence)))
            }
            _ => None,
        });
        let (index, request) = copies.next()?;
        if is_repeat
            && node.rules().deduplicate_in_machine
            && let Some((first, _)) = copies.rfind(|(_, earlier)| *earlier == request)
        {
            return Some(others::repeat(node.core(), request.1, [first, index]));
        }
        self.rule(view.id, &|event| matches!(*event, Event::Applied { first, last } if (first..=last).contains(&index)))
    }
}

/// Returns the candidate and the reason, if the event is a refusal that the story tells.
fn objection(event: &Event) -> Option<(NodeId, Objection)> {
    let (Event::VoteRefused { candidate, reason, .. }
    | Event::Leadership(LeadershipEvent::PreVoteAnswered { candidate, refusal: Some(reason) })) = *event
    else {
        return None;
    };
    match reason {
        VoteRefusal::HearsLeader { .. } => Some((candidate, Objection::HearsLeader)),
        VoteRefusal::LogBehind { .. } => Some((candidate, Objection::NewerLog)),
        _ => None,
    }
}
