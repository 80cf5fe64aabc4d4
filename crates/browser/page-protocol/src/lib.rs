//! The messages between the page and its recorder, the Worker that stores runs, rebuilds instants, runs branches,
//! checks the live run and draws the timeline.
//!
//! Both directions are bytes of [`node::codec`]. A port, canvas or file is transferred with its message.

mod change;
mod dare;
mod election;
mod given_logs;
mod harm;
mod in_general;
mod learn;
mod line_uses;
mod query;
mod request;
mod route;
mod runs;
mod still;
mod teach;
mod timeline;
mod why;

use node::Epoch;
use node::clock::ClockSetting;
use node::protocol::{AdminRequest, Resume, ToNode};
use raft_core::{Instant, NodeId, Options, Rules};
use serde::{Deserialize, Serialize};
use trace::{ClientEvent, UserAction};

pub use self::change::*;
pub use self::dare::{DARES, DareView, Position as DarePosition, dare_without};
pub use self::election::ElectionAccount;
pub use self::given_logs::*;
pub use self::harm::{Check, Earlier, Evidence, Finding, Harm, Receipt, Witnesses, restates_rule, violation_text};
pub use self::in_general::{EventCard, InGeneral};
pub use self::learn::*;
pub use self::line_uses::{LineUses, UsesRequest};
pub use self::query::Query;
pub use self::request::{Answer, ConfirmableAction, Envelope, ExportKind, Question, Request, Waits};
pub use self::route::{Advance, Position, Route};
pub use self::runs::*;
pub use self::still::*;
pub use self::teach::*;
pub use self::timeline::{AxisMode, COLOURS, Gesture, Kinds, TimelineView, Tip, ViewRequest};
pub use self::why::*;

/// Names a run: the live run is 0, the others count from 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RunId(pub u32);

/// The live run, which the Workers produce.
pub const LIVE: RunId = RunId(0);

/// The largest run file that can be opened, in bytes. The page checks the size before it reads the file.
pub const FILE_BYTES_MAX: usize = 32 * 1024 * 1024;

/// What the page has heard from the running nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seen {
    /// The page's present. `None` if it has not said.
    pub at: Option<Instant>,
    /// Each node with the number of its boot, and how many segments it has posted at least.
    pub segments: Vec<(NodeId, u32, u32)>,
}

