//! Finds the question behind each value in a line of Rust.

use std::fmt::Display;

use causes::Topic;
use raft_core::{LogIndex, NodeId};

/// Returns what explains an expression of the excerpt `name`, whose values are `all`. Node `id` runs it for a message
/// of `sender`. A setting has no topic.
pub(super) fn topic_of(
    name: &str,
    expression: &str,
    all: &[(&str, &dyn Display)],
    id: NodeId,
    sender: NodeId,
) -> Option<Topic> {
    // For an empty log, the question is why the first entry is missing.
    let index = |expression: &str| {
        let (_, value) = all.iter().find(|(own, _)| *own == expression)?;
        Some(LogIndex(value.to_string().parse::<u64>().ok()?.max(1)))
    };
    let entry = |node: NodeId, expression: &str| Some(Topic::Entry(node, index(expression)?));
    match (name, expression) {
        ("install", _) => entry(id, "index"),
        ("is_up_to_date", "their_term" | "their_index") => entry(sender, "their_index"),
        ("is_up_to_date", _) => entry(id, "our_index"),
        ("is_vote_free", _) => Some(Topic::Vote(id)),
        ("match_index", _) => entry(sender, expression),
        ("commit-term", "term") | (_, "entry_term") | (_, "self.commit_index" | "applied" | "count") => {
            Some(Topic::CommitIndex(id))
        }
        (_, "self.hard_state.term" | "ours" | "our_term" | "term") => Some(Topic::Term(id)),
        (_, "request.term" | "append.term" | "message.term()" | "their_term") => Some(Topic::Term(sender)),
        (_, "self.hard_state.voted_for" | "self.config.id") => Some(Topic::Vote(id)),
        (_, "self.timer.timeout" | "self.delays.tenths") => Some(Topic::Timer(id)),
        (_, "self.role" | "silence" | "refusal" | "attempt.to" | "tally.is_enough()") => Some(Topic::Role(id)),
        (_, "candidate" | "leader") => Some(Topic::Role(sender)),
        (_, "self.leader" | "self.heard_leader()" | "self.protected_leader()" | "confirmed") => Some(Topic::Leads(id)),
        (_, "voters") => Some(Topic::Cluster),
        (_, "snapshot_index") => Some(Topic::State(id)),
        (_, "sequence") => Some(Topic::CommitIndex(id)),
        (_, "leader_commit") => Some(Topic::CommitIndex(sender)),
        (_, "next_index" | "refused") => Some(Topic::NextIndex(id, sender)),
        (_, "to" | "first") => Some(Topic::Committed(Some(id), index(expression)?)),
        (_, "self.log.last_term()") => entry(id, "self.log.last_index()"),
        (_, "self.log.term_at(prev_log_index)") => entry(id, "prev_log_index"),
        (_, "our_last_term") => entry(id, "our_last_index"),
        (
            _,
            "index"
            | "own_copy"
            | "matched"
            | "last_new_index"
            | "our_last_index"
            | "self.log.last_index()"
            | "self.log.base()",
        ) => entry(id, expression),
        (_, "their_last_term" | "their_last_index") => entry(sender, "their_last_index"),
        (_, "prev_log_index" | "prev_log_term") => entry(sender, "prev_log_index"),
        (_, "first_new.term") => entry(sender, "index"),
        (_, "match_index") => entry(sender, "match_index"),
        (_, "progress.match_index") => entry(sender, expression),
        _ => None,
    }
}

/// Reports whether an expression reads the state that the node had before the step. Any other is a value of the
/// message, or a result.
pub(super) fn is_found(expression: &str) -> bool {
    ["self.", "our", "progress.", "known"].iter().any(|start| expression.starts_with(start))
}
