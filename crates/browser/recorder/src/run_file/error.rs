//! Errors of files and links that cannot be opened. Each message says what is wrong and what helps.

use std::{fmt, io};

use raft_core::TimingError;
use sim::file::FileError;

use super::{FILE_BYTES_MAX, RUN_BYTES_MAX, STEPS_MAX, VERSION};
use crate::{BUILD, UNKNOWN_BUILD};

/// Why a file or link cannot be opened. The message continues a sentence: "run.ftqr cannot be opened: …".
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RunFileError {
    /// The file is not a run.
    Foreign,
    /// The file has a format that this build does not read any more.
    Older {
        /// The version of the format.
        version: u8,
    },
    /// The file has a format that this build does not read yet.
    Newer {
        /// The version of the format.
        version: u8,
        /// The build that saved it, or `unknown`.
        build: String,
    },
    /// Another build saved the file, and this build cannot rebuild its nodes.
    OtherBuild {
        /// The build that saved it, or `unknown`.
        build: String,
    },
    /// This build cannot read the content. The file does not name the build that saved it, and this build has no name either, so they can differ.
    /// Contains the first fact that does not fit.
    UnnamedBuild(&'static str),
    /// The file is damaged, or its end is missing.
    Damaged,
    /// The file is longer than [`FILE_BYTES_MAX`].
    TooLong {
        /// The length of the file, in bytes.
        bytes: u64,
    },
    /// The link is longer than any link that the page creates.
    LongLink,
    /// The link to an episode lacks its end.
    CutLink {
        /// About how many characters are missing.
        missing: usize,
    },
    /// The link to an episode has a later version.
    NewerLink,
    /// The maximum number of runs would be exceeded.
    NoRoom {
        /// The maximum number of runs.
        runs_max: usize,
    },
    /// The run exceeds a limit: its size, its steps, its branches or the memory that it takes.
    TooLarge,
    /// The file has the right format and a content that no run has. Contains the first such fact that was found.
    Wrong(&'static str),
    /// A branch sets timers with which no leader can be elected.
    Timing(TimingError),
    /// The file is a scenario that cannot be read.
    Scenario(FileError),
}

impl RunFileError {
    /// Returns the error for a file that `build` saved. Content that only another build can read is not an error of the file.
    pub(crate) fn in_file_of(self, build: &str) -> RunFileError {
        match self {
            RunFileError::Wrong(_) if build != BUILD => RunFileError::OtherBuild { build: build.to_owned() },
            RunFileError::Wrong(what) if build == UNKNOWN_BUILD => RunFileError::UnnamedBuild(what),
            why => why,
        }
    }
}

/// Names the build that saved a file. Native programs do not write their build into it, so only the version can help then.
fn saved_by(build: &str) -> String {
    match build {
        UNKNOWN_BUILD => "the FTQueue version that recorded it".to_owned(),
        build => format!("build {build}"),
    }
}

impl fmt::Display for RunFileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const MEGABYTE: usize = 1024 * 1024;
        match self {
            RunFileError::Foreign => write!(
                f,
                "it is not a run of FTQueue. The page saves runs as .ftqr (Share); `ftq cluster`, `ftq sim --trace` and \
                 `ftq fuzz --trace` save them as .ftq"
            ),
            RunFileError::Older { version } => write!(
                f,
                "an earlier version of FTQueue saved it (format {version}; this build reads {VERSION}), and this build cannot rebuild its \
                 nodes. Open it with a build of 26 November 2026 or earlier"
            ),
            RunFileError::Newer { version, build } => write!(
                f,
                "a later version of FTQueue saved it (format {version}; this build, {BUILD}, reads {VERSION}). Open it with {}, or reload \
                 this page to get a newer build",
                saved_by(build)
            ),
            RunFileError::OtherBuild { build } => write!(
                f,
                "another version of FTQueue saved it, and this build ({BUILD}) cannot rebuild its nodes. Open it with {}",
                saved_by(build)
            ),
            RunFileError::UnnamedBuild(what) => write!(
                f,
                "this program cannot read it: {what}. The file does not say which version of FTQueue saved it. Open it with the version that \
                 recorded it, or ask the sender to save it again"
            ),
            RunFileError::Damaged => write!(
                f,
                "it is damaged, or its end is missing. Copy it again completely, or ask for the run as a file"
            ),
            RunFileError::TooLong { bytes } => write!(
                f,
                "it has {} MB, and a run can have at most {}. If it is a run, save a shorter one",
                bytes.div_ceil(MEGABYTE as u64),
                FILE_BYTES_MAX / MEGABYTE
            ),
            RunFileError::CutLink { missing } => {
                write!(f, "a chat has cut or wrapped it, and about {missing} characters are missing")
            }
            RunFileError::NewerLink => {
                f.write_str("a later version of FTQueue has made it. Reload this page to get a newer build")
            }
            RunFileError::LongLink => {
                write!(f, "it is longer than any link that FTQueue creates. Ask for the run as a file")
            }
            RunFileError::NoRoom { runs_max } => {
                write!(f, "there would be more than {runs_max} runs, the maximum. Delete some first")
            }
            RunFileError::TooLarge => write!(
                f,
                "it is too large: a run can have at most {} MB unpacked and {} million steps. Save a shorter run",
                RUN_BYTES_MAX / MEGABYTE,
                STEPS_MAX / 1_000_000
            ),
            RunFileError::Wrong(what) => write!(
                f,
                "it has a content that no run can have: {what}. No build of FTQueue writes that; ask the sender to save it again"
            ),
            RunFileError::Timing(error) => {
                write!(
                    f,
                    "no leader could be elected in one of its branches. {error} Ask the sender to save it without that branch"
                )
            }
            RunFileError::Scenario(why) => write!(f, "{why}"),
        }
    }
}

