//! Explains a client call: its attempts, where its time went, and what it waits for.

use std::collections::BTreeMap;

use ftqueue::{Answer, Operation};
use node::Node;
use node::client::{ANSWER_TIMEOUT_MIN, Failure, number_of};
use node::protocol::{NodeEvent, Reply, RequestId};
use raft_core::{Duration, Event, Instant, LogIndex, NodeId, Role};
use timeline::{CallOutcome, ClientOperation};

use super::Chain;
use super::clocks::{SKEW_MAX, distance, earliest};
use super::entries::{appended, committed, has_entry};
use crate::claim::{Claim, Phase};
use crate::past::{Since, Step};
use crate::topic::{Topic, WhichCall};

/// How far a call may be from the instant that names it.
const NEAR: Duration = Duration::from_millis(1_000);
/// The most calls that are examined to find one that is in progress at an instant.
const EXAMINED_MAX: usize = 50_000;
/// For how long before the end of a call its attempts are read, in microseconds.
const READ_US_MAX: u64 = 120_000_000;
/// The most attempts that are listed.
const LISTED_MAX: usize = 6;

/// A request of the client that has reached a running node.
struct Attempt {
    node: NodeId,
    request: RequestId,
    arrived: Instant,
    opens_session: bool,
    /// The entry that the node added for it.
    entry: Option<LogIndex>,
    reply: Option<(Instant, Reply)>,
}

/// Divides the time of a call. Each call of [`Timesheet::spend`] assigns the next piece, so the parts always add up.
struct Timesheet {
    reached: Instant,
    end: Instant,
    parts: BTreeMap<Phase, Duration>,
}

impl Timesheet {
    fn spend(&mut self, until: Instant, phase: Phase) {
        let until = until.clamp(self.reached, self.end);
        if until > self.reached {
            self.parts.entry(phase).or_default().0 += until.since(self.reached).0;
        }
        self.reached = until;
    }
}

