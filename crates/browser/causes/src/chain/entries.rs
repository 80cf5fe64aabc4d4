//! Explains entries, commits and `nextIndex`.

use ftqueue::Command;
use node::Node;
use node::client::number_of;
use node::protocol::{MessageSummary, NodeEvent};
use raft_core::{AppendRefusal, Event, Instant, Line, LogIndex, NodeId, Payload, Progress, Role, Term};
use story::cluster::Node as KnownNode;
use trace::Alteration;

use super::Chain;
use crate::claim::Claim;
use crate::past::Step;

/// Reports whether a node has an entry, in its log or in its snapshot.
pub(super) fn has_entry(node: &Node, index: LogIndex, term: Term) -> bool {
    let view = node.view();
    index <= view.snapshot_index() || view.entry(index).is_some_and(|entry| entry.term == term)
}

/// Returns the position of the event in which a node appended an entry.
pub(super) fn appended(step: &Step, index: LogIndex) -> Option<usize> {
    let covers =
        |event: &Event| matches!(*event, Event::Appended { first, last, .. } if (first..=last).contains(&index));
    step.find(|event| covers(event).then_some(())).map(|(position, ())| position)
}

/// Returns the event in which a commit index passed an entry: its position, the new index, and the copies that a leader counted.
pub(super) fn committed(step: &Step, index: LogIndex) -> Option<(usize, (LogIndex, Vec<NodeId>))> {
    step.find(|event| match event {
        Event::CommitAdvanced { from, to, copies } if *from < index && index <= *to => Some((*to, copies.clone())),
        _ => None,
    })
}

