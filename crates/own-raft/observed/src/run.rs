//! An observed run: its nodes, events and calls, and how far they can be trusted.

use std::rc::Rc;

use crate::clock::Clock;
use crate::complaint::Complaint;
use crate::event::{Cause, Event, Kind, Message, MessageKind, Node, Role, Trouble};
use crate::history::Call;

/// The run of one cluster, as its files show it. A [`crate::Builder`] creates it.
#[derive(Clone, Debug, Default)]
pub struct Run {
    /// The name that tells it from other runs in the same files, such as a region. May be empty.
    pub title: String,
    /// The format of its files, for people.
    pub format: &'static str,
    /// All nodes that the events name, by name.
    pub nodes: Vec<NodeName>,
    /// All events, by time.
    pub events: Vec<Event>,
    /// The calls of clients, by their starts.
    pub calls: Vec<Call>,
    /// The meaning of the times.
    pub clock: Clock,
    /// What the files are known to contain.
    pub evidence: Evidence,
    /// The warnings and errors in its files, the worst first. The runs of the same files share them.
    pub complaints: Rc<[Complaint]>,
    /// Sentences about how the files were read.
    pub notices: Vec<String>,
    pub(crate) span: (i64, i64),
}

/// The names of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeName {
    /// The name for people.
    pub name: String,
    /// The name in the lines.
    pub id: String,
}

/// What the files of a run are known to contain. The checker concludes nothing from a missing line unless this allows it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Evidence {
    /// Each start of a node has a line, and its lines are in order.
    pub has_starts: bool,
    /// Each change of a node's log has a line.
    pub has_whole_logs: bool,
    /// The number of voters, if it never changes, and all messages are there in the order in which they were sent and received.
    pub all_messages_of: Option<usize>,
    /// Patterns that nobody has confirmed have read the lines.
    pub is_guessed: bool,
    /// A whole record was not understood, and may break any guarantee.
    pub has_unread_records: bool,
    /// Calls may be missing, or out of order.
    pub lacks_calls: bool,
    /// Whether another checker has found the calls linearizable.
    pub calls_judged: Option<bool>,
}

impl Run {
    /// Returns the first and the last instant.
    pub fn span(&self) -> (i64, i64) {
        self.span
    }

    /// Finds the span. Call it after a change of any time.
    pub fn find_span(&mut self) {
        let ends = [self.events.first(), self.events.last()].into_iter().flatten();
        let moments = self.calls.iter().flat_map(|call| [Some(call.began), call.ended]);
        let times = ends.map(|event| event.at_us).chain(moments.flatten().map(|it| it.at_us));
        let widen = |span: Option<(i64, i64)>, at: i64| Some(span.map_or((at, at), |(a, b)| (a.min(at), b.max(at))));
        self.span = times.fold(None, widen).unwrap_or_default();
        self.clock = self.clock.spanning(self.span);
    }

    /// Returns the name of a node.
    pub fn name(&self, node: Node) -> &str {
        &self.nodes[node.index()].name
    }

