//! The checks of `cargo xtask test` and `ci`, in their order.

use std::cell::Cell;
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

use anyhow::{Context, Result, bail};

use site::compile::{Profile, release_tool};
use site::layout::{self, Audience};
use site::workspace::{BROWSER_TESTS, COMPILER, NATIVE_PACKAGES, Workspace, run};

use crate::endurance;
use crate::engines::{ENGINE_VARIABLE, Engine};
use crate::image;
use crate::package;
use crate::packages;
use crate::simulation;
use crate::spec::{self, Extent, Tlc};
use crate::stage::{StageList, Stages, Tally, run_tests, with_times};
use crate::static_program::Program;
use crate::tools;

/// A group of checks, which `cargo xtask test --only` can select.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Group {
    /// Formatting, actionlint, clippy and rustdoc, without warnings. Clippy then also checks the page and the tests in a Worker, when they are compiled.
    Lint,
    /// The tests that need no browser, with the examples in comments.
    Native,
    /// Simulated clusters under every kind of fault.
    Simulation,
    /// The quick form of `cargo xtask spec`.
    Spec,
    /// A minute of `cargo xtask endure --servers`.
    Endurance,
    /// The image, and the containers of `deploy/compose.yaml`.
    Containers,
    /// The archive of `cargo xtask package`, unpacked into an empty folder. Chromium opens its page and must show a leader.
    /// Lintian checks the Debian package.
    Package,
    /// The README's `cargo install` command, into an empty folder. Chromium opens its page and must show a leader.
    Install,
    /// The node's tests, in a Worker of a real browser.
    Wasm,
    /// The page in Chromium. Before that, the size of the site is checked.
    Browser,
    /// Those tests of the page whose result can differ in Firefox.
    Firefox,
    /// One visit of the page in WebKitGTK.
    WebKit,
}

impl Group {
    /// Returns the browser that the group needs.
    pub fn engine(self) -> Option<Engine> {
        match self {
            Group::Lint | Group::Native | Group::Simulation | Group::Spec | Group::Endurance | Group::Containers => {
                None
            }
            Group::Package | Group::Install | Group::Wasm | Group::Browser => Some(Engine::Chromium),
            Group::Firefox => Some(Engine::Firefox),
            Group::WebKit => Some(Engine::WebKit),
        }
    }
}

/// The longest time for the tests in a Worker. The default of wasm-bindgen is 20 s, which is too short on a busy machine.
const WORKER_TESTS_SECONDS_MAX: &str = "300";

