//! The members of a cluster as one node knows them. Nodes send this to their clients as JSON.

use node::history::{Claim, History};
use node::joining::numbering::InUse;
use node::joining::placement::{Seat, Seats};
use raft_core::{LogIndex, NodeId, Standing, Term};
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
    /// Whether the node does not know yet that the entry with these members is committed.
    #[serde(default)]
    pub is_uncommitted: bool,
    /// Whether the node must not vote yet, for example because it started without data.
    #[serde(default)]
    pub withholds_vote: bool,
    /// Whether it is an empty founder that waits to start a new cluster.
    #[serde(default)]
    pub may_found: bool,
    /// Whether it starts that cluster only when all founders have answered.
    #[serde(default)]
    pub needs_all_founders: bool,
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
        Member { id: NodeId(self.id), host: self.host.clone(), port: self.port, priority: self.priority }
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

    /// Returns the number and address of each member.
    pub(crate) fn nodes(&self) -> Vec<Member> {
        self.members.iter().map(RosterMember::node).collect()
    }

    /// Returns the members that vote now.
    pub(crate) fn voters(&self) -> Vec<NodeId> {
        let voters = self.members.iter().filter(|member| member.standing == Part::Voter);
        voters.map(|member| NodeId(member.id)).collect()
    }

    /// Returns what decides the place of a node that joins. `founders` are the nodes of `cluster.toml`.
    pub(crate) fn seats(&self, founders: &[Member]) -> Seats {
        let in_use = InUse { members: &self.nodes(), founders, highest: NodeId(self.highest_id) };
        let seat = |member: &RosterMember| Seat {
            node: member.node(),
            is_founder: self.founders.contains(&NodeId(member.id)),
            is_well: member.problem.is_none(),
            has_never_run: member.standing == Part::Learner && member.match_index.is_none_or(|index| index == 0),
        };
        Seats {
            taken: self.members.iter().map(seat).collect(),
            free: in_use.free_ids().next(),
            highest: in_use.highest,
            is_committed: !self.is_uncommitted,
        }
    }

    /// Returns what the node says about the history of its entries.
    pub(crate) fn claim(&self) -> Claim {
        Claim {
            history: History { epoch: Term(self.term).epoch(), name: self.history.clone() },
            has_leader: self.leader.is_some(),
            is_founder: self.founders.contains(&NodeId(self.answered_by)),
        }
    }

    /// Reports whether the node has entries.
    pub(crate) fn has_entries(&self) -> bool {
        LogIndex(self.last_index) > LogIndex::ZERO
    }
}
