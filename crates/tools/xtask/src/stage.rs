//! Runs a long check as a list of named stages, and prints a summary of their results and times.
//!
//! A stage that fails does not stop the later ones.

use std::fmt;
use std::time::{Duration, Instant};

use anyhow::Result;

use crate::progress;

/// The stages that will run.
///
/// Call [`StageList::add`] for each stage, then [`StageList::run`].
#[derive(Default)]
pub struct StageList<'a> {
    stages: Vec<(&'static str, Work<'a>)>,
}

/// What a stage does.
pub type Work<'a> = Box<dyn FnOnce() -> Result<()> + 'a>;

impl<'a> StageList<'a> {
    /// Adds a stage at the end.
    pub fn add(&mut self, name: &'static str, work: Work<'a>) {
        self.stages.push((name, work));
    }

    /// Runs the stages in their order, and returns their results. Prints a heading before each stage.
    pub fn run(self) -> Stages {
        let names: Vec<_> = self.stages.iter().map(|(name, _)| *name).collect();
        let started = Instant::now();
        let mut stages = Stages::default();
        for (position, (name, work)) in self.stages.into_iter().enumerate() {
            println!("\n{}", heading(&names, position, started.elapsed()));
            stages.run(name, work);
        }
        stages
    }
}

/// Returns the heading of the stage at `position`: its name, and the stages that remain.
fn heading(names: &[&str], position: usize, elapsed: Duration) -> String {
    let remaining = match &names[position + 1..] {
        [] => "this is the last stage".to_owned(),
        [last] => format!("1 stage remains: {last}"),
        rest => format!("{} stages remain: {}", rest.len(), rest.join(", ")),
    };
    format!(
        "=== stage {} of {}: {}\n{} min so far; {remaining}",
        position + 1,
        names.len(),
        names[position],
        elapsed.as_secs() / 60
    )
}

/// The results of the stages that have run. Print the value to get the summary.
#[derive(Debug, Default)]
pub struct Stages {
    finished: Vec<Stage>,
}

#[derive(Debug)]
struct Stage {
    name: &'static str,
    took: Duration,
    error: Option<String>,
}

impl Stages {
    /// Runs the stage and stores its result.
    fn run(&mut self, name: &'static str, stage: Work) {
        let started = Instant::now();
        let outcome = progress::watch(name, stage);
        os::wait_if_ending();
        let error = outcome.err().map(|error| format!("{error:#}"));
        if let Some(error) = &error {
            eprintln!("error: {error}");
        }
        self.finished.push(Stage { name, took: started.elapsed(), error });
    }

    /// Reports whether every stage has passed.
    pub fn all_passed(&self) -> bool {
        self.finished.iter().all(|stage| stage.error.is_none())
    }
}

impl fmt::Display for Stages {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let width = self.finished.iter().map(|stage| stage.name.len()).max().unwrap_or(0);
        writeln!(f, "=== summary")?;
        for Stage { name, took, error } in &self.finished {
            let outcome = if error.is_none() { "ok" } else { "FAILED" };
            writeln!(f, "{name:<width$}  {outcome:<6}  {:>6.1} s", took.as_secs_f64())?;
            if let Some(error) = error {
                writeln!(f, "{:width$}  {}", "", error.lines().next().unwrap_or_default())?;
            }
        }
        let took: Duration = self.finished.iter().map(|stage| stage.took).sum();
        write!(
            f,
            "{:<width$}  {:<6}  {:>6.1} s",
            "all",
            if self.all_passed() { "ok" } else { "FAILED" },
            took.as_secs_f64()
        )
    }
}

#[cfg(test)]
mod tests {
    use anyhow::bail;

    use super::*;

    #[test]
    fn a_heading_names_the_stage_and_those_that_remain() {
        let names = ["clippy", "native tests", "simulation"];
        let headings = [0, 1, 2].map(|position| heading(&names, position, Duration::from_secs(100 * position as u64)));
        assert_eq!(
            headings,
            [
                "=== stage 1 of 3: clippy\n0 min so far; 2 stages remain: native tests, simulation",
                "=== stage 2 of 3: native tests\n1 min so far; 1 stage remains: simulation",
                "=== stage 3 of 3: simulation\n3 min so far; this is the last stage",
            ]
        );
    }

    #[test]
    fn later_stages_run_after_a_failure() {
        let mut plan = StageList::default();
        plan.add("first", Box::new(|| bail!("it broke")));
        plan.add("second", Box::new(|| Ok(())));
        let stages = plan.run();
        let results: Vec<_> = stages.finished.iter().map(|stage| (stage.name, stage.error.as_deref())).collect();
        assert_eq!(results, [("first", Some("it broke")), ("second", None)]);
        assert!(!stages.all_passed());
    }
}
