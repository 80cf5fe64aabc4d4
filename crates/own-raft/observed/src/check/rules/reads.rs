//! Finds a read of a value that was never committed.
//!
//! No message tells what a follower applies. The history of the clients allows such a read too, because the write has had no answer.

use std::collections::{HashMap, HashSet};

use super::History;
use super::commits::BOUND;
use crate::event::{Entry, Kind, MessageKind};
use crate::history::{Operation, Outcome};
use crate::verdict::{Finding, WrongStep};

pub(super) fn check(history: &History<'_>) -> Option<WrongStep> {
    let run = history.run;
    if run.calls.is_empty() || run.evidence.lacks_calls || history.events.len() < run.events.len() {
        return None;
    }
    let (words, mut unanswered, mut is_legible) = (replicated_words(history)?, HashMap::new(), false);
    for call in &run.calls {
        let Operation::Write(Some(value)) = &call.operation else {
            continue;
        };
        match (call.outcome, words.contains(&**value)) {
            // The commands of this program do not show their values.
            (Outcome::Ok, false) => return None,
            (Outcome::Ok, true) => is_legible = true,
            (_, false) => drop(unanswered.insert((&call.key, value), call.began.line)),
            _ => {}
        }
    }
    run.calls.iter().filter(|call| is_legible && call.outcome == Outcome::Ok).find_map(|call| {
        let Operation::Read(Some(value)) = &call.operation else { return None };
        let (write, ended, name) = (unanswered.get(&(&call.key, value))?, call.ended?, call.server.as_deref()?);
        Some(WrongStep {
            rule: BOUND.to_owned(),
            text: format!("A read at {name} returns {value}, but the write of this value has never reached a majority. A node has applied an entry that was not committed."),
            finding: Finding { at_us: ended.at_us, node: Some(name.to_owned()), lines: vec![ended.line, *write] },
        })
    })
}

/// Returns the words in the commands of all entries that a majority has received, unless one of these entries is unknown.
fn replicated_words<'a>(history: &History<'a>) -> Option<HashSet<&'a str>> {
    // By the index and the term of each entry. The nodes have a bit each.
    let mut entries: HashMap<(u64, u64), &Entry> = HashMap::new();
    let mut holders: HashMap<(u64, u64), u128> = HashMap::new();
    for (_, node, event) in history.steps() {
        if let Kind::Append(append) = &event.kind {
            let shown = (append.index..u64::MAX).zip(&append.entries);
            entries.extend(shown.filter_map(|(index, entry)| Some(((index, entry.term?), entry))));
        } else if let Some(arrival) = history.arrival(event)
            && let MessageKind::Append | MessageKind::Snapshot = arrival.message.kind
        {
            let first = arrival.message.previous?.index.saturating_add(1);
            for (index, term) in (first..u64::MAX).zip(&arrival.message.entry_terms) {
                *holders.entry((index, *term)).or_default() |= 1 << node.0 | 1 << arrival.from.0;
            }
        }
    }
    let mut words = HashSet::new();
    for (place, _) in holders.iter().filter(|(_, nodes)| 2 * nodes.count_ones() as usize > history.voters) {
        words.extend(entries.get(place)?.command.iter().flat_map(|command| command.split(' ')));
    }
    Some(words)
}
