//! Decides which queues and labels exist, and since when.
//!
//! Queues are numbered in the order of their creation and are never deleted. So all answers come down to bounds: a
//! queue was created after each call that did not find it, and before each call that did.

use std::collections::BTreeMap;

use ftqueue::{Answer, LABEL_MAX, LABEL_MIN, Label, Operation, QUEUES_MAX, QueueError, QueueId};

use super::{ALWAYS, Before, Call, Decision, NEVER, Target};

/// A bound, and the call that proves it.
#[derive(Clone, Copy, Debug)]
struct Bound {
    at: i64,
    by: Option<usize>,
}

impl Bound {
    fn raise(&mut self, at: i64, by: usize) {
        if at > self.at {
            *self = Bound { at, by: Some(by) };
        }
    }

    fn lower(&mut self, at: i64, by: usize) {
        if at < self.at {
            *self = Bound { at, by: Some(by) };
        }
    }
}

/// The bounds for the creation of a queue or label.
#[derive(Clone, Copy, Debug)]
struct Known {
    after: Bound,
    before: Bound,
}

impl Default for Known {
    fn default() -> Known {
        Known { after: Bound { at: ALWAYS, by: None }, before: Bound { at: NEVER, by: None } }
    }
}

/// Everything that the calls say about queues and labels.
#[derive(Default)]
struct Directory {
    queues: BTreeMap<QueueId, Known>,
    labels: BTreeMap<Label, Known>,
    /// The queue of each label, and the call that says so.
    named: BTreeMap<Label, (QueueId, Option<usize>)>,
    label_of: BTreeMap<QueueId, (Label, Option<usize>)>,
    /// The call that created each queue, and when it was invoked.
    made: BTreeMap<QueueId, (usize, i64)>,
    /// For each label, the first call without an answer that tried to create its queue.
    unanswered: BTreeMap<Label, (usize, i64)>,
    is_full: bool,
}

/// Returns, for each queue, the earliest position at which it can have been created. Fails if the calls contradict each
/// other or do not decide it.
pub(super) fn decide(calls: &[Call], before: &Before) -> Result<BTreeMap<QueueId, i64>, Decision> {
    let mut directory = Directory::default();
    for (label, qid) in &before.labels {
        directory.named.insert(*label, (*qid, None));
        directory.label_of.insert(*qid, (*label, None));
    }
    for (position, call) in calls.iter().enumerate() {
        directory.add(position, call)?;
    }
    for qid in (1..=before.queues).map(QueueId) {
        let too_early = directory.queues.get(&qid).and_then(|known| known.after.by);
        let again = directory.made.get(&qid).map(|(call, _)| *call);
        if let Some(call) = too_early.or(again) {
            return Err(Decision::Broken(vec![call]));
        }
    }
    for label in before.labels.keys() {
        if let Some(call) = directory.labels.get(label).and_then(|known| known.after.by) {
            return Err(Decision::Broken(vec![call]));
        }
    }
    directory.number(before)
}

impl Directory {
    fn add(&mut self, position: usize, call: &Call) -> Result<(), Decision> {
        let wrong = Err(Decision::Broken(vec![position]));
        let from = call.invoked as i64;
        let to = call.returned.map_or(NEVER, |returned| returned.order as i64);
        let answer = call.returned.map(|returned| returned.result);
        match Target::of(&call.operation) {
            Target::CreateOrFind(label) if matches!(call.operation, Operation::Write(_)) => match answer {
                None if is_label(label) => {
                    self.unanswered.entry(label).or_insert((position, from));
                }
                None => {}
                Some(Ok(Answer::Qid(qid))) => {
                    self.name(label, qid, position)?;
                    if let Some((other, _)) = self.made.insert(qid, (position, from)) {
                        return Err(Decision::Broken(vec![other, position]));
                    }
                    self.found(qid, label, to, position);
                }
                Some(Err(QueueError::LabelTaken { qid })) => {
                    self.name(label, qid, position)?;
                    self.found(qid, label, to, position);
                }
                Some(Err(QueueError::LabelOutOfRange)) if !is_label(label) => {}
                Some(Err(QueueError::Full)) => self.is_full = true,
                Some(_) => return wrong,
            },
            Target::CreateOrFind(label) => match answer {
                None => {}
                Some(Ok(Answer::Qid(qid))) => {
                    self.name(label, qid, position)?;
                    self.found(qid, label, to, position);
                }
                Some(Err(QueueError::NoSuchLabel)) if is_label(label) => {
                    self.labels.entry(label).or_default().after.raise(from, position);
                }
                Some(Err(QueueError::LabelOutOfRange)) if !is_label(label) => {}
                Some(_) => return wrong,
            },
            Target::Queue(qid) => match answer {
                None => {}
                Some(Err(QueueError::NoSuchQueue)) => {
                    self.queues.entry(qid).or_default().after.raise(from, position);
                }
                Some(_) => self.queues.entry(qid).or_default().before.lower(to, position),
            },
        }
        Ok(())
    }

