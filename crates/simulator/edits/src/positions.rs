//! Prepared positions, in which Raft's rules are needed most. The edited nodes play the way there themselves, so each position can occur.

use raft_core::NodeId;

use crate::plays::{Plan, Play};

/// A position with its name.
pub(crate) struct Position {
    pub(crate) name: &'static str,
    pub(crate) plan: fn() -> Plan,
}

pub(crate) const POSITIONS: [Position; 5] = [
    Position {
        name: "figure 7 with three nodes",
        plan: figure_7,
    },
    Position {
        name: "a new leader, with a snapshot after each entry",
        plan: with_snapshots,
    },
    Position {
        name: "figure 8 (a)",
        plan: figure_8_a,
    },
    Position {
        name: "figure 8 (b)",
        plan: figure_8_b,
    },
    Position {
        name: "a reply that outlives its term",
        plan: late_reply,
    },
];

fn stand(candidate: u8, voters: &[u8]) -> Play {
    Play::Stand(NodeId(candidate), voters.iter().copied().map(NodeId).collect())
}

fn command(leader: u8) -> Play {
    Play::Command(NodeId(leader))
}

fn copy(leader: u8, follower: u8) -> Play {
    Play::whole_exchange(NodeId(leader), NodeId(follower))
}

fn plan(nodes: u8, plays: impl IntoIterator<Item = Play>) -> Plan {
    Plan {
        nodes,
        snapshot_after: u64::MAX,
        plays: Vec::from_iter(plays),
    }
}

/// Node 1 has the longest log, with entries that nobody else has. The others have a later term, which only Node 2 knows to be committed.
fn figure_7() -> Plan {
    plan(
        3,
        [
            stand(1, &[2, 3]),
            copy(1, 2),
            command(1),
            command(1),
            stand(2, &[3, 1]),
            copy(2, 3),
        ],
    )
}

/// Node 1 has just won. A follower that misses two entries will need a snapshot.
fn with_snapshots() -> Plan {
    Plan {
        snapshot_after: 1,
        ..plan(3, [stand(1, &[2, 3])])
    }
}

/// Node 1 has copied an entry to Node 2 alone.
fn figure_8_a() -> Plan {
    plan(5, [stand(1, &[2, 3, 4, 5]), copy(1, 2)])
}

/// Then Node 5 has won the next term, and has another entry at that index.
fn figure_8_b() -> Plan {
    let mut plan = figure_8_a();
    plan.plays.push(stand(5, &[3, 4, 2, 1]));
    plan
}

/// Node 2 has confirmed entries of Node 1, but its reply is still on its way. Node 5 has overwritten them on Node 1 since.
fn late_reply() -> Plan {
    let held = Play::Exchange {
        leader: NodeId(1),
        follower: NodeId(2),
        trips: 2,
        holds_reply: true,
    };
    plan(
        5,
        [
            stand(1, &[2, 3, 4, 5]),
            command(1),
            held,
            stand(5, &[3, 4, 2, 1]),
            copy(5, 1),
        ],
    )
}
