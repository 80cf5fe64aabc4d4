//! Puts the wrong steps and the harm of a run into its story, and finds the confirmed items that a queue lacks.

use ftqueue::{Answer, Operation, QueueId, Write};
use node::protocol::QueueSummary;
use page_protocol::Finding;
use raft_core::{Instant, Term};
use trace::ClientEvent;

use crate::episodes::{Claim, Episode, Recall, Sentence};
use crate::journal::{Journal, Record};

/// Gives each finding its sentence, in the episode that has led to it. The findings are in the order of their instants.
///
/// An episode tells a wrong step once, however often its node repeats it. Reports whether any sentence is new.
pub fn tell(episodes: &mut Vec<Episode>, findings: Vec<(Instant, Finding)>) -> bool {
    let mut has_told = false;
    for (mut at, finding) in findings {
        let is_harm = matches!(finding, Finding::Harm(_));
        let episode = episode_at(episodes, at, if is_harm { "harm" } else { "wrong step" });
        if episode.sentences.iter().any(|told| repeats(&finding, &told.claim)) {
            continue;
        }
        has_told = true;
        // The story can tell an answer a little late, and must not call it wrong before that.
        if matches!(finding, Finding::Harm(harm) if !harm.is_conflict() && harm.leader().is_none()) {
            let is_answer = |told: &&Sentence| matches!(told.claim, Claim::Done { .. } | Claim::Answered { .. });
            let mut answers = episode.sentences.iter().filter(is_answer).map(|told| told.at);
            at = answers.find(|told| *told >= at).unwrap_or(at);
        }
        let place = episode.sentences.partition_point(|told| told.at <= at);
        insert(episode, place, at, Claim::Found(finding));
    }
    has_told
}

/// Returns the episode that has led to an instant. If there is none, adds one with this title.
pub(crate) fn episode_at<'a>(episodes: &'a mut Vec<Episode>, at: Instant, title: &str) -> &'a mut Episode {
    // The episode of a violation closes the story.
    let is_closing = |it: &Episode| matches!(it.sentences.first().map(|it| &it.claim), Some(Claim::Violated { .. }));
    let position = episodes.iter().rposition(|it| it.began <= at && !is_closing(it));
    if position.is_none() {
        episodes.iter_mut().for_each(|episode| episode.number += 1);
        episodes.insert(0, first_episode(at, title));
    }
    &mut episodes[position.unwrap_or(0)]
}

/// Adds a sentence to a finished episode, after so many others.
pub(crate) fn insert(episode: &mut Episode, place: usize, at: Instant, claim: Claim) {
    let term = (episode.sentences.get(place.saturating_sub(1))).map_or(Term(0), |told| told.term);
    episode.sentences.insert(place, Sentence { at, term, claim });
    episode.told_by_itself = episode.told_by_itself.map(|count| count + usize::from(place < count));
    episode.ended = episode.ended.map(|ended| ended.max(at));
}

fn repeats(finding: &Finding, claim: &Claim) -> bool {
    match (finding, claim) {
        (Finding::WrongStep { check, .. }, Claim::Found(Finding::WrongStep { check: told, .. })) => check == told,
        (_, Claim::Found(told)) => finding == told,
        _ => false,
    }
}

/// Tells the findings up to an instant that have no sentence yet, and belong to one of the episodes. Reports whether there are any.
pub(crate) fn tell_new(episodes: &mut Vec<Episode>, findings: &[(Instant, Finding)], until: Option<Instant>) -> bool {
    let is_within =
        |(at, _): &&(Instant, Finding)| episodes.first().is_some_and(|first| first.began <= *at) && Some(*at) <= until;
    let within = Vec::from_iter(findings.iter().filter(is_within).cloned());
    tell(episodes, within)
}

fn first_episode(at: Instant, title: &str) -> Episode {
    Episode {
        number: 1,
        title: title.to_owned(),
        heading: String::new(),
        author: None,
        routine: None,
        recall: Recall::default(),
        began: at,
        ended: Some(at),
        sentences: Vec::new(),
        told_by_itself: None,
        costs: Vec::new(),
    }
}

/// Returns the items that were confirmed by an instant and that no pop can have taken, but that this copy of their queue lacks.
/// Without a copy, it returns those of all queues.
pub fn missing_items(journal: &Journal, at: Instant, queue: Option<&QueueSummary>) -> Vec<i64> {
    let is_own = |qid: QueueId| queue.is_none_or(|queue| queue.qid == qid);
    let (mut open, mut items) = (Vec::<(u16, &Write)>::new(), Vec::new());
    let mut taken = queue.map_or_default(|queue| queue.items.clone());
    for (_, record) in journal.until(at) {
        match record {
            Record::Begun(_, client, Operation::Write(write)) if write.qid().is_some_and(is_own) => {
                open.push((*client, write));
            }
            Record::Client(client, ClientEvent::Returned(result)) => {
                let Some(position) = open.iter().rposition(|(own, _)| own == client) else {
                    continue;
                };
                match (open.remove(position).1.pushes(), result) {
                    (Some((_, pushed)), Ok(_)) => items.extend(pushed),
                    (None, Ok(Answer::Item(item))) => taken.push(*item),
                    _ => {}
                }
            }
            _ => {}
        }
    }
    let is_popping = open.iter().any(|(_, write)| matches!(write, Write::Pop { .. }));
    let is_known = !is_popping && queue.is_none_or(|queue| queue.items.len() as u64 == queue.size);
    items.retain(|item| {
        let position = taken.iter().position(|other| other == item);
        position.map(|position| taken.remove(position)).is_none() && is_known
    });
    items
}
