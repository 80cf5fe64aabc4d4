//! The actions of a person on a cluster, as data. The page carries them out on the live cluster, the simulator in
//! branches; run files and links store them.

use std::fmt;

use ftqueue::{Label, Operation};
use netem::LinkSettings;
use node::protocol::{AdminRequest, MessageAction, MessageId};
use raft_core::{Duration, Edits, Features, LogIndex, NodeId, Rules, Timing};
use serde::{Deserialize, Serialize};

/// The delay from which the description of a link names it, in microseconds.
const SLOW_LINK_US: u64 = 50_000;

/// An action on a cluster at an instant.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum UserAction {
    /// Crashes a node, as a power failure does.
    Crash(NodeId),
    /// Starts a crashed node from its disk.
    Start(NodeId),
    /// Crashes a node, if it runs, and wipes its disk.
    Wipe(NodeId),
    /// Pauses a node, or resumes it.
    SetPaused(NodeId, bool),
    /// Replaces the settings of one direction of a link.
    SetLink {
        /// The sender's end.
        from: NodeId,
        /// The receiver's end.
        to: NodeId,
        /// The new settings.
        settings: LinkSettings,
    },
    /// Replaces the timers of all nodes.
    SetTiming(Timing),
    /// Drops, holds, releases, duplicates or delivers a message in flight.
    AlterMessage {
        /// Its receiver.
        to: NodeId,
        /// The message.
        message: MessageId,
        /// The action on the message.
        #[serde(rename = "surgery")]
        action: MessageAction,
    },
    /// Makes the timer of a node run out.
    FireTimer(NodeId),
    /// Lets a client call an operation.
    Submit(Operation),
    /// Causes a fault that only the simulator can produce.
    Simulate(SimulatedFault),
    /// Replaces the rules of Raft that all nodes follow, also after a restart.
    SetRules(Rules),
    /// Asks the leader to change the members or to transfer its leadership, until it answers. Each node that a change makes a voter or a
    /// learner is started first if it has never run. A new node has the next number, and an empty disk.
    Admin(AdminRequest),
    /// Replaces the extensions of Raft that all nodes use, also after a restart.
    SetFeatures(Features),
    /// Sets the priority of a node, on all nodes and also after a restart.
    SetPriority(NodeId, u8),
    /// Starts all nodes again with the best log that is left, if the voters with data are no majority.
    Recover,
}

/// A fault of a disk or a client in a branch. The scripts of lessons cause them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum SimulatedFault {
    /// Makes each further flush of a node take this long; `None` ends the fault.
    SlowDisk(NodeId, Option<Duration>),
    /// Crashes a node so that its disk keeps the first half of what it was writing.
    TornWrite(NodeId),
    /// Loses all answers to clients from now on, or ends that.
    LostAnswers(bool),
    /// Makes all clients stop waiting for their operations.
    GiveUp,
    /// Lets a client that takes this node for the leader call an operation.
    SubmitTo(NodeId, Operation),
    /// Changes what Raft relies on.
    Alter(Alteration),
    /// Lets a client call an operation that reaches only the [side](crate::side_of) of this node.
    SubmitBeside(NodeId, Operation),
    /// Keeps a call that a branch continues on the side of a node. The number is that of its client.
    Confine(u16, Operation, NodeId),
    /// Like `SubmitBeside`, which earlier releases have stored, but the client knows it if this node leads. With a label, the operation is
    /// for that queue, and the client first creates it.
    Call(NodeId, Option<Label>, Operation),
    /// Like `Call`, but it begins only when all earlier calls of its side have ended. After a repair, several clients can have those.
    CallInTurn(NodeId, Option<Label>, Operation),
    /// Makes all nodes follow these edits, also after a restart. A run has only one set of edits, so an edited run ignores this.
    Edit(Edits),
}

/// A change of a node that no fault of Raft's model causes. A run with one is *altered*, and must be labelled as such wherever it is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Alteration {
    /// Overwrites a leader's `nextIndex` for a follower.
    NextIndex {
        /// The leader.
        leader: NodeId,
        /// The follower.
        follower: NodeId,
        /// The new value.
        index: LogIndex,
    },
    /// Deletes the entries after this index from a node's disk. A running node crashes and starts again.
    CutLog(NodeId, LogIndex),
    /// From now on, a leader steps down as soon as it has stored a configuration in which it is no voter.
    EarlyStepDown,
}

