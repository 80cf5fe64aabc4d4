//! Searches for an order that explains the calls of one queue.
//!
//! The search is depth-first and never enters a state twice with the same calls placed (Wing and Gong's algorithm, with
//! Lowe's memory). It is complete, but can take extremely long, so it has limits.

use std::collections::{BTreeSet, VecDeque};

use super::{NEVER, Op};

/// The highest number of calls that are searched.
const CALLS_MAX: usize = 20_000;
/// The highest number of states that are visited.
const STATES_MAX: usize = 200_000;
/// The most memory that these states may take, in bytes.
const BYTES_MAX: usize = 48 << 20;
/// Number of calls that a verdict shows before the one that cannot be explained.
const SHOWN_BEFORE: usize = 6;

type State = VecDeque<i64>;

/// Reports whether an order explains the calls. Returns `None` if the search reached a limit.
pub(super) fn has_order(ops: &[Op]) -> Option<bool> {
    if ops.len() > CALLS_MAX {
        return None;
    }
    let mut entries = CallList::new(ops);
    let end = entries.what.len();
    let mut missing = ops.iter().filter(|op| op.to != NEVER).count();
    let mut placed = vec![0_u64; ops.len().div_ceil(64)];
    let mut seen: BTreeSet<(Vec<u64>, State)> = BTreeSet::new();
    let mut bytes = 0;
    let mut state = State::new();
    let mut taken: Vec<(usize, State)> = Vec::new();
    let mut at = entries.next[0];
    while missing > 0 {
        let stuck = at == end || {
            let (op, returns) = entries.what[at];
            // A call without an answer can stay unplaced. Any other must have been placed by now.
            returns && ops[op].to != NEVER
        };
        if stuck {
            let Some((op, before)) = taken.pop() else {
                return Some(false);
            };
            state = before;
            placed[op / 64] &= !(1 << (op % 64));
            missing += usize::from(ops[op].to != NEVER);
            entries.put_back(op);
            at = entries.next[entries.positions[op].0];
            continue;
        }
        let (op, returns) = entries.what[at];
        if !returns && let Some(next) = ops[op].kind.after(state.clone()) {
            placed[op / 64] |= 1 << (op % 64);
            if seen.insert((placed.clone(), next.clone())) {
                bytes += 8 * (placed.len() + next.len()) + 64;
                if seen.len() > STATES_MAX || bytes > BYTES_MAX {
                    return None;
                }
                taken.push((op, std::mem::replace(&mut state, next)));
                missing -= usize::from(ops[op].to != NEVER);
                entries.remove(op);
                at = entries.next[0];
                continue;
            }
            placed[op / 64] &= !(1 << (op % 64));
        }
        at = entries.next[at];
    }
    Some(true)
}

/// Returns the calls that show why there is no order. It finds the shortest prefix of the history without one, and
/// returns the call that ends it, those that overlap with it, and a few earlier ones.
pub(super) fn smallest(ops: &[Op]) -> Vec<usize> {
    let until = |order: i64| -> Vec<Op> {
        let begun = ops.iter().filter(|op| op.from <= order);
        let known = |op: &Op| {
            if op.to <= order {
                return Some(*op);
            }
            op.kind.unanswered().map(|kind| Op { to: NEVER, kind, ..*op })
        };
        begun.filter_map(known).collect()
    };
    let mut returns: Vec<i64> = ops.iter().map(|op| op.to).filter(|to| *to != NEVER).collect();
    returns.sort_unstable();
    let fails = |order: i64| has_order(&until(order)) == Some(false);
    let last = returns.partition_point(|order| !fails(*order)).min(returns.len().saturating_sub(1));
    let order = returns.get(last).copied().unwrap_or(0);
    let since = ops.iter().find(|op| op.to == order).map_or(0, |op| op.from);
    let begun: Vec<Op> = ops.iter().filter(|op| op.from <= order).copied().collect();
    let earlier = begun.iter().filter(|op| op.to < since).count();
    let mut skip = earlier.saturating_sub(SHOWN_BEFORE);
    let mut shown = Vec::new();
    for op in begun {
        if op.to < since && skip > 0 {
            skip -= 1;
        } else {
            shown.extend(op.call);
        }
    }
    shown
}

/// The invocations and returns of a history, in a linked list from which calls are removed when they are placed.
struct CallList {
    /// For each entry: the call, and whether it is the return.
    what: Vec<(usize, bool)>,
    next: Vec<usize>,
    before: Vec<usize>,
    /// The positions of each call's invocation and return.
    positions: Vec<(usize, usize)>,
}

impl CallList {
    /// Creates the list. Position 0 is its head.
    fn new(ops: &[Op]) -> CallList {
        let mut ordered: Vec<(i64, bool, usize)> = Vec::new();
        for (position, op) in ops.iter().enumerate() {
            ordered.push((op.from, false, position));
            ordered.push((op.to, true, position));
        }
        ordered.sort_unstable();
        let mut positions = vec![(0, 0); ops.len()];
        for (position, (_, returns, op)) in (1..).zip(&ordered) {
            if *returns {
                positions[*op].1 = position;
            } else {
                positions[*op].0 = position;
            }
        }
        let count = ordered.len() + 1;
        let what = std::iter::once((usize::MAX, false)).chain(ordered.iter().map(|(_, returns, op)| (*op, *returns)));
        CallList {
            what: what.collect(),
            next: (1..=count).collect(),
            before: (0..count).map(|position| position.saturating_sub(1)).chain([count - 1]).collect(),
            positions,
        }
    }

    fn remove(&mut self, op: usize) {
        let (invoked, returned) = self.positions[op];
        for position in [invoked, returned] {
            let (before, next) = (self.before[position], self.next[position]);
            self.next[before] = next;
            self.before[next] = before;
        }
    }

    fn put_back(&mut self, op: usize) {
        let (invoked, returned) = self.positions[op];
        for position in [returned, invoked] {
            let (before, next) = (self.before[position], self.next[position]);
            self.next[before] = position;
            self.before[next] = position;
        }
    }
}
