//! Checks that committed entries are the same everywhere, are on the disks of a majority, and produce the same queues
//! on every node.

use ftqueue::Command;
use raft_core::{Entry, LogIndex, NodeId, Payload, Term};

use super::{Checker, Committed, position};
use crate::check::{Guarantee, Violation};

impl Checker {
    pub(super) fn commits(
        &mut self,
        id: NodeId,
        term: Term,
        index: usize,
        entry: &Entry<Command>,
    ) -> Result<(), Violation> {
        let Some(&link) = self.slots[position(id)].log.get(index) else {
            return Ok(());
        };
        if let Some(known) = self.committed.get(index) {
            if known.link != link {
                let detail = format!(
                    "{id} committed an entry of {} at index {}, where an entry of {} was already committed",
                    link.term,
                    index + 1,
                    known.link.term
                );
                return self.violated(Guarantee::StateMachineSafety, Some(id), detail);
            }
            return Ok(());
        }
        if index < self.committed.first() {
            return Ok(()); // A node without data has received entries that the checker has released.
        }
        // The leader counts acknowledgements. Some of their senders may have lost their data since.
        let suffices = |key: &_| self.voters_by(*key).is_majority(|id| self.has_acknowledged(id, index, link));
        // It counts by its last configuration, which can follow this entry. None follows an uncommitted configuration.
        let is_own_change = entry.configuration().is_some() && entry.term == term;
        let following = self.slots[position(id)].log.since(index).take(if is_own_change { 1 } else { usize::MAX });
        let Some(by) = following.map(|(_, link)| link.configuration).find(suffices) else {
            let (copies, voters) = self.copies_among(link.configuration, index, link);
            let detail = format!(
                "{id} committed entry {} without a majority; it is on the disks of {copies} of {} members",
                index + 1,
                voters
            );
            return Err(Violation {
                is_minority_commit: self.slots[position(id)].leads,
                ..Violation::new(Guarantee::CommittedIsDurable, self.now, Some(id), detail)
            });
        };
        let later = (self.slots.iter().zip(1..))
            .find(|(slot, _)| slot.leads && slot.term > term && slot.log.get(index) != Some(&link));
        if let Some((slot, other)) = later {
            let detail = format!(
                "{id} committed entry {} in {term}, but Node {other}, the leader of {}, lacks it",
                index + 1,
                slot.term
            );
            self.excuse_missing_entry(NodeId(other), index, link);
            return self.violated(Guarantee::LeaderCompleteness, Some(id), detail);
        }
        if let Payload::Command(command) = &entry.payload {
            self.commands.push((LogIndex(index as u64 + 1), command.clone()));
        }
        self.committed.push(Committed { link, known_in: term, by, at: self.now });
        Ok(())
    }

    pub(super) fn applied(&mut self, id: NodeId, index: LogIndex, digest: u64) -> Result<(), Violation> {
        let applied = index.0 as usize;
        while self.digests.end() <= applied {
            self.digests.push(None);
        }
        let Some(known) = self.digests.get_mut(applied) else {
            return Ok(());
        };
        let known = *known.get_or_insert(digest);
        if known != digest {
            return self.violated(
                Guarantee::StateMachineSafety,
                Some(id),
                format!("after applying entry {index}, the queues of {id} differ from those of another node"),
            );
        }
        Ok(())
    }
}
