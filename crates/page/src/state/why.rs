//! Explains why an entry is committed, or why it is not yet. The explanation uses only what the nodes have reported.

use cluster::host::Status;
use raft_core::{CommitHold, Instant, LogIndex, NodeId, Progress, Standing, Term};

use super::availability::availability;
use super::cluster::{Cluster, Node};
use super::quorum::Tally;

/// How old a refusal may be to explain a held entry, in virtual microseconds.
const REFUSAL_US_MAX: u64 = 2_000_000;

/// The text in the box below the logs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommitExplanation {
    /// Whether something prevents the entry from being committed.
    pub held: bool,
    /// The term whose colour the box has.
    pub term: Term,
    /// The question or the statement.
    pub title: String,
    /// The answer or the reason.
    pub text: String,
    /// The section of the Raft paper.
    pub paper: &'static str,
    /// Each node, and whether it has the entry.
    pub copies: Vec<(NodeId, Copy)>,
}

/// Whether a node has an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Copy {
    /// The leader knows that the node has the entry on its disk.
    Counted,
    /// The node has the entry, but it is not flushed, or the leader does not know about it yet.
    There,
    /// The node does not have the entry.
    Missing,
    /// The node is down.
    Down,
}

/// Explains the entry `selected`; without one, the oldest entry that is not committed.
pub fn why(cluster: &Cluster, now: Instant, selected: Option<LogIndex>) -> Option<CommitExplanation> {
    let Some(leader) = cluster.leader() else {
        return Some(leaderless(cluster));
    };
    let status = leader.status.as_ref()?;
    if let Some(conflict) = cluster.nodes().find_map(|node| conflict(leader, node)) {
        return Some(conflict);
    }
    // An entry that the leader does not have will never be committed at this place.
    let selected = selected.filter(|index| *index <= status.last_index);
    // A new leader may not know yet which entries others know to be committed.
    let commit_index = cluster.commit_index().max(status.commit_index);
    if let Some(index) = selected.filter(|index| *index <= commit_index) {
        return Some(committed(cluster, leader, status, index));
    }
    if cluster.commit_index() > status.last_index {
        let committed = cluster.commit_index();
        let holders: Vec<String> = cluster
            .nodes()
            .filter(|node| node.last_index() >= committed)
            .map(|node| node.id.to_string())
            .collect();
        let (title, fate) = if holders.is_empty() {
            ("Committed entries are lost.", String::new())
        } else {
            (
                "The leader lacks committed entries.",
                format!(" They are still on {}.", holders.join(", ")),
            )
        };
        return Some(CommitExplanation {
            held: true,
            term: status.term,
            title: title.to_owned(),
            text: format!(
                "Entries up to {committed} were committed, but the log of the leader, {}, ends at {}. This happens only \
                 if nodes lost their logs and then elected or followed it.{fate}",
                leader.id, status.last_index
            ),
            paper: "Raft §5.4.1",
            copies: Vec::new(),
        });
    }
    if commit_index >= status.last_index {
        let entries = match status.last_index.0 {
            0 => "There are no entries yet.".to_owned(),
            1 => "The only entry is committed.".to_owned(),
            last => format!("All {last} entries are committed."),
        };
        let now = availability(cluster);
        let text = if now.is_available {
            format!(
                "Each is on the disks of a majority, and the last one is from {}, the term of the leader, {}. Select an entry to see which nodes have it.",
                status.term, leader.id
            )
        } else {
            format!(
                "They stay on the disks. A new entry cannot be committed until {} nodes work and reach each other.",
                cluster.tally(&Node::is_up).needed
            )
        };
        return Some(CommitExplanation {
            held: !now.is_available,
            term: status.term,
            title: entries,
            text,
            paper: "Raft §5.3, §5.4.2",
            copies: Vec::new(),
        });
    }
    let index = selected.unwrap_or(commit_index.next());
    let reason = match leader.hold {
        Some((held, reason)) if held == index => reason,
        _ => counted(cluster, leader, status, index),
    };
    let mut text = match reason {
        CommitHold::LacksCopies { copies, needed } => {
            format!("As far as the leader knows, it is on {copies} of the {needed} disks that a majority needs.")
        }
        CommitHold::OlderTerm { .. } => format!("{}: {reason}.", leader.id),
    };
    if status.configuration.is_joint {
        text.push_str(" The old and the new voters each need a majority.");
    }
    text.push_str(&down(cluster));
    for node in voters(cluster).filter(|node| node.is_up()) {
        text.push_str(&lacking(node, status, index, now));
    }
    Some(CommitExplanation {
        held: true,
        term: status.term,
        title: format!("Why is entry {index} not committed?"),
        text,
        paper: match reason {
            CommitHold::OlderTerm { .. } => "Raft §5.4.2, figure 8",
            CommitHold::LacksCopies { .. } => "Raft §5.3, §5.4.2",
        },
        copies: copies(cluster, leader, status, index),
    })
}

