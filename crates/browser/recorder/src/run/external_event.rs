//! The events of a run that a replay of its tape does not produce.

use std::collections::BTreeMap;

use ftqueue::{Answer, Operation, QueueError};
use raft_core::{Instant, NodeId};
use serde::{Deserialize, Serialize};
use sim::SentWrite;
use trace::{CallNumber, ClientEvent, RunEvent, RunEventKind};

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
    Recovered(NodeId),
    Violated(String),
}

impl ExternalEvent {
    /// Returns `None` for events that nodes report: a replay of the tape produces those.
    pub(super) fn of(what: RunEventKind) -> Option<ExternalEvent> {
        Some(match what {
            RunEventKind::Invoked { client, call, operation } => ExternalEvent::Invoked(client, call.0, operation),
            RunEventKind::Returned { client, call, result } => ExternalEvent::Returned(client, call.0, result),
            RunEventKind::GaveUp { client, call } => ExternalEvent::GaveUp(client, call.0),
            RunEventKind::FaultBegan { fault, text } => ExternalEvent::FaultBegan(fault, text),
            RunEventKind::FaultEnded { fault } => ExternalEvent::FaultEnded(fault),
            RunEventKind::Lost { node } => ExternalEvent::Lost(node),
            RunEventKind::Recovered { source } => ExternalEvent::Recovered(source),
            RunEventKind::Violated { text } => ExternalEvent::Violated(text),
            RunEventKind::Reported { .. }
            | RunEventKind::Started { .. }
            | RunEventKind::Crashed { .. }
            | RunEventKind::State { .. }
            | RunEventKind::Changed { .. } => return None,
        })
    }

    /// Merges the events of a simulated world with the writes that its clients sent. A write follows the call of the same instant.
    pub(super) fn merged(
        events: impl IntoIterator<Item = RunEvent>,
        sent: Vec<SentWrite>,
    ) -> Vec<(Instant, ExternalEvent)> {
        let events = events.into_iter().filter_map(|event| Some((event.at, ExternalEvent::of(event.what)?)));
        let sent = sent.into_iter().map(|(at, client, (session, sequence))| {
            (at, ExternalEvent::OfCall(client, ClientEvent::Sent(session, sequence)))
        });
        let mut all: Vec<_> = events.chain(sent).collect();
        all.sort_by_key(|(at, _)| *at);
        all
    }

    /// Returns the event as the timeline and exports show it, or `None` if they do not show it.
    pub(super) fn what(self) -> Option<RunEventKind> {
        Some(match self {
            ExternalEvent::Invoked(client, call, operation) => {
                RunEventKind::Invoked { client, call: CallNumber(call), operation }
            }
            ExternalEvent::OfCall(..) => return None,
            ExternalEvent::Returned(client, call, result) => {
                RunEventKind::Returned { client, call: CallNumber(call), result }
            }
            ExternalEvent::GaveUp(client, call) => RunEventKind::GaveUp { client, call: CallNumber(call) },
            ExternalEvent::FaultBegan(fault, text) => RunEventKind::FaultBegan { fault, text },
            ExternalEvent::FaultEnded(fault) => RunEventKind::FaultEnded { fault },
            ExternalEvent::Lost(node) => RunEventKind::Lost { node },
            ExternalEvent::Recovered(source) => RunEventKind::Recovered { source },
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

/// Selects the dropped events that later ones still depend on: calls that have not returned and faults that have not ended. Violated guarantees
/// stay, too.
pub(super) fn lasting(gone: Vec<(Instant, ExternalEvent)>) -> Vec<(Instant, ExternalEvent)> {
    let (mut calls, mut faults, mut lasts) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
    for (at, what) in gone {
        match &what {
            ExternalEvent::Invoked(client, ..) => drop(calls.insert(*client, vec![(at, what)])),
            ExternalEvent::OfCall(client, _) => {
                // If a write was sent more than once, its last session and number count.
                if let Some(call) = calls.get_mut(client) {
                    call.truncate(1);
                    call.push((at, what));
                }
            }
            ExternalEvent::Returned(client, ..) | ExternalEvent::GaveUp(client, _) => drop(calls.remove(client)),
            ExternalEvent::FaultBegan(fault, _) => drop(faults.insert(*fault, (at, what))),
            ExternalEvent::FaultEnded(fault) => drop(faults.remove(fault)),
            ExternalEvent::Violated(_) => lasts.push((at, what)),
            ExternalEvent::Lost(_) | ExternalEvent::Recovered(_) => {}
        }
    }
    lasts.extend(calls.into_values().flatten().chain(faults.into_values()));
    lasts.sort_by_key(|(at, _)| *at);
    lasts
}
