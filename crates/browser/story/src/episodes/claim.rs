//! What a sentence of the story can claim, as data.

use ftqueue::{Answer, Operation, QueueError, QueueId, Write};
use node::client::Failure;
use node::protocol::MessageAction;
use raft_core::{LogIndex, NodeId, Standing, Term};
use serde::{Deserialize, Serialize};
use trace::Guarantee;

use crate::diagnosis::Shortage;
use crate::edited::OfChange;
use crate::journal::Setting;

/// Why a node refuses its vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Objection {
    /// It has heard from the leader a moment ago.
    HearsLeader,
    /// Its own log is more up to date.
    NewerLog,
}

/// The caller of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Caller {
    /// The person who reads the story.
    Reader,
    /// Another client, such as one of a scenario or a lesson.
    Client,
}

/// What happened to a write that did not take the usual way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Detour {
    /// A later leader had the entry.
    Survived,
    /// A later leader lacked the entry, and the client sent the write again.
    SentAgain,
    /// The client sent the write again. The leader's log has it twice, and the queues apply it once.
    Repeated,
    /// The client sent the write again. The leader's log has it twice, and the queues apply it twice, because a rule is off.
    Doubled,
    /// The write was committed, although no majority can work together any more.
    InTime(Shortage),
}

/// A statement about the cluster at an instant. `Display` formats it in English, in at most 16 words.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the comment of each variant explains its fields")]
pub enum Claim {
    /// These nodes are down. With `led`, the only one led others; with `keeps_disk`, their logs are in files.
    Gone { nodes: Vec<NodeId>, led: bool, keeps_disk: bool },
    /// These nodes are down, and lose their disks.
    Wiped { nodes: Vec<NodeId> },
    /// These nodes are paused, or no longer.
    Paused { nodes: Vec<NodeId>, is_paused: bool },
    /// These nodes were started.
    Start { nodes: Vec<NodeId> },
    /// The node has booted, with entries from its disk or without any.
    Back { node: NodeId, has_log: bool },
    /// All links between the node and the other members are cut. With `led`, it was the leader.
    CutOff { node: NodeId, led: bool },
    /// So many links between members are cut, in one direction or both.
    Links { cut: usize },
    /// The members are on so many sides, and no message passes between these.
    Split { sides: usize },
    /// The members are on several sides. Only `count` of `all` voters work on that of the leader.
    LeaderSplitOff { leader: NodeId, count: usize, all: usize },
    /// The links from these nodes to those are cut, and the opposite directions are not.
    OneWay { from: Vec<NodeId>, to: Vec<NodeId> },
    /// These are the only members with which the node exchanges messages.
    LinkedOnly { node: NodeId, peers: Vec<NodeId> },
    /// Both directions of this link were repaired, or the one that was cut. Other links stay cut.
    Mended { one: NodeId, other: NodeId },
    /// The person has changed the fate of a message.
    Altered { from: NodeId, to: NodeId, action: MessageAction },
    /// The next action has come before the story had anything to tell of this one.
    Pending,
    /// The person has set these values.
    Set(Setting),

