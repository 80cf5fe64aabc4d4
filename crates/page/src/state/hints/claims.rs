//! The sentences of the answers: as data that tests compare with the simulator, and in words.

use std::fmt::{self, Display, Formatter};

use raft_core::{LogIndex, NodeId, Term};

use crate::state::quorum::Tally;

/// A sentence of an answer. “The leader” is the node that the top line names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HintClaim {
    /// A result from the console, a load, a link or a comparison. It says nothing about the state of the nodes.
    Result(String),

    /// The leader has every committed entry.
    Kept {
        /// The last entry that the crashed leader had committed.
        index: LogIndex,
        /// The items of a queue that was the same then; none if there is no short one.
        items: Vec<i64>,
        /// The running members that have that entry.
        copies: usize,
        /// All members.
        all: usize,
    },
    /// The leader has the committed entry at this index, but the run has violated a guarantee.
    KeptButViolated(LogIndex),
    /// The leader lacks the committed entry at this index, which may push an item.
    Lost(LogIndex, Option<i64>),
    /// The first node has crashed as a leader, and the second one leads this term.
    TookOver(NodeId, NodeId, Term),

    /// This node leads this term.
    Leads(NodeId, Term),
    /// This node leads this term, and has counted these votes.
    Won(NodeId, Term, Tally),
    /// The first node has asked the second one to take over, which leads this term and has counted these votes.
    WonWhenAsked(NodeId, NodeId, Term, Tally),
    /// This node has won the leader's term, too.
    AlsoWon(NodeId),
    /// This node was a candidate in the leader's term, and did not win.
    AlsoAsked(NodeId),
    /// No other node in the leader's term was a candidate in it.
    NobodyElseAsked,

    /// No node reaches enough working voters. The numbers are those of one set of voters.
    Unavailable(Tally),
    /// Too few voters have flushed the leader's entry at this index, and the leader reaches none of the others.
    Stuck(LogIndex, Tally),
    /// All members run, and have applied the committed entries up to this one.
    CaughtUp(LogIndex),
    /// This node has received a snapshot that ends at this entry.
    GotSnapshot(NodeId, LogIndex),

    /// Two nodes lead the same term.
    ShareTerm,
    /// The run has violated a guarantee.
    MayBeDangerous,
    /// Only these voters would take a new entry from this leader, and they are too few.
    Harmless(NodeId, Tally),
    /// The leader with its term, and another node with the term that it leads.
    BothLead([(NodeId, Term); 2]),
}

impl Display for HintClaim {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        use HintClaim as C;
        match self {
            C::Result(text) => f.write_str(text),
            C::Kept { index, items, copies, all } => match items.split_last() {
                None => write!(f, "Nothing is lost: {copies} of {all} nodes have everything up to entry {index}."),
                Some((only, [])) => write!(f, "Nothing is lost: {only} is on {copies} of {all} nodes."),
                Some((last, others)) => {
                    let others = others.iter().map(i64::to_string).collect::<Vec<_>>().join(", ");
                    write!(f, "Nothing is lost: {others} and {last} are on {copies} of {all} nodes.")
                }
            },
            C::KeptButViolated(_) => f.write_str(
                "The new leader has the latest committed entries, but this run has violated a guarantee. The red verdict says which.",
            ),
            C::Lost(_, Some(item)) => write!(
                f,
                "Something is lost: the push of {item} was committed, and the new leader does not have it."
            ),
            C::Lost(index, None) => write!(
                f,
                "Something is lost: entry {index} was committed, and the new leader does not have it."
            ),
            C::TookOver(crashed, leader, term) => write!(f, "{crashed} crashed, and {leader} took over in {term}."),
            C::Leads(id, term) => write!(f, "{id} won {term} with a majority of the voters of that time."),
            C::Won(id, term, Tally { count: votes, all, .. }) => {
                write!(f, "{id} asked for votes, and won {term} with {votes} of {all} votes.")
            }
            C::WonWhenAsked(before, id, term, Tally { count: votes, all, .. }) => write!(
                f,
                "{before} asked {id} to take over. It still needed votes, and won {term} with {votes} of {all}."
            ),
            C::AlsoWon(id) => write!(f, "{id} won the same term, which Raft's rules forbid."),
            C::AlsoAsked(id) => write!(f, "{id} asked, too, but got too few votes: each node has only one."),
            C::NobodyElseAsked => {
                f.write_str("The others in this term never asked: they heard of it before they became candidates.")
            }
            C::Unavailable(Tally { needed, all, .. }) => write!(
                f,
                "When fewer than {needed} of the {all} nodes work and reach each other: that is no majority. The top line then says unavailable, and pushes wait."
            ),
            C::Stuck(index, Tally { count: copies, needed, .. }) => write!(
                f,
                "Entry {index} is on {copies} of the {needed} disks that a majority needs, and the leader cannot reach the nodes that lack it. So it stays dashed in the logs."
            ),
            C::CaughtUp(index) => write!(
                f,
                "Yes. All nodes run again, and each has applied the leader's log up to entry {index}."
            ),
            C::GotSnapshot(id, index) => write!(
                f,
                "The leader had deleted entries that {id} lacked, and sent a snapshot instead. It replaces entries 1 to {index}."
            ),
            C::ShareTerm => f.write_str("Yes, these are: both lead the same term, which Raft's rules forbid."),
            C::MayBeDangerous => {
                f.write_str("They may be, because this run has violated a guarantee. The red verdict says which.")
            }
            C::Harmless(id, Tally { count: reached, needed, .. }) => write!(
                f,
                "No: {id} has only {reached} of the {needed} nodes that it needs to commit a new write."
            ),
            C::BothLead([(new, new_term), (old, old_term)]) => {
                write!(f, "{new} leads {new_term}, and {old} believes that it leads {old_term}.")
            }
        }
    }
}
