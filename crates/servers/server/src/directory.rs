//! The members that a process knows, with their addresses.
//!
//! The run loop writes the node's status here, and the connections write what peers say in their greetings.

use std::sync::{Mutex, MutexGuard, PoisonError};

use ftqueue::HistoryId;
use node::Node;
use node::history::History;
use node::joining::Addresses;
use node::joining::greeting::{Gate, Occupant, Rejection};
use node::protocol::Status;
use raft_core::{Change, LogIndex, NodeId, Options, Refusal};
use tokio::sync::watch;

use crate::address_book::AddressBook;
use crate::config::Member;
use crate::handshake::{self, Introduction, Objection};
use crate::histories::OwnHistory;
use crate::roster::{Roster, RosterMember};
use crate::unavailable::UnavailableNodes;
use crate::waiting::{Quorum, Reason};

/// The nodes that one node knows.
pub(crate) struct Directory {
    pub(crate) me: Member,
    pub(crate) book: AddressBook,
    /// The peers that the node cannot reach.
    pub(crate) unreachable: UnavailableNodes,
    /// Notified when the members or the leader change.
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
        let has_other_members = before.as_ref().is_none_or(|before| before.configuration != status.configuration);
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
        !has_leader && self.explanation.send_if_modified(|known| std::mem::replace(known, text) != *known)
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
        self.inner().status.as_ref().is_none_or(|status| status.configuration.member(id).is_some())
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
            credentials: Box::new(inner.gate.credentials(&inner.addresses)),
        }
    }

    /// Checks that a peer has the history of this node. If not, the log and `/health` say so.
    pub(crate) fn check_history(&self, peer: NodeId, theirs: &Introduction) -> Result<(), Objection> {
        let inner = self.inner();
        match inner.gate.other_history(&theirs.credentials) {
            Some((ours, theirs)) => self.book.histories.check_peer(peer, ours, theirs).map_err(Objection::Stranger),
            None => Ok(()),
        }
    }

    /// Returns a member at the address that holds.
    pub(crate) fn latest(&self, id: NodeId) -> Option<Member> {
        self.inner().addresses.of(id).latest()
    }

    /// See [`Gate::address_to_ask`].
    pub(crate) fn address_to_ask(&self, peer: &Member, theirs: &Introduction) -> Option<Member> {
        let inner = self.inner();
        inner.gate.address_to_ask(&inner.addresses, peer, &theirs.credentials)
    }

    /// See [`Gate::admit`].
    pub(crate) fn admit(&self, peer: Member, theirs: &Introduction, occupant: Occupant) -> Result<(), Rejection> {
        let inner = &mut *self.inner();
        inner.gate.admit(&mut inner.addresses, peer, &theirs.credentials, occupant)
    }

    /// Checks that a process still counts as the peer.
    pub(crate) fn check_counts(&self, peer: NodeId, process: u64) -> Result<(), handshake::Refusal> {
        let counts = self.inner().gate.counts(peer, process);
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

    /// Returns the members whose new addresses this node must commit, if it leads.
    pub(crate) fn moved(&self) -> Vec<Member> {
        let inner = self.inner();
        let leader = inner.status.as_ref().and_then(|status| status.leader);
        if leader != Some(self.me.id) || !self.book.config.features.change_members {
            return Vec::new();
        }
        inner.addresses.moved()
    }

    /// Returns these options with the priorities of the present members.
    pub(crate) fn options(&self, before: &Options) -> Options {
        let inner = self.inner();
        let mut options = Options { priorities: Vec::new(), ..before.clone() };
        let members = inner.status.as_ref().map(|status| status.configuration.ids().collect());
        for id in members.unwrap_or_else(|| self.book.config.members()) {
            if let Some(node) = inner.addresses.of(id).latest() {
                options.set_priority(id, node.priority);
            }
        }
        options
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
            let problem = unreachable.remove(&id).map(|why| format!("cannot be reached: {why}"));
            let problem = problem.or_else(|| strangers.contains_key(&id).then(|| "is in another history".to_owned()));
            Some(RosterMember {
                id: id.0,
                host: node.host,
                port: node.port,
                priority: node.priority,
                standing: configuration.standing(id).into(),
                goal: configuration.goal(id).into(),
                match_index: progress.map(|progress| progress.match_index).or(own).map(|index| index.0),
                problem,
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
            may_found: matches!(inner.reason, Reason::New(_)),
            needs_all_founders: inner.reason == Reason::New(Quorum::All),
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
        self.inner().addresses.complete(change)
    }

    /// Locks the data. A panic while it is locked leaves it usable.
    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
