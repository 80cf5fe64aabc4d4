//! How a node processes each input.

use ftqueue::Command;
use netem::LinkSettings;
use raft_core::{Edits, Input, Instant, Message, NodeId, Outcome, PENDING_REQUESTS_MAX};

use super::{Node, NodeInput, NodeOutbox, WriteId};
use crate::codec::{self, Envelope};
use crate::mark::Heading;
use crate::protocol::{
    AdminRequest, Arriving, DropReason, MessageAction, MessageId, NodeEvent, Reply, Request, RequestId,
};

impl Node {
    pub(super) fn set_link(&mut self, peer: NodeId, settings: LinkSettings) {
        if self.raft.accepts_sender(peer) {
            self.links.set(peer, settings, self.raft.config().seed);
        }
    }

    pub(super) fn edit_after_boot(&mut self, edits: Edits, out: &mut NodeOutbox) {
        self.raft.set_edits(edits);
        self.raft.edit_first_timeout(&mut self.core_outbox);
        self.drain_core_outbox(out);
    }

    pub(super) fn alter_message(&mut self, message: MessageId, action: MessageAction) {
        if !self.inbound.alter(self.now, message, action) {
            return;
        }
        let event = match action {
            MessageAction::Drop => {
                NodeEvent::Dropped { message: Some(message), from: message.from, why: DropReason::ByHand }
            }
            _ => NodeEvent::Altered { message, action },
        };
        self.report_builder.add(self.now, event);
    }

    /// Delivers the messages that are due, and then lets the core's timer expire. In the other order, a host that runs late would make the
    /// node start an election although its leader had sent a heartbeat in time.
    pub(super) fn tick(&mut self, out: &mut NodeOutbox) {
        if self.paused {
            return;
        }
        while self.inbound.next() <= self.now
            && let Some(due) = self.inbound.take_due(self.now)
        {
            if due.cut {
                self.drop_frame(Some(due.message), due.from, DropReason::Cut);
                continue;
            }
            self.deliver(due, out);
        }
        if self.raft.deadline() <= self.now {
            self.step_core(Input::Tick, out);
        }
    }

    /// Returns the instant at which a frame was sent, if that is after `now` and the node accepts the frame.
    pub(crate) fn sent_after(&self, now: Instant, from: NodeId, bytes: &[u8]) -> Option<Instant> {
        codec::sent_at(bytes).filter(|sent_at| *sent_at > now)?;
        self.check_frame(from, bytes).ok().map(|(_, envelope)| envelope.sent_at)
    }

    /// Decodes a frame from a peer, or returns why it must be dropped.
    #[inline]
    fn check_frame(&self, from: NodeId, bytes: &[u8]) -> Result<(Heading, Envelope), (Option<MessageId>, DropReason)> {
        if !self.raft.accepts_sender(from) {
            return Err((None, DropReason::NotAMember));
        }
        let (heading, unmarked) = codec::split_heading(bytes);
        let envelope =
            codec::decode_unmarked(unmarked).map_err(|error| (None, DropReason::BadFrame(error.to_string())))?;
        let message = envelope.message;
        if message.from != from {
            return Err((Some(message), DropReason::WrongSender { claimed: message.from }));
        }
        if envelope.epoch != self.epoch() && !self.accepts_any_epoch {
            return Err((Some(message), DropReason::OtherEpoch));
        }
        Ok((heading, envelope))
    }

    /// Checks a frame from a peer and queues its message until it is due.
    pub(super) fn receive_frame(&mut self, from: NodeId, bytes: &[u8]) {
        match self.check_frame(from, bytes) {
            Ok((heading, envelope)) => {
                let message = envelope.message;
                if let Err(reason) = self.inbound.push(heading, envelope, bytes.len()) {
                    self.drop_frame(Some(message), from, reason);
                }
            }
            Err((message, reason)) => {
                let is_bad = matches!(reason, DropReason::BadFrame(_));
                self.bad_frames = self.bad_frames.saturating_add(is_bad.into());
                self.drop_frame(message, from, reason);
            }
        }
    }

