//! The page destroys nothing that a person has: their cluster, what they have typed, and their room for runs.

use model::player::PlayerCommand;
use model::state::rules::Row;
use model::{Command, Input};
use node::batch::Batch;
use node::protocol::FromNode;
use page_protocol::{Bookmark, ConfirmableAction, LIVE, LogsRun, Question, Request, RunId};
use raft_core::{Instant, Line, NodeId, Rule, Rules};
use rules::state::RulesCommand;
use set_up::messages::RunLogs;
use set_up::state::LogsCommand;
use story::Tempo;
use trace::UserAction;

use super::page::Page;
use super::site::LESSONS;

/// The most runs that a person can have, with the live one.
const RUNS_MAX: usize = 32;

fn at_full_speed(seed: u64) -> Page {
    let mut page = Page::calm(seed, 3);
    page.send(Command::SetTempo(Tempo::Full));
    page.send(Command::Push);
    page.wait(1_000.0);
    page
}

fn notices(page: &Page) -> String {
    let texts: Vec<_> = page.model.notices().iter().map(|notice| notice.text.as_str()).collect();
    texts.join(" ")
}

fn is_live_run_ablated(page: &Page) -> bool {
    page.model.panel().runs.iter().any(|run| run.id == LIVE && run.is_ablated)
}

#[test]
fn a_rule_that_is_switched_off_in_the_present_is_off_only_in_a_branch() {
    for (seed, rule) in (0..).zip(sweep::sample(4, Rule::ALL)) {
        let mut page = at_full_speed(seed);
        page.delays.recorder_ms = 100 * (seed % 2);
        let clicked = page.model.now();
        page.send(UserAction::SetRules(Rules::without(*rule)));
        page.wait(2_500.0);
        assert_eq!(page.model.live().rules, Rules::default(), "{rule:?}");
        assert!(!is_live_run_ablated(&page), "{rule:?}");
        let branch = page.model.panel().shown().unwrap();
        assert_eq!(branch.branched_from, Some((LIVE, clicked)), "{rule:?}");
        assert_eq!(page.model.shown_rules(), Rules::without(*rule));
    }
}

#[test]
fn no_real_cluster_continues_a_run_that_has_lacked_a_rule() {
    for is_switched_on_again in [false, true] {
        let mut page = at_full_speed(0);
        let epoch = page.model.home().epoch;
        page.send(PlayerCommand::LookAt(LIVE, Instant(page.model.now().0 - 200_000)));
        page.wait_for_recorder();
        page.send(UserAction::SetRules(Rules::without(Rule::FullMajority)));
        page.wait_for_recorder();
        let branch = page.model.shown_run();
        if is_switched_on_again {
            page.send(PlayerCommand::LookAt(branch, page.model.story_end()));
            page.wait_for_recorder();
            page.send(UserAction::SetRules(Rules::default()));
            page.wait_for_recorder();
        }
        page.send(PlayerCommand::LookAt(branch, page.model.story_end()));
        page.wait_for_recorder();
        page.send(Request::Confirm(ConfirmableAction::GoLive));
        page.wait(2_000.0);
        assert_eq!((page.model.home().epoch, page.model.live().rules), (epoch, Rules::default()));
        assert!(notices(&page).contains("no real cluster can continue it"), "{}", notices(&page));
    }
}

#[test]
fn typed_lines_survive_a_reload_also_with_mistakes_and_after_an_offered_edit() {
    let typed = [
        (Line::RetryIndex, "if refused > hint + 3 {\n hint } else { refused }"),
        (Line::VotesNeeded, "größe; = +"),
        (Line::CopiesNeeded, ""),
    ];
    let mut page = Page::calm(0, 1);
    for (line, text) in typed {
        page.send(RulesCommand::Type(line, text.to_owned()));
    }
    for is_offered in [false, true] {
        if is_offered {
            page.send(Command::OpenRules(Some("votes_needed = 1".to_owned())));
        }
        page.reload();
        for (line, text) in typed {
            assert_eq!(page.sheet().draft.text(line), text);
        }
    }
}

#[test]
fn a_link_replaces_no_typed_text_for_good() {
    let mut page = Page::calm(0, 1);
    page.send(RulesCommand::Type(Line::VotesNeeded, "voters".to_owned()));
    page.begin_rules(&[("edit", "copies_needed = 1")]);
    let sheet = &page.sheet();
    assert!(sheet.has_other_typed() && sheet.draft.changed().eq([Line::CopiesNeeded]));
    page.send(RulesCommand::RestoreTyped);
    let sheet = &page.sheet();
    assert!(!sheet.has_other_typed() && sheet.draft.changed().eq([Line::VotesNeeded]));

    page.send(LogsCommand::Type("1 2".to_owned()));
    page.send(LogsCommand::OpenLinked("3".to_owned()));
    assert_eq!((&*page.logs_setup().text, &*page.site.typed_logs), ("3", "1 2"));
}

