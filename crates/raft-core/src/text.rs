//! The texts of events, messages and errors: one line of English each, for the page, log files and golden scripts.

mod leadership;
mod membership;
mod sources;

use std::fmt::{self, Display, Formatter};

use crate::{
    AppendOutcome, AppendRefusal, BootError, CommitHold, Entry, Event, FollowReason, IgnoreReason, InstallOutcome,
    LogIndex, Malformed, Message, NodeId, Outcome, Payload, ReadRound, Role, Term, VoteRefusal,
};

/// The index and term of an entry, formatted as `7@2`.
struct EntryId(LogIndex, Term);

/// A range of indexes, formatted as `7` or `7 to 9`.
struct Span(LogIndex, LogIndex);

/// Nodes, formatted as `Node 1, Node 2 and Node 5`.
struct Nodes<'a>(&'a [NodeId]);

impl Display for EntryId {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.0.0, self.1.0)
    }
}

impl Display for Span {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        if self.0 == self.1 {
            write!(f, "{}", self.0)
        } else {
            write!(f, "{} to {}", self.0, self.1)
        }
    }
}

impl Display for Nodes<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        for (position, node) in self.0.iter().enumerate() {
            let before = match position {
                0 => "",
                _ if position + 1 == self.0.len() => " and ",
                _ => ", ",
            };
            write!(f, "{before}{node}")?;
        }
        Ok(())
    }
}

/// Returns `entry 7` or `entries 7 to 9`.
fn entries(first: LogIndex, last: LogIndex) -> String {
    let noun = if first == last { "entry" } else { "entries" };
    format!("{noun} {}", Span(first, last))
}

fn copies(count: u8) -> &'static str {
    if count == 1 { "copy" } else { "copies" }
}

impl Display for ReadRound {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "round {}", self.0)
    }
}

impl Display for Role {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Role::Follower => "follower",
            Role::Candidate => "candidate",
            Role::Leader => "leader",
            Role::PreCandidate => "pre-candidate",
        })
    }
}

impl Display for BootError {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            BootError::Members => {
                "the list of first members is empty, too long or not in ascending order, has an id twice or the id 0, or lacks this node"
            }
            BootError::Timing(error) => return write!(f, "{error}"),
            BootError::Log => "the terms in the log decrease, are 0, or exceed the node's own term",
            BootError::Snapshot => "the snapshot contains no valid state",
        })
    }
}

impl std::error::Error for BootError {}

impl<C: Display> Display for Entry<C> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match &self.payload {
            Payload::NoOp => f.write_str("no-op"),
            Payload::Configuration(configuration) => write!(f, "{configuration}"),
            Payload::Command(command) => write!(f, "{command}"),
        }
    }
}

impl<C> Display for Message<C> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Message::PreVote(m) => write!(
                f,
                "PreVote {}, log ends at {}",
                m.term,
                EntryId(m.last_log_index, m.last_log_term)
            ),
            Message::PreVoteReply(m) => write!(
                f,
                "PreVote reply {}: {}",
                m.term,
                if m.granted { "granted" } else { "refused" }
            ),
            Message::TimeoutNow { term } => write!(f, "TimeoutNow {term}"),
            Message::Rejoin(m) => write!(f, "Rejoin {}", m.term),
            Message::RejoinReply(m) => match m.admitted_at {
                Some(index) => write!(f, "Rejoin reply {}: catch up to entry {index}", m.term),
                None => write!(
                    f,
                    "Rejoin reply {}: log ends at {}",
                    m.term,
                    EntryId(m.last_log_index, m.last_log_term)
                ),
            },
            Message::RequestVote(m) | Message::RequestVoteNow(m) => {
                write!(
                    f,
                    "RequestVote {}, log ends at {}",
                    m.term,
                    EntryId(m.last_log_index, m.last_log_term)
                )
            }
            Message::RequestVoteReply(m) => {
                write!(
                    f,
                    "RequestVote reply {}: {}",
                    m.term,
                    if m.granted { "granted" } else { "refused" }
                )
            }
            Message::AppendEntries(m) => {
                let prev = EntryId(m.prev_log_index, m.prev_log_term);
                if m.entries.is_empty() {
                    write!(f, "Heartbeat {}, after {prev}", m.term)?;
                } else {
                    let last = LogIndex(m.prev_log_index.0.saturating_add(m.entries.len() as u64));
                    let span = entries(m.prev_log_index.next(), last);
                    write!(f, "AppendEntries {}, {span} after {prev}", m.term)?;
                }
                write!(f, ", commit {}", m.leader_commit)?;
                write_round(f, m.read_round)
            }
            Message::AppendEntriesReply(m) => {
                write!(f, "AppendEntries reply {}: {}", m.term, m.outcome)?;
                write_round(f, m.read_round)
            }
            Message::InstallSnapshot(m) => {
                let entry = EntryId(m.last_included_index, m.last_included_term);
                write!(f, "InstallSnapshot {}, up to {entry}, ", m.term)?;
                match m.offset.saturating_add(m.data.len() as u64) {
                    from if m.data.is_empty() && !m.done => write!(f, "asks how much arrived after byte {from}")?,
                    to => write!(
                        f,
                        "bytes {} to {to}{}",
                        m.offset,
                        if m.done { ", last part" } else { "" }
                    )?,
                }
                write_round(f, m.read_round)
            }
            Message::InstallSnapshotReply(m) => {
                write!(f, "InstallSnapshot reply {}: ", m.term)?;
                match m.outcome {
                    InstallOutcome::Received { bytes, .. } => write!(f, "received {bytes} bytes")?,
                    InstallOutcome::Installed => write!(f, "installed up to {}", m.last_included_index)?,
                    InstallOutcome::StaleTerm => f.write_str("stale term")?,
                }
                write_round(f, m.read_round)
            }
        }
    }
}

