//! The run loop of a node in real time, shared by Web Workers and server processes.
//!
//! A turn processes everything that has arrived, flushes once, sends messages and replies, and reports. The order within a turn has
//! four reasons:
//!
//! - *Recorder first:* inputs reach the recorder before any of their effects leave the node or reach its disk. Otherwise other nodes could
//!   receive messages without a recorded cause, and a killed node could leave data on its disk that the recorder does not know of.
//! - *Clock before message:* a node that is behind its sender first moves its clock forward. Otherwise an instant of the recording could
//!   have a message that was not sent yet, and a rollback to it would give one index and term two different entries.
//! - *Messages before timers:* a host that was stalled must not start an election while its leader's heartbeats wait in its queue.
//! - *One flush a turn:* a disk can be so slow that a node which only flushed would never read its messages.

mod start;
mod step_reports;
mod whole_state;

use std::mem;

use raft_core::{Instant, NodeId};

use crate::batch::Batch;
use crate::clock::Clock;
use crate::disk::DiskError;
use crate::node::{Node, NodeInput, NodeOutbox, WriteId};
use crate::pending_flush::PendingFlush;
use crate::protocol::{FromNode, REPORT_INTERVAL_MS, ToNode};
use crate::record::TapeSegment;
use crate::storage::Storage;

pub use start::start;
use step_reports::StepReports;
pub use whole_state::WholeState;

/// The environment of a node in real time: wall clock, connections to peers, and the recorder of its inputs.
pub trait Platform {
    /// A connection to a peer.
    type Port;

    /// The storage of the node.
    type Storage: Storage;

    /// Returns the wall time, in milliseconds. The clocks of all nodes should agree as well as possible.
    fn wall_ms(&self) -> f64;

    /// Uses `port` for all further frames to `peer`.
    fn connect(&mut self, peer: NodeId, port: Self::Port);

    /// Sends a frame to a peer, or drops it. Never waits.
    fn send(&mut self, peer: NodeId, frame: &[u8]);

    /// Reports whether the inputs of the node are recorded.
    fn is_recorded(&self) -> bool;

    /// Sends recorded inputs to the recorder.
    fn record(&mut self, segment: &TapeSegment);

    /// Takes the flush that the storage has just made, if any. Returns the latest flush that has ended since the last call, with the time
    /// that it took in wall microseconds. If the bytes go to another thread, that is later, and the host runs a turn then.
    fn end_of_flush(&mut self, made: Option<(WriteId, u64)>) -> Option<(WriteId, u64)> {
        made
    }

    /// Returns the functions for the whole state of a node. Called only for a boot with a state, and for [`ToNode::Describe`].
    fn whole_state(&self) -> WholeState {
        WholeState::LINKED
    }
}

/// Something that reached the host and that the node has not processed yet.
pub enum Arrival<Port> {
    /// The virtual time at which the observer posted the messages that follow.
    Time(Instant),
    /// A message from the observer, with the port that belongs to it.
    Message(Box<ToNode>, Option<Port>),
    /// A frame from a peer.
    Frame(NodeId, Vec<u8>),
    /// The connection from a peer has closed, after its last frame.
    Closed(NodeId),
}

/// A flush that takes longer than this, in wall microseconds, stalls the host: messages have accumulated meanwhile.
const STALL_US: u64 = 8_000;

/// How long a marker, which confirms a flush in the log, waits for the next write, in wall milliseconds. Nothing depends on the marker, and
/// the first write after a flush can take as long as the flush itself.
const MARKER_MS: f64 = 20.0;

/// How long after the last report a node may put off the next one, if it has only received messages without any effect, in wall
/// milliseconds. A leader then reports the answers to its heartbeats together with the next heartbeats.
const QUIET_REPORT_MS: f64 = 100.0;

/// When to run the next turn.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum NextTurn {
    /// At once, with everything that has arrived by then.
    AtOnce {
        /// Whether the turn was so long that the host must first receive the messages that accumulated.
        stalled: bool,
    },
    /// When something arrives, and at the latest at a certain time.
    At {
        /// That time, in wall milliseconds. `None`: only when something arrives.
        due_wall_ms: Option<f64>,
        /// Whether this turn flushed. Many messages can have arrived meanwhile, and the next turn should process them together.
        flushed: bool,
    },
}

