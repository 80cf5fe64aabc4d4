//! The clients of a run with moves. Each asks only the node that a move names, and its messages take no time.

use raft_core::{NodeId, Term};

use crate::check::Violation;
use crate::moves::QueueCall;
use crate::world::{Event, World};

/// The most requests after one move. A client and a node that never agree cannot stop the run.
const REQUESTS_MAX: usize = 64;

impl World<'_> {
    /// Reports whether a client has no unfinished call.
    pub fn is_client_idle(&self, client: u16) -> bool {
        self.callers[usize::from(client) % self.callers.len()].is_idle()
    }

    /// Returns the harm of a run whose moves have calls. Such a run goes on after a conflict between nodes, so that a client can notice it.
    ///
    /// # Errors
    /// No single queue can give the answers so far, or else the nodes have had a conflict.
    pub fn judge_calls(&self) -> Result<(), Violation> {
        let Some(held) = self.held_frames.as_ref().filter(|held| held.has_calls) else {
            return Ok(());
        };
        // The checker itself would not decide again before it has many more calls.
        self.history_checker.clone().judge(self.now, raft_core::Instant::NEVER)?;
        held.conflict.clone().map_or(Ok(()), Err)
    }

    /// Keeps a conflict for [`World::judge_calls`], or returns it if no move has been a call.
    pub(in crate::world) fn note_conflict(&mut self, conflict: Violation) -> Result<(), Violation> {
        match self.held_frames.as_mut().filter(|held| held.has_calls) {
            Some(held) => drop(held.conflict.get_or_insert(conflict)),
            None => return Err(conflict),
        }
        Ok(())
    }

    /// Lets a client ask one node: with a new call if it is idle, or again with its present one.
    pub(super) fn ask(&mut self, client: u16, node: NodeId, call: Option<QueueCall>) {
        if let Some(held) = &mut self.held_frames {
            held.has_calls = true;
        }
        let (position, now) = (usize::from(client) % self.callers.len(), self.now);
        let caller = &mut self.callers[position];
        if caller.is_idle() != call.is_some() {
            return;
        }
        caller.client.set_members(vec![node]);
        // The client gives up a request that this node may still have.
        caller.client.node_down(now, node);
        caller.client.node_up(now, node);
        caller.client.leading(now, node, Term(u64::MAX));
        match call {
            Some(call) => self.submit(client, call.operation()),
            None => self.client_works(position),
        }
    }

    /// Delivers all requests and replies, once a move has been a call.
    pub(super) fn serve_clients(&mut self) -> Result<(), Violation> {
        if !self.held_frames.as_ref().is_some_and(|held| held.has_calls) {
            return Ok(());
        }
        let mut requests = 0;
        while let Some(event) = self.scheduled.pop() {
            requests += usize::from(matches!(event, Event::Request { .. }));
            if matches!(event, Event::Request { .. } | Event::Reply { .. }) && requests <= REQUESTS_MAX {
                self.handle_event(event)?;
            }
        }
        Ok(())
    }
}
