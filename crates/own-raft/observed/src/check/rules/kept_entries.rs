//! Checks that a follower keeps the entries that it has accepted. Its next request for votes tells where its log ends.

use std::collections::HashMap;

use super::{Arrival, History, is_from_leader, last_index};
use crate::event::{Kind, MessageKind, Role};
use crate::verdict::WrongStep;

const CONFLICT: &str = "A follower deletes entries only if one of them conflicts with a new entry.";
const STORAGE: &str = "A node stores its log durably before it answers.";
const REQUEST: &str = "A follower keeps the entries that it accepts, and a candidate names the last entry of its log.";

#[derive(Clone, Default)]
struct Follower {
    /// The highest term of a leader that has reached it, and the latest term that it has led.
    heard: Option<u64>,
    led: Option<u64>,
    /// The highest index that it has accepted from that leader, and the position of this event.
    accepted: Option<(u64, usize)>,
    /// The position of its latest start.
    started: usize,
    /// The highest index that has come from that leader.
    offered: Option<u64>,
    /// The position of each append that has arrived after a longer one, by its last index. That of a heartbeat is unknown.
    short_appends: HashMap<Option<u64>, usize>,
    /// The term in which a snapshot may have replaced its whole log.
    replaced: Option<u64>,
    /// The position of its latest candidacy.
    stood: usize,
}

pub(super) fn check(history: &History<'_>) -> Option<WrongStep> {
    let mut nodes = vec![Follower::default(); history.run.nodes.len()];
    for (position, node, event) in history.steps() {
        let it = &mut nodes[node.index()];
        if let Some(Arrival { message, sent_at, .. }) = history.arrival(event).filter(|it| is_from_leader(it.message)) {
            if message.term > it.heard {
                (it.heard, it.accepted, it.offered) = (message.term, None, None);
                it.short_appends = HashMap::new();
            }
            if message.kind == MessageKind::Snapshot {
                it.replaced = it.heard;
            } else if message.term == it.heard && last_index(message) < it.offered {
                it.short_appends.insert(last_index(message), sent_at);
            } else if message.term == it.heard {
                it.offered = last_index(message);
            }
        }
        match &event.kind {
            Kind::Start { .. } => it.started = position,
            Kind::Role(Role::Leader) => it.led = event.term,
            Kind::Role(Role::Candidate) => it.stood = position,
            Kind::Append(append) if event.term == it.heard && event.term != it.led => {
                let last = append.index.saturating_add(append.entries.len() as u64).saturating_sub(1);
                it.accepted = it.accepted.max(Some((last, position)));
            }
            Kind::Vote(vote) => {
                let it = &nodes[vote.candidate.index()];
                // Some programs count entries from 0 in one message, and from 1 in another.
                if let (Some([_, end]), Some((last, accepted))) = (vote.logs, it.accepted)
                    && end.index.saturating_add(1) < last
                    && it.replaced < it.heard
                    && it.heard < Some(vote.term)
                    && history.run.events[it.stood].term == Some(vote.term)
                {
                    let (name, end) = (history.run.name(vote.candidate), end.index);
                    let text = format!(
                        "{name} has accepted the entries up to {last}, but then asks for votes with a log that ends at entry {end}."
                    );
                    let (rule, cause, between) = if it.started > accepted {
                        (STORAGE, it.started, " It has restarted in between.")
                    } else if let Some(short) = it.short_appends.get(&Some(end)).or(it.short_appends.get(&None)) {
                        (CONFLICT, *short, " An append with fewer entries has arrived after a longer one.")
                    } else {
                        (REQUEST, accepted, "")
                    };
                    return Some(history.accuse(rule, &[it.stood, cause, accepted], text + between));
                }
            }
            _ => {}
        }
    }
    None
}
