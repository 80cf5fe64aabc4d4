//! The protocol: the state of a node, and the effect of each input on it.
//!
//! Each part of the protocol has a module of its own. [`Raft::take`] gives an input to its module, and then draws the
//! consequences in `settle`: votes, commits, applied entries, answered reads. [`Raft::flush`] does the work that several inputs can
//! share: snapshots, the write, and the messages.

mod changes;
mod contact;
mod election;
mod failover;
mod follower;
mod handover;
mod leader;
mod log;
mod malformed;
mod members;
mod persistence;
mod pre_vote;
mod proposals;
mod quorum;
mod reads;
mod rejoin;
mod replication;
mod saved;
mod snapshots;
mod timeouts;
mod transfer;
mod validate;

use std::collections::VecDeque;

use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use crate::{
    AppendEntries, Config, Configuration, Delay, Duration, EmptyDisk, Entry, Event, FollowReason, HardState,
    IgnoreReason, Input, InstallSnapshot, Instant, LogIndex, MEMBERS_MAX, Machine, Message, NodeId, Options, Outbox,
    Revision, Role, Rules, Snapshot, Term, Timing, TimingError, View,
};
use election::{Candidate, Timer};
use handover::Handover;
use leader::Leader;
use log::Log;
use members::Members;
use persistence::{Disk, Withheld};
use pre_vote::PreCandidate;
use proposals::Proposal;
use rejoin::Rejoining;
use snapshots::Incoming;
use timeouts::Delays;

pub use timeouts::{STRETCH_TENTHS_MAX, STRETCH_TENTHS_MIN};

/// The highest term of a node, so that the next term is still a number.
const TERM_MAX: Term = Term(u64::MAX - 1);
/// The highest index that a snapshot may contain. No real log becomes so long, and the entries after the snapshot still have room.
const SNAPSHOT_INDEX_MAX: LogIndex = LogIndex(u64::MAX / 2);

/// A member of a Raft cluster.
///
/// Create it with [`Raft::boot`], give it every input with [`Raft::step`], and carry out what it puts into the [`Outbox`]. The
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
    handover: Handover,
    /// Present while the node may have lost its disk, and has not caught up.
    rejoining: Option<Box<Rejoining>>,
    commit_index: LogIndex,
    last_applied: LogIndex,
    disk: Disk,
    /// Messages that depend on unfinished writes.
    withheld: Vec<Withheld<M::Command>>,
    /// Messages that the next flush sends, because they depend on no unfinished write.
    released: Vec<(NodeId, Message<M::Command>)>,
    /// Proposals of this node's clients, in the order of the log.
    proposals: VecDeque<Proposal>,
    /// Not serialized, so that the bytes of a state do not depend on it.
    revision: Revision,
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

/// The contents of a node's disk, for [`Raft::boot`]. Everything in it must be durable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovered<C> {
    /// The term and vote.
    pub hard_state: HardState,
    /// The snapshot that replaces the beginning of the log.
    pub snapshot: Option<Snapshot>,
    /// The entries after the snapshot; without a snapshot, the first entry has index 1.
    pub log: Vec<Entry<C>>,
}

/// The reason why a node cannot boot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BootError {
    /// The list of members is empty, too long, not in ascending order, or lacks this node.
    Members,
    /// With these timers, the cluster cannot elect a leader.
    Timing(TimingError),
    /// The terms in the log decrease, are 0, or exceed the node's own term.
    Log,
    /// The snapshot contains no valid state of the machine.
    Snapshot,
}

impl<M: Machine> Raft<M> {
    /// Boots a node from the contents of its disk and a new machine. It runs the paper's Raft, without any of the [`crate::Features`].
    ///
    /// The commit index starts at the snapshot, or at 0 without one. The node learns the current commit index from the leader.
    ///
    /// # Errors
    /// Returns what is wrong with the configuration, the snapshot or the log.
    pub fn boot(
        config: Config,
        recovered: Recovered<M::Command>,
        machine: M,
        now: Instant,
        out: &mut Outbox<M::Command, M::Output>,
    ) -> Result<Raft<M>, BootError> {
        Raft::boot_with(config, Options::BASIC, recovered, machine, now, out)
    }

