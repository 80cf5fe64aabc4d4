//! Explains why an entry is committed, or why it is not yet. The explanation uses only what the nodes have reported.

mod claims;

use node::protocol::Status;
use raft_core::{Instant, LogIndex, NodeId, Progress, Rules, Standing, Term};
use story::cluster::{Cluster, EntryMark, Node};
use story::diagnosis::{can_foresee, lacks_data, shortage};

use crate::state::ring::availability::availability;
pub use claims::CommitClaim;

/// How old a refusal may be to explain a held entry, in virtual microseconds.
const REFUSAL_US_MAX: u64 = 2_000_000;

/// What a card says about the commit of an entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommitExplanation {
    /// Whether something prevents the entry from being committed.
    pub held: bool,
    /// The term whose colour the copies have.
    pub term: Term,
    /// The question or the statement.
    pub title: CommitClaim,
    /// The answer or the reasons.
    pub reasons: Vec<CommitClaim>,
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
    /// The leader counts the node, although the entry is not on its disk yet. That needs a change of Raft.
    CountedEarly,
    /// The node has the entry, but it is not flushed, or the leader does not know about it yet.
    There,
    /// The node does not have the entry.
    Missing,
    /// The node is down.
    Down,
}

/// Explains the entry `selected` of a node; without one, the oldest entry that is not committed.
pub fn why(cluster: &Cluster, now: Instant, selected: Option<(NodeId, LogIndex)>) -> Option<CommitExplanation> {
    let mut explanation = with_all_rules(cluster, now, selected)?;
    if !can_foresee(cluster) {
        explanation.reasons.retain(|reason| !reason.rests_on_rules());
        if explanation.title == CommitClaim::NoLeader {
            explanation.title = if cluster.edits.is_empty() {
                CommitClaim::NobodyLeadsMajority
            } else {
                CommitClaim::NobodyLeadsEnough
            };
        }
    }
    if cluster.has_lacked_rule && matches!(explanation.title, CommitClaim::Committed(_) | CommitClaim::AllCommitted(_))
    {
        explanation.reasons.retain(|reason| !reason.rests_on_rules());
        let is_off = cluster.rules != Rules::default();
        explanation.reasons.push(if !cluster.edits.is_empty() {
            CommitClaim::IsEdited
        } else if is_off {
            CommitClaim::RuleIsOff
        } else {
            CommitClaim::RuleWasOff
        });
    }
    Some(explanation)
}

fn with_all_rules(cluster: &Cluster, now: Instant, selected: Option<(NodeId, LogIndex)>) -> Option<CommitExplanation> {
    let Some(leader) = cluster.leader() else {
        return Some(leaderless(cluster));
    };
    let status = leader.status.as_ref()?;
    if let Some(conflict) = cluster.nodes().find_map(|node| conflict(leader, node)) {
        return Some(conflict);
    }
    // A new leader may not know yet which entries others know to be committed.
    let commit_index = cluster.commit_index();
    if commit_index > status.last_index {
        return Some(lacks_committed(cluster, leader));
    }
    if leader.last_committed() < commit_index && has_other_entry(cluster, leader, commit_index) {
        let reasons = vec![CommitClaim::HasOtherEntry(leader.id, commit_index)];
        return Some(CommitExplanation::held(leader.term(), CommitClaim::LeaderLacks, reasons, "Raft §5.4.1"));
    }
    if let Some(other) = selected.and_then(|(id, index)| other_entry(cluster, leader, cluster.node(id)?, index)) {
        return Some(other);
    }
    // An entry that the leader does not have will never be committed at this place.
    let selected = selected.map(|(_, index)| index).filter(|index| *index <= status.last_index);
    Some(match selected {
        Some(index) if index <= commit_index => committed(cluster, leader, status, index),
        Some(index) => uncommitted(cluster, leader, status, index, now),
        None if commit_index == status.last_index => all_committed(cluster, leader),
        None => uncommitted(cluster, leader, status, commit_index.next(), now),
    })
}

impl CommitExplanation {
    fn held(term: Term, title: CommitClaim, reasons: Vec<CommitClaim>, paper: &'static str) -> CommitExplanation {
        CommitExplanation { held: true, term, title, reasons, paper, copies: Vec::new() }
    }

