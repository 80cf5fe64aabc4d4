//! The environment of a node in a process: the clock of the machine, and a queue of frames for each peer.

use std::cell::RefCell;
use std::iter;
use std::rc::Rc;
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use node::batch::Batch;
use node::codec;
use node::protocol::ToNode;
use node::record::TapeSegment;
use node::run_loop::{self, Platform};
use node::storage::Storage;
use os::LocalStream;
use raft_core::NodeId;

use crate::peers::Peers;
use crate::supervision::{Kind, NodeStreamWriter};

/// Something that reached the process and that the node has not processed yet. Only [`ToNode::Boot`] has a port: it leads to the page that
/// attaches to the node.
pub(crate) type Arrival = run_loop::Arrival<LocalStream>;

/// Returns the messages of a page or of the supervisor, as the run loop takes them. `port` goes with the message to boot.
pub(crate) fn arrivals(batch: Batch<ToNode>, port: &mut Option<LocalStream>) -> impl Iterator<Item = Arrival> {
    let messages = batch.messages.into_iter().map(|message| {
        let port = port.take_if(|_| matches!(message, ToNode::Boot(_)));
        Arrival::Message(Box::new(message), port)
    });
    iter::once(Arrival::Time(batch.sent_at)).chain(messages)
}

/// The machine's time, in milliseconds since 1970. It is read once, and then advances with a clock that never jumps.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WallClock {
    started: Instant,
    started_ms: f64,
}

impl WallClock {
    /// Reads the machine's time.
    pub(crate) fn start() -> WallClock {
        let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        WallClock { started: Instant::now(), started_ms: since_1970.as_secs_f64() * 1_000.0 }
    }

    /// Returns the time, in milliseconds since 1970.
    pub(crate) fn now_ms(&self) -> f64 {
        self.started_ms + self.started.elapsed().as_secs_f64() * 1_000.0
    }
}

/// The [`Platform`] of a server process.
pub(crate) struct ProcessPlatform {
    pub(crate) clock: WallClock,
    /// The queue of frames for each peer.
    pub(crate) peers: Peers,
    /// The stream to the supervisor or the page.
    pub(crate) stream: Rc<RefCell<NodeStreamWriter>>,
}

impl Platform for ProcessPlatform {
    type Port = LocalStream;
    type Storage = Box<dyn Storage>;

    fn wall_ms(&self) -> f64 {
        self.clock.now_ms()
    }

    /// Does nothing: a process reaches its peers by the network, not by ports of the page.
    fn connect(&mut self, _: NodeId, _: LocalStream) {}

    fn send(&mut self, peer: NodeId, frame: &[u8]) {
        self.peers.send(peer, frame);
    }

    fn is_recorded(&self) -> bool {
        self.stream.borrow().sends_inputs()
    }

    fn record(&mut self, segment: &TapeSegment) {
        self.stream.borrow_mut().write(Kind::Inputs, &codec::encode(segment));
    }
}
