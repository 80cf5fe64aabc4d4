//! A message as a record of the specification.

use std::fmt;

use node::protocol::MessageSummary;
use raft_core::NodeId;

/// A sent message.
#[derive(Clone, Copy)]
pub(super) struct Message {
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) summary: MessageSummary,
    /// How often the sender had lost its disk. In the specification, that is the nonce of its requests to rejoin.
    pub(super) wipes: u32,
}

impl Message {
    /// Reports whether the specification limits when this message may leave. A granted pre-vote is checked when the node decides it.
    pub(super) fn promises(&self) -> bool {
        matches!(
            self.summary,
            MessageSummary::RequestVote { .. }
                | MessageSummary::Vote { granted: true, .. }
                | MessageSummary::Heartbeat { .. }
                | MessageSummary::Append { .. }
                | MessageSummary::Snapshot { .. }
                | MessageSummary::Matched { .. }
        )
    }

    /// Returns the record that grants this message, if it is a pre-vote.
    pub(super) fn grant(&self) -> Option<String> {
        let MessageSummary::PreVote { term, last_log_index, last_log_term } = self.summary else {
            return None;
        };
        Some(format!(
            "[type |-> \"PreVoteGrant\", from |-> {}, term |-> {}, last |-> {last_log_index}, lastTerm |-> {}]",
            self.to.0, term.0, last_log_term.0
        ))
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let range = |prev, last, commit| format!(", prev |-> {prev}, last |-> {last}, commit |-> {commit}");
        let to = format!(", to |-> {}", self.to.0);
        let (kind, fields) = match self.summary {
            MessageSummary::RequestVote { last_log_index, last_log_term, .. } => {
                ("RequestVote", format!(", last |-> {last_log_index}, lastTerm |-> {}", last_log_term.0))
            }
            MessageSummary::Vote { granted: true, .. } => ("Vote", to),
            MessageSummary::PreVote { .. } => ("PreVote", String::new()),
            MessageSummary::PreVoteAnswer { granted: true, .. } => ("PreVoteGrant", to),
            MessageSummary::Heartbeat { prev_log_index, leader_commit, .. } => {
                ("Append", range(prev_log_index, prev_log_index, leader_commit))
            }
            MessageSummary::Append { first, last, leader_commit, .. } => {
                ("Append", range(first.prev(), last, leader_commit))
            }
            MessageSummary::Snapshot { last_included_index: last, .. } => ("Snapshot", range(last, last, last)),
            MessageSummary::Matched { match_index, .. } => ("Ack", format!(", last |-> {match_index}")),
            MessageSummary::Rejoin { .. } => ("Rejoin", format!(", nonce |-> {}", self.wipes)),
            // Of all other messages, only the term has an effect.
            _ => ("Other", String::new()),
        };
        let (from, term) = (self.from.0, self.summary.term().0);
        write!(f, "[type |-> \"{kind}\", from |-> {from}, term |-> {term}{fields}]")
    }
}