#[test]
fn each_typed_edit_comes_back_again_and_again() {
    for (links, is_reloaded) in [(1, false), (1, true), (3, false), (3, true)] {
        let mut page = Page::calm(0, 1);
        page.send(RulesCommand::Type(Line::VotesNeeded, "voters".to_owned()));
        for link in 0..links {
            page.begin_rules(&[("edit", "copies_needed = 1")]);
            page.send(RulesCommand::Type(Line::CopiesNeeded, "1 + ".to_owned()));
            page.send(RulesCommand::Type(Line::CopiesNeeded, format!("1 + {link}")));
        }
        if is_reloaded {
            page.reload();
        }
        for _round in 0..2 {
            for link in (0..links).rev() {
                let sheet = &page.sheet();
                assert_eq!(sheet.draft.text(Line::CopiesNeeded), format!("1 + {link}"));
                assert!(sheet.has_other_typed());
                page.send(RulesCommand::RestoreTyped);
                if is_reloaded {
                    page.reload();
                }
            }
            assert!(page.sheet().draft.changed().eq([Line::VotesNeeded]));
            page.send(RulesCommand::RestoreTyped);
        }
    }
}

#[test]
fn an_edit_that_was_changed_back_to_raft_is_not_kept() {
    let mut page = Page::calm(0, 1);
    page.send(RulesCommand::Type(Line::VotesNeeded, "voters".to_owned()));
    page.begin_rules(&[("edit", "copies_needed = 1")]);
    page.send(RulesCommand::Type(Line::CopiesNeeded, Line::CopiesNeeded.body()));
    page.send(RulesCommand::RestoreTyped);
    let sheet = &page.sheet();
    assert!(!sheet.has_other_typed() && sheet.draft.changed().eq([Line::VotesNeeded]));
}

#[test]
fn undo_brings_replaced_logs_back_after_a_reload() {
    for replace in [LogsCommand::OpenLinked, LogsCommand::Replace] {
        let mut page = Page::calm(0, 1);
        page.send(LogsCommand::Type("1 2".to_owned()));
        page.send(replace("3".to_owned()));
        page.send(LogsCommand::Type("3 4".to_owned()));
        page.reload();
        page.send(LogsCommand::Begin { text: page.site.typed_logs.clone(), earlier: page.site.earlier_logs.clone() });
        assert_eq!(page.logs_setup().text, "3 4");
        page.send(LogsCommand::Undo);
        assert_eq!(page.logs_setup().text, "1 2");
    }
}

fn find_out(page: &mut Page, body: &str) {
    page.send(RulesCommand::Unfold(Some(Row::Line(Line::CopiesNeeded))));
    page.send(RulesCommand::Type(Line::CopiesNeeded, body.to_owned()));
    page.send(RulesCommand::FindOut);
    page.wait_until(body, |page| {
        let trial = page.sheet().trial.as_ref().unwrap();
        trial.is_shown(page.model.panel()) || notices(page).contains("cannot be opened")
    });
    assert!(!notices(page).contains("cannot be opened"), "{}", notices(page));
}

fn show_run_of_logs(page: &mut Page, wanted: LogsRun) -> RunId {
    let ticket = page.ticket();
    let before = page.model.shown_run();
    page.send(Command::Ask(ticket, Question::from(&RunLogs("1 2\n1 2\n1".to_owned(), wanted))));
    page.wait_for_recorder();
    assert_ne!(page.model.shown_run(), before, "{:?}", page.replies[&ticket]);
    page.model.shown_run()
}

fn add_branch(page: &mut Page) -> RunId {
    page.send(PlayerCommand::LookAt(LIVE, Instant(page.model.now().0 - 100_000)));
    page.wait_for_recorder();
    page.send(UserAction::Crash(NodeId(1)));
    page.wait_for_recorder();
    page.model.shown_run()
}

fn has_run(page: &Page, id: RunId) -> bool {
    page.model.panel().runs.iter().any(|run| run.id == id)
}

