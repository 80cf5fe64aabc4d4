//! Judges the clients' answers part by part, so that a long run needs no more memory than a short one.
//!
//! Client events and the log arrive by different ways, and either can be late. A call that the log does not explain yet
//! is no violation. It waits until the log has certainly reached it, and is then decided from the calls alone.

use std::collections::{BTreeMap, BTreeSet};

use ftqueue::{Command, FtQueue, Operation, QueueId, Sequence, SessionId};
use raft_core::{Duration, Instant, LogIndex};

use super::accounting::Applied;
use super::accounting::Flaw;
use super::by_write::ByWrite;
use super::linearizability::judge_after;
use super::linearizability::without_log::{ALWAYS, Before, NEVER, Op};
use super::log_order::Explained;
use super::model::Kind;
use super::{Accounts, Call, Guarantee, History, Items, Verdict, Violation};

/// Number of calls after which they are judged in the middle of a run. A run with fewer calls is judged as a whole.
const CALLS_MAX: usize = 32 * 1024;
/// Number of calls that may wait for the log. Beyond it, the rest of the run is not judged.
const WAITING_MAX: usize = 8 * CALLS_MAX;
/// Number of writes in the log that are remembered although no known call explains them. Their calls may still arrive.
const UNCLAIMED_MAX: u64 = 64 * 1024;
/// Number of abandoned operations that are remembered, because they may still take effect.
const GIVEN_UP_MAX: usize = 10_000;

/// The calls of a run, with the committed commands that explain them.
///
/// Add calls to `history`, and each committed command with [`HistoryChecker::committed`]. [`HistoryChecker::judge`]
/// checks the answers; [`HistoryChecker::settle`] also releases judged calls when there are many. At the end,
/// [`HistoryChecker::account`] accounts for every item.
#[derive(Clone, Debug)]
pub struct HistoryChecker {
    /// The calls of all clients.
    pub history: History,
    accounts: Accounts,
    applied: LogIndex,
    /// How far the log explains the calls.
    explained: Explained,
    /// The log index up to which entries were applied before the checks began.
    began: LogIndex,
    /// When the checks of a running cluster began. Earlier calls may have been applied by then, and are not judged.
    found_at: Option<Instant>,
    past: Past,
    items: Items,
    /// Number of calls at which they are judged again. It grows with the calls that could not be released.
    calls_max: usize,
    /// Number of calls that were judged and released.
    settled: u64,
    /// When the last released call ended, and the last log index of a released write without a call.
    released: (Instant, LogIndex),
    judged: Judged,
    /// The last decision without the log, and the number of calls then. It is repeated when there are many more calls.
    decided: Option<(usize, Judged)>,
    gave_up: Option<String>,
    keeps_all: bool,
}

/// What was judged so far.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Judged {
    /// Number of returned calls that were judged.
    pub calls: u64,
    /// When the last of them returned.
    pub upto: Instant,
    /// Why later calls could not be judged.
    pub unjudged: Option<String>,
}

/// What later calls may still depend on after the judged ones were released.
#[derive(Clone, Debug, Default)]
struct Past {
    /// Pushes of items that no released call popped.
    pushes: BTreeMap<(QueueId, i64), Op>,
    /// Pops of items whose pushes have not arrived yet.
    early: BTreeMap<(QueueId, i64), Op>,
    /// Abandoned pops that may still take effect.
    pops: Vec<(QueueId, Op)>,
    queues: u64,
    labels: BTreeMap<ftqueue::Label, QueueId>,
    since: u64,
    /// Whether something about the past is unknown.
    has_gaps: bool,
    /// See [`Before::unknown`].
    unknown: BTreeSet<QueueId>,
}

