//! The sheet *Rules*: from a typed line to its verdict and its run.

use model::Command;
use model::player::PlayerCommand;
use model::state::inside::selection::SideTab;
use model::state::panel::is_own_name;
use model::state::rules::Row;
use page_protocol::{ChangeOfRaft, LIVE, Request, UsesRequest};
use raft_core::{Line, Rule};
use rules::messages::{VerdictKind, VerdictReport};
use rules::state::RulesCommand;
use rules::state::trial::{Search, Trial};
use story::Tempo;

use super::page::Page;

fn trial(page: &Page) -> &Trial {
    page.sheet().trial.as_ref().unwrap()
}

fn change(page: &mut Page, line: Line, body: &str) {
    page.send(RulesCommand::Unfold(Some(Row::Line(line))));
    page.send(RulesCommand::Type(line, body.to_owned()));
}

fn wait_for_run(page: &mut Page) {
    page.wait_until("the run", |page| trial(page).is_shown(page.model.panel()));
    assert_eq!(page.model.side_tab(), SideTab::Story);
    assert!(!is_own_name(&page.model.panel().shown().unwrap().name));
}

#[test]
fn an_unsafe_edit_plays_its_run_from_the_beginning_and_is_searched_and_listed_once() {
    let mut page = Page::calm(0, 5);
    page.send(Command::SetTempo(Tempo::Reading));
    for (expected, comparison) in
        [(VerdictKind::Stuck, "You expected a stall."), (VerdictKind::Unsafe, "You expected that.")]
    {
        change(&mut page, Line::CopiesNeeded, "1");
        page.send(RulesCommand::Predict(Some(expected)));
        page.send(RulesCommand::FindOut);
        assert_eq!(page.searchers.len(), usize::from(expected == VerdictKind::Stuck));
        wait_for_run(&mut page);
        assert_eq!((trial(&page).headline(), trial(&page).comparison()), ("Unsafe.", comparison));
        page.wait_until("the replay", |page| page.model.slowed().is_some());
        let first = page.model.shown_story().episodes()[0].number;
        assert_eq!(page.model.shown_place().unwrap().episode, first);
        assert_eq!((page.model.panel().runs.len(), page.searchers.len()), (2, 0));
        assert!(page.model.panel().verdict.harms().next().is_some());
        page.send(PlayerCommand::ShowPresent);
        page.wait_until("the present", |page| !page.model.shows_past());
        assert!(page.model.panel().ablation.edits.is_empty());
    }
}

#[test]
fn a_stall_is_shown_while_the_search_for_harm_goes_on_and_stays_after_a_stop() {
    let mut page = Page::calm(0, 3);
    page.send(Command::OpenRules(Some("copies_needed = voters".to_owned())));
    page.send(RulesCommand::Predict(Some(VerdictKind::Unsafe)));
    page.send(RulesCommand::FindOut);
    wait_for_run(&mut page);
    let said = |page: &Page| (trial(page).headline(), trial(page).comparison(), page.searchers.len());
    assert_eq!(said(&page), ("Stuck.", "Harm may still be found.", 1));
    page.send(Command::CancelSearch);
    assert_eq!(said(&page), ("Stuck.", "You expected harm.", 0));
    assert_eq!(trial(&page).status(), "The search for harm was stopped.");
}

#[test]
fn harm_replaces_a_stall_on_the_stage_however_late_the_recorder_opens_that() {
    let edit = ChangeOfRaft::Edits(trace::edits::parse("is_up_to_date = their_index >= our_index").unwrap());
    let harm = rules::work::judge_change(&edit, |_| true).unwrap();
    for (recorder_ms, watched_ms) in [(0, 0.0), (0, 500.0), (300, 0.0), (300, 2_000.0)] {
        let mut page = Page::calm(0, 3);
        page.delays.recorder_ms = recorder_ms;
        change(&mut page, Line::IsUpToDate, "their_index >= our_index");
        page.send(RulesCommand::FindOut);
        page.wait_until("the stall", |page| trial(page).headline() == "Stuck.");
        page.wait(watched_ms);
        page.searchers[0].verdict.push_back(VerdictReport::Judged(harm.clone()));
        page.wait_until("the run with the harm", |page| {
            (page.model.panel().shown()).is_some_and(|run| run.name.starts_with("Unsafe"))
        });
        let runs = &page.model.panel().runs;
        assert!(runs.iter().any(|run| run.name.starts_with("Stuck")), "{recorder_ms}");
    }
}

#[test]
fn a_mistake_or_no_change_starts_no_search() {
    let mut page = Page::calm(0, 1);
    change(&mut page, Line::VotesNeeded, "(voters / 2) + 1");
    page.send(RulesCommand::FindOut);
    assert!(page.sheet().refusal.contains("still Raft"));
    change(&mut page, Line::MayCommit, "term");
    change(&mut page, Line::VotesNeeded, "1");
    page.send(RulesCommand::FindOut);
    let sheet = &page.sheet();
    assert_eq!(sheet.row, Some(Row::Line(Line::MayCommit)));
    assert!(sheet.trial.is_none() && !sheet.refusal.is_empty() && page.searchers.is_empty());
}

