//! Finds what the story of an edited run tells about its edits: their first difference from Raft, and the guards that they meet.

use std::cell::RefCell;

use node::protocol::NodeEvent;
use raft_core::{Event, Instant};
use story::edited::{Guard, OfChange};
use story::journal::just_before;
use trace::edits::{DifferenceSearch, FirstDifference};
use trace::{RunEvent, RunEventKind};

use super::Run;

/// The most bytes of inputs in which the first difference is searched at once. The search takes each step three times.
const SEARCHED_BYTES_MAX: usize = 1024 * 1024;

/// What is known of the steps in which the edits of a run matter.
#[derive(Default)]
pub(super) struct EditedSteps {
    search: RefCell<Search>,
    /// The first use of each guard.
    guards: Vec<(Instant, OfChange)>,
}

#[derive(Default)]
enum Search {
    #[default]
    NotBegun,
    /// No step up to this instant differs.
    Until(Instant),
    Found(FirstDifference),
    GivenUp,
}

impl EditedSteps {
    /// Notes an event of a node, if it is the first use of a guard.
    pub(super) fn note(&mut self, event: &RunEvent) {
        if let RunEventKind::Reported { node, event: NodeEvent::Raft(Event::Ignored { from, reason }) } = event.what
            && let Some(guard) = Guard::of(reason)
            && !(self.guards.iter())
                .any(|(_, known)| matches!(known, OfChange::Guards { guard: it, .. } if *it == guard))
        {
            self.guards.push((event.at, OfChange::Guards { node, from, guard }));
        }
    }
}

impl Run {
    /// Returns the first step at which an edit decides otherwise than Raft, here or in the runs before this one.
    pub fn first_difference(&self) -> Option<FirstDifference> {
        let tape = &self.checked_run.tape;
        let (since, _) = tape.ablations.edited()?;
        let mut known = self.edited_steps.search.borrow_mut();
        let from = match *known {
            Search::NotBegun => Some(just_before(since.max(self.first()))),
            Search::Until(at) if at < tape.reached() => Some(just_before(at)),
            _ => None,
        };
        if let Some(from) = from {
            let (mut search, mut reader) = (DifferenceSearch::default(), tape.reader(from, tape.reached()));
            let mut bytes = 0;
            // The reader mixes the nodes only roughly by time.
            while let Some(next) = reader.earliest()
                && search.first.as_ref().is_none_or(|first| next <= first.at)
                && bytes < SEARCHED_BYTES_MAX
                && let Some(segment) = reader.next()
            {
                bytes += node::codec::encode(&segment).len();
                search.follow(segment);
            }
            *known = match search.first {
                Some(first) => Search::Found(first),
                None if bytes >= SEARCHED_BYTES_MAX => Search::GivenUp,
                None => Search::Until(tape.reached()),
            };
        }
        match &*known {
            Search::Found(first) if !self.hides(first.at) => Some(first.clone()),
            _ => None,
        }
    }

    /// Returns the statements about its edits, each with its instant.
    pub(crate) fn edit_statements(&self) -> Vec<(Instant, OfChange)> {
        let mut all = Vec::new();
        if let Some(first) = self.first_difference()
            && let Some(edit) = self.edits().of(first.line)
        {
            all.extend(OfChange::of_difference(&first, edit).into_iter().map(|statement| (first.at, statement)));
        }
        let guards = self.edited_steps.guards.iter();
        all.extend(guards.filter(|(at, _)| !self.edits_at(*at).is_empty()).cloned());
        all
    }

    /// Takes over what has happened up to an instant of the run that this one continues.
    pub(super) fn inherit_edited_steps(&mut self, before: &Run, at: Instant) {
        let first = before.first_difference().filter(|first| first.at <= at);
        let has_given_up = matches!(*before.edited_steps.search.borrow(), Search::GivenUp);
        self.edited_steps = EditedSteps {
            search: RefCell::new(match first {
                Some(first) => Search::Found(first),
                None if has_given_up => Search::GivenUp,
                None => Search::NotBegun,
            }),
            guards: Vec::from_iter(before.edited_steps.guards.iter().filter(|(then, _)| *then <= at).cloned()),
        };
    }
}
