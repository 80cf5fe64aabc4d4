//! Reads the lines of a file into a [`Lesson`]. `docs/learn/writing-lessons.md` describes the format.

use std::iter::Peekable;
use std::ops::RangeInclusive;

use page_protocol::{Area, LessonKind, Level, Permission, StagePart};
use raft_core::{Edits, Feature, Features, Instant, PRIORITY_DEFAULT, PRIORITY_MAX, Rule, Rules};

use crate::lesson::{Choice, Dare, Demand, Expected, FOUNDERS_MAX, Instruction, Lesson, Step, Task};
use crate::lines::{self, LessonError, Line};
use crate::sentence::{Caption, Condition, Declared, Phrase};
use crate::words::PhraseKind;

/// The name of the node that a learner has chosen, in the reply to a wrong answer.
pub(crate) const GUESS: &str = "guess";

/// The most moves that a challenge in turns can allow.
const MOVES_MAX: u64 = 30;

const TOO_MANY_PRIORITIES: &str = "the line “priorities:” has more numbers than the lesson has nodes";

const KINDS: [(&str, LessonKind); 5] = [
    ("lesson", LessonKind::Lesson),
    ("situation", LessonKind::Situation),
    ("misconception", LessonKind::Misconception),
    ("challenge", LessonKind::Challenge),
    ("question", LessonKind::Question),
];
const LEVELS: [(&str, Level); 3] =
    [("first contact", Level::FirstContact), ("the paper", Level::Paper), ("storage and time", Level::StorageAndTime)];
pub(crate) const AREAS: [(&str, Area); 8] = [
    ("ring", Area::Ring),
    ("logs", Area::Logs),
    ("terms", Area::Terms),
    ("queues", Area::Queues),
    ("timeline", Area::Timeline),
    ("console", Area::Console),
    ("verdict", Area::Verdict),
    ("load", Area::Load),
];
const STAGE_PARTS: [(&str, StagePart); 6] = [
    ("logs", StagePart::Logs),
    ("terms", StagePart::Terms),
    ("timers", StagePart::Timers),
    ("counts", StagePart::Counts),
    ("roles", StagePart::Roles),
    ("timeline", StagePart::Timeline),
];
/// All kinds of actions, with their words in files.
const PERMISSIONS: [(&str, Permission); 12] = [
    ("crash", Permission::Crash),
    ("start", Permission::Start),
    ("pause", Permission::Pause),
    ("links", Permission::Links),
    ("messages", Permission::Messages),
    ("timers", Permission::Timers),
    ("operations", Permission::Operations),
    ("wipe", Permission::Wipe),
    ("members", Permission::Members),
    ("transfer", Permission::Transfer),
    ("extensions", Permission::Extensions),
    ("priorities", Permission::Priorities),
];

/// Returns the kinds of actions that a task accepts if it names none.
fn usual_actions() -> Vec<Permission> {
    let kinds = PERMISSIONS.into_iter().map(|(_, kind)| kind);
    kinds.take_while(|kind| *kind != Permission::Wipe).collect()
}

impl Lesson {
    /// Parses a lesson file. A translation has the lines that a learner reads, in the same order.
    ///
    /// # Errors
    /// Returns the first line that is wrong.
    pub fn read(text: &str, translation: Option<&str>) -> Result<Lesson, LessonError> {
        let mut lines = lines::split(text)?;
        if let Some(translation) = translation {
            lines::translate(&mut lines, translation)?;
        }
        lines::limit_script(&lines)?;
        let mut reader =
            Reader { lines: lines.into_iter().peekable(), number: 1, declared: Declared::new(), edit_line: None };
        reader.lesson().map_err(|why| LessonError::at(reader.number, why))
    }
}

struct Reader {
    lines: Peekable<std::vec::IntoIter<Line>>,
    /// The number of the line that an error belongs to.
    number: usize,
    declared: Declared,
    /// The number of the first line `edit:`.
    edit_line: Option<usize>,
}

