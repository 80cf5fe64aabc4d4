//! The runs as the page shows them. The recorder sends each part again when it has changed.

use std::fmt;

use node::protocol::Arriving;
use node::protocol::{LogPatch, MessageId, QueuesSummary, Status};
use raft_core::{Edits, Instant, LogIndex, NodeId, Options, Rules};
use serde::{Deserialize, Serialize};

use crate::{ConfirmableAction, Finding, Harm, RunId};
use trace::ReportedViolation;

/// The most entries of each log that are shown of a past instant. They are the last ones.
pub const ENTRIES_SHOWN_MAX: usize = 512;

/// An instant of a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Shown {
    /// The run.
    pub run: RunId,
    /// Its name.
    pub name: String,
    /// The instant.
    pub at: Instant,
    /// The last instant of the run.
    pub end: Instant,
    /// All nodes that exist at this instant, members or not.
    pub nodes: Vec<ShownNode>,
    /// The number of founders. They have the lowest ids.
    pub founders: u8,
    /// The features and priorities in force.
    pub options: Options,
    /// A fingerprint of all nodes.
    pub hash: u64,
    /// The note at this instant.
    pub note: String,
    /// The last client calls up to this instant in words, with the instants of their answers; none in the live run.
    pub calls: Vec<(String, Option<Instant>)>,
}

/// A member at an instant.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ShownNode {
    /// The member.
    pub id: NodeId,
    /// The number of its boot.
    pub boot: u32,
    /// Whether it runs.
    pub runs: bool,
    /// Its state. For a crashed member, the state from which it would start; `None` if the tape knows nothing of the member.
    pub status: Option<Status>,
    /// The last entry that it committed as a recent leader, or knew to be committed before a crash, and still has. A node that restarts no longer knows this.
    pub committed: LogIndex,
    /// The end of its log: at most [`ENTRIES_SHOWN_MAX`] entries.
    pub log: LogPatch,
    /// Its queues.
    pub queues: QueuesSummary,
    /// The members to which its links are cut.
    pub cut: Vec<NodeId>,
    /// The settings of its links to others, as far as they are known. [`ShownNode::cut`] decides which are cut.
    pub links: Vec<(NodeId, netem::LinkSettings)>,
    /// The messages in flight to it.
    pub arriving: Vec<Arriving>,
    /// What its last step before this instant changed, in words.
    pub changed: Vec<String>,
    /// What an empty disk means for it.
    pub empty_disk: raft_core::EmptyDisk,
}

impl ShownNode {
    /// Describes a member that has not reported anything yet.
    pub fn unknown(id: NodeId) -> ShownNode {
        ShownNode {
            id,
            boot: 0,
            runs: false,
            status: None,
            committed: LogIndex::ZERO,
            log: LogPatch { from: LogIndex(1), entries: Vec::new() },
            queues: QueuesSummary::default(),
            cut: Vec::new(),
            links: Vec::new(),
            arriving: Vec::new(),
            changed: Vec::new(),
            empty_disk: raft_core::EmptyDisk::New,
        }
    }
}

/// A summary of a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunSummary {
    /// The run.
    pub id: RunId,
    /// Its name.
    pub name: String,
    /// The names that a person has given its first nodes in *Set up logs*, in the order of their ids.
    pub node_names: Vec<String>,
    /// The run from which it branched, and the instant; `None` if it is no branch.
    pub branched_from: Option<(RunId, Instant)>,
    /// The actions that a person carried out in it, in words.
    pub acts: Vec<String>,
    /// The first and the last instant that can be shown; `None` for the live run, which grows.
    pub span: Option<(Instant, Instant)>,
    /// Its memory in bytes; 0 for the live run.
    pub bytes: u64,
    /// Its notes.
    pub notes: Vec<(Instant, String)>,
    /// Whether it is the shown run.
    pub is_shown: bool,
    /// Whether a node ran without a rule of Raft, in this run or before it branched.
    pub is_ablated: bool,
    /// Whether its nodes follow an edit of a line of Raft.
    pub is_edited: bool,
    /// Whether a person has altered a node, in this run or before it branched.
    pub is_altered: bool,
    /// Whether the page has computed it, and the person has added nothing. A reload then loses nothing of theirs.
    pub is_recomputable: bool,
}

/// How much of the shown run is stored. It changes only every ten seconds, so that the buttons near it do not move
/// under a person's pointer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Retained {
    /// The first second that is stored, if older data was dropped.
    pub from_seconds: Option<u64>,
    /// The length of the stored part in seconds, a multiple of ten.
    pub seconds: u64,
    /// The memory that it takes, in megabytes.
    pub megabytes: u64,
    /// The limit of that memory, in megabytes.
    pub megabytes_max: u64,
    /// Whether there are other runs or notes, and all of them are on disk for the next visit.
    pub is_saved: bool,
}

