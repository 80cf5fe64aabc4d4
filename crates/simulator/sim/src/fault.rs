//! A fault as data: its parameters, its profile, the links that it cuts, and its description.
//!
//! `fault_kind.rs` names it, `scenario/draw.rs` draws it, and `world/faults.rs` carries it out.

use std::fmt;

use node::node_numbers;
use raft_core::{Duration, Instant, NodeId};
use serde::{Deserialize, Serialize};

use crate::disk::{UnflushedTail, WriteCountFault};
use crate::fault_kind::FaultKind;

/// The longest time by which a heavy tail delays a message, in microseconds.
pub(crate) const TAIL_US_MAX: u64 = 180_000_000;
/// The longest duration of most faults, in microseconds.
pub(crate) const SHORT_US_MAX: u64 = 4_000_000;
/// The longest duration of the fault `deaf`, in microseconds. `long-deaf` lasts longer.
pub(crate) const DEAF_US_MAX: u64 = 10_000_000;
/// The longest flush, in microseconds.
pub const FLUSH_US_MAX: u64 = 60_000_000;

/// A fault, with its time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fault {
    /// The instant at which it begins.
    pub at: Instant,
    /// How long it lasts. A crashed node restarts at its end.
    pub lasts: Duration,
    /// What goes wrong, and where.
    pub what: FaultSpec,
}

/// A kind of fault with its parameters. `per_mille` counts thousandths; times are in microseconds.
/// Files store the position of each variant, so a new one comes last.
#[allow(missing_docs, reason = "each variant says what its numbers are")]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FaultSpec {
    /// Some messages are lost.
    Drop { per_mille: u16 },
    /// Some messages arrive twice.
    Duplicate { per_mille: u16 },
    /// Messages may overtake each other by up to `jitter_us`.
    Reorder { jitter_us: u64 },
    /// All messages take `delay_us` longer, and some of them up to `jitter_us` more.
    Delay { delay_us: u64, jitter_us: u64 },
    /// The nodes whose bits are set in `side` and the other nodes receive nothing from each other. Bit 0 is node 1.
    Partition { side: u16 },
    /// One direction of a link is cut.
    OneWayCut { from: NodeId, to: NodeId },
    /// One link is slower in both directions.
    SlowLink { one: NodeId, other: NodeId, delay_us: u64 },
    /// One link is cut for `period_us`, then restored for the same time, and so on.
    Flap { one: NodeId, other: NodeId, period_us: u64 },
    /// Some messages are delayed by `least_us` or more: half of them by at least twice that, a quarter by at least four
    /// times, and so on, up to three minutes. Later messages overtake them.
    HeavyTail { per_mille: u16, least_us: u64 },
    /// This many earlier messages are sent again, whether or not their senders still run.
    OldMessages { count: u16 },
    /// A node receives nothing, but the others receive its messages.
    Deaf { node: NodeId },
    /// All links of a node, in both directions, and its flushes take longer.
    SlowNode { node: NodeId, delay_us: u64 },
    /// A node crashes.
    Crash { node: NodeId, tail: UnflushedTail },
    /// The present leader crashes.
    LeaderCrash { tail: UnflushedTail },
    /// The present leader does not receive the others' messages, unless `hears`, and they do not receive its messages,
    /// unless `is_heard`.
    LeaderCut { hears: bool, is_heard: bool },
    /// Some messages from leaders to followers are lost. All others pass.
    UnheardLeaders { per_mille: u16 },
    /// Like `LeaderCut`, for a given node.
    Isolated { node: NodeId, hears: bool, is_heard: bool },
    /// A node crashes as soon as it has written data that is not flushed.
    CrashInPersist { node: NodeId, tail: UnflushedTail },
    /// All nodes crash at once.
    RestartAll { tail: UnflushedTail },
    /// A node is paused.
    Pause { node: NodeId },
    /// A node's clock runs at `per_mille` thousandths of the normal speed.
    Skew { node: NodeId, per_mille: u32 },
    /// Flushes on a node take longer.
    SlowFlush { node: NodeId, us: u64 },
    /// No flush on a node completes until the fault ends.
    LateFlush { node: NodeId },
    /// Each flush on a node takes this long, which is longer than the node's timers.
    OutlastingFlush { node: NodeId, us: u64 },
    /// The next flush on a node fails, and the node exits.
    FailedFlush { node: NodeId },
    /// Writes on a node return a wrong count.
    Miscount { node: NodeId, count: WriteCountFault },
    /// One bit of a node's flushed data flips, at `per_mille` thousandths of its length. The node crashes.
    FlipAcknowledged { node: NodeId, per_mille: u16, bit: u8 },
    /// The disk of a node is full, and each write fails permanently.
    DiskFull { node: NodeId },
    /// A node loses all data on its disk, and never returns.
    Wipe { node: NodeId },
    /// When the fault ends, the whole cluster is rolled back to the instant at which it began.
    ///
    /// `boots`: nodes boot from the disks of that instant; otherwise they continue from their saved states.
    /// `stays_behind`: one disk keeps the log of the old epoch, which its node must refuse. `clients_go_on`: the
    /// clients whose bits are set continue, the others restart.
    GoBack { boots: bool, stays_behind: Option<NodeId>, clients_go_on: u16 },
    /// A client gives up its present operation.
    Abandon { client: u16 },
    /// An earlier request of a client arrives again, at this node. `back` counts from the client's last request.
    OldRequest { client: u16, node: NodeId, back: u8 },
    /// The disk of a node has no space until the fault ends. Without a node, all disks have none, because they share
    /// their space.
    NoRoom { node: Option<NodeId> },
    /// The nodes form a row in the order of their ids, from `first` on and around. Only neighbours reach each other.
    Chain { first: NodeId },
    /// Only the links of `hub` work. For the first `alone_us`, only all other links work, so the hub's log falls behind.
    Star { hub: NodeId, alone_us: u64 },
    /// No flush of the present leader completes until the fault ends.
    StalledDisk,
    /// The leader is asked to make this node leader, or any other.
    Transfer { to: Option<NodeId> },
    /// The leader is asked to change the members. Each set has a bit for each node; bit 0 is node 1.
    ChangeMembers { voters: u16, learners: u16, removed: u16 },
    /// The present leader is asked to remove itself, or to become a learner.
    RemoveLeader { stays_learner: bool },
    /// A node loses its data, and restarts without it. If `is_refused`, it first refuses a damaged log.
    Rejoin { node: NodeId, is_refused: bool },
    /// A node loses its data as in `Rejoin`, and never returns. When the fault ends, a spare node replaces it.
    NewIdentity { node: NodeId, is_refused: bool },
}