    /// The node's election timer runs out; with `is_first`, before any other in this episode. The node starts `term`,
    /// or without one a pre-vote. With `is_unheard`, all its messages get lost; with `is_alone`, it is the only voter.
    TimesOut { node: NodeId, is_first: bool, is_unheard: bool, is_alone: bool, term: Option<Term> },
    /// The node becomes a candidate; with `after_pre_vote`, because it has won a pre-vote, which only *Why?* tells.
    Stands { node: NodeId, term: Term, after_pre_vote: bool },
    /// The node becomes a candidate in a term that already has one.
    Competes { node: NodeId, term: Term },
    /// The term `tied` has several candidates and no winner. Of the nodes in this term, this one is the first whose timer runs out.
    BreaksTie { node: NodeId, tied: Term },
    /// The timer of the leader was fired, and it sends to the other nodes.
    Beats { leader: NodeId },
    /// A voter refuses a vote or a pre-vote.
    Refuses { voter: NodeId, candidate: NodeId, why: Objection },
    /// The node becomes leader. `votes` are its votes and all voters, if these are known and enough. With
    /// `is_retry`, an earlier term of this episode had a candidate, too. `unwon` is such a term that nobody has won.
    Wins { leader: NodeId, term: Term, is_retry: bool, unwon: Option<Term>, votes: Option<(usize, usize)> },
    /// These nodes have asked for votes or pre-votes, and another one has won.
    Loses { nodes: Vec<NodeId> },
    /// The node becomes leader, and no person has caused it. With `is_alone`, its own vote was enough.
    Elected { leader: NodeId, term: Term, is_alone: bool },
    /// The leader becomes a follower: because it learns of the term `newer`, or else because no majority answers.
    StepsDown { node: NodeId, newer: Option<Term> },
    /// The node acts as leader, although another node leads a later term. With `is_harmless`, too few nodes would follow it.
    StillBelieves { node: NodeId, is_harmless: bool },
    /// The leader begins to transfer its leadership.
    HandsOver { from: NodeId, to: NodeId },

    /// The node is a candidate in `term`, and the leader leads the earlier term `behind`.
    RaisedTerm { node: NodeId, term: Term, leader: NodeId, behind: Term },
    /// The node asks for pre-votes, and is in the leader's term.
    KeptTerm { node: NodeId, term: Term },
    /// The node begins to follow a leader.
    Follows { node: NodeId, leader: NodeId },
    /// The node acts as a learner, because it may have lost its disk.
    Rejoins { node: NodeId },
    /// The node refuses an append, because its log ends before the previous entry. It lacks `index` and all later ones.
    LogEnds { node: NodeId, index: LogIndex },
    /// The node refuses an append that follows `index`. `terms` are those of its own entry there and of the leader's, unless its log ends earlier.
    Differs { node: NodeId, leader: NodeId, index: LogIndex, terms: Option<(Term, Term)> },
    /// After a refusal, the leader will next send the node the entries after `index`.
    GoesBack { leader: NodeId, node: NodeId, index: LogIndex },
    /// The node replaces the entry at `index` with the leader's. It may keep later ones, because a rule is off.
    Replaces { node: NodeId, index: LogIndex },
    /// The leader adds these entries of its term to its log.
    Adds { leader: NodeId, first: LogIndex, last: LogIndex, term: Term },
    /// The node has booted without the entries from `index` on, which it had before its crash.
    Forgets { node: NodeId, index: LogIndex },
    /// The node stores entries of the leader at these indexes. Without a rule, the leader can have the first one `elsewhere`.
    Copies { node: NodeId, leader: NodeId, first: LogIndex, last: LogIndex, elsewhere: Option<LogIndex> },
    /// The node drops entries that conflict with the leader's, from `index` on.
    Drops { node: NodeId, index: LogIndex },
    /// The node drops such entries, and one of them has a write that waits for its answer, has just got it, or was committed.
    Overwrites { node: NodeId, index: LogIndex, write: Write },
    /// The node ignores an append of the leader, because it knows that another entry is committed at `index`. This takes a rule that is off.
    Protects { node: NodeId, leader: NodeId, index: LogIndex },
    /// The node installs a snapshot that ends at `index`.
    GetsSnapshot { node: NodeId, index: LogIndex },
    /// These nodes lacked committed entries, and now have the log up to `index`. The first one lacked `missed` of them.
    /// These have so many different `pushes`; the number is 0 if the story could not count them.
    CaughtUp { nodes: Vec<NodeId>, index: LogIndex, missed: u64, pushes: usize },

