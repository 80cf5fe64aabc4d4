//! The events of an observed run. The readers of all formats produce these.

use std::rc::Rc;

use serde::{Deserialize, Serialize};

use crate::line::Line;
use crate::verdict::Guarantee;

/// A text from a file. Equal texts share their memory.
pub type Text = Rc<str>;

/// A node: its position in [`crate::Run::nodes`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Node(pub u32);

impl Node {
    /// Returns the position as an index.
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

/// The end of a log. A greater position belongs to a log that is more up to date (§5.4.1).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Position {
    /// The term of the entry.
    pub term: u64,
    /// The index of the entry.
    pub index: u64,
}

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// It follows a leader, or waits for one.
    #[serde(alias = "Follower", alias = "FOLLOWER")]
    Follower,
    /// It asks whether it would get votes, and stays in its term.
    #[serde(alias = "PreCandidate", alias = "pre-candidate")]
    PreCandidate,
    /// It asks for votes.
    #[serde(alias = "Candidate", alias = "CANDIDATE")]
    Candidate,
    /// It leads its term.
    #[serde(alias = "Leader", alias = "LEADER")]
    Leader,
}

impl Role {
    /// Returns the word for people.
    pub fn name(self) -> &'static str {
        match self {
            Role::Follower => "follower",
            Role::PreCandidate => "pre-candidate",
            Role::Candidate => "candidate",
            Role::Leader => "leader",
        }
    }
}

/// One thing that a line says.
#[derive(Clone, Debug, PartialEq)]
pub struct Event {
    /// The time in microseconds. [`crate::Run::clock`] says since when.
    pub at_us: i64,
    /// The line.
    pub line: Line,
    /// The node that reports it. Faults and a tester's lines have none.
    pub node: Option<Node>,
    /// The term that this node is in, if the line says it.
    pub term: Option<u64>,
    /// Whether it was concluded from other lines or from messages.
    pub is_inferred: bool,
    /// What happened.
    pub kind: Kind,
}

/// What happened.
#[derive(Clone, Debug, PartialEq)]
pub enum Kind {
    /// The node starts, as a follower.
    Start {
        /// Whether the line leaves open if the node still has its data.
        may_be_empty: bool,
    },
    /// The node stops.
    Stop,
    /// The node has lost its data.
    Wipe,
    /// The cluster begins a new history. Nothing earlier binds it.
    Reset,
    /// The node has this role.
    Role(Role),
    /// The line says only the node's term.
    Term,
    /// A node gives its vote. The voter or the candidate reports this.
    Vote(Box<Vote>),
    /// The node forgets its vote, and stays in its term.
    ForgetsVote,
    /// The line proves that a node has led a term.
    Led(Node, u64),
    /// The reporting node believes that a node leads, and may say the term. It may be wrong.
    Names(Node, Option<u64>),
    /// The reason for a change of the node's role.
    Cause(Cause),
    /// The node has stored entries.
    Append(Box<Append>),
    /// The node has dropped its entries from this index on.
    Truncate(u64),
    /// A snapshot has replaced the node's entries up to this one.
    Snapshot(Position),
    /// The node's log ends at this index.
    Length(u64),
    /// The node's commit index.
    Commit(u64),
    /// The node applies an entry.
    Apply(u64, Box<Entry>),
    /// The state of the node's machine after this index, or a hash of it.
    State(u64, Text),
    /// The node sends a message.
    Send(Box<Message>),
    /// The node receives a message.
    Receive(Box<Message>),
    /// A tester begins a fault.
    Fault(Text),
    /// A tester ends the fault with this text, or all faults.
    Heal(Option<Text>),
    /// A known kind of warning, and the time in microseconds that the line complains of.
    Trouble(Trouble, Option<i64>),
    /// Any other warning.
    Warning(Text),
    /// A tester reports a failure. It may have seen a guarantee break.
    Failure(Text, Option<Guarantee>),
    /// A tester has seen a wrong step: what the node has done, and the rule that forbids it.
    WrongStep(Text, Text),
    /// A tester says where progress stops.
    Stall(Text),
    /// Any other line that is worth a mark.
    Note(Text),
}

/// A vote. A pre-vote is none.
#[derive(Clone, Debug, PartialEq)]
pub struct Vote {
    /// The node that votes.
    pub voter: Node,
    /// The node that gets the vote.
    pub candidate: Node,
    /// The term of the election.
    pub term: u64,
    /// Whether the vote has left the voter. Otherwise a crash may take it back.
    pub is_sent: bool,
    /// Where the logs of the voter and of the candidate end. The voter's log may be better than this.
    pub logs: Option<[Position; 2]>,
}

/// Why a node changes its role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// The leader hands over to this node.
    HandsOverTo(Node),
    /// The node has handed over, and does not say to whom.
    HandedOver,
    /// This leader has asked the node to take over.
    TakesOverFrom(Node),
    /// The leader hears no majority.
    NoQuorum,
    /// A follower has a higher term. The line does not say which term.
    Outdated,
    /// This node has a higher term.
    HigherTerm(Node, u64),
}

