//! The count beside a node: the votes of a candidate, or the confirmations of a leader's entry. It shows only what that node knows.

use node::protocol::{MessageSummary, Status};
use raft_core::{Instant, Line, LogIndex, NodeId, Role, Term};
use story::Claim;
use story::cluster::{Cluster, Node};
use story::lanes::Lanes;
use story::message_words::is_bookkeeping;

/// What a node counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Counted {
    /// The nodes that would vote for it.
    PreVotes,
    /// Its votes.
    Votes,
    /// The nodes that have confirmed that this entry is on their disks.
    Confirmations(LogIndex),
}

/// The count of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Count {
    /// What it counts.
    pub what: Counted,
    /// Its term.
    pub term: Term,
    /// One row for each majority that it needs. In a joint configuration, the old voters come first.
    pub rows: Vec<Slots>,
    /// Whether it has won or committed. A full count is not enough for an entry of an earlier term.
    pub is_decided: bool,
    /// Whether each counted copy was confirmed. An edit can let a leader count others.
    pub is_confirmed: bool,
    /// Whether an edit decides if a full count commits.
    pub is_commit_edited: bool,
}

/// One slot for each voter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Slots {
    /// The voters that are counted: the node itself, and then the others as their answers arrived.
    pub filled: Vec<NodeId>,
    /// How many decide.
    pub needed: usize,
    /// All voters.
    pub all: usize,
}

/// Returns the count of a node, if it waits for a majority, or if the shown sentence `told` says that it has got one.
///
/// Nodes do not remember in which order the answers came. That is taken from the `lanes`, if there are any.
pub fn count(cluster: &Cluster, node: &Node, told: Option<&Claim>, lanes: Option<&Lanes>) -> Option<Count> {
    let status = node.status.as_ref()?;
    let (what, is_decided) = match (node.role()?, told) {
        (Role::Follower, _) => return None,
        (Role::PreCandidate, _) => (Counted::PreVotes, false),
        (Role::Candidate, _) => (Counted::Votes, false),
        (Role::Leader, Some(Claim::Wins { leader, term, .. } | Claim::Elected { leader, term, .. }))
            if (*leader, *term) == (node.id, status.term)
                && node.entry(status.commit_index).is_none_or(|entry| entry.term < *term) =>
        {
            (Counted::Votes, true)
        }
        (
            Role::Leader,
            Some(
                Claim::Written { leader, index, .. }
                | Claim::Committed { leader, index, .. }
                | Claim::CannotCommit { leader, index, .. },
            ),
        ) if *leader == node.id && node.entry(*index).is_some() => {
            (Counted::Confirmations(*index), *index <= status.commit_index)
        }
        (Role::Leader, Some(Claim::Commits { leader, index, .. }))
            if !cluster.edits.is_empty() && *leader == node.id && node.entry(*index).is_some() =>
        {
            (Counted::Confirmations(*index), *index <= status.commit_index)
        }
        (Role::Leader, _) => (Counted::Confirmations(awaited(node, status)?), false),
    };
    let counted = match what {
        Counted::PreVotes | Counted::Votes => status.votes.clone(),
        Counted::Confirmations(index) => {
            let own = if cluster.rules.wait_for_fsync { status.durable_index } else { status.last_index };
            let ends = status.progress.iter().map(|it| (it.id, it.match_index)).chain([(node.id, own)]);
            ends.filter(|(_, end)| *end >= index).map(|(id, _)| id).collect()
        }
    };
    let mut arrivals: Vec<(Instant, NodeId)> = Vec::new();
    for id in counted {
        let own = (
            if id == node.id {
                Instant(0)
            } else {
                lanes.and_then(|lanes| arrival(lanes, node, what, id)).unwrap_or(Instant::NEVER)
            },
            id,
        );
        arrivals.insert(arrivals.partition_point(|earlier| *earlier < own), own);
    }
    // Further answers can arrive in the instant of the decision. The sentence and its picture stop at the one that decided.
    if let Some(
        Claim::Committed { leader, copies, .. }
        | Claim::Commits { leader, copies, .. }
        | Claim::Wins { leader, votes: Some((copies, _)), .. },
    ) = told
        && *leader == node.id
        && is_decided
        && !status.configuration.is_joint
    {
        arrivals.retain(|(_, id)| status.configuration.voters().any(|voter| voter == *id));
        arrivals.truncate(*copies);
    }
    let threshold = match what {
        Counted::PreVotes | Counted::Votes => &node.vote_threshold,
        Counted::Confirmations(_) => &node.threshold,
    };
    let (members, sizes) = (&status.configuration, threshold.count(&status.configuration, &|_| false));
    let row = |voters: Vec<NodeId>, needed| Slots {
        filled: arrivals.iter().map(|(_, id)| *id).filter(|id| voters.contains(id)).collect(),
        needed,
        all: voters.len(),
    };
    let mut rows = vec![row(members.voters().collect(), sizes.voters.needed)];
    rows.extend(sizes.new_voters.map(|new| row(members.next_voters().collect(), new.needed)));
    Some(Count {
        what,
        term: status.term,
        rows,
        is_decided,
        is_confirmed: cluster.counts_confirmations(),
        is_commit_edited: cluster.is_edited(Line::MayCommit),
    })
}