/// The tests that run in Firefox: about storage, Workers, messages, canvas, service worker, clocks and focus.
const IN_FIREFOX: &[&str] = &[
    "rollback::a_tab_that_closes_in_the_middle_leaves_one_epoch_or_the_other",
    "rollback::two_pushes_at_once_after_going_back_are_two",
    "causes::a_leader_that_crashes_before_the_recorder_runs_is_recorded",
    "causes::no_effect_stands_before_its_cause",
    "delivery::a_new_build_is_stored_without_a_new_service_worker",
    "delivery::an_open_page_goes_on_with_its_own_build_after_a_deploy",
    "delivery::what_is_not_the_site_is_not_taken_for_it",
    "delivery::without_a_service_worker_a_deploy_is_told_and_the_cluster_goes_on",
    "elections::hidden_tab",
    "elections::kill_leaders",
    "engines::a_visit",
    "engines::the_timeline_is_painted_at_any_size",
    "engines::who_asks_a_hidden_page_is_answered",
    "keys::a_key_is_what_it_types_and_acts_once",
    "keys::a_tooltips_key_works_where_the_tooltip_is",
    "keys::digits_crash_nobody_from_elsewhere",
    "keys::enter_and_escape_that_end_a_composition_are_the_input_methods",
    "learning::a_lesson_by_keyboard_alone",
    "learning::a_lesson_and_a_panel_work_in_a_frame_of_another_site",
    "lifecycle::a_cluster_that_another_tab_has_taken_meanwhile_is_named",
    "lifecycle::clients_and_load_of_a_hidden_page_go_on",
    "lifecycle::nodes_do_not_stop_when_the_page_comes_to_itself",
    "lifecycle::the_page_before_in_the_same_tab_gives_its_cluster_up",
    "lifecycle::who_goes_away_and_comes_back_has_their_cluster_again",
    "losses::a_cluster_with_two_wiped_disks_of_three_waits_until_a_person_recovers_it",
    "own_raft::a_student_pastes_a_red_test_marks_a_line_and_sees_our_run_beside_it",
    "promises::when_the_recorder_stops_who_asked_it_and_who_asks_is_told",
    "policy::nothing_that_the_page_does_is_against_its_policy",
    "site::a_sub_path_and_then_no_network",
    "site::a_worker_that_dies_by_itself_is_shown_and_restarts",
    "site::two_tabs_have_a_cluster_each",
    "site::without_private_files_the_logs_are_in_memory_and_the_page_says_so",
    "slow_motion::a_first_visit_by_keyboard",
    "slow_motion::a_first_visit_by_mouse",
    "slow_motion::a_first_visit_by_touch",
    "slow_motion::push_creates_a_queue_again_when_all_disks_were_wiped",
    "storage::a_damaged_log_is_refused_with_the_place_and_can_be_wiped",
    "storage::a_flush_that_fails_stops_one_node_until_it_is_restarted",
    "storage::over_plain_http_logs_are_in_memory_and_one_crash_loses_nothing",
    "storage::reload",
    "storage::restart_all",
    "tabs::a_cluster_that_is_given_up_late_is_waited_for",
    "tabs::tabs_that_are_loaded_again_under_load_come_back_to_their_own_clusters",
    "time::a_link_opens_on_the_same_instant_elsewhere",
    "time::the_timeline_is_a_slider",
    "translated::a_translated_page_goes_on_telling_what_is",
    "typed_logs::typed_logs_are_judged_changed_and_sent_as_a_link",
    "typing::a_number_is_typed_digit_by_digit_while_time_runs",
    "why::a_commit_is_explained_back_to_the_crash_and_each_cause_can_be_visited",
];

/// The tests that run in WebKitGTK.
const IN_WEBKIT: &[&str] = &["engines::a_visit"];

/// Many native tests wait for processes, so two tests on two processors would leave one of them idle.
const NATIVE_TEST_THREADS: &str = "--test-threads=4";
/// Two tests with a browser each, one that mostly waits, and one that already waits for its turn.
const PAGE_TEST_THREADS: &str = "--test-threads=4";

/// Names the program `ftq` for tests of the page with server processes.
pub(crate) const FTQ_VARIABLE: &str = "FTQUEUE_FTQ";

/// Names an installed `ftq`.
const INSTALLED_VARIABLE: &str = "FTQUEUE_INSTALLED";

/// Names the folder of the built site.
const SITE_VARIABLE: &str = "FTQUEUE_SITE";

/// The image that is tested, and the variable that names it.
const TESTED_IMAGE: &str = "ftqueue-tested";
const IMAGE_VARIABLE: &str = "FTQUEUE_IMAGE";

/// Names the folder of the Python packages for native tests.
const PYTHON_VARIABLE: &str = "FTQUEUE_PYTHON";

/// Names the script axe-core, which checks the accessibility of the page.
const AXE_VARIABLE: &str = "FTQUEUE_AXE";
/// Names the file for the screenshot of the workbench in `docs/learn/workbench.md`.
const SCREENSHOT_VARIABLE: &str = "FTQUEUE_SCREENSHOT";
const DOCS_SCREENSHOT: &str = "docs/learn/workbench.png";

