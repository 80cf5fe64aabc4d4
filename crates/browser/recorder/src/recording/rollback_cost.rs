//! Describes what a rollback or an undo will undo, before a person confirms it.

use std::collections::BTreeMap;
use std::fmt;

use ftqueue::{Command, Operation, Sequence, SessionId};
use node::Node;
use page_protocol::ConfirmableAction;
use raft_core::{Instant, Payload};
use trace::ClientEvent;

use super::Recording;
use crate::run::Run;

impl Recording {
    /// Asks a person to confirm a rollback to the shown instant.
    pub(crate) fn ask_go_live(&mut self) {
        if self.refuses_changed_raft() {
            return;
        }
        let (run, at) = self.shown();
        let seconds = at.0 as f64 / 1e6;
        let text = if run.may_replace_live(at) {
            let logs = self.writes_in_logs(run, at);
            let lost = self.written_since(self.fork_point(run, at), |write| logs.get(&write).copied());
            format!("Everything after {seconds:.3} s will be undone on all nodes{lost}")
        } else {
            format!(
                "A second cluster with {} nodes will start beside your own, from {seconds:.3} s of {}. Your own cluster stays as it is, and \
                 you can return to it.",
                self.run_at(run, at).checked_run.tape.members_at(at).len(),
                run.name
            )
        };
        self.ask(ConfirmableAction::GoLive, text);
    }

    /// Asks a person to confirm the undo of the last rollback, or does it at once if no acknowledged write will be lost.
    pub(crate) fn ask_undo(&mut self) {
        let lost = self.written_since(self.live().left(), |_| None);
        if lost == Lost::default() {
            return self.undo();
        }
        self.ask(
            ConfirmableAction::UndoGoingBack,
            format!("The undone history will be restored, and everything since the rollback will be undone{lost}"),
        );
    }

    /// Updates the text of an open question, because clients got answers in the meantime.
    pub(crate) fn update_confirmation(&mut self) {
        match self.rollback.confirmation.as_ref().map(|question| &question.action) {
            Some(ConfirmableAction::GoLive) => self.ask_go_live(),
            Some(ConfirmableAction::UndoGoingBack) => self.ask_undo(),
            Some(
                ConfirmableAction::DeleteCluster(_)
                | ConfirmableAction::Recover
                | ConfirmableAction::DeleteUnreadableRuns,
            )
            | None => {}
        }
    }

    /// Counts the writes of the live run that were acknowledged after `at` and will be lost. `found` returns whether a write is committed in the
    /// logs that remain, or `None` if it is missing there.
    fn written_since(&self, at: Instant, found: impl Fn((SessionId, Sequence)) -> Option<bool>) -> Lost {
        let mut in_progress: BTreeMap<u16, Option<(SessionId, Sequence)>> = BTreeMap::new();
        let mut lost = Lost::default();
        let live = self.lineage(self.live(), Instant::NEVER);
        // Writes in a branch were never acknowledged to a client, even if the live cluster continued from that branch.
        let answered: Vec<(&Run, Instant)> = live.filter(|(run, _)| run.branch.is_none()).collect();
        let events = answered.iter().rev().flat_map(|(run, until)| {
            let events = run.client_events();
            events.filter(|(when, ..)| when <= until)
        });
        for (when, client, event) in events {
            match event {
                ClientEvent::Invoked(Operation::Write(_)) => drop(in_progress.insert(client, None)),
                ClientEvent::Sent(session, sequence) => {
                    if let Some(sent) = in_progress.get_mut(&client) {
                        *sent = Some((session, sequence));
                    }
                }
                ClientEvent::Returned(Ok(_)) => {
                    let Some(sent) = in_progress.remove(&client).filter(|_| when > at) else {
                        continue;
                    };
                    match sent.and_then(&found) {
                        None => lost.surely += 1,
                        Some(false) => lost.maybe += 1,
                        Some(true) => {}
                    }
                }
                _ => drop(in_progress.remove(&client)),
            }
        }
        lost
    }

    /// Returns the writes in the logs of all members at an instant of a run, each with whether a member knows that it is committed.
    fn writes_in_logs(&self, run: &Run, at: Instant) -> BTreeMap<(SessionId, Sequence), bool> {
        let mut writes = BTreeMap::new();
        let members = self.members_at(run, at);
        let members = members.iter().filter_map(|(node, _)| node.as_ref());
        for view in members.map(Node::view) {
            for (entry, index) in view.log.iter().zip(view.snapshot_index().0 + 1..) {
                if let Payload::Command(Command::Write { session, sequence, .. }) = &entry.payload {
                    *writes.entry((*session, *sequence)).or_insert(false) |= index <= view.commit_index.0;
                }
            }
        }
        writes
    }
}

/// The number of acknowledged writes that will be undone.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Lost {
    surely: usize,
    /// These writes are in a log, but no member knows that they are committed. Raft can keep or drop them.
    maybe: usize,
}

/// Ends a sentence about what will be undone, and adds one about writes that can be lost.
impl fmt::Display for Lost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Lost { surely, maybe } = *self;
        match surely {
            0 => f.write_str(".")?,
            1 => f.write_str(", including 1 operation that was already answered.")?,
            count => write!(f, ", including {count} operations that were already answered.")?,
        }
        match maybe {
            0 if surely == 0 => f.write_str(" No answered operation is lost."),
            0 => Ok(()),
            1 => f.write_str(" 1 operation was in progress at that moment and answered later. It may be lost."),
            count => {
                write!(f, " {count} operations were in progress at that moment and answered later. They may be lost.")
            }
        }
    }
}
