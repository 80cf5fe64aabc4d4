//! Decides one queue whose items are all different, in the time that sorting takes.
//!
//! The method is exact for `push`, `pop`, `top` and empty queues. For `qsize`, it checks only necessary conditions. The
//! ideas are those of Abdulla et al. (Efficient Linearizability Monitoring, 2025) and Lee and Mathur (Efficient
//! Decrease-and-Conquer Linearizability Monitoring, 2024).
//!
//! An item is pushed, then is at the front for a while, where `top` can see it, and leaves. Only these contradictions
//! exist:
//!
//! - Two items were seen at the front in an order that contradicts their pushes.
//! - Of two items, each was seen at the front before the other.
//! - A call found the queue empty, but at every moment of the call some item must have been in it.

use super::{Decision, Kind, NEVER, Op};

/// The end of a pop without an answer: later than all answered calls, and earlier than [`NEVER`], at which items end
/// that never left.
const LEFT_AT_LAST: i64 = NEVER - 1;
/// The highest number of items that a verdict shows to prove that a queue was never empty.
const COVER_SHOWN_MAX: usize = 8;

/// What is known of an item. All times are positions in the order of invocations and returns.
#[derive(Clone, Copy, Debug)]
struct Item {
    value: i64,
    /// Its push took effect after this position, and before `pushed_before`.
    pushed_after: i64,
    pushed_before: i64,
    push: Option<usize>,
    /// When the first call returned that saw it at the front; [`NEVER`] if none did.
    seen_by: i64,
    first: Option<usize>,
    /// When the last call began that saw or popped it, so it was in the queue until then; [`NEVER`] if it never left.
    left_after: i64,
    last: Option<usize>,
    /// When the last `top` began that saw it, and which call that is.
    top_after: i64,
    top: Option<usize>,
    has_left: bool,
    /// When its pop returned; [`NEVER`] without one.
    popped_by: i64,
}

/// A pop or a top that found the queue empty, between these positions.
#[derive(Clone, Copy, Debug)]
struct Gap {
    from: i64,
    to: i64,
    call: Option<usize>,
}

/// Decides whether an order explains these calls of one queue.
pub(super) fn decide(ops: &[Op]) -> Decision {
    if !ops.iter().all(|op| op.kind.is_fifo()) {
        return Decision::Open("the search for an order reached its limit");
    }
    let mut items = match items(ops) {
        Ok(items) => items,
        Err(decision) => return decision,
    };
    let gaps: Vec<Gap> = ops
        .iter()
        .filter(|op| op.kind == Kind::Empty)
        .map(|op| Gap { from: op.from, to: op.to, call: op.call })
        .collect();
    let mut lost_pops: Vec<i64> = ops.iter().filter(|op| op.kind == Kind::Pop(None)).map(|op| op.from).collect();
    let Some(witness) = broken(&items, &gaps) else {
        return sizes(&items, ops, &lost_pops);
    };
    if lost_pops.is_empty() {
        return Decision::Broken(witness);
    }
    // A pop without an answer may have taken an item that would otherwise contradict the answers.
    let left: Vec<Item> = items.iter().filter(|item| item.has_left).copied().collect();
    if let Some(witness) = broken(&left, &gaps) {
        return Decision::Broken(witness);
    }
    lost_pops.sort_unstable();
    if let Some(witness) = take_away(&mut items, &gaps, &lost_pops) {
        return Decision::Broken(witness);
    }
    if broken(&items, &gaps).is_some() {
        return Decision::Open("a pop without an answer may have taken one of several items");
    }
    sizes(&items, ops, &lost_pops)
}

