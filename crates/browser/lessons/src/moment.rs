//! What a condition looks at: the members at one instant, and what has happened before it.

use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};

use ftqueue::{Answer, Operation, QueueError};
use node::Node;
use node::Replica;
use node::protocol::{NodeEvent, Reply};
use page_protocol::{Earlier, Harm, Receipt, Witnesses};
use raft_core::{
    CommitHold, Configuration, Edits, Event, Features, Instant, LeadershipEvent, LogIndex, MembershipEvent, NodeId,
    Role, Rules, Standing, Term, View, VoteRefusal,
};
use trace::{CallNumber, RunEvent, RunEventKind};

/// The most client calls that are remembered. A load on the live cluster makes thousands in a second.
const CALLS_MAX: usize = 1_024;

/// A run at one instant.
#[derive(Debug)]
pub struct Moment<'a> {
    /// The instant.
    pub at: Instant,
    /// All nodes, by ascending id; also those that were removed from the cluster.
    pub members: Vec<Member<'a>>,
    /// What has happened up to the instant.
    pub past: &'a Past,
}

/// A member at an instant.
#[derive(Clone, Copy, Debug)]
pub struct Member<'a> {
    /// The member.
    pub id: NodeId,
    /// Whether it runs.
    pub runs: bool,
    /// Its node. For a member that is down, the node that would start from its disk; `None` if that is unknown.
    pub node: Option<&'a Node>,
}

impl<'a> Member<'a> {
    pub(crate) fn view(&self) -> Option<View<'a, Replica>> {
        self.node.map(Node::view)
    }

    pub(crate) fn is(&self, role: Role) -> bool {
        self.runs && self.view().is_some_and(|view| view.role == role)
    }

    pub(crate) fn term(&self) -> Term {
        self.view().map_or(Term(0), |view| view.term)
    }

    /// Returns the term and the index of the last entry. Voters compare logs in this order.
    pub(crate) fn log_end(&self) -> (Term, LogIndex) {
        let last = self.view().map_or(LogIndex::ZERO, |view| view.last_index());
        (self.term_at(last).unwrap_or_default(), last)
    }

    /// Returns the term of an entry in the log, or of the last one in the snapshot.
    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        let view = self.view()?;
        let snapshot = view.snapshot.filter(|snapshot| snapshot.last_included_index == index);
        let in_log = view.entry(index).map(|entry| entry.term);
        in_log.or(snapshot.map(|snapshot| snapshot.last_included_term))
    }

    pub(crate) fn is_awake(&self) -> bool {
        self.runs && self.node.is_some_and(|node| !node.is_paused())
    }

    pub(crate) fn is_rejoining(&self) -> bool {
        self.view().is_some_and(|view| view.is_rejoining)
    }

    /// Reports whether the link from this member to another one is whole.
    pub(crate) fn reaches(&self, other: NodeId) -> bool {
        self.node.is_some_and(|node| node.links().all(|(peer, link)| peer != other || !link.cut))
    }
}

