//! The stretch of virtual time that the timeline shows.

use raft_core::Instant;

/// The shortest stretch, in microseconds.
pub const SPAN_US_MIN: f64 = 200.0;
/// The longest stretch, in microseconds: a day.
pub const SPAN_US_MAX: f64 = 86_400_000_000.0;
/// The share of the picture after the present, so that messages in flight can be seen arriving.
const AHEAD: f64 = 0.04;
/// The share of the picture before an instant that is kept in view.
const BEFORE_KEPT: f64 = 0.15;

/// The longest stretch that the view chooses by itself, in microseconds.
const SUITED_US_MAX: f64 = 1_000_000.0;

/// A stretch of time, and the width in which it is drawn.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Viewport {
    start_us: f64,
    span_us: f64,
    width_px: f64,
    follows: bool,
    /// An instant that must stay in view while it follows the present.
    kept: Option<Instant>,
}

/// A line of the axis.
#[derive(Clone, Debug, PartialEq)]
pub struct Tick {
    /// The distance from the left, in pixels.
    pub x: f64,
    /// The text at the line.
    pub label: String,
}

impl Viewport {
    /// Shows one second and follows the present.
    pub fn new() -> Viewport {
        Viewport { start_us: 0.0, span_us: 1_000_000.0, width_px: 1.0, follows: true, kept: None }
    }

    /// Reports whether it follows the present.
    pub fn follows(&self) -> bool {
        self.follows
    }

    /// Returns the width in pixels.
    pub fn width_px(&self) -> f64 {
        self.width_px
    }

    /// Sets the width in pixels.
    pub fn set_width(&mut self, width_px: f64) {
        self.width_px = width_px.max(1.0);
    }

    /// Returns the first instant in view.
    pub fn start(&self) -> Instant {
        Instant(self.start_us.max(0.0) as u64)
    }

    /// Returns the last instant in view.
    pub fn end(&self) -> Instant {
        Instant((self.start_us + self.span_us).max(0.0) as u64)
    }

    /// Returns the instant in the middle.
    pub fn middle(&self) -> Instant {
        Instant((self.start_us + self.span_us / 2.0).max(0.0) as u64)
    }

    /// Returns how many microseconds a pixel has.
    pub fn us_per_px(&self) -> f64 {
        self.span_us / self.width_px
    }

    /// Returns the position of an instant, in pixels from the left.
    pub fn x(&self, at: Instant) -> f64 {
        (at.0 as f64 - self.start_us) / self.us_per_px()
    }

    /// Returns the instant at a position.
    pub fn at(&self, x: f64) -> Instant {
        Instant((self.start_us + x * self.us_per_px()).max(0.0) as u64)
    }

    /// Notes the present. The view moves with it if it follows it.
    pub fn come(&mut self, now: Instant) {
        if self.follows {
            self.start_us = now.0 as f64 - self.span_us * (1.0 - AHEAD);
            let latest_us = self.kept.map_or(f64::MAX, |kept| kept.0 as f64 - self.span_us * BEFORE_KEPT);
            if self.start_us > latest_us {
                (self.start_us, self.follows) = (latest_us, false);
            }
        }
    }

    /// Follows the present until this instant is near the left end, and then stays there.
    pub fn keep(&mut self, at: Instant, now: Instant) {
        (self.kept, self.follows) = (Some(at), true);
        self.come(now);
    }

    /// Follows the present again, if only [`Viewport::keep`] has stopped that.
    pub fn release(&mut self, now: Instant) {
        let is_held = |kept: Instant| (self.x(kept) / self.width_px - BEFORE_KEPT).abs() < 1e-3;
        if self.follows || self.kept.is_some_and(is_held) {
            self.follow(now);
        }
        self.kept = None;
    }

    /// Follows the present again.
    pub fn follow(&mut self, now: Instant) {
        (self.kept, self.follows) = (None, true);
        self.come(now);
    }

