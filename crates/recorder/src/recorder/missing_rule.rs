//! Names the rule that would have prevented a violation. If several rules were off, the run is repeated with each of them on in turn.

use raft_core::{Instant, Rule};
use trace::protocol::RunId;
use trace::rules::{title, titles};

use super::Recorder;
use super::schedule::Schedule;
use crate::run::Run;
use crate::task::Task;

/// The search for the rules that prevent the violation of one run.
pub(super) struct Search {
    /// The run, and the instant of its violation.
    of: (RunId, Instant),
    schedule: Schedule,
    /// The remaining trials, last first, each with the rule that is on again. The first trial changes nothing: it must repeat the violation.
    trials: Vec<Option<Rule>>,
    /// The current trial.
    task: Option<Task<Vec<Run>>>,
    /// The violation of the first trial.
    repeated: Option<(Instant, String)>,
    preventing: Vec<Rule>,
}

impl Run {
    /// Returns a sentence about the rules whose absence led to the violation at this instant.
    pub(super) fn finding(&self, at: Instant) -> String {
        let off = self.rules_off(at);
        if self.chronicle.report().cause.is_some() {
            return format!(
                "Lost data explains this violation. The nodes also ran without {}.",
                titles(&off)
            );
        }
        match (off.as_slice(), self.preventing.as_deref()) {
            ([rule], _) | (_, Some([rule])) => format!(
                "The rule “{}” ({}) would have prevented this violation.",
                title(*rule),
                trace::rules::source(rule.paper())
            ),
            (_, None) => format!(
                "The nodes ran without {}. The run is being repeated to find the rule that matters.",
                titles(&off)
            ),
            (_, Some([])) => format!(
                "Together, the rules {} would have prevented this violation. Repeating the run did not single out one of them.",
                titles(&off)
            ),
            (_, Some(rules)) => format!(
                "Each of the rules {} would have prevented this violation.",
                titles(rules)
            ),
        }
    }
}

impl Recorder {
    /// Continues the search for the shown run, if that needs one. Returns whether more work remains.
    pub(super) fn search_missing_rule(&mut self) -> bool {
        let search = self.rule_search.take();
        let run = self.run_shown();
        let is_open = |at: &Instant| run.preventing.is_none() && run.rules_off(*at).len() > 1;
        let Some(at) = run.ablated_violation().filter(is_open) else {
            return false;
        };
        let mut search = search
            .filter(|search| search.of == (run.id, at))
            .unwrap_or_else(|| Search {
                of: (run.id, at),
                schedule: self.schedule(run),
                trials: run.rules_off(at).into_iter().rev().map(Some).chain([None]).collect(),
                task: None,
                repeated: None,
                preventing: Vec::new(),
            });
        if self.continue_trial(&mut search).is_some() {
            self.rule_search = Some(search);
        } else if let Some(run) = self.runs.get_mut(&self.view.run) {
            run.preventing = Some(search.preventing);
            self.view.panel_is_stale = true;
        }
        self.rule_search.is_some()
    }

    /// Does one step of the current trial. Returns `None` when the search is over.
    fn continue_trial(&self, search: &mut Search) -> Option<()> {
        let restored = *search.trials.last()?;
        if search.task.is_none() {
            let work = self.repeat(&search.schedule, restored.as_slice(), 1.0)?;
            search.task = Some(Task::new("", |yielder| work(yielder)));
        }
        let Some(runs) = search.task.as_mut()?.resume() else {
            return Some(());
        };
        search.task = None;
        search.trials.pop();
        let found = runs.last()?.first_violation();
        if let Some(rule) = restored {
            let (at, guarantee) = search.repeated.as_ref()?;
            // The rules that are still off can violate another guarantee later.
            if found.is_none_or(|(when, other)| when > *at && other != *guarantee) {
                search.preventing.push(rule);
            }
        } else {
            let (_, guarantee) = self.run_shown().first_violation()?;
            search.repeated = Some(found.filter(|(_, same)| *same == guarantee)?);
        }
        Some(())
    }
}
