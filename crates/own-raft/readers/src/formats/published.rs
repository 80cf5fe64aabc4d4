//! Reads files in the published format *raft-events*.

use observed::published::{Reader, Record, VERSION};
use observed::{Line, Run};
use serde::Deserialize;

use crate::files::Files;
use crate::groups::read_groups;
use crate::problem::Problem;
use crate::scan::{BadLines, Scan};
use crate::timestamp::Timestamp;

const REQUIRED: [&str; 3] = ["\"version\"", "\"kind\"", "\"node\""];

/// The most lines between the sending of a message and its arrival that a quote searches.
const FLIGHT_LINES_MAX: usize = 20_000;

impl Files {
    /// Returns the program's own message behind a line of raft-events, or else the line.
    pub fn quote(&self, line: Line) -> Option<String> {
        let text = self.line(line)?;
        let original = |record: Record| record.original.clone().or_else(|| self.sending(&record, line)?.original);
        Some(parse(text).ok().and_then(original).unwrap_or_else(|| text.to_owned()))
    }

    /// Returns the record that has sent the message which arrives in this line.
    fn sending(&self, arrival: &Record, line: Line) -> Option<Record> {
        let (id, from) = (format!("\"id\":{}", arrival.id?), arrival.from.as_ref()?);
        let earlier = (1..line.number).rev().take(FLIGHT_LINES_MAX);
        earlier
            .filter_map(|number| self.line(Line { number, ..line }).filter(|text| text.contains(&id)))
            .filter_map(|text| parse::<Record>(text).ok())
            .find(|record| record.kind == "send" && record.id == arrival.id && record.node == *from)
    }
}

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
    read_groups(scan, files, titles, node_of, read_run)
}

/// Returns the node of a line. A client is none.
fn node_of(line: &str) -> Option<String> {
    let record: Record = parse(line).ok()?;
    (record.node != "" && !["call", "return"].contains(&&*record.kind)).then(|| record.node.to_string())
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
                    version => {
                        reader.builder.run.evidence.has_unread_records |= version.is_some();
                        bad.add(line, error.to_string().split(" at line ").next().unwrap_or_default());
                    }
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
