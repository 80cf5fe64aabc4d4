//! The messages about lessons. The recorder builds their runs and judges the learner; the page plays them and keeps the progress.

use raft_core::{Edits, Features, Instant, LogIndex, NodeId};
use serde::{Deserialize, Serialize};

use crate::{DareView, Route, RunId, Still};
use trace::UserAction;

/// The answer of a learner who only wants to see what happens.
pub const NO_ANSWER: u32 = u32::MAX;

/// A request of the gallery or of the lesson panel.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum LearnRequest {
    /// Asks for the card of a file.
    Describe(LessonFile),
    /// Opens a lesson at the place where the learner left it.
    Open(LessonFile, Bookmark),
    /// Shows a step, counted from 0.
    Go(u32),
    /// Answers the open question with a choice or a member, counted from 0. For an instant, the shown one counts.
    Answer(u32),
    /// Takes the last action of a challenge back.
    Undo,
    /// Forgets all answers and actions, and shows the first step.
    Restart,
    /// Closes the lesson.
    Close,
    /// Says whether steps jump to their instant, and do not play up to it.
    ReduceMotion(bool),
    /// Drops a [`Cue`] that was not sent yet, and gives later ones this number. The page then knows an outdated cue.
    NumberCues(u32),
    /// Lets the lesson's run go on after its end, without the rest of the script. In a dare, it goes on to the next stop.
    RunOn,
    /// Makes a move in a dare: the actions of one click.
    Move(Vec<UserAction>),
    /// Plays the solution of a dare in place of the learner's moves.
    ShowSolution,
    /// Asks for the still of a file.
    Picture(LessonFile),
}

/// A report for the gallery or the lesson panel.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum LearnReport {
    /// The card of a file: its name and its texts. A file that cannot be read has none.
    Card(String, Option<About>),
    /// The open lesson; `None` if there is none.
    Lesson(Option<Box<LessonView>>),
    /// The page has the story of the lesson's run, and can play it.
    Cue(Cue),
    /// The still of the file with this name.
    Still(String, Still),
}

/// A part of a lesson's run. The page plays it at a reader's pace up to the end of the story, or else along its route.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cue {
    /// The number from the last [`LearnRequest::NumberCues`].
    pub number: u32,
    /// What the part is.
    pub kind: CueKind,
    /// The route. The page already shows its first instant.
    pub route: Route,
}

/// The parts of a lesson's run that are played.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CueKind {
    /// A part whose first instant is new to the learner.
    Beginning,
    /// A part whose first instant the learner has seen.
    Sequel,
    /// The consequence of an action in a challenge. The page then shows the instant of the action again.
    Preview,
    /// The consequence of the action that solves a challenge, or of a turn in a dare.
    Solution,
}

/// A lesson file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LessonFile {
    /// The name under which the page keeps its progress.
    pub name: String,
    /// The contents.
    pub text: String,
    /// Its texts in the language of the page.
    pub translation: Option<String>,
}

/// What the head of a lesson file says.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct About {
    /// The title.
    pub title: String,
    /// What it shows, in a sentence.
    pub summary: String,
    /// Its kind.
    pub kind: LessonKind,
    /// Its level.
    pub level: Level,
    /// The author's estimate of how long it takes.
    pub minutes: u32,
    /// The section of the Raft paper.
    pub paper: String,
    /// The address of the report, if the run shows a real bug of another system; otherwise empty.
    pub source: String,
    /// The number of steps.
    pub steps: u32,
    /// Whether a rule of Raft is switched off, from the start or later.
    pub is_ablated: bool,
    /// Whether the script edits a line of Raft.
    pub is_edited: bool,
    /// Its first edit, as a person would type it; otherwise empty.
    pub first_edit: String,
}

/// The kinds of lesson files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum LessonKind {
    /// Steps with questions and a task.
    #[default]
    Lesson,
    /// A state of the cluster to explore.
    Situation,
    /// A run that refutes a common belief.
    Misconception,
    /// A goal to reach with few actions.
    Challenge,
    /// An edit of a line of Raft, whose effect the learner predicts.
    Question,
}

/// How much a lesson assumes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Level {
    /// It assumes no term.
    #[default]
    FirstContact,
    /// It follows the Raft paper.
    Paper,
    /// It is about disks, snapshots and timers.
    StorageAndTime,
}

/// How far a learner has come. The page stores it between visits, so other fields need a new version of that format.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Bookmark {
    /// A checksum of the script. With another script, the answers and actions mean nothing.
    pub script: u32,
    /// The shown step.
    pub step: u32,
    /// The steps that are seen, answered or solved, with the answer: a place in the list, or microseconds.
    pub done: Vec<(u32, u64)>,
    /// The actions in a challenge.
    pub attempt: Vec<(Instant, UserAction)>,
    /// The fewest actions that have solved the challenge, and the link to that run.
    pub best: Option<(u32, String)>,
    /// Whether the learner has once done all steps, also those of an earlier script.
    pub is_finished: bool,
}