fn write_round(f: &mut Formatter<'_>, round: ReadRound) -> fmt::Result {
    if round == ReadRound(0) {
        Ok(())
    } else {
        write!(f, ", {round}")
    }
}

impl Display for AppendOutcome {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            AppendOutcome::Matched { match_index } => write!(f, "matched up to {match_index}"),
            AppendOutcome::Conflict { prev_log_index, conflict_term: Some(term), conflict_index } => {
                write!(f, "conflict at {prev_log_index}, {term} begins at {conflict_index}")
            }
            AppendOutcome::Conflict { prev_log_index, conflict_term: None, conflict_index } => {
                write!(f, "no entry at {prev_log_index}, retry from {conflict_index}")
            }
            AppendOutcome::StaleTerm => f.write_str("stale term"),
        }
    }
}

impl<O: Display> Display for Outcome<O> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Outcome::Accepted { index, term } => write!(f, "accepted as {}", EntryId(*index, *term)),
            Outcome::Applied { index, output } => write!(f, "applied at {index}: {output}"),
            Outcome::ReadReady { applied } => write!(f, "read ready, applied up to {applied}"),
            Outcome::NotLeader { leader: Some(leader) } => write!(f, "not the leader, {leader} is"),
            Outcome::NotLeader { leader: None } => f.write_str("not the leader, no leader is known"),
            Outcome::Lost { leader: Some(leader) } => write!(f, "lost, {leader} is the leader now"),
            Outcome::Lost { leader: None } => f.write_str("lost, no leader is known"),
            Outcome::Busy => f.write_str("busy"),
            Outcome::Done => f.write_str("done"),
            Outcome::Refused(reason) => write!(f, "refused: {reason}"),
        }
    }
}

impl Event {
    /// Returns the text of an event about a refused append or snapshot, on the follower or on the leader; `None` for other events.
    pub fn refusal(&self) -> Option<String> {
        match self {
            // The sender may have sent an append or a part of a snapshot.
            Event::AppendRefused { leader, reason: reason @ AppendRefusal::StaleTerm { .. } } => {
                Some(format!("Refused {leader} as leader: {reason}"))
            }
            Event::AppendRefused { leader, reason } => Some(format!("Refused an append from {leader}: {reason}")),
            Event::Backtracked { follower, refused, next_index, conflict_term } => {
                let has = match conflict_term {
                    Some(term) => format!("another entry {refused}, of {term}"),
                    None => format!("no entry {refused}"),
                };
                Some(format!(
                    "Retries the append to {follower} from entry {next_index}: {follower} has {has}"
                ))
            }
            _ => None,
        }
    }
}

