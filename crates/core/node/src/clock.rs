//! Virtual time, calculated from a wall clock.
//!
//! The page sends every node the same [`ClockSetting`]. Each node calculates virtual time from it and from the wall clock of the machine,
//! which they all share. So nobody has to distribute the time. The [`Clock`] does not read the wall clock: its owner passes the wall time
//! to each call.

use raft_core::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// The lowest rate of virtual time, in virtual seconds per wall second. Only 0, which stops it, is lower.
pub const RATE_MIN: f64 = 0.001;
/// The highest rate of virtual time, in virtual seconds per wall second.
pub const RATE_MAX: f64 = 10.0;
/// The largest gap between two readings of the wall clock that counts in full, in wall milliseconds. A longer gap is a jump: the computer
/// slept, or the browser stopped everything. Of a jump, only this much counts.
pub const LEAP_MS_MAX: f64 = 1_000.0;
/// The longest time between two readings while time runs, in wall milliseconds. It is well below [`LEAP_MS_MAX`], so waiting for a distant
/// deadline is never mistaken for a jump.
pub const WAKE_MS_MAX: f64 = LEAP_MS_MAX / 4.0;
/// A message with a time further ahead than this does not move the clock: a hundred years. It is this long because a machine without
/// a battery starts in 1970, and its peers do not.
pub const WITNESS_AHEAD_MAX: Duration = Duration::from_millis(100 * 365 * 24 * 3_600_000);

/// How virtual time runs from a certain moment on. All nodes have the same setting, so their clocks agree.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClockSetting {
    /// The wall time of that moment, in milliseconds. In a browser: `performance.timeOrigin + performance.now()`.
    pub wall_ms: f64,
    /// The virtual time of that moment.
    pub virtual_now: Instant,
    /// Virtual seconds per wall second. 0 stops virtual time.
    pub rate: f64,
    /// The virtual time at which the clock stops by itself, at the end of a single step.
    pub until: Option<Instant>,
}

/// A clock for virtual time. It never runs backwards, and it limits jumps of the wall clock.
#[derive(Clone, Debug)]
pub struct Clock {
    setting: ClockSetting,
    /// The difference to the time that the setting alone gives, in microseconds. Jumps reduce it. Messages with later times increase it, and so does
    /// a wall clock that is behind the setting.
    offset_us: f64,
    read_at_wall_ms: Option<f64>,
    now: Instant,
}

impl Clock {
    /// Creates a clock with this setting. The first reading never counts as a jump, however old the setting is. If the setting begins in the future,
    /// time begins at the first reading.
    pub fn new(setting: ClockSetting) -> Clock {
        Clock { setting: setting.clamped(), offset_us: 0.0, read_at_wall_ms: None, now: setting.virtual_now }
    }

    /// Changes the setting. The effect of earlier jumps ends, because the new setting contains it.
    pub fn set(&mut self, setting: ClockSetting) {
        *self = Clock { now: self.now, ..Clock::new(setting) };
        self.now = self.now.max(setting.virtual_now);
    }

    /// Returns the virtual time at this wall time.
    pub fn now(&mut self, wall_ms: f64) -> Instant {
        if !wall_ms.is_finite() {
            return self.now;
        }
        if let Some(before_ms) = self.read_at_wall_ms {
            let gap_ms = wall_ms - before_ms;
            let counted_ms = gap_ms.clamp(0.0, LEAP_MS_MAX);
            self.offset_us -= (gap_ms - counted_ms) * self.us_per_ms();
        } else {
            // The setting can come from a machine whose wall clock is ahead. Time then continues from here, instead of standing until this wall clock
            // has caught up.
            self.offset_us += (self.now.0 as f64 - self.course_us(wall_ms)).max(0.0);
        }
        self.read_at_wall_ms = Some(wall_ms);
        self.now = self.now.max(self.bounded(self.course_us(wall_ms)));
        self.now
    }

    /// Moves the clock forward to the time at which a received message was sent, if the clock is behind.
    ///
    /// This also happens while time is paused, because nodes learn of a pause at different moments. In the same way, a clock that jumped
    /// catches up with those that did not.
    pub fn witness(&mut self, wall_ms: f64, sent_at: Instant) {
        // First read the clock: the time since the last reading is not part of the delay.
        self.now(wall_ms);
        let ahead = sent_at.since(self.now);
        if ahead == Duration(0) || ahead > WITNESS_AHEAD_MAX {
            return;
        }
        let sent_at = self.bounded(sent_at.0 as f64);
        if let Some(wall_ms) = self.read_at_wall_ms {
            self.offset_us += (sent_at.0 as f64 - self.course_us(wall_ms)).max(0.0);
        }
        self.now = self.now.max(sent_at);
    }

