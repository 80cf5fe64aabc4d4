//! `ftq store recover`: shows what each copy has, asks, and founds a new history from the best data.

use std::io::{IsTerminal, Write, stderr, stdin};
use std::path::{Path, PathBuf};

use node::guards::Doubt;
use node::node_names;
use raft_core::{LogIndex, MEMBERS_MAX, NodeId};
use server::store::{Condition, Finding, RecoveryPlan, SavedData, Source, Store, Summary, Survey};

use super::archive;
use super::restore::{next_steps, targets, whereabouts};
use crate::cluster_file::{ClusterFile, DataFolder};
use crate::exit::Exit;
use crate::out;

pub(super) const EXAMPLES: &str = "On one machine, stop all nodes, and then:
  ftq store recover --dry-run    shows the copies and what may be lost
  ftq store recover              shows the same, asks, and recovers

On several machines, stop all nodes. Put every node-N that is left into one folder, also the damaged ones, and copy this \
folder to each machine. Start the nodes when all are recovered:
  ftq store recover --from DIR --id 1
  ftq store recover --from DIR --id 2 --epoch EPOCH

If a machine of cluster.toml is gone for good, change the nodes in that file first.";

#[derive(Debug, clap::Args)]
pub(super) struct Recover {
    #[command(flatten)]
    config: ClusterFile,
    #[command(flatten)]
    data: DataFolder,
    /// Only shows the copies and what may be lost, and changes nothing
    #[arg(long)]
    dry_run: bool,
    /// Does not ask; needed without a terminal
    #[arg(long, short)]
    yes: bool,
    /// A folder with copies of the folders node-N, or a backup; `-` for standard input (default: the data of the nodes on this machine)
    #[arg(long, value_name = "DIR")]
    from: Option<PathBuf>,
    /// The node, if each node runs on its own machine (default: all nodes)
    #[arg(long, value_name = "N", requires = "from", value_parser = clap::value_parser!(u8).range(1..=MEMBERS_MAX as i64))]
    id: Option<u8>,
    /// The epoch that the recovery on the first machine has printed (default: a new one)
    #[arg(long, value_name = "N", requires = "from")]
    epoch: Option<u64>,
}

/// Runs the command.
///
/// # Errors
/// A node runs, the copies allow no history, nobody has agreed, or the system refuses.
pub(super) fn recover(args: &Recover) -> Result<Exit, String> {
    let config = args.data.config(&args.config)?;
    let is_own = |from: &&Path| same_file::is_same_file(from, Path::new(".").join(&config.folder)).unwrap_or(false);
    if let Some(from) = args.from.as_deref().filter(is_own) {
        return Err(format!(
            "{} has the data that the recovery replaces: omit --from, or copy the folders of the nodes to another folder",
            from.display()
        ));
    }
    let (store, nodes) = (Store::of(&config), targets(&config, args.id, args.epoch)?);
    let unpacked = args.from.as_deref().is_some_and(archive::is_stream).then(|| archive::read(&config)).transpose()?;
    let survey = store.survey(unpacked.as_ref().map(|folder| folder.path()).or(args.from.as_deref()))?;
    if survey.source != Source::Interrupted {
        out::print(&survey.copies.iter().map(finding_text).collect::<String>())?;
        out::print(&survey.saved.iter().map(|saved| saved_text(store, saved)).collect::<String>())?;
    }
    let plan = survey.plan.as_ref().map_err(Clone::clone)?;
    out::print(&plan_text(store, &survey, plan))?;
    let checked = check(store, &nodes, survey.source, plan, args.epoch);
    if args.dry_run {
        checked.unwrap_or_else(|why| out::warn(&format!("the recovery cannot start yet: {why}")));
        out::print("Nothing was changed\n")?;
        return Ok(Exit::Clean);
    }
    checked?;
    if !args.yes {
        confirm()?;
    }
    let restored = store.recover(&nodes, survey, args.epoch)?;
    let mut text = whereabouts(&config, &nodes, &restored);
    text += &format!(
        "recovered {} up to entry {}, in epoch {}\n",
        out::counted(nodes.len() as u64, "node"),
        restored.last_index.0,
        restored.epoch
    );
    if args.id.is_some() && args.epoch.is_none() && config.nodes.len() > 1 {
        text += &format!("Recover each other node from the same copies, with --epoch {}\n", restored.epoch);
    }
    out::print(&(text + &next_steps(&restored)))?;
    Ok(Exit::Clean)
}

/// Checks that all machines take part, that no node runs, and that no later data would be replaced.
fn check(
    store: Store<'_>,
    nodes: &[NodeId],
    source: Source,
    plan: &RecoveryPlan,
    epoch: Option<u64>,
) -> Result<(), String> {
    let config = store.config;
    let absent = config.nodes.iter().find(|node| !config.folder_of(node.id).exists());
    if let Some(absent) = absent.filter(|_| source == Source::Nodes && config.has_several_hosts()) {
        return Err(format!(
            "cluster.toml places {} on {}, and it has no folder here. Put every node-N that is left into one folder DIR, copy it to each machine, and run \
             `ftq store recover --from DIR --id N` there. If a machine is gone for good, change the nodes in cluster.toml first",
            absent.id, absent.host
        ));
    }
    if source == Source::Copies {
        for node in store.check_replaceable(nodes, plan)? {
            out::print(&format!(
                "The present data of {node} belongs to another cluster or epoch. The new history has none of it\n"
            ))?;
        }
    }
    store.check_stopped(&plan.state, nodes, epoch)?.iter().for_each(|warning| out::warn(warning));
    Ok(())
}

