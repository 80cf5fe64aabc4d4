//! What the model asks of the shell.

use std::sync::Arc;

use node::Epoch;
use node::batch::Batch;
use node::clock::ClockSetting;
use node::protocol::{Boot, ToNode};
use page_protocol::{Answer, Resumed, ToRecorder};
use raft_core::{Instant, LogIndex, NodeId};
use story::Tempo;

use super::address::{Step, Topic};
use super::message::Message;
use crate::state::queue::results::{ResultLine, ResultOutcome};
use crate::state::settings::Settings;

/// The result of a step.
#[derive(Debug, Default)]
pub struct Output {
    /// What to do, in this order.
    pub effects: Vec<Effect>,
    /// What the views must read again.
    pub changes: Changes,
    /// When to send [`super::Input::Tick`], in wall milliseconds.
    pub deadline_wall_ms: Option<f64>,
}

/// What a step has changed for the views.
#[derive(Clone, Copy, Debug, Default)]
pub struct Changes {
    /// The stage.
    pub picture: Picture,
    /// What the recorder has reported about the runs.
    pub panel: bool,
    /// The story.
    pub story: bool,
}

/// How much the stage has changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Picture {
    /// Not at all.
    #[default]
    Same,
    /// As it also does in an idle cluster. One frame is enough.
    Changed,
    /// More may follow, so the page stays awake.
    Lively,
}

/// Something to do in the browser. A message to a node carries the time of the step, so that the node's clock is not behind.
#[derive(Debug)]
pub enum Effect {
    /// Starts a Worker for a node.
    StartWorker(NodeId),
    /// Ends it at once.
    EndWorker(NodeId),
    /// Starts the node in a Worker whose code runs.
    Boot {
        /// What the node needs to know.
        boot: Box<Boot>,
        /// The time.
        sent_at: Instant,
        /// Whether the recorder gets a port for its inputs.
        is_recorded: bool,
    },
    /// Gives two Workers the ends of one channel.
    Connect {
        /// The two nodes.
        nodes: [NodeId; 2],
        /// The time.
        sent_at: Instant,
    },
    /// Sends messages to a node.
    ToNode(NodeId, Batch<ToNode>),
    /// Asks a node to say when it has reported everything up to this instant.
    AskForReports(NodeId, Instant),
    /// Sends a message to the recorder, or keeps it until [`LaterEffect::BeginRecording`].
    ToRecorder(ToRecorder),
    /// Finds out whether any node has a log file, and answers with [`super::Input::LookedForLogs`].
    LookForLogs {
        /// The node that got no files.
        id: NodeId,
        /// The number of its boot.
        boot: u32,
        /// The browser's reason.
        why: String,
    },
    /// Gives the tab the logs of a new epoch to keep. It also keeps those of the epoch before.
    KeepLogs(Epoch, Vec<(NodeId, Vec<u8>)>),
    /// Deletes a log that the tab keeps.
    WipeKeptLog(Epoch, NodeId),
    /// Shows a notice if the host has a newer build of the page.
    CheckForNewBuild,
    /// Says a sentence to screen readers.
    Announce(String),
    /// Tells them soon that the entries up to this one are committed.
    AnnounceCommit(LogIndex),
    /// Sends [`super::Input::TaskEnded`] at the end of the browser's current task.
    ReportEndOfTask,
    /// An effect whose code is fetched with the views.
    Later(LaterEffect),
}

/// An effect that can come only after [`super::Model::load_later_parts`].
#[derive(Debug)]
pub enum LaterEffect {
    /// Starts the recorder's Worker.
    StartRecorder,
    /// Sends it [`ToRecorder::Begin`] with these values and the link in the address, and then all messages that have waited.
    BeginRecording {
        /// The virtual time.
        clock: ClockSetting,
        /// A lower bound for how far the recorder's wall clock is ahead, in milliseconds.
        ahead_ms_least: f64,
    },
    /// Ends the recorder's Worker for good.
    EndRecorder,
    /// Answers a question or the call of a script.
    Reply(Ticket, Reply),
    /// Lists these operations in the console.
    ListResults {
        /// The operations.
        lines: Vec<Arc<ResultLine>>,
        /// How many errors were removed from the list.
        errors_removed: u64,
    },
    /// Shows the controls of slow motion at once, together with the episode.
    ShowControls,
    /// Sends [`super::LaterInput::PlayerFrame`] before the next frame.
    RequestPlayerFrame,
    /// Deletes the log files of a node, and answers with [`super::LaterInput::Wiped`].
    Wipe {
        /// The directory of the logs.
        directory: String,
        /// The node.
        id: NodeId,
    },
    /// Reads the epoch record, and answers with [`super::LaterInput::FoundEpoch`].
    FindEpoch,
    /// Deletes this directory of a cluster, and reloads the page.
    DeleteCluster(String),
    /// Reloads the page with another cluster of this browser.
    OpenCluster {
        /// Its name; empty for the tab's own.
        cluster: String,
        /// The nodes that must not start.
        down: Vec<NodeId>,
        /// The instant and the states from which a new cluster continues.
        states: Option<(Instant, Vec<Resumed>)>,
    },
    /// Asks the browser to keep the site's data, because there is something to lose now.
    KeepSiteData,
    /// Stores the settings for the next visit.
    StoreSettings(Box<Settings>),
    /// Stores the pace for the next visit.
    StoreTempo(Tempo),
    /// Lets the views of a feature do something in the browser.
    Feature(Message),
    /// Saves the file that has come with the recorder's messages, under this name.
    SaveFile(String),
    /// Puts the link to a run into the address, and copies it.
    CopyLinkToRun(String),
    /// Removes the link from the address.
    RemoveLink,
    /// Answers with [`super::LaterInput::Address`].
    ReadAddress,
    /// Adds an entry to the browser's history. It has the address of the current one.
    AddStep {
        /// What it shows.
        step: Step,
        /// Whether its address keeps the part after the `#`.
        keeps_fragment: bool,
    },
    /// Stores what the current entry shows.
    ReplaceStep(Step),
    /// Changes its address, so that it names this topic.
    NameTopic(Topic),
    /// Opens the run in the address with [`super::Command::OpenLink`].
    OpenRunOfAddress,
    /// Answers with [`super::LaterInput::MissingFiles`].
    LookForFiles {
        /// The directory of the logs.
        directory: String,
        /// The nodes that should have files there, each with the number of its boot.
        nodes: Vec<(NodeId, u32)>,
    },
    /// Answers with [`super::LaterInput::Room`].
    MeasureRoom,
    /// Starts one more Worker for a search. The first one has position 0.
    StartSearcher {
        /// The number of the search, for [`super::LaterInput::Searched`].
        search: u32,
        /// The name of the Worker, which tells it what to do.
        name: &'static str,
    },
    /// Gives such a Worker a job.
    ToSearcher {
        /// The position of the Worker.
        position: usize,
        /// The cluster or the run from which it searches.
        state: Arc<[u8]>,
        /// The encoded job.
        job: Vec<u8>,
    },
    /// Ends all these Workers.
    EndSearchers,
}

/// The number that joins a question or a call of a script with its answer. The caller counts these numbers up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u32);

/// An answer. Each ticket gets exactly one, after any [`Answer::Part`]s.
#[derive(Debug)]
pub enum Reply {
    /// The request has failed, for this reason.
    Refused(String),
    /// The request about this node, or about no particular one, has taken effect.
    Done(Option<NodeId>),
    /// The result of an operation.
    Outcome(ResultOutcome),
    /// The recorder's answer.
    Recorder(Answer),
}
