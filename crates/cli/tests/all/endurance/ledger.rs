//! Accounts for every item, from the answers that clients received. No two pushes have the same item.

use std::ops::Range;
use std::time::Instant;

/// What the clients know about their items.
pub(super) struct Ledger {
    /// The first item. The others follow without a gap.
    first: i64,
    items: Vec<Item>,
    /// The answers that a correct cluster does not give.
    pub(super) wrong: Vec<String>,
    /// The number of answered operations.
    pub(super) answered: u64,
}

struct Item {
    submitted: Instant,
    acknowledged: Option<Instant>,
    /// The time from the start of the pop that returned the item to its answer.
    popped: Option<Range<Instant>>,
}

impl Ledger {
    pub(super) fn new(first: i64) -> Ledger {
        Ledger { first, items: Vec::new(), wrong: Vec::new(), answered: 0 }
    }

    pub(super) fn next_item(&self) -> i64 {
        self.first + self.items.len() as i64
    }

    /// Returns the number of pushes that have started.
    pub(super) fn pushes(&self) -> usize {
        self.items.len()
    }

    /// Returns the item for a push that starts now.
    pub(super) fn new_item(&mut self) -> i64 {
        self.items.push(Item { submitted: Instant::now(), acknowledged: None, popped: None });
        self.next_item() - 1
    }

    pub(super) fn pushed(&mut self, item: i64) {
        let position = self.position(item).unwrap();
        self.items[position].acknowledged = Some(Instant::now());
        self.answered += 1;
    }

    pub(super) fn popped(&mut self, item: i64, submitted: Instant) {
        self.answered += 1;
        match self.position(item).map(|position| self.items[position].popped.replace(submitted..Instant::now())) {
            Ok(None) => {}
            Ok(Some(_)) => self.wrong.push(format!("{item} was popped twice")),
            Err(why) => self.wrong.push(why),
        }
    }

    /// Checks that each acknowledged item was popped once or is once in the queue.
    pub(super) fn check_all(&self, queue: &[i64]) -> Result<String, String> {
        self.check(queue, |item| item.acknowledged.is_some() && item.popped.is_none(), |item| item.popped.is_some())?;
        let acknowledged = self.items.iter().filter(|item| item.acknowledged.is_some()).count();
        Ok(format!("each of {acknowledged} acknowledged items came out exactly once"))
    }

    /// Checks that a restored queue has the effect of all operations before the backup, and of none after it.
    pub(super) fn check_restored(&self, queue: &[i64], backup: &Range<Instant>) -> Result<String, String> {
        let is_required = |item: &Item| {
            item.acknowledged.is_some_and(|at| at <= backup.start)
                && item.popped.as_ref().is_none_or(|pop| pop.start >= backup.end)
        };
        let is_later = |item: &Item| item.submitted >= backup.end;
        let was_popped = |item: &Item| item.popped.as_ref().is_some_and(|pop| pop.end <= backup.start);
        self.check(queue, is_required, |item| is_later(item) || was_popped(item))?;
        let required = self.items.iter().filter(|item| is_required(item)).count();
        let later = self.items.iter().filter(|item| is_later(item)).count();
        assert!(required > 0 && later > 0, "the restore had nothing to bring back or to undo");
        Ok(format!(
            "the restored queue has all {required} items from before the backup, no popped one, and none of {later} later ones"
        ))
    }

    fn check(
        &self,
        queue: &[i64],
        is_required: impl Fn(&Item) -> bool,
        is_forbidden: impl Fn(&Item) -> bool,
    ) -> Result<(), String> {
        let mut counts = vec![0_u32; self.items.len()];
        for item in queue {
            counts[self.position(*item)?] += 1;
        }
        let mut wrong = self.wrong.clone();
        for ((item, count), number) in self.items.iter().zip(counts).zip(self.first..) {
            if count == 0 && is_required(item) {
                wrong.push(format!("{number} is lost"));
            } else if count > u32::from(!is_forbidden(item)) {
                wrong.push(format!("{number} is in the queue once too often"));
            }
        }
        match wrong.len() {
            0 => Ok(()),
            count => Err(format!("{count} wrong: {}", wrong[..count.min(10)].join("; "))),
        }
    }

    fn position(&self, item: i64) -> Result<usize, String> {
        let is_known = (self.first..self.next_item()).contains(&item);
        is_known.then(|| (item - self.first) as usize).ok_or_else(|| format!("{item} was never pushed"))
    }
}

#[test]
fn lost_repeated_and_foreign_items_are_noticed() {
    let mut ledger = Ledger::new(10);
    let push = |ledger: &mut Ledger| {
        let item = ledger.new_item();
        ledger.pushed(item);
    };
    push(&mut ledger);
    push(&mut ledger);
    ledger.popped(10, Instant::now());
    let backup = Instant::now()..Instant::now();
    push(&mut ledger);
    assert!(ledger.check_all(&[11, 12]).is_ok());
    for queue in [&[11][..], &[11, 12, 12], &[10, 11, 12], &[9, 11, 12]] {
        assert!(ledger.check_all(queue).is_err(), "{queue:?}");
    }
    assert!(ledger.check_restored(&[11], &backup).is_ok());
    for queue in [&[][..], &[10, 11], &[11, 11], &[11, 12]] {
        assert!(ledger.check_restored(queue, &backup).is_err(), "{queue:?}");
    }
    ledger.popped(10, Instant::now());
    assert!(ledger.check_all(&[11, 12]).is_err());
}
