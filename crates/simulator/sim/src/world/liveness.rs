//! Checks liveness, as TigerBeetle's simulator does: a majority becomes healthy, all other faults stay, and the cluster must commit.
//!
//! A check after the end of all faults misses a cluster that needs every node. The deadline here depends only on the configured timers.

use node::NodeInput;
use node::protocol::{Reply, Request, RequestId};
use raft_core::{Duration, Instant, NodeId, Role, Term};
use trace::RunEventKind;

use super::{Event, FAULTS_NUMBER, World, link_position, position};
use crate::check::{Checker, Guarantee, Violation};
use crate::fault::{Class, FaultSpec, bit_of};
use crate::hash;
use crate::healthy_set::HealthySet;

/// The request with which the world asks leaders for a commit.
pub(super) const PROBE: RequestId = RequestId((FAULTS_NUMBER as u64) << 40 | u32::MAX as u64);
/// The time after which a leader is asked again, if it has refused.
const ASKS_EVERY: Duration = Duration::from_millis(10);

/// A check in progress.
#[derive(Clone, Debug)]
pub(super) struct Trial {
    pub(super) healthy: HealthySet,
    /// When the flushes and the links of the set have caught up with their earlier faults.
    since: Instant,
    /// The leaders that have the request, each with when it may get it again.
    asked: Vec<(NodeId, Term, Instant)>,
    committed_at: Option<Instant>,
}

