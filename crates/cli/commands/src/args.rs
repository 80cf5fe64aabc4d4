//! The command line: all commands, and the flags of those that simulate and measure. The help texts teach, so keep them true.
//!
//! The flags of the other commands are in the files of these commands.
//!
//! `help` wraps long lines. So a paragraph is a single line, also in the text after the flags. Examples and tables are lines that start with a space.

use std::ffi::OsString;
use std::path::PathBuf;
use std::str::FromStr;

use clap::{Parser, Subcommand};
use node::protocol::WORKERS_MAX;
use raft_core::{Duration, Rule, Timing};
use sim::{FaultKinds, RATE_MAX, SECONDS_MAX, ScenarioOptions, file};
use trace::export::Format;

use crate::extension_flags::ExtensionFlags;
use crate::flag_values::{JOBS_MAX, instant, minutes, rule};
use crate::seed_range::{RangePart, SeedRange};
use crate::{client, configure, controller, explore, help, manual, open, servers, store};

/// The longest flush, in milliseconds.
const FLUSH_MS_MAX: u64 = file::FLUSH_US_MAX / 1000;

/// Runs FTQueue, a Raft cluster: in the browser, on servers and in a simulator
///
/// In the browser:
///   ftq open                      shows nodes that you can crash and rewind
///   ftq open failure.ftq          shows a saved run, at its failure
///
/// On servers:
///   ftq cluster --open            starts five processes, and shows them
///   ftq client create_queue 7     creates a queue, and prints its id: 1
///   ftq client push 1 42          adds an item to that queue
///   ftq configure one two three   prepares a cluster on three machines
///   ftq node --join one           adds a node to the cluster on `one`
///   ftq client members            lists the members, and can change them
///
/// In the simulator, where a seed always gives the same run:
///   ftq sim --seed 7              simulates one run
///   ftq fuzz --seeds 0..1000      saves a run that violates a guarantee
///   ftq replay failure.ftq --until violation
///                                 prints what led to the violation
///   ftq explore                   tries every order of events
///   ftq edit                      changes a line of Raft, and judges that
///
/// For your own Raft:
///   ftq check n1.log n2.log       tells who led when, and judges the logs
///   ftq test -- ./my-raft         runs your program under faults
///   ftq lab -- -run 3B            judges your Raft lab of MIT 6.5840
///
/// `ftq COMMAND --help` explains a command and all of its flags.
#[derive(Debug, Parser)]
#[command(name = "ftq", version, verbatim_doc_comment, term_width = help::WIDTH, after_help = EXIT_CODES)]
pub(crate) struct Args {
    #[command(subcommand)]
    pub(crate) command: Command,
}

const EXIT_CODES: &str = "Exit codes:
  0              success
  1              a guarantee was violated, or a check could not do
                 its job
  2              nothing was done: wrong arguments, an unreadable file,
                 a full disk
  3              `ftq client`: the outcome is unknown; `ftq explore`: a
                 limit has stopped the search
  129, 130, 143  SIGHUP, Ctrl-C or SIGTERM ended the command before it
                 found anything

After the first signal, a simulation or measurement stops and prints what it has so far. A second signal ends it at once.

Servers run until a signal ends them. Then `ftq open`, `ftq cluster` and `ftq page` exit with code 0, and `ftq node`, `ftq front` and `ftq controller` with \
129, 130 or 143.

