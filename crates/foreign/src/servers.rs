//! Reads the logs of servers that use etcd's library, raft-rs or hashicorp/raft.
//!
//! One search finds the first known phrase of each line, behind any prefix. The reader of that library then takes the line apart.

mod clocks;
mod cluster;
mod etcd;
mod hashicorp;
mod tikv;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use aho_corasick::{AhoCorasick, AhoCorasickKind, MatchKind};
use observed::{Kind, Line, Run, Trouble};

use crate::files::File;
use crate::names::{rotations, short_names};
use crate::problem::Problem;
use crate::scan::{Scan, check_events, drop_if_cut, step_us};
use crate::timestamp::{self, Timestamp};
use crate::values::{after, word};
use cluster::{Cluster, Sentence};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Library {
    Etcd,
    Hashicorp,
    Tikv,
}

impl Library {
    fn phrases(self) -> &'static [&'static str] {
        match self {
            Library::Etcd => etcd::PHRASES,
            Library::Hashicorp => hashicorp::PHRASES,
            Library::Tikv => tikv::PHRASES,
        }
    }

    fn name(self) -> &'static str {
        match self {
            Library::Etcd => "etcd",
            Library::Hashicorp => "hashicorp/raft",
            Library::Tikv => "TiKV",
        }
    }
}

/// Finds the phrases of all libraries. `.1` has the library and the phrase of each pattern.
static PHRASES: LazyLock<(AhoCorasick, Vec<(Library, &str)>)> = LazyLock::new(|| {
    let libraries = [Library::Etcd, Library::Hashicorp, Library::Tikv].into_iter();
    let phrases: Vec<_> = libraries
        .flat_map(|library| library.phrases().iter().map(move |it| (library, *it)))
        .collect();
    let mut builder = AhoCorasick::builder();
    builder
        .kind(Some(AhoCorasickKind::DFA))
        .match_kind(MatchKind::LeftmostLongest)
        .ascii_case_insensitive(true);
    let searcher = builder.build(phrases.iter().map(|(_, phrase)| phrase));
    (searcher.expect("the phrases are short"), phrases)
});

/// Reports whether a file is the log of such a server. A student's debug line can also say `1 became leader at term 2`.
pub(crate) fn recognises(text: &str) -> bool {
    let is_of_library = |line: &str| {
        let Some(found) = PHRASES.0.find(line) else {
            return false;
        };
        match PHRASES.1[found.pattern()].0 {
            _ if tikv::is_its(line) => true,
            Library::Etcd => etcd::is_its(line, found.start()),
            Library::Hashicorp => hashicorp::is_its(line),
            Library::Tikv => false,
        }
    };
    !text.starts_with("Test (") && !text.contains("\nTest (") && text.lines().any(is_of_library)
}

