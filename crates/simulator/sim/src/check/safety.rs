//! Checks Raft's safety properties after every event, over the full logs.
//!
//! Only what changed is checked again. For each log, the checker keeps a chain of hashes ([`Link`]). One link
//! identifies an entry and everything before it, so two logs are compared at a single link.
//!
//! A snapshot has only committed entries, and the checker knows those. So each log is complete for the checker, however
//! little of it a node still has. Entries that no node and no disk has any more are released, which limits the memory
//! of long runs.

mod commitment;
mod disks;
mod earlier_commit;
mod elections;
mod logs;
mod members;
mod starting_point;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use ftqueue::Command;
use node::protocol::NodeEvent;
use node::{Node, Replica, WriteId};
use raft_core::{Event, HardState, Instant, LogIndex, MembershipEvent, NodeId, Progress, RejoinEnd, Role, Term, View};

use self::disks::{ExpectedDisk, PendingWrite, Unflushed};
pub use self::earlier_commit::KnownCommit;
use self::logs::{KnownEntries, Link};
use self::members::to_store;
use super::storage_loss::StorageLoss;
use super::voters::{ConfigurationKey, Voters};
use super::window::Window;
use super::{Guarantee, Violation};

/// Number of events between two releases of data that is no longer needed.
const CHECKS_BETWEEN_RELEASES: usize = 1024;

/// More entries than a drawn scenario commits while a message is delayed.
const RETAINED_FOR_LATE_MESSAGES: usize = 1 << 15;

/// Checks the nodes of one cluster.
///
/// Report everything that happens to a node: `booted`, `stepped` after each input, `flushed` after each flush. Each
/// returns the first violation. Use `found` for nodes that already run when the checks begin.
#[derive(Clone, Debug)]
pub struct Checker {
    slots: Vec<NodeSlot>,
    founders: Voters,
    /// Every configuration that was in a log.
    configurations: BTreeMap<ConfigurationKey, Voters>,
    /// Nodes that came back as learners after their last loss of data. That loss excuses no violation.
    rejoined: BTreeSet<NodeId>,
    /// The votes that nodes gave while they rejoined, and therefore did not store.
    unstored_votes: BTreeSet<(NodeId, Term)>,
    /// The leader of each term.
    leaders: BTreeMap<Term, NodeId>,
    /// The vote of each node in each term, from its messages.
    votes: BTreeMap<(Term, NodeId), NodeId>,
    /// Nodes that voted twice in a term because they lost their data in between.
    voted_twice: BTreeSet<(NodeId, Term)>,
    elections: u64,
    entries: KnownEntries,
    /// The links that the present check adds to a log. Only its memory is kept between checks.
    added: Vec<Link>,
    committed: Window<Committed>,
    /// The last commit of the run that this one continues, until a member loses its data.
    earlier_commit: Option<KnownCommit>,
    /// Committed commands since the last [`Checker::take_commands`].
    commands: Vec<(LogIndex, Command)>,
    /// For each number of applied entries, the digest of the queues, if a node was seen in that state.
    digests: Window<Option<u64>>,
    /// The data that members have lost.
    storage_loss: StorageLoss<Link>,
    /// What members may have acknowledged and lost before the checks began.
    unseen_loss: StorageLoss<Link>,
    /// Number of entries that remain known after no node has them any more.
    retained: usize,
    checks: usize,
    now: Instant,
}

/// An entry that some node considers committed.
#[derive(Clone, Copy, Debug)]
struct Committed {
    link: Link,
    /// The term of the first node that considered it committed.
    known_in: Term,
    /// The configuration whose majority had it then.
    by: ConfigurationKey,
    /// Since when the checker knows of the commit.
    at: Instant,
}

