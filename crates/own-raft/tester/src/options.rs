//! What a test does.

use std::ffi::OsString;
use std::str::FromStr;
use std::time::Duration;

use crate::fields::Fields;

/// The settings of a test.
#[derive(Clone, Debug)]
pub struct Options {
    /// The program and its arguments.
    pub command: Vec<OsString>,
    /// The number of nodes. With fewer than five, some faults provoke less.
    pub nodes: usize,
    /// The faults of one round, in order.
    pub faults: Vec<Fault>,
    /// The number of rounds.
    pub rounds: u32,
    /// The calls of all clients in a second, at most. With few, each fault lasts longer; with many, a slow program falls behind.
    pub rate: f64,
    /// The number of clients. Each node has at least two.
    pub clients: usize,
    /// The time that each message between two nodes takes.
    pub latency: Duration,
    /// How long the test lasts. It finishes the fault that has begun by then.
    pub time_limit: Option<Duration>,
    /// The least time without a fault before each fault.
    pub interval: Duration,
    /// How long a healthy cluster may need for a write. If it is shorter than some elections, a correct program fails.
    pub patience: Duration,
    /// The seed of delays, losses and calls.
    pub seed: u64,
    /// The names of the fields in the program's messages.
    pub fields: Fields,
}

impl Options {
    /// Returns the usual settings for a program.
    pub fn new(command: Vec<OsString>) -> Options {
        Options {
            command,
            nodes: 5,
            faults: Fault::USUAL.into(),
            rounds: 1,
            rate: 100.0,
            clients: 0,
            latency: Duration::ZERO,
            time_limit: None,
            interval: Duration::ZERO,
            patience: Duration::from_secs(20),
            seed: 0,
            fields: Fields::default(),
        }
    }
}

/// A scripted fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Cuts the leader off, and delivers the requests of two candidates together. This provokes a second vote.
    SplitVote,
    /// Lets a follower miss writes, makes it the only candidate, and then gives it a new leader. This provokes a vote for a worse log,
    /// and an append after an entry that it lacks.
    Lag,
    /// Leaves the leader in a minority, where clients still reach it. This provokes a commit without a majority, and a stale read.
    Cut,
    /// Lets each candidate receive only one vote. This provokes a leader without a majority.
    OneVote,
    /// Delivers that one vote twice. This provokes a count of answers instead of voters.
    RepeatedVote,
    /// Delivers an append after later ones, and then cuts the leader off. This provokes a log that is cut without a conflict.
    LateAppend,
    /// Elects a node with uncommitted entries, while no client calls. This provokes the commit of an earlier term's entry.
    Figure8,
    /// Leaves a leader with uncommitted entries, lets it follow, and elects it again. This provokes a commit beyond the last new entry.
    StaleTail,
    /// Lets a deposed leader ask for votes with a log that is longer than the others, but ends in an earlier term. This
    /// provokes a vote that is decided by the length of the log.
    LongerLog,
    /// Suspends the leader's process until another one has committed a write.
    Pause,
    /// Loses messages.
    Loss,
    /// Delays messages.
    Delay,
    /// Lets messages overtake each other.
    Reorder,
    /// Kills the leader, and starts it again.
    Kill,
}

impl Fault {
    /// All faults except [`Fault::Kill`]: most of these programs store nothing, and then no Raft survives it.
    pub const USUAL: [Fault; 13] = [
        Fault::SplitVote,
        Fault::Lag,
        Fault::Cut,
        Fault::OneVote,
        Fault::LateAppend,
        Fault::Figure8,
        Fault::StaleTail,
        Fault::LongerLog,
        Fault::Pause,
        Fault::Loss,
        Fault::Delay,
        Fault::Reorder,
        Fault::RepeatedVote,
    ];
    /// The faults that cut nodes off, and only lose messages.
    pub const PARTITIONS: [Fault; 6] =
        [Fault::Cut, Fault::Lag, Fault::OneVote, Fault::Figure8, Fault::StaleTail, Fault::LongerLog];

    /// Returns its name in commands.
    pub fn name(self) -> &'static str {
        match self {
            Fault::SplitVote => "split-vote",
            Fault::Lag => "lag",
            Fault::Cut => "cut",
            Fault::OneVote => "one-vote",
            Fault::RepeatedVote => "repeated-vote",
            Fault::LateAppend => "late-append",
            Fault::Figure8 => "figure-8",
            Fault::StaleTail => "stale-tail",
            Fault::LongerLog => "longer-log",
            Fault::Pause => "pause",
            Fault::Loss => "loss",
            Fault::Delay => "delay",
            Fault::Reorder => "reorder",
            Fault::Kill => "kill",
        }
    }
}

impl FromStr for Fault {
    type Err = String;

    fn from_str(text: &str) -> Result<Fault, String> {
        let all = || Fault::USUAL.into_iter().chain([Fault::Kill]);
        all().find(|fault| fault.name() == text).ok_or_else(|| {
            let names: Vec<&str> = all().map(Fault::name).collect();
            format!("there is no fault {text:?}; use some of {}", names.join(", "))
        })
    }
}
