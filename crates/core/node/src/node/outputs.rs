//! Turns the output of the core into bytes for the disk, frames for peers and replies to clients.

use ftqueue::Command;
use netem::Fate;
use raft_core::{Event, HardState, Input, Instant, Message, NodeId, Persist, PersistId, Snapshot};

use super::{Node, NodeOutbox, PendingWrite, WriteId};
use crate::codec::{self, Envelope};
use crate::identity;
use crate::mark::Heading;
use crate::protocol::{MessageId, MessageSummary, NodeEvent};

impl Node {
    /// Gives the core an input and processes its output.
    pub(super) fn step_core(&mut self, input: Input<Command>, out: &mut NodeOutbox) {
        self.raft.take(self.now, input, &mut self.core_outbox);
        self.drain_core_outbox(out);
    }

    /// Moves the output of the core to `out`, encoded for the host. Most steps have only one or two kinds of output.
    pub(super) fn drain_core_outbox(&mut self, out: &mut NodeOutbox) {
        if !self.core_outbox.events.is_empty() {
            self.report_events(out);
        }
        if !self.core_outbox.persist.is_empty() {
            self.encode_writes(out);
        }
        if !self.core_outbox.messages.is_empty() {
            self.send_messages(out);
        }
        if !self.core_outbox.outcomes.is_empty() {
            self.answer_requests(out);
        }
    }

    fn report_events(&mut self, out: &mut NodeOutbox) {
        for event in self.core_outbox.events.drain(..) {
            if let Event::BecameLeader { term, .. } = event {
                out.leading = Some(term);
            }
            self.report_builder.add(self.now, NodeEvent::Raft(event));
        }
    }

    fn encode_writes(&mut self, out: &mut NodeOutbox) {
        let mut persists = std::mem::take(&mut self.core_outbox.persist);
        for persist in persists.drain(..) {
            if let Some(snapshot) = &persist.snapshot {
                self.start_new_file(snapshot, &persist, out);
                continue;
            }
            if let (true, Some(hard_state)) = (self.splits_hard_state, persist.hard_state) {
                let term = self.raft.view().durable_hard_state.term;
                let vote_alone = HardState { term, ..hard_state };
                self.writer.batch(Some(vote_alone), None, &[], &mut out.disk);
            }
            self.writer.batch(persist.hard_state, persist.truncate_from, &persist.append, &mut out.disk);
            self.request_sync(Some(persist.id), out);
        }
        self.core_outbox.persist = persists;
    }

    fn send_messages(&mut self, out: &mut NodeOutbox) {
        let mut messages = std::mem::take(&mut self.core_outbox.messages);
        for (to, message) in messages.drain(..) {
            self.send(to, message, out);
        }
        self.core_outbox.messages = messages;
    }

    fn answer_requests(&mut self, out: &mut NodeOutbox) {
        let mut outcomes = std::mem::take(&mut self.core_outbox.outcomes);
        for (ticket, outcome) in outcomes.drain(..) {
            if let Some((request, reply)) = self.requests.settle(ticket, outcome, self.raft.view().machine.queues()) {
                self.reply(request, reply, out);
            }
        }
        self.core_outbox.outcomes = outcomes;
    }

    /// Starts the other file with a snapshot and everything after it. Bytes that `out` has for the old file are no longer needed: the core
    /// has requested all of them again.
    pub(super) fn start_new_file(&mut self, snapshot: &Snapshot, persist: &Persist<Command>, out: &mut NodeOutbox) {
        out.disk.clear();
        // A second switch would lead back to the old file.
        debug_assert!(!out.switch_disk, "the core waits until a snapshot is written before it asks for another");
        out.switch_disk = true;
        let hard_state = persist.hard_state.unwrap_or_default();
        self.writer.start_new_file(snapshot, hard_state, &persist.append, &mut out.disk);
        self.synced_bytes = 0;
        self.request_sync(Some(persist.id), out);
    }

    pub(super) fn request_sync(&mut self, persist: Option<PersistId>, out: &mut NodeOutbox) {
        out.sync = Some(self.queue_write(persist));
    }

    pub(super) fn queue_write(&mut self, persist: Option<PersistId>) -> WriteId {
        self.writes_requested += 1;
        let id = WriteId(self.writes_requested);
        self.writes.push_back(PendingWrite {
            id,
            persist,
            generation: self.writer.generation(),
            end: self.writer.written(),
        });
        id
    }

    pub(super) fn send(&mut self, to: NodeId, frame: Message<Command>, out: &mut NodeOutbox) {
        self.messages_sent += 1;
        let message = MessageId { from: self.id, boot: self.boot, number: self.messages_sent };
        let fate = self.links.send(to, self.now, self.raft.config().seed);
        let summary = MessageSummary::from(&frame);
        self.report_builder.add(self.now, NodeEvent::Sent { message, to, summary, fate });
        let Fate::Arrives { at_us, again_at_us } = fate else {
            return;
        };
        let mut envelope =
            Envelope { message, epoch: self.epoch(), sent_at: self.now, deliver_at: Instant(at_us), frame };
        out.frames.push((to, self.encode_frame(to, &envelope)));
        if let Some(again_us) = again_at_us {
            envelope.deliver_at = Instant(again_us);
            out.frames.push((to, self.encode_frame(to, &envelope)));
        }
    }

    fn encode_frame(&mut self, to: NodeId, envelope: &Envelope) -> Vec<u8> {
        let heading = Heading { mark: self.mark(), disk: identity::addressee(&self.raft, to, &envelope.frame) };
        let mut bytes = self.spare_frames.take();
        codec::append_envelope(heading, envelope, &mut bytes);
        bytes
    }
}
