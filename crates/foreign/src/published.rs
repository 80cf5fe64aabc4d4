//! Reads files in the published format *raft-events*.

use std::collections::{BTreeSet, HashMap};

use observed::Run;
use observed::published::{Reader, Record, VERSION};
use serde::Deserialize;

use crate::problem::Problem;
use crate::scan::{BadLines, Scan};
use crate::timestamp::Timestamp;

const REQUIRED: [&str; 3] = ["\"version\"", "\"kind\"", "\"node\""];
/// How many records at the start of a file tell which nodes write it.
const RECORDS_TRIED: usize = 1_000;

pub(crate) fn recognises(text: &str) -> bool {
    let is_record = |line: &str| line.contains(REQUIRED[1]) && line.contains(REQUIRED[2]) && version_of(line).is_some();
    text.contains(REQUIRED[0]) && text.lines().any(is_record)
}

/// Parses the object of a line. Other text may stand before and after it.
fn parse<'a, T: Deserialize<'a>>(line: &'a str) -> Result<T, serde_json::Error> {
    let json = &line[line.find("{\"").or_else(|| line.find('{')).unwrap_or(0)..];
    T::deserialize(&mut serde_json::Deserializer::from_str(json))
}

fn version_of(line: &str) -> Option<u64> {
    #[derive(Deserialize)]
    struct Versioned {
        version: u64,
    }
    parse::<Versioned>(line).ok().map(|it| it.version)
}

/// Reads these files. Returns a run for each group of them.
pub(crate) fn read(scan: &mut Scan<'_>, files: &[u32], titles: &[String]) -> Result<Vec<Run>, Problem> {
    let (groups, mut runs, mut events) = (groups(scan, files), Vec::new(), 0);
    for group in &groups {
        let mut run = read_run(scan, group)?;
        if groups.len() > 1 {
            run.title.clone_from(&titles[group[0] as usize]);
        }
        events += run.events.len();
        if events > observed::EVENTS_MAX {
            return Err(observed::TooLarge::Events.into());
        }
        runs.push(run);
    }
    Ok(runs)
}

/// Returns the files of each run. A node that appears again begins another run, unless the file has only this node and is in the same
/// folder: a node can begin a new file at each start.
fn groups(scan: &Scan<'_>, files: &[u32]) -> Vec<Vec<u32>> {
    let (mut groups, mut folders) = (vec![Vec::new()], HashMap::new());
    for number in files {
        let file = scan.file(*number);
        let folder = file.name.rsplit_once(['/', '\\']).map(|(folder, _)| folder);
        let records = file.text().lines().filter_map(|line| parse::<Record>(line).ok());
        let of_nodes = records
            .take(RECORDS_TRIED)
            .filter(|it| it.node != "" && !["call", "return"].contains(&&*it.kind));
        let nodes: BTreeSet<String> = of_nodes.map(|it| it.node.to_string()).collect();
        let mut known = nodes.iter().filter_map(|node| folders.get(node));
        if known.any(|earlier| nodes.len() > 1 || *earlier != folder) {
            groups.push(Vec::new());
            folders.clear();
        }
        folders.extend(nodes.into_iter().map(|node| (node, folder)));
        groups.last_mut().expect("there is a group").push(*number);
    }
    groups
}

fn read_run(scan: &mut Scan<'_>, files: &[u32]) -> Result<Run, Problem> {
    let mut reader = Reader::default();
    for number in files {
        let (file, mut bad, mut incomplete) = (scan.file(*number), BadLines::default(), BadLines::default());
        scan.each_line(*number, |line, text| {
            if !REQUIRED[..2].iter().any(|key| text.contains(key)) {
                return Ok(());
            }
            match parse::<Record>(text) {
                Ok(record) if record.version <= VERSION => {
                    let time = record.time.as_ref().and_then(Timestamp::of_json);
                    if let Err(field) = reader.add(&record, line, time.map(|time| (time.clock, time.at_us))) {
                        incomplete.add(line, format!("{}: missing field `{field}`", record.kind));
                    }
                }
                Ok(record) => return Err(Problem::Version(file.name.clone(), record.version)),
                Err(error) => match version_of(text) {
                    Some(version) if version > VERSION => return Err(Problem::Version(file.name.clone(), version)),
                    _ => bad.add(line, error.to_string().split(" at line ").next().unwrap_or_default()),
                },
            }
            Ok(reader.builder.check_size()?)
        })?;
        for lines in [bad, incomplete] {
            reader.has_gaps |= lines.leave_gaps(file);
            reader.builder.run.notices.extend(lines.notice(file));
        }
    }
    Ok(reader.finish()?)
}
