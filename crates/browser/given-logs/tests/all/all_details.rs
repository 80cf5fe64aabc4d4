//! Compares the answers about terms, votes and commit indexes with all runs of a plain model of Raft.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use given_logs::report;
use page_protocol::{GivenLogs, GivenNode};
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

use crate::{Log, assert_history_replays, assert_witnesses_replay, given};

const LENGTH: usize = 2;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Node {
    /// Filled up with zeros.
    log: [u8; LENGTH],
    commit: u8,
    term: u8,
    vote: Option<u8>,
}

impl Node {
    fn entries(&self) -> Log {
        self.log.iter().copied().take_while(|term| *term > 0).collect()
    }

    fn in_term(self, term: u8, vote: Option<u8>) -> Node {
        Node { term, vote, ..self }
    }

    fn rank(&self) -> (u8, usize) {
        (self.log.into_iter().max().unwrap(), self.entries().len())
    }
}

/// Returns all states to which the steps of one term lead. A node that takes no part stays in term 0.
fn within_term<const N: usize>(start: [Node; N], term: u8) -> HashSet<[Node; N]> {
    let (mut seen, mut open) = (HashSet::from([start]), vec![start]);
    while let Some(nodes) = open.pop() {
        let is_majority = |fits: &dyn Fn(&Node) -> bool| nodes.iter().filter(|node| fits(node)).count() * 2 > N;
        let candidates = Vec::from_iter((0..N as u8).filter(|row| nodes[usize::from(*row)].vote == Some(*row)));
        let leader = candidates.iter().find(|row| is_majority(&|node| node.vote == Some(**row)));
        for (row, node) in nodes.into_iter().enumerate() {
            let voting = |vote| node.in_term(term, vote);
            let mut steps = vec![Node { commit: 0, ..node }];
            steps.extend((node.term < term).then(|| voting(Some(row as u8))));
            for &candidate in candidates.iter().filter(|_| node.vote.is_none()) {
                steps.push(voting(None));
                steps.extend((node.rank() <= start[usize::from(candidate)].rank()).then(|| voting(Some(candidate))));
            }
            if let Some(leader) = leader.map(|row| start[usize::from(*row)]) {
                // Even the leader's own disk gets its entries in this way, so it can lag behind.
                let sent = leader.log.map(|entry| if entry == 0 { term } else { entry });
                let is_committed = |at: &usize| sent[*at] == term && is_majority(&|node| node.log[*at] == term);
                let known = (0..LENGTH).filter(is_committed).map(|at| at as u8 + 1).fold(leader.commit, u8::max);
                for (part, told) in (1..=LENGTH).flat_map(|part| (0..=known).map(move |told| (part, told))) {
                    let mut next = voting(node.vote);
                    if next.log[..part] != sent[..part] {
                        next.log = std::array::from_fn(|at| if at < part { sent[at] } else { 0 });
                    }
                    next.commit = node.commit.max(told.min(part as u8));
                    steps.push(next);
                }
            }
            for step in steps {
                let mut next = nodes;
                next[row] = step;
                open.extend(seen.insert(next).then_some(next));
            }
        }
    }
    seen
}

fn reachable<const N: usize>(terms: u8) -> Vec<[Node; N]> {
    let mut states = HashSet::from([[Node::default(); N]]);
    for term in 1..=terms {
        let mut outcomes = BTreeMap::new();
        for before in std::mem::take(&mut states) {
            let start = before.map(|node| node.in_term(0, None));
            for after in outcomes.entry(start).or_insert_with(|| within_term(start, term)).iter() {
                states.insert(std::array::from_fn(|row| match after[row] {
                    Node { term: 0, commit, .. } => Node { commit, ..before[row] },
                    node => node,
                }));
            }
        }
    }
    Vec::from_iter(BTreeSet::from_iter(states))
}

fn typed(nodes: &[Node]) -> GivenLogs {
    let mut typed = given(&Vec::from_iter(nodes.iter().map(Node::entries)));
    for (typed, node) in typed.nodes.iter_mut().zip(nodes) {
        (typed.term, typed.commit) = (Some(node.term), Some(node.commit.into()));
        (typed.vote, typed.has_not_voted) = (node.vote.map(usize::from), node.vote.is_none());
    }
    typed
}

