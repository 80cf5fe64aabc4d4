//! Sorts the events of a run by time: messages, marks, stretches of role and term, faults, client operations.
//!
//! [`EventIndex::add_event`] adds an event. The memory is limited: at the limit, the oldest events are dropped, and
//! [`EventIndex::kept_from`] moves forward.

mod compact_list;
mod events;
mod lanes;
mod latest;
mod leaders;
mod listings;
mod news;
mod packed;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use netem::Fate;
use node::protocol::{DropReason, MessageAction, MessageId, MessageSummary, NodeEvent};
use raft_core::{Event, Instant, NodeId, Role, Term};
use trace::{CallNumber, RunEvent, RunEventKind};

pub(crate) use compact_list::CompactList;
pub use events::{CallOutcome, ChangeStep, ClientOperation, Fault, Flight, FlightEnd, Mark, MarkKind, Span};
use events::{mark_of, role_of};
use lanes::Lanes;
pub use leaders::Leaderless;
use news::News;

/// The usual memory limit of an index, in bytes.
const RECORD_BYTES_MAX: usize = 96 * 1024 * 1024;

/// How many recent messages are searched when an arrival is reported. Its message was sent not long before.
const LOOK_BACK_MESSAGES: usize = 4_096;
/// The assumed time of a lost message on its way, in microseconds, before any message has arrived.
const FLIGHT_US_DEFAULT: u64 = 10_000;

/// The events of a run, by time.
#[derive(Clone, Debug)]
pub struct EventIndex {
    lanes: Lanes,
    /// Messages with new information, by the time of sending.
    pub(crate) informative: CompactList<Flight>,
    /// Heartbeats and answers without new information.
    pub(crate) routine: CompactList<Flight>,
    /// Rare events, which are always drawn: elections, crashes, boots.
    pub(crate) rare: CompactList<Mark>,
    /// Commits of leaders.
    pub(crate) commits: CompactList<Mark>,
    /// Appends, flushes, and commits of which followers learned.
    pub(crate) fine: CompactList<Mark>,
    /// The stretches of one role and term of each node. The last one of a running node has no end.
    spans: BTreeMap<NodeId, VecDeque<Span>>,
    pub(crate) faults: Vec<Fault>,
    /// Operations that have returned, by the time of their return.
    pub(crate) operations: CompactList<ClientOperation>,
    /// Operations that have not returned.
    pub(crate) waiting: BTreeMap<CallNumber, ClientOperation>,
    pub(crate) violations: Vec<(Instant, String)>,
    first: Option<Instant>,
    last: Instant,
    /// The first instant from which on nothing was dropped.
    kept_from: Instant,
    /// The memory limit, in bytes.
    bytes_max: usize,
    longest_us: u64,
    news: News,
    /// Nodes that have ended, with the time of their end, while events from before it may still arrive.
    ending: BTreeMap<NodeId, Instant>,
}

impl EventIndex {
    /// Creates an empty index.
    pub fn new(members: Vec<NodeId>) -> EventIndex {
        EventIndex {
            lanes: Lanes::new(members),
            informative: CompactList::new(),
            routine: CompactList::new(),
            rare: CompactList::new(),
            commits: CompactList::new(),
            fine: CompactList::new(),
            spans: BTreeMap::new(),
            faults: Vec::new(),
            operations: CompactList::new(),
            waiting: BTreeMap::new(),
            violations: Vec::new(),
            first: None,
            last: Instant(0),
            kept_from: Instant(0),
            bytes_max: RECORD_BYTES_MAX,
            longest_us: 0,
            news: News::default(),
            ending: BTreeMap::new(),
        }
    }

    /// Notes that a node has ended. The event of its end follows when all earlier ones are reported.
    pub fn ends_soon(&mut self, node: NodeId, at: Instant) {
        self.ending.insert(node, at);
    }

    /// Returns all nodes in rising order, members or not.
    pub fn members(&self) -> &[NodeId] {
        &self.lanes.nodes
    }