/// Explains that a node and the leader have committed different entries at one place, if they have.
fn conflict(leader: &Node, node: &Node) -> Option<CommitExplanation> {
    /// How many of the last entries are compared. This happens for each frame.
    const COMPARED_MAX: u64 = 256;
    let both = leader
        .status
        .as_ref()?
        .commit_index
        .min(node.status.as_ref()?.commit_index);
    let differs = |index: &LogIndex| {
        node.entry(*index)
            .zip(leader.entry(*index))
            .is_some_and(|(own, leaders)| own != leaders)
    };
    let index = (both.0.saturating_sub(COMPARED_MAX) + 1..=both.0)
        .map(LogIndex)
        .find(differs)?;
    Some(CommitExplanation {
        held: true,
        term: leader.term(),
        title: "Committed entries differ between nodes.".to_owned(),
        text: format!(
            "{} and {} each count a different entry {index} as committed. With all rules and intact disks, this never happens.",
            leader.id, node.id
        ),
        paper: "Raft §5.4.1, §5.4.3",
        copies: Vec::new(),
    })
}

impl CommitExplanation {
    /// Takes back the assurance that entries are safe. Use this from the instant of a violation on.
    #[must_use]
    pub fn after_violation(mut self) -> CommitExplanation {
        if !self.held {
            "Committed no longer means safe.".clone_into(&mut self.title);
            "This run has violated a guarantee, so committed entries may be lost or differ between nodes."
                .clone_into(&mut self.text);
        }
        self
    }
}

/// Explains why a committed entry is never lost.
fn committed(cluster: &Cluster, leader: &Node, status: &Status, index: LogIndex) -> CommitExplanation {
    CommitExplanation {
        held: false,
        term: leader.entry(index).map_or(status.term, |entry| entry.term),
        title: format!("Entry {index} is committed."),
        text: "It is on the disks of a majority. Every later leader needs the vote of one of these nodes, and gets it only \
               if its own log has this entry. So the entry is never lost."
            .to_owned(),
        paper: "Raft §5.4.1, §5.4.3",
        copies: copies(cluster, leader, status, index),
    }
}

fn voters(cluster: &Cluster) -> impl Iterator<Item = &Node> {
    cluster.nodes().filter(|node| node.standing == Standing::Voter)
}

/// Reports whether the leader knows that a node has an entry on its disk.
fn is_stored(leader: &Node, status: &Status, id: NodeId, index: LogIndex) -> bool {
    if id == leader.id {
        return status.durable_index >= index;
    }
    status
        .progress
        .iter()
        .any(|progress| progress.id == id && progress.match_index >= index)
}

fn copies(cluster: &Cluster, leader: &Node, status: &Status, index: LogIndex) -> Vec<(NodeId, Copy)> {
    let is_counted = |node: &Node| is_stored(leader, status, node.id, index) && !node.is_rejoining();
    let has_it = |node: &Node| index <= node.snapshot_index || node.entry(index) == leader.entry(index);
    let copy = |node: &Node| match node {
        node if is_counted(node) => Copy::Counted,
        node if !node.is_up() => Copy::Down,
        node if has_it(node) => Copy::There,
        _ => Copy::Missing,
    };
    voters(cluster).map(|node| (node.id, copy(node))).collect()
}

