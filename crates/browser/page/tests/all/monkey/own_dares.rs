//! *Try it yourself*, from the command to a reload.

use model::player::PlayerCommand;
use model::{Command, Topic};
use page_protocol::{ChangeOfRaft, DareView};
use raft_core::{NodeId, Rule};
use trace::UserAction;

use super::Monkey;
use super::page::Page;
use crate::own_dares::edited;

fn stop_after(page: &mut Page, command: impl Into<Command>) -> DareView {
    page.send(command);
    page.wait_until("the lesson", |page| !page.model.awaits_lesson());
    page.wait_for_recorder();
    page.send(PlayerCommand::ShowEnd);
    page.wait_until("the stop of the dare", |page| page.model.dare_at_stop().is_some());
    page.model.dare_at_stop().unwrap()
}

#[test]
fn any_change_opens_a_dare_whose_address_brings_it_back_after_a_reload() {
    for seed in 0..sweep::size(1, 20) {
        let page = &mut Monkey::arrive(seed, false).page;
        page.wait_until("the recorder", |page| page.model.panel().is_there);
        let attempt = |change| Command::TryChange { change, nodes: 3, is_stuck: true };
        stop_after(page, attempt(ChangeOfRaft::Without(Rule::WaitForFsync)));
        assert_eq!(page.model.name_in_gallery().unwrap(), "lose-an-acknowledged-push");
        let unwritten = stop_after(page, attempt(ChangeOfRaft::Without(Rule::VoteOnce)));
        assert_eq!(unwritten.rule(), Some(Rule::VoteOnce));

        let change = edited("copies_needed = voters");
        assert_eq!(stop_after(page, attempt(change.clone())).change, change);
        stop_after(page, UserAction::Crash(NodeId(2)));
        let won = stop_after(page, Command::Push);
        assert!(won.shows_win() && page.model.live().edits.is_empty(), "seed {seed}");

        let Topic::Linked(link) = page.history.current().topic() else { panic!("the address lacks the dare") };
        page.reload();
        page.wait_until("the recorder", |page| page.model.panel().is_there);
        assert_eq!(stop_after(page, Command::OpenLessonLink(link)), won, "seed {seed}");
        assert_eq!(ChangeOfRaft::Edits(page.model.panel().ablation.edits.clone()), change);
    }
}
