//! Plays the steps of a search of all states with the actions of a person, so that they are an ordinary branch.
//!
//! The timers are so long that none ends by itself. Each message is dropped as soon as it is sent, unless a later step receives it: then it
//! is held until that step. After the goal, the cluster gets its timers back and runs freely.

use std::collections::{BTreeMap, BTreeSet};

use explore::{Cause, PathStep};
use netem::LinkSettings;
use node::Node;
use node::protocol::{MessageAction, MessageId};
use page_protocol::FutureLine;
use raft_core::{Duration, Instant, NodeId, Timing};
use sim::{QueueCall, SLOW_TIMING};
use trace::{SimulatedFault, UserAction};

use super::change::Change;
use super::story;
use super::trial::Trial;

/// The longest time of a play. No timer of [`SLOW_TIMING`] ends in it.
pub(super) const LASTS_MAX: Duration = Duration::from_millis(30_000);
/// The time between two steps, unless a write takes longer.
const STEP: Duration = Duration::from_millis(20);
/// The timers during a late step. The step before it is longer ago than all of them, even if a node stretches them.
const SHORT_TIMING: Timing =
    Timing { heartbeat: Duration(500), election_min: Duration(1_000), election_max: Duration(1_900) };
/// The delay of a link that had none, in microseconds. Without one, a message arrives before an action can hold it.
const DELAY_US: u64 = 1_000;

/// Brings a new trial into a state in which nothing happens by itself. Nodes that are down start again, except those in `left_down`.
pub(super) fn bring_to_rest(trial: &mut Trial, left_down: &[NodeId]) {
    let mut player = Player::new(trial, &[]);
    player.sort_messages(None);
    let start = &player.trial.ground.start;
    let mut actions = vec![UserAction::SetTiming(SLOW_TIMING)];
    let work = start.fork.from.in_progress.as_ref();
    if work.is_some_and(|work| !work.calls.is_empty() || !work.queued.is_empty()) {
        actions.push(UserAction::Simulate(SimulatedFault::GiveUp));
    }
    let slow_disks = start.fork.from.faults.iter().filter_map(|fault| match fault {
        SimulatedFault::SlowDisk(id, Some(_)) => Some(*id),
        _ => None,
    });
    let ends = BTreeSet::from_iter(slow_disks).into_iter();
    actions.extend(ends.map(|id| UserAction::Simulate(SimulatedFault::SlowDisk(id, None))));
    player.trial.carry_out(actions);
    for id in start.members.iter().filter(|id| !left_down.contains(id)) {
        if player.node(*id).is_none() {
            player.trial.apply(0, Change::Restart(*id));
        }
    }
    player.settle(None);
}

/// Plays the steps in a new exact trial, after [`bring_to_rest`], and returns their story if the goal holds then.
pub(super) fn play(trial: &mut Trial, steps: &[PathStep], left_down: &[NodeId]) -> Option<Vec<FutureLine>> {
    let timing = trial.world.settings().timing;
    bring_to_rest(trial, left_down);
    let mut player = Player::new(trial, steps);
    for step in steps {
        if let Cause::Message { step: sending, .. } = step.cause {
            player.clear_link(steps[sending].node, step.node);
        }
    }
    // A message that no step receives must last long enough to be dropped.
    let instant_links = player.trial.world.nodes().flat_map(|node| {
        let links = node.links().filter(|(_, link)| !link.cut && link.delay_us == 0);
        links.map(move |(to, _)| (node.view().id, to))
    });
    for (from, to) in Vec::from_iter(instant_links) {
        player.clear_link(from, to);
    }
    let mut lines = Vec::from_iter(story::changes(player.trial));
    for position in order(steps) {
        if player.trial.is_over() {
            break;
        }
        let (at, step) = (player.trial.now(), &steps[position]);
        player.take(position)?;
        let view = player.node(step.node).map(Node::view);
        lines.push(FutureLine { at, term: view.map(|view| view.term), text: step.sentence.clone() });
    }
    let after = trial.now() + Duration(1);
    trial.actions.push((after, UserAction::SetTiming(timing)));
    trial.is_met().then_some(lines)
}

/// Returns the positions of the steps in the order in which they are played.
///
/// A node that crashes loses the messages on their way to it, but in the search they stay. So the crash moves before the step that sends
/// such a message, with the earlier steps of its node. The search has only that one message in flight, so no other node notices this.
fn order(steps: &[PathStep]) -> Vec<usize> {
    let mut order = Vec::from_iter(0..steps.len());
    for (arrival, receiver) in steps.iter().enumerate() {
        let Cause::Message { step: sending, .. } = receiver.cause else {
            continue;
        };
        let is_own = |position: usize| steps[position].node == receiver.node;
        if let Some(crash) = (sending..arrival).rfind(|at| is_own(*at) && steps[*at].cause == Cause::Restart) {
            order[sending..=crash].sort_by_key(|position| !is_own(*position));
        }
    }
    order
}