impl<'a> Moment<'a> {
    pub(crate) fn member(&self, id: NodeId) -> Option<&Member<'a>> {
        self.members.iter().find(|member| member.id == id)
    }

    /// Returns the configuration of the leader, or else that of the most up-to-date log.
    pub(crate) fn configuration(&self) -> Cow<'a, Configuration> {
        let known = self.members.iter().filter(|one| one.node.is_some());
        let best = self.leader().or_else(|| known.max_by_key(|one| one.log_end()));
        match best.and_then(Member::view) {
            Some(view) => Cow::Borrowed(view.configuration),
            None => {
                let all: Vec<NodeId> = self.members.iter().map(|one| one.id).collect();
                Cow::Owned(Configuration::of_voters(&all))
            }
        }
    }

    /// Returns the nodes that are voters or learners.
    pub(crate) fn in_cluster(&self) -> impl Iterator<Item = &Member<'a>> {
        let configuration = self.configuration();
        self.members.iter().filter(move |one| configuration.standing(one.id) != Standing::Outside)
    }

    /// Reports whether a node was a member and is none now. A new node is outside too, until the leader hears of it.
    pub(crate) fn is_removed(&self, one: &Member) -> bool {
        let is_founder = one.node.is_some_and(|node| node.members().contains(&one.id));
        self.configuration().standing(one.id) == Standing::Outside && (is_founder || one.log_end().1 > LogIndex::ZERO)
    }

    /// Returns the rules that the nodes follow.
    pub(crate) fn rules(&self) -> Rules {
        let node = self.members.iter().find_map(|member| member.node);
        node.map(Node::rules).unwrap_or_default()
    }

    /// Returns the edits that the nodes follow.
    pub(crate) fn edits(&self) -> Edits {
        let mut all = self.members.iter().filter_map(|member| Some(member.node?.core().edits()));
        all.find(|edits| !edits.is_empty()).cloned().unwrap_or_default()
    }

    /// Returns the extensions that the nodes use.
    pub(crate) fn features(&self) -> Features {
        let node = self.furthest().or_else(|| self.members.iter().find_map(|one| one.node));
        node.map_or(Features::NONE, |node| node.options().features)
    }

    /// Returns the size of a majority of the voters; in a joint configuration, of the old ones.
    pub(crate) fn majority(&self) -> usize {
        self.configuration().voters().count() / 2 + 1
    }

    /// Reports whether the nodes that fit are a majority; in a joint configuration, of the old and of the new voters.
    pub(crate) fn is_majority(&self, fits: impl Fn(&Member) -> bool) -> bool {
        self.configuration().is_majority(|id| self.member(id).is_some_and(&fits))
    }

    /// Returns the running leader with the highest term.
    pub(crate) fn leader(&self) -> Option<&Member<'a>> {
        let leaders = self.members.iter().filter(|member| member.is(Role::Leader));
        leaders.max_by_key(|leader| leader.term())
    }

    /// Returns the leader if it can exchange messages with a majority that is in its term.
    pub(crate) fn working_leader(&self) -> Option<&Member<'a>> {
        let leader = self.leader().filter(|leader| leader.is_awake())?;
        let helps = |other: &Member| {
            other.is_awake() && other.term() == leader.term() && other.reaches(leader.id) && leader.reaches(other.id)
        };
        self.is_majority(|other| helps(other) && !other.is_rejoining()).then_some(leader)
    }

    /// Returns all harm that the answers and the queue of the leader show, the most telling first.
    pub(crate) fn harms(&self) -> Vec<Harm> {
        let receipts = self.past.calls.iter().map(|call| Receipt {
            operation: &call.operation,
            sent: call.invoked,
            answer: call.ended.and_then(|(at, result)| Some((at, result?))),
        });
        let witnesses = Witnesses {
            nodes: self.members.iter().filter_map(|it| Some((it.node?, it.runs))).collect(),
            beside: self.past.beside,
        };
        Harm::find(&Vec::from_iter(receipts), &Earlier::default(), &witnesses)
    }

    /// Reports whether the condition “the client is harmed” holds.
    pub(crate) fn harms_client(&self) -> bool {
        self.harms().into_iter().any(Harm::harms_client)
    }

    /// Reports whether the last call has no answer, although the running nodes on its side are a majority and all reach each other.
    ///
    /// A node that reaches only some of the others can stall Raft itself, so a side with such a node does not count.
    pub(crate) fn awaits_connected_majority(&self) -> bool {
        let ids = Vec::from_iter(self.members.iter().map(|one| one.id));
        let is_cut = |from, to| self.member(from).is_some_and(|one| !one.reaches(to));
        let is_whole_majority = |beside: &NodeId| {
            let mut side = trace::side_of(*beside, &ids, &is_cut);
            side.retain(|id| self.member(*id).is_some_and(Member::is_awake));
            side.iter().all(|from| side.iter().all(|to| !is_cut(*from, *to)))
                && self.is_majority(|one| side.contains(&one.id) && !one.is_rejoining())
        };
        let mut places = ids.iter().filter(|id| self.past.beside.is_none_or(|beside| beside == **id));
        self.past.calls.back().is_some_and(|call| call.ended.is_none()) && places.any(is_whole_majority)
    }

    /// Reports whether there is a leader, all members run, and no link is cut.
    pub fn is_healthy(&self) -> bool {
        let is_well = |one: &Member| one.is_awake() && self.in_cluster().all(|other| one.reaches(other.id));
        self.working_leader().is_some() && self.in_cluster().all(is_well)
    }

    /// Returns the running node that has applied most entries.
    pub(crate) fn furthest(&self) -> Option<&'a Node> {
        let running = self.members.iter().filter(|member| member.runs);
        running.filter_map(|member| member.node).max_by_key(|node| node.view().last_applied)
    }
}