    /// Adds an event. Events come roughly in the order of time; a late one is inserted where it belongs.
    pub fn add_event(&mut self, event: &RunEvent) {
        let at = event.at;
        self.reach(at);
        match &event.what {
            RunEventKind::Reported { node, event: reported } => self.add_reported(at, *node, reported),
            RunEventKind::Started { node, recovery, role, membership, .. } => {
                self.lanes.set(*node, at, membership.clone());
                let last_index = recovery.last_index;
                self.ending.remove(node);
                self.news.forgets_leader(*node);
                self.add_mark(at, *node, MarkKind::Booted { last_index });
                self.set_role(*node, at, *role, recovery.hard_state.term);
            }
            RunEventKind::Crashed { node } if self.is_outside(*node, at) => self.end_node(at, *node, MarkKind::Stopped),
            RunEventKind::Crashed { node } => self.end_node(at, *node, MarkKind::Crashed),
            RunEventKind::Lost { node } => self.end_node(at, *node, MarkKind::Lost),
            RunEventKind::FaultBegan { fault, text } => {
                self.faults.push(Fault { number: *fault, from: at, until: None, text: text.clone() })
            }
            RunEventKind::FaultEnded { fault } => {
                let lasting = self.faults.iter_mut().rev().find(|known| known.number == *fault);
                if let Some(fault) = lasting.filter(|fault| fault.until.is_none()) {
                    fault.until = Some(at);
                }
            }
            RunEventKind::Invoked { client, call, operation } => {
                let operation = ClientOperation {
                    client: *client,
                    invoked: at,
                    returned: None,
                    operation: operation.clone(),
                    outcome: CallOutcome::Waits,
                };
                self.waiting.insert(*call, operation);
            }
            RunEventKind::Returned { call, result, .. } => {
                self.end_operation(at, *call, CallOutcome::Answered(*result))
            }
            RunEventKind::GaveUp { call, .. } => self.end_operation(at, *call, CallOutcome::GivenUp),
            RunEventKind::Violated { text } => {
                let position = self.violations.partition_point(|(known, _)| *known <= at);
                self.violations.insert(position, (at, text.clone()));
            }
            RunEventKind::Recovered { .. } | RunEventKind::State { .. } | RunEventKind::Changed { .. } => {}
        }
        self.enforce_limit();
    }

    /// Notes that the run has reached `now`.
    pub fn reach(&mut self, now: Instant) {
        self.first.get_or_insert(now);
        self.last = self.last.max(now);
    }

    /// Sets the memory limit, in bytes. The latest events, which are not packed yet, are always kept.
    pub fn limit(&mut self, bytes_max: usize) {
        self.bytes_max = bytes_max;
        self.enforce_limit();
    }

    /// Returns how much memory the index takes, in bytes.
    pub fn bytes(&self) -> usize {
        let spans: usize = self.spans.values().map(VecDeque::len).sum();
        let faults = self.faults.iter().map(|fault| size_of::<Fault>() + fault.text.len());
        let violations = self.violations.iter().map(|(at, text)| size_of_val(at) + text.len());
        self.packable_bytes() + self.lanes.bytes() + spans * size_of::<Span>() + faults.chain(violations).sum::<usize>()
    }

    /// Drops the events before `at`.
    pub fn forget_before(&mut self, at: Instant) {
        self.lanes.forget_before(at);
        self.informative.forget_before(at);
        self.routine.forget_before(at);
        for marks in [&mut self.rare, &mut self.commits, &mut self.fine] {
            marks.forget_before(at);
        }
        for spans in self.spans.values_mut() {
            let gone = spans.partition_point(|span| span.until.is_some_and(|until| until < at));
            spans.drain(..gone);
        }
        self.faults.retain(|fault| fault.until.is_none_or(|until| until >= at));
        self.operations.forget_before(at);
        self.kept_from = self.kept_from.max(at);
        self.first = self.first.map(|first| first.max(at));
    }

    /// Returns the numbers of all faults in the index.
    pub fn faults(&self) -> impl Iterator<Item = usize> {
        self.faults.iter().map(|fault| fault.number)
    }

    /// Returns the numbers of the faults that have not ended.
    pub fn open_faults(&self) -> impl Iterator<Item = usize> {
        let open = self.faults.iter().filter(|fault| fault.until.is_none());
        open.map(|fault| fault.number)
    }

