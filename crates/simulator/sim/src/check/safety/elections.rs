//! Checks that each term has one leader and each node one vote, that leaders have all committed entries, and that a
//! node flushes before it acknowledges or votes.

use node::protocol::MessageSummary;
use raft_core::{HardState, LogIndex, NodeId, Term};

use super::logs::Link;
use super::{Checker, Committed, position};
use crate::check::{Guarantee, Violation};

/// Reports whether [`Checker::message_sent`] may have to check a message. The frequent messages of a leader promise
/// nothing.
pub(super) fn may_promise(summary: &MessageSummary) -> bool {
    !matches!(summary, MessageSummary::Heartbeat { .. } | MessageSummary::Append { .. })
}

impl Checker {
    /// Checks a message that a node sent: it may vote once in a term, across restarts, and acknowledge only what is
    /// flushed.
    pub(super) fn message_sent(
        &mut self,
        from: NodeId,
        now_in: Term,
        to: NodeId,
        summary: &MessageSummary,
    ) -> Result<(), Violation> {
        let disk = &self.slots[position(from)].disk;
        match *summary {
            MessageSummary::Vote { term, granted: true } => {
                let kept = HardState { term, voted_for: Some(to) };
                if (disk.hard_state.term, disk.hard_state.voted_for) == (term, Some(NodeId::NOBODY)) {
                    // This mark keeps the node from giving another vote in the term after a restart.
                    self.unstored_votes.insert((from, term));
                } else if disk.hard_state != kept && disk.hard_state.term <= term {
                    return self.violated(
                        Guarantee::AcknowledgedIsDurable,
                        Some(from),
                        format!("{from} sent its vote in {term} to {to} before the vote was flushed"),
                    );
                }
                self.voted(from, term, to)
            }
            MessageSummary::RequestVote { term, .. } => self.voted(from, term, from),
            MessageSummary::Matched { term, match_index } => {
                self.check_earlier_term(from, term);
                if match_index == LogIndex::ZERO {
                    return Ok(());
                }
                let disk = &self.slots[position(from)].disk;
                let slot = &self.slots[position(from)];
                let last = match_index.0 as usize - 1;
                // An answer of an earlier term is about the log that the node had then.
                let is_of_before = term < now_in;
                let flushed = disk.log.get(last);
                if last < disk.log.first() {
                    return Ok(()); // A snapshot replaces it.
                }
                if flushed.is_some_and(|link| link.term <= term) && (is_of_before || flushed == slot.log.get(last)) {
                    return Ok(());
                }
                let detail =
                    format!("{from} acknowledged the entries up to {match_index} to {to} before they were flushed");
                self.violated(Guarantee::AcknowledgedIsDurable, Some(from), detail)
            }
            MessageSummary::SnapshotReceived { term, .. } => {
                self.check_earlier_term(from, term);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn voted(&mut self, voter: NodeId, term: Term, choice: NodeId) -> Result<(), Violation> {
        self.check_earlier_term(voter, term);
        match self.votes.insert((term, voter), choice) {
            Some(earlier) if earlier != choice && self.storage_loss.term(voter).is_some_and(|until| term <= until) => {
                // This does no harm unless both candidates are elected.
                self.voted_twice.insert((voter, term));
                Ok(())
            }
            // A node that has rejoined takes the elected leader as its vote.
            Some(_) if self.unstored_votes.contains(&(voter, term)) && self.leaders.get(&term) == Some(&choice) => {
                Ok(())
            }
            Some(earlier) if earlier != choice => self.violated(
                Guarantee::OneVoteATerm,
                Some(voter),
                format!("{voter} voted for {earlier} and for {choice} in {term}"),
            ),
            _ => Ok(()),
        }
    }

    /// Checks whether a member that lost its data takes part in a term that it had already left.
    ///
    /// That can violate a guarantee only if no majority remembers a later term.
    fn check_earlier_term(&mut self, id: NodeId, term: Term) {
        let Some(until) = self.forgotten_term(id).filter(|until| term < *until) else {
            return;
        };
        let later = Term(term.0 + 1);
        // What counts is a vote for another node in a later term, or having led one.
        let voted = self.votes.range((later, NodeId(0))..=(until, NodeId(u8::MAX)));
        let counted = |((term, voter), choice): (&(Term, NodeId), &NodeId)| {
            *voter == id && (*choice != id || self.leaders.get(term) == Some(&id))
        };
        if !voted.into_iter().any(counted) {
            return;
        }
        let remembers = |other| other != id && self.slot(other).is_some_and(|slot| slot.disk.hard_state.term > term);
        if !self.committed_voters().meets_every_majority(remembers) {
            self.storage_loss.set_excuse(self.now, || {
                format!("{id} takes part in {term}, although it was already in {until} before it lost its data")
            });
        }
    }

    pub(super) fn leads(&mut self, id: NodeId, term: Term) -> Result<(), Violation> {
        let led_before = self.leaders.get(&term) == Some(&id);
        let leader = *self.leaders.entry(term).or_insert_with(|| {
            self.elections += 1;
            id
        });
        if led_before && self.forgotten_term(id).is_some_and(|until| term <= until) {
            self.storage_loss.set_excuse(self.now, || {
                format!("{id} leads {term} for the second time, because it lost its data after the first")
            });
        }
        if leader != id {
            if let Some((voter, _)) =
                self.voted_twice.iter().find(|(voter, of)| *of == term && !self.rejoined.contains(voter))
            {
                self.storage_loss
                    .set_excuse(self.now, || format!("{voter} voted twice in {term}, because it lost its first vote"));
            }
            return self.violated(Guarantee::ElectionSafety, Some(id), format!("{leader} and {id} both lead {term}"));
        }
        let earlier = self.committed.rposition(|committed| committed.known_in < term);
        let (log, committed) = (&self.slots[position(id)].log, &self.committed);
        match earlier.filter(|last| *last >= log.first()) {
            Some(last) if log.get(last) != committed.get(last).map(|committed| &committed.link) => {
                let lacks = |(index, known): &(usize, &Committed)| log.get(*index) != Some(&known.link);
                let first = committed.since(log.first()).find(lacks);
                if let Some((index, link)) = first.map(|(index, known)| (index, known.link)) {
                    self.excuse_missing_entry(id, index, link);
                }
                let detail =
                    format!("{id} leads {term} without the committed entry {}, or without one before it", last + 1);
                self.violated(Guarantee::LeaderCompleteness, Some(id), detail)
            }
            _ => self.check_earlier_commit(id, term),
        }
    }

    /// Excuses a leader that lacks a committed entry, if lost data explains that.
    ///
    /// Nodes that have the entry do not vote for a candidate without it. So lost data explains the election only if too
    /// few nodes still have the entry to prevent it, and enough had acknowledged it.
    /// A node that came back as a learner must prevent it too, as long as any copy remains.
    pub(super) fn excuse_missing_entry(&mut self, leader: NodeId, index: usize, link: Link) {
        let has = |id| self.has_copy(id, index, link);
        let had = |id| self.has_acknowledged(id, index, link);
        let voters = self.voters_of(leader);
        let copies = voters.members.iter().filter(|id| has(**id)).count();
        let acknowledged = voters.members.iter().filter(|id| had(**id)).count();
        let objects = |id| has(id) || (copies > 0 && had(id) && self.rejoined.contains(&id));
        if !voters.meets_every_majority(objects) && voters.meets_every_majority(had) {
            self.storage_loss.set_excuse(self.now, || {
                format!(
                    "entry {} was acknowledged by {acknowledged} members, and {} of them lost it",
                    index + 1,
                    acknowledged - copies
                )
            });
        }
    }

    /// Returns the latest term that a node was in before it lost its data, unless it came back as a learner.
    fn forgotten_term(&self, id: NodeId) -> Option<Term> {
        self.storage_loss.term(id).filter(|_| !self.rejoined.contains(&id))
    }
}
