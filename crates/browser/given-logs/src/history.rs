//! Finds leaders that lead from empty disks to given logs. It undoes one term after the other, from the last to the first.
//!
//! Only elections can fail, and a node with an empty log votes for everybody. So it is never wrong to assume that a follower got its
//! whole log from the latest leader that had it. This leaves few choices:
//!
//! - A term with entries had a leader with exactly the entries before them.
//! - A term without entries may have had a leader that only copied entries.
//! - From six nodes on, a node may have to make a [detour](detours).

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::reign::{Log, Reign, before_term, can_win, highest_term, last_term, majority_of, rank, refusers};

/// The most nodes for which a failed search proves that there is no history. More nodes could make several detours.
pub(crate) const DECIDED_NODES_MAX: usize = 7;

/// The number of terms after the last entry that a history can use: one for each follower, and three for a detour.
const LATER_TERMS: u8 = 11;

/// The election at which the last attempts to undo the terms fail.
#[derive(Debug)]
pub(crate) struct LostElection {
    pub(crate) term: u8,
    /// The row of a node with entries of this term.
    pub(crate) candidate: usize,
    /// The logs at that time, in the attempt with the most votes.
    pub(crate) logs: Vec<Log>,
}

/// The leaders from some logs to the given ones, latest first.
type Way = Vec<Rc<Reign>>;

/// Returns the leaders of a history, in order. The logs must obey Log Matching, and their terms must not fall.
pub(crate) fn find(logs: &[Log]) -> Result<Vec<Reign>, LostElection> {
    undo_all(logs, false)
        .or_else(|lost| undo_all(logs, true).map_err(|other| if other.term < lost.term { other } else { lost }))
}

fn undo_all(given: &[Log], with_detours: bool) -> Result<Vec<Reign>, LostElection> {
    let mut ways = BTreeMap::from([(given.to_vec(), Way::new())]);
    for term in (1..=highest_term(given) + LATER_TERMS).rev() {
        let (mut earlier, mut lost) = (BTreeMap::new(), Vec::new());
        for (logs, way) in ways {
            let author = (0..logs.len()).rev().filter(|row| last_term(&logs[*row]) == term);
            let author = author.max_by_key(|row| logs[*row].len());
            for reign in possible_reigns(&logs, term, author, !with_detours) {
                let (before, candidate) = (undo(&logs, &reign), reign.leader);
                if !can_win(&before, candidate) {
                    lost.push(LostElection { term, candidate, logs: before });
                    continue;
                }
                let others = if with_detours { detours(&before, &reign) } else { Vec::new() };
                let way = [&way[..], &[Rc::new(reign)]].concat();
                for logs in others.into_iter().chain([before]) {
                    keep_simpler(&mut earlier, logs, way.clone());
                }
            }
            if author.is_none() {
                keep_simpler(&mut earlier, logs, way);
            }
        }
        if earlier.is_empty() {
            let closest = (lost.into_iter()).min_by_key(|it| refusers(&it.logs, &it.logs[it.candidate]).count());
            return Err(closest.expect("only an election ends an attempt"));
        }
        ways = earlier;
    }
    // Before the first term, all logs are empty. So one way is left.
    Ok(ways.into_values().flatten().rev().map(Rc::unwrap_or_clone).collect())
}

/// Returns what the leader of a term may have done, if the nodes had these logs afterwards. `author` has all entries of the term.
/// With `plain`, it also offers a leader that reaches only followers with its own entries, which is easier to follow.
fn possible_reigns(logs: &[Log], term: u8, author: Option<usize>, plain: bool) -> Vec<Reign> {
    let reign = |leader: usize, from_term: u8| {
        let is_copy = |row: &usize| last_term(&logs[*row]) >= from_term && logs[leader].starts_with(&logs[*row]);
        let followers = (0..logs.len()).filter(|row| *row != leader).filter(is_copy);
        Reign { term, leader, log: logs[leader].clone(), copies: followers.map(|row| (row, logs[row].len())).collect() }
    };
    match author {
        Some(author) if plain => vec![reign(author, term), reign(author, 1)],
        Some(author) => vec![reign(author, 1)],
        None => {
            // A node with a longer log of the same kind gets more votes, and can copy more.
            let is_continued = |row: usize| logs.iter().any(|log| *log != logs[row] && log.starts_with(&logs[row]));
            let leaders = (0..logs.len()).filter(|row| !is_continued(*row) && !logs[..*row].contains(&logs[*row]));
            leaders.map(|leader| reign(leader, 1)).filter(|reign| !reign.copies.is_empty()).collect()
        }
    }
}

/// Returns the logs before a reign.
fn undo(logs: &[Log], reign: &Reign) -> Vec<Log> {
    let mut before = logs.to_vec();
    before[reign.leader] = before_term(&reign.log, reign.term).to_vec();
    reign.copies.iter().for_each(|(row, _)| before[*row].clear());
    before
}

/// Returns other logs before a reign: one follower had entries that the leader has overwritten.
///
/// That helps in one case. Two nodes have old entries, and the voters have moved on, so neither can be elected to give them to the other.
/// A third node can still do that, if it has added an entry of a later term, of which no trace is left. It may have lost this entry to
/// another leader first. Without a majority against the two, this is needless. With it, seven nodes have only one to spare.
fn detours(before: &[Log], reign: &Reign) -> Vec<Vec<Log>> {
    let mut stored: Vec<&Log> = before.iter().filter(|log| !log.is_empty()).collect();
    stored.sort_by_key(|log| rank(log));
    let blocking = before.len() - majority_of(before.len()) + 1;
    let (&[(row, length)], [oldest, old, newer @ ..]) = (&reign.copies[..], &stored[..]) else {
        return Vec::new();
    };
    if newer.len() != blocking || !old.starts_with(oldest) {
        return Vec::new();
    }
    let unused = (last_term(old) + 1..reign.term).filter(|term| !before.iter().any(|log| log.contains(term)));
    let with_lost_entry = unused.map(|term| [&old[..], &[term]].concat());
    let of_others = newer.iter().flat_map(|log| (1..=log.len()).map(|length| log[..length].to_vec()));
    // A leader overwrites only entries that conflict with its own.
    let replaced = with_lost_entry.chain(of_others).filter(|log| !log.starts_with(&reign.log[..length]));
    let with = |log| [&before[..row], &[log], &before[row + 1..]].concat();
    replaced.map(with).filter(|logs| can_win(logs, reign.leader)).collect()
}

/// Of two ways from the same logs, keeps the one with fewer leaders, then with fewer copies of old entries alone, then with lower terms.
fn keep_simpler(ways: &mut BTreeMap<Vec<Log>, Way>, logs: Vec<Log>, way: Way) {
    let effort = |way: &Way| {
        let old_copies = |it: &Rc<Reign>| it.copies.iter().filter(|(_, length)| it.log[length - 1] < it.term).count();
        let terms: usize = way.iter().map(|reign| usize::from(reign.term)).sum();
        (way.len(), way.iter().map(old_copies).sum::<usize>(), terms)
    };
    if ways.get(&logs).is_none_or(|known| effort(&way) < effort(known)) {
        ways.insert(logs, way);
    }
}
