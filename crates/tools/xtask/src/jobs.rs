//! Work that runs in the background while tests wait for processes and timers.
//!
//! Each job is a process of `xtask` with a low priority, so it takes only the processor time that the tests leave. It
//! writes to a log, which the stage that waits for the job prints.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::thread;

use anyhow::{Context, Result};
use clap::ValueEnum;
use site::compile::{Profile, release_tool};
use site::layout::{self, Audience};
use site::workspace::{Workspace, run};

use crate::static_program::{self, Program};
use crate::tally::Tally;
use crate::{doc_tests, lint, simulation, worker_tests};

/// A piece of work that has no deadlines of its own, so a busy machine cannot make it fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Job {
    /// Runs the group `simulation`
    Simulation,
    /// Runs the examples in comments; with lints, also checks the comments
    DocTests,
    /// Checks `raft-core` as a package
    Library,
    /// Builds the site of `cargo xtask serve`
    QuickSite,
    /// Builds the optimized site, and checks its size
    Site,
    /// Compiles the static `ftq` with the optimized site
    StaticProgram,
    /// Compiles the tests that run in a Worker
    WorkerTests,
}

impl Job {
    /// Does the work in this process.
    ///
    /// # Errors
    /// A check fails, or something does not compile.
    pub fn run(self, workspace: &Workspace) -> Result<()> {
        match self {
            Job::Simulation => simulation::run_all(workspace),
            Job::DocTests => doc_tests::run_all(workspace),
            Job::Library => lint::library(workspace),
            Job::QuickSite => site::make(workspace, Profile::Serve, Audience::Developer).map(drop),
            Job::Site => {
                let site = site::make(workspace, Profile::Release, Audience::Visitors)?;
                let mut weigh = release_tool(workspace)?;
                run(weigh.arg("check-budgets").arg(site), "weighing the site")
            }
            Job::StaticProgram => {
                // If this job fails, later stages must not find the program of an earlier run.
                let _ = fs::remove_file(static_program::path(workspace, Program::Tests));
                let site = layout::folder(workspace, Audience::Visitors);
                static_program::compile(workspace, Program::Tests, &site).map(drop)
            }
            Job::WorkerTests => worker_tests::compile(workspace),
        }
    }

    fn name(self) -> String {
        let value = self.to_possible_value().expect("no job is hidden");
        value.get_name().to_owned()
    }

    /// Returns the job's priority, as `nice` takes it. The tests of the page wait for a site, so it comes before other jobs.
    fn niceness(self) -> &'static str {
        match self {
            Job::QuickSite | Job::Site => "10",
            _ => "19",
        }
    }

    /// Does the work in a process with a low priority, and waits for it.
    fn run_in_background(self, workspace: &Workspace, xtask: &Path) -> Result<()> {
        let path = self.log(workspace);
        let log = File::create(&path).with_context(|| format!("{} cannot be written", path.display()))?;
        let mut command = Command::new("nice");
        command
            .args(["-n", self.niceness()])
            .arg(xtask)
            .args(["job", &self.name()]);
        command.args(workspace.lints.then_some("--lints"));
        command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        run(&mut command, &format!("the job {}", self.name()))
    }

    fn log(self, workspace: &Workspace) -> PathBuf {
        workspace.target.join(self.name()).with_extension("log")
    }
}

/// The jobs that have been started.
///
/// Call [`Jobs::start`] when the programs of the workspace are compiled, then [`Jobs::finish`] once for each job.
#[derive(Debug, Default)]
pub(crate) struct Jobs {
    outcomes: BTreeMap<Job, Receiver<Result<()>>>,
}

impl Jobs {
    /// Starts a thread that runs these jobs one after the other. `xtask` is the path of this program.
    pub(crate) fn start(&mut self, workspace: &Workspace, xtask: &Path, jobs: Vec<Job>) {
        let mut senders = Vec::new();
        for job in jobs {
            let (sender, receiver) = mpsc::channel();
            self.outcomes.insert(job, receiver);
            senders.push((job, sender));
        }
        let (workspace, xtask) = (workspace.clone(), xtask.to_owned());
        thread::spawn(move || {
            for (job, sender) in senders {
                os::wait_if_ending();
                let _ = sender.send(job.run_in_background(&workspace, &xtask));
            }
        });
    }

    /// Waits for a job, prints its output, and adds the results of its tests to `tally`.
    ///
    /// # Errors
    /// The job has failed, or was never started.
    pub(crate) fn finish(&mut self, workspace: &Workspace, job: Job, tally: &mut Tally) -> Result<()> {
        let outcome = self.outcomes.remove(&job).context("the tests do not compile")?;
        let log = job.log(workspace);
        println!("this runs in the background, and writes to {}", log.display());
        let outcome = outcome.recv()?;
        for line in String::from_utf8_lossy(&fs::read(log)?).lines() {
            println!("{line}");
            tally.count(line);
        }
        outcome
    }
}