/// Explains why there is no leader.
fn leaderless(cluster: &Cluster) -> CommitExplanation {
    let Tally {
        count: up,
        needed: majority,
        all,
    } = cluster.tally(&Node::is_up);
    let mut followed = voters(cluster)
        .filter(|node| node.is_up())
        .filter_map(|node| node.status.as_ref()?.leader);
    if let Some(leader) = followed.find(|id| cluster.node(*id).is_none()) {
        return CommitExplanation {
            held: true,
            term: cluster.term(),
            title: format!("{leader} leads, and this page does not observe it."),
            text: "Operations from this page wait. “ftq client members transfer” makes another node leader.".to_owned(),
            paper: "Raft §6",
            copies: Vec::new(),
        };
    }
    let text = if up < majority {
        format!(
            "Only {up} of {all} nodes run, and a leader needs the votes of {majority}. Without a leader, a push makes no entry and waits in the console."
        )
    } else if !cluster.tally(&|node| node.is_up() && !node.is_rejoining()).is_enough() {
        "Too few voters run with their data. The nodes that have lost their disks vote again when all members have answered them.".to_owned()
    } else if !availability(cluster).is_available {
        format!(
            "A leader needs the votes of {majority} nodes, but no node can reach so many. Without a leader, a push makes no entry and waits in the console."
        )
    } else {
        "The next leader needs the votes of a majority first.".to_owned()
    };
    CommitExplanation {
        held: true,
        term: cluster.term(),
        title: "No leader, so nothing new is committed.".to_owned(),
        text,
        paper: "Raft §5.2",
        copies: Vec::new(),
    }
}

/// Returns the reason that the leader would report for an entry: too few copies that it knows of, or an older term.
fn counted(cluster: &Cluster, leader: &Node, status: &Status, index: LogIndex) -> CommitHold {
    let counts = |id| is_stored(leader, status, id, index) && !cluster.node(id).is_some_and(Node::is_rejoining);
    let Tally {
        count: copies, needed, ..
    } = Tally::of(&status.configuration, &counts);
    match leader.entry(index).map(|entry| entry.term) {
        Some(term) if copies >= needed && term < status.term => CommitHold::OlderTerm { term },
        _ => CommitHold::LacksCopies {
            copies: copies as u8,
            needed: needed as u8,
        },
    }
}

/// Names the nodes that are down and those that are paused, one sentence each.
fn down(cluster: &Cluster) -> String {
    let those = |is_so: fn(&Node) -> bool, what: &str| {
        let so: Vec<String> = voters(cluster)
            .filter(|node| is_so(node))
            .map(|node| node.id.to_string())
            .collect();
        match so.split_last() {
            None => String::new(),
            Some((only, [])) => format!(" {only} is {what}."),
            Some((last, others)) => format!(" {} and {last} are {what}.", others.join(", ")),
        }
    };
    those(|node| !node.is_up(), "down") + &those(|node| node.is_up() && node.paused, "paused")
}

/// Explains why a running node does not have an entry.
fn lacking(node: &Node, leader: &Status, index: LogIndex, now: Instant) -> String {
    let id: NodeId = node.id;
    let behind = |progress: &&Progress| progress.id == id && progress.match_index < index;
    match (leader.progress.iter().find(behind), &node.refusal) {
        (None, _) => String::new(),
        (Some(_), Some((at, reason, _))) if now.since(*at).0 < REFUSAL_US_MAX => format!(" {id}: {reason}."),
        // A new leader knows nothing of any follower, and the meter shows that.
        (Some(known), _) if known.match_index == LogIndex::ZERO => String::new(),
        (Some(known), _) => format!(
            " The leader knows of {id}'s log only up to entry {}.",
            known.match_index
        ),
    }
}

#[cfg(test)]
mod tests {
    use raft_core::{Entry, Payload, Role};

