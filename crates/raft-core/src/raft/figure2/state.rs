//! Figure 2, *State*: what a node remembers, and what must be on its disk before it answers.
//!
//! | in the paper | here | after a crash |
//! |---|---|---|
//! | currentTerm, votedFor | `hard_state.term`, `hard_state.voted_for` | comes from the disk |
//! | log | `log` | comes from the disk |
//! | commitIndex, lastApplied | `commit_index`, `last_applied` | starts again |
//! | nextIndex, matchIndex | `progress` of a leader | starts again at each election |

use std::collections::VecDeque;

use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;

use crate::decider::Decider;
use crate::decisions::Decides;
use crate::raft::leader::{Leader, Peer};
use crate::raft::log::Log;
use crate::raft::members::Members;
use crate::raft::writes::{DiskState, Withheld, includes_reply};
use crate::raft::{Out, Raft, RoleState};
use crate::{
    Config, Edits, Event, FollowReason, HardState, Instant, Line, LogIndex, Machine, Message, NodeId, Options,
    Progress, Recovered, Term,
};

impl<M: Machine> Raft<M> {
    /// Returns a node that knows only what its disk has.
    pub(crate) fn from_disk(
        config: Config,
        options: Options,
        disk: Recovered<M::Command>,
        machine: M,
        now: Instant,
        out: &mut Out<M>,
    ) -> Raft<M> {
        let (snapshot_index, snapshot_term) = disk.base();
        let log = Log::new(snapshot_index, snapshot_term, disk.log);
        let raft = Raft {
            // Figure 2, persistent state. Other nodes rely on these: a node that forgot its vote could give a second one, and
            // a node that forgot an entry could undo a commit.
            hard_state: disk.hard_state,
            disk: DiskState::new(disk.hard_state, log.last_index()),
            log,
            // Figure 2, volatile state. The leader tells the commit index again, and the node then applies its log again. A
            // snapshot has only committed entries, so the node starts after it (§7). Without one, this is 0.
            commit_index: snapshot_index,
            last_applied: snapshot_index,
            machine,
            // §5.2: every node starts as a follower, also a former leader. The cluster may have moved on without it.
            role: RoleState::Follower,
            leader: None,
            timer: Default::default(),
            // The rest is not in figure 2.
            now,
            rng: ChaCha8Rng::seed_from_u64(config.seed),
            withheld: Vec::new(),
            released: Vec::new(),
            proposals: VecDeque::new(),
            reporter: Default::default(),
            snapshot: disk.snapshot,
            next_snapshot: None,
            snapshot_retry: LogIndex::ZERO,
            incoming: None,
            members: Members::founded_by(&config.members),
            delays: Default::default(),
            leader_transfer: Default::default(),
            rejoining: None,
            revision: Default::default(),
            decider: Decider::new(config.rules, Edits::default()),
            options,
            config,
        };
        let (term, reason) = (raft.hard_state.term, FollowReason::Booted);
        raft.reporter
            .report(out, Event::BecameFollower { term, leader: None, reason });
        raft
    }

    /// Enters a higher term with this vote.
    pub(crate) fn enter_term(&mut self, term: Term, voted_for: Option<NodeId>) {
        self.drop_withheld();
        // Figure 2: each term has its own vote, and its own leader.
        self.hard_state = HardState { term, voted_for };
        self.leader = None;
    }

    /// Returns the term and vote as the node stores them.
    pub fn recorded_hard_state(&self) -> HardState {
        let voted_for = match self.rejoining {
            // Extension: a node that has lost its disk notes on the new one that it must not vote yet.
            Some(_) => Some(NodeId::NOBODY),
            // Figure 2: the vote is on the disk. Otherwise a restart would give the node a second vote in this term.
            None => self.hard_state.voted_for.filter(|_| self.config.rules.persist_vote),
        };
        HardState { term: self.hard_state.term, voted_for }
    }

