//! The length of election timeouts: stretched by the delays that a node measures, and staggered by priority. Both are FTQueue's own.
//!
//! The factor grows at once and falls slowly, because a machine that was busy a moment ago will be busy again.

use serde::{Deserialize, Serialize};

use crate::raft::{Out, Raft, RoleState};
use crate::{AppendEntries, Delay, Duration, Event, Features, Instant, LeadershipEvent, Machine, Revision, Term};

/// The factor of timeouts that are not stretched, in tenths.
pub const STRETCH_TENTHS_MIN: u8 = 10;
/// The largest factor by which timeouts are stretched, in tenths.
pub const STRETCH_TENTHS_MAX: u8 = 100;
/// The shortest timeout is stretched to this multiple of a delay.
const MARGIN: u64 = 3;
/// The factor falls by an eighth after this many of the shortest timeouts without a delay that needs it.
const CALM_TIMEOUTS: u64 = 10;
/// Most places that a node stands behind those with higher priorities. More would delay an election for long when these nodes are down.
const RANK_MAX: u32 = 4;
/// A low priority extends no timeout beyond this many of the longest configured ones.
const RANKED_TIMEOUTS_MAX: u64 = 5;

/// The measurements of a node.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Delays {
    /// The factor of election timeouts, in tenths.
    pub(crate) tenths: u8,
    /// When a delay last needed this factor, or the factor last fell.
    since: Instant,
    /// The term and the arrival of the last message from a leader.
    pub(crate) leader_heard: Option<(Term, Instant)>,
    /// The term in which the node last asked for votes, and when.
    votes_asked: Option<(Term, Instant)>,
    /// Whether the node has waited once more for this leader, because its own timer came late.
    woke_late: bool,
}

impl Default for Delays {
    fn default() -> Delays {
        Delays {
            tenths: STRETCH_TENTHS_MIN,
            since: Instant(0),
            leader_heard: None,
            votes_asked: None,
            woke_late: false,
        }
    }
}

impl<M: Machine> Raft<M> {
    /// Returns the election timeout for the `drawn` microseconds: stretched, and longer for a low priority.
    #[inline]
    pub(crate) fn adjusted_timeout(&self, drawn: u64) -> Duration {
        let timing = self.config.timing;
        if self.delays.tenths == STRETCH_TENTHS_MIN && self.options.priorities.is_empty() {
            return Duration(drawn);
        }
        // The ranges of two ranks do not overlap, and a heartbeat interval between them gives the earlier election its time.
        let slot = timing.election_max.0 - timing.election_min.0 + timing.heartbeat.0;
        let wait = slot * u64::from(self.rank());
        // A pre-vote disturbs nobody, and late answers count too. So a pre-candidate asks again at the configured pace.
        if matches!(self.role, RoleState::PreCandidate(_)) {
            return Duration(drawn + wait);
        }
        let room = (timing.election_max.0 * RANKED_TIMEOUTS_MAX).saturating_sub(self.longest_timeout().0);
        Duration(self.stretched(drawn).0 + self.stretched(wait).0.min(room))
    }

    /// Returns the longest election timeout, stretched.
    pub(crate) fn longest_timeout(&self) -> Duration {
        self.stretched(self.config.timing.election_max.0)
    }

    fn stretched(&self, micros: u64) -> Duration {
        Duration(micros * u64::from(self.delays.tenths) / u64::from(STRETCH_TENTHS_MIN))
    }

    /// Returns how many different priorities of voters are above this node's. The leader's does not count: the timer waits for its crash.
    fn rank(&self) -> u32 {
        let voters = self.members.in_force.voters().filter(|id| Some(*id) != self.leader);
        let priorities = voters.fold(0_u128, |set, id| set | 1 << self.options.priority(id));
        (priorities >> (self.options.priority(self.config.id) + 1))
            .count_ones()
            .min(RANK_MAX)
    }

    /// Records that a message from the leader has arrived.
    #[inline]
    pub(crate) fn note_leader_heard(&mut self, out: &mut Out<M>) {
        if self.options.features == Features::NONE {
            return;
        }
        self.delays.woke_late = false;
        if let Some((term, before)) = self.delays.leader_heard.replace((self.hard_state.term, self.now))
            && term == self.hard_state.term
        {
            self.measured(
                Delay::LateHeartbeat,
                self.now.since(before + self.config.timing.heartbeat),
                out,
            );
        }
    }

