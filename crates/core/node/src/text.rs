//! The texts of events and messages, each in one line. Tests, logs and the page use the same ones.

use std::fmt;

use ftqueue::Command;
use netem::Fate;
use raft_core::{AppendOutcome, InstallOutcome, Instant, LogIndex, Message, NodeId};

use crate::protocol::{
    AdminRequest, DropReason, MessageAction, MessageId, MessageSummary, NodeEvent, Reply, RequestId,
};

/// One line of a node's activity log.
#[derive(Clone, Copy, Debug)]
pub struct ActivityLine<'a> {
    /// The virtual time of the event.
    pub at: Instant,
    /// The node.
    pub node: NodeId,
    /// The event.
    pub event: &'a NodeEvent,
}

/// Returns the numbers of nodes, such as `1, 4, 5`.
pub fn node_numbers(nodes: impl IntoIterator<Item = NodeId>) -> String {
    let numbers: Vec<String> = nodes.into_iter().map(|node| node.0.to_string()).collect();
    numbers.join(", ")
}

/// Returns the names of nodes, with commas between them.
pub fn node_names(nodes: &[NodeId]) -> String {
    nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(", ")
}

/// Writes a number with at most nine decimals. Rust's own code for floating-point numbers would add 6 kB to the first download of the page.
pub fn decimal(number: f64) -> impl fmt::Display {
    fmt::from_fn(move |f| {
        const ONE: u64 = 1_000_000_000;
        if !number.is_finite() {
            return f.write_str(if number.is_nan() {
                "NaN"
            } else if number > 0.0 {
                "inf"
            } else {
                "-inf"
            });
        }
        let mut fraction = (number.abs().fract() * ONE as f64 + 0.5) as u64;
        let whole = (number.abs() as u64).saturating_add(fraction / ONE);
        write!(f, "{}{whole}", if number < 0.0 { "-" } else { "" })?;
        fraction %= ONE;
        if fraction > 0 {
            f.write_str(".")?;
        }
        while fraction > 0 {
            write!(f, "{}", fraction * 10 / ONE)?;
            fraction = fraction * 10 % ONE;
        }
        Ok(())
    })
}

impl fmt::Display for ActivityLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}  {}  {}", self.at, self.node, self.event)
    }
}

impl From<&Message<Command>> for MessageSummary {
    fn from(message: &Message<Command>) -> MessageSummary {
        match message {
            Message::PreVote(request) => MessageSummary::PreVote {
                term: request.term,
                last_log_index: request.last_log_index,
                last_log_term: request.last_log_term,
            },
            Message::PreVoteReply(reply) => MessageSummary::PreVoteAnswer { term: reply.term, granted: reply.granted },
            Message::TimeoutNow { term } => MessageSummary::TimeoutNow { term: *term },
            Message::Rejoin(request) => MessageSummary::Rejoin { term: request.term },
            Message::RejoinReply(reply) => {
                MessageSummary::RejoinAnswer { term: reply.term, admitted_at: reply.admitted_at }
            }
            Message::RequestVote(request) | Message::RequestVoteNow(request) => MessageSummary::RequestVote {
                term: request.term,
                last_log_index: request.last_log_index,
                last_log_term: request.last_log_term,
            },
            Message::RequestVoteReply(reply) => MessageSummary::Vote { term: reply.term, granted: reply.granted },
            Message::AppendEntries(append) if append.entries.is_empty() => MessageSummary::Heartbeat {
                term: append.term,
                prev_log_index: append.prev_log_index,
                leader_commit: append.leader_commit,
            },
            Message::AppendEntries(append) => MessageSummary::Append {
                term: append.term,
                first: append.prev_log_index.next(),
                last: LogIndex(append.prev_log_index.0.saturating_add(append.entries.len() as u64)),
                leader_commit: append.leader_commit,
            },
            Message::AppendEntriesReply(reply) => match reply.outcome {
                AppendOutcome::Matched { match_index } => MessageSummary::Matched { term: reply.term, match_index },
                AppendOutcome::Conflict { prev_log_index, conflict_index, .. } => {
                    MessageSummary::Refused { term: reply.term, prev_log_index, conflict_index }
                }
                AppendOutcome::StaleTerm => MessageSummary::StaleTerm { term: reply.term },
            },
            Message::InstallSnapshot(part) => MessageSummary::Snapshot {
                term: part.term,
                last_included_index: part.last_included_index,
                bytes: part.data.len() as u64,
                done: part.done,
            },
            Message::InstallSnapshotReply(reply) => match reply.outcome {
                InstallOutcome::Received { bytes, .. } => MessageSummary::SnapshotReceived {
                    term: reply.term,
                    last_included_index: reply.last_included_index,
                    bytes,
                },
                InstallOutcome::Installed => {
                    MessageSummary::Matched { term: reply.term, match_index: reply.last_included_index }
                }
                InstallOutcome::StaleTerm => MessageSummary::StaleTerm { term: reply.term },
            },
        }
    }
}

