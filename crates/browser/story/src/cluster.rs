//! The cluster at an instant of a run. Every panel shows this value, and only this value.
//!
//! For the present of the live run, [`Cluster::report`] builds it from what the nodes report. For any other instant (in
//! the past, in a branch, in an opened file) the recorder sends it complete, and [`Cluster::at`] converts it. Views
//! need not know which of the two they draw.

mod commits;
mod example;
mod sides;
mod standing;
#[cfg(test)]
mod tests;
pub use commits::EntryMark;
pub use example::example;
pub use sides::Side;

use ftqueue::Command;
use node::protocol::{
    Arriving, LogPatch, MessageAction, MessageSummary, NodeEvent, QueuesSummary, Recovery, Report, Status, Storage,
};
use node::slow_disks::{SlowDisks, SlowMajority};
use page_protocol::{RunId, Shown, ShownNode};
use raft_core::{
    Configuration, Duration, Edits, EmptyDisk, Entry, Event, Instant, LogIndex, NodeId, Options, Role, Rules, Standing,
    Term,
};

use super::flights::{Flight, Flights};
use super::journal::{Author, Journal, ToldAct};
use super::quorum::Threshold;

/// How long the disks must be too slow for the timers before the page reports it. A single slow flush is no reason.
const SLOW_FOR: Duration = Duration::from_millis(1_000);

/// The cluster at an instant of a run.
#[derive(Debug, Default)]
pub struct Cluster {
    /// The run and its instant. `None` for the present of the live run.
    pub moment: Option<RunInstant>,
    /// All nodes that the run has had so far, also removed ones.
    nodes: Vec<Node>,
    /// The members, as the leader or the node with the best log has reported them.
    configuration: Configuration,
    /// The extensions of Raft that the nodes use, and their priorities.
    pub options: Options,
    /// The rules of Raft that the nodes follow.
    pub rules: Rules,
    /// The lines of Raft that they replace.
    pub edits: Edits,
    /// Whether a line is edited, or a rule is off or has been off in this run. What the nodes did then can still do harm.
    pub has_lacked_rule: bool,
    /// The messages in flight.
    pub flights: Flights,
    /// The nodes whose flushes take longer than the election timers.
    slow_disks: SlowDisks,
    /// Reports from before this instant are ignored for `slow_disks`.
    slow_from: Instant,
}

/// An instant of a run.
#[derive(Clone, Debug, PartialEq)]
pub struct RunInstant {
    /// The run.
    pub run: RunId,
    /// The name of the run.
    pub name: String,
    /// The instant.
    pub at: Instant,
    /// The last instant of the run.
    pub end: Instant,
    /// A checksum of all nodes at this instant.
    pub hash: u64,
    /// The note at this instant, or an empty text.
    pub note: String,
    /// The last client calls in words, with the instants of their answers.
    pub calls: Vec<(String, Option<Instant>)>,
}

/// A node, as it last reported itself.
#[derive(Debug)]
pub struct Node {
    /// Its number.
    pub id: NodeId,
    /// Whether it runs.
    pub power: RunState,
    /// Its part in the configuration of the cluster. The node itself may not know this yet.
    pub standing: Standing,
    /// How many voters it needs for a commit.
    pub threshold: Threshold,
    /// How many it needs to win an election.
    pub vote_threshold: Threshold,
    /// What it means if its disk is empty at its next start. Known only in the present.
    pub empty_disk: EmptyDisk,
    /// The number of its latest boot.
    pub boot: u32,
    /// Where its log is, once it has reported this.
    pub storage: Option<Storage>,
    /// Why it has no disk space, if it has none.
    pub lacks_room: Option<String>,
    /// What it read from its disk at its last boot.
    pub recovery: Option<Recovery>,
    /// Its state at its last report. Remains while the node is down.
    pub status: Option<Status>,
    /// The last entry on its disk that it knew to be committed before its last crash.
    committed: LogIndex,
    /// The leader that last asked it to take over, and that leader's term. Known only in the present.
    pub chosen_by: Option<(NodeId, Term)>,
    /// The last entry that its snapshot replaces. In the past, [`Node::log`] can begin later, and this is the entry before it.
    pub snapshot_index: LogIndex,
    /// Its log after the snapshot, at its last report.
    pub log: Vec<Entry<Command>>,
    /// Its queues at its last report.
    pub queues: QueuesSummary,
    /// The last AppendEntries that it refused, or that a follower refused: when, why, and the section of the Raft
    /// paper.
    pub refusal: Option<(Instant, String, &'static str)>,
    /// Whether it is paused.
    pub paused: bool,
    /// Whether a person has isolated it and not let it rejoin yet. Always `false` for past instants: there only the
    /// links are known.
    pub isolated: bool,
    /// The nodes that it cannot send messages to, because that direction of the link is cut.
    pub cut: Vec<NodeId>,
    /// The delay and the loss of its links to others. Known only for past instants.
    pub links: Vec<(NodeId, netem::LinkSettings)>,
    /// The messages in flight to it. Known only for past instants.
    pub arriving: Vec<Arriving>,
    /// What changed on it since the instant that was shown before.
    pub changed: Vec<String>,
}

/// Whether a node runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RunState {
    /// It was not started yet, or a person crashed it.
    Off,
    /// Its Worker is starting.
    Starting,
    /// It runs and takes part.
    On,
    /// It failed by itself or refused to take part, for this reason.
    Failed(String),
}