/// Runs these groups and returns the results of their stages. Later groups run even if an earlier one fails.
pub fn run_groups(workspace: &Workspace, groups: &[Group]) -> Stages {
    let wants = |group: Group| groups.contains(&group);
    let workspace = &Workspace {
        lints: wants(Group::Lint),
        unified: true,
        ..workspace.clone()
    };
    let wants_engine = |engine: Engine| groups.iter().any(|group| group.engine() == Some(engine));
    let engine = |engine: Engine| move || provided(engine.ensure(workspace));
    let chromium = LazyLock::new(engine(Engine::Chromium));
    let wasm_tools = LazyLock::new(|| provided(tools::ensure_wasm_tools(workspace)));
    let firefox = LazyLock::new(engine(Engine::Firefox));
    let webkit = LazyLock::new(engine(Engine::WebKit));
    let python = LazyLock::new(|| {
        packages::add_etcd_and_go();
        tools::python_packages(workspace)
    });
    std::thread::scope(|scope| {
        // Missing tools are installed while the first stages compile, in the order in which they are needed.
        scope.spawn(|| {
            if wants(Group::Native) {
                LazyLock::force(&python);
            }
            if wants_engine(Engine::Chromium) {
                LazyLock::force(&chromium);
            }
            if wants(Group::Package) {
                // The stage reports it if this fails.
                let _ = packages::ensure("lintian");
            }
            if wants(Group::Wasm) {
                LazyLock::force(&wasm_tools);
            }
            if wants_engine(Engine::Firefox) {
                LazyLock::force(&firefox);
            }
            if wants_engine(Engine::WebKit) {
                LazyLock::force(&webkit);
            }
        });
        let beside = Cell::new(None);
        let mut stages = StageList::default();
        if wants(Group::Lint) {
            lint(workspace, &mut stages);
        }
        if wants(Group::Native) {
            stages.add("native tests", |tally| {
                // The next stages often wait for processes, or compile on one processor. The simulation uses the rest.
                if wants(Group::Simulation) {
                    let program = compiled_ftq(workspace);
                    beside.set(Some(
                        scope.spawn(move || simulation::run_in_background(workspace, &program?)),
                    ));
                }
                native_tests(workspace, python.as_deref(), tally)
            });
        }
        // This comes after the native tests, which fail far more often.
        if wants(Group::Lint) {
            lint_comments(workspace, &mut stages);
        }
        if wants(Group::Endurance) {
            stages.add("servers under faults", |_| endurance::servers(workspace, 1, None));
        }
        if [
            Group::Browser,
            Group::Firefox,
            Group::WebKit,
            Group::Containers,
            Group::Package,
        ]
        .into_iter()
        .any(wants)
        {
            stages.add("site and its weight", |_| weigh_site(workspace));
        }
        if wants(Group::Containers) {
            stages.add("containers", |tally| container_tests(workspace, tally));
        }
        if wants(Group::Package) {
            stages.add("archive in an empty home", |tally| {
                let site = layout::folder(workspace, Audience::Visitors);
                let packages = package::make(workspace, Program::Tests, &site)?;
                let installed = workspace.target.join("installed");
                package::check(&packages, &installed)?;
                installed_tests(workspace, &installed, &folders(&chromium)?, tally)
            });
        }
        if wants(Group::Install) {
            stages.add("cargo install in an empty home", |tally| {
                let installed = workspace.target.join("installed");
                package::install(workspace, &installed)?;
                installed_tests(workspace, &installed, &folders(&chromium)?, tally)
            });
        }
        if wants(Group::Wasm) {
            stages.add("tests in a Worker", |tally| {
                folders(&chromium)?;
                worker_tests(workspace, &folders(&wasm_tools)?, tally)
            });
        }
        if wants(Group::Simulation) {
            stages.add("simulation", |_| match beside.take() {
                Some(beside) => {
                    let outcome = beside.join().unwrap_or_else(|panic| resume_unwind(panic));
                    simulation::print_log(workspace);
                    outcome
                }
                None => simulation::run_in_foreground(workspace, &compiled_ftq(workspace)?),
            });
        }
        if wants(Group::Spec) {
            stages.add("specification", |_| {
                spec::check(workspace, &Tlc::new(workspace, None)?, Extent::Quick)
            });
        }
        if wants(Group::Browser) {
            // This is the longest stage: over 200 tests open the page, most of them with five nodes, and keep both processors busy.
            stages.add("page in Chromium", |tally| {
                page_tests(workspace, Engine::Chromium, &folders(&chromium)?, &[], tally)
            });
        }
        if wants(Group::Firefox) {
            stages.add("page in Firefox", |tally| {
                page_tests(workspace, Engine::Firefox, &folders(&firefox)?, IN_FIREFOX, tally)
            });
        }
        if wants(Group::WebKit) {
            stages.add("page in WebKitGTK", |tally| {
                page_tests(workspace, Engine::WebKit, &folders(&webkit)?, IN_WEBKIT, tally)
            });
        }
        stages.run()
    })
}

/// The folders of installed tools, to put in front of the PATH, or the reason why a tool is missing.
type Provided = Result<Vec<PathBuf>, String>;