With --json, standard output is one object. If the command fails, its key is \"error\". Seeds, and whole numbers from 2^53 on, are text.";

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Shows the page with five nodes in the browser, or with a saved run
    Open(open::Open),
    /// Starts all nodes of a cluster as processes of this machine, and the page for them
    Cluster(servers::cluster::ClusterArgs),
    /// Sends operations to a cluster, or lists and changes its members
    Client(client::Client),
    /// Writes cluster.toml for nodes that you start one by one, on any machines
    Configure(configure::Configure),
    /// Runs one node of a cluster, or joins a cluster with a new node
    Node(servers::Node),
    /// Serves the page for nodes that run elsewhere
    Page(servers::Page),
    /// Answers HTTP for a cluster, without a vote and without a log
    Front(servers::Front),
    /// Reports whether a node of this machine accepts clients
    Health(servers::Health),
    /// Inspects, checks, copies, restores and converts the data of nodes
    Store(store::Store),
    /// Restarts containers for the page
    Controller(controller::Controller),
    /// Simulates one run
    ///
    /// The nodes are those of the browser and of the servers. Disks, links, clocks and clients are
    /// simulated, with random faults. The seed draws everything that no flag sets. One seed is one run: it
    /// is the same on every machine.
    Sim(Sim),
    /// Simulates many runs and reports the lowest seed that violates a guarantee
    ///
    /// Each seed draws a cluster and a mixture of faults. If a run violates a guarantee, it is reduced to
    /// what the violation needs, and saved. The output ends with the command that repeats it.
    ///
    /// The command also fails if a kind of fault never took effect. Then try more seeds, or longer runs.
    Fuzz(Fuzz),
    /// Merges the results of `ftq fuzz --part` from several machines
    ///
    /// The result is that of one machine that ran all seeds. The command fails if a part is missing or
    /// incomplete.
    Merge(Merge),
    /// Switches off one rule of Raft at a time and checks that a violation is found
    ///
    /// This shows what a rule is for, and that the checkers can fail. For each rule with a switch, seeds are
    /// tried from 0 on. Exit code 1: without some rule, no run violated a guarantee.
    Ablations(Ablations),
    /// Visits every state of a small cluster, and checks the guarantees in each
    ///
    /// A seed tries one order of events. This tries all, within bounds: each timer can end at any step, and each
    /// message can be lost, late or repeated. The nodes run the real core.
    ///
    /// The answer is "complete", "stopped" at a limit, or a shortest run to a violation. That run is saved for
    /// `ftq replay` and `ftq open`.
    Explore(explore::Explore),
    /// Changes a line of Raft, and finds out whether that is unsafe or stuck
    ///
    /// Raft rests on twenty small decisions. Without an edit, the command lists them. With one, it searches for harm
    /// and for a stall among three to five nodes, with crashes and a bad network. That takes less than a minute, and
    /// gives the same answer on every machine.
    Edit(crate::edit::EditArgs),
    /// Repeats a saved simulation
    ///
    /// The run is the same as before, to the last bit. Without flags, the command prints its result.
    Replay(Replay),
    /// Explains why a value of a saved run is as it is
    ///
    /// The answer is one sentence, and then its causes, back to a client, a fault or an election timer. If
    /// the value is not as the question says, the answer says what is in the way.
    Explain(crate::explain::Explain),
    /// Writes the events of a saved run for other programs
    Export(Export),
    /// Reads the logs or the history of any Raft, and judges them
    ///
    /// It tells who led when, how long nobody did, and which warnings came before each election. Each
    /// guarantee is held in what the files show, broken at an instant, or cannot be judged.
    Check(crate::check::Check),
    /// Runs your own Raft under faults, and judges it
    ///
    /// The program must speak the protocol of Maelstrom, with the workload lin-kv: one JSON message a
    /// line, on standard input and output. The messages between its nodes show elections, logs and
    /// commits. The answers to clients must be linearizable.
    Test(crate::test_program::Test),
    /// Runs the tests of your Raft lab of MIT 6.5840, and judges each
    ///
    /// Run it in src/raft or src/raft1. It runs your own `go test`, and records every RPC, crash,
    /// disconnect and applied command. It names the first step that no correct Raft takes, even in a
    /// green test. Your files stay as they are.
    Lab(crate::lab::LabArgs),
    /// Measures FTQueue next to other programs
    Bench(Bench),
    /// Compares scenarios and writes a report with tables and plots
    ///
    /// A scenario is a cluster under a load of pushes. The scenarios run in turn, several times each. The
    /// report shows latencies, throughput, messages and disk writes, and which differences are more than
    /// chance. Ctrl-C ends the comparison early, with a report of the completed turns.
    #[cfg(feature = "evaluate")]
    Evaluate(crate::evaluate::Evaluate),
    /// Prints the completion script of a shell
    #[command(after_help = "Examples:
  source <(ftq completions bash)                          for this shell
  ftq completions bash > ~/.local/share/bash-completion/completions/ftq
  ftq completions zsh > ~/.zfunc/_ftq
  ftq completions fish > ~/.config/fish/completions/ftq.fish")]
    Completions(manual::Completions),
    /// Prints the manual page
    #[command(after_help = "Example:\n  ftq man | man -l -")]
    Man,
}

