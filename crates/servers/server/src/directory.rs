//! The members that a process knows, with their addresses and versions.
//!
//! The run loop writes the node's status here, and the connections write what peers say in their greetings.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};

use ftqueue::{FIRST_QUEUES_MAX, HistoryId};
use node::Node;
use node::history::History;
use node::joining::Addresses;
use node::joining::greeting::{Gate, Occupant, Rejection};
use node::protocol::Status;
use raft_core::{Change, LogIndex, NodeId, Options, Refusal, Standing};
use tokio::sync::watch;

use crate::address_book::AddressBook;
use crate::config::Member;
use crate::handshake::{self, Greeting, Introduction, Objection};
use crate::histories::OwnHistory;
use crate::roster::{Roster, RosterMember};
use crate::unavailable::UnavailableNodes;
use crate::waiting::Reason;

/// The nodes that one node knows.
pub(crate) struct Directory {
    pub(crate) me: Member,
    pub(crate) book: AddressBook,
    /// The peers that the node cannot reach.
    pub(crate) unreachable: UnavailableNodes,
    /// Notified when the members, the leader or the version of a peer change.
    pub(crate) news: watch::Sender<()>,
    /// While the node must not boot or must not serve, the reason.
    pub(crate) waits: watch::Sender<Option<String>>,
    /// While the node needs help to get a leader, the reason and the advice.
    pub(crate) explanation: watch::Sender<Option<String>>,
    inner: Mutex<Inner>,
}

struct Inner {
    /// `None` until the node has booted.
    status: Option<Status>,
    addresses: Addresses,
    gate: Gate,
    /// Why this process does not count as the member.
    displaced: Option<String>,
    is_outdated: bool,
    /// Why the node waits whenever it has no leader.
    reason: Reason,
    /// Whether each peer could read the entry for a new disk when it was last connected.
    knows_disks: BTreeMap<NodeId, bool>,
    /// The peers that knew no extension when they were last connected.
    basic: BTreeSet<NodeId>,
    /// The peers that could not raise the limit of queues when they were last connected.
    with_first_limit: BTreeSet<NodeId>,
    /// Whether each peer could read the name of a history when it was last connected.
    knows_names: BTreeMap<NodeId, bool>,
    /// The settled name of the node's history.
    history: Option<HistoryId>,
    is_removed: bool,
}

impl Directory {
    pub(crate) fn new(me: Member, book: AddressBook, gate: Gate) -> Directory {
        let inner = Inner {
            status: None,
            addresses: Addresses::new(me.clone(), book.config.nodes.clone()),
            gate,
            displaced: None,
            is_outdated: false,
            reason: Reason::NoMajority,
            knows_disks: BTreeMap::new(),
            basic: BTreeSet::new(),
            with_first_limit: BTreeSet::new(),
            knows_names: BTreeMap::new(),
            history: None,
            is_removed: false,
        };
        Directory {
            me,
            book,
            unreachable: UnavailableNodes::default(),
            news: watch::Sender::new(()),
            waits: watch::Sender::new(None),
            explanation: watch::Sender::new(None),
            inner: Mutex::new(inner),
        }
    }

    /// Records the name of the node's history. Call [`Directory::set_status`] after this.
    pub(crate) fn set_history(&self, history: Option<HistoryId>) {
        if std::mem::replace(&mut self.inner().history, history) != history {
            self.news.send_replace(());
        }
    }

    /// Records the status of the node.
    pub(crate) fn set_status(&self, status: Status) {
        let mut inner = self.inner();
        let name = inner.history.map(|id| id.to_string());
        self.book.histories.set_own(if status.last_index > LogIndex::ZERO {
            let epoch = status.term.epoch();
            OwnHistory::Known(History { epoch, name })
        } else {
            OwnHistory::Any
        });
        if status.leader.is_some() {
            inner.displaced = None;
            self.explanation.send_if_modified(|text| text.take().is_some());
        }
        let before = inner.status.take();
        let has_other_members = before
            .as_ref()
            .is_none_or(|before| before.configuration != status.configuration);
        if has_other_members {
            inner.addresses.follow(&status.configuration, status.leader);
        }
        let is_news = has_other_members || before.is_some_and(|before| before.leader != status.leader);
        inner.status = Some(status);
        drop(inner);
        if is_news {
            self.news.send_replace(());
        }
    }

