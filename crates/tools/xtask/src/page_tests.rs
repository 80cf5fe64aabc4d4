//! Runs the tests of the page: the journeys, all of them, or those for another browser.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use site::workspace::{Workspace, run};

use crate::engines::{ENGINE_VARIABLE, Engine};
use crate::tools;

/// The tests that walk through a main feature as a person does. They need neither a service worker nor a split module.
pub const JOURNEYS: &[&str] = &[
    "controls::five_nodes_are_crashed_paused_partitioned_and_loaded",
    "dares::the_filled_button_leads_to_a_lost_item_and_its_comparison_is_a_link",
    "deleting::a_deleted_branch_comes_back",
    "edits::a_typed_line_gets_its_verdict_its_run_and_a_link",
    "elections::only_a_majority_elects_a_leader_and_answers_reads",
    "engines::a_visit",
    "engines::the_timeline_is_painted_and_moves_in_time",
    "german::a_visit_in_german_meets_no_english_text",
    "history::the_address_and_its_history_follow_what_is_shown",
    "input::operations_are_answered_or_refused_with_the_reason",
    "keys::a_key_acts_only_where_the_focus_is",
    "learning::a_lesson_by_keyboard_alone",
    "members::three_become_five_and_three_again_under_load_with_a_crash",
    "own_raft::lessons_go_to_the_page_and_logs_to_the_view",
    "reload::a_branch_is_here_after_a_reload_with_the_run_that_it_leaves",
    "rollback::the_cluster_is_rolled_back_and_goes_on",
    "rules::a_branch_without_a_rule_violates_a_guarantee_and_the_page_names_the_rule",
    "saved_page::a_saved_page_takes_the_tour_in_a_fresh_profile_without_a_network",
    "saving::runs_are_saved_opened_and_exported",
    "slow_motion::a_first_visit_by_mouse",
    "small_screens::the_page_is_usable_in_low_and_narrow_windows",
    "storage::the_queues_survive_the_end_of_all_nodes_and_a_reload",
    "teaching::a_written_lesson_survives_a_reload_and_its_link_is_answered_elsewhere",
    "typed_logs::typed_logs_are_judged_changed_and_sent_as_a_link",
    "why::the_slowest_call_is_found_and_its_time_is_divided",
];

/// The tests that run in Firefox: about storage, Workers, messages, canvas, service worker, clocks and focus.
pub const IN_FIREFOX: &[&str] = &[
    "belongings::numbers_without_their_enter_survive_a_reload",
    "causes::a_leader_that_crashes_before_the_recorder_runs_is_recorded",
    "causes::no_effect_stands_before_its_cause",
    "cut::a_push_on_each_side_of_a_cut_reaches_only_that_side",
    "dares::the_filled_button_leads_to_a_lost_item_and_its_comparison_is_a_link",
    "delivery::a_new_build_is_stored_without_a_new_service_worker",
    "delivery::an_open_page_goes_on_with_its_own_build_after_a_deploy",
    "delivery::what_is_not_the_site_is_not_taken_for_it",
    "delivery::without_a_service_worker_a_deploy_is_told_and_the_cluster_goes_on",
    "edits::a_typed_line_gets_its_verdict_its_run_and_a_link",
    "engines::a_visit",
    "engines::the_timeline_is_painted_and_moves_in_time",
    "hidden_tab::a_leader_is_replaced_after_a_crash_but_not_in_a_hidden_tab",
    "keys::a_key_acts_only_where_the_focus_is",
    "learning::a_lesson_and_a_panel_work_in_a_frame_of_another_site",
    "learning::a_lesson_by_keyboard_alone",
    "lifecycle::a_tab_is_left_and_visited_again",
    "lifecycle::clients_and_load_of_a_hidden_page_go_on",
    "lifecycle::nodes_do_not_stop_when_the_page_comes_to_itself",
    "losses::a_cluster_with_two_wiped_disks_of_three_waits_until_a_person_recovers_it",
    "own_raft::a_student_pastes_a_red_test_marks_a_line_and_sees_our_run_beside_it",
    "policy::nothing_that_the_page_does_is_against_its_policy",
    "promises::when_the_recorder_stops_who_asked_it_and_who_asks_is_told",
    "rollback::a_tab_that_closes_in_the_middle_leaves_one_epoch_or_the_other",
    "saved_page::a_comparison_that_is_too_much_for_a_link_is_saved_with_both_sides",
    "saved_page::a_file_saves_its_episode_its_lesson_and_its_comparison_again",
    "saved_page::a_file_that_is_cut_off_or_damaged_says_so",
    "saved_page::over_plain_http_only_a_wipe_or_a_reload_erases_a_disk",
    "saved_page::the_page_starts_in_a_frame_with_only_allow_scripts",
    "saved_page::what_a_person_wrote_stays_text_in_a_file_with_logs",
    "site::a_sub_path_and_then_no_network",
    "site::without_private_files_the_logs_are_in_memory_and_the_page_says_so",
    "simple_layout::each_panel_unfolds_by_itself_and_a_long_log_can_be_read_to_its_beginning",
    "slow_motion::a_first_visit_by_keyboard",
    "slow_motion::a_first_visit_by_mouse",
    "slow_motion::a_first_visit_by_touch",
    "slow_motion::push_creates_a_queue_again_when_all_disks_were_wiped",
    "storage::a_node_that_fails_says_why_and_comes_back",
    "storage::over_plain_http_logs_are_in_memory_and_one_crash_loses_nothing",
    "storage::the_queues_survive_the_end_of_all_nodes_and_a_reload",
    "tabs::each_tab_has_a_cluster_and_gets_it_back",
    "translated::a_translated_page_goes_on_telling_what_is",
    "typed_logs::typed_logs_are_judged_changed_and_sent_as_a_link",
    "why::a_commit_is_explained_back_to_the_crash_and_each_cause_can_be_visited",
    "why::an_election_is_stepped_through_in_the_code_and_a_sentence_leads_into_its_message",
];

