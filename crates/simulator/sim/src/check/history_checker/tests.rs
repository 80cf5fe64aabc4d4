//! Tests that the log must explain each call in full.
//!
//! A rollback can make the cluster issue a session twice. Then the state machine takes one client's write for a
//! repetition of another's.

use ftqueue::{Answer, QueueError, Sequence, SessionId};

use super::*;
use crate::check::CallId;

/// Clients with their answers, and the log that should explain them.
#[derive(Default)]
struct Story {
    history_checker: HistoryChecker,
    now: Instant,
    index: LogIndex,
}

const SESSION: SessionId = SessionId { index: 1, nonce: 7 };

impl Story {
    /// Creates the first queue, in this session.
    fn new() -> Story {
        let mut story = Story::default();
        story.logged(&Command::OpenSession { nonce: SESSION.nonce });
        let made = story.asks(0, "create_queue 7", 1);
        story.stands("create_queue 7", 1);
        story.is_told(made, Ok(Answer::Qid(QueueId(1))));
        story
    }

    fn logged(&mut self, command: &Command) {
        self.index = self.index.next();
        self.history_checker.committed(self.index, command);
    }

    /// A client invokes an operation, in the session that others use, too.
    fn asks(&mut self, client: u16, operation: &str, sequence: u64) -> CallId {
        self.now = self.now + Duration(1_000);
        let operation: Operation = operation.parse().unwrap();
        let call = self.history_checker.history.invoke(client, operation.clone(), self.now);
        if let Operation::Write(_) = operation {
            self.history_checker.history.sent(call, (SESSION, Sequence(sequence)));
        }
        call
    }

    /// Adds the write to the log.
    fn stands(&mut self, operation: &str, sequence: u64) {
        let Operation::Write(write) = operation.parse().unwrap() else { panic!("{operation} is no write") };
        self.logged(&Command::Write { session: SESSION, sequence: Sequence(sequence), write });
    }

    fn is_told(&mut self, call: CallId, result: Result<Answer, QueueError>) {
        self.now = self.now + Duration(1_000);
        self.history_checker.history.answer(call, result, self.now);
    }

    /// Invokes an operation, adds it to the log, and returns this answer.
    fn does(&mut self, operation: &str, sequence: u64, result: Result<Answer, QueueError>) {
        let call = self.asks(1, operation, sequence);
        self.stands(operation, sequence);
        self.is_told(call, result);
    }

    fn verdict(&mut self) -> Option<Guarantee> {
        let verdict = self.history_checker.judge(self.now, Instant::NEVER);
        assert_eq!(self.history_checker.judged().unjudged, None);
        verdict.err().map(|violation| violation.guarantee)
    }
}

/// Two clients push with the same session and number. The state machine applies the first and takes the second for its
/// repetition. Both are answered ok.
fn one_of_two_pushes_is_lost() -> Story {
    let mut story = Story::new();
    let pushes = [story.asks(1, "push 1 10", 2), story.asks(2, "push 1 20", 2)];
    story.stands("push 1 10", 2);
    story.stands("push 1 20", 2);
    for push in pushes {
        story.is_told(push, Ok(Answer::Pushed));
    }
    story
}

#[test]
fn a_push_that_was_taken_for_the_repeat_of_another_is_missed_by_the_pops() {
    let mut story = one_of_two_pushes_is_lost();
    story.does("pop 1", 3, Ok(Answer::Item(10)));
    story.does("pop 1", 4, Err(QueueError::Empty));
    assert_eq!(story.verdict(), Some(Guarantee::Linearizable));
}

#[test]
fn a_push_that_was_taken_for_the_repeat_of_another_is_missed_by_a_look() {
    let mut story = one_of_two_pushes_is_lost();
    let look = story.asks(2, "qsize 1", 0);
    story.is_told(look, Ok(Answer::Size(1)));
    assert_eq!(story.verdict(), Some(Guarantee::Linearizable));
}

#[test]
fn a_pop_that_was_taken_for_the_repeat_of_another_gives_an_item_twice() {
    let mut story = Story::new();
    story.does("push 1 10", 2, Ok(Answer::Pushed));
    story.does("push 1 20", 3, Ok(Answer::Pushed));
    let pops = [story.asks(1, "pop 1", 4), story.asks(2, "pop 1", 4)];
    story.stands("pop 1", 4);
    story.stands("pop 1", 4);
    for pop in pops {
        story.is_told(pop, Ok(Answer::Item(10)));
    }
    assert_eq!(story.verdict(), Some(Guarantee::Linearizable));
}

/// The log may have a write twice, and the client may get one answer, a late one, or none. That is correct.
#[test]
fn a_write_that_was_sent_again_explains_its_one_call() {
    let mut story = Story::new();
    let push = story.asks(1, "push 1 10", 2);
    story.stands("push 1 10", 2);
    story.stands("push 1 10", 2);
    story.is_told(push, Ok(Answer::Pushed));
    story.does("pop 1", 3, Ok(Answer::Item(10)));
    story.does("pop 1", 4, Err(QueueError::Empty));
    assert_eq!(story.verdict(), None);
    assert_eq!(story.history_checker.judged().calls, 4);
}

/// A write is in the log before a call that returned before the write was invoked. So it cannot be the same write.
#[test]
fn a_write_that_was_applied_before_it_was_asked_is_not_explained() {
    let mut story = Story::new();
    story.stands("push 1 10", 2);
    let look = story.asks(2, "top 1", 0);
    story.is_told(look, Ok(Answer::Item(10)));
    let push = story.asks(1, "push 1 10", 2);
    story.is_told(push, Ok(Answer::Pushed));
    assert_eq!(story.verdict(), Some(Guarantee::Linearizable));
}

/// The verdict is the same whether the calls are judged one by one, as by a page, or at once.
#[test]
fn what_is_explained_stays_explained() {
    let mut story = Story::new();
    for turn in 0..50 {
        let item = 100 + turn;
        let push = story.asks(1, &format!("push 1 {item}"), 2 + 2 * turn);
        assert_eq!(story.history_checker.judge(story.now, Instant(0)), Ok(()));
        story.stands(&format!("push 1 {item}"), 2 + 2 * turn);
        story.is_told(push, Ok(Answer::Pushed));
        let pop = story.asks(2, "pop 1", 3 + 2 * turn);
        story.is_told(pop, Ok(Answer::Item(item as i64)));
        // The log is late. It does not explain the pop yet, and that is no violation.
        assert_eq!(story.history_checker.judge(story.now, Instant(0)), Ok(()));
        assert_eq!(story.history_checker.judged().calls, 2 + 2 * turn);
        story.stands("pop 1", 3 + 2 * turn);
    }
    assert_eq!(story.verdict(), None);
    assert_eq!(story.history_checker.judged().calls, 101);
}