/// The events of nodes that conditions can count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Counted {
    Crashed,
    Started,
    DroppedTornWrite,
    StartedElection,
    Elected,
    SteppedDown,
    VotedFor(NodeId),
    RefusedVote,
    RefusedOlderLog,
    RefusedAppend,
    RetriedAppend,
    DroppedEntries,
    Committed,
    HeldOlderEntry,
    TookSnapshot,
    SentSnapshot,
    InstalledSnapshot,
    ReceivedOperation,
    StartedRead,
    ConfirmedRead,
    AnsweredClient,
    AskedForPreVotes,
    RefusedPreVote,
    StretchedTimeouts,
    StartedTransfer,
    GaveUpTransfer,
    RefusedChange,
}

/// A client's operation.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    number: CallNumber,
    pub(crate) operation: Operation,
    pub(crate) invoked: Instant,
    /// When it ended, and its result unless the client gave up.
    pub(crate) ended: Option<(Instant, Option<Result<Answer, QueueError>>)>,
    /// Whether it ended before the last mark.
    pub(crate) is_old: bool,
}

/// A summary of the events of a run. Pass it each event with [`Past::note`]. Most events count only since the last
/// [`Past::mark`].
#[derive(Clone, Debug, Default)]
pub struct Past {
    pub(crate) marked: Instant,
    counts: BTreeMap<(NodeId, Counted), u64>,
    /// The most votes that each candidate had.
    pub(crate) votes: BTreeMap<NodeId, u8>,
    /// For each candidate, the last node that refused to vote for it, and why.
    pub(crate) refusals: BTreeMap<NodeId, (NodeId, VoteRefusal)>,
    pub(crate) calls: VecDeque<Call>,
    /// The first leader of each term.
    leaders: BTreeMap<Term, NodeId>,
    /// The nodes that lead, with their terms.
    leading: BTreeMap<NodeId, Term>,
    /// The last entry that a leader has committed, and the term of that leader. Nodes forget this when they crash.
    pub(crate) committed: (LogIndex, Term),
    pub(crate) had_two_leaders_in_a_term: bool,
    pub(crate) violation: Option<String>,
    /// The node on whose side of a cut the last call was made, if the run is simulated.
    pub(crate) beside: Option<NodeId>,
    /// The first two leaders of one term or different commits at one index, if the run is simulated.
    pub(crate) conflict: Option<Harm>,
}

impl Past {
    /// Starts to count events again.
    pub fn mark(&mut self, at: Instant) {
        self.marked = at;
        self.counts.clear();
        self.votes.clear();
        self.refusals.clear();
        for call in &mut self.calls {
            call.is_old = call.ended.is_some();
        }
    }

