//! Returns the client events of a simulated run as a page would report them.

use raft_core::Instant;
use sim::check::{CallId, History};
use trace::ClientEvent;

/// Reports the events of a growing history, each one once.
#[derive(Debug, Default)]
pub struct Teller {
    /// The last invocation that was reported.
    invoked: u64,
    /// Calls whose sessions and answers were not reported yet.
    open: Vec<(CallId, bool)>,
}

impl Teller {
    pub fn take(&mut self, history: &History) -> Vec<(Instant, u16, ClientEvent)> {
        let calls = history.calls();
        let mut all: Vec<(u64, Instant, u16, ClientEvent)> = Vec::new();
        let known = calls.partition_point(|call| call.invoked <= self.invoked);
        for call in &calls[known..] {
            all.push((call.invoked, call.at, call.client, ClientEvent::Invoked(call.operation.clone())));
            self.open.push((call.id, false));
            self.invoked = call.invoked;
        }
        let mut open = std::mem::take(&mut self.open);
        open.retain_mut(|(id, named)| {
            let Ok(position) = calls.binary_search_by_key(id, |call| call.id) else {
                return false;
            };
            let call = &calls[position];
            if let (false, Some((session, sequence))) = (*named, call.key) {
                *named = true;
                all.push((call.invoked, call.at, call.client, ClientEvent::Sent(session, sequence)));
            }
            if let Some(returned) = call.returned {
                all.push((returned.order, returned.at, call.client, ClientEvent::Returned(returned.result)));
            }
            call.returned.is_none() && !call.given_up
        });
        self.open = open;
        all.sort_by_key(|(order, ..)| *order);
        all.into_iter().map(|(_, at, client, asked)| (at, client, asked)).collect()
    }
}
