//! A node: its fields, and the way of each input to the code that handles it.
//!
//! | modules | content |
//! |---|---|
//! | `figure2` | the basic algorithm, around the lines of `decisions.rs` |
//! | `snapshots`, `snapshot_transfer` | figure 13 |
//! | `extensions` | pre-vote, check-quorum, reads, changes of the members, transfer of leadership |
//! | `rejoin` | the repair of a node that has lost its disk |
//! | `log`, `writes`, `timer`, `quorum`, `members`, `candidate`, `leader`, `proposals` | the bookkeeping below all of these |
//! | `boot`, `serialize`, `validate_message`, `validate_state` | checks of everything that comes from outside |
//! | `report`, `without_rules`, `edited`, `alterations`, `normalize` | events, the mistakes that a person can cause, and help for searches |
//!
//! [`Raft::take`] gives an input to its module, and then draws the consequences in `settle`: votes, commits, applied entries, answered reads.
//! [`Raft::flush`] does the work that several inputs can share: snapshots, the write, and the messages.

mod alterations;
mod boot;
mod candidate;
mod edited;
mod extensions;
mod figure2;
mod leader;
mod log;
mod members;
mod normalize;
mod proposals;
mod quorum;
mod rejoin;
mod report;
mod serialize;
mod snapshot_transfer;
mod snapshots;
mod timer;
mod validate_message;
mod validate_state;
mod without_rules;
mod writes;

use std::collections::VecDeque;

use rand::rngs::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use crate::decider::Decider;
use crate::{
    Config, Duration, EmptyDisk, HardState, Input, Instant, LogIndex, Machine, Message, NodeId, Options, Outbox,
    Revision, Role, Rules, Snapshot, Term, View,
};
use candidate::Candidate;
use extensions::leader_transfer::LeaderTransfer;
use extensions::pre_vote::PreCandidate;
use extensions::timeouts::Delays;
use leader::Leader;
use log::Log;
use members::Members;
use proposals::Proposal;
use rejoin::Rejoining;
use report::Reporter;
use snapshots::Incoming;
use timer::Timer;
use writes::{DiskState, Withheld};

pub use boot::BootError;
pub use extensions::timeouts::{STRETCH_TENTHS_MAX, STRETCH_TENTHS_MIN};

/// The highest term of a node, so that the next term is still a number.
const TERM_MAX: Term = Term(u64::MAX - 1);
/// The highest index that a snapshot may contain. No real log becomes so long, and the entries after the snapshot still have room.
const SNAPSHOT_INDEX_MAX: LogIndex = LogIndex(u64::MAX / 2);

/// A member of a Raft cluster.
///
/// Create it with [`Raft::new`], give it every input with [`Raft::step`], and carry out what it puts into the [`Outbox`]. The
/// documentation of the crate explains the protocol and these steps.
///
/// With all [`crate::Rules`] on, these invariants hold for any inputs:
/// - `commit_index` and `last_applied` never decrease, and `last_applied <= commit_index <=` the index of the last entry.
/// - Entries up to `commit_index` never change. A snapshot replaces only such entries.
/// - The term never decreases. Within a term, the node votes for at most one candidate and never changes its vote.
/// - The terms of the entries never decrease along the log, and never exceed the node's own term.
/// - Everything that counts as durable is on the disk, at the same index.
///
/// A node can be serialized with its whole state. After it is deserialized, it continues exactly as the original would have, down
/// to the next random number. Deserializing checks nothing (see [`Raft::is_sound`]), and does not replace a recovery from the disk.
#[derive(Debug)]
pub struct Raft<M: Machine> {
    config: Config,
    options: Options,
    machine: M,
    /// The latest instant that the host has given.
    now: Instant,
    rng: ChaCha8Rng,
    hard_state: HardState,
    log: Log<M::Command>,
    /// The snapshot that replaces the beginning of the log, up to the log's base.
    snapshot: Option<Snapshot>,
    /// A newer snapshot, which will replace `snapshot`.
    next_snapshot: Option<Snapshot>,
    /// A snapshot that a leader is sending.
    incoming: Option<Incoming>,
    members: Members,
    role: RoleState,
    /// The leader of the current term, if this node knows it.
    leader: Option<NodeId>,
    timer: Timer,
    delays: Delays,
    leader_transfer: LeaderTransfer,
    /// Present while the node may have lost its disk, and has not caught up.
    rejoining: Option<Box<Rejoining>>,
    commit_index: LogIndex,
    last_applied: LogIndex,
    disk: DiskState,
    /// Messages that depend on unfinished writes.
    withheld: Vec<Withheld<M::Command>>,
    /// Messages that the next flush sends, because they depend on no unfinished write.
    released: Vec<(NodeId, Message<M::Command>)>,
    /// Proposals of this node's clients, in the order of the log.
    proposals: VecDeque<Proposal>,
    /// After a snapshot that was too large: the applied entry at which the node tries again. A deserialized node tries at once.
    snapshot_retry: LogIndex,
    /// These three are not serialized, so that the bytes of a state do not depend on them.
    decider: Decider,
    revision: Revision,
    reporter: Reporter,
}

