//! Parses the values of flags that several commands have.

use raft_core::Rule;

/// The maximum number of threads.
pub(crate) const JOBS_MAX: i64 = 256;
/// The maximum of `--minutes`: a year.
const MINUTES_MAX: f64 = 525_600.0;
/// The latest instant for `--at`, in seconds.
const INSTANT_MAX: f64 = 1e9;

/// Parses a number of minutes, of wall time.
pub(crate) fn minutes(text: &str) -> Result<f64, String> {
    match text.parse() {
        Ok(minutes) if minutes > 0.0 && minutes <= MINUTES_MAX => Ok(minutes),
        _ => Err(format!("use a number of minutes, more than 0 and at most {MINUTES_MAX}")),
    }
}

/// Parses an instant of a run, in seconds of virtual time.
pub(crate) fn instant(text: &str) -> Result<f64, String> {
    match text.parse() {
        Ok(seconds) if (0.0..=INSTANT_MAX).contains(&seconds) => Ok(seconds),
        _ => Err(format!("use a time in seconds, 0 to {INSTANT_MAX}")),
    }
}

/// Parses the name of a rule.
pub(crate) fn rule(text: &str) -> Result<Rule, String> {
    let found = Rule::ALL.iter().copied().find(|rule| rule.name() == text);
    found.ok_or_else(|| {
        let names: Vec<&str> = Rule::ALL.iter().map(|rule| rule.name()).collect();
        format!("there is no rule {text:?}: use one of {}", names.join(", "))
    })
}