impl fmt::Display for Retained {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let saved = if self.is_saved { "branches saved · " } else { "" };
        f.write_str(saved)?;
        let room = format_args!("{} of {} MB", self.megabytes, self.megabytes_max);
        if let Some(from) = self.from_seconds {
            return write!(f, "recorded from {from} s on, {room}; older data was dropped");
        }
        match (self.seconds / 3_600, self.seconds / 60 % 60, self.seconds % 60) {
            (0, 0, 0) => write!(f, "recorded: all, {room}"),
            (0, 0, seconds) => write!(f, "recorded: {seconds} s, {room}"),
            (0, minutes, 0) => write!(f, "recorded: {minutes} min, {room}"),
            (0, minutes, seconds) => write!(f, "recorded: {minutes} min {seconds} s, {room}"),
            (hours, minutes, _) => write!(f, "recorded: {hours} h {minutes} min, {room}"),
        }
    }
}

/// What the checkers found in a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    /// The reason why the run cannot be checked; `None` if it can.
    pub unjudged: Option<String>,
    /// The first violated guarantee.
    pub violation: Option<ReportedViolation>,
    /// The violations of [`trace::Guarantee::NoVoteForAWorseLog`] and [`trace::Guarantee::CommitByMajority`]. They are
    /// steps towards harm, so they are never the `violation`.
    pub violating_steps: Vec<ReportedViolation>,
    /// The time of the first step that breaks a rule of Raft, and a sentence about it. It may have done no harm.
    pub wrong_step: Option<(Instant, String)>,
    /// A sentence about an answered write that the cluster no longer has. There is a violation then, too.
    pub lost_write: Option<String>,
    /// A sentence about the nodes whose lost data explains the violation.
    pub cause: Option<String>,
    /// The first wrong step that each checker has found, and the first harm of each kind. The oldest comes first.
    pub findings: Vec<(Instant, Finding)>,
    /// The number of client calls that were found linearizable.
    pub judged: u64,
    /// The time at which the last of them returned.
    pub upto: Instant,
    /// The reason why other calls could not be checked; `None` if there is no such call.
    pub calls_unjudged: Option<String>,
    /// The number of committed entries.
    pub committed: u64,
    /// How many seconds the checkers are behind the nodes; `None` if that is negligible.
    pub behind_seconds: Option<u64>,
}

impl Verdict {
    /// Returns the harm among the findings.
    pub fn harms(&self) -> impl Iterator<Item = (Instant, Harm)> {
        self.findings.iter().filter_map(|(at, finding)| match finding {
            Finding::Harm(harm) => Some((*at, *harm)),
            Finding::WrongStep { .. } => None,
        })
    }
}

/// The rules of Raft in a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ablation {
    /// The rules in force at the shown instant, if that is not the present of the live run.
    pub rules: Rules,
    /// The edits of the run. The live run never has any.
    pub edits: Edits,
    /// Whether the nodes follow them at the shown instant. A dare prepares its position without them.
    pub follows_edits: bool,
    /// Whether a rule has been off at the shown instant or before.
    pub has_lacked_rule: bool,
    /// The label that names all rules that were ever off; `None` if the run is not ablated.
    pub label: Option<String>,
    /// A sentence about the rule that would have prevented the run's violation.
    pub finding: Option<String>,
    /// What a person has altered, oldest first.
    pub alterations: Vec<trace::Alteration>,
}

/// The messages in flight at the shown instant.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct OnTheWay {
    /// Some of the messages with their receivers. Messages with new information come first.
    pub messages: Vec<(NodeId, Arriving)>,
    /// How many more messages there are.
    pub more: usize,
    /// The selected message.
    pub grabbed: Option<MessageId>,
}

/// An action that waits for a person's confirmation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confirmation {
    /// The action.
    pub action: ConfirmableAction,
    /// What it will do, in words.
    pub text: String,
}

/// The progress of long work.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// What is opened or exported.
    pub title: String,
    /// The share that is done, from 0 to 100.
    pub percent: u32,
}

/// The clusters of this browser.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clusters {
    /// The name of the cluster that the page has open; `None` if it is the page's own.
    pub open: Option<String>,
    /// The clusters that were started beside the page's own.
    pub others: Vec<OtherCluster>,
}

/// A cluster that was started from another run, beside the page's own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OtherCluster {
    /// Its name, which is that of its directory.
    pub name: String,
    /// Its title for a person.
    pub title: String,
}
