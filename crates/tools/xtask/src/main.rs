//! The command line of `cargo xtask`, which builds, serves, tests and packages FTQueue.
//!
//! Nothing wraps long lines of help. So the first line of a command or flag is short, and `verbatim_doc_comment` keeps
//! the line breaks of further paragraphs, which only `--help` prints.

use std::env;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Instant;

use anyhow::{Result, bail, ensure};
use clap::{Args, Parser, Subcommand, ValueEnum as _};
use site::compile::{GlueProgram, LATER_FILES, Profile, release_tool};
use site::layout::{self, Audience};
use site::workspace::{Programs, Workspace};
use xtask::bench::{self, Endurance};
use xtask::browser;
use xtask::changes;
use xtask::checks;
use xtask::endurance;
use xtask::engines::Engine;
use xtask::fixtures;
use xtask::fuzz_and_mutants;
use xtask::group::{self, Group};
use xtask::image;
use xtask::package;
use xtask::page_tests;
use xtask::performance::{self, Part};
use xtask::progress;
use xtask::server::{Hosted, SiteServer};
use xtask::spec::{self, Extent, Tlc};
use xtask::speed;
use xtask::static_program::{self, Program};
use xtask::trunk;

/// Builds, serves, tests and packages FTQueue
///
/// You only need Rust. If a command needs another tool, it installs the tool or tells you how.
#[derive(Parser)]
#[command(
    name = "cargo xtask",
    bin_name = "cargo xtask",
    verbatim_doc_comment,
    after_help = EXAMPLES
)]
struct Arguments {
    #[command(subcommand)]
    task: Task,
}

const EXAMPLES: &str = "Examples:
  cargo xtask serve               builds the page and opens it
  cargo xtask test                runs the tests that need only Rust and Chromium
  cargo xtask ci                  adds the lints: everything that each change must pass
  cargo xtask test --since main   adds the deep groups that your changes affect
  cargo xtask dist --out site     writes a folder that any static host can serve";