    /// Returns the index of the same run up to `at`. Messages in flight and faults that lasted at `at` have no end there.
    pub fn until(&self, at: Instant) -> EventIndex {
        let mut index = self.clone();
        index.lanes.forget_after(at);
        index.news.forget_after(at);
        // At that instant, it is not known that the receiver will crash.
        let unsure = |flight: &Flight| {
            let is_unsure = flight.ends > at && flight.end == FlightEnd::Down;
            is_unsure.then_some(Flight { end: FlightEnd::Arrives, ..*flight })
        };
        for flights in [&mut index.informative, &mut index.routine] {
            flights.truncate(flights.until(at));
            let on_the_way = flights.before(Instant(at.0.saturating_sub(self.longest_us)));
            flights.change(on_the_way..flights.len(), unsure);
        }
        for marks in [&mut index.rare, &mut index.commits, &mut index.fine] {
            marks.truncate(marks.until(at));
        }
        for spans in index.spans.values_mut() {
            let kept = spans.partition_point(|span| span.from <= at);
            spans.truncate(kept);
            if let Some(last) = spans.back_mut() {
                last.until = last.until.filter(|until| *until <= at);
            }
        }
        index.faults.retain(|fault| fault.from <= at);
        for fault in &mut index.faults {
            fault.until = fault.until.filter(|until| *until <= at);
        }
        let answered = index.operations.until(at);
        let later = index.operations.from(answered);
        let begun: Vec<ClientOperation> = later.filter(|operation| operation.invoked <= at).collect();
        index.operations.truncate(answered);
        index.waiting.retain(|_, operation| operation.invoked <= at);
        for (operation, number) in begun.into_iter().zip(0..) {
            // The calls get numbers that no other call has, because their answers do not belong to this run.
            let unanswered = ClientOperation { returned: None, outcome: CallOutcome::Unknown, ..operation };
            index.waiting.insert(CallNumber(u64::MAX - number), unanswered);
        }
        index.violations.retain(|(broken, _)| *broken <= at);
        index.last = at;
        index
    }

    /// Lets the latest unanswered call of a client wait for its answer under this number, because the run continues that call.
    pub fn continue_call(&mut self, client: u16, call: CallNumber) {
        let of_client = self.waiting.iter().filter(|(_, operation)| operation.client == client);
        let latest = of_client.max_by_key(|(_, operation)| operation.invoked).map(|(number, _)| *number);
        if let Some(mut operation) = latest.and_then(|number| self.waiting.remove(&number)) {
            operation.outcome = CallOutcome::Waits;
            self.waiting.insert(call, operation);
        }
    }

    /// Returns the first instant of which the index has anything.
    pub fn first(&self) -> Instant {
        self.first.unwrap_or_default()
    }

    /// Returns the last instant that the run has reached.
    pub fn last(&self) -> Instant {
        self.last
    }

    /// Returns the first instant from which on nothing was dropped.
    pub fn kept_from(&self) -> Instant {
        self.kept_from
    }

    /// Returns the number of events.
    pub fn len(&self) -> usize {
        self.informative.len() + self.routine.len() + self.rare.len() + self.commits.len() + self.fine.len()
    }

    /// Reports whether the index has no event.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the clients of the latest operations.
    pub fn clients(&self) -> BTreeSet<u16> {
        const LOOKED_AT_MAX: usize = 500;
        let recent = self.operations.iter().rev().take(LOOKED_AT_MAX);
        recent.chain(self.waiting.values().cloned()).map(|operation| operation.client).collect()
    }

    /// Returns the stretches of a node that overlap the time between two instants.
    pub fn spans(&self, node: NodeId, from: Instant, until: Instant) -> impl Iterator<Item = Span> {
        let spans = self.spans.get(&node).into_iter();
        let ending = self.ending.get(&node).copied();
        let inside = spans.flat_map(move |spans| {
            let first = spans.partition_point(|span| span.until.is_some_and(|end| end < from));
            spans.range(first..).take_while(move |span| span.from <= until)
        });
        inside.map(move |span| Span { until: span.until.or(ending.map(|end| end.max(span.from))), ..*span })
    }

    /// Returns the last client operations that were called up to an instant, oldest first.
    pub fn last_operations(&self, at: Instant, count: usize) -> Vec<ClientOperation> {
        /// The most operations that are examined. They are ordered by their answers, not by their calls.
        const EXAMINED_MAX: usize = 64;
        let returned = self.operations.from(self.operations.until(at).saturating_sub(count));
        let near = returned.take(EXAMINED_MAX).chain(self.waiting.values().cloned());
        let mut called: Vec<ClientOperation> = near.filter(|operation| operation.invoked <= at).collect();
        called.sort_by_key(|operation| operation.invoked);
        called.split_off(called.len().saturating_sub(count))
    }