/// Returns the items, ordered by value.
fn items(ops: &[Op]) -> Result<Vec<Item>, Decision> {
    let mut items: Vec<Item> = Vec::new();
    for op in ops {
        if let Kind::Push(value) = op.kind {
            items.push(Item {
                value,
                pushed_after: op.from,
                pushed_before: op.to,
                push: op.call,
                seen_by: NEVER,
                first: None,
                left_after: NEVER,
                last: None,
                top_after: i64::MIN,
                top: None,
                has_left: false,
                popped_by: NEVER,
            });
        }
    }
    items.sort_unstable_by_key(|item| item.value);
    if items.windows(2).any(|two| two[0].value == two[1].value) {
        return Err(Decision::Open("the same item was pushed to a queue twice"));
    }
    for op in ops {
        let (Kind::Pop(Some(value)) | Kind::Top(value)) = op.kind else {
            continue;
        };
        let Ok(position) = items.binary_search_by_key(&value, |item| item.value) else {
            return Err(Decision::Broken(op.call.into_iter().collect()));
        };
        let item = &mut items[position];
        if op.to < item.seen_by || item.first.is_none() {
            (item.seen_by, item.first) = (op.to, op.call);
        }
        if op.kind == Kind::Top(value) {
            if op.from > item.top_after {
                (item.top_after, item.top) = (op.from, op.call);
            }
        } else if item.has_left {
            return Err(Decision::Broken([item.last, op.call].into_iter().flatten().collect()));
        } else {
            (item.has_left, item.left_after, item.last) = (true, op.from, op.call);
            item.popped_by = op.to;
        }
    }
    // A push without an answer whose item was never seen may not have taken effect.
    items.retain(|item| item.pushed_before != NEVER || item.first.is_some() || item.seen_by != NEVER);
    if let Some(item) = items.iter().find(|item| item.popped_by < item.top_after) {
        return Err(Decision::Broken([item.last, item.top].into_iter().flatten().collect()));
    }
    for item in &mut items {
        if item.seen_by < item.pushed_after {
            return Err(Decision::Broken([item.first, item.push].into_iter().flatten().collect()));
        }
        item.pushed_before = item.pushed_before.min(item.seen_by);
        item.top_after = item.top_after.max(item.pushed_after);
        if item.has_left {
            item.left_after = item.left_after.max(item.top_after);
        }
    }
    Ok(items)
}

/// Returns calls that no order explains, if there are any.
fn broken(items: &[Item], gaps: &[Gap]) -> Option<Vec<usize>> {
    out_of_turn(items).or_else(|| both_in_front(items)).or_else(|| never_empty(items, gaps))
}

fn calls_of(items: &[Item]) -> Vec<usize> {
    let mut calls: Vec<usize> =
        items.iter().flat_map(|item| [item.push, item.first, item.last, item.top]).flatten().collect();
    calls.sort_unstable();
    calls.dedup();
    calls
}

/// Finds an item that was seen at the front before an earlier one left. Returns the calls of the first such item.
fn out_of_turn(items: &[Item]) -> Option<Vec<usize>> {
    let mut by_end: Vec<&Item> = items.iter().collect();
    by_end.sort_unstable_by_key(|item| item.pushed_before);
    let mut by_begin: Vec<&Item> = items.iter().collect();
    by_begin.sort_unstable_by_key(|item| item.pushed_after);
    let mut earlier = by_end.into_iter().peekable();
    let mut stays: Option<&Item> = None;
    let mut first: Option<[&Item; 2]> = None;
    for item in by_begin {
        while let Some(pushed) = earlier.next_if(|earlier| earlier.pushed_before < item.pushed_after) {
            stays = stays.filter(|stays| stays.left_after >= pushed.left_after).or(Some(pushed));
        }
        if let Some(stays) = stays
            && item.seen_by < stays.left_after
            && first.is_none_or(|[_, first]| item.seen_by < first.seen_by)
        {
            first = Some([stays, item]);
        }
    }
    first.map(|[stays, item]| calls_of(&[*stays, *item]))
}

/// Finds two items of which each was seen at the front before the other one left.
fn both_in_front(items: &[Item]) -> Option<Vec<usize>> {
    let mut by_sight: Vec<&Item> = items.iter().filter(|item| item.seen_by != NEVER).collect();
    by_sight.sort_unstable_by_key(|item| item.seen_by);
    // For each prefix of the list, the two items that leave last.
    let mut latest: Vec<[usize; 2]> = Vec::with_capacity(by_sight.len());
    let mut two = [usize::MAX; 2];
    let leaves = |position: usize| by_sight.get(position).map_or(i64::MIN, |item| item.left_after);
    for position in 0..by_sight.len() {
        if leaves(position) > leaves(two[0]) {
            two = [position, two[0]];
        } else if leaves(position) > leaves(two[1]) {
            two[1] = position;
        }
        latest.push(two);
    }
    for (position, item) in by_sight.iter().enumerate() {
        if item.seen_by >= item.left_after {
            continue;
        }
        let seen = by_sight.partition_point(|other| other.seen_by < item.left_after);
        let Some(two) = latest.get(seen.wrapping_sub(1)) else {
            continue;
        };
        let other = if two[0] == position { two[1] } else { two[0] };
        if leaves(other) > item.seen_by {
            return Some(calls_of(&[**item, *by_sight[other]]));
        }
    }
    None
}