impl Cluster {
    /// Returns a cluster of these members that has not reported anything yet.
    pub fn new(members: impl IntoIterator<Item = NodeId>) -> Cluster {
        let members: Vec<NodeId> = members.into_iter().collect();
        Cluster {
            configuration: Configuration::of_voters(&members),
            nodes: members.into_iter().map(Node::new).collect(),
            ..Cluster::default()
        }
    }

    /// Converts an instant that the recorder sent. Takes the storage of each node from `live`, because the recorder
    /// does not know it.
    pub fn at(shown: Shown, live: &Cluster) -> Cluster {
        let mut flights = Flights::default();
        for node in &shown.nodes {
            for arriving in node.arriving.iter().filter(|arriving| arriving.arrives < Instant::NEVER) {
                flights.insert(Flight::to(node.id, arriving));
            }
        }
        let mut cluster = Cluster::of_nodes(shown.nodes);
        cluster.flights = flights;
        for node in &mut cluster.nodes {
            node.storage = live.node(node.id).and_then(|node| node.storage.clone());
        }
        cluster.moment = Some(RunInstant {
            run: shown.run,
            name: shown.name,
            at: shown.at,
            end: shown.end,
            hash: shown.hash,
            note: shown.note,
            calls: shown.calls,
        });
        cluster.options = shown.options;
        cluster
    }

    /// Adds the messages that a person holds at this past instant. Those that the script of a lesson holds stay hidden.
    pub fn add_held_messages(&mut self, journal: &Journal, at: Instant) {
        let by_person = journal.actions(at).filter(|(_, action)| action.author != Author::Lesson);
        for act in by_person.flat_map(|(_, action)| &action.acts) {
            if let ToldAct::Message(id, to, MessageAction::Hold) = *act
                && let Some(held) = self
                    .node(to)
                    .and_then(|node| node.arriving.iter().find(|it| it.message == id && it.arrives == Instant::NEVER))
            {
                self.flights.insert(Flight::to(to, held));
            }
        }
    }

    /// Converts the nodes of a recorded instant, which is enough for a [diagnosis](crate::diagnosis).
    pub fn of_nodes(nodes: Vec<ShownNode>) -> Cluster {
        let mut cluster = Cluster::new(nodes.iter().map(|node| node.id));
        cluster.nodes = nodes.into_iter().map(Node::at).collect();
        cluster.follow_configuration();
        cluster
    }

    /// Reports whether the nodes are server processes, not Workers of this page.
    pub fn are_processes(&self) -> bool {
        let is_process = |node: &Node| matches!(node.storage, Some(Storage::Process { .. }));
        self.nodes().any(is_process)
    }

    /// Returns the numbers of all nodes in ascending order, also of removed ones.
    pub fn members(&self) -> Vec<NodeId> {
        self.nodes().map(|node| node.id).collect()
    }

    /// Reports whether this direction of a link is cut.
    pub fn is_cut(&self, from: NodeId, to: NodeId) -> bool {
        self.node(from).is_some_and(|node| node.cut.contains(&to))
    }

    /// Reports whether messages pass between two nodes in both directions.
    pub fn are_linked(&self, one: NodeId, other: NodeId) -> bool {
        one == other || !(self.is_cut(one, other) || self.is_cut(other, one))
    }

    /// Reports whether a node is cut off: because a person isolated it, or because each of its links was cut both ways.
    pub fn is_isolated(&self, id: NodeId) -> bool {
        let peers = || self.nodes().filter(|peer| peer.id != id);
        let is_cut_by_hand = || {
            peers().count() > 0
                && peers().all(|peer| self.is_cut(id, peer.id) && self.is_cut(peer.id, id) && !peer.isolated)
        };
        self.node(id).is_some_and(|node| node.isolated) || is_cut_by_hand()
    }

