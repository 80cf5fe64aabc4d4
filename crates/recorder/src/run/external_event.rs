//! The events of a run that a replay of its tape does not produce.

use ftqueue::{Answer, Operation, QueueError};
use raft_core::NodeId;
use serde::{Deserialize, Serialize};
use trace::{CallNumber, ClientEvent, RunEventKind};

/// An event that no node reports: of a client call, a fault or a violated guarantee.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum ExternalEvent {
    Invoked(u16, u64, Operation),
    /// An event of a call that only the client knows: it sent a write with this session and number, or cancelled the call.
    OfCall(u16, ClientEvent),
    Returned(u16, u64, Result<Answer, QueueError>),
    GaveUp(u16, u64),
    FaultBegan(usize, String),
    FaultEnded(usize),
    Lost(NodeId),
    Violated(String),
}

impl ExternalEvent {
    /// Returns `None` for events that nodes report: a replay of the tape produces those.
    pub(super) fn of(what: RunEventKind) -> Option<ExternalEvent> {
        Some(match what {
            RunEventKind::Invoked {
                client,
                call,
                operation,
            } => ExternalEvent::Invoked(client, call.0, operation),
            RunEventKind::Returned { client, call, result } => ExternalEvent::Returned(client, call.0, result),
            RunEventKind::GaveUp { client, call } => ExternalEvent::GaveUp(client, call.0),
            RunEventKind::FaultBegan { fault, text } => ExternalEvent::FaultBegan(fault, text),
            RunEventKind::FaultEnded { fault } => ExternalEvent::FaultEnded(fault),
            RunEventKind::Lost { node } => ExternalEvent::Lost(node),
            RunEventKind::Violated { text } => ExternalEvent::Violated(text),
            RunEventKind::Fact { .. } | RunEventKind::Started { .. } | RunEventKind::Crashed { .. } => return None,
        })
    }

    /// Returns the event as the timeline and exports show it, or `None` if they do not show it.
    pub(super) fn what(self) -> Option<RunEventKind> {
        Some(match self {
            ExternalEvent::Invoked(client, call, operation) => RunEventKind::Invoked {
                client,
                call: CallNumber(call),
                operation,
            },
            ExternalEvent::OfCall(..) => return None,
            ExternalEvent::Returned(client, call, result) => RunEventKind::Returned {
                client,
                call: CallNumber(call),
                result,
            },
            ExternalEvent::GaveUp(client, call) => RunEventKind::GaveUp {
                client,
                call: CallNumber(call),
            },
            ExternalEvent::FaultBegan(fault, text) => RunEventKind::FaultBegan { fault, text },
            ExternalEvent::FaultEnded(fault) => RunEventKind::FaultEnded { fault },
            ExternalEvent::Lost(node) => RunEventKind::Lost { node },
            ExternalEvent::Violated(text) => RunEventKind::Violated { text },
        })
    }

    pub(super) fn client_event(self) -> Option<(u16, ClientEvent)> {
        match self {
            ExternalEvent::Invoked(client, _, operation) => Some((client, ClientEvent::Invoked(operation))),
            ExternalEvent::OfCall(client, event) => Some((client, event)),
            ExternalEvent::Returned(client, _, result) => Some((client, ClientEvent::Returned(result))),
            ExternalEvent::GaveUp(client, _) => Some((client, ClientEvent::GaveUp)),
            _ => None,
        }
    }
}
