//! `ftq test`: runs any program of Maelstrom's protocol as a cluster under faults, and judges the run.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use clap::{ValueHint, value_parser};
use readers::Files;
use tester::{Fault, Fields, Options, Problem, Tested};

use crate::check::{self, Output};
use crate::exit::Exit;
use crate::progress::Line;
use crate::signals::Signals;
use crate::{files, out};

const AFTER_HELP: &str = "Faults, each followed by a time without one:
  split-vote  two candidates ask for votes at once
  lag         a follower misses writes, starts an election, and then gets
              a new leader
  cut         the leader stays in a minority, where clients still reach it
  one-vote, repeated-vote
              each candidate receives only one vote, or this one twice
  late-append an append arrives after later ones
  figure-8    a node with uncommitted entries leads, and no client calls
  stale-tail  a leader with uncommitted entries follows, and leads again
  longer-log  a deposed leader asks for votes with a longer, but older log
  pause       the leader's process is suspended
  loss, delay, reorder
              all links, for two seconds
  kill        the leader is killed and started again; only on request,
              because most such programs store nothing

Examples:
  ftq test -- ./my-raft
  ftq test --open -- python3 raft.py
  ftq test --faults cut,lag --rounds 10 -- ./my-raft --verbose
  ftq test -w lin-kv --bin raft.rb --node-count 3 --time-limit 60

The nodes have clocks of their own. So the saved run can be watched again, but no seed repeats it.

Exit codes:
  0  no rule and no guarantee is broken
  1  a rule or a guarantee is broken
  2  the program does not start, exits, hangs, floods, breaks the protocol
     or never completes a write, a read or a compare-and-set";

#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct Test {
    /// The program and its arguments
    #[arg(value_name = "PROGRAM", required_unless_present = "bin", trailing_var_arg = true, value_hint = ValueHint::CommandWithArguments)]
    command: Vec<OsString>,
    /// The number of nodes
    #[arg(long, visible_alias = "node-count", value_name = "N", default_value_t = 5, value_parser = value_parser!(u8).range(1..=15))]
    nodes: u8,
    /// The faults of a round, or `none` (default: all except kill)
    #[arg(long, value_name = "FAULT,…")]
    faults: Option<String>,
    /// The number of rounds; the test ends at the first violation
    #[arg(long, value_name = "N", default_value_t = 1, conflicts_with = "time_limit", value_parser = value_parser!(u32).range(1..=1_000))]
    rounds: u32,
    /// The calls of all clients in a second, at most
    #[arg(long, value_name = "N", default_value_t = 100.0, value_parser = number_up_to::<2_000>)]
    rate: f64,
    /// How long a cluster without faults may need for a write
    #[arg(long, value_name = "SECONDS", default_value_t = 20, value_parser = value_parser!(u64).range(1..=600))]
    patience: u64,
    /// A JSON file with your names for Raft's fields, if they are not recognised
    ///
    /// For example {"term": "t", "prev_log_index": "after"}. The fields are term, last_log_index,
    /// last_log_term, vote_granted, prev_log_index, prev_log_term, entries, leader_commit, success,
    /// leader_id, entry_term, entry_command and pre_vote.
    #[arg(long, value_name = "FILE")]
    fields: Option<PathBuf>,
    /// The file for the run, in the format raft-events
    #[arg(long, value_name = "FILE", default_value = "ftq-test.jsonl")]
    out: PathBuf,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    maelstrom: Maelstrom,
}

#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Flags of Maelstrom")]
struct Maelstrom {
    /// The program; PROGRAM is then only its arguments
    #[arg(long, value_name = "FILE")]
    bin: Option<PathBuf>,
    /// The workload
    #[arg(short, long, value_name = "NAME", value_parser = ["lin-kv"])]
    workload: Option<String>,
    /// Repeats the faults for so long, and finishes the last one
    #[arg(long, value_name = "SECONDS", value_parser = number_up_to::<86_400>)]
    time_limit: Option<f64>,
    /// The number of clients, or 4n for four a node; each node gets at least two
    #[arg(long, value_name = "N", default_value = "2n")]
    concurrency: String,
    /// Uses only the faults that cut nodes off
    #[arg(long, value_name = "FAULT", value_parser = ["partition"], conflicts_with = "faults")]
    nemesis: Option<String>,
    /// The time without a fault before each fault
    #[arg(long, value_name = "SECONDS", default_value_t = 0.0, value_parser = number_up_to::<86_400>)]
    nemesis_interval: f64,
    /// The time that each message between two nodes takes
    #[arg(long, value_name = "MILLISECONDS", default_value_t = 0, value_parser = value_parser!(u64).range(..=10_000))]
    latency: u64,
    /// Runs so many tests, up to the first that fails, and reports the last
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = value_parser!(u32).range(1..=1_000))]
    test_count: u32,
    /// Prints the standard error of the nodes after the test
    #[arg(long)]
    log_stderr: bool,
}

fn number_up_to<const MAX: u32>(text: &str) -> Result<f64, String> {
    let number = text.parse().ok().filter(|number| (0.0..=f64::from(MAX)).contains(number));
    number.ok_or_else(|| format!("use a number from 0 to {MAX}"))
}

