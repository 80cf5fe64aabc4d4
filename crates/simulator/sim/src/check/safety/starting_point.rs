//! Starts to check a cluster that already runs.

use node::Node;
use raft_core::{Entry, Instant, LogIndex, NodeId, Payload, Role};

use super::disks::{ExpectedDisk, Unflushed};
use super::logs::{Link, chained};
use super::members::{comparable, to_store};
use super::{Checker, Committed, NodeSlot, position};
use crate::check::voters::{FOUNDERS, key_of};
use crate::check::window::Window;
use crate::hash;

impl Checker {
    /// Takes the present states of these nodes as correct. From here on, every guarantee is checked against them.
    ///
    /// # Errors
    /// The nodes cannot be checked, because nothing connects one of their logs with the others. The text says why.
    pub fn found(&mut self, at: Instant, nodes: &[&Node]) -> Result<(), &'static str> {
        self.now = at;
        let mut nodes: Vec<&Node> = nodes.to_vec();
        nodes.sort_by_key(|node| node.view().snapshot_index());
        for node in &nodes {
            self.find(node)?;
        }
        nodes.iter().for_each(|node| self.trust_lost_copies(node));
        // Applied entries are committed.
        let Some(first) = nodes.iter().max_by_key(|node| node.view().last_applied) else {
            return Ok(());
        };
        let view = first.view();
        let shown_by = |id: NodeId, index: usize| self.slots[position(id)].log.get(index);
        // Another node may still have the entries that its snapshot replaces.
        let link = |index: usize| {
            let others = nodes.iter().map(|node| node.view().id);
            std::iter::once(view.id).chain(others).find_map(|id| shown_by(id, index))
        };
        let newly = (self.committed.end()..view.last_applied.0 as usize).map_while(link);
        let committed: Vec<Committed> =
            newly.map(|link| Committed { link: *link, known_in: view.term, by: link.configuration, at }).collect();
        self.committed.extend(committed);
        Ok(())
    }

    /// A leader rightly counts the acknowledgement of a member whose disk was wiped afterwards. The checks may have begun since then.
    fn trust_lost_copies(&mut self, leader: &Node) {
        let view = leader.view();
        for progress in view.progress.iter().filter(|_| view.role == Role::Leader) {
            if self.slot(progress.id).is_none_or(|slot| slot.log.end() == 0) {
                let log = self.slots[position(view.id)].log.clone();
                self.unseen_loss.add(progress.id, self.now, view.term, log);
            }
        }
    }

    /// Reports whether this node can be a known one that continued unobserved: its term did not decrease.
    pub fn may_have_gone_on(&self, node: &Node) -> bool {
        let view = node.view();
        self.slot(view.id).is_none_or(|slot| view.term >= slot.disk.hard_state.term)
    }

    fn find(&mut self, node: &Node) -> Result<(), &'static str> {
        const UNCONNECTED: &str =
            "a member started with a snapshot, and no other member still has the entries that it replaces";
        let view = node.view();
        let base = view.snapshot_index().0 as usize;
        self.meet(node);
        self.learn(view.log.iter().filter_map(Entry::configuration));
        let nothing_known = self.entries.earliest.end() == 0;
        let before = match view.snapshot {
            None if self.entries.earliest.first() > 0 && !view.log.is_empty() => return Err(UNCONNECTED),
            None => Link::default(),
            Some(snapshot) => {
                let term = snapshot.last_included_term;
                match self.entries.get(base - 1, term) {
                    Some(link) => link,
                    None if nothing_known => {
                        let chain = hash::of_words(&[base as u64, term.0]);
                        let included = snapshot.contents().and_then(|(included, _)| Some(included?.1));
                        self.learn(included.iter());
                        let configuration = included.as_ref().map_or(FOUNDERS, key_of);
                        let link = Link { term, chain, configuration };
                        self.entries.earliest = Window::starting_at(base - 1);
                        self.entries.earliest.push(Some(link));
                        self.digests = Window::starting_at(base);
                        self.committed = Window::starting_at(base - 1);
                        self.committed.push(Committed { link, known_in: term, by: configuration, at: self.now });
                        link
                    }
                    None => return Err(UNCONNECTED),
                }
            }
        };
        let mut log = Window::starting_at(base.saturating_sub(1));
        if base > 0 {
            log.push(before);
        }
        log.extend(chained(before, view.log));
        for (index, link) in log.since(base) {
            if self.log_matching(view.id, *link, index).is_err() {
                return Err("the members started with logs that contradict each other");
            }
        }
        let hard_state = to_store(&view);
        let may_have_admitted = view.progress.iter().filter(|_| node.options().features.rejoin_as_learner);
        if let Some(choice) = view.voted_for {
            self.votes.insert((view.term, view.id), choice);
        }
        if view.role == Role::Leader {
            self.leaders.insert(view.term, view.id);
        }
        self.slots[position(view.id)] = NodeSlot {
            term: view.term,
            vote: view.voted_for,
            leads: view.role == Role::Leader,
            matched: view.progress.iter().map(|progress| (progress.id, progress.match_index)).collect(),
            admitted: may_have_admitted.map(|progress| progress.id).collect(),
            to_store: hard_state,
            commit_index: view.commit_index.min(view.last_applied),
            last_applied: view.last_applied,
            base,
            unwritten_from: log.end(),
            disk: ExpectedDisk { hard_state, base, log: log.clone() },
            log,
            unflushed: node.awaited().map(|write| Unflushed {
                write,
                from: view.durable_index.0 as usize,
                hard_state: comparable(view.durable_hard_state),
            }),
            ..NodeSlot::default()
        };
        Ok(())
    }

    /// Makes [`Checker::take_commands`] return the committed commands after an index again, as far as these nodes have them.
    pub(crate) fn repeat_commands(&mut self, after: LogIndex, nodes: &[&Node]) {
        self.commands.clear();
        for (position, committed) in self.committed.since(after.0 as usize) {
            let index = LogIndex(position as u64 + 1);
            let mut entries = nodes.iter().filter_map(|node| node.view().entry(index).cloned());
            let entry = entries.find(|entry| entry.term == committed.link.term);
            if let Some(Payload::Command(command)) = entry.map(|entry| entry.payload) {
                self.commands.push((index, command));
            }
        }
    }

    /// Takes over the losses of data that an earlier checker recorded up to an instant.
    pub fn inherit_losses(&mut self, before: &Checker, at: Instant) {
        self.storage_loss = before.storage_loss.until(at);
        self.rejoined.clone_from(&before.rejoined);
        self.voted_twice.clone_from(&before.voted_twice);
    }
}