    pub(super) fn drop_frame(&mut self, message: Option<MessageId>, from: NodeId, why: DropReason) {
        self.report_builder.add(self.now, NodeEvent::Dropped { message, from, why });
    }

    pub(super) fn set_paused(&mut self, paused: bool, out: &mut NodeOutbox) {
        self.paused = paused;
        self.report_builder.mark_changed();
        if !paused {
            for input in std::mem::take(&mut self.deferred) {
                self.apply_input(self.now, input, out);
            }
        }
    }

    /// Returns the messages in flight to this node: received by the host, and not yet due.
    pub fn arriving(&self) -> impl Iterator<Item = Arriving> {
        self.inbound.waiting()
    }

    /// Returns the whole content of a message in flight to this node.
    pub fn arriving_message(&self, message: MessageId) -> Option<&Message<Command>> {
        self.inbound.content(message)
    }

    /// Returns the requests that the node has received and not answered, oldest first.
    pub fn open_requests(&self) -> impl Iterator<Item = (RequestId, &Request)> {
        let deferred = self.deferred.iter().filter_map(|input| match input {
            NodeInput::Request { request, body } => Some((*request, body)),
            _ => None,
        });
        self.requests.iter().chain(deferred)
    }

    /// Keeps a request until the node is no longer paused.
    pub(super) fn defer_request(&mut self, request: RequestId, body: Request, out: &mut NodeOutbox) {
        if self.deferred.len() < PENDING_REQUESTS_MAX {
            self.deferred.push(NodeInput::Request { request, body });
        } else {
            self.reply(request, Reply::Busy, out);
        }
    }

    pub(super) fn handle_request(&mut self, request: RequestId, body: Request, out: &mut NodeOutbox) {
        let ticket = self.requests.open(request, body.clone());
        if let Request::Admin(body) = body {
            let input = match AdminRequest::clone(&body) {
                AdminRequest::ChangeMembers(change) => Input::ChangeMembers { ticket, change: Box::new(change) },
                AdminRequest::TransferLeadership(to) => Input::TransferLeadership { ticket, to },
            };
            self.report_builder.add(self.now, NodeEvent::AdminRequested { request, body });
            return self.step_core(input, out);
        }
        self.report_builder.add(self.now, NodeEvent::Requested { request, operation: body.operation() });
        let input = match body.command() {
            Some(command) => {
                self.name_history(out);
                if self.awaits_name() {
                    self.requests.settle(ticket, Outcome::Busy, self.raft.view().machine.queues());
                    return self.reply(request, Reply::Busy, out);
                }
                self.raise_queue_limit_for(&command, out);
                Input::Propose { ticket, command }
            }
            None => Input::Read { ticket },
        };
        self.step_core(input, out);
    }

    pub(super) fn reply(&mut self, request: RequestId, reply: Reply, out: &mut NodeOutbox) {
        self.report_builder.add(self.now, NodeEvent::Replied { request, reply });
        out.replies.push((request, reply));
    }

    /// Reports the last durable write to the core. This includes all writes before it.
    pub(super) fn handle_synced(&mut self, write: WriteId, wall_us: u64, out: &mut NodeOutbox) {
        let mut persisted = None;
        let mut end = self.synced_bytes;
        while let Some(done) = self.writes.pop_front_if(|pending| pending.id <= write) {
            persisted = done.persist.or(persisted);
            if done.generation == self.writer.generation() {
                end = done.end;
            }
        }
        if end > self.synced_bytes {
            self.report_builder.add(self.now, NodeEvent::Synced { bytes: end - self.synced_bytes, wall_us });
            self.synced_bytes = end;
            self.writer.acknowledge(end, &mut out.disk);
        }
        if let Some(id) = persisted {
            self.step_core(Input::Persisted(id), out);
        }
    }
}