    /// Reports whether nothing but heartbeats and their answers has happened since an instant.
    pub fn is_quiet_since(&self, at: Instant) -> bool {
        self.informative.before(at) == self.informative.len()
            && self.operations.before(at) == self.operations.len()
            && [&self.rare, &self.commits, &self.fine].iter().all(|marks| marks.before(at) == marks.len())
    }

    /// Returns the messages that are in flight at an instant and will arrive.
    pub fn on_the_way(&self, at: Instant) -> impl Iterator<Item = Flight> {
        let lists = [&self.informative, &self.routine].into_iter();
        let near = lists.flat_map(move |list| list.range(self.window(list, at, at)));
        near.filter(move |flight| flight.end == FlightEnd::Arrives && flight.sent <= at && flight.ends > at)
    }

    /// Reports whether the node runs at an instant.
    pub fn is_up(&self, node: NodeId, at: Instant) -> bool {
        self.span_at(node, at).is_some()
    }

    /// Returns the node's role and term at an instant; `None` if it does not run.
    pub fn span_at(&self, node: NodeId, at: Instant) -> Option<Span> {
        self.spans(node, at, at).find(|span| span.from <= at && span.until.is_none_or(|until| until > at))
    }

    /// Returns when the node that wins an election at this instant began to ask for its pre-votes or votes.
    pub fn campaign_start(&self, node: NodeId, won: Instant) -> Instant {
        [Role::Candidate, Role::PreCandidate].into_iter().fold(won, |from, role| {
            let before = self.span_at(node, Instant(from.0.saturating_sub(1)));
            before.filter(|span| span.role == role).map_or(from, |span| span.from)
        })
    }

    /// Returns the leader at an instant, with its term. If there are two leaders, it is the one of the higher term.
    pub fn leader(&self, at: Instant) -> Option<(Term, NodeId)> {
        let led = self.members().iter().flat_map(|&node| {
            let leads = |span: &Span| span.role == Role::Leader && span.until.is_none_or(|until| until > at);
            self.spans(node, at, at).filter(leads).map(move |span| (span.term, node))
        });
        led.max()
    }

    /// Returns the range of `flights` between two instants. It begins with those that may still be in flight at `from`.
    pub(crate) fn window(
        &self,
        flights: &CompactList<Flight>,
        from: Instant,
        until: Instant,
    ) -> std::ops::Range<usize> {
        let earliest = from.0.saturating_sub(self.longest_us);
        flights.before(Instant(earliest))..flights.until(until)
    }

    /// Returns the message with this name that was sent at `sent`.
    pub fn flight(&self, id: MessageId, sent: Instant) -> Option<Flight> {
        [&self.informative, &self.routine].into_iter().find_map(|flights| {
            let mut then = flights.range(flights.before(sent)..flights.until(sent));
            then.find(|flight| flight.id == id)
        })
    }

    fn add_reported(&mut self, at: Instant, node: NodeId, reported: &NodeEvent) {
        match reported {
            NodeEvent::Sent { message, to, summary, fate } => self.add_message(at, *message, *to, *summary, *fate),
            NodeEvent::Received { message } => self.end_message(*message, at, FlightEnd::Arrives),
            NodeEvent::Dropped { message: Some(message), why, .. } => {
                let end = match why {
                    DropReason::Cut => FlightEnd::Cut,
                    _ => FlightEnd::Lost,
                };
                self.end_message(*message, at, end);
            }
            NodeEvent::Altered { message, action } => match action {
                MessageAction::Hold => self.end_message(*message, at, FlightEnd::Held),
                MessageAction::Release | MessageAction::Deliver => self.end_message(*message, at, FlightEnd::Arrives),
                MessageAction::Drop | MessageAction::Duplicate => {}
            },
            NodeEvent::Synced { bytes, .. } => self.add_mark(at, node, MarkKind::Synced { bytes: *bytes }),
            NodeEvent::Raft(event) => {
                let leads = self.spans.get(&node).and_then(VecDeque::back);
                let leads = leads.is_some_and(|span| span.until.is_none() && span.role == Role::Leader);
                if let Some(kind) = mark_of(event, leads) {
                    self.add_mark(at, node, kind);
                }
                if let Some((role, term)) = role_of(event) {
                    if role != Role::Follower {
                        self.news.forgets_leader(node);
                    }
                    self.set_role(node, at, role, term);
                } else if let Event::Membership(_) = event {
                    self.follow_membership(node, at, event);
                }
            }
            _ => {}
        }
    }

