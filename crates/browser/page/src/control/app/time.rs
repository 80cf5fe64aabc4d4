//! Virtual time: one clock for the page, its nodes and the recorder.

use leptos::prelude::*;
use node::clock::{Clock, ClockSetting};
use node::protocol::ToNode;
use page_protocol::ToRecorder;
use raft_core::{Duration, Instant, NodeId};

use super::{App, app};
use crate::control::browser::wall_ms;

/// The length of a single step.
pub(crate) const STEP: Duration = Duration::from_millis(10);
/// The highest speed of a single step, so that it can be seen. In virtual seconds per second of wall time.
const STEP_RATE_MAX: f64 = 0.05;
/// The highest speed at which a message of the present can be clicked. In virtual seconds per second of wall time.
const AIMED_RATE_MAX: f64 = 0.1;

/// After a jump of the page's clock: how long the page waits for messages that nodes have sent meanwhile, in wall
/// milliseconds.
const LEAP_SETTLES_MS: f64 = 200.0;

impl App {
    /// Returns the current virtual time.
    pub(crate) fn now(&self) -> Instant {
        let (now, lag) = {
            let mut clock = self.clock.borrow_mut();
            (clock.now(wall_ms()), clock.lag())
        };
        if lag > Duration(0) {
            // The time of the jump does not count as waiting.
            self.clients.borrow_mut().stood_still();
            self.timers.leap.set(LEAP_SETTLES_MS, || app().settle_leap());
        }
        now
    }

    /// Decides how time continues after a jump of the page's clock.
    ///
    /// If only the page stood still, for example in a dialog of the browser, messages from the nodes have already moved
    /// its clock forward. Otherwise the computer slept, and all clocks continue together from the page's time.
    fn settle_leap(&self) {
        let setting = self.clock.borrow_mut().setting(wall_ms());
        if self.clock.borrow().lag() > Duration(0) {
            self.set_clock(setting);
        }
    }

    /// Reports whether time is stopped.
    pub(crate) fn is_time_stopped(&self) -> bool {
        // In slow motion, the clock also stands for a moment while the page waits for reports.
        let is_paced = self.live_pace().is_some() && !self.signals.stopped.get_untracked();
        self.clock.borrow().stands() && !is_paced
    }

    /// Sets the speed of time. A stopped clock stays stopped.
    pub(crate) fn set_rate(&self, rate: f64) {
        self.change_settings(|settings| settings.rate = rate);
    }

    /// Stops time, or lets it run.
    pub(crate) fn set_stopped(&self, stopped: bool) {
        self.signals.stopped.set(stopped);
        if stopped {
            let setting = ClockSetting {
                rate: 0.0,
                until: None,
                ..self.clock.borrow_mut().setting(wall_ms())
            };
            self.set_clock(setting);
        } else {
            self.you.waits_at_cut.set(false);
            self.run();
            self.follow_story();
        }
    }

    /// Returns the speed of the live cluster while its time runs.
    pub(crate) fn rate(&self) -> f64 {
        let set = || self.signals.settings.with_untracked(|settings| settings.rate);
        self.live_pace().map_or_else(set, |pace| pace.rate)
    }

    /// Stops time, because a person has clicked a message of the present. Returns whether it did: at higher speeds
    /// nobody can aim at a message, so the click meant something else.
    pub(crate) fn hold_time(&self) -> bool {
        let can_aim = self.is_time_stopped() || self.rate() <= AIMED_RATE_MAX;
        if can_aim {
            self.set_stopped(true);
        }
        can_aim
    }

    /// Lets time run for [`STEP`], then stops it.
    pub(crate) fn step_time(&self) {
        self.signals.stopped.set(true);
        let rate = self.signals.settings.get_untracked().rate.min(STEP_RATE_MAX);
        let now = self.clock.borrow_mut().setting(wall_ms());
        self.set_clock(ClockSetting {
            rate,
            until: Some(now.virtual_now + STEP),
            ..now
        });
    }

    /// Moves the clock on by a microsecond if it stands. The story tells an instant only when it is over, and a link cannot divide one.
    pub(super) fn end_instant(&self) {
        let present = self.clock.borrow_mut().setting(wall_ms());
        if self.clock.borrow().stands() && self.rollback.awaited.borrow().is_empty() {
            let next = present.virtual_now + Duration(1);
            self.set_clock(ClockSetting {
                virtual_now: next,
                until: present.until.map(|_| next),
                ..present
            });
        }
    }

    /// Lets time run at the speed that is set, or in slow motion.
    fn run(&self) {
        let setting = ClockSetting {
            rate: self.rate(),
            until: self.live_pace().and_then(|pace| pace.until),
            ..self.clock.borrow_mut().setting(wall_ms())
        };
        self.set_clock(setting);
    }

    /// Sets the time while no node runs. It stands still until [`App::arrived`] was called for all nodes that are
    /// awaited.
    pub(crate) fn set_time(&self, at: Instant) {
        let setting = ClockSetting {
            virtual_now: at,
            rate: 0.0,
            until: None,
            ..self.clock.borrow_mut().setting(wall_ms())
        };
        *self.clock.borrow_mut() = Clock::new(setting);
        self.set_clock(setting);
    }

    /// Stops waiting for a node, because it has started or never will.
    pub(crate) fn arrived(&self, id: NodeId) {
        let mut awaited = self.rollback.awaited.borrow_mut();
        let was_awaited = awaited.contains(&id);
        awaited.retain(|node| *node != id);
        drop(awaited);
        if was_awaited {
            self.run_unless_awaiting();
        }
    }

    /// Lets time run, unless a person has stopped it or a node is still starting after a rollback.
    pub(crate) fn run_unless_awaiting(&self) {
        if self.rollback.awaited.borrow().is_empty() && !self.signals.stopped.get_untracked() {
            self.run();
        }
    }

    fn set_clock(&self, setting: ClockSetting) {
        self.clock.borrow_mut().set(setting);
        self.fleet.borrow().broadcast(&ToNode::SetClock(setting));
        self.send_to_recorder(&ToRecorder::Clock(setting));
        self.wake_clients();
        self.touch();
    }
}
