//! `ftq store show`: prints the data of nodes, as text or as JSON.

use std::time::Instant;

use ftqueue::{Command, Output};
use node::joining::LoggedAddress;
use raft_core::{Entry, LogIndex, NodeId, Payload};
use serde_json::{Value, json};
use server::config::ClusterConfig;
use server::store::{Outcome, Store, StoredState};
use server::{short_term, term_name};

use crate::out;

pub(super) const EXAMPLES: &str = "Examples:
  ftq store show --id 1 --committed --json > committed.json
                                 index, term, command and outcome of each
                                 committed entry of node 1 that no snapshot
                                 has replaced
  ftq store show --entries 5     the last five entries of each node
  ftq store show --data monday   the data in a backup";

/// The default of `--entries`.
const ENTRIES: usize = 20;

#[derive(Debug, clap::Args)]
pub(super) struct Flags {
    /// Prints only the last N entries (default: 20, or all with --committed)
    #[arg(long, value_name = "N")]
    entries: Option<usize>,
    /// Prints the entries that the node knows to be committed, except those that a snapshot has replaced
    #[arg(long)]
    committed: bool,
    /// Prints one JSON object
    #[arg(long)]
    json: bool,
}

/// The data of one node, and the part of its log to print.
struct Shown {
    state: StoredState,
    /// The number of queues in the snapshot.
    queues: usize,
    /// The outcomes of the first entries of the log, which are the committed ones.
    outcomes: Vec<Outcome>,
    /// The positions in the log of the entries to print.
    positions: std::ops::Range<usize>,
}

/// Prints the data of these nodes.
///
/// # Errors
/// A node has no data, or its data is damaged or cannot be read.
pub(super) fn show(config: &ClusterConfig, nodes: &[NodeId], flags: &Flags) -> Result<(), String> {
    let (store, deadline) = (Store::of(config), Instant::now() + Store::COMMIT_LAG);
    let mut objects = Vec::new();
    for &node in nodes {
        let shown = Shown::new(store.inspect_settled(node, deadline)?, flags)?;
        let (committed, last) = (shown.state.committed.0, shown.state.last_entry().1.0);
        if flags.committed && committed < last {
            out::warn(&format!(
                "{node} has entries up to {last}, but its data does not say that those after {committed} are committed. Leave out \
                 --committed to see them"
            ));
        }
        if flags.json {
            objects.push(shown.json());
        } else {
            out::print(&shown.text())?;
        }
    }
    if flags.json {
        out::print_json(Value::from_iter([("nodes", objects)]))?;
    }
    Ok(())
}

impl Shown {
    fn new(state: StoredState, flags: &Flags) -> Result<Shown, String> {
        let replica = state.replica().ok_or_else(|| {
            format!(
                "{}: this version cannot read the queues in its snapshot. Use the version of FTQueue that wrote it",
                state.node
            )
        })?;
        let queues = replica.queues().queues().len();
        let outcomes = state.outcomes(replica);
        let (end, count) = if flags.committed { (outcomes.len(), usize::MAX) } else { (state.log.len(), ENTRIES) };
        Ok(Shown { state, queues, outcomes, positions: end.saturating_sub(flags.entries.unwrap_or(count))..end })
    }

    /// Returns the entries to print, each with its outcome if it is committed.
    fn entries(&self) -> impl Iterator<Item = (LogIndex, &Entry<Command>, Option<Outcome>)> {
        let entries = self.state.entries().enumerate();
        let entries = entries.take(self.positions.end).skip(self.positions.start);
        entries.map(|(position, (index, entry))| (index, entry, self.outcomes.get(position).copied()))
    }

