//! `ftq test`: runs any program of Maelstrom's protocol as a cluster under faults, and judges the run.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use clap::{ValueHint, value_parser};
use foreign::Files;
use tester::{Fault, Fields, Options, Problem};

use crate::check::{self, Output};
use crate::exit::Exit;
use crate::progress::Line;
use crate::signals::Signals;
use crate::{files, out};

const AFTER_HELP: &str = "Faults, each followed by a time without one:
  split-vote  two candidates ask for votes at once
  lag         a follower misses writes, stands for election, and then gets
              a new leader
  cut         the leader stays in a minority, where clients still reach it
  pause       the leader's process is suspended
  loss, delay, reorder
              all links, for two seconds
  kill        the leader is killed and started again; only on request,
              because most such programs store nothing

Examples:
  ftq test -- ./my-raft
  ftq test --open -- python3 raft.py
  ftq test --faults cut,lag --rounds 10 -- ./my-raft --verbose

The nodes have clocks of their own. So the saved run can be watched again, but no seed repeats it.

Exit codes:
  0  no guarantee is broken
  1  a guarantee is broken
  2  the program does not start, exits, hangs or floods";

#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct Test {
    /// The program and its arguments
    #[arg(value_name = "PROGRAM", required = true, trailing_var_arg = true, value_hint = ValueHint::CommandWithArguments)]
    command: Vec<OsString>,
    /// The number of nodes
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = value_parser!(u8).range(1..=15))]
    nodes: u8,
    /// The faults of a round, or `none` (default: all except kill)
    #[arg(long, value_name = "FAULT,…")]
    faults: Option<String>,
    /// The number of rounds; the test ends at the first violation
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = value_parser!(u32).range(1..=1_000))]
    rounds: u32,
    /// The calls of all clients in a second, at most
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = value_parser!(u32).range(5..=2_000))]
    rate: u32,
    /// How long a cluster without faults may need for a write
    #[arg(long, value_name = "SECONDS", default_value_t = 20, value_parser = value_parser!(u64).range(1..=600))]
    patience: u64,
    /// A JSON file with your names for Raft's fields, if they are not recognised
    ///
    /// For example {"term": "t", "prev_log_index": "after"}. The fields are term, last_log_index,
    /// last_log_term, vote_granted, prev_log_index, prev_log_term, entries, leader_commit, success,
    /// entry_term and pre_vote.
    #[arg(long, value_name = "FILE")]
    fields: Option<PathBuf>,
    /// The file for the run, in the format raft-events
    #[arg(long, value_name = "FILE", default_value = "ftq-test.jsonl")]
    out: PathBuf,
    #[command(flatten)]
    output: Output,
}

impl Test {
    fn options(&self) -> Result<Options, String> {
        let mut options = Options::new(self.command.clone());
        (options.nodes, options.rounds, options.rate) = (self.nodes.into(), self.rounds, self.rate);
        options.patience = Duration::from_secs(self.patience);
        options.seed = SystemTime::UNIX_EPOCH
            .elapsed()
            .map_or(0, |time| time.as_nanos() as u64);
        match self.faults.as_deref() {
            Some("none") => options.faults.clear(),
            Some(names) => {
                options.faults = names
                    .split(',')
                    .map(|name| name.trim().parse::<Fault>())
                    .collect::<Result<_, _>>()?
            }
            // A cluster of two has no majority without one of them.
            None if self.nodes < 3 => options.faults = vec![Fault::Loss, Fault::Delay, Fault::Reorder],
            None => {}
        }
        if let Some(path) = &self.fields {
            options.fields =
                Fields::parse(&check::read_text(path)?).map_err(|why| format!("{}: {why}", path.display()))?;
        }
        Ok(options)
    }
}

/// Runs the command.
///
/// # Errors
/// The program does not start, or the run cannot be written.
pub(crate) fn test(args: &Test, page: &[u8]) -> Result<Exit, String> {
    let options = args.options()?;
    files::check_writable(&args.out)?;
    let (signals, mut line) = (Signals::listen()?, Line::new());
    let tested = tester::test(&options, &mut |phase| {
        line.update(|| phase.to_owned());
        !signals.received()
    });
    line.clear();
    let interrupted = signals.exit_code().map(Exit::Interrupted);
    let tested = match (tested, interrupted) {
        (Err(_), Some(interrupted)) => return Ok(interrupted),
        (tested, _) => tested.map_err(|problem| check::printable(&problem.to_string()))?,
    };
    let mut bytes = Vec::new();
    tested
        .records
        .iter()
        .try_for_each(|record| record.write(&mut bytes))
        .map_err(|error| error.to_string())?;
    files::write(&args.out, &bytes)?;
    tested.warnings.iter().for_each(|warning| out::warn(warning));
    let path = out::quoted(&args.out);
    out::warn(&format!(
        "the run is in {path}. `ftq check {path} --open` shows it again; no seed can repeat it"
    ));
    let mut saved = Files::default();
    saved
        .add(&args.out.display().to_string(), bytes)
        .map_err(|why| why.to_string())?;
    let problem = tested
        .problem
        .filter(|problem| *problem != Problem::Cancelled)
        .map(|problem| problem.to_string());
    let output = if interrupted.is_some() {
        &args.output.without_page()
    } else {
        &args.output
    };
    Ok(match check::show_tested(&saved, problem, output, page)? {
        Exit::Clean => interrupted.unwrap_or(Exit::Clean),
        exit => exit,
    })
}
