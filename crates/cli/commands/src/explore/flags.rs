//! The flags of `ftq explore`, and the search that they describe.

use std::path::PathBuf;

use clap::builder::RangedI64ValueParser;
use explore::{Bounds, CASES, Case, Cluster, MESSAGES_MAX, Milestone, Mistakes, Start, TIMES_MAX};
use raft_core::{Features, Instant, Rule};

use crate::extension_flags::features;
use crate::flag_values::{JOBS_MAX, instant, minutes, rule};
use crate::scenario_file;

/// The most memory that can be allowed, in GB.
const GIGABYTES_MAX: f64 = 4_096.0;

const EXAMPLES: &str = "Examples:
  ftq explore --terms 1                 a search of a second
  ftq explore transfer                  one of the cases above
  ftq explore --ablate vote_once        finds the shortest run to a violation
  ftq explore --from run.ftq --at 12.5 --crashes 1
                                        tries all that can follow an instant

Exit codes:
  0  complete, and no violation
  1  a guarantee was violated, or an unchanged case missed its subject
  2  nothing was done: wrong arguments, an unreadable file
  3  the limit of memory or time has stopped the search";

#[derive(Debug, clap::Args)]
#[command(after_help = help(), allow_negative_numbers = true)]
pub(crate) struct Explore {
    /// The cluster and the bounds, unless flags set them; all cases are below
    #[arg(default_value = CASES[0].name, value_parser = case)]
    pub(super) case: Case,
    #[command(flatten)]
    cluster: ClusterFlags,
    #[command(flatten)]
    bounds: BoundFlags,
    /// Starts at an instant of this saved simulation, with its cluster, instead of with empty disks
    ///
    /// At that instant, all faults end, all writes finish, and all messages in flight are lost. The bounds
    /// count from there.
    #[arg(long, value_name = "FILE", requires = "at", conflicts_with = "ClusterFlags", help_heading = "Start")]
    pub(super) from: Option<PathBuf>,
    /// The instant in the saved simulation, in seconds of virtual time
    #[arg(long, value_name = "SECONDS", requires = "from", value_parser = instant, help_heading = "Start")]
    pub(super) at: Option<f64>,
    /// A rule of Raft to switch off: see `ftq ablations --help`
    #[arg(long, value_name = "RULE", value_parser = rule, help_heading = "Mistakes")]
    ablate: Option<Rule>,
    /// Lets wiped nodes guess when they may vote again, as earlier releases did
    #[arg(long, help_heading = "Mistakes")]
    pub(super) guess: bool,
    /// Stops when the search needs this much memory, in GB
    #[arg(long, value_name = "GB", default_value_t = 4.0, value_parser = gigabytes, help_heading = "Limits")]
    pub(super) memory: f64,
    /// Stops after this many minutes
    #[arg(long, value_parser = minutes, help_heading = "Limits")]
    pub(super) minutes: Option<f64>,
    /// The number of threads, 1 to 256 (default: the number of processors)
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=JOBS_MAX), help_heading = "Limits")]
    pub(super) jobs: Option<u16>,
    /// Also visits states that differ only in the numbers of their nodes
    #[arg(long, help_heading = "Limits")]
    no_symmetry: bool,
    /// The file for the run to a violation
    #[arg(long, value_name = "FILE", default_value = "failure.ftq", help_heading = "Output")]
    pub(super) trace: PathBuf,
    /// Prints one JSON object
    #[arg(long, help_heading = "Output")]
    pub(super) json: bool,
}

#[derive(Debug, Default, PartialEq, clap::Args)]
#[command(next_help_heading = "Cluster (default: that of the case)")]
struct ClusterFlags {
    /// The number of founders, 1 to 15
    #[arg(long, value_name = "N", value_parser = between(1, TIMES_MAX))]
    nodes: Option<u8>,
    /// The number of further nodes, which a change of the members can add
    #[arg(long, value_name = "N", value_parser = between(0, TIMES_MAX))]
    spares: Option<u8>,
    /// The extensions of Raft: see `ftq sim --help`
    #[arg(long, value_name = "all|none|LIST", value_parser = features)]
    features: Option<Features>,
    /// Lets a node take a snapshot after this many applied entries
    #[arg(long, value_name = "N", value_parser = between(1, TIMES_MAX))]
    snapshot_after: Option<u8>,
}