fn provided(outcome: Result<Vec<PathBuf>>) -> Provided {
    outcome.map_err(|error| format!("{error:#}"))
}

/// Returns the folders of the tools.
fn folders(provided: &Provided) -> Result<Vec<PathBuf>> {
    provided.clone().map_err(anyhow::Error::msg)
}

/// Copies the latest screenshot of the tests to the place where `docs/learn/workbench.md` shows it.
pub fn keep_screenshot(workspace: &Workspace) -> Result<()> {
    let picture = screenshot(workspace);
    let shown = workspace.root.join(DOCS_SCREENSHOT);
    std::fs::create_dir_all(shown.parent().unwrap_or(&workspace.root))?;
    std::fs::copy(&picture, &shown).with_context(|| format!("{} was not made by the tests", picture.display()))?;
    println!("{DOCS_SCREENSHOT} is the tests' latest picture");
    Ok(())
}

fn lint<'a>(workspace: &'a Workspace, stages: &mut StageList<'a>) {
    stages.add("formatting", |_| {
        run(
            &mut workspace.cargo(&["fmt", "--all", "--check"]),
            "`cargo fmt --check` (run `cargo fmt --all`)",
        )
    });
    stages.add("workflows", |_| {
        let Some(actionlint) = tools::actionlint(workspace) else {
            println!("skipping the check of the workflows; to run it, install actionlint or micromamba");
            return Ok(());
        };
        // Without names, actionlint would look for the folder `.git`, which a copy of the sources lacks.
        let folder = workspace.root.join(".github").join("workflows");
        let workflows = site::files::list(&folder)?;
        run(
            Command::new(actionlint).args(workflows).current_dir(folder),
            "actionlint",
        )
    });
    stages.add("clippy", |_| {
        // This takes eight to twelve minutes, because it compiles all programs and tests, with 430 crates. Later stages use the result.
        for what in [&NATIVE_PACKAGES[..], &["--package", BROWSER_TESTS]] {
            let arguments = [&["test", "--no-run"], what].concat();
            run(&mut workspace.cargo_linted(&arguments), "clippy")?;
        }
        Ok(())
    });
}

fn lint_comments<'a>(workspace: &'a Workspace, stages: &mut StageList<'a>) {
    stages.add("rustdoc", |_| {
        let mut doc = workspace.cargo(&["doc", "--workspace", "--no-deps"]);
        run(doc.env("RUSTDOCFLAGS", "--deny warnings"), "rustdoc")
    });
    stages.add("raft-core as a package", |_| {
        let mut package = workspace.cargo(&["package", "--package", "raft-core", "--allow-dirty"]);
        // Cargo's folder `package` is also that of `cargo xtask package`.
        package.arg("--target-dir").arg(workspace.target.join("library"));
        run(&mut package, "cargo package")
    });
}

fn native_tests(workspace: &Workspace, python: Option<&Path>, tally: &mut Tally) -> Result<()> {
    // The examples in comments run in another harness, which prints no times.
    for (which, has_times) in [("--tests", true), ("--doc", false)] {
        let arguments = [&["test", "--no-fail-fast", which], &NATIVE_PACKAGES[..]].concat();
        let mut command = workspace.cargo_linted(&arguments);
        command.envs(python.map(|folder| (PYTHON_VARIABLE, folder)));
        if has_times {
            with_times(&mut command, &[NATIVE_TEST_THREADS]);
        }
        run_tests(&mut command, "cargo test", tally)?;
    }
    Ok(())
}

/// Builds the image and tests its containers.
fn container_tests(workspace: &Workspace, tally: &mut Tally) -> Result<()> {
    let site = layout::folder(workspace, Audience::Visitors);
    image::make(workspace, Program::Tests, &site, TESTED_IMAGE)?;
    let arguments = [
        &["test", "--test", "all"],
        &NATIVE_PACKAGES[..],
        &["--", "containers::"],
    ]
    .concat();
    let mut command = workspace.cargo_linted(&arguments);
    command.env(IMAGE_VARIABLE, TESTED_IMAGE);
    run_tests(&mut command, "the tests of containers", tally)
}

