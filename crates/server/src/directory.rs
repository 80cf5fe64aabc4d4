//! The members that a process knows, with their addresses and versions.
//!
//! The run loop writes the node's status here, and the connections write what peers say in their greetings.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};

use cluster::history::History;
use cluster::joining::Addresses;
use cluster::protocol::Status;
use ftqueue::{FIRST_QUEUES_MAX, HistoryId};
use raft_core::{Change, LogIndex, NodeId, Options, Refusal, Standing};
use tokio::sync::watch;

use crate::address_book::AddressBook;
use crate::config::Member;
use crate::handshake::{self, Greeting, Introduction};
use crate::histories::OwnHistory;
use crate::roster::{Roster, RosterMember, numbers};
use crate::unavailable::UnavailableNodes;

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
    inner: Mutex<Inner>,
}

struct Inner {
    /// `None` until the node has booted.
    status: Option<Status>,
    addresses: Addresses,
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
    pub(crate) fn new(me: Member, book: AddressBook) -> Directory {
        let inner = Inner {
            status: None,
            addresses: Addresses::new(me.clone(), book.config.nodes.clone()),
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
        let name = self.inner().history.map(|id| id.to_string());
        self.book.histories.set_own(if status.last_index > LogIndex::ZERO {
            let epoch = status.term.epoch();
            OwnHistory::Known(History { epoch, name })
        } else {
            OwnHistory::Any
        });
        let mut inner = self.inner();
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

    /// Returns what the node says about itself to a peer.
    pub(crate) fn introduction(&self) -> Introduction {
        Introduction {
            host: self.me.host.clone(),
            port: self.me.port,
            founders: self.book.config.members(),
        }
    }

    /// Records the greeting of a peer that has connected.
    ///
    /// # Errors
    /// The peer does not belong to the same founders, so its log can be of another history.
    pub(crate) fn admit(&self, peer: NodeId, greeting: &Greeting) -> Result<(), handshake::Refusal> {
        let (me, founders) = (self.me.id, self.book.config.members());
        let stranger = || handshake::Refusal(format!("{peer} is not a peer of {me}"));
        match greeting.peer.clone() {
            _ if peer == me => return Err(stranger()),
            None if !founders.contains(&peer) => return Err(stranger()),
            None => {}
            Some(other) if other.founders != founders => {
                return Err(handshake::Refusal(format!(
                    "the cluster.toml of {peer} lists the nodes {}, and that of {me} lists {}. It must list the founders on every machine",
                    numbers(other.founders),
                    numbers(founders)
                )));
            }
            Some(other) => {
                let node = Member::at(peer, other.host, other.port);
                node.check().map_err(|_| stranger())?;
                self.inner().addresses.introduce(node);
            }
        }
        self.book.histories.forget(peer);
        self.set_version(peer, greeting);
        Ok(())
    }

    /// Records the version of a peer.
    pub(crate) fn set_version(&self, peer: NodeId, greeting: &Greeting) {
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