impl Default for HistoryChecker {
    fn default() -> HistoryChecker {
        HistoryChecker {
            history: History::default(),
            accounts: Accounts::default(),
            applied: LogIndex::ZERO,
            explained: Explained::default(),
            began: LogIndex::ZERO,
            found_at: None,
            past: Past::default(),
            items: Items::default(),
            calls_max: CALLS_MAX,
            settled: 0,
            released: (Instant(0), LogIndex::ZERO),
            judged: Judged::default(),
            decided: None,
            gave_up: None,
            keeps_all: false,
        }
    }
}

impl HistoryChecker {
    /// Creates a checker that collects client events until they are taken.
    pub fn watched() -> HistoryChecker {
        HistoryChecker { history: History::watched(), ..HistoryChecker::default() }
    }

    /// Starts from the queues and sessions of a node that has applied all commands up to `index`.
    pub fn found(&mut self, index: LogIndex, queues: &FtQueue) {
        self.accounts = Accounts::found(queues);
        (self.applied, self.began) = (index, index);
        self.explained = Explained::after(index);
        let mut past = Past { labels: self.accounts.labels().collect(), ..Past::default() };
        for (queue, qid) in self.accounts.items().zip((1..).map(QueueId)) {
            past.queues = qid.0;
            // One after the other, and long before all other calls.
            for (item, at) in queue.zip(ALWAYS + 1..) {
                past.push(qid, *item, at, at);
            }
        }
        self.past = past;
    }

    /// Starts from a node of a running cluster. Calls before `at` may have been applied or not, so they are not judged.
    pub(crate) fn found_at_work(&mut self, at: Instant, index: LogIndex, queues: &FtQueue) {
        self.found(index, queues);
        self.found_at = Some(at);
    }

    /// Goes back to an instant at which the members had applied the log up to `index`. Calls and answers up to then
    /// remain, and are judged with those that follow. Returns false if that is impossible, because later calls were
    /// already judged and released, or because the checker began at a later index.
    ///
    /// # Errors
    /// The queues of the members differ from what the log produces.
    pub fn back_to(&mut self, at: Instant, index: LogIndex, queues: &FtQueue) -> Result<bool, Violation> {
        let is_known = (self.began..=self.applied).contains(&index);
        if self.gave_up.is_some() || !is_known || self.released.0 > at || self.released.1 > index {
            return Ok(false);
        }
        let surely = Instant(at.0.saturating_sub(CLOCKS_DIFFER.0));
        let applied = |call: &Call| Some(self.accounts.answers.get(&call.key?)?.index);
        self.history.back_to(at, |call, returned| match applied(call) {
            // The answer may have an earlier time than the node that gave it, because clocks differ.
            Some(applied) => applied <= index && returned.at <= at,
            None => returned.at <= surely,
        });
        self.accounts.back_to(index, queues).map_err(|flaw| violated(Guarantee::AppliedOnce, at, flaw))?;
        (self.applied, self.keeps_all, self.decided) = (index, false, None);
        self.explained.back_to(self.history.calls(), &self.accounts, at, index);
        self.judged = Judged {
            calls: self.settled + self.explained.calls as u64,
            upto: self.judged.upto.min(at),
            unjudged: None,
        };
        Ok(true)
    }

    /// Returns a clone whose calls use the memory of `spare`. The calls take megabytes, and the system is slow to
    /// provide new memory.
    pub(crate) fn clone_into_spare(&mut self, mut spare: Vec<Call>) -> HistoryChecker {
        let calls = std::mem::take(self.history.calls_mut());
        let mut clone = self.clone();
        spare.clone_from(&calls);
        (*self.history.calls_mut(), *clone.history.calls_mut()) = (calls, spare);
        clone
    }

    /// Returns the memory of the calls, for [`HistoryChecker::clone_into_spare`].
    pub(crate) fn into_spare(mut self) -> Vec<Call> {
        let mut spare = std::mem::take(self.history.calls_mut());
        spare.clear();
        spare
    }

    /// Gives up all calls without an answer, because a new epoch begins.
    pub(crate) fn all_give_up(&mut self) {
        self.history.all_give_up();
    }