    fn add_message(&mut self, sent: Instant, id: MessageId, to: NodeId, summary: MessageSummary, fate: Fate) {
        let usual_us = self.informative.last().map_or(FLIGHT_US_DEFAULT, |last| last.ends.since(last.sent).0);
        let nominal = Instant(sent.0.saturating_add(usual_us));
        let (ends, again, end) = match fate {
            Fate::Arrives { at_us, again_at_us } => {
                let end = if self.runs(to) { FlightEnd::Arrives } else { FlightEnd::Down };
                (Instant(at_us), again_at_us.map(Instant), end)
            }
            Fate::Lost => (nominal, None, FlightEnd::Lost),
            Fate::Cut => (nominal, None, FlightEnd::Cut),
        };
        let flight = Flight { id, to, sent, ends, again, end, summary };
        self.longest_us = self.longest_us.max(again.unwrap_or(ends).since(sent).0);
        let list = if self.news.is_routine(&flight) { &mut self.routine } else { &mut self.informative };
        list.insert(flight);
    }

    fn runs(&self, node: NodeId) -> bool {
        let last = self.spans.get(&node).and_then(VecDeque::back);
        last.is_some_and(|span| span.until.is_none())
    }

    fn end_message(&mut self, id: MessageId, at: Instant, end: FlightEnd) {
        for list in [&mut self.informative, &mut self.routine] {
            if let Some(flight) = list.recent_mut().find(|flight| flight.id == id) {
                // The link has reported the time of arrival already. A duplicate, or a paused receiver, takes the message later.
                // A person can deliver it earlier.
                if flight.end != end || at < flight.ends {
                    flight.end = end;
                    flight.ends = at.max(flight.sent);
                    self.longest_us = self.longest_us.max(flight.ends.since(flight.sent).0);
                }
                return;
            }
        }
    }

    fn add_mark(&mut self, at: Instant, node: NodeId, kind: MarkKind) {
        let list = match kind {
            MarkKind::Committed { .. } => &mut self.commits,
            MarkKind::Learned { .. } | MarkKind::Appended { .. } | MarkKind::Synced { .. } => &mut self.fine,
            _ => &mut self.rare,
        };
        list.insert(Mark { at, node, kind });
    }

    fn set_role(&mut self, node: NodeId, at: Instant, role: Role, term: Term) {
        let non_voter = self.lanes.membership(node, Instant::NEVER).and_then(|known| known.non_voter(role));
        let spans = self.spans.entry(node).or_default();
        match spans.back_mut() {
            Some(last) if last.until.is_none() && (last.role, last.term, last.non_voter) == (role, term, non_voter) => {
                return;
            }
            Some(last) if last.until.is_none() => last.until = Some(at.max(last.from)),
            _ => {}
        }
        spans.push_back(Span { from: at, until: None, role, term, non_voter });
    }

    fn end_node(&mut self, at: Instant, node: NodeId, kind: MarkKind) {
        self.add_mark(at, node, kind);
        if let Some(last) = self.spans.get_mut(&node).and_then(VecDeque::back_mut)
            && last.until.is_none()
        {
            last.until = Some(at.max(last.from));
        }
        let unheard = |flight: &&mut Flight| flight.to == node && flight.ends > at && flight.end == FlightEnd::Arrives;
        for list in [&mut self.informative, &mut self.routine] {
            let unheard = list.recent_mut().filter(unheard);
            unheard.for_each(|flight| flight.end = FlightEnd::Down);
        }
    }

    fn end_operation(&mut self, at: Instant, call: CallNumber, outcome: CallOutcome) {
        if let Some(operation) = self.waiting.remove(&call) {
            self.operations.insert(ClientOperation { returned: Some(at), outcome, ..operation });
        }
    }

    /// Returns the memory of the events that can be packed, in bytes.
    fn packable_bytes(&self) -> usize {
        let marks = self.rare.bytes() + self.commits.bytes() + self.fine.bytes();
        self.informative.bytes() + self.routine.bytes() + marks + self.operations.bytes()
    }

    /// Drops the oldest events if the index exceeds its memory limit.
    fn enforce_limit(&mut self) {
        /// The share of the time that is dropped at once.
        const PART: u64 = 16;
        if self.packable_bytes() <= self.bytes_max {
            return;
        }
        let kept = self.last.since(self.first()).0;
        self.forget_before(Instant(self.first().0 + (kept / PART).max(1)));
    }
}
