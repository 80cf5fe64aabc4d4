//! The real core with a disk. It takes a [`Step`] as a node of the simulator takes the moves that `path` makes of it.

use std::collections::VecDeque;

use ftqueue::{Command, Output};
use node::Node;
use node::put_back::Promise;
use node::{Replica, identity};
use raft_core::{
    Change, Config, Edits, EmptyDisk, Event, HardState, Input, Instant, LeadershipEvent, Message, NodeId, Options,
    Outbox, Outcome, Persist, Raft, Recovered, Revision, Role, Ticket, View,
};
use serde::{Deserialize, Serialize};
use sim::SLOW_TIMING;
use sim::check::Guarantee;

use crate::direct;
use crate::folder::{Folder, StateFile, StoredDisk, stored};
use crate::guarantees::{Before, Log, Past, Summary, Violation, check_promise, check_recovery};
use crate::milestones::Milestone;
use crate::step::{Action, Content, FAST_TIMING, PAST, STEP, Step};

/// The search tells no requests apart.
const TICKET: Ticket = Ticket(0);

/// A disk that can come back once after it was replaced, because its process was only frozen. The new process then stops.
#[derive(Clone, Copy, Debug)]
pub struct OldDisk {
    /// The only node whose disk is replaced.
    pub node: NodeId,
    /// Whether leaders give the new disk an [identity](node::identity).
    pub has_identity: bool,
}

impl OldDisk {
    /// Returns the sentence for the return of the disk. The page has no such search, so it needs no translation.
    pub(crate) fn sentence(node: NodeId) -> String {
        format!("{node} continues with its replaced disk")
    }
}

/// What all hosts of a search have in common.
#[derive(Clone, Debug)]
pub(crate) struct Surroundings {
    /// The most unfinished writes.
    pub(crate) writes: u8,
    /// What a wiped node knows about its disk.
    pub(crate) lost_disk: EmptyDisk,
    pub(crate) old_disk: Option<OldDisk>,
    pub(crate) has_direct_checks: bool,
    pub(crate) revision: Revision,
    pub(crate) edits: Edits,
}

/// A node with its disk.
#[derive(Serialize, Deserialize)]
pub(crate) struct Host {
    raft: Raft<Replica>,
    #[serde(with = "StoredDisk")]
    disk: Recovered<Command>,
    /// The term and vote that the node takes for durable.
    flushed: HardState,
    /// The unfinished writes, each with the term and vote that the node had at its request.
    writes: VecDeque<(Persist<Command>, HardState)>,
    /// What the node is told about its disk at a boot.
    empty_disk: EmptyDisk,
    /// How often it has started to rejoin. Each time needs another random number.
    rejoins: u8,
    past: Past,
    /// The encoded host from before the wipe, if that can come back.
    frozen: Option<Box<[u8]>>,
    /// Present if a person puts a copy back instead of wiping the disk.
    folder: Option<Box<Folder>>,
}

/// What a step has done outside its node.
#[derive(Default)]
pub(crate) struct Done {
    pub(crate) sent: Vec<(NodeId, Content)>,
    /// The number of writes that had to finish at once.
    pub(crate) flushes: u8,
    /// Whether the node has begun to ask for pre-votes. It ignores the answers to earlier questions from then on.
    pub(crate) began_to_ask: bool,
    /// Whether the node has accepted a request.
    pub(crate) has_accepted: bool,
    /// Whether the node has refused to start.
    pub(crate) stays_down: bool,
    pub(crate) milestones: Vec<Milestone>,
    pub(crate) violation: Option<Violation>,
    /// The first failure of a direct check. It counts only if the step has no other.
    direct_violation: Option<Violation>,
}

impl Done {
    fn note(&mut self, checked: Result<(), Violation>) {
        match checked {
            Ok(()) => {}
            Err(violation) if violation.guarantee.is_direct() => _ = self.direct_violation.get_or_insert(violation),
            Err(violation) => _ = self.violation.get_or_insert(violation),
        }
    }
}

