//! A Worker without a browser: the real run loop of a node, whose messages the simulated browser carries.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use node::NodeInput;
use node::batch::Batch;
use node::disk::Disk;
use node::protocol::{Boot, FromNode, Storage, ToNode};
use node::record::{Durability, Step, TapeSegment};
use node::run_loop::{self, Arrival, NextTurn, Platform, RunLoop};
use node::storage::StorageReadError;
use raft_core::{Instant, NodeId};

use super::site::File;

/// The number of a Worker. A port is that of the Worker at its other end.
pub(super) type Life = u32;

/// What a Worker has posted.
pub(super) enum Posted {
    Page { batch: Batch<FromNode>, segments: u32 },
    Peer { life: Life, frame: Vec<u8> },
    Recorder { boot: u32, segment: Vec<u8> },
}

#[derive(Default)]
struct Outbox {
    posted: RefCell<Vec<Posted>>,
    segments: Cell<u32>,
}

impl Outbox {
    fn post(&self, batch: Batch<FromNode>) {
        let segments = self.segments.get();
        self.posted.borrow_mut().push(Posted::Page { batch, segments });
    }
}

struct Ports {
    wall_ms: f64,
    boot: u32,
    peers: Vec<(NodeId, Life)>,
    outbox: Rc<Outbox>,
}

impl Platform for Ports {
    type Port = Life;
    type Storage = Disk<File>;

    fn wall_ms(&self) -> f64 {
        self.wall_ms
    }

    fn connect(&mut self, peer: NodeId, life: Life) {
        self.peers.retain(|(known, _)| *known != peer);
        self.peers.push((peer, life));
    }

    fn send(&mut self, peer: NodeId, frame: &[u8]) {
        if let Some(&(_, life)) = self.peers.iter().find(|(known, _)| *known == peer) {
            let frame = frame.to_vec();
            self.outbox.posted.borrow_mut().push(Posted::Peer { life, frame });
        }
    }

    fn is_recorded(&self) -> bool {
        true
    }

    fn record(&mut self, segment: &TapeSegment) {
        if let TapeSegment::Steps(steps) = segment {
            steps.iter().for_each(check_cause_is_earlier);
        }
        self.outbox.segments.set(self.outbox.segments.get() + 1);
        self.outbox
            .posted
            .borrow_mut()
            .push(Posted::Recorder { boot: self.boot, segment: node::codec::encode(segment) });
    }
}

/// A link, a branch or a rollback can begin at any instant, so no instant may have a message without the step that sends it.
fn check_cause_is_earlier(step: &Step) {
    if let Step::Take(at, NodeInput::Arrive { bytes, .. }) = step {
        let sent_at = node::codec::decode_envelope(bytes).unwrap().sent_at;
        assert!(sent_at <= *at, "a message of {sent_at} arrives at {at}");
    }
}

/// One life of a node.
pub(super) struct Worker {
    pub(super) id: NodeId,
    /// When its next turn is due, in wall milliseconds.
    pub(super) due_wall_ms: Option<f64>,
    run_loop: Option<Box<RunLoop<Ports>>>,
    arrivals: Vec<Arrival<Life>>,
    /// The instant up to which the page wants its reports, until it has answered.
    asked_until: Option<Instant>,
    outbox: Rc<Outbox>,
}

impl Worker {
    pub(super) fn new(id: NodeId) -> Worker {
        Worker { id, due_wall_ms: None, run_loop: None, arrivals: Vec::new(), asked_until: None, outbox: Rc::default() }
    }

    /// Starts the node from its files.
    pub(super) fn boot(&mut self, wall_ms: f64, boot: &Boot, files: [File; 2], durability: Durability) {
        let mut disk = Disk::new(files).unwrap();
        if let Some(file) = boot.resume.as_ref().and_then(|resume| resume.file.as_ref()) {
            disk.replace(file).unwrap();
        }
        let ports = Ports { wall_ms, boot: boot.boot, peers: Vec::new(), outbox: Rc::clone(&self.outbox) };
        let (mut run_loop, recovery) = match run_loop::start(boot, disk, durability, ports) {
            Ok(started) => started,
            Err(StorageReadError::Refused(why, remedy)) => {
                return self.outbox.post(Batch::of(Instant(0), FromNode::Refused { why, remedy }));
            }
            Err(StorageReadError::Disk(error)) => panic!("{error}"),
        };
        let now = run_loop.node.now();
        run_loop.node.handle_input(now, NodeInput::NameDisks(true), &mut run_loop.outbox);
        run_loop.carry_out(&|batch| self.outbox.post(batch)).unwrap();
        let storage = Storage::Opfs;
        run_loop.messages.push(FromNode::Booted { storage, recovery });
        run_loop.report_each_step();
        self.run_loop = Some(Box::new(run_loop));
    }

    /// Takes messages of the page, and the port that belongs to them.
    pub(super) fn receive(&mut self, batch: Batch<ToNode>, mut port: Option<Life>) {
        self.arrivals.push(Arrival::Time(batch.sent_at));
        for message in batch.messages {
            match (message, &mut self.run_loop) {
                (ToNode::SetClock(setting), Some(run_loop)) => run_loop.clock.set(setting),
                (message, _) => self.arrivals.push(Arrival::Message(Box::new(message), port.take())),
            }
        }
    }

    pub(super) fn receive_frame(&mut self, from: NodeId, frame: Vec<u8>) {
        self.arrivals.push(Arrival::Frame(from, frame));
    }

    pub(super) fn ask_for_reports(&mut self, until: Instant) {
        self.arrivals.push(Arrival::Time(until));
        self.asked_until = Some(until);
    }

    /// Runs one turn, as the host in a Worker does, and returns what it has posted.
    pub(super) fn turn(&mut self, wall_ms: f64) -> Vec<Posted> {
        if let Some(run_loop) = &mut self.run_loop {
            run_loop.platform.wall_ms = wall_ms;
            let next = run_loop.turn(self.arrivals.drain(..), &|batch| self.outbox.post(batch));
            let paused_at = run_loop.clock.paused_at();
            if paused_at.is_some() || self.asked_until.is_some() {
                run_loop.record_steps();
            }
            self.due_wall_ms = match next.unwrap() {
                NextTurn::AtOnce { .. } => Some(wall_ms),
                NextTurn::At { due_wall_ms, .. } => {
                    if !run_loop.node.has_urgent_news()
                        && let Some(asked) = self.asked_until.take()
                    {
                        let (sent_at, messages) = (asked.max(paused_at.unwrap_or(asked)), Vec::new());
                        self.outbox.post(Batch { sent_at, messages });
                    }
                    due_wall_ms
                }
            };
        }
        self.outbox.posted.take()
    }
}
