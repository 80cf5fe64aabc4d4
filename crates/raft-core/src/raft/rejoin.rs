//! Brings back a node that has lost its disk, and with it the votes and acknowledgements that it gave.
//! This is an addition of FTQueue: in the dissertation (3.8), such a node must join under a new identity.
//!
//! Such a node acts as a learner. It stores [`NodeId::NOBODY`] as its vote, so it still knows that after a restart.
//!
//! 1. It sends Rejoin with a random nonce to all members, and answers no append.
//! 2. The leader stops counting it, appends a no-op, and replies with the index.
//! 3. When this entry is committed and on the node's disk, the node votes again.
//! 4. Only then does it acknowledge the entry, and the leader counts it again.
//!
//! The log up to that entry contains everything that was committed with the node's help. And a majority without the node has an entry that
//! no earlier candidate has, so no election that the node has forgotten can still be won.
//!
//! If the members with data are no majority, there is no leader to ask, and the node waits. It cannot decide anything itself: it does not
//! even know who the members are. Its own log may end at any earlier configuration, and so may that of each node that answers.
//! Only a cluster with its logs [`in_memory`] recovers by itself. And a host that knows the voters can let its node vote for the [`best_log`].

mod best_log;
mod compat;
mod in_memory;

use rand::RngExt;
use serde::{Deserialize, Serialize};

use super::{Out, Raft, RoleState};
use crate::{
    EmptyDisk, Event, FollowReason, IgnoreReason, LogIndex, Machine, MembershipEvent, Message, NodeId, Payload, Rejoin,
    RejoinEnd, RejoinReply, Term,
};

/// The only founder listens for this many election timeouts before it founds a cluster. It has nobody to ask, and learns of nodes that had
/// joined only from their messages.
const LISTENING_TIMEOUTS: u8 = 4;

/// The state of a node that rejoins.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Rejoining {
    nonce: u64,
    /// The latest answer of each node.
    pub(super) answers: Vec<(NodeId, RejoinReply)>,
    /// The term whose leader has admitted this node, and the entry that the node needs.
    admitted: Option<(Term, LogIndex)>,
    /// Whether the node votes for the [`best_log`] instead.
    knows_all: bool,
    /// Whether an election timeout has passed since the first answer, in which further members could answer.
    pub(super) has_waited: bool,
    /// How often the node has asked all members since a message from an unknown node. It asks at its boot and at each election timeout.
    pub(super) rounds: u8,
}

impl Rejoining {
    fn answer_of(&self, id: NodeId) -> Option<&RejoinReply> {
        self.answers
            .iter()
            .find(|(from, _)| *from == id)
            .map(|(_, answer)| answer)
    }
}

/// Returns the term and the index of the last entry that an answer names.
fn end_of(answer: &RejoinReply) -> (Term, LogIndex) {
    (answer.last_log_term, answer.last_log_index)
}

impl<M: Machine> Raft<M> {
    /// Starts to rejoin at a boot, if the disk was wiped or the last boot had not finished rejoining.
    pub(super) fn rejoin_if_needed(&mut self, out: &mut Out<M>) {
        let was_rejoining = self.hard_state.voted_for == Some(NodeId::NOBODY);
        let is_wiped = self.hard_state.term == Term(0) && self.options.empty_disk != EmptyDisk::New;
        if (was_rejoining || is_wiped) && self.can_rejoin() {
            if self.options.empty_disk == EmptyDisk::New {
                self.options.empty_disk = EmptyDisk::Wiped;
            }
            self.hard_state.voted_for = None;
            self.start_to_rejoin(out);
        }
    }

    /// Starts to rejoin after the boot. The node then founds no cluster.
    #[cold]
    pub(super) fn rejoin_now(&mut self, out: &mut Out<M>) {
        if self.options.empty_disk.guesses() || !self.can_rejoin() {
            return;
        }
        if self.options.empty_disk.is_unknown() {
            self.options.empty_disk = EmptyDisk::Wiped;
        }
        if self.rejoining.is_none() {
            if !matches!(self.role, RoleState::Follower) {
                self.step_down(FollowReason::Rejoins, out);
            }
            self.start_to_rejoin(out);
        }
    }

    fn start_to_rejoin(&mut self, out: &mut Out<M>) {
        let nonce = self.rng.random();
        self.rejoining = Some(Box::new(Rejoining {
            nonce,
            answers: Vec::new(),
            admitted: None,
            knows_all: false,
            has_waited: false,
            rounds: 0,
        }));
        self.reporter
            .report(out, Event::Membership(MembershipEvent::RejoinStarted));
        self.ask_to_rejoin();
    }

    fn can_rejoin(&self) -> bool {
        self.options.features.rejoin_as_learner
            && self.config.rules.catch_up_after_wipe
            && !self.options.has_basic_peers()
            && !self.config.members.contains(&NodeId::NOBODY)
    }

