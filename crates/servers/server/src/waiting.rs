//! Says why a node has no leader, and what helps. The log, `/health` and the clients all get this text.

use std::fmt;
use std::path::PathBuf;

use node::put_back::{Lack, Obstacle};
use raft_core::{Configuration, NodeId};

/// How the data of a cluster is discarded.
pub(crate) const START_EMPTY: &str = "To start an empty cluster instead, stop all nodes, and delete node-*, state, joined and members.json on every machine";
/// How a copy becomes a cluster of its own.
pub(crate) const SEPARATE_COPY: &str = "For a separate cluster with the data of the copy, run `ftq configure` with other addresses in a new \
    folder, and there `ftq store restore --from` with the folder that contains the copied node-N";

/// Returns what a node has found out about its folder.
pub(crate) fn finding(lack: Lack) -> String {
    const PUT_BACK: &str = "the folder of this node was put back from an earlier copy, and lacks";
    match lack {
        Lack::Entry(missing) => format!("{PUT_BACK} entry {}, which the node had stored", missing.index),
        Lack::Vote => format!("{PUT_BACK} the node's last term or vote"),
        Lack::History => format!("{PUT_BACK} the history in which the node has last run"),
        Lack::Unknown => {
            "the data of this node may be out of date, because it is a copy or its state file is gone".to_owned()
        }
        Lack::Founders => "this node starts from a restore".to_owned(),
    }
}

/// The founders that must answer before an empty founder votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Quorum {
    All,
    /// It holds a [permission](crate::permission), or keeps its log in memory.
    Majority,
}

/// Why a node waits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Reason {
    /// It is an empty founder, and knows of no data.
    New(Quorum),
    /// It started without data, and the cluster has some.
    Empty,
    /// It has no data, and its machine shows that a cluster has run.
    Traces(Trace),
    /// Its folder was copied while the original went on.
    Copied,
    /// Its folder may lack what it has promised, or was restored. The obstacle keeps it from going on without a leader.
    PutBack(Lack, Option<Obstacle>),
    /// A leader has admitted another disk for this member.
    Replaced,
    /// The node itself can vote.
    NoMajority,
}

/// What shows that a cluster has run before.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Trace {
    /// A file in `state/`, `members.json`, or the mark that the node has made of the first.
    Files,
    /// The data of another node, with its folder.
    Neighbour(NodeId, PathBuf),
    /// The flag `--never-found`.
    Flag,
}

/// What a node that answers says about itself.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Answer {
    pub(crate) id: NodeId,
    pub(crate) can_vote: bool,
    /// What it waits for, if it is an empty founder that knows of no data.
    pub(crate) founds_with: Option<Quorum>,
    pub(crate) has_entries: bool,
}

impl Answer {
    /// Reports whether the node would take part in the first election of a new cluster.
    fn is_willing(&self) -> bool {
        self.can_vote || self.founds_with.is_some()
    }
}

/// What a node without a leader has found out.
pub(crate) struct Wait<'a> {
    pub(crate) reason: Reason,
    pub(crate) members: &'a Configuration,
    /// They include that of the node itself.
    pub(crate) answers: &'a [Answer],
    /// The nodes that run in another history. The advice about them follows the explanation.
    pub(crate) strangers: &'a [NodeId],
    pub(crate) is_in_memory: bool,
}