/// Returns the nodes as a person might type them: with one slip, and without some values.
fn varied(nodes: &[Node], terms: u8, random: &mut ChaCha8Rng) -> GivenLogs {
    let mut nodes = nodes.to_vec();
    let (row, other) = (random.random_range(0..nodes.len()), random.random_range(0..nodes.len()));
    match random.random_range(0..5) {
        0 => nodes[row].term = random.random_range(0..=terms),
        1 => nodes[row].vote = Some(other as u8).filter(|vote| nodes[row].vote != Some(*vote)),
        2 => nodes[row].commit = random.random_range(0..=LENGTH as u8),
        3 => nodes[row].log = nodes[other].log,
        _ => {}
    }
    let (mut typed, omits) = (typed(&nodes), [0.0, 0.2, 0.6][random.random_range(0..3)]);
    for node in &mut typed.nodes {
        if random.random_bool(omits) {
            (node.vote, node.has_not_voted) = (None, false);
            node.term = node.term.filter(|_| random.random_bool(0.5));
        }
        node.commit = node.commit.filter(|_| !random.random_bool(omits));
        node.is_down = random.random_bool(0.2);
    }
    typed
}

fn fits(typed: &GivenNode, node: &Node) -> bool {
    typed.term.is_none_or(|term| term == node.term)
        && typed.commit.is_none_or(|commit| commit == usize::from(node.commit))
        && (typed.vote == node.vote.map(usize::from) || (typed.vote.is_none() && !typed.has_not_voted))
}

/// Asks about every `stride`th state that a run reaches, and about a variation of it.
fn compare<const N: usize>(terms: u8, stride: usize) {
    let (states, mut random) = (reachable::<N>(terms), ChaCha8Rng::seed_from_u64(0));
    let mut by_logs: BTreeMap<Vec<Log>, Vec<&[Node; N]>> = BTreeMap::new();
    for nodes in &states {
        by_logs.entry(nodes.iter().map(Node::entries).collect()).or_default().push(nodes);
    }
    let mut counts: BTreeMap<(bool, Option<bool>), usize> = BTreeMap::new();
    let sorted = states.iter().filter(|nodes| nodes.is_sorted_by_key(|node| (node.log, node.commit, node.term)));
    for (number, nodes) in sorted.step_by(stride).enumerate() {
        for typed in [typed(nodes), varied(nodes, terms, &mut random)] {
            let mut same_logs = by_logs.get(&crate::logs_in(&typed)).into_iter().flatten();
            let is_reached = same_logs.any(|nodes| typed.nodes.iter().zip(*nodes).all(|(it, node)| fits(it, node)));
            let report = report(&typed);
            *counts.entry((is_reached, report.can_occur)).or_default() += 1;
            match report.can_occur {
                Some(false) => assert!(!is_reached, "{typed}{}", report.why),
                Some(true) if number % 8 == 0 => assert_witnesses_replay(&report),
                Some(true) => assert_history_replays(&typed),
                None => {}
            }
            // A node without a given term may need a term beyond those of the model.
            if report.can_occur == Some(true) && typed.nodes.iter().all(|node| node.term.is_some()) {
                assert!(is_reached, "the model lacks a run to\n{typed}");
            }
        }
    }
    let undecided: usize = counts.iter().filter(|((_, it), _)| it.is_none()).map(|it| it.1).sum();
    println!("{N} nodes, {terms} terms, {} states; (reached, answer): {counts:?}", states.len());
    // Many of these have a leader that stands in the next term without a restart. The model allows that, and real nodes do not.
    assert!(undecided * 4 < counts.values().sum(), "{counts:?}");
}

#[test]
fn a_yes_has_a_run_to_all_that_was_typed_and_no_run_refutes_a_no() {
    compare::<2>(3, sweep::size(7, 1));
    compare::<3>(2, sweep::size(17, 1));
}

#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn the_answers_about_details_hold_with_more_terms_and_nodes() {
    compare::<3>(3, 41);
    compare::<4>(1, 1);
}
