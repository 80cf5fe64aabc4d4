//! Replays parts of runs to get their events.

use raft_core::Instant;
use trace::{ClientEvent, RunEvent};

use super::event_stream::{EventStream, Section, Source, TapeReplay};
use super::{ExternalEvent, Run};
use crate::task::{self, Yielder};

impl Run {
    /// Returns the events between two instants, as a section of an [`EventStream`].
    pub(crate) fn section(&self, from: Instant, until: Instant) -> Section {
        let (of, ends) = match &self.scenario {
            // The page can have run only its beginning, but the section contains all of it.
            Some(scenario) => (Source::World(Box::new(scenario.clone())), Instant(scenario.settings.duration.0)),
            None => (self.tape_replay(from, until), self.end()),
        };
        Section { from, until, ends: until.min(ends), of }
    }

    /// Returns a replay of the tape between two instants.
    pub(crate) fn tape_replay(&self, from: Instant, until: Instant) -> Source {
        let members = self.checked_run.tape.members_at(from);
        let off_tape = self.off_tape.iter().filter(|(at, _)| (from..=until).contains(at));
        let off_tape = off_tape.filter_map(|(at, what)| Some(RunEvent { at, what: what.what()? }));
        let reader = self.checked_run.tape.reader(from, until);
        Source::Tape(Box::new(TapeReplay::new(&members, reader, off_tape.collect())))
    }

    /// Returns the events of all client calls, also those of a scenario, each with its client.
    pub fn all_client_events(&self) -> impl Iterator<Item = (Instant, u16, ClientEvent)> {
        let events = self.off_tape.iter().chain(self.scenario_calls.iter());
        events.filter_map(|(at, what)| what.client_event().map(|(client, event)| (at, client, event)))
    }

    /// Returns the instants at which a branch was recovered.
    pub(crate) fn recoveries(&self) -> impl Iterator<Item = Instant> {
        let events = self.off_tape.iter();
        events.filter_map(|(at, what)| matches!(what, ExternalEvent::Recovered(_)).then_some(at))
    }

    /// Returns the events at one instant. It replays only the tape, which is fast.
    pub(crate) fn happened_at(&self, at: Instant) -> Vec<RunEvent> {
        let from = Instant(at.0.saturating_sub(1));
        let of = self.tape_replay(from, at);
        let events = EventStream::of(vec![Section { from: at, until: at, ends: at, of }]);
        let (mut all, yielder) = (Vec::new(), Yielder::default());
        // The closure never fails.
        let _ = task::run_to_completion(events.replay(&yielder, |event| {
            all.push(event.clone());
            Ok(())
        }));
        all
    }
}

/// Returns the events of a history from an instant on. `lineage` has its runs, latest first, each with its last instant.
pub fn events_since<'a>(lineage: impl Iterator<Item = (&'a Run, Instant)>, from: Instant) -> EventStream {
    let runs = lineage.filter(|(_, until)| *until >= from);
    let sections = runs.map(|(run, until)| {
        // A replay starts from the states after an instant.
        let from = Instant(from.max(run.left()).0.saturating_sub(1));
        Section { from, until, ends: until, of: run.tape_replay(from, until) }
    });
    let mut sections: Vec<Section> = sections.collect();
    sections.reverse();
    EventStream::of(sections)
}
