//! Decides from the calls alone, without a log, whether plain queues could have given these answers: each call takes
//! effect once between its invocation and its return, one after the other.
//!
//! 1. [`directory`] decides which queues and labels exist, and since when.
//! 2. [`fifo`] decides each queue separately, because queues are independent of each other. It is fast.
//! 3. [`search`] tries orders if the fast method is not exact: for equal items, sizes, and effects that it does not
//!    know. It has a limit; beyond it, nothing is claimed.

mod directory;
mod fifo;
mod search;

use std::collections::{BTreeMap, BTreeSet};

use ftqueue::{Label, QueueId};

use crate::check::Call;
use crate::check::model::{Kind, Target, Unfit};

/// The end of a call that has not returned: it may take effect at any time.
pub(in crate::check) const NEVER: i64 = i64::MAX;
/// The start of what happened before all calls.
pub(in crate::check) const ALWAYS: i64 = i64::MIN / 2;

/// The result for a list of calls.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::check) enum Decision {
    /// An order explains the answers.
    Fits,
    /// No order explains the answers of these calls. The numbers are indexes in the list.
    Broken(Vec<usize>),
    /// The method could not decide, for this reason.
    Open(&'static str),
}

/// What happened before the calls that are judged.
#[derive(Clone, Debug)]
pub(in crate::check) struct Before {
    /// Earlier calls that later ones may depend on: pushes of items that are still in a queue, and abandoned
    /// operations.
    pub(in crate::check) ops: Vec<(QueueId, Op)>,
    /// The number of queues, and their labels.
    pub(in crate::check) queues: u64,
    pub(in crate::check) labels: BTreeMap<Label, QueueId>,
    /// Of the calls invoked up to here, some that overlapped with them are missing. So the others cannot be judged by
    /// what they say about a whole queue.
    pub(in crate::check) since: u64,
    /// Whether this is complete: there were no other calls.
    pub(in crate::check) whole: bool,
    /// Queues whose items `ops` does not describe, because of a write that is not [`Kind::is_fifo`].
    pub(in crate::check) unknown: BTreeSet<QueueId>,
}

impl Default for Before {
    fn default() -> Before {
        Before { ops: Vec::new(), queues: 0, labels: BTreeMap::new(), since: 0, whole: true, unknown: BTreeSet::new() }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::check) struct Op {
    /// It took effect after this position in the order of invocations and returns,
    pub(in crate::check) from: i64,
    /// and before this one; [`NEVER`] if it did not return.
    pub(in crate::check) to: i64,
    pub(in crate::check) kind: Kind,
    /// The index of the call in the list; `None` for earlier calls.
    pub(in crate::check) call: Option<usize>,
}

/// Decides whether an order explains these calls, which must be ordered by invocation.
pub(in crate::check) fn decide(calls: &[Call], before: &Before) -> Decision {
    let floors = match directory::decide(calls, before) {
        Ok(floors) => floors,
        Err(decision) => return unless_whole(decision, before),
    };
    let mut queues: BTreeMap<QueueId, Vec<Op>> = BTreeMap::new();
    for (qid, op) in &before.ops {
        queues.entry(*qid).or_default().push(*op);
    }
    let (mut open, mut unknown) = (None, before.unknown.clone());
    for (position, call) in calls.iter().enumerate() {
        let Target::Queue(qid) = Target::of(&call.operation) else {
            continue;
        };
        let kind = match Kind::of(&call.operation, call.returned.map(|returned| returned.result)) {
            Ok(Kind::Empty | Kind::Size(_)) if call.invoked <= before.since => {
                open = Some("a call overlapped with others that were judged long ago");
                continue;
            }
            Ok(kind) if !kind.is_fifo() && call.invoked <= before.since => {
                unknown.insert(qid);
                kind
            }
            Ok(kind) => kind,
            Err(Unfit::Irrelevant) => continue,
            Err(Unfit::Wrong) => return Decision::Broken(vec![position]),
            Err(Unfit::Full) => {
                open = Some("a queue was full, which depends on the items of all queues");
                continue;
            }
        };
        let floor = floors.get(&qid).copied().unwrap_or(ALWAYS);
        let op = |kind| Op {
            from: (call.invoked as i64).max(floor),
            to: call.returned.map_or(NEVER, |returned| returned.order as i64),
            kind,
            call: Some(position),
        };
        let ops = queues.entry(qid).or_default();
        match call.pushes() {
            // Separate pushes allow more orders than one push of all items. So if there is no order for separate
            // pushes, there is none for this one.
            Some((_, items)) if items.len() > 1 && kind.is_fifo() => {
                open = Some("several items were pushed at once, and the log does not explain the answers");
                ops.extend(items.iter().map(|item| op(Kind::Push(*item))));
            }
            _ => ops.push(op(kind)),
        }
    }
    for (qid, ops) in &queues {
        if unknown.contains(qid) {
            open = Some(NOT_WHOLE);
            continue;
        }
        match decide_queue(ops) {
            Decision::Fits => {}
            Decision::Broken(calls) if before.whole => return Decision::Broken(calls),
            Decision::Broken(_) => open = Some(NOT_WHOLE),
            Decision::Open(why) => open = open.or(Some(why)),
        }
    }
    open.map_or(Decision::Fits, Decision::Open)
}

const NOT_WHOLE: &str = "the calls before this run are not known";

fn unless_whole(decision: Decision, before: &Before) -> Decision {
    match decision {
        Decision::Broken(_) if !before.whole => Decision::Open(NOT_WHOLE),
        decision => decision,
    }
}

/// Decides one queue: by the fast method, and by the search where that is not exact.
fn decide_queue(ops: &[Op]) -> Decision {
    match fifo::decide(ops) {
        Decision::Open(why) => match search::has_order(ops) {
            Some(true) => Decision::Fits,
            Some(false) => Decision::Broken(search::smallest(ops)),
            None => Decision::Open(why),
        },
        decision => decision,
    }
}
