//! Finds the first step of a run at which an edit decides otherwise than Raft.
//!
//! Each step is taken twice from the same state: with the edits, and without. So a line counts only if its other result has an effect.

use std::collections::BTreeMap;

use node::record::{NodeSegment, Origin, TapeSegment};
use node::{Node, NodeInput, NodeOutbox, Step};
use raft_core::{Edits, Instant, Line, NodeId};

use super::{value, with_values};

/// The step at which an edit first makes a difference.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FirstDifference {
    /// Its instant.
    pub at: Instant,
    /// The node that decides.
    pub node: NodeId,
    /// The edited line.
    pub line: Line,
    /// The values of its arguments.
    pub arguments: Vec<u64>,
}

impl FirstDifference {
    /// Returns a sentence with the values, such as "Node 1 decides is_up_to_date: 1 >= 1 is true. Raft says false."
    pub fn text(&self, edits: &Edits) -> String {
        let (node, line, arguments) = (self.node, self.line, &self.arguments);
        let [edited, raft] = [edits.decide(line, arguments), line.decide(arguments)].map(|it| value(line.result(), it));
        let body = edits.of(line).map(|edit| with_values(edit, arguments));
        let result = body.filter(|body| *body != edited).map_or(edited.clone(), |body| format!("{body} is {edited}"));
        let named = (line.arguments().iter().zip(arguments))
            .map(|((name, kind), it)| format!("{name} = {}", value(*kind, *it)));
        let named = Vec::from_iter(named).join(", ");
        format!("{node} decides {}({named}): {result}. Raft says {raft}.", line.name())
    }
}

/// The search for that step. Give it the segments of a run, those of each node in their order.
#[derive(Debug, Default)]
pub struct DifferenceSearch {
    nodes: BTreeMap<NodeId, Node>,
    /// The earliest difference so far.
    pub first: Option<FirstDifference>,
}

impl DifferenceSearch {
    /// Looks at the next segment.
    pub fn follow(&mut self, NodeSegment { node: id, segment, .. }: NodeSegment) {
        match segment {
            TapeSegment::Began { origin, at } => self.nodes.extend(started(origin, at).map(|node| (id, node))),
            TapeSegment::Steps(steps) => {
                let Some(node) = self.nodes.get_mut(&id) else { return };
                for steps in steps.split_inclusive(|step| *step == Step::Flush) {
                    let at = steps.iter().find_map(Step::at).unwrap_or(node.now());
                    if self.first.as_ref().is_none_or(|known| at < known.at) {
                        self.first = difference_in(node, at, steps).or(self.first.take());
                        take(node, steps);
                    }
                }
            }
            TapeSegment::Ended { .. } | TapeSegment::Down { .. } => {}
        }
    }
}

fn started(origin: Origin, at: Instant) -> Option<Node> {
    match origin {
        Origin::State(state) => Node::load(&state).ok(),
        Origin::Disk { config, files, .. } => {
            let booted = Node::boot(*config, [&files[0], &files[1]], at, &mut NodeOutbox::default());
            booted.ok().map(|(node, _)| node)
        }
    }
}

/// Lets a node take steps, and returns what it sends.
fn take(node: &mut Node, steps: &[Step]) -> Vec<(NodeId, Vec<u8>)> {
    let mut out = NodeOutbox::default();
    for step in steps {
        match step {
            Step::Take(at, input) => node.handle_input(*at, input.clone(), &mut out),
            Step::Flush => node.flush(&mut out),
        }
    }
    node.take_events(&mut Vec::new());
    out.frames
}

fn difference_in(node: &Node, at: Instant, steps: &[Step]) -> Option<FirstDifference> {
    let state = node.save();
    let (mut edited, mut raft) = (Node::load(&state).ok()?, Node::load(&state).ok()?);
    raft.handle_input(node.now(), NodeInput::SetEdits(Edits::default()), &mut NodeOutbox::default());
    let sends_the_same = take(&mut edited, steps) == take(&mut raft, steps);
    let (own, other) = (edited.view(), raft.view());
    let has_same_role = own.role == other.role;
    let is_same = has_same_role
        && (own.voted_for, own.commit_index, own.deadline) == (other.voted_for, other.commit_index, other.deadline)
        && (own.log, own.progress) == (other.log, other.progress)
        && edited.open_requests().count() == raft.open_requests().count();
    if sends_the_same && is_same {
        return None;
    }
    let (line, arguments) = match edited.core().first_difference() {
        Some(noted) => (noted.line, noted.arguments.clone()),
        None => {
            // The core does not note the two lines that say how many nodes are needed.
            let voters = vec![node.view().configuration.voters().count() as u64];
            let differs = |line: &Line| node.core().edits().decide(*line, &voters) != line.decide(&voters);
            let mut lines = [Line::CopiesNeeded, Line::VotesNeeded];
            lines.rotate_left((!has_same_role).into());
            (lines.into_iter().find(differs)?, voters)
        }
    };
    Some(FirstDifference { at, node: own.id, line, arguments })
}
