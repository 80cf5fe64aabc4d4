//! The calls of clients and their answers, in the order in which they happened. Calls that were judged are released.

use ftqueue::{Answer, Operation, QueueError, QueueId, Sequence, SessionId};
use raft_core::{Instant, LogIndex};
use trace::{CallNumber, RunEvent, RunEventKind};

/// The calls of all clients that are not yet judged and released.
#[derive(Clone, Debug, Default)]
pub struct History {
    calls: Vec<Call>,
    /// The number of the next call.
    next: usize,
    /// Counts invocations and returns. The one with the lower count came first.
    order: u64,
    /// Client events since the last [`History::take_events`], if they are collected.
    pub(crate) reported: Option<Vec<RunEvent>>,
}

/// The number of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CallId(pub usize);

/// One operation of one client, with its answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    /// Its number.
    pub id: CallId,
    /// The client.
    pub client: u16,
    /// The operation.
    pub operation: Operation,
    /// The time, in virtual time.
    pub at: Instant,
    /// The position among all invocations and returns.
    pub invoked: u64,
    /// The session and number of a write, once it was sent.
    pub key: Option<(SessionId, Sequence)>,
    /// The answer. Without one, the operation may have taken effect, may still do so, or never.
    pub returned: Option<Returned>,
    /// Whether its client has given up, so that it never returns.
    pub given_up: bool,
    /// The log index after which it took effect, once that was settled.
    pub not_before: Option<LogIndex>,
}

/// An answer to a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Returned {
    /// The time, in virtual time.
    pub at: Instant,
    /// The position among all invocations and returns.
    pub order: u64,
    /// The result of the operation.
    pub result: Result<Answer, QueueError>,
}

impl Call {
    /// Reports whether its client waits for the answer.
    fn is_awaited(&self) -> bool {
        self.returned.is_none() && !self.given_up
    }

    /// Returns the queue and the items of a push.
    pub(super) fn pushes(&self) -> Option<(QueueId, &[i64])> {
        match &self.operation {
            Operation::Write(write) => write.pushes(),
            Operation::Read(_) => None,
        }
    }
}

impl History {
    /// Creates a history that collects client events until [`History::take_events`].
    pub fn watched() -> History {
        History { reported: Some(Vec::new()), ..History::default() }
    }

    /// Returns the client events since the last call, if they are collected.
    pub fn take_events(&mut self) -> Vec<RunEvent> {
        self.reported.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Prepares this history to be in force again after `undone`, which had continued it. New calls get numbers that
    /// `undone` did not use.
    pub(crate) fn restore_after(&mut self, undone: &mut History) {
        self.next = undone.next;
        self.order = undone.order;
        self.reported = undone.reported.take();
    }

    /// Removes all calls after an instant, and all answers that do not count. Nobody waits for an answer any more.
    pub(super) fn back_to(&mut self, at: Instant, mut counts: impl FnMut(&Call, Returned) -> bool) {
        self.calls.retain(|call| call.at <= at);
        for call in &mut self.calls {
            let returned = call.returned.filter(|returned| counts(call, *returned));
            call.returned = returned;
            call.given_up |= call.returned.is_none();
        }
        if let Some(reported) = &mut self.reported {
            reported.clear();
        }
    }

    /// Gives up all calls without an answer.
    pub(super) fn all_give_up(&mut self) {
        for call in &mut self.calls {
            call.given_up |= call.returned.is_none();
        }
        if let Some(reported) = &mut self.reported {
            reported.clear();
        }
    }

    /// Returns the calls for which a client waits.
    pub(crate) fn awaited(&self) -> impl Iterator<Item = CallId> {
        let awaited = self.calls.iter().filter(|call| call.is_awaited());
        awaited.map(|call| call.id)
    }

    /// Reports whether a client waits for this call.
    pub(crate) fn is_awaited(&self, id: CallId) -> bool {
        let position = self.calls.binary_search_by_key(&id, |call| call.id);
        position.is_ok_and(|position| self.calls[position].is_awaited())
    }

    /// Adds a call.
    pub fn invoke(&mut self, client: u16, operation: Operation, at: Instant) -> CallId {
        let call = CallNumber(self.next as u64);
        self.report(at, || RunEventKind::Invoked { client, call, operation: operation.clone() });
        self.take_over(call, client, operation, at)
    }

    /// Adds a call that another history has reported under this number. The numbers must ascend.
    pub(crate) fn take_over(&mut self, call: CallNumber, client: u16, operation: Operation, at: Instant) -> CallId {
        self.order += 1;
        let id = CallId(self.next.max(call.0 as usize));
        self.next = id.0 + 1;
        self.calls.push(Call {
            id,
            client,
            operation,
            at,
            invoked: self.order,
            key: None,
            returned: None,
            given_up: false,
            not_before: None,
        });
        id
    }

    /// Records the session and number of a write. A write that the cluster did not know is sent again with new ones.
    pub fn sent(&mut self, call: CallId, key: (SessionId, Sequence)) {
        self.call(call).key = Some(key);
    }

    /// Records the answer to a call.
    pub fn answer(&mut self, call: CallId, result: Result<Answer, QueueError>, at: Instant) {
        self.order += 1;
        let order = self.order;
        let answered = self.call(call);
        let client = answered.client;
        answered.returned = Some(Returned { at, order, result });
        let call = CallNumber(call.0 as u64);
        self.report(at, || RunEventKind::Returned { client, call, result });
    }

    /// Removes a call that was given up before it was sent, so it cannot have had an effect.
    pub fn never_sent(&mut self, call: CallId, at: Instant) {
        self.gave_up(call, at);
        if let Ok(position) = self.calls.binary_search_by_key(&call, |known| known.id) {
            self.calls.remove(position);
        }
    }

    /// Records that the client has given up. The operation may have taken effect, or still do so.
    pub fn give_up(&mut self, call: CallId, at: Instant) {
        self.gave_up(call, at);
        self.call(call).given_up = true;
    }

    fn gave_up(&mut self, call: CallId, at: Instant) {
        let client = self.call(call).client;
        let call = CallNumber(call.0 as u64);
        self.report(at, || RunEventKind::GaveUp { client, call });
    }

    fn report(&mut self, at: Instant, what: impl FnOnce() -> RunEventKind) {
        if let Some(reported) = &mut self.reported {
            reported.push(RunEvent { at, what: what() });
        }
    }

    /// Returns the calls, ordered by invocation.
    pub fn calls(&self) -> &[Call] {
        &self.calls
    }

    /// Returns the calls, to settle some of them.
    pub(super) fn calls_mut(&mut self) -> &mut Vec<Call> {
        &mut self.calls
    }

    /// Returns a call that has not been released.
    pub(crate) fn call(&mut self, id: CallId) -> &mut Call {
        // Ids are consecutive, and most calls that change are recent. If no later call was removed, a call is as far
        // before the last one as its id says.
        let behind = self.calls.last().map_or(0, |last| last.id.0.saturating_sub(id.0));
        let guess = self.calls.len().saturating_sub(1 + behind);
        let position = match self.calls.get(guess) {
            Some(call) if call.id == id => Ok(guess),
            _ => self.calls.binary_search_by_key(&id, |call| call.id),
        };
        &mut self.calls[position.expect("a call is released only after its end")]
    }
}
