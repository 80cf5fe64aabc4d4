//! Finds out what the committed entries of a log have done. No storage has that, so they are applied again, from the snapshot on.

use std::collections::BTreeMap;

use ftqueue::{Command, Output};
use node::Replica;
use raft_core::{Machine as _, Payload};

use super::StoredState;

/// What a committed entry has done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// It has taken effect. A command also has an output.
    Applied(Option<Output>),
    /// The queues or the sessions have refused it, so it has changed no queue.
    Refused(Output),
    /// It repeats a write that an earlier entry has. It has changed no queue, and the client got the first answer again.
    Duplicate(Output),
}

impl StoredState {
    /// Returns the queues and sessions before the first entry of the log. Returns `None` if this version cannot read the snapshot.
    pub fn replica(&self) -> Option<Replica> {
        match &self.snapshot {
            Some(snapshot) => Replica::default().restored(snapshot.contents()?.1),
            None => Some(Replica::default()),
        }
    }

    /// Returns the outcome of each committed entry after the snapshot. `replica` is from [`StoredState::replica`].
    pub fn outcomes(&self, mut replica: Replica) -> Vec<Outcome> {
        let sessions = replica.queues().sessions();
        let mut last_writes: BTreeMap<_, _> =
            sessions.filter_map(|session| Some((session.id, session.last_write?))).collect();
        let committed = self.entries().take_while(|(index, _)| *index <= self.committed);
        let outcomes = committed.map(|(index, entry)| {
            let Payload::Command(command) = &entry.payload else {
                return Outcome::Applied(None);
            };
            let output = replica.apply(index, command);
            if let Command::Write { session, sequence, .. } = command
                && let Output::Answered(_) = output
                && last_writes.insert(*session, *sequence) == Some(*sequence)
            {
                return Outcome::Duplicate(output);
            }
            match output {
                Output::SessionOpened(_) | Output::Answered(Ok(_)) | Output::QueueLimitRaised | Output::Named => {
                    Outcome::Applied(Some(output))
                }
                Output::Answered(Err(_))
                | Output::SessionExpired
                | Output::OutOfSequence { .. }
                | Output::KeyReused
                | Output::TooManyKeys => Outcome::Refused(output),
            }
        });
        outcomes.collect()
    }
}

#[cfg(test)]
mod tests {
    use ftqueue::{Label, QueueId, Sequence, SessionId, Write};
    use node::Epoch;
    use node::wal::Identity;
    use raft_core::{Entry, HardState, LogIndex, NodeId, Snapshot, Term};
    use rand::rngs::ChaCha8Rng;
    use rand::{RngExt as _, SeedableRng as _};

    use super::*;
    use crate::config::StorageKind;

    /// Returns two sessions, and writes that are new, repeated, too early, too late, or of a session that does not exist.
    fn commands(rng: &mut ChaCha8Rng) -> Vec<Command> {
        let mut commands = vec![Command::OpenSession { nonce: 1 }, Command::OpenSession { nonce: 2 }];
        for step in 0..60 {
            let (index, qid) = (rng.random_range(1..4), QueueId(rng.random_range(1..3)));
            commands.push(Command::Write {
                session: SessionId { index, nonce: index },
                sequence: Sequence(step / 12 + rng.random_range(0..3)),
                write: match rng.random_range(0..4) {
                    0 => Write::CreateQueue { label: Label(qid.0 as i64) },
                    1 => Write::Pop { qid },
                    _ => Write::Push { qid, item: 42 },
                },
            });
        }
        commands
    }

    /// Returns the data of a node whose snapshot replaces the first `replaced` commands.
    fn stored(commands: &[Command], replaced: usize) -> StoredState {
        let mut replica = Replica::default();
        for (command, index) in commands[..replaced].iter().zip(1..) {
            replica.apply(LogIndex(index), command);
        }
        let entry = |command: &Command| Entry { term: Term(1), payload: Payload::Command(command.clone()) };
        StoredState {
            node: NodeId(1),
            identity: Identity::new(NodeId(1), &[NodeId(1)], Epoch::default()),
            storage: StorageKind::Log,
            served_at: None,
            hard_state: HardState::default(),
            snapshot: Some(Snapshot {
                last_included_index: LogIndex(replaced as u64),
                last_included_term: Term(1),
                data: Snapshot::pack(None, replica.snapshot()),
            }),
            log: commands[replaced..].iter().map(entry).collect(),
            committed: LogIndex(commands.len() as u64),
            is_confirmed: true,
        }
    }

    #[test]
    fn a_write_counts_as_applied_if_it_changes_the_queues_wherever_the_snapshot_ends() {
        let mut duplicates = 0;
        for seed in 0..sweep::size(10, 300) {
            let commands = commands(&mut ChaCha8Rng::seed_from_u64(seed));
            let outcomes = |replaced| {
                let state = stored(&commands, replaced);
                state.outcomes(state.replica().unwrap())
            };
            let (all, mut replica) = (outcomes(0), Replica::default());
            for (at, command) in commands.iter().enumerate() {
                assert_eq!(outcomes(at), all[at..], "seed {seed}");
                let sizes = |replica: &Replica| (replica.queues().queues().len(), replica.queues().item_count());
                let before = sizes(&replica);
                replica.apply(LogIndex(at as u64 + 1), command);
                let has_effect = sizes(&replica) != before || matches!(command, Command::OpenSession { .. });
                assert_eq!(matches!(all[at], Outcome::Applied(_)), has_effect, "seed {seed}, {at}");
                duplicates += usize::from(matches!(all[at], Outcome::Duplicate(Output::Answered(Ok(_)))));
            }
        }
        assert!(duplicates > 10, "{duplicates}");
    }
}
