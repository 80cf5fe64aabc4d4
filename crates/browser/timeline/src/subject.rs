//! The things on the timeline, and their descriptions for a person.

use node::protocol::MessageSummary;
use raft_core::{Instant, LogIndex, NodeId, Role};
use trace::{NonVoter, seconds};

use crate::event_index::{ChangeStep, ClientOperation, Fault, Flight, FlightEnd, Mark, MarkKind, Span};

/// Something on the timeline.
#[derive(Clone, Debug, PartialEq)]
pub enum Subject {
    /// A message.
    Flight(Flight),
    /// An event on a node.
    Mark(Mark),
    /// A stretch of one role.
    Span(NodeId, Span),
    /// A client operation.
    Operation(ClientOperation),
    /// A fault.
    Fault(Fault),
    /// Faults for which there is no row.
    Faults(Vec<Fault>),
    /// A violated guarantee.
    Violation(Instant, String),
    /// A log entry, on all nodes.
    Entry(LogIndex, Instant),
}

impl Subject {
    /// Returns the instant at which it begins.
    pub fn at(&self) -> Instant {
        match self {
            Subject::Flight(flight) => flight.sent,
            Subject::Mark(mark) => mark.at,
            Subject::Span(_, span) => span.from,
            Subject::Operation(operation) => operation.invoked,
            Subject::Fault(fault) => fault.from,
            Subject::Faults(faults) => faults.first().map_or(Instant(0), |fault| fault.from),
            Subject::Violation(at, _) | Subject::Entry(_, at) => *at,
        }
    }

    /// Returns its title.
    pub fn title(&self) -> String {
        match self {
            Subject::Flight(flight) => format!("{} → {}: {}", flight.id.from, flight.to, flight.summary),
            Subject::Mark(mark) => format!("{} {}", mark.node, happened(mark.kind)),
            Subject::Span(node, span) => format!("{node}, {} in {}", span.word(), span.term),
            Subject::Operation(operation) => operation.text(),
            Subject::Fault(fault) => fault.text.clone(),
            Subject::Faults(faults) => format!("{} more faults", faults.len()),
            Subject::Violation(_, text) => text.clone(),
            Subject::Entry(index, _) => format!("Entry {index} on all nodes"),
        }
    }

    /// Returns its time in words.
    pub fn when(&self) -> String {
        match self {
            Subject::Flight(flight) => {
                let took = flight.ends.since(flight.sent);
                let sent = seconds(flight.sent);
                let again =
                    flight.again.map_or_default(|again| format!(", and once more after {}", again.since(flight.sent)));
                match flight.end {
                    FlightEnd::Arrives => format!("sent at {sent}, arrives after {took}{again}"),
                    FlightEnd::Lost => format!("sent at {sent}, lost on the way"),
                    FlightEnd::Cut => format!("sent at {sent}, stopped by the cut link"),
                    FlightEnd::Down => format!("sent at {sent}, but its receiver had crashed"),
                    FlightEnd::Held => format!("sent at {sent}, held on its way"),
                }
            }
            Subject::Mark(_) | Subject::Faults(_) | Subject::Violation(..) | Subject::Entry(..) => {
                format!("at {}", seconds(self.at()))
            }
            Subject::Span(_, span) => stretch(span.from, span.until),
            Subject::Fault(fault) => stretch(fault.from, fault.until),
            Subject::Operation(operation) => stretch(operation.invoked, operation.returned),
        }
    }

    /// Returns what such a thing means among nodes that follow all rules, with the source of that.
    pub fn in_general(&self) -> Option<String> {
        Some(match self {
            Subject::Flight(flight) => format!("{} ({})", meaning(&flight.summary), flight.summary.source()),
            Subject::Mark(mark) => explained(mark.kind).to_owned(),
            Subject::Span(_, span) => span.non_voter.map_or(role_meaning(span.role), non_voter_meaning).to_owned(),
            _ => return None,
        })
    }

    /// Returns what it shows of this run, beyond its title. The nodes' own reasons are added by the recorder.
    pub fn detail(&self) -> Option<String> {
        Some(match self {
            Subject::Operation(operation) if !operation.is_well() => {
                "The client received an error, or stopped waiting.".to_owned()
            }
            Subject::Operation(_) => "From the call to the answer; the tick is the commit (Raft §8)".to_owned(),
            Subject::Flight(_) | Subject::Mark(_) | Subject::Span(..) | Subject::Fault(_) => return None,
            Subject::Faults(faults) => {
                let each = faults.iter().map(|fault| format!("{}, {}", fault.text, stretch(fault.from, fault.until)));
                each.collect::<Vec<String>>().join("; ")
            }
            Subject::Violation(..) => {
                "The states, writes or answers of the nodes contradict this guarantee.".to_owned()
            }
            Subject::Entry(..) => {
                "When each node appended the entry, flushed it, and learned that it is committed (Raft §5.3)".to_owned()
            }
        })
    }