impl Wait<'_> {
    /// Returns the text for a person. Returns `None` if the nodes that answer can elect a leader, so nobody has to do anything.
    pub(crate) fn explanation(&self) -> Option<String> {
        if self.members.is_majority(|id| self.counts(id)) {
            return None;
        }
        let voters = self.members.voters().count();
        let (count, needed) = (self.members.voters().filter(|id| self.counts(*id)).count(), voters / 2 + 1);
        let tally = match self.reason {
            Reason::New(_) | Reason::PutBack(Lack::Founders, _) if self.needs_all_founders() => format!(
                "Founders that answer: {} of {voters}; all must answer, because an absent one may have the data of \
                 an earlier cluster",
                voters - self.absent().count()
            ),
            Reason::New(_) => format!("Founders that answer: {count} of {voters}; a new cluster needs {needed}"),
            _ if count >= needed => "An election needs a majority of both the old and the new voters".to_owned(),
            _ => format!("Voters that answer and can vote: {count} of {voters}; an election needs {needed}"),
        };
        let absent = Vec::from_iter(self.absent().filter(|id| !self.strangers.contains(id)).map(|id| id.to_string()));
        let start = (!absent.is_empty()).then(|| {
            format!(
                "Start {}, or check why {} not answer",
                absent.join(", "),
                if absent.len() == 1 { "it does" } else { "they do" }
            )
        });
        let other_ways = [self.last_resort(), self.alternative()].into_iter().flatten().map(str::to_owned);
        let sentences = [self.reason.to_string(), tally].into_iter().chain(start).chain(other_ways);
        Some(Vec::from_iter(sentences).join(". "))
    }

    fn counts(&self, id: NodeId) -> bool {
        let founds = |quorum| match quorum {
            Quorum::All => self.absent().next().is_none() && self.answers.iter().all(Answer::is_willing),
            Quorum::Majority => true,
        };
        let is_new = matches!(self.reason, Reason::New(_));
        let mut answers = self.answers.iter();
        answers.any(|answer| answer.id == id && (answer.can_vote || (is_new && answer.founds_with.is_some_and(founds))))
    }

    fn needs_all_founders(&self) -> bool {
        let is_restored = matches!(self.reason, Reason::PutBack(Lack::Founders, _));
        is_restored || self.answers.iter().any(|answer| answer.founds_with == Some(Quorum::All))
    }

    fn absent(&self) -> impl Iterator<Item = NodeId> {
        self.members.voters().filter(|id| self.answers.iter().all(|answer| answer.id != *id))
    }

    fn hears_data(&self) -> bool {
        self.answers.iter().any(|answer| answer.has_entries)
    }

    /// Returns what helps if starting the other nodes does not. A recovery needs data, and cannot read logs in memory.
    fn last_resort(&self) -> Option<&'static str> {
        let can_elect = self.members.is_majority(|id| self.counts(id) || self.absent().any(|other| other == id));
        match self.reason {
            Reason::New(_) if self.answers.iter().all(Answer::is_willing) => None,
            Reason::New(Quorum::Majority) if can_elect => None,
            Reason::PutBack(Lack::Founders, _) => Some(
                "Restore each node that was left out, from the same copies and with --epoch. If a machine is gone for \
                 good, take it out of cluster.toml and restore all nodes again",
            ),
            Reason::New(_) => {
                Some("The other founders that run know of an earlier cluster; their /health says what helps")
            }
            _ if self.is_in_memory => Some(
                "The cluster continues by itself when a majority runs. If it does not, restart each node of another history, which discards its log",
            ),
            _ if self.absent().any(|id| self.strangers.contains(&id)) => Some("Nodes of another history do not count"),
            Reason::NoMajority if !self.hears_data() => None,
            _ if !self.hears_data() => Some("If no node has data any more, stop all nodes and restore a backup"),
            Reason::PutBack(_, None | Some(Obstacle::NotDue | Obstacle::Silent(_))) => Some(
                "If the folders of all nodes are copies, the cluster goes on when every member answers. \
                 Only if the data of a member is lost for good, stop all nodes and run `ftq store recover`",
            ),
            _ if can_elect => Some("Only if their data is lost for good, stop all nodes and run `ftq store recover`"),
            // Its original has the later data.
            Reason::Copied => None,
            _ => Some("Too few voters have all their data, so stop all nodes and run `ftq store recover`"),
        }
    }

    /// Returns what helps if the person has meant something else.
    fn alternative(&self) -> Option<&'static str> {
        match self.reason {
            Reason::Empty if self.hears_data() => {
                Some("Only if this founder has never run, you can start it with --new instead")
            }
            Reason::New(Quorum::All) => {
                Some("Only if this cluster has never run, you can start a majority of it with --new instead")
            }
            Reason::Traces(Trace::Files) if !self.hears_data() => Some(START_EMPTY),
            Reason::Copied => Some(SEPARATE_COPY),
            _ => None,
        }
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const NO_VOTE: &str = "does not vote until a leader has sent it the log";
        match self {
            Reason::New(_) => f.write_str("this node has no data, and waits for the other founders"),
            Reason::Empty => write!(f, "this node started without data, so it {NO_VOTE}"),
            Reason::Traces(Trace::Files) => write!(
                f,
                "this node has no data, but other files, such as those in state/, are from an earlier cluster. So it founds no cluster, and {NO_VOTE}"
            ),
            Reason::Traces(Trace::Neighbour(other, folder)) => write!(
                f,
                "this node founds no cluster, because {} has the data of {other}. If each node has a folder of its own, check --id and --data",
                folder.display()
            ),
            Reason::Traces(Trace::Flag) => f.write_str("this node has no data, and founds no cluster because of --never-found"),
            Reason::Copied => write!(f, "the folder of this node is a copy whose original has run since, so it {NO_VOTE}"),
            Reason::PutBack(lack, obstacle) => {
                match lack {
                    Lack::Founders => write!(f, "{}, and waits for the other founders", finding(*lack))?,
                    _ => write!(f, "{}. So it {NO_VOTE}", finding(*lack))?,
                }
                match obstacle {
                    Some(Obstacle::HasEntry(other)) => write!(f, ". The log of {other} reaches that entry"),
                    Some(Obstacle::OtherMembers(other)) => write!(f, ". The log of {other} has other members"),
                    Some(Obstacle::Silent(other)) => write!(f, ". It has not heard what the log of {other} has"),
                    Some(Obstacle::NotDue) | None => Ok(()),
                }
            }
            Reason::Replaced => f.write_str(
                "the data of this node was replaced by another disk, so it does not vote. Start the node from that disk. Or start the other \
                 nodes: it rejoins when they have a leader",
            ),
            Reason::NoMajority => f.write_str("this node knows no leader"),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const REASONS: &[Reason] = &[
        Reason::Empty,
        Reason::Traces(Trace::Files),
        Reason::Traces(Trace::Flag),
        Reason::Copied,
        Reason::PutBack(Lack::Vote, None),
        Reason::PutBack(Lack::Vote, Some(Obstacle::OtherMembers(NodeId(99)))),
        Reason::PutBack(Lack::Unknown, None),
        Reason::PutBack(Lack::Founders, None),
        Reason::NoMajority,
    ];

    proptest! {
        #[test]
        fn the_advice_fits_the_answers(
            reason in prop::sample::select(REASONS),
            nodes in prop::collection::vec(any::<Option<(bool, bool)>>(), 1..8),
            is_in_memory: bool,
            stranger in 1..16_u8,
        ) {
            let ids = Vec::from_iter((1..=nodes.len() as u8).map(NodeId));
            let answer = |(id, node): (&NodeId, &Option<_>)| node.map(|(can_vote, has_entries)| Answer { id: *id, can_vote, founds_with: None, has_entries });
            let answers = Vec::from_iter(ids.iter().zip(&nodes).filter_map(answer));
            let strangers = &[NodeId(stranger)];
            let text = Wait { reason, members: &Configuration::of_voters(&ids), answers: &answers, strangers, is_in_memory }.explanation();
            let votes = answers.iter().filter(|answer| answer.can_vote).count();
            prop_assert_eq!(text.is_none(), 2 * votes > ids.len());
            if let Some(text) = text {
                for (id, node) in ids.iter().zip(&nodes) {
                    prop_assert_eq!(text.contains(&id.to_string()), node.is_none() && id.0 != stranger);
                    prop_assert!(!text.contains("recover") || node.is_some() || id.0 != stranger);
                }
                let has_data = answers.iter().any(|answer| answer.has_entries);
                prop_assert!(!text.contains("recover") || (has_data && !is_in_memory));
                prop_assert!(!text.contains("delete") || !has_data);
                prop_assert!(!text.contains("Too few") || 2 * (answers.len() - votes) >= ids.len());
            }
        }
    }
}
