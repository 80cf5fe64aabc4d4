//! Gives each line of a server's log one time, for its events and for its complaint alike.

use std::cell::OnceCell;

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
    /// Whether the program's time, to which the offset leads, is without a zone.
    lacks_zone: bool,
}

/// The times of one file. Call [`Times::of_line`] for its lines, oldest first.
pub(super) struct Times<'a> {
    file: &'a File,
    /// Whether the times fall. `journalctl -r` and many web consoles write the newest line first.
    pub(super) is_newest_first: bool,
    /// Under journald, some lines can have only a month and a day.
    year: Option<i32>,
    /// Whether most lines have a time without a zone.
    mostly_lacks_zone: bool,
    /// Each line from which on the program names another zone, and its offset in seconds. Only a time without a zone needs them.
    zones: OnceCell<Vec<(u32, i32)>>,
    /// The zone that another file names, if this one names none.
    borrowed_zone_s: Option<i32>,
    /// The number of the line that was asked for last.
    asked: Option<u32>,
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
    let within_docker = || text.find(r#"level\":\""#);
    phrase.or_else(|| complaints::level_position(text)).or_else(within_docker)
}

fn written_in(text: &str) -> Option<Written> {
    timestamp::innermost(text, message_in(text).unwrap_or(text.len()))
}

/// Returns the time of a line that nothing is known about. A date within the text, as in a stack or a certificate, is not its time.
fn written_in_unknown(text: &str, prefix: Option<Prefix>) -> Option<Written> {
    if let Some(position) = message_in(text) {
        return timestamp::innermost(text, position);
    }
    timestamp::innermost(text, 0).filter(|first| {
        let is_in_front = !text[..first.start].trim_start().contains(' ');
        is_in_front || prefix.is_some_and(|prefix| prefix.form == first.form)
    })
}

/// Returns the times of files. `.0` tells the logs apart, each of which can have several files.
///
/// A file that names no zone is in that of the rest of its log. Or else it stays comparable with a file whose lines are mostly like its own.
pub(super) fn of_files<'a>(files: impl Iterator<Item = (u32, &'a File)>) -> Vec<Times<'a>> {
    let (logs, mut all): (Vec<u32>, Vec<Times<'a>>) = files.map(|(log, file)| (log, Times::new(file))).unzip();
    let zone_of = |times: &Times<'_>| times.zones().first().map(|(_, zone_s)| *zone_s);
    let common = all.iter().filter(|times| times.mostly_lacks_zone).find_map(zone_of);
    for position in 0..all.len() {
        if all[position].mostly_lacks_zone {
            let mut parts = logs.iter().zip(&all).filter(|(log, _)| **log == logs[position]);
            all[position].borrowed_zone_s = parts.find_map(|(_, part)| zone_of(part)).or(common);
        }
    }
    all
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
            mostly_lacks_zone: 2 * timed.iter().filter(|(_, own)| own.lacks_zone()).count() >= timed.len(),
            zones: OnceCell::new(),
            borrowed_zone_s: None,
            asked: None,
            prefix: None,
            unread: None,
            latest: None,
        };
        let prefixes = Vec::from_iter(timed.iter().filter_map(|(text, own)| times.prefix_of(text, *own)));
        // A few lines with two times have one of them in their message.
        if 4 * prefixes.len() >= timed.len() {
            let oldest = if times.is_newest_first { prefixes.last() } else { prefixes.first() };
            times.prefix = oldest.copied();
        }
        times
    }

    /// Returns the time of a line, or else that of the lines before it which were not asked for. `phrase` is the position of its known phrase.
    pub(super) fn of_line(&mut self, number: u32, text: &'a str, phrase: Option<usize>) -> Option<Timestamp> {
        let asked = self.asked.replace(number);
        if let Some(written) = phrase.map_or_else(|| written_in(text), |at| timestamp::innermost(text, at)) {
            return self.note(number, text, written);
        }
        // The search ends where the previous one began, so no line is read twice.
        let mut older = self.older(number);
        while Some(older) != asked {
            let text = self.file.line(older)?;
            if let Some(written) = written_in_unknown(text, self.prefix) {
                return self.note(older, text, written);
            }
            older = self.older(older);
        }
        None
    }

    /// Returns the number of the line that was written before this one.
    fn older(&self, number: u32) -> u32 {
        if self.is_newest_first { number + 1 } else { number - 1 }
    }

    /// Makes the time of this line the latest, and returns it.
    fn note(&mut self, number: u32, text: &'a str, mut written: Written) -> Option<Timestamp> {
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
        let mut time = self.on_own_clock(number, text, written);
        // etcd 3.4 and journald write only whole seconds, so such a line takes the fraction of the line before.
        if time.is_coarse {
            let older = self.file.line(self.older(number));
            let older = older.and_then(|text| Some(self.on_own_clock(number, text, written_in(text)?)));
            let second = time.at_us..time.at_us + 1_000_000;
            let earlier = older.into_iter().chain(self.latest).map(|earlier| earlier.at_us);
            time.at_us = earlier.filter(|at_us| second.contains(at_us)).max().unwrap_or(time.at_us);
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
            lacks_zone: own.lacks_zone(),
        })
    }

    /// Returns a time as the program would have written it. A panic, for example, has only the time of its prefix.
    fn on_own_clock(&self, number: u32, text: &str, written: Written) -> Timestamp {
        let (mut time, mut lacks_zone) = (written.time.in_year(self.year), written.lacks_zone());
        if let Some(prefix) = self.prefix_that_wrote(text, written) {
            time.clock = prefix.clock;
            time.at_us = (time.at_us + prefix.offset_us).clamp(-Clock::US_MAX, Clock::US_MAX);
            lacks_zone = prefix.lacks_zone;
        }
        let zone_s = if lacks_zone { self.zone_at(number) } else { None };
        zone_s.map_or(time, |zone_s| time.in_zone(zone_s))
    }

    /// Returns the prefix, if this time is from it and not from the program.
    fn prefix_that_wrote(&self, text: &str, written: Written) -> Option<Prefix> {
        self.prefix.filter(|prefix| prefix.form == written.form && timestamp::around(text, written).is_none())
    }

    /// Returns the zone of a line that names none. The lines of a file are from one machine, whose zone changes with summer time.
    fn zone_at(&self, number: u32) -> Option<i32> {
        let zones = self.zones();
        let position = zones.partition_point(|(first, _)| *first <= number).saturating_sub(1);
        zones.get(position).map(|(_, zone_s)| *zone_s).or(self.borrowed_zone_s)
    }

    /// Returns the zones that the program names. That of a prefix says nothing: Docker writes UTC on each machine.
    fn zones(&self) -> &[(u32, i32)] {
        self.zones.get_or_init(|| {
            let prefix_form = self.prefix.and_then(|prefix| prefix.form);
            let of_prefix = usize::from(prefix_form.is_some_and(|form| form.has_zone));
            let (mut zones, mut known, mut named) = (Vec::new(), Vec::new(), Vec::new());
            for (number, text) in (1..).zip(self.file.text().lines()) {
                named.clear();
                named.extend(timestamp::zones(text));
                if named.len() > of_prefix
                    && named != known
                    && let Some(own) = message_in(text).and_then(|position| timestamp::innermost(text, position))
                    && own.form.is_some_and(|form| form.has_zone)
                    && self.prefix_that_wrote(text, own).is_none()
                    && let Clock::Wall { zone_s, .. } = own.time.clock
                {
                    zones.push((number, zone_s));
                    known.clone_from(&named);
                }
            }
            zones
        })
    }
}
