//! What an operator asks for, and the request to the leader that results from it.

use std::fmt;

pub use cluster::joining::numbering::Newcomer;
use cluster::joining::numbering::{InUse, Obstacle};
use cluster::protocol::AdminRequest;
use raft_core::{Change, NodeId, Refusal, Standing};

use crate::config::ClusterConfig;
use crate::roster::{Roster, numbers};

/// A change of the members or of the leader.
#[derive(Clone, Debug)]
pub enum Order {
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
pub enum OrderError {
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

impl Order {
    /// Returns the request for a leader with these members.
    pub(super) fn request(&self, config: &ClusterConfig, roster: &Roster) -> Result<AdminRequest, OrderError> {
        let member = |id: &NodeId| match roster.member(*id) {
            Some(_) => Ok(*id),
            None => Err(OrderError::NoSuchMember(format!(
                "{id} is not a member: the members are {}",
                numbers(roster.members.iter().map(|member| NodeId(member.id)))
            ))),
        };
        let goals = |nodes: &[NodeId], goal| {
            let goals: Result<_, OrderError> = nodes.iter().map(|id| Ok((member(id)?, goal))).collect();
            goals.map(|goals| Change {
                goals,
                addresses: Vec::new(),
            })
        };
        let change = match self {
            Order::Transfer(to) => {
                return to
                    .as_ref()
                    .map(member)
                    .transpose()
                    .map(AdminRequest::TransferLeadership);
            }
            Order::Remove(nodes) => goals(nodes, Standing::Outside)?,
            Order::Promote(nodes) => goals(nodes, Standing::Voter)?,
            Order::Add(newcomers, goal) => {
                let in_use = InUse {
                    members: &roster.nodes(),
                    founders: &config.nodes,
                    highest: NodeId(roster.highest_id),
                };
                in_use.change(newcomers, *goal, |id| config.node(id).ok())?
            }
        };
        if change.goals.is_empty() {
            return Err(OrderError::Invalid("name at least one node".to_owned()));
        }
        Ok(AdminRequest::ChangeMembers(change))
    }
}

impl From<Obstacle> for OrderError {
    fn from(obstacle: Obstacle) -> OrderError {
        match obstacle {
            Obstacle::Invalid(why) => OrderError::Invalid(why),
            Obstacle::Conflict(why) => OrderError::Conflict(why),
            Obstacle::NoNumber => OrderError::Refused(Refusal::TooManyMembers),
        }
    }
}

impl fmt::Display for OrderError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            OrderError::Refused(refusal) => refusal.fmt(f),
            OrderError::Invalid(why) | OrderError::NoSuchMember(why) | OrderError::Conflict(why) => f.write_str(why),
            OrderError::Unavailable(why) => write!(f, "nothing was done: {why}"),
            OrderError::Unknown(why) => write!(f, "outcome unknown: {why}. List the members to see what has happened"),
        }
    }
}
