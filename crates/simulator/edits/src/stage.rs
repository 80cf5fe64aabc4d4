//! Turns plays into moves, by looking at the nodes of a world.

use std::collections::BTreeMap;

use ftqueue::{Operation, Write};
use node::Node;
use raft_core::{APPLY_ENTRIES_MAX, Duration, Instant, LogIndex, Message, NodeId, Role};
use sim::check::{Guarantee, Violation};
use sim::{Move, QueueCall, World};

use crate::plays::{ALL_ROUNDS, ALL_TRIPS, Play};

/// The number of clients.
pub(crate) const CLIENTS: u16 = 4;
/// The client that only pops. No lost write has left a gap in its session.
pub(crate) const POPPING_CLIENT: u16 = 1;
/// The time between two steps.
const STEP: Duration = Duration::from_millis(20);
/// The most terms that a candidate skips, to get beyond those of its voters.
const TIMEOUTS_MAX: usize = 4;
/// The most writes that one step finishes.
const WRITES_MAX: usize = APPLY_ENTRIES_MAX;
/// The items that clients push, in this order.
const ITEMS: [i64; 8] = [17, 42, 88, 23, 65, 31, 54, 79];

/// A world that turns plays into moves. Each write finishes at once, unless the play says otherwise.
///
/// Call [`Stage::play`] until it returns harm, and then [`Stage::end`].
pub(crate) struct Stage<'a> {
    world: World<'a>,
    moves: Vec<(Instant, Move)>,
    /// Whether the next move shares its instant with the last one.
    is_at_once: bool,
    /// For each sender and receiver, the number of the latest message that has arrived or is held.
    delivered: BTreeMap<(NodeId, NodeId), u32>,
    /// The messages that stay on their way: sender, receiver and number.
    held: Vec<(NodeId, NodeId, u32)>,
    /// The number of pushes, if a play has created the queue.
    pushes: Option<usize>,
}

