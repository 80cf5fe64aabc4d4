//! The verdict on a rule that is switched off.

use sim::Scenario;
use sim::check::Guarantee;
use sim::shrink::shrink;

use crate::verdict::{Effort, Finding, Searched, Stall, Verdict, Way};

/// The most runs for the reduction of the known run.
const TRIES_MAX: u32 = 400;

/// Returns the verdict on a rule that is switched off in the `known` run, or `None` if `goes_on` has stopped the work.
pub fn judge_without(known: &Scenario, mut goes_on: impl FnMut(Effort<'_>) -> bool) -> Option<Verdict> {
    let Some(violation) = sim::run(known, |_| true).violation else {
        return Some(Verdict::NothingFound(Searched::default()));
    };
    let (way, mut is_wanted) = (Way::Seeds, true);
    let reduced = shrink(known, &violation, TRIES_MAX, |best| {
        let done = f64::from(best.tries) / f64::from(TRIES_MAX);
        is_wanted = goes_on(Effort { way, done, stall: None });
        is_wanted
    });
    let finding = Finding {
        scenario: reduced.scenario,
        violation: reduced.violation,
        way,
    };
    is_wanted.then(|| match finding.violation.guarantee {
        Guarantee::ElectionSafety | Guarantee::StateMachineSafety | Guarantee::Linearizable => Verdict::Unsafe(finding),
        Guarantee::CommitsInTime => {
            let condition = "after some faults".to_owned();
            Verdict::Stuck(Stall { condition, finding }, Searched::default())
        }
        guarantee => Verdict::NothingFound(Searched {
            broken: Some(guarantee),
            wrong_step: Some(finding),
            ..Searched::default()
        }),
    })
}
