//! Holds what nodes tell the tester of a lab against their messages. The tester believes the word, so a wrong one stops it.

use std::collections::{BTreeMap, BTreeSet};

use super::phase::{Exchange, Leader, Phase};
use super::{ATTEMPTS_MIN, Lead};
use crate::transcript::{Word, name};

/// A word that comes so long after a message is no older than that message.
const SETTLED_US: u64 = 20_000;

/// Returns the last result of `GetState` of each node: its time, its term, whether it leads, and the word itself.
fn last_states<'a>(phase: &Phase<'a>) -> BTreeMap<usize, (u64, u64, bool, &'a Word)> {
    let state = |(at_us, node, word): (u64, usize, &'a Word)| match *word {
        Word::State { term, leads } => Some((node, (at_us, term.max(0) as u64, leads, word))),
        _ => None,
    };
    phase.words().filter_map(state).collect()
}

/// Finds a node that says that it leads a term in which no majority has voted for it.
pub(super) fn leads_without_votes(phase: &Phase<'_>) -> Option<Lead> {
    // Without a vote that could be read, the fields may have other names.
    phase.so_far.iter().find(|it| it.vote_term().is_some() && it.answer().is_some())?;
    last_states(phase).into_iter().find_map(|(node, (at_us, term, leads, word))| {
        let votes = phase.so_far.iter().filter(|it| it.request.from == node && it.vote_term() == Some(term) && it.is_accepted());
        let count = BTreeSet::from_iter(votes.map(|it| it.request.to)).len() + 1;
        let text = format!("{} says that it leads term {term}, but has only {count} of {} votes in that term. Look at what GetState returns, and at how a node stops leading.", name(node), phase.nodes);
        (leads && !phase.is_majority(count)).then(|| Lead::at(node, at_us, text).with([word.to_string()]))
    })
}

/// Finds a node that says that it leads a term, although a message of a later term has reached it.
pub(super) fn leads_old_term(phase: &Phase<'_>) -> Option<Lead> {
    last_states(phase).into_iter().find_map(|(node, (at_us, term, leads, word))| {
        let heard = |it: &Exchange<'_>| match it.request.to == node {
            true => it.vote_term().or(it.append().map(|it| it.term)).zip(it.reply.and(it.arrived_us)),
            false => it.answer().map(|(term, _)| term).zip(it.returned_us).filter(|_| it.request.from == node),
        };
        let is_news = |(later, heard_us): &(u64, u64)| leads && *later > term && heard_us + SETTLED_US < at_us;
        let (told, (later, _)) = phase.so_far.iter().find_map(|it| Some((it, heard(it).filter(is_news)?)))?;
        let text = format!("{} still says that it leads term {term}, although it has heard of term {later}. Any message with a higher term makes a node a follower.", name(node));
        Some(Lead::at(node, at_us, text).with([told.quote(), word.to_string()]))
    })
}

/// Finds a word that denies what the appends of the leader show.
pub(super) fn contradicts(phase: &Phase<'_>, leader: Leader) -> Option<Lead> {
    let (last, term) = (phase.appends(leader).next_back()?, leader.term);
    let is_in_office =
        |at_us: u64| (leader.since_us + SETTLED_US..last.at_us.saturating_sub(SETTLED_US)).contains(&at_us);
    let own = || phase.words().filter(|(at_us, node, _)| *node == leader.node && is_in_office(*at_us));
    for method in ["GetState", "Start"] {
        let results = Vec::from_iter(own().filter_map(|(at_us, _, word)| match (method, word) {
            ("GetState", Word::State { leads, .. }) | ("Start", Word::Start { leads, .. }) => {
                Some((at_us, *leads, word))
            }
            _ => None,
        }));
        if let Some((at_us, _, word)) =
            results.last().filter(|_| results.len() >= ATTEMPTS_MIN && results.iter().all(|(_, leads, _)| !leads))
        {
            let text = format!(
                "The tester finds no leader: {} sends appends in term {term}, but its {method} says that it does not lead.",
                name(leader.node)
            );
            return Some(Lead::at(leader.node, *at_us, text).with([word.to_string(), last.quote()]));
        }
    }
    last_states(phase).into_iter().find_map(|(node, (at_us, said, _, word))| {
        let mut answered = phase.appends(leader).filter(|it| it.request.to == node && it.reply.is_some());
        let heard = answered.rfind(|it| it.arrived_us.is_some_and(|arrived_us| arrived_us + SETTLED_US < at_us))?;
        let text = format!("{} stays in term {said}, although an append of term {term} has reached it. Any message with a higher term makes a node a follower.", name(node));
        (said < term).then(|| Lead::at(node, at_us, text).with([heard.quote(), word.to_string()]))
    })
}
