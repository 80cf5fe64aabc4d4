//! Advances virtual time: finds the next event and carries it out.

use node::NodeInput;
use node::admin::ADMIN_NUMBER;
use node::client::number_of;
use node::protocol::{Reply, Request, RequestId};
use raft_core::{Instant, NodeId, Term};

use super::due::{Next, Touched};
use super::{DIRECT_NUMBER, FAULTS_NUMBER, World, position};
use crate::check::Violation;
use crate::fault_kind::FaultKind;

/// An event whose time is known.
#[derive(Clone, Debug)]
pub(super) enum Event {
    Frame {
        from: NodeId,
        to: NodeId,
        bytes: Vec<u8>,
        /// The fault that caused or delayed this frame, if any.
        by: Option<FaultKind>,
    },
    /// A node notices that the connection from a peer has closed.
    Closed {
        from: NodeId,
        to: NodeId,
    },
    Request {
        to: NodeId,
        request: RequestId,
        body: Request,
    },
    Reply {
        from: NodeId,
        request: RequestId,
        reply: Reply,
    },
    Leading {
        node: NodeId,
        term: Term,
        /// A bit for each client: whether it learns of the new leader.
        heard_by: u64,
    },
    Boot {
        node: NodeId,
    },
    FaultEnds {
        fault: usize,
    },
    /// The client that changes the members retries, unless its deadline has changed since.
    AdminDue {
        deadline: Instant,
    },
    /// A fault repeats its request.
    Ask {
        fault: usize,
    },
    /// A fault that changes over time cuts or restores links.
    Flap {
        fault: usize,
    },
    /// All further draws follow from this seed.
    OtherSeed {
        seed: u64,
    },
}