    /// Returns the reasons in words.
    pub fn text(&self) -> String {
        let sentences: Vec<String> = self.reasons.iter().map(CommitClaim::to_string).collect();
        sentences.join(" ")
    }

    /// Takes back the assurance that entries are safe. Use this from the instant of a violation on.
    #[must_use]
    pub fn after_violation(mut self) -> CommitExplanation {
        if matches!(self.title, CommitClaim::Committed(_) | CommitClaim::AllCommitted(_)) {
            (self.title, self.reasons) = (CommitClaim::NoLongerSafe, vec![CommitClaim::Violated]);
        }
        self
    }
}

/// Reports whether the entry that the nodes know to be committed at an index is not the leader's.
fn has_other_entry(cluster: &Cluster, leader: &Node, index: LogIndex) -> bool {
    let witnesses = cluster.nodes().filter(|node| node.last_committed() >= index);
    let committed = Vec::from_iter(witnesses.filter_map(|node| node.entry(index)));
    !committed.is_empty() && leader.entry(index).is_some_and(|own| !committed.contains(&own))
}

fn lacks_committed(cluster: &Cluster, leader: &Node) -> CommitExplanation {
    let committed = cluster.commit_index();
    let holders = cluster.nodes().filter(|node| node.last_index() >= committed);
    let holders: Vec<NodeId> = holders.map(|node| node.id).collect();
    let mut reasons = vec![CommitClaim::LogEndsEarlier { committed, leader: leader.id, last: leader.last_index() }];
    let title = if holders.is_empty() {
        CommitClaim::Lost
    } else {
        reasons.push(CommitClaim::StillOn(holders));
        CommitClaim::LeaderLacks
    };
    CommitExplanation::held(leader.term(), title, reasons, "Raft §5.4.1")
}

fn all_committed(cluster: &Cluster, leader: &Node) -> CommitExplanation {
    let (now, last, term) = (availability(cluster), leader.last_index(), leader.term());
    let reasons = if now.is_available {
        let is_own = leader.entry(last).is_some_and(|entry| entry.term == term);
        let reason = is_own.then_some(CommitClaim::LastIsOwn(leader.id, term));
        reason.into_iter().chain([CommitClaim::SelectOne]).collect()
    } else {
        vec![CommitClaim::NothingNew]
    };
    CommitExplanation {
        held: !now.is_available,
        ..CommitExplanation::held(term, CommitClaim::AllCommitted(last), reasons, "Raft §5.3, §5.4.2")
    }
}

fn uncommitted(cluster: &Cluster, leader: &Node, status: &Status, index: LogIndex, now: Instant) -> CommitExplanation {
    let reason = counted(cluster, leader, status, index);
    let paper = match reason {
        CommitClaim::OlderTerm(..) => "Raft §5.4.2, figure 8",
        _ => "Raft §5.3, §5.4.2",
    };
    let mut reasons = vec![reason];
    reasons.extend(status.configuration.is_joint.then_some(CommitClaim::BothMajorities));
    let those = |is_so: fn(&Node) -> bool| {
        let so: Vec<NodeId> = voters(cluster).filter(|node| is_so(node)).map(|node| node.id).collect();
        (!so.is_empty()).then_some(so)
    };
    reasons.extend(those(|node| !node.is_up()).map(CommitClaim::Down));
    reasons.extend(those(|node| node.is_up() && node.paused).map(CommitClaim::Paused));
    let running = voters(cluster).filter(|node| node.is_up());
    reasons.extend(running.filter_map(|node| lacking(node, status, index, now)));
    CommitExplanation {
        copies: copies(cluster, leader, status, index),
        ..CommitExplanation::held(status.term, CommitClaim::NotCommitted(index), reasons, paper)
    }
}

/// Explains that a node's entry is not the one that the leader has at this place, if it is not.
fn other_entry(cluster: &Cluster, leader: &Node, node: &Node, index: LogIndex) -> Option<CommitExplanation> {
    let own = node.entry(index)?.term;
    let reason = match leader.entry(index) {
        Some(leaders) if leaders.term != own => CommitClaim::OtherTerms(own, leaders.term),
        None if index > leader.last_index() => CommitClaim::LeaderEndsAt(leader.last_index()),
        None if leader.hides(index) => return None,
        None if matches!(
            cluster.mark(node, index)?,
            EntryMark::Undecided | EntryMark::Uncommitted | EntryMark::Unflushed
        ) =>
        {
            CommitClaim::LeaderHasSnapshot
        }
        _ => return None,
    };
    let title = CommitClaim::NotInLeadersLog(node.id, index);
    Some(CommitExplanation::held(own, title, vec![reason], "Raft §5.3, figure 7"))
}