    /// Reports whether no message reaches a node, although some of its own leave.
    pub fn is_deaf(&self, id: NodeId) -> bool {
        let peers = || self.nodes().filter(|peer| peer.id != id);
        peers().all(|peer| self.is_cut(peer.id, id)) && peers().any(|peer| !self.is_cut(id, peer.id))
    }

    /// Returns all nodes in ascending order.
    pub fn nodes(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter()
    }

    /// Returns one node.
    pub fn node(&self, id: NodeId) -> Option<&Node> {
        // Nodes are usually numbered without gaps.
        let direct = self.nodes.get(usize::from(id.0).wrapping_sub(1)).filter(|node| node.id == id);
        direct.or_else(|| self.nodes.iter().find(|node| node.id == id))
    }

    /// Returns the running leader that a majority follows; without one, the leader with the highest term, and then with
    /// the most followers. The term alone does not decide, because a node that has lost its disk follows any leader.
    ///
    /// A node that still believes that it leads does not count when a majority knows of a later term: it can commit
    /// no new entry (§5.1).
    pub fn leader(&self) -> Option<&Node> {
        let leaders = self.nodes().filter(|node| node.role() == Some(Role::Leader));
        let leader = leaders.max_by_key(|node| {
            let followers = self.followers(node);
            (followers.is_enough(), node.term(), followers.count)
        })?;
        let know_later = self.tally_for(leader, &|node| node.term() > leader.term());
        // If half of the voters suffice, the others may still be enough for this leader.
        let is_deposed = know_later.is_enough() && know_later.all - know_later.count < know_later.needed;
        (!is_deposed).then_some(leader)
    }

    /// Returns the term of the leader; without a leader, the highest term that any node has reported.
    pub fn term(&self) -> Term {
        let greatest = || self.nodes().map(Node::term).max();
        self.leader().map(Node::term).or_else(greatest).unwrap_or_default()
    }

    /// Marks a node as starting.
    pub fn starting(&mut self, id: NodeId, boot: u32) {
        if let Some(node) = self.node_mut(id) {
            node.power = RunState::Starting;
            node.boot = boot;
            node.paused = false;
        }
    }

    /// Sets the number of the current boot. Keeps everything else, because the node may have been paused meanwhile.
    pub fn set_boot_number(&mut self, id: NodeId, boot: u32) {
        if let Some(node) = self.node_mut(id) {
            node.boot = boot;
        }
    }

    /// Marks a node as running, with what it read from its disk.
    pub fn booted(&mut self, id: NodeId, storage: Storage, recovery: Recovery) {
        let Some(node) = self.nodes.iter_mut().find(|node| node.id == id) else {
            return;
        };
        node.power = RunState::On;
        node.remember_commits(recovery.last_index);
        node.log.clear();
        node.snapshot_index = LogIndex::ZERO;
        node.status = None;
        if matches!(storage, Storage::Memory { .. }) {
            node.empty_disk = EmptyDisk::Wiped;
        }
        node.storage = Some(storage);
        node.lacks_room = None;
        node.recovery = Some(recovery);
    }

    /// Marks a node as down: failed, if there is a `failure`, else crashed by a person.
    pub fn stopped(&mut self, id: NodeId, at: Instant, failure: Option<String>) {
        let Some(node) = self.nodes.iter_mut().find(|node| node.id == id) else {
            return;
        };
        self.flights.stopped(id, at);
        node.power = failure.map_or(RunState::Off, RunState::Failed);
        node.lacks_room = None;
        node.paused = false;
        self.slow_disks.set(at, self.configuration.voters().count(), id, None);
    }

    /// Forgets everything that a node has reported, because its disk has changed.
    pub fn forget(&mut self, id: NodeId) {
        if let Some(node) = self.node_mut(id) {
            *node = Node {
                boot: node.boot,
                isolated: node.isolated,
                standing: node.standing,
                threshold: std::mem::take(&mut node.threshold),
                vote_threshold: std::mem::take(&mut node.vote_threshold),
                empty_disk: node.empty_disk,
                cut: std::mem::take(&mut node.cut),
                ..Node::new(id)
            };
        }
    }