/// Finds a call that found the queue empty although at every moment some item was in it.
fn never_empty(items: &[Item], gaps: &[Gap]) -> Option<Vec<usize>> {
    if gaps.is_empty() {
        return None;
    }
    let mut there: Vec<&Item> = items.iter().filter(|item| item.pushed_before < item.left_after).collect();
    there.sort_unstable_by_key(|item| item.pushed_before);
    let mut full: Vec<(i64, i64)> = Vec::new();
    for item in &there {
        match full.last_mut() {
            Some((_, until)) if item.pushed_before <= *until => *until = (*until).max(item.left_after),
            _ => full.push((item.pushed_before, item.left_after)),
        }
    }
    for gap in gaps {
        let position = full.partition_point(|(from, _)| *from <= gap.from);
        if position > 0 && full[position - 1].1 >= gap.to {
            let mut calls: Vec<usize> = gap.call.into_iter().collect();
            // Cover the call with items, each time with the one that stays longest.
            let (mut at, mut next, mut best) = (gap.from, 0, None::<&Item>);
            while at < gap.to && calls.len() < 3 * COVER_SHOWN_MAX {
                while next < there.len() && there[next].pushed_before <= at {
                    best = best.filter(|best| best.left_after >= there[next].left_after).or(Some(there[next]));
                    next += 1;
                }
                let Some(item) = best.filter(|best| best.left_after > at) else {
                    break;
                };
                calls.extend(calls_of(&[*item]));
                at = item.left_after;
            }
            calls.sort_unstable();
            calls.dedup();
            return Some(calls);
        }
    }
    None
}

/// Assigns pops without an answer, which began at `lost_pops`, to items that must have left. If no pop can have taken
/// an item in time, returns the calls that prove it.
fn take_away(items: &mut [Item], gaps: &[Gap], lost_pops: &[i64]) -> Option<Vec<usize>> {
    let must = deadlines(items, gaps);
    // The deadlines follow from answers, so they are certain. The earliest pops can take the items with the earliest
    // deadlines.
    for (pop, (deadline, ..)) in must.iter().enumerate() {
        if lost_pops.get(pop).is_none_or(|from| from >= deadline) {
            // More items must have left by then than pops had begun.
            let all = must[..=pop].iter();
            let mut calls: Vec<usize> = all
                .flat_map(|(_, position, by)| [items[*position].push, items[*position].first, *by])
                .flatten()
                .collect();
            calls.sort_unstable();
            calls.dedup();
            return Some(calls);
        }
    }
    let mut pops = lost_pops.iter();
    for ((_, position, _), from) in must.iter().zip(&mut pops) {
        leave(&mut items[*position], *from);
    }
    // Of the items that were seen at the front and are still in the queue, all but the last must have left, too.
    let mut seen: Vec<usize> = (0..items.len())
        .filter(|position| !items[*position].has_left && items[*position].seen_by != NEVER)
        .filter(|position| items[*position].left_after == NEVER)
        .collect();
    seen.sort_unstable_by_key(|position| items[*position].seen_by);
    seen.pop();
    for (position, from) in seen.into_iter().zip(pops) {
        leave(&mut items[position], *from);
    }
    None
}

fn leave(item: &mut Item, from: i64) {
    item.left_after = from.max(item.top_after);
    item.seen_by = item.seen_by.min(LEFT_AT_LAST);
}

