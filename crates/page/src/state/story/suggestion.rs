//! Suggests the one thing to try next, from whatever state the cluster is in.

use cluster::host::{AdminRequest, WORKERS_MAX};
use ftqueue::{Operation, Write};
use raft_core::{NodeId, Standing};

use super::deed::{Deed, Gesture};
use super::scene::{cut_links, keeps_log};
use super::survey::{is_starting, shortage, works};
use crate::state::cluster::{Cluster, Node, RunState};
use crate::state::members::goals;

/// Something that a person can try with one click.
#[derive(Clone, Debug, PartialEq)]
pub enum Suggestion {
    /// Push an item.
    Push,
    /// Pop an item.
    Pop,
    /// Crash this node, which leads.
    CrashLeader(NodeId),
    /// Crash this follower, on the way to losing the majority.
    Crash(NodeId),
    /// Start this node.
    Start(NodeId),
    /// Start all members that are down.
    StartAll,
    /// Cut all links of this node, which leads.
    Isolate(NodeId),
    /// Repair all links.
    RepairAll,
    /// Resume this paused node.
    Resume(NodeId),
    /// Add a voter.
    AddNode,
    /// Remove this member.
    Remove(NodeId),
    /// Transfer the leadership to this node.
    Transfer(NodeId),
    /// Wipe the disk of this follower.
    Wipe(NodeId),
    /// Open the lessons.
    Learn,
}

impl Suggestion {
    /// Returns the text of its button.
    pub fn label(&self) -> String {
        match self {
            Suggestion::Push => "Push an item".to_owned(),
            Suggestion::Pop => "Pop an item".to_owned(),
            Suggestion::CrashLeader(_) => "Crash the leader".to_owned(),
            Suggestion::Crash(id) => format!("Crash {id}"),
            Suggestion::Start(id) => format!("Start {id}"),
            Suggestion::StartAll => "Start all".to_owned(),
            Suggestion::Isolate(_) => "Cut off the leader".to_owned(),
            Suggestion::RepairAll => "Repair the network".to_owned(),
            Suggestion::Resume(id) => format!("Resume {id}"),
            Suggestion::AddNode => "Add a node".to_owned(),
            Suggestion::Remove(id) => format!("Remove {id}"),
            Suggestion::Transfer(id) => format!("Let {id} lead"),
            Suggestion::Wipe(id) => format!("Wipe the disk of {id}"),
            Suggestion::Learn => "Open the lessons".to_owned(),
        }
    }

    /// Returns the question that it answers. The first push needs none.
    pub fn question(&self) -> String {
        match self {
            Suggestion::Push => "",
            Suggestion::Pop => "Which item leaves first?",
            Suggestion::CrashLeader(_) => "Is anything lost?",
            Suggestion::Crash(_) => "How many nodes can fail before the cluster stops?",
            Suggestion::Start(_) => "Does it find its way back?",
            Suggestion::StartAll => "Is everything still there?",
            Suggestion::Isolate(_) => "Can there be two leaders at once?",
            Suggestion::RepairAll => "Do the nodes agree again?",
            Suggestion::Resume(_) => "Does it notice what it has missed?",
            Suggestion::AddNode => "Can the cluster grow while it runs?",
            Suggestion::Remove(_) => "Can the cluster shrink while it runs?",
            Suggestion::Transfer(_) => "Can the leader change without a crash?",
            Suggestion::Wipe(_) => "What if a node forgets everything?",
            Suggestion::Learn => "Why does all this work?",
        }
        .to_owned()
    }
}

/// A step of the tour.
#[derive(Clone, Copy)]
enum Step {
    Push,
    CrashLeader,
    Start,
    LoseMajority,
    Isolate,
    Add,
    Transfer,
    Remove,
    Wipe,
    Pop,
}

/// The steps that a person has taken, in any order.
#[derive(Debug, Default)]
pub(super) struct Tried(u16);

