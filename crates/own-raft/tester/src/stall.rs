//! Finds where progress stops. Most red tests break no rule: the cluster only gets no further.
//!
//! It looks at the last [`Phase`] of a run, in which no link changes and no node starts or stops. There it asks in order: is a
//! majority connected; does a node start an election, win, replicate, commit, apply? The first step that fails is the answer.
//!
//! A stall proves no bug, because a busy machine can cause one. So it enters no verdict.

mod election;
mod own_word;
mod phase;
mod replication;

use observed::published::Record;

use crate::transcript::{Transcript, name};
use phase::Phase;

/// A step that has not happened for so long is overdue. A message takes at most some tens of milliseconds, and a heartbeat about 100.
const OVERDUE_US: u64 = 500_000;
/// So many failed attempts in a row are no accident.
const ATTEMPTS_MIN: usize = 3;

/// Something that leads to a bug: a sentence, with its evidence.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lead {
    /// What has happened, and where to look.
    pub text: String,
    /// The number of the node, and the microseconds since the start of the test.
    pub place: Option<(usize, u64)>,
    /// The program's own messages, or its lines of code.
    pub evidence: Vec<String>,
    /// Whether it is only worth telling if nothing else is found.
    pub is_weak: bool,
}

impl Lead {
    pub(crate) fn new(text: String) -> Lead {
        Lead { text, ..Lead::default() }
    }

    pub(crate) fn at(node: usize, at_us: u64, text: String) -> Lead {
        Lead { place: Some((node, at_us)), ..Lead::new(text) }
    }

    pub(crate) fn with(mut self, evidence: impl IntoIterator<Item = String>) -> Lead {
        self.evidence.extend(evidence);
        self
    }

    pub(crate) fn weak(self) -> Lead {
        Lead { is_weak: true, ..self }
    }

    /// Returns the name of its node.
    pub fn node(&self) -> Option<String> {
        self.place.map(|(node, _)| name(node))
    }

    /// Adds a record of this kind to a run, at its instant, or else at the end.
    pub(crate) fn add_to<'a>(&self, records: &'a mut Vec<Record>, kind: &str, end_us: u64) -> &'a mut Record {
        let at_us = self.place.map_or(end_us, |(_, at_us)| at_us);
        let record = Record {
            text: Some(self.text.clone()),
            original: Some(self.evidence.join("\n")).filter(|it| !it.is_empty()),
            ..Record::new(at_us, &self.node().unwrap_or_default(), kind)
        };
        let seconds = |record: &Record| record.time.as_ref()?.as_f64();
        let position = records.partition_point(|it| seconds(it) <= seconds(&record));
        records.insert_mut(position, record)
    }
}

/// Returns where progress stops at the end of a run of so many nodes. `connected` are those that run and reach each other then.
pub(crate) fn at_end(transcript: &Transcript, nodes: usize, connected: &[usize], end_us: u64) -> Option<Lead> {
    let exchanges = phase::exchanges(transcript);
    let phase = Phase::last(transcript, &exchanges, nodes, connected, end_us);
    if let Some(lead) = own_word::leads_without_votes(&phase)
        .or_else(|| own_word::leads_old_term(&phase))
        .or_else(|| replication::lacks_term(&phase))
    {
        return Some(lead);
    }
    if !phase.is_majority(connected.len()) {
        let text = format!(
            "No majority is connected: only {} of {nodes} nodes. No Raft makes progress then.",
            connected.len()
        );
        return phase.is_long().then(|| Lead::at(connected.first().copied().unwrap_or(0), phase.since_us, text).weak());
    }
    let Some(leader) = phase.leader() else {
        return election::without_leader(&phase, 0);
    };
    election::clings(&phase, leader)
        .or_else(|| election::changes_too_often(&phase).filter(|_| !phase.has_lasted(leader)))
        .or_else(|| election::without_leader(&phase, leader.term + 1).filter(|_| phase.is_challenged(leader)))
        .or_else(|| own_word::contradicts(&phase, leader))
        .or_else(|| replication::stops(&phase, leader))
        .or_else(|| election::changes_too_often(&phase))
}

/// Returns the step that fails if a leader stays, its messages are in order, and yet no write of a client succeeds.
pub(crate) fn without_writes(transcript: &Transcript, nodes: usize, end_us: u64) -> Option<Lead> {
    let (exchanges, all) = (phase::exchanges(transcript), Vec::from_iter(0..nodes));
    let phase = Phase::last(transcript, &exchanges, nodes, &all, end_us);
    replication::serves_no_write(&phase, phase.leader().filter(|it| phase.has_lasted(*it))?)
}

/// Returns the first phase of a run in which nodes keep starting elections right after an append. A test can pass in spite of that.
pub(crate) fn needless_elections(transcript: &Transcript, nodes: usize) -> Option<Lead> {
    let (exchanges, all) = (phase::exchanges(transcript), Vec::from_iter(0..nodes));
    Phase::all(transcript, &exchanges, nodes, &all).find_map(|phase| election::ignores_appends(&phase))
}

/// Returns a lead about a leader that sends much more than it needs to.
pub(crate) fn needless_appends(
    transcript: &Transcript,
    nodes: usize,
    connected: &[usize],
    end_us: u64,
) -> Option<Lead> {
    let exchanges = phase::exchanges(transcript);
    let phase = Phase::last(transcript, &exchanges, nodes, connected, end_us);
    replication::sends_too_much(&phase, phase.leader()?)
}

/// Returns a time for people.
pub(crate) fn duration(us: u64) -> String {
    match us {
        0..1_000_000 => format!("{} ms", us / 1_000),
        _ => format!("{:.1} s", us as f64 / 1e6),
    }
}
