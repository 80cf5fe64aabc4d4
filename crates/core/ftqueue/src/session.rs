//! The sessions of clients. With them, the machine recognizes a write that a client sends again, and applies it only once.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::digest::{WordHash, hash_words};
use crate::{Answer, KEY_LIFETIME_MS, Output, QueueError, Sequence, SessionId};

/// The most sessions that expire when one with a key is opened. More than one lets their number shrink again, and few keep a command quick.
const EXPIRED_AT_ONCE_MAX: usize = 2;

/// All open sessions.
///
/// 1. A client opens a session with [`Sessions::open`]. If there are too many, the least recently used one expires.
/// 2. For each write, [`Sessions::write`] decides whether the machine applies it, and stores the answer.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sessions {
    open: BTreeMap<SessionId, OpenSession>,
    /// The sessions without a key, by [`OpenSession::listed_at`]. A write leaves this order alone, because only an expiry needs it.
    by_use: BTreeSet<(u64, SessionId)>,
    /// The sessions with a key, by the log's time when they were last opened. The last of them has the current time.
    by_time: BTreeSet<(u64, SessionId)>,
    /// The sessions with a key whose write has changed the queues, by their key.
    done: BTreeSet<(u64, SessionId)>,
    /// All sessions, by their nonce.
    by_nonce: BTreeSet<(u64, SessionId)>,
    /// The sum of the digests of all sessions.
    digest: u64,
}

impl PartialEq for Sessions {
    /// Compares the sessions themselves. Everything else is derived from them.
    fn eq(&self, other: &Sessions) -> bool {
        self.digest == other.digest && self.iter().eq(other.iter())
    }
}

impl Eq for Sessions {}

/// A session, with what is derived from it.
#[derive(Clone, Debug)]
struct OpenSession {
    session: Session,
    /// The log index of its last use, or of an earlier one.
    listed_at: u64,
    /// The start of its digest, which depends only on its id.
    id_hash: WordHash,
    digest: u64,
}

/// The state of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "(u64, StoredSession)", into = "(u64, StoredSession)")]
pub(crate) struct Session {
    /// The log index of the last command that named the session.
    pub(crate) last_used: u64,
    /// The last applied write, and its answer.
    pub(crate) last: Option<LastWrite>,
    pub(crate) key: Option<SessionKey>,
}

type LastWrite = (Sequence, Result<Answer, QueueError>);

/// The key of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionKey {
    /// The key that the caller has chosen.
    pub key: u64,
    /// The log's time when the session was last opened, in milliseconds.
    pub opened_ms: u64,
}

/// The last write and the key of a session in a snapshot. In postcard, the first two variants have the bytes of an `Option`, which is what
/// snapshots without keys contain.
#[derive(Serialize, Deserialize)]
enum StoredSession {
    Unused,
    Used(LastWrite),
    Keyed(SessionKey, Option<LastWrite>),
}

impl From<Session> for (u64, StoredSession) {
    fn from(session: Session) -> (u64, StoredSession) {
        let stored = match (session.key, session.last) {
            (None, None) => StoredSession::Unused,
            (None, Some(last)) => StoredSession::Used(last),
            (Some(key), last) => StoredSession::Keyed(key, last),
        };
        (session.last_used, stored)
    }
}

impl From<(u64, StoredSession)> for Session {
    fn from((last_used, stored): (u64, StoredSession)) -> Session {
        let (key, last) = match stored {
            StoredSession::Unused => (None, None),
            StoredSession::Used(last) => (None, Some(last)),
            StoredSession::Keyed(key, last) => (Some(key), last),
        };
        Session { last_used, last, key }
    }
}

