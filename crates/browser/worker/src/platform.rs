//! The environment of a node in a Worker, as the run loop sees it.

use std::cell::Cell;

use node::WriteId;
use node::record::TapeSegment;
use node::run_loop::{Platform, WholeState};
use raft_core::NodeId;
use web_sys::MessagePort;

use crate::keeper::Keeper;
use crate::port::{self, Ports};
use crate::scope;
use crate::storage::WorkerDisk;
use crate::whole_state;

thread_local! {
    static SEGMENTS_POSTED: Cell<u32> = const { Cell::new(0) };
}

/// Returns how many segments this Worker has posted to the recorder.
pub fn segments_posted() -> u32 {
    SEGMENTS_POSTED.get()
}

/// The Worker's clock, the ports to the other nodes, and the port to the recorder.
pub struct WorkerPlatform {
    /// The ports to the other nodes.
    pub ports: Ports,
    /// The port to the recorder; `None` if the node is not recorded.
    pub tape: Option<MessagePort>,
    /// The Worker that keeps the log files; `None` if the browser stores them.
    pub keeper: Option<Keeper>,
}

impl Platform for WorkerPlatform {
    type Port = MessagePort;
    type Storage = WorkerDisk;

    fn wall_ms(&self) -> f64 {
        scope::wall_ms()
    }

    fn connect(&mut self, peer: NodeId, port: MessagePort) {
        self.ports.connect(peer, port);
    }

    fn send(&mut self, peer: NodeId, frame: &[u8]) {
        self.ports.send(peer, frame);
    }

    fn is_recorded(&self) -> bool {
        self.tape.is_some()
    }

    fn record(&mut self, segment: &TapeSegment) {
        if let Some(tape) = &self.tape {
            port::post(tape, segment);
            SEGMENTS_POSTED.set(segments_posted().saturating_add(1));
        }
    }

    fn end_of_flush(&mut self, made: Option<(WriteId, u64)>) -> Option<(WriteId, u64)> {
        self.keeper.as_mut().map_or(made, |keeper| keeper.end_of_flush(made))
    }

    fn whole_state(&self) -> WholeState {
        whole_state::get().expect("the host fetches them before the run loop needs them")
    }
}
