//! Suggests the one thing to try next, from whatever state the cluster is in.

use ftqueue::{Operation, Write};
use node::protocol::{AdminRequest, MessageId, WORKERS_MAX};
use raft_core::{Feature, Features, NodeId, Role, Standing};

use super::gesture::Gesture;
use super::links::cut_links;
use super::scene::keeps_log;
use crate::cluster::{Cluster, Node, RunState, Side};
use crate::diagnosis::{Shortage, is_starting, shortage, strength, works};
use crate::journal::ToldAct;
use crate::members::goals;

/// How many pushes a crashed follower should miss.
const MANY: usize = 10;

/// Something that a person can try with one click.
#[derive(Clone, Debug, PartialEq)]
pub enum Suggestion {
    /// Push an item.
    Push,
    /// Push so many items, which this crashed node misses.
    PushMany(NodeId, usize),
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
    /// Cut the leader and a minority off.
    Cut,
    /// Open a dare: a simulated cluster without one rule.
    TakeRule,
    /// Switch off the extensions that the paper's Raft lacks, because this one has defeated the person.
    PaperRaft(Feature),
    /// Fire the timers of the [`tying_nodes`] at once, in the paper's Raft.
    Tie,
    /// Cut all links of this node, which leads.
    Isolate(NodeId),
    /// Switch pre-vote on or off, and cut all links of this follower.
    Disturb {
        /// The follower.
        node: NodeId,
        /// Whether pre-vote is on afterwards.
        pre_vote: bool,
    },
    /// Go to the other side of a cut.
    ChangeSides,
    /// Repair all links.
    RepairAll,
    /// Release this held message to this node.
    Release(MessageId, NodeId),
    /// Resume this paused node.
    Resume(NodeId),
    /// Make the timers fit a round trip of so many milliseconds.
    LengthenTimers(u64),
    /// Add a voter.
    AddNode,
    /// Add a voter to this even number of them.
    AddAnother(usize),
    /// Remove this member, which leads.
    RemoveLeader(NodeId),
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
            Suggestion::PushMany(_, count) => format!("Push {count} items"),
            Suggestion::Pop => "Pop an item".to_owned(),
            Suggestion::CrashLeader(_) => "Crash the leader".to_owned(),
            Suggestion::Crash(id) => format!("Crash {id}"),
            Suggestion::Start(id) => format!("Start {id}"),
            Suggestion::StartAll => "Start all".to_owned(),
            Suggestion::Cut => "Cut the network".to_owned(),
            Suggestion::TakeRule => "Take one rule away".to_owned(),
            Suggestion::PaperRaft(_) => "Use the paper’s Raft".to_owned(),
            Suggestion::Tie => "Split the vote".to_owned(),
            Suggestion::Isolate(_) => "Cut off the leader".to_owned(),
            Suggestion::Disturb { pre_vote: false, .. } => "Try without pre-vote".to_owned(),
            Suggestion::Disturb { pre_vote: true, .. } => "Try with pre-vote".to_owned(),
            Suggestion::ChangeSides => "Go to the other side".to_owned(),
            Suggestion::RepairAll => "Repair the network".to_owned(),
            Suggestion::Release(..) => "Release the message".to_owned(),
            Suggestion::Resume(id) => format!("Resume {id}"),
            Suggestion::LengthenTimers(_) => "Lengthen the timers".to_owned(),
            Suggestion::AddNode => "Add a node".to_owned(),
            Suggestion::AddAnother(_) => "Add another".to_owned(),
            Suggestion::RemoveLeader(_) => "Remove the leader".to_owned(),
            Suggestion::Transfer(id) => format!("Let {id} lead"),
            Suggestion::Wipe(id) => format!("Wipe the disk of {id}"),
            Suggestion::Learn => "Open the lessons".to_owned(),
        }
    }

    /// Returns the question that it answers.
    pub fn question(&self) -> String {
        match self {
            Suggestion::Push => "How does an item reach every node?",
            Suggestion::PushMany(id, _) => return format!("What if {id} misses them?"),
            Suggestion::Pop => "Does an item leave every copy?",
            Suggestion::CrashLeader(_) => "Who takes over?",
            Suggestion::Crash(_) => "How many nodes can fail before the cluster stops?",
            Suggestion::Start(_) => "Does it find its way back?",
            Suggestion::StartAll => "Is everything still there?",
            Suggestion::Cut => "Can a cut break it?",
            Suggestion::TakeRule => "Raft has held. Can you break it?",
            Suggestion::PaperRaft(Feature::CheckQuorum) => "An extension stopped the old leader.",
            Suggestion::PaperRaft(_) => "This cluster has extensions.",
            Suggestion::Tie => "Can the votes split?",
            Suggestion::Isolate(_) => "Can there be two leaders at once?",
            Suggestion::Disturb { pre_vote: false, .. } => "What does pre-vote prevent?",
            Suggestion::Disturb { pre_vote: true, .. } => "Does pre-vote prevent that?",
            Suggestion::ChangeSides => "Does a push work over there?",
            Suggestion::RepairAll => "Do the nodes agree again?",
            Suggestion::Release(..) => "Can a late message do harm?",
            Suggestion::Resume(_) => "Does it notice what it has missed?",
            Suggestion::LengthenTimers(_) => "Does that help?",
            Suggestion::AddNode => "Can the cluster grow while it runs?",
            Suggestion::AddAnother(count) => {
                return format!("{count} nodes survive no more crashes than {}.", count - 1);
            }
            Suggestion::RemoveLeader(_) => "Can even the leader leave?",
            Suggestion::Transfer(_) => "Can the leader change without a crash?",
            Suggestion::Wipe(_) => "What if a node forgets everything?",
            Suggestion::Learn => "Why does all this work?",
        }
        .to_owned()
    }
}

