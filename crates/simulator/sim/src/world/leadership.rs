//! Measures how long the cluster has a leader, and checks that it elects one soon after the last fault.

use node::Node;
use raft_core::{Duration, Features, Instant, NodeId, Role, STRETCH_TENTHS_MIN, Term};

use super::{World, link_position, position};
use crate::check::{Guarantee, Violation, Voters};
use crate::leader_time::LeaderTime;

/// The interval at which the world looks for a leader, in microseconds.
const SAMPLE_US: u64 = 10_000;
/// After the last fault, the cluster must have a leader within this many of the longest election timeouts. They count as
/// the nodes have stretched them, because a single one can be as long as ten configured ones.
const ELECTS_WITHIN: u64 = 10;
/// Each split vote adds one timeout, at most this often. Random timeouts end split votes only by chance: on slow links, one run in a few thousand
/// has them for ten timeouts in a row.
const SPLIT_VOTES_MAX: u64 = 20;

/// The deadline for a leader, after the last fault.
#[derive(Clone, Copy, Debug)]
pub(super) struct LeaderDue {
    at: Instant,
    /// The deadline that neither stretched timeouts nor split votes postpone.
    latest: Instant,
    /// The longest election timeout.
    timeout: Duration,
    split_votes: u64,
    /// The term of the last split vote.
    split_term: Term,
}

impl World<'_> {
    /// Returns how long the cluster has had a leader while there were faults. A branch does not measure this.
    pub fn leader_time(&self) -> LeaderTime {
        self.leader_time
    }

    /// Returns the running leader that a running majority follows in its term, over links that are not cut.
    pub fn followed_leader(&self) -> Option<NodeId> {
        let mut leaders = self.nodes().map(Node::view).filter(|view| view.role == Role::Leader);
        let followed = leaders.find(|leader| {
            self.reaches_majority(leader.id, |node| {
                let view = node.view();
                (view.term, view.leader) == (leader.term, Some(leader.id))
            })
        });
        followed.map(|leader| leader.id)
    }

    /// Reports whether a running node has uncut links to a majority of running voters for which `is` is true.
    fn reaches_majority(&self, id: NodeId, is: impl Fn(&Node) -> bool) -> bool {
        let running = |id: NodeId| self.slots.get(position(id))?.node.as_ref().filter(|node| !node.is_paused());
        let is_open = |from, to| from == to || !self.links[link_position(self.slots.len(), from, to)].settings().cut;
        let counts = |other| running(other).is_some_and(&is) && is_open(id, other) && is_open(other, id);
        running(id).is_some_and(|node| match &self.checker {
            Some(checker) => checker.voters_of(id).is_majority(counts),
            None => Voters::of(node.view().configuration).is_majority(counts),
        })
    }

    /// Accounts for the time until the next event, in which no node changes.
    pub(super) fn watch_leader(&mut self, until: Instant) -> Result<(), Violation> {
        let Some(checker) = &self.checker else { return Ok(()) };
        if !self.healed && self.trial.is_none() && until > self.next_sample {
            let span_us = until.since(self.next_sample).0.div_ceil(SAMPLE_US).saturating_mul(SAMPLE_US);
            let is_led = self.followed_leader().is_some();
            let mut voters = checker.committed_voters().groups.iter().flatten();
            let is_possible = is_led || voters.any(|id| self.reaches_majority(*id, |_| true));
            self.next_sample = self.next_sample + Duration(span_us);
            self.leader_time.add(LeaderTime {
                total_us: span_us,
                possible_us: span_us * u64::from(is_possible),
                led_us: span_us * u64::from(is_led),
            });
        }
        let Some(due) = self.leader_deadline() else {
            return Ok(());
        };
        if self.followed_leader().is_some() || (until > due && self.why_stalled().is_some()) {
            self.leader_due = None;
        } else if until > due {
            self.now = due;
            let detail = format!(
                "the cluster has no leader {ELECTS_WITHIN} election timeouts after the last fault; {}",
                self.describe_nodes()
            );
            return Err(self.violation(Guarantee::ElectsInTime, detail));
        }
        Ok(())
    }

    /// Returns the instant by which the cluster must have a leader. First adds time if two candidates share a new term.
    fn leader_deadline(&mut self) -> Option<Instant> {
        let mut due = self.leader_due?;
        let candidates = self.nodes().map(Node::view).filter(|view| view.role == Role::Candidate);
        let mut terms: Vec<Term> = candidates.map(|view| view.term).collect();
        terms.sort_unstable();
        if let [.., other, term] = terms[..]
            && other == term
            && term > due.split_term
            && due.split_votes < SPLIT_VOTES_MAX
        {
            (due.at, due.split_votes, due.split_term) = (due.at + due.timeout, due.split_votes + 1, term);
            self.leader_due = Some(due);
        }
        Some(due.at.min(due.latest))
    }

    /// Sets the deadline for a leader. The faults are over when the flushes and the links that they delayed have caught
    /// up. A run without extensions has no deadline, so that old files keep their verdicts.
    pub(super) fn expect_leader(&mut self) {
        let flushed = self.slots.iter().filter_map(|slot| slot.disk.last_done());
        let over = flushed.chain(self.latest_us.iter().copied().map(Instant)).fold(self.now, Instant::max);
        let settings = &self.scenario.settings;
        let tenths = self.nodes().map(|node| node.view().stretch_tenths).fold(STRETCH_TENTHS_MIN, u8::max);
        let timeout_us = settings.timing.election_max.0 * u64::from(tenths) / u64::from(STRETCH_TENTHS_MIN);
        self.leader_due = (settings.features != Features::NONE).then(|| LeaderDue {
            at: over + Duration(ELECTS_WITHIN * timeout_us),
            latest: match settings.checks_liveness {
                true => over + Duration(settings.commits_within() * settings.timing.election_max.0),
                false => Instant::NEVER,
            },
            timeout: Duration(timeout_us),
            split_votes: 0,
            split_term: Term(0),
        });
    }
}
