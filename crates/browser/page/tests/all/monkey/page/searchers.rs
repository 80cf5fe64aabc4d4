//! The Worker of a search, with the recorder's real code.

use std::collections::VecDeque;
use std::sync::Arc;

use node::codec;
use rules::messages::VerdictReport;
use rules::work::judge_change;
use what_if::work::OtherSeeds;

pub(crate) struct SearchWorker {
    pub(super) search: u32,
    name: &'static str,
    pub(super) jobs: VecDeque<(Arc<[u8]>, Vec<u8>)>,
    seeds: Option<OtherSeeds>,
    /// The reports about a verdict that are still to come.
    pub(crate) verdict: VecDeque<VerdictReport>,
}

impl SearchWorker {
    pub(super) fn new(search: u32, name: &'static str) -> SearchWorker {
        SearchWorker { search, name, jobs: VecDeque::new(), seeds: None, verdict: VecDeque::new() }
    }

    /// Works up to its next report.
    pub(super) fn work(&mut self) -> Option<Vec<u8>> {
        if let Some(report) = self.verdict.pop_front() {
            return Some(codec::encode(&report));
        }
        let (state, job) = self.jobs.pop_front()?;
        Some(match self.name {
            what_if::messages::SEARCHER => {
                (self.seeds.get_or_insert_with(|| OtherSeeds::new(&state).unwrap())).run(&job)
            }
            rules::messages::SEARCHER => {
                // After a stall, this Worker is still searching when its test ends.
                let verdict = judge_change(&codec::decode(&job).unwrap(), |report| {
                    let is_stall = matches!(report, VerdictReport::Stalled(_));
                    if is_stall || self.verdict.is_empty() {
                        self.verdict.push_back(report);
                    }
                    !is_stall
                });
                self.verdict.extend(verdict.map(VerdictReport::Judged));
                codec::encode(&self.verdict.pop_front().unwrap())
            }
            other => panic!("no search is called {other}"),
        })
    }
}
