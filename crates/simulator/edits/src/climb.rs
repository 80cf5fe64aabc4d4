//! Carries out the searches of a verdict, one after the other, and keeps what they find.

use std::ops::Range;

use explore::{HarmSearch, find_harm};
use raft_core::{Edits, Features, Instant};
use rayon::prelude::*;
use sim::Scenario;
use sim::check::{Guarantee, Violation};
use sim::shrink::{TRIES_MAX, shrink_while};

use crate::opponent::Opponent;
use crate::plan::{Opening, Plan, Played};
use crate::stalls::{self, stall_in};
use crate::states::{BYTES_MAX, Rung};
use crate::subject::Subject;
use crate::verdict::{Effort, Finding, Searched, SearchedStates, Stall, Verdict, Way, is_harm, is_stall};

/// So many plans are tried before the harmful ones among them are compared.
const PLANS_AT_ONCE: u64 = 200;
/// The most of these that are reduced. The shortest of a few gives the best story.
const PLANS_REDUCED: usize = 6;
/// Each thread tries so many plans from empty disks between two reports of progress.
const PLANS_FOR_REPORT: usize = 50;
/// The plans that are tried for harm to a client, once other harm is known.
const PLANS_FOR_CLIENT: Range<u64> = 1 << 32..(1 << 32) + 1_600;
/// The most steps of a run that replaces a shorter one, because it goes on to the harm to a client.
const STEPS_FOR_CLIENT_MAX: usize = 60;
/// The most work for the reduction of a run with timers: the seconds of all tries, times their nodes.
const NODE_SECONDS_MAX: u64 = 16_000;
/// The most events of a run with timers. Raft needs a tenth of these, but an edit can keep its nodes busy up to the run's last deadline.
const EVENTS_OF_RUN_MAX: u64 = 200_000;
/// A verdict is about clusters of at least this size.
const NODES_MIN: u8 = 3;

/// Why the work ends early.
pub(crate) enum End {
    Harm(Box<Finding>),
    Stopped,
}

/// The work on one verdict.
///
/// Call [`Climb::begin`] before each search, and [`Climb::verdict`] after the last one or when one has ended the work.
pub(crate) struct Climb<'a> {
    subject: Subject<'a>,
    /// The extensions in the plays.
    features: Features,
    goes_on: &'a mut dyn FnMut(Effort<'_>) -> bool,
    way: Way,
    /// The shares of all work that the present search begins and ends with.
    share: Range<f64>,
    /// The share that was reported last.
    done: f64,
    pub(crate) stall: Option<Stall>,
    pub(crate) searched: Searched,
}

/// Ends the work if the simulator finds harm in a run.
fn end_if_harmful(scenario: Scenario, way: Way) -> Result<(), End> {
    match sim::run(&scenario, |_| true).violation.filter(is_harm) {
        Some(violation) => Err(End::Harm(Box::new(Finding { scenario, violation, way }))),
        None => Ok(()),
    }
}

