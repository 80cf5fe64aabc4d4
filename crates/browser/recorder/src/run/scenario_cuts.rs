//! Finds out which links a scenario has cut at an instant. Its nodes do not know, because the simulated network cuts them.

use std::ops::Range;

use raft_core::{Instant, NodeId};
use sim::{Fault, FaultSpec, HealthySet, Scenario};
use trace::{RunEvent, RunEventKind};

/// The faults that have cut links in a run of a scenario. Give it each event of the run with [`ScenarioCuts::note`].
#[derive(Debug)]
pub struct ScenarioCuts {
    nodes: u8,
    faults: Vec<Cut>,
    /// The nodes that were healthy for the check of liveness, and when.
    healthy: Option<(HealthySet, Range<Instant>)>,
}

/// A fault that has begun.
#[derive(Debug)]
struct Cut {
    /// Its place in the scenario.
    number: usize,
    fault: Fault,
    ended: Instant,
}

impl ScenarioCuts {
    /// Starts without any cut.
    pub fn new(scenario: &Scenario) -> ScenarioCuts {
        ScenarioCuts { nodes: scenario.settings.nodes, faults: Vec::new(), healthy: None }
    }

    /// Notes the start or the end of a fault. The scenario alone does not tell them: a run skips some faults, and ends
    /// others early.
    pub fn note(&mut self, scenario: &Scenario, event: &RunEvent) {
        match &event.what {
            RunEventKind::FaultBegan { fault, text } => {
                let Some(planned) = scenario.faults.get(*fault) else {
                    let set = HealthySet::of_fault(*fault, &scenario.settings);
                    self.healthy = set.map(|set| (set, event.at..Instant::NEVER)).or(self.healthy.take());
                    return;
                };
                let what = match planned.what {
                    // Only the event's text names the node that led at this instant.
                    FaultSpec::LeaderCut { hears, is_heard } => (self.ids())
                        .map(|node| FaultSpec::Isolated { node, hears, is_heard })
                        .find(|aimed| aimed.to_string() == *text),
                    what => Some(what),
                };
                self.faults.extend(what.map(|what| Cut {
                    number: *fault,
                    fault: Fault { at: event.at, lasts: planned.lasts, what },
                    ended: Instant::NEVER,
                }));
            }
            RunEventKind::FaultEnded { fault } => {
                if let Some(cut) = self.faults.iter_mut().rfind(|cut| cut.number == *fault) {
                    cut.ended = event.at;
                } else if let Some((_, during)) = &mut self.healthy
                    && HealthySet::of_fault(*fault, &scenario.settings).is_some()
                {
                    during.end = event.at;
                }
            }
            _ => {}
        }
    }

    /// Returns the faults that have begun, each with the instant at which it has ended.
    pub(crate) fn begun(&self) -> impl Iterator<Item = (&Fault, Instant)> {
        self.faults.iter().map(|cut| (&cut.fault, cut.ended))
    }

    /// Returns the instant at which the check of liveness has ended. The simulator then repairs everything.
    pub fn repaired_at(&self) -> Option<Instant> {
        let (_, during) = self.healthy.as_ref()?;
        Some(during.end).filter(|end| *end != Instant::NEVER)
    }

    /// Returns the nodes to which the direction of the link from a node is cut at the end of an instant.
    pub fn cut_from(&self, from: NodeId, at: Instant) -> Vec<NodeId> {
        let lasting = || self.faults.iter().filter(|cut| (cut.fault.at..cut.ended).contains(&at));
        let by_faults = |to: NodeId| lasting().any(|cut| cut.fault.cuts(self.nodes, at, from, to).is_some());
        let healthy = self.healthy.as_ref().filter(|(_, during)| during.contains(&at));
        let is_cut = |to: NodeId| healthy.map_or(by_faults(to), |(set, _)| set.is_cut(from, to, by_faults(to)));
        self.ids().filter(|to| *to != from && is_cut(*to)).collect()
    }

    fn ids(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.nodes).map(NodeId)
    }
}
