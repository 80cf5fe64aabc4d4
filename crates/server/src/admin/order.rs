//! What an operator asks for, and the request to the leader that results from it.

use std::fmt;

use cluster::host::AdminRequest;
use cluster::joining::placement;
use raft_core::{Change, NodeId, PRIORITY_DEFAULT, Refusal, Standing};

use crate::config::{ClusterConfig, Member};
use crate::roster::{LoggedAddress, Roster, RosterMember, numbers};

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

/// A node to add.
#[derive(Clone, Debug)]
pub struct Newcomer {
    /// Its number. `None`: that of the member with this address, or a free one.
    pub id: Option<NodeId>,
    /// Its host and port. `None`: those of the member or founder with this number.
    pub address: Option<(String, u16)>,
    /// Its priority. `None`: the one that it has, or the default.
    pub priority: Option<u8>,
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
                let nodes = numbered(newcomers, config, roster)?;
                Change {
                    goals: nodes.iter().map(|node| (node.id, *goal)).collect(),
                    addresses: nodes
                        .iter()
                        .map(|node| (node.id, LoggedAddress::encode(node, 0)))
                        .collect(),
                }
            }
        };
        if change.goals.is_empty() {
            return Err(OrderError::Invalid("name at least one node".to_owned()));
        }
        Ok(AdminRequest::ChangeMembers(change))
    }
}

/// Returns the newcomers, each with a number and an address that no other member has.
fn numbered(newcomers: &[Newcomer], config: &ClusterConfig, roster: &Roster) -> Result<Vec<Member>, OrderError> {
    let mut free = roster
        .free_ids()
        .filter(|id| newcomers.iter().all(|other| other.id != Some(*id)));
    let members: Vec<Member> = roster.members.iter().map(RosterMember::node).collect();
    let mut nodes: Vec<Member> = Vec::new();
    for newcomer in newcomers {
        let mut node = match (newcomer.id, newcomer.address.clone()) {
            (id, Some((host, port))) => {
                let node = Member::at(NodeId::NOBODY, host, port);
                placement::check_host(&node).map_err(|why| OrderError::Invalid(why.to_string()))?;
                let mut known = members.iter().chain(nodes.iter()).chain(&config.nodes);
                let known = known
                    .find(|other| other.address() == node.address())
                    .map(|other| other.id);
                let id = id.or(known).or_else(|| free.next());
                Member {
                    id: id.ok_or(OrderError::Refused(Refusal::TooManyMembers))?,
                    ..node
                }
            }
            (Some(id), None) => {
                let known = roster
                    .member(id)
                    .map(RosterMember::node)
                    .or_else(|| config.node(id).ok());
                known
                    .ok_or_else(|| OrderError::Invalid(format!("the address of {id} is unknown: name its host, too")))?
            }
            (None, None) => return Err(OrderError::Invalid("a new node needs a host".to_owned())),
        };
        let id = node.id;
        if newcomer.priority.is_some() && roster.founders.contains(&id) {
            return Err(OrderError::Invalid(format!(
                "{id} is a founder: set its priority in cluster.toml"
            )));
        }
        let priority = newcomer.priority.or(roster.member(id).map(|member| member.priority));
        node.priority = priority.unwrap_or(PRIORITY_DEFAULT);
        node.check().map_err(OrderError::Invalid)?;
        let mut others = members.iter().chain(&nodes);
        if let Some(other) = others.find(|other| (other.id == id) != (other.address() == node.address())) {
            return Err(OrderError::Conflict(format!(
                "{id} cannot be at {}, because {} is at {}",
                node.address(),
                other.id,
                other.address()
            )));
        }
        nodes.push(node);
    }
    Ok(nodes)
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