    /// Returns the node and the instant at which its effects show.
    pub fn node_and_instant(&self) -> Option<(NodeId, Instant)> {
        match self {
            Subject::Flight(flight) if flight.end == FlightEnd::Arrives => Some((flight.to, flight.ends)),
            Subject::Mark(mark) => Some((mark.node, mark.at)),
            _ => None,
        }
    }
}

fn stretch(from: Instant, until: Option<Instant>) -> String {
    match until {
        Some(until) => format!("{} – {}, {}", seconds(from), seconds(until), until.since(from)),
        None => format!("since {}", seconds(from)),
    }
}

fn happened(kind: MarkKind) -> String {
    match kind {
        MarkKind::Booted { last_index } => format!("started with a log up to entry {}", last_index.0),
        MarkKind::Crashed => "crashed".to_owned(),
        MarkKind::Stopped => "stopped".to_owned(),
        MarkKind::Lost => "refused to start, or its disk was wiped".to_owned(),
        MarkKind::Candidate { term } => format!("starts an election in {term}"),
        MarkKind::Elected { term, votes } => format!("is elected in {term} with {votes} votes"),
        MarkKind::Deposed { term } => format!("is no longer the leader: {term} has begun"),
        MarkKind::Committed { to } => format!("committed the entries up to {to}"),
        MarkKind::Learned { to } => format!("learned that the entries up to {to} are committed"),
        MarkKind::Appended { first, last } if first == last => format!("appended entry {first}"),
        MarkKind::Appended { first, last } => format!("appended entries {first} to {last}"),
        MarkKind::Synced { bytes } => format!("flushed {bytes} bytes"),
        MarkKind::Truncated { from } => format!("removed the entries from {from} on"),
        MarkKind::Configured { index, step, voters: (old, new) } => match step {
            ChangeStep::Plan => {
                format!("has the plan for a configuration in entry {index}: from {old} to {new} voters")
            }
            ChangeStep::Joint => {
                format!("uses the joint configuration of entry {index}: {old} old and {new} new voters")
            }
            ChangeStep::Final if new == 1 => format!("uses the configuration of entry {index}: 1 voter"),
            ChangeStep::Final => format!("uses the configuration of entry {index}: {new} voters"),
            ChangeStep::Undone => "returns to an earlier configuration".to_owned(),
        },
        MarkKind::LostMajority { silence } => format!("steps down: no majority answered for {silence}"),
        MarkKind::Resigned => "steps down: it is no longer a voter".to_owned(),
        MarkKind::Transfers { to, reason } => format!("transfers its leadership to {to}: {reason}"),
        MarkKind::TransferFailed(refusal) => format!("did not transfer its leadership: {refusal}"),
        MarkKind::Stretched { tenths: ..=10 } => "uses the configured election timeouts again".to_owned(),
        MarkKind::Stretched { tenths } => {
            format!("stretches its election timeouts by the factor {}.{}", tenths / 10, tenths % 10)
        }
        MarkKind::Rejoined => "has caught up after the loss of its disk".to_owned(),
    }
}

