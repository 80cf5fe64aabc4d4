//! What a sentence of the story can claim, as data.

use cluster::client::Failure;
use ftqueue::{Answer, Operation, QueueId, Write};
use raft_core::{LogIndex, NodeId, Standing, Term};

/// A statement, and the words that its text explains. `Display` formats it in English.
#[derive(Clone, Debug, PartialEq)]
pub struct Claim {
    /// What is true at the instant of the sentence.
    pub statement: Statement,
    /// The words that no earlier sentence has used.
    pub explains: Words,
}

/// A set of words of Raft.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Words(pub(super) u16);

impl Words {
    pub(super) fn with(self, others: Words) -> Words {
        Words(self.0 | others.0)
    }
}

/// Why a cluster has no majority.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shortage {
    /// Too few voters run, are not paused, and have their data.
    TooFew {
        /// The voters that can take part. If there is none, the other numbers may be a guess, and no text has them.
        count: usize,
        /// The size of a majority.
        needed: usize,
        /// All voters.
        all: usize,
    },
    /// Enough voters can take part, but none of them reaches a majority.
    Apart,
}

/// Why a node refuses its vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Objection {
    /// It has heard from the leader a moment ago.
    HearsLeader,
    /// Its own log is more up to date.
    NewerLog,
}

/// What became of the entry of a write whose leader was replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detour {
    /// A later leader had the entry.
    Survived,
    /// A later leader lacked the entry, and the client sent the write again.
    SentAgain,
}

/// A statement about the cluster at an instant.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the comment of each variant explains its fields")]
pub enum Statement {
    /// These nodes are down. With `led`, the only one led others; with `keeps_disk`, their logs are in files.
    Gone {
        nodes: Vec<NodeId>,
        led: bool,
        keeps_disk: bool,
    },
    /// These nodes are down, and lose their disks.
    Wiped { nodes: Vec<NodeId> },
    /// These nodes are paused, or no longer.
    Paused { nodes: Vec<NodeId>, is_paused: bool },
    /// These nodes, at least two, were started.
    Start { nodes: Vec<NodeId> },
    /// The node has booted, with entries from its disk or without any.
    Back { node: NodeId, has_log: bool },
    /// All links between the node and the other members are cut. With `led`, it was the leader.
    CutOff { node: NodeId, led: bool },
    /// So many links between members are cut, in one direction or both.
    Links { cut: usize },

    /// The node's election timer runs out; with `is_first`, before any other in this episode. The node starts `term`,
    /// or without one a pre-vote. With `is_unheard`, all its messages get lost; with `is_alone`, it is the only voter.
    TimesOut {
        node: NodeId,
        is_first: bool,
        is_unheard: bool,
        is_alone: bool,
        term: Option<Term>,
    },
    /// The node becomes a candidate; with `after_trial`, because it has won a pre-vote.
    Stands {
        node: NodeId,
        term: Term,
        after_trial: bool,
    },
    /// The node becomes a candidate in a term that already has one.
    Competes { node: NodeId, term: Term },
    /// A voter refuses a vote or a pre-vote.
    Refuses {
        voter: NodeId,
        candidate: NodeId,
        why: Objection,
    },
    /// The node becomes leader. `votes` are its votes and all voters, if these are known and a majority. With
    /// `is_retry`, an earlier term of this episode had a candidate, too.
    Wins {
        leader: NodeId,
        term: Term,
        is_retry: bool,
        votes: Option<(usize, usize)>,
    },
    /// The node becomes leader, and no person has caused it. With `is_alone`, its own vote was enough.
    Elected { leader: NodeId, term: Term, is_alone: bool },
    /// The leader becomes a follower: because it learns of the term `newer`, or else because no majority answers.
    StepsDown { node: NodeId, newer: Option<Term> },
    /// The node acts as leader, although another node leads a later term.
    StillBelieves { node: NodeId },
    /// The leader begins to transfer its leadership.
    HandsOver { from: NodeId, to: NodeId },

