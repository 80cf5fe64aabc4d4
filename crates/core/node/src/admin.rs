//! The client that changes the members of a cluster, or its leader.

use std::collections::VecDeque;

use raft_core::{Duration, Instant, NodeId, Refusal};

use crate::client::{self, ANSWER_TIMEOUT_MAX, BUSY_PAUSE_MIN};
use crate::protocol::{AdminRequest, Reply, Request, RequestId};

/// The client number in the request ids of an [`Admin`]; see [`client::number_of`].
pub const ADMIN_NUMBER: u16 = u16::MAX;
/// How long the first request waits for its answer. A transfer can take an election timeout.
const FIRST_TIMEOUT: Duration = Duration::from_millis(800);

/// Sends requests to the leader one after the other, and retries each until the leader has carried it out or refused it.
///
/// It has no clock and no network. Its owner drives it:
///
/// 1. Call [`Admin::submit`] with a request.
/// 2. Call [`Admin::poll`] after each other call and at [`Admin::deadline`], and send the request that it returns.
/// 3. Call [`Admin::receive`] for each reply. It returns the result when a request has ended.
#[derive(Clone, Debug)]
pub struct Admin {
    waiting: VecDeque<AdminRequest>,
    /// The node that was asked last, and the id of that request.
    asked: (NodeId, RequestId),
    leader: Option<NodeId>,
    /// Whether the open request went to a node that another had named. Two nodes can name each other, so the next hint needs a pause.
    follows_hint: bool,
    is_open: bool,
    timeout: Duration,
    next_at: Instant,
}

impl Admin {
    /// Creates a client without requests. The first request id is derived from `seed`.
    pub fn new(seed: u64) -> Admin {
        Admin {
            waiting: VecDeque::new(),
            asked: (NodeId::NOBODY, client::first_id(ADMIN_NUMBER, seed)),
            leader: None,
            follows_hint: false,
            is_open: false,
            timeout: FIRST_TIMEOUT,
            next_at: Instant(0),
        }
    }

    /// Adds a request after those that have not ended.
    pub fn submit(&mut self, request: AdminRequest) {
        self.waiting.push_back(request);
    }

    /// Waits for the reply to a request that another client has sent, instead of sending the oldest request of this one.
    pub fn take_over(&mut self, now: Instant, node: NodeId, request: RequestId) {
        (self.asked, self.is_open, self.next_at) = ((node, request), true, now + self.timeout);
    }

    /// Returns the requests that have not ended, oldest first.
    pub fn waiting(&self) -> impl Iterator<Item = &AdminRequest> {
        self.waiting.iter()
    }

    /// Gives up all requests. The first may have taken effect, or may still.
    pub fn cancel(&mut self) {
        self.waiting.clear();
        self.start_next(Instant(0));
    }

    /// Returns when to call [`Admin::poll`] next. The instant can be in the past.
    pub fn deadline(&self) -> Instant {
        if self.waiting.is_empty() { Instant::NEVER } else { self.next_at }
    }

    /// Returns the request that is due, with its receiver: one of `nodes`, which are in ascending order.
    pub fn poll(&mut self, now: Instant, nodes: &[NodeId]) -> Option<(NodeId, RequestId, Request)> {
        let request = self.waiting.front().filter(|_| now >= self.next_at)?;
        if std::mem::take(&mut self.is_open) {
            self.timeout = client::doubled(self.timeout, ANSWER_TIMEOUT_MAX);
        }
        self.next_at = now + BUSY_PAUSE_MIN;
        let in_turn = nodes.iter().find(|node| **node > self.asked.0).or(nodes.first());
        let to = self.leader.take().filter(|leader| nodes.contains(leader)).or(in_turn.copied())?;
        self.asked = (to, client::id_after(self.asked.1));
        (self.is_open, self.next_at) = (true, now + self.timeout);
        Some((to, self.asked.1, Request::Admin(Box::new(request.clone()))))
    }

    /// Processes a reply. Returns the request and its result, if it has ended.
    pub fn receive(
        &mut self,
        now: Instant,
        from: NodeId,
        request: RequestId,
        reply: Reply,
    ) -> Option<(AdminRequest, Result<(), Refusal>)> {
        if !self.is_open || self.asked != (from, request) {
            return None;
        }
        (self.is_open, self.leader, self.next_at) = (false, Some(from), now + BUSY_PAUSE_MIN);
        match reply {
            Reply::Admin(result) => {
                self.start_next(now);
                return self.waiting.pop_front().map(|request| (request, result));
            }
            Reply::NotLeader { leader } | Reply::Lost { leader } => {
                self.leader = leader;
                self.follows_hint = leader.is_some() && !self.follows_hint;
                if self.follows_hint {
                    self.next_at = now;
                }
            }
            _ => {}
        }
        None
    }

    fn start_next(&mut self, now: Instant) {
        (self.is_open, self.follows_hint) = (false, false);
        (self.timeout, self.next_at) = (FIRST_TIMEOUT, now);
    }
}
