//! The integration tests of this crate, in one program: each further program would be linked with all dependencies again.

mod all_details;
mod all_runs;
mod exams;
mod simulated;
mod typing;

use given_logs::{Ending, Witness, witness};
use page_protocol::{Fate, GivenLogs, GivenNode, LogCell, LogsReport};
use raft_core::{Instant, NodeId};
use sim::{Move, Scenario, run_up_to};

type Log = Vec<u8>;

fn given(logs: &[Log]) -> GivenLogs {
    let node = |(row, log): (usize, &Log)| GivenNode {
        name: format!("S{}", row + 1),
        log: log.clone(),
        ..GivenNode::default()
    };
    GivenLogs { nodes: logs.iter().enumerate().map(node).collect() }
}

fn logs_in(given: &GivenLogs) -> Vec<Log> {
    given.nodes.iter().map(|node| node.log.clone()).collect()
}

/// Returns the number of safe entries in each log.
fn safe_lengths(report: &LogsReport) -> Vec<usize> {
    let safe = |fates: &Vec<Fate>| fates.iter().filter(|fate| **fate == Fate::Safe).count();
    report.fates.iter().map(safe).collect()
}

/// Saves a run, replays the file up to an instant with all checkers, and returns the nodes. It has `None` for a node that is down.
fn nodes_at(scenario: &Scenario, at: Instant) -> Vec<Option<GivenNode>> {
    let saved = sim::file::read(&sim::file::write(scenario).unwrap()).unwrap();
    let (world, outcome) = run_up_to(&saved, at, |_| true);
    assert_eq!((outcome.violation, outcome.wrong_step), (None, None));
    let mut nodes = vec![None; scenario.settings.nodes.into()];
    for view in world.nodes().map(|node| node.view()) {
        nodes[usize::from(view.id.0) - 1] = Some(GivenNode {
            log: view.log.iter().map(|entry| entry.term.0 as u8).collect(),
            term: Some(view.term.0 as u8),
            vote: view.voted_for.map(|id| usize::from(id.0) - 1),
            has_not_voted: view.voted_for.is_none(),
            commit: Some(view.commit_index.0 as usize),
            ..GivenNode::default()
        });
    }
    nodes
}

/// Returns a run, after checking that it passes through all that was typed.
fn checked_run(given: &GivenLogs, ending: Ending) -> Witness {
    let run = witness(given, ending).unwrap_or_else(|why| panic!("{given}{ending:?}: {why}"));
    let nodes = nodes_at(&run.scenario, run.reached);
    for (row, (typed, node)) in given.nodes.iter().zip(nodes).enumerate() {
        assert_eq!(typed.is_down, node.is_none(), "{given}");
        let node = node.unwrap_or_else(|| {
            let crash = Move::Crash(NodeId(row as u8 + 1));
            let (at, _) = run.scenario.moves.iter().find(|it| it.1 == crash).unwrap();
            nodes_at(&run.scenario, Instant(at.0 - 1)).remove(row).unwrap()
        });
        let has_vote = typed.vote.is_some() || typed.has_not_voted;
        let expected = GivenNode {
            log: typed.log.clone(),
            term: if has_vote { Some(typed.current_term()) } else { typed.term.or(node.term) },
            vote: if has_vote { typed.vote } else { node.vote },
            commit: typed.commit.or(node.commit),
            ..node.clone()
        };
        assert_eq!(node, expected, "{given}");
    }
    run
}

fn assert_history_replays(given: &GivenLogs) {
    let run = checked_run(given, Ending::AtLogs);
    assert_eq!(nodes_at(&run.scenario, run.end), nodes_at(&run.scenario, run.reached));
}

/// Checks the run to the logs. For each log, it checks the run that overwrites its first entry that is not safe, and the run that commits its
/// last open entry.
fn assert_witnesses_replay(report: &LogsReport) {
    let (given, logs) = (&report.given, logs_in(&report.given));
    let end_of = |ending| {
        let run = checked_run(given, ending);
        nodes_at(&run.scenario, run.end).into_iter().map(Option::unwrap)
    };
    assert_history_replays(given);
    for (row, safe) in safe_lengths(report).into_iter().enumerate() {
        let is_new = |index: usize| !logs[..row].iter().any(|log| log.starts_with(&logs[row][..index]));
        if safe < logs[row].len() && is_new(safe + 1) {
            let mut after = end_of(Ending::Overwrites(LogCell { row, index: safe + 1 }));
            assert!(after.all(|node| node.log.get(safe) != Some(&logs[row][safe])), "{given}");
        }
        let open = report.fates[row].iter().rposition(|fate| matches!(fate, Fate::Open { .. }));
        if let Some(index) = open.map(|at| at + 1).filter(|index| is_new(*index)) {
            let has_committed =
                |node: GivenNode| node.log.starts_with(&logs[row][..index]) && node.commit >= Some(index);
            assert!(end_of(Ending::Commits(LogCell { row, index })).all(has_committed), "{given}");
        }
    }
}