impl Host {
    /// Returns the host of a simulated node that has no unfinished write. A node that `is_new` has lost nothing, even if it rejoins.
    pub(crate) fn of(node: &Node, empty_disk: EmptyDisk, is_new: bool) -> Host {
        let view = node.view();
        let bytes = postcard::to_vec(node.core()).expect("a node can be encoded");
        let mut host = Host {
            raft: postcard::from_bytes(&bytes).expect("a node can be decoded"),
            disk: Recovered {
                hard_state: view.durable_hard_state,
                snapshot: view.snapshot.cloned(),
                log: view.log.to_vec(),
            },
            flushed: to_store(&view),
            writes: VecDeque::new(),
            empty_disk,
            rejoins: 0,
            past: Past::before_search(&view),
            frozen: None,
            folder: None,
        };
        host.past.was_wiped &= !is_new;
        host.normalize();
        host
    }

    /// Keeps a copy of the disk that the node had earlier.
    pub(crate) fn keep_copy(&mut self, earlier: &Host, state_file: StateFile) {
        let mut folder = Folder { copy: earlier.disk.clone(), promise: Promise::default(), state_file };
        folder.follow(&earlier.view());
        folder.follow(&self.view());
        self.folder = Some(Box::new(folder));
    }

    pub(crate) fn decode(bytes: &[u8], surroundings: &Surroundings) -> Host {
        let mut host: Host = postcard::from_bytes(bytes).expect("these bytes are from `encode`");
        host.follow(surroundings);
        host
    }

    /// Gives the core what its bytes do not contain.
    fn follow(&mut self, surroundings: &Surroundings) {
        self.raft.set_revision(surroundings.revision);
        if !surroundings.edits.is_empty() {
            self.raft.set_edits(surroundings.edits.clone());
        }
    }

    pub(crate) fn encode(&self) -> Box<[u8]> {
        postcard::to_vec(self).expect("a host can be encoded").into()
    }

