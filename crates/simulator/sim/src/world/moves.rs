//! Carries out the [`Move`]s with which a scenario ends.

mod calls;

use std::collections::BTreeMap;

use ftqueue::Command;
use netem::Fate;
use node::codec;
use node::protocol::{AdminRequest, Request, RequestId};
use node::{NodeConfig, NodeInput};
use raft_core::{Change, EmptyDisk, Instant, LogIndex, Message, NodeId, Rules, STRETCH_TENTHS_MIN, Standing};
use trace::UserAction;

use super::{DIRECT_NUMBER, World, position};
use crate::check::Violation;
use crate::disk::UnflushedTail;
use crate::fault::{FaultSpec, bit_of};
use crate::moves::{Move, SLOW_TIMING};

/// The network after a [`Move::TakeOver`]: it holds every message until a move delivers it.
#[derive(Clone, Debug, Default)]
pub(super) struct HeldFrames {
    /// The messages of each sender and receiver, in their order.
    sent: BTreeMap<(NodeId, NodeId), Vec<Vec<u8>>>,
    /// When the coming moves first deliver a message, by its sender, receiver and number.
    arrivals: BTreeMap<(NodeId, NodeId, u32), Instant>,
    /// Whether a move has been a call.
    has_calls: bool,
    /// The first conflict between nodes since then.
    conflict: Option<Violation>,
}

impl HeldFrames {
    /// Holds a message, and returns what will become of it.
    pub(super) fn hold(&mut self, from: NodeId, to: NodeId, bytes: Vec<u8>) -> Fate {
        let sent = self.sent.entry((from, to)).or_default();
        let arrival = self.arrivals.get(&(from, to, sent.len() as u32));
        sent.push(bytes);
        arrival.map_or(Fate::Lost, |at| Fate::Arrives { at_us: at.0, again_at_us: None })
    }
}