    use super::*;
    use crate::state::cluster::example;

    const TWO: NodeId = NodeId(2);

    /// Node 1 leads term 2 with three entries: one is committed, and the second is from term 1.
    fn three() -> Cluster {
        let mut cluster = example(&[(Role::Leader, 2), (Role::Follower, 2), (Role::Follower, 2)]);
        let entry = |term| Entry {
            term: Term(term),
            payload: Payload::NoOp,
        };
        for id in [1, 2, 3] {
            cluster.set(NodeId(id), |node| {
                let Some(status) = &mut node.status else { return };
                let log = if id == 3 { 1 } else { 3 };
                node.log = [1, 1, 2].into_iter().take(log).map(entry).collect();
                (status.last_index, status.durable_index) = (LogIndex(log as u64), LogIndex(log as u64));
                status.commit_index = LogIndex(1);
                if id == 1 {
                    let knows = |id, matched| Progress {
                        id: NodeId(id),
                        next_index: LogIndex(matched + 1),
                        match_index: LogIndex(matched),
                        inflight_bytes: 0,
                    };
                    status.progress = vec![knows(2, 2), knows(3, 1)];
                }
            });
        }
        cluster
    }

    fn explain(selected: u64) -> CommitExplanation {
        why(&three(), Instant(0), Some(LogIndex(selected))).unwrap()
    }

    #[test]
    fn an_entry_of_an_older_term_waits_for_one_of_the_leaders_own() {
        let why = explain(2);
        assert_eq!(why.title, "Why is entry 2 not committed?");
        assert_eq!(why.paper, "Raft §5.4.2, figure 8");
        let copies = [
            (NodeId(1), Copy::Counted),
            (TWO, Copy::Counted),
            (NodeId(3), Copy::Missing),
        ];
        assert_eq!(why.copies, copies);
    }

    #[test]
    fn an_entry_that_was_clicked_is_told_of_and_not_the_oldest() {
        let why = explain(3);
        assert_eq!(why.title, "Why is entry 3 not committed?");
        assert!(why.text.contains("it is on 1 of the 2 disks"), "{}", why.text);
        assert_eq!(
            why.copies[1],
            (TWO, Copy::There),
            "the leader does not know about it yet"
        );
        assert_eq!(explain(1).title, "Entry 1 is committed.");
    }

    #[test]
    fn entries_that_a_node_still_has_are_not_lost_yet() {
        let mut cluster = three();
        let commits = |cluster: &mut Cluster, id, commit_index| {
            cluster.set(NodeId(id), |node| {
                if let Some(status) = &mut node.status {
                    status.commit_index = LogIndex(commit_index);
                }
            });
        };
        commits(&mut cluster, 2, 4);
        let explain = |cluster: &Cluster| why(cluster, Instant(0), None).unwrap();
        assert_eq!(explain(&cluster).title, "Committed entries are lost.");
        cluster.set(TWO, |node| node.log.extend(node.log.last().cloned()));
        let why = explain(&cluster);
        assert_eq!(why.title, "The leader lacks committed entries.");
        assert!(why.text.contains("still on Node 2."), "{}", why.text);
    }

    #[test]
    fn a_place_that_the_leader_does_not_have_is_not_asked_about() {
        assert_eq!(explain(9), why(&three(), Instant(0), None).unwrap());
    }

    #[test]
    fn different_committed_entries_are_not_called_committed() {
        let mut cluster = three();
        let title = |cluster: &Cluster| why(cluster, Instant(0), None).unwrap().title;
        let commit = |node: &mut Node| node.status.as_mut().unwrap().commit_index = LogIndex(3);
        cluster.set(NodeId(1), commit);
        cluster.set(TWO, |node| node.log[2].term = Term(1));
        assert_eq!(title(&cluster), "All 3 entries are committed.");
        cluster.set(TWO, commit);
        assert_eq!(title(&cluster), "Committed entries differ between nodes.");
        assert!(!explain(1).after_violation().text.contains("never lost"));
    }
}