impl Chain<'_> {
    /// Explains why a node has an entry, or lacks it.
    pub(super) fn entry(&mut self, id: NodeId, index: LogIndex, at: Instant) {
        let Some(node) = self.node_or_disk(id, at) else {
            return self.crash(id, at);
        };
        let view = node.view();
        match view.entry(index) {
            Some(entry) => self.origin(id, index, entry.term, at),
            None if index <= view.snapshot_index() => {
                self.add(at, Claim::InSnapshot(id, index));
                self.commit(id, index, at);
            }
            None => self.missing_entry(&node, index, at),
        }
    }

    /// Explains how a node has got the first entry that it had missed, how the leader found the gap, and what had kept the entry away.
    pub(super) fn catching_up(&mut self, id: NodeId, index: LogIndex, at: Instant) {
        self.entry(id, index, at);
        let gap = |event: &Event| match *event {
            Event::AppendRefused { reason: AppendRefusal::Gap { last_index, .. }, .. }
                if last_index.next() == index =>
            {
                Some(last_index)
            }
            _ => None,
        };
        if let Some(step) = self.past(id).last_step(at, |event| gap(event).is_some())
            && let Some((position, last)) = step.find(gap)
        {
            self.add_step(&step, step.message(position), Claim::ShowedGap(id, last));
        }
        let added = self.reasons.links.iter().find_map(|link| match link.claim {
            Claim::AddedForClient(leader, ..) | Claim::AddedNoOp(leader, ..) => Some((leader, link.at)),
            _ => None,
        });
        if let Some((leader, then)) = added.filter(|(leader, _)| *leader != id) {
            self.fault_on_the_way(leader, id, then);
        }
    }

    /// Explains why a node has just given up an entry: where it came from, and why the leader has another one.
    pub(super) fn overwritten_entry(&mut self, id: NodeId, index: LogIndex, at: Instant) {
        let drops =
            |event: &Event| matches!(*event, Event::Truncated { from, last, .. } if (from..=last).contains(&index));
        let Some(step) = self.past(id).last_step(at, drops) else {
            return self.entry(id, index, at);
        };
        let before = Instant(step.at().0.saturating_sub(1));
        let old = self.node(id, before);
        let write = old.as_ref().and_then(|node| match &node.view().entry(index)?.payload {
            Payload::Command(Command::Write { write, .. }) => Some(write.clone()),
            _ => None,
        });
        let position = step.find(|event| drops(event).then_some(()));
        let append = position.and_then(|(position, ())| step.message(position));
        self.add_step(&step, append, Claim::Overwrote(id, index, write));
        if let Some(old) = &old {
            self.origin_in(old, index, before);
        }
        if let Some(append) = append {
            self.victory(append.flight.message.from, step.node.view().term, append.flight.sent);
        }
    }

    /// Explains how an entry of a term came into a node's log.
    fn origin(&mut self, id: NodeId, index: LogIndex, term: Term, at: Instant) {
        let Some(step) = self.durable_step(id, at, |node| has_entry(node, index, term)) else {
            return;
        };
        let Some(position) = appended(&step, index) else {
            return self.installation(&step, index);
        };
        let view = step.node.view();
        match (view.entry(index).map(|entry| &entry.payload), step.message(position)) {
            (Some(payload), _) if (view.role, view.term) == (Role::Leader, term) => {
                self.own_entry(&step, position, index, payload);
            }
            (_, Some(append)) => {
                let leader = append.flight.message.from;
                self.add_step(&step, Some(append), Claim::Copied(id, index, leader));
                let deleted = step.find(|event| match *event {
                    Event::Truncated { from, last, .. } if (from..=last).contains(&index) => {
                        Some(Claim::Deleted(id, from))
                    }
                    _ => None,
                });
                if let Some((_, claim)) = deleted {
                    self.add_step(&step, None, claim);
                }
                self.origin(leader, index, term, append.flight.sent);
            }
            _ => {}
        }
    }

    /// Explains the origin of the entry that a node has at an index.
    pub(super) fn origin_in(&mut self, node: &Node, index: LogIndex, at: Instant) {
        if let Some(entry) = node.view().entry(index) {
            self.origin(node.view().id, index, entry.term, at);
        }
    }

    /// Explains why a leader added an entry.
    fn own_entry(&mut self, step: &Step, position: usize, index: LogIndex, payload: &Payload<Command>) {
        let (view, at) = (step.node.view(), step.at());
        let (id, term) = (view.id, view.term);
        match (payload, step.trigger(position)) {
            (Payload::NoOp, _) => {
                self.add_step(step, None, Claim::AddedNoOp(id, index, term));
                self.victory(id, term, at);
            }
            (Payload::Configuration(_), trigger) => {
                self.add_step(step, None, Claim::AddedForMembers(id, index));
                if let Some(NodeEvent::AdminRequested { body, .. }) = trigger {
                    return self.add(at, Claim::WasAsked(id, (**body).clone()));
                }
                // Each step of a change follows from the one before it.
                let before = self.node(id, Instant(at.0.saturating_sub(1)));
                let changing = before.filter(|node| node.view().configuration.is_changing());
                match changing.map(|node| node.view().configuration_index) {
                    Some(earlier) if earlier < index => self.origin_in(&step.node, earlier, at),
                    _ => self.victory(id, term, at),
                }
            }
            (
                Payload::Command(
                    Command::Write { .. } | Command::OpenSession { .. } | Command::OpenKeyedSession { .. },
                ),
                Some(NodeEvent::Requested { request, operation }),
            ) => {
                self.add_step(step, None, Claim::AddedForClient(id, index, operation.clone()));
                self.caller(number_of(*request), operation.as_ref(), at);
            }
            (Payload::Command(Command::AdmitDisk { member }), _) => {
                self.add_step(step, None, Claim::AddedForDisk(id, index, NodeId(*member)));
                self.victory(id, term, at);
            }
            (Payload::Command(_), _) => {
                self.add_step(step, None, Claim::AddedSetting(id, index));
                self.victory(id, term, at);
            }
        }
    }

    /// Explains a step in which a snapshot brought an entry.
    pub(super) fn installation(&mut self, step: &Step, index: LogIndex) {
        let installed = step.find(|event| match *event {
            Event::SnapshotInstalled { leader, last_included_index, .. } => Some((leader, last_included_index)),
            _ => None,
        });
        if let Some((position, (leader, last))) = installed {
            let claim = Claim::InstalledSnapshot(step.node.view().id, last, leader);
            if let Some(part) = self.add_step(step, step.message(position), claim) {
                self.commit(leader, index, part.flight.sent);
            }
        }
    }

    /// Explains why the table of the logs has an entry of a node filled, or why it has not.
    pub(super) fn filled_entry(&mut self, id: NodeId, index: LogIndex, at: Instant) {
        let cluster = self.cluster(at);
        let filled = cluster.node(id).filter(|node| node.last_committed() >= index);
        let knows = |node: &KnownNode| node.status.as_ref().is_some_and(|status| status.commit_index >= index);
        match filled {
            Some(node) if !knows(node) => {
                self.add(at, Claim::KnewCommit(id, index));
                let mut boots = self.recording.commits_before_crashes(self.recording.run_shown(), id, at);
                if let Some((then, _)) = boots.find(|(_, known)| *known >= index) {
                    self.commit(id, index, then);
                }
            }
            // It is in the snapshot on the node's disk.
            Some(node) if !node.is_up() => self.entry(id, index, at),
            _ => self.commitment(Some(id), index, at),
        }
    }

    pub(super) fn commit_index(&mut self, id: NodeId, at: Instant) {
        match self.running(id, at).map(|node| node.view().commit_index) {
            Some(LogIndex::ZERO) => {
                self.add(at, Claim::KnowsNoCommit(id));
                self.silence(id, at);
                self.step(id, at, |node| node.view().commit_index == LogIndex::ZERO);
            }
            Some(index) => self.commit(id, index, at),
            None => {}
        }
    }

    /// Explains how a node came to know that an entry is committed.
    pub(super) fn commit(&mut self, id: NodeId, index: LogIndex, at: Instant) {
        // Only a snapshot takes this knowledge through a crash.
        let Some(step) = self.durable_step(id, at, |node| node.view().commit_index >= index) else {
            return;
        };
        let Some((position, (to, copies))) = committed(&step, index) else {
            return self.installation(&step, index);
        };
        let message = step.message(position);
        match message {
            _ if !copies.is_empty() => {
                self.add_step(&step, message, Claim::Committed(id, to, copies));
                self.origin_in(&step.node, index, step.at());
            }
            Some(part) if matches!(part.flight.summary, MessageSummary::Snapshot { .. }) => {
                self.installation(&step, index);
            }
            Some(news) => {
                let leader = news.flight.message.from;
                self.add_step(&step, message, Claim::Learned(id, index, leader));
                self.commit(leader, index, news.flight.sent);
            }
            None => {}
        }
    }

    pub(super) fn next_index(&mut self, id: NodeId, follower: NodeId, at: Instant) {
        let Some(node) = self.running(id, at) else { return };
        let value = |node: &Node| {
            let view = node.view();
            let progress = view.progress.iter().find(|progress| progress.id == follower)?;
            (view.role == Role::Leader).then_some((view.term, progress.next_index))
        };
        let Some((term, next)) = value(&node) else {
            self.add(at, Claim::HasNoNext(id, follower));
            return self.role(id, at);
        };
        let Some(step) = self.step(id, at, |node| value(node) == Some((term, next))) else {
            return;
        };
        let set = Alteration::NextIndex { leader: id, follower, index: next };
        if self.alteration(step.at(), |made, it| (made, it) == (step.at(), set)) {
            return;
        }
        let has_sent = step.events.iter().any(|event| {
            matches!(*event, NodeEvent::Sent { to, summary: MessageSummary::Append { last, .. }, .. } if (to, last.next()) == (follower, next))
        });
        let answer = step.find(|event| match *event {
            Event::Backtracked { follower: by, next_index, .. } if (by, next_index) == (follower, next) => {
                Some(Claim::NextAfterRefusal(id, follower, next))
            }
            Event::Matched { follower: by, match_index }
                if (by, match_index.next()) == (follower, next)
                    && step.node.core().edits().of(Line::MatchIndex).is_none() =>
            {
                Some(Claim::NextAfterAnswer(id, follower, next))
            }
            _ => None,
        });
        // After an alteration, an answer can repair the index without telling the leader anything new.
        let is_known =
            |it: &Progress| it.id == follower && it.match_index > LogIndex::ZERO && it.match_index.next() == next;
        let is_answer =
            |event: &NodeEvent| matches!(event, NodeEvent::Received { message } if message.from == follower);
        let repair = step
            .events
            .iter()
            .rposition(is_answer)
            .filter(|_| answer.is_none() && step.node.view().progress.iter().any(is_known));
        if let Some(position) = repair {
            self.add_step(&step, step.message(position + 1), Claim::NextAfterAnswer(id, follower, next));
            self.alteration(step.at(), |_, it| {
                matches!(it, Alteration::NextIndex { follower: of, .. } | Alteration::CutLog(of, _) if of == follower)
            });
            return;
        }
        match answer {
            Some((position, claim @ Claim::NextAfterRefusal(..))) => {
                if let Some(refusal) = self.add_step(&step, step.message(position), claim) {
                    self.entry(follower, next, refusal.flight.sent);
                }
            }
            Some((position, claim)) => {
                self.add_step(&step, step.message(position), claim);
                self.origin_in(&step.node, next.prev(), step.at());
            }
            None if has_sent => {
                self.add_step(&step, None, Claim::NextAfterSending(id, follower, next));
                self.origin_in(&step.node, next.prev(), step.at());
            }
            None => {
                self.add_step(&step, None, Claim::NextBegan(id, follower, next));
                self.victory(id, term, step.at());
            }
        }
    }
}
