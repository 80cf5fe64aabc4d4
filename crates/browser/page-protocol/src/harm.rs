//! Finds the harm that a client can notice: the cluster contradicts an answer that it has given.
//!
//! A violated guarantee is not harm yet. For example, a leader without a committed entry breaks Leader Completeness at once, but the
//! client loses its item only when that leader gets to work.

use std::collections::BTreeMap;
use std::fmt;

use ftqueue::{Answer, Operation, QueueError, QueueId, Write};
use raft_core::Instant;
use serde::{Deserialize, Serialize};

/// How many of the last reads are compared.
const READS_MAX: usize = 64;

/// A broken promise to a client. `Display` says it to that client, in English.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Harm {
    /// The push of this item was confirmed and no pop has returned it, but the queue lacks it.
    Lost(i64),
    /// Pops and the queue together have an item more often than the client has pushed it.
    Twice {
        /// The item.
        item: i64,
        /// How often the client has pushed it.
        pushed: usize,
    },
    /// Two equal reads have different answers, although no write was in progress.
    Differ,
}

/// A call, as its client knows it.
#[derive(Clone, Copy, Debug)]
pub struct Receipt<'a> {
    /// The operation.
    pub operation: &'a Operation,
    /// When the client began it.
    pub sent: Instant,
    /// The answer with its instant. A call that waits or was given up has none.
    pub answer: Option<(Instant, Result<Answer, QueueError>)>,
}

/// What the calls say about one item of a queue.
#[derive(Clone, Copy, Default)]
struct Account {
    pushed: usize,
    confirmed: usize,
    popped: usize,
}

impl Harm {
    /// Holds the calls of a run against each other, and against the queues. `items` returns a whole queue of a leader that must have every
    /// confirmed write, or `None` if there is no such leader.
    pub fn find(calls: &[Receipt<'_>], items: &dyn Fn(QueueId) -> Option<Vec<i64>>) -> Option<Harm> {
        if have_different_answers(calls) {
            return Some(Harm::Differ);
        }
        let accounts = accounts(calls);
        let queued = |qid, item| Some(items(qid)?.iter().filter(|own| **own == item).count());
        // A pop without an answer may have taken any item.
        let may_have_popped = |qid: QueueId| {
            (calls.iter()).any(|call| call.answer.is_none() && *call.operation == Operation::Write(Write::Pop { qid }))
        };
        let lost = accounts.iter().find_map(|(&(qid, item), account)| {
            let is_lost = account.confirmed > account.popped + queued(qid, item)? && !may_have_popped(qid);
            is_lost.then_some(Harm::Lost(item))
        });
        lost.or_else(|| {
            accounts.iter().find_map(|(&(qid, item), account)| {
                let (seen, pushed) = (account.popped + queued(qid, item).unwrap_or(0), account.pushed);
                (account.confirmed > 0 && seen > pushed).then_some(Harm::Twice { item, pushed })
            })
        })
    }

    /// Returns its few words for the top line.
    pub fn headline(self) -> &'static str {
        match self {
            Harm::Lost(_) => "A confirmed item is lost",
            Harm::Twice { .. } => "An item comes twice",
            Harm::Differ => "Two nodes give different answers",
        }
    }
}

impl fmt::Display for Harm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Harm::Lost(item) => write!(f, "You were told that {item} is safe, and it is gone."),
            Harm::Twice { item, pushed: 1 } => write!(f, "You pushed {item} once, and it comes twice."),
            Harm::Twice { item, .. } => write!(f, "The queue gives you {item} more often than you pushed it."),
            Harm::Differ => f.write_str("You asked the same question twice, and got different answers."),
        }
    }
}

fn accounts(calls: &[Receipt<'_>]) -> BTreeMap<(QueueId, i64), Account> {
    let mut accounts = BTreeMap::<_, Account>::new();
    for call in calls {
        let Operation::Write(write) = call.operation else {
            continue;
        };
        match (write.pushes(), write, call.answer) {
            (Some((qid, items)), _, None | Some((_, Ok(_)))) => {
                for item in items {
                    let account = accounts.entry((qid, *item)).or_default();
                    account.pushed += 1;
                    account.confirmed += usize::from(call.answer.is_some());
                }
            }
            (_, &Write::Pop { qid }, Some((_, Ok(Answer::Item(item))))) => {
                accounts.entry((qid, item)).or_default().popped += 1;
            }
            _ => {}
        }
    }
    accounts
}

fn have_different_answers(calls: &[Receipt<'_>]) -> bool {
    let is_read = |call: &&Receipt<'_>| matches!(call.operation, Operation::Read(_));
    let reads = calls.iter().rev().filter(is_read).take(READS_MAX);
    let reads = Vec::from_iter(reads.filter_map(|call| Some((call, call.answer?))));
    let is_written = |from: Instant, until: Instant| {
        let mut writes = calls.iter().filter(|call| !is_read(call));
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Judges calls that follow each other, each with its answer if it has one, against queue 1.
    fn harm(calls: &[(&str, Option<Answer>)], queue: Option<&[i64]>) -> Option<Harm> {
        let operations = Vec::from_iter(calls.iter().map(|(line, _)| node::command_line::parse(line).unwrap()));
        let receipts = (0..)
            .zip(operations.iter().zip(calls))
            .map(|(turn, (operation, (_, answer)))| Receipt {
                operation,
                sent: Instant(10 * turn),
                answer: answer.map(|answer| (Instant(10 * turn + 5), Ok(answer))),
            });
        Harm::find(&Vec::from_iter(receipts), &|_| queue.map(<[i64]>::to_vec))
    }

    const PUSH: (&str, Option<Answer>) = ("push 1 7", Some(Answer::Pushed));
    const POP: (&str, Option<Answer>) = ("pop 1", Some(Answer::Item(7)));

    #[test]
    fn only_a_confirmed_item_that_no_pop_can_have_taken_is_lost() {
        assert_eq!(harm(&[PUSH], Some(&[])), Some(Harm::Lost(7)));
        assert_eq!(harm(&[PUSH, PUSH], Some(&[7])), Some(Harm::Lost(7)));
        assert_eq!(harm(&[PUSH], None), None);
        assert_eq!(harm(&[("push 1 7", None)], Some(&[])), None);
        assert_eq!(harm(&[PUSH, POP], Some(&[])), None);
        assert_eq!(harm(&[PUSH, ("pop 1", None)], Some(&[])), None);
    }

    #[test]
    fn an_item_comes_twice_in_the_queue_or_in_the_answers() {
        let twice = Some(Harm::Twice { item: 7, pushed: 1 });
        assert_eq!(harm(&[PUSH], Some(&[7, 7])), twice);
        assert_eq!(harm(&[PUSH, POP], Some(&[7])), twice);
        assert_eq!(harm(&[PUSH, POP, POP], None), twice);
        assert_eq!(harm(&[PUSH, ("push 1 7", None)], Some(&[7, 7])), None);
    }

    #[test]
    fn different_answers_are_harm_unless_a_write_can_explain_them() {
        let size = |size| ("qsize 1", Some(Answer::Size(size)));
        assert_eq!(harm(&[PUSH, size(1), size(0)], None), Some(Harm::Differ));
        assert_eq!(harm(&[size(0), PUSH, size(1)], None), None);
        assert_eq!(harm(&[("push 1 7", None), size(0), size(1)], None), None);
    }
}