/// The last known state of one node.
#[derive(Clone, Debug, Default)]
struct NodeSlot {
    term: Term,
    vote: Option<NodeId>,
    /// The term and vote that it must store.
    to_store: HardState,
    leads: bool,
    /// The match index of each follower, while the node leads.
    matched: Vec<(NodeId, LogIndex)>,
    /// The followers that have told this leader that they lost their data. Their match indexes may decrease.
    admitted: BTreeSet<NodeId>,
    commit_index: LogIndex,
    last_applied: LogIndex,
    /// The whole log.
    log: Window<Link>,
    /// Number of entries that the snapshot replaces.
    base: usize,
    /// Whether the node never runs again.
    lost: bool,
    /// Number of events since its whole log was compared.
    checks: usize,
    /// The first index at which the log differs from the last write.
    unwritten_from: usize,
    /// Writes that are not flushed yet, oldest first.
    writes: VecDeque<PendingWrite>,
    /// The links that these writes append.
    appended: VecDeque<Link>,
    disk: ExpectedDisk,
    /// What the node had not flushed when it was found.
    unflushed: Option<Unflushed>,
}

impl Checker {
    /// Creates a checker for a cluster of this many nodes, none of which has run. Further nodes may boot later.
    pub fn new(members: u8) -> Checker {
        Checker {
            slots: (0..members).map(|_| NodeSlot::default()).collect(),
            founders: Voters::founders(&(1..=members).map(NodeId).collect::<Vec<_>>()),
            configurations: BTreeMap::new(),
            rejoined: BTreeSet::new(),
            unstored_votes: BTreeSet::new(),
            leaders: BTreeMap::new(),
            votes: BTreeMap::new(),
            voted_twice: BTreeSet::new(),
            elections: 0,
            entries: KnownEntries::default(),
            added: Vec::new(),
            committed: Window::default(),
            earlier_commit: None,
            commands: Vec::new(),
            digests: Window::default(),
            storage_loss: StorageLoss::default(),
            unseen_loss: StorageLoss::default(),
            retained: 0,
            checks: 0,
            now: Instant(0),
        }
    }

    /// Returns the last index that any node considers committed.
    pub fn committed_index(&self) -> LogIndex {
        LogIndex(self.committed.end() as u64)
    }

    /// Reports whether [`Checker::take_commands`] has any.
    pub(crate) fn has_commands(&self) -> bool {
        !self.commands.is_empty()
    }

    /// Returns the commands that were committed since the last call, with their log indexes.
    pub fn take_commands(&mut self) -> impl Iterator<Item = (LogIndex, Command)> {
        self.commands.drain(..)
    }

    /// Makes the checker remember old entries for longer. A node without data accepts the snapshot of a very late message.
    pub(crate) fn expect_old_snapshots(&mut self) {
        self.retained = RETAINED_FOR_LATE_MESSAGES;
    }

    /// Records that a member never runs again.
    pub fn lost(&mut self, id: NodeId) {
        self.slot_mut(id).lost = true;
    }

    /// Returns the number of terms that had a leader.
    pub fn elections(&self) -> u64 {
        self.elections
    }

    /// Returns a hash of all committed entries.
    pub fn chain(&self) -> u64 {
        self.committed.last().map_or(0, |committed| committed.link.chain)
    }

    /// Returns why lost data may explain a violation of this guarantee, if it may.
    ///
    /// A violation by a single node is never explained by the lost data of others. Guarantees about the whole cluster
    /// hold as long as a majority has its data.
    pub fn excuse(&self, guarantee: Guarantee) -> Option<&str> {
        let is_of_all = matches!(
            guarantee,
            Guarantee::ElectionSafety
                | Guarantee::LogMatching
                | Guarantee::LeaderCompleteness
                | Guarantee::StateMachineSafety
                | Guarantee::CommittedIsDurable
                | Guarantee::Linearizable
                | Guarantee::ItemsAccounted
        );
        self.storage_loss.excuse().filter(|_| is_of_all)
    }

    /// Reports whether a member has lost data that can still have consequences.
    pub(crate) fn misses_data_of(&self, id: NodeId) -> bool {
        self.storage_loss.term(id).is_some()
    }

    /// Records that lost data explains every later violation by the whole cluster.
    pub(crate) fn excuse_all(&mut self, at: Instant, why: &str) {
        self.storage_loss.set_excuse(at, || why.to_owned());
    }