#[derive(Subcommand)]
enum Task {
    /// Builds the page and serves it on 127.0.0.1
    Serve(Serve),
    /// Writes the site for a static host
    ///
    /// The site works under any path of any host, and offline after the first visit. It sends no
    /// request to other hosts. The command prints the size of each file, and fails if the site
    /// exceeds its size budget.
    #[command(verbatim_doc_comment)]
    Dist(Dist),
    /// Makes the container image for deploy/compose.yaml
    ///
    /// The image contains only the page, a static `ftq` and their licences. Docker builds it without a registry.
    #[command(verbatim_doc_comment)]
    Image(Image),
    /// Makes an archive and a Debian package with a static `ftq`, a zip file of the site, and the site as one HTML file
    Package,
    /// Builds the page without serving it, for `trunk serve` or another server
    Build(Build),
    /// Runs the tests that need only Rust and Chromium; with --since or --all, deep groups too
    ///
    /// Without options, this runs the groups `native`, `wasm` and `journeys`, and shares its build
    /// with `cargo test`. It installs Chromium on Debian if you are root, and otherwise tells you how.
    /// It builds wasm-pack and its test runner if they are missing. CI adds the group `lint`.
    ///
    /// All other groups are deep: they take long, or need more tools. As root on Debian, the command
    /// installs two more browsers, Java, Go, etcd and other tools for them. --since and --all skip a
    /// group that this machine cannot run, and say what is missing.
    ///
    /// Each stage begins with its number and the stages that remain. The output ends with the result
    /// of each stage, and the groups that were left out.
    #[command(verbatim_doc_comment)]
    Test(Test),
    /// Searches for input that makes a decoder panic, guided by code coverage
    ///
    /// An input also fails if its value changes when it is written and read again. It then goes to
    /// fuzz/artifacts. libFuzzer starts from the inputs in fuzz/corpus, which the native tests repeat,
    /// and adds those that reach new code. It needs a C++ compiler. The command builds cargo-fuzz if it
    /// is missing.
    #[command(verbatim_doc_comment)]
    Fuzz(Fuzz),
    /// Checks the TLA+ specification, and holds runs of the real code against it
    ///
    /// TLC visits every state of a small model of spec/Raft.tla. It then accepts or rejects runs step
    /// by step: simulated ones under all faults, some of Workers and of processes, and runs without a
    /// rule, which it must reject. A rejection names the instant, the node and the action.
    ///
    /// TLC needs Java. Without --tlc, pip installs a copy of 2020 that is pinned by its hash.
    #[command(verbatim_doc_comment)]
    Spec(Spec),
    /// Checks the readers against a folder of real logs and histories of other Rafts
    ///
    /// Each file must be recognised. The runs that crates/own-raft/readers/tests/all/folder.rs lists must also
    /// have their known leaders and verdicts.
    #[command(verbatim_doc_comment)]
    Foreign {
        /// The folder
        #[arg(value_name = "DIR")]
        folder: PathBuf,
    },
    /// Writes the kept runs again, after a change to the core, the simulator or a format
    ///
    /// Tests open the saved runs in tests/kept, and the fuzzer starts from the inputs in fuzz/corpus.
    /// This command creates both from scenarios and seeds.
    #[command(verbatim_doc_comment)]
    KeptRuns,
    /// Lists small changes to ftqueue-raft and ftqueue that no test notices; takes hours
    ///
    /// cargo-mutants changes the code in one place at a time, and runs the tests of that crate. The
    /// command builds cargo-mutants if it is missing.
    ///
    /// Each change in target/mutants.out needs a test, or a reason in tests/harmless-mutants.txt.
    /// `-- --shard 0/8` runs the first eighth; copy that folder before the next shard.
    #[command(verbatim_doc_comment)]
    Mutants(Mutants),
    /// Runs the benchmarks, and writes their figures into docs/reference/performance.md and the README
    ///
    /// It measures the core, servers, the simulator and the page, one after the other. This takes
    /// about half an hour after the builds, and needs an idle machine, etcd and Chromium. The result
    /// of each part is kept in docs/reference/performance, and a test holds the tables against it.
    #[command(verbatim_doc_comment)]
    Performance {
        /// Measures only this part; can be given more than once
        #[arg(long, value_enum, value_name = "PART")]
        only: Vec<Part>,
        /// Measures nothing, and writes the tables from the kept results
        #[arg(long, conflicts_with = "only")]
        no_run: bool,
    },
    /// Measures the simulator, next to an earlier commit and in a browser
    Speed,
    /// Measures the page in a browser: a push, the first leader, the timeline, the recorder
    Bench,
    /// Takes pictures of the page in each mode, theme and size, into target/pictures
    Pictures,
    /// Films a push, a crash and a changed line, as the moving picture of the README; needs FFmpeg
    Film,
    /// Runs a cluster under load and faults for long, in a browser or as server processes
    ///
    /// Clients submit 100 operations a second to five nodes. The command fails if an acknowledged
    /// write is lost or appears twice, or if a guarantee is violated. It also prints how much memory
    /// the browser uses.
    ///
    /// With --hidden, clients submit 20 operations a second, and the command only checks guarantees.
    ///
    /// With --servers, five processes get 500 operations a second for an hour, with kills, full
    /// disks, moved clocks, readers of the database, renewed certificates, backups and a restore.
    /// This needs root on Linux. From 30 minutes on, speed, memory and availability are judged, too.
    #[command(verbatim_doc_comment)]
    Endure(Endure),
    /// Runs everything that a change must pass: `cargo xtask test` and the lints
    Ci,
}

