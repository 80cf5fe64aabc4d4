//! The table of the formats of histories and traces. The logs of servers have theirs in [`crate::servers`].

mod etcd_trace;
mod jepsen;
mod porcupine;
mod published;

use observed::Run;

use crate::problem::Problem;
use crate::scan::Scan;
use crate::servers;

/// Reads the files with these numbers. It gets the titles of all files.
type ReadAll = fn(&mut Scan<'_>, &[u32], &[String]) -> Result<Vec<Run>, Problem>;
/// Reads a file that is a run by itself. It gets the title.
type ReadOne = fn(&mut Scan<'_>, u32, &str) -> Result<Run, Problem>;

pub(crate) struct Format {
    /// Its name in [`nothing_recognised`], unless that sentence has it already.
    name: Option<&'static str>,
    recognises: fn(&str) -> bool,
    pub(crate) read: ReadAll,
}

/// The formats, in the order of their runs. A further one needs a row here, and a file with its reader.
pub(crate) const FORMATS: &[Format] = &[
    Format { name: None, recognises: published::recognises, read: published::read },
    Format { name: None, recognises: etcd_trace::recognises, read: etcd_trace::read },
    Format {
        name: Some("Jepsen"),
        recognises: jepsen::recognises,
        read: |scan, files, titles| each(scan, files, titles, jepsen::read),
    },
    Format {
        name: PORCUPINE,
        recognises: porcupine::recognises,
        read: |scan, files, titles| each(scan, files, titles, porcupine::read),
    },
];
const PORCUPINE: Option<&str> = Some("Porcupine");

fn each(scan: &mut Scan<'_>, files: &[u32], titles: &[String], read: ReadOne) -> Result<Vec<Run>, Problem> {
    files.iter().map(|&it| read(scan, it, &titles[it as usize])).collect()
}

/// Returns the row of a file's format. A page of Porcupine can quote lines of any other format, so it is tried first.
pub(crate) fn recognise(text: &str) -> Option<usize> {
    let mut rows = Vec::from_iter(0..FORMATS.len());
    rows.sort_by_key(|row| FORMATS[*row].name != PORCUPINE);
    rows.into_iter().find(|row| (FORMATS[*row].recognises)(text))
}

/// Returns the sentences for files of which no line is recognised. They list the known formats.
pub fn nothing_recognised() -> String {
    let names = Vec::from_iter(servers::names().chain(FORMATS.iter().filter_map(|it| it.name))).join(", ");
    format!(
        "No line is recognised. The known formats are those of {names} and raft-events. Any other log needs patterns."
    )
}