#[test]
fn runs_that_the_page_computes_need_no_room_and_leave_all_room_to_the_person() {
    let mut page = at_full_speed(0);
    find_out(&mut page, "1");
    show_run_of_logs(&mut page, LogsRun::History);
    let branches: Vec<_> = (1..RUNS_MAX).map(|_| add_branch(&mut page)).collect();
    assert!(!branches.contains(&LIVE), "{}", notices(&page));
    assert_eq!(add_branch(&mut page), LIVE, "the person's own room is full");

    find_out(&mut page, "1 + 0");
    for wanted in [LogsRun::History, LogsRun::Start(None)] {
        show_run_of_logs(&mut page, wanted);
    }
    assert!(branches.iter().all(|id| has_run(&page, *id)));
}

#[test]
fn a_lesson_leaves_all_room_to_the_person() {
    for file in sweep::sample(10, LESSONS.iter().step_by(8)) {
        let mut page = at_full_speed(0);
        page.send(Command::OpenLesson(file.clone(), Bookmark::default()));
        page.wait_for_recorder();
        let branches: Vec<_> = (1..RUNS_MAX).map(|_| add_branch(&mut page)).collect();
        assert!(!branches.contains(&LIVE), "{}: {}", file.name, notices(&page));
    }
}

#[test]
fn old_computed_runs_make_way_unless_the_person_has_added_to_them() {
    let mut page = at_full_speed(0);
    let untouched = show_run_of_logs(&mut page, LogsRun::Start(None));
    let noted = show_run_of_logs(&mut page, LogsRun::History);
    page.send(Request::Note("mine".to_owned()));
    let named = show_run_of_logs(&mut page, LogsRun::Start(None));
    page.send(Request::Rename("Exam".to_owned()));
    let continued = show_run_of_logs(&mut page, LogsRun::History);
    page.send(UserAction::FireTimer(NodeId(1)));
    page.wait_for_recorder();
    let branch = page.model.shown_run();
    for _ in 0..RUNS_MAX + 2 {
        show_run_of_logs(&mut page, LogsRun::Start(None));
    }
    let kept = [noted, named, continued, branch];
    assert!(kept.iter().all(|id| has_run(&page, *id)) && !has_run(&page, untouched));
    assert!(page.model.panel().runs.len() < RUNS_MAX / 2);

    page.wait_until("the saved runs", |page| page.model.panel().retained.is_saved);
    page.reload();
    page.wait_until("the restored runs", |page| page.model.panel().runs.len() > 1);
    assert_eq!(page.model.panel().runs.len(), 1 + kept.len());
}

#[test]
fn a_disk_that_fails_is_called_deleted_only_if_its_files_are_gone() {
    const FULL: &str = "its storage may be full";
    for is_deleted in [false, true] {
        let mut page = at_full_speed(0);
        if is_deleted {
            page.site.logs.clear();
        }
        for id in page.model.members() {
            let message = format!("the node's disk failed: {FULL}");
            let batch = Batch::of(Instant(0), FromNode::Died { message });
            page.run_task([Input::Node { id, batch, segments: 0 }]);
        }
        page.wait(500.0);
        assert!(page.model.live().nodes().all(|node| !node.runs()));
        let said = notices(&page);
        assert_eq!(said.contains("storage was deleted"), is_deleted, "{said}");
        assert_eq!(said.contains(FULL), !is_deleted, "{said}");
    }
}

#[test]
fn a_cluster_that_has_outlived_its_deleted_storage_is_there_after_a_reload_with_its_branches() {
    let mut page = at_full_speed(0);
    page.send(PlayerCommand::LookAt(LIVE, Instant(page.model.now().0 - 100_000)));
    page.wait_for_recorder();
    page.send(Request::Confirm(ConfirmableAction::GoLive));
    page.wait(2_000.0);
    add_branch(&mut page);
    page.send(PlayerCommand::ShowPresent);
    page.wait_until("the saved runs", |page| page.model.panel().retained.is_saved);
    let epoch = page.model.home().epoch;
    let committed = page.model.live().commit_index();
    assert_ne!(epoch, Default::default());

    page.site.logs.clear();
    (page.site.epochs, page.site.visits) = Default::default();
    for id in page.model.members() {
        page.send(UserAction::Crash(id));
        page.send(UserAction::Start(id));
        page.wait(3_000.0);
    }
    page.reload();
    assert_eq!(page.model.home().epoch, epoch);
    page.wait_until("the old entries", |page| page.model.live().commit_index() >= committed);
    page.wait_until("the branch", |page| page.model.panel().runs.len() > 1);
}