#[derive(Args)]
#[command(
    after_help = "After a change to the sources, press Ctrl-C and run the command again. It compiles only what has changed."
)]
struct Serve {
    /// The port; if it is in use, the next free one
    #[arg(long, default_value_t = 8080)]
    port: u16,
    /// Opens a browser, even if there seems to be no desktop
    #[arg(long, overrides_with = "no_open")]
    open: bool,
    /// Opens no browser
    #[arg(long)]
    no_open: bool,
    /// Builds the page as visitors get it: smaller and faster, but slower to compile
    #[arg(long)]
    release: bool,
    /// Serves this folder as it is, and builds nothing
    #[arg(long, value_name = "FOLDER", conflicts_with = "release")]
    dir: Option<PathBuf>,
}

#[derive(Args)]
#[command(after_help = "Examples:
  cargo xtask spec               the quick form, as in the tests
  cargo xtask spec failure.ftq   names the first step of this run that Raft does not allow")]
struct Spec {
    /// Checks only these saved runs
    #[arg(value_name = "RUN")]
    runs: Vec<PathBuf>,
    /// Checks all models, many runs and all rules
    #[arg(long, conflicts_with = "runs")]
    long: bool,
    /// The file tla2tools.jar, which contains TLC
    #[arg(long, value_name = "JAR")]
    tlc: Option<PathBuf>,
}

#[derive(Args)]
struct Dist {
    /// The folder to write; an older site in it is replaced
    #[arg(long, default_value = "dist")]
    out: PathBuf,
    /// The address at which the site will be, such as <https://example.org/ftqueue/>; links to it then have a preview picture
    #[arg(long, value_name = "URL")]
    address: Option<String>,
    /// Succeeds even if the site exceeds its size budget
    #[arg(long)]
    ignore_budget: bool,
}

#[derive(Args)]
#[command(after_help = "To start the containers:\n  docker-compose --file deploy/compose.yaml up")]
struct Image {
    /// The name of the image; deploy/compose.yaml expects the default
    #[arg(long, default_value = image::NAME)]
    name: String,
    /// Compiles `ftq` as for tests: in a third of the time, but slower and without `ftq evaluate`
    #[arg(long)]
    quick: bool,
}

#[derive(Args)]
struct Build {
    /// The folder to write [default: Trunk's staging folder, or target/site/serve]
    #[arg(long)]
    out: Option<PathBuf>,
    /// Builds the page as visitors get it: smaller and faster, but slower to compile
    #[arg(long)]
    release: bool,
}

#[derive(Args, Default)]
#[command(after_help = "Examples:
  cargo xtask test --since main --list   names the groups that your changes affect, and why
  cargo xtask test --only sweeps         runs the native tests with all seeds

To run one test, and to run it with all seeds or although it is ignored:
  cargo test NAME
  FTQUEUE_DEEP=1 cargo test NAME -- --include-ignored

To run one test of the page:
  cargo xtask dist
  FTQUEUE_SITE=$PWD/dist cargo test --test page NAME")]
struct Test {
    /// Runs every group; takes hours on two processors
    #[arg(long, conflicts_with = "only")]
    all: bool,
    /// Runs the groups of CI, and the deep groups that the changes since this commit affect
    #[arg(long, value_name = "COMMIT", conflicts_with_all = ["all", "only"])]
    since: Option<String>,
    /// Prints the chosen groups, and runs nothing
    #[arg(long)]
    list: bool,
    /// Runs only this group; can be given more than once
    #[arg(long, value_enum, value_name = "GROUP")]
    only: Vec<Group>,
    /// Replaces the pictures in docs/learn/pictures with those that the tests of the page take
    #[arg(long)]
    keep_screenshot: bool,
}

#[derive(Args)]
struct Fuzz {
    /// Fuzzes only this target; can be given more than once
    #[arg(long, value_parser = fuzz_and_mutants::FUZZ_TARGETS)]
    target: Vec<String>,
    /// The time for each target, in seconds
    #[arg(long, default_value_t = 60)]
    seconds: u32,
}

#[derive(Args)]
struct Mutants {
    /// Further options for cargo-mutants, as in `cargo xtask mutants -- --shard 1/8`
    #[arg(last = true)]
    options: Vec<String>,
}

