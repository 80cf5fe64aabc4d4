//! Election timeouts and the heartbeat interval: their defaults, and checks that explain what is wrong with other values.
//!
//! [`Timing::check`] refuses timers with which no cluster can elect a leader. [`Timing::warning`] reports timers that are too
//! short for a given network.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::Duration;

/// The longest election timeout: a day. This limit also keeps sums of times far below the largest number.
pub const TIMEOUT_MAX: Duration = Duration(24 * 3_600 * 1_000_000);

/// The intervals of a node's timers.
///
/// If the election timeouts are too short, followers replace leaders that are alive. If they are too long, the cluster waits
/// longer for a new leader after a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timing {
    /// The shortest election timeout. A node draws each timeout uniformly from `election_min..=election_max` (§5.2).
    pub election_min: Duration,
    /// The longest election timeout.
    pub election_max: Duration,
    /// The time between two heartbeats of a leader; shorter than `election_min`.
    pub heartbeat: Duration,
}

impl Default for Timing {
    /// Returns the paper's election timeouts of 150–300 ms (§9.3), and a heartbeat every 50 ms. The paper's authors used half of the
    /// shortest timeout; with a third, one lost heartbeat causes no election.
    fn default() -> Timing {
        Timing {
            election_min: Duration::from_millis(150),
            election_max: Duration::from_millis(300),
            heartbeat: Duration::from_millis(50),
        }
    }
}

/// Timers with which no leader is elected, or none stays leader, however fast network and disks are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimingError {
    /// The heartbeat interval is 0.
    NoHeartbeat,
    /// The heartbeat interval is as long as the shortest election timeout, or longer.
    SlowHeartbeat(Timing),
    /// The longest election timeout is shorter than the shortest.
    Reversed(Timing),
    /// All election timeouts are equal: nodes always become candidates at the same time, and split the votes.
    NoSpread(Timing),
    /// The longest election timeout is longer than [`TIMEOUT_MAX`].
    TooLong(Timing),
}

/// Timers that are too short for the network: the cluster may elect a leader, but need not (§5.6).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimingWarning {
    /// A round trip may take as long as the shortest election timeout.
    RoundTrip {
        /// The longest delay of a message in one direction.
        one_way: Duration,
        /// The timers.
        timing: Timing,
    },
    /// The next heartbeat may arrive after the shortest election timeout.
    LateHeartbeat {
        /// The longest delay of a message in one direction.
        one_way: Duration,
        /// The timers.
        timing: Timing,
    },
    /// The election timeouts differ by less than the delay of a message: votes are split again and again.
    NarrowSpread {
        /// The longest delay of a message in one direction.
        one_way: Duration,
        /// The timers.
        timing: Timing,
    },
}

impl Timing {
    /// Checks that a cluster with these timers can elect a leader.
    ///
    /// # Errors
    /// Returns what is wrong. Its text also says what helps.
    pub fn check(&self) -> Result<(), TimingError> {
        if self.heartbeat == Duration(0) {
            Err(TimingError::NoHeartbeat)
        } else if self.heartbeat >= self.election_min {
            Err(TimingError::SlowHeartbeat(*self))
        } else if self.election_max < self.election_min {
            Err(TimingError::Reversed(*self))
        } else if self.election_max == self.election_min {
            Err(TimingError::NoSpread(*self))
        } else if self.election_max > TIMEOUT_MAX {
            Err(TimingError::TooLong(*self))
        } else {
            Ok(())
        }
    }

    /// Returns a warning if the timers are too short for a network in which a message takes up to `one_way`.
    pub fn warning(&self, one_way: Duration) -> Option<TimingWarning> {
        let timing = *self;
        if one_way.0.saturating_mul(2) >= self.election_min.0 {
            Some(TimingWarning::RoundTrip { one_way, timing })
        } else if self.heartbeat.0.saturating_add(one_way.0) >= self.election_min.0 {
            Some(TimingWarning::LateHeartbeat { one_way, timing })
        } else if self.election_max.0.saturating_sub(self.election_min.0) < one_way.0 {
            Some(TimingWarning::NarrowSpread { one_way, timing })
        } else {
            None
        }
    }
}

impl fmt::Display for TimingError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TimingError::NoHeartbeat => f.write_str(
                "The timers cannot work: the heartbeat interval is 0. It must be longer than 0 and shorter than the shortest \
                 election timeout.",
            ),
            TimingError::SlowHeartbeat(timing) => write!(
                f,
                "The timers cannot work: a heartbeat comes every {}, but the shortest election timeout is {}, so followers \
                 replace every leader. Set the heartbeat interval to about a third of that timeout.",
                ms(timing.heartbeat),
                ms(timing.election_min)
            ),
            TimingError::Reversed(timing) => write!(
                f,
                "The timers cannot work: the longest election timeout, {}, is shorter than the shortest, {}. Set it to about \
                 twice the shortest.",
                ms(timing.election_max),
                ms(timing.election_min)
            ),
            TimingError::NoSpread(timing) => write!(
                f,
                "The timers cannot work: every election timeout is {}, so nodes become candidates at the same time and split \
                 the votes (Raft §5.2). Set the longest timeout to about twice the shortest.",
                ms(timing.election_min)
            ),
            TimingError::TooLong(timing) => write!(
                f,
                "The timers cannot work: an election timeout of {} is longer than {}, the maximum.",
                ms(timing.election_max),
                ms(TIMEOUT_MAX)
            ),
        }
    }
}

impl std::error::Error for TimingError {}

impl fmt::Display for TimingWarning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TimingWarning::RoundTrip { one_way, timing } => write!(
                f,
                "A round trip takes up to {}, but the shortest election timeout is {}: followers may replace leaders that are \
                 alive (Raft §5.6).",
                ms(Duration(one_way.0.saturating_mul(2))),
                ms(timing.election_min)
            ),
            TimingWarning::LateHeartbeat { one_way, timing } => write!(
                f,
                "The next heartbeat may arrive only after {}, but the shortest election timeout is {}: followers may replace \
                 leaders that are alive.",
                ms(Duration(timing.heartbeat.0.saturating_add(one_way.0))),
                ms(timing.election_min)
            ),
            TimingWarning::NarrowSpread { one_way, timing } => write!(
                f,
                "Election timeouts of {} to {} differ by less than the {} that a message may take: nodes become candidates at \
                 the same time and split the votes, perhaps forever (Raft §5.2).",
                ms(timing.election_min),
                ms(timing.election_max),
                ms(*one_way)
            ),
        }
    }
}

/// Formats a duration for a sentence, without trailing zeros.
fn ms(span: Duration) -> impl fmt::Display {
    // Without a floating-point number, whose formatting would make the page larger.
    fmt::from_fn(move |f| match (span.0 / 1_000, span.0 % 1_000) {
        (ms, 0) => write!(f, "{ms} ms"),
        (ms, us) if us % 100 == 0 => write!(f, "{ms}.{} ms", us / 100),
        (ms, us) if us % 10 == 0 => write!(f, "{ms}.{:02} ms", us / 10),
        (ms, us) => write!(f, "{ms}.{us:03} ms"),
    })
}
