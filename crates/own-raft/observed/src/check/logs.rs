//! Checks the entries of logs, commits and applied commands.

use std::collections::{BTreeMap, HashMap};

use super::Step;
use super::findings::Findings;
use crate::event::{Append, Entry, Kind, Node, Text};
use crate::state::{NodeState, Sighting};
use crate::verdict::Guarantee;

#[derive(Default)]
pub(super) struct Logs {
    /// What is known of each entry, by its index and term.
    entries: HashMap<(u64, u64), Origin>,
    /// The entry that was first committed or applied at each index.
    decided: HashMap<u64, Decision>,
    /// The first state of a machine after each index, with its node and the position of its event.
    states: HashMap<u64, (Text, Node, usize)>,
    /// The highest index that was decided in each term, unless an earlier line had a higher one.
    highest: BTreeMap<u64, u64>,
    /// The index up to which each node's committed entries are checked.
    checked: HashMap<Node, u64>,
    /// Leaders that have dropped an entry in a line without a term. Their next term tells whether they still led.
    suspects: HashMap<Node, Dropped>,
}

/// The term before an entry, and its command, each with the position of the event that showed it.
#[derive(Default)]
struct Origin {
    previous_term: Option<(u64, usize)>,
    command: Option<(Text, usize)>,
}

struct Decision {
    entry: Entry,
    /// The term of the node at that time. The entry was committed in this term or earlier.
    in_term: Option<u64>,
    position: usize,
}

struct Dropped {
    index: u64,
    term: Option<u64>,
    positions: [usize; 2],
}

impl Logs {
    pub(super) fn check(&mut self, step: &Step<'_>, dropped: &BTreeMap<u64, Sighting>, findings: &mut Findings<'_>) {
        self.check_append_only(step, dropped, findings);
        if let Some((first, _)) = dropped.first_key_value() {
            let checked = self.checked.entry(step.node).or_default();
            *checked = first.saturating_sub(1).min(*checked);
        }
        match &step.event.kind {
            Kind::Append(append) => self.check_append(step, append, findings),
            Kind::Commit(index) => self.check_commit(step, *index, findings),
            Kind::Apply(index, entry) => self.decide(step, *index, entry, findings),
            Kind::State(index, state) => self.check_state(step, *index, state, findings),
            Kind::Wipe => drop(self.checked.remove(&step.node)),
            _ => {}
        }
        if step.lives[step.node.index()].elected == Some(step.position) {
            let earlier = self.highest.range(..step.state().term.unwrap_or(0)).next_back();
            if let Some((_, index)) = earlier {
                self.check_complete(step, step.node, *index, findings);
            }
        }
    }

    fn check_state(&mut self, step: &Step<'_>, index: u64, state: &Text, findings: &mut Findings<'_>) {
        findings.add_check(Guarantee::StateMachineSafety);
        let this = || (state.clone(), step.node, step.position);
        let (first, other, before) = self.states.entry(index).or_insert_with(this);
        if first != state {
            let (name, other) = (findings.run.name(step.node), findings.run.name(*other));
            let emptied = findings.loss_in(None);
            findings.accuse(Guarantee::StateMachineSafety, emptied, &[step.position, *before], || {
                format!("After entry {index}, the state of {name} differs from that of {other}.")
            });
        }
    }

    fn check_append_only(&mut self, step: &Step<'_>, dropped: &BTreeMap<u64, Sighting>, findings: &mut Findings<'_>) {
        let (state, life) = (step.state(), &step.lives[step.node.index()]);
        if state.leads() {
            if let Kind::Append(_) = step.event.kind {
                findings.add_check(Guarantee::LeaderAppendOnly);
            }
            // An entry from before may have been dropped without a line, or lost in a crash.
            let since = if findings.run.evidence.has_whole_logs { life.started } else { life.elected };
            // If an append only corrects such an entry, the later ones may still be there.
            let is_partial = matches!(&step.event.kind, Kind::Append(it) if !it.is_end) && step.event.is_inferred;
            let mut proven = dropped.iter().take(if is_partial { 1 } else { usize::MAX });
            if let Some((index, (_, seen))) = proven.find(|(_, (_, seen))| Some(*seen) > since) {
                self.suspects.entry(step.node).or_insert(Dropped {
                    index: *index,
                    term: state.term,
                    positions: [step.position, *seen],
                });
            }
        }
        let is_clear = step.event.term.is_some() || !state.leads() || findings.run.evidence.has_whole_logs;
        if is_clear
            && let Some(Dropped { index, term, positions }) = self.suspects.remove(&step.node)
            && state.leads()
            && let Some(term) = term.filter(|term| state.term == Some(*term))
        {
            let leader = findings.run.name(step.node);
            findings.accuse(Guarantee::LeaderAppendOnly, None, &positions, || {
                format!("{leader} drops or replaces its own entry {index}, while it leads term {term}.")
            });
        }
    }

