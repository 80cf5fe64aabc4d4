//! The client of a cluster. It retries one operation at a time, through crashes and changes of leader, until the operation is answered.
//!
//! Each write has a number within a session that the cluster stores. The client can therefore send it any number of times, and the
//! cluster applies it once. A read needs no number, because it changes nothing.

mod take_over;

use std::collections::BTreeSet;
use std::fmt;

use ftqueue::{Answer, Operation, QueueError, Sequence, SessionId};
use raft_core::{Duration, Instant, NodeId, Term};
use serde::{Deserialize, Serialize};

use crate::protocol::{Reply, Request, RequestId};

/// How long a client waits for the answer to the first request of an operation. The time doubles with each request that gets no answer, up to
/// [`ANSWER_TIMEOUT_MAX`], so that a slow link gets enough time.
pub const ANSWER_TIMEOUT_MIN: Duration = Duration::from_millis(400);
/// The longest time that a client waits for the answer to a request.
pub const ANSWER_TIMEOUT_MAX: Duration = Duration::from_millis(6_400);
/// How long a client waits before it asks the next node if no leader is known. The time doubles with each further attempt, up to
/// [`SEARCH_PAUSE_MAX`]. The announcement of a new leader ends the wait.
pub const SEARCH_PAUSE_MIN: Duration = Duration::from_millis(30);
/// The longest time before a client searches for the leader again.
pub const SEARCH_PAUSE_MAX: Duration = Duration::from_millis(240);
/// How long a client waits before it asks a busy node again. The time doubles while the node stays busy, up to [`BUSY_PAUSE_MAX`].
pub const BUSY_PAUSE_MIN: Duration = Duration::from_millis(50);
/// The longest time before a client asks a busy node again.
pub const BUSY_PAUSE_MAX: Duration = Duration::from_millis(800);

/// The number of bits in a request id that count the requests of one client. The bits above are the number of the client.
const REQUEST_NUMBER_BITS: u32 = 40;

/// A client of the cluster, with at most one operation in progress.
///
/// It has no clock and no network. Its owner drives it:
///
/// 1. Call [`Client::submit`] with an operation.
/// 2. After each call, send the requests that [`Client::take_requests`] returns.
/// 3. Call [`Client::receive`] for each reply, and [`Client::tick`] at [`Client::deadline`].
/// 4. [`Client::take_result`] returns the result when the operation has ended.
///
/// Invariants:
///
/// - Only one operation uses the next sequence number of a session. The number increases only when that operation is answered.
/// - At most one request is open. Replies to other requests are ignored.
#[derive(Clone, Debug)]
pub struct Client {
    seed: u64,
    /// The key of the write, if the client serves only this one.
    key: Option<WriteKey>,
    /// How many sessions the client has requested.
    sessions_requested: u64,
    members: Vec<NodeId>,
    down: BTreeSet<NodeId>,
    leader: Option<NodeId>,
    leader_term: Term,
    /// The open session, and the number of its next write.
    session: Option<(SessionId, Sequence)>,
    last_asked: Option<NodeId>,
    next_request: RequestId,
    work: Option<Work>,
    /// Requests that the owner has not taken yet.
    requests: Vec<(NodeId, RequestId, Request)>,
    /// The result that the owner has not taken yet.
    result: Option<OperationResult>,
}

/// Names a write, so that several clients can send it and the cluster applies it once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WriteKey {
    /// A hash of the key that the caller has chosen.
    pub key: u64,
    /// A hash of that key and the operation. It is the nonce of the write's session.
    pub name: u64,
}

/// The client already has an operation in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Busy;

/// An operation that has ended, with its result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OperationResult {
    /// The operation.
    pub operation: Operation,
    /// The answer, or the reason why there is none.
    pub result: Result<Answer, Failure>,
    /// How many requests the client sent for it. Requests to open a session do not count.
    pub tries: u32,
    /// The nodes that received these requests, in the order of the first request to each.
    pub leaders: Vec<NodeId>,
    /// The virtual time at which it was submitted.
    pub invoked: Instant,
    /// The virtual time at which it ended.
    pub returned: Instant,
}