impl Reader {
    fn next_if(&mut self, fits: impl FnOnce(&str) -> bool) -> Option<Line> {
        let line = self.lines.next_if(|line| fits(line.key))?;
        self.number = line.number;
        Some(line)
    }

    fn lesson(&mut self) -> Result<Lesson, String> {
        let mut lesson = Lesson::default();
        let (mut sized_by, mut first_edits) = (None, None);
        while let Some(line) = self.next_if(|key| key != "step") {
            if matches!(line.key, "nodes" | "logs") && sized_by.replace(line.key).is_some_and(|key| key != line.key) {
                return Err("a lesson has a line “nodes:” or a line “logs:”, not both".to_owned());
            }
            match line.key {
                "edit" => first_edits = Some((line.number, self.instruction(&line)?)),
                _ => read_head(&mut lesson, line)?,
            }
        }
        if lesson.about.title.is_empty() || self.lines.peek().is_none() {
            return Err("a lesson needs a line “title:” and then at least one line “step:”".to_owned());
        }
        let unused = &lesson.setup.priorities[lesson.setup.nodes.into()..];
        if unused.iter().any(|priority| *priority != PRIORITY_DEFAULT) {
            return Err(TOO_MANY_PRIORITIES.to_owned());
        }
        let is_challenge = lesson.about.kind == LessonKind::Challenge;
        let live_features = (!is_challenge).then(|| for_live_cluster(lesson.setup.features));
        while let Some(line) = self.next_if(|_| true) {
            lesson.steps.push(self.step(line, live_features)?);
        }
        if is_challenge && !matches!(&lesson.steps[..], [step] if step.task.is_some() && lesson.run.is_none()) {
            return Err("a challenge has exactly one step, with a script and a task".to_owned());
        }
        lesson.steps[0].script.splice(..0, first_edits);
        lesson.about.is_edited = self.edit_line.is_some();
        lesson.about.first_edit = lesson.first_edit().unwrap_or_default();
        let mut tasks = lesson.steps.iter().filter_map(|step| step.task.as_ref());
        if let Some(task) = tasks.find(|task| lesson.about.is_edited && task.live_features.is_some()) {
            self.number = task.text.line;
            return Err(
                "an edit never runs on the live cluster, so only a challenge can have “edit:” and a task".to_owned()
            );
        }
        let mut script = lesson.steps.iter().flat_map(|step| &step.script);
        lesson.about.is_ablated |= script.any(|(_, line)| matches!(line, Instruction::Do(it) if it.names_rule()));
        lesson.about.steps = lesson.steps.len() as u32;
        Ok(lesson)
    }

    fn step(&mut self, heading: Line, live_features: Option<Features>) -> Result<Step, String> {
        let mut step = Step { title: heading.text, line: heading.number, ..Step::default() };
        let mut outside_task = None;
        while let Some(line) = self.next_if(|key| key != "step") {
            match (line.key, &mut step.task) {
                ("say", _) => step.captions.push(self.caption(&line)?),
                ("hide", _) => {
                    let parts = line.text.split(',').map(|word| one_of(word, &STAGE_PARTS));
                    step.hidden.extend(parts.collect::<Result<Vec<_>, _>>()?);
                }
                ("task", None) => {
                    // The names of the script mean nothing on the live cluster.
                    outside_task = live_features.map(|_| std::mem::take(&mut self.declared));
                    step.task = Some(self.task(&line, live_features)?);
                }
                (_, Some(task)) => self.add_to_task(task, &line)?,
                ("right" | "wrong" | "answer", None) => self.add_answer(&mut step.expected, &line)?,
                (_, None) => step.script.push((line.number, self.instruction(&line)?)),
            }
        }
        if let Some(declared) = outside_task {
            self.declared = declared;
        }
        self.number = step.line;
        check_step(&step)?;
        Ok(step)
    }

