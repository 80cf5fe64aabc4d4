//! Does a leader replicate and commit, and do the nodes apply?

use std::collections::BTreeMap;

use observed::Position;

use super::phase::{Exchange, Leader, Phase, end_of, has_entries};
use super::{ATTEMPTS_MIN, Lead, OVERDUE_US, duration};
use crate::fields::Rpc;
use crate::transcript::{Item, Word, name};
use crate::translate::{Numbering, have_log_indexes};

/// So many refusals in a row are more than a quick search for the matching entry needs.
const REFUSALS_MIN: usize = 8;
/// The course allows ten heartbeats a second. So many are clearly more.
const HEARTBEATS_A_SECOND_MAX: u64 = 15;

/// The work of a leader in a phase.
struct Office<'a, 'b> {
    phase: &'b Phase<'a>,
    leader: Leader,
    numbering: Numbering,
}

/// Returns the first step of a leader's work that fails.
pub(super) fn stops(phase: &Phase<'_>, leader: Leader) -> Option<Lead> {
    let it = Office::new(phase, leader);
    let any = |check: &dyn Fn(usize) -> Option<Lead>| it.followers().find_map(check);
    any(&|follower| it.is_silent_to(follower))
        .or_else(|| any(&|follower| it.is_ignored_by(follower)))
        .or_else(|| any(&|follower| it.is_refused_by(follower)))
        .or_else(|| any(&|follower| it.repeats_snapshot_to(follower)))
        .or_else(|| it.keeps_command())
        .or_else(|| any(&|follower| it.leaves_behind(follower)))
        .or_else(|| it.does_not_commit())
        .or_else(|| it.is_not_applied())
}

/// Says whether a leader sends no entries for the writes of clients, or commits them in vain.
pub(super) fn serves_no_write(phase: &Phase<'_>, leader: Leader) -> Option<Lead> {
    let (node, mut appends) = (name(leader.node), phase.appends(leader));
    let (first, last) = (appends.clone().next()?, appends.next_back()?);
    let is_empty = |it: &Exchange<'_>| it.append().and_then(|it| it.entries.as_ref()).is_some_and(Vec::is_empty);
    let sends_no_entry = phase.appends(leader).all(is_empty);
    let text = if sends_no_entry && phase.has_had(has_entries) {
        format!(
            "Replication stops: clients write, but the appends of {node} no longer have entries. Look at whether it logs their calls, and at which entries an append gets."
        )
    } else if sends_no_entry {
        format!(
            "Nothing is replicated: clients write, but no append of {node} has an entry. Look at whether it logs their calls, and at which entries an append gets."
        )
    } else if first.append()?.commit < last.append()?.commit {
        format!(
            "Applying stops: {node} commits entries, but no write of a client succeeds. Look at how it applies them, and at who answers the client."
        )
    } else {
        return None;
    };
    Some(Lead::at(leader.node, last.at_us, text).with([last.quote()]))
}

/// Finds an append in term 0, which has no leader.
pub(super) fn lacks_term(phase: &Phase<'_>) -> Option<Lead> {
    // Some programs count their terms from 0.
    phase.so_far.iter().find_map(Exchange::vote_term).filter(|first| *first > 0)?;
    let sent = phase.exchanges().find(|it| it.append().is_some_and(|it| it.term == 0))?;
    let node = sent.request.from;
    let text = format!(
        "{} sends an append with the term 0, which no leader has. Look at where it fills in the arguments.",
        name(node)
    );
    Some(Lead::at(node, sent.at_us, text).with([sent.quote()]))
}