    /// Moves the view by pixels; positive numbers go to later times. A view that reaches the present follows it again.
    pub fn pan(&mut self, px: f64, now: Instant) {
        self.start_us += px * self.us_per_px();
        self.follows = false;
        self.bound(now);
    }

    /// Shows `factor` times as much time. The instant at `x` keeps its place, or the present if the view follows it.
    pub fn zoom(&mut self, factor: f64, x: f64, now: Instant) {
        let kept = self.start_us + x * self.us_per_px();
        self.span_us = (self.span_us * factor).clamp(SPAN_US_MIN, SPAN_US_MAX);
        if self.follows {
            return self.come(now);
        }
        self.start_us = kept - x * self.us_per_px();
        self.bound(now);
    }

    /// Shows as much time as a person can follow at this rate, in virtual seconds for each wall second.
    pub fn suit(&mut self, rate: f64) {
        const WALL_US_IN_VIEW: f64 = 6_000_000.0;
        const US_MIN: f64 = 60_000.0;
        self.span_us = (rate * WALL_US_IN_VIEW).clamp(US_MIN, SUITED_US_MAX);
    }

    /// Shows more time if the kept instant and the present do not both fit, but no more than at full speed.
    pub fn widen_for_kept(&mut self, now: Instant) {
        if let Some(kept) = self.kept {
            let needed_us = now.since(kept).0 as f64 / (1.0 - AHEAD - BEFORE_KEPT) * 1.01;
            self.span_us = self.span_us.max(needed_us.min(SUITED_US_MAX));
        }
    }

    /// Shows everything from `first` to the present.
    pub fn fit(&mut self, first: Instant, now: Instant) {
        let all = now.since(first).0 as f64;
        self.span_us = (all / (1.0 - AHEAD) * 1.01).clamp(SPAN_US_MIN, SPAN_US_MAX);
        self.follow(now);
    }

    /// Shows the time between two instants.
    pub fn span(&mut self, from: Instant, until: Instant, now: Instant) {
        self.span_us = (until.since(from).0 as f64).clamp(SPAN_US_MIN, SPAN_US_MAX);
        self.start_us = from.0 as f64;
        self.follows = false;
        self.bound(now);
    }

    /// Stops following the present.
    pub fn stay(&mut self) {
        self.follows = false;
    }

    /// Moves an instant to the left end.
    pub fn begin_at(&mut self, at: Instant, now: Instant) {
        self.start_us = at.0 as f64;
        self.follows = false;
        self.bound(now);
    }

    /// Moves the view to an instant that is not in it, without zooming.
    pub fn show(&mut self, at: Instant, now: Instant) {
        if at < self.start() || at > self.end() {
            self.follows = false;
            self.start_us = at.0 as f64 - self.span_us / 2.0;
            self.bound(now);
        }
    }

    /// Returns the lines of the axis, at round numbers of seconds and at least `apart_px` from each other.
    pub fn ticks(&self, apart_px: f64) -> Vec<Tick> {
        let step_us = round_step(apart_px * self.us_per_px());
        let decimals = decimals(step_us);
        let first = (self.start_us.max(0.0) / step_us).ceil() as u64;
        let last = ((self.start_us + self.span_us) / step_us).floor().max(0.0) as u64;
        (first..=last)
            .map(|number| {
                let us = number as f64 * step_us;
                Tick { x: (us - self.start_us) / self.us_per_px(), label: format!("{:.decimals$}", us / 1e6) }
            })
            .collect()
    }

    /// Keeps a part of the run in view.
    fn bound(&mut self, now: Instant) {
        let latest = (now.0 as f64 - self.span_us * (1.0 - AHEAD)).max(-self.span_us * 0.5);
        if self.start_us >= latest {
            self.start_us = latest;
            (self.kept, self.follows) = (None, true);
        }
        self.start_us = self.start_us.max((-self.span_us * 0.5).min(latest));
    }
}

impl Default for Viewport {
    fn default() -> Viewport {
        Viewport::new()
    }
}