    /// Returns why the node must not boot yet.
    pub(crate) fn why_waiting(&self) -> Option<String> {
        self.waits.borrow().clone()
    }

    /// Records why the node waits whenever it has no leader.
    pub(crate) fn set_reason(&self, reason: Reason) {
        self.inner().reason = reason;
    }

    /// Returns why the node waits whenever it has no leader.
    pub(crate) fn reason(&self) -> Reason {
        self.inner().reason.clone()
    }

    /// Publishes why the node has no leader, unless it has found one meanwhile. Reports whether the text is new.
    pub(crate) fn explain(&self, text: Option<String>) -> bool {
        let inner = self.inner();
        let has_leader = inner.status.as_ref().is_some_and(|status| status.leader.is_some());
        !has_leader
            && self
                .explanation
                .send_if_modified(|known| std::mem::replace(known, text) != *known)
    }

    /// Returns the last text of [`Directory::explain`].
    pub(crate) fn why_no_leader(&self) -> Option<String> {
        self.explanation.borrow().clone()
    }

    /// Returns the last status of the node, if it has booted.
    pub(crate) fn status(&self) -> Option<Status> {
        self.inner().status.clone()
    }

    /// Reports whether the configuration of the node has this member.
    pub(crate) fn is_member(&self, id: NodeId) -> bool {
        self.inner()
            .status
            .as_ref()
            .is_none_or(|status| status.configuration.member(id).is_some())
    }

    /// Reports whether the members have ever changed.
    pub(crate) fn has_changed(&self) -> bool {
        self.inner()
            .status
            .as_ref()
            .is_some_and(|status| status.configuration_index > LogIndex::ZERO)
    }

    /// Records whether the node was removed. Reports whether this is a change.
    pub(crate) fn set_removed(&self, is_removed: bool) -> bool {
        std::mem::replace(&mut self.inner().is_removed, is_removed) != is_removed
    }

    /// Reports whether a leader has confirmed that the node is no member.
    pub(crate) fn is_removed(&self) -> bool {
        self.inner().is_removed
    }

    /// Records the state of the node for greetings. Returns the addresses to store in its folder, if they have changed.
    pub(crate) fn follow(&self, node: &Node) -> Option<Vec<String>> {
        let inner = &mut *self.inner();
        inner.gate.follow(node, &inner.addresses).map(<[String]>::to_vec)
    }

    /// Waits until the node has read or refused its data, if it has any.
    pub(crate) async fn wait_until_read(&self) {
        let mut news = self.news.subscribe();
        while self.book.histories.is_unread() && self.why_waiting().is_none() && news.changed().await.is_ok() {}
    }

    /// Returns what the node says about itself to a peer.
    pub(crate) fn introduction(&self) -> Introduction {
        let inner = self.inner();
        Introduction {
            host: self.me.host.clone(),
            port: self.me.port,
            founders: self.book.config.members(),
            credentials: Some(Box::new(inner.gate.credentials(&inner.addresses))),
        }
    }

    /// Checks that a peer has the history of this node. If not, the log and `/health` say so.
    pub(crate) fn check_history(&self, peer: NodeId, greeting: &Greeting) -> Result<(), Objection> {
        let inner = self.inner();
        match greeting
            .credentials()
            .and_then(|theirs| inner.gate.other_history(theirs))
        {
            Some((ours, theirs)) => self
                .book
                .histories
                .check_peer(peer, ours, theirs)
                .map_err(Objection::Stranger),
            None => Ok(()),
        }
    }

    /// Returns a member at the address that holds.
    pub(crate) fn latest(&self, id: NodeId) -> Option<Member> {
        self.inner().addresses.of(id).latest()
    }

    /// See [`Gate::address_to_ask`].
    pub(crate) fn address_to_ask(&self, peer: &Member, greeting: &Greeting) -> Option<Member> {
        let inner = self.inner();
        inner
            .gate
            .address_to_ask(&inner.addresses, peer, greeting.credentials())
    }