/// Returns a lead about heartbeats that come too often, or about entries that are sent again after they were confirmed.
pub(super) fn sends_too_much(phase: &Phase<'_>, leader: Leader) -> Option<Lead> {
    let it = Office::new(phase, leader);
    let (node, lasted_us) = (name(leader.node), phase.age(leader.since_us).max(2 * OVERDUE_US));
    it.followers().find_map(|follower| {
        let (mut confirmed, mut again) = (None::<(u64, u64)>, Vec::new());
        for exchange in it.appends_to(follower).filter(|it| it.append().is_some_and(has_entries)) {
            let first = it.numbering.previous(exchange.append()?)?.index + 1;
            again.extend(confirmed.filter(|(index, at_us)| first <= *index && *at_us < exchange.at_us).map(|_| exchange));
            if let Some(returned_us) = exchange.returned_us.filter(|_| exchange.is_accepted()) {
                confirmed = confirmed.filter(|(index, _)| *index >= first).or(Some((first, returned_us)));
            }
        }
        let heartbeats = Vec::from_iter(it.appends_to(follower).filter(|it| !it.append().is_some_and(has_entries)));
        let (rate, to) = (heartbeats.len() as u64 * 1_000_000 / lasted_us, name(follower));
        let (text, shown) = if again.len() >= ATTEMPTS_MIN {
            (format!("{node} sends entries to {to} {} times after {to} has confirmed them. Look at how it raises nextIndex.", again.len()), again.last()?)
        } else if rate > HEARTBEATS_A_SECOND_MAX {
            (format!("{node} sends {rate} heartbeats a second to {to}. The course allows ten."), heartbeats.last()?)
        } else {
            return None;
        };
        Some(Lead::at(leader.node, shown.at_us, text).with([shown.quote()]))
    })
}

impl<'a, 'b> Office<'a, 'b> {
    fn new(phase: &'b Phase<'a>, leader: Leader) -> Self {
        Office { phase, leader, numbering: Numbering::of(phase.transcript) }
    }

    fn followers(&self) -> impl Iterator<Item = usize> {
        self.phase.connected.iter().copied().filter(|node| *node != self.leader.node)
    }

    fn appends_to(&self, follower: usize) -> impl DoubleEndedIterator<Item = &'a Exchange<'a>> + Clone {
        self.phase.appends(self.leader).filter(move |it| it.request.to == follower)
    }

    /// Returns the appends and the snapshots for a follower.
    fn messages_to(&self, follower: usize) -> impl DoubleEndedIterator<Item = &'a Exchange<'a>> {
        let Leader { node, term, .. } = self.leader;
        self.phase.exchanges().filter(move |exchange| {
            (exchange.request.from, exchange.request.to) == (node, follower) && exchange.led_term == Some(term)
        })
    }

    fn end(&self, exchange: &Exchange<'_>) -> Option<Position> {
        end_of(exchange.append()?, &self.numbering)
    }

    fn is_overdue(&self, at_us: u64) -> bool {
        self.phase.age(at_us) >= OVERDUE_US
    }

    fn lead(&self, at_us: u64, text: String) -> Lead {
        Lead::at(self.leader.node, at_us, text)
    }

    fn is_silent_to(&self, follower: usize) -> Option<Lead> {
        let last = self.messages_to(follower).next_back();
        let since_us = last.map_or(self.leader.since_us, |it| it.at_us);
        let text = format!(
            "Replication stops: {} leads term {}, but has sent nothing to {} for {}. A leader must send heartbeats, and not wait for a lost reply.",
            name(self.leader.node),
            self.leader.term,
            name(follower),
            duration(self.phase.age(since_us))
        );
        (self.phase.age(since_us) >= 2 * OVERDUE_US).then(|| self.lead(since_us, text).with(last.map(Exchange::quote)))
    }

    /// Finds a follower that gets entries, and then sends nothing. A heartbeat alone may go without an answer.
    fn is_ignored_by(&self, follower: usize) -> Option<Lead> {
        let is_own =
            |item: &Item| matches!(item, Item::Sent(sent) if sent.from == follower && sent.rpc != Rpc::Forwarded);
        let spoke = self.phase.transcript.iter().rposition(|(_, item)| is_own(item));
        let mut ignored = self.appends_to(follower).filter(|it| Some(it.position) > spoke);
        let first = ignored.find(|it| it.arrived_us.is_some() && it.append().is_some_and(has_entries))?;
        let text = format!(
            "Replication stops: entries have reached {}, and it has not answered for {}. Look at whether each path of its handler replies, and whether it hangs.",
            name(follower),
            duration(self.phase.age(first.at_us))
        );
        (self.phase.age(first.at_us) >= 2 * OVERDUE_US)
            .then(|| Lead::at(follower, first.at_us, text).with([first.quote()]))
    }

