//! Reads the logs of servers of the systems in [`READERS`].
//!
//! One search finds the first known phrase of each line, behind any prefix. The reader of that system then takes the line apart.

mod clocks;
mod cluster;
mod etcd;
mod hashicorp;
mod implied;
mod kraft;
mod nats;
mod systems;
mod tikv;
mod times;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use observed::{Builder, Clock, Complaint, Kind, Level, Line, Run, Trouble};

use crate::complaints::{self, Complaints};
use crate::names::{rotations, short_names};
use crate::problem::{Notice, Problem};
use crate::scan::{END_LINES, Scan, check_events, drop_if_cut, step_us};
use crate::values::{after, shortened, word};
use clocks::Shifts;
use cluster::{Cluster, Group, Reader, Sentence};
use systems::Found;
pub(crate) use systems::{declined, recognises};
use times::Times;

/// The systems that are read. A further one needs a row here, and a file with its reader.
const READERS: &[Reader] = &[etcd::READER, hashicorp::READER, tikv::READER, kraft::READER, nats::READER];

/// The most notices of a run about unknown sentences.
const UNREAD_MAX: usize = 5;

/// Returns the last word of each system's name, such as `KRaft`.
pub(crate) fn names() -> impl Iterator<Item = &'static str> {
    READERS.iter().filter_map(|reader| reader.name.rsplit(' ').next())
}

