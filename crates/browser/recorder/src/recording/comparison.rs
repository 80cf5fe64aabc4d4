//! Compares the shown run with another one: how they differ at the shown instant, and what the difference led to.

use std::collections::BTreeSet;

use page_protocol::{Comparison, RunId, ShownNode};
use raft_core::{Instant, NodeId, Role};
use timeline::EventIndex;

use super::Recording;
use super::shown_nodes;
use crate::run::Run;

impl Recording {
    /// Starts to compare the shown run with another one, or stops. If both are equal at the shown instant, shows the first instant at which
    /// they differ.
    pub(crate) fn compare(&mut self, run: Option<RunId>) {
        self.view.compared = run.filter(|run| self.runs.contains_key(run));
        self.view.is_stale = true;
        if let Some(first) = self.first_difference() {
            self.look(Some(first));
        }
    }

    /// Returns the first instant at which the two runs differ, if the shown instant is before it.
    fn first_difference(&self) -> Option<Instant> {
        let (run, at) = self.shown();
        let other = self.runs.get(&self.view.compared?)?;
        let fork = fork(run, other)?;
        let end = run.end().min(self.end_of(other));
        let differ = |at: Instant| self.hash_at(run, at) != self.hash_at(other, at);
        if differ(at) || !differ(end) {
            return None;
        }
        // Runs that differ hardly ever become equal again, so a binary search finds the first difference.
        let (mut equal_at, mut differ_at) = (fork.0, end.0);
        while differ_at - equal_at > 1 {
            let middle = equal_at + (differ_at - equal_at) / 2;
            if differ(Instant(middle)) {
                differ_at = middle;
            } else {
                equal_at = middle;
            }
        }
        Some(Instant(differ_at))
    }

    /// Returns how the nodes at the shown instant differ from those of the compared run, if there is one.
    pub(super) fn comparison(&self, at: Instant, nodes: &[ShownNode]) -> Option<Comparison> {
        let other = self.runs.get(&self.view.compared?)?;
        // A dropped instant cannot be compared.
        let knows = Some(self.run_at(other, at)).filter(|run| run.first() <= at)?;
        let moment = knows.checked_run.tape.cluster_at(at.min(knows.end()));
        let others = shown_nodes::nodes(&moment, &[], |node| self.disk_at(other, node, moment.at), None);
        let members: BTreeSet<NodeId> = nodes.iter().chain(&others).map(|node| node.id).collect();
        let rows = members.into_iter().flat_map(|id| {
            let [here, there] = [nodes, &others].map(|nodes| nodes.iter().find(|node| node.id == id));
            let differ = shown_nodes::differences(here, there).into_iter();
            differ.map(move |(what, here_is, there_is)| (id, what, here_is, there_is))
        });
        Some(Comparison {
            run: other.id,
            name: other.name.clone(),
            at,
            rows: rows.collect(),
            outcome: guarantees(self.run_shown(), other).or_else(|| self.outcome(other)),
        })
    }

    /// Describes in one sentence what the difference between the shown run and another one led to, up to the end of the shorter run.
    fn outcome(&self, other: &Run) -> Option<String> {
        let run = self.run_shown();
        let from = fork(run, other)?;
        let until = self.end_of(run).min(self.end_of(other));
        let acts = run.branch.iter().flat_map(|branch| &branch.acts);
        let mut acts = acts.map(|(_, act)| act.to_string());
        let mut outcome = describe_outcome(&run.event_index, &other.event_index, from, until);
        if other.event_index.was_asked_between(from, until) != run.event_index.was_asked_between(from, until) {
            outcome.push_str(". Client calls made after this moment are not repeated in a branch");
        }
        match (acts.next(), acts.next()) {
            (Some(only), None) => Some(format!("{only}: {outcome}")),
            _ => Some(outcome),
        }
    }
}

/// Returns the last instant that two runs have in common: one continues from the other, or both from a third.
fn fork(one: &Run, other: &Run) -> Option<Instant> {
    match (one.branched_from, other.branched_from) {
        (Some((parent, at)), _) if parent == other.id => Some(at),
        (_, Some((parent, at))) if parent == one.id => Some(at),
        (Some((parent, at)), Some((same, earlier))) if parent == same => Some(at.min(earlier)),
        _ => None,
    }
}

/// Compares how long the runs were without a leader, and their leaders at the end.
fn describe_outcome(here: &EventIndex, there: &EventIndex, from: Instant, until: Instant) -> String {
    let mut differences = Vec::new();
    let [here_ms, there_ms] = [here, there].map(|event_index| leaderless_us(event_index, from, until) / 1_000);
    if here_ms != there_ms {
        let (longer, by) =
            if here_ms > there_ms { ("longer", here_ms - there_ms) } else { ("shorter", there_ms - here_ms) };
        differences.push(format!("{by} ms {longer} without a leader"));
    }
    match [here, there].map(|event_index| event_index.leader(until)) {
        [Some((term, _)), Some((other, _))] if term != other => {
            differences.push(format!("{term} instead of {}", other.0));
        }
        [Some(_), None] => differences.push("a leader at the end instead of none".to_owned()),
        [None, Some(_)] => differences.push("no leader at the end".to_owned()),
        _ => {}
    }
    let voters = |event_index: &EventIndex| {
        let voters = event_index.voters(event_index.leader(until)?.1, until).iter();
        Some(voters.map(|id| id.0.to_string()).collect::<Vec<_>>().join(" "))
    };
    if let Some((voters, others)) = voters(here).zip(voters(there)).filter(|(voters, others)| voters != others) {
        differences.push(format!("voters {voters} instead of {others}"));
    }
    if differences.is_empty() {
        return "the same leader at the end, and no difference in the time without a leader".to_owned();
    }
    differences.join(", ")
}

/// Returns how long there was no leader between two instants, in microseconds.
fn leaderless_us(event_index: &EventIndex, from: Instant, until: Instant) -> u64 {
    let led = event_index.members().iter().flat_map(|node| event_index.spans(*node, from, until));
    let led = led.filter(|span| span.role == Role::Leader);
    let mut led: Vec<(Instant, Instant)> =
        led.map(|span| (span.from.max(from), span.until.unwrap_or(until).min(until))).collect();
    led.sort_unstable();
    let (mut free_us, mut reached) = (0, from);
    for (begins, ends) in led {
        free_us += begins.since(reached).0;
        reached = reached.max(ends);
    }
    free_us + until.since(reached).0
}

/// Compares the guarantees of two runs, if one of them is ablated or altered and both were checked.
fn guarantees(here: &Run, there: &Run) -> Option<String> {
    let is_judged = |run: &Run| run.unjudged_since().is_none();
    if here.marks().is_empty() && there.marks().is_empty() || !is_judged(here) || !is_judged(there) {
        return None;
    }
    let violated = |run: &Run| run.first_violation().map(|first| first.guarantee.name());
    Some(match (violated(here), violated(there)) {
        (None, None) => "both runs keep all guarantees".to_owned(),
        (Some(upper), None) => format!("the upper run violates {upper}; the lower run keeps all guarantees"),
        (None, Some(lower)) => format!("the upper run keeps all guarantees; the lower run violates {lower}"),
        (Some(upper), Some(lower)) => {
            format!("the upper run violates {upper}; the lower run violates {lower}")
        }
    })
}
