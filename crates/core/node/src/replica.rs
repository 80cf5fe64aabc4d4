//! The state machine of a node, as the core uses it: the queues and sessions of `ftqueue`.

use ftqueue::{Command, FtQueue, Output, Sequence, SessionId, Write};
use raft_core::{LogIndex, Machine, Rules, SNAPSHOT_BYTES_MAX};
use serde::{Deserialize, Serialize};

use crate::codec;
use crate::compat::snapshot_versions;

/// The version of the snapshot format.
const SNAPSHOT_VERSION: u8 = 6;

/// The queues and client sessions of one node.
///
/// The core applies committed commands to it in log order. Each of the three switches removes one safety rule, for runs that show
/// what the rule is for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replica {
    queues: FtQueue,
    /// Whether a write that a client sends twice is applied twice.
    repeats: bool,
    /// Whether the log index alone identifies a session, without its nonce.
    ignores_nonces: bool,
    /// Whether snapshots omit the sessions.
    forgets_sessions: bool,
}

impl Replica {
    /// Creates an empty state machine that follows `rules`.
    pub fn new(rules: &Rules) -> Replica {
        Replica {
            queues: FtQueue::default(),
            repeats: !rules.deduplicate_in_machine,
            ignores_nonces: !rules.session_carries_nonce,
            forgets_sessions: !rules.sessions_in_snapshot,
        }
    }

    /// Returns the command as if it belonged to the session that was opened at its log index, whatever its nonce.
    fn without_nonce(&self, command: &Command) -> Command {
        let Command::Write { session, sequence, write } = command.clone() else {
            return command.clone();
        };
        let mut known = self.queues.sessions().map(|session| session.id);
        Command::Write { session: known.find(|known| known.index == session.index).unwrap_or(session), sequence, write }
    }

    /// Returns the same queues and sessions, for a history that has no name yet.
    pub(crate) fn without_name(mut self) -> Replica {
        self.queues.forget_history();
        self
    }

    /// Returns the queues and sessions.
    pub fn queues(&self) -> &FtQueue {
        &self.queues
    }
}

impl Machine for Replica {
    type Command = Command;
    type Output = Output;

    fn apply(&mut self, index: LogIndex, command: &Command) -> Output {
        let replaced = self.ignores_nonces.then(|| self.without_nonce(command));
        let command = replaced.as_ref().unwrap_or(command);
        if let (true, Command::Write { write, .. }) = (self.repeats, command) {
            // Each write gets a new session, which has no earlier write to recognise it by.
            let nonce = index.0;
            self.queues.apply(index.0, &Command::OpenSession { nonce });
            let session = SessionId { index: index.0, nonce };
            let sequence = Sequence(1);
            return self.queues.apply(index.0, &Command::Write { session, sequence, write: write.clone() });
        }
        self.queues.apply(index.0, command)
    }

    fn snapshot(&self) -> Vec<u8> {
        let version = snapshot_versions::earlier_for(&self.queues).unwrap_or(SNAPSHOT_VERSION);
        if self.forgets_sessions {
            codec::encode_as(version, &self.queues.without_sessions())
        } else {
            codec::encode_as(version, &self.queues)
        }
    }

    fn restored(&self, snapshot: &[u8]) -> Option<Replica> {
        let version =
            *snapshot.first().filter(|version| (snapshot_versions::OLDEST..=SNAPSHOT_VERSION).contains(version))?;
        let queues = codec::decode_as(version, SNAPSHOT_BYTES_MAX, snapshot).ok()?;
        Some(Replica { queues, ..*self })
    }

    fn set_rules(&mut self, rules: &Rules) {
        *self = Replica { queues: std::mem::take(&mut self.queues), ..Replica::new(rules) };
    }

    /// Returns the largest size that postcard can need: 1 byte for a variant, 10 for a 64-bit number.
    fn wire_bytes(command: &Command) -> usize {
        match command {
            Command::RaiseQueueLimit => 1,
            Command::AdmitDisk { .. } => 2,
            Command::OpenSession { .. } | Command::NameHistory { .. } => 11,
            Command::OpenKeyedSession { .. } => 26,
            Command::Write { write: Write::PushAll { items, .. }, .. } => 44 + 10 * items.as_slice().len(),
            Command::Write { .. } => 52,
        }
    }
}