    fn check_append(&mut self, step: &Step<'_>, append: &Append, findings: &mut Findings<'_>) {
        let run = findings.run;
        let before = append.index.checked_sub(1).filter(|_| run.evidence.has_whole_logs);
        let mut previous_term = append.previous_term.or_else(|| step.state().term_at(before?));
        for (index, entry) in (append.index..u64::MAX).zip(&append.entries) {
            let previous = std::mem::replace(&mut previous_term, entry.term);
            let Some(term) = entry.term else { continue };
            findings.add_check(Guarantee::LogMatching);
            let (origin, name) = (self.entries.entry((index, term)).or_default(), run.name(step.node));
            let emptied = findings.loss_in(Some(term));
            if let Some(previous) = previous {
                let (first, seen) = *origin.previous_term.get_or_insert((previous, step.position));
                if first != previous {
                    findings.accuse(Guarantee::LogMatching, emptied, &[step.position, seen], || {
                        let other = run.events[seen].node.map_or("", |node| run.name(node));
                        format!("Entry {index} of term {term} follows an entry of term {previous} on {name}, but one of term {first} on {other}.")
                    });
                }
            }
            if let Some(command) = &entry.command {
                let (first, seen) = origin.command.get_or_insert_with(|| (command.clone(), step.position));
                if first != command {
                    findings.accuse(Guarantee::LogMatching, emptied, &[step.position, *seen], || {
                        let other = run.events[*seen].node.map_or("", |node| run.name(node));
                        format!("Entry {index} of term {term} has the command “{command}” on {name}, but “{first}” on {other}.")
                    });
                }
            }
            if step.state().leads() {
                self.check_complete(step, step.node, index, findings);
            }
        }
    }

    fn check_commit(&mut self, step: &Step<'_>, commit: u64, findings: &mut Findings<'_>) {
        let checked = self.checked.entry(step.node).or_default();
        let from = std::mem::replace(checked, commit.max(*checked));
        if from >= commit {
            return;
        }
        let mut last = None;
        for (index, (entry, seen)) in step.state().log.range(from + 1..=commit) {
            if is_current(step, step.node, *seen, findings) {
                self.decide(step, *index, entry, findings);
                last = Some(*index);
            }
        }
        // An old leader can commit after a new one was elected.
        for (index, node) in
            last.into_iter().flat_map(|index| (0..step.nodes.len() as u32).map(move |node| (index, node)))
        {
            self.check_complete(step, Node(node), index, findings);
        }
    }

    fn decide(&mut self, step: &Step<'_>, index: u64, entry: &Entry, findings: &mut Findings<'_>) {
        if *entry == Entry::default() {
            return;
        }
        findings.add_check(Guarantee::StateMachineSafety);
        let in_term = step.state().term;
        let first = self.decided.entry(index).or_insert_with(|| Decision {
            entry: entry.clone(),
            in_term,
            position: step.position,
        });
        if let Some(term) = first.in_term.filter(|_| first.position == step.position)
            && self.highest.range(..=term).next_back().is_none_or(|(_, highest)| *highest < index)
        {
            self.highest.insert(term, index);
        }
        if first.entry.differs_from(entry) {
            let (run, emptied) = (findings.run, findings.loss_in(first.entry.term.min(entry.term)));
            let (name, other) = (run.name(step.node), run.events[first.position].node.map_or("", |it| run.name(it)));
            findings.accuse(Guarantee::StateMachineSafety, emptied, &[step.position, first.position], || {
                let (own, theirs) = (label(entry), label(&first.entry));
                format!("{name} takes “{own}” as entry {index}, but {other} has committed “{theirs}” there.")
            });
        }
    }

    /// Checks that a node has the committed entry at an index, if it leads a later term.
    fn check_complete(&self, step: &Step<'_>, leader: Node, index: u64, findings: &mut Findings<'_>) {
        let state: &NodeState = &step.nodes[leader.index()];
        let is_earlier = |decision: &&Decision| decision.in_term.is_some() && decision.in_term < state.term;
        let Some(decision) = self.decided.get(&index).filter(is_earlier).filter(|_| state.leads()) else {
            return;
        };
        let known = state.log.get(&index).filter(|(_, seen)| is_current(step, leader, *seen, findings));
        let last = state.last.filter(|_| findings.run.evidence.has_whole_logs);
        if known.is_none() && last.is_none() {
            return;
        }
        findings.add_check(Guarantee::LeaderCompleteness);
        if known.is_some_and(|(entry, _)| entry.differs_from(&decision.entry)) || last.is_some_and(|last| last < index)
        {
            let (name, term) = (findings.run.name(leader), state.term.unwrap_or_default());
            let (emptied, positions) = (findings.loss_in(decision.entry.term), [step.position, decision.position]);
            let found = findings.accuse(Guarantee::LeaderCompleteness, emptied, &positions, || {
                format!("{name} leads term {term} without entry {index}, which was committed in an earlier term.")
            });
            if let Some(finding) = found.and_then(|found| found.finding.as_mut()) {
                finding.node = Some(name.to_owned());
            }
        }
    }
}

/// Reports whether a node must still have an entry that the event at `seen` showed. If not each change has a line, only a leader must.
fn is_current(step: &Step<'_>, node: Node, seen: usize, findings: &Findings<'_>) -> bool {
    let is_of_reign = step.nodes[node.index()].leads() && Some(seen) > step.lives[node.index()].elected;
    findings.run.evidence.has_whole_logs || is_of_reign
}

fn label(entry: &Entry) -> String {
    let term = entry.term.map(|term| format!("T{term}"));
    let parts = [entry.command.as_deref(), term.as_deref()];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}