/// Why an operation has no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Failure {
    /// The queues refused the operation, and none was changed.
    Queue(QueueError),
    /// The operation was cancelled, or its session expired, after the client had sent it. It may have been applied, or may still be.
    OutcomeUnknown,
    /// The operation was cancelled before it could have any effect.
    Cancelled,
    /// The key of the write belongs to another write, and nothing was done.
    KeyReused,
}

/// The operation in progress.
#[derive(Clone, Debug)]
struct Work {
    operation: Operation,
    invoked: Instant,
    tries: u32,
    leaders: Vec<NodeId>,
    /// Whether a request for this write may have been applied, or may still be.
    may_be_applied: bool,
    answer_timeout: Duration,
    search_pause: Duration,
    busy_pause: Duration,
    /// How many hints the client followed since the last pause. The limit ends a loop between two nodes that each name the other as leader.
    hints_followed: usize,
    phase: Phase,
}

/// What a client with an operation in progress waits for.
#[derive(Clone, Copy, Debug)]
enum Phase {
    /// The reply to a request.
    Asking { node: NodeId, request: RequestId, opens_session: bool, until: Instant },
    /// The end of a pause. If `until` is [`Instant::NEVER`], all nodes are down and the client waits for one to start.
    Pausing { until: Instant },
}

impl Client {
    /// Creates a client that knows no leader yet.
    ///
    /// `number` becomes part of the request ids, so it must be unique among the clients whose requests meet. `seed` must be random: the
    /// nonces of the sessions and the first request id are derived from it. After a rollback, the cluster therefore never mistakes a new
    /// client for an old one.
    pub fn new(number: u16, seed: u64, members: Vec<NodeId>) -> Client {
        Client {
            seed,
            key: None,
            sessions_requested: 0,
            members,
            down: BTreeSet::new(),
            leader: None,
            leader_term: Term(0),
            session: None,
            last_asked: None,
            next_request: first_id(number, seed),
            work: None,
            requests: Vec::new(),
            result: None,
        }
    }

    /// Creates a client for a single write with this key. Other clients can send the write again with the same key, for at least
    /// [`ftqueue::KEY_LIFETIME_MS`]. They share one session, so all of them get the first answer, also if it is a
    /// refusal.
    pub fn once(number: u16, seed: u64, members: Vec<NodeId>, key: WriteKey) -> Client {
        Client { key: Some(key), ..Client::new(number, seed, members) }
    }

    /// Gives an idle client the session of another one, with the number of its next write, or takes its session away.
    pub fn set_session(&mut self, session: Option<(SessionId, Sequence)>) {
        self.session = session;
    }

    /// Starts an operation.
    ///
    /// # Errors
    /// Another operation is in progress, or its result has not been taken yet.
    pub fn submit(&mut self, now: Instant, operation: Operation) -> Result<(), Busy> {
        if self.is_busy() {
            return Err(Busy);
        }
        self.work = Some(Work {
            operation,
            invoked: now,
            tries: 0,
            leaders: Vec::new(),
            may_be_applied: false,
            answer_timeout: ANSWER_TIMEOUT_MIN,
            search_pause: SEARCH_PAUSE_MIN,
            busy_pause: BUSY_PAUSE_MIN,
            hints_followed: 0,
            phase: Phase::Pausing { until: now },
        });
        self.ask_next_node(now);
        Ok(())
    }