/// The tests that run in WebKitGTK.
pub const IN_WEBKIT: &[&str] =
    &["engines::a_visit", "saved_page::a_file_saves_its_episode_its_lesson_and_its_comparison_again"];

/// The test of an installed `ftq`.
pub const INSTALLED: &str = "installed::an_installed_program_shows_a_leader";
/// The test of `cargo xtask serve`.
pub const SERVED: &str = "installed::the_first_command_of_the_readme_shows_a_leader";

/// The test that crashes Workers under load.
pub const CRASHES: &str = "endurance::kills";

/// Two tests with a browser each, one that mostly waits, and one that already waits for its turn.
const THREADS: &str = "--test-threads=4";

/// Names the program `ftq` for tests of the page with server processes.
pub(crate) const FTQ_VARIABLE: &str = "FTQUEUE_FTQ";
/// Names an installed `ftq`.
const INSTALLED_VARIABLE: &str = "FTQUEUE_INSTALLED";
/// Names the folder of the built site.
pub(crate) const SITE_VARIABLE: &str = "FTQUEUE_SITE";
/// Names the script axe-core, which checks the accessibility of the page.
const AXE_VARIABLE: &str = "FTQUEUE_AXE";
/// Names the folder in which the tests take the pictures of the manual.
const SCREENSHOT_VARIABLE: &str = "FTQUEUE_SCREENSHOT";
const DOCS_SCREENSHOT: &str = "docs/learn/pictures";

/// Runs the journeys on this site.
pub(crate) fn journeys(workspace: &Workspace, site: &Path) -> Result<()> {
    run(on_site(workspace, Engine::Chromium, site)?.args(JOURNEYS), "the journeys")
}

/// Runs all tests for this browser on the optimized site.
pub(crate) fn all(workspace: &Workspace, engine: Engine, site: &Path) -> Result<()> {
    let mut command = on_site(workspace, engine, site)?;
    match engine {
        Engine::Chromium => {
            command.env(AXE_VARIABLE, tools::axe(workspace)?).env(SCREENSHOT_VARIABLE, screenshot(workspace))
        }
        Engine::Firefox => command.args(IN_FIREFOX),
        Engine::WebKit => command.args(IN_WEBKIT),
    };
    run(&mut command, "the tests of the page")
}

/// Starts the `ftq` that is installed in this folder, and checks its page.
pub(crate) fn installed(workspace: &Workspace, folder: &Path) -> Result<()> {
    let mut command = command(workspace, Engine::Chromium)?;
    command.env(INSTALLED_VARIABLE, folder.join("bin").join("ftq"));
    run(command.args(["--ignored", "--exact", INSTALLED]), "the test of the installed program")
}

/// Starts `cargo xtask serve`, and checks its page.
pub(crate) fn served(workspace: &Workspace) -> Result<()> {
    let mut command = command(workspace, Engine::Chromium)?;
    run(command.args(["--ignored", "--nocapture", "--exact", SERVED]), "the test of `cargo xtask serve`")
}

/// Returns a command that takes the whole names of tests. Without names, it runs all.
fn on_site(workspace: &Workspace, engine: Engine, site: &Path) -> Result<Command> {
    let mut command = command(workspace, engine)?;
    command.args([THREADS, "--exact"]).env(SITE_VARIABLE, site);
    command.env(FTQ_VARIABLE, workspace.program("ftq", "ftq")?);
    Ok(command)
}

/// Installs the browser if it is missing, and returns the command for the tests. Their harness gets further arguments.
///
/// The tests share their browsers, so they run in one process, and not with nextest.
pub(crate) fn command(workspace: &Workspace, engine: Engine) -> Result<Command> {
    let mut command = workspace.cargo(&["test", "--test", "page", "--"]);
    command.env(ENGINE_VARIABLE, engine.name());
    command.env("PATH", tools::path_with(&engine.ensure(workspace)?)?);
    Ok(command)
}

/// Copies the latest pictures of the tests to the place where the manual shows them.
pub fn keep_screenshot(workspace: &Workspace) -> Result<()> {
    let taken = screenshot(workspace);
    for picture in
        std::fs::read_dir(&taken).with_context(|| format!("{} was not made by the tests", taken.display()))?
    {
        let picture = picture?;
        std::fs::copy(picture.path(), workspace.root.join(DOCS_SCREENSHOT).join(picture.file_name()))?;
    }
    println!("{DOCS_SCREENSHOT} has the tests' latest pictures");
    Ok(())
}

fn screenshot(workspace: &Workspace) -> PathBuf {
    workspace.target.join("site").join("manual-pictures")
}