#[derive(Args)]
#[command(after_help = "Examples:
  cargo xtask endure                                 1000 crashes in Chromium
  cargo xtask endure --engine firefox --kills 200    200 crashes in Firefox
  cargo xtask endure --minutes 60                    an hour without crashes
  cargo xtask endure --minutes 15 --hidden           15 minutes in a hidden page
  cargo xtask endure --servers                       an hour of server processes under faults")]
struct Endure {
    /// Runs server processes instead of a browser, by default for 60 minutes
    #[arg(long, conflicts_with_all = ["kills", "hidden", "engine", "dir"])]
    servers: bool,
    /// The seed for the faults of --servers [default: a new one]
    #[arg(long, requires = "servers")]
    seed: Option<u64>,
    /// The number of Workers to kill, at most two at once
    #[arg(long, default_value_t = 1_000)]
    kills: u32,
    /// Runs for this many minutes, and kills no Worker
    #[arg(long, conflicts_with = "kills")]
    minutes: Option<u32>,
    /// Hides the page, so that the browser gives it less processor time
    #[arg(long, requires = "minutes")]
    hidden: bool,
    /// The browser
    #[arg(long, default_value = "chromium", value_parser = ["chromium", "firefox", "webkit"])]
    engine: String,
    /// Uses the site that `cargo xtask dist` wrote to this folder, and builds none
    #[arg(long, value_name = "FOLDER")]
    dir: Option<PathBuf>,
}

fn main() -> ExitCode {
    let outcome = run_task(Arguments::parse().task);
    os::wait_if_ending();
    outcome.unwrap_or_else(|error| {
        eprintln!("error: {error:#}");
        ExitCode::FAILURE
    })
}

fn run_task(task: Task) -> Result<ExitCode> {
    // Cargo does not pass a signal on, so its compilers would outlive this program.
    os::end_descendants_on_signal()?;
    match task {
        Task::Serve(task) => serve(&task),
        Task::Dist(task) => dist(&task),
        Task::Image(task) => make_image(&task),
        Task::Package => make_packages(),
        Task::Build(task) => build(&task),
        Task::Test(task) => test(&task),
        Task::Fuzz(task) => fuzz(&task),
        Task::Spec(task) => check_spec(&task),
        Task::Foreign { folder } => xtask::foreign::check(&Workspace::find()?, &folder).map(|()| ExitCode::SUCCESS),
        Task::KeptRuns => kept_runs(),
        Task::Mutants(task) => {
            fuzz_and_mutants::mutants(&Workspace::find()?, &task.options).map(|()| ExitCode::SUCCESS)
        }
        Task::Performance { only, no_run } => {
            let parts = if only.is_empty() && !no_run { Part::value_variants() } else { &only };
            performance::measure(&Workspace::find()?, parts).map(|()| ExitCode::SUCCESS)
        }
        Task::Speed => speed::speed(&Workspace::find()?).map(|()| ExitCode::SUCCESS),
        Task::Bench => bench::bench(&Workspace::find()?).map(|()| ExitCode::SUCCESS),
        Task::Pictures => bench::pictures(&Workspace::find()?).map(|()| ExitCode::SUCCESS),
        Task::Film => bench::film(&Workspace::find()?).map(|()| ExitCode::SUCCESS),
        Task::Endure(task) => endure(&task),
        Task::Ci => test(&Test { only: group::CI.to_vec(), ..Test::default() }),
    }
}

