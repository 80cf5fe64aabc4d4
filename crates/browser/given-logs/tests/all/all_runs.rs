//! Compares the answers with runs of a plain model of Raft, which goes forward and tries everything.

use std::collections::{BTreeSet, HashSet};

use given_logs::report;
use page_protocol::{Fate, LogsReport};
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

use crate::{Log, assert_witnesses_replay, given, safe_lengths};

fn can_win(logs: &[Log], log: &Log) -> bool {
    let voters = logs.iter().filter(|own| (own.last(), own.len()) <= (log.last(), log.len()));
    voters.count() * 2 > logs.len()
}

/// Returns the log of a follower after an append with these entries.
fn after_append(own: &Log, entries: &[u8]) -> Log {
    if own.starts_with(entries) { own.clone() } else { entries.to_vec() }
}

/// A log of at most three entries, filled up with zeros. Millions of them are copied and compared.
type Short = [u8; 3];

fn short(log: &[u8]) -> Short {
    std::array::from_fn(|index| log.get(index).copied().unwrap_or(0))
}

fn long(log: &Short) -> Log {
    log.iter().copied().take_while(|term| *term > 0).collect()
}

/// Returns all states after one more term, with logs of at most `length` entries. The logs of each state are sorted.
fn after_term(states: &BTreeSet<Vec<Log>>, term: u8, length: usize) -> BTreeSet<Vec<Log>> {
    // The log of the leader, and the logs of all nodes. Even the leader's own disk can lag behind.
    let mut open = Vec::new();
    for logs in states {
        for mut sent in logs.iter().filter(|log| can_win(logs, log)).cloned() {
            sent.resize(length, term);
            open.push((short(&sent), Vec::from_iter(logs.iter().map(|log| short(log)))));
        }
    }
    let mut seen: HashSet<_> = open.iter().cloned().collect();
    while let Some((sent, logs)) = open.pop() {
        for (row, part) in (0..logs.len()).flat_map(|row| (1..=length).map(move |part| (row, part))) {
            if !logs[row].starts_with(&sent[..part]) {
                let mut next = logs.clone();
                next[row] = short(&sent[..part]);
                next.sort_unstable();
                if seen.insert((sent, next.clone())) {
                    open.push((sent, next));
                }
            }
        }
    }
    let reached: HashSet<_> = seen.into_iter().map(|(_, logs)| logs).collect();
    let reached = reached.iter().map(|logs| logs.iter().map(long).collect());
    reached.chain(states.iter().cloned()).collect()
}

/// Returns all sorted choices of `count` among `items`.
fn choices<T: Clone>(items: &[T], count: usize) -> Vec<Vec<T>> {
    if count == 0 {
        return vec![Vec::new()];
    }
    let from = |first: usize| {
        choices(&items[first..], count - 1).into_iter().map(move |rest| [&items[first..=first], &rest].concat())
    };
    (0..items.len()).flat_map(from).collect()
}

fn reachable(start: Vec<Log>, terms: std::ops::RangeInclusive<u8>, length: usize) -> BTreeSet<Vec<Log>> {
    terms.fold(BTreeSet::from([start]), |states, term| after_term(&states, term, length))
}

#[test]
fn small_logs_are_called_possible_exactly_if_some_run_reaches_them() {
    let sizes = [(1, 3, 3), (2, 3, 4), (3, 3, 4), (4, 2, 4), (5, 2, 4), (6, 1, 5), (7, 1, 6)];
    for &(nodes, length, terms) in sweep::size(&[(1, 3, 3), (2, 3, 4), (3, 2, 3)][..], &sizes) {
        let reached = reachable(vec![Log::new(); nodes], 1..=terms + 3, length);
        let mut logs: Vec<Log> = (0..=length).flat_map(|count| choices(&Vec::from_iter(1..=terms), count)).collect();
        logs.sort();
        for (number, logs) in choices(&logs, nodes).into_iter().enumerate() {
            let report = report(&given(&logs));
            assert_eq!(report.can_occur, Some(reached.contains(&logs)), "{logs:?}: {}", report.why);
            assert_eq!(report.culprits.is_empty(), reached.contains(&logs), "{logs:?}");
            if reached.contains(&logs) && (nodes == 1 || number % 17 == 0) {
                assert_witnesses_replay(&report);
            }
        }
    }
}

