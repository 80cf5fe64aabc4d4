//! The one timer of a node: the election timeout of a follower or candidate, or the heartbeat interval of a leader (§5.2).

use rand::RngExt;
use serde::{Deserialize, Serialize};

use super::{Out, Raft, RoleState};
use crate::decisions::Decides;
use crate::{Delay, Duration, EDITED_TIMEOUT_MS_MAX, Event, IgnoreReason, Instant, Machine, Malformed, Timing};

/// The running timer: the election timeout of a follower or candidate, or the heartbeat interval of a leader.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Timer {
    pub(super) deadline: Instant,
    pub(super) timeout: Duration,
    /// Whether the election timeout has passed, and the election waits for the disk.
    put_off: bool,
}

impl<M: Machine> Raft<M> {
    /// Handles the end of the timer.
    #[inline(never)]
    pub(crate) fn timer_ended(&mut self, out: &mut Out<M>) {
        let (early, late) = (self.timer.deadline.since(self.now), self.now.since(self.timer.deadline));
        self.measured(Delay::LateTimer, late, out);
        if matches!(self.role, RoleState::Leader(_)) {
            self.heartbeat_timed_out(Duration(self.timer.timeout.0.saturating_sub(early.0)), out);
        } else if !self.waits_after_waking(late, out) {
            self.election_timed_out(out);
        }
    }

    /// Starts the election timer with a new random timeout, and reports it as an event.
    pub(super) fn start_election_timer(&mut self, out: &mut Out<M>) {
        self.restart_election_timer();
        self.reporter
            .report(out, Event::ElectionTimerSet { timeout: self.timer.timeout });
    }

    /// Starts the election timer with a new random timeout, without an event. Heartbeats use this, because their events would hide
    /// the others.
    #[inline]
    pub(super) fn restart_election_timer(&mut self) {
        let timeout = self.draw_timeout();
        self.timer = Timer { deadline: self.now + timeout, timeout, put_off: false };
    }

    /// Draws an election timeout. It is random, so that one node usually stands before the others (§5.2).
    #[inline]
    pub(super) fn draw_timeout(&mut self) -> Duration {
        let timing = self.config.timing;
        let drawn = self.rng.random_range(timing.election_min.0..=timing.election_max.0);
        let decided = self.decided_timeout(drawn);
        // Extension: measured delays and a low priority make the timeout longer.
        self.adjusted_timeout(decided)
    }

    /// Returns the election timeout for so many drawn microseconds. Its line counts in milliseconds.
    #[inline]
    pub(super) fn decided_timeout(&mut self, drawn_us: u64) -> u64 {
        let Timing { election_min, election_max, .. } = self.config.timing;
        let [drawn, shortest, longest] = [drawn_us, election_min.0, election_max.0].map(|us| us / 1_000);
        match self.decider.election_timeout(drawn, shortest, longest) {
            same if same == drawn => drawn_us,
            other => other.clamp(1, EDITED_TIMEOUT_MS_MAX) * 1_000,
        }
    }

    /// Lets the election timer end after `timeout`, unless it ends earlier anyway.
    pub(super) fn shorten_election_timer(&mut self, timeout: Duration, out: &mut Out<M>) {
        let deadline = self.now + timeout;
        if deadline < self.timer.deadline {
            (self.timer.deadline, self.timer.timeout) = (deadline, timeout);
            self.reporter.report(out, Event::ElectionTimerSet { timeout });
        }
    }

    /// Restarts the heartbeat timer.
    pub(super) fn start_heartbeat_timer(&mut self) {
        let timeout = self.config.timing.heartbeat;
        self.timer = Timer { deadline: self.now + timeout, timeout, put_off: false };
    }

    /// Delays an election, because a write is in progress.
    ///
    /// The node's vote for itself would have to wait for this write, and its requests for votes would wait with it. If the disk is
    /// slower than the timer, the next timeout would then drop these requests, again and again, and the node would never ask anyone.
    pub(super) fn put_off_election(&mut self, out: &mut Out<M>) {
        let timeout = self.timer.timeout;
        self.reporter.report(out, Event::ElectionPutOff { timeout });
        self.timer.deadline = self.now + timeout;
        self.timer.put_off = true;
    }

    /// Adjusts the election timer of a follower or candidate after a write has finished.
    ///
    /// - If a vote became durable, the node sends it only now. The timer restarts, so that the election has its full time.
    /// - If the timer ran out during the write and the host gave no tick, the host was busy with the write and did not process
    ///   messages either. The timer restarts, because a message of the leader may be waiting.
    /// - If the host did give a tick, no leader had sent a message. The node becomes candidate as soon as no write is in progress.
    pub(super) fn reset_timer_after_write(&mut self, hard_state_is_new: bool) {
        let voted = hard_state_is_new && self.hard_state.voted_for.is_some() && self.hard_state_counts();
        let voted = voted && (self.hard_state.voted_for == Some(self.config.id) || self.decider.restarts_timer(true));
        let missed = !self.timer.put_off && self.now >= self.timer.deadline;
        if voted || missed {
            self.timer.deadline = self.now + self.timer.timeout;
            self.timer.put_off = false;
        } else if self.timer.put_off && !self.waits_for_disk() {
            self.timer.deadline = self.now;
        }
    }

    /// Restarts the timer with another timing.
    #[cold]
    pub(crate) fn set_timing(&mut self, timing: Timing, out: &mut Out<M>) {
        if timing.check().is_err() {
            let what = Malformed::Timing;
            return self.ignore(self.config.id, IgnoreReason::Malformed { what }, out);
        }
        self.config.timing = timing;
        match self.role {
            RoleState::Leader(_) => self.start_heartbeat_timer(),
            _ => self.start_election_timer(out),
        }
    }
}
