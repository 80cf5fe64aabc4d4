//! A second judge of clients' answers, written from the definition of a queue. It shares no code with the checkers,
//! reads only client events, and knows nothing of logs.
//!
//! For each queue, it removes the items one by one, in an order in which they can have been at the front. An item can
//! be the first one left if no other must have been pushed before it, and none must have been at the front before it.
//! If no item can be the first, no order explains the answers, and the judge names these items. It needs items that are
//! pushed only once.
//!
//! A call that found the queue empty needs a moment at which no item must be there. A size needs a moment at which
//! there can be that many items.

use std::collections::{BTreeMap, BTreeSet};

use ftqueue::{Answer, Label, Operation, QueueError, QueueId, Read, Write};
use trace::{CallNumber, RunEvent, RunEventKind};

/// The verdict.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PlainVerdict {
    /// An order explains the answers.
    Right,
    /// No order explains them, for this reason.
    Wrong(String),
    /// The judge cannot decide, for this reason.
    Open(String),
}

/// A call: its operation, its position among all invocations and returns, and its answer with its position.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    pub(crate) operation: Operation,
    pub(crate) from: u64,
    pub(crate) answer: Option<(u64, Result<Answer, QueueError>)>,
}

/// The calls of a run, by their numbers in its events.
#[derive(Clone, Debug, Default)]
pub(crate) struct Calls {
    pub(crate) all: BTreeMap<CallNumber, Call>,
    order: u64,
}

impl Calls {
    pub(crate) fn add_event(&mut self, event: &RunEvent) {
        match event.what {
            RunEventKind::Invoked { call, ref operation, .. } => self.invoke(call, operation.clone()),
            RunEventKind::Returned { call, result, .. } => self.answer(call, result),
            _ => {}
        }
    }

    pub(crate) fn invoke(&mut self, call: CallNumber, operation: Operation) {
        self.order += 1;
        let from = self.order;
        let answer = None;
        self.all.insert(call, Call { operation, from, answer });
    }

    pub(crate) fn answer(&mut self, call: CallNumber, result: Result<Answer, QueueError>) {
        self.order += 1;
        if let Some(asked) = self.all.get_mut(&call) {
            asked.answer = Some((self.order, result));
        }
    }

    pub(crate) fn answered(&self) -> usize {
        self.all.values().filter(|asked| asked.answer.is_some()).count()
    }
}

/// After everything.
const NEVER: u64 = u64::MAX;

/// What is known of an item. All numbers are positions among invocations and returns.
#[derive(Clone, Copy, Debug)]
struct Item {
    item: i64,
    /// When its push was invoked, and by when it had taken effect.
    push: (u64, u64),
    /// By when it had first been at the front.
    seen_by: u64,
    /// When the last call that saw it was invoked; [`NEVER`] if it was not popped.
    there_until: u64,
    /// When the last `top` that saw it was invoked.
    looked_at: u64,
    /// By when it had been popped.
    gone_by: u64,
}

/// The calls of one queue.
struct Queue {
    items: BTreeMap<i64, Item>,
    empty: Vec<(u64, u64)>,
    sizes: Vec<(u64, u64, u64)>,
    /// Pops without an answer, the earliest last.
    lost_pops: Vec<u64>,
    /// When the first call that found the queue had returned, and when the last call that did not find it was invoked.
    found: u64,
    missed: u64,
}

/// Judges the calls of clients, if all queues were empty before them.
pub(crate) fn judge(calls: &Calls) -> PlainVerdict {
    let mut queues: BTreeMap<QueueId, Queue> = BTreeMap::new();
    let mut labels: BTreeMap<Label, BTreeSet<QueueId>> = BTreeMap::new();
    // Pushes come first, because a pop may be invoked before the push whose item it returns.
    for asked in calls.all.values() {
        let Operation::Write(Write::Push { qid, item }) = asked.operation else {
            continue;
        };
        let by = match asked.answer {
            Some((at, Ok(Answer::Pushed))) => at,
            None => NEVER,
            Some((_, Err(QueueError::NoSuchQueue))) => continue,
            Some((_, other)) => return PlainVerdict::Open(format!("push → {other:?}")),
        };
        let new =
            Item { item, push: (asked.from, by), seen_by: NEVER, there_until: NEVER, looked_at: 0, gone_by: NEVER };
        let queue = queues.entry(qid).or_default();
        if queue.items.insert(item, new).is_some() {
            return PlainVerdict::Open(format!("{item} was pushed twice"));
        }
    }
    for asked in calls.all.values() {
        if let Err(verdict) = take(asked, &mut queues, &mut labels) {
            return verdict;
        }
    }
    for (label, qids) in &labels {
        if qids.len() > 1 {
            return PlainVerdict::Wrong(format!("label {} names {qids:?}", label.0));
        }
    }
    let mut verdict = PlainVerdict::Right;
    for (qid, queue) in queues {
        match queue.judge() {
            PlainVerdict::Right => {}
            PlainVerdict::Wrong(why) => return PlainVerdict::Wrong(format!("queue {qid}: {why}")),
            open => verdict = open,
        }
    }
    verdict
}