    /// Does the same as [`Clock::witness`], even beyond the end of a step. Another clock has had a later end, and has already been there.
    pub fn catch_up(&mut self, wall_ms: f64, at: Instant) {
        self.witness(wall_ms, at);
        if at.since(self.now) <= WITNESS_AHEAD_MAX {
            self.now = self.now.max(at);
        }
    }

    /// Returns after how many wall milliseconds to read the clock again, while waiting for a deadline. This can be before the deadline, because
    /// the clock must be read every [`WAKE_MS_MAX`]. Returns `None` if time has stopped, so the deadline does not come.
    pub fn wall_delay_ms(&self, deadline: Instant, wall_ms: f64) -> Option<f64> {
        if deadline <= self.now {
            return Some(0.0);
        }
        if self.stands() {
            return None;
        }
        let left_ms = (deadline.0 as f64 - self.course_us(wall_ms)) / self.us_per_ms();
        Some(if left_ms.is_nan() { WAKE_MS_MAX } else { left_ms.clamp(0.0, WAKE_MS_MAX) })
    }

    /// Returns a setting for the time from now on. A node that boots now gets it. After a jump, it brings all clocks to the same time again.
    pub fn setting(&mut self, wall_ms: f64) -> ClockSetting {
        let virtual_now = self.now(wall_ms);
        ClockSetting { wall_ms, virtual_now, ..self.setting }
    }

    /// Returns how much virtual time was lost to jumps since the setting.
    pub fn lag(&self) -> Duration {
        Duration((-self.offset_us).max(0.0) as u64)
    }

    /// Reports whether time has stopped, because it is paused or has reached the end of a step.
    pub fn stands(&self) -> bool {
        self.setting.rate == 0.0 || self.setting.until.is_some_and(|until| until <= self.now)
    }

    /// Returns the instant at which time is paused, if it is.
    pub fn paused_at(&self) -> Option<Instant> {
        (self.setting.rate == 0.0).then_some(self.now)
    }

    fn us_per_ms(&self) -> f64 {
        self.setting.rate * 1_000.0
    }

    fn course_us(&self, wall_ms: f64) -> f64 {
        self.setting.virtual_now.0 as f64 + (wall_ms - self.setting.wall_ms) * self.us_per_ms() + self.offset_us
    }

    fn bounded(&self, us: f64) -> Instant {
        Instant(us as u64).min(self.setting.until.unwrap_or(Instant::NEVER))
    }
}

impl ClockSetting {
    /// Returns a setting in which virtual time is 0 at this wall time and runs at the same speed.
    pub fn starting_at(wall_ms: f64) -> ClockSetting {
        ClockSetting { wall_ms, virtual_now: Instant(0), rate: 1.0, until: None }
    }