/// The properties of a fault by which plans, files, the shrinker and the check of liveness treat it.
pub(crate) struct Profile {
    pub(crate) class: Class,
    pub(crate) length: Length,
    /// The nodes that the cluster must have for this fault.
    pub(crate) nodes: Vec<NodeId>,
    /// Whether a file may have its other parameters.
    pub(crate) is_in_range: bool,
}

/// The target of a fault. It decides whether the fault ends for the check of liveness.
pub(crate) enum Class {
    Links,
    /// The process, clock or disk of a node.
    Node,
    /// Stored data, which is lost or rolled back.
    Data,
    Client,
    /// The leader gets the request of an operator.
    Admin,
}

/// How long a seed may let a fault last.
#[derive(PartialEq, Eq)]
pub(crate) enum Length {
    /// It ends with its storm.
    Short,
    /// It may outlast its storm if a majority stays well. Without any one of its nodes, the rest of the cluster is well.
    Long,
    /// It may always outlast its storm, because the cluster serves its clients almost normally.
    Free,
}

impl FaultSpec {
    pub(crate) fn profile(self) -> Profile {
        use Class::{Admin, Client, Data, Links, Node};
        use Length::{Free, Long, Short};
        let is_delay = |us: u64| us <= netem::DELAY_US_MAX;
        let (class, length, nodes, is_in_range) = match self {
            Self::Drop { .. } | Self::Partition { .. } => (Links, Short, vec![], true),
            Self::LeaderCut { .. } | Self::UnheardLeaders { .. } => (Links, Short, vec![], true),
            Self::Duplicate { .. } | Self::OldMessages { .. } => (Links, Free, vec![], true),
            Self::Reorder { jitter_us } => (Links, Short, vec![], is_delay(jitter_us)),
            Self::Delay { delay_us, jitter_us } => (Links, Short, vec![], is_delay(delay_us.max(jitter_us))),
            Self::HeavyTail { least_us, .. } => (Links, Free, vec![], least_us <= TAIL_US_MAX),
            Self::OneWayCut { from, to } => (Links, Long, vec![from, to], true),
            Self::SlowLink { one, other, delay_us } => (Links, Long, vec![one, other], is_delay(delay_us)),
            Self::Flap { one, other, period_us } => (Links, Short, vec![one, other], period_us > 0),
            Self::Deaf { node } => (Links, Long, vec![node], true),
            Self::Isolated { node, .. } | Self::Chain { first: node } => (Links, Short, vec![node], true),
            Self::Star { hub, alone_us } => (Links, Short, vec![hub], alone_us <= TAIL_US_MAX),
            Self::SlowNode { node, delay_us } => (Node, Long, vec![node], is_delay(delay_us)),
            Self::Crash { node, .. } | Self::Pause { node } => (Node, Long, vec![node], true),
            Self::LeaderCrash { .. } | Self::RestartAll { .. } | Self::StalledDisk => (Node, Short, vec![], true),
            Self::CrashInPersist { node, .. } | Self::Skew { node, .. } => (Node, Short, vec![node], true),
            Self::SlowFlush { node, us } => (Node, Short, vec![node], us <= FLUSH_US_MAX),
            Self::OutlastingFlush { node, us } => (Node, Short, vec![node], us <= FLUSH_US_MAX),
            Self::LateFlush { node } | Self::FailedFlush { node } => (Node, Short, vec![node], true),
            Self::Miscount { node, .. } | Self::FlipAcknowledged { node, .. } => (Node, Short, vec![node], true),
            Self::DiskFull { node } => (Node, Short, vec![node], true),
            Self::NoRoom { node } => (Node, Short, Vec::from_iter(node), true),
            Self::Wipe { node } => (Data, Short, vec![node], true),
            Self::Rejoin { node, .. } | Self::NewIdentity { node, .. } => (Data, Short, vec![node], true),
            Self::GoBack { stays_behind, .. } => (Data, Free, Vec::from_iter(stays_behind), true),
            Self::Abandon { .. } => (Client, Short, vec![], true),
            Self::OldRequest { node, .. } => (Client, Short, vec![node], true),
            Self::Transfer { to } => (Admin, Short, Vec::from_iter(to), true),
            Self::RemoveLeader { .. } => (Admin, Short, vec![], true),
            Self::ChangeMembers { voters, learners, removed } => {
                (Admin, Short, nodes_in(voters | learners | removed).collect(), true)
            }
        };
        Profile { class, length, nodes, is_in_range }
    }