fn serve(task: &Serve) -> Result<ExitCode> {
    let server = SiteServer::start(task.port)?;
    let address = format!("http://127.0.0.1:{}/", server.port());
    if server.port() != task.port && task.port != 0 {
        eprintln!("port {} is in use: the page will be at {address}", task.port);
    }
    let show = |site: Hosted| {
        server.serve(site);
        println!("{address}");
        if task.open || (!task.no_open && os::has_desktop()) {
            browser::open(&address);
        }
    };
    let started = Instant::now();
    let seconds = || started.elapsed().as_secs_f64();
    if let Some(folder) = &task.dir {
        if !folder.join("index.html").is_file() {
            bail!("{} contains no index.html; `cargo xtask dist` writes a folder with a site", folder.display());
        }
        show(Hosted::at_root(folder.clone()));
    } else if task.release {
        let site = site::make(&Workspace::find()?, Profile::Release, Audience::Developer)?;
        eprintln!("built in {:.1} s", seconds());
        show(Hosted::at_root(site));
    } else {
        let workspace = Workspace::find()?;
        site::make_page_first(&workspace, |site| {
            eprintln!("the page runs after {:.1} s; its timeline follows when the recorder is compiled", seconds());
            show(Hosted { unfinished: &LATER_FILES, ..Hosted::at_root(site.to_owned()) });
        })?;
        server.finish();
        site::saved::add_file(&workspace, &layout::folder(&workspace, Audience::Developer))?;
        eprintln!("built in {:.1} s; the page is at {address}", seconds());
    }
    eprintln!("press Ctrl-C to stop the server");
    server.run_forever()
}

