//! Replays the inputs of a recorded run into a ledger, so that the oracle can judge the screens of the real page.

use std::collections::{BTreeMap, VecDeque};

use ftqueue::Operation;
use model::Model;
use node::record::Step;
use node::{Epoch, Node, NodeOutbox};
use raft_core::{Duration, Instant, NodeId};
use recorder::{Recording, RunPart, ScenarioCuts};
use story::cluster::Cluster;
use story::journal::{Journal, just_before};
use story::{Claim, Episode, ToldRun, call_name};
use timeline::EventIndex;
use trace::tape::{NodeSegment, Origin, TapeSegment};
use trace::{ClientEvent, RunEvent, RunEventKind};

use super::findings::Findings;
use super::ledger::Ledger;
use super::oracle::{self, Promises};
use super::recorded;
use crate::story::recorded::RecordedTruth;

/// A run, and how far it has been replayed.
pub(crate) struct Replay {
    /// What is still to come, in the order of time.
    inputs: VecDeque<(Instant, NodeId, TapeSegment)>,
    nodes: BTreeMap<NodeId, Node>,
    /// The first instant of each part of the run.
    beginnings: Vec<Instant>,
    epoch: Epoch,
    /// The first and the last instant that the ledger has.
    span: (Instant, Instant),
    ledger: Ledger,
    /// The cuts of a scenario, whose nodes do not know them.
    cuts: Option<ScenarioCuts>,
    promises: Promises,
    truth: RecordedTruth,
    /// The marks of the timeline so far.
    timeline: EventIndex,
    /// Each call: its client, its name, its beginning and its end.
    calls: Vec<(u16, String, Instant, Instant)>,
    /// The end of each call of a scenario, and whether it has succeeded.
    ended: Vec<(Instant, bool)>,
}

impl Replay {
    pub(crate) fn of(recording: &Recording) -> Replay {
        let parts = recording.parts_of_shown_run();
        let mut timeline = EventIndex::new(parts[0].members.clone());
        recording.each_event(Instant::NEVER, &mut |event| timeline.add_event(event));
        let mut calls: Vec<(u16, String, Instant, Instant)> = Vec::new();
        for (at, client, event) in parts.iter().flat_map(|part| &part.calls) {
            match event {
                ClientEvent::Invoked(Operation::Write(ftqueue::Write::CreateQueue { .. })) | ClientEvent::Sent(..) => {}
                ClientEvent::Invoked(operation) => calls.push((*client, call_name(operation), *at, Instant::NEVER)),
                ClientEvent::Returned(_) | ClientEvent::Cancelled | ClientEvent::GaveUp => {
                    let open = calls.iter_mut().filter(|call| call.0 == *client && call.3 == Instant::NEVER);
                    open.for_each(|call| call.3 = *at);
                }
            }
        }
        Replay {
            nodes: BTreeMap::new(),
            beginnings: parts.iter().map(|part| part.from).collect(),
            epoch: Epoch::default(),
            span: Default::default(),
            ledger: Ledger::new(&parts[0].members, false),
            cuts: None,
            promises: Promises::default(),
            truth: RecordedTruth::default(),
            timeline,
            inputs: in_order(parts).into(),
            calls,
            ended: Vec::new(),
        }
    }

    /// Judges all that the page says about the instant that it shows. The instants must be shown in their order.
    pub(crate) fn judge(&mut self, model: &Model, findings: &mut Findings) {
        let at = model.shown_at();
        self.run_until(at, findings);
        findings.place.2 = at;
        let violation = model.panel().verdict.violation.as_ref();
        self.ledger.is_violated |= violation.is_some_and(|first| first.at <= at);
        // A recording lacks the last inputs before a crash if they had no effect, such as a cut. Then the truth is unknown.
        let next_of = |id: &NodeId| self.inputs.iter().find(|input| input.1 == *id);
        if self.nodes.keys().any(|id| matches!(next_of(id), Some((.., TapeSegment::Ended { .. })))) {
            return;
        }
        oracle::judge(model.shown(), at, &self.ledger, &mut self.promises, findings);
        let story = (model.shown_story().episodes(), model.shown_journal());
        self.judge_sentences(model.shown(), at, story, findings);
        self.judge_tickets(model, findings);
    }

