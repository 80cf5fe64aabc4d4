//! Ends a server in order: it accepts no further operations, and answers those that it has accepted.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

use crate::system;

/// The time that the cluster has for accepted operations after a signal. Container engines and service managers kill a slow process.
pub(crate) const RESULTS_MAX: Duration = Duration::from_millis(1_200);
/// The further time for sending the last answers.
const CLOSING_MAX: Duration = Duration::from_millis(300);
/// The time for which a closing server still reads an idle connection, because a message may be on its way.
pub(crate) const GRACE: Duration = Duration::from_millis(100);

/// Why a server refuses an operation or gives it up.
pub(crate) const STOPS: &str = "this server is shutting down";

/// The end of a server. Clones belong to the same server.
///
/// The network registers each operation and each connection of a client. Another thread calls [`Shutdown::finish`], and then ends the
/// process.
#[derive(Clone, Default)]
pub struct Shutdown(Arc<Inner>);

#[derive(Default)]
struct Inner {
    phase: watch::Sender<Phase>,
    /// These two send nothing. Each of their receivers is a [`Hold`].
    operations: watch::Sender<()>,
    connections: watch::Sender<()>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    #[default]
    Serving,
    /// The server refuses new operations. It still listens, because accepted operations and a transfer of the leadership may need new connections.
    Refusing,
    /// The server gives up the remaining operations, stops listening, and closes each connection after its answer.
    Closing,
}

/// Delays the end of a server until it is dropped, or the time is up.
#[must_use]
pub(crate) struct Hold {
    _receiver: watch::Receiver<()>,
}

impl Shutdown {
    /// Answers all accepted requests and closes the connections of clients. Returns when the process can end, after 1.5 s at the latest.
    pub fn finish(&self) {
        self.finish_with(RESULTS_MAX, async {});
    }

    /// Works like [`Shutdown::finish`], but gives accepted operations `results_max`. Also waits that long for `duties`.
    pub(crate) fn finish_with(&self, results_max: Duration, duties: impl Future<Output = ()>) {
        let _ = system::block_on(async {
            let until = Instant::now() + results_max;
            self.advance(Phase::Refusing);
            let _ = timeout_at(until, async { tokio::join!(duties, self.0.operations.closed()) }).await;
            self.advance(Phase::Closing);
            let _ = timeout_at(until + CLOSING_MAX, self.0.connections.closed()).await;
        });
    }

    /// Never goes back, because a signal and the end of the supervisor can both stop a node.
    fn advance(&self, to: Phase) {
        self.0.phase.send_modify(|phase| *phase = to.max(*phase));
    }

    /// Reports whether the server refuses new operations.
    pub(crate) fn has_begun(&self) -> bool {
        *self.0.phase.borrow() > Phase::Serving
    }

    /// Accepts an operation. Returns `None` if the server must refuse it.
    pub(crate) fn accept_operation(&self) -> Option<Hold> {
        let hold = Hold { _receiver: self.0.operations.subscribe() };
        (!self.has_begun()).then_some(hold)
    }

    /// Registers a connection that the server must close before it ends.
    pub(crate) fn hold_connection(&self) -> Hold {
        Hold { _receiver: self.0.connections.subscribe() }
    }

    /// Waits until the server closes its connections.
    pub(crate) async fn closing(&self) {
        let mut phase = self.0.phase.subscribe();
        // This value keeps the channel open.
        let _ = phase.wait_for(|phase| *phase == Phase::Closing).await;
    }

    /// Returns the result of `work`, or `None` if the server closes its connections first.
    pub(crate) async fn until_closing<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            biased;
            done = work => Some(done),
            () = self.closing() => None,
        }
    }
}