    /// Processes a reply. Ignores it unless it answers the open request.
    pub fn receive(&mut self, now: Instant, from: NodeId, request: RequestId, reply: Reply) {
        let Some(Phase::Asking { node, request: awaited, opens_session, .. }) = self.phase() else {
            return;
        };
        if (node, awaited) != (from, request) {
            return;
        }
        match reply {
            Reply::SessionOpened(session) if opens_session => {
                self.session = Some((session, Sequence(1)));
                self.leader = Some(from);
                self.ask(now, from);
            }
            // A stored session can have several refused attempts for its key. The answer to the last one is final.
            Reply::OutOfSequence { next } if !opens_session && self.key.is_some() => {
                if let Some((_, sequence)) = &mut self.session {
                    *sequence = Sequence(next.0.saturating_sub(1).max(1));
                }
                self.ask(now, from);
            }
            Reply::KeyReused => self.finish(now, Err(Failure::KeyReused)),
            Reply::Answered(result) if !opens_session => {
                self.leader = Some(from);
                self.finish_answered(now, result);
            }
            Reply::SessionExpired | Reply::OutOfSequence { .. } if !opens_session => self.replace_session(now, from),
            Reply::NotLeader { leader } => self.follow_hint(now, from, leader),
            Reply::Lost { leader } => {
                self.request_may_be_applied();
                self.follow_hint(now, from, leader);
            }
            Reply::Busy => self.back_off(now),
            // No node sends these. The request times out.
            Reply::SessionOpened(_)
            | Reply::Answered(_)
            | Reply::SessionExpired
            | Reply::OutOfSequence { .. }
            | Reply::Admin(_) => {}
        }
    }

    /// Replaces the nodes that the client asks, in ascending order. Call [`Client::node_up`] for each new one that runs.
    pub fn set_members(&mut self, members: Vec<NodeId>) {
        self.leader = self.leader.filter(|leader| members.contains(leader));
        self.members = members;
    }

    /// Handles the crash of a node: the client sends an open request of this node to another.
    pub fn node_down(&mut self, now: Instant, node: NodeId) {
        self.down.insert(node);
        self.forget_leader(node);
        if self.awaited_node() == Some(node) {
            self.request_may_be_applied();
            self.ask_next_node(now);
        }
    }

    /// Handles the start of a node.
    pub fn node_up(&mut self, now: Instant, node: NodeId) {
        self.down.remove(&node);
        if let Some(Phase::Pausing { until: Instant::NEVER }) = self.phase() {
            self.ask_next_node(now);
        }
    }

    /// Handles the announcement of a new leader: the client sends its request to it at once.
    pub fn leading(&mut self, now: Instant, node: NodeId, term: Term) {
        if term < self.leader_term || !self.members.contains(&node) {
            return;
        }
        self.leader_term = term;
        self.leader = Some(node);
        if self.work.is_some() && self.awaited_node() != Some(node) && !self.down.contains(&node) {
            self.request_may_be_applied();
            self.ask(now, node);
        }
    }

    /// Sends the next request if an answer is overdue or a pause has ended. Has an effect only at or after [`Client::deadline`].
    pub fn tick(&mut self, now: Instant) {
        if now < self.deadline() {
            return;
        }
        if let Some(node) = self.awaited_node() {
            self.request_may_be_applied();
            self.forget_leader(node);
            if let Some(work) = &mut self.work {
                work.answer_timeout = doubled(work.answer_timeout, ANSWER_TIMEOUT_MAX);
            }
        }
        self.ask_next_node(now);
    }

    /// Returns when to call [`Client::tick`] next.
    pub fn deadline(&self) -> Instant {
        match self.phase() {
            Some(Phase::Asking { until, .. } | Phase::Pausing { until }) => until,
            None => Instant::NEVER,
        }
    }

    /// Cancels the operation.
    ///
    /// If a write may have been applied, the client also abandons the session: it does not know whether the sequence number is used. The next
    /// write gets a new session, so the cluster cannot confuse it with a request that is still in flight.
    pub fn cancel(&mut self, now: Instant) {
        self.request_may_be_applied();
        let Some(work) = &self.work else { return };
        if work.may_be_applied {
            self.session = None;
            self.finish(now, Err(Failure::OutcomeUnknown));
        } else {
            self.finish(now, Err(Failure::Cancelled));
        }
    }

