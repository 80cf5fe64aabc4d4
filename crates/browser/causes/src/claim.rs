//! The steps of an explanation, as data.

use ftqueue::{Operation, Write};
use node::protocol::{AdminRequest, Arriving, Reply};
use raft_core::{Duration, FollowReason, Instant, LogIndex, NodeId, Role, Term, TransferReason};
use recorder::claims::ElectionClaim;
use story::Shortage;
use story::quorum::Tally;
use trace::{Alteration, NonVoter};

/// A claim about an instant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// The instant.
    pub at: Instant,
    /// The claim.
    pub claim: Claim,
    /// The term of the node that took the step, if one did.
    pub term: Option<Term>,
    /// The message that brought the step about, or that the claim is about.
    pub message: Option<Message>,
}

/// A message between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Message {
    /// The receiver.
    pub to: NodeId,
    /// The sender, the contents and the instants.
    pub flight: Arriving,
}

/// One sentence of an explanation. The first field is the node that it is about; each comment names the others in their order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Claim {
    // Where chains end.
    /// The node stopped running.
    Crashed(NodeId),
    /// The node started.
    Started(NodeId),
    /// The node was paused.
    Paused(NodeId),
    /// The node was resumed after a pause.
    Resumed(NodeId),
    /// The link from this node to another was cut.
    LinkCut(NodeId, NodeId),
    /// A fault with this description began, and still lasted at the previous step of the chain.
    Fault(String),
    /// A person altered the run.
    Altered(Alteration),
    /// The node's election timer ran out, after so long.
    TimedOut(NodeId, Duration),
    /// Likewise in an edited run, where a message of a leader need not restart it.
    RanOut(NodeId, Duration),
    /// A person ended the node's election timer.
    TimerFired(NodeId),
    /// A client called an operation.
    Called(Operation),
    /// The node received a person's request.
    WasAsked(NodeId, AdminRequest),
    /// The earlier steps of the node are not recorded.
    NotRecorded(NodeId),

    // Roles, terms, votes and timers.
    /// The node had the value on its disk when it started.
    ReadFromDisk(NodeId),
    /// The node had pre-votes of a majority, and started an election for a term.
    WonPreVote(NodeId, Term),
    /// The node started an election for a term.
    Stood(NodeId, Term),
    /// The node began to ask for pre-votes.
    AskedForPreVotes(NodeId),
    /// The leader began to hand over to another node, for a reason.
    HandsOver(NodeId, NodeId, TransferReason),
    /// The node voted for a candidate in a term.
    Voted(NodeId, NodeId, Term),
    /// The node caught up after the loss of its disk, and counts its vote in a term as given to this leader.
    SpentVote(NodeId, NodeId, Term),
    /// The node won a term with these votes, of so many voters.
    Won(NodeId, Term, Vec<NodeId>, usize),
    /// The node learned that another one leads a term.
    Follows(NodeId, NodeId, Term),
    /// The node took a term from the message of another one.
    AdoptedTerm(NodeId, NodeId, Term),
    /// The node became a follower, for a reason.
    BecameFollower(NodeId, FollowReason),
    /// The node has given no vote in its term.
    HasNoVote(NodeId, Term),
    /// A message of another node restarted the node's timer, with this timeout.
    TimerRestarted(NodeId, NodeId, Duration),
    /// The node set its election timer to this timeout.
    TimerSet(NodeId, Duration),
    /// The node leads, so its timer is for heartbeats.
    HeartbeatTimer(NodeId),

    // Logs, commits and items.
    /// The leader added its no-op, with this index, when it won a term.
    AddedNoOp(NodeId, LogIndex, Term),
    /// The leader added an entry for a client's operation; without one, for its session.
    AddedForClient(NodeId, LogIndex, Option<Operation>),
    /// The leader added an entry with a configuration.
    AddedForMembers(NodeId, LogIndex),
    /// The leader added an entry that admits the new disk of a member.
    AddedForDisk(NodeId, LogIndex, NodeId),
    /// The leader added an entry with a setting of the cluster.
    AddedSetting(NodeId, LogIndex),
    /// The node appended an entry that another one had sent.
    Copied(NodeId, LogIndex, NodeId),
    /// The node deleted its entries from this one on, because they conflicted with a leader's.
    Deleted(NodeId, LogIndex),
    /// The node gave up an entry for those of a leader, with this write of a client if it had one.
    Overwrote(NodeId, LogIndex, Option<Write>),
    /// The node has the last entry that any node knows to be committed.
    HasAllCommits(NodeId, LogIndex),
    /// The node leads without the entry that was committed at this index.
    LacksCommitted(NodeId, LogIndex),
    /// The leader won a term, and its voters compared its log with their own.
    HadGoodLog(NodeId, Term),
    /// The node refused an append, and answered that its log ends with this index.
    ShowedGap(NodeId, LogIndex),
    /// The leader has this entry from an earlier term.
    Inherited(NodeId, LogIndex),
    /// The leader was elected without the entry in which another node stored a write.
    Missed(NodeId, LogIndex, NodeId),
    /// In the node's log, the second entry repeats the request of the first.
    Repeats(NodeId, LogIndex, LogIndex),
    /// The node has replaced an entry by a snapshot.
    InSnapshot(NodeId, LogIndex),
    /// The node installed a snapshot up to an entry, from another node.
    InstalledSnapshot(NodeId, LogIndex, NodeId),
    /// The leader committed up to an entry, which these nodes had.
    Committed(NodeId, LogIndex, Vec<NodeId>),
    /// The node learned from another one that an entry is committed.
    Learned(NodeId, LogIndex, NodeId),
    /// The node knew before a crash that an entry is committed.
    KnewCommit(NodeId, LogIndex),
    /// The node has learned of no commit since it started.
    KnowsNoCommit(NodeId),
    /// The node applied an entry that pushes an item.
    Pushed(NodeId, LogIndex, i64),
    /// The node applied an entry that pops an item.
    Popped(NodeId, LogIndex, i64),
    /// The node has an item from its snapshot.
    ItemInSnapshot(NodeId, i64),
    /// The leader began with this `nextIndex` for a follower.
    NextBegan(NodeId, NodeId, LogIndex),
    /// The leader sent a follower the entries before this `nextIndex`.
    NextAfterSending(NodeId, NodeId, LogIndex),
    /// A follower acknowledged the entries before this `nextIndex`.
    NextAfterAnswer(NodeId, NodeId, LogIndex),
    /// A follower refused an append, so the leader went back to this `nextIndex`.
    NextAfterRefusal(NodeId, NodeId, LogIndex),
    /// The leader has no `nextIndex` for this node, or is no leader.
    HasNoNext(NodeId, NodeId),

    // What is in the way.
    /// The node is down.
    IsDown(NodeId),
    /// The node is down, so it has no queues.
    HasNoQueues(NodeId),
    /// The node does not vote, for a reason.
    IsNoVoter(NodeId, NonVoter),
    /// The node follows another one.
    HasLeader(NodeId, NodeId),
    /// The node knows no leader, and its timer runs for so long.
    WaitsForTimer(NodeId, Duration),
    /// The node is a candidate or a pre-candidate, and has counted these votes or pre-votes.
    LacksVotes(NodeId, Role, Tally),
    /// A sentence about the node's part in an election.
    Election(ElectionClaim),
    /// No node leads.
    NoLeader,
    /// No majority can work together.
    NoMajority(Shortage),
    /// The voters that have kept their data are no majority.
    LacksData,
    /// The node leads, but is paused or reaches no majority.
    OutOfReach(NodeId, story::Lack),
    /// The node acts as leader, although another one leads this later term.
    Replaced(NodeId, NodeId, Term),
    /// The node acts as leader, although another one is in this later term.
    Outdated(NodeId, NodeId, Term),
    /// The link from this node to another is cut.
    IsCut(NodeId, NodeId),
    /// The last message from this node to another is on its way.
    OnItsWay(NodeId, NodeId),
    /// The last message from this node to another does not arrive.
    Lost(NodeId, NodeId),
    /// The node is still writing an entry.
    Writes(NodeId, LogIndex),
    /// The node lacks an entry of a leader.
    LacksEntry(NodeId, LogIndex, NodeId),
    /// The node's log ends with this index, and no leader has the entry in question.
    LogEnds(NodeId, LogIndex),
    /// The node has an entry that a leader does not have.
    HasOtherEntry(NodeId, LogIndex, NodeId),
    /// The leader counts these copies of an entry. They are too few.
    LacksCopies(NodeId, LogIndex, Tally),
    /// A majority has the leader's entry, but it is of this earlier term.
    OfEarlierTerm(NodeId, LogIndex, Term),
    /// Likewise in an edited run, where the leader's count need not be a majority.
    CountedInEarlierTerm(NodeId, LogIndex, Term),
    /// The leader counts enough copies of the entry, and its edit of `may_commit` has not committed it.
    HeldByEdit(NodeId, LogIndex),
    /// The node does not know yet that a leader has committed an entry.
    NotTold(NodeId, LogIndex, NodeId),
    /// The node has not applied an entry that pushes an item.
    NotApplied(NodeId, LogIndex, i64),
    /// The node has applied an entry, and its queues refused the push of this item.
    PushRefused(NodeId, LogIndex, i64),
    /// Neither the node's log nor a leader's has a push of an item.
    NoPush(NodeId, i64),

    // Calls and verdicts.
    /// An operation took so long, and this was its longest part.
    Took(Operation, Duration, Phase),
    /// An operation has had no answer for so long.
    Waits(Operation, Duration),
    /// The client gave up an operation after so long.
    GaveUp(Operation, Duration),
    /// The node received a request of the client, and has not answered it.
    Received(NodeId),
    /// The node sent the client a reply.
    Replied(NodeId, Reply),
    /// The leader waits until a majority confirms that it still leads.
    ConfirmsRead(NodeId),
    /// No running node has the client's request.
    ReachedNobody,
    /// The checkers have found no violation in so many committed entries and so many calls.
    Held(u64, u64),
    /// A sentence of the checkers.
    Checkers(String),
}

/// What a client call spends its time on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    /// No node leads.
    NoLeader,
    /// A request gets no answer.
    Unanswered,
    /// A node has sent the client elsewhere, or asked it to wait.
    Redirected,
    /// The client opens its session.
    Session,
    /// A request, an append or an answer travels.
    Network,
    /// The entry waits in the leader: to be sent, sent again, or applied.
    InLeader,
    /// The node whose copy decides writes the entry.
    Flush,
    /// The leader waits for a majority, and the recording does not say for which part.
    Majority,
}