/// Lets a random node lead a term. It reaches few followers, so that the logs differ.
fn random_term(logs: &mut [Log], term: u8, random: &mut ChaCha8Rng) {
    let leader = random.random_range(0..logs.len());
    if can_win(logs, &logs[leader]) {
        let length = (logs[leader].len() + random.random_range(0..3)).min(12);
        logs[leader].resize(length, term);
        for _ in 0..random.random_range(0..logs.len()) {
            let (row, part) = (random.random_range(0..logs.len()), random.random_range(0..=length));
            logs[row] = after_append(&logs[row], &logs[leader][..part]);
        }
    }
}

/// Returns each entry whose fate passes a test, with the entries before it.
fn entries_with(report: &LogsReport, fits: fn(&Fate) -> bool) -> BTreeSet<Log> {
    let logs = report.given.nodes.iter().zip(&report.fates);
    let entries = logs.flat_map(|(node, fates)| (1..).zip(fates).map(|(index, fate)| (&node.log[..index], fate)));
    entries.filter(|(_, fate)| fits(fate)).map(|(log, _)| log.to_vec()).collect()
}

fn is_doomed(fate: &Fate) -> bool {
    matches!(fate, Fate::Doomed { .. })
}

/// Only a leader can commit an entry, and it must have that entry.
#[test]
fn an_entry_of_small_logs_is_doomed_exactly_if_no_run_has_a_leader_with_it() {
    let mut doomed_entries = 0;
    for &(nodes, length, terms) in sweep::size(&[(3, 2, 3)][..], &[(3, 3, 4), (4, 2, 3), (5, 2, 3)]) {
        for logs in reachable(vec![Log::new(); nodes], 1..=terms, length) {
            let report = report(&given(&logs));
            if entries_with(&report, |fate| *fate != Fate::Safe).is_empty() {
                continue;
            }
            let futures = reachable(logs.clone(), terms + 1..=terms + 2, length);
            let of_leaders = futures.iter().flat_map(|logs| logs.iter().filter(|log| can_win(logs, log)));
            let of_leaders = BTreeSet::from_iter(of_leaders);
            let mut never_led = entries_with(&report, |_| true);
            never_led.retain(|entries| !of_leaders.iter().any(|log| log.starts_with(entries)));
            assert_eq!(entries_with(&report, is_doomed), never_led, "{logs:?}");
            doomed_entries += never_led.len();
        }
    }
    assert!(doomed_entries > 10, "{doomed_entries}");
}

#[test]
fn random_runs_are_called_possible_and_neither_overwrite_a_safe_entry_nor_revive_a_doomed_one() {
    let mut safe_entries = 0;
    for seed in 0..sweep::size(15, 1_500) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let (mut logs, mut safe) = (vec![Log::new(); 3 + seed as usize % 5], Log::new());
        let mut doomed = BTreeSet::new();
        for term in 1..=20 {
            random_term(&mut logs, term, &mut random);
            let report = report(&given(&logs));
            assert_eq!(report.can_occur, Some(true), "seed {seed}: {logs:?}");
            // If an entry stopped being safe, a run from here would overwrite it.
            let (length, log) = safe_lengths(&report).into_iter().zip(&logs).max().unwrap();
            assert!(log[..length].starts_with(&safe), "seed {seed}: {safe:?}, then {logs:?}");
            safe = log[..length].to_vec();
            doomed.extend(entries_with(&report, is_doomed));
            let alive = entries_with(&report, |fate| !is_doomed(fate));
            assert!(doomed.is_disjoint(&alive), "seed {seed}: {doomed:?}, then {logs:?}");
            if u64::from(term) == seed % 101 {
                assert_witnesses_replay(&report);
            }
        }
        safe_entries += safe.len();
    }
    assert!(safe_entries > sweep::size(15, 1_500), "{safe_entries}");
}

/// By induction, no run overwrites it.
#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn a_safe_entry_of_small_logs_is_safe_after_every_next_term() {
    let safe_part = |logs: &Vec<Log>| {
        let (length, log) = safe_lengths(&report(&given(logs))).into_iter().zip(logs).max().unwrap();
        log[..length].to_vec()
    };
    for (nodes, terms) in [(3, 5), (5, 4)] {
        let mut known = std::collections::BTreeMap::new();
        for logs in reachable(vec![Log::new(); nodes], 1..=terms, 3) {
            let safe = safe_part(&logs);
            // No leader can change an entry against which no log has another one, so these cases would only take time.
            if !safe.is_empty() && logs.iter().any(|log| !log.starts_with(&safe) && !safe.starts_with(log)) {
                for next in reachable(logs.clone(), terms + 1..=terms + 1, 3) {
                    let then = known.entry(next.clone()).or_insert_with_key(safe_part);
                    assert!(then.starts_with(&safe), "{logs:?}, then {next:?}");
                }
            }
        }
        assert!(known.len() > 100, "{}", known.len());
    }
}