    /// The node is a candidate in `term`, and the leader leads the earlier term `behind`.
    RaisedTerm {
        node: NodeId,
        term: Term,
        leader: NodeId,
        behind: Term,
    },
    /// The node asks for pre-votes, and is in the leader's term.
    KeptTerm { node: NodeId, term: Term },
    /// The node begins to follow a leader.
    Follows { node: NodeId, leader: NodeId },
    /// The node acts as a learner, because it may have lost its disk.
    Rejoins { node: NodeId },
    /// The node drops entries that conflict with the leader's.
    Drops { node: NodeId },
    /// The node installs a snapshot.
    GetsSnapshot { node: NodeId },
    /// These nodes lacked committed entries, and now have the log up to `index`.
    CaughtUp { nodes: Vec<NodeId>, index: LogIndex },

    /// The leader has an entry at `index` that opens a session.
    SignsIn { leader: NodeId, index: LogIndex },
    /// The leader has the write at `index`. With `is_sent`, it sends this entry to a follower.
    Written {
        leader: NodeId,
        write: Write,
        index: LogIndex,
        is_sent: bool,
    },
    /// The leader commits the entry at `index`, and counts `copies` among `all` voters.
    Committed {
        leader: NodeId,
        index: LogIndex,
        copies: usize,
        all: usize,
    },
    /// The write has this answer, and these nodes have applied it.
    Done {
        write: Write,
        answer: Answer,
        nodes: Vec<NodeId>,
    },
    /// The operation is a read.
    OnlyReads { operation: Operation },
    /// A majority confirms a round of reads.
    Confirmed { leader: NodeId },
    /// The client has this result.
    Answered {
        operation: Operation,
        result: Result<Answer, Failure>,
        detour: Option<Detour>,
    },
    /// So many calls of earlier episodes have ended, and `failed` of them without success.
    AnsweredMany { count: usize, failed: usize },
    /// The client has no result for the operation.
    Waits { operation: Operation },

    /// The leader's configuration now has the node as a learner.
    Learns { leader: NodeId, node: NodeId },
    /// The leader's configuration now plans that the node is no voter.
    PlansLeave { leader: NodeId, node: NodeId },
    /// The leader's configuration is now joint, with so many old and new voters.
    BothMajorities { leader: NodeId, old: usize, new: usize },
    /// A committed configuration with so many voters gives the node this standing.
    Members {
        node: NodeId,
        standing: Standing,
        voters: usize,
    },
    /// The node refuses a change of the members, or its transfer fails.
    Declines { node: NodeId, is_transfer: bool },
    /// No committed configuration has the goals of the change, or the wanted node does not lead.
    Unfinished,

    /// The leader is followed by `count` of `all` voters, itself included. They are a majority, unless the rule for
    /// that is off.
    GoesOn { leader: NodeId, count: usize, all: usize },
    /// The leader has led this term since before the episode.
    Undisturbed { leader: NodeId, term: Term },
    /// In this episode, the term of the node has deposed `old`. Now `leader` leads.
    Disturbed { node: NodeId, old: NodeId, leader: NodeId },
    /// The leader has every write that was ever committed. These nodes have a queue of `size` items that begins with
    /// `items`. With `has_others`, the leader has further queues.
    NothingLost {
        leader: NodeId,
        qid: QueueId,
        size: u64,
        items: Vec<i64>,
        has_others: bool,
        nodes: Vec<NodeId>,
    },
    /// The leader lacks a write that was committed at `index`.
    Lost { leader: NodeId, index: LogIndex },
    /// No majority can work together.
    NoMajority(Shortage),
    /// No node leads. So many of all voters run and have lost their disks, and the others are no majority.
    LacksData { lost: usize, all: usize },
    /// The members start with the same log, which one node had before.
    Recovered,
    /// No leader that a majority follows has committed an entry.
    NoLeaderYet,
    /// The node does not follow the leader, or lacks its committed entries.
    Lags { node: NodeId, leader: NodeId },
    /// The cluster has voters that the page does not observe.
    Unseen,
}
