//! Single visits to the parts beside the stage: the searches, *Set up logs*, the lesson editor, and the notice about storage.

use learn::state::editor::EditorCommand;
use model::player::PlayerCommand;
use model::state::inside::selection::SideTab;
use model::state::rules::Row;
use model::{Command, Input};
use node::batch::Batch;
use node::protocol::FromNode;
use page_protocol::{LIVE, LogCell, LogsRun, Question};
use raft_core::{NodeId, Rule};
use rules::state::RulesCommand;
use rules::state::trial::Search;
use set_up::messages::RunLogs;
use set_up::state::LogsCommand;
use set_up::state::edit::LogEdit;
use story::Tempo;
use what_if::state::DecisionCommand;

use super::page::Page;

fn after_an_election(seed: u64) -> Page {
    let mut page = Page::calm(seed, 3);
    page.send(Command::SetTempo(Tempo::Full));
    page.send(Command::CrashOrStart(page.model.live().leader().unwrap().id));
    page.wait(1_500.0);
    page.send(Command::StartAll);
    page.wait(500.0);
    page
}

#[test]
fn each_search_ends_the_one_before_and_leaves_no_worker() {
    for seed in 0..sweep::size(3, 40) {
        let mut page = after_an_election(seed);
        page.delays.recorder_ms = 100;
        page.send(Command::ShowTab(SideTab::WhatIf));
        page.wait_until("an outcome", |page| !page.decision().offered.all.is_empty());
        let outcome = page.decision().offered.all[0].clone();
        let is_judging = |page: &Page| {
            let trial = page.sheet().trial.as_ref();
            trial.is_some_and(|trial| matches!(trial.search, Search::Runs(_)))
        };
        for _ in 0..12 {
            match page.dice.below(4) {
                0 => page.send(DecisionCommand::Find(outcome.clone(), 1)),
                1 => page.send(DecisionCommand::Clear),
                2 => page.send(Command::CancelSearch),
                _ => {
                    page.send(RulesCommand::Unfold(Some(Row::Switch(Rule::VoteOnce))));
                    page.send(RulesCommand::FindOut);
                    assert!(is_judging(&page) && !page.decision().is_running, "seed {seed}");
                    page.send(Command::ShowTab(SideTab::WhatIf));
                    page.send(DecisionCommand::Find(outcome.clone(), 1));
                }
            }
            let ms = page.dice.below(300);
            page.wait(ms as f64);
            assert!(!is_judging(&page), "seed {seed}");
            assert!(page.searchers.is_empty() || page.decision().is_running, "seed {seed}");
        }
        page.send(DecisionCommand::Find(outcome, 1));
        page.wait_until("a result of the search", |page| page.decision().report.tried > 0);
        page.send(Command::CancelSearch);
        assert!(page.searchers.is_empty());
        let trial = page.sheet().trial.as_ref();
        assert!(trial.is_none_or(|trial| trial.search == Search::Stopped), "seed {seed}");
    }
}

#[test]
fn quick_clicks_on_given_logs_build_on_each_other_and_can_be_undone() {
    let mut page = Page::calm(0, 1);
    page.delays.recorder_ms = 100;
    let lengths = |page: &Page| {
        let nodes = &page.logs_setup().report.as_ref().unwrap().given.nodes;
        Vec::from_iter(nodes.iter().map(|node| node.log.len()))
    };
    page.send(LogsCommand::Begin { text: "S1: 1\nS2: 1\nS3: 1".to_owned(), earlier: Vec::new() });
    page.wait(500.0);
    for _ in 0..3 {
        page.send(LogsCommand::Edit(LogEdit::Append(0)));
        page.frame(60.0);
    }
    page.wait(500.0);
    assert_eq!(lengths(&page), [4, 1, 1]);
    page.send(LogsCommand::Replace("S1: one".to_owned()));
    page.wait(500.0);
    assert_ne!(page.logs_setup().refusal, "");
    assert_eq!(lengths(&page), [4, 1, 1]);
    (0..2).for_each(|_| page.send(LogsCommand::Undo));
    page.wait(500.0);
    assert_eq!((lengths(&page), &page.logs_setup().refusal[..]), (vec![3, 1, 1], ""));
}

