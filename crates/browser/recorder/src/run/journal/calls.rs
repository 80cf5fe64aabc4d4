//! Turns the events of clients into entries of the journal, and sums up the calls of a load.

use std::collections::BTreeMap;

use ftqueue::Operation;
use raft_core::Instant;
use story::journal::{ActionId, Entry, Journal, LoadSum, RecentCalls, Record};
use trace::ClientEvent;

/// Whose call a client has.
#[derive(Clone, Copy)]
pub(super) enum Caller {
    Told(ActionId),
    Load,
    /// The client's own, such as the creation of a queue. Or one that an earlier run has begun.
    Untold,
}

/// The calls of one run.
#[derive(Default)]
pub(super) struct Calls {
    /// Those that no client has taken, each with the instant of its action.
    line: Vec<(Instant, ActionId, Operation)>,
    /// The caller of each busy client, and the last event of the call.
    busy: BTreeMap<u16, (Caller, Option<ClientEvent>)>,
    pub(super) recent: RecentCalls,
}

impl Calls {
    /// Starts with the calls that are open in a journal at an instant.
    pub(super) fn after(journal: &Journal, at: Instant) -> Calls {
        let mut calls = Calls::default();
        for call in journal.open_calls(at) {
            let id = call.action.id;
            let made = || journal.actions(at).rfind(|(_, action)| action.id == id).map_or(at, |(then, _)| then);
            match call.client {
                Some(client) => drop(calls.busy.insert(client, (Caller::Told(id), None))),
                None => calls.line.push((made(), id, call.operation.clone())),
            }
        }
        calls
    }

    /// Removes the oldest of those calls that has this operation, and returns its action.
    pub(super) fn take_from_line(&mut self, at: Instant, operation: &Operation) -> Option<ActionId> {
        let position = self.line.iter().position(|(made, _, own)| *made <= at && own == operation)?;
        Some(self.line.remove(position).1)
    }

    /// Returns the entries for the events of all clients. `caller_of` gets each call that a client begins.
    pub(super) fn follow(
        mut self,
        events: impl Iterator<Item = (Instant, u16, ClientEvent)>,
        mut caller_of: impl FnMut(&mut Calls, Instant, u16, &Operation) -> Caller,
    ) -> Vec<Entry> {
        let (mut entries, mut sums, mut sum) = (Vec::new(), Vec::new(), LoadSum::default());
        for (at, client, event) in events {
            match event {
                ClientEvent::Invoked(operation) => match caller_of(&mut self, at, client, &operation) {
                    Caller::Untold => {}
                    caller => {
                        if let Caller::Told(id) = caller {
                            entries.push((at, Record::Begun(id, client, operation)));
                        }
                        self.busy.insert(client, (caller, None));
                    }
                },
                ClientEvent::Sent(..) => {
                    if let Some((Caller::Told(_), last)) = self.busy.get_mut(&client)
                        && last.replace(event.clone()).as_ref() != Some(&event)
                    {
                        entries.push((at, Record::Client(client, event)));
                    }
                }
                _ => match self.busy.remove(&client) {
                    Some((Caller::Told(_), _)) => entries.push((at, Record::Client(client, event))),
                    Some((Caller::Load, _)) => {
                        if sum.is_due(at) {
                            sums.push((sum.last, sum.take()));
                        }
                        let has_failed = match &event {
                            ClientEvent::Returned(result) => result.as_ref().is_err_and(|it| !LoadSum::expects(it)),
                            _ => true,
                        };
                        sum.add(at, has_failed);
                    }
                    _ => {}
                },
            }
        }
        if sum.count > 0 {
            sums.push((sum.last, sum.take()));
        }
        entries.append(&mut sums);
        entries
    }
}