    /// Boots a node like [`Raft::boot`], with options. If members can change, the node need not be a founder.
    ///
    /// # Errors
    /// Returns what is wrong with the configuration, the snapshot or the log.
    pub fn boot_with(
        config: Config,
        options: Options,
        recovered: Recovered<M::Command>,
        machine: M,
        now: Instant,
        out: &mut Outbox<M::Command, M::Output>,
    ) -> Result<Raft<M>, BootError> {
        let members = &config.members;
        let rising = members.windows(2).all(|pair| pair[0] < pair[1]);
        if members.is_empty() || members.len() > MEMBERS_MAX || !rising {
            return Err(BootError::Members);
        }
        config.timing.check().map_err(BootError::Timing)?;
        // A run without one of the rules may leave any log behind, and must still be able to continue.
        if config.rules.ablated().is_empty() && !log_is_sound(&recovered) {
            return Err(BootError::Log);
        }
        let mut configurations = recovered.log.iter().filter_map(Entry::configuration).peekable();
        let has_changed = configurations.peek().is_some();
        if !configurations.all(Configuration::is_sound) {
            return Err(BootError::Log);
        }
        let (base, base_term) = recovered.base();
        let (included, machine) = match &recovered.snapshot {
            Some(snapshot) => snapshots::unpack(snapshot, &machine).ok_or(BootError::Snapshot)?,
            None => (None, machine),
        };
        if !(members.contains(&config.id) || options.features.change_members || has_changed || included.is_some()) {
            return Err(BootError::Members);
        }
        let log = Log::new(base, base_term, recovered.log);
        let mut raft = Raft {
            machine,
            now,
            rng: ChaCha8Rng::seed_from_u64(config.seed),
            hard_state: recovered.hard_state,
            role: RoleState::Follower,
            leader: None,
            timer: Timer::default(),
            commit_index: base,
            last_applied: base,
            snapshot: recovered.snapshot,
            next_snapshot: None,
            incoming: None,
            disk: Disk::new(recovered.hard_state, log.last_index()),
            withheld: Vec::new(),
            released: Vec::new(),
            proposals: VecDeque::new(),
            revision: Revision::default(),
            members: Members::founded_by(members),
            delays: Delays::default(),
            handover: Handover::default(),
            rejoining: None,
            options,
            log,
            config,
        };
        let term = raft.hard_state.term;
        out.events.push(Event::BecameFollower {
            term,
            leader: None,
            reason: FollowReason::Booted,
        });
        raft.follow_snapshot(included, out);
        raft.rejoin_if_needed(out);
        raft.start_election_timer(out);
        Ok(raft)
    }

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
        self.assign_seats();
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
            } else if self.handover.is_running() {
                self.prompt_successor();
            }
            self.send_appends(out);
            self.explain_hold(out);
        }
        self.release_withheld(out);
    }

    /// Returns the instant at which the host must give the next [`Input::Tick`]. If it has already passed, the tick is due at once.
    /// Ask again after every step, because each step may change it.
    pub fn deadline(&self) -> Instant {
        if self.last_applied < self.commit_index {
            self.now
        } else {
            self.timer.deadline.min(self.handover.deadline())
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
            transfer_to: self.handover.successor(),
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

    #[inline(never)]
    fn timer_ended(&mut self, out: &mut Out<M>) {
        let (early, late) = (self.timer.deadline.since(self.now), self.now.since(self.timer.deadline));
        self.measured(Delay::LateTimer, late, out);
        if matches!(self.role, RoleState::Leader(_)) {
            self.heartbeat_timed_out(Duration(self.timer.timeout.0.saturating_sub(early.0)), out);
        } else if !self.waits_after_waking(late, out) {
            self.election_timed_out(out);
        }
    }

    #[inline(never)]
    fn receive(&mut self, from: NodeId, message: Message<M::Command>, out: &mut Out<M>) {
        if !self.admit_message(from, &message, out) {
            return;
        }
        match message {
            Message::AppendEntries(append) => self.append_entries(from, append, out),
            Message::AppendEntriesReply(reply) => self.append_entries_reply(from, &reply, out),
            Message::RequestVote(request) | Message::RequestVoteNow(request) => self.request_vote(from, &request, out),
            Message::RequestVoteReply(reply) => self.request_vote_reply(from, &reply, out),
            Message::InstallSnapshot(part) => self.install_snapshot(from, part, out),
            Message::InstallSnapshotReply(reply) => self.install_snapshot_reply(from, &reply, out),
            Message::PreVote(request) => self.pre_vote(from, request, out),
            Message::PreVoteReply(reply) => self.pre_vote_reply(from, reply, out),
            Message::TimeoutNow { term } => self.timeout_now(from, term, out),
            Message::Rejoin(request) => self.rejoin(from, request, out),
            Message::RejoinReply(reply) => self.rejoin_reply(from, *reply, out),
        }
    }

    /// Adopts the term of a message if that is due, or ignores the message with a reason. Returns whether the node handles it.
    #[inline]
    fn admit_message(&mut self, from: NodeId, message: &Message<M::Command>, out: &mut Out<M>) -> bool {
        let refusal = match self.message_refusal(from, message) {
            None if message.term() > self.hard_state.term => self.meet_higher_term(from, message, out),
            refusal => refusal,
        };
        refusal.map(|reason| self.ignore(from, reason, out)).is_none()
    }

    /// Returns the reason why a message must not change anything.
    #[inline]
    fn message_refusal(&self, from: NodeId, message: &Message<M::Command>) -> Option<IgnoreReason> {
        if !self.accepts_sender(from) {
            return Some(IgnoreReason::NotAMember);
        }
        if let Err(what) = self.check(from, message) {
            return Some(IgnoreReason::Malformed { what });
        }
        if self.is_in_memory() && self.is_of_other_epoch(message) {
            return Some(IgnoreReason::NotAMember);
        }
        let contradiction = match message {
            Message::AppendEntries(append) => self.contradiction(append),
            Message::InstallSnapshot(part) => self.snapshot_contradiction(part),
            _ => None,
        };
        contradiction.map(|index| IgnoreReason::ContradictsCommitted { index })
    }

    /// Adopts the higher term of a message, except in the cases of the extensions. Returns the reason if the node ignores the message.
    #[cold]
    fn meet_higher_term(
        &mut self,
        from: NodeId,
        message: &Message<M::Command>,
        out: &mut Out<M>,
    ) -> Option<IgnoreReason> {
        let is_removed = self.members.in_force.member(from).is_none();
        match message {
            Message::PreVote(_) | Message::Rejoin(_) => {}
            Message::RejoinReply(reply) if self.is_in_memory() && reply.term.epoch() > self.hard_state.term.epoch() => {
            }
            Message::RequestVote(_) if self.protected_leader().is_some() => {}
            // A leader only informs a removed node, and does not step down for its answer.
            Message::AppendEntriesReply(_) | Message::InstallSnapshotReply(_) if is_removed => {
                return Some(IgnoreReason::NotAMember);
            }
            _ => self.adopt_term(message.term(), from, out),
        }
        None
    }

    /// Returns the index of the first committed entry that an append contradicts. This is checked before anything else, because a
    /// node must not adopt the term of a sender that contradicts committed entries.
    fn contradiction(&self, append: &AppendEntries<M::Command>) -> Option<LogIndex> {
        if append.term < self.hard_state.term && self.config.rules.refuse_stale_append {
            return None; // The node refuses it because of its term.
        }
        let differs = |index: LogIndex, term: Term| self.is_committed_otherwise(index, term);
        if differs(append.prev_log_index, append.prev_log_term) {
            return Some(append.prev_log_index);
        }
        let mut index = append.prev_log_index;
        let committed = usize::try_from(self.commit_index.0.saturating_sub(index.0)).unwrap_or(usize::MAX);
        append.entries.iter().take(committed).find_map(|entry| {
            index = index.next();
            differs(index, entry.term).then_some(index)
        })
    }

    /// Returns the index of a snapshot's last entry, if another entry is committed at this index.
    fn snapshot_contradiction(&self, part: &InstallSnapshot) -> Option<LogIndex> {
        let (index, term) = (part.last_included_index, part.last_included_term);
        let stale = part.term < self.hard_state.term;
        (!stale && self.is_committed_otherwise(index, term)).then_some(index)
    }

    /// Reports whether an entry of another term is committed at `index`.
    fn is_committed_otherwise(&self, index: LogIndex, term: Term) -> bool {
        index <= self.commit_index && self.log.term_at(index).is_some_and(|ours| ours != term)
    }

    #[cold]
    fn set_timing(&mut self, timing: Timing, out: &mut Out<M>) {
        if timing.check().is_err() {
            let what = crate::Malformed::Timing;
            return self.ignore(self.config.id, IgnoreReason::Malformed { what }, out);
        }
        self.config.timing = timing;
        match self.role {
            RoleState::Leader(_) => self.start_heartbeat_timer(),
            _ => self.start_election_timer(out),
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
        if let RoleState::Leader(leader) = &self.role {
            let has_reads = !leader.reads.is_empty();
            if leader.awaits_rejoin {
                self.count_rejoined();
            }
            if has_reads {
                self.serve_reads(out);
            }
        } else if self.rejoining.is_some() {
            self.settle_rejoin(out);
        }
        if !self.handover.is_idle() {
            self.settle_handover(out);
        }
        if !self.members.in_log.is_empty() {
            self.advance_change(out);
        }
        debug_assert!(self.last_applied <= self.commit_index && self.commit_index <= self.log.last_index());
        debug_assert!(self.disk.durable_index <= self.log.last_index());
    }

    #[cold]
    fn ignore(&mut self, from: NodeId, reason: IgnoreReason, out: &mut Out<M>) {
        out.events.push(Event::Ignored { from, reason });
    }
}

impl<C> Recovered<C> {
    /// Returns the index before the first entry of the log, and the term of the entry that was there.
    fn base(&self) -> (LogIndex, Term) {
        let included = |snapshot: &Snapshot| (snapshot.last_included_index, snapshot.last_included_term);
        self.snapshot.as_ref().map_or((LogIndex::ZERO, Term(0)), included)
    }
}

/// Reports whether a node that followed all rules can have written this state.
fn log_is_sound<C>(recovered: &Recovered<C>) -> bool {
    let (base, base_term) = recovered.base();
    let terms = || std::iter::once(base_term).chain(recovered.log.iter().map(|entry| entry.term));
    (base == LogIndex::ZERO) == (base_term == Term(0))
        && base <= SNAPSHOT_INDEX_MAX
        && terms().skip(1).all(|term| term > Term(0))
        && terms().zip(terms().skip(1)).all(|(earlier, later)| earlier <= later)
        && terms().next_back().is_none_or(|last| last <= recovered.hard_state.term)
}