    pub(crate) fn view(&self) -> View<'_, Replica> {
        self.raft.view()
    }

    pub(crate) fn is_writing(&self) -> bool {
        !self.writes.is_empty()
    }

    pub(crate) fn can_thaw(&self) -> bool {
        self.frozen.is_some()
    }

    pub(crate) fn has_copy(&self) -> bool {
        self.folder.is_some()
    }

    pub(crate) fn summary(&self) -> Summary {
        Summary::of(&self.view(), self.disk_log(), &self.past)
    }

    fn disk_log(&self) -> Log {
        Log::of(self.disk.snapshot.as_ref(), &self.disk.log)
    }

    /// Takes a step. `content` belongs to the packet that the step receives.
    pub(crate) fn take(&mut self, step: Step, content: Option<Content>, surroundings: &Surroundings) -> Done {
        let mut done = Done::default();
        let was_asking = self.view().role == Role::PreCandidate;
        // The deadline of a transfer is two steps away.
        let now = if step.is_late { PAST + STEP + STEP + STEP } else { PAST + STEP };
        // `path` gives a transfer other timers, to choose its deadline.
        let timing = match step.action {
            Action::Transfer(_) => Some(SLOW_TIMING),
            _ => step.is_late.then_some(FAST_TIMING),
        };
        if let Some(timing) = timing {
            self.input(now, Input::SetTiming(timing), &mut done);
        }
        match step.action {
            Action::Wait => {}
            Action::Timer => self.input(now, Input::Expire, &mut done),
            Action::Receive(packet) => {
                let content = content.expect("a packet has a content");
                self.receive(now, packet.from(), content, surroundings, &mut done);
            }
            Action::Thaw => self.thaw(surroundings),
            Action::Flush => self.finish_write(now, &mut done),
            Action::Restart => {
                done.note(check_recovery(self.flushed, self.disk.hard_state));
                done.milestones.push(Milestone::Restart);
                let before = Before::of(&self.view());
                self.boot(now, surroundings, &mut done);
                done.note(direct::check_restart(&before, &self.view()));
            }
            Action::Wipe => {
                self.frozen = surroundings.old_disk.map(|_| self.encode());
                self.restart_with(Recovered::default(), now, surroundings, &mut done);
            }
            Action::PutBack => {
                let folder = self.folder.as_mut().expect("only a copy can be put back");
                folder.put_back(self.raft.view().id);
                let copy = folder.copy.clone();
                self.past.was_put_back = true;
                self.restart_with(copy, now, surroundings, &mut done);
            }
            Action::Propose(nonce) => {
                let (ticket, command) = (TICKET, Command::OpenSession { nonce });
                self.input(now, Input::Propose { ticket, command }, &mut done);
            }
            Action::Transfer(to) => {
                let (ticket, to) = (TICKET, Some(to));
                self.input(now, Input::TransferLeadership { ticket, to }, &mut done);
            }
            Action::Change(node, goal) => {
                let (ticket, change) = (TICKET, Box::new(Change::of(node, goal)));
                self.input(now, Input::ChangeMembers { ticket, change }, &mut done);
            }
        }
        if timing.is_some() {
            self.input(now, Input::SetTiming(SLOW_TIMING), &mut done);
        }
        self.go_on_if_allowed(now, &mut done);
        while self.writes.len() > usize::from(surroundings.writes) {
            self.finish_write(now, &mut done);
            done.flushes += 1;
        }
        if let Some(folder) = &mut self.folder {
            folder.follow(&self.raft.view());
        }
        // A node that guesses has no admission, so only the harm shows whether it has caught up.
        if done.milestones.contains(&Milestone::Rejoin) && self.raft.options().empty_disk == EmptyDisk::Wiped {
            self.past.was_wiped = false;
        }
        if self.raft.options().empty_disk.is_unknown()
            && self.view().is_rejoining
            && self.view().voted_for == Some(self.view().id)
        {
            let detail = "a node votes for itself before it knows that it is new".to_owned();
            done.note(Err(Violation { guarantee: Guarantee::OneVoteATerm, detail }));
        }
        if surroundings.has_direct_checks && done.violation.is_none() {
            done.violation = done.direct_violation.take();
        }
        done.began_to_ask = !was_asking && self.view().role == Role::PreCandidate;
        self.normalize();
        done
    }

    /// Starts the node with another disk than the one that it has written.
    fn restart_with(&mut self, disk: Recovered<Command>, now: Instant, surroundings: &Surroundings, done: &mut Done) {
        self.flushed = disk.hard_state;
        self.disk = disk;
        self.past.was_wiped = true;
        if self.raft.options().features.rejoin_as_learner {
            self.empty_disk = surroundings.lost_disk;
        }
        self.boot(now, surroundings, done);
    }

    /// Lets a node whose folder was put back go on without a leader, if the rule allows it.
    fn go_on_if_allowed(&mut self, now: Instant, done: &mut Done) {
        if let Some(folder) = &self.folder
            && folder.promise.may_go_on(&self.raft).is_ok()
        {
            let (before, mut out) = (Before::of(&self.view()), Outbox::default());
            self.raft.rely_on_answers(now, folder.promise.forgotten_term(), &mut out);
            done.milestones.push(Milestone::GoOn);
            self.finish_input(now, &before, out, done);
        }
    }

    fn thaw(&mut self, surroundings: &Surroundings) {
        let frozen = self.frozen.take().expect("only a frozen process thaws");
        *self = Host { rejoins: self.rejoins, past: self.past.clone(), ..Host::decode(&frozen, surroundings) };
        // The entries of the new disk are lost now.
        self.past.was_wiped = true;
    }

    fn receive(
        &mut self,
        now: Instant,
        from: NodeId,
        (message, disk): Content,
        surroundings: &Surroundings,
        done: &mut Done,
    ) {
        let (before, mut out) = (Before::of(&self.view()), Outbox::default());
        let (was_rejoining, is_pre_vote) = (self.view().is_rejoining, matches!(message, Message::PreVote(_)));
        // A replaced disk can start to rejoin here, and then needs an unused random number.
        self.raft.reseed(u64::from(self.rejoins) + 1);
        if identity::accepts(&mut self.raft, now, disk, &message, &mut out) {
            self.rejoins += u8::from(!was_rejoining && self.view().is_rejoining);
            let names_disks = surroundings.old_disk.is_some_and(|old| old.has_identity);
            identity::name_disk(&mut self.raft, from, &message, names_disks, &mut out);
            self.raft.take(now, Input::Receive { from, message }, &mut out);
        }
        self.finish_input(now, &before, out, done);
        if is_pre_vote {
            done.note(direct::check_pre_vote(&before, &self.view(), &done.sent));
        }
    }

    fn input(&mut self, now: Instant, input: Input<Command>, done: &mut Done) {
        let (before, mut out) = (Before::of(&self.view()), Outbox::default());
        self.raft.take(now, input, &mut out);
        self.finish_input(now, &before, out, done);
    }

    fn finish_input(&mut self, now: Instant, before: &Before, mut out: Outbox<Command, Output>, done: &mut Done) {
        if self.raft.deadline() <= now {
            self.raft.take(now, Input::Tick, &mut out);
        }
        self.raft.flush(&mut out);
        done.note(before.check_change(&self.raft.view()));
        done.note(direct::check_members(before, &self.view(), &self.raft.config().members));
        self.past.note(before, &self.raft.view());
        self.carry_out(out, done);
    }

    fn carry_out(&mut self, out: Outbox<Command, Output>, done: &mut Done) {
        let (view, disk) = (self.raft.view(), self.disk_log());
        let requested = out.persist.into_iter().map(|write| (write, to_store(&view)));
        self.writes.extend(requested);
        for (to, mut message) in out.messages {
            done.note(check_promise(&view, (self.flushed, &disk), to, &message));
            if let Some(asked_at) = asked_at(&mut message) {
                *asked_at = PAST.min(*asked_at);
            }
            let addressee = identity::addressee(&self.raft, to, &message);
            done.sent.push((to, (message, addressee)));
        }
        for event in &out.events {
            done.milestones.extend(Milestone::of(event, &view));
            done.has_accepted |= matches!(event, Event::Leadership(LeadershipEvent::TransferStarted { .. }));
        }
        done.has_accepted |= (out.outcomes.iter()).any(|(_, outcome)| matches!(outcome, Outcome::Accepted { .. }));
    }

    fn finish_write(&mut self, now: Instant, done: &mut Done) {
        let Some((write, flushed)) = self.writes.pop_front() else {
            return;
        };
        let id = write.id;
        self.disk.store(write);
        self.flushed = flushed;
        self.input(now, Input::Persisted(id), done);
    }

    /// Starts the node from its disk. As in the simulator, what it writes at once is durable, and what it sends at once is lost.
    fn boot(&mut self, now: Instant, surroundings: &Surroundings, done: &mut Done) {
        self.writes.clear();
        let config = Config { seed: u64::from(self.rejoins) + 1, ..self.raft.config().clone() };
        let options = Options { empty_disk: self.empty_disk, ..self.raft.options().clone() };
        let (machine, mut out) = (Replica::new(&config.rules), Outbox::default());
        match Raft::boot_with(config, options, self.disk.clone(), machine, now, &mut out) {
            Ok(raft) => self.raft = raft,
            Err(error) => {
                done.stays_down = true;
                let (guarantee, detail) = (Guarantee::RecoveredWhole, format!("a node refuses to start: {error}"));
                return done.note(Err(Violation { guarantee, detail }));
            }
        }
        if let Some(folder) = &mut self.folder {
            folder.promise.hold_against(stored(self.raft.view().id, &self.disk));
            if folder.promise.lack.is_some() {
                self.raft.take(now, Input::Rejoin, &mut out);
            }
        }
        self.raft.flush(&mut out);
        self.follow(surroundings);
        self.rejoins += u8::from(self.view().is_rejoining);
        out.messages.clear();
        self.carry_out(out, done);
        self.finish_write(now, done);
    }

    fn normalize(&mut self) {
        self.raft.normalize(PAST, STEP);
        for ((write, _), sequence) in self.writes.iter_mut().zip(1..) {
            write.id.sequence = sequence;
        }
    }
}

/// Returns the term and vote that a node must store.
fn to_store(view: &View<'_, Replica>) -> HardState {
    HardState { term: view.term, voted_for: if view.is_rejoining { Some(NodeId::NOBODY) } else { view.voted_for } }
}

/// Returns the instant of the question in a pre-vote or its answer.
pub(crate) fn asked_at(message: &mut Message<Command>) -> Option<&mut Instant> {
    match message {
        Message::PreVote(request) => Some(&mut request.asked_at),
        Message::PreVoteReply(reply) => Some(&mut reply.asked_at),
        _ => None,
    }
}