    /// Notes that the run is this scenario.
    pub(crate) fn follow_scenario(&mut self, scenario: &sim::Scenario, recording: &Recording) {
        let cuts = self.cuts.insert(ScenarioCuts::new(scenario));
        recording.each_event(Instant::NEVER, &mut |event| {
            cuts.note(scenario, event);
            match &event.what {
                RunEventKind::Returned { result, .. } => self.ended.push((event.at, result.is_ok())),
                RunEventKind::GaveUp { .. } => self.ended.push((event.at, false)),
                _ => {}
            }
        });
    }

    /// Judges a past instant and its sentences in a tab without a model. The instants must be shown in their order.
    pub(crate) fn judge_told(
        &mut self,
        cluster: &Cluster,
        told: &ToldRun,
        verdict: &page_protocol::Verdict,
        findings: &mut Findings,
    ) {
        let at = cluster.moment.as_ref().unwrap().at;
        self.run_until(at, findings);
        self.ledger.look(at, &Vec::from_iter(self.nodes.values()), self.cuts.as_ref(), &[]);
        findings.place.2 = at;
        let count = |is_ok| self.ended.iter().filter(|it| it.0 <= at && it.1 == is_ok).count();
        self.truth.set_ended_calls([true, false].map(count));
        self.ledger.is_violated |= verdict.violation.as_ref().is_some_and(|first| first.at <= at);
        oracle::judge(cluster, at, &self.ledger, &mut self.promises, findings);
        self.judge_sentences(cluster, at, (&told.episodes, &told.journal), findings);
    }

    /// Judges each sentence of the shown instant. `harms` judges those about findings.
    fn judge_sentences(
        &mut self,
        cluster: &Cluster,
        at: Instant,
        (episodes, journal): (&[Episode], &Journal),
        findings: &mut Findings,
    ) {
        for episode in episodes {
            for (position, told) in episode.sentences.iter().enumerate() {
                if told.at == at && !matches!(told.claim, Claim::Found(_) | Claim::Violated { .. }) {
                    let is_true = self.truth.confirms(episode, position, journal, cluster.rules);
                    findings.require(is_true, "sentence", &|| format!("{:?}", told.claim));
                }
            }
        }
    }

    /// Judges the marks of the timeline since the last rollback or recovery, up to the last instant that was judged.
    pub(crate) fn judge_marks(&self, findings: &mut Findings) {
        let (from, end) = self.span;
        recorded::marks(&self.timeline, (from, end), &self.ledger, &|id, at| self.truth.was_down(id, at), findings);
    }

    /// A ticket stands for a call from its click to its answer. The call can still wait for a client or for its queue.
    fn judge_tickets(&self, model: &Model, findings: &mut Findings) {
        let (at, tickets) = (model.shown_at(), model.viewpoint().tickets);
        for ticket in &tickets {
            let named = || self.calls.iter().filter(|call| call.1 == ticket.name);
            let is_true = named().any(|call| call.3 >= at) || named().all(|call| call.2 > at) || ticket.is_in_line;
            findings.require(is_true, "ticket", &|| format!("Answered {ticket:?}"));
        }
        let open = self.calls.iter().filter(|call| call.2 < at && at < call.3);
        // A rollback or a recovery ends the calls before it.
        let open = open.filter(|call| !self.beginnings.iter().any(|from| call.2 < *from && just_before(*from) <= at));
        for (_, name, ..) in open.filter(|_| !model.shows_lesson()) {
            let has_ticket = tickets.iter().any(|ticket| ticket.name == *name);
            findings.require(has_ticket, "ticket", &|| format!("Missing for {name}: {tickets:?}"));
        }
    }