    fn is_refused_by(&self, follower: usize) -> Option<Lead> {
        let answered = self.appends_to(follower).rev().filter(|it| it.answer().is_some());
        let refused = Vec::from_iter(answered.take_while(|it| it.is_refused()));
        let (last, first) = (refused.first()?, refused.last().filter(|_| refused.len() >= REFUSALS_MIN)?);
        let previous = |it: &Exchange<'_>| Some(self.numbering.previous(it.append()?)?.index);
        let recent = Vec::from_iter(refused.iter().take(REFUSALS_MIN).map(|it| previous(it)));
        let (node, leader, count) = (name(follower), name(self.leader.node), refused.len());
        let advice = if recent.iter().all(|index| *index == Some(0)) {
            format!("Even the start of the log does not fit, so look at the checks of {node}.")
        } else if recent.iter().all(|index| *index == recent[0]) {
            format!(
                "{leader} tries the same entry again and again. Look at how it lowers nextIndex, and at the check of {node}."
            )
        } else if recent.is_sorted() {
            format!("{leader} lowers nextIndex too slowly. It can skip a whole term with each refusal.")
        } else {
            format!("{leader} moves nextIndex up and down. Look at how it sets nextIndex, also after an old reply.")
        };
        let text = format!("Replication stops: {node} has refused its last {count} appends. {advice}");
        Some(Lead::at(follower, first.at_us, text).with([first.quote(), last.quote()]))
    }

    fn repeats_snapshot_to(&self, follower: usize) -> Option<Lead> {
        let answered = self.messages_to(follower).rev().filter(|it| it.reply.is_some());
        let since_success = Vec::from_iter(answered.take_while(|it| it.is_snapshot() || it.is_refused()));
        let snapshots = Vec::from_iter(since_success.iter().filter(|it| it.is_snapshot()));
        let first = snapshots.last().filter(|it| snapshots.len() >= ATTEMPTS_MIN && self.is_overdue(it.at_us))?;
        let text = format!(
            "Replication stops: {} has sent {} snapshots to {}, and no append has succeeded since. Look at nextIndex after a snapshot, and at what the follower keeps of it.",
            name(self.leader.node),
            snapshots.len(),
            name(follower)
        );
        let refusal = since_success.iter().find(|it| !it.is_snapshot());
        Some(self.lead(first.at_us, text).with([snapshots[0]].into_iter().chain(refusal).map(|it| it.quote())))
    }