impl std::error::Error for RunFileError {}

impl From<RunFileError> for io::Error {
    fn from(why: RunFileError) -> io::Error {
        let kind = match why {
            RunFileError::TooLarge | RunFileError::TooLong { .. } => io::ErrorKind::FileTooLarge,
            _ => io::ErrorKind::Other,
        };
        io::Error::new(kind, why)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each message says what helps, and none uses words of the libraries that read the file.
    #[test]
    fn errors_are_in_the_products_words() {
        let build = || "c0ffee".to_owned();
        let unnamed = || UNKNOWN_BUILD.to_owned();
        let all = [
            (RunFileError::Foreign, "not a run of FTQueue", ".ftqr"),
            (RunFileError::Older { version: 1 }, "an earlier version", "Open it with a build of"),
            (RunFileError::Newer { version: 9, build: build() }, "a later version", "Open it with build c0ffee"),
            (
                RunFileError::Newer { version: 9, build: unnamed() },
                "a later version",
                "Open it with the FTQueue version that recorded it",
            ),
            (RunFileError::OtherBuild { build: build() }, "cannot rebuild its nodes", "Open it with build c0ffee"),
            (
                RunFileError::OtherBuild { build: unnamed() },
                "cannot rebuild its nodes",
                "Open it with the FTQueue version that recorded it",
            ),
            (
                RunFileError::UnnamedBuild("the state of a node cannot be read"),
                "the state of a node cannot be read",
                "the version that recorded it",
            ),
            (RunFileError::Damaged, "damaged", "Copy it again"),
            (RunFileError::TooLong { bytes: 400_000_000 }, "382 MB", "save a shorter one"),
            (RunFileError::LongLink, "longer than any link", "as a file"),
            (RunFileError::NoRoom { runs_max: 32 }, "32 runs", "Delete some"),
            (RunFileError::TooLarge, "too large", "Save a shorter run"),
            (RunFileError::Wrong("its end is missing"), "its end is missing", "save it again"),
            (RunFileError::Timing(TimingError::NoHeartbeat), "heartbeat interval is 0", "without that branch"),
            (
                RunFileError::Scenario(FileError::Timing(TimingError::NoHeartbeat)),
                "no leader could be elected",
                "It must be longer",
            ),
            (RunFileError::Scenario(FileError::Foreign), "not a run of FTQueue", "`ftq sim --trace`"),
            (RunFileError::Scenario(FileError::Version(1)), "version 1", "this program reads version"),
            (RunFileError::Scenario(FileError::Damaged), "damaged", "create it again"),
            (RunFileError::Scenario(FileError::TooLong), "at most", "shorter"),
            (RunFileError::Scenario(FileError::TooMuch), "more operations", "shorter"),
            (RunFileError::Scenario(FileError::Absurd("so many clients")), "so many clients", "create it again"),
        ];
        for (error, what, remedy) in all {
            let said = error.to_string();
            assert!(said.contains(what) && said.contains(remedy), "{said}");
            for foreign in ["serde", "postcard", "varint", "deserializ", "usize", "inflate", "utf-8"] {
                assert!(!said.to_lowercase().contains(foreign), "{said}");
            }
        }
    }
}
