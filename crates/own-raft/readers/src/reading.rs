//! Recognises the format of each file, and lets its reader make runs of it.

use observed::{Clock, Run};

use crate::complaints;
use crate::files::Files;
use crate::formats::{FORMATS, recognise};
use crate::go_test::is_of_course;
use crate::names::short_names;
use crate::patterns::{self, Patterns};
use crate::problem::{Notice, Problem};
use crate::scan::Scan;
use crate::servers;

/// The most notices about files that are not recognised. A folder can have hundreds.
const UNRECOGNISED_MAX: usize = 5;

/// The result of reading files.
#[derive(Clone, Debug, Default)]
pub struct Reading {
    /// A run for each cluster, region, history or test in the files. Empty if no line is recognised.
    pub runs: Vec<Run>,
    /// Sentences about the files.
    pub notices: Vec<String>,
    /// The sentences about a system that is recognised, and that only patterns read.
    pub declined: Option<String>,
    /// The patterns that were used, given or guessed. `None` if the files have known formats.
    pub patterns: Option<Patterns>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Format {
    /// The format in this row of [`FORMATS`].
    Row(usize),
    Server,
    /// The log of a system with this name, which only patterns read.
    Declined(&'static str),
    Other,
}

/// Reads all files. With `patterns`, these read the logs, also those of servers. `goes_on` gets the share of the work that is done, and
/// cancels the reading by returning false.
///
/// # Errors
/// A run exceeds a limit, a file is damaged or has a later version, or the reading is cancelled.
pub fn read(
    files: &Files,
    patterns: Option<Patterns>,
    mut goes_on: impl FnMut(f64) -> bool,
) -> Result<Reading, Problem> {
    let format_of = |text: &str| match text {
        _ if let Some(row) = recognise(text) => Format::Row(row),
        _ if patterns.is_none() && servers::recognises(text) => Format::Server,
        _ if patterns.is_none()
            && let Some(system) = servers::declined(text) =>
        {
            Format::Declined(system)
        }
        _ => Format::Other,
    };
    let formats: Vec<Format> = files.all.iter().map(|file| format_of(file.text())).collect();
    let of = |wanted: Format| -> Vec<u32> {
        (0..).zip(&formats).filter(|(_, it)| **it == wanted).map(|(file, _)| file).collect()
    };
    let titles = short_names(files, &Vec::from_iter(0..formats.len() as u32));
    let scan = &mut Scan { files, goes_on: &mut goes_on, bytes_done: 0 };
    let mut runs = servers::read(scan, &of(Format::Server))?;
    for (row, format) in FORMATS.iter().enumerate() {
        runs.extend((format.read)(scan, &of(Format::Row(row)), &titles)?);
    }
    let is_empty = |run: &Run| run.events.is_empty() && run.calls.is_empty();
    // Beside logs of a known format, other files are seldom logs.
    let is_guessing = runs.iter().all(|run| run.events.is_empty());
    let declined = formats.iter().find_map(|format| match format {
        Format::Declined(system) => Some(*system),
        _ => None,
    });
    // The other files are probably from the same system.
    let others = if declined.is_some() { Vec::new() } else { of(Format::Other) };
    let patterns = patterns.or_else(|| {
        (is_guessing && (declined.is_some() || !others.is_empty())).then(|| patterns::guess(files, &others))
    });
    if let Some(patterns) = &patterns {
        runs.extend(patterns::read(scan, &others, patterns)?);
    }
    let mut notices = files.notices.clone();
    notices.extend(runs.iter().filter(|run| is_empty(run)).flat_map(|run| run.notices.clone()));
    runs.retain(|run| !is_empty(run));
    let time_of = |line: &str| Some(patterns.as_ref()?.time(line)?.1.at_us);
    complaints::add_to_runs(&mut runs, files, &others, time_of);
    let mut is_used = vec![false; formats.len()];
    for run in &mut runs {
        let lines = run
            .events
            .iter()
            .map(|event| event.line)
            .chain(run.calls.iter().map(|call| call.began.line))
            .chain(run.complaints.first().map(|it| it.line));
        lines.for_each(|line| is_used[line.file as usize] = true);
        run.notices.extend((run.clock == Clock::Order).then(|| Notice::NoTimes.text()));
    }
    let declined = declined.map(|system| Notice::Declined(system).text());
    if runs.is_empty() {
        let has_course = files.all.iter().any(|file| is_of_course(file.text()));
        notices.extend(has_course.then(|| Notice::OfCourse.text()));
    } else {
        notices.extend(declined.clone());
        let unused = files.all.iter().zip(is_used).filter(|(_, is_used)| !is_used);
        notices.extend(unused.take(UNRECOGNISED_MAX).map(|(file, _)| Notice::Unrecognised(&file.name).text()));
    }
    let has_patterns = runs.is_empty() || runs.iter().any(|run| run.format == patterns::FORMAT);
    Ok(Reading { runs, notices, declined, patterns: patterns.filter(|_| has_patterns) })
}