    fn instruction(&mut self, line: &Line) -> Result<Instruction, String> {
        let text = &line.text;
        Ok(match line.key {
            "do" => Instruction::Do(Phrase::parse(text, &[PhraseKind::Action], &self.declared)?.1),
            "edit" => Instruction::Edit(self.edits(line)?),
            "wait" => Instruction::Wait(Condition::parse(text, &self.declared)?),
            "check" => Instruction::Check(Condition::parse(text, &self.declared)?),
            "name" => {
                let (name, phrase) = self.name(text)?;
                Instruction::Name(name, phrase)
            }
            "mark" => Instruction::Mark,
            "after" => Instruction::After(instant(text).ok_or("write an instant like this: 2.5 s")?),
            "ask" => Instruction::Ask(self.caption(line)?),
            "light" => match one_of(text, &AREAS) {
                Ok(area) => Instruction::LightArea(area),
                Err(_) => {
                    Instruction::Light(Phrase::parse(text, &[PhraseKind::Nodes, PhraseKind::Entry], &self.declared)?.1)
                }
            },
            key => return Err(misplaced(key)),
        })
    }

    /// Reads a line `edit:` together with those that follow it.
    fn edits(&mut self, first: &Line) -> Result<Edits, String> {
        if self.edit_line.replace(first.number).is_some() {
            return Err("all lines “edit:” of a lesson must follow each other".to_owned());
        }
        let parse = |text: &str| trace::edits::parse(text).map_err(|why| format!("the edit is refused ({why})"));
        let (mut edits, mut text) = (parse(&first.text)?, first.text.clone());
        while let Some(line) = self.next_if(|key| key == "edit") {
            // A line must not continue the one before. Together, they must not edit one line of Raft twice.
            parse(&line.text)?;
            text = [text.trim_end_matches(';'), &line.text].join(";");
            edits = parse(&text)?;
        }
        Ok(edits)
    }

    fn name(&mut self, text: &str) -> Result<(String, Phrase), String> {
        let named = text.split_once('=').map(|(name, meaning)| (name.trim().to_lowercase(), meaning));
        let is_word = |name: &str| name.starts_with(char::is_alphabetic) && name.chars().all(char::is_alphanumeric);
        let (name, meaning) =
            named.filter(|(name, _)| is_word(name)).ok_or("write a name like this: old = the leader")?;
        let parts = [PhraseKind::Nodes, PhraseKind::Entry, PhraseKind::Number, PhraseKind::Numbers];
        let (part, phrase) = Phrase::parse(meaning.trim(), &parts, &self.declared)?;
        self.declared.insert(name.clone(), part);
        Ok((name, phrase))
    }

    fn caption(&self, line: &Line) -> Result<Caption, String> {
        Caption::parse(line.number, &line.text, &self.declared)
    }

    fn following_condition(&mut self) -> Result<Condition, String> {
        let line = self.next_if(|key| key == "if");
        let line = line.ok_or("the next line must be “if:”, with the condition under which this is true")?;
        Condition::parse(&line.text, &self.declared)
    }

    fn following_instant_condition(&mut self) -> Result<Condition, String> {
        let condition = self.following_condition()?;
        if condition.lasts.0 > 0 {
            return Err("this line is judged at one instant, so its condition cannot have a duration".to_owned());
        }
        Ok(condition)
    }

    fn following_reason(&mut self) -> Result<Option<Caption>, String> {
        let line = self.next_if(|key| key == "because");
        line.map(|line| self.caption(&line)).transpose()
    }

