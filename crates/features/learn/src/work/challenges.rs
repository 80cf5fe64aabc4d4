//! Collects a learner's actions in a challenge, judges them, and keeps the best solution.
//!
//! All actions go into the challenge's own run, which is built again after each.

use lessons::{Simulation, count_actions, judge_attempt};
use netem::LinkSettings;
use page_protocol::{CueKind, Score};
use raft_core::{Duration, Instant};
use recorder::files::saved_run;
use recorder::run::GOES_ON;
use recorder::task::{self, Yielder};
use recorder::{Recording, run_file};
use trace::UserAction;

use super::{Learning, show_between};

/// The most actions in an attempt, with each direction of a link counted.
const ACTIONS_MAX: usize = 1_000;
/// How much the timeline shows before and after the last action.
const BEFORE: Duration = Duration::from_millis(250);
const AFTER: Duration = Duration::from_millis(1_000);

impl Learning {
    /// Shows the attempt at its last action.
    pub(super) fn show_challenge(&mut self, recording: &mut Recording) {
        let Some(open) = &self.open else { return };
        let at = open.bookmark.attempt.last().map_or(open.step().1.at, |(at, _)| *at);
        recording.look(Some(at));
        show_between(recording, Instant(at.0.saturating_sub(BEFORE.0)), at + AFTER);
        self.judge_challenge(recording);
    }

    /// Adds an action to the attempt, if a challenge is shown. Returns whether one is.
    pub(super) fn act_in_challenge(&mut self, recording: &mut Recording, action: &UserAction) -> bool {
        let shown = recording.view.run;
        let at = recording.shown().1;
        let Some(open) = self.open.as_mut().filter(|open| open.is_challenge() && open.run == Some(shown)) else {
            return false;
        };
        if open.lesson.is_dare() {
            self.make_move(recording, std::slice::from_ref(action));
            return true;
        }
        let (step, played) = open.step();
        let refusal = if !step.task.as_ref().is_some_and(|task| task.allows(action)) {
            "This challenge does not allow that action."
        } else if open.bookmark.attempt.len() >= ACTIONS_MAX {
            "This attempt has too many actions. Undo some, or start again."
        } else {
            let at = at.max(played.at);
            let before = open.bookmark.attempt.clone();
            let position = before.partition_point(|(other, _)| *other <= at);
            open.bookmark.attempt.insert(position, (at, with_links_of(&open.script, action)));
            if count_actions(&before) != count_actions(&open.bookmark.attempt) {
                open.earlier_attempts.push(before);
            }
            // One click can bring many actions, so the next frame judges them together.
            open.judged_until = None;
            open.has_acted = true;
            recording.look(Some(at));
            return true;
        };
        if let Some(score) = open.judge.as_mut().and_then(|judge| judge.view.score.as_mut()) {
            score.refusal = Some(refusal.to_owned());
        }
        true
    }

    /// Takes the last action back.
    pub(super) fn undo_action(&mut self, recording: &mut Recording) {
        let Some(open) = self.open.as_mut().filter(|open| open.is_challenge()) else {
            return;
        };
        let attempt = &mut open.bookmark.attempt;
        if let Some(earlier) = open.earlier_attempts.pop() {
            *attempt = earlier;
        } else {
            let count = count_actions(attempt);
            while count_actions(attempt) == count && attempt.pop().is_some() {}
        }
        open.judged_until = None;
        self.show_challenge(recording);
    }

    /// Builds the attempt again if it has changed, and judges it if it has changed or grown.
    pub(crate) fn judge_challenge(&mut self, recording: &mut Recording) {
        let Some(open) = self.open.as_ref().filter(|open| open.is_challenge() && !open.lesson.is_dare()) else {
            return;
        };
        if open.judged_until.is_none() {
            let actions = [&open.script[..], &open.bookmark.attempt].concat();
            let last = open.bookmark.attempt.last().map_or(open.step().1.at, |(at, _)| *at);
            self.show_lesson_run(recording, &actions, last + GOES_ON);
        }
        let Some(end) = self.lesson_run(recording).map(|run| run.end()) else {
            return;
        };
        let Some(open) = self.open.as_mut().filter(|open| open.judged_until != Some(end)) else {
            return;
        };
        let mut stage = Simulation::new(&open.lesson.setup);
        let Ok(played) = lessons::play(&open.lesson, &mut stage) else {
            return;
        };
        let step = open.step().0;
        let attempt = &open.bookmark.attempt;
        let mut judge = judge_attempt(step, &mut stage, played.names, attempt, end);
        let actions = count_actions(attempt);
        let solved_at = judge.solved_at;
        let allowed = step.task.iter().flat_map(|task| &task.allowed);
        judge.view.score = Some(Score {
            actions,
            par: open.par,
            refusal: None,
            allowed: allowed.copied().collect(),
            can_undo: actions > 0 || !open.earlier_attempts.is_empty(),
        });
        open.judged_until = Some(end);
        let was_solved = open.judge.replace(judge).is_some_and(|before| before.solved_at.is_some());
        let has_acted = std::mem::take(&mut open.has_acted);
        let from = recording.shown().1;
        open.unseen_goal = solved_at.filter(|_| !was_solved || open.unseen_goal.is_some());
        let Some(at) = solved_at else {
            if has_acted {
                self.cues.play(recording, CueKind::Preview, from, end);
            }
            return;
        };
        let is_unseen = !was_solved || (has_acted && open.unseen_goal.is_some());
        open.finish_step(0);
        if open.bookmark.best.as_ref().is_none_or(|(best, _)| actions < *best) {
            self.keep_solution(recording, actions, at);
        }
        if is_unseen {
            self.cues.play(recording, CueKind::Solution, from, at);
        }
    }

    pub(super) fn keep_solution(&mut self, recording: &mut Recording, actions: u32, at: Instant) {
        let saved =
            self.lesson_run(recording).and_then(|run| saved_run(recording, run, at, Instant(0), Instant::NEVER));
        let write = |saved| task::run_to_completion(run_file::write_in_steps(saved, &Yielder::default(), 1.0)).ok();
        if let (Some(bytes), Some(open)) = (saved.and_then(write), &mut self.open) {
            open.bookmark.best = Some((actions, run_file::to_base64(&bytes)));
        }
    }
}

/// Returns an action that cuts or repairs a link with the delays of the challenge, not with those of the page's
/// settings.
pub(super) fn with_links_of(script: &[(Instant, UserAction)], action: &UserAction) -> UserAction {
    let UserAction::SetLink { from, to, settings } = *action else {
        return action.clone();
    };
    let prepared = script.iter().rev().find_map(|(_, earlier)| match *earlier {
        UserAction::SetLink { from: one, to: other, settings } if (one, other) == (from, to) => Some(settings),
        _ => None,
    });
    let settings = LinkSettings { cut: settings.cut, ..prepared.unwrap_or_default() };
    UserAction::SetLink { from, to, settings }
}
