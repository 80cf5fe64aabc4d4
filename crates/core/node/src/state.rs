//! Converts the state of a node to the forms that the page shows and saves.

use ftqueue::{Command, QueueId, QueueView};
use raft_core::{Entry, HardState, Instant, LogIndex, NodeId, Payload, View};

use crate::protocol::{
    DescribedEntry, Description, DurableState, ITEMS_SHOWN_MAX, LogPatch, QUEUES_SHOWN_MAX, QueueSummary,
    QueuesSummary, Status,
};
use crate::replica::Replica;

/// Returns the state in a form that is small enough to send often.
pub(crate) fn status(view: &View<'_, Replica>, paused: bool, disk_bytes: u64, bad_frames: u64) -> Status {
    Status {
        role: view.role,
        term: view.term,
        voted_for: view.voted_for,
        leader: view.leader,
        snapshot_index: view.snapshot_index(),
        last_index: view.last_index(),
        durable_index: view.durable_index,
        durable_hard_state: HardState { voted_for: durable_vote(view), ..view.durable_hard_state },
        commit_index: view.commit_index,
        last_applied: view.last_applied,
        deadline: view.deadline,
        timeout: view.timeout,
        votes: view.votes.to_vec(),
        progress: view.progress.to_vec(),
        paused,
        sessions: sessions(view),
        disk_bytes,
        bad_frames,
        configuration: view.configuration.clone(),
        configuration_index: view.configuration_index,
        is_rejoining: view.is_rejoining,
        stretch_tenths: view.stretch_tenths,
        transfer_to: view.transfer_to,
    }
}

/// Returns the queues, shortened for display.
pub(crate) fn queues_summary(view: &View<'_, Replica>) -> QueuesSummary {
    let machine = view.machine.queues();
    let count = machine.queues().len() as u64;
    let later = later_queues(view, count).into_iter().filter_map(|qid| machine.queue(qid));
    let shown = machine.queues().take(QUEUES_SHOWN_MAX).chain(later);
    QueuesSummary { count, queues: shown.map(|queue| queue_summary(queue, ITEMS_SHOWN_MAX)).collect() }
}

/// Returns, in ascending order, the queues after the first ones that a person is likely to look for: the newest, and
/// those that the last applied entries write to.
fn later_queues(view: &View<'_, Replica>, count: u64) -> Vec<QueueId> {
    const NEWEST: usize = 4;
    const LATER_MAX: usize = 12;
    /// Bounds the work for each report.
    const ENTRIES_MAX: usize = 256;
    let ids = QUEUES_SHOWN_MAX as u64 + 1..=count;
    let mut later: Vec<QueueId> = Vec::new();
    if ids.is_empty() {
        return later;
    }
    let applied = view.last_applied.0.saturating_sub(view.snapshot_index().0) as usize;
    let entries = view.log[..applied.min(view.log.len())].iter().rev().take(ENTRIES_MAX);
    let written = entries.filter_map(|entry| match &entry.payload {
        Payload::Command(Command::Write { write, .. }) => write.qid(),
        _ => None,
    });
    for qid in ids.clone().rev().take(NEWEST).map(QueueId).chain(written) {
        if later.len() < LATER_MAX
            && ids.contains(&qid.0)
            && let Err(position) = later.binary_search(&qid)
        {
            later.insert(position, qid);
        }
    }
    later
}

/// Returns the log from `from` on.
pub(crate) fn log_patch(view: &View<'_, Replica>, from: LogIndex) -> LogPatch {
    let from = from.max(view.snapshot_index().next());
    let kept = from.0 - view.snapshot_index().0 - 1;
    let kept = usize::try_from(kept).unwrap_or(usize::MAX).min(view.log.len());
    LogPatch { from, entries: view.log[kept..].to_vec() }
}

/// Returns the complete state.
pub(crate) fn describe(view: &View<'_, Replica>, now: Instant, disk_bytes: u64) -> Description {
    let entries = view.log.iter().zip(view.snapshot_index().0 + 1..);
    Description {
        node: view.id,
        at_us: now,
        configuration: view.configuration.clone(),
        configuration_index: view.configuration_index,
        is_rejoining: view.is_rejoining,
        role: view.role,
        term: view.term,
        voted_for: view.voted_for,
        leader: view.leader,
        commit_index: view.commit_index,
        last_applied: view.last_applied,
        durable: DurableState {
            term: view.durable_hard_state.term,
            voted_for: durable_vote(view),
            last_index: view.durable_index,
            disk_bytes,
        },
        followers: view.progress.to_vec(),
        sessions: sessions(view),
        queues: view.machine.queues().queues().map(|queue| queue_summary(queue, usize::MAX)).collect(),
        snapshot_index: view.snapshot_index(),
        log: entries.map(|(entry, index)| describe_entry(LogIndex(index), entry, view.commit_index)).collect(),
    }
}

/// Returns the vote on the disk. The mark of a node that rejoins is no vote.
fn durable_vote(view: &View<'_, Replica>) -> Option<NodeId> {
    view.durable_hard_state.voted_for.filter(|vote| *vote != NodeId::NOBODY)
}

fn sessions(view: &View<'_, Replica>) -> u32 {
    u32::try_from(view.machine.queues().session_count()).unwrap_or(u32::MAX)
}

fn queue_summary(queue: QueueView<'_>, items_max: usize) -> QueueSummary {
    QueueSummary {
        label: queue.label,
        qid: queue.qid,
        size: queue.items.len() as u64,
        items: queue.items.iter().take(items_max).copied().collect(),
    }
}

fn describe_entry(index: LogIndex, entry: &Entry<Command>, commit_index: LogIndex) -> DescribedEntry {
    let (command, session, sequence) = match &entry.payload {
        Payload::NoOp => ("no-op".to_owned(), None, None),
        Payload::Configuration(configuration) => (configuration.to_string(), None, None),
        Payload::Command(Command::OpenSession { .. } | Command::OpenKeyedSession { .. }) => {
            ("open_session".to_owned(), None, None)
        }
        Payload::Command(
            command @ (Command::RaiseQueueLimit | Command::NameHistory { .. } | Command::AdmitDisk { .. }),
        ) => (command.to_string(), None, None),
        Payload::Command(Command::Write { session, sequence, write }) => {
            (write.to_string(), Some(session.to_string()), Some(*sequence))
        }
    };
    DescribedEntry { index, term: entry.term, command, session, sequence, committed: index <= commit_index }
}