    fn add_answer(&mut self, expected: &mut Option<Expected>, line: &Line) -> Result<(), String> {
        if line.key != "answer" && expected.is_none() {
            *expected = Some(Expected::Choice(Vec::new()));
        }
        match expected {
            Some(Expected::Choice(choices)) if line.key != "answer" => {
                let (text, condition) = (self.caption(line)?, self.following_instant_condition()?);
                choices.push(Choice {
                    text,
                    is_right: line.key == "right",
                    condition,
                    because: self.following_reason()?,
                });
            }
            Some(_) => return Err(misplaced(line.key)),
            None if line.text.eq_ignore_ascii_case("the instant") => *expected = Some(Expected::Instant),
            None => {
                let (_, nodes) = Phrase::parse(&line.text, &[PhraseKind::Nodes], &self.declared)?;
                self.declared.insert(GUESS.to_owned(), PhraseKind::Nodes);
                *expected = Some(Expected::Node(nodes, self.following_reason()?));
                self.declared.remove(GUESS);
            }
        }
        Ok(())
    }

    fn task(&mut self, line: &Line, live_features: Option<Features>) -> Result<Task, String> {
        let mut demands = Vec::new();
        // The text of the task can use the names that follow it.
        while let Some(line) = self.next_if(|key| key == "name") {
            let (name, phrase) = self.name(&line.text)?;
            demands.push(Demand::Name(name, phrase));
        }
        self.number = line.number;
        Ok(Task {
            allowed: usual_actions(),
            live_features,
            needs_disks: false,
            text: self.caption(line)?,
            demands,
            solution: None,
            dare: None,
        })
    }

    fn add_to_task(&mut self, task: &mut Task, line: &Line) -> Result<(), String> {
        match (line.key, &mut task.solution) {
            ("do" | "wait" | "check" | "name" | "mark", Some((_, script))) => {
                script.push((line.number, self.instruction(line)?))
            }
            ("solution", None) => task.solution = Some((self.caption(line)?, Vec::new())),
            ("goal", None) => task.demands.push(Demand::Goal(self.caption(line)?, self.following_condition()?)),
            ("name", None) => {
                let (name, phrase) = self.name(&line.text)?;
                task.demands.push(Demand::Name(name, phrase));
            }
            ("extensions", None) if task.live_features.is_some() => {
                task.live_features = Some(for_live_cluster(features(&line.text)?));
            }
            ("needs", None) if task.live_features.is_some() => {
                task.needs_disks = one_of(&line.text, &[("disks", true)])?
            }
            ("moves", None) if task.live_features.is_none() && task.dare.is_none() => {
                task.dare = Some(Dare { moves_max: number(&line.text, 1..=MOVES_MAX)? as u32, ..Dare::default() });
            }
            ("hold" | "hint", None) => {
                let dare = task.dare.as_mut();
                let dare = dare.ok_or_else(|| format!("a line “{}:” needs a line “moves:” before it", line.key))?;
                match line.key {
                    "hold" => dare.holds.push((self.caption(line)?, self.following_instant_condition()?)),
                    _ => dare.hints.push(self.caption(line)?),
                }
            }
            ("allow", None) => {
                let kinds = line.text.split(',').map(|word| one_of(word, &PERMISSIONS));
                task.allowed = kinds.collect::<Result<_, _>>()?;
            }
            (key, _) => return Err(misplaced(key)),
        }
        Ok(())
    }
}

