//! Plans for the switches whose harm needs so many exact steps that random plans do not find it.
//!
//! They are only where a search begins. The nodes carry them out, and the checkers decide whether there is harm.

use raft_core::{Features, NodeId, Rule};

use crate::plan::{Opening, Plan};
use crate::plays::{ALL_ROUNDS, ALL_TRIPS, Play};
use crate::stage::POPPING_CLIENT;
use crate::subject::Subject;

const ONE: NodeId = NodeId(1);
const TWO: NodeId = NodeId(2);
const THREE: NodeId = NodeId(3);
const FOUR: NodeId = NodeId(4);
const FIVE: NodeId = NodeId(5);

/// Returns the plans for a rule. Each has three founders.
pub(crate) fn known_plans(rule: Rule, features: Features) -> Vec<Plan> {
    let plan = |spares: u8, snapshot_after, plays| {
        let mut scenario = Subject::Without(rule).for_moves(3 + spares, features);
        scenario.settings.spares = spares;
        let opening = Opening::empty(scenario, snapshot_after);
        Plan { opening, plays }
    };
    match rule {
        Rule::VoteKeptInTerm => vec![plan(0, u64::MAX, forgotten_vote())],
        Rule::IgnoreOldSnapshot => vec![plan(0, 1, old_snapshot())],
        Rule::IgnoreLateFsync => vec![plan(0, u64::MAX, late_flush())],
        Rule::OnlyAcceptanceConfirms => vec![plan(0, u64::MAX, late_refusal())],
        Rule::ApplyBeforeRead => vec![plan(0, u64::MAX, read_during_backlog())],
        Rule::CommitByBothMajorities => (1..=ALL_ROUNDS)
            .map(|rounds| plan(2, u64::MAX, commit_by_old_voters(rounds)))
            .collect(),
        _ => Vec::new(),
    }
}

/// Returns the plays after which Node 1 leads, and there is a queue.
fn with_queue() -> Vec<Play> {
    vec![Play::Stand(ONE, vec![TWO, THREE]), Play::Create(ONE)]
}

/// Returns the plays in which a leader confirms a push that only these followers have.
fn push(leader: NodeId, followers: &[NodeId]) -> Vec<Play> {
    vec![
        Play::Command(leader),
        Play::Rounds(leader, followers.to_vec(), ALL_TRIPS),
    ]
}

/// Returns the plays in which a node wins with these votes, and a client pops there.
fn win_and_pop(leader: NodeId, voters: &[NodeId]) -> Vec<Play> {
    let pops = Play::Pops {
        client: POPPING_CLIENT,
        leader,
        followers: voters.to_vec(),
    };
    vec![Play::Stand(leader, voters.to_vec()), pops]
}

/// Node 3 hears from the leader that it has voted for, but gets no entry. Then the request of a rival arrives.
fn forgotten_vote() -> Vec<Play> {
    let heartbeat = Play::Rounds(ONE, vec![THREE], 1);
    let won = [Play::Rival(TWO, Vec::new()), Play::Rival(ONE, vec![THREE])];
    [
        won.to_vec(),
        vec![Play::Heartbeat(ONE), heartbeat, Play::Canvass(TWO, vec![THREE])],
    ]
    .concat()
}

/// A snapshot reaches Node 3 again, after it has stored later pushes that Node 2 lacks.
fn old_snapshot() -> Vec<Play> {
    let trip = [Play::Hold(ONE, THREE), Play::Rounds(ONE, vec![THREE], 1)];
    let catch_up = trip.into_iter().cycle().take(2 * usize::from(ALL_TRIPS)).collect();
    [
        with_queue(),
        push(ONE, &[TWO]),
        push(ONE, &[TWO]),
        vec![Play::Heartbeat(ONE)],
        catch_up,
        push(ONE, &[THREE]),
        push(ONE, &[THREE]),
        vec![Play::LateMessages(THREE)],
        win_and_pop(TWO, &[THREE]),
    ]
    .concat()
}

/// Node 2 overwrites an entry of Node 1 while that writes its new term. Node 1 confirms the entry after this write, and crashes.
fn late_flush() -> Vec<Play> {
    vec![
        Play::Stand(ONE, vec![TWO]),
        Play::Stand(TWO, Vec::new()),
        Play::Unflushed(TWO, ONE),
        Play::Canvass(TWO, vec![THREE]),
        Play::Unflushed(TWO, ONE),
        Play::Flush(ONE),
        Play::Unflushed(ONE, TWO),
        Play::Restart(ONE),
        Play::Stand(ONE, vec![THREE]),
        Play::Rounds(ONE, vec![THREE], ALL_TRIPS),
    ]
}

/// Node 1 leads again, and Node 2 refuses an append of its first term. That refusal arrives when Node 2 has confirmed a push as leader.
fn late_refusal() -> Vec<Play> {
    let first_term = [Play::Read(ONE), Play::Hold(ONE, TWO), Play::Rounds(ONE, vec![THREE], 1)];
    let second_term = [
        Play::Stand(ONE, vec![TWO, THREE]),
        Play::Rounds(ONE, vec![TWO, THREE], ALL_TRIPS),
        Play::LateMessages(TWO),
        Play::Hold(TWO, ONE),
    ];
    [
        with_queue(),
        first_term.to_vec(),
        second_term.to_vec(),
        vec![Play::Stand(TWO, vec![THREE])],
        push(TWO, &[THREE]),
        vec![Play::Read(ONE), Play::LateMessages(ONE)],
    ]
    .concat()
}

/// Node 1 starts again and wins. It commits a push behind so many entries that it has not applied it when a read is ready.
fn read_during_backlog() -> Vec<Play> {
    let read = [
        Play::Stand(ONE, vec![TWO]),
        Play::Read(ONE),
        Play::Rounds(ONE, vec![TWO], ALL_TRIPS),
    ];
    [
        with_queue(),
        vec![Play::Backlog(ONE, TWO)],
        push(ONE, &[TWO]),
        read.to_vec(),
    ]
    .concat()
}

/// After so many rounds, only Node 1 has the new voters 1, 4 and 5. Node 2 commits with the old ones, and Node 1 wins with the new ones.
fn commit_by_old_voters(rounds: u8) -> Vec<Play> {
    let change = [
        Play::SetVoters(ONE, 0b11001),
        Play::Rounds(ONE, vec![TWO, THREE, FOUR, FIVE], rounds),
        Play::Stand(TWO, vec![THREE, FOUR, FIVE]),
    ];
    [
        with_queue(),
        change.to_vec(),
        push(TWO, &[THREE]),
        win_and_pop(ONE, &[FOUR, FIVE]),
    ]
    .concat()
}
