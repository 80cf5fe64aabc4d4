//! Chooses what the link to a passage contains.

use std::collections::BTreeSet;

use raft_core::Instant;
use story::journal::just_before;
use story::requests::{Link, Passage};
use story::what_if::Change;
use story::{Claim, Sentence};
use trace::ClientEvent;

use super::exports::LOST_ITS_ROOT;
use super::saved_runs::{end_branches, saved_tree, with_ancestors, with_senders};
use crate::recording::Recording;
use crate::run::{Linked, Run};
use crate::run_file::{SavedRun, episode_link};

/// Returns the link to a passage, with the branch of a what-if if there is one. It is `None` if it would be too long.
pub fn link_to_passage(
    recording: &Recording,
    passage: &Passage,
    what_if: Option<(Change, &Run)>,
) -> Result<Option<Link>, String> {
    const GONE: &str = "This episode is older than the recorded part of the run.";
    let (shown, until) = end_of(recording, recording.runs.get(&passage.run).ok_or(GONE)?, passage);
    let mut runs =
        with_ancestors(recording, shown).filter(|_| !recording.has_lost_its_root(shown)).ok_or(LOST_ITS_ROOT)?;
    let (root, root_until) = (runs[0], recording.root_at(shown, until));
    let fork = what_if.map_or(until, |(_, branch)| branch.left());
    // A recovery begins its run, and comes before the first state of a node.
    let recovered = root.recovered_at().filter(|at| passage.from <= *at && root.first() <= *at);
    let first = recovered.unwrap_or_else(|| root.first_state());
    if fork < first {
        return Err(GONE.to_owned());
    }
    let (from, root_from) = (passage.from.max(first), just_before(passage.from).min(root_until).min(fork).max(first));
    let mut ends: Vec<_> = runs[1..].iter().map(|run| run.left()).chain([until]).collect();
    runs.extend(what_if.map(|(_, branch)| branch));
    ends.extend(what_if.map(|(_, branch)| branch.end()));

    let inputs = [root_from, with_senders(root, root_until)];
    let mut saved = saved_tree(recording, &runs, (shown.id, until), inputs);
    saved.head.look = timeline::Look::default();
    saved.head.notes.retain(|(at, _)| (from..=until).contains(at));
    end_branches(&mut saved, &ends[1..]);
    for branch in &mut saved.head.branches {
        branch.notes.retain(|(at, _)| (from..=until).contains(at));
    }
    // A guess from the short part of a link could differ from the sender's.
    saved.journals.first = (!saved.is_scenario()).then(|| {
        recording
            .journal(root, Some(root_from), root_until)
            .between(recovered.map_or(root_from, just_before), root_until)
    });
    let describe = |(run, until): (&&Run, _)| Linked {
        from,
        until,
        change: what_if.filter(|(_, branch)| branch.id == run.id).map(|(change, _)| change),
        recall: passage.recall.clone(),
        ..Linked::default()
    };
    let mut linked: Vec<Linked> = runs.iter().zip(ends).map(describe).collect();
    add_earlier_calls(&mut linked[0], root, root_from, &mut saved);
    let key = if what_if.is_some() { "what-if" } else { "episode" };
    Ok(episode_link::write(saved, linked).map(|text| Link { fragment: format!("{key}={text}"), from }))
}

/// Returns the run in which a passage ends, and its last instant. One that has nothing to tell after a rollback ends before that.
fn end_of<'a>(recording: &'a Recording, run: &'a Run, passage: &Passage) -> (&'a Run, Instant) {
    let mut end = (recording.run_at(run, passage.until), passage.until);
    for earlier in recording.lineage(run, passage.until).skip(1) {
        let (_, left) = earlier;
        let is_earlier = |told: &Sentence| told.at <= left && told.claim != Claim::Recovered;
        if end.0.branch.is_some() || passage.from > left || !passage.sentences.iter().all(is_earlier) {
            break;
        }
        end = earlier;
    }
    end
}

/// Adds the calls that are open at the first instant of a link, and takes over their results.
fn add_earlier_calls(linked: &mut Linked, root: &Run, first: Instant, saved: &mut SavedRun) {
    if !saved.is_scenario() {
        linked.open_calls = root.in_progress(first).calls;
    }
    let known = root.linked.iter().flat_map(|own| &own.results);
    linked.results = known.filter(|(at, ..)| first < *at && *at <= linked.until).cloned().collect();
    let mut begun = BTreeSet::new();
    let earlier = saved.client_events.extract_if(.., |(_, client, event)| {
        begun.extend(matches!(event, ClientEvent::Invoked(_)).then_some(*client));
        !begun.contains(client)
    });
    linked.results.extend(earlier.filter(|(.., event)| !matches!(event, ClientEvent::Sent(..))));
}