/// A running node with its clock, its storage and its platform.
///
/// 1. [`start()`] creates it from the storage.
/// 2. Call [`RunLoop::carry_out`] for the writes of the boot.
/// 3. Call [`RunLoop::turn`] with everything that has arrived, and again when [`NextTurn`] says so.
///
/// After an error, drop it: only a restart, which reads the disk again, can tell what is durable.
pub struct RunLoop<P: Platform> {
    /// The node.
    pub node: Node,
    /// Its virtual time.
    pub clock: Clock,
    /// Its storage.
    pub disk: P::Storage,
    /// The flush that it waits for.
    pub pending_flush: PendingFlush,
    /// Its environment.
    pub platform: P,
    /// The output of the node that has not been carried out yet.
    pub outbox: NodeOutbox,
    /// Messages for the observer that have not been posted yet.
    pub messages: Vec<FromNode>,
    /// The last flush, if the node does not know of it yet, and how long it took, in wall microseconds.
    pub synced: Option<(WriteId, u64)>,
    /// The time of the last report, in wall milliseconds.
    pub reported_wall_ms: f64,
    /// The time since which a marker waits in the outbox, in wall milliseconds. `None`: no marker waits.
    pub marker_wall_ms: Option<f64>,
    /// Whether the observer cannot take reports now. The first one afterwards tells what has happened meanwhile.
    pub holds_reports: bool,
    /// `Some` after [`RunLoop::report_each_step`].
    step_reports: Option<StepReports>,
}

impl<P: Platform> RunLoop<P> {
    /// Creates the run loop of a node that has booted. `outbox` is the output of the boot.
    pub fn new(node: Node, clock: Clock, disk: P::Storage, platform: P, outbox: NodeOutbox) -> RunLoop<P> {
        RunLoop {
            node,
            clock,
            disk,
            pending_flush: PendingFlush::default(),
            platform,
            outbox,
            messages: Vec::new(),
            synced: None,
            reported_wall_ms: 0.0,
            marker_wall_ms: None,
            holds_reports: false,
            step_reports: None,
        }
    }

    /// Reports the state at the boot, and from now on that after each flush, as long as the node is not busy.
    pub fn report_each_step(&mut self) {
        self.step_reports = Some(StepReports::default());
        self.report_step();
    }

    fn report_step(&mut self) {
        if let Some(reports) = &mut self.step_reports
            && !self.holds_reports
            && self.node.has_urgent_news()
            && reports.allows(self.platform.wall_ms(), self.node.view().role)
            && let Some(report) = self.node.take_report(self.node.now())
        {
            self.reported_wall_ms = self.platform.wall_ms();
            self.record_steps();
            self.messages.push(FromNode::Report(Box::new(report)));
        }
    }

    /// Runs one turn, and returns when to run the next. `post` sends messages to the observer.
    ///
    /// 1. The node processes everything that has arrived, the flush of the last turn, and then its timers.
    /// 2. Messages and replies are sent. None of them depends on data that still has to be flushed.
    /// 3. The new records are written and flushed, once.
    /// 4. After a quick flush, the messages that depended on it are sent at once. After a slow flush, the next turn sends them, together
    ///    with the response to everything that has arrived meanwhile.
    /// 5. The node reports what is left to its observer, at most every [`REPORT_INTERVAL_MS`].
    ///
    /// # Errors
    /// The disk failed. Which records are durable is unknown, so the node must not continue.
    pub fn turn(
        &mut self,
        arrivals: impl Iterator<Item = Arrival<P::Port>>,
        post: &dyn Fn(Batch<FromNode>),
    ) -> Result<NextTurn, DiskError> {
        self.begin_turn(arrivals);
        self.finish_turn(post)
    }

    /// Runs step 1 of a [turn](RunLoop::turn). Nothing has left the node or reached its disk when this returns.
    pub fn begin_turn(&mut self, arrivals: impl Iterator<Item = Arrival<P::Port>>) {
        let mut now = self.now();
        for arrival in arrivals {
            if let Arrival::Time(at) = arrival {
                self.clock.witness(self.platform.wall_ms(), at);
                now = self.now();
            } else if let Arrival::Frame(from, bytes) = &arrival
                && let Some(sent_at) = self.node.sent_after(now, *from, bytes)
            {
                self.clock.catch_up(self.platform.wall_ms(), sent_at);
                now = self.now();
            }
            self.handle_arrival(now, arrival);
        }
        self.report_flush_to_node();
        self.tick();
        self.node.flush(&mut self.outbox);
        self.report_step();
    }

