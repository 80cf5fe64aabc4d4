//! Turns the events of clients into entries of the journal, and sums up the calls of a load.

use std::collections::{BTreeMap, VecDeque};

use ftqueue::Operation;
use raft_core::{Duration, Instant};
use story::journal::{ActionId, Author, Entry, Journal, Record};
use trace::ClientEvent;

/// A call belongs to a load if so many others began shortly before it.
const CROWD: usize = 3;
const SHORTLY: Duration = Duration::from_millis(1_000);
/// While the load lasts, its calls are summed up this often.
const SUM_EVERY: Duration = Duration::from_millis(5_000);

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
    /// When the last calls of scripts began.
    latest: VecDeque<Instant>,
}

impl Calls {
    /// Starts with the calls that are open in a journal at an instant.
    pub(super) fn after(journal: &Journal, at: Instant) -> Calls {
        let mut calls = Calls::default();
        for call in journal.open_calls(at) {
            let id = call.action.id;
            let made = || {
                journal
                    .actions(at)
                    .rfind(|(_, action)| action.id == id)
                    .map_or(at, |(then, _)| then)
            };
            match call.client {
                Some(client) => drop(calls.busy.insert(client, (Caller::Told(id), None))),
                None => calls.line.push((made(), id, call.operation.clone())),
            }
        }
        calls
    }

    /// Removes the oldest of those calls that has this operation, and returns its action.
    pub(super) fn take_from_line(&mut self, at: Instant, operation: &Operation) -> Option<ActionId> {
        let position = self
            .line
            .iter()
            .position(|(made, _, own)| *made <= at && own == operation)?;
        Some(self.line.remove(position).1)
    }

    /// Counts a call, and reports whether it belongs to a load. The calls of a lesson follow each other closely, and are no load.
    pub(super) fn is_crowd(&mut self, at: Instant, author: Author) -> bool {
        let shortly = match author {
            Author::Person => return false,
            Author::Lesson => Duration(0),
            _ => SHORTLY,
        };
        self.latest.push_back(at);
        self.latest.len() > CROWD
            && self
                .latest
                .pop_front()
                .is_some_and(|oldest| at.since(oldest) <= shortly)
    }

    /// Returns the entries for the events of all clients. `caller_of` gets each call that a client begins.
    pub(super) fn follow(
        mut self,
        events: impl Iterator<Item = (Instant, u16, ClientEvent)>,
        mut caller_of: impl FnMut(&mut Calls, Instant, u16, &Operation) -> Caller,
    ) -> Vec<Entry> {
        let (mut entries, mut sums, mut summed_since) = (Vec::new(), Vec::<Entry>::new(), Instant(0));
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
                        let failure = u32::from(!matches!(event, ClientEvent::Returned(Ok(_))));
                        match sums.last_mut() {
                            Some((last, Record::Load(count, failed)))
                                if at.since(*last) <= SHORTLY && at.since(summed_since) < SUM_EVERY =>
                            {
                                (*last, *count, *failed) = (at, *count + 1, *failed + failure);
                            }
                            _ => {
                                summed_since = at;
                                sums.push((at, Record::Load(1, failure)));
                            }
                        }
                    }
                    _ => {}
                },
            }
        }
        entries.append(&mut sums);
        entries
    }
}
