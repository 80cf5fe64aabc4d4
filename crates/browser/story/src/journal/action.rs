//! An action in a journal, with its author and its parts.

use ftqueue::{Label, Operation, QueueId, Write};
use node::protocol::{AdminRequest, MessageAction, MessageId};
use raft_core::NodeId;
use serde::{Deserialize, Serialize};
use trace::{SimulatedFault, UserAction};

/// The number of an action. A call keeps it until its answer, also in a branch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ActionId(pub u32);

/// The author of an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Author {
    /// The person at the page.
    Person,
    /// A script, a scenario or a search. Also the author of an action that a run did not record.
    Script,
    /// The script of a lesson.
    Lesson,
    /// Clients that send many calls. The story sums these up.
    Load,
    /// The page itself, as when it starts the nodes. The story does not tell that.
    Page,
}

/// One click, or one command of a script.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct JournalAction {
    /// Its number.
    pub id: ActionId,
    /// Its author.
    pub author: Author,
    /// The node on whose side of a cut the author stood. Without one, a call reaches all nodes.
    pub beside: Option<NodeId>,
    /// For a call: the label of its queue, if that did not exist yet. The id in its operation then means nothing.
    pub label: Option<Label>,
    /// Its parts, such as the links of one cut. There is at least one.
    pub acts: Vec<ToldAct>,
}

/// How a person has named a queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum QueueName {
    /// By its id.
    Id(QueueId),
    /// By its label. The queue may not exist yet.
    Label(Label),
}

/// One part of an action.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ToldAct {
    /// Crashes a node.
    Crash(NodeId),
    /// Starts a node. One that runs crashes first.
    Start(NodeId),
    /// Crashes a node, if it runs, and wipes its disk.
    Wipe(NodeId),
    /// Pauses a node, or resumes it.
    SetPaused(NodeId, bool),
    /// Cuts or repairs one direction of a link.
    Link {
        /// The sender's end.
        from: NodeId,
        /// The receiver's end.
        to: NodeId,
        /// Whether it is cut afterwards.
        cut: bool,
    },
    /// Submits an operation.
    Call(Operation),
    /// Changes the members or the leader.
    Admin(AdminRequest),
    /// Makes the timer of a node run out.
    FireTimer(NodeId),
    /// Changes a setting.
    Set(Setting),
    /// Starts all members with the best log. All calls end.
    Recover,
    /// Changes the fate of a message to a node.
    Message(MessageId, NodeId, MessageAction),
    /// Gives up all calls. Those that have not begun end at once.
    GiveUp,
    /// Stops sending the unanswered requests about the members or the leader. A leader may already have the first one.
    CancelChange,
}

/// New values for links or for all nodes. A pair is the shortest and the longest time, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the comment of each variant explains its fields")]
pub enum Setting {
    /// How long a message takes, and how many get lost.
    Network { delay_ms: (u64, u64), loss_percent: u64 },
    /// The election timeout, and the time between heartbeats.
    Timers { timeout_ms: (u64, u64), heartbeat_ms: u64 },
    /// So many rules of Raft are off.
    Rules { off: u8 },
    /// The extensions or the priorities are others.
    Extensions,
    /// How long a message takes in one direction of one link, and how many get lost there.
    Link { from: NodeId, to: NodeId, delay_ms: u64, loss_percent: u64 },
}

impl JournalAction {
    /// Returns an action of one act, on no particular side.
    pub fn new(id: ActionId, author: Author, act: ToldAct) -> JournalAction {
        JournalAction { id, author, beside: None, label: None, acts: vec![act] }
    }

    /// Returns its operation, if it is a call.
    pub fn call(&self) -> Option<&Operation> {
        match self.acts.first()? {
            ToldAct::Call(operation) => Some(operation),
            _ => None,
        }
    }

    /// Returns the queue that the stage shows from this action on.
    pub fn queue(&self) -> Option<QueueName> {
        match (self.label, self.call()?) {
            _ if !matches!(self.author, Author::Person | Author::Script) => None,
            (Some(label), _) | (_, &Operation::Write(Write::CreateQueue { label })) => Some(QueueName::Label(label)),
            (None, operation) => operation.qid().map(QueueName::Id),
        }
    }
}

impl QueueName {
    /// Reports whether it names this queue.
    pub fn names(self, queue: &node::protocol::QueueSummary) -> bool {
        self == QueueName::Id(queue.qid) || self == QueueName::Label(queue.label)
    }
}

impl ToldAct {
    /// Returns how a journal has what the page or the simulator carries out, if a story tells such things.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub fn of(action: &UserAction) -> Option<ToldAct> {
        Some(match *action {
            UserAction::Crash(id) | UserAction::Simulate(SimulatedFault::TornWrite(id)) => ToldAct::Crash(id),
            UserAction::Start(id) => ToldAct::Start(id),
            UserAction::Wipe(id) => ToldAct::Wipe(id),
            UserAction::SetPaused(id, paused) => ToldAct::SetPaused(id, paused),
            UserAction::SetLink { from, to, settings } => ToldAct::Link { from, to, cut: settings.cut },
            UserAction::FireTimer(id) => ToldAct::FireTimer(id),
            UserAction::Admin(ref request) => ToldAct::Admin(request.clone()),
            UserAction::AlterMessage { to, message, action } => ToldAct::Message(message, to, action),
            UserAction::SetRules(rules) => ToldAct::Set(Setting::Rules { off: rules.ablated().len() as u8 }),
            UserAction::SetFeatures(_) | UserAction::SetPriority(..) => ToldAct::Set(Setting::Extensions),
            UserAction::Simulate(SimulatedFault::GiveUp) => ToldAct::GiveUp,
            UserAction::Submit(ref operation)
            | UserAction::Simulate(
                SimulatedFault::SubmitTo(_, ref operation)
                | SimulatedFault::SubmitBeside(_, ref operation)
                | SimulatedFault::Call(_, _, ref operation)
                | SimulatedFault::CallInTurn(_, _, ref operation),
            ) => ToldAct::Call(operation.clone()),
            UserAction::SetTiming(_)
            | UserAction::Recover
            | UserAction::Simulate(
                SimulatedFault::SlowDisk(..)
                | SimulatedFault::LostAnswers(_)
                | SimulatedFault::Alter(_)
                | SimulatedFault::Edit(_)
                | SimulatedFault::Confine(..),
            ) => return None,
        })
    }

    /// Reports whether an action that begins with this act can go on with another one.
    pub fn goes_with(&self, next: &ToldAct) -> bool {
        match (self, next) {
            (ToldAct::Call(_) | ToldAct::Admin(_) | ToldAct::Message(..), _) => false,
            // This puts new timers to use, or splits the vote.
            (ToldAct::Set(Setting::Timers { .. } | Setting::Extensions), ToldAct::FireTimer(_)) => true,
            (ToldAct::SetPaused(_, first), ToldAct::SetPaused(_, next)) => first == next,
            _ => std::mem::discriminant(self) == std::mem::discriminant(next),
        }
    }

    /// Returns the node that it stops, starts, pauses or wakes.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub fn node(&self) -> Option<NodeId> {
        match *self {
            ToldAct::Crash(id)
            | ToldAct::Start(id)
            | ToldAct::Wipe(id)
            | ToldAct::SetPaused(id, _)
            | ToldAct::FireTimer(id) => Some(id),
            ToldAct::Link { .. }
            | ToldAct::Call(_)
            | ToldAct::Admin(_)
            | ToldAct::Set(_)
            | ToldAct::Recover
            | ToldAct::Message(..)
            | ToldAct::GiveUp
            | ToldAct::CancelChange => None,
        }
    }
}
