//! Finds the wrong steps and the harm of a run, for its verdict, its story and its comparisons.

use node::Node;
use node::protocol::NodeEvent;
use page_protocol::{Check, Finding, Harm, Witnesses, restates_rule};
use raft_core::{Event, Instant, LogIndex, NodeId, Rule, Term};
use sim::check::{Guarantee, Violation, WrongStep};
use sim::checked_run::LaterStep;
use trace::{RunEvent, RunEventKind, SimulatedFault, UserAction};

use super::Run;

/// The first failure of each checker.
#[derive(Clone, Default)]
pub(crate) struct Failures {
    pub(crate) violation: Option<Violation>,
    pub(crate) wrong_step: Option<WrongStep>,
    pub(crate) worse_vote: Option<Violation>,
}

impl Failures {
    /// Returns those whose instants fit.
    pub(super) fn filter(self, fits: &dyn Fn(Instant) -> bool) -> Failures {
        Failures {
            violation: self.violation.filter(|it| fits(it.at)),
            wrong_step: self.wrong_step.filter(|it| fits(it.at)),
            worse_vote: self.worse_vote.filter(|it| fits(it.at)),
        }
    }
}

/// An event of a node that matters for harm.
pub(super) enum Decision {
    Start,
    Win(Term),
    Commit(LogIndex, LogIndex),
}

impl Decision {
    pub(super) fn of(event: &RunEvent) -> Option<(Instant, NodeId, Decision)> {
        let (node, decision) = match event.what {
            RunEventKind::Started { node, .. } => (node, Decision::Start),
            RunEventKind::Reported { node, ref event } => match *event {
                NodeEvent::Raft(Event::BecameLeader { term, .. }) => (node, Decision::Win(term)),
                NodeEvent::Raft(Event::CommitAdvanced { from, to, .. }) => (node, Decision::Commit(from, to)),
                _ => return None,
            },
            _ => return None,
        };
        Some((event.at, node, decision))
    }
}

impl Run {
    /// Returns the first failures, also those of a scenario that this run is or continues.
    pub(crate) fn failures(&self) -> Failures {
        let (own, earlier) = (self.checked_run.report(), self.failed_elsewhere.clone());
        Failures {
            violation: earlier.violation.or(own.violations.into_iter().next()),
            wrong_step: earlier.wrong_step.or(own.wrong_step),
            worse_vote: earlier.worse_vote.or(own.worse_vote),
        }
    }

    /// Returns the first failures, unless a lesson hides them.
    pub(crate) fn shown_failures(&self) -> Failures {
        self.failures().filter(&|at| !self.hides(at))
    }

    /// Returns the first harm of each kind, the oldest first.
    pub(crate) fn harms(&self) -> Vec<(Instant, Harm)> {
        let (report, violation) = (self.checked_run.report(), self.failures().violation);
        let mut harms = self.evidence.found().to_vec();
        // Only a branch is sure to know all calls. Elsewhere the checkers must agree that something is wrong.
        let knows_calls = self.branch.is_some() || report.calls_unjudged.is_none();
        let is_suspect = violation.is_some() || self.branch.is_some() && !self.marks().is_empty();
        harms.retain(|(_, harm)| is_suspect && (knows_calls || harm.is_conflict()));
        let is_about_answers =
            |it: &&Violation| matches!(it.guarantee, Guarantee::Linearizable | Guarantee::ItemsAccounted);
        if let Some(found) = violation.iter().chain(&report.violations).find(is_about_answers)
            && harms.iter().all(|(at, harm)| harm.is_conflict() || *at > found.at)
        {
            let position = harms.partition_point(|(at, _)| *at <= found.at);
            harms.insert(position, (found.at, Harm::Unexplained));
        }
        harms.retain(|(at, _)| !self.hides(*at));
        harms
    }

    /// Returns the most telling harm that an instant shows.
    pub fn harm_at(&self, at: Instant) -> Option<Harm> {
        let mut found = self.harms();
        found.retain(|(then, _)| *then <= at);
        found.first()?;
        let mut present = self.shown_harms(at);
        present.retain(|harm| self.branch.is_some() || harm.leader().is_none());
        let lasting = found.iter().map(|(_, harm)| *harm).filter(|harm| harm.leader().is_none());
        present.into_iter().chain(lasting).min_by_key(|harm| harm.is_conflict())
    }

    /// Returns what a story tells of the checks, in the order of the instants.
    pub fn findings(&self) -> Vec<(Instant, Finding)> {
        let failures = self.shown_failures();
        // Lost data is no step of a node.
        let is_excused = self.checked_run.report().cause.is_some();
        let violations = (failures.worse_vote.into_iter()).chain(failures.violation.filter(|_| !is_excused));
        let first = (failures.wrong_step.into_iter().map(LaterStep::Rule)).chain(violations.map(LaterStep::Guarantee));
        let later = self.checked_run.later_steps().iter().filter(|step| !self.hides(step.at()));
        let mut steps = Vec::from_iter(first.chain(later.cloned()).filter_map(wrong_step));
        steps.sort_by_key(|(at, check, _)| (*at, check.node()));
        steps.dedup_by_key(|(at, check, _)| (*at, check.node()));
        let steps = (steps.into_iter()).map(|(at, check, detail)| (at, Finding::WrongStep { check, detail }));
        let mut all = Vec::from_iter(steps.chain(self.harms().into_iter().map(|(at, harm)| (at, Finding::Harm(harm)))));
        all.sort_by_key(|(at, _)| *at);
        all
    }

