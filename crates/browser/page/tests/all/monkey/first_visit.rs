//! What the real model offers a newcomer: the heartbeat at rest, a dare, and the settings of one link.

use model::player::PlayerCommand;
use model::state::stage::halves::LinkChange;
use model::{Browser, Command, Input};
use page_protocol::LIVE;
use raft_core::{Duration, NodeId};
use story::{Suggestion, Tempo};

use super::page::Page;
use super::rollbacks::story_of_file;

#[test]
fn the_heartbeat_at_rest_has_really_reached_those_followers() {
    for seed in 0..sweep::size(6, 200) {
        let nodes = 3 + seed as usize % 5;
        let mut page = Page::calm(seed, nodes);
        page.send(Command::SetTempo(Tempo::Full));
        let leader = page.model.live().leader().unwrap().id;
        let down = page.dice.node(page.model.live(), |node| node.id != leader).unwrap();
        for followers in [nodes - 1, nodes - 2] {
            for _ in 0..5 {
                let beat = page.model.resting_beat().expect("a heartbeat");
                assert!(beat.leader == leader && page.model.now().since(beat.sent) < Duration::from_millis(1_000));
                assert_eq!(beat.arrivals.len(), followers, "seed {seed}: {beat:?}");
                assert!(beat.arrivals.iter().all(|it| it.spent > 0.0 && it.spent < 1.0), "seed {seed}: {beat:?}");
                let ms = page.dice.below(300);
                page.wait(ms as f64);
            }
            page.send(trace::UserAction::Crash(down));
            page.wait(3_000.0);
        }
    }
}

#[test]
fn nothing_beats_while_time_stands_or_nobody_wants_to_see_it() {
    let mut page = Page::calm(0, 5);
    for (is_hidden, prefers_reduced_motion) in [(true, false), (false, true), (false, false)] {
        page.run_task([Input::Browser(Browser { is_hidden, prefers_reduced_motion, ..Browser::default() })]);
        page.wait(500.0);
        assert_eq!(page.model.resting_beat().is_some(), !is_hidden && !prefers_reduced_motion);
    }
    page.send(Command::ToggleTime);
    assert_eq!(page.model.resting_beat(), None);
}

#[test]
fn a_person_who_only_clicks_nodes_is_offered_a_dare_and_can_refuse_it() {
    for seed in 0..sweep::size(4, 100) {
        let mut page = Page::calm(seed, 5);
        page.send(Command::SetTempo(Tempo::Full));
        let offers = Vec::from_iter((0..12).map(|_| {
            let id = page.dice.node(page.model.live(), |_| true).unwrap();
            page.send(Command::CrashOrStart(id));
            page.wait(4_000.0);
            page.model.stage_suggestion() == Some(Suggestion::TakeRule)
        }));
        assert!(!offers[..4].contains(&true) && offers[4..8].contains(&true), "seed {seed}: {offers:?}");
        assert!(!offers[11], "seed {seed}: {offers:?}");
    }
}

#[test]
fn one_direction_of_a_link_keeps_its_delay_through_a_cut_and_in_the_past_and_in_a_file() {
    for seed in 0..sweep::size(3, 60) {
        let mut page = Page::calm(seed, 5);
        page.send(Command::SetTempo(Tempo::Full));
        let from = page.model.live().leader().unwrap().id;
        let to = NodeId(from.0 % 5 + 1);
        let (before, delay_ms) = (page.model.now(), 30 + page.dice.below(40));
        page.wait(100.0);
        page.send(Command::TuneLink { from, to, delay_ms, loss_percent: 0 });
        for is_cut in [true, false] {
            page.wait(2_000.0);
            page.send(Command::ChangeLinks(vec![LinkChange {
                one: from,
                other: to,
                cuts_there: false,
                cuts_back: is_cut,
            }]));
        }
        page.wait(2_000.0);
        let (live, now) = (page.model.live(), page.model.now());
        let last = live.flights.between(before, now).filter(|it| (it.id.from, it.to) == (from, to)).last().unwrap();
        assert!(last.ends.since(last.sent) >= Duration::from_millis(delay_ms), "seed {seed}: {last:?}");
        assert_eq!(page.model.unusual_links(), [(from, to)]);
        for (at, unusual) in [(before, Vec::new()), (now, vec![(from, to)])] {
            page.send(PlayerCommand::LookAt(LIVE, at));
            page.wait(1_000.0);
            assert_eq!((page.model.unusual_links(), page.model.can_tune_links()), (unusual, false), "seed {seed}");
        }
        page.send(PlayerCommand::ShowPresent);
        page.wait(500.0);
        let told = format!("Messages from {from} to {to} now take {delay_ms} ms.");
        assert!(story_of_file(&mut page).contains(&told), "seed {seed}");
    }
}