    /// Returns the requests to send, with the nodes that receive them. A request to a node that is down can be dropped.
    pub fn take_requests(&mut self) -> Vec<(NodeId, RequestId, Request)> {
        std::mem::take(&mut self.requests)
    }

    /// Returns the operation that has ended since the last call, if there is one.
    pub fn take_result(&mut self) -> Option<OperationResult> {
        self.result.take()
    }

    /// Reports whether an operation is in progress or its result has not been taken yet.
    pub fn is_busy(&self) -> bool {
        self.work.is_some() || self.result.is_some()
    }

    /// Returns how many requests the client has sent for the operation in progress.
    pub fn tries(&self) -> u32 {
        self.work.as_ref().map_or(0, |work| work.tries)
    }

    /// Returns the node that the client believes to be the leader.
    pub fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    fn phase(&self) -> Option<Phase> {
        self.work.as_ref().map(|work| work.phase)
    }

    /// Returns the node from which the client awaits a reply.
    fn awaited_node(&self) -> Option<NodeId> {
        match self.phase() {
            Some(Phase::Asking { node, .. }) => Some(node),
            _ => None,
        }
    }

    /// Notes that the open request can still be applied, although the client no longer waits for its reply. Matters for writes only.
    fn request_may_be_applied(&mut self) {
        if let Some(work) = &mut self.work
            && let Phase::Asking { opens_session: false, .. } = work.phase
            && let Operation::Write(_) = work.operation
        {
            work.may_be_applied = true;
        }
    }

    fn forget_leader(&mut self, node: NodeId) {
        if self.leader == Some(node) {
            self.leader = None;
        }
    }

    /// Sends the request to the leader if it is known, otherwise to the next node in turn. If all nodes are down, waits for one.
    fn ask_next_node(&mut self, now: Instant) {
        match self.leader.filter(|leader| !self.down.contains(leader)).or_else(|| self.next_in_turn()) {
            Some(node) => self.ask(now, node),
            None => self.pause(Instant::NEVER),
        }
    }

    fn next_in_turn(&self) -> Option<NodeId> {
        let after = |node: &&NodeId| self.last_asked.is_none_or(|last| **node > last);
        let up = || self.members.iter().filter(|node| !self.down.contains(node));
        up().find(after).or_else(|| up().next()).copied()
    }

    /// Sends the next request to a node. A write without a session first opens one.
    fn ask(&mut self, now: Instant, node: NodeId) {
        let nonce = self.next_nonce();
        let Some(work) = &mut self.work else { return };
        let body = match (&work.operation, self.session) {
            (Operation::Read(read), _) => Request::Read(*read),
            (Operation::Write(write), Some((session, sequence))) => {
                Request::Write { session, sequence, write: write.clone() }
            }
            (Operation::Write(_), None) => match self.key {
                Some(WriteKey { key, name, .. }) => Request::OpenKeyedSession { nonce: name, key, elapsed_ms: 0 },
                None => Request::OpenSession { nonce },
            },
        };
        let opens_session = matches!(body, Request::OpenSession { .. } | Request::OpenKeyedSession { .. });
        if opens_session {
            self.sessions_requested += 1;
        } else {
            work.tries = work.tries.saturating_add(1);
            if !work.leaders.contains(&node) {
                work.leaders.push(node);
            }
        }
        let request = self.next_request;
        work.phase = Phase::Asking { node, request, opens_session, until: now + work.answer_timeout };
        self.next_request = id_after(request);
        self.last_asked = Some(node);
        self.requests.push((node, request, body));
    }

    /// Returns the nonce for the next session. Each request to open a session has its own, because each can open one.
    fn next_nonce(&self) -> u64 {
        mixed(mixed(self.seed) ^ (self.sessions_requested + 1))
    }

