//! Ends a node that cannot rely on its data any more, and says why.

use node::batch::Batch;
use node::disk::DiskError;
use node::protocol::FromNode;
use node::run_loop::RunLoop;
use raft_core::Instant;

use super::Process;
use crate::files::SYSTEM;
use crate::platform::ProcessPlatform;

impl Process<'_> {
    /// Returns the reason with which the process ends after a failure of its disk.
    pub(super) fn disk_failed(&self, error: &DiskError) -> String {
        self.died(format!(
            "its disk failed, so the node must start again and read its data: {}",
            error.message_for(SYSTEM)
        ))
    }

    /// Returns the reason with which the process ends after `what` has happened to its files.
    pub(super) fn data_changed(&self, what: &str, run_loop: RunLoop<ProcessPlatform>) -> String {
        // Closing a database writes to its files, which may be another copy now.
        std::mem::forget(run_loop.disk);
        let advice = if self.config.features.rejoin_as_learner {
            "Start it again: if it lacks data, it catches up before it votes"
        } else {
            "With rejoin_as_learner = false, a node without data votes at once, which can lose acknowledged operations. Set that key to true \
             before you start it again"
        };
        self.died(format!(
            "{what} while the node was running. Its next start would not find what it writes, so it acknowledges nothing more, and ends. \
             {advice}. Change no other node's data until it is ready"
        ))
    }

    /// Tells the page why the process ends. Returns this reason.
    pub(super) fn died(&self, message: String) -> String {
        // The process can outlive its node by some seconds, until its log is read. Clients and `/health` get the reason meanwhile.
        self.context.directory.waits.send_replace(Some(message.clone()));
        let died = FromNode::Died { message: message.clone() };
        self.post(Batch::of(Instant(0), died));
        message
    }
}
