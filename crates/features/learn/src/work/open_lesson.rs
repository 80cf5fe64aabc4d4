//! The lesson that a learner has open: its played script, the learner's answers, and what the page shows of them.

use std::collections::BTreeMap;

use lessons::{Answers, Asked, Judge, Lesson, LessonError, Played, PlayedStep, Simulation, Step, TimedActions, Turn};
use page_protocol::{Bookmark, LIVE, LessonFile, LessonKind, LessonView, NO_ANSWER, QuestionView, ReplyView, RunId};
use raft_core::{Duration, Edits, Instant};

/// The turns of a learner in a dare.
#[derive(Clone, Default)]
pub(crate) struct Turns {
    pub(crate) all: Vec<Turn>,
    /// Whether they are those of *Show me*. They then count for nothing.
    pub(crate) is_solution: bool,
}

/// An instant counts as right within this distance, or within one part in so many of the time that was offered.
const NEAR: Duration = Duration::from_millis(8);
const NEAR_PART: u64 = 25;

/// A lesson with the progress of its learner.
pub(crate) struct OpenLesson {
    pub(crate) file: LessonFile,
    pub(crate) lesson: Lesson,
    pub(crate) played: Played,
    /// The actions of the whole script.
    pub(crate) script: TimedActions,
    pub(crate) bookmark: Bookmark,
    /// Whether the learner had begun another script, and has not gone on with this one.
    pub(crate) has_changed: bool,
    /// The run that shows the script as far as the learner has come.
    pub(crate) run: Option<RunId>,
    /// The runs from the line `run:`, each with the notes that it came with.
    pub(crate) recorded: BTreeMap<RunId, BTreeMap<Instant, String>>,
    /// The run and the instant to which a preview returns.
    pub(crate) shown_before: (RunId, Option<Instant>),
    /// The judge of the shown step's task, once that has begun.
    pub(crate) judge: Option<Judge>,
    /// The attempt at a challenge before each action of this visit.
    pub(crate) earlier_attempts: Vec<TimedActions>,
    /// The turns in a dare, and those before each change of this visit.
    pub(crate) turns: Turns,
    pub(crate) earlier_turns: Vec<Turns>,
    /// Up to which instant the attempt is judged; `None` if it has changed since.
    pub(crate) judged_until: Option<Instant>,
    /// Whether the learner has added an action since the attempt was judged.
    pub(crate) has_acted: bool,
    /// The instant at which the attempt solves the challenge, until the page has shown it.
    pub(crate) unseen_goal: Option<Instant>,
    /// Whether the learner has let the run go on after the step's instant.
    pub(crate) runs_on: bool,
    /// The number of actions with which the file solves its challenge.
    pub(crate) par: u32,
}

/// The part of the script's run that a step shows now.
pub(crate) struct Excerpt {
    /// The first instant in the picture.
    pub(crate) from: Instant,
    /// The instant at which the playhead stops.
    pub(crate) at: Instant,
    /// The last instant whose actions the learner may see.
    pub(crate) scripted_until: Instant,
    /// The end of the run.
    pub(crate) end: Instant,
}

impl OpenLesson {
    /// Plays the script of a lesson in the simulator.
    pub(crate) fn simulated(file: LessonFile, lesson: Lesson, bookmark: Bookmark) -> Result<OpenLesson, LessonError> {
        let mut stage = Simulation::new(&lesson.setup);
        let played = lessons::play(&lesson, &mut stage)?;
        let is_challenge = lesson.about.kind == LessonKind::Challenge;
        let solution = is_challenge.then(|| lessons::model_solution(&lesson, &lesson.steps[0], lesson.setup.seed));
        let count = |(actions, _): (TimedActions, _)| {
            if lesson.is_dare() {
                actions.chunk_by(|one, next| one.0 == next.0).count() as u32
            } else {
                lessons::count_actions(&actions)
            }
        };
        Ok(OpenLesson {
            par: solution.transpose()?.map_or(0, count),
            script: stage.actions().to_vec(),
            ..OpenLesson::of_played(file, lesson, played, bookmark)
        })
    }

