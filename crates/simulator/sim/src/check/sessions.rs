//! Decides which writes in the log take effect, from the sessions that the log opens. It shares no code with [`ftqueue`].

use std::collections::{BTreeMap, BTreeSet};

use ftqueue::{FtQueue, KEY_LIFETIME_MS, KEYS_MAX, SESSIONS_MAX, Sequence, SessionId, SessionKey, SessionView};
use raft_core::LogIndex;

/// The open sessions. For each write, call [`Sessions::admits`], and then [`Sessions::applied`] if it returned true.
#[derive(Clone, Debug, Default)]
pub(super) struct Sessions {
    by_nonce: BTreeMap<u64, SessionView>,
    /// The sessions without a key by their last use, and those with a key by the log's time. Both expire from the front.
    plain: BTreeSet<(u64, SessionId)>,
    keyed: BTreeSet<(u64, SessionId)>,
    /// The key and the nonce of each write with a key that has changed the queues.
    done: BTreeSet<(u64, u64)>,
}

impl Sessions {
    /// Takes over the sessions of a state machine.
    pub(super) fn found(machine: &FtQueue) -> Sessions {
        let mut sessions = Sessions::default();
        machine.sessions().for_each(|session| sessions.put(session));
        sessions
    }

    pub(super) fn open(&mut self, index: LogIndex, nonce: u64) {
        self.put(self.used_at(index, nonce));
        if let Some(&(_, oldest)) = self.plain.first().filter(|_| self.plain.len() > SESSIONS_MAX) {
            self.take(oldest.nonce);
        }
    }

    pub(super) fn open_keyed(&mut self, index: LogIndex, nonce: u64, key: u64, elapsed_ms: u32) {
        let newest = self.keyed.last().copied();
        let opened_ms = newest.map_or(0, |(ms, _)| ms).saturating_add(elapsed_ms.into());
        let mut session = self.used_at(index, nonce);
        let surplus = (self.keyed.len() + 1).saturating_sub(SESSIONS_MAX);
        let oldest = self.keyed.iter().take(surplus.min(2));
        let expired = oldest.filter(|(ms, _)| opened_ms - ms >= KEY_LIFETIME_MS);
        for (_, id) in expired.copied().collect::<Vec<_>>() {
            self.take(id.nonce);
        }
        if session.key.is_some() || self.keyed.len() < KEYS_MAX {
            session.key = Some(SessionKey { key, opened_ms });
            self.put(session);
        } else if let Some(mut newest) = newest.and_then(|(_, id)| self.take(id.nonce)) {
            newest.key = newest.key.map(|key| SessionKey { opened_ms, ..key });
            self.put(newest);
        }
    }

    /// Reports whether the write at this log index is applied.
    pub(super) fn admits(&mut self, index: LogIndex, id: SessionId, sequence: Sequence) -> bool {
        let Some(session) = self.by_nonce.get_mut(&id.nonce).filter(|known| known.id == id) else {
            return false;
        };
        if self.plain.remove(&(session.last_used, id)) {
            self.plain.insert((index.0, id));
        }
        session.last_used = index.0;
        let is_taken = |SessionKey { key, .. }| self.done.range((key, 0)..=(key, u64::MAX)).next().is_some();
        sequence.0 == session.last_write.map_or(0, |last| last.0).saturating_add(1)
            && !session.key.is_some_and(is_taken)
    }

    /// Notes an applied write, and whether it has changed the queues.
    pub(super) fn applied(&mut self, id: SessionId, sequence: Sequence, is_done: bool) {
        if let Some(session) = self.by_nonce.get_mut(&id.nonce) {
            (session.last_write, session.is_done) = (Some(sequence), is_done);
            self.done.extend(session.key.filter(|_| is_done).map(|key| (key.key, id.nonce)));
        }
    }

    /// Returns the session with this nonce, or a new one, after its use at this log index.
    fn used_at(&self, index: LogIndex, nonce: u64) -> SessionView {
        let (id, last_used) = (SessionId { index: index.0, nonce }, index.0);
        match self.by_nonce.get(&nonce) {
            Some(known) => SessionView { last_used, ..*known },
            None => SessionView { id, last_used, last_write: None, is_done: false, key: None },
        }
    }

    fn put(&mut self, session: SessionView) {
        let id = session.id;
        self.take(id.nonce);
        match session.key {
            Some(key) => self.keyed.insert((key.opened_ms, id)),
            None => self.plain.insert((session.last_used, id)),
        };
        self.done.extend(session.key.filter(|_| session.is_done).map(|key| (key.key, id.nonce)));
        self.by_nonce.insert(id.nonce, session);
    }

    fn take(&mut self, nonce: u64) -> Option<SessionView> {
        let session = self.by_nonce.remove(&nonce)?;
        self.plain.remove(&(session.last_used, session.id));
        if let Some(key) = session.key {
            self.keyed.remove(&(key.opened_ms, session.id));
            self.done.remove(&(key.key, nonce));
        }
        Some(session)
    }
}

#[cfg(test)]
mod tests {
    use ftqueue::{Command, Label, Output, QueueId, Write};
    use rand::rngs::ChaCha8Rng;
    use rand::{RngExt as _, SeedableRng as _};

    use super::*;

    /// Keys are repeated, reused for other writes, sent without their keys, and expire.
    #[test]
    fn the_machine_has_the_same_sessions() {
        let (mut machine, mut sessions) = (FtQueue::default(), Sessions::default());
        let (mut rng, mut reused) = (ChaCha8Rng::seed_from_u64(1), 0);
        for index in (1..200_000).step_by(2) {
            let (nonce, elapsed_ms) = (rng.random_range(0..80_000), rng.random_range(0..12));
            let key = nonce / 2;
            let open = if rng.random() {
                sessions.open(LogIndex(index), nonce);
                Command::OpenSession { nonce }
            } else {
                sessions.open_keyed(LogIndex(index), nonce, key, elapsed_ms);
                Command::OpenKeyedSession { nonce, key, elapsed_ms }
            };
            let Output::SessionOpened(session) = machine.apply(index, &open) else { panic!("{open}") };
            let write = match rng.random_range(0..3) {
                0 => Write::CreateQueue { label: Label(1) },
                _ => Write::Push { qid: QueueId(1), item: 1 },
            };
            let sequence = Sequence(rng.random_range(1..3));
            let output = machine.apply(index + 1, &Command::Write { session, sequence, write });
            reused += u32::from(output == Output::KeyReused);
            if sessions.admits(LogIndex(index + 1), session, sequence) {
                sessions.applied(session, sequence, matches!(output, Output::Answered(Ok(_))));
            }
        }
        assert!(reused > 100 && machine.key_count() > SESSIONS_MAX, "{reused}, {}", machine.key_count());
        assert!(sessions.by_nonce == Sessions::found(&machine).by_nonce);
    }
}