    /// Judges the calls of a history that the caller keeps. From here on, no call is released.
    pub fn set_history(&mut self, history: &History) {
        self.keeps_all = true;
        self.history = history.clone();
        self.explained = Explained::after(self.began);
    }

    /// Adds the command that was committed at this log index.
    pub fn committed(&mut self, index: LogIndex, command: &Command) {
        self.accounts.apply(index, command);
        self.applied = index;
    }

    /// Reports whether a committed write has changed the queues.
    pub(super) fn has_succeeded(&self, key: (SessionId, Sequence)) -> bool {
        self.accounts.answers.get(&key).is_some_and(|applied| applied.answer.is_ok())
    }

    /// Judges and releases the calls if there are many. The calls and the log must be complete up to `covered`.
    ///
    /// # Errors
    /// No order explains the clients' answers.
    pub fn settle(&mut self, at: Instant, covered: Instant) -> Result<(), Violation> {
        if self.history.calls().len() < self.calls_max {
            return Ok(());
        }
        self.judge(at, covered)?;
        self.release_explained().map_err(|flaw| violated(Guarantee::ItemsAccounted, at, flaw))
    }

    /// Releases the explained calls.
    fn release_explained(&mut self) -> Result<(), Flaw> {
        if self.keeps_all || self.gave_up.is_some() {
            return Ok(());
        }
        let calls = self.history.calls_mut();
        self.explained.advance(calls, &self.accounts);
        let end = self.explained.end();
        let is_over = |call: &Call| match call.returned {
            Some(returned) => returned.order < end,
            None => call.given_up && call.invoked < end,
        };
        // Few calls remain, so these are moved. They return to the large list at the end, which keeps its memory.
        let remaining = calls.extract_if(.., |call| !is_over(call)).collect();
        let mut over = std::mem::replace(calls, remaining);
        self.settled += over.iter().filter(|call| call.returned.is_some()).count() as u64;
        self.calls_max = calls.len() + CALLS_MAX;
        let low = calls.iter().filter_map(|call| call.not_before).min();
        let done = self.explained.done;
        self.past.add_calls(&over, &self.accounts);
        (self.past.queues, self.past.labels) = (self.accounts.items().count() as u64, self.accounts.labels().collect());
        let gone: ByWrite<()> = over.iter().filter_map(|call| call.key).collect();
        let claimed: ByWrite<()> = calls.iter().filter_map(|call| call.key).collect();
        let oldest = LogIndex(self.applied.0.saturating_sub(UNCLAIMED_MAX));
        let low = low.unwrap_or(done).min(done);
        let mut unclaimed = Vec::new();
        self.accounts.release(low, |key, applied| {
            let is_needed = claimed.contains(key) || (applied.index > oldest && !gone.contains(key));
            if !is_needed && !gone.contains(key) {
                unclaimed.push(applied.clone());
            }
            is_needed
        });
        let ends = over.iter().map(|call| call.returned.map_or(call.at, |returned| returned.at));
        let indexes = unclaimed.iter().map(|applied| applied.index);
        self.released = (ends.fold(self.released.0, Instant::max), indexes.fold(self.released.1, LogIndex::max));
        self.past.add_unclaimed(unclaimed);
        self.explained.release(&over, &self.accounts);
        self.decided = None;
        let settled = self.items.settle(&over);
        over.clear();
        over.append(calls);
        *calls = over;
        settled
    }

    /// Returns the items that each queue should have, by ascending id.
    pub fn queues(&self) -> impl Iterator<Item = impl Iterator<Item = &i64>> {
        self.accounts.items()
    }

    /// Returns what was judged.
    pub fn judged(&self) -> &Judged {
        &self.judged
    }