impl fmt::Display for Alteration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Alteration::NextIndex { leader, follower, index } => {
                write!(f, "set the nextIndex of {leader} for {follower} to {index}")
            }
            Alteration::CutLog(node, LogIndex::ZERO) => write!(f, "cut off the whole log of {node}"),
            Alteration::CutLog(node, last) => write!(f, "cut the log of {node} after entry {last}"),
            Alteration::EarlyStepDown => f.write_str("let a removed leader step down early"),
        }
    }
}

impl fmt::Display for SimulatedFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SimulatedFault::SlowDisk(node, Some(takes)) => write!(f, "flushes of {node} take {} ms", takes.0 / 1_000),
            SimulatedFault::SlowDisk(node, None) => write!(f, "the disk of {node} is fast again"),
            SimulatedFault::TornWrite(node) => write!(f, "crash {node} in the middle of a write"),
            SimulatedFault::LostAnswers(true) => f.write_str("answers to clients are lost"),
            SimulatedFault::LostAnswers(false) => f.write_str("answers reach clients again"),
            SimulatedFault::GiveUp => f.write_str("the clients give up"),
            SimulatedFault::SubmitTo(node, operation) => write!(f, "send {} to {node}", operation.short()),
            SimulatedFault::SubmitBeside(node, operation)
            | SimulatedFault::Call(node, _, operation)
            | SimulatedFault::CallInTurn(node, _, operation) => {
                write!(f, "{} on the side of {node}", operation.short())
            }
            SimulatedFault::Confine(_, operation, node) => {
                write!(f, "{} stays on the side of {node}", operation.short())
            }
            SimulatedFault::Alter(alteration) => alteration.fmt(f),
            SimulatedFault::Edit(edits) => f.write_str(&crate::edits::label(edits).unwrap_or_default()),
        }
    }
}

impl fmt::Display for UserAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            UserAction::Crash(node) => write!(f, "crash {node}"),
            UserAction::Start(node) => write!(f, "start {node}"),
            UserAction::Wipe(node) => write!(f, "wipe {node}"),
            UserAction::Recover => f.write_str("recover the cluster"),
            UserAction::SetPaused(node, true) => write!(f, "pause {node}"),
            UserAction::SetPaused(node, false) => write!(f, "resume {node}"),
            UserAction::SetLink { from, to, settings } if settings.cut => write!(f, "cut {from} → {to}"),
            UserAction::SetLink { from, to, settings } if settings.delay_us >= SLOW_LINK_US => {
                write!(f, "let {from} → {to} deliver after {} ms", settings.delay_us / 1_000)
            }
            UserAction::SetLink { from, to, .. } => write!(f, "repair {from} → {to}"),
            UserAction::SetTiming(timing) => write!(
                f,
                "elections after {:.0}–{:.0} ms",
                timing.election_min.as_millis_f64(),
                timing.election_max.as_millis_f64()
            ),
            UserAction::AlterMessage { to, message, action } => {
                let verb = match action {
                    MessageAction::Drop => "drop",
                    MessageAction::Hold => "hold",
                    MessageAction::Release => "release",
                    MessageAction::Duplicate => "duplicate",
                    MessageAction::Deliver => "deliver",
                };
                write!(f, "{verb} a message {} → {to}", message.from)
            }
            UserAction::FireTimer(node) => write!(f, "fire the timer of {node}"),
            UserAction::Submit(operation) => f.write_str(&operation.short()),
            UserAction::Simulate(fault) => fault.fmt(f),
            UserAction::SetRules(rules) => f.write_str(&crate::rules::describe(rules)),
            UserAction::Admin(request) => request.fmt(f),
            UserAction::SetFeatures(features) => f.write_str(&crate::rules::describe_features(*features)),
            UserAction::SetPriority(node, priority) => write!(f, "give {node} the priority {priority}"),
        }
    }
}