/// Starts an installed `ftq`, and checks its page.
fn installed_tests(workspace: &Workspace, installed: &Path, folders: &[PathBuf], tally: &mut Tally) -> Result<()> {
    let mut command = workspace.cargo_linted(&["test", "--package", BROWSER_TESTS, "--test", "page"]);
    with_times(
        &mut command,
        &["--ignored", "--exact", "installed::an_installed_program_shows_a_leader"],
    );
    command
        .env(INSTALLED_VARIABLE, installed.join("bin").join("ftq"))
        .env("PATH", tools::path_with(folders)?);
    run_tests(&mut command, "the test of the installed program", tally)
}

fn weigh_site(workspace: &Workspace) -> Result<()> {
    let site = site::make(workspace, Profile::Release, Audience::Visitors)?;
    run(
        release_tool(workspace)?.arg("check-budgets").arg(site),
        "weighing the site",
    )
}

fn worker_tests(workspace: &Workspace, tools: &[PathBuf], tally: &mut Tally) -> Result<()> {
    run_tests(&mut wasm_pack_test(workspace, tools, &[])?, "wasm-pack test", tally)
}

/// Returns the command for the tests in a Worker.
pub(crate) fn wasm_pack_test(workspace: &Workspace, tools: &[PathBuf], options: &[&str]) -> Result<Command> {
    let path = tools::path_with(tools)?;
    // Some systems look up a program in the PATH of this process, and not in the PATH that the command sets.
    let program = tools
        .iter()
        .map(|folder| folder.join("wasm-pack"))
        .find(|program| program.is_file())
        .unwrap_or_else(|| "wasm-pack".into());
    let mut command = Command::new(program);
    command
        .args(["test", "--headless", "--chrome", "--mode", "no-install"])
        .args(options)
        .arg(Path::new("crates").join("worker"));
    // wasm-pack calls cargo, which must use the same compiler as the other stages.
    let cargo = workspace.cargo_linted(&[]);
    let compiler = cargo.get_envs().filter_map(|(name, value)| Some((name, value?)));
    command
        .current_dir(&workspace.root)
        .env_remove(COMPILER)
        .envs(compiler)
        .env("PATH", path)
        .env("WASM_BINDGEN_TEST_TIMEOUT", WORKER_TESTS_SECONDS_MAX);
    Ok(command)
}

/// Runs the tests of the page with these names in a browser. Without names, it runs all.
fn page_tests(
    workspace: &Workspace,
    engine: Engine,
    folders: &[PathBuf],
    names: &[&str],
    tally: &mut Tally,
) -> Result<()> {
    let site = layout::folder(workspace, Audience::Visitors);
    if !site.join("index.html").is_file() {
        bail!("the site is missing: the stage that builds it has failed");
    }
    let mut command = workspace.cargo_linted(&["test", "--package", BROWSER_TESTS, "--no-fail-fast"]);
    if names.is_empty() {
        // Without the examples in comments: their harness does not know the options for times.
        command.arg("--tests");
        with_times(&mut command, &[PAGE_TEST_THREADS]);
    } else {
        command.args(["--test", "page"]);
        with_times(&mut command, &[&[PAGE_TEST_THREADS, "--exact"], names].concat());
    }
    command
        .env(SITE_VARIABLE, site)
        .env(ENGINE_VARIABLE, engine.name())
        // Some tests open the page for server processes.
        .env(FTQ_VARIABLE, compiled_ftq(workspace)?)
        .env("PATH", tools::path_with(folders)?);
    if engine == Engine::Chromium {
        command.env(SCREENSHOT_VARIABLE, screenshot(workspace));
        command.envs(tools::axe(workspace).map(|script| (AXE_VARIABLE, script)));
    }
    run_tests(&mut command, "the tests of the page", tally)?;
    if !names.is_empty() && tally.passed != names.len() {
        bail!(
            "{} tests were selected, but {} ran: a name in the list has no test",
            names.len(),
            tally.passed
        );
    }
    Ok(())
}

/// Returns the program `ftq` of the native tests, so nothing is compiled again. It simulates as fast as a release, and also checks for overflows.
pub(crate) fn compiled_ftq(workspace: &Workspace) -> Result<PathBuf> {
    workspace.program("ftq", "ftq")
}

fn screenshot(workspace: &Workspace) -> PathBuf {
    workspace.target.join("site").join("screenshot.png")
}