impl Command {
    /// Returns the words of this command that need Unix, or `None` if it works on every system.
    ///
    /// These commands flush the folders of nodes, keep a secret in a private file, or control processes through sockets and signals.
    pub(crate) fn part_for_unix(&self) -> Option<&'static str> {
        match self {
            Command::Cluster(_) => Some("cluster"),
            Command::Configure(_) => Some("configure"),
            Command::Node(_) => Some("node"),
            Command::Store(_) => Some("store"),
            Command::Controller(_) => Some("controller"),
            Command::Test(_) => Some("test"),
            Command::Lab(_) => Some("lab"),
            Command::Bench(bench) => matches!(bench.what, Measured::Servers(_)).then_some("bench servers"),
            #[cfg(feature = "evaluate")]
            Command::Evaluate(evaluate) => evaluate.part_for_unix(),
            _ => None,
        }
    }
}

/// Reports whether the arguments contain `--json`. Used before they are parsed, because an error must be JSON, too.
pub(crate) fn wants_json(mut args: impl Iterator<Item = OsString>) -> bool {
    args.by_ref().take_while(|arg| arg != "--").any(|arg| arg == "--json")
}

/// Returns a hint that names the right command, for a word that is no command.
pub(crate) fn instead_of(word: &str) -> Option<&'static str> {
    Some(match word {
        "members" | "member" | "add" | "remove" | "leave" => {
            "`ftq client members` lists the members, and `ftq client members --help` shows how to change them"
        }
        "join" => "`ftq node --join HOST` adds a node to the cluster on that host",
        "status" => "`ftq client members` shows the leader and the state of each member. `ftq health` checks one node",
        _ => return None,
    })
}

const SIM_EXAMPLES: &str = "Examples:
  ftq sim --seed 7 --nodes 5 --faults crash,partition
  ftq sim --seed 7 --trace run.ftq    saves the run, for `ftq open run.ftq`
  ftq sim --seed 3 --ablate check_previous_entry
                                      shows what happens without a rule of Raft";

const FUZZ_EXAMPLES: &str = "Examples:
  ftq fuzz --seeds 0..1000
  ftq fuzz --seeds 0..1000000 --minutes 30
  ftq fuzz --seeds 0..80000 --part 0/8 --json > part-0.json
                                runs the first of eight parts, for `ftq merge`";

#[derive(Debug, clap::Args)]
#[command(after_help = help::with_faults(SIM_EXAMPLES))]
pub(crate) struct Sim {
    /// The seed of the run
    #[arg(long, default_value_t = 0, allow_negative_numbers = true)]
    pub(crate) seed: u64,
    /// The number of nodes, 1 to 15 (default: drawn)
    #[arg(long, allow_negative_numbers = true, value_parser = clap::value_parser!(u8).range(1..=WORKERS_MAX as i64))]
    nodes: Option<u8>,
    /// The length of the phase with faults, in seconds of virtual time
    ///
    /// At most a day. After this phase, everything is repaired. The cluster must then agree and
    /// answer every client.
    #[arg(long, default_value_t = 60, allow_negative_numbers = true, value_parser = clap::value_parser!(u32).range(1..=i64::from(SECONDS_MAX)))]
    seconds: u32,
    /// The kinds of faults (default: drawn)
    ///
    /// `crash,drop` has two kinds, `all,-pause` every kind except `pause`. All kinds are below.
    #[arg(long, value_name = "all|none|LIST", value_parser = FaultKinds::parse)]
    faults: Option<FaultKinds>,
    /// The operations that clients submit in a virtual second, 0 to 10000 (default: drawn)
    #[arg(long, value_name = "OPS_PER_S", allow_negative_numbers = true, value_parser = clap::value_parser!(u32).range(0..=i64::from(RATE_MAX)))]
    rate: Option<u32>,
    #[command(flatten)]
    extensions: ExtensionFlags,
    /// A rule of Raft to switch off: see `ftq ablations --help`
    #[arg(long, value_name = "RULE", value_parser = rule)]
    ablate: Option<Rule>,
    /// The shortest election timeout, in milliseconds (default: drawn)
    ///
    /// At most 60000. If only some of the three timers are given, the others are those of the
    /// Raft paper: election timeouts of 150 to 300 ms, and a heartbeat every 50 ms.
    #[arg(long, value_name = "MS", allow_negative_numbers = true)]
    election_min: Option<u64>,
    /// The longest election timeout, in milliseconds (default: drawn)
    #[arg(long, value_name = "MS", allow_negative_numbers = true)]
    election_max: Option<u64>,
    /// The interval between heartbeats, in milliseconds (default: drawn)
    #[arg(long, value_name = "MS", allow_negative_numbers = true)]
    heartbeat: Option<u64>,
    /// The duration of every flush, in milliseconds, at most 60000 (default: drawn)
    #[arg(long, value_name = "MS", allow_negative_numbers = true, value_parser = clap::value_parser!(u64).range(0..=FLUSH_MS_MAX))]
    flush: Option<u64>,
    /// Saves the run, for `ftq replay`, `ftq export` and `ftq open`
    #[arg(long, value_name = "FILE")]
    pub(crate) trace: Option<PathBuf>,
    /// Prints one JSON object
    #[arg(long)]
    pub(crate) json: bool,
}