impl fmt::Display for MessageSummary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MessageSummary::RequestVote { term, last_log_index, last_log_term } => {
                write!(f, "RequestVote of {term}, log up to index {last_log_index} of {last_log_term}")
            }
            MessageSummary::Vote { term, granted: true } => write!(f, "vote granted for {term}"),
            MessageSummary::Vote { term, granted: false } => write!(f, "vote refused in {term}"),
            MessageSummary::PreVote { term, last_log_index, last_log_term } => {
                write!(f, "PreVote in {term}, log up to index {last_log_index} of {last_log_term}")
            }
            MessageSummary::PreVoteAnswer { term, granted: true } => write!(f, "pre-vote granted in {term}"),
            MessageSummary::PreVoteAnswer { term, granted: false } => write!(f, "pre-vote refused in {term}"),
            MessageSummary::TimeoutNow { term } => write!(f, "TimeoutNow of {term}: start an election"),
            MessageSummary::Rejoin { term } => write!(f, "Rejoin in {term}: the sender may have lost its disk"),
            MessageSummary::RejoinAnswer { term, admitted_at: Some(index) } => {
                write!(f, "answer to Rejoin in {term}: catch up to index {index}")
            }
            MessageSummary::RejoinAnswer { term, .. } => write!(f, "answer to Rejoin in {term}: the sender's state"),
            MessageSummary::Heartbeat { term, prev_log_index, leader_commit } => {
                write!(f, "heartbeat of {term} after index {prev_log_index}, committed up to {leader_commit}")
            }
            MessageSummary::Append { term, first, last, leader_commit } => {
                write!(f, "AppendEntries of {term} with {}", EntryRange(*first, *last))?;
                write!(f, ", committed up to {leader_commit}")
            }
            MessageSummary::Matched { term, match_index } => {
                write!(f, "log matches up to index {match_index} in {term}")
            }
            MessageSummary::Refused { term, prev_log_index, conflict_index } => {
                write!(f, "AppendEntries after index {prev_log_index} refused in {term}, retry from {conflict_index}")
            }
            MessageSummary::StaleTerm { term } => write!(f, "AppendEntries of an older term refused in {term}"),
            MessageSummary::Snapshot { term, last_included_index, bytes: 0, done: false } => {
                write!(f, "InstallSnapshot of {term} up to index {last_included_index}: asks how much has arrived")
            }
            MessageSummary::Snapshot { term, last_included_index, bytes, done } => {
                let part = if *done { "the last" } else { "the next" };
                write!(f, "InstallSnapshot of {term} up to index {last_included_index}, {part} {bytes} bytes")
            }
            MessageSummary::SnapshotReceived { term, last_included_index, bytes } => {
                write!(f, "{bytes} bytes of the snapshot up to index {last_included_index} received in {term}")
            }
        }
    }
}

/// The entries from the first index to the last, including both.
struct EntryRange(LogIndex, LogIndex);

impl fmt::Display for EntryRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let EntryRange(first, last) = self;
        if first == last { write!(f, "entry {first}") } else { write!(f, "entries {first} to {last}") }
    }
}