/// Explains that a node and the leader have committed different entries at one place, if they have.
fn conflict(leader: &Node, node: &Node) -> Option<CommitExplanation> {
    /// How many of the last entries are compared. This happens for each frame.
    const COMPARED_MAX: u64 = 256;
    let both = leader.status.as_ref()?.commit_index.min(node.status.as_ref()?.commit_index);
    let differs =
        |index: &LogIndex| node.entry(*index).zip(leader.entry(*index)).is_some_and(|(own, leaders)| own != leaders);
    let index = (both.0.saturating_sub(COMPARED_MAX) + 1..=both.0).map(LogIndex).find(differs)?;
    let reasons = vec![CommitClaim::DifferAt(leader.id, node.id, index)];
    Some(CommitExplanation::held(leader.term(), CommitClaim::Differ, reasons, "Raft §5.4.1, §5.4.3"))
}

/// Explains why a committed entry is never lost.
fn committed(cluster: &Cluster, leader: &Node, status: &Status, index: LogIndex) -> CommitExplanation {
    let mut reasons = vec![CommitClaim::CountedInOwnTerm, CommitClaim::NeverLost];
    if let CommitClaim::Copies { .. } = counted(cluster, leader, status, index) {
        reasons.push(CommitClaim::KnowsFewer(leader.id));
    }
    CommitExplanation {
        held: false,
        term: leader.entry(index).map_or(status.term, |entry| entry.term),
        title: CommitClaim::Committed(index),
        reasons,
        paper: "Raft §5.4.2, §5.4.3",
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
    status.progress.iter().any(|progress| progress.id == id && progress.match_index >= index)
}

fn copies(cluster: &Cluster, leader: &Node, status: &Status, index: LogIndex) -> Vec<(NodeId, Copy)> {
    if leader.hides(index) {
        return Vec::new();
    }
    let has_it = |node: &Node| match (node.entry(index), leader.entry(index)) {
        (Some(own), Some(leaders)) => own.term == leaders.term,
        (Some(_), None) => index <= node.last_committed() || is_stored(leader, status, node.id, index),
        (None, _) => index <= node.snapshot_index,
    };
    // A node can lose its disk after it has acknowledged the entry.
    let is_counted = |node: &Node| is_stored(leader, status, node.id, index) && !node.is_rejoining() && has_it(node);
    let copy = |node: &Node| match node {
        node if is_counted(node)
            && (!cluster.rules.wait_for_fsync || !cluster.edits.is_empty())
            && !node.has_flushed(index) =>
        {
            Copy::CountedEarly
        }
        node if is_counted(node) => Copy::Counted,
        node if !node.is_up() => Copy::Down,
        node if has_it(node) => Copy::There,
        _ => Copy::Missing,
    };
    voters(cluster).map(|node| (node.id, copy(node))).collect()
}

/// Explains why there is no leader.
fn leaderless(cluster: &Cluster) -> CommitExplanation {
    let mut followed = voters(cluster).filter(|node| node.is_up()).filter_map(|node| node.status.as_ref()?.leader);
    if let Some(leader) = followed.find(|id| cluster.node(*id).is_none()) {
        let (title, advice) = (CommitClaim::Unobserved(leader), vec![CommitClaim::TransferAdvice]);
        return CommitExplanation::held(cluster.term(), title, advice, "Raft §6");
    }
    let mut reasons = vec![match shortage(cluster) {
        Some(shortage) => CommitClaim::NoMajority(shortage),
        None if lacks_data(cluster) => CommitClaim::TooFewWithData,
        None => CommitClaim::NeedsVotes,
    }];
    reasons.extend(cluster.configuration().is_joint.then_some(CommitClaim::BothMajorities));
    CommitExplanation::held(cluster.term(), CommitClaim::NoLeader, reasons, "Raft §5.2")
}

/// Explains an entry that is not committed by the copies that the leader knows of.
fn counted(cluster: &Cluster, leader: &Node, status: &Status, index: LogIndex) -> CommitClaim {
    let counts = |id| is_stored(leader, status, id, index) && !cluster.node(id).is_some_and(Node::is_rejoining);
    let tally = leader.threshold.count(&status.configuration, &counts).weakest();
    match leader.entry(index).map(|entry| entry.term) {
        _ if !tally.is_enough() => CommitClaim::Copies { copies: tally.count, needed: tally.needed },
        _ if !cluster.edits.is_empty() => CommitClaim::CountsEnough,
        Some(term) if term < status.term && cluster.rules.commit_own_term_only => {
            CommitClaim::OlderTerm(leader.id, term)
        }
        _ => CommitClaim::NotAllCount,
    }
}

/// Explains why the leader does not count a running node's copy of an entry.
fn lacking(node: &Node, leader: &Status, index: LogIndex, now: Instant) -> Option<CommitClaim> {
    let behind = |progress: &&Progress| progress.id == node.id && progress.match_index < index;
    match (leader.progress.iter().find(behind)?, &node.refusal) {
        (_, Some((at, reason, _))) if now.since(*at).0 < REFUSAL_US_MAX => {
            Some(CommitClaim::Reported(node.id, reason.clone()))
        }
        // A new leader knows nothing of any follower, and the meter shows that.
        (known, _) if known.match_index == LogIndex::ZERO => None,
        (known, _) => Some(CommitClaim::KnownUpTo(node.id, known.match_index)),
    }
}

#[cfg(test)]
mod tests {
    use raft_core::{Entry, Payload, Role};
    use story::cluster::example;

    use super::*;

    const TWO: NodeId = NodeId(2);

    /// Node 1 leads term 2 with three entries: one is committed, and the second is from term 1.
    fn three() -> Cluster {
        let mut cluster = example(&[(Role::Leader, 2), (Role::Follower, 2), (Role::Follower, 2)]);
        let entry = |term| Entry { term: Term(term), payload: Payload::NoOp };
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
        why(&three(), Instant(0), Some((NodeId(1), LogIndex(selected)))).unwrap()
    }

    #[test]
    fn an_entry_of_an_older_term_waits_for_one_of_the_leaders_own() {
        let why = explain(2);
        assert_eq!(why.title.to_string(), "Why is entry 2 not committed?");
        assert_eq!(why.paper, "Raft §5.4.2, figure 8");
        let copies = [(NodeId(1), Copy::Counted), (TWO, Copy::Counted), (NodeId(3), Copy::Missing)];
        assert_eq!(why.copies, copies);
    }

    #[test]
    fn an_entry_that_was_clicked_is_told_of_and_not_the_oldest() {
        let why = explain(3);
        assert_eq!(why.title.to_string(), "Why is entry 3 not committed?");
        assert!(why.text().contains("it has 1 of the 2 copies"), "{}", why.text());
        assert_eq!(why.copies[1], (TWO, Copy::There), "the leader does not know about it yet");
        assert_eq!(explain(1).title.to_string(), "Entry 1 is committed.");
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
        assert_eq!(explain(&cluster).title.to_string(), "Committed entries are lost.");
        cluster.set(TWO, |node| node.log.extend(node.log.last().cloned()));
        let why = explain(&cluster);
        assert_eq!(why.title.to_string(), "The leader lacks committed entries.");
        assert!(why.text().contains("still on Node 2."), "{}", why.text());
    }

    #[test]
    fn a_place_that_the_leader_does_not_have_is_not_asked_about() {
        assert_eq!(explain(9), why(&three(), Instant(0), None).unwrap());
    }

    #[test]
    fn different_committed_entries_are_not_called_committed() {
        let mut cluster = three();
        let title = |cluster: &Cluster| why(cluster, Instant(0), None).unwrap().title.to_string();
        let commit = |node: &mut Node| node.status.as_mut().unwrap().commit_index = LogIndex(3);
        cluster.set(NodeId(1), commit);
        cluster.set(TWO, |node| node.log[2].term = Term(1));
        assert_eq!(title(&cluster), "All 3 entries are committed.");
        cluster.set(TWO, commit);
        assert_eq!(title(&cluster), "Committed entries differ between nodes.");
        assert!(!explain(1).after_violation().text().contains("never lost"));
    }
}
