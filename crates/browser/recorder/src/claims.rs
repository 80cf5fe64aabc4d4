//! What the recorder claims about elections and commits: as data that tests compare with the simulator, and in words.

use std::fmt::{self, Display, Formatter};

use raft_core::{Duration, Instant, NodeId, Term, VoteRefusal};
use trace::timer_ms;

/// The nodes whose copies a leader counted for a commit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quorum {
    /// The leader.
    pub leader: NodeId,
    /// Whether its own copy can count.
    pub is_voter: bool,
    /// The nodes, in ascending order.
    pub copies: Vec<NodeId>,
}

/// One sentence about an election. Each variant's comment names its fields in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ElectionClaim {
    /// The election is no longer recorded. Or a rule is off, and the winner never stood for this term.
    TooOld,
    /// The previous leader asked the winner to start the election.
    Chosen(NodeId, NodeId),
    /// This node won the same term.
    AlsoWon(NodeId, Term),
    /// This node was a candidate in a term, and got so many votes of so many that it needed.
    Stood(NodeId, Term, u8, usize),
    /// No other node answered the candidate of the previous sentence.
    ReachedNobody,
    /// This node asked for pre-votes.
    AskedForPreVotes(NodeId),
    /// A voter refused a candidate for a reason.
    Refused(NodeId, NodeId, VoteRefusal),
    /// A voter voted for a candidate in the winner's term, at an instant.
    Voted(NodeId, NodeId, Instant),
    /// This node was no candidate in the winner's term, because of its state just before an instant.
    StayedOut(NodeId, Instant, Obstacle),
}

/// Why a node was no candidate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// It did not run.
    Down,
    /// It was paused.
    Paused,
    /// It was transferring its leadership.
    Transferred,
    /// It had lost its disk.
    Rejoining,
    /// It was a learner.
    Learner,
    /// It was no member.
    Outside,
    /// It was in this term already.
    InTerm(Term),
    /// It led this earlier term.
    Led(Term),
    /// It was a pre-candidate.
    LackedPreVotes,
    /// The leader had asked another node to take over.
    NotChosen,
    /// Its timer still ran.
    Timer {
        /// The time that was left.
        left: Duration,
        /// The whole timeout.
        timeout: Duration,
        /// The candidate whose request came at that instant.
        asked_by: Option<NodeId>,
    },
}

impl Display for Quorum {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let leader = self.leader;
        let others = self.copies.iter().filter(|node| **node != leader);
        let copies = others.map(NodeId::to_string).collect::<Vec<_>>().join(", ");
        match (self.copies.contains(&leader), self.is_voter) {
            (true, _) if copies.is_empty() => write!(f, "Its quorum: {leader} alone"),
            (true, _) => write!(f, "Its quorum: {leader} itself, and {copies}"),
            (false, true) => write!(f, "Its quorum: {copies}. {leader} is still writing its own copy"),
            (false, false) => write!(f, "Its quorum: {copies}. {leader} is no longer a voter"),
        }
    }
}

impl Display for ElectionClaim {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match *self {
            ElectionClaim::TooOld => {
                f.write_str("The recorded part of the run does not have the start of this election.")
            }
            ElectionClaim::Chosen(leader, winner) => {
                write!(f, "{leader} asked {winner} to take over, so no timer decided this election.")
            }
            ElectionClaim::AlsoWon(node, term) => write!(f, "{node} won {term}, too. Raft's rules forbid this."),
            ElectionClaim::Stood(node, Term(term), got, needed) => {
                write!(f, "{node} was a candidate in term {term}: it needed {needed} votes and got {got}.")
            }
            ElectionClaim::ReachedNobody => f.write_str("No other node had answered its requests."),
            ElectionClaim::AskedForPreVotes(node) => write!(f, "{node} asked for pre-votes."),
            ElectionClaim::Refused(voter, candidate, reason) => write_refusal(f, voter, candidate, reason),
            ElectionClaim::Voted(_, candidate, _) => write!(f, "It voted for {candidate}."),
            ElectionClaim::StayedOut(node, _, obstacle) => write_obstacle(f, node, obstacle),
        }
    }
}

fn write_obstacle(f: &mut Formatter<'_>, node: NodeId, obstacle: Obstacle) -> fmt::Result {
    match obstacle {
        Obstacle::Down => write!(f, "{node} had crashed."),
        Obstacle::Paused => write!(f, "{node} was paused."),
        Obstacle::Transferred => write!(f, "{node} transferred its leadership."),
        Obstacle::Rejoining => write!(f, "{node} had lost its disk, and had not caught up."),
        Obstacle::Learner => write!(f, "{node} was a learner, and a learner starts no election."),
        Obstacle::Outside => write!(f, "{node} was not a member."),
        Obstacle::InTerm(Term(term)) => write!(f, "{node} was already in term {term}."),
        Obstacle::Led(Term(term)) => write!(f, "{node} still led term {term}, and a leader starts no election."),
        Obstacle::LackedPreVotes => write!(f, "{node} had no majority of pre-votes, so it started no new term."),
        Obstacle::NotChosen => write!(f, "{node} was not asked to take over."),
        Obstacle::Timer { left, timeout, asked_by } => match (asked_by, timer_ms(left), timer_ms(timeout)) {
            (Some(from), 0, _) => write!(f, "{node} got the request of {from} just as its own timer ran out."),
            (Some(from), left, timeout) => {
                write!(f, "{node} had {left} of {timeout} ms left on its timer when the request of {from} came.")
            }
            (None, left, timeout) => {
                write!(f, "{node} had got no request, and had {left} of {timeout} ms left on its timer.")
            }
        },
    }
}

fn write_refusal(f: &mut Formatter<'_>, voter: NodeId, candidate: NodeId, reason: VoteRefusal) -> fmt::Result {
    match reason {
        VoteRefusal::StaleTerm { ours } => {
            write!(f, "{voter} said no to {candidate}: it was already in term {}.", ours.0)
        }
        VoteRefusal::AlreadyVoted { voted_for } if voted_for == voter => {
            write!(f, "{voter} said no to {candidate}: it had voted for itself.")
        }
        VoteRefusal::AlreadyVoted { voted_for } => {
            write!(f, "{voter} said no to {candidate}: it had voted for {voted_for}.")
        }
        VoteRefusal::HearsLeader { .. } => {
            write!(f, "{voter} said no to {candidate}: it had just heard from the leader.")
        }
        VoteRefusal::Rejoining => write!(f, "{voter} said no to {candidate}: it had lost its disk."),
        VoteRefusal::Leading => write!(f, "{voter} said no to {candidate}: it had already won."),
        // Only an edit refuses such a log.
        VoteRefusal::LogBehind { our_last_term, our_last_index, their_last_term, their_last_index }
            if (our_last_term, our_last_index) <= (their_last_term, their_last_index) =>
        {
            write!(f, "{voter} said no to {candidate}, although its own log was not newer.")
        }
        VoteRefusal::LogBehind { .. } => write!(f, "{voter} said no to {candidate}: its own log was newer."),
    }
}