/// Asks the person at the terminal.
fn confirm() -> Result<(), String> {
    if !stdin().is_terminal() {
        return Err("nothing was changed, because there is no terminal to ask. To recover, add --yes".to_owned());
    }
    // If standard error is closed, nothing else is left to report that.
    let _ = write!(stderr(), "Found the new history? [y/N] ");
    let mut answer = String::new();
    let read = stdin().read_line(&mut answer);
    read.map_err(|error| format!("nothing was changed, because the answer cannot be read: {error}"))?;
    match answer.trim().to_lowercase().as_str() {
        "y" | "yes" => Ok(()),
        _ => Err("nothing was changed".to_owned()),
    }
}

fn finding_text(Finding { node, condition }: &Finding) -> String {
    match condition {
        Condition::Empty => format!("{node}: empty\n"),
        Condition::Intact(log) => format!("{node}: intact; {}\n", summary_text(log)),
        Condition::InDoubt(log, doubt) => format!("{node}: {doubt}; {}\n", summary_text(log)),
        Condition::Damaged { why, reaches, is_complete } => {
            let rest = match (*reaches, is_complete) {
                (LogIndex::ZERO, _) => "none of it is used".to_owned(),
                (last, true) => format!("with the other copies, it is complete up to its last entry, {}", last.0),
                (last, false) => format!("its intact records reach entry {}", last.0),
            };
            format!("{node}: damaged; {rest}\n  {why}\n")
        }
    }
}

fn saved_text(store: Store<'_>, saved: &SavedData) -> String {
    let node = saved.state.node;
    let mut text = format!(
        "{node}: set aside, with committed entries that its leader lacked; {}\n",
        summary_text(&store.summary(&saved.state))
    );
    text += &format!("  To continue from this log instead:  ftq store recover --from {}", out::quoted(&saved.folder));
    let config = store.config;
    if config.nodes.iter().all(|founder| config.folder_of(founder.id).exists()) {
        return text + "\n";
    }
    text + &format!(
        " --id {}\n  Then copy that folder to the other machines, and recover their nodes from it\n",
        node.0
    )
}

fn summary_text(log: &Summary) -> String {
    let snapshot = match log.snapshot_index {
        LogIndex::ZERO => "no snapshot".to_owned(),
        last => format!("snapshot up to entry {}", last.0),
    };
    let (term, index) = log.last_entry;
    format!("last entry {} of {}; {snapshot}; {}", index.0, server::term_name(term), log.members)
}

/// Returns what the new history has, and what it may lack.
fn plan_text(store: Store<'_>, survey: &Survey, plan: &RecoveryPlan) -> String {
    let log = summary_text(&store.summary(&plan.state));
    let founders = node_names(&store.config.members());
    let replaced =
        format!("Its members are the nodes of cluster.toml: {founders}. Replaced data stays in node-N/replaced-*\n");
    if survey.source == Source::Interrupted {
        return format!("An interrupted recovery has chosen the log of the new history: {log}\n{replaced}");
    }
    let origin = if plan.is_merged {
        "the intact records of all copies".to_owned()
    } else {
        format!("the copy of {}", plan.state.node)
    };
    let mut text = format!("\nThe new history starts from {origin}: {log}\n{replaced}");
    let is_unused = |copy: &Finding| matches!(copy.condition, Condition::InDoubt(_, Doubt::NeverRan));
    if survey.source == Source::Nodes && survey.copies.len() >= plan.unread.len() && survey.copies.iter().all(is_unused)
    {
        return text
            + "No node has run from these folders since their restore or recovery, so you need no further one. It would only choose another epoch. \
            If they have run from other folders, only those have the later operations\n";
    }
    if !plan.unread.is_empty() {
        text += &format!("Voters without a complete copy: {}\n", node_names(&plan.unread));
    }
    text += match (plan.may_lose, survey.source) {
        _ if plan.is_saved_data => "Operations that the cluster has acknowledged without this log will be lost\n",
        _ if !survey.saved.is_empty() => "Acknowledged operations that only the data set aside has will be lost\n",
        (true, _) => {
            "Acknowledged operations may be lost: these voters are a majority, and can have committed later entries\n"
        }
        (false, Source::Copies) => "Nothing is lost that was acknowledged before the copies were made\n",
        (false, _) => "Nothing is lost that was acknowledged\n",
    };
    if plan.can_elect && survey.source == Source::Nodes && survey.saved.is_empty() {
        text += "The intact nodes are a majority, so you need no recovery: start them, and then the others\n";
    }
    text
}
