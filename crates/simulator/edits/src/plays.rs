//! Defines the plays of an opponent.
//!
//! A search of all states cannot follow five nodes through four terms, and random faults rarely hit the right message. A *play* is a
//! few messages that belong together, such as one election. Twenty random plays go much further than twenty steps.

use raft_core::NodeId;

/// So many round trips bring a follower up to date: one to find the end of its log, one for a conflict, and two for entries.
pub(crate) const ALL_TRIPS: u8 = 4;
/// So many serve a call that needs a session, or a change of the members, at followers that are behind.
pub(crate) const ALL_ROUNDS: u8 = 7;

/// A few steps that belong together. One that is impossible has no effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Play {
    /// A node stands in a new term, and asks these voters in turn until it has won. If it still leads an old term, it crashes first.
    Stand(NodeId, Vec<NodeId>),
    /// The same in the node's next term, in which others may have voted already.
    Rival(NodeId, Vec<NodeId>),
    /// A candidate's requests reach these voters only now.
    Canvass(NodeId, Vec<NodeId>),
    /// A client creates the queue at a leader, and all nodes store that.
    Create(NodeId),
    /// A leader gets a command: a client's push, if there is a queue.
    Command(NodeId),
    /// A leader gets so many batches of commands, and copies them to a follower. A node applies two batches in one step.
    Backlog(NodeId, NodeId, u8),
    /// A client asks a leader for the size of the queue.
    Read(NodeId),
    /// The clients that wait for an answer ask this leader.
    Retry(NodeId),
    /// A client pops at a leader until the queue is empty. These followers hear from the leader meanwhile.
    Pops { client: u16, leader: NodeId, followers: Vec<NodeId> },
    /// A leader sends heartbeats. Its earlier messages that have not arrived are lost.
    Heartbeat(NodeId),
    /// A leader and a follower exchange their latest messages, up to so many times. The last reply can stay on its way.
    Exchange { leader: NodeId, follower: NodeId, trips: u8, holds_reply: bool },
    /// A leader exchanges messages with all these followers at once, up to so many times.
    Rounds(NodeId, Vec<NodeId>, u8),
    /// A leader brings a follower up to the last entry of an earlier term, as if no more had fitted into the message.
    OldEntries(NodeId, NodeId),
    /// The second node gets the latest message of the first. Its writes do not finish yet.
    Unflushed(NodeId, NodeId),
    /// The oldest write of a node finishes.
    Flush(NodeId),
    /// The latest message between two nodes stays on its way, or a copy of it.
    Hold(NodeId, NodeId),
    /// The messages to a node arrive that have stayed on their way.
    LateMessages(NodeId),
    /// One of the earlier messages between two nodes arrives, perhaps again. The number chooses it.
    OldMessage(NodeId, NodeId, u32),
    /// A node crashes and starts again.
    Restart(NodeId),
    /// A node crashes and stays down.
    Crash(NodeId),
    /// A node crashes in the middle of its unfinished writes, and stays down.
    Tear(NodeId),
    /// A node crashes, a bit of its long log flips, and it stays down.
    FlipBit(NodeId),
    /// A node starts again with an empty disk.
    Wipe(NodeId),
    /// A leader is asked to make the nodes with these bits the members.
    SetVoters(NodeId, u16),
}

impl Play {
    /// Returns the play in which a leader brings a follower up to date.
    pub(crate) fn whole_exchange(leader: NodeId, follower: NodeId) -> Play {
        Play::Exchange { leader, follower, trips: ALL_TRIPS, holds_reply: false }
    }

    /// Lets a candidate or a last leader turn to all these nodes.
    pub(crate) fn widen(&mut self, nodes: &[NodeId]) {
        if let Play::Stand(own, others) | Play::Pops { leader: own, followers: others, .. } = self {
            let further = Vec::from_iter(nodes.iter().filter(|id| *id != own && !others.contains(id)).copied());
            others.extend(further);
        }
    }

    /// Returns plays that do a little less than this one.
    pub(crate) fn simpler(&self) -> Vec<Play> {
        match *self {
            Play::Exchange { leader, follower, trips, holds_reply } => {
                let exchange = |trips| Play::Exchange { leader, follower, trips, holds_reply };
                (1..trips).map(exchange).collect()
            }
            Play::Rounds(leader, ref followers, rounds) => {
                (1..rounds).map(|rounds| Play::Rounds(leader, followers.clone(), rounds)).collect()
            }
            Play::Stand(candidate, ref voters) => without_one(voters).map(|it| Play::Stand(candidate, it)).collect(),
            Play::Rival(candidate, ref voters) => without_one(voters).map(|it| Play::Rival(candidate, it)).collect(),
            Play::Pops { client, leader, ref followers } => {
                let pops = |client, followers| Play::Pops { client, leader, followers };
                // The first client needs no new session.
                let of_first = (client > 0).then(|| pops(0, followers.clone()));
                (of_first.into_iter().chain(without_one(followers).map(|it| pops(client, it)))).collect()
            }
            _ => Vec::new(),
        }
    }
}

fn without_one(nodes: &[NodeId]) -> impl Iterator<Item = Vec<NodeId>> {
    (0..nodes.len()).map(|left_out| [&nodes[..left_out], &nodes[left_out + 1..]].concat())
}
