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
        Rule::CommitByBothMajorities => {
            (1..=ALL_ROUNDS).map(|rounds| plan(2, u64::MAX, commit_by_old_voters(rounds))).collect()
        }
        Rule::CommitBeforeChange => {
            (1..=ALL_ROUNDS).map(|rounds| plan(2, u64::MAX, early_end_of_change(rounds))).collect()
        }
        Rule::ConfigurationFollowsTruncation => {
            (1..=ALL_ROUNDS).map(|rounds| plan(2, u64::MAX, dropped_configuration(rounds))).collect()
        }
        Rule::HardStateInOneRecord => vec![plan(0, u64::MAX, torn_vote())],
        Rule::RefuseDamagedLog => vec![plan(0, u64::MAX, damaged_log())],
        _ => Vec::new(),
    }
}

/// Returns the plays after which Node 1 leads, and there is a queue.
fn with_queue() -> Vec<Play> {
    vec![Play::Stand(ONE, vec![TWO, THREE]), Play::Create(ONE)]
}

/// Returns the plays in which a leader confirms a push that only these followers have.
fn push(leader: NodeId, followers: &[NodeId]) -> Vec<Play> {
    vec![Play::Command(leader), Play::Rounds(leader, followers.to_vec(), ALL_TRIPS)]
}

/// Returns the plays in which a node wins with these votes, and a client pops there.
fn win_and_pop(leader: NodeId, voters: &[NodeId]) -> Vec<Play> {
    let pops = Play::Pops { client: POPPING_CLIENT, leader, followers: voters.to_vec() };
    vec![Play::Stand(leader, voters.to_vec()), pops]
}

/// Node 3 hears from the leader that it has voted for, but gets no entry. Then the request of a rival arrives.
fn forgotten_vote() -> Vec<Play> {
    let heartbeat = Play::Rounds(ONE, vec![THREE], 1);
    let won = [Play::Rival(TWO, Vec::new()), Play::Rival(ONE, vec![THREE])];
    [won.to_vec(), vec![Play::Heartbeat(ONE), heartbeat, Play::Canvass(TWO, vec![THREE])]].concat()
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
    let read = [Play::Stand(ONE, vec![TWO]), Play::Read(ONE), Play::Rounds(ONE, vec![TWO], ALL_TRIPS)];
    [with_queue(), vec![Play::Backlog(ONE, TWO, 5)], push(ONE, &[TWO]), read.to_vec()].concat()
}

/// Node 2 commits with the old voters, and Node 1 wins with the new ones.
fn commit_by_old_voters(rounds: u8) -> Vec<Play> {
    [
        with_queue(),
        half_a_change(rounds),
        vec![Play::Stand(TWO, vec![THREE, FOUR, FIVE])],
        push(TWO, &[THREE]),
        win_and_pop(ONE, &[FOUR, FIVE]),
    ]
    .concat()
}

/// Returns the plays that begin a change to the voters 1, 4 and 5. After the right number of rounds, only Node 1 has the joint
/// configuration.
fn half_a_change(rounds: u8) -> Vec<Play> {
    vec![Play::SetVoters(ONE, 0b11001), Play::Rounds(ONE, vec![TWO, THREE, FOUR, FIVE], rounds)]
}

/// Node 1 wins again, and at once leaves the joint configuration that the old voters lack. They elect Node 2.
fn early_end_of_change(rounds: u8) -> Vec<Play> {
    [
        with_queue(),
        half_a_change(rounds),
        vec![Play::Stand(ONE, vec![TWO, FOUR])],
        push(ONE, &[FOUR]),
        win_and_pop(TWO, &[THREE]),
    ]
    .concat()
}

/// Node 2 overwrites the joint configuration of Node 1, which keeps it in force, wins, and finishes the change without the old voters.
fn dropped_configuration(rounds: u8) -> Vec<Play> {
    let overwritten = [
        Play::Stand(TWO, vec![THREE]),
        Play::Rounds(TWO, vec![ONE], ALL_TRIPS),
        Play::Stand(ONE, vec![TWO, FOUR]),
        Play::Rounds(ONE, vec![FOUR], ALL_TRIPS),
        Play::Rounds(ONE, vec![TWO], 1),
    ];
    [with_queue(), half_a_change(rounds), overwritten.to_vec(), push(ONE, &[FOUR]), win_and_pop(TWO, &[THREE])].concat()
}

/// Node 3 has voted for Node 1 in term 2, and hears of term 3. Its disk keeps the empty vote but not the term, so it votes for Node 2, too.
fn torn_vote() -> Vec<Play> {
    vec![
        Play::Rival(THREE, Vec::new()),
        Play::Hold(THREE, ONE),
        Play::Rival(TWO, Vec::new()),
        Play::Rival(TWO, Vec::new()),
        Play::Stand(ONE, vec![THREE]),
        Play::Rival(ONE, Vec::new()),
        Play::LateMessages(ONE),
        Play::Unflushed(ONE, THREE),
        Play::Tear(THREE),
        Play::Restart(THREE),
        Play::Canvass(TWO, vec![THREE]),
    ]
}

/// Only Nodes 1 and 2 have a push. Node 2 starts with the part of its log before the damage, and wins with the vote of Node 3.
fn damaged_log() -> Vec<Play> {
    [
        with_queue(),
        vec![Play::Backlog(ONE, TWO, 3)],
        push(ONE, &[TWO]),
        vec![Play::FlipBit(TWO), Play::Restart(TWO)],
        win_and_pop(TWO, &[THREE]),
    ]
    .concat()
}
