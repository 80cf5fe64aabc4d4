//! Plays the script of a lesson, and lets the run answer its questions.

use page_protocol::Lights;
use raft_core::{Duration, Edits, Features, Instant, NodeId};
use trace::{SimulatedFault, UserAction};

use crate::file::GUESS;
use crate::lesson::{Choice, Expected, Instruction, Lesson, Script, Step};
use crate::lines::LessonError;
use crate::moment::Member;
use crate::reasons::why_not;
use crate::sentence::{Caption, Condition, Holding, Names, Phrase};
use crate::stage::Stage;
use crate::value::Value;

/// How long a script waits for a condition before the condition counts as dead.
const WAIT_MAX: Duration = Duration::from_millis(20_000);

/// A lesson as one run plays it.
#[derive(Clone, Debug)]
pub struct Played {
    /// The steps.
    pub steps: Vec<PlayedStep>,
    /// The values of the script's names at its end.
    pub names: Names,
}

/// A step as one run plays it.
#[derive(Clone, Debug, Default)]
pub struct PlayedStep {
    /// The first instant that is worth watching.
    pub from: Instant,
    /// The instant at which the step ends. No action of a later step has this instant.
    pub at: Instant,
    /// Its question.
    pub asked: Option<Asked>,
    /// The paragraphs that describe its end. Those of a task are missing: see [`crate::Judge`].
    pub captions: Vec<String>,
    /// What to light at its end.
    pub lights: Lights,
    /// The extensions that the nodes use at its end.
    pub features: Features,
    /// The edits that they follow then.
    pub edits: Edits,
}

/// A question, with what the run answers.
#[derive(Clone, Debug)]
pub struct Asked {
    /// The instant at which the run waits for the learner.
    pub at: Instant,
    /// The question.
    pub text: String,
    /// What to light meanwhile.
    pub lights: Lights,
    /// The edits that the nodes follow at that instant.
    pub edits: Edits,
    /// The possible answers.
    pub answers: Answers,
}

/// The answers that a learner can give.
#[derive(Clone, Debug)]
pub enum Answers {
    /// One of these texts.
    Choices(Vec<(String, Reply)>),
    /// One of the members.
    Nodes(Vec<(NodeId, Reply)>),
    /// An instant. The end of the step is the right one.
    Instant,
}

/// What a learner reads after an answer.
#[derive(Clone, Debug, Default)]
pub struct Reply {
    /// Whether the run agrees with the answer.
    pub is_right: bool,
    /// The explanation from the file, with the numbers of the run.
    pub because: Option<String>,
    /// Sentences from the events of the run, in English.
    pub facts: Vec<String>,
}

/// Plays all steps of a lesson, without its tasks.
///
/// # Errors
/// The run contradicts a line: a condition never holds, a name names nothing, or another answer is right.
pub fn play(lesson: &Lesson, stage: &mut dyn Stage) -> Result<Played, LessonError> {
    let mut player = Player::new(stage, Names::default());
    let steps = lesson.steps.iter().map(|step| player.step(step)).collect::<Result<_, _>>()?;
    Ok(Played { steps, names: player.names })
}

pub(crate) struct Player<'a> {
    stage: &'a mut dyn Stage,
    names: Names,
    /// The last instant that the learner sees standing still. An action at that very instant would change it.
    stopped_at: Option<Instant>,
}