    /// Reports whether an append with an older commit index than the node's is only a late copy of what the same leader has said since.
    ///
    /// It does not show that the leader is still there. A trickle of such messages would stretch the timeouts, and then prevent every election.
    #[inline]
    pub(crate) fn is_overtaken(&self, append: &AppendEntries<M::Command>) -> bool {
        append.leader_commit < self.commit_index
            && self.options.features.stretch_timeouts
            && self.revision >= Revision::IgnoresOvertakenAppends
            && self.log.term_at(self.commit_index) == Some(append.term)
            && append.prev_log_index.0.saturating_add(append.entries.len() as u64) <= self.commit_index.0
    }

    /// Records that a candidate sends its requests for votes.
    pub(crate) fn note_votes_asked(&mut self) {
        let is_measuring = self.options.features.stretch_timeouts;
        self.delays.votes_asked = is_measuring.then_some((self.hard_state.term, self.now));
    }

    /// Measures how long a voter's answer of this term has taken.
    pub(crate) fn measure_vote(&mut self, term: Term, out: &mut Out<M>) {
        if let Some((asked_in, asked_at)) = self.delays.votes_asked
            && asked_in == term
            && self.leader.is_none()
        {
            self.measured(Delay::RoundTrip, self.now.since(asked_at), out);
        }
    }

    /// Restarts an election timer that ran out while the node itself was held up, once. Returns whether it did.
    pub(crate) fn waits_after_waking(&mut self, late: Duration, out: &mut Out<M>) -> bool {
        let waits = self.options.features.stretch_timeouts
            && late > self.config.timing.heartbeat
            && self.leader.is_some()
            && !self.delays.woke_late;
        if waits {
            self.delays.woke_late = true;
            self.reporter
                .report(out, Event::Leadership(LeadershipEvent::WokeLate { late }));
            self.start_election_timer(out);
        }
        waits
    }

    /// Adjusts the factor of timeouts to a delay.
    #[inline]
    pub(crate) fn measured(&mut self, kind: Delay, took: Duration, out: &mut Out<M>) {
        if took.0.saturating_mul(MARGIN) > self.config.timing.election_min.0 || self.delays.tenths != STRETCH_TENTHS_MIN
        {
            self.adjust_stretch(kind, took, out);
        }
    }

    #[cold]
    fn adjust_stretch(&mut self, kind: Delay, took: Duration, out: &mut Out<M>) {
        if !self.options.features.stretch_timeouts {
            return;
        }
        let timing = self.config.timing;
        let (least, most, before) = (
            u64::from(STRETCH_TENTHS_MIN),
            u64::from(STRETCH_TENTHS_MAX),
            u64::from(self.delays.tenths),
        );
        // No timeout bridges a longer delay: that was an outage.
        let took_us = if took.0 > timing.election_max.0 * most / least {
            0
        } else {
            took.0
        };
        // One delay can be an accident, so the factor needs several to reach its limit.
        let needed = (took_us * MARGIN * least / timing.election_min.0).clamp(least, most.min(before * MARGIN));
        let calm = self.now.since(self.delays.since).0 / (timing.election_min.0 * CALM_TIMEOUTS);
        let tenths = (0..calm.min(most)).fold(before, |tenths, _| tenths * 7 / 8).max(needed);
        if needed >= before || calm > 0 {
            self.delays.since = self.now;
        }
        if tenths == before {
            return;
        }
        self.delays.tenths = tenths as u8;
        let cause = (tenths > before).then_some((kind, took));
        self.reporter.report(
            out,
            Event::Leadership(LeadershipEvent::TimeoutsStretched { tenths: tenths as u8, cause }),
        );
        if tenths > before && kind != Delay::LateTimer && !matches!(self.role, RoleState::Leader(_)) {
            let more = self.draw_timeout().0.saturating_sub(self.timer.timeout.0);
            self.timer.timeout.0 += more;
            self.timer.deadline = self.timer.deadline + Duration(more);
        }
    }
}
