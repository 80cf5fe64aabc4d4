use super::*;
use crate::KEY_LIFETIME_MS;

const PUSHED: Output = Output::Answered(Ok(Answer::Pushed));
const LIFETIME_MS: u32 = KEY_LIFETIME_MS as u32;

/// A machine with one queue, and the last index of its log.
struct Log(FtQueue, u64);

impl Log {
    fn new(sessions_max: usize, keys_max: usize) -> Log {
        let mut machine = FtQueue::with_limits(Limits { sessions_max, keys_max, ..Limits::default() });
        machine.create(Label(7)).unwrap();
        Log(machine, 0)
    }

    /// Opens a session with this command, and pushes an item in it.
    fn push_after(&mut self, open: &Command, qid: u64) -> Output {
        self.1 += 2;
        let session = match self.0.apply(self.1 - 1, open) {
            Output::SessionOpened(session) => session,
            refused => return refused,
        };
        let (sequence, write) = (Sequence(1), Write::Push { qid: QueueId(qid), item: 42 });
        self.0.apply(self.1, &Command::Write { session, sequence, write })
    }

    fn push(&mut self, key: u64, elapsed_ms: u32) -> Output {
        self.push_after(&Command::OpenKeyedSession { nonce: key, key, elapsed_ms }, 1)
    }

    fn restart_from_snapshot(&mut self) {
        let restored: FtQueue = postcard::from_bytes(&postcard::to_vec(&self.0).unwrap()).unwrap();
        let restored = FtQueue { limits: self.0.limits, ..restored };
        assert_eq!(restored, self.0);
        self.0 = restored;
    }
}

#[test]
fn a_key_outlives_any_number_of_other_sessions() {
    let mut log = Log::new(SESSIONS_MAX, KEYS_MAX);
    for key in 0..SESSIONS_MAX as u64 + 9 {
        log.push(key, 1);
        log.push_after(&Command::OpenSession { nonce: !key }, 1);
    }
    log.restart_from_snapshot();
    let items = log.0.item_count();
    assert_eq!((log.push(0, 1), log.0.item_count()), (PUSHED, items));
}

#[test]
fn new_keys_are_refused_until_old_ones_may_expire() {
    let mut log = Log::new(2, 4);
    for key in 0..4 {
        assert_eq!(log.push(key, 0), PUSHED);
    }
    assert_eq!((log.push(3, 0), log.0.item_count()), (PUSHED, 4));
    assert_eq!(log.push(4, LIFETIME_MS - 1), Output::TooManyKeys);
    log.restart_from_snapshot();
    assert_eq!((log.push(4, 1), log.0.key_count()), (PUSHED, 3));
    for key in 5..9 {
        assert_eq!((log.push(key, LIFETIME_MS), log.0.key_count()), (PUSHED, 2));
    }
}

#[test]
fn a_key_belongs_to_the_first_write_that_changes_the_queues() {
    let mut log = Log::new(9, 9);
    let open = |nonce| Command::OpenKeyedSession { nonce, key: 5, elapsed_ms: 0 };
    assert_eq!(log.push_after(&open(1), 9), Output::Answered(Err(QueueError::NoSuchQueue)));
    assert_eq!(log.push_after(&open(2), 1), PUSHED);
    log.restart_from_snapshot();
    assert_eq!(log.push_after(&open(3), 1), Output::KeyReused);
    assert_eq!((log.push_after(&open(2), 1), log.0.item_count()), (PUSHED, 1));
}

/// Logs of earlier releases can open the session of a write without its key.
#[test]
fn a_write_is_the_same_with_and_without_its_key() {
    let mut log = Log::new(9, 9);
    log.push_after(&Command::OpenSession { nonce: 1 }, 1);
    assert_eq!((log.push(1, 0), log.push(2, 0)), (PUSHED, PUSHED));
    assert_eq!(log.push_after(&Command::OpenSession { nonce: 2 }, 1), PUSHED);
    assert_eq!(log.0.item_count(), 2);
}