/// A message from the page to the recorder.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ToRecorder {
    /// Starts the recorder for this cluster. The page sends it once, after [`FromRecorder::Ready`], with the timeline's canvas.
    Begin {
        /// The nodes that exist at the start. The recorder learns of each further node from its first inputs.
        members: Vec<NodeId>,
        /// The number of founders. They have the lowest ids.
        founders: u8,
        /// The virtual time, by the page's wall clock.
        clock: ClockSetting,
        /// A lower bound for how far the recorder's wall clock is ahead of the page's, in milliseconds: see
        /// [`node::batch::ClockOffset`].
        ahead_ms_least: f64,
        /// The name of this copy of the site: the directory of all its clusters, and the prefix of their locks.
        site: String,
        /// The directory of the cluster's files in the private file system; `None` if the cluster is in memory.
        directory: Option<String>,
        /// The run in the page's address, if there is one.
        link: Option<String>,
    },
    /// Transfers the port to which a node posts its inputs.
    Attach {
        /// The node.
        node: NodeId,
        /// The number of its boot.
        boot: u32,
    },
    /// Says, just before [`ToRecorder::Ended`], how many segments a Worker has posted at least. If fewer arrive, the recording has a gap.
    Posted {
        /// The node.
        node: NodeId,
        /// The number of its boot.
        boot: u32,
        /// The number of segments.
        segments: u32,
    },
    /// Says what the page knows of the nodes, just before a question about the shown instant.
    Seen(Seen),
    /// Reports that a node's Worker has ended.
    Ended {
        /// The node.
        node: NodeId,
        /// The number of its boot.
        boot: u32,
        /// The time of the end.
        at: Instant,
    },
    /// Answers [`FromRecorder::Stop`]: all Workers have ended and all clients have their answers, so the rollback can continue.
    Stopped {
        /// The latest boot of each member. Inputs of these boots that still arrive belong to the undone run.
        boots: Vec<(NodeId, u32)>,
    },
    /// Reports that a node's disk was wiped.
    Wiped {
        /// The node.
        node: NodeId,
        /// The time of the wipe.
        at: Instant,
    },
    /// Reports that a lasting fault of the live cluster began or ended.
    Fault {
        /// The time of the change.
        at: Instant,
        /// The subject of the fault; its end has the same one.
        key: String,
        /// The fault in words; `None` when it ends.
        text: Option<String>,
    },
    /// Reports the events of the live cluster's clients, in order.
    ClientEvents(Vec<(Instant, u16, ClientEvent)>),
    /// Adds an encoded `story::journal::Entry` to the journal of the live run.
    Journal(Vec<u8>),
    /// Reports a change of the live cluster's unanswered requests about the members or the leader. They end in their order.
    Requests {
        /// The time of the change.
        at: Instant,
        /// The request that a person has made, if there is a new one.
        added: Option<AdminRequest>,
        /// How many requests are unanswered now.
        waiting: u32,
    },
    /// Changes how virtual time runs.
    Clock(ClockSetting),
    /// Carries out a person's request.
    Do(Request),
    /// Carries out an action at the shown past instant. It starts a new branch there, or continues a branch at its end.
    Act(UserAction),
    /// Carries out a request about lessons.
    Learn(LearnRequest),
    /// Opens a run file.
    OpenFile {
        /// The name of the file, for messages about it.
        name: String,
        /// The contents of the file.
        bytes: Vec<u8>,
    },
    /// Opens the run of a verdict. The page can find it again, so it takes none of the person's room for runs.
    OpenFoundRun {
        /// The name of the run.
        name: String,
        /// Its scenario.
        bytes: Vec<u8>,
    },
    /// Opens a link: the text after `#run=`, `#episode=` or `#what-if=`.
    OpenLink(String),
    /// Passes on what a person does on the timeline.
    Timeline(Gesture),
    /// Asks a question.
    Ask {
        /// The number of the question; the answer has the same one.
        number: u32,
        /// The question.
        question: Question,
    },
    /// A request of the lesson editor.
    Teach(TeachRequest),
}

