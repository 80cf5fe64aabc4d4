//! The members of a cluster as one node knows them. Nodes send this to their clients as JSON.

use cluster::history::{Claim, History};
use cluster::joining::placement::{Seat, Seats};
use raft_core::{LogIndex, MEMBERS_MAX, NodeId, Standing, Term};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::config::Member;

/// The text message with which a client asks for the [`Roster`].
pub(crate) const ASK_ROSTER: &str = "members";
/// The text message with which a node that joins asks for its `cluster.toml`. The answer starts with the same text.
pub(crate) const ASK_SETTINGS: &str = "settings\n";
/// The start of the text message that a node sends instead of a roster while it must not boot. The reason follows.
pub(crate) const WAITS: &str = "not started: ";

/// The members of the cluster, as one node knows them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Roster {
    /// The node that has answered.
    pub answered_by: u8,
    /// The leader that it knows.
    pub leader: Option<u8>,
    /// Its term.
    pub term: u64,
    /// The name of its history, once it knows that the name is committed.
    #[serde(default)]
    pub history: Option<String>,
    /// The last entry of its log.
    pub last_index: u64,
    /// The entry that has these members; 0 for the founders.
    pub configuration_index: u64,
    /// Whether a change of the members is in progress.
    pub is_changing: bool,
    /// The nodes of `cluster.toml`.
    #[schema(value_type = Vec<u32>)]
    pub founders: Vec<NodeId>,
    /// The highest number that a member has ever had.
    pub highest_id: u8,
    /// The members, in rising order.
    pub members: Vec<RosterMember>,
}

/// A member of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RosterMember {
    /// Its number.
    pub id: u8,
    /// The name or the address at which others reach it.
    pub host: String,
    /// Its port.
    pub port: u16,
    /// Its priority in elections, 0 to 100.
    pub priority: u8,
    /// What it is now.
    pub standing: Part,
    /// What it will be when the change in progress has ended.
    pub goal: Part,
    /// The last entry that it has on disk. Only a leader knows this.
    pub match_index: Option<u64>,
    /// Why it cannot take part fully, for people.
    pub problem: Option<String>,
}

/// The part that a node has in the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Part {
    /// It counts in elections and commits.
    #[default]
    Voter,
    /// It receives the log, and does not count.
    Learner,
    /// It is not a member.
    Outside,
}

impl From<Standing> for Part {
    fn from(standing: Standing) -> Part {
        match standing {
            Standing::Voter => Part::Voter,
            Standing::Learner => Part::Learner,
            Standing::Outside => Part::Outside,
        }
    }
}

impl RosterMember {
    /// Returns its number and address.
    pub fn node(&self) -> Member {
        Member {
            id: NodeId(self.id),
            host: self.host.clone(),
            port: self.port,
            priority: self.priority,
        }
    }
}

impl Roster {
    /// Reports whether the node that has answered takes itself for the leader.
    pub fn is_from_leader(&self) -> bool {
        self.leader == Some(self.answered_by)
    }

    /// Returns a member.
    pub fn member(&self, id: NodeId) -> Option<&RosterMember> {
        self.members.iter().find(|member| member.id == id.0)
    }

    /// Returns the numbers for new members. Those of former members come last, because such a node may still run.
    pub(crate) fn free_ids(&self) -> impl Iterator<Item = NodeId> {
        let all = (self.highest_id.saturating_add(1)..=MEMBERS_MAX as u8).chain(1..=self.highest_id);
        all.map(NodeId)
            .filter(|id| self.member(*id).is_none() && !self.founders.contains(id))
    }

    /// Returns what decides the place of a node that joins.
    pub(crate) fn seats(&self) -> Seats {
        let seat = |member: &RosterMember| Seat {
            node: member.node(),
            is_founder: self.founders.contains(&NodeId(member.id)),
            is_well: member.problem.is_none(),
            has_never_run: member.standing == Part::Learner && member.match_index.is_none_or(|index| index == 0),
        };
        Seats {
            taken: self.members.iter().map(seat).collect(),
            free: self.free_ids().next(),
            highest: NodeId(self.highest_id),
        }
    }

    /// Returns what the node says about the history of its entries.
    pub(crate) fn claim(&self) -> Claim {
        Claim {
            history: History {
                epoch: Term(self.term).epoch(),
                name: self.history.clone(),
            },
            has_leader: self.leader.is_some(),
            is_founder: self.founders.contains(&NodeId(self.answered_by)),
        }
    }

    /// Reports whether the node has entries.
    pub(crate) fn has_entries(&self) -> bool {
        LogIndex(self.last_index) > LogIndex::ZERO
    }
}

/// The address of a member in a log entry, where it is JSON.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LoggedAddress {
    host: String,
    port: u16,
    priority: u8,
    /// The highest number that a member has had up to this entry.
    pub(crate) highest_id: u8,
}

impl LoggedAddress {
    /// Returns the bytes for a log entry.
    pub(crate) fn encode(node: &Member, highest_id: u8) -> Vec<u8> {
        let address = LoggedAddress {
            host: node.host.clone(),
            port: node.port,
            priority: node.priority,
            highest_id,
        };
        serde_json::to_vec(&address).expect("an address is plain data")
    }

    /// Parses the bytes of a log entry.
    pub fn decode(bytes: &[u8]) -> Option<LoggedAddress> {
        serde_json::from_slice(bytes).ok()
    }

    /// Returns the node with this number and this address, unless a value is impossible.
    pub fn of(self, id: NodeId) -> Option<Member> {
        let node = Member {
            id,
            host: self.host,
            port: self.port,
            priority: self.priority,
        };
        node.check().is_ok().then_some(node)
    }
}

/// Returns `1, 2, 5`.
pub(crate) fn numbers(nodes: impl IntoIterator<Item = NodeId>) -> String {
    let numbers: Vec<String> = nodes.into_iter().map(|node| node.0.to_string()).collect();
    numbers.join(", ")
}