    /// Runs the other steps of a [turn](RunLoop::turn).
    ///
    /// # Errors
    /// As for [`RunLoop::turn`].
    pub fn finish_turn(&mut self, post: &dyn Fn(Batch<FromNode>)) -> Result<NextTurn, DiskError> {
        self.carry_out(post)?;
        let took_us = self.synced.map(|(_, wall_us)| wall_us);
        let stalled = took_us.is_some_and(|wall_us| wall_us > STALL_US);
        if took_us.is_some() && !stalled {
            self.report_flush_to_node();
            self.node.flush(&mut self.outbox);
            self.report_step();
            self.send_outbox(post);
        }
        let report_due = self.report();
        self.post_messages(post);
        if stalled || self.outbox.sync.is_some() {
            return Ok(NextTurn::AtOnce { stalled });
        }
        let due = [report_due, self.deadline(), self.pending_flush.due(), self.marker_due()];
        Ok(NextTurn::At { due_wall_ms: due.into_iter().flatten().reduce(f64::min), flushed: took_us.is_some() })
    }

    /// Reports whether a timer of the node has expired. The host should then first receive the messages that wait.
    pub fn is_due(&mut self) -> bool {
        self.node.deadline() <= self.now()
    }

    /// Reports whether the election or heartbeat timer has expired. Unlike [`RunLoop::is_due`], ignores delayed messages that are due.
    pub fn is_timer_due(&mut self) -> bool {
        self.node.view().deadline <= self.now()
    }

    /// Carries out the outbox: sends messages, writes and flushes. The node learns of the flush in the next turn, or in a later one if the
    /// disk is full.
    ///
    /// # Errors
    /// The disk failed.
    pub fn carry_out(&mut self, post: &dyn Fn(Batch<FromNode>)) -> Result<(), DiskError> {
        // No message depends on these writes, so the other nodes can work while this disk does.
        self.send_outbox(post);
        let marker_waits = self.marker_due().is_some_and(|due| self.platform.wall_ms() < due);
        if !marker_waits {
            self.write()?;
        }
        if let Some(write) = self.outbox.sync {
            self.pending_flush.request(write, self.platform.wall_ms());
        }
        let platform = &self.platform;
        let made = self.pending_flush.flush(&mut self.disk, &mut self.messages, || platform.wall_ms())?;
        self.synced = self.platform.end_of_flush(made);
        if !marker_waits {
            self.outbox.clear();
        }
        self.post_messages(post);
        Ok(())
    }

    /// Returns until when a marker can wait for the next write, in wall milliseconds. Returns `None` if there is anything else to write.
    fn marker_due(&mut self) -> Option<f64> {
        let todo = &self.outbox;
        let is_all = todo.sync.is_none() && todo.open_disk.is_none() && !todo.switch_disk;
        let waits = is_all && !todo.disk.is_empty();
        let now_ms = self.platform.wall_ms();
        waits.then(|| *self.marker_wall_ms.get_or_insert(now_ms) + MARKER_MS)
    }

    /// Writes the records of the outbox.
    fn write(&mut self) -> Result<(), DiskError> {
        self.marker_wall_ms = None;
        if self.outbox.disk.is_empty() && self.outbox.open_disk.is_none() && !self.outbox.switch_disk {
            return Ok(());
        }
        self.record_steps();
        if let Some(open) = &self.outbox.open_disk {
            self.disk.resume_at(open)?;
        }
        if self.outbox.switch_disk {
            self.disk.switch()?;
        }
        if !self.outbox.disk.is_empty() {
            self.disk.append(&self.outbox.disk)?;
        }
        Ok(())
    }

    /// Reports the last flush to the node, if the node does not know of it yet.
    fn report_flush_to_node(&mut self) {
        if let Some((write, wall_us)) = self.synced.take() {
            let now = self.now();
            let synced = NodeInput::Synced { write, wall_us };
            self.node.handle_input(now, synced, &mut self.outbox);
        }
    }