    fn run_until(&mut self, end: Instant, findings: &mut Findings) {
        while let Some(at) = self.inputs.front().map(|input| input.0).filter(|at| *at <= end) {
            let mut events = Vec::new();
            while let Some((_, id, segment)) = self.inputs.pop_front_if(|input| input.0 == at) {
                self.apply(at, id, segment, &mut events);
            }
            let running = Vec::from_iter(self.nodes.values());
            if let Some(node) = running.iter().find(|node| node.epoch() > self.epoch) {
                (self.epoch, self.span.0) = (node.epoch(), at + Duration(1));
                (self.ledger, self.promises) = (Ledger::new(&self.ledger.ids, true), Promises::default());
            }
            self.ledger.look(at, &running, self.cuts.as_ref(), &events);
            (findings.place.2, self.span.1) = (at, at);
            self.promises.check(&self.ledger, findings);
        }
    }

    fn apply(&mut self, at: Instant, id: NodeId, segment: TapeSegment, events: &mut Vec<RunEvent>) {
        let mut out = NodeOutbox::default();
        match segment {
            TapeSegment::Began { origin, .. } => {
                if self.nodes.contains_key(&id) && self.beginnings.contains(&at) {
                    self.truth.add_fork(at);
                }
                let node = match origin {
                    Origin::State(state) => Node::load(&state).unwrap(),
                    Origin::Disk { config, files, durability } => {
                        if durability.forgets() {
                            self.ledger.set_disk(at, id, None);
                        }
                        Node::boot(*config, [&files[0], &files[1]], at, &mut out).unwrap().0
                    }
                };
                self.truth.add_state(at, id, Some(&node));
                self.nodes.insert(id, node);
            }
            TapeSegment::Steps(steps) => {
                let (node, mut reported) = (self.nodes.get_mut(&id).unwrap(), Vec::new());
                for step in steps {
                    match step {
                        Step::Take(at, input) => node.handle_input(at, input, &mut out),
                        Step::Flush => node.flush(&mut out),
                    }
                    self.truth.add_state(at, id, Some(node));
                    // In a branch, a rule can go and come back within one instant.
                    self.ledger.ever_off.extend(node.rules().ablated());
                }
                node.take_events(&mut reported);
                for (_, event) in &reported {
                    self.truth.add_event(at, id, event.clone());
                }
                let event = |(at, event)| RunEvent { at, what: RunEventKind::Reported { node: id, event } };
                events.extend(reported.into_iter().map(event));
            }
            TapeSegment::Ended { .. } => {
                // The ledger must see the last steps before the node is gone.
                self.ledger.look(at, &Vec::from_iter(self.nodes.values()), self.cuts.as_ref(), &std::mem::take(events));
                self.truth.add_state(at, id, None);
                if let Some(node) = self.nodes.remove(&id) {
                    self.ledger.set_disk(at, id, Some(&node.restarted().unwrap()));
                }
            }
            TapeSegment::Down { starts_as, .. } => {
                let node = starts_as.map(|state| Node::load(&state).unwrap());
                if !self.nodes.contains_key(&id) {
                    self.truth.add_state(at, id, None);
                }
                self.ledger.set_disk(at, id, node.as_ref());
            }
        }
    }
}

/// Returns each step of each node with its instant. A flush has the instant of the step before it.
fn in_order(parts: Vec<RunPart>) -> Vec<(Instant, NodeId, TapeSegment)> {
    let mut inputs = Vec::new();
    for part in parts {
        let mut now = part.from;
        for NodeSegment { node, segment, .. } in part.segments {
            match segment {
                TapeSegment::Began { at, .. } | TapeSegment::Ended { at } | TapeSegment::Down { at, .. } => {
                    now = at.max(part.from);
                    inputs.push((now, node, segment));
                }
                TapeSegment::Steps(steps) => inputs.extend(steps.into_iter().map(|step| {
                    now = step.at().unwrap_or(now).max(now);
                    (now, node, TapeSegment::Steps(vec![step]))
                })),
            }
        }
    }
    inputs.sort_by_key(|input| input.0);
    inputs
}
