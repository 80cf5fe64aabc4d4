//! Explains the clients' answers by the order of the log.
//!
//! The explanation is checked in full. A write must be in the log with the same answer, explain only one call, and come
//! after every write whose call had returned before this one was invoked. Each read must fit between the writes.
//!
//! An explained call stays explained, whatever follows. So each check continues where the last one ended, and a long
//! history costs no more each second than a short one.

use ftqueue::{Answer, Operation, QueueError, Read, Write};
use raft_core::{Instant, LogIndex};

use super::by_write::ByWrite;
use super::history::Returned;
use super::model::Target;
use super::{Accounts, Call, CallId};

/// How far the order of the log explains the calls.
#[derive(Clone, Debug, Default)]
pub(super) struct Explained {
    /// The last log index at which an explained call took effect.
    pub(super) done: LogIndex,
    /// Number of explained calls that the history still has.
    pub(super) calls: usize,
    /// When the last of them returned.
    pub(super) upto: Instant,
    /// The first invocation or return that it does not explain: its order, and its time.
    pub(super) stuck: Option<(u64, Instant)>,
    /// The order of the next invocation or return to explain.
    next: u64,
    /// Calls whose invocation was checked, and that had not returned, by ascending id.
    open: Vec<CallId>,
    /// The writes in the log that already explain a call.
    claimed: ByWrite<()>,
}

impl Explained {
    /// Starts with a history before which the log was applied up to `done`.
    pub(super) fn after(done: LogIndex) -> Explained {
        Explained { done, ..Explained::default() }
    }

    /// Explains as many more calls as possible, in the order of their invocations and returns. `calls` must be ordered
    /// by invocation.
    ///
    /// Each read takes the first log index that fits, but none before the index that was reached when it was invoked;
    /// each call remembers that index. Calls that are invoked after its return must come later in the log.
    pub(super) fn advance(&mut self, calls: &mut [Call], accounts: &Accounts) {
        self.stuck = None;
        let known = calls.partition_point(|call| call.invoked < self.next);
        // The order of each return, and the position of its call.
        let mut returns: Vec<(u64, usize)> = Vec::new();
        // A call that is missing was never sent.
        self.open.retain(|id| calls.binary_search_by_key(id, |call| call.id).is_ok());
        for id in &self.open {
            let Ok(position) = calls.binary_search_by_key(id, |call| call.id) else {
                continue;
            };
            let call = &calls[position];
            match call.returned {
                Some(returned) => returns.push((returned.order, position)),
                // It may have taken effect by now, but not before it was invoked.
                None if self.is_too_early(call, accounts) => {
                    self.stuck = Some((call.invoked, call.at));
                    return;
                }
                None => {}
            }
        }
        for (position, call) in calls.iter().enumerate().skip(known) {
            returns.extend(call.returned.map(|returned| (returned.order, position)));
        }
        // They are almost sorted, and the stable sort makes use of that.
        returns.sort_by_key(|(order, _)| *order);
        let (mut returns, mut next_call) = (returns.into_iter().peekable(), known);
        loop {
            let invoked = calls.get(next_call).map(|call| call.invoked);
            let next_return = returns.next_if(|(order, _)| invoked.is_none_or(|invoked| *order < invoked));
            let (order, position, returned) = match (next_return, invoked) {
                (Some((order, position)), _) => (order, position, calls[position].returned),
                (None, Some(order)) => {
                    next_call += 1;
                    (order, next_call - 1, None)
                }
                (None, None) => return,
            };
            let call = &mut calls[position];
            let Some(returned) = returned else {
                call.not_before.get_or_insert(self.done);
                if self.is_too_early(call, accounts) {
                    self.stuck = Some((order, call.at));
                    return;
                }
                if let Err(position) = self.open.binary_search(&call.id) {
                    self.open.insert(position, call.id);
                }
                self.next = order + 1;
                continue;
            };
            let Some(at) = self.position_of(call, returned, accounts) else {
                self.stuck = Some((order, returned.at));
                return;
            };
            if let Some(key) = call.key {
                self.claimed.insert(key, ());
            }
            if let Ok(position) = self.open.binary_search(&call.id) {
                self.open.remove(position);
            }
            self.next = order + 1;
            self.done = self.done.max(at);
            self.calls += 1;
            self.upto = self.upto.max(returned.at);
        }
    }

