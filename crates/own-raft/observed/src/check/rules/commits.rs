//! Checks how far leaders and followers commit.

use std::collections::HashMap;

use super::{History, is_from_leader, last_index};
use crate::event::{Kind, Node};
use crate::state::Cursor;
use crate::verdict::WrongStep;

const OWN_TERM: &str = "A leader commits by counting copies only an entry of its own term.";
pub(super) const BOUND: &str =
    "A node applies only committed entries, and a follower commits no further than the last new entry of an append.";

/// Finds a leader that commits an entry which a later leader can still replace, as in figure 8.
pub(super) fn check_counting(history: &History<'_>) -> Option<WrongStep> {
    // The highest index that each node may have: of any term, and of each term from that term's messages.
    let mut longest: HashMap<Node, u64> = HashMap::new();
    let mut copies: HashMap<u64, HashMap<Node, u64>> = HashMap::new();
    // The highest index that can have reached a majority in its own term.
    let mut safe = 0;
    let mut cursor = Cursor::at_reset(history.run, history.first);
    for (position, node, event) in history.steps() {
        let nodes = cursor.after(history.run, position + 1);
        let (sender, message) = match (&event.kind, history.arrival(event)) {
            (Kind::Send(message), _) => (node, &**message),
            (_, Some(arrival)) => (arrival.from, arrival.message),
            (Kind::Commit(index), _) if *index > safe => {
                let state = &nodes[node.index()];
                // No leader can replace an entry that all nodes have. Many logs begin with one that is never sent, in term 0.
                let holders = longest.values().filter(|last| *last >= index).count();
                if let (true, Some(term), Some((entry, seen))) = (state.leads(), state.term, state.log.get(index))
                    && entry.term.is_some_and(|old| (1..term).contains(&old))
                    && (history.voters / 2 + 1..history.voters).contains(&holders)
                {
                    let name = history.run.name(node);
                    let text = format!(
                        "{name} commits entry {index} of an earlier term, before an entry of its own term {term} has reached a majority. Figure 8 of the paper shows how such an entry is lost."
                    );
                    return Some(history.accuse(OWN_TERM, &[position, *seen], text));
                }
                continue;
            }
            _ => continue,
        };
        let Some(last) = last_index(message) else { continue };
        raise(&mut longest, node, last);
        let term = message.term.or(nodes[sender.index()].term).unwrap_or_default();
        if last > safe && message.entry_terms.last().is_none_or(|of| *of == term) {
            let copies = copies.entry(term).or_default();
            raise(copies, node, last);
            let mut ends: Vec<u64> = copies.values().copied().collect();
            ends.sort_unstable();
            safe = safe.max(ends.into_iter().nth_back(history.voters / 2).unwrap_or(0));
        }
    }
    None
}

fn raise(ends: &mut HashMap<Node, u64>, node: Node, last: u64) {
    let end = ends.entry(node).or_default();
    *end = last.max(*end);
}

/// Finds a follower that applies a wrong command from beyond the entries that its leader has sent it.
pub(super) fn check_bound(history: &History<'_>) -> Option<WrongStep> {
    let mut applied = HashMap::new();
    // The term of each follower's leader, the highest index that has come from it, and the position of that message.
    let mut heard: HashMap<Node, (Option<u64>, Option<u64>, usize)> = HashMap::new();
    for (position, node, event) in history.steps() {
        if let Some(arrival) = history.arrival(event).filter(|it| is_from_leader(it.message)) {
            let known = heard.entry(node).or_default();
            *known = (arrival.message.term.or(known.0), last_index(arrival.message), arrival.sent_at).max(*known);
        } else if matches!(&event.kind, Kind::Send(message) if is_from_leader(message)) {
            heard.remove(&node);
        } else if let Kind::Apply(index, entry) = &event.kind {
            let (first, other, before) = *applied.entry(*index).or_insert((entry, node, position));
            if first.differs_from(entry) {
                let (.., received) = heard.get(&node).filter(|(_, last, _)| *last < Some(*index))?;
                let (name, other) = (history.run.name(node), history.run.name(other));
                let text = format!(
                    "{name} applies its own entry {index}, which its leader has not sent to it. {other} has applied another command there."
                );
                return Some(history.accuse(BOUND, &[position, *received, before], text));
            }
        }
    }
    None
}