impl<'a> Climb<'a> {
    pub(crate) fn new(
        subject: Subject<'a>,
        features: Features,
        goes_on: &'a mut dyn FnMut(Effort<'_>) -> bool,
    ) -> Climb<'a> {
        Climb {
            subject,
            features,
            goes_on,
            way: Way::States,
            share: 0.0..0.0,
            done: 0.0,
            stall: None,
            searched: Searched::default(),
        }
    }

    /// Returns the verdict after the searches have ended in this way, or `None` if the caller has stopped them.
    pub(crate) fn verdict(mut self, ended: Result<(), End>) -> Option<Verdict> {
        match (ended, self.stall.clone()) {
            (Err(End::Harm(found)), _) => self.with_client(*found).map(Verdict::Unsafe),
            (Err(End::Stopped), _) => None,
            (Ok(()), Some(stall)) => Some(Verdict::Stuck(stall, self.searched)),
            (Ok(()), None) => Some(Verdict::NothingFound(self.searched)),
        }
    }

    /// Begins a search that usually takes this share of the time of all.
    pub(crate) fn begin(&mut self, way: Way, share: f64) {
        (self.way, self.share) = (way, self.share.end..self.share.end + share);
    }

    /// Reports how much of the present search is done.
    pub(crate) fn report(&mut self, part: f64) -> Result<(), End> {
        let done = self.share.start + part.min(1.0) * (self.share.end - self.share.start);
        self.done = done.clamp(self.done, 1.0);
        let effort = Effort { way: self.way, done: self.done, stall: self.stall.as_ref() };
        (self.goes_on)(effort).ok_or(End::Stopped)
    }

    /// Does work that asks often whether it may go on, and reports each time that the present search is still busy.
    pub(crate) fn reporting<T>(&mut self, work: impl FnOnce(&mut dyn FnMut() -> bool) -> T) -> Result<T, End> {
        let mut reported = Ok(());
        let result = work(&mut || {
            if reported.is_ok() {
                reported = self.report(0.0);
            }
            reported.is_ok()
        });
        reported.map(|()| result)
    }

    /// Works on all threads, and reports `part` whenever each has finished so many items.
    pub(crate) fn on_threads<T: Sync, R: Send>(
        &mut self,
        items: &[T],
        (for_report, part): (usize, f64),
        work: impl Fn(&T) -> R + Sync,
    ) -> Result<Vec<R>, End> {
        let mut results = Vec::new();
        for some in items.chunks(for_report * rayon::current_num_threads()) {
            self.report(part)?;
            results.par_extend(some.par_iter().map(&work));
        }
        Ok(results)
    }

    pub(crate) fn try_states(&mut self, rung: &Rung, edits: &Edits) -> Result<(), End> {
        let Some(start) = rung.start(edits) else {
            return Ok(());
        };
        let mut reported = Ok(());
        let (found, progress) = find_harm(&start, &rung.bounds, BYTES_MAX, |progress| {
            let part = rung.part_done(progress);
            reported = self.report(part);
            reported.is_ok() && part < 1.0
        });
        reported?;
        self.searched.states.push(SearchedStates {
            from: rung.name().to_owned(),
            bounds: rung.bounds,
            states: progress.states,
            steps: (found != HarmSearch::Complete).then_some(progress.depth),
        });
        match found {
            HarmSearch::Harm(scenario) => end_if_harmful(*scenario, Way::States),
            HarmSearch::Broken(guarantee, scenario) if self.searched.broken.is_none() => {
                let at = scenario.moves.last().map_or(Instant(0), |(at, _)| *at);
                let detail = format!("the last step breaks {}", guarantee.name());
                let found = Finding {
                    scenario: *scenario,
                    violation: Violation::new(guarantee, at, None, detail),
                    way: Way::States,
                };
                self.try_plays_after(&found, PLANS_AT_ONCE)?;
                self.note_wrong_step(found);
                Ok(())
            }
            HarmSearch::Broken(..) | HarmSearch::Complete | HarmSearch::Stopped => Ok(()),
        }
    }

    pub(crate) fn note_wrong_step(&mut self, found: Finding) {
        self.searched.broken = Some(found.violation.guarantee);
        self.searched.wrong_step = Some(found);
    }

    /// Tries so many plans from empty disks. Every second one has clients.
    pub(crate) fn try_plays(&mut self, plans: u64) -> Result<(), End> {
        let (subject, features) = (self.subject, self.features);
        let plan = |seed| Opponent::plan(seed, subject, features, seed % 2 == 1);
        let found = self.shortest_of(0..plans, PLANS_FOR_REPORT, plan, |played| played.harm.is_some())?;
        self.searched.plans += plans;
        found.map_or(Ok(()), |played| end_if_harmful(played.scenario, Way::Plays))
    }

    /// Tries plans that are written down.
    pub(crate) fn try_plans(&mut self, plans: &[Plan]) -> Result<(), End> {
        let plan = |number: u64| plans[number as usize].clone();
        let found = self.shortest_of(0..plans.len() as u64, 1, plan, |played| played.harm.is_some())?;
        found.map_or(Ok(()), |played| end_if_harmful(played.scenario, Way::Plays))
    }

    /// Tries so many plans that begin right after a wrong step.
    pub(crate) fn try_plays_after(&mut self, wrong_step: &Finding, plans: u64) -> Result<(), End> {
        let opening = Opening::after(wrong_step.scenario.clone(), wrong_step.violation.at);
        let plan = |seed| Opponent::plan_after(seed, &opening);
        let found = self.shortest_of(0..plans, 2, plan, |played| played.harm.as_ref().is_some_and(is_harm))?;
        self.searched.plans += plans;
        found.map_or(Ok(()), |played| end_if_harmful(played.scenario, Way::Plays))
    }

    /// Tries the plans of some seeds until a few are wanted, reduces these, and returns the shortest run.
    fn shortest_of(
        &mut self,
        seeds: Range<u64>,
        for_report: usize,
        plan: impl Fn(u64) -> Plan + Sync,
        is_wanted: impl Fn(&Played) -> bool + Sync,
    ) -> Result<Option<Played>, End> {
        for first in seeds.clone().step_by(PLANS_AT_ONCE as usize) {
            let batch = Vec::from_iter(first..seeds.end.min(first + PLANS_AT_ONCE));
            let part = (first - seeds.start) as f64 / (seeds.end - seeds.start) as f64;
            let steps_if_wanted = |seed: &u64| {
                let played = plan(*seed).carry_out();
                is_wanted(&played).then(|| (!played.harms_client(), !played.ends_with_pop(), played.steps(), *seed))
            };
            let wanted = self.on_threads(&batch, (for_report, part), steps_if_wanted)?;
            let mut wanted = Vec::from_iter(wanted.into_iter().flatten());
            wanted.sort_unstable();
            let reduced = (wanted.iter().take(PLANS_REDUCED))
                .map(|(.., seed)| self.reporting(|goes_on| plan(*seed).reduced(goes_on)));
            let reduced = reduced.collect::<Result<Vec<Played>, End>>()?;
            let is_told_to_end = |played: &Played| played.harms_client() && played.steps() <= STEPS_FOR_CLIENT_MAX;
            let shortest = (reduced.into_iter()).min_by_key(|played| (!is_told_to_end(played), played.steps()));
            if shortest.is_some() {
                return Ok(shortest);
            }
        }
        Ok(None)
    }

    /// Returns a short run of plays in which a client gets a wrong answer, if there is one. Otherwise it returns the found run.
    fn with_client(&mut self, found: Finding) -> Option<Finding> {
        if found.way == Way::Plays && found.violation.guarantee == Guarantee::Linearizable {
            return Some(found);
        }
        (self.way, self.share) = (Way::Plays, self.done..1.0);
        let (subject, features) = (self.subject, self.features);
        let plan = |seed| Opponent::plan(seed, subject, features, true);
        let played = self.shortest_of(PLANS_FOR_CLIENT, PLANS_FOR_REPORT, plan, Played::harms_client);
        let short = played.ok()?.filter(|played| played.steps() <= STEPS_FOR_CLIENT_MAX);
        Some(match short.map(|played| end_if_harmful(played.scenario, Way::Plays)) {
            Some(Err(End::Harm(with_client))) => *with_client,
            _ => found,
        })
    }

    /// Looks for harm and stalls in runs with timers, and reduces what it finds. Returns the number of their events.
    pub(crate) fn try_runs(&mut self, mut runs: Vec<Scenario>, part: f64) -> Result<u64, End> {
        if self.stall.is_some() {
            // The wait for a commit takes most of the time of a run that stalls.
            runs.iter_mut().for_each(|run| run.settings.checks_liveness = false);
        }
        let outcomes =
            self.on_threads(&runs, (1, part), |run| sim::run(run, |so_far| so_far.events < EVENTS_OF_RUN_MAX))?;
        for (run, outcome) in runs.into_iter().zip(&outcomes) {
            if let Some(violation) = &outcome.violation {
                self.keep(run, violation)?;
            }
        }
        Ok(outcomes.iter().map(|outcome| outcome.events).sum())
    }

    /// Reduces a run with timers that has harm or the first stall, and keeps it.
    pub(crate) fn keep(&mut self, run: Scenario, violation: &Violation) -> Result<(), End> {
        let way = self.way;
        if is_harm(violation) {
            let harm_in = |smaller: &Scenario| sim::run(smaller, |_| true).violation.filter(is_harm);
            return end_if_harmful(self.reduced(&run, violation, harm_in)?.scenario, way);
        }
        if self.stall.is_some() || !is_stall(violation) || self.reporting(|on| stall_in(&run, way, on))?.is_none() {
            return Ok(());
        }
        let stall_of = |smaller: &Scenario| stall_in(smaller, way, &mut || true).map(|found| found.violation);
        let reduced = self.reduced(&run, violation, stall_of)?;
        let finding = self.reporting(|goes_on| stalls::with_short_wait(reduced, goes_on))?;
        let condition = stalls::condition_of(&finding.scenario).to_owned();
        self.stall = Some(Stall { condition, finding });
        Ok(())
    }

    /// Returns a smaller run with timers in which `violation_of` still finds something.
    pub(crate) fn reduced(
        &mut self,
        run: &Scenario,
        violation: &Violation,
        violation_of: impl Fn(&Scenario) -> Option<Violation>,
    ) -> Result<Finding, End> {
        let fewest = NODES_MIN.min(run.settings.founders());
        let violation_of = |it: &Scenario| (it.settings.founders() >= fewest).then(|| violation_of(it)).flatten();
        let mut work = 0;
        let shrunk = self.reporting(|goes_on| {
            shrink_while(run, violation, TRIES_MAX, violation_of, |best| {
                work += (1 + best.violation.at.0 / 1_000_000) * u64::from(best.scenario.settings.nodes);
                goes_on() && work < NODE_SECONDS_MAX
            })
        })?;
        Ok(Finding { scenario: shrunk.scenario, violation: shrunk.violation, way: self.way })
    }
}
