//! Lets the script of a lesson move through a recorded run, and through the runs that it continues from.

use std::collections::VecDeque;
use std::io;

use lessons::{Member, Moment, Past, Stage};
use node::Node;
use node::protocol::NodeEvent;
use raft_core::{Duration, Instant, NodeId};
use recorder::run::{Run, events_since};
use recorder::task::Yielder;
use trace::{RunEvent, RunEventKind, UserAction};

/// The longest time between two instants at which a waiting script looks at the run.
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// The most decisions of nodes and calls of clients. The stage ends where a run has more.
const EVENTS_MAX: usize = 300_000;
/// The most nodes that are rebuilt for one script. A node counts once more for each so many entries.
const REBUILDS_MAX: u64 = 15_000;
const ENTRIES_PER_REBUILD: u64 = 200;

/// A recorded run at an instant that only moves forward.
pub(crate) struct RecordedStage<'a> {
    /// The run and those that it continues from, latest first, each with its last instant in this history.
    lineage: Vec<(&'a Run, Instant)>,
    now: Instant,
    end: Instant,
    /// The events after `now`.
    events: VecDeque<RunEvent>,
    /// Each member, whether it runs, and its node or disk.
    nodes: Vec<(NodeId, bool, Option<Node>)>,
    past: Past,
    rebuilds: u64,
}

impl<'a> RecordedStage<'a> {
    /// Collects the events from an instant on, in small steps, and returns the stage at that instant.
    pub(crate) async fn new(lineage: Vec<(&'a Run, Instant)>, from: Instant, yielder: &Yielder) -> RecordedStage<'a> {
        let mut end = lineage.first().map_or(from, |(_, until)| *until);
        let mut events: Vec<RunEvent> = lineage.iter().filter_map(|(run, until)| violation(run, *until)).collect();
        let collect = |event: &RunEvent| {
            if events.len() >= EVENTS_MAX {
                end = event.at;
                return Err(io::ErrorKind::OutOfMemory.into());
            }
            events.extend(matters(event).then(|| event.clone()));
            Ok(())
        };
        // The only error is the limit, which has moved the end.
        let _ = events_since(lineage.iter().copied(), from).replay(yielder, collect).await;
        events.sort_by_key(|event| event.at);
        let mut stage = RecordedStage {
            lineage,
            now: from,
            end,
            events: events.into(),
            nodes: Vec::new(),
            past: Past::default(),
            rebuilds: 0,
        };
        stage.rebuild();
        stage.past.begin_with(stage.nodes.iter().filter_map(|(_, runs, node)| node.as_ref().filter(|_| *runs)));
        stage
    }

    /// Moves to a later instant. Returns whether the run and the limit of work allow it.
    fn move_to(&mut self, at: Instant) -> bool {
        let moves = at.min(self.end) > self.now && self.rebuilds < REBUILDS_MAX;
        if moves {
            self.now = at.min(self.end);
            self.rebuild();
        }
        moves
    }

    fn rebuild(&mut self) {
        let at = self.now;
        let passed = self.events.partition_point(|event| event.at <= at);
        self.events.drain(..passed).for_each(|event| self.past.note(&event));
        let begun = || self.lineage.iter().filter(|(run, _)| run.left() <= at);
        let Some((run, _)) = begun().next() else { return };
        let disk = |id| begun().find_map(|(run, until)| run.checked_run.tape.disk(id, at.min(*until)));
        let nodes = run.checked_run.tape.cluster_at(at).nodes.into_iter();
        self.nodes = nodes.map(|(id, node)| (id, node.is_some(), node.or_else(|| Some(disk(id)?.starts_as)))).collect();
        for (.., node) in &self.nodes {
            let entries = node.as_ref().map_or(0, |node| node.view().last_index().0);
            self.rebuilds = self.rebuilds.saturating_add(1 + entries / ENTRIES_PER_REBUILD);
        }
    }
}

impl Stage for RecordedStage<'_> {
    fn now(&self) -> Instant {
        self.now
    }

    fn moment(&self) -> Moment<'_> {
        let members = self.nodes.iter().map(|(id, runs, node)| Member { id: *id, runs: *runs, node: node.as_ref() });
        Moment { at: self.now, members: members.collect(), past: &self.past }
    }

    fn mark(&mut self) {
        self.past.mark(self.now);
    }

    fn advance(&mut self, until: Instant) -> bool {
        let next = self.events.front().map_or(until, |event| event.at);
        self.move_to(next.min(until).min(self.now + LOOK_EVERY))
    }

    fn skip_to(&mut self, at: Instant) {
        self.move_to(at);
    }

    fn act(&mut self, _: &UserAction) -> Result<(), &'static str> {
        Err("a script cannot act on a recorded run")
    }
}

/// Reports whether conditions count such an event.
fn matters(event: &RunEvent) -> bool {
    match &event.what {
        RunEventKind::Reported { event: reported, .. } => {
            matches!(reported, NodeEvent::Raft(_) | NodeEvent::Requested { .. } | NodeEvent::Replied { .. })
        }
        _ => true,
    }
}

/// Returns the first violation up to an instant. A replay of the tape checks nothing, so it does not find it again.
fn violation(run: &Run, until: Instant) -> Option<RunEvent> {
    let first = run.first_violation()?;
    let at = first.at;
    let text = first.to_string();
    (at <= until).then_some(RunEvent { at, what: RunEventKind::Violated { text } })
}