fn dist(task: &Dist) -> Result<ExitCode> {
    let workspace = Workspace::find()?;
    let site = site::make(&workspace, Profile::Release, Audience::Visitors)?;
    layout::publish(&site, &task.out)?;
    if let Some(address) = &task.address {
        let picture = workspace.root.join("docs/learn/pictures").join(layout::PREVIEW);
        layout::add_preview(&task.out, address, &picture)?;
    }
    let is_within_budget = release_tool(&workspace)?.arg("weigh").arg(&task.out).status()?.success();
    println!("the site is in {}, and all of it in one file: {}", task.out.display(), site::saved::FILE);
    Ok(if is_within_budget || task.ignore_budget { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn make_packages() -> Result<ExitCode> {
    if let Some(remedy) = static_program::to_install() {
        bail!("this machine cannot compile a static `ftq`: {remedy}");
    }
    let workspace = Workspace::find()?;
    let site = site::make(&workspace, Profile::Release, Audience::Visitors)?;
    let program = static_program::compile(&workspace, Program::Release, &site)?;
    let packages = package::make(&workspace, &program, &site)?;
    for package in [packages.archive, packages.debian, packages.site, packages.page] {
        println!("{}", package.display());
    }
    eprintln!("to install the archive: mkdir -p ~/.local && tar -xf FILE --strip-components=1 -C ~/.local");
    eprintln!("to install the Debian package: sudo apt install ./FILE");
    eprintln!("then run: ftq open");
    Ok(ExitCode::SUCCESS)
}

fn make_image(task: &Image) -> Result<ExitCode> {
    if let Some(remedy) = image::to_install() {
        bail!("this machine cannot make the image: {remedy}");
    }
    let workspace = Workspace::find()?;
    let site = site::make(&workspace, Profile::Release, Audience::Visitors)?;
    let program = if task.quick { Program::Tests } else { Program::Release };
    let program = static_program::compile(&workspace, program, &site)?;
    image::make(&workspace, &program, &site, &task.name)?;
    println!("made the image {}", task.name);
    Ok(ExitCode::SUCCESS)
}

fn build(task: &Build) -> Result<ExitCode> {
    let workspace = Workspace::find()?;
    let is_trunks_release = env::var_os("TRUNK_PROFILE").is_some_and(|profile| profile == "release");
    let profile = profile(task.release || is_trunks_release);
    let build_in =
        |out: &Path| site::make_in(&workspace, profile, Audience::Developer, &GlueProgram::new(&workspace), out);
    match (&task.out, env::var_os("TRUNK_STAGING_DIR").map(PathBuf::from)) {
        (Some(out), _) => build_in(out)?,
        (None, Some(staging)) => trunk::keep_reloading(&staging, || build_in(&staging))?,
        (None, None) => println!("the site is in {}", site::make(&workspace, profile, Audience::Developer)?.display()),
    }
    Ok(ExitCode::SUCCESS)
}

fn test(task: &Test) -> Result<ExitCode> {
    let workspace = Workspace::find()?;
    let mut groups = if let Some(commit) = &task.since {
        let due = changes::due_since(&workspace.root, commit)?;
        for (group, reason) in &due {
            println!("{:<10}  {reason}", group.name());
        }
        due.into_keys().collect()
    } else if task.all {
        group::all().to_vec()
    } else if task.only.is_empty() {
        group::DEFAULT.to_vec()
    } else {
        task.only.clone()
    };
    if task.list {
        if task.since.is_none() {
            groups.iter().for_each(|group| println!("{}", group.name()));
        }
        return Ok(ExitCode::SUCCESS);
    }
    ensure!(os::IS_UNIX, "on Windows, run `cargo test`; the other tests need WSL");
    if task.all || task.since.is_some() {
        groups = progress::watch("looking for tools", || group::possible(&workspace, &groups));
    }
    ensure!(
        !task.keep_screenshot || groups.contains(&Group::Browser),
        "the group `browser` takes the screenshot; add --only browser"
    );
    group::ensure_chromium(&groups)?;
    if os::IS_MACOS && groups.iter().any(|group| !group::CI.contains(group)) {
        println!("the deep groups are made for Linux; on macOS, some tests of server processes fail");
    }
    let stages = checks::run_groups(&workspace, &groups);
    println!("\n{stages}\n\n{}", group::left_out(&groups));
    if task.keep_screenshot {
        page_tests::keep_screenshot(&workspace)?;
    }
    Ok(if stages.all_passed() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn fuzz(task: &Fuzz) -> Result<ExitCode> {
    let only: Vec<&str> = task.target.iter().map(String::as_str).collect();
    let targets = if only.is_empty() { &fuzz_and_mutants::FUZZ_TARGETS } else { &only[..] };
    fuzz_and_mutants::fuzz(&Workspace::find()?, targets, task.seconds)?;
    Ok(ExitCode::SUCCESS)
}

fn check_spec(task: &Spec) -> Result<ExitCode> {
    let workspace = Workspace::find()?.with_programs(Programs::AsForTests);
    let tlc = Tlc::new(&workspace, task.tlc.as_deref())?;
    if task.runs.is_empty() {
        spec::check(&workspace, &tlc, if task.long { Extent::Long } else { Extent::Quick })?;
    } else {
        spec::check_runs(&workspace, &tlc, &task.runs)?;
    }
    Ok(ExitCode::SUCCESS)
}

fn endure(task: &Endure) -> Result<ExitCode> {
    if task.servers {
        let workspace = Workspace::find()?;
        if let Some(remedy) = endurance::to_prepare(&workspace) {
            bail!("this machine cannot run the test: {remedy}");
        }
        endurance::servers(&workspace, task.minutes.unwrap_or(60), task.seed)?;
        return Ok(ExitCode::SUCCESS);
    }
    let endurance = match task.minutes {
        Some(minutes) if task.hidden => Endurance::Hidden(minutes),
        Some(minutes) => Endurance::Minutes(minutes),
        None => Endurance::Kills(task.kills),
    };
    bench::endure(&Workspace::find()?, Engine::named(&task.engine), endurance, task.dir.as_deref())?;
    Ok(ExitCode::SUCCESS)
}

fn kept_runs() -> Result<ExitCode> {
    let workspace = Workspace::find()?.with_programs(Programs::AsForTests);
    fixtures::make(&workspace)?;
    fuzz_and_mutants::write_corpus(&workspace)?;
    Ok(ExitCode::SUCCESS)
}

fn profile(release: bool) -> Profile {
    if release { Profile::Release } else { Profile::Serve }
}