    /// Sends Rejoin to every node that is a member as far as any answer says.
    pub(super) fn ask_to_rejoin(&mut self) {
        let Some(rejoining) = &mut self.rejoining else { return };
        rejoining.has_waited = !rejoining.answers.is_empty();
        if self.options.empty_disk.is_unknown() {
            // A founder that was empty a while ago may have data now.
            rejoining.answers.clear();
        }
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

    /// Notes that another node has entries up to `last_index`. If it has any, the cluster is founded already.
    fn note_log_of_other(&mut self, last_index: LogIndex) {
        if self.rejoining.is_some() && self.options.empty_disk.is_unknown() && last_index > LogIndex::ZERO {
            self.options.empty_disk = EmptyDisk::Wiped;
        }
    }

    /// Asks a candidate whose log ends at `last_index`, if it has not answered. It may be a member that this node has forgotten.
    #[cold]
    pub(super) fn ask_stranger(&mut self, from: NodeId, last_index: LogIndex) {
        self.note_log_of_other(last_index);
        if let Some(rejoining) = self
            .rejoining
            .as_mut()
            .filter(|rejoining| rejoining.answer_of(from).is_none())
        {
            rejoining.rounds = 0;
            self.send_rejoin(from);
        }
    }

    /// Asks the leader for admission, if the node awaits it. Returns whether it did. It then must not answer the leader's message, because
    /// the leader would count the answer.
    #[inline]
    pub(super) fn asks_for_admission(&mut self, leader: NodeId) -> bool {
        let is_unknown = |rejoining: &Rejoining| !rejoining.knows_all && self.admitted_at().is_none();
        let asks = self.rejoining.as_deref().is_some_and(is_unknown);
        if asks {
            // Every leader has at least its no-op.
            self.note_log_of_other(LogIndex(1));
            self.send_rejoin(leader);
        }
        asks
    }

    /// Reports whether the node rejoins, and must not vote for a candidate whose log ends with this entry.
    pub(super) fn must_rejoin_before_voting(&self, last_term: Term, last_index: LogIndex) -> bool {
        let end = (last_term, last_index);
        let waits = self
            .rejoining
            .as_ref()
            .is_some_and(|rejoining| !rejoining.may_vote_for(end));
        waits && !self.is_recovery_by_best_log(end)
    }

    /// Sends Rejoin to one node, if this node rejoins.
    fn send_rejoin(&mut self, to: NodeId) {
        if let Some(rejoining) = self.rejoining.as_ref().filter(|_| to != self.config.id) {
            let request =
                Rejoin { term: self.hard_state.term, nonce: rejoining.nonce, needs_admission: !rejoining.knows_all };
            self.released.push((to, Message::Rejoin(request)));
        }
    }

    /// Returns the entry that the node needs, if the leader of its term has admitted it. Only this leader is known not to count it.
    pub fn admitted_at(&self) -> Option<LogIndex> {
        let (term, index) = self.rejoining.as_ref()?.admitted?;
        (term == self.hard_state.term).then_some(index)
    }

    /// Returns how much of the entries up to `index` the node acknowledges.
    ///
    /// The leader counts a node that acknowledges the entry of its admission, and makes it a voter if that is planned. So the node must be able to
    /// vote by then. Otherwise a crash of the leader could leave a majority that cannot elect.
    #[inline]
    pub(super) fn acknowledged_of(&self, index: LogIndex) -> LogIndex {
        match self.admitted_at() {
            Some(admitted) if !self.options.empty_disk.guesses() && !self.has_voted_for_recovery() => {
                index.min(admitted.prev())
            }
            _ => index,
        }
    }

    /// Answers a node that rejoins. The leader of its term admits it.
    #[cold]
    pub(super) fn rejoin(&mut self, from: NodeId, request: Rejoin, out: &mut Out<M>) {
        if self.rejoining.is_some()
            && self.options.empty_disk == EmptyDisk::Wiped
            && self.log.last_index() == LogIndex::ZERO
        {
            return; // The sender would take this node for an empty founder, but it knows that the cluster has had data.
        }
        if self.is_in_memory() && !request.needs_admission {
            self.stand_for_recovery(request.term, out);
        }
        let admitted_at = self.admit(from, request, Payload::NoOp, out);
        let reply = RejoinReply { admitted_at, ..self.own_answer(request.nonce) };
        self.released.push((from, Message::RejoinReply(Box::new(reply))));
    }

    /// Returns what the node says about itself to a node that rejoins.
    fn own_answer(&self, nonce: u64) -> RejoinReply {
        RejoinReply {
            term: self.hard_state.term,
            nonce,
            last_log_index: self.log.last_index(),
            last_log_term: self.log.last_term(),
            is_rejoining: self.rejoining.is_some(),
            configuration: self.members.in_force.clone(),
            admitted_at: None,
        }
    }

    /// Makes a leader admit the sender of `request` with this entry, unless it has done so. Returns the index of the admission.
    ///
    /// A leader does this by itself, with a no-op. A host whose log must show who was admitted calls this before it gives the node the
    /// message. The payload must not be a configuration.
    #[cold]
    pub fn admit(
        &mut self,
        node: NodeId,
        request: Rejoin,
        entry: Payload<M::Command>,
        out: &mut Out<M>,
    ) -> Option<LogIndex> {
        let Rejoin { term, nonce, needs_admission } = request;
        if !needs_admission || term != self.hard_state.term || matches!(entry, Payload::Configuration(_)) {
            return None;
        }
        let RoleState::Leader(leader) = &mut self.role else {
            return None;
        };
        let position = leader.position(node)?;
        if let Some((_, index)) = leader.peers[position]
            .contact
            .admission
            .filter(|(known, _)| *known == nonce)
        {
            return Some(index);
        }
        let index = self.log.last_index().next();
        leader.forget_progress(position, index);
        leader.peers[position].contact.admission = Some((nonce, index));
        self.assign_seats();
        self.reporter
            .report(out, Event::Membership(MembershipEvent::RejoinAdmitted { node, index }));
        Some(self.append_own(entry, out))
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
        let last_index = reply.last_log_index;
        rejoining.answers.push((from, reply));
        self.note_log_of_other(last_index);
    }

    /// Lets a node that rejoins vote again, as soon as that is safe.
    #[cold]
    pub(super) fn settle_rejoin(&mut self, out: &mut Out<M>) {
        if let Some(reason) = self.rejoin_end() {
            self.rejoining = None;
            // The node may have voted in this term before it lost its disk, so it gives no other vote.
            self.hard_state.voted_for = self.hard_state.voted_for.or(self.leader);
            if self.options.empty_disk == EmptyDisk::UnknownUntilAllAnswer && self.hard_state.term > Term(0) {
                // That also holds if the first election is still in progress, so that there is no leader to name.
                self.hard_state.voted_for.get_or_insert(self.config.id);
            }
            self.reporter
                .report(out, Event::Membership(MembershipEvent::RejoinEnded(reason)));
        } else if self.options.empty_disk.guesses() && self.starts_to_guess(out) {
            self.settle_rejoin(out);
        } else if matches!(self.role, RoleState::PreCandidate(_)) && !self.stands_before_founding() {
            self.become_follower(None, FollowReason::Rejoins, out);
        }
    }

    /// Reports whether the node asks for pre-votes, although it cannot know yet whether it is new. The question changes no term and no vote.
    pub(super) fn stands_before_founding(&self) -> bool {
        self.options.empty_disk.stands()
            && self.options.features.pre_vote
            && self.log.last_index() == LogIndex::ZERO
            && self.is_voter()
    }

    fn rejoin_end(&self) -> Option<RejoinEnd> {
        let rejoining = self.rejoining.as_ref()?;
        if !self.can_rejoin() {
            return Some(RejoinEnd::Unsupported);
        }
        if self.founds_cluster(rejoining) {
            return Some(RejoinEnd::NewCluster);
        }
        let durable = self.disk.durable_index;
        let has_entry = self
            .admitted_at()
            .is_some_and(|index| index <= durable.min(self.commit_index));
        let has_best_log = self
            .log
            .term_at(durable)
            .is_some_and(|term| rejoining.may_vote_for((term, durable)));
        (has_entry || has_best_log).then_some(RejoinEnd::CaughtUp)
    }

    /// Reports whether enough founders are empty, and no node with data has answered.
    ///
    /// A majority is enough only if the host allows it, because an absent founder may have the data of a cluster.
    fn founds_cluster(&self, rejoining: &Rejoining) -> bool {
        let founders = &self.members.in_force;
        let has_answered = |id: NodeId| id == self.config.id || rejoining.answer_of(id).is_some();
        let is_majority_enough = rejoining.has_waited && self.options.empty_disk != EmptyDisk::UnknownUntilAllAnswer;
        (self.options.empty_disk.is_unknown() || self.options.empty_disk == EmptyDisk::UnknownGuessing)
            && self.log.last_index() == LogIndex::ZERO
            && self.leader.is_none()
            && (founders.members.len() > 1 || rejoining.rounds > LISTENING_TIMEOUTS)
            && rejoining
                .answers
                .iter()
                .all(|(_, answer)| answer.last_log_index == LogIndex::ZERO)
            && (founders.ids().all(has_answered) || (is_majority_enough && founders.is_majority(has_answered)))
    }
}
