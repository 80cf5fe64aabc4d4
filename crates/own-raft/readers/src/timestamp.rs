//! Finds the time of a line.

use std::ops::Range;
use std::sync::LazyLock;

use observed::Clock;
use regex::{Match, Regex, RegexBuilder};
use time::{Date, Month, OffsetDateTime};

use crate::values::field;

/// A time of day, with any of the usual dates before it: of ISO 8601 and Go, of glog, or of syslog.
pub(crate) const EXPRESSION: &str = concat!(
    r"(?:\d{4}[-/]\d\d[-/]\d\d[T _]|\b[IWEF]\d{4}(?:\d\d)? |(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) +\d\d? |\b)",
    r"\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z| ?[+-]\d\d:?\d\d\b)?"
);
const MONTHS: &str = "JanFebMarAprMayJunJulAugSepOctNovDec";
/// The year of a date without one. It has a 29 February.
const ANY_YEAR: i32 = 2000;

static TIMESTAMP: LazyLock<Regex> =
    LazyLock::new(|| RegexBuilder::new(EXPRESSION).unicode(false).build().expect("the expression is valid"));

/// The end of a time that has a zone.
static ZONED: LazyLock<Regex> = LazyLock::new(|| {
    RegexBuilder::new(r":\d\d(?:[.,]\d+)?(?:Z| ?[+-]\d\d:?\d\d\b)")
        .unicode(false)
        .build()
        .expect("the expression is valid")
});

/// The time of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Timestamp {
    pub(crate) clock: Clock,
    pub(crate) at_us: i64,
    /// Whether it has only whole seconds.
    pub(crate) is_coarse: bool,
}

impl Timestamp {
    pub(crate) fn of_seconds(seconds: f64) -> Timestamp {
        let (clock, at_us) = Clock::of_seconds(seconds);
        let is_coarse = false;
        Timestamp { clock, at_us, is_coarse }
    }

    /// Returns the same time of day nearest to another time, if this one has no date.
    pub(crate) fn with_date_of(self, other: Timestamp) -> Timestamp {
        const DAY_US: i64 = 86_400_000_000;
        let lacks_date = parse("12:00:00").is_some_and(|noon| (self.at_us - noon.at_us).abs() <= DAY_US);
        let days = if lacks_date { (other.at_us - self.at_us + DAY_US / 2).div_euclid(DAY_US) } else { 0 };
        Timestamp { at_us: self.at_us + days * DAY_US, ..self }
    }

    /// Returns the year, if the line has written one.
    pub(crate) fn year(self) -> Option<i32> {
        Some(self.date()?.year()).filter(|year| *year > ANY_YEAR)
    }

    /// Returns the same time in this year, if it has none of its own.
    pub(crate) fn in_year(self, year: Option<i32>) -> Timestamp {
        let shift_us = || {
            let (year, date) = (year?, self.date().filter(|date| date.year() == ANY_YEAR)?);
            Some((date.replace_year(year).ok()? - date).whole_seconds() * 1_000_000)
        };
        let at_us = (self.at_us + shift_us().unwrap_or(0)).min(Clock::US_MAX);
        Timestamp { at_us, ..self }
    }

    /// Returns the same time of day in a zone, for a time that was written without one.
    pub(crate) fn in_zone(self, zone_s: i32) -> Timestamp {
        Timestamp {
            clock: Clock::wall(zone_s),
            at_us: (self.at_us - i64::from(zone_s) * 1_000_000).clamp(-Clock::US_MAX, Clock::US_MAX),
            ..self
        }
    }

    fn date(self) -> Option<Date> {
        Some(OffsetDateTime::from_unix_timestamp(self.at_us / 1_000_000).ok()?.date())
    }

    /// Reads the value of a JSON field: a number of seconds, or a text.
    pub(crate) fn of_json(value: &serde_json::Value) -> Option<Timestamp> {
        let text = || value.as_str().and_then(Timestamp::of_text);
        value.as_f64().map(Timestamp::of_seconds).or_else(text)
    }