impl World<'_> {
    /// Returns the instant of the scenario's first move, if it has moves.
    pub(crate) fn first_move(&self) -> Option<Instant> {
        self.scenario.moves.first().map(|(at, _)| *at)
    }

    /// Returns the configuration with which a node boots the next time.
    pub fn next_config(&self, id: NodeId) -> NodeConfig {
        self.config(id, self.slots[position(id)].boot + 1)
    }

    /// Carries out the moves of the scenario, up to the world's last instant.
    ///
    /// # Errors
    /// A checker found a violation.
    pub(crate) fn carry_out_moves(&mut self) -> Result<(), Violation> {
        let moves = self.scenario.moves.clone();
        for (number, &(at, next)) in moves.iter().enumerate() {
            if at > self.last {
                self.now = self.last;
                break;
            }
            self.now = at;
            self.events += 1;
            self.carry_out_move(next, &moves[number + 1..])?;
            self.serve_clients()?;
        }
        self.judge_calls()
    }

    /// Makes one more move, after those of the scenario and at the instant of the last.
    ///
    /// # Errors
    /// A checker found a violation.
    pub fn make_move(&mut self, next: Move) -> Result<(), Violation> {
        self.events += 1;
        self.carry_out_move(next, &[])?;
        self.serve_clients()
    }

    /// Makes one more move at a later instant.
    ///
    /// # Errors
    /// A checker found a violation.
    pub fn make_move_at(&mut self, at: Instant, next: Move) -> Result<(), Violation> {
        self.now = self.now.max(at);
        self.make_move(next)
    }

    /// Returns the latest message between two nodes that a move can deliver, with its number.
    pub fn latest_held(&self, from: NodeId, to: NodeId) -> Option<(u32, Message<Command>)> {
        let sent = self.held_frames.as_ref()?.sent.get(&(from, to))?;
        let envelope = codec::decode_envelope(sent.last()?).ok()?;
        Some((sent.len() as u32 - 1, envelope.frame))
    }

    /// Delivers a message. An append loses its entries after `last`.
    fn deliver_held(
        &mut self,
        (from, to): (NodeId, NodeId),
        number: u32,
        last: Option<LogIndex>,
    ) -> Result<(), Violation> {
        let sent = self.held_frames.as_ref().and_then(|held| held.sent.get(&(from, to)));
        let Some(mut bytes) = sent.and_then(|sent| sent.get(number as usize)).cloned() else {
            return Ok(());
        };
        if let Some(last) = last
            && let Ok(mut envelope) = codec::decode_envelope(&bytes)
            && let Message::AppendEntries(append) = &mut envelope.frame
        {
            let count = last.0.saturating_sub(append.prev_log_index.0).min(append.entries.len() as u64);
            append.entries.truncate(count as usize);
            bytes = codec::encode(&envelope);
            self.note_once("part", format!("{to} gets an append only up to entry {last}"));
        }
        self.input(position(to), NodeInput::Arrive { from, bytes })
    }

    /// Reports a fault that takes no time.
    fn note_once(&mut self, key: &str, text: String) {
        for text in [Some(text), None] {
            self.fault_by_hand(key.to_owned(), text);
        }
    }

    fn carry_out_move(&mut self, next: Move, later: &[(Instant, Move)]) -> Result<(), Violation> {
        match next {
            Move::TakeOver(rules, lost_disk) => self.begin_moves(rules, lost_disk, later),
            Move::SetTiming(node, timing) => self.input(position(node), NodeInput::SetTiming(timing)),
            Move::FireTimer(node) => self.input(position(node), NodeInput::FireTimer),
            Move::Deliver { from, to, number } => self.deliver_held((from, to), number, None),
            Move::DeliverPart { from, to, number, last } => self.deliver_held((from, to), number, Some(last)),
            Move::Flush(node) => self.finish_oldest_flush(node).map(drop),
            Move::Crash(node) => self.act(&UserAction::Crash(node)),
            Move::Tear(node) => {
                self.note_once("tear", format!("{node} crashes in the middle of a write"));
                self.lose_power(node, UnflushedTail::Torn { per_mille: 750 });
                Ok(())
            }
            Move::FlipBit(node) => {
                let (per_mille, bit) = (500, 0);
                if self.slots[position(node)].disk.flip_acknowledged(per_mille, bit) {
                    self.note_once("flip", FaultSpec::FlipAcknowledged { node, per_mille, bit }.to_string());
                }
                self.act(&UserAction::Crash(node))
            }
            Move::Restart(node) => {
                self.act(&UserAction::Crash(node))?;
                self.act(&UserAction::Start(node))
            }
            Move::Wipe(node) => {
                self.act(&UserAction::Wipe(node))?;
                self.act(&UserAction::Start(node))
            }
            Move::Propose(node, nonce) => {
                let request = RequestId(u64::from(DIRECT_NUMBER) << 40 | self.events);
                let body = Request::OpenSession { nonce };
                self.input(position(node), NodeInput::Request { request, body })
            }
            Move::Call(client, node, call) => {
                self.ask(client, node, Some(call));
                Ok(())
            }
            Move::Retry(client, node) => {
                self.ask(client, node, None);
                Ok(())
            }
            Move::SetVoters(node, voters) => {
                let goal = |id| match voters & bit_of(id) {
                    0 => (id, Standing::Outside),
                    _ => (id, Standing::Voter),
                };
                let change = Change { goals: self.ids().into_iter().map(goal).collect(), addresses: Vec::new() };
                self.request_now(node, AdminRequest::ChangeMembers(change)).map(drop)
            }
            Move::Transfer(node, to) => self.request_now(node, AdminRequest::TransferLeadership(Some(to))).map(drop),
            Move::Change(node, other, goal) => {
                let request = AdminRequest::ChangeMembers(Change::of(other, goal));
                self.request_now(node, request).map(drop)
            }
        }
    }

    fn begin_moves(&mut self, rules: Rules, lost_disk: EmptyDisk, later: &[(Instant, Move)]) -> Result<(), Violation> {
        // No move delivers what the nodes send meanwhile.
        self.held_frames = Some(Box::default());
        self.scenario.to_mut().settings.lost_disk = lost_disk;
        self.heal()?;
        if self.slots.iter().any(|slot| slot.config.raft.rules != rules) {
            self.act(&UserAction::SetRules(rules))?;
        }
        self.act(&UserAction::SetTiming(SLOW_TIMING))?;
        for node in self.ids() {
            self.end_stretch(node)?;
            while self.finish_oldest_flush(node)? {}
        }

        let mut held = HeldFrames::default();
        for &(at, next) in later.iter().take_while(|(_, next)| !matches!(next, Move::TakeOver(..))) {
            if let Move::Deliver { from, to, number } | Move::DeliverPart { from, to, number, .. } = next {
                held.arrivals.entry((from, to, number)).or_insert(at);
            }
        }
        self.held_frames = Some(Box::new(held));
        Ok(())
    }

    /// Makes a node forget the delays that it has measured. It would otherwise stretch the timers that the moves give it.
    fn end_stretch(&mut self, id: NodeId) -> Result<(), Violation> {
        let node = self.slots[position(id)].node.as_ref();
        let Some(stretched) = node.filter(|node| node.view().stretch_tenths > STRETCH_TENTHS_MIN) else {
            return Ok(());
        };
        let options = stretched.options().clone();
        let mut without = options.clone();
        without.features.stretch_timeouts = false;
        self.input(position(id), NodeInput::SetOptions(Box::new(without)))?;
        self.input(position(id), NodeInput::SetOptions(Box::new(options)))
    }

    /// Finishes the oldest flush of a node. Returns whether there was one.
    fn finish_oldest_flush(&mut self, node: NodeId) -> Result<bool, Violation> {
        let has_flush = self.slots[position(node)].disk.make_only_oldest_due(self.now);
        if has_flush {
            self.flushed(position(node))?;
        }
        Ok(has_flush)
    }
}
