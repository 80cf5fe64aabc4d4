//! Names the rule that would have prevented a violation. If several rules were off, the run is repeated with each of
//! them on in turn.

use page_protocol::RunId;
use raft_core::{Instant, Rule};
use recorder::Recording;
use recorder::run::Run;
use recorder::task::Task;
use trace::ReportedViolation;

use super::schedule::{Schedule, repeat, schedule_of};

/// The search for the rules that prevent the violation of one run.
struct Search {
    /// The run, and the instant of its violation.
    of: (RunId, Instant),
    schedule: Schedule,
    /// The remaining trials, last first, each with the rule that is on again. The first trial changes nothing: it must
    /// repeat the violation.
    trials: Vec<Option<Rule>>,
    /// The current trial.
    task: Option<Task<Vec<Run>>>,
    /// The violation of the first trial.
    repeated: Option<ReportedViolation>,
    preventing: Vec<Rule>,
}

/// The search that runs, if one does.
#[derive(Default)]
pub(super) struct MissingRule {
    search: Option<Search>,
}

impl MissingRule {
    /// Continues the search for the shown run, if that needs one. Returns whether more work remains.
    pub(super) fn continue_search(&mut self, recording: &mut Recording) -> bool {
        let search = self.search.take();
        let run = recording.run_shown();
        let is_open = |at: &Instant| run.preventing.is_none() && run.rules_off(*at).len() > 1;
        let Some(at) = run.ablated_violation().filter(is_open) else {
            return false;
        };
        let mut search = search.filter(|search| search.of == (run.id, at)).unwrap_or_else(|| Search {
            of: (run.id, at),
            schedule: schedule_of(recording, run, run.end()),
            trials: run.rules_off(at).into_iter().rev().map(Some).chain([None]).collect(),
            task: None,
            repeated: None,
            preventing: Vec::new(),
        });
        if continue_trial(recording, &mut search).is_some() {
            self.search = Some(search);
        } else if let Some(run) = recording.runs.get_mut(&recording.view.run) {
            run.preventing = Some(search.preventing);
            recording.view.panel_is_stale = true;
        }
        self.search.is_some()
    }
}

/// Does one step of the current trial. Returns `None` when the search is over.
fn continue_trial(recording: &Recording, search: &mut Search) -> Option<()> {
    let restored = *search.trials.last()?;
    if search.task.is_none() {
        let work = repeat(recording, &search.schedule, restored.as_slice())?;
        search.task = Some(Task::new("", |yielder| work(yielder)));
    }
    let Some(runs) = search.task.as_mut()?.resume() else {
        return Some(());
    };
    search.task = None;
    search.trials.pop();
    let found = runs.last()?.first_violation();
    if let Some(rule) = restored {
        let repeated = search.repeated.as_ref()?;
        // The rules that are still off can violate another guarantee later.
        if found.is_none_or(|other| other.at > repeated.at && other.guarantee != repeated.guarantee) {
            search.preventing.push(rule);
        }
    } else {
        let guarantee = recording.run_shown().first_violation()?.guarantee;
        search.repeated = Some(found.filter(|same| same.guarantee == guarantee)?);
    }
    Some(())
}