impl Sim {
    /// Returns the options for drawing the scenario.
    ///
    /// # Errors
    /// No leader can be elected with these timers, or a timer is too long.
    pub(crate) fn options(&self) -> Result<ScenarioOptions, String> {
        Ok(ScenarioOptions {
            nodes: self.nodes,
            seconds: Some(self.seconds),
            faults: self.faults,
            every_fault: self.faults.is_some(),
            rate: self.rate,
            ablate: self.ablate,
            features: self.extensions.features,
            priorities: self.extensions.priorities,
            timing: self.timing()?,
            flush: self.flush.map(Duration::from_millis),
        })
    }

    fn timing(&self) -> Result<Option<Timing>, String> {
        if (self.election_min, self.election_max, self.heartbeat) == (None, None, None) {
            return Ok(None);
        }
        let most = file::ELECTION_US_MAX / 1000;
        for (flag, value) in [
            ("--election-min", self.election_min),
            ("--election-max", self.election_max),
            ("--heartbeat", self.heartbeat),
        ] {
            if let Some(ms) = value.filter(|ms| *ms > most) {
                return Err(format!("{flag} {ms}: a timer can take at most {most} ms"));
            }
        }
        let paper = Timing::default();
        let or_paper = |ms: Option<u64>, paper| ms.map_or(paper, Duration::from_millis);
        let timing = Timing {
            election_min: or_paper(self.election_min, paper.election_min),
            election_max: or_paper(self.election_max, paper.election_max),
            heartbeat: or_paper(self.heartbeat, paper.heartbeat),
        };
        timing.check().map_err(|error| error.to_string())?;
        Ok(Some(timing))
    }
}

#[derive(Debug, clap::Args)]
#[command(after_help = help::with_faults(FUZZ_EXAMPLES))]
pub(crate) struct Fuzz {
    /// The seeds to run
    ///
    /// `A..B` excludes B, `A..=B` includes it. The result is the same on any number of threads.
    #[arg(long, value_name = "A..B|A..=B")]
    pub(crate) seeds: SeedRange,
    /// Runs only part I of N of the seeds, for `ftq merge`
    ///
    /// On eight machines, use 0/8 to 7/8.
    #[arg(long, value_name = "I/N")]
    pub(crate) part: Option<RangePart>,
    /// The length of each run's phase with faults, in seconds of virtual time
    #[arg(long, default_value_t = 60, allow_negative_numbers = true, value_parser = clap::value_parser!(u32).range(1..=i64::from(SECONDS_MAX)))]
    pub(crate) seconds: u32,
    /// The kinds of faults in every run (default: each seed draws some)
    ///
    /// `crash,drop` has two kinds, `all,-pause` every kind except `pause`. All kinds are below.
    #[arg(long, value_name = "all|none|LIST", value_parser = FaultKinds::parse)]
    pub(crate) faults: Option<FaultKinds>,
    /// The number of runs at the same time, 1 to 256 (default: the number of processors)
    #[arg(long, allow_negative_numbers = true, value_parser = clap::value_parser!(u16).range(1..=JOBS_MAX))]
    pub(crate) jobs: Option<u16>,
    /// Starts no new run after this many minutes
    #[arg(long, allow_negative_numbers = true, value_parser = minutes)]
    pub(crate) minutes: Option<f64>,
    /// Also fails if the clusters were mostly unavailable
    ///
    /// This is so if the median run acknowledged less than half of its operations, or any run
    /// less than a tenth. Runs of one or two nodes do not count.
    #[arg(long)]
    pub(crate) must_serve: bool,
    #[command(flatten)]
    pub(crate) extensions: ExtensionFlags,
    /// A rule of Raft to switch off in every run: see `ftq ablations --help`
    #[arg(long, value_name = "RULE", value_parser = rule)]
    pub(crate) ablate: Option<Rule>,
    /// The file for the reduced run, if one violates a guarantee
    ///
    /// The run as it was found is saved next to it, by default as failure.original.ftq.
    #[arg(long, value_name = "FILE", default_value = "failure.ftq")]
    pub(crate) trace: PathBuf,
    /// Prints one JSON object
    #[arg(long)]
    pub(crate) json: bool,
}

