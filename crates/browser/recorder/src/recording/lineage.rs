//! Finds the runs that lead to an instant. A run can continue from another run, and that one from a third.

use std::iter;

use page_protocol::LIVE;
use raft_core::{Instant, NodeId};
use story::journal::{Journal, just_before};
use trace::ClientEvent;
use trace::tape::{DiskState, NodeSegment};

use super::Recording;
use crate::run::event_stream::EventStream;
use crate::run::{Run, events_since};

/// What one run adds to a history.
#[derive(Debug)]
pub struct RunPart {
    /// The instant at which it takes over.
    pub from: Instant,
    /// Its nodes at that instant.
    pub members: Vec<NodeId>,
    /// Their inputs.
    pub segments: Vec<NodeSegment>,
    /// What the clients did, each with its number.
    pub calls: Vec<(Instant, u16, ClientEvent)>,
}

impl Recording {
    /// Returns the history of the shown run, oldest part first. With it, a test can rebuild the nodes that the page speaks of.
    pub fn parts_of_shown_run(&self) -> Vec<RunPart> {
        let part = |(run, until): (&Run, Instant)| RunPart {
            from: run.left(),
            members: run.checked_run.tape.members_at(run.left()),
            segments: run.checked_run.tape.segments(just_before(run.left()), until),
            calls: run.client_events().filter(|(at, ..)| *at <= until).collect(),
        };
        let mut parts = Vec::from_iter(self.lineage(self.run_shown(), Instant::NEVER).map(part));
        parts.reverse();
        parts
    }

    pub(crate) fn live(&self) -> &Run {
        &self.runs[&LIVE]
    }

    /// Returns the live run for a change.
    pub fn live_mut(&mut self) -> &mut Run {
        self.runs.get_mut(&LIVE).expect("the live run is never deleted")
    }

    /// Returns the shown run.
    pub fn run_shown(&self) -> &Run {
        &self.runs[&self.view.run]
    }

    /// Returns the shown run and the shown instant.
    pub fn shown(&self) -> (&Run, Instant) {
        let run = self.run_shown();
        let at = match self.view.at {
            // While no node takes a step, the story still goes on.
            Some(at) if run.is_at_rest() => at.min(self.end_of(run)),
            at => at.unwrap_or(Instant::NEVER).min(run.end()),
        };
        (run, at.max(self.first_known(run)))
    }

    /// Returns the run that a run continues from, and at which instant, unless that run was deleted.
    fn before(&self, run: &Run) -> Option<(&Run, Instant)> {
        let (parent, left) = run.branched_from?;
        Some((self.runs.get(&parent)?, left))
    }

    /// Returns the run whose tape contains an instant of `run`: `run` itself, or one that it continues from.
    pub fn run_at<'a>(&'a self, run: &'a Run, at: Instant) -> &'a Run {
        match self.before(run) {
            Some((parent, left)) if at < left => self.run_at(parent, at),
            _ => run,
        }
    }