impl Display for Event {
    /// Formats the event as a line that follows the name of its node.
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Event::ElectionTimerSet { timeout } => write!(f, "Election timer set to {timeout}"),
            Event::ElectionTimedOut { timeout } => {
                write!(
                    f,
                    "Election timeout after {timeout} without a message from a leader or a granted vote"
                )
            }
            Event::ElectionPutOff { timeout } => write!(
                f,
                "Election timeout after {timeout}, but a write is in progress: waits until it is durable"
            ),
            Event::BecameFollower { term, leader, reason } => match leader {
                Some(leader) => write!(f, "Follows {leader}, the leader of {term}"),
                None => write!(f, "Became follower in {term}: {reason}"),
            },
            Event::BecameCandidate { term } => write!(f, "Became candidate in {term}"),
            Event::BecamePreCandidate { term } => write!(f, "Became pre-candidate, and stays in {term}"),
            Event::Leadership(event) => event.fmt(f),
            Event::Membership(event) => event.fmt(f),
            Event::BecameLeader { term, votes } => {
                write!(f, "Became leader of {term} with the votes of {}", Nodes(votes))
            }
            Event::VoteGranted { candidate, term } => write!(f, "Voted for {candidate} in {term}"),
            Event::VoteRefused { candidate, term, reason } => {
                write!(f, "Refused its vote to {candidate} in {term}: {reason}")
            }
            Event::VoteCounted { voter, term, granted: true, votes, needed } => {
                write!(f, "Counted the vote of {voter} in {term}: {votes} of {needed} needed")
            }
            Event::VoteCounted { voter, term, granted: false, votes, needed } => {
                write!(
                    f,
                    "{voter} refused its vote in {term}: still {votes} of {needed} needed"
                )
            }
            Event::Appended { first, last, term } => {
                write!(f, "Appended {} of {term} to the log", entries(*first, *last))
            }
            Event::Truncated { from, last, our_term, leader_term } if our_term == leader_term => {
                write!(f, "Dropped {} of {our_term} without a conflict", entries(*from, *last))
            }
            Event::Truncated { from, last, our_term, leader_term } => {
                let span = entries(*from, *last);
                write!(
                    f,
                    "Dropped {span}: entry {from} is of {our_term} here, of {leader_term} on the leader"
                )
            }
            Event::AppendRefused { .. } | Event::Backtracked { .. } => f.write_str(&self.refusal().unwrap_or_default()),
            Event::Matched { follower, match_index } => write!(f, "{follower} has the log up to entry {match_index}"),
            Event::CommitAdvanced { from, to, copies } => {
                write!(f, "Committed {}", entries(from.next(), *to))?;
                if copies.is_empty() {
                    f.write_str(", as the leader did")
                } else {
                    write!(f, ": stored on {}", Nodes(copies))
                }
            }
            Event::CommitHeld { index, reason } => write!(f, "Entry {index} is not committed yet: {reason}"),
            Event::Applied { first, last } => write!(f, "Applied {}", entries(*first, *last)),
            Event::SnapshotTaken { last_included_index, bytes } => {
                write!(f, "Took a snapshot up to entry {last_included_index}: {bytes} bytes")
            }
            Event::SnapshotTooLarge { bytes } => write!(f, "Kept the log: {bytes} bytes are too many for a snapshot"),
            Event::Compacted { first, last } => {
                write!(f, "Dropped {}, which the snapshot replaces", entries(*first, *last))
            }
            Event::SnapshotNeeded { follower, next_index, last_included_index } => write!(
                f,
                "Sends {follower} the snapshot up to entry {last_included_index}: \
                 it needs entry {next_index}, which the log no longer has"
            ),
            Event::SnapshotInstalled { leader, last_included_index, last_included_term, dropped_to } => {
                let entry = EntryId(*last_included_index, *last_included_term);
                write!(
                    f,
                    "Installed the snapshot up to {entry} from {leader}: it replaces the log up to {dropped_to}"
                )
            }
            Event::PersistRequested { sequence } => write!(f, "Requested write {sequence}"),
            Event::PersistCompleted { sequence, durable_index } => {
                write!(
                    f,
                    "Write {sequence} finished: the log is durable up to entry {durable_index}"
                )
            }
            Event::PersistStale { sequence } => {
                write!(
                    f,
                    "Write {sequence} finished, but entries in it were overwritten meanwhile and do not count as durable"
                )
            }
            Event::WriteOutlastedTimeout { sequence, took } => {
                write!(
                    f,
                    "Write {sequence} took {took}, at least as long as the shortest election timeout"
                )
            }
            Event::ReadStarted { round, read_index } => {
                write!(
                    f,
                    "A read waits until a majority confirms {round} and entry {read_index} is applied"
                )
            }
            Event::ReadConfirmed { round } => {
                write!(f, "A majority confirmed {round}: this node was still the leader")
            }
            Event::Ignored { reason: IgnoreReason::Malformed { what: Malformed::Timing }, .. } => {
                write!(f, "Ignored the new timing: {}", Malformed::Timing)
            }
            Event::Ignored {
                reason: reason @ (IgnoreReason::UnknownWrite { sequence } | IgnoreReason::RepeatedWrite { sequence }),
                ..
            } => write!(f, "Ignored the report of write {sequence}: {reason}"),
            Event::Ignored { from, reason } => write!(f, "Ignored a message from {from}: {reason}"),
        }
    }
}