    /// Notes the decisions of the step that was replayed last, and looks for harm in the queue of the leader.
    pub(super) fn collect_evidence(&mut self, decisions: &mut Vec<(Instant, NodeId, Decision)>) {
        let tape = &self.checked_run.tape;
        for (at, id, decision) in decisions.drain(..) {
            let Some(node) = tape.node(id) else { continue };
            // A recovery begins another history.
            // If `refuse_other_epoch` is off, a node of an earlier epoch takes part in the new history.
            let takes_part = |known: &node::Epoch| !node.rules().has(Rule::RefuseOtherEpoch) && *known > node.epoch();
            let epoch = self.epoch.filter(takes_part).unwrap_or(node.epoch());
            let is_new_history = match self.epoch.replace(epoch) {
                Some(known) => known != epoch,
                None => self.branched_from.is_some() && self.recovered_at() == Some(self.left()),
            };
            if is_new_history {
                self.evidence = Default::default();
            }
            match decision {
                Decision::Start => self.evidence.note_node(at, node),
                Decision::Win(term) => self.evidence.note_win(at, id, term),
                Decision::Commit(from, to) => self.evidence.note_commit(at, node, from, to),
            }
        }
        // The calls of other runs can arrive after the steps that they have caused.
        let (at, running) = (tape.reached(), || tape.members().filter_map(|id| tape.node(id)));
        let is_changed = || running().any(|node| !node.core().is_raft()) || self.is_altered(at);
        if self.branch.is_none() || tape.next_at().is_some_and(|next| next <= at) || !is_changed() {
            return;
        }
        // The rebuilt instant is costly, so it only confirms what the running nodes show.
        let seen = self.evidence.harm_at(at, &self.witnesses(at, running(), &[]));
        if seen.into_iter().any(|harm| self.evidence.is_new(harm)) {
            self.shown_harms(at).into_iter().for_each(|harm| self.evidence.add(at, harm));
        }
    }

    /// Returns all harm that the picture of an instant shows.
    fn shown_harms(&self, at: Instant) -> Vec<Harm> {
        let (running, disks) = self.nodes_at(at);
        self.evidence.harm_at(at, &self.witnesses(at, running.iter(), &disks))
    }

    /// Returns the nodes that run at an instant, and those that would start from the disks of the others.
    fn nodes_at(&self, at: Instant) -> (Vec<Node>, Vec<Node>) {
        let (tape, mut running, mut disks) = (&self.checked_run.tape, Vec::new(), Vec::new());
        for (id, node) in tape.cluster_at(at).nodes {
            match node {
                Some(node) => running.push(node),
                None => disks.extend(tape.disk(id, at).map(|disk| disk.starts_as)),
            }
        }
        (running, disks)
    }

    fn witnesses<'a>(&self, at: Instant, running: impl Iterator<Item = &'a Node>, disks: &'a [Node]) -> Witnesses<'a> {
        let acts = self.branch.iter().flat_map(|branch| &branch.acts);
        let beside = acts.rev().find_map(|(then, act)| match act {
            UserAction::Simulate(SimulatedFault::Call(id, ..) | SimulatedFault::CallInTurn(id, ..)) if *then <= at => {
                Some(*id)
            }
            _ => None,
        });
        let mut nodes =
            Vec::from_iter((running.map(|node| (node, true))).chain(disks.iter().map(|node| (node, false))));
        nodes.sort_by_key(|(node, _)| node.view().id);
        Witnesses { nodes, beside }
    }

    /// Takes over what was known at an instant of the run that this one continues.
    pub(super) fn inherit_evidence(&mut self, before: &Run, at: Instant) {
        self.failed_elsewhere = before.failed_elsewhere.clone().filter(&|then| then <= at);
        self.evidence = before.evidence.until(at);
        self.inherit_edited_steps(before, at);
        let has_calls = before.is_own && before.checked_run.report().calls_unjudged.is_none();
        if before.branch.is_none() && !has_calls {
            self.evidence.forget_calls();
            let (running, disks) = before.nodes_at(at);
            (running.iter().chain(&disks)).for_each(|node| self.evidence.note_node(at, node));
        }
    }
}

/// Returns the instant, the check and the description of a failure, if it is only a wrong step.
fn wrong_step(failure: LaterStep) -> Option<(Instant, Check, String)> {
    match failure {
        LaterStep::Rule(step) => Some((step.at, Check::Rule(step.node, step.rule), step.detail)),
        LaterStep::Guarantee(violation) => {
            let guarantee =
                if violation.is_minority_commit { Guarantee::CommitByMajority } else { violation.guarantee };
            let check = Check::Guarantee(violation.node, guarantee);
            restates_rule(violation.guarantee).then_some((violation.at, check, violation.detail))
        }
    }
}