    fn handle_arrival(&mut self, now: Instant, arrival: Arrival<P::Port>) {
        let input = match arrival {
            Arrival::Time(_) => return,
            Arrival::Frame(from, bytes) => NodeInput::Arrive { from, bytes },
            Arrival::Closed(peer) => NodeInput::Disconnected(peer),
            Arrival::Message(message, port) => match *message {
                // A node boots once: each boot has a host of its own.
                ToNode::Boot(_) | ToNode::PageDetached => return,
                ToNode::Connect { peer } => {
                    if let Some(port) = port {
                        self.platform.connect(peer, port);
                    }
                    return;
                }
                ToNode::SetClock(setting) => return self.clock.set(setting),
                ToNode::Describe { request } => {
                    let recorded = (self.platform.whole_state().recorded)(&self.node);
                    return self.messages.push(FromNode::Recorded { request, recorded });
                }
                ToNode::SetLink { peer, settings } => NodeInput::SetLink { peer, settings },
                ToNode::SetInbound { peer, cut } => NodeInput::SetInbound { peer, cut },
                ToNode::AlterMessage { message, action } => NodeInput::AlterMessage { message, action },
                ToNode::FireTimer => NodeInput::FireTimer,
                ToNode::SetTiming(timing) => NodeInput::SetTiming(timing),
                ToNode::SetRules(rules) => NodeInput::SetRules(rules),
                ToNode::SetOptions(options) => NodeInput::SetOptions(options),
                ToNode::SetPaused(paused) => NodeInput::SetPaused(paused),
                ToNode::Request { request, body } => NodeInput::Request { request, body },
            },
        };
        self.node.handle_input(now, input, &mut self.outbox);
    }

    /// Processes expired timers.
    fn tick(&mut self) {
        let now = self.now();
        self.node.handle_input(now, NodeInput::Tick, &mut self.outbox);
    }

    /// Sends the inputs since the last call to the recorder. This happens with each report, and before any effect of them leaves the node or
    /// reaches its disk.
    pub fn record_steps(&mut self) {
        if self.platform.is_recorded() {
            let steps = self.node.take_steps();
            if !steps.is_empty() {
                self.platform.record(&TapeSegment::Steps(steps));
            }
        }
    }

    /// Sends the replies and frames of the outbox. Replies go first: a client waits for them, and the frames beside them mostly announce a commit.
    /// The report of a busy node takes the observer longer to process, so it follows in a batch of its own.
    fn send_outbox(&mut self, post: &dyn Fn(Batch<FromNode>)) {
        if self.outbox.frames.is_empty() && self.outbox.replies.is_empty() && self.outbox.leading.is_none() {
            return;
        }
        self.record_steps();
        let replies = self.outbox.replies.drain(..);
        self.messages.extend(replies.map(|(request, reply)| FromNode::Reply { request, reply }));
        if let Some(term) = self.outbox.leading.take() {
            self.messages.push(FromNode::Leading { term });
        }
        self.post_messages(post);
        for (peer, frame) in self.outbox.frames.drain(..) {
            self.platform.send(peer, &frame);
        }
    }

    /// Posts the waiting messages to the observer.
    fn post_messages(&mut self, post: &dyn Fn(Batch<FromNode>)) {
        if !self.messages.is_empty() {
            post(Batch { sent_at: self.now(), messages: mem::take(&mut self.messages) });
        }
    }

    /// Adds a report to the messages. If the last report is too recent, returns when the next is due, in wall milliseconds.
    fn report(&mut self) -> Option<f64> {
        if self.holds_reports || !self.node.has_news() {
            return None;
        }
        let wall_ms = self.platform.wall_ms();
        let is_soon = |turn_ms: f64| turn_ms.max(wall_ms) < self.reported_wall_ms + QUIET_REPORT_MS;
        if !self.node.has_urgent_news() && self.deadline().is_some_and(is_soon) {
            return None;
        }
        let due = self.reported_wall_ms + f64::from(REPORT_INTERVAL_MS);
        if wall_ms < due {
            return Some(due);
        }
        self.reported_wall_ms = wall_ms;
        self.record_steps();
        let now = self.now();
        if let Some(report) = self.node.take_report(now) {
            self.messages.push(FromNode::Report(Box::new(report)));
        }
        None
    }

    /// Returns the wall time of the node's deadline, or an earlier time at which the clock must be read again.
    fn deadline(&self) -> Option<f64> {
        let wall_ms = self.platform.wall_ms();
        self.clock.wall_delay_ms(self.node.deadline(), wall_ms).map(|delay_ms| wall_ms + delay_ms)
    }

    fn now(&mut self) -> Instant {
        self.clock.now(self.platform.wall_ms())
    }
}
