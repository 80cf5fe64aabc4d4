//! Makes each move once in the present and once in a branch. A few random visits would leave the rare moves out.

use model::Command;
use model::load::LoadCommand;
use model::player::PlayerCommand;
use page_protocol::LIVE;
use raft_core::NodeId;
use story::Tempo;
use trace::UserAction;

use super::Monkey;
use super::moves::{MOVES, Move};
use super::page::Page;

impl Monkey {
    /// *End* leads to the end of the shown run, whatever the stage does.
    fn press_end(&mut self) {
        self.page.wait_for_recorder();
        self.progress.goal = self.goal_of_shown_run();
        self.progress.has_gone_on = false;
        self.page.send(PlayerCommand::ShowEnd);
        self.note_move();
        while self.progress.goal.is_some() {
            self.frame();
        }
    }

    fn make_one_move_too_many(&mut self) {
        let skip_to_stop = |page: &mut Page| {
            page.wait_for_recorder();
            page.send(PlayerCommand::ShowEnd);
            page.wait_until("the stop of the dare", |page| page.model.dare_at_stop().is_some());
            page.model.dare_at_stop().unwrap()
        };
        let moves_max = skip_to_stop(&mut self.page).moves_max;
        for _ in 0..=moves_max {
            self.act(Command::Push);
            skip_to_stop(&mut self.page);
        }
        assert_eq!(self.moves_of_dare(), moves_max as usize);
        let task = self.page.model.lesson().as_ref().and_then(|view| view.task.as_ref());
        let refusal = task.and_then(|task| task.score.as_ref()?.refusal.as_ref());
        assert!(refusal.is_some(), "the last move is refused without a word");
        self.note_move();
    }

    fn start_branch(&mut self) {
        self.page.send(Command::CloseLesson);
        self.page.wait_for_recorder();
        self.page.send(PlayerCommand::LookAt(LIVE, self.page.model.now()));
        self.page.wait_for_recorder();
        self.act(UserAction::FireTimer(NodeId(1)).into());
        self.note_move();
        self.wait(300);
    }
}

fn make_twice(seed: u64, next: Move) {
    let mut monkey = Monkey::arrive(seed, true);
    monkey.wait(1_500);
    monkey.page.send(Command::SetTempo(Tempo::Quick));
    for next in [Move::Push, Move::Watch, next] {
        monkey.make(next);
    }
    monkey.wait(300);
    if next == Move::OpenDare {
        monkey.make_one_move_too_many();
    }
    monkey.press_end();
    monkey.start_branch();
    monkey.make(next);
    monkey.press_end();
    monkey.leave();
}

#[test]
fn the_page_keeps_its_promises_after_each_kind_of_move() {
    for (seed, next) in (0..).zip(MOVES) {
        println!("seed {seed}: {next:?}");
        make_twice(seed, next);
    }
}

#[test]
fn the_page_keeps_its_promises_after_a_click_under_load() {
    for seed in 0..sweep::size(4, 200) {
        println!("seed {seed}");
        let mut monkey = Monkey::arrive(seed, false);
        monkey.wait(1_500);
        monkey.page.send(Command::Load(LoadCommand::StartOrStop));
        monkey.wait(1_500);
        let clicks = [Move::PushAndCut, Move::PauseNode, Move::SwitchPreVote, Move::Crash];
        monkey.make(clicks[seed as usize % clicks.len()]);
        monkey.wait(1_000);
        monkey.leave();
    }
}
