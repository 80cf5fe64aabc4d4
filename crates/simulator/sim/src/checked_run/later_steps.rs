//! Finds the wrong steps that follow the first one, in a run with a rule off.
//!
//! A checker ends at its first failure, because its picture of the nodes is no longer right. So a new one begins after each failure, and
//! takes the present states as correct. For example, a leader that commits three entries without a majority takes three wrong steps.

use std::collections::{BTreeMap, BTreeSet};

use node::Node;
use node::protocol::NodeEvent;
use raft_core::{Duration, Instant, NodeId, Rule, Rules};
use trace::tape::{Durability, Tape, Turn, TurnKind};

use crate::check::{Checker, Guarantee, StepChecker, Violation, WrongStep};

/// The most steps that a run keeps, and the most of one kind on one node. A load repeats a step many times a second.
const STEPS_MAX: usize = 64;
const REPEATS_MAX: usize = 8;
/// The pause after a failure that was not kept. A new checker reads all logs.
const PAUSE: Duration = Duration::from_millis(50);

/// A wrong step after the first one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LaterStep {
    /// It breaks a rule.
    Rule(WrongStep),
    /// It violates a guarantee that is about a single step of a node.
    Guarantee(Violation),
}

impl LaterStep {
    /// Returns its instant.
    pub fn at(&self) -> Instant {
        match self {
            LaterStep::Rule(step) => step.at,
            LaterStep::Guarantee(violation) => violation.at,
        }
    }

    fn kind(&self) -> (Option<NodeId>, Result<Rule, Guarantee>) {
        match self {
            LaterStep::Rule(step) => (Some(step.node), Ok(step.rule)),
            LaterStep::Guarantee(violation) => (violation.node, Err(violation.guarantee)),
        }
    }

    /// Reports whether one step has caused it. Any other violation may only be what an earlier step has left behind.
    fn is_single_step(&self) -> bool {
        use Guarantee::{AcknowledgedIsDurable, LeaderAppendOnly, NoVoteForAWorseLog, OneVoteATerm};
        match self {
            LaterStep::Rule(_) => true,
            LaterStep::Guarantee(violation) => {
                violation.is_minority_commit
                    || [AcknowledgedIsDurable, LeaderAppendOnly, NoVoteForAWorseLog, OneVoteATerm]
                        .contains(&violation.guarantee)
            }
        }
    }
}

/// Watches a run after its first failure. Pass each replayed turn to [`LaterSteps::follow`].
#[derive(Debug, Default)]
pub(super) struct LaterSteps {
    pub(super) found: Vec<LaterStep>,
    watch: Option<Box<Watch>>,
    /// The nodes that have taken an input and have not flushed yet. A checker can begin only while there is none.
    unflushed: BTreeSet<NodeId>,
    paused_until: Instant,
}

#[derive(Debug)]
struct Watch {
    checker: Checker,
    step_checker: StepChecker,
    /// What each node has reported since its last flush.
    events: BTreeMap<NodeId, Vec<(Instant, NodeEvent)>>,
}

impl LaterSteps {
    /// Takes over the steps of `before` up to an instant.
    pub(super) fn inherit(&mut self, before: &LaterSteps, until: Instant) {
        self.found = before.found.iter().filter(|step| step.at() <= until).cloned().collect();
    }

    /// Checks a turn with the events that its node has reported. Call [`LaterSteps::begin`] afterwards.
    pub(super) fn follow(&mut self, tape: &Tape, turn: &Turn, events: &[(Instant, NodeEvent)], is_judged: bool) {
        // What a node has forgotten with its disk is no step of it.
        let has_lost_disk = matches!(turn.what, TurnKind::Began { is_wiped, durability, .. } if is_wiped || durability != Durability::Kept);
        if has_lost_disk || !is_judged {
            self.watch = None;
        }
        match turn.what {
            TurnKind::Synced(_) | TurnKind::Stepped { flushed: false, .. } => self.unflushed.insert(turn.node),
            TurnKind::Began { .. } | TurnKind::Stepped { flushed: true, .. } | TurnKind::Ended => {
                self.unflushed.remove(&turn.node)
            }
        };
        let Some(Err(step)) = self.watch.as_mut().map(|watch| watch.check(tape, turn, events)) else {
            return;
        };
        self.watch = None;
        let repeats = self.found.iter().filter(|earlier| earlier.kind() == step.kind());
        if step.is_single_step() && repeats.count() < REPEATS_MAX {
            self.found.push(*step);
        } else {
            self.paused_until = turn.at + PAUSE;
        }
    }

    /// Begins a new checker, if none works and a rule is off.
    pub(super) fn begin(&mut self, tape: &Tape) {
        let at = tape.reached();
        let is_due = self.watch.is_none() && self.unflushed.is_empty() && at >= self.paused_until;
        let lacks_rule = |id| tape.node(id).is_some_and(|node| node.rules() != Rules::default());
        if is_due && self.found.len() < STEPS_MAX && tape.members().any(lacks_rule) {
            self.watch = Watch::of(tape).map(Box::new);
            if self.watch.is_none() {
                self.paused_until = at + PAUSE;
            }
        }
    }
}

impl Watch {
    /// Returns `None` if the logs contradict each other, or if a disk is unknown.
    fn of(tape: &Tape) -> Option<Watch> {
        let at = tape.reached();
        let down = tape.members().filter(|id| tape.node(*id).is_none());
        let down: Vec<Node> = down.map(|id| Some(tape.disk(id, at)?.into_promised())).collect::<Option<_>>()?;
        let nodes = Vec::from_iter(tape.members().filter_map(|id| tape.node(id)).chain(&down));
        let mut checker = Checker::new(tape.members().last()?.0);
        checker.found(at, &nodes).ok()?;
        let mut step_checker = StepChecker::default();
        nodes.iter().for_each(|node| step_checker.started(at, &checker, node));
        Some(Watch { checker, step_checker, events: BTreeMap::new() })
    }

    fn check(&mut self, tape: &Tape, turn: &Turn, events: &[(Instant, NodeEvent)]) -> Result<(), Box<LaterStep>> {
        let violated = |violation| Box::new(LaterStep::Guarantee(violation));
        let unchecked = self.events.entry(turn.node).or_default();
        match (&turn.what, tape.node(turn.node)) {
            (TurnKind::Ended, _) | (_, None) => unchecked.clear(),
            (TurnKind::Began { .. }, Some(node)) => {
                self.checker.booted(turn.at, node).map_err(violated)?;
                self.step_checker.started(turn.at, &self.checker, node);
            }
            (&TurnKind::Synced(write), _) => {
                self.checker.flushed(turn.at, turn.node, write).map_err(violated)?;
                unchecked.extend_from_slice(events);
            }
            (TurnKind::Stepped { flushed: false, .. }, _) => unchecked.extend_from_slice(events),
            (&TurnKind::Stepped { flushed: true, wrote }, Some(node)) => {
                let (view, mut all) = (node.view(), std::mem::take(unchecked));
                all.extend_from_slice(events);
                let at = node.now().min(turn.at);
                self.checker.check_step(at, &view, &all, wrote).map_err(violated)?;
                self.checker.take_commands().for_each(drop);
                self.step_checker.stepped(at, &self.checker, (node, &view), &all);
            }
        }
        match (self.step_checker.worse_vote.take(), self.step_checker.first.take()) {
            (Some(vote), _) => Err(violated(vote)),
            (None, Some(step)) => Err(Box::new(LaterStep::Rule(step))),
            (None, None) => Ok(()),
        }
    }
}
