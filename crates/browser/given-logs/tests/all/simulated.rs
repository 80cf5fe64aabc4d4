//! Holds the answers against runs of the simulator.

use given_logs::report;
use page_protocol::{GIVEN_ENTRIES_MAX, GIVEN_TERM_MAX, GivenLogs, GivenNode};
use raft_core::{Features, Instant};
use sim::{FaultSpec, Histories, Scenario, ScenarioOptions, World};

use crate::{Log, assert_witnesses_replay, logs_in, safe_lengths};

/// Returns a run of basic Raft under all faults that keep the members and the data on their disks.
fn scenario(seed: u64) -> Scenario {
    let options = ScenarioOptions {
        nodes: Some(3 + (seed % 5) as u8),
        seconds: Some(20),
        rate: Some(1),
        features: Some(Features::NONE),
        ..ScenarioOptions::default()
    };
    let mut scenario = Scenario::drawn(seed, options);
    let settings = &mut scenario.settings;
    (settings.compact_after, settings.spares, settings.histories) = (u64::MAX, 0, Histories::One);
    scenario.faults.retain(|fault| {
        !matches!(fault.what, FaultSpec::GoBack { .. } | FaultSpec::Rejoin { .. } | FaultSpec::NewIdentity { .. })
    });
    scenario
}

/// Returns the nodes as a person would type them, if all of them run.
fn typed(world: &World<'_>) -> Option<GivenLogs> {
    let typed = world.nodes().map(|node| node.view()).map(|view| {
        Some(GivenNode {
            name: view.id.to_string(),
            log: view.log.iter().map(|entry| entry.term.0 as u8).collect(),
            term: Some(u8::try_from(view.term.0).ok().filter(|term| *term <= GIVEN_TERM_MAX)?),
            vote: view.voted_for.map(|id| usize::from(id.0) - 1),
            has_not_voted: view.voted_for.is_none(),
            commit: Some(view.commit_index.0 as usize),
            is_down: false,
        })
    });
    let nodes: Vec<GivenNode> = typed.flatten().filter(|node| node.log.len() <= GIVEN_ENTRIES_MAX).collect();
    (nodes.len() == usize::from(world.settings().nodes)).then_some(GivenLogs { nodes })
}

#[test]
fn simulated_logs_are_possible_and_their_committed_entries_are_safe() {
    let (mut states, mut conflicts) = (0, 0);
    for seed in 0..sweep::size(10, 300) {
        let scenario = scenario(seed);
        let mut world = World::new(&scenario).unwrap();
        let (mut last, mut safe) = (None, Log::new());
        while world.step(Instant(scenario.settings.duration.0)).unwrap() {
            let Some(given) = typed(&world).filter(|given| last.as_ref() != Some(given)) else {
                continue;
            };
            let (report, logs) = (report(&given), logs_in(&given));
            assert_eq!(report.can_occur, Some(true), "seed {seed}:\n{given}{}", report.why);
            for (node, length) in given.nodes.iter().zip(safe_lengths(&report)) {
                assert!(node.commit <= Some(length), "seed {seed}:\n{given}");
            }
            // The answers are about disks. A crash can still take an entry that is only in memory.
            if world.nodes().all(|node| node.awaited().is_none()) {
                let (length, log) = safe_lengths(&report).into_iter().zip(&logs).max().unwrap();
                assert!(log[..length].starts_with(&safe), "seed {seed}: {safe:?}, then\n{given}");
                safe = log[..length].to_vec();
            }
            let has_conflict = logs.iter().any(|log| !log.starts_with(&logs[0]) && !logs[0].starts_with(log));
            (states, conflicts) = (states + 1, conflicts + usize::from(has_conflict));
            if has_conflict && conflicts % 10 == 0 {
                assert_witnesses_replay(&report);
            }
            last = Some(given);
        }
    }
    assert!(
        states > sweep::size(200, 10_000) && conflicts > sweep::size(0, 100),
        "{states} states, {conflicts} with conflicts"
    );
}