fn explained(kind: MarkKind) -> &'static str {
    match kind {
        MarkKind::Booted { .. } => {
            "The node read its term, vote and log from its disk. Everything else starts from zero (Raft figure 2)"
        }
        MarkKind::Stopped => "The node is not a member, so the cluster does not need it (Raft §6)",
        MarkKind::Crashed => "A node keeps its term, vote and log, and loses everything else (Raft figure 2)",
        MarkKind::Lost => {
            "Raft relies on stable storage: a node that forgets its vote or its log can break the guarantees (Raft figure 2)"
        }
        MarkKind::Candidate { .. } => {
            "The node asks for votes in a new term: it heard no leader in time, or the leader chose it (Raft §5.2)"
        }
        MarkKind::Elected { .. } => {
            "A leader needs the votes of a majority, so no other node can win its term (Raft §5.2)"
        }
        MarkKind::Deposed { .. } => "The node saw a higher term and became a follower (Raft §5.1)",
        MarkKind::Committed { .. } => {
            "A leader commits an entry of its term, and all before it, when a majority has it on disk (Raft §5.3, §5.4.2)"
        }
        MarkKind::Learned { .. } => "The leader told the follower how far the log is committed (Raft §5.3)",
        MarkKind::Appended { .. } => {
            "The entries are in the log in memory. They count once they are flushed (Raft §5.3)"
        }
        MarkKind::Synced { .. } => "Only now may the node send the messages that depend on this data (Raft figure 2)",
        MarkKind::Truncated { .. } => {
            "A follower removes entries that conflict with the leader's. They are never committed ones (Raft §5.3)"
        }
        MarkKind::Configured { step, .. } => match step {
            ChangeStep::Plan => "The old voters still decide alone. New members catch up as learners (Raft §6)",
            ChangeStep::Joint => "Each decision needs a majority of the old voters and one of the new voters (Raft §6)",
            ChangeStep::Final => "A node uses the last configuration in its log, committed or not (Raft §6)",
            ChangeStep::Undone => "The node removed the entry of the later configuration from its log (Raft §6)",
        },
        MarkKind::LostMajority { .. } => {
            "The leader cannot commit, so it lets its clients and followers look for another (dissertation 6.2)"
        }
        MarkKind::Resigned => "The leader leads until the configuration without its vote is committed (Raft §6)",
        MarkKind::Transfers { .. } => {
            "The leader brings its successor up to date, and asks it to start an election (dissertation 3.10)"
        }
        MarkKind::TransferFailed(_) => {
            "A transfer needs another voter that wins before the deadline (dissertation 3.10)"
        }
        MarkKind::Stretched { .. } => {
            "The node keeps its timeouts well above the flushes and round trips that it measures (added by FTQueue)"
        }
        MarkKind::Rejoined => "The node has every entry that it can have acknowledged before (added by FTQueue)",
    }
}

fn non_voter_meaning(non_voter: NonVoter) -> &'static str {
    match non_voter {
        NonVoter::Learner => "A learner receives the log. It counts in no majority, and starts no election (Raft §6)",
        NonVoter::Rejoining => {
            "The node may have lost its disk. It acts as a learner until it has caught up (added by FTQueue)"
        }
        NonVoter::Outside => "The node runs, but is not a member: it has not joined yet, or was removed (Raft §6)",
    }
}

fn role_meaning(role: Role) -> &'static str {
    match role {
        Role::Follower => {
            "A follower answers leaders and candidates. It starts an election if it receives nothing from them (Raft §5.1)"
        }
        Role::PreCandidate => {
            "A pre-candidate asks whether it would win, before it starts a new term (dissertation 9.6)"
        }
        Role::Candidate => {
            "A candidate asks the other nodes for their votes. A majority makes it the leader (Raft §5.2)"
        }
        Role::Leader => "The leader appends the clients' commands to its log and replicates them (Raft §5.3)",
    }
}

fn meaning(summary: &MessageSummary) -> &'static str {
    match summary {
        MessageSummary::PreVote { .. } => "The node asks whether it would get a vote. No term changes",
        MessageSummary::PreVoteAnswer { granted: true, .. } => "The node would give its vote. It promises nothing",
        MessageSummary::PreVoteAnswer { granted: false, .. } => "The node would refuse its vote",
        MessageSummary::TimeoutNow { .. } => "The leader asks its successor to start an election at once",
        MessageSummary::Rejoin { .. } => "The node may have lost its disk, and asks what it needs before it votes",
        MessageSummary::RejoinAnswer { .. } => "The node tells how far the receiver has to catch up",
        MessageSummary::RequestVote { .. } => "A candidate asks for a vote",
        MessageSummary::Vote { granted: true, .. } => "A node has its vote on disk before it sends it",
        MessageSummary::Vote { granted: false, .. } => "The node refuses its vote",
        MessageSummary::Heartbeat { .. } => "AppendEntries without entries: the leader shows that it is alive",
        MessageSummary::Append { .. } => "The leader replicates entries of its log",
        MessageSummary::Matched { .. } => {
            "A follower confirms entries when it has the leader's log up to them on its disk"
        }
        MessageSummary::Refused { .. } => "The follower's log differs here, so the leader will send earlier entries",
        MessageSummary::StaleTerm { .. } => "A newer term has begun, so the receiver is no longer the leader",
        MessageSummary::Snapshot { .. } => {
            "The follower needs entries that the leader no longer has, so it receives a snapshot instead"
        }
        MessageSummary::SnapshotReceived { .. } => "The follower reports how much of the snapshot it has",
    }
}