    /// Checks a node after an input. `events` is what it reported since the last call, `wrote` the write that it asked
    /// for.
    ///
    /// # Errors
    /// A guarantee is violated.
    pub fn stepped(
        &mut self,
        at: Instant,
        node: &Node,
        events: &[(Instant, NodeEvent)],
        wrote: Option<WriteId>,
    ) -> Result<(), Violation> {
        self.check_step(at, &node.view(), events, wrote)
    }

    /// Checks a node like [`Checker::stepped`], for a caller that has its view.
    pub(crate) fn check_step(
        &mut self,
        at: Instant,
        view: &View<'_, Replica>,
        events: &[(Instant, NodeEvent)],
        wrote: Option<WriteId>,
    ) -> Result<(), Violation> {
        self.now = at;
        let (mut changed_from, mut has_promised) = (usize::MAX, false);
        self.slot_mut(view.id);
        let slot = &mut self.slots[position(view.id)];
        for (_, reported) in events {
            if let NodeEvent::Sent { summary, .. } = reported {
                has_promised |= elections::may_promise(summary);
            }
            let NodeEvent::Raft(event) = reported else { continue };
            match event {
                Event::Appended { first: from, .. } | Event::Truncated { from, .. } => {
                    changed_from = changed_from.min(from.0 as usize - 1);
                }
                Event::BecameLeader { .. } => slot.admitted.clear(),
                Event::Membership(MembershipEvent::ConfigurationAdopted { .. }) => slot.matched.clear(),
                Event::Membership(MembershipEvent::RejoinAdmitted { node, .. }) => {
                    slot.admitted.insert(*node);
                }
                Event::Membership(MembershipEvent::RejoinEnded(RejoinEnd::NewCluster | RejoinEnd::Unsupported)) => {
                    self.rejoined.remove(&view.id);
                }
                _ => {}
            }
        }
        self.log_changed(view, changed_from)?;
        if let Some(write) = wrote {
            let slot = &mut self.slots[position(view.id)];
            let before = slot.appended.len();
            for (_, link) in slot.log.since(slot.unwritten_from) {
                slot.appended.push_back(*link);
            }
            slot.writes.push_back(PendingWrite {
                write,
                hard_state: to_store(view),
                base: slot.base,
                keep: slot.unwritten_from,
                from: slot.unwritten_from.max(slot.log.first()),
                count: slot.appended.len() - before,
            });
            slot.unwritten_from = slot.log.end();
        }
        if has_promised {
            for (_, reported) in events {
                if let NodeEvent::Sent { to, summary, .. } = reported {
                    self.message_sent(view.id, view.term, *to, summary)?;
                }
            }
        }
        self.check_state(view)
    }

    /// Compares the state of a node with the earlier states of all nodes.
    fn check_state(&mut self, view: &View<'_, Replica>) -> Result<(), Violation> {
        let id = view.id;
        let slot = &self.slots[position(id)];
        let began_to_lead = view.role == Role::Leader && !(slot.leads && slot.term == view.term);
        let (committed_before, applied_before) = (slot.commit_index, slot.last_applied);
        if view.term < slot.term || view.commit_index < committed_before || view.last_applied < applied_before {
            return self.violated(
                Guarantee::Monotonic,
                Some(id),
                format!("the term, commit index or applied index of {id} decreased"),
            );
        }
        if view.term == slot.term && slot.vote.is_some() && view.voted_for != slot.vote {
            return self.violated(
                Guarantee::OneVoteATerm,
                Some(id),
                format!("{id} does not keep its vote for the whole term"),
            );
        }
        if view.commit_index > view.last_index() || view.last_applied > view.commit_index {
            return self.violated(
                Guarantee::Monotonic,
                Some(id),
                format!("{id} committed entries that its log lacks, or applied entries that are not committed"),
            );
        }
        self.check_followers(view, began_to_lead)?;
        let slot = &mut self.slots[position(id)];
        slot.to_store = to_store(view);
        (slot.term, slot.vote, slot.leads) = (view.term, view.voted_for, view.role == Role::Leader);
        (slot.commit_index, slot.last_applied) = (view.commit_index, view.last_applied);
        if began_to_lead {
            self.leads(id, view.term)?;
        }
        for index in committed_before.max(view.snapshot_index()).0..view.commit_index.0 {
            if let Some(entry) = view.entry(LogIndex(index + 1)) {
                self.commits(id, view.term, index as usize, entry)?;
            }
        }
        if view.last_applied > applied_before {
            self.applied(id, view.last_applied, view.machine.queues().digest())?;
        }
        self.checks += 1;
        if self.checks.is_multiple_of(CHECKS_BETWEEN_RELEASES) {
            self.release_old();
        }
        Ok(())
    }

