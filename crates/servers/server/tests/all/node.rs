//! Uses a storage like a node does, and remembers the state that the next boot must find.

use ftqueue::{Command, Label, Sequence, SessionId, Write};
use node::Epoch;
use node::OpenDisk;
use node::storage::{Storage, StorageReadError};
use node::wal::{self, Identity, Writer};
use raft_core::{Entry, HardState, LogIndex, NodeId, Payload, Snapshot, Term};
use rand::RngExt as _;
use rand::rngs::ChaCha8Rng;
use server::store::StoredState;

pub(crate) const IDENTITY: Identity =
    Identity { node: NodeId(2), members: 3, member_set: node::wal::MemberSet(0b1110), epoch: Epoch(0) };

/// The state that a node must find after a restart.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct State {
    pub(crate) hard_state: HardState,
    pub(crate) snapshot: Option<Snapshot>,
    pub(crate) log: Vec<Entry<Command>>,
}

impl From<StoredState> for State {
    fn from(found: StoredState) -> State {
        State { hard_state: found.hard_state, snapshot: found.snapshot, log: found.log }
    }
}

/// The part of a node that writes to its storage. `state` includes changes that are not flushed yet.
pub(crate) struct TestNode<S> {
    pub(crate) storage: S,
    writer: Writer,
    flushed_bytes: u64,
    pub(crate) state: State,
}

/// A change that a node writes.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Change {
    Append(u8),
    Vote,
    Overwrite {
        back: u8,
    },
    Compact,
    /// A leader's snapshot, which contradicts the log.
    Install,
}

impl Change {
    pub(crate) fn drawn(rng: &mut ChaCha8Rng) -> Change {
        match rng.random_range(0..10) {
            0 => Change::Vote,
            1 => Change::Overwrite { back: rng.random_range(1..4) },
            2 if rng.random_ratio(1, 4) => Change::Install,
            2 => Change::Compact,
            _ => Change::Append(rng.random_range(1..5)),
        }
    }
}

impl<S: Storage> TestNode<S> {
    /// Boots from the contents of the storage.
    pub(crate) fn boot(mut storage: S) -> Result<TestNode<S>, StorageReadError> {
        let [first, second] = storage.read()?;
        let refused = |damage: wal::Damage| StorageReadError::Refused(damage.to_string(), node::protocol::Remedy::Wipe);
        let found = wal::recover(IDENTITY, [&first, &second]).map_err(refused)?;
        let again = [&first, &second][found.file][found.confirmed_bytes as usize..found.valid_bytes as usize].to_vec();
        let open = OpenDisk { file: found.file, keep: found.valid_bytes, again };
        storage.resume_at(&open).map_err(StorageReadError::Disk)?;
        if found.valid_bytes > 0 {
            storage.flush().map_err(StorageReadError::Disk)?;
        }
        Ok(TestNode {
            storage,
            writer: Writer::after(IDENTITY, &found),
            flushed_bytes: found.valid_bytes,
            state: State { hard_state: found.hard_state, snapshot: found.snapshot, log: found.log },
        })
    }

    fn first(&self) -> u64 {
        let snapshot = self.state.snapshot.as_ref();
        snapshot.map_or(0, |snapshot| snapshot.last_included_index.0)
    }

    /// Writes a change without a flush.
    pub(crate) fn write(&mut self, change: Change) {
        let mut bytes = Vec::new();
        let first = self.first();
        let State { hard_state, snapshot, log } = &mut self.state;
        let mut term = hard_state.term.max(Term(1));
        let entry = |term: Term, number: usize| Entry {
            term,
            payload: Payload::Command(Command::Write {
                session: SessionId { index: 1, nonce: 2 },
                sequence: Sequence(number as u64),
                write: Write::CreateQueue { label: Label(number as i64) },
            }),
        };
        match change {
            Change::Append(count) => {
                let new: Vec<_> = (0..usize::from(count)).map(|more| entry(term, log.len() + more)).collect();
                self.writer.batch(None, None, &new, &mut bytes);
                log.extend(new);
            }
            Change::Vote => {
                (term, *hard_state) =
                    (Term(term.0 + 1), HardState { term: Term(term.0 + 1), voted_for: Some(NodeId(3)) });
                debug_assert_eq!(term, hard_state.term);
                self.writer.batch(Some(*hard_state), None, &[], &mut bytes);
            }
            Change::Overwrite { back } => {
                let keep = log.len().saturating_sub(back.into());
                *hard_state = HardState { term: Term(term.0 + 1), voted_for: None };
                let new = [entry(hard_state.term, keep)];
                let from = LogIndex(first + keep as u64 + 1);
                self.writer.batch(Some(*hard_state), Some(from), &new, &mut bytes);
                log.truncate(keep);
                log.extend(new);
            }
            Change::Compact | Change::Install => {
                let gone = log.len() / 2;
                if let (Change::Install, 1..) = (change, gone) {
                    hard_state.term = Term(term.0 + 1);
                    log.truncate(gone + 1);
                    log.iter_mut().for_each(|entry| entry.term = hard_state.term);
                }
                let Some(last) = gone.checked_sub(1).map(|last| &log[last]) else {
                    return;
                };
                let new = Snapshot {
                    last_included_index: LogIndex(first + gone as u64),
                    last_included_term: last.term,
                    data: vec![gone as u8; 3_000],
                };
                log.drain(..gone);
                self.writer.start_new_file(&new, *hard_state, log, &mut bytes);
                self.flushed_bytes = 0;
                *snapshot = Some(new);
                self.storage.switch().unwrap();
            }
        }
        self.storage.append(&bytes).unwrap();
    }

    /// Flushes all changes. Returns false if the disk is full.
    pub(crate) fn flush(&mut self) -> bool {
        let is_done = self.storage.flush().unwrap();
        if is_done {
            let mut marker = Vec::new();
            self.writer.acknowledge(self.writer.written(), &mut marker);
            self.storage.append(&marker).unwrap();
        }
        is_done
    }
}