    /// Judges the clients' answers. The calls and the log must be complete up to `covered`. [`HistoryChecker::judged`]
    /// says what could not be judged.
    ///
    /// # Errors
    /// No order explains the answers of these calls.
    pub fn judge(&mut self, at: Instant, covered: Instant) -> Result<(), Violation> {
        if self.gave_up.is_some() {
            let waits = |call: &Call| call.returned.is_none() && !call.given_up;
            self.history.calls_mut().retain(waits);
            return Ok(());
        }
        if let Some(found_at) = self.found_at {
            let is_over = |call: &Call| call.returned.is_some() || call.given_up;
            let calls = self.history.calls_mut();
            calls.retain(|call| call.at >= found_at || !is_over(call));
        }
        self.explained.advance(self.history.calls_mut(), &self.accounts);
        let upto = self.explained.upto.max(self.judged.upto);
        self.judged = Judged { calls: self.settled + self.explained.calls as u64, upto, unjudged: None };
        match self.explained.stuck {
            Some((_, when)) if when <= covered => self.decide(covered, at)?,
            _ => {}
        }
        if self.history.calls().len() > WAITING_MAX {
            let why = format!("the log does not explain the answers after {upto}");
            self.gave_up = Some(why.clone());
            self.judged.unjudged = Some(why);
        }
        Ok(())
    }

    /// Decides about the calls up to `covered` without the log. Does not repeat this before there are many more calls.
    fn decide(&mut self, covered: Instant, at: Instant) -> Result<(), Violation> {
        let known = |call: &&Call| call.at <= covered;
        let calls: Vec<Call> = self
            .history
            .calls()
            .iter()
            .filter(known)
            .map(|call| Call { returned: call.returned.filter(|returned| returned.at <= covered), ..call.clone() })
            .collect();
        let returns = || calls.iter().filter_map(|call| call.returned);
        let returned = returns().count();
        if let Some((upto, judged)) = &self.decided
            && returned - (*upto).min(returned) <= upto / 8
            && self.explained.calls <= *upto
        {
            self.judged = judged.clone();
            return Ok(());
        }
        match judge_after(&calls, &self.before(&calls)) {
            Verdict::Linearizable => {
                self.judged.calls = self.settled + returned as u64;
                let upto = returns().map(|returned| returned.at).max();
                self.judged.upto = upto.unwrap_or(self.judged.upto);
            }
            Verdict::Not(window) => {
                return Err(Violation {
                    since: Some(window.from),
                    ..Violation::new(Guarantee::Linearizable, at, None, window.to_string())
                });
            }
            Verdict::Unknown(why) => self.judged.unjudged = Some(why),
        }
        self.decided = Some((returned, self.judged.clone()));
        Ok(())
    }

    /// Returns what happened before these calls, with the writes that only the log knows.
    fn before(&self, calls: &[Call]) -> Before {
        let kept = self.past.pushes.iter().chain(&self.past.early);
        let mut ops: Vec<(QueueId, Op)> = kept.map(|((qid, _), op)| (*qid, *op)).collect();
        ops.extend(self.past.pops.iter().copied());
        let claimed: ByWrite<()> = calls.iter().filter_map(|call| call.key).collect();
        let mut whole = !self.past.has_gaps;
        for (key, applied) in self.accounts.answers.iter() {
            let op = |kind: Kind| Op { from: ALWAYS, to: NEVER, kind, call: None };
            if claimed.contains(&key) || applied.answer.is_err() {
                continue;
            }
            let write = &applied.write;
            match (write.qid(), Kind::of_write(write, None), write.pushes()) {
                (_, Ok(Kind::Push(_)), Some((qid, items))) => {
                    ops.extend(items.iter().map(|item| (qid, op(Kind::Push(*item)))));
                }
                (Some(qid), Ok(kind), _) => ops.push((qid, op(kind))),
                // It has created a queue.
                _ => whole = false,
            }
        }
        Before {
            ops,
            queues: self.past.queues,
            labels: self.past.labels.clone(),
            since: self.past.since,
            whole,
            unknown: self.past.unknown.clone(),
        }
    }

