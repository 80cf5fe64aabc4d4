//! Checks the guarantees in each step and state. Like the simulator's checkers, this shares no logic with the core.

use ftqueue::Command;
use node::Replica;
use raft_core::{
    AppendOutcome, Configuration, Entry, HardState, LogIndex, Message, NodeId, Role, Snapshot, Term, View,
};
use serde::{Deserialize, Serialize};
use sim::check::Guarantee;
use xxhash_rust::xxh3::xxh3_64;

/// A violated guarantee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The guarantee.
    pub guarantee: Guarantee,
    /// What is wrong.
    pub detail: String,
}

pub(crate) fn require(holds: bool, guarantee: Guarantee, detail: impl FnOnce() -> String) -> Result<(), Violation> {
    if holds {
        return Ok(());
    }
    let detail = detail();
    Err(Violation { guarantee, detail })
}

/// A log: the last entry of its snapshot, and the term and a hash of each entry after it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Log {
    base: (LogIndex, Term),
    entries: Vec<(Term, u64)>,
}

impl Log {
    pub(crate) fn of(snapshot: Option<&Snapshot>, entries: &[Entry<Command>]) -> Log {
        let hash = |entry| xxh3_64(&postcard::to_vec(entry).expect("an entry can be encoded"));
        Log {
            base: snapshot.map_or_else(Default::default, |it| (it.last_included_index, it.last_included_term)),
            entries: entries.iter().map(|entry| (entry.term, hash(entry))).collect(),
        }
    }

    pub(crate) fn end(&self) -> LogIndex {
        LogIndex(self.base.0.0 + self.entries.len() as u64)
    }

    fn entry(&self, index: LogIndex) -> Option<(Term, u64)> {
        let offset = index.0.checked_sub(self.base.0.0 + 1)?;
        self.entries.get(offset as usize).copied()
    }

    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        let of_base = (index == self.base.0).then_some(self.base.1);
        of_base.or_else(|| self.entry(index).map(|(term, _)| term))
    }

    /// Reports whether the log has this entry. A snapshot has every committed entry before its last: its node has checked that.
    fn has(&self, index: LogIndex, term: Term) -> bool {
        index < self.base.0 || self.term_at(index) == Some(term)
    }

    /// Reports whether equal terms at an index mean equal entries up to there.
    fn matches(&self, other: &Log) -> bool {
        let shared = (self.base.0.max(other.base.0).0..=self.end().min(other.end()).0).map(LogIndex);
        let same_entry = |index| self.entry(index).zip(other.entry(index)).is_none_or(|(a, b)| a == b);
        let mut from_last_equal = shared.rev().skip_while(|index| self.term_at(*index) != other.term_at(*index));
        from_last_equal.all(|index| self.term_at(index) == other.term_at(index) && same_entry(index))
    }
}

/// The groups of voters of which a decision needs a majority each, with a bit for each node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Voters([u16; 2]);

impl Voters {
    pub(crate) fn of(configuration: &Configuration) -> Voters {
        let old = set_of(configuration.voters());
        let new = set_of(configuration.next_voters());
        Voters([old, if configuration.is_joint { new } else { old }])
    }

    pub(crate) fn has(self, node: NodeId) -> bool {
        (self.0[0] | self.0[1]) & 1 << node.0 != 0
    }

    pub(crate) fn are_majority(self, nodes: u16) -> bool {
        let is_majority = |group: &u16| (group & nodes).count_ones() * 2 > group.count_ones();
        self.0.iter().all(is_majority)
    }
}

pub(crate) fn set_of(nodes: impl Iterator<Item = NodeId>) -> u16 {
    nodes.fold(0, |set, node| set | 1 << node.0)
}

/// The last entry that a node has committed as the leader of a term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Commit {
    in_term: Term,
    index: LogIndex,
    term: Term,
    /// The voters that decided it; unknown for a commit before the search.
    by: Option<Voters>,
}

