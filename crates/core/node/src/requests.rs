//! The client requests that a node has not answered yet.

use std::collections::BTreeMap;

use ftqueue::{Command, FtQueue, Operation, Output};
use raft_core::{Outcome, Ticket};
use serde::{Deserialize, Serialize};

use crate::protocol::{Reply, Request, RequestId};

/// Open requests, by the ticket that the core uses for each. The core limits the number of waiting tickets and settles every ticket, so
/// this map is bounded too.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Requests {
    open: BTreeMap<Ticket, (RequestId, Request)>,
    opened: u64,
}

impl Requests {
    /// Adds a request and returns its ticket.
    pub(crate) fn open(&mut self, request: RequestId, body: Request) -> Ticket {
        let ticket = self.next_ticket();
        self.open.insert(ticket, (request, body));
        ticket
    }

    /// Returns the open requests, oldest first.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (RequestId, &Request)> {
        self.open.values().map(|(request, body)| (*request, body))
    }

    /// Returns a new ticket. Unless it belongs to a request, its outcome gets no reply.
    pub(crate) fn next_ticket(&mut self) -> Ticket {
        self.opened += 1;
        Ticket(self.opened)
    }

    /// Returns the reply to the request of a ticket, or `None` if this outcome is not final. A read is answered from the current `queues`.
    pub(crate) fn settle(
        &mut self,
        ticket: Ticket,
        outcome: Outcome<Output>,
        queues: &FtQueue,
    ) -> Option<(RequestId, Reply)> {
        if let Outcome::Accepted { .. } = outcome {
            return None;
        }
        let (request, body) = self.open.remove(&ticket)?;
        let reply = match (outcome, body) {
            (Outcome::Applied { output, .. }, _) => output.into(),
            (Outcome::ReadReady { .. }, Request::Read(read)) => Reply::Answered(queues.read(&read)),
            (Outcome::Done, _) | (Outcome::ReadReady { .. }, Request::Admin(_)) => Reply::Admin(Ok(())),
            (Outcome::Refused(refusal), _) => Reply::Admin(Err(refusal)),
            (Outcome::NotLeader { leader }, _) => Reply::NotLeader { leader },
            (Outcome::Lost { leader }, _) => Reply::Lost { leader },
            // Only `Busy` occurs: the core reports `ReadReady` for no write, and `Accepted` has returned above.
            (Outcome::Busy | Outcome::ReadReady { .. } | Outcome::Accepted { .. }, _) => Reply::Busy,
        };
        Some((request, reply))
    }
}

impl Request {
    /// Returns the command for the log. A read and an admin request have none.
    pub fn command(self) -> Option<Command> {
        match self {
            Request::OpenSession { nonce } => Some(Command::OpenSession { nonce }),
            Request::Write { session, sequence, write } => Some(Command::Write { session, sequence, write }),
            Request::OpenKeyedSession { nonce, key, elapsed_ms } => {
                Some(Command::OpenKeyedSession { nonce, key, elapsed_ms })
            }
            Request::Read(_) | Request::Admin(_) => None,
        }
    }

    /// Returns the operation that a person called. A client opens sessions by itself, so they have none.
    pub fn operation(&self) -> Option<Operation> {
        match self {
            Request::OpenSession { .. } | Request::OpenKeyedSession { .. } | Request::Admin(_) => None,
            Request::Write { write, .. } => Some(Operation::Write(write.clone())),
            Request::Read(read) => Some(Operation::Read(*read)),
        }
    }
}

impl From<Output> for Reply {
    fn from(output: Output) -> Reply {
        match output {
            Output::SessionOpened(session) => Reply::SessionOpened(session),
            Output::Answered(answer) => Reply::Answered(answer),
            Output::KeyReused => Reply::KeyReused,
            Output::TooManyKeys => Reply::Busy,
            Output::QueueLimitRaised | Output::Named => Reply::Admin(Ok(())),
            Output::SessionExpired => Reply::SessionExpired,
            Output::OutOfSequence { next } => Reply::OutOfSequence { next },
        }
    }
}
