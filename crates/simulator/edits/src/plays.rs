//! Carries out plays, and reduces them.
//!
//! A search of all states cannot follow five nodes through four terms, and random faults rarely hit the right message. A *play* is a
//! few messages that belong together, such as one election. Twenty random plays go much further than twenty steps.

use std::collections::BTreeMap;

use node::Node;
use raft_core::{Duration, Edits, EmptyDisk, Features, Instant, NodeId, Role, Rules};
use sim::check::Violation;
use sim::{Move, Scenario, World};

/// The time between two steps.
const STEP: Duration = Duration::from_millis(20);
/// The most terms that a candidate skips, to get beyond those of its voters.
const TIMEOUTS_MAX: usize = 4;
/// So many round trips bring a follower up to date: one to find the end of its log, one for a conflict, and two for entries.
pub(crate) const ALL_TRIPS: u8 = 4;

/// A few steps that belong together. One that is impossible has no effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Play {
    /// A node stands in a new term, and asks these voters in turn until it has won. If it still leads an old term, it crashes first.
    Stand(NodeId, Vec<NodeId>),
    /// A leader gets a command.
    Command(NodeId),
    /// A leader sends heartbeats. Its earlier messages that have not arrived are lost.
    Heartbeat(NodeId),
    /// A leader and a follower exchange their latest messages, up to so many times. The last reply can stay on its way.
    Exchange {
        leader: NodeId,
        follower: NodeId,
        trips: u8,
        holds_reply: bool,
    },
    /// The replies to a node arrive that have stayed on their way.
    LateReplies(NodeId),
    /// One of the earlier messages between two nodes arrives, perhaps again. The number chooses it.
    OldMessage(NodeId, NodeId, u32),
    /// A node crashes and starts again.
    Restart(NodeId),
}

/// A cluster, and the plays in it.
#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) nodes: u8,
    /// The number of applied entries after which a node takes a snapshot.
    pub(crate) snapshot_after: u64,
    pub(crate) plays: Vec<Play>,
}

impl Plan {
    /// Carries out the plays, up to the first harm. Returns the run, and the harm if there is any.
    pub(crate) fn carry_out(&self, edits: &Edits) -> (Scenario, Option<Violation>) {
        let mut scenario = Scenario::for_moves(self.nodes, Features::NONE, None).edited(edits);
        scenario.settings.compact_after = self.snapshot_after;
        let world = World::new(&scenario).expect("a cluster that has done nothing has done no harm");
        let mut stage = Stage {
            world,
            moves: Vec::new(),
            delivered: BTreeMap::new(),
            held: Vec::new(),
        };
        let begun = stage.make(Move::TakeOver(Rules::default(), EmptyDisk::Wiped));
        let harm = begun
            .and_then(|()| self.plays.iter().try_for_each(|play| stage.play(play)))
            .err();
        scenario.moves = stage.moves;
        (scenario, harm)
    }

    /// Drops each play that the harm does not need.
    pub(crate) fn reduce(&mut self, edits: &Edits) {
        loop {
            let before = self.plays.len();
            for position in (0..before).rev() {
                let dropped = self.plays.remove(position);
                if self.carry_out(edits).1.is_none() {
                    self.plays.insert(position, dropped);
                }
            }
            if self.plays.len() == before {
                return;
            }
        }
    }
}

impl Play {
    /// Returns the play in which a leader brings a follower up to date.
    pub(crate) fn whole_exchange(leader: NodeId, follower: NodeId) -> Play {
        Play::Exchange {
            leader,
            follower,
            trips: ALL_TRIPS,
            holds_reply: false,
        }
    }
}

/// A world that turns plays into moves. Each write finishes at once.
struct Stage<'a> {
    world: World<'a>,
    moves: Vec<(Instant, Move)>,
    /// For each sender and receiver, the number of the latest message that has arrived or is held.
    delivered: BTreeMap<(NodeId, NodeId), u32>,
    /// The replies that stay on their way: sender, receiver and number.
    held: Vec<(NodeId, NodeId, u32)>,
}

