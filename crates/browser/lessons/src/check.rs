//! Checks that a run bears out everything that a lesson says.

use raft_core::{Duration, Instant};
use trace::UserAction;

use crate::dare::{Attempt, Turn};
use crate::judge::{Judge, judge_attempt};
use crate::lesson::{Demand, Lesson, Setup, Step, Task};
use crate::lines::LessonError;
use crate::play::{Played, Player, fill, play};
use crate::sentence::Names;
use crate::stage::{Simulation, Stage, TimedActions};

/// How long a task is judged after the last line of its solution. The page continues a branch for the same time.
const JUDGED_FOR: Duration = Duration::from_millis(2_000);

/// Plays a lesson with a seed, and solves its tasks with their solutions. A new cluster of five nodes stands in for the
/// live one, with the extensions that the page sets for the task.
///
/// # Errors
/// The run contradicts a line, a solution does not solve its task, or a task solves itself.
pub fn check(lesson: &Lesson, seed: u64) -> Result<Played, LessonError> {
    if lesson.run.is_some() {
        return Err(LessonError::at(1, "this lesson follows a recorded run: open it on the page to check it"));
    }
    let mut stage = Simulation::new(&Setup { seed, ..lesson.setup.clone() });
    let played = play(lesson, &mut stage)?;
    let has_wiped = stage.actions().iter().any(|(_, action)| matches!(action, UserAction::Wipe(_)));
    let is_raft = !lesson.about.is_ablated && !lesson.about.is_edited;
    if let Some(violation) = stage.moment().past.violation.as_ref().filter(|_| is_raft && !has_wiped) {
        return Err(LessonError::at(1, violation));
    }
    if let Some(step) = stage.wrong_step().filter(|_| is_raft) {
        return Err(LessonError::at(1, step.to_string()));
    }
    for step in &lesson.steps {
        match &step.task {
            Some(task) if task.dare.is_some() => check_dare(lesson, task, seed)?,
            Some(task) => check_task(lesson, step, task, seed)?,
            None => {}
        }
    }
    Ok(played)
}

/// Returns the actions with which the file solves the task of a step, and the last instant that is judged.
///
/// # Errors
/// The run contradicts a line.
pub fn model_solution(lesson: &Lesson, step: &Step, seed: u64) -> Result<(TimedActions, Instant), LessonError> {
    if lesson.is_dare() {
        return Attempt::solved(lesson, seed).map(|attempt| (attempt.moves().to_vec(), attempt.stands_at()));
    }
    let (mut stage, names) = start_of_task(lesson, step, seed)?;
    let before = stage.actions().len();
    let names = Judge::new(step, &stage.moment(), names).names;
    if let Some((_, script)) = step.task.as_ref().and_then(|task| task.solution.as_ref()) {
        Player::new(&mut stage, names).run(script)?;
    }
    Ok((stage.actions()[before..].to_vec(), stage.now() + JUDGED_FOR))
}

/// Checks that the solution wins from stop to stop, that waiting does not, and that the same moves with the rule do no harm.
fn check_dare(lesson: &Lesson, task: &Task, seed: u64) -> Result<(), LessonError> {
    const WAITS: usize = 8;
    let wrong = |why: &str| Err(LessonError::at(task.text.line, why));
    let (solved, mut idle) = (Attempt::solved(lesson, seed)?, Attempt::new(lesson, seed)?);
    for _ in 0..WAITS {
        idle.take(Turn::Wait);
    }
    let setup = Setup { seed, ..lesson.setup.clone() };
    if !solved.moves().iter().all(|(_, action)| task.allows(action)) {
        wrong("the solution has an action that the learner cannot use")
    } else if !solved.is_won() {
        wrong("the solution does not reach the goal")
    } else if idle.is_won() {
        wrong("the task is solved without any action")
    } else if solved.harm_with_rule(&setup).is_some() {
        wrong("the solution also does harm with all rules")
    } else {
        Ok(())
    }
}

fn check_task(lesson: &Lesson, step: &Step, task: &Task, seed: u64) -> Result<(), LessonError> {
    let wrong = |why: &str| Err(LessonError::at(task.text.line, why));
    if task.solution.is_none() {
        return wrong("a task needs a line “solution:” to be checked");
    }
    let (actions, until) = model_solution(lesson, step, seed)?;
    if !actions.iter().all(|(_, action)| task.allows(action)) {
        return wrong("the solution has an action that the learner cannot use");
    }
    let (mut stage, names) = start_of_task(lesson, step, seed)?;
    let first_names = Judge::new(step, &stage.moment(), names.clone()).names;
    let goals: Vec<_> = (task.demands.iter())
        .filter_map(|demand| if let Demand::Goal(text, _) = demand { Some(text) } else { None })
        .collect();
    let hint = task.solution.as_ref().map(|(text, _)| text);
    for caption in goals.iter().copied().chain([&task.text]).chain(hint) {
        fill(caption, &stage, &first_names)?;
    }
    if judge_attempt(step, &mut stage, names, &[], until).solved_at.is_some() {
        return wrong("the task is solved without any action");
    }
    let (mut stage, names) = start_of_task(lesson, step, seed)?;
    let judge = judge_attempt(step, &mut stage, names, &actions, until);
    if judge.solved_at.is_none() {
        let line = goals.get(judge.view.reached as usize).map_or(task.text.line, |goal| goal.line);
        return Err(LessonError::at(line, "the solution does not reach this goal"));
    }
    (step.captions.iter()).try_for_each(|caption| fill(caption, &stage, &judge.names).map(drop))
}

fn start_of_task(lesson: &Lesson, step: &Step, seed: u64) -> Result<(Simulation, Names), LessonError> {
    const LIVE: [&str; 4] = ["title: live", "step:", "do: start all", "wait: the cluster agrees"];
    let mut live = Lesson::read(&LIVE.join("\n"), None)?;
    let before = match step.task.as_ref().and_then(|task| task.live_features) {
        Some(features) => {
            live.setup.features = features;
            &live
        }
        None => lesson,
    };
    let mut stage = Simulation::new(&Setup { seed, ..before.setup.clone() });
    let names = play(before, &mut stage)?.names;
    Ok((stage, names))
}