    /// See [`Gate::admit`].
    pub(crate) fn admit(&self, peer: Member, greeting: &Greeting, occupant: Occupant) -> Result<(), Rejection> {
        let inner = &mut *self.inner();
        inner
            .gate
            .admit(&mut inner.addresses, peer, greeting.credentials(), occupant)
    }

    /// Checks that the process with this greeting still counts as the peer.
    pub(crate) fn check_counts(&self, peer: NodeId, greeting: &Greeting) -> Result<(), handshake::Refusal> {
        let counts = self.inner().gate.counts(peer, greeting.process());
        counts.ok_or_else(|| handshake::Refusal(format!("another process is {peer} now")))
    }

    /// Records why a peer does not take this process for the member. That holds until a leader does: the peer may be behind.
    pub(crate) fn set_displaced(&self, why: &str, is_second: bool) {
        let mut inner = self.inner();
        let has_leader = inner.status.as_ref().is_some_and(|status| status.leader.is_some());
        if !has_leader && inner.displaced.replace(why.to_owned()).is_none() {
            tracing::warn!("{why}");
        }
        inner.is_outdated |= is_second && !has_leader;
    }

    /// Reports once that another process has run as this member.
    pub(crate) fn take_outdated(&self) -> bool {
        std::mem::take(&mut self.inner().is_outdated)
    }

    /// Returns why the node takes no part: it must wait, or does not count as the member.
    pub(crate) fn why_apart(&self) -> Option<String> {
        self.why_waiting().or_else(|| self.inner().displaced.clone())
    }

    /// Reports whether all of these members can read the entry for a new disk, as far as their versions are known.
    pub(crate) fn are_disks_understood(&self, mut members: impl Iterator<Item = NodeId>) -> bool {
        let inner = self.inner();
        members.all(|id| inner.knows_disks.get(&id) != Some(&false))
    }

    /// Records the version of a peer.
    pub(crate) fn set_version(&self, peer: NodeId, greeting: &Greeting) {
        if self
            .inner()
            .knows_disks
            .insert(peer, greeting.knows_disks())
            .unwrap_or(true)
            != greeting.knows_disks()
        {
            self.news.send_replace(());
        }
        let knows_names = greeting.knows_names();
        if self.inner().knows_names.insert(peer, knows_names) != Some(knows_names) {
            if !knows_names {
                tracing::info!(
                    "{peer} runs an earlier version: until it is upgraded, it cannot follow a history that has a name"
                );
            }
            self.news.send_replace(());
        }
        if greeting.can_raise_queue_limit() && self.inner().with_first_limit.remove(&peer) {
            self.news.send_replace(());
        } else if !greeting.can_raise_queue_limit() && self.inner().with_first_limit.insert(peer) {
            tracing::info!(
                "{peer} runs an earlier version: until it is upgraded, it cannot follow a cluster with more than {FIRST_QUEUES_MAX} queues"
            );
            self.news.send_replace(());
        }
        if greeting.has_extensions() && self.inner().basic.remove(&peer) {
            tracing::info!("{peer} was upgraded");
        } else if !greeting.has_extensions() && self.inner().basic.insert(peer) {
            tracing::info!("{peer} runs an earlier version: the members cannot change until it is upgraded");
        } else {
            return;
        }
        self.news.send_replace(());
    }

    /// Records the address of the open connection to a peer, or that there is none.
    pub(crate) fn set_reached(&self, peer: NodeId, at: Option<Member>) {
        self.inner().addresses.set_reached(peer, at);
    }

    /// Returns the peers to which a connection is open, each with its address.
    pub(crate) fn reached(&self) -> Vec<Member> {
        self.inner().addresses.reached().cloned().collect()
    }

    /// Returns the addresses at which a node may be, the most likely first.
    pub(crate) fn addresses(&self, id: NodeId) -> Vec<Member> {
        let hints = self.book.addresses(id);
        self.inner().addresses.of(id).candidates(hints)
    }

    /// Returns the members whose new addresses this node must commit: it leads, and all members can read such an entry.
    pub(crate) fn moved(&self) -> Vec<Member> {
        let inner = self.inner();
        let status = inner.status.iter().filter(|status| status.leader == Some(self.me.id));
        let members: Vec<NodeId> = status.flat_map(|status| status.configuration.ids()).collect();
        let has_basic = members.iter().any(|id| inner.basic.contains(id));
        if members.is_empty() || has_basic || !self.book.config.features.change_members {
            return Vec::new();
        }
        inner.addresses.moved()
    }