impl Stage<'_> {
    fn node(&self, id: NodeId) -> Option<&Node> {
        self.world.nodes().find(|node| node.view().id == id)
    }

    fn leads(&self, id: NodeId) -> bool {
        self.node(id).is_some_and(|node| node.view().role == Role::Leader)
    }

    fn make(&mut self, next: Move) -> Result<(), Violation> {
        let at = match next {
            Move::TakeOver(..) | Move::Flush(_) => self.world.now(),
            _ => self.world.now() + STEP,
        };
        self.moves.push((at, next));
        self.world.make_move_at(at, next)
    }

    /// Makes a move, and finishes the writes that it has caused on a node. One write can cause another, such as that of a snapshot.
    fn step(&mut self, id: NodeId, next: Move) -> Result<(), Violation> {
        const WRITES_MAX: usize = 4;
        self.make(next)?;
        for _ in 0..WRITES_MAX {
            if self.node(id).and_then(Node::awaited).is_some() {
                self.make(Move::Flush(id))?;
            }
        }
        Ok(())
    }

    /// Returns the number of the latest message between two nodes, the first time that it is asked for.
    fn take_latest(&mut self, from: NodeId, to: NodeId) -> Option<u32> {
        let (number, _) = self.world.latest_held(from, to)?;
        (self.delivered.insert((from, to), number) != Some(number)).then_some(number)
    }

    /// Delivers the latest message between two nodes, unless it has arrived already. Reports whether it did.
    fn deliver_latest(&mut self, from: NodeId, to: NodeId) -> Result<bool, Violation> {
        let Some(number) = self.take_latest(from, to) else {
            return Ok(false);
        };
        self.step(to, Move::Deliver { from, to, number }).map(|()| true)
    }

    fn play(&mut self, play: &Play) -> Result<(), Violation> {
        match *play {
            Play::Stand(candidate, ref voters) => self.stand(candidate, voters),
            Play::Command(leader) if self.leads(leader) => {
                self.step(leader, Move::Propose(leader, self.moves.len() as u64))
            }
            Play::Heartbeat(leader) if self.leads(leader) => self.step(leader, Move::FireTimer(leader)),
            Play::Command(_) | Play::Heartbeat(_) => Ok(()),
            Play::Exchange {
                leader,
                follower,
                trips,
                holds_reply,
            } => {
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
            Play::LateReplies(receiver) => {
                let late = Vec::from_iter(self.held.extract_if(.., |(_, to, _)| *to == receiver));
                late.into_iter()
                    .try_for_each(|(from, to, number)| self.step(to, Move::Deliver { from, to, number }))
            }
            Play::OldMessage(from, to, choice) => match self.world.latest_held(from, to) {
                Some((latest, _)) => self.step(
                    to,
                    Move::Deliver {
                        from,
                        to,
                        number: choice % (latest + 1),
                    },
                ),
                None => Ok(()),
            },
            Play::Restart(id) => self.step(id, Move::Restart(id)),
        }
    }

    fn stand(&mut self, candidate: NodeId, voters: &[NodeId]) -> Result<(), Violation> {
        if self.leads(candidate) {
            self.step(candidate, Move::Restart(candidate))?;
        }
        let term_of = |stage: &Self, id: &NodeId| stage.node(*id).map(|node| node.view().term);
        let highest = voters.iter().map(|id| term_of(self, id)).max().flatten();
        for _ in 0..TIMEOUTS_MAX {
            self.step(candidate, Move::FireTimer(candidate))?;
            if term_of(self, &candidate) > highest || self.leads(candidate) {
                break;
            }
        }
        for &voter in voters {
            if !self.leads(candidate) && self.deliver_latest(candidate, voter)? {
                self.deliver_latest(voter, candidate)?;
            }
        }
        Ok(())
    }
}