    /// Stores a node's report. Returns whether anything changed except its timer, which the page draws by itself.
    ///
    /// Workers report only the events for which [`NodeEvent::is_shown_live`] holds.
    pub fn report(&mut self, id: NodeId, report: Report) -> bool {
        let up: Vec<NodeId> = self.nodes().filter(|node| node.is_up()).map(|node| node.id).collect();
        let Some(node) = self.nodes.iter_mut().find(|node| node.id == id && node.power == RunState::On) else {
            return false;
        };
        let refused_at = |node: &Node| node.refusal.as_ref().map(|(at, ..)| *at);
        let before = refused_at(node);
        let mut has_changed = report.log.is_some()
            || report.queues.is_some()
            || node.status.as_ref().is_none_or(|status| !status.differs_only_by_timer(&report.status));
        node.change_log(report.log, report.status.snapshot_index);
        if let Some(queues) = report.queues {
            node.queues = queues;
        }
        let flushed = last_flush(&report.events);
        for (at, event) in &report.events {
            node.record_event(*at, event);
            self.flights.record(*at, event, |node| up.contains(&node));
        }
        has_changed |= refused_at(node) != before;
        if report.status.term > Term(0) {
            node.empty_disk = EmptyDisk::Wiped;
        }
        let flushed = flushed.map(|took| took.filter(|_| node.standing == Standing::Voter));
        let has_other_members = report.status.configuration != self.configuration;
        node.status = Some(report.status);
        for (_, event) in &report.events {
            if let NodeEvent::Sent { to, summary, .. } = event
                && let MessageSummary::TimeoutNow { term } = *summary
                && let Some(successor) = self.node_mut(*to)
            {
                successor.chosen_by = Some((id, term));
            }
        }
        if has_other_members {
            self.follow_configuration();
        }
        if let Some(took) = flushed.filter(|_| report.now >= self.slow_from) {
            self.slow_disks.set(report.now, self.configuration.voters().count(), id, took);
        }
        has_changed
    }

    /// Forgets which disks were too slow. Call this when timers or speed change, because the same disks may then be
    /// fast enough.
    ///
    /// Reports of the next second are ignored too: nodes may have sent them before they knew of the change.
    pub fn forget_slow_disks(&mut self, now: Instant) {
        self.slow_disks = SlowDisks::default();
        self.slow_from = now + SLOW_FOR;
    }

    /// Returns the slow disks if they stop the cluster from working, and have done so for at least a second.
    pub fn standstill(&self, now: Instant, election_min: Duration) -> Option<SlowMajority> {
        let since = self.slow_disks.since().filter(|since| now.since(*since) >= SLOW_FOR);
        let statuses = self.nodes().filter(|node| node.is_up()).filter_map(|node| node.status.as_ref());
        let tenths = since.and_then(|_| statuses.map(|status| status.stretch_tenths).max())?;
        let stretched = Duration(election_min.0 * u64::from(tenths) / 10);
        self.slow_disks.seen(now, self.configuration.voters().count(), stretched).filter(|slow| slow.took >= stretched)
    }

    /// Changes what is known about a node.
    pub fn set(&mut self, id: NodeId, set: impl FnOnce(&mut Node)) {
        if let Some(node) = self.node_mut(id) {
            set(node);
        }
        self.follow_configuration();
    }

    fn node_mut(&mut self, id: NodeId) -> Option<&mut Node> {
        self.nodes.iter_mut().find(|node| node.id == id)
    }
}

impl Node {
    /// Returns a node that has not reported anything yet. It counts as down.
    pub fn new(id: NodeId) -> Node {
        Node {
            id,
            power: RunState::Off,
            standing: Standing::Voter,
            threshold: Threshold::Majority,
            vote_threshold: Threshold::Majority,
            empty_disk: EmptyDisk::New,
            boot: 0,
            storage: None,
            lacks_room: None,
            recovery: None,
            status: None,
            committed: LogIndex::ZERO,
            chosen_by: None,
            snapshot_index: LogIndex::ZERO,
            log: Vec::new(),
            queues: QueuesSummary::default(),
            refusal: None,
            paused: false,
            isolated: false,
            cut: Vec::new(),
            links: Vec::new(),
            arriving: Vec::new(),
            changed: Vec::new(),
        }
    }

    fn at(node: ShownNode) -> Node {
        Node {
            power: if node.runs { RunState::On } else { RunState::Off },
            boot: node.boot,
            paused: node.runs && node.status.as_ref().is_some_and(|status| status.paused),
            committed: (node.status.as_ref()).map_or(LogIndex::ZERO, |status| status.last_index.min(node.committed)),
            status: node.status,
            snapshot_index: node.log.from.prev(),
            log: node.log.entries,
            queues: node.queues,
            cut: node.cut,
            links: node.links,
            arriving: node.arriving,
            changed: node.changed,
            empty_disk: node.empty_disk,
            ..Node::new(node.id)
        }
    }