/// The role of a node, with the state that it needs only in this role.
#[derive(Debug, Serialize, Deserialize)]
enum RoleState {
    Follower,
    Candidate(Candidate),
    Leader(Leader),
    PreCandidate(PreCandidate),
}

/// The outbox for a machine.
type Out<M> = Outbox<<M as Machine>::Command, <M as Machine>::Output>;

impl<M: Machine> Raft<M> {
    /// Returns the revision of the core that this node behaves like.
    pub fn revision(&self) -> Revision {
        self.revision
    }

    /// Makes the node behave like another revision of the core, to replay inputs that were recorded with it.
    pub fn set_revision(&mut self, revision: Revision) {
        self.revision = revision;
    }

    /// Makes the node and its machine follow other rules from the next step on, to show what a rule is for.
    ///
    /// A rule that is switched on again does not repair what happened without it.
    pub fn set_rules(&mut self, rules: Rules) {
        self.config.rules = rules;
        self.machine.set_rules(&rules);
        self.set_edits(self.edits().clone());
    }

    /// Returns the options of the node.
    pub fn options(&self) -> &Options {
        &self.options
    }

    /// Makes the node use other options from the next step on. No option lets a node vote that waits for a leader's admission, except those
    /// that switch rejoining off, and [`EmptyDisk::InMemory`].
    pub fn set_options(&mut self, mut options: Options) {
        if self.rejoining.is_some() && !self.options.empty_disk.guesses() && options.empty_disk != EmptyDisk::InMemory {
            options.empty_disk = self.options.empty_disk;
        }
        if !options.features.stretch_timeouts {
            self.delays.tenths = STRETCH_TENTHS_MIN;
        }
        self.options = options;
    }

    /// Processes one input at `now`, and adds to `out` what the host must do. Equal to [`Raft::take`] and [`Raft::flush`].
    ///
    /// It accepts any input in any state: it processes the input or ignores it with a reason, and never panics. If `now` is earlier
    /// than in the last step, the time of the last step counts.
    pub fn step(&mut self, now: Instant, input: Input<M::Command>, out: &mut Outbox<M::Command, M::Output>) {
        self.take(now, input, out);
        self.flush(out);
    }

    /// Processes one input without its writes and messages, which the next [`Raft::flush`] adds. This is the first half of a step.
    ///
    /// A host with many inputs at hand calls this for each, and then [`Raft::flush`] once: a hundred proposals then need one write,
    /// and one append for each follower. `out` receives events and outcomes. Without a flush the node sends and stores nothing:
    /// that is safe, but the cluster makes no progress.
    #[inline]
    pub fn take(&mut self, now: Instant, input: Input<M::Command>, out: &mut Outbox<M::Command, M::Output>) {
        self.now = self.now.max(now);
        match input {
            Input::Tick if self.now < self.timer.deadline => {}
            Input::Tick | Input::Expire => self.timer_ended(out),
            Input::Receive { from, message } => self.receive(from, message, out),
            Input::Persisted(id) => self.persisted(id, out),
            Input::Propose { ticket, command } => self.propose(ticket, command, out),
            Input::Read { ticket } => self.read(ticket, out),
            Input::SetTiming(timing) => self.set_timing(timing, out),
            Input::ChangeMembers { ticket, change } => self.change_members(ticket, &change, out),
            Input::TransferLeadership { ticket, to } => self.transfer_leadership(ticket, to, out),
            Input::Disconnected(peer) => self.disconnected(peer, out),
            Input::Rejoin => self.rejoin_now(out),
        }
        self.settle(out);
    }

