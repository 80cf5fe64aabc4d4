//! Checks Log Matching and Leader Append-Only over the whole log of every node. A chain of hashes for each log avoids
//! comparing again what did not change.

use std::collections::BTreeMap;

use ftqueue::Command;
use node::Replica;
use raft_core::{Entry, NodeId, Payload, Role, Term, View};

use super::{Checker, position};
use crate::check::model::fingerprint;
use crate::check::voters::{ConfigurationKey, key_of};
use crate::check::window::Window;
use crate::check::{Guarantee, Violation};
use crate::hash;

/// Number of events after which a whole log is compared with its chain, and not only the part that the node reported as
/// changed. A log with more entries than this is compared after as many events as it has entries.
const CHECKS_BETWEEN_FULL: usize = 1024;

/// Identifies an entry and everything before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Link {
    pub(super) term: Term,
    pub(super) chain: u64,
    /// The last configuration up to this entry.
    pub(super) configuration: ConfigurationKey,
}

impl Link {
    /// Returns the link of the entry that follows this one.
    #[inline]
    fn followed_by(&self, entry: &Entry<Command>) -> Link {
        Link {
            term: entry.term,
            chain: hash::of_words(&[self.chain, entry.term.0, payload_hash(&entry.payload)]),
            configuration: entry.configuration().map_or(self.configuration, key_of),
        }
    }
}

/// For each log index, the links of all entries that any node ever had there: one for each term.
#[derive(Clone, Debug, Default)]
pub(super) struct KnownEntries {
    /// The first link that was seen at each index. Most indexes never have another.
    pub(super) earliest: Window<Option<Link>>,
    others: BTreeMap<(usize, Term), Link>,
}

impl KnownEntries {
    /// Returns the link of the entry with this index and term.
    pub(super) fn get(&self, index: usize, term: Term) -> Option<Link> {
        let earliest = self.earliest.get(index)?.filter(|link| link.term == term);
        earliest.or_else(|| self.others.get(&(index, term)).copied())
    }

    /// Adds a link, unless its index and term have one. Reports whether it agrees with what is known.
    fn add(&mut self, index: usize, link: Link) -> bool {
        while self.earliest.end() <= index {
            self.earliest.push(None);
        }
        match self.earliest.get(index) {
            None => true, // Every running node has replaced it by a snapshot.
            Some(Some(known)) if known.term == link.term => *known == link,
            Some(Some(_)) => *self.others.entry((index, link.term)).or_insert(link) == link,
            Some(None) => {
                if let Some(unknown) = self.earliest.get_mut(index) {
                    *unknown = Some(link);
                }
                true
            }
        }
    }

    /// Releases the links before `first`.
    pub(super) fn release_before(&mut self, first: usize) {
        self.earliest.release_before(first);
        self.others = self.others.split_off(&(self.earliest.first(), Term(0)));
    }
}

impl Checker {
    /// Updates the chain of a log. `changed_from` is the first index that the node reported as changed.
    pub(super) fn log_changed(&mut self, view: &View<'_, Replica>, changed_from: usize) -> Result<(), Violation> {
        let (id, base) = (view.id, view.snapshot_index().0 as usize);
        let before = self.link_before(view)?;
        let slot = &mut self.slots[position(id)];
        slot.checks += 1;
        let ends_alike = slot.log.end() == view.last_index().0 as usize
            && slot.log.last().map_or(Term(0), |link| link.term)
                == view.log.last().map_or(before.term, |entry| entry.term);
        let moved = std::mem::replace(&mut slot.base, base) != base;
        let keep = if moved
            || (changed_from == usize::MAX && !ends_alike)
            || slot.checks > CHECKS_BETWEEN_FULL.max(view.log.len())
        {
            slot.checks = 0;
            self.agrees_to(id, before, view)
        } else if changed_from == usize::MAX {
            return Ok(());
        } else {
            changed_from.max(base).min(slot.log.end()).min(view.last_index().0 as usize)
        };
        self.replace_from(keep, before, view)
    }

