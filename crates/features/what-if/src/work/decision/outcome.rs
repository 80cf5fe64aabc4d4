//! Lists the outcomes that the shown run has.

use ftqueue::{Command, Write};
use node::{Node, codec};
use raft_core::{Entry, Instant, LogIndex, NodeId, Payload, Role, Term};
use recorder::Recording;
use recorder::run::Run;
use serde::{Deserialize, Serialize};
use sim::check::{LostWrite, is_write_lost};
use timeline::{Mark, MarkKind};

use crate::messages::{OfferedOutcome, OfferedOutcomes};

/// The most elections that are listed.
const ELECTIONS_MAX: usize = 20;
/// The most removals of entries that are examined, and the most elections for a lost write. Each rebuilds an instant.
const REBUILT_MAX: usize = 8;

/// Something that happened in a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Outcome {
    pub(super) at: Instant,
    pub(super) goal: Goal,
}

/// What a future must have to count as the same outcome.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Goal {
    /// The node is the first leader after the term `previous`. In the run it won `term`; a split vote can make that
    /// another one.
    Wins { node: NodeId, term: Term, previous: Term },
    /// A node removes the entry of this push from its log.
    Overwritten(Write),
    /// The write is answered, and a leader and its majority lack it.
    Lost(LostWrite),
    /// Any guarantee is violated. It has the run's lost write, whose answer the checkers of a future may not see.
    Breaks(Option<LostWrite>),
}

impl Outcome {
    pub(super) fn title(&self) -> String {
        match &self.goal {
            Goal::Wins { node, term, .. } => format!("{node} wins {term}"),
            Goal::Overwritten(write) => format!("{} is overwritten in a log", write.short()),
            Goal::Lost(lost) => format!("{} is answered and then lost", lost.write.short()),
            Goal::Breaks(_) => "A guarantee breaks".to_owned(),
        }
    }
}

/// Returns the outcomes around the shown instant, for the page.
pub(super) fn offer(recording: &Recording) -> OfferedOutcomes {
    let (_, shown) = recording.shown();
    let outcomes = around(recording, shown);
    let offered =
        |outcome: &Outcome| OfferedOutcome { at: outcome.at, title: outcome.title(), key: codec::encode(outcome) };
    OfferedOutcomes {
        latest: outcomes.iter().rposition(|outcome| outcome.at <= shown).unwrap_or(0),
        all: outcomes.iter().map(offered).collect(),
    }
}

/// Returns the outcomes of the shown run, oldest first. Of a frequent kind, it returns those nearest to an instant.
pub(super) fn around(recording: &Recording, near: Instant) -> Vec<Outcome> {
    let run = recording.run_shown();
    let index = &run.event_index;
    let first = recording.first_known(run);
    let is_listed = |mark: &Mark| matches!(mark.kind, MarkKind::Elected { .. } | MarkKind::Truncated { .. });
    let marks = index.rare_marks().filter(|mark| mark.at > first && is_listed(mark));
    let (mut elections, mut removals): (Vec<Mark>, Vec<Mark>) =
        marks.partition(|mark| matches!(mark.kind, MarkKind::Elected { .. }));
    let lost = run.checked_run.lost_write();
    let loss = lost.clone().and_then(|lost| loss(recording, run, lost, &elections));
    for (marks, count) in [(&mut elections, ELECTIONS_MAX), (&mut removals, REBUILT_MAX)] {
        marks.sort_by_key(|mark| mark.at.0.abs_diff(near.0));
        marks.truncate(count);
        marks.sort_by_key(|mark| mark.at);
    }
    let mut outcomes: Vec<Outcome> = Vec::new();
    for mark in elections.into_iter().chain(removals) {
        let goal = goal_of(recording, run, mark).filter(|goal| outcomes.iter().all(|known| known.goal != *goal));
        outcomes.extend(goal.map(|goal| Outcome { at: mark.at, goal }));
    }
    outcomes.extend(loss);
    let violated = index.first_violated_at().filter(|at| *at > first);
    let goal = Goal::Breaks(lost);
    outcomes.extend(violated.map(|at| Outcome { at, goal }));
    outcomes.sort_by_key(|outcome| outcome.at);
    outcomes
}

/// Returns the write of an entry, if it has one.
pub(super) fn write_of(entry: &Entry<Command>) -> Option<&Write> {
    match &entry.payload {
        Payload::Command(Command::Write { write, .. }) => Some(write),
        _ => None,
    }
}

fn goal_of(recording: &Recording, run: &Run, Mark { at, node, kind }: Mark) -> Option<Goal> {
    let index = &run.event_index;
    let before = Instant(at.0 - 1);
    match kind {
        MarkKind::Elected { term, .. } => {
            let spans = index.members().iter().flat_map(|id| index.spans(*id, Instant(0), before));
            let led = spans.filter(|span| span.role == Role::Leader).map(|span| span.term);
            let previous = led.max().unwrap_or_default();
            Some(Goal::Wins { node, term, previous })
        }
        MarkKind::Truncated { from } => {
            let nodes = running_at(recording, run, before);
            let view = nodes.iter().map(Node::view).find(|view| view.id == node)?;
            let removed = (from.0..=view.last_index().0).filter_map(|index| view.entry(LogIndex(index)));
            let push = removed.filter_map(write_of).find(|write| write.pushes().is_some());
            push.cloned().map(Goal::Overwritten)
        }
        _ => None,
    }
}

/// Returns the loss of a write. A leader knows that it lacks the write from its first commit on.
fn loss(recording: &Recording, run: &Run, lost: LostWrite, elections: &[Mark]) -> Option<Outcome> {
    let end = run.end();
    // The leader that lacks it can have been elected before another one answered.
    let earlier = elections.partition_point(|mark| mark.at <= lost.answered);
    let leaders = elections[earlier.saturating_sub(1)..].iter().take(REBUILT_MAX);
    let commits = leaders.filter_map(|mark| run.event_index.first_commit_by(mark.node, mark.at, end));
    let at = commits.map(|at| at.max(lost.answered)).chain([end]).find(|at| {
        let nodes = running_at(recording, run, *at);
        is_write_lost(&Vec::from_iter(&nodes), lost.key, &lost.write)
    })?;
    let goal = Goal::Lost(lost);
    (at <= end).then_some(Outcome { at, goal })
}

/// Returns the nodes that ran at an instant of a run.
pub(super) fn running_at(recording: &Recording, run: &Run, at: Instant) -> Vec<Node> {
    let cluster = recording.run_at(run, at).checked_run.tape.cluster_at(at);
    cluster.nodes.into_iter().filter_map(|(_, node)| node).collect()
}
