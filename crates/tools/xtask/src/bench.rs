//! Measures the page in a real browser, lets it run for long, and takes pictures of it.
//!
//! The browser opens the site as visitors get it. Ignored tests of the package `tests` drive it.

use std::path::Path;
use std::process::Command;

use anyhow::{Result, ensure};

use crate::engines::Engine;
use crate::page_tests::{self, FTQ_VARIABLE, SITE_VARIABLE};
use crate::{packages, speed, tools};
use site::compile::{Profile, release_tool};
use site::layout::Audience;
use site::workspace::{Workspace, run};

/// The variable that names a file to which measurements append their results, as lines of a key and a number.
pub const FIGURES_VARIABLE: &str = "FTQUEUE_FIGURES";

/// The strain on a cluster in `cargo xtask endure`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Endurance {
    /// The test kills this many Workers.
    Kills(u32),
    /// The cluster runs for this many minutes.
    Minutes(u32),
    /// The cluster runs for this many minutes in a hidden page, which gets less processor time from the browser.
    Hidden(u32),
}

/// Prints how long a push, the first election and the timeline take, and what the recorder costs. Uses the engine that
/// the environment names.
pub fn bench(workspace: &Workspace) -> Result<()> {
    let engine = Engine::of_environment();
    let site = site::make(workspace, Profile::Release, Audience::Visitors)?;
    let ftq = [(FTQ_VARIABLE, speed::compile_this_commit(workspace)?.display().to_string())];
    for tests in ["latency::", "bench::", "sizes::", "large_logs::", "edits::"] {
        measure(workspace, engine, &site, tests, &ftq)?;
    }
    Ok(())
}

/// Builds the site and appends the page's main figures to `file`: the first download, the first leader, the idle page,
/// slow motion, one push, many pushes in flight, and ten times the size. `ftq` runs the servers for that.
pub fn figures(workspace: &Workspace, ftq: &Path, file: &Path) -> Result<()> {
    let site = site::make(workspace, Profile::Release, Audience::Visitors)?;
    // The tests run in another folder.
    let file = std::path::absolute(file)?;
    let mut weigh = release_tool(workspace)?;
    weigh.arg("weigh").arg(&site).env(FIGURES_VARIABLE, &file);
    run(&mut weigh, "weighing the site")?;
    let variables = [(FIGURES_VARIABLE, &*file), (FTQ_VARIABLE, ftq)];
    let variables = variables.map(|(name, path)| (name, path.display().to_string()));
    for tests in [
        "bench::first_leader",
        "bench::one_file",
        "bench::links_to_episodes",
        "bench::idle",
        "bench::slow_motion",
        "latency::",
        "sizes::",
    ] {
        measure(workspace, Engine::Chromium, &site, tests, &variables)?;
    }
    Ok(())
}

/// Builds the site, and appends to `file` how much time and memory large logs need.
pub fn figures_of_large_logs(workspace: &Workspace, file: &Path) -> Result<()> {
    let site = site::make(workspace, Profile::Release, Audience::Visitors)?;
    let file = (FIGURES_VARIABLE, std::path::absolute(file)?.display().to_string());
    measure(workspace, Engine::Chromium, &site, "large_logs::", &[file])
}

/// Takes pictures of the page in each mode, theme and size, into the folder `pictures` of the target folder.
pub fn pictures(workspace: &Workspace) -> Result<()> {
    let site = site::make(workspace, Profile::Release, Audience::Visitors)?;
    let folder = workspace.target.join("pictures");
    let folder = ("FTQUEUE_PICTURES", folder.display().to_string());
    measure(workspace, Engine::Chromium, &site, "pictures::", &[folder])
}

/// Films a push, an election and a changed line in real runs, and writes the moving picture of the README.
pub fn film(workspace: &Workspace) -> Result<()> {
    const FILM: &str = "docs/film.gif";
    const BYTES_MAX: u64 = 1_000_000;
    /// Makes the frames smaller, and gives them one palette, so that each stores only what has changed.
    const FILTERS: &str =
        "scale=912:-1:flags=lanczos,split[a][b];[a]palettegen=max_colors=80[p];[b][p]paletteuse=dither=none";
    if tools::find("ffmpeg").is_none() {
        ensure!(packages::can_install(), "this needs ffmpeg on the PATH; on Debian: sudo apt install ffmpeg");
        packages::install(&["ffmpeg"])?;
    }
    let site = site::make(workspace, Profile::Release, Audience::Visitors)?;
    let frames = workspace.target.join("film");
    site::files::remove(&frames)?;
    let folder = ("FTQUEUE_PICTURES", frames.display().to_string());
    measure(workspace, Engine::Chromium, &site, "film::", &[folder])?;
    let made = frames.join("film.gif");
    let mut join = Command::new("ffmpeg");
    join.args(["-loglevel", "error", "-f", "concat", "-i", "frames.txt", "-filter_complex", FILTERS]);
    run(join.args(["-fps_mode", "vfr"]).arg(&made).current_dir(&frames), "joining the frames")?;
    let bytes = made.metadata()?.len();
    ensure!(bytes < BYTES_MAX, "{} has {bytes} bytes, too many for the README; run this again", made.display());
    site::files::copy(&made, &workspace.root.join(FILM))?;
    println!("{FILM} has {} kB", bytes / 1_000);
    Ok(())
}

/// Runs a cluster under load in a browser, and prints the result. Builds the site, unless `site` is the folder of a
/// built one.
pub fn endure(workspace: &Workspace, engine: Engine, endurance: Endurance, site: Option<&Path>) -> Result<()> {
    let site = match site {
        Some(folder) => folder.canonicalize()?,
        None => site::make(workspace, Profile::Release, Audience::Visitors)?,
    };
    match endurance {
        Endurance::Kills(kills) => {
            let kills = ("FTQUEUE_KILLS", kills.to_string());
            measure(workspace, engine, &site, page_tests::CRASHES, &[kills])
        }
        Endurance::Minutes(minutes) => {
            let minutes = ("FTQUEUE_MINUTES", minutes.to_string());
            measure(workspace, engine, &site, "endurance::minutes", &[minutes])
        }
        Endurance::Hidden(minutes) => {
            let minutes = ("FTQUEUE_MINUTES", minutes.to_string());
            measure(workspace, engine, &site, "endurance::hidden", &[minutes])
        }
    }
}

/// Runs the ignored tests of the page whose names contain `tests`, with these variables in the environment.
fn measure(
    workspace: &Workspace,
    engine: Engine,
    site: &Path,
    tests: &str,
    variables: &[(&str, String)],
) -> Result<()> {
    let mut command = page_tests::command(workspace, engine)?;
    command.args(["--quiet", "--ignored", "--nocapture", "--test-threads=1", tests]);
    command.env(SITE_VARIABLE, site);
    for (name, value) in variables {
        command.env(name, value);
    }
    run(&mut command, "measuring the page")
}