/// A message from the recorder to the page. All messages of one turn of the recorder's loop are posted together.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum FromRecorder {
    /// Reports that the recorder runs.
    Ready {
        /// A hash of the sources of its build.
        build: String,
        /// Its wall clock, in milliseconds.
        wall_ms: f64,
    },
    /// The shown instant; `None` while the page shows the live cluster's present.
    Shown(Option<Box<Shown>>),
    /// A report about lessons.
    Learn(LearnReport),
    /// All runs.
    Runs(Vec<RunSummary>),
    /// How much of the shown run is stored.
    Retained(Retained),
    /// The verdict on the shown run.
    Verdict(Verdict),
    /// The rules of Raft in the shown run.
    Ablation(Ablation),
    /// The messages in flight that a person can act on; `None` if that is impossible now.
    OnTheWay(Option<OnTheWay>),
    /// The differences from the instant that was shown before, in words.
    Changed(Vec<String>),
    /// A question to a person before an action.
    Confirmation(Option<Confirmation>),
    /// Whether the last rollback can be undone.
    CanUndoGoingBack(bool),
    /// What was deleted last, in words, if it can be restored.
    Deleted(Option<String>),
    /// The progress of opening a run.
    Opening(Option<Progress>),
    /// The progress of an export.
    Exporting(Option<Progress>),
    /// The clusters in this browser.
    Clusters(Clusters),
    /// The view of the timeline.
    TimelineView(TimelineView),
    /// A file to save. Its `Blob` is transferred with the message.
    File {
        /// The name of the file.
        name: String,
    },
    /// A link to the run: the text after `#` in the page's address.
    Link(String),
    /// Answers a question.
    Answer {
        /// The number of the question.
        number: u32,
        /// The answer.
        answer: Answer,
    },
    /// A notice for a person: what could not be done, and what helps.
    Notice(String),
    /// A notice that the link to a run cannot be opened, so its run will not come.
    LinkRefused(String),
    /// The timeline in words, for screen readers.
    Spoken {
        /// The first instant of the timeline.
        first: Instant,
        /// The last instant of the timeline.
        last: Instant,
        /// The shown instant.
        at: Instant,
        /// The description.
        text: String,
    },
    /// The tooltip for the thing under the pointer; `None` if there is none.
    Tip(Option<Tip>),
    /// The keys in the glossary for the row or mark of the timeline at the pointer, separated by spaces.
    Words(String),
    /// The title of the selection, and lines that explain it; `None` if nothing is selected.
    Chosen(Option<(String, EventCard)>),
    /// Pauses time, because a person selected a message of the live cluster that is still in flight.
    HoldTime,
    /// Selects a node.
    ChosenNode(NodeId),
    /// Sends a message to a node of the live cluster.
    Tell(NodeId, ToNode),
    /// Stops the cluster for a rollback. The logs of the new epoch are written; only the epoch record is missing. The
    /// page terminates all Workers, answers all clients, reports their events, and then sends [`ToRecorder::Stopped`].
    Stop {
        /// The instant to which the cluster is rolled back; `None` for a recovery.
        to: Option<Instant>,
    },
    /// Reports that the rollback is complete: the epoch record names the new epoch. The page starts the Workers from here.
    Resume {
        /// The virtual time at which the cluster continues.
        at: Instant,
        /// The epoch that is now in force.
        epoch: Epoch,
        /// All nodes from now on. They can be more or fewer than before.
        nodes: Vec<Resumed>,
        /// The requests about the members or the leader that were unanswered at that instant. The page makes them again.
        requests: Vec<AdminRequest>,
    },
    /// Reports that the rollback failed and the old epoch is still in force. The page starts the stopped Workers again.
    Stays {
        /// The reason, in words.
        why: String,
    },
    /// Reloads the page with another of the browser's clusters.
    Open {
        /// The name of the cluster; empty for this tab's own cluster.
        cluster: String,
        /// The members that must not start yet.
        down: Vec<NodeId>,
        /// The instant and the states from which a new cluster continues; `None` if its nodes start from their disks.
        states: Option<(Instant, Vec<Resumed>)>,
    },
    /// The uses of the line that the page follows.
    Uses(LineUses),
    /// Why the other nodes did not win an election.
    Election(ElectionAccount),
    /// A report for the lesson editor.
    Teach(TeachReport),
    /// The story of the shown run, as an encoded `story::ToldRun`: see [`Request::SendStories`].
    Story(Vec<u8>),
    /// A notice that the recorder cannot read a message of the page. A reload helps.
    OtherVersion(String),
    /// Answers [`Request::Advance`].
    Advanced {
        /// Where the move was to begin.
        from: Option<Position>,
        /// Where it has led. `None` if the run has ended, or a person has gone elsewhere.
        to: Option<Position>,
    },
    /// Answers [`Request::PlayChanges`].
    Route(Route),
}

/// How a member continues after a rollback.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Resumed {
    /// The member.
    pub id: NodeId,
    /// Whether the member ran at that instant, and is to be started.
    pub runs: bool,
    /// Whether it was paused.
    pub paused: bool,
    /// The members to which its direction of the link was cut.
    pub cut: Vec<NodeId>,
    /// The state from which the member continues; `None` if its disk has it.
    pub from: Option<Resume>,
    /// What its disk has, if it is down and that is known. It reports nothing itself then.
    pub disk: Option<Box<ShownNode>>,
    /// The rules of Raft that the cluster followed.
    pub rules: Rules,
    /// The features and priorities of the cluster, and what an empty disk means for this member.
    pub options: Options,
}