    /// Returns the nearest valid setting, with a rate of 0 or from [`RATE_MIN`] to [`RATE_MAX`].
    pub fn clamped(self) -> ClockSetting {
        let runs = self.rate > 0.0 && self.wall_ms.is_finite();
        ClockSetting { rate: if runs { self.rate.clamp(RATE_MIN, RATE_MAX) } else { 0.0 }, ..self }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const START: ClockSetting = ClockSetting { wall_ms: 5_000.0, virtual_now: Instant(100), rate: 1.0, until: None };

    #[test]
    fn time_runs_at_its_rate() {
        for (rate, us) in [(1.0, 500_000), (0.5, 250_000), (10.0, 5_000_000), (0.001, 500), (0.0, 0)] {
            let mut clock = Clock::new(ClockSetting { rate, ..START });
            assert_eq!(clock.now(5_500.0), Instant(100 + us), "at {rate} ×");
        }
    }

    #[test]
    fn a_clock_that_starts_late_is_on_time_at_once() {
        assert_eq!(Clock::new(START).now(605_000.0), Instant(100 + 600_000_000));
    }

    /// The setting can come from a machine whose clock is fast, and some machines start in 1970.
    #[test]
    fn a_clock_that_is_behind_its_setting_runs_at_once() {
        for behind_ms in [1.0, 25_000.0, 1.7e12] {
            let mut clock = Clock::new(ClockSetting { wall_ms: 5_000.0 + behind_ms, ..START });
            assert_eq!(clock.now(5_000.0), Instant(100), "{behind_ms} ms behind");
            assert_eq!(clock.now(5_700.0), Instant(700_100), "{behind_ms} ms behind");
        }
    }

    /// A page that attaches to a running node can know an earlier time.
    #[test]
    fn a_setting_with_an_earlier_time_does_not_hold_the_clock_up() {
        let mut clock = Clock::new(START);
        assert_eq!(clock.now(8_000.0), Instant(3_000_100));
        clock.set(ClockSetting { wall_ms: 8_000.0, ..START });
        assert_eq!(clock.now(8_000.0), Instant(3_000_100));
        assert_eq!(clock.now(8_010.0), Instant(3_010_100));
    }

    #[test]
    fn time_stops_at_the_end_of_a_step() {
        let mut clock = Clock::new(ClockSetting { until: Some(Instant(50_100)), ..START });
        assert_eq!(clock.now(5_049.0), Instant(49_100));
        assert_eq!(clock.wall_delay_ms(Instant(60_000), 5_049.0), Some(10.9));
        assert_eq!(clock.now(5_070.0), Instant(50_100));
        assert_eq!(clock.wall_delay_ms(Instant(60_000), 5_070.0), None);
        assert_eq!(clock.wall_delay_ms(Instant(50_100), 5_070.0), Some(0.0));
        clock.witness(5_070.0, Instant(70_000));
        assert_eq!(clock.now(5_080.0), Instant(50_100));
    }

    #[test]
    fn a_jump_counts_as_a_second_and_a_message_from_a_peer_corrects_it() {
        let mut clock = Clock::new(START);
        clock.now(5_000.0);
        let hours_ms = 8.0 * 3_600_000.0;
        assert_eq!(clock.now(5_000.0 + hours_ms), Instant(100 + 1_000_000));
        assert_eq!(clock.lag(), Duration::from_millis(hours_ms as u64 - 1_000));
        assert_eq!(clock.now(5_010.0 + hours_ms), Instant(100 + 1_010_000));
        clock.witness(5_010.0 + hours_ms, Instant(3_000_000));
        assert_eq!(clock.now(5_020.0 + hours_ms), Instant(3_010_000));
    }

    /// The time between two readings must not count twice when a message is slightly ahead.
    #[test]
    fn a_message_moves_a_clock_by_no_more_than_it_is_ahead() {
        let mut clock = Clock::new(START);
        clock.now(5_000.0);
        for second in 1..=100_u64 {
            let wall_ms = 5_000.0 + second as f64 * 900.0;
            clock.witness(wall_ms, Instant(100 + second * 900_000 + 500));
            assert_eq!(clock.now(wall_ms), Instant(100 + second * 900_000 + 500));
        }
    }

    #[test]
    fn messages_with_an_old_or_an_impossible_time_change_nothing() {
        let mut clock = Clock::new(START);
        let now = clock.now(6_000.0);
        clock.witness(6_000.0, Instant(7));
        clock.witness(6_000.0, Instant(u64::MAX - 1));
        assert_eq!(clock.now(6_000.0), now);
    }

    #[test]
    fn a_clock_from_1970_catches_up() {
        let (mut clock, today) = (Clock::new(START), Instant(1_800_000_000_000_000));
        clock.witness(6_000.0, today);
        assert_eq!(clock.now(6_001.0), Instant(today.0 + 1_000));
    }

    #[test]
    fn a_wall_clock_that_is_set_back_loses_no_time() {
        let mut clock = Clock::new(START);
        assert_eq!(clock.now(7_000.0), Instant(2_000_100));
        assert_eq!(clock.now(5_500.0), Instant(2_000_100));
        assert_eq!(clock.now(5_600.0), Instant(2_100_100));
    }

    #[test]
    fn waiting_for_a_distant_deadline_is_not_a_jump() {
        let mut clock = Clock::new(ClockSetting { rate: 0.001, ..START });
        let (mut wall_ms, mut wakes) = (5_000.0, 0);
        while clock.now(wall_ms) < Instant(150_100) {
            wall_ms += clock.wall_delay_ms(Instant(150_100), wall_ms).expect("time runs") + 0.1;
            wakes += 1;
        }
        assert!((wall_ms - 155_000.0).abs() < 1.0, "150 virtual ms took until {wall_ms}");
        assert_eq!(clock.lag(), Duration(0));
        assert!(wakes < 700);
    }

    #[test]
    fn a_new_setting_carries_on_from_the_old_one() {
        let mut clock = Clock::new(START);
        clock.now(5_000.0);
        clock.now(50_000.0);
        let slow = ClockSetting { rate: 0.1, ..clock.setting(50_000.0) };
        clock.set(slow);
        assert_eq!(clock.lag(), Duration(0));
        assert_eq!(clock.now(50_100.0), Instant(100 + 1_000_000 + 10_000));
        let mut booted = Clock::new(slow);
        assert_eq!(booted.now(50_100.0), clock.now(50_100.0));
    }

    #[test]
    fn a_pause_ends_where_it_began() {
        let mut clock = Clock::new(START);
        clock.now(5_100.0);
        let paused = ClockSetting { rate: 0.0, ..clock.setting(5_100.0) };
        clock.set(paused);
        assert_eq!(clock.now(900_000.0), Instant(100_100));
        assert_eq!(clock.wall_delay_ms(Instant(100_101), 900_000.0), None);
        let resumed = ClockSetting { rate: 1.0, ..clock.setting(900_000.0) };
        clock.set(resumed);
        assert_eq!(clock.now(900_001.0), Instant(101_100));
    }

    #[test]
    fn a_paused_clock_follows_a_message_from_a_node_that_paused_later() {
        let mut clock = Clock::new(ClockSetting { rate: 0.0, ..START });
        assert_eq!(clock.now(6_000.0), Instant(100));
        clock.witness(6_000.0, Instant(400));
        assert_eq!(clock.now(6_000.0), Instant(400));
        assert!(clock.stands());
        let resumed = ClockSetting { rate: 1.0, ..clock.setting(9_000.0) };
        clock.set(resumed);
        assert_eq!(clock.now(9_001.0), Instant(1_400));
    }

    #[test]
    fn invalid_settings_stop_the_clock() {
        for setting in [
            ClockSetting { rate: f64::NAN, ..START },
            ClockSetting { rate: -1.0, ..START },
            ClockSetting { wall_ms: f64::NAN, ..START },
            ClockSetting { wall_ms: f64::INFINITY, ..START },
        ] {
            let mut clock = Clock::new(setting);
            assert_eq!(clock.now(9_000.0), Instant(100));
            assert!(clock.stands());
        }
        assert_eq!(ClockSetting { rate: 1e9, ..START }.clamped().rate, RATE_MAX);
        assert_eq!(ClockSetting { rate: 1e-9, ..START }.clamped().rate, RATE_MIN);
    }

    #[derive(Clone, Debug)]
    enum Step {
        Read(f64),
        Witness(u64),
        Set { rate: f64, step_us: Option<u64> },
    }

    fn step() -> impl Strategy<Value = Step> {
        prop_oneof![
            8 => (-2_000.0..5_000.0f64).prop_map(Step::Read),
            1 => any::<f64>().prop_map(Step::Read),
            1 => any::<u64>().prop_map(Step::Witness),
            2 => (0..5_000_000u64).prop_map(Step::Witness),
            2 => (0.0..20.0f64, prop::option::of(0..100_000u64))
                .prop_map(|(rate, step_us)| Step::Set { rate, step_us }),
        ]
    }

    proptest! {
        #[test]
        fn it_never_runs_backwards_or_too_far_ahead(steps in prop::collection::vec(step(), 0..60)) {
            let (mut clock, mut wall_ms, mut before) = (Clock::new(START), 5_000.0, Instant(100));
            clock.now(wall_ms);
            for step in steps {
                let mut most_us = 0.0;
                match step {
                    Step::Read(gap_ms) => {
                        wall_ms += if gap_ms.abs() < 1e9 { gap_ms } else { 0.0 };
                        most_us = LEAP_MS_MAX * 1_000.0 * RATE_MAX + 1.0;
                    }
                    Step::Witness(at) => {
                        most_us = Instant(at).since(before).0 as f64;
                        clock.witness(wall_ms, Instant(at));
                    }
                    Step::Set { rate, step_us } => {
                        let setting = clock.setting(wall_ms);
                        let until = step_us.map(|us| setting.virtual_now + Duration(us));
                        clock.set(ClockSetting { rate, until, ..setting });
                    }
                }
                let now = clock.now(wall_ms);
                prop_assert!(now >= before);
                prop_assert!(now.since(before).0 as f64 <= most_us + 2.0, "{:?} after {:?}", now, before);
                prop_assert!(clock.wall_delay_ms(Instant::NEVER, wall_ms).is_none_or(|ms| (0.0..=WAKE_MS_MAX).contains(&ms)));
                before = now;
            }
        }
    }
}
