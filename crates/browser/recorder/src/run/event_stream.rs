//! Replays a run, and the runs that it continues from, to get their events in order, in small steps.
//!
//! The stream has its own references to the recorded inputs, so the runs can continue, and drop old parts, in the meantime.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;

use raft_core::{Instant, NodeId};
use sim::Scenario;
use sim::checked_run::CheckedRun;
use trace::tape::{NodeSegment, TapeReader, TapeSegment};
use trace::{NodeWatch, RunEvent, RunEventKind};

use crate::task::Yielder;

/// The approximate number of replayed node steps between two pauses: one or two milliseconds of work.
const STEPS_A_PAUSE: usize = 500;

/// The events of some sections, in order.
pub struct EventStream {
    sections: Vec<Section>,
    /// `Some` if the events include how each step changes its node.
    watch: Option<NodeWatch>,
}

/// A part of one run.
pub(crate) struct Section {
    /// The first and the last instant whose events belong to the section.
    pub(crate) from: Instant,
    pub(crate) until: Instant,
    /// When the last event happens, approximately. Only the progress depends on it.
    pub(crate) ends: Instant,
    pub(crate) of: Source,
}

/// Where the events come from.
pub(crate) enum Source {
    /// The simulator runs this scenario again and reports all events.
    World(Box<Scenario>),
    /// A replay of recorded node inputs.
    Tape(Box<TapeReplay>),
}

impl EventStream {
    pub(crate) fn of(sections: Vec<Section>) -> EventStream {
        EventStream { sections, watch: None }
    }

    /// Adds a [`RunEventKind::Changed`] for each step that changes a node.
    pub(crate) fn with_changes(self) -> EventStream {
        let watch = Some(NodeWatch::default());
        EventStream { watch, ..self }
    }

    /// Passes all events to `handle`, in order.
    ///
    /// # Errors
    /// Stops at the first error of `handle` and returns it.
    pub async fn replay(
        self,
        yielder: &Yielder,
        mut handle: impl FnMut(&RunEvent) -> io::Result<()>,
    ) -> io::Result<()> {
        self.replay_to(yielder, &mut handle).await
    }

    /// Is not generic, because it contains the whole loop of a simulation.
    async fn replay_to(
        mut self,
        yielder: &Yielder,
        handle: &mut dyn FnMut(&RunEvent) -> io::Result<()>,
    ) -> io::Result<()> {
        let first = self.sections.first().map_or(0, |section| section.from.0);
        let last = self.sections.last().map_or(0, |section| section.ends.0);
        let whole = last.saturating_sub(first).max(1);
        let done = |at: Instant| (at.0.saturating_sub(first) as f64 / whole as f64).min(1.0);
        // A node that continues in a later section does not start there.
        let mut started: BTreeSet<(NodeId, u32)> = BTreeSet::new();
        for Section { from, until, of, .. } in self.sections {
            let mut starts = BTreeSet::new();
            let mut pass_on = |event: &RunEvent| {
                if !(from..=until).contains(&event.at) {
                    return Ok(());
                }
                if let RunEventKind::Started { node, boot, .. } = event.what {
                    if started.contains(&(node, boot)) {
                        return Ok(());
                    }
                    starts.insert((node, boot));
                }
                handle(event)
            };
            match of {
                Source::World(scenario) => {
                    let mut outcome = Ok(());
                    let continues = async |progress: sim::Progress| {
                        yielder.pause(done(progress.now)).await;
                        progress.now <= until
                    };
                    let on_event = |event| {
                        if outcome.is_ok() {
                            outcome = pass_on(&event);
                        }
                    };
                    match self.watch {
                        Some(_) => sim::run_with_changes(&scenario, |progress| progress.now <= until, on_event),
                        None => sim::run_observed_async(&scenario, continues, on_event).await,
                    };
                    outcome?;
                }
                Source::Tape(mut replay) => {
                    let mut events = Vec::new();
                    while replay.advance(&mut events, self.watch.as_mut()) {
                        for event in events.drain(..) {
                            pass_on(&event)?;
                        }
                        yielder.pause(done(replay.reached())).await;
                    }
                }
            }
            started.append(&mut starts);
        }
        Ok(())
    }
}

