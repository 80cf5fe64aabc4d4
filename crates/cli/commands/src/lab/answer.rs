//! The answer about one test of a lab, for people and as JSON.

use std::path::Path;

use serde_json::{Value, json};
use tester::{LabTest, Lead, Mistake};

/// The most lines about a test. With the closing lines of the command, they fit a small terminal.
const LINES_MAX: usize = 20;
/// The most warnings of the tester, and the most characters of a quoted message or line.
const WARNINGS_MAX: usize = 2;
const QUOTE_MAX: usize = 300;

/// What has become of a test. Of several tests, the report and the page show the first with the latest variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Outcome {
    /// It has passed, but no RPC was recorded.
    Unseen,
    Ok,
    /// It has passed, although a node starts elections without need.
    Stalls,
    /// It has passed, although Go has found a data race.
    Races,
    Red,
    /// It has passed, although a node has broken a rule.
    Wrong,
    RedAndWrong,
}

impl Outcome {
    pub(super) fn goes_wrong(self) -> bool {
        self >= Outcome::Races
    }

    fn word(self) -> &'static str {
        match self {
            Outcome::Unseen => "UNSEEN",
            Outcome::Ok | Outcome::Stalls => "ok",
            Outcome::Races | Outcome::Wrong => "WRONG",
            Outcome::Red | Outcome::RedAndWrong => "FAIL",
        }
    }
}

/// A test with its first mistake.
pub(super) struct Answer<'a> {
    test: &'a LabTest,
    mistake: Option<Mistake>,
}

impl<'a> Answer<'a> {
    pub(super) fn of(test: &'a LabTest) -> Result<Answer<'a>, String> {
        Ok(Answer { test, mistake: test.first_mistake()? })
    }

    pub(super) fn outcome(&self) -> Outcome {
        let test = self.test;
        match (&test.failure, &self.mistake) {
            (Some(_), Some(_)) => Outcome::RedAndWrong,
            (None, Some(_)) => Outcome::Wrong,
            (Some(_), None) => Outcome::Red,
            _ if !test.go_reports.is_empty() => Outcome::Races,
            _ if !test.is_recorded => Outcome::Unseen,
            _ if test.stall.is_some() => Outcome::Stalls,
            _ => Outcome::Ok,
        }
    }

    /// Returns the verdict, and below it Go's own words, the first wrong step, and a lead to where progress stops.
    pub(super) fn text(&self, suffix: &str) -> String {
        let test = self.test;
        let is_repeated = |why: &&String| test.go_reports.iter().any(|it| why.starts_with(&it.text));
        let said =
            test.failure.iter().filter(|why| !is_repeated(why)).chain(test.tester_warnings.iter().take(WARNINGS_MAX));
        let mut parts = Vec::from_iter(said.map(|line| (vec![line.clone()], Vec::new())));
        let of_lead = |lead: &'a Lead| {
            let place =
                lead.node().zip(lead.place).map(|(node, (_, at_us))| format!("{node} at {}: ", seconds(at_us as i64)));
            (
                vec![format!("{}{}", place.unwrap_or_default(), lead.text)],
                Vec::from_iter(lead.evidence.iter().map(|it| &**it)),
            )
        };
        parts.extend(test.go_reports.iter().map(of_lead));
        parts.extend(self.mistake.iter().map(|it| {
            let sentences =
                vec![format!("wrong step at {}: {}", seconds(it.at_us), it.text), format!("rule: {}", it.rule)];
            (sentences, Vec::from_iter(it.evidence.iter().map(|it| &**it)))
        }));
        let is_needed = |stall: &&Lead| !stall.is_weak || self.mistake.is_none() && test.go_reports.is_empty();
        for (mut sentences, evidence) in test.stall.iter().filter(is_needed).map(of_lead) {
            sentences[0].insert_str(0, "a lead, not proven: ");
            parts.push((sentences, evidence));
        }
        if self.outcome() == Outcome::Red && test.stall.is_none() && test.go_reports.is_empty() {
            parts.push((vec!["No RPC shows a wrong step, or a place at which progress stops.".to_owned()], Vec::new()));
        }
        // Each sentence stays. The longest evidence gives way.
        while parts.iter().map(|(sentences, evidence)| sentences.len() + evidence.len()).sum::<usize>() >= LINES_MAX
            && parts
                .iter_mut()
                .max_by_key(|(_, evidence)| evidence.len())
                .and_then(|(_, evidence)| evidence.pop())
                .is_some()
        {}
        let mut text = format!("{:6} {}{suffix}\n", self.outcome().word(), test.name);
        for (sentences, evidence) in parts {
            text.extend(sentences.iter().map(|line| format!("       {line}\n")));
            text.extend(
                evidence.iter().map(|line| format!("         {}\n", String::from_iter(line.chars().take(QUOTE_MAX)))),
            );
        }
        text
    }

    pub(super) fn json(&self, round: u32, file: Option<&Path>) -> Value {
        let test = self.test;
        let of_lead = |lead: &Lead| json!({ "text": lead.text, "node": lead.node(), "at_us": lead.place.map(|(_, at_us)| at_us), "evidence": lead.evidence });
        let clue = |lead: &Lead| lead.evidence.iter().fold(lead.text.clone(), |all, line| all + "\n" + line);
        json!({
            "name": test.name,
            "round": round,
            "verdict": self.outcome().word().to_lowercase(),
            "failure": test.failure,
            "wrong_step": self.mistake.as_ref().map(|it| json!({ "text": it.text, "rule": it.rule, "message": it.evidence.first(), "evidence": it.evidence, "at_us": it.at_us })),
            "stall": test.stall.as_ref().map(of_lead),
            "go_reports": Vec::from_iter(test.go_reports.iter().map(of_lead)),
            "clues": Vec::from_iter(test.stall.iter().map(clue)),
            "tester_warnings": test.tester_warnings,
            "warnings": test.warnings,
            "file": file.map(|path| path.display().to_string()),
        })
    }
}

fn seconds(us: i64) -> String {
    format!("{:.3} s", us as f64 / 1e6)
}