/// Returns the extensions of [`Suggestion::PaperRaft`]. Those for members and lost disks stay, because a cluster may depend on them.
pub fn as_in_paper(features: Features) -> Features {
    Features {
        change_members: features.change_members,
        rejoin_as_learner: features.rejoin_as_learner,
        ..Features::NONE
    }
}

/// Returns the nodes whose timers, fired at once, split the vote: all working voters but the leader. Each votes for itself.
///
/// It is empty if no tie can come of that. Of three nodes, for example, the leader's vote would give one of the other two a majority.
pub fn tying_nodes(cluster: &Cluster) -> Vec<NodeId> {
    let voters = cluster.nodes().filter(|node| works(node) && node.standing == Standing::Voter);
    let (leaders, others): (Vec<_>, Vec<_>) = voters.partition(|node| node.role() == Some(Role::Leader));
    let can_tie = shortage(cluster).is_none() && others.len() > 1 && 1 + leaders.len() < cluster.tally(&works).needed;
    others.iter().filter(|_| can_tie).map(|node| node.id).collect()
}

/// A step of the tour.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Step {
    Push,
    /// Many items are pushed right after the crash of a follower.
    Miss,
    /// Any node is crashed.
    Crash,
    CrashLeader,
    Start,
    /// Any link is cut.
    Cut,
    Dare,
    LoseMajority,
    Isolate,
    /// The leader is cut off while check-quorum is off.
    KeepOldLeader,
    /// One timer is fired.
    Fire,
    /// Several timers are fired at once.
    Tie,
    /// A follower is cut off while pre-vote is off.
    Disturb,
    /// A follower is cut off while pre-vote is on.
    KeepPeace,
    Add,
    Transfer,
    Remove,
    Wipe,
    Pop,
}

/// The steps that a person has taken, in any order.
#[derive(Debug, Default)]
pub(super) struct Tried {
    all: u32,
    /// The last one. What continues it comes before the rest of the tour.
    last: Option<Step>,
    /// Whether a leader has stepped down for lack of a majority since that step.
    has_resigned: bool,
    /// How many pushes have followed the crash of a follower, if no other gesture has.
    missed: Option<usize>,
    /// The nodes beside which a person has called since the links last changed.
    pub(super) called_beside: Vec<NodeId>,
}