/// Reads these files. Returns a run for each cluster and each region.
pub(crate) fn read(scan: &mut Scan<'_>, files: &[u32]) -> Result<Vec<Run>, Problem> {
    let mut clusters: BTreeMap<(Library, Option<u64>), Cluster> = BTreeMap::new();
    // The regions that each store of TiKV has written about since it was last shut down.
    let mut regions: BTreeMap<(u32, &str), BTreeSet<Option<u64>>> = BTreeMap::new();
    let mut events = 0;
    let mut parts = Vec::new();
    for log in rotations(scan.files, files) {
        let has = ["pre-vot", "newRaft"].map(|word| log.iter().any(|part| scan.file(*part).text().contains(word)));
        parts.extend(log.iter().map(|part| (*part, log[log.len() - 1], has)));
    }
    for (number, newest, [has_pre_vote, has_starts]) in parts {
        let file = scan.file(number);
        let mut previous: Option<Timestamp> = None;
        let width = file.cut_width();
        scan.each_line_by_age(number, is_newest_first(file), |line, text| {
            // `term 12` must not become `term 1`.
            let text = match Some(text.len()) == width {
                true => text.trim_end_matches(char::is_alphanumeric),
                false => text,
            };
            let Some(found) = PHRASES.0.find(text) else {
                return Ok(());
            };
            let (library, phrase) = PHRASES.1[found.pattern()];
            let (library, region) = match library {
                _ if tikv::is_its(text) => (Library::Tikv, tikv::region(text)),
                Library::Etcd => (library, etcd::range(&text[..found.start()])),
                Library::Tikv if phrase != tikv::SHUTDOWN => return Ok(()),
                Library::Hashicorp | Library::Tikv => (library, None),
            };
            let time = time_of(file, line, text, found.start(), previous);
            previous = time.or(previous);
            let sentence = Sentence {
                line,
                at_us: previous.map_or(step_us(line), |time| time.at_us),
                text,
                phrase,
                before: &text[..found.start()],
                after: &text[found.end()..],
            };
            let tag = tag_of(text);
            if phrase == tikv::SHUTDOWN {
                for region in regions.remove(&(newest, tag)).unwrap_or_default() {
                    let cluster = clusters.entry((library, region)).or_default();
                    cluster.begin_line(newest, tag, time);
                    cluster.push(&sentence, None, Kind::Trouble(Trouble::Shutdown));
                    events += 1;
                }
                return Ok(check_events(events)?);
            } else if library == Library::Tikv {
                regions.entry((newest, tag)).or_default().insert(region);
            }
            let cluster = clusters
                .entry((library, region))
                .or_insert_with(|| Cluster::new(library.name(), region));
            let first = cluster.begin_line(newest, tag, time);
            match library {
                Library::Etcd => etcd::read(&sentence, has_starts, cluster),
                Library::Hashicorp => hashicorp::read(&sentence, has_pre_vote, cluster),
                Library::Tikv => tikv::read(&sentence, has_starts, cluster),
            };
            if file.may_be_cut(line.number) {
                drop_if_cut(&mut cluster.builder, first);
            }
            events += cluster.builder.run.events.len() - first;
            check_events(events)?;
            Ok(cluster.builder.check_size()?)
        })?;
    }
    let mut runs = Vec::new();
    for ((library, _), mut cluster) in clusters {
        // The lines of TiKV name their peers by these ids, and so do its tools.
        if library != Library::Tikv {
            let own = cluster.files();
            cluster.name_nodes(&own.iter().copied().zip(short_names(scan.files, &own)).collect());
        }
        cluster.builder.run.evidence.has_starts = library != Library::Hashicorp;
        runs.extend(cluster.finish()?);
    }
    Ok(runs)
}

/// Reports whether the times of a log fall. `journalctl -r` and many web consoles write the newest line first.
fn is_newest_first(file: &File) -> bool {
    let times = file
        .some_lines()
        .filter_map(|number| Some(timestamp::first(file.line(number)?)?.1.at_us));
    let times: Vec<i64> = times.collect();
    times.windows(2).map(|pair| (pair[1] - pair[0]).signum()).sum::<i64>() < 0
}

/// Returns the time of a line. etcd 3.4 writes only whole seconds in the lines of its Raft, so these take the fraction of the line before.
fn time_of(file: &File, line: Line, text: &str, phrase: usize, previous: Option<Timestamp>) -> Option<Timestamp> {
    let mut time = timestamp::before(text, phrase)?;
    if time.is_coarse {
        let above = file
            .line(line.number - 1)
            .and_then(timestamp::first)
            .map(|(_, time)| time);
        let second = time.at_us..time.at_us + 1_000_000;
        let earlier = above
            .into_iter()
            .chain(previous)
            .map(|it| it.at_us)
            .filter(|at_us| second.contains(at_us));
        time.at_us = earlier.max().unwrap_or(time.at_us);
    }
    Some(time)
}

/// Returns the name that Compose, kubectl or journald has put before a line. It tells the nodes of one file apart.
fn tag_of(text: &str) -> &str {
    let mut words = text.split_ascii_whitespace();
    let (first, second) = (words.next().unwrap_or_default(), words.next());
    if second == Some("|") {
        return first;
    }
    if let Some(pod) = after(first, "[pod/") {
        return pod.split(['/', ']']).next().unwrap_or_default();
    }
    let is_syslog = first.len() == 3 && second.is_some_and(|day| day.len() <= 2 && word(day) == day);
    let (host, unit) = if is_syslog {
        (words.nth(1), words.next())
    } else {
        (second, words.next())
    };
    host.filter(|_| unit.is_some_and(|unit| unit.ends_with("]:") && !unit.starts_with('[')))
        .unwrap_or_default()
}