#[derive(Debug, clap::Args)]
#[command(after_help = "Example:\n  ftq merge part-*.json")]
pub(crate) struct Merge {
    /// Files with the output of `ftq fuzz --json`, or `-` for standard input
    ///
    /// Each file can have several parts. Lines that are not JSON objects are skipped, so you can
    /// pass collected logs.
    #[arg(required = true, value_name = "FILE")]
    pub(crate) files: Vec<PathBuf>,
    /// Prints one JSON object
    #[arg(long)]
    pub(crate) json: bool,
}

#[derive(Debug, clap::Args)]
#[command(after_help = help::rules())]
pub(crate) struct Ablations {
    /// Tests only this rule
    #[arg(long, value_name = "RULE", value_parser = rule)]
    pub(crate) rule: Option<Rule>,
    /// Gives up on a rule after this many seeds
    #[arg(long, default_value_t = 2_000, allow_negative_numbers = true, value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) seeds_max: u64,
    /// The number of rules at the same time, 1 to 256 (default: the number of processors)
    #[arg(long, allow_negative_numbers = true, value_parser = clap::value_parser!(u16).range(1..=JOBS_MAX))]
    pub(crate) jobs: Option<u16>,
    /// Searches for nothing, and only repeats the runs of a table that `--table` wrote: in a second instead of minutes
    #[arg(long, value_name = "FILE", conflicts_with_all = ["rule", "seeds_max", "table", "json"])]
    pub(crate) known: Option<PathBuf>,
    /// Also writes the result to this file, as a table in Markdown
    #[arg(long, value_name = "FILE")]
    pub(crate) table: Option<PathBuf>,
    /// Prints one JSON object
    #[arg(long)]
    pub(crate) json: bool,
}

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  ftq replay failure.ftq --until violation
  ftq replay failure.ftq --at 12.5    prints the state of each node after 12.5 s")]
pub(crate) struct Replay {
    /// A run that `ftq sim --trace`, `ftq fuzz` or `ftq explore` saved
    pub(crate) file: PathBuf,
    /// Stops at this time and prints the state of every node, in seconds of virtual time
    #[arg(long, value_name = "SECONDS", allow_negative_numbers = true, value_parser = instant, conflicts_with = "until")]
    pub(crate) at: Option<f64>,
    /// Stops at the violation, and prints the events of the second before it
    ///
    /// If the violation is about answers to clients, this also prints their earlier calls.
    #[arg(long, value_name = "violation", value_parser = ["violation"])]
    pub(crate) until: Option<String>,
    /// Prints one JSON object
    #[arg(long)]
    pub(crate) json: bool,
}

#[derive(Debug, clap::Args)]
#[command(after_help = FORMATS)]
pub(crate) struct Export {
    /// A saved simulation, or a run that the page or `ftq cluster` has recorded
    pub(crate) file: PathBuf,
    /// The format
    #[arg(long, value_name = "jsonl|shiviz|chrome|perfetto|history|tla|raft-events|html")]
    pub(crate) to: ExportAs,
    /// The file to write (default: standard output)
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
    /// For html: the folder of a built page, instead of the page inside this program
    #[arg(long, value_name = "FOLDER")]
    pub(crate) site: Option<PathBuf>,
}

/// What an export is: the events of the run, or a page that plays it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ExportAs {
    Events(To),
    Page,
}

impl FromStr for ExportAs {
    type Err = String;

    fn from_str(text: &str) -> Result<ExportAs, String> {
        match text {
            "html" => Ok(ExportAs::Page),
            text => (text.parse().map(ExportAs::Events)).map_err(|why: String| format!("{why}, html")),
        }
    }
}

/// The format of events: one that the page writes, too, Perfetto's own, a module of TLA+, or the one that any Raft can write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum To {
    Text(Format),
    Perfetto,
    Tla,
    RaftEvents,
}

impl FromStr for To {
    type Err = String;