    /// The leader has the write at `index`. With `is_sent`, it sends this entry to a follower.
    Written { leader: NodeId, write: Write, index: LogIndex, is_sent: bool },
    /// The leader commits the entry at `index`, and counts `copies` among `all` voters.
    Committed { leader: NodeId, index: LogIndex, copies: usize, all: usize },
    /// Likewise, for an entry that is not the episode's own write. With `is_replaced`, another node has won a later term.
    Commits { leader: NodeId, index: LogIndex, write: Option<Write>, copies: usize, all: usize, is_replaced: bool },
    /// For that commit, the leader counts a node with which it exchanges no messages any more.
    CountsAbsent { leader: NodeId, node: NodeId, index: LogIndex },
    /// The node leads a later term than the leader that commits `index`, and has the same entry there.
    SuccessorHas { node: NodeId, index: LogIndex },
    /// The write was committed at `index`, and the node has not applied it.
    Unapplied { node: NodeId, index: LogIndex, write: Write },
    /// The node answers a read, although it has not applied a write to that queue which was committed before the read arrived.
    ReadsStale { node: NodeId, operation: Operation, result: Result<Answer, QueueError> },
    /// The leader has the write at `index`, but exchanges messages with only `count` of `all` voters, itself included.
    CannotCommit { leader: NodeId, write: Write, index: LogIndex, count: usize, all: usize },
    /// The node has answered a request of the reader with the name of the leader.
    Redirects { node: NodeId, leader: NodeId },
    /// The write has this answer, and these nodes have applied it.
    Done { caller: Caller, write: Write, answer: Answer, nodes: Vec<NodeId> },
    /// The operation is a read.
    OnlyReads { operation: Operation },
    /// A majority confirms a round of reads.
    Confirmed { leader: NodeId },
    /// The client has this result.
    Answered { caller: Caller, operation: Operation, result: Result<Answer, Failure>, detour: Option<Detour> },
    /// So many calls of the load have ended, and `failed` of them without success.
    AnsweredMany { count: usize, failed: usize },
    /// The client has no result for the operation.
    Waits { caller: Caller, operation: Operation },
    /// The reader has no result, and only `count` of `all` voters work on the side of the call. Without `is_taken`, none of them
    /// leads or has stored the operation.
    Stranded { operation: Operation, count: usize, all: usize, is_taken: bool },

    /// The leader's configuration now plans that the node, a new or an old learner, becomes a voter.
    Learns { leader: NodeId, node: NodeId },
    /// The leader's configuration now plans that the node is no voter.
    PlansLeave { leader: NodeId, node: NodeId },
    /// The leader's configuration is now joint, with so many old and new voters.
    BothMajorities { leader: NodeId, old: usize, new: usize },
    /// A committed configuration with so many voters gives the node this standing. A decision needs `needed` of them.
    Members { node: NodeId, standing: Standing, needed: usize, voters: usize },
    /// The node refuses a change of the members, or its transfer fails.
    Declines { node: NodeId, is_transfer: bool },
    /// No committed configuration has the goals of the change, or the wanted node does not lead.
    Unfinished,