impl Maelstrom {
    fn apply(&self, options: &mut Options) -> Result<(), String> {
        const CLIENTS_MAX: usize = 500;
        if let Some(bin) = &self.bin {
            // Maelstrom takes a bare name as a file of the current folder.
            options.command.insert(0, Path::new(".").join(bin).into());
        }
        let (count, factor) =
            self.concurrency.strip_suffix('n').map_or((&*self.concurrency, 1), |count| (count, options.nodes));
        let clients = count.parse().ok().and_then(|count| factor.checked_mul(count));
        options.clients = clients.filter(|count| (1..=CLIENTS_MAX).contains(count)).ok_or_else(|| {
            format!("--concurrency needs 1 to {CLIENTS_MAX} clients, as in 10, or 4n for four a node")
        })?;
        if let Some(seconds) = self.time_limit {
            (options.time_limit, options.rounds) = (Some(Duration::from_secs_f64(seconds)), u32::MAX);
        }
        if self.nemesis.is_some() {
            options.faults = if options.nodes < 3 { vec![Fault::Cut] } else { Fault::PARTITIONS.into() };
        }
        options.interval = Duration::from_secs_f64(self.nemesis_interval);
        options.latency = Duration::from_millis(self.latency);
        Ok(())
    }
}

impl Test {
    fn options(&self) -> Result<Options, String> {
        let mut options = Options::new(self.command.clone());
        (options.nodes, options.rounds, options.rate) = (self.nodes.into(), self.rounds, self.rate);
        options.patience = Duration::from_secs(self.patience);
        options.seed = SystemTime::UNIX_EPOCH.elapsed().map_or(0, |time| time.as_nanos() as u64);
        match self.faults.as_deref() {
            Some("none") => options.faults.clear(),
            Some(names) => {
                options.faults = names.split(',').map(|name| name.trim().parse::<Fault>()).collect::<Result<_, _>>()?
            }
            // A cluster of two has no majority without one of them.
            None if self.nodes < 3 => options.faults = vec![Fault::Loss, Fault::Delay, Fault::Reorder],
            None => {}
        }
        if let Some(path) = &self.fields {
            options.fields =
                Fields::parse(&check::read_text(path)?).map_err(|why| format!("{}: {why}", path.display()))?;
        }
        self.maelstrom.apply(&mut options)?;
        Ok(options)
    }
}

/// Writes the standard error of the nodes beside the run. A failure does not hide the verdict.
fn save_stderr(args: &Test, stderr: &str) {
    if args.maelstrom.log_stderr {
        stderr.lines().for_each(|line| out::warn(&check::printable(line)));
    }
    let path = args.out.with_added_extension("stderr");
    if args.out.symlink_metadata().is_ok_and(|it| it.is_file()) && (!stderr.is_empty() || path.exists()) {
        out::warn(&match files::write(&path, stderr.as_bytes()) {
            Ok(_) => format!("the standard error of the nodes is in {}", out::quoted(&path)),
            Err(why) => why,
        });
    }
}

/// Runs the command.
///
/// # Errors
/// The program does not start, or the run cannot be written.
pub(crate) fn test(args: &Test, page: &[u8]) -> Result<Exit, String> {
    let mut options = args.options()?;
    files::check_writable(&args.out)?;
    let (signals, mut line) = (Signals::listen()?, Line::new());
    let mut left = args.maelstrom.test_count;
    let tested = loop {
        let tested = tester::test(&options, &mut |phase| {
            line.update(|| phase.to_owned());
            !signals.received()
        });
        (left, options.seed) = (left - 1, options.seed.wrapping_add(1));
        if left == 0 || !tested.as_ref().is_ok_and(Tested::has_passed) {
            break tested;
        }
    };
    line.clear();
    let interrupted = signals.exit_code().map(Exit::Interrupted);
    let tested = match (tested, interrupted) {
        (Err(_), Some(interrupted)) => return Ok(interrupted),
        (tested, _) => tested.map_err(|problem| check::printable(&problem.to_string()))?,
    };
    let mut bytes = Vec::new();
    tested.records.iter().try_for_each(|record| record.write(&mut bytes)).map_err(|error| error.to_string())?;
    files::write(&args.out, &bytes)?;
    tested.warnings.iter().for_each(|warning| out::warn(warning));
    let path = out::quoted(&args.out);
    out::warn(&format!("the run is in {path}. `ftq check {path} --open` shows it again; no seed can repeat it"));
    save_stderr(args, &tested.stderr);
    let mut saved = Files::default();
    saved.add(&args.out.display().to_string(), bytes).map_err(|why| why.to_string())?;
    let problem = tested.problem.filter(|problem| *problem != Problem::Cancelled).map(|problem| problem.to_string());
    let output = if interrupted.is_some() { &args.output.without_page() } else { &args.output };
    Ok(match check::show_tested(&saved, problem, output, page)? {
        Exit::Clean => interrupted.unwrap_or(Exit::Clean),
        exit => exit,
    })
}
