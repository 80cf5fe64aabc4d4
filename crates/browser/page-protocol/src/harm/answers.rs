//! Holds the answers of a run against each other, and against the queues of a leader.

use std::collections::{BTreeMap, BTreeSet};

use ftqueue::{Answer, Operation, QueueError, QueueId, Read, Write};
use raft_core::{Instant, NodeId};

use super::{Harm, Receipt};

/// How many of the last answers are examined.
const EXAMINED_MAX: usize = 64;

/// How often each queue may have had each item before the first known call.
pub(super) type Items = BTreeMap<(QueueId, i64), usize>;

/// The calls of a run, the oldest first.
///
/// One push can have a thousand items. So no question about one item goes through the other items.
pub(super) struct Calls<'a> {
    all: &'a [Receipt<'a>],
    /// For each item of each queue, its pushes that have not failed.
    pushed: BTreeMap<(QueueId, i64), Vec<Pushed>>,
    /// Each item with a confirmed push once, in the order of the calls.
    confirmed: Vec<(QueueId, i64)>,
    /// How often pops have returned each item.
    popped: Items,
}

#[derive(Clone, Copy, Default)]
struct Pushed {
    /// `None` if it is older than the calls.
    sent: Option<Instant>,
    confirmed: Option<Instant>,
}

impl<'a> Calls<'a> {
    pub(super) fn new(all: &'a [Receipt<'a>], earlier: &Items) -> Calls<'a> {
        let mut pushed =
            BTreeMap::from_iter(earlier.iter().map(|(key, count)| (*key, vec![Pushed::default(); *count])));
        let (mut confirmed, mut popped) = (Vec::new(), Items::new());
        for call in all {
            let Operation::Write(write) = call.operation else {
                continue;
            };
            match (write, write.pushes(), call.answer) {
                (_, _, Some((_, Err(_)))) => {}
                (Write::Pop { qid }, _, Some((_, Ok(Answer::Item(item))))) => {
                    *popped.entry((*qid, item)).or_default() += 1
                }
                (_, Some((qid, items)), answer) => {
                    let push = Pushed { sent: Some(call.sent), confirmed: answer.map(|(at, _)| at) };
                    for item in items {
                        pushed.entry((qid, *item)).or_default().push(push);
                        confirmed.extend(answer.map(|_| (qid, *item)));
                    }
                }
                _ => {}
            }
        }
        let mut seen = BTreeSet::new();
        confirmed.retain(|key| seen.insert(*key));
        Calls { all, pushed, confirmed, popped }
    }

    /// Returns what the answers alone show: the first answer that is wrong, a repeated item, and different reads.
    pub(super) fn harm_in_answers(&self) -> Vec<Harm> {
        let last = &self.all[self.all.len().saturating_sub(EXAMINED_MAX)..];
        let twice = self.confirmed_items().find_map(|(qid, item)| {
            let pushed = self.pushes(qid, item).count();
            (self.popped(qid, item) > pushed).then_some(Harm::Twice { item, pushed })
        });
        let wrong = last.iter().find_map(|call| self.wrong_answer(call));
        let differ = self.have_different_answers().then_some(Harm::Differ);
        [wrong, twice, differ].into_iter().flatten().collect()
    }

    /// Returns how the queues of a leader contradict the answers. `items` returns a whole queue.
    pub(super) fn harm_in_queue(&self, leader: NodeId, items: &dyn Fn(QueueId) -> Option<Vec<i64>>) -> Option<Harm> {
        let counted = |qid| {
            let mut counts: BTreeMap<i64, usize> = BTreeMap::new();
            items(qid)?.into_iter().for_each(|item| *counts.entry(item).or_default() += 1);
            Some((qid, counts))
        };
        let qids = BTreeSet::from_iter(self.confirmed_items().map(|(qid, _)| qid));
        let queues = BTreeMap::from_iter(qids.into_iter().filter_map(counted));
        let queued = |qid, item| Some(queues.get(&qid)?.get(&item).copied().unwrap_or(0));
        let lost = self.confirmed_items().find_map(|(qid, item)| {
            let confirmed = self.pushes(qid, item).filter(|it| it.confirmed.is_some()).count();
            // A pop without an answer may have taken any item.
            let may_have_popped = || self.pops(qid, &|pop| pop.answer.is_none()) > 0;
            let is_lost = confirmed > self.popped(qid, item) + queued(qid, item)? && !may_have_popped();
            is_lost.then_some(Harm::Lost { item, leader })
        });
        lost.or_else(|| {
            self.confirmed_items().find_map(|(qid, item)| {
                let (pushed, popped) = (self.pushes(qid, item).count(), self.popped(qid, item));
                (queued(qid, item)? > pushed.saturating_sub(popped)).then_some(Harm::Surplus {
                    item,
                    pushed,
                    popped,
                    leader,
                })
            })
        })
    }

    fn confirmed_items(&self) -> impl Iterator<Item = (QueueId, i64)> {
        self.confirmed.iter().copied()
    }

    fn pushes(&self, qid: QueueId, item: i64) -> impl Iterator<Item = &Pushed> {
        self.pushed.get(&(qid, item)).into_iter().flatten()
    }

    fn count(&self, qid: QueueId, fits: &dyn Fn(&Pushed) -> bool) -> usize {
        let items = self.pushed.range((qid, i64::MIN)..=(qid, i64::MAX));
        items.flat_map(|(_, pushes)| pushes).filter(|it| fits(it)).count()
    }

    fn pops(&self, qid: QueueId, fits: &dyn Fn(&Receipt<'_>) -> bool) -> usize {
        let pop = Operation::Write(Write::Pop { qid });
        (self.all.iter().filter(|call| *call.operation == pop && fits(call))).count()
    }

    fn popped(&self, qid: QueueId, item: i64) -> usize {
        self.popped.get(&(qid, item)).copied().unwrap_or(0)
    }

    /// Judges the answer of a pop or a read by the calls that certainly came before it, and by those that may have.
    fn wrong_answer(&self, call: &Receipt<'_>) -> Option<Harm> {
        let ((ended, answer), qid) = (call.answer?, call.operation.qid()?);
        let is_confirmed_before = |it: &Pushed, at: Instant| it.confirmed.is_some_and(|confirmed| confirmed < at);
        let got = match (call.operation, answer) {
            (Operation::Read(Read::Qsize { .. }), Ok(Answer::Size(size))) => {
                let confirmed = self.count(qid, &|it| is_confirmed_before(it, call.sent));
                let has_taken = |(_, answer)| matches!(answer, Ok(Answer::Item(_)));
                let may_have_taken = self.pops(qid, &|pop| pop.sent <= ended && pop.answer.is_none_or(has_taken));
                let least = confirmed.saturating_sub(may_have_taken);
                let taken = self.pops(qid, &|pop| matches!(pop.answer, Some((at, Ok(_))) if at < call.sent));
                let most = self.count(qid, &|it| it.sent <= Some(ended)).saturating_sub(taken);
                let nearest = size.min(most as u64).max(least as u64);
                return (nearest != size).then_some(Harm::WrongSize { size, nearest });
            }
            (_, Ok(Answer::Item(item))) => Some(item),
            (_, Err(QueueError::Empty)) => None,
            _ => return None,
        };
        // An item that was confirmed before this instant is ahead of the one in the answer.
        let before = got.map_or(Some(call.sent), |got| self.pushes(qid, got).map(|it| it.sent).min()?)?;
        let unanswered = self.pops(qid, &|pop| pop.sent <= ended && pop.answer.is_none());
        let mut items = self.confirmed_items().filter(|(its_queue, _)| *its_queue == qid);
        items.find_map(|(_, item)| {
            let ahead = self.pushes(qid, item).filter(|it| is_confirmed_before(it, before));
            let is_skipped = self.popped(qid, item) == 0 && ahead.count() > unanswered;
            is_skipped.then_some(Harm::Skipped { item, got })
        })
    }

    fn have_different_answers(&self) -> bool {
        let is_read = |call: &&Receipt<'_>| matches!(call.operation, Operation::Read(_));
        let reads = self.all.iter().rev().filter(is_read).take(EXAMINED_MAX);
        let reads = Vec::from_iter(reads.filter_map(|call| Some((call, call.answer?))));
        let is_written = |from: Instant, until: Instant| {
            let mut writes = self.all.iter().filter(|call| !is_read(call));
            writes.any(|call| call.sent <= until && call.answer.is_none_or(|(ended, _)| ended >= from))
        };
        reads.iter().enumerate().any(|(position, (one, (ended, answer)))| {
            reads[..position].iter().any(|(other, (also_ended, other_answer))| {
                one.operation == other.operation
                    && answer != other_answer
                    && !is_written(one.sent.min(other.sent), *ended.max(also_ended))
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Call<'a> = (&'a str, Option<Result<Answer, QueueError>>);

    /// Judges calls that follow each other, each with its answer if it has one, and the queue 1 of a leader.
    fn harm(calls: &[Call<'_>], queue: Option<&[i64]>) -> Option<Harm> {
        let operations = Vec::from_iter(calls.iter().map(|(line, _)| node::command_line::parse(line).unwrap()));
        let receipts = (0..).zip(operations.iter().zip(calls)).map(|(turn, (operation, (_, answer)))| Receipt {
            operation,
            sent: Instant(10 * turn),
            answer: answer.map(|answer| (Instant(10 * turn + 5), answer)),
        });
        let receipts = Vec::from_iter(receipts);
        let calls = Calls::new(&receipts, &Items::new());
        let in_answers = calls.harm_in_answers().first().copied();
        in_answers.or(calls.harm_in_queue(LEADER, &|_| queue.map(<[i64]>::to_vec)))
    }

    const LEADER: NodeId = NodeId(1);
    const PUSH: Call<'_> = ("push 1 7", Some(Ok(Answer::Pushed)));
    const POP: Call<'_> = ("pop 1", Some(Ok(Answer::Item(7))));

    #[test]
    fn only_a_confirmed_item_that_no_pop_can_have_taken_is_lost() {
        let (item, leader) = (7, LEADER);
        assert_eq!(harm(&[PUSH], Some(&[])), Some(Harm::Lost { item, leader }));
        assert_eq!(harm(&[PUSH, PUSH], Some(&[7])), Some(Harm::Lost { item, leader }));
        assert_eq!(harm(&[PUSH], None), None);
        assert_eq!(harm(&[("push 1 7", None)], Some(&[])), None);
        assert_eq!(harm(&[PUSH, POP], Some(&[])), None);
        assert_eq!(harm(&[PUSH, ("pop 1", None)], Some(&[])), None);
    }

    #[test]
    fn an_item_comes_twice_in_the_queue_or_in_the_answers() {
        let (item, pushed, leader) = (7, 1, LEADER);
        let surplus = |popped| Harm::Surplus { item, pushed, popped, leader };
        assert_eq!(harm(&[PUSH], Some(&[7, 7])), Some(surplus(0)));
        assert_eq!(harm(&[PUSH, POP], Some(&[7])), Some(surplus(1)));
        assert_eq!(harm(&[PUSH, POP, POP], None), Some(Harm::Twice { item, pushed }));
        assert_eq!(harm(&[PUSH, ("push 1 7", None)], Some(&[7, 7])), None);
    }

    #[test]
    fn an_answer_must_not_skip_a_confirmed_item() {
        let (item, empty) = (7, ("pop 1", Some(Err(QueueError::Empty))));
        let (later, top) = (("push 1 9", PUSH.1), ("top 1", Some(Ok(Answer::Item(9)))));
        assert_eq!(harm(&[PUSH, empty], None), Some(Harm::Skipped { item, got: None }));
        assert_eq!(harm(&[PUSH, later, top], None), Some(Harm::Skipped { item, got: Some(9) }));
        assert_eq!(harm(&[later, PUSH, top], None), None);
        assert_eq!(harm(&[PUSH, ("pop 1", None), empty], None), None);
    }

    #[test]
    fn the_skipped_item_is_the_oldest_of_its_own_queue() {
        let empty = ("pop 1", Some(Err(QueueError::Empty)));
        for other in ["push 2 7", "push 2 9", "push 2 9 7", "push 2 5"] {
            let calls = [(other, PUSH.1), ("push 1 7 9", PUSH.1), empty];
            assert_eq!(harm(&calls, None), Some(Harm::Skipped { item: 7, got: None }));
            assert_eq!(harm(&[(other, PUSH.1), empty], None), None);
        }
    }

    /// If each item were compared with each other, this test would not end.
    #[test]
    fn one_lost_item_is_found_in_a_full_queue_of_different_or_equal_items() {
        for kinds in [1, 7, 100_000] {
            let queue = Vec::from_iter((0..100_000).map(|place| place % kinds));
            let lines = Vec::from_iter(queue.chunks(1_000).map(|items| {
                let items = String::from_iter(items.iter().map(|item| format!(" {item}")));
                format!("push 1{items}")
            }));
            let mut calls = Vec::from_iter(lines.iter().map(|line| (&**line, PUSH.1)));
            calls.push(("pop 1", Some(Ok(Answer::Item(0)))));
            let (&item, rest) = queue[1..].split_last().unwrap();
            assert_eq!(harm(&calls, Some(rest)), Some(Harm::Lost { item, leader: LEADER }));
        }
    }

    #[test]
    fn a_size_is_harm_unless_a_write_can_explain_it() {
        let size = |size| ("qsize 1", Some(Ok(Answer::Size(size))));
        let wrong = |size, nearest| Some(Harm::WrongSize { size, nearest });
        assert_eq!(harm(&[PUSH, size(0)], None), wrong(0, 1));
        assert_eq!(harm(&[PUSH, POP, size(1)], None), wrong(1, 0));
        assert_eq!(harm(&[size(0), PUSH, size(1)], None), None);
        assert_eq!(harm(&[("push 1 7", None), size(0), size(1)], None), None);
        let top = |item| ("top 1", Some(Ok(Answer::Item(item))));
        assert_eq!(harm(&[top(1), top(2)], None), Some(Harm::Differ));
    }
}