/// What the guarantees must remember of a node, whatever happens to it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Past {
    /// The terms that it has led.
    led: Vec<Term>,
    commits: Vec<Commit>,
    /// Whether it has lost its disk, and has not caught up since. It then counts as a copy of every entry, because it may have acknowledged any.
    pub(crate) was_wiped: bool,
    /// Whether an earlier copy has ever replaced its disk.
    pub(crate) was_put_back: bool,
}

impl Past {
    /// Returns what is known of a node at the start of a search.
    pub(crate) fn before_search(view: &View<'_, Replica>) -> Past {
        let mut past = Past { was_wiped: view.is_rejoining, ..Past::default() };
        past.note_leader(view);
        past.note_commit(view, None);
        past
    }

    /// Remembers an input that has led from `before` to `view`.
    pub(crate) fn note(&mut self, before: &Before, view: &View<'_, Replica>) {
        self.note_leader(view);
        // A leader can step down with the commit of its own removal.
        let has_led = self.led.contains(&view.term) && (before.leads || view.role == Role::Leader);
        if has_led && view.commit_index > before.commit_index {
            self.note_commit(view, Some(before.voters));
        }
    }

    fn note_leader(&mut self, view: &View<'_, Replica>) {
        if view.role == Role::Leader && !self.led.contains(&view.term) {
            self.led.push(view.term);
        }
    }

    fn note_commit(&mut self, view: &View<'_, Replica>, by: Option<Voters>) {
        let (in_term, index) = (view.term, view.commit_index);
        let term = Log::of(view.snapshot, view.log).term_at(index);
        if let Some(term) = term.filter(|_| index > LogIndex::ZERO) {
            self.commits.retain(|earlier| earlier.in_term != in_term);
            self.commits.push(Commit { in_term, index, term, by });
        }
    }
}

/// A node before an input.
pub(crate) struct Before {
    pub(crate) term: Term,
    vote: Option<NodeId>,
    pub(crate) leads: bool,
    commit_index: LogIndex,
    pub(crate) log: Log,
    pub(crate) voters: Voters,
}

impl Before {
    pub(crate) fn of(view: &View<'_, Replica>) -> Before {
        Before {
            term: view.term,
            vote: view.voted_for,
            leads: view.role == Role::Leader,
            commit_index: view.commit_index,
            log: Log::of(view.snapshot, view.log),
            voters: Voters::of(view.configuration),
        }
    }

    /// Checks how the input has changed the node.
    pub(crate) fn check_change(&self, view: &View<'_, Replica>) -> Result<(), Violation> {
        let log = Log::of(view.snapshot, view.log);
        let has_grown = view.term >= self.term && view.commit_index >= self.commit_index;
        require(has_grown, Guarantee::Monotonic, || "a term or a commit index decreases".to_owned())?;

        let is_same_term = view.term == self.term;
        let keeps_vote = !is_same_term || self.vote.is_none() || view.voted_for == self.vote;
        require(keeps_vote, Guarantee::OneVoteATerm, || format!("a node changes its vote in {}", view.term))?;

        let still_leads = is_same_term && self.leads && view.role == Role::Leader;
        let keeps_log = || self.log.term_at(self.log.end()).is_some_and(|last| log.has(self.log.end(), last));
        require(!still_leads || keeps_log(), Guarantee::LeaderAppendOnly, || {
            format!("the leader of {} changes its log", view.term)
        })?;

        let terms = log.entries.iter().map(|(term, _)| *term);
        let is_sorted = [log.base.1].into_iter().chain(terms).chain([view.term]).is_sorted();
        require(is_sorted, Guarantee::LogMatching, || {
            "the terms in a log decrease, or exceed the term of its node".to_owned()
        })
    }
}

