//! Lends extra Workers to the search of a feature.
//!
//! At most one search runs, so two never compete for the processors. Its Workers end with it, because WebAssembly never
//! gives back its memory.

use std::any::TypeId;

use super::Model;
use super::effect::LaterEffect;
use super::message::Event;

/// What a feature tells a person if a Worker fails.
pub const NO_WORKER: &str =
    "A Worker of the search did not start, or has stopped. Check the connection and search again.";

/// The search that has the Workers, or waits for the recorder before it starts them.
pub(super) struct RunningSearch {
    /// Tells its reports from those of earlier searches.
    number: u32,
    /// The type of its feature.
    owner: TypeId,
}

/// Returns how many Workers share a search. Two processors stay free for the cluster and the page.
pub(super) fn workers_for(processors: u32) -> usize {
    processors.saturating_sub(2).clamp(1, 4) as usize
}

impl Model {
    pub(super) fn begin_search(&mut self, owner: TypeId) {
        // A feature that replaces its own search has already forgotten that one.
        if self.search.as_ref().is_some_and(|search| search.owner == owner) {
            self.end_search();
        }
        self.cancel_search();
        self.search = Some(RunningSearch { number: self.next_question_number(), owner });
    }

    pub(super) fn start_searcher(&mut self, name: &'static str) {
        if let Some(search) = &self.search {
            self.later_effect(LaterEffect::StartSearcher { search: search.number, name });
        }
    }

    pub(super) fn receive_search_report(&mut self, number: u32, position: usize, report: Option<Vec<u8>>) {
        if let Some(search) = &self.search
            && search.number == number
        {
            self.tell_feature(search.owner, Event::Searched { position, report });
        }
    }

    /// Ends the running search, and tells its feature.
    pub(super) fn cancel_search(&mut self) {
        if let Some(owner) = self.search.as_ref().map(|search| search.owner) {
            self.end_search();
            self.tell_feature(owner, Event::SearchCancelled);
        }
    }

    pub(super) fn end_search(&mut self) {
        if self.search.take().is_some() {
            self.later_effect(LaterEffect::EndSearchers);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_leaves_two_processors_free_and_has_one_to_four_workers() {
        assert_eq!([0, 2, 4, 64].map(workers_for), [1, 1, 2, 4]);
    }
}
