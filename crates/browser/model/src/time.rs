//! Virtual time: one clock for the page, its nodes and the recorder.

use node::clock::{Clock, ClockSetting};
use node::protocol::ToNode;
use page_protocol::{LIVE, ToRecorder};
use raft_core::{Duration, Instant};

use super::Model;
use super::alarms::Alarm;

/// The length of a single step.
pub const STEP: Duration = Duration::from_millis(10);
/// The highest speed of a single step, so that it can be seen. In virtual seconds per second of wall time.
const STEP_RATE_MAX: f64 = 0.05;
/// The highest speed at which a message of the present can be clicked. In virtual seconds per second of wall time.
const AIMED_RATE_MAX: f64 = 0.1;
/// After a jump of the page's clock: how long the page waits for messages that nodes have sent meanwhile, in wall milliseconds.
const LEAP_SETTLES_MS: f64 = 200.0;

impl Model {
    /// Returns the virtual time of the last step.
    pub fn now(&self) -> Instant {
        self.now
    }

    pub(super) fn read_clock(&mut self) {
        self.now = self.clock.now(self.wall_ms);
        if self.clock.lag() > Duration(0) {
            // The time of the jump does not count as waiting.
            self.clients.stood_still(self.wall_ms);
            self.set_alarm(Alarm::Leap, LEAP_SETTLES_MS);
        }
    }

    /// Decides how time continues after a jump of the page's clock.
    ///
    /// If only the page stood still, for example in a dialog of the browser, messages from the nodes have already moved its clock
    /// forward. Otherwise the computer slept, and all clocks continue together from the page's time.
    pub(super) fn settle_leap(&mut self) {
        if self.clock.lag() > Duration(0) {
            let setting = self.clock_setting();
            self.set_clock(setting);
        }
    }

    /// Reports whether a person has stopped time.
    pub fn is_stopped(&self) -> bool {
        self.is_stopped
    }

    /// Reports whether time stands, other than for a moment of slow motion in which the page waits for reports.
    pub fn is_time_stopped(&self) -> bool {
        let is_paced = self.live_pace().is_some() && !self.is_stopped;
        self.clock.stands() && !is_paced
    }

    /// Stops time, or lets it run.
    pub(super) fn set_stopped(&mut self, stopped: bool) {
        self.is_stopped = stopped;
        if stopped {
            let setting = ClockSetting { rate: 0.0, until: None, ..self.clock_setting() };
            self.set_clock(setting);
        } else {
            self.console.waits_at_cut = false;
            self.run_clock();
            self.follow_story();
        }
    }

    /// Returns the speed of the live cluster while its time runs.
    pub fn rate(&self) -> f64 {
        self.live_pace().map_or(self.settings.rate, |pace| pace.rate)
    }

    /// Reports whether a person can aim at a message of the present. At higher speeds, a click there means something else.
    pub fn can_aim_at_messages(&self) -> bool {
        self.is_time_stopped() || self.rate() <= AIMED_RATE_MAX
    }

    /// Lets time run for [`STEP`], then stops it.
    pub(super) fn step_time(&mut self) {
        self.is_stopped = true;
        let setting = ClockSetting {
            rate: self.settings.rate.min(STEP_RATE_MAX),
            until: Some(self.now + STEP),
            ..self.clock_setting()
        };
        self.set_clock(setting);
    }

    /// Moves the clock on by a microsecond if it stands. The story tells an instant only when it is over, and a link cannot divide one.
    pub(super) fn end_instant(&mut self) {
        if self.clock.stands() && !self.awaits_nodes() {
            let present = self.clock_setting();
            let next = present.virtual_now + Duration(1);
            self.set_clock(ClockSetting { virtual_now: next, until: present.until.and(Some(next)), ..present });
        }
    }

    /// Moves the clock beyond each instant at which a branch leaves the live run. The clocks of the nodes can be ahead of the page's, and a
    /// later click must not get into the past of a branch.
    pub(super) fn pass_forks(&mut self) {
        let forks = self.panel.runs.iter().filter_map(|run| run.branched_from);
        let last = forks.filter(|(parent, _)| *parent == LIVE).map(|(_, at)| at).max();
        if let Some(at) = last {
            self.pass_instant(at);
        }
    }

    /// Moves the clock beyond an instant that a node has reached.
    pub(super) fn pass_instant(&mut self, at: Instant) {
        if self.now <= at {
            self.clock.catch_up(self.wall_ms, at + Duration(1));
            let setting = self.clock_setting();
            self.set_clock(setting);
        }
    }

    /// Lets time run at the speed that is set, or in slow motion.
    fn run_clock(&mut self) {
        let setting = ClockSetting {
            rate: self.rate(),
            until: self.live_pace().and_then(|pace| pace.until),
            ..self.clock_setting()
        };
        self.set_clock(setting);
    }

    /// Lets time run, unless a person has stopped it or a node is still starting after a rollback.
    pub(super) fn run_unless_awaiting(&mut self) {
        if !self.awaits_nodes() && !self.is_stopped {
            self.run_clock();
        }
    }

    /// Sets the clock to an instant, which can be an earlier one, and leaves it stopped. Call this only while no node runs.
    pub(super) fn set_time(&mut self, at: Instant) {
        let setting = ClockSetting { virtual_now: at, rate: 0.0, until: None, ..self.clock_setting() };
        self.clock = Clock::new(setting);
        self.set_clock(setting);
    }

    /// Returns the setting with which another clock runs like the page's from now on.
    pub(super) fn clock_setting(&mut self) -> ClockSetting {
        self.clock.setting(self.wall_ms)
    }

    fn set_clock(&mut self, setting: ClockSetting) {
        self.clock.set(setting);
        self.read_clock();
        self.broadcast(&ToNode::SetClock(setting));
        self.send_to_recorder(ToRecorder::Clock(setting));
        self.wake_clients();
        self.touch();
    }
}
