//! Brings back a node that has lost its disk, and with it the votes and acknowledgements that it gave (dissertation 3.8).
//!
//! Such a node acts as a learner. It stores [`NodeId::NOBODY`] as its vote, so it still knows that after a restart.
//!
//! 1. It sends Rejoin with a random nonce to all members, and answers no append.
//! 2. The leader stops counting it, appends a no-op, and replies with the index.
//! 3. When this entry is committed and on the node's disk, the node votes again.
//!
//! The log up to that entry contains everything that was committed with the node's help. And a majority without the node has an entry that
//! no earlier candidate has, so no election that the node has forgotten can still be won.
//!
//! If the members with data are no majority, there is no leader to ask. The node then waits for the answers of *all* members. It moves past
//! their terms, and votes only for a log that is as up to date as that of each voter.

use rand::RngExt;
use serde::{Deserialize, Serialize};

use super::{Out, Raft, RoleState, TERM_MAX};
use crate::{
    EmptyDisk, Event, IgnoreReason, LogIndex, Machine, MembershipEvent, Message, NodeId, Payload, Rejoin, RejoinEnd,
    RejoinReply, Standing, Term,
};

/// A node waits this many election timeouts before it believes that it is alone, or that all data is lost. The cluster may have grown, and
/// the node learns of the new members only from their messages.
const LONELY_TIMEOUTS: u8 = 4;
/// The only founder waits this many if it knows that it had data. That is longer than the stretched timeout of any other node.
const SOLE_FOUNDER_TIMEOUTS: u8 = 24;

/// The state of a node that rejoins.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Rejoining {
    nonce: u64,
    /// The latest answer of each node.
    answers: Vec<(NodeId, RejoinReply)>,
    /// The term whose leader has admitted this node, and the entry that the node needs.
    admitted: Option<(Term, LogIndex)>,
    /// Whether the node relies on the answers of all members instead.
    knows_all: bool,
    /// Whether an election timeout has passed since the first answer, in which further members could answer.
    has_waited: bool,
    /// How often the node has asked all members since a message from an unknown node. It asks at its boot and at each election timeout.
    rounds: u8,
}

impl Rejoining {
    /// Reports whether the node may vote for a candidate whose log ends at this term and index.
    pub(super) fn may_vote_for(&self, end: (Term, LogIndex)) -> bool {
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
    fn best_answer(&self) -> Option<&RejoinReply> {
        self.answers
            .iter()
            .map(|(_, answer)| answer)
            .max_by_key(|answer| end_of(answer))
    }

    fn answer_of(&self, id: NodeId) -> Option<&RejoinReply> {
        self.answers
            .iter()
            .find(|(from, _)| *from == id)
            .map(|(_, answer)| answer)
    }
}

fn end_of(answer: &RejoinReply) -> (Term, LogIndex) {
    (answer.last_log_term, answer.last_log_index)
}

impl<M: Machine> Raft<M> {
    /// Starts to rejoin at a boot, if the disk was wiped or the last boot had not finished rejoining.
    pub(super) fn rejoin_if_needed(&mut self, out: &mut Out<M>) {
        let was_rejoining = self.hard_state.voted_for == Some(NodeId::NOBODY);
        let is_wiped = self.hard_state.term == Term(0) && self.options.empty_disk != EmptyDisk::New;
        if (was_rejoining || is_wiped) && self.can_rejoin() {
            self.hard_state.voted_for = None;
            let nonce = self.rng.random();
            self.rejoining = Some(Box::new(Rejoining {
                nonce,
                answers: Vec::new(),
                admitted: None,
                knows_all: false,
                has_waited: false,
                rounds: 0,
            }));
            out.events.push(Event::Membership(MembershipEvent::RejoinStarted));
            self.ask_to_rejoin();
        }
    }

    fn can_rejoin(&self) -> bool {
        self.options.features.rejoin_as_learner
            && self.config.rules.catch_up_after_wipe
            && self.options.basic_peers.is_empty()
            && !self.config.members.contains(&NodeId::NOBODY)
    }

