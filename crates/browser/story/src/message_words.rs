//! Says whether a message in flight matters to a person who watches, and gives it a word if it does.
//!
//! A message matters if its receiver learns something from it. So the answer depends on the receiver's state, and holds
//! until the message arrives.

use ftqueue::Command;
use node::protocol::MessageSummary;
use raft_core::{Instant, LogIndex, Payload};

use super::cluster::{Cluster, Node};
use super::flights::Flight;
use super::write_words;

/// How much a message means.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Meaning {
    /// It changes nothing but a timer, or its receiver does not run.
    Routine,
    /// It only concerns the bookkeeping for clients. A message that matters can follow it.
    Bookkeeping,
    /// It matters, and says this.
    Says(String),
}

/// Returns what a message means. `read_since` is when a person's read began, if one waits: heartbeats then confirm the
/// leader.
pub fn meaning(flight: &Flight, cluster: &Cluster, read_since: Option<Instant>) -> Meaning {
    let receiver = cluster.node(flight.to).filter(|node| node.is_up() && !node.paused);
    let (Some(sender), Some(receiver)) = (cluster.node(flight.id.from), receiver) else {
        return Meaning::Routine;
    };
    let confirms_read = read_since.is_some_and(|since| flight.sent >= since);
    let word = match flight.summary {
        MessageSummary::PreVote { .. }
        | MessageSummary::PreVoteAnswer { .. }
        | MessageSummary::RequestVote { .. }
        | MessageSummary::Vote { .. } => trace::message_words::in_election(&flight.summary).unwrap_or_default(),
        MessageSummary::Heartbeat { .. } if !flight.arrives => return Meaning::Routine,
        MessageSummary::Heartbeat { term, prev_log_index, leader_commit } => match &receiver.status {
            Some(status) if status.term != term || status.leader != Some(sender.id) => "I lead",
            Some(status) if status.last_index < prev_log_index && sent_before(flight, cluster) < prev_log_index => {
                "up to date?"
            }
            Some(status) if news(sender, status.commit_index.next(), leader_commit.min(prev_log_index)) > 0 => {
                "committed"
            }
            _ if confirms_read => "still with me?",
            _ => return Meaning::Routine,
        },
        MessageSummary::Append { first, last, .. } => return append(sender, first, last),
        MessageSummary::Matched { match_index, .. } => {
            let mut followers = receiver.status.iter().flat_map(|status| &status.progress);
            let known = followers.find(|follower| follower.id == sender.id);
            match known.map(|follower| follower.match_index.max(confirmed_before(flight, cluster))) {
                Some(known) if news(receiver, known.next(), match_index) > 0 => "stored",
                Some(known) if known < match_index => return Meaning::Bookkeeping,
                _ if confirms_read => "yes",
                _ => return Meaning::Routine,
            }
        }
        MessageSummary::Refused { .. } => "I lack entries",
        MessageSummary::StaleTerm { .. } => "you are outdated",
        MessageSummary::Snapshot { .. } => "snapshot",
        MessageSummary::SnapshotReceived { .. } => "got it",
        MessageSummary::TimeoutNow { .. } => "take over",
        MessageSummary::Rejoin { .. } => "my disk is empty",
        MessageSummary::RejoinAnswer { admitted_at: Some(_), .. } => "catch up first",
        MessageSummary::RejoinAnswer { .. } => "my state",
    };
    Meaning::Says(word.to_owned())
}

/// Reports whether an entry only serves the bookkeeping for clients, such as the opening of a session.
pub fn is_bookkeeping(payload: &Payload<Command>) -> bool {
    matches!(payload, Payload::Command(command) if !matches!(command, Command::Write { .. } | Command::AdmitDisk { .. }))
}

/// Returns the last entry that the sender of a message has confirmed in messages that arrive before it.
fn confirmed_before(flight: &Flight, cluster: &Cluster) -> LogIndex {
    let confirmed = ahead_of(flight, cluster).filter_map(|other| match other.summary {
        MessageSummary::Matched { match_index, term } if term == flight.term() => Some(match_index),
        _ => None,
    });
    confirmed.max().unwrap_or_default()
}

/// Returns the last entry that the sender of a message has sent in messages that arrive before it.
fn sent_before(flight: &Flight, cluster: &Cluster) -> LogIndex {
    let sent = ahead_of(flight, cluster).filter_map(|other| match other.summary {
        MessageSummary::Append { last, .. } => Some(last),
        _ => None,
    });
    sent.max().unwrap_or_default()
}

/// Returns the messages that share a part of the way with this one, and arrive before it.
fn ahead_of<'a>(flight: &'a Flight, cluster: &'a Cluster) -> impl Iterator<Item = &'a Flight> {
    cluster.flights.between(flight.sent, flight.ends).filter(|other| {
        other.arrives
            && (other.id.from, other.to) == (flight.id.from, flight.to)
            && (other.ends, other.id) < (flight.ends, flight.id)
    })
}

fn append(sender: &Node, first: LogIndex, last: LogIndex) -> Meaning {
    let mut known = (first.0..=last.0).filter_map(|index| sender.entry(LogIndex(index)));
    let only = known.find(|entry| !is_bookkeeping(&entry.payload));
    Meaning::Says(match (news(sender, first, last), only.map(|entry| &entry.payload)) {
        (0, _) => return Meaning::Bookkeeping,
        (1, Some(Payload::NoOp)) => "I lead".to_owned(),
        (1, Some(Payload::Command(Command::AdmitDisk { .. }))) => "a new disk".to_owned(),
        (1, Some(Payload::Configuration(_))) => "new members".to_owned(),
        (1, Some(Payload::Command(Command::Write { write, .. }))) => write_words::on_message(write),
        _ => of_entries(first, last),
    })
}

/// Returns the words on a message that carries these entries, whatever they contain.
pub fn of_entries(first: LogIndex, last: LogIndex) -> String {
    if first == last {
        return "store an entry".to_owned();
    }
    format!("store {} entries", last.0 - first.0 + 1)
}

/// Counts the entries from `first` to `last` that are no bookkeeping, but stops at two. An entry that the node no longer
/// has counts.
fn news(node: &Node, first: LogIndex, last: LogIndex) -> usize {
    let is_news = |index: &u64| node.entry(LogIndex(*index)).is_none_or(|entry| !is_bookkeeping(&entry.payload));
    (first.0..=last.0).filter(is_news).take(2).count()
}
