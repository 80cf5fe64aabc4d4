//! Prepared positions, in which Raft's rules are needed most. The changed nodes play the way there themselves, so each position can occur.

use raft_core::{Features, NodeId};

use crate::plan::{Opening, Plan};
use crate::plays::Play;
use crate::subject::Subject;

/// A position with its name.
pub(crate) struct Position {
    pub(crate) name: &'static str,
    nodes: u8,
    /// The number of applied entries after which a node takes a snapshot.
    snapshot_after: u64,
    /// The first of these makes Node 1 the leader.
    plays: fn() -> Vec<Play>,
}

const fn position(name: &'static str, nodes: u8, plays: fn() -> Vec<Play>) -> Position {
    Position { name, nodes, snapshot_after: u64::MAX, plays }
}

pub(crate) const POSITIONS: [Position; 7] = [
    position("figure 7 with three nodes", 3, figure_7),
    // A follower that misses two entries will need a snapshot.
    Position { snapshot_after: 1, ..position("a new leader, with a snapshot after each entry", 3, new_leader) },
    position("figure 8 (a)", 5, figure_8_a),
    position("figure 8 (b)", 5, figure_8_b),
    position("figure 8 (c)", 5, figure_8_c),
    position("a reply that outlives its term", 5, late_reply),
    Position { snapshot_after: 1, ..position("a snapshot that appends have overtaken", 3, late_snapshot) },
];

impl Position {
    /// Returns the plan that leads there.
    pub(crate) fn plan(&self, subject: Subject<'_>) -> Plan {
        Plan {
            opening: Opening::empty(subject.for_moves(self.nodes, Features::NONE), self.snapshot_after),
            plays: (self.plays)(),
        }
    }
}

fn stand(candidate: u8, voters: &[u8]) -> Play {
    Play::Stand(NodeId(candidate), voters.iter().copied().map(NodeId).collect())
}

fn command(leader: u8) -> Play {
    Play::Command(NodeId(leader))
}

fn copy(leader: u8, follower: u8) -> Play {
    Play::whole_exchange(NodeId(leader), NodeId(follower))
}

/// Node 1 has the longest log, with entries that nobody else has. The others have a later term, which only Node 2 knows to be committed.
fn figure_7() -> Vec<Play> {
    let first_term = [stand(1, &[2, 3]), copy(1, 2), command(1), command(1)];
    first_term.into_iter().chain([stand(2, &[3, 1]), copy(2, 3)]).collect()
}

fn new_leader() -> Vec<Play> {
    vec![stand(1, &[2, 3])]
}

/// Node 1 has copied an entry to Node 2 alone.
fn figure_8_a() -> Vec<Play> {
    vec![stand(1, &[2, 3, 4, 5]), copy(1, 2)]
}

/// Then Node 5 has won the next term, and has another entry at that index.
fn figure_8_b() -> Vec<Play> {
    figure_8_a().into_iter().chain([stand(5, &[3, 4, 2, 1])]).collect()
}

/// Then Node 1 has won again, and has copied its old entry to a majority.
fn figure_8_c() -> Vec<Play> {
    let copies = [2, 3].map(|follower| Play::OldEntries(NodeId(1), NodeId(follower)));
    figure_8_b().into_iter().chain([stand(1, &[2, 3, 4, 5])]).chain(copies).collect()
}

/// Node 2 has confirmed entries of Node 1, but its reply is still on its way. Node 5 has overwritten them on Node 1 since.
fn late_reply() -> Vec<Play> {
    let held = Play::Exchange { leader: NodeId(1), follower: NodeId(2), trips: 2, holds_reply: true };
    vec![stand(1, &[2, 3, 4, 5]), command(1), held, stand(5, &[3, 4, 2, 1]), copy(5, 1)]
}

/// Node 1 has sent Node 3 a snapshot, because three appends were late. These have arrived first, and only Node 3 has confirmed the last.
fn late_snapshot() -> Vec<Play> {
    let [one, two, three] = [1, 2, 3].map(NodeId);
    let trip = |follower, holds_reply| Play::Exchange { leader: one, follower, trips: 1, holds_reply };
    vec![
        stand(1, &[2, 3]),
        Play::Rounds(one, vec![two, three], 2),
        command(1),
        Play::Hold(one, three),
        trip(two, true),
        command(1),
        Play::Hold(one, three),
        trip(two, true),
        command(1),
        Play::Hold(one, three),
        Play::LateMessages(one),
        Play::Heartbeat(one),
        trip(three, false),
        Play::LateMessages(three),
        Play::Hold(one, three),
        Play::Unflushed(three, one),
        Play::LateMessages(three),
    ]
}
