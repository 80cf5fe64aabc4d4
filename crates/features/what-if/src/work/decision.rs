//! Finds out when an outcome of a run was decided.
//!
//! 1. [`outcome`] lists what a person can ask about.
//! 2. A [`Curve`] chooses the earlier instants, and how many futures begin at each.
//! 3. The recorder saves such an instant as a [`Batch`]. [`OtherSeeds`] runs its futures in another Worker, and counts
//!    those with the outcome.
//! 4. The counts go into the curve, and [`report`] names the events at its steepest rise.

mod curve;
mod futures;
mod origins;
mod outcome;
mod report;
mod watch;

use std::collections::BTreeMap;
use std::rc::Rc;

use node::codec;
use page_protocol::{Answer, Question};
use raft_core::Instant;
use recorder::Recording;
use recorder::run::Run;
use timeline::Likelihood;

use self::curve::Curve;
use self::futures::Batch;
pub use self::futures::{OtherSeeds, Tally};
use self::outcome::Outcome;
use crate::messages::{BeginDecision, ClearDecision, DecisionStep, ListOutcomes, NextBatch};

const CHANGED: &str = "The run has changed, or this part of it is no longer stored. Choose an outcome again.";

/// One question, with the futures that have run for it.
struct Decision {
    /// The [`Run::identity`] of the run that was shown.
    run: Rc<()>,
    outcome: Outcome,
    /// The first instant, and why it is later than the person asked for, if it is.
    from: Instant,
    limit: Option<&'static str>,
    curve: Curve,
    /// The virtual time of all futures so far, in microseconds.
    simulated_us: u64,
    /// The encoded start of each instant at which futures began.
    starts: BTreeMap<Instant, Vec<u8>>,
    /// The events of the last rise that was named, with its two instants.
    named: ((Instant, Instant), Vec<(String, String)>),
    drawn: Likelihood,
}

/// The latest question, until a person clears it.
#[derive(Default)]
pub(super) struct Decisions {
    decision: Option<Decision>,
}

impl Decisions {
    /// Answers a question about a decision, and returns `None` for any other.
    pub(super) fn answer(&mut self, recording: &mut Recording, question: &Question) -> Option<Answer> {
        question
            .answer_with(|ListOutcomes| Ok(outcome::offer(recording)))
            .or_else(|| question.answer_with(|query| self.begin(recording, query)))
            .or_else(|| {
                question.answer_with(|NextBatch(result)| self.decision.as_mut().ok_or(CHANGED)?.step(recording, result))
            })
            .or_else(|| {
                question.answer_with(|ClearDecision| {
                    self.decision = None;
                    Ok(())
                })
            })
    }

    /// Gives the timeline the latest curve, as long as its run is shown.
    pub(super) fn show_likelihood(&self, recording: &mut Recording) {
        let is_shown = |decision: &&Decision| Rc::ptr_eq(&decision.run, &recording.run_shown().identity);
        let drawn = self.decision.as_ref().filter(is_shown).map(|decision| &decision.drawn);
        if recording.timeline.scene.likelihood.as_ref() != drawn {
            recording.timeline.scene.likelihood = drawn.cloned();
            recording.timeline.stale = true;
        }
    }

    fn begin(&mut self, recording: &mut Recording, query: BeginDecision) -> Result<Vec<u8>, String> {
        self.decision = None;
        let (decision, setup) = Decision::begin(recording, &query.key, query.seconds)?;
        self.decision = Some(decision);
        Ok(setup)
    }
}

impl Decision {
    /// Returns the question and the setup for its Workers, and shows the time before the outcome.
    fn begin(recording: &mut Recording, key: &[u8], seconds: u8) -> Result<(Decision, Vec<u8>), String> {
        let outcome: Outcome = codec::decode(key).map_err(|why| why.to_string())?;
        if !outcome::around(recording, outcome.at).contains(&outcome) {
            return Err(CHANGED.to_owned());
        }
        let run = recording.run_shown();
        let (from, limit) = origins::first_instant(recording, run, outcome.at, seconds)?;
        let setup = origins::setup(recording, run, from, &outcome)?;
        let instants = run.event_index.busy_instants(from, outcome.at);
        let decision = Decision {
            run: Rc::clone(&run.identity),
            curve: Curve::new(from, outcome.at, instants.chain(setup.plan.actions().iter().map(|(at, _)| *at))),
            simulated_us: 0,
            from,
            limit,
            starts: BTreeMap::new(),
            named: Default::default(),
            drawn: Likelihood { title: outcome.title(), estimates: Vec::new(), steepest: None },
            outcome,
        };
        let at = decision.outcome.at;
        let end = recording.end_of(run);
        let edge_us = at.since(from).0 / 20;
        let viewport = &mut recording.timeline.scene.viewport;
        viewport.span(Instant(from.0.saturating_sub(edge_us)), Instant(at.0 + edge_us), end);
        recording.look(Some(at));
        Ok((decision, codec::encode(&setup)))
    }

    /// Counts the result of a batch, and plans the next one.
    fn step(&mut self, recording: &Recording, result: Option<Vec<u8>>) -> Result<DecisionStep, String> {
        let is_mine = |run: &&Run| Rc::ptr_eq(&run.identity, &self.run) && recording.first_known(run) <= self.from;
        let run = recording.runs.values().find(is_mine).ok_or(CHANGED)?;
        if let Some(result) = result {
            let tally: Result<Tally, String> = codec::decode(&result).map_err(|why| why.to_string())?;
            let tally = tally?;
            self.curve.count(tally.at, tally.tried, tally.hits);
            self.simulated_us += tally.simulated_us;
        }
        let batch = match self.curve.plan() {
            Some((at, numbers)) => {
                let start = match self.starts.remove(&at) {
                    Some(start) => start,
                    None => origins::start(recording.run_at(run, at), at, &self.outcome.goal)?,
                };
                self.starts.insert(at, start.clone());
                Some(codec::encode(&Batch { at, numbers, start }))
            }
            None => None,
        };
        let report = self.report(recording, run);
        if report.is_finished {
            self.starts.clear();
        }
        Ok(DecisionStep { batch, report })
    }
}