fn take(
    asked: &Call,
    queues: &mut BTreeMap<QueueId, Queue>,
    labels: &mut BTreeMap<Label, BTreeSet<QueueId>>,
) -> Result<(), PlainVerdict> {
    let from = asked.from;
    match (asked.operation.clone(), asked.answer) {
        (
            Operation::Write(Write::CreateQueue { label }) | Operation::Read(Read::GetQid { label }),
            Some((_, answer)),
        ) => {
            if let Ok(Answer::Qid(qid)) | Err(QueueError::LabelTaken { qid }) = answer {
                labels.entry(label).or_default().insert(qid);
            }
        }
        (Operation::Write(Write::Pop { qid }), None) => {
            queues.entry(qid).or_default().lost_pops.push(from);
        }
        (
            Operation::Write(Write::Push { qid, .. } | Write::Pop { qid })
            | Operation::Read(Read::Top { qid } | Read::Qsize { qid }),
            Some((to, answer)),
        ) => {
            let queue = queues.entry(qid).or_default();
            if answer == Err(QueueError::NoSuchQueue) {
                queue.missed = queue.missed.max(from);
                return Ok(());
            }
            queue.found = queue.found.min(to);
            let takes = asked.operation == Operation::Write(Write::Pop { qid });
            match answer {
                Ok(Answer::Pushed) => {}
                Ok(Answer::Size(size)) => queue.sizes.push((from, to, size)),
                Err(QueueError::Empty) => queue.empty.push((from, to)),
                Ok(Answer::Item(item)) => {
                    let Some(known) = queue.items.get_mut(&item) else {
                        return Err(PlainVerdict::Wrong(format!(
                            "{item} came out of queue {qid} and was never pushed"
                        )));
                    };
                    if takes && known.gone_by != NEVER {
                        return Err(PlainVerdict::Wrong(format!("{item} came out of queue {qid} twice")));
                    }
                    known.seen_by = known.seen_by.min(to);
                    if takes {
                        (known.there_until, known.gone_by) = (from, to);
                    } else {
                        known.looked_at = known.looked_at.max(from);
                    }
                    if known.seen_by < known.push.0 {
                        return Err(PlainVerdict::Wrong(format!("{item} was seen before it was pushed")));
                    }
                }
                other => return Err(PlainVerdict::Open(format!("{:?} → {other:?}", asked.operation))),
            }
        }
        (Operation::Read(_) | Operation::Write(Write::CreateQueue { .. } | Write::Push { .. }), None) => {}
        (other, _) => return Err(PlainVerdict::Open(format!("this checker does not know {other}"))),
    }
    Ok(())
}

impl Default for Queue {
    fn default() -> Queue {
        Queue {
            items: BTreeMap::new(),
            empty: Vec::new(),
            sizes: Vec::new(),
            lost_pops: Vec::new(),
            found: NEVER,
            missed: 0,
        }
    }
}

