//! The axis of the folded timeline: each episode gets room, and the idle time between two episodes is folded.

use raft_core::{Duration, Instant};

/// The width of a fold, and of a pause that is too short to be one. In pixels.
const FOLD_PX: f64 = 64.0;
const SEAM_PX: f64 = 16.0;
/// The shortest pause that is a fold.
const FOLD_MIN: Duration = Duration::from_millis(100);
/// An episode is so many pixels wide for the square root of its milliseconds, so that a push and an election both fit.
const EPISODE_PX: f64 = 22.0;
const EPISODE_PX_MAX: f64 = 440.0;
/// The same for the wait at the start of an episode.
const WAIT_PX: f64 = 6.0;

/// An episode that the axis makes room for.
#[derive(Clone, Copy, Debug)]
pub struct Span {
    /// The number of the episode.
    pub number: u32,
    /// Its first instant.
    pub from: Instant,
    /// When its first message was sent. Until then, the nodes only wait, and that gets less room.
    pub busy_from: Instant,
    /// Its last instant so far.
    pub until: Instant,
    /// The width that its title needs, in pixels.
    pub title_px: f64,
}

/// A part of the axis in which time runs evenly.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Stretch {
    /// The episode, or `None` for idle time.
    pub episode: Option<u32>,
    /// Its first instant.
    pub from: Instant,
    /// Its last instant.
    pub until: Instant,
    /// Its left edge, in pixels.
    pub x: f64,
    /// Its width, in pixels.
    pub width: f64,
}

impl Stretch {
    /// Returns how much idle time it hides, in short, if it is a fold.
    pub fn folded(&self) -> Option<String> {
        let time = self.until.since(self.from);
        let seconds = (time.0 + 500_000) / 1_000_000;
        Some(match seconds {
            _ if self.episode.is_some() || time < FOLD_MIN || self.width < FOLD_PX => return None,
            _ if time.0 < 950_000 => format!("0.{} s", (time.0 + 50_000) / 100_000),
            0..90 => format!("{seconds} s"),
            90..5_400 => format!("{} min", (seconds + 30) / 60),
            _ => format!("{} h", (seconds + 1_800) / 3_600),
        })
    }
}

/// Maps instants to pixels and back.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct FoldedAxis {
    stretches: Vec<Stretch>,
    /// The right end of the last title, in pixels.
    title_end: f64,
}

impl FoldedAxis {
    /// Lays out episodes, oldest first, from the pixel `left` on. The axis begins with the first episode and ends `now`.
    pub fn new(spans: impl IntoIterator<Item = Span>, now: Instant, left: f64) -> FoldedAxis {
        let mut axis = FoldedAxis::default();
        for span in spans {
            if let Some(last) = axis.stretches.last() {
                let is_fold = span.from.since(last.until) >= FOLD_MIN;
                let width = if is_fold { FOLD_PX } else { SEAM_PX };
                axis.push_idle(span.from, width.max(axis.title_end - axis.end()));
            }
            let (from, x) = match axis.stretches.last() {
                Some(last) => (last.until, axis.end()),
                None => (span.from, left),
            };
            let until = span.until.max(from);
            let busy_from = span.busy_from.clamp(from, until);
            let mut edge = x;
            for (from, until, px) in [(from, busy_from, WAIT_PX), (busy_from, until, EPISODE_PX)] {
                let width = (px * until.since(from).as_millis_f64().sqrt()).min(EPISODE_PX_MAX);
                axis.stretches.push(Stretch { episode: Some(span.number), from, until, x: edge, width });
                edge += width;
            }
            axis.title_end = x + span.title_px;
        }
        if axis.stretches.last().is_some_and(|last| last.until < now) {
            axis.push_idle(now, FOLD_PX.max(axis.title_end - axis.end()));
        }
        axis
    }

    /// Lays out the time between two instants evenly, from the pixel `left` on. It belongs to the episode 0, which no
    /// story has.
    pub fn even(from: Instant, until: Instant, left: f64, width: f64) -> FoldedAxis {
        FoldedAxis { stretches: vec![Stretch { episode: Some(0), from, until, x: left, width }], title_end: 0.0 }
    }

    /// Narrows all parts alike, so that the axis ends at the pixel `right` at the latest.
    #[must_use]
    pub fn squeezed(mut self, right: f64) -> FoldedAxis {
        let left = self.stretches.first().map_or(0.0, |first| first.x);
        let times = ((right - left) / (self.end() - left).max(1.0)).clamp(0.0, 1.0);
        for stretch in &mut self.stretches {
            (stretch.x, stretch.width) = (left + (stretch.x - left) * times, stretch.width * times);
        }
        self.title_end = 0.0;
        self
    }

    /// Appends idle time up to an instant.
    fn push_idle(&mut self, until: Instant, width: f64) {
        let from = self.stretches.last().map_or(until, |last| last.until);
        self.stretches.push(Stretch { episode: None, from, until: until.max(from), x: self.end(), width });
    }

