//! Goes through the lines of files.

use observed::{Builder, Clock, EVENTS_MAX, Kind, Line, TooLarge};

use crate::files::{File, Files};
use crate::problem::{Notice, Problem};

/// The number of lines between two reports of progress.
const LINES_A_REPORT: u32 = 8_192;
/// The number of lines at the end of a file in which an unknown sentence gets a notice.
pub(crate) const END_LINES: u32 = 20;

/// The files, and the caller's function that gets the progress.
pub(crate) struct Scan<'a> {
    pub(crate) files: &'a Files,
    /// Gets the share of the work that is done. If it returns false, the reading is cancelled.
    pub(crate) goes_on: &'a mut dyn FnMut(f64) -> bool,
    pub(crate) bytes_done: usize,
}

impl<'a> Scan<'a> {
    pub(crate) fn file(&self, file: u32) -> &'a File {
        &self.files.all[file as usize]
    }

    /// Counts work, and reports it now and then.
    pub(crate) fn advance(&mut self, bytes: usize, count: u32) -> Result<(), Problem> {
        self.bytes_done += bytes;
        let share = || (self.bytes_done as f64 / self.files.bytes().max(1) as f64).min(1.0);
        let goes_on = !count.is_multiple_of(LINES_A_REPORT) || (self.goes_on)(share());
        goes_on.ok_or(Problem::Cancelled)
    }

    /// Calls `read` with each line of a file.
    pub(crate) fn each_line(
        &mut self,
        file: u32,
        read: impl FnMut(Line, &'a str) -> Result<(), Problem>,
    ) -> Result<(), Problem> {
        self.each_line_of(file, 1..=self.file(file).lines(), read)
    }

    /// Calls `read` with each line of a log, oldest first.
    pub(crate) fn each_line_by_age(
        &mut self,
        file: u32,
        is_newest_first: bool,
        read: impl FnMut(Line, &'a str) -> Result<(), Problem>,
    ) -> Result<(), Problem> {
        match is_newest_first {
            true => self.each_line_of(file, (1..=self.file(file).lines()).rev(), read),
            false => self.each_line(file, read),
        }
    }

    fn each_line_of(
        &mut self,
        file: u32,
        numbers: impl Iterator<Item = u32>,
        mut read: impl FnMut(Line, &'a str) -> Result<(), Problem>,
    ) -> Result<(), Problem> {
        for number in numbers {
            let text = self.file(file).line(number).unwrap_or_default();
            self.advance(text.len() + 1, number)?;
            read(Line { file, number }, text)?;
        }
        Ok(())
    }
}

/// Returns the time of a line in a file without times.
pub(crate) fn step_us(line: Line) -> i64 {
    i64::from(line.number) * Clock::STEP_US
}

/// Counts the lines of a file that look like its format, but cannot be read.
#[derive(Default)]
pub(crate) struct BadLines(Option<(usize, u32, String)>);

impl BadLines {
    pub(crate) fn add(&mut self, line: Line, why: impl ToString) {
        self.0.get_or_insert_with(|| (0, line.number, why.to_string())).0 += 1;
    }

    /// Reports whether one of them is before the last line, which is often cut.
    pub(crate) fn leave_gaps(&self, file: &File) -> bool {
        self.0.as_ref().is_some_and(|(_, first, _)| *first < file.lines())
    }

    pub(crate) fn notice(&self, file: &File) -> Option<String> {
        let (count, first, why) = self.0.as_ref()?;
        Some(Notice::BadLines(&file.name, *count, *first, why).text())
    }
}

/// Drops the events from `first` on, which come from a line that may be cut, unless they fit the earlier ones. `term 12` must not
/// become `term 1`.
pub(crate) fn drop_if_cut(builder: &mut Builder, first: usize) {
    let (earlier, last) = builder.run.events.split_at(first);
    let is_doubtful = last.iter().any(|event| {
        let known = earlier.iter().rev().filter(|it| it.node == event.node).find_map(|it| it.term);
        let has_number = matches!(event.kind, Kind::Append(_) | Kind::Apply(..) | Kind::Commit(_) | Kind::Led(..));
        has_number || event.term.is_some_and(|term| Some(term) < known)
    });
    if is_doubtful {
        builder.run.events.truncate(first);
    }
}

/// Refuses too many events in all runs of a format together.
pub(crate) fn check_events(count: usize) -> Result<(), TooLarge> {
    (count <= EVENTS_MAX).ok_or(TooLarge::Events)
}
