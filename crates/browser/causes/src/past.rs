//! Searches the recorded past of one node for the step in which something became true.
//!
//! The tape has the node's state about once a second. The search loads a few of these states, at distances that double, and replays
//! only the second in which the answer lies. So an old cause takes hardly longer than a new one.

use node::protocol::{Arriving, NodeEvent};
use node::{Node, NodeInput, Step as Input};
use raft_core::{Event, Instant, NodeId, Role};
use recorder::Recording;
use trace::tape::{Stretch, StretchReplay};

use super::claim::Message;

/// The most stretches that a search for an event replays.
const STRETCHES_SEARCHED_MAX: usize = 8;

/// The recorded past of a node in the shown run, and in the runs that it continues from.
pub struct Past<'a> {
    /// Oldest first, each with the last instant that belongs to this history.
    stretches: Vec<(Stretch<'a>, Instant)>,
}

/// One step of a node.
pub struct Step {
    /// The node after the step.
    pub node: Node,
    /// What the node reported in the step.
    pub events: Vec<NodeEvent>,
    /// Whether a person ended the timer.
    pub is_by_hand: bool,
    /// The messages that were on their way to the node before the step.
    arriving: Vec<Arriving>,
}

/// Since when something is true of a node.
pub enum Since {
    /// Since this step.
    Step(Box<Step>),
    /// Since the node started from its disk.
    Start(Instant),
    /// Since the recording began, or since the node continued from a state that the run did not lead to.
    Unrecorded(Instant),
}

impl Since {
    pub(super) fn at(&self) -> Instant {
        match self {
            Since::Step(step) => step.at(),
            Since::Start(at) | Since::Unrecorded(at) => *at,
        }
    }
}

impl Step {
    /// Returns the instant of the step.
    pub fn at(&self) -> Instant {
        self.node.now()
    }

    /// Returns what `pick` makes of the last decision that it accepts, with the position of that event.
    pub fn find<T>(&self, pick: impl Fn(&Event) -> Option<T>) -> Option<(usize, T)> {
        let mut latest_first = self.events.iter().enumerate().rev();
        latest_first.find_map(|(position, event)| match event {
            NodeEvent::Raft(event) => Some((position, pick(event)?)),
            _ => None,
        })
    }

    /// Returns the input that led to the event at a position. One step can deliver several messages.
    pub fn trigger(&self, position: usize) -> Option<&NodeEvent> {
        self.events.iter().take(position).rfind(|event| match event {
            NodeEvent::Raft(event) => matches!(event, Event::ElectionTimedOut { .. }),
            event => matches!(
                event,
                NodeEvent::Received { .. }
                    | NodeEvent::Synced { .. }
                    | NodeEvent::Requested { .. }
                    | NodeEvent::AdminRequested { .. }
            ),
        })
    }

    /// Returns the message that led to the event at a position, if one did.
    pub(super) fn message(&self, position: usize) -> Option<Message> {
        let NodeEvent::Received { message } = self.trigger(position)? else {
            return None;
        };
        let arriving = self.arriving.iter().find(|arriving| arriving.message == *message)?;
        Some(Message { to: self.node.view().id, flight: Arriving { arrives: self.at(), ..*arriving } })
    }
}