    /// Returns the first order that is not explained.
    pub(super) fn end(&self) -> u64 {
        self.stuck.map_or(u64::MAX, |(order, _)| order)
    }

    /// Releases calls that were explained or given up. `over` must be ordered by invocation.
    pub(super) fn release(&mut self, over: &[Call], accounts: &Accounts) {
        let returned = over.iter().filter(|call| call.returned.is_some()).count();
        self.calls = self.calls.saturating_sub(returned);
        self.open.retain(|id| over.binary_search_by_key(id, |call| call.id).is_err());
        self.claimed.retain(|key, ()| accounts.answers.contains(key));
    }

    /// Goes back to an instant at which the log was applied up to `applied`.
    pub(super) fn back_to(&mut self, calls: &[Call], accounts: &Accounts, at: Instant, applied: LogIndex) {
        self.done = self.done.min(applied);
        self.upto = self.upto.min(at);
        self.stuck = None;
        let explained = |call: &&Call| call.returned.is_some_and(|returned| returned.order < self.next);
        self.calls = calls.iter().filter(explained).count();
        let next = self.next;
        let waits = |call: &&Call| call.invoked < next && call.returned.is_none_or(|returned| returned.order >= next);
        self.open = calls.iter().filter(waits).map(|call| call.id).collect();
        self.claimed.retain(|key, ()| accounts.answers.contains(key));
    }

    fn is_too_early(&self, call: &Call, accounts: &Accounts) -> bool {
        let placed = call.key.filter(|key| !self.claimed.contains(key));
        let applied = placed.and_then(|key| accounts.answers.get(&key));
        let is_it = applied.filter(|applied| is_write(call, &applied.write));
        is_it.is_some_and(|applied| applied.index <= call.not_before.unwrap_or(self.done))
    }

    /// Returns the log index at which a call took effect, if the log explains its answer.
    fn position_of(&self, call: &Call, returned: Returned, accounts: &Accounts) -> Option<LogIndex> {
        let bound = call.not_before.unwrap_or(self.done);
        if let Operation::Read(read) = call.operation {
            return position_of_read(read, returned.result, accounts, bound);
        }
        let key = call.key?;
        let applied = accounts.answers.get(&key)?;
        let is_it = is_write(call, &applied.write)
            && returned.result == applied.answer
            && applied.index > bound
            && !self.claimed.contains(&key);
        is_it.then_some(applied.index)
    }
}

fn is_write(call: &Call, applied: &Write) -> bool {
    matches!(&call.operation, Operation::Write(write) if write == applied)
}

/// Returns the first log index from `low` on at which a read gets this answer.
fn position_of_read(
    read: Read,
    result: Result<Answer, QueueError>,
    accounts: &Accounts,
    low: LogIndex,
) -> Option<LogIndex> {
    let qid = match Target::of(&Operation::Read(read)) {
        Target::CreateOrFind(label) => {
            let created = accounts.created.get(&label);
            return match (result, created) {
                (Ok(Answer::Qid(qid)), Some((index, made))) if qid == *made => Some(low.max(*index)),
                (Err(QueueError::NoSuchLabel), Some((index, _))) => Some(low).filter(|at| at < index),
                (Err(QueueError::NoSuchLabel), None) => Some(low),
                _ => None,
            };
        }
        Target::Queue(qid) => qid,
    };
    let states = accounts.states(qid);
    let first = states.partition_point(|(index, ..)| *index <= low);
    if first == 0 && result == Err(QueueError::NoSuchQueue) {
        return Some(low);
    }
    let mut candidates = states.iter().skip(first.saturating_sub(1));
    let found = candidates.find(|(_, visible)| visible.answer(read) == result);
    found.map(|(index, ..)| low.max(*index))
}