    /// Returns these options with the priorities and the versions of the present members.
    pub(crate) fn options(&self, before: &Options) -> Options {
        let inner = self.inner();
        let mut options = Options {
            priorities: Vec::new(),
            basic_peers: Vec::new(),
            ..before.clone()
        };
        let members = inner.status.as_ref().map(|status| status.configuration.ids().collect());
        for id in members.unwrap_or_else(|| self.book.config.members()) {
            if let Some(node) = inner.addresses.of(id).latest() {
                options.set_priority(id, node.priority);
            }
            options.basic_peers.extend(inner.basic.get(&id));
        }
        options
    }

    /// Reports whether one of these members cannot raise the limit of queues.
    pub(crate) fn has_first_limit(&self, mut members: impl Iterator<Item = NodeId>) -> bool {
        let inner = self.inner();
        members.any(|id| inner.with_first_limit.contains(&id))
    }

    /// Reports whether all of these members can read the name of a history. Returns `None` if one of them is known not to.
    pub(crate) fn is_name_understood(&self, members: impl Iterator<Item = NodeId>) -> Option<bool> {
        let inner = self.inner();
        let peers = members.filter(|id| *id != self.me.id);
        let known: Vec<Option<bool>> = peers.map(|id| inner.knows_names.get(&id).copied()).collect();
        (!known.contains(&Some(false))).then(|| !known.contains(&None))
    }

    /// Returns the members as the node knows them, if it has booted.
    pub(crate) fn roster(&self) -> Option<Roster> {
        let (mut unreachable, inner) = (self.unreachable.all(), self.inner());
        let (status, strangers) = (inner.status.as_ref()?, self.book.histories.others());
        let configuration = &status.configuration;
        let members = configuration.ids().filter_map(|id| {
            let node = inner.addresses.of(id).latest()?;
            let progress = status.progress.iter().find(|progress| progress.id == id);
            let own = (id == self.me.id).then_some(status.durable_index);
            let is_basic = inner.basic.contains(&id);
            let problem = unreachable.remove(&id).map(|why| format!("cannot be reached: {why}"));
            let problem = problem.or_else(|| strangers.contains_key(&id).then(|| "is in another history".to_owned()));
            Some(RosterMember {
                id: id.0,
                host: node.host,
                port: node.port,
                priority: node.priority,
                standing: configuration.standing(id).into(),
                goal: configuration.goal(id).into(),
                match_index: progress
                    .map(|progress| progress.match_index)
                    .or(own)
                    .map(|index| index.0),
                problem: problem.or_else(|| is_basic.then(|| "runs an earlier version".to_owned())),
            })
        });
        Some(Roster {
            answered_by: self.me.id.0,
            leader: status.leader.map(|leader| leader.0),
            term: status.term.0,
            history: inner.history.map(|id| id.to_string()),
            last_index: status.last_index.0,
            configuration_index: status.configuration_index.0,
            is_changing: configuration.is_changing() || status.commit_index < status.configuration_index,
            is_uncommitted: status.commit_index < status.configuration_index,
            may_found: inner.reason == Reason::New,
            withholds_vote: status.is_rejoining || inner.displaced.is_some(),
            founders: self.book.config.members(),
            highest_id: inner.addresses.highest().0,
            members: members.collect(),
        })
    }

    /// Completes a change that reaches the leader.
    ///
    /// # Errors
    /// See [`Addresses::complete`].
    pub(crate) fn complete(&self, change: &mut Change) -> Result<(), Refusal> {
        let (unreachable, mut inner) = (self.unreachable.all(), self.inner());
        for (id, _) in change.goals.iter().filter(|(_, goal)| *goal == Standing::Outside) {
            // Nobody can upgrade a machine that is gone.
            if unreachable.contains_key(id) && inner.basic.remove(id) {
                self.news.send_replace(());
            }
        }
        inner.addresses.complete(change)
    }

    /// Locks the data. A panic while it is locked leaves it usable.
    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
