//! Prepares requests with an `Idempotency-Key` for the log.
//!
//! Keys expire by the log's time. The leader adds to each request how much time has passed since the previous one, by its monotonic clock. So a
//! wrong date on any machine expires no key, and neither does time without a leader.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use node::protocol::Request;

/// What a node needs to know for such requests. Pass each request of a client through [`KeyedRequests::prepare`].
#[derive(Default)]
pub(crate) struct KeyedRequests {
    /// While the node leads: the instant up to which time was added to requests.
    counted: Mutex<Option<Instant>>,
}

impl KeyedRequests {
    /// Notes since when the node leads. `None`: it is not the leader.
    pub(crate) fn set_leading(&self, since: Option<Instant>) {
        *self.counted() = since;
    }

    /// Returns the request with the time that has passed.
    pub(crate) fn prepare(&self, request: Request, now: Instant) -> Request {
        let Request::OpenKeyedSession { nonce, key, .. } = request else {
            return request;
        };
        let mut elapsed_ms = 0;
        if let Some(counted) = &mut *self.counted() {
            elapsed_ms = u32::try_from(now.duration_since(*counted).as_millis()).unwrap_or(u32::MAX);
            *counted += Duration::from_millis(elapsed_ms.into());
        }
        Request::OpenKeyedSession { nonce, key, elapsed_ms }
    }

    /// Locks the data. A panic while it is locked leaves it usable.
    fn counted(&self) -> MutexGuard<'_, Option<Instant>> {
        self.counted.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keyed(elapsed_ms: u32) -> Request {
        Request::OpenKeyedSession { nonce: 1, key: 2, elapsed_ms }
    }

    #[test]
    fn only_time_as_leader_counts() {
        let (keys, start) = (KeyedRequests::default(), Instant::now());
        let at = |us| start + Duration::from_micros(us);
        assert_eq!(keys.prepare(keyed(99), at(5_000)), keyed(0));
        keys.set_leading(Some(at(9_000)));
        for (us, ms) in [(9_600, 0), (10_200, 1), (17_000, 7)] {
            assert_eq!(keys.prepare(keyed(99), at(us)), keyed(ms));
        }
    }
}