impl<'a> Stage<'a> {
    /// Begins in a world whose last move has taken it over.
    pub(crate) fn new(world: World<'a>) -> Stage<'a> {
        Stage {
            world,
            moves: Vec::new(),
            is_at_once: false,
            delivered: BTreeMap::new(),
            held: Vec::new(),
            pushes: None,
        }
    }

    /// Returns the moves, and a conflict between nodes that has not ended the run.
    pub(crate) fn end(self) -> (Vec<(Instant, Move)>, Option<Violation>) {
        (self.moves, self.world.judge_calls().err())
    }

    /// Returns the leader of the latest term.
    pub(crate) fn latest_leader(&self) -> Option<NodeId> {
        let leaders = self.world.nodes().map(Node::view).filter(|view| view.role == Role::Leader);
        leaders.max_by_key(|view| view.term).map(|view| view.id)
    }

    /// Makes the moves of a play.
    ///
    /// # Errors
    /// They do harm that ends the run.
    pub(crate) fn play(&mut self, play: &Play) -> Result<(), Violation> {
        match *play {
            Play::Stand(candidate, ref voters) => self.stand(candidate, voters, TIMEOUTS_MAX),
            Play::Rival(candidate, ref voters) => self.stand(candidate, voters, 1),
            Play::Canvass(candidate, ref voters) => self.canvass(candidate, voters),
            Play::Create(leader) if self.leads(leader) => self.create(leader),
            Play::Command(leader) if self.leads(leader) => match self.pushes {
                None => self.step(leader, Move::Propose(leader, self.world.events())),
                Some(pushes) if pushes < ITEMS.len() => {
                    self.pushes = Some(pushes + usize::from(self.idle_client().is_some()));
                    self.call(leader, QueueCall::Push(ITEMS[pushes]))
                }
                Some(_) => Ok(()),
            },
            Play::Backlog(leader, follower, batches) if self.leads(leader) => self.backlog(leader, follower, batches),
            Play::Read(leader) if self.leads(leader) && self.pushes.is_some() => self.call(leader, QueueCall::Size),
            Play::Retry(leader) if self.leads(leader) && self.pushes.is_some() => {
                let waiting = Vec::from_iter((0..CLIENTS).filter(|client| !self.world.is_client_idle(*client)));
                (waiting.into_iter()).try_for_each(|client| self.step(leader, Move::Retry(client, leader)))
            }
            Play::Pops { client, leader, ref followers } => self.pops(client, leader, followers),
            Play::Heartbeat(leader) if self.leads(leader) => self.step(leader, Move::FireTimer(leader)),
            Play::SetVoters(leader, voters) if self.leads(leader) => self.step(leader, Move::SetVoters(leader, voters)),
            Play::Create(_)
            | Play::Command(_)
            | Play::Backlog(..)
            | Play::Read(_)
            | Play::Retry(_)
            | Play::Heartbeat(_)
            | Play::SetVoters(..) => Ok(()),
            Play::Exchange { leader, follower, trips, holds_reply } => {
                self.exchange((leader, follower), trips, holds_reply)
            }
            Play::Rounds(leader, ref followers, rounds) => {
                (0..rounds).try_for_each(|_| self.round(leader, followers).map(drop))
            }
            Play::OldEntries(leader, follower) => self.copy_old_entries(leader, follower),
            Play::Unflushed(from, to) => {
                (self.take_latest(from, to)).map_or(Ok(()), |number| self.make(Move::Deliver { from, to, number }))
            }
            Play::Flush(id) => self.make(Move::Flush(id)),
            Play::Hold(from, to) => {
                let latest = self.world.latest_held(from, to);
                self.held.extend(latest.map(|(number, _)| (from, to, number)));
                Ok(())
            }
            Play::LateMessages(receiver) => {
                let late = Vec::from_iter(self.held.extract_if(.., |(_, to, _)| *to == receiver));
                late.into_iter().try_for_each(|(from, to, number)| self.step(to, Move::Deliver { from, to, number }))
            }
            Play::OldMessage(from, to, choice) => {
                let Some((latest, _)) = self.world.latest_held(from, to) else {
                    return Ok(());
                };
                let number = choice % (latest + 1);
                self.step(to, Move::Deliver { from, to, number })
            }
            Play::Restart(id) => self.step(id, Move::Restart(id)),
            Play::Crash(id) => self.make(Move::Crash(id)),
            Play::Tear(id) => self.make(Move::Tear(id)),
            Play::FlipBit(id) => self.make(Move::FlipBit(id)),
            Play::Wipe(id) => self.step(id, Move::Wipe(id)),
        }
    }

    fn node(&self, id: NodeId) -> Option<&Node> {
        self.world.nodes().find(|node| node.view().id == id)
    }

    fn leads(&self, id: NodeId) -> bool {
        self.node(id).is_some_and(|node| node.view().role == Role::Leader)
    }

    fn make(&mut self, next: Move) -> Result<(), Violation> {
        let is_at_once = self.is_at_once || matches!(next, Move::Flush(_));
        let at = self.world.now() + if is_at_once { Duration(0) } else { STEP };
        let answered = self.world.answered();
        self.moves.push((at, next));
        self.world.make_move_at(at, next)?;
        if self.world.answered() == answered {
            return Ok(());
        }
        // After a conflict between nodes, the plays go on until a client notices it.
        (self.world.judge_calls().err()).filter(|harm| harm.guarantee == Guarantee::Linearizable).map_or(Ok(()), Err)
    }

    /// Makes a move, and finishes the writes that it has caused on a node. One write can cause another, such as that of a snapshot.
    fn step(&mut self, id: NodeId, next: Move) -> Result<(), Violation> {
        self.make(next)?;
        for _ in 0..WRITES_MAX {
            if self.node(id).and_then(Node::awaited).is_none() {
                break;
            }
            self.make(Move::Flush(id))?;
        }
        Ok(())
    }

    /// Returns the number of the latest message to a running node, the first time that it is asked for.
    fn take_latest(&mut self, from: NodeId, to: NodeId) -> Option<u32> {
        let (number, _) = self.node(to).and(self.world.latest_held(from, to))?;
        (self.delivered.insert((from, to), number) != Some(number)).then_some(number)
    }

    /// Delivers the latest message between two nodes, unless it has arrived already. Reports whether it did.
    fn deliver_latest(&mut self, from: NodeId, to: NodeId) -> Result<bool, Violation> {
        let Some(number) = self.take_latest(from, to) else {
            return Ok(false);
        };
        self.step(to, Move::Deliver { from, to, number }).map(|()| true)
    }

    /// Delivers the latest message of each link in one step. Returns the links that had one.
    fn deliver_at_once(&mut self, links: Vec<(NodeId, NodeId)>) -> Result<Vec<(NodeId, NodeId)>, Violation> {
        let mut used = Vec::new();
        for (from, to) in links {
            self.is_at_once = !used.is_empty();
            used.extend(self.deliver_latest(from, to)?.then_some((from, to)));
        }
        self.is_at_once = false;
        Ok(used)
    }

    /// Delivers the latest messages of a leader, and then the replies. Reports whether there was one.
    fn round(&mut self, leader: NodeId, followers: &[NodeId]) -> Result<bool, Violation> {
        let links = followers.iter().filter(|_| self.leads(leader)).map(|id| (leader, *id));
        let used = self.deliver_at_once(links.collect())?;
        self.deliver_at_once(used.iter().map(|(_, follower)| (*follower, leader)).collect())?;
        Ok(!used.is_empty())
    }

    fn exchange(
        &mut self,
        (leader, follower): (NodeId, NodeId),
        trips: u8,
        holds_reply: bool,
    ) -> Result<(), Violation> {
        for left in (0..trips).rev() {
            if !self.leads(leader) || !self.deliver_latest(leader, follower)? {
                break;
            }
            if left == 0 && holds_reply {
                let reply = self.take_latest(follower, leader);
                self.held.extend(reply.map(|number| (follower, leader, number)));
            } else {
                self.deliver_latest(follower, leader)?;
            }
        }
        Ok(())
    }

    fn copy_old_entries(&mut self, from: NodeId, to: NodeId) -> Result<(), Violation> {
        for _ in 0..ALL_TRIPS {
            let Some((number, Message::AppendEntries(append))) = self.world.latest_held(from, to) else {
                break;
            };
            let old = append.entries.iter().filter(|entry| entry.term < append.term).count();
            if old > 0 && self.take_latest(from, to).is_some() {
                let last = LogIndex(append.prev_log_index.0 + old as u64);
                self.step(to, Move::DeliverPart { from, to, number, last })?;
                return self.deliver_latest(to, from).map(drop);
            }
            if old == 0 && !append.entries.is_empty() {
                // A heartbeat finds out what the follower has, and copies nothing.
                self.step(from, Move::FireTimer(from))?;
            }
            self.exchange((from, to), 1, false)?;
        }
        Ok(())
    }

    fn stand(&mut self, candidate: NodeId, voters: &[NodeId], timeouts_max: usize) -> Result<(), Violation> {
        if self.leads(candidate) {
            self.step(candidate, Move::Restart(candidate))?;
        }
        let term_of = |stage: &Self, id: &NodeId| stage.node(*id).map(|node| node.view().term);
        let highest = voters.iter().map(|id| term_of(self, id)).max().flatten();
        for _ in 0..timeouts_max {
            self.step(candidate, Move::FireTimer(candidate))?;
            if term_of(self, &candidate) > highest || self.leads(candidate) {
                break;
            }
        }
        self.canvass(candidate, voters)
    }

    fn canvass(&mut self, candidate: NodeId, voters: &[NodeId]) -> Result<(), Violation> {
        for &voter in voters {
            if !self.leads(candidate) && self.deliver_latest(candidate, voter)? {
                self.deliver_latest(voter, candidate)?;
            }
        }
        Ok(())
    }

    /// Creates the queue. All nodes get it even if the leader does not wait for them, so that a run loses an item, and not the whole queue.
    fn create(&mut self, leader: NodeId) -> Result<(), Violation> {
        let all = Vec::from_iter(self.world.nodes().map(|node| node.view().id));
        self.round(leader, &all)?;
        self.serve(0, (leader, &all), QueueCall::Create)?;
        for _ in 0..ALL_TRIPS {
            let end_of = |id: &NodeId| self.node(*id).map(|node| node.view().last_index());
            if all.iter().all(|id| end_of(id) == end_of(&leader)) || !self.round(leader, &all)? {
                break;
            }
        }
        self.pushes = self.world.is_client_idle(0).then_some(0);
        Ok(())
    }

    fn backlog(&mut self, leader: NodeId, follower: NodeId, batches: u8) -> Result<(), Violation> {
        for _ in 0..batches {
            for number in 0..APPLY_ENTRIES_MAX / 2 {
                self.is_at_once = number > 0;
                self.make(Move::Propose(leader, self.world.events()))?;
            }
            self.is_at_once = false;
            self.step(leader, Move::FireTimer(leader))?;
            self.exchange((leader, follower), ALL_TRIPS, false)?;
        }
        Ok(())
    }

    fn idle_client(&self) -> Option<u16> {
        (0..CLIENTS).find(|client| *client != POPPING_CLIENT && self.world.is_client_idle(*client))
    }

    fn call(&mut self, leader: NodeId, call: QueueCall) -> Result<(), Violation> {
        (self.idle_client()).map_or(Ok(()), |client| self.step(leader, Move::Call(client, leader, call)))
    }

    /// Makes a call, and delivers the messages of the leader until the client has its answer.
    fn serve(
        &mut self,
        client: u16,
        (leader, followers): (NodeId, &[NodeId]),
        call: QueueCall,
    ) -> Result<(), Violation> {
        self.step(leader, Move::Call(client, leader, call))?;
        for _ in 0..ALL_ROUNDS {
            if self.world.is_client_idle(client) || !self.leads(leader) {
                break;
            }
            if !self.round(leader, followers)? {
                self.step(leader, Move::FireTimer(leader))?;
            }
        }
        Ok(())
    }

    /// Pops once more than there were pushes, or until the queue is empty or a pop gets no answer.
    fn pops(&mut self, client: u16, leader: NodeId, followers: &[NodeId]) -> Result<(), Violation> {
        for _ in 0..self.pushes.map_or(0, |pushes| pushes + 1) {
            let last = self.world.history().calls().last();
            let is_empty = last.is_some_and(|call| {
                matches!(call.operation, Operation::Write(Write::Pop { .. }))
                    && call.returned.is_some_and(|returned| returned.result.is_err())
            });
            if is_empty || !self.leads(leader) || !self.world.is_client_idle(client) {
                break;
            }
            self.serve(client, (leader, followers), QueueCall::Pop)?;
        }
        Ok(())
    }
}