    /// Reports whether it runs or is starting.
    pub fn runs(&self) -> bool {
        matches!(self.power, RunState::On | RunState::Starting)
    }

    /// Reports whether it keeps its log in memory.
    pub fn is_in_memory(&self) -> bool {
        matches!(self.storage, Some(Storage::Memory { .. } | Storage::Process { in_memory: true, .. }))
    }

    /// Reports whether it runs and takes part.
    pub fn is_up(&self) -> bool {
        self.power == RunState::On
    }

    /// Returns its role while it runs.
    pub fn role(&self) -> Option<Role> {
        self.status.as_ref().filter(|_| self.is_up()).map(|status| status.role)
    }

    /// Returns its latest known term.
    pub fn term(&self) -> Term {
        self.status
            .as_ref()
            .map(|status| status.term)
            .or(self.recovery.as_ref().map(|found| found.hard_state.term))
            .unwrap_or_default()
    }

    /// Returns its role as people and screen readers know it.
    pub fn role_name(&self) -> &'static str {
        match (&self.power, self.role()) {
            (RunState::On, Some(Role::Leader)) => "leader",
            _ if self.is_removed() => "removed",
            _ if !self.is_member() => "joining",
            _ if self.non_voter().is_some() => "learner",
            (RunState::On, Some(Role::PreCandidate)) => "pre-candidate",
            (RunState::On, Some(Role::Candidate)) => "candidate",
            (RunState::On | RunState::Starting, _) => "follower",
            (RunState::Off | RunState::Failed(_), _) => "crashed",
        }
    }

    /// Returns its name as screen readers and tests know it, such as `Node 3, leader, term 7`.
    pub fn label(&self) -> String {
        let paused = if self.paused { ", paused" } else { "" };
        format!("{}, {}, {}{paused}", self.id, self.role_name(), self.term())
    }

    /// Returns the entry at `index`, if the log has it.
    pub fn entry(&self, index: LogIndex) -> Option<&Entry<Command>> {
        let position = index.0.checked_sub(self.snapshot_index.0 + 1)?;
        self.log.get(usize::try_from(position).ok()?)
    }

    /// Returns the last index of its log.
    pub fn last_index(&self) -> LogIndex {
        LogIndex(self.snapshot_index.0 + self.log.len() as u64)
    }

    /// Applies a change of the log, and drops the entries that the snapshot replaces now.
    fn change_log(&mut self, patch: Option<LogPatch>, snapshot_index: LogIndex) {
        if let Some(LogPatch { from, entries }) = patch {
            // Without a rule, a node can replace entries that it has known to be committed.
            let differs = |index: &LogIndex| {
                let new = entries.get((index.0 - from.0) as usize);
                self.entry(*index).is_some_and(|old| new != Some(old))
            };
            let replaced = (from.0..=self.committed.0).map(LogIndex).find(differs);
            self.committed = replaced.map_or(self.committed, LogIndex::prev);
            if from <= self.snapshot_index || from > self.last_index().next() {
                // A completely different log, which came with a snapshot.
                self.log.clear();
                self.snapshot_index = from.prev();
            }
            self.log.truncate((from.0 - self.snapshot_index.0 - 1) as usize);
            self.log.extend(entries);
        }
        let gone = snapshot_index.0.saturating_sub(self.snapshot_index.0) as usize;
        self.log.drain(..gone.min(self.log.len()));
        self.snapshot_index = snapshot_index;
    }

    fn record_event(&mut self, at: Instant, reported: &NodeEvent) {
        if let NodeEvent::Raft(event @ (Event::AppendRefused { .. } | Event::Backtracked { .. })) = reported {
            self.refusal = event.refusal().map(|text| (at, text, event.paper()));
        }
    }
}

/// Returns the last flush among these events, if there is one: with its duration if it was too long for the timers, else
/// with `None`.
fn last_flush(events: &[(Instant, NodeEvent)]) -> Option<Option<Duration>> {
    events.iter().rev().find_map(|(_, event)| match event {
        NodeEvent::Raft(Event::WriteOutlastedTimeout { took, .. }) => Some(Some(*took)),
        NodeEvent::Raft(Event::PersistCompleted { .. } | Event::PersistStale { .. }) => Some(None),
        _ => None,
    })
}