/// Checks that a node has flushed what its message promises. `flushed` is the term and vote that it takes for durable.
pub(crate) fn check_promise(
    view: &View<'_, Replica>,
    (flushed, disk): (HardState, &Log),
    to: NodeId,
    message: &Message<Command>,
) -> Result<(), Violation> {
    match message {
        Message::RequestVoteReply(reply) if reply.granted => {
            let has_vote = flushed.voted_for == Some(to) || flushed.voted_for == Some(NodeId::NOBODY);
            let is_durable = flushed.term > reply.term || (flushed.term == reply.term && has_vote);
            require(is_durable, Guarantee::AcknowledgedIsDurable, || {
                format!("a node sends its vote in {} before it is flushed", reply.term)
            })
        }
        Message::AppendEntriesReply(reply) => {
            let AppendOutcome::Matched { match_index } = reply.outcome else {
                return Ok(());
            };
            // An answer of an earlier term is about the log that the node had then.
            let in_memory = Log::of(view.snapshot, view.log).term_at(match_index);
            let is_that_entry = |term| reply.term < view.term || in_memory.is_none_or(|own| own == term);
            let is_durable = match_index <= disk.base.0 || disk.term_at(match_index).is_some_and(is_that_entry);
            require(is_durable, Guarantee::AcknowledgedIsDurable, || {
                format!("a node acknowledges entry {match_index} before it is flushed")
            })
        }
        _ => Ok(()),
    }
}

/// Checks that a node has started with the term and vote that it took for durable.
pub(crate) fn check_recovery(flushed: HardState, found: HardState) -> Result<(), Violation> {
    require(flushed == found, Guarantee::RecoveredWhole, || {
        format!("a node restarts without its vote in {}", flushed.term)
    })
}

/// Everything of a node that the guarantees of a state depend on.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Summary {
    id: NodeId,
    /// The term that it leads now.
    leads: Option<Term>,
    log: Log,
    disk: Log,
    commit_index: LogIndex,
    /// The number of applied entries, and the digest of the queues.
    applied: (LogIndex, u64),
    voters: Voters,
    past: Past,
}

impl Summary {
    pub(crate) fn of(view: &View<'_, Replica>, disk: Log, past: &Past) -> Summary {
        Summary {
            id: view.id,
            leads: (view.role == Role::Leader).then_some(view.term),
            log: Log::of(view.snapshot, view.log),
            disk,
            commit_index: view.commit_index,
            applied: (view.last_applied, view.machine.queues().digest()),
            voters: Voters::of(view.configuration),
            past: past.clone(),
        }
    }

    pub(crate) fn id(&self) -> NodeId {
        self.id
    }

    /// Returns a term that both nodes have led.
    pub(crate) fn shared_term(&self, other: &Summary) -> Option<Term> {
        self.past.led.iter().copied().find(|term| other.past.led.contains(term))
    }

    /// Returns the approximate memory of the summary.
    pub(crate) fn bytes(&self) -> usize {
        size_of::<Summary>() + size_of_val(&self.log.entries[..]) + size_of_val(&self.disk.entries[..])
    }
}

/// Checks a state of the cluster. Nodes that never run again have no summary.
pub(crate) fn check_state(nodes: &[&Summary]) -> Result<(), Violation> {
    for (position, one) in nodes.iter().enumerate() {
        for other in &nodes[..position] {
            check_pair(one, other)?;
        }
    }
    let commits = || nodes.iter().flat_map(|node| &node.past.commits);
    let has_slip = nodes.iter().any(|node| node.past.was_put_back);
    for commit in commits() {
        if !has_slip {
            check_commit(nodes, commit)?;
        } else if let Some(left) = part_on_disks(nodes, commit) {
            check_commit(nodes, &left)?;
        }
    }
    // A follower must not commit on its own, either.
    let decided = commits().map(|commit| commit.index).max().unwrap_or_default();
    for node in nodes.iter().filter(|node| node.commit_index > decided) {
        let term = node.log.term_at(node.commit_index).unwrap_or_default();
        check_copies(nodes, node.voters, node.commit_index, term)?;
    }
    Ok(())
}