/// Returns the uncommitted entry whose count tells most: an old one that a majority has confirmed in vain, as in figure 8, or else the first of
/// the leader's own term that is no bookkeeping for clients.
fn awaited(leader: &Node, status: &Status) -> Option<LogIndex> {
    let open = || {
        (status.commit_index.0 + 1..=status.last_index.0)
            .filter_map(|index| Some((LogIndex(index), leader.entry(LogIndex(index))?)))
    };
    let is_confirmed = |index: LogIndex| {
        let has = |id| id == leader.id || status.progress.iter().any(|it| it.id == id && it.match_index >= index);
        leader.threshold.count(&status.configuration, &has).weakest().is_enough()
    };
    let old = open()
        .take_while(|(index, entry)| entry.term < status.term && is_confirmed(*index))
        .max_by_key(|(index, entry)| (!is_bookkeeping(&entry.payload), *index));
    let own = || open().find(|(_, entry)| entry.term == status.term && !is_bookkeeping(&entry.payload));
    old.or_else(own).or_else(|| open().next_back()).map(|(index, _)| index)
}

/// Returns when the answer of a voter reached the node.
fn arrival(lanes: &Lanes, node: &Node, what: Counted, voter: NodeId) -> Option<Instant> {
    let mut answers =
        lanes.messages().filter(|it| (it.id.from, it.to) == (voter, node.id) && it.arrives && it.term() == node.term());
    let answer = answers.find(|it| match (what, it.summary) {
        (Counted::PreVotes, MessageSummary::PreVoteAnswer { granted, .. })
        | (Counted::Votes, MessageSummary::Vote { granted, .. }) => granted,
        (Counted::Confirmations(index), MessageSummary::Matched { match_index, .. }) => match_index >= index,
        _ => false,
    });
    answer.map(|it| it.ends)
}

impl Count {
    /// Returns its words: what it has, such as `votes: 2`, and what follows from that, such as `needs 3`.
    pub fn words(&self, node: &Node) -> (String, String) {
        let weakest = self.rows.iter().min_by_key(|row| row.filled.len() as isize - row.needed as isize);
        let (count, needed) = weakest.map_or((0, 0), |row| (row.filled.len(), row.needed));
        let has = match self.what {
            Counted::PreVotes => format!("pre-votes: {count}"),
            // Its own vote counts when it is on the disk.
            Counted::Votes if count == 0 && node.status.as_ref().is_some_and(|it| it.votes.is_empty()) => {
                "stores its vote".to_owned()
            }
            Counted::Votes => format!("votes: {count}"),
            Counted::Confirmations(_) if self.is_confirmed => format!("stored: {count}"),
            Counted::Confirmations(_) => format!("counted: {count}"),
        };
        let is_old = matches!(self.what, Counted::Confirmations(index) if node.entry(index).is_some_and(|entry| entry.term < self.term));
        let result = if self.is_decided {
            "enough".to_owned()
        } else if self.is_commit_edited && matches!(self.what, Counted::Confirmations(_)) && count >= needed {
            "but the edit says no".to_owned()
        } else if is_old && count >= needed {
            "but an old term".to_owned()
        } else {
            format!("needs {needed}")
        };
        (has, result)
    }
}
