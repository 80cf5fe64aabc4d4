//! Translates the commands and snapshots that nodes apply.

use std::collections::HashMap;

use observed::published::Record;
use serde_json::Value;

use super::Translation;
use super::numbering::Numbering;
use crate::fields::Rpc;
use crate::transcript::{Applied, Item, Transcript, name};

/// Reports whether a program applies its commands under the indexes of their entries. Some do not count their empty entries.
pub(crate) fn have_log_indexes(transcript: &Transcript, numbering: &Numbering) -> bool {
    let mut unseen: HashMap<u64, Vec<&Value>> = HashMap::new();
    for (_, item) in transcript {
        if let Item::Applied(applied) = item
            && let Some(command) = applied.command.as_ref().filter(|it| !it.is_null())
        {
            unseen.entry(applied.index).or_default().push(command);
        }
    }
    for (_, item) in transcript {
        if let Item::Sent(sent) = item
            && let Rpc::Append(append) = &sent.rpc
            && let Some(previous) = numbering.previous(append).filter(|_| !unseen.is_empty())
        {
            for (index, entry) in (previous.index + 1..).zip(append.entries.iter().flatten()) {
                if let Some(commands) = unseen.get_mut(&index) {
                    commands.retain(|command| Some(*command) != entry.command.as_ref());
                }
            }
        }
    }
    unseen.values().all(Vec::is_empty)
}

impl Translation<'_> {
    pub(super) fn apply(&mut self, applied: &Applied) {
        let known = &self.nodes[applied.node];
        let of_kind = |kind| Record {
            index: Some(applied.index),
            // A node can apply an entry before its answer shows that it has taken the leader's term.
            term: Some(known.heard).filter(|heard| *heard > known.term),
            original: Some(applied.original.clone()),
            ..Record::new(self.now_us, &name(applied.node), kind)
        };
        self.records.push(match (applied.command.clone(), applied.snapshot_term) {
            (command @ Some(_), _) if self.applies_log_indexes => Record { command, ..of_kind("apply") },
            // The checker compares a state only with those of other nodes, and never with a log.
            (Some(command), _) => Record { value: Some(command.to_string().into()), ..of_kind("state") },
            (None, entry_term @ Some(_)) if self.applies_log_indexes => Record { entry_term, ..of_kind("snapshot") },
            (None, _) => {
                Record { text: Some(format!("applies a snapshot up to command {}", applied.index)), ..of_kind("note") }
            }
        });
    }
}