impl Display for FollowReason {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            FollowReason::Booted => f.write_str("the node started"),
            FollowReason::NewerTerm { from } => write!(f, "received this higher term from {from}"),
            FollowReason::LeaderAppeared => f.write_str("received a message from the leader"),
            FollowReason::NoMajority { silence } => write!(f, "no majority has answered it for {silence}"),
            FollowReason::Removed => f.write_str("it is not a voter of the new configuration"),
            FollowReason::RemovedEarly => f.write_str("it has stored its removal, and does not wait for the commit"),
            FollowReason::Voted => f.write_str("it votes for another node"),
            FollowReason::SkippedTerm => f.write_str("it may have voted in all earlier terms"),
            FollowReason::Rejoins => f.write_str("it may have lost its disk"),
        }
    }
}

impl Display for VoteRefusal {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            VoteRefusal::StaleTerm { ours } => write!(f, "this node is in {ours} already"),
            VoteRefusal::AlreadyVoted { voted_for } => write!(f, "this node has voted for {voted_for}"),
            VoteRefusal::Leading => f.write_str("this node is the leader of the term"),
            VoteRefusal::HearsLeader { leader } => write!(f, "the leader, {leader}, is alive"),
            VoteRefusal::Rejoining => f.write_str("this node has lost its disk, and has not caught up"),
            VoteRefusal::LogBehind { our_last_term, our_last_index, their_last_term, their_last_index } => {
                let (ours, theirs) = (
                    EntryId(*our_last_index, *our_last_term),
                    EntryId(*their_last_index, *their_last_term),
                );
                let rule = if our_last_term > their_last_term {
                    "the later term wins"
                } else {
                    "the longer log wins"
                };
                write!(
                    f,
                    "this node's log ends at {ours}, the candidate's at {theirs}, and {rule}"
                )
            }
        }
    }
}

impl Display for AppendRefusal {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            AppendRefusal::StaleTerm { ours } => write!(f, "this node is in {ours} already"),
            AppendRefusal::Gap { prev_log_index, last_index } => {
                write!(
                    f,
                    "entry {prev_log_index} is missing, the log ends at entry {last_index}"
                )
            }
            AppendRefusal::Mismatch { prev_log_index, prev_log_term, our_term } => {
                write!(
                    f,
                    "entry {prev_log_index} is of {our_term} here, of {prev_log_term} on the leader"
                )
            }
        }
    }
}

impl Display for CommitHold {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            CommitHold::LacksCopies { copies: count, needed } => {
                write!(f, "it has {count} durable {} and needs {needed}", copies(*count))
            }
            CommitHold::OlderTerm { term } => {
                write!(
                    f,
                    "a majority has it, but it is of {term}, and a leader counts copies only for entries of its own term"
                )
            }
        }
    }
}

impl Display for IgnoreReason {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            IgnoreReason::NotAMember => f.write_str("its sender is not another member of this cluster"),
            IgnoreReason::StaleTerm { theirs, ours } => write!(f, "it is of {theirs}, this node is in {ours}"),
            IgnoreReason::NotAsked => f.write_str("this node expects no such reply"),
            IgnoreReason::Outdated => f.write_str("it contains nothing new"),
            IgnoreReason::Malformed { what } => write!(f, "{what}"),
            IgnoreReason::UnreadableSnapshot => f.write_str("its snapshot contains no valid state"),
            IgnoreReason::ContradictsCommitted { index } => {
                write!(f, "it contradicts entry {index}, which is committed")
            }
            IgnoreReason::SecondLeader { leader } => write!(f, "{leader} is the leader of this term"),
            IgnoreReason::UnknownWrite { .. } => f.write_str("this node did not request it"),
            IgnoreReason::RepeatedWrite { .. } => f.write_str("this node knew already that it had finished"),
        }
    }
}

impl Display for Malformed {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Malformed::EntryTerms => "malformed, the terms of its entries decrease or exceed its own term",
            Malformed::PreviousEntry => "malformed, an index and a term contradict each other",
            Malformed::TooLarge => "malformed, it exceeds a size limit",
            Malformed::MatchBeyondLog => "malformed, it acknowledges entries that do not exist",
            Malformed::NeverAsked => "malformed, it answers a request that was never sent",
            Malformed::Term => "malformed, its term is 0 or too large",
            Malformed::Timing => "these timers cannot work",
            Malformed::Configuration => "malformed, its members are out of order or exceed a limit",
        })
    }
}
