//! The sentences about the commit of an entry: as data that tests compare with the simulator, and in words.

use std::fmt::{self, Display, Formatter};

use node::node_names;
use raft_core::{CommitHold, LogIndex, NodeId, Term};
use story::{Claim, Shortage};

/// A title or a reason. A reason is about the entry that its title names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CommitClaim {
    /// No leader has a majority that would take new entries.
    NoLeader,
    /// No leader has such a majority. A rule is off, so one may commit all the same.
    NobodyLeadsMajority,
    /// No leader has as many nodes as its edits need.
    NobodyLeadsEnough,
    /// No majority can work together.
    NoMajority(Shortage),
    /// A majority runs only together with nodes that have lost their disks.
    TooFewWithData,
    /// The next leader needs a majority of votes.
    NeedsVotes,
    /// This server process leads, and the page does not observe it.
    Unobserved(NodeId),
    /// The advice for that case.
    TransferAdvice,

    /// The leader's log ends at this entry, and all of it is committed.
    AllCommitted(LogIndex),
    /// This leader has committed the last entry, which is from this term, its own.
    LastIsOwn(NodeId, Term),
    /// The advice to select an entry.
    SelectOne,
    /// No new entry can be committed while nodes and links stay as they are.
    NothingNew,

    /// The leader's entry at this index is committed.
    Committed(LogIndex),
    /// A leader counted a majority for the entry or a later one, which was from that leader's term.
    CountedInOwnTerm,
    /// Every later leader has the entry.
    NeverLost,
    /// This leader knows of too few copies for a commit, as it does after its election.
    KnowsFewer(NodeId),
    /// The nodes lack a rule, so the page promises nothing.
    RuleIsOff,
    /// All rules are on, but one has been off earlier in the run.
    RuleWasOff,
    /// The nodes follow an edit, so the page promises nothing.
    IsEdited,

    /// The leader's entry at this index is not committed.
    NotCommitted(LogIndex),
    /// The leader knows of too few copies.
    Copies {
        /// The voters that have acknowledged the entry.
        copies: usize,
        /// The size of their majority.
        needed: usize,
    },
    /// This leader knows of a majority, but the entry is from this earlier term.
    OlderTerm(NodeId, Term),
    /// The leader knows of a majority, but does not count all of it, as after the loss of a disk.
    NotAllCount,
    /// In an edited run, the leader counts as many copies as it needs.
    CountsEnough,
    /// The configuration is joint.
    BothMajorities,
    /// These voters are down.
    Down(Vec<NodeId>),
    /// These voters are paused.
    Paused(Vec<NodeId>),
    /// This node has reported a refused append in these words.
    Reported(NodeId, String),
    /// The leader knows the log of this node up to this entry.
    KnownUpTo(NodeId, LogIndex),

    /// The leader's log does not have this node's entry at this index.
    NotInLeadersLog(NodeId, LogIndex),
    /// The terms of the node's entry and of the leader's.
    OtherTerms(Term, Term),
    /// The leader's log ends at this earlier entry.
    LeaderEndsAt(LogIndex),
    /// The leader's snapshot covers the index.
    LeaderHasSnapshot,

    /// Two nodes have committed different entries.
    Differ,
    /// These two nodes have, at this index.
    DifferAt(NodeId, NodeId, LogIndex),
    /// No log reaches the last committed entry.
    Lost,
    /// The leader's log does not have it.
    LeaderLacks,
    /// This leader has another entry at its index.
    HasOtherEntry(NodeId, LogIndex),
    /// The numbers for that.
    LogEndsEarlier {
        /// The last committed entry.
        committed: LogIndex,
        /// The leader.
        leader: NodeId,
        /// The end of its log.
        last: LogIndex,
    },
    /// The logs of these nodes reach it.
    StillOn(Vec<NodeId>),
    /// Committed entries may be lost.
    NoLongerSafe,
    /// The run has violated a guarantee.
    Violated,
}

impl CommitClaim {
    /// Reports whether it follows from the rules of Raft, and not only from what the nodes have reported.
    pub fn rests_on_rules(&self) -> bool {
        use CommitClaim as C;
        matches!(
            self,
            C::NoMajority(_)
                | C::TooFewWithData
                | C::NeedsVotes
                | C::LastIsOwn(..)
                | C::NothingNew
                | C::CountedInOwnTerm
                | C::NeverLost
                | C::BothMajorities
        )
    }
}

