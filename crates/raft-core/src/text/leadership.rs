//! The texts about pre-votes, stretched timeouts and transfers of leadership.

use std::fmt::{self, Display, Formatter};

use crate::{Delay, LeadershipEvent, Source, TransferReason};

impl Display for LeadershipEvent {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match *self {
            LeadershipEvent::PreVoteAnswered { candidate, refusal: None } => write!(f, "Would vote for {candidate}"),
            LeadershipEvent::PreVoteAnswered { candidate, refusal: Some(reason) } => {
                write!(f, "Would not vote for {candidate}: {reason}")
            }
            LeadershipEvent::PreVoteCounted { voter, granted: true, votes, needed } => {
                write!(f, "Counted the pre-vote of {voter}: {votes} of {needed} needed")
            }
            LeadershipEvent::PreVoteCounted { voter, votes, needed, .. } => {
                write!(f, "{voter} refused its pre-vote: still {votes} of {needed} needed")
            }
            LeadershipEvent::TimeoutsStretched { tenths, cause } => {
                let factor = format!("{}.{}", tenths / 10, tenths % 10);
                let why = match cause {
                    Some((Delay::Flush, took)) => format!("a flush took {took}"),
                    Some((Delay::RoundTrip, took)) => format!("an answer took {took}"),
                    Some((Delay::LateHeartbeat, late)) => format!("a heartbeat came {late} late"),
                    Some((Delay::LateTimer, late)) => format!("its own timer came {late} late"),
                    None => "the delays have become shorter".to_owned(),
                };
                write!(f, "Election timeouts are {factor} times as long as configured: {why}")
            }
            LeadershipEvent::WokeLate { late } => {
                write!(
                    f,
                    "Noticed its election timeout {late} late: waits once more for the leader"
                )
            }
            LeadershipEvent::TransferStarted { to, reason } => write!(f, "Transfers its leadership to {to}: {reason}"),
            LeadershipEvent::AskedToLead { leader } => {
                write!(f, "Starts an election at once, because {leader} asks it to lead")
            }
            LeadershipEvent::TransferSucceeded { to } => write!(f, "Transferred its leadership to {to}"),
            LeadershipEvent::TransferFailed(reason) => write!(f, "Did not transfer its leadership: {reason}"),
            LeadershipEvent::HeartbeatUnanswered => {
                f.write_str("Did not answer the heartbeat: it only advanced the commit index")
            }
        }
    }
}

impl Display for TransferReason {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            TransferReason::Requested => f.write_str("it was asked to"),
            TransferReason::StalledDisk(took) => write!(f, "its own flush is unfinished after {took}"),
            TransferReason::Removed => f.write_str("it is not a voter of the new configuration"),
        }
    }
}

impl LeadershipEvent {
    pub(super) fn source(&self) -> Source {
        match self {
            LeadershipEvent::PreVoteAnswered { .. } | LeadershipEvent::PreVoteCounted { .. } => Source::PreVote,
            LeadershipEvent::TransferStarted { .. }
            | LeadershipEvent::AskedToLead { .. }
            | LeadershipEvent::TransferSucceeded { .. }
            | LeadershipEvent::TransferFailed(_) => Source::Transfer,
            LeadershipEvent::TimeoutsStretched { .. }
            | LeadershipEvent::WokeLate { .. }
            | LeadershipEvent::HeartbeatUnanswered => Source::FtQueue,
        }
    }
}