struct Player<'a, 'b> {
    trial: &'a mut Trial<'b>,
    steps: &'a [PathStep],
    /// The messages that a step has sent to a node, by the position of the step and that node.
    sent: BTreeMap<(usize, NodeId), Vec<MessageId>>,
}

impl<'a, 'b> Player<'a, 'b> {
    fn new(trial: &'a mut Trial<'b>, steps: &'a [PathStep]) -> Self {
        let sent = BTreeMap::new();
        Player { trial, steps, sent }
    }

    fn node(&self, id: NodeId) -> Option<&Node> {
        self.trial.world.nodes().find(|node| node.view().id == id)
    }

    /// Makes a link deliver each message once, and not at the instant at which it is sent.
    fn clear_link(&mut self, from: NodeId, to: NodeId) {
        let link = |player: &Self| Some(player.node(from)?.links().find(|(peer, _)| *peer == to)?.1);
        if link(self).is_some_and(|link| link.cut) {
            self.trial.apply(0, Change::Repair(vec![from], vec![to]));
        }
        let before = link(self).unwrap_or(LinkSettings::PERFECT);
        let settings = LinkSettings {
            delay_us: if before.delay_us == 0 { DELAY_US } else { before.delay_us },
            loss: 0.0,
            duplicate: 0.0,
            ..before
        };
        if settings != before {
            self.trial.carry_out([UserAction::SetLink { from, to, settings }]);
        }
    }

    /// Takes a step. Returns `None` if no action causes it.
    fn take(&mut self, position: usize) -> Option<()> {
        let PathStep { node, cause, is_late, .. } = self.steps[position];
        let timing = |timing| is_late.then_some(UserAction::SetTiming(timing));
        let actions = match cause {
            Cause::Wait => Vec::new(),
            Cause::Timer => vec![UserAction::FireTimer(node)],
            Cause::Message { step, number } => vec![UserAction::AlterMessage {
                to: node,
                message: *self.sent.get(&(step, node))?.get(number)?,
                action: MessageAction::Deliver,
            }],
            Cause::Restart => {
                self.trial.apply(0, Change::Crash(node));
                self.trial.apply(0, Change::Restart(node));
                Vec::new()
            }
            // The client must not try again, or at another node.
            Cause::Command => [SimulatedFault::SubmitTo(node, QueueCall::Create.operation()), SimulatedFault::GiveUp]
                .map(UserAction::Simulate)
                .into(),
            Cause::Other => return None,
        };
        let actions = timing(SHORT_TIMING).into_iter().chain(actions).chain(timing(SLOW_TIMING));
        self.trial.carry_out(actions);
        self.settle(Some(position));
        Some(())
    }

    /// Lets the time of a step pass, and all writes finish. No message arrives meanwhile.
    fn settle(&mut self, step: Option<usize>) {
        let end = self.trial.now() + STEP;
        loop {
            self.sort_messages(step);
            let is_writing = self.trial.world.nodes().any(|node| node.awaited().is_some());
            if !self.trial.advance(if is_writing { Instant::NEVER } else { end }) {
                return;
            }
        }
    }

    /// Holds a copy of each new message for each step that receives it, and drops the others.
    fn sort_messages(&mut self, step: Option<usize>) {
        let mut new = Vec::new();
        for node in self.trial.world.nodes() {
            let coming = node.arriving().filter(|it| it.arrives != Instant::NEVER);
            new.extend(coming.map(|it| (it.message.number, node.view().id, it.message)));
        }
        new.sort_by_key(|(number, to, _)| (*number, *to));
        let mut actions = Vec::new();
        for (_, to, message) in new {
            let own_step = step.filter(|step| self.steps[*step].node == message.from);
            let arrivals = own_step.map_or(0, |step| {
                let sent = self.sent.entry((step, to)).or_default();
                let number = sent.len();
                sent.push(message);
                let receives = |it: &&PathStep| it.node == to && it.cause == Cause::Message { step, number };
                self.steps.iter().filter(receives).count()
            });
            let alter = |action| UserAction::AlterMessage { to, message, action };
            actions.extend((arrivals == 0).then(|| alter(MessageAction::Drop)));
            actions.extend((1..arrivals).map(|_| alter(MessageAction::Duplicate)));
            actions.extend((0..arrivals).map(|_| alter(MessageAction::Hold)));
        }
        if !actions.is_empty() {
            self.trial.carry_out(actions);
        }
    }
}
