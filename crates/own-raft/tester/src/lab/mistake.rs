//! Finds the first mistake in the run of a test.

use observed::published::Reader;
use observed::{Finding, Observable, Verdict};

use super::LabTest;

/// A step that no correct Raft takes, or a broken guarantee.
#[derive(Debug, PartialEq, Eq)]
pub struct Mistake {
    /// What a node has done.
    pub text: String,
    /// The rule or the guarantee, in one sentence.
    pub rule: String,
    /// The microseconds since the start of the test.
    pub at_us: i64,
    /// The student's own messages or lines that show it. The first is that of the step.
    pub evidence: Vec<String>,
}

impl LabTest {
    /// Returns the earliest mistake that the RPCs and the applied commands prove.
    ///
    /// # Errors
    /// The run is too large to be judged.
    pub fn first_mistake(&self) -> Result<Option<Mistake>, String> {
        let mut reader = Reader::default();
        for record in &self.records {
            reader.add_own(record);
        }
        let run = reader.finish().map_err(|why| why.to_string())?;
        let position = |finding: &Finding| finding.lines.first().map_or(0, |line| line.number as usize - 1);
        let step = observed::wrong_step(&run).map(|it| (it.finding, it.text, it.rule));
        let broken = observed::judge(&run).into_iter().filter(|it| it.verdict == Verdict::Broken);
        let broken =
            broken.filter_map(|it| Some((it.finding?, it.text, Observable::of(it.guarantee)?.statement.to_owned())));
        let first = step.into_iter().chain(broken).min_by_key(|(finding, ..)| position(finding));
        Ok(first.map(|(finding, text, rule)| {
            let mut messages = Vec::from_iter(
                finding.lines.iter().filter_map(|line| self.records.get(line.number as usize - 1)?.original.as_deref()),
            );
            messages.dedup();
            Mistake {
                text,
                rule,
                at_us: finding.at_us,
                evidence: messages.iter().flat_map(|it| it.lines()).map(str::to_owned).collect(),
            }
        }))
    }
}
