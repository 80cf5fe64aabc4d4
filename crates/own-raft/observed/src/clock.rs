//! Writes the instants of a run as its files do.

use time::OffsetDateTime;

/// What the times of a run mean.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Clock {
    /// Microseconds since 1970.
    Wall {
        /// The offset of the files' time zone, in seconds.
        zone_s: i32,
        /// Whether the run has more than one day.
        shows_day: bool,
    },
    /// Microseconds since any start.
    Seconds,
    /// The files have only an order. Each step counts [`Clock::STEP_US`].
    #[default]
    Order,
}

impl Clock {
    /// The time between two steps of a run without times.
    pub const STEP_US: i64 = 1_000;
    /// The largest time in either direction: some thousand years. Differences of such times cannot overflow.
    pub const US_MAX: i64 = 200_000_000_000_000_000;

    /// Returns the clock and the microseconds of a number of seconds. A number from the year 2001 on is a date, in whichever of seconds,
    /// milliseconds, microseconds and nanoseconds makes it one.
    pub fn of_seconds(mut seconds: f64) -> (Clock, i64) {
        const YEAR_2001_S: f64 = 1e9;
        let is_date = seconds >= YEAR_2001_S;
        for _ in 0..3 {
            if seconds >= YEAR_2001_S * 1e3 {
                seconds /= 1e3;
            }
        }
        let clock = if is_date { Clock::wall(0) } else { Clock::Seconds };
        (clock, ((seconds * 1e6).round() as i64).clamp(-Clock::US_MAX, Clock::US_MAX))
    }

    /// Returns the clock of a time zone.
    pub fn wall(zone_s: i32) -> Clock {
        Clock::Wall { zone_s, shows_day: false }
    }

    /// Returns the same clock for a run between these instants.
    pub(crate) fn spanning(self, (first_us, last_us): (i64, i64)) -> Clock {
        let Clock::Wall { zone_s, .. } = self else { return self };
        let day = |at_us| local(at_us, zone_s).date();
        let shows_day = day(first_us) != day(last_us);
        Clock::Wall { zone_s, shows_day }
    }

    /// Returns an instant as text.
    pub fn text(self, at_us: i64) -> String {
        match self {
            Clock::Wall { zone_s, shows_day } => {
                let local = local(at_us, zone_s);
                let (hour, minute, second, milli) = local.to_hms_milli();
                let time = format!("{hour:02}:{minute:02}:{second:02}.{milli:03}");
                match shows_day {
                    true => format!("{:02}-{:02} {time}", local.month() as u8, local.day()),
                    false => time,
                }
            }
            Clock::Seconds => format!("{:.3} s", at_us as f64 / 1e6),
            Clock::Order => format!("step {}", at_us / Clock::STEP_US),
        }
    }
}

fn local(at_us: i64, zone_s: i32) -> OffsetDateTime {
    let nanoseconds = (i128::from(at_us) + i128::from(zone_s) * 1_000_000) * 1_000;
    OffsetDateTime::from_unix_timestamp_nanos(nanoseconds).unwrap_or(OffsetDateTime::UNIX_EPOCH)
}

/// Returns a duration in the unit that suits it.
pub fn duration(us: i64) -> String {
    let seconds = us as f64 / 1e6;
    match us {
        ..10_000 => format!("{:.1} ms", seconds * 1e3),
        10_000..1_000_000 => format!("{:.0} ms", seconds * 1e3),
        1_000_000..120_000_000 => format!("{seconds:.1} s"),
        120_000_000..7_200_000_000 => format!("{:.0} min", seconds / 60.0),
        _ => format!("{:.1} h", seconds / 3_600.0),
    }
}
