//! Raises the limit of queues when a cluster first needs more.
//!
//! Earlier versions refuse the queue after [`FIRST_QUEUES_MAX`]. If a later version just created it, the two would answer the same log
//! differently. So an entry raises the limit, and all nodes do it at the same index.

use ftqueue::{Command, FIRST_QUEUES_MAX, Write};
use raft_core::{Input, Payload, Role};

use super::{Node, NodeOutbox};

impl Node {
    /// Reports whether the node must not raise the limit. See [`super::NodeInput::KeepQueueLimit`].
    pub fn keeps_queue_limit(&self) -> bool {
        self.keeps_queue_limit
    }

    /// Proposes to raise the limit, if `command` is the next to be proposed and could otherwise be refused.
    pub(super) fn raise_queue_limit_for(&mut self, command: &Command, out: &mut NodeOutbox) {
        if creates_queue(command) && !self.keeps_queue_limit && self.is_leader_at_limit() {
            let (ticket, command) = (self.requests.next_ticket(), Command::RaiseQueueLimit);
            self.step_core(Input::Propose { ticket, command }, out);
        }
    }

    /// Reports whether the node is the leader, and its log can reach the first limit without raising it.
    fn is_leader_at_limit(&self) -> bool {
        let view = self.view();
        let machine = view.machine.queues();
        if view.role != Role::Leader || machine.is_queue_limit_raised() {
            return false;
        }
        let unapplied = view.last_index().0.saturating_sub(view.last_applied.0) as usize;
        let mut queues = machine.queues().len();
        for entry in view.log.iter().rev().take(unapplied) {
            match &entry.payload {
                Payload::Command(Command::RaiseQueueLimit) => return false,
                Payload::Command(command) if creates_queue(command) => queues += 1,
                _ => {}
            }
        }
        queues >= FIRST_QUEUES_MAX
    }
}

fn creates_queue(command: &Command) -> bool {
    matches!(
        command,
        Command::Write {
            write: Write::CreateQueue { .. },
            ..
        }
    )
}