    fn pause(&mut self, until: Instant) {
        if let Some(work) = &mut self.work {
            work.phase = Phase::Pausing { until };
            work.hints_followed = 0;
        }
    }

    /// Continues after a reply from a node that is not the leader: asks the node that it named, or pauses.
    fn follow_hint(&mut self, now: Instant, from: NodeId, hint: Option<NodeId>) {
        self.forget_leader(from);
        let Some(work) = &mut self.work else { return };
        let hint = hint.filter(|hint| *hint != from && self.members.contains(hint) && !self.down.contains(hint));
        match hint {
            Some(leader) if work.hints_followed < self.members.len() => {
                work.hints_followed += 1;
                self.leader = Some(leader);
                self.ask(now, leader);
            }
            _ => {
                let pause = work.search_pause;
                work.search_pause = doubled(pause, SEARCH_PAUSE_MAX);
                self.pause(now + pause);
            }
        }
    }

    fn back_off(&mut self, now: Instant) {
        let Some(work) = &mut self.work else { return };
        let pause = work.busy_pause;
        work.busy_pause = doubled(pause, BUSY_PAUSE_MAX);
        self.pause(now + pause);
    }

    /// Continues after a reply that the session has expired or expects another write. This request was not applied, but an earlier one may
    /// have been. Only if that is impossible, the client repeats the write in a new session.
    fn replace_session(&mut self, now: Instant, from: NodeId) {
        self.session = None;
        if self.work.as_ref().is_some_and(|work| work.may_be_applied) {
            self.finish(now, Err(Failure::OutcomeUnknown));
        } else {
            self.ask(now, from);
        }
    }

    fn finish_answered(&mut self, now: Instant, result: Result<Answer, QueueError>) {
        if let Some(Operation::Write(_)) = self.work.as_ref().map(|work| &work.operation)
            && let Some((_, sequence)) = &mut self.session
        {
            *sequence = Sequence(sequence.0.saturating_add(1));
        }
        self.finish(now, result.map_err(Failure::Queue));
    }

    fn finish(&mut self, now: Instant, result: Result<Answer, Failure>) {
        if let Some(Work { operation, invoked, tries, leaders, .. }) = self.work.take() {
            self.result = Some(OperationResult { operation, result, tries, leaders, invoked, returned: now });
        }
    }
}

/// Returns the number of the client that made a request.
pub fn number_of(request: RequestId) -> u16 {
    (request.0 >> REQUEST_NUMBER_BITS) as u16
}

/// Returns the first request id of a client.
pub(crate) fn first_id(number: u16, seed: u64) -> RequestId {
    RequestId(u64::from(number) << REQUEST_NUMBER_BITS | (mixed(seed) % (1 << REQUEST_NUMBER_BITS)))
}

/// Returns the next request id of the same client.
pub(crate) fn id_after(request: RequestId) -> RequestId {
    let numbers = (1 << REQUEST_NUMBER_BITS) - 1;
    RequestId(request.0 & !numbers | request.0.wrapping_add(1) & numbers)
}

/// Turns a number into one that looks random, also for neighbouring inputs (SplitMix by Steele, Lea and Flood).
fn mixed(word: u64) -> u64 {
    let word = word.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    word ^ (word >> 31)
}

pub(crate) fn doubled(span: Duration, max: Duration) -> Duration {
    Duration(span.0.saturating_mul(2)).min(max)
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Failure::Queue(error) => error.fmt(f),
            Failure::OutcomeUnknown => f.write_str(
                "the outcome is unknown: the write was sent and may have been applied. Check before you repeat it",
            ),
            Failure::KeyReused => Reply::KeyReused.fmt(f),
            Failure::Cancelled => f.write_str("cancelled before it could have any effect"),
        }
    }
}

impl std::error::Error for Failure {}

impl fmt::Display for Busy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the client has an operation in progress: wait until it ends")
    }
}

impl std::error::Error for Busy {}

#[cfg(test)]
mod tests;
