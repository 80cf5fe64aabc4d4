//! What the shell tells the model.

use node::Epoch;
use node::batch::Batch;
use node::protocol::{FromNode, Remedy};
use page_protocol::{Bookmark, FromRecorder, LessonFile, Resumed};
use raft_core::{Instant, NodeId};
use story::Tempo;

use super::address::Address;
use super::command::Command;
use super::home::Home;
use crate::state::folds::Unfolded;
use crate::state::notices::Notice;
use crate::state::settings::Settings;

/// What the page finds when it opens.
#[derive(Clone, Debug)]
pub struct Opening {
    /// The hash of the page's sources.
    pub build: &'static str,
    /// The source of all seeds of nodes and clients.
    pub seed: u64,
    /// The tab's cluster.
    pub home: Home,
    /// The highest number of a node with data, if the cluster has run before.
    pub earlier_nodes: Option<usize>,
    /// The settings of the last visit and of the address.
    pub settings: Settings,
    /// The pace.
    pub tempo: Tempo,
    /// The parts that are unfolded.
    pub unfolded: Unfolded,
    /// False if the address says `record=no`.
    pub is_recorded: bool,
    /// The state of the browser.
    pub browser: Browser,
}

/// What only the browser knows. The shell sends it again when it has changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Browser {
    /// Whether the nodes are server processes, whose time cannot be slowed.
    pub has_processes: bool,
    /// Whether the address sets the speed.
    pub has_fixed_speed: bool,
    /// Whether a person has asked the system for less motion.
    pub prefers_reduced_motion: bool,
    /// Whether the browser hides the page.
    pub is_hidden: bool,
    /// Whether the dialog *Settings* covers the stage.
    pub shows_settings: bool,
    /// The number of processors.
    pub processors: u32,
}

/// What the browser says about the space for this site.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Room {
    /// How much the site may store.
    pub quota_bytes: Option<f64>,
    /// How much it has stored.
    pub used_bytes: Option<f64>,
    /// Whether the browser may delete the data, and would ask the person whether to keep it.
    pub can_ask_to_keep: bool,
}

/// One event of the page.
#[derive(Debug)]
pub enum Input {
    /// Starts the nodes of a page that has just opened.
    Start {
        /// The nodes that stay down.
        down: Vec<NodeId>,
        /// The instant and the states from which a new cluster continues. Without them, the nodes start from their disks.
        states: Option<(Instant, Vec<Resumed>)>,
    },
    /// The messages of a node. Nothing may arrive from a Worker after [`super::Effect::EndWorker`].
    Node {
        /// The node.
        id: NodeId,
        /// Its messages. An empty batch answers [`super::Effect::AskForReports`].
        batch: Batch<FromNode>,
        /// How many segments its Worker has posted to the recorder.
        segments: u32,
    },
    /// A node's Worker could not start, has ended by itself, or has sent nonsense.
    WorkerFailed {
        /// The node.
        id: NodeId,
        /// The error. It is empty if the Worker's code did not load.
        why: String,
        /// What may help.
        remedy: Remedy,
    },
    /// Answers [`super::Effect::LookForLogs`], and repeats its values.
    LookedForLogs {
        /// The node that got no files.
        id: NodeId,
        /// The number of its boot.
        boot: u32,
        /// The browser's reason.
        why: String,
        /// Whether any node has a log file with data.
        found: bool,
    },
    /// Shows a notice.
    Notice(Notice),
    /// The state of the browser has changed.
    Browser(Browser),
    /// A person has returned to the page, from another tab or after the browser had frozen it.
    Returned,
    /// The deadline has come, or the clock must be read.
    Tick,
    /// The browser has finished the task in which the model asked for this. The acts of one task are one gesture.
    TaskEnded,
    /// The page is about to draw a frame.
    Frame,
    /// An input that needs the parts which are fetched later.
    Later(LaterInput),
}

/// An input that can come only after [`super::Model::load_later_parts`].
#[derive(Debug)]
pub enum LaterInput {
    /// What a person or a script wants.
    Command(Command),
    /// The messages of one turn of the recorder.
    Recorder(Vec<FromRecorder>),
    /// The recorder's Worker has failed.
    RecorderFailed,
    /// The browser has refused to start that Worker.
    NoRecorder,
    /// Answers [`super::LaterEffect::RequestPlayerFrame`].
    PlayerFrame,
    /// Answers [`super::LaterEffect::Wipe`].
    Wiped(NodeId, Result<(), String>),
    /// Answers [`super::LaterEffect::FindEpoch`].
    FoundEpoch(Result<Epoch, String>),
    /// Answers [`super::LessonEffect::FetchLessons`]: each file with its stored bookmark, or `None` if they did not arrive.
    Lessons(Option<Vec<(LessonFile, Bookmark)>>),
    /// Answers [`super::LaterEffect::ReadAddress`].
    Address(Address),
    /// One of the browser's buttons, or a person's link, has led to this entry of the history.
    Navigated(Address),
    /// That entry has another fragment than the one before.
    NewFragment(Address),
    /// Answers [`super::LaterEffect::LookForFiles`].
    MissingFiles {
        /// The directory of the logs.
        directory: String,
        /// Those of the nodes that have no files there.
        nodes: Vec<(NodeId, u32)>,
    },
    /// Answers [`super::LaterEffect::MeasureRoom`].
    Room(Room),
    /// The report of a search's Worker.
    Searched {
        /// The number of the search.
        search: u32,
        /// The position of the Worker.
        position: usize,
        /// The report; `None` if the Worker has failed.
        report: Option<Vec<u8>>,
    },
}

impl From<Command> for Input {
    fn from(command: Command) -> Input {
        Input::Later(LaterInput::Command(command))
    }
}
