//! Opens a saved run without a page, for tests and commands.

use std::io::ErrorKind;

use node::clock::Clock;
use observed::published::Record;
use page_protocol::Verdict;
use raft_core::{Instant, NodeId};
use sim::Scenario;
use trace::RunEvent;
use trace::tape::ClusterAt;

use super::boots::{Boots, boots_of};
use super::exports::events_of;
use super::exports::raft_events::RaftEvents;
use super::opening::{open_any, open_saved};
use crate::recording::{KEPT_BYTES_MAX, Recording};
use crate::run::event_stream::EventStream;
use crate::run_file::{self, RunFileError};
use crate::task::{Yielder, run_to_completion};

/// Returns a recording that shows a saved run or a saved simulation.
///
/// # Errors
/// The file is neither, or this build cannot rebuild it.
pub fn open_recording(bytes: Vec<u8>) -> Result<Recording, RunFileError> {
    let mut recording = without_page(1);
    open_any(&mut recording, bytes)?;
    // A simulation without a violation names no instant. The page plays it from its start, where nothing has happened yet.
    recording.view.at.take_if(|at| *at == Instant(0));
    Ok(recording)
}

fn without_page(members: u8) -> Recording {
    let clock = Clock::new(node::clock::ClockSetting::starting_at(0.0));
    Recording::new((1..=members).map(NodeId).collect(), clock, KEPT_BYTES_MAX)
}

/// A saved run that was rebuilt, for tests of it.
///
/// Create one with [`ReplayedRun::of`] and compare [`ReplayedRun::hash`] with [`ReplayedRun::kept_hash`]: they are equal if this build
/// rebuilds the saved state.
pub struct ReplayedRun {
    recording: Recording,
    /// The instant that the file shows, and its hash of the nodes.
    at: Instant,
    hash: u64,
    build: String,
}

impl ReplayedRun {
    /// Rebuilds the run of a file.
    ///
    /// # Errors
    /// The file is not a run, or this build cannot rebuild it.
    pub fn of(bytes: &[u8]) -> Result<ReplayedRun, RunFileError> {
        let opened = run_file::read(bytes)?;
        let mut recording = without_page(opened.head.members);
        open_saved(&mut recording, "The file", &opened)?;
        Ok(ReplayedRun { recording, build: opened.build, at: opened.head.at, hash: opened.head.hash })
    }

    /// Rebuilds the run of a file, which may also be a saved simulation.
    ///
    /// # Errors
    /// As for [`open_recording`].
    pub fn of_any(bytes: Vec<u8>) -> Result<ReplayedRun, RunFileError> {
        if !bytes.starts_with(&sim::file::MAGIC) {
            return ReplayedRun::of(&bytes);
        }
        let recording = open_recording(bytes)?;
        let (run, at) = recording.shown();
        let (hash, build) = (recording.hash_at(run, at), crate::BUILD.to_owned());
        Ok(ReplayedRun { recording, at, hash, build })
    }

    /// Returns the first and the last instant of the run that the file shows.
    pub(crate) fn span(&self) -> (Instant, Instant) {
        let run = self.recording.run_shown();
        // The run of a link can begin long after 0.
        let first = self.recording.run_at(run, self.recording.first_known(run));
        (first.first_state(), run.end())
    }

    /// Returns its nodes at an instant.
    pub(crate) fn cluster_at(&self, at: Instant) -> ClusterAt {
        let run = self.recording.run_at(self.recording.run_shown(), at);
        run.checked_run.tape.cluster_at(at)
    }

    /// Passes its records in the format *raft-events* to `goes_on`, in order, until it returns false.
    pub fn each_record(&self, mut goes_on: impl FnMut(&Record) -> bool) {
        let mut writer = RaftEvents::new((), &self.boots());
        self.each_event_with_changes(|event| writer.records(event).iter().all(&mut goes_on));
    }

    /// Like [`ReplayedRun::each_event`], with a [`trace::RunEventKind::Changed`] for each step that changes a node.
    pub fn each_event_with_changes(&self, goes_on: impl FnMut(&RunEvent) -> bool) {
        replay(events_of(&self.recording, self.recording.run_shown()).with_changes(), goes_on);
    }

    /// Returns a hash of all nodes at an instant, in virtual microseconds, of the run that the file shows.
    pub fn hash_at(&self, at_us: u64) -> u64 {
        self.recording.hash_at(self.recording.run_shown(), Instant(at_us))
    }

    /// Returns the hash of all nodes at the instant that the file shows.
    pub fn hash(&self) -> u64 {
        self.hash_at(self.at.0)
    }

    /// Returns the hash that the file contains: of the same nodes, as the build that saved the file rebuilt them.
    pub fn kept_hash(&self) -> u64 {
        self.hash
    }

    /// Returns the instant that the file shows, in virtual microseconds.
    pub fn at_us(&self) -> u64 {
        self.at.0
    }

    /// Returns the name of the build that saved the file, or `unknown` if a native program did.
    pub fn build(&self) -> &str {
        &self.build
    }

    /// Returns how much memory the tapes take, in bytes.
    pub fn bytes(&self) -> usize {
        self.recording.runs.values().map(|run| run.checked_run.tape.bytes()).sum()
    }

    /// Passes the events of the run that the file shows to `goes_on`, in order, until it returns false.
    pub fn each_event(&self, goes_on: impl FnMut(&RunEvent) -> bool) {
        replay(events_of(&self.recording, self.recording.run_shown()), goes_on);
    }

    /// Returns which starts among these events are boots, and what the events do not say about them.
    pub fn boots(&self) -> Boots {
        boots_of(&self.recording)
    }

    /// Returns the scenario with which these events begin, if the first run is a simulation.
    pub fn scenario(&self) -> Option<&Scenario> {
        let lineage = self.recording.lineage(self.recording.run_shown(), Instant::NEVER);
        lineage.last()?.0.scenario.as_ref()
    }

    /// Returns the verdict that the page shows.
    pub fn verdict(&self) -> Verdict {
        self.recording.verdict()
    }

    /// Returns the violated guarantee, if there is one.
    pub fn violations(&self) -> Vec<String> {
        let verdict = self.recording.verdict();
        verdict.violation.iter().map(ToString::to_string).collect()
    }
}

fn replay(events: EventStream, mut goes_on: impl FnMut(&RunEvent) -> bool) {
    let handle = |event: &RunEvent| goes_on(event).ok_or(ErrorKind::Interrupted.into());
    // The only error is the one that ends the replay.
    let _ = run_to_completion(events.replay(&Yielder::default(), handle));
}