    /// Accounts for every item. Call it when all queues are empty.
    ///
    /// # Errors
    /// An item is missing, or was popped more often than it was pushed.
    pub fn account(&mut self, at: Instant) -> Result<(), Violation> {
        self.items
            .settle(self.history.calls())
            .and_then(|()| self.items.account())
            .map_err(|flaw| violated(Guarantee::ItemsAccounted, at, flaw))
    }
}

impl Past {
    fn push(&mut self, qid: QueueId, item: i64, from: i64, to: i64) {
        if self.early.remove(&(qid, item)).is_some() {
            return;
        }
        let op = Op { from, to, kind: Kind::Push(item), call: None };
        // Equal items cannot be told apart.
        self.has_gaps |= self.pushes.insert((qid, item), op).is_some();
    }

    fn pop(&mut self, qid: QueueId, item: i64, from: i64, to: i64) {
        if self.pushes.remove(&(qid, item)).is_none() {
            let op = Op { from, to, kind: Kind::Pop(Some(item)), call: None };
            self.has_gaps |= self.early.insert((qid, item), op).is_some();
        }
    }

    /// Remembers what later calls may depend on.
    fn add_calls(&mut self, over: &[Call], accounts: &Accounts) {
        let returned = |call: &Call| call.returned.map_or(NEVER, |returned| returned.order as i64);
        for call in over {
            if let Some((qid, items)) = call.pushes()
                && call.returned.is_none_or(|returned| returned.result.is_ok())
            {
                for item in items {
                    self.push(qid, *item, call.invoked as i64, returned(call));
                }
            }
            self.since = self.since.max(call.returned.map_or(call.invoked, |returned| returned.order));
        }
        for call in over {
            let (Operation::Write(write), Some(qid)) = (&call.operation, call.operation.qid()) else {
                continue;
            };
            let from = call.invoked as i64;
            let applied = || Some(accounts.answers.get(&call.key?)?.answer);
            match Kind::of_write(write, call.returned.map(|returned| returned.result).or_else(applied)) {
                Ok(kind) if !kind.is_fifo() => self.unknown.extend([qid]),
                Ok(Kind::Pop(Some(item))) => self.pop(qid, item, from, returned(call)),
                Ok(Kind::Pop(None)) if self.pops.len() < GIVEN_UP_MAX => {
                    let op = Op { from, to: NEVER, kind: Kind::Pop(None), call: None };
                    self.pops.push((qid, op));
                }
                Ok(Kind::Pop(None)) => self.has_gaps = true,
                _ => {}
            }
        }
    }

    /// Remembers writes whose calls never arrived: from before the run, or of calls that were given up.
    fn add_unclaimed(&mut self, mut unclaimed: Vec<Applied>) {
        unclaimed.sort_unstable_by_key(|applied| applied.index);
        for applied in unclaimed {
            if let (Some((qid, items)), Ok(_)) = (applied.write.pushes(), applied.answer) {
                for item in items {
                    if !self.pushes.contains_key(&(qid, *item)) {
                        self.push(qid, *item, ALWAYS, NEVER);
                    }
                }
            }
            let Some(qid) = applied.write.qid() else { continue };
            match Kind::of_write(&applied.write, Some(applied.answer)) {
                Ok(kind) if !kind.is_fifo() => self.unknown.extend([qid]),
                Ok(Kind::Pop(Some(item))) => self.has_gaps |= self.pushes.remove(&(qid, item)).is_none(),
                _ => {}
            }
        }
    }
}

/// How much the clocks of clients and nodes may differ.
pub(crate) const CLOCKS_DIFFER: Duration = Duration::from_millis(500);

fn violated(guarantee: Guarantee, at: Instant, (check, detail): Flaw) -> Violation {
    Violation { check, ..Violation::new(guarantee, at, None, detail) }
}

#[cfg(test)]
mod tests;