    /// Checks that a leader has not lowered the match index of a follower.
    fn check_followers(&mut self, view: &View<'_, Replica>, began_to_lead: bool) -> Result<(), Violation> {
        let id = view.id;
        let slot = &mut self.slots[position(id)];
        // Usually the followers are the same as before, and each is at least as far.
        let mut advanced = 0;
        for ((follower, before), now) in slot.matched.iter_mut().zip(view.progress) {
            if *follower != now.id || *before > now.match_index {
                break;
            }
            *before = now.match_index;
            advanced += 1;
        }
        if advanced == view.progress.len() && advanced == slot.matched.len() {
            return Ok(());
        }
        let slot = &self.slots[position(id)];
        // A leader forgets a removed node, and starts from nothing if that node asks again.
        let is_followed =
            |follower| !slot.admitted.contains(&follower) && self.voters_of(id).members.contains(&follower);
        let fell = |now: &Progress| {
            let before = slot.matched.iter().find(|(follower, _)| *follower == now.id);
            before.is_some_and(|(_, before)| now.match_index < *before) && is_followed(now.id)
        };
        if !began_to_lead && view.progress.iter().any(fell) {
            let detail = format!("{id} leads {} and lowered the match index of a follower", view.term);
            return self.violated(Guarantee::Monotonic, Some(id), detail);
        }
        let matched = view.progress.iter().map(|progress| (progress.id, progress.match_index));
        self.slots[position(id)].matched = matched.collect();
        Ok(())
    }

    /// Releases what no node shows any more and no disk can bring back.
    #[cold]
    fn release_old(&mut self) {
        let alive = || self.slots.iter().filter(|slot| !slot.lost);
        let bases = |slot: &NodeSlot| {
            let writes = slot.writes.iter().map(|write| write.base);
            writes.chain([slot.base, slot.disk.base]).min()
        };
        let base = alive().filter_map(bases).min().unwrap_or(0);
        // The log is chained to the entry before it.
        let first = base.saturating_sub(1 + self.retained);
        let term = alive().map(|slot| slot.disk.hard_state.term).min().unwrap_or_default();
        for slot in &mut self.slots {
            slot.log.release_before(first);
            slot.disk.log.release_before(first);
        }
        self.entries.release_before(first);
        self.committed.release_before(first);
        self.digests.release_before(base);
        self.leaders = self.leaders.split_off(&term);
        self.votes = self.votes.split_off(&(term, NodeId(0)));
        self.unstored_votes.retain(|(_, of)| *of >= term);
        self.voted_twice.retain(|(_, of)| *of >= term);
        // Lost data explains nothing once all others are in later terms and the member has the committed entries again.
        let (slots, committed) = (&self.slots, &self.committed);
        self.storage_loss.retain(first, |id, term, log| {
            let mut others = slots.iter().zip(1..).filter(|(slot, other)| NodeId(*other) != id && !slot.lost);
            let is_committed = |index: &usize| committed.get(*index).map(|known| &known.link) == log.get(*index);
            let last = (log.first()..log.end().min(committed.end())).rev().find(is_committed);
            let lacks = last
                .is_some_and(|last| slots.get(position(id)).and_then(|slot| slot.disk.log.get(last)) != log.get(last));
            lacks || others.any(|(slot, _)| slot.disk.hard_state.term <= term)
        });
    }

    #[cold]
    #[track_caller]
    fn violated(&self, guarantee: Guarantee, node: Option<NodeId>, detail: String) -> Result<(), Violation> {
        Err(Violation::new(guarantee, self.now, node, detail))
    }
}

fn position(id: NodeId) -> usize {
    usize::from(id.0) - 1
}