/// The shown step of a lesson.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LessonView {
    /// The name of the file.
    pub name: String,
    /// Its head.
    pub about: About,
    /// The progress.
    pub bookmark: Bookmark,
    /// The heading of the step.
    pub title: String,
    /// Its question.
    pub question: Option<QuestionView>,
    /// Its task.
    pub task: Option<TaskView>,
    /// Its paragraphs; none until the question is answered or the task is solved.
    pub captions: Vec<String>,
    /// What to light.
    pub lights: Lights,
    /// The parts of the stage that this step does not need yet.
    pub hidden: Vec<StagePart>,
    /// Whether the learner starts again, because the lesson has changed since the last visit.
    pub has_changed: bool,
    /// The extensions that the nodes use in this step.
    pub features: Features,
    /// The edits that they follow.
    pub edits: Edits,
    /// Whether the step has a task for the live cluster. The page then switches this cluster to `features`.
    pub is_live: bool,
    /// Whether the page shows another run or instant than the step is about.
    pub is_elsewhere: bool,
    /// The run of the script, once a step has shown it.
    pub run: Option<RunId>,
}

impl LessonView {
    /// Returns the position, if this is a dare.
    pub fn dare(&self) -> Option<&DareView> {
        self.task.as_ref()?.dare.as_ref()
    }

    /// Reports whether the step hides a part of the stage. Any other run or instant has all parts.
    pub fn hides(&self, part: StagePart) -> bool {
        !self.is_elsewhere && self.hidden.contains(&part)
    }

    /// Returns the question of the step, unless the learner has answered it.
    pub fn open_question(&self) -> Option<&QuestionView> {
        self.question.as_ref().filter(|question| question.reply.is_none())
    }
}

/// A question of a lesson.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuestionView {
    /// The question.
    pub text: String,
    /// The possible answers; none if the answer is an instant.
    pub choices: Vec<String>,
    /// The first and the last instant to choose from, if the answer is an instant.
    pub between: Option<(Instant, Instant)>,
    /// Whether the choices are the members.
    pub asks_for_node: bool,
    /// The reply, after the learner has answered.
    pub reply: Option<ReplyView>,
}

/// The reply to a learner's answer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplyView {
    /// Whether the run agrees with the answer.
    pub is_right: bool,
    /// The choice of the learner.
    pub chosen: u32,
    /// The choices that the run agrees with.
    pub right: Vec<u32>,
    /// Sentences from the events of the run.
    pub facts: Vec<String>,
    /// The explanation from the file.
    pub because: Option<String>,
}

/// A task of a lesson, or a challenge.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskView {
    /// What to do.
    pub text: String,
    /// The goals, in order.
    pub goals: Vec<String>,
    /// The number of goals that are reached.
    pub reached: u32,
    /// One way to reach them.
    pub hint: Option<String>,
    /// Whether the task begins only when all nodes of the live cluster run and no link is cut.
    pub needs_repair: bool,
    /// Whether the task shows something false if the live nodes keep their logs in memory.
    pub needs_disks: bool,
    /// The score, in a challenge.
    pub score: Option<Score>,
    /// The position, if the challenge is a dare.
    pub dare: Option<DareView>,
}

/// A group of actions that a challenge can allow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Permission {
    /// Crash a node.
    Crash,
    /// Start a node.
    Start,
    /// Pause or resume a node.
    Pause,
    /// Cut or repair links.
    Links,
    /// Drop, hold, release, duplicate or deliver a message.
    Messages,
    /// Fire a timer.
    Timers,
    /// Submit a queue operation.
    Operations,
    /// Wipe a disk, or recover the cluster after that.
    Wipe,
    /// Add, remove, promote or demote nodes.
    Members,
    /// Transfer the leadership.
    Transfer,
    /// Switch extensions on or off.
    Extensions,
    /// Set the priority of a node.
    Priorities,
}

impl Permission {
    /// Returns the kind in words for a learner.
    pub fn text(self) -> &'static str {
        match self {
            Permission::Crash => "crash nodes",
            Permission::Start => "start nodes",
            Permission::Pause => "pause nodes",
            Permission::Links => "change links",
            Permission::Messages => "change messages",
            Permission::Timers => "fire timers",
            Permission::Operations => "run operations",
            Permission::Wipe => "wipe disks",
            Permission::Members => "change members",
            Permission::Transfer => "transfer the leadership",
            Permission::Extensions => "switch extensions",
            Permission::Priorities => "set priorities",
        }
    }
}

/// The score of a challenge.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Score {
    /// The number of actions so far.
    pub actions: u32,
    /// The number of actions in the file's solution; 0 without one.
    pub par: u32,
    /// The kinds of actions that count.
    pub allowed: Vec<Permission>,
    /// Whether there is something to take back.
    pub can_undo: bool,
    /// Why the last action was refused, if it was.
    pub refusal: Option<String>,
}

/// The things that a step points at.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lights {
    /// Nodes.
    pub nodes: Vec<NodeId>,
    /// An entry in the log of a node.
    pub entry: Option<(NodeId, LogIndex)>,
    /// A part of the page.
    pub area: Option<Area>,
}

/// The parts of the page that a step can point at.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Area {
    /// The ring of nodes.
    Ring,
    /// The logs.
    Logs,
    /// The logs, with the term in each entry.
    Terms,
    /// The queues.
    Queues,
    /// The timeline.
    Timeline,
    /// The console.
    Console,
    /// The verdict.
    Verdict,
    /// The load generator.
    Load,
}

/// The parts of the stage that a step can hide.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StagePart {
    /// The table of the logs.
    Logs,
    /// The numbers of terms.
    Terms,
    /// The arcs of the timers.
    Timers,
    /// The counts of votes and confirmations.
    Counts,
    /// The leader's star, and the words at running nodes.
    Roles,
    /// The timeline.
    Timeline,
}
