//! Gives each line of a server's log one time, for its events and for its complaint alike.

use observed::Clock;

use super::systems;
use crate::complaints;
use crate::files::File;
use crate::timestamp::{self, Form, Timestamp, Written};

/// Each zone is a multiple of this from UTC. A collector gets a line much sooner.
const ZONE_STEP_US: i64 = 15 * 60 * 1_000_000;

/// How the times of a prefix relate to those of the program. One of the two seldom names its zone.
#[derive(Clone, Copy)]
struct Prefix {
    form: Option<Form>,
    /// By how much the program's times are ahead.
    offset_us: i64,
    /// The clock of the program.
    clock: Clock,
}

/// The times of one file. Call [`Times::of_line`] for its lines, oldest first.
pub(super) struct Times<'a> {
    file: &'a File,
    /// Whether the times fall. `journalctl -r` and many web consoles write the newest line first.
    pub(super) is_newest_first: bool,
    /// Under journald, some lines can have only a month and a day.
    year: Option<i32>,
    /// What a recent line with two times has shown.
    prefix: Option<Prefix>,
    /// A later such line. Reading a time is slow, so its prefix is read only when another line needs it.
    unread: Option<(&'a str, Written)>,
    /// The time of the latest line that had one.
    pub(super) latest: Option<Timestamp>,
}

/// Returns a position at which the message of a line has begun: its known phrase, or else its level.
fn message_in(text: &str) -> Option<usize> {
    let phrase = systems::find(text).map(|found| found.at);
    phrase.or_else(|| complaints::level_position(text))
}

fn written_in(text: &str) -> Option<Written> {
    timestamp::innermost(text, message_in(text).unwrap_or(text.len()))
}

impl<'a> Times<'a> {
    pub(super) fn new(file: &'a File) -> Times<'a> {
        let samples = Vec::from_iter(file.some_lines().filter_map(|number| file.line(number)));
        let firsts = Vec::from_iter(samples.iter().filter_map(|text| Some(timestamp::first(text)?.1.at_us)));
        let rises: i64 = firsts.windows(2).map(|pair| (pair[1] - pair[0]).signum()).sum();
        let with_time = |text: &&'a str| Some((*text, timestamp::innermost(text, message_in(text)?)?));
        let timed = Vec::from_iter(samples.iter().filter_map(with_time));
        let mut times = Times {
            file,
            is_newest_first: rises < 0,
            year: timed.iter().find_map(|(_, own)| own.time.year()),
            prefix: None,
            unread: None,
            latest: None,
        };
        let prefixes = Vec::from_iter(timed.iter().filter_map(|(text, own)| times.prefix_of(text, *own)));
        // A few lines with two times have one of them in their message.
        if 4 * prefixes.len() >= timed.len() {
            let oldest = if times.is_newest_first {
                prefixes.last()
            } else {
                prefixes.first()
            };
            times.prefix = oldest.copied();
        }
        times
    }

    /// Returns the time of a line, if it has one. `phrase` is the position of its known phrase.
    pub(super) fn of_line(&mut self, number: u32, text: &'a str, phrase: Option<usize>) -> Option<Timestamp> {
        let mut written = phrase.map_or_else(|| written_in(text), |at| timestamp::innermost(text, at))?;
        if self.prefix.is_some_and(|prefix| prefix.form != written.form) {
            self.unread = Some((text, written));
        } else if self.prefix.is_some() {
            let mut recent = [Some((text, written)), self.unread.take()].into_iter().flatten();
            self.prefix = recent.find_map(|(text, own)| self.prefix_of(text, own)).or(self.prefix);
        } else if number == 1
            && let Some(below) = self.file.line(2).and_then(written_in)
        {
            // A selection with the mouse can begin within the date.
            written.time = written.time.with_date_of(below.time);
        }
        let mut time = self.on_own_clock(text, written);
        // etcd 3.4 and journald write only whole seconds, so such a line takes the fraction of the line before.
        if time.is_coarse {
            let older = self
                .file
                .line(if self.is_newest_first { number + 1 } else { number - 1 });
            let older = older.and_then(|text| Some(self.on_own_clock(text, written_in(text)?)));
            let second = time.at_us..time.at_us + 1_000_000;
            let earlier = older.into_iter().chain(self.latest).map(|earlier| earlier.at_us);
            time.at_us = earlier
                .filter(|at_us| second.contains(at_us))
                .max()
                .unwrap_or(time.at_us);
        }
        self.latest = Some(time);
        self.latest
    }

    /// Returns what a line with two times shows about its prefix.
    fn prefix_of(&self, text: &str, own: Written) -> Option<Prefix> {
        let outer = timestamp::around(text, own)?;
        let ahead_us = own.time.in_year(self.year).at_us - outer.time.in_year(self.year).at_us;
        Some(Prefix {
            form: outer.form,
            offset_us: (ahead_us + ZONE_STEP_US / 2).div_euclid(ZONE_STEP_US) * ZONE_STEP_US,
            clock: own.time.clock,
        })
    }

    /// Returns a time as the program would have written it. A panic, for example, has only the time of its prefix.
    fn on_own_clock(&self, text: &str, written: Written) -> Timestamp {
        let time = written.time.in_year(self.year);
        match self.prefix {
            Some(prefix) if prefix.form == written.form && timestamp::around(text, written).is_none() => Timestamp {
                clock: prefix.clock,
                at_us: (time.at_us + prefix.offset_us).clamp(-Clock::US_MAX, Clock::US_MAX),
                ..time
            },
            _ => time,
        }
    }
}