impl<'a> Player<'a> {
    pub(crate) fn new(stage: &'a mut dyn Stage, names: Names) -> Player<'a> {
        Player { stage, names, stopped_at: None }
    }

    fn step(&mut self, step: &Step) -> Result<PlayedStep, LessonError> {
        let mut played = self.run(&step.script)?;
        if step.task.is_none() {
            played.captions = step.captions.iter().map(|text| self.fill(text)).collect::<Result<_, _>>()?;
        }
        match (&mut played.asked, &step.expected) {
            (Some(asked), Some(Expected::Choice(choices))) => {
                let replies = choices.iter().map(|choice| self.judge_choice(choice));
                asked.answers = Answers::Choices(replies.collect::<Result<_, _>>()?);
            }
            (Some(asked), Some(Expected::Node(right, because))) => {
                let right = self.value(right).map_err(|why| LessonError::at(step.line, why))?;
                asked.answers = self.judge_nodes(right.nodes(), because.as_ref())?;
            }
            _ => {}
        }
        Ok(played)
    }

    /// Carries out instructions.
    pub(crate) fn run(&mut self, script: &Script) -> Result<PlayedStep, LessonError> {
        let mut played = PlayedStep { from: self.stage.now(), ..PlayedStep::default() };
        self.stage.mark();
        for (line, instruction) in script {
            self.follow(instruction, &mut played).map_err(|why| LessonError::at(*line, why))?;
        }
        played.at = self.stage.now();
        played.features = self.stage.moment().features();
        played.edits = self.stage.moment().edits();
        self.stopped_at = Some(played.at);
        Ok(played)
    }

    fn follow(&mut self, instruction: &Instruction, played: &mut PlayedStep) -> Result<(), String> {
        let now = self.stage.now();
        match instruction {
            Instruction::Do(phrase) => {
                self.leave_stop();
                if let Value::Actions(actions) = self.value(phrase)? {
                    actions.iter().try_for_each(|action| self.stage.act(action))?;
                }
            }
            Instruction::Edit(edits) => {
                self.leave_stop();
                self.stage.act(&UserAction::Simulate(SimulatedFault::Edit(edits.clone())))?;
            }
            Instruction::Wait(condition) => self.wait(condition, now + WAIT_MAX)?,
            Instruction::Check(condition) => self.wait(condition, now + condition.lasts)?,
            Instruction::Name(name, phrase) => drop(self.names.0.insert(name.clone(), self.value(phrase)?)),
            Instruction::Mark => {
                self.stage.mark();
                if played.asked.is_none() {
                    played.from = now;
                }
            }
            Instruction::After(at) => self.stage.skip_to(*at),
            Instruction::Ask(question) => {
                played.asked = Some(Asked {
                    at: now,
                    text: self.fill(question).map_err(|error| error.why)?,
                    lights: std::mem::take(&mut played.lights),
                    edits: self.stage.moment().edits(),
                    answers: Answers::Instant,
                });
                self.stopped_at = Some(now);
            }
            Instruction::Light(phrase) => match self.value(phrase)? {
                Value::Entry(entry) => {
                    played.lights.entry = Some(entry.find(&self.stage.moment()).ok_or("no log has this entry")?)
                }
                nodes => played.lights.nodes.extend(nodes.nodes()),
            },
            Instruction::LightArea(area) => played.lights.area = Some(*area),
        }
        Ok(())
    }

    fn leave_stop(&mut self) {
        let now = self.stage.now();
        if self.stopped_at == Some(now) {
            self.stage.skip_to(now + Duration(1));
        }
    }

    fn wait(&mut self, condition: &Condition, until: Instant) -> Result<(), String> {
        let (from, mut holding) = (self.stage.now(), Holding::default());
        while !holding.is_met(condition, &self.stage.moment(), &self.names) {
            if !self.stage.advance(until) {
                let end = if self.stage.now() < until { ", where the run ends or reaches a limit" } else { "" };
                return Err(format!("“{}” does not hold between {from} and {}{end}", condition.text, self.stage.now()));
            }
        }
        Ok(())
    }

    fn value(&self, phrase: &Phrase) -> Result<Value, String> {
        match phrase.value(&self.stage.moment(), &self.names) {
            Value::Missing => {
                Err(format!("this names something that does not exist or is impossible at {}", self.stage.now()))
            }
            value => Ok(value),
        }
    }

    fn fill(&self, caption: &Caption) -> Result<String, LessonError> {
        fill(caption, self.stage, &self.names)
    }

    fn judge_choice(&self, choice: &Choice) -> Result<(String, Reply), LessonError> {
        let is_right = choice.condition.is_true(&self.stage.moment(), &self.names);
        if is_right != choice.is_right {
            let why = if is_right { "in the run, this choice is right" } else { "in the run, this choice is wrong" };
            return Err(LessonError::at(choice.text.line, why));
        }
        let because = choice.because.as_ref().map(|text| self.fill(text)).transpose()?;
        let is_unexplained = !is_right && because.is_none();
        let fact = is_unexplained.then(|| format!("That would have needed “{}”.", choice.condition.text));
        Ok((self.fill(&choice.text)?, Reply { is_right, because, facts: Vec::from_iter(fact) }))
    }

    fn judge_nodes(&self, right: &[NodeId], because: Option<&Caption>) -> Result<Answers, LessonError> {
        let (moment, mut names) = (self.stage.moment(), self.names.clone());
        let reply = |member: &Member| {
            let mut reply = Reply { is_right: right.contains(&member.id), ..Reply::default() };
            if !reply.is_right {
                names.0.insert(GUESS.to_owned(), Value::Nodes(vec![member.id]));
                reply.because = because.map(|text| fill(text, self.stage, &names)).transpose()?;
                reply.facts = why_not(&moment, member, right);
            }
            Ok((member.id, reply))
        };
        moment.members.iter().map(reply).collect::<Result<_, _>>().map(Answers::Nodes)
    }
}

/// Returns a caption with the values of the present instant.
pub(crate) fn fill(caption: &Caption, stage: &dyn Stage, names: &Names) -> Result<String, LessonError> {
    match caption.fill(&stage.moment(), names) {
        (text, None) => Ok(text),
        (_, Some(phrase)) => {
            Err(LessonError::at(caption.line, format!("“{phrase}” does not exist at {}", stage.now())))
        }
    }
}