    /// Sends Rejoin to every node that is a member as far as any answer says.
    pub(super) fn ask_to_rejoin(&mut self) {
        let Some(rejoining) = &mut self.rejoining else { return };
        rejoining.has_waited = !rejoining.answers.is_empty();
        rejoining.rounds = rejoining.rounds.saturating_add(1);
        let mut nodes: Vec<NodeId> = self.members.in_force.ids().collect();
        for id in rejoining
            .answers
            .iter()
            .flat_map(|(_, answer)| answer.configuration.ids())
        {
            super::quorum::insert(&mut nodes, id);
        }
        for to in nodes {
            self.send_rejoin(to);
        }
    }

    /// Asks the sender of a message, if it has not answered. It may be a member that this node has forgotten.
    #[cold]
    pub(super) fn ask_stranger(&mut self, from: NodeId) {
        if let Some(rejoining) = self
            .rejoining
            .as_mut()
            .filter(|rejoining| rejoining.answer_of(from).is_none())
        {
            rejoining.rounds = 0;
            self.send_rejoin(from);
        }
    }

    /// Sends Rejoin to one node, if this node rejoins.
    #[cold]
    pub(super) fn send_rejoin(&mut self, to: NodeId) {
        if let Some(rejoining) = self.rejoining.as_ref().filter(|_| to != self.config.id) {
            let request = Rejoin {
                term: self.hard_state.term,
                nonce: rejoining.nonce,
                needs_admission: !rejoining.knows_all,
            };
            self.released.push((to, Message::Rejoin(request)));
        }
    }

    /// Reports whether the node must not answer its leader, which would count the answer.
    pub(super) fn awaits_admission(&self) -> bool {
        let is_admitted =
            |rejoining: &Rejoining| rejoining.admitted.is_some_and(|(term, _)| term == self.hard_state.term);
        self.rejoining
            .as_ref()
            .is_some_and(|rejoining| !rejoining.knows_all && !is_admitted(rejoining))
    }

    /// Answers a node that rejoins. The leader of its term admits it.
    #[cold]
    pub(super) fn rejoin(&mut self, from: NodeId, request: Rejoin, out: &mut Out<M>) {
        let term = self.hard_state.term;
        let admitted_at = if request.needs_admission && request.term == term {
            self.admit(from, request.nonce, out)
        } else {
            None
        };
        let reply = RejoinReply {
            term,
            nonce: request.nonce,
            last_log_index: self.log.last_index(),
            last_log_term: self.log.last_term(),
            is_rejoining: self.rejoining.is_some(),
            configuration: self.members.in_force.clone(),
            admitted_at,
        };
        self.released.push((from, Message::RejoinReply(Box::new(reply))));
    }

    fn admit(&mut self, node: NodeId, nonce: u64, out: &mut Out<M>) -> Option<LogIndex> {
        let RoleState::Leader(leader) = &mut self.role else {
            return None;
        };
        let place = leader.place(node)?;
        if let Some((_, index)) = leader.peers[place]
            .contact
            .admission
            .filter(|(known, _)| *known == nonce)
        {
            return Some(index);
        }
        let index = self.log.last_index().next();
        leader.forget_progress(place, index);
        leader.peers[place].contact.admission = Some((nonce, index));
        self.assign_seats();
        out.events
            .push(Event::Membership(MembershipEvent::RejoinAdmitted { node, index }));
        Some(self.append_own(Payload::NoOp, out))
    }

    /// Makes a leader count the followers again that have rejoined.
    #[cold]
    pub(super) fn count_rejoined(&mut self) {
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        let mut is_news = false;
        for (progress, peer) in leader.progress.iter().zip(&mut leader.peers) {
            let held = progress.match_index.min(self.commit_index);
            if peer.contact.is_rejoining() && peer.contact.admission.is_some_and(|(_, index)| index <= held) {
                (peer.contact.has_rejoined, is_news) = (true, true);
            }
        }
        if is_news {
            leader.heartbeat_due = true; // The follower waits for the commit index.
            self.update_followers();
        }
    }

