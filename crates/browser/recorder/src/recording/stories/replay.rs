//! Replays the nodes of a run, and gives a teller the reports that they would have sent to the page.

use std::collections::{BTreeMap, VecDeque};

use netem::Fate;
use node::protocol::{NodeEvent, Report};
use node::record::Step;
use node::{Node, NodeInput, NodeOutbox};
use page_protocol::RunId;
use raft_core::{Duration, Instant, NodeId};
use story::journal::{Journal, Record, Setup};
use story::{NodeNews, Teller};
use timeline::FlightEnd;
use trace::tape::{NodeSegment, Origin, TapeReader, TapeSegment};

use crate::run::Run;

/// A story that is not finished.
pub(super) struct Replay {
    pub(super) teller: Teller,
    pub(super) journal: Journal,
    /// The inputs that are left of each run that leads to the told one, with the last instant of that part.
    pub(super) parts: VecDeque<(RunId, TapeReader, Instant)>,
    /// The nodes that run.
    pub(super) nodes: BTreeMap<NodeId, Node>,
    /// Whether the journal lacks the settings, so that those of the nodes count.
    pub(super) lacks_setup: bool,
}

impl Replay {
    /// Returns the run whose inputs are next.
    pub(super) fn next_run(&self) -> Option<RunId> {
        self.parts.front().map(|(run, ..)| *run)
    }

    /// Replays a segment of that run, and tells what is complete then. Returns the number of steps, at least 1.
    pub(super) fn advance(&mut self, run: &Run) -> usize {
        let Some((_, reader, until)) = self.parts.front_mut() else {
            return 1;
        };
        let until = *until;
        let Some(NodeSegment { node: id, segment, .. }) = reader.next() else {
            self.parts.pop_front();
            // The next part begins at the last instant of this one.
            self.teller.tell_before(until + Duration(self.parts.is_empty().into()));
            return 1;
        };
        let (complete, mut count) = (reader.earliest().unwrap_or(until).min(until), 1);
        match segment {
            TapeSegment::Began { at, origin: Origin::State(state) } => {
                // A boot that cannot be rebuilt is left out: the node counts as down.
                if let Ok(node) = Node::load(&state) {
                    self.begin(run, at, node);
                }
            }
            TapeSegment::Steps(steps) => {
                count += steps.len();
                self.take_steps(run, id, steps);
            }
            TapeSegment::Ended { at } => {
                self.nodes.remove(&id);
                self.teller.hear(at, id, NodeNews::Ended);
            }
            TapeSegment::Began { .. } | TapeSegment::Down { .. } => {}
        }
        self.teller.tell_before(complete);
        count
    }

    fn begin(&mut self, run: &Run, at: Instant, mut node: Node) {
        let id = node.view().id;
        let goes_on = self
            .nodes
            .get(&id)
            .is_some_and(|before| (before.boot_number(), before.epoch()) == (node.boot_number(), node.epoch()));
        if self.lacks_setup {
            self.teller.add(at, setup_of(run, &node));
        }
        node.report_everything();
        if let Some(report) = report(run, &mut node, at) {
            self.teller.hear(at, id, if goes_on { NodeNews::Continued(report) } else { NodeNews::Began(report) });
        }
        self.nodes.insert(id, node);
    }

    fn take_steps(&mut self, run: &Run, id: NodeId, steps: Vec<Step>) {
        let (Some(node), mut outbox) = (self.nodes.get_mut(&id), NodeOutbox::default()) else {
            return;
        };
        for step in steps {
            if let Step::Take(at, input) = step {
                let is_setting =
                    matches!(input, NodeInput::SetTiming(_) | NodeInput::SetRules(_) | NodeInput::SetOptions(_));
                node.handle_input(at, input, &mut outbox);
                if is_setting && self.lacks_setup {
                    self.teller.add(at, setup_of(run, node));
                }
            } else {
                node.flush(&mut outbox);
                if node.has_urgent_news()
                    && let Some(report) = report(run, node, node.now())
                {
                    self.teller.hear(report.now, id, NodeNews::Report(report));
                }
            }
            outbox.clear();
        }
    }
}

/// Returns the settings of a node. Nodes that are not simulated may keep their logs in memory.
fn setup_of(run: &Run, node: &Node) -> Record {
    Record::Setup(Setup::of(node, run.branch.is_some() || run.scenario.is_some()))
}

fn report(run: &Run, node: &mut Node, at: Instant) -> Option<Box<Report>> {
    let mut report = node.take_report(at)?;
    if run.scenario.is_some() {
        report.events.iter_mut().for_each(|(at, event)| restore_fate(run, *at, event));
    }
    Some(Box::new(report))
}

/// Gives a sent message the fate that the network of a scenario has chosen. Its nodes have perfect links.
fn restore_fate(run: &Run, at: Instant, event: &mut NodeEvent) {
    if let NodeEvent::Sent { message, fate, .. } = event
        && let Some(flight) = run.event_index.flight(*message, at)
    {
        *fate = match flight.end {
            FlightEnd::Arrives | FlightEnd::Down => Fate::Arrives { at_us: flight.ends.0, again_at_us: None },
            FlightEnd::Lost | FlightEnd::Cut | FlightEnd::Held => Fate::Lost,
        };
    }
}
