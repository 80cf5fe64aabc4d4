//! Decides whether a single queue could have given the clients' answers, one operation after the other, each between
//! its invocation and its return.
//!
//! The order of the log is tried first ([`super::log_order`]). Calls that it does not explain are decided from the calls
//! and answers alone ([`without_log`]). An operation without an answer may have taken effect at any time after its
//! invocation, or never.

pub(super) mod without_log;

use std::fmt;

use raft_core::Instant;

use self::without_log::{Before, Decision};
use super::Call;

/// The highest number of calls that a verdict shows.
const SHOWN_MAX: usize = 24;

/// The result of the check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// One order explains all answers.
    Linearizable,
    /// No order explains the answers of these calls.
    Not(Window),
    /// The check could not decide, for this reason.
    Unknown(String),
}

/// Calls that no order explains, whatever other calls there were.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Window {
    /// When the first of the calls was invoked.
    pub from: Instant,
    /// When the last of the calls returned.
    pub to: Instant,
    /// The calls as text, ordered by invocation.
    pub calls: Vec<String>,
    /// Number of earlier calls that are not shown.
    pub more: usize,
}

/// Decides from the calls alone, if all queues were empty before them. `calls` must be ordered by invocation.
pub fn judge(calls: &[Call]) -> Verdict {
    judge_after(calls, &Before::default())
}

/// Decides from the calls alone, after `before`.
pub(super) fn judge_after(calls: &[Call], before: &Before) -> Verdict {
    match without_log::decide(calls, before) {
        Decision::Fits => Verdict::Linearizable,
        Decision::Open(why) => Verdict::Unknown(why.to_owned()),
        Decision::Broken(positions) => Verdict::Not(window(calls, positions)),
    }
}

fn window(calls: &[Call], mut positions: Vec<usize>) -> Window {
    positions.sort_unstable();
    positions.dedup();
    // The last calls are those that show the contradiction.
    let more = positions.len().saturating_sub(SHOWN_MAX);
    let shown: Vec<&Call> = positions.iter().skip(more).filter_map(|position| calls.get(*position)).collect();
    let returns = shown.iter().filter_map(|call| Some(call.returned?.at));
    Window {
        from: shown.first().map_or(Instant(0), |call| call.at),
        to: returns.max().unwrap_or_default(),
        calls: shown.iter().map(ToString::to_string).collect(),
        more,
    }
}

impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "client {}, {}: {}", self.client, self.at, self.operation)?;
        match self.returned {
            None => write!(f, " → no answer"),
            Some(returned) => match returned.result {
                Ok(answer) => write!(f, " → {answer} at {}", returned.at),
                Err(error) => write!(f, " → {error} at {}", returned.at),
            },
        }
    }
}

impl fmt::Display for Window {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "no order of these calls explains their answers: {}", self.calls.join("; "))?;
        if self.more > 0 {
            write!(f, "; and {} earlier calls", self.more)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