    /// The leader is followed by `count` of `all` voters, itself included. They are a majority, unless Raft is changed.
    GoesOn { leader: NodeId, count: usize, all: usize },
    /// The leader has led this term since before the episode.
    Undisturbed { leader: NodeId, term: Term },
    /// A person has fired the timer of the node. It has asked for pre-votes, and the leader has stayed.
    Prevented { node: NodeId },
    /// In this episode, the term of the node has deposed `old`. Now `leader` leads.
    Disturbed { node: NodeId, old: NodeId, leader: NodeId },
    /// The leader has every write that was ever committed. These nodes have a queue of `size` items that begins with
    /// `items`. With `has_others`, the leader has further queues. With `has_unapplied`, another node may have the items only in its log.
    NothingLost {
        leader: NodeId,
        qid: QueueId,
        size: u64,
        items: Vec<i64>,
        has_others: bool,
        has_unapplied: bool,
        nodes: Vec<NodeId>,
    },
    /// The leader lacks a write that was committed at `index`.
    Lost { leader: NodeId, index: LogIndex },
    /// A decision needs so many voters, both in the cluster with an odd number of them and in that with one less. One of
    /// the two is this cluster.
    MajorityRule { needed: usize },
    /// No majority can work together.
    NoMajority(Shortage),
    /// No node leads. So many of all voters run and have lost their disks, and the others are no majority.
    LacksData { lost: usize, all: usize },
    /// The members start with the same log, which one node had before.
    Recovered,
    /// No leader that a majority follows has committed an entry.
    NoLeaderYet,
    /// The same holds, and a round trip takes longer than the longest election timeout that is set.
    VotesTooLate { round_trip_ms: u64, timeout_ms: u64 },
    /// A round trip takes longer than the longest election timeout that is set, and the leader has stretched its own.
    Stretched { leader: NodeId, round_trip_ms: u64, timeout_ms: u64 },
    /// The node does not follow the leader, or lacks its committed entries.
    Lags { node: NodeId, leader: NodeId },
    /// The cluster has voters that the page does not observe.
    Unseen,
    /// The checkers have found the run's first violation, on this node if it was a single one. With a `rival`, that
    /// node has won the same term before. Only the story of a recorded run has this claim.
    Violated { guarantee: Guarantee, node: Option<NodeId>, rival: Option<NodeId> },
    /// The checkers have found a wrong step or harm.
    Found(page_protocol::Finding),
    /// No client has taken the operation, because the earlier call `first` of the same side has no result.
    InLine { operation: Operation, first: Operation },
    /// The node was said to lag or to rejoin. Now it follows the leader, and has its committed entries.
    Level { node: NodeId, leader: NodeId },
    /// The operation had no result at the instant to which the cluster was rolled back. With `was_sent`, a client had taken it.
    Abandoned { operation: Operation, was_sent: bool },
    /// The page no longer sends the unanswered requests about the members or the leader.
    Cancelled,
    /// A statement that only an edited run has.
    Edited(OfChange),
}

impl Claim {
    /// Reports whether it tells one of several steps that lead to a turn. They need no place, and a reader in a hurry can miss them.
    fn is_step(&self) -> bool {
        use Claim as C;
        self.walker().is_some()
            || matches!(
                self,
                C::BreaksTie { .. }
                    | C::Adds { .. }
                    | C::Forgets { .. }
                    | C::Copies { .. }
                    | C::CountsAbsent { .. }
                    | C::SuccessorHas { .. }
                    | C::Unapplied { .. }
            )
    }

    /// Returns the node through whose log a leader walks back, if it tells of that.
    pub(crate) fn walker(&self) -> Option<NodeId> {
        match *self {
            Claim::Differs { node, .. } | Claim::GoesBack { node, .. } => Some(node),
            _ => None,
        }
    }

    /// Returns the index that the sentence is about, and the nodes in whose logs the picture marks it.
    pub fn marked_entry(&self) -> Option<(LogIndex, [NodeId; 2])> {
        use Claim as C;
        match *self {
            C::Differs { node, leader, index, .. }
            | C::GoesBack { leader, node, index }
            | C::CountsAbsent { leader, node, index }
            | C::Copies { node, leader, last: index, .. } => Some((index, [node, leader])),
            C::Drops { node, index }
            | C::Replaces { node, index }
            | C::SuccessorHas { node, index }
            | C::Adds { leader: node, last: index, .. }
            | C::Commits { leader: node, index, .. } => Some((index, [node; 2])),
            _ => None,
        }
    }

    /// Reports whether it tells of a failed candidacy or request, of dropped or protected entries or of an answer. These never give way when room is short.
    pub(crate) fn is_surprise(&self) -> bool {
        self.dropped_entry().is_some()
            || self.is_step()
            || matches!(
                self,
                Claim::Competes { .. }
                    | Claim::Refuses { .. }
                    | Claim::Loses { .. }
                    | Claim::Protects { .. }
                    | Claim::Commits { .. }
                    | Claim::ReadsStale { .. }
                    | Claim::Declines { .. }
                    | Claim::Found(_)
                    | Claim::Edited(_)
                    | Claim::Answered { .. }
                    | Claim::Abandoned { .. }
            )
    }

    /// Reports whether a reader in a hurry must still see it: a new leader, or any surprise but an ordinary answer.
    pub fn is_turn(&self) -> bool {
        match self {
            Claim::Wins { .. } | Claim::Elected { .. } => true,
            Claim::Answered { detour, .. } => detour.is_some(),
            _ => self.is_surprise() && !self.is_step(),
        }
    }

