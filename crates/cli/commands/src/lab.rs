//! `ftq lab`: runs the tests of a student's Raft lab, and judges each.

mod answer;

use std::collections::{HashMap, HashSet};
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

use clap::value_parser;
use readers::Files;
use serde_json::{Value, json};
use tempfile::TempDir;
use tester::{Fields, Lab, LabTest};

use crate::check::{self, Output, printable};
use crate::exit::Exit;
use crate::open::Offer;
use crate::progress::Line;
use crate::signals::Signals;
use crate::{files, out};
use answer::{Answer, Outcome};

const AFTER_HELP: &str = "Examples, in the folder src of your lab:
  ftq lab -- -run 3B                  judges each test of part 3B
  ftq lab --open -- -run Backup       then shows the run on the page
  ftq lab --rounds 50 -- -race -run 3C
                                      repeats until a test goes wrong

The word before each test:
  ok      it has passed, and its RPCs show no wrong step
  WRONG   it has passed, but a node has broken a rule of Raft, or Go has found a data race
  FAIL    it is red
  UNSEEN  it has passed without any RPC, so nothing is judged

Below a test are the words of Go, with your own lines for a panic or a race. The first wrong step follows, with its rule and your own RPC, and then a lead to where progress stops. A wrong step is proven, and a lead is not. The node n0 is your peer 0. If a test hangs, Ctrl-C tells where.

The lab of 2026 is tested with -race, as its Makefile does. -race=false is faster.

Exit codes:
  0  no test is WRONG or has failed
  1  a test is WRONG or has failed
  2  Go is missing, the lab is unknown or does not compile, or nothing is recorded";

#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP, mut_arg("json", |flag| flag.help("Prints one JSON object, with `tests`")))]
pub(crate) struct LabArgs {
    /// The flags for `go test`, such as -run 3B or -race
    #[arg(value_name = "GO_FLAG", trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<OsString>,
    /// Repeats `go test` until a test goes wrong, at most so many times
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = value_parser!(u32).range(1..=10_000))]
    rounds: u32,
    /// A JSON file with your names for Raft's fields, if they are not recognised
    ///
    /// For example {"success": "Ok", "prev_log_index": "After"}. A warning names the fields that need this.
    #[arg(long, value_name = "FILE")]
    fields: Option<PathBuf>,
    /// Saves the run of each test in this folder (default: only those that go wrong, in a temporary folder)
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    output: Output,
}

/// The tests so far.
#[derive(Default)]
struct Tally {
    tests: Vec<Value>,
    /// The number of tests that have gone wrong, by their name.
    wrong: HashMap<String, u32>,
    /// The number of tests that have passed without an RPC.
    unseen: u64,
    warned: HashSet<String>,
    folder: Option<PathBuf>,
    shown: Option<Shown>,
}

/// The test that the report and the page show.
struct Shown {
    outcome: Outcome,
    name: String,
    path: PathBuf,
    run: Vec<u8>,
}

impl Tally {
    /// Returns the path for a file to save.
    fn path(&mut self, name: &str) -> Result<PathBuf, String> {
        let folder = match self.folder.take() {
            Some(folder) => folder,
            None => TempDir::with_prefix("ftq-lab-").map_err(|error| error.to_string())?.keep(),
        };
        Ok(self.folder.insert(folder).join(name))
    }

    /// Judges a test, saves its run, and prints its answer.
    fn add(&mut self, test: &LabTest, round: u32, args: &LabArgs) -> Result<(), String> {
        let answer = Answer::of(test)?;
        let outcome = answer.outcome();
        let mut run = Vec::new();
        test.records.iter().try_for_each(|record| record.write(&mut run)).map_err(|error| error.to_string())?;
        // With -count, a later run of a test must not replace one that has gone wrong.
        let number = self.wrong.get(&test.name).map(|count| format!("-{}", count + 1));
        let name = format!("{}{}.jsonl", test.name, number.unwrap_or_default());
        let path = (outcome.goes_wrong() || args.out.is_some()).then(|| self.path(&name)).transpose()?;
        if let Some(path) = &path {
            files::write(path, &run)?;
        }
        if outcome.goes_wrong() {
            *self.wrong.entry(test.name.clone()).or_default() += 1;
        }
        if !args.output.json {
            let round = (args.rounds > 1).then(|| format!(" (round {round})"));
            out::print(&printable(&answer.text(&round.unwrap_or_default())))?;
        }
        for warning in test.warnings.iter().filter(|it| self.warned.insert((*it).clone())) {
            out::warn(&printable(&format!("{}: {warning}", test.name)));
        }
        self.tests.push(answer.json(round, path.as_deref()));
        self.unseen += u64::from(outcome == Outcome::Unseen);
        if self
            .shown
            .as_ref()
            .is_none_or(|shown| shown.outcome < outcome || (shown.outcome, outcome) == (Outcome::Ok, Outcome::Ok))
        {
            let (path, name) = (path.unwrap_or_else(|| name.into()), test.name.clone());
            self.shown = Some(Shown { outcome, name, path, run });
        }
        Ok(())
    }