    /// Reads a time of day with its date, or else a number of seconds.
    pub(crate) fn of_text(text: &str) -> Option<Timestamp> {
        let seconds = || text.parse().ok().filter(|seconds: &f64| seconds.is_finite());
        first(text).map(|(_, time)| time).or_else(|| seconds().map(Timestamp::of_seconds))
    }
}

/// Returns the first time in a line, and where it stands.
pub(crate) fn first(line: &str) -> Option<(Range<usize>, Timestamp)> {
    TIMESTAMP.find_iter(line).find_map(|found| Some((found.range(), parse(found.as_str())?)))
}

/// Returns the zones of the times in a line, as they are written. This is much faster than to read the times.
pub(crate) fn zones(line: &str) -> impl Iterator<Item = &str> {
    let is_of_time = |sign: char| sign.is_ascii_digit() || [':', '.', ','].contains(&sign);
    ZONED.find_iter(line).map(move |found| found.as_str().trim_start_matches(is_of_time))
}

/// How a time is written. This tells the time of a prefix from that of a program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Form {
    /// The sign after the year, if the date begins with one.
    separator: Option<char>,
    has_date: bool,
    pub(crate) has_zone: bool,
}

/// A time in a line.
#[derive(Clone, Copy)]
pub(crate) struct Written {
    pub(crate) time: Timestamp,
    /// `None` for a number of seconds.
    pub(crate) form: Option<Form>,
    /// Its position in the line.
    pub(crate) start: usize,
}

impl Written {
    /// Reports whether it is a time of day without a zone.
    pub(crate) fn lacks_zone(self) -> bool {
        self.form.is_some_and(|form| !form.has_zone)
    }

    fn of(found: Match<'_>) -> Option<Written> {
        let (date, time) = found.as_str().split_at(found.as_str().find(':')? - 2);
        let form = Form {
            separator: date.chars().find(|sign| ['-', '/'].contains(sign)),
            has_date: !date.is_empty(),
            has_zone: time.contains(['Z', '+', '-']),
        };
        Some(Written { time: parse(found.as_str())?, form: Some(form), start: found.start() })
    }

    fn of_seconds(text: &str, start: usize) -> Option<Written> {
        let time = Timestamp::of_seconds(text.parse().ok()?);
        Some(Written { time, form: None, start })
    }

    /// Reads the value of a key of JSON, which may be inside a JSON text.
    fn of_key(line: &str, quoted_key: &str) -> Option<Written> {
        let value = line.match_indices(quoted_key).find_map(|(at, _)| {
            let rest = line[at + quoted_key.len()..].trim_start_matches('\\');
            Some(rest.strip_prefix("\":")?.trim_start_matches([' ', '\\', '"']))
        })?;
        let start = line.len() - value.len();
        let seconds = value.split([',', '}', '"', '\\']).next()?;
        Written::of_seconds(seconds, start).or_else(|| Written::of(TIMESTAMP.find_at(line, start)?))
    }
}

/// Returns the time that the program itself has written, in a line whose message has begun at a position. Journald, Kubernetes and CI
/// put theirs further in front. If the program has written none, this returns theirs.
pub(crate) fn innermost(line: &str, position: usize) -> Option<Written> {
    let head = &line[..position];
    let begins_object = |key_start: &str| {
        let mut objects = head.match_indices('{').map(|(at, _)| head[at + 1..].trim_start_matches('\\'));
        objects.any(|object| object.starts_with(key_start))
    };
    let of_zap = || begins_object("\"").then(|| Written::of_key(line, "\"ts"))?;
    let of_hashicorp = || begins_object("\"@").then(|| Written::of_key(line, "\"@timestamp"))?;
    of_zap()
        .or_else(of_hashicorp)
        .or_else(|| Written::of_seconds(field(head, "ts")?, position))
        .or_else(|| Written::of(TIMESTAMP.find_iter(head).last()?))
        .or_else(|| Written::of(TIMESTAMP.find_at(line, position)?))
}