    /// Finds a command that the leader has taken, and sent to nobody.
    fn keeps_command(&self) -> Option<Lead> {
        let is_taken = |(at_us, node, word): &(u64, usize, &Word)| {
            *node == self.leader.node
                && self.is_overdue(*at_us)
                && matches!(word, Word::Start { leads: true, term, .. } if *term as u64 == self.leader.term)
        };
        let (at_us, _, word @ Word::Start { command, index, .. }) = self.phase.words().rfind(is_taken)? else {
            return None;
        };
        let may_have_it = |it: &Exchange<'_>| {
            let entries = it.append().and_then(|append| append.entries.as_ref());
            // A program may encode its commands, so an entry at the command's index counts, too.
            let is_own =
                |end: Position| end.term == self.leader.term && i64::try_from(end.index).is_ok_and(|end| end >= *index);
            entries.is_none_or(|all| {
                all.iter().any(|entry| entry.command.as_ref().is_none_or(|it| it == command))
                    || !all.is_empty() && self.end(it).is_some_and(is_own)
            })
        };
        let mut sent = self.phase.exchanges().filter(|exchange| {
            exchange.request.from == self.leader.node
                && exchange.append().is_some_and(|append| append.term == self.leader.term)
        });
        let last = self.phase.appends(self.leader).next_back()?;
        let text = format!(
            "Replication stops: {} has taken a command, but no append has it. Look at what Start stores, and at which entries an append gets.",
            name(self.leader.node)
        );
        (!sent.any(may_have_it)).then(|| self.lead(at_us, text).with([word.to_string(), last.quote()]))
    }

    /// Finds a follower that never gets an entry which the leader has sent to another.
    fn leaves_behind(&self, follower: usize) -> Option<Lead> {
        let overdue = self.phase.appends(self.leader).filter(|it| self.is_overdue(it.at_us));
        let known = overdue.filter_map(|it| self.end(it)).map(|end| end.index).max()?;
        let last = self.messages_to(follower).next_back().filter(|it| it.is_accepted())?;
        let sent = self
            .appends_to(follower)
            .filter(|it| !it.is_refused())
            .filter_map(|it| self.end(it))
            .map(|end| end.index)
            .max()?;
        let text = format!(
            "Replication stops: {} has entry {known}, but its appends to {} end at entry {sent}. Look at nextIndex, and at which entries an append gets.",
            name(self.leader.node),
            name(follower)
        );
        (sent < known).then(|| self.lead(last.at_us, text).with([last.quote()]))
    }

    fn does_not_commit(&self) -> Option<Lead> {
        let last = self.phase.appends(self.leader).next_back()?;
        let is_known = |it: &&Exchange<'_>| {
            it.is_accepted() && it.returned_us.is_some_and(|at_us| at_us + OVERDUE_US <= last.at_us)
        };
        let confirmed = |follower| {
            let ends = self.appends_to(follower).filter(is_known).filter_map(|it| Some((self.end(it)?, it)));
            ends.rev().max_by_key(|(end, _)| end.index)
        };
        let mut ends = Vec::from_iter(self.followers().filter_map(confirmed));
        ends.sort_by_key(|(end, _)| end.index);
        // The leader has its own copy.
        let (end, deciding) = *ends.iter().rev().nth((self.phase.nodes / 2).checked_sub(1)?)?;
        let commit = self.numbering.index(last.append()?.commit?);
        let (node, index, count) =
            (name(self.leader.node), end.index, ends.iter().filter(|(it, _)| it.index >= end.index).count() + 1);
        let nodes = self.phase.nodes;
        let text = if self.phase.has_had(|append| self.numbering.commit(append) > Some(0)) {
            format!(
                "Committing stops: {count} of {nodes} nodes have entry {index}, but the appends of {node} still have the commit index {commit}. Look at matchIndex, and at how it counts a majority."
            )
        } else {
            format!(
                "Nothing is committed: {count} of {nodes} nodes have entry {index}, but the appends of {node} still have the commit index {commit}. Look at matchIndex, and at how it counts a majority."
            )
        };
        // An entry of an earlier term rightly waits for one of this term.
        (commit < index && end.term == self.leader.term).then(|| {
            self.lead(deciding.returned_us.unwrap_or(deciding.at_us), text).with([deciding.quote(), last.quote()])
        })
    }

    fn is_not_applied(&self) -> Option<Lead> {
        // Only a lab tells what is applied.
        self.phase.transcript.iter().find(|(_, item)| matches!(item, Item::Said(..) | Item::Applied(_)))?;
        let applied = self.applied();
        let highest = applied.values().copied().max().unwrap_or(0);
        let has_log_indexes = have_log_indexes(self.phase.transcript, &self.numbering);
        [self.leader.node].into_iter().chain(self.followers()).find_map(|node| {
            let knowledge = |it: &'a Exchange<'a>| {
                let commit = self.numbering.commit(it.append()?).filter(|_| self.is_overdue(it.at_us))?;
                let is_told = it.request.to == node && it.is_accepted();
                Some((if node == self.leader.node { commit } else { commit.min(self.end(it).filter(|_| is_told)?.index) }, it))
            };
            let (commit, told) = self.phase.appends(self.leader).filter_map(knowledge).rev().max_by_key(|(commit, _)| *commit)?;
            let own = applied.get(&node).copied().unwrap_or(0);
            let text = format!("Applying stops: {} knows that entry {commit} is committed, but has applied only up to {own}. Look at its commitIndex, and at what sends on applyCh.", name(node));
            (own < commit && (has_log_indexes || own < highest)).then(|| Lead::at(node, told.at_us, text).with([told.quote()]))
        })
    }

    /// Returns the index up to which each node's state machine has come. After a restart, it begins with its snapshot.
    fn applied(&self) -> BTreeMap<usize, u64> {
        let (mut applied, mut snapshots) = (BTreeMap::new(), BTreeMap::new());
        for (_, item) in self.phase.transcript {
            match item {
                Item::Applied(it) => {
                    applied.insert(it.node, it.index);
                    snapshots.extend(it.command.is_none().then_some((it.node, it.index)));
                }
                Item::Said(node, word) => {
                    if let Word::Snapshot(index) = **word {
                        snapshots.insert(*node, index);
                    }
                }
                Item::Crashed(node) => drop(applied.insert(*node, snapshots.get(node).copied().unwrap_or(0))),
                _ => {}
            }
        }
        applied
    }
}