    /// Prints the result, and serves the page if that is wanted.
    fn show(self, output: &Output, page: &[u8]) -> Result<Exit, String> {
        let Some(Shown { name, path, run, outcome }) = self.shown else {
            return Ok(Exit::Clean);
        };
        if outcome == Outcome::Unseen {
            return Err("no RPC was recorded, so nothing is judged. The tests start no node, or Go has compiled them without the tap: look at `go env GOFLAGS`".to_owned());
        }
        let mut saved = Files::default();
        saved.add(&path.file_name().unwrap_or_default().to_string_lossy(), run).map_err(|why| why.to_string())?;
        let (wrong, all) = (self.wrong.values().sum::<u32>(), out::counted(self.tests.len() as u64, "test"));
        let exit = if wrong == 0 { Exit::Clean } else { Exit::Violation };
        if output.json {
            out::print_json(json!({ "tests": self.tests }))?;
        } else if wrong == 0 {
            let unseen = (self.unseen > 0).then(|| format!(" {} sent no RPC.", out::counted(self.unseen, "test")));
            out::print(&format!(
                "\n{all} passed, and no RPC that was read shows a wrong step.{}\n",
                unseen.unwrap_or_default()
            ))?;
        } else {
            let (run, log, name) = (out::quoted(&path), out::quoted(&path.with_file_name(LOG)), printable(&name));
            out::print(&format!(
                "\n{wrong} of {all} went wrong. Begin with {name}.\nWatch this test:  ftq check {run} --open\nYour debug lines: {log}\n"
            ))?;
        }
        output.show(exit, page, || Offer::Logs(saved.bundle(None)))
    }
}

/// The name of the saved output of `go test`.
const LOG: &str = "go-test.log";

/// Runs the command.
///
/// # Errors
/// The lab cannot be tested, or a run cannot be written.
pub(crate) fn lab(args: &LabArgs, page: &[u8]) -> Result<Exit, String> {
    let fields = match &args.fields {
        Some(path) => Fields::parse(&check::read_text(path)?).map_err(|why| format!("{}: {why}", path.display()))?,
        None => Fields::default(),
    };
    let lab = Lab::find(Path::new("."), fields)?;
    if let Some(folder) = &args.out {
        fs::create_dir_all(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
        files::check_writable(&folder.join(LOG))?;
    }
    let mut tally = Tally { folder: args.out.clone(), ..Tally::default() };
    let (signals, mut line) = (Signals::listen()?, Line::new());
    for round in 1..=args.rounds {
        let mut added = Ok(());
        let tested = lab.test(&args.arguments, &mut |test| {
            if let Some(test) = test {
                line.clear();
                added = tally.add(&test, round, args);
            } else {
                line.update(|| "go test runs".to_owned());
            }
            added.is_ok() && !signals.received()
        });
        line.clear();
        tested.and(added).map_err(|why| printable(&why))?;
        if !tally.wrong.is_empty() || signals.received() {
            break;
        }
    }
    if let Some(log) = tally.folder.as_ref().map(|folder| folder.join(LOG)) {
        fs::copy(lab.output(), &log).map_err(|error| format!("{}: {error}", log.display()))?;
    }
    drop(lab);
    let Some(code) = signals.exit_code() else {
        return tally.show(&args.output, page);
    };
    tally.shown.take_if(|shown| shown.outcome == Outcome::Unseen);
    Ok(match tally.show(&args.output.without_page(), page)? {
        Exit::Clean => Exit::Interrupted(code),
        exit => exit,
    })
}
