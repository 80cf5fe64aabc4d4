//! Makes up clusters, for the tests of this crate and of the page.

use node::protocol::Status;
use raft_core::{Configuration, Duration, HardState, Instant, LogIndex, NodeId, Role, Term};

use super::{Cluster, RunState};

/// Returns a cluster of running nodes, each with its role and term.
pub fn example(nodes: &[(Role, u64)]) -> Cluster {
    let mut cluster = Cluster::new((1..=nodes.len() as u8).map(NodeId));
    let configuration = cluster.configuration().clone();
    for (id, (role, term)) in (1..).map(NodeId).zip(nodes) {
        cluster.set(id, |node| {
            node.power = RunState::On;
            node.status = Some(Status { configuration: configuration.clone(), ..status(*role, *term, 0, 0) });
        });
    }
    cluster
}

/// Returns the status of one of three voters.
pub(super) fn status(role: Role, term: u64, log: u64, commit: u64) -> Status {
    Status {
        role,
        term: Term(term),
        voted_for: None,
        leader: None,
        snapshot_index: LogIndex(0),
        last_index: LogIndex(log),
        durable_index: LogIndex(log),
        durable_hard_state: HardState::default(),
        commit_index: LogIndex(commit),
        last_applied: LogIndex(commit),
        deadline: Instant::NEVER,
        timeout: Duration(0),
        votes: Vec::new(),
        progress: Vec::new(),
        paused: false,
        sessions: 0,
        disk_bytes: 0,
        configuration: Configuration::of_voters(&[1, 2, 3].map(NodeId)),
        configuration_index: LogIndex(0),
        is_rejoining: false,
        stretch_tenths: 10,
        transfer_to: None,
        bad_frames: 0,
    }
}
