//! Runs the schedule of an ablated run again with all rules, and compares the two runs.

use std::collections::BTreeMap;
use std::rc::Rc;

use raft_core::{Instant, Rule};
use trace::protocol::RunId;

use super::{RUNS_MAX, Recorder, cut};
use crate::run::Run;
use crate::task::{Task, Yielder};

/// A run as it is now: its number, its end and the number of its actions.
type Edition = (RunId, Instant, usize);

/// The runs that repeat ablated runs with all rules.
#[derive(Default)]
pub(super) struct Twins {
    /// The ablated run that is being repeated. The task returns the new runs without the rules, if any are needed, and those with them.
    pub(super) making: Option<(Edition, Task<[Vec<Run>; 2]>)>,
    /// The twin of each run. It is used again while neither has changed.
    made: BTreeMap<Edition, Edition>,
}

fn edition(run: &Run) -> Edition {
    (
        run.id,
        run.end(),
        run.branch.as_ref().map_or(0, |branch| branch.acts.len()),
    )
}

impl Recorder {
    /// Starts to repeat the shown run with all rules.
    pub(super) fn with_and_without(&mut self) {
        let run = self.run_shown();
        if !run.is_ablated() {
            return self.notify("This run follows all rules. Switch one off first, under Cluster ▸ Rules.".to_owned());
        }
        if let Some((twin, ..)) = self
            .twins
            .made
            .get(&edition(run))
            .filter(|twin| self.is_unchanged(**twin))
        {
            return self.show_pair(run.id, *twin);
        }
        let schedule = self.schedule(run);
        // Real nodes differ from simulated ones in more than the rules, so both sides are simulated then.
        let sides = if schedule.is_exact { 1 } else { 2 };
        if sides * schedule.runs() > self.room() {
            return self.notify(no_room(sides * schedule.runs()));
        }
        let share = 1.0 / sides as f64;
        let without = (!schedule.is_exact)
            .then(|| self.repeat(&schedule, &[], share))
            .flatten();
        let Some(with) = self.repeat(&schedule, Rule::ALL, share) else {
            return self.notify(GONE.to_owned());
        };
        let task = Task::new("the run with all rules", |yielder: Rc<Yielder>| async move {
            let without = match without {
                Some(work) => work(Rc::clone(&yielder)).await,
                None => Vec::new(),
            };
            [without, with(yielder).await]
        });
        self.twins.making = Some((edition(run), task));
        self.view.panel_is_stale = true;
    }

    fn is_unchanged(&self, known: Edition) -> bool {
        self.runs.get(&known.0).map(edition) == Some(known)
    }

    /// Continues to repeat a run. Returns whether more work remains.
    pub(super) fn continue_twin(&mut self) -> bool {
        let Some((original, task)) = &mut self.twins.making else {
            return false;
        };
        self.view.panel_is_stale = true;
        let original = *original;
        let Some([without, with]) = task.resume() else {
            return true;
        };
        self.twins.making = None;
        let start = with.first().and_then(|run| run.branched_from);
        let has_start = start.is_none_or(|(parent, _)| self.runs.contains_key(&parent));
        if without.len() + with.len() > self.room() {
            self.notify(no_room(without.len() + with.len()));
        } else if !has_start || (without.is_empty() && !self.is_unchanged(original)) {
            self.notify(GONE.to_owned());
        } else {
            let simulated = self.add_repetition(without, |name| format!("{name}, simulated"));
            if simulated.is_some() {
                self.notify(SIMULATED.to_owned());
            }
            let without = simulated.unwrap_or(original);
            if let Some(with) = self.add_repetition(with, |name| format!("{name}, all rules")) {
                self.twins.made.insert(without, with);
                self.show_pair(without.0, with.0);
            }
        }
        false
    }

    /// Numbers and names the runs of one repetition, and adds them. Returns the last one.
    fn add_repetition(&mut self, runs: Vec<Run>, name: fn(&str) -> String) -> Option<Edition> {
        let mut last: Option<Edition> = None;
        for mut run in runs {
            (run.id, run.name) = (RunId(self.next_run), cut(&name(&run.name)));
            self.next_run += 1;
            if let (Some((parent, _)), Some((before, ..))) = (&mut run.branched_from, last) {
                *parent = before;
            }
            last = Some(edition(&run));
            self.runs.insert(run.id, run);
        }
        last
    }

    /// Shows an ablated run above its twin, at its violation if it has one.
    fn show_pair(&mut self, without: RunId, with: RunId) {
        self.show(without);
        self.view.compared = Some(with);
        let violated = self.run_shown().ablated_violation();
        self.look(violated.or(self.view.at));
    }
}

/// Compares the guarantees of two runs, if one of them is ablated and both were checked.
pub(super) fn guarantees(here: &Run, there: &Run) -> Option<String> {
    let is_judged = |run: &Run| match &run.judged_elsewhere {
        Some(verdict) => verdict.unjudged.is_none(),
        None => run.chronicle.unjudged_since().is_none(),
    };
    if !(here.is_ablated() || there.is_ablated()) || !is_judged(here) || !is_judged(there) {
        return None;
    }
    Some(match (here.first_violation(), there.first_violation()) {
        (None, None) => "both runs keep all guarantees".to_owned(),
        (Some((_, upper)), None) => format!("the upper run violates {upper}; the lower run keeps all guarantees"),
        (None, Some((_, lower))) => format!("the upper run keeps all guarantees; the lower run violates {lower}"),
        (Some((_, upper)), Some((_, lower))) => {
            format!("the upper run violates {upper}; the lower run violates {lower}")
        }
    })
}

fn no_room(needed: usize) -> String {
    format!(
        "There can be {RUNS_MAX} runs, and this comparison adds {needed}. Delete branches that you do not need, then try again."
    )
}

const GONE: &str = "The run cannot be repeated: it has changed meanwhile, or its start is no longer available.";
const SIMULATED: &str = "Real nodes never run the same way twice, so both tracks are simulated, with the recorded faults and calls. Their timing can differ from the original.";