impl Tried {
    /// Notes a gesture that is about to be carried out. `leader` led before it.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub(super) fn note(&mut self, gesture: &Gesture, leader: Option<NodeId>, cluster: &Cluster) {
        if let ToldAct::Link { .. } = gesture.first {
            self.called_beside.clear();
        }
        self.all |= u32::from(matches!(gesture.first, ToldAct::Crash(_))) << Step::Crash as u32;
        self.all |= u32::from(gesture.cuts_links()) << Step::Cut as u32;
        let crashes_follower = matches!(gesture.first, ToldAct::Crash(id) if leader.is_some_and(|leader| leader != id));
        let missed = std::mem::replace(&mut self.missed, crashes_follower.then_some(0));
        let step = match &gesture.first {
            ToldAct::Call(Operation::Write(Write::Push { .. } | Write::PushAll { .. })) => Step::Push,
            ToldAct::Call(Operation::Write(Write::Pop { .. })) => Step::Pop,
            ToldAct::Crash(_) if leader.is_some_and(|leader| gesture.nodes.contains(&leader)) => Step::CrashLeader,
            ToldAct::Start(_) if self.has(Step::CrashLeader) => Step::Start,
            ToldAct::Link { .. } if leader.is_some() && gesture.isolated == leader => {
                self.all |= u32::from(!cluster.options.features.check_quorum) << Step::KeepOldLeader as u32;
                Step::Isolate
            }
            ToldAct::Link { .. } if gesture.isolated.is_some() && cluster.options.features.pre_vote => Step::KeepPeace,
            ToldAct::Link { .. } if gesture.isolated.is_some() => Step::Disturb,
            ToldAct::Link { .. } if gesture.cuts_links() => Step::Cut,
            ToldAct::FireTimer(_) if gesture.nodes.len() > 1 => Step::Tie,
            ToldAct::FireTimer(_) if gesture.settings.is_empty() => Step::Fire,
            ToldAct::Wipe(_) => Step::Wipe,
            ToldAct::Admin(AdminRequest::TransferLeadership(_)) => Step::Transfer,
            ToldAct::Admin(request) => match goals(request) {
                [(_, Standing::Outside), ..] => Step::Remove,
                _ => Step::Add,
            },
            ToldAct::Crash(_)
            | ToldAct::Start(_)
            | ToldAct::SetPaused(..)
            | ToldAct::Link { .. }
            | ToldAct::Call(_)
            | ToldAct::FireTimer(_)
            | ToldAct::Set(_)
            | ToldAct::Recover
            | ToldAct::Message(..)
            | ToldAct::GiveUp
            | ToldAct::CancelChange => return,
        };
        self.all |= 1 << step as u32;
        if step == Step::Push {
            self.missed = missed.map(|count| count + 1);
        }
        self.all |= u32::from(self.missed >= Some(MANY - 1)) << Step::Miss as u32;
        (self.last, self.has_resigned) = (Some(step), false);
    }

    /// Notes that a person has opened a dare.
    pub(super) fn note_dare(&mut self) {
        self.all |= 1 << Step::Dare as u32;
    }

    pub(super) fn has_tried_dare(&self) -> bool {
        self.has(Step::Dare)
    }

    /// Notes that a leader has stepped down because no majority answers.
    pub(super) fn note_resignation(&mut self) {
        self.has_resigned = true;
    }

    /// Notes that an episode has ended without a majority.
    pub(super) fn note_lost_majority(&mut self) {
        self.all |= 1 << Step::LoseMajority as u32;
    }

    pub(super) fn forget_lost_majority(&mut self) {
        self.all &= !(1 << Step::LoseMajority as u32);
    }

    /// Reports whether an episode has ended without a majority.
    pub(super) fn has_lost_majority(&self) -> bool {
        self.has(Step::LoseMajority)
    }

    fn has(&self, step: Step) -> bool {
        self.all & (1 << step as u32) != 0
    }

    /// Returns what is left to try at a cut with two sides, for a person beside this node: a push on each side.
    pub(super) fn at_cut(&self, cluster: &Cluster, beside: NodeId) -> Option<Suggestion> {
        // The experiments with pre-vote are about what the repair does.
        let is_about_calls = !matches!(self.last, Some(Step::Disturb | Step::KeepPeace));
        let sides = Some(cluster.sides()).filter(|sides| sides.len() == 2 && is_about_calls)?;
        // A push may fail because of the cut, but not because nodes are down.
        if matches!(shortage(cluster), Some(Shortage::TooFew { .. })) {
            return None;
        }
        let is_untried = |side: &&Side| {
            strength(cluster, &side.nodes).count > 0 && !self.called_beside.iter().any(|id| side.nodes.contains(id))
        };
        let mut untried = sides.iter().filter(is_untried).peekable();
        untried.peek()?;
        if untried.any(|side| side.nodes.contains(&beside)) {
            return Some(Suggestion::Push);
        }
        // Without any majority, the other side shows nothing new.
        shortage(cluster).is_none().then_some(Suggestion::ChangeSides)
    }

    /// Returns what mends the cluster, or else the first step that is open and harmless. `has_held` says that all rules are on and
    /// nothing is lost.
    pub(super) fn next(&self, cluster: &Cluster, has_held: bool) -> Option<Suggestion> {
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
        let features = cluster.options.features;
        if let Some(next) = leader.filter(|_| is_toy).and_then(|_| self.against_extensions(cluster)) {
            return Some(next);
        }
        let has_tried_all = [Step::Push, Step::Crash, Step::Cut].into_iter().all(|step| self.has(step));
        if has_tried_all && has_held && leader.is_some() && !self.has(Step::Dare) {
            return Some(Suggestion::TakeRule);
        }
        // With two voters, a cut leaves no side that could go on.
        let can_cut = is_toy && cluster.configuration().voters().count() > 2;
        let is_past_cut = self.has(Step::Cut) || !can_cut;
        let may_stop = is_toy && has_disks && self.has(Step::Start) && is_past_cut && !self.has(Step::LoseMajority);
        if let Some(id) = follower.filter(|_| may_stop) {
            return Some(Suggestion::Crash(id));
        }
        // A node that has failed by itself would probably fail again.
        let is_down = |node: &&Node| node.power == RunState::Off || (!has_majority && !node.runs());
        let mut down = cluster.members_only().filter(is_down);
        let missed = self.missed.filter(|_| is_toy && leader.is_some() && !self.has(Step::Miss));
        match (down.next(), down.next(), missed) {
            (Some(node), None, Some(missed)) => return Some(Suggestion::PushMany(node.id, MANY - missed)),
            (Some(node), None, None) => return Some(Suggestion::Start(node.id)),
            (Some(_), Some(_), _) => return Some(Suggestion::StartAll),
            _ => {}
        }

        let leader = leader?;
        let spare = cluster.tally(&|node| works(node) && !node.is_rejoining());
        let can_spare = spare.count > spare.needed;
        let can_forget = can_spare && features.rejoin_as_learner;
        let can_change = is_toy && features.change_members;
        let has_items = leader.queues.queues.iter().any(|queue| queue.size > 0);
        let can_crash = if has_disks { is_toy || can_spare } else { can_forget };
        let can_add = can_change && cluster.nodes().count() < WORKERS_MAX;
        let disturb = |pre_vote| {
            let node = follower.filter(|_| is_toy && can_spare)?;
            Some(Suggestion::Disturb { node, pre_vote })
        };
        let remove = (can_change && spare.all > 1).then_some(Suggestion::RemoveLeader(leader.id));
        let continuation = match self.last {
            Some(Step::Disturb | Step::KeepPeace) if !features.pre_vote => disturb(true),
            Some(Step::KeepPeace) if !self.has(Step::Disturb) => disturb(false),
            Some(Step::Isolate) if is_toy && can_spare && !features.check_quorum && !self.has(Step::KeepOldLeader) => {
                Some(Suggestion::Isolate(leader.id))
            }
            Some(Step::Add) if can_add && spare.all.is_multiple_of(2) => Some(Suggestion::AddAnother(spare.all)),
            Some(Step::Add) if !self.has(Step::Remove) => remove.clone(),
            _ => None,
        };
        let steps = [
            (Step::Push, Some(Suggestion::Push)),
            (Step::CrashLeader, can_crash.then_some(Suggestion::CrashLeader(leader.id))),
            (Step::Cut, (can_cut && can_spare).then_some(Suggestion::Cut)),
            (Step::Disturb, disturb(false).filter(|_| features.pre_vote)),
            (Step::Isolate, (is_toy && can_spare).then_some(Suggestion::Isolate(leader.id))),
            (Step::Transfer, follower.map(Suggestion::Transfer)),
            (Step::Wipe, follower.filter(|_| is_toy && has_disks && can_forget).map(Suggestion::Wipe)),
            (Step::Pop, (is_toy && has_items).then_some(Suggestion::Pop)),
            (Step::Add, can_add.then_some(Suggestion::AddNode)),
            (Step::Remove, remove),
        ];
        let open = steps.into_iter().find_map(|(step, suggestion)| suggestion.filter(|_| !self.has(step)));
        Some(continuation.or(open).unwrap_or(Suggestion::Learn))
    }

    /// Returns the way to the paper's Raft if an extension is in the way of the last step, and then what that step was meant for.
    fn against_extensions(&self, cluster: &Cluster) -> Option<Suggestion> {
        let features = cluster.options.features;
        match self.last? {
            Step::Fire if features.pre_vote => Some(Suggestion::PaperRaft(Feature::PreVote)),
            Step::Fire if !self.has(Step::Tie) && !tying_nodes(cluster).is_empty() => Some(Suggestion::Tie),
            Step::Isolate if features.check_quorum && self.has_resigned && self.has(Step::Dare) => {
                Some(Suggestion::PaperRaft(Feature::CheckQuorum))
            }
            _ => None,
        }
    }
}