/// Replays the recorded inputs of all nodes and merges their events with those that no node reports.
pub(crate) struct TapeReplay {
    checked_run: CheckedRun,
    reader: TapeReader,
    /// Events that wait because an earlier one can still follow.
    held: Vec<RunEvent>,
    /// Client calls, faults and violated guarantees, in the order of time.
    off_tape: VecDeque<RunEvent>,
    is_over: bool,
}

impl TapeReplay {
    /// Creates a replay of these members' inputs. `off_tape` has the events that no node reports.
    pub(crate) fn new(members: &[NodeId], reader: TapeReader, mut off_tape: Vec<RunEvent>) -> TapeReplay {
        off_tape.sort_by_key(|event| event.at);
        TapeReplay {
            checked_run: CheckedRun::without_history(members),
            reader,
            held: Vec::new(),
            off_tape: off_tape.into(),
            is_over: false,
        }
    }

    /// Returns the instant that the replay has reached.
    fn reached(&self) -> Instant {
        self.reader.earliest().unwrap_or_else(|| self.checked_run.tape.reached())
    }

    /// Replays the next steps and appends their events to `events`, in order. Returns `false` once the replay has ended.
    fn advance(&mut self, events: &mut Vec<RunEvent>, mut watch: Option<&mut NodeWatch>) -> bool {
        if self.is_over {
            return false;
        }
        let (held, mut steps) = (&mut self.held, 0);
        let mut watched = held.len();
        while steps < STEPS_A_PAUSE
            && let Some(NodeSegment { node, boot, segment }) = self.reader.next()
        {
            if let TapeSegment::Steps(some) = &segment {
                steps += some.len();
            }
            // A boot that cannot be rebuilt is left out.
            let _ = self.checked_run.add_segment(node, boot, segment);
            // The members that run at the beginning start together.
            if !self.checked_run.has_started() && !self.reader.begins() {
                self.checked_run.start_known_members(&mut hold_in(held));
            }
        }
        if !self.checked_run.has_started() {
            self.checked_run.start_known_members(&mut hold_in(held));
        }
        let next = self.reader.earliest();
        self.is_over = next.is_none();
        loop {
            if let Some(watch) = &mut watch {
                let changes = changes_after(&held[watched..], &self.checked_run, watch);
                held.extend(changes);
                watched = held.len();
            }
            let has_stepped = self.checked_run.replay_next(&mut hold_in(held));
            if !(has_stepped || self.is_over && self.checked_run.tape.skip_awaited_node()) {
                break;
            }
        }
        let waiting = self.checked_run.tape.earliest_pending().filter(|_| !self.is_over);
        let border = next.into_iter().chain(waiting).min();
        let is_before = |event: &RunEvent| border.is_none_or(|border| event.at < border);
        // The sort is stable: events of the same instant stay in the order of the replay.
        self.held.sort_by_key(|event| event.at);
        let position = self.held.partition_point(is_before);
        events.extend(self.held.drain(..position));
        let position = self.off_tape.partition_point(is_before);
        events.extend(self.off_tape.drain(..position));
        events.sort_by_key(|event| event.at);
        true
    }
}

/// Returns a function that collects the events of nodes. Violations come from the run itself.
fn hold_in(held: &mut Vec<RunEvent>) -> impl FnMut(RunEvent) {
    |event| {
        if !matches!(event.what, RunEventKind::Violated { .. }) {
            held.push(event);
        }
    }
}

/// Returns how the nodes that have just reported these events have changed.
fn changes_after(events: &[RunEvent], run: &CheckedRun, watch: &mut NodeWatch) -> Vec<RunEvent> {
    let reporters = events.iter().filter_map(|event| match event.what {
        RunEventKind::Reported { node, .. } | RunEventKind::Started { node, .. } => Some((node, event.at)),
        _ => None,
    });
    let changes = BTreeMap::from_iter(reporters).into_iter().filter_map(|(node, at)| {
        let change = watch.changes(run.tape.node(node)?)?;
        let what = RunEventKind::Changed { node, change };
        Some(RunEvent { at, what })
    });
    changes.collect()
}
