//! Words the start of a node and its events for the log on standard error.

use std::net::SocketAddr;
use std::time::Instant;

use node::protocol::{NodeEvent, Recovery, Report};
use raft_core::{Event, LeadershipEvent, LogIndex, MembershipEvent, NodeId, RejoinEnd, Term};

use super::roles::Roles;
use crate::activity::{activity_file, state_file};
use crate::config::{ClusterConfig, Member, StorageKind};
use crate::term_name;

/// What a node says that enters a cluster in memory during or after a recovery.
const RECOVERED_IN_MEMORY: &str = "This cluster has recovered by itself, because a majority had lost its logs in memory. Operations that \
    only these logs had are lost";
/// What a node says that has joined, has started late, or had lost its data. It cannot always tell these apart.
const CAUGHT_UP: &str = "this node has caught up, and may vote";

/// Logs what a node has found on its disk.
pub(super) fn has_read(id: NodeId, recovery: &Recovery) {
    let (term, ms) = (recovery.hard_state.term, recovery.wall_ms.round());
    match recovery.last_index {
        LogIndex::ZERO if term == Term(0) => tracing::info!("{id} starts without data"),
        LogIndex::ZERO => tracing::info!("{id} starts in {}, and its log is empty", term_name(term)),
        last => tracing::info!(
            "{id} starts in {}, and its log ends with entry {last}. It has read {} bytes in {ms} ms",
            term_name(term),
            recovery.bytes
        ),
    }
    if recovery.dropped_bytes > 0 {
        tracing::info!(
            "{id} has dropped {} bytes of a write that was interrupted, and never acknowledged",
            recovery.dropped_bytes
        );
    }
}

/// Logs that a node listens on this address, and where a person can watch it.
pub(super) fn runs(config: &ClusterConfig, me: &Member, address: SocketAddr) {
    let url = match &config.own_port {
        // A certificate is valid only for the name.
        _ if config.tls.is_some() => format!("https://{}", me.address()),
        Some((_, local)) => format!("http://{local}"),
        None => format!("http://{address}"),
    };
    tracing::info!(%address, "{} runs", me.id);
    tracing::info!("its state is in {} and at {url}/health/state", state_file(&config.folder, me.id).display());
    tracing::info!("its events are in {}", activity_file(&config.folder, me.id).display());
}

/// Logs the events that an operator should see. Call [`EventLog::log`] with each report.
pub(super) struct EventLog {
    roles: Roles,
    storage: StorageKind,
}

impl EventLog {
    pub(super) fn new(storage: StorageKind) -> EventLog {
        EventLog { roles: Roles::default(), storage }
    }

    /// Logs the events of a report, in their order.
    pub(super) fn log(&mut self, report: &Report) {
        let now = Instant::now();
        let majority = report.status.configuration.voters().count() / 2 + 1;
        for (_, event) in &report.events {
            let NodeEvent::Raft(event) = event else { continue };
            if let Some(line) = self.roles.follow(event, majority, now) {
                tracing::info!("{line}");
            }
            self.log_other(event, report.status.term);
        }
        // A report of a busy node can lack events.
        let status = &report.status;
        if let Some(line) = self.roles.catch_up(status.role, status.term, status.leader, now) {
            tracing::info!("{line}");
        }
    }

    fn log_other(&self, event: &Event, term: Term) {
        match event {
            // Each node of a new cluster starts to rejoin, although it has lost nothing.
            Event::Membership(MembershipEvent::StayedOut | MembershipEvent::RejoinStarted) => {}
            // The process has said why the node goes on.
            Event::Membership(MembershipEvent::RejoinWithoutLeader) => {}
            // The sentences of the core speak of lost disks. They know neither late founders, nor --new, nor a recovery in memory.
            Event::Membership(MembershipEvent::RejoinEnded(end)) => match end {
                RejoinEnd::NewCluster => {
                    tracing::info!(
                        "enough founders answer, and none of them has data, so this node may vote in a new cluster"
                    )
                }
                RejoinEnd::Unsupported => tracing::info!("this node may vote without catching up"),
                RejoinEnd::CaughtUp if self.storage == StorageKind::Memory && term.epoch() > 0 => {
                    tracing::warn!("{CAUGHT_UP}. {RECOVERED_IN_MEMORY}")
                }
                RejoinEnd::CaughtUp => tracing::info!("{CAUGHT_UP}"),
            },
            Event::Membership(MembershipEvent::RejoinAdmitted { node, index }) => {
                tracing::info!("{node} catches up. It counts for a majority as soon as it has entry {index}")
            }
            Event::Membership(_)
            | Event::Leadership(LeadershipEvent::TransferStarted { .. } | LeadershipEvent::TransferFailed(_)) => {
                tracing::info!("{event}")
            }
            Event::SnapshotTooLarge { .. } => tracing::warn!("{event}"),
            // The debug file has the smaller factors, which any busy moment causes.
            Event::Leadership(LeadershipEvent::TimeoutsStretched { tenths: 30.., cause: Some(_) }) => {
                tracing::info!("{event}")
            }
            _ => {}
        }
    }
}