    /// Returns a played lesson that has no run yet.
    pub(crate) fn of_played(file: LessonFile, lesson: Lesson, played: Played, bookmark: Bookmark) -> OpenLesson {
        let was_begun = bookmark.step > 0 || !bookmark.attempt.is_empty();
        let script = bookmark.script;
        let bookmark = fitting(bookmark, &played);
        OpenLesson {
            file,
            par: 0,
            has_changed: was_begun && bookmark.script != script && !bookmark.is_finished && bookmark.best.is_none(),
            bookmark,
            script: Vec::new(),
            recorded: BTreeMap::new(),
            shown_before: (LIVE, None),
            lesson,
            played,
            run: None,
            judge: None,
            earlier_attempts: Vec::new(),
            turns: Turns::default(),
            earlier_turns: Vec::new(),
            judged_until: None,
            has_acted: false,
            unseen_goal: None,
            runs_on: false,
        }
    }

    /// Returns the shown step.
    pub(crate) fn step(&self) -> (&Step, &PlayedStep) {
        let position = self.bookmark.step as usize;
        (&self.lesson.steps[position], &self.played.steps[position])
    }

    pub(crate) fn is_challenge(&self) -> bool {
        self.lesson.about.kind == LessonKind::Challenge
    }

    pub(crate) fn has_live_task(&self) -> bool {
        !self.is_challenge() && self.step().0.task.is_some()
    }

    /// Returns the question of the shown step, unless it is answered.
    pub(crate) fn open_question(&self) -> Option<&Asked> {
        if self.answer().is_none() { self.step().1.asked.as_ref() } else { None }
    }

    /// Reports whether the learner has to find an instant.
    pub(crate) fn awaits_instant(&self) -> bool {
        self.open_question().is_some_and(|asked| matches!(asked.answers, Answers::Instant))
    }

    /// Returns the instant of the next open question that the rest of the run would give away.
    pub(crate) fn next_prediction(&self) -> Option<Instant> {
        let steps = (0..).zip(&self.played.steps).skip(self.bookmark.step as usize);
        let open = steps.filter(|(position, _)| self.bookmark.done.iter().all(|(done, _)| done != position));
        let next = open
            .filter_map(|(_, step)| step.asked.as_ref())
            .find(|asked| !matches!(asked.answers, Answers::Instant))?;
        Some(next.at.max(self.excerpt().end))
    }

    fn answer(&self) -> Option<u64> {
        let done = self.bookmark.done.iter().find(|(step, _)| *step == self.bookmark.step);
        done.map(|(_, answer)| *answer)
    }

    /// Notes that the shown step is done. The first answer stays.
    pub(crate) fn finish_step(&mut self, answer: u64) {
        if self.answer().is_none() {
            self.bookmark.done.push((self.bookmark.step, answer));
        }
        self.bookmark.is_finished |= !self.is_challenge() && self.bookmark.done.len() >= self.played.steps.len();
    }

    pub(crate) fn excerpt(&self) -> Excerpt {
        let (_, step) = self.step();
        let at = self.open_question().map_or(step.at, |asked| asked.at);
        let (scripted_until, end) = match &step.asked {
            Some(asked) if matches!(asked.answers, Answers::Instant) => (step.at, last_offered(asked, step)),
            _ => (at, at),
        };
        Excerpt { from: step.from, at, scripted_until, end }
    }

    /// Returns the texts of the shown step.
    pub(crate) fn view(&self) -> LessonView {
        let (step, played) = self.step();
        let (captions, lights) = match (self.open_question(), &self.judge) {
            (Some(asked), _) => (Vec::new(), &asked.lights),
            (None, Some(judge)) => (judge.captions.clone(), &played.lights),
            (None, None) => (played.captions.clone(), &played.lights),
        };
        let live_features = step.task.as_ref().and_then(|task| task.live_features);
        LessonView {
            name: self.file.name.clone(),
            about: self.lesson.about.clone(),
            bookmark: self.bookmark.clone(),
            title: step.title.clone(),
            question: played.asked.as_ref().map(|asked| question(asked, played, self.answer())),
            task: self.judge.as_ref().map(|judge| judge.view.clone()),
            captions,
            lights: lights.clone(),
            hidden: step.hidden.clone(),
            has_changed: self.has_changed && self.bookmark.attempt.is_empty(),
            features: live_features.unwrap_or(played.features),
            edits: match self.open_question() {
                _ if live_features.is_some() => Edits::default(),
                Some(asked) => asked.edits.clone(),
                None => played.edits.clone(),
            },
            is_live: live_features.is_some(),
            is_elsewhere: false,
            run: self.run,
        }
    }
}