fn read_head(lesson: &mut Lesson, Line { key, text, .. }: Line) -> Result<(), String> {
    let Lesson { about, setup, .. } = lesson;
    match key {
        "title" => about.title = text,
        "summary" => about.summary = text,
        "paper" => about.paper = text,
        "source" if text.starts_with("https://") && !text.contains(char::is_whitespace) => about.source = text,
        "source" => return Err("write a source as one address that begins with https://".to_owned()),
        "kind" => about.kind = one_of(&text, &KINDS)?,
        "level" => about.level = one_of(&text, &LEVELS)?,
        "minutes" => about.minutes = number(&text, 1..=600)? as u32,
        "logs" => {
            let logs = given_logs::parse(&text).and_then(|logs| given_logs::check(&logs).map(|()| logs));
            setup.logs = logs.map_err(|why| format!("the logs are refused ({why})"))?;
            setup.nodes = setup.logs.nodes.len() as u8;
        }
        "nodes" => setup.nodes = number(&text, 1..=FOUNDERS_MAX as u64)? as u8,
        "seed" => setup.seed = number(&text, 0..=u64::MAX)?,
        "snapshots" => setup.compact_after = number(&text, 1..=1_000_000)?,
        "without" if !about.is_ablated => {
            let rules: Vec<_> = Rule::ALL.iter().map(|rule| (rule.name(), *rule)).collect();
            (setup.rules, about.is_ablated) = (Rules::without(one_of(&text, &rules)?), true);
        }
        "extensions" => setup.features = features(&text)?,
        "priorities" => {
            for (position, word) in text.split(',').enumerate() {
                let priority = setup.priorities.get_mut(position).ok_or(TOO_MANY_PRIORITIES)?;
                *priority = number(word.trim(), 0..=PRIORITY_MAX.into())? as u8;
            }
        }
        "run" => lesson.run = Some(text.split_whitespace().collect()),
        _ => return Err(misplaced(key)),
    }
    Ok(())
}

/// Parses "all", "none", a list of names, or "all except" with such a list.
fn features(text: &str) -> Result<Features, String> {
    let text = text.to_lowercase();
    let (others, names, are_on) = match text.strip_prefix("all except ") {
        Some(names) => (Features::default(), names, false),
        None if text == "all" => return Ok(Features::default()),
        None if text == "none" => return Ok(Features::NONE),
        None => (Features::NONE, text.as_str(), true),
    };
    let known: Vec<_> = Feature::ALL.iter().map(|feature| (feature.name(), *feature)).collect();
    names.split(',').try_fold(others, |features, name| Ok(features.with(one_of(name.trim(), &known)?, are_on)))
}

/// Returns the extensions with which a task runs. A live cluster can have nodes that joined it, which need one of them.
fn for_live_cluster(features: Features) -> Features {
    features.with(Feature::ChangeMembers, true)
}

/// Checks that the lines of a step fit together.
fn check_step(step: &Step) -> Result<(), &'static str> {
    let questions = step.script.iter().filter(|(_, line)| matches!(line, Instruction::Ask(_)));
    let has_goal = |task: &Task| task.demands.iter().any(|demand| matches!(demand, Demand::Goal(..)));
    match (questions.count(), &step.expected, &step.task) {
        (0, None, Some(task)) if !has_goal(task) => Err("a task needs a line “goal:”"),
        (1, Some(Expected::Choice(all)), None) if !all.iter().any(|choice| choice.is_right) => {
            Err("a question with choices needs a line “right:”")
        }
        (0, None, _) | (1, Some(_), None) => Ok(()),
        _ => Err("a step can have a task, or one line “ask:” with “answer:” or with “right:” and “wrong:”"),
    }
}

fn misplaced(key: &str) -> String {
    format!("a line “{key}:” cannot stand here")
}

fn one_of<T: Copy>(text: &str, known: &[(&str, T)]) -> Result<T, String> {
    let found = known.iter().find(|(word, _)| word.eq_ignore_ascii_case(text.trim()));
    found.map(|(_, value)| *value).ok_or_else(|| {
        let words: Vec<&str> = known.iter().map(|(word, _)| *word).collect();
        format!("“{text}” is not one of these: {}", words.join(", "))
    })
}

fn number(text: &str, range: RangeInclusive<u64>) -> Result<u64, String> {
    let number = text.parse().ok().filter(|number| range.contains(number));
    number.ok_or_else(|| format!("“{text}” is no whole number from {} to {}", range.start(), range.end()))
}

fn instant(text: &str) -> Option<Instant> {
    let seconds: f64 = text.trim_end_matches(['s', 'S', ' ']).replace(',', ".").parse().ok()?;
    (0.0..1e9).contains(&seconds).then(|| Instant((seconds * 1e6).round() as u64))
}