#[test]
fn a_late_answer_leaves_the_stage_alone_until_a_person_asks_for_its_run() {
    let mut page = Page::calm(0, 3);
    page.send(RulesCommand::Unfold(Some(Row::Switch(Rule::VoteOnce))));
    page.send(RulesCommand::FindOut);
    page.send(Command::ShowTab(SideTab::Story));
    page.wait_until("the answer", |page| trial(page).search == Search::Ended);
    page.wait(500.0);
    assert_eq!((page.model.shown_run(), trial(&page).headline()), (LIVE, "Unsafe."));
    page.send(RulesCommand::PlayRun);
    wait_for_run(&mut page);
    assert!(page.model.panel().shown().unwrap().is_ablated);
}

#[test]
fn the_text_of_a_change_leads_another_page_to_the_same_search() {
    let edits = ["retry_index = refused", "votes_needed = 1; copies_needed = 1"];
    let edits = edits.map(|text| ChangeOfRaft::Edits(trace::edits::parse(text).unwrap()));
    let switches = sweep::sample(3, Rule::ALL).map(|rule| ChangeOfRaft::Without(*rule));
    for changed in edits.into_iter().chain(switches) {
        let mut sender = Page::calm(0, 1);
        match &changed {
            ChangeOfRaft::Edits(edits) => {
                let texts = Vec::from_iter(edits.all().iter().map(trace::edits::text));
                sender.send(Command::OpenRules(Some(texts.join("; "))));
            }
            ChangeOfRaft::Without(rule) => sender.send(RulesCommand::Unfold(Some(Row::Switch(*rule)))),
        }
        sender.send(RulesCommand::FindOut);
        let mut reader = Page::calm(1, 1);
        reader.begin_rules(&[("verdict", &trial(&sender).change_text())]);
        assert_eq!((&trial(&reader).change, reader.searchers.len()), (&changed, 1));
        assert!(reader.sheet().shows_trial && reader.model.side_tab() == SideTab::Rules);
    }
}

#[test]
fn an_unfolded_line_leads_to_its_uses() {
    let mut page = Page::calm(0, 3);
    page.send(RulesCommand::Unfold(Some(Row::Line(Line::VotesNeeded))));
    page.send(Request::Uses(UsesRequest::Visit { later: false }));
    let last_use = |page: &Page| page.model.panel().uses.clone().filter(|it| it.position == Some(it.count));
    page.wait_until("the last use", |page| last_use(page).is_some());
    assert!(page.model.shows_past() && page.model.side_tab() == SideTab::Rules);
}

#[test]
fn no_order_of_clicks_leaves_a_worker_without_its_search_or_an_edit_in_the_live_cluster() {
    const CHANGES: [(Line, &str); 3] =
        [(Line::CopiesNeeded, "1"), (Line::CopiesNeeded, "1 +"), (Line::VotesNeeded, "1")];
    for seed in 0..sweep::size(2, 40) {
        let mut page = Page::calm(seed, 3);
        page.delays.recorder_ms = 100;
        for _ in 0..30 {
            let (line, body) = CHANGES[page.dice.below(3) as usize];
            let command: Command = match page.dice.below(10) {
                0 | 1 => RulesCommand::Type(line, body.to_owned()).into(),
                2 | 3 => RulesCommand::FindOut.into(),
                4 => RulesCommand::PlayRun.into(),
                5 => RulesCommand::ShowTrial.into(),
                6 => Command::CancelSearch,
                7 => Command::OpenRules(None),
                8 => PlayerCommand::ShowPresent.into(),
                _ => Command::Push,
            };
            page.send(command);
            let ms = page.dice.below(300);
            page.wait(ms as f64);
            let trial = page.sheet().trial.as_ref();
            let runs = trial.is_some_and(|it| matches!(it.search, Search::Runs(_)));
            assert_eq!(page.searchers.len(), usize::from(runs), "seed {seed}");
            let runs = &page.model.panel().runs;
            assert!(runs.iter().all(|run| run.id != LIVE || !run.is_edited), "seed {seed}");
        }
    }
}

#[test]
fn a_mistake_in_the_address_gets_a_notice_and_no_other_edit_is_searched() {
    for change in ["copies_needed = voters / 2   2", "persist_votes"] {
        let mut page = Page::calm(0, 1);
        page.send(RulesCommand::Type(Line::VotesNeeded, "1".to_owned()));
        page.begin_rules(&[("verdict", change)]);
        assert!(page.searchers.is_empty() && !page.model.notices().is_empty(), "{change}");
    }
}