/// The kinds of warnings that often come before an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trouble {
    /// A flush took too long.
    SlowDisk,
    /// The leader sent a heartbeat too late.
    LateHeartbeat,
    /// The state machine is slow.
    SlowRequest,
    /// A connection ended or cannot be made. The line may name the peer.
    Unreachable(Option<Node>),
    /// The clocks of two nodes differ.
    ClockDrift,
    /// The node has not heard from a leader in time.
    NoHeartbeat,
    /// The program was told to end. It may still hand its leadership over.
    Shutdown,
    /// The node knows no leader. The line may name the one that it has lost.
    NoLeader(Option<Node>),
    /// The node refuses its vote to this candidate.
    Rejects(Node, Objection),
    /// This node has refused its vote.
    RejectedBy(Node),
    /// This node has not answered its request for a vote.
    NoAnswer(Node),
    /// The node does not count itself as a voter, so it starts no election.
    NoVoter,
    /// A peer belongs to another cluster.
    OtherCluster,
}

/// Why a node refuses its vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Objection {
    /// It does not count the candidate as a voter.
    NoMember,
    /// It still hears a leader.
    HasLeader,
    /// The candidate's log is behind.
    WorseLog,
    /// The line gives no reason.
    Unknown,
}

impl From<Trouble> for Kind {
    fn from(trouble: Trouble) -> Kind {
        Kind::Trouble(trouble, None)
    }
}

/// An entry of a log, as far as it is known.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Entry {
    /// The term of the leader that created it.
    pub term: Option<u64>,
    /// The command, as text.
    pub command: Option<Text>,
}

impl Entry {
    /// Reports whether the known parts prove that these are two different entries.
    pub fn differs_from(&self, other: &Entry) -> bool {
        let commands = self.command.as_ref().zip(other.command.as_ref());
        self.term.zip(other.term).is_some_and(|(a, b)| a != b) || commands.is_some_and(|(a, b)| a != b)
    }
}

/// Entries in a node's log. If one of them replaces another entry, all later entries are dropped.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Append {
    /// The index of the first entry.
    pub index: u64,
    /// The term of the entry before it.
    pub previous_term: Option<u64>,
    /// The entries.
    pub entries: Vec<Entry>,
    /// Whether the log ends with them.
    pub is_end: bool,
}

/// A message between two nodes.
#[derive(Clone, Debug, PartialEq)]
pub struct Message {
    /// The receiver of a sent message, or the sender of a received one.
    pub peer: Node,
    /// Its kind.
    pub kind: MessageKind,
    /// The term in it.
    pub term: Option<u64>,
    /// A number that the sender gives to no other message.
    pub id: Option<u64>,
    /// Whether an answer agrees.
    pub is_ok: Option<bool>,
    /// In an append: the entry before the first.
    pub previous: Option<Position>,
    /// In an append: the terms of its entries.
    pub entry_terms: Vec<u64>,
}

impl Message {
    /// Returns a message of which nothing else is known.
    pub fn new(peer: Node, kind: MessageKind, term: Option<u64>) -> Message {
        Message { peer, kind, term, id: None, is_ok: None, previous: None, entry_terms: Vec::new() }
    }
}

/// The kinds of messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MessageKind {
    /// A candidate asks for a vote.
    RequestVote,
    /// The answer to a candidate.
    Vote,
    /// A node asks whether it would get a vote.
    RequestPreVote,
    /// The answer to that question.
    PreVote,
    /// A leader sends entries.
    Append,
    /// An append without entries.
    Heartbeat,
    /// The answer to an append or a heartbeat.
    AppendAnswer,
    /// A snapshot, or any message with entries that cannot be read.
    Snapshot,
    /// Any other message.
    #[default]
    #[serde(other)]
    Other,
}

impl Event {
    /// Calls `visit` with each node that the event names.
    pub(crate) fn visit_nodes(&mut self, mut visit: impl FnMut(&mut Node)) {
        self.node.iter_mut().for_each(&mut visit);
        match &mut self.kind {
            Kind::Vote(vote) => [&mut vote.voter, &mut vote.candidate].into_iter().for_each(visit),
            Kind::Send(message) | Kind::Receive(message) => visit(&mut message.peer),
            Kind::Led(node, _)
            | Kind::Names(node, _)
            | Kind::Trouble(Trouble::Unreachable(Some(node)) | Trouble::NoLeader(Some(node)), _)
            | Kind::Trouble(Trouble::Rejects(node, _) | Trouble::RejectedBy(node) | Trouble::NoAnswer(node), _)
            | Kind::Cause(Cause::HandsOverTo(node) | Cause::TakesOverFrom(node) | Cause::HigherTerm(node, _)) => {
                visit(node)
            }
            _ => {}
        }
    }
}