impl Sessions {
    /// Opens a session at this log index, with the client's nonce. If a session with this nonce is already open, returns its id instead. If
    /// there are then more than `sessions_max` sessions, the least recently used one expires.
    pub(crate) fn open(&mut self, index: u64, nonce: u64, sessions_max: usize) -> SessionId {
        let (id, session) = self.opened_at(index, nonce);
        self.replace(id, session);
        while self.by_use.len() > sessions_max.max(1) {
            let Some((listed_at, first)) = self.by_use.pop_first() else {
                break;
            };
            match self.open.get_mut(&first) {
                Some(open) if open.session.last_used > listed_at => {
                    open.listed_at = open.session.last_used;
                    self.by_use.insert((open.listed_at, first));
                }
                _ => self.remove(first),
            }
        }
        id
    }

    /// Opens a session with a key, or gives the key to the open session with this nonce. Old keys expire while there are `sessions_max` or
    /// more. Returns `None` if `keys_max` others remain.
    pub(crate) fn open_keyed(
        &mut self,
        index: u64,
        nonce: u64,
        key: SessionKey,
        sessions_max: usize,
        keys_max: usize,
    ) -> Option<SessionId> {
        let (id, session) = self.opened_at(index, nonce);
        for _ in 0..EXPIRED_AT_ONCE_MAX {
            if let Some(&(opened_ms, oldest)) = self.by_time.first()
                && self.by_time.len() >= sessions_max
                && key.opened_ms - opened_ms >= KEY_LIFETIME_MS
            {
                self.remove(oldest);
            }
        }
        if session.key.is_some() || self.by_time.len() < keys_max {
            let key = Some(key);
            self.replace(id, Session { key, ..session });
            return Some(id);
        }
        // The time must advance all the same, or no key would ever expire.
        let (_, newest) = *self.by_time.last()?;
        let mut session = self.open.get(&newest)?.session;
        session.key.as_mut()?.opened_ms = key.opened_ms;
        self.replace(newest, session);
        None
    }

    /// Returns the log's time, in milliseconds.
    pub(crate) fn now_ms(&self) -> u64 {
        self.by_time.last().map_or(0, |(opened_ms, _)| *opened_ms)
    }

    /// Returns the open session with this nonce, or a new one, as it is after its use at this log index.
    fn opened_at(&self, index: u64, nonce: u64) -> (SessionId, Session) {
        let id = first_with(&self.by_nonce, nonce).unwrap_or(SessionId { index, nonce });
        let known = self.open.get(&id).map(|open| open.session);
        let (last, key) = known.map_or((None, None), |known| (known.last, known.key));
        (id, Session { last_used: index, last, key })
    }

    /// Handles a write at this log index, and returns its answer. Calls `apply` only if the write is new.
    ///
    /// A session is known only if index and nonce are both equal: after a rollback, a new session can have the index of an undone one. Every
    /// command that names a session counts as use, applied or not, because it shows that the client is alive.
    pub(crate) fn write(
        &mut self,
        index: u64,
        id: SessionId,
        sequence: Sequence,
        apply: impl FnOnce() -> Result<Answer, QueueError>,
    ) -> Output {
        let Some(open) = self.open.get_mut(&id) else {
            return Output::SessionExpired;
        };
        // Only an altered snapshot has a use after the present index.
        if index < open.listed_at && self.by_use.remove(&(open.listed_at, id)) {
            open.listed_at = index;
            self.by_use.insert((index, id));
        }
        let session = &mut open.session;
        session.last_used = index;
        let output = match session.last {
            Some((last, answer)) if last == sequence => Output::Answered(answer),
            _ if sequence != session.next() => Output::OutOfSequence { next: session.next() },
            _ if session.key.is_some_and(|key| first_with(&self.done, key.key).is_some()) => Output::KeyReused,
            _ => {
                let answer = apply();
                session.last = Some((sequence, answer));
                if let (Some(key), Ok(_)) = (session.key, answer) {
                    self.done.insert((key.key, id));
                }
                Output::Answered(answer)
            }
        };
        let digest = session.digest(open.id_hash);
        self.digest = self.digest.wrapping_sub(open.digest).wrapping_add(digest);
        open.digest = digest;
        output
    }

