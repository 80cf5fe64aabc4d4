//! Finds out which links a scenario has cut at an instant. Its nodes do not know, because the simulated network cuts them.

use raft_core::{Instant, NodeId};
use sim::{FaultSpec, Scenario};
use trace::{RunEvent, RunEventKind};

/// The faults that have cut links in a run of a scenario. Give it each event of the run with [`ScenarioCuts::note`].
#[derive(Debug)]
pub struct ScenarioCuts {
    nodes: u8,
    faults: Vec<Cut>,
}

/// A fault that has begun.
#[derive(Debug)]
struct Cut {
    /// Its place in the scenario.
    fault: usize,
    what: FaultSpec,
    began: Instant,
    ended: Instant,
}

impl ScenarioCuts {
    /// Starts without any cut.
    pub fn new(scenario: &Scenario) -> ScenarioCuts {
        ScenarioCuts {
            nodes: scenario.settings.nodes,
            faults: Vec::new(),
        }
    }

    /// Notes the start or the end of a fault. The scenario alone does not tell them: a run skips some faults, and ends
    /// others early.
    pub fn note(&mut self, scenario: &Scenario, event: &RunEvent) {
        match &event.what {
            RunEventKind::FaultBegan { fault, text } => {
                let what = match scenario.faults.get(*fault).map(|planned| planned.what) {
                    // Only the event's text names the node that led at this instant.
                    Some(FaultSpec::LeaderCut { hears, is_heard }) => (self.ids())
                        .map(|node| FaultSpec::Isolated { node, hears, is_heard })
                        .find(|aimed| aimed.to_string() == *text),
                    what => what,
                };
                self.faults.extend(what.map(|what| Cut {
                    fault: *fault,
                    what,
                    began: event.at,
                    ended: Instant::NEVER,
                }));
            }
            RunEventKind::FaultEnded { fault } => {
                if let Some(cut) = self.faults.iter_mut().rfind(|cut| cut.fault == *fault) {
                    cut.ended = event.at;
                }
            }
            _ => {}
        }
    }

    /// Returns the nodes to which the direction of the link from a node is cut at the end of an instant.
    pub fn cut_from(&self, from: NodeId, at: Instant) -> Vec<NodeId> {
        let mut cut = Vec::new();
        for fault in self.faults.iter().filter(|it| it.began <= at && at < it.ended) {
            cut.extend((self.ids()).filter(|to| *to != from && self.cuts(fault, at, from, *to)));
        }
        cut.sort_unstable();
        cut.dedup();
        cut
    }

    fn ids(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.nodes).map(NodeId)
    }

    /// Reports whether a fault cuts a direction of a link. The tests of the page's claims compare this with the fate of
    /// every message.
    fn cuts(&self, fault: &Cut, at: Instant, from: NodeId, to: NodeId) -> bool {
        let age_us = at.since(fault.began).0;
        match fault.what {
            FaultSpec::Partition { side } => {
                let is_inside = |id: NodeId| side >> (id.0 - 1) & 1 == 1;
                is_inside(from) != is_inside(to)
            }
            FaultSpec::OneWayCut { from: one, to: other } => (one, other) == (from, to),
            FaultSpec::Isolated { node, hears, is_heard } => (node == to && !hears) || (node == from && !is_heard),
            FaultSpec::Deaf { node } => node == to,
            FaultSpec::Chain { first } => {
                let position = |id: NodeId| (i16::from(id.0) - i16::from(first.0)).rem_euclid(self.nodes.into());
                position(from).abs_diff(position(to)) > 1
            }
            FaultSpec::Star { hub, alone_us } => (from == hub || to == hub) == (age_us < alone_us),
            FaultSpec::Flap { one, other, period_us } => {
                [(one, other), (other, one)].contains(&(from, to)) && (age_us / period_us.max(1)).is_multiple_of(2)
            }
            _ => false,
        }
    }
}