    /// Returns the runs that lead to an instant of `run`, latest first, each with the last instant that belongs to this history.
    pub fn lineage<'a>(&'a self, run: &'a Run, at: Instant) -> impl Iterator<Item = (&'a Run, Instant)> {
        iter::successors(Some((self.run_at(run, at), at)), |(run, _)| {
            let (parent, left) = self.before(run)?;
            Some((self.run_at(parent, left), left))
        })
    }

    /// Returns the journal of the runs that lead to an instant of `run`. For those that have none, it is guessed from `guessed_from` on.
    pub fn journal(&self, run: &Run, guessed_from: Option<Instant>, until: Instant) -> Journal {
        let mut journal = Journal::default();
        for (part, until) in Vec::from_iter(self.lineage(run, until)).into_iter().rev() {
            part.continue_journal(&mut journal, guessed_from.map(|from| from.min(until)), until);
        }
        journal
    }

    /// Returns the events of the shown history between two instants. The nodes that run already appear as started just before `from`.
    pub(super) fn shown_events(&self, from: Instant, until: Instant) -> EventStream {
        events_since(self.lineage(self.run_shown(), until), from)
    }

    /// Returns the last instant of the live run's history that also leads to an instant of `run`. A rollback to that instant undoes
    /// everything later.
    pub(super) fn fork_point(&self, run: &Run, at: Instant) -> Instant {
        let last_common = self.lineage(run, at).find_map(|(run, until)| {
            let mut live = self.lineage(self.live(), Instant::NEVER);
            let (_, left) = live.find(|(known, _)| known.id == run.id)?;
            Some(until.min(left))
        });
        last_common.unwrap_or_default()
    }

    /// Reports whether a file must contain the node inputs of a run. A branch usually needs none, because it is rebuilt from its parent. But if
    /// inputs from before its start arrived late, the parent would give it another start.
    pub fn needs_its_tape(&self, run: &Run) -> bool {
        let Some(branch) = &run.branch else { return true };
        self.before(run).is_some_and(|(parent, left)| parent.checked_run.tape.start_hashes(left) != branch.start_hashes)
    }

    /// Returns the instant of the first run, from which the branches lead to `at`.
    pub(crate) fn root_at(&self, run: &Run, at: Instant) -> Instant {
        let root = self.lineage(run, at).find(|(run, _)| self.needs_its_tape(run));
        root.map_or(at, |(_, until)| until)
    }

    /// Reports whether the instant where a branch starts was dropped. The branch still has its own states, but it cannot be rebuilt.
    pub(crate) fn has_lost_its_root(&self, run: &Run) -> bool {
        let is_lost = |(parent, left): (&Run, Instant)| parent.first() > left || self.has_lost_its_root(parent);
        run.branch.is_some() && self.before(run).is_none_or(is_lost)
    }

    /// Returns the earliest instant of a run that can be shown, including the runs that it continues from.
    pub fn first_known(&self, run: &Run) -> Instant {
        let before = self.before(run).map(|(parent, left)| (self.first_known(parent), left));
        // The earlier runs count only while no gap separates them from this one.
        let known = before.filter(|(known, left)| known <= left && run.first() <= *left);
        known.map_or_else(|| run.first(), |(known, _)| known)
    }

    /// Returns the instant before which a run, or a run that it continues from, was dropped; 0 if nothing was.
    pub(crate) fn dropped_before(&self, run: &Run) -> Instant {
        match run.branched_from.filter(|(_, left)| run.first() <= *left) {
            Some((parent, left)) => {
                self.runs.get(&parent).map_or(Instant(0), |parent| self.dropped_before(parent).min(left))
            }
            None => run.first(),
        }
    }

    /// Returns the contents of a member's disk at an instant of a run, or `None` if the recorder has never seen it run.
    pub fn disk_at(&self, run: &Run, id: NodeId, at: Instant) -> Option<DiskState> {
        self.lineage(run, at).find_map(|(run, at)| run.checked_run.tape.disk(id, at))
    }

    /// Returns the nodes of the shown run at an instant, and whether each runs. One that is down has the state in which it would start.
    pub fn true_nodes(&self, at: Instant) -> Vec<(node::Node, bool)> {
        let run = self.run_at(self.run_shown(), at);
        let nodes = run.checked_run.tape.cluster_at(at).nodes.into_iter();
        let down = |id| Some((self.disk_at(run, id, at)?.starts_as, false));
        nodes.filter_map(|(id, node)| node.map(|node| (node, true)).or_else(|| down(id))).collect()
    }

    /// Passes the events of the shown run up to an instant to `handle`.
    pub fn each_event(&self, until: Instant, handle: &mut dyn FnMut(&trace::RunEvent)) {
        let sections = self.lineage(self.run_shown(), until);
        let mut sections = Vec::from_iter(sections.map(|(run, until)| run.section(run.left(), until)));
        sections.reverse();
        let (events, yielder) = (EventStream::of(sections), crate::task::Yielder::default());
        let _ = crate::task::run_to_completion(events.replay(&yielder, |event| {
            handle(event);
            Ok(())
        }));
    }

    /// Returns a hash of all nodes at an instant of a run.
    pub fn hash_at(&self, run: &Run, at: Instant) -> u64 {
        self.run_at(run, at).checked_run.tape.cluster_at(at).hash()
    }
}