#[test]
fn the_runs_of_given_logs_and_their_branches_have_the_typed_names_and_the_live_run_has_none() {
    let (mut page, entry) = (Page::calm(0, 3), LogCell { row: 0, index: 2 });
    page.send(Command::SetTempo(Tempo::Full));
    for wanted in [LogsRun::History, LogsRun::Overwrite(entry), LogsRun::Commit(entry), LogsRun::Start(None)] {
        let (ticket, text) = (page.ticket(), "Alice: 1 2; <i>: 1 crashed; (c) 1 3".to_owned());
        page.send(Command::AskAboutShown(ticket, Question::from(&RunLogs(text, wanted))));
        page.wait_until("the run", |page| page.model.shown_run() != LIVE);
        let run = page.model.shown_run();
        assert_eq!(page.model.given_names(), ["Alice", "<i>", "(c)"]);
        page.send(PlayerCommand::LookAt(run, raft_core::Instant(50_000)));
        page.wait_for_recorder();
        page.send(Command::CrashOrStart(NodeId(1)));
        page.wait_until("a branch", |page| page.model.shown_run() != run);
        assert_eq!(page.model.given_names(), ["Alice", "<i>", "(c)"]);
        page.send(PlayerCommand::ShowPresent);
        page.wait_until("the present", |page| !page.model.shows_past());
        assert!(page.model.given_names().is_empty());
    }
}

#[test]
fn a_step_that_is_half_written_survives_a_reload_and_can_be_saved_and_undone() {
    let mut page = after_an_election(0);
    page.send(PlayerCommand::LookAt(LIVE, page.model.now()));
    page.wait_for_recorder();
    page.send(EditorCommand::AddStep);
    page.wait_until("the form and its run", |page| {
        (page.editor().form.as_ref()).is_some_and(|form| form.run.is_some())
    });
    page.send(EditorCommand::SaveForm);
    assert_eq!(page.editor().refusal, "Give the step a title.");
    let mut step = page.editor().form.clone().unwrap().step;
    "A new leader".clone_into(&mut step.title);
    "It has won.".clone_into(&mut step.caption);
    page.send(EditorCommand::FillForm(Box::new(step.clone())));

    page.reload();
    page.send(EditorCommand::ReadStored(page.site.draft.clone()));
    page.send(EditorCommand::SaveForm);
    page.wait_until("the saved step", |page| page.editor().form.is_none());
    assert_eq!(page.editor().draft.steps[0].title, step.title);
    page.send(EditorCommand::SetTitle("Votes".to_owned()));
    page.send(EditorCommand::Undo);
    let draft = &page.editor().draft;
    assert_eq!((&draft.title[..], draft.steps.len()), ("Votes", 0));
}

#[test]
fn the_notice_about_storage_names_the_nodes_and_goes_when_they_are_well_again() {
    let mut page = Page::calm(0, 3);
    page.send(Command::SetTempo(Tempo::Full));
    let report_room = |page: &mut Page, lacking: Option<&str>| {
        let lacking = lacking.map(str::to_owned);
        let batch = Batch::of(page.model.now(), FromNode::Room { lacking });
        let (id, segments) = (NodeId(2), 0);
        page.run_task([Input::Node { id, batch, segments }]);
        page.wait(100.0);
        page.model.storage_notice()
    };
    assert!(report_room(&mut page, Some("full")).starts_with("No disk space: Node 2 cannot write to the log (full)."));
    assert_eq!(report_room(&mut page, None), "");

    page.site.logs.clear();
    for (id, who) in [(1, "Node 1, Node 2 and Node 3"), (2, "Node 2 and Node 3"), (3, "Node 3")] {
        let words = format!("the log files of {who} are gone");
        page.wait_until(&words, |page| page.model.storage_notice().contains(&words));
        page.send(Command::CrashOrStart(NodeId(id)));
        page.send(Command::CrashOrStart(NodeId(id)));
    }
    page.wait_until("no notice", |page| page.model.storage_notice().is_empty());
}