/// Returns the part of a commit that some disk still has. No rule can save an entry whose copies a person has all replaced.
fn part_on_disks(nodes: &[&Summary], commit: &Commit) -> Option<Commit> {
    let is_on_a_disk = |index: &LogIndex| nodes.iter().any(|node| node.disk.term_at(*index) == Some(commit.term));
    let index = (1..=commit.index.0).rev().map(LogIndex).find(is_on_a_disk)?;
    Some(Commit { index, ..*commit })
}

fn check_pair(one: &Summary, other: &Summary) -> Result<(), Violation> {
    if let Some(term) = one.shared_term(other) {
        return require(false, Guarantee::ElectionSafety, || format!("two nodes lead {term}"));
    }
    require(one.log.matches(&other.log), Guarantee::LogMatching, || {
        "two logs have an entry of the same term, but differ up to there".to_owned()
    })?;
    let index = one.commit_index.min(other.commit_index);
    let terms = one.log.term_at(index).zip(other.log.term_at(index));
    let agree = terms.is_none_or(|(a, b)| a == b) && (one.applied.0 != other.applied.0 || one.applied == other.applied);
    require(agree, Guarantee::StateMachineSafety, || {
        format!("two nodes have committed different entries up to {index}")
    })
}

fn check_commit(nodes: &[&Summary], commit: &Commit) -> Result<(), Violation> {
    let Commit { in_term, index, term, by } = *commit;
    for node in nodes.iter().filter(|node| !node.log.has(index, term)) {
        require(node.leads <= Some(in_term), Guarantee::LeaderCompleteness, || {
            format!("a later leader lacks entry {index}, which was committed in {in_term}")
        })?;
        require(node.commit_index < index, Guarantee::StateMachineSafety, || {
            format!("a node commits another entry {index} than the leader of {in_term}")
        })?;
    }
    by.map_or(Ok(()), |voters| check_copies(nodes, voters, index, term))
}

fn check_copies(nodes: &[&Summary], voters: Voters, index: LogIndex, term: Term) -> Result<(), Violation> {
    let without = nodes.iter().filter(|node| !node.past.was_wiped && !node.disk.has(index, term));
    let holders = !set_of(without.map(|node| node.id));
    require(voters.are_majority(holders), Guarantee::CommittedIsDurable, || {
        format!("the committed entry {index} is not on the disks of a majority")
    })
}

/// Reports whether two nodes have led one term, or different entries are committed at one index.
pub(crate) fn is_harmed(nodes: &[&Summary]) -> bool {
    let commits_otherwise = |one: &Summary, other: &Summary| {
        let mut shared = (1..=one.commit_index.min(other.commit_index).0).map(LogIndex);
        shared.any(|index| one.log.entry(index).zip(other.log.entry(index)).is_some_and(|(a, b)| a != b))
    };
    let contradicts = |node: &Summary, commit: &Commit| {
        node.commit_index >= commit.index && node.log.entry(commit.index).is_some_and(|(term, _)| term != commit.term)
    };
    let mut commits = nodes.iter().flat_map(|node| &node.past.commits);
    any_pair(nodes, |one, other| one.shared_term(other).is_some() || commits_otherwise(one, other))
        || commits.any(|commit| nodes.iter().any(|node| contradicts(node, commit)))
}

/// Returns a guarantee of the paper's figure 3 that a state breaks without harm: Log Matching or Leader Completeness.
pub(crate) fn broken_without_harm(nodes: &[&Summary]) -> Option<Guarantee> {
    let lacks =
        |node: &Summary, commit: &Commit| node.leads > Some(commit.in_term) && !node.log.has(commit.index, commit.term);
    let mut commits = nodes.iter().flat_map(|node| &node.past.commits);
    if commits.any(|commit| nodes.iter().any(|node| lacks(node, commit))) {
        return Some(Guarantee::LeaderCompleteness);
    }
    any_pair(nodes, |one, other| !one.log.matches(&other.log)).then_some(Guarantee::LogMatching)
}

fn any_pair(nodes: &[&Summary], is: impl Fn(&Summary, &Summary) -> bool) -> bool {
    (0..nodes.len()).any(|at| nodes[..at].iter().any(|other| is(other, nodes[at])))
}