    /// Sends `message` as soon as the term and vote are durable, and the log up to `rests_on`.
    ///
    /// Figure 2 has a node store its state before it answers, because an answer is a promise that must survive a crash. This node does not
    /// stop for its disk. It goes on, and only the message waits.
    #[inline]
    pub(crate) fn send_once_durable(&mut self, to: NodeId, message: Message<M::Command>, rests_on: LogIndex) {
        // A reply replaces a waiting one that it includes. Otherwise replies would fill the memory while a disk stands still.
        let is_included = |waiting: &&mut Withheld<_>| waiting.to == to && includes_reply(&waiting.message, &message);
        match self.withheld.iter_mut().find(is_included) {
            Some(waiting) => *waiting = Withheld { to, message, rests_on },
            None => self.withheld.push(Withheld { to, message, rests_on }),
        }
    }

    /// Sends the messages that no longer depend on unfinished writes.
    #[inline]
    pub(crate) fn release_withheld(&mut self, out: &mut Out<M>) {
        if !self.released.is_empty() {
            out.messages.append(&mut self.released);
        }
        if self.withheld.is_empty() {
            return;
        }
        // Every message names the term, so every withheld message waits for the term and the vote (figure 2). An acknowledgement
        // also waits for its entries, because the leader counts it as a copy on a disk (§5.3).
        let (has_hard_state, durable) = (self.hard_state_counts(), self.counted_index());
        let is_flushed = |waiting: &Withheld<_>| has_hard_state && waiting.rests_on <= durable;
        let may_leave = |waiting: &mut Withheld<_>| match waiting.is_request() {
            true => is_flushed(waiting),
            false => self.decider.may_reply(is_flushed(waiting)),
        };
        for ready in self.withheld.extract_if(.., may_leave) {
            out.messages.push((ready.to, ready.message));
        }
        // A guard for edits: a flushed reply that may not leave now never will.
        if self.decider.is_changed(Line::MayReply) {
            self.withheld.retain(|waiting| !is_flushed(waiting));
        }
    }

    /// Reports whether the current term and vote are durable, or need not be.
    pub(crate) fn hard_state_counts(&self) -> bool {
        !self.config.rules.wait_for_fsync || self.disk.durable_hard_state == self.recorded_hard_state()
    }

    /// Returns the index up to which the node's own log counts as a copy: as far as it is durable.
    pub(crate) fn counted_index(&self) -> LogIndex {
        if self.config.rules.wait_for_fsync {
            self.disk.durable_index
        } else {
            self.log.last_index()
        }
    }

    /// Records that a write of the log up to `written` has finished. Up to `untouched`, the log has not changed since its request.
    pub(crate) fn note_durable(&mut self, written: LogIndex, untouched: LogIndex) {
        // The paper's writes take no time. During ours, a new leader can replace entries (§5.3). The disk then has the old
        // entries at these indexes, so the new ones are not durable yet.
        let limit = if self.config.rules.ignore_late_fsync {
            untouched
        } else {
            self.log.last_index()
        };
        self.disk.durable_index = written.min(limit);
    }
}

impl Leader {
    /// Starts to send to a node, unless the leader already does. The leader's log ends at `last_index`.
    pub(crate) fn add_follower(&mut self, id: NodeId, last_index: LogIndex) {
        let Err(position) = self.progress.binary_search_by_key(&id, |progress| progress.id) else {
            return;
        };
        let progress = Progress {
            id,
            // Figure 2: nextIndex is a hopeful guess. Most followers have the whole log, and a wrong guess costs only a refusal.
            next_index: last_index.next(),
            // Figure 2: matchIndex is knowledge. Commits rest on it, so it counts nothing that the follower has not confirmed.
            match_index: LogIndex::ZERO,
            inflight_bytes: 0,
        };
        self.progress.insert(position, progress);
        self.peers.insert(position, Peer::new());
        self.heartbeat_due = true;
    }
}
