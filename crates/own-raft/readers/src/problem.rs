//! The sentences about files that cannot be read, or only in part.

use std::fmt;

use observed::TooLarge;

/// Why files cannot be read. Each text says what is wrong and what helps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Problem {
    /// The files have more than this many bytes.
    TooManyBytes(usize),
    /// There are more than this many files.
    TooManyFiles(usize),
    /// A run exceeds a limit.
    TooLarge(TooLarge),
    /// The file with this name is an archive, or is compressed with another method than gzip.
    Packed(String),
    /// The file with this name is no text.
    Binary(String),
    /// The compressed file or the link with this name is damaged.
    Damaged(String),
    /// The file with this name has this later version of its format.
    Version(String, u64),
    /// A pattern is wrong: the number of its line, and the reason.
    Pattern(usize, String),
    /// The caller has cancelled the reading.
    Cancelled,
}

impl From<TooLarge> for Problem {
    fn from(limit: TooLarge) -> Problem {
        Problem::TooLarge(limit)
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Problem::TooManyBytes(most) => write!(
                f,
                "The files have more than {} MB of text. Cut them to the time that matters.",
                most / 1_000_000
            ),
            Problem::TooManyFiles(most) => {
                write!(f, "These are more than {most} files. Open only the logs of one cluster.")
            }
            Problem::TooLarge(limit) => limit.fmt(f),
            Problem::Packed(name) => {
                write!(f, "“{name}” is an archive. Unpack it first: only a single file in .gz is unpacked here.")
            }
            Problem::Binary(name) => write!(f, "“{name}” is not a text file in UTF-8."),
            Problem::Damaged(name) => write!(f, "“{name}” is incomplete or damaged. Copy it again."),
            Problem::Version(name, version) => {
                write!(f, "“{name}” has version {version} of its format. It needs a later FTQueue.")
            }
            Problem::Pattern(line, why) => write!(f, "Line {line} of the patterns is wrong. {why}"),
            Problem::Cancelled => f.write_str("The reading was cancelled."),
        }
    }
}

impl std::error::Error for Problem {}

/// What is wrong with a line of the patterns.
pub(crate) enum Mistake<'a> {
    NoName,
    UnknownName(&'a str),
    Lacks(&'a str),
    Twice(&'a str),
    Value(&'a str),
    TooLong,
}

impl Mistake<'_> {
    pub(crate) fn in_line(self, line: usize) -> Problem {
        let why = match self {
            Mistake::NoName => "It must begin with a name and a colon, as in “leader: became leader”.".to_owned(),
            Mistake::UnknownName(name) => format!("No pattern has the name “{name}”."),
            Mistake::Lacks(field) => format!("This pattern needs the placeholder “{field}”."),
            Mistake::Twice(field) => format!("The placeholder “{field}” may stand only once."),
            Mistake::Value(example) => format!("It must look like “{example}”."),
            Mistake::TooLong => "The patterns are too long.".to_owned(),
        };
        Problem::Pattern(line, why)
    }
}

/// What a person should know about how the files were read.
pub(crate) enum Notice<'a> {
    Unrecognised(&'a str),
    /// The name of a system.
    Declined(&'a str),
    Twice(&'a str),
    CutOff(&'a str),
    /// A file, the number of its unreadable lines, and the number and the mistake of the first.
    BadLines(&'a str, usize, u32, &'a str),
    /// A node, and by how many microseconds its lines were moved.
    ClockMoved(&'a str, i64),
    /// A file, and the number and the text of a line after its last event.
    UnreadEnd(&'a str, u32, &'a str),
    /// The number of a line whose term falls, in a test after another.
    LeftoverNodes(u32),
    ClocksUnchecked,
    NoTimes,
    Guessed,
    NoNodes,
    NoLeaderLine,
    MoreLeaders,
    MixedRuns,
    OfCourse,
    ShortenedLogs,
    /// The number of nodes without a file, and the number of all nodes.
    MissingLogs(usize, usize),
}

impl Notice<'_> {
    pub(crate) fn text(self) -> String {
        match self {
            Notice::Unrecognised(name) => format!("No line of “{name}” is recognised."),
            Notice::Declined(name) => format!(
                "These lines are from {name}, and are not read: a guess would misread them. Patterns can read the lines of one Raft group."
            ),
            Notice::Twice(name) => format!("“{name}” is the same as another file, and is read once."),
            Notice::CutOff(name) => format!("“{name}” is cut off or damaged. Its beginning is read."),
            Notice::BadLines(name, count, first, why) => {
                format!("Unreadable lines in “{name}”: {count}. The first is line {first}: “{why}”")
            }
            Notice::ClockMoved(name, us) => format!(
                "The clock of {name} is behind by at least {}: it has answers before their questions. Its lines are moved by this time.",
                observed::duration(us)
            ),
            Notice::UnreadEnd(name, number, text) => {
                format!("Line {number} of “{name}” is not read, and may change the state at the end: “{text}”")
            }
            Notice::LeftoverNodes(number) => format!(
                "Line {number} has a lower term than an earlier line of its node. Nodes of the test before may still print, and make this story wrong. To be sure, run this test alone."
            ),
            Notice::ClocksUnchecked => {
                "No line compares the clocks of the nodes. If they differ, so do the times between two nodes."
                    .to_owned()
            }
            Notice::NoTimes => "The lines have no times, so only their order is shown.".to_owned(),
            Notice::NoNodes => "The nodes cannot be told apart in these lines, so no leader is known.".to_owned(),
            Notice::NoLeaderLine => "The guessed patterns find no line in which a node becomes the leader.".to_owned(),
            Notice::MoreLeaders => "The guessed patterns may miss leaders: other lines also look like a won election.".to_owned(),
            Notice::MixedRuns => "These lines probably have several runs, or the guess is wrong: nodes return to earlier terms.".to_owned(),
            Notice::OfCourse => "This is a test of the Raft lab. “ftq lab” records its RPCs, and needs no debug lines and no guess.".to_owned(),
            Notice::ShortenedLogs => "A snapshot seems to shorten the printed logs. They are not read from there on, because their first index is unknown.".to_owned(),
            Notice::Guessed => {
                "These files have no known format. The patterns that read them are guessed, and may be wrong."
                    .to_owned()
            }
            Notice::MissingLogs(missing, all) => {
                format!(
                    "Nodes without lines of their own: {missing} of {all}. Only what the others say about them is shown."
                )
            }
        }
    }
}
