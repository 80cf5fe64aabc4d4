//! Stores the inputs of nodes without their messages. Writer and reader both run the nodes, and so know what these have sent.
//!
//! Of each instant, only its distance from the expected one is stored. For simulated nodes, that is mostly 0.

use std::collections::{BTreeMap, VecDeque};

use node::bounded_decode::take_within;
use node::{Node, NodeInput, NodeOutbox, Step};
use raft_core::{Instant, NodeId};
use serde::{Deserialize, Serialize};
use trace::tape::{NodeSegment, Origin, TapeSegment};

use super::CLOCKS_APART_US;
use super::states::ShortState;

/// The most steps in one segment, apart from a last flush. That has no instant, so a tape would date it by the next input if it began a segment.
const SEGMENT_STEPS_MAX: usize = 64;
/// How many frames of a link are remembered. An older one is stored whole.
const FRAMES_MAX: usize = 64;
/// The most memory for the state of one node, in bytes.
const STATE_MEMORY_BYTES_MAX: usize = 8 << 20;

/// The inputs of all nodes, each message after the step that has sent it. Like values stand together, because they deflate better.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Inputs {
    states: Vec<ShortState>,
    turns: Vec<Turn>,
    /// For each turn with an instant, how much later than expected it is, in microseconds.
    delays: Vec<i64>,
}

#[derive(Serialize, Deserialize)]
enum Turn {
    /// The following turns are those of this node.
    Node(NodeId),
    Flush,
    Tick,
    /// A frame of this sender arrives, and so many earlier ones have not.
    Frame(NodeId, u8),
    /// The awaited write is flushed, after so many wall microseconds.
    Synced(u64),
    Other(Box<NodeInput>),
    /// This boot begins with the next state.
    Began(u32),
    Ended,
    /// After this boot, the disk has the next state, or else is wiped.
    Down(u32, bool),
}

/// A running node.
struct Running {
    boot: u32,
    node: Node,
}

/// The nodes after some turns.
#[derive(Default)]
struct Replay {
    nodes: BTreeMap<NodeId, Running>,
    /// For each sender and receiver, the frames that have not arrived.
    frames: BTreeMap<(NodeId, NodeId), VecDeque<Vec<u8>>>,
    /// The instant of the last turn.
    now: Instant,
    /// The size of all frames and states so far.
    bytes: usize,
}

impl Replay {
    /// Returns the instant at which a turn is expected, unless it has none.
    fn expected(&self, id: NodeId, turn: &Turn) -> Option<Instant> {
        let deadline = self.nodes.get(&id).map_or(self.now, |it| it.node.deadline());
        match turn {
            Turn::Node(_) | Turn::Flush => None,
            Turn::Tick => Some(deadline.max(self.now)),
            _ => Some(self.now),
        }
    }

    /// Returns the turn that stands for a step.
    fn turn_of(&self, id: NodeId, step: &Step) -> Turn {
        let Step::Take(_, input) = step else { return Turn::Flush };
        let short = match input {
            NodeInput::Tick => Some(Turn::Tick),
            NodeInput::Arrive { from, bytes } => {
                let mut sent = self.frames.get(&(*from, id)).into_iter().flatten();
                sent.position(|own| own == bytes).map(|earlier| Turn::Frame(*from, earlier as u8))
            }
            NodeInput::Synced { write, wall_us } => {
                let awaited = self.nodes.get(&id).and_then(|it| it.node.awaited());
                (awaited == Some(*write)).then_some(Turn::Synced(*wall_us))
            }
            _ => None,
        };
        short.unwrap_or_else(|| Turn::Other(Box::new(input.clone())))
    }

    /// Carries out a turn, and returns it as a segment. `state` is the next one. Returns `None` if the turn is impossible.
    fn take(
        &mut self,
        id: NodeId,
        turn: &Turn,
        at: Instant,
        state: impl FnOnce() -> Option<Vec<u8>>,
    ) -> Option<NodeSegment> {
        self.now = at;
        let state = || state().inspect(|bytes| self.bytes += bytes.len());
        let (boot, segment) = match *turn {
            Turn::Began(boot) => {
                let state = state()?;
                take_within::<Node>(state.get(1..)?, STATE_MEMORY_BYTES_MAX).ok()?;
                self.nodes.insert(id, Running { boot, node: Node::load(&state).ok()? });
                (boot, TapeSegment::Began { origin: Origin::State(state), at })
            }
            Turn::Down(boot, true) => (boot, TapeSegment::Down { at, starts_as: Some(state()?) }),
            Turn::Down(boot, false) => (boot, TapeSegment::Down { at, starts_as: None }),
            Turn::Ended => (self.nodes.remove(&id)?.boot, TapeSegment::Ended { at }),
            _ => (self.nodes.get(&id)?.boot, TapeSegment::Steps(vec![self.step(id, turn, at)?])),
        };
        Some(NodeSegment { node: id, boot, segment })
    }

    fn step(&mut self, id: NodeId, turn: &Turn, at: Instant) -> Option<Step> {
        let (node, mut out) = (&mut self.nodes.get_mut(&id)?.node, NodeOutbox::default());
        let input = match *turn {
            Turn::Tick => Some(NodeInput::Tick),
            Turn::Frame(from, earlier) => {
                Some(NodeInput::Arrive { from, bytes: self.frames.get_mut(&(from, id))?.remove(earlier.into())? })
            }
            Turn::Synced(wall_us) => Some(NodeInput::Synced { write: node.awaited()?, wall_us }),
            Turn::Other(ref input) => Some(NodeInput::clone(input)),
            _ => None,
        };
        match &input {
            Some(input) => node.handle_input(at, input.clone(), &mut out),
            None => node.flush(&mut out),
        }
        node.take_events(&mut Vec::new());
        for (to, frame) in out.frames {
            self.bytes += frame.len();
            let sent = self.frames.entry((id, to)).or_default();
            sent.push_back(frame);
            sent.drain(..sent.len().saturating_sub(FRAMES_MAX));
        }
        Some(input.map_or(Step::Flush, |input| Step::Take(at, input)))
    }

