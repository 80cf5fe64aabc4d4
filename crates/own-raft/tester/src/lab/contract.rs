//! Holds a node against what it owes the tester: through `Start`, `applyCh`, `Snapshot` and its persister.

use std::collections::{BTreeSet, HashMap};

use super::recording::Recording;
use super::stacks::{Frame, Sources};
use crate::fields::Rpc;
use crate::stall::{Lead, duration};
use crate::transcript::{Applied, Item, Word, name, node_named};

const IN_ORDER: &str = "A node applies each entry once, in the order of its log.";
const OWN_INDEX: &str = "A leader appends each command to its log, so each gets an index of its own.";
const SNAPSHOT_STAYS: &str = "A snapshot replaces entries, so it must stay on the disk like them.";
/// So many snapshots must have made the saved state smaller at least once.
const SNAPSHOTS_MIN: usize = 3;
/// A node that has restarted hears of a commit within this time.
const RECENT_US: u64 = 2_000_000;
/// The least size of a saved entry.
const ENTRY_BYTES_MIN: u64 = 5;

/// What the calls between the tester and the nodes show.
#[derive(Default)]
pub(super) struct Breaches {
    /// The first step that no correct Raft takes, with its rule.
    pub(super) wrong_step: Option<(Lead, &'static str)>,
    /// What the tester does not accept. Each explains a red test.
    pub(super) causes: Vec<Lead>,
    /// What can also be harmless.
    pub(super) oddities: Vec<Lead>,
    /// A restart that may explain a panic at the end.
    pub(super) restart: Option<Lead>,
}

#[derive(Clone, Default)]
struct Node<'a> {
    /// Since its start: the last message on its channel, and the last command there.
    applied: Option<&'a Applied>,
    command: Option<&'a Applied>,
    has_crashed: bool,
    /// The time of its start after its latest crash.
    restarted_us: Option<u64>,
    /// The indexes of the snapshots that it has taken or got.
    snapshots: BTreeSet<u64>,
    taken: usize,
    /// The sizes of its latest save.
    state_bytes: u64,
    snapshot_bytes: u64,
    has_saved: bool,
    has_shrunk: bool,
    /// The save that has replaced its snapshot with nothing.
    emptied: Option<(u64, &'a Word)>,
}

/// Goes through a recording once.
pub(super) fn check(recording: &Recording, sources: &Sources) -> Breaches {
    let (mut nodes, mut found) = (vec![Node::default(); recording.lives.len()], Breaches::default());
    // The command at each node, term and index; and the indexes that `Start` has returned for each command.
    let (mut places, mut indexes) = (HashMap::<(usize, i64, i64), _>::new(), HashMap::<_, Vec<(i64, &Word)>>::new());
    let mut first_applied = HashMap::new();
    let mut accuse = |lead, rule| found.wrong_step = found.wrong_step.take().or(Some((lead, rule)));
    let mut causes = Vec::new();
    for (at_us, item) in &recording.transcript {
        match item {
            Item::Crashed(node) => {
                let it = &mut nodes[*node];
                // A node that has forgotten its term uses it again, which is another mistake.
                places.retain(|(own, ..), _| own != node);
                if it.applied.is_some() && !it.has_saved && causes.is_empty() {
                    let text = format!(
                        "{} crashes, and has never saved its state. It must save its term, its vote and its log before it answers.",
                        name(*node)
                    );
                    causes.push(Lead::at(*node, *at_us, text));
                }
                (it.applied, it.command, it.has_crashed, it.restarted_us) = (None, None, true, None);
                if let Some((saved_us, word @ Word::Saved { place, .. })) = it.emptied.take() {
                    let text = format!(
                        "{} saves its state without its snapshot, and then crashes. Each save needs the current snapshot, also after a restart.",
                        name(*node)
                    );
                    let code = Frame::at(place, "").map(|frame| sources.quote(&frame));
                    accuse(Lead::at(*node, saved_us, text).with([word.to_string()]).with(code), SNAPSHOT_STAYS);
                }
            }
            Item::Applied(next) => {
                let it = &mut nodes[next.node];
                it.out_of_order(next, *at_us).into_iter().for_each(|lead| accuse(lead, IN_ORDER));
                causes.extend(it.wrong_beginning(next, *at_us).filter(|_| causes.is_empty()));
                it.applied = Some(next);
                if let Some(command) = &next.command {
                    it.command = Some(next);
                    first_applied.entry((next.index, command)).or_insert((*at_us, &**next));
                } else {
                    it.snapshots.insert(next.index);
                }
            }
            Item::Said(node, word) => match &**word {
                Word::Start { command, index, term, leads: true } => {
                    indexes.entry(command).or_default().push((*index, word));
                    if *index < 1 && causes.is_empty() {
                        let text = format!(
                            "Start of {} says that it leads, but returns index {index}. The tester waits for the command at that index, and counts from 1.",
                            name(*node)
                        );
                        causes.push(Lead::at(*node, *at_us, text).with([word.to_string()]));
                    }
                    let (first, earlier) = *places.entry((*node, *term, *index)).or_insert((command, word));
                    if first != command {
                        let text =
                            format!("Start of {} returns index {index} for two commands in term {term}.", name(*node));
                        accuse(Lead::at(*node, *at_us, text).with([earlier.to_string(), word.to_string()]), OWN_INDEX);
                    }
                }
                word => nodes[*node].note(word, *at_us),
            },
            Item::Record(record) if record.kind == "start" => {
                if let Some(node) = record.node.as_str().and_then(|it| node_named(it, nodes.len())) {
                    nodes[node].restarted_us = nodes[node].has_crashed.then_some(*at_us);
                }
            }
            _ => {}
        }
    }
    // The last `Start` of a crashed node may be unrecorded, so one command at an unknown index proves nothing.
    let is_shifted = |applied: &Applied| {
        let returned = indexes.get(applied.command.as_ref()?)?;
        returned.iter().all(|(index, _)| *index as u64 != applied.index).then_some(returned[0].1)
    };
    let shifted = Vec::from_iter(first_applied.values().filter_map(|(at_us, it)| Some((*at_us, *it, is_shifted(it)?))));
    let has_restart = nodes.iter().any(|it| it.has_crashed);
    if let Some((at_us, applied, word)) =
        shifted.iter().min_by_key(|(at_us, it, _)| (*at_us, it.index)).filter(|_| shifted.len() > 1 || !has_restart)
    {
        let text = format!(
            "{} applies a command with index {}, but Start has returned another index for it. The tester waits at that one.",
            name(applied.node),
            applied.index
        );
        causes.push(Lead::at(applied.node, *at_us, text).with([word.to_string(), applied.original.clone()]));
    }
    let untrimmed = nodes.iter().enumerate().find_map(|(node, it)| it.untrimmed(node, recording.now_us));
    let oddities = [untrimmed, first_index(recording), wrong_term(recording), applied_late(recording)];
    // A panic in a handler has its node.
    let may_have_panicked = |node: usize| recording.panic.as_ref().is_none_or(|call| call.node == node);
    let restarts = (0..nodes.len()).filter(|node| may_have_panicked(*node));
    let restarts = restarts.filter_map(|node| nodes[node].recent_restart(node, recording.now_us));
    Breaches {
        causes,
        restart: restarts.max_by_key(|lead| lead.place.map(|(_, at_us)| at_us)),
        oddities: oddities.into_iter().flatten().collect(),
        ..found
    }
}

impl<'a> Node<'a> {
    fn note(&mut self, word: &'a Word, at_us: u64) {
        match *word {
            Word::Snapshot(index) => {
                self.taken += 1;
                self.snapshots.insert(index);
            }
            Word::Saved { state, snapshot, .. } => {
                // A vote changes the size by a byte or two.
                self.has_shrunk |= self.taken > 0 && state.saturating_add(ENTRY_BYTES_MIN) <= self.state_bytes;
                (self.state_bytes, self.has_saved) = (state, self.has_saved || state > 0);
                match snapshot {
                    Some(0) if self.snapshot_bytes > 0 => self.emptied = Some((at_us, word)),
                    Some(1..) => self.emptied = None,
                    _ => {}
                }
                self.snapshot_bytes = snapshot.unwrap_or(self.snapshot_bytes);
            }
            Word::State { .. } | Word::Start { .. } => {}
        }
    }

