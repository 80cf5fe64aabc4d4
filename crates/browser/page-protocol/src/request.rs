//! Requests and questions of the page to the recorder, and the answers.

use node::protocol::{MessageAction, MessageId, Recorded};
use raft_core::{Instant, NodeId};
use serde::{Deserialize, Serialize};

use crate::{RunId, UsesRequest, ViewRequest};

/// A person's request about the runs or the shown instant.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Request {
    /// Shows a run.
    Show(RunId),
    /// Deletes a run and its branches.
    Delete(RunId),
    /// Restores what was deleted last.
    Undelete,
    /// Deletes permanently what was deleted so far.
    ForgetDeleted,
    /// Writes the epoch record and the saved runs again, because the site's data was cleared.
    RewriteFiles,
    /// Runs the shown branch for two more seconds.
    Extend,
    /// Asks for an action that needs confirmation. The recorder carries it out at once if it loses nothing; otherwise it asks first.
    Ask(ConfirmableAction),
    /// Confirms the action that the recorder asked about.
    Confirm(ConfirmableAction),
    /// Declines the action that the recorder asked about.
    Decline,
    /// Reloads the page with another cluster; `None` is the page's own.
    OpenCluster(Option<String>),
    /// Deletes clusters that no tab has open.
    DeleteUnused {
        /// The cluster of this page.
        own: String,
        /// The clusters to delete.
        names: Vec<String>,
    },
    /// Cancels the opening of a run.
    CancelOpening,
    /// Cancels an export.
    CancelExport,
    /// Shows an instant; `None` is the present.
    LookAt(Option<Instant>),
    /// Shows the nearest earlier or later instant at which anything happened.
    Step {
        /// Whether it is the later one.
        later: bool,
    },
    /// Moves the shown past instant forward.
    Advance(crate::Advance),
    /// Asks for a route through the rest of the shown branch, from change to change.
    PlayChanges,
    /// Renames the shown run.
    Rename(String),
    /// Attaches a note to the shown instant.
    Note(String),
    /// Exports the shown run.
    Export(ExportKind),
    /// Selects a message in flight to a node.
    Grab(NodeId, MessageId),
    /// Acts on the selected message.
    AlterMessage(MessageAction),
    /// Changes the view of the timeline.
    View(ViewRequest),
    /// Saves a node's state as JSON.
    SaveState(NodeId),
    /// Saves a node's activity, one line for each event.
    SaveActivity(NodeId),
    /// Follows a line of Raft, or goes to a use of it.
    Uses(UsesRequest),
    /// Explains the election of this node while it leads at the shown instant; `None` ends that.
    ExplainElection(Option<NodeId>),
    /// Recovers the live cluster without a question, if it needs that and exactly these nodes run.
    RecoverLive(Vec<NodeId>),
    /// Starts to send the story of each shown run but the live one, or stops that.
    SendStories(bool),
}

impl Request {
    /// Reports whether the request is about exactly the shown instant.
    pub fn is_about_the_instant(&self) -> bool {
        matches!(
            self,
            Request::Export(_)
                | Request::Ask(ConfirmableAction::GoLive | ConfirmableAction::Recover)
                | Request::Confirm(ConfirmableAction::GoLive | ConfirmableAction::Recover)
                | Request::Note(_)
                | Request::Grab(..)
                | Request::AlterMessage(_)
        )
    }
}

/// An action that a person must confirm if it loses something.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ConfirmableAction {
    /// Rolls the live cluster back to the shown instant.
    GoLive,
    /// Undoes the last rollback.
    UndoGoingBack,
    /// Deletes a cluster that was started from another run, beside the page's own.
    DeleteCluster(String),
    /// Starts all nodes again with the best log that is left: in the present, or else in a branch.
    Recover,
    /// Deletes the saved runs of earlier visits that cannot be read.
    DeleteUnreadableRuns,
}

/// The exports of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExportKind {
    /// A link that opens this view on the page.
    Link,
    /// A run file, which opens this view on the page.
    File,
    /// JSON Lines.
    JsonLines,
    /// A log for ShiViz.
    Shiviz,
    /// Chrome trace events.
    Chrome,
    /// The calls of clients.
    History,
    /// The timeline as SVG.
    Svg,
    /// The timeline as PNG.
    Png,
    /// A Rust test that repeats the run.
    Test,
}

/// A question to the recorder.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Question {
    /// Shows an instant of the shown run, or the present. The answer comes when it is shown.
    Look(Option<Instant>),
    /// Waits until the shown instant is complete.
    Settled,
    /// Asks for all events.
    Trace,
    /// Asks how long the recorder's work takes and how much it stores.
    Timings,
    /// Compares the state that a node reports with the state that the tape rebuilds for the same step.
    Check {
        /// The node.
        node: NodeId,
        /// The state that it reports.
        recorded: Recorded,
    },
    /// Asks which clusters no tab has open, apart from the page's own.
    UnusedClusters {
        /// The cluster of this page.
        own: String,
    },
    /// Asks for an [`super::Explanation`] of the shown instant: as JSON if the flag is set, and else encoded.
    Why(String, bool),
    /// A [`super::Query`].
    Query(Envelope),
    /// Asks for an encoded pair: the first instant in the file of the shown run, and the bytes of this file.
    RunFile,
}

/// A [`super::Query`] on its way to the recorder.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Envelope {
    pub(crate) name: String,
    pub(crate) waits: Waits,
    pub(crate) body: Vec<u8>,
}

/// What the recorder must have before it answers a question. Each variant includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Waits {
    /// The answer comes at once.
    ForNothing,
    /// In the present, the replay must have caught up with what the page shows.
    ForReplay,
    /// The shown instant must have the inputs of all nodes.
    ForCompleteInstant,
}

impl Question {
    /// Returns what the recorder must have before it answers a question about the nodes.
    pub fn waits(&self) -> Waits {
        match self {
            Question::Query(envelope) => envelope.waits,
            Question::Why(..) => Waits::ForCompleteInstant,
            _ => Waits::ForNothing,
        }
    }
}

/// An answer of the recorder.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Answer {
    /// The request was carried out.
    Done,
    /// The request was refused, with the reason.
    Refused(String),
    /// Data for a script, as JSON.
    Json(Vec<u8>),
    /// A part of a long answer: a JSON array of events that precede those in the answer itself.
    Part(Vec<u8>),
    /// The clusters, each with the size of its files in bytes.
    Clusters(Vec<(String, f64)>),
    /// A value in the bytes of [`node::codec`].
    Bytes(Vec<u8>),
}