/// Returns the time that a collector has put around a line with another time. Docker's files have it at the end.
pub(crate) fn around(line: &str, own: Written) -> Option<Written> {
    let behind = || {
        let at = line.rfind(r#"","time":""#).filter(|at| *at > own.start)?;
        TIMESTAMP.find_at(line, at)
    };
    Written::of(TIMESTAMP.find(&line[..own.start]).or_else(behind)?)
}

fn parse(text: &str) -> Option<Timestamp> {
    let (date, time) = text.split_at(text.find(':')? - 2);
    let number = |text: &str, range: Range<usize>| text.get(range)?.parse::<u8>().ok();
    let (year, month, day) = match date.as_bytes() {
        [] => (ANY_YEAR, 1, 1),
        [b'0'..=b'9', ..] => (date[..4].parse().ok()?, number(date, 5..7)?, number(date, 8..10)?),
        [_, b'0'..=b'9', _, _, _, _] => (ANY_YEAR, number(date, 1..3)?, number(date, 3..5)?),
        [_, b'0'..=b'9', ..] => (2000 + i32::from(number(date, 1..3)?), number(date, 3..5)?, number(date, 5..7)?),
        _ => (ANY_YEAR, MONTHS.find(&date[..3])? as u8 / 3 + 1, date[3..].trim().parse().ok()?),
    };
    let day = Date::from_calendar_date(year, Month::try_from(month).ok()?, day).ok()?;
    let local = day.with_hms(number(time, 0..2)?, number(time, 3..5)?, number(time, 6..8)?.min(59)).ok()?;
    let (fraction, zone) = time[8..].split_at(time[8..].find(['Z', ' ', '+', '-']).unwrap_or(time.len() - 8));
    let digits = fraction.bytes().skip(1).chain([b'0'; 6]).take(6);
    let micros = digits.fold(0, |micros, digit| micros * 10 + i64::from(digit - b'0'));
    let zone = zone.trim_start();
    let zone_s = match (number(zone, 1..3), zone.len().checked_sub(2).and_then(|at| number(zone, at..zone.len()))) {
        (Some(hours), Some(minutes)) => i32::from(hours) * 3_600 + i32::from(minutes) * 60,
        _ => 0,
    };
    let zone_s = if zone.starts_with('-') { -zone_s } else { zone_s };
    let at_us = (local.assume_utc().unix_timestamp() - i64::from(zone_s)) * 1_000_000 + micros;
    Some(Timestamp {
        clock: Clock::wall(zone_s),
        at_us: at_us.clamp(-Clock::US_MAX, Clock::US_MAX),
        is_coarse: fraction.is_empty(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_usual_form_is_read_with_its_zone() {
        const NOON_US: i64 = 1_709_208_000_000_000;
        for (line, after_noon_us) in [
            ("2024-02-29 12:00:00.250000 I | raft: X", 250_000),
            ("raft2024/02/29 12:00:01 INFO: X", 1_000_000),
            ("[2024/02/29 14:00:00.001 +02:00] [INFO] X", 1_000),
            ("2024-02-29T05:00:00,5-0700 [INFO] X", 500_000),
            ("I240229 12:00:00.000007 394 raft.go:7 X", 7),
            (r#"{"level":"info","ts":1709208000.5,"msg":"X"#, 500_000),
            (r#"Mar 01 03:04:05 host etcd[7]: {"ts":"2024-02-29T12:00:00.123456789Z","msg":"X"#, 123_456),
            (r#"{"msg":"X","ts":"2024-02-29T12:00:02Z"}"#, 2_000_000),
            (
                r#"Feb 29 12:00:00 host vault[7]: {"@level":"info","@message":"X","@timestamp":"2024-02-29T12:00:00.25Z"}"#,
                250_000,
            ),
        ] {
            let time = innermost(line, line.find('X').unwrap()).unwrap().time;
            assert_eq!(time.at_us - NOON_US, after_noon_us, "{line}");
        }
        let text = |line| first(line).map(|(_, time)| time.clock.text(time.at_us));
        assert_eq!(text("Feb  3 07:00:39 host").as_deref(), Some("07:00:39.000"));
        assert_eq!(text("2024-02-29T05:00:00.5-0700").as_deref(), Some("05:00:00.500"));
        assert_eq!(text("2024-13-45 25:61:00"), None);
    }
}
