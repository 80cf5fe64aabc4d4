//! What an operator asks for, and the request to the leader that results from it.

use std::fmt;

pub use node::joining::numbering::Newcomer;
use node::joining::numbering::{InUse, Obstacle};
use node::node_numbers;
use node::protocol::AdminRequest;
use raft_core::{Change, NodeId, Refusal, Standing};

use crate::config::ClusterConfig;
use crate::roster::Roster;

/// A change of the members or of the leader.
#[derive(Clone, Debug)]
pub enum MemberRequest {
    /// Makes these nodes voters or learners.
    Add(Vec<Newcomer>, Standing),
    /// Removes these members.
    Remove(Vec<NodeId>),
    /// Makes these members voters.
    Promote(Vec<NodeId>),
    /// Makes this member the leader, or any other one.
    Transfer(Option<NodeId>),
}

/// Why an order has failed. Each text is for a person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MemberRequestError {
    /// The order has an impossible value.
    Invalid(String),
    /// The order names a node that is not a member.
    NoSuchMember(String),
    /// Another member has the number or the address, or another order has replaced this one.
    Conflict(String),
    /// The leader has refused.
    Refused(Refusal),
    /// No leader has accepted the order, and nothing was done.
    Unavailable(String),
    /// The order may have taken effect, or may still.
    Unknown(String),
}

impl MemberRequest {
    /// Returns the request for a leader with these members.
    pub(super) fn request(&self, config: &ClusterConfig, roster: &Roster) -> Result<AdminRequest, MemberRequestError> {
        let member = |id: &NodeId| match roster.member(*id) {
            Some(_) => Ok(*id),
            None => Err(MemberRequestError::NoSuchMember(format!(
                "{id} is not a member: the members are {}",
                node_numbers(roster.members.iter().map(|member| NodeId(member.id)))
            ))),
        };
        let goals = |nodes: &[NodeId], goal| {
            let goals: Result<_, MemberRequestError> = nodes.iter().map(|id| Ok((member(id)?, goal))).collect();
            goals.map(|goals| Change { goals, addresses: Vec::new() })
        };
        let change = match self {
            MemberRequest::Transfer(to) => {
                return to.as_ref().map(member).transpose().map(AdminRequest::TransferLeadership);
            }
            MemberRequest::Remove(nodes) => goals(nodes, Standing::Outside)?,
            MemberRequest::Promote(nodes) => goals(nodes, Standing::Voter)?,
            MemberRequest::Add(newcomers, goal) => {
                let in_use =
                    InUse { members: &roster.nodes(), founders: &config.nodes, highest: NodeId(roster.highest_id) };
                in_use.change(newcomers, *goal, |id| config.node(id).ok())?
            }
        };
        if change.goals.is_empty() {
            return Err(MemberRequestError::Invalid("name at least one node".to_owned()));
        }
        Ok(AdminRequest::ChangeMembers(change))
    }
}

impl From<Obstacle> for MemberRequestError {
    fn from(obstacle: Obstacle) -> MemberRequestError {
        match obstacle {
            Obstacle::Invalid(why) => MemberRequestError::Invalid(why),
            Obstacle::Conflict(why) => MemberRequestError::Conflict(why),
            Obstacle::NoNumber => MemberRequestError::Refused(Refusal::TooManyMembers),
        }
    }
}

impl fmt::Display for MemberRequestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MemberRequestError::Refused(refusal) => refusal.fmt(f),
            MemberRequestError::Invalid(why)
            | MemberRequestError::NoSuchMember(why)
            | MemberRequestError::Conflict(why) => f.write_str(why),
            MemberRequestError::Unavailable(why) => write!(f, "nothing was done: {why}"),
            MemberRequestError::Unknown(why) => {
                write!(f, "outcome unknown: {why}. List the members to see what has happened")
            }
        }
    }
}