    /// Records that a label names this queue. A label has one queue, and a queue one label.
    fn name(&mut self, label: Label, qid: QueueId, position: usize) -> Result<(), Decision> {
        if qid.0 == 0 || !is_label(label) {
            return Err(Decision::Broken(vec![position]));
        }
        let (named, by) = *self.named.entry(label).or_insert((qid, Some(position)));
        let (label_of, also_by) = *self.label_of.entry(qid).or_insert((label, Some(position)));
        if named != qid || label_of != label {
            let mut calls: Vec<usize> = [by, also_by, Some(position)].into_iter().flatten().collect();
            calls.dedup();
            return Err(Decision::Broken(calls));
        }
        Ok(())
    }

    fn found(&mut self, qid: QueueId, label: Label, to: i64, position: usize) {
        self.queues.entry(qid).or_default().before.lower(to, position);
        self.labels.entry(label).or_default().before.lower(to, position);
    }

    /// Finds a call that can have created each queue, and checks the order of creation.
    fn number(mut self, before: &Before) -> Result<BTreeMap<QueueId, i64>, Decision> {
        let seen = |(qid, known): (&QueueId, &Known)| known.before.by.map(|_| qid.0);
        let last = self.queues.iter().filter_map(seen).max().unwrap_or(0);
        if last > before.queues + QUEUES_MAX as u64 {
            let by = self.queues.get(&QueueId(last)).and_then(|known| known.before.by);
            return Err(Decision::Broken(by.into_iter().collect()));
        }
        // Calls without an answer whose label was never seen, the earliest last.
        let mut unseen: Vec<(i64, usize)> = Vec::new();
        for (label, (position, from)) in &self.unanswered {
            if !self.named.contains_key(label) {
                let after = self.labels.get(label).map_or(ALWAYS, |known| known.after.at);
                unseen.push((after.max(*from), *position));
            }
        }
        unseen.sort_unstable_by(|a, b| b.cmp(a));
        let mut floors = BTreeMap::new();
        let mut chain: Vec<(Bound, Bound)> = Vec::new();
        for qid in (before.queues + 1..=last).map(QueueId) {
            let Known { mut after, before: found } = self.queues.remove(&qid).unwrap_or_default();
            let label = self.label_of.get(&qid).map(|(label, _)| *label);
            if let Some(bound) = label.and_then(|label| self.labels.get(&label)).map(|known| known.after)
                && let Some(by) = bound.by
            {
                after.raise(bound.at, by);
            }
            let unanswered = || label.and_then(|label| self.unanswered.get(&label));
            let maker = match self.made.get(&qid).or_else(unanswered) {
                Some((position, from)) => Some((*from, *position)),
                None if label.is_none() => unseen.pop(),
                None => None,
            };
            let Some((from, position)) = maker else {
                // No call can have created it.
                let later = self.queues.values().find_map(|known| known.before.by);
                return Err(if self.is_full {
                    Decision::Open("the maximum number of queues was reached, which depends on all calls")
                } else {
                    Decision::Broken(found.by.or(later).into_iter().collect())
                });
            };
            after.raise(from, position);
            if let Some((earlier, _)) = chain.last()
                && let (true, Some(by)) = (earlier.at > after.at, earlier.by)
            {
                after.raise(earlier.at, by);
            }
            floors.insert(qid, after.at);
            chain.push((after, found));
        }
        let mut found = Bound { at: NEVER, by: None };
        for (after, before) in chain.iter().rev() {
            if let Some(by) = before.by {
                found.lower(before.at, by);
            }
            if after.at >= found.at {
                return Err(Decision::Broken([after.by, found.by].into_iter().flatten().collect()));
            }
        }
        if self.is_full {
            return Err(Decision::Open("the maximum number of queues was reached, which depends on all calls"));
        }
        Ok(floors)
    }
}

fn is_label(label: Label) -> bool {
    (LABEL_MIN..=LABEL_MAX).contains(&label.0)
}