    /// Returns the turn, the instant and the state of a segment with at most one step.
    fn parts<'a>(
        &self,
        NodeSegment { node, boot, segment }: &'a NodeSegment,
    ) -> Option<(Turn, Instant, Option<&'a Vec<u8>>)> {
        Some(match segment {
            TapeSegment::Began { origin: Origin::State(state), at } => (Turn::Began(*boot), *at, Some(state)),
            TapeSegment::Began { .. } => return None,
            TapeSegment::Steps(steps) => (self.turn_of(*node, steps.first()?), steps[0].at().unwrap_or(self.now), None),
            TapeSegment::Ended { at } => (Turn::Ended, *at, None),
            TapeSegment::Down { at, starts_as } => (Turn::Down(*boot, starts_as.is_some()), *at, starts_as.as_ref()),
        })
    }
}

impl Inputs {
    /// Shortens the segments of a tape.
    pub(super) fn of(segments: impl Iterator<Item = NodeSegment>) -> Option<Inputs> {
        let mut waiting = single_steps(segments);
        let (mut inputs, mut replay, mut last) = (Inputs::default(), Replay::default(), None);
        // A frame that is not known yet waits: its sender's clock may be ahead.
        let rank = |replay: &Replay, last, next: &NodeSegment| {
            let (turn, at, _) = replay.parts(next)?;
            let waits = matches!(&turn, Turn::Other(input) if matches!(**input, NodeInput::Arrive { .. }));
            Some((at.0.saturating_add(if waits { CLOCKS_APART_US } else { 0 }), last != Some(next.node)))
        };
        while let Some(next) =
            waiting.values_mut().filter(|own| !own.is_empty()).min_by_key(|own| rank(&replay, last, &own[0]))
        {
            let next = next.pop_front()?;
            let (turn, at, state) = replay.parts(&next)?;
            if last.replace(next.node) != Some(next.node) {
                inputs.turns.push(Turn::Node(next.node));
            }
            let expected = replay.expected(next.node, &turn);
            inputs.delays.extend(expected.map(|expected| at.0.wrapping_sub(expected.0).cast_signed()));
            if let Some(state) = state {
                inputs.states.push(ShortState::of(state)?);
            }
            replay.take(next.node, &turn, at, || state.cloned()).filter(|again| *again == next)?;
            inputs.turns.push(turn);
        }
        Some(inputs)
    }

    /// Returns the segments again, unless a turn is impossible or the nodes send more than `bytes_max`.
    pub(super) fn segments(self, bytes_max: usize) -> Option<Vec<NodeSegment>> {
        let (mut states, mut delays) = (self.states.iter(), self.delays.into_iter());
        let (mut replay, mut id) = (Replay::default(), NodeId::NOBODY);
        let mut all: BTreeMap<NodeId, Vec<NodeSegment>> = BTreeMap::new();
        for turn in &self.turns {
            let at = match (turn, replay.expected(id, turn)) {
                (Turn::Node(next), _) => {
                    id = *next;
                    continue;
                }
                (_, Some(expected)) => Instant(expected.0.wrapping_add_signed(delays.next()?)),
                (_, None) => replay.now,
            };
            let mut next = replay
                .take(id, turn, at, || states.next().map(ShortState::bytes))
                .filter(|_| replay.bytes <= bytes_max)?;
            let own = all.entry(id).or_default();
            let room = SEGMENT_STEPS_MAX + usize::from(matches!(turn, Turn::Flush));
            match (own.last_mut().map(|last| &mut last.segment), &mut next.segment) {
                (Some(TapeSegment::Steps(earlier)), TapeSegment::Steps(step)) if earlier.len() < room => {
                    earlier.append(step)
                }
                _ => own.push(next),
            }
        }
        Some(all.into_values().flatten().collect())
    }
}

/// Returns the segments of each node, with a segment for each step.
fn single_steps(segments: impl Iterator<Item = NodeSegment>) -> BTreeMap<NodeId, VecDeque<NodeSegment>> {
    let mut all: BTreeMap<NodeId, VecDeque<NodeSegment>> = BTreeMap::new();
    for NodeSegment { node, boot, segment } in segments {
        let single = match segment {
            TapeSegment::Steps(steps) => steps.into_iter().map(|step| TapeSegment::Steps(vec![step])).collect(),
            other => vec![other],
        };
        all.entry(node).or_default().extend(single.into_iter().map(|segment| NodeSegment { node, boot, segment }));
    }
    all
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn a_flush_stays_in_the_segment_of_its_input() {
        let scenario = sim::Scenario::drawn(0, test_kit::runs::with_every_fault(3, 1, 1));
        let world = sim::World::watched(&scenario).unwrap();
        let node = world.nodes().next().unwrap();
        for inputs_a_flush in 1..=8 {
            let turn =
                |us| vec![Step::Take(Instant(us), NodeInput::Tick); inputs_a_flush].into_iter().chain([Step::Flush]);
            let began = TapeSegment::Began { origin: Origin::State(node.save()), at: Instant(0) };
            let segments = [began, TapeSegment::Steps((1..200).flat_map(turn).collect())];
            let inputs =
                Inputs::of(segments.into_iter().map(|segment| NodeSegment { node: node.view().id, boot: 1, segment }));
            for read in &inputs.unwrap().segments(usize::MAX).unwrap()[1..] {
                assert_matches!(&read.segment, TapeSegment::Steps(steps) if steps[0] != Step::Flush);
            }
        }
    }
}