impl Chain<'_> {
    pub(super) fn call(&mut self, which: WhichCall, operation: Option<&Operation>, at: Instant) -> Result<(), String> {
        let call = self.choose_call(which, operation, at)?;
        // Only the question about an unanswered call stops at its instant.
        let returned = call.returned.filter(|_| which != WhichCall::Unanswered);
        self.follow_call(call, returned, at);
        Ok(())
    }

    /// Explains the call that has got a result last, or around an instant.
    pub(super) fn ended_call(&mut self, operation: &Operation, result: Result<Answer, Failure>, at: Instant) -> Topic {
        let has_result = |call: &ClientOperation| match result {
            Ok(answer) => call.outcome == CallOutcome::Answered(Ok(answer)),
            Err(Failure::Queue(error)) => call.outcome == CallOutcome::Answered(Err(error)),
            Err(Failure::OutcomeUnknown | Failure::Cancelled | Failure::KeyReused) => {
                matches!(call.outcome, CallOutcome::GivenUp | CallOutcome::Unknown) && call.end(at) >= earliest(at)
            }
        };
        let ended = self.index(at).ended_calls(Instant(0), at + SKEW_MAX).rev();
        let calls = ended.take(EXAMINED_MAX).filter(|call| call.operation == *operation && has_result(call));
        match calls.min_by_key(|call| distance(call.end(at), at)) {
            Some(call) => {
                let returned = Some(call.end(at));
                self.follow_call(call, returned, at);
            }
            // It has ended while it waited in line, so no client knows of it.
            None if result == Err(Failure::Cancelled) => {
                let called = self.submitted(operation, at);
                self.add(at, Claim::GaveUp(operation.clone(), at.since(called)));
                self.add(called, Claim::Called(operation.clone()));
            }
            None => {}
        }
        Topic::Call(WhichCall::Last, Some(operation.clone()))
    }

    /// Explains the last call that has ended by an instant.
    pub(super) fn last_ended_call(&mut self, at: Instant) {
        if let Some(call) = self.index(at).ended_calls(Instant(0), at).next_back() {
            let returned = Some(call.end(at));
            self.follow_call(call, returned, at);
        }
    }

    /// Explains the call that a person has made at an instant. A client can have begun it much later.
    pub(super) fn call_from(&mut self, operation: &Operation, at: Instant) -> Topic {
        let index = &self.recording.run_shown().event_index;
        let later = index.ended_calls(at, Instant::NEVER).take(EXAMINED_MAX);
        let calls =
            later.chain(index.open_calls()).filter(|call| call.operation == *operation && call.invoked >= earliest(at));
        match calls.min_by_key(|call| distance(call.invoked, at)) {
            Some(call) => {
                let returned = call.returned;
                self.follow_call(call, returned, at);
            }
            None => self.call_in_line(operation, at),
        }
        Topic::Call(WhichCall::At(at), Some(operation.clone()))
    }

    /// Explains why a call has no answer at an instant.
    pub(super) fn waiting_call(&mut self, operation: &Operation, at: Instant) -> Topic {
        let on_tape = self.with_same_faults(at).max(at);
        match self.choose_call(WhichCall::Unanswered, Some(operation), at) {
            Ok(call) => self.follow_call(call, None, on_tape),
            Err(_) => self.call_in_line(operation, on_tape),
        }
        Topic::Call(WhichCall::Unanswered, Some(operation.clone()))
    }

    /// Explains a call that no client has begun yet.
    fn call_in_line(&mut self, operation: &Operation, at: Instant) {
        let called = self.submitted(operation, at);
        self.add(at, Claim::Waits(operation.clone(), at.since(called)));
        self.missing_answer(&[], at);
        self.add(called, Claim::Called(operation.clone()));
    }

    /// Returns when the journal last has a call of an operation up to an instant, or else that instant.
    fn submitted(&self, operation: &Operation, at: Instant) -> Instant {
        let journal = self.recording.journal(self.recording.run_shown(), None, at);
        let action = journal.actions(at).rfind(|(_, action)| action.call() == Some(operation));
        action.map_or(at, |(called, _)| called)
    }

    /// Explains a call up to its end, `returned`. Without one, explains what it waits for at an instant.
    fn follow_call(&mut self, call: ClientOperation, returned: Option<Instant>, at: Instant) {
        let end = returned.unwrap_or(at).max(call.invoked);
        let attempts = self.attempts(&call, end);
        let is_answer = |attempt: &Attempt| matches!(attempt.reply, Some((_, Reply::Answered(_))));
        let is_answered = returned.is_some() && call.outcome != CallOutcome::GivenUp;
        let decisive = attempts.iter().rposition(is_answer).filter(|_| is_answered);
        self.reasons.parts = self.divide_time(call.invoked, end, &attempts, decisive);

        let (operation, took) = (call.operation.clone(), end.since(call.invoked));
        let longest = self.reasons.parts.iter().max_by_key(|(_, took)| *took);
        let claim = match returned {
            Some(_) if is_answered => Claim::Took(operation, took, longest.map_or(Phase::Network, |(phase, _)| *phase)),
            Some(_) => Claim::GaveUp(operation, took),
            None => Claim::Waits(operation, took),
        };
        self.add(end, claim);
        if !is_answered {
            self.missing_answer(&attempts, end);
        }
        for attempt in attempts.iter().rev().take(LISTED_MAX) {
            match attempt.reply {
                Some((at, reply)) => self.add(at, Claim::Replied(attempt.node, reply)),
                None => self.add(attempt.arrived, Claim::Received(attempt.node)),
            }
        }
        let reigns = self.index(end).reigns(call.invoked);
        let elected = reigns.filter(|(_, reign)| reign.from > call.invoked && reign.from <= end);
        if let Some((leader, reign)) = elected.max_by_key(|(_, reign)| reign.from) {
            self.victory(leader, reign.term, reign.from);
        }
        self.add(call.invoked, Claim::Called(call.operation));
        // The attempts and the election overlap.
        self.reasons.links[1..].sort_by_key(|link| std::cmp::Reverse(link.at));
    }

    /// Returns where and when the requests for the last call of an operation arrived.
    pub(super) fn arrivals(&self, operation: &Operation, at: Instant) -> Vec<(NodeId, Instant)> {
        let call = self.choose_call(WhichCall::Last, Some(operation), at);
        let attempts = call.iter().flat_map(|call| self.attempts(call, at));
        attempts.map(|attempt| (attempt.node, attempt.arrived)).collect()
    }

    /// Adds the call for which a client's request arrived at an instant.
    pub(super) fn caller(&mut self, client: u16, operation: Option<&Operation>, at: Instant) {
        let is_it = |call: &ClientOperation| call.client == client && operation.is_none_or(|it| *it == call.operation);
        if let Some(call) = self.calls_in_progress(at).filter(is_it).max_by_key(|call| call.invoked) {
            self.add(call.invoked, Claim::Called(call.operation));
        }
    }

    /// Returns the calls that have begun by an instant and not ended before it.
    fn calls_in_progress(&self, at: Instant) -> impl Iterator<Item = ClientOperation> {
        let index = self.index(at);
        let later = index.ended_calls(at, Instant::NEVER).take(EXAMINED_MAX);
        later.chain(index.open_calls()).filter(move |call| call.invoked <= at)
    }

    fn choose_call(
        &self,
        which: WhichCall,
        operation: Option<&Operation>,
        at: Instant,
    ) -> Result<ClientOperation, String> {
        let is_wanted = |call: &ClientOperation| operation.is_none_or(|operation| *operation == call.operation);
        let index = &self.recording.run_shown().event_index;
        let call = match which {
            WhichCall::At(at) => {
                let distance = |call: &ClientOperation| {
                    let ends = [Some(call.invoked), call.returned].into_iter().flatten();
                    ends.map(|end| end.0.abs_diff(at.0)).min().unwrap_or(u64::MAX)
                };
                let index = self.index(at);
                let ended = index.ended_calls(Instant(at.0.saturating_sub(NEAR.0)), Instant::NEVER);
                let calls = ended.take(EXAMINED_MAX).chain(index.open_calls()).filter(is_wanted);
                calls.filter(|call| distance(call) <= NEAR.0).min_by_key(distance)
            }
            WhichCall::Unanswered => {
                let calls = self.calls_in_progress(at).filter(|call| call.returned != Some(at));
                calls.filter(is_wanted).min_by_key(|call| call.invoked)
            }
            WhichCall::Slowest => {
                let calls = index.ended_calls(Instant(0), Instant::NEVER).filter(is_wanted);
                calls.max_by_key(|call| call.end(at).since(call.invoked))
            }
            WhichCall::Last => {
                let ended = index.ended_calls(Instant(0), at).rfind(is_wanted);
                let calls = self.calls_in_progress(at).filter(is_wanted).chain(ended);
                calls.max_by_key(|call| call.invoked)
            }
        };
        call.ok_or_else(|| "The recorded part of this run has no such call.".to_owned())
    }

    /// Returns the attempts of a call up to an instant, in the order of their arrival.
    fn attempts(&self, call: &ClientOperation, end: Instant) -> Vec<Attempt> {
        let from = call.invoked.max(Instant(end.0.saturating_sub(READ_US_MAX)));
        let mut attempts: Vec<Attempt> = Vec::new();
        for node in self.members(end) {
            // The attempt whose request the node is handling.
            let mut handled: Option<usize> = None;
            self.past(node).each_event(from, end, |at, event| match event {
                NodeEvent::Requested { request, operation } => {
                    let is_own = number_of(*request) == call.client && operation.iter().all(|it| *it == call.operation);
                    handled = is_own.then_some(attempts.len());
                    attempts.extend(is_own.then_some(Attempt {
                        node,
                        request: *request,
                        arrived: at,
                        opens_session: operation.is_none(),
                        entry: None,
                        reply: None,
                    }));
                }
                NodeEvent::Raft(Event::Appended { last, .. }) => {
                    let attempt = handled.map(|position| &mut attempts[position]);
                    attempt.into_iter().for_each(|attempt| attempt.entry = Some(*last));
                }
                NodeEvent::Replied { request, reply } => {
                    handled = None;
                    let open = attempts.iter_mut().find(|it| (it.node, it.request, it.reply) == (node, *request, None));
                    open.into_iter().for_each(|attempt| attempt.reply = Some((at, *reply)));
                }
                _ => handled = None,
            });
        }
        attempts.sort_by_key(|attempt| attempt.arrived);
        attempts
    }

    /// Divides the time between two instants. `decisive` is the position of the attempt whose answer the client got.
    fn divide_time(
        &self,
        invoked: Instant,
        end: Instant,
        attempts: &[Attempt],
        decisive: Option<usize>,
    ) -> Vec<(Phase, Duration)> {
        let mut sheet = Timesheet { reached: invoked, end, parts: BTreeMap::new() };
        let counted = &attempts[..decisive.map_or(attempts.len(), |decisive| decisive + 1)];
        let mut between = Phase::Network;
        for (position, attempt) in counted.iter().enumerate() {
            self.wait(&mut sheet, attempt.arrived, between);
            let next = counted.get(position + 1).map_or(end, |next| next.arrived);
            let replied = attempt.reply.map_or(next, |(at, _)| at.min(next));
            match attempt.reply {
                Some((_, Reply::Answered(_))) if Some(position) == decisive => {
                    self.replicate(&mut sheet, attempt, replied)
                }
                _ if attempt.opens_session => self.wait(&mut sheet, replied, Phase::Session),
                _ => self.wait(&mut sheet, replied, Phase::Unanswered),
            }
            between = match attempt.reply {
                Some((_, Reply::SessionOpened(_))) => Phase::Network,
                Some((_, Reply::Answered(_))) | None => Phase::Unanswered,
                Some(_) => Phase::Redirected,
            };
        }
        match decisive {
            Some(_) => sheet.spend(end, Phase::Network),
            None => self.wait(&mut sheet, end, between),
        }
        sheet.parts.into_iter().collect()
    }

    /// Assigns the time up to an instant, except for the time without a leader.
    fn wait(&self, sheet: &mut Timesheet, until: Instant, phase: Phase) {
        // A request that is so late was sent to a node that did not receive it.
        let is_lost = phase == Phase::Network && until.since(sheet.reached) >= ANSWER_TIMEOUT_MIN;
        let phase = if is_lost { Phase::Unanswered } else { phase };
        let mut reigns: Vec<_> = self.index(until).reigns(sheet.reached).map(|(_, reign)| reign).collect();
        reigns.sort_by_key(|reign| reign.from);
        for reign in reigns {
            sheet.spend(reign.from.min(until), Phase::NoLeader);
            sheet.spend(reign.until.unwrap_or(until).min(until), phase);
        }
        sheet.spend(until, Phase::NoLeader);
    }

    /// Assigns the time in which a leader worked on a request, along the way of the copy that completed the majority.
    fn replicate(&self, sheet: &mut Timesheet, attempt: &Attempt, replied: Instant) {
        for (until, phase) in self.way_of_last_copy(attempt, replied).unwrap_or(vec![(replied, Phase::Majority)]) {
            sheet.spend(until, phase);
        }
        sheet.spend(replied, Phase::InLeader);
    }

    fn way_of_last_copy(&self, attempt: &Attempt, replied: Instant) -> Option<Vec<(Instant, Phase)>> {
        let step_of = |since: Option<Since>| -> Option<Box<Step>> {
            match since? {
                Since::Step(step) => Some(step),
                Since::Start(_) | Since::Unrecorded(_) => None,
            }
        };
        let index = attempt.entry?;
        let past = self.past(attempt.node);
        let commit = step_of(past.since(replied, Instant(0), |node| node.view().commit_index >= index))?;
        let (position, _) = committed(&commit, index).filter(|(_, (_, copies))| !copies.is_empty())?;
        let Some(answer) = commit.message(position) else {
            return Some(vec![(commit.at(), Phase::Flush)]);
        };
        let (follower, term) = (answer.flight.message.from, commit.node.view().entry(index)?.term);
        let has_copy = |node: &Node| has_entry(node, index, term);
        let copy = step_of(self.past(follower).since(answer.flight.sent, Instant(0), has_copy))?;
        let append = copy.message(appended(&copy, index)?)?;
        Some(vec![
            (append.flight.sent, Phase::InLeader),
            (copy.at(), Phase::Network),
            (answer.flight.sent, Phase::Flush),
            (commit.at(), Phase::Network),
        ])
    }

    /// Explains what a call without an answer waits for.
    fn missing_answer(&mut self, attempts: &[Attempt], at: Instant) {
        let open = attempts.last().filter(|attempt| attempt.reply.is_none());
        let leads = |node: &Node| node.view().role == Role::Leader;
        match open.and_then(|attempt| Some((attempt.entry, self.node(attempt.node, at).filter(leads)?))) {
            Some((Some(index), leader)) if leader.view().commit_index < index => {
                self.missing_copies(&leader, index, at)
            }
            Some((None, leader)) => {
                self.add(at, Claim::ConfirmsRead(leader.view().id));
                self.unheard_voters(&leader, at);
            }
            _ if self.cluster(at).leader().is_none() => self.no_leader(at),
            _ if attempts.is_empty() => self.add(at, Claim::ReachedNobody),
            _ => self.lasting_faults(at),
        }
    }
}
