//! The command line: the list of all commands. The help texts teach, so keep them true.
//!
//! The flags of each command are in its own file.
//!
//! `help` wraps long lines. So a paragraph is a single line, also in the text after the flags. Examples and tables are lines that start with a space.

use std::ffi::OsString;

use clap::{Parser, Subcommand};

use crate::ablations::Ablations;
use crate::bench::{Bench, Measured};
use crate::export::Export;
use crate::fuzz::Fuzz;
use crate::merge::Merge;
use crate::replay::Replay;
use crate::sim::Sim;
use crate::{client, configure, controller, explore, help, manual, open, servers, store};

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
    /// Prints the token or the certificate that an HTTP client needs
    Credentials(crate::credentials::Credentials),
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
        for line in ["ftq open", "ftq check x.log", "ftq fuzz --seeds 0..10", "ftq bench core", "ftq client"] {
            assert_eq!(part(line), None, "{line}");
        }
    }
}
