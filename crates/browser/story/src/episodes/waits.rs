//! Remembers what the story has called unfinished, until a later sentence tells its end. `calls` does this for the calls.

use node::protocol::AdminRequest;
use raft_core::{Event, LeadershipEvent, MembershipEvent, NodeId, Standing};
use serde::{Deserialize, Serialize};

use super::claim::Claim;
use super::ended_call::EndedCall;
use crate::cluster::{Cluster, Node};
use crate::diagnosis::{follows, is_reached, shortage, steady_leader, team};
use crate::members::{goals, is_fulfilled};

/// Older requests than these go untold. A cancelled request stays, because a leader may have it.
const REQUESTS_MAX: usize = 32;

/// The endings that the story owes. None of them keeps an episode open.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Waits {
    /// The changes of the members or of the leader that no episode waits for, the oldest first.
    requests: Vec<Request>,
    /// The nodes that were said to lag or to rejoin.
    lagging: Vec<NodeId>,
    /// Whether the story has said that no leader works.
    lacks_leader: bool,
    /// The calls that a rollback has ended.
    pub(super) ended_calls: Vec<EndedCall>,
}

impl Waits {
    /// Takes over a request for which no episode waits any longer.
    pub(super) fn add_request(&mut self, request: Request) {
        if request.is_transfer() {
            self.forget_transfers();
        }
        if self.requests.len() >= REQUESTS_MAX {
            self.requests.remove(0);
        }
        self.requests.push(request);
    }

    pub(super) fn forget_transfers(&mut self) {
        self.requests.retain(|request| !request.is_transfer());
    }

    /// Removes the latest transfer, or the latest change of the members.
    pub(super) fn forget_last_request(&mut self, is_transfer: bool) -> Option<Request> {
        let is_of_kind = |request: &Request| request.is_transfer() == is_transfer;
        let position = self.requests.iter().rposition(is_of_kind)?;
        Some(self.requests.remove(position))
    }

    /// Ends the latest request that an event refuses, and returns the statement about that. `open` is later than all others.
    pub(super) fn refuse(&mut self, open: &mut Option<Request>, node: NodeId, event: &Event) -> Option<Claim> {
        if !is_refusal(event) {
            return None;
        }
        let is_transfer = matches!(event, Event::Leadership(_));
        let is_refused = |request: &Request| request.is_transfer() == is_transfer;
        if open.as_ref().is_some_and(is_refused) {
            *open = None;
        } else {
            self.forget_last_request(is_transfer)?;
        }
        Some(Claim::Declines { node, is_transfer })
    }

    /// Notes a sentence that was told. It can begin a wait, and end others.
    pub(super) fn note(&mut self, claim: &Claim) {
        use Claim as C;
        match claim {
            C::Rejoins { node } | C::Lags { node, .. } if !self.lagging.contains(node) => self.lagging.push(*node),
            C::CaughtUp { nodes, .. } | C::NothingLost { nodes, .. } => self.lagging.retain(|id| !nodes.contains(id)),
            C::Level { node, .. } | C::Wins { leader: node, .. } | C::Elected { leader: node, .. } => {
                self.lagging.retain(|id| id != node);
            }
            C::GoesOn { count, all, .. } if count == all => self.lagging.clear(),
            C::Members { node, standing, .. } => self.end_change(*node, *standing),
            _ => {}
        }
        match claim {
            C::NoMajority(_) | C::NoLeaderYet | C::VotesTooLate { .. } | C::LacksData { .. } => {
                self.lacks_leader = true
            }
            C::Wins { .. }
            | C::Elected { .. }
            | C::GoesOn { .. }
            | C::Undisturbed { .. }
            | C::NothingLost { .. }
            | C::Done { .. }
            | C::Members { .. } => self.lacks_leader = false,
            _ => {}
        }
    }

    /// Forgets the last change that has this goal, and the earlier ones about its node, which it has replaced.
    fn end_change(&mut self, node: NodeId, standing: Standing) {
        let has_goal = |request: &Request| goals(&request.body).first() == Some(&(node, standing));
        let is_about_node = |request: &mut Request| matches!(goals(&request.body), [(id, _), ..] if *id == node);
        if let Some(last) = self.requests.iter().rposition(has_goal) {
            self.requests.extract_if(..=last, is_about_node).for_each(drop);
        }
    }

    /// Forgets what needs no sentence: a node that is no member any more, and a transfer that an election has ended.
    pub(super) fn forget_needless(&mut self, cluster: &Cluster) {
        self.lagging.retain(|id| cluster.node(*id).is_some_and(Node::is_member));
        self.requests.retain(|request| !(goals(&request.body).is_empty() && request.is_fulfilled(cluster)));
    }

    /// Returns the title and the sentence of an ending that has come true. [`Waits::note`] ends its wait.
    pub(super) fn due_ending(&self, cluster: &Cluster) -> Option<(&'static str, Claim)> {
        if *self == Waits::default() || shortage(cluster).is_some() {
            return None;
        }
        let leader = steady_leader(cluster)?;
        if let Some(claim) = self.requests.iter().find_map(|request| request.outcome(cluster, leader)) {
            return Some(("change done", claim));
        }
        if self.lacks_leader {
            let team = team(cluster, leader);
            let claim = Claim::GoesOn { leader: leader.id, count: team.count, all: team.all };
            return Some(("back at work", claim));
        }
        let mut lagging = self.lagging.iter().filter_map(|id| cluster.node(*id));
        let node = lagging.find(|node| node.id != leader.id && has_caught_up(cluster, leader, node))?;
        let claim = Claim::Level { node: node.id, leader: leader.id };
        Some(("caught up", claim))
    }
}

/// A change of the members or of the leader that a person has asked for.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Request {
    pub(super) body: AdminRequest,
    /// The leader at that time.
    leader: Option<NodeId>,
}

impl Request {
    pub(super) fn new(body: AdminRequest, cluster: &Cluster) -> Request {
        let leader = cluster.leader().map(|leader| leader.id);
        Request { body, leader }
    }

    /// Reports whether the nodes have reported what it asks for.
    pub(super) fn is_fulfilled(&self, cluster: &Cluster) -> bool {
        let is_same = cluster.leader().map(|leader| leader.id) == self.leader;
        is_fulfilled(cluster, &self.body) && !(self.body == AdminRequest::TransferLeadership(None) && is_same)
    }

    fn is_transfer(&self) -> bool {
        matches!(self.body, AdminRequest::TransferLeadership(_))
    }

    /// Returns the statement about the new members, if it is a change of them that is fulfilled.
    pub(super) fn outcome(&self, cluster: &Cluster, leader: &Node) -> Option<Claim> {
        let &(node, standing) = goals(&self.body).first()?;
        if !self.is_fulfilled(cluster) {
            return None;
        }
        let voters = cluster.tally_for(leader, &|_| true);
        Some(Claim::Members { node, standing, needed: voters.needed, voters: voters.all })
    }
}

/// Reports whether a node refuses a change of the members, or its transfer fails.
pub(super) fn is_refusal(event: &Event) -> bool {
    matches!(
        event,
        Event::Leadership(LeadershipEvent::TransferFailed(_)) | Event::Membership(MembershipEvent::ChangeRefused(_))
    )
}

fn has_caught_up(cluster: &Cluster, leader: &Node, node: &Node) -> bool {
    let commit = leader.last_committed();
    let has_entries = match (node.entry(commit), leader.entry(commit)) {
        (Some(own), Some(other)) => own.term == other.term,
        _ => node.last_committed() >= commit,
    };
    has_entries && is_reached(cluster, leader, node) && follows(leader, node)
}