/// Returns the items that must have left although no answered call popped them: by when, their index, and the call that
/// proves it; earliest first.
fn deadlines(items: &[Item], gaps: &[Gap]) -> Vec<(i64, usize, Option<usize>)> {
    let mut seen: Vec<&Item> = items.iter().filter(|item| item.seen_by != NEVER).collect();
    seen.sort_unstable_by_key(|item| item.pushed_after);
    let first_seen_from = suffix_first(&seen, |item| (item.seen_by, item.first));
    let mut gaps: Vec<&Gap> = gaps.iter().collect();
    gaps.sort_unstable_by_key(|gap| gap.from);
    let first_gap_from = suffix_first(&gaps, |gap| (gap.to, gap.call));
    let mut must: Vec<(i64, usize, Option<usize>)> = Vec::new();
    for (position, item) in items.iter().enumerate().filter(|(_, item)| !item.has_left) {
        let later = seen.partition_point(|other| other.pushed_after <= item.pushed_before);
        let empty = gaps.partition_point(|gap| gap.from < item.pushed_before);
        let first = first_seen_from[later].min(first_gap_from[empty]);
        if first.0 < NEVER {
            must.push((first.0, position, first.1));
        }
    }
    must.sort_unstable();
    must
}

/// For each suffix of a list, returns the least value.
fn suffix_first<T>(list: &[T], of: impl Fn(&T) -> (i64, Option<usize>)) -> Vec<(i64, Option<usize>)> {
    let mut first = vec![(NEVER, None); list.len() + 1];
    for position in (0..list.len()).rev() {
        first[position] = first[position + 1].min(of(&list[position]));
    }
    first
}

/// Checks the answers of `qsize`: at some moment of the call, the queue can have had this size. This condition is
/// necessary, but not sufficient.
fn sizes(items: &[Item], ops: &[Op], lost_pops: &[i64]) -> Decision {
    let mut asked = ops.iter().filter(|op| matches!(op.kind, Kind::Size(_))).peekable();
    if asked.peek().is_none() {
        return Decision::Fits;
    }
    // The highest and the lowest possible number of items from each moment on.
    let mut changes: Vec<(i64, i64, i64)> = Vec::new();
    for item in items {
        changes.push((item.pushed_after, 1, 0));
        changes.push((item.popped_by, -1, 0));
        if item.pushed_before < item.left_after {
            changes.push((item.pushed_before, 0, 1));
            changes.push((item.left_after, 0, -1));
        }
    }
    let unseen = ops.iter().filter(|op| matches!(op.kind, Kind::Push(_)) && op.to == NEVER);
    changes.extend(unseen.map(|op| (op.from, 1, 0)));
    changes.extend(lost_pops.iter().map(|from| (*from, 0, -1)));
    changes.sort_unstable();
    let mut moments: Vec<(i64, i64, i64)> = vec![(i64::MIN, 0, 0)];
    for (at, can, must) in changes {
        let (last, cans, musts) = moments[moments.len() - 1];
        if at == last {
            let position = moments.len() - 1;
            moments[position] = (at, cans + can, musts + must);
        } else {
            moments.push((at, cans + can, musts + must));
        }
    }
    let most = Tree::new(moments.iter().map(|(_, can, _)| *can).collect());
    let least = Tree::new(moments.iter().map(|(_, _, must)| -*must).collect());
    for op in asked {
        let Kind::Size(size) = op.kind else { continue };
        let first = moments.partition_point(|(at, ..)| *at <= op.from) - 1;
        let end = moments.partition_point(|(at, ..)| *at < op.to);
        let size = i64::try_from(size).unwrap_or(NEVER);
        if size > most.max(first, end) || size < -least.max(first, end) {
            return Decision::Broken(op.call.into_iter().collect());
        }
    }
    Decision::Open("the calls include qsize, and the search for an order reached its limit")
}

/// Finds the greatest value in any range of a list, in logarithmic time.
struct Tree {
    leaves: usize,
    values: Vec<i64>,
}

impl Tree {
    fn new(list: Vec<i64>) -> Tree {
        let leaves = list.len();
        let mut values = vec![i64::MIN; leaves];
        values.extend(list);
        for position in (1..leaves).rev() {
            values[position] = values[2 * position].max(values[2 * position + 1]);
        }
        Tree { leaves, values }
    }

    /// Returns the greatest value at the indexes from `first` to before `end`.
    fn max(&self, first: usize, end: usize) -> i64 {
        let (mut low, mut high) = (first + self.leaves, end + self.leaves);
        let mut max = i64::MIN;
        while low < high {
            if low % 2 == 1 {
                max = max.max(self.values[low]);
                low += 1;
            }
            if high % 2 == 1 {
                high -= 1;
                max = max.max(self.values[high]);
            }
            low /= 2;
            high /= 2;
        }
        max
    }
}