    fn out_of_order(&self, next: &Applied, at_us: u64) -> Option<Lead> {
        let before = self.applied.filter(|_| next.command.is_some())?;
        // Until 2021, the tester could refuse a snapshot, and then went on after the last command or an earlier snapshot.
        let follows = |index: u64| index.saturating_add(1) == next.index;
        let is_after_snapshot = before.command.is_none()
            && (self.command.is_none_or(|it| follows(it.index)) || self.snapshots.iter().any(|it| follows(*it)));
        let (node, index) = (name(next.node), next.index);
        let text = match before.index {
            last if follows(last) || is_after_snapshot => return None,
            last if before.command.is_none() => {
                format!("{node} applies index {index} right after a snapshot up to index {last}.")
            }
            last if last == index => format!("{node} applies index {index} twice."),
            last => format!("{node} applies index {index} right after index {last}."),
        };
        Some(Lead::at(next.node, at_us, text).with([before.original.clone(), next.original.clone()]))
    }

    /// Finds a message with which the tester cannot begin or go on.
    fn wrong_beginning(&self, next: &Applied, at_us: u64) -> Option<Lead> {
        let (node, index) = (name(next.node), next.index);
        let is_expected = match self.snapshots.last() {
            Some(_) => index.checked_sub(1).is_some_and(|before| self.snapshots.contains(&before)),
            None => index <= 1,
        };
        let text = match (&next.command, self.snapshots.last()) {
            (None, _) if next.is_empty => format!(
                "{node} applies a snapshot without any data. Look at where its sender keeps the snapshot, also after a restart."
            ),
            (None, _) => return None,
            _ if self.command.is_some()
                || is_expected
                || self.applied.is_none() && self.snapshot_bytes == 0 && index <= 1 =>
            {
                return None;
            }
            (_, Some(last)) => format!(
                "{node} has a snapshot up to index {last}, but goes on with index {index}. Look at how it sets lastApplied, also after a restart."
            ),
            (_, None) => format!(
                "{node} begins with index {index}, and the tester expects 1. An entry of the leader's own, such as a no-op, shifts the indexes."
            ),
        };
        Some(Lead::at(next.node, at_us, text).with([next.original.clone()]))
    }

