//! The messages about lessons that teachers write. The page keeps the draft; the recorder checks it against its run.

use raft_core::{Instant, NodeId, Term};
use serde::{Deserialize, Serialize};

use crate::ChangeOfRaft;
use crate::learn::{LessonFile, Lights};

/// The name of a draft while it is open as a lesson.
pub const PREVIEW: &str = "/preview";

/// An instant with the hash of all nodes. It identifies a run, also in a later visit.
pub type Anchor = (Instant, u64);

/// A request of the lesson editor.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TeachRequest {
    /// Asks what is true at the shown instant. The shown run must have these anchors of the other steps.
    Inspect(Vec<Anchor>),
    /// Shows the instant of a step, counted from 0, and asks what is true there.
    Show(Draft, u32),
    /// Orders the steps, adds their run to the draft, and checks that the lesson plays.
    Check(Draft),
    /// Opens the draft as a lesson.
    Preview(Draft),
    /// Saves the draft as a lesson file.
    Save(Draft),
    /// Asks for the link to the draft.
    Link(Draft, LinkUse),
    /// Reads a link: the text after `#lesson=`.
    ReadLink(String),
    /// Asks for the run of a draft whose step at this anchor is unfinished, so that the step survives a reload.
    Pack(Draft, Anchor),
    /// Writes a dare for a change of Raft, and reads it like a file.
    WriteDare(OwnDare),
}

/// A dare for any change of Raft.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnDare {
    /// The change.
    pub change: ChangeOfRaft,
    /// The size of the cluster. Less than 3 counts as 3, and more than 5 as 5.
    pub nodes: u8,
    /// Whether the goal is a stall, and not harm.
    pub is_stuck: bool,
}

/// What a link to a lesson is copied as.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkUse {
    /// An address.
    Address,
    /// The HTML of a frame.
    Frame,
    /// A saved page.
    Page,
}

/// A report for the lesson editor.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TeachReport {
    /// What is true at the shown instant.
    Findings(Findings),
    /// The draft has passed its check.
    Checked(Draft),
    /// Why a request was refused.
    Refused(String),
    /// The Base64 characters of the link to the draft; `None` if they would be too many.
    Link(Option<String>, LinkUse),
    /// A lesson from a file or link, for the page to open, with the Base64 characters of its link unless they are too many.
    Read(LessonFile, Option<String>),
    /// For the unfinished step at this anchor: what [`Draft::run`] and [`Draft::start`] are with it.
    Packed(Anchor, String, Instant),
}

/// A lesson that is being written. The page stores it between visits, so its fields must stay as they are.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Draft {
    /// The title.
    pub title: String,
    /// The recorded run, as the Base64 characters of a link.
    pub run: String,
    /// The instant from which the first step is played.
    pub start: Instant,
    /// The steps.
    pub steps: Vec<DraftStep>,
}

/// A step of a draft.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DraftStep {
    /// Its instant.
    pub anchor: Anchor,
    /// The heading.
    pub title: String,
    /// The caption, with a paragraph on each line.
    pub caption: String,
    /// A sentence of scripts that is true at the instant.
    pub condition: String,
    /// What to light.
    pub lights: Lights,
    /// The term of the lit entry. The recorder fills it in.
    pub entry_term: Option<Term>,
    /// What the learner answers with; `None` without a question.
    pub asks_for: Option<AnswerKind>,
    /// The question. It is asked at the instant of the previous step.
    pub question: String,
    /// For [`AnswerKind::Choice`]: each text, with the sentence that says the same to the run. A second line of the text is the reply to that choice.
    pub choices: Vec<(String, Sentence)>,
    /// For [`AnswerKind::Node`]: the phrase for the right nodes.
    pub right_nodes: String,
}

/// The kinds of answers to a question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AnswerKind {
    /// One of several texts.
    Choice,
    /// A node.
    Node,
    /// The instant of the step.
    Instant,
}

/// What can be said about an instant.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Findings {
    /// The instant.
    pub anchor: Anchor,
    /// The members.
    pub members: Vec<NodeId>,
    /// Conditions. Those that became true last come first, and false ones last.
    pub sentences: Vec<Sentence>,
    /// Phrases for nodes, each with the numbers of these nodes.
    pub nodes: Vec<(String, String)>,
}

/// A condition of scripts, judged at an instant.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Sentence {
    /// The condition.
    pub text: String,
    /// Whether it holds.
    pub truth: Truth,
}

/// Whether a condition holds at an instant.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Truth {
    /// It holds, and did not shortly before.
    New,
    /// It holds.
    True,
    /// It does not hold.
    #[default]
    False,
}