    fn text(&self) -> String {
        let state = &self.state;
        let voted = match state.hard_state.voted_for {
            None => "no vote".to_owned(),
            Some(NodeId::NOBODY) => "no vote until it has caught up".to_owned(),
            Some(node) => format!("voted for {node}"),
        };
        let mut text =
            format!("{}: {}, {voted}; storage = \"{}\"\n", state.node, term_name(state.hard_state.term), state.storage);
        if let Some((index, configuration)) = state.configuration() {
            text += &format!("  members since entry {}: {configuration}\n", index.0);
            for node in
                configuration.members.iter().filter_map(|member| LoggedAddress::decode(&member.address)?.of(member.id))
            {
                text += &format!("    {} at {}\n", node.id, node.address());
            }
        }
        if let Some(snapshot) = &state.snapshot {
            text += &format!(
                "  a snapshot replaces the entries up to {} of {}: {}\n",
                snapshot.last_included_index.0,
                term_name(snapshot.last_included_term),
                out::counted(self.queues as u64, "queue")
            );
        }
        if self.positions.start > 0 {
            text += &format!("  … {} earlier\n", out::counted(self.positions.start as u64, "entry"));
        }
        if state.hard_state.term.epoch() > 0 {
            text += "  terms count from the restore or recovery; entries from before it have term 0\n";
        }
        for (index, entry, outcome) in self.entries() {
            let result = match outcome {
                Some(Outcome::Applied(Some(Output::Answered(Ok(answer))))) => format!("  applied: {answer}"),
                Some(Outcome::Refused(output)) => format!("  refused: {output}"),
                Some(Outcome::Duplicate(_)) => "  duplicate: not applied again".to_owned(),
                Some(Outcome::Applied(_)) | None => String::new(),
            };
            text += &format!("  {:>6}  {}  {}{result}\n", index.0, short_term(entry.term), text_of(&entry.payload));
        }
        let (committed, last) = (state.committed.0, state.last_entry().1.0);
        text + &format!("  known to be committed: up to entry {committed} of {last}\n")
    }

    fn json(&self) -> Value {
        let state = &self.state;
        let voted_for = state.hard_state.voted_for;
        let members = state.configuration().map(|(index, configuration)| {
            json!({
                "index": index.0,
                "voters": Vec::from_iter(configuration.voters()),
                "next_voters": Vec::from_iter(configuration.next_voters()),
                "learners": Vec::from_iter(configuration.learners()),
            })
        });
        let snapshot = state.snapshot.as_ref().map(|snapshot| {
            json!({
                "last_index": snapshot.last_included_index.0,
                "last_term": snapshot.last_included_term.0,
                "queues": self.queues,
            })
        });
        let mut object = json!({
            "node": state.node.0,
            "storage": state.storage,
            "term": state.hard_state.term.0,
            "voted_for": voted_for.filter(|node| *node != NodeId::NOBODY),
            "is_rejoining": voted_for == Some(NodeId::NOBODY),
            "members": members,
            "snapshot": snapshot,
            "commit_index": state.committed.0,
            "last_index": state.last_entry().1.0,
        });
        // The macro would copy the list.
        object["entries"] = self.entries().map(entry_json).collect();
        object
    }
}

fn text_of(payload: &Payload<Command>) -> String {
    match payload {
        Payload::Configuration(configuration) => format!("members: {configuration}"),
        Payload::NoOp => "no-op: a leader starts its term".to_owned(),
        Payload::Command(command) => command.to_string(),
    }
}

fn entry_json((index, entry, outcome): (LogIndex, &Entry<Command>, Option<Outcome>)) -> Value {
    let (name, output) = match outcome {
        None => (None, None),
        Some(Outcome::Applied(output)) => (Some("applied"), output),
        Some(Outcome::Refused(output)) => (Some("refused"), Some(output)),
        Some(Outcome::Duplicate(output)) => (Some("duplicate"), Some(output)),
    };
    let mut object = json!({
        "index": index.0,
        "term": entry.term.0,
        "command": text_of(&entry.payload),
        "committed": outcome.is_some(),
        "outcome": name,
        "answer": output.map(|output| output.to_string()),
    });
    if let Payload::Command(Command::Write { session, sequence, write }) = &entry.payload {
        // As a person types it, and with all items.
        object["command"] = write.to_string().into();
        object["session"] = session.to_string().into();
        object["sequence"] = sequence.0.into();
    }
    object
}