/// Returns the least of 1, 2, 5, 10, 20… that is at least `least_us`.
fn round_step(least_us: f64) -> f64 {
    let mut power = 1.0;
    while power * 10.0 < least_us {
        power *= 10.0;
    }
    let step = [1.0, 2.0, 5.0].into_iter().map(|digit| digit * power).find(|&step| step >= least_us);
    step.unwrap_or(power * 10.0)
}

/// Returns how many decimals of a second are needed for instants that are `step_us` apart.
fn decimals(step_us: f64) -> usize {
    let (mut decimals, mut unit_us) = (0, 1e6);
    while unit_us > step_us && decimals < 6 {
        unit_us /= 10.0;
        decimals += 1;
    }
    decimals
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Instant = Instant(10_000_000);

    fn viewport() -> Viewport {
        let mut viewport = Viewport::new();
        viewport.set_width(1_000.0);
        viewport.come(NOW);
        viewport
    }

    #[test]
    fn now_stays_in_view_while_it_is_followed() {
        let mut viewport = viewport();
        for us in [10_000_000, 11_000_000, 99_000_000] {
            viewport.come(Instant(us));
            assert_eq!(viewport.x(Instant(us)).round(), 960.0);
        }
    }

    #[test]
    fn a_kept_instant_does_not_scroll_out_of_view() {
        let (mut viewport, crash, later) = (Viewport::new(), Instant(5_000_000), Instant(60_000_000));
        viewport.keep(crash, crash);
        viewport.come(Instant(5_300_000));
        assert!(viewport.follows() && viewport.end() > Instant(5_300_000));
        viewport.come(later);
        assert!(!viewport.follows() && viewport.start() < crash && viewport.end() > Instant(5_800_000));
        let mut panned = viewport;
        panned.pan(-0.5, later);
        panned.release(later);
        assert!(!panned.follows());
        viewport.release(later);
        assert!(viewport.follows() && viewport.end() > later);
    }

    #[test]
    fn panning_stops_following_and_coming_back_follows() {
        let mut viewport = viewport();
        viewport.pan(-300.0, NOW);
        assert!(!viewport.follows());
        let before = viewport;
        viewport.come(Instant(20_000_000));
        assert_eq!(viewport, before);
        viewport.pan(100_000.0, NOW);
        assert!(viewport.follows());
        assert_eq!(viewport.x(NOW).round(), 960.0);
    }

    #[test]
    fn the_instant_under_the_pointer_stays_there_when_zoomed() {
        let mut viewport = viewport();
        viewport.pan(-5_000.0, NOW);
        let before = viewport.at(250.0);
        viewport.zoom(0.5, 250.0, NOW);
        assert_eq!(viewport.at(250.0), before);
        assert_eq!(viewport.us_per_px(), 500.0);
    }

    #[test]
    fn no_gesture_leaves_the_run() {
        let mut viewport = viewport();
        for (px, factor) in [(1e9, 1e9), (-1e12, 1e-9), (f64::from(f32::MAX), 3.0), (-1e15, 1e9)] {
            viewport.pan(px, NOW);
            viewport.zoom(factor, 400.0, NOW);
            assert!(viewport.start() <= NOW, "after {px} and {factor}");
            assert!((SPAN_US_MIN..=SPAN_US_MAX).contains(&(viewport.us_per_px() * 1_000.0)));
            assert!(viewport.ticks(80.0).len() <= 14);
        }
    }

    #[test]
    fn everything_fits() {
        let mut viewport = viewport();
        viewport.fit(Instant(2_000_000), NOW);
        assert!(viewport.x(Instant(2_000_000)) >= 0.0);
        assert!(viewport.x(NOW) <= 1_000.0);
    }

    #[test]
    fn ticks_stand_at_round_numbers() {
        let labels: Vec<String> = viewport().ticks(90.0).into_iter().map(|tick| tick.label).collect();
        assert_eq!(labels[..3], ["9.1", "9.2", "9.3"]);
        let mut close = viewport();
        close.zoom(0.01, 0.0, NOW);
        assert_eq!(close.ticks(90.0)[0].label.split('.').nth(1).map(str::len), Some(3));
    }
}