    /// Returns an event in words, without its time and its node.
    pub fn describe(&self, event: &Event) -> String {
        match &event.kind {
            Kind::Start { .. } => "starts".to_owned(),
            Kind::Stop => "stops".to_owned(),
            Kind::Wipe => "has lost its data".to_owned(),
            Kind::Reset => "a new history begins".to_owned(),
            Kind::Role(role) => role_in(*role, event.term),
            Kind::Term => format!("term {}", event.term.unwrap_or_default()),
            Kind::Vote(vote) => {
                let (voter, candidate, term) = (self.name(vote.voter), self.name(vote.candidate), vote.term);
                format!("{voter} gives its vote in term {term} to {candidate}")
            }
            Kind::ForgetsVote => "forgets its vote".to_owned(),
            Kind::Led(leader, term) => format!("{} is the leader of term {term}", self.name(*leader)),
            Kind::Names(leader, None) => format!("believes that {} leads", self.name(*leader)),
            Kind::Names(leader, Some(term)) => format!("believes that {} leads term {term}", self.name(*leader)),
            Kind::Cause(Cause::HandsOverTo(to)) => format!("hands the leadership over to {}", self.name(*to)),
            Kind::Cause(Cause::TakesOverFrom(from)) => format!("takes the leadership over from {}", self.name(*from)),
            Kind::Cause(Cause::HandedOver) => "has handed the leadership over".to_owned(),
            Kind::Cause(Cause::Outdated) => "learns of a higher term".to_owned(),
            Kind::Cause(Cause::NoQuorum) => "hears no majority".to_owned(),
            Kind::Cause(Cause::HigherTerm(from, term)) => {
                format!("learns of the higher term {term} from {}", self.name(*from))
            }
            Kind::Append(append) => {
                let last = (append.index.saturating_add(append.entries.len() as u64)).saturating_sub(1);
                format!("has entries up to {last}")
            }
            Kind::Truncate(index) => format!("has no entries from {index} on"),
            Kind::Snapshot(last) => format!("has a snapshot up to entry {}", last.index),
            Kind::Length(last) => format!("has entries up to {last}"),
            Kind::Commit(index) => format!("commit index {index}"),
            Kind::Apply(index, _) | Kind::State(index, _) => format!("applies entry {index}"),
            Kind::Send(message) => format!("{} → {}", message_name(message), self.name(message.peer)),
            Kind::Receive(message) => format!("{} ← {}", message_name(message), self.name(message.peer)),
            Kind::Heal(_) => "a fault ends".to_owned(),
            Kind::Trouble(trouble, _) => self.trouble(*trouble),
            Kind::WrongStep(text, _) | Kind::Stall(text) => text.to_string(),
            Kind::Fault(text) | Kind::Warning(text) | Kind::Failure(text, _) | Kind::Note(text) => format!("“{text}”"),
        }
    }

    fn trouble(&self, trouble: Trouble) -> String {
        let text = match trouble {
            Trouble::SlowDisk => "slow disk",
            Trouble::LateHeartbeat => "sent a heartbeat too late",
            Trouble::SlowRequest => "slow request",
            Trouble::Unreachable(Some(peer)) => return format!("no connection to {name}", name = self.name(peer)),
            Trouble::Unreachable(None) => "no connection to a peer",
            Trouble::ClockDrift => "clocks differ",
            Trouble::Shutdown => "is told to shut down",
            Trouble::NoHeartbeat => "heard no leader in time",
            Trouble::NoLeader(_) => "knows no leader",
            Trouble::Rejects(peer, _) => return format!("refuses its vote to {name}", name = self.name(peer)),
            Trouble::RejectedBy(peer) => return format!("gets no vote from {name}", name = self.name(peer)),
            Trouble::NoAnswer(peer) => return format!("gets no answer from {name}", name = self.name(peer)),
            Trouble::NoVoter => "is no voter",
            Trouble::OtherCluster => "meets a node of another cluster",
        };
        text.to_owned()
    }
}

fn role_in(role: Role, term: Option<u64>) -> String {
    match term {
        Some(term) => format!("{}, term {term}", role.name()),
        None => role.name().to_owned(),
    }
}

fn message_name(message: &Message) -> &'static str {
    match (message.kind, message.is_ok) {
        (MessageKind::RequestVote, _) => "request for a vote",
        (MessageKind::Vote, Some(false)) => "vote refused",
        (MessageKind::Vote, _) => "vote",
        (MessageKind::RequestPreVote, _) => "request for a pre-vote",
        (MessageKind::PreVote, Some(false)) => "pre-vote refused",
        (MessageKind::PreVote, _) => "pre-vote",
        (MessageKind::Append, _) => "append",
        (MessageKind::Heartbeat, _) => "heartbeat",
        (MessageKind::AppendAnswer, Some(false)) => "append refused",
        (MessageKind::AppendAnswer, _) => "append accepted",
        (MessageKind::Snapshot, _) => "snapshot or unread entries",
        (MessageKind::Other, _) => "message",
    }
}
