//! Finds what a node knew to be committed before its crashes. The node forgets that, but the page keeps showing it.

use page_protocol::ShownNode;
use raft_core::{Instant, LogIndex, NodeId};

use super::Recording;
use crate::run::Run;

/// The most earlier boots that are examined.
const BOOTS_MAX: usize = 8;

impl Recording {
    /// Returns the last entry that a node knew to be committed before a crash, unless it has learned of a commit since.
    pub(super) fn committed_before_crash(&self, run: &Run, node: &ShownNode, at: Instant) -> Option<LogIndex> {
        let status = node.status.as_ref()?;
        if status.commit_index > status.snapshot_index || status.commit_index == status.last_index {
            return None;
        }
        let kept = |(then, index)| self.run_at(run, at).event_index.kept(node.id, index, then, at);
        let mut known = self.commits_before_crashes(run, node.id, at).map(kept);
        known.find(|index| *index > status.commit_index)
    }

    /// Returns the last boots of a node that have ended by an instant of a run, the latest first.
    ///
    /// Each has the instant of its last step, and the last entry that the node then knew to be committed, as far as its
    /// log has reached at each later start.
    pub fn commits_before_crashes<'a>(
        &'a self,
        run: &'a Run,
        id: NodeId,
        at: Instant,
    ) -> impl Iterator<Item = (Instant, LogIndex)> {
        let latest_first = self.lineage(run, at).flat_map(move |(run, until)| {
            let stretches = run.checked_run.tape.stretches(id).filter(|it| it.at() <= until);
            let stretches: Vec<_> = stretches.map(|it| (it, until)).collect();
            stretches.into_iter().rev()
        });
        let (mut kept, mut history, mut is_last_of_boot) = (LogIndex(u64::MAX), None, true);
        let boots = latest_first.map_while(move |(stretch, until)| {
            let is_last = std::mem::replace(&mut is_last_of_boot, stretch.is_first());
            let has_crash = is_last && stretch.stopped().is_some_and(|stopped| stopped <= until);
            if !has_crash && !stretch.is_first() {
                return Some(None);
            }
            let mut replay = stretch.replay()?;
            let (epoch, length) = (replay.node().epoch(), replay.node().view().last_index());
            if *history.get_or_insert(epoch) != epoch {
                return None;
            }
            let known = has_crash.then(|| {
                while replay.advance(until) {}
                let view = replay.node().view();
                (replay.node().now(), view.commit_index.min(view.durable_index).min(kept))
            });
            if stretch.is_first() {
                kept = kept.min(length);
            }
            Some(known)
        });
        boots.flatten().take(BOOTS_MAX)
    }
}
