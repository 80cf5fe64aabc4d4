//! The Worker of a search, with the recorder's real code.

use std::collections::VecDeque;
use std::sync::Arc;

use node::codec;
use page::model::Searcher;
use page_protocol::{ExhaustiveJob, ExhaustiveReport, FutureReport};
use recorder::{OtherSeeds, Search, judge_change, possibility};

/// A search of all states gives up after so many. The page allows far more.
const STATES_MAX: u32 = 500;

pub(crate) struct SearchWorker {
    pub(super) search: u32,
    kind: Searcher,
    pub(super) jobs: VecDeque<(Arc<[u8]>, Vec<u8>)>,
    futures: Option<Search>,
    seeds: Option<OtherSeeds>,
    /// The reports about a verdict that are still to come.
    pub(crate) verdict: VecDeque<ExhaustiveReport>,
}

impl SearchWorker {
    pub(super) fn new(search: u32, kind: Searcher) -> SearchWorker {
        SearchWorker { search, kind, jobs: VecDeque::new(), futures: None, seeds: None, verdict: VecDeque::new() }
    }

    /// Works up to its next report.
    pub(super) fn work(&mut self) -> Option<Vec<u8>> {
        if let Some(futures) = &mut self.futures {
            let report = futures.try_next();
            self.futures.take_if(|_| report.outcome.is_some());
            return Some(codec::encode(&report));
        }
        if let Some(report) = self.verdict.pop_front() {
            return Some(codec::encode(&report));
        }
        let (state, job) = self.jobs.pop_front()?;
        Some(match self.kind {
            Searcher::Futures => {
                let started = Search::new(&state, codec::decode(&job).unwrap());
                let outcome = started.map(|futures| self.futures = Some(futures)).err();
                codec::encode(&FutureReport { tried: 0, outcome })
            }
            Searcher::Seeds => (self.seeds.get_or_insert_with(|| OtherSeeds::new(&state).unwrap())).run(&job),
            Searcher::AllStates => codec::encode(&match codec::decode(&job).unwrap() {
                ExhaustiveJob::Judge(change) => {
                    // After a stall, this Worker is still searching when its test ends.
                    let verdict = judge_change(&change, |report| {
                        let is_stall = matches!(report, ExhaustiveReport::Stalled(_));
                        if is_stall || self.verdict.is_empty() {
                            self.verdict.push_back(report);
                        }
                        !is_stall
                    });
                    self.verdict.extend(verdict.map(ExhaustiveReport::Judged));
                    self.verdict.pop_front().unwrap()
                }
                ExhaustiveJob::Future(question) => {
                    ExhaustiveReport::Decided(possibility(&state, &question, STATES_MAX, |_| {}))
                }
            }),
        })
    }
}