#[derive(Debug, Default, PartialEq, clap::Args)]
#[command(next_help_heading = "Bounds (default: those of the case)")]
struct BoundFlags {
    /// The number of new terms; this and the counts below are at most 15
    #[arg(long, value_name = "N", value_parser = between(0, TIMES_MAX))]
    terms: Option<u8>,
    /// The number of commands
    #[arg(long, value_name = "N", value_parser = between(0, TIMES_MAX))]
    commands: Option<u8>,
    /// The number of messages in flight at once, 1 to 6; if there would be more, every way to lose some is tried
    #[arg(long, value_name = "N", value_parser = between(1, MESSAGES_MAX))]
    messages: Option<u8>,
    /// The number of unfinished writes of each node; with 0, each write finishes at once
    #[arg(long, value_name = "N", value_parser = between(0, TIMES_MAX))]
    writes: Option<u8>,
    /// The number of crashes
    #[arg(long, value_name = "N", value_parser = between(0, TIMES_MAX))]
    crashes: Option<u8>,
    /// The number of wiped disks
    #[arg(long, value_name = "N", value_parser = between(0, TIMES_MAX))]
    wipes: Option<u8>,
    /// The number of changes of the members; each adds or removes one voter
    #[arg(long, value_name = "N", value_parser = between(0, TIMES_MAX))]
    changes: Option<u8>,
    /// The number of transfers of the leadership
    #[arg(long, value_name = "N", value_parser = between(0, TIMES_MAX))]
    transfers: Option<u8>,
}

impl Explore {
    pub(super) fn bounds(&self) -> Bounds {
        let (flags, case) = (&self.bounds, self.case.bounds);
        Bounds {
            terms: flags.terms.unwrap_or(case.terms),
            commands: flags.commands.unwrap_or(case.commands),
            messages: flags.messages.unwrap_or(case.messages),
            writes: flags.writes.unwrap_or(case.writes),
            crashes: flags.crashes.unwrap_or(case.crashes),
            wipes: flags.wipes.unwrap_or(case.wipes),
            changes: flags.changes.unwrap_or(case.changes),
            transfers: flags.transfers.unwrap_or(case.transfers),
        }
    }

    /// Returns the first state of the search.
    pub(super) fn start(&self) -> Result<Start, String> {
        let mistakes = Mistakes { ablate: self.ablate, guess: self.guess };
        let start = match (&self.from, self.at) {
            (Some(file), Some(seconds)) => {
                let at = Instant((seconds * 1e6).round() as u64);
                Start::saved(scenario_file::read(file)?, at, mistakes)
                    .map_err(|why| format!("{}: {why}", file.display()))?
            }
            _ => Start::empty(self.cluster(), mistakes)?,
        };
        let (bounds, features) = (self.bounds(), start.settings().features);
        if bounds.changes > 0 && !features.change_members {
            return Err("these nodes refuse every change: they need the feature change_members".to_owned());
        }
        if self.guess && (bounds.wipes == 0 || !features.rejoin_as_learner) {
            return Err("--guess needs --wipes, and nodes with the feature rejoin_as_learner".to_owned());
        }
        Ok(if self.no_symmetry { start.without_symmetry() } else { start })
    }

    fn cluster(&self) -> Cluster {
        let (flags, case) = (&self.cluster, self.case.cluster);
        Cluster {
            nodes: flags.nodes.unwrap_or(case.nodes),
            spares: flags.spares.unwrap_or(case.spares),
            features: flags.features.unwrap_or(case.features),
            snapshot_after: flags.snapshot_after.map(u64::from).or(case.snapshot_after),
            ..case
        }
    }

    /// Returns what must happen in the search. Only an unchanged case promises anything.
    pub(super) fn promised(&self) -> &[Milestone] {
        let has_own_size = self.cluster != ClusterFlags::default() || self.bounds != BoundFlags::default();
        let is_changed = has_own_size || self.from.is_some() || self.ablate.is_some();
        if is_changed { &[] } else { self.case.shows }
    }
}

fn between(least: u8, most: u8) -> RangedI64ValueParser<u8> {
    clap::value_parser!(u8).range(i64::from(least)..=i64::from(most))
}

fn case(text: &str) -> Result<Case, String> {
    CASES.iter().copied().find(|case| case.name == text).ok_or_else(|| {
        let names: Vec<&str> = CASES.iter().map(|case| case.name).collect();
        format!("use one of {}. For a saved run, use --from", names.join(", "))
    })
}

fn gigabytes(text: &str) -> Result<f64, String> {
    match text.parse() {
        Ok(gigabytes) if gigabytes > 0.0 && gigabytes <= GIGABYTES_MAX => Ok(gigabytes),
        _ => Err(format!("use a number of GB, more than 0 and at most {GIGABYTES_MAX}")),
    }
}

fn help() -> String {
    let cases: Vec<String> = CASES.iter().map(|it| format!("  {:<9} {}", it.name, it.about)).collect();
    format!("Cases:\n{}\n\n{EXAMPLES}", cases.join("\n"))
}