    /// Requests at most one write for all changes since the last flush, and sends all messages that do not depend on unfinished
    /// writes. This is the second half of a step.
    #[inline]
    pub fn flush(&mut self, out: &mut Outbox<M::Command, M::Output>) {
        // Most flushes are far from the next snapshot.
        let since = self
            .next_snapshot
            .as_ref()
            .map_or(self.log.base(), |taken| taken.last_included_index);
        if self.last_applied.0 - since.0 >= self.config.compact_after {
            self.compact(out);
            self.take_snapshot(out);
        }
        if self.has_unwritten_changes() {
            self.request_write(out);
        }
        if let RoleState::Leader(leader) = &self.role {
            if leader.is_leaving {
                self.leave_when_removed(out);
            } else if self.leader_transfer.is_running() {
                self.prompt_successor();
            }
            self.send_appends(out);
            self.report_missing_copies(out);
        }
        self.release_withheld(out);
    }

    /// Returns the instant at which the host must give the next [`Input::Tick`]. If it has already passed, the tick is due at once.
    /// Ask again after every step, because each step may change it.
    pub fn deadline(&self) -> Instant {
        if self.last_applied < self.commit_index {
            self.now
        } else {
            self.timer.deadline.min(self.leader_transfer.deadline())
        }
    }

    /// Returns the configuration of the node, with the current timing.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns a read-only view of the whole state.
    #[inline]
    pub fn view(&self) -> View<'_, M> {
        View {
            id: self.config.id,
            role: self.role(),
            term: self.hard_state.term,
            voted_for: self.hard_state.voted_for,
            leader: self.leader,
            snapshot: self.snapshot.as_ref(),
            log: self.log.entries(),
            commit_index: self.commit_index,
            last_applied: self.last_applied,
            durable_index: self.disk.durable_index,
            durable_hard_state: self.disk.durable_hard_state,
            deadline: self.timer.deadline,
            timeout: self.timer.timeout,
            last_write_took: self.disk.last_took,
            votes: self.votes(),
            configuration: &self.members.in_force,
            configuration_index: self.members.index,
            is_rejoining: self.rejoining.is_some(),
            stretch_tenths: self.delays.tenths,
            transfer_to: self.leader_transfer.successor(),
            progress: match &self.role {
                RoleState::Leader(leader) => &leader.progress,
                _ => &[],
            },
            machine: &self.machine,
        }
    }

    /// Returns the duration of the last finished write, or of the oldest unfinished one until `now`, whichever is longer.
    pub fn write_takes(&self, now: Instant) -> Duration {
        let since = self.disk.writing_since();
        since
            .map_or(Duration(0), |since| now.since(since))
            .max(self.disk.last_took)
    }

    fn role(&self) -> Role {
        match self.role {
            RoleState::Follower => Role::Follower,
            RoleState::Candidate(_) => Role::Candidate,
            RoleState::Leader(_) => Role::Leader,
            RoleState::PreCandidate(_) => Role::PreCandidate,
        }
    }

    fn votes(&self) -> &[NodeId] {
        match &self.role {
            RoleState::Follower => &[],
            RoleState::PreCandidate(asking) => &asking.votes,
            RoleState::Candidate(candidate) => &candidate.votes,
            RoleState::Leader(leader) => &leader.votes,
        }
    }

    /// Carries out everything that an input has made possible: counts votes, commits and applies entries, answers reads.
    ///
    /// This runs after every input, and usually finds nothing to do. So it only checks, and the functions that it calls are not inlined.
    #[inline]
    fn settle(&mut self, out: &mut Out<M>) {
        if matches!(self.role, RoleState::Candidate(_)) {
            self.count_own_vote(out);
        }
        if matches!(&self.role, RoleState::Leader(leader) if leader.recount || !self.config.rules.wait_for_fsync) {
            self.advance_commit(out);
        }
        if self.last_applied < self.commit_index {
            self.apply(out);
        }
        self.settle_extensions(out);
        debug_assert!(self.last_applied <= self.commit_index && self.commit_index <= self.log.last_index());
        debug_assert!(self.disk.durable_index <= self.log.last_index());
    }
}

#[cfg(test)]
mod tests;