    /// Returns the nodes of a [`Length::Long`] fault, and none of any other.
    pub(crate) fn disables(self) -> Vec<NodeId> {
        let Profile { length, nodes, .. } = self.profile();
        if length == Length::Long { nodes } else { Vec::new() }
    }
}

impl Fault {
    /// Returns the kind of this fault if it cuts a direction of a link, among so many nodes and at an instant at which it
    /// lasts. A fault that is aimed at the leader cuts nothing until it has been replaced by one of a given node.
    pub fn cuts(&self, nodes: u8, now: Instant, from: NodeId, to: NodeId) -> Option<FaultKind> {
        match self.what {
            FaultSpec::Partition { side } => {
                ((side >> (from.0 - 1) & 1) != (side >> (to.0 - 1) & 1)).then_some(FaultKind::Partition)
            }
            FaultSpec::OneWayCut { from: cut_from, to: cut_to } => {
                ((cut_from, cut_to) == (from, to)).then_some(FaultKind::OneWayCut)
            }
            FaultSpec::Isolated { node, hears, is_heard } => {
                let is_cut = (node == to && !hears) || (node == from && !is_heard);
                is_cut.then_some(FaultKind::LeaderCut)
            }
            FaultSpec::Chain { first } => {
                let position = |id: NodeId| (i16::from(id.0) - i16::from(first.0)).rem_euclid(nodes.into());
                (position(from).abs_diff(position(to)) > 1).then_some(FaultKind::Chain)
            }
            FaultSpec::Star { hub, alone_us } => {
                let is_alone = now.since(self.at).0 < alone_us;
                ((from == hub || to == hub) == is_alone).then_some(FaultKind::Star)
            }
            FaultSpec::Deaf { node } if self.lasts.0 > DEAF_US_MAX => (node == to).then_some(FaultKind::LongDeaf),
            FaultSpec::Deaf { node } => (node == to).then_some(FaultKind::Deaf),
            FaultSpec::Flap { one, other, period_us } if joins(one, other, from, to) => {
                let turns = now.since(self.at).0 / period_us.max(1);
                turns.is_multiple_of(2).then_some(FaultKind::Flap)
            }
            _ => None,
        }
    }
}

