//! Follows which members have lost their data, and which answered writes are gone with it.

use std::collections::{BTreeMap, BTreeSet};

use node::Node;
use raft_core::{Instant, NodeId};
use trace::RunEvent;

use super::CheckedRun;
use crate::check::{Guarantee, LossKind, Violation};

impl CheckedRun {
    /// Records that a member lost its data.
    ///
    /// It counts until the member again has everything that was committed by then. Raft guarantees nothing if more than
    /// a minority has lost its data.
    pub(super) fn record_loss(&mut self, at: Instant, id: NodeId, how: LossKind) {
        self.checker.lost_data(at, id);
        let tape = &self.tape;
        self.lacking.retain(|id, (_, lacks)| {
            let view = tape.node(*id).map(|node| node.view());
            view.is_none_or(|view| view.last_index() < *lacks)
        });
        self.lacking.insert(id, (at, self.checker.committed_index()));
        self.losses.push((at, id, how));
        if self.does_majority_lack_data() {
            let why = "Raft guarantees nothing after a majority of the members lost their data";
            self.checker.excuse_all(at, why);
            let since = self.majority_lost.as_ref().map_or(at, |(since, _)| *since);
            self.majority_lost = Some((since, format!("{}; {why}", self.describe_losses())));
        }
    }

    /// Returns a sentence about the members whose lost data still matters. If there is none, it names the latest loss.
    pub(super) fn describe_losses(&self) -> String {
        let mut matters: Vec<_> = self.losses.iter().filter(|(_, id, _)| self.checker.misses_data_of(*id)).collect();
        if matters.is_empty() {
            matters.extend(self.losses.last());
        }
        let mut kinds: BTreeMap<LossKind, BTreeSet<NodeId>> = BTreeMap::new();
        for (_, id, how) in matters {
            kinds.entry(*how).or_default().insert(*id);
        }
        let sentences: Vec<String> = kinds.into_iter().map(|(how, members)| how.describe(members)).collect();
        sentences.join(", and ")
    }

    /// Searches for answered writes that are gone. That is possible only after a loss of data or a violation.
    pub(super) fn search_lost_writes(&mut self, covered: Instant, on_event: &mut dyn FnMut(RunEvent)) {
        if self.losses.is_empty() && self.violations.is_empty() {
            return;
        }
        let running: Vec<&Node> = self.tape.members().filter_map(|id| self.tape.node(id)).collect();
        self.lost_writes.search(&running, covered);
        if self.violations.is_empty()
            && let Some(detail) = self.lost_writes.describe()
        {
            let at = self.tape.reached();
            // No node has broken a rule, so the lost data is the cause.
            self.checker.excuse_all(at, "a majority continues without this write");
            let violation = Violation::new(Guarantee::CommittedIsDurable, at, None, detail);
            self.violated(violation, on_event);
        }
    }

    /// Reports whether a majority of the voters lacks data; in a joint configuration, of the old or of the new voters.
    fn does_majority_lack_data(&self) -> bool {
        let running = self.tape.members().filter_map(|id| self.tape.node(id));
        let Some(latest) = running.map(Node::view).max_by_key(|view| view.configuration_index) else {
            return false;
        };
        let most_lack =
            |voters: Vec<NodeId>| voters.iter().filter(|id| self.lacking.contains_key(id)).count() * 2 > voters.len();
        let configuration = latest.configuration;
        most_lack(configuration.voters().collect())
            || configuration.is_joint && most_lack(configuration.next_voters().collect())
    }
}