    fn from_str(text: &str) -> Result<To, String> {
        match text {
            "perfetto" => Ok(To::Perfetto),
            "tla" => Ok(To::Tla),
            "raft-events" => Ok(To::RaftEvents),
            text => text
                .parse()
                .map(To::Text)
                .map_err(|why: String| format!("{why}, perfetto, tla, raft-events")),
        }
    }
}

const FORMATS: &str = "Formats:
  jsonl     one JSON object a line, for your own programs; whole numbers from
            2^53 on are text
  shiviz    vector clocks, for https://bestchai.bitbucket.io/shiviz/
  chrome    trace events, for https://ui.perfetto.dev and chrome://tracing
  perfetto  Perfetto's own format, for https://ui.perfetto.dev: a third smaller
            than chrome
  history   the calls of clients and their answers, for checkers of
            linearizability (Jepsen's EDN)
  tla       the steps of all nodes as a module of TLA+, which `cargo xtask spec`
            compares with the specification
  raft-events
            roles, votes, logs and messages, in the format that any Raft can
            write for `ftq check`
  html      the whole page with this run inside; it opens with a double click,
            without a network

Examples:
  ftq export failure.ftq --to html --out failure.html
  ftq export failure.ftq --to perfetto --out failure.pftrace

Exit codes:
  0  the file was written
  1  the file was written, and its run violates a guarantee
  2  the file was not written";

#[derive(Debug, clap::Args)]
pub(crate) struct Bench {
    #[command(subcommand)]
    pub(crate) what: Measured,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Measured {
    /// Measures the commits of FTQueue's Raft core, next to raft-rs
    ///
    /// All cores run in memory, on one thread. Exit code 1: FTQueue's core is slower than raft-rs in some case.
    Core(BenchCore),
    /// Measures three server processes of FTQueue, next to three of etcd
    ///
    /// Both flush a write on two disks before they answer it. The command measures writes a second, their
    /// latency, and the memory of idle processes. For FTQueue, it also measures the memory and the start
    /// with a million items, and how long the cluster does not answer after its leader is killed.
    ///
    /// The clients use etcd's JSON gateway. If the program `ftq-peers` is installed, they also use its faster gRPC
    /// interface.
    Servers(BenchServers),
}

#[derive(Debug, clap::Args)]
pub(crate) struct BenchCore {
    /// Measures OmniPaxos, too; needs the program `ftq-peers`
    ///
    /// That program is a package of its own, so that `ftq` installs without OmniPaxos. It must be in the folder of
    /// `ftq` or on the PATH. In a clone of FTQueue, `cargo install --path crates/tools/peers` installs it.
    #[arg(long)]
    pub(crate) peers: bool,
    /// Prints one JSON object
    #[arg(long)]
    pub(crate) json: bool,
}

#[derive(Debug, clap::Args)]
pub(crate) struct BenchServers {
    /// The program of etcd; without one, only FTQueue is measured
    #[arg(long, value_name = "PROGRAM", default_value = "etcd")]
    pub(crate) etcd: PathBuf,
    /// A folder on the disk to measure; the command deletes its own files afterwards
    #[arg(long, value_name = "DIR", default_value = ".")]
    pub(crate) dir: PathBuf,
    /// How long each of three turns writes, 1 to 600 seconds
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u16).range(1..=600))]
    pub(crate) seconds: u16,
    /// How often the leader is killed, 0 to 10000
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = clap::value_parser!(u16).range(0..=10_000))]
    pub(crate) kills: u16,
    /// Prints one JSON object
    #[arg(long)]
    pub(crate) json: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Without this test, only the first use of a command would show such a mistake.
    #[test]
    fn every_command_is_defined_correctly() {
        <Args as clap::CommandFactory>::command().debug_assert();
    }

    #[test]
    fn only_commands_for_real_nodes_need_unix() {
        let part = |line: &str| {
            let args = <Args as clap::Parser>::try_parse_from(line.split(' '));
            args.unwrap().command.part_for_unix()
        };
        assert_eq!(part("ftq cluster --nodes 3"), Some("cluster"));
        assert_eq!(part("ftq bench servers"), Some("bench servers"));
        for line in [
            "ftq open",
            "ftq check x.log",
            "ftq fuzz --seeds 0..10",
            "ftq bench core",
            "ftq client",
        ] {
            assert_eq!(part(line), None, "{line}");
        }
    }
}