impl fmt::Display for NodeEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NodeEvent::Raft(event) => write!(f, "{event}"),
            NodeEvent::Sent { message, to, summary, fate } => {
                write!(f, "Sent {message} to {to}: {summary}")?;
                match fate {
                    Fate::Arrives { at_us, again_at_us: None } => write!(f, " (arrives at {})", Instant(*at_us)),
                    Fate::Arrives { at_us, again_at_us: Some(again_us) } => {
                        write!(f, " (arrives at {} and again at {})", Instant(*at_us), Instant(*again_us))
                    }
                    Fate::Lost => write!(f, " (lost in the network)"),
                    Fate::Cut => write!(f, " (the link is cut)"),
                }
            }
            NodeEvent::Received { message } => write!(f, "Received {message} from {}", message.from),
            NodeEvent::Dropped { message: Some(message), from, why } => {
                write!(f, "Dropped {message} from {from}: {why}")
            }
            NodeEvent::Dropped { message: None, from, why } => write!(f, "Dropped a message from {from}: {why}"),
            NodeEvent::Requested { request, operation: Some(operation) } => {
                write!(f, "Received {request}: {}", operation.short())
            }
            NodeEvent::Requested { request, operation: None } => write!(f, "Received {request}: open a session"),
            NodeEvent::AdminRequested { request, body } => write!(f, "Received {request}: {body}"),
            NodeEvent::Replied { request, reply } => write!(f, "Answered {request}: {reply}"),
            NodeEvent::Altered { message, action } => write!(f, "A person {} {message}", past_tense(*action)),
            NodeEvent::Synced { bytes, wall_us: 0 } => write!(f, "Flushed {bytes} bytes to disk"),
            NodeEvent::Synced { bytes, wall_us } => {
                write!(f, "Flushed {bytes} bytes to disk in {:.3} ms of wall time", *wall_us as f64 / 1000.0)
            }
            NodeEvent::Omitted { count } => write!(f, "Omitted {count} events: there were too many for one report"),
        }
    }
}

fn past_tense(action: MessageAction) -> &'static str {
    match action {
        MessageAction::Drop => "dropped",
        MessageAction::Hold => "held back",
        MessageAction::Release => "released",
        MessageAction::Duplicate => "duplicated",
        MessageAction::Deliver => "immediately delivered",
    }
}

impl fmt::Display for MessageId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "message {}-{}-{}", self.from.0, self.boot, self.number)
    }
}

impl fmt::Display for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "request {}", self.0)
    }
}

impl fmt::Display for DropReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DropReason::Cut => write!(f, "the link was cut while the message was in flight"),
            DropReason::BadFrame(how) => write!(f, "the frame cannot be decoded: {how}"),
            DropReason::NotAMember => write!(f, "its sender is not another member of the cluster"),
            DropReason::OtherEpoch => write!(f, "its sender is in another epoch of the cluster"),
            DropReason::OtherHistory { .. } => write!(f, "its sender lacks the name of this history"),
            DropReason::OtherDisk => write!(f, "another disk has replaced this one"),
            DropReason::WrongSender { claimed } => write!(f, "it names {claimed} as its sender"),
            DropReason::Full => write!(f, "too many bytes from that node are in flight already"),
            DropReason::ByHand => write!(f, "a person dropped it"),
        }
    }
}

impl fmt::Display for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Reply::SessionOpened(session) => write!(f, "session {session} is open"),
            Reply::Answered(Ok(answer)) => write!(f, "{answer}"),
            Reply::Answered(Err(error)) => write!(f, "{error}"),
            Reply::SessionExpired => write!(f, "the session has expired"),
            Reply::OutOfSequence { next } => write!(f, "out of sequence: the session's next write is {next}"),
            Reply::NotLeader { leader: Some(leader) } => write!(f, "not the leader; the leader is {leader}"),
            Reply::NotLeader { leader: None } => write!(f, "not the leader; no leader is known"),
            Reply::Lost { leader: Some(leader) } => write!(f, "no longer the leader; the leader is {leader}"),
            Reply::Lost { leader: None } => write!(f, "no longer the leader; no leader is known"),
            Reply::KeyReused => write!(f, "the key belongs to another write"),
            Reply::Busy => write!(f, "too many requests are in progress"),
            Reply::Admin(Ok(())) => write!(f, "the request is carried out"),
            Reply::Admin(Err(refusal)) => write!(f, "{refusal}"),
        }
    }
}

impl fmt::Display for AdminRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            AdminRequest::ChangeMembers(change) => change.fmt(f),
            AdminRequest::TransferLeadership(Some(node)) => write!(f, "make {node} the leader"),
            AdminRequest::TransferLeadership(None) => f.write_str("transfer the leadership"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decimals_are_written_as_rust_writes_them() {
        let large = (1_u64 << 53) as f64;
        for number in [0.0, 1.0, -8.0, 0.001, 0.25, 33.3, 59_999.999, 4_294_967_288.0, large, f64::NAN, f64::INFINITY] {
            assert_eq!(decimal(number).to_string(), number.to_string());
        }
        assert_eq!(decimal(0.1 + 0.2).to_string(), "0.3");
        assert_eq!(decimal(1.999_999_999_9).to_string(), "2");
    }
}
