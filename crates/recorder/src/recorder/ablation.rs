//! Reports which rules of Raft are switched off in a run.

use cluster::node::Node;
use raft_core::{Instant, Rules};
use trace::rules;

use super::Recorder;
use crate::run::Run;

impl Recorder {
    /// Returns the rules in force at an instant of a run: those of a running node, or else those with which one would start.
    pub(super) fn rules_at(&self, run: &Run, at: Instant) -> Rules {
        let nodes = self.run_at(run, at).chronicle.tape.cluster_at(at).nodes;
        let running = nodes.iter().find_map(|(_, node)| node.as_ref().map(Node::rules));
        let down = || {
            nodes
                .iter()
                .find_map(|(id, _)| Some(self.disk_at(run, *id, at)?.starts_as.rules()))
        };
        running.or_else(down).unwrap_or_default()
    }

    /// Marks on the timeline that the live cluster follows other rules from this instant on.
    pub(super) fn mark_rules(&mut self, at: Instant, rules: Rules) {
        self.live_mut()
            .fault(at, rules::FAULT.to_owned(), rules::label(&rules.ablated()));
    }
}