/// Reads these files. Returns a run for each cluster and each of its groups.
pub(crate) fn read(scan: &mut Scan<'_>, files: &[u32]) -> Result<Vec<Run>, Problem> {
    let mut clusters: BTreeMap<(usize, Group<'_>), Cluster> = BTreeMap::new();
    // The regions that each store of TiKV has written about since it was last shut down.
    let mut regions: BTreeMap<(u32, &str), BTreeSet<Group<'_>>> = BTreeMap::new();
    let mut events = 0;
    // For each log, the last unknown line about leaders that no role or leader follows.
    let mut unread = BTreeMap::new();
    let mut parts = Vec::new();
    let mut complaints: BTreeMap<u32, Complaints> = BTreeMap::new();
    for log in rotations(scan.files, files) {
        let has = ["pre-vot", "newRaft"].map(|word| log.iter().any(|part| scan.file(*part).text().contains(word)));
        parts.extend(log.iter().map(|part| (*part, log[log.len() - 1], has)));
    }
    let log_of = BTreeMap::from_iter(parts.iter().map(|(part, newest, _)| (*part, *newest)));
    let logs = Vec::from_iter(BTreeSet::from_iter(log_of.values().copied()));
    let log_names = BTreeMap::from_iter(logs.iter().copied().zip(short_names(scan.files, &logs)));
    let times = times::of_files(parts.iter().map(|(part, newest, _)| (*newest, scan.file(*part))));
    for ((number, newest, [has_pre_vote, has_starts]), mut times) in parts.into_iter().zip(times) {
        let file = scan.file(number);
        let width = file.cut_width();
        let (mut left, mut has_panicked) = (file.lines(), false);
        scan.each_line_by_age(number, times.is_newest_first, |line, whole| {
            left -= 1;
            // `term 12` must not become `term 1`.
            let text = match Some(whole.len()) == width {
                true => whole.trim_end_matches(char::is_alphanumeric),
                false => whole,
            };
            let (complaint, found) = (complaints::read(whole), systems::find(text));
            let is_quoted = complaint.is_some();
            let time = if is_quoted || found.is_some() {
                times.of_line(line.number, text, found.as_ref().map(|found| found.at))
            } else {
                None
            };
            let at_us = times.latest.map(|time| time.at_us);
            if let Some(complaint) = complaint {
                let tag = tag_of(text);
                if complaint.0 == Level::Panic {
                    has_panicked = true;
                    // A store of TiKV has thousands of regions.
                    for (_, cluster) in clusters.iter_mut().filter(|((_, group), _)| !matches!(group, Group::Region(_)))
                    {
                        cluster.stop(newest, tag, at_us.unwrap_or(step_us(line)), line);
                    }
                }
                let name = if tag.is_empty() { &log_names[&newest] } else { tag };
                complaints.entry(newest).or_default().add(complaint, name, line, at_us);
            }
            let mut note_unread = || {
                // The stack of a panic has many such words.
                if left < END_LINES && !is_quoted && !has_panicked && may_concern_leader(whole) {
                    unread.insert(newest, (line, Notice::UnreadEnd(&file.name, line.number, shortened(whole)).text()));
                }
            };
            let Some(Found { system, phrase, at }) = found else {
                note_unread();
                return Ok(());
            };
            let (reader, group) = (&READERS[system], (READERS[system].group)(text, at));
            let sentence = Sentence {
                line,
                at_us: at_us.unwrap_or(step_us(line)),
                text,
                phrase,
                before: &text[..at],
                after: &text[at + phrase.len()..],
                has_pre_vote,
                has_starts,
            };
            let tag = tag_of(text);
            if phrase == tikv::SHUTDOWN {
                for region in regions.remove(&(newest, tag)).unwrap_or_default() {
                    let cluster = clusters.entry((system, region)).or_default();
                    cluster.begin_line(newest, tag, time);
                    cluster.push(&sentence, None, Trouble::Shutdown.into());
                    events += 1;
                }
                return Ok(check_events(events)?);
            } else if reader.name == tikv::READER.name {
                regions.entry((newest, tag)).or_default().insert(group);
            }
            let cluster = clusters.entry((system, group)).or_insert_with(|| Cluster::new(reader.name, group));
            let first = cluster.begin_line(newest, tag, time);
            if (reader.read)(&sentence, cluster).is_none() && cluster.builder.run.events.len() == first {
                note_unread();
            }
            if file.may_be_cut(line.number) {
                drop_if_cut(&mut cluster.builder, first);
            }
            if cluster.builder.run.events[first..].iter().any(|it| matches!(it.kind, Kind::Role(_) | Kind::Names(..))) {
                unread.remove(&newest);
                has_panicked = false;
            }
            events += cluster.builder.run.events.len() - first;
            check_events(events)?;
            Ok(cluster.builder.check_size()?)
        })?;
    }
    let mut runs = Vec::new();
    for ((system, _), mut cluster) in clusters {
        cluster.add_last_winners();
        if !READERS[system].keeps_ids {
            let own = cluster.files();
            cluster.name_nodes(&own.iter().copied().zip(short_names(scan.files, &own)).collect());
        }
        cluster.builder.run.evidence.has_starts = READERS[system].shows_starts;
        runs.extend(cluster.finish()?);
    }
    if runs.iter().all(|(run, _)| run.events.is_empty())
        && let Some(run) = without_election(scan, files)?
    {
        runs = vec![(run, Shifts::new())];
    }
    let is_alone = runs.len() == 1;
    let mut of_logs: BTreeMap<BTreeSet<u32>, Rc<[Complaint]>> = BTreeMap::new();
    for (run, shifts) in &mut runs {
        let files = BTreeSet::from_iter(run.events.iter().map(|event| event.line.file));
        let own_logs = log_of.iter().filter(|(part, _)| is_alone || files.contains(part));
        let shared = of_logs.entry(own_logs.map(|(_, log)| *log).collect()).or_insert_with_key(|logs| {
            let mut all = Complaints::default();
            logs.iter().filter_map(|log| complaints.get(log)).for_each(|it| all.absorb(it));
            all.sorted().into()
        });
        run.complaints = shared.clone();
        move_complaints(run, shifts, scan, &log_of);
        let own = unread.values().filter(|(line, _)| is_alone || files.contains(&line.file));
        run.notices.extend(own.take(UNREAD_MAX).map(|(_, notice)| notice.clone()));
    }
    Ok(runs.into_iter().map(|(run, _)| run).collect())
}

/// Puts the complaints of a run on the clock of its events. `log_of` has the log of each file.
fn move_complaints(run: &mut Run, shifts: &Shifts, scan: &Scan<'_>, log_of: &BTreeMap<u32, u32>) {
    if shifts.is_empty() {
        return;
    }
    let writer = |line: Line| {
        let text = scan.file(line.file).line(line.number).unwrap_or_default();
        (log_of.get(&line.file), tag_of(text))
    };
    let shifts = BTreeMap::from_iter(shifts.iter().map(|(line, us)| ((writer(*line), *line), *us)));
    let moved = run.complaints.iter().map(|complaint| {
        // A complaint need not name its node. That is the node of the nearest event with the same log and tag.
        let own = (writer(complaint.line), complaint.line);
        let neighbours = [shifts.range(..=own).next_back(), shifts.range(own..).next()];
        let nearest = neighbours.into_iter().flatten().find(|((other, _), _)| *other == own.0);
        let shift_us = nearest.map_or(0, |(_, us)| *us);
        Complaint {
            at_us: complaint.at_us.map(|at_us| at_us.saturating_add(shift_us).min(Clock::US_MAX)),
            ..complaint.clone()
        }
    });
    run.complaints = moved.collect();
}

/// Returns a run for logs in which no line is about Raft. It has one mark: the first line that shows their system.
fn without_election(scan: &Scan<'_>, files: &[u32]) -> Result<Option<Run>, Problem> {
    let first = files.iter().find_map(|file| {
        let mut lines = (1..).zip(scan.file(*file).text().lines());
        lines.find_map(|(number, text)| Some((Line { file: *file, number }, text, systems::writer_of(text)?)))
    });
    let Some((line, text, system)) = first else {
        return Ok(None);
    };
    let mut builder = Builder::new(system, "");
    let time = Times::new(scan.file(line.file)).of_line(line.number, text, None);
    builder.run.clock = time.map_or(builder.run.clock, |time| time.clock);
    let note = Kind::Note(builder.text(shortened(text)));
    builder.push(time.map_or(step_us(line), |time| time.at_us), line, None, None, note);
    Ok(Some(builder.finish()?))
}

fn may_concern_leader(line: &str) -> bool {
    let lower = line.to_ascii_lowercase();
    let words = [
        "leader",
        " elect",
        " voted",
        " vote ",
        " quorum",
        "candidate",
        "campaign",
        "resign",
        "stepp",
        "fatal",
        "heartbeat",
        "new kraft controller",
        "shutting down",
        "signal",
        "panic",
    ];
    words.iter().any(|word| lower.contains(word))
}

/// Returns the name that Compose, kubectl, journald or a collector of logs has put before a line. It tells the nodes of one file apart.
fn tag_of(text: &str) -> &str {
    let mut words = text.split_ascii_whitespace();
    let (first, second) = (words.next().unwrap_or_default(), words.next());
    if second == Some("|") {
        return first;
    }
    if let Some(pod) = after(first, "[pod/") {
        return pod.split(['/', ']']).next().unwrap_or_default();
    }
    let head = text.split_ascii_whitespace().take(4);
    if let Some((host, _)) = head.clone().zip(head.skip(1)).find(|(host, next)| is_date(next) && is_host(host)) {
        return host;
    }
    let is_syslog = first.len() == 3 && second.is_some_and(|day| day.len() <= 2 && word(day) == day);
    let (host, unit) = if is_syslog { (words.nth(1), words.next()) } else { (second, words.next()) };
    host.filter(|_| unit.is_some_and(|unit| unit.ends_with("]:") && !unit.starts_with('['))).unwrap_or_default()
}

fn is_date(word: &str) -> bool {
    matches!(word.as_bytes(), [b'2', b'0'..=b'9', _, _, b'/' | b'-', ..])
}

fn is_host(word: &str) -> bool {
    word.starts_with(char::is_alphabetic)
        && word.ends_with(|it: char| it.is_ascii_digit())
        && !word.contains([':', '=', '/'])
}
