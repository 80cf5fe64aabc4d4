//! Saves the data of a node before a leader overwrites entries that the node knows to be committed.
//!
//! Raft allows that only if a disk has forgotten what it had acknowledged. For example, Nodes 1 and 2 commit entry 9,
//! Node 1 stops, and the machine of Node 2 is reset to yesterday's snapshot. Nodes 2 and 3 now elect a leader without
//! entry 9. When Node 1 returns, its commit index is 0 again, so its core drops the entry like any other conflict.
//! Only its state file still says that the entry was committed, and its disk has the last copy.
//!
//! Node 2 has also forgotten its vote, so the new leader can have the same term as the old one. The core compares only
//! terms, and would then keep its own entry 9 in the place of the leader's. So this module compares the contents, too.

use std::path::Path;

use node::guards::StoredCopy;
use node::protocol::{NodeEvent, Report};
use node::put_back::{EntryId, Lack, Promise};
use node::{Node, codec};
use raft_core::{Event, IgnoreReason, LogIndex, Message, NodeId};

use crate::config::StorageKind;
use crate::connections::ConnectionContext;
use crate::files::Files;
use crate::store::Store;

const DOES_NOT_FOLLOW: &str =
    "this node does not follow its leader, which lacks committed entries. Restart it to make it follow";

/// Watches the log of a node. Call [`CommitGuard::check`] in each turn, before the writes reach the disk.
pub(super) struct CommitGuard {
    /// The last entry that the node knew to be committed before it started, until the data is saved.
    committed: Option<EntryId>,
    /// Whether the core has ignored a leader that contradicts the commits of this boot.
    has_ignored_leader: bool,
    /// The peer that has just sent other contents for a committed entry, with the same term.
    rival: Option<NodeId>,
}

impl CommitGuard {
    /// Starts at the boot of the node.
    pub(super) fn start(context: &ConnectionContext, node: &Node, promise: &Promise) -> CommitGuard {
        let store = Store::of(&context.config);
        if let Some(saved) = store.saved_by(context.me).last() {
            context.lost_commits.send_replace(Some(warning(saved)));
        }
        let data = StoredCopy::of(&node.view());
        let promised = promise.committed;
        let index = if promised.index > LogIndex::ZERO && promised.is_in(data) && promise.lack != Some(Lack::History) {
            promised.index
        } else {
            store.last_applied(context.me).min(data.last_entry().1)
        };
        CommitGuard {
            committed: data.term_at(index).map(|term| EntryId { index, term }),
            has_ignored_leader: false,
            rival: None,
        }
    }

    /// Compares a frame of the next turn with the committed entries, until a leader has confirmed these.
    pub(super) fn inspect(&mut self, node: &Node, peer: NodeId, frame: &[u8]) {
        let view = node.view();
        if let Some(committed) = self.committed
            && view.commit_index < committed.index
            && let Ok(envelope) = codec::decode_envelope(frame)
            && let Message::AppendEntries(append) = envelope.frame
        {
            let indexes = (append.prev_log_index.0..committed.index.0).map(|previous| LogIndex(previous + 1));
            let mut pairs =
                indexes.zip(&append.entries).filter_map(|(index, theirs)| Some((view.entry(index)?, theirs)));
            if pairs.any(|(ours, theirs)| ours.term == theirs.term && ours != theirs) {
                self.rival = Some(peer);
            }
        }
    }

    /// Reports whether the node has begun to follow a leader whose entries only look like its own.
    pub(super) fn follows_rival(&mut self, node: &Node) -> bool {
        self.rival.take().is_some_and(|rival| node.view().leader == Some(rival))
    }

    /// Saves the data on the disk if the log in memory has just lost a committed entry.
    ///
    /// # Errors
    /// The data cannot be saved. The node must then end without another write.
    pub(super) fn check(&mut self, context: &ConnectionContext, node: &Node) -> Result<(), String> {
        let data = StoredCopy::of(&node.view());
        if self.committed.take_if(|committed| !committed.is_in(data)).is_some() {
            warn(context, save(context)?);
        }
        Ok(())
    }

    /// Saves the data if a report shows that the core ignores its leader. A snapshot could still replace the log.
    ///
    /// # Errors
    /// As for [`CommitGuard::check`].
    pub(super) fn follow(&mut self, context: &ConnectionContext, report: &Report) -> Result<(), String> {
        if self.has_ignored_leader || !report.events.iter().any(|(_, event)| ignores_leader(event)) {
            return Ok(());
        }
        self.has_ignored_leader = true;
        let text = match context.config.storage {
            StorageKind::Memory => DOES_NOT_FOLLOW.to_owned(),
            _ => format!("{DOES_NOT_FOLLOW}; {}", save(context)?),
        };
        warn(context, text);
        Ok(())
    }
}

fn ignores_leader(event: &NodeEvent) -> bool {
    matches!(event, NodeEvent::Raft(Event::Ignored { reason: IgnoreReason::ContradictsCommitted { .. }, .. }))
}

/// Saves the data of a node that must end, and then removes it. Returns why the node ends.
pub(super) fn start_over(context: &ConnectionContext) -> String {
    let removed = save(context).and_then(|warning| {
        let files = Files::REAL;
        files.remove(&files.set_aside(&context.config.folder_of(context.me))?)?;
        Ok(format!("its log differs from that of its leader, so it has to catch up. Start it again; {warning}"))
    });
    removed.unwrap_or_else(|why| why)
}

/// Saves the data of the node. Returns the warning for the operator.
fn save(context: &ConnectionContext) -> Result<String, String> {
    match Store::of(&context.config).save_before_overwrite(context.me) {
        Ok(saved) => Ok(warning(&saved)),
        Err(why) => Err(format!(
            "its leader lacks committed entries, and this node cannot save them: {why}. It ends without changing its \
             data. Remove the cause, and start it again"
        )),
    }
}

fn warning(saved: &Path) -> String {
    format!(
        "this node has set its data aside in {}, because a leader lacked committed entries. The cluster has lost \
         acknowledged operations, probably because the disk of another node was reset to an earlier state. Stop all \
         nodes and run `ftq store recover --dry-run` to see both logs. To end this warning, move that folder away and \
         restart the node",
        saved.display()
    )
}

fn warn(context: &ConnectionContext, text: String) {
    tracing::error!("{text}");
    context.lost_commits.send_replace(Some(text));
}