    /// Records the answer of another node.
    #[cold]
    pub(super) fn rejoin_reply(&mut self, from: NodeId, reply: RejoinReply, out: &mut Out<M>) {
        let Some(rejoining) = self
            .rejoining
            .as_mut()
            .filter(|rejoining| rejoining.nonce == reply.nonce)
        else {
            return self.ignore(from, IgnoreReason::Outdated, out);
        };
        rejoining.admitted = rejoining
            .admitted
            .max(reply.admitted_at.map(|index| (reply.term, index)));
        rejoining.answers.retain(|(other, _)| *other != from);
        rejoining.answers.push((from, reply));
    }

    /// Lets a node that rejoins vote again, as soon as that is safe.
    #[cold]
    pub(super) fn settle_rejoin(&mut self, out: &mut Out<M>) {
        if let Some(reason) = self.rejoin_end() {
            self.rejoining = None;
            // The node may have voted in this term before it lost its disk, so it gives no other vote.
            self.hard_state.voted_for = self.hard_state.voted_for.or(self.leader);
            out.events.push(Event::Membership(MembershipEvent::RejoinEnded(reason)));
        } else if self.is_needed_for_majority() && self.hard_state.term < TERM_MAX {
            // The node has adopted the terms of all answers. In the next one, it has not voted, and no leader has stopped counting it.
            out.events.push(Event::Membership(MembershipEvent::RejoinWithoutLeader));
            self.skip_term(out);
            if let Some(rejoining) = &mut self.rejoining {
                rejoining.knows_all = true;
            }
            self.settle_rejoin(out);
        }
    }

    fn rejoin_end(&self) -> Option<RejoinEnd> {
        let rejoining = self.rejoining.as_ref()?;
        if !self.can_rejoin() {
            return Some(RejoinEnd::Unsupported);
        }
        let (own, founders) = (self.config.id, &self.members.in_force);
        let has_answered = |id: NodeId| id == own || rejoining.answer_of(id).is_some();
        let is_new = self.options.empty_disk == EmptyDisk::Unknown
            && self.log.last_index() == LogIndex::ZERO
            && self.leader.is_none()
            && (founders.members.len() > 1 || rejoining.rounds > LONELY_TIMEOUTS)
            && rejoining
                .answers
                .iter()
                .all(|(_, answer)| answer.last_log_index == LogIndex::ZERO)
            && (founders.ids().all(has_answered) || (rejoining.has_waited && founders.is_majority(has_answered)));
        if is_new {
            return Some(RejoinEnd::NewCluster);
        }
        let durable = self.disk.durable_index;
        // Only the leader that admitted the node is known not to have counted it.
        let has_entry = rejoining
            .admitted
            .is_some_and(|(term, index)| term == self.hard_state.term && index <= durable.min(self.commit_index));
        let has_best_log = self
            .log
            .term_at(durable)
            .is_some_and(|term| rejoining.may_vote_for((term, durable)));
        (has_entry || has_best_log).then_some(RejoinEnd::CaughtUp)
    }

    /// Reports whether all members have answered, and those with data cannot elect a leader without nodes that rejoin.
    fn is_needed_for_majority(&self) -> bool {
        let Some(rejoining) = self.rejoining.as_ref().filter(|rejoining| !rejoining.knows_all) else {
            return false;
        };
        let own_end = (self.log.last_term(), self.log.last_index());
        let configuration = rejoining
            .best_answer()
            .filter(|best| end_of(best) > own_end)
            .map_or(&self.members.in_force, |best| &best.configuration);
        let has_found_data = rejoining
            .best_answer()
            .is_some_and(|best| best.last_log_index > LogIndex::ZERO);
        let patience = if configuration.members.len() == 1 {
            SOLE_FOUNDER_TIMEOUTS
        } else {
            LONELY_TIMEOUTS
        };
        let is_all_lost = rejoining.rounds > patience && self.options.empty_disk != EmptyDisk::WipedInGrownCluster;
        (has_found_data || is_all_lost)
            && configuration.standing(self.config.id) == Standing::Voter
            && configuration
                .ids()
                .all(|id| id == self.config.id || rejoining.answer_of(id).is_some())
            && !configuration.is_majority(|id| rejoining.answer_of(id).is_some_and(|answer| !answer.is_rejoining))
    }
}