    /// Inserts a session with this state, or replaces its state.
    pub(crate) fn replace(&mut self, id: SessionId, session: Session) {
        self.remove(id);
        let id_hash = WordHash::start(6, [id.index, id.nonce]);
        let digest = session.digest(id_hash);
        self.digest = self.digest.wrapping_add(digest);
        if let Some(key) = session.key {
            self.by_time.insert((key.opened_ms, id));
            if session.is_done() {
                self.done.insert((key.key, id));
            }
        } else {
            self.by_use.insert((session.last_used, id));
        }
        self.by_nonce.insert((id.nonce, id));
        let open = OpenSession { session, listed_at: session.last_used, id_hash, digest };
        self.open.insert(id, open);
    }

    /// Returns the number of the last write that an open session has answered.
    pub(crate) fn last_write(&self, id: SessionId) -> Option<Sequence> {
        self.open.get(&id)?.session.last.map(|(sequence, _)| sequence)
    }

    /// Returns the number of open sessions.
    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }

    /// Returns the number of open sessions with a key.
    pub(crate) fn key_count(&self) -> usize {
        self.by_time.len()
    }

    /// Returns all open sessions, by ascending id.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (SessionId, Session)> + '_ {
        self.open.iter().map(|(id, open)| (*id, open.session))
    }

    /// Returns a hash of all open sessions.
    pub(crate) fn digest(&self) -> u64 {
        self.digest
    }

    fn remove(&mut self, id: SessionId) {
        if let Some(open) = self.open.remove(&id) {
            self.digest = self.digest.wrapping_sub(open.digest);
            self.by_use.remove(&(open.listed_at, id));
            self.by_nonce.remove(&(id.nonce, id));
            if let Some(key) = open.session.key {
                self.by_time.remove(&(key.opened_ms, id));
                self.done.remove(&(key.key, id));
            }
        }
    }
}

/// Returns the first session that an index lists under this number.
fn first_with(index: &BTreeSet<(u64, SessionId)>, number: u64) -> Option<SessionId> {
    let (found, id) = index.range((number, SessionId { index: 0, nonce: 0 })..).next()?;
    (*found == number).then_some(*id)
}

impl Session {
    /// Reports whether the last write has changed the queues.
    pub(crate) fn is_done(&self) -> bool {
        matches!(self.last, Some((_, Ok(_))))
    }

    /// Returns the number that the next write must have.
    fn next(&self) -> Sequence {
        Sequence(self.last.map_or(0, |(sequence, _)| sequence.0).saturating_add(1))
    }

    fn digest(&self, id_hash: WordHash) -> u64 {
        let (sequence, answer) = match self.last {
            None => (0, [0, 0]),
            Some((sequence, Ok(Answer::Qid(qid)))) => (sequence.0, [1, qid.0]),
            Some((sequence, Ok(Answer::Pushed))) => (sequence.0, [2, 0]),
            Some((sequence, Ok(Answer::Item(item)))) => (sequence.0, [3, item as u64]),
            Some((sequence, Ok(Answer::Size(size)))) => (sequence.0, [4, size]),
            Some((sequence, Err(QueueError::LabelTaken { qid }))) => (sequence.0, [5, qid.0]),
            Some((sequence, Err(QueueError::LabelOutOfRange))) => (sequence.0, [6, 0]),
            Some((sequence, Err(QueueError::NoSuchLabel))) => (sequence.0, [7, 0]),
            Some((sequence, Err(QueueError::NoSuchQueue))) => (sequence.0, [8, 0]),
            Some((sequence, Err(QueueError::Empty))) => (sequence.0, [9, 0]),
            Some((sequence, Err(QueueError::Full))) => (sequence.0, [10, 0]),
        };
        let digest = id_hash.finish([self.last_used, sequence, answer[0], answer[1]]);
        self.key.map_or(digest, |key| hash_words([digest, key.key, key.opened_ms]))
    }
}