    /// Returns the entry that a node drops, if it tells of that.
    pub(crate) fn dropped_entry(&self) -> Option<LogIndex> {
        match self {
            Claim::Drops { index, .. } | Claim::Replaces { index, .. } | Claim::Overwrites { index, .. } => {
                Some(*index)
            }
            _ => None,
        }
    }

    /// Returns the one node that the sentence is about. The picture lights it.
    pub fn actor(&self) -> Option<NodeId> {
        use Claim as C;
        match self {
            C::Gone { nodes, .. }
            | C::Wiped { nodes }
            | C::Paused { nodes, .. }
            | C::Start { nodes }
            | C::Loses { nodes }
            | C::CaughtUp { nodes, .. } => nodes.first().copied().filter(|_| nodes.len() == 1),
            C::OneWay { from, to } => [to, from].into_iter().find(|nodes| nodes.len() == 1).map(|nodes| nodes[0]),
            C::Back { node, .. }
            | C::LinkedOnly { node, .. }
            | C::Mended { one: node, .. }
            | C::BreaksTie { node, .. }
            | C::Beats { leader: node }
            | C::Differs { node, .. }
            | C::GoesBack { leader: node, .. }
            | C::Replaces { node, .. }
            | C::Adds { leader: node, .. }
            | C::Copies { node, .. }
            | C::Forgets { node, .. }
            | C::Commits { leader: node, .. }
            | C::CountsAbsent { leader: node, .. }
            | C::SuccessorHas { node, .. }
            | C::Unapplied { node, .. }
            | C::ReadsStale { node, .. }
            | C::CutOff { node, .. }
            | C::Altered { to: node, .. }
            | C::TimesOut { node, .. }
            | C::Stands { node, .. }
            | C::Competes { node, .. }
            | C::Refuses { voter: node, .. }
            | C::Wins { leader: node, .. }
            | C::Elected { leader: node, .. }
            | C::StepsDown { node, .. }
            | C::StillBelieves { node, .. }
            | C::HandsOver { from: node, .. }
            | C::RaisedTerm { node, .. }
            | C::KeptTerm { node, .. }
            | C::Follows { node, .. }
            | C::Rejoins { node }
            | C::LogEnds { node, .. }
            | C::Drops { node, .. }
            | C::Overwrites { node, .. }
            | C::Protects { node, .. }
            | C::Prevented { node }
            | C::LeaderSplitOff { leader: node, .. }
            | C::CannotCommit { leader: node, .. }
            | C::Redirects { node, .. }
            | C::GetsSnapshot { node, .. }
            | C::Written { leader: node, .. }
            | C::Confirmed { leader: node }
            | C::Learns { node, .. }
            | C::PlansLeave { leader: node, .. }
            | C::Members { node, .. }
            | C::Declines { node, .. }
            | C::GoesOn { leader: node, .. }
            | C::Undisturbed { leader: node, .. }
            | C::Disturbed { node, .. }
            | C::Stretched { leader: node, .. }
            | C::Lost { leader: node, .. }
            | C::Level { node, .. }
            | C::Lags { node, .. } => Some(*node),
            C::Violated { node, .. } => *node,
            C::Found(finding) => finding.actor(),
            C::Edited(statement) => statement.actor(),
            C::Links { .. }
            | C::Committed { .. }
            | C::Done { .. }
            | C::OnlyReads { .. }
            | C::Answered { .. }
            | C::AnsweredMany { .. }
            | C::Waits { .. }
            | C::InLine { .. }
            | C::Abandoned { .. }
            | C::Split { .. }
            | C::Pending
            | C::Stranded { .. }
            | C::BothMajorities { .. }
            | C::Set(_)
            | C::MajorityRule { .. }
            | C::Unfinished
            | C::Cancelled
            | C::NothingLost { .. }
            | C::NoMajority(_)
            | C::LacksData { .. }
            | C::Recovered
            | C::NoLeaderYet
            | C::VotesTooLate { .. }
            | C::Unseen => None,
        }
    }
}
