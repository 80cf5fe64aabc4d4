//! Checks that the store serves each operation while there is no fault.
//!
//! A call that fails has no effect, so a history of failed calls is linearizable, and a store that refuses every
//! compare-and-set would pass. The probe uses a register that no other client touches, where only one answer is right.

mod denial;

use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use crate::clients::{Ended, Request};
use crate::problem::Problem;
use crate::session::Session;

/// The time between two attempts, so that a store that refuses at once does not fill the run with calls.
const PAUSE: Duration = Duration::from_millis(100);
/// The operations of an attempt, in their order.
const OPERATIONS: [&str; 3] = ["write", "cas", "read"];

/// How an attempt has ended.
enum Attempt {
    Served,
    /// The store has claimed that the register lacks the value that it had just confirmed.
    Denied,
    /// This call has failed or timed out, which also happens to a correct Raft during an election.
    Failed(Ended),
}

/// Tries each operation until it succeeds. Breaks if the store has given a wrong answer, which is then recorded.
///
/// # Errors
/// An operation has not succeeded within the test's patience.
pub(super) fn run(session: &mut Session<'_>) -> Result<ControlFlow<()>, Problem> {
    if session.options.rate == 0.0 {
        return Ok(ControlFlow::Continue(()));
    }
    "no fault: trying each operation".clone_into(&mut session.phase);
    let began = Instant::now();
    let mut failures = Vec::new();
    while failures.is_empty() || began.elapsed() < session.options.patience {
        match attempt(session)? {
            Attempt::Served => return Ok(ControlFlow::Continue(())),
            Attempt::Denied => return Ok(ControlFlow::Break(())),
            Attempt::Failed(call) => failures.push(call),
        }
        session.wait(PAUSE, |_| false)?;
    }
    // An attempt ends at its first failure, so the earlier operations have succeeded in the attempt that got furthest.
    let progress = |call: &Ended| OPERATIONS.iter().position(|operation| *operation == call.r#type);
    let furthest = failures.into_iter().max_by_key(progress).expect("there was an attempt");
    Err(Problem::NeverServed {
        operation: furthest.r#type,
        waited: session.options.patience,
        error: furthest.error.map(|error| error.to_string()),
        last_words: session.last_words(),
    })
}

fn attempt(session: &mut Session<'_>) -> Result<Attempt, Problem> {
    // Many programs serve only at their leader, and not every program's leader can be recognised.
    let latest_write = session.clients.ended.iter().rfind(|call| call.is_ok && !call.is_read);
    let node = latest_write.map_or(0, |call| call.node);
    let key = session.clients.write_new_register(node);
    let write = answer(session, key)?;
    if !write.is_ok {
        return Ok(Attempt::Failed(write));
    }

    let value = write.value;
    session.clients.ask(node, key, Request::Cas { from: value });
    let cas = answer(session, key)?;
    if let Some(error) = cas.error.as_ref().filter(|error| error.denies_the_value()) {
        session.record(denial::record(session.now_us(), &cas, value, error));
        return Ok(Attempt::Denied);
    }
    if !cas.is_ok {
        return Ok(Attempt::Failed(cas));
    }

    // The same compare-and-set must now fail and change nothing. The check of the history judges its answer and the
    // read.
    session.clients.ask(node, key, Request::Cas { from: value });
    answer(session, key)?;
    session.clients.ask(node, key, Request::Read);
    let read = answer(session, key)?;
    Ok(if read.is_ok { Attempt::Served } else { Attempt::Failed(read) })
}

/// Waits until the open call on this register is answered or times out, and returns it.
fn answer(session: &mut Session<'_>, key: usize) -> Result<Ended, Problem> {
    while !session.wait(PAUSE, |session| !session.clients.has_errands())? {}
    let call = session.clients.ended.iter().rfind(|call| call.key == key);
    Ok(call.expect("each call ends").clone())
}