impl Queue {
    fn judge(mut self) -> PlainVerdict {
        if self.found < self.missed {
            return PlainVerdict::Wrong("it was not found after it had been".to_owned());
        }
        self.lost_pops.sort_unstable();
        self.lost_pops.reverse();
        let mut items: Vec<Item> = self.items.values().copied().collect();
        // A push without an answer whose item was never seen may not have taken effect.
        items.retain(|item| item.push.1 != NEVER || item.seen_by != NEVER);
        for item in &mut items {
            item.push.1 = item.push.1.min(item.seen_by);
            if item.gone_by < item.looked_at {
                return PlainVerdict::Wrong(format!("{} was seen after it had been taken out", item.item));
            }
            item.there_until = item.there_until.max(item.looked_at);
        }
        let lost = self.lost_pops.len() as i64;
        if let Err(why) = in_turn(&mut items, self.lost_pops.clone()) {
            return if lost == 0 {
                PlainVerdict::Wrong(why)
            } else {
                PlainVerdict::Open(format!("{why}, unless a pop without an answer took another one"))
            };
        }
        // For each moment: how many items must be there, and how many can be.
        let must: Vec<(u64, i64)> = items
            .iter()
            .filter(|item| item.push.1 < item.there_until)
            .flat_map(|item| [(item.push.1, 1), (item.there_until, -1)])
            .collect();
        let can = self.items.values().flat_map(|item| [(item.push.0, 1), (item.gone_by, -1)]);
        let (must, can) = (moments(must), moments(can.collect()));
        let mut verdict = PlainVerdict::Right;
        for (from, to) in &self.empty {
            let least = during(&must, *from, *to).min().unwrap_or(0);
            if least > lost {
                return PlainVerdict::Wrong(format!(
                    "nothing was found from {from} to {to}, when something was always there"
                ));
            } else if least > 0 {
                verdict = PlainVerdict::Open("pops without an answer may have taken what was there".to_owned());
            }
        }
        for (from, to, size) in &self.sizes {
            let least = during(&must, *from, *to).min().unwrap_or(0);
            let most = during(&can, *from, *to).max().unwrap_or(0);
            let size = *size as i64;
            if size < least - lost || size > most {
                return PlainVerdict::Wrong(format!("{size} cannot have been there from {from} to {to}"));
            } else if size < least {
                verdict = PlainVerdict::Open("pops without an answer may have taken what was there".to_owned());
            }
        }
        verdict
    }
}

/// Removes the items one by one, each as the first one left. A pop without an answer may have taken an item that would
/// contradict the order.
fn in_turn(items: &mut [Item], mut lost_pops: Vec<u64>) -> Result<(), String> {
    items.sort_by_key(|item| item.push.0);
    let mut pushed: BTreeSet<(u64, usize)> = BTreeSet::new();
    let mut seen: BTreeSet<(u64, usize)> = BTreeSet::new();
    for (position, item) in items.iter().enumerate() {
        pushed.insert((item.push.1, position));
        seen.insert((item.seen_by, position));
    }
    let mut next = 0;
    // Items that can have been pushed before all others.
    let mut first: Vec<usize> = Vec::new();
    while let Some(&(earliest, _)) = pushed.first() {
        while items.get(next).is_some_and(|item| item.push.0 < earliest) {
            first.push(next);
            next += 1;
        }
        let was_before_all = |position: &usize| {
            let mut others = seen.iter().filter(|(_, other)| other != position);
            others.next().is_none_or(|(seen_by, _)| items[*position].there_until <= *seen_by)
        };
        if let Some(found) = first.iter().position(was_before_all) {
            let position = first.swap_remove(found);
            pushed.remove(&(items[position].push.1, position));
            seen.remove(&(items[position].seen_by, position));
            continue;
        }
        let stays = first.iter().find(|position| items[**position].there_until == NEVER);
        match (stays, lost_pops.pop()) {
            (Some(position), Some(pop)) => items[*position].there_until = pop.max(items[*position].looked_at),
            _ => {
                let named: Vec<i64> = first.iter().take(8).map(|position| items[*position].item).collect();
                return Err(format!("none of {named:?} can have been the first of those that are left"));
            }
        }
    }
    Ok(())
}

/// Returns the number of items from each moment on.
fn moments(mut changes: Vec<(u64, i64)>) -> Vec<(u64, i64)> {
    changes.sort_unstable();
    let mut count = 0;
    for (_, change) in &mut changes {
        count += *change;
        *change = count;
    }
    changes
}

/// Returns the counts of all moments between two positions.
fn during(moments: &[(u64, i64)], from: u64, to: u64) -> impl Iterator<Item = i64> {
    let before = moments.partition_point(|(at, _)| *at <= from);
    let now = before.checked_sub(1).map_or(0, |last| moments[last].1);
    let later = moments[before..].iter().take_while(move |(at, _)| *at < to);
    std::iter::once(now).chain(later.map(|(_, count)| *count))
}