    /// Finds a restart shortly before the end, after which the node has applied no command.
    fn recent_restart(&self, node: usize, end_us: u64) -> Option<Lead> {
        let at_us = self.restarted_us.filter(|at_us| end_us - at_us <= RECENT_US && self.command.is_none())?;
        let advice = match self.snapshots.last() {
            Some(last) => {
                format!("It has a snapshot up to index {last}, so commitIndex and lastApplied must begin there.")
            }
            None => "Look at what it saves, and at what it reads back.".to_owned(),
        };
        let text = format!(
            "{} has restarted {} before the panic, and has applied no command since. {advice}",
            name(node),
            duration(end_us - at_us)
        );
        Some(Lead::at(node, at_us, text))
    }

    fn untrimmed(&self, node: usize, end_us: u64) -> Option<Lead> {
        let text = format!(
            "The log is not trimmed: {} was given {} snapshots, but none has made its saved state smaller. That has {} bytes.",
            name(node),
            self.taken,
            self.state_bytes
        );
        let last = self.snapshots.last().filter(|_| self.taken >= SNAPSHOTS_MIN && !self.has_shrunk)?;
        Some(Lead::at(node, end_us, text).with([Word::Snapshot(*last).to_string()]))
    }
}

/// Finds a first command that does not get the index 1.
fn first_index(recording: &Recording) -> Option<Lead> {
    let (at_us, node, index, word) = recording.transcript.iter().find_map(|(at_us, item)| match item {
        Item::Said(node, word) if let Word::Start { index, leads: true, .. } = **word => {
            Some((*at_us, *node, index, word))
        }
        _ => None,
    })?;
    let text = format!(
        "Start of {} returns index {index} for the first command, and the tester expects 1. An entry of the leader's own, such as a no-op, shifts the indexes.",
        name(node)
    );
    (index != 1).then(|| Lead::at(node, at_us, text).with([word.to_string()]))
}

/// Finds a leader whose `Start` returns an earlier term than its latest append has.
fn wrong_term(recording: &Recording) -> Option<Lead> {
    let mut led = HashMap::new();
    recording.transcript.iter().find_map(|(at_us, item)| match item {
        Item::Sent(sent) if let Rpc::Append(append) = &sent.rpc => {
            led.insert(sent.from, append.term as i64);
            None
        }
        Item::Said(node, word) if let Word::Start { term, leads: true, .. } = **word => {
            let own = led.get(node).filter(|own| **own > term)?;
            let text = format!(
                "Start of {node} returns the term {term}, but that node leads term {own}. The tester compares that term with the one of GetState.",
                node = name(*node)
            );
            Some(Lead::at(*node, *at_us, text).with([word.to_string()]))
        }
        _ => None,
    })
}

fn applied_late(recording: &Recording) -> Option<Lead> {
    let (at_us, late) = recording.applied_late.as_ref()?;
    let text =
        format!("A killed instance of {} still sends on applyCh after the node has started again.", name(late.node));
    Some(Lead::at(late.node, *at_us, text).with([late.original.clone()]))
}
