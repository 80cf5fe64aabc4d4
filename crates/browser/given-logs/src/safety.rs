//! Finds the nodes that can still lead with the logs that they have. An entry is safe exactly if all of these have it, and doomed
//! exactly if none has it: the first leader with an entry cannot have got it from another leader.
//!
//! Such a node need not get a majority now. A leader can replace the newer entries of a voter by older ones, and crash before it sends
//! its own. The voter's log is then less up to date than before, as in figure 8.

use std::collections::BTreeSet;

use crate::reign::{Log, Reign, can_win, rank, refusers};

/// Some leaders after the given logs, and the logs that they leave.
#[derive(Clone)]
pub(crate) struct Future {
    pub(crate) logs: Vec<Log>,
    pub(crate) reigns: Vec<Reign>,
    last_term: u8,
}

/// Returns, for each node that can lead with its log, a future at whose end all nodes have that log. Short futures come first.
/// Their terms follow `last_term`.
pub(crate) fn takeovers(logs: &[Log], last_term: u8) -> Vec<(usize, Future)> {
    let start = Future { logs: logs.to_vec(), reigns: Vec::new(), last_term };
    let takeover = |row: usize| {
        let waiting: Vec<usize> = (0..logs.len()).filter(|other| rank(&logs[*other]) >= rank(&logs[row])).collect();
        let ready = start.clear_way_for(row, &waiting, &mut BTreeSet::new())?;
        Some((row, ready.with_leader(row, logs[row].len() + 1, 0..logs.len())?))
    };
    let mut all: Vec<_> = (0..logs.len()).filter_map(takeover).collect();
    all.sort_by_key(|(_, future)| future.reigns.len());
    all
}

/// Returns the shortest of these futures that overwrites the last of `entries`.
pub(crate) fn overwriting<'a>(takeovers: &'a [(usize, Future)], entries: &[u8]) -> Option<&'a (usize, Future)> {
    takeovers.iter().find(|(row, future)| !future.logs[*row].starts_with(entries))
}

/// Returns the shortest of these futures that leaves the last of `entries` in all logs.
pub(crate) fn keeping<'a>(takeovers: &'a [(usize, Future)], entries: &[u8]) -> Option<&'a (usize, Future)> {
    takeovers.iter().find(|(row, future)| future.logs[*row].starts_with(entries))
}

impl Future {
    /// Continues until a node can win. Other `waiting` nodes may have to win before it.
    fn clear_way_for(&self, row: usize, waiting: &[usize], tried: &mut BTreeSet<Vec<Log>>) -> Option<Future> {
        if can_win(&self.logs, row) {
            return Some(self.clone());
        }
        if !tried.insert(self.logs.clone()) {
            return None;
        }
        let mut waiting: Vec<usize> = waiting.iter().copied().filter(|it| !can_win(&self.logs, *it)).collect();
        waiting.sort_by_key(|next| rank(&self.logs[*next]));
        waiting.iter().enumerate().find_map(|(position, next)| {
            let mut futures = self.weaken_refusers_of(*next).into_iter();
            futures.find_map(|future| future.clear_way_for(row, &waiting[..position], tried))
        })
    }

    /// Returns futures in which a node can win, because its refusers have got older entries.
    fn weaken_refusers_of(&self, row: usize) -> Vec<Future> {
        let refusers: Vec<usize> = refusers(&self.logs, &self.logs[row]).collect();
        // The number of first entries of a log with which a node would vote for `row`.
        let harmless = |of: usize| {
            let log = &self.logs[of];
            (1..=log.len()).take_while(|length| rank(&log[..*length]) <= rank(&self.logs[row])).count()
        };
        let weaken = |future: &Future, leader| future.with_leader(leader, harmless(leader), refusers.iter().copied());
        let mut futures: Vec<Future> = refusers.iter().filter_map(|leader| weaken(self, *leader)).collect();
        // A leader cannot shorten a log that agrees with its own. A rival must overwrite that log first.
        for &leader in &refusers {
            let differs = |rival: &&usize| !self.logs[**rival].starts_with(&self.logs[leader][..harmless(leader)]);
            let with_rival = |&rival: &usize| {
                // An entry of a new term keeps the leader ahead of the rival's followers.
                let ahead = self.with_leader(leader, 0, 0..0)?;
                let others = refusers.iter().copied().filter(|other| *other != leader);
                weaken(&ahead.with_leader(rival, harmless(rival) + 1, others)?, leader)
            };
            futures.extend(refusers.iter().filter(differs).find_map(with_rival));
        }
        futures.retain(|future| can_win(&future.logs, row));
        futures
    }

    /// Elects a node, if it can win. It appends an entry, and sends its first `length` entries to the `followers`.
    fn with_leader(&self, leader: usize, length: usize, followers: impl Iterator<Item = usize>) -> Option<Future> {
        let mut next = can_win(&self.logs, leader).then(|| self.clone())?;
        let term = self.last_term + 1;
        let log = [&self.logs[leader][..], &[term]].concat();
        let changed = followers.filter(|row| *row != leader && !self.logs[*row].starts_with(&log[..length]));
        let copies = changed.map(|row| (row, length)).collect();
        let reign = Reign { term, leader, log, copies };
        reign.apply(&mut next.logs);
        next.reigns.push(reign);
        next.last_term = term;
        Some(next)
    }
}
