//! Raises the limit of queues when a cluster first needs more.
//!
//! Stored logs can contain a request that was refused because it exceeded [`FIRST_QUEUES_MAX`], and a node that applies
//! such a log again must give the same answer. So an entry raises the limit, and all nodes do it at the same index.

use ftqueue::{Command, FIRST_QUEUES_MAX, FtQueue, Label, QueueError, Read, Write};
use raft_core::{Input, Payload, Role};

use super::{Node, NodeOutbox};

impl Node {
    /// Reports whether the node must not raise the limit. See [`super::NodeInput::KeepQueueLimit`].
    pub fn keeps_queue_limit(&self) -> bool {
        self.keeps_queue_limit
    }

    /// Proposes to raise the limit, if `command` is the next to be proposed and could otherwise be refused for the limit.
    pub(super) fn raise_queue_limit_for(&mut self, command: &Command, out: &mut NodeOutbox) {
        if !self.keeps_queue_limit && self.needs_raised_limit(command) {
            let (ticket, command) = (self.requests.next_ticket(), Command::RaiseQueueLimit);
            self.step_core(Input::Propose { ticket, command }, out);
        }
    }

    /// Reports whether the node is the leader, and its log followed by `command` can exceed the first limit without raising it.
    fn needs_raised_limit(&self, command: &Command) -> bool {
        let Some(label) = new_label(self.queues(), command) else {
            return false;
        };
        let (view, machine) = (self.view(), self.queues());
        let unapplied = view.last_index().0.saturating_sub(view.last_applied.0) as usize;
        let room = FIRST_QUEUES_MAX.saturating_sub(machine.queues().len());
        if view.role != Role::Leader || machine.is_queue_limit_raised() || unapplied < room {
            return false;
        }
        // A set or a sort would add a kilobyte to what every visitor loads, and this runs only near the limit.
        let mut labels = vec![label];
        for entry in view.log.iter().rev().take(unapplied) {
            match &entry.payload {
                Payload::Command(Command::RaiseQueueLimit) => return false,
                Payload::Command(command) => {
                    if let Some(label) = new_label(machine, command).filter(|label| !labels.contains(label)) {
                        labels.push(label);
                    }
                }
                _ => {}
            }
        }
        labels.len() > room
    }
}

/// Returns the label of the queue that a command creates, if the machine would accept this label.
fn new_label(machine: &FtQueue, command: &Command) -> Option<Label> {
    match *command {
        Command::Write { write: Write::CreateQueue { label }, .. } => {
            (machine.read(&Read::GetQid { label }) == Err(QueueError::NoSuchLabel)).then_some(label)
        }
        _ => None,
    }
}
