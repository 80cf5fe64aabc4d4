//! Takes a learner's turns in a dare, and shows where each leads. [`Attempt`] decides where time stops.

use lessons::{Attempt, Turn};
use page_protocol::{CueKind, Harm, Score};
use raft_core::Instant;
use recorder::Recording;
use trace::UserAction;

use super::challenges::with_links_of;
use super::open_lesson::Turns;
use super::{Learning, show_between};

/// Which part of a dare is played after a change.
#[derive(Clone, Copy)]
enum Playing {
    Nothing,
    /// What follows this stop.
    After(Instant),
    All,
}

impl Learning {
    /// Reports whether the open lesson is a dare.
    pub(super) fn is_dare(&self) -> bool {
        self.open.as_ref().is_some_and(|open| open.lesson.is_dare())
    }

    /// Shows the dare at its stop, with the stored moves if it has just been opened. With `replays`, it plays all moves
    /// again.
    pub(super) fn show_dare(&mut self, recording: &mut Recording, replays: bool) {
        let Some(open) = &mut self.open else { return };
        if open.run.is_none()
            && let Ok(mut attempt) = Attempt::new(&open.lesson, open.lesson.setup.seed)
        {
            attempt.restore(&open.bookmark.attempt);
            open.turns.all = attempt.turns().to_vec();
        }
        self.play_turns(recording, if replays { Playing::All } else { Playing::Nothing });
    }

    /// Makes a move at the stop, whichever instant is shown.
    pub(super) fn make_move(&mut self, recording: &mut Recording, actions: &[UserAction]) {
        // The lesson's run ends at the stop. Only a new move gets another form: a stored one must keep its effect.
        let run = self.lesson_run(recording);
        let in_turn = |action: UserAction| run.map(|run| run.in_turn(&action)).unwrap_or(action);
        let Some(open) = self.open.as_mut().filter(|open| open.lesson.is_dare()) else {
            return;
        };
        let allows = |action| open.step().0.task.as_ref().is_some_and(|task| task.allows(action));
        let is_allowed = actions.iter().all(allows);
        let actions = actions.iter().map(|action| with_links_of(&open.script, action));
        let actions: Vec<_> = actions.map(in_turn).collect();
        let Some(judge) = &mut open.judge else { return };
        let Some((score, dare)) = judge.view.score.as_mut().zip(judge.view.dare.as_ref()) else {
            return;
        };
        let turn = Turn::Move(actions);
        let refusal = if dare.harm.and_then(Harm::leader).is_some() && turn.pop().is_some() {
            return self.take_turn(recording, turn);
        } else if judge.solved_at.is_some() && dare.harm.is_none() {
            "The goal is reached. Undo a move, or start again."
        } else if judge.solved_at.is_some() {
            "The harm is done. Undo a move, or start again."
        } else if !is_allowed {
            "This challenge does not allow that action."
        } else if score.actions >= dare.moves_max {
            "You have used all moves. Undo some, or start again."
        } else {
            return self.take_turn(recording, turn);
        };
        score.refusal = Some(refusal.to_owned());
        recording.look(Some(dare.stands_at));
    }

    /// Adds a turn, and plays it.
    pub(super) fn take_turn(&mut self, recording: &mut Recording, turn: Turn) {
        let stood_at = self.lesson_run(recording).map(|run| run.end());
        if let Some((open, stood_at)) = self.open.as_mut().zip(stood_at) {
            open.earlier_turns.push(open.turns.clone());
            open.turns.all.push(turn);
            self.play_turns(recording, Playing::After(stood_at));
        }
    }

    /// Takes the last turn back, or the last *Start again* or *Show me*.
    pub(super) fn undo_turn(&mut self, recording: &mut Recording) {
        let Some(open) = &mut self.open else { return };
        match open.earlier_turns.pop() {
            Some(earlier) => open.turns = earlier,
            None => drop(open.turns.all.pop()),
        }
        self.play_turns(recording, Playing::Nothing);
    }

    /// Returns to the prepared position.
    pub(super) fn restart_dare(&mut self, recording: &mut Recording) {
        let Some(open) = &mut self.open else { return };
        open.earlier_turns.push(std::mem::take(&mut open.turns));
        self.play_turns(recording, Playing::Nothing);
    }

    /// Plays the solution of the file, if it has one.
    pub(super) fn show_solution(&mut self, recording: &mut Recording) {
        let Some(open) = &mut self.open else { return };
        let Ok(all) = Attempt::solved(&open.lesson, open.lesson.setup.seed).map(|attempt| attempt.turns().to_vec())
        else {
            return;
        };
        if all.is_empty() {
            return;
        }
        let own = std::mem::replace(&mut open.turns, Turns { all, is_solution: true });
        open.earlier_turns.extend((!own.is_solution).then_some(own));
        self.play_turns(recording, Playing::All);
    }

    /// Builds the run of the turns, judges it, and shows it.
    fn play_turns(&mut self, recording: &mut Recording, playing: Playing) {
        let Some(open) = &mut self.open else { return };
        let Ok(mut attempt) = Attempt::new(&open.lesson, open.lesson.setup.seed) else {
            return;
        };
        let began = attempt.stands_at();
        let is_solution = open.turns.is_solution;
        let taken = open.turns.all.len();
        open.turns.all.retain(|turn| attempt.take(turn.clone()));
        let is_refused = open.turns.all.len() < taken;
        if is_refused {
            // A click that has changed nothing needs no undo.
            open.earlier_turns.pop();
        }
        let mut judge = attempt.judge();
        let moves = attempt.moves().to_vec();
        let end = attempt.stands_at();
        let actions = attempt.move_count();
        let is_won = attempt.is_won();
        let allowed = open.step().0.task.iter().flat_map(|task| &task.allowed);
        judge.view.score = Some(Score {
            actions,
            par: open.par,
            refusal: (is_refused && is_won).then(|| "Here a pop would prove nothing.".to_owned()),
            allowed: allowed.copied().collect(),
            can_undo: !open.turns.all.is_empty() || !open.earlier_turns.is_empty(),
        });
        judge.view.dare.iter_mut().for_each(|dare| dare.is_solution = is_solution);
        open.judge = Some(judge);
        open.unseen_goal = is_won.then_some(end);
        let all = [&open.script[..], &moves, attempt.proof()].concat();
        let is_best = is_won && !is_solution && open.bookmark.best.as_ref().is_none_or(|(best, _)| actions < *best);
        if is_won && !is_solution {
            open.finish_step(0);
        }
        let from = match playing {
            Playing::Nothing => None,
            Playing::After(stop) => Some(all.iter().map(|(at, _)| *at).find(|at| *at > stop).unwrap_or(stop)),
            Playing::All => moves.first().map(|(at, _)| *at),
        };
        if !is_solution {
            open.bookmark.attempt = moves;
        }
        self.show_lesson_run(recording, &all, end);
        if is_best {
            self.keep_solution(recording, actions, end);
        }
        show_between(recording, began, end);
        match from {
            Some(from) => self.cues.play(recording, CueKind::Solution, from, end),
            None => {
                self.cues.cancel();
                recording.look(Some(end));
            }
        }
    }
}