impl World<'_> {
    /// Reports whether a node belongs to the healthy set of a check in progress.
    pub(super) fn is_healthy(&self, id: NodeId) -> bool {
        self.trial.as_ref().is_some_and(|trial| trial.healthy.has(id))
    }

    /// Reports whether a direction of a link is cut until the check ends. Messages that are late then never arrive.
    pub(super) fn is_cut_for_good(&self, from: NodeId, to: NodeId) -> bool {
        self.trial.is_some() && self.links[link_position(self.slots.len(), from, to)].settings().cut
    }

    /// Reports whether the disk of a node completes no flush until the check ends.
    pub(super) fn is_disk_stalled(&self, id: NodeId) -> bool {
        self.trial.is_some() && self.active().any(|fault| fault.what == FaultSpec::LateFlush { node: id })
    }

    /// Runs the check, and returns the time until the commit. Returns `None` if Raft promises none. Call [`World::heal`] after this.
    ///
    /// # Errors
    /// There is no commit in time, or a checker found another violation.
    pub(crate) fn check_liveness(&mut self) -> Result<Option<Duration>, Violation> {
        let is_of_all = self.settings().needs_running_majority();
        let (healthy, time) = if is_of_all {
            (Some(self.running_majority()), self.time_to_commit_edited())
        } else {
            (
                self.draw_healthy_set(),
                Duration(self.settings().commits_within() * self.settings().timing.election_max.0),
            )
        };
        let Some(healthy) = healthy.filter(|_| self.timers_too_short().is_none()) else {
            return Ok(None);
        };
        let since = self.make_healthy(healthy)?;
        let due = since + time;
        self.run_until(since, |_| false)?;
        while self.now < due && !self.has_ended() {
            self.probe_leaders()?;
            if let Some(at) = self.trial.as_ref().and_then(|trial| trial.committed_at) {
                return Ok(Some(at.since(since)));
            }
            let until = due.min(self.now + ASKS_EVERY).min(self.last);
            if !self.step(until)? {
                self.now = self.now.max(until);
            }
        }
        // A change that was planned before can have made other nodes the voters.
        if self.has_ended() || !(is_of_all || self.is_majority_everywhere(&healthy.ids().collect::<Vec<_>>())) {
            return Ok(None);
        }
        let detail = format!(
            "a healthy majority has committed nothing in {} election timeouts; {healthy}; {}",
            self.settings().commits_within(),
            self.describe_nodes()
        );
        Err(self.violation(Guarantee::CommitsInTime, detail))
    }

    /// Draws voters with their data that are a majority of every configuration in force, and mostly no more than that.
    fn draw_healthy_set(&self) -> Option<HealthySet> {
        let is_voter =
            |id: &NodeId| self.checker.iter().flat_map(Checker::groups_in_force).any(|group| group.contains(id));
        let mut nodes = self.ids();
        nodes.retain(|id| is_voter(id) && !self.lacks_data(*id));
        if nodes.is_empty() || !self.is_majority_everywhere(&nodes) {
            return None;
        }
        let drawn = |id: &NodeId| hash::of_words(&[self.settings().seed, self.now.0, id.0.into()]);
        let mut leaving = nodes.clone();
        leaving.retain(|id| drawn(id) % 8 != 0);
        leaving.sort_by_key(drawn);
        for id in leaving {
            let rest: Vec<NodeId> = nodes.iter().copied().filter(|other| *other != id).collect();
            if self.is_majority_everywhere(&rest) {
                nodes = rest;
            }
        }
        Some(HealthySet::of(nodes.into_iter().map(bit_of).sum(), self.settings()))
    }

    fn is_majority_everywhere(&self, nodes: &[NodeId]) -> bool {
        let is_majority = |group: &Vec<NodeId>| 2 * group.iter().filter(|id| nodes.contains(id)).count() > group.len();
        self.checker.as_ref().is_some_and(|checker| checker.groups_in_force().all(is_majority))
    }

    /// Starts the check. Returns when the set is healthy.
    fn make_healthy(&mut self, healthy: HealthySet) -> Result<Instant, Violation> {
        let flushed = healthy.ids().filter_map(|id| self.slots[position(id)].disk.last_done());
        let links = healthy.ids().flat_map(|from| healthy.ids().map(move |to| (from, to)));
        let arrived = links.map(|(from, to)| Instant(self.latest_us[link_position(self.slots.len(), from, to)]));
        let since = flushed.chain(arrived).fold(self.now, Instant::max);
        self.coverage.close();
        self.trial = Some(Box::new(Trial { healthy, since, asked: Vec::new(), committed_at: None }));
        self.report(|| RunEventKind::FaultBegan { fault: healthy.fault_number(), text: healthy.to_string() });
        let ending: Vec<_> = self.active.extract_if(.., |(_, fault)| ends_for(healthy, fault.what)).collect();
        self.update_effects();
        for (number, fault) in ending {
            self.fault_ends(number, fault.what)?;
        }
        self.set_links();
        self.set_full();
        for node in healthy.ids() {
            self.slots[position(node)].doomed = None;
            self.schedule(self.now, Event::Boot { node });
        }
        Ok(since)
    }

    /// Ends the check, if one is in progress.
    pub(super) fn end_trial(&mut self) {
        if let Some(trial) = self.trial.take() {
            let fault = trial.healthy.fault_number();
            self.report(|| RunEventKind::FaultEnded { fault });
        }
    }

    /// Gives each node that considers itself leader a new command, unless it has one.
    fn probe_leaders(&mut self) -> Result<(), Violation> {
        for position in 0..self.slots.len() {
            let (Some(trial), Some(node)) = (&mut self.trial, &self.slots[position].node) else {
                continue;
            };
            let (view, now) = (node.view(), self.now);
            let has_it =
                |(id, term, again): &(NodeId, Term, Instant)| (*id, *term) == (view.id, view.term) && now < *again;
            if view.role == Role::Leader && !trial.asked.iter().any(has_it) {
                trial.asked.retain(|(id, ..)| *id != view.id);
                trial.asked.push((view.id, view.term, Instant::NEVER));
                let nonce = hash::of_words(&[trial.since.0, now.0, position as u64]);
                let (request, body) = (PROBE, Request::OpenSession { nonce });
                self.input(position, NodeInput::Request { request, body })?;
                self.due.is_stale = true;
            }
        }
        Ok(())
    }

    /// Handles the answer of a node to [`PROBE`].
    pub(super) fn probe_answered(&mut self, from: NodeId, reply: Reply) {
        let Some(trial) = &mut self.trial else { return };
        if matches!(reply, Reply::SessionOpened(_)) {
            trial.committed_at.get_or_insert(self.now);
        }
        for (_, _, again) in trial.asked.iter_mut().filter(|(id, ..)| *id == from) {
            *again = self.now + ASKS_EVERY;
        }
    }
}

/// Reports whether a fault ends when a set becomes healthy. Faults of links and of all nodes stay, and spare the set.
fn ends_for(healthy: HealthySet, fault: FaultSpec) -> bool {
    let profile = fault.profile();
    match profile.class {
        Class::Node => profile.nodes.iter().any(|node| healthy.has(*node)),
        // These are the requests of a person, who stops to repeat them.
        Class::Admin => true,
        Class::Links | Class::Data | Class::Client => false,
    }
}