/// Reports whether a link between `one` and `other`, in either direction, is the one from `from` to `to`.
pub(crate) fn joins(one: NodeId, other: NodeId, from: NodeId, to: NodeId) -> bool {
    (one, other) == (from, to) || (other, one) == (from, to)
}

/// Returns the nodes whose bits are set.
pub(crate) fn nodes_in(set: u16) -> impl Iterator<Item = NodeId> {
    (1..=16).filter(move |node| set >> (node - 1) & 1 == 1).map(NodeId)
}

/// Returns the set of one node.
pub(crate) fn bit_of(node: NodeId) -> u16 {
    1 << (node.0 - 1)
}

impl fmt::Display for FaultSpec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ms = |us: u64| us as f64 / 1_000.0;
        match *self {
            FaultSpec::Drop { per_mille } => write!(f, "{per_mille} ‰ of the messages are lost"),
            FaultSpec::Duplicate { per_mille } => write!(f, "{per_mille} ‰ of the messages arrive twice"),
            FaultSpec::Reorder { jitter_us } => {
                write!(f, "messages overtake each other by up to {} ms", ms(jitter_us))
            }
            FaultSpec::Delay { delay_us, .. } => write!(f, "messages take {} ms longer", ms(delay_us)),
            FaultSpec::Partition { side } => {
                write!(f, "the cluster is split, with {} on one side", numbers(side))
            }
            FaultSpec::OneWayCut { from, to } => write!(f, "the link from {from} to {to} is cut"),
            FaultSpec::SlowLink { one, other, delay_us } => {
                write!(f, "the link between {one} and {other} is {} ms slower", ms(delay_us))
            }
            FaultSpec::Flap { one, other, period_us } => {
                write!(
                    f,
                    "the link between {one} and {other} is cut for {} ms, restored for as long, and so on",
                    ms(period_us)
                )
            }
            FaultSpec::HeavyTail { per_mille, least_us } => {
                write!(f, "{per_mille} ‰ of the messages are delayed by {} ms or much more", ms(least_us))
            }
            FaultSpec::OldMessages { count } => write!(f, "{count} old messages are sent again"),
            FaultSpec::Deaf { node } => write!(f, "{node} receives nothing"),
            FaultSpec::SlowNode { node, delay_us } => {
                write!(f, "all links and flushes of {node} take {} ms longer", ms(delay_us))
            }
            FaultSpec::Crash { node, .. } => write!(f, "{node} crashes"),
            FaultSpec::LeaderCrash { .. } => write!(f, "the leader crashes"),
            FaultSpec::LeaderCut { hears, is_heard } => write!(f, "the leader {}", cut_off(hears, is_heard)),
            FaultSpec::UnheardLeaders { per_mille } => {
                write!(f, "{per_mille} ‰ of the messages from leaders to followers are lost")
            }
            FaultSpec::Isolated { node, hears, is_heard } => write!(f, "{node} {}", cut_off(hears, is_heard)),
            FaultSpec::CrashInPersist { node, .. } => write!(f, "{node} crashes between a write and its flush"),
            FaultSpec::RestartAll { .. } => write!(f, "all nodes crash"),
            FaultSpec::Pause { node } => write!(f, "{node} is paused"),
            FaultSpec::Skew { node, per_mille } => {
                write!(f, "the clock of {node} runs at {} × its normal speed", f64::from(per_mille) / 1_000.0)
            }
            FaultSpec::SlowFlush { node, us } => write!(f, "flushes on {node} take {} ms longer", ms(us)),
            FaultSpec::LateFlush { node } => write!(f, "no flush on {node} completes"),
            FaultSpec::OutlastingFlush { node, us } => {
                write!(f, "flushes on {node} take {} ms, longer than its timers", ms(us))
            }
            FaultSpec::FailedFlush { node } => write!(f, "a flush on {node} fails"),
            FaultSpec::Miscount { node, count } => match count {
                WriteCountFault::Minus8 => write!(f, "writes on {node} store nothing and return −8"),
                WriteCountFault::Zero => write!(f, "writes on {node} store nothing and return 0"),
                WriteCountFault::NotANumber => write!(f, "writes on {node} store nothing and return no number"),
                WriteCountFault::HalfForAll => {
                    write!(f, "writes on {node} store half of the data and report all of it")
                }
                WriteCountFault::Half => write!(f, "writes on {node} store half of the data at a time"),
            },
            FaultSpec::FlipAcknowledged { node, .. } => write!(f, "one bit on the disk of {node} flips"),
            FaultSpec::DiskFull { node } => write!(f, "the disk of {node} is full"),
            FaultSpec::NoRoom { node: Some(node) } => write!(f, "the disk of {node} has no space for a while"),
            FaultSpec::NoRoom { node: None } => write!(f, "no disk has space for a while"),
            FaultSpec::Chain { first } => write!(f, "the links form a chain that starts at {first}"),
            FaultSpec::Star { hub, alone_us: 0 } => write!(f, "only the links of {hub} work"),
            FaultSpec::Star { hub, alone_us } => {
                write!(f, "{hub} is cut off for {} ms, and then only its links work", ms(alone_us))
            }
            FaultSpec::StalledDisk => write!(f, "no flush on the leader completes"),
            FaultSpec::Transfer { to: Some(to) } => write!(f, "the leader is asked to hand over to {to}"),
            FaultSpec::Transfer { to: None } => write!(f, "the leader is asked to hand over"),
            FaultSpec::ChangeMembers { voters, learners, removed } => {
                let [voters, learners, removed] = [voters, learners, removed].map(numbers);
                write!(
                    f,
                    "the leader is asked to change the members: voters [{voters}], learners [{learners}], removed [{removed}]"
                )
            }
            FaultSpec::RemoveLeader { .. } => write!(f, "the leader is asked to leave the voters"),
            FaultSpec::Rejoin { node, .. } => write!(f, "{node} loses its data, and will rejoin"),
            FaultSpec::NewIdentity { node, .. } => write!(f, "{node} loses its data, and will be replaced"),
            FaultSpec::Wipe { node } => write!(f, "the disk of {node} loses everything"),
            FaultSpec::GoBack { .. } => write!(f, "the cluster will be rolled back to this instant"),
            FaultSpec::Abandon { client } => write!(f, "client {client} gives up its operation"),
            FaultSpec::OldRequest { client, node, .. } => {
                write!(f, "an old request of client {client} arrives at {node} again")
            }
        }
    }
}

/// Returns the numbers of the nodes whose bits are set.
pub(crate) fn numbers(set: u16) -> String {
    node_numbers(nodes_in(set))
}

fn cut_off(hears: bool, is_heard: bool) -> &'static str {
    match (hears, is_heard) {
        (false, false) => "is cut off",
        (false, true) => "receives nothing",
        (true, _) => "reaches no other node",
    }
}