    /// Notes the nodes that lead already, if the events begin in the middle of a run.
    pub fn begin_with<'a>(&mut self, running: impl IntoIterator<Item = &'a Node>) {
        for view in running.into_iter().map(Node::view).filter(|view| view.role == Role::Leader) {
            self.note_leader(view.id, view.term);
        }
    }

    /// Adds the next event of the run.
    pub fn note(&mut self, event: &RunEvent) {
        match &event.what {
            RunEventKind::Reported { node, event: reported } => self.note_event(*node, reported),
            RunEventKind::Started { node, recovery, .. } => {
                self.add(*node, Counted::Started);
                if recovery.dropped_bytes > 0 {
                    self.add(*node, Counted::DroppedTornWrite);
                }
            }
            RunEventKind::Crashed { node } => {
                self.leading.remove(node);
                self.add(*node, Counted::Crashed);
            }
            RunEventKind::Invoked { call, operation, .. } => {
                if self.calls.len() == CALLS_MAX {
                    self.calls.pop_front();
                }
                self.calls.push_back(Call {
                    number: *call,
                    operation: operation.clone(),
                    invoked: event.at,
                    ended: None,
                    is_old: false,
                });
            }
            RunEventKind::Returned { call, result, .. } => self.end_call(*call, event.at, Some(*result)),
            RunEventKind::GaveUp { call, .. } => self.end_call(*call, event.at, None),
            RunEventKind::Violated { text } => drop(self.violation.get_or_insert_with(|| text.clone())),
            RunEventKind::Lost { .. }
            | RunEventKind::FaultBegan { .. }
            | RunEventKind::FaultEnded { .. }
            | RunEventKind::Recovered { .. }
            | RunEventKind::State { .. }
            | RunEventKind::Changed { .. } => {}
        }
    }

    /// Adds what a node has reported.
    pub fn note_event(&mut self, node: NodeId, reported: &NodeEvent) {
        match reported {
            NodeEvent::Raft(event) => self.note_decision(node, event),
            NodeEvent::Requested { operation: Some(_), .. } => self.add(node, Counted::ReceivedOperation),
            NodeEvent::Replied { reply: Reply::Answered(_), .. } => self.add(node, Counted::AnsweredClient),
            _ => {}
        }
    }

    pub(crate) fn count(&self, node: NodeId, what: Counted) -> u64 {
        self.counts.get(&(node, what)).copied().unwrap_or(0)
    }

    fn note_decision(&mut self, node: NodeId, event: &Event) {
        let counted = match *event {
            Event::BecameCandidate { .. } => Counted::StartedElection,
            Event::BecameLeader { term, .. } => {
                self.note_leader(node, term);
                Counted::Elected
            }
            Event::BecameFollower { .. } if self.leading.remove(&node).is_some() => Counted::SteppedDown,
            Event::VoteGranted { candidate, .. } => Counted::VotedFor(candidate),
            Event::VoteRefused { candidate, reason, .. } => {
                self.note_refusal(node, candidate, reason);
                Counted::RefusedVote
            }
            Event::VoteCounted { votes, .. } => {
                let most = self.votes.entry(node).or_default();
                *most = votes.max(*most);
                return;
            }
            Event::CommitAdvanced { to, .. } => {
                if let Some(term) = self.leading.get(&node) {
                    self.committed = self.committed.max((to, *term));
                }
                Counted::Committed
            }
            Event::AppendRefused { .. } => Counted::RefusedAppend,
            Event::Backtracked { .. } => Counted::RetriedAppend,
            Event::Truncated { .. } => Counted::DroppedEntries,
            Event::CommitHeld { reason: CommitHold::OlderTerm { .. }, .. } => Counted::HeldOlderEntry,
            Event::SnapshotTaken { .. } => Counted::TookSnapshot,
            Event::SnapshotNeeded { .. } => Counted::SentSnapshot,
            Event::SnapshotInstalled { .. } => Counted::InstalledSnapshot,
            Event::ReadStarted { .. } => Counted::StartedRead,
            Event::ReadConfirmed { .. } => Counted::ConfirmedRead,
            Event::BecamePreCandidate { .. } => Counted::AskedForPreVotes,
            Event::Leadership(LeadershipEvent::PreVoteAnswered { candidate, refusal: Some(reason) }) => {
                self.note_refusal(node, candidate, reason);
                Counted::RefusedPreVote
            }
            Event::Leadership(LeadershipEvent::TimeoutsStretched { cause: Some(_), .. }) => Counted::StretchedTimeouts,
            Event::Leadership(LeadershipEvent::TransferStarted { .. }) => Counted::StartedTransfer,
            Event::Leadership(LeadershipEvent::TransferFailed(_)) => Counted::GaveUpTransfer,
            Event::Membership(MembershipEvent::ChangeRefused(_)) => Counted::RefusedChange,
            _ => return,
        };
        self.add(node, counted);
    }

    fn note_refusal(&mut self, node: NodeId, candidate: NodeId, reason: VoteRefusal) {
        self.refusals.insert(candidate, (node, reason));
        if matches!(reason, VoteRefusal::LogBehind { .. }) {
            self.add(node, Counted::RefusedOlderLog);
        }
    }

    fn note_leader(&mut self, node: NodeId, term: Term) {
        self.leading.insert(node, term);
        self.had_two_leaders_in_a_term |= *self.leaders.entry(term).or_insert(node) != node;
    }

    fn add(&mut self, node: NodeId, what: Counted) {
        *self.counts.entry((node, what)).or_default() += 1;
    }

    fn end_call(&mut self, number: CallNumber, at: Instant, result: Option<Result<Answer, QueueError>>) {
        if let Some(call) = self.calls.iter_mut().rfind(|call| call.number == number) {
            call.ended = Some((at, result));
        }
    }
}