impl<'a> World<'a> {
    /// Carries out events up to `until`, or until `done` returns true. Returns whether it did.
    ///
    /// # Errors
    /// A checker found a violation. The world stops at the event that showed it.
    pub fn run_until(&mut self, until: Instant, mut done: impl FnMut(&World<'a>) -> bool) -> Result<bool, Violation> {
        let until = until.min(self.last);
        loop {
            if done(self) {
                return Ok(true);
            }
            if !self.step(until)? {
                self.now = self.now.max(until);
                return Ok(false);
            }
        }
    }

    /// Carries out the next event, if it is due by `until`. Returns whether there was one.
    ///
    /// # Errors
    /// A checker found a violation.
    pub fn step(&mut self, until: Instant) -> Result<bool, Violation> {
        let (until, (at, next)) = (until.min(self.last), self.next());
        self.watch_leader(at.min(until))?;
        if at > until {
            return Ok(false);
        }
        self.now = self.now.max(at);
        self.events += 1;
        self.touched = None;
        match next {
            Next::Coming => {
                if let Some(event) = self.scheduled.pop() {
                    let touched = self.touches(&event);
                    self.handle_event(event)?;
                    self.refresh_deadlines(touched);
                }
            }
            Next::FaultBegins => {
                self.next_fault += 1;
                self.fault_begins(self.next_fault - 1)?;
                self.refresh_deadlines(Touched::Many);
            }
            Next::Operation => {
                let (_, client, operation) = self.scenario.operations[self.next_operation].clone();
                self.next_operation += 1;
                let position = usize::from(client) % self.callers.len();
                if !self.callers[position].is_far_behind() {
                    self.submit(client, operation);
                }
            }
            Next::Flushed(position) => {
                self.flushed(position)?;
                self.refresh_deadlines(Touched::Node(position));
            }
            Next::Timer(position) => {
                self.input(position, NodeInput::Tick)?;
                self.refresh_deadlines(Touched::Node(position));
            }
            Next::Client(position) => {
                self.callers[position].client.tick(self.now);
                self.client_works(position);
                self.refresh_deadlines(Touched::Client(position));
            }
        }
        Ok(true)
    }

    fn next(&mut self) -> (Instant, Next) {
        let scheduled = self.scheduled.next();
        let mut first = self.next_due(scheduled).unwrap_or((scheduled, Next::Coming));
        if !self.healed && self.trial.is_none() {
            if let Some((at, ..)) = self.scenario.operations.get(self.next_operation)
                && *at < first.0
            {
                first = (*at, Next::Operation);
            }
            if let Some(fault) = self.scenario.faults.get(self.next_fault)
                && fault.at < first.0
            {
                first = (fault.at, Next::FaultBegins);
            }
        }
        first
    }

    /// Returns what an event touches.
    fn touches(&self, event: &Event) -> Touched {
        match event {
            Event::Frame { to, .. } | Event::Closed { to, .. } | Event::Request { to, .. } => {
                Touched::Node(position(*to))
            }
            Event::Reply { request, .. } => Touched::Client(self.caller_of(*request)),
            Event::Ask { .. }
            | Event::AdminDue { .. }
            | Event::Leading { .. }
            | Event::Boot { .. }
            | Event::FaultEnds { .. }
            | Event::OtherSeed { .. }
            | Event::Flap { .. } => Touched::Many,
        }
    }

    /// Returns the index of the client that sent a request.
    pub(super) fn caller_of(&self, request: RequestId) -> usize {
        let number = number_of(request);
        let position = usize::from(number) % self.callers.len();
        if self.callers[position].number == number {
            return position;
        }
        // A branch also has the clients whose calls it continues.
        self.callers.iter().position(|caller| caller.number == number).unwrap_or(position)
    }

    pub(super) fn handle_event(&mut self, event: Event) -> Result<(), Violation> {
        match event {
            Event::Frame { from, to, bytes, by } => {
                if self.slots[position(to)].node.is_none() || self.is_cut_for_good(from, to) {
                    return Ok(());
                }
                if let Some(kind) = by {
                    self.coverage.note(kind);
                    if self.leader_due.is_some() {
                        // The fault still acts: a late heartbeat makes its receiver wait for a leader that is gone.
                        self.expect_leader();
                    }
                }
                self.input(position(to), NodeInput::Arrive { from, bytes })
            }
            Event::Closed { from, to } => self.input(position(to), NodeInput::Disconnected(from)),
            Event::Request { to: node, request, .. } | Event::Reply { from: node, request, .. }
                if self.is_beyond_cut(node, request) =>
            {
                Ok(())
            }
            Event::Request { to, request, body } => self.input(position(to), NodeInput::Request { request, body }),
            Event::AdminDue { deadline } => {
                if deadline == self.admin.deadline() {
                    self.admin_works();
                }
                Ok(())
            }
            Event::Reply { from, request, reply } if number_of(request) == ADMIN_NUMBER => {
                self.admin_receives(from, request, reply);
                Ok(())
            }
            Event::Reply { request, reply, .. } if number_of(request) == DIRECT_NUMBER => {
                self.direct_replies.push((request, reply));
                Ok(())
            }
            Event::OtherSeed { seed } => {
                self.change_seed(seed);
                Ok(())
            }
            Event::Ask { fault } => {
                self.ask_leaders(fault);
                Ok(())
            }
            Event::Reply { request, reply, .. } if number_of(request) == FAULTS_NUMBER => {
                if let Reply::Admin(result) = reply {
                    self.fault_answered(request, result.is_ok());
                }
                Ok(())
            }
            Event::Reply { .. } if self.loses_answers => Ok(()),
            Event::Reply { from, request, reply } => {
                let client = self.caller_of(request);
                self.callers[client].client.receive(self.now, from, request, reply);
                self.client_works(client);
                Ok(())
            }
            Event::Leading { node, term, heard_by } => {
                for client in (0..self.callers.len()).filter(|client| heard_by >> (client % 64) & 1 == 1) {
                    self.callers[client].client.leading(self.now, node, term);
                    self.client_works(client);
                }
                Ok(())
            }
            Event::Boot { node } => {
                let slot = &self.slots[position(node)];
                if slot.node.is_some() || slot.lost || self.is_held_down(node) {
                    return Ok(());
                }
                self.boot(position(node))
            }
            Event::FaultEnds { .. } if self.trial.is_some() => Ok(()),
            Event::FaultEnds { fault } => {
                if let Some(at) = self.active.iter().position(|(active, _)| *active == fault) {
                    let (_, active) = self.active.swap_remove(at);
                    self.update_effects();
                    self.fault_ends(fault, active.what)?;
                }
                Ok(())
            }
            Event::Flap { fault } => {
                self.flap(fault);
                Ok(())
            }
        }
    }

    pub(super) fn schedule(&mut self, at: Instant, event: Event) {
        self.scheduled.push(at, event);
    }
}