/// Returns the notice for a lesson that does not open. It leaves out the checksum in the name of an own lesson.
pub(crate) fn refusal(name: &str, why: &dyn std::fmt::Display) -> String {
    let name = name.split_once('/').map_or(name, |(_, title)| title);
    format!("The lesson {name} cannot be opened: {why}.")
}

/// Parses a file. With a translation that does not fit it, the lesson stays in its own language.
pub(crate) fn read(file: &LessonFile) -> Result<Lesson, LessonError> {
    Lesson::read(&file.text, file.translation.as_deref()).or_else(|_| Lesson::read(&file.text, None))
}

/// Returns the bookmark if it belongs to this run, and else only its successes. Other captions change nothing.
fn fitting(bookmark: Bookmark, played: &Played) -> Bookmark {
    let instants: Vec<u8> = played.steps.iter().flat_map(|step| step.at.0.to_le_bytes()).collect();
    let script = crc32fast::hash(&instants);
    if bookmark.script == script && (bookmark.step as usize) < played.steps.len() {
        return bookmark;
    }
    Bookmark { script, best: bookmark.best, is_finished: bookmark.is_finished, ..Bookmark::default() }
}

/// Returns the end of the time in which a learner looks for an instant. Its distance varies, so that it is no clue.
fn last_offered(asked: &Asked, step: &PlayedStep) -> Instant {
    let percent = 30 + step.at.0 % 90;
    step.at + Duration(step.at.since(asked.at).0 * percent / 100) + NEAR + NEAR
}

fn question(asked: &Asked, step: &PlayedStep, answer: Option<u64>) -> QuestionView {
    let mut view = QuestionView {
        text: asked.text.clone(),
        asks_for_node: matches!(asked.answers, Answers::Nodes(_)),
        ..QuestionView::default()
    };
    let (choices, replies): (Vec<_>, Vec<_>) = match &asked.answers {
        Answers::Choices(all) => all.iter().map(|(text, reply)| (text.clone(), reply)).unzip(),
        Answers::Nodes(all) => all.iter().map(|(id, reply)| (id.to_string(), reply)).unzip(),
        Answers::Instant => {
            view.between = Some((asked.at, last_offered(asked, step)));
            view.reply = answer.map(|us| judge_instant(asked, step, Instant(us)));
            return view;
        }
    };
    view.choices = choices;
    view.reply = answer.map(|chosen| {
        let reply = replies.get(chosen as usize).copied().cloned().unwrap_or_default();
        ReplyView {
            is_right: reply.is_right,
            chosen: chosen as u32,
            right: (0..).zip(&replies).filter_map(|(position, reply)| reply.is_right.then_some(position)).collect(),
            facts: reply.facts,
            because: reply.because,
        }
    });
    view
}

fn judge_instant(asked: &Asked, step: &PlayedStep, chosen: Instant) -> ReplyView {
    let distance_us = chosen.0.abs_diff(step.at.0);
    let is_right = distance_us <= NEAR.0.max(last_offered(asked, step).since(asked.at).0 / NEAR_PART);
    let seconds = trace::seconds(step.at);
    let ms = distance_us / 1_000;
    let is_skipped = chosen.0 == u64::from(NO_ANSWER);
    let fact = match (is_right || is_skipped, chosen < step.at) {
        (true, _) => format!("It happens at {seconds}."),
        (false, true) => format!("It happens at {seconds}, {ms} ms later than you chose."),
        (false, false) => format!("It happens at {seconds}, {ms} ms earlier than you chose."),
    };
    ReplyView { is_right, chosen: if is_skipped { NO_ANSWER } else { 0 }, facts: vec![fact], ..ReplyView::default() }
}
