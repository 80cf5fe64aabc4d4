//! The commands of the program `ftq`: they run FTQueue as servers, simulate and measure it, and open the page.
//!
//! `args` defines the commands. Each command has a function, which returns how it ended (`Exit`) or an error, and [`run`] turns that into an exit code.
//! All output goes through `out`, all files through `files`, and long commands watch `signals`. This crate decides nothing about a run.

// These macros panic if standard output is closed or its disk is full. `out` handles both.
#![deny(clippy::print_stdout, clippy::print_stderr)]

mod ablations;
mod args;
mod bench;
mod check;
mod client;
mod cluster_file;
mod cluster_run;
mod configure;
mod controller;
mod credentials;
mod edit;
#[cfg(feature = "evaluate")]
mod evaluate;
mod exit;
mod explain;
mod explore;
mod export;
mod extension_flags;
mod files;
mod flag_values;
mod folder_lock;
mod fuzz;
mod help;
mod lab;
mod manual;
mod memory;
mod merge;
mod open;
mod out;
mod page_files;
mod progress;
mod replay;
mod saved_failure;
mod scenario_file;
mod seed_range;
mod seeds;
mod servers;
mod signals;
mod sim;
mod store;
mod test_program;

use std::env;
use std::io::{Write, stderr};
use std::process::ExitCode;

use clap::error::ErrorKind;
use clap::{CommandFactory, FromArgMatches};
use serde_json::json;
use server::output;

use args::{Args, Command};
use exit::Exit;

/// What the program knows about its own build.
#[derive(Clone, Copy, Debug)]
pub struct Build {
    /// The version that `ftq --version` prints.
    pub version: &'static str,
    /// The commit; empty, if it is not known.
    pub commit: &'static str,
    /// The page, packed as `crates/cli/build.rs` does it; empty in a program without the page.
    pub page: &'static [u8],
}

/// Runs the command that the arguments of this process name.
pub fn run(build: &Build) -> ExitCode {
    os::run_main(|| run_command(build))
}

fn run_command(build: &Build) -> ExitCode {
    let in_json = args::wants_json(env::args_os());
    let mut command = help::with_groups(Args::command()).version(build.version);
    if os::IS_WINDOWS {
        // Otherwise, the help would say `ftq.exe`.
        command = command.bin_name("ftq");
    }
    // The shells of Windows leave `*.log` to the program.
    let matches = command.try_get_matches_from_mut(wild::args_os());
    let args = match matches.and_then(|matches| Args::from_arg_matches(&matches)) {
        Ok(args) => args,
        Err(message) => return print_help_or_error(&message, in_json),
    };
    if let Some(part) = args.command.part_for_unix().filter(|_| !os::IS_UNIX) {
        return fail(&format!("`ftq {part}` {}", os::NEEDS_UNIX), in_json);
    }
    let ended = match args.command {
        Command::Sim(args) => sim::sim(&args),
        Command::Fuzz(args) => fuzz::fuzz(&args),
        Command::Merge(args) => merge::merge(&args),
        Command::Ablations(args) => ablations::ablations(&args),
        Command::Explore(args) => explore::explore(&args),
        Command::Edit(args) => edit::edit(&args),
        #[cfg(feature = "evaluate")]
        Command::Evaluate(args) => evaluate::evaluate(&args, build),
        Command::Bench(args) => bench::bench(&args),
        Command::Replay(args) => replay::replay(&args),
        Command::Explain(args) => explain::explain(&args),
        Command::Export(args) => export::export(&args, build.page),
        Command::Node(args) => servers::node(&args),
        Command::Configure(args) => configure::configure(&args),
        Command::Credentials(args) => credentials::credentials(&args),
        Command::Health(args) => servers::health(&args),
        Command::Controller(args) => controller::controller(&args),
        Command::Front(args) => servers::front(&args),
        Command::Cluster(args) => servers::cluster::cluster(&args, build.page),
        Command::Page(args) => servers::page(&args, build.page),
        Command::Client(args) => client::client(&args),
        Command::Store(args) => store::store(&args),
        Command::Open(args) => open::open(&args, build.page),
        Command::Check(args) => check::check(&args, build.page),
        Command::Test(args) => test_program::test(&args, build.page),
        Command::Lab(args) => lab::lab(&args, build.page),
        Command::Completions(args) => manual::completions(&args, Args::command()),
        Command::Man => manual::man(Args::command().version(build.version)),
    };
    if ended.is_ok() {
        output::finish();
    }
    match ended {
        Ok(Exit::Clean) => ExitCode::SUCCESS,
        Ok(Exit::Violation) => ExitCode::from(1),
        Ok(Exit::Refused) => ExitCode::from(2),
        Ok(Exit::Unknown) => ExitCode::from(3),
        Ok(Exit::Interrupted(code)) => {
            out::warn("interrupted by a signal: the result is incomplete");
            ExitCode::from(code)
        }
        Err(why) => fail(&why, in_json),
    }
}

/// Prints the help that was requested, or the error in the arguments. `clap` treats both as errors.
fn print_help_or_error(message: &clap::Error, in_json: bool) -> ExitCode {
    let word = env::args_os().nth(1).unwrap_or_default();
    if message.kind() == ErrorKind::InvalidSubcommand
        && let Some(advice) = word.to_str().and_then(args::instead_of)
    {
        return fail(&format!("there is no command `{}`. {advice}", word.display()), in_json);
    }
    let text = message.to_string();
    let text = match message.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => help::wrap(&text),
        _ => text,
    };
    if message.use_stderr() {
        // If standard error is closed, nothing else is left to report that.
        let _ = write!(stderr(), "{text}");
        if in_json {
            print_json_error(&first_paragraph(&message.to_string()));
        }
        return ExitCode::from(2);
    }
    out::print(&text).map_or_else(|why| fail(&why, false), |()| ExitCode::SUCCESS)
}

/// Reports an error. Returns exit code 2.
fn fail(why: &str, in_json: bool) -> ExitCode {
    output::finish_with_error(why);
    if in_json {
        print_json_error(why);
    }
    ExitCode::from(2)
}

/// Prints the error as JSON, unless the command has already printed an object.
fn print_json_error(why: &str) {
    if !out::has_printed_json() {
        // Standard error has the error in any case.
        let _ = out::print_json(json!({ "error": why }));
    }
}

/// Returns the error itself as one line, without the usage that follows.
fn first_paragraph(text: &str) -> String {
    let text = text.trim_prefix("error: ");
    let lines: Vec<&str> = text.lines().map(str::trim).take_while(|line| !line.is_empty()).collect();
    lines.join(" ")
}