impl Tried {
    /// Notes a gesture. `leader` led before it.
    pub(super) fn note(&mut self, gesture: &Gesture, leader: Option<NodeId>) {
        let step = match &gesture.first {
            Deed::Call(Operation::Write(Write::Push { .. } | Write::PushAll { .. })) => Step::Push,
            Deed::Call(Operation::Write(Write::Pop { .. })) => Step::Pop,
            Deed::Crash(_) if leader.is_some_and(|leader| gesture.nodes.contains(&leader)) => Step::CrashLeader,
            Deed::Start(_) if self.has(Step::CrashLeader) => Step::Start,
            Deed::Link { .. } if leader.is_some() && gesture.isolated == leader => Step::Isolate,
            Deed::Wipe(_) => Step::Wipe,
            Deed::Admin(AdminRequest::TransferLeadership(_)) => Step::Transfer,
            Deed::Admin(request) => match goals(request) {
                [(_, Standing::Outside), ..] => Step::Remove,
                _ => Step::Add,
            },
            _ => return,
        };
        self.0 |= 1 << step as u16;
    }

    /// Notes the state in which an episode has ended.
    pub(super) fn note_outcome(&mut self, cluster: &Cluster) {
        if shortage(cluster).is_some() && cluster.commit_index().0 > 0 {
            self.0 |= 1 << Step::LoseMajority as u16;
        }
    }

    fn has(&self, step: Step) -> bool {
        self.0 & (1 << step as u16) != 0
    }

    /// Returns what mends the cluster, or else the first step that is open and harmless.
    pub(super) fn next(&self, cluster: &Cluster) -> Option<Suggestion> {
        if cluster.nodes().any(is_starting) {
            return None;
        }
        if let Some(node) = cluster.members_only().find(|node| node.paused) {
            return Some(Suggestion::Resume(node.id));
        }
        if cut_links(cluster) > 0 {
            return Some(Suggestion::RepairAll);
        }
        let has_majority = shortage(cluster).is_none();
        let leader = cluster.leader().filter(|_| has_majority);
        let is_follower = |node: &&Node| {
            works(node) && node.standing == Standing::Voter && leader.is_some_and(|leader| leader.id != node.id)
        };
        let follower = cluster.nodes().filter(is_follower).last().map(|node| node.id);
        let has_disks = cluster.members_only().filter(|node| node.is_up()).all(keeps_log);
        // Server processes may serve others, so they keep their majority, their members and their data.
        let is_toy = !cluster.are_processes();
        let may_stop = is_toy && has_disks && self.has(Step::Start) && !self.has(Step::LoseMajority);
        if let Some(id) = follower.filter(|_| may_stop) {
            return Some(Suggestion::Crash(id));
        }
        // A node that has failed by itself would probably fail again.
        let is_down = |node: &&Node| node.power == RunState::Off || (!has_majority && !node.runs());
        let mut down = cluster.members_only().filter(is_down);
        match (down.next(), down.next()) {
            (Some(node), None) => return Some(Suggestion::Start(node.id)),
            (Some(_), Some(_)) => return Some(Suggestion::StartAll),
            _ => {}
        }

        let (leader, features) = (leader?, cluster.options.features);
        let spare = cluster.tally(&|node| works(node) && !node.is_rejoining());
        let can_spare = spare.count > spare.needed;
        let can_forget = can_spare && features.rejoin_as_learner;
        let can_change = is_toy && features.change_members;
        let has_items = leader.queues.queues.iter().any(|queue| queue.size > 0);
        let can_crash = if has_disks { is_toy || can_spare } else { can_forget };
        let can_add = can_change && cluster.nodes().count() < WORKERS_MAX;
        let steps = [
            (Step::Push, Some(Suggestion::Push)),
            (
                Step::CrashLeader,
                can_crash.then_some(Suggestion::CrashLeader(leader.id)),
            ),
            (
                Step::Isolate,
                (is_toy && can_spare).then_some(Suggestion::Isolate(leader.id)),
            ),
            (Step::Add, can_add.then_some(Suggestion::AddNode)),
            (Step::Transfer, follower.map(Suggestion::Transfer)),
            (Step::Remove, follower.filter(|_| can_change).map(Suggestion::Remove)),
            (
                Step::Wipe,
                follower
                    .filter(|_| is_toy && has_disks && can_forget)
                    .map(Suggestion::Wipe),
            ),
            (Step::Pop, (is_toy && has_items).then_some(Suggestion::Pop)),
        ];
        let open = steps
            .into_iter()
            .find_map(|(step, suggestion)| suggestion.filter(|_| !self.has(step)));
        Some(open.unwrap_or(Suggestion::Learn))
    }
}
