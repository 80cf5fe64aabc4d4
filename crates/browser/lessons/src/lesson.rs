//! A lesson as its file describes it, before any run.

use node::protocol::AdminRequest;
use page_protocol::{About, Area, GivenLogs, Permission, StagePart};
use raft_core::{COMPACT_AFTER_ENTRIES, Edits, Features, Instant, PRIORITY_DEFAULT, Rules};
use trace::{SimulatedFault, UserAction};

use crate::sentence::{Caption, Condition, Phrase};

/// The most nodes with which a script begins.
pub(crate) const FOUNDERS_MAX: usize = 9;

/// A situation, lesson, misconception or challenge. [`Lesson::read`] parses one, and [`crate::play()`] runs it.
#[derive(Clone, Debug, Default)]
pub struct Lesson {
    /// What its card in the gallery says.
    pub about: About,
    /// The cluster with which its script begins.
    pub setup: Setup,
    /// The link to a recorded run, if the steps follow that run and not a script.
    pub run: Option<String>,
    /// The steps; at least one.
    pub steps: Vec<Step>,
}

impl Lesson {
    /// Reports whether it is a challenge in turns.
    pub fn is_dare(&self) -> bool {
        self.dare().is_some()
    }

    /// Returns the text of the first edit of its script.
    pub(crate) fn first_edit(&self) -> Option<String> {
        let mut lines = self.steps.iter().flat_map(|step| &step.script);
        lines.find_map(|(_, instruction)| match instruction {
            Instruction::Edit(edits) => edits.all().first().map(trace::edits::text),
            _ => None,
        })
    }

    pub(crate) fn dare(&self) -> Option<&Dare> {
        self.steps.first()?.task.as_ref()?.dare.as_ref()
    }
}

/// A cluster whose members are all down, with empty disks or with given logs.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The number of founders.
    pub nodes: u8,
    /// The seed of all randomness.
    pub seed: u64,
    /// The rules that the nodes follow.
    pub rules: Rules,
    /// The extensions that the nodes use; by default none.
    pub features: Features,
    /// The priority of each founder.
    pub priorities: [u8; FOUNDERS_MAX],
    /// The number of entries after which a node takes a snapshot.
    pub compact_after: u64,
    /// The logs on the disks. It has no nodes if the disks are empty.
    pub logs: GivenLogs,
}

impl Default for Setup {
    fn default() -> Setup {
        Setup {
            nodes: 5,
            seed: 1,
            rules: Rules::default(),
            features: Features::NONE,
            priorities: [PRIORITY_DEFAULT; FOUNDERS_MAX],
            compact_after: COMPACT_AFTER_ENTRIES,
            logs: GivenLogs::default(),
        }
    }
}

/// A part of the script, and what the learner reads at its end.
#[derive(Clone, Debug, Default)]
pub struct Step {
    /// The heading.
    pub title: String,
    /// What the learner has to do at the end of the script.
    pub task: Option<Task>,
    /// The parts of the stage that it does not need yet.
    pub hidden: Vec<StagePart>,
    pub(crate) line: usize,
    pub(crate) script: Script,
    pub(crate) expected: Option<Expected>,
    pub(crate) captions: Vec<Caption>,
}

impl Step {
    /// Reports whether the script waits for a condition or checks one, so that the run can contradict the captions.
    pub fn has_condition(&self) -> bool {
        let is_condition =
            |(_, line): &(usize, Instruction)| matches!(line, Instruction::Wait(_) | Instruction::Check(_));
        self.task.is_some() || self.script.iter().any(is_condition)
    }
}

/// Instructions, each with the number of its line.
pub(crate) type Script = Vec<(usize, Instruction)>;

#[derive(Clone, Debug)]
pub(crate) enum Instruction {
    Do(Phrase),
    Edit(Edits),
    Wait(Condition),
    Check(Condition),
    Name(String, Phrase),
    Mark,
    After(Instant),
    Ask(Caption),
    Light(Phrase),
    LightArea(Area),
}

/// The kind of answer that a question asks for.
#[derive(Clone, Debug)]
pub(crate) enum Expected {
    Choice(Vec<Choice>),
    /// One of these nodes, and what to say about another one.
    Node(Phrase, Option<Caption>),
    /// The instant at which the step ends.
    Instant,
}

#[derive(Clone, Debug)]
pub(crate) struct Choice {
    pub(crate) text: Caption,
    /// What the author expects. The run decides, by `condition`.
    pub(crate) is_right: bool,
    pub(crate) condition: Condition,
    pub(crate) because: Option<Caption>,
}

/// Goals that a learner reaches by acting: in a challenge on its run, otherwise on the live cluster.
#[derive(Clone, Debug, Default)]
pub struct Task {
    /// The actions that a challenge accepts.
    pub allowed: Vec<Permission>,
    /// The extensions that the live cluster uses during the task; `None` in a challenge.
    pub live_features: Option<Features>,
    /// Whether the task shows something false if the live nodes keep their logs in memory.
    pub needs_disks: bool,
    pub(crate) text: Caption,
    pub(crate) demands: Vec<Demand>,
    /// One way to reach the goals, in words and as a script.
    pub(crate) solution: Option<(Caption, Script)>,
    pub(crate) dare: Option<Dare>,
}

/// What a challenge in turns has beyond its task.
#[derive(Clone, Debug, Default)]
pub(crate) struct Dare {
    pub(crate) moves_max: u32,
    /// Where time waits, each with what the page then says. An earlier one has priority.
    pub(crate) holds: Vec<(Caption, Condition)>,
    pub(crate) hints: Vec<Caption>,
}

/// What a task waits for, in order.
#[derive(Clone, Debug)]
pub(crate) enum Demand {
    Name(String, Phrase),
    Goal(Caption, Condition),
}

impl Task {
    /// Reports whether the task accepts an action.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub fn allows(&self, action: &UserAction) -> bool {
        self.allowed.contains(&match action {
            UserAction::Crash(_) => Permission::Crash,
            UserAction::Start(_) => Permission::Start,
            UserAction::SetPaused(..) => Permission::Pause,
            UserAction::SetLink { .. } => Permission::Links,
            UserAction::AlterMessage { .. } => Permission::Messages,
            UserAction::FireTimer(_) => Permission::Timers,
            UserAction::Submit(_) | UserAction::Simulate(SimulatedFault::Call(..) | SimulatedFault::CallInTurn(..)) => {
                Permission::Operations
            }
            UserAction::Wipe(_) | UserAction::Recover => Permission::Wipe,
            UserAction::Admin(AdminRequest::ChangeMembers(_)) => Permission::Members,
            UserAction::Admin(AdminRequest::TransferLeadership(_)) => Permission::Transfer,
            UserAction::SetFeatures(_) => Permission::Extensions,
            UserAction::SetPriority(..) => Permission::Priorities,
            UserAction::SetTiming(_) | UserAction::SetRules(_) | UserAction::Simulate(_) => return false,
        })
    }
}