    /// Returns all parts, from left to right.
    pub fn stretches(&self) -> &[Stretch] {
        &self.stretches
    }

    /// Returns the number of each episode with its left edge, in pixels.
    pub fn starts(&self) -> impl Iterator<Item = (u32, f64)> {
        let parts = self.stretches.chunk_by(|one, next| one.episode == next.episode);
        parts.filter_map(|parts| Some((parts[0].episode?, parts[0].x)))
    }

    /// Returns the right end, in pixels.
    pub fn end(&self) -> f64 {
        self.stretches.last().map_or(0.0, |last| last.x + last.width)
    }

    /// Returns the right end of the last title, in pixels. While its episode goes on, that can be beyond [`FoldedAxis::end`].
    pub fn title_end(&self) -> f64 {
        self.title_end
    }

    /// Returns the pixel of an instant. Instants outside of the axis are at its ends.
    pub fn x(&self, at: Instant) -> f64 {
        // Where two parts meet, the later one decides: an action is drawn at the start of its episode.
        let later = self.stretches.partition_point(|stretch| stretch.from <= at);
        self.stretches.get(later.saturating_sub(1)).map_or(0.0, |stretch| {
            let part = at.since(stretch.from).0 as f64 / stretch.until.since(stretch.from).0.max(1) as f64;
            stretch.x + stretch.width * part.min(1.0)
        })
    }

    /// Returns the part at a pixel, and the instant there.
    pub fn at(&self, x: f64) -> Option<(Stretch, Instant)> {
        let later = self.stretches.partition_point(|stretch| stretch.x <= x);
        let stretch = *self.stretches.get(later.saturating_sub(1))?;
        let part = ((x - stretch.x) / stretch.width.max(1.0)).clamp(0.0, 1.0);
        let passed = Duration((stretch.until.since(stretch.from).0 as f64 * part) as u64);
        Some((stretch, stretch.from + passed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(ms: u64) -> Instant {
        Instant(ms * 1_000)
    }

    fn axis(spans: &[(u64, u64)], now: u64) -> FoldedAxis {
        let spans = spans.iter().zip(1..).map(|(&(from, until), number)| Span {
            number,
            from: ms(from),
            busy_from: ms(from),
            until: ms(until),
            title_px: 120.0,
        });
        FoldedAxis::new(spans, ms(now), 40.0)
    }

    #[test]
    fn an_even_axis_gives_each_instant_the_same_room() {
        let axis = FoldedAxis::even(ms(1_000), ms(3_000), 40.0, 400.0);
        assert_eq!([1_000, 1_500, 3_000].map(|at| axis.x(ms(at))), [40.0, 140.0, 440.0]);
        assert_eq!(axis.at(340.0).map(|(_, at)| at), Some(ms(2_500)));
        assert_eq!(axis.stretches()[0].folded(), None);
    }

    #[test]
    fn an_hour_of_idle_time_is_as_wide_as_a_second() {
        let (short, long) =
            (axis(&[(200, 300), (1_300, 1_400)], 1_400), axis(&[(200, 300), (3_600_300, 3_600_400)], 3_600_400));
        assert_eq!(short.end(), long.end());
        let folds = |axis: &FoldedAxis| axis.stretches().iter().filter_map(Stretch::folded).collect::<Vec<_>>();
        assert_eq!(folds(&short), ["1 s"]);
        assert_eq!(folds(&long), ["60 min"]);
    }

    #[test]
    fn titles_never_overlap_even_if_episodes_do() {
        let axis = axis(&[(200, 201), (201, 201), (150, 400), (9_000, 9_001)], 20_000);
        let starts: Vec<f64> = axis.starts().map(|(_, x)| x).collect();
        assert_eq!(starts.len(), 4);
        assert!(starts.windows(2).all(|pair| pair[1] - pair[0] >= 120.0), "{starts:?}");
        assert!(axis.end() - starts[3] >= 120.0);
        let pixels: Vec<f64> = (0..21_000).map(|at| axis.x(ms(at))).collect();
        assert!(pixels.is_sorted());
    }

    #[test]
    fn a_pixel_leads_back_to_its_instant_and_episode() {
        let axis = axis(&[(200, 300), (5_000, 5_100)], 9_000);
        let (stretch, at) = axis.at(axis.x(ms(5_050))).unwrap();
        assert_eq!(stretch.episode, Some(2));
        assert!(at.0.abs_diff(ms(5_050).0) <= 1, "{at}");
        assert_eq!(axis.at(axis.x(ms(2_000))).unwrap().0.episode, None);
        assert_eq!(axis.at(1e6).unwrap().1, ms(9_000));
        assert_eq!(FoldedAxis::default().at(10.0), None);
    }
}