    /// Checks the entries of a log from the index `keep` on, and replaces their links. `before` is the link of the last
    /// entry in the snapshot.
    fn replace_from(&mut self, keep: usize, before: Link, view: &View<'_, Replica>) -> Result<(), Violation> {
        let (id, base) = (view.id, view.snapshot_index().0 as usize);
        let slot = &self.slots[position(id)];
        if keep == slot.log.end() && keep == view.last_index().0 as usize {
            return Ok(());
        }
        if slot.leads && view.role == Role::Leader && slot.term == view.term && keep < slot.log.end() {
            return self.violated(
                Guarantee::LeaderAppendOnly,
                Some(id),
                format!("{id} changed entry {} of its own log while it led {}", keep + 1, view.term),
            );
        }
        // The checker has released the entries before `known_from`; the snapshot replaces them.
        let unwritten_from = keep;
        let known_from = self.committed.first().min(base);
        let keep = if keep < known_from {
            let log = &mut self.slots[position(id)].log;
            log.truncate(keep);
            log.skip_to(known_from);
            known_from
        } else {
            keep
        };
        let slot = &self.slots[position(id)];
        let last_kept = keep.checked_sub(1).and_then(|last| slot.log.get(last)).copied();
        // Entries that the snapshot replaces and the log did not have, and entries that changed after it.
        let mut added = std::mem::take(&mut self.added);
        if keep < base {
            let included = self.committed.since(keep).map(|(_, committed)| committed.link);
            added.extend(included.take(base - keep));
        }
        let behind = if keep > base { last_kept.unwrap_or(before) } else { before };
        let changed = &view.log[keep.max(base) - base..];
        added.extend(chained(behind, changed));
        self.learn(changed.iter().filter_map(Entry::configuration));
        for (link, index) in added.iter().zip(keep..) {
            self.log_matching(id, *link, index)?;
        }
        let mut terms = last_kept.iter().chain(&added).map(|link| link.term);
        if !terms.clone().is_sorted() || terms.next_back().is_some_and(|last| last > view.term) {
            return self.violated(
                Guarantee::LogMatching,
                Some(id),
                format!("the terms in the log of {id} decrease, or exceed its current term"),
            );
        }
        let slot = &mut self.slots[position(id)];
        slot.unwritten_from = slot.unwritten_from.min(unwritten_from);
        slot.log.truncate(keep);
        slot.log.extend(added.iter().copied());
        added.clear();
        self.added = added;
        Ok(())
    }

    /// Returns the link of the last entry in a node's snapshot. It must be committed.
    #[inline]
    fn link_before(&self, view: &View<'_, Replica>) -> Result<Link, Violation> {
        let Some(snapshot) = view.snapshot else {
            return Ok(Link::default());
        };
        let last = snapshot.last_included_index;
        match self.committed.get(last.0 as usize - 1) {
            Some(committed) if committed.link.term == snapshot.last_included_term => Ok(committed.link),
            _ => {
                let term = snapshot.last_included_term;
                let detail =
                    format!("{} has a snapshot up to entry {last} of {term}, but no such entry is committed", view.id);
                self.violated(Guarantee::StateMachineSafety, Some(view.id), detail)?;
                unreachable!("that was a violation")
            }
        }
    }

    /// Returns the length up to which a node's log is unchanged.
    fn agrees_to(&self, id: NodeId, before: Link, view: &View<'_, Replica>) -> usize {
        let (slot, base) = (&self.slots[position(id)], view.snapshot_index().0 as usize);
        if base > 0 && slot.log.get(base - 1) != Some(&before) {
            // The difference is among the entries that the snapshot replaces. A link identifies everything before it.
            let known = |last: &usize| {
                let committed = self.committed.get(*last).map(|committed| committed.link);
                committed.is_some() && committed.as_ref() == slot.log.get(*last)
            };
            let last = (slot.log.first()..slot.log.end().min(base)).rev().find(known);
            return last.map_or(slot.log.first(), |last| last + 1);
        }
        // Each link is computed from the known one before it, so the processor need not wait for the previous hash.
        let mut previous = &before;
        let same = (view.log.iter().zip(slot.log.since(base)))
            .take_while(|(entry, (_, known))| std::mem::replace(&mut previous, known).followed_by(entry) == **known);
        base + same.count()
    }

    pub(super) fn log_matching(&mut self, id: NodeId, link: Link, index: usize) -> Result<(), Violation> {
        if self.entries.add(index, link) {
            return Ok(());
        }
        let detail = format!(
            "{id} and another node have an entry {} of {}, but their logs differ up to there",
            index + 1,
            link.term
        );
        self.violated(Guarantee::LogMatching, Some(id), detail)
    }
}

/// Returns the links of entries that follow `before`.
pub(super) fn chained(mut before: Link, entries: &[Entry<Command>]) -> impl Iterator<Item = Link> {
    entries.iter().map(move |entry| {
        before = before.followed_by(entry);
        before
    })
}

fn payload_hash(payload: &Payload<Command>) -> u64 {
    match payload {
        Payload::Configuration(configuration) => key_of(configuration),
        Payload::NoOp => 0,
        Payload::Command(Command::RaiseQueueLimit) => hash::of_words(&[7]),
        Payload::Command(Command::NameHistory { nonce }) => hash::of_words(&[8, *nonce]),
        Payload::Command(Command::AdmitDisk { member }) => hash::of_words(&[9, (*member).into()]),
        Payload::Command(Command::OpenSession { nonce }) => hash::of_words(&[1, *nonce]),
        Payload::Command(Command::OpenKeyedSession { nonce, key, elapsed_ms }) => {
            hash::of_words(&[6, *nonce, *key, u64::from(*elapsed_ms)])
        }
        Payload::Command(Command::Write { session, sequence, write }) => {
            let [kind, first, second] = fingerprint(write);
            hash::of_words(&[kind, session.index, session.nonce, sequence.0, first, second])
        }
    }
}