impl<'a> Past<'a> {
    /// Returns the past of a node in the shown run.
    pub fn of(recording: &'a Recording, node: NodeId) -> Past<'a> {
        let shown = recording.run_shown();
        let mut runs: Vec<_> = recording.lineage(shown, shown.end()).collect();
        runs.reverse();
        let stretches = runs.into_iter().flat_map(|(run, until)| {
            let stretches = run.checked_run.tape.stretches(node);
            stretches.filter(move |it| it.at() <= until).map(move |it| (it, until))
        });
        Past { stretches: stretches.collect() }
    }

    /// Returns the node at an instant, if it ran.
    pub fn node_at(&self, at: Instant) -> Option<Node> {
        let position = self.position(at).filter(|_| self.stopped(at).is_none())?;
        let (mut replay, until) = self.replay(position, at)?;
        while replay.advance(until) {}
        Some(replay.into_node())
    }

    /// Returns when the node stopped, if it has run and is down at an instant.
    pub(super) fn stopped(&self, at: Instant) -> Option<Instant> {
        let (stretch, until) = self.stretches[self.position(at)?];
        stretch.stopped().filter(|stopped| *stopped <= at.min(until))
    }

    /// Returns all instants at which the node stopped.
    pub(super) fn stops(&self) -> impl Iterator<Item = Instant> {
        let stretches = self.stretches.iter();
        stretches.filter_map(|(stretch, until)| stretch.stopped().filter(|stopped| stopped <= until))
    }

    /// Returns the instant of the first step after `at` and up to `last` that leaves a node of which `holds` is true.
    pub(super) fn next_step_by(&self, at: Instant, last: Instant, holds: impl Fn(&Node) -> bool) -> Option<Instant> {
        (self.position(at)?..=self.position(last)?).find_map(|position| {
            let (mut replay, until) = self.replay(position, last)?;
            while replay.advance(until) {
                if replay.node().now() > at && holds(replay.node()) {
                    return Some(replay.node().now());
                }
            }
            None
        })
    }

    /// Returns when `holds` last became true, up to an instant. Returns `None` if it was not true around that instant.
    ///
    /// The search can miss a time in which `holds` was false, if that lies before `floor`. For most values there is no such time.
    pub fn since(&self, at: Instant, floor: Instant, holds: impl Fn(&Node) -> bool) -> Option<Since> {
        let mut position = self.position(at)?;
        // The first stretch that is known to begin with a node of which it holds.
        let mut known: Option<usize> = None;
        loop {
            let (mut replay, until) = self.replay(position, at)?;
            let (mut held, mut steps, mut rise) = (holds(replay.node()), 0, None);
            let held_at_first = held;
            while replay.advance(until) {
                steps += 1;
                let holds = holds(replay.node());
                rise = if holds && !held { Some(steps) } else { rise };
                held = holds;
            }
            match (known, rise) {
                (Some(later), _) if !held => return Some(Since::Unrecorded(self.stretches[later].0.at())),
                (_, Some(steps)) => return self.step(position, steps).map(|step| Since::Step(Box::new(step))),
                (None, None) if !held_at_first => return None,
                _ => {}
            }
            let begins_so = |position: usize| {
                self.stretches[position].0.at() >= floor && self.first_node(position).is_some_and(|node| holds(&node))
            };
            let start = self.stretches[..=position].iter().rposition(|(it, _)| it.is_first())?;
            let first = position - reach(position - start, |back| begins_so(position - back));
            let at = self.stretches[first].0.at();
            if first == start && self.has_booted(first) {
                return Some(Since::Start(at));
            }
            if first == 0 {
                return Some(Since::Unrecorded(at));
            }
            (known, position) = (Some(first), first - 1);
        }
    }

    /// Returns the first instant after `at` at which `holds` is false of the running node.
    pub(super) fn until(&self, at: Instant, holds: impl Fn(&Node) -> bool) -> Option<Instant> {
        let mut position = self.position(at).unwrap_or_default();
        loop {
            let (mut replay, until) = self.replay(position, Instant::NEVER)?;
            let mut now = self.stretches[position].0.at();
            loop {
                if now > at && !holds(replay.node()) {
                    return Some(now);
                }
                if !replay.advance(until) {
                    break;
                }
                now = replay.node().now();
            }
            let later = self.stretches[position + 1..].iter();
            let same_boot = later.take_while(|(it, _)| !it.is_first()).count();
            let begins_so = |ahead: usize| self.first_node(position + ahead).is_some_and(|node| holds(&node));
            position += reach(same_boot, begins_so).max(1);
        }
    }

    /// Returns the last step with a decision that `is_wanted` accepts, within a few seconds before an instant.
    pub(super) fn last_step(&self, at: Instant, is_wanted: impl Fn(&Event) -> bool) -> Option<Step> {
        let (position, steps) = self.find(at, &|event| matches!(event, NodeEvent::Raft(event) if is_wanted(event)))?;
        self.step(position, steps)
    }

    /// Like `last_step` for any event. Also returns the node before that step.
    pub fn last_step_with_start(&self, at: Instant, is_wanted: &dyn Fn(&NodeEvent) -> bool) -> Option<(Node, Step)> {
        let (position, steps) = self.find(at, is_wanted)?;
        Some((self.before(position, steps)?.0.into_node(), self.step(position, steps)?))
    }

    /// Returns the stretch of the last such event, and the number of its step there.
    fn find(&self, at: Instant, is_wanted: &dyn Fn(&NodeEvent) -> bool) -> Option<(usize, usize)> {
        let mut latest_first = (0..=self.position(at)?).rev().take(STRETCHES_SEARCHED_MAX);
        latest_first.find_map(|position| {
            let (mut replay, until) = self.replay(position, at)?;
            let (mut steps, mut found) = (0, None);
            while replay.advance(until) {
                steps += 1;
                found = if replay.events().any(is_wanted) { Some(steps) } else { found };
            }
            Some((position, found?))
        })
    }

    /// Passes all events between two instants to `visit`.
    pub(super) fn each_event(&self, from: Instant, until: Instant, mut visit: impl FnMut(Instant, &NodeEvent)) {
        let first = self.position(Instant(from.0.saturating_sub(1))).unwrap_or_default();
        for position in self.position(until).into_iter().flat_map(|last| first..=last) {
            let Some((mut replay, until)) = self.replay(position, until) else {
                continue;
            };
            while replay.advance(until) {
                let at = replay.node().now();
                replay.events().filter(|_| at >= from).for_each(|event| visit(at, event));
            }
        }
    }

    /// Returns the position of the last stretch that begins by an instant.
    fn position(&self, at: Instant) -> Option<usize> {
        self.stretches.partition_point(|(it, _)| it.at() <= at).checked_sub(1)
    }

    /// Begins to replay a stretch, and returns up to which instant it counts.
    fn replay(&self, position: usize, at: Instant) -> Option<(StretchReplay<'a>, Instant)> {
        let (stretch, until) = self.stretches.get(position)?;
        Some((stretch.replay()?, at.min(*until)))
    }

    fn first_node(&self, position: usize) -> Option<Node> {
        self.stretches[position].0.replay().map(StretchReplay::into_node)
    }

    /// Reports whether a stretch begins with a start from the disk. Files store that like any other state, so only the state tells.
    fn has_booted(&self, position: usize) -> bool {
        let Some(node) = self.first_node(position) else {
            return false;
        };
        let view = node.view();
        let earlier_boot = position.checked_sub(1).and_then(|earlier| self.first_node(earlier));
        // At its start, a node without data asks each other one once.
        let has_just_begun = node.messages_sent() <= node.members().len() as u64;
        let is_new = earlier_boot.map_or(has_just_begun, |it| it.boot_number() != node.boot_number());
        is_new && (view.role, view.leader, view.commit_index) == (Role::Follower, None, view.snapshot_index())
    }

    /// Replays all but the last of so many steps of a stretch.
    fn before(&self, position: usize, steps: usize) -> Option<(StretchReplay<'a>, Instant)> {
        let (mut replay, until) = self.replay(position, Instant::NEVER)?;
        for _ in 1..steps {
            replay.advance(until);
        }
        Some((replay, until))
    }

    /// Returns the last of so many steps of a stretch.
    fn step(&self, position: usize, steps: usize) -> Option<Step> {
        let (mut replay, until) = self.before(position, steps)?;
        let arriving = replay.node().arriving().collect();
        let is_by_hand = matches!(replay.next_step(), Some(Input::Take(_, NodeInput::FireTimer)));
        replay.advance(until);
        let events = replay.events().cloned().collect();
        Some(Step { node: replay.into_node(), events, is_by_hand, arriving })
    }
}

/// Returns the greatest distance up to `most` at which `holds` is still true. It is true at 0, and stays false once it is false.
fn reach(most: usize, holds: impl Fn(usize) -> bool) -> usize {
    let (mut good, mut bad) = (0, most + 1);
    while bad - good > 1 {
        // Most causes are near, so the distance first doubles.
        let distance = (2 * good + 1).min((good + bad) / 2);
        *(if holds(distance) { &mut good } else { &mut bad }) = distance;
    }
    good
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[test]
    fn a_distance_is_found_with_few_looks() {
        for most in [0, 1, 2, 7, 3_600] {
            for wanted in 0..=most {
                let looks = Cell::new(0);
                let holds = |distance| {
                    looks.set(looks.get() + 1);
                    distance <= wanted
                };
                assert_eq!(reach(most, holds), wanted);
                assert!(looks.get() <= 24, "{wanted} of {most}");
            }
        }
    }
}