impl Display for CommitClaim {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        use CommitClaim as C;
        match self {
            C::NoLeader => f.write_str("No leader, so no new write is committed."),
            C::NobodyLeadsMajority => f.write_str("No node leads a majority."),
            C::NobodyLeadsEnough => f.write_str("No node leads enough others."),
            C::IsEdited => f.write_str("In Raft, a committed entry is never lost. But a line is edited in this run."),
            C::CountsEnough => f.write_str("The leader counts enough copies. The line “may_commit” has to agree, too."),
            C::KnowsFewer(leader) => write!(f, "The present leader, {leader}, does not know of enough copies itself."),
            C::RuleIsOff => f.write_str("In Raft, a committed entry is never lost. But this run lacks a rule."),
            C::RuleWasOff => f.write_str("In Raft, a committed entry is never lost. But a rule was off earlier in this run."),
            C::NoMajority(shortage) => Claim::NoMajority(*shortage).fmt(f),
            C::TooFewWithData => f.write_str(
                "Too few voters run with their data. The nodes that have lost their disks vote again only after a leader has admitted them.",
            ),
            C::NeedsVotes => f.write_str("The next leader needs the votes of a majority first."),
            C::Unobserved(leader) => write!(f, "{leader} leads, and this page does not observe it."),
            C::TransferAdvice => f.write_str(
                "Operations from this page wait. “ftq client members transfer” makes another node leader.",
            ),
            C::AllCommitted(LogIndex(0)) => f.write_str("There are no entries yet."),
            C::AllCommitted(LogIndex(1)) => f.write_str("The only entry is committed."),
            C::AllCommitted(last) => write!(f, "All {last} entries are committed."),
            C::LastIsOwn(leader, term) => write!(
                f,
                "The last one reached the disks of a majority, and is from {term}, the term of the leader, {leader}."
            ),
            C::SelectOne => f.write_str("Select an entry to see which nodes have it."),
            C::NothingNew => {
                f.write_str("A new entry cannot be committed until a majority of the nodes work and reach each other.")
            }
            C::Committed(index) => write!(f, "Entry {index} is committed."),
            C::CountedInOwnTerm => f.write_str(
                "A leader found it on the disks of a majority, and it or a later entry there was from that leader's own term.",
            ),
            C::NeverLost => f.write_str("So no node without it can win a later election, and it is never lost."),
            C::NotCommitted(index) => write!(f, "Why is entry {index} not committed?"),
            C::Copies { copies, needed } => write!(
                f,
                "As far as the leader knows, it has {copies} of the {needed} copies that it needs."
            ),
            C::OlderTerm(leader, term) => write!(f, "{leader}: {}.", CommitHold::OlderTerm { term: *term }),
            C::NotAllCount => f.write_str("A majority has acknowledged it, but the leader does not count all of these copies yet."),
            C::BothMajorities => f.write_str("The old and the new voters each need a majority."),
            C::Down(nodes) => match nodes.split_last() {
                None => Ok(()),
                Some((only, [])) => write!(f, "{only} has crashed."),
                Some((last, others)) => write!(f, "{} and {last} have crashed.", node_names(others)),
            },
            C::Paused(nodes) => match nodes.split_last() {
                None => Ok(()),
                Some((only, [])) => write!(f, "{only} is paused."),
                Some((last, others)) => write!(f, "{} and {last} are paused.", node_names(others)),
            },
            C::Reported(id, reason) => write!(f, "{id}: {reason}."),
            C::KnownUpTo(id, index) => write!(f, "The leader knows of {id}'s log only up to entry {index}."),
            C::NotInLeadersLog(id, index) => write!(f, "The leader's log does not have entry {index} of {id}."),
            C::OtherTerms(own, leaders) => write!(
                f,
                "This entry is from {own}, and the leader's entry at this place is from {leaders}."
            ),
            C::LeaderEndsAt(last) => write!(f, "The leader's log ends at entry {last}."),
            C::LeaderHasSnapshot => f.write_str("The leader has replaced this part of its log with a snapshot."),
            C::Differ => f.write_str("Committed entries differ between nodes."),
            C::DifferAt(one, other, index) => write!(
                f,
                "{one} and {other} each count a different entry {index} as committed. With all rules and intact disks, this never happens."
            ),
            C::Lost => f.write_str("Committed entries are lost."),
            C::LeaderLacks => f.write_str("The leader lacks committed entries."),
            C::HasOtherEntry(leader, index) => write!(f, "An entry {index} is committed, but the leader, {leader}, has another one there."),
            C::LogEndsEarlier {
                committed,
                leader,
                last,
            } => write!(
                f,
                "Entries up to {committed} were committed, but the log of the leader, {leader}, ends at {last}."
            ),
            C::StillOn(holders) => write!(f, "They are still on {}.", node_names(holders)),
            C::NoLongerSafe => f.write_str("Committed no longer means safe."),
            C::Violated => f.write_str(
                "This run has violated a guarantee, so committed entries may be lost or differ between nodes.",
            ),
        }
    }
}
